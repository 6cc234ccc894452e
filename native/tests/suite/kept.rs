//! Data directories, links and recordings written by earlier releases still open. `tests/kept` has the files.
//!
//! The archives were written by the commits da5608a (0.1.0), 2addba7 (0.2.0), 59d0acb6 (0.3.0), 3313c242 (0.4.0),
//! 5428dcc1 (0.5.0), f2eb7eb1 (0.6.0), e05dbebe (0.7.0) and 73e239d69 (0.8.0). `cargo xtask compat --record` writes the
//! next one.
//!
//! `kafka-4.3-recordings.tgz` has two recordings of a node of the last build that followed Kafka 4.3, which calls
//! itself 0.4.0. Java's 4.4.0 clients and the lab's tools sent it the requests whose responses Kafka 4.4 changed.
//!
//! Each other archive holds:
//!
//! - `cluster`, since 0.1.0: A cluster directory whose processes were killed. From 0.3.0 it has a group of the consumer
//!   protocol, a share group and a quota.
//! - `recordings`, since 0.1.0: The recordings of that node, and of a simulated cluster with its clients. From 0.5.0,
//!   also of a broker and a controller that restart on existing logs. From 0.6.0, also of two that restart after a
//!   kill, and of a broker that starts with set-aside directories.
//! - `link.txt`, `link.json`, since 0.1.0: A link, and the result of its replay.
//! - `secure`, since 0.3.0: The directory of a secured cluster, whose certificates are valid for ten years.
//! - `storage`, since 0.4.0: A cluster with two log directories, a moved replica, remote segments and `_schemas`.
//!   From 0.7.0 it has a dead letter that `resend` has sent back.
//! - `schemas.json`, since 0.4.0: The schemas, IDs and GUIDs that its registry served.
//! - `replicated`, since 0.5.0: Three brokers and three controllers that were shut down cleanly.
//! - `set-aside`, since 0.6.0: Two brokers and a controller. Broker 1 has set aside the records that `unclean` lost in
//!   an unclean election, and the whole replica of `unknown`, a topic that the restored metadata lacks. In 0.6.0 it
//!   also has duplicates of those that `repaired` serves. From 0.7.0 each such directory has `set-aside.json`, each node's
//!   configuration has a copy, and broker 1 has a hole in `repaired`, which it lists in `lost-offsets`.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    process::Command,
    thread,
};

use kafka_lab::client::admin::Client;
use lab_protocol::wire::{
    api_versions::ApiVersionsRequest,
    update_features::{FeatureUpdateKey, UpdateFeaturesRequest},
};
use lab_sim::recording::Recording;
use serde_json::Value;

use crate::lab::{Cluster, run, signal, stderr, stdout, until};

/// The first broker's port in the test clusters saved by earlier releases. The first controller's is 100 higher.
const PORT: u16 = 34092;

/// Returns the releases that have an archive. `cargo xtask compat` fails if a release has none.
fn releases() -> Vec<String> {
    let files = crate::checkout::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kept"));
    let names = files.iter().map(|path| path.file_name().unwrap().to_str().unwrap());
    let releases: Vec<String> = names.filter_map(|name| Some(name.strip_suffix(".tar.gz")?.to_owned())).collect();
    assert!(releases.len() >= 8, "{releases:?}");
    releases
}

fn is_since(release: &str, first: &str) -> bool {
    let numbers = |version: &str| Vec::from_iter(version.split('.').map(|part| part.parse::<u32>().expect(version)));
    numbers(release) >= numbers(first)
}

/// Runs `test` for the release `first` and each later one. They run at the same time, because a cluster that was killed
/// mostly waits for its broker session to expire.
fn for_releases_since(first: &str, test: impl Fn(&str) + Sync) {
    let releases = releases();
    assert!(releases.iter().any(|release| release == first), "{first} has no archive");

    thread::scope(|scope| {
        for release in releases.iter().filter(|release| is_since(release, first)) {
            thread::Builder::new().name(release.clone()).spawn_scoped(scope, || test(release)).unwrap();
        }
    });
}

