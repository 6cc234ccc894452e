//! Reads the records that the table shows: one page, or the live end of a topic.

use std::{cell::RefCell, rc::Rc};

use lab_browse::{
    Filter,
    formats::Formats,
    records::{Cursor, Page, ReadRecords, Record, Seek, State},
    time::{self, Clock},
};
use yew::prelude::*;

use super::{
    api::{self, NO_RESPONSE, Problem},
    hooks::{RETRY_MS, TYPING_MS, Task, rest, sleep},
};

/// The number of records in the table.
pub(crate) const PAGE_RECORDS: usize = 50;
/// The pause between two updates of a live list.
const TAIL_MS: u32 = 400;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    #[default]
    Live,
    Oldest,
    Offset,
    Time,
}

/// The values of the table's controls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Reading {
    pub mode: Mode,
    /// The offset or time as it was typed.
    pub position: String,
    pub partition: Option<i32>,
    pub filter: String,
    pub formats: Formats,
    pub latest_per_key: bool,
    /// A counter whose change reads the same records again.
    pub refreshes: u32,
    /// The page that Earlier or Later has led to.
    pub page: Option<Seek>,
    /// Whether the last change was a key press, which more may follow.
    pub is_typing: bool,
}

impl Reading {
    /// Returns the first call to make, or the mistake in a field.
    pub(crate) fn request(&self, topic: &str, clock: &Clock) -> Result<ReadRecords, String> {
        let filter =
            Filter::parse(&self.filter, clock).map_err(|error| format!("The filter is not valid: {error}."))?;
        let seek = match (&self.page, self.mode) {
            (Some(page), _) => page.clone(),
            (None, Mode::Live) => Seek::Newest,
            (None, Mode::Oldest) => Seek::Oldest,
            (None, Mode::Offset) => {
                let offset = self.position.trim().replace(',', "").parse().ok().filter(|offset| *offset >= 0);
                Seek::Offset(offset.ok_or("Type an offset: a whole number from 0.")?)
            }
            (None, Mode::Time) => Seek::Time(clock.parse(&self.position).filter(|ms| *ms >= 0).ok_or_else(|| {
                time::seconds_error(&self.position).unwrap_or_else(|| format!("Type {}.", time::FORMS))
            })?),
        };
        Ok(ReadRecords {
            topic: topic.into(),
            partition: self.partition,
            seek,
            filter: filter.absolute_text(),
            limit: PAGE_RECORDS,
            formats: self.formats.clone(),
            latest_per_key: self.latest_per_key,
            ..ReadRecords::default()
        })
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Progress {
    #[default]
    Scanning,
    Cancelled,
    Finished,
}

/// The result of a scan so far.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Listing {
    /// The call that began the scan.
    pub request: Rc<ReadRecords>,
    /// At most [`PAGE_RECORDS`] records, in the direction of the scan.
    pub rows: Vec<Rc<Record>>,
    pub progress: Progress,
    /// The position before the rows, which is empty until the first response.
    pub earlier: Cursor,
    pub later: Cursor,
    pub has_earlier: bool,
    pub has_later: bool,
    pub scanned: u64,
    pub matched: u64,
    /// The number of offsets that the scan has not reached.
    pub remaining: u64,
    /// The number of offsets that arrived faster than a live list could examine them.
    pub skipped: u64,
    /// See [`Page::indexing`].
    pub indexing: Option<(u64, u64)>,
    /// The failure of the last call, or the partitions that it could not read.
    pub problem: Option<Problem>,
}

impl Listing {
    /// Whether the list follows the end of the topic. That of the latest records does not, because a new record also
    /// replaces a row that may be on any page.
    pub(crate) fn is_live(&self) -> bool {
        self.request.seek == Seek::Newest && !self.request.latest_per_key
    }

    /// Adds a response of the scan that fills the page.
    fn add_scanned(&mut self, page: Page) {
        self.indexing = page.indexing;
        if page.indexing.is_some() {
            return;
        }
        let (is_first, is_backward) = (self.earlier.is_empty(), self.request.seek.is_backward());
        if is_first || is_backward {
            (self.earlier, self.has_earlier) = (page.earlier.clone(), page.has_earlier);
        }
        if is_first || !is_backward {
            (self.later, self.has_later) = (page.later.clone(), page.has_later);
        }
        self.remaining = page.remaining;
        self.insert(self.rows.len(), page);
    }

