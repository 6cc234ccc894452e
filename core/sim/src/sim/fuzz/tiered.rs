//! The family `any-tiered`: clusters with tiered storage (KIP-405), whose object store fails while replicas diverge,
//! lose their disks and move, and consumers read old records.

use lab_common::{
    id::{NodeId, TopicPartition},
    random,
};
use lab_runtime::{
    command::{AdminCommand, ConsumerCommand, OffsetReset},
    view::{
        Action, ClusterView, Headline, ProcessState, RemoteObject, RemoteOperation, RemoteSegmentState,
        RemoteStorageFault, ReplicaView,
    },
};

use super::{Fuzz, any::Generator, exemptions::Exemptions};
use crate::sim::World;

const TOPIC: &str = "orders";
/// The load of each producer while the fuzzer waits for segments to fill, in records per second.
const RATE: u32 = 3;
/// The time for which producers are observed during an outage. An equal time before lets copies begin and fail.
const OUTAGE_MS: u64 = 4000;

impl Generator {
    pub(super) fn tiered(&mut self) {
        // A compacted topic cannot be tiered, and a segment for each batch would take minutes to copy.
        self.text = self.text.replace("\"compact,delete\"", "compact");
        self.remove(|key| ["cleanup.policy", "segment.index.bytes", "offsets.topic.replication.factor"].contains(&key));
        if self.rng.bool() {
            self.remove(|key| key.starts_with("retention."));
        }
        // Each segment costs a dozen requests, so the rest of the cluster is kept small.
        self.remove(|key| ["controllers", "partitions", "metadata.max.idle.interval.ms"].contains(&key));
        self.option(100, "controllers", &["1"]);
        self.option(100, "partitions", &["1", "1", "2"]);
        self.option(100, "metadata.max.idle.interval.ms", &["0"]);
        self.replace("offsets.topic.num.partitions", &["1", "1", "2"]);
        for removal in ["P3", "P4", "E", "F"].map(|name| format!(",without={name}")) {
            if !self.text.contains(&removal) {
                self.text.push_str(&removal);
            }
        }
        if self.rng.u8(..4) > 0 || self.text.contains("internal.segment.bytes=300,") {
            self.remove(|key| key == "internal.segment.bytes");
        }
        self.option(100, "remote-storage", &["1", "20", "50", "200"]);
        self.option(30, "remote.log.manager.task.interval.ms", &["100", "3000"]);
        self.replace("log.retention.check.interval.ms", &["300", "1000"]);
        self.replace("segment.ms", &["1500", "3000"]);
        self.option(100, "remote.storage.enable", &["true"]);
        match self.rng.bool() {
            true => self.option(100, "local.retention.ms", &["1", "1000", "3000"]),
            false => self.option(100, "local.retention.bytes", &["1", "1000"]),
        }
        self.option(40, "follower.fetch.last.tiered.offset.enable", &["true"]);
    }
}

impl Fuzz {
    /// Injects a random fault of this family, and returns the actions that undo it.
    pub(super) fn inject_tiered_fault(&mut self) -> Vec<Action> {
        let partition =
            TopicPartition::new(TOPIC, self.rng.i32(0..2).min(self.world.scenario().topics[0].partitions - 1));
        let brokers = &self.world.scenario().brokers;
        let node = brokers[random::index(&mut self.rng, brokers.len())];
        self.faults += 1;
        if self.rng.bool() {
            self.rewind_consumers(&partition);
        }
        let command = match self.rng.u8(..17) {
            0..=3 => {
                let fault = self.store_fault();
                self.act(Action::RemoteStorage { fault });
                return vec![Action::RemoteStorage { fault: RemoteStorageFault::None }];
            }
            4 | 5 => return self.crash_during_an_operation().into_iter().collect(),
            6 | 7 => return self.diverge(&partition).unwrap_or_default(),
            8 => {
                self.act(Action::DiskFail { node });
                return vec![Action::DiskReplace { node }, Action::Start { node }];
            }
            9 => {
                let end = headline(&self.world, &partition).map_or(0, |it| it.log_end_offset);
                AdminCommand::DeleteRecords { partition, before: self.rng.i64(0..=end.max(0)) }
            }
            10 | 11 => AdminCommand::Reassign { partition, replicas: self.some_brokers() },
            _ => {
                self.fail_object(&partition);
                return vec![Action::RemoteStorage { fault: RemoteStorageFault::None }];
            }
        };
        self.act(Action::Admin { command });
        Vec::new()
    }

