//! DescribeGroups, ListGroups and DeleteGroups (`KafkaApis.handleDescribeGroupsRequest` and its siblings).

use lab_common::order::Order;
use lab_protocol::{
    authorize::Resource,
    wire::{
        delete_groups::{DeleteGroupsRequest, DeleteGroupsResponse},
        describe_groups::{DescribeGroupsRequest, DescribeGroupsResponse, DescribedGroup},
        error::ErrorCode,
        list_groups::{ListGroupsRequest, ListGroupsResponse},
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api};

impl Api for DescribeGroupsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let describe = |group_id: &String| {
            if !broker.may(&reply, Resource::Group(group_id)) {
                let error_code = ErrorCode::GroupAuthorizationFailed.code();
                return DescribedGroup { group_id: group_id.clone(), error_code, ..Default::default() };
            }
            let mut group = broker.groups.describe(&broker.image, reply.version, group_id);
            if self.include_authorized_operations && group.error_code == 0 {
                group.authorized_operations = broker.authorized_operations(&reply, Resource::Group(group_id));
            }
            group
        };
        let mut groups: Vec<DescribedGroup> = self.groups.iter().map(describe).collect();
        // Kafka lists the unauthorized groups first.
        groups.order_by_key(|group| group.error_code != ErrorCode::GroupAuthorizationFailed.code());
        let response = DescribeGroupsResponse { groups, ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for ListGroupsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let mut response: ListGroupsResponse = broker.groups.list(&self);
        // Describe on the cluster permits listing all groups. Otherwise each group is authorized separately.
        let access = broker.access(&reply).quietly();
        if !access.may(Resource::Cluster) {
            response.groups.retain(|group| access.may(Resource::Group(&group.group_id)));
        }
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for DeleteGroupsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        if self.groups_names.is_empty() {
            return broker.conns.respond::<Self>(ctx, &reply, &DeleteGroupsResponse::default());
        }
        let (allowed, denied) =
            self.groups_names.into_iter().partition(|group| broker.may(&reply, Resource::Group(group)));
        broker.groups.delete_allowed_groups(ctx, &broker.image, reply, allowed, denied);
    }
}
