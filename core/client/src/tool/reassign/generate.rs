//! `--generate`: proposes a reassignment of whole topics to a list of brokers, and changes nothing
//! (`ReassignPartitionsCommand.generateAssignment`).

use std::fmt::Write;

use lab_common::{id::NodeId, order::Order, sorted::SortedMap};
use lab_protocol::wire::metadata::{MetadataResponse, MetadataResponseTopic};
use lab_runtime::placement::{Racks, UsableBroker};

use super::{ANY_DIR, Move, current_assignment, json_document, json_entry};
use crate::tool::{
    admin::Transport,
    cluster::{Cluster, Stop, check, failed},
    flags::Flags,
    json::Entry,
    streams::Out,
};

pub(super) fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    flags.require("topics-to-move-json-file")?;
    flags.require("broker-list")?;
    let mut names = flags.json.topics()?;
    names.order_by(Ord::cmp);
    if let Some(twice) = names.windows(2).find(|pair| pair[0] == pair[1]) {
        return failed(format!("List of topics to reassign contains duplicate entries: [{}]", twice[0]));
    }

    let metadata = cluster.metadata("describeTopics", None)?;
    let brokers = brokers(flags, &metadata)?;
    let mut rng = fastrand::Rng::with_seed(cluster.ctx.now.wall_ms.cast_unsigned());
    let topics: SortedMap<_, _> = metadata.topics.iter().map(|topic| (topic.name.as_ref(), topic)).collect();
    let mut moves = Vec::new();
    for name in &names {
        let Some(topic) = topics.get(&Some(name)) else {
            return failed(format!("Topic {name} not found."));
        };
        moves.extend(propose(name, topic, &brokers, &mut rng)?);
    }

    let current = current_assignment(&moves, &metadata, cluster)?;
    let proposed: Vec<String> =
        moves.iter().map(|one| json_entry(&one.partition(), &one.replicas, |_| ANY_DIR)).collect();
    writeln!(out, "Current partition replica assignment\n{}\n", json_document(&current))?;
    writeln!(out, "Proposed partition reassignment configuration\n{}", json_document(&proposed))?;
    Ok(())
}

/// Returns the brokers of `--broker-list`, in the order of their IDs.
fn brokers(flags: &Flags, metadata: &MetadataResponse) -> Result<Vec<UsableBroker>, Stop> {
    let list = flags.value("broker-list").unwrap_or_default();
    let Ok(mut ids) = list.split(',').map(|id| id.trim().parse()).collect::<Result<Vec<i32>, _>>() else {
        return failed(format!("Invalid --broker-list '{list}': expected broker ids, such as 1,2,3"));
    };
    ids.order_by(Ord::cmp);
    if let Some(twice) = ids.windows(2).find(|pair| pair[0] == pair[1]) {
        return failed(format!("Broker list contains duplicate entries: [{}]", twice[0]));
    }

    let mut brokers = Vec::new();
    for id in ids {
        // Kafka's tool leaves such a broker out, so a typing mistake crowds the replicas onto the others.
        let Some(broker) = metadata.brokers.iter().find(|broker| broker.node_id == id) else {
            return failed(format!("Unknown broker id {id}"));
        };
        let rack = broker.rack.clone().filter(|_| !flags.has("disable-rack-aware"));
        brokers.push(UsableBroker { id: NodeId(id), rack, fenced: false });
    }

    // The brokers without a rack would count as one more rack (`ReassignPartitionsCommand.getBrokerMetadata`).
    if brokers.windows(2).any(|pair| pair[0].rack.is_some() != pair[1].rack.is_some()) {
        return failed("Only some of the brokers have a rack. Add --disable-rack-aware to ignore the racks.");
    }
    Ok(brokers)
}

/// Places each partition of `topic` on `brokers`, with as many replicas as it has now.
fn propose(
    name: &str,
    topic: &MetadataResponseTopic,
    brokers: &[UsableBroker],
    rng: &mut fastrand::Rng,
) -> Result<Vec<Move>, Stop> {
    check(topic.error_code, None)?;

    let mut racks = Racks::new(brokers, rng);
    let mut moves = Vec::new();
    for partition in &topic.partitions {
        let factor = partition.replica_nodes.len();
        if factor > brokers.len() {
            return failed(format!(
                "Topic {name} has replication factor {factor}, so --broker-list needs at least {factor} brokers"
            ));
        }
        let replicas = racks.next(factor, rng).into_iter().map(|id| id.0).collect();
        moves.push(Move { topic: name.into(), partition: partition.partition_index, replicas, log_dirs: None });
    }
    moves.order_by_key(|one| one.partition);
    Ok(moves)
}
