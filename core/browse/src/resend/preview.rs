//! The call that shows what sending some records again would do.

use lab_common::text::counted;
use serde::{Deserialize, Serialize};

use super::Resend;
use crate::{
    api::call,
    records::{Cursor, held_back_note},
};

/// The most different obstacles that a preview lists.
pub(crate) const MAX_OBSTACLES: usize = 10;
const MAX_NAMED_GROUPS: usize = 20;

/// Examines the records without sending any. A call scans for a fraction of a second, and [`Preview::add`] combines the
/// responses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreviewResend(pub Resend);
call!(PreviewResend, "resend/preview", reads, Preview);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    pub routes: Routes,
    /// The reasons why selected records cannot be sent. A run starts only without any.
    pub obstacles: Vec<Obstacle>,
    /// The number of records that lose the headers which describe their failure.
    pub stripped: u64,
    /// The number of records whose contents are read from the original record.
    pub restored: u64,
    /// The number of dead letters that go to their original topic.
    pub returning: u64,
    /// The numbers of dead letters whose original record was found, and cannot be read.
    pub compared: u64,
    pub uncompared: u64,
    /// The first dead letter that needs [`Choice::Contents`].
    pub difference: Option<Difference>,
    /// The number of dead letters that are left out because an earlier one has the same original.
    pub repeated: u64,
    /// The number of records that are left out by the user's choice.
    pub skipped: u64,
    /// The number of those that are left out only because their destination has received an equal record.
    pub presumed: u64,
    /// The number of records that are sent although an earlier run has sent them.
    pub sent_before: u64,
    /// The number of records that are sent although their destination has received an equal record.
    pub lookalikes: u64,
    /// The reason why the record of earlier runs cannot be read or written.
    pub unrecorded: Option<String>,
    /// The number of records that are sent after a newer record of their key.
    pub overtaken: u64,
    /// The number of the destinations' records that have been read.
    pub searched: u64,
    /// The number of records of which neither the record of earlier runs nor the destination shows whether they were sent.
    pub unsearched: u64,
    /// Set in the last response.
    pub readers: Option<Readers>,
    /// The Unix time of the first call.
    pub began_ms: i64,
    pub scanned: u64,
    /// The number of offsets that are left.
    pub remaining: u64,
    /// The position after the examined records.
    pub next: Cursor,
    /// The number of offsets that are left out because they follow an open transaction.
    pub held_back: u64,
    pub topic_id: String,
    /// The end of the range.
    pub until: Cursor,
}

/// The destinations of some records, sorted by topic and partition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Routes(pub Vec<Route>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    pub topic: String,
    /// The partition, or `None` if the producer is free to choose.
    pub partition: Option<i32>,
    pub records: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Obstacle {
    /// A clause about each such record, such as "it names no original topic".
    pub reason: String,
    pub records: u64,
    /// The partition and offset of the first one.
    pub first: (i32, i64),
    pub choice: Option<Choice>,
}

/// A decision of the user that removes an obstacle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Choice {
    /// [`Resend::if_different`]
    Contents,
    /// [`Resend::by_key`] or [`Resend::keeps_partitions`]
    Partition,
    /// [`Resend::if_superseded`]
    Superseded,
    /// [`Resend::if_sent`]
    Sent,
}

/// Excerpts of a dead letter and of its original record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub letter: String,
    pub original: String,
}

/// The groups that have offsets in a destination.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readers {
    pub groups: Vec<String>,
    /// Whether some groups could not be looked up.
    pub is_partial: bool,
}

impl Readers {
    pub fn note(&self) -> String {
        let (named, others) = self.groups.split_at(self.groups.len().min(MAX_NAMED_GROUPS));
        let others = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        let doubt = if self.is_partial { " Some groups could not be looked up." } else { "" };
        match named {
            [] => format!("No group is known to read the destination.{doubt}"),
            _ => format!(
                "These groups will process what is sent, even if they did before: {}{others}.{doubt}",
                named.join(", ")
            ),
        }
    }
}

impl Routes {
    pub fn add(&mut self, topic: &str, partition: Option<i32>, records: u64) {
        match self.0.binary_search_by(|route| (route.topic.as_str(), route.partition).cmp(&(topic, partition))) {
            Ok(index) => self.0[index].records += records,
            Err(index) => self.0.insert(index, Route { topic: topic.into(), partition, records }),
        }
    }

    pub fn records(&self) -> u64 {
        self.0.iter().map(|route| route.records).sum()
    }
}

