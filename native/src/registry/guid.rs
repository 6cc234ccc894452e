//! The GUID that Confluent's registry derives from a schema's content (`MD5.ofSchema`), and that records carry in
//! headers. The same stored text therefore has the same GUID in both registries.

use base64::{Engine, prelude::BASE64_STANDARD};
use lab_formats::SchemaId;
use md5::{Digest, Md5};
use serde_json::{Map, Value};

use super::references::Reference;

/// The fields of a data contract, each in the order in which they are hashed.
const METADATA_FIELDS: [&str; 3] = ["tags", "properties", "sensitive"];
const RULE_LISTS: [&str; 3] = ["migrationRules", "domainRules", "encodingRules"];
const RULE_FIELDS: [&str; 11] =
    ["name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure", "disabled"];

/// Returns the GUID of a schema. `other` holds the further fields of its record.
pub(super) fn derive(text: &str, references: &[Reference], other: &Map<String, Value>) -> String {
    let field = |name: &str| other.get(name).filter(|value| !value.is_null());
    // Confluent stores the hash if it has encrypted a part of the metadata.
    let stored = field("md5").and_then(|hash| BASE64_STANDARD.decode(hash.as_str()?).ok()?.try_into().ok());
    if let Some(stored) = stored {
        return SchemaId::Guid(stored).to_string();
    }
    let mut hash = Md5::new_with_prefix(text);
    for reference in references {
        hash.update(&reference.name);
        hash.update(&reference.subject);
        hash.update(reference.version.to_be_bytes());
    }
    if let Some(metadata) = field("metadata") {
        hash.update([1]);
        METADATA_FIELDS.iter().for_each(|name| add(&mut hash, &metadata[name]));
    }
    if let Some(rule_set) = field("ruleSet") {
        hash.update([1]);
        for rule in RULE_LISTS.iter().filter_map(|name| rule_set[name].as_array()).flatten() {
            RULE_FIELDS.iter().for_each(|name| add(&mut hash, &rule[name]));
        }
        add(&mut hash, &rule_set["enableAt"]);
    }
    SchemaId::Guid(hash.finalize().into()).to_string()
}

fn add(hash: &mut Md5, value: &Value) {
    match value {
        Value::String(text) => hash.update(text),
        Value::Bool(true) => hash.update([1]),
        Value::Array(items) => items.iter().for_each(|item| add(hash, item)),
        Value::Object(members) => {
            for (name, value) in members {
                hash.update(name);
                add(hash, value);
            }
        }
        Value::Null | Value::Bool(false) | Value::Number(_) => {}
    }
}
