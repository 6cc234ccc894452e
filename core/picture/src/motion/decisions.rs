//! The events that always play in slow motion: quorum elections, metadata commits, changes of leader, and rebalances.

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{machine::Time, trace::Event};

use super::LiveScheduler;
use crate::{
    activity::{Channel, Content, Mark, MarkChange, NOBODY, Transfer},
    frame::{Flight, HOP_MS, LONG_HOP_MS, SLIDE_MS},
};

/// The most slow motion after one action, so that endless elections or rebalances cannot stop the clock.
const BUDGET_MS: f64 = 30_000.0;
/// The cluster's time without a decisive event after which the budget is full again.
const CALM_MS: u64 = 20_000;

/// The decisions since the latest action.
#[derive(Default)]
pub(super) struct Decisions {
    spent_ms: f64,
    latest_at: Time,
    /// The latest message between two nodes, and the screen time until which an equal one is only a repetition.
    latest: SortedMap<(NodeId, NodeId), (Content, f64)>,
    catching_up: SortedSet<(NodeId, TopicPartition)>,
}

impl LiveScheduler {
    pub(super) fn send_decision(&mut self, transfer: Transfer) {
        let ends = (transfer.sender, transfer.receiver);
        let screen = self.screen();
        let latest = self.decisions.latest.get(&ends);
        if latest.is_some_and(|(content, until)| *content == transfer.content && screen < *until) {
            return;
        }

        // The metadata log is replicated after every decision, so its labels need no reading.
        let is_replication = transfer.channel == Channel::Quorum && transfer.partition.is_some();
        self.decisions.latest.insert(ends, (transfer.content.clone(), screen + LONG_HOP_MS + HOP_MS));
        self.send_decisive(transfer, if is_replication { HOP_MS } else { LONG_HOP_MS });
    }

    pub(super) fn send_decisive(&mut self, transfer: Transfer, ms: f64) {
        self.note_decision();
        if self.has_budget() {
            // Its arrival may add the next step to the narrative.
            let ms = ms.max(self.reading.until - self.departure());
            self.decisions.spent_ms += self.send(transfer, ms);
            self.following.rest(self.screen() + ms);
        }
    }

    /// Shows the first response with which a follower outside the ISR receives committed records. The others are routine.
    pub(super) fn replicate(&mut self, transfer: Transfer) {
        let is_behind = |it: &TopicPartition| Some(transfer.offsets.start) < self.activity.latest(it, &Mark::Committed);
        match transfer.partition.clone().filter(is_behind).map(|partition| (transfer.receiver, partition)) {
            Some(replica) if !self.decisions.catching_up.contains(&replica) => {
                self.decisions.catching_up.insert(replica);
                self.send_decisive(transfer, LONG_HOP_MS);
            }
            _ => self.follow(transfer),
        }
    }

    pub(super) fn show_shift(&mut self, event: &Event, shift: MarkChange) {
        let has_moved = shift.from != NOBODY && shift.to != NOBODY;
        let is_drawn = self.focus.has_channel(Channel::Handover) && self.focus.has_partition(&shift.partition);
        if has_moved && matches!(shift.mark, Mark::Leader | Mark::Target(_)) {
            self.note_decision();
        }

        match shift.mark {
            Mark::LogEnd(_) | Mark::Committed if self.following.is_in(&shift) || self.journeys.is_in(&shift) => {
                self.slide(shift, SLIDE_MS);
            }
            Mark::Leader if has_moved && is_drawn && self.has_budget() => {
                let [old, new] = [shift.from, shift.to].map(|id| NodeId(id as i32));
                let [from, to] = Channel::Handover.ends(Some(&shift.partition), old, new);
                let crown = Flight::new(Transfer::of_event(event, Channel::Handover, Content::Crown), from, to);
                self.schedule.add_flight(crown, self.screen()..self.screen() + LONG_HOP_MS);
                self.decisions.spent_ms += self.stand_still();
                self.slide(shift, LONG_HOP_MS);
            }
            Mark::Target(client) if has_moved => {
                // The records that have waited for the new leader leave once the wire has reached it.

                if is_drawn && self.activity.producers.contains(&client) && self.has_budget() {
                    self.decisions.spent_ms += self.stand_still();
                    self.following.expected.insert((client, shift.partition.clone()));
                }
                self.slide(shift, LONG_HOP_MS);
            }
            Mark::Reader(_) => self.slide(shift, HOP_MS),
            _ => {}
        }
    }

    fn note_decision(&mut self) {
        if self.now.ms_since(self.decisions.latest_at) > CALM_MS {
            self.decisions.spent_ms = 0.0;
        }
        self.decisions.latest_at = self.now;
    }

    pub(super) fn has_budget(&self) -> bool {
        self.decisions.spent_ms < BUDGET_MS && self.can_hold()
    }
}
