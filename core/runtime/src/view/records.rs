//! Records that are not in a log yet: the batches in a producer's buffer.

use lab_common::{id::TopicPartition, time::Time};
use serde::{Deserialize, Serialize};

use crate::trace::RecordPreview;

/// A batch in a producer's buffer that has not been acknowledged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PendingBatch {
    /// The target topic and partition. The partition is -1 until the producer has metadata for the topic.
    #[serde(flatten)]
    pub name: TopicPartition,
    pub count: u32,
    /// Whether the producer has sent the batch and is waiting for the response.
    pub in_flight: bool,
    /// The number of times that the batch has been sent.
    pub attempts: u32,
    pub created: Time,
    /// Previews of the batch's first records.
    pub records: Vec<RecordPreview>,
}

impl PendingBatch {
    /// The maximum number of pending batches shown for one producer. If it has more, the oldest are shown.
    pub const LISTED: usize = 12;
}
