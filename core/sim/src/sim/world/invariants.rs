//! Runs the invariant checkers after each step of each node, and records their findings.

use bytes::Bytes;
use lab_client::client::Results;
use lab_common::id::{ConnId, EventId};
use lab_runtime::{
    machine::{Ctx, Input, Machine},
    trace::EventKind,
};

use super::World;
use crate::{
    program::Process,
    sim::{
        check::{Broken, Findings, Lost},
        network::NodeIndex,
        process::Role,
    },
};

/// The number of inputs, across all nodes, between checks that a server has left no work pending (`check_drained`). The
/// check is too expensive to run after every input.
const DRAIN_CHECK_INTERVAL: u64 = 499;

impl World {
    /// Runs the invariant checkers on node `ix` after it has handled an input. If the node is a client, also drains its
    /// delivery reports and consumed records. They are drained even when checking is off, so that they do not
    /// accumulate.
    pub(super) fn check(&mut self, ix: NodeIndex) {
        let now = self.clock();
        let node = &mut self.nodes[ix];
        let Some(process) = &mut node.process else { return };
        let Results { deliveries, records } = process.take_results();
        let Some(checks) = &mut self.checks else {
            if self.scenario.mirror.is_some() && matches!(process, Process::Producer(it) if it.acks_all()) {
                self.unchecked_batches += deliveries.iter().filter(|delivery| delivery.result.is_ok()).count();
            }
            return;
        };
        let mut found = Findings::default();
        let mut committed = None;
        match process {
            Process::Controller(controller) => {
                checks.controller(node.id, controller, &node.disk, &mut found);
                committed = checks.quorum_committed(controller);
            }
            Process::Broker(broker) => checks.broker(node.id, broker, &node.disk, now, &mut found),
            Process::Producer(producer) => {
                checks.producer(node.id, producer, &deliveries, now, &mut found);
            }
            Process::Consumer(consumer) => {
                checks.consumer(node.id, consumer, &mut found);
                records.iter().for_each(|r| checks.read(node.id, consumer, r, &mut found));
            }
            Process::Application(application) => {
                let (producer, consumer) = (application.producer(), application.consumer());
                checks.producer(node.id, producer, &deliveries, now, &mut found);
                checks.producers.observe_application(producer);
                checks.consumer(node.id, consumer, &mut found);
                records.iter().for_each(|r| checks.read(node.id, consumer, r, &mut found));
            }
            Process::ShareConsumer(_)
            | Process::Admin(_)
            | Process::Tool(_)
            | Process::External(_)
            | Process::Mirror(_) => {}
            #[cfg(test)]
            Process::Toy(_) => {}
        }
        if self.scenario.kraft_version.is_some() {
            let node = &self.nodes[ix];
            if let Some(Process::Controller(controller)) = &node.process {
                let all = self.nodes.iter().filter(|node| node.role == Role::Controller);
                checks.voter_sets((node.id, controller, &node.disk), all.map(|node| (node.id, &node.disk)), &mut found);
            }
        } else if let Some(offset) = committed {
            let voters = self.nodes.iter().filter(|node| node.role == Role::Controller);
            checks.quorum_disks(offset, voters.map(|node| (node.id, &node.disk)), &mut found);
        }
        self.report_findings(ix, None, found);
        self.check_faults(ix);
        self.check_drained(ix);
    }

    /// Runs the checkers that apply only after a failed sync or in a secured cluster, after node `ix` has handled an
    /// input or as it exits.
    pub(super) fn check_faults(&mut self, ix: NodeIndex) {
        let node = &self.nodes[ix];
        let (Some(checks), Some(process)) = (&mut self.checks, &node.process) else { return };
        let mut found = Findings::default();
        if !node.disk.failed_syncs().is_empty() {
            checks.failed_syncs.check((node.id, process, &node.disk), self.now, &mut found);
        }
        if self.scenario.security.has_listeners() {
            checks.security.on_step(process, &mut found);
        }
        if !found.broken.is_empty() {
            self.report_findings(ix, None, found);
        }
    }

