//! Finds out what a login may do, where a broker would otherwise leave something out or apply only part of a change.

use lab_client::tool::admin::{Destination, Transport};
use lab_protocol::{
    authorize::Operation,
    wire::{
        describe_acls::DescribeAclsRequest,
        describe_groups::DescribeGroupsRequest,
        error::ErrorCode,
        metadata::{MetadataRequest, MetadataResponseTopic},
    },
};

use super::{Connections, kafka_error, metadata_request};
use crate::base::failure::Outcome;

/// The codes of `ResourceType.CLUSTER`, and of `ANY` in the other fields of a filter.
const CLUSTER: i8 = 4;
const ANY: i8 = 1;

/// What ACLs may remove from a listing without an error.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hidden {
    Nothing,
    /// The topics that the login may not describe, also among a group's offsets.
    Topics,
    /// Also the groups that it may not describe, because it may not describe the cluster.
    TopicsAndGroups,
}

impl Hidden {
    pub(crate) fn in_cluster(cluster: &mut Connections) -> Self {
        let request = DescribeAclsRequest {
            resource_type_filter: CLUSTER,
            resource_name_filter: None,
            pattern_type_filter: ANY,
            principal_filter: None,
            host_filter: None,
            operation: ANY,
            permission_type: ANY,
        };

        let response = cluster.request("describeAcls", Destination::Any, &request, |response| response.error_code);
        match response.map(|response| ErrorCode::from_code(response.error_code)) {
            Ok(ErrorCode::SecurityDisabled) => Self::Nothing,
            Ok(ErrorCode::None) => Self::Topics,
            Ok(_) | Err(_) => Self::TopicsAndGroups,
        }
    }
}

/// Whether a response's authorized `operations` lack Read.
pub(crate) fn denies_read(operations: i32) -> bool {
    denies(operations, Operation::Read)
}

/// Whether a response's authorized `operations` lack `operation` (KIP-430). A broker that reports none sends `i32::MIN`.
fn denies(operations: i32, operation: Operation) -> bool {
    operations != i32::MIN && operations & (1 << operation as i8) == 0
}

/// Fails if the login may not commit offsets in one of `topics`. A coordinator would still commit those of the others.
pub(crate) fn check_may_commit(cluster: &mut Connections, topics: &[&str]) -> Outcome {
    match find_denied(cluster, topics, Operation::Read)? {
        Some(topic) => {
            let why = format!("it needs the Read permission on the topic {topic}");
            Err(kafka_error("no offset was reset", ErrorCode::TopicAuthorizationFailed.code(), Some(&why)))
        }
        None => Ok(()),
    }
}

/// Fails if the login may not commit the offsets of `group`.
pub(crate) fn check_may_reset(cluster: &mut Connections, group: &str, coordinator: i32) -> Outcome {
    let request =
        |version| DescribeGroupsRequest { groups: vec![group.into()], include_authorized_operations: version >= 3 };
    let to = Destination::Broker(coordinator);

    // Later versions respond with an error, and without the operations, if the group is not a classic one (KIP-1043).
    let described = cluster.request_with(5, "describeGroups", to, request, |_| 0)?;
    if described.groups.iter().any(|it| it.error_code == 0 && denies_read(it.authorized_operations)) {
        let why = format!("it needs the Read permission on the group {group}");
        return Err(kafka_error("no offset was reset", ErrorCode::GroupAuthorizationFailed.code(), Some(&why)));
    }
    Ok(())
}

/// Returns the first of `topics` on which the login may not perform `operation`.
pub(crate) fn find_denied(cluster: &mut Connections, topics: &[&str], operation: Operation) -> Outcome<Option<String>> {
    let request = |version| MetadataRequest {
        include_topic_authorized_operations: version >= 8,
        ..metadata_request(Some(topics))
    };
    let is_denied = |topic: &MetadataResponseTopic| {
        topic.error_code == ErrorCode::TopicAuthorizationFailed.code()
            || topic.error_code == 0 && denies(topic.topic_authorized_operations, operation)
    };

    let described = cluster.request_with(i16::MAX, "describeTopics", Destination::Any, request, |_| 0)?;
    Ok(described.topics.into_iter().find(is_denied).map(|topic| topic.name.unwrap_or_default()))
}
