//! The Kafka wire protocol. Read the modules in this order.

// Encoding and decoding. The `Message` derive builds on these modules.
pub mod primitive;

pub mod schema;
pub mod throttle;

pub mod records;

pub mod message;

// Framing: headers, API keys, versions and error codes.
pub mod header;

pub mod api;

pub mod frame;

pub mod error;

// Record batches, which brokers store as received.
pub mod batch;

// Producing, fetching and discovery.
pub mod api_versions;
pub mod delete_records;
pub mod describe_cluster;
pub mod describe_topic_partitions;
pub mod fetch;
pub mod find_coordinator;
pub mod init_producer_id;
pub mod list_offsets;
pub mod metadata;
pub mod offset_for_leader_epoch;
pub mod produce;

// Transactions.
pub mod add_offsets_to_txn;
pub mod add_partitions_to_txn;
pub mod end_txn;
pub mod transaction_records;
pub mod txn_offset_commit;
pub mod write_txn_markers;

// Groups.
pub mod consumer_group_describe;
pub mod consumer_group_heartbeat;
pub mod consumer_group_records;
pub mod consumer_protocol;
pub mod delete_groups;
pub mod describe_groups;
pub mod group_records;
pub mod heartbeat;
pub mod join_group;
pub mod leave_group;
pub mod list_groups;
pub mod offset_commit;
pub mod offset_delete;
pub mod offset_fetch;
pub mod sync_group;

// Share groups.
pub mod alter_share_group_offsets;
pub mod delete_share_group_offsets;
pub mod delete_share_group_state;
pub mod describe_share_group_offsets;
pub mod initialize_share_group_state;
pub mod read_share_group_state;
pub mod read_share_group_state_summary;
pub mod share_acknowledge;
pub mod share_fetch;
pub mod share_group_describe;
pub mod share_group_heartbeat;
pub mod share_group_records;
pub mod share_state_records;
pub mod write_share_group_state;

// Streams groups.
pub mod streams_group_describe;
pub mod streams_group_heartbeat;
pub mod streams_group_records;
pub mod streams_group_topology_description_update;

// Administration.
pub mod alter_configs;
pub mod alter_partition_reassignments;
pub mod alter_replica_log_dirs;
pub mod create_partitions;
pub mod create_topics;
pub mod delete_topics;
pub mod describe_configs;
pub mod describe_log_dirs;
pub mod describe_producers;
pub mod describe_transactions;
pub mod elect_leaders;
pub mod get_telemetry_subscriptions;
pub mod incremental_alter_configs;
pub mod list_config_resources;
pub mod list_partition_reassignments;
pub mod list_transactions;
pub mod push_telemetry;
pub mod unregister_broker;
pub mod unregister_controller;
pub mod update_features;

// Quotas and security.
pub mod alter_client_quotas;
pub mod alter_user_scram_credentials;
pub mod create_acls;
pub mod create_delegation_token;
pub mod delete_acls;
pub mod describe_acls;
pub mod describe_client_quotas;
pub mod describe_delegation_token;
pub mod describe_user_scram_credentials;
pub mod expire_delegation_token;
pub mod renew_delegation_token;
pub mod sasl_authenticate;
pub mod sasl_handshake;

// The quorum.
pub mod add_raft_voter;
pub mod begin_quorum_epoch;
pub mod control_records;
pub mod describe_quorum;
pub mod end_quorum_epoch;
pub mod fetch_snapshot;
pub mod metadata_records;
pub mod remote_log_records;
pub mod remove_raft_voter;
pub mod update_raft_voter;
pub mod vote;

// Brokers and the controller.
pub mod allocate_producer_ids;
pub mod alter_partition;
pub mod assign_replicas_to_dirs;
pub mod broker_heartbeat;
pub mod broker_registration;
pub mod controller_registration;
pub mod envelope;

// Frame annotation for display.
pub mod annotate;
