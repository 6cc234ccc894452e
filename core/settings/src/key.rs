//! The settings that the search simulates, and their values.

use std::fmt;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr, VariantArray)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Part {
    Producer,
    Consumer,
    Topic,
    Broker,
}

/// A setting, under Java's name. Those without a dot in their name, other than `acks` and `retries`, are the lab's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, VariantArray)]
pub enum Key {
    Acks,
    EnableIdempotence,
    Retries,
    RetryBackoffMs,
    RetryBackoffMaxMs,
    MaxInFlight,
    RequestTimeoutMs,
    DeliveryTimeoutMs,
    LingerMs,
    BatchSize,
    /// Whether there is a `transactional.id`, whose text is not kept.
    Transactions,

    AutoOffsetReset,
    /// When the consumer commits: [`Word::After`], [`Word::Before`], [`Word::Auto`] or [`Word::Background`].
    Commit,
    AutoCommitIntervalMs,
    IsolationLevel,
    MaxPollRecords,
    MaxPollIntervalMs,
    SessionTimeoutMs,
    HeartbeatIntervalMs,

    ReplicationFactor,
    MinInsyncReplicas,
    UncleanLeaderElection,
    RetentionMs,

    Brokers,
    /// The number of racks over which the brokers are spread, or 0 if they have none.
    Racks,
    OffsetsReplicationFactor,
    OffsetsRetentionMinutes,
    ReplicaLagTimeMaxMs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Value {
    Number(i64),
    Word(Word),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "snake_case")]
pub enum Word {
    True,
    False,
    All,
    Earliest,
    Latest,
    None,
    ReadCommitted,
    ReadUncommitted,
    /// The application commits after it has processed the records.
    After,
    Before,
    /// Java's automatic commits, inside `poll`.
    Auto,
    /// librdkafka's automatic commits, on a timer, of the offsets that it has handed to the application.
    Background,
}

impl Key {
    pub fn name(self) -> &'static str {
        self.row().1
    }

    pub fn part(self) -> Part {
        self.row().0
    }

    /// Returns the recommended value, which is Java's default unless a safer one exists.
    pub fn recommended(self) -> Value {
        self.row().2
    }

    /// Whether it decides most findings. Such a key is shown even where it has its default, and can be chosen if assumed.
    pub fn is_principal(self) -> bool {
        use Key::*;
        matches!(self, Acks | EnableIdempotence | AutoOffsetReset | Commit | IsolationLevel)
            || matches!(
                self,
                ReplicationFactor | MinInsyncReplicas | UncleanLeaderElection | Brokers | OffsetsReplicationFactor
            )
    }

    fn row(self) -> (Part, &'static str, Value) {
        use Part::{Broker, Consumer, Producer, Topic};
        use Value::{Number as number, Word as word};

        match self {
            Self::Acks => (Producer, "acks", word(Word::All)),
            Self::EnableIdempotence => (Producer, "enable.idempotence", word(Word::True)),
            Self::Retries => (Producer, "retries", number(i32::MAX.into())),
            Self::RetryBackoffMs => (Producer, "retry.backoff.ms", number(100)),
            Self::RetryBackoffMaxMs => (Producer, "retry.backoff.max.ms", number(1000)),
            Self::MaxInFlight => (Producer, "max.in.flight.requests.per.connection", number(5)),
            Self::RequestTimeoutMs => (Producer, "request.timeout.ms", number(30_000)),
            Self::DeliveryTimeoutMs => (Producer, "delivery.timeout.ms", number(120_000)),
            Self::LingerMs => (Producer, "linger.ms", number(5)),
            Self::BatchSize => (Producer, "batch.size", number(16_384)),
            Self::Transactions => (Producer, "transactions", word(Word::False)),

            Self::AutoOffsetReset => (Consumer, "auto.offset.reset", word(Word::Earliest)),
            Self::Commit => (Consumer, "commit", word(Word::After)),
            Self::AutoCommitIntervalMs => (Consumer, "auto.commit.interval.ms", number(5000)),
            Self::IsolationLevel => (Consumer, "isolation.level", word(Word::ReadCommitted)),
            Self::MaxPollRecords => (Consumer, "max.poll.records", number(500)),
            Self::MaxPollIntervalMs => (Consumer, "max.poll.interval.ms", number(300_000)),
            Self::SessionTimeoutMs => (Consumer, "session.timeout.ms", number(45_000)),
            Self::HeartbeatIntervalMs => (Consumer, "heartbeat.interval.ms", number(3000)),

            Self::ReplicationFactor => (Topic, "replication.factor", number(3)),
            Self::MinInsyncReplicas => (Topic, "min.insync.replicas", number(2)),
            Self::UncleanLeaderElection => (Topic, "unclean.leader.election.enable", word(Word::False)),
            Self::RetentionMs => (Topic, "retention.ms", number(604_800_000)),

            Self::Brokers => (Broker, "brokers", number(3)),
            Self::Racks => (Broker, "racks", number(3)),
            Self::OffsetsReplicationFactor => (Broker, "offsets.topic.replication.factor", number(3)),
            Self::OffsetsRetentionMinutes => (Broker, "offsets.retention.minutes", number(10_080)),
            Self::ReplicaLagTimeMaxMs => (Broker, "replica.lag.time.max.ms", number(30_000)),
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(f),
            Self::Word(word) => f.write_str(word.into()),
        }
    }
}
