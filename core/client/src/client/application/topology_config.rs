//! The settings that define an application's topology: its source, its processors and its error handling.

use lab_runtime::view::Wiring;
use serde::{Deserialize, Serialize};

use super::{
    connector::{CONNECTOR_SETTINGS, ConnectorConfig},
    step::{duration, parse_steps},
};

/// The names of the settings that configure an application's input, processors and error handling. Their values form a
/// [`TopologyConfig`].
pub const TOPOLOGY_SETTINGS: [&str; 12] = [
    "offset.flush.interval.ms",
    "prefetch",
    "replay",
    "changelog",
    "dead-letter",
    "retry-delay",
    "retry-topics",
    "backoff",
    "attempts",
    "on-error",
    "steps",
    "source",
];

pub(super) const AT_MOST_ONCE: &str = "at-most-once";
pub(super) const SERVICE_SETTINGS: [&str; 2] = ["calls", "wiring"];

/// Returns the names of all settings of a [`TopologyConfig`]. [`TOPOLOGY_SETTINGS`] has only those that every
/// application offers.
pub(in crate::client) fn topology_settings() -> impl Iterator<Item = &'static str> {
    CONNECTOR_SETTINGS.into_iter().chain(SERVICE_SETTINGS).chain([AT_MOST_ONCE]).chain(TOPOLOGY_SETTINGS)
}

const MAX_RETRY_TOPICS: usize = 5;
const MAX_COUNT: u32 = 1000;

/// The settings that define an application's source, processors and error handling. By default, the application adds
/// the word `paid` before each input value, and writes the record to the topic named in `ApplicationConfig::into`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TopologyConfig {
    pub(super) source: Source,
    /// The application's processors as text, separated by `|`, such as `filter value>0 | to totals`. [`Self::set`] has
    /// already validated the text.
    pub(super) steps: String,
    pub(super) on_error: OnError,
    /// The number of attempts to process a record in its current topic. If all of them fail, the record goes to the
    /// next retry topic or the dead-letter topic. Without such a topic, `on_error` applies.
    pub(super) attempts: u32,
    pub(super) backoff_ms: u64,
    pub(super) retry_topics: Vec<String>,
    /// The time that a record waits in the first retry topic before it is processed again. The delay doubles with each
    /// further retry topic.
    pub(super) retry_delay_ms: u64,
    pub(super) dead_letter: Option<String>,
    pub(super) changelog: Option<String>,
    /// Whether the application rereads its input topics from the beginning at every start. If so, it joins no consumer
    /// group and commits no offsets.
    pub(super) replays: bool,
    /// Whether the application commits the offsets of each poll before it processes the records, without transactions.
    pub(super) commits_first: bool,
    /// The number of unacknowledged messages that the queue broker may push to the application.
    pub(super) prefetch: u32,
    pub(super) offset_flush_interval_ms: u64,
    #[serde(skip_serializing_if = "ConnectorConfig::is_default")]
    pub(super) connector: ConnectorConfig,
    /// The way in which the application exchanges events, if it is a service.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) wiring: Option<Wiring>,
    /// The applications that a service calls while it is wired directly.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) calls: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Source {
    Topics,
    Table(String),
    Queue(String),
    Requests,
}

/// The action that an application takes when all attempts to process a record have failed, and there is no dead-letter
/// topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum OnError {
    Retry,
    Skip,
    Stop,
}

impl Default for TopologyConfig {
    fn default() -> Self {
        Self {
            source: Source::Topics,
            steps: String::new(),
            on_error: OnError::Retry,
            attempts: 1,
            backoff_ms: 1000,
            retry_topics: Vec::new(),
            retry_delay_ms: 1000,
            dead_letter: None,
            changelog: None,
            replays: false,
            commits_first: false,
            prefetch: 1,
            // Kafka Connect's default (`WorkerConfig`).
            offset_flush_interval_ms: 60_000,
            connector: ConnectorConfig::default(),
            wiring: None,
            calls: Vec::new(),
        }
    }
}

impl TopologyConfig {
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn reads_topics(&self) -> bool {
        self.source == Source::Topics
    }

