//! Sends requests to other nodes over outbound connections (Kafka: `NetworkClient`).
//!
//! The caller connects to a node with [`NetworkClient::ready`] and sends each request with its own tag. It passes every
//! connection input to [`NetworkClient::handle`], calls [`NetworkClient::expire`] at [`NetworkClient::deadline`], and
//! collects the results with [`NetworkClient::take_events`]. Each tag is returned with either the response or an event
//! that reports the request as lost.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::SortedMap,
};
use lab_protocol::wire::{
    api::{ApiKey, Request},
    api_versions::ApiVersionsRequest,
    error::ErrorCode,
    frame,
    message::Message,
};

use super::{
    api_versions::{NodeApiVersions, assumed_version},
    connection::{ConnectionState, InFlight, Node},
    login::Credentials,
    throttle::{Throttles, api_of},
};
use crate::{
    machine::{Ctx, Input, Part, Time},
    stats::ChannelStats,
};

/// The client software version sent in ApiVersions requests. Update it only when the clients' requests change anyway,
/// because any change to the simulated traffic invalidates the hashes in shared links and recordings.
pub const CLIENT_SOFTWARE_VERSION: &str = "0.2.0";

/// Network client settings, named after Kafka's config keys.
#[derive(Clone, Debug)]
pub struct NetworkSettings {
    pub client_id: String,
    pub reconnect_backoff_ms: u64,
    pub reconnect_backoff_max_ms: u64,
    pub socket_connection_setup_timeout_ms: u64,
    pub request_timeout_ms: u64,
    /// Whether the client starts each connection with an ApiVersions request, to learn which API versions the node
    /// supports. If not, the client assumes that the node supports the latest versions.
    pub discover_broker_versions: bool,
}

/// A response, lost request or disconnection that `NetworkClient` reports. `T` is the caller's tag, which identifies
/// the request.
#[derive(Clone, Debug, PartialEq)]
pub enum NetworkEvent<T> {
    Answer {
        node: NodeId,
        tag: T,
        version: i16,
        frame: Bytes,
    },
    /// The connection closed before the response arrived. The request may or may not have been processed.
    Lost {
        node: NodeId,
        tag: T,
    },
    /// The connection to `node` closed. `refused` is true if it was never established.
    Disconnected {
        node: NodeId,
        refused: bool,
    },
}

/// An encoded request, which can be sent more than once.
#[derive(Clone, Debug)]
pub struct ClientRequest {
    pub(super) correlation_id: i32,
    version: i16,
    /// The encoded frame, or empty if the request cannot be encoded at this version.
    pub(super) parts: Vec<Part>,
}

#[derive(Clone, Debug)]
pub struct NetworkClient<T> {
    pub(super) settings: NetworkSettings,
    pub(super) nodes: SortedMap<NodeId, Node<T>>,
    next_correlation_id: i32,
    pub(super) rng: fastrand::Rng,
    pub(super) events: Vec<NetworkEvent<T>>,
    encode_error: Option<String>,
    pub(super) throttles: Throttles,
    /// `None` without SASL.
    pub(super) credentials: Option<Box<Credentials>>,
    stats: ChannelStats,
    /// The cluster to which the nodes are expected to belong, which each broker is asked to confirm (KIP-1242).
    cluster_id: Option<String>,
    must_rebootstrap: bool,
}

impl<T> NetworkClient<T> {
    /// Creates a client. `rng` adds jitter to the reconnect backoff.
    pub fn new(settings: NetworkSettings, rng: fastrand::Rng) -> Self {
        Self {
            settings,
            nodes: SortedMap::new(),
            next_correlation_id: 0,
            rng,
            events: Vec::new(),
            encode_error: None,
            throttles: Throttles::default(),
            credentials: None,
            stats: ChannelStats::default(),
            cluster_id: None,
            must_rebootstrap: false,
        }
    }

    /// Sets the cluster whose metadata gave the nodes' addresses. A broker then rejects a new connection unless it has
    /// this cluster ID and the expected node ID (KIP-1242).
    pub fn set_cluster_id(&mut self, cluster_id: Option<String>) {
        self.cluster_id = cluster_id;
    }

    /// Whether a broker has rejected a connection as misdirected since the last call. The caller must then drop the
    /// addresses that it knows, and use its bootstrap servers.
    pub fn take_rebootstrap(&mut self) -> bool {
        std::mem::take(&mut self.must_rebootstrap)
    }

    /// Returns the traffic so far, apart from logins and requests that get no response.
    pub fn stats(&self) -> ChannelStats {
        self.stats
    }
}

/// Methods that encode and send requests.
impl<T> NetworkClient<T> {
    /// Returns the highest version of `R` that both sides support, at most `limit`. `None` if there is none or the node
    /// is not ready.
    pub fn version<R: Request>(&self, node: NodeId, limit: i16) -> Option<i16> {
        match &self.connection(node)?.state {
            ConnectionState::Ready(Some(versions)) => versions.latest_usable::<R>(limit),
            ConnectionState::Ready(None) => Some(limit.min(assumed_version::<R>())),
            _ => None,
        }
    }

