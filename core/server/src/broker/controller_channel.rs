//! A channel to the active controller (Kafka: `NodeToControllerChannelManager`). Requests are queued, sent one at a
//! time, and retried across controller changes until their deadline.
//!
//! A broker has four channels, so that a heartbeat never waits behind a request such as CreateTopics.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, Endpoint, EventId, NodeId},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    config::NodeConfig,
    wire::{api::Request, frame::parse_response},
};
use lab_runtime::{
    machine::{Ctx, Input, Time},
    net::{ClientRequest, NetworkClient, NetworkEvent, NetworkSettings, assumed_version},
};

/// The delay before reconnecting to the controller after any disconnection, including a refused connection or a
/// NOT_CONTROLLER response.
const BACKOFF_MS: u64 = 50;

#[derive(Clone, Debug)]
pub(crate) struct ControllerChannel<P> {
    network: NetworkClient<ControllerRequest<P>>,
    /// The controller that this channel last connected to, or -1 before the first connection.
    node: NodeId,
    not_before: Time,
    /// The queued requests by their number. A retried request is the oldest, and so returns to the front.
    waiting: SortedMap<u64, ControllerRequest<P>>,
    /// The deadlines and numbers of the queued requests.
    deadlines: SortedSet<(Time, u64)>,
    last_number: u64,
}

/// A request to the controller. `purpose` is the context that the caller needs to handle the response.
#[derive(Clone, Debug)]
pub(crate) struct ControllerRequest<P> {
    pub purpose: P,
    number: u64,
    request: ClientRequest,
    /// The time at which the request expires. If `None`, the request is retried until a response arrives.
    deadline: Option<Time>,
    cause: Option<EventId>,
}

pub(crate) struct ControllerResponse<P> {
    pub question: ControllerRequest<P>,
    version: i16,
    frame: Bytes,
}

impl<P> ControllerResponse<P> {
    /// Decodes the response. Returns `None` if it is malformed.
    pub(crate) fn read<R: Request>(&self) -> Option<R::Response> {
        parse_response::<R>(self.version, &self.frame).ok().map(|(_, response)| response)
    }
}

impl<P: Clone> ControllerChannel<P> {
    /// Creates a channel to the controller, with `name` as part of its client ID. If a request gets no response in
    /// time, the channel reconnects and resends it. The time limit is the smaller of `retry_timeout_ms` and
    /// `controller.socket.timeout.ms`.
    pub(crate) fn new(config: &NodeConfig, name: &str, retry_timeout_ms: u64) -> Self {
        let settings = NetworkSettings {
            client_id: format!("broker-{}-{name}", config.node_id),
            reconnect_backoff_ms: BACKOFF_MS,
            reconnect_backoff_max_ms: BACKOFF_MS,
            socket_connection_setup_timeout_ms: config.socket_connection_setup_timeout_ms,
            request_timeout_ms: retry_timeout_ms.min(config.controller_socket_timeout_ms),
            discover_broker_versions: false,
        };
        Self {
            network: crate::security::log_in_to_controllers(
                NetworkClient::new(settings, fastrand::Rng::with_seed(0)),
                config,
            ),
            node: NodeId(-1),
            not_before: Time::ZERO,
            waiting: SortedMap::new(),
            deadlines: SortedSet::new(),
            last_number: 0,
        }
    }

    pub(crate) fn send<R: Request>(&mut self, ctx: &Ctx, request: &R, purpose: P, deadline: Option<Time>) {
        let request = self.network.new_request(assumed_version::<R>(), request);
        self.last_number += 1;
        self.enqueue(ControllerRequest {
            purpose,
            number: self.last_number,
            request,
            deadline,
            cause: ctx.out.cause(),
        });
    }

    fn enqueue(&mut self, request: ControllerRequest<P>) {
        if let Some(deadline) = request.deadline {
            self.deadlines.insert((deadline, request.number));
        }
        self.waiting.insert(request.number, request);
    }

    fn dequeue(&mut self, number: u64) -> ControllerRequest<P> {
        let request = self.waiting.remove(&number).expect("the request is queued");
        if let Some(deadline) = request.deadline {
            self.deadlines.remove(&(deadline, number));
        }
        request
    }

