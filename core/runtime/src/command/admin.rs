//! Admin operations on a running cluster, each sent as the same request that Kafka's tools use.

use bytes::Bytes;
use lab_common::id::TopicPartition;
use lab_protocol::wire::{
    alter_partition_reassignments::{AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic},
    alter_replica_log_dirs::{AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest},
    api::Request,
    create_partitions::{CreatePartitionsRequest, CreatePartitionsTopic},
    delete_records::{DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic},
    delete_topics::{DeleteTopicState, DeleteTopicsRequest},
    elect_leaders::{ElectLeadersRequest, TopicPartitions},
    frame,
    incremental_alter_configs::{AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest},
    records::Records,
};
use serde::{Deserialize, Serialize};

const TIMEOUT_MS: i32 = 30_000;

// The codes of `ConfigResource.Type`.
const TOPIC_RESOURCE: i8 = 2;
const GROUP_RESOURCE: i8 = 32;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AdminCommand {
    DeleteTopic {
        topic: String,
    },
    /// Increases a topic's partition count.
    Grow {
        topic: String,
        partitions: i32,
    },
    /// Sets a topic config.
    Config {
        topic: String,
        key: String,
        value: String,
    },
    /// Sets a group config, such as `share.auto.offset.reset`. The group need not exist.
    GroupConfig {
        group: String,
        key: String,
        value: String,
    },
    /// Deletes the partition's records whose offsets are below `before`.
    DeleteRecords {
        partition: TopicPartition,
        before: i64,
    },
    /// Reassigns a partition to these replicas, with the preferred leader first.
    Reassign {
        partition: TopicPartition,
        replicas: Vec<i32>,
    },
    /// Makes the partition's preferred replica its leader, by sending an ElectLeaders request.
    Elect {
        partition: TopicPartition,
    },
}

impl AdminCommand {
    /// Formats the command as the tokens that [`Self::parse`] accepts: `["grow", "orders", "6"]`.
    pub fn words(&self) -> Vec<String> {
        match self {
            Self::DeleteTopic { topic } => vec!["delete-topic".into(), topic.clone()],
            Self::Grow { topic, partitions } => vec!["grow".into(), topic.clone(), partitions.to_string()],
            Self::Config { topic, key, value } => vec!["config".into(), topic.clone(), key.clone(), value.clone()],
            Self::GroupConfig { group, key, value } => {
                vec!["group-config".into(), group.clone(), key.clone(), value.clone()]
            }
            Self::DeleteRecords { partition, before } => {
                vec!["delete-records".into(), partition.to_string(), before.to_string()]
            }
            Self::Reassign { partition, replicas } => {
                let replicas: Vec<String> = replicas.iter().map(i32::to_string).collect();
                vec!["reassign".into(), partition.to_string(), replicas.join(",")]
            }
            Self::Elect { partition } => vec!["elect".into(), partition.to_string()],
        }
    }