    /// Returns the values that the caller attached to the requests still awaiting a response from `node`, oldest first.
    pub fn in_flight(&self, node: NodeId) -> impl Iterator<Item = &T> {
        self.connection(node).into_iter().flat_map(|c| &c.in_flight).filter_map(|request| request.tag.as_ref())
    }

    /// Sends a request to `node`, whose connection must be ready. `tag` is any value of the caller's choice; it comes
    /// back in the `NetworkEvent` that reports the response or its loss.
    pub fn send<R: Request>(&mut self, ctx: &mut Ctx<'_>, node: NodeId, version: i16, request: &R, tag: T) {
        self.send_with_timeout(ctx, node, version, request, tag, self.settings.request_timeout_ms);
    }

    /// Like [`Self::send`], but with a custom timeout, for a request that the server may delay for a long time.
    pub fn send_with_timeout<R: Request>(
        &mut self,
        ctx: &mut Ctx<'_>,
        node: NodeId,
        version: i16,
        request: &R,
        tag: T,
        timeout_ms: u64,
    ) {
        let request = self.new_request(version, request);
        self.transmit(ctx, node, request, Some(tag), timeout_ms);
    }

    /// Sends a request that gets no response (acks=0).
    pub fn send_without_response<R: Request>(&mut self, ctx: &mut Ctx<'_>, node: NodeId, version: i16, request: &R) {
        let request = self.new_request(version, request);
        self.send_frame(ctx, node, request.parts);
    }

    /// Encodes a request to be sent later with [`Self::send_request`].
    pub fn new_request<R: Request>(&mut self, version: i16, request: &R) -> ClientRequest {
        let correlation_id = self.next_correlation_id();
        let parts = frame::try_request_parts(version, correlation_id, &self.settings.client_id, request);
        // Encoding can fail only at an older version that was negotiated with the node.
        assert!(parts.is_ok() || self.settings.discover_broker_versions, "version {version} cannot encode {request:?}");
        if let Err(error) = &parts {
            self.encode_error = Some(frame::encode_error_text::<R>(version, error));
        }
        ClientRequest { correlation_id, version, parts: parts.unwrap_or_default() }
    }

    /// Returns the error message for the most recent request that could not be encoded in the negotiated version, or
    /// `None` if every request could be.
    pub fn encode_error(&self) -> Option<&str> {
        self.encode_error.as_deref()
    }

    pub fn send_request(&mut self, ctx: &mut Ctx<'_>, node: NodeId, request: ClientRequest, tag: T) {
        self.transmit(ctx, node, request, Some(tag), self.settings.request_timeout_ms);
    }

    fn next_correlation_id(&mut self) -> i32 {
        self.next_correlation_id = self.next_correlation_id.wrapping_add(1) & i32::MAX;
        self.next_correlation_id
    }

    fn transmit(&mut self, ctx: &mut Ctx<'_>, node: NodeId, request: ClientRequest, tag: Option<T>, timeout_ms: u64) {
        let ClientRequest { correlation_id, version, parts } = request;
        let api = api_of(&parts);
        self.stats.requests += 1;
        self.stats.bytes_out += parts.iter().map(Part::len).sum::<usize>() as u64;
        self.send_frame(ctx, node, parts);
        let Some(connection) = self.nodes.get_mut(&node).and_then(|node| node.connection.as_mut()) else { return };
        let deadline = ctx.now.mono.plus_ms(timeout_ms);
        connection.in_flight.push_back(InFlight { correlation_id, api, version, deadline, tag });
    }

    fn send_frame(&mut self, ctx: &mut Ctx<'_>, node: NodeId, parts: Vec<Part>) {
        // A request that could not be encoded is never sent, and is reported as lost when it times out.
        match self.connection(node).filter(|_| !parts.is_empty()) {
            Some(connection) if connection.sasl.is_none() => ctx.out.send(connection.conn, parts),
            Some(_) => self.send_in_session(ctx, node, parts),
            None => {}
        }
    }
}

/// Methods that handle connection events, responses and timeouts.
impl<T> NetworkClient<T> {
    /// Handles `input` if it reports that one of this client's connections has opened, received a frame or closed.
    /// Ignores every other input.
    pub fn handle(&mut self, ctx: &mut Ctx<'_>, input: &Input) {
        match input {
            Input::Opened { conn, .. } => self.handle_opened(ctx, *conn),
            Input::Frame { conn, bytes, .. } => self.handle_frame(ctx, *conn, bytes),
            Input::Closed { conn } => {
                if let Some(node) = self.node_of(*conn) {
                    self.disconnected(ctx.now.mono, node);
                }
            }
            _ => {}
        }
    }

    /// Closes connections whose setup or in-flight request has timed out. One timed-out request closes the whole
    /// connection, because responses arrive in order.
    pub fn expire(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now.mono;
        self.throttles.expire(now);
        let late: Vec<NodeId> = self.connections().filter(|(_, c)| c.deadline() <= now).map(|(node, _)| node).collect();
        for node in late {
            self.disconnect(ctx, node);
        }
    }

