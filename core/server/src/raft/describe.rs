//! DescribeQuorum: the leader's view of every replica's progress (`LeaderState.describeQuorum`).

use lab_common::{
    id::{Endpoint, NodeId, Uuid},
    order::Order,
};
use lab_protocol::wire::{
    describe_quorum::{
        DescribeQuorumRequest, DescribeQuorumResponse, Listener, Node, PartitionData, ReplicaState,
        ResponsePartitionData, ResponseTopicData, TopicData,
    },
    error::ErrorCode,
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Raft, Role, VoterNode, leader::Progress, respond::TOPIC};

/// Builds the DescribeQuorum response entry for the requested topic `requested`, with UNKNOWN_TOPIC_OR_PARTITION for each
/// partition. Used when the request names anything other than the metadata partition
/// (`DescribeQuorumRequest.getPartitionLevelErrorResponse`).
fn unknown_partition_response(requested: &TopicData) -> ResponseTopicData {
    let error = ErrorCode::UnknownTopicOrPartition;
    let partition = |requested: &PartitionData| ResponsePartitionData {
        partition_index: requested.partition_index,
        error_code: error.code(),
        error_message: Some(error.message().to_owned()),
        ..Default::default()
    };
    let partitions = requested.partitions.iter().map(partition).collect();
    ResponseTopicData { topic_name: requested.topic_name.clone(), partitions }
}

impl Raft {
    pub(super) fn handle_describe_quorum(&mut self, ctx: &mut Ctx<'_>, to: &Reply, request: &DescribeQuorumRequest) {
        let is_ours = request.topics.len() == 1
            && request.topics[0].topic_name == TOPIC
            && request.topics[0].partitions.len() == 1
            && request.topics[0].partitions[0].partition_index == 0;
        let mut response = DescribeQuorumResponse::default();
        if is_ours {
            let partition = self.describe(ctx);
            response.topics = vec![ResponseTopicData { topic_name: TOPIC.into(), partitions: vec![partition] }];
            let listener =
                |(name, at): &(String, Endpoint)| Listener { name: name.clone(), host: at.host.clone(), port: at.port };
            let node = |voter: &VoterNode| Node {
                node_id: voter.key.id.0,
                listeners: voter.listeners.iter().map(listener).collect(),
            };
            response.nodes = self.voters().iter().map(node).collect();
        } else {
            response.topics = request.topics.iter().map(unknown_partition_response).collect();
        }
        self.respond::<DescribeQuorumRequest>(ctx, to, &response);
    }

    fn describe(&self, ctx: &Ctx<'_>) -> ResponsePartitionData {
        let Role::Leader(leader) = &self.role else {
            return ResponsePartitionData {
                partition_index: 0,
                error_code: ErrorCode::NotLeaderOrFollower.code(),
                leader_id: self.leader_id_or_none(),
                leader_epoch: self.election.epoch,
                high_watermark: -1,
                ..Default::default()
            };
        };
        let latest = self.voters.latest();
        let directory_of = |id| latest.get(id).map_or(self.config.directory_id, |voter| voter.key.directory_id);
        let local = ReplicaState {
            replica_id: self.config.node_id.0,
            replica_directory_id: directory_of(self.config.node_id),
            log_end_offset: self.log.end_offset(),
            last_fetch_timestamp: ctx.now.wall_ms,
            last_caught_up_timestamp: ctx.now.wall_ms,
        };
        let mut current_voters: Vec<_> =
            leader.voters.iter().map(|(id, progress)| state(*id, directory_of(*id), progress)).collect();
        let mut observers: Vec<_> =
            leader.observers.iter().map(|(key, progress)| state(key.id, key.directory_id, progress)).collect();
        if self.counts_itself() {
            current_voters.push(local);
        } else {
            observers.push(local);
        }
        current_voters.order_by_key(|voter| voter.replica_id);
        ResponsePartitionData {
            partition_index: 0,
            error_code: ErrorCode::None.code(),
            error_message: None,
            leader_id: self.config.node_id.0,
            leader_epoch: self.election.epoch,
            high_watermark: leader.high_watermark.unwrap_or(-1),
            current_voters,
            observers,
        }
    }
}

/// Builds one replica's entry in a DescribeQuorum response. `progress` is what the leader knows from that replica's
/// fetches. A voter of a static quorum has a zero `directory_id`, as in Kafka 4.3.1.
fn state(id: NodeId, directory_id: Uuid, progress: &Progress) -> ReplicaState {
    ReplicaState {
        replica_id: id.0,
        replica_directory_id: directory_id,
        log_end_offset: progress.end_offset.unwrap_or(-1),
        last_fetch_timestamp: if progress.last_fetch.is_some() { progress.last_fetch_wall_ms } else { -1 },
        last_caught_up_timestamp: progress.last_caught_up_wall_ms.unwrap_or(-1),
    }
}
