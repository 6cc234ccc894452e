//! What a fault did to the application, as a typed diagnosis and as a sentence.

use lab_common::{
    id::{NodeId, TopicPartition},
    text::count,
    time::Time,
};
use lab_runtime::view::ClusterView;

/// The ways in which an application can be affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HarmKind {
    /// The leader lacks acknowledged records.
    Lost,
    /// Records were deleted before a consumer read them.
    Skipped,
    /// A group, or a consumer without a group, received records again.
    ReadTwice,
    /// A coordinator aborted a transaction that its application had not ended.
    Aborted,
    /// Writes cannot succeed until a fault is repaired.
    Blocked,
}

/// All occurrences of one kind of harm, in a narrative or in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Harm {
    pub kind: HarmKind,
    /// The number of records. For [`HarmKind::Blocked`], those that wait in the known producers.
    pub records: u64,
    /// The time of the latest occurrence.
    pub at: Time,
    /// The client concerned, if there is exactly one. For [`HarmKind::ReadTwice`], the one that read the records first.
    pub client: Option<NodeId>,
    /// The partition of the latest occurrence.
    pub partition: Option<TopicPartition>,
}

impl Harm {
    /// Returns the sentence that a narrative ends with.
    pub fn text(&self, _view: &ClusterView) -> String {
        let were = if self.records == 1 { "was" } else { "were" };
        format!("{} {were} lost.", count(self.records, "acknowledged record"))
    }
}
