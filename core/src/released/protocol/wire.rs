//! The released names of the wire protocol.

mod groups;

pub use self::groups::*;

pub mod add_offsets_to_txn {
    pub use lab_protocol::wire::add_offsets_to_txn::{AddOffsetsToTxnRequest, AddOffsetsToTxnResponse};
}

pub mod add_partitions_to_txn {
    pub use lab_protocol::wire::add_partitions_to_txn::{
        AddPartitionsToTxnPartitionResult, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse,
        AddPartitionsToTxnResult, AddPartitionsToTxnTopic, AddPartitionsToTxnTopicResult,
        AddPartitionsToTxnTransaction,
    };
}

pub mod add_raft_voter {
    pub use lab_protocol::wire::add_raft_voter::{AddRaftVoterRequest, AddRaftVoterResponse, Listener};
}

pub mod allocate_producer_ids {
    pub use lab_protocol::wire::allocate_producer_ids::{AllocateProducerIdsRequest, AllocateProducerIdsResponse};
}

pub mod alter_client_quotas {
    pub use lab_protocol::wire::alter_client_quotas::{
        AlterClientQuotasRequest, AlterClientQuotasResponse, EntityData, EntryData, OpData, ResponseEntityData,
        ResponseEntryData,
    };
}

pub mod alter_configs {
    pub use lab_protocol::wire::alter_configs::{
        AlterConfigsRequest, AlterConfigsResource, AlterConfigsResourceResponse, AlterConfigsResponse, AlterableConfig,
    };
}

pub mod alter_partition {
    pub use lab_protocol::wire::alter_partition::{
        AlterPartitionRequest, AlterPartitionResponse, BrokerState, PartitionData, ResponsePartitionData,
        ResponseTopicData, TopicData,
    };
}

pub mod alter_partition_reassignments {
    pub use lab_protocol::wire::alter_partition_reassignments::{
        AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, ReassignablePartition,
        ReassignablePartitionResponse, ReassignableTopic, ReassignableTopicResponse,
    };
}

pub mod alter_replica_log_dirs {
    pub use lab_protocol::wire::alter_replica_log_dirs::{
        AlterReplicaLogDir, AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopic, AlterReplicaLogDirTopicResult,
        AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse,
    };
}

pub mod alter_user_scram_credentials {
    pub use lab_protocol::wire::alter_user_scram_credentials::{
        AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, AlterUserScramCredentialsResult,
        ScramCredentialDeletion, ScramCredentialUpsertion,
    };
}

pub mod annotate {
    pub use lab_protocol::wire::annotate::{FrameKind, Note, annotate, annotate_batches, annotate_message};

    #[deprecated(since = "0.3.0", note = "renamed to `FrameKind`")]
    pub use lab_protocol::wire::annotate::FrameKind as What;
}

pub mod api {
    pub use lab_protocol::wire::api::{ApiKey, Request};
}

pub mod api_versions {
    pub use lab_protocol::wire::api_versions::{
        ApiVersion, ApiVersionsRequest, ApiVersionsResponse, FinalizedFeatureKey, SupportedFeatureKey,
    };
}

pub mod assign_replicas_to_dirs {
    pub use lab_protocol::wire::assign_replicas_to_dirs::{
        AssignReplicasToDirsRequest, AssignReplicasToDirsResponse, DirectoryData, PartitionData, ResponseDirectoryData,
        ResponsePartitionData, ResponseTopicData, TopicData,
    };
}

pub mod batch {
    pub use lab_protocol::wire::batch::{
        Batch, BatchBuilder, BatchError, BatchHeader, Batches, BorrowedRecord, Codec, Compression, ControlType,
        DEFAULT_DECOMPRESSED_LIMIT, EndMarker, HEADER_LEN, LOG_OVERHEAD, MAGIC, NO_PRODUCER_EPOCH, NO_PRODUCER_ID,
        NO_SEQUENCE, NO_TIMESTAMP, PartialRecord, Record, RecordHeader, RecordStream, Records, RetainedRecord, batches,
        control_batch, emptied, retained,
    };

    pub use crate::deprecated::batch::{stamp, validate_client_batch, validate_records};
    #[deprecated(since = "0.3.0", note = "renamed to `RetainedRecord`")]
    pub use lab_protocol::wire::batch::RetainedRecord as Kept;
}

pub mod begin_quorum_epoch {
    pub use lab_protocol::wire::begin_quorum_epoch::{
        BeginQuorumEpochRequest, BeginQuorumEpochResponse, LeaderEndpoint, NodeEndpoint, PartitionData,
        ResponsePartitionData, ResponseTopicData, TopicData,
    };
}

