//! The view model of a share group (KIP-932): the delivery state of its records, and the locks that its members hold.

use lab_common::{id::TopicPartition, text::tenths};
use lab_runtime::{
    trace::{Event, EventKind, GroupEvent, ShareOutcome},
    view::{ClusterView, DeliveryState, GroupView, ShareRangeView},
};

use super::count;

/// A share group's progress in one partition.
#[derive(Clone, Debug, PartialEq)]
pub struct SharePartition {
    pub name: TopicPartition,
    /// The share-partition start offset, or `None` until a member first fetches.
    pub start_offset: Option<i64>,
    /// The number of records whose delivery is not complete, or `None` without a start offset.
    pub lag: Option<i64>,
    /// Whether the partition's leader reported this state. Only the leader knows which records are acquired.
    pub is_from_leader: bool,
    /// The records from the start offset on that have been delivered at least once, in order.
    pub deliveries: Vec<Delivery>,
}

/// Consecutive records of a share-partition that are in the same state.
#[derive(Clone, Debug, PartialEq)]
pub struct Delivery {
    pub first: i64,
    pub last: i64,
    pub state: DeliveryState,
    pub count: i16,
    pub lock: Option<Lock>,
}

/// An acquisition lock.
#[derive(Clone, Debug, PartialEq)]
pub struct Lock {
    pub member_id: String,
    /// The member's display name, such as `A`.
    pub holder: String,
    pub left_ms: u64,
}

/// Returns the progress of the share group `id` in each partition. `group` is its coordinator's view, if it has one.
pub(crate) fn partitions(view: &ClusterView, id: &str, group: Option<&GroupView>) -> Vec<SharePartition> {
    let headlines = super::headlines(view);
    let holder = |member_id: &String| {
        let consumer = view.consumers().find(|it| it.member_id.as_ref() == Some(member_id)).map(|it| &it.name);
        let member = || group?.members.iter().find(|it| it.id == *member_id).map(|it| &it.client_id);
        consumer.or_else(member).map_or_else(|| "a former member".to_owned(), String::clone)
    };
    let delivery = |range: &ShareRangeView| {
        let lock = range.lock.as_ref().map(|(member_id, ends)| Lock {
            member_id: member_id.clone(),
            holder: holder(member_id),
            left_ms: ends.ms_since(view.at),
        });
        Delivery { first: range.first, last: range.last, state: range.state, count: range.delivery_count, lock }
    };
    let mut partitions = Vec::new();
    for partition in view.share_partitions(id) {
        let headline = headlines.iter().find(|it| it.partition.name == partition.name);
        let high_watermark = headline.map_or(-1, |it| it.high_watermark);
        let start_offset = Some(partition.start_offset).filter(|offset| *offset >= 0);
        partitions.push(SharePartition {
            lag: start_offset.filter(|_| high_watermark >= 0).map(|_| partition.lag(high_watermark)),
            deliveries: partition.ranges.iter().map(delivery).collect(),
            is_from_leader: !partition.is_stored,
            name: partition.name,
            start_offset,
        });
    }
    partitions
}

/// Returns the number of records that a member holds in `partitions`, and the milliseconds until its first lock
/// expires. Returns `None` if it holds none.
pub(crate) fn held<'a>(
    partitions: impl IntoIterator<Item = &'a SharePartition>,
    member_id: &str,
) -> Option<(usize, u64)> {
    let deliveries = partitions.into_iter().flat_map(|partition| &partition.deliveries);
    let locks = deliveries.filter_map(|it| Some((it, it.lock.as_ref().filter(|lock| lock.member_id == member_id)?)));
    let locks = locks.map(|(it, lock)| ((it.last - it.first + 1) as usize, lock.left_ms));
    locks.reduce(|a, b| (a.0 + b.0, a.1.min(b.1)))
}

/// Whether any locks in `partitions` would be known. They are not on an attached cluster.
pub(crate) fn are_locks_known(partitions: &[SharePartition]) -> bool {
    partitions.iter().any(|partition| partition.is_from_leader)
}

/// Describes a member's locks, as in `holds 2 records, lock ends in 12.0 s`.
pub(crate) fn held_text((records, left_ms): (usize, u64)) -> String {
    format!("holds {}, lock ends in {}", count(records, "record"), tenths(left_ms))
}

impl SharePartition {
    pub fn at(&self, offset: i64) -> Option<&Delivery> {
        self.deliveries.iter().find(|it| it.contains(offset))
    }

    /// Returns how the delivery of the records from `first` to the start offset ended. The broker no longer keeps
    /// that, so it is read from `events`. A record that the group skipped has no entry.
    pub fn completed(&self, group: &str, events: &[Event], first: i64) -> Vec<Delivery> {
        let (end, mut found) = (self.start_offset.unwrap_or(first), Vec::<Delivery>::new());
        for event in events.iter().rev() {
            let EventKind::Group(GroupEvent::Settled { records, outcome, archived }) = &event.kind else { continue };
            let is_complete = *archived || *outcome == ShareOutcome::Accepted;
            let is_selected = records.first < end && records.last >= first && records.partition == self.name;
            if !is_complete || !is_selected || records.group != group {
                continue;
            }
            let state = if *archived { DeliveryState::Archived } else { DeliveryState::Acknowledged };
            let (last, count) = (records.last.min(end - 1), records.delivery_count);
            found.push(Delivery { first: records.first, last, state, count, lock: None });
            if (first..end).all(|offset| found.iter().any(|it| it.contains(offset))) {
                break;
            }
        }
        found
    }

    /// Returns the accessible description, such as `start offset 3, lag 2; offset 3: available, delivery count 1`.
    pub fn description(&self) -> String {
        const MOST: usize = 12;
        let Some(start) = self.start_offset else { return "no start offset yet".into() };
        let lag = self.lag.map(|lag| format!(", lag {lag}")).unwrap_or_default();
        let deliveries = self.deliveries.iter().take(MOST).map(|it| match it.first == it.last {
            true => format!("; offset {}: {}", it.first, it.text()),
            false => format!("; offsets {} to {}: {}", it.first, it.last, it.text()),
        });
        format!("start offset {start}{lag}{}", deliveries.collect::<String>())
    }
}

impl Delivery {
    pub fn contains(&self, offset: i64) -> bool {
        (self.first..=self.last).contains(&offset)
    }

    /// Describes the state, as in `acquired by A, lock ends in 12.0 s, delivery count 2`.
    pub(crate) fn text(&self) -> String {
        let lock = self.lock.as_ref().map(|it| format!(" by {}, lock ends in {}", it.holder, tenths(it.left_ms)));
        format!("{}{}, delivery count {}", self.state.name(), lock.unwrap_or_default(), self.count)
    }
}
