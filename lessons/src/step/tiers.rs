//! The plan of a row `system` that is written in tiers, such as `system:P1 > orders > A B`.

use lab_common::id::TopicPartition;
use lab_picture::tiers::{COORDINATOR, REGISTRY};
use lab_runtime::view::ClusterView;

use super::{RowKind, StepSpec, draw::leader_log};

/// The sign between two tiers.
pub(super) const SEPARATOR: char = '>';
const MAX_LOGS: usize = 3;
const MAX_READERS: usize = 4;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct TiersOutline {
    pub writer: String,
    /// Each drawn partition, with its log end offset at the step's ending.
    pub logs: Vec<(TopicPartition, i64)>,
    pub has_registry: bool,
    pub has_coordinator: bool,
    pub readers: Vec<String>,
    /// The actors whose tray is a declared shelf, each with the index of that row.
    pub shelves: Vec<(String, usize)>,
}

impl TiersOutline {
    /// Reads the `text` after the colon, and adds its mistakes to `problems`. `view` is the cluster at the ending.
    pub(super) fn parse(text: &str, view: &ClusterView, problems: &mut Vec<String>) -> Self {
        let (writer, rest) = text.split_once(SEPARATOR).unwrap_or((text, ""));
        let mut outline = Self { writer: writer.trim().into(), ..Self::default() };
        let is_client = |name: &str| view.clients.iter().any(|client| client.who().name == name);
        let headlines = view.headline();

        for name in rest.split([SEPARATOR, ' ']).filter(|name| !name.is_empty()) {
            let partitions = headlines.iter().map(|it| &it.partition.name);
            let named = Vec::from_iter(partitions.filter(|it| it.topic == name || it.to_string() == name));
            let end = |partition| leader_log(view, partition).map_or(0, |log| log.log_end_offset);
            match name {
                _ if !named.is_empty() => outline.logs.extend(named.into_iter().map(|it| (it.clone(), end(it)))),
                REGISTRY => outline.has_registry = true,
                COORDINATOR => outline.has_coordinator = true,
                // On a live cluster, a client may not exist yet.
                _ => outline.readers.push(name.into()),
            }
        }

        let unknown = outline.readers.iter().chain([&outline.writer]).filter(|name| !is_client(name));
        problems.extend(unknown.map(|name| format!("the system has no client or topic named {name}")));
        problems.extend(outline.excess().map(|limit| format!("a system in tiers {limit}")));
        outline
    }

    /// Returns the limit of the page's layouts that the outline exceeds.
    fn excess(&self) -> Option<String> {
        let logs = self.logs.len();
        Some(match () {
            () if self.readers.len() > MAX_READERS => format!("has at most {MAX_READERS} readers"),
            () if logs > 1 && self.readers.len() > 1 => "has only one reader of several logs".into(),
            () if self.has_registry && logs != 1 => "draws the registry beside exactly one log".into(),
            () if self.has_coordinator && (logs != 2 || self.is_one_topic()) => {
                "draws the coordinator beside the logs of two topics".into()
            }
            () if logs > MAX_LOGS && !self.is_one_topic() => format!("has at most {MAX_LOGS} logs of several topics"),
            () => return None,
        })
    }

    /// Whether the logs are several partitions of one topic.
    pub(crate) fn is_one_topic(&self) -> bool {
        self.logs.len() > 1 && self.logs.iter().all(|(it, _)| it.topic == self.logs[0].0.topic)
    }

    /// Takes the declared row `name` as a tray, if it is the shelf of an actor. Returns whether it is.
    pub(crate) fn adopt(&mut self, name: &str, spec: &StepSpec) -> bool {
        let Some(index) = spec.rows.iter().position(|row| row.name == name) else { return false };
        let RowKind::Shelf { part: Some(part), .. } = &spec.rows[index].kind else { return false };
        let Some((_, owner)) = part.split_once(':') else { return false };

        let is_actor = self.writer == owner || self.readers.iter().any(|reader| reader == owner);
        self.shelves.extend(is_actor.then(|| (owner.to_owned(), index)));
        is_actor
    }
}
