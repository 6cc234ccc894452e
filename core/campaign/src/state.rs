//! The state of the order at one instant. Logs, wires and roles are read from the simulated world, and what only
//! a client knows is folded from its events.

use lab_common::id::{NodeId, TopicPartition};
use lab_picture::board::Progress;
use lab_runtime::{
    trace::{ElectionBasis, Event, EventKind, FrameFacts, PipelineEvent},
    view::{ClusterView, InTransaction},
};
use lab_sim::sim::World;

/// The IDs that a scenario gives to `P1`, `T1` and `T2`.
pub(crate) const SHOP: NodeId = NodeId(1001);
pub(crate) const WORKERS: [NodeId; 2] = [NodeId(1201), NodeId(1202)];

pub(crate) const ORDERS: &str = "orders";
pub(crate) const PAYMENTS: &str = "payments";
/// The value of the order that the player attacks, and the number of orders before it.
pub(crate) const TEA: &str = "tea";
pub(crate) const EARLIER_ORDERS: i64 = 2;

const PRODUCE: i16 = 0;
const FETCH: i16 = 1;
const OFFSET_COMMIT: i16 = 8;
const END_TXN: i16 = 26;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct State {
    /// Whether the shop has told its customer OK.
    pub is_confirmed: bool,
    pub shop: Condition,
    pub wire: Vec<Message>,
    pub cuts: Vec<[NodeId; 2]>,
    pub brokers: Vec<Broker>,

    // The partition, as the controller knows it.
    pub leader: Option<NodeId>,
    pub last_leader: NodeId,
    /// In the order of the replicas, which is the order of preference in an election.
    pub isr: Vec<NodeId>,
    pub elr: Vec<NodeId>,
    pub min_insync_replicas: usize,
    pub allows_unclean_election: bool,
    /// The basis of the last election since the order was sent.
    pub election: Option<ElectionBasis>,

    pub billing: Billing,
    /// The number of times that the final consumer has read the order.
    pub reads: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Condition {
    #[default]
    Running,
    Crashed,
    Frozen,
    Unpowered,
    /// Its disk has failed.
    Destroyed,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Broker {
    pub id: NodeId,
    pub condition: Condition,
    /// The value of each record in its log, and whether that is on the disk.
    pub log: Vec<(String, bool)>,
    /// Its condition when it lost its last copy of the order. A running broker has truncated its log.
    pub loss: Option<Condition>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Billing {
    pub workers: [Worker; 2],
    /// The index of the worker that was last assigned the partition.
    pub active: usize,
    pub committed_offset: i64,
    /// The status of each charge for the order in `payments`.
    pub charges: Vec<InTransaction>,
    /// The number of charges for the order that the bank has accepted.
    pub collected: usize,
    /// Whether the bank has rejected a charge, because it already had one with that order ID.
    pub has_rejected: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Worker {
    pub condition: Condition,
    /// Whether a fault has interrupted it since it last read the order.
    pub was_interrupted: bool,
    pub read: Progress,
    pub charge: Progress,
    pub commit: Progress,
}

/// A frame that concerns the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub cargo: Cargo,
    pub from: NodeId,
    pub to: NodeId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cargo {
    Order,
    Ok,
    Error,
    /// A Fetch response to a follower.
    Copy,
    Charge,
    /// An OffsetCommit or EndTxn request.
    Commit,
}

impl Message {
    pub(crate) fn of(frame: &FrameFacts) -> Option<Self> {
        let payload = |topic: &str| frame.payloads.iter().find(|it| it.name.topic == topic);
        let cargo = match (frame.api_key, frame.response) {
            (PRODUCE, false) if frame.from == SHOP => Cargo::Order,
            (PRODUCE, true) if frame.to == SHOP && payload(ORDERS)?.error == 0 => Cargo::Ok,
            (PRODUCE, true) if frame.to == SHOP => Cargo::Error,
            (PRODUCE, false) if worker_index(frame.from).is_some() => Cargo::Charge,
            (OFFSET_COMMIT | END_TXN, false) if worker_index(frame.from).is_some() => Cargo::Commit,
            (FETCH, true) if frame.to < SHOP => {
                payload(ORDERS).filter(|it| it.count > 0 && it.base_offset + i64::from(it.count) > EARLIER_ORDERS)?;
                Cargo::Copy
            }
            _ => return None,
        };
        Some(Self { cargo, from: frame.from, to: frame.to })
    }
}

pub(crate) fn worker_index(node: NodeId) -> Option<usize> {
    WORKERS.iter().position(|worker| *worker == node)
}

impl Broker {
    /// Returns how many times its log has the order.
    pub(crate) fn copies(&self) -> usize {
        self.log.iter().filter(|(value, _)| value == TEA).count()
    }

    pub(crate) fn runs(&self) -> bool {
        self.condition == Condition::Running
    }
}

impl Billing {
    pub(crate) fn aborted(&self) -> usize {
        self.charges.iter().filter(|it| **it == InTransaction::Aborted).count()
    }
}

impl State {
    /// Returns the state of `world` just before the shop sends the order.
    pub(crate) fn new(world: &World) -> Self {
        let brokers = world.scenario().brokers.iter().map(|&id| Broker { id, ..Broker::default() });
        let mut state = Self { brokers: brokers.collect(), ..Self::default() };
        state.read(world);
        state
    }

    pub(crate) fn broker(&self, id: NodeId) -> &Broker {
        &self.brokers[id.0 as usize - 1]
    }

    pub(crate) fn ids(&self, selects: impl Fn(&Broker) -> bool) -> Vec<NodeId> {
        self.brokers.iter().filter(|broker| selects(broker)).map(|broker| broker.id).collect()
    }

    pub(crate) fn is_cut(&self, a: NodeId, b: NodeId) -> bool {
        self.cuts.contains(&[a, b]) || self.cuts.contains(&[b, a])
    }

    pub(crate) fn is_on_wire(&self, cargo: Cargo) -> bool {
        self.wire.iter().any(|message| message.cargo == cargo)
    }

    /// Whether the order is in no log and on no wire, although the shop will not send it again.
    pub(crate) fn is_gone(&self) -> bool {
        let is_travelling = self.is_on_wire(Cargo::Order) || self.is_on_wire(Cargo::Copy);
        self.is_confirmed && !is_travelling && self.brokers.iter().all(|broker| broker.copies() == 0)
    }

    /// Whether the leader may not acknowledge a write with `acks=all` (`Partition.checkEnoughReplicasReachOffset`).
    pub(crate) fn lacks_replicas(&self) -> bool {
        self.leader.is_some() && self.isr.len() < self.min_insync_replicas
    }

    /// Updates what `event` reports, and no view has.
    pub(crate) fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::Killed => self.set_condition(event.node, Condition::Crashed),
            EventKind::Paused => self.set_condition(event.node, Condition::Frozen),
            EventKind::PowerLost => self.set_condition(event.node, Condition::Unpowered),
            EventKind::DiskFailed => self.set_condition(event.node, Condition::Destroyed),
            EventKind::Started | EventKind::Resumed => self.set_condition(event.node, Condition::Running),
            EventKind::BatchAcked { .. } if event.node == SHOP => self.is_confirmed = true,
            EventKind::PartitionChanged { partition, elected: Some(elected), .. } if partition.topic == ORDERS => {
                self.election = Some(elected.claim);
            }
            EventKind::Pipeline(PipelineEvent::Inserted { table, value, .. }) if value.contains(TEA) => {
                let count = if table == "charges" { &mut self.billing.collected } else { &mut self.reads };
                *count += 1;
            }
            _ => self.billing.observe(event),
        }
    }

    fn set_condition(&mut self, node: NodeId, condition: Condition) {
        if node == SHOP {
            self.shop = condition;
        } else if let Some(index) = worker_index(node) {
            self.billing.workers[index].set_condition(condition);
        } else if let Some(broker) = self.brokers.iter_mut().find(|broker| broker.id == node) {
            broker.condition = condition;
        }
    }

    /// Updates what the disks, the network and the controller of `world` have now.
    pub(crate) fn read(&mut self, world: &World) {
        let view = world.view();
        self.cuts = view.links.iter().filter(|link| link.cut).map(|link| [link.a, link.b]).collect();
        // A frame that a cut holds back is not travelling.
        let messages = view.in_flight.iter().filter_map(|frame| Message::of(&frame.facts));
        self.wire = messages.filter(|message| !self.is_cut(message.from, message.to)).collect();
        self.read_partition(&view);

        for broker in &mut self.brokers {
            let had_order = broker.copies() > 0;
            let records = world.stored_records(broker.id, &TopicPartition::new(ORDERS, 0));
            broker.log = records.into_iter().map(|it| (it.record.value, it.is_durable)).collect();
            if broker.copies() > 0 {
                broker.loss = None;
            } else if had_order {
                broker.loss = Some(broker.condition);
            }
        }
        self.billing.read(world, &view);
    }

    fn read_partition(&mut self, view: &ClusterView) {
        let controller = view.nodes.iter().find_map(|node| node.controller.as_ref()?.active.as_ref());
        let mut partitions = controller.into_iter().flat_map(|active| &active.partitions);
        let partition = partitions.find(|it| it.name.topic == ORDERS).expect("no move stops the controller");
        let in_order = |ids: &[NodeId]| partition.replicas.iter().copied().filter(|id| ids.contains(id)).collect();

        self.leader = (partition.leader >= 0).then_some(NodeId(partition.leader));
        self.last_leader = self.leader.or(partition.last_known_leader).unwrap_or(self.last_leader);
        self.isr = in_order(&partition.isr);
        self.elr = in_order(&partition.elr);
        self.min_insync_replicas = partition.min_insync_replicas as usize;
        self.allows_unclean_election = partition.allows_unclean_election;
    }
}

impl Billing {
    fn observe(&mut self, event: &Event) {
        let own = worker_index(event.node);
        match (&event.kind, own) {
            (EventKind::PartitionsAssigned { partitions, .. }, Some(index)) if !partitions.is_empty() => {
                self.active = index;
            }
            (EventKind::RecordsRead { .. }, Some(index)) => {
                self.workers[index] = Worker { read: Progress::Done, ..Worker::default() };
            }
            (EventKind::Sent(frame), Some(index)) => match Message::of(frame).map(|message| message.cargo) {
                Some(Cargo::Charge) => self.workers[index].charge = Progress::Underway,
                Some(Cargo::Commit) => self.workers[index].commit = Progress::Underway,
                _ => {}
            },
            (EventKind::Pipeline(PipelineEvent::InsertRejected { .. }), _) => self.has_rejected = true,
            (EventKind::OffsetCommitRefused { .. }, _) => {
                for worker in self.workers.iter_mut().filter(|it| it.was_interrupted && it.commit != Progress::Done) {
                    worker.commit = Progress::Failed;
                }
            }
            _ => {}
        }
    }

    fn read(&mut self, world: &World, view: &ClusterView) {
        let before = self.clone();
        let groups = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|broker| &broker.groups);
        let offsets = groups.flat_map(|group| &group.committed).filter(|(partition, _)| partition.topic == ORDERS);
        self.committed_offset = offsets.map(|(_, offset)| *offset).max().unwrap_or_default();

        // The leader has the longest log.
        let logs =
            world.scenario().brokers.iter().map(|id| world.stored_records(*id, &TopicPartition::new(PAYMENTS, 0)));
        let records = logs.max_by_key(Vec::len).unwrap_or_default().into_iter().map(|stored| stored.record);
        self.charges = records.filter(|record| record.value.contains(TEA)).map(|record| record.transaction).collect();

        let is_aborted = self.aborted() > before.aborted();
        for worker in &mut self.workers {
            if self.charges.len() > before.charges.len() && worker.charge == Progress::Underway {
                worker.charge = Progress::Done;
            }
            if self.committed_offset > before.committed_offset && worker.commit == Progress::Underway {
                worker.commit = Progress::Done;
            }
            if is_aborted && worker.was_interrupted && worker.commit != Progress::Done {
                worker.charge = Progress::Failed;
                worker.commit = Progress::Failed;
            }
        }
    }
}

impl Worker {
    fn set_condition(&mut self, condition: Condition) {
        self.condition = condition;
        self.was_interrupted = true;
        // A crashed process forgets the records that it has polled, whereas a frozen one continues with them.
        if condition == Condition::Crashed && self.read == Progress::Done {
            for step in [&mut self.charge, &mut self.commit] {
                if *step == Progress::Open {
                    *step = Progress::Failed;
                }
            }
        }
    }
}
