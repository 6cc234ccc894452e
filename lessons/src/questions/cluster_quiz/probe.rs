//! The variables with which a script probes a partition: by a write, a read, a cleaning or a restart of its consumers.

use lab_client::client::Partitioner;
use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{ClientView, ClusterView, DeadlineKind, InTransaction, ProcessState, RecordView, ReplicaView};
use lab_sim::goal::Value;

use super::subject::quoted;
use crate::format::fill::Variables;

pub(super) const VARIABLES: &str = "probe_key probe_keys probe_servers running_writers \
    newest_keys timestamps retention_check_ms group_consumers group_consumers_up group_reads_committed";

/// The number of partitions for which `probe_keys` has a key.
const PROBED_PARTITIONS: usize = 12;
const NEWEST_KEYS: usize = 6;

/// Adds the [`VARIABLES`] to those of a subject.
pub(super) fn describe(variables: &mut Variables, view: &ClusterView, partition: Option<&TopicPartition>) {
    let leader = variables.0.get("leader").and_then(Value::as_int).map(|id| NodeId(id as i32));
    let group = variables.0.get("group_id").filter(|id| !id.is_none()).map(Value::to_string);
    let mut set = |name: &str, value: Value| drop(variables.0.insert(name.into(), value));
    for name in VARIABLES.split(' ') {
        set(name, Value::None);
    }
    set("probe_servers", bootstrap_flag(view).into());

    let writers = view.writers().filter(|it| !it.foreign && it.process == ProcessState::Alive);
    set("running_writers", writers.map(|it| it.id).collect::<Vec<_>>().into());

    let consumers = view.clients.iter().filter_map(|client| match client {
        ClientView::Consumer(it) if !it.foreign && group.is_some() && it.group_id == group => Some(it),
        _ => None,
    });
    let running = consumers.clone().filter(|it| it.process == ProcessState::Alive);
    set("group_consumers_up", running.map(|it| it.id).collect::<Vec<_>>().into());
    set("group_reads_committed", consumers.clone().any(|it| it.reads_committed).into());
    set("group_consumers", consumers.map(|it| it.id).collect::<Vec<_>>().into());

    let Some(partition) = partition else { return };
    let count = partition_count(view, partition);
    set("probe_key", key_of(partition.partition as usize, count));
    set("probe_keys", Value::List((0..count.min(PROBED_PARTITIONS)).map(|index| key_of(index, count)).collect()));

    let Some(broker) = leader.and_then(|id| view.node(id)?.broker.as_ref()) else { return };
    let Some(log) = broker.replica(partition) else { return };
    let check = broker.deadlines.iter().find(|it| it.kind == DeadlineKind::RetentionCheck);
    set("retention_check_ms", check.map(|it| it.at.as_ms() as i64).into());

    if log.compacts {
        set("newest_keys", newest_keys(log));
    } else if log.segments.len() > 1 {
        set("timestamps", log.tail.iter().map(|record| record.timestamp_ms).collect::<Vec<_>>().into());
    }
}

/// Returns the flag that keeps a tool from bootstrapping at a paused broker, which would never respond.
fn bootstrap_flag(view: &ClusterView) -> String {
    let brokers = |state| view.nodes.iter().filter(move |node| node.broker.is_some() && node.process == state);
    let running: Vec<&str> = brokers(ProcessState::Alive).map(|node| node.address.as_str()).collect();
    if running.is_empty() || brokers(ProcessState::Paused).next().is_none() {
        return String::new();
    }
    format!(" --bootstrap-server {}", running.join(","))
}

/// Counts the partitions of the topic of `partition` on the brokers, which know them even without a controller.
fn partition_count(view: &ClusterView, partition: &TopicPartition) -> usize {
    let logs = view.nodes.iter().filter_map(|node| node.broker.as_ref()).flat_map(|broker| &broker.replicas);
    let indexes = logs.filter(|log| log.name.topic == partition.topic).map(|log| log.name.partition);
    indexes.fold(partition.partition, i32::max).unsigned_abs() as usize + 1
}

/// Finds a key of the partition `index`, because `kafka-console-producer` cannot name a partition.
fn key_of(index: usize, count: usize) -> Value {
    let mut keys = (0..10_000).map(|number| format!("quiz{number}"));
    keys.find(|key| Partitioner::Murmur2Random.partition(key.as_bytes(), count) == Some(index)).into()
}

/// Returns the keys of the last offsets of `log`, as far as they hold values outside transactions.
fn newest_keys(log: &ReplicaView) -> Value {
    let key = |(record, back): (&RecordView, i64)| {
        let is_plain = !record.tombstone && record.transaction == InTransaction::None;
        record.key.as_deref().filter(|_| is_plain && record.offset == log.log_end_offset - back).map(quoted)
    };
    let mut keys: Vec<_> = log.tail.iter().rev().zip(1..).map_while(key).take(NEWEST_KEYS).collect();
    keys.reverse();
    Value::List(keys)
}
