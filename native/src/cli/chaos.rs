//! `chaos`: runs any Kafka application under seeded faults.

use std::ffi::OsString;

use clap::Args;
use lab_grader::{Chaos, Grader, Identity, Report};
use lab_server::metadata::topic_name;

use super::{
    dev, duration_ms,
    verdict::{self, Grading, ReportArgs},
};
use crate::{
    base::failure::{Failure, Outcome},
    grading::wall_ms,
};

const MAX_DURATION_MS: u64 = 3_600_000;
const MAX_PARTITIONS: i32 = 100;

#[derive(Debug, Args)]
pub(super) struct ChaosArgs {
    /// How long to inject faults, not counting the time that the program takes to start
    #[arg(long = "for", default_value = "60s", value_name = "DURATION", value_parser = duration_ms)]
    duration: u64,
    /// Create a topic, with three partitions unless given. May be repeated
    #[arg(long, value_name = "NAME[:PARTITIONS]", value_parser = dev::topic)]
    topic: Vec<(String, Option<i32>)>,
    /// Feed records to this topic, and expect each once in the output. The program is then also killed and restarted
    #[arg(long, value_name = "TOPIC", requires = "output")]
    input: Option<String>,
    /// A topic that the program writes its results to, including a dead-letter topic. May be repeated
    #[arg(long, value_name = "TOPIC", requires = "input")]
    output: Vec<String>,
    /// The part that an output record has in common with its input
    #[arg(long = "match", default_value = "key", value_name = "key|header:NAME", value_parser = identity)]
    identity: Identity,
    /// Value of the input records, in which {id} stands for the record's unique key
    #[arg(long, default_value = "{id}", value_name = "TEMPLATE", conflicts_with = "observe")]
    value: String,
    /// Do not feed the input topic, but match the records that the program itself writes to it
    #[arg(long, requires = "input")]
    observe: bool,
    /// Accept duplicates, as an at-least-once application makes them
    #[arg(long)]
    allow_duplicates: bool,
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
        _ => Err("expected key or header:NAME".into()),
    }
}

impl ChaosArgs {
    fn check(&self) -> Result<(), String> {
        if !(1..=MAX_DURATION_MS).contains(&self.duration) {
            return Err("--for must be more than 0, and at most 1h".into());
        }
        for name in self.topic.iter().map(|(name, _)| name).chain(&self.input).chain(&self.output) {
            topic_name::invalid(name).map_or(Ok(()), |why| Err(format!("cannot create topic {name:?}: {why}")))?;
        }
        if let Some((name, _)) =
            self.topic.iter().find(|(_, it)| it.is_some_and(|it| !(1..=MAX_PARTITIONS).contains(&it)))
        {
            return Err(format!("topic {name} must have 1 to {MAX_PARTITIONS} partitions"));
        }
        match self.input.as_ref().filter(|input| self.output.contains(input)) {
            Some(topic) => Err(format!("{topic} cannot be both --input and --output")),
            None => Ok(()),
        }
    }
}

pub(super) fn run(args: ChaosArgs) -> Outcome {
    args.check().map_err(Failure::usage)?;
    let mut grading = Grading::begin("chaos", &args.report, &args.command)?;
    let chaos = Chaos {
        duration_ms: args.duration,
        topics: args.topic,
        input: args.input,
        outputs: args.output,
        identity: args.identity,
        value: args.value,
        observes: args.observe,
        allows_duplicates: args.allow_duplicates,
    };
    let seed = grading.seed;
    let (round, _) = grading.run("chaos", Grader::chaos(&chaos, seed, wall_ms()), false)?;
    grading.show(&round);
    let report = Report::new("chaos", seed, true, verdict::shell_text(&args.command), vec![round]);
    let mut options: Vec<OsString> = std::env::args_os().skip(2).take_while(|word| word != "--").collect();
    if args.report.seed.is_none() {
        options.extend(["--seed".into(), seed.to_string().into()]);
    }
    let options = verdict::shell_text(&options);
    grading.end(Report { options: options.clone(), ..report }, |_| format!("kafka-lab chaos {options}"), None)
}
