//! Reads the output of `kafka-topics --describe` and `kafka-configs --describe`.

use lab_common::sorted::SortedMap;

use super::{Form, Pending, brokers};
use crate::{
    Error, Key, Part, Setting, Value,
    draft::Draft,
    names::Safe,
    syntax::{self, Pair, Syntax},
    unit,
};

/// The lines that describe one topic or broker.
struct Section<'a> {
    /// The topic's name, or `None` for a broker.
    topic: Option<&'a str>,
    line: usize,
    pairs: Vec<Pair>,
    /// The fewest replicas of a partition, and the line that shows them.
    replicas: Option<(usize, usize)>,
}

/// Reads the descriptions among `lines`, and blanks their lines.
pub(super) fn read(draft: &mut Draft, pending: &mut Pending, lines: &mut [&str], offset: usize) -> Result<(), Error> {
    let mut sections: Vec<Section> = Vec::new();
    // Both tools may describe the same topic.
    let mut topics = SortedMap::new();
    let mut current = None;

    for (line, slot) in (offset + 1..).zip(lines) {
        let text: &str = slot;
        if syntax::is_comment(text) {
            continue;
        }

        let name = word_after(text, "Topic:").or(word_after(text, "onfigs for topic "));
        let is_partition = name.is_some() && text.contains("Partition:") && text.contains("Replicas:");
        let is_heading = text.contains("onfigs for broker")
            || name.is_some() && (text.contains("PartitionCount") || text.contains("onfigs for topic "));
        let is_config = text.contains(" sensitive=");

        if is_heading || is_partition || is_config && current.is_none() {
            let topic = name.or((!is_heading).then_some(""));
            // A second heading of `kafka-topics` for a name is that of another cluster.
            let known = topic.and_then(|name| topics.get(&name).copied()).filter(|_| !text.contains("PartitionCount"));
            current = known.or(Some(sections.len()));
            if known.is_none() {
                topics.extend(topic.map(|name| (name, sections.len())));
                sections.push(Section { topic, line, pairs: Vec::new(), replicas: None });
            }
        }

        let is_wrapped = ["ReplicationFactor:", "Configs:"].iter().any(|label| text.trim_start().starts_with(label));
        let Some(section) = current.map(|index| &mut sections[index]) else { continue };
        if is_partition {
            let replicas = word_after(text, "Replicas:").map(|ids| (ids.split(',').count(), line));
            section.replicas = section.replicas.into_iter().chain(replicas).min();
        } else if is_heading || is_config || is_wrapped {
            section.pairs.extend(pairs(text, line));
        } else {
            continue;
        }
        *slot = "";
    }

    sections.into_iter().try_for_each(|section| put(draft, pending, section))
}

fn put(draft: &mut Draft, pending: &mut Pending, mut section: Section) -> Result<(), Error> {
    let Some(name) = section.topic else { return brokers::read_one(draft, pending, Form::Broker, &section.pairs) };
    section.pairs.iter().for_each(|pair| draft.explain(pair.line));

    // The heading shows the replicas of the first partition only (`TopicCommand.TopicDescription`).
    let factor = section.pairs.iter().find(|pair| pair.key == Key::ReplicationFactor.name());
    let factor = factor.and_then(|pair| Some((pair.value.parse::<usize>().ok()?, pair.line)));
    let fewest = factor.into_iter().chain(section.replicas).min();
    if let Some((count, line)) = fewest.filter(|_| fewest != factor) {
        section.pairs.retain(|pair| pair.key != Key::ReplicationFactor.name());
        section.pairs.push(Pair::new(Key::ReplicationFactor.name(), &count.to_string(), line, Syntax::Fixed));
    }

    match (name, fewest) {
        ("__consumer_offsets", Some((count, line))) => {
            let value = Value::Number(count as i64);
            draft.add_form(Form::Description.title(crate::Client::Java));
            // Of several clusters, the weakest counts.
            if draft.facts.iter().all(|fact| fact.value > value) {
                draft.facts = vec![Setting { key: Key::OffsetsReplicationFactor, value, origin: draft.origin(line) }];
            }
        }
        ("__transaction_state", Some((count, line))) => {
            draft.leave_out("transaction.state.log.replication.factor", Safe::AtLeast(3), &count.to_string(), line);
        }
        ("__consumer_offsets" | "__transaction_state" | "__share_group_state" | "__cluster_metadata", _) => {
            draft.note(section.line, "This internal topic has none of your records, so it was not checked.");
        }
        _ => {
            let topic = draft.begin(Part::Topic, Form::Description, section.line);
            draft.units[topic].name = unit::name(name);
            draft.put_all(topic, &section.pairs)?;
        }
    }
    Ok(())
}

fn pairs(text: &str, line: usize) -> Vec<Pair> {
    let mut pairs = Vec::new();
    if let Some(factor) = word_after(text, "ReplicationFactor:") {
        pairs.push(Pair::new(Key::ReplicationFactor.name(), factor, line, Syntax::Fixed));
    }

    // The synonyms that follow are the values that this one overrides. A comma also separates the parts of a policy.
    let configs = text.split(" sensitive=").next().unwrap_or(text).replace("compact,delete", "delete");
    for (key, value) in configs.split([',', ' ', '\t', ':']).filter_map(|word| word.split_once('=')) {
        if value != "null" {
            pairs.push(Pair::new(key, value, line, Syntax::Fixed));
        }
    }
    pairs
}

fn word_after<'a>(text: &'a str, label: &str) -> Option<&'a str> {
    Some(text.split_once(label)?.1.split_whitespace().next().unwrap_or_default())
}
