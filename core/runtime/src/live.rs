//! The `/api/live` protocol between the page and a running cluster: one JSON message per WebSocket text frame.
//!
//! The page opens `ws://HOST/api/live?token=TOKEN`. The per-run token comes from `GET /api/session`, which only a
//! same-origin page can read. The server sends [`ServerMessage::Hello`] once, then the changed sections of the view
//! ([`Update`]) several times a second, and events as they occur. Each [`ClientMessage`] gets exactly one
//! [`ServerMessage::Done`] or [`ServerMessage::Frame`] with the same id.
//!
//! With `&lesson=NAME`, the socket is for a new cluster with that lesson's topics and clients, which ends with the socket.

mod clients;
mod sections;

#[doc(hidden)]
pub use clients::PAGE_CLIENT_ID;
pub use clients::add_clients;
use lab_common::id::EventId;
pub use sections::{Assembly, Changes, Section, Update};
use serde::{Deserialize, Serialize};

use crate::{
    trace::Event,
    view::{Action, TerminalCommand},
};

/// The response to `GET /api/session`, which tells the web page whether a real cluster is attached and how to connect
/// to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionInfo {
    /// Whether this server is attached to a cluster of real processes. If not, it only serves the web page's files.
    pub live: bool,
    /// The token that a client must present to open the `/api/live` WebSocket. Only a same-origin page can read it.
    /// Empty if the server has no cluster, or if it requires the token in the request's query and did not get it.
    pub token: String,
}

/// A message from the server to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ServerMessage {
    /// The first message that the server sends on a new WebSocket connection. It describes the attached cluster.
    Hello {
        cluster_id: String,
        /// The cluster's `bootstrap.servers` value for Kafka clients: a comma-separated list of `HOST:PORT` addresses.
        bootstrap: String,
        /// The simulator features that a real cluster lacks, each with a reason. The web page shows that reason in
        /// place of the feature's control.
        cannot: Vec<UnsupportedFeature>,
    },
    /// The last message, if a lesson's cluster did not start or has been removed.
    Failed { why: String },
    /// The cluster's new `bootstrap.servers` value, after a broker was added or removed.
    Bootstrap { bootstrap: String },
    /// The changes to the cluster view since the previous update. Times are from the clock of the supervisor process,
    /// which runs the nodes.
    Update(Box<Update>),
    /// New trace events from the cluster, in the order in which the server received them. `dropped` counts earlier
    /// events that were discarded because they arrived too fast.
    Events { events: Vec<Event>, dropped: u64 },
    /// Reports that the server has finished the web page's request with this `id`. `error` is the error message if the
    /// request failed.
    Done { id: u64, error: Option<String> },
    /// The state and output so far of the Kafka CLI command that the user ran in the web page's terminal. The server
    /// sends it on every change, and only to the page that ran the command.
    Typed(TerminalCommand),
    /// The response to [`LiveRequest::Frame`]. `hex` is the Kafka frame in hexadecimal, without its length prefix, and
    /// truncated if long. `len` is its full length in bytes.
    Frame { id: u64, frame: EventId, hex: String, len: u32 },
}

/// A simulator feature that a real cluster does not support.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsupportedFeature {
    /// The name of the simulator feature that a real cluster lacks, such as `rewind` or `power_loss`.
    pub what: String,
    pub why: String,
}

/// A request that the web page sends to a running cluster over the `/api/live` WebSocket.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientMessage {
    /// A request id that the web page chooses. The server repeats it in the response.
    pub id: u64,
    #[serde(flatten)]
    pub ask: LiveRequest,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum LiveRequest {
    /// Requests the bytes of a Kafka request or response. `frame` is the id of the recent `Sent` event that recorded
    /// it.
    Frame {
        frame: EventId,
    },
    Act(Action),
}

#[cfg(test)]
mod tests {
    use lab_common::id::NodeId;

    use super::*;

    #[test]
    fn a_client_message_is_what_it_asks_with_an_id() {
        for (text, ask) in [
            (r#"{"id":7,"action":"kill","node":1}"#, LiveRequest::Act(Action::Kill { node: NodeId(1) })),
            (r#"{"id":7,"frame":41}"#, LiveRequest::Frame { frame: EventId(41) }),
        ] {
            let message = ClientMessage { id: 7, ask };
            assert_eq!(serde_json::from_str::<ClientMessage>(text).unwrap(), message);
            assert_eq!(serde_json::to_string(&message).unwrap(), text);
        }
    }
}
