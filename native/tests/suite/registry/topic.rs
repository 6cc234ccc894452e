//! The topic `_schemas`: its format, its settings, and compaction.

use kafka_lab::{client::admin::create_topic, testing::TestCluster};
use serde_json::{Value, json};

use super::{
    Registry, append, cluster, cluster_with,
    lab::{run, stderr, until},
    record, with,
};

const COMPACT: (&str, &str) = ("cleanup.policy", "compact");
const NOOP: (&str, &str) = (r#"{"keytype":"NOOP","magic":0}"#, "");

fn create(cluster: &TestCluster, partitions: i32, config: &[(&str, &str)]) {
    let config: Vec<_> = config.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
    create_topic(cluster.bootstrap_servers(), "_schemas", partitions, 1, &config).unwrap();
}

/// Runs a client command on `cluster`, and returns its output.
fn command(cluster: &TestCluster, line: &str) -> String {
    let words: Vec<_> = line.split(' ').chain(["--bootstrap-server", cluster.bootstrap_servers()]).collect();
    let output = run(&words);
    assert!(output.status.success(), "{line}: {}", stderr(&output));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns a line for each record of the topic, with a tab between its key and value.
fn dump(cluster: &TestCluster) -> String {
    let printed = command(cluster, "consume _schemas --exit --json");
    let records = printed.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    records
        .map(|it| [&it["key"], &it["value"]].map(|text| text.as_str().unwrap_or_default()).join("\t") + "\n")
        .collect()
}

pub(crate) fn schema_key(subject: &str, version: i32) -> String {
    format!(r#"{{"keytype":"SCHEMA","subject":"{subject}","version":{version},"magic":1}}"#)
}

#[test]
fn the_records_have_confluents_format() {
    let cluster = cluster();
    let registry = Registry::start(&cluster);
    registry.register("a", json!({ "schema": "\"int\"" }));
    registry.ok("PUT /config", json!({ "compatibility": "FULL" }));
    registry.ok("PUT /mode/b", json!({ "mode": "IMPORT" }));
    registry.delete("/subjects/a");
    let expected = [
        [
            &schema_key("a", 1),
            r#"{"subject":"a","version":1,"id":1,"schema":"\"int\"","deleted":false,"guid":"ef524ea1-b91e-7317-3d93-8ade36c1db32"}"#,
        ],
        [r#"{"keytype":"CONFIG","subject":null,"magic":0}"#, r#"{"compatibilityLevel":"FULL"}"#],
        [r#"{"keytype":"MODE","subject":"b","magic":0}"#, r#"{"mode":"IMPORT"}"#],
        [r#"{"keytype":"DELETE_SUBJECT","subject":"a","magic":0}"#, r#"{"subject":"a","version":1}"#],
    ];
    assert_eq!(dump(&cluster).lines().collect::<Vec<_>>(), expected.map(|record| record.join("\t")));
}

#[test]
fn an_existing_topic_is_read_and_no_id_in_it_is_reused() {
    let cluster = cluster();
    create(&cluster, 1, &[COMPACT]);
    let proto = r#"syntax = \"proto3\";   message A {int32 n = 1;}"#;
    append(
        &cluster,
        &[
            NOOP,
            (&schema_key("a", 1), r#"{"subject":"a","version":1,"id":3,"schema":"\"int\"","deleted":false}"#),
            (r#"{"keytype":"DELETE_SUBJECT","subject":"a","magic":0}"#, r#"{"subject":"a","version":1}"#),
            (
                &schema_key("p", 4),
                &format!(r#"{{"id":5,"schemaType":"PROTOBUF","references":null,"schema":"{proto}","ts":1}}"#),
            ),
            (r#"{"keytype":"CONFIG","subject":"p","magic":0}"#, r#"{"subject":"p","compatibilityLevel":"FULL"}"#),
            (&schema_key("x", 1), r#"{"subject":"x","version":1,"id":8,"schemaType":"XML","schema":"<a/>"}"#),
            (r#"{"keytype":"FUTURE","magic":9}"#, r#"{"id":11,"schema":"#),
            ("hello", "world"),
        ],
    );
    let registry = Registry::start(&cluster);
    assert_eq!((registry.get("/subjects"), registry.get("/subjects?deleted=true")), (json!(["p"]), json!(["a", "p"])));
    assert_eq!(registry.get("/config/p"), json!({ "compatibilityLevel": "FULL" }));
    let same = json!({ "schemaType": "PROTOBUF", "schema": "syntax=\"proto3\";\nmessage A { int32 n=1; }" });
    assert_eq!(registry.register("p", same), 5);
    assert!(registry.fails(50001, "POST /subjects/x/versions", record("X", "")).contains(&schema_key("x", 1)));
    registry.ok("PUT /config/x", json!({ "compatibility": "NONE" }));
    assert_eq!(registry.register("x", record("X", "")), 12);
    assert_eq!(registry.get("/subjects/x/versions/latest")["version"], 2);
    append(&cluster, &[(&schema_key("x", 3), r#"{"id":9,"schema":7}"#)]);
    registry.fails(50001, "GET /subjects/x/versions/latest", Value::Null);

    // This record may have had any ID.
    append(&cluster, &[(&schema_key("y", 1), r#"{"subject":"y","version":1,"id":1"#)]);
    assert!(registry.fails(50001, "POST /subjects/z/versions", record("Z", "")).contains(&schema_key("y", 1)));
    assert_eq!(registry.register("z", record("X", "")), 12);
    append(&cluster, &[(&schema_key("y", 1), "")]);
    assert_eq!(registry.register("y", record("Y", "")), 13);
}

#[test]
fn a_data_contract_is_neither_copied_nor_ignored() {
    let cluster = cluster();
    create(&cluster, 1, &[COMPACT]);
    let rules = r#"{"domainRules":[{"name":"encrypt"}]}"#;
    let deleted = format!(r#"{{"id":1,"schema":"\"int\"","deleted":true,"ruleSet":{rules}}}"#);
    let config = format!(r#"{{"overrideRuleSet":{rules}}}"#);
    append(&cluster, &[(&schema_key("a", 1), &deleted), (r#"{"keytype":"CONFIG","subject":"b","magic":0}"#, &config)]);
    let registry = Registry::start(&cluster);
    assert_eq!(registry.register("a", json!({ "schema": "\"int\"" })), 2);
    assert!(registry.get("/schemas/ids/2")["ruleSet"].is_null());
    assert!(registry.fails(42205, "POST /subjects/b/versions", record("B", "")).contains("overrideRuleSet"));
}

#[test]
fn a_deleted_id_stays_reserved_after_compaction_and_a_restart() {
    let cluster = cluster_with(1, &[("log.cleaner.backoff.ms", "20")]);
    let eager = [("segment.ms", "1"), ("delete.retention.ms", "0"), ("min.cleanable.dirty.ratio", "0")];
    create(&cluster, 1, &[&[COMPACT], &eager[..]].concat());
    // A tombstone removes this record only if it has the same order of fields.
    let other_key = r#"{"subject":"legacy","version":1,"magic":0,"keytype":"SCHEMA"}"#;
    append(&cluster, &[(other_key, r#"{"subject":"legacy","version":1,"id":1,"schema":"\"int\""}"#)]);
    let (registry, idle) = (Registry::start(&cluster), Registry::start(&cluster));
    assert_eq!(["Kept", "Hidden", "Gone"].map(|name| registry.register(name, record(name, ""))), [2, 3, 4]);
    assert_eq!(idle.get("/subjects"), json!(["Gone", "Hidden", "Kept", "legacy"]));
    registry.delete("/subjects/Hidden");
    registry.purge("Gone");
    registry.purge("legacy");
    drop(registry);
    until("compaction to remove the schemas and their tombstones", || {
        append(&cluster, &[NOOP]);
        let dump = dump(&cluster);
        (!dump.contains("Gone") && !dump.contains("legacy")).then_some(())
    });
    let restarted = Registry::start(&cluster);
    for registry in [&restarted, &idle] {
        assert_eq!(registry.get("/subjects"), json!(["Kept"]));
        assert_eq!(registry.get("/subjects?deleted=true"), json!(["Hidden", "Kept"]));
    }
    assert_eq!(restarted.register("New", record("New", "")), 5);
    restarted.ok("PUT /mode/Gone", json!({ "mode": "IMPORT" }));
    restarted.fails(42205, "POST /subjects/Gone/versions", with(record("Other", ""), "id", 4));
    assert_eq!(restarted.register("Gone", with(record("Gone", ""), "id", 4)), 4);
}

#[test]
fn settings_that_would_lose_schemas_are_rejected() {
    let cluster = cluster();
    for (partitions, config, expected) in [
        (1, &[][..], "cleanup.policy=delete"),
        (1, &[("cleanup.policy", "compact,delete")], "cleanup.policy=compact,delete"),
        (1, &[COMPACT, ("unclean.leader.election.enable", "true")], "unclean.leader.election.enable=true"),
        (2, &[COMPACT], "2 partitions"),
    ] {
        create(&cluster, partitions, config);
        let output = run(&["schema-registry", "--http", "0", "--bootstrap", cluster.bootstrap_servers()]);
        assert!(output.status.code() == Some(1) && stderr(&output).contains(expected), "{}", stderr(&output));
        command(&cluster, "tool kafka-topics --delete --topic _schemas");
    }
    let registry = Registry::start(&cluster);
    registry.register("a", record("A", ""));
    command(&cluster, "tool kafka-configs --alter --topic _schemas --add-config cleanup.policy=delete");
    let mut levels = ["FULL", "NONE"].into_iter().cycle();
    let (code, message) =
        until("an error", || registry.call("PUT /config", json!({ "compatibility": levels.next() })).err());
    assert!(code == 50001 && message.contains("cleanup.policy=delete"), "{message}");
    command(&cluster, "tool kafka-topics --delete --topic _schemas");
    create(&cluster, 1, &[COMPACT]);
    assert!(until("an error", || registry.call("GET /subjects", Value::Null).err()).1.contains("was deleted"));
    registry.fails(50001, "POST /subjects/b/versions", record("B", ""));
}
