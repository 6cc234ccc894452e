//! Writes the settings of a result as the text of a link, and reads them back. A link has only keys and values.
//!
//! Subjects are separated by `;`, and their settings by `,`. A setting is `KEY=VALUE`, with `@` and a client's name if
//! it is that client's default, or the key from which it is derived. A key that is left out has the recommended value.

use strum::VariantArray;

use crate::{
    Client, Error, Key, Origin, Reading, Setting, Settings, Subject, Value, Word, rules, subjects::MAX_SUBJECTS,
};

/// Stands after the `@` of a broker's default.
const KAFKA: &str = "kafka";
/// Stands after the `@` of an assumption.
const ASSUMED: &str = "assumed";

pub fn to_link<'a>(all: impl IntoIterator<Item = &'a Settings>) -> String {
    let write = |&Setting { key, value, origin }: &Setting| {
        let source = match origin {
            Origin::Because(cause) => cause.name(),
            Origin::Default(client) => client.name(),
            Origin::BrokerDefault => KAFKA,
            Origin::Assumed => ASSUMED,
            Origin::Line { .. } | Origin::Cluster | Origin::Chosen | Origin::Link => {
                return Some(format!("{}={value}", key.name()));
            }
        };
        let is_telling = value != key.recommended() || (key.is_principal() && origin != Origin::Assumed);
        is_telling.then(|| format!("{}={value}@{source}", key.name()))
    };

    let subject = |settings: &Settings| Vec::from_iter(settings.all().iter().filter_map(write)).join(",");
    Vec::from_iter(all.into_iter().map(subject)).join(";")
}

pub fn from_link(link: &str) -> Result<Reading, Error> {
    let mut subjects = Vec::new();
    for text in link.split(';') {
        let mut settings = Settings::recommended();
        for entry in text.split(',').filter(|entry| !entry.is_empty()) {
            let setting = parse(entry).ok_or_else(Error::of_link)?;
            rules::check_value(&setting)?;
            settings.set(setting.key, setting.value, setting.origin);
        }

        rules::cluster(&mut settings)?;
        subjects.push(Subject { settings, groups: Default::default(), inherited: Vec::new() });
        if subjects.len() > MAX_SUBJECTS {
            return Err(Error::of_link());
        }
    }
    Ok(Reading { subjects, ..Reading::default() })
}

fn parse(entry: &str) -> Option<Setting> {
    let key_named = |name: &str| Key::VARIANTS.iter().copied().find(|key| key.name() == name);
    let (name, rest) = entry.split_once('=')?;
    let (text, source) = rest.split_once('@').unwrap_or((rest, ""));

    let word = Word::VARIANTS.iter().map(|&word| Value::Word(word)).find(|word| word.to_string() == text);
    let origin = match source {
        "" => Origin::Link,
        KAFKA => Origin::BrokerDefault,
        ASSUMED => Origin::Assumed,
        _ => key_named(source).map(Origin::Because).or(source.parse::<Client>().ok().map(Origin::Default))?,
    };
    Some(Setting { key: key_named(name)?, value: word.or(text.parse().ok().map(Value::Number))?, origin })
}