/// Extracts `entry`, a top-level file or directory, from the test archive of an earlier `release` into `directory`. For
/// a directory, only its contents are extracted.
fn extract(release: &str, entry: &str, directory: &Path) {
    let archive = format!("{}/tests/kept/{release}.tar.gz", env!("CARGO_MANIFEST_DIR"));
    let depth = if entry.contains('.') { "--strip-components=1" } else { "--strip-components=2" };
    let status =
        Command::new("tar").args(["xzf", &archive, depth, "-C"]).arg(directory).arg(format!("./{entry}")).status();
    assert!(status.expect("tar").success());
}

/// Starts a cluster on a copy of the cluster directory `entry` that an earlier `release` wrote. Only the port numbers in the
/// copied files are updated, so any absolute paths in them still point to the original location.
fn start(release: &str, entry: &str) -> Cluster {
    start_with(release, entry, &[])
}

/// Like [`start`], with further options of `up`.
fn start_with(release: &str, entry: &str, options: &[&str]) -> Cluster {
    start_nodes(release, entry, &[1], &[&["--brokers", "1", "--combined"], options].concat())
}

/// Like [`start`], for a cluster of these `nodes` and with only these options of `up`.
fn start_nodes(release: &str, entry: &str, nodes: &[u32], options: &[&str]) -> Cluster {
    Cluster::prepared(options, |directory, port| copy_cluster(release, entry, nodes, directory, port))
}

/// Extracts the cluster directory `entry` into `directory`, and moves its ports to those that begin at `port`.
fn copy_cluster(release: &str, entry: &str, nodes: &[u32], directory: &Path, port: u16) {
    extract(release, entry, directory);

    let mut files = vec!["cluster.json".to_owned()];
    for node in nodes {
        files.push(format!("node-{node}/server.properties"));
        if is_since(release, "0.7.0") {
            files.push(format!(".node-{node}.properties"));
        }
    }

    for file in files.iter().map(|name| directory.join(name)) {
        let mut text = fs::read_to_string(&file).unwrap();
        for offset in [0, 1, 2, 100, 101, 102] {
            text = text.replace(&(PORT + offset).to_string(), &(port + offset).to_string());
        }
        fs::write(file, text).unwrap();
    }
}

/// Asserts that a cluster started from an earlier release's directory still has its records, committed offsets and
/// configuration, then writes one more record. Returns the broker's address.
fn assert_data_intact(cluster: &Cluster) -> String {
    let bootstrap = format!("127.0.0.1:{}", cluster.port);
    let client = |args: &[&str]| {
        let output = run(&[args, &["--bootstrap", &bootstrap]].concat());
        assert!(output.status.success(), "{args:?}: {}", stderr(&output));
        String::from_utf8(output.stdout).unwrap()
    };
    let topics = client(&["topics", "list"]);
    assert!(topics.lines().any(|topic| topic == "orders"), "{topics}");
    assert!(!topics.contains("gone"), "a deleted topic is back: {topics}");
    let mut orders: Vec<String> = client(&["consume", "orders", "--exit"]).lines().map(str::to_owned).collect();
    let mut written: Vec<String> = (1..=20).map(|n| format!("order {n}")).collect();
    orders.sort();
    written.sort();
    assert_eq!(orders, written);
    let configs = client(&["configs", "describe", "--topic", "orders"]);
    assert!(configs.lines().any(|line| line.starts_with("retention.ms") && line.contains("-1")), "{configs}");
    client(&["produce", "orders", "--value", "order 21"]);
    assert_eq!(client(&["consume", "orders", "--group", "billing", "--exit"]), "order 21\n");
    bootstrap
}

#[test]
fn a_directory_of_0_2_0_starts_with_all_its_data() {
    assert_data_intact(&start("0.2.0", "cluster"));
}

