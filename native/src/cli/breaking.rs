//! `break`: finds the fewest faults that lose, duplicate, reorder or block a record under the settings in some files.

mod cluster;
mod output;

use std::{
    io::{IsTerminal, Read},
    path::{Path, PathBuf},
    sync::atomic::{AtomicUsize, Ordering},
};

use clap::{
    Args, ValueEnum,
    builder::{PossibleValue, PossibleValuesParser, TypedValueParser},
};
use lab_break::{MAX_FAULTS, Report, Verdict};
use lab_settings::{Client, File, Key, MAX_BYTES, MAX_FILES, Options, Origin, Reading, Setting, Value, Word};
use serde_json::json;

use self::output::Checked;
use super::{Bootstrap, print};
use crate::base::{
    failure::{Failure, Outcome},
    text::decode,
};

#[derive(Debug, Args)]
pub(super) struct BreakArgs {
    /// Files with the settings of producers, consumers, topics or brokers, or - for standard input. Each of those is checked
    #[arg(value_name = "FILE", required_unless_present_any = ["topic", "client"])]
    files: Vec<PathBuf>,
    /// The library whose defaults apply to properties. Without a file, check those defaults [default: as the keys show, or else java]
    #[arg(long, value_name = "LIBRARY", value_parser = client())]
    client: Option<Client>,
    /// Check Spring Boot's files only with these active profiles [default: each profile in turn]
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    profile: Vec<String>,
    /// Accept the finding or the unchecked line with this name, such as new-group:lost. May be repeated
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = finding_name)]
    allow: Vec<String>,
    /// Try sequences of up to this many faults
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_FAULTS)))]
    faults: u32,
    /// When the consumer's code commits its offsets [default: as its settings say, or else after]
    #[arg(long, value_name = "WHEN")]
    commit: Option<Commit>,
    /// Also check this topic of a cluster, which is not changed
    #[arg(long, value_name = "NAME")]
    topic: Option<String>,
    #[command(flatten)]
    cluster: Bootstrap,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Commit {
    /// After it has processed the records
    After,
    /// Before it processes them
    Before,
    /// Automatically in poll, as Java's consumer does
    Auto,
    /// Automatically on a timer, as librdkafka does
    Background,
}

fn client() -> impl TypedValueParser<Value = Client> {
    const WRAPPERS: [&str; 5] =
        ["dotnet", "confluent-kafka-go", "confluent-kafka-python", "node-rdkafka", "rust-rdkafka"];
    let value = |client: &Client| match client {
        Client::Librdkafka => PossibleValue::new(client.name()).aliases(WRAPPERS),
        _ => PossibleValue::new(client.name()),
    };
    PossibleValuesParser::new(Client::ALL.iter().map(value)).map(|name| name.parse().unwrap_or(Client::Librdkafka))
}

fn finding_name(text: &str) -> Result<String, String> {
    let known = lab_break::is_name(text).then(|| text.into());
    known.ok_or_else(|| "expected a name that a report shows, such as new-group:lost or unchecked:acks".into())
}

/// Exits with 0 if nothing is found, with 1 if something is, with 2 for bad input, and with 3 if a line was not checked.
pub(super) fn run(args: &BreakArgs) -> Outcome {
    let checked = search(args).map_err(|failure| {
        if args.json {
            print::json(&json!({ "verdict": "bad-input", "error": failure.one_line() }));
        }
        failure.with_code(2)
    })?;

    if args.json {
        print::json(&checked.json());
    } else {
        checked.text().iter().for_each(|line| print::line(line));
    }
    match checked.verdict() {
        Verdict::NothingFound => Ok(()),
        Verdict::Found => Err(Failure::exit(1)),
        Verdict::Incomplete => Err(Failure::exit(3)),
    }
}

fn search(args: &BreakArgs) -> Outcome<Checked<'_>> {
    let names = Vec::from_iter(args.files.iter().map(|path| path.display().to_string()));
    let reading = read(args, &names)?;

    let is_watched = std::io::stderr().is_terminal();
    let mut show_progress = |report: &Report| {
        if is_watched {
            eprint!("\r{} of {} plans, {} runs ", report.plans_run, report.plans, report.runs);
        }
    };
    let report = lab_break::search(&reading.settings(), args.faults, Some(&on_all_cores), &mut show_progress);

    if is_watched {
        eprint!("\r\x1b[K");
    }
    Ok(Checked { names, reading, report: report.map_err(Failure::new)?, allowed: &args.allow })
}

fn on_all_cores(count: usize, job: &(dyn Fn(usize) + Sync)) {
    let next = AtomicUsize::new(0);
    let work = || {
        std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|index| *index < count).for_each(job)
    };
    std::thread::scope(|scope| {
        for _ in 1..count.min(std::thread::available_parallelism().map_or(1, usize::from)) {
            scope.spawn(work);
        }
        work();
    });
}

fn read(args: &BreakArgs, names: &[String]) -> Outcome<Reading> {
    if args.files.len() > MAX_FILES {
        return Err(Failure::new(format!("there are more than {MAX_FILES} files"))
            .next("Name only those with Kafka's settings."));
    }
    let texts = args.files.iter().map(|path| read_file(path)).collect::<Outcome<Vec<_>>>()?;
    let files = Vec::from_iter(names.iter().zip(&texts).map(|(name, text)| File { name, text }));

    let topic = match &args.topic {
        Some(topic) => Some(cluster::topic(&args.cluster.target()?, topic)?),
        None if args.cluster.bootstrap.is_some() || args.cluster.dir.is_some() => {
            return Err(Failure::new("a cluster is read only for one of its topics").next("Add --topic NAME."));
        }
        None => None,
    };
    let overrides = Vec::from_iter(args.commit.map(|commit| {
        let word = match commit {
            Commit::After => Word::After,
            Commit::Before => Word::Before,
            Commit::Auto => Word::Auto,
            Commit::Background => Word::Background,
        };
        Setting { key: Key::Commit, value: Value::Word(word), origin: Origin::Chosen }
    }));

    let options = Options { client: args.client, profiles: args.profile.clone(), overrides, topic };
    lab_settings::read(&files, &options).map_err(|error| {
        let place = error.place.map(|(file, line)| format!("{}:{line}: ", names[file]));
        let cause = format!("{}{error}", place.unwrap_or_default());
        match error.client {
            Some(client) => Failure::new(cause.trim_end_matches('.')).next(format!(
                "Then run `kafka-lab break --client {} FILE`, or leave out the file to check the defaults.",
                client.name()
            )),
            None => Failure::new(cause),
        }
    })
}

/// Reads only as much of a file beyond the limit as the reader needs to reject it.
fn read_file(path: &Path) -> Outcome<String> {
    let failed = |why: &dyn std::fmt::Display| Failure::new(format!("cannot read {}: {why}", path.display()));
    let source: Box<dyn Read> = match path == Path::new("-") {
        true => Box::new(std::io::stdin()),
        false => Box::new(std::fs::File::open(path).map_err(|why| failed(&why))?),
    };

    let mut bytes = Vec::new();
    // In UTF-16, the byte order mark and each ASCII character take two bytes.
    source.take(2 * (MAX_BYTES as u64 + 2)).read_to_end(&mut bytes).map_err(|why| failed(&why))?;
    // Every value that counts is ASCII, so the reader rejects one with a byte that is not text.
    Ok(decode(&bytes).unchecked())
}
