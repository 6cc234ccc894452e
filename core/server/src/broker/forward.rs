//! Forwards admin requests to the active controller, wrapping the client's request in an Envelope (KIP-590; Kafka:
//! `ForwardingManager`). Clients therefore need not know which node is the controller.

use bytes::Bytes;
use lab_protocol::wire::{
    alter_configs::AlterConfigsRequest,
    api::ApiKey,
    describe_quorum::{DescribeQuorumRequest, DescribeQuorumResponse},
    envelope::{EnvelopeRequest, EnvelopeResponse},
    error::ErrorCode,
    frame,
    incremental_alter_configs::IncrementalAlterConfigsRequest,
    primitive::{DecodeError, Writer},
};
use lab_runtime::{machine::Ctx, net::localhost, reply::Reply};

use super::{
    Broker,
    alter_configs::{LocalResults, merged},
    api::RawRequest,
    controller_channel::ControllerRequest,
    controller_requests::Purpose,
};
use crate::{
    authorizer::FORWARDED_LOCALHOST,
    controller,
    metadata::alter_configs::{AlterRequest, Rejection, ResourceResult},
};

/// A client request that is being forwarded to the controller.
#[derive(Clone, Debug)]
pub(crate) struct Forwarded {
    reply: Reply,
    /// The request body, kept to build an error response if forwarding fails.
    body: Bytes,
    /// For a config change, the results for the resources that the broker handled locally. Empty if the whole request
    /// is forwarded.
    local_results: LocalResults,
}

impl Broker {
    pub(super) fn forward(&mut self, ctx: &mut Ctx, raw: RawRequest) {
        self.forward_some(ctx, raw, LocalResults::new());
    }

    /// Forwards all or part of a client's request to the controller. `raw.frame` must encode the part to forward, and
    /// `raw.body` the whole request.
    ///
    /// `local_results` holds the results for any config resources that the broker handled itself. They are merged into the
    /// final response.
    pub(super) fn forward_some(&mut self, ctx: &mut Ctx, raw: RawRequest, local_results: LocalResults) {
        let RawRequest { reply, frame, body } = raw;
        let deadline = Some(ctx.now.mono.plus_ms(self.config.request_timeout_ms));
        let request = self.envelope(&reply, frame);
        self.channels.forwarding.send(
            ctx,
            &request,
            Purpose::Forward(Forwarded { reply, body, local_results }),
            deadline,
        );
    }

    /// Wraps the request `frame` with the principal and address of the client that `reply` belongs to.
    pub(super) fn envelope(&self, reply: &Reply, frame: Bytes) -> EnvelopeRequest {
        EnvelopeRequest {
            request_data: frame,
            request_principal: Some(principal_bytes(&reply.principal)),
            client_host_address: host_bytes(self.conns.get(reply.conn).map_or("", |c| c.marked_peer.as_str())),
        }
    }

    /// Passes the controller's response to a forwarded request on to the client. Resends the Envelope request,
    /// `question`, if the controller reports NOT_CONTROLLER or its response was malformed (`envelope` is `None`).
    pub(super) fn handle_envelope_response(
        &mut self,
        ctx: &mut Ctx,
        question: ControllerRequest<Purpose>,
        forwarded: Forwarded,
        envelope: Option<EnvelopeResponse>,
    ) {
        let Some(envelope) = envelope else { return self.channels.forwarding.retry(ctx, question) };
        match (ErrorCode::from_code(envelope.error_code), envelope.response_data) {
            // The envelope holds the complete response, with the client's correlation ID.
            (ErrorCode::None, Some(data)) if !forwarded.local_results.is_empty() => {
                let merged = match forwarded.reply.api_key {
                    ApiKey::AlterConfigs => self.respond_merged::<AlterConfigsRequest>(ctx, &forwarded, &data),
                    _ => self.respond_merged::<IncrementalAlterConfigsRequest>(ctx, &forwarded, &data),
                };
                if merged.is_none() {
                    self.reject_forwarded(ctx, forwarded, ErrorCode::UnknownServerError);
                }
            }
            (ErrorCode::None, Some(data)) => self.respond_to_forwarded(ctx, forwarded.reply, &forwarded.body, data),
            (ErrorCode::NotController, _) => self.channels.forwarding.retry(ctx, question),
            // The controller denied the broker, not the client (`ForwardingManagerImpl`).
            (ErrorCode::ClusterAuthorizationFailed, _) => {
                self.reject_forwarded(ctx, forwarded, ErrorCode::UnknownServerError);
            }
            (error, _) => self.reject_forwarded(ctx, forwarded, error),
        }
    }

