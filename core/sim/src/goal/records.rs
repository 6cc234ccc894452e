//! Tracks records from producer to log to consumer, based on facts.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{ClusterView, ConsumerView, GroupView, PartitionView, ProcessState};

use super::{Evidence, Fact, Value, paths};

/// A record that the applications in a consumer group either processed more than once or skipped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessingAnomaly {
    pub partition: TopicPartition,
    pub offset: i64,
    pub group: String,
    /// True if the record was processed more than once. False if it was skipped: its offset was committed, but it was
    /// never processed.
    pub is_done_again: bool,
}

impl Evidence {
    /// Returns the records that any consumer group has processed more than once, or has skipped by committing past them
    /// without processing them. Only events since the lesson began are considered.
    pub fn processing_anomalies(&self) -> Vec<ProcessingAnomaly> {
        let mut mishaps = Vec::new();
        for group in self.view.groups() {
            let again = redelivered(&self.view, &group.id, self).into_iter().map(|place| (place, true));
            let places = again.chain(skipped(&self.view, &group, self).into_iter().map(|place| (place, false)));
            mishaps.extend(places.filter_map(|((topic, partition, offset), is_done_again)| {
                let partition = TopicPartition::new(topic, partition? as i32);
                Some(ProcessingAnomaly { partition, offset: offset?, group: group.id.clone(), is_done_again })
            }));
        }
        mishaps
    }
}

/// The named arguments (`topic`, `key`, `acks`) with which a goal function such as `lost` selects records. A field that
/// is `None` matches every record.
#[derive(Default)]
pub(super) struct Filter {
    pub topic: Option<Value>,
    pub key: Option<Value>,
    pub acks: Option<Value>,
}

impl Filter {
    fn matches(&self, fact: &Fact) -> bool {
        let fits = |wanted: &Option<Value>, field| wanted.as_ref().is_none_or(|value| fact.field(field) == *value);
        fits(&self.topic, "topic") && fits(&self.key, "key")
    }
}

/// Counts the acknowledged records that are missing from their partition's current leader. A record is identified by
/// offset and leader epoch, since two logs that agree on those agree on all earlier records (KIP-101). Partitions
/// without a leader are skipped.
pub(super) fn lost(evidence: &Evidence, filter: &Filter) -> i64 {
    let mut lost = 0;
    for ack in evidence.facts.iter().filter(|f| f.name == "ProduceAck" && filter.matches(f)) {
        let any = Value::from("any");
        if filter.acks.as_ref().is_some_and(|acks| *acks != any && *acks != ack.field("acks")) {
            continue;
        }
        let (Some(first), Some(count)) = (ack.field("offset").as_int(), ack.field("records").as_int()) else {
            continue;
        };
        let (Value::Text(topic), Some(partition)) = (ack.field("topic"), ack.field("partition").as_int()) else {
            continue;
        };
        let Some(p) = paths::partition(&evidence.view, &topic, partition) else { continue };
        let Some(leader) = paths::leader(&evidence.view, &p) else { continue };
        if evidence.view.node(NodeId(p.leader)).is_some_and(|n| n.process == ProcessState::Down) {
            continue;
        }
        let epoch_at = |offset: i64| {
            let begun = leader.epochs.iter().filter(|(_, start)| *start <= offset);
            begun.map(|(epoch, _)| i64::from(*epoch)).next_back()
        };
        for offset in first.max(leader.log_start_offset)..first.saturating_add(count.clamp(0, 100_000)) {
            let replaced =
                ack.field("epoch").as_int().is_some_and(|epoch| epoch_at(offset).is_some_and(|e| e != epoch));
            lost += i64::from(offset >= leader.log_end_offset || replaced);
        }
    }
    lost
}

/// Counts the duplicate records in `topic`, which indicate missing idempotence (KIP-98). A duplicate has the same key,
/// value and producer id as an earlier record in its partition. Only each log's latest records are compared, because
/// the cluster view holds no others.
pub(super) fn dup(evidence: &Evidence, topic: &str) -> i64 {
    let of_topic = evidence.view.headline().into_iter().map(|h| h.partition).filter(|p| p.name.topic == topic);
    let in_partition = |p: PartitionView| {
        let leader = paths::leader(&evidence.view, &p);
        let mut seen = BTreeSet::new();
        let tail = leader.map(|leader| leader.tail.iter()).into_iter().flatten();
        tail.filter(|r| !seen.insert((&r.key, &r.value, r.producer_id))).count() as i64
    };
    of_topic.map(in_partition).sum()
}

