//! The parts of a node's SASL settings that are outside `server.properties`: its JAAS file and its identity provider.

use std::{cell::LazyCell, collections::BTreeMap};

use lab_protocol::security::{
    Mechanism, Secret, file_path,
    listener::{self, JWKS_URL, TOKEN_URL},
};

use super::{ServerConfig, environment::Environment, jaas_file::JaasFile};
use crate::base::{
    oauth::{Keys, Settings, Token},
    text::Comments,
    tls::read_text,
};

/// A mechanism that a node serves on a listener, or with which it logs in to that listener on other nodes.
struct Use {
    listener: String,
    mechanism: Mechanism,
    logs_in: bool,
}

impl Use {
    fn key(&self, name: &str) -> String {
        listener::mechanism_key(&self.listener, self.mechanism, name)
    }

    /// Returns the key of the URL that OAUTHBEARER needs for this use.
    fn url_key(&self) -> &'static str {
        if self.logs_in { TOKEN_URL } else { JWKS_URL }
    }
}

/// Returns the node's uses of SASL. Invalid settings are skipped, because core reports them.
fn uses(config: &ServerConfig) -> Vec<Use> {
    let properties = &config.node.properties;
    let mut all = Vec::new();
    for name in config.broker_listener_names.iter().chain(&config.controller_listener_names) {
        let served = listener::enabled_mechanisms(properties, name).unwrap_or_default().into_iter();
        all.extend(served.map(|mechanism| Use { listener: name.clone(), mechanism, logs_in: false }));
    }
    let to_brokers = (config.node.inter_broker_listener_name.clone(), "sasl.mechanism.inter.broker.protocol");
    let to_controllers = (listener::controller_listener(properties), "sasl.mechanism.controller.protocol");
    for (listener, key) in [to_controllers].into_iter().chain(config.broker.then_some(to_brokers)) {
        let mechanism = properties.get(key).and_then(|name| Mechanism::from_name(name));
        all.extend(mechanism.map(|mechanism| Use { listener, mechanism, logs_in: true }));
    }
    all.retain(|one| listener::protocol(properties, &one.listener).is_some_and(|protocol| protocol.uses_sasl()));
    all
}

/// Sets each `sasl.jaas.config` that the node lacks from its JAAS file (Kafka: `JaasContext.loadServerContext`).
pub(super) fn apply_jaas_file(config: &mut ServerConfig, environment: &Environment) -> Result<(), String> {
    // As in Java, a file that is not needed may be missing.
    let file = LazyCell::new(|| JaasFile::read(&environment.java));
    for one in uses(config) {
        let key = one.key("sasl.jaas.config");
        if config.node.properties.get(&key).is_some_and(|text| !text.is_empty()) {
            continue;
        }
        let needs_entry = one.mechanism == Mechanism::Plain || (one.logs_in && one.mechanism != Mechanism::OAuthBearer);
        let own = format!("{}.KafkaServer", one.listener.to_lowercase());
        let found = match &*file {
            Ok(Some(file)) => file.entry(&[&own, "KafkaServer"], one.mechanism),
            Ok(None) if needs_entry && environment.only_formats => Err(format!("{key} is not set")),
            Ok(None) => continue,
            Err(why) => Err(why.clone()),
        };
        let entry = match found {
            // Kafka's guides set KAFKA_OPTS only for the start. This entry has no user, and is never served.
            Err(why) if environment.only_formats => {
                config.warnings.push(format!("{why}, so the node will need a JAAS file in KAFKA_OPTS when it starts"));
                Secret::new(format!("{} required username=none password=none;", one.mechanism.login_module()))
            }
            found => found?,
        };
        config.node.properties.insert(key, entry.expose().to_owned());
    }
    Ok(())
}

/// Returns the node's uses of OAUTHBEARER that have their URL, each with its settings.
fn oauth_uses(config: &ServerConfig) -> Result<Vec<(Use, Settings)>, String> {
    let mut all = Vec::new();
    for one in uses(config).into_iter().filter(|one| one.mechanism == Mechanism::OAuthBearer) {
        let settings = Settings::of_listener(&config.node.properties, &one.listener)?;
        all.extend(settings.get(one.url_key()).is_some().then_some((one, settings)));
    }
    Ok(all)
}

/// Checks the OAUTHBEARER settings and JWKS files, without contacting a provider. Until [`open_oauth`] replaces them, the
/// node's keys and tokens are empty, so every login fails.
pub(super) fn check_oauth(config: &mut ServerConfig, environment: &Environment) -> Result<(), String> {
    for (one, settings) in oauth_uses(config)? {
        let checked = if one.logs_in { Token::new(&settings).map(drop) } else { Keys::new(&settings).map(drop) };
        let checked = checked.and_then(|()| settings.check_allowed(one.url_key(), &environment.java));
        checked.map_err(|why| format!("listener {}: {why}", one.listener))?;
        if let Some((url, path)) = settings.get(JWKS_URL).and_then(|url| Some((url, file_path(url)?)))
            && !one.logs_in
        {
            let keys = read_text(path, Comments::None).map_err(|why| format!("cannot read {JWKS_URL}={url}: {why}"))?;
            config.node.jwks.insert(url.into(), keys);
        }
        config.node.oauth.insert(one.key(one.url_key()), Secret::default());
    }
    Ok(())
}

/// Fetches the node's keys and tokens, for `NodeConfig::oauth`. As in Kafka, a node does not start without them.
pub(crate) fn open_oauth(config: &ServerConfig) -> Result<BTreeMap<String, Secret>, String> {
    let mut opened: Vec<(Use, Settings, Secret)> = Vec::new();
    for (one, settings) in oauth_uses(config)? {
        let secret = match opened.iter().find(|(other, its, _)| other.logs_in == one.logs_in && *its == settings) {
            Some((.., shared)) => Ok(shared.clone()),
            None if one.logs_in => Token::new(&settings).and_then(Token::open),
            None => Keys::new(&settings).and_then(Keys::open),
        };
        let secret = secret.map_err(|why| format!("listener {}: {why}", one.listener))?;
        opened.push((one, settings, secret));
    }
    Ok(opened.into_iter().map(|(one, _, secret)| (one.key(one.url_key()), secret)).collect())
}
