//! Kafka's default error messages, used when a server sends an error code without a message
//! (`org.apache.kafka.common.protocol.Errors`).

use lab_protocol::wire::error::ErrorCode::{self, *};

use super::cluster::ToolError;

/// The Kafka errors that the command-line tools can print. Each entry is (error code, Java exception class without the
/// `Exception` suffix, default message).
const ERRORS: &[(ErrorCode, &str, &str)] = &[
    (KafkaStorageError, "KafkaStorage", "Disk error when trying to access log file on the disk."),
    (LogDirNotFound, "LogDirNotFound", "The user-specified log directory is not found in the broker config."),
    (UnknownServerError, "UnknownServer", "The server experienced an unexpected error when processing the request."),
    (
        OffsetOutOfRange,
        "OffsetOutOfRange",
        "The requested offset is not within the range of offsets maintained by the server.",
    ),
    (UnknownTopicOrPartition, "UnknownTopicOrPartition", "This server does not host this topic-partition."),
    (
        LeaderNotAvailable,
        "LeaderNotAvailable",
        "There is no leader for this topic-partition as we are in the middle of a leadership election.",
    ),
    (RequestTimedOut, "Timeout", "The request timed out."),
    (
        MessageTooLarge,
        "RecordTooLarge",
        "The request included a message larger than the max message size the server will accept.",
    ),
    (CoordinatorNotAvailable, "CoordinatorNotAvailable", "The coordinator is not available."),
    (NotCoordinator, "NotCoordinator", "This is not the correct coordinator."),
    (InvalidTopicException, "InvalidTopic", "The request attempted to perform an operation on an invalid topic."),
    (
        NotEnoughReplicas,
        "NotEnoughReplicas",
        "Messages are rejected since there are fewer in-sync replicas than required.",
    ),
    (InvalidGroupId, "InvalidGroupId", "The group id is invalid."),
    (UnknownMemberId, "UnknownMemberId", "The coordinator is not aware of this member."),
    (InvalidRecord, "InvalidRecord", "This record has failed the validation on broker and hence will be rejected."),
    (NonEmptyGroup, "GroupNotEmpty", "The group is not empty."),
    (DuplicateVoter, "DuplicateVoter", "The voter is already part of the set of voters."),
    (VoterNotFound, "VoterNotFound", "The voter is not part of the set of voters."),
    (GroupIdNotFound, "GroupIdNotFound", "The group id does not exist."),
    (
        GroupSubscribedToTopic,
        "GroupSubscribedToTopic",
        "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.",
    ),
    (PreferredLeaderNotAvailable, "PreferredLeaderNotAvailable", "The preferred leader was not available."),
    (EligibleLeadersNotAvailable, "EligibleLeadersNotAvailable", "Eligible topic partition leaders are not available."),
    (ElectionNotNeeded, "ElectionNotNeeded", "Leader election not needed for topic partition."),
    (PolicyViolation, "PolicyViolation", "Request parameters do not satisfy the configured policy."),
    (InvalidConfig, "InvalidConfiguration", "Configuration is invalid."),
    (
        InvalidRequest,
        "InvalidRequest",
        "This most likely occurs because of a request being malformed by the client library or the message was sent to an incompatible broker. See the broker logs for more details.",
    ),
    (UnsupportedVersion, "UnsupportedVersion", "The version of API is not supported."),
    (BrokerIdNotRegistered, "BrokerIdNotRegistered", "No broker with this id is registered."),
    (TopicAuthorizationFailed, "TopicAuthorization", "Topic authorization failed."),
    (GroupAuthorizationFailed, "GroupAuthorization", "Group authorization failed."),
    (ClusterAuthorizationFailed, "ClusterAuthorization", "Cluster authorization failed."),
    (TransactionalIdAuthorizationFailed, "TransactionalIdAuthorization", "Transactional Id authorization failed."),
    (ThrottlingQuotaExceeded, "ThrottlingQuotaExceeded", "The throttling quota has been exceeded."),
    (DuplicateResource, "DuplicateResource", "A request illegally referred to the same resource twice."),
    (ResourceNotFound, "ResourceNotFound", "A request illegally referred to a resource that does not exist."),
    (UnknownTopicId, "UnknownTopicId", "This server does not host this topic ID."),
];

pub(super) fn default_message(code: ErrorCode) -> &'static str {
    ERRORS.iter().find(|row| row.0 == code).map_or(code.message(), |row| row.2)
}

/// Formats an error as Java prints an exception, with the class name and then the message. For example:
/// `org.apache.kafka.common.errors.GroupIdNotFoundException: The group id does not exist.`
pub(super) fn exception(error: &ToolError) -> String {
    let class = ERRORS.iter().find(|row| row.0 == error.code).map_or("Api", |row| row.1);
    format!("org.apache.kafka.common.errors.{class}Exception: {}", error.text)
}
