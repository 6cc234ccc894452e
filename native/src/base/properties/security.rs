//! The security settings of `server.properties`. A node does not start with a restriction that it cannot enforce.

use lab_common::spelling;
use lab_protocol::{
    acl::{self, AuthorizerSettings},
    config::{
        table::{self, Scope},
        value,
    },
    security::{Mechanism, SecurityProtocol, listener},
};
use lab_runtime::machine::Listener;
use lab_server::{metadata::configs::is_sensitive, node};

use super::{
    BadValue, LISTENERS, PROTOCOL_MAP, ServerConfig, bad, environment::Environment, providers::PROVIDERS, sasl,
};
use crate::base::tls::{Properties, Settings};

/// The text that an error message shows in place of a secret.
pub(super) const HIDDEN: &str = "[hidden]";

/// The keys that enable a feature that Kafka Lab lacks, each with the feature's name in error messages.
const UNSUPPORTED: [(&str, &str); 5] = [
    ("create.topic.policy.class.name", "topic creation policies"),
    ("alter.config.policy.class.name", "configuration policies"),
    ("principal.builder.class", "custom principal builders"),
    ("client.quota.callback.class", "custom quota callbacks"),
    ("delegation.token.secret.key", "delegation tokens"),
];

const AUTHORIZER: &str = "authorizer.class.name";
/// The keys of Kafka's `StandardAuthorizer`, which `KafkaConfig` does not define.
pub(super) const AUTHORIZER_KEYS: [&str; 2] = ["super.users", "allow.everyone.if.no.acl.found"];

/// Rejects the setting `key` with the value `text` if it enables a feature that Kafka Lab lacks.
pub(super) fn check(key: &str, text: &str) -> Result<(), BadValue> {
    let (name, text) = (plain_key(key), value::trim(text));
    let Some((_, feature)) = UNSUPPORTED.iter().find(|(known, _)| *known == name) else { return Ok(()) };
    if text.is_empty() || table::key(Scope::Broker, name).is_some_and(|known| known.default == Some(text)) {
        return Ok(());
    }
    Err(bad(key, text, format!("{feature} are not supported. Remove the key to run without them")))
}

/// Returns `key` without its listener prefix and the mechanism prefix that may follow it.
pub(super) fn plain_key(key: &str) -> &str {
    let Some(behind) = table::listener_key(key) else { return key };
    let is_mechanism = |name: &str| name == "gssapi" || Mechanism::from_name(&name.to_uppercase()).is_some();
    behind.split_once('.').filter(|(first, _)| is_mechanism(first)).map_or(behind, |(_, rest)| rest)
}

/// Whether `name` selects a class for SASL logins. Core accepts Kafka's own classes, and rejects any other.
pub(super) fn is_sasl_class(name: &str) -> bool {
    name.starts_with("sasl.") && (name.ends_with(".callback.handler.class") || name == "sasl.login.class")
}

pub(super) fn is_secret(key: &str) -> bool {
    let key = plain_key(key);
    table::key(Scope::Broker, key).is_some() && is_sensitive(Scope::Broker, key)
}

/// Whether `key` may be a piece of a PEM block or JAAS entry whose previous line lacks its backslash. Neither a warning
/// nor DescribeConfigs may repeat such a key.
pub(super) fn may_be_part_of_secret(key: &str) -> bool {
    key.len() >= 16 && !key.contains('.')
}

/// Returns the broker setting that `line` sets, if it has the form `KEY=VALUE`.
pub(super) fn key_of_line(line: &str) -> Option<&str> {
    Some(line.split_once('=')?.0.trim()).filter(|key| is_known(key))
}

fn is_known(key: &str) -> bool {
    table::key(Scope::Broker, plain_key(key)).is_some() || AUTHORIZER_KEYS.contains(&key)
}

/// Whether `key` is not a broker setting, but has a word that concerns listeners or security.
pub(super) fn is_unknown_security_key(key: &str) -> bool {
    !is_known(key) && has_security_word(key)
}

