//! Exactly once from topic to topic (KIP-98, KIP-447): of each record that an application has read in a transaction there is one result
//! that counts, and its group's offsets say the same as those results. What the application did outside of Kafka is nobody's promise.

use std::collections::{BTreeMap, BTreeSet};

use super::{Findings, committed::Committed, groups::Groups, reads::Reads, shared_map::SharedMap};
use lab_client::client::source_of;
use lab_common::id::TopicPartition;
use lab_protocol::wire::batch::{Batch, EndMarker};
use lab_server::broker::Broker;

/// A record that an application made of another.
#[derive(Clone, Debug)]
pub(super) struct Output {
    group: String,
    input: TopicPartition,
    offset: i64,
    /// Its own offset.
    at: i64,
}

/// Of one partition: what applications have written there in transactions.
#[derive(Clone, Debug, Default)]
pub(super) struct Outputs {
    /// By producer id.
    open: BTreeMap<i64, Vec<Output>>,
    /// Whose transactions have ended, and whether they count, since they were last asked for.
    ended: Vec<(Output, bool)>,
}

impl Outputs {
    pub(super) fn committed(&mut self, batch: &Batch) {
        let header = &batch.header;
        if header.is_control() {
            let Some(marker) = EndMarker::read(header, &batch.records_bytes()) else { return };
            let outputs = self.open.remove(&marker.producer_id).into_iter().flatten();
            self.ended.extend(outputs.map(|output| (output, marker.committed)));
        } else if header.is_transactional() {
            let outputs = batch.records().flatten().filter_map(|record| {
                let headers: Vec<_> = record.headers.into_iter().map(|header| (header.key, header.value)).collect();
                let (group, input, offset) = source_of(&headers)?;
                Some(Output { group, input, offset, at: record.offset })
            });
            let outputs: Vec<Output> = outputs.collect();
            if !outputs.is_empty() {
                self.open.entry(header.producer_id).or_default().extend(outputs);
            }
        }
    }

    pub(super) fn take_ended(&mut self) -> Vec<(Output, bool)> {
        std::mem::take(&mut self.ended)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct ExactlyOnce {
    /// By group and input: which of its records have a result that counts, and where that is.
    done: BTreeMap<(String, TopicPartition), SharedMap<i64, (TopicPartition, i64)>>,
    /// The first record that the application has ever worked on.
    first: BTreeMap<(String, TopicPartition), i64>,
    /// Topics that were deleted: others may have their names.
    deleted: BTreeSet<String>,
    /// Groups whose offsets an administrator may have deleted, so that they process records again.
    rewound: BTreeSet<String>,
}

impl ExactlyOnce {
    pub(super) fn ended(&mut self, partition: &TopicPartition, output: Output, counts: bool, found: &mut Findings) {
        let Output { group, input, offset, at } = output;
        let of = (group, input);
        let first = self.first.entry(of.clone()).or_insert(offset);
        *first = offset.min(*first);
        if !counts {
            found.came_by("an application whose transaction was aborted");
            return;
        }
        let before = self.done.entry(of.clone()).or_default().insert(offset, (partition.clone(), at));
        let is_promised = !self.deleted.contains(&of.1.topic)
            && !self.deleted.contains(&partition.topic)
            && !self.rewound.contains(&of.0);
        if let Some((where_, before)) = before.filter(|_| is_promised) {
            let (group, input) = of;
            let detail =
                format!("{group} has done offset {offset} of {input} at {where_} {before} and {partition} {at}");
            found.add("each record has one result", detail);
        }
    }

    pub(super) fn deleted(&mut self, topic: &str) {
        self.deleted.insert(topic.to_owned());
    }

    pub(super) fn rewound(&mut self, group: &str) {
        self.rewound.insert(group.to_owned());
    }

    /// In a cluster at rest: what a group has committed is what has a result.
    pub(super) fn at_rest(
        &self,
        broker: &Broker,
        committed: &Committed,
        groups: &Groups,
        reads: &Reads,
        found: &mut Findings,
    ) {
        for (_, context) in broker.groups().contexts().filter(|(_, context)| context.is_active()) {
            for ((group, input), first) in &self.first {
                let offsets = context.shard.offsets();
                let reached = offsets.of(group, true).find(|(partition, _)| *partition == input);
                let Some((_, reached)) = reached else { continue };
                if groups.may_go_back(group, input) || self.deleted.contains(&input.topic) {
                    continue;
                }
                let results = self.done.get(&(group.clone(), input.clone()));
                let has_result = |offset: i64| results.is_some_and(|results| results.get(offset).is_some());
                let mut next = committed.next_to_read(input, reads.first_kept(input).max(*first), true);
                while next < reached.offset && has_result(next) {
                    next = committed.next_to_read(input, next + 1, true);
                }
                if next < reached.offset {
                    let detail = format!("{group} has committed {} in {input}, and {next} has none", reached.offset);
                    found.add("what an application has read has a result", detail);
                }
                let beyond = results.and_then(|results| results.since(reached.offset).next());
                if let Some((offset, _)) = beyond {
                    let detail = format!("{group} has committed {} in {input}, and {offset} has one", reached.offset);
                    found.add("what has a result was read by the application", detail);
                }
            }
        }
    }
}
