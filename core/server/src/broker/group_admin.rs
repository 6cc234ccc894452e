//! DescribeGroups, ListGroups and DeleteGroups (`KafkaApis.handleDescribeGroupsRequest` and its siblings).

use lab_protocol::{
    authorize::Resource,
    wire::{
        delete_groups::{DeletableGroupResult, DeleteGroupsRequest, DeleteGroupsResponse},
        describe_groups::{DescribeGroupsRequest, DescribeGroupsResponse, DescribedGroup},
        error::ErrorCode,
        list_groups::{ListGroupsRequest, ListGroupsResponse},
    },
};
use lab_runtime::{reply::Reply, seam::Ctx};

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
        let groups = self.groups.iter().map(describe).collect();
        let response = DescribeGroupsResponse { groups, ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for ListGroupsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let mut response: ListGroupsResponse = broker.groups.list(&self);
        // Describe on the cluster permits listing all groups. Otherwise each group is authorized separately.
        if !broker.may(&reply, Resource::Cluster) {
            response.groups.retain(|group| broker.may(&reply, Resource::Group(&group.group_id)));
        }
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for DeleteGroupsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let denied = self.groups_names.iter().any(|group| !broker.may(&reply, Resource::Group(group)));
        if denied || self.groups_names.is_empty() {
            let error_code = ErrorCode::GroupAuthorizationFailed.code();
            let results =
                self.groups_names.into_iter().map(|group_id| DeletableGroupResult { group_id, error_code }).collect();
            let response = DeleteGroupsResponse { results, ..Default::default() };
            return broker.conns.respond::<Self>(ctx, &reply, &response);
        }
        broker.groups.delete_groups(ctx, &broker.image, reply, self.groups_names);
    }
}
