//! Decides whether a stored record is sent again, and with which topic, partition, contents and headers.

use std::{
    collections::HashSet,
    time::{Duration, Instant},
};

use bytes::Bytes;
use lab_browse::{
    Filter,
    dead_letter::DeadLetter,
    records::Cursor,
    resend::{Choice, Contents, Preview, Resend, Treatment},
};
use lab_client::client::Record as NewRecord;

use super::{
    PATIENCE,
    destination::{Destination, Destinations},
    later::{Found, Hasher, Later, Lookup},
    ledger::{Ledgers, Standing},
    originals::{self, Original, Originals},
    page::Mark,
};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Connections, Target},
        records::{Decoder, Query, Record, Scan, Start, Step, offsets, user_clock},
    },
};

/// The number of a topic's newest records among which an earlier run's are looked for. A compacted topic has no limit.
const SEARCH_DEPTH: i64 = 1_000_000;

/// The least time for which the selected records are surveyed before a pause.
const SURVEY_SLICE: Duration = Duration::from_millis(200);

/// The hash of an original record's position and contents.
pub(super) type Identity = [u64; 2];

/// The reason why a record is not sent.
pub(super) enum Unsent {
    /// A clause about the record, and the choice that would let it pass.
    Obstacle(String, Option<Choice>),
    /// An earlier dead letter stands for the same original, which is in this topic.
    Repeated(Identity, String),
    /// The user has chosen to leave out what was sent, and this topic has an equal record that no ledger explains.
    Presumed(String),
    /// The user has chosen to leave such a record out.
    Skipped,
    /// The time is up, and the record must be routed again.
    Paused,
    /// This error ends the preview or the run.
    Failed(Failure),
}

impl From<&str> for Unsent {
    fn from(reason: &str) -> Self {
        reason.to_owned().into()
    }
}

impl From<String> for Unsent {
    fn from(reason: String) -> Self {
        Self::Obstacle(reason, None)
    }
}

impl From<Failure> for Unsent {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// The selected records, and the time at which routing one of them pauses.
#[derive(Clone, Copy)]
pub(super) struct Pass<'a> {
    pub(super) query: &'a Query,
    pub(super) decoder: &'a Decoder,
    pub(super) until: Instant,
}

pub(super) struct Routed {
    pub(super) record: NewRecord,
    /// Set for a dead letter that goes back, and that names its original's position.
    pub(super) identity: Option<Identity>,
    destination: Destination,
    /// Set for a dead letter that goes to its original topic.
    origin: Option<DeadLetter>,
    /// The timestamp of the original record, or else that of the stored one.
    pub(super) created_ms: i64,
    pub(super) original_producer_id: Option<i64>,
    pub(super) mark: Mark,
}

impl Routed {
    /// Returns the offset of the original record, if it is still in the partition to which the record goes.
    pub(super) fn original_offset(&self, facts: &Preview) -> Option<i64> {
        self.named_offset().filter(|_| facts.compared > 0)
    }

    fn named_offset(&self) -> Option<i64> {
        self.origin.as_ref().filter(|it| it.partition == self.record.partition)?.offset
    }

    /// Returns the search for the record in its partition, unless the producer chooses that.
    pub(super) fn lookup(&self, facts: &Preview) -> Option<Lookup<'_>> {
        let Self { record, destination, .. } = self;
        Some(Lookup {
            topic: &record.topic,
            partition: record.partition?,
            from: self.original_offset(facts).unwrap_or(0),
            depth: if self.may_replace() { i64::MAX } else { SEARCH_DEPTH / destination.partitions as i64 },
            contents: [record.key.as_deref(), record.value.as_deref()],
        })
    }

    fn may_replace(&self) -> bool {
        self.destination.may_replace(&self.record)
    }
}

/// The original record of a dead letter.
struct Followed {
    record: NewRecord,
    original_producer_id: Option<i64>,
    mark: Mark,
}

/// The progress of collecting the keys of the selected records.
enum Survey {
    NotBegun,
    At(Cursor),
    Done,
}

pub(super) struct Router {
    pub(super) request: Resend,
    target: Target,
    cluster: Connections,
    source_partitions: usize,
    pub(super) destinations: Destinations,
    originals: Originals,
    pub(super) later: Later,
    survey: Survey,
    pub(super) ledgers: Ledgers,
    seen: HashSet<Identity>,
    hasher: Hasher,
}

