//! Writes settings as a scenario. It has only what a plan's harms can depend on, so that other changes share its run.

use lab_settings::{Key, Settings, Value, Word};

use crate::{
    Place, Plan,
    plan::{Need, SHORT_RETENTION_MS},
};

/// The simulated `retention.ms` that replaces a short retention, so that it expires within a run.
pub(crate) const SCALED_RETENTION_MS: i64 = 20_000;
/// An idempotent producer can have no more (`ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION_FOR_IDEMPOTENCE`).
pub(crate) const MAX_IDEMPOTENT_IN_FLIGHT: i64 = 5;
/// More are never in flight at the search's rate of records.
const MAX_IN_FLIGHT: i64 = 1000;
/// The session timeout, up to which a crashed consumer's plans last.
const MAX_SESSION_MS: i64 = 45_000;

pub(crate) fn number(settings: &Settings, key: Key) -> i64 {
    match settings.get(key).value {
        Value::Number(number) => number,
        Value::Word(_) => -1,
    }
}

pub(crate) fn is(settings: &Settings, key: Key, word: Word) -> bool {
    settings.get(key).value == Value::Word(word)
}

/// Returns the scenario of `plan` without its faults.
pub(crate) fn write(settings: &Settings, plan: &Plan) -> String {
    let parts = match plan.place {
        Place::Log => [cluster(settings), producer(settings, plan)],
        Place::Consumer => [topic_for_reading(settings, plan), consumer(settings, plan)],
    };

    let statements = parts.iter().map(String::as_str).chain(["traffic orders every=400", plan.setup]);
    Vec::from_iter(statements.filter(|it| !it.is_empty())).join(", ")
}

fn pairs(settings: &Settings, keys: &[Key]) -> String {
    Vec::from_iter(keys.iter().map(|&key| format!("{}={}", key.name(), settings.get(key).value))).join(" ")
}

fn cluster(settings: &Settings) -> String {
    let brokers = number(settings, Key::Brokers);
    let racks = number(settings, Key::Racks);
    let rack = |id: i64| format!("broker {id} broker.rack={}, ", char::from(b'a' + ((id - 1) % racks) as u8));

    format!(
        "brokers={brokers}, {}{}, topic orders partitions=1 rf={} {}",
        String::from_iter((1..=brokers).filter(|_| (1..brokers).contains(&racks)).map(rack)),
        pairs(settings, &[Key::ReplicaLagTimeMaxMs]),
        number(settings, Key::ReplicationFactor),
        pairs(settings, &[Key::MinInsyncReplicas, Key::UncleanLeaderElection]),
    )
}

/// The simulated producer is Java's, which has stricter limits than librdkafka's.
fn producer(settings: &Settings, plan: &Plan) -> String {
    let is_idempotent = is(settings, Key::EnableIdempotence, Word::True);
    let in_flight =
        number(settings, Key::MaxInFlight).min(if is_idempotent { MAX_IDEMPOTENT_IN_FLIGHT } else { MAX_IN_FLIGHT });

    // In librdkafka, 0 is no limit, and a record can expire while its request is in flight.
    let delivery_ms = Some(number(settings, Key::DeliveryTimeoutMs)).filter(|ms| *ms > 0).unwrap_or(i32::MAX.into());
    let request_ms = number(settings, Key::RequestTimeoutMs).min(delivery_ms - number(settings, Key::LingerMs)).max(1);

    let linger_ms = number(settings, Key::LingerMs).min(plan.max_linger_ms);
    let keys = [Key::Acks, Key::EnableIdempotence, Key::Retries, Key::RetryBackoffMs, Key::BatchSize];
    format!(
        "producer P1 {} linger.ms={linger_ms} {}={in_flight} request.timeout.ms={request_ms} \
         delivery.timeout.ms={delivery_ms}",
        pairs(settings, &keys),
        Key::MaxInFlight.name(),
    )
}

fn topic_for_reading(settings: &Settings, plan: &Plan) -> String {
    let mut text = "offsets.topic.num.partitions=1, ".to_owned();
    if plan.needs == Need::FewOffsetReplicas {
        text +=
            &format!("offsets.topic.replication.factor={}, ", number(settings, Key::OffsetsReplicationFactor).min(3));
    }

    text += "topic orders partitions=1 rf=3 min.insync.replicas=2";
    if plan.needs == Need::ShortRetention && (0..SHORT_RETENTION_MS).contains(&number(settings, Key::RetentionMs)) {
        text += &format!(" retention.ms={SCALED_RETENTION_MS}");
    }
    text + ", producer P1"
}

fn consumer(settings: &Settings, plan: &Plan) -> String {
    let mut keys = vec![Key::Commit, Key::MaxPollIntervalMs];
    keys.extend((plan.needs == Need::NewGroup).then_some(Key::AutoOffsetReset));
    keys.extend((plan.needs == Need::Transactions).then_some(Key::IsolationLevel));

    let is_background = is(settings, Key::Commit, Word::Background);
    if is_background || is(settings, Key::Commit, Word::Auto) {
        keys.push(Key::AutoCommitIntervalMs);
    }
    // librdkafka hands over one record at a time.
    let records = if is_background { 1 } else { number(settings, Key::MaxPollRecords) };

    let session_ms = number(settings, Key::SessionTimeoutMs).min(MAX_SESSION_MS);
    let heartbeat_ms = number(settings, Key::HeartbeatIntervalMs).min(session_ms - 1);
    format!(
        "consumer A subscribe=orders group.id=billing processing=100 {} max.poll.records={records} \
         session.timeout.ms={session_ms} heartbeat.interval.ms={heartbeat_ms}",
        pairs(settings, &keys),
    )
}
