//! `chaos`: runs any Kafka application under seeded faults.

mod input;
mod shrink;

use std::ffi::OsString;

use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use lab_grader::{
    Chaos, ChaosFault, Grader, Identity, Report, Schedule,
    report::{RoundReport, Verdict},
};
use lab_protocol::config::table::{self, Scope};
use lab_server::metadata::topic_name;

use self::input::{DEFAULT_TEMPLATE, InputArgs};
use super::{
    dev, duration_ms, pair, print, up,
    verdict::{self, Grading, ReportArgs},
};
use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_u64,
    },
    grading::wall_ms,
};

const MAX_DURATION_MS: u64 = 3_600_000;
const BROKERS: i64 = 3;
const MAX_PARTITIONS: i32 = 100;
const INTERNAL_TOPICS: [&str; 4] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"];

#[derive(Debug, Args)]
pub(super) struct ChaosArgs {
    /// How long to inject faults, not counting the program's start. Each fault gets its turn, even if that takes longer
    #[arg(long = "for", default_value = "60s", value_name = "DURATION", value_parser = duration_ms)]
    duration: u64,
    /// Create a topic, with three partitions unless given. May be repeated
    #[arg(long, value_name = "NAME[:PARTITIONS]", value_parser = dev::topic)]
    topic: Vec<(String, Option<i32>)>,
    /// The number of replicas of each topic, on three brokers [default: 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=BROKERS))]
    replication_factor: Option<u16>,
    /// Set a config of each topic that the lab creates. May be repeated [default: min.insync.replicas=2]
    #[arg(long, value_name = "KEY=VALUE", value_parser = topic_config)]
    topic_config: Vec<(String, String)>,
    /// Set a broker property, as in Kafka's server.properties. May be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    config: Vec<(String, String)>,
    /// Feed records to this topic, and expect each once in the output. The program is then also killed and restarted
    #[arg(long, value_name = "TOPIC")]
    input: Option<String>,
    /// A topic that the program writes its results to. May be repeated
    #[arg(long, value_name = "TOPIC", requires = "input")]
    output: Vec<String>,
    /// A topic for the inputs that the program rejects. May be repeated [default: an --output with dlt, dlq or dead-letter in its name]
    #[arg(long, value_name = "TOPIC", requires = "input")]
    dead_letter: Vec<String>,
    /// The sinks that each need every input: --output topics, `check` or `endpoint` [default: any one sink suffices]
    #[arg(long, value_name = "SINK,...", value_delimiter = ',', requires = "input")]
    require: Vec<String>,
    /// A shell command that runs at the end, and prints the ID of each record in the program's sink, once for each copy
    #[arg(long, value_name = "COMMAND", requires = "input", conflicts_with = "observe")]
    check: Option<String>,
    /// The part that an output record has in common with its input. With `value`, the ID may occur anywhere in it
    #[arg(long = "match", default_value = "key", value_name = "key|value|header:NAME", value_parser = identity)]
    identity: Identity,
    #[command(flatten)]
    records: InputArgs,
    /// Do not feed the input topic, but match the records that the program itself writes to it
    #[arg(long, requires_all = ["input", "output"])]
    observe: bool,
    /// Accept duplicates, as an at-least-once application makes them
    #[arg(long)]
    allow_duplicates: bool,
    /// The number of copies of the program, each with its own KAFKA_LAB_INSTANCE
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10))]
    instances: u32,
    /// Run this many seeds in a row
    #[arg(long, default_value_t = 1, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1000))]
    runs: u64,
    /// Inject only this fault. May be repeated
    #[arg(long, value_name = "KIND", value_delimiter = ',', value_parser = fault())]
    fault: Vec<ChaosFault>,
    /// Inject exactly these faults, in this order. Without a value, inject none
    #[arg(long, value_name = "KIND,...", value_delimiter = ',', value_parser = fault(), num_args = 0..=1)]
    #[arg(conflicts_with_all = ["fault", "duration"], hide_possible_values = true)]
    sequence: Option<Vec<ChaosFault>>,
    /// After a failure, do not run the program again to find the fewest faults that cause it
    #[arg(long)]
    no_shrink: bool,
    #[command(flatten)]
    report: ReportArgs,
    /// The command that starts the application, with KAFKA_BOOTSTRAP_SERVERS set
    #[arg(last = true, required = true)]
    command: Vec<OsString>,
}

