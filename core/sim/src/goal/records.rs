//! The goal functions about lost, duplicated and reordered records. Each translates facts into operations for the
//! history checker, and counts its anomalies.

use std::collections::VecDeque;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_history::{Checker, Kind, Log, Numbering, Operation, PartitionId, Position, RecordId, Records, Sink};
use lab_runtime::view::{ClusterView, ConsumerView, ProcessState, ReplicaView};

use super::{Evidence, Fact, Value, groups, paths};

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
        self.view.groups().into_iter().flat_map(|group| processing(&self.view, &group.id, self)).collect()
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
        let fits = |expected: &Option<Value>, field| expected.as_ref().is_none_or(|value| fact.field(field) == *value);
        fits(&self.topic, "topic") && fits(&self.key, "key")
    }
}

/// Gives topics IDs, which facts lack: the index of the latest topic with a name.
#[derive(Default)]
struct Topics(Vec<String>);

impl Topics {
    fn partition(&mut self, topic: &str, index: i32) -> PartitionId {
        let number = self.0.iter().rposition(|name| name == topic).unwrap_or_else(|| {
            self.0.push(topic.into());
            self.0.len() - 1
        });
        PartitionId { topic_id: (number as u128).to_le_bytes(), index }
    }

    fn name(&self, partition: PartitionId) -> TopicPartition {
        TopicPartition::new(&self.0[u128::from_le_bytes(partition.topic_id) as usize], partition.index)
    }

    /// Iterates over the facts that are `selected`, each with the position of its record.
    fn locate<'a>(
        &mut self,
        facts: &'a [Fact],
        selected: impl Fn(&Fact) -> bool,
    ) -> impl Iterator<Item = (&'a Fact, Position)> {
        facts.iter().filter_map(move |fact| {
            if fact.name == "TopicCreated" {
                self.0.push(fact.field("topic").to_string());
            }
            let number = |field| fact.field(field).as_int().unwrap_or(-1);
            selected(fact).then(|| {
                let partition = self.partition(&fact.field("topic").to_string(), number("partition") as i32);
                (fact, Position { partition, offset: number("offset"), leader_epoch: number("epoch") as i32 })
            })
        })
    }
}

/// Counts the acknowledged records that are lost, or whose fate is unknown, depending on `kind`. A record is identified
/// by its leader epoch and offset (KIP-101), and compared with the log of its partition's current leader.
pub(super) fn acknowledged(evidence: &Evidence, filter: &Filter, kind: Kind) -> u64 {
    let (mut checker, mut topics, view) = (Checker::default(), Topics::default(), &evidence.view);
    let acks = filter.acks.as_ref().filter(|acks| **acks != Value::from("any"));
    let matches = |fact: &Fact| {
        fact.name == "ProduceAck" && filter.matches(fact) && acks.is_none_or(|acks| *acks == fact.field("acks"))
    };
    for (ack, at) in topics.locate(&evidence.facts, matches) {
        let count = ack.field("records").as_int().and_then(|count| count.try_into().ok()).unwrap_or(0);
        let first = RecordId { source: at.leader_epoch as u64, sequence: at.offset as u64 };
        checker.apply(Operation::Acknowledge(Records { first, count, at }));
    }
    // Without an active controller, the view does not show which partitions exist.
    let existing = view.headline();
    for partition in checker.partitions().collect::<Vec<_>>().into_iter().filter(|_| !existing.is_empty()) {
        let name = topics.name(partition);
        let is_latest = topics.partition(&name.topic, name.partition) == partition;
        let Some(current) = existing.iter().map(|it| &it.partition).find(|it| it.name == name && is_latest) else {
            checker.apply(Operation::Discard { partition, from: 0 });
            continue;
        };
        let is_down = view.node(NodeId(current.leader)).is_some_and(|node| node.process == ProcessState::Down);
        if let Some(leader) = paths::leader(view, current).filter(|_| !is_down) {
            checker.apply(Operation::ObserveLog(log(partition, leader)));
        }
    }
    checker.count(kind)
}

fn log(partition: PartitionId, leader: &ReplicaView) -> Log<'_> {
    let (start, end) = (leader.log_start_offset, leader.log_end_offset);
    Log { partition, start, end, epochs: &leader.epochs, records: None, is_compacted: leader.compacts }
}

/// Counts the surplus copies of records in `topic`, which indicate missing idempotence (KIP-98). A record is identified
/// by its key, value and producer ID within its partition.
pub(super) fn dup(evidence: &Evidence, topic: &str) -> u64 {
    let partitions = paths::of_topic(&evidence.view, topic);
    let in_partition = |leader| {
        let (mut checker, mut ids) = (Checker::default(), Numbering::default());
        for (offset, content) in evidence.stored.held_by(leader) {
            let (record, at) = (RecordId::unordered(ids.number(content)), Position { offset, ..Position::UNKNOWN });
            checker.apply(Operation::Store { record, at, transaction: None });
        }
        checker.count(Kind::Duplicated)
    };
    partitions.iter().filter_map(|it| paths::leader(&evidence.view, &it.partition)).map(in_partition).sum()
}

