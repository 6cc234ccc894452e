//! The sticky task assignor (KIP-1071; `StickyTaskAssignor`).
//!
//! While it has capacity, a member keeps its active tasks, and then takes those whose state it already has. The other
//! tasks go to the process with the fewest tasks per thread. Standby tasks follow in the same way, and a process never
//! gets a task twice, so a group with too few processes has fewer standby tasks than configured.
//!
//! As in Kafka 4.4.0, there are no warm-up tasks, and racks do not affect the assignment.
//!
//! The group config `streams.num.standby.replicas` sets the number of standby tasks, and the client's
//! `num.standby.replicas` is ignored. `kafka-streams-groups` and `kafka-lab groups describe` show the tasks.

mod heap;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;

use lab_common::{
    bug,
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::view::TaskId;

use self::heap::Heap;
use super::invariants::assert_targets;
use crate::group::modern::{Owned, Role, Unit, Units};

/// The tasks of one subtopology.
#[derive(Debug)]
pub(super) struct TaskCount {
    pub subtopology: String,
    pub count: i32,
    /// Whether the tasks have a changelog, without which they have no standby tasks.
    pub is_stateful: bool,
}

/// A member, as the assignor sees it.
pub(super) struct Thread<'a> {
    pub process: &'a str,
    pub assigned: &'a Owned,
    /// The tasks for which the member has reported local state, with the sum of their changelog offsets.
    pub offsets: Option<&'a SortedMap<TaskId, i64>>,
}

/// Returns the target of each of `threads`. `subtopologies` must be sorted by ID.
pub(super) fn assign(threads: &[Thread], subtopologies: &[TaskCount], standbys: u32) -> Vec<Units> {
    let tasks = tasks(threads, subtopologies);
    let mut by_partition: Vec<&Task> = tasks.iter().collect();
    by_partition.order_by_key(|task| task.id.partition);
    let mut assignment = Assignment::new(threads, &tasks, standbys);
    assignment.assign_active(by_partition.clone());
    assignment.assign_standby(by_partition.into_iter().rev().filter(|task| task.is_stateful).collect(), standbys);
    assert_targets(threads, subtopologies, standbys, &assignment.targets);
    assignment.targets
}

struct Task {
    /// The position among all tasks, which are sorted by ID.
    index: usize,
    id: TaskId,
    is_stateful: bool,
    /// The thread on which the task is active now.
    owner: Option<usize>,
    /// The threads that have the task's state: first its standbys, and among equals the one with the newest state.
    holders: Vec<(Reverse<(bool, i64)>, usize)>,
}

#[derive(Default)]
struct Process {
    threads: Vec<usize>,
    /// The indexes of the tasks that it has in any role.
    tasks: SortedSet<usize>,
    /// Its threads by load. It is built when the first task without a preferred thread arrives.
    by_load: Option<Heap>,
}

/// The number of tasks at which a thread is full. It falls as threads fill up, so that the others get their share.
struct Quota {
    tasks: i64,
    threads: i64,
}

struct Assignment {
    targets: Vec<Units>,
    process_of: Vec<usize>,
    processes: Vec<Process>,
    active: Quota,
    total: Quota,
}

fn tasks(threads: &[Thread], subtopologies: &[TaskCount]) -> Vec<Task> {
    let mut tasks = Vec::new();
    for TaskCount { subtopology, count, is_stateful } in subtopologies {
        for partition in 0..*count {
            let id = TaskId { subtopology: subtopology.clone(), partition };
            tasks.push(Task { index: tasks.len(), id, is_stateful: *is_stateful, owner: None, holders: Vec::new() });
        }
    }
    for (at, thread) in threads.iter().enumerate() {
        let mut held: SortedMap<&TaskId, (bool, i64)> =
            thread.offsets.into_iter().flatten().map(|(id, offset)| (id, (false, *offset))).collect();
        for (role, id) in thread.assigned.keys().filter_map(Unit::task) {
            match (role, tasks.binary_search_by(|task| task.id.cmp(id))) {
                (Role::Active, Ok(index)) => tasks[index].owner = Some(at),
                (Role::Standby, _) => held.entry(id).or_default().0 = true,
                _ => {}
            }
        }
        for (id, rank) in held {
            if let Ok(index) = tasks.binary_search_by(|task| task.id.cmp(id)) {
                let holders = &mut tasks[index].holders;
                holders.insert(holders.partition_point(|other| other.0 <= Reverse(rank)), (Reverse(rank), at));
            }
        }
    }
    tasks
}

impl Assignment {
    fn new(threads: &[Thread], tasks: &[Task], standbys: u32) -> Self {
        let ids: Vec<&str> = threads.iter().map(|it| it.process).collect::<SortedSet<_>>().into_iter().collect();
        let process_of: Vec<usize> = threads.iter().map(|it| ids.partition_point(|id| *id < it.process)).collect();
        let mut processes: Vec<Process> = ids.iter().map(|_| Process::default()).collect();
        process_of.iter().enumerate().for_each(|(thread, &process)| processes[process].threads.push(thread));
        let active = tasks.len() as i64;
        let stateful = tasks.iter().filter(|task| task.is_stateful).count() as i64;
        let quota = |tasks| Quota { tasks, threads: threads.len() as i64 };
        Self {
            targets: vec![Units::new(); threads.len()],
            process_of,
            processes,
            active: quota(active),
            total: quota(active + stateful * i64::from(standbys)),
        }
    }

