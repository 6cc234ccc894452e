//! `chaos`: seeded faults for an application without a contract. It reports only what it has evidence for.
//!
//! `schedule` decides when each of the `faults` fires, and `ending` stops the program and weighs the evidence. `ids`
//! ties an output to its input, and `sinks` counts it. `traffic` and `sends` keep what the frames show.

mod ending;
mod faults;
mod ids;
mod schedule;
mod sends;
mod sinks;
mod traffic;

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_protocol::wire::batch::Record;

pub(super) use self::traffic::Traffic;
pub use self::{
    faults::ChaosFault,
    ids::{Field, Identity, Serializer},
    schedule::{Remainder, Schedule},
    sinks::Sink,
};
use super::{
    Cluster,
    state::{Arrival, Role, State, excerpt},
    tasks::Lab,
};
use crate::{
    Challenge, Exit, Round,
    challenge::{Duplicates, Endpoint, InputSpec, OutputSpec},
    report::Place,
};

const DEFAULT_PARTITIONS: i32 = 3;
const FEED_INTERVAL_MS: u64 = 250;
/// The number of unfinished inputs at which the feed slows down to its second interval.
const MAX_BACKLOG: usize = 30;
const TRICKLE_INTERVAL_MS: u64 = 3000;
/// The most input records that are matched with output.
const MAX_INPUTS: usize = 20_000;
/// The number of outputs after which a run ends if none has matched an input.
const MAX_UNMATCHED: usize = 10;

#[derive(Clone, Debug, Default)]
pub struct Chaos {
    pub duration_ms: u64,
    /// The topics to create, each with its number of partitions.
    pub topics: Vec<(String, Option<i32>)>,
    /// The replicas and the settings of those topics, and the settings of the brokers, where the user has chosen them.
    pub replication_factor: Option<u16>,
    pub topic_configs: BTreeMap<String, String>,
    pub broker_configs: Vec<(String, String)>,
    pub input: Option<String>,
    /// The topics that the program writes its results to, including `dead_letters`.
    pub outputs: Vec<String>,
    pub dead_letters: Vec<String>,
    /// The sinks that each need every input. Without any, an input must reach one of the sinks.
    pub required: Vec<Sink>,
    /// The shell command that prints the ID of each record in the application's own sink.
    pub check: Option<String>,
    /// A random number, which keeps apart the IDs of runs that share that sink and begin at the same time.
    pub id_salt: u64,
    pub identity: Identity,
    pub key: Field,
    pub value: Field,
    /// The names and templates of the inputs' headers.
    pub headers: Vec<(String, String)>,
    /// Whether the program writes its input itself.
    pub observes: bool,
    pub allows_duplicates: bool,
    /// The number of copies of the program that run at the same time.
    pub instances: u32,
    pub schedule: Schedule,
    /// The part of the schedule that earlier runs have left, if there were any.
    pub remainder: Option<Remainder>,
}

impl Chaos {
    pub(super) fn as_challenge(&self) -> (Challenge, Round) {
        let duplicates = if self.allows_duplicates { Duplicates::Allowed } else { Duplicates::Never };
        let endpoint = self.feeds().then_some(Endpoint::Idempotent);
        let challenge = Challenge {
            brokers: Some(3),
            input: InputSpec { topic: self.input.clone().unwrap_or_default(), ..InputSpec::default() },
            output: OutputSpec { duplicates, endpoint, ..OutputSpec::default() },
            ..Challenge::default()
        };
        (challenge, Round { name: "chaos".into(), title: "Survives seeded faults".into(), ..Round::default() })
    }

    pub(super) fn configure(&self, cluster: &mut Cluster) {
        const DEFAULT_FACTOR: &str = "default.replication.factor";
        // A topic that the program creates gets the same number of replicas.
        cluster.configs.extend(self.replication_factor.map(|factor| (DEFAULT_FACTOR.into(), factor.to_string())));
        cluster.configs.extend(self.broker_configs.iter().cloned());

        let default = cluster.configs.get(DEFAULT_FACTOR).and_then(|factor| factor.parse().ok());
        cluster.replication_factor = self.replication_factor.or(default).unwrap_or(cluster.brokers);
    }

    pub fn sinks(&self) -> Vec<Sink> {
        let check = self.check.as_ref().map(|_| Sink::Check);
        self.outputs
            .iter()
            .cloned()
            .map(Sink::Topic)
            .chain(check)
            .chain(self.feeds().then_some(Sink::Endpoint))
            .collect()
    }

    /// Returns the number in the first input's ID.
    pub fn first_number(&self, wall_ms: i64) -> u64 {
        match self.check {
            // A database outlives the run and may be shared, so IDs from other runs must not be taken for those of this one.
            Some(_) => ids::first_number(self.id_salt, wall_ms),
            None if self.key.serializer.is_some() || self.value.serializer.is_some() => ids::FIRST_OF_FIXED_LENGTH,
            None => 1,
        }
    }

