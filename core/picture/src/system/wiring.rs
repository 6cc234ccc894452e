//! The wires of a system, from each client's topology and its present assignment.

use lab_common::id::TopicPartition;
use lab_runtime::view::{
    ApplicationPhase, ApplicationView, ClientView, ConsumerView, ProcessState, ProducerView, SourceKind, StoreView,
    TopologyView, Wiring,
};

use super::{Actor, Source, Wire};

/// The wires of one client, while they are collected.
struct ClientWires<'a> {
    source: &'a Source<'a>,
    partitions: &'a [TopicPartition],
    actor: &'a str,
    is_running: bool,
    wires: &'a mut Vec<Wire>,
}

impl Source<'_> {
    pub(super) fn wires(&self, actors: &[Actor]) -> Vec<Wire> {
        let partitions = &Vec::from_iter(self.view.headline().into_iter().map(|it| it.partition.name));
        let mut wires = Vec::new();
        for client in self.clients() {
            let who = client.who();
            let Some(actor) = actors.iter().find(|it| it.clients.iter().any(|(id, _)| *id == who.id)) else { continue };
            // Within an actor that runs, nothing says that a further client is yet to be started.
            if !self.has_run(client) && actor.clients.len() > 1 {
                continue;
            }

            let is_running = matches!(who.process, ProcessState::Alive | ProcessState::Stopping);
            let mut client_wires =
                ClientWires { source: self, partitions, actor: &actor.name, is_running, wires: &mut wires };
            match client {
                ClientView::Producer(producer) => {
                    self.written_topics(producer).iter().for_each(|it| client_wires.write_topic(it))
                }
                ClientView::Consumer(consumer) => client_wires.consumer(consumer, &[]),
                ClientView::Application(application) => client_wires.application(application),
            }
        }
        wires
    }

    pub(super) fn written_topics(&self, producer: &ProducerView) -> Vec<String> {
        let planned = self.planned_writes.iter().filter(|(name, _)| *name == producer.name).map(|(_, topic)| topic);
        let past = producer.acked_offsets.iter().map(|(partition, _)| &partition.topic);
        planned.chain(past).chain(producer.batches.iter().map(|batch| &batch.name.topic)).cloned().collect()
    }

    /// Returns the record that a share consumer is processing, or else one that a leader has locked for it (KIP-932).
    pub(super) fn acquired(&self, consumer: &ConsumerView) -> Option<(TopicPartition, i64)> {
        if let Some(held) = consumer.share.as_ref()?.held.first() {
            return Some((held.partition.clone(), held.offset));
        }
        let member = consumer.member_id.as_ref()?;
        self.view.share_partitions(consumer.group_id.as_ref()?).iter().find_map(|share| {
            let locked = share.ranges.iter().find(|it| it.lock.as_ref().is_some_and(|(holder, _)| holder == member))?;
            Some((share.name.clone(), locked.first))
        })
    }

    /// Returns the other members of a consumer's group that are running.
    fn peers<'s>(&'s self, consumer: &'s ConsumerView) -> impl Iterator<Item = &'s ConsumerView> {
        let members = self.view.consumers().filter(|it| it.group_id.is_some() && it.group_id == consumer.group_id);
        members.filter(|it| it.id != consumer.id && it.process == ProcessState::Alive)
    }
}

/// Returns the offset of the record that `consumer` is processing in `partition`, or else will read next.
pub(super) fn position(consumer: &ConsumerView, partition: &TopicPartition) -> Option<i64> {
    let current = consumer.working_on.as_ref().filter(|(name, _)| name == partition).map(|(_, offset)| *offset);
    let next = consumer.positions.iter().find(|it| it.name == *partition).map(|it| it.position);
    current.or(next).filter(|offset| *offset >= 0)
}

fn is_assigned(consumer: &ConsumerView, partition: &TopicPartition) -> bool {
    consumer.positions.iter().any(|it| it.name == *partition)
}

