//! The configuration reference, from the table of Kafka's keys.

use lab_protocol::config::{
    table::{ConfigKey, Scope, Update, keys},
    value::Limit,
};

use crate::markdown::{code, code_list, escape, table};

#[test]
fn the_page_is_current() {
    let effective = |scope| keys(scope).iter().filter(|key| key.is_acted_on());
    let topic = effective(Scope::Topic).map(|key| row(key, code(key.synonyms.first().map_or("", |key| key.name))));
    let node = effective(Scope::Broker).map(|key| row(key, update_mode(key).into()));
    crate::check_page(
        "configuration.md",
        &[
            ("topic", table(["Key", "Description", "Values", "Default", "Broker key"], topic)),
            ("node", table(["Key", "Description", "Values", "Default", "Update mode"], node)),
            ("ignored topic", without_effect(&[Scope::Topic])),
            ("ignored node", without_effect(&[Scope::Broker, Scope::Quota])),
            ("ignored group", without_effect(&[Scope::Group])),
            ("ignored client metrics", without_effect(&[Scope::ClientMetrics])),
        ],
    );
}

fn row(key: &ConfigKey, last_cell: String) -> [String; 5] {
    let default = match key.default {
        None if key.required => "required".into(),
        None => "not set".into(),
        Some("") => "empty".into(),
        Some(value) => code_list(value.split(',')),
    };
    [code(key.name), escape(key.documentation), values(key), default, last_cell]
}

fn values(key: &ConfigKey) -> String {
    let kind = key.kind.name().to_lowercase();
    match key.limit {
        Limit::Range { least: Some(least), most: Some(most) } => format!("{kind}, {least} to {most}"),
        Limit::Range { least: Some(least), most: None } => format!("{kind}, at least {least}"),
        Limit::Range { least: None, most: Some(most) } => format!("{kind}, at most {most}"),
        Limit::OneOf { words, .. } => code_list(words.split(',')),
        Limit::List { words: Some(words), .. } => format!("list of {}", code_list(words.split(','))),
        Limit::GzipLevel => format!("{kind}, 1 to 9, or -1"),
        _ => kind,
    }
}

fn update_mode(key: &ConfigKey) -> &'static str {
    match key.update {
        _ if key.is_read_at_start_only() => "read-only (dynamic in Kafka)",
        Update::ReadOnly => "read-only",
        Update::ClusterWide => "cluster-wide",
        Update::PerBroker => "per-broker",
        Update::PerListener => "per-listener",
    }
}

/// Returns a Markdown list of the documented Kafka config keys in `scopes` that have no effect in Kafka Lab. Keys with
/// the same first component, such as `ssl`, share one list item.
fn without_effect(scopes: &[Scope]) -> String {
    let ignored = scopes.iter().flat_map(|scope| keys(*scope)).filter(|key| !key.is_acted_on() && !key.internal);
    let mut names: Vec<&str> = ignored.map(|key| key.name).collect();
    if names.is_empty() {
        return "None.".into();
    }
    names.sort_unstable();
    let groups = names.chunk_by(|a, b| a.split('.').next() == b.split('.').next());
    groups.map(|group| format!("- {}\n", code_list(group))).collect()
}
