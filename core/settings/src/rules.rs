//! The values that clients derive from others, and the combinations with which they do not start.
//!
//! An error says that a client does not start only for Java's and librdkafka, on which each of these rules was tried.

use crate::{
    Client, Error, Key, Note, Origin, Place, Setting, Settings, Value, Word,
    draft::Draft,
    forms::Form,
    unit::{Trait, Unit},
    values::{self, INT_MAX},
};

/// The most brokers that are simulated.
const MAX_BROKERS: i64 = 9;
/// The most requests in flight with idempotence, since a broker remembers only five batches of a producer.
const MAX_IDEMPOTENT_IN_FLIGHT: i64 = 5;

/// The default of `transaction.timeout.ms`.
const TRANSACTION_TIMEOUT_MS: i64 = 60_000;

const TRUE: Value = Value::Word(Word::True);
const FALSE: Value = Value::Word(Word::False);

/// Rejects a value that its key cannot have, which may come from a link.
pub(crate) fn check_value(&Setting { key, value, .. }: &Setting) -> Result<(), Error> {
    let is_valid = match key {
        Key::Commit => matches!(value, Value::Word(Word::After | Word::Before | Word::Auto | Word::Background)),
        Key::Transactions => value == TRUE || value == FALSE,
        _ => values::parse(key, &value.to_string(), Client::Java) == Some(value),
    };

    if is_valid { Ok(()) } else { Err(Error::new(None, format!("`{}` cannot be {value}.", key.name()))) }
}

pub(crate) fn producer(settings: &mut Settings, unit: Option<&Unit>) -> Result<(), Error> {
    match unit {
        Some(unit) if unit.client == Client::Librdkafka => librdkafka_producer(settings, unit),
        Some(unit) if !matches!(unit.client, Client::Java | Client::Spring) => other_producer(settings, unit.client),
        _ => java_producer(settings, unit.is_some_and(|unit| unit.form == Form::Logged)),
    }
}

/// Follows `ProducerConfig.postProcessAndValidateIdempotenceConfigs` and `KafkaProducer.configureDeliveryTimeout`.
fn java_producer(settings: &mut Settings, is_logged: bool) -> Result<(), Error> {
    // A log lists defaults too, and comes from a producer that did start.
    let is_requested = |settings: &Settings, key| is_explicit(settings, key) && !is_logged;

    // Since Kafka 4.0, too many requests in flight are an error even if idempotence is only the default.
    let is_idempotent = settings.get(Key::EnableIdempotence).value == TRUE;
    if is_idempotent && !is_logged && number(settings, Key::MaxInFlight) > MAX_IDEMPOTENT_IN_FLIGHT {
        return Err(conflict_error(settings, Key::MaxInFlight, "at most 5"));
    }

    if let Some((key, needed)) = idempotence_conflict(settings).filter(|_| is_idempotent) {
        if is_requested(settings, Key::EnableIdempotence) {
            return Err(conflict_error(settings, key, needed));
        }
        settings.set(Key::EnableIdempotence, FALSE, Origin::Because(key));
    }

    if settings.get(Key::Transactions).value == TRUE && settings.get(Key::EnableIdempotence).value == FALSE {
        if !is_logged || idempotence_conflict(settings).is_some() {
            return Err(transactions_error(settings));
        }
        // Clients before 3.0 log the default, although a transactional ID enables idempotence.
        settings.set(Key::EnableIdempotence, TRUE, Origin::Because(Key::Transactions));
    }

    let least = number(settings, Key::LingerMs).saturating_add(number(settings, Key::RequestTimeoutMs)).min(INT_MAX);
    if number(settings, Key::DeliveryTimeoutMs) < least {
        if is_requested(settings, Key::DeliveryTimeoutMs) {
            let text = format!(
                "The producer does not start: `delivery.timeout.ms` must be at least `linger.ms` + \
                 `request.timeout.ms`, which is {least}."
            );
            return Err(error(settings, &[Key::DeliveryTimeoutMs], text));
        }
        settings.set(Key::DeliveryTimeoutMs, Value::Number(least), Origin::Because(Key::RequestTimeoutMs));
    }
    Ok(())
}

