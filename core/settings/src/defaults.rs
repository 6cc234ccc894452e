//! Gives each key that a client, topic or broker leaves out its default.

use strum::VariantArray;

use crate::{
    Client, Error, Key, Origin, Part, Settings, Value, Word,
    draft::Draft,
    unit::{Trait, Unit},
};

/// Sets the keys of a producer or a consumer.
pub(crate) fn client(settings: &mut Settings, unit: &Unit, draft: &Draft) -> Result<(), Error> {
    for &key in Key::VARIANTS.iter().filter(|key| key.part() == unit.part) {
        let (value, origin) =
            given(key, unit, draft).unwrap_or((unit.client.default(key), Origin::Default(unit.client)));
        settings.set(key, value, origin);
    }

    if unit.part == Part::Consumer {
        let (commit, origin) = commit(settings, unit, draft)?;
        settings.set(Key::Commit, Value::Word(commit), origin);
    }
    Ok(())
}

/// Sets the keys of a topic and its brokers, of which either may be unknown.
pub(crate) fn cluster(settings: &mut Settings, topic: Option<&Unit>, broker: Option<&Unit>, draft: &Draft) {
    let units = || topic.into_iter().chain(broker);
    for &key in Key::VARIANTS {
        let default = match (key, topic, broker) {
            (Key::Brokers | Key::Racks, ..) => None,
            // The topic inherits the value of its brokers, where it is often raised.
            (Key::MinInsyncReplicas, Some(_), None) => Some((Value::Number(1), Origin::Assumed)),
            (Key::MinInsyncReplicas | Key::ReplicationFactor, _, Some(_)) => {
                Some((Value::Number(1), Origin::BrokerDefault))
            }
            (Key::ReplicationFactor, ..) => None,
            (_, Some(_), _) if key.part() == Part::Topic => Some((key.recommended(), Origin::BrokerDefault)),
            (.., Some(_)) if matches!(key.part(), Part::Topic | Part::Broker) => {
                Some((key.recommended(), Origin::BrokerDefault))
            }
            _ => None,
        };
        if let Some((value, origin)) = units().find_map(|unit| given(key, unit, draft)).or(default) {
            settings.set(key, value, origin);
        }
    }

    // Retention deletes nothing unless the policy includes `delete` (`UnifiedLog.deleteOldSegments`).
    let policy = units().flat_map(|unit| &unit.traits).find(|it| matches!(it.0, Trait::Compacted(_)));
    if let Some(&(Trait::Compacted(true), line)) = policy
        && settings.get(Key::RetentionMs).value != Value::Number(-1)
    {
        settings.set(Key::RetentionMs, Value::Number(-1), draft.origin(line));
    }
    for fact in units().flat_map(|unit| &unit.facts) {
        settings.set(fact.key, fact.value, fact.origin);
    }
}

/// Returns the value that a line of `unit` sets. An unknown value is assumed to be right, so it causes no finding.
fn given(key: Key, unit: &Unit, draft: &Draft) -> Option<(Value, Origin)> {
    let given = unit.given(key)?;
    Some(given.value.map_or((key.recommended(), Origin::Assumed), |value| (value, draft.origin(given.pair.line))))
}

/// Decides when the consumer commits its offsets.
fn commit(settings: &Settings, unit: &Unit, draft: &Draft) -> Result<(Word, Origin), Error> {
    let given = unit.given(Key::Commit);
    let is_enabled = given.map(|given| given.value == Some(Value::Word(Word::True)));
    let origin = given.map_or(Origin::Default(unit.client), |given| draft.origin(given.pair.line));

    // Since version 2.3, Spring's listener container turns `enable.auto.commit` off unless it is set, and commits
    // after the listener has returned (Spring for Apache Kafka, "Committing Offsets").
    if unit.client == Client::Spring {
        return match (is_enabled, unit.has(Trait::ManualAck)) {
            // `KafkaMessageListenerContainer.determineAutoCommit` checks this.
            (Some(true), Some(line)) => {
                Err(draft.error(line, "A manual `ack-mode` contradicts `enable-auto-commit=true`. Remove one of them."))
            }
            (Some(true), None) => Ok((Word::Auto, origin)),
            (_, Some(_)) => Ok((Word::After, Origin::Assumed)),
            (_, None) => Ok((Word::After, Origin::Default(Client::Spring))),
        };
    }

    // librdkafka commits stored offsets on a timer, which an interval of 0 disables. It stores an offset when it hands
    // the record to the application, unless `enable.auto.offset.store` is false (CONFIGURATION.md).
    let has_no_timer =
        unit.client == Client::Librdkafka && settings.get(Key::AutoCommitIntervalMs).value == Value::Number(0);
    if is_enabled == Some(false) || has_no_timer || unit.has(Trait::ManualStore).is_some() {
        // Without automatic commits, only the application's code shows when it commits.
        return Ok((Word::After, Origin::Assumed));
    }
    Ok((unit.client.automatic_commits(), origin))
}
