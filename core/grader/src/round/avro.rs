//! The Avro schema of an order, the compatible changes to it, and orders in Confluent's wire format.

use bytes::Bytes;
use lab_common::random;
use lab_protocol::wire::primitive::Writer;
use serde_json::{Value, json};

const DEFAULT_CURRENCY: &str = "EUR";
/// The default is not among them, so that using it for a record that has the field gives a wrong value.
const CURRENCIES: [&str; 4] = ["USD", "GBP", "CHF", "SEK"];
/// The fields that a change can add. The seed chooses, so that a program cannot contain the later schemas.
const NEW_FIELDS: [(&str, Type); 6] = [
    ("coupon", Type::OptionalString),
    ("referrer", Type::OptionalString),
    ("channel", Type::String),
    ("campaign", Type::String),
    ("placed_at", Type::Long),
    ("is_gift", Type::Boolean),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Type {
    String,
    OptionalString,
    Long,
    Boolean,
}

/// A backward compatible change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Prepend(Vec<(&'static str, Type)>),
    RemoveCurrency,
    PromoteCents,
}

impl Change {
    /// Returns one change of each kind, in a random order.
    pub(super) fn all(rng: &mut fastrand::Rng) -> [Self; 3] {
        let mut fields = NEW_FIELDS.to_vec();
        random::shuffle(rng, &mut fields);
        fields.truncate(1 + random::index(rng, 2));
        let mut changes = [Self::Prepend(fields), Self::RemoveCurrency, Self::PromoteCents];
        random::shuffle(rng, &mut changes);
        changes
    }

    /// Returns a predicate for a sentence about the version that makes the change.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Prepend(fields) => {
                let names: Vec<&str> = fields.iter().map(|(name, _)| *name).collect();
                format!("adds {} before the other fields", names.join(" and "))
            }
            Self::RemoveCurrency => "removes the field currency".into(),
            Self::PromoteCents => "promotes cents from int to long".into(),
        }
    }

    /// Returns the rule that applies to it, from "Schema Resolution" in the Avro specification.
    pub(super) fn rule(&self) -> &'static str {
        match self {
            Self::Prepend(_) => "Avro data has no field names, so the position of a field depends on the version.",
            Self::RemoveCurrency => "A field that the writer lacks gets its default only from the reader's schema.",
            Self::PromoteCents => "A reader's long accepts an int, but a reader's int does not accept a long.",
        }
    }
}

/// One version of the schema. The default is the first, which the challenge's task prints.
#[derive(Clone, Debug, Default)]
pub(super) struct Schema {
    prepended: Vec<(&'static str, Type)>,
    lacks_currency: bool,
    has_long_cents: bool,
}

impl Schema {
    pub(super) fn with(mut self, change: &Change) -> Self {
        match change {
            Change::Prepend(fields) => self.prepended.clone_from(fields),
            Change::RemoveCurrency => self.lacks_currency = true,
            Change::PromoteCents => self.has_long_cents = true,
        }
        self
    }

    pub(super) fn text(&self) -> String {
        let prepended = self.prepended.iter().map(|(name, kind)| match kind {
            Type::String => json!({ "name": name, "type": "string", "default": "" }),
            Type::OptionalString => json!({ "name": name, "type": ["null", "string"], "default": null }),
            Type::Long => json!({ "name": name, "type": "long", "default": 0 }),
            Type::Boolean => json!({ "name": name, "type": "boolean", "default": false }),
        });
        let mut fields: Vec<Value> = prepended.collect();
        fields.push(json!({ "name": "id", "type": "string" }));
        fields.push(json!({ "name": "cents", "type": if self.has_long_cents { "long" } else { "int" } }));
        if !self.lacks_currency {
            fields.push(json!({ "name": "currency", "type": "string", "default": DEFAULT_CURRENCY }));
        }
        record_text("Order", &fields)
    }

    /// Generates the order `name`. Returns its value under the schema ID `id`, and the text that a consumer must post.
    pub(super) fn generate(&self, id: i32, name: &str, rng: &mut fastrand::Rng) -> (Bytes, String) {
        let mut value = Writer::new();
        value.i8(0);
        value.i32(id);
        for (field, kind) in &self.prepended {
            match kind {
                Type::OptionalString if rng.bool() => value.varlong(0),
                Type::OptionalString | Type::String => {
                    if *kind == Type::OptionalString {
                        value.varlong(1);
                    }
                    put_string(&mut value, &format!("{field}-{}", rng.u32(1..100)));
                }
                Type::Long => value.varlong(rng.i64(1_700_000_000_000..1_800_000_000_000)),
                Type::Boolean => value.i8(rng.bool().into()),
            }
        }
        // An int and a long have the same encoding, so only a value beyond the range of an int tells them apart.
        let cents = rng.i64(100..100_000) + if self.has_long_cents { i32::MAX.into() } else { 0 };
        put_string(&mut value, name);
        value.varlong(cents);
        let currency = (!self.lacks_currency).then(|| CURRENCIES[random::index(rng, CURRENCIES.len())]);
        if let Some(currency) = currency {
            put_string(&mut value, currency);
        }
        (value.into_bytes(), format!("{name} {cents} {}", currency.unwrap_or(DEFAULT_CURRENCY)))
    }
}

/// Returns the schema of a record type.
pub(super) fn record_text(name: &str, fields: &[Value]) -> String {
    json!({ "type": "record", "name": name, "namespace": "shop", "fields": fields }).to_string()
}

fn put_string(value: &mut Writer, text: &str) {
    value.varlong(text.len() as i64);
    value.put(text.as_bytes());
}