pub mod broker_heartbeat {
    pub use lab_protocol::wire::broker_heartbeat::{BrokerHeartbeatRequest, BrokerHeartbeatResponse};
}

pub mod broker_registration {
    pub use lab_protocol::wire::broker_registration::{
        BrokerRegistrationRequest, BrokerRegistrationResponse, Feature, Listener,
    };
}

pub mod control_records {
    pub use lab_protocol::wire::control_records::{
        Endpoint, KRaftVersionFeature, KRaftVersionRecord, LeaderChangeMessage, SnapshotFooterRecord,
        SnapshotHeaderRecord, Voter, VotersRecord, VotersRecordVoter, by_type,
    };
}

pub mod controller_registration {
    pub use lab_protocol::wire::controller_registration::{
        ControllerRegistrationRequest, ControllerRegistrationResponse, Feature, Listener,
    };
}

pub mod create_acls {
    pub use lab_protocol::wire::create_acls::{AclCreation, AclCreationResult, CreateAclsRequest, CreateAclsResponse};
}

pub mod create_delegation_token {
    pub use lab_protocol::wire::create_delegation_token::{
        CreatableRenewers, CreateDelegationTokenRequest, CreateDelegationTokenResponse,
    };
}

pub mod create_partitions {
    pub use lab_protocol::wire::create_partitions::{
        CreatePartitionsAssignment, CreatePartitionsRequest, CreatePartitionsResponse, CreatePartitionsTopic,
        CreatePartitionsTopicResult,
    };
}

pub mod create_topics {
    pub use lab_protocol::wire::create_topics::{
        CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreatableTopicConfigs, CreatableTopicResult,
        CreateTopicsRequest, CreateTopicsResponse,
    };
}

pub mod delete_acls {
    pub use lab_protocol::wire::delete_acls::{
        DeleteAclsFilter, DeleteAclsFilterResult, DeleteAclsMatchingAcl, DeleteAclsRequest, DeleteAclsResponse,
    };
}

pub mod delete_records {
    pub use lab_protocol::wire::delete_records::{
        DeleteRecordsPartition, DeleteRecordsPartitionResult, DeleteRecordsRequest, DeleteRecordsResponse,
        DeleteRecordsTopic, DeleteRecordsTopicResult,
    };
}

pub mod delete_topics {
    pub use lab_protocol::wire::delete_topics::{
        DeletableTopicResult, DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
    };
}

pub mod describe_acls {
    pub use lab_protocol::wire::describe_acls::{
        AclDescription, DescribeAclsRequest, DescribeAclsResource, DescribeAclsResponse,
    };
}

pub mod describe_client_quotas {
    pub use lab_protocol::wire::describe_client_quotas::{
        ComponentData, DescribeClientQuotasRequest, DescribeClientQuotasResponse, EntityData, EntryData, ValueData,
    };
}

pub mod describe_cluster {
    pub use lab_protocol::wire::describe_cluster::{
        DescribeClusterBroker, DescribeClusterRequest, DescribeClusterResponse,
    };
}

pub mod describe_configs {
    pub use lab_protocol::wire::describe_configs::{
        DescribeConfigsRequest, DescribeConfigsResource, DescribeConfigsResourceResult, DescribeConfigsResponse,
        DescribeConfigsResult, DescribeConfigsSynonym,
    };
}

pub mod describe_delegation_token {
    pub use lab_protocol::wire::describe_delegation_token::{
        DescribeDelegationTokenOwner, DescribeDelegationTokenRequest, DescribeDelegationTokenResponse,
        DescribedDelegationToken, DescribedDelegationTokenRenewer,
    };
}

pub mod describe_log_dirs {
    pub use lab_protocol::wire::describe_log_dirs::{
        DescribableLogDirTopic, DescribeLogDirsPartition, DescribeLogDirsRequest, DescribeLogDirsResponse,
        DescribeLogDirsResult, DescribeLogDirsTopic,
    };
}

pub mod describe_producers {
    pub use lab_protocol::wire::describe_producers::{
        DescribeProducersRequest, DescribeProducersResponse, PartitionResponse, ProducerState, TopicRequest,
        TopicResponse,
    };
}

pub mod describe_quorum {
    pub use lab_protocol::wire::describe_quorum::{
        DescribeQuorumRequest, DescribeQuorumResponse, Listener, Node, PartitionData, ReplicaState,
        ResponsePartitionData, ResponseTopicData, TopicData,
    };
}

