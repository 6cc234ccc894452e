//! Avro's canonical text and records. `lab_schema::avro` parses and compares the schemas.

mod canonical;
mod decode;
mod encode;
mod logical;
mod union;

use std::collections::BTreeSet;

use lab_schema::avro::{Kind, Schema, Type};
use regex_lite::Regex;

use crate::error::{Error, excerpt};
use crate::json::Json;
use crate::limits::Import;

pub(crate) struct Avro {
    pub(crate) types: Schema,
    pub(crate) text: String,
}

impl Avro {
    pub(crate) fn parse(text: &str, references: &[Import]) -> Result<Self, Error> {
        let mut texts = Vec::new();
        for &(_, text) in references {
            // One schema can be referenced under the name of each type that it defines.
            if !texts.contains(&text) {
                texts.push(text);
            }
        }
        let types = Schema::parse_lenient(text, &texts).map_err(Error::new)?;
        let canonical = |text: &str| parse_json(text).map(|json| canonical::rewrite(json, "").to_string());
        let text = match canonical(text) {
            Ok(text) => text,
            Err(_) => canonical(&without_comments(text))?,
        };
        Ok(Self { types, text })
    }

    /// Returns the schema's type if it is `bytes`, with any properties. Serializers write such a value without Avro's
    /// length (`AbstractKafkaAvroSerializer`).
    fn raw_bytes(&self) -> Option<&Type> {
        Some(&self.types[self.types.root()]).filter(|root| matches!(root.kind, Kind::Bytes))
    }

    pub(crate) fn check_defaults(&self) -> Result<(), Error> {
        let (mut pending, mut seen) = (vec![self.types.root()], BTreeSet::new());
        let mut check = self.types.default_checker();
        while let Some(id) = pending.pop() {
            match &self.types[id].kind {
                _ if self.types[id].is_referenced || !seen.insert(id) => {}
                Kind::Array(child) | Kind::Map(child) => pending.push(*child),
                Kind::Union(branches) => pending.extend(branches),
                Kind::Record { name, fields } => {
                    for field in fields {
                        if let Some(value) = &field.default
                            && let Some(problem) = check(field.type_id, value)
                        {
                            let (record, field, value) = (name.simple(), &field.name, excerpt(&value.to_string()));
                            return Err(Error::new(format!("field {record}.{field}: the default {value} {problem}")));
                        }
                        pending.push(field.type_id);
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(crate) fn normalized(&self) -> Result<String, Error> {
        let mut json = parse_json(&self.text)?;
        json.sort();
        Ok(canonical::rewrite(json, "").to_string())
    }
}

fn parse_json(text: &str) -> Result<Json<'_>, Error> {
    Json::parse(text).map_err(|error| Error::new(format!("the schema {error}")))
}

/// Removes the comments that Java's parser allows, from a schema that is otherwise valid.
fn without_comments(text: &str) -> String {
    let tokens = Regex::new(r#"("(?:[^"\\]|\\.)*")|//[^\r\n]*|/\*(?s:.*?)\*/"#).expect("the expression is valid");
    tokens.replace_all(text, "$1").into_owned()
}