impl ClientWires<'_> {
    fn add(&mut self, wire: Wire) {
        match self.wires.iter_mut().find(|it| it.from == wire.from && it.to == wire.to) {
            Some(same) => same.is_idle &= wire.is_idle,
            None => self.wires.push(wire),
        }
    }

    fn write(&mut self, to: String) {
        self.add(Wire { from: self.actor.into(), to, offset: None, is_idle: !self.is_running });
    }

    fn read(&mut self, from: String, offset: Option<i64>, is_assigned: bool) {
        self.add(Wire { from, to: self.actor.into(), offset, is_idle: !self.is_running || !is_assigned });
    }

    /// A writer is joined to every partition of its topic, so that no wire gives its choice away.
    fn write_topic(&mut self, topic: &str) {
        for partition in self.partitions.iter().filter(|it| it.topic == topic) {
            self.write(partition.to_string());
        }
    }

    /// Joins a consumer to its partitions or, while it has none, loosely to those of its `topics` that have no reader.
    fn consumer(&mut self, consumer: &ConsumerView, topics: &[&String]) {
        for partition in self.partitions {
            let is_own = is_assigned(consumer, partition);
            let is_awaited = consumer.positions.is_empty() && topics.contains(&&partition.topic);
            let is_taken = consumer.share.is_none() && self.source.peers(consumer).any(|it| is_assigned(it, partition));
            if is_own && self.is_running || (is_own || is_awaited) && !is_taken {
                let offset = match consumer.share {
                    Some(_) => {
                        self.source.acquired(consumer).filter(|(name, _)| name == partition).map(|(_, offset)| offset)
                    }
                    None => position(consumer, partition),
                };
                self.read(partition.to_string(), offset, is_own);
            }
        }

        // The partition's leader writes a share group's dead letters itself (KIP-1191).
        for share in consumer.group_id.iter().flat_map(|group| self.source.view.share_partitions(group)) {
            for to in self.partitions.iter().filter(|it| Some(&it.topic) == share.dead_letter_topic.as_ref()) {
                self.add(Wire { from: share.name.to_string(), to: to.to_string(), offset: None, is_idle: false });
            }
        }
    }

    fn application(&mut self, application: &ApplicationView) {
        let consumer = &application.consumer;
        let Some(topology) = application.topology.as_deref() else {
            self.consumer(consumer, &[]);
            return self.write_topic(&application.into);
        };
        if let Some(service) = topology.service.as_ref().filter(|it| it.wiring == Wiring::Direct) {
            return service.calls.iter().for_each(|callee| self.write(callee.clone()));
        }

        // An instance that is down has no wires once the others have all its work.
        let peers = Vec::from_iter(self.source.peers(consumer));
        let is_replaced = consumer.positions.iter().all(|own| peers.iter().any(|peer| is_assigned(peer, &own.name)));
        if consumer.process == ProcessState::Down && !peers.is_empty() && is_replaced {
            return;
        }

        let retry_topics = || topology.retry_topics.iter().map(|(topic, _)| topic);
        let input = topology.inputs.first().cloned().unwrap_or_default();
        match topology.source {
            SourceKind::Topics => {
                self.consumer(consumer, &Vec::from_iter(topology.inputs.iter().chain(retry_topics())))
            }
            SourceKind::Queue => self.read(input, consumer.working_on.as_ref().map(|(_, number)| *number), true),
            // Only one worker runs the task that reads a table.
            SourceKind::Table => {
                let has_task = self.is_running && !consumer.positions.is_empty();
                if !has_task && peers.iter().any(|peer| !peer.positions.is_empty()) {
                    return;
                }
                self.read(input, None, true);
            }
            SourceKind::Requests => {}
        }

        // Every instance reads all of a `GlobalKTable`.
        let is_global = |topic: &String| topology.joined.contains(topic) && !topology.inputs.contains(topic);
        for partition in self.partitions.iter().filter(|it| is_global(&it.topic)) {
            self.read(partition.to_string(), None, true);
        }
        for topic in topology.outputs.iter().chain(retry_topics()).chain(&topology.dead_letter) {
            self.write_topic(topic);
        }
        for name in topology.tables.iter().chain(&topology.queues) {
            self.write(name.clone());
        }
        self.changelog(application, topology);
    }

    /// An active task writes its partition of the changelog. A restoring or standby task reads it.
    fn changelog(&mut self, application: &ApplicationView, topology: &TopologyView) {
        for partition in self.partitions.iter().filter(|it| Some(&it.topic) == topology.changelog.as_ref()) {
            let is_its = |store: &StoreView| store.task == partition.partition;
            let mut replicas = application.streams.iter().flat_map(|it| &it.tasks).filter_map(|it| it.replica.as_ref());
            let mut inputs = application.consumer.positions.iter();
            let is_restoring = application.phase == ApplicationPhase::Restoring;
            let is_active = topology.source == SourceKind::Table || topology.stores.iter().any(is_its);

            if replicas.any(is_its) || is_restoring && inputs.any(|it| it.name.partition == partition.partition) {
                self.read(partition.to_string(), None, true);
            } else if is_active {
                self.write(partition.to_string());
            }
        }
    }
}
