//! Streams groups (KIP-1071): the coordinator knows the topology of a Kafka Streams application, has its internal
//! topics created, and assigns tasks instead of partitions.
//!
//! A task is one partition number of a subtopology's input topics. It is active on one member, and other processes may
//! keep its state as a standby task. Each stream thread is a member.

// A heartbeat, and its steps in order.
mod heartbeat;
mod requests;

mod malformed;

mod topics;

mod assignor;

mod reconcile;

mod invariants;

// Storing and describing a group.
mod describe;
pub(super) mod record;

use std::{collections::BTreeMap, sync::Arc};

use lab_common::{
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::streams_group_heartbeat::{Endpoint, Subtopology, TaskIds, Topology};
use lab_runtime::view::TaskId;

use self::topics::Configured;
use super::{Kind, ModernGroup, Owned, Role, Unit};

/// The name of the only task assignor.
pub(super) const STICKY: &str = "sticky";

/// The largest number of tasks in a topology, and in a heartbeat.
const TASKS_MAX: u64 = 100_000;

/// The stored state that only a streams group has.
#[derive(Clone, Debug, Default)]
pub(super) struct StreamsState {
    /// The topology of the first member, with its subtopologies sorted by ID. It never changes.
    pub topology: Option<Arc<Topology>>,
    pub inputs: EpochInputs,
}

/// The inputs of the assignment that are stored with the group epoch, which is bumped when they change.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct EpochInputs {
    /// The topology epoch, if all of its topics exist with the right partition counts.
    validated_topology_epoch: Option<i32>,
    configs: BTreeMap<String, String>,
}

/// The metadata that only a member of a streams group has.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StreamsMember {
    topology_epoch: i32,
    process_id: String,
    /// The address at which the process serves interactive queries.
    pub endpoint: Option<Endpoint>,
    tags: BTreeMap<String, String>,
}

/// The state of a streams group that is lost in a failover, as in Kafka.
#[derive(Clone, Debug, Default)]
pub(super) struct StreamsTransient {
    /// The topology's topics and tasks, as of the last heartbeat.
    configured: Option<Arc<Configured>>,
    task_offsets: SortedMap<String, TaskOffsets>,
    /// The member that asked the whole application to shut down.
    shutdown_by: Option<String>,
    /// Advances when the partitions behind an endpoint change, so that members receive them again.
    endpoint_epoch: i32,
}

/// A member's report of its local state: for each task, the sum of its changelog offsets and of their end offsets.
#[derive(Clone, Debug, Default)]
struct TaskOffsets {
    restored: SortedMap<TaskId, i64>,
    end: SortedMap<TaskId, i64>,
}

impl StreamsTransient {
    pub(crate) fn member_removed(&mut self, id: &str, is_group_empty: bool) {
        self.task_offsets.remove(id);
        self.shutdown_by.take_if(|_| is_group_empty);
    }
}

impl ModernGroup {
    fn streams_state(&self) -> Option<&StreamsState> {
        if let Kind::Streams(state) = &self.kind { Some(state) } else { None }
    }

    fn topology(&self) -> Option<&Arc<Topology>> {
        self.streams_state()?.topology.as_ref()
    }

    fn subtopologies(&self) -> &[Subtopology] {
        self.topology().map_or(&[], |topology| &topology.subtopologies)
    }

    /// Whether this is a streams group whose topics were not in order when its epoch was last bumped.
    pub(super) fn is_not_ready(&self) -> bool {
        self.streams_state().is_some_and(|state| {
            state.topology.as_ref().is_none_or(|topology| state.inputs.validated_topology_epoch != Some(topology.epoch))
        })
    }

    /// Returns the topics that a streams group's tasks consume.
    pub(super) fn input_topics(&self) -> impl Iterator<Item = &str> {
        self.subtopologies().iter().flat_map(inputs)
    }

    pub(super) fn changelog_topics(&self) -> impl Iterator<Item = &str> {
        self.subtopologies().iter().flat_map(|it| &it.state_changelog_topics).map(|topic| topic.name.as_str())
    }

    /// Returns the active task that consumes a partition.
    pub(super) fn task_of(&self, topic: &str, partition: i32) -> Option<Unit> {
        let subtopology = self.subtopologies().iter().rfind(|it| inputs(it).any(|name| name == topic))?;
        Some(Unit::Task(Role::Active, TaskId { subtopology: subtopology.subtopology_id.clone(), partition }))
    }
}

/// Returns the source topics and repartition topics that a subtopology consumes.
fn inputs(subtopology: &Subtopology) -> impl Iterator<Item = &str> {
    let repartition = subtopology.repartition_source_topics.iter().map(|topic| &topic.name);
    subtopology.source_topics.iter().chain(repartition).map(String::as_str)
}

/// Whether the task counts of these subtopologies exceed [`TASKS_MAX`]. Each task holds a copy of its subtopology's ID,
/// so it counts once more for every 64 bytes of that.
fn has_too_many_tasks<'a>(counts: impl Iterator<Item = (&'a str, usize)>) -> bool {
    counts.map(|(id, count)| count as u64 * (1 + id.len() as u64 / 64)).sum::<u64>() > TASKS_MAX
}

/// Returns `topology` in the form in which it is stored and compared.
fn sorted(mut topology: Topology) -> Arc<Topology> {
    topology.subtopologies.order_by(|a, b| a.subtopology_id.cmp(&b.subtopology_id));
    Arc::new(topology)
}

fn tasks<'a>(role: Role, subtopology: &'a str, partitions: &'a [i32]) -> impl Iterator<Item = Unit> + 'a {
    partitions.iter().map(move |&partition| Unit::Task(role, TaskId { subtopology: subtopology.to_owned(), partition }))
}

/// Converts the lists of a message, which are in the order of [`Role::ALL`].
fn from_lists(lists: [&[TaskIds]; 3]) -> super::Units {
    let by_role = Role::ALL.into_iter().zip(lists);
    by_role
        .flat_map(|(role, list)| list.iter().flat_map(move |it| tasks(role, &it.subtopology_id, &it.partitions)))
        .collect()
}

/// Whether the lists of a message name only tasks of `assigned`. An entry without partitions needs some task of its
/// subtopology (`GroupMetadataManager.areOwnedTasksContainedInAssignedTasks`).
fn is_within(lists: [&[TaskIds]; 3], assigned: &Owned) -> bool {
    let subtopologies: SortedSet<(Role, &String)> =
        assigned.keys().filter_map(Unit::task).map(|(role, task)| (role, &task.subtopology)).collect();
    let mut entries = Role::ALL.into_iter().zip(lists).flat_map(|(role, list)| list.iter().map(move |it| (role, it)));
    entries.all(|(role, TaskIds { subtopology_id: id, partitions })| {
        subtopologies.contains(&(role, id)) && tasks(role, id, partitions).all(|unit| assigned.contains_key(&unit))
    })
}

/// Converts sorted units to the lists of a message, in the order of [`Role::ALL`].
fn to_lists<'a>(units: impl IntoIterator<Item = &'a Unit>) -> [Vec<TaskIds>; 3] {
    let mut lists: [Vec<TaskIds>; 3] = Default::default();
    for (role, task) in units.into_iter().filter_map(Unit::task) {
        let list = &mut lists[role as usize];
        match list.last_mut().filter(|last| last.subtopology_id == task.subtopology) {
            Some(last) => last.partitions.push(task.partition),
            None => list.push(TaskIds { subtopology_id: task.subtopology.clone(), partitions: vec![task.partition] }),
        }
    }
    lists
}
