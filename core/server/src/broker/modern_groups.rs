//! ConsumerGroupHeartbeat, ConsumerGroupDescribe, ShareGroupHeartbeat and ShareGroupDescribe (KIP-848, KIP-932;
//! `KafkaApis.handleConsumerGroupHeartbeat` and its siblings). The protocol logic is in `group::modern`.

use lab_common::order::Order;
use lab_protocol::{
    authorize::Resource,
    wire::{
        consumer_group_describe::{self, ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse},
        consumer_group_heartbeat::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse},
        error::ErrorCode,
        share_group_describe::{self, ShareGroupDescribeRequest, ShareGroupDescribeResponse},
        share_group_heartbeat::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse},
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api, share::check_member_id};
use crate::metadata::configs::GROUP_VERSION;

const HIDDEN_TOPICS: &str = "The group has described topic(s) that the client is not authorized to describe.";

impl Api for ConsumerGroupHeartbeatRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let topics = self.subscribed_topic_names.iter().flatten();
        match broker.check_consumer_group(&reply, &self.group_id).and_then(|()| broker.check_topics(&reply, topics)) {
            Ok(()) => {
                let caller = broker.caller(reply);
                broker.groups.consumer_heartbeat(ctx, &broker.image, caller, &self);
            }
            Err(error) => broker.conns.respond::<Self>(
                ctx,
                &reply,
                &ConsumerGroupHeartbeatResponse { error_code: error.code(), ..Default::default() },
            ),
        }
    }
}

impl Api for ShareGroupHeartbeatRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let topics = self.subscribed_topic_names.iter().flatten();
        let checked = broker.check_share_group(&reply, &self.group_id).and_then(|()| check_member_id(&self.member_id));
        match checked.and_then(|()| broker.check_topics(&reply, topics)) {
            Ok(()) => {
                let caller = broker.caller(reply);
                broker.groups.share_heartbeat(ctx, &broker.image, caller, &self);
            }
            Err(error) => broker.conns.respond::<Self>(
                ctx,
                &reply,
                &ShareGroupHeartbeatResponse { error_code: error.code(), ..Default::default() },
            ),
        }
    }
}

impl Api for ConsumerGroupDescribeRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let describe = |id: &String| {
            broker.check_consumer_group(&reply, id)?;
            let mut group = broker.groups.describe_consumer_group(&broker.image, id);
            let assignments = group.members.iter().flat_map(|member| [&member.assignment, &member.target_assignment]);
            broker
                .check_topics(&reply, assignments.flat_map(|a| &a.topic_partitions).map(|topic| &topic.topic_name))?;
            if self.include_authorized_operations && group.error_code == 0 {
                group.authorized_operations = broker.authorized_operations(&reply, Resource::Group(id));
            }
            Ok(group)
        };
        let failed = |id: &String, error: ErrorCode| consumer_group_describe::DescribedGroup {
            group_id: id.clone(),
            error_code: error.code(),
            error_message: (error == ErrorCode::TopicAuthorizationFailed).then(|| HIDDEN_TOPICS.to_owned()),
            ..Default::default()
        };
        let mut groups: Vec<_> =
            self.group_ids.iter().map(|id| describe(id).unwrap_or_else(|error| failed(id, error))).collect();
        groups.order_by_key(|group| group.error_code != ErrorCode::GroupAuthorizationFailed.code());
        broker.conns.respond::<Self>(ctx, &reply, &ConsumerGroupDescribeResponse { groups, ..Default::default() });
    }
}

impl Api for ShareGroupDescribeRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let describe = |id: &String| {
            broker.check_share_group(&reply, id)?;
            let mut group = broker.groups.describe_share_group(&broker.image, id);
            let topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
            broker.check_topics(&reply, topics.map(|topic| &topic.topic_name))?;
            if self.include_authorized_operations && group.error_code == 0 {
                group.authorized_operations = broker.authorized_operations(&reply, Resource::Group(id));
            }
            Ok(group)
        };
        let failed = |id: &String, error: ErrorCode| share_group_describe::DescribedGroup {
            group_id: id.clone(),
            error_code: error.code(),
            error_message: (error == ErrorCode::TopicAuthorizationFailed).then(|| HIDDEN_TOPICS.to_owned()),
            ..Default::default()
        };
        let mut groups: Vec<_> =
            self.group_ids.iter().map(|id| describe(id).unwrap_or_else(|error| failed(id, error))).collect();
        groups.order_by_key(|group| group.error_code != ErrorCode::GroupAuthorizationFailed.code());
        broker.conns.respond::<Self>(ctx, &reply, &ShareGroupDescribeResponse { groups, ..Default::default() });
    }
}

impl Broker {
    fn check_consumer_group(&self, reply: &Reply, group: &str) -> Result<(), ErrorCode> {
        self.check_group_protocol(reply, group, "consumer", GROUP_VERSION)
    }

    /// Checks that a rebalance `protocol` and its `feature` are enabled, and that the client may use this API on `group`.
    pub(super) fn check_group_protocol(
        &self,
        reply: &Reply,
        group: &str,
        protocol: &str,
        feature: &str,
    ) -> Result<(), ErrorCode> {
        let mut protocols = self.config.group_coordinator_rebalance_protocols.split(',');
        if self.image.feature_level(feature) == 0 || !protocols.any(|name| name.trim().eq_ignore_ascii_case(protocol)) {
            return Err(ErrorCode::UnsupportedVersion);
        }
        if self.may(reply, Resource::Group(group)) { Ok(()) } else { Err(ErrorCode::GroupAuthorizationFailed) }
    }

    pub(super) fn check_topics<'a>(
        &self,
        reply: &Reply,
        mut topics: impl Iterator<Item = &'a String>,
    ) -> Result<(), ErrorCode> {
        if topics.all(|name| self.may(reply, Resource::Topic(name))) {
            Ok(())
        } else {
            Err(ErrorCode::TopicAuthorizationFailed)
        }
    }
}
