//! The facts that a picture needs and a view lacks, because they depend on earlier events.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::machine::Time;

use super::{Activity, evict};

/// The value of a mark that names no node.
pub const NOBODY: i64 = -1;

const MAX_VALUES: usize = 4096;
/// The cluster's time for which a former wire stays in the picture.
const FORMER_MS: u64 = 20_000;
/// The cluster's time for which an election's votes stay in the picture.
const BALLOTS_MS: u64 = 60_000;
/// Votes that are further apart belong to different elections.
const ELECTION_GAP_MS: u64 = 5000;

/// An offset, a count or a node that belongs to one partition.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    LogEnd(NodeId),
    /// The number of records that were sent to a broker, and that it has not read yet.
    Unread(NodeId),
    /// The highest high watermark of any leader, unless a later leader has lost records below it.
    Committed,
    Leader,
    /// The broker that a client takes for the leader.
    Target(NodeId),
    /// The member of this group that has received the partition in its assignment.
    Reader(String),
}

/// A change of a mark's value.
#[derive(Clone, Debug, PartialEq)]
pub struct MarkChange {
    pub partition: TopicPartition,
    pub mark: Mark,
    pub from: i64,
    pub to: i64,
}

/// A voter's response to a candidate (KIP-595), or to a pre-vote (KIP-996).
#[derive(Clone, Debug, PartialEq)]
pub struct Ballot {
    pub at: Time,
    /// The epoch that the candidate wants to lead.
    pub epoch: i32,
    pub candidate: NodeId,
    pub voter: NodeId,
    pub is_pre_vote: bool,
    /// The reason for a rejection, or `None` if the vote was granted.
    pub rejection: Option<String>,
}

/// The activity up to one instant.
#[derive(Clone, Copy)]
pub struct History<'a> {
    activity: &'a Activity,
    time: Time,
}

impl Activity {
    pub fn until(&self, time: Time) -> History<'_> {
        History { activity: self, time }
    }

    pub(crate) fn latest(&self, partition: &TopicPartition, mark: &Mark) -> Option<i64> {
        self.until(Time::MAX).value(partition, mark)
    }

    pub(super) fn set(&mut self, partition: &TopicPartition, mark: Mark, to: i64) {
        let from = self.latest(partition, &mark).unwrap_or(NOBODY);
        if from == to {
            return;
        }

        let values = self.marks.entry(partition.clone()).or_default().entry(mark.clone()).or_default();
        evict(values, MAX_VALUES);
        values.push((self.now, to));
        self.shifts.push(MarkChange { partition: partition.clone(), mark, from, to });
    }
}

impl<'a> History<'a> {
    fn values(self, partition: &TopicPartition, mark: &Mark) -> &'a [(Time, i64)] {
        let all = self.activity.marks.get(partition).and_then(|marks| marks.get(mark)).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|(at, _)| *at <= self.time)]
    }

    pub fn value(self, partition: &TopicPartition, mark: &Mark) -> Option<i64> {
        self.values(partition, mark).last().map(|(_, value)| *value)
    }

    /// Returns the node that `mark` named before `current`, if it has changed recently.
    pub fn former(self, partition: &TopicPartition, mark: &Mark, current: NodeId) -> Option<NodeId> {
        let [(_, node), (left_at, _)] = self.values(partition, mark).array_windows().rfind(|[it, _]| it.1 != NOBODY)?;
        Some(NodeId(*node as i32)).filter(|node| *node != current && self.time.ms_since(*left_at) < FORMER_MS)
    }

    /// Returns the votes of the latest quorum election, if it is recent.
    pub fn ballots(self) -> &'a [Ballot] {
        let all = &self.activity.ballots;
        let cast = &all[..all.partition_point(|ballot| ballot.at <= self.time)];
        let election = cast.chunk_by(|a, b| b.at.ms_since(a.at) < ELECTION_GAP_MS).next_back();
        election.filter(|it| self.time.ms_since(it[it.len() - 1].at) < BALLOTS_MS).unwrap_or_default()
    }
}
