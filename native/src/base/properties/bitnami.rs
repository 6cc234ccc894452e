//! The variables of Bitnami's Kafka image. `KAFKA_CFG_*` variables are settings. The others that concern security are
//! rejected, because that image's scripts derive settings from them that a node would otherwise lack.

use super::environment::Variable;
use crate::base::failure::{Failure, Outcome};

/// The start of a setting's variable.
pub(super) const PREFIX: &str = "KAFKA_CFG_";

/// Converts the key that a variable's name gives by the rules of the `apache/kafka` image, without `cfg.`. Bitnami also
/// keeps the underscore in the name of a listener that is named after a SASL protocol.
pub(super) fn key(key: &str) -> String {
    key.replace("listener.name.sasl.ssl.", "listener.name.sasl_ssl.")
        .replace("listener.name.sasl.plaintext.", "listener.name.sasl_plaintext.")
}

/// Fails if the `variables` rely on Bitnami's scripts for security.
pub(super) fn check(variables: &[Variable]) -> Outcome {
    for Variable { name, value, .. } in variables {
        if let Some(keys) = replacement(name).filter(|_| !value.is_empty()) {
            return Err(Failure::new(format!(
                "{name} is a security variable of Bitnami's image, and is not supported"
            ))
            .next(format!("Remove it, and set {keys} instead.")));
        }
    }
    let has_key_store = |one: &Variable| one.name.starts_with(PREFIX) && one.key.contains("ssl.keystore.");
    if variables.iter().any(has_key_store) && variables.iter().all(|one| one.key != "ssl.client.auth") {
        return Err(Failure::new("Bitnami's image requires client certificates by default, and Kafka does not")
            .next("Set KAFKA_CFG_SSL_CLIENT_AUTH to required, requested or none."));
    }
    Ok(())
}

/// Returns Kafka's keys that replace the variable `name`, if it is one of Bitnami's security variables.
fn replacement(name: &str) -> Option<&'static str> {
    let name = name.strip_prefix("KAFKA_")?;
    // Each has a form that names a file with its value.
    let name = name.strip_suffix("_FILE").unwrap_or(name);
    match name {
        "CLIENT_USERS"
        | "CLIENT_PASSWORDS"
        | "INTER_BROKER_USER"
        | "INTER_BROKER_PASSWORD"
        | "CONTROLLER_USER"
        | "CONTROLLER_PASSWORD"
        | "BROKER_USER"
        | "BROKER_PASSWORD" => {
            Some("listener.name.LISTENER.MECHANISM.sasl.jaas.config (for SCRAM users, use format --add-scram)")
        }
        "CLIENT_SASL_MECHANISM" => Some("sasl.enabled.mechanisms"),
        _ if name.starts_with("TLS_") && name.ends_with("CLIENT_AUTH") => Some("ssl.client.auth"),
        "CERTIFICATE_PASSWORD" | "TLS_TYPE" | "TLS_TRUSTSTORE" | "TLS_TRUSTSTORE_FILE" => {
            Some("the ssl.keystore.* and ssl.truststore.* keys")
        }
        _ => None,
    }
}