#[test]
fn directories_since_0_3_0_also_keep_their_groups_quotas_and_security() {
    for_releases_since("0.3.0", |release| {
        let cluster = start(release, "cluster");
        let bootstrap = assert_data_intact(&cluster);
        let client = |words: &str| {
            let words: Vec<&str> = words.split(' ').collect();
            let output = run(&[&words[..1], &["--bootstrap", &bootstrap], &words[1..]].concat());
            assert!(output.status.success(), "{release}, {words:?}: {}", stderr(&output));
            String::from_utf8(output.stdout).unwrap()
        };
        assert_eq!(client("consume orders --group audit --group-protocol consumer --exit"), "order 21\n");
        let share = "tool kafka-console-share-consumer --topic orders --group workers --max-messages 1";
        assert_eq!(client(share), "order 21\n");
        let quotas = client("tool kafka-configs --describe --entity-type clients --entity-name slow");
        assert!(quotas.contains("producer_byte_rate=1024"), "{quotas}");

        let secure = start(release, "secure");
        assert_eq!(secure.control(&["consume", "orders", "--exit"]), "secret\n");
        let acls = run(&["tool", "--dir", &secure.dir.path().to_string_lossy(), "kafka-acls", "--list"]);
        assert!(String::from_utf8_lossy(&acls.stdout).contains("User:app"), "{}", stderr(&acls));
    });
}

#[test]
fn directories_since_0_4_0_keep_their_disks_remote_segments_schemas_and_resends() {
    for_releases_since("0.4.0", |release| {
        let cluster = start_with(release, "storage", &["--disks", "2", "--tiered", "--schema-registry", "0"]);
        assert_eq!(sorted_lines(&cluster.control(&["consume", "moved", "--exit"])), ["partition 0", "partition 1"]);
        assert!(cluster.dir.path().join("node-1/data-2/moved-0").is_dir(), "{release}: the replica left its disk");
        assert_tiering_resumes(&cluster);
        assert_schemas_unchanged(release, &cluster);
        if is_since(release, "0.7.0") {
            assert_resend_is_recorded(&cluster);
        }
    });
}

#[test]
fn directories_since_0_5_0_resume_replication_after_a_clean_shutdown() {
    for_releases_since("0.5.0", |release| {
        let cluster = start_nodes(release, "replicated", &[1, 2, 3, 101, 102, 103], &[]);
        assert_data_intact(&cluster);

        for partition in 0..3 {
            let segment = |broker: u32| {
                let path = format!("node-{broker}/data/orders-{partition}/00000000000000000000.log");
                fs::read(cluster.dir.path().join(&path)).expect(&path)
            };
            until("the replicas to agree", || (segment(1) == segment(2) && segment(1) == segment(3)).then_some(()));
        }
    });
}

/// Tests that a topic's name is no evidence for deleting what was set aside. The directory of `unclean` has no topic
/// ID, and that of `unknown` has one that this cluster never deleted.
#[test]
fn records_that_0_6_0_set_aside_stay_readable_and_outlive_a_topic_of_their_name() {
    let original = tempfile::tempdir().unwrap();
    extract("0.6.0", "set-aside", original.path());

    let assert_kept = |cluster: &Cluster, when: &str| {
        assert_still_set_aside(cluster, original.path(), "unclean", &["lost 1", "lost 2", "lost 3"], when);
        assert_still_set_aside(cluster, original.path(), "repaired", &["duplicate 2", "duplicate 3"], when);
        assert_still_set_aside(cluster, original.path(), "unknown", &["whole 1", "whole 2"], when);
    };

    let mut cluster = start_nodes("0.6.0", "set-aside", &[1, 2, 101], &["--brokers", "2", "--controllers", "1"]);
    await_replicated(&cluster, "unclean", "before\nafter\n");
    await_replicated(&cluster, "repaired", "duplicate 1\nduplicate 2\nduplicate 3\n");
    until("the count", || (cluster.status()["unserved_records"] == 5).then_some(()));
    assert_kept(&cluster, "after the start");

    create_replicated(&cluster, "unknown");
    for topic in ["unclean", "unknown"] {
        cluster.control(&["topics", "delete", topic]);
        let replica = cluster.dir.path().join(format!("node-1/data/{topic}-0"));
        until("the replica to be deleted", || (!replica.exists()).then_some(()));
        create_replicated(&cluster, topic);
    }
    assert_kept(&cluster, "after the topic was recreated");

    signal(cluster.supervisor_pid(), "TERM");
    cluster.restart();
    for topic in ["unclean", "unknown"] {
        await_replicated(&cluster, topic, NEW_VALUES);
    }
    assert_kept(&cluster, "after the restart");
}

