//! OffsetForLeaderEpoch: returns the end offset of a leader epoch, which consumers use to detect log truncation
//! (KIP-320).

use lab_protocol::{
    authorize::Resource,
    wire::{
        error::ErrorCode,
        offset_for_leader_epoch::{
            EpochEndOffset, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, OffsetForLeaderPartition,
            OffsetForLeaderTopicResult,
        },
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api};
use crate::replica::PartitionKey;

impl Api for OffsetForLeaderEpochRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let is_node = broker.access(&reply).quietly().may(Resource::Cluster);
        let topics = self.topics.into_iter().map(|topic| {
            let allowed = is_node || broker.may(&reply, Resource::Topic(&topic.topic));
            let partitions = topic.partitions.iter().map(|requested| {
                let found = match allowed {
                    true => broker.epoch_end(self.replica_id, &topic.topic, requested),
                    false => Err(ErrorCode::TopicAuthorizationFailed),
                };
                let result = EpochEndOffset { partition: requested.partition, ..Default::default() };
                match found {
                    Ok(Some((leader_epoch, end_offset))) => EpochEndOffset { leader_epoch, end_offset, ..result },
                    Ok(None) => result,
                    Err(error) => EpochEndOffset { error_code: error.code(), ..result },
                }
            });
            OffsetForLeaderTopicResult { partitions: partitions.collect(), topic: topic.topic }
        });
        let response = OffsetForLeaderEpochResponse { topics: topics.collect(), ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Broker {
    fn epoch_end(
        &self,
        replica_id: i32,
        topic: &str,
        requested: &OffsetForLeaderPartition,
    ) -> Result<Option<(i32, i64)>, ErrorCode> {
        let topic_id = self.image.topic_id(topic).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition = self.replicas.find(&self.image, PartitionKey { topic_id, partition: requested.partition })?;
        partition.check_local(requested.current_leader_epoch)?;
        if !partition.serves_leader(replica_id) {
            partition.check_leader(requested.current_leader_epoch)?;
        }
        Ok(partition.log.end_offset_for_epoch(requested.leader_epoch))
    }
}
