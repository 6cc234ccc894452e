//! A client's known brokers and its connections to them: first the bootstrap servers, then the brokers listed in the
//! metadata (Kafka: `NetworkClient` with its `MetadataUpdater`).

use lab_common::{
    id::{Endpoint, NodeId},
    sorted::SortedMap,
};
use lab_protocol::{security::ClientSecurity, wire::api::Request};
use lab_runtime::{
    machine::{Ctx, Input, Now, Time},
    net::{NetworkClient, NetworkEvent, NetworkSettings},
    trace::EventKind,
    view::AccessView,
};

/// Identifies a server that a client connects to: a broker ID, or a negative number for a bootstrap address.
pub(crate) type Peer = i32;

/// The time that a client waits for a pending connection attempt before it also tries to connect to another broker.
const CONNECT_GRACE_MS: u64 = 1000;

#[derive(Clone, Debug)]
pub(crate) struct Links<T> {
    network: NetworkClient<T>,
    bootstrap: SortedMap<Peer, Endpoint>,
    brokers: SortedMap<Peer, Endpoint>,
    /// An error message, set if a broker supports no usable version of a request. It is never cleared, because a retry
    /// would fail the same way.
    request_error: Option<String>,
    /// The broker that most recently refused a connection. Cleared when that broker responds.
    unreachable: Option<Peer>,
}

impl<T> Links<T> {
    pub(crate) fn new(
        bootstrap: &[Endpoint],
        settings: NetworkSettings,
        security: &ClientSecurity,
        rng: fastrand::Rng,
    ) -> Self {
        let bootstrap = bootstrap.iter().zip(1..).map(|(endpoint, i)| (-i, endpoint.clone())).collect();
        let mut network = NetworkClient::new(settings, rng);
        network.set_security(security.clone());
        Self { network, bootstrap, brokers: SortedMap::new(), request_error: None, unreachable: None }
    }

    /// Replaces the known brokers, and closes idle connections to bootstrap or outdated addresses.
    pub(crate) fn set_brokers(&mut self, ctx: &mut Ctx<'_>, brokers: SortedMap<Peer, Endpoint>) {
        if brokers.is_empty() {
            return;
        }
        let stale = |node: &NodeId| node.0 < 0 || brokers.get(&node.0) != self.brokers.get(&node.0);
        let stale: Vec<NodeId> = self.network.idle().filter(stale).collect();
        for node in stale {
            self.network.close(ctx, node);
        }
        self.brokers = brokers;
    }

    /// Sets the cluster that the brokers must belong to, from a Metadata response.
    pub(crate) fn set_cluster_id(&mut self, cluster_id: Option<&String>) {
        self.network.set_cluster_id(cluster_id.cloned());
    }

    /// Adds or updates one broker's address, learned from a FindCoordinator response or a new-leader hint (KIP-951).
    pub(crate) fn add_broker(&mut self, peer: Peer, endpoint: Endpoint) {
        self.brokers.insert(peer, endpoint);
    }

    /// Whether the broker's address is known.
    pub(crate) fn knows(&self, peer: Peer) -> bool {
        self.brokers.contains_key(&peer)
    }

    /// Whether requests can be sent to `peer` now. If not, starts connecting, unless a reconnect backoff is in effect.
    pub(crate) fn ready(&mut self, ctx: &mut Ctx<'_>, peer: Peer) -> bool {
        let known = self.brokers.get(&peer).or_else(|| self.bootstrap.get(&peer));
        match known {
            Some(endpoint) => self.network.ready(&mut in_ms(ctx), NodeId(peer), endpoint),
            None => self.network.is_ready(NodeId(peer)),
        }
    }

    /// Returns the ready broker with the fewest requests in flight, or `None` while connecting. If no known broker is
    /// reachable, falls back to the bootstrap servers (KIP-899).
    pub(crate) fn any_ready(&mut self, ctx: &mut Ctx<'_>) -> Option<Peer> {
        if let Some(node) = self.network.least_loaded() {
            return Some(node.0);
        }
        let now = in_ms(ctx).now.mono;
        if self.network.has_connected_within(now, CONNECT_GRACE_MS) {
            return None;
        }
        for known in [&self.brokers, &self.bootstrap] {
            if let Some(node) = self.network.random_connectable(now, known.keys().map(|&peer| NodeId(peer))) {
                self.network.ready(&mut in_ms(ctx), node, &known[&node.0]);
                break;
            }
        }
        None
    }

    /// Returns the broker and the tag of each request that is in flight to a known broker.
    pub(crate) fn requests(&self) -> impl Iterator<Item = (Peer, &T)> {
        self.brokers.keys().flat_map(|&peer| self.network.in_flight(NodeId(peer)).map(move |tag| (peer, tag)))
    }

    pub(crate) fn in_flight(&self, peer: Peer) -> usize {
        self.network.in_flight(NodeId(peer)).count()
    }

    /// Returns the highest version of request type `R`, at most `limit`, that both this client and the broker `peer`
    /// support. Returns `None` if there is none or the connection is not ready.
    pub(crate) fn version<R: Request>(&self, peer: Peer, limit: i16) -> Option<i16> {
        self.network.version::<R>(NodeId(peer), limit)
    }

