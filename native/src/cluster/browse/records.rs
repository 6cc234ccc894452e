//! The calls that read a page of records, one record, and a record's schema.

use std::{
    thread::sleep,
    time::{Duration, Instant},
};

use lab_browse::{
    formats::CheckSchemaFiles,
    records::{FoundRecord, GetRecord, GetSchemaText, MAX_CONTENT_BYTES, Page, ReadRecords, Seek, held_back_note},
};

use super::{
    Routes, Session,
    content::{Detail, show},
    latest, subjects,
};
use crate::{
    base::failure::Outcome,
    client::records::{Query, Scan, Step, entry_at},
    registry::files::{Source, load},
};

/// The time after which a call returns what it has found.
const SLICE: Duration = Duration::from_millis(200);
/// The time for which a partition is retried before a page goes without it.
const PATIENCE: Duration = Duration::from_millis(600);
/// The number of times that a live view's call looks for new records, and the pause before each.
const LIVE_POLLS: (usize, Duration) = (4, Duration::from_millis(250));
const DEFAULT_CONTENT_BYTES: usize = 64 << 10;

pub(super) fn routes(routes: Routes) -> Routes {
    routes.call(read).call(get).call(schema_text).call(check_files)
}

pub(super) fn read(session: &mut Session, request: ReadRecords) -> Outcome<Page> {
    let query = Query::new(&request.topic, request.partition, &request.seek, &request.filter)?;
    if request.latest_per_key {
        let continues = matches!(request.seek, Seek::Before(_) | Seek::After(_));
        return match latest::narrow(session, query, continues, PATIENCE, Instant::now() + 2 * SLICE)? {
            Ok(query) => read_page(session, &request, &query),
            Err(progress) => Ok(Page { indexing: Some(progress), ..Page::default() }),
        };
    }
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
    let decoder = session.decoder(&request.topic, request.schemas, &request.formats)?;
    let command = request.command(&session.connection());
    let expected = subjects::of_topic(session, &request.topic);
    let mut scan = Scan::start(&mut session.cluster, query, &decoder, request.limit() as u64, PATIENCE)?;
    let (mut records, until) = (Vec::new(), Instant::now() + SLICE);
    while let Step::Match(entry) = scan.next(until)? {
        records.push(show(&entry, &decoder, &expected, Detail::ROW));
    }
    let ((earlier, has_earlier), (later, has_later)) = (scan.earlier(), scan.later());
    let (scanned, remaining) = (scan.scanned(), scan.remaining());
    let held_back = query.latest.as_ref().and_then(|latest| held_back_note(latest.held_back));
    let untested = decoder.untested().map(|cause| format!("The result may be wrong, because {cause}."));
    let problems = scan.problems.iter().map(|(_, failure)| failure.to_string());
    let problems = problems.chain(held_back).chain(untested).collect();
    Ok(Page { records, scanned, remaining, indexing: None, earlier, later, has_earlier, has_later, problems, command })
}

pub(super) fn get(session: &mut Session, request: GetRecord) -> Outcome<FoundRecord> {
    let GetRecord { ref topic, partition, offset, max_bytes, schemas, ref formats } = request;
    let decoder = session.decoder(topic, schemas, formats)?;
    let expected = subjects::of_topic(session, topic);
    let entry = entry_at(&mut session.cluster, topic, partition, offset, PATIENCE)?;
    decoder.records_arrived();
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

fn check_files(_: &mut Session, CheckSchemaFiles { files }: CheckSchemaFiles) -> Outcome<Vec<String>> {
    let name = files.first().map_or("", |file| &file.name);
    Ok(load(Source::Given(&files), name.as_ref())?.message_names())
}
