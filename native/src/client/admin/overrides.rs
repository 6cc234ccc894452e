//! The security settings of `-X`, under the names that Kafka, kcat and rpk give them.

use std::path::Path;

use lab_protocol::security::SecurityProtocol;

use crate::base::{
    text::Comments,
    tls::{Properties, read_text},
};

const RPK_KEYS: [&str; 6] = ["user", "pass", "tls.enabled", "tls.ca", "tls.cert", "tls.key"];

/// Whether `key` says how a client secures its connections.
pub(crate) fn is_security_key(key: &str) -> bool {
    key == "security.protocol" || key.starts_with("ssl.") || key.starts_with("sasl.") || RPK_KEYS.contains(&key)
}

/// Sets the `overrides` in a client's `properties`, under Kafka's keys.
pub(super) fn apply(overrides: &[(String, String)], properties: &mut Properties) -> Result<(), String> {
    let has = |keys: &[&str]| overrides.iter().any(|(key, _)| keys.contains(&key.as_str()));
    // A file's login would otherwise take the place of one that is incomplete or written in the other form.
    if has(&["user", "sasl.username", "sasl.jaas.config"]) {
        properties.retain(|key, _| !["sasl.username", "sasl.password", "sasl.jaas.config"].contains(&key.as_str()));
    }

    let mut implies_tls = has(&["tls.ca", "tls.cert", "tls.key"]);
    for (key, value) in overrides {
        let mut set = |key: &str, value: &str| drop(properties.insert(key.into(), value.into()));
        match key.as_str() {
            "user" => set("sasl.username", value),
            "pass" => set("sasl.password", value),
            "sasl.mechanism" | "sasl.mechanisms" => set("sasl.mechanism", &value.to_ascii_uppercase()),
            "tls.enabled" => implies_tls |= value.parse::<bool>().map_err(|_| "tls.enabled must be true or false")?,
            "tls.ca" | "ssl.ca.location" => {
                set("ssl.truststore.type", "PEM");
                set("ssl.truststore.location", value);
            }
            "tls.cert" | "ssl.certificate.location" => set("ssl.keystore.certificate.chain", &read_pem(key, value)?),
            "tls.key" | "ssl.key.location" => {
                set("ssl.keystore.type", "PEM");
                set("ssl.keystore.key", &read_pem(key, value)?);
            }
            _ => set(key, value),
        }
    }

    imply_protocol(properties, has(&["user", "pass"]), implies_tls);
    Ok(())
}

/// Adds SASL or TLS to `security.protocol`. rpk has no such key, and derives the protocol from its other settings.
fn imply_protocol(properties: &mut Properties, implies_sasl: bool, implies_tls: bool) {
    let named = properties.get("security.protocol").map_or("PLAINTEXT", |name| name.trim());
    // An invalid name is reported when the properties are read.
    let Some(named) = SecurityProtocol::from_name(named) else { return };
    let protocol = match (named.uses_sasl() || implies_sasl, named.uses_tls() || implies_tls) {
        (true, true) => "SASL_SSL",
        (true, false) => "SASL_PLAINTEXT",
        (false, true) => "SSL",
        (false, false) => return,
    };
    properties.insert("security.protocol".into(), protocol.into());

    if implies_sasl && !properties.contains_key("sasl.mechanisms") {
        properties.entry("sasl.mechanism".into()).or_insert_with(|| "SCRAM-SHA-256".into());
    }
}

fn read_pem(key: &str, path: &str) -> Result<String, String> {
    read_text(Path::new(path), Comments::Pem).map_err(|why| format!("{key}: {why}"))
}
