//! Resets a group's committed offsets: computes the new offsets, and commits them.

use lab_common::id::TopicPartition;
use lab_protocol::wire::offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic};

use super::{
    AdminResult, CommittedOffsets, Destination, EARLIEST, LATEST, Leaders, OFFSETS_BY_NAME, Offsets, OnPartitionError,
    Transport, check, first, list_offsets,
};

/// The position to which an offset reset moves a consumer group's committed offset in each partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetTarget {
    Earliest,
    Latest,
    Offset(i64),
    /// Moves the group's committed offset by this number of offsets. A negative number moves it backward.
    Shift(i64),
    /// Resets to the first record at or after this time, in Unix milliseconds. If all records are older, resets to the
    /// end offset.
    Time(i64),
    /// Keeps the group's committed offset. If the group has none, resets to the partition's end offset.
    Current,
}

/// The inputs for computing a group's new offset in one partition: the log start offset, the end offset, the offset at
/// the requested time, and the committed offset. Each is `None` if unknown.
#[derive(Clone, Copy, Default)]
struct Position {
    start: Option<i64>,
    end: Option<i64>,
    at_time: Option<i64>,
    committed: Option<i64>,
}

/// The offsets of some partitions from which a reset computes its result, for any number of groups.
pub(in crate::tool) struct LogRanges {
    starts: Offsets,
    ends: Offsets,
    at_time: Offsets,
}

impl LogRanges {
    /// Queries `leaders` for the offsets that `target` needs.
    pub(in crate::tool) fn list<C: Transport>(
        cluster: &mut C,
        leaders: &Leaders,
        target: ResetTarget,
        on_error: OnPartitionError,
    ) -> AdminResult<Self, C> {
        let starts = list_offsets(cluster, leaders, EARLIEST, on_error)?;
        let ends = list_offsets(cluster, leaders, LATEST, on_error)?;
        let at_time = match target {
            ResetTarget::Time(time) => list_offsets(cluster, leaders, time, on_error)?,
            _ => Offsets::new(),
        };
        Ok(Self { starts, ends, at_time })
    }

    /// Returns the new offset in `partition` of a group with these `committed` offsets, if it can be computed.
    pub(in crate::tool) fn resolve(
        &self,
        partition: &TopicPartition,
        target: ResetTarget,
        committed: &CommittedOffsets,
    ) -> Option<i64> {
        target.resolve(Position {
            start: self.starts.get(partition).copied(),
            end: self.ends.get(partition).copied(),
            at_time: self.at_time.get(partition).copied().filter(|offset| *offset >= 0),
            committed: committed.get(partition).map(|committed| committed.offset),
        })
    }
}

/// Computes the offsets to which a group would be reset, without committing them. `committed` holds the group's current
/// offsets. Omits any partition whose new offset cannot be computed, for example because `target` needs a leader or a
/// committed offset that is missing.
pub fn plan_reset<'a, C: Transport>(
    cluster: &mut C,
    partitions: impl IntoIterator<Item = &'a TopicPartition>,
    leaders: &Leaders,
    committed: &CommittedOffsets,
    target: ResetTarget,
    on_error: OnPartitionError,
) -> AdminResult<Offsets, C> {
    let ranges = LogRanges::list(cluster, leaders, target, on_error)?;
    let new_offset = |it: &TopicPartition| Some((it.clone(), ranges.resolve(it, target, committed)?));
    Ok(partitions.into_iter().filter_map(new_offset).collect())
}

/// Commits `offsets` for `group` as an admin client, not as a member. The group must have no members. `coordinator` is
/// the broker ID of its coordinator.
pub fn commit_offsets<C: Transport>(
    cluster: &mut C,
    group: &str,
    coordinator: i32,
    offsets: &Offsets,
) -> AdminResult<(), C> {
    let topic = |(partition, offset): (&TopicPartition, &i64)| OffsetCommitRequestTopic {
        name: partition.topic.clone(),
        partitions: vec![OffsetCommitRequestPartition {
            partition_index: partition.partition,
            committed_offset: *offset,
            committed_metadata: Some(String::new()),
            ..Default::default()
        }],
        ..Default::default()
    };
    let topics = offsets.iter().map(topic).collect();
    let request = |_| OffsetCommitRequest { group_id: group.into(), topics, ..Default::default() };
    let to = Destination::Broker(coordinator);
    let response = cluster.request_with(OFFSETS_BY_NAME, "alterConsumerGroupOffsets", to, request, |response| {
        first(&response.topics, |topic| first(&topic.partitions, |p| p.error_code))
    })?;
    for topic in &response.topics {
        for p in &topic.partitions {
            check(p.error_code, None, || format!("cannot commit the offset of {}-{}", topic.name, p.partition_index))?;
        }
    }
    Ok(())
}

impl ResetTarget {
    fn resolve(self, Position { start, end, at_time, committed }: Position) -> Option<i64> {
        let requested = match self {
            Self::Earliest => start?,
            Self::Latest => end?,
            Self::Offset(offset) => offset,
            Self::Shift(by) => committed?.saturating_add(by),
            Self::Time(_) => at_time.unwrap_or(end?),
            Self::Current => committed.or(end)?,
        };
        // Kafka's tool also clamps an offset to the log's range.
        Some(requested.min(end.unwrap_or(requested)).max(start.unwrap_or(0)))
    }
}

#[cfg(test)]
mod tests {
    use super::{Position, ResetTarget::*};

    #[test]
    fn a_new_offset_stays_within_the_log() {
        let log = Position { start: Some(10), end: Some(20), at_time: None, committed: Some(15) };
        let targets = [Earliest, Latest, Offset(3), Offset(99), Shift(-2), Shift(i64::MAX), Time(0), Current];
        assert_eq!(targets.map(|target| target.resolve(log)), [10, 20, 10, 20, 13, 20, 20, 15].map(Some));
        assert_eq!(Time(0).resolve(Position { at_time: Some(12), ..log }), Some(12));
    }

    #[test]
    fn only_an_explicit_offset_needs_no_leader_and_no_committed_offset() {
        let unknown = Position::default();
        assert_eq!(Offset(7).resolve(unknown), Some(7));
        assert_eq!([Earliest, Latest, Shift(1), Time(0), Current].map(|target| target.resolve(unknown)), [None; 5]);
    }
}
