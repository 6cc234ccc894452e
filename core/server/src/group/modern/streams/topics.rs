//! Matches a topology with the cluster's topics: derives the partition counts of the internal topics and the number of
//! tasks, and finds the topics that are missing or wrongly partitioned (KIP-1071; `InternalTopicManager`).

use std::collections::BTreeMap;

use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::wire::{
    create_topics::{CreatableTopic, CreatableTopicConfig},
    error::ErrorCode,
    streams_group_heartbeat::{CopartitionGroup, KeyValue, Status, StatusCode, Subtopology, TaskIds, TopicInfo},
};

use super::{TASKS_MAX, assignor::TaskCount, has_too_many_tasks, inputs, malformed};
use crate::{group::modern::GroupError, metadata::image::MetadataImage};

/// The number of topics that a status names.
const NAMED_MAX: usize = 3;

/// A topology's topics and tasks for one state of the metadata (`ConfiguredTopology`).
#[derive(Debug, Default)]
pub(super) struct Configured {
    pub metadata_hash: i64,
    /// The reason why no tasks can be assigned.
    pub problem: Option<Status>,
    /// The internal topics to create.
    pub missing: Vec<CreatableTopic>,
    /// The tasks of each subtopology, sorted by its ID. Empty if there is a problem.
    pub tasks: Vec<TaskCount>,
    /// The partition counts that the internal topics need.
    derived: BTreeMap<String, i32>,
}

enum Fault {
    /// A change to the topics can fix this, so members stay in the group.
    Topics(Status),
    Rejected(GroupError),
}

/// Derives the partition counts of internal topics.
struct Counts<'a> {
    subtopologies: &'a [Subtopology],
    image: &'a MetadataImage,
    derived: BTreeMap<String, i32>,
}

impl Configured {
    pub(super) fn new(
        subtopologies: &[Subtopology],
        image: &MetadataImage,
        metadata_hash: i64,
    ) -> Result<Self, GroupError> {
        malformed::check_subtopologies(subtopologies)?;
        let configured = match (Counts { subtopologies, image, derived: BTreeMap::new() }).configure() {
            Ok(configured) => Self { metadata_hash, ..configured },
            Err(Fault::Topics(problem)) => Self { metadata_hash, problem: Some(problem), ..Self::default() },
            Err(Fault::Rejected(error)) => return Err(error),
        };
        configured.assert_consistent();
        Ok(configured)
    }

    pub(super) fn is_ready(&self) -> bool {
        self.problem.is_none()
    }

    /// Returns the partition count that an internal topic needs.
    pub(super) fn partitions(&self, topic: &TopicInfo) -> i32 {
        if topic.partitions == 0 { self.derived.get(&topic.name).copied().unwrap_or(0) } else { topic.partitions }
    }

    /// Rejects tasks that a member reports although the topology does not have them.
    pub(crate) fn check_tasks(&self, TaskIds { subtopology_id: id, partitions }: &TaskIds) -> Result<(), GroupError> {
        let found = self.tasks.binary_search_by(|it| it.subtopology.cmp(id)).ok();
        let message = match found.map(|at| &self.tasks[at]) {
            None if self.is_ready() => Some(format!("Subtopology {id} does not exist in the topology.")),
            None => None,
            Some(&TaskCount { count, .. }) => partitions.iter().find(|task| !(0..count).contains(task)).map(|task| {
                format!("Task {task} for subtopology {id} is invalid. Number of tasks for this subtopology: {count}")
            }),
        };
        message.map_or(Ok(()), |message| Err(GroupError::new(ErrorCode::InvalidRequest, message)))
    }
}

