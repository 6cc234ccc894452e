//! Reads and validates a node's SASL settings (Kafka: `SaslChannelBuilder.configure`, `KafkaConfig.validateValues`).

use std::{collections::BTreeMap, sync::Arc};

use lab_common::sorted::{SortedMap, SortedSet};
use lab_protocol::{
    config::{NodeConfig, value::items},
    security::{
        ClientSecurity, Mechanism, Nonces, Secret, SecurityProtocol,
        listener::{self, CONTROLLER_NAMES, JWKS_URL},
    },
};
use lab_runtime::{machine::Listener, net::NetworkClient};

use super::jwt::{self, Validator};

const DEFAULT_PRINCIPAL_BUILDER: &str = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";

/// The settings of one SASL listener.
#[derive(Debug)]
pub(super) struct SaslListener {
    pub(super) protocol: SecurityProtocol,
    pub(super) mechanisms: Vec<Arc<MechanismSettings>>,
    pub(super) max_receive_bytes: usize,
    pub(super) failure_delay_ms: u64,
}

#[derive(Debug)]
pub(super) struct MechanismSettings {
    pub(super) mechanism: Mechanism,
    pub(super) verifier: Verifier,
    /// `connections.max.reauth.ms`, if it is positive.
    pub(super) max_session_ms: Option<i64>,
}

/// The source against which a client's credentials are checked.
#[derive(Debug)]
pub(super) enum Verifier {
    /// The PLAIN passwords, by user name.
    Passwords(BTreeMap<String, Secret>),
    /// The credentials in the cluster metadata.
    Scram,
    Tokens(Validator),
}

/// Checks the SASL settings of a node's broker or controller role: its listeners, and its logins to other nodes.
///
/// # Errors
/// Names the setting that is missing, malformed or unsupported. The message holds no secret.
pub fn validate(config: &NodeConfig, role: Listener) -> Result<(), String> {
    read(config, role).map(drop)
}

/// Sets the login for a client of the inter-broker listener. The node validated its settings when it started.
pub(crate) fn log_in_to_brokers<T>(network: NetworkClient<T>, config: &NodeConfig) -> NetworkClient<T> {
    with_login(network, config, listener::inter_broker_security(config))
}

/// Sets the login for a client of the controller listener.
pub(crate) fn log_in_to_controllers<T>(network: NetworkClient<T>, config: &NodeConfig) -> NetworkClient<T> {
    with_login(network, config, listener::controller_security(config))
}

fn with_login<T>(
    mut network: NetworkClient<T>,
    config: &NodeConfig,
    security: Result<ClientSecurity, String>,
) -> NetworkClient<T> {
    if let Ok(ClientSecurity { login: Some(login), .. }) = security {
        network.set_login(login, Nonces::of_node(config, "client"));
    }
    network
}

/// Returns the role's SASL listeners by name.
pub(super) fn read(config: &NodeConfig, role: Listener) -> Result<SortedMap<String, Arc<SaslListener>>, String> {
    if config.properties.get("delegation.token.secret.key").is_some_and(|key| !key.trim().is_empty()) {
        return Err("delegation.token.secret.key is set, but delegation tokens are not supported. Remove it".into());
    }
    let mut listeners = SortedMap::new();
    for name in listener_names(config, role) {
        let protocol = listener::required_protocol(&config.properties, &name)?;
        if protocol.uses_sasl() {
            let listener = read_listener(config, &name, protocol).map_err(|why| format!("listener {name}: {why}"))?;
            listeners.insert(name, Arc::new(listener));
        }
    }
    let to_controllers = listener::controller_security(config)?.login.map(|login| login.mechanism);
    // A controller knows no credentials until a quorum has committed them, and no quorum forms without them.
    let controllers = config.voters.len().max(config.quorum_bootstrap_servers.len());
    if controllers > 1 && to_controllers.is_some_and(|mechanism| mechanism.scram_code().is_some()) {
        return Err(
            "sasl.mechanism.controller.protocol cannot be SCRAM with several voters, because the credentials are \
                    in the metadata log that they replicate. Use PLAIN or mutual TLS"
                .into(),
        );
    }
    let (own_name, own_mechanism) = match role {
        Listener::Controller => (listener::controller_listener(&config.properties), to_controllers),
        Listener::Broker => {
            let login = listener::inter_broker_security(config)?.login;
            (config.inter_broker_listener_name.to_uppercase(), login.map(|login| login.mechanism))
        }
    };
    if let Some((listener, mechanism)) = listeners.get(&own_name).zip(own_mechanism)
        && !listener.mechanisms.iter().any(|enabled| enabled.mechanism == mechanism)
    {
        let name = mechanism.name();
        return Err(format!(
            "listener {own_name}: sasl.enabled.mechanisms must include {name}, with which nodes log in"
        ));
    }
    Ok(listeners)
}

