//! A blocking connection with several Produce requests in flight.

use std::{collections::VecDeque, time::Duration};

use lab_protocol::wire::{
    api::ApiKey,
    produce::{ProduceRequest, ProduceResponse},
};

use super::Client;
use crate::base::failure::{Outcome, While};

/// The default of the producer's `max.in.flight.requests.per.connection`.
const IN_FLIGHT_MAX: usize = 5;

/// Sends Produce requests without waiting for the earlier responses. Each request has a context `T`, which is returned
/// with its response. The connection is unusable after an error.
pub(crate) struct Pipeline<T> {
    client: Client,
    version: i16,
    /// The correlation ID and the context of each request that awaits its response, oldest first.
    in_flight: VecDeque<(i32, T)>,
}

impl<T> Pipeline<T> {
    /// Takes over the connection of `client`. A read or a write fails if it makes no progress within `timeout`.
    pub(crate) fn new(client: Client, timeout: Duration) -> Outcome<Self> {
        let client = client.with_timeout(timeout)?;
        let configured = client.stream.socket.set_write_timeout(Some(timeout));
        configured.doing(|| format!("cannot configure the connection to {}", client.to))?;
        let version = client.negotiate::<ProduceRequest>(i16::MAX)?;
        Ok(Self { client, version, in_flight: VecDeque::new() })
    }

    /// Whether a response must be received before the next request is sent.
    pub(crate) fn is_full(&self) -> bool {
        // A new SASL login expects the next response to be its own (KIP-368).
        self.in_flight.len() >= IN_FLIGHT_MAX || (!self.in_flight.is_empty() && self.client.is_login_due())
    }

    /// Sends `request`, whose `acks` must not be 0.
    pub(crate) fn send(&mut self, request: &ProduceRequest, context: T) -> Outcome {
        if self.in_flight.is_empty() && self.client.is_login_due() {
            self.client.log_in()?;
        }
        self.client.write_request(self.version, request)?;
        self.in_flight.push_back((self.client.correlation_id, context));
        Ok(())
    }

    /// Waits for the response to the oldest request. Returns `None` if no request is in flight.
    pub(crate) fn receive(&mut self) -> Outcome<Option<(ProduceResponse, T)>> {
        let Some((correlation_id, context)) = self.in_flight.pop_front() else { return Ok(None) };
        let bytes = self.client.read_response(ApiKey::Produce)?;
        let response = self.client.parse_for::<ProduceRequest>(correlation_id, self.version, &bytes)?;
        Ok(Some((response, context)))
    }
}
