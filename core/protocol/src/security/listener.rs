//! Reads a node's security settings for one listener (KIP-103; Kafka: `AbstractConfig.valuesWithPrefixOverride`,
//! `SaslChannelBuilder`). Listener names match in any case.

use std::collections::BTreeMap;

use super::{
    ClientSecurity, Login, Mechanism, Secret, SecurityProtocol,
    client::{CLASS_KEYS, JAAS_CONFIG, check_class, parse_module},
};
use crate::config::{
    NodeConfig,
    value::{items, trim},
};

pub(crate) const PROTOCOL_MAP: &str = "listener.security.protocol.map";
pub const CONTROLLER_NAMES: &str = "controller.listener.names";
pub const JWKS_URL: &str = "sasl.oauthbearer.jwks.endpoint.url";
pub const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";
/// The name of a simulated controller's listener, which `controller.listener.names` need not set.
const DEFAULT_CONTROLLER_LISTENER: &str = "CONTROLLER";

type Properties = BTreeMap<String, String>;

/// Returns the listener's security protocol, or `None` if `listener.security.protocol.map` is set and lacks it. Without
/// the map, a listener that is not named after a protocol is PLAINTEXT.
pub fn protocol(properties: &Properties, listener: &str) -> Option<SecurityProtocol> {
    let Some(map) = get(properties, PROTOCOL_MAP) else {
        return Some(SecurityProtocol::from_name(listener).unwrap_or_default());
    };
    let mut entries = items(map).into_iter().filter_map(|entry| entry.rsplit_once(':'));
    match entries.find(|(name, _)| trim(name).eq_ignore_ascii_case(listener)) {
        Some((_, protocol)) => SecurityProtocol::from_name(trim(protocol)),
        None if listener == DEFAULT_CONTROLLER_LISTENER && get(properties, CONTROLLER_NAMES).is_none() => {
            Some(SecurityProtocol::Plaintext)
        }
        None => None,
    }
}

/// Returns `listener.name.LISTENER.KEY`, or else `KEY`. An empty value counts as unset.
pub fn setting<'a>(properties: &'a Properties, listener: &str, key: &str) -> Option<&'a str> {
    get(properties, &format!("listener.name.{}.{key}", listener.to_lowercase())).or_else(|| get(properties, key))
}

/// Returns `listener.name.LISTENER.MECHANISM.KEY`, or else the listener's [`setting`].
pub fn mechanism_setting<'a>(
    properties: &'a Properties,
    listener: &str,
    mechanism: Mechanism,
    key: &str,
) -> Option<&'a str> {
    get(properties, &mechanism_key(listener, mechanism, key)).or_else(|| setting(properties, listener, key))
}

/// Whether `key` is a per-listener setting of a key store or trust store, which a running listener applies (Kafka:
/// `SslConfigs.RECONFIGURABLE_CONFIGS`).
pub fn is_store_key(key: &str) -> bool {
    [".ssl.keystore.", ".ssl.truststore.", ".ssl.key."].iter().any(|part| key.contains(part))
}

/// Returns the listener on which nodes connect to controllers: the first of `controller.listener.names`.
pub fn controller_listener(properties: &Properties) -> String {
    let names = items(get(properties, CONTROLLER_NAMES).unwrap_or_default());
    names.first().unwrap_or(&DEFAULT_CONTROLLER_LISTENER).to_uppercase()
}

/// Returns the listener's `sasl.enabled.mechanisms`, and checks that none has a custom callback handler.
pub fn enabled_mechanisms(properties: &Properties, listener: &str) -> Result<Vec<Mechanism>, String> {
    let key = "sasl.enabled.mechanisms";
    let names = items(setting(properties, listener, key).unwrap_or_default());
    let names = if names.is_empty() { vec![None] } else { names.into_iter().map(Some).collect() };
    let mut mechanisms = Vec::new();
    for name in names {
        let mechanism = Mechanism::from_setting(key, name)?;
        for key in CLASS_KEYS {
            check_class(key, mechanism_setting(properties, listener, mechanism, key))?;
        }
        if !mechanisms.contains(&mechanism) {
            mechanisms.push(mechanism);
        }
    }
    Ok(mechanisms)
}

/// Returns the options of the listener's JAAS entry for `mechanism`, or `None` if it has none.
pub fn jaas_options(
    properties: &Properties,
    listener: &str,
    mechanism: Mechanism,
) -> Result<Option<BTreeMap<String, Secret>>, String> {
    let key = mechanism_key(listener, mechanism, JAAS_CONFIG);
    let module = get(properties, &key).map(parse_module).transpose().map_err(|why| format!("{key}: {why}"))?;
    Ok(module.map(|module| module.options))
}

/// Returns `listener.name.LISTENER.MECHANISM.KEY`. A server reads `sasl.jaas.config` only with this prefix (Kafka:
/// `JaasContext.loadServerContext`).
pub fn mechanism_key(listener: &str, mechanism: Mechanism, key: &str) -> String {
    format!("listener.name.{listener}.{}.{key}", mechanism.name()).to_lowercase()
}

/// Returns how a broker secures its connections to other brokers.
pub fn inter_broker_security(config: &NodeConfig) -> Result<ClientSecurity, String> {
    outbound(config, &config.inter_broker_listener_name, "sasl.mechanism.inter.broker.protocol")
}

/// Returns how a node secures its connections to controllers.
pub fn controller_security(config: &NodeConfig) -> Result<ClientSecurity, String> {
    outbound(config, &controller_listener(&config.properties), "sasl.mechanism.controller.protocol")
}

/// Like [`protocol`], with an error message for a listener that has none.
pub fn required_protocol(properties: &Properties, listener: &str) -> Result<SecurityProtocol, String> {
    protocol(properties, listener).ok_or_else(|| format!("{PROTOCOL_MAP} has no security protocol for {listener}"))
}

fn outbound(config: &NodeConfig, listener: &str, mechanism_name_key: &str) -> Result<ClientSecurity, String> {
    let properties = &config.properties;
    let protocol = required_protocol(properties, listener)?;
    if !protocol.uses_sasl() {
        return Ok(ClientSecurity { protocol, login: None });
    }
    let mechanism = Mechanism::from_setting(mechanism_name_key, get(properties, mechanism_name_key))?;
    for key in CLASS_KEYS {
        check_class(key, mechanism_setting(properties, listener, mechanism, key))?;
    }
    if mechanism == Mechanism::OAuthBearer {
        let token = config.oauth.get(&mechanism_key(listener, mechanism, TOKEN_URL)).cloned();
        let secret = token.ok_or_else(|| format!("{mechanism_name_key}=OAUTHBEARER needs {TOKEN_URL}"))?;
        return Ok(ClientSecurity { protocol, login: Some(Login { mechanism, username: String::new(), secret }) });
    }
    let key = mechanism_key(listener, mechanism, JAAS_CONFIG);
    let text = get(properties, &key)
        .ok_or_else(|| format!("{key} is not set. It needs the username and password with which this node logs in"))?;
    let login = Login::from_jaas(mechanism, text).map_err(|why| format!("{key}: {why}"))?;
    Ok(ClientSecurity { protocol, login: Some(login) })
}

fn get<'a>(properties: &'a Properties, key: &str) -> Option<&'a str> {
    properties.get(key).map(|value| trim(value)).filter(|value| !value.is_empty())
}