/// Returns the upper-case names of the role's listeners. A simulated node need not set `listeners`.
fn listener_names(config: &NodeConfig, role: Listener) -> SortedSet<String> {
    let names = |key: &str| {
        let items = items(config.properties.get(key).map_or("", String::as_str)).into_iter();
        items.map(|item| item.split_once("://").map_or(item, |(name, _)| name).to_uppercase())
    };
    if role == Listener::Controller {
        return names(CONTROLLER_NAMES).chain([listener::controller_listener(&config.properties)]).collect();
    }
    let bound = names("listeners").filter(|name| !names(CONTROLLER_NAMES).any(|of_controller| of_controller == *name));
    let advertised = config.advertised_listeners.iter().map(|listener| &listener.name);
    bound.chain(advertised.chain([&config.inter_broker_listener_name]).map(|name| name.to_uppercase())).collect()
}

fn read_listener(config: &NodeConfig, name: &str, protocol: SecurityProtocol) -> Result<SaslListener, String> {
    let get = |key: &str| listener::setting(&config.properties, name, key);
    if get("principal.builder.class").is_some_and(|class| class != DEFAULT_PRINCIPAL_BUILDER) {
        return Err("principal.builder.class is not supported, because Kafka Lab cannot load Java classes".into());
    }
    let mechanisms = listener::enabled_mechanisms(&config.properties, name)?.into_iter();
    let mechanisms = mechanisms.map(|mechanism| read_mechanism(config, name, mechanism).map(Arc::new));
    Ok(SaslListener {
        protocol,
        mechanisms: mechanisms.collect::<Result<_, _>>()?,
        max_receive_bytes: number(get, "sasl.server.max.receive.size", 524_288)?,
        failure_delay_ms: number(get, "connection.failed.authentication.delay.ms", 100)?,
    })
}

fn read_mechanism(config: &NodeConfig, name: &str, mechanism: Mechanism) -> Result<MechanismSettings, String> {
    let get = |key: &str| listener::mechanism_setting(&config.properties, name, mechanism, key);
    let options = listener::jaas_options(&config.properties, name, mechanism)?;
    let verifier = match mechanism {
        Mechanism::Plain => {
            let key = listener::mechanism_key(name, mechanism, "sasl.jaas.config");
            let needs = "or a KafkaServer section in a JAAS file, with an option user_NAME for each user";
            let options = options.ok_or_else(|| format!("PLAIN needs {key}, {needs}"))?;
            let users =
                options.into_iter().filter_map(|(key, password)| Some((key.strip_prefix("user_")?.into(), password)));
            Verifier::Passwords(users.collect())
        }
        Mechanism::ScramSha256 | Mechanism::ScramSha512 => Verifier::Scram,
        Mechanism::OAuthBearer => {
            let audiences = items(get("sasl.oauthbearer.expected.audience").unwrap_or_default());
            let issuer = get("sasl.oauthbearer.expected.issuer").filter(|it| !it.trim().is_empty());
            let jwks = jwks(config, name)?;
            let is_waived = |claim: &str| {
                let waiver = get(&format!("sasl.oauthbearer.allow.unverified.{claim}"));
                waiver.is_some_and(|it| it.trim().eq_ignore_ascii_case("true"))
            };
            // A provider may sign the tokens of all its tenants and services with the same keys (`BrokerJwtValidator`).
            for (claim, is_expected) in [("audience", !audiences.is_empty()), ("issuer", issuer.is_some())] {
                if !is_expected && !is_waived(claim) {
                    return Err(format!(
                        "OAUTHBEARER needs sasl.oauthbearer.expected.{claim}. To accept tokens with any {claim}, set \
                         sasl.oauthbearer.allow.unverified.{claim}=true"
                    ));
                }
            }
            Verifier::Tokens(Validator {
                jwks,
                audiences: audiences.into_iter().map(Into::into).collect(),
                issuer: issuer.map(Into::into),
                subject_claim: get("sasl.oauthbearer.sub.claim.name").unwrap_or("sub").into(),
                clock_skew_ms: i64::from(number(get, "sasl.oauthbearer.clock.skew.seconds", 30_i32)?) * 1000,
            })
        }
    };
    let max_session_ms = Some(number(get, "connections.max.reauth.ms", 0)?).filter(|&ms| ms > 0);
    Ok(MechanismSettings { mechanism, verifier, max_session_ms })
}

/// Returns the keys with which the listener `name` verifies tokens.
fn jwks(config: &NodeConfig, name: &str) -> Result<Secret, String> {
    // Without a JWKS, Kafka accepts unsigned tokens, with which a client can claim to be any user.
    let url = listener::mechanism_setting(&config.properties, name, Mechanism::OAuthBearer, JWKS_URL);
    let url = url.ok_or_else(|| format!("OAUTHBEARER needs {JWKS_URL}, because unsigned tokens are not supported"))?;
    let renewed = config.oauth.get(&listener::mechanism_key(name, Mechanism::OAuthBearer, JWKS_URL));
    let Some(text) = config.jwks.get(url) else {
        return renewed.cloned().ok_or_else(|| format!("{JWKS_URL} was not read. Use OAUTHBEARER on a real cluster"));
    };
    jwt::parse_keys(text).map_err(|why| format!("{JWKS_URL}={url}: {why}"))?;
    Ok(renewed.cloned().unwrap_or_else(|| Secret::new(text)))
}

fn number<'a, N: std::str::FromStr>(get: impl Fn(&str) -> Option<&'a str>, key: &str, default: N) -> Result<N, String> {
    get(key).map_or(Ok(default), |text| text.parse().map_err(|_| format!("{key}: {text:?} is not a valid number")))
}
