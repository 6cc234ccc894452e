//! Changes settings towards the recommended ones, as their client would take the change.

use lab_settings::{Key, Origin, Settings, Value, Word};

use crate::scenario::{MAX_IDEMPOTENT_IN_FLIGHT, is, number};

/// The keys that a repair may change, those that a team changes most easily first.
const DECISIVE: [Key; 21] = [
    Key::Acks,
    Key::EnableIdempotence,
    Key::Retries,
    Key::DeliveryTimeoutMs,
    Key::RequestTimeoutMs,
    Key::RetryBackoffMaxMs,
    Key::MaxInFlight,
    Key::AutoOffsetReset,
    Key::IsolationLevel,
    Key::Commit,
    Key::MaxPollRecords,
    Key::MaxPollIntervalMs,
    Key::SessionTimeoutMs,
    Key::MinInsyncReplicas,
    Key::UncleanLeaderElection,
    Key::RetentionMs,
    Key::OffsetsRetentionMinutes,
    Key::ReplicationFactor,
    Key::OffsetsReplicationFactor,
    Key::Racks,
    Key::Brokers,
];

/// The keys that mostly move a race. Changing one can remove a harm from a run by luck, so they are the last resort.
const TIMING: [Key; 6] = [
    Key::LingerMs,
    Key::BatchSize,
    Key::RetryBackoffMs,
    Key::AutoCommitIntervalMs,
    Key::HeartbeatIntervalMs,
    Key::ReplicaLagTimeMaxMs,
];

/// The time that a repair leaves the consumer for each record of a poll: twice what `slow-consumer` needs.
const RECORD_BUDGET_MS: i64 = 1000;

/// Returns the value that a repair gives `key`.
pub(crate) fn target(settings: &Settings, key: Key) -> Value {
    let interval_ms = number(settings, Key::MaxPollIntervalMs);
    // A short time limit needs a smaller poll than the recommended one.
    if key == Key::MaxPollRecords && Value::Number(interval_ms) < Key::MaxPollIntervalMs.recommended() {
        return Value::Number((interval_ms / RECORD_BUDGET_MS).max(1));
    }
    key.recommended()
}

/// Returns the keys in which `settings` differ from the recommended ones: the decisive ones, and all.
pub(crate) fn differences(settings: &Settings) -> [Vec<Key>; 2] {
    let differs = |key: &Key| {
        let setting = settings.get(*key);
        let target = target(settings, *key);
        // More brokers or racks are no weakness, nor is a smaller poll. A derived idempotence follows its cause.
        let is_stronger = match key {
            Key::Brokers | Key::Racks => setting.value > target,
            Key::MaxPollRecords => setting.value < target,
            _ => false,
        };
        let is_derived = *key == Key::EnableIdempotence && matches!(setting.origin, Origin::Because(_));
        setting.value != target && !is_stronger && !is_derived
    };
    [DECISIVE.into_iter().filter(differs).collect(), DECISIVE.into_iter().chain(TIMING).filter(differs).collect()]
}

/// Returns `settings` with the [`target`] of each of `keys`, or `None` if a client or the cluster would reject that.
pub(crate) fn apply(settings: &Settings, keys: &[Key]) -> Option<Settings> {
    let mut changed = settings.clone();
    keys.iter().for_each(|&key| changed.set(key, target(settings, key), Origin::Chosen));
    if !keeps_order(settings, &changed) {
        return None;
    }

    // `ProducerConfig.postProcessAndValidateIdempotenceConfigs`. Other libraries lower their own default to the limit.
    let has_many_in_flight = number(&changed, Key::MaxInFlight) > MAX_IDEMPOTENT_IN_FLIGHT
        && changed.get(Key::MaxInFlight).origin.is_explicit();
    let allows_idempotence =
        is(&changed, Key::Acks, Word::All) && number(&changed, Key::Retries) > 0 && !has_many_in_flight;

    let origin = changed.get(Key::EnableIdempotence).origin;
    if allows_idempotence && matches!(origin, Origin::Because(_)) {
        changed.set(Key::EnableIdempotence, Key::EnableIdempotence.recommended(), origin);
    }

    let factors = [Key::ReplicationFactor, Key::OffsetsReplicationFactor].into_iter();
    let mut factors = factors.filter(|key| *key == Key::ReplicationFactor || keys.contains(key));
    let is_valid = (allows_idempotence || is(&changed, Key::EnableIdempotence, Word::False))
        && factors.all(|key| number(&changed, key) <= number(&changed, Key::Brokers));
    is_valid.then_some(changed)
}

/// Whether `changed` still has each time that a client demands to be shorter than another, if `settings` have it so.
fn keeps_order(settings: &Settings, changed: &Settings) -> bool {
    let pairs = [(Key::HeartbeatIntervalMs, Key::SessionTimeoutMs), (Key::RequestTimeoutMs, Key::DeliveryTimeoutMs)];
    let holds = |settings: &Settings, (short, long): (Key, Key)| number(settings, short) < number(settings, long);
    pairs.into_iter().all(|pair| !holds(settings, pair) || holds(changed, pair))
}
