//! A channel for requests to brokers, including this one (Kafka: `InterBrokerSendThread`). When a broker's previous
//! response arrives, all items queued for that broker are sent in one request.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{api::Request, frame::parse_response},
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::{NetworkClient, NetworkEvent, NetworkSettings},
};

use crate::metadata::image::MetadataImage;

/// The delay before reconnecting after a connection is lost.
const RECONNECT_BACKOFF_MS: u64 = 50;

#[derive(Clone, Debug)]
pub(crate) struct BrokerChannel<T> {
    network: NetworkClient<Vec<T>>,
    /// The name of the listener to connect to (`inter.broker.listener.name`).
    listener: String,
    waiting: SortedMap<NodeId, Vec<T>>,
    responses: Vec<BrokerResponse<T>>,
    /// Whether the channel is known to have no queued item and no timer. It is polled several times for each input.
    is_quiescent: bool,
}

/// The outcome of a request that this broker sent to another broker or to itself. It holds the queued items from which
/// the request was built, and the response if one arrived.
#[derive(Clone, Debug)]
pub(crate) struct BrokerResponse<T> {
    /// The items that the caller queued with `BrokerChannel::enqueue` and that were batched into this request. They are
    /// returned even if the request could not be sent.
    pub items: Vec<T>,
    /// The response's version and frame. `None` if the request failed or the broker is unavailable.
    frame: Option<(i16, Bytes)>,
}

impl<T> BrokerResponse<T> {
    /// Decodes the response. Returns `None` if it is missing or malformed.
    pub(crate) fn read<R: Request>(&self) -> Option<R::Response> {
        let (version, frame) = self.frame.as_ref()?;
        parse_response::<R>(*version, frame).ok().map(|(_, response)| response)
    }
}

impl<T> BrokerChannel<T> {
    pub(crate) fn new(config: &NodeConfig, name: &str) -> Self {
        let settings = NetworkSettings {
            client_id: format!("broker-{}-{name}", config.node_id),
            reconnect_backoff_ms: RECONNECT_BACKOFF_MS,
            reconnect_backoff_max_ms: RECONNECT_BACKOFF_MS,
            socket_connection_setup_timeout_ms: config.socket_connection_setup_timeout_ms,
            request_timeout_ms: config.request_timeout_ms,
            discover_broker_versions: false,
        };
        let network =
            crate::security::log_in_to_brokers(NetworkClient::new(settings, fastrand::Rng::with_seed(0)), config);
        let listener = config.inter_broker_listener_name.clone();
        Self { network, listener, waiting: SortedMap::new(), responses: Vec::new(), is_quiescent: true }
    }

    pub(crate) fn enqueue(&mut self, node: NodeId, item: T) {
        self.is_quiescent = false;
        self.waiting.entry(node).or_default().push(item);
    }

    /// Handles a network event, such as a received response, if the event is for one of this channel's connections.
    /// Ignores any other input.
    pub(crate) fn handle_connection(&mut self, ctx: &mut Ctx, input: &Input) {
        self.is_quiescent = false;
        self.network.handle(ctx, input);
        self.take_events();
    }

    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.network.owns(conn)
    }

    fn take_events(&mut self) {
        for event in self.network.take_events() {
            match event {
                NetworkEvent::Answer { tag: items, version, frame, .. } => {
                    self.responses.push(BrokerResponse { items, frame: Some((version, frame)) });
                }
                NetworkEvent::Lost { tag: items, .. } => self.responses.push(BrokerResponse { items, frame: None }),
                // Leadership may have moved, so the caller must look up the destination again.
                NetworkEvent::Disconnected { node, .. } => self.fail_queued(node),
            }
        }
    }

    fn fail_queued(&mut self, node: NodeId) {
        if let Some(items) = self.waiting.remove(&node) {
            self.responses.push(BrokerResponse { items, frame: None });
        }
    }

    /// Sends everything queued with `enqueue`, as one request per destination broker, connecting first if needed.
    /// `write` builds that request for API `version`.
    ///
    /// If a request times out, or its broker is fenced or unknown, `take_responses` returns its items without a
    /// response.
    pub(crate) fn drive<R: Request>(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        version: i16,
        write: impl Fn(&[T]) -> R,
    ) {
        self.drive_with(ctx, image, |network, ctx, node, items| {
            network.send(ctx, node, version, &write(&items), items);
            Vec::new()
        });
    }

    /// Like [`Self::drive`], for items that do not all fit in one request. `send` sends some of a broker's items, and
    /// returns the rest.
    pub(crate) fn drive_with(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        send: impl Fn(&mut NetworkClient<Vec<T>>, &mut Ctx, NodeId, Vec<T>) -> Vec<T>,
    ) {
        if self.is_quiescent {
            return;
        }
        self.network.expire(ctx);
        self.take_events();
        let nodes: Vec<NodeId> = self.waiting.keys().copied().collect();
        for node in nodes {
            if self.network.is_busy(node) {
                continue;
            }
            match image.broker(node).filter(|broker| !broker.fenced).and_then(|broker| broker.endpoint(&self.listener))
            {
                None => self.fail_queued(node),
                Some(endpoint) => {
                    if self.network.ready(ctx, node, endpoint)
                        && let Some(items) = self.waiting.remove(&node)
                    {
                        let rest = send(&mut self.network, ctx, node, items);
                        self.waiting.extend((!rest.is_empty()).then_some((node, rest)));
                    }
                }
            }
        }
        self.is_quiescent = self.waiting.is_empty() && self.network.deadline().is_none();
    }

    pub(crate) fn take_responses(&mut self) -> Vec<BrokerResponse<T>> {
        std::mem::take(&mut self.responses)
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        if self.is_quiescent {
            return None;
        }
        let unconnected = self.waiting.keys().filter(|&&node| !self.network.is_connected(node));
        unconnected.map(|&node| self.network.retry_at(node)).chain(self.network.deadline()).min()
    }
}