    pub(super) fn get(&self, name: &str) -> String {
        match name {
            "source" => match &self.source {
                Source::Topics => "topics".into(),
                Source::Table(table) => format!("table:{table}"),
                Source::Queue(queue) => format!("queue:{queue}"),
                Source::Requests => "requests".into(),
            },
            "steps" => self.steps.clone(),
            "on-error" => ["retry", "skip", "stop"][self.on_error as usize].into(),
            "attempts" => self.attempts.to_string(),
            "backoff" => self.backoff_ms.to_string(),
            "retry-topics" => self.retry_topics.join(","),
            "retry-delay" => self.retry_delay_ms.to_string(),
            "dead-letter" => self.dead_letter.clone().unwrap_or_default(),
            "changelog" => self.changelog.clone().unwrap_or_default(),
            "replay" => if self.replays { "on" } else { "off" }.into(),
            AT_MOST_ONCE => if self.commits_first { "on" } else { "off" }.into(),
            "prefetch" => self.prefetch.to_string(),
            "offset.flush.interval.ms" => self.offset_flush_interval_ms.to_string(),
            "wiring" => self.wiring.map_or("off", Wiring::name).into(),
            "calls" => self.calls.join(","),
            _ => self.connector.get(name),
        }
    }

    /// Parses `value` and assigns it to the setting `name`, which must be one of [`topology_settings`]. If the value is
    /// invalid, the error says what was expected.
    pub(super) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let expected = |what: &str| format!("{name}={value}: expected {what}");
        let ms = || duration(value).map_err(|why| format!("{name}: {why}"));
        let count = || {
            let count = value.parse().ok().filter(|count| (1..=MAX_COUNT).contains(count));
            count.ok_or_else(|| expected(&format!("a number from 1 to {MAX_COUNT}")))
        };
        let topic = || Some(value.to_owned()).filter(|topic| !topic.is_empty());
        let list = || value.split(',').map(str::trim).filter(|it| !it.is_empty()).map(Into::into).collect();
        match (name, value.split_once(':').unwrap_or((value, ""))) {
            ("source", ("topics", "")) => self.source = Source::Topics,
            ("source", ("requests", "")) => self.source = Source::Requests,
            ("source", (kind @ ("table" | "queue"), "")) => return Err(expected(&format!("{kind}:NAME"))),
            ("source", ("table", table)) => self.source = Source::Table(table.into()),
            ("source", ("queue", queue)) => self.source = Source::Queue(queue.into()),
            ("source", _) => return Err(expected("topics, requests, table:NAME or queue:NAME")),
            ("steps", _) => {
                self.steps = parse_steps(value)?.into_iter().map(|step| step.text).collect::<Vec<_>>().join(" | ");
            }
            ("on-error", ("retry", "")) => self.on_error = OnError::Retry,
            ("on-error", ("skip", "")) => self.on_error = OnError::Skip,
            ("on-error", ("stop", "")) => self.on_error = OnError::Stop,
            ("on-error", _) => return Err(expected("retry, skip or stop")),
            ("attempts", _) => self.attempts = count()?,
            // Without a pause, a record that always fails would stop simulated time.
            ("backoff", _) => self.backoff_ms = ms()?.max(1),
            ("retry-topics", _) if value.split(',').count() > MAX_RETRY_TOPICS => {
                return Err(expected(&format!("at most {MAX_RETRY_TOPICS} topics")));
            }
            ("retry-topics", _) => self.retry_topics = list(),
            ("retry-delay", _) => self.retry_delay_ms = ms()?,
            ("dead-letter", _) => self.dead_letter = topic(),
            ("changelog", _) => self.changelog = topic(),
            ("replay", (switch @ ("on" | "off"), "")) => self.replays = switch == "on",
            (AT_MOST_ONCE, (switch @ ("on" | "off"), "")) => self.commits_first = switch == "on",
            ("replay" | AT_MOST_ONCE, _) => return Err(expected("on or off")),
            ("prefetch", _) => self.prefetch = count()?,
            ("wiring", ("off", "")) => self.wiring = None,
            ("wiring", ("direct", "")) => self.wiring = Some(Wiring::Direct),
            ("wiring", ("topic", "")) => self.wiring = Some(Wiring::Topic),
            ("wiring", _) => return Err(expected("direct, topic or off")),
            ("calls", _) => self.calls = list(),
            _ if CONNECTOR_SETTINGS.contains(&name) => self.connector.set(name, value)?,
            _ => self.offset_flush_interval_ms = ms()?,
        }
        Ok(())
    }
}
