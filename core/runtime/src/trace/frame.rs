//! The summary of a request or response.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use serde::{Deserialize, Serialize};

use super::Payload;

/// A summary of one Kafka request or response that was sent. The UI uses it to display the message without decoding its
/// bytes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FrameFacts {
    pub from: NodeId,
    pub to: NodeId,
    pub api_key: i16,
    pub api_version: i16,
    pub correlation_id: i32,
    pub response: bool,
    pub bytes: u32,
    /// The time at which the frame will arrive, unless a network fault drops or delays it.
    pub arrives_at: Time,
    /// Whether the frame is routine traffic that the UI hides by default, such as a heartbeat, an empty fetch or a
    /// metadata poll.
    pub background: bool,
    /// Number of records carried, for Produce requests and Fetch responses.
    pub records: u32,
    /// A summary of each partition's data, if the frame is a Produce request, a Produce response or a Fetch response,
    /// or if it delivers or acknowledges the records of a share group. Otherwise empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub payloads: Vec<Payload>,
    /// A one-line description of the frame for display. For example, "Fetch orders-0 from 42" is a Fetch request for
    /// partition `orders-0` at offset 42.
    pub label: String,
    /// The facts in `label` that programs act on. The label's wording can change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<FrameDetail>,
    /// Whether the frame travels over TLS in the simulator, which only models encryption. An eavesdropper would see its
    /// size and its ends, but neither its bytes nor the other facts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypted: bool,
}

impl FrameFacts {
    /// Returns the label for a place that already shows whether the frame is a response.
    pub fn short_label(&self) -> &str {
        self.label.strip_prefix("answers ").unwrap_or(&self.label)
    }
}

/// The purpose or the result of a frame.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[non_exhaustive]
pub enum FrameDetail {
    /// A Vote request that only asks whether the sender could win (KIP-996).
    PreVote,
    /// A Vote response.
    Vote { granted: bool },
    /// A response to a group member that has this error code instead of an assignment.
    MembershipError { error: i16 },
    /// A request to a system outside Kafka, such as `INSERT`.
    Call { operation: String },
    /// That system's plain confirmation.
    Done,
    /// A database's rejection of a row that violates a unique constraint.
    DuplicateKey,
    /// Any other failure of a system outside Kafka.
    Exception,
    /// A Fetch request, with the fetch offset of each partition that it lists.
    Fetch { offsets: Vec<(TopicPartition, i64)> },
}
