//! Describes consumer groups and share groups, for ConsumerGroupDescribe, ShareGroupDescribe, ListGroups and the page.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{
    consumer_group_describe as consumer, error::ErrorCode, list_groups::ListedGroup, share_group_describe as share,
};
use lab_runtime::view::{GroupType, GroupView, MemberView, PositionView, Reconciliation};

use super::{GroupError, Member, ModernGroup, Unit, Units, by_topic, named, partitions};
use crate::{
    group::{GroupCoordinator, OFFSETS_TOPIC, Shard, timer::GroupTimerKind},
    metadata::image::MetadataImage,
};

impl GroupCoordinator {
    pub(super) fn find(
        &self,
        image: &MetadataImage,
        id: &str,
        group_type: GroupType,
    ) -> Result<&ModernGroup, GroupError> {
        if id.is_empty() {
            return Err(ErrorCode::InvalidGroupId.into());
        }
        self.runtime.active(self.partition_for(image, id))?.modern_group(id, group_type)
    }

    pub(crate) fn describe_consumer_group(&self, image: &MetadataImage, id: &str) -> consumer::DescribedGroup {
        let described = consumer::DescribedGroup { group_id: id.to_owned(), ..Default::default() };
        let group = match self.find(image, id, GroupType::Consumer) {
            Ok(group) => group,
            Err(error) => {
                return consumer::DescribedGroup {
                    error_code: error.code.code(),
                    error_message: error.message,
                    ..described
                };
            }
        };
        let assignment = |units: &Units| {
            let topic = |(topic_id, partitions)| {
                Some(consumer::TopicPartitions {
                    topic_id,
                    topic_name: image.topic_by_id(topic_id)?.name.clone(),
                    partitions,
                })
            };
            consumer::Assignment {
                topic_partitions: by_topic(partitions(units)).into_iter().filter_map(topic).collect(),
            }
        };
        let members = group.members.iter().map(|(id, member)| consumer::Member {
            member_id: id.clone(),
            instance_id: member.subscription.instance_id.clone(),
            rack_id: member.subscription.rack_id.clone(),
            member_epoch: member.current.epoch,
            client_id: member.subscription.client_id.clone(),
            client_host: member.subscription.client_host.clone(),
            subscribed_topic_names: member.subscription.topics.iter().cloned().collect(),
            subscribed_topic_regex: Some(member.subscription.regex.clone()),
            assignment: assignment(&member.owned()),
            target_assignment: assignment(group.target(id)),
            member_type: i8::from(!member.is_classic()),
        });
        consumer::DescribedGroup {
            group_state: group.state().name().to_owned(),
            group_epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            assignor_name: group.assignor(&self.config),
            members: members.collect(),
            ..described
        }
    }

    pub(crate) fn describe_share_group(&self, image: &MetadataImage, id: &str) -> share::DescribedGroup {
        let described = share::DescribedGroup { group_id: id.to_owned(), ..Default::default() };
        let group = match self.find(image, id, GroupType::Share) {
            Ok(group) => group,
            Err(error) => {
                return share::DescribedGroup {
                    error_code: error.code.code(),
                    error_message: error.message,
                    ..described
                };
            }
        };
        let topic = |(topic_id, partitions)| {
            Some(share::TopicPartitions { topic_id, topic_name: image.topic_by_id(topic_id)?.name.clone(), partitions })
        };
        let members = group.members.iter().map(|(id, member)| share::Member {
            member_id: id.clone(),
            rack_id: member.subscription.rack_id.clone(),
            member_epoch: member.current.epoch,
            client_id: member.subscription.client_id.clone(),
            client_host: member.subscription.client_host.clone(),
            subscribed_topic_names: member.subscription.topics.iter().cloned().collect(),
            assignment: share::Assignment {
                topic_partitions: by_topic(partitions(&member.owned())).into_iter().filter_map(topic).collect(),
            },
        });
        share::DescribedGroup {
            group_state: group.state().name().to_owned(),
            group_epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            assignor_name: group.assignor(&self.config),
            members: members.collect(),
            ..described
        }
    }

    /// Returns a snapshot, for display, of each consumer, share and streams group that this broker coordinates.
    pub(crate) fn modern_views(&self, image: &MetadataImage, coordinator: NodeId) -> Vec<GroupView> {
        let mut views = Vec::new();
        for (partition, context) in self.contexts().filter(|(_, context)| context.is_active()) {
            let groups = context.shard.modern.values();
            views.extend(groups.map(|group| GroupView {
                coordinator,
                stored_in: Some(TopicPartition::new(OFFSETS_TOPIC, partition)),
                coordinator_epoch: Some(context.leader_epoch),
                ..self.modern_view(image, partition, &context.shard, group)
            }));
        }
        views
    }

    fn modern_view(&self, image: &MetadataImage, partition: i32, shard: &Shard, group: &ModernGroup) -> GroupView {
        let committed = shard.offsets().for_view(&group.id);
        let position = |name| PositionView {
            committed: committed.get(&name).copied().unwrap_or(-1),
            name,
            position: -1,
            high_watermark: -1,
        };
        let named = |units: Vec<&Unit>| match group.is_streams() {
            true => group.active_input(image, &units),
            false => named(image, units),
        };
        let session = |id: &String| {
            self.runtime.timer_view(partition, &group.timer(GroupTimerKind::MemberSession { member: id.clone() }))
        };
        let members = group.members.iter().map(|(id, member)| MemberView {
            id: id.clone(),
            instance_id: member.subscription.instance_id.clone(),
            client_id: member.subscription.client_id.clone(),
            host: member.subscription.client_host.clone(),
            awaiting_join: false,
            awaiting_sync: false,
            session_ends: session(id).map(|it| it.at),
            session_since: session(id).map(|it| it.since),
            partitions: named(member.owned().iter().collect()).into_iter().map(position).collect(),
            reconciliation: Some(Reconciliation {
                epoch: member.current.epoch,
                target: named(group.target(id).iter().collect()),
                revoking: named(member.current.revoking.keys().collect()),
                is_classic: member.is_classic(),
            }),
            tasks: group.member_tasks(id, &member.current),
        });
        GroupView {
            id: group.id.clone(),
            state: group.state(),
            generation: group.epoch,
            protocol: if group.is_empty() { String::new() } else { group.assignor(&self.config) },
            members: members.collect(),
            committed: committed.into_iter().collect(),
            group_type: group.group_type(),
            assignment_epoch: Some(group.assignment_epoch),
            pending: shard.offsets().unstable(&group.id),
            not_ready: group.not_ready_status(image),
            ..GroupView::default()
        }
    }
}

impl ModernGroup {
    pub(in crate::group) fn listed(&self) -> ListedGroup {
        ListedGroup {
            group_id: self.id.clone(),
            protocol_type: self.group_type().name().to_owned(),
            group_state: self.state().name().to_owned(),
            group_type: self.group_type().name().to_owned(),
        }
    }
}

impl Member {
    /// The member's units, including those that it has not yet revoked.
    fn owned(&self) -> Units {
        self.current.assigned.keys().chain(self.current.revoking.keys()).cloned().collect()
    }
}
