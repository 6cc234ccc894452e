//! Authorization (KIP-11). A handler names the resource it is about to access, and this module maps each API to the
//! operation that `KafkaApis` and `ControllerApis` require. The ACLs that grant operations are in [`crate::acl`].

use serde::{Deserialize, Serialize};

use crate::wire::{api::ApiKey, error::ErrorCode};

/// An operation on a resource, with Kafka's names and codes (`AclOperation`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum Operation {
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
}

/// The type of resource to which an ACL applies (Kafka: `ResourceType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResourceType {
    Topic,
    Group,
    Cluster,
    TransactionalId,
}

/// An ACL that allows `principal` every operation on all resources of one type. It belongs to a node's fixed
/// configuration, for tests. The ACLs that clients create are [`crate::acl::AclBinding`]s.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Acl {
    /// The principal to which the ACL grants access, such as `User:alice`.
    pub principal: String,
    pub resource_type: ResourceType,
}

/// The resource on which a request needs permission, such as a topic, a group or the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    Cluster,
    Topic(&'a str),
    /// Any topic. An authorization check on it succeeds if the principal has access to at least one topic
    /// (`Authorizer.authorizeByResourceType`).
    SomeTopic,
    Group(&'a str),
    TransactionalId(&'a str),
}

impl Resource<'_> {
    const fn resource_type(self) -> ResourceType {
        match self {
            Self::Cluster => ResourceType::Cluster,
            Self::Topic(_) | Self::SomeTopic => ResourceType::Topic,
            Self::Group(_) => ResourceType::Group,
            Self::TransactionalId(_) => ResourceType::TransactionalId,
        }
    }

    /// The error returned when access to this resource is denied.
    pub fn denied(self) -> ErrorCode {
        match self {
            Self::Cluster => ErrorCode::ClusterAuthorizationFailed,
            Self::Topic(_) | Self::SomeTopic => ErrorCode::TopicAuthorizationFailed,
            Self::Group(_) => ErrorCode::GroupAuthorizationFailed,
            Self::TransactionalId(_) => ErrorCode::TransactionalIdAuthorizationFailed,
        }
    }

    /// The operations that this type of resource supports (`AclEntry.supportedOperations`).
    pub fn operations(self) -> &'static [Operation] {
        use Operation::{
            Alter, AlterConfigs, ClusterAction, Create, Delete, Describe, DescribeConfigs, IdempotentWrite, Read, Write,
        };
        match self {
            Self::Cluster => &[Create, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite, Alter, Describe],
            Self::Topic(_) | Self::SomeTopic => {
                &[Read, Write, Create, Describe, Delete, Alter, DescribeConfigs, AlterConfigs]
            }
            Self::Group(_) => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::TransactionalId(_) => &[Describe, Write],
        }
    }
}

/// Whether `principal` is authorized to call `api` on `resource`. If `acls` is `None`, there is no authorizer and
/// everything is allowed.
///
/// # Panics
/// Panics if `api` has no authorization check for this type of resource, such as Produce for a group.
pub fn may(acls: Option<&[Acl]>, principal: &str, api: ApiKey, resource: Resource<'_>) -> bool {
    let operation = operation(api, resource).unwrap_or_else(|| panic!("{api:?} does not apply to {resource:?}"));
    is_allowed(acls, principal, operation, resource)
}

/// Whether one of `acls` grants `principal` access to `resource` (`Authorizer.authorize`). Only the resource's type is
/// compared, because each ACL allows every operation on all resources of one type. If `acls` is `None`, there is no
/// authorizer and everything is allowed.
pub fn is_allowed(acls: Option<&[Acl]>, principal: &str, _operation: Operation, resource: Resource<'_>) -> bool {
    let matches = |acl: &Acl| acl.principal == principal && acl.resource_type == resource.resource_type();
    acls.is_none_or(|acls| acls.iter().any(matches))
}