    /// Returns the time of the next timeout or end of a throttle, at which [`Self::expire`] must be called. Returns
    /// `None` if no timeout is pending.
    pub fn deadline(&self) -> Option<Time> {
        let timeouts = self.connections().map(|(_, connection)| connection.deadline());
        timeouts.chain(self.throttles.deadline()).min().filter(|&at| at < Time::MAX)
    }

    /// Removes and returns the responses, lost requests and disconnects that have occurred since the last call, in
    /// order.
    pub fn take_events(&mut self) -> Vec<NetworkEvent<T>> {
        std::mem::take(&mut self.events)
    }

    fn handle_opened(&mut self, ctx: &mut Ctx<'_>, conn: ConnId) {
        let Some(id) = self.node_of(conn) else { return };
        if self.settings.discover_broker_versions {
            self.set_state(id, ConnectionState::CheckingApiVersions);
            let known = ctx.out.release().max_version(ApiKey::ApiVersions);
            self.send_api_versions(ctx, id, known.min(*ApiVersionsRequest::versions().end()));
        } else {
            self.versions_known(ctx, id, None);
        }
    }

    fn handle_frame(&mut self, ctx: &mut Ctx<'_>, conn: ConnId, bytes: &Bytes) {
        let Some(node) = self.node_of(conn) else { return };
        let connection = self.nodes.get_mut(&node).and_then(|node| node.connection.as_mut()).expect("just found");
        let response_id = frame::peek_correlation_id(bytes);
        if connection.sasl.as_ref().is_some_and(|session| session.awaits(response_id)) {
            return self.handle_login_response(ctx, node, bytes);
        }
        if connection.in_flight.front().is_none_or(|oldest| Some(oldest.correlation_id) != response_id) {
            // The correlation id is unexpected, so nothing more on this connection can be trusted.
            return self.disconnect(ctx, node);
        }
        let InFlight { api, version, tag, .. } = connection.in_flight.pop_front().expect("checked above");
        self.stats.responses += 1;
        self.stats.bytes_in += bytes.len() as u64;
        self.maybe_throttle(ctx.now.mono, node, api, version, bytes);
        match tag {
            Some(tag) => self.events.push(NetworkEvent::Answer { node, tag, version, frame: bytes.clone() }),
            None => self.handle_api_versions_response(ctx, node, version, bytes),
        }
    }

    fn send_api_versions(&mut self, ctx: &mut Ctx<'_>, node: NodeId, version: i16) {
        // A bootstrap server has a negative ID, and may be any broker.
        let cluster_id = self.cluster_id.clone().filter(|_| node.0 >= 0);
        let request = ApiVersionsRequest {
            node_id: if cluster_id.is_some() { node.0 } else { -1 },
            cluster_id,
            client_software_name: "kafka-lab".into(),
            client_software_version: CLIENT_SOFTWARE_VERSION.into(),
        };
        let request = self.new_request(version, &request);
        self.transmit(ctx, node, request, None, self.settings.request_timeout_ms);
    }

    /// Handles an ApiVersions response. A node that does not support the request's version responds in version 0 with
    /// `UNSUPPORTED_VERSION` (KIP-511).
    fn handle_api_versions_response(&mut self, ctx: &mut Ctx<'_>, node: NodeId, version: i16, bytes: &Bytes) {
        let read = |version| frame::parse_response::<ApiVersionsRequest>(version, bytes).map(|(_, response)| response);
        match read(version).or_else(|_| read(0)) {
            Ok(response) if response.error_code == 0 => {
                let versions = NodeApiVersions::from_response(&response, ctx.out.release());
                self.versions_known(ctx, node, Some(versions));
            }
            Ok(response) if response.error_code == ErrorCode::UnsupportedVersion as i16 && version > 0 => {
                let versions = response.api_keys.iter().find(|k| k.api_key == ApiKey::ApiVersions.code());
                self.send_api_versions(ctx, node, versions.map_or(0, |k| k.max_version).min(version - 1).max(0));
            }
            Ok(response) if response.error_code == ErrorCode::RebootstrapRequired.code() => {
                (self.cluster_id, self.must_rebootstrap) = (None, true);
                let all: Vec<NodeId> = self.connections().map(|(node, _)| node).filter(|node| node.0 >= 0).collect();
                all.into_iter().for_each(|node| self.disconnect(ctx, node));
            }
            _ => self.disconnect(ctx, node),
        }
    }

    fn versions_known(&mut self, ctx: &mut Ctx<'_>, node: NodeId, versions: Option<NodeApiVersions>) {
        if self.credentials.is_some() { self.log_in(ctx, node, versions) } else { self.became_ready(node, versions) }
    }

    pub(super) fn became_ready(&mut self, id: NodeId, versions: Option<NodeApiVersions>) {
        if let Some(node) = self.nodes.get_mut(&id) {
            node.failed_attempts = 0;
            node.retry_at = Time::ZERO;
        }
        self.set_state(id, ConnectionState::Ready(versions));
    }

    fn set_state(&mut self, node: NodeId, state: ConnectionState) {
        if let Some(connection) = self.nodes.get_mut(&node).and_then(|node| node.connection.as_mut()) {
            connection.state = state;
        }
    }
}
