//! The process lifecycle: start, input dispatch, timers, pause and exit.

use lab_common::id::{EventId, NodeId, Uuid};
use lab_runtime::{
    machine::{Ctx, Input, Machine, Time},
    trace::EventKind,
    view::ProcessState,
};
use lab_server::node::format_with_voters;
use lab_storage::disk::SyncTarget;

use super::{World, queue::ScheduledTask};
use crate::sim::quorum::initial_voters;
use crate::{
    program::{Process, Program},
    recording::{Header, Recorder},
    sim::{
        network::NodeIndex,
        process::{Role, program},
    },
};

/// The simulation halts if a node's timer is already due again after this many inputs in a row, because the node is
/// then in a busy loop.
const MAX_IDLE_WAKES: u32 = 10_000;

impl World {
    pub(in crate::sim) fn start_process(&mut self, ix: NodeIndex) -> Result<(), String> {
        let now = self.clock();
        let tool = if let Role::Tool(line) = self.nodes[ix].role { Some(self.tool(ix, line)) } else { None };
        let node = &mut self.nodes[ix];
        node.disk.set_clock(now.wall_ms);
        let has_safeguards = self.scenario.has_safeguards;
        node.disk.set_safeguards(has_safeguards);
        node.disk.set_workers(self.scenario.has_disk_workers);
        node.incarnation += 1;
        node.wake_at = None;
        node.parked.clear();
        node.out.drain();
        node.out.begin(node.ended_by);
        let program = match (tool, node.role) {
            (Some(tool), _) => tool,
            (None, role) => program(&self.scenario, self.seed, node.id, role, node.incarnation),
        };
        if let Role::Client(_, i) = node.role {
            let client = &self.scenario.clients[i];
            node.uses_tls = client.security().protocol.uses_tls();
            node.bootstrap_port = client.bootstrap().first().map_or(0, |endpoint| endpoint.port);
        }
        if node.incarnation == 1
            && let Program::Controller(config) | Program::Broker(config) = &program
        {
            let is_controller = node.role == Role::Controller;
            let records = if is_controller { self.scenario.security.bootstrap_records(self.seed) } else { Vec::new() };
            let voters = if is_controller { initial_voters(&self.scenario, self.seed, node.id) } else { Vec::new() };
            crate::sim::disks::mount_empty(&mut node.disk, config);
            format_with_voters(&mut node.disk, config, &Default::default(), records, &voters)
                .map_err(|error| error.to_string())?;
        }
        node.recorder = self.recording.then(|| {
            let header = Header { has_safeguards, ..Header::new(program.clone(), &node.out) };
            Box::new(Recorder::new(Vec::new(), &header, node.disk.image()))
        });
        let mut ctx = Ctx { now, disk: &mut node.disk, out: &mut node.out };
        let started = match &mut node.recorder {
            None => program.start(&mut ctx),
            Some(recorder) => recorder.start(&mut ctx, |ctx| program.start(ctx)),
        };
        // A process that fails to start may have opened files.
        let started = started.inspect_err(|_| node.disk.process_crash());
        node.process = Some(started.map_err(|error| error.to_string())?);
        node.state = ProcessState::Alive;
        if node.incarnation == 1 {
            // The disk was just formatted, and formatting completes only once every file is durable.
            let paths: Vec<String> = node.disk.files().map(|(path, _)| path.to_string()).collect();
            for path in paths {
                node.disk.sync(&SyncTarget::Path(path)).map_err(|error| error.to_string())?;
            }
        }
        self.perform_outputs(ix);
        Ok(())
    }

    /// Delivers `input` to `node` without the network, for tests. The session does not record it.
    #[doc(hidden)]
    pub fn inject(&mut self, node: NodeId, input: Input) {
        self.dispatch(self.index(node).expect("a node of the scenario"), input, None);
    }