impl Router {
    pub(super) fn new(target: &Target, request: &Resend) -> Outcome<Self> {
        let mut cluster = Connections::new(target);
        let mut destinations = Destinations::default();
        if let Some(topic) = &request.to {
            destinations.find(&mut cluster, topic)?.map_err(Failure::usage)?;
        }

        let began_ms = request.began.as_ref().map_or_else(|| user_clock().now_ms, |(at_ms, _)| *at_ms);
        let mut later = Later::default();
        later.began_ms = began_ms;
        Ok(Self {
            request: request.clone(),
            target: target.clone(),
            source_partitions: offsets::topic(&mut cluster, &request.topic)?.partitions.len(),
            cluster,
            destinations,
            originals: Originals::default(),
            later,
            survey: Survey::NotBegun,
            ledgers: Ledgers::new(target, &request.topic, began_ms)?,
            seen: HashSet::new(),
            hasher: Hasher::default(),
        })
    }

    /// Returns what to send for a selected record, and adds to `facts` what a preview reports of it.
    pub(super) fn route(&mut self, stored: &Record<'_>, facts: &mut Preview, pass: Pass<'_>) -> Result<Routed, Unsent> {
        let routed = match self.compose(stored, &pass.query.filter, facts) {
            // Its original may have expired since it was sent.
            Err(Unsent::Obstacle(..)) if self.skips_as_sent(stored) => return Err(Unsent::Skipped),
            routed => routed?,
        };
        if let Some(identity) = routed.identity.filter(|it| self.seen.contains(it)) {
            return Err(Unsent::Repeated(identity, routed.record.topic));
        }

        if self.request.doubles_topic() && routed.origin.is_none() {
            treat(
                self.request.if_sent,
                Choice::Sent,
                "it is already in that topic, which would then have every record twice".into(),
            )?;
        }
        let repeat = self.check_repeat(&routed, stored, facts, pass);
        if matches!(repeat, Err(Unsent::Skipped | Unsent::Presumed(_))) {
            // Another letter of the same original must not go in its place.
            self.seen.extend(routed.identity);
        }
        repeat?;
        if routed.record.key.is_some() && (routed.identity.is_some() || routed.may_replace()) {
            self.check_later(&routed, facts, pass)?;
        }

        self.seen.extend(routed.identity);
        Ok(routed)
    }

    /// Notes a record that an earlier part of the run has dealt with.
    pub(super) fn recall(&mut self, stored: &Record<'_>, filter: &Filter) -> Outcome {
        match self.compose(stored, filter, &mut Preview::default()) {
            Ok(routed) => self.seen.extend(routed.identity),
            Err(Unsent::Failed(failure)) => return Err(failure),
            Err(_) => {}
        }
        Ok(())
    }

    /// Makes the next dead letters be compared with what their compacted topics have received meanwhile.
    pub(super) fn refresh(&mut self) {
        if self.seen.is_empty() || !matches!(self.survey, Survey::Done) {
            return;
        }
        for (name, _) in self.destinations.usable().filter(|(_, it)| it.may_be_compacted()) {
            self.later.expire(name);
        }
    }

    /// Looks for a record in its destination.
    pub(super) fn search(&mut self, routed: &Routed, lookup: Lookup<'_>, pass: Pass<'_>) -> Result<Found, Unsent> {
        // A copy to a new topic needs no survey.
        if routed.identity.is_none() && matches!(self.survey, Survey::NotBegun) {
            let found = self.later.find(&mut self.cluster, &Lookup { depth: 0, ..lookup }, pass.until)?;
            if found.is_blank {
                return Ok(found);
            }
        }

        self.survey(pass)?;
        self.later.find(&mut self.cluster, &lookup, pass.until)
    }

    /// Reads the selected records ahead, so that one search of a destination serves all of them.
    fn survey(&mut self, pass: Pass<'_>) -> Result<(), Unsent> {
        let query = match &self.survey {
            Survey::NotBegun => pass.query.clone(),
            Survey::At(cursor) => Query { from: Start::Cursor(cursor.clone()), ..pass.query.clone() },
            Survey::Done => return Ok(()),
        };
        let mut cluster = Connections::new(&self.target);
        let mut scan = Scan::start(&mut cluster, &query, pass.decoder, u64::MAX, PATIENCE)?;

        let until = pass.until.max(Instant::now() + SURVEY_SLICE);
        while let Step::Match(entry) = scan.next(until)? {
            match self.compose(&entry.record(pass.decoder), &query.filter, &mut Preview::default()) {
                Ok(Routed { record, .. }) => self.later.want([record.key.as_deref(), record.value.as_deref()]),
                Err(failed @ Unsent::Failed(_)) => return Err(failed),
                Err(_) => {}
            }
            if Instant::now() >= until {
                break;
            }
        }
        if let Some((_, failure)) = scan.problems.pop() {
            return Err(failure.into());
        }

        if scan.remaining() > 0 {
            self.survey = Survey::At(scan.later().0);
            return Err(Unsent::Paused);
        }
        self.survey = Survey::Done;
        Ok(())
    }