pub mod describe_topic_partitions {
    pub use lab_protocol::wire::describe_topic_partitions::{
        Cursor, DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse,
        DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic, TopicRequest,
    };
}

pub mod describe_transactions {
    pub use lab_protocol::wire::describe_transactions::{
        DescribeTransactionsRequest, DescribeTransactionsResponse, TopicData, TransactionState,
    };
}

pub mod describe_user_scram_credentials {
    pub use lab_protocol::wire::describe_user_scram_credentials::{
        CredentialInfo, DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
        DescribeUserScramCredentialsResult, UserName,
    };
}

pub mod elect_leaders {
    pub use lab_protocol::wire::elect_leaders::{
        ElectLeadersRequest, ElectLeadersResponse, PartitionResult, ReplicaElectionResult, TopicPartitions,
    };
}

pub mod end_quorum_epoch {
    pub use lab_protocol::wire::end_quorum_epoch::{
        EndQuorumEpochRequest, EndQuorumEpochResponse, LeaderEndpoint, NodeEndpoint, PartitionData, ReplicaInfo,
        ResponsePartitionData, ResponseTopicData, TopicData,
    };
}

pub mod end_txn {
    pub use lab_protocol::wire::end_txn::{EndTxnRequest, EndTxnResponse};
}

pub mod envelope {
    pub use lab_protocol::wire::envelope::{EnvelopeRequest, EnvelopeResponse};
}

pub mod error {
    pub use lab_protocol::wire::error::ErrorCode;
}

pub mod expire_delegation_token {
    pub use lab_protocol::wire::expire_delegation_token::{
        ExpireDelegationTokenRequest, ExpireDelegationTokenResponse,
    };
}

pub mod fetch {
    pub use lab_protocol::wire::fetch::{
        AbortedTransaction, EpochEndOffset, FetchPartition, FetchRequest, FetchResponse, FetchTopic,
        FetchableTopicResponse, ForgottenTopic, LeaderIdAndEpoch, NodeEndpoint, PartitionData, ReplicaState,
        SnapshotId,
    };
}

pub mod fetch_snapshot {
    pub use lab_protocol::wire::fetch_snapshot::{
        FetchSnapshotRequest, FetchSnapshotResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionSnapshot,
        ResponsePartitionSnapshot, ResponseTopicSnapshot, SnapshotId, TopicSnapshot,
    };
}

pub mod find_coordinator {
    pub use lab_protocol::wire::find_coordinator::{
        Coordinator, FindCoordinatorRequest, FindCoordinatorResponse, GROUP, SHARE, TRANSACTION,
    };
}

pub mod frame {
    pub use lab_protocol::wire::frame::{
        FrameError, RequestHead, decode_body, encode_error_text, parse_request, parse_response, peek_correlation_id,
        request_parts, response_parts, try_request_parts,
    };
}

pub mod get_telemetry_subscriptions {
    pub use lab_protocol::wire::get_telemetry_subscriptions::{
        GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse,
    };
}

pub mod header {
    pub use lab_protocol::wire::header::{RequestHeader, ResponseHeader};
}

pub mod incremental_alter_configs {
    pub use lab_protocol::wire::incremental_alter_configs::{
        AlterConfigsResource, AlterConfigsResourceResponse, AlterableConfig, IncrementalAlterConfigsRequest,
        IncrementalAlterConfigsResponse,
    };
}

pub mod init_producer_id {
    pub use lab_protocol::wire::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
}

pub mod list_config_resources {
    pub use lab_protocol::wire::list_config_resources::{
        ConfigResource, ListConfigResourcesRequest, ListConfigResourcesResponse,
    };
}

pub mod list_offsets {
    pub use lab_protocol::wire::list_offsets::{
        ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
        ListOffsetsTopicResponse,
    };
}

pub mod list_partition_reassignments {
    pub use lab_protocol::wire::list_partition_reassignments::{
        ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, ListPartitionReassignmentsTopics,
        OngoingPartitionReassignment, OngoingTopicReassignment,
    };
}

pub mod list_transactions {
    pub use lab_protocol::wire::list_transactions::{
        ListTransactionsRequest, ListTransactionsResponse, TransactionState,
    };
}

pub mod message {
    pub use lab_protocol::wire::message::Message;
}

pub mod metadata {
    pub use lab_protocol::wire::metadata::{
        MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker, MetadataResponsePartition,
        MetadataResponseTopic,
    };
}

