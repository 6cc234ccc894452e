//! Real brokers repair damaged logs from each other, and delete what they no longer need to keep.

use serde_json::Value;

use super::{damage::Home, lab::until};

const PAIR: &str = "--brokers=2 --controllers=1";

fn segment(broker: u32, base_offset: u32) -> String {
    format!("node-{broker}/data/t-0/{base_offset:020}.log")
}

fn produce(home: &Home, values: &[&str]) {
    for value in values {
        home.run(&format!("produce t --value {value}"));
    }
}

fn await_nothing_set_aside(home: &Home) {
    until("nothing to be set aside", || {
        Some(home.status()).filter(|it| it["set_aside"] == Value::Null && it["unserved_records"] == 0)
    });
}

#[test]
fn a_damaged_leader_serves_the_rest_until_a_stale_replica_fills_its_holes() {
    let home = Home::new(PAIR);
    let _cluster = home.up();
    home.create("t", 2);
    produce(&home, &["one", "two", "three"]);
    home.run("stop 2");
    produce(&home, &["four", "five"]);
    home.run("stop 1");

    home.remove(&segment(1, 0));
    home.flip(&segment(1, 2), "three");
    home.run("start 1 --wait");
    home.await_records("t", "four\nfive\n");
    until("the count", || (home.status()["unserved_records"] == 3).then_some(()));

    home.run("start 2 --wait");
    home.await_records("t", "one\ntwo\nthree\nfour\nfive\n");
    await_nothing_set_aside(&home);
}

#[test]
fn a_damaged_last_batch_keeps_its_offset_and_a_consumer_still_reaches_the_end() {
    let home = Home::new(super::damage::COMBINED);
    let _cluster = home.up();
    home.create("t", 1);
    produce(&home, &["one", "two", "three"]);
    home.run("stop 1");

    home.flip(&segment(1, 2), "three");
    home.run("start 1 --wait");
    home.await_records("t", "one\ntwo\n");
    produce(&home, &["four"]);
    assert_eq!(home.run("tool kafka-get-offsets --topic t").trim(), "t:0:4");
}

#[test]
#[cfg(target_os = "linux")]
fn a_segment_that_is_emptied_after_a_kill_costs_no_later_one() {
    let home = Home::new(super::damage::COMBINED);
    let _cluster = home.up();
    home.create("t", 1);
    produce(&home, &["one", "two", "three", "four", "five"]);
    home.run("kill 1");

    std::fs::write(home.path(&segment(1, 2)), "").unwrap();
    home.run("start 1 --wait");
    home.await_log(1, "no segment has the offsets 2 to 3");
    home.await_records("t", "one\ntwo\nfive\n");
}

#[test]
fn the_records_of_an_unclean_election_are_counted_until_their_topic_is_deleted() {
    let home = Home::new(PAIR);
    let _cluster = home.up();
    home.run("topics create t --replication-factor 2 --config unclean.leader.election.enable=true");
    home.run("stop 2");
    produce(&home, &["one", "two"]);
    for line in ["stop 1", "start 2 --wait", "start 1 --wait"] {
        home.run(line);
    }

    let status = until("the count", || Some(home.status()).filter(|it| it["unserved_records"] == 2));
    assert!(status["set_aside"][0]["reason"].as_str().unwrap().contains("the offsets 0 to 1"), "{status}");
    assert!(home.run("status").contains("records that the topics lack: 2\n"));
    assert!(
        home.await_log(101, "unclean election")
            .lines()
            .any(|it| it.contains("WARN") && it.contains("unclean election"))
    );

    home.run("topics delete t");
    await_nothing_set_aside(&home);
}
