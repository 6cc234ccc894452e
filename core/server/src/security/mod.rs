//! What is answered to requests about security while there is none: no authorizer, no SASL, no delegation tokens. Brokers
//! and controllers answer the same, as Kafka's do with their defaults on a PLAINTEXT listener.

mod acls;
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
    reply::Reply,
    seam::{Listener, Part},
};

/// A request, and where it was asked.
#[derive(Clone, Copy, Debug)]
pub struct Asked<'a> {
    pub reply: &'a Reply,
    pub config: &'a NodeConfig,
    pub listener: Listener,
}

impl Asked<'_> {
    /// Why nothing about rules (ACLs) is done: whoever asks may not, or there is nobody who would hold to them.
    fn refused(&self) -> ErrorCode {
        let cluster = Resource::Cluster;
        let may = authorize::may(self.config.acls.as_deref(), &self.reply.principal, self.reply.api_key, cluster);
        if may { ErrorCode::SecurityDisabled } else { cluster.denied() }
    }
}

/// What [`answer`] answers.
pub const APIS: [ApiKey; 9] = [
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

/// `None`: the request cannot be read, or contradicts itself so that Kafka closes the connection, or is another API's.
pub fn answer(asked: Asked<'_>, body: &Bytes) -> Option<Vec<Part>> {
    match asked.reply.api_key {
        ApiKey::SaslHandshake => of::<SaslHandshakeRequest>(asked, body, sasl::handshake),
        ApiKey::SaslAuthenticate => of::<SaslAuthenticateRequest>(asked, body, sasl::authenticate),
        ApiKey::DescribeAcls => of::<DescribeAclsRequest>(asked, body, |r| acls::describe(r, asked.refused())),
        ApiKey::CreateAcls => of::<CreateAclsRequest>(asked, body, |r| acls::create(r, asked.refused())),
        ApiKey::DeleteAcls => of::<DeleteAclsRequest>(asked, body, |r| acls::delete(r, asked.refused())),
        ApiKey::CreateDelegationToken => {
            of::<CreateDelegationTokenRequest>(asked, body, |r| delegation_tokens::create(r, &asked.reply.principal))
        }
        ApiKey::RenewDelegationToken => of::<RenewDelegationTokenRequest>(asked, body, delegation_tokens::renew),
        ApiKey::ExpireDelegationToken => of::<ExpireDelegationTokenRequest>(asked, body, delegation_tokens::expire),
        ApiKey::DescribeDelegationToken => {
            of::<DescribeDelegationTokenRequest>(asked, body, |_| delegation_tokens::describe(asked.listener))
        }
        _ => None,
    }
}

fn of<R: Request>(asked: Asked<'_>, body: &Bytes, answer: impl FnOnce(&R) -> Option<R::Response>) -> Option<Vec<Part>> {
    let request: R = decode_body(asked.reply.version, body).ok()?;
    Some(asked.reply.frame::<R>(&answer(&request)?))
}