#[test]
fn directories_since_0_7_0_keep_their_configuration_copies_holes_and_set_aside_notes() {
    for_releases_since("0.7.0", |release| {
        let original = tempfile::tempdir().unwrap();
        extract(release, "set-aside", original.path());
        let cluster = Cluster::prepared(&["--brokers", "2", "--controllers", "1"], |directory, port| {
            copy_cluster(release, "set-aside", &[1, 2, 101], directory, port);
            fs::remove_file(directory.join("node-2/server.properties")).unwrap();
        });

        // Only the copy has this setting.
        let restored = fs::read_to_string(cluster.dir.path().join("node-2/server.properties")).unwrap();
        assert!(restored.contains("log.retention.hours=9999"), "{release}: {restored}");

        await_replicated(&cluster, "unclean", "before\nafter\n");
        let holes = "node-1/data/repaired-0/lost-offsets";
        assert!(original.path().join(holes).is_file(), "{release}");
        until("the hole to be filled", || (!cluster.dir.path().join(holes).exists()).then_some(()));
        await_replicated(&cluster, "repaired", "part 1\npart 2\npart 3\n");
        let replica = |node: u32| exported_values(&cluster.dir.path().join(format!("node-{node}/data/repaired-0")));
        assert_eq!(replica(1), replica(2), "{release}");

        until("the count", || (cluster.status()["unserved_records"] == 5).then_some(()));
        assert_still_set_aside(&cluster, original.path(), "unclean", &["lost 1", "lost 2", "lost 3"], release);

        // Only the topic ID in `set-aside.json` permits this deletion.
        let lost = set_aside_dir(original.path(), "unclean");
        let lost = cluster.dir.path().join(lost.strip_prefix(original.path()).unwrap());
        cluster.control(&["topics", "delete", "unclean"]);
        until("the set-aside records to be deleted", || (!lost.exists()).then_some(()));
        assert_still_set_aside(&cluster, original.path(), "unknown", &["whole 1", "whole 2"], release);
    });
}

/// The values of a recreated topic. They take every offset that is set aside, so equal offsets prove no duplicate.
const NEW_VALUES: &str = "new 0\nnew 1\nnew 2\nnew 3\n";

/// Creates `topic` on both brokers, with [`NEW_VALUES`].
fn create_replicated(cluster: &Cluster, topic: &str) {
    cluster.control(&["topics", "create", topic, "--replication-factor", "2"]);
    for value in NEW_VALUES.lines() {
        cluster.control(&["produce", topic, "--value", value]);
    }

    await_replicated(cluster, topic, NEW_VALUES);
}

/// Waits until `topic` has two in-sync replicas, and serves exactly the lines of `values`.
fn await_replicated(cluster: &Cluster, topic: &str, values: &str) {
    until(&format!("the ISR of {topic}"), || cluster.partition(topic).filter(|(_, in_sync)| *in_sync == 2));

    let served = || stdout(&cluster.try_control(&["consume", topic, "--exit"]));
    until(&format!("{topic} to serve {values:?}"), || (served() == values).then_some(()));
}

/// Asserts that `cluster` has the segments of `topic` that are set aside in the cluster directory `original`, that
/// `log export` reads `values` from them, and that `status` lists them.
fn assert_still_set_aside(cluster: &Cluster, original: &Path, topic: &str, values: &[&str], when: &str) {
    let then = set_aside_dir(original, topic);
    let relative = then.strip_prefix(original).unwrap();
    let now = cluster.dir.path().join(relative);
    assert!(now.is_dir(), "{relative:?} is gone {when}");
    assert_eq!(segments(&now), segments(&then), "{relative:?} {when}");
    assert_eq!(exported_values(&now), values, "{relative:?} {when}");

    let status = cluster.status();
    let mut listed = status["set_aside"].as_array().into_iter().flatten();
    let entry = listed.find(|entry| Path::new(entry["path"].as_str().unwrap()).ends_with(relative));
    let entry = entry.unwrap_or_else(|| panic!("{relative:?} is not listed {when}: {status}"));
    assert!(entry["node"] == 1 && entry["bytes"].as_u64().unwrap() > 0, "{entry} {when}");
}

