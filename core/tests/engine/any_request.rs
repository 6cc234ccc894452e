//! Sends every advertised API in every version to a running cluster, with contents from plausible to absurd. No client
//! request may crash a node.

use bytes::Bytes;
use fastrand::Rng;
use lab_common::id::{ConnId, NodeId, Uuid};
use lab_protocol::wire::{api::ApiKey, header::RequestHeader, message::Message};
use lab_runtime::machine::{Input, Listener, Time};
use lab_sim::sim::{Scenario, World};
use lab_testkit::random;

const ROUNDS: u64 = 5;

fn running() -> World {
    let mut world = World::new(Scenario::parse("sandbox").expect("a scenario of that name"), 1);
    world.run_until(Time::from_ms(8_000));
    world
}

fn request(rng: &mut Rng, key: ApiKey, version: i16, palette: &random::Palette) -> Bytes {
    let header = RequestHeader {
        request_api_key: key.code(),
        request_api_version: version,
        correlation_id: 1,
        client_id: Some("any".into()),
    };
    let mut frame = header.to_bytes(key.request_header_version(version)).expect("a header").to_vec();
    let schema = key.request_schema().expect("an advertised API");
    let size = rng.usize(1..4);
    frame.extend(random::message_of(rng, schema, version, size, palette));
    frame.into()
}

/// Sends random requests in every version of the API `key` to `node`, in a clone of the simulation `base`. Each request
/// uses its own connection, and takes its field values from `palette`. The simulation then keeps running, so that a
/// panic caused by a request fails the test.
fn try_all(base: &World, node: NodeId, listener: Listener, key: ApiKey, palette: &random::Palette) {
    let mut world = base.clone();
    let versions = key.versions().expect("an advertised API");
    for version in versions {
        for seed in 0..ROUNDS {
            let mut rng = Rng::with_seed(seed);
            let bytes = request(&mut rng, key, version, palette);
            let conn = ConnId(1_000_000 + version as u64 * ROUNDS + seed);
            let (peer, principal) = ("10.0.0.1:4444".into(), "User:ANONYMOUS".into());
            world.inject(node, Input::Opened { conn, listener: Some(listener), peer, principal });
            world.inject(node, Input::Frame { conn, bytes, cause: None });
            world.run_for(10);
        }
        world.run_for(1_000);
    }
    world.run_for(3_000);
}

#[test]
fn no_request_ends_a_broker() {
    try_node(1, Listener::Broker);
}

#[test]
fn no_request_ends_the_active_controller() {
    try_node(101, Listener::Controller);
}

#[test]
fn no_request_ends_another_controller() {
    try_node(102, Listener::Controller);
}

fn try_node(node: i32, listener: Listener) {
    let base = running();
    let orders = base.topic_id("orders").expect("a topic orders");
    let plausible = random::Palette {
        texts: vec!["orders".into(), "".into(), "retention.ms".into(), "1".into()],
        ids: vec![orders, Uuid::ZERO, Uuid::METADATA_TOPIC],
        numbers: vec![0, 1, 2, 3, -1, 100, 101],
    };
    let metadata = random::Palette {
        texts: vec!["__cluster_metadata".into(), "lab".into()],
        ids: vec![Uuid::METADATA_TOPIC],
        numbers: vec![0, 0, 0, 1, -1],
    };
    for palette in [plausible, metadata, random::Palette::default()] {
        for (key, _) in ApiKey::all_advertised(listener) {
            try_all(&base, NodeId(node), listener, key, &palette);
        }
    }
}
