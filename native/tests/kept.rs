//! What the first version (0.1.0, November 2026) left goes on: its data folder, links and recordings, kept in `tests/kept`.

use std::{fs, path::Path, process::Command};

#[path = "cluster/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;

use kafka_lab::admin::Client;
use lab::{Cluster, run, stderr, until};
use lab_core::wire::{
    api_versions::ApiVersionsRequest,
    update_features::{FeatureUpdateKey, UpdateFeaturesRequest},
};

/// Where its cluster was, and the ports of its only node: they stand in its files.
const FOLDER: &str = "/tmp/v1";
const PORT: u16 = 34092;

fn kept(name: &str) -> String {
    format!("{}/tests/kept/{name}", env!("CARGO_MANIFEST_DIR"))
}

/// As if it had been made here. Its processes were killed.
fn unpack(folder: &Path, port: u16) {
    let unpacked = Command::new("tar").args(["xzf", &kept("first-version.tar.gz"), "-C"]).arg(folder).status();
    assert!(unpacked.expect("tar").success());
    for file in ["cluster.json", "node-1/server.properties"].map(|file| folder.join(file)) {
        let text = fs::read_to_string(&file).unwrap().replace(FOLDER, &folder.to_string_lossy());
        let text = [0, 100]
            .iter()
            .fold(text, |text, after| text.replace(&(PORT + after).to_string(), &(port + after).to_string()));
        fs::write(file, text).unwrap();
    }
}

#[test]
fn its_data_folder_starts_with_all_that_was_acknowledged() {
    let cluster = Cluster::prepared(&["--brokers", "1", "--combined"], unpack);
    let bootstrap = format!("127.0.0.1:{}", cluster.port);
    let ask = |args: &[&str]| {
        let output = run(&[args, &["--bootstrap", &bootstrap]].concat());
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        String::from_utf8(output.stdout).unwrap()
    };
    let topics = ask(&["topics", "list"]);
    assert!(topics.lines().any(|topic| topic == "orders"), "{topics}");
    assert!(!topics.contains("gone"), "a deleted topic is back: {topics}");
    let mut orders: Vec<String> = ask(&["consume", "orders", "--exit"]).lines().map(str::to_owned).collect();
    let mut written: Vec<String> = (1..=20).map(|n| format!("order {n}")).collect();
    orders.sort();
    written.sort();
    assert_eq!(orders, written);
    // Its offsets, too: nothing is left to read for the group.
    let group = ask(&["groups", "describe", "billing"]);
    let lag = |line: &str| line.split_whitespace().nth(4).map(str::to_owned);
    let lags: Vec<String> = group.lines().filter(|line| line.starts_with("orders")).filter_map(lag).collect();
    assert_eq!(lags, ["0", "0"], "{group}");
    let configs = ask(&["configs", "describe", "--topic", "orders"]);
    assert!(configs.lines().any(|line| line.starts_with("retention.ms") && line.contains("-1")), "{configs}");
    ask(&["produce", "orders", "--value", "order 21"]);
    assert_eq!(ask(&["consume", "orders", "--exit"]).lines().count(), 21);
    is_lifted(&bootstrap);
}

/// It knew no transactions, and stays at their version 0 until somebody asks what `kafka-features upgrade` asks.
fn is_lifted(bootstrap: &str) {
    const FEATURE: &str = "transaction.version";
    let connect = || Client::connect(bootstrap).expect("it listens");
    let level = || {
        let (client_software_name, client_software_version) = ("test".into(), "1".into());
        let told = connect().call(&ApiVersionsRequest { client_software_name, client_software_version }).unwrap();
        told.finalized_features.iter().find(|feature| feature.name == FEATURE).map_or(0, |f| f.max_version_level)
    };
    assert_eq!(level(), 0);
    let update = FeatureUpdateKey { feature: FEATURE.into(), max_version_level: 2, ..Default::default() };
    let answer =
        connect().call(&UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() }).unwrap();
    assert_eq!(answer.error_code, 0, "{answer:?}");
    until("the new level", || (level() == 2).then_some(()));
}

#[test]
fn its_links_open_and_its_recordings_say_who_made_them() {
    let link = fs::read_to_string(kept("link.txt")).unwrap();
    let opened = run(&["replay", link.trim()]);
    assert!(opened.status.success(), "{}", stderr(&opened));
    let replayed = run(&["replay", &kept("controller.recording")]);
    let why = stderr(&replayed);
    assert!(replayed.status.success() || why.contains("recorded by version 0.1.0"), "{why}");
}