    /// Tells the checkers of a connection that node `ix` has accepted on the named `listener`.
    pub(super) fn check_accepted(&mut self, ix: NodeIndex, conn: ConnId, listener: &str, peer: &str) {
        let node = &self.nodes[ix];
        if let (Some(checks), Some(Process::Broker(broker))) = (&mut self.checks, &node.process) {
            checks.connection_rate.on_accept((node.id, conn), broker, peer, self.now);
        }
        let uses_sasl =
            self.scenario.security.listeners.iter().any(|it| it.name == listener && it.protocol.uses_sasl());
        if let Some(checks) = self.checks.as_mut().filter(|_| uses_sasl) {
            checks.security.on_accept(self.nodes[ix].id, conn);
        }
    }

    /// Checks that server `ix` left no work undone after its last input: waking a clone of the server must produce no
    /// output. Otherwise records an invariant violation.
    ///
    /// Runs once every `DRAIN_CHECK_INTERVAL` calls, and only if none of the server's timers is due.
    fn check_drained(&mut self, ix: NodeIndex) {
        self.checked += 1;
        let node = &self.nodes[ix];
        let Some(process) = node.process.as_ref().filter(|_| self.checked.is_multiple_of(DRAIN_CHECK_INTERVAL)) else {
            return;
        };
        if !node.role.kind().is_server() || process.deadline().is_some_and(|at| at <= self.now) {
            return;
        }
        // A broker is not told when its disk has space again, so any wake-up retries the writes to its metadata log.
        if matches!(process, Process::Broker(broker) if broker.raft().is_disk_full()) {
            return;
        }
        let (mut process, mut disk, mut out) = (process.clone(), node.disk.clone(), node.out.clone());
        out.set_tracing(false);
        process.handle(&mut Ctx { now: self.clock(), disk: &mut disk, out: &mut out }, Input::Wake);
        if let Some(late) = out.written().first() {
            let detail = format!("{} still had pending output {late:?}", node.id);
            self.record_violation(ix, None, "all that an input leads to is done within it", detail);
        }
    }

    /// Passes a request that server `ix` received to the invariant checkers and the coverage counters. Ignores frames
    /// on connections that the server opened itself, because those are responses.
    pub(super) fn check_request(&mut self, ix: NodeIndex, conn: ConnId, frame: &Bytes) {
        let node = &self.nodes[ix];
        if conn.is_outbound() || node.role.serves_json() {
            return;
        }
        if let Some(reach) = &mut self.reach {
            reach.on_request(node.id, conn, frame);
        }
        if let (Some(checks), Some(process)) = (&mut self.checks, &node.process) {
            checks.on_request(node.id, process, conn, frame, self.now);
            if self.scenario.security.has_listeners() {
                checks.security.on_request((node.id, process), conn, frame, self.now);
            }
        }
    }

    /// Passes the response `frame` that server `ix` sends on `conn` to the invariant checkers and the coverage
    /// counters, and records any violations.
    pub(super) fn check_response(&mut self, ix: NodeIndex, conn: ConnId, frame: &Bytes) {
        let node = &self.nodes[ix];
        if node.role.serves_json() {
            return;
        }
        if let Some(reach) = &mut self.reach {
            reach.on_response(node.id, conn, frame);
        }
        let (Some(checks), Some(process)) = (&mut self.checks, &node.process) else { return };
        let mut found = Findings::default();
        if self.scenario.security.has_listeners() {
            checks.security.on_response((node.id, process), conn, frame, self.now, &mut found);
            checks.connection_rate.on_response((node.id, conn), &mut found);
        }
        checks.on_response((node.id, process, &node.disk), conn, frame, &mut found);
        self.report_findings(ix, None, found);
    }

    /// Records an event on node `ix` for each invariant violation and each range of lost records in `found`.
    ///
    /// Also updates the fuzzer's coverage, and notes the checks that were skipped because Kafka makes no guarantee in
    /// that situation.
    pub(super) fn report_findings(&mut self, ix: NodeIndex, cause: Option<EventId>, found: Findings) {
        if let Some(reach) = &mut self.reach {
            found.came_by.iter().for_each(|what| reach.cover(what));
        }
        self.exempted.extend(found.exempted);
        for Lost { partition, from, to, leader, leader_epoch } in found.lost {
            self.records_lost += (to - from) as u64;
            self.record_event(ix, cause, || EventKind::RecordsLost { partition, from, to, leader, leader_epoch });
        }
        for Broken { promise: invariant, detail } in found.broken {
            self.record_violation(ix, cause, invariant, detail);
        }
    }