/// Returns the ACL operation that a principal needs on `resource` to call `api`, such as `Write` on a topic for
/// Produce. Returns `None` if the API does not check this type of resource.
#[expect(clippy::too_many_lines, reason = "one flat table of resources and APIs")]
pub fn operation(api: ApiKey, resource: Resource<'_>) -> Option<Operation> {
    use ApiKey as Api;
    use Operation::{
        Alter, AlterConfigs, ClusterAction, Create, Delete, Describe, DescribeConfigs, IdempotentWrite, Read, Write,
    };
    let operation = match resource {
        Resource::Cluster => match api {
            // Requests between nodes.
            Api::Fetch
            | Api::OffsetForLeaderEpoch
            | Api::Vote
            | Api::BeginQuorumEpoch
            | Api::EndQuorumEpoch
            | Api::FetchSnapshot
            | Api::UpdateRaftVoter
            | Api::Envelope
            | Api::BrokerRegistration
            | Api::BrokerHeartbeat
            | Api::ControllerRegistration
            | Api::FindCoordinator
            | Api::AlterPartition
            | Api::AddPartitionsToTxn
            | Api::WriteTxnMarkers
            | Api::InitializeShareGroupState
            | Api::ReadShareGroupState
            | Api::WriteShareGroupState
            | Api::DeleteShareGroupState
            | Api::ReadShareGroupStateSummary
            | Api::AssignReplicasToDirs
            | Api::AllocateProducerIds => ClusterAction,
            Api::CreateTopics => Create,
            Api::DeleteTopics => Delete,
            Api::InitProducerId => IdempotentWrite,
            Api::ListGroups
            | Api::DescribeAcls
            | Api::DescribeLogDirs
            | Api::DescribeQuorum
            | Api::DescribeUserScramCredentials
            | Api::ListPartitionReassignments => Describe,
            Api::CreateAcls
            | Api::DeleteAcls
            | Api::AlterReplicaLogDirs
            | Api::ElectLeaders
            | Api::AlterPartitionReassignments
            | Api::AlterUserScramCredentials
            | Api::UpdateFeatures
            | Api::UnregisterBroker
            | Api::UnregisterController
            | Api::AddRaftVoter
            | Api::RemoveRaftVoter => Alter,
            Api::DescribeConfigs | Api::ListConfigResources | Api::DescribeClientQuotas => DescribeConfigs,
            Api::AlterConfigs | Api::IncrementalAlterConfigs | Api::AlterClientQuotas => AlterConfigs,
            _ => return None,
        },
        Resource::Topic(_) => match api {
            Api::Fetch
            | Api::OffsetCommit
            | Api::TxnOffsetCommit
            | Api::OffsetDelete
            | Api::DescribeProducers
            | Api::ShareFetch
            | Api::ShareAcknowledge
            | Api::AlterShareGroupOffsets
            | Api::DeleteShareGroupOffsets => Read,
            Api::Produce | Api::AddPartitionsToTxn => Write,
            Api::CreateTopics => Create,
            Api::DeleteTopics | Api::DeleteRecords => Delete,
            Api::CreatePartitions => Alter,
            Api::Metadata
            | Api::ListOffsets
            | Api::OffsetFetch
            | Api::OffsetForLeaderEpoch
            | Api::DescribeTransactions
            | Api::ConsumerGroupHeartbeat
            | Api::ConsumerGroupDescribe
            | Api::ShareGroupHeartbeat
            | Api::ShareGroupDescribe
            | Api::StreamsGroupHeartbeat
            | Api::StreamsGroupDescribe
            | Api::DescribeShareGroupOffsets
            | Api::DescribeTopicPartitions => Describe,
            Api::DescribeConfigs => DescribeConfigs,
            Api::AlterConfigs | Api::IncrementalAlterConfigs => AlterConfigs,
            _ => return None,
        },
        // Write access to any topic permits idempotent writes.
        Resource::SomeTopic if api == Api::InitProducerId => Write,
        Resource::SomeTopic => return None,
        Resource::Group(_) => match api {
            Api::JoinGroup
            | Api::SyncGroup
            | Api::Heartbeat
            | Api::LeaveGroup
            | Api::OffsetCommit
            | Api::AddOffsetsToTxn
            | Api::TxnOffsetCommit
            | Api::ConsumerGroupHeartbeat
            | Api::StreamsGroupHeartbeat
            | Api::StreamsGroupTopologyDescriptionUpdate
            | Api::ShareGroupHeartbeat
            | Api::ShareFetch
            | Api::ShareAcknowledge
            | Api::AlterShareGroupOffsets => Read,
            Api::DeleteGroups | Api::OffsetDelete | Api::DeleteShareGroupOffsets => Delete,
            Api::FindCoordinator
            | Api::OffsetFetch
            | Api::ConsumerGroupDescribe
            | Api::ShareGroupDescribe
            | Api::DescribeShareGroupOffsets
            | Api::StreamsGroupDescribe
            | Api::DescribeGroups
            | Api::ListGroups => Describe,
            Api::DescribeConfigs => DescribeConfigs,
            Api::AlterConfigs | Api::IncrementalAlterConfigs => AlterConfigs,
            _ => return None,
        },
        Resource::TransactionalId(_) => match api {
            Api::Produce
            | Api::InitProducerId
            | Api::AddPartitionsToTxn
            | Api::AddOffsetsToTxn
            | Api::EndTxn
            | Api::TxnOffsetCommit => Write,
            Api::FindCoordinator | Api::DescribeTransactions | Api::ListTransactions => Describe,
            _ => return None,
        },
    };
    Some(operation)
}

#[cfg(test)]
mod tests {
    use lab_common::id::Listener;

    use super::*;

    /// The APIs that Kafka serves without an ACL check. For example, the SASL APIs run before the client is
    /// authenticated, and the delegation token APIs check the token's owner instead.
    const FREE: &[ApiKey] = &[
        ApiKey::ApiVersions,
        ApiKey::SaslHandshake,
        ApiKey::SaslAuthenticate,
        ApiKey::CreateDelegationToken,
        ApiKey::RenewDelegationToken,
        ApiKey::ExpireDelegationToken,
        ApiKey::DescribeDelegationToken,
        ApiKey::DescribeCluster,
        ApiKey::GetTelemetrySubscriptions,
        ApiKey::PushTelemetry,
    ];

    #[test]
    fn every_api_that_is_served_demands_something_or_is_free() {
        let of_each = [
            Resource::Cluster,
            Resource::Topic("t"),
            Resource::SomeTopic,
            Resource::Group("g"),
            Resource::TransactionalId("x"),
        ];
        for &api in ApiKey::ALL {
            let is_served = [Listener::Broker, Listener::Controller].iter().any(|&l| api.served(l).is_some());
            let demands = of_each.iter().any(|&resource| operation(api, resource).is_some());
            assert_eq!(is_served && !demands, FREE.contains(&api), "{api:?}");
        }
    }
}
