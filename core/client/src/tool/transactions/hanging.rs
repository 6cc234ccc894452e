//! `find-hanging`: finds transactions that are open in a partition but that no coordinator will complete.

use std::collections::BTreeSet;

use lab_common::{
    id::TopicPartition,
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    describe_producers::ProducerState, error::ErrorCode, list_transactions::ListTransactionsRequest,
};

use super::{broker_id, describe_transaction, list_transactions, partitions, print, producers_of, row, with_context};
use crate::tool::{
    admin::Transport,
    cluster::{Cluster, Stop, ToolError, failed},
    flags::Flags,
    streams::Out,
};

/// The default `transaction.max.timeout.ms`, in minutes. A coordinator never keeps a transaction open for longer.
const MAX_TIMEOUT_MINUTES: i64 = 15;
const MINUTE_MS: i64 = 60_000;

/// A partition, and the state of a producer that has an open transaction in it.
type Open = (TopicPartition, ProducerState);

pub(super) fn find(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    if !flags.has("topic") && !flags.has("broker-id") {
        return failed(
            "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search",
        );
    }
    if flags.has("partition") && !flags.has("topic") {
        return failed("The --partition argument requires --topic to be provided");
    }
    let broker = broker_id(flags)?;
    let longest_ms = flags.number("max-transaction-timeout")?.unwrap_or(MAX_TIMEOUT_MINUTES).saturating_mul(MINUTE_MS);
    let now_ms = cluster.memory.start_wall_ms;
    let mut old: Vec<Open> = Vec::new();
    let partitions = partitions_to_search(flags, broker, cluster)?;
    for (partition, producers) in
        with_context(producers_of(&partitions, broker, cluster), "Failed to describe producers")?
    {
        let is_old = |producer: &ProducerState| {
            producer.current_txn_start_offset >= 0 && now_ms.saturating_sub(producer.last_timestamp) > longest_ms
        };
        old.extend(producers.into_iter().filter(is_old).map(|producer| (partition.clone(), producer)));
    }
    let expected = pending_markers(&old, cluster)?;
    let head = [
        "Topic",
        "Partition",
        "ProducerId",
        "ProducerEpoch",
        "CoordinatorEpoch",
        "StartOffset",
        "LastTimestamp",
        "Duration(min)",
    ];
    let mut rows = vec![row(head)];
    for (partition, open) in old {
        if expected.get(&open.producer_id).is_some_and(|partitions| partitions.contains(&partition)) {
            continue;
        }
        rows.push(row([
            &partition.topic,
            &partition.partition.to_string(),
            &open.producer_id.to_string(),
            &open.producer_epoch.to_string(),
            &open.coordinator_epoch.to_string(),
            &open.current_txn_start_offset.to_string(),
            &open.last_timestamp.to_string(),
            &(now_ms.saturating_sub(open.last_timestamp) / MINUTE_MS).to_string(),
        ]));
    }
    print(&rows, out)
}

/// Returns the partitions to search for hanging transactions, as selected by `--topic` and `--partition`. Without
/// `--partition`, a given `broker` limits the search to the partitions with a replica on that broker.
fn partitions_to_search(
    flags: &Flags,
    broker: Option<i32>,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<TopicPartition>, Stop> {
    let topic = flags.value("topic");
    if let (Some(topic), Some(partition)) = (topic, flags.number("partition")?) {
        return Ok(vec![TopicPartition::new(topic, partition)]);
    }
    let metadata = cluster.metadata("describeTopics", topic.as_ref().map(std::slice::from_ref))?;
    let mut all = Vec::new();
    for topic in &metadata.topics {
        if topic.error_code != 0 {
            return with_context(
                Err(Stop::Failed(ToolError::new(topic.error_code, None))),
                "Failed to describe 1 topics",
            );
        }
        let there = topic.partitions.iter().filter(|p| broker.is_none_or(|id| p.replica_nodes.contains(&id)));
        let name = topic.name.as_deref().unwrap_or_default();
        all.extend(there.map(|p| TopicPartition::new(name, p.partition_index)));
    }
    all.order_by(Ord::cmp);
    Ok(all)
}

/// Returns, for each producer ID in `open`, the partitions to which its coordinator will still write a commit or abort
/// marker. An open transaction in any other partition is hanging.
fn pending_markers(
    open: &[Open],
    cluster: &mut Cluster<'_, '_>,
) -> Result<SortedMap<i64, BTreeSet<TopicPartition>>, Stop> {
    let ids: SortedSet<i64> = open.iter().map(|(_, producer)| producer.producer_id).collect();
    if ids.is_empty() {
        return Ok(SortedMap::new());
    }
    let request = ListTransactionsRequest {
        state_filters: Vec::new(),
        producer_id_filters: ids.into_iter().collect(),
        duration_filter: -1,
        transactional_id_pattern: None,
    };
    let listed = with_context(list_transactions(&request, cluster), "Failed to list transactions")?;
    let expected = cluster.each(listed, |(_, listed), _, cluster, _| {
        match describe_transaction(&listed.transactional_id, cluster) {
            Ok((_, state)) => Ok(Some((listed.producer_id, partitions(&state).collect()))),
            // The transactional ID expired after it was listed.
            Err(Stop::Failed(error)) if error.code == ErrorCode::TransactionalIdNotFound => Ok(None),
            Err(why) => Err(why),
        }
    })?;
    Ok(expected.into_iter().flatten().collect())
}
