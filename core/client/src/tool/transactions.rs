//! `kafka-transactions`: lists and describes transactions and producers, and finds and aborts hanging transactions
//! (`org.apache.kafka.tools.TransactionsCommand`, KIP-664).

mod hanging;

use std::fmt::Write;

use lab_common::{id::TopicPartition, order::Order, printable::printable, sorted::SortedMap};
use lab_protocol::wire::{
    describe_producers::{DescribeProducersRequest, ProducerState, TopicRequest},
    describe_transactions::{DescribeTransactionsRequest, TransactionState},
    error::ErrorCode,
    init_producer_id::InitProducerIdRequest,
    list_transactions::ListTransactionsRequest,
    metadata::MetadataResponse,
    write_txn_markers::{WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest},
};

use super::{
    Run, Spec,
    admin::{self, Destination, Transport, first},
    cluster::{Cluster, Stop, ToolError, check, failed, misused},
    coordinator::coordinator_of_transactions,
    flags::Flags,
    streams::{MAX_WIDTH, Out},
};

pub(super) const TRANSACTIONS: Spec = Spec {
    name: "kafka-transactions",
    about: "List, describe or abort transactions, and find hanging ones",
    usage: "(list | describe | describe-producers | abort | find-hanging | forceTerminateTransaction) [OPTIONS]",
    flags: "transactional-id= transactionalId= topic= partition= broker-id= start-offset= producer-id= producer-epoch= \
            coordinator-epoch= max-transaction-timeout= duration-filter= transactional-id-pattern=",
    run: Run::Asks(run),
    format_error: |error, _| error.text.clone(),
};

const USAGE: &str = "usage: kafka-transactions.sh (list | describe | describe-producers | abort | find-hanging | \
                     forceTerminateTransaction) ...";

/// The transaction timeout in the InitProducerId request that fences a producer. It equals the default of
/// `request.timeout.ms`, because Kafka's admin client uses that setting as the transaction timeout here.
const FENCING_TIMEOUT_MS: i32 = 30_000;

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let [command] = &flags.words[..] else { return misused(USAGE) };
    let used = match command.as_str() {
        "list" => "duration-filter transactional-id-pattern",
        "describe" => "transactional-id",
        "describe-producers" => "topic partition broker-id",
        "abort" => "topic partition start-offset producer-id producer-epoch coordinator-epoch",
        "find-hanging" => "topic partition broker-id max-transaction-timeout",
        "forceTerminateTransaction" => "transactionalId",
        _ => return misused(USAGE),
    };
    flags.only(command, used)?;
    flags.exclude("start-offset", &["producer-id", "producer-epoch", "coordinator-epoch"])?;
    match command.as_str() {
        "list" => list(flags, cluster, out),
        "describe" => describe(required(flags, "transactional-id")?, cluster, out),
        "describe-producers" => describe_producers(flags, cluster, out),
        "abort" => abort(flags, cluster),
        "find-hanging" => hanging::find(flags, cluster, out),
        _ => terminate(required(flags, "transactionalId")?, cluster),
    }
}

fn required<'a>(flags: &'a Flags, name: &str) -> Result<&'a str, Stop> {
    let text = format!("{USAGE}\nerror: argument --{name} is required");
    flags.value(name).ok_or(Stop::Failed(ToolError { code: ErrorCode::None, text }))
}

/// Returns the partition given by `--topic` and `--partition`.
fn partition(flags: &Flags) -> Result<TopicPartition, Stop> {
    let topic = required(flags, "topic")?;
    required(flags, "partition")?;
    Ok(TopicPartition::new(topic, flags.number("partition")?.unwrap_or_default()))
}

fn broker_id(flags: &Flags) -> Result<Option<i32>, Stop> {
    match flags.number::<i32>("broker-id")? {
        Some(id @ ..0) => failed(format!("Invalid broker id {id}")),
        id => Ok(id),
    }
}

/// Prefixes the error in `result` with a description of the operation, such as "Failed to list transactions". Also
/// appends Kafka's hint to enable debug logging. Anything other than `Stop::Failed` is returned unchanged.
fn with_context<T>(result: Result<T, Stop>, what: &str) -> Result<T, Stop> {
    result.map_err(|stop| match stop {
        Stop::Failed(ToolError { code, text }) => {
            let text = format!("{}: {text}. Enable debug logging for additional detail.", printable(what));
            Stop::Failed(ToolError { code, text })
        }
        other => other,
    })
}

fn list(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let request = ListTransactionsRequest {
        state_filters: Vec::new(),
        producer_id_filters: Vec::new(),
        duration_filter: flags.number("duration-filter")?.unwrap_or(-1),
        transactional_id_pattern: flags.value("transactional-id-pattern").map(str::to_owned),
    };
    let mut rows = vec![row(["TransactionalId", "Coordinator", "ProducerId", "TransactionState"])];
    for (coordinator, state) in with_context(list_transactions(&request, cluster), "Failed to list transactions")? {
        rows.push(row([
            &state.transactional_id,
            &coordinator.to_string(),
            &state.producer_id.to_string(),
            &state.transaction_state,
        ]));
    }
    print(&rows, out)
}

