//! Fuzzes requests: they are decoded, annotated and sent to a running broker or controller, which must respond or close
//! the connection.

use std::ops::RangeInclusive;

use bytes::Bytes;
use fastrand::Rng;
use lab_common::id::{NodeId, Uuid};
use lab_protocol::wire::{annotate, api::ApiKey, frame, header::RequestHeader, message::Message};
use lab_runtime::machine::{Listener, Time};
use lab_sim::sim::{ExternalResponse, Scenario, World};

use super::{BLOCK, assert_memory_bounded, mutate::mutate, random};

/// The bytes of memory that handling one fuzzed request may allocate, in addition to an allowance per request byte. It
/// leaves room for the largest response, which lists all configuration settings.
const BASE: usize = 4 << 20;
/// The bytes of memory that a fuzzed CreateTopics or CreatePartitions request may allocate, regardless of its size.
/// These requests need more than the usual allowance, `BASE`, because a few bytes can ask for 10,000 partitions.
const CREATING: usize = 24 << 20;
const PER_BYTE: usize = 256;

pub(super) fn blocks() -> Box<dyn FnMut(u64)> {
    let world = running();
    let palette = palette();
    let nodes = [(1, Listener::Broker), (1, Listener::Broker), (101, Listener::Controller)];
    let nodes = nodes.map(|(id, listener)| (NodeId(id), ApiKey::all_advertised(listener).collect::<Vec<_>>()));
    Box::new(move |seed| {
        let mut rng = Rng::with_seed(seed);
        let mut world = world.clone();
        for _ in 0..BLOCK {
            let (node, apis) = &nodes[rng.usize(..nodes.len())];
            let bytes = request(&mut rng, apis, &palette);
            assert_memory_bounded(bytes.len(), 4096, 128, "annotating", || {
                drop(annotate::annotate(&bytes, annotate::FrameKind::Request));
            });
            let len = bytes.len();
            let what = format!("request {:?}", bytes.get(..4));
            let creates = matches!(&bytes[..], [0, 19 | 37, ..]);
            assert_memory_bounded(len, if creates { CREATING } else { BASE }, PER_BYTE, &what, || {
                let _ = frame::parse_request(&bytes);
                let response = world.request(*node, bytes, 20);
                assert_ne!(response, ExternalResponse::Refused, "node {node} has ended");
            });
        }
    })
}

/// Returns a running simulated cluster to send fuzzed input to. It has one controller, one broker, and a topic with
/// some records.
pub(super) fn running() -> World {
    let mut scenario = Scenario::parse("one-broker").expect("a scenario");
    scenario.node_config.offsets_topic_num_partitions = 2;
    let mut world = World::new(scenario, 1);
    world.set_checking(false);
    world.set_tracing(false);
    world.run_until(Time::from_ms(9_000));
    world
}

pub(super) fn palette() -> random::Palette {
    random::Palette {
        texts: ["orders", "", "g", "retention.ms", "1", "consumer", "range", "__consumer_offsets"]
            .map(Into::into)
            .to_vec(),
        ids: vec![Uuid::ZERO, Uuid::METADATA_TOPIC],
        numbers: vec![0, 0, 0, 1, 2, 3, -1, 100],
    }
}

fn request(rng: &mut Rng, apis: &[(ApiKey, RangeInclusive<i16>)], palette: &random::Palette) -> Bytes {
    let (key, versions) = &apis[rng.usize(..apis.len())];
    let version = match rng.u8(..50) {
        0 => rng.i16(..),
        _ => rng.i16(versions.clone()),
    };
    let header = RequestHeader {
        request_api_key: if rng.u8(..100) == 0 { rng.i16(-1..100) } else { key.code() },
        request_api_version: version,
        correlation_id: rng.i32(..),
        client_id: Some("input-fuzz".into()),
    };
    let mut frame = header.to_bytes(key.request_header_version(version)).expect("a header").to_vec();
    if let Some(schema) = key.request_schema().filter(|schema| schema.versions.contains(version)) {
        let size = rng.usize(1..4);
        let plain = random::Palette::default();
        let palette = if rng.u8(..4) == 0 { &plain } else { palette };
        frame.extend(random::message_of(rng, schema, version, size, palette));
    }
    if rng.u8(..3) > 0 {
        mutate(rng, &mut frame);
    }
    frame.into()
}
