//! The interface between the broker and the components in [`COMPONENTS`]. This module also routes connection events to
//! the components, runs them after each input, and computes their next deadline.
//!
//! # Add a broker component
//!
//! A component is a part of the broker with its own timers, connections or pending work.
//!
//! 1. In `core/server/src/broker/mod.rs`, declare its module, add a field for its state to `Broker`, and initialize it
//!    in `Broker::start`. `transactions.rs` is a complete example.
//! 2. Implement `Component` on an empty struct. Every method does nothing by default. A component that opens
//!    connections implements `owns` and `handle_connection`, and one with timers implements `tick` and `deadline`.
//!    `handle_connection` receives `Closed` for every connection, not only its own. One that delays requests implements
//!    `poll` and `cancel_requests`, and one that sends its own implements `poll_transmit`.
//! 3. List the struct in `COMPONENTS`, whose comment explains the order. Do not reorder the existing entries, because
//!    that changes the order of outputs and so the hash of every session.
//! 4. `tick`, `poll`, `poll_transmit` and `deadline` run for every input, so they must not scan the component's state.
//!    Keep its timers in order, list what has changed, and add a test to `core/tests/engine/many/components.rs`.

use lab_common::id::ConnId;
use lab_runtime::machine::{Ctx, Input, Time};

use super::{Broker, COMPONENTS, observer::Delta};

/// A subsystem of the broker with its own timers, connections or pending work, such as the group coordinator.
///
/// Implement it on a unit struct, and keep the subsystem's state in a field of [`Broker`], where other subsystems can
/// reach it. Every method does nothing by default.
pub(super) trait Component {
    /// Whether this subsystem of the broker opened the given connection.
    fn owns(&self, _broker: &Broker, _conn: ConnId) -> bool {
        false
    }

    /// Handles a connection event. This broker subsystem receives `Input::Opened` and `Input::Frame` only for the
    /// connections that it opened, but `Input::Closed` for every connection.
    fn handle_connection(&self, _broker: &mut Broker, _ctx: &mut Ctx, _conn: ConnId, _input: &Input) {}

    /// Drops the pending requests of a connection that either side has closed.
    fn cancel_requests(&self, _broker: &mut Broker, _conn: ConnId) {}

    /// Called when this broker may have gained or lost the leadership of some partitions.
    fn leadership_changed(&self, _broker: &mut Broker, _ctx: &mut Ctx) {}

    /// Called when the cluster metadata has changed, after the change has been passed to the replica manager. The
    /// `Delta` lists what changed.
    fn metadata_changed(&self, _broker: &mut Broker, _ctx: &mut Ctx, _delta: &Delta) {}

    /// Fires this component's timers that are due. The broker calls it once for every input that it handles, even if no
    /// timer is due.
    fn tick(&self, _broker: &mut Broker, _ctx: &mut Ctx) {}

    /// Continues this subsystem's work on pending client requests, and responds to those that are complete. The broker
    /// calls this method before and after handling each request.
    fn poll(&self, _broker: &mut Broker, _ctx: &mut Ctx) {}

    /// Opens or closes this subsystem's connections and sends its outgoing requests. Called only after all ready client
    /// requests have been handled, so that the resulting work is sent together.
    fn poll_transmit(&self, _broker: &mut Broker, _ctx: &mut Ctx) {}

    /// Returns the time at which the broker must wake up for this subsystem's next timer, or `None` if the subsystem
    /// has no timer set.
    fn deadline(&self, _broker: &Broker) -> Option<Time> {
        None
    }
}

impl Broker {
    /// Passes a connection event to the broker subsystem that opened the connection. `Input::Closed` goes to every
    /// subsystem, because any of them may hold pending requests from a client that disconnected.
    pub(super) fn route_connection(&mut self, ctx: &mut Ctx, conn: ConnId, input: &Input) {
        if matches!(input, Input::Closed { .. }) {
            COMPONENTS.iter().for_each(|component| component.handle_connection(self, ctx, conn, input));
            self.remove_connection(conn);
        } else if let Some(owner) = COMPONENTS.iter().find(|component| component.owns(self, conn)) {
            owner.handle_connection(self, ctx, conn, input);
        }
    }

    /// Fires due timers, handles all ready client requests and sends the broker's own requests, until no work remains.
    /// Must be called after each input.
    pub(super) fn drain(&mut self, ctx: &mut Ctx) {
        let cause = ctx.out.cause();
        COMPONENTS.iter().for_each(|component| component.tick(self, ctx));
        ctx.out.because(cause);
        loop {
            self.process_requests(ctx);
            COMPONENTS.iter().for_each(|component| component.poll_transmit(self, ctx));
            // A request that just timed out may have unblocked the next request on its connection.
            if !self.conns.has_ready() {
                break;
            }
        }
        self.conns.mute_busy(ctx);
    }

    /// Handles client requests until none is ready. Before each one, it polls every broker subsystem so that completed
    /// responses are sent.
    fn process_requests(&mut self, ctx: &mut Ctx) {
        loop {
            // In reverse, because work flows toward the log: verified transactional offsets pass on to the group
            // coordinator, and the coordinators' appends complete the followers' delayed fetches.
            COMPONENTS.iter().rev().for_each(|component| component.poll(self, ctx));
            if !self.handle_next_request(ctx) {
                break;
            }
        }
    }

    /// Returns the earliest time at which a timer of any broker component is due, or `None` if no timer is set.
    pub(super) fn next_deadline(&self) -> Option<Time> {
        COMPONENTS.iter().filter_map(|component| component.deadline(self)).min()
    }
}
