//! Inbound connections and their sessions. As in Kafka, each has one request in progress at a time. While that request
//! is being handled or delayed, the connection is muted, and frames that were already read wait in a bounded queue
//! (`RequestChannel`, `KafkaChannel`).

mod throttling;

use std::collections::VecDeque;

use bytes::Bytes;
use lab_common::{
    checked_assert,
    id::{ConnId, EventId, NodeId},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::api::Request;

pub use self::throttling::Throttling;
use super::{
    Session,
    limits::{Admission, Limits, ListenerName, Quotas},
};
use crate::{
    machine::{Ctx, Output, Part, Time},
    quota::Window,
    reply::Reply,
    trace::EventKind,
};

/// The maximum number of requests queued on a connection behind the one in progress. Only requests that were already
/// read can queue up, because reading pauses while a request is in progress.
const WAITING_MAX: usize = 128;

/// A server's inbound connections. `C` is the server's own per-connection state.
#[derive(Clone, Debug, Default)]
pub struct Connections<C> {
    conns: SortedMap<ConnId, Connection<C>>,
    /// The connections that have a queued request and none in progress, in the order in which they are served.
    ready: VecDeque<ConnId>,
    /// The connections that have started a request (in `next_frame`) since `mute_busy` last ran. `mute_busy` stops
    /// reading from those whose response has not been sent yet.
    begun: Vec<ConnId>,
    /// The connections by the time of some earlier activity. Only [`Self::sort_by_activity`] updates the times, so that
    /// a request need not.
    by_activity: SortedSet<(Time, ConnId)>,
    quotas: Quotas,
    /// New connections that the connection limits have not admitted yet, by listener and oldest first. Nothing is read
    /// from them while they wait. No queue is empty.
    backlog: SortedMap<ListenerName, VecDeque<ConnId>>,
    throttling: Throttling,
}

#[derive(Clone, Debug)]
pub struct Connection<C> {
    pub session: Session,
    pub peer: String,
    /// `peer` as ACLs and quotas see it, which is with its [mark](super::localhost) if it has one.
    #[doc(hidden)]
    pub marked_peer: String,
    pub node: Option<NodeId>,
    pub client: C,
    last_active: Time,
    /// The time under which `by_activity` lists the connection.
    listed_at: Time,
    /// Whether the connection's next request must wait, because an earlier request has not completed or the connection
    /// has not been admitted yet.
    busy: bool,
    muted: bool,
    /// Whether the connection has passed the check against the connection limits, and so counts towards them. `false`
    /// while the connection waits in the backlog.
    admitted: bool,
    waiting: VecDeque<(Bytes, Option<EventId>)>,
    waiting_bytes: usize,
    /// The size of the request in progress, or `None` if it is exempt from quotas.
    charged_bytes: Option<usize>,
}

impl<C: Default> Connections<C> {
    /// Registers a new connection. Depending on the connection limits, it is admitted, left waiting or closed.
    pub fn accept(&mut self, ctx: &mut Ctx, conn: ConnId, peer: String, session: Session) {
        let listener = session.listener.clone();
        self.insert(conn, peer, session, ctx.now.mono).busy = true;
        self.backlog.entry(listener).or_default().push_back(conn);
        self.admit(ctx);
        if let Some(waiting) = self.conns.get_mut(&conn).filter(|c| !c.admitted) {
            waiting.muted = true;
            ctx.out.push(Output::Mute { conn });
        }
    }

    /// Admits waiting connections as far as the limits allow, and releases those whose throttle time has ended.
    pub fn admit(&mut self, ctx: &mut Ctx) {
        self.end_throttles(ctx);
        while let Some(conn) = self.admissions().filter(|(at, _)| *at <= ctx.now.mono).map(|(_, conn)| conn).min() {
            let c = self.conns.get_mut(&conn).expect("a closed connection leaves the backlog");
            match self.quotas.admit(&c.session.listener, &c.marked_peer, ctx.now.mono) {
                Admission::Wait => return,
                Admission::Admitted => {
                    c.admitted = true;
                    let listener = c.session.listener.clone();
                    self.leave_backlog(&listener, conn);
                    self.done(ctx, conn);
                }
                Admission::TooManyFromHost { limit } => {
                    ctx.out.note(|| EventKind::ConnectionRejected {
                        remote: c.peer.clone(),
                        why: format!("this host has reached its limit of {limit} connections (max.connections.per.ip)"),
                    });
                    ctx.out.push(Output::Close { conn });
                    self.closed(conn);
                }
                Admission::Throttled { delay_ms } => {
                    ctx.out.note(|| EventKind::ConnectionRejected {
                        remote: c.peer.clone(),
                        why: "this host has exceeded its quota for new connections (connection_creation_rate)".into(),
                    });
                    c.session.throttled_until = ctx.now.mono.plus_ms(delay_ms);
                    self.throttling.muted.insert((c.session.throttled_until, conn));
                    let listener = c.session.listener.clone();
                    self.leave_backlog(&listener, conn);
                }
            }
        }
    }

    /// Returns the time at which [`Self::admit`] can next admit a waiting connection or unmute a throttled one.
    pub fn admission_deadline(&self) -> Option<Time> {
        let unmute_at = self.throttling.muted.first().map(|(until, _)| *until);
        self.admissions().map(|(at, _)| at).chain(unmute_at).min()
    }

    /// Returns the oldest waiting connection of each listener that has a free slot, with the time of its admission.
    fn admissions(&self) -> impl Iterator<Item = (Time, ConnId)> {
        self.backlog.iter().filter_map(|(name, queue)| Some((self.quotas.next_admission(name)?, *queue.front()?)))
    }

    fn leave_backlog(&mut self, listener: &ListenerName, conn: ConnId) {
        let Some(queue) = self.backlog.get_mut(listener) else { return };
        if let Some(at) = queue.iter().position(|&waiting| waiting == conn) {
            queue.remove(at);
        }
        if queue.is_empty() {
            self.backlog.remove(listener);
        }
    }

    /// Replaces the connection limits, and returns the connections that are now in [`Self::excess`].
    #[must_use]
    pub fn set_limits(&mut self, limits: Limits) -> Vec<ConnId> {
        self.quotas.limits = limits;
        self.excess()
    }

    /// Replaces the quotas for IP addresses, given as (address, connections per second). `None` is the default for
    /// each other address. Measured rates are kept.
    pub fn set_ip_quotas(&mut self, window: Window, limits: &[(Option<&str>, u64)]) {
        self.quotas.set_ip_quotas(window, limits);
    }

    /// Sets or removes one of the quotas of [`Self::set_ip_quotas`].
    pub fn set_ip_quota(&mut self, host: Option<&str>, limit: Option<u64>) {
        self.quotas.set_ip_quota(host, limit);
    }

    /// Returns the connections that the caller must close to stay within `max.connections`, after the limit was lowered
    /// or the inter-broker listener exceeded it. The least recently used of the other listeners are chosen.
    #[must_use]
    pub fn excess(&self) -> Vec<ConnId> {
        if self.quotas.excess() == 0 {
            return Vec::new();
        }
        let may_close = |c: &Connection<C>| c.admitted && !self.quotas.limits.is_protected(&c.session.listener);
        let mut admitted: Vec<_> = self.conns.iter().filter(|(_, c)| may_close(c)).collect();
        admitted.sort_by_key(|(_, c)| c.last_active);
        admitted.into_iter().take(self.quotas.excess()).map(|(&conn, _)| conn).collect()
    }

    fn insert(&mut self, conn: ConnId, peer: String, session: Session, now: Time) -> &mut Connection<C> {
        self.closed(conn);
        let connection = Connection {
            session,
            peer: super::localhost::without_mark(&peer).into(),
            marked_peer: peer,
            node: None,
            client: C::default(),
            last_active: now,
            listed_at: now,
            busy: false,
            muted: false,
            admitted: false,
            waiting: VecDeque::new(),
            waiting_bytes: 0,
            charged_bytes: None,
        };
        self.by_activity.insert((now, conn));
        self.conns.entry(conn).or_insert(connection)
    }

    pub fn closed(&mut self, conn: ConnId) {
        let Some(c) = self.conns.remove(&conn) else { return };
        self.by_activity.remove(&(c.listed_at, conn));
        self.throttling.muted.remove(&(c.session.throttled_until, conn));
        if c.admitted {
            self.quotas.remove(&c.session.listener, &c.marked_peer);
        } else {
            self.leave_backlog(&c.session.listener, conn);
        }
    }

    pub fn all(&self) -> Vec<ConnId> {
        self.conns.keys().copied().collect()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Connection<C>> {
        self.conns.values()
    }

    pub fn client_mut(&mut self, conn: ConnId) -> Option<&mut C> {
        self.conns.get_mut(&conn).map(|c| &mut c.client)
    }

    /// Replaces the connection's principal with the one that logged in on it.
    pub fn set_principal(&mut self, conn: ConnId, principal: String) {
        if let Some(c) = self.conns.get_mut(&conn) {
            c.session.principal = principal;
        }
    }

    pub fn get(&self, conn: ConnId) -> Option<&Connection<C>> {
        self.conns.get(&conn)
    }

    /// Queues a request frame received on `conn`. Returns `false` if the queue now exceeds `max_bytes` or `WAITING_MAX`
    /// frames; the caller must then close the connection. `cause` is the trace event that sent the frame.
    #[must_use]
    pub fn received(
        &mut self,
        conn: ConnId,
        bytes: Bytes,
        cause: Option<EventId>,
        now: Time,
        max_bytes: usize,
    ) -> bool {
        let Some(c) = self.conns.get_mut(&conn) else { return true };
        c.last_active = now;
        c.waiting_bytes += bytes.len();
        c.waiting.push_back((bytes, cause));
        if !c.busy && c.waiting.len() == 1 {
            self.ready.push_back(conn);
        }
        c.waiting.len() <= WAITING_MAX && c.waiting_bytes <= max_bytes
    }

    /// Whether `next_frame` may have a request to return. A connection that has closed since its request was queued can
    /// cause a false positive.
    pub fn has_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Takes the next request to handle, as (connection, frame, trace event that sent it). The connection yields no
    /// further request until this one completes.
    pub fn next_frame(&mut self) -> Option<(ConnId, Bytes, Option<EventId>)> {
        while let Some(conn) = self.ready.pop_front() {
            let Some(c) = self.conns.get_mut(&conn) else { continue };
            if c.busy {
                continue;
            }
            if let Some((bytes, cause)) = c.waiting.pop_front() {
                c.waiting_bytes -= bytes.len();
                c.charged_bytes = Some(bytes.len());
                c.busy = true;
                self.begun.push(conn);
                return Some((conn, bytes, cause));
            }
        }
        None
    }

    /// Stops reading from each connection whose newly started request has not been answered yet. Reading resumes when
    /// the request completes.
    pub fn mute_busy(&mut self, ctx: &mut Ctx) {
        while let Some(conn) = self.begun.pop() {
            if let Some(c) = self.conns.get_mut(&conn)
                && c.busy
                && !c.muted
            {
                c.muted = true;
                ctx.out.push(Output::Mute { conn });
            }
        }
    }

    /// Sends the response to a request of type `R`.
    pub fn respond<R: Request>(&mut self, ctx: &mut Ctx, reply: &Reply, response: &R::Response) {
        if self.conns.contains_key(&reply.conn) {
            self.respond_with_frame(ctx, reply, reply.frame::<R>(response));
        }
    }

    /// Sends an encoded response frame. Does nothing if the connection has closed.
    pub fn respond_with_frame(&mut self, ctx: &mut Ctx, reply: &Reply, parts: Vec<Part>) {
        if self.conns.contains_key(&reply.conn) {
            ctx.out.because(reply.cause);
            self.respond_now(ctx, reply, parts);
        }
    }

    /// Like `respond_with_frame`, but records the most recent trace event as the response's cause, instead of
    /// `reply.cause`. Use it when that event has just completed a delayed request.
    pub fn respond_now(&mut self, ctx: &mut Ctx, reply: &Reply, parts: Vec<Part>) {
        if self.throttling.enabled && self.conns.contains_key(&reply.conn) {
            self.respond_with_quotas(ctx, reply, parts);
        } else if self.conns.contains_key(&reply.conn) {
            ctx.out.send(reply.conn, parts);
            self.done(ctx, reply.conn);
        }
    }

    /// Marks the connection's current request as complete, so that its next request can be read and handled. Sends no
    /// response.
    pub fn done(&mut self, ctx: &mut Ctx, conn: ConnId) {
        let Some(c) = self.conns.get_mut(&conn) else { return };
        checked_assert!(c.busy, "a request must complete exactly once");
        c.busy = false;
        c.last_active = ctx.now.mono;
        if c.muted {
            c.muted = false;
            ctx.out.push(Output::Unmute { conn });
        }
        if !c.waiting.is_empty() {
            self.ready.push_back(conn);
        }
    }

    /// Reports to the I/O driver that the peer of `conn` is `node`, unless it has already done so. The driver needs
    /// this to inject network faults between two nodes.
    pub fn identify(&mut self, ctx: &mut Ctx, conn: ConnId, node: NodeId) {
        if let Some(c) = self.conns.get_mut(&conn)
            && c.node != Some(node)
        {
            c.node = Some(node);
            ctx.out.push(Output::Identified { conn, peer: node });
        }
    }

    /// Moves the connections that have been active away from the front of the order, where [`Self::idle`] and
    /// [`Self::idle_deadline`] would have to pass over them each time. Their results stay the same.
    pub fn sort_by_activity(&mut self) {
        while let Some(&(listed_at, conn)) = self.by_activity.first() {
            let c = self.conns.get_mut(&conn).expect("a listed connection is open");
            if c.last_active == listed_at {
                return;
            }
            c.listed_at = c.last_active;
            self.by_activity.pop_first();
            self.by_activity.insert((c.listed_at, conn));
        }
    }

    /// Returns the connections that have had no traffic for `idle_ms`, even if a request is still waiting on them
    /// (`connections.max.idle.ms`; Kafka: `Selector.IdleExpiryManager`).
    pub fn idle(&self, now: Time, idle_ms: u64) -> Vec<ConnId> {
        let is_idle = |since| now.ms_since(since) >= idle_ms;
        let listed = self.by_activity.iter().take_while(|(at, _)| is_idle(*at)).map(|(_, conn)| *conn);
        let idle: SortedSet<ConnId> = listed.filter(|conn| is_idle(self.conns[conn].last_active)).collect();
        idle.into_iter().collect()
    }

    /// Returns the time at which the least recently active connection will have been idle for `idle_ms`, which is when
    /// to check for idle connections again. With no connections, returns `idle_ms` after `now`.
    pub fn idle_deadline(&self, now: Time, idle_ms: u64) -> Time {
        let mut earliest = None;
        for (listed_at, conn) in &self.by_activity {
            if earliest.is_some_and(|earliest| earliest <= *listed_at) {
                break;
            }
            earliest = Some(self.conns[conn].last_active.min(earliest.unwrap_or(Time::MAX)));
        }
        earliest.unwrap_or(now).plus_ms(idle_ms.max(1))
    }
}
