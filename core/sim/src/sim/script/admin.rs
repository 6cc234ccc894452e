//! Script commands that send admin requests to a broker and print the responses.

use std::fmt::Write as _;

use lab_common::id::NodeId;
use lab_protocol::wire::{
    api::Request, delete_records::DeleteRecordsRequest, error::ErrorCode, frame, metadata::MetadataRequest,
    records::Records,
};
use lab_runtime::{command::admin, view::ProcessState};

use super::{parse_node, parse_partition};
use crate::sim::{ExternalResponse, World};

/// Sends `request` in the given API `version` to the first running broker, and runs the simulation until the response
/// arrives. Returns the response. Fails if no broker is running or no valid response arrives.
fn send_request<R: Request>(world: &mut World, version: i16, request: &R) -> Result<R::Response, String> {
    let view = world.view();
    let alive = view.nodes.iter().find(|n| n.broker.is_some() && n.process == ProcessState::Alive);
    let broker = alive.ok_or("no broker is alive")?.id;
    send_request_to(world, broker, version, request)
}

fn send_request_to<R: Request>(
    world: &mut World,
    broker: NodeId,
    version: i16,
    request: &R,
) -> Result<R::Response, String> {
    let frame = Records::Parts(frame::request_parts(version, 1, "script", request)).bytes();
    match world.request(broker, frame, 30_000) {
        ExternalResponse::Frame(bytes) => {
            frame::parse_response::<R>(version, &bytes).map(|(_, r)| r).map_err(|e| e.to_string())
        }
        other => Err(format!("no answer: {other:?}")),
    }
}

pub(super) fn config(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let (topic, settings) = words.split_first().ok_or("config needs a topic")?;
    let setting = |setting: &String| {
        let (key, value) = setting.split_once('=').ok_or("a setting is written KEY=VALUE")?;
        Ok((key.to_owned(), value.to_owned()))
    };
    let settings = settings.iter().map(setting).collect::<Result<Vec<_>, String>>()?;
    let request = admin::configure_topic(topic.clone(), settings);
    let code = send_request(world, 1, &request)?.responses.first().map_or(0, |r| r.error_code);
    writeln!(out, "config {topic}: {}", ErrorCode::from_code(code).name()).expect("text grows");
    Ok(())
}

pub(super) fn delete(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let topic = words.first().ok_or("delete needs a topic")?;
    let code =
        send_request(world, 6, &admin::delete_topic(topic.clone()))?.responses.first().map_or(0, |r| r.error_code);
    writeln!(out, "delete {topic}: {}", ErrorCode::from_code(code).name()).expect("text grows");
    Ok(())
}

/// Runs the script command `reassign`, and prints each partition's error code to `out`. Each of `words` is either
/// `orders-0=3,1`, which moves that partition to brokers 3 and 1, or `orders-0` alone, which cancels its reassignment.
pub(super) fn reassign(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let moved = |word: &String| {
        let (name, replicas) = word.split_once('=').map_or((word.as_str(), None), |(n, ids)| (n, Some(ids)));
        let ids =
            |text: &str| text.split(',').map(|id| id.parse().map_err(|_| "a broker is a number".to_owned())).collect();
        Ok((parse_partition(name)?, replicas.map(ids).transpose()?))
    };
    let moves = words.iter().map(moved).collect::<Result<Vec<_>, String>>()?;
    for topic in send_request(world, 1, &admin::reassign(moves))?.responses {
        for p in topic.partitions {
            let error = ErrorCode::from_code(p.error_code).name();
            writeln!(out, "reassign {}-{}: {error}", topic.name, p.partition_index).expect("text grows");
        }
    }
    Ok(())
}

/// Runs the script command `elect`: requests a preferred leader election for the partitions named in `words`, such as
/// `orders-0`. Prints each partition's error code to `out`.
pub(super) fn elect(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let partitions = words.iter().map(|word| parse_partition(word)).collect::<Result<Vec<_>, _>>()?;
    for topic in send_request(world, 2, &admin::elect(partitions))?.replica_election_results {
        for p in topic.partition_result {
            let error = ErrorCode::from_code(p.error_code).name();
            writeln!(out, "elect {}-{}: {error}", topic.topic, p.partition_id).expect("text grows");
        }
    }
    Ok(())
}

pub(super) fn metadata(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let node = parse_node(words.first().ok_or("metadata needs a node")?)?;
    let response = match send_request_to(world, node, 12, &MetadataRequest { topics: None, ..Default::default() }) {
        Ok(response) => response,
        Err(why) => {
            writeln!(out, "{why}").expect("text grows");
            return Ok(());
        }
    };
    let brokers: Vec<String> = response.brokers.iter().map(|broker| broker.node_id.to_string()).collect();
    writeln!(out, "brokers {}", brokers.join(" ")).expect("text grows");
    for topic in &response.topics {
        let name = topic.name.as_deref().unwrap_or_default();
        for p in &topic.partitions {
            writeln!(out, "{name}-{}  leader {} epoch {}", p.partition_index, p.leader_id, p.leader_epoch)
                .expect("text grows");
        }
    }
    Ok(())
}

pub(super) fn delete_records(world: &mut World, words: &[String], out: &mut String) -> Result<(), String> {
    let [node, name, offset] = words else {
        return Err("delete-records needs a node, a partition and an offset".into());
    };
    let node = NodeId(node.parse().map_err(|_| "a node is a number")?);
    let partition = parse_partition(name)?;
    let offset = offset.parse().map_err(|_| "an offset is a number")?;
    let request = DeleteRecordsRequest { timeout_ms: 5000, ..admin::delete_records(partition, offset) };
    let response = send_request_to(world, node, 2, &request)?;
    let part = response
        .topics
        .first()
        .and_then(|t| t.partitions.first())
        .ok_or("the response does not contain the partition")?;
    let error = ErrorCode::from_code(part.error_code).name();
    writeln!(out, "delete-records {name}: {error}, low watermark {}", part.low_watermark).expect("text grows");
    Ok(())
}
