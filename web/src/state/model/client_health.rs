//! The problems of clients that brokers in good health do not rule out.

use lab_core::{
    metrics::LagStatus,
    trace::Names,
    view::{ClusterView, Headline, InTransaction, ProcessState, ProducerView},
};

use super::{
    health::{Health, Level, count},
    is_internal, security,
};

/// How long a batch may be unacknowledged before its producer counts as unable to write. It exceeds any `linger.ms` of
/// the lessons, and a failover has its own message.
const STUCK_BATCH_MS: u64 = 5000;
/// How long a transaction of a running producer may hold back `read_committed` consumers before it counts as hanging.
const HANGING_MS: i64 = 15_000;

/// Returns the most serious problem of a client. `lag` has the lag status of each group that has one.
pub(super) fn problem(view: &ClusterView, headlines: &[Headline], lag: &[(String, LagStatus)]) -> Option<Health> {
    rejected(view)
        .or_else(|| view.writers().find_map(|producer| blocked(view, producer)))
        .or_else(|| headlines.iter().find_map(|headline| hanging_transaction(view, headline)))
        .or_else(|| lagging(lag))
}

fn rejected(view: &ClusterView) -> Option<Health> {
    view.clients.iter().filter(|client| client.who().process != ProcessState::Down).find_map(|client| {
        let access = security::access(client);
        let exception = access.error.as_ref()?.split(':').next().unwrap_or_default();
        let state = if access.is_denied { "is not authorized" } else { "cannot log in" };
        Some(Health::new(Level::Outage, format!("Client {} {state}", client.who().name), format!("it got {exception}")))
    })
}

fn blocked(view: &ClusterView, producer: &ProducerView) -> Option<Health> {
    let oldest = producer.batches.iter().map(|batch| batch.created).min()?;
    if producer.process != ProcessState::Alive || view.at.ms_since(oldest) < STUCK_BATCH_MS {
        return None;
    }
    let (name, waiting) = (&producer.name, count(producer.waiting as usize, "unacknowledged record"));
    Some(match producer.access.throttle_ms {
        0 => Health::new(Level::Outage, format!("Producer {name} cannot write"), format!("it holds {waiting}")),
        _ => Health::new(Level::Degraded, format!("Producer {name} is throttled"), format!("it holds {waiting}")),
    })
}

fn hanging_transaction(view: &ClusterView, headline: &Headline) -> Option<Health> {
    let partition = Some(&headline.partition).filter(|partition| !is_internal(partition))?;
    let log = view.replica(lab_core::id::NodeId(partition.leader), &partition.name)?;
    if log.last_stable_offset >= log.high_watermark {
        return None;
    }
    let first = log.tail.iter().find(|it| it.offset == log.last_stable_offset && it.transaction == InTransaction::Open);
    let owner = first.and_then(|record| view.writers().find(|it| it.producer_id == record.producer_id));
    let age_ms = first.zip(log.tail.last()).map(|(first, last)| last.timestamp_ms - first.timestamp_ms);
    let cause = match owner {
        Some(owner) if matches!(owner.process, ProcessState::Down | ProcessState::Paused) => {
            format!("{} is {}", view.name(owner.id), owner.process.name())
        }
        // A first record that has left the tail is older than everything in it.
        _ if age_ms.map_or(log.tail.len() >= 64, |ms| ms >= HANGING_MS) => {
            format!("read_committed consumers wait at offset {}", log.last_stable_offset)
        }
        _ => return None,
    };
    let symptom = format!("A transaction is hanging on {}", partition.name);
    Some(Health { partition: Some(partition.name.clone()), ..Health::new(Level::Outage, symptom, cause) })
}

fn lagging(lag: &[(String, LagStatus)]) -> Option<Health> {
    // A stalled group is more surprising than one without members.
    let (group, status) = lag.iter().max_by_key(|(_, status)| (*status == LagStatus::Stalled, *status))?;
    let (level, state, cause) = match status {
        LagStatus::Ok => return None,
        LagStatus::Warning => (Level::Degraded, "is falling behind", "its lag keeps growing"),
        LagStatus::Stalled => (Level::Outage, "is stalled", "records wait, and a committed offset does not advance"),
        LagStatus::Stopped => (Level::Degraded, "has stopped", "records wait, and no member reads them"),
    };
    Some(Health::new(level, format!("Group {group} {state}"), cause))
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn no_client_problem_is_called_healthy() {
        const ONE: &str = "controllers=1,brokers=1,topic orders partitions=1 rf=1";
        const SECURED: &str = "listener CLEAR protocol=SASL_PLAINTEXT mechanisms=PLAIN,user ana,authorizer=on";
        let stalled = [("billing".to_owned(), LagStatus::Stalled), ("audit".to_owned(), LagStatus::Stopped)];
        for (scenario, lines, lag, expected) in [
            ("producer P1", &["produce orders a 1"][..], &[][..], "Healthy"),
            ("producer P1", &[], &stalled, "Group billing is stalled"),
            ("producer P1 linger.ms=20000", &["produce orders a 1"], &[], "Producer P1 cannot write"),
            (&format!("{SECURED},producer P1 user=ana"), &["produce orders a 1"], &[], "Client P1 is not authorized"),
            (
                "transaction.state.log.replication.factor=1,transaction.state.log.min.isr=1,\
                 producer P1 transactional.id=shop transaction=20000",
                &["produce orders a 1", "pause P1"],
                &[],
                "A transaction is hanging on orders-0",
            ),
        ] {
            let mut sim = Sim::after(&format!("{ONE},{scenario}"), lines);
            sim.seek(sim.now().plus_ms(6000));
            assert_eq!(Health::with_lag(&sim.view(), None, lag).symptom, expected, "{scenario}");
        }
    }
}