/// Returns the directory in which broker 1 of the cluster in `directory` has set records of `topic` aside.
fn set_aside_dir(directory: &Path, topic: &str) -> PathBuf {
    let prefix = format!("{topic}-0.");
    let mut paths = crate::checkout::entries(directory.join("node-1/data")).into_iter();
    paths.find(|path| path.file_name().unwrap().to_string_lossy().starts_with(&prefix)).expect(topic)
}

/// Returns the bytes of each segment in `directory`, by its file name.
fn segments(directory: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let mut paths = crate::checkout::entries(directory);
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "log"));
    paths.iter().map(|path| (path.file_name().unwrap().to_owned(), fs::read(path).unwrap())).collect()
}

fn exported_values(directory: &Path) -> Vec<String> {
    let output = run(&["log", "export", &directory.to_string_lossy()]);
    assert!(output.status.success(), "{directory:?}: {}", stderr(&output));

    let value = |line: &str| serde_json::from_str::<Value>(line).unwrap()["value"].as_str().unwrap().to_owned();
    stdout(&output).lines().map(value).collect()
}

fn sorted_lines(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

/// Asserts that the remote segments of an earlier release are read, and that its store takes a new one.
fn assert_tiering_resumes(cluster: &Cluster) {
    let events = |last: u32| (1..=last).map(|n| format!("event {n}\n")).collect::<String>();
    assert_eq!(cluster.control(&["consume", "history", "--exit"]), events(9));

    cluster.control(&["produce", "history", "--value", "event 10"]);
    let dir = cluster.dir.path().to_string_lossy();
    let local_start = ["tool", "--dir", &dir, "kafka-get-offsets", "--topic", "history", "--time", "earliest-local"];
    until("the local segment to be deleted", || (run(&local_start).stdout == b"history:0:10\n").then_some(()));
    assert_eq!(cluster.control(&["consume", "history", "--exit"]), events(10));
}

/// Asserts that a dead letter which an earlier release has sent back is not sent again.
fn assert_resend_is_recorded(cluster: &Cluster) {
    let output = cluster.try_control(&["resend", "jobs-dlq"]);
    assert!(!output.status.success() && stderr(&output).contains("--if-sent"), "{output:?}");
    assert_eq!(cluster.control(&["consume", "jobs", "--exit"]), "print\nprint\n");
}

/// Asserts that the registry serves the texts, IDs and GUIDs that `release` served, and decodes its records.
fn assert_schemas_unchanged(release: &str, cluster: &Cluster) {
    let directory = tempfile::tempdir().unwrap();
    extract(release, "schemas.json", directory.path());
    let then: Vec<Value> = serde_json::from_slice(&fs::read(directory.path().join("schemas.json")).unwrap()).unwrap();
    let file: Value = serde_json::from_slice(&fs::read(cluster.dir.path().join("cluster.json")).unwrap()).unwrap();
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let get = |path: &str| -> Value {
        let url = format!("{}{path}", file["schema_registry"].as_str().expect("the registry's URL"));
        serde_json::from_str(&agent.get(url).call().unwrap().body_mut().read_to_string().unwrap()).unwrap()
    };
    let now = get("/schemas?deleted=true");
    assert_eq!(now.as_array().unwrap().len(), then.len(), "{release}: {now}");
    for (index, version) in then.iter().enumerate() {
        for (field, value) in version.as_object().unwrap() {
            assert_eq!(&now[index][field], value, "{release}: {field} of {version}");
        }
        let by_guid = get(&format!("/schemas/guids/{}", version["guid"].as_str().unwrap()));
        assert_eq!(by_guid["schema"], version["schema"], "{release}");
    }
    for topic in ["stock", "parcels", "returns"] {
        let record: Value = serde_json::from_str(&cluster.control(&["consume", topic, "--exit", "--decode"])).unwrap();
        assert_eq!(record["units"], 3, "{release}: {topic}");
    }
}

/// Tests that every field of an earlier release's challenge report is still read, by writing the report again.
#[test]
fn challenge_reports_are_read_whole() {
    let mut reports = crate::checkout::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/../web/testdata"));
    reports.retain(|path| path.to_string_lossy().contains("-report-"));
    assert!(reports.len() >= 2, "{reports:?}");
    for path in reports {
        let bytes = fs::read(&path).unwrap();
        let report: lab_grader::Report = serde_json::from_slice(&bytes).unwrap();
        assert_eq!(serde_json::to_value(report).unwrap(), serde_json::from_slice::<Value>(&bytes).unwrap(), "{path:?}");
    }
}

/// Tests that a cluster directory from release 0.1.0 starts with all its data and can be upgraded. That release had no
/// transactions, so `transaction.version` stays at level 0 until `kafka-features upgrade` is run.
#[test]
fn a_directory_of_0_1_0_starts_with_all_its_data_and_can_be_upgraded() {
    const FEATURE: &str = "transaction.version";
    let cluster = start("0.1.0", "cluster");
    let bootstrap = assert_data_intact(&cluster);
    let connect = || Client::connect(&bootstrap).expect("it listens");
    let level = || {
        let (client_software_name, client_software_version) = ("test".into(), "1".into());
        let response = connect()
            .call(&ApiVersionsRequest { client_software_name, client_software_version, ..Default::default() })
            .unwrap();
        response.finalized_features.iter().find(|feature| feature.name == FEATURE).map_or(0, |f| f.max_version_level)
    };
    assert_eq!(level(), 0);
    let update = FeatureUpdateKey { feature: FEATURE.into(), max_version_level: 2, ..Default::default() };
    let response =
        connect().call(&UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() }).unwrap();
    assert_eq!(response.error_code, 0, "{response:?}");
    until("the new level", || (level() == 2).then_some(()));
}

