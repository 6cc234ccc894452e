//! Connections from clients outside the simulator. Their requests are actions, so a session replays the cluster's side
//! of the conversation without the client.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, EventId, NodeId},
    sorted::SortedMap,
};
use lab_runtime::{machine::Input, trace::EventKind, view::Action};

use super::World;
use crate::sim::{
    facts::{self, ConnFacts, Sent},
    network::NodeIndex,
    process::{ADMIN, Role},
};

/// The first connection ID of outside clients, above those of simulated connections and of external requests.
const FIRST_CONN: u64 = 1 << 41;

#[derive(Clone, Debug, Default)]
pub(super) struct Wires {
    open: SortedMap<u32, (NodeIndex, ConnFacts)>,
    /// The responses that the client has not taken yet. `None` in a replay, which has no client.
    responses: Option<Vec<(u32, Option<Bytes>)>>,
}

impl World {
    /// Sends `frame` to `broker` as an [`Action::Wire`], or closes the connection if it is empty. As on a real
    /// connection, the broker takes one request at a time, so wait for each response.
    #[doc(hidden)]
    pub fn send_on_wire(&mut self, connection: u32, broker: NodeId, frame: &[u8]) -> Result<(), String> {
        self.wires.responses.get_or_insert_default();
        let digits = frame.iter().flat_map(|byte| [byte >> 4, byte & 15]);
        let frame = digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect();
        self.act(&Action::Wire { connection, broker, frame })
    }

    /// Returns the new responses to [`Self::send_on_wire`] by connection. `None` means that the broker closed it.
    #[doc(hidden)]
    pub fn take_wire_responses(&mut self) -> Vec<(u32, Option<Bytes>)> {
        self.wires.responses.as_mut().map(std::mem::take).unwrap_or_default()
    }

    pub(in crate::sim) fn deliver_wire(&mut self, connection: u32, broker: NodeId, hex: &str) -> Result<(), String> {
        let bytes = Bytes::from(hex::decode(hex).map_err(|_| "the frame is not hexadecimal")?);
        let is_serving = |ix: &NodeIndex| self.nodes[*ix].role == Role::Broker && self.nodes[*ix].listening;
        let ix = self.index(broker).filter(is_serving).ok_or_else(|| format!("broker {broker} is not listening"))?;
        let conn = ConnId(FIRST_CONN + u64::from(connection));
        match self.wires.open.get(&connection) {
            Some((other, _)) if *other != ix => return Err(format!("connection {connection} leads to another broker")),
            None if bytes.is_empty() => return Err(format!("connection {connection} is not open")),
            None => {
                self.wires.open.insert(connection, (ix, ConnFacts::default()));
                self.dispatch_or_queue(ix, self.accepted(ix, self.nodes[ix].endpoint.port, conn, "outside:1".into()));
            }
            Some(_) => {}
        }
        if bytes.is_empty() {
            self.wires.open.remove(&connection);
            self.dispatch_or_queue(ix, Input::Closed { conn });
        } else if let Some(sent) = self.record_wire_frame(connection, &bytes, false, None) {
            self.dispatch_or_queue(ix, Input::Frame { conn, bytes, cause: Some(sent) });
        }
        Ok(())
    }

    /// Passes a server's `frame` to the outside client on `conn`, if there is one. `None` closes the connection.
    pub(super) fn respond_on_wire(
        &mut self,
        ix: NodeIndex,
        conn: ConnId,
        frame: Option<Bytes>,
        cause: Option<EventId>,
    ) {
        let Some(connection) = conn.0.checked_sub(FIRST_CONN).and_then(|it| u32::try_from(it).ok()) else { return };
        if self.wires.open.get(&connection).is_none_or(|(broker, _)| *broker != ix) {
            return;
        }
        match &frame {
            Some(frame) => _ = self.record_wire_frame(connection, frame, true, cause),
            None => _ = self.wires.open.remove(&connection),
        }
        if let Some(responses) = &mut self.wires.responses {
            responses.push((connection, frame));
        }
    }

    pub(super) fn close_wires(&mut self, ix: NodeIndex) {
        for connection in self.wires.open.keys().copied().collect::<Vec<_>>() {
            self.respond_on_wire(ix, ConnId(FIRST_CONN + u64::from(connection)), None, None);
        }
    }

    /// Records the `Sent` event of a frame, in which the hidden admin client stands for the outside client.
    fn record_wire_frame(
        &mut self,
        connection: u32,
        frame: &Bytes,
        response: bool,
        cause: Option<EventId>,
    ) -> Option<EventId> {
        let client = self.index(ADMIN)?;
        let (broker, known) = self.wires.open.get_mut(&connection)?;
        let (from, to) = if response { (*broker, client) } else { (client, *broker) };
        let info = Sent { from: self.nodes[from].id, to: self.nodes[to].id, response, arrives_at: self.now };
        let described = facts::describe(known, &mut self.topic_names, &info, frame, self.tracing).ok().flatten();
        let facts = || Box::new(described.unwrap_or_else(|| facts::unknown(&info, frame.len())));
        let sent = self.record_event(from, cause, || EventKind::Sent(facts()));
        if self.tracing {
            self.frames.push((sent, frame.clone()));
        }
        Some(sent)
    }
}
