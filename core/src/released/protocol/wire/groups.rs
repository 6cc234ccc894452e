//! The released names of the messages and records of groups.

pub mod alter_share_group_offsets {
    pub use lab_protocol::wire::alter_share_group_offsets::{
        AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
        AlterShareGroupOffsetsResponse, AlterShareGroupOffsetsResponsePartition, AlterShareGroupOffsetsResponseTopic,
    };
}

pub mod consumer_group_describe {
    pub use lab_protocol::wire::consumer_group_describe::{
        Assignment, ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, DescribedGroup, Member,
        TopicPartitions,
    };
}

pub mod consumer_group_heartbeat {
    pub use lab_protocol::wire::consumer_group_heartbeat::{
        Assignment, ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, LEAVE_EPOCH, STATIC_LEAVE_EPOCH,
        TopicPartitions,
    };
}

pub mod consumer_group_records {
    pub use lab_protocol::wire::consumer_group_records::{
        ClassicMemberMetadata, ClassicProtocol, ConsumerGroupCurrentMemberAssignmentKey,
        ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue,
        ConsumerGroupMetadataKey, ConsumerGroupMetadataValue, ConsumerGroupPartitionMetadataKey,
        ConsumerGroupPartitionMetadataValue, ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue,
        ConsumerGroupTargetAssignmentMemberKey, ConsumerGroupTargetAssignmentMemberValue,
        ConsumerGroupTargetAssignmentMetadataKey, ConsumerGroupTargetAssignmentMetadataValue, PartitionMetadata,
        SCHEMAS, TopicMetadata, TopicPartition, TopicPartitions,
    };
}

pub mod consumer_protocol {
    pub use lab_protocol::wire::consumer_protocol::{
        ConsumerProtocolAssignment, ConsumerProtocolSubscription, TopicPartitions, decode, encode,
    };
}

pub mod delete_groups {
    pub use lab_protocol::wire::delete_groups::{DeletableGroupResult, DeleteGroupsRequest, DeleteGroupsResponse};
}

pub mod delete_share_group_offsets {
    pub use lab_protocol::wire::delete_share_group_offsets::{
        DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequestTopic, DeleteShareGroupOffsetsResponse,
        DeleteShareGroupOffsetsResponseTopic,
    };
}

pub mod delete_share_group_state {
    pub use lab_protocol::wire::delete_share_group_state::{
        DeleteShareGroupStateRequest, DeleteShareGroupStateResponse, DeleteStateData, DeleteStateResult, PartitionData,
        PartitionResult,
    };
}

pub mod describe_groups {
    pub use lab_protocol::wire::describe_groups::{
        DescribeGroupsRequest, DescribeGroupsResponse, DescribedGroup, DescribedGroupMember,
    };
}

pub mod describe_share_group_offsets {
    pub use lab_protocol::wire::describe_share_group_offsets::{
        DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsRequestTopic,
        DescribeShareGroupOffsetsResponse, DescribeShareGroupOffsetsResponseGroup,
        DescribeShareGroupOffsetsResponsePartition, DescribeShareGroupOffsetsResponseTopic,
    };
}

pub mod group_records {
    pub use lab_protocol::wire::group_records::{
        GroupMetadataKey, GroupMetadataValue, MemberMetadata, OffsetCommitKey, OffsetCommitValue, SCHEMAS,
    };
}

pub mod heartbeat {
    pub use lab_protocol::wire::heartbeat::{HeartbeatRequest, HeartbeatResponse};
}

pub mod initialize_share_group_state {
    pub use lab_protocol::wire::initialize_share_group_state::{
        InitializeShareGroupStateRequest, InitializeShareGroupStateResponse, InitializeStateData,
        InitializeStateResult, PartitionData, PartitionResult,
    };
}

pub mod join_group {
    pub use lab_protocol::wire::join_group::{
        JoinGroupRequest, JoinGroupRequestProtocol, JoinGroupResponse, JoinGroupResponseMember,
    };
}

pub mod leave_group {
    pub use lab_protocol::wire::leave_group::{LeaveGroupRequest, LeaveGroupResponse, MemberIdentity, MemberResponse};
}

pub mod list_groups {
    pub use lab_protocol::wire::list_groups::{ListGroupsRequest, ListGroupsResponse, ListedGroup};
}

pub mod offset_commit {
    pub use lab_protocol::wire::offset_commit::{
        OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic, OffsetCommitResponse,
        OffsetCommitResponsePartition, OffsetCommitResponseTopic,
    };
}

pub mod offset_delete {
    pub use lab_protocol::wire::offset_delete::{
        OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic, OffsetDeleteResponse,
        OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
    };
}

pub mod offset_fetch {
    pub use lab_protocol::wire::offset_fetch::{
        OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
        OffsetFetchResponse, OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions,
        OffsetFetchResponseTopic, OffsetFetchResponseTopics,
    };
}