/// Whether `key` can decide which clients reach a node, or what they may do.
pub(super) fn concerns_access(key: &str) -> bool {
    has_security_word(key) || AUTHORIZER_KEYS.contains(&key) || key.starts_with("principal.")
}

fn has_security_word(key: &str) -> bool {
    const WORDS: [&str; 9] = ["listener", "listeners", "security", "ssl", "tls", "sasl", "jaas", "authorizer", "acl"];
    key.split(['.', '_', '-']).any(|word| WORDS.contains(&word))
}

/// Rejects a misspelling of a key whose default is open to all, unless that key is set too.
pub(super) fn check_spelling(pairs: &[(String, String)]) -> Result<(), BadValue> {
    for (key, _) in pairs.iter().filter(|(key, _)| !is_known(key)) {
        let name = plain_key(key).to_lowercase();
        let is_near = |known: &&str| spelling::edits(known, &name, 2).is_some();
        let Some(known) = [LISTENERS, PROTOCOL_MAP, AUTHORIZER, "ssl.client.auth"].into_iter().find(is_near) else {
            continue;
        };
        let meant = format!("{}{known}", &key[..key.len() - plain_key(key).len()]);
        if pairs.iter().all(|(key, _)| *key != meant) {
            return Err(BadValue::of_settings(format!(
                "unknown key {key} may leave the node less secure than intended: did you mean {meant}?"
            )));
        }
    }
    Ok(())
}

/// Checks the settings of TLS, SASL and the authorizer, and reads the JAAS and JWKS files into `config`. The TLS stores
/// are read, and an identity provider is contacted, when the node starts.
pub(super) fn finish(config: &mut ServerConfig, environment: &Environment) -> Result<(), BadValue> {
    sasl::apply_jaas_file(config, environment).map_err(BadValue::of_settings)?;
    sasl::check_oauth(config, environment).map_err(BadValue::of_settings)?;
    let properties = &config.node.properties;
    for (name, protocol) in config.protocols().into_iter().filter(|(_, protocol)| protocol.uses_tls()) {
        let checked = Settings::of_listener(properties, &name, protocol.uses_sasl()).check();
        let warnings = checked.map_err(|why| BadValue::of_settings(format!("listener {name}: {why}")))?;
        config.warnings.extend(warnings.into_iter().map(|warning| format!("listener {name}: {warning}")));
    }
    for (kind, _) in
        [(Listener::Broker, config.broker), (Listener::Controller, config.controller)].into_iter().filter(|role| role.1)
    {
        node::validate_security(&config.node, kind).map_err(BadValue::of_settings)?;
    }
    acl::check_config(&config.node).map_err(BadValue::of_settings)?;
    config.warnings.extend(unused(config, "ssl.", "TLS", SecurityProtocol::uses_tls));
    config.warnings.extend(unused(config, "sasl.", "SASL", SecurityProtocol::uses_sasl));
    if properties.get(AUTHORIZER).is_none_or(String::is_empty) {
        let set = AUTHORIZER_KEYS.into_iter().filter(|key| properties.contains_key(*key));
        let warning =
            |key| format!("{key} has no effect without an authorizer: every client is allowed every operation");
        config.warnings.extend(set.map(warning));
    }
    config.warnings.extend(config.quorum_deadlock());
    Ok(())
}