/// Tests that the features of Kafka 4.4 stay off in a cluster of an earlier release until it is upgraded.
#[test]
fn a_directory_of_kafka_4_3_keeps_its_feature_levels_until_it_is_upgraded() {
    let cluster = start("0.3.0", "secure");
    let tool = |line: &str| {
        let dir = cluster.dir.path().to_string_lossy();
        let output = run(&[&["tool", "--dir", &dir], &line.split(' ').collect::<Vec<_>>()[..]].concat());
        format!("{}{}", String::from_utf8_lossy(&output.stdout), stderr(&output))
    };
    let has_level = |feature: &str, level: &str| {
        let is_row = |row: &str| row.contains(feature) && row.contains(&format!("FinalizedVersionLevel: {level} "));
        tool("kafka-features describe").lines().any(is_row)
    };
    let reject = |value: &str| {
        cluster.control(&["produce", "jobs", "--value", value]);
        let output = tool("kafka-console-share-consumer --topic jobs --group workers --reject --max-messages 1");
        assert!(output.contains(value), "{output}");
    };
    cluster.control(&["topics", "create", "jobs"]);
    cluster.control(&["topics", "create", "dlq.jobs", "--config", "errors.deadletterqueue.group.enable=true"]);
    tool(
        "kafka-configs --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest,\
         errors.deadletterqueue.topic.name=dlq.jobs,errors.deadletterqueue.copy.record.enable=true",
    );
    let (acl, unregister) = (
        "kafka-acls --add --deny-principal User:x --deny-host 10.0.0.0/8 --operation Read --topic jobs",
        "kafka-cluster unregister-controller --id 7",
    );
    assert!(has_level("metadata.version", "4.3-IV0") && has_level("share.version", "1"));
    assert!(tool(acl).contains("require metadata version 4.4-IV1"), "{}", tool(acl));
    assert!(tool(unregister).contains("too old to support controller unregistration"), "{}", tool(unregister));
    reject("before");

    let upgraded = tool("kafka-features upgrade --release-version 4.4");
    assert!(upgraded.contains("metadata.version was upgraded to 33."), "{upgraded}");
    until("the new levels", || {
        (has_level("metadata.version", "4.4-IV2") && has_level("share.version", "2")).then_some(())
    });
    assert!(!tool(acl).contains("Error") && tool(unregister).contains("Controller ID 7 is not currently registered"));
    reject("after");
    assert_eq!(cluster.control(&["consume", "dlq.jobs", "--count", "1"]), "after\n");
}

