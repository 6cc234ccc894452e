//! The event queue, totally ordered by time and sequence number, and the methods that advance it.

use std::cmp::Reverse;

use lab_common::{
    checked_assert,
    id::{ConnId, Token},
};
use lab_runtime::{
    command::Command,
    job::JobResult,
    machine::{Input, Time},
    trace::Event,
    view::{Action, MirrorView},
};
use lab_storage::disk::{DiskError, SyncTarget};

use super::World;
use crate::sim::network::{ConnKey, NodeIndex};

/// An entry of the simulator's event queue: a task and the simulated time at which it runs.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    at: Time,
    /// The sequence number, which orders entries with the same time by when they were scheduled.
    number: u64,
    what: ScheduledTask,
}

#[derive(Clone, Debug)]
pub(super) enum ScheduledTask {
    Wake {
        node: NodeIndex,
        incarnation: u32,
    },
    /// The oldest item in flight on connection `conn` reaches the receiver. `side` is the end that sent it: 0 for the
    /// end that opened the connection, 1 for the other.
    Arrive {
        conn: ConnKey,
        side: usize,
    },
    Connect {
        conn: ConnKey,
    },
    Synced {
        node: NodeIndex,
        incarnation: u32,
        token: Token,
        target: SyncTarget,
        /// Whether `target` was an open file handle when the fsync was requested. If so, the fsync succeeds even if the
        /// process has closed the file since.
        was_open: bool,
    },
    JobDone {
        node: NodeIndex,
        incarnation: u32,
        token: Token,
        result: Box<JobResult>,
    },
    HeldTooLong {
        conn: ConnKey,
        side: usize,
        since: Time,
    },
    /// Closes the connection that was opened for a fire-and-forget request (`World::post`), once its timeout has
    /// passed.
    HangUp {
        node: NodeIndex,
        incarnation: u32,
        conn: ConnId,
    },
    /// Continues the redeployment of an application that was still stopping.
    StartAfterExit {
        node: NodeIndex,
        starts: bool,
    },
    Traffic(usize),
    Load(usize),
    /// Starts a producer that has closed for a restart.
    FinishRestart(NodeIndex),
    Accident(usize),
    StartMirror,
    /// The operation on the object store with this ID arrives there, or times out.
    Remote(u64),
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for Entry {}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.number).cmp(&(other.at, other.number))
    }
}

impl World {
    /// Advances simulated time to the next scheduled task and runs it. Returns `false` if nothing is scheduled or the
    /// simulation has halted.
    pub fn step(&mut self) -> bool {
        if self.halted().is_some() {
            return false;
        }
        let Some(Reverse(Entry { at, what, .. })) = self.queue.pop() else { return false };
        checked_assert!(at >= self.now, "an entry was scheduled in the past");
        self.now = self.now.max(at);
        let is_sync = matches!(what, ScheduledTask::Synced { .. });
        let last_entry = self.next_entry;
        match what {
            ScheduledTask::Wake { node, incarnation } => self.wake(node, incarnation),
            ScheduledTask::Arrive { conn, side } => self.arrive(conn, side),
            ScheduledTask::Connect { conn } => self.handle_syn(conn),
            ScheduledTask::Synced { node, incarnation, token, target, was_open } => {
                if self.nodes[node].incarnation == incarnation && self.nodes[node].process.is_some() {
                    let result = match self.nodes[node].disk.sync(&target) {
                        // The driver holds the file from the time of the request, so closing it meanwhile is not an
                        // error.
                        Err(DiskError::NotFound(_)) if was_open => Ok(()),
                        result => result,
                    };
                    self.dispatch_or_queue(node, Input::Synced { token, result });
                }
            }
            ScheduledTask::JobDone { node, incarnation, token, result } => {
                if self.nodes[node].incarnation == incarnation && self.nodes[node].process.is_some() {
                    self.dispatch_or_queue(node, Input::JobDone { token, result: *result });
                }
            }
            ScheduledTask::HeldTooLong { conn, side, since } => {
                let held = self.net.conns.get(&conn).is_some_and(|c| c.flows[side].held_since == Some(since));
                if held {
                    self.break_conn(conn, None);
                }
            }
            ScheduledTask::HangUp { node, incarnation, conn } => {
                if self.nodes[node].incarnation == incarnation {
                    self.dispatch_or_queue(node, Input::Closed { conn });
                }
            }
            ScheduledTask::StartAfterExit { node, starts } => self.start_after_exit(node, starts),
            ScheduledTask::Remote(id) => self.continue_remote(id),
            ScheduledTask::FinishRestart(node) => self.finish_restart(node),
            ScheduledTask::Traffic(i) => self.traffic(i),
            ScheduledTask::Accident(i) => self.inject_fault(i),
            // The user may have started it already.
            ScheduledTask::StartMirror => _ = self.perform_action(&Action::Start { node: MirrorView::ID }),
            ScheduledTask::Load(i) => {
                let load = &self.scenario.loads[i];
                let command = Command::Load {
                    topic: load.topic.clone(),
                    records_per_second: load.records_per_second,
                    size_bytes: load.size_bytes,
                    keys: load.keys,
                };
                if let Some(node) = self.index(load.producer) {
                    self.loads.insert((node, load.topic.clone()), (load.records_per_second, load.size_bytes));
                    self.dispatch_or_queue(node, Input::Command(command));
                }
            }
        }

        // A flush of thousands of small segments completes in one instant. An fsync is no part of a loop if it took
        // time, or if it led to no further task.
        self.guard_step(is_sync && (self.scenario.fsync_us >= 1000 || self.next_entry == last_entry));
        true
    }

    /// Returns the simulated time of the next scheduled task, or `None` if nothing is scheduled or the simulation has
    /// halted.
    pub fn next_at(&self) -> Option<Time> {
        self.queue.peek().filter(|_| self.halted().is_none()).map(|Reverse(entry)| entry.at)
    }

    /// Runs every task scheduled up to and including the simulated time `to`, then advances the clock to that time.
    pub fn run_until(&mut self, to: Time) {
        while self.next_at().is_some_and(|at| at <= to) {
            self.step();
        }
        self.now = self.now.max(to);
    }

    pub fn run_for(&mut self, ms: u64) {
        self.run_until(self.now.plus_ms(ms));
    }

    /// Runs the simulation until an event satisfies `matches`, and returns that event. Other tasks due at the same
    /// simulated time also run before it returns. Returns `None` if the time `limit` is reached first.
    pub fn run_until_event(&mut self, mut matches: impl FnMut(&Event) -> bool, limit: Time) -> Option<Event> {
        let mut seen = self.events.len();
        while self.next_at().is_some_and(|at| at <= limit) {
            self.step();
            let found = self.events.since(seen).find(|event| matches(event)).cloned();
            if found.is_some() {
                self.run_until(self.now);
                return found;
            }
            seen = self.events.len();
        }
        self.now = self.now.max(limit);
        None
    }

    pub(super) fn enqueue(&mut self, at: Time, what: ScheduledTask) {
        self.next_entry += 1;
        self.queue.push(Reverse(Entry { at, number: self.next_entry, what }));
    }
}
