//! A simulated node: its process, if one runs, and what outlives it: the disk and the numbering of its events.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use super::{
    network::ConnKey,
    process::{Role, endpoint},
};
use crate::{program::Process, recording::Recorder};
use lab_common::id::{ConnId, Endpoint, EventId, NodeId};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    seam::{Input, Outbox, Time},
    view::{ClientView, NodeView, ProcessState},
};
use lab_storage::disk::MemDisk;

/// What a client may say twice.
pub(super) const REPEATED: [ApiKey; 13] = [
    ApiKey::Produce,
    ApiKey::Fetch,
    ApiKey::OffsetCommit,
    ApiKey::Heartbeat,
    ApiKey::LeaveGroup,
    ApiKey::AlterPartition,
    ApiKey::Vote,
    ApiKey::BeginQuorumEpoch,
    ApiKey::EndQuorumEpoch,
    ApiKey::BrokerHeartbeat,
    ApiKey::EndTxn,
    ApiKey::TxnOffsetCommit,
    ApiKey::WriteTxnMarkers,
];
/// Of each of these APIs.
const KEPT_REQUESTS: usize = 16;

#[derive(Clone)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) role: Role,
    /// Where others reach it.
    pub(super) endpoint: Endpoint,
    pub(super) state: ProcessState,
    pub(super) process: Option<Process>,
    /// The process accepts connections.
    pub(super) listening: bool,
    /// Writes down what the process does, when the world is recorded.
    pub(super) recorder: Option<Box<Recorder>>,
    pub(super) disk: MemDisk,
    pub(super) out: Outbox,
    /// Counts starts; answers to the syncs and jobs of an earlier process find nobody.
    pub(super) incarnation: u32,
    /// The earliest wake in the world's queue.
    pub(super) wake_at: Option<Time>,
    /// Wakes at one instant, to notice a machine that asks for the past for ever.
    pub(super) idle_wakes: u32,
    /// Each sync takes so much longer.
    pub(super) sync_extra_us: u64,
    /// The last requests of some APIs that it was sent, for those who say everything twice.
    pub(super) heard: BTreeMap<i16, VecDeque<Bytes>>,
    /// What happened while it was paused.
    pub(super) parked: VecDeque<Input>,
    pub(super) conns: BTreeMap<ConnId, ConnKey>,
    /// Numbers the events that the world records in this node's name.
    world_events: u64,
    /// What ended or paused it.
    pub(super) ended_by: Option<EventId>,
    pub(super) last_view: LastView,
}

/// What the node last believed, kept when it dies or pauses.
#[derive(Clone, Default)]
pub(super) struct LastView {
    pub(super) node: Option<Box<NodeView>>,
    pub(super) client: Option<ClientView>,
    /// What a tool printed.
    pub(super) said: String,
}

impl Node {
    pub(super) fn new(id: NodeId, role: Role, tracing: bool) -> Self {
        Self {
            id,
            role,
            endpoint: endpoint(id, role),
            state: ProcessState::Down,
            process: None,
            listening: false,
            recorder: None,
            disk: MemDisk::new(),
            out: Outbox::new(id, 0, tracing),
            incarnation: 0,
            wake_at: None,
            idle_wakes: 0,
            sync_extra_us: 0,
            heard: BTreeMap::new(),
            parked: VecDeque::new(),
            conns: BTreeMap::new(),
            world_events: 2 << 36,
            ended_by: None,
            last_view: LastView::default(),
        }
    }

    pub(super) fn next_world_event(&mut self) -> EventId {
        self.world_events += 1;
        EventId::new(self.id, self.world_events)
    }

    /// Remembers a request that may be repeated: none that would have a client wait for ever for what another was told.
    pub(super) fn hears(&mut self, frame: &Bytes) {
        let key = frame.get(..2).map_or(-1, |key| i16::from_be_bytes([key[0], key[1]]));
        if REPEATED.iter().any(|api| api.code() == key) {
            let heard = self.heard.entry(key).or_default();
            if heard.len() == KEPT_REQUESTS {
                heard.pop_front();
            }
            heard.push_back(frame.clone());
        }
    }

    /// Whether inputs reach it now.
    pub(super) fn runs(&self) -> bool {
        self.process.is_some() && self.state != ProcessState::Paused
    }
}
