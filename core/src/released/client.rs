//! The released names of `lab-client`.

pub mod client {
    pub use lab_client::client::{
        APPLICATION_SETTINGS, AcknowledgeType, Acks, Admin, AdminConfig, Application, ApplicationConfig,
        CONSUMER_SETTINGS, Client, ClientConfig, Consumer, ConsumerConfig, Delivery, Edge, FetchedRecord,
        GroupProtocol, Mirror, MirrorConfig, OffsetCommitCounts, OffsetCommits, PRODUCER_SETTINGS, Partitioner,
        PollingConfig, Producer, ProducerConfig, Record, RecordFilter, Results, SECURITY_SETTINGS, SendError,
        ShareConfig, ShareConsumer, ShareRecord, SyncStore, SyncWriter, TOPOLOGY_SETTINGS, Topology, TopologyConfig,
        client_settings, event_id, exception_name, is_secret_setting, murmur2, partition_for_key, source_of,
    };

    pub use crate::deprecated::{ConsumerCommand, OffsetReset};
}

pub mod external {
    pub use lab_client::external::{
        Compatibility, External, ExternalConfig, TableSpec, Unique, describe, endpoint, service_endpoint, summarize,
    };
}

pub mod tool {
    pub use lab_client::tool::{
        ClientRole, ConsumeCommand, ConsumeEvent, ConsumeOptions, END_OF_INPUT, Ending, Host, INTERRUPT, Line,
        LineSplitter, Out, Parsed, Polled, ProduceCommand, Stream, Tool, ToolConfig, catalog, complete, is_inspection,
        is_storage_tool, is_tool, is_tool_name, tool_of,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `is_inspection`")]
    pub use lab_client::tool::is_inspection as only_looks;

    #[deprecated(since = "0.5.0", note = "renamed to `is_inspection`; a command's text does not show what it sends")]
    pub fn is_read_only(line: &str) -> bool {
        is_inspection(line)
    }

    pub mod admin {
        pub use lab_client::tool::admin::{
            API_TIMEOUT_MS, AdminError, AdminResult, BROKER, CommittedOffset, CommittedOffsets, DEFAULT_CONFIG,
            Destination, EARLIEST, GroupDescription, LATEST, Leaders, Member, MemberProgress, OFFSETS_BY_NAME, Offsets,
            OffsetsFile, OnPartitionError, PartitionOffsets, Quorum, ResetTarget, ShareOffset, ShareOffsets, TOPIC,
            Transport, alter_configs, alter_share_offsets, commit_offsets, committed_offsets, create_topic,
            delete_group, delete_records, delete_share_offsets, delete_topic, describe_configs, describe_group,
            describe_quorum, describe_share_group, describe_topics, find_coordinator, is_transient, leaders,
            list_groups, list_offsets, list_topics, plan_reset, share_offsets, share_offsets_in,
            with_group_coordinator,
        };
    }

    pub mod format {
        pub use lab_client::tool::format::{Table, group_not_found, no_active_members, partition_line};
    }
}
