//! Records which offsets of a topic have been sent to each destination, in the metadata of committed offsets.
//!
//! A destination's ledger is one group. If a filter leaves more ranges than a [`Page`] holds, further groups follow.
//! A mark never moves between pages, so no failure between two offset commits can lose one.

use std::ops::Range;

use lab_client::tool::admin::{Destination, OFFSETS_BY_NAME, Transport, with_group_coordinator};
use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    describe_groups::DescribeGroupsRequest,
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
    offset_fetch::OffsetFetchRequest,
};

use super::{
    GROUP_PREFIX, PATIENCE,
    lock::call,
    page::{Mark, Page},
};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::{
        admin::{Connections, Target, kafka_error, permissions::denies_read},
        records::offsets::{self, Leaders, Which},
    },
};

/// The most groups of one ledger. An offset that fits on none of their pages is recorded as doubtful.
const MAX_GROUPS: usize = 32;
/// The last version of OffsetCommit with a retention time. Without one, a ledger would expire after
/// `offsets.retention.minutes`, which dead letters often outlive. Deleting the topic also deletes its ledgers.
const COMMIT_VERSION: i16 = 4;
const RETENTION_MS: i64 = 10 * 365 * 86_400_000;
/// The last version of DescribeGroups that reports the authorized operations of a group which does not exist.
const DESCRIBE_VERSION: i16 = 5;

/// A record's partition and offset.
pub(super) type Place = (i32, i64);

/// A record's status in the ledger.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Marked(Mark),
    /// No run has recorded it. The ledger was begun at this Unix time, or does not exist yet.
    Unmarked(Option<i64>),
    /// The ledger cannot be used, or a run ended before it knew the record's outcome.
    Unknown,
}

pub(super) struct Ledgers {
    cluster: Connections,
    topic: String,
    topic_id: String,
    /// The offsets that each partition of the topic has, as far as they are known.
    logs: SortedMap<i32, Range<i64>>,
    began_ms: i64,
    by_destination: SortedMap<String, Ledger>,
}

#[derive(Default)]
struct Ledger {
    /// The time at which it was begun, unless that was by this run.
    since_ms: Option<i64>,
    /// The pages of each group, by partition.
    groups: Vec<SortedMap<i32, Page>>,
    /// The pages that this run has last committed.
    saved: SortedMap<usize, SortedMap<i32, Page>>,
    /// The reason why it cannot be read or written.
    problem: Option<String>,
}

impl Ledgers {
    pub(super) fn new(target: &Target, name: &str, began_ms: i64) -> Outcome<Self> {
        let mut cluster = Connections::new(target).with_timeout(PATIENCE);
        let topic = offsets::topic(&mut cluster, name)?;
        let bounds = Leaders::of([&topic]).offsets(&mut cluster, [Which::Start, Which::End]);
        let logs =
            bounds.into_iter().filter_map(|(it, found)| found.ok().map(|[start, end]| (it.partition, start..end)));

        Ok(Self {
            cluster,
            topic: name.into(),
            topic_id: topic.topic_id.to_string(),
            logs: logs.collect(),
            began_ms,
            by_destination: SortedMap::new(),
        })
    }

    pub(super) fn standing(&mut self, destination: &str, (partition, offset): Place) -> Standing {
        let ledger = self.open(destination);
        let pages = || ledger.groups.iter().filter_map(|pages| pages.get(&partition));
        match [Mark::Sent, Mark::Changed].into_iter().find(|mark| pages().any(|page| page.has(*mark, offset))) {
            Some(mark) => Standing::Marked(mark),
            None if ledger.problem.is_some() || pages().any(|it| it.doubtful.contains(&offset)) => Standing::Unknown,
            None => Standing::Unmarked(ledger.since_ms),
        }
    }

    /// Returns the reason why a ledger that has been opened cannot be used.
    pub(super) fn problem(&self) -> Option<String> {
        self.by_destination.values().find_map(|ledger| ledger.problem.clone())
    }

    pub(super) fn is_writable(&mut self, destination: &str) -> bool {
        self.open(destination).problem.is_none()
    }

    pub(super) fn mark(&mut self, destination: &str, (partition, offset): Place, mark: Mark) {
        let blank = self.blank_page(destination);
        let groups = &mut self.open(destination).groups;
        if groups.iter().filter_map(|pages| pages.get(&partition)).any(|page| page.has(mark, offset)) {
            return;
        }

        for index in 0..MAX_GROUPS {
            let is_added = page_in(groups, index, partition, &blank).add(mark, offset);
            if is_added {
                return;
            }
        }
        page_in(groups, 0, partition, &blank).doubt(offset);
    }

    /// Records that the outcome of sending the record at a place is unknown.
    pub(super) fn doubt(&mut self, destination: &str, (partition, offset): Place) {
        let blank = self.blank_page(destination);
        page_in(&mut self.open(destination).groups, 0, partition, &blank).doubt(offset);
    }

