//! The records that the topics of real nodes lack, because they are set aside or lost in the middle of a log.

use lab_common::id::{TopicPartition, Uuid};
use serde::{Deserialize, Serialize};

/// A directory that a broker has set aside, or the holes of a leader's log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnservedView {
    pub partition: TopicPartition,
    /// `None` if the directory does not name its topic's ID.
    pub topic_id: Option<Uuid>,
    /// Its records that the partition lacks.
    pub unserved: Vec<UnservedRecords>,
}

/// Records of one leader epoch, from `start_offset` up to before `end_offset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnservedRecords {
    pub leader_epoch: i32,
    pub start_offset: i64,
    pub end_offset: i64,
    /// Their number, without transaction markers and compacted offsets. Of lost batches, every offset counts.
    pub records: u64,
}

impl UnservedView {
    /// Counts the records that the topics lack. One that is in several of the `views` counts once.
    pub fn count<'a>(views: impl Iterator<Item = &'a Self>) -> u64 {
        let runs_of =
            |dir: &'a Self| dir.unserved.iter().map(move |run| ((&dir.partition, dir.topic_id, run.leader_epoch), run));
        let mut runs: Vec<_> = views.flat_map(runs_of).collect();
        runs.sort_unstable_by_key(|(epoch, run)| (*epoch, run.start_offset, std::cmp::Reverse(run.end_offset)));

        let mut count: u64 = 0;
        for epoch in runs.chunk_by(|a, b| a.0 == b.0) {
            let mut counted_to = 0;
            for (_, run) in epoch {
                let new_offsets = run.end_offset.saturating_sub(run.start_offset.max(counted_to)).max(0);
                count = count.saturating_add(run.records.min(new_offsets.cast_unsigned()));
                counted_to = counted_to.max(run.end_offset);
            }
        }
        count
    }
}
