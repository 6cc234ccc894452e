//! An import stops before its first record if the copy would be wrong, and an ordinary one needs no option.

use lab_client::client::Partitioner;
use serde_json::{Value, json};

use super::{Browser, records::fill, serializers::register};

const DAY_MS: u128 = 86_400_000;

fn days_ago(days: u128) -> u128 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() - days * DAY_MS
}

fn run(browser: &Browser, script: &str) -> String {
    browser.shell(&format!("export KAFKA_LAB_BOOTSTRAP=$B\n{script}"))
}

fn values(browser: &Browser, topic: &str) -> Vec<String> {
    run(browser, &format!("kafka-lab consume {topic} --exit")).lines().map(String::from).collect()
}

fn save(browser: &Browser, lines: impl IntoIterator<Item = Value>) {
    let text: String = lines.into_iter().map(|line| format!("{line}\n")).collect();
    std::fs::write(browser.dir.path().join("export"), text).unwrap();
}

/// Checks that importing the file `export` fails and stores nothing, both from the file and from a pipe.
#[track_caller]
fn assert_stops(browser: &Browser, topic: &str, parts: &[&str]) {
    let before = values(browser, topic);
    let produce = format!("kafka-lab produce {topic} --input json -b $B");
    for command in [format!("{produce} < export"), format!("cat export | {produce}")] {
        browser.assert_fails(&command, &[parts, &["Nothing was sent"]].concat());
    }
    assert_eq!(values(browser, topic), before);
}

fn import(browser: &Browser, topic: &str, options: &str) -> Vec<String> {
    run(browser, &format!("kafka-lab produce {topic} --input json {options} < export"));
    values(browser, topic)
}

#[test]
fn records_that_retention_would_delete_need_a_choice() {
    let browser = Browser::start();
    save(
        &browser,
        [("new", 1), ("old", 30)]
            .map(|(value, days)| json!({ "key": value, "value": value, "timestamp": days_ago(days) })),
    );
    let week = browser.create("week", 1, &[]);
    assert_stops(&browser, &week, &["line 2", "retention.ms=604800000", "--ignore timestamp"]);
    assert_eq!(import(&browser, &week, "--ignore timestamp"), ["new", "old"]);

    let missing = super::unique("missing");
    browser.assert_fails(&format!("kafka-lab produce {missing} --input json -b $B < export"), &["retention.ms"]);
    assert!(!run(&browser, "kafka-lab topics list").contains(&missing));
    assert_eq!(import(&browser, &missing, "--keep-timestamps"), ["new", "old"]);

    for setting in [("retention.ms", "-1"), ("cleanup.policy", "compact"), ("message.timestamp.type", "LogAppendTime")]
    {
        assert_eq!(import(&browser, &browser.create("kept", 1, &[setting]), ""), ["new", "old"], "{setting:?}");
    }
}

#[test]
fn an_old_value_does_not_replace_a_newer_one() {
    let browser = Browser::start();
    let [table, log] = [&[("cleanup.policy", "compact")][..], &[]].map(|config| browser.create("balances", 1, config));
    for topic in [&table, &log] {
        fill(&browser, topic, [json!({ "key": "ana", "value": "250" })]);
    }
    // Bob's timestamps are out of order, as they may be in any topic.
    let lines = [("bob", "1", 1), ("bob", "2", 2), ("ana", "100", 1)];
    save(&browser, lines.map(|(key, value, days)| json!({ "key": key, "value": value, "timestamp": days_ago(days) })));

    assert_stops(&browser, &table, &["line 3", "newer value", "--if-superseded"]);
    assert_eq!(import(&browser, &table, "--if-superseded skip"), ["250", "1", "2"]);
    assert_eq!(import(&browser, &log, ""), ["250", "1", "2", "100"]);
    save(&browser, [json!({ "key": "ana", "value": "300" })]);
    assert_eq!(import(&browser, &table, "").last().unwrap(), "300");
}

