//! Parses the value of one key, with the placeholders, aliases and ranges of its client.

use std::ops::RangeInclusive;

use crate::{Client, Key, Value, Word, forms::Form};

pub(crate) const INT_MAX: i64 = i32::MAX as i64;
pub(crate) const MAX_PLACEHOLDER_DEPTH: usize = 8;

/// Returns the name and the default of the placeholder that `text` consists of.
pub(crate) fn placeholder(text: &str, form: Form) -> Option<(&str, Option<&str>)> {
    let inner = text.strip_prefix("${")?.strip_suffix('}')?;
    let separators: &[char] = if form.is_spring() { &[':'] } else { &[':', '-'] };
    let Some(at) = inner.find(separators) else { return Some((inner, None)) };
    let (name, rest) = inner.split_at(at);

    // `${ACKS:-1}` is -1 to Spring and 1 to a shell, so only the form can decide it.
    let default = match form {
        Form::Spring | Form::SpringVariables | Form::Dictionary => rest.strip_prefix(':'),
        Form::Compose | Form::Bitnami | Form::Command => rest.strip_prefix(":-").or(rest.strip_prefix('-')),
        _ if rest == ":-1" => None,
        _ => rest.strip_prefix(":-").or(rest.strip_prefix(':')),
    };
    Some((name, default.map(str::trim)))
}

/// Whether `text` is only known when the application runs.
pub(crate) fn is_unresolved(text: &str) -> bool {
    text.contains(['$', '{', '<', '@', '%'])
}

/// Whether some value of `key` causes a finding among the recommended settings.
pub(crate) fn decides_findings(key: Key) -> bool {
    use Key::*;
    !matches!(key, LingerMs | BatchSize | MaxInFlight | RetryBackoffMs | RequestTimeoutMs | Transactions)
        && !matches!(key, HeartbeatIntervalMs | AutoCommitIntervalMs | ReplicaLagTimeMaxMs)
}

/// Parses `text` as a value of `key`. That of [`Key::Commit`] is the Boolean `enable.auto.commit`.
pub(crate) fn parse(key: Key, text: &str, client: Client) -> Option<Value> {
    // Java's clients compare these words exactly.
    let is_exact = matches!(client, Client::Java | Client::Spring)
        && matches!(key, Key::Acks | Key::AutoOffsetReset | Key::IsolationLevel);
    let text = if is_exact { text.into() } else { text.to_ascii_lowercase() };
    let is_librdkafka = client == Client::Librdkafka;

    let word = match (key, text.as_str()) {
        (Key::Transactions, "" | "null") => Word::False,
        (Key::Transactions, _) => Word::True,
        (Key::Acks, "all" | "-1") => Word::All,
        (Key::EnableIdempotence | Key::UncleanLeaderElection | Key::Commit, _) => {
            if boolean(&text, client)? {
                Word::True
            } else {
                Word::False
            }
        }
        (Key::AutoOffsetReset, "earliest") => Word::Earliest,
        (Key::AutoOffsetReset, "latest") => Word::Latest,
        (Key::AutoOffsetReset, "none") if !is_librdkafka => Word::None,
        (Key::AutoOffsetReset, "smallest" | "beginning") if is_librdkafka => Word::Earliest,
        (Key::AutoOffsetReset, "largest" | "end") if is_librdkafka => Word::Latest,
        (Key::AutoOffsetReset, "error") if is_librdkafka => Word::None,
        (Key::IsolationLevel, "read_committed") => Word::ReadCommitted,
        (Key::IsolationLevel, "read_uncommitted") => Word::ReadUncommitted,
        (Key::AutoOffsetReset | Key::IsolationLevel, _) => return None,
        _ => {
            // librdkafka's `linger.ms` may have a fraction, which is below the simulator's resolution.
            let fraction = text.split_once('.').filter(|(_, digits)| digits.bytes().all(|b| b.is_ascii_digit()));
            let whole = fraction.filter(|_| is_librdkafka && key == Key::LingerMs).map_or(&*text, |parts| parts.0);
            return whole.parse().ok().filter(|number| range(key, client).contains(number)).map(Value::Number);
        }
    };
    Some(Value::Word(word))
}

pub(crate) fn boolean(text: &str, client: Client) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "true" => Some(true),
        "false" => Some(false),
        "1" | "t" if client == Client::Librdkafka => Some(true),
        "0" | "f" if client == Client::Librdkafka => Some(false),
        // Spring's YAML 1.1 parser and its binder both convert these.
        "yes" | "on" if client == Client::Spring => Some(true),
        "no" | "off" if client == Client::Spring => Some(false),
        _ => None,
    }
}

/// Describes the values that [`parse`] accepts.
pub(crate) fn expected(key: Key, client: Client) -> String {
    match key {
        Key::Acks => "0, 1 or all".into(),
        Key::EnableIdempotence | Key::UncleanLeaderElection | Key::Commit | Key::Transactions => "true or false".into(),
        Key::AutoOffsetReset if client == Client::Librdkafka => "earliest, latest or error".into(),
        Key::AutoOffsetReset => "earliest, latest or none".into(),
        Key::IsolationLevel => "read_committed or read_uncommitted".into(),
        _ => match range(key, client).into_inner() {
            (least, i64::MAX) => format!("a whole number of at least {least}"),
            (least, most) => format!("a whole number from {least} to {most}"),
        },
    }
}

fn range(key: Key, client: Client) -> RangeInclusive<i64> {
    // librdkafka's ranges are those of its CONFIGURATION.md, and Java's those of ProducerConfig and ConsumerConfig.
    let is_librdkafka = client == Client::Librdkafka;
    match key {
        Key::RetryBackoffMs | Key::RetryBackoffMaxMs if is_librdkafka => 1..=300_000,
        Key::MaxInFlight if is_librdkafka => 1..=1_000_000,
        Key::RequestTimeoutMs if is_librdkafka => 1..=900_000,
        Key::LingerMs if is_librdkafka => 0..=900_000,
        Key::BatchSize if is_librdkafka => 1..=INT_MAX,
        Key::AutoCommitIntervalMs if is_librdkafka => 0..=86_400_000,
        Key::MaxPollIntervalMs if is_librdkafka => 1..=86_400_000,
        Key::SessionTimeoutMs | Key::HeartbeatIntervalMs if is_librdkafka => 1..=3_600_000,

        // librdkafka accepts more, but the broker then responds with INVALID_REQUIRED_ACKS.
        Key::Acks => 0..=1,
        Key::RetentionMs => -1..=i64::MAX,
        Key::RetryBackoffMs | Key::RetryBackoffMaxMs | Key::LingerMs | Key::ReplicaLagTimeMaxMs => 0..=i64::MAX,
        Key::ReplicationFactor | Key::OffsetsReplicationFactor => 1..=i16::MAX.into(),
        Key::MaxInFlight | Key::MaxPollRecords | Key::MaxPollIntervalMs | Key::MinInsyncReplicas => 1..=INT_MAX,
        Key::SessionTimeoutMs | Key::HeartbeatIntervalMs | Key::Brokers | Key::OffsetsRetentionMinutes => 1..=INT_MAX,
        _ => 0..=INT_MAX,
    }
}