/// Counts the anomalies of one `kind` among the rows written to `table`. An event is identified by the key of its row,
/// and by the value of the record that a producer sent to `topic`.
pub(super) fn rows(evidence: &Evidence, topic: Option<&Value>, table: &Value, kind: Kind) -> u64 {
    let (mut checker, mut ids) = (Checker::default(), Numbering::default());
    let mut id = |fact: &Fact, field| RecordId::unordered(ids.number(fact.field(field).to_string()));
    for fact in &evidence.facts {
        let operation = match fact.name {
            "Produced" if topic == Some(&fact.field("topic")) => {
                Operation::Send { record: id(fact, "value"), transaction: None }
            }
            "Inserted" if *table == fact.field("table") => {
                Operation::Process { reader: 0, record: id(fact, "key"), at: Position::UNKNOWN }
            }
            _ => continue,
        };
        checker.apply(operation);
    }
    checker.apply(Operation::Expect { sink: Sink::Processed(0), is_final: true });
    checker.count(kind)
}

/// Whether any consumer first received two records in the reverse of the order in which they were sent. Only records
/// that match the topic and key in `filter` count.
pub(super) fn order_inverted(evidence: &Evidence, filter: &Filter) -> bool {
    let (mut checker, mut readers, sent) = (Checker::default(), Numbering::default(), sending_order(evidence));
    for read in evidence.facts.iter().filter(|f| f.name == "Delivered" && filter.matches(f)) {
        let Some(&order) = sent.get(&record_location(read)) else { continue };
        let reader = readers.number(read.field("reader").to_string()) as u32;
        let record = RecordId { source: 0, sequence: order as u64 };
        checker.apply(Operation::Deliver { reader, record, at: Position::UNKNOWN });
    }
    checker.count(Kind::Reordered) > 0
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

/// Returns the records that `group` processed more than once or skipped, from the start of the observation until
/// `view`. A record is identified by its partition and offset. Consumers whose processing time is zero are ignored,
/// because they do not report processing.
pub(super) fn processing(view: &ClusterView, group: &str, evidence: &Evidence) -> Vec<ProcessingAnomaly> {
    let (mut checker, mut topics, mut sources) = (Checker::default(), Topics::default(), Numbering::default());
    let mut id = |at: Position| RecordId { source: sources.number(at.partition), sequence: at.offset as u64 };
    let (name, is_pending) = (Value::from(group), is_pending(view, evidence));
    let matches = |fact: &Fact| {
        (fact.name == "Processed" || (fact.name == "Delivered" && fact.field("processing_ms").as_int() > Some(0)))
            && fact.at <= view.at
            && fact.field("group") == name
    };
    let mut pending = SortedSet::new();
    for (fact, at) in topics.locate(&evidence.facts, matches) {
        let (reader, record) = (0, id(at));
        if fact.name == "Processed" {
            checker.apply(Operation::Process { reader, record, at });
        } else if is_pending(fact) {
            pending.insert(record);
        } else {
            checker.apply(Operation::Deliver { reader, record, at });
        }
    }
    for (name, offset) in groups::group(view, group).into_iter().flat_map(|group| group.committed) {
        let partition = topics.partition(&name.topic, name.partition);
        checker.apply(Operation::CommitOffset { reader: 0, partition, offset });
    }
    let mut anomalies = checker.anomalies();
    anomalies.retain(|it| {
        it.sink == Sink::Processed(0)
            && (it.kind == Kind::Duplicated || (it.kind == Kind::Lost && !pending.contains(&it.record)))
    });
    anomalies.dedup_by_key(|it| it.record);
    let describe = |it: lab_history::Anomaly| ProcessingAnomaly {
        partition: topics.name(it.at.partition),
        offset: it.at.offset,
        group: group.into(),
        is_done_again: it.kind == Kind::Duplicated,
    };
    anomalies.into_iter().map(describe).collect()
}

/// Returns a test of whether a `Delivered` fact's consumer is still at work, and so may yet process the record.
fn is_pending(view: &ClusterView, evidence: &Evidence) -> impl Fn(&Fact) -> bool {
    let stops: Vec<&Fact> = evidence.facts.iter().filter(|it| it.name == "ConsumerStop" && it.at <= view.at).collect();
    move |delivered| {
        let reader = delivered.field("reader");
        let is_reader = |it: &&ConsumerView| reader == Value::from(it.name.as_str());
        view.consumers().find(is_reader).is_some_and(|it| it.process != ProcessState::Down && it.unprocessed > 0)
            && !stops.iter().any(|stop| stop.event > delivered.event && stop.field("reader") == reader)
    }
}

type RecordLocation = (String, Option<i64>, Option<i64>);

fn record_location(fact: &Fact) -> RecordLocation {
    (fact.field("topic").to_string(), fact.field("partition").as_int(), fact.field("offset").as_int())
}

/// Returns the send order of each acknowledged record, keyed by topic, partition and offset. Records are numbered in
/// the order in which they were passed to any producer. Assumes that a producer's records for one partition are
/// acknowledged in the order sent.
fn sending_order(evidence: &Evidence) -> SortedMap<RecordLocation, usize> {
    let mut waiting: SortedMap<(String, String, Option<i64>), VecDeque<usize>> = SortedMap::new();
    let mut sent = SortedMap::new();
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
