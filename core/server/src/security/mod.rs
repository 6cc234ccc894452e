//! Responses to security requests when security is disabled: no authorizer, SASL or delegation tokens. Brokers and
//! controllers respond as Kafka's do with default settings on a PLAINTEXT listener.

mod acls;
mod authentication;
mod delegation_tokens;
mod sasl;

use bytes::Bytes;
use lab_protocol::{
    authorize::{self, Resource},
    config::NodeConfig,
    wire::{
        api::{ApiKey, Request},
        create_acls::CreateAclsRequest,
        create_delegation_token::CreateDelegationTokenRequest,
        delete_acls::DeleteAclsRequest,
        describe_acls::DescribeAclsRequest,
        describe_delegation_token::DescribeDelegationTokenRequest,
        error::ErrorCode,
        expire_delegation_token::ExpireDelegationTokenRequest,
        frame::decode_body,
        renew_delegation_token::RenewDelegationTokenRequest,
        sasl_authenticate::SaslAuthenticateRequest,
        sasl_handshake::SaslHandshakeRequest,
    },
};
use lab_runtime::{
    machine::{Listener, Part},
    reply::Reply,
};

pub(crate) use self::acls::is_valid_acl_request;
use crate::authorizer::Access;

pub use self::authentication::validate;
pub(crate) use self::authentication::{Authenticator, Verdict, log_in_to_brokers, log_in_to_controllers};

/// The context for responding to an ACL, SASL or delegation token request: the request's sender, the node's
/// configuration, and the kind of listener that received it.
#[derive(Clone, Copy, Debug)]
pub struct SecurityContext<'a> {
    pub reply: &'a Reply,
    pub config: &'a NodeConfig,
    pub listener: Listener,
}

impl SecurityContext<'_> {
    /// Returns the error code for an ACL request: a cluster authorization failure if the sender may not use this API,
    /// and otherwise `SECURITY_DISABLED`.
    fn acl_error(&self) -> ErrorCode {
        let cluster = Resource::Cluster;
        let may = authorize::may(self.config.acls.as_deref(), &self.reply.principal, self.reply.api_key, cluster);
        if may { ErrorCode::SecurityDisabled } else { cluster.denied() }
    }
}

/// The SASL, ACL and delegation token APIs. Brokers and controllers pass requests for these APIs to `respond`, which
/// rejects them because security is disabled.
pub(crate) const APIS: [ApiKey; 9] = [
    ApiKey::SaslHandshake,
    ApiKey::SaslAuthenticate,
    ApiKey::DescribeAcls,
    ApiKey::CreateAcls,
    ApiKey::DeleteAcls,
    ApiKey::CreateDelegationToken,
    ApiKey::RenewDelegationToken,
    ApiKey::ExpireDelegationToken,
    ApiKey::DescribeDelegationToken,
];

/// Handles an ACL, SASL or delegation token request (`body`) by rejecting it, because security is disabled. Checks the
/// sender's permissions in `access` where Kafka does so first.
///
/// Returns the encoded error response. Returns `None` if the request is malformed or belongs to another API, or if Kafka
/// would close the connection instead of responding.
pub(crate) fn respond_for(context: SecurityContext<'_>, body: &Bytes, access: Option<Access<'_>>) -> Option<Vec<Part>> {
    match context.reply.api_key {
        ApiKey::SaslHandshake => decode_and_respond::<SaslHandshakeRequest>(context, body, sasl::handshake),
        ApiKey::SaslAuthenticate => decode_and_respond::<SaslAuthenticateRequest>(context, body, sasl::authenticate),
        ApiKey::DescribeAcls => {
            decode_and_respond::<DescribeAclsRequest>(context, body, |r| acls::describe(r, context.acl_error()))
        }
        ApiKey::CreateAcls => {
            decode_and_respond::<CreateAclsRequest>(context, body, |r| acls::create(r, context.acl_error()))
        }
        ApiKey::DeleteAcls => {
            decode_and_respond::<DeleteAclsRequest>(context, body, |r| acls::delete(r, context.acl_error()))
        }
        ApiKey::CreateDelegationToken => decode_and_respond::<CreateDelegationTokenRequest>(context, body, |r| {
            delegation_tokens::create(r, context, access)
        }),
        ApiKey::RenewDelegationToken => {
            decode_and_respond::<RenewDelegationTokenRequest>(context, body, |_| delegation_tokens::renew(context))
        }
        ApiKey::ExpireDelegationToken => {
            decode_and_respond::<ExpireDelegationTokenRequest>(context, body, |_| delegation_tokens::expire(context))
        }
        ApiKey::DescribeDelegationToken => decode_and_respond::<DescribeDelegationTokenRequest>(context, body, |_| {
            delegation_tokens::describe(context)
        }),
        _ => None,
    }
}

fn decode_and_respond<R: Request>(
    context: SecurityContext<'_>,
    body: &Bytes,
    respond: impl FnOnce(&R) -> Option<R::Response>,
) -> Option<Vec<Part>> {
    let request: R = decode_body(context.reply.version, body).ok()?;
    Some(context.reply.frame::<R>(&respond(&request)?))
}
