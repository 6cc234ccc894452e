//! Sends stored records again, for `resend` and the browser: first a preview of all of them, and then the run.

mod route;
mod send;

use std::time::{Duration, Instant};

use lab_browse::{
    records::Seek,
    resend::{Obstacle, Preview, Resend},
};

use self::route::Router;
pub(crate) use self::send::send;
use super::{Decoder, Query, Scan, Step, offsets};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, Target},
};

/// The time for which a partition is retried before a preview or a run fails.
const PATIENCE: Duration = Duration::from_secs(10);

/// Examines the first records of `request`, until about the time `until`.
pub(crate) fn preview(target: &Target, request: &Resend, decoder: &Decoder, until: Instant) -> Outcome<Preview> {
    let mut cluster = Connections::new(target);
    let query = query(&mut cluster, request)?;
    let mut router = Router::new(target, request)?;
    let topic_id = router.check_source()?;
    let mut scan = Scan::start(&mut cluster, &query, decoder, u64::MAX, PATIENCE)?;
    let mut preview = Preview::default();
    while let Step::Match(entry) = scan.next(until)? {
        let first = (entry.partition, entry.offset);
        if request.except.contains(entry.partition, entry.offset) {
            continue;
        }
        match router.route(&entry.record(decoder), &query.filter)? {
            Ok(routed) => {
                preview.routes.add(&routed.record.topic, routed.record.partition, 1);
                preview.returning += u64::from(routed.is_returning);
                preview.stripped += u64::from(routed.is_returning && !request.keeps_headers);
                preview.restored += u64::from(routed.is_restored);
            }
            Err(reason) => preview.add_obstacle(Obstacle { reason, records: 1, first }),
        }
        // Reading original records takes time that the scan does not know of.
        if Instant::now() >= until {
            break;
        }
    }
    if let Some((_, failure)) = scan.problems.pop() {
        return Err(failure);
    }
    let untested = decoder.untested.get();
    Ok(Preview {
        untested: untested
            .map(|(partition, offset, why)| format!("{}-{partition} offset {offset}: {why}", request.topic)),
        scanned: scan.scanned(),
        remaining: scan.remaining(),
        next: scan.later().0,
        held_back: scan.held_back(),
        topic_id,
        until: scan.ends(),
        ..preview
    })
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
