//! The client libraries, and their defaults under Java's names.

use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr, VariantArray};

use crate::{
    Key,
    Value::{self, Number},
    Word,
    values::INT_MAX,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, EnumString, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum Client {
    Java,
    Spring,
    /// Also its wrappers for .NET, Go, Python and Rust, which change none of these defaults.
    Librdkafka,
    KafkaPython,
    Aiokafka,
    Kafkajs,
    Sarama,
    KafkaGo,
    FranzGo,
}

/// Stands for a time or a number that the library does not limit.
const UNLIMITED: Value = Number(INT_MAX);
const OFF: Value = Value::Word(Word::False);
const EARLIEST: Value = Value::Word(Word::Earliest);
const READ_COMMITTED: Value = Value::Word(Word::ReadCommitted);

/// `ProducerConfig` and `ConsumerConfig` of Kafka 4.4, where they differ from the recommended values. The other tables
/// have what differs from Java's.
const JAVA: &[(Key, Value)] =
    &[(Key::AutoOffsetReset, Value::Word(Word::Latest)), (Key::IsolationLevel, Value::Word(Word::ReadUncommitted))];

/// CONFIGURATION.md of librdkafka 2.16.
const LIBRDKAFKA: &[(Key, Value)] = &[
    (Key::EnableIdempotence, OFF),
    (Key::MaxInFlight, Number(1_000_000)),
    (Key::DeliveryTimeoutMs, Number(300_000)),
    (Key::BatchSize, Number(1_000_000)),
    (Key::IsolationLevel, READ_COMMITTED),
    // `rd_kafka_consumer_poll` returns one record.
    (Key::MaxPollRecords, Number(1)),
];

/// `DEFAULT_CONFIG` of `KafkaProducer` and `KafkaConsumer` in kafka-python 3.0.
const KAFKA_PYTHON: &[(Key, Value)] = &[(Key::LingerMs, Number(0))];

/// The constructors of `AIOKafkaProducer` and `AIOKafkaConsumer` in aiokafka 0.15.
const AIOKAFKA: &[(Key, Value)] = &[
    (Key::Acks, Number(1)),
    (Key::EnableIdempotence, OFF),
    (Key::MaxInFlight, Number(1)),
    (Key::RequestTimeoutMs, Number(40_000)),
    // A batch expires after the request timeout.
    (Key::DeliveryTimeoutMs, Number(40_000)),
    (Key::LingerMs, Number(0)),
    // Iterating over the consumer calls `getone`.
    (Key::MaxPollRecords, Number(1)),
    (Key::SessionTimeoutMs, Number(10_000)),
];

/// `producer/index.js`, `retry/defaults.js` and `consumer/index.js` of KafkaJS 2.2.
const KAFKAJS: &[(Key, Value)] = &[
    (Key::EnableIdempotence, OFF),
    (Key::Retries, Number(5)),
    (Key::RetryBackoffMs, Number(300)),
    (Key::RetryBackoffMaxMs, Number(30_000)),
    (Key::MaxInFlight, UNLIMITED),
    (Key::DeliveryTimeoutMs, UNLIMITED),
    (Key::LingerMs, Number(0)),
    (Key::IsolationLevel, READ_COMMITTED),
    (Key::MaxPollRecords, Number(1)),
    // It sends heartbeats only between two records, so one record may take as long as the session.
    (Key::MaxPollIntervalMs, Number(30_000)),
    (Key::SessionTimeoutMs, Number(30_000)),
];

/// `NewConfig` of Sarama 1.63.
const SARAMA: &[(Key, Value)] = &[
    (Key::Acks, Number(1)),
    (Key::EnableIdempotence, OFF),
    (Key::Retries, Number(3)),
    (Key::RetryBackoffMaxMs, Number(100)),
    // A partition has one batch in flight (`partitionMuter`).
    (Key::MaxInFlight, Number(1)),
    (Key::DeliveryTimeoutMs, UNLIMITED),
    (Key::LingerMs, Number(0)),
    (Key::BatchSize, Number(1_048_576)),
    (Key::AutoCommitIntervalMs, Number(1000)),
    (Key::MaxPollRecords, Number(1)),
    (Key::MaxPollIntervalMs, UNLIMITED),
    (Key::SessionTimeoutMs, Number(10_000)),
];

/// The zero values of `Writer` and `ReaderConfig` in kafka-go 0.4.
const KAFKA_GO: &[(Key, Value)] = &[
    (Key::Acks, Number(0)),
    (Key::EnableIdempotence, OFF),
    (Key::Retries, Number(9)),
    (Key::MaxInFlight, Number(1)),
    (Key::RequestTimeoutMs, Number(10_000)),
    (Key::DeliveryTimeoutMs, UNLIMITED),
    (Key::LingerMs, Number(1000)),
    (Key::BatchSize, Number(1_048_576)),
    (Key::AutoOffsetReset, EARLIEST),
    (Key::MaxPollRecords, Number(1)),
    (Key::MaxPollIntervalMs, UNLIMITED),
    (Key::SessionTimeoutMs, Number(30_000)),
];

/// `defaultCfg` of franz-go 1.22.
const FRANZ_GO: &[(Key, Value)] = &[
    (Key::RetryBackoffMs, Number(250)),
    (Key::RetryBackoffMaxMs, Number(5000)),
    (Key::RequestTimeoutMs, Number(20_000)),
    (Key::DeliveryTimeoutMs, UNLIMITED),
    (Key::LingerMs, Number(10)),
    (Key::BatchSize, Number(1_000_012)),
    (Key::AutoOffsetReset, EARLIEST),
    (Key::MaxPollRecords, UNLIMITED),
    (Key::MaxPollIntervalMs, UNLIMITED),
];

impl Client {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// Returns the word that `--client` takes.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn title(self) -> &'static str {
        match self {
            Self::Java => "Java",
            Self::Spring => "Spring",
            Self::Kafkajs => "KafkaJS",
            Self::Sarama => "Sarama",
            _ => self.name(),
        }
    }

    pub(crate) fn default(self, key: Key) -> Value {
        let own = match self {
            // Spring Boot's `KafkaProperties` passes on Java's defaults.
            Self::Java | Self::Spring => &[],
            Self::Librdkafka => LIBRDKAFKA,
            Self::KafkaPython => KAFKA_PYTHON,
            Self::Aiokafka => AIOKAFKA,
            Self::Kafkajs => KAFKAJS,
            Self::Sarama => SARAMA,
            Self::KafkaGo => KAFKA_GO,
            Self::FranzGo => FRANZ_GO,
        };
        own.iter().chain(JAVA).find(|row| row.0 == key).map_or(key.recommended(), |row| row.1)
    }

    /// Returns when its automatic commits cover a record.
    pub(crate) fn automatic_commits(self) -> Word {
        match self {
            // franz-go's timer commits only what preceded the latest poll.
            Self::Java | Self::Spring | Self::KafkaPython | Self::FranzGo => Word::Auto,
            Self::Librdkafka | Self::Aiokafka => Word::Background,
            // They commit the records whose handler has returned, and those that the application has marked.
            Self::Kafkajs | Self::Sarama => Word::After,
            // `ReadMessage` commits a record before it returns it.
            Self::KafkaGo => Word::Before,
        }
    }
}