    /// Parses a command from its words, such as `["grow", "orders", "6"]`. Errors are sentence fragments such as `has
    /// "x" where a number is expected`, so the caller must put the input's name in front.
    pub fn parse(words: &[&str]) -> Result<Self, String> {
        fn number<T: std::str::FromStr>(word: &str) -> Result<T, String> {
            word.parse().map_err(|_| format!("has {word:?} where a number is expected"))
        }
        let partition = |text: &str| {
            let (topic, index) = text.rsplit_once('-').filter(|(topic, _)| !topic.is_empty())?;
            Some(TopicPartition::new(topic, index.parse().ok()?))
        };
        let partition = |text| partition(text).ok_or_else(|| format!("has {text:?} where a partition is expected"));
        let text = |text: &str| text.to_owned();
        Ok(match words {
            ["delete-topic", topic] => Self::DeleteTopic { topic: text(topic) },
            ["grow", topic, partitions] => Self::Grow { topic: text(topic), partitions: number(partitions)? },
            ["config", topic, key, value] => Self::Config { topic: text(topic), key: text(key), value: text(value) },
            ["group-config", group, key, value] => {
                Self::GroupConfig { group: text(group), key: text(key), value: text(value) }
            }
            ["delete-records", at, before] => {
                Self::DeleteRecords { partition: partition(at)?, before: number(before)? }
            }
            ["reassign", at, replicas] => {
                let replicas = replicas.split(',').map(number).collect::<Result<_, _>>()?;
                Self::Reassign { partition: partition(at)?, replicas }
            }
            ["elect", at] => Self::Elect { partition: partition(at)? },
            _ => {
                return Err("is not a valid admin operation; expected delete-topic TOPIC, grow TOPIC PARTITIONS, \
                            config TOPIC KEY VALUE, group-config GROUP KEY VALUE, delete-records PARTITION OFFSET, \
                            reassign PARTITION BROKERS or elect PARTITION"
                    .into());
            }
        })
    }

    /// Returns this command's Kafka request as an encoded frame, with correlation ID 1 and client ID `admin`. It is
    /// meant for callers that ignore the response; others should use [`Self::send_with`].
    pub fn request(&self) -> Bytes {
        self.send_with(FrameEncoder)
    }

    /// Sends this command's Kafka request through `sender`, and returns the result. [`Self::DeleteRecords`] must go to
    /// the partition's leader. The other commands can go to any broker, which forwards them to the controller.
    pub fn send_with<A: AdminSender>(&self, sender: A) -> A::Answer {
        match self.clone() {
            Self::DeleteTopic { topic } => sender.ask(6, &delete_topic(topic), |response| {
                response.responses.first().map(|t| (t.error_code, t.error_message.clone()))
            }),
            Self::Grow { topic, partitions } => {
                let topics = vec![CreatePartitionsTopic { name: topic, count: partitions, assignments: None }];
                let request = CreatePartitionsRequest { topics, timeout_ms: TIMEOUT_MS, validate_only: false };
                sender.ask(3, &request, |response| {
                    response.results.first().map(|t| (t.error_code, t.error_message.clone()))
                })
            }
            Self::Config { topic, key, value } => sender.ask(1, &configure_topic(topic, [(key, value)]), |response| {
                response.responses.first().map(|r| (r.error_code, r.error_message.clone()))
            }),
            Self::GroupConfig { group, key, value } => {
                sender.ask(1, &configure_group(group, [(key, value)]), |response| {
                    response.responses.first().map(|r| (r.error_code, r.error_message.clone()))
                })
            }
            Self::DeleteRecords { partition, before } => {
                sender.ask(2, &delete_records(partition, before), |response| {
                    response.topics.first()?.partitions.first().map(|p| (p.error_code, None))
                })
            }
            Self::Reassign { partition, replicas } => {
                sender.ask(1, &reassign([(partition, Some(replicas))]), |response| match response.error_code {
                    0 => {
                        let partition = response.responses.first()?.partitions.first()?;
                        Some((partition.error_code, partition.error_message.clone()))
                    }
                    code => Some((code, response.error_message.clone())),
                })
            }
            Self::Elect { partition } => sender.ask(2, &elect([partition]), |response| match response.error_code {
                0 => {
                    let partition = response.replica_election_results.first()?.partition_result.first()?;
                    Some((partition.error_code, partition.error_message.clone()))
                }
                code => Some((code, None)),
            }),
        }
    }
}

pub fn delete_topic(topic: String) -> DeleteTopicsRequest {
    let topics = vec![DeleteTopicState { name: Some(topic), ..Default::default() }];
    DeleteTopicsRequest { topics, timeout_ms: TIMEOUT_MS, ..Default::default() }
}

pub fn configure_topic(
    topic: String,
    settings: impl IntoIterator<Item = (String, String)>,
) -> IncrementalAlterConfigsRequest {
    configure(TOPIC_RESOURCE, topic, settings)
}