/// Whether any consumer received two records in the reverse of the order in which they were sent. Only records that
/// match the topic and key in `filter` count.
pub(super) fn order_inverted(evidence: &Evidence, filter: &Filter) -> bool {
    let sent = sending_order(evidence);
    let mut newest: BTreeMap<String, usize> = BTreeMap::new();
    for read in evidence.facts.iter().filter(|f| f.name == "Delivered" && filter.matches(f)) {
        let Some(order) = sent.get(&record_location(read)) else { continue };
        let newest = newest.entry(read.field("reader").to_string()).or_default();
        if order < newest {
            return true;
        }
        *newest = *order;
    }
    false
}

/// Returns the number of distinct partitions to which producers have sent records with the topic and key in `filter`. A
/// record counts as soon as the producer buffers it.
pub(super) fn distinct_partitions(evidence: &Evidence, filter: &Filter) -> i64 {
    let mut found: Vec<(String, Option<i64>)> = evidence
        .facts
        .iter()
        .filter(|f| f.name == "Produced" && filter.matches(f))
        .map(|f| (f.field("topic").to_string(), f.field("partition").as_int()))
        .collect();
    found.sort();
    found.dedup();
    found.len() as i64
}

/// Returns the records that the group's applications processed more than once since observation began, as when a
/// consumer resumes from the committed offset after a crash.
pub(super) fn redelivered(view: &ClusterView, group: &str, evidence: &Evidence) -> Vec<RecordLocation> {
    let again = |fact: &&Fact| fact.name == "Processed" && fact.at <= view.at && fact.field("times") == Value::Int(2);
    evidence
        .facts
        .iter()
        .filter(again)
        .filter(|fact| fact.field("group") == Value::from(group))
        .map(record_location)
        .collect()
}

/// Returns the records that `group` skipped since observation began. A record is skipped if a consumer received it and
/// the group committed an offset beyond it, but no consumer processed it. Consumers whose processing time is zero are
/// ignored, because they do not report processing.
pub(super) fn skipped(view: &ClusterView, group: &GroupView, evidence: &Evidence) -> Vec<RecordLocation> {
    let ours = |fact: &&Fact| fact.field("group") == Value::from(group.id.as_str());
    let named = |name| evidence.facts.iter().filter(move |fact| fact.name == name && fact.at <= view.at);
    // A consumer that is still running will process the records that it received.
    let will_be_done = |given: &Fact| {
        let reader = given.field("reader");
        let is = |c: &&ConsumerView| reader == Value::from(c.name.as_str());
        let at_work = view.consumers().find(is).is_some_and(|c| c.process != ProcessState::Down && c.unprocessed > 0);
        at_work && !named("ConsumerStop").any(|stop| stop.event > given.event && stop.field("reader") == reader)
    };
    let mut missing: BTreeSet<RecordLocation> = BTreeSet::new();
    let mut fine: BTreeSet<RecordLocation> = named("Processed").filter(ours).map(record_location).collect();
    for given in named("Delivered").filter(ours).filter(|fact| fact.field("processing_ms").as_int() > Some(0)) {
        let kept = if will_be_done(given) { &mut fine } else { &mut missing };
        kept.insert(record_location(given));
    }
    let committed = |place: &&RecordLocation| {
        let of = |(p, _): &&(TopicPartition, i64)| p.topic == place.0 && Some(i64::from(p.partition)) == place.1;
        group.committed.iter().find(of).is_some_and(|&(_, next)| place.2 < Some(next))
    };
    missing.difference(&fine).filter(committed).cloned().collect()
}

type RecordLocation = (String, Option<i64>, Option<i64>);

fn record_location(fact: &Fact) -> RecordLocation {
    (fact.field("topic").to_string(), fact.field("partition").as_int(), fact.field("offset").as_int())
}

/// Returns the send order of each acknowledged record, keyed by topic, partition and offset. Records are numbered in
/// the order in which they were passed to any producer. Assumes that a producer's records for one partition are
/// acknowledged in the order sent.
fn sending_order(evidence: &Evidence) -> BTreeMap<RecordLocation, usize> {
    let mut waiting: BTreeMap<(String, String, Option<i64>), VecDeque<usize>> = BTreeMap::new();
    let mut sent = BTreeMap::new();
    let mut count = 0;
    for fact in &evidence.facts {
        let of =
            || (fact.field("producer").to_string(), fact.field("topic").to_string(), fact.field("partition").as_int());
        match fact.name {
            "Produced" => {
                count += 1;
                waiting.entry(of()).or_default().push_back(count);
            }
            "ProduceAck" => {
                let (producer, topic, partition) = of();
                let queue = waiting.entry((producer, topic.clone(), partition)).or_default();
                let first = fact.field("offset").as_int().unwrap_or(-1);
                for i in 0..fact.field("records").as_int().unwrap_or_default() {
                    let Some(order) = queue.pop_front() else { break };
                    sent.insert((topic.clone(), partition, Some(first + i)), order);
                }
            }
            _ => {}
        }
    }
    sent
}