impl Route {
    /// Returns a name such as `orders-2`.
    pub fn name(&self) -> String {
        match self.partition {
            Some(partition) => format!("{}-{partition}", self.topic),
            None => format!("{}, any partition", self.topic),
        }
    }
}

impl Preview {
    /// Adds the preview of the records that follow.
    pub fn add(&mut self, later: Self) {
        self.scanned += later.scanned;
        self.searched = later.searched;
        self.remaining = later.remaining;
        self.next.clone_from(&later.next);
        self.held_back = self.held_back.max(later.held_back);
        self.topic_id.clone_from(&later.topic_id);
        self.until.clone_from(&later.until);
        self.began_ms = later.began_ms;
        self.readers.clone_from(&later.readers);
        self.add_records(later);
    }

    /// Adds what `later` says about its records, but not its progress.
    pub fn add_records(&mut self, later: Self) {
        for route in later.routes.0 {
            self.routes.add(&route.topic, route.partition, route.records);
        }
        for obstacle in later.obstacles {
            self.add_obstacle(obstacle);
        }
        self.stripped += later.stripped;
        self.restored += later.restored;
        self.returning += later.returning;
        self.compared += later.compared;
        self.uncompared += later.uncompared;
        self.repeated += later.repeated;
        self.skipped += later.skipped;
        self.presumed += later.presumed;
        self.sent_before += later.sent_before;
        self.lookalikes += later.lookalikes;
        self.unrecorded = self.unrecorded.take().or(later.unrecorded);
        self.overtaken += later.overtaken;
        self.unsearched += later.unsearched;
        self.difference = self.difference.take().or(later.difference);
    }

    pub fn add_obstacle(&mut self, mut obstacle: Obstacle) {
        let is_listed = self.obstacles.iter().any(|known| known.reason == obstacle.reason);
        if !is_listed && self.obstacles.len() >= MAX_OBSTACLES {
            obstacle.reason = "it has yet another problem".into();
        }
        match self.obstacles.iter_mut().find(|known| known.reason == obstacle.reason) {
            Some(known) => known.records += obstacle.records,
            None => self.obstacles.push(obstacle),
        }
    }

    /// Returns the request that continues the preview of `request`, or `None` if this one is complete.
    pub fn continuation(&self, request: &Resend) -> Option<Resend> {
        (self.remaining > 0).then(|| Resend { from: self.next.clone(), ..self.fixed(request) })
    }

    /// Returns `request` with the end that this preview found, so that a run selects the same records.
    pub fn fixed(&self, request: &Resend) -> Resend {
        let began = request.began.clone().or_else(|| Some((self.began_ms, request.from.clone())));
        Resend { began, topic_id: Some(self.topic_id.clone()), until: Some(self.until.clone()), ..request.clone() }
    }

    /// Whether records are sent that an earlier run has sent, or may have.
    pub fn may_repeat(&self) -> bool {
        self.sent_before + self.lookalikes > 0
    }

    /// Returns a sentence for each effect that the routes do not show.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::from_iter(held_back_note(self.held_back));
        for (count, noun, before, after) in [
            (self.restored, "dead letter", "For", ", the key, value and headers are read from the original record"),
            (
                self.uncompared,
                "dead letter",
                "For",
                ", the original record cannot be read, so the letter's own bytes are sent",
            ),
            (self.repeated, "dead letter", "Left out:", " with the same original as an earlier one"),
            (self.skipped, "record", "Left out:", ", superseded or sent before"),
            (self.presumed, "record", "For", " of those, the only evidence is an equal record in the destination"),
            (self.sent_before, "record", "Duplicates:", " that an earlier run has already sent"),
            (
                self.lookalikes,
                "record",
                "Possible duplicates: for",
                ", the destination has since received an equal one, perhaps from an earlier run that was not recorded",
            ),
            (self.overtaken, "record", "Out of order:", " will follow a newer record of the same key"),
            (self.unsearched, "record", "For", ", it is unknown whether an earlier run has sent the same"),
        ] {
            notes.extend((count > 0).then(|| format!("{before} {}{after}.", counted(count as i64, noun))));
        }
        notes.extend(self.unrecorded.as_ref().map(|why| format!("This run cannot be recorded: {why}.")));
        notes.extend(self.readers.as_ref().filter(|_| !self.routes.0.is_empty()).map(Readers::note));
        if self.stripped > 0 {
            notes.push("The headers that describe the failure are removed, and other headers are kept.".into());
        }
        notes
    }
}
