//! `break`: finds the fewest faults that lose, duplicate, reorder or block a record under the settings in some files.

mod cluster;
mod output;

use std::{
    io::{IsTerminal, Read},
    path::{Path, PathBuf},
};

use clap::{Args, ValueEnum};
use lab_break::{MAX_FAULTS, Report};
use lab_settings::{File, Key, MAX_BYTES, MAX_FILES, Origin, Setting, Value, Word};
use serde_json::json;

use self::output::Input;
use super::{Bootstrap, print};
use crate::base::{
    failure::{Failure, Outcome},
    text::decode,
};

#[derive(Debug, Args)]
pub(super) struct BreakArgs {
    /// Files with the settings of a producer, a consumer, a topic or brokers, or - for standard input. A later file overrides an
    /// earlier one
    #[arg(value_name = "FILE", required_unless_present = "topic")]
    files: Vec<PathBuf>,
    /// Try sequences of up to this many faults
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_FAULTS)))]
    faults: u32,
    /// When the consumer's code commits its offsets [default: as its settings say, or else after]
    #[arg(long, value_name = "WHEN")]
    commit: Option<Commit>,
    /// Also read this topic's settings and replicas from a cluster, which is not changed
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

/// Exits with 0 if nothing is found, with 1 if something is, and with 2 if there is no verdict.
pub(super) fn run(args: &BreakArgs) -> Outcome {
    let (input, report) = search(args).map_err(|failure| {
        if args.json {
            print::json(&json!({ "verdict": "bad-input", "error": failure.one_line() }));
        }
        failure.with_code(2)
    })?;

    if args.json {
        print::json(&output::json(&input, &report));
    } else {
        output::text(&input, &report).iter().for_each(|line| print::line(line));
    }
    if report.findings.is_empty() { Ok(()) } else { Err(Failure::exit(1)) }
}

fn search(args: &BreakArgs) -> Outcome<(Input, Report)> {
    let input = read(args)?;

    let is_watched = std::io::stderr().is_terminal();
    let mut show_progress = |report: &Report| {
        if is_watched {
            eprint!("\r{} of {} plans, {} runs ", report.plans_run, report.plans, report.runs);
        }
    };
    let report = lab_break::search(&input.reading.settings, args.faults, &mut show_progress);

    if is_watched {
        eprint!("\r\x1b[K");
    }
    Ok((input, report.map_err(Failure::new)?))
}

fn read(args: &BreakArgs) -> Outcome<Input> {
    if args.files.len() > MAX_FILES {
        return Err(Failure::new(format!("there are more than {MAX_FILES} files"))
            .next("Name only those with Kafka's settings."));
    }
    let names = Vec::from_iter(args.files.iter().map(|path| path.display().to_string()));
    let texts = args.files.iter().map(|path| read_file(path)).collect::<Outcome<Vec<_>>>()?;
    let files = Vec::from_iter(names.iter().zip(&texts).map(|(name, text)| File { name, text }));

    let mut overrides = match &args.topic {
        Some(topic) => cluster::settings(&args.cluster.target()?, topic)?,
        None if args.cluster.bootstrap.is_some() || args.cluster.dir.is_some() => {
            return Err(Failure::new("a cluster is read only for one of its topics").next("Add --topic NAME."));
        }
        None => Vec::new(),
    };
    overrides.extend(args.commit.map(|commit| {
        let word = match commit {
            Commit::After => Word::After,
            Commit::Before => Word::Before,
            Commit::Auto => Word::Auto,
            Commit::Background => Word::Background,
        };
        Setting { key: Key::Commit, value: Value::Word(word), origin: Origin::Chosen }
    }));

    let reading = lab_settings::read(&files, &overrides).map_err(|error| {
        let place = error.place.map(|(file, line)| format!("{}:{line}: ", names[file]));
        Failure::new(format!("{}{error}", place.unwrap_or_default()))
    })?;
    Ok(Input { names, reading })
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
