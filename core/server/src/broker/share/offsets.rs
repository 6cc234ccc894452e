//! DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets (KIP-932, KIP-1226;
//! `GroupCoordinatorService`).
//!
//! A description takes the start offsets from the share coordinators, and then the end offsets from the leaders.

use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    authorize::Resource,
    config::NodeConfig,
    wire::{
        alter_share_group_offsets::{
            AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, AlterShareGroupOffsetsResponsePartition,
            AlterShareGroupOffsetsResponseTopic,
        },
        delete_share_group_offsets::{
            DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponseTopic,
        },
        describe_share_group_offsets::{
            DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsResponse,
            DescribeShareGroupOffsetsResponseGroup as Group, DescribeShareGroupOffsetsResponsePartition as Partition,
            DescribeShareGroupOffsetsResponseTopic as Topic,
        },
        error::ErrorCode,
        list_offsets::{LATEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::Purpose;
use crate::{
    broker::{Broker, api::Api, broker_channel::BrokerChannel},
    group::modern::by_topic,
    replica::PartitionKey,
    share::{messages::Results, state::StateOperation},
};

const LIST_OFFSETS_VERSION: i16 = 10;

/// The DescribeShareGroupOffsets requests that are waiting for other brokers.
#[derive(Clone, Debug)]
pub(super) struct Descriptions {
    pub channel: BrokerChannel<EndOffsetQuery>,
    pending: SortedMap<ConnId, Description>,
    /// The requests that are new or have received a part, and so may be complete.
    changed: SortedSet<ConnId>,
}

#[derive(Clone, Debug)]
struct Description {
    reply: Reply,
    groups: Vec<Group>,
    /// The number of summaries and end offsets that have not arrived.
    missing: usize,
}

#[derive(Clone, Debug)]
pub(super) struct EndOffsetQuery {
    conn: ConnId,
    /// The indexes of the group, topic and partition in the response.
    place: [usize; 3],
    name: TopicPartition,
    /// The start offset plus the number of completed records above it.
    completed: i64,
}

impl Descriptions {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self { channel: BrokerChannel::new(config, "share-lag"), pending: SortedMap::new(), changed: SortedSet::new() }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }
}

/// Returns the error code and Kafka's message for it.
fn reported(error: Option<ErrorCode>) -> (i16, Option<String>) {
    error.map_or((0, None), |error| (error.code(), Some(error.message().to_owned())))
}

impl Api for DescribeShareGroupOffsetsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let mut groups = Vec::new();
        for (index, requested) in self.groups.into_iter().enumerate() {
            let group = Group { group_id: requested.group_id.clone(), ..Default::default() };
            let group = match broker.share_topics_to_describe(&reply, requested) {
                Ok(topics) => Group { topics, ..group },
                Err(error) => Group { error_code: error.code(), ..group },
            };
            let known = group.topics.iter().filter(|topic| !topic.topic_id.is_zero());
            let keys = known.flat_map(|topic| {
                topic
                    .partitions
                    .iter()
                    .map(|part| PartitionKey { topic_id: topic.topic_id, partition: part.partition_index })
            });
            let operations = keys.map(|key| (key, StateOperation::Summary)).collect();
            broker.shares.persister.submit(
                ctx,
                Purpose::Describe { conn: reply.conn, index },
                group.group_id.clone(),
                operations,
            );
            groups.push(group);
        }
        broker.shares.descriptions.changed.insert(reply.conn);
        broker.shares.descriptions.pending.insert(reply.conn, Description { reply, missing: groups.len(), groups });
    }
}

