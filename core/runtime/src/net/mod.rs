//! Connections. Those that a machine opens are a [`NetworkClient`]'s, as in Kafka: opened and backed off from, with versions
//! agreed on, and with requests in flight, each of which is somebody's. Who uses it keeps which request to send next and what
//! the answer means. Those that others opened are [`Connections`]: who is there, and one request at a time.

mod api_versions;
mod backoff;
mod connection;
mod connections;
mod limits;
mod network_client;
mod nodes;
mod rejected;
mod session;
#[cfg(test)]
mod tests;

pub use api_versions::assumed_version;
pub use backoff::backoff_ms;
pub use connections::Connections;
pub use limits::Limits;
pub use network_client::CLIENT_SOFTWARE_VERSION;
pub use network_client::{ClientRequest, NetworkClient, NetworkEvent, NetworkSettings};
pub use session::Session;
