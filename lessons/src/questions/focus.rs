//! The parts of a cluster that a question is about. Its picture draws those, and nothing else.

use lab_common::id::{NodeId, NodeKind, TopicPartition};
use lab_runtime::view::{ClusterView, GroupType};
use serde::Deserialize;

use crate::{format::markdown, questions::quiz::Question};

/// The most partitions whose logs fit in one picture.
const MAX_LOGS: usize = 3;

/// An item of a question's `cluster.shows`. It refers to the question's own partition, group and consumer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Shown {
    /// The partition's replicas, in the order of its replica list.
    Replicas,
    /// Only the leader's log.
    Log,
    /// The group's members with their partitions.
    Group,
    /// The same, with the lag of each partition.
    Lag,
    /// The delivery state of each record in a share group.
    Shares,
    Quorum,
    /// The active controller, beside the replicas.
    Controller,
    /// Each broker with its replicas of the topic.
    Placement,
    /// The application, with its topics and tables.
    System,
    /// A producer, even if the text names none.
    Producer,
    Consumer,
    HighWatermark,
    LogEnd,
    LogStart,
    LastStableOffset,
    Committed,
    Position,
    Segments,
    Transactions,
    MinIsr,
}

/// The subject of a question, and the way to draw it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Focus {
    pub(crate) shows: Vec<Shown>,
    pub(crate) partition: Option<TopicPartition>,
    pub(crate) group: Option<String>,
    pub(crate) consumer: Option<NodeId>,
}

/// The parts, offsets and settings that a question names.
#[derive(Clone, Debug, Default)]
pub(crate) struct Mentions {
    /// The servers and clients in the question, its options and its explanations.
    pub nodes: Vec<NodeId>,
    pub partitions: Vec<TopicPartition>,
    pub topics: Vec<String>,
    pub groups: Vec<String>,
    /// The offsets in the question itself, and those that only its options offer.
    pub offsets: [Vec<i64>; 2],
    /// The settings in the question itself, such as `acks=1`. Those of an option are not true yet.
    pub settings: Vec<String>,
    /// The question and its options, in lower case.
    visible: String,
}

impl Mentions {
    /// Finds what `question` and the `lead` before it name in `view`. `labels` has a lesson's names for its clients.
    pub(crate) fn of<'a>(
        question: &Question,
        lead: &str,
        labels: impl IntoIterator<Item = (&'a String, &'a String)>,
        view: &ClusterView,
    ) -> Self {
        let stem = markdown::unlinked(&format!("{lead} {}", question.stem));
        let options = Vec::from_iter(question.options.iter().map(|it| markdown::unlinked(&it.text))).join(". ");
        let reasons = Vec::from_iter(question.options.iter().map(|it| markdown::unlinked(&it.why))).join(" ");
        let visible = format!("{stem} {options}.");
        let all = format!("{visible} {reasons}");

        let ids = numbers_after(&all, &["broker", "controller", "node"]).into_iter().map(|id| NodeId(id as i32));
        let mut nodes = Vec::from_iter(ids.filter(|id| view.node(*id).is_some()));
        let labelled = Vec::from_iter(labels.into_iter().filter(|(_, label)| all.contains(*label)).map(|it| it.0));
        for client in view.clients.iter().map(|client| client.who()).filter(|it| it.kind != NodeKind::Admin) {
            if names_client(&all, client.name) || labelled.iter().any(|name| *name == client.name) {
                nodes.push(client.id);
            }
        }

        let headlines = view.headline();
        let existing = || headlines.iter().map(|it| &it.partition.name);
        let partitions = words(&visible).filter_map(|word| existing().find(|name| is_partition(word, name)));
        let is_named = |kind: &str, name: &String| {
            visible.contains(&format!("`{name}`")) || visible.to_lowercase().contains(&format!("{kind} {name}"))
        };
        let topics = existing().filter(|it| it.partition == 0).map(|it| it.topic.to_string());
        let is_setting = |code: &&str| code.contains('=') && !code.contains(' ') || code.starts_with("read_");
        Self {
            nodes: distinct(nodes),
            partitions: distinct(partitions.cloned()),
            topics: topics.filter(|topic| is_named("topic", topic)).collect(),
            groups: view.groups().into_iter().map(|it| it.id).filter(|id| is_named("group", id)).collect(),
            offsets: [&stem, &options].map(|text| numbers_after(text, &["offset"])),
            settings: distinct(stem.split('`').skip(1).step_by(2).filter(is_setting).map(String::from)),
            visible: visible.to_lowercase(),
        }
    }

    fn speaks_of(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| self.visible.contains(phrase))
    }
}

