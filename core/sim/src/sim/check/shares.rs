//! Share group invariants (KIP-932). Three sources are checked against each other: the requests and responses (`wire`),
//! each leader's record states (`leaders`), and the records of `__share_group_state` (`stored`). `dead_letters` adds the
//! writes to a dead-letter topic.

mod dead_letters;
mod leaders;
mod stored;
mod wire;

mod evidence;
mod messages;
mod records;
mod resets;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
    time::Time,
};
use lab_protocol::wire::batch::Record;
use lab_runtime::view::{DeliveryState, SharePartitionView};
use lab_server::{
    broker::Broker,
    metadata::image::ConfigResource,
    replica::{PartitionKey, partition::Partition},
    share::SHARE_STATE_TOPIC,
};
use lab_storage::disk::MemDisk;

use self::{
    dead_letters::DeadLetters,
    evidence::Evidence,
    leaders::{Leader, Limits, Step},
    resets::Resets,
    stored::Stored,
    wire::{Hold, Request, Response},
};
use super::{Exemption, Findings, committed::Committed, losses::Losses, retention::Retention, shared_map::SharedMap};

/// A share group's ID, and a partition that it reads.
type ShareKey = (String, PartitionKey);

/// A broker, a connection and a correlation ID.
type RequestId = (NodeId, ConnId, i32);

#[derive(Clone, Debug, Default)]
pub(super) struct Shares {
    partitions: SortedMap<ShareKey, History>,
    /// The share-partitions that each broker has loaded or is loading.
    leaders: SortedMap<NodeId, Vec<Leader>>,
    stored: Stored,
    resets: Resets,
    dead_letters: DeadLetters,
    requests: SortedMap<RequestId, Request>,
    responses: Vec<Response>,
    /// The member of each connection on which a share request has arrived.
    members: SortedMap<(NodeId, ConnId), String>,
}

/// The history of the records of a share-partition, on all of its leaders.
#[derive(Clone, Debug, Default)]
struct History {
    name: TopicPartition,
    /// The highest offset at which a leader has started because none was stored (`share.auto.offset.reset`).
    initial_offset: i64,
    delivered: SortedSet<i64>,
    holds: BTreeMap<i64, Hold>,
    /// The records that may be completed: their holder accepted or rejected them, or their last attempt has begun.
    finished: SharedMap<i64, ()>,
    /// The leader epoch and arrival time of the request that successfully acknowledged each offset.
    completed: SortedMap<i64, (i32, Time)>,
    /// The records whose dead letter was acknowledged.
    dead_lettered: SharedMap<i64, ()>,
    /// The last time at which a dead letter got an error that is not retried.
    dead_letter_rejected_at: Option<Time>,
}

/// The other checkers' state of the partitions' logs.
#[derive(Clone, Copy)]
pub(super) struct LogContext<'a> {
    pub(super) losses: &'a Losses,
    pub(super) committed: &'a Committed,
    pub(super) retention: &'a Retention,
}

impl Shares {
    /// Replays the newly committed share state in `changed`, and tells `retention` how far it may be pruned.
    pub(super) fn read_state(
        &mut self,
        changed: &[&Partition],
        disk: &MemDisk,
        losses: &Losses,
        retention: &mut Retention,
        found: &mut Findings,
    ) {
        for replica in changed.iter().filter(|replica| replica.name.topic == SHARE_STATE_TOPIC) {
            retention.allow(replica.key, self.stored.read(replica, disk));
            // A deposed coordinator prunes according to snapshots that were lost.
            let start = replica.log.log_start_offset();
            if start > retention.allowed_start(replica)
                && found.waive(
                    Exemption::LostShareState,
                    start <= losses.end_at_loss(&replica.name, |it| *it == replica.name),
                )
            {
                retention.allow(replica.key, start);
            }
        }
    }

    /// Notes that `leader` has won an unclean election.
    pub(super) fn lose(&mut self, leader: &Partition, disk: &MemDisk) {
        if leader.name.topic == SHARE_STATE_TOPIC {
            self.stored.restart(leader, disk);
            self.stored.changes.clear();
        }
    }

    /// Checks what broker `id` has done in one step. The other checkers must have seen that step.
    pub(super) fn check(
        &mut self,
        (id, broker, disk): (NodeId, &Broker, &MemDisk),
        logs: LogContext,
        now: Time,
        found: &mut Findings,
    ) {
        self.check_dead_letters((broker, disk), logs, now, found);
        let changes = std::mem::take(&mut self.stored.changes);
        for change in changes.iter().filter(|change| change.is_initialization()) {
            // A group coordinator that has lost the record of an initialization repeats it.
            if let Some(history) = self.partitions.get(&change.key)
                && logs.losses.affects_generation(&change.key.0, change.old_state_epoch)
            {
                self.resets.exempt(&change.key, Exemption::LostShareState, logs.losses.high_watermark(&history.name));
            }
        }
        self.check_leaders((id, broker), logs, now, found);
        for change in &changes {
            if let Some(history) = self.partitions.get(&change.key) {
                change.check(&Evidence { key: &change.key, history, logs, resets: &self.resets }, found);
            }
        }
        self.check_responses((id, broker), logs, now, found);
    }

