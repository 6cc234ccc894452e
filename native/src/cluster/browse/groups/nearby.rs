//! Reads the records around a group's offset.

use std::time::{Duration, Instant};

use lab_browse::{
    groups::Evidence,
    records::{MAX_RECORDS, Page, ReadRecords, Record, Seek},
};

use crate::{
    base::failure::{Failure, Outcome},
    cluster::browse::{Session, records},
};

/// The number of records before a group's offset with which the waiting ones are compared.
const EARLIER_RECORDS: usize = 20;
const TIME_LIMIT: Duration = Duration::from_secs(3);

/// Examines the records of a partition around the offset `from`. It reads as many as one `poll` returns by default.
pub(super) fn evidence(session: &mut Session, topic: &str, partition: i32, from: i64) -> Outcome<Evidence> {
    let earlier = request(topic, partition, Seek::Before(vec![(partition, from)]), EARLIER_RECORDS);
    let mut all = read_until(session, earlier, |records| !records.is_empty())?;
    all.reverse();
    let waiting = read(session, request(topic, partition, Seek::Offset(from), MAX_RECORDS))?;
    all.extend(waiting.records);
    Ok(Evidence::of(&all, from, waiting.later.first().map_or(from, |(_, until)| *until)))
}

pub(super) fn request(topic: &str, partition: i32, seek: Seek, limit: usize) -> ReadRecords {
    ReadRecords { topic: topic.into(), partition: Some(partition), seek, limit, ..ReadRecords::default() }
}

/// Reads pages until the records are enough or the log ends. It fails rather than return fewer.
pub(super) fn read_until(
    session: &mut Session,
    mut request: ReadRecords,
    are_enough: impl Fn(&[Record]) -> bool,
) -> Outcome<Vec<Record>> {
    let began = Instant::now();
    let mut all = Vec::new();
    while began.elapsed() < TIME_LIMIT {
        let page = read(session, request.clone())?;
        let next = page.next(&request.seek);
        all.extend(page.records);
        match next {
            Some(seek) if !are_enough(&all) => request.seek = seek,
            Some(_) | None => return Ok(all),
        }
    }
    Err(Failure::new(format!("the records of {} could not be read within {} s", request.topic, TIME_LIMIT.as_secs())))
}

fn read(session: &mut Session, request: ReadRecords) -> Outcome<Page> {
    let mut page = records::read(session, request)?;
    page.problems.pop().map_or(Ok(page), |problem| Err(Failure::new(problem)))
}