    /// Whether the user has chosen to leave out what was sent, and the ledger has `stored`.
    fn skips_as_sent(&mut self, stored: &Record<'_>) -> bool {
        let topic = self.request.to.clone().or_else(|| Some(stored.dead_letter()?.topic));
        let is_usable = |topic: &String| self.destinations.usable().any(|(name, _)| name == topic);
        let Some(topic) = topic.filter(is_usable).filter(|_| self.request.if_sent == Some(Treatment::Skip)) else {
            return false;
        };
        matches!(self.ledgers.standing(&topic, (stored.partition, stored.offset)), Standing::Marked(_))
    }

    fn compose(&mut self, stored: &Record<'_>, filter: &Filter, facts: &mut Preview) -> Result<Routed, Unsent> {
        // A scan also returns the records that it could not test.
        if stored.problem.is_some() {
            return Err("its batch is corrupt".into());
        }
        stored.test(filter).map_err(|why| format!("the filter cannot tell whether it matches: {why}"))?;

        let letter = stored.dead_letter();
        let topic = self.request.to.clone().or_else(|| Some(letter.as_ref()?.topic.clone()));
        let topic = topic.ok_or("no header names its original topic")?;
        let destination = self.destinations.find(&mut self.cluster, &topic)??;

        // A dead letter that is parked in another topic stays as it is.
        let followed = match letter.as_ref().filter(|it| it.topic == topic || self.request.if_different.is_some()) {
            Some(letter) => self.follow(letter, stored, facts)?,
            None => Followed { record: copy(stored)?, original_producer_id: None, mark: Mark::Sent },
        };
        let Followed { mut record, original_producer_id, mark } = followed;
        let origin = letter.filter(|letter| letter.topic == topic);
        facts.returning += u64::from(origin.is_some());
        if let Some(origin) = origin.as_ref().filter(|_| !self.request.keeps_headers) {
            record.headers.retain(|(name, _)| !origin.has_added(name));
            facts.stripped += 1;
        }

        let created_ms = record.timestamp.unwrap_or(-1);
        // Retention could delete a record with an old timestamp before it is processed.
        record.timestamp.take_if(|time| !self.request.keeps_timestamps || *time < 0);
        record.topic = topic;
        record.partition = self.partition(&record, stored.partition, origin.as_ref(), destination)?;
        destination.check(&record.topic, &record)?;

        // The contents count, because a topic that was created again has used its offsets twice.
        let position = origin.as_ref().and_then(|it| it.partition.zip(it.offset));
        let identity = position.map(|position| self.hasher.hash((&record.topic, position, &record.key, &record.value)));
        Ok(Routed { record, identity, destination, origin, created_ms, original_producer_id, mark })
    }

    /// Returns the record that the dead letter `stored` stands for, with the headers that describe its failure.
    fn follow(&mut self, letter: &DeadLetter, stored: &Record<'_>, facts: &mut Preview) -> Result<Followed, Unsent> {
        let decoder = Decoder::default();
        let entry = match self.originals.find(&mut self.cluster, letter)? {
            Original::Found(entry) => Some(entry),
            Original::Denied if self.request.if_different.is_none() => {
                let reason =
                    format!("it may differ from its original record, and the login may not read {}", letter.topic);
                return Err(Unsent::Obstacle(reason, Some(Choice::Contents)));
            }
            Original::Missing | Original::Denied => None,
        };
        let found = entry.map(|entry| entry.record(&decoder)).filter(|it| it.problem.is_none());
        let differing = found.as_ref().filter(|it| originals::contents(it) != originals::contents(stored));
        let is_equal = differing.is_none();

        let chosen = originals::choose(stored, found.as_ref(), self.request.if_different);
        let is_plausible = found.as_ref().is_some_and(|it| originals::is_plausible(stored, it));
        let original_producer_id = entry.filter(|_| is_plausible).map(|entry| entry.batch.producer_id);
        facts.compared += u64::from(is_plausible);
        facts.uncompared += u64::from(found.is_none());
        let needs_choice = chosen.is_err() || self.request.if_different.is_some();
        facts.difference = differing.filter(|_| needs_choice).map(|it| originals::difference(stored, it));
        let is_restored = chosen? == Contents::Original;
        let Some(found) = found.filter(|_| is_equal || is_restored) else {
            let mark = if is_equal { Mark::Sent } else { Mark::Changed };
            return Ok(Followed { record: copy(stored)?, original_producer_id, mark });
        };

        // The other headers of a changed letter, such as Spring's `__TypeId__`, describe the changed bytes.
        let mut record = copy(&found)?;
        let mut added = copy(stored)?.headers;
        record.headers.retain(|(name, _)| !letter.has_added(name));
        added.retain(|(name, _)| letter.has_added(name) || is_equal && record.headers.iter().all(|it| it.0 != *name));
        record.headers.extend(added);
        facts.restored += u64::from(is_restored);
        Ok(Followed { record, original_producer_id, mark: Mark::Sent })
    }

