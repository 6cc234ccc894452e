//! The `--add-scram` option of `format` and `kafka-storage` (KIP-900, Kafka: `ScramParser`).

use base64::{Engine, prelude::BASE64_STANDARD};
use lab_common::sorted::SortedMap;
use lab_protocol::{
    security::{Mechanism, scram},
    wire::metadata_records::UserScramCredentialRecord,
};

use crate::base::{
    failure::{Failure, Outcome},
    random::random_secret,
};

const SYNTAX: &str = "expected SCRAM-SHA-256=[name=USER,password=PASSWORD] or the same for SCRAM-SHA-512";
const KEYS: [&str; 5] = ["name", "password", "saltedpassword", "salt", "iterations"];

/// Returns the credential that each argument describes. An error never quotes an argument, which holds a password.
pub(super) fn credentials(arguments: &[String]) -> Outcome<Vec<UserScramCredentialRecord>> {
    arguments.iter().map(|text| credential(text).map_err(|why| Failure::usage(format!("--add-scram: {why}")))).collect()
}

fn credential(text: &str) -> Result<UserScramCredentialRecord, String> {
    let (mechanism, list) = text.trim().split_once('=').ok_or(SYNTAX)?;
    let mechanism = Mechanism::from_name(mechanism).filter(|known| known.scram_code().is_some()).ok_or(SYNTAX)?;
    let mut fields = SortedMap::new();
    for field in list.strip_prefix('[').and_then(|list| list.strip_suffix(']')).ok_or(SYNTAX)?.split_terminator(',') {
        let Some((key, value)) = field.trim_start().split_once('=').filter(|(key, _)| KEYS.contains(key)) else {
            return Err(format!("each field must be KEY=VALUE without a comma, and the keys are {}", KEYS.join(", ")));
        };
        fields.insert(key, value.strip_prefix('"').and_then(|value| value.strip_suffix('"')).unwrap_or(value));
    }
    let decode = |key: &str| {
        fields.get(key).map(|text| BASE64_STANDARD.decode(text).map_err(|_| format!("{key} is not base64"))).transpose()
    };
    let name = fields.get("name").ok_or("name is missing")?;
    let iterations = fields.get("iterations").map_or(Ok(scram::MIN_ITERATIONS), |text| text.parse());
    let iterations = iterations.map_err(|_| "iterations is not a number")?;
    match (fields.get("password"), decode("saltedpassword")?, decode("salt")?) {
        (Some(&""), ..) => Err("password is empty".into()),
        (Some(password), _, salt) => {
            let salt = salt.unwrap_or_else(|| random_secret().expose().into());
            scram::credential(name, mechanism, password, &salt, iterations)
        }
        (None, Some(salted), Some(salt)) => scram::credential_from_salted(name, mechanism, &salted, &salt, iterations),
        (None, Some(_), None) => Err("saltedpassword needs its salt".into()),
        (None, None, _) => Err("password or saltedpassword is missing".into()),
    }
}
