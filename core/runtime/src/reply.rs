//! Request context, kept until the response is sent. It travels with a delayed request.

use std::sync::Arc;

use bytes::Bytes;
use lab_common::{
    checked_assert,
    id::{ConnId, EventId},
};
use lab_protocol::{
    config::DEFAULT_LISTENER,
    wire::{
        api::{ApiKey, Request},
        envelope::{EnvelopeRequest, EnvelopeResponse},
        error::ErrorCode,
        frame::{RequestHead, response_parts},
        records::Records,
    },
};

use crate::machine::{Ctx, Output, Part};

/// A handle for sending the single response to a request. A delayed request holds it until it completes.
#[derive(Clone, Debug, PartialEq)]
pub struct Reply {
    pub conn: ConnId,
    pub api_key: ApiKey,
    pub version: i16,
    pub correlation_id: i32,
    pub client_id: Option<String>,
    /// The client's principal, such as `User:alice`.
    pub principal: String,
    /// The client's IP address, which ACLs can name. For a forwarded request, it is the client's and not the broker's.
    /// `None` on a node without an authorizer.
    pub host: Option<Arc<str>>,
    /// The listener that received the request. `None`: the default listener.
    pub listener: Option<Arc<str>>,
    /// The trace event to record as the cause of the response. It is the request's arrival, unless the request was
    /// delayed until another event.
    pub cause: Option<EventId>,
    /// The correlation id of the Envelope request in which a broker forwarded this request (KIP-590). `None` if the
    /// client sent it directly.
    pub envelope: Option<i32>,
}

impl Reply {
    pub fn new(conn: ConnId, head: RequestHead, principal: String, cause: Option<EventId>) -> Self {
        let RequestHead { api_key, api_version: version, correlation_id, client_id } = head;
        Self {
            conn,
            api_key,
            version,
            correlation_id,
            client_id,
            principal,
            host: None,
            listener: None,
            cause,
            envelope: None,
        }
    }

    /// Returns the name of the listener that received the request. Broker addresses in the response must be those of
    /// this listener (KIP-103).
    pub fn listener_name(&self) -> &str {
        self.listener.as_deref().unwrap_or(DEFAULT_LISTENER)
    }

    /// Returns the `Reply` with which to respond to a request that a broker forwarded inside an Envelope request.
    /// `self` is the `Reply` of the Envelope request, and `inner` is the header of the forwarded request.
    pub fn within(self, inner: RequestHead, principal: String) -> Self {
        Self { envelope: Some(self.correlation_id), ..Self::new(self.conn, inner, principal, self.cause) }
    }

    /// Encodes a response frame, wrapped in an Envelope response if the request was forwarded.
    pub fn frame<R: Request>(&self, response: &R::Response) -> Vec<Part> {
        checked_assert!(R::KEY == self.api_key);
        let parts = response_parts::<R>(self.version, self.correlation_id, response);
        match self.envelope {
            None => parts,
            Some(envelope) => envelope_response(envelope, Some(Records::Parts(parts).bytes()), ErrorCode::None),
        }
    }

    /// Encodes the response of a node that is not the active controller. A direct request gets `response`. A forwarded
    /// request gets an Envelope response with NOT_CONTROLLER, so that the broker retries with another controller
    /// (Kafka: `RequestChannel.Request`).
    pub fn frame_not_controller<R: Request>(&self, response: &R::Response) -> Vec<Part> {
        match self.envelope {
            None => self.frame::<R>(response),
            Some(envelope) => envelope_response(envelope, None, ErrorCode::NotController),
        }
    }

    /// Encodes an Envelope response that carries `error` and no inner response, to reject a forwarded request as a
    /// whole.
    pub fn frame_envelope_error(&self, error: ErrorCode) -> Vec<Part> {
        envelope_response(self.envelope.unwrap_or(self.correlation_id), None, error)
    }

    pub fn send(&self, ctx: &mut Ctx<'_>, parts: Vec<Part>) {
        ctx.out.send(self.conn, parts);
    }

    /// Tells the I/O driver to stop reading from this request's connection while the request is delayed. Call `unpark`
    /// to resume reading.
    pub fn park(&self, ctx: &mut Ctx<'_>) {
        ctx.out.push(Output::Mute { conn: self.conn });
    }

    pub fn unpark(&self, ctx: &mut Ctx<'_>) {
        ctx.out.push(Output::Unmute { conn: self.conn });
    }
}

fn envelope_response(correlation_id: i32, response_data: Option<Bytes>, error: ErrorCode) -> Vec<Part> {
    let response = EnvelopeResponse { response_data, error_code: error.code() };
    response_parts::<EnvelopeRequest>(0, correlation_id, &response)
}
