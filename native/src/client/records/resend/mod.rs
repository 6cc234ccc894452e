//! Sends stored records again, for `resend` and the browser: first a preview of all of them, and then the run.
//! An import has the same [`Safeguards`].

mod destination;
mod imported;
mod later;
mod ledger;
mod lock;
mod originals;
mod page;
mod readers;
mod repeats;
mod route;
mod send;

use std::time::{Duration, Instant};

use lab_browse::{
    records::Seek,
    resend::{Obstacle, Preview, Resend, Treatment},
};

use self::route::{Pass, Router, Unsent};
pub(crate) use self::{
    imported::{Choices, Safeguards},
    send::send,
};
use super::{Decoder, Query, Scan, Step, offsets, stream};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, Target},
};

/// The time for which a partition is retried before a preview or a run fails.
const PATIENCE: Duration = Duration::from_secs(10);

/// The beginning of the names of the groups that hold the ledgers and the locks. No topic's name has a colon.
const GROUP_PREFIX: &str = "kafka-lab-resend:";

/// The state of an unfinished preview. Without it, a continuation first reads the earlier records again.
pub(crate) struct Unfinished {
    /// The request that continues the preview.
    pub(crate) next: Resend,
    router: Router,
}

/// Examines the first records of `request`, until about the time `until`.
pub(crate) fn preview(
    target: &Target,
    request: &Resend,
    earlier: Option<Unfinished>,
    decoder: &Decoder,
    until: Instant,
) -> Outcome<(Preview, Option<Unfinished>)> {
    let mut cluster = Connections::new(target);
    let query = query(&mut cluster, request)?;
    let mut preview = Preview { topic_id: check_source(&mut cluster, request)?, ..Preview::default() };
    let mut router = earlier.map_or_else(|| router(target, request, decoder), |it| Ok(it.router))?;

    let mut scan = Scan::start(&mut cluster, &query, decoder, u64::MAX, PATIENCE)?;
    while let Step::Match(entry) = scan.next(until)? {
        let first = (entry.partition, entry.offset);
        if request.except.contains(entry.partition, entry.offset) {
            continue;
        }

        let mut facts = Preview::default();
        match router.route(&entry.record(decoder), &mut facts, Pass { query: &query, decoder, until }) {
            Ok(routed) => facts.routes.add(&routed.record.topic, routed.record.partition, 1),
            Err(Unsent::Obstacle(reason, choice)) => facts.add_obstacle(Obstacle { reason, choice, records: 1, first }),
            Err(Unsent::Repeated(..)) => facts = Preview { repeated: 1, ..Preview::default() },
            Err(Unsent::Presumed(_)) => facts = Preview { skipped: 1, presumed: 1, ..Preview::default() },
            Err(Unsent::Skipped) => facts = Preview { skipped: 1, ..Preview::default() },
            Err(Unsent::Failed(failure)) => return Err(failure),
            Err(Unsent::Paused) => {
                scan.put_back(entry);
                break;
            }
        }
        preview.add_records(facts);

        // Reading original records takes time that the scan does not know of.
        if Instant::now() >= until {
            break;
        }
    }
    if let Some((_, failure)) = scan.problems.pop() {
        return Err(failure);
    }

    // It may be one of the records that the user wants to send.
    if let Some(cause) = decoder.untested() {
        return Err(Failure::usage(format!("nothing was sent, because {cause}"))
            .next("Choose its Schema Registry or its format. The format hex tests the stored bytes."));
    }

    let topics = Vec::from_iter(router.destinations.usable().map(|(name, _)| name));
    let preview = Preview {
        scanned: scan.scanned(),
        searched: router.later.scanned,
        remaining: scan.remaining(),
        next: scan.later().0,
        held_back: scan.held_back(),
        until: scan.ends(),
        began_ms: router.later.began_ms,
        unrecorded: router.ledgers.problem(),
        readers: (scan.remaining() == 0 && !topics.is_empty()).then(|| readers::of(target, &topics)),
        ..preview
    };
    let unfinished = preview.continuation(request).map(|next| Unfinished { next, router });
    Ok((preview, unfinished))
}

/// Returns the next step for a command that has stopped at a record whose key has a newer value, or may have.
pub(crate) fn superseded_step(chosen: Option<Treatment>) -> &'static str {
    match chosen {
        None => "Keep the newer values with --if-superseded skip, or replace them with --if-superseded send.",
        // Skipping needs knowledge that is missing.
        Some(_) => "Use a login that may read the destination, select fewer records, or pass --if-superseded send.",
    }
}

/// Returns a router that knows the originals of the dead letters which precede `request` in its run.
fn router(target: &Target, request: &Resend, decoder: &Decoder) -> Outcome<Router> {
    let mut router = Router::new(target, request)?;
    let Some((_, from)) = request.began.clone().filter(|(_, from)| *from != request.from) else { return Ok(router) };

    let mut cluster = Connections::new(target);
    let query = query(&mut cluster, &Resend { from, until: Some(request.from.clone()), ..request.clone() })?;
    let mut recalled = Ok(());
    stream(&mut cluster, query.clone(), decoder, None, false, &mut |record| {
        if let Some(record) = record.filter(|it| !request.except.contains(it.partition, it.offset)) {
            recalled = router.recall(record, &query.filter);
        }
        recalled.is_ok()
    })?;
    recalled.map(|()| router)
}

/// Returns the ID of the topic that is read. Fails if that is no longer the one that was previewed.
fn check_source(cluster: &mut Connections, Resend { topic, topic_id, .. }: &Resend) -> Outcome<String> {
    let id = offsets::topic(cluster, topic)?.topic_id.to_string();
    if topic_id.as_ref().is_some_and(|previewed| *previewed != id) {
        return Err(Failure::usage(format!(
            "{topic} was deleted and created again, so its offsets hold other records"
        )));
    }
    Ok(id)
}

/// Returns the query of the committed records. An aborted dead letter stands for a failure that was rolled back.
fn query(cluster: &mut Connections, request: &Resend) -> Outcome<Query> {
    let topic = offsets::topic(cluster, &request.topic)?;
    let positions = request.from.iter().chain(request.until.iter().flatten()).map(|(partition, _)| partition);
    for partition in positions.chain(request.except.0.iter().map(|(partition, _)| partition)) {
        offsets::check_partition(&topic, *partition)?;
    }
    if let (Some(partition), Some(until)) = (request.partition, &request.until)
        && until.iter().all(|(listed, _)| *listed != partition)
    {
        return Err(Failure::usage(format!("the end offsets leave out partition {partition}, so nothing is selected")));
    }
    let query = Query::new(&request.topic, request.partition, &Seek::After(request.from.clone()), &request.filter)?;
    Ok(Query { until: request.until.clone(), skips_markers: true, is_read_committed: true, ..query })
}
