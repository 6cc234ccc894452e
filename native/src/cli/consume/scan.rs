//! `consume` with the browser's scan, for the options that a consumer cannot serve.

use std::{io::ErrorKind, sync::atomic::AtomicUsize, thread};

use indicatif::{ProgressBar, ProgressStyle};
use lab_browse::{
    Filter,
    records::{Cursor, held_back_note},
};
use lab_client::tool::Stream;
use lab_runtime::command::OffsetReset;

use super::{
    ConsumeArgs, Output,
    position::{self, End, Span},
    print, require,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    cli::stdio,
    client::{
        admin::{Connections, Target},
        clients::block_on,
        records::{
            Decoder, Query, Start, lines,
            offsets::{self, Leaders, Which},
            only_latest, stream,
        },
    },
};

const WRITE_BYTES: usize = 64 << 10;

pub(super) fn run(args: &ConsumeArgs, span: Span, target: &Target, filter: &Filter, decoder: &Decoder) -> Outcome {
    let named: Vec<i32> = args.from_offsets.iter().chain(&args.until_offsets).flatten().map(|it| it.0).collect();
    if !named.is_empty() {
        require(target, &args.topic, &named)?;
    }

    let mut cluster = Connections::new(target).reporting(print::note);
    let from = match (&args.from_offsets, span.start, span.reset()) {
        (Some(cursor), ..) => Start::Cursor(cursor.clone()),
        (None, Some(position::Start::BeforeEnd(count)), _) => {
            let end = if args.is_read_committed() { Which::LastStable } else { Which::End };
            let first = |[start, end]: [i64; 2]| (end - count).max(start);
            Start::Cursor(look_up(&mut cluster, args, [Which::Start, end], first)?)
        }
        (None, _, OffsetReset::Offset(offset)) => Start::Offset(offset),
        (None, _, OffsetReset::Timestamp(time)) => Start::Time(time),
        (None, _, OffsetReset::Latest) => Start::End,
        (None, ..) => Start::Offset(0),
    };
    let until = span.end.map(|end| offsets_at(&mut cluster, args, end)).transpose()?;
    let mut query = Query {
        topic: args.topic.to_string(),
        partitions: args.partition.clone(),
        from,
        until: until.or_else(|| args.until_offsets.clone()),
        filter: filter.clone(),
        is_backward: args.last.is_some(),
        skips_markers: !args.transactions,
        is_read_committed: args.is_read_committed(),
        latest: None,
    };
    if args.latest_per_key {
        query = with_latest_keys(&mut cluster, query)?;
    }
    // A reader such as `head` may leave while no record matches.
    let reader_left = thread::spawn(|| {
        block_on(async {
            stdio::closed().await;
            Ok(())
        })
    });
    let output = Output::of(args);
    let (mut pending, mut written) = (output.format.map(lines::heading).unwrap_or_default().to_vec(), Ok(()));
    let write = |pending: &mut Vec<u8>| stdio::write(Stream::Stdout, &std::mem::take(pending), &AtomicUsize::new(0));
    let mut unprintable = None;
    let follows = !args.exit && query.until.is_none();
    let result = stream(&mut cluster, query, decoder, args.last.or(args.count), follows, &mut |record| {
        if let Some(record) = record {
            match output.line(record, filter) {
                Ok(line) => pending.extend(line),
                Err(why) => {
                    let place = format!("{}-{} offset {}", args.topic, record.partition, record.offset);
                    unprintable = Some(Failure::new(format!("cannot read {place}: {why}")));
                    return false;
                }
            }
        }
        if record.is_none() || pending.len() >= WRITE_BYTES {
            written = write(&mut pending);
        }
        // A search with an end prints the other matches first. One without an end could never report the doubt.
        let is_in_doubt = follows && record.is_none() && output.check_tested(decoder).is_err();
        written.is_ok() && !reader_left.is_finished() && !is_in_doubt
    });
    let result = unprintable.map_or(result, Err).and(output.check_tested(decoder)).and(output.check_complete());
    match written.and_then(|()| write(&mut pending)) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => result,
        written => result.and(written.doing(|| "cannot write to standard output".into())),
    }
}

/// Returns the offset of each partition's first record at or after `end`, or else its present end.
fn offsets_at(cluster: &mut Connections, args: &ConsumeArgs, end: End) -> Outcome<Cursor> {
    match end {
        End::Present => look_up(cluster, args, [Which::End], |[end]| end),
        End::Offset(offset) => look_up(cluster, args, [Which::End], |[end]| end.min(offset)),
        // The end is read first, so that a record which arrives meanwhile cannot be taken for one before the time.
        End::Time(time) => {
            look_up(cluster, args, [Which::End, Which::Time(time)], |[end, at]| if at < 0 { end } else { at })
        }
    }
}

/// Returns a position for each selected partition, which `choose` computes from the offsets in `which`.
fn look_up<const N: usize>(
    cluster: &mut Connections,
    args: &ConsumeArgs,
    which: [Which; N],
    choose: impl Fn([i64; N]) -> i64,
) -> Outcome<Cursor> {
    let mut topic = offsets::topic(cluster, &args.topic)?;
    topic.partitions.retain(|it| args.partition.is_empty() || args.partition.contains(&it.partition_index));

    let mut cursor = Cursor::new();
    for (name, offsets) in Leaders::of([&topic]).offsets(cluster, which) {
        cursor.push((name.partition, choose(offsets.doing(|| format!("cannot find the position in {name}"))?)));
    }
    Ok(cursor)
}

fn with_latest_keys(cluster: &mut Connections, query: Query) -> Outcome<Query> {
    let style = ProgressStyle::with_template("{bar:40} {pos}/{len} records indexed").expect("a fixed template");
    let bar = ProgressBar::new(0).with_style(style);
    let query = only_latest(cluster, query, &mut |read, left| {
        bar.set_length(read + left);
        bar.set_position(read);
        true
    });
    bar.finish_and_clear();
    let query = query?.expect("nothing cancels it");
    query.latest.iter().filter_map(|latest| held_back_note(latest.held_back)).for_each(|note| print::note(&note));
    Ok(query)
}
