//! The checkers, shown each step of each node, and what they found.

use bytes::Bytes;

use super::World;
use crate::{
    program::Process,
    sim::{
        check::{Broken, Findings, Lost},
        network::NodeIndex,
        process::Role,
    },
};
use lab_client::client::Results;
use lab_common::id::{ConnId, EventId};
use lab_runtime::{
    seam::{Ctx, Input, Machine},
    trace::EventKind,
};

/// Of so many inputs one is followed by the question whether anything was left undone.
const SETTLED_EVERY: u64 = 499;

impl World {
    /// Hands the checkers what this node did. The results of clients are collected whether or not somebody checks.
    pub(super) fn check(&mut self, ix: NodeIndex) {
        let now = self.clock();
        let node = &mut self.nodes[ix];
        let Some(process) = &mut node.process else { return };
        let Results { deliveries, records } = process.take_results();
        let Some(checks) = &mut self.checks else { return };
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
                checks.consumer(node.id, consumer, &mut found);
                records.iter().for_each(|r| checks.read(node.id, consumer, r, &mut found));
            }
            Process::Admin(_) | Process::Tool(_) => {}
            #[cfg(test)]
            Process::Toy(_) => {}
        }
        if let Some(offset) = committed {
            let voters = self.nodes.iter().filter(|node| node.role == Role::Controller);
            checks.quorum_disks(offset, voters.map(|node| (node.id, &node.disk)), &mut found);
        }
        self.tell(ix, None, found);
        self.check_settled(ix);
    }

    /// All that an input leads to is done within it: woken at once, a machine that has nothing due has nothing to say.
    /// Now and then a copy is asked.
    fn check_settled(&mut self, ix: NodeIndex) {
        self.checked += 1;
        let node = &self.nodes[ix];
        let Some(process) = node.process.as_ref().filter(|_| self.checked.is_multiple_of(SETTLED_EVERY)) else {
            return;
        };
        if !node.role.kind().is_server() || process.deadline().is_some_and(|at| at <= self.now) {
            return;
        }
        let (mut process, mut disk, mut out) = (process.clone(), node.disk.clone(), node.out.clone());
        out.set_tracing(false);
        process.handle(&mut Ctx { now: self.clock(), disk: &mut disk, out: &mut out }, Input::Wake);
        if let Some(late) = out.written().first() {
            let detail = format!("{} would have gone on with {late:?}", node.id);
            self.break_promise(ix, None, "all that an input leads to is done within it", detail);
        }
    }

    /// A request reaches a server.
    pub(super) fn check_question(&mut self, ix: NodeIndex, conn: ConnId, frame: &Bytes) {
        let node = &self.nodes[ix];
        if conn.is_outbound() {
            return;
        }
        if let Some(reach) = &mut self.reach {
            reach.asked(node.id, conn, frame);
        }
        if let (Some(checks), Some(process)) = (&mut self.checks, &node.process) {
            checks.asked(node.id, process, conn, frame, self.now);
        }
    }

    /// A server answers a request.
    pub(super) fn check_answer(&mut self, ix: NodeIndex, conn: ConnId, frame: &Bytes) {
        let node = &self.nodes[ix];
        if let Some(reach) = &mut self.reach {
            reach.answered(node.id, conn, frame);
        }
        let (Some(checks), Some(process)) = (&mut self.checks, &node.process) else { return };
        let mut found = Findings::default();
        checks.answered((node.id, process, &node.disk), conn, frame, &mut found);
        self.tell(ix, None, found);
    }

    /// Makes events of what the checkers found at a node.
    pub(super) fn tell(&mut self, ix: NodeIndex, cause: Option<EventId>, found: Findings) {
        if let Some(reach) = &mut self.reach {
            found.came_by.iter().for_each(|what| reach.came_by(what));
        }
        for Lost { partition, from, to, leader, leader_epoch } in found.lost {
            self.records_lost += (to - from) as u64;
            self.record_event(ix, cause, || EventKind::RecordsLost { partition, from, to, leader, leader_epoch });
        }
        for Broken { promise, detail } in found.broken {
            self.break_promise(ix, cause, promise, detail);
        }
    }

    /// Demands that the logs of all replicas are equal, and what was committed: for a cluster that is whole, in which
    /// nobody produces any more.
    pub fn check_converged(&mut self) {
        let Some(mut checks) = self.checks.take() else { return };
        for ix in 0..self.nodes.len() {
            let node = &self.nodes[ix];
            let mut found = Findings::default();
            if let Some(Process::Broker(broker)) = &node.process {
                checks.converged(node.id, broker, &node.disk, &mut found);
            }
            self.tell(ix, None, found);
        }
        self.checks = Some(checks);
    }

    /// Looks at everything that is cheap to look at only now and then: every leader has all that was acknowledged, and
    /// no request has waited for its answer for more than `limit_ms`.
    pub fn check_at_rest(&mut self, limit_ms: u64) {
        if let Some(halt) = self.halted().map(ToString::to_string) {
            self.break_promise(0, None, "a run stays within the simulator's limits", halt);
        }
        let Some(mut checks) = self.checks.take() else { return };
        let mut broken = Vec::new();
        for (ix, node) in self.nodes.iter().enumerate() {
            if let Some(Process::Broker(broker)) = &node.process {
                let mut found = Findings::default();
                checks.at_rest(node.id, broker, &node.disk, &mut found);
                broken.extend(found.broken.into_iter().map(|b| (ix, b.promise, b.detail)));
            }
        }
        self.checks = Some(checks);
        for conn in self.net.conns.values().filter(|c| c.ends.iter().all(|e| e.open && self.nodes[e.node].runs())) {
            let Some(oldest) = conn.facts.waiting() else { continue };
            if self.now.ms_since(oldest.arrives_at) > limit_ms {
                let [from, to] = [0, 1].map(|i| self.nodes[conn.ends[i].node].id);
                let key = lab_protocol::wire::api::ApiKey::from_code(oldest.api_key).map_or("a request", |k| k.name());
                let detail = format!("{to} has not answered {key} of {from} since {} ms", oldest.arrives_at.as_ms());
                broken.push((conn.ends[1].node, "every request is answered once", detail));
            }
        }
        for (ix, promise, detail) in broken {
            self.break_promise(ix, None, promise, detail);
        }
    }

    /// Whether promises are checked after every step. On unless turned off, for speed.
    pub fn set_checking(&mut self, checking: bool) {
        if !checking {
            self.checks = None;
        } else if self.checks.is_none() {
            self.checks = Some(Box::default());
        }
    }

    /// Batches acknowledged to producers with acks=all, as far as they were counted.
    pub fn acknowledged(&self) -> usize {
        self.checks.as_ref().map_or(0, |checks| checks.acknowledged())
    }

    /// Committed records that unclean elections lost, with Kafka's leave.
    pub fn records_lost(&self) -> u64 {
        self.records_lost
    }

    pub(in crate::sim) fn break_promise(
        &mut self,
        ix: NodeIndex,
        cause: Option<EventId>,
        promise: &str,
        detail: String,
    ) {
        // A broken promise is found again and again; the first few tell all.
        if self.violations.len() < 20 {
            self.violations.push(format!("{promise}: {detail}"));
            self.violated_at.push(self.now);
        }
        let promise = promise.to_string();
        self.record_event(ix, cause, || EventKind::PromiseBroken { promise, detail });
    }
}
