//! The consumer lag that is shown on an application's box.

use lab_common::id::TopicPartition;
use lab_runtime::view::{ConsumerView, GroupView, ProcessState};

use super::topic::is_marker;
use crate::views::scene::context::Cx;

/// Returns the lag of the partitions that `consumer` is responsible for, measured from its group's committed offsets.
/// A consumer that is down is responsible for the partitions that no other member has been assigned.
///
/// Returns `None` if the consumer has no group, or if no record is waiting. Transaction markers count as lag, as in
/// Kafka's tools, but markers alone do not make it worth showing.
pub(super) fn of(cx: &Cx<'_>, groups: &[GroupView], consumer: &ConsumerView) -> Option<i64> {
    let group = groups.iter().find(|group| Some(&group.id) == consumer.group_id.as_ref())?;
    let is_own = |name: &TopicPartition| {
        let owner = group.members.iter().find(|member| member.partitions.iter().any(|it| it.name == *name));
        owner.map_or(consumer.process == ProcessState::Down, |it| Some(&it.id) == consumer.member_id.as_ref())
    };
    let (mut lag, mut is_waiting) = (0, false);
    for (name, committed) in group.committed.iter().filter(|(name, _)| is_own(name)) {
        let Some(log) = cx.log(name) else { continue };
        lag += (log.high_watermark - committed).max(0);
        is_waiting |= log.tail.iter().any(|it| (*committed..log.high_watermark).contains(&it.offset) && !is_marker(it));
    }
    is_waiting.then_some(lag)
}