    /// Commits what has changed, and in addition a doubt about the records that are `in_flight`, each with its
    /// destination. The next call takes that doubt back, so it remains only if the process is killed.
    pub(super) fn save(&mut self, in_flight: &[(&str, Place)]) -> Outcome {
        for (destination, ledger) in self.by_destination.iter_mut().filter(|(_, it)| it.problem.is_none()) {
            let blank = Page::new(&self.topic_id, ledger.since_ms.unwrap_or(self.began_ms));
            let places = in_flight.iter().filter(|(name, _)| *name == destination.as_str()).map(|(_, place)| *place);
            for (partition, _) in places.clone() {
                page_in(&mut ledger.groups, 0, partition, &blank);
            }

            // The first group has the doubt, which must stay until the marks in the others are stored.
            for (index, pages) in ledger.groups.iter().enumerate().rev() {
                let mut pages = pages.clone();
                for (partition, offset) in places.clone().filter(|_| index == 0) {
                    pages.get_mut(&partition).expect("it has just been added").doubt(offset);
                }
                if ledger.saved.get(&index) != Some(&pages) {
                    let group = group_name(&self.topic, destination, index);
                    commit(&mut self.cluster, &group, &self.topic, &pages)
                        .doing(|| "cannot record what is sent".into())?;
                    ledger.saved.insert(index, pages);
                }
            }
        }
        Ok(())
    }

    fn blank_page(&mut self, destination: &str) -> Page {
        let since_ms = self.open(destination).since_ms;
        Page::new(&self.topic_id, since_ms.unwrap_or(self.began_ms))
    }

    fn open(&mut self, destination: &str) -> &mut Ledger {
        if !self.by_destination.contains_key(destination) {
            let mut ledger = Ledger::default();
            if let Err(failure) = self.read(destination, &mut ledger) {
                ledger.problem = Some(failure.cause().into());
            }
            self.by_destination.insert(destination.into(), ledger);
        }
        self.by_destination.get_mut(destination).expect("it has been inserted")
    }

    /// Fills `ledger` with what can be read. Fails if that is not all, or if the login may not add to it.
    fn read(&mut self, destination: &str, ledger: &mut Ledger) -> Outcome {
        for index in 0..MAX_GROUPS {
            let mut pages = fetch(&mut self.cluster, &group_name(&self.topic, destination, index), &self.topic)?;
            // Other pages are left over from a deleted topic, or from a ledger whose first group was deleted.
            pages.retain(|_, it| it.topic_id == self.topic_id && ledger.since_ms.is_none_or(|ms| ms == it.since_ms));
            let Some(since_ms) = pages.values().map(|page| page.since_ms).min() else { break };

            for (partition, page) in pages.iter_mut() {
                page.keep(self.logs.get(partition).unwrap_or(&(0..i64::MAX)));
            }
            ledger.since_ms = Some(since_ms);
            ledger.groups.push(pages);
        }

        let group = group_name(&self.topic, destination, 0);
        let request = DescribeGroupsRequest { groups: vec![group.clone()], include_authorized_operations: true };
        let described = call(&mut self.cluster, &group, DESCRIBE_VERSION, &request, |response| {
            response.groups.first().map_or(0, |group| group.error_code)
        })?;
        if described.groups.iter().any(|it| denies_read(it.authorized_operations)) {
            return Err(Failure::new(format!("the login lacks the Read permission on the group {group}")));
        }
        Ok(())
    }
}

fn group_name(topic: &str, destination: &str, index: usize) -> String {
    match index {
        0 => format!("{GROUP_PREFIX}{topic}:{destination}"),
        _ => format!("{GROUP_PREFIX}{topic}:{destination}:{}", index + 1),
    }
}

/// Returns the page of `partition` in the group at `index`, and adds either if it is missing.
fn page_in<'a>(groups: &'a mut Vec<SortedMap<i32, Page>>, index: usize, partition: i32, blank: &Page) -> &'a mut Page {
    groups.resize_with(groups.len().max(index + 1), SortedMap::new);
    groups[index].entry(partition).or_insert_with(|| blank.clone())
}

fn fetch(cluster: &mut Connections, group: &str, topic: &str) -> Outcome<SortedMap<i32, Page>> {
    let response = with_group_coordinator(cluster, group, |cluster, coordinator| {
        let request = |version| OffsetFetchRequest::for_group(version, group);
        cluster.request_with(
            OFFSETS_BY_NAME,
            "listConsumerGroupOffsets",
            Destination::Broker(coordinator),
            request,
            |it| it.groups.first().map_or(it.error_code, |group| group.error_code),
        )
    });
    let found = response?.into_group();
    let partitions = found.topics.iter().filter(|it| it.name == topic).flat_map(|it| &it.partitions);
    let mut codes = partitions.clone().map(|it| it.error_code).chain([found.error_code]);
    if let Some(code) = codes.find(|code| *code != 0) {
        return Err(kafka_error(&format!("cannot read the offsets of the group {group}"), code, None));
    }

    let mut pages = SortedMap::new();
    for partition in partitions.filter(|it| it.committed_offset >= 0) {
        // A reset of the group's offsets removes their metadata.
        let page = partition.metadata.as_deref().and_then(Page::parse).ok_or_else(|| {
            Failure::new(format!("another program has changed the offsets of the group {group}, which can be deleted"))
        })?;
        pages.insert(partition.partition_index, page);
    }
    Ok(pages)
}

fn commit(cluster: &mut Connections, group: &str, topic: &str, pages: &SortedMap<i32, Page>) -> Outcome {
    let partition = |(partition, page): (&i32, &Page)| OffsetCommitRequestPartition {
        partition_index: *partition,
        committed_offset: page.end(),
        committed_metadata: Some(page.to_string()),
        ..Default::default()
    };
    let partitions = pages.iter().map(partition).collect();
    let request = OffsetCommitRequest {
        group_id: group.into(),
        retention_time_ms: RETENTION_MS,
        topics: vec![OffsetCommitRequestTopic { name: topic.into(), partitions, ..Default::default() }],
        ..Default::default()
    };

    call(cluster, group, COMMIT_VERSION, &request, |response| {
        let mut codes = response.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code);
        codes.find(|code| *code != 0).unwrap_or(0)
    })?;
    Ok(())
}
