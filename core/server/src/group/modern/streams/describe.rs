//! Describes a streams group: for StreamsGroupDescribe, for interactive queries and for the page.

use lab_common::{id::TopicPartition, order::Order, sorted::SortedSet};
use lab_protocol::wire::{
    streams_group_describe::{Assignment, DescribedGroup, Member, Subtopology, Topology},
    streams_group_heartbeat::{self as heartbeat, EndpointToPartitions, KeyValue, TaskIds, TaskOffset, TopicInfo},
};
use lab_runtime::view::{GroupType, MemberTasks, TaskId, Tasks};

use super::{STICKY, inputs, to_lists, topics::Configured};
use crate::{
    group::{
        GroupCoordinator,
        modern::{CurrentAssignment, ModernGroup, Role, Unit},
    },
    metadata::image::MetadataImage,
};

impl GroupCoordinator {
    pub(crate) fn describe_streams_group(&self, image: &MetadataImage, id: &str) -> DescribedGroup {
        let described = DescribedGroup { group_id: id.to_owned(), ..Default::default() };
        match self.find(image, id, GroupType::Streams) {
            Err(error) => DescribedGroup { error_code: error.code.code(), error_message: error.message, ..described },
            Ok(group) => DescribedGroup {
                group_state: group.state().name().to_owned(),
                group_epoch: group.epoch,
                assignment_epoch: group.assignment_epoch,
                topology: group.described_topology(),
                members: group.members.keys().map(|id| group.described_member(id)).collect(),
                assignor_name: Some(STICKY.to_owned()),
                ..described
            },
        }
    }
}

impl ModernGroup {
    /// Returns the topology. Its internal topics have their partition counts once a heartbeat has found them ready.
    fn described_topology(&self) -> Option<Topology> {
        let configured = self.transient.streams.configured.as_ref().filter(|configured| configured.is_ready());
        // Only the configured topology has sets of topics (`ConfiguredSubtopology`, `StreamsTopology`).
        let names = |names: &[String]| {
            let mut names = names.to_vec();
            names.sort();
            if configured.is_some() {
                names.dedup();
            }
            names
        };
        let topics = |topics: &[TopicInfo]| {
            let partitions = |topic: &TopicInfo| configured.map_or(topic.partitions, |it| it.partitions(topic));
            let mut topics: Vec<TopicInfo> =
                topics.iter().map(|topic| TopicInfo { partitions: partitions(topic), ..topic.clone() }).collect();
            topics.order_by(|a, b| a.name.cmp(&b.name));
            topics
        };
        let subtopologies = self.subtopologies().iter().map(|it| Subtopology {
            subtopology_id: it.subtopology_id.clone(),
            source_topics: names(&it.source_topics),
            repartition_sink_topics: names(&it.repartition_sink_topics),
            state_changelog_topics: topics(&it.state_changelog_topics),
            repartition_source_topics: topics(&it.repartition_source_topics),
        });
        Some(Topology { epoch: self.topology()?.epoch, subtopologies: Some(subtopologies.collect()) })
    }

    fn described_member(&self, id: &str) -> Member {
        let subscription = self.members[id].subscription.clone();
        let current = &self.members[id].current;
        let assignment = |[active_tasks, standby_tasks, warmup_tasks]: [Vec<TaskIds>; 3]| Assignment {
            active_tasks,
            standby_tasks,
            warmup_tasks,
        };
        let offset = |(task, offset): (TaskId, i64)| TaskOffset {
            subtopology_id: task.subtopology,
            partition: task.partition,
            offset,
        };
        let offsets = self.transient.streams.task_offsets.get(id).cloned().unwrap_or_default();
        Member {
            member_id: id.to_owned(),
            member_epoch: current.epoch,
            instance_id: subscription.instance_id,
            rack_id: subscription.rack_id,
            client_id: subscription.client_id,
            client_host: subscription.client_host,
            topology_epoch: subscription.streams.topology_epoch,
            process_id: subscription.streams.process_id,
            user_endpoint: subscription.streams.endpoint,
            client_tags: subscription.streams.tags.into_iter().map(|(key, value)| KeyValue { key, value }).collect(),
            task_offsets: offsets.restored.into_iter().map(offset).collect(),
            task_end_offsets: offsets.end.into_iter().map(offset).collect(),
            assignment: assignment(to_lists(current.assigned.keys())),
            target_assignment: assignment(to_lists(self.target(id))),
            is_classic: false,
        }
    }