impl<'a> Counts<'a> {
    fn configure(mut self) -> Result<Configured, Fault> {
        let sources = self.subtopologies.iter().flat_map(|it| &it.source_topics);
        let absent: SortedSet<&str> = sources.map(String::as_str).filter(|name| self.actual(name).is_none()).collect();
        if !absent.is_empty() {
            let detail = format!("Source topics {} are missing.", summary(absent.into_iter().collect()));
            return Err(Fault::Topics(status(StatusCode::MissingSourceTopics, detail)));
        }
        self.derive_repartition_topics()?;
        let repartition: SortedSet<&str> = self.repartition_topics().map(|topic| topic.name.as_str()).collect();
        let fixed = self.repartition_topics().filter(|topic| topic.partitions != 0).map(|topic| topic.name.as_str());
        let fixed: SortedMap<&str, i32> = fixed.map(|name| (name, self.count(name))).collect();
        for subtopology in self.subtopologies {
            for group in &subtopology.copartition_groups {
                self.copartition(subtopology, group, &repartition, &fixed)?;
            }
        }
        // Each task writes one partition of each changelog (`ChangelogTopics`).
        for (subtopology, tasks) in self.subtopologies.iter().zip(self.task_counts()?) {
            let changelogs = subtopology.state_changelog_topics.iter();
            self.derived.extend(changelogs.map(|topic| (topic.name.clone(), tasks.count)));
        }
        self.subtopologies.iter().try_for_each(malformed::check_internal_topics).map_err(Fault::Rejected)?;
        // A changelog may also be an input, so the tasks are counted again.
        let tasks = self.task_counts()?;
        let mut configured = Configured { derived: std::mem::take(&mut self.derived), ..Configured::default() };
        configured.missing = self.missing_topics(&configured)?;
        if configured.missing.is_empty() {
            if has_too_many_tasks(tasks.iter().map(|it| (it.subtopology.as_str(), it.count.max(0) as usize))) {
                return Err(invalid_topology(format!("The topology has more than {TASKS_MAX} tasks.")));
            }
            configured.tasks = tasks;
        } else {
            let names = summary(configured.missing.iter().map(|topic| topic.name.as_str()).collect());
            configured.problem =
                Some(status(StatusCode::MissingInternalTopics, format!("Internal topics are missing: {names}")));
        }
        Ok(configured)
    }

    /// Gives each subtopology as many tasks as its largest input has partitions.
    fn task_counts(&self) -> Result<Vec<TaskCount>, Fault> {
        let tasks = |subtopology: &Subtopology| {
            let id = &subtopology.subtopology_id;
            let changelogs = &subtopology.state_changelog_topics;
            let count = inputs(subtopology).map(|name| self.count(name)).max();
            let count =
                count.ok_or_else(|| invalid_topology(format!("No source topics found for subtopology {id}")))?;
            Ok(TaskCount { subtopology: id.clone(), count, is_stateful: !changelogs.is_empty() })
        };
        self.subtopologies.iter().map(tasks).collect()
    }

    fn actual(&self, name: &str) -> Option<i32> {
        self.image.topic(name).map(|topic| topic.partitions.len() as i32)
    }

    /// Returns the partition count that an input topic has, or else will have.
    fn count(&self, name: &str) -> i32 {
        self.actual(name).or_else(|| self.derived.get(name).copied()).unwrap_or(0)
    }

    fn repartition_topics(&self) -> impl Iterator<Item = &'a TopicInfo> + use<'a> {
        self.subtopologies.iter().flat_map(|it| &it.repartition_source_topics)
    }

    /// Gives each repartition topic without a fixed count as many partitions as its producer's largest input
    /// (`RepartitionTopics`).
    fn derive_repartition_topics(&mut self) -> Result<(), Fault> {
        const FAILED: &str = "Failed to compute number of partitions for all repartition topics";
        let fixed = self.repartition_topics().filter(|topic| topic.partitions != 0);
        self.derived.extend(fixed.map(|topic| (topic.name.clone(), topic.partitions)));
        let mut waiting: Vec<&Subtopology> = self.subtopologies.iter().collect();
        while !waiting.is_empty() {
            let before = waiting.len();
            waiting.retain(|subtopology| {
                let upstream =
                    subtopology.repartition_source_topics.iter().map(|it| self.derived.get(&it.name).copied());
                let largest = upstream.chain(subtopology.source_topics.iter().map(|name| self.actual(name))).max();
                let mut sinks = subtopology.repartition_sink_topics.iter();
                let Some(count) = largest.flatten() else { return sinks.any(|name| !self.derived.contains_key(name)) };
                sinks.for_each(|name| _ = self.derived.entry(name.clone()).or_insert(count));
                false
            });
            if waiting.len() == before {
                return Err(invalid_topology(format!(
                    "{FAILED}. There may be loops in the topology that cannot be resolved."
                )));
            }
        }
        if self.repartition_topics().any(|topic| !self.derived.contains_key(&topic.name)) {
            return Err(invalid_topology(format!(
                "{FAILED}, because a repartition source topic is never used as a sink topic."
            )));
        }
        Ok(())
    }

