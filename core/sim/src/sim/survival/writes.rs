//! The trials in which producers write to the damaged cluster, also before a late broker starts. Only then can a
//! lost end of a log cost its offsets, the outcome of a transaction, or the records of another replica.

use std::collections::{BTreeMap, BTreeSet};

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{Action, PathChange};

use super::{
    Damage, FLOOR, Stopped, holds_records,
    reading::{Fault, read_all},
    records::{self, Record},
    restart::{Messages, have_markers, start, without_safeguards},
};
use crate::sim::World;

const KEEPS_HISTORY: &str = "a damaged segment changes no offset and no outcome";
const KEEPS_COPY: &str = "an intact replica keeps its records";
const READS_NO_WORSE: &str = "a read_committed consumer fares no worse with safeguards";

/// A producer that aborts every second transaction ends one in each way.
const ROUNDS: usize = 2;
const ROUND_MS: u64 = 3000;

/// The result of one run.
#[derive(Default)]
struct Observed {
    /// The faults that a consumer has met at any time, for each partition that had a leader.
    faults: BTreeMap<TopicPartition, BTreeSet<Fault>>,
    unserved: BTreeSet<(TopicPartition, Record)>,
    problem: Option<String>,
    messages: Messages,
}

impl Stopped {
    /// Runs one trial in the stopped `world`. Returns `None` if `damage` would change nothing, or hits no records.
    pub(in crate::sim) fn trial_with_writes(
        &self,
        world: &mut World,
        damage: &Damage,
        rng: &mut fastrand::Rng,
    ) -> Option<Result<(), String>> {
        if !holds_records(&damage.path) {
            return None;
        }
        let cause = self.inflict(world, damage, rng)?;

        // The damaged broker starts first, so that it can lead before the others are back.
        let mut brokers = world.scenario.brokers.clone();
        brokers.sort_by_key(|id| *id != damage.node);
        let result = self.check_writes(world, &brokers, damage);
        Some(result.map_err(|violation| format!("{violation}, after {cause} and writes, with the brokers {brokers:?}")))
    }

    fn check_writes(&self, world: &mut World, brokers: &[NodeId], damage: &Damage) -> Result<(), String> {
        let mut stopped = without_safeguards(world);
        let observed = self.observe(world, brokers);
        if observed.problem.is_some() && observed.messages.keeps_metadata {
            return Ok(());
        }

        self.check_guarantees(&stopped, damage, &observed)?;
        if observed.unserved.is_empty() && observed.faults.values().all(BTreeSet::is_empty) {
            return Ok(());
        }
        observed.check_floor(&self.observe(&mut stopped, brokers))
    }

    /// Starts the punctual `brokers`, writes, and starts the late one.
    fn observe(&self, world: &mut World, brokers: &[NodeId]) -> Observed {
        let mut observed = Observed::default();
        start(world, &brokers[..self.punctual(brokers)], &mut observed.messages);
        self.read(world, &mut observed);

        write(world);
        self.read(world, &mut observed);

        observed.problem = start(world, brokers, &mut observed.messages);
        self.read(world, &mut observed);
        observed.unserved = self.unserved(world).into_iter().map(|(name, record)| (name.clone(), record)).collect();
        observed
    }

    fn read(&self, world: &World, observed: &mut Observed) {
        for (name, reading) in read_all(world) {
            let Some(before) = self.readings.get(&name) else { continue };
            observed.faults.entry(name).or_default().extend(reading.faults(before));
        }
    }

    /// Checks what holds after `damage` to one segment of the stopped `world`, whatever Kafka does.
    fn check_guarantees(&self, world: &World, damage: &Damage, observed: &Observed) -> Result<(), String> {
        if self.conditions.has_second_damage || !damage.path.ends_with(".log") {
            return Ok(());
        }

        // After a crash, nothing shows where the log ended. The fuzzer's logs may also have been through a power loss.
        let is_clean = have_markers(world);
        let keeps_outcomes = is_clean || (self.has_every_record && damage.change == PathChange::Flip);
        for (name, faults) in observed.faults.iter().filter(|(name, _)| !self.unclean.contains(name)) {
            let is_ruled_out = |fault: &&Fault| if **fault == Fault::ReusedOffsets { is_clean } else { keeps_outcomes };
            let found: Vec<String> = faults.iter().filter(is_ruled_out).map(Fault::to_string).collect();
            if !found.is_empty() {
                return Err(format!("{KEEPS_HISTORY}: in {name}, {}", found.join(", and ")));
            }
        }

        let intact = records::stored(world);
        let is_dropped = |(name, record): &&(TopicPartition, Record)| {
            self.redundant.contains(name) && !observed.messages.offline.contains(name) && intact.contains(record)
        };
        match observed.unserved.iter().find(is_dropped) {
            Some((name, (offset, _))) if !observed.messages.is_refused => {
                Err(format!("{KEEPS_COPY}: offset {offset} of {name} is not served"))
            }
            _ => Ok(()),
        }
    }
}

impl Observed {
    /// Checks that this run did no worse than the `baseline`, which had no safeguards.
    fn check_floor(&self, baseline: &Self) -> Result<(), String> {
        if let Some((name, (offset, _))) = self.unserved.difference(&baseline.unserved).next() {
            return Err(format!("{FLOOR}: offset {offset} of {name} is not served"));
        }
        for (name, faults) in &self.faults {
            if let Some(fault) = baseline.faults.get(name).and_then(|allowed| faults.difference(allowed).next()) {
                return Err(format!("{READS_NO_WORSE}: in {name}, {fault}"));
            }
        }
        Ok(())
    }
}

/// Starts the scenario's producers, and lets each write to every partition of the users' topics.
fn write(world: &mut World) {
    let producers: Vec<NodeId> = world.scenario.producers().map(|it| it.id).collect();
    let mut names: Vec<TopicPartition> = world.view().headline().into_iter().map(|it| it.partition.name).collect();
    names.retain(|name| !name.topic.starts_with("__"));

    // An action is rejected if its producer has been fenced, or is not allowed to write.
    for &node in &producers {
        let _ = world.act(&Action::Start { node });
    }
    for round in 0..ROUNDS {
        for &producer in &producers {
            for name in &names {
                let _ = world.act(&Action::Produce {
                    producer: Some(producer),
                    topic: name.topic.to_string(),
                    partition: Some(name.partition),
                    key: Some("after the damage".into()),
                    value: round.to_string(),
                });
            }
        }
        world.run_for(ROUND_MS);
    }
}
