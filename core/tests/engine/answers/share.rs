//! Commands for share groups (KIP-932).
//!
//! `share-coordinator` repeats FindCoordinator until `__share_group_state` exists and has loaded.
//!
//! A share session ends with its connection. `ask API vN on=NAME {...}` therefore sends a request on the connection
//! NAME, which stays open until `disconnect NAME`.

use bytes::Bytes;
use lab_common::id::{ConnId, NodeId};
use lab_protocol::wire::find_coordinator::FindCoordinatorRequest;
use lab_sim::sim::ExternalResponse;

use super::{Cluster, RESPONSE_LIMIT_MS, TestClient, peer};

/// A connection that stays open between requests.
pub(super) enum Connection {
    Simulated(NodeId, ConnId),
    #[allow(clippy::disallowed_types)]
    Real(std::net::TcpStream),
}

impl TestClient {
    pub(super) fn share_coordinator(&mut self) -> Result<String, String> {
        let coordinator_keys = vec!["g:AAAAAAAAAAAAAAAAAAAAAQ:0".into()];
        let request = FindCoordinatorRequest { key_type: 2, coordinator_keys, ..Default::default() };
        for _ in 0..200 {
            if self.request(6, &request)?.coordinators[0].error_code == 0 {
                // No request shows whether every partition has loaded.
                self.cluster.wait_ms(2000);
                return Ok("NONE".into());
            }
            self.cluster.wait_ms(50);
        }
        Err("no share coordinator is available".into())
    }

    /// Sends `frame` on the connection `name`, which it first opens if necessary.
    pub(super) fn request_on(&mut self, name: &str, frame: Bytes) -> ExternalResponse {
        let (broker, who) = (self.server, self.who);
        let connection = self.connections.entry(name.into()).or_insert_with(|| match &mut self.cluster {
            Cluster::Simulated(world) => {
                Connection::Simulated(broker, world.connect_as(who.principal(), broker).expect("the broker listens"))
            }
            Cluster::Real(peers) => Connection::Real(peers[broker.0 as usize - 1].connect(who)),
        });
        match (connection, &mut self.cluster) {
            (Connection::Real(stream), _) => peer::exchange(stream, &frame),
            (Connection::Simulated(broker, conn), Cluster::Simulated(world)) => {
                world.request_on(*broker, *conn, frame, RESPONSE_LIMIT_MS)
            }
            (Connection::Simulated(..), Cluster::Real(_)) => unreachable!("a real cluster has real connections"),
        }
    }

    pub(super) fn disconnect(&mut self, name: &str) -> String {
        if let (Connection::Simulated(broker, conn), Cluster::Simulated(world)) =
            (self.connections.remove(name).expect("an open connection"), &mut self.cluster)
        {
            world.disconnect(broker, conn);
        }
        self.cluster.wait_ms(500);
        "NONE".into()
    }
}