    /// Runs the final invariant checks, and records a violation for each failure. Every replica's log must match what
    /// was committed, and the applications' results must be complete. Call only on a healthy cluster whose producers
    /// have stopped.
    #[doc(hidden)]
    pub(crate) fn check_converged(&mut self) {
        let Some(mut checks) = self.checks.take() else { return };
        for ix in 0..self.nodes.len() {
            let node = &self.nodes[ix];
            let mut found = Findings::default();
            if let Some(Process::Broker(broker)) = &node.process {
                checks.converged(node.id, broker, &node.disk, &mut found);
            }
            self.report_findings(ix, None, found);
        }
        self.checks = Some(checks);
        let mut found = Findings::default();
        self.check_pipelines(&mut found);
        self.report_findings(0, None, found);
    }

    /// Runs the checks that are too expensive to run after every step, and records a violation for each failure.
    ///
    /// It checks that every leader has all acknowledged records, and that the simulation has not halted. It also checks
    /// that no request between running nodes has waited more than `limit_ms` for its response.
    #[doc(hidden)]
    pub(crate) fn check_quiescent(&mut self, limit_ms: u64) {
        if let Some(halt) = self.halted().map(ToString::to_string) {
            self.record_violation(0, None, "a run stays within the simulator's limits", halt);
        }
        let Some(mut checks) = self.checks.take() else { return };
        let mut broken = Vec::new();
        for (ix, node) in self.nodes.iter().enumerate() {
            if let Some(Process::Broker(broker)) = &node.process {
                let mut found = Findings::default();
                checks.check_acknowledged(node.id, broker, &node.disk, &mut found);
                broken.extend(found.broken.into_iter().map(|b| (ix, b.promise, b.detail)));
            }
        }
        self.checks = Some(checks);
        for conn in self.net.conns.values().filter(|c| c.ends.iter().all(|e| e.open && self.nodes[e.node].runs())) {
            let Some(oldest) = conn.facts.waiting() else { continue };
            if self.now.ms_since(oldest.arrives_at) > limit_ms {
                let [from, to] = [0, 1].map(|i| self.nodes[conn.ends[i].node].id);
                let key = lab_protocol::wire::api::ApiKey::from_code(oldest.api_key).map_or("a request", |k| k.name());
                let detail =
                    format!("{to} has not responded to {key} from {from} since {} ms", oldest.arrives_at.as_ms());
                broken.push((conn.ends[1].node, "every request is answered once", detail));
            }
        }
        for (ix, invariant, detail) in broken {
            self.record_violation(ix, None, invariant, detail);
        }
    }

    /// Sets whether invariants are checked after every step. On by default; turn it off for speed. The checkers
    /// assume one cluster, so they stay off in a scenario with a mirror.
    #[doc(hidden)]
    pub fn set_checking(&mut self, checking: bool) {
        if !checking || self.scenario.mirror.is_some() {
            self.checks = None;
        } else if self.checks.is_none() {
            let checks = self.checks.insert(Box::default());
            // A join's results can be equal, and they take their timestamps from its input.
            checks.producers.applications_repeat =
                self.scenario.applications().any(|it| it.topology().view().join.is_some());
        }
    }

    /// Returns the number of batches acknowledged to `acks=all` producers while checking was on, or in a scenario
    /// with a mirror.
    pub fn acknowledged(&self) -> usize {
        self.checks.as_ref().map_or(self.unchecked_batches, |checks| checks.acknowledged())
    }

    /// Returns the number of committed records lost in unclean leader elections, which Kafka permits.
    pub fn records_lost(&self) -> u64 {
        self.records_lost
    }

    pub(in crate::sim) fn record_violation(
        &mut self,
        ix: NodeIndex,
        cause: Option<EventId>,
        invariant: &str,
        detail: String,
    ) {
        // The same violation is found repeatedly, so the first few suffice.
        if self.violations.len() < 20 {
            self.violations.push(format!("{invariant}: {detail}"));
            self.violated_at.push(self.now);
        }
        let invariant = invariant.to_string();
        self.record_event(ix, cause, || EventKind::PromiseBroken { promise: invariant, detail });
    }
}