pub mod read_share_group_state {
    pub use lab_protocol::wire::read_share_group_state::{
        PartitionData, PartitionResult, ReadShareGroupStateRequest, ReadShareGroupStateResponse, ReadStateData,
        ReadStateResult, StateBatch,
    };
}

pub mod read_share_group_state_summary {
    pub use lab_protocol::wire::read_share_group_state_summary::{
        PartitionData, PartitionResult, ReadShareGroupStateSummaryRequest, ReadShareGroupStateSummaryResponse,
        ReadStateSummaryData, ReadStateSummaryResult,
    };
}

pub mod share_acknowledge {
    pub use lab_protocol::wire::share_acknowledge::{
        AcknowledgePartition, AcknowledgeTopic, PartitionData, ShareAcknowledgeRequest, ShareAcknowledgeResponse,
        ShareAcknowledgeTopicResponse,
    };
}

pub mod share_fetch {
    pub use lab_protocol::wire::share_fetch::{
        ACCEPT, AcknowledgementBatch, AcquiredRecords, FINAL_EPOCH, FetchPartition, FetchTopic, ForgottenTopic, GAP,
        INITIAL_EPOCH, LeaderIdAndEpoch, NodeEndpoint, PartitionData, RECORD_LIMIT, REJECT, RELEASE, RENEW,
        ShareFetchRequest, ShareFetchResponse, ShareFetchableTopicResponse,
    };
}

pub mod share_group_describe {
    pub use lab_protocol::wire::share_group_describe::{
        Assignment, DescribedGroup, Member, ShareGroupDescribeRequest, ShareGroupDescribeResponse, TopicPartitions,
    };
}

pub mod share_group_heartbeat {
    pub use lab_protocol::wire::share_group_heartbeat::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};
}

pub mod share_group_records {
    pub use lab_protocol::wire::share_group_records::{
        SCHEMAS, ShareGroupCurrentMemberAssignmentKey, ShareGroupCurrentMemberAssignmentValue,
        ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue, ShareGroupMetadataKey, ShareGroupMetadataValue,
        ShareGroupStatePartitionMetadataKey, ShareGroupStatePartitionMetadataValue,
        ShareGroupTargetAssignmentMemberKey, ShareGroupTargetAssignmentMemberValue,
        ShareGroupTargetAssignmentMetadataKey, ShareGroupTargetAssignmentMetadataValue, TopicInfo, TopicPartitions,
        TopicPartitionsInfo,
    };
}

pub mod share_state_records {
    pub use lab_protocol::wire::share_state_records::{
        SCHEMAS, ShareSnapshotKey, ShareSnapshotValue, ShareUpdateKey, ShareUpdateValue,
    };
}

pub mod streams_group_describe {
    pub use lab_protocol::wire::streams_group_describe::{
        Assignment, DescribedGroup, Member, StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, Subtopology,
        Topology, TopologyDescription, TopologyDescriptionGlobalStore, TopologyDescriptionNode,
        TopologyDescriptionSubtopology,
    };
}

pub mod streams_group_heartbeat {
    pub use lab_protocol::wire::streams_group_heartbeat::{
        CopartitionGroup, Endpoint, EndpointToPartitions, KeyValue, Status, StatusCode, StreamsGroupHeartbeatRequest,
        StreamsGroupHeartbeatResponse, Subtopology, TaskIds, TaskOffset, TopicInfo, TopicPartition, Topology,
    };
}

pub mod streams_group_records {
    pub use lab_protocol::wire::streams_group_records::{
        CurrentTaskIds, LastAssignmentConfig, SCHEMAS, StreamsGroupCurrentMemberAssignmentKey,
        StreamsGroupCurrentMemberAssignmentValue, StreamsGroupMemberMetadataKey, StreamsGroupMemberMetadataValue,
        StreamsGroupMetadataKey, StreamsGroupMetadataValue, StreamsGroupTargetAssignmentMemberKey,
        StreamsGroupTargetAssignmentMemberValue, StreamsGroupTargetAssignmentMetadataKey,
        StreamsGroupTargetAssignmentMetadataValue, StreamsGroupTopologyKey, StreamsGroupTopologyValue, Subtopology,
        TopicConfig, TopicInfo,
    };
}

pub mod streams_group_topology_description_update {
    pub use lab_protocol::wire::streams_group_topology_description_update::{
        StreamsGroupTopologyDescriptionUpdateRequest, StreamsGroupTopologyDescriptionUpdateResponse,
        TopologyDescription, TopologyDescriptionGlobalStore, TopologyDescriptionNode, TopologyDescriptionSubtopology,
    };
}

pub mod sync_group {
    pub use lab_protocol::wire::sync_group::{SyncGroupRequest, SyncGroupRequestAssignment, SyncGroupResponse};
}

pub mod write_share_group_state {
    pub use lab_protocol::wire::write_share_group_state::{
        PartitionData, PartitionResult, WriteShareGroupStateRequest, WriteShareGroupStateResponse, WriteStateData,
        WriteStateResult,
    };
}
