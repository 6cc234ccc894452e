//! The application's configuration: Kafka's consumer and producer settings, plus a few of its own.

use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::{
    TOPOLOGY_SETTINGS, Topology, TopologyConfig,
    connector::CONNECTOR_SETTINGS,
    topology_config::{AT_MOST_ONCE, SERVICE_SETTINGS, Source},
    topology_settings,
};
use crate::client::{CONSUMER_SETTINGS, ConsumerConfig, GroupProtocol, PRODUCER_SETTINGS, ProducerConfig};

/// The names of an application's client settings. The last five are specific to Kafka Lab; the others are Kafka's
/// consumer and producer settings.
pub const APPLICATION_SETTINGS: [&str; 24] = [
    "auto.offset.reset",
    "batch.size",
    "delivery.timeout.ms",
    "group.id",
    "group.instance.id",
    "group.protocol",
    "group.remote.assignor",
    "heartbeat.interval.ms",
    "isolation.level",
    "linger.ms",
    "max.in.flight.requests.per.connection",
    "max.poll.interval.ms",
    "max.poll.records",
    "metadata.max.age.ms",
    "partition.assignment.strategy",
    "request.timeout.ms",
    "session.timeout.ms",
    "transaction.timeout.ms",
    "transactional.id",
    "aborts",
    "processing",
    "exactly-once",
    "into",
    "subscribe",
];

/// The names of the settings of a plain application, of a connector's task and of a service.
static SETTINGS: LazyLock<[Vec<&str>; 3]> = LazyLock::new(|| {
    let (general, ends) = APPLICATION_SETTINGS.split_at(APPLICATION_SETTINGS.len() - 2);
    let with = |own: &[&'static str]| [general, own, &[AT_MOST_ONCE], &TOPOLOGY_SETTINGS, ends].concat();
    [with(&[]), with(&CONNECTOR_SETTINGS), with(&SERVICE_SETTINGS)]
});

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApplicationConfig {
    /// The consumer's config, whose ID, name and bootstrap servers also identify the application.
    pub consumer: ConsumerConfig,
    pub producer: ProducerConfig,
    /// The output topic of an application that has no processors of its own.
    pub into: String,
    /// The processing time per record.
    pub processing_ms: u64,
    /// Whether output and consumed offsets are committed atomically. Otherwise processing is at-least-once.
    pub exactly_once: bool,
    #[serde(default, skip_serializing_if = "TopologyConfig::is_default")]
    pub topology: TopologyConfig,
}

impl ApplicationConfig {
    /// Creates a config for exactly-once processing with the output topic `payments`. Uses `consumer.name` as both the
    /// group ID and the transactional ID. A restarted application therefore fences its previous instance.
    pub fn new(consumer: ConsumerConfig, producer: ProducerConfig) -> Self {
        let name = consumer.name.clone();
        Self {
            consumer: ConsumerConfig {
                group_id: Some(name.clone()),
                enable_auto_commit: false,
                read_committed: true,
                application: None,
                ..consumer
            },
            producer: ProducerConfig { transactional_id: Some(name), ..producer },
            into: "payments".into(),
            processing_ms: 0,
            exactly_once: true,
            topology: TopologyConfig::default(),
        }
    }

    /// Returns the names of the settings that apply to this kind of application.
    pub(in crate::client) fn settings(&self) -> &'static [&'static str] {
        let [plain, of_task, of_service] = &*SETTINGS;
        match (&self.topology.connector.name, self.topology.wiring) {
            (Some(_), _) => of_task,
            (None, Some(_)) => of_service,
            (None, None) => plain,
        }
    }

    /// Parses the application's processors.
    pub fn topology(&self) -> Topology {
        Topology::new(self)
    }

    /// Whether the application uses transactions. It does if it is configured for exactly-once, reads from topics, and
    /// does not reread them from the beginning at every start. Connectors and services use none.
    pub fn uses_transactions(&self) -> bool {
        self.exactly_once
            && self.topology.source == Source::Topics
            && !self.topology.replays
            && !self.topology.commits_first
            && self.topology.connector.name.is_none()
            && self.topology.wiring.is_none()
    }

    /// Returns the config of the consumer that reads the application's input, including retry topics and joined topics.
    /// It has no group ID if the application reads no topic, or rereads its input at every start.
    pub fn main_consumer(&self) -> ConsumerConfig {
        // A request for the metadata of an internal topic must not create it with the default partition count.
        let creates_topics =
            self.consumer.allow_auto_topic_creation && self.consumer.group_protocol != GroupProtocol::Streams;
        let consumer = ConsumerConfig { allow_auto_topic_creation: creates_topics, ..self.consumer.clone() };
        if self.topology.is_default() {
            return consumer;
        }
        let topics = self.topology().subscription();
        let replays = self.topology.replays && self.topology.source == Source::Topics;
        let group_id = self.consumer.group_id.clone().filter(|_| !topics.is_empty() && !replays);
        ConsumerConfig { topics, group_id, ..consumer }
    }

    /// Returns the value of the setting `name`, in the format that [`Self::set`] accepts. `name` is one of
    /// [`APPLICATION_SETTINGS`].
    pub fn get(&self, name: &str) -> String {
        match name {
            "exactly-once" => if self.exactly_once { "on" } else { "off" }.into(),
            "into" => self.into.clone(),
            "processing" => self.processing_ms.to_string(),
            _ if topology_settings().any(|known| known == name) => self.topology.get(name),
            _ if CONSUMER_SETTINGS.contains(&name) => self.consumer.get(name),
            _ => self.producer.get(name),
        }
    }

    /// Changes the application's setting `name` to `value`. A setting that the consumer and the producer share is
    /// applied to both. If the value is invalid, returns a message that says which values are valid.
    pub(crate) fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        match name {
            "exactly-once" => {
                self.exactly_once = match value {
                    "on" => true,
                    "off" => false,
                    _ => return Err(format!("{name}={value}: expected on or off")),
                }
            }
            "into" => self.into = value.into(),
            "processing" => {
                let ms = value.parse::<u64>().map_err(|_| format!("{name}={value}: expected a number"))?;
                self.processing_ms = ms.min(i32::MAX as u64);
            }
            "group.id" | "transactional.id" if value.is_empty() => {
                return Err(format!("{name} must not be empty for an application"));
            }
            "group.protocol" => {
                let streams = value.eq_ignore_ascii_case("streams").then_some(GroupProtocol::Streams);
                let protocol = GroupProtocol::parse(value).or(streams);
                self.consumer.group_protocol =
                    protocol.ok_or_else(|| format!("{name}={value}: expected classic, consumer or streams"))?;
            }
            "connector" if !value.is_empty() => {
                self.topology.set(name, value)?;
                // `SinkUtils.consumerGroupId`.
                self.consumer.group_id = Some(format!("connect-{value}"));
            }
            _ if topology_settings().any(|known| known == name) => self.topology.set(name, value)?,
            _ if APPLICATION_SETTINGS.contains(&name) => {
                if CONSUMER_SETTINGS.contains(&name) {
                    self.consumer.set(name, value)?;
                }
                if PRODUCER_SETTINGS.contains(&name) {
                    self.producer.set(name, value)?;
                }
            }
            _ => {
                let known = self.settings().join(", ");
                return Err(format!("an application has no setting {name}; the settings are {known}"));
            }
        }
        Ok(())
    }
}