impl Focus {
    /// Derives the focus of a lesson's question from its `mentions`. `usual` is the partition that the lesson is about.
    /// The logs of a small topic that is named as a whole are added to `mentions`.
    pub(crate) fn of_mentions(mentions: &mut Mentions, usual: Option<&TopicPartition>, view: &ClusterView) -> Self {
        let consumer = view.consumers().find(|it| mentions.nodes.contains(&it.id));
        let groups = view.groups();
        let id = mentions.groups.first().or_else(|| consumer?.group_id.as_ref());
        let only = groups.first().filter(|_| groups.len() == 1 && mentions.speaks_of(&["group", "member", "rebalanc"]));
        let group = groups.iter().find(|it| Some(&it.id) == id).or(only);

        let has_partition = !mentions.partitions.is_empty();
        let has_broker = mentions.nodes.iter().any(|id| view.node(*id).is_some_and(|it| it.broker.is_some()));
        let is_about_replicas = has_broker || mentions.speaks_of(&["leader", "isr", "replica", "follower"]);
        let is_about_records =
            mentions.speaks_of(&["offset", "record", "log", "watermark", "segment", "lag", "producer"]);
        let headlines = view.headline();
        let of_topic = |topic| headlines.iter().map(|it| &it.partition.name).filter(move |it| it.topic == topic);
        let siblings = Vec::from_iter(mentions.topics.first().into_iter().flat_map(|topic| of_topic(topic.as_str())));
        let own =
            Vec::from_iter(headlines.iter().map(|it| &it.partition.name).filter(|it| !it.topic.starts_with("__")));
        let only_partition = if let [only] = own[..] { Some(only) } else { None };
        let partition = mentions.partitions.first().or(siblings.first().copied()).or(usual).or(only_partition).cloned();

        let frame = if view.applications().any(|it| mentions.nodes.contains(&it.consumer.id)) {
            Some(Shown::System)
        } else if group.is_some_and(|it| it.group_type == GroupType::Share) {
            Some(Shown::Shares)
        } else if group.is_some() && !mentions.speaks_of(&["offset", "record"]) && !has_broker {
            Some(if mentions.speaks_of(&["lag"]) { Shown::Lag } else { Shown::Group })
        } else if !has_partition && siblings.len() > 1 && (is_about_replicas || siblings.len() > MAX_LOGS) {
            Some(Shown::Placement)
        } else if is_about_replicas && mentions.partitions.len() <= 1 {
            Some(Shown::Replicas)
        } else {
            (has_partition || is_about_records || !siblings.is_empty()).then_some(Shown::Log)
        };
        if frame == Some(Shown::Log) && !has_partition {
            mentions.partitions = siblings.into_iter().cloned().collect();
        }
        mentions.partitions.truncate(MAX_LOGS);

        let has_controller = mentions.nodes.iter().any(|id| view.node(*id).is_some_and(|it| it.broker.is_none()));
        let is_about_quorum = has_controller || mentions.speaks_of(&["quorum", "voter", "active controller"]);
        let marks = [
            (Shown::HighWatermark, &["watermark"][..]),
            (Shown::LogStart, &["log start", "retention"]),
            (Shown::LastStableOffset, &["last stable", "read_committed"]),
            (Shown::Committed, &["commit", "lag", "resume", "restart"]),
            (Shown::Position, &["position"]),
            (Shown::Segments, &["segment"]),
            (Shown::Transactions, &["transaction"]),
            (Shown::MinIsr, &["acks=all", "min.insync"]),
        ];
        let marks = marks.into_iter().filter(|(_, phrases)| mentions.speaks_of(phrases)).map(|(shown, _)| shown);
        // "Leader" then means the active controller.
        let frame = if is_about_quorum && !has_partition && !has_broker { None } else { frame };
        Self {
            shows: frame.into_iter().chain(is_about_quorum.then_some(Shown::Quorum)).chain(marks).collect(),
            partition,
            group: group.map(|it| it.id.clone()),
            consumer: consumer.map(|it| it.id),
        }
    }
}

/// Splits `text` into words without their punctuation.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_letter = |c: char| c.is_alphanumeric() || "-_.".contains(c);
    text.split(move |c| !is_letter(c)).map(|word| word.trim_end_matches('.')).filter(|word| !word.is_empty())
}

fn is_partition(word: &str, name: &TopicPartition) -> bool {
    word.rsplit_once('-').is_some_and(|(topic, index)| name.topic == topic && index.parse() == Ok(name.partition))
}

/// Whether `text` names the client `name`. At the start of a sentence, "A" is an article.
fn names_client(text: &str, name: &str) -> bool {
    let skipped = usize::from(name == "A");
    text.split(['?', ':']).flat_map(|it| it.split(". ")).any(|it| words(it).skip(skipped).any(|word| word == name))
}

/// Returns the numbers in phrases such as "brokers 1, 2 and 3", which begin with one of the `nouns` or its plural.
fn numbers_after(text: &str, nouns: &[&str]) -> Vec<i64> {
    let mut numbers = Vec::new();
    let mut capacity = 0;
    for word in words(&text.to_lowercase()) {
        match word.parse() {
            Ok(number) if capacity > 0 => {
                numbers.push(number);
                capacity -= 1;
            }
            _ if nouns.contains(&word) => capacity = 1,
            _ if word.strip_suffix('s').is_some_and(|noun| nouns.contains(&noun)) => capacity = usize::MAX,
            _ if capacity > 1 && ["and", "or", "to"].contains(&word) => {}
            _ => capacity = 0,
        }
    }
    distinct(numbers)
}

fn distinct<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut kept = Vec::new();
    for item in items {
        if !kept.contains(&item) {
            kept.push(item);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_or_a_letter_counts_only_where_it_is_a_name() {
        let text = "Brokers 1, 2 and 3 hold offsets 4 to 6. Broker 7, 8 records behind, has offset 9.";
        assert_eq!(numbers_after(text, &["broker"]), [1, 2, 3, 7]);
        assert_eq!(numbers_after(text, &["offset"]), [4, 6, 9]);

        assert!(!names_client("A producer waits. A consumer reads.", "A"));
        assert!(names_client("Why does consumer A wait?", "A"));
        assert!(!names_client("P12 waits.", "P1"));
    }
}