    fn partition(
        &self,
        record: &NewRecord,
        number: i32,
        origin: Option<&DeadLetter>,
        destination: Destination,
    ) -> Result<Option<i32>, Unsent> {
        let of_key = destination.partition_of_key(record);
        if self.request.by_key {
            return Ok(of_key);
        }
        if let Some(origin) = origin {
            return Ok(Some(origin.partition.ok_or("no header names its original partition")?));
        }

        let count = destination.partitions;
        let splits_key = count != self.source_partitions && of_key.is_some_and(|it| it != number);
        if splits_key && (number as usize) < count && !self.request.keeps_partitions {
            let reason = format!(
                "{} has {count} partitions instead of {}, so its key belongs to another one",
                record.topic, self.source_partitions
            );
            return Err(Unsent::Obstacle(reason, Some(Choice::Partition)));
        }
        Ok(Some(number))
    }

    /// Compares a record with the later ones of its key in its destination.
    fn check_later(&mut self, routed: &Routed, facts: &mut Preview, pass: Pass<'_>) -> Result<(), Unsent> {
        let Routed { record, destination, created_ms, .. } = routed;
        let Some(lookup) = routed.lookup(facts) else { return Ok(()) };
        let Resend { if_superseded, keeps_partitions, .. } = self.request;
        let topic = &record.topic;
        let found = self.search(routed, lookup, pass)?;

        // Offsets order the records of one partition exactly. Elsewhere there are only timestamps.
        let is_key_newer = match routed.original_offset(facts) {
            Some(offset) => found.key.offset > offset,
            // If the original is gone, so is every older record of its key, and a new topic may have lower offsets.
            None if routed.named_offset().is_some() => found.key.timestamp >= 0,
            None if routed.origin.is_some() && found.copy.offset >= 0 => found.key.timestamp >= 0,
            None => found.key.timestamp > *created_ms,
        };
        let is_superseded = is_key_newer && found.key.offset > found.copy.offset;
        if routed.may_replace() {
            destination.check_replacement(topic, &found, is_superseded, if_superseded)?;
        } else if is_superseded && if_superseded == Some(Treatment::Skip) {
            return Err(Unsent::Skipped);
        }
        facts.overtaken += u64::from(is_superseded);

        // Adding partitions moves keys. A hash alone does not show that, because clients have different partitioners.
        if let Some(partition) =
            destination.partition_of_key(record).filter(|it| *it != lookup.partition && !keeps_partitions)
        {
            let there = self.search(routed, Lookup { partition, from: 0, ..lookup }, pass)?;
            if there.is_unreadable || there.key.timestamp > found.key.timestamp.max(*created_ms) {
                let has = if there.is_unreadable { "may have" } else { "has since" };
                let reason = format!("its key {has} moved to another partition of {topic}");
                return Err(Unsent::Obstacle(reason, Some(Choice::Partition)));
            }
        }
        Ok(())
    }
}

/// Applies what the user has `chosen` for records of which `reason` holds.
pub(super) fn treat(chosen: Option<Treatment>, choice: Choice, reason: String) -> Result<(), Unsent> {
    match chosen {
        Some(Treatment::Send) => Ok(()),
        Some(Treatment::Skip) => Err(Unsent::Skipped),
        None => Err(Unsent::Obstacle(reason, Some(choice))),
    }
}

/// Returns a record with the same key, value, headers and timestamp.
fn copy(stored: &Record<'_>) -> Result<NewRecord, String> {
    let header = |(name, value): (&[u8], Option<&[u8]>)| match str::from_utf8(name) {
        Ok(name) => Ok((name.to_owned(), value.map(Bytes::copy_from_slice))),
        Err(_) => Err("the name of a header is not UTF-8, so a producer cannot write it".to_owned()),
    };
    Ok(NewRecord {
        key: stored.key.bytes.map(Bytes::copy_from_slice),
        value: stored.value.bytes.map(Bytes::copy_from_slice),
        headers: stored.headers().map(header).collect::<Result<_, _>>()?,
        timestamp: Some(stored.timestamp),
        ..NewRecord::default()
    })
}
