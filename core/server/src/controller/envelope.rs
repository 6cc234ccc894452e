//! Envelope (key 58): a client request forwarded by a broker, with the client's own header and principal (KIP-590;
//! Kafka: `EnvelopeUtils`).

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
use lab_runtime::{reply::Reply, seam::Ctx};

use super::Controller;

impl Controller {
    /// Handles an Envelope request, in which a broker forwards a client's request. The enclosed request is handled as
    /// if the client had sent it directly, and the response goes to `to`. Returns `None` if `body` cannot be decoded as
    /// an Envelope request.
    pub(super) fn open_envelope(&mut self, ctx: &mut Ctx<'_>, to: Reply, body: &Bytes) -> Option<()> {
        if !self.is_authorized(&to, ApiKey::Envelope) {
            self.conns.respond_now(ctx, &to, to.frame_envelope_error(Resource::Cluster.denied()));
            return Some(());
        }
        let envelope: EnvelopeRequest = decode_body(to.version, body).ok()?;
        match open(&envelope) {
            Ok(opened) => {
                let to = to.within(opened.head, opened.principal);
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
    Ok(Opened { head, body, principal })
}

/// Whether a broker may forward requests of the API `key` to the controller in an Envelope request (Kafka:
/// `ApiKeys.forwardable`). Only APIs that Kafka Lab implements are included.
pub(super) const fn is_forwardable(key: ApiKey) -> bool {
    use ApiKey::{
        AddRaftVoter, AlterClientQuotas, AlterConfigs, AlterPartitionReassignments, AlterUserScramCredentials,
        CreatePartitions, CreateTopics, DeleteTopics, ElectLeaders, IncrementalAlterConfigs,
        ListPartitionReassignments, RemoveRaftVoter, UnregisterBroker, UpdateFeatures,
    };
    matches!(
        key,
        AlterConfigs
            | CreateTopics
            | DeleteTopics
            | CreatePartitions
            | IncrementalAlterConfigs
            | AlterClientQuotas
            | AlterUserScramCredentials
            | ElectLeaders
            | AlterPartitionReassignments
            | ListPartitionReassignments
            | UpdateFeatures
            | UnregisterBroker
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
    let (kind, name) = (text()?, text()?);
    Some(format!("{kind}:{name}"))
}