    /// Returns the highest version of request `R`, at most `limit`, that both this client and the broker `peer`
    /// support. Returns `None` if there is no such version or the broker's versions are not known yet. If the broker is
    /// connected but no version fits, also sets [`Self::request_error`] (`UnsupportedVersionException`).
    pub(crate) fn negotiate<R: Request>(&mut self, peer: Peer, limit: i16) -> Option<i16> {
        let version = self.version::<R>(peer, limit);
        if version.is_none() && self.network.is_ready(NodeId(peer)) {
            let error = format!("{} supports no usable version of {}", self.address(peer), R::KEY.name());
            self.request_error = Some(error);
        }
        version
    }

    /// Returns the reason why a request could not be sent: the broker lacks the API, or the request cannot be encoded.
    /// Retrying does not help in either case. Returns `None` if neither has happened.
    pub(crate) fn request_error(&self) -> Option<&str> {
        self.request_error.as_deref().or(self.network.encode_error())
    }

    /// Returns Java's exception for a rejected login, until a later login succeeds.
    pub(crate) fn login_error(&self) -> Option<String> {
        self.network.login_error().map(ToString::to_string)
    }

    /// Returns how a client with this `security` connects, and how much these connections are throttled.
    pub(crate) fn access_view(&self, security: &ClientSecurity) -> AccessView {
        let (throttle_ms, throttled_ms) = self.network.throttle_ms();
        AccessView { throttle_ms, throttled_ms, ..AccessView::of(security) }
    }

    /// Returns `cannot connect to HOST:PORT` for the server that last refused a connection, if any. The error is
    /// cleared when that server responds. If the refusing server was a bootstrap address, a response from any server
    /// clears it.
    pub(crate) fn connect_error(&self) -> Option<String> {
        self.unreachable.map(|peer| format!("cannot connect to {}", self.address(peer)))
    }

    fn address(&self, peer: Peer) -> String {
        let endpoint = self.brokers.get(&peer).or_else(|| self.bootstrap.get(&peer));
        endpoint.map_or_else(|| format!("broker {peer}"), Endpoint::to_string)
    }

    /// Sends a request to the broker `peer`, whose connection must be ready. `tag` comes back in the response or
    /// failure event, so that the caller can match it to the request.
    pub(crate) fn send<R: Request>(&mut self, ctx: &mut Ctx<'_>, peer: Peer, version: i16, request: &R, tag: T) {
        self.network.send(&mut in_ms(ctx), NodeId(peer), version, request, tag);
    }

    /// Sends a request with a custom timeout. Used instead of [`Self::send`] for requests that the broker may hold for
    /// a long time.
    pub(crate) fn send_with_timeout<R: Request>(
        &mut self,
        ctx: &mut Ctx<'_>,
        peer: Peer,
        version: i16,
        request: &R,
        tag: T,
        timeout_ms: u64,
    ) {
        self.network.send_with_timeout(&mut in_ms(ctx), NodeId(peer), version, request, tag, timeout_ms);
    }

    /// Sends a request that gets no response (`acks=0`).
    pub(crate) fn send_without_response<R: Request>(
        &mut self,
        ctx: &mut Ctx<'_>,
        peer: Peer,
        version: i16,
        request: &R,
    ) {
        self.network.send_without_response(ctx, NodeId(peer), version, request);
    }

    /// Passes a network input, such as a received frame or a closed connection, to the `NetworkClient`. Call
    /// `take_events` afterwards to get the resulting responses and disconnects.
    pub(crate) fn handle(&mut self, ctx: &mut Ctx<'_>, input: &Input) {
        self.network.handle(&mut in_ms(ctx), input);
    }

    /// Times out overdue requests and connection attempts.
    pub(crate) fn expire(&mut self, ctx: &mut Ctx<'_>) {
        self.network.expire(&mut in_ms(ctx));
    }

    /// Removes and returns the responses, failed requests and disconnects that have occurred since the last call, in
    /// order.
    pub(crate) fn take_events(&mut self, ctx: &mut Ctx<'_>) -> Vec<NetworkEvent<T>> {
        if self.network.take_rebootstrap() {
            self.brokers.clear();
        }
        let events = self.network.take_events();
        for event in &events {
            match *event {
                NetworkEvent::Disconnected { node, refused: true } => {
                    self.unreachable = Some(node.0);
                    if node.0 >= 0 {
                        ctx.out.trace(|| EventKind::ConnectRefused { to: node });
                    }
                }
                // Any response makes an unreachable bootstrap address irrelevant.
                NetworkEvent::Answer { node, .. } => {
                    self.unreachable = self.unreachable.filter(|&peer| peer >= 0 && peer != node.0);
                }
                _ => {}
            }
        }
        events
    }

    /// Returns the earliest time at which a timeout is due or a reconnect backoff ends, or `None` if neither is
    /// pending. Call [`Self::expire`] to handle a timeout.
    pub(crate) fn deadline_ms(&self, now_ms: u64) -> Option<u64> {
        let retry_at = self.network.next_retry_at(Time::from_ms(now_ms));
        self.network.deadline().into_iter().chain(retry_at).min().map(Time::as_ms)
    }
}

/// Returns a context like `ctx` whose monotonic time is rounded down to whole milliseconds, the resolution of Kafka's
/// clients.
fn in_ms<'a>(ctx: &'a mut Ctx<'_>) -> Ctx<'a> {
    let mono = Time::from_ms(ctx.ms());
    Ctx { now: Now { mono, ..ctx.now }, disk: &mut *ctx.disk, out: &mut *ctx.out }
}
