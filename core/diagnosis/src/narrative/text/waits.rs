//! The narrative steps that explain a time-out, and the check for a pending time-out.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_runtime::{
    trace::EventKind,
    view::{GroupState, RegistrationView},
};

use super::{Effect, NarrativeWriter, Step, Symptom, Tone, blockage, verdict::QUIET_MS, words};
use crate::{
    cause::groups::group_of,
    cluster::{has_majority, runs},
};

/// The time for reading the first wait, before the second follows.
const READING_MS: u64 = 3000;
/// The time in which an action or an effect has its immediate consequences.
const SETTLING_MS: u64 = 1000;
/// The longest wait for a time-out. It exceeds the default session and replica lag time-outs.
const PATIENCE_MS: u64 = 55_000;
/// The default of `transaction.max.timeout.ms`.
const MAX_TRANSACTION_MS: u64 = 900_000;

impl NarrativeWriter<'_> {
    /// Returns the steps about writes that wait for a broker. They remain afterwards, so that no number changes.
    pub(super) fn waits(&self) -> Vec<Step> {
        let silent = self.silent_brokers();
        let Some(first) = silent.first() else { return self.cut_replication().into_iter().collect() };
        let subject = format!("{} {}", words::nodes("broker", &silent), if silent.len() == 1 { "is" } else { "are" });
        let step = |at, text| Step { at, event: None, part: format!("broker:{first}"), text, tone: Tone::Plain };
        let leads = self.narrative.led.iter().any(|(_, leader)| silent.contains(leader));
        let follows = self.narrative.followed.iter().any(|(partition, follower)| {
            silent.contains(follower)
                && !self.narrative.led.iter().any(|(it, leader)| it == partition && silent.contains(leader))
        });

        // The controller acts only when the broker session expires (KIP-631). An isolated leader still serves acks=1.
        let is_isolated = self.narrative.actions.iter().any(|it| matches!(it.kind, EventKind::LinkCut { .. }));
        let has_acks_all = crate::cluster::uses_acks_all(self.view);
        let writes = if leads && !is_isolated {
            "Writes"
        } else if has_acks_all {
            "Writes with acks=all"
        } else {
            "Consumers"
        };
        let is_pause = self.narrative.actions.iter().all(|it| matches!(it.kind, EventKind::Paused));
        let text = if is_pause {
            format!("{writes} wait until the pause ends or the broker session expires.")
        } else {
            format!("{writes} wait until the controller notices that {subject} silent.")
        };
        let mut steps = vec![step(self.narrative.began, text)];

        // The high watermark waits for every member of the ISR (`Partition.maybeIncrementLeaderHW`).
        let at = self.narrative.began.plus_ms(READING_MS);
        let is_waiting =
            self.narrative.repaired.is_none_or(|it| it > at) && self.all(Effect::Fenced).all(|it| it.event.at > at);
        if leads && follows && has_acks_all && is_waiting && at <= self.view.at && self.is_latest_action(at) {
            steps.push(step(at, format!("With acks=all, other partitions stall too: {subject} still in their ISR.")));
        }
        steps
    }

    pub(super) fn is_over(&self) -> bool {
        let last = self.facts.iter().rfind(|it| !it.effect.recurs());
        let quiet_ms = self.view.at.ms_since(last.map_or(self.narrative.began, |it| it.event.at));
        let needs_controller = self.awaits_failover() || self.awaits_catch_up();
        let is_pending =
            quiet_ms < SETTLING_MS || (needs_controller && has_majority(self.view)) || self.awaits_rebalance();
        !self.awaits_abort() && (!is_pending || quiet_ms > PATIENCE_MS)
    }

    /// Whether the fault has yet to fence a broker, shrink an ISR or replace the active controller.
    pub(super) fn awaits_failover(&self) -> bool {
        let is_unfenced = |broker: &NodeId| self.registration_of(*broker).is_none_or(|it| !it.fenced);
        let is_in_sync = |(partition, follower): &(&TopicPartition, NodeId)| {
            let leader = self.narrative.led.iter().find(|(it, _)| it == *partition).map(|(_, leader)| leader.0);
            blockage::partitions(self.view)
                .any(|it| it.name == **partition && Some(it.leader) == leader && it.isr.contains(follower))
        };
        let has_successor = || {
            let mut facts = self.narrative.facts.iter().chain(self.later.iter().flat_map(|it| &it.facts));
            facts.any(|it| it.effect == Effect::QuorumElected && it.event.at <= self.view.at)
        };
        let lost_controller = self.narrative.active_controller.is_some_and(|it| self.narrative.silences(it));

        !self.is_repaired()
            && ((!self.has(Effect::Fenced) && self.silent_brokers().iter().any(is_unfenced))
                || self.cut_followers().iter().any(is_in_sync)
                || (lost_controller && !has_successor()))
    }

    /// Whether a coordinator still runs the timer of the transaction that the fault left open.
    pub(super) fn awaits_abort(&self) -> bool {
        let is_ongoing =
            |id: &str| self.view.transactions().any(|(_, it)| it.transactional_id == id && it.state == "Ongoing");
        self.view.at.ms_since(self.narrative.began) <= MAX_TRANSACTION_MS
            && !self.symptoms().any(|(_, it)| matches!(it, Symptom::TransactionEnded { .. }))
            && self.symptoms().any(|(_, it)| match it {
                Symptom::TransactionAbandoned { transactional_id, .. } => is_ongoing(transactional_id),
                _ => false,
            })
    }

    pub(super) fn awaits_rebalance(&self) -> bool {
        if let Some(last) = self.facts.iter().rfind(|it| group_of(&it.event.kind).is_some()) {
            let mut groups = self.view.nodes.iter().filter_map(|it| it.broker.as_ref()).flat_map(|it| &it.groups);
            let is_recent = self.view.at.ms_since(last.event.at) < QUIET_MS;
            return last.effect != Effect::Settled
                && !self.kept_assignment()
                && groups.any(|it| {
                    Some(it.id.as_str()) == group_of(&last.event.kind)
                        && !it.members.is_empty()
                        && (is_recent || it.state != GroupState::Stable)
                });
        }

        let is_member = |node: &NodeId| self.view.consumers().any(|it| it.id == *node && it.group_id.is_some());
        let is_silent = self.narrative.nodes().iter().any(|it| is_member(it) && self.narrative.silences(*it));
        let joins = self.narrative.actions.iter().any(|it| it.kind == EventKind::Started && is_member(&it.node));
        let is_recent = self.view.at.ms_since(self.narrative.began) < QUIET_MS;
        (is_silent && !self.is_repaired()) || (is_recent && (joins || self.narrative.group.is_some()))
    }

    fn awaits_catch_up(&self) -> bool {
        let is_behind = |node: &NodeId| {
            // Without a leader, there is nothing to catch up with.
            let mut led = blockage::partitions(self.view).filter(|it| it.leader >= 0);
            self.view.node(*node).is_some_and(runs)
                && led.any(|it| it.replicas.contains(node) && !it.isr.contains(node))
        };
        let is_recovering = self.narrative.is_repair && self.view.at.ms_since(self.ended()) < QUIET_MS;
        let has_no_controller = self.view.active_controller().is_none_or(|it| !runs(it));
        let is_starting = |node: &NodeId| {
            self.view.node(*node).is_some_and(|it| runs(it) && it.broker.as_ref().is_some_and(|it| it.fenced))
        };

        (is_recovering
            && (has_no_controller || self.narrative.nodes().iter().any(|it| is_behind(it) || is_starting(it))))
            || (self.has(Effect::Reassigning) && !self.has(Effect::Reassigned))
    }

    /// A leader keeps a silent follower in the ISR for `replica.lag.time.max.ms` (`Partition.maybeShrinkIsr`).
    fn cut_replication(&self) -> Option<Step> {
        let cut = self.cut_followers();
        let (partition, follower) = cut.first()?;
        let partitions = words::partitions(&words::distinct(&mut cut.iter().map(|(it, _)| *it)), 1);
        let waiting = match crate::cluster::uses_acks_all(self.view) {
            true => format!("Writes to {partitions} with acks=all"),
            false => format!("Consumers of {partitions}"),
        };
        let text = format!("{waiting} wait for the ISR to shrink (replica.lag.time.max.ms).");
        Some(Step {
            at: self.narrative.began,
            event: None,
            part: format!("replica:{partition}@{follower}"),
            text,
            tone: Tone::Plain,
        })
    }

    /// Returns the in-sync followers that the actions cut off from their leaders.
    fn cut_followers(&self) -> Vec<(&TopicPartition, NodeId)> {
        let is_cut = |(partition, follower): &(&TopicPartition, NodeId)| {
            self.narrative.led.iter().any(|(it, leader)| it == *partition && self.narrative.cuts(*leader, *follower))
        };
        self.narrative.followed.iter().map(|(partition, follower)| (partition, *follower)).filter(is_cut).collect()
    }

    /// Returns the brokers with an in-sync replica that went silent without a controlled shutdown.
    fn silent_brokers(&self) -> Vec<NodeId> {
        // A real cluster may have elected its controller before the page was opened.
        let controller = self.narrative.active_controller.or_else(|| Some(self.view.active_controller()?.id));
        let is_silent = |broker: &NodeId| {
            let mut own = self.narrative.actions.iter().filter(|it| it.node == *broker);
            own.any(|it| matches!(it.kind, EventKind::Killed | EventKind::PowerLost | EventKind::Paused))
                || (controller.is_some_and(|it| self.narrative.cuts(it, *broker))
                    && self.narrative.followed.iter().any(|(_, peer)| self.narrative.cuts(*peer, *broker)))
        };
        words::distinct(
            &mut self.narrative.led.iter().chain(&self.narrative.followed).map(|(_, it)| *it).filter(is_silent),
        )
    }

    fn registration_of(&self, broker: NodeId) -> Option<&RegistrationView> {
        self.view.active_controller()?.controller.as_ref()?.active.as_ref()?.brokers.iter().find(|it| it.id == broker)
    }

    /// Whether the user did nothing else before `at`. An explanation must not displace the narrative of a later action.
    fn is_latest_action(&self, at: Time) -> bool {
        !self.later.iter().any(|it| it.is_by_user && it.began < at)
    }

    fn is_repaired(&self) -> bool {
        self.narrative.repaired.is_some_and(|at| at <= self.view.at)
    }
}