/// Follows `enable.idempotence`, `transactional.id` and `message.timeout.ms` in librdkafka's CONFIGURATION.md.
fn librdkafka_producer(settings: &mut Settings, unit: &Unit) -> Result<(), Error> {
    if settings.get(Key::Transactions).value == TRUE {
        if !is_explicit(settings, Key::EnableIdempotence) {
            settings.set(Key::EnableIdempotence, TRUE, Origin::Because(Key::Transactions));
        } else if settings.get(Key::EnableIdempotence).value == FALSE {
            return Err(transactions_error(settings));
        }

        let limit_ms =
            unit.traits.iter().find_map(|it| if let Trait::TransactionTimeout(ms) = it.0 { Some(ms) } else { None });
        let limit_ms = limit_ms.unwrap_or(TRANSACTION_TIMEOUT_MS);
        if !is_explicit(settings, Key::DeliveryTimeoutMs) {
            settings.set(
                Key::DeliveryTimeoutMs,
                Value::Number(limit_ms.clamp(1, INT_MAX)),
                Origin::Because(Key::Transactions),
            );
        } else if number(settings, Key::DeliveryTimeoutMs) > limit_ms {
            let text = format!(
                "The producer does not start: `message.timeout.ms` must be at most `transaction.timeout.ms`, which is {limit_ms}."
            );
            return Err(error(settings, &[Key::DeliveryTimeoutMs], text));
        }
    }

    if settings.get(Key::EnableIdempotence).value == TRUE {
        if !is_explicit(settings, Key::MaxInFlight) {
            let in_flight = Value::Number(MAX_IDEMPOTENT_IN_FLIGHT);
            settings.set(Key::MaxInFlight, in_flight, Origin::Because(Key::EnableIdempotence));
        }
        if let Some((key, needed)) = idempotence_conflict(settings) {
            return Err(conflict_error(settings, key, needed));
        }
    }

    // A timeout of 0 is unlimited.
    let timeout_ms = number(settings, Key::DeliveryTimeoutMs);
    if (1..=number(settings, Key::LingerMs)).contains(&timeout_ms) {
        if is_explicit(settings, Key::LingerMs) {
            let text = "The producer does not start: `message.timeout.ms` must be greater than `linger.ms`.";
            return Err(error(settings, &[Key::DeliveryTimeoutMs, Key::LingerMs], text.into()));
        }
        settings.set(Key::LingerMs, Value::Number(timeout_ms - 1), Origin::Because(Key::DeliveryTimeoutMs));
    }
    Ok(())
}

/// Applies what Kafka's protocol demands of any producer (KIP-98).
fn other_producer(settings: &mut Settings, client: Client) -> Result<(), Error> {
    let is_transactional = settings.get(Key::Transactions).value == TRUE;
    if is_transactional && !is_explicit(settings, Key::EnableIdempotence) {
        settings.set(Key::EnableIdempotence, TRUE, Origin::Because(Key::Transactions));
    }
    if settings.get(Key::EnableIdempotence).value == FALSE {
        return Ok(());
    }
    if client == Client::KafkaGo {
        return Err(error(settings, &[Key::EnableIdempotence], "kafka-go's `Writer` has no idempotence.".into()));
    }

    for key in [Key::Acks, Key::Retries, Key::MaxInFlight] {
        if idempotence_conflict(settings).is_some_and(|conflict| conflict.0 == key) && !is_explicit(settings, key) {
            settings.set(key, key.recommended(), Origin::Because(Key::EnableIdempotence));
        }
    }
    match idempotence_conflict(settings) {
        Some((key, needed)) if is_transactional || is_explicit(settings, Key::EnableIdempotence) => {
            let text = format!("With idempotence, `{}` must be {needed}. Change one of them.", key.name());
            return Err(error(settings, &[key, Key::EnableIdempotence], text));
        }
        Some((key, _)) => settings.set(Key::EnableIdempotence, FALSE, Origin::Because(key)),
        None => {}
    }
    Ok(())
}

/// Whether `client` has no delivery timeout, and the pauses between its retries add up to less than a slow failover.
pub(crate) fn has_few_retries(settings: &Settings, client: Client) -> bool {
    const FAILOVER_MS: i64 = 30_000;
    let first_ms = number(settings, Key::RetryBackoffMs).max(1);
    let longest_ms = number(settings, Key::RetryBackoffMaxMs).max(first_ms);

    let pauses = std::iter::successors(Some(first_ms), |ms| Some(ms.saturating_mul(2).min(longest_ms)));
    let total_ms = pauses.take(number(settings, Key::Retries).min(FAILOVER_MS) as usize).fold(0, i64::saturating_add);
    matches!(client, Client::Kafkajs | Client::Sarama | Client::KafkaGo) && total_ms < FAILOVER_MS
}

/// Returns a key whose value rules out idempotence, with the value that it would need.
fn idempotence_conflict(settings: &Settings) -> Option<(Key, &'static str)> {
    if settings.get(Key::Acks).value != Value::Word(Word::All) {
        Some((Key::Acks, "all"))
    } else if number(settings, Key::Retries) == 0 {
        Some((Key::Retries, "at least 1"))
    } else if number(settings, Key::MaxInFlight) > MAX_IDEMPOTENT_IN_FLIGHT {
        Some((Key::MaxInFlight, "at most 5"))
    } else {
        None
    }
}

fn conflict_error(settings: &Settings, key: Key, needed: &str) -> Error {
    let text = format!(
        "The producer does not start: with idempotence, `{}` must be {needed}. Change it, or set \
         `enable.idempotence=false`.",
        key.name()
    );
    error(settings, &[key, Key::EnableIdempotence], text)
}