fn identity(text: &str) -> Result<Identity, String> {
    match text.strip_prefix("header:") {
        Some(name) if !name.is_empty() => Ok(Identity::Header(name.into())),
        None if text == "key" => Ok(Identity::Key),
        None if text == "value" => Ok(Identity::Value),
        _ => Err("expected key, value or header:NAME".into()),
    }
}

fn topic_config(text: &str) -> Result<(String, String), String> {
    let (name, value) = pair(text)?;
    let key = table::key(Scope::Topic, &name).ok_or_else(|| format!("{name} is not a topic config"))?;
    key.parse(&value)?;
    Ok((name, value))
}

fn fault() -> impl TypedValueParser<Value = ChaosFault> {
    let names = ChaosFault::ALL.iter().map(|fault| fault.name());
    PossibleValuesParser::new(names).map(|name| name.parse().expect("it is one of the names"))
}

impl ChaosArgs {
    fn check(&self) -> Result<(), String> {
        if !(1..=MAX_DURATION_MS).contains(&self.duration) {
            return Err("--for must be more than 0, and at most 1h".into());
        }
        self.check_topics()?;
        let is_too_large = |value: &str| value.trim().parse::<i64>().is_ok_and(|factor| factor > BROKERS);
        if let Some((key, _)) =
            self.config.iter().find(|(key, value)| key.ends_with("replication.factor") && is_too_large(value))
        {
            return Err(format!("{key} must be at most {BROKERS}, which is the number of brokers"));
        }
        if !self.topic_config.is_empty() && self.topic.is_empty() && self.input.is_none() {
            return Err(
                "--topic-config applies to the topics that the lab creates, so it needs --topic or --input".into()
            );
        }
        if self.observe && self.identity == Identity::Value {
            return Err("--match value needs the lab's own IDs, so it cannot be used with --observe".into());
        }
        if self.check.as_ref().is_some_and(|command| command.trim().is_empty()) {
            return Err("--check needs a command".into());
        }
        if self.report.seed.is_some_and(|seed| seed.checked_add(self.runs - 1).is_none()) {
            return Err("--seed is too large for this number of runs".into());
        }
        if let Identity::Header(name) = &self.identity
            && self.records.header.iter().any(|it| it.0 == *name)
        {
            return Err(format!("--match writes the header {name}, so --header cannot"));
        }

        let chaos = self.chaos();
        let is_main =
            |name: &String| chaos.required.iter().any(|it| it.name() == name) && !self.dead_letter.contains(name);
        if let Some(name) = self.require.iter().find(|name| !is_main(name)) {
            return Err(format!("--require {name}: expected an --output topic, `check` with --check, or `endpoint`"));
        }
        for fault in self.fault.iter().chain(self.sequence.iter().flatten()) {
            fault.lacks(&chaos).map_or(Ok(()), |option| Err(format!("the fault {} needs {option}", fault.name())))?;
        }
        match self.input.as_ref().filter(|input| chaos.outputs.contains(input)) {
            Some(topic) => Err(format!("{topic} cannot be both --input and --output")),
            None => Ok(()),
        }
    }

    fn check_topics(&self) -> Result<(), String> {
        let names =
            self.topic.iter().map(|(name, _)| name).chain(&self.input).chain(&self.output).chain(&self.dead_letter);
        for name in names.clone() {
            let internal = INTERNAL_TOPICS.contains(&name.as_str()).then(|| "it is an internal topic".to_owned());
            let similar = names.clone().find(|other| topic_name::collide(name, other));
            let collision =
                similar.map(|other| format!("it collides with {other}, because '.' and '_' count as equal"));
            if let Some(why) = topic_name::invalid(name).or(internal).or(collision) {
                return Err(format!("cannot create topic {name:?}: {why}"));
            }
        }
        for (name, partitions) in &self.topic {
            if partitions.is_some_and(|it| !(1..=MAX_PARTITIONS).contains(&it)) {
                return Err(format!("topic {name} must have 1 to {MAX_PARTITIONS} partitions"));
            }
            if self.topic.iter().any(|(other, number)| other == name && number != partitions) {
                return Err(format!("--topic {name} is repeated with another number of partitions"));
            }
        }
        Ok(())
    }

