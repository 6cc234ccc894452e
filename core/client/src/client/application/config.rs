//! The application's configuration: Kafka's consumer and producer settings, plus a few of its own.

use serde::{Deserialize, Serialize};

use crate::client::{CONSUMER_SETTINGS, ConsumerConfig, PRODUCER_SETTINGS, ProducerConfig};

/// The names of the settings that [`ApplicationConfig::set`] accepts. The last five are specific to Kafka Lab; the
/// others are Kafka's consumer and producer settings.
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
    /// The consumer's config, whose ID, name and bootstrap servers also identify the application.
    pub consumer: ConsumerConfig,
    pub producer: ProducerConfig,
    /// The output topic.
    pub into: String,
    /// The processing time per record.
    pub processing_ms: u64,
    /// Whether output and consumed offsets are committed atomically. Otherwise processing is at-least-once.
    pub exactly_once: bool,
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
        }
    }

    /// Returns one of [`APPLICATION_SETTINGS`] in the format that [`Self::set`] accepts.
    pub fn get(&self, name: &str) -> String {
        match name {
            "exactly-once" => if self.exactly_once { "on" } else { "off" }.into(),
            "into" => self.into.clone(),
            "processing" => self.processing_ms.to_string(),
            _ if CONSUMER_SETTINGS.contains(&name) => self.consumer.get(name),
            _ => self.producer.get(name),
        }
    }

    /// Changes a setting. A setting that the consumer and the producer share is applied to both. The error lists the
    /// valid values.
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