fn last_json(bytes: &[u8]) -> Value {
    serde_json::from_str(String::from_utf8_lossy(bytes).lines().last().expect("a line")).expect("JSON")
}

#[test]
fn links_open_at_their_place() {
    for release in &releases() {
        let directory = tempfile::tempdir().unwrap();
        extract(release, "link.txt", directory.path());
        extract(release, "link.json", directory.path());
        let output = run(&["replay", "--json", &directory.path().join("link.txt").to_string_lossy()]);
        assert!(output.status.success(), "{release}: {}", stderr(&output));
        let link = fs::read_to_string(directory.path().join("link.txt")).unwrap();
        for (input, cause) in [("missing.recording", "there is no file"), (&format!("{}&if=a", link.trim()), "`&if=`")]
        {
            assert!(stderr(&run(&["replay", input])).contains(cause), "{input}");
        }
        let named = run(&["replay", &format!("{}&release=0.0.1", link.trim())]);
        assert!(named.status.success() && stderr(&named).contains("made with Kafka Lab 0.0.1"), "{}", stderr(&named));
        let (then, now) =
            (last_json(&fs::read(directory.path().join("link.json")).unwrap()), last_json(&output.stdout));
        for key in ["scenario", "seed", "sim_ms"] {
            assert!(!now[key].is_null() && now[key] == then[key], "{release}: {now} was {then}");
        }
    }
}

#[test]
fn recordings_are_read_whole_and_replayed_up_to_their_first_difference() {
    for release in &releases() {
        let directory = tempfile::tempdir().unwrap();
        extract(release, "recordings", directory.path());
        let mut programs = Vec::new();
        for file in fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap().path()) {
            let recording = Recording::open(fs::read(&file).unwrap()).unwrap_or_else(|e| panic!("{file:?}: {e}"));
            let inputs = recording.count_inputs().unwrap_or_else(|e| panic!("{release} {file:?}: {e}"));
            assert!(inputs > 10 && recording.header.made_by == *release, "{release} {file:?}");
            programs.push(recording.header.program.name());

            let output = run(&["replay", "--json", &file.to_string_lossy()]);
            let (report, message) = (last_json(&output.stdout), stderr(&output));
            // The later releases' recordings all replay whole, as the release of Kafka that they followed.
            assert!(output.status.success() || ["0.1.0", "0.2.0"].contains(&release.as_str()), "{file:?}: {message}");
            if output.status.success() {
                assert!(report["inputs"].as_u64().unwrap() + 1 >= inputs, "{release} {file:?}: {report}");
            } else {
                assert_eq!(report["recorded_inputs"], inputs, "{release} {file:?}: {message}");
                let replayed = report["inputs"].as_u64().unwrap();
                let is_numbered =
                    message.contains(&format!("input {} (", replayed + 1)) || message.contains("input 0 (");
                assert!(is_numbered && message.contains(&format!("recorded by version {release}")), "{message}");
            }
        }
        programs.sort_unstable();
        programs.dedup();
        assert_eq!(programs, ["admin", "broker", "consumer", "controller", "producer"], "{release}");
    }
}

/// Tests the requests that Kafka 4.4 changed, in recordings that were made before Kafka Lab followed it.
#[test]
fn recordings_that_followed_kafka_4_3_replay_whole() {
    let directory = tempfile::tempdir().unwrap();
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/kept/kafka-4.3-recordings.tgz");
    assert!(Command::new("tar").args(["xzf", archive, "-C"]).arg(directory.path()).status().expect("tar").success());
    let files: Vec<_> = fs::read_dir(directory.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert!(files.len() >= 2, "{files:?}");
    for file in files {
        let recording = Recording::open(fs::read(&file).unwrap()).unwrap();
        let replayed = recording.replay().unwrap_or_else(|error| panic!("{file:?}: {error}"));
        assert!(replayed.inputs + 1 >= recording.count_inputs().unwrap(), "{file:?}");
    }
}
