//! Tests that the same scripts and the same session give identical results on native and on wasm32.
//!
//! `cargo xtask test wasm` first replays the session with the native binary, and passes the hash in `LAB_GOLDEN_HASH`
//! when it compiles this test for wasm32. It also records real nodes, into the file that `LAB_RECORDINGS` names.

use lab_protocol::wire::batch::{Batch, BatchBuilder, Codec};
use lab_sim::{
    recording::Recording,
    sim::{Scenario, Session, World, script},
};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

/// A saved simulator session, encoded as in a share link. During the session, the cluster loses a partition leader, has
/// a follower cut off from the network, and loses the quorum leader. It then recovers.
const SESSION: &str = include_str!("../testdata/golden/session.txt");

/// The recorded inputs of real node processes, which the test replays. Each recording is prefixed with its length as 8
/// little-endian bytes.
#[cfg(target_arch = "wasm32")]
const RECORDINGS: &[u8] = include_bytes!(env!("LAB_RECORDINGS"));

const SCRIPTS: &[(&str, &str)] = &[
    ("divergence", include_str!("../testdata/sim/divergence.txt")),
    ("election", include_str!("../testdata/sim/election.txt")),
    ("idempotence", include_str!("../testdata/sim/idempotence.txt")),
    ("isr", include_str!("../testdata/sim/isr.txt")),
    ("min-insync", include_str!("../testdata/sim/min-insync.txt")),
    ("quorum", include_str!("../testdata/sim/quorum.txt")),
];

#[test]
fn scripts_print_the_same_output() {
    for (name, expected) in SCRIPTS {
        let printed = script::run(expected).unwrap_or_else(|why| panic!("{name}: {why}"));
        let line = printed.lines().zip(expected.lines()).position(|(p, e)| p != e);
        let around = |text: &str| text.lines().skip(line.unwrap_or(0)).take(3).collect::<Vec<_>>().join("\n");
        assert!(printed == *expected, "{name}: got\n{}\nexpected\n{}", around(&printed), around(expected));
    }
}

#[test]
fn a_session_ends_in_the_same_hash() {
    let session = Session::from_link(SESSION.trim()).expect("the session can be read");
    let replay = || World::from_session(&session).expect("the session can be replayed");
    let world = replay();
    assert_eq!(world.hash(), replay().hash(), "two replays differ");
    assert_eq!(world.violations(), &[] as &[String]);
    if let Some(native) = option_env!("LAB_GOLDEN_HASH") {
        assert_eq!(format!("{:016x}", world.hash()), native, "wasm32 and native differ");
    }
}

/// A session's hash covers the bytes of its batches.
#[test]
fn each_codec_writes_the_same_bytes() {
    let checksums = Codec::ALL.map(|codec| {
        let mut builder = BatchBuilder::new().codec(codec);
        for order in 0..4000_u64 {
            builder.push(0, None, Some(format!("order {} of customer {}", order.pow(3), order % 97).as_bytes()), &[]);
        }
        Batch::parse(&builder.build()).expect("a whole batch").header.crc
    });
    assert_eq!(checksums, [3_391_475_892, 1_254_245_817, 3_066_995_671, 107_710_909, 3_775_307_732]);
}

// Natively, the `native` package tests this with nodes that it starts.
#[cfg(target_arch = "wasm32")]
#[test]
fn what_real_nodes_did_is_done_again() {
    let mut rest = RECORDINGS;
    let mut inputs = 0;
    while let Some((len, bytes)) = rest.split_first_chunk() {
        let (recording, after) = bytes.split_at(u64::from_le_bytes(*len) as usize);
        let recording = Recording::open(recording).expect("a recording of this version");
        // Compares the hash after each input.
        let replayed =
            recording.replay().unwrap_or_else(|error| panic!("{}: {error}", recording.header.program.name()));
        inputs += replayed.inputs;
        rest = after;
    }
    assert!(inputs > 300, "real nodes have more to do: {inputs} inputs");
}

#[test]
fn what_simulated_nodes_did_is_done_again() {
    let mut world = World::recorded(Scenario::parse("one-broker").expect("it exists"), 3);
    world.run_for(8000);
    for recording in world.recordings() {
        Recording::open(recording).and_then(|recording| recording.replay()).expect("the same again");
    }
}
