//! The metrics by which runs are compared.

use lab_runtime::{
    seam::Time,
    trace::{Event, EventKind, leaders},
};
use serde::{Deserialize, Serialize};

use super::World;
use crate::goal::{Evidence, Expr, Scope, Value};

/// Availability and delivery metrics of one simulation run, aggregated over all non-internal partitions and all
/// clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The longest continuous time during the run for which some partition had no serving leader, in milliseconds.
    pub unserved_ms: u64,
    /// The longest time during the run in which no producer received an acknowledgement, in milliseconds. The time
    /// before the first acknowledgement is not counted.
    #[serde(default)]
    pub unacked_ms: u64,
    /// The number of acknowledged records that are missing from the log of their partition's current leader.
    pub lost: u64,
    /// The number of records that producers failed to deliver, summed over all producers.
    pub failed: u64,
    pub retries: u64,
    pub acked: u64,
    /// The number of records delivered to consumers, summed over all consumers. A redelivered record counts again.
    pub read: u64,
}

/// One metric of a simulation run: its display name, and the function that reads its value from an `Outcome`.
pub struct Measure {
    pub name: &'static str,
    pub of: fn(&Outcome) -> u64,
}

/// The metrics by which simulation runs are compared, in display order with the most important first.
pub const MEASURES: [Measure; 7] = [
    Measure { name: "longest time without a leader, ms", of: |o| o.unserved_ms },
    Measure { name: "longest time in which no record was acknowledged, ms", of: |o| o.unacked_ms },
    Measure { name: "acknowledged records lost", of: |o| o.lost },
    Measure { name: "records failed", of: |o| o.failed },
    Measure { name: "retries", of: |o| o.retries },
    Measure { name: "records acknowledged", of: |o| o.acked },
    Measure { name: "records read", of: |o| o.read },
];

impl Outcome {
    /// Computes the metrics of the simulation run `world`, up to its current time. The durations and the count of lost
    /// records cover only the events still in the simulation's history.
    pub fn of(world: &World) -> Self {
        let view = world.view();
        let events: Vec<&Event> = world.events_since(0).collect();
        let unserved =
            view.headline().into_iter().map(|h| h.partition).filter(|p| !p.name.topic.starts_with("__")).map(|p| {
                let leaders = leaders(events.iter().copied(), &p.name, (p.leader, p.leader_epoch));
                let ends = leaders.iter().skip(1).map(|(at, _)| *at).chain([world.now()]);
                let gaps = leaders.iter().zip(ends).filter(|((_, leader), _)| leader.is_none());
                gaps.map(|((from, _), to)| to.ms_since(*from)).max().unwrap_or(0)
            });
        let acks =
            events.iter().filter(|event| matches!(event.kind, EventKind::BatchAcked { .. })).map(|event| event.at);
        let acks: Vec<Time> = acks.chain([world.now()]).collect();
        let producers = || view.producers();
        Self {
            unserved_ms: unserved.max().unwrap_or(0),
            unacked_ms: acks.windows(2).map(|pair| pair[1].ms_since(pair[0])).max().unwrap_or(0),
            lost: lost(world),
            failed: producers().map(|p| p.failed).sum(),
            retries: producers().map(|p| p.retries).sum(),
            acked: producers().map(|p| p.acked).sum(),
            read: view.consumers().map(|c| c.read).sum(),
        }
    }
}

/// Returns the number of acknowledged records that are missing from their partition's current leader, whatever their
/// `acks` setting. It evaluates the goal expression `lost(acks=any)`, so that the number agrees with the one that
/// lessons show.
fn lost(world: &World) -> u64 {
    let mut evidence = Evidence::default();
    let acked = |event: &&Event| matches!(event.kind, EventKind::BatchAcked { .. });
    evidence.observe(&world.view(), world.events_since(0).filter(acked));
    let lost = Expr::parse("lost(acks=any)", &[]).expect("a valid goal expression").eval(&Scope::new(&evidence));
    match lost {
        Ok(Value::Int(lost)) => u64::try_from(lost).unwrap_or(0),
        other => unreachable!("lost() is a number: {other:?}"),
    }
}