#[test]
fn keys_stay_in_one_partition_whichever_client_wrote_them() {
    let browser = Browser::start();
    for partitioner in [Partitioner::Murmur2Random, Partitioner::ConsistentRandom] {
        let line = |key: String| {
            let partition = partitioner.partition(key.as_bytes(), 3);
            json!({ "topic": "elsewhere", "partition": partition, "key": key, "value": "v" })
        };
        save(&browser, (0..20).map(|n| line(format!("user-{n}"))));
        assert_eq!(import(&browser, &browser.create("same", 3, &[]), "").len(), 20);
        assert_stops(&browser, &browser.create("fewer", 2, &[]), &["--ignore partition"]);
        let more = browser.create("more", 6, &[]);
        assert_stops(&browser, &more, &["6 partitions", "--ignore partition", "--keep-partitions"]);
        assert_eq!(import(&browser, &more, "--ignore partition").len(), 20);
    }

    // No hash explains these partitions, but their topic has as many as the copy.
    let [source, copy] = ["source", "copy"].map(|name| browser.create(name, 3, &[]));
    fill(&browser, &source, (0..20).map(|n| json!({ "partition": 1, "key": format!("user-{n}"), "value": "v" })));
    run(&browser, &format!("kafka-lab consume {source} --exit --json > export"));
    assert_eq!(import(&browser, &copy, "").len(), 20);
}

#[test]
fn a_second_import_makes_no_duplicates() {
    let browser = Browser::start();
    let topic = browser.create("clicks", 1, &[]);
    let at_ms = days_ago(1);
    let click = json!({ "topic": "elsewhere", "value": "click", "timestamp": at_ms });
    save(&browser, [click.clone()]);
    import(&browser, &topic, "");

    save(&browser, [click.clone(), click, json!({ "topic": "elsewhere", "value": "click", "timestamp": at_ms + 1 })]);
    assert_stops(&browser, &topic, &["line 1", "already has", "--if-sent"]);
    assert_eq!(import(&browser, &topic, "--if-sent skip").len(), 3);
    assert_eq!(import(&browser, &topic, "--if-sent send").len(), 6);
}

#[test]
fn an_undecided_transaction_leaves_no_hole() {
    let browser = Browser::start();
    let topic = browser.create("orders", 1, &[]);
    save(&browser, ["committed", "aborted", "open", "plain"].map(|state| json!({ "value": state, "state": state })));
    assert_stops(&browser, &topic, &["line 3", "read_committed", "--if-open"]);
    assert_eq!(import(&browser, &topic, "--if-open skip"), ["committed", "plain"]);
    assert_eq!(import(&browser, &topic, "--if-open send")[2..], ["committed", "open", "plain"]);
}

#[test]
fn an_edit_is_stored_or_rejected() {
    let browser = Browser::dev(&["--schema-registry", "--topic", "stock:1", "--topic", "copy:1"]);
    register(&browser, "stock-value", "units");
    run(&browser, r#"kafka-lab produce stock --value-subject stock-value --value '{"units":300}'"#);
    let exported: Value = serde_json::from_str(&run(&browser, "kafka-lab consume stock -e --decode --json")).unwrap();
    let edited = |value: Value, keeps_bytes: bool| {
        let mut line = exported.clone();
        line["value"] = value;
        line.as_object_mut().unwrap().retain(|name, _| keeps_bytes || name != "value_hex");
        line
    };

    for line in
        [edited(Value::Null, true), edited(json!(r#"{"units":7}"#), true), edited(json!(r#"{"units":7}"#), false)]
    {
        save(&browser, [exported.clone(), line]);
        assert_stops(&browser, "copy", &["line 2", "\"value\""]);
    }
    import(&browser, "copy", "--value-subject stock-value");
    assert_eq!(run(&browser, "kafka-lab consume copy -e --schemas any"), "{\"units\":300}\n{\"units\":7}\n");
}

#[test]
fn a_file_is_checked_to_its_end_and_a_stream_is_sent_as_it_arrives() {
    let browser = Browser::start();
    let topic = browser.create("large", 1, &[]);
    // This is more than is held in memory.
    let line = json!({ "value": "x".repeat(500_000) });
    save(&browser, std::iter::repeat_n(line, 140).chain([json!({ "value": "x", "partition": 9 })]));
    browser
        .assert_fails(&format!("kafka-lab produce {topic} --input json -b $B < export"), &["line 141", "Nothing was"]);
    assert!(values(&browser, &topic).is_empty());

    let feed =
        format!(r#"echo '{{"value":"first"}}'; kafka-lab consume {topic} -n 1 >&2; echo '{{"value":"second"}}'"#);
    run(&browser, &format!("{{ {feed}; }} | kafka-lab produce {topic} --input json"));
    assert_eq!(values(&browser, &topic), ["first", "second"]);
}
