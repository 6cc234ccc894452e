//! The variables of the `apache/kafka` and `cp-kafka` images that name a store, or a file with its password, in
//! `/etc/kafka/secrets` (their `configure` script).

use std::path::Path;

use super::{environment::Variable, java};
use crate::base::{
    failure::{Failure, Outcome},
    text::{Comments, decode},
    tls::read_file,
};

/// The directory of the files, relative to the root directory.
const SECRETS: &str = "etc/kafka/secrets";

/// The key that each variable's name gives, and the setting that the image derives from it.
const DERIVED: [(&str, &str); 5] = [
    ("ssl.keystore.filename", "ssl.keystore.location"),
    ("ssl.keystore.credentials", "ssl.keystore.password"),
    ("ssl.key.credentials", "ssl.key.password"),
    ("ssl.truststore.filename", "ssl.truststore.location"),
    ("ssl.truststore.credentials", "ssl.truststore.password"),
];

/// Replaces those `variables` with the settings that they stand for, and returns warnings.
///
/// The images read them only if an advertised listener's name ends in `SSL`, and the trust store's only for client
/// authentication. They then override Kafka's own keys. Otherwise they fill in for a key that is not set.
pub(super) fn apply(variables: &mut Vec<Variable>, root: &Path) -> Outcome<Vec<String>> {
    let has = |key: &str, text: &str| variables.iter().any(|one| one.key == key && one.value.contains(text));
    let (has_ssl, has_client_auth) = (has("advertised.listeners", "SSL://"), has("ssl.client.auth", "requ"));
    let mut warnings = Vec::new();
    for (given, key) in DERIVED {
        let Some(at) = variables.iter().position(|one| one.key == given) else { continue };
        let Variable { name, value: file, .. } = variables.remove(at);
        if file.is_empty() {
            continue;
        }
        let is_read_by_image = has_ssl && (has_client_auth || !key.contains("truststore"));
        if let Some(own) = variables.iter().find(|one| one.key == key && !is_read_by_image) {
            warnings.push(format!("{name} has no effect, because {} is set", own.name));
            continue;
        }
        match read(&root.join(SECRETS), &file, key) {
            Ok(value) => {
                variables.retain(|one| one.key != key);
                variables.push(Variable { name, key: key.into(), value, warnings: Vec::new() });
            }
            Err(why) if is_read_by_image => {
                return Err(Failure::new(format!("{name}: {why}")).escaped().next("Mount the file in that directory."));
            }
            Err(why) => warnings.push(format!("{name} has no effect: {why}")),
        }
    }
    Ok(warnings)
}

/// Returns the value of `key` for the `file` in `dir`: a store's path, or the password that the file holds.
fn read(dir: &Path, file: &str, key: &str) -> Result<String, String> {
    let path = dir.join(file.trim().trim_start_matches('/'));
    let is_store = key.ends_with("location");
    // The name is left out for a password's file, because the variable is often mistaken for the password itself.
    let named =
        if is_store { path.display().to_string() } else { format!("the file that it names in {}", dir.display()) };
    let bytes = read_file(&path).map_err(|why| format!("cannot read {named}: {why}"))?;
    if is_store {
        return Ok(path.display().to_string());
    }
    let text = decode(&bytes).checked(Comments::None).map_err(|why| format!("cannot read {named}: {why}"))?;
    // The image writes the password into server.properties, where Java processes its backslashes.
    java::value(text.trim_end_matches(['\r', '\n'])).ok_or_else(|| format!("{named} has a malformed \\u escape"))
}
