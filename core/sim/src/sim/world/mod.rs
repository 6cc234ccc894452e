//! The simulated world: nodes, links, disks and time, driven by one queue that is totally ordered by time and sequence
//! number.
//!
//! This file defines the state and its accessors. `queue` advances time, `processes` and `connections` simulate nodes
//! and the network, `remote` simulates the object store,
//! `traffic` generates client commands, `outputs` performs the state machines' outputs, `invariants`
//! runs the checkers, `guard` halts runaway simulations, and `hash` hashes the run.

mod queue;

mod identity;
mod processes;
mod redeploy;

mod connections;
mod external;
mod outputs;
mod remote;
mod security;
mod wire;

mod restart;
mod traffic;

mod guard;
mod invariants;

mod hash;

#[cfg(test)]
mod cold_tests;
#[cfg(test)]
mod tests;

use std::{cmp::Reverse, collections::BinaryHeap, sync::Arc};

use bytes::Bytes;
pub use external::ExternalResponse;
pub use guard::Halt;
use lab_common::{
    hash::{Fold, child_seed},
    id::{EventId, NodeId},
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{
    machine::{Input, Now, Output, Time},
    trace::{Event, EventKind, FrameFacts},
    view::{Action, MirrorView, Preset},
};
use lab_storage::disk::MemDisk;

use self::queue::{Entry, ScheduledTask};
use super::{
    History, Scenario, Session,
    check::Checks,
    facts::TopicNames,
    network::{Network, NodeIndex},
    node::Node,
    process::{ADMIN, Role},
    reach::Reach,
    tally::Tally,
};

/// The wall-clock time at which every world starts, in Unix milliseconds: 2026-01-01 00:00 UTC.
const EPOCH_WALL_MS: i64 = 1_767_225_600_000;
const KEPT_EVENTS: usize = 70_000;
const KEPT_FRAMES: usize = 28_000;
/// The estimated memory use of one event in the simulation's history. Events and simulated disks share one memory
/// budget, so each time the disks grow by this much, one event fewer is kept.
///
/// The estimate includes frames, checker state and snapshots. It was measured in WASM, where events are smaller than in
/// a native build (`cargo xtask bench chromium`).
const DISK_BYTES_PER_EVENT: u64 = 128;
/// The minimum number of past events kept in a simulation's history. To save memory, the history shrinks as the
/// simulated disks fill, but never below this number.
const MIN_KEPT_EVENTS: usize = 20_000;

/// One deterministic simulation of a Kafka cluster, with its nodes, clients, network, disks and clock. A clone
/// continues independently, and shares older data with the original to save memory.
pub struct World {
    pub(in crate::sim) scenario: Arc<Scenario>,
    /// The result of [`Scenario::presets`], which every view repeats and which is slow to compute.
    pub(in crate::sim) presets: Arc<[Preset]>,
    pub(in crate::sim) seed: u64,
    pub(in crate::sim) now: Time,
    queue: BinaryHeap<Reverse<Entry>>,
    next_entry: u64,
    /// All simulated nodes: the scenario's servers and clients in ID order, followed by nodes added later. A node's
    /// index in this list never changes.
    pub(in crate::sim) nodes: Vec<Node>,
    pub(in crate::sim) net: Network,
    pub(in crate::sim) remote: remote::RemoteStore,
    /// The random number generator for the jitter that is added to network latency.
    rng: fastrand::Rng,
    pub(in crate::sim) fault_rng: fastrand::Rng,
    traffic_rng: fastrand::Rng,
    traffic_count: u64,
    pub(in crate::sim) events: History<Event>,
    frames: History<(EventId, Bytes)>,
    pub(in crate::sim) tally: Tally,
    pub(in crate::sim) tracing: bool,
    hash: Fold,
    /// Whether each process records its inputs and outputs for later replay. The `recordings` method returns the
    /// results.
    recording: bool,
    /// The recorded inputs and outputs of each process that has exited, in order of exit. Empty unless recording is on.
    recordings: Vec<Bytes>,
    pub(in crate::sim) actions: Vec<(Time, Action)>,
    /// The command lines run in the simulated terminal so far, such as `kafka-topics --list`. Each runs as its own
    /// simulated node, which holds an index into this list.
    pub(in crate::sim) lines: Vec<String>,
    pub(in crate::sim) violations: Vec<String>,
    /// The simulated time at which each entry of `violations` was found, in the same order.
    violated_at: Vec<Time>,
    frames_delivered: u64,
    /// The number of requests so far that were sent directly to a server, without a simulated client. Each such request
    /// derives its connection id from this counter.
    external_requests: u64,
    outside: Option<external::ExternalRequest>,
    wires: wire::Wires,
    pub(in crate::sim) topic_names: TopicNames,
    /// The invariant checkers, or `None` if checking is off.
    pub(in crate::sim) checks: Option<Box<Checks>>,
    /// The acknowledged batches of a scenario with a mirror, which has no checkers to count them.
    unchecked_batches: usize,
    records_lost: u64,
    /// The names of the exemptions used in this run, such as "hanging transaction". An exemption skips a check in a
    /// case where Kafka makes no guarantee.
    pub(in crate::sim) exempted: SortedSet<&'static str>,
    /// The fuzzer's coverage counters: how often this run reached each event kind, API error code and case of an
    /// invariant check. `None` if coverage is not collected.
    pub(in crate::sim) reach: Option<Box<Reach>>,
    /// The number of inputs to nodes after which the invariants have been checked. This count limits the expensive
    /// `check_drained` to once every `DRAIN_CHECK_INTERVAL` inputs.
    checked: u64,
    guard: guard::Guard,
    /// The active streams of generated records. Maps (producer's node index, topic) to (records per second, bytes per
    /// record).
    pub(in crate::sim) loads: SortedMap<(NodeIndex, String), (u32, u32)>,
    /// A scratch buffer that holds a process's outputs, such as sends and disk syncs, while the simulator carries them
    /// out. It is reused to avoid an allocation per step.
    outputs: Vec<Output>,
}

// A derived `clone` is inline, so every crate that clones a world would compile the `clone` of all its machines again.
impl Clone for World {
    #[inline(never)]
    fn clone(&self) -> Self {
        Self {
            scenario: self.scenario.clone(),
            presets: self.presets.clone(),
            seed: self.seed,
            now: self.now,
            queue: self.queue.clone(),
            next_entry: self.next_entry,
            nodes: self.nodes.clone(),
            net: self.net.clone(),
            remote: self.remote.clone(),
            rng: self.rng.clone(),
            fault_rng: self.fault_rng.clone(),
            traffic_rng: self.traffic_rng.clone(),
            traffic_count: self.traffic_count,
            events: self.events.clone(),
            frames: self.frames.clone(),
            tally: self.tally.clone(),
            tracing: self.tracing,
            hash: self.hash,
            recording: self.recording,
            recordings: self.recordings.clone(),
            actions: self.actions.clone(),
            lines: self.lines.clone(),
            violations: self.violations.clone(),
            violated_at: self.violated_at.clone(),
            frames_delivered: self.frames_delivered,
            external_requests: self.external_requests,
            outside: self.outside.clone(),
            wires: self.wires.clone(),
            topic_names: self.topic_names.clone(),
            checks: self.checks.clone(),
            unchecked_batches: self.unchecked_batches,
            records_lost: self.records_lost,
            exempted: self.exempted.clone(),
            reach: self.reach.clone(),
            checked: self.checked,
            guard: self.guard.clone(),
            loads: self.loads.clone(),
            outputs: self.outputs.clone(),
        }
    }
}

/// A saved copy of a simulation's most recent events and network frames. A timeline keeps one per branch, so that past
/// events can still be shown after a rewind.
#[derive(Clone)]
pub(in crate::sim) struct RetainedHistory {
    pub events: History<Event>,
    frames: History<(EventId, Bytes)>,
}

impl RetainedHistory {
    /// Returns the summary and raw bytes of the request or response whose `Sent` event has the id `event`, or `None` if
    /// this saved history does not contain it.
    pub(super) fn frame(&self, event: EventId) -> Option<(FrameFacts, Bytes)> {
        frame(&self.events, &self.frames, event)
    }
}

fn frame(events: &History<Event>, frames: &History<(EventId, Bytes)>, event: EventId) -> Option<(FrameFacts, Bytes)> {
    let (_, bytes) = frames.iter().rev().find(|(id, _)| *id == event)?;
    match &events.iter().rev().find(|sent| sent.id == event)?.kind {
        EventKind::Sent(facts) => Some(((**facts).clone(), bytes.clone())),
        _ => None,
    }
}

impl World {
    pub(in crate::sim) fn retained_history(&self) -> RetainedHistory {
        RetainedHistory { events: self.events.clone(), frames: self.frames.clone() }
    }

    /// Reduces the simulation's memory use before a snapshot is saved. Identical replica files share memory, and old
    /// events and frames are evicted; a replay produces them again.
    ///
    /// The fuller the simulated disks are, the less history is kept.
    pub(in crate::sim) fn trim_history(&mut self) {
        self.guard.has_keyframes = true;
        MemDisk::share(self.nodes.iter_mut().map(|node| &mut node.disk));
        let taken = self.nodes.iter().map(|node| node.disk.used()).sum::<u64>() / DISK_BYTES_PER_EVENT;
        let events = (KEPT_EVENTS as u64).saturating_sub(taken).max(MIN_KEPT_EVENTS as u64) as usize;
        self.events.keep(events);
        self.frames.keep(events * KEPT_FRAMES / KEPT_EVENTS);
    }

    /// Returns a copy of this simulation whose history of past events and network frames is empty. A timeline saves
    /// such copies as snapshots, to use less memory.
    pub(in crate::sim) fn without_history(&self) -> Self {
        Self { events: self.events.forgotten(), frames: self.frames.forgotten(), ..self.clone() }
    }

    /// Restores past events and frames that this simulation no longer holds. They are copied from `later`, a history
    /// that was saved later in the same run. Entries newer than the simulation's current state are not copied.
    pub(in crate::sim) fn restore_history(&mut self, later: &RetainedHistory) {
        if later.events.first() < self.events.first() && later.events.len() >= self.events.len() {
            self.events = later.events.until(self.events.len());
        }
        if later.frames.first() < self.frames.first() && later.frames.len() >= self.frames.len() {
            self.frames = later.frames.until(self.frames.len());
        }
    }

    /// Creates a simulation of `scenario` at time zero: formats the servers' disks and starts the processes. All
    /// randomness in the run derives from `seed`.
    pub fn new(scenario: Scenario, seed: u64) -> Self {
        Self::begin(scenario, seed, false)
    }

    /// Creates a simulation like [`Self::new`], but also records each process's inputs from start to exit, so that the
    /// process can be replayed on its own. [`Self::recordings`] returns the results.
    pub fn recorded(scenario: Scenario, seed: u64) -> Self {
        Self::begin(scenario, seed, true)
    }

    fn begin(scenario: Scenario, seed: u64, recording: bool) -> Self {
        let mut nodes = Vec::new();
        let mut add = |id, role| nodes.push((id, role));
        scenario.controllers.iter().for_each(|&id| add(id, Role::Controller));
        scenario.brokers.iter().for_each(|&id| add(id, Role::Broker));
        scenario.clients.iter().enumerate().for_each(|(i, c)| add(c.id(), Role::Client(c.kind(), i)));
        scenario.externals().into_iter().for_each(|kind| add(kind.id(), Role::External(kind)));
        if let (brokers, Some(controller)) = scenario.backup_nodes() {
            brokers.into_iter().for_each(|id| add(id, Role::Broker));
            add(controller, Role::Controller);
            add(MirrorView::ID, Role::Mirror);
        }
        add(ADMIN, Role::Admin);
        Self::build(scenario, seed, nodes, recording)
    }

    #[cfg(test)]
    pub(in crate::sim) fn with_nodes(scenario: Scenario, seed: u64, roles: Vec<(NodeId, Role)>) -> Self {
        Self::build(scenario, seed, roles, false)
    }

    fn build(scenario: Scenario, seed: u64, mut roles: Vec<(NodeId, Role)>, recording: bool) -> Self {
        roles.order_by_key(|&(id, _)| id);
        assert!(roles.is_sorted_by(|a, b| a.0 < b.0), "node and client IDs must be unique");
        let rng = |what| fastrand::Rng::with_seed(child_seed(seed, what));
        let mut world = Self {
            seed,
            now: Time::ZERO,
            queue: BinaryHeap::new(),
            next_entry: 0,
            net: Network::new(),
            remote: remote::RemoteStore::default(),
            nodes: roles.into_iter().map(|(id, role)| Node::new(id, role, true)).collect(),
            rng: rng(u64::MAX),
            fault_rng: rng(u64::MAX - 1),
            traffic_rng: rng(u64::MAX - 2),
            traffic_count: 0,
            events: History::new(KEPT_EVENTS),
            frames: History::new(KEPT_FRAMES),
            tally: Tally::new(),
            tracing: true,
            hash: Fold::default(),
            recording,
            recordings: Vec::new(),
            actions: Vec::new(),
            lines: Vec::new(),
            violations: Vec::new(),
            violated_at: Vec::new(),
            frames_delivered: 0,
            external_requests: 0,
            outside: None,
            wires: wire::Wires::default(),
            topic_names: TopicNames::new(),
            checks: None,
            unchecked_batches: 0,
            records_lost: 0,
            exempted: Default::default(),
            reach: None,
            checked: 0,
            guard: guard::Guard::default(),
            loads: SortedMap::new(),
            outputs: Vec::new(),
            presets: scenario.presets().into(),
            scenario: Arc::new(scenario),
        };
        world.set_checking(true);
        for node in 0..world.nodes.len() {
            if !world.scenario.runs_at_first(world.nodes[node].id) || world.nodes[node].role == Role::Mirror {
                continue;
            }
            world.start_process(node).expect("a new node must start");
        }
        let scenario = world.scenario.clone();
        for command in scenario.setup_commands() {
            let admin = world.index(ADMIN).expect("every world has an admin");
            world.dispatch(admin, Input::Command(command), None);
        }
        scenario.traffic.iter().enumerate().for_each(|(i, t)| world.enqueue(t.from, ScheduledTask::Traffic(i)));
        scenario.loads.iter().enumerate().for_each(|(i, l)| world.enqueue(l.from, ScheduledTask::Load(i)));
        scenario.accidents.iter().enumerate().for_each(|(i, a)| world.enqueue(a.at, ScheduledTask::Accident(i)));
        scenario.mirror.iter().for_each(|mirror| world.enqueue(mirror.from, ScheduledTask::StartMirror));
        world
    }

    /// Creates the simulation that `session` describes, and replays its actions up to its playback position. Fails if
    /// the scenario does not parse or the simulation halts on the way.
    pub fn from_session(session: &Session) -> Result<Self, String> {
        let mut world = Self::new(Scenario::parse(&session.scenario)?, session.seed);
        for (at, action) in session.actions.iter().filter(|(at, _)| *at <= session.cursor) {
            world.run_until(*at);
            // An action that was rejected in the original run is rejected again, with the same error.
            let _ = world.act(action);
        }
        world.run_until(session.cursor);
        world.halted().map_or(Ok(()), |halt| Err(halt.to_string()))?;
        Ok(world)
    }

    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    pub fn seed(&self) -> u64 {
        self.seed
    }

    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the user actions, such as faults and client commands, that have been applied so far, each with its
    /// simulated time.
    pub fn actions(&self) -> &[(Time, Action)] {
        &self.actions
    }

    /// Returns the simulation's most recent events, indexed from the start of the run. About 70,000 are kept. A
    /// [`super::timeline::Timeline`] may cut that to 20,000 if the partition logs are large.
    pub fn events(&self) -> &History<Event> {
        &self.events
    }

    /// Returns the events still in the simulation's history from position `index` onward, oldest first. Positions count
    /// from the first event of the run.
    pub fn events_since(&self, index: usize) -> impl DoubleEndedIterator<Item = &Event> {
        self.events.since(index)
    }

    pub fn event(&self, id: EventId) -> Option<&Event> {
        self.events.iter().rev().find(|event| event.id == id)
    }

    /// Returns the summary and raw bytes of the request or response whose `Sent` event has the id `event`, or `None` if
    /// it is no longer in the simulation's history.
    pub fn frame(&self, event: EventId) -> Option<(FrameFacts, Bytes)> {
        frame(&self.events, &self.frames, event)
    }

    /// Returns a hash of the inputs and outputs of all processes so far, excluding trace events. Comparing the hashes
    /// of two runs shows whether they behaved identically.
    pub fn hash(&self) -> u64 {
        self.hash.finish()
    }

    /// Sets whether the simulation records trace events, which describe the run for display. Without them, a run is
    /// several times faster and behaves identically, so its hash is the same.
    pub fn set_tracing(&mut self, tracing: bool) {
        self.tracing = tracing;
        self.nodes.iter_mut().for_each(|node| node.out.set_tracing(tracing));
    }

    /// Returns one recording per process incarnation, if the world was created by [`Self::recorded`]. Exited processes
    /// come first, in order of exit, followed by running ones, whose recordings end at the current time.
    pub fn recordings(&self) -> Vec<Bytes> {
        let running = self.nodes.iter().filter_map(|node| node.recorder.as_ref());
        let running = running.map(|recorder| Bytes::copy_from_slice(recorder.sink()));
        self.recordings.iter().cloned().chain(running).collect()
    }

    /// Returns the invariant violations that the checkers found. Any entry indicates a bug.
    pub fn violations(&self) -> &[String] {
        &self.violations
    }

    /// Returns the simulated time of the first violation of the invariant named `invariant`, or `None` if there is none.
    /// The name is the part of a violation message before the colon.
    pub fn broken_at(&self, invariant: &str) -> Option<Time> {
        let first = self.violations.iter().position(|violation| violation.split(':').next() == Some(invariant));
        first.map(|first| self.violated_at[first])
    }

    /// Returns the ids of the nodes whose fsyncs are currently delayed by a slow-disk fault.
    pub(in crate::sim) fn slow_disks(&self) -> Vec<NodeId> {
        self.nodes.iter().filter(|node| node.sync_extra_us > 0).map(|node| node.id).collect()
    }

    /// Returns the number of requests and responses that the simulated network has delivered so far.
    pub fn frames_delivered(&self) -> u64 {
        self.frames_delivered
    }

    pub(in crate::sim) fn index(&self, id: NodeId) -> Option<NodeIndex> {
        self.nodes.iter().position(|node| node.id == id)
    }

    pub(in crate::sim) fn clock(&self) -> Now {
        Now { mono: self.now, wall_ms: EPOCH_WALL_MS + self.now.as_ms() as i64 }
    }

    fn record(&mut self, event: Event) {
        if let Some(reach) = &mut self.reach {
            reach.event(&event.kind);
        }
        self.tally.observe(&event, &self.nodes);
        self.events.push(event);
    }

    /// Records an event from the simulator itself about `node`, such as a fault, and returns its id. If tracing is off,
    /// only allocates the id, without calling `kind`.
    pub(in crate::sim) fn record_event(
        &mut self,
        node: NodeIndex,
        cause: Option<EventId>,
        kind: impl FnOnce() -> EventKind,
    ) -> EventId {
        let id = self.nodes[node].next_world_event();
        if self.tracing {
            self.record(Event { id, at: self.now, node: self.nodes[node].id, cause, kind: kind() });
        }
        id
    }
}
