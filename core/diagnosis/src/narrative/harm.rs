//! The effect of a fault on the application, as a typed diagnosis and as a sentence.

use std::ops::RangeInclusive;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedSet,
    text::count,
    time::Time,
};
use lab_runtime::view::ClusterView;

use super::{LossCause, blockage, text::words};

const MAX_OCCURRENCES: usize = 1024;

/// The ways in which an application can be affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HarmKind {
    /// The leader lacks acknowledged records.
    Lost,
    /// Records were deleted before a consumer read them.
    Skipped,
    /// A group, or a consumer without a group, received records again.
    ReadTwice,
    /// A coordinator aborted a transaction that its application had not ended.
    Aborted,
    /// Writes cannot succeed until a fault is repaired.
    Blocked,
}

/// All occurrences of one kind of harm, in a narrative or in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Harm {
    pub kind: HarmKind,
    /// The number of records. For [`HarmKind::Blocked`], those that wait in the known producers.
    pub records: u64,
    /// Whether `records` counts offsets, of which some may hold no record.
    pub is_upper_bound: bool,
    /// The time of the latest occurrence.
    pub at: Time,
    /// The client concerned, if there is exactly one. For [`HarmKind::ReadTwice`], the one that read the records first.
    pub client: Option<NodeId>,
    /// The partition of the latest occurrence.
    pub partition: Option<TopicPartition>,
    /// The known causes of [`HarmKind::Lost`].
    pub causes: SortedSet<LossCause>,
}

impl Harm {
    /// Returns the sentence that a narrative ends with.
    pub fn text(&self, view: &ClusterView) -> String {
        let bound = if self.is_upper_bound { "up to " } else { "" };
        let records = format!("{bound}{}", count(self.records, "record"));
        let [were, them, offsets] =
            if self.records == 1 { ["was", "it", "its offset"] } else { ["were", "them", "their offsets"] };
        let has_no_group = view.consumers().any(|it| Some(it.id) == self.client && it.group_id.is_none());

        match (self.kind, self.client.map(|it| words::client(view, it))) {
            (HarmKind::Lost, _) => {
                format!("{} {were} lost{}.", count(self.records, "acknowledged record"), self.cause())
            }
            (HarmKind::Skipped, Some(name)) => {
                format!("{name} skipped {records}: retention overtook it, so it applied auto.offset.reset.")
            }
            (HarmKind::Skipped, None) => format!("Consumers skipped {records}, because retention overtook them."),
            (HarmKind::ReadTwice, Some(name)) if has_no_group => {
                format!("{records} {were} read twice: without a group, {name} has no committed offsets.")
            }
            (HarmKind::ReadTwice, Some(name)) => {
                format!("{records} {were} read twice: {name} had not committed {offsets}.")
            }
            (HarmKind::ReadTwice, None) => format!("{records} {were} read twice."),
            (HarmKind::Aborted, _) => format!("{records} {were} aborted: read_committed consumers never see {them}."),
            (HarmKind::Blocked, _) => {
                let mut all = blockage::all(view).into_iter();
                let own = all.find(|it| Some(&it.partition) == self.partition.as_ref() && it.client() == self.client);
                own.map_or_else(|| "Writes were blocked.".into(), |it| it.text(view))
            }
        }
    }

    /// Returns the words that follow "were lost".
    fn cause(&self) -> String {
        let mut names: Vec<String> = self.causes.iter().map(|it| it.name().into()).collect();
        names.dedup();
        match self.causes.iter().next() {
            None => String::new(),
            Some(only) if self.causes.len() == 1 => only.clause().into(),
            Some(_) => format!(" to {}", words::list(&names)),
        }
    }

    fn include(&mut self, earlier: &Self) {
        self.records += earlier.records;
        self.is_upper_bound |= earlier.is_upper_bound;
        self.client = self.client.filter(|_| self.client == earlier.client);
    }
}

/// The occurrences of skipped, repeated and aborted records, oldest first, each with the number of its narrative.
#[derive(Default)]
pub(super) struct HarmLog(Vec<(u64, Harm)>);

impl HarmLog {
    /// Once the log is full, an old occurrence joins a later one, so that the run's totals remain exact.
    pub(super) fn add(&mut self, narrative: u64, harm: Harm) {
        if harm.records > 0 {
            self.0.push((narrative, harm));
        }
        if self.0.len() <= MAX_OCCURRENCES {
            return;
        }

        let with_next =
            |old: usize| Some((old, (old + 1..self.0.len()).find(|it| self.0[*it].1.kind == self.0[old].1.kind)?));
        if let Some((old, next)) = (0..self.0.len()).find_map(with_next) {
            let (_, earlier) = self.0.remove(old);
            self.0[next - 1].1.include(&earlier);
        }
    }

    pub(super) fn first(&self, narrative: u64, kind: HarmKind) -> Option<Time> {
        self.0.iter().find(|(number, it)| *number == narrative && it.kind == kind).map(|(_, it)| it.at)
    }

    /// Returns one total for each kind, of one narrative or of all, with the latest last.
    pub(super) fn totals(&self, narrative: Option<u64>, period: RangeInclusive<Time>) -> Vec<Harm> {
        let mut totals: Vec<Harm> = Vec::new();
        for (_, harm) in self
            .0
            .iter()
            .rev()
            .filter(|(number, it)| narrative.is_none_or(|it| it == *number) && period.contains(&it.at))
        {
            match totals.iter_mut().find(|it| it.kind == harm.kind) {
                Some(total) => total.include(harm),
                None => totals.insert(0, harm.clone()),
            }
        }
        totals
    }
}
