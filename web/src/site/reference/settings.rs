//! The articles on settings: the broker and topic settings that the lab acts on or a lesson names, and client settings.

use lab_core::config::table::{Scope, keys};

use super::{Article, Definition, lessons_naming, rows};

const TIME_UNITS: [(u64, &str); 4] = [(86_400_000, "days"), (3_600_000, "h"), (60_000, "min"), (1000, "s")];
const SIZE_UNITS: [(u64, &str); 3] = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];

pub(super) fn articles() -> Vec<Article> {
    let mut articles = Vec::new();
    for (scope, label) in [(Scope::Topic, "Topic"), (Scope::Broker, "Broker")] {
        let public = keys(scope).iter().filter(|key| !key.internal);
        for key in public.filter(|key| key.is_acted_on() || !lessons_naming(&[key.name]).is_empty()) {
            let default = match key.default {
                None => "not set",
                Some("") => "empty",
                Some(value) => value,
            };
            add(&mut articles, key.name, label, default, key.describe());
        }
    }
    for [label, name, default, text] in rows(include_str!("client_settings.txt")) {
        add(&mut articles, name, label, default, text.into());
    }
    articles
}

/// Adds a setting of one scope. Scopes with the same default and description share a definition.
fn add(articles: &mut Vec<Article>, name: &'static str, label: &str, default: &str, text: String) {
    let new = Definition { label: label.into(), default: Some(with_unit(name, default)), text };
    let Some(article) = articles.iter_mut().find(|article| article.name == name) else {
        let lessons = lessons_naming(&[name]);
        return articles.push(Article { name, aliases: Vec::new(), definitions: vec![new], lessons });
    };
    match article.definitions.iter_mut().find(|known| known.default == new.default && known.text == new.text) {
        Some(known) => known.label = format!("{}, {}", known.label, label.to_lowercase()),
        None => article.definitions.push(new),
    }
}

/// Adds a readable form to a round time or size: `30000 (30 s)`.
fn with_unit(name: &str, value: &str) -> String {
    let units: &[(u64, &str)] = match name.rsplit('.').next() {
        Some("ms") => &TIME_UNITS,
        Some("bytes" | "memory") => &SIZE_UNITS,
        _ => &[],
    };
    let number: u64 = value.parse().unwrap_or_default();
    match units.iter().find(|(size, _)| number > 0 && number.is_multiple_of(*size)) {
        Some((size, "days")) if number == *size => format!("{value} (1 day)"),
        Some((size, unit)) => format!("{value} ({} {unit})", number / size),
        None => value.into(),
    }
}

#[cfg(test)]
mod tests {
    use lab_core::client::{CONSUMER_SETTINGS, ConsumerConfig, PRODUCER_SETTINGS, ProducerConfig};
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn client_settings_are_listed_with_the_defaults_of_the_labs_clients() {
        let producer = PRODUCER_SETTINGS.map(|name| (name, ProducerConfig::default().get(name)));
        let consumer = CONSUMER_SETTINGS.map(|name| (name, ConsumerConfig::default().get(name)));
        // Names without a dot, except acks, are the lab's own.
        for (name, value) in producer.into_iter().chain(consumer).filter(|(name, _)| name.contains('.')) {
            let row = rows::<4>(include_str!("client_settings.txt")).find(|row| row[1] == name);
            let [_, _, default, _] = row.unwrap_or_else(|| panic!("{name} is not listed"));
            if value.parse::<u64>().is_ok() || value.parse::<bool>().is_ok() {
                assert_eq!(default, value, "{name}");
            }
        }
    }
}