    fn chaos(&self) -> Chaos {
        let schedule = match &self.sequence {
            Some(faults) => Schedule::Sequence(faults.clone()),
            None if self.fault.is_empty() => Schedule::All,
            None => Schedule::Only(self.fault.clone()),
        };
        let mut outputs = Vec::new();
        for topic in self.output.iter().chain(&self.dead_letter) {
            if !outputs.contains(topic) {
                outputs.push(topic.clone());
            }
        }

        let chaos = Chaos {
            duration_ms: self.duration,
            topics: self.topic.clone(),
            replication_factor: self.replication_factor,
            topic_configs: self.topic_config.iter().cloned().collect(),
            broker_configs: self.config.clone(),
            input: self.input.clone(),
            outputs,
            dead_letters: self.dead_letter.clone(),
            check: self.check.clone(),
            id_salt: random_u64(),
            identity: self.identity.clone(),
            headers: self.records.header.clone(),
            observes: self.observe,
            allows_duplicates: self.allow_duplicates,
            instances: self.instances,
            schedule,
            ..Chaos::default()
        };
        let required = self.require.iter().filter_map(|name| chaos.sinks().into_iter().find(|it| it.name() == name));
        Chaos { required: required.collect(), ..chaos }
    }
}

pub(super) fn run(args: ChaosArgs) -> Outcome {
    args.check().map_err(Failure::usage)?;
    up::check_config(&args.config)?;
    if args.input.is_none() && (args.records.value != DEFAULT_TEMPLATE || args.identity != Identity::Key) {
        print::note("Without --input, --value and --match have no effect.");
    }
    let mut grading = Grading::begin("chaos", &args.report, &args.command)?;
    let (chaos, registry) = args.records.prepare(&args.chaos())?;
    grading.registry_url = registry.as_ref().map(|registry| registry.client.url().into());
    let options = typed_options();
    if options.iter().any(|word| word.to_string_lossy().split('=').next() == Some("--for")) {
        print::note(
            "The run can outlast --for, since each fault fires at least once, and a failure is run again. --fault and --no-shrink limit that.",
        );
    }

    let first_seed = grading.seed;
    let mut rounds: Vec<RoundReport> = Vec::new();
    for seed in first_seed..=first_seed + (args.runs - 1) {
        let name = if args.runs == 1 { "chaos".to_owned() } else { format!("seed-{seed}") };
        let mut round = run_seed(&mut grading, &chaos, seed, &name, &mut rounds)?;
        let is_first_failure =
            round.verdict == Verdict::Failed && rounds.iter().all(|it| it.verdict != Verdict::Failed);
        if is_first_failure && !args.no_shrink && args.sequence.is_none() && !round.faults.is_empty() {
            find_fewest_faults(&mut grading, &chaos, seed, &mut round)?;
        }
        // Before the first fault, every seed is the same.
        let is_unconnected = |kind: &str| kind == "crashed" || (kind == "no-connection" && round.faults.is_empty());
        let does_not_start = round.violations.iter().any(|violation| is_unconnected(&violation.kind));
        rounds.push(round);
        if does_not_start {
            break;
        }
    }
    let report = Report::new("chaos", first_seed, true, verdict::shell_text(&args.command), rounds);
    let repeat = |round: &RoundReport| {
        let seed = round.name.strip_prefix("seed-").and_then(|rest| rest.split('.').next()?.parse().ok());
        let seed = seed.unwrap_or(first_seed);
        [vec!["chaos".into()], repeating(options.clone(), seed, round.shrunk.as_deref())].concat()
    };
    let seed = args.report.seed.is_none().then(|| ["--seed".into(), first_seed.to_string().into()]);
    grading.options = options.iter().cloned().chain(seed.into_iter().flatten()).collect();
    grading.end(report, repeat, None)
}