    fn check_leaders(&mut self, (id, broker): (NodeId, &Broker), logs: LogContext, now: Time, found: &mut Findings) {
        let known = self.leaders.entry(id).or_default();
        if known.iter().map(|it| (it.load, it.revision)).eq(broker.led_shares().map(|it| (it.load, it.revision()))) {
            return;
        }
        let (mut known, mut leaders) = (std::mem::take(known), Vec::new());
        for led in broker.led_shares() {
            let index = known.iter().position(|leader| leader.load == led.load);
            let mut leader = index.map(|index| known.swap_remove(index)).unwrap_or_else(|| {
                let key = (led.group.to_owned(), led.partition);
                let (stored, archiving) = (self.stored.get(&key).cloned(), SortedMap::new());
                Leader { stored, key, load: led.load, revision: None, state: None, archiving }
            });
            if let Some(state) = (leader.revision != led.revision()).then(|| led.view()).flatten() {
                let limits = Limits::of(broker, led.group);
                self.record(&leader, &state, limits);
                let evidence =
                    Evidence { key: &leader.key, history: &self.partitions[&leader.key], logs, resets: &self.resets };
                let step = Step { evidence, limits, stored: self.stored.get(&leader.key) };
                step.check(&leader, &state, found);
                step.check_archiving(&leader, &state, now, found);
                leader.note_archiving(&state, now);
                (leader.revision, leader.stored, leader.state) = (led.revision(), None, Some(state));
            }
            leaders.push(leader);
        }
        self.leaders.insert(id, leaders);
    }

    /// Adds a leader's new `state` to the share-partition's history.
    fn record(&mut self, leader: &Leader, state: &SharePartitionView, limits: Limits) {
        let new = || History { name: state.name.clone(), ..History::default() };
        let history = self.partitions.entry(leader.key.clone()).or_insert_with(new);
        let has_start = |stored: Option<&SharePartitionView>| stored.is_some_and(|it| it.start_offset >= 0);
        if leader.state.is_none() && !(has_start(leader.stored.as_ref()) && has_start(self.stored.get(&leader.key))) {
            history.initial_offset = history.initial_offset.max(state.start_offset);
        }
        let last_attempts = state
            .ranges
            .iter()
            .filter(|it| it.state == DeliveryState::Acquired && it.delivery_count >= limits.deliveries);
        for offset in last_attempts.flat_map(|range| range.first..=range.last) {
            history.finished.get_or_insert(offset, ());
        }
    }

    /// Checks that each group that starts from the earliest offset has received every record that precedes its last
    /// delivery. Transactional records are left out, because they may have been aborted. So are records that an earlier
    /// leader may have compacted away.
    pub(super) fn check_quiescent(&self, broker: &Broker, disk: &MemDisk, logs: LogContext, found: &mut Findings) {
        for (key @ (group, partition), history) in &self.partitions {
            let reset = broker.image().config(&ConfigResource::group(group.as_str()), "share.auto.offset.reset");
            let replica =
                broker.replicas().get(*partition).filter(|it| it.leadership().is_some() && reset == Some("earliest"));
            let (Some(replica), Some(&last)) = (replica, history.delivered.last()) else { continue };
            let start = replica.log.log_start_offset();
            let batches = replica.log.read_batches(disk, start, usize::MAX).unwrap_or_default();
            let is_removable = |record: &Record| {
                let mut all = batches.iter().flat_map(|batch| batch.records().flatten());
                replica.settings.log.compacted
                    && (record.value.is_none() || all.any(|it| it.offset > record.offset && it.key == record.key))
            };
            // An attempt counts toward the limit even if its connection closes before the response.
            let is_attempted = |offset| history.delivered.contains(&offset) || history.finished.get(offset).is_some();
            let missing = |from| {
                let plain = batches.iter().filter(|batch| !batch.header.is_transactional());
                let mut records = plain.flat_map(|batch| batch.records().flatten());
                let is_missing =
                    |it: &Record| (from..last).contains(&it.offset) && !is_attempted(it.offset) && !is_removable(it);
                records.find(is_missing).map_or(i64::MAX, |it| it.offset)
            };
            let evidence = Evidence { key, history, logs, resets: &self.resets };
            if let Some(offset) = evidence.violation(start..last, found, missing) {
                found.add(
                    "a share group leaves nothing out",
                    format!("{group} never received {offset} of {}", replica.name),
                );
            }
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.leaders.remove(&id);
        self.responses.clear();
        self.members.retain(|(node, _), _| *node != id);
        self.requests.retain(|(node, ..), _| *node != id);
        self.partitions.values_mut().for_each(|history| history.holds.retain(|_, hold| hold.broker != id));
    }
}