    /// Returns the ID of the topic `name`, for the requests of tests.
    #[doc(hidden)]
    pub fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.topic_names.iter().find(|(_, known)| *known == name).map(|(id, _)| *id)
    }

    /// Delivers one input to the process on node `ix`, and carries out its outputs, such as sends and disk syncs.
    /// `cause` is the event that led to the input. Does not run anything if the node is down.
    pub(in crate::sim) fn dispatch(&mut self, ix: NodeIndex, input: Input, cause: Option<EventId>) {
        let now = self.clock();
        self.hash_input(ix, &input);
        match &input {
            Input::Frame { conn, bytes, .. } => self.check_request(ix, *conn, bytes),
            Input::Accepted { conn, listener, peer, .. } => self.check_accepted(ix, *conn, listener, peer),
            Input::Closed { conn } => {
                let id = self.nodes[ix].id;
                self.checks.iter_mut().for_each(|checks| checks.closed(id, *conn));
                self.reach.iter_mut().for_each(|reach| reach.closed(id, *conn));
            }
            _ => {}
        }
        let node = &mut self.nodes[ix];
        let Some(process) = &mut node.process else { return };
        // All events of a CLI tool are caused by its command line.
        let typed = if let Role::Tool(_) = node.role { node.ended_by } else { None };
        node.out.begin(cause.or(typed));
        node.disk.set_clock(now.wall_ms);
        let mut ctx = Ctx { now, disk: &mut node.disk, out: &mut node.out };
        match &mut node.recorder {
            None => process.handle(&mut ctx, input),
            Some(recorder) => recorder.handle(process, &mut ctx, input),
        }
        self.perform_outputs(ix);
    }

    /// Like [`Self::dispatch`], but queues the input if the process is paused.
    pub(in crate::sim) fn dispatch_or_queue(&mut self, ix: NodeIndex, input: Input) {
        let node = &mut self.nodes[ix];
        if let (Some(held), Input::Command(command)) = (&mut node.after_restart, &input) {
            held.push(command.clone());
        } else if node.state == ProcessState::Paused {
            node.parked.push_back(input);
        } else if node.process.is_some() {
            let cause = if let Input::Frame { cause, .. } = &input { *cause } else { None };
            self.dispatch(ix, input, cause);
        }
    }

    pub(super) fn wake(&mut self, ix: NodeIndex, incarnation: u32) {
        let node = &mut self.nodes[ix];
        if node.incarnation != incarnation || node.wake_at != Some(self.now) {
            return;
        }
        node.wake_at = None;
        let Some(deadline) = node.process.as_ref().filter(|_| node.runs()).and_then(Machine::deadline) else { return };
        if deadline > self.now {
            self.schedule_wake(ix);
            return;
        }
        self.dispatch(ix, Input::Wake, None);
    }

    /// Schedules an `Input::Wake` for the process on node `ix` at its next timer deadline, unless a wake-up is already
    /// scheduled by then. Halts the simulation if the timer is due immediately too many times in a row.
    pub(super) fn schedule_wake(&mut self, ix: NodeIndex) {
        let now = self.now;
        let node = &mut self.nodes[ix];
        let Some(deadline) = node.process.as_ref().and_then(Machine::deadline) else { return };
        if deadline <= now {
            node.idle_wakes += 1;
            if node.idle_wakes >= MAX_IDLE_WAKES {
                let id = node.id;
                return self.halt(format!(
                    "simulated time makes no progress, because a timer of node {id} is always due; \
                     raise the interval or timeout that is set to 0"
                ));
            }
        } else {
            node.idle_wakes = 0;
        }
        let at = deadline.max(now);
        if node.wake_at.is_none_or(|planned| at < planned) && at < Time::MAX {
            node.wake_at = Some(at);
            let incarnation = node.incarnation;
            self.enqueue(at, ScheduledTask::Wake { node: ix, incarnation });
        }
    }

    /// Resumes a paused process: delivers its queued inputs, then reschedules its timers and connections.
    pub(in crate::sim) fn resume_process(&mut self, ix: NodeIndex) {
        while let Some(input) = self.nodes[ix].parked.pop_front() {
            self.dispatch(ix, input, None);
        }
        self.nodes[ix].wake_at = None;
        self.schedule_wake(ix);
        for key in self.net.of_node(ix) {
            (0..2).for_each(|side| self.schedule(key, side));
        }
    }

    pub(super) fn handle_exit(&mut self, ix: NodeIndex) {
        self.check_faults(ix);
        if let (Some(checks), Some(Process::Broker(broker))) = (&mut self.checks, &self.nodes[ix].process) {
            checks.losses.unreadable(self.nodes[ix].id, broker.replicas().partitions());
        }
        if let Some(recorder) = &mut self.nodes[ix].recorder {
            recorder.end();
        }
        let cause = self.nodes[ix].ended_by;
        let stopped = match (cause, self.nodes[ix].role) {
            // A CLI tool's exit is shown at its command line, so it needs no event.
            (Some(typed), Role::Tool(_)) => typed,
            _ => self.record_event(ix, cause, || EventKind::Stopped),
        };
        let held = self.nodes[ix].after_restart.take();
        self.end_process(ix, stopped);

        if held.is_some() {
            self.nodes[ix].after_restart = held;
            self.enqueue(self.now, ScheduledTask::FinishRestart(ix));
        }
    }

    /// Terminates the process on node `ix`: saves its state for display, and closes its files and connections. `cause`
    /// is the event, such as a kill, that ended it.
    pub(in crate::sim) fn end_process(&mut self, ix: NodeIndex, cause: EventId) {
        self.save_last_view(ix);
        self.loads.retain(|(producer, _), _| *producer != ix);
        let now = self.clock();
        let node = &mut self.nodes[ix];
        if let Some(checks) = &mut self.checks {
            if let Some(Process::Broker(broker)) = &node.process {
                checks.recovery.ended(node.id, broker, &node.disk);
            }
            checks.ended(node.id, now);
        }
        node.after_restart = None;
        node.process = None;
        node.listening = false;
        if let Some(recorder) = node.recorder.take() {
            self.recordings.push(recorder.into_sink().into());
        }
        node.state = ProcessState::Down;
        node.disk.process_crash();
        node.ended_by = Some(cause);
        for conn in node.conns.keys().copied().collect::<Vec<_>>() {
            self.close(ix, conn, Some(cause));
        }
        self.close_wires(ix);
    }
}
