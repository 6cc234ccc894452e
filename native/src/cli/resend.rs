//! `resend`: sends dead letters back, or records to another topic.

use std::{
    collections::BTreeSet,
    sync::{
        Arc,
        atomic::{AtomicU8, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use indicatif::{ProgressBar, ProgressStyle};
use lab_browse::{
    Connection, Filter,
    formats::Formats,
    records::{Cursor, Schemas},
    resend::{Choice, Contents, Places, Preview, Resend, Routes, Run, RunState, Treatment},
};
use serde_json::json;

use super::{
    Bootstrap,
    consume::{cursor, filter, which_schemas},
    formats::FormatArgs,
    print,
    schemas::RegistryArgs,
    signals::Signals,
};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::Target,
        clients::block_on,
        records::{Decoder, resend},
    },
};

/// The time between two updates of the preview's progress.
const SLICE: Duration = Duration::from_millis(500);
/// The time between two lines of progress where there is no terminal, so that a log has a count even after SIGKILL.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub(super) struct ResendArgs {
    /// The topic to read, such as a dead-letter topic
    topic: String,
    /// Send the records to this topic [default: the original topic in each dead letter's headers]
    #[arg(long, value_name = "TOPIC")]
    to: Option<String>,
    /// Send only this record
    #[arg(long, value_name = "PARTITION:OFFSET", value_parser = record)]
    #[arg(conflicts_with_all = ["partition", "from_offsets", "until_offsets"])]
    record: Option<(i32, i64)>,
    /// Send only the records that match, as with `consume`
    #[arg(long, value_parser = filter)]
    filter: Option<Filter>,
    /// Read only this partition
    #[arg(long, short = 'p')]
    partition: Option<i32>,
    /// Start at these offsets. Other partitions are read from their start
    #[arg(long, value_name = "PARTITION:OFFSET,...", value_parser = cursor)]
    from_offsets: Option<Cursor>,
    /// Stop before these offsets. Other partitions are not read [default: the present end]
    #[arg(long, value_name = "PARTITION:OFFSET,...", value_parser = cursor)]
    until_offsets: Option<Cursor>,
    /// Leave out these records, such as 0:5,1:20-29
    #[arg(long, value_name = "PARTITION:OFFSETS,...", value_parser = places)]
    except: Option<Places>,
    /// Keep the headers that describe the failure when a dead letter goes back to its original topic
    #[arg(long)]
    keep_headers: bool,
    /// Choose each partition by the key's murmur2 hash, instead of keeping its number
    #[arg(long)]
    by_key: bool,
    /// Keep each partition's number, even if the key belongs to another partition
    #[arg(long, conflicts_with = "by_key")]
    keep_partitions: bool,
    /// Keep the original timestamps, as windows need. Retention counts from them too
    #[arg(long)]
    keep_timestamps: bool,
    /// What to send for a dead letter that differs from its original record [default: nothing is sent]
    #[arg(long, value_name = "WHICH", value_parser = either(Contents::NAMES, Contents::ALL))]
    if_different: Option<Contents>,
    /// What to do with a record whose key has a newer value [default: nothing is sent if the topic may be compacted]
    #[arg(long, value_name = "ACTION", value_parser = either(Treatment::NAMES, Treatment::ALL))]
    if_superseded: Option<Treatment>,
    /// What to do with a record that an earlier run has sent [default: nothing is sent]
    #[arg(long, value_name = "ACTION", value_parser = either(Treatment::NAMES, Treatment::ALL))]
    if_sent: Option<Treatment>,
    /// The beginning of the interrupted run that this one continues, as that run printed it
    #[arg(long, value_name = "TIME/OFFSETS", value_parser = beginning, hide_short_help = true)]
    began: Option<(i64, Cursor)>,
    /// Count the records and show their destinations, without sending them
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    formats: FormatArgs,
    /// The schemas with which --filter sees records, as with `consume`
    #[arg(long, value_name = "WHICH", value_parser = which_schemas)]
    schemas: Option<Schemas>,
    #[command(flatten)]
    registry: RegistryArgs,
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print the result as JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn either<T: Copy + Send + Sync + 'static>(
    names: [&'static str; 2],
    values: [T; 2],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(names).map(move |name| values[usize::from(name == names[1])])
}

fn beginning(text: &str) -> Result<(i64, Cursor), String> {
    let (time, offsets) = text.split_once('/').ok_or("expected Unix milliseconds, a slash and offsets")?;
    let from = if offsets.is_empty() { Cursor::new() } else { cursor(offsets)? };
    Ok((time.parse().map_err(|_| "expected Unix milliseconds before the slash")?, from))
}

fn record(text: &str) -> Result<(i32, i64), String> {
    match cursor(text).as_deref() {
        Ok(&[record]) => Ok(record),
        _ => Err("expected a partition and an offset, such as 0:120".into()),
    }
}

fn places(text: &str) -> Result<Places, String> {
    Places::parse(text).ok_or_else(|| "expected partitions with offsets or ranges, such as 0:5,1:20-29".into())
}

pub(super) fn run(args: &ResendArgs) -> Outcome {
    if args.formats.is_given() && args.filter.is_none() {
        return Err(Failure::usage("a format applies only to --filter, because the records keep their bytes"));
    }
    let target = args.bootstrap.target_as(lab_client::tool::ClientRole::Producer)?;
    let codecs = args.formats.codecs()?;
    let registry = if args.filter.is_some() { args.registry.client(&args.bootstrap)? } else { None };
    let connection = Connection {
        bootstrap: target.bootstrap.clone(),
        command_config: args.bootstrap.client_config()?.map(|file| file.display().to_string()),
        schema_registry_url: registry.as_ref().map(|registry| registry.url().into()),
    };
    let [key, value] = codecs.each_ref().map(|codec| codec.format.clone());
    let request = args.request(Formats { key, value });
    let decoder = Decoder::new(registry, &args.topic, request.schemas).with_codecs(codecs)?;
    let preview = preview(&target, &request, &decoder)?;
    check(args, &preview)?;
    let planned = preview.routes.records();
    if args.dry_run && args.json {
        print::json(&json!({ "dry_run": true, "records": planned, "destinations": preview.routes }));
    } else if args.dry_run {
        print_routes(&preview.routes);
        print::line(&format!("would send {planned} of {} scanned record(s)", preview.scanned));
    } else {
        let signal = catch_signals()?;
        let run = send(&target, Run::new(preview.fixed(&request), planned), &decoder, &signal);
        if run.sent_before > preview.sent_before {
            let count = run.sent_before - preview.sent_before;
            print::note(&format!("Duplicates: another run has meanwhile sent {count} of the same record(s)."));
        }
        return report(args, &run, &connection, signal.load(Ordering::Relaxed));
    }
    Ok(())
}

impl ResendArgs {
    fn request(&self, formats: Formats) -> Resend {
        let range = match self.record {
            Some((partition, offset)) => Resend::record(&self.topic, partition, offset),
            None => Resend {
                topic: self.topic.clone(),
                partition: self.partition,
                from: self.from_offsets.clone().unwrap_or_default(),
                until: self.until_offsets.clone(),
                ..Resend::default()
            },
        };
        Resend {
            except: self.except.clone().unwrap_or_default(),
            // An age must mean the same in the preview, the run and the command that continues it.
            filter: self.filter.as_ref().map(Filter::absolute_text).unwrap_or_default(),
            formats,
            schemas: self.schemas.unwrap_or(self.registry.default_schemas()),
            to: self.to.clone(),
            keeps_headers: self.keep_headers,
            by_key: self.by_key,
            keeps_partitions: self.keep_partitions,
            keeps_timestamps: self.keep_timestamps,
            if_different: self.if_different,
            if_superseded: self.if_superseded,
            if_sent: self.if_sent,
            began: self.began.clone(),
            ..range
        }
    }
}

fn progress_bar(length: u64, verb: &'static str) -> ProgressBar {
    let style = ProgressStyle::with_template("{bar:40} {pos}/{len} records {msg}").expect("a fixed template");
    ProgressBar::new(length).with_style(style).with_message(verb)
}

fn preview(target: &Target, request: &Resend, decoder: &Decoder) -> Outcome<Preview> {
    let bar = progress_bar(0, "scanned");
    let mut preview = Preview::default();
    let mut next = Some(request.clone());
    let mut earlier = None;
    while let Some(slice) = next {
        let (part, unfinished) = resend::preview(target, &slice, earlier, decoder, Instant::now() + SLICE)?;
        earlier = unfinished;
        preview.add(part);
        bar.set_message(format!("scanned, and {} of their destinations", preview.searched));
        bar.set_length(preview.scanned + preview.remaining);
        bar.set_position(preview.scanned);
        next = preview.continuation(request);
    }
    bar.finish_and_clear();
    Ok(preview)
}

/// Prints the preview's notes. Fails unless every selected record can be sent.
fn check(args: &ResendArgs, preview: &Preview) -> Outcome {
    for obstacle in &preview.obstacles {
        let (partition, offset) = obstacle.first;
        let first = format!("{}-{partition} offset {offset}", args.topic);
        print::note(&format!(
            "{} record(s) cannot be sent, the first at {first}: {}",
            obstacle.records, obstacle.reason
        ));
        if let Some(difference) = preview.difference.as_ref().filter(|_| obstacle.choice == Some(Choice::Contents)) {
            print::note(&format!("  dead letter: {}", difference.letter));
            print::note(&format!("  original:    {}", difference.original));
        }
    }
    if !preview.obstacles.is_empty() {
        preview
            .unrecorded
            .iter()
            .for_each(|why| print::note(&format!("The record of earlier runs cannot be used: {why}.")));
        let steps = BTreeSet::from_iter(preview.obstacles.iter().map(|obstacle| next_step(args, obstacle.choice)));
        return Err(Failure::new("nothing was sent").next(Vec::from_iter(steps).join(" ")));
    }

    preview.notes().iter().for_each(|note| print::note(note));
    if preview.may_repeat() && args.if_sent.is_none() {
        print::note("--if-sent skip leaves out what an earlier run has sent.");
    }
    if let Some((partition, offset)) = args.record.filter(|_| preview.scanned == 0) {
        return Err(Failure::new(format!(
            "{}-{partition} has no record at offset {offset} that a read_committed consumer gets",
            args.topic
        )));
    }
    Ok(())
}

fn next_step(args: &ResendArgs, choice: Option<Choice>) -> &'static str {
    match choice {
        Some(Choice::Superseded) => resend::superseded_step(args.if_superseded),
        // Skipping needs knowledge that is missing.
        Some(Choice::Sent) if args.if_sent.is_some() => {
            "Leave those records out with --except, or pass --if-sent send."
        }
        Some(Choice::Contents) => "Choose with --if-different original, or --if-different letter.",
        Some(Choice::Partition) => {
            "Pass --by-key for the partition that Java's producer chooses, or --keep-partitions."
        }
        Some(Choice::Sent) => "Pass --if-sent skip to send only the others, or --if-sent send to send all.",
        None => "Leave those records out with --filter or --except, or change their destination with --to or --by-key.",
    }
}