    fn store_fault(&mut self) -> RemoteStorageFault {
        match self.rng.u8(..5) {
            0 => RemoteStorageFault::Cut,
            1 => RemoteStorageFault::Fail,
            2 => RemoteStorageFault::LoseResponses,
            3 => RemoteStorageFault::Slow { ms: self.rng.u64(100..3000) },
            // The operations time out, and take effect later.
            _ => RemoteStorageFault::Slow { ms: self.rng.u64(10_000..20_000) },
        }
    }

    /// Makes the store fail one operation for one object of each segment, and gives the brokers a reason to try it.
    fn fail_object(&mut self, partition: &TopicPartition) -> Option<()> {
        let mut operation = RemoteOperation::ALL[random::index(&mut self.rng, RemoteOperation::ALL.len())];
        let mut object = RemoteObject::ALL[random::index(&mut self.rng, RemoteObject::ALL.len())];
        // Few clusters have a transaction index and a consumer that needs it, so those try it often.
        let text = &self.world.scenario().name;
        if text.contains(".aborts=") && text.contains("read_committed") && self.rng.bool() {
            operation = RemoteOperation::Get;
            object = RemoteObject::TransactionIndex;
        }
        self.act(Action::RemoteStorage { fault: RemoteStorageFault::FailObject { operation, object } });
        self.produce_for(3000)?;
        let state = headline(&self.world, partition)?;
        match (operation, object) {
            (RemoteOperation::Delete, _) => {
                let before = self.rng.i64(state.high_watermark.max(0) / 2..=state.high_watermark.max(0));
                self.act(Action::Admin {
                    command: AdminCommand::DeleteRecords { partition: partition.clone(), before },
                });
            }
            // Only a follower that starts from the remote tier reads these.
            (RemoteOperation::Get, RemoteObject::ProducerSnapshot | RemoteObject::LeaderEpochs) => {
                let node = *state.partition.isr.iter().rfind(|id| id.0 != state.partition.leader)?;
                for action in [Action::DiskFail { node }, Action::DiskReplace { node }, Action::Start { node }] {
                    self.act(action);
                }
            }
            (RemoteOperation::Get, _) => self.rewind_consumers(partition),
            _ => {}
        }
        Some(())
    }

    /// Moves the consumers that own `partition` to its start.
    fn rewind_consumers(&mut self, partition: &TopicPartition) {
        let view = self.world.view();
        let is_plain = |id: NodeId| self.world.scenario().consumers().any(|config| config.id == id);
        let owners =
            view.consumers().filter(|it| it.share.is_none() && it.positions.iter().any(|p| p.name == *partition));
        for consumer in owners.map(|it| it.id).filter(|id| is_plain(*id)).collect::<Vec<_>>() {
            let command = ConsumerCommand::Seek { partition: partition.clone(), to: OffsetReset::Earliest };
            self.act(Action::TellConsumer { consumer, command });
        }
    }

    /// Ends a broker that is waiting for the store, and returns the action that starts it again.
    fn crash_during_an_operation(&mut self) -> Option<Action> {
        let limit = self.world.now().plus_ms(3000);
        let node = loop {
            if let Some(operation) = self.world.remote_storage_view()?.in_flight.first() {
                break operation.node;
            }
            self.advance_to(self.world.next_at().filter(|at| *at < limit)?)?;
        };
        let crash = if self.rng.bool() { Action::Kill { node } } else { Action::PowerLoss { node } };
        self.act(crash).then_some(Action::Start { node })
    }

    /// Elects a follower of `partition` that has missed some copied segments, so that the store holds two histories of
    /// the same offsets. Returns the actions that undo what is left.
    fn diverge(&mut self, partition: &TopicPartition) -> Option<Vec<Action>> {
        let state = headline(&self.world, partition)?.partition;
        let follower = *state.isr.iter().rfind(|id| id.0 != state.leader)?;
        let (stale, others): (Vec<NodeId>, Vec<NodeId>) = state.replicas.iter().partition(|id| **id == follower);
        let unclean = |value: &str| {
            let (topic, key) = (TOPIC.into(), "unclean.leader.election.enable".into());
            Action::Admin { command: AdminCommand::Config { topic, key, value: value.into() } }
        };
        self.act(unclean("true"));
        for (stopped, started) in [(&stale[..], &[][..]), (&others, &stale), (&[], &others)] {
            stopped.iter().for_each(|&node| _ = self.act(Action::Stop { node }));
            started.iter().for_each(|&node| _ = self.act(Action::Start { node }));
            self.produce_for(5000)?;
        }
        self.rewind_consumers(partition);
        Some(state.replicas.iter().map(|&node| Action::Start { node }).chain([unclean("false")]).collect())
    }

