//! Runs a scan to its end, oldest record first, for an export or for `consume`.

use std::{
    sync::Arc,
    thread::sleep,
    time::{Duration, Instant},
};

use super::{Decoder, Entry, Latest, Query, Record, Scan, Start, Step};
use crate::{base::failure::Outcome, client::admin::Connections};

/// The time for which a partition is retried before the stream fails.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// The interval at which the stream lets its caller cancel, and looks for new records.
const TICK: Duration = Duration::from_millis(200);

/// Passes the matching records to `sink` until it returns `false`. It also gets `None` regularly, so that it can flush
/// or cancel. A backward query selects the last `limit` records, and a forward one the first. With `follows`, the
/// stream then waits for new records. It fails rather than leave out a partition.
pub(crate) fn stream(
    cluster: &mut Connections,
    mut query: Query,
    decoder: &Decoder,
    limit: Option<u64>,
    follows: bool,
    sink: &mut dyn FnMut(Option<&Record<'_>>) -> bool,
) -> Outcome {
    let follows = follows && query.until.is_none();
    let first_offset = if let Start::Offset(offset) = query.from { offset } else { 0 };
    let mut left = limit.unwrap_or(u64::MAX);
    if query.is_backward && limit.is_some() {
        // This scan only finds the start, so that no more records are in memory than in any other.
        let mut scan = Scan::start(cluster, &query, decoder, left, PATIENCE)?;
        if !run(&mut scan, &mut |entry| entry.is_some() || sink(None))? {
            return Ok(());
        }
        let (from, until) = (scan.earlier().0, scan.later().0);
        (query.from, query.until, left) = (Start::Cursor(from), Some(until), u64::MAX);
    }
    query.is_backward = false;
    loop {
        let mut scan = Scan::start(cluster, &query, decoder, left, PATIENCE)?;
        let goes_on = run(&mut scan, &mut |entry| sink(entry.map(|entry| entry.record(decoder)).as_ref()))?;
        left = scan.limit;
        if !goes_on || !follows || left == 0 || !sink(None) {
            return Ok(());
        }
        let cursor = scan.later().0.into_iter().map(|(partition, offset)| (partition, offset.max(first_offset)));
        (query.from, query.until) = (Start::Cursor(cursor.collect()), None);
        sleep(TICK);
    }
}

/// Reads all keys, and returns `query` for only the last record of each. `on_progress` gets the numbers of offsets that have
/// been read and that are left, and the result is `None` if it cancels.
pub(crate) fn only_latest(
    cluster: &mut Connections,
    query: Query,
    on_progress: &mut dyn FnMut(u64, u64) -> bool,
) -> Outcome<Option<Query>> {
    let mut latest = Latest::default();
    // On a busy topic, each step finds new records, but catches up with them.
    while let Some((read, left)) = latest.extend(cluster, &query, PATIENCE, Instant::now() + 5 * TICK)? {
        if !on_progress(read, left) {
            return Ok(None);
        }
    }
    Ok(Some(query.only_latest(Arc::new(latest))))
}

/// Returns whether the scan reached its end.
fn run(scan: &mut Scan<'_>, sink: &mut dyn FnMut(Option<&Entry>) -> bool) -> Outcome<bool> {
    let mut until = Instant::now() + TICK;
    loop {
        let step = scan.next(until)?;
        if let Some((_, failure)) = scan.problems.pop() {
            return Err(failure);
        }
        match step {
            Step::Match(entry) if sink(Some(&entry)) => {}
            Step::Paused if sink(None) => until = Instant::now() + TICK,
            step => return Ok(matches!(step, Step::End)),
        }
    }
}