impl Broker {
    /// Returns the response's topics for one group, without offsets. Unknown and unauthorized topics have no ID.
    fn share_topics_to_describe(
        &self,
        reply: &Reply,
        requested: DescribeShareGroupOffsetsRequestGroup,
    ) -> Result<Vec<Topic>, ErrorCode> {
        self.check_share_group(reply, &requested.group_id)?;
        let may = |name: &str| self.may(reply, Resource::Topic(name));
        let topics: Vec<(String, Vec<i32>)> = match requested.topics {
            Some(topics) => topics.into_iter().map(|topic| (topic.topic_name, topic.partitions)).collect(),
            None => {
                let all =
                    by_topic(&self.groups.initialized_share_partitions(&self.image, &requested.group_id)?).into_iter();
                all.filter_map(|(id, partitions)| Some((self.image.topic_by_id(id)?.name.clone(), partitions)))
                    .filter(|(name, _)| may(name))
                    .collect()
            }
        };
        let topic = |(topic_name, partitions): (String, Vec<i32>)| {
            let (error_code, error_message) =
                reported((!may(&topic_name)).then_some(ErrorCode::TopicAuthorizationFailed));
            let partition = |partition_index| Partition {
                partition_index,
                start_offset: -1,
                error_code,
                error_message: error_message.clone(),
                ..Default::default()
            };
            let topic_id = self.image.topic_id(&topic_name).filter(|_| error_code == 0).unwrap_or_default();
            Topic { topic_name, topic_id, partitions: partitions.into_iter().map(partition).collect() }
        };
        let mut topics: Vec<Topic> = topics.into_iter().map(topic).collect();
        topics.order_by_key(|topic| topic.topic_id.is_zero());
        Ok(topics)
    }

    /// Fills in a group's start offsets, and asks the leaders for the end offsets that its lag needs.
    pub(super) fn share_summaries_returned(&mut self, conn: ConnId, index: usize, results: Results) {
        let Descriptions { channel, pending, changed } = &mut self.shares.descriptions;
        let description = pending.get_mut(&conn).expect("a description waits for all its parts");
        description.missing -= 1;
        changed.insert(conn);
        let mut results = results.into_iter();
        for (t, topic) in
            description.groups[index].topics.iter_mut().enumerate().filter(|(_, topic)| !topic.topic_id.is_zero())
        {
            for ((p, part), (key, result)) in topic.partitions.iter_mut().enumerate().zip(&mut results) {
                // Kafka reports a partition whose summary failed as one without a start offset.
                let Ok(state) = result else { continue };
                part.start_offset = state.start_offset;
                part.leader_epoch = state.leader_epoch;
                if state.start_offset != -1 && state.delivery_complete_count != -1 {
                    let leader =
                        self.image.partition_by_id(key.topic_id, key.partition).map_or(-1, |known| known.leader);
                    let name = TopicPartition::new(topic.topic_name.as_str(), key.partition);
                    let completed = state.start_offset.saturating_add(state.delivery_complete_count.into());
                    channel.enqueue(NodeId(leader), EndOffsetQuery { conn, place: [index, t, p], name, completed });
                    description.missing += 1;
                }
            }
        }
    }

    /// Requests end offsets, and sends the descriptions that are complete. Returns whether any end offset arrived.
    pub(super) fn drive_share_descriptions(&mut self, ctx: &mut Ctx) -> bool {
        let Descriptions { channel, pending, changed } = &mut self.shares.descriptions;
        channel.drive(ctx, &self.image, LIST_OFFSETS_VERSION, end_offsets_request);
        let responses = channel.take_responses();
        for response in &responses {
            let topics = response.read::<ListOffsetsRequest>().map(|response| response.topics).unwrap_or_default();
            for EndOffsetQuery { conn, place: [g, t, p], name, completed } in &response.items {
                let description = pending.get_mut(conn).expect("a description waits for all its parts");
                description.missing -= 1;
                changed.insert(*conn);
                let part = &mut description.groups[*g].topics[*t].partitions[*p];
                let mut found =
                    topics.iter().filter(|topic| topic.name == name.topic).flat_map(|topic| &topic.partitions);
                match found.find(|found| found.partition_index == name.partition) {
                    Some(found) if found.error_code == 0 => part.lag = found.offset.saturating_sub(*completed),
                    found => {
                        (part.error_code, part.error_message) = reported(Some(
                            found.map_or(ErrorCode::LeaderNotAvailable, |found| ErrorCode::from_code(found.error_code)),
                        ))
                    }
                }
            }
        }
        while let Some(conn) = changed.pop_first() {
            if pending[&conn].missing > 0 {
                continue;
            }
            let Description { reply, groups, .. } = pending.remove(&conn).expect("it was just found");
            self.conns.respond::<DescribeShareGroupOffsetsRequest>(
                ctx,
                &reply,
                &DescribeShareGroupOffsetsResponse { groups, ..Default::default() },
            );
        }
        !responses.is_empty()
    }