fn transactions_error(settings: &Settings) -> Error {
    let text = "The producer does not start: a `transactional.id` needs idempotence, `acks=all` and retries.";
    error(settings, &[Key::Transactions, Key::EnableIdempotence], text.into())
}

pub(crate) fn consumer(settings: &Settings, unit: Option<&Unit>, draft: &Draft) -> Result<(), Error> {
    let client = unit.map_or(Client::Java, |unit| unit.client);
    let is_java = matches!(client, Client::Java | Client::Spring);
    let session_ms = number(settings, Key::SessionTimeoutMs);

    // With the consumer protocol, the brokers choose both times (KIP-848). A log lists the unused defaults.
    if let Some(unit) = unit.filter(|unit| unit.has(Trait::ConsumerProtocol).is_some()) {
        let is_checked = (is_java || client == Client::Librdkafka) && unit.form != Form::Logged;
        let given = [Key::SessionTimeoutMs, Key::HeartbeatIntervalMs].into_iter().find_map(|key| unit.given(key));
        return given.filter(|_| is_checked).map_or(Ok(()), |given| {
            let text =
                format!("The consumer does not start: `{}` cannot be set with `group.protocol=consumer`.", given.name);
            Err(draft.error(given.pair.line, &text))
        });
    }

    // `rd_kafka_conf_finalize` checks this, and Java's consumer does not.
    if client == Client::Librdkafka && number(settings, Key::MaxPollIntervalMs) < session_ms {
        let text = format!(
            "The consumer does not start: `max.poll.interval.ms` must be at least `session.timeout.ms`, which is \
             {session_ms}."
        );
        return Err(error(settings, &[Key::MaxPollIntervalMs, Key::SessionTimeoutMs], text));
    }

    // The constructor of Java's `Heartbeat` checks this. With another client, each session would expire.
    if number(settings, Key::HeartbeatIntervalMs) >= session_ms {
        let effect = if is_java { "The consumer does not start" } else { "The consumer cannot stay in its group" };
        let text = format!("{effect}: `heartbeat.interval.ms` must be less than `session.timeout.ms`.");
        return Err(error(settings, &[Key::HeartbeatIntervalMs, Key::SessionTimeoutMs], text));
    }
    Ok(())
}

/// Makes the numbers of brokers, replicas and racks consistent, and small enough to simulate.
pub(crate) fn cluster(settings: &mut Settings) -> Result<Vec<Note>, Error> {
    let mut notes = Vec::new();
    for key in [Key::ReplicationFactor, Key::OffsetsReplicationFactor] {
        let factor = number(settings, key);
        let brokers = number(settings, Key::Brokers);
        if factor <= brokers {
            continue;
        }

        if !is_explicit(settings, Key::Brokers) {
            settings.set(Key::Brokers, Value::Number(factor), Origin::Assumed);
            continue;
        }

        let problem = format!("`{}` is {factor}, but the number of brokers is {brokers}", key.name());
        if is_explicit(settings, key) {
            return Err(error(settings, &[key, Key::Brokers], format!("{problem}. Lower it, or add brokers.")));
        }
        if settings.get(key).origin == Origin::BrokerDefault {
            let text = format!("By default, {problem}. The lab lowered it, so that groups can commit offsets.");
            notes.push(Note { place: None, text });
        }
        settings.set(key, Value::Number(brokers), Origin::Because(Key::Brokers));
    }

    for key in [Key::Brokers, Key::ReplicationFactor, Key::OffsetsReplicationFactor, Key::MinInsyncReplicas] {
        let Setting { value, origin, .. } = settings.get(key);
        if number(settings, key) > MAX_BROKERS {
            settings.set(key, Value::Number(MAX_BROKERS), origin);
            let text = format!("`{}` is {value}, and was limited to {MAX_BROKERS} for the simulation.", key.name());
            notes.push(Note { place: place(origin), text });
        }
    }

    if number(settings, Key::Racks) > number(settings, Key::Brokers) {
        settings.set(Key::Racks, settings.get(Key::Brokers).value, settings.get(Key::Racks).origin);
    }
    Ok(notes)
}

fn is_explicit(settings: &Settings, key: Key) -> bool {
    settings.get(key).origin.is_explicit()
}

fn number(settings: &Settings, key: Key) -> i64 {
    match settings.get(key).value {
        Value::Number(number) => number,
        Value::Word(_) => unreachable!("{key:?} is parsed as a number"),
    }
}

fn place(origin: Origin) -> Option<Place> {
    match origin {
        Origin::Line { file, line } => Some((file, line)),
        _ => None,
    }
}

/// Returns an error at the first of `keys` that has a line.
fn error(settings: &Settings, keys: &[Key], text: String) -> Error {
    Error::new(keys.iter().find_map(|&key| place(settings.get(key).origin)), text)
}
