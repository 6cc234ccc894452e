//! The `ssl.*` settings of one listener or client, and the checks that need no file.

use std::collections::BTreeMap;

use lab_protocol::config::value;

use super::{config, principal::MappingRules};

pub(crate) type Properties = BTreeMap<String, String>;

/// The effective `ssl.*` settings, by their key without a listener prefix. They include passwords and private keys, so
/// the type has no `Debug`.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Settings(Properties);

/// Whether a server asks its clients for a certificate (`ssl.client.auth`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ClientAuth {
    None,
    Requested,
    Required,
}

impl Settings {
    pub(crate) fn of_client<'a>(properties: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let ssl = properties.into_iter().filter(|(key, _)| key.starts_with("ssl."));
        Self(ssl.map(|(key, text)| (key.to_owned(), value::trim(text).to_owned())).collect())
    }

    /// Returns the settings of the listener `name`, where a key with the listener's prefix overrides the plain key.
    pub(crate) fn of_listener(properties: &Properties, name: &str, uses_sasl: bool) -> Self {
        let all = || properties.iter().map(|(key, text)| (key.as_str(), text.as_str()));
        // A SASL_SSL listener asks for certificates only if its own key says so (KIP-684).
        let plain = all().filter(|(key, _)| !uses_sasl || *key != "ssl.client.auth");
        let prefix = format!("listener.name.{}.", name.to_lowercase());
        Self::of_client(plain.chain(all().filter_map(|(key, text)| Some((key.strip_prefix(&prefix)?, text)))))
    }

    /// Checks the settings without reading the stores, and returns warnings about the parts that have no effect.
    pub(crate) fn check(&self) -> Result<Vec<String>, String> {
        if let Some(class) = self.get("ssl.engine.factory.class").filter(|class| *class != DEFAULT_ENGINE_FACTORY) {
            return Err(format!("ssl.engine.factory.class={class} is not supported: the lab cannot load a Java class"));
        }
        self.client_auth()?;
        self.verifies_host_name()?;
        self.mapping_rules()?;
        Ok(config::Algorithms::select(self)?.warnings)
    }

    /// Returns the value of `key`, unless it is empty.
    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str).filter(|text| !text.is_empty())
    }

    pub(super) fn list(&self, key: &str) -> Vec<&str> {
        value::items(self.get(key).unwrap_or_default()).into_iter().filter(|item| !item.is_empty()).collect()
    }

    pub(super) fn is_true(&self, key: &str) -> bool {
        self.get(key).is_some_and(|text| text.eq_ignore_ascii_case("true"))
    }

    /// Returns the paths of the key store and the trust store, where they are files.
    pub(super) fn files(&self) -> impl Iterator<Item = &str> {
        ["ssl.keystore.location", "ssl.truststore.location"].into_iter().filter_map(|key| self.get(key))
    }

    pub(super) fn client_auth(&self) -> Result<ClientAuth, String> {
        match self.get("ssl.client.auth").map(str::to_lowercase).as_deref() {
            None | Some("none") => Ok(ClientAuth::None),
            Some("requested") => Ok(ClientAuth::Requested),
            Some("required") => Ok(ClientAuth::Required),
            Some(other) => Err(format!("ssl.client.auth={other} is not one of required, requested, none")),
        }
    }

    /// Whether a server's certificate must name its host. Only an empty value turns the check off.
    pub(super) fn verifies_host_name(&self) -> Result<bool, String> {
        match self.0.get("ssl.endpoint.identification.algorithm").map(String::as_str) {
            None => Ok(true),
            Some("") => Ok(false),
            Some(name) if name.eq_ignore_ascii_case("https") => Ok(true),
            Some(other) => Err(format!(
                "ssl.endpoint.identification.algorithm={other} is not supported: use https, or an empty value to skip \
                 host name verification"
            )),
        }
    }

    pub(super) fn mapping_rules(&self) -> Result<MappingRules, String> {
        let text = self.0.get("ssl.principal.mapping.rules").map_or("DEFAULT", String::as_str);
        MappingRules::parse(text).map_err(|why| format!("ssl.principal.mapping.rules is invalid: {why}"))
    }
}

const DEFAULT_ENGINE_FACTORY: &str = "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory";