    /// Returns the input partitions behind each member's endpoint, with those of the member `last` at the end
    /// (`EndpointToPartitionsManager`).
    pub(super) fn endpoints(&self, image: &MetadataImage, last: &str) -> Vec<EndpointToPartitions> {
        if self.index.endpoints == 0 {
            return Vec::new();
        }

        let others = self.members.iter().filter(|(id, _)| *id != last).map(|(_, member)| member);
        let endpoints = others.chain(self.members.get(last)).filter_map(|member| {
            let user_endpoint = member.subscription.streams.endpoint.clone()?;
            let [active, mut standby, warmup] = to_lists(member.current.assigned.keys());
            standby.extend(warmup);
            Some(EndpointToPartitions {
                user_endpoint,
                active_partitions: self.input_of(image, &active),
                standby_partitions: self.input_of(image, &standby),
            })
        });
        endpoints.collect()
    }

    /// Returns the partitions that tasks consume. A topic with fewer partitions than others has none for some tasks.
    fn input_of(&self, image: &MetadataImage, tasks: &[TaskIds]) -> Vec<heartbeat::TopicPartition> {
        let mut topics = Vec::new();
        for ids in tasks {
            let subtopology = self.subtopologies().iter().find(|it| it.subtopology_id == ids.subtopology_id);
            let mut seen = SortedSet::new();
            for topic in subtopology.into_iter().flat_map(inputs).filter_map(|name| image.topic(name)) {
                // A subtopology may name a topic twice.
                if !seen.insert(&topic.name) {
                    continue;
                }
                let partitions =
                    ids.partitions.iter().copied().filter(|it| topic.partitions.contains_key(it)).collect();
                topics.push(heartbeat::TopicPartition { topic: topic.name.clone(), partitions });
            }
        }
        topics.retain(|topic| !topic.partitions.is_empty());
        topics
    }

    /// Returns the partitions that the active tasks among the sorted `units` consume.
    pub(in crate::group::modern) fn active_input(&self, image: &MetadataImage, units: &[&Unit]) -> Vec<TopicPartition> {
        let [active, ..] = to_lists(units.iter().copied());
        let mut names = Vec::new();
        for heartbeat::TopicPartition { topic, partitions } in self.input_of(image, &active) {
            names.extend(partitions.into_iter().map(|partition| TopicPartition::new(topic.as_str(), partition)));
        }
        names.sort();
        names
    }

    /// Returns the tasks that the member `id` has with the assignment `current`, or `None` in another type of group.
    pub(in crate::group::modern) fn member_tasks(
        &self,
        id: &str,
        current: &CurrentAssignment,
    ) -> Option<Box<MemberTasks>> {
        self.streams_state()?;
        Some(Box::new(MemberTasks {
            process_id: self.members[id].subscription.streams.process_id.clone(),
            assigned: by_role(&mut current.assigned.keys()),
            revoking: by_role(&mut current.revoking.keys()),
            target: by_role(&mut self.target(id).iter()),
        }))
    }

    /// Returns the status that explains the state `NotReady`, if the topics are still not in order.
    pub(in crate::group::modern) fn not_ready_status(&self, image: &MetadataImage) -> Option<String> {
        if self.is_empty() || !self.is_not_ready() {
            return None;
        }
        match Configured::new(self.subtopologies(), image, 0) {
            Ok(configured) => configured.problem.map(|status| status.status_detail),
            Err(error) => error.message,
        }
    }
}

fn by_role(units: &mut dyn Iterator<Item = &Unit>) -> Tasks {
    let mut tasks = Tasks::default();
    for (role, task) in units.filter_map(Unit::task) {
        match role {
            Role::Active => tasks.active.push(task.clone()),
            Role::Standby => tasks.standby.push(task.clone()),
            Role::Warmup => tasks.warmup.push(task.clone()),
        }
    }
    tasks
}
