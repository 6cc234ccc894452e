//! Writes settings as a scenario. It has only what a plan's harms can depend on, so that other changes share its run.
//!
//! Every value passes through [`simulated`], from which the report also learns which values a run has had to change.

use lab_settings::{Key, Part, Settings, Value, Word};

use crate::{
    Place, Plan,
    plan::{CRASH_LINGER_MS, Shape},
};

/// An idempotent producer can have no more (`ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION_FOR_IDEMPOTENCE`).
pub(crate) const MAX_IDEMPOTENT_IN_FLIGHT: i64 = 5;
/// More are never in flight at the search's rate of records.
const MAX_IN_FLIGHT: i64 = 1000;
/// The time that the consumer needs for a record, unless a plan slows it down.
pub(crate) const PROCESSING_MS: i64 = 100;
/// A poll returns no more than one fetch, whose default limit of 1 MiB for a partition holds fewer records.
const MAX_POLL_RECORDS: i64 = 100_000;
/// The longest poll that runs without being scaled.
const MAX_POLL_MS: i64 = 400_000;
/// The default of `group.max.session.timeout.ms`. Brokers reject a longer session, so no plan waits for one.
const MAX_SESSION_MS: i64 = 1_800_000;

/// In an outage, one minute stands for a day.
const MINUTES_PER_DAY: i64 = 1440;
pub(crate) const OUTAGE_DAYS: i64 = 3;
/// A shorter retention would delete records that a running consumer is about to read.
const MIN_RETENTION_MS: i64 = 5000;

const OUTAGE: &str = "where a minute stands for a day";
const POLL: &str = "where one fetch fills the poll, and shrinks along with its time limit";

/// An earlier member, which leaves the group with committed offsets before the first fault.
const PREDECESSOR: &str = "consumer B subscribe=orders group.id=billing processing=100 commit=after \
    isolation.level=read_committed, A.runs=later, accident \"stop B\" at=7000, accident \"start A\" at=7500";

/// The value of a setting in a run.
pub(crate) struct Simulated {
    pub(crate) value: Value,
    /// Why it is not the user's value, as a clause.
    pub(crate) reason: Option<&'static str>,
}

pub(crate) fn number(settings: &Settings, key: Key) -> i64 {
    match settings.get(key).value {
        Value::Number(number) => number,
        Value::Word(_) => -1,
    }
}

pub(crate) fn is(settings: &Settings, key: Key, word: Word) -> bool {
    settings.get(key).value == Value::Word(word)
}

/// Returns the value that `key` has in the run of `plan`, or `None` if it cannot affect that run.
pub(crate) fn simulated(settings: &Settings, plan: &Plan, key: Key) -> Option<Simulated> {
    let own = number(settings, key);
    let has_timer = is(settings, Key::Commit, Word::Auto) || is(settings, Key::Commit, Word::Background);
    let is_reading = plan.place == Place::Consumer;

    let (value, reason) = match key {
        // A plan looks for harm either in the log or at the consumer, and the other client cannot cause it there.
        _ if key.part() == if is_reading { Part::Producer } else { Part::Consumer } => return None,
        Key::OffsetsReplicationFactor if !is_reading => return None,
        Key::RetentionMs | Key::OffsetsRetentionMinutes if plan.shape != Shape::Outage => return None,
        Key::AutoCommitIntervalMs if !has_timer => return None,
        Key::Transactions => return None,

        Key::RetentionMs if own >= 0 => ((own / MINUTES_PER_DAY).max(MIN_RETENTION_MS), OUTAGE),
        Key::OffsetsRetentionMinutes => ((own / MINUTES_PER_DAY).max(1), OUTAGE),
        Key::MaxPollRecords if plan.shape == Shape::FullPoll => (poll_records(settings) / poll_scale(settings), POLL),
        Key::MaxPollIntervalMs if plan.shape == Shape::FullPoll => (own / poll_scale(settings), POLL),
        Key::ReplicaLagTimeMaxMs if plan.shape == Shape::LoneLeader => {
            (own.min(number(&Settings::recommended(), key)), "to shorten the wait until the ISR shrinks")
        }
        Key::LingerMs if plan.shape == Shape::QuickBatches => {
            (own.min(CRASH_LINGER_MS), "as if your batches filled up that quickly")
        }

        // The simulated producer is Java's, which has stricter limits than others.
        Key::MaxInFlight if is(settings, Key::EnableIdempotence, Word::True) => {
            (own.min(MAX_IDEMPOTENT_IN_FLIGHT), "which is the most with idempotence")
        }
        Key::MaxInFlight => (own.min(MAX_IN_FLIGHT), "which these runs never reach"),
        Key::DeliveryTimeoutMs => (delivery_ms(settings), "which stands for no limit"),
        Key::RequestTimeoutMs => {
            let limit = (delivery_ms(settings) - number(settings, Key::LingerMs)).max(1);
            (own.min(limit), "so that a request ends before its record expires")
        }
        _ => (own, ""),
    };

    let value = if value == own { settings.get(key).value } else { Value::Number(value) };
    Some(Simulated { value, reason: (value != settings.get(key).value).then_some(reason) })
}

