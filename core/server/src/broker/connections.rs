//! The connections that the broker has accepted: limits, idle expiry, and passing each request to its handler in `api`
//! (Kafka: `SocketServer`, `KafkaRequestHandler`).

use bytes::Bytes;
use lab_common::id::{ConnId, EventId};
use lab_protocol::config::DEFAULT_LISTENER;
use lab_protocol::wire::{
    api::ApiKey,
    api_versions::ApiVersionsRequest,
    frame::{self, FrameError},
};
use lab_runtime::{
    machine::{Ctx, Listener, Output, Time},
    net::{Limits, Session},
    reply::Reply,
};

use super::{
    Broker, COMPONENTS,
    api::{self, RawRequest},
    component::Component,
};
use crate::{controller, metadata::configs::Layers, security::Verdict};

/// The longest interval between two checks for idle connections.
pub(super) const IDLE_CHECK_MS: u64 = 60_000;

pub(super) struct ConnectionsComponent;

impl Component for ConnectionsComponent {
    fn cancel_requests(&self, broker: &mut Broker, conn: ConnId) {
        broker.conns.closed(conn);
        broker.authenticator.closed(conn);
    }

    fn tick(&self, broker: &mut Broker, ctx: &mut Ctx) {
        while let Some(conn) = broker.authenticator.next_expired(ctx, &broker.conns) {
            broker.close(ctx, conn);
        }
        let now = ctx.now.mono;
        if now >= broker.next_idle_check {
            let idle_ms = broker.config.connections_max_idle_ms;
            for conn in broker.conns.idle(now, idle_ms) {
                broker.close(ctx, conn);
            }
            broker.conns.sort_by_activity();
            broker.next_idle_check = broker.conns.idle_deadline(now, idle_ms).min(now.plus_ms(IDLE_CHECK_MS));
        }
    }

    fn poll_transmit(&self, broker: &mut Broker, ctx: &mut Ctx) {
        broker.conns.admit(ctx);
    }

    fn deadline(&self, broker: &Broker) -> Option<Time> {
        broker
            .conns
            .admission_deadline()
            .into_iter()
            .chain(broker.authenticator.deadline())
            .chain([broker.next_idle_check])
            .min()
    }
}

impl Broker {
    /// Returns the connection's principal, or an empty string if the connection is closed.
    pub(super) fn principal(&self, conn: ConnId) -> &str {
        self.conns.get(conn).map_or("", |c| c.session.principal.as_str())
    }

    pub(super) fn accept(
        &mut self,
        ctx: &mut Ctx,
        conn: ConnId,
        peer: String,
        listener: Option<String>,
        principal: String,
    ) {
        let name = listener.as_deref().unwrap_or(DEFAULT_LISTENER);
        if self.is_closing() || !self.authenticator.accept(ctx.now.mono, &self.config, conn, name) {
            return ctx.out.push(Output::Close { conn });
        }
        self.conns.accept(ctx, conn, peer, Session::new(listener.map(Into::into), principal));
        for conn in self.conns.excess() {
            self.close(ctx, conn);
        }
    }

    pub(super) fn close(&mut self, ctx: &mut Ctx, conn: ConnId) {
        ctx.out.push(Output::Close { conn });
        self.remove_connection(conn);
    }

    pub(super) fn apply_connection_limits(&mut self, ctx: &mut Ctx) {
        let layers = Layers::of(&self.image, &self.config);
        for conn in self.conns.set_limits(Limits::read(Listener::Broker, |key| layers.value(key))) {
            self.close(ctx, conn);
        }
    }

    /// Passes the client quotas of the metadata to the quota managers, if they have changed.
    pub(super) fn apply_quotas(&mut self) {
        let Some(changes) = self.quota_changes.take() else { return };
        let Self { conns, replicas, image, config, .. } = self;
        let throttling = conns.throttling_mut();
        throttling.enabled = !image.quotas().is_empty();
        changes.configure(&mut throttling.produce, "producer_byte_rate", image, config);
        changes.configure(&mut throttling.request, "request_percentage", image, config);
        changes.configure(&mut replicas.fetch_quota, "consumer_byte_rate", image, config);
        changes.configure_ips(conns, image, config);
    }

    pub(super) fn remove_connection(&mut self, conn: ConnId) {
        COMPONENTS.iter().for_each(|component| component.cancel_requests(self, conn));
    }

    /// Queues the request `bytes` that arrived on `conn`, to be handled later. Closes the connection if too many of its
    /// requests or bytes are already queued.
    pub(super) fn receive(&mut self, ctx: &mut Ctx, conn: ConnId, bytes: Bytes, cause: Option<EventId>) {
        let max_bytes = self.config.socket_request_max_bytes as usize;
        if !self.conns.received(conn, bytes, cause, ctx.now.mono, max_bytes) {
            self.close(ctx, conn);
        }
    }

    /// Handles the next request that is ready. Returns whether there was one.
    pub(super) fn handle_next_request(&mut self, ctx: &mut Ctx) -> bool {
        let Some((conn, bytes, cause)) = self.conns.next_frame() else { return false };
        ctx.out.because(cause);
        let verdict = self.authenticator.intercept(ctx, &mut self.conns, &self.image, conn, &bytes);
        if verdict == Verdict::Close {
            self.close(ctx, conn);
        }
        // A request that cannot be parsed gets no response. Kafka closes the connection too.
        if verdict == Verdict::Serve && self.handle_request(ctx, conn, bytes.clone()).is_err() {
            self.conns.note_rejected(ctx, conn, Listener::Broker, &bytes);
            self.close(ctx, conn);
        }
        self.authorizer.log_denials(ctx.out, cause);
        true
    }

    fn handle_request(&mut self, ctx: &mut Ctx, conn: ConnId, frame: Bytes) -> Result<(), FrameError> {
        let (head, body) = frame::parse_request(&frame)?;
        let key = head.api_key;
        let version = head.api_version;
        if let Some(client) = self.conns.client_mut(conn) {
            client.record_request(&head, ctx.now.mono);
        }
        let mut reply = Reply::new(conn, head, self.principal(conn).to_owned(), ctx.out.cause());
        reply.listener = self.conns.get(conn).and_then(|c| c.session.listener.clone());
        reply.host = self.conns.get(conn).and_then(|c| self.authorizer.host_of(&c.marked_peer));
        let served = key.served(Listener::Broker).ok_or(FrameError::UnknownApiKey(key.code()))?;
        let handler = api::handler(key).ok_or(FrameError::UnknownApiKey(key.code()))?;
        if served.contains(&version) && version <= self.config.release.max_version(key) {
            return handler(self, ctx, RawRequest { reply, frame, body });
        }
        // This includes versions that can be decoded but are not stable yet (InitProducerId 6).
        if key != ApiKey::ApiVersions {
            return Err(FrameError::UnknownApiKey(key.code()));
        }
        // ApiVersions is the only API that responds to an unsupported version (KIP-511).
        reply.version = 0;
        let mut response = controller::api_versions::unsupported();
        controller::api_versions::limit_to_release(&mut response, self.config.release);
        self.conns.respond::<ApiVersionsRequest>(ctx, &reply, &response);
        Ok(())
    }
}
