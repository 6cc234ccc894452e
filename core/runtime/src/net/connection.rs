//! One node, as far as talking to it goes (Kafka: `NodeConnectionState`, `InFlightRequests`).

use std::collections::VecDeque;

use super::api_versions::NodeApiVersions;
use crate::seam::Time;
use lab_common::id::ConnId;

/// A node that was spoken to, or tried.
#[derive(Clone, Debug)]
pub(super) struct Node<T> {
    pub(super) connection: Option<Connection<T>>,
    /// In a row; it ends with a connection that can be used.
    pub(super) failed_attempts: u32,
    /// No connection is opened before.
    pub(super) retry_at: Time,
}

impl<T> Default for Node<T> {
    fn default() -> Self {
        Self { connection: None, failed_attempts: 0, retry_at: Time::ZERO }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Connection<T> {
    pub(super) conn: ConnId,
    pub(super) state: ConnectionState,
    pub(super) opened_at: Time,
    /// Given up then, if it is still being opened.
    pub(super) setup_deadline: Time,
    /// The oldest first: answers come in order.
    pub(super) in_flight: VecDeque<InFlight<T>>,
}

/// By the names of Kafka's `ConnectionState`.
#[derive(Clone, Debug)]
pub(super) enum ConnectionState {
    Connecting,
    CheckingApiVersions,
    /// `None`: versions are not asked for, and the node is taken to speak all that this program speaks.
    Ready(Option<NodeApiVersions>),
}

#[derive(Clone, Debug)]
pub(super) struct InFlight<T> {
    pub(super) correlation_id: i32,
    pub(super) version: i16,
    /// Its answer is waited for until then.
    pub(super) deadline: Time,
    /// Whose it is. `None`: the question for versions.
    pub(super) tag: Option<T>,
}

impl<T> Connection<T> {
    pub(super) fn is_ready(&self) -> bool {
        matches!(self.state, ConnectionState::Ready(_))
    }

    /// When its silence is taken for an error.
    pub(super) fn deadline(&self) -> Time {
        match self.state {
            ConnectionState::Connecting => self.setup_deadline,
            _ => self.in_flight.iter().map(|request| request.deadline).min().unwrap_or(Time::MAX),
        }
    }
}