/// In librdkafka, a timeout of 0 is no limit.
fn delivery_ms(settings: &Settings) -> i64 {
    Some(number(settings, Key::DeliveryTimeoutMs)).filter(|ms| *ms > 0).unwrap_or(i32::MAX.into())
}

fn poll_records(settings: &Settings) -> i64 {
    number(settings, Key::MaxPollRecords).min(MAX_POLL_RECORDS)
}

/// Returns how long the consumer works on a full poll, until it has finished or has been removed from its group.
fn poll_ms(settings: &Settings) -> i64 {
    (poll_records(settings) * PROCESSING_MS).min(number(settings, Key::MaxPollIntervalMs))
}

fn poll_scale(settings: &Settings) -> i64 {
    (poll_ms(settings) - 1) / MAX_POLL_MS + 1
}

/// Returns the number of records that wait for a full poll. Those beyond the time limit would add nothing.
pub(crate) fn backlog(settings: &Settings) -> i64 {
    let scale = poll_scale(settings);
    (poll_records(settings) / scale).min(poll_ms(settings) / scale / PROCESSING_MS + 100)
}

/// Returns how much longer `plan` lasts under `settings`, from its step [`When::Stretched`](crate::plan::When) on.
pub(crate) fn stretch_ms(settings: &Settings, plan: &Plan) -> u64 {
    let ms = match plan.shape {
        Shape::Session => number(settings, Key::SessionTimeoutMs).min(MAX_SESSION_MS),
        Shape::FullPoll => poll_ms(settings) / poll_scale(settings),
        _ => 0,
    };
    ms as u64
}

/// Returns the scenario of `plan` without its faults.
pub(crate) fn write(settings: &Settings, plan: &Plan) -> String {
    let pairs = |is_wanted: &dyn Fn(Key) -> bool| {
        let keys = settings.all().iter().map(|it| it.key).filter(|key| is_wanted(*key));
        let pair = |key: Key| Some(format!("{}={}", name(key), simulated(settings, plan, key)?.value));
        Vec::from_iter(keys.filter_map(pair))
    };
    let of = |part| pairs(&|key| key.part() == part).join(" ");

    let mut statements = pairs(&|key| key.part() == Part::Broker && key != Key::Racks);
    statements.extend(racks(settings));
    if plan.place == Place::Consumer {
        statements.push("offsets.topic.num.partitions=1".into());
    }

    statements.push(format!("topic orders partitions=1 {}", of(Part::Topic)));
    statements.push(format!("producer P1 {}", of(Part::Producer)).trim_end().into());
    if plan.place == Place::Consumer {
        let settings = of(Part::Consumer);
        statements.push(format!("consumer A subscribe=orders group.id=billing processing={PROCESSING_MS} {settings}"));
    }
    // Without a committed offset, any other policy would skip the first records in every plan, or stop the consumer.
    if plan.place == Place::Consumer
        && plan.shape != Shape::NewGroup
        && !is(settings, Key::AutoOffsetReset, Word::Earliest)
    {
        statements.push(PREDECESSOR.into());
    }
    statements.push("traffic orders every=400".into());
    statements.extend(Some(plan.setup.to_owned()).filter(|it| !it.is_empty()));
    statements.join(", ")
}

/// Returns the name of `key` in a scenario.
pub(crate) fn name(key: Key) -> &'static str {
    if key == Key::ReplicationFactor { "rf" } else { key.name() }
}

/// Returns the statements that put the brokers into racks. A broker without one fails alone, as if it had its own.
fn racks(settings: &Settings) -> impl Iterator<Item = String> {
    let brokers = number(settings, Key::Brokers);
    let racks = number(settings, Key::Racks);
    let rack = move |id: i64| format!("broker {id} broker.rack={}", char::from(b'a' + ((id - 1) % racks) as u8));
    (1..=brokers).filter(move |_| (1..brokers).contains(&racks)).map(rack)
}
