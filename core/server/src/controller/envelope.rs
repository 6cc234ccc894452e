//! Envelope (key 58): a client request forwarded by a broker, with the client's own header and principal (KIP-590;
//! Kafka: `EnvelopeUtils`).

use std::net::IpAddr;

use bytes::Bytes;
use lab_protocol::{
    authorize::Resource,
    wire::{
        api::ApiKey,
        envelope::EnvelopeRequest,
        error::ErrorCode,
        frame::{RequestHead, decode_body, parse_request},
        primitive::Reader,
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::Controller;
use crate::authorizer::forwarded_host;

impl Controller {
    /// Handles an Envelope request, in which a broker forwards a client's request. The enclosed request is handled as
    /// if the client had sent it directly, and the response goes to `to`. Returns `None` if `body` cannot be decoded as
    /// an Envelope request.
    pub(super) fn open_envelope(&mut self, ctx: &mut Ctx<'_>, to: Reply, body: &Bytes) -> Option<()> {
        if let Err(error) = self.access(&to).check(Resource::Cluster) {
            self.conns.respond_now(ctx, &to, to.frame_envelope_error(error));
            return Some(());
        }
        let envelope: EnvelopeRequest = decode_body(to.version, body).ok()?;
        match open(&envelope) {
            // A controller that is still loading is not yet active, so the broker should retry.
            Ok(_) if !self.authorizer.is_loaded() => {
                self.conns.respond_now(ctx, &to, to.frame_envelope_error(ErrorCode::NotController));
            }
            Ok(opened) if opened.head.api_key == ApiKey::DescribeQuorum && !self.raft.is_leader() => {
                self.conns.respond_now(ctx, &to, to.frame_envelope_error(ErrorCode::NotController));
            }
            Ok(Opened { host: None, .. }) if self.authorizer.is_standard() => {
                self.conns.respond_now(ctx, &to, to.frame_envelope_error(ErrorCode::InvalidRequest));
            }
            Ok(opened) => {
                let mut to = to.within(opened.head, opened.principal);
                to.host = opened.host.filter(|_| self.authorizer.is_standard()).map(forwarded_host);
                // The enclosed request is malformed, so fail the envelope instead of closing the broker's connection.
                if self.dispatch(ctx, to.clone(), &opened.body).is_none() {
                    self.conns.respond_now(ctx, &to, to.frame_envelope_error(ErrorCode::InvalidRequest));
                }
            }
            Err(error) => self.conns.respond_now(ctx, &to, to.frame_envelope_error(error)),
        }
        Some(())
    }
}

struct Opened {
    head: RequestHead,
    body: Bytes,
    /// The client's principal, for example `User:alice`.
    principal: String,
    /// The client's address, or `None` if the envelope holds no valid one.
    host: Option<IpAddr>,
}

/// Extracts the header, body and client principal of the request that a broker forwarded in `envelope`. On failure,
/// returns the error code for the Envelope response itself.
fn open(envelope: &EnvelopeRequest) -> Result<Opened, ErrorCode> {
    let (head, body) = parse_request(&envelope.request_data).map_err(|_| ErrorCode::InvalidRequest)?;
    if !is_forwardable(head.api_key) {
        return Err(ErrorCode::InvalidRequest);
    }
    if !head.api_key.versions().is_some_and(|versions| versions.contains(&head.api_version)) {
        return Err(ErrorCode::UnsupportedVersion);
    }
    let principal = match &envelope.request_principal {
        Some(bytes) => principal(bytes).ok_or(ErrorCode::PrincipalDeserializationFailure)?,
        None => "User:ANONYMOUS".into(),
    };
    let address = &envelope.client_host_address[..];
    let host = <[u8; 4]>::try_from(address).map(IpAddr::from).or(<[u8; 16]>::try_from(address).map(IpAddr::from)).ok();
    Ok(Opened { head, body, principal, host })
}

/// Whether a broker may forward requests of the API `key` to the controller in an Envelope request (Kafka:
/// `ApiKeys.forwardable`). Only APIs that Kafka Lab implements are included.
pub(super) const fn is_forwardable(key: ApiKey) -> bool {
    use ApiKey::{
        AddRaftVoter, AlterClientQuotas, AlterConfigs, AlterPartitionReassignments, AlterUserScramCredentials,
        CreateAcls, CreatePartitions, CreateTopics, DeleteAcls, DeleteTopics, DescribeQuorum, ElectLeaders,
        IncrementalAlterConfigs, ListPartitionReassignments, RemoveRaftVoter, UnregisterBroker, UnregisterController,
        UpdateFeatures,
    };
    matches!(
        key,
        AlterConfigs
            | CreateAcls
            | DeleteAcls
            | CreateTopics
            | DeleteTopics
            | CreatePartitions
            | IncrementalAlterConfigs
            | AlterClientQuotas
            | AlterUserScramCredentials
            | DescribeQuorum
            | ElectLeaders
            | AlterPartitionReassignments
            | ListPartitionReassignments
            | UpdateFeatures
            | UnregisterBroker
            | UnregisterController
            | AddRaftVoter
            | RemoveRaftVoter
    )
}

/// Decodes the client principal of an Envelope request, and returns it as `type:name`, such as `User:alice`. Returns
/// `None` unless `bytes` is a valid version 0 of Kafka's `DefaultPrincipalData`. The flag for token authentication is
/// ignored.
fn principal(bytes: &Bytes) -> Option<String> {
    let mut reader = Reader::new(bytes);
    if reader.i16().ok()? != 0 {
        return None;
    }
    let mut text = || {
        let len = reader.uvarint().ok()?.checked_sub(1)?;
        let bytes = reader.take(len as usize).ok()?;
        std::str::from_utf8(bytes).ok()
    };
    let kind = text()?;
    let name = text()?;
    Some(format!("{kind}:{name}"))
}