    fn produce_for(&mut self, ms: u64) -> Option<()> {
        self.producers().into_iter().for_each(|producer| self.load(producer, RATE));
        self.advance_to(self.world.now().plus_ms(ms))
    }

    /// Returns the number of records that get committed while the producers are under load.
    fn committed_under_load(&mut self) -> Option<i64> {
        let committed = |world: &World| {
            let headline = world.view().headline();
            headline.iter().filter(|it| it.partition.name.topic == TOPIC).map(|it| it.high_watermark).sum::<i64>()
        };
        self.produce_for(OUTAGE_MS)?;
        let before = committed(&self.world);
        self.produce_for(OUTAGE_MS)?;
        self.producers().into_iter().for_each(|producer| self.load(producer, 0));
        Some(committed(&self.world) - before)
    }

    /// Makes the store of a converged cluster fail. Producers must keep the pace that they have in a fork without the
    /// fault, and replicas and consumers must catch up while it lasts. Copies must catch up afterwards.
    pub(super) fn survive_store_outage(&mut self, enough: impl Fn(&World) -> bool) -> Result<(), String> {
        const INVARIANT: &str = "a failed store stops no producer and no local read";
        if !self.world.scenario().has_remote_storage() {
            return Ok(());
        }
        let mut healthy = Self::of(self.world.clone());
        let fault = if self.rng.u8(..3) == 0 { RemoteStorageFault::Cut } else { RemoteStorageFault::Fail };
        self.act(Action::RemoteStorage { fault });
        healthy.rng = self.rng.clone();
        let committed = self.committed_under_load().ok_or("stopped before the end")?;
        if committed < i64::from(RATE)
            && let Some(expected) = healthy.committed_under_load().filter(|expected| *expected >= i64::from(3 * RATE))
        {
            return Err(format!("{INVARIANT}: {committed} records were committed, and {expected} without the outage"));
        }
        self.converge(&enough).map_err(|why| format!("{INVARIANT}: {why}"))?;
        self.act(Action::RemoteStorage { fault: RemoteStorageFault::None });
        self.converge(enough)
    }

    /// Deletes the records whose remote segments `__remote_log_metadata` no longer lists, as an operator would. As in
    /// Kafka, no consumer or new follower can read them.
    pub(super) fn delete_unlisted_records(&mut self, view: &ClusterView) {
        for leader in leaders(view) {
            let unlisted_below = self.world.checks.as_ref().map_or(0, |checks| checks.unlisted_below(&leader.name));
            let before = unlisted_below.min(leader.high_watermark);
            if leader.log_start_offset < before {
                self.act(Action::Admin {
                    command: AdminCommand::DeleteRecords { partition: leader.name.clone(), before },
                });
            }
        }
    }
}

fn headline(world: &World, partition: &TopicPartition) -> Option<Headline> {
    world.view().headline().into_iter().find(|it| it.partition.name == *partition)
}

/// Returns the leaders of the tiered partitions.
fn leaders(view: &ClusterView) -> impl Iterator<Item = &ReplicaView> {
    // The view keeps the last state of a broker that is down.
    let running = view.nodes.iter().filter(|node| node.process == ProcessState::Alive);
    let replicas = running.filter_map(|node| node.broker.as_ref()).flat_map(|broker| &broker.replicas);
    replicas.filter(|replica| replica.is_leader && replica.tiered.is_some())
}

/// Describes a leader that has not finished copying or deleting segments, although the store works.
pub(super) fn copy_problem(view: &ClusterView, exemptions: &mut Exemptions) -> Option<String> {
    view.remote_storage.as_ref().filter(|store| store.fault == RemoteStorageFault::None)?;
    leaders(view).find_map(|leader| {
        let (name, tier) = (&leader.name, leader.tiered.as_ref()?);
        if tier.backlog_segments > 0 && leader.last_stable_offset == leader.log_end_offset {
            return Some(format!("{name} has not copied the segments after offset {}", tier.highest_remote_offset));
        }
        let mut unfinished = tier.segments.iter().filter(|segment| segment.state != RemoteSegmentState::CopyFinished);
        let segment = unfinished.find(|segment| !exemptions.may_keep_unfinished(leader, segment))?;
        Some(format!("the remote segment {} of {name} is in {:?}", segment.start_offset, segment.state))
    })
}

#[cfg(test)]
mod tests;