    /// Checks that share groups are enabled, and that the client may use this API on `group`.
    pub(in crate::broker) fn check_share_group(&self, reply: &Reply, group: &str) -> Result<(), ErrorCode> {
        if !self.has_share_groups() {
            return Err(ErrorCode::UnsupportedVersion);
        }
        if self.may(reply, Resource::Group(group)) { Ok(()) } else { Err(ErrorCode::GroupAuthorizationFailed) }
    }

    /// Returns the topic, if it exists and the client may use this API on it.
    fn share_topic(&self, reply: &Reply, name: &str) -> Result<&crate::metadata::image::TopicImage, ErrorCode> {
        if !self.may(reply, Resource::Topic(name)) {
            return Err(ErrorCode::TopicAuthorizationFailed);
        }
        self.image.topic(name).ok_or(ErrorCode::UnknownTopicOrPartition)
    }
}

fn end_offsets_request(queries: &[EndOffsetQuery]) -> ListOffsetsRequest {
    let mut topics: SortedMap<&str, SortedSet<i32>> = SortedMap::new();
    queries.iter().for_each(|query| _ = topics.entry(&query.name.topic).or_default().insert(query.name.partition));
    let latest = |partition_index| ListOffsetsPartition { partition_index, timestamp: LATEST, ..Default::default() };
    let topic = |(name, partitions): (&str, SortedSet<i32>)| ListOffsetsTopic {
        name: name.to_owned(),
        partitions: partitions.into_iter().map(latest).collect(),
    };
    ListOffsetsRequest { replica_id: -1, topics: topics.into_iter().map(topic).collect(), ..Default::default() }
}

impl Api for AlterShareGroupOffsetsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        if let Err(error) = broker.check_share_group(&reply, &self.group_id) {
            let (error_code, error_message) = reported(Some(error));
            return broker.conns.respond::<Self>(
                ctx,
                &reply,
                &AlterShareGroupOffsetsResponse { error_code, error_message, ..Default::default() },
            );
        }
        let topics = self.topics.iter().map(|requested| {
            let topic = broker.share_topic(&reply, &requested.topic_name);
            let partitions = requested.partitions.iter().map(|part| {
                let found = topic.and_then(|topic| {
                    topic.partitions.get(&part.partition_index).ok_or(ErrorCode::UnknownTopicOrPartition)
                });
                let (error_code, error_message) = reported(found.err());
                AlterShareGroupOffsetsResponsePartition {
                    partition_index: part.partition_index,
                    error_code,
                    error_message,
                }
            });
            // Kafka reports the ID even of a topic that the client may not read.
            let topic_id = broker.image.topic_id(&requested.topic_name).unwrap_or_default();
            AlterShareGroupOffsetsResponseTopic {
                topic_name: requested.topic_name.clone(),
                topic_id,
                partitions: partitions.collect(),
            }
        });
        let response = AlterShareGroupOffsetsResponse { responses: topics.collect(), ..Default::default() };
        broker.groups.alter_share_offsets(ctx, &broker.image, reply, &self, response);
    }
}

impl Api for DeleteShareGroupOffsetsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        if let Err(error) = broker.check_share_group(&reply, &self.group_id) {
            let (error_code, error_message) = reported(Some(error));
            return broker.conns.respond::<Self>(
                ctx,
                &reply,
                &DeleteShareGroupOffsetsResponse { error_code, error_message, ..Default::default() },
            );
        }
        let topics = self.topics.into_iter().map(|requested| {
            let topic_id = broker.share_topic(&reply, &requested.topic_name).map(|topic| topic.id);
            let (error_code, error_message) = reported(topic_id.err());
            DeleteShareGroupOffsetsResponseTopic {
                topic_name: requested.topic_name,
                topic_id: topic_id.unwrap_or_default(),
                error_code,
                error_message,
            }
        });
        let response = DeleteShareGroupOffsetsResponse { responses: topics.collect(), ..Default::default() };
        broker.groups.delete_share_offsets(ctx, &broker.image, reply, &self.group_id, response);
    }
}
