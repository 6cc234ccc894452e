//! Connects the group coordinator to the broker, and sends its responses.

use super::{Broker, coordinators::Coordinator};
use crate::{
    coordinator::CoordinatorRuntime,
    group::{Answer, Caller, Effect, Shard, several::Gathered},
    metadata::image::MetadataImage,
};
use lab_protocol::wire::{
    delete_groups::DeleteGroupsRequest, heartbeat::HeartbeatRequest, leave_group::LeaveGroupRequest,
    offset_fetch::OffsetFetchRequest, sync_group::SyncGroupRequest, txn_offset_commit::TxnOffsetCommitRequest,
};
use lab_runtime::{reply::Reply, seam::Ctx};

impl Coordinator for Shard {
    fn runtime(broker: &mut Broker) -> (&mut CoordinatorRuntime<Self>, &MetadataImage) {
        (&mut broker.groups.runtime, &broker.image)
    }

    fn perform(broker: &mut Broker, ctx: &mut Ctx, effect: Effect) {
        match effect {
            Effect::Answer(reply, answer) => broker.answer_group(ctx, &reply, answer),
            Effect::Gathered(id, part) => {
                let cause = ctx.out.cause();
                match broker.groups.gathered(id, part, cause) {
                    Some(Gathered::Deleted(reply, response)) => {
                        broker.conns.answer::<DeleteGroupsRequest>(ctx, &reply, &response);
                    }
                    Some(Gathered::Fetched(reply, groups)) => broker.answer_offset_fetch(ctx, &reply, groups),
                    None => {}
                }
            }
            Effect::Marked(part, result) => broker.group_marked(ctx, part, result),
        }
    }
}

impl Broker {
    fn answer_group(&mut self, ctx: &mut Ctx, reply: &Reply, answer: Answer) {
        match answer {
            Answer::Join(response) => self.answer_join(ctx, reply, response),
            Answer::Sync(response) => self.conns.answer::<SyncGroupRequest>(ctx, reply, &response),
            Answer::Heartbeat(response) => self.conns.answer::<HeartbeatRequest>(ctx, reply, &response),
            Answer::Leave(response) => self.conns.answer::<LeaveGroupRequest>(ctx, reply, &response),
            Answer::OffsetCommit(response) => self.answer_offset_commit(ctx, reply, response),
            Answer::TxnOffsetCommit(response) => self.conns.answer::<TxnOffsetCommitRequest>(ctx, reply, &response),
            Answer::OffsetFetch(response) => self.conns.answer::<OffsetFetchRequest>(ctx, reply, &response),
            Answer::OffsetDelete(response) => self.answer_offset_delete(ctx, reply, response),
            Answer::DeleteGroups(response) => self.conns.answer::<DeleteGroupsRequest>(ctx, reply, &response),
        }
    }

    /// Pairs `reply` with the client's host, formatted as in Kafka.
    pub(super) fn caller(&self, reply: Reply) -> Caller {
        let peer = self.conns.get(reply.conn).map_or("", |c| c.peer.as_str());
        let host = peer.rsplit_once(':').map_or(peer, |(host, _)| host).trim_matches(['[', ']']);
        Caller { host: format!("/{host}"), reply }
    }
}