    /// Removes the queued requests whose deadline has passed, and returns their purposes in the order of the queue.
    fn take_expired(&mut self, now: Time) -> Vec<P> {
        let mut purposes = Vec::new();
        if self.deadlines.first().is_some_and(|(at, _)| *at <= now) {
            let expired: SortedSet<u64> = self.deadlines.range(..=(now, u64::MAX)).map(|(_, number)| *number).collect();
            for number in expired {
                purposes.push(self.dequeue(number).purpose);
            }
        }
        purposes
    }

    /// Whether no request is queued or in flight.
    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.in_flight().is_none()
    }

    pub(crate) fn owns(&self, conn: ConnId) -> bool {
        self.network.owns(conn)
    }

    fn in_flight(&self) -> Option<&ControllerRequest<P>> {
        self.network.in_flight(self.node).next()
    }

    /// Handles `input`, an event on the connection to the controller. Returns the controller's response to the pending
    /// request, if that has now arrived.
    pub(crate) fn handle(&mut self, ctx: &mut Ctx, input: &Input) -> Option<ControllerResponse<P>> {
        self.network.handle(ctx, input);
        self.take_events(ctx.now.mono)
    }

    fn take_events(&mut self, now: Time) -> Option<ControllerResponse<P>> {
        let mut completed = None;
        for event in self.network.take_events() {
            match event {
                NetworkEvent::Answer { tag: question, version, frame, .. } => {
                    completed = Some(ControllerResponse { question, version, frame });
                }
                // Retry the lost request before any other.
                NetworkEvent::Lost { tag, .. } => self.enqueue(tag),
                NetworkEvent::Disconnected { .. } => self.not_before = now.plus_ms(BACKOFF_MS),
            }
        }
        completed
    }

    fn disconnect(&mut self, ctx: &mut Ctx) {
        self.network.disconnect(ctx, self.node);
        self.take_events(ctx.now.mono);
    }

    /// Queues the request in `question` again, ahead of all others, and disconnects so that it is sent on a new
    /// connection. Call it after a NOT_CONTROLLER or malformed response.
    pub(crate) fn retry(&mut self, ctx: &mut Ctx, question: ControllerRequest<P>) {
        self.enqueue(question);
        self.disconnect(ctx);
    }

    /// Sends the next queued request to the active controller, connecting first if needed. `controller` is `None` if no
    /// controller is known.
    ///
    /// Also drops the requests whose deadline has passed, and returns the context that the caller attached to each.
    pub(crate) fn drive(&mut self, ctx: &mut Ctx, controller: Option<&(NodeId, Endpoint)>) -> Vec<P> {
        let now = ctx.now.mono;
        let is_over = |q: &ControllerRequest<P>| q.deadline.is_some_and(|deadline| deadline <= now);
        self.network.expire(ctx);
        self.take_events(now);
        // Disconnect, or the response to an expired request would be mistaken for the next one's.
        if controller.is_some_and(|(id, _)| *id != self.node) || self.in_flight().is_some_and(is_over) {
            self.disconnect(ctx);
        }
        let given_up = self.take_expired(now);

        if self.waiting.is_empty() || self.network.is_busy(self.node) || now < self.not_before {
            return given_up;
        }
        if self.network.is_ready(self.node) {
            let (&number, _) = self.waiting.first_key_value().expect("the queue is not empty");
            let question = self.dequeue(number);
            ctx.out.because(question.cause);
            self.network.send_request(ctx, self.node, question.request.clone(), question);
        } else {
            // If no controller is known, wait for one to be elected rather than for a timer.
            self.not_before = Time::ZERO;
            if let Some((id, endpoint)) = controller {
                self.node = *id;
                self.network.ready(ctx, *id, endpoint);
            }
        }
        given_up
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let queued = self.deadlines.first().map(|(at, _)| *at);
        let in_flight = self.in_flight().and_then(|request| request.deadline);
        let is_down = !self.waiting.is_empty() && !self.network.is_connected(self.node);
        let backoff = (is_down && self.not_before > Time::ZERO).then_some(self.not_before);
        [self.network.deadline(), queued, in_flight, backoff].into_iter().flatten().min()
    }
}
