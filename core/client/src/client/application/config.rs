//! What an application is made of, and its settings: Kafka's names of its consumer and its producer, and a few of its own.

use serde::{Deserialize, Serialize};

use crate::client::{CONSUMER_SETTINGS, ConsumerConfig, PRODUCER_SETTINGS, ProducerConfig};

/// Names that [`ApplicationConfig::set`] knows. The last five are the lab's own.
pub const APPLICATION_SETTINGS: [&str; 22] = [
    "auto.offset.reset",
    "batch.size",
    "delivery.timeout.ms",
    "group.id",
    "group.instance.id",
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

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApplicationConfig {
    /// Id, name and addresses are those of the application.
    pub consumer: ConsumerConfig,
    pub producer: ProducerConfig,
    /// The topic that it writes to.
    pub into: String,
    /// How long it works on each record.
    pub processing_ms: u64,
    /// What it writes and how far it has read count together, or not at all. Without: at least once.
    pub exactly_once: bool,
}

impl ApplicationConfig {
    /// One that works for the group of its name, and whose predecessor is shut out when it is started again.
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
        }
    }

    /// One of [`APPLICATION_SETTINGS`] as [`Self::set`] reads it.
    pub fn get(&self, name: &str) -> String {
        match name {
            "exactly-once" => if self.exactly_once { "on" } else { "off" }.into(),
            "into" => self.into.clone(),
            "processing" => self.processing_ms.to_string(),
            _ if CONSUMER_SETTINGS.contains(&name) => self.consumer.get(name),
            _ => self.producer.get(name),
        }
    }

    /// The error says what may stand there. What consumers and producers call the same is said of both.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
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
            _ if APPLICATION_SETTINGS.contains(&name) => {
                if CONSUMER_SETTINGS.contains(&name) {
                    self.consumer.set(name, value)?;
                }
                if PRODUCER_SETTINGS.contains(&name) {
                    self.producer.set(name, value)?;
                }
            }
            _ => {
                let known = APPLICATION_SETTINGS.join(", ");
                return Err(format!("an application has no setting {name}; the settings are {known}"));
            }
        }
        Ok(())
    }
}