pub mod metadata_records {
    pub use lab_protocol::wire::metadata_records::{
        AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, BrokerEndpoint, BrokerFeature,
        BrokerRegistrationChangeRecord, ClearElrRecord, ClientQuotaRecord, ConfigRecord, ControllerEndpoint,
        ControllerFeature, EndTransactionRecord, EntityData, FeatureLevelRecord, FenceBrokerRecord, NoOpRecord,
        PartitionChangeRecord, PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord, RegisterControllerRecord,
        RemoveAccessControlEntryRecord, RemoveTopicRecord, RemoveUserScramCredentialRecord, SCHEMAS, TopicRecord,
        UnfenceBrokerRecord, UnregisterBrokerRecord, UnregisterControllerRecord, UserScramCredentialRecord, schema,
    };
}

pub mod offset_for_leader_epoch {
    pub use lab_protocol::wire::offset_for_leader_epoch::{
        EpochEndOffset, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, OffsetForLeaderPartition,
        OffsetForLeaderTopic, OffsetForLeaderTopicResult,
    };
}

pub mod primitive {
    pub use lab_protocol::wire::primitive::{
        DecodeError, EncodeError, Format, Nullable, Reader, TagMark, Value, Writer, read_nullable_struct,
        write_nullable_struct,
    };
}

pub mod produce {
    pub use lab_protocol::wire::produce::{
        BatchIndexAndErrorMessage, LeaderIdAndEpoch, NodeEndpoint, PartitionProduceData, PartitionProduceResponse,
        ProduceRequest, ProduceResponse, TopicProduceData, TopicProduceResponse,
    };
}

pub mod push_telemetry {
    pub use lab_protocol::wire::push_telemetry::{PushTelemetryRequest, PushTelemetryResponse};
}

pub mod records {
    pub use lab_protocol::wire::records::Records;
}

pub mod remote_log_records {
    pub use lab_protocol::wire::remote_log_records::{
        RemoteLogSegmentIdEntry, RemoteLogSegmentMetadataRecord, RemoteLogSegmentMetadataUpdateRecord,
        SegmentLeaderEpochEntry, TopicIdPartitionEntry,
    };
}

pub mod remove_raft_voter {
    pub use lab_protocol::wire::remove_raft_voter::{RemoveRaftVoterRequest, RemoveRaftVoterResponse};
}

pub mod renew_delegation_token {
    pub use lab_protocol::wire::renew_delegation_token::{RenewDelegationTokenRequest, RenewDelegationTokenResponse};
}

pub mod sasl_authenticate {
    pub use lab_protocol::wire::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
}

pub mod sasl_handshake {
    pub use lab_protocol::wire::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
}

pub mod schema {
    pub use lab_protocol::wire::schema::{Field, Kind, Schema, Versions};
}

pub mod throttle {
    pub use lab_protocol::wire::throttle::{throttle_time_ms, with_throttle_time_ms};
}

pub mod transaction_records {
    pub use lab_protocol::wire::transaction_records::{
        PartitionsSchema, SCHEMAS, TransactionLogKey, TransactionLogValue,
    };
}

pub mod txn_offset_commit {
    pub use lab_protocol::wire::txn_offset_commit::{
        TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic, TxnOffsetCommitResponse,
        TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
    };
}

pub mod unregister_broker {
    pub use lab_protocol::wire::unregister_broker::{UnregisterBrokerRequest, UnregisterBrokerResponse};
}

pub mod unregister_controller {
    pub use lab_protocol::wire::unregister_controller::{UnregisterControllerRequest, UnregisterControllerResponse};
}

pub mod update_features {
    pub use lab_protocol::wire::update_features::{
        FeatureUpdateKey, UpdatableFeatureResult, UpdateFeaturesRequest, UpdateFeaturesResponse,
    };
}

pub mod update_raft_voter {
    pub use lab_protocol::wire::update_raft_voter::{
        CurrentLeader, KRaftVersionFeature, Listener, UpdateRaftVoterRequest, UpdateRaftVoterResponse,
    };
}

pub mod vote {
    pub use lab_protocol::wire::vote::{
        NodeEndpoint, PartitionData, ResponsePartitionData, ResponseTopicData, TopicData, VoteRequest, VoteResponse,
    };
}

pub mod write_txn_markers {
    pub use lab_protocol::wire::write_txn_markers::{
        WritableTxnMarker, WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopic,
        WritableTxnMarkerTopicResult, WriteTxnMarkersRequest, WriteTxnMarkersResponse,
    };
}
