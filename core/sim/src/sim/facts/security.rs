//! Summaries of SASL and ACL messages. A real cluster's Wire view shows them too, so they never contain a credential.

use bytes::Bytes;
use lab_protocol::wire::{
    api::ApiKey, create_acls::CreateAclsRequest, delete_acls::DeleteAclsRequest, describe_acls::DescribeAclsRequest,
    sasl_authenticate::SaslAuthenticateRequest, sasl_handshake::SaslHandshakeRequest,
};

use super::{Summary, error, requests::Body, responses::parse, summary};

pub(super) fn request(key: ApiKey, body: &Body) -> Option<Summary> {
    Some(summary(match key {
        ApiKey::SaslHandshake => format!("SaslHandshake for {}", body.read::<SaslHandshakeRequest>()?.mechanism),
        ApiKey::CreateAcls => {
            let request: CreateAclsRequest = body.read()?;
            let acls = request.creations.iter().map(|acl| format!("{} on {}", acl.principal, acl.resource_name));
            format!("CreateAcls for {}", acls.collect::<Vec<_>>().join(", "))
        }
        _ => return None,
    }))
}

pub(super) fn response(key: ApiKey, version: i16, frame: &Bytes) -> Option<Summary> {
    let (code, outcome) = match key {
        ApiKey::SaslHandshake => {
            let response = parse::<SaslHandshakeRequest>(version, frame)?;
            (response.error_code, format!("offers {}", response.mechanisms.join(", ")))
        }
        ApiKey::SaslAuthenticate => {
            let response = parse::<SaslAuthenticateRequest>(version, frame)?;
            let outcome = match response.session_lifetime_ms {
                ..=0 => "no error".into(),
                ms => format!("the session lasts {ms} ms"),
            };
            (response.error_code, outcome)
        }
        ApiKey::CreateAcls => {
            let results = parse::<CreateAclsRequest>(version, frame)?.results;
            (first_error(results.iter().map(|result| result.error_code)), format!("{} created", results.len()))
        }
        ApiKey::DeleteAcls => {
            let results = parse::<DeleteAclsRequest>(version, frame)?.filter_results;
            let deleted: usize = results.iter().map(|result| result.matching_acls.len()).sum();
            (first_error(results.iter().map(|result| result.error_code)), format!("{deleted} deleted"))
        }
        ApiKey::DescribeAcls => {
            let response = parse::<DescribeAclsRequest>(version, frame)?;
            let found: usize = response.resources.iter().map(|resource| resource.acls.len()).sum();
            (response.error_code, format!("{found} found"))
        }
        _ => return None,
    };
    Some(summary(format!("answers {}: {}", key.name(), if code == 0 { outcome } else { error(code) })))
}

fn first_error(mut codes: impl Iterator<Item = i16>) -> i16 {
    codes.find(|code| *code != 0).unwrap_or(0)
}
