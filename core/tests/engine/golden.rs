//! Tests that sessions, codecs and recordings give repeatable results. `cargo xtask test wasm` compares them with the
//! results of the page's module.

use lab_protocol::wire::batch::{Batch, BatchBuilder, Codec};
use lab_sim::{
    recording::Recording,
    sim::{Scenario, Session, World},
};

/// A saved simulator session, encoded as in a share link. During the session, the cluster loses a partition leader, has
/// a follower cut off from the network, and loses the quorum leader. It then recovers.
const SESSION: &str = include_str!("../../testdata/golden/session.txt");

#[test]
fn a_session_ends_in_the_same_hash() {
    let session = Session::from_link(SESSION.trim()).expect("the session can be read");
    let replay = || World::from_session(&session).expect("the session can be replayed");
    let world = replay();
    assert_eq!(world.hash(), replay().hash(), "two replays differ");
    assert_eq!(world.violations(), &[] as &[String]);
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

#[test]
fn what_simulated_nodes_did_is_done_again() {
    let mut world = World::recorded(Scenario::parse("one-broker").expect("it exists"), 3);
    world.run_for(8000);
    for recording in world.recordings() {
        Recording::open(recording).and_then(|recording| recording.replay()).expect("the same again");
    }
}
