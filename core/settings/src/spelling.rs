//! Writes a setting as the user's form does, so that a repair can be pasted back.

use crate::{
    Key, Part, Place, Value,
    draft::Draft,
    forms::{Form, spring},
    names,
    syntax::Syntax,
    unit::Unit,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Spelling {
    pub(crate) key: Key,
    pub(crate) name: String,
    /// The line that sets the key.
    pub(crate) place: Option<Place>,
    scale: i64,
    syntax: Syntax,
}

pub(crate) fn of(key: Key, unit: &Unit, draft: &Draft) -> Spelling {
    let given = unit.given(key);
    let default = if unit.part == Part::Broker { names::in_broker(key) } else { names::in_kafka(key) };
    let name = given.map_or(default, |given| given.name);

    let name = match unit.form {
        Form::Spring => in_spring(key, unit),
        Form::SpringVariables => variable("", &in_spring(key, unit)),
        Form::Compose => variable("KAFKA_", name),
        Form::Bitnami => variable("KAFKA_CFG_", name),
        Form::StrimziTopic if key == Key::ReplicationFactor => "replicas".into(),
        Form::Command if key == Key::ReplicationFactor => "--replication-factor".into(),
        Form::Command => format!("--config {name}"),
        _ => name.into(),
    };
    Spelling {
        key,
        name,
        place: given.and_then(|given| draft.place(given.pair.line)),
        scale: given.map_or(1, |given| given.scale),
        syntax: given.map(|given| &given.pair).or(unit.anchors.first()).map_or(Syntax::Properties, |pair| pair.syntax),
    }
}

impl Spelling {
    /// Returns `value` in the unit of this name.
    pub(crate) fn value(&self, value: Value) -> String {
        match value {
            Value::Number(number @ 0..) => (number / self.scale).to_string(),
            other => other.to_string(),
        }
    }

    pub(crate) fn entry(&self, value: Value) -> String {
        let name = &self.name;
        let text = self.value(value);
        match self.syntax {
            Syntax::Properties | Syntax::Fixed => format!("{name}={text}"),
            Syntax::Yaml | Syntax::Flow => format!("{name}: {text}"),
            Syntax::Dictionary if matches!(value, Value::Number(_)) => format!("\"{name}\": {text}"),
            Syntax::Dictionary => format!("\"{name}\": \"{text}\""),
            Syntax::Setter => format!(".set(\"{name}\", \"{text}\")"),
            Syntax::Subscript => format!("[\"{name}\"] = \"{text}\""),
        }
    }
}

fn in_spring(key: Key, unit: &Unit) -> String {
    let part: &str = key.part().into();
    let own = spring::OWN_NAMES.iter().find(|row| row.1 == key);

    // A repair changes the entry that has set the value, since one of a lower rank would have no effect.
    match (unit.given(key).map(|given| given.rank), own) {
        (Some(spring::RANK_COMMON_MAP), _) => format!("spring.kafka.properties.{}", names::in_kafka(key)),
        (Some(spring::RANK_OWN_NAME) | None, Some((name, _))) => format!("spring.kafka.{part}.{name}"),
        _ => format!("spring.kafka.{part}.properties.{}", names::in_kafka(key)),
    }
}

fn variable(prefix: &str, name: &str) -> String {
    format!("{prefix}{}", name.replace(['.', '-'], "_").to_ascii_uppercase())
}
