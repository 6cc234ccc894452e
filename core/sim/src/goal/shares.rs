//! The properties that only a share group has: the delivery state of its records (KIP-932).

use lab_common::id::TopicPartition;
use lab_runtime::view::{ClusterView, DeliveryState, SharePartitionView, ShareRangeView};

use super::{groups::member_name, paths::PropertyArgs};

/// Returns the state of share group `id` in `partition`, once a member has fetched from it.
pub(super) fn partition(view: &ClusterView, id: &str, partition: &TopicPartition) -> Option<SharePartitionView> {
    view.share_partitions(id).into_iter().find(|p| p.name == *partition && p.start_offset >= 0)
}

/// Returns the in-flight range that contains the record named by the arguments: a topic, a partition and an offset.
pub(super) fn record(view: &ClusterView, id: &str, call: &PropertyArgs) -> Option<ShareRangeView> {
    partition(view, id, &call.partition()?)?.range_at(call.int(2)?).cloned()
}

/// Returns the number of records that members of share group `id` have acquired and not yet acknowledged.
pub(super) fn acquired(view: &ClusterView, id: &str) -> i64 {
    locked(view, id).map(|range| range.last - range.first + 1).sum()
}

/// Returns the sorted display names of the members that hold an acquisition lock.
pub(super) fn holders(view: &ClusterView, id: &str) -> Vec<String> {
    let mut names: Vec<String> = locked(view, id).filter_map(|range| holder(view, &range)).collect();
    names.sort();
    names.dedup();
    names
}

pub(super) fn holder(view: &ClusterView, range: &ShareRangeView) -> Option<String> {
    range.lock.as_ref().map(|(member, _)| member_name(view, member))
}

fn locked(view: &ClusterView, id: &str) -> impl Iterator<Item = ShareRangeView> {
    let ranges = view.share_partitions(id).into_iter().flat_map(|p| p.ranges);
    ranges.filter(|range| range.state == DeliveryState::Acquired)
}