    /// Responds to a partly forwarded config change by merging the broker's own results with the controller's response
    /// frame `data`. Returns `None`, without responding, if `data` or the original request cannot be decoded.
    fn respond_merged<R: AlterRequest>(&mut self, ctx: &mut Ctx, forwarded: &Forwarded, data: &Bytes) -> Option<()> {
        let Forwarded { reply, body, local_results } = forwarded;
        let (_, response) = frame::parse_response::<R>(reply.version, data).ok()?;
        let request: R = frame::decode_body(reply.version, body).ok()?;
        let response = merged::<R>(&request.changes(), local_results.clone(), R::results(response));
        self.conns.respond::<R>(ctx, reply, &response);
        Some(())
    }

    /// Responds to a config change request when the part that was forwarded to the controller has failed. Resources
    /// that the broker handled itself keep their results, and all others get `error`. Returns `Err`, without
    /// responding, if the original request cannot be decoded.
    fn reject_merged<R: AlterRequest>(
        &mut self,
        ctx: &mut Ctx,
        forwarded: &Forwarded,
        error: &Rejection,
    ) -> Result<(), DecodeError> {
        let Forwarded { reply, body, local_results } = forwarded;
        let request: R = frame::decode_body(reply.version, body)?;
        let changes = request.changes();
        let rest = changes.iter().map(|change| ResourceResult::new(change, Err(error.clone()))).collect();
        self.conns.respond::<R>(ctx, reply, &merged::<R>(&changes, local_results.clone(), rest));
        Ok(())
    }

    /// Fails a forwarded request, responding with `error` for every item in it.
    pub(super) fn reject_forwarded(&mut self, ctx: &mut Ctx, forwarded: Forwarded, error: ErrorCode) {
        let mine = match forwarded.reply.api_key {
            _ if forwarded.local_results.is_empty() => None,
            ApiKey::AlterConfigs => Some(self.reject_merged::<AlterConfigsRequest>(ctx, &forwarded, &(error, None))),
            _ => Some(self.reject_merged::<IncrementalAlterConfigsRequest>(ctx, &forwarded, &(error, None))),
        };
        if let Some(rejected) = mine {
            if rejected.is_err() {
                self.close(ctx, forwarded.reply.conn);
            }
            return;
        }
        let Forwarded { reply, body, .. } = forwarded;
        if reply.api_key == ApiKey::DescribeQuorum {
            let error_code = error.code();
            let error_message = Some(error.message().to_owned());
            let response = DescribeQuorumResponse { error_code, error_message, ..Default::default() };
            return self.conns.respond::<DescribeQuorumRequest>(ctx, &reply, &response);
        }
        match controller::error_response(reply.api_key, reply.version, reply.correlation_id, &body, error) {
            Some(parts) => self.conns.respond_with_frame(ctx, &reply, parts),
            // The request is malformed, so no response can be built.
            None => self.close(ctx, reply.conn),
        }
    }
}

/// Encodes a principal as Kafka's `DefaultPrincipalData`, version 0: its type and name, without a delegation token.
fn principal_bytes(principal: &str) -> Bytes {
    let (kind, name) = principal.split_once(':').unwrap_or(("User", principal));
    let mut writer = Writer::new();
    writer.i16(0);
    for text in [kind, name] {
        writer.uvarint(text.len() as u32 + 1);
        writer.put(text.as_bytes());
    }
    writer.put(&[0, 0]);
    writer.into_bytes()
}

/// Encodes the IP address in `peer` (`host:port`) for an Envelope request: 4 bytes for IPv4, or 16 for IPv6. A host
/// that is not an IP address, as in the simulator, is encoded as 0.0.0.0.
fn host_bytes(peer: &str) -> Bytes {
    use std::net::{IpAddr, Ipv4Addr};
    if localhost::is_marked(peer) {
        return Bytes::copy_from_slice(&FORWARDED_LOCALHOST.octets());
    }

    let host = peer.rsplit_once(':').map_or(peer, |(host, _)| host).trim_matches(['[', ']']);
    // An IPv6 address may end with a zone, such as `%2`.
    match host.split('%').next().unwrap_or(host).parse().unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED)) {
        IpAddr::V4(v4) => Bytes::copy_from_slice(&v4.octets()),
        IpAddr::V6(v6) => Bytes::copy_from_slice(&v6.octets()),
    }
}