    /// Gives the repartition topics of a join the partition count of its source topics, which must all have the same
    /// (`CopartitionedTopicsEnforcer`). `repartition` has all repartition topics, and `fixed` those with a fixed count.
    fn copartition(
        &mut self,
        subtopology: &Subtopology,
        group: &CopartitionGroup,
        repartition: &SortedSet<&str>,
        fixed: &SortedMap<&str, i32>,
    ) -> Result<(), Fault> {
        let sources = group.source_topics.iter().filter_map(|&at| subtopology.source_topics.get(at as usize));
        let repartitioned = (group.repartition_source_topics.iter())
            .filter_map(|&at| subtopology.repartition_source_topics.get(at as usize).map(|topic| &topic.name));
        let (internal, external): (SortedMap<&str, i32>, SortedMap<&str, i32>) = (sources.chain(repartitioned))
            .map(|name| (name.as_str(), self.count(name)))
            .partition(|(name, _)| repartition.contains(*name));
        // In a join of only repartition topics, Kafka considers every fixed count of the topology.
        let (deciding, named) = if external.is_empty() { (fixed, &internal) } else { (&external, &external) };
        let Some(&count) = deciding.values().next().or(internal.values().max()) else { return Ok(()) };
        if !named.is_empty() && deciding.values().any(|other| *other != count) {
            let counts = named.iter().map(|(name, count)| format!("{name}={count}")).collect::<Vec<_>>().join(", ");
            return Err(wrongly_partitioned(format!(
                "Following topics do not have the same number of partitions: [{{{counts}}}]"
            )));
        }
        for (name, own) in internal {
            if fixed.contains_key(name) && own != count {
                return Err(wrongly_partitioned(format!(
                    "Number of partitions [{own}] of repartition topic [{name}] doesn't match number of partitions \
                     [{count}] of the source topic."
                )));
            }
            self.derived.insert(name.to_owned(), count);
        }
        Ok(())
    }

    /// Returns the internal topics that do not exist, and checks the partition counts of those that do.
    fn missing_topics(&self, configured: &Configured) -> Result<Vec<CreatableTopic>, Fault> {
        let declared = (self.subtopologies.iter())
            .flat_map(|it| it.repartition_source_topics.iter().chain(&it.state_changelog_topics));
        let internal: SortedMap<&str, &TopicInfo> = declared.map(|topic| (topic.name.as_str(), topic)).collect();
        let config = |it: &KeyValue| CreatableTopicConfig { name: it.key.clone(), value: Some(it.value.clone()) };
        let mut missing = Vec::new();
        for (name, topic) in internal {
            let expected = configured.partitions(topic);
            match self.actual(name) {
                Some(found) if found == expected => {}
                Some(found) => {
                    return Err(wrongly_partitioned(format!(
                        "Existing topic {name} has different number of partitions: expected {expected}, found {found}"
                    )));
                }
                None => missing.push(CreatableTopic {
                    name: name.to_owned(),
                    num_partitions: expected,
                    replication_factor: if topic.replication_factor == 0 { -1 } else { topic.replication_factor },
                    configs: topic.topic_configs.iter().map(config).collect(),
                    ..Default::default()
                }),
            }
        }
        Ok(missing)
    }
}

pub(super) fn status(code: StatusCode, status_detail: String) -> Status {
    Status { status_code: code as i8, status_detail }
}

fn invalid_topology(message: String) -> Fault {
    Fault::Rejected(GroupError::new(ErrorCode::StreamsInvalidTopology, message))
}

fn wrongly_partitioned(detail: String) -> Fault {
    Fault::Topics(status(StatusCode::IncorrectlyPartitionedTopics, detail))
}

fn summary(names: Vec<&str>) -> String {
    match names.split_at_checked(NAMED_MAX) {
        Some((first, others @ [_, ..])) => format!("{} and {} additional topics", first.join(", "), others.len()),
        _ => names.join(", "),
    }
}