/// Returns a cell that gets the exit status of the first signal, which no longer ends the process.
fn catch_signals() -> Outcome<Arc<AtomicU8>> {
    let status = Arc::new(AtomicU8::new(0));
    let (installed, is_installed) = mpsc::channel();
    let caught = status.clone();
    thread::spawn(move || {
        block_on(async {
            let mut signals = Signals::install()?;
            let _ = installed.send(());
            caught.store(signals.next().await, Ordering::Relaxed);
            print::note("stopping after the records in flight");
            Ok(())
        })
    });
    is_installed.recv().map_err(|_| Failure::new("cannot listen for signals"))?;
    Ok(status)
}

fn send(target: &Target, run: Run, decoder: &Decoder, signal: &AtomicU8) -> Run {
    let bar = progress_bar(run.planned, "sent");
    let mut logged_at = Instant::now();
    let mut was_waiting = false;
    let run = resend::send(target, run, decoder, &mut |run| {
        bar.set_position(run.sent.records());
        let begins_to_wait = run.is_waiting && !was_waiting;
        was_waiting = run.is_waiting;
        if begins_to_wait || bar.is_hidden() && logged_at.elapsed() >= LOG_INTERVAL {
            print::note(&run.summary());
            logged_at = Instant::now();
        }
        signal.load(Ordering::Relaxed) == 0
    });
    bar.finish_and_clear();
    run
}

fn report(args: &ResendArgs, run: &Run, connection: &Connection, signal_status: u8) -> Outcome {
    let rest = run.rest.as_ref().map(|rest| rest.command(connection));
    if args.json {
        print::json(&json!({
            "dry_run": false, "planned": run.planned, "records": run.sent.records(), "destinations": run.sent,
            "unconfirmed": run.unconfirmed, "rest": rest,
        }));
    } else {
        print_routes(&run.sent);
        print::line(&run.summary());
    }
    let failure = match &run.state {
        RunState::Failed(why) => Failure::new(why.clone()),
        RunState::Stopped => Failure::new("interrupted").with_code(signal_status),
        RunState::Finished if run.sent.records() < run.planned => {
            return Err(Failure::new(
                "records were deleted, superseded or sent by another run between the preview and their turn",
            ));
        }
        RunState::Running | RunState::Finished => return Ok(()),
    };
    Err(failure.next(format!("To send the rest: {}", rest.unwrap_or_default())))
}

fn print_routes(routes: &Routes) {
    if !routes.0.is_empty() {
        let rows = Vec::from_iter(routes.0.iter().map(|route| vec![route.name(), route.records.to_string()]));
        print::table(&["DESTINATION", "RECORDS"], &rows);
    }
}