    fn assign_active(&mut self, mut tasks: Vec<&Task>) {
        tasks.retain(|task| !self.offer(task, Role::Active, task.owner));
        tasks.retain(|task| !self.offer(task, Role::Active, self.lightest_holder(task)));
        tasks.order_by_key(|task| task.index);
        bug!(TaskLeftUnassigned => tasks = tasks.into_iter().take(1).collect());
        let mut processes = self.processes_by_load();
        for task in tasks {
            self.add_to_lightest(&mut processes, task, Role::Active);
        }
    }

    fn assign_standby(&mut self, tasks: Vec<&Task>, standbys: u32) {
        let mut remaining = Vec::new();
        for task in tasks {
            let mut needed = standbys;
            while needed > 0
                && (self.offer(task, Role::Standby, task.owner)
                    || self.offer(task, Role::Standby, self.lightest_holder(task)))
            {
                needed -= 1;
            }
            remaining.push((task, needed));
        }
        remaining.order_by_key(|(task, _)| Reverse(task.index));
        let mut processes = self.processes_by_load();
        for (task, mut needed) in remaining {
            while needed > 0 && self.add_to_lightest(&mut processes, task, Role::Standby) {
                needed -= 1;
            }
        }
    }

    /// Gives `task` to `thread` if that has capacity and its process does not have the task. Returns whether it did.
    fn offer(&mut self, task: &Task, role: Role, thread: Option<usize>) -> bool {
        let quota = if role == Role::Active { &self.active } else { &self.total };
        let fits = |&thread: &usize| (self.targets[thread].len() as i64) < quota.per_thread();
        let Some(thread) = thread.filter(fits).filter(|&at| !self.has(self.process_of[at], task)) else { return false };
        self.add(task, role, thread);
        self.processes[self.process_of[thread]].by_load = None;
        true
    }

    /// Returns the best thread that has the state of `task`. A later holder must be lighter, and in a lighter process.
    fn lightest_holder(&self, task: &Task) -> Option<usize> {
        let load = |thread: usize| (self.processes[self.process_of[thread]].load(), self.targets[thread].len());
        let free =
            task.holders.iter().map(|holder| holder.1).filter(|&thread| !self.has(self.process_of[thread], task));
        free.reduce(|best, next| if load(next).0 < load(best).0 && load(next).1 < load(best).1 { next } else { best })
    }

    /// Gives `task` to the lightest thread of the lightest process that does not have it. Returns whether there is one.
    fn add_to_lightest(&mut self, processes: &mut Heap, task: &Task, role: Role) -> bool {
        let mut taken = Vec::new();
        let mut is_added = false;
        while !is_added && let Some(at) = processes.pop() {
            taken.push(at);
            if !self.has(at, task) {
                let Process { threads, by_load, .. } = &mut self.processes[at];
                let loads = threads.iter().map(|&thread| (self.targets[thread].len() as f64, thread));
                let mut by_load = by_load.take().unwrap_or_else(|| Heap::of(loads));
                let thread = by_load.pop().expect("a process has a thread");
                self.add(task, role, thread);
                by_load.push(self.targets[thread].len() as f64, thread);
                self.processes[at].by_load = Some(by_load);
                is_added = true;
            }
        }
        taken.into_iter().rev().for_each(|at| processes.push(self.processes[at].load(), at));
        is_added
    }

    fn has(&self, process: usize, task: &Task) -> bool {
        self.processes[process].tasks.contains(&task.index) && !bug!(StandbyBesideActive)
    }

    fn add(&mut self, task: &Task, role: Role, thread: usize) {
        self.targets[thread].insert(Unit::Task(role, task.id.clone()));
        self.processes[self.process_of[thread]].tasks.insert(task.index);
        let count = self.targets[thread].len() as i64;
        if role == Role::Active {
            self.active.reached(count);
        }
        self.total.reached(count);
    }

    fn processes_by_load(&self) -> Heap {
        Heap::of(self.processes.iter().map(Process::load).zip(0..))
    }
}

impl Process {
    fn load(&self) -> f64 {
        self.tasks.len() as f64 / self.threads.len() as f64
    }
}

impl Quota {
    fn per_thread(&self) -> i64 {
        if self.threads == 0 { 0 } else { self.tasks / self.threads + i64::from(self.tasks % self.threads > 0) }
    }

    /// Notes that a thread now has `count` tasks.
    fn reached(&mut self, count: i64) {
        if count == self.per_thread() {
            self.threads -= 1;
            self.tasks -= count;
        }
    }
}