pub fn configure_group(
    group: String,
    settings: impl IntoIterator<Item = (String, String)>,
) -> IncrementalAlterConfigsRequest {
    configure(GROUP_RESOURCE, group, settings)
}

fn configure(
    resource_type: i8,
    resource_name: String,
    settings: impl IntoIterator<Item = (String, String)>,
) -> IncrementalAlterConfigsRequest {
    let set = |(name, value)| AlterableConfig { name, config_operation: 0, value: Some(value) };
    let configs = settings.into_iter().map(set).collect();
    let resources = vec![AlterConfigsResource { resource_type, resource_name, configs }];
    IncrementalAlterConfigsRequest { resources, validate_only: false }
}

pub fn delete_records(partition: TopicPartition, before: i64) -> DeleteRecordsRequest {
    let requested = DeleteRecordsPartition { partition_index: partition.partition, offset: before };
    let topics = vec![DeleteRecordsTopic { name: partition.topic, partitions: vec![requested] }];
    DeleteRecordsRequest { topics, timeout_ms: TIMEOUT_MS }
}

/// Builds an AlterPartitionReassignments request from (partition, new replica ids) pairs. `None` in place of the ids
/// cancels that partition's ongoing reassignment.
pub fn reassign(
    moves: impl IntoIterator<Item = (TopicPartition, Option<Vec<i32>>)>,
) -> AlterPartitionReassignmentsRequest {
    let requested = |(partition, replicas): (TopicPartition, _)| ReassignableTopic {
        name: partition.topic,
        partitions: vec![ReassignablePartition { partition_index: partition.partition, replicas }],
    };
    AlterPartitionReassignmentsRequest { topics: moves.into_iter().map(requested).collect(), ..Default::default() }
}

/// Builds an AlterReplicaLogDirs request from (partition, path of the destination) pairs.
pub fn move_replicas(moves: impl IntoIterator<Item = (TopicPartition, String)>) -> AlterReplicaLogDirsRequest {
    let requested = |(partition, path): (TopicPartition, String)| AlterReplicaLogDir {
        path,
        topics: vec![AlterReplicaLogDirTopic { name: partition.topic, partitions: vec![partition.partition] }],
    };
    AlterReplicaLogDirsRequest { dirs: moves.into_iter().map(requested).collect() }
}

/// Builds a preferred leader election request for these partitions.
pub fn elect(partitions: impl IntoIterator<Item = TopicPartition>) -> ElectLeadersRequest {
    let requested = |p: TopicPartition| TopicPartitions { topic: p.topic, partitions: vec![p.partition] };
    ElectLeadersRequest {
        topic_partitions: Some(partitions.into_iter().map(requested).collect()),
        ..Default::default()
    }
}

/// A way to send the Kafka request that an [`AdminCommand`] builds. Each implementation decides how the request is
/// sent, and what the caller gets back.
pub trait AdminSender {
    type Answer;

    /// Sends `request` in the given API `version`. Each implementation chooses what to return through its `Answer`
    /// type.
    ///
    /// The `result` callback extracts the error code and message from the response, or returns `None` if the response
    /// has no entry for the requested topic or partition.
    fn ask<R: Request>(
        self,
        version: i16,
        request: &R,
        result: fn(&R::Response) -> Option<AdminOutcome>,
    ) -> Self::Answer;
}

/// The result of an admin request, as (Kafka error code, optional error message). Error code 0 means success.
pub type AdminOutcome = (i16, Option<String>);

struct FrameEncoder;

impl AdminSender for FrameEncoder {
    type Answer = Bytes;

    fn ask<R: Request>(self, version: i16, request: &R, _: fn(&R::Response) -> Option<AdminOutcome>) -> Bytes {
        Records::Parts(frame::request_parts(version, 1, "admin", request)).bytes()
    }
}
