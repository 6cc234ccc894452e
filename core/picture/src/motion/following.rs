//! Follows one routine record at a time from its producer to its consumers.
//!
//! Each hop holds the clock. Afterwards the cluster runs freely for as long again, so that it still gets somewhere. A
//! real cluster does not wait, so there only a lone record is followed: a stream would keep the picture seconds behind.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedSet,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
};

use super::{LiveScheduler, Source};
use crate::{
    activity::{Channel, Content, MarkChange, Transfer, is_drawn},
    frame::{HOP_MS, LONG_HOP_MS},
};

/// The screen time of a hop to or from a client, whose wire crosses the whole map.
const CLIENT_HOP_MS: f64 = 900.0;
/// The screen time of each hop of the record that introduces the map, in which its sentence can be read.
const INTRODUCTION_HOP_MS: f64 = 2500.0;
/// If nothing is written for this screen time, any other transfer is followed, such as a read from a backlog.
const PATIENCE_MS: f64 = 3000.0;
/// A record is always followed after this much of the cluster's time without any, because there may be no other.
const SPARSE_MS: u64 = 2400;

#[derive(Default)]
pub(super) struct RecordFollower {
    record: Option<Followed>,
    /// The screen time before which no other record is chosen.
    rests_until: f64,
    /// The screen time of the latest transfer that was followed without a record.
    single_at: f64,
    written_at: Time,
    /// The time of the latest append to any partition, also outside the focus.
    appended_at: Time,
    /// The time after which the next record introduces the map, and that record's hops.
    introduces_after: Option<Time>,
    introduction: Vec<Transfer>,
    /// The producers that have found a partition's new leader. Their next batch completes the failover.
    pub expected: SortedSet<(NodeId, TopicPartition)>,
}

struct Followed {
    request: Transfer,
    offset: Option<i64>,
    is_introduction: bool,
    /// Its producer, and the consumers that have received it.
    clients: Vec<NodeId>,
    /// The hops so far, each with its receiver.
    hops: SortedSet<(Channel, NodeId)>,
}

impl RecordFollower {
    /// Drops the followed record, because something else needs the attention until the screen time `screen`.
    pub(super) fn rest(&mut self, screen: f64) {
        self.record = None;
        self.rests_until = self.rests_until.max(screen + LONG_HOP_MS);
    }

    pub(super) fn observe(&mut self, event: &Event) {
        if matches!(&event.kind, EventKind::Appended { partition, as_leader: true, .. } if is_drawn(partition)) {
            self.appended_at = event.at;
        }

        if let EventKind::Appended { partition, base_offset, last_offset, as_leader: true, .. } = &event.kind
            && let Some(Followed { request, offset: offset @ None, .. }) = &mut self.record
            && (request.receiver, request.partition.as_ref()) == (event.node, Some(partition))
            && request.arrives_at <= event.at
            && matches!(request.content, Content::Records { count, .. } if base_offset + i64::from(count) == last_offset + 1)
        {
            *offset = Some(*base_offset);
        }
    }

    /// Whether `shift` moves an offset past the followed record.
    pub(super) fn is_in(&self, shift: &MarkChange) -> bool {
        let record = self.record.as_ref().filter(|record| record.request.partition.as_ref() == Some(&shift.partition));
        record.and_then(|record| record.offset).is_some_and(|offset| (shift.from..shift.to).contains(&offset))
    }
}

impl Followed {
    /// Adds `transfer` to the record's hops if it is one of them, and returns whether it is.
    fn try_add(&mut self, transfer: &Transfer) -> bool {
        let is_same_partition = transfer.partition == self.request.partition;
        let has_record = is_same_partition && self.offset.is_some_and(|offset| transfer.offsets.contains(&offset));
        let has_taken = |channel: Channel| self.hops.iter().any(|(taken, _)| *taken == channel);
        let is_hop = match transfer.channel {
            Channel::Replicate | Channel::Read => has_record,
            Channel::Acknowledge => {
                let is_rejection = is_same_partition && transfer.offsets.is_empty();
                transfer.receiver == self.request.sender && (has_record || is_rejection)
            }
            Channel::Commit | Channel::EndTransaction | Channel::External => {
                self.clients.contains(&transfer.sender) && !has_taken(transfer.channel)
            }
            Channel::Marker => has_taken(Channel::EndTransaction),
            _ => false,
        };

        let is_new = is_hop && self.hops.insert((transfer.channel, transfer.receiver));
        self.clients.extend((is_new && transfer.channel == Channel::Read).then_some(transfer.receiver));
        is_new
    }
}

impl LiveScheduler {
    /// Follows the first record after `time` slowly enough for each hop to be explained.
    pub fn introduce_after(&mut self, time: Time) {
        self.following.introduces_after = Some(time);
    }

    /// Returns the hops that the introducing record has begun at `time`, or none once it has arrived.
    pub fn introduction(&self, time: Time) -> &[Transfer] {
        let hops = &self.following.introduction;
        let is_over = hops.iter().all(|hop| time.ms_since(hop.arrives_at) as f64 > HOP_MS);
        if is_over { &[] } else { &hops[..hops.partition_point(|hop| hop.sent_at <= time)] }
    }

    /// Lets a routine `transfer` travel if it belongs to the followed record, or if it is time to choose another.
    pub(super) fn follow(&mut self, transfer: Transfer) {
        let is_hurried = self.is_sped_up || matches!(self.source, Source::Simulated { rate: 2.. });
        if is_hurried || self.waits.is_pending(self.now) || !self.can_hold() {
            self.following.record = None;
            self.following.expected.clear();
            return;
        }

        let screen = self.screen();
        let mut ms = if transfer.channel == Channel::Replicate { HOP_MS } else { CLIENT_HOP_MS };
        let is_real = self.source == Source::Real;
        let following = &mut self.following;
        if transfer.channel == Channel::Write {
            let is_expected =
                transfer.partition.clone().is_some_and(|it| following.expected.remove(&(transfer.sender, it)));
            let previous_at = if is_real { following.appended_at } else { following.written_at };
            let is_sparse = self.now.ms_since(previous_at) >= SPARSE_MS;
            following.written_at = self.now;
            let is_introduction = following.introduces_after.take_if(|after| *after < self.now).is_some();
            if !is_expected && !is_introduction && !is_sparse && (is_real || screen < following.rests_until) {
                return;
            }
            let clients = vec![transfer.sender];
            following.record = Some(Followed {
                request: transfer.clone(),
                offset: None,
                is_introduction,
                clients,
                hops: SortedSet::new(),
            });
        } else if !following.record.as_mut().is_some_and(|record| record.try_add(&transfer)) {
            if !is_real && screen >= following.rests_until.max(following.single_at) + PATIENCE_MS {
                following.single_at = screen;
                self.send(transfer, ms);
            }
            return;
        }

        let is_explained =
            transfer.channel != Channel::Commit && following.record.as_ref().is_some_and(|it| it.is_introduction);
        if is_explained {
            following.introduction.push(transfer.clone());
            ms = INTRODUCTION_HOP_MS;
        }

        let arrives_at = transfer.arrives_at;
        let held_ms = self.send(transfer, ms).min(CLIENT_HOP_MS);
        // A slow link or a lost frame holds nothing, and is still not overtaken by the next record.
        let landed = self.clock().screen(arrives_at).max(screen + ms) + HOP_MS;
        self.following.rests_until = (self.following.rests_until.max(screen) + 2.0 * held_ms).max(landed);
    }
}
