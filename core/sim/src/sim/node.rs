//! A simulated node: its process, if running, and the state that survives restarts (the disk and the event counters).

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use lab_common::id::{ConnId, Endpoint, EventId, NodeId};
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    seam::{Input, Outbox, Time},
    view::{ClientView, NodeView, ProcessState},
};
use lab_storage::disk::MemDisk;

use super::{
    network::ConnKey,
    process::{Role, endpoint},
};
use crate::{program::Process, recording::Recorder};

/// The APIs whose requests may be replayed as a fault.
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
/// The number of requests kept for replay, per API.
const KEPT_REQUESTS: usize = 16;

#[derive(Clone)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) role: Role,
    /// The address at which other nodes reach this one.
    pub(super) endpoint: Endpoint,
    pub(super) state: ProcessState,
    pub(super) process: Option<Process>,
    /// Whether the process accepts connections.
    pub(super) listening: bool,
    /// Records the process's activity, if the world is being recorded.
    pub(super) recorder: Option<Box<Recorder>>,
    pub(super) disk: MemDisk,
    pub(super) out: Outbox,
    /// The number of starts. Sync and job completions from an earlier incarnation are dropped.
    pub(super) incarnation: u32,
    /// The time of this node's earliest wake-up in the world's event queue.
    pub(super) wake_at: Option<Time>,
    /// The number of wakes at one instant, to detect a state machine whose deadline stays in the past.
    pub(super) idle_wakes: u32,
    /// Extra latency added to each sync.
    pub(super) sync_extra_us: u64,
    /// The most recent requests received, by API key, for replay.
    pub(super) heard: BTreeMap<i16, VecDeque<Bytes>>,
    /// Inputs that arrived while the node was paused.
    pub(super) parked: VecDeque<Input>,
    pub(super) conns: BTreeMap<ConnId, ConnKey>,
    /// The id counter for events that the world records on this node's behalf.
    world_events: u64,
    /// The event that stopped or paused the process.
    pub(super) ended_by: Option<EventId>,
    pub(super) last_view: LastView,
}

/// The node's last view, kept when it exits or pauses.
#[derive(Clone, Default)]
pub(super) struct LastView {
    pub(super) node: Option<Box<NodeView>>,
    pub(super) client: Option<ClientView>,
    /// A tool's output.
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

    /// Keeps a request so that a fault can replay it, if its API is in `REPEATED`. Replaying other APIs could leave a
    /// client waiting forever for a response that was sent elsewhere.
    pub(super) fn record_request(&mut self, frame: &Bytes) {
        let key = frame.get(..2).map_or(-1, |key| i16::from_be_bytes([key[0], key[1]]));
        if REPEATED.iter().any(|api| api.code() == key) {
            let heard = self.heard.entry(key).or_default();
            if heard.len() == KEPT_REQUESTS {
                heard.pop_front();
            }
            heard.push_back(frame.clone());
        }
    }

    /// Whether the process is running and not paused.
    pub(super) fn runs(&self) -> bool {
        self.process.is_some() && self.state != ProcessState::Paused
    }
}