    /// Adds the records that have arrived at the end of the topic.
    fn add_new(&mut self, page: Page) {
        let ends_sooner =
            |(partition, end): &(i32, i64)| offset_in(&self.later, *partition).is_some_and(|it| *end < it);
        // The rows no longer adjoin the new records if there are more than fit, or if the topic was created again.
        if page.records.len() >= PAGE_RECORDS || page.later.iter().any(ends_sooner) {
            (self.rows, self.earlier, self.has_earlier) = (Vec::new(), page.earlier.clone(), page.has_earlier);
            self.progress = Progress::Finished;
        }
        self.later.clone_from(&page.later);
        self.skipped += page.remaining;
        self.insert(0, page);
    }

    fn insert(&mut self, at: usize, page: Page) {
        self.scanned += page.scanned;
        self.matched += page.records.len() as u64;
        self.problem =
            (!page.problems.is_empty()).then(|| page.problems[..page.problems.len().min(3)].join("\n").into());
        self.rows.splice(at..at, page.records.into_iter().map(Rc::new));
        for dropped in self.rows.split_off(self.rows.len().min(PAGE_RECORDS)) {
            self.has_earlier = true;
            match self.earlier.iter_mut().find(|(partition, _)| *partition == dropped.partition) {
                Some((_, offset)) => *offset = (*offset).max(dropped.offset + 1),
                None => self.earlier.push((dropped.partition, dropped.offset + 1)),
            }
        }
    }
}

pub(crate) fn offset_in(cursor: &Cursor, partition: i32) -> Option<i64> {
    cursor.iter().find(|(it, _)| *it == partition).map(|(_, offset)| *offset)
}

/// A listing that tasks change, and whose component then renders again.
#[derive(Clone)]
struct Shared(Rc<RefCell<Rc<Listing>>>, UseForceUpdateHandle);

impl Shared {
    fn get(&self) -> Rc<Listing> {
        self.0.borrow().clone()
    }

    fn change(&self, change: impl FnOnce(&mut Listing)) {
        let mut listing = Listing::clone(&self.get());
        change(&mut listing);
        if listing != *self.get() {
            self.set(listing);
        }
    }

