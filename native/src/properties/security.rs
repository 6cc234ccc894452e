//! Settings with which Kafka restricts access. The lab cannot enforce them, so a node that has one does not start.

use lab_core::config::{
    table::{self, Scope},
    value,
};

use super::{BadValue, bad};

pub(super) const PLAINTEXT: &str = "PLAINTEXT";
pub(super) const PLAINTEXT_ONLY: &str = "PLAINTEXT only: encryption and authentication are not built yet";

/// The Kafka config keys that name a Java plug-in class for restricting clients, such as an authorizer. Each entry is
/// (key, name of the feature in error messages). Kafka Lab cannot enforce these restrictions, so it rejects a
/// configuration that enables one.
const ENFORCING_CLASSES: [(&str, &str); 5] = [
    ("authorizer.class.name", "ACLs"),
    ("create.topic.policy.class.name", "topic creation policies"),
    ("alter.config.policy.class.name", "configuration policies"),
    ("principal.builder.class", "custom principal builders"),
    ("client.quota.callback.class", "custom quota callbacks"),
];

/// The keys of Kafka's `StandardAuthorizer`, which `KafkaConfig` does not define. Setting one gives a warning that it
/// has no effect without an authorizer, instead of an "unknown key" report.
pub(super) const AUTHORIZER_KEYS: [&str; 2] = ["super.users", "allow.everyone.if.no.acl.found"];

/// Rejects the setting `key` with the value `text` if it enables an access restriction that Kafka Lab cannot enforce,
/// such as an authorizer. Listener protocols are checked separately, in `listeners`.
pub(super) fn check(key: &str, text: &str) -> Result<(), BadValue> {
    let text = value::trim(text);
    if key == "security.inter.broker.protocol" && text != PLAINTEXT {
        return Err(bad(key, text, PLAINTEXT_ONLY));
    }
    let name = table::listener_key(key).unwrap_or(key);
    let Some((_, feature)) = ENFORCING_CLASSES.iter().find(|(known, _)| *known == name) else { return Ok(()) };
    if text.is_empty() || table::key(Scope::Broker, name).is_some_and(|known| known.default == Some(text)) {
        return Ok(());
    }
    let allowed = format!(
        "{feature} are not built yet, so the node would serve every client without this restriction. \
         Remove the key to run without it"
    );
    Err(bad(key, text, allowed))
}

/// Whether this configuration error was caused by a security protocol other than PLAINTEXT.
pub(crate) fn is_secured(error: &BadValue) -> bool {
    error.allowed.starts_with(PLAINTEXT_ONLY)
}
