//! Network faults between nodes, applied inside the driver based on the peer's identity.
//!
//! The transport is TCP, so a cut stalls bytes and a slow link delays them. Nothing is dropped, duplicated or
//! reordered.

use std::time::Duration;

use lab_common::{
    id::{Endpoint, NodeId},
    sorted::SortedMap,
};
use lab_runtime::view::RemoteStorageFault;
use serde::{Deserialize, Serialize};

/// The injected network faults (cut or delayed links) that a node must apply. Faults name nodes by ID, but outbound
/// connections go to addresses, so `endpoints` maps one to the other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkTable {
    pub faults: Vec<LinkFault>,
    pub endpoints: Vec<(Endpoint, NodeId)>,
    /// The fault between every broker and the object store.
    #[serde(default)]
    pub remote_storage: RemoteStorageFault,
}

/// An injected network fault that cuts or delays the traffic from one node to another, in that direction only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkFault {
    pub from: NodeId,
    pub to: NodeId,
    pub cut: bool,
    pub delay_ms: u64,
}

/// The injected network faults on one connection: whether incoming or outgoing traffic is blocked, and any added delay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LinkState {
    pub cut_in: bool,
    pub cut_out: bool,
    /// The delay added to each outgoing frame.
    pub delay: Duration,
}

/// The injected network faults between one node and each of its peers, derived from a [`LinkTable`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Links {
    states: SortedMap<NodeId, LinkState>,
    endpoints: SortedMap<Endpoint, NodeId>,
}

impl Links {
    pub(crate) fn new(me: NodeId, table: &LinkTable) -> Self {
        let mut states: SortedMap<NodeId, LinkState> = SortedMap::new();
        for fault in &table.faults {
            if fault.from == me {
                let state = states.entry(fault.to).or_default();
                state.cut_out |= fault.cut;
                state.delay = state.delay.max(Duration::from_millis(fault.delay_ms));
            } else if fault.to == me {
                states.entry(fault.from).or_default().cut_in |= fault.cut;
            }
        }
        Self { states, endpoints: table.endpoints.iter().cloned().collect() }
    }

    pub(crate) fn peer_at(&self, endpoint: &Endpoint) -> Option<NodeId> {
        self.endpoints.get(endpoint).copied()
    }

    pub(crate) fn state(&self, peer: Option<NodeId>) -> LinkState {
        peer.and_then(|peer| self.states.get(&peer)).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_end_sees_its_half_of_a_one_way_cut() {
        let (a, b) = (NodeId(1), NodeId(101));
        let fault = LinkFault { from: a, to: b, cut: true, delay_ms: 0 };
        let table = LinkTable { faults: vec![fault], ..LinkTable::default() };
        let at_a = Links::new(a, &table).state(Some(b));
        let at_b = Links::new(b, &table).state(Some(a));
        assert!(at_a.cut_out && !at_a.cut_in);
        assert!(at_b.cut_in && !at_b.cut_out);
        assert_eq!(Links::new(NodeId(2), &table).state(Some(a)), LinkState::default());
        assert_eq!(Links::new(a, &table).state(None), LinkState::default());
    }
}
