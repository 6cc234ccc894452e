//! Reads the ACLs, the quotas and the clients' errors and byte rates for goal expressions.

use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    trace::FrameFacts,
    view::{AclView, ClusterView},
};

use super::{Evidence, Value, paths::PropertyArgs};

/// The period over which a producer's byte rate is averaged.
const RATE_WINDOW_MS: u64 = 5000;

/// Whether `frame` is a Produce or SaslAuthenticate request of a declared client in a cluster with security settings.
pub(super) fn is_sensitive(frame: &FrameFacts, view: &ClusterView) -> bool {
    view.security.is_some()
        && !frame.response
        && [ApiKey::Produce, ApiKey::SaslAuthenticate].iter().any(|key| key.code() == frame.api_key)
        && view.clients.iter().any(|client| client.who().id == frame.from)
}

/// Returns each ACL as text, such as `allow User:billing read topic:orders`.
pub(super) fn acls(view: &ClusterView) -> Vec<String> {
    view.security.iter().flat_map(|security| &security.acls).map(acl_text).collect()
}

fn acl_text(acl: &AclView) -> String {
    let keyword = |name: &str| name.to_lowercase().replace('_', "-");
    let (permission, kind) = (if acl.allow { "allow" } else { "deny" }, keyword(&acl.resource_type));
    let name = if kind == "cluster" { String::new() } else { format!(":{}", acl.name) };
    let pattern = if acl.prefixed { " prefixed" } else { "" };
    let host = if acl.host == "*" { String::new() } else { format!(" host={}", acl.host) };
    format!("{permission} {} {} {kind}{name}{pattern}{host}", acl.principal, keyword(&acl.operation))
}

/// Returns the quota that the arguments name with an entity and a key, rounded down.
pub(super) fn quota(view: &ClusterView, call: &PropertyArgs) -> Option<i64> {
    let (entity, key) = (call.text(), call.args.get(1)?.to_string());
    let mut quotas = view.security.as_ref()?.quotas.iter();
    quotas.find(|quota| quota.entity == entity && quota.key == key).map(|quota| quota.value as i64)
}

/// Returns the name of the Java exception with which `error` starts, if it starts with one.
pub(super) fn exception(error: Option<&str>) -> Option<&str> {
    error?.split(':').next().filter(|name| name.ends_with("Exception"))
}

/// Returns the bytes per second of a producer's recent Produce requests, in a cluster with security settings.
pub(super) fn byte_rate(evidence: &Evidence, producer: &str) -> Option<i64> {
    evidence.view.security.as_ref()?;
    let (name, api) = (Value::from(producer), Value::from(ApiKey::Produce.name()));
    let recent = evidence.facts.iter().rev().take_while(|fact| evidence.view.at.ms_since(fact.at) < RATE_WINDOW_MS);
    let sent =
        recent.filter(|fact| fact.name == "ClientSent" && fact.field("client") == name && fact.field("api") == api);
    Some(sent.filter_map(|fact| fact.field("bytes").as_int()).sum::<i64>() * 1000 / RATE_WINDOW_MS as i64)
}