    /// Returns the key and the value of the input with this `number`.
    pub fn contents(&self, number: u64, wall_ms: i64) -> Result<[Bytes; 2], String> {
        let key = self.key.bytes(number, wall_ms).map_err(|why| format!("the key {why}"))?;
        Ok([key, self.value.bytes(number, wall_ms).map_err(|why| format!("the value {why}"))?])
    }

    /// Whether the grader writes the input. If not, the program gets no `KAFKA_LAB_EFFECT_URL` and is never killed.
    pub fn feeds(&self) -> bool {
        self.input.is_some() && !self.observes
    }
}

pub(super) async fn run(lab: Lab, chaos: Chaos) -> Result<(), String> {
    let traffic = Traffic::new(&chaos, lab.state().wall_ms);
    lab.state().traffic = Some(traffic);
    lab.state().programs.may_finish = true;
    lab.prepare().await?;
    let named = chaos.input.iter().chain(&chaos.outputs).map(|topic| (topic.clone(), None));
    for (topic, partitions) in chaos.topics.iter().cloned().chain(named) {
        lab.create_topic(&topic, partitions.unwrap_or(DEFAULT_PARTITIONS), &chaos.topic_configs).await?;
    }
    if chaos.feeds() {
        feed(&lab, &chaos).await?;
    }
    for instance in 1..=chaos.instances.max(1) {
        lab.start(instance, Bytes::new());
    }
    lab.wait(|state| (!state.is_starting() || state.has_ended()).then_some(())).await;
    lab.state().traffic().is_feeding = chaos.feeds();
    lab.spawn(follow(lab.clone(), chaos.clone()));
    schedule::inject(&lab, &chaos).await?;
    lab.state().traffic().is_feeding = false;
    ending::conclude(&lab, &chaos).await
}

/// Writes a few input records, and returns them.
async fn feed(lab: &Lab, chaos: &Chaos) -> Result<Vec<usize>, String> {
    let mut records = Vec::new();
    for _ in 0..3 {
        let mut state = lab.state();
        let number = state.traffic().first_number + state.records.len() as u64;
        let [key, value] = chaos.contents(number, state.wall_ms + state.now as i64)?;
        let id = ids::id(number);
        let record = state.add_input(id.clone(), id.into(), Some(value));

        // An output may keep its input's key, or have the ID as its key.
        if chaos.key.has_id() {
            state.traffic().inputs.insert(key.clone(), vec![record]);
        }
        state.records[record].key = key;
        records.push(record);
    }
    lab.write(&records).await.map(|()| records)
}

/// Feeds the input while faults are injected, and keeps reading the topics that the program uses.
async fn follow(lab: Lab, chaos: Chaos) {
    let mut fed_at = 0;
    loop {
        lab.sleep(FEED_INTERVAL_MS).await;
        let feeds = lab.state().needs_input(fed_at);
        let fed = if feeds { feed(&lab, &chaos).await.map(drop) } else { Ok(()) };
        let was_read = read(&lab, &chaos).await;
        let result = fed.and(was_read);
        let now = lab.now();
        if feeds {
            fed_at = now;
        }
        lab.state().traffic().read = Some(result.clone().map(|()| now));
        if result.is_err() {
            return;
        }
    }
}

async fn read(lab: &Lab, chaos: &Chaos) -> Result<(), String> {
    let mut topics: Vec<String> =
        lab.state().traffic.iter().flat_map(Traffic::topics).chain(chaos.outputs.clone()).collect();
    topics.retain(|topic| Some(topic) != chaos.input.as_ref());
    let written = lab.read(&topics).await?;
    // The input is read last, so that it has the source of every output.
    for (at, record) in lab.read(chaos.input.as_slice()).await? {
        let mut state = lab.state();
        if !chaos.observes || state.records.len() >= MAX_INPUTS {
            continue;
        }
        if let Some(id) = chaos.identity.of(&record) {
            let index =
                state.add_input(format!("{:?} (offset {} of {})", excerpt(&id), at.offset, at.name()), id, None);
            state.place(index, at);
        } else {
            state.traffic().unidentified += 1;
        }
    }
    for (at, record) in written.into_iter().filter(|(at, _)| chaos.outputs.contains(&at.topic)) {
        lab.state().match_output(at, &record);
    }
    Ok(())
}

impl State {
    fn traffic(&mut self) -> &mut Traffic {
        self.traffic.as_mut().expect("chaos keeps the traffic")
    }

    fn frames(&self) -> &Traffic {
        self.traffic.as_ref().expect("chaos keeps the traffic")
    }