    fn set(&self, listing: Listing) {
        self.0.replace(Rc::new(listing));
        self.1.force_update();
    }
}

#[derive(PartialEq)]
pub(crate) struct Scan {
    pub listing: Rc<Listing>,
    /// The mistake in a field, because of which `listing` is still the result of the last valid values.
    pub mistake: Option<String>,
    /// Cancels the scan, or resumes it.
    pub toggle: Callback<()>,
}

/// A hook that reads the records that `reading` selects.
#[hook]
pub(crate) fn use_scan(topic: &str, reading: &Reading, clock: Clock) -> Scan {
    let shared = Shared(use_mut_ref(Rc::default), use_force_update());
    let request = use_memo((topic.to_owned(), reading.clone(), clock.is_local), |(topic, it, _)| {
        it.request(topic, &clock).map(Rc::new)
    });
    let valid = use_mut_ref(|| None);
    if let Ok(request) = &*request {
        valid.replace(Some(Rc::clone(request)));
    }
    let (tasks, delay_ms) = (shared.clone(), if reading.is_typing { TYPING_MS } else { 0 });
    use_effect_with((valid.borrow().clone(), reading.refreshes), move |(request, _)| {
        let task = request.clone().map(|request| Task::spawn(read(request, delay_ms, tasks)));
        move || drop(task)
    });
    let listing = shared.get();
    let toggle = Callback::from(move |()| {
        shared.change(|listing| match listing.progress {
            Progress::Scanning => listing.progress = Progress::Cancelled,
            Progress::Cancelled => listing.progress = Progress::Scanning,
            Progress::Finished => {}
        });
    });
    Scan { listing, mistake: (*request).clone().err(), toggle }
}

/// Fills the page. A live list also follows the end of the topic meanwhile, because a rare match may take long to find.
async fn read(request: Rc<ReadRecords>, delay_ms: u32, shared: Shared) {
    if delay_ms > 0 {
        sleep(delay_ms).await;
    }
    shared.set(Listing { request: request.clone(), ..Listing::default() });
    let (mut next, mut tail) = (Some(request.seek.clone()), None);
    let missing = || PAGE_RECORDS - shared.get().rows.len();
    while let Some(seek) = next.clone().filter(|_| missing() > 0 && shared.get().progress != Progress::Finished) {
        if shared.get().progress == Progress::Cancelled {
            sleep(100).await;
            continue;
        }
        match api::call(&ReadRecords { seek: seek.clone(), limit: missing(), ..(*request).clone() }).await {
            Ok(_) if missing() == 0 || shared.get().progress != Progress::Scanning => {}
            Ok(page) => {
                let is_stuck = page.scanned == 0 && !page.problems.is_empty();
                next = page.next(&seek);
                shared.change(|listing| listing.add_scanned(page));
                if shared.get().is_live() {
                    tail.get_or_insert_with(|| Task::spawn(follow(shared.clone())));
                }
                if is_stuck {
                    rest(RETRY_MS).await;
                }
            }
            Err(problem) => {
                next = next.filter(|_| !(400..500).contains(&problem.status) || problem.status == api::NO_TOKEN);
                report(&shared, problem).await;
            }
        }
    }
    shared.change(|listing| listing.progress = Progress::Finished);
    std::future::pending().await
}

async fn follow(shared: Shared) {
    for round in 0..usize::MAX {
        rest(TAIL_MS).await;
        settle(&shared, round).await;
        let listing = shared.get();
        match api::call(&ReadRecords { seek: Seek::Since(listing.later.clone()), ..(*listing.request).clone() }).await {
            Ok(page) => shared.change(|listing| listing.add_new(page)),
            Err(problem) => report(&shared, problem).await,
        }
    }
}

/// Reads listed records of unfinished transactions again, to learn their outcome. Each `round` takes one partition.
async fn settle(shared: &Shared, round: usize) {
    let (listing, mut oldest) = (shared.get(), Cursor::new());
    for row in listing.rows.iter().rev().filter(|row| matches!(row.state, State::Open | State::Unstable)) {
        if offset_in(&oldest, row.partition).is_none() {
            oldest.push((row.partition, row.offset));
        }
    }
    let Some(&(partition, offset)) = oldest.get(round % oldest.len().max(1)) else { return };
    let request = ReadRecords { partition: Some(partition), seek: Seek::Offset(offset), ..(*listing.request).clone() };
    let Ok(page) = api::call(&request).await else { return };
    shared.change(|listing| {
        for record in page.records {
            if let Some(row) =
                listing.rows.iter_mut().find(|it| (it.partition, it.offset) == (partition, record.offset))
            {
                *row = Rc::new(record);
            }
        }
    });
}

async fn report(shared: &Shared, problem: Problem) {
    // The frame reports a server that does not respond.
    shared.change(|listing| listing.problem = Some(problem).filter(|problem| problem.status != NO_RESPONSE));
    rest(RETRY_MS).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn newest(offsets: std::ops::Range<i64>) -> Page {
        let (earlier, later) = (vec![(0, offsets.start)], vec![(0, offsets.end)]);
        let records = offsets.rev().map(|offset| Record { offset, ..Record::default() }).collect();
        Page { records, earlier, later, ..Page::default() }
    }

    #[test]
    fn a_live_list_is_bounded_and_pages_back_from_its_oldest_row() {
        let mut listing = Listing::default();
        listing.add_scanned(newest(0..40));
        for (arrived, oldest, count) in [(40..45, 0, 45), (45..70, 20, 50), (950..1000, 950, 50), (0..2, 0, 2)] {
            listing.add_new(newest(arrived));
            assert_eq!((listing.rows.len(), listing.rows[count - 1].offset), (count, oldest));
            assert_eq!(listing.earlier, [(0, oldest)]);
        }
    }
}
