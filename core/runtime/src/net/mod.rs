//! Connection management. As in Kafka, [`NetworkClient`] handles outbound connections: connecting, reconnect backoff,
//! API version negotiation and in-flight requests. Its caller decides which request to send next and interprets the
//! responses. [`Connections`] handles inbound connections: it tracks each peer and admits one request at a time.

mod api_versions;
mod backoff;
mod connection;
mod connections;
mod limits;
#[doc(hidden)]
pub mod localhost;
mod login;
mod network_client;
mod nodes;
mod rejected;
mod session;
#[cfg(test)]
mod tests;
mod throttle;

pub use api_versions::assumed_version;
pub use backoff::backoff_ms;
pub use connections::{Connections, Throttling};
pub use limits::Limits;
pub use login::LoginError;
pub use network_client::{CLIENT_SOFTWARE_VERSION, ClientRequest, NetworkClient, NetworkEvent, NetworkSettings};
pub use session::Session;
