//! Compares two states of a share-partition range by range, since a range may span any number of offsets.

use std::ops::Range;

use lab_runtime::view::{DeliveryState, SharePartitionView};

/// The state of one record of a share-partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Record<'a> {
    pub(super) state: DeliveryState,
    pub(super) count: i16,
    pub(super) holder: Option<&'a str>,
}

impl<'a> Record<'a> {
    /// A record below the start offset, which supersedes every other state.
    const PASSED: Self = Self { state: DeliveryState::Archived, count: i16::MAX, holder: None };
    const UNDELIVERED: Self = Self { state: DeliveryState::Available, count: 0, holder: None };

    pub(super) fn at(view: &'a SharePartitionView, offset: i64) -> Self {
        if offset < view.start_offset {
            return Self::PASSED;
        }
        let range = view.ranges.get(view.ranges.partition_point(|range| range.last < offset));
        range.filter(|range| range.first <= offset).map_or(Self::UNDELIVERED, |range| Self {
            state: range.state,
            count: range.delivery_count,
            holder: range.lock.as_ref().map(|(member, _)| member.as_str()),
        })
    }

    /// Whether the record is never delivered again.
    pub(super) fn is_complete(self) -> bool {
        self.state.is_terminal() || self.state == DeliveryState::Archiving
    }

    pub(super) fn is_acquired(self) -> bool {
        self.state == DeliveryState::Acquired
    }

    /// The order in which stored states supersede each other (`PersisterStateBatchCombiner`).
    pub(super) fn rank(self) -> (i16, i8) {
        (self.count, self.state as i8)
    }
}

impl std::fmt::Display for Record<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match *self == Self::PASSED {
            true => write!(f, "below the start offset"),
            false => write!(f, "{} (delivery count {})", self.state.name(), self.count),
        }
    }
}

/// Returns the offset after the last record in flight.
pub(super) fn end_offset(view: &SharePartitionView) -> i64 {
    view.ranges.last().map_or(view.start_offset, |range| range.last.saturating_add(1))
}

/// Returns the ranges between consecutive `edges`, in order.
pub(super) fn between(mut edges: Vec<i64>) -> impl Iterator<Item = Range<i64>> {
    edges.sort_unstable();
    edges.dedup();
    (1..edges.len()).map(move |index| edges[index - 1]..edges[index])
}

/// Returns each run of records that differs between two states, with its old and new state.
pub(super) fn changes<'a>(
    old: &'a SharePartitionView,
    new: &'a SharePartitionView,
) -> impl Iterator<Item = (Range<i64>, Record<'a>, Record<'a>)> {
    // Most ranges are unchanged.
    let head = old.ranges.iter().zip(&new.ranges).take_while(|(a, b)| a == b).count();
    let rests = [&old.ranges[head..], &new.ranges[head..]];
    let tail = rests[0].iter().rev().zip(rests[1].iter().rev()).take_while(|(a, b)| a == b).count();
    let ranges = rests.into_iter().flat_map(|rest| &rest[..rest.len() - tail]);
    let edges = ranges.flat_map(|range| [range.first, range.last.saturating_add(1)]);
    between(edges.chain([old.start_offset, new.start_offset]).collect())
        .map(|offsets| (offsets.clone(), Record::at(old, offsets.start), Record::at(new, offsets.start)))
        .filter(|(_, old, new)| old != new)
}
