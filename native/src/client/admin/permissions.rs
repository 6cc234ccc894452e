//! Finds out what a login may do, where a broker would otherwise leave something out or apply only part of a change.

use lab_client::tool::admin::{Destination, Transport};
use lab_protocol::{
    authorize::Operation,
    wire::{describe_acls::DescribeAclsRequest, error::ErrorCode, metadata::MetadataRequest},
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

/// Whether a response's authorized `operations` lack Read (KIP-430). A broker that reports none sends `i32::MIN`.
pub(crate) fn denies_read(operations: i32) -> bool {
    operations != i32::MIN && operations & (1 << Operation::Read as i8) == 0
}

/// Fails if the login may not commit offsets in one of `topics`. A coordinator would still commit those of the others.
pub(crate) fn check_may_commit(cluster: &mut Connections, topics: &[&str]) -> Outcome {
    let request = |version| MetadataRequest {
        include_topic_authorized_operations: version >= 8,
        ..metadata_request(Some(topics))
    };
    let denied = ErrorCode::TopicAuthorizationFailed.code();

    for topic in cluster.request_with(i16::MAX, "describeTopics", Destination::Any, request, |_| 0)?.topics {
        if topic.error_code == denied || topic.error_code == 0 && denies_read(topic.topic_authorized_operations) {
            let why = format!("it needs the Read permission on the topic {}", topic.name.unwrap_or_default());
            return Err(kafka_error("no offset was reset", denied, Some(&why)));
        }
    }
    Ok(())
}