/// Sends the ListTransactions `request` to every broker, and returns all listed transactions. Each is paired with the
/// ID of the broker that coordinates it.
fn list_transactions(
    request: &ListTransactionsRequest,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<(i32, lab_protocol::wire::list_transactions::TransactionState)>, Stop> {
    let mut brokers: Vec<i32> = cluster.metadata("listNodes", Some(&[]))?.brokers.iter().map(|b| b.node_id).collect();
    brokers.order_by(Ord::cmp);
    let mut all = Vec::new();
    for broker in brokers {
        let response = cluster
            .request("listTransactions", Destination::Broker(broker), request, |response| response.error_code)?;
        check(response.error_code, None)?;
        all.extend(response.transaction_states.into_iter().map(|state| (broker, state)));
    }
    Ok(all)
}

fn describe(id: &str, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let what = format!("Failed to describe transaction state of transactional-id `{id}`");
    let (coordinator, state) = with_context(describe_transaction(id, cluster), &what)?;
    let start_ms = state.transaction_start_time_ms;
    let or_none = |ms: i64| if start_ms < 0 { "None".to_owned() } else { ms.to_string() };
    let partitions: Vec<String> = partitions(&state).map(|partition| partition.to_string()).collect();
    let head = [
        "CoordinatorId",
        "TransactionalId",
        "ProducerId",
        "ProducerEpoch",
        "TransactionState",
        "TransactionTimeoutMs",
        "CurrentTransactionStartTimeMs",
        "TransactionDurationMs",
        "TopicPartitions",
    ];
    let values = [
        &coordinator.to_string(),
        id,
        &state.producer_id.to_string(),
        &state.producer_epoch.to_string(),
        &state.transaction_state,
        &state.transaction_timeout_ms.to_string(),
        &or_none(start_ms),
        &or_none(cluster.ctx.now.wall_ms.saturating_sub(start_ms)),
        &partitions.join(","),
    ];
    print(&[row(head), row(values)], out)
}

/// Returns the partitions of the transaction described by `state`. While it is committing or aborting, these are the
/// partitions whose marker is not written yet.
fn partitions(state: &TransactionState) -> impl Iterator<Item = TopicPartition> {
    state.topics.iter().flat_map(|t| t.partitions.iter().map(|p| TopicPartition::new(&t.topic, *p)))
}

/// Returns the broker ID of the coordinator of the transactional ID `id`, and the transaction state that it reports.
fn describe_transaction(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<(i32, TransactionState), Stop> {
    let coordinator = coordinator_of_transactions(id, cluster)?;
    let request = DescribeTransactionsRequest { transactional_ids: vec![id.into()] };
    let response = cluster.request("describeTransactions", Destination::Broker(coordinator), &request, |response| {
        first(&response.transaction_states, |state| state.error_code)
    })?;
    let state = response.transaction_states.into_iter().next().unwrap_or_default();
    if state.error_code == ErrorCode::TransactionalIdNotFound.code() {
        let text =
            format!("DescribeTransactions request for transactionalId `{id}` failed because the ID could not be found");
        return Err(Stop::Failed(ToolError::new(state.error_code, Some(&text))));
    }
    check(state.error_code, None)?;
    Ok((coordinator, state))
}

/// Fences the producer of a transactional ID, which aborts its open transaction (`Admin.forceTerminateTransaction`).
fn terminate(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let coordinator = coordinator_of_transactions(id, cluster)?;
    let request = InitProducerIdRequest {
        transactional_id: Some(id.into()),
        transaction_timeout_ms: FENCING_TIMEOUT_MS,
        ..Default::default()
    };
    let response =
        cluster.request("fenceProducer", Destination::Broker(coordinator), &request, |response| response.error_code)?;
    with_context(check(response.error_code, None), &format!("Failed to force terminate transactionalId `{id}`"))
}

fn describe_producers(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let partition = partition(flags)?;
    let broker = broker_id(flags)?;
    let on = broker.map_or("leader".into(), |id: i32| format!("broker {id}"));
    let what = format!("Failed to describe producers for partition {partition} on {on}");
    let producers = with_context(producers(&partition, broker, cluster), &what)?;
    let head = [
        "ProducerId",
        "ProducerEpoch",
        "LatestCoordinatorEpoch",
        "LastSequence",
        "LastTimestamp",
        "CurrentTransactionStartOffset",
    ];
    let values = |producer: &ProducerState| {
        let start = producer.current_txn_start_offset;
        row([
            &producer.producer_id.to_string(),
            &producer.producer_epoch.to_string(),
            &producer.coordinator_epoch.to_string(),
            &producer.last_sequence.to_string(),
            &producer.last_timestamp.to_string(),
            &if start < 0 { "None".into() } else { start.to_string() },
        ])
    };
    let rows: Vec<_> = [row(head)].into_iter().chain(producers.iter().map(values)).collect();
    print(&rows, out)
}

/// Returns the state of each active producer of `partition`, using DescribeProducers. Queries the broker with the ID
/// `broker`, or the partition's leader if that is `None`.
fn producers(
    partition: &TopicPartition,
    broker: Option<i32>,
    cluster: &mut Cluster<'_, '_>,
) -> Result<Vec<ProducerState>, Stop> {
    Ok(producers_of(std::slice::from_ref(partition), broker, cluster)?.remove(partition).unwrap_or_default())
}

/// Like [`producers`] for several partitions, with one request to each broker (`DescribeProducersHandler`).
fn producers_of(
    partitions: &[TopicPartition],
    broker: Option<i32>,
    cluster: &mut Cluster<'_, '_>,
) -> Result<SortedMap<TopicPartition, Vec<ProducerState>>, Stop> {
    let metadata = admin::metadata_of(cluster, "describeProducers", partitions)?;
    let known = admin::partitions_of(&metadata);
    let mut entries = Vec::new();
    for it in partitions {
        let leader = known.get(&(it.topic.as_str(), it.partition)).map(|p| p.leader_id);
        entries.push((broker.or(leader).ok_or_else(unknown_partition)?, it.topic.as_str(), it.partition));
    }

    let mut producers = SortedMap::new();
    for (broker, topics) in admin::by_broker(entries) {
        let topics =
            topics.into_iter().map(|(name, partition_indexes)| TopicRequest { name: name.into(), partition_indexes });
        let request = DescribeProducersRequest { topics: topics.collect() };
        let response = cluster.request("describeProducers", Destination::Broker(broker), &request, |response| {
            admin::any_transient(response.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code))
        })?;
        for topic in response.topics {
            for p in topic.partitions {
                check(p.error_code, p.error_message.as_deref())?;
                producers.insert(TopicPartition::new(&topic.name, p.partition_index), p.active_producers);
            }
        }
    }
    Ok(producers)
}

fn unknown_partition() -> Stop {
    Stop::Failed(ToolError::new(ErrorCode::UnknownTopicOrPartition.code(), None))
}

fn leader(metadata: &MetadataResponse, partition: &TopicPartition) -> Result<i32, Stop> {
    let known = admin::partitions_of(metadata);
    known.get(&(partition.topic.as_str(), partition.partition)).map(|p| p.leader_id).ok_or_else(unknown_partition)
}

/// Aborts a hanging transaction by sending the abort marker directly to the partition leader, in place of the
/// coordinator.
fn abort(flags: &Flags, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    let partition = partition(flags)?;
    let start_offset: Option<i64> = flags.number("start-offset")?;
    let (producer_id, producer_epoch, coordinator_epoch) = match (start_offset, flags.number("producer-id")?) {
        (Some(offset), _) => {
            let what = format!("Failed to validate producer state for partition {partition}");
            let producers = with_context(producers(&partition, None, cluster), &what)?;
            let Some(open) = producers.iter().find(|producer| producer.current_txn_start_offset == offset) else {
                return failed(format!(
                    "Could not find any open transactions starting at offset {offset} on partition {partition}"
                ));
            };
            (open.producer_id, open.producer_epoch as i16, open.coordinator_epoch)
        }
        (None, None) => {
            return failed(
                "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or \
                 with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)",
            );
        }
        (None, Some(id)) => {
            let missing = |name: &str| failed(format!("Missing required argument --{name}"));
            let Some(epoch) = flags.number("producer-epoch")? else { return missing("producer-epoch") };
            let Some(coordinator) = flags.number("coordinator-epoch")? else { return missing("coordinator-epoch") };
            (id, epoch, coordinator)
        }
    };
    let topic = WritableTxnMarkerTopic { name: partition.topic.clone(), partition_indexes: vec![partition.partition] };
    let marker = WritableTxnMarker {
        producer_id,
        producer_epoch,
        transaction_result: false,
        topics: vec![topic],
        // A producer with no marker in this partition has no coordinator epoch. Use 0, which is not above any real
        // epoch.
        coordinator_epoch: coordinator_epoch.max(0),
        transaction_version: 0,
    };
    let request = WriteTxnMarkersRequest { markers: vec![marker] };
    let code = |response: &<WriteTxnMarkersRequest as lab_protocol::wire::api::Request>::Response| {
        first(&response.markers, |marker| first(&marker.topics, |t| first(&t.partitions, |p| p.error_code)))
    };
    let response = cluster.retrying(|cluster| {
        let leader = leader(&cluster.metadata("abortTransaction", Some(&[&partition.topic]))?, &partition)?;
        cluster.request("abortTransaction", Destination::Broker(leader), &request, code)
    })?;
    with_context(check(code(&response), None), "Failed to abort transaction")
}

fn row<const N: usize>(cells: [&str; N]) -> Vec<String> {
    cells.map(|cell| printable(cell).into_owned()).to_vec()
}

/// Prints `rows` to `out` as a table. Each cell is padded to the width of the widest cell in its column, and followed
/// by a tab.
fn print(rows: &[Vec<String>], out: &mut Out) -> Result<(), Stop> {
    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or_default().min(MAX_WIDTH);
    let widths = Vec::from_iter((0..first(rows, Vec::len)).map(width));
    for row in rows {
        for (cell, &width) in row.iter().zip(&widths) {
            write!(out, "{cell:width$}\t")?;
        }
        out.push_str("\n");
    }
    Ok(())
}
