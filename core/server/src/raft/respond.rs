//! Sends one response per request, held until the quorum state is durable.
//!
//! This is the gate that keeps a vote from being sent before it is on disk, so that a voter that restarts cannot vote
//! twice in one epoch.

use lab_common::id::{ConnId, EventId, NodeId, Uuid};
use lab_protocol::wire::{
    api::{ApiKey, Request},
    begin_quorum_epoch::{BeginQuorumEpochRequest, BeginQuorumEpochResponse},
    describe_quorum::{DescribeQuorumRequest, DescribeQuorumResponse},
    end_quorum_epoch::{EndQuorumEpochRequest, EndQuorumEpochResponse},
    error::ErrorCode,
    fetch::{FetchRequest, FetchResponse},
    fetch_snapshot::{FetchSnapshotRequest, FetchSnapshotResponse},
    vote::{VoteRequest, VoteResponse},
};
use lab_protocol::{config::NodeConfig, security::listener::controller_listener};
use lab_runtime::{
    machine::{Ctx, Output, Part},
    reply::Reply,
};

use super::Raft;

/// The name of the metadata topic, whose only partition the quorum replicates (`Topic.CLUSTER_METADATA_TOPIC_NAME`).
pub(super) const TOPIC: &str = "__cluster_metadata";

/// Returns the listener name under which a voter's address is given in quorum requests, responses and voter sets.
pub(super) fn listener(config: &NodeConfig) -> String {
    if config.supports_dynamic_quorum { controller_listener(&config.properties) } else { "CONTROLLER".into() }
}

/// An encoded response that is held back until the latest write of the `quorum-state` file is synced to disk. Otherwise
/// a crash could make this node lose a vote or epoch that it has already reported.
#[derive(Clone, Debug)]
pub(super) struct HeldResponse {
    pub(super) to: Reply,
    parts: Vec<Part>,
    cause: Option<EventId>,
}

/// Encodes a response that rejects a quorum request, such as Vote or Fetch, with `error`. `to` identifies the request's
/// API and version. Returns `None` if that API is not a quorum API.
pub(crate) fn refusal(to: &Reply, error: ErrorCode) -> Option<Vec<Part>> {
    fn of<R: Request>(to: &Reply, response: &R::Response) -> Option<Vec<Part>> {
        Some(to.frame::<R>(response))
    }
    let error_code = error.code();
    match to.api_key {
        ApiKey::Fetch => of::<FetchRequest>(to, &FetchResponse { error_code, ..Default::default() }),
        ApiKey::FetchSnapshot => {
            of::<FetchSnapshotRequest>(to, &FetchSnapshotResponse { error_code, ..Default::default() })
        }
        ApiKey::Vote => of::<VoteRequest>(to, &VoteResponse { error_code, ..Default::default() }),
        ApiKey::BeginQuorumEpoch => {
            of::<BeginQuorumEpochRequest>(to, &BeginQuorumEpochResponse { error_code, ..Default::default() })
        }
        ApiKey::EndQuorumEpoch => {
            of::<EndQuorumEpochRequest>(to, &EndQuorumEpochResponse { error_code, ..Default::default() })
        }
        ApiKey::DescribeQuorum => {
            let error_message = Some(error.message().to_owned());
            of::<DescribeQuorumRequest>(to, &DescribeQuorumResponse { error_code, error_message, ..Default::default() })
        }
        _ => None,
    }
}

impl Raft {
    pub(super) fn respond<R: Request>(&mut self, ctx: &mut Ctx<'_>, to: &Reply, response: &R::Response) {
        let parts = to.frame::<R>(response);
        if self.store.is_durable() {
            to.send(ctx, parts);
        } else {
            to.park(ctx);
            self.held.push(HeldResponse { to: to.clone(), parts, cause: ctx.out.cause() });
        }
    }

    /// Sends the responses that were waiting for the `quorum-state` file to be synced. Does nothing while it is not yet
    /// durable.
    pub(super) fn release_held(&mut self, ctx: &mut Ctx<'_>) {
        if self.held.is_empty() || !self.store.is_durable() {
            return;
        }
        let cause = ctx.out.cause();
        for held in std::mem::take(&mut self.held) {
            ctx.out.because(held.cause);
            held.to.send(ctx, held.parts);
            held.to.unpark(ctx);
        }
        ctx.out.because(cause);
    }

    /// Tells the I/O layer which node is at the other end of the inbound connection `conn`. `id` is the node id that
    /// the sender gave in a request. Does nothing if it is negative, which means unknown.
    pub(super) fn identify(&self, ctx: &mut Ctx<'_>, conn: ConnId, id: i32) {
        if id >= 0 {
            ctx.out.push(Output::Identified { conn, peer: NodeId(id) });
        }
    }

    /// Whether `cluster_id`, taken from a request, is absent or equals this node's cluster id (`hasValidClusterId`).
    pub(super) fn is_cluster(&self, cluster_id: Option<&String>) -> bool {
        cluster_id.is_none_or(|id| *id == self.config.cluster_id)
    }

    /// Whether a request addressed to the voter with this `id` and `directory_id` is meant for this replica. A negative
    /// `id` names no voter, and always matches. A zero `directory_id` matches any directory.
    pub(super) fn is_local_voter(&self, id: i32, directory_id: Uuid) -> bool {
        let local = self.local_key();
        id < 0 || (id == local.id.0 && (directory_id.is_zero() || directory_id == local.directory_id))
    }

    pub(super) fn leader_id_or_none(&self) -> i32 {
        self.election.leader.map_or(-1, |id| id.0)
    }
}
