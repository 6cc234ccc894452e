//! JSON Schema, from draft 4 to 2020-12. The `referencing` crate resolves references.
//!
//! One graph of subschemas serves both validation and compatibility. The validator is our own because it must stop
//! after a number of steps: a short schema can otherwise make a validator take exponential time.
//!
//! `docs/reference/schemas.md` describes the supported drafts and the rules of compatibility.

mod build;
mod compare;
mod containers;
mod documents;
mod keywords;
mod node;
mod pattern;
mod shape;
mod source;
mod unions;
mod validate;

use lab_schema::Violation;

use self::compare::Rules;
use self::node::Graph;
use self::shape::Prover;
pub(crate) use self::source::external_refs;
use crate::CompatibilityPolicy;
use crate::decimal::Decimal;
use crate::error::Error;
use crate::json::Json;
use crate::limits::{Budget, Import};

pub(crate) struct JsonSchema {
    graph: Graph,
    pub(crate) text: String,
}

impl JsonSchema {
    pub(crate) fn parse(text: &str, references: &[Import]) -> Result<Self, Error> {
        let canonical = parse_json(text)?.to_string();
        Ok(Self { graph: documents::load(text, references)?, text: canonical })
    }

    /// Sorts the members of every object.
    pub(crate) fn normalized(&self) -> Result<String, Error> {
        let mut json = parse_json(&self.text)?;
        json.sort();
        Ok(json.to_string())
    }

    /// Confluent compares the texts as Jackson prints them, so the order of members counts (`ParsedSchema.equivalent`).
    pub(crate) fn is_equivalent(&self, other: &Self) -> bool {
        let (Ok(first), Ok(second)) = (parse_json(&self.text), parse_json(&other.text)) else { return false };
        prints_alike(&first, &second)
            && Prover::new(&self.graph, &other.graph).is_same(other.graph.root, self.graph.root)
    }

    pub(crate) fn violations_reading(&self, writer: &Self, policy: CompatibilityPolicy) -> Vec<Violation> {
        // A proof does not need the branches of two unions to correspond, so it covers changes that the rules do not.
        if compare::violations(&self.graph, &writer.graph, Rules::ProofWithDefaults).is_empty() {
            return Vec::new();
        }
        let rules = match policy {
            CompatibilityPolicy::Strict => Rules::Strict,
            CompatibilityPolicy::Lenient => Rules::Lenient,
        };
        compare::violations(&self.graph, &writer.graph, rules)
    }

    /// Lists the reasons why an accepted change cannot be proved safe. A rejected change has none.
    pub(crate) fn risks(&self, writer: &Self, policy: CompatibilityPolicy) -> Vec<String> {
        let gaps = compare::violations(&self.graph, &writer.graph, Rules::Proof);
        if gaps.is_empty() || !self.violations_reading(writer, policy).is_empty() {
            return Vec::new();
        }
        gaps.iter().map(|gap| format!("{gap} ({})", gap.rule)).collect()
    }

    /// Validates and writes a value. Returns a note for each pattern that could not be evaluated.
    pub(crate) fn encode(&self, value: &Json, budget: &mut Budget, out: &mut Vec<u8>) -> Result<Vec<String>, Error> {
        let mut validator = validate::Validator::new(&self.graph, budget);
        validator.check(self.graph.root, value)?;
        out.extend(value.to_string().as_bytes());
        let note = |pattern| {
            format!(
                "the value was not fully validated, because the pattern {pattern} is too large, or has a backreference \
                 or other unsupported syntax"
            )
        };
        Ok(validator.skipped.iter().map(note).collect())
    }
}

/// Returns a payload as compact JSON. Like Confluent's Java deserializer by default, it does not validate it.
pub(crate) fn decode(payload: &[u8]) -> Result<String, Error> {
    let text = std::str::from_utf8(payload).map_err(|_| Error::new("the value is not valid UTF-8"))?;
    Json::parse(text).map(|json| json.to_string()).map_err(|error| Error::new(format!("the value {error}")))
}

/// Tests whether Jackson prints two values alike. It keeps the scale of a number, but has its own form of exponent.
fn prints_alike(a: &Json, b: &Json) -> bool {
    match (a, b) {
        (Json::Number(a), Json::Number(b)) => a == b || scaled(a).is_some_and(|a| Some(a) == scaled(b)),
        (Json::Array(a), Json::Array(b)) => a.len() == b.len() && a.iter().zip(b).all(|(a, b)| prints_alike(a, b)),
        (Json::Object(a), Json::Object(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| a.0 == b.0 && prints_alike(&a.1, &b.1))
        }
        _ => a == b,
    }
}

/// Returns a number's value and its decimal places, which together identify Java's `BigDecimal`.
fn scaled(number: &str) -> Option<(Decimal, i64)> {
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let places = mantissa.split_once('.').map_or(0, |(_, fraction)| fraction.len());
    Some((Decimal::parse(number)?, places as i64 - i64::from(exponent.parse::<i32>().ok()?)))
}

fn parse_json(text: &str) -> Result<Json<'_>, Error> {
    Json::parse(text).map_err(|error| Error::new(format!("the schema {error}")))
}