/// Runs the program until it has had every fault that applies, or does not pass. Returns the last run, and adds the
/// earlier ones to `passed`. Each has a new cluster, so a job that repeats its work makes no duplicates.
fn run_seed(
    grading: &mut Grading,
    chaos: &Chaos,
    seed: u64,
    name: &str,
    passed: &mut Vec<RoundReport>,
) -> Outcome<RoundReport> {
    let mut chaos = chaos.clone();
    let mut number = 1;
    loop {
        let name = if number == 1 { name.to_owned() } else { format!("{name}.{number}") };
        // A lost record is a fact, however busy the machine was, and a repetition might hide it.
        let grader = || Grader::chaos(&chaos, seed, wall_ms());
        let round = grading.run_fairly(&name, grader, chaos.feeds(), RoundReport::only_missed_time_limits)?;
        let round = RoundReport { name, ..round };
        grading.show(&round);
        if round.verdict != Verdict::Passed || round.remainder.is_none() {
            return Ok(round);
        }
        chaos.remainder.clone_from(&round.remainder);
        passed.push(round);
        number += 1;
    }
}

/// Runs the program again with fewer faults, and notes in `round` the fewest that cause the same kind of violation.
fn find_fewest_faults(grading: &mut Grading, chaos: &Chaos, seed: u64, round: &mut RoundReport) -> Outcome {
    let fired: Vec<ChaosFault> = round.faults.iter().filter_map(|fault| fault.name.parse().ok()).collect();
    let kind = round.violations[0].kind.clone();
    let names = |faults: &[ChaosFault]| faults.iter().map(|fault| fault.name().to_owned()).collect::<Vec<_>>();
    let describe = |faults: &[ChaosFault]| if faults.is_empty() { "no fault".into() } else { names(faults).join(", ") };
    let fails = |faults: &[ChaosFault]| {
        let fewer = Chaos { schedule: Schedule::Sequence(faults.to_vec()), ..chaos.clone() };
        let (report, _) = grading.run("shrinking", Grader::chaos(&fewer, seed, wall_ms()), chaos.feeds())?;
        let fails = report.violations.iter().any(|violation| violation.kind == kind);
        grading.say(&format!(
            "    {} with {}",
            if fails { "Fails again" } else { "Does not fail so" },
            describe(faults)
        ));
        Ok(fails)
    };
    let fewest = shrink::shrink(&fired, shrink::suspect(round), fails)?;
    round.notes.push(match fewest.len() {
        0 => "It also fails without any fault.".into(),
        all if all == fired.len() => "It was not seen to fail with fewer faults.".into(),
        _ => format!("It also fails with only: {}.", describe(&fewest)),
    });
    round.shrunk = Some(names(&fewest));
    Ok(())
}

fn typed_options() -> Vec<OsString> {
    std::env::args_os().skip(2).take_while(|word| word != "--").collect()
}

/// Returns the `options` for one run of `seed`, with exactly the faults in `sequence` if there is one. That run
/// writes no report, because it would replace the one that shows the failure.
fn repeating(options: Vec<OsString>, seed: u64, sequence: Option<&[String]>) -> Vec<OsString> {
    let mut replaced = vec!["--seed", "--runs", "--report", "--junit"];
    if sequence.is_some() {
        replaced.extend(["--for", "--fault"]);
    }
    let mut kept = Vec::new();
    let mut words = options.into_iter();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy();
        match text.split_once('=') {
            Some((name, _)) if replaced.contains(&name) => {}
            None if replaced.contains(&&*text) => _ = words.next(),
            _ => kept.push(word),
        }
    }
    kept.extend(["--seed".into(), seed.to_string().into()]);
    if let Some(faults) = sequence {
        kept.push("--sequence".into());
        kept.extend((!faults.is_empty()).then(|| faults.join(",").into()));
    }
    kept
}