    /// Whether to feed the program now. One that is behind gets only a trickle.
    fn needs_input(&self, fed_at: u64) -> bool {
        let recent = self.records.len().saturating_sub(2 * MAX_BACKLOG)..self.records.len();
        let backlog = recent.filter(|record| !self.is_finished(*record)).count();
        let has_capacity = backlog < MAX_BACKLOG || self.now > fed_at + TRICKLE_INTERVAL_MS;
        self.frames().is_feeding && has_capacity && !self.has_ended() && self.records.len() < MAX_INPUTS
    }

    /// Whether the program has delivered an input, or has committed past it.
    fn is_finished(&self, record: usize) -> bool {
        self.records[record].arrivals > 0 || self.is_committed(record)
    }

    /// Returns when the program last delivered a new record, committed a new offset or connected.
    fn last_progress(&self) -> u64 {
        self.progress_at.max(self.frames().committed_at)
    }

    /// Whether an instance has yet to connect.
    fn is_starting(&self) -> bool {
        let mut runs = self.programs.current().into_iter().map(|run| &self.programs.runs[run]);
        runs.any(|run| !run.has_connected && run.exit != Some(Exit::Status(0)))
    }

    /// Whether every instance has finished by itself, or the program does not work.
    fn has_ended(&self) -> bool {
        let mut runs = self.programs.current().into_iter().map(|run| &self.programs.runs[run]);
        self.programs.is_broken || runs.all(|run| run.exit == Some(Exit::Status(0)) && !run.is_stopping)
    }

    /// Whether further faults and further waiting would show nothing.
    fn is_pointless(&self) -> bool {
        let traffic = self.frames();
        self.has_ended() || (traffic.matched == 0 && traffic.unmatched >= MAX_UNMATCHED)
    }

    fn add_input(&mut self, name: String, id: Bytes, value: Option<Bytes>) -> usize {
        let index = self.add_record(name, id.clone(), value, Role::Valid);
        self.traffic().inputs.entry(id).or_default().push(index);
        index
    }

    fn match_output(&mut self, at: Place, output: &Record) {
        let traffic = self.frames();
        let sink = Sink::Topic(at.topic.clone());
        // Observed inputs can share an identity. An output then belongs to the oldest that has none, or to the latest.
        let oldest_missing = |inputs: &Vec<usize>| {
            let first_missing =
                inputs.partition_point(|it| self.records[*it].arrivals > 0 || traffic.sinks.has(&sink, *it));
            vec![inputs[first_missing.min(inputs.len() - 1)]]
        };
        let same = traffic.identity.of(output).and_then(|id| traffic.inputs.get(&id));
        let records = same.map_or_else(|| traffic.sources_of(output), oldest_missing);
        let is_named_elsewhere = records.is_empty() && !traffic.inputs_named_by(output).is_empty();
        self.traffic().would_match_by_value |= is_named_elsewhere;
        self.match_sink(&sink, &records, self.append_of(&at), Some(at));
    }

    /// Notes one output record, POST or line of `--check`, which names the inputs `records`.
    pub(super) fn match_sink(&mut self, sink: &Sink, records: &[usize], event: Option<usize>, at: Option<Place>) {
        let now = self.now;
        let traffic = self.traffic();
        if records.is_empty() {
            traffic.unmatched += 1;
            return;
        }
        traffic.matched += 1;
        traffic.worked_at = now;
        // An observed input beyond the limit may share the identity of an earlier one, and is then no duplicate.
        let is_ambiguous = self.frames().observes && self.records.len() >= MAX_INPUTS;
        for &record in records {
            if !self.frames().sinks.has(sink, record) {
                self.progress_at = now;
            }
            let arrivals = self.traffic().sinks.add(sink, record);
            while self.records[record].arrivals < if is_ambiguous { arrivals.min(1) } else { arrivals } {
                self.arrive(Arrival { record, event, at: at.clone(), wrong_key: None, wrong_value: None });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    //! Builds the state of a run without a cluster, for the tests of this module's parts.

    use super::*;
    use crate::round::{programs::Run, state::Partition};

    pub(super) fn orders() -> Partition {
        ("orders".into(), 0)
    }

    pub(super) fn fed() -> Chaos {
        Chaos { input: Some(orders().0), ..Chaos::default() }
    }

    /// Returns a run in which `instances` have connected, and the input topic has `inputs` records in one partition.
    pub(super) fn started(chaos: &Chaos, instances: u32, inputs: i64) -> Lab {
        let (challenge, round) = chaos.as_challenge();
        let mut state = State::new(challenge, round, 1, 0);
        state.traffic = Some(Traffic::new(chaos, 0));
        for instance in 1..=instances {
            let mut run = Run::default();
            run.instance = instance;
            run.has_connected = true;
            state.programs.runs.push(run);
        }
        for offset in 0..inputs {
            let id = ids::id(state.frames().first_number + offset as u64);
            let record = state.add_input(id.clone(), id.into(), None);
            state.place(record, Place::new(&orders(), offset));
        }
        Lab::new(state)
    }
}
