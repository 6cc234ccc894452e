//! The calls that read a page of records, one record, and a record's schema.

use std::{
    thread::sleep,
    time::{Duration, Instant},
};

use lab_browse::records::{FoundRecord, GetRecord, GetSchemaText, MAX_CONTENT_BYTES, Page, ReadRecords, Seek};

use super::{
    Routes, Session,
    content::{Detail, show},
    subjects,
};
use crate::{
    base::failure::{Failure, Outcome},
    client::records::{Query, Scan, Step},
};

/// The time after which a call returns what it has found.
const SLICE: Duration = Duration::from_millis(200);
/// The time for which a partition is retried before a page goes without it.
const PATIENCE: Duration = Duration::from_millis(600);
/// The number of times that a live view's call looks for new records, and the pause before each.
const LIVE_POLLS: (usize, Duration) = (4, Duration::from_millis(250));
const DEFAULT_CONTENT_BYTES: usize = 64 << 10;

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(read).call(get).call(schema_text)
}

pub(super) fn read(session: &mut Session, request: ReadRecords) -> Outcome<Page> {
    let query = Query::new(&request.topic, request.partition, &request.seek, &request.filter)?;
    if !matches!(request.seek, Seek::Since(_)) {
        return read_page(session, &request, &query);
    }
    let (mut polls, pause) = LIVE_POLLS;
    loop {
        sleep(pause);
        let page = read_page(session, &request, &query)?;
        polls -= 1;
        if polls == 0 || page.scanned > 0 || !page.problems.is_empty() {
            return Ok(page);
        }
    }
}

fn read_page(session: &mut Session, request: &ReadRecords, query: &Query) -> Outcome<Page> {
    let (decoder, command) = (session.decoder(&request.topic, request.schemas), request.command(&session.connection()));
    let expected = subjects::of_topic(session, &request.topic);
    let mut scan = Scan::start(&mut session.cluster, query, &decoder, request.limit() as u64, PATIENCE)?;
    let (mut records, until) = (Vec::new(), Instant::now() + SLICE);
    while let Step::Match(entry) = scan.next(until)? {
        records.push(show(&entry, &decoder, &expected, Detail::ROW));
    }
    let ((earlier, has_earlier), (later, has_later)) = (scan.earlier(), scan.later());
    let (scanned, remaining) = (scan.scanned(), scan.remaining());
    let problems = scan.problems.iter().map(|(_, failure)| failure.to_string()).collect();
    Ok(Page { records, scanned, remaining, earlier, later, has_earlier, has_later, problems, command })
}

pub(super) fn get(session: &mut Session, request: GetRecord) -> Outcome<FoundRecord> {
    let GetRecord { ref topic, partition, offset, max_bytes, schemas } = request;
    let mut query = Query::new(topic, Some(partition), &Seek::Offset(offset), "")?;
    query.until = Some(vec![(partition, offset.saturating_add(1))]);
    let (decoder, expected) = (session.decoder(topic, schemas), subjects::of_topic(session, topic));
    let mut scan = Scan::start(&mut session.cluster, &query, &decoder, 1, PATIENCE)?;
    let Step::Match(entry) = scan.next(Instant::now() + Duration::from_secs(60))? else {
        if let Some((_, failure)) = scan.problems.pop() {
            return Err(failure);
        }
        let why = match scan.earlier().0.first().map_or(offset, |(_, nearest)| *nearest) {
            start if start > offset => format!("it was deleted, and the log now starts at offset {start}"),
            end if end < offset || scan.later().0 == [(partition, offset)] => format!("the log ends at offset {end}"),
            _ => "compaction has removed it".into(),
        };
        return Err(Failure::usage(format!("{topic}-{partition} has no record at offset {offset}: {why}")));
    };
    let max_bytes = if max_bytes == 0 { DEFAULT_CONTENT_BYTES } else { max_bytes.min(MAX_CONTENT_BYTES) };
    let mut record = show(&entry, &decoder, &expected, Detail::whole(max_bytes));
    let schemas = [&mut record.key, &mut record.value].into_iter().filter_map(|part| part.as_mut()?.schema.as_mut());
    for schema in schemas.filter(|schema| schema.subject.is_none()) {
        schema.subject = subjects::of_id(session, topic, schema.id);
    }
    Ok(FoundRecord { record, command: request.command(&session.connection()) })
}

fn schema_text(session: &mut Session, request: GetSchemaText) -> Outcome<String> {
    Ok(session.required_registry()?.schema(request.id)?.pretty())
}