/// Returns warnings about keys with `prefix` that apply to no listener that `uses` their `feature`, because the node
/// only looks secured.
fn unused(config: &ServerConfig, prefix: &str, feature: &str, uses: fn(SecurityProtocol) -> bool) -> Vec<String> {
    let keys = config.node.properties.keys().filter(|key| plain_key(key).starts_with(prefix));
    let warning = |key: &String, why: String| format!("{key} has no effect, because {why}");
    let protocols = config.protocols();
    if !protocols.iter().any(|(_, protocol)| uses(*protocol)) {
        return keys.take(1).map(|key| warning(key, format!("no listener of this node uses {feature}"))).collect();
    }
    let of_listener = |key: &String| {
        let (written, _) = key.strip_prefix("listener.name.")?.split_once('.')?;
        let why = match protocols.iter().find(|(name, _)| name.eq_ignore_ascii_case(written)) {
            None => format!("this node has no listener named {}", written.to_uppercase()),
            Some(_) if written != written.to_lowercase() => "the listener's name must be in lower case".into(),
            Some((name, protocol)) if !uses(*protocol) => format!("listener {name} does not use {feature}"),
            Some(_) => return None,
        };
        Some(warning(key, why))
    };
    keys.filter_map(of_listener).collect()
}

impl BadValue {
    /// Returns an error about several settings together. `why` names their keys.
    pub(super) fn of_settings(why: String) -> Self {
        Self { key: String::new(), value: String::new(), allowed: why }
    }
}

impl ServerConfig {
    /// Returns the names of the broker's or the controller's listeners, in the order of their addresses.
    pub(crate) fn listener_names(&self, kind: Listener) -> &[String] {
        if kind == Listener::Broker { &self.broker_listener_names } else { &self.controller_listener_names }
    }

    /// Describes the first secured listener or secret setting, or returns `None` if the node has neither.
    pub(crate) fn secret_source(&self) -> Option<String> {
        let mut secured = self.protocols().into_iter().filter(|(_, protocol)| *protocol != SecurityProtocol::Plaintext);
        // Any value from a provider may be a secret.
        let is_source = |key: &str| is_secret(key) || key == PROVIDERS;
        let mut secrets = self.node.properties.iter().filter(|(key, text)| is_source(key) && !text.is_empty());
        let listener = secured.next().map(|(name, protocol)| format!("listener {name} uses {}", protocol.name()));
        listener.or_else(|| secrets.next().map(|(key, _)| format!("{key} is set")))
    }

    /// Returns a warning if this controller's authorizer is certain to reject the other controllers. As in Kafka, it
    /// serves only super users until the quorum has given it the ACLs (`StandardAuthorizerData.authorize`).
    pub(crate) fn quorum_deadlock(&self) -> Option<String> {
        let settings =
            AuthorizerSettings::read(&self.node).filter(|_| self.controller && self.node.voters.len() > 1)?;
        let protocol = listener::protocol(&self.node.properties, &listener::controller_listener(&self.node.properties));

        let principal = match protocol? {
            SecurityProtocol::Plaintext if !settings.super_users.contains("User:ANONYMOUS") => "User:ANONYMOUS",
            _ if settings.super_users.is_empty() => "their principals",
            _ => return None,
        };
        Some(format!(
            "the controllers cannot elect a leader, because the authorizer serves only super users until it has loaded \
             the ACLs: add {principal} to super.users"
        ))
    }

    /// Returns the protocol of each listener that the node serves or connects to.
    fn protocols(&self) -> Vec<(String, SecurityProtocol)> {
        let controller = (!self.controller).then(|| listener::controller_listener(&self.node.properties));
        let names = self.broker_listener_names.iter().chain(&self.controller_listener_names).cloned().chain(controller);
        names
            .filter_map(|name| listener::protocol(&self.node.properties, &name).map(|protocol| (name, protocol)))
            .collect()
    }
}

/// Describes a listener that `properties` secure and that `config` lacks or serves with another protocol.
pub(crate) fn secured_only_by(properties: &Properties, config: &ServerConfig) -> Option<String> {
    let served = config.protocols();
    value::items(properties.get(LISTENERS).map_or("PLAINTEXT://:9092", String::as_str)).into_iter().find_map(|item| {
        let name = item.split_once("://")?.0.to_uppercase();
        let protocol =
            listener::protocol(properties, &name).filter(|protocol| *protocol != SecurityProtocol::Plaintext)?;
        (!served.contains(&(name.clone(), protocol))).then(|| format!("listener {name} uses {}", protocol.name()))
    })
}
