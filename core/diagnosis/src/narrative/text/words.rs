//! Names, lists and numbers as the narratives write them.

pub(super) use lab_common::text::{count, elapsed};
use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    text::plural,
};
use lab_runtime::{trace::Names, view::ClusterView};

use super::WIDTH;

/// Returns the part of the picture that shows `node`.
pub(super) fn part(view: &ClusterView, node: NodeId) -> String {
    match view.known(node) {
        Some((NodeKind::Producer, name)) => format!("producer:{name}"),
        Some((NodeKind::Consumer, name)) => format!("consumer:{name}"),
        Some((NodeKind::Application, name)) => format!("application:{name}"),
        Some((NodeKind::External, name)) => format!("external:{name}"),
        Some((NodeKind::Controller, _)) => format!("controller:{node}"),
        Some((NodeKind::Broker | NodeKind::Combined, _)) => format!("broker:{node}"),
        // An action on the whole cluster has no node of its own.
        Some((NodeKind::Admin, _)) | None => {
            let first = view.nodes.iter().find(|it| it.kind != NodeKind::Controller);
            format!("broker:{}", first.map_or(node, |it| it.id))
        }
    }
}

/// Returns a client's short name, such as "A".
pub(in crate::narrative) fn client(view: &ClusterView, node: NodeId) -> &str {
    view.known(node).map_or("a client", |(_, name)| name)
}

/// Joins `items` as in "1, 2 and 3".
pub(in crate::narrative) fn list(items: &[String]) -> String {
    match items {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => items.concat(),
    }
}

/// Names nodes of one kind, as in "brokers 1 and 2".
pub(super) fn nodes(noun: &str, ids: &[NodeId]) -> String {
    let numbers: Vec<String> = ids.iter().map(NodeId::to_string).collect();
    format!("{} {}", plural(ids.len(), noun), list(&numbers))
}

/// Names up to `max` partitions, and counts more.
pub(super) fn partitions(all: &[&TopicPartition], max: usize) -> String {
    if all.len() > max {
        return count(all.len() as u64, "partition");
    }
    list(&all.iter().map(ToString::to_string).collect::<Vec<_>>())
}

/// Returns each item once, in ascending order.
pub(super) fn distinct<T: Ord>(items: &mut dyn Iterator<Item = T>) -> Vec<T> {
    let mut found = Vec::new();
    for item in items {
        if let Err(index) = found.binary_search(&item) {
            found.insert(index, item);
        }
    }
    found
}

/// Shortens a text that long names have made too wide for its line.
pub(super) fn fit(text: &mut String) {
    if let Some((end, _)) = text.char_indices().nth(WIDTH + 8) {
        text.truncate(text[..end].rfind(' ').unwrap_or(end));
        text.push('…');
    }
}
