//! Chosen formats, internal topics, times, and the latest record of each key.

use lab_browse::{
    formats::{CheckSchemaFiles, DataFormat, Formats, SchemaFile, SchemaFiles},
    produce::{FindKey, Payload, Produce},
    records::{Export, GetRecord, ReadRecords, Record, Seek},
};
use serde_json::{Value, json};

use super::{
    Browser, lab,
    records::{fill, printed, query, read_all},
    unique,
};

fn texts(records: &[Record]) -> Vec<String> {
    let text = |part: &Option<lab_browse::records::Content>| part.as_ref().map_or("null".into(), |it| it.text.clone());
    records.iter().map(|record| format!("{}={}", text(&record.key), text(&record.value))).collect()
}

fn printed_texts(lines: &str) -> Vec<String> {
    let text = |part: &Value| part.as_str().unwrap_or("null").to_owned();
    printed(lines).iter().map(|record| format!("{}={}", text(&record["key"]), text(&record["value"]))).collect()
}

#[test]
fn the_page_filters_and_commands_take_the_same_formats() {
    let browser = Browser::start();
    let topic = browser.create("counts", 1, &[]);
    let files = [
        (
            "order.proto",
            r#"syntax = "proto3"; import "money.proto"; message Ping {} message Order { Money total = 1; }"#,
        ),
        ("money.proto", r#"syntax = "proto3"; message Money { int64 cents = 1; }"#),
    ];
    for (name, text) in files {
        std::fs::write(browser.dir.path().join(name), text).unwrap();
    }
    let files = files.map(|(name, text)| SchemaFile { name: name.into(), text: text.into() }).to_vec();
    assert_eq!(browser.call(&CheckSchemaFiles { files: files.clone() }), ["Ping", "Order"]);
    // The page's files are the only ones that the server reads.
    browser.assert_rejects(&CheckSchemaFiles { files: files[..1].to_vec() }, 400, "money.proto");
    let value = DataFormat::File(SchemaFiles { files, message: Some("Order".into()) });
    let formats = Formats { key: DataFormat::Long, value };

    let payload = |format: &DataFormat, text: &str| Payload::Formatted { format: format.clone(), text: text.into() };
    let key = payload(&formats.key, "25264643");
    let value = payload(&formats.value, r#"{"total":{"cents":5}}"#);
    browser.shell(&browser.call(&Produce { topic: topic.clone(), key, value, ..Produce::default() }).command);
    fill(&browser, &topic, [json!({ "key": "abc", "value_hex": "0a" })]);
    let stored = printed(&browser.shell(&format!("kafka-lab consume {topic} --exit --json --bootstrap $B")));
    assert_eq!([&stored[0]["key_hex"], &stored[1]["value"]], [&json!("0000000001818203"), &json!("\n\x02\x08\x05")]);

    let request = ReadRecords {
        formats: formats.clone(),
        ..query(&topic, Seek::Oldest, "key == 25264643 and value.total.cents < 9")
    };
    let expected = [r#"25264643={"total":{"cents":5}}"#; 2];
    // The filter cannot test the record whose key is no Long, and both the page and the command say so.
    let page = browser.call(&request);
    assert_eq!((texts(&page.records), page.problems.len()), (expected.map(String::from).to_vec(), 1));
    let command = format!("! {}", page.command);
    assert_eq!(printed_texts(&browser.shell(&command)), expected);
    let misfit = browser.call(&GetRecord { topic: topic.clone(), offset: 2, formats, ..GetRecord::default() }).record;
    let key = misfit.key.unwrap();
    assert_eq!(
        (key.text.as_str(), key.problem.as_deref()),
        ("abc", Some("Not Long: its size is 3 instead of 8 bytes"))
    );

    // An export restores the bytes, and an edit of it is either encoded or rejected.
    let export = format!("kafka-lab consume {topic} --count 1 --json --key-format long --bootstrap $B");
    let produce = format!("kafka-lab produce {topic} --input json --if-sent send --bootstrap $B");
    browser.shell(&format!("{export} | {produce}; {export} | sed s/25264643/7/ | {produce} --key-format long"));
    let keys =
        browser.shell(&format!("kafka-lab consume {topic} --from 3 --exit --json --key-format hex --bootstrap $B"));
    assert_eq!(
        Vec::from_iter(printed(&keys).iter().map(|it| it["key"].clone())),
        ["0x0000000001818203", "0x0000000000000007"]
    );
    let stale = format!(r#"echo '{{"value":"stale","value_hex":"6869"}}' | {produce} --ignore text"#);
    assert_eq!(browser.shell(&format!("{stale}; kafka-lab consume {topic} --from 5 --exit --bootstrap $B")), "hi\n");
    let header = browser.try_shell(&format!(r#"echo '{{"value":"","headers":[["h","edited","ff"]]}}' | {produce}"#));
    assert!(!header.status.success() && lab::stderr(&header).contains("differ"), "{header:?}");
    for (script, words) in [
        (format!("{export} | sed s/25264643/7/ | {produce}"), "pass --key-format"),
        (format!(r#"echo '{{"value":"edited","value_hex":"ff"}}' | {produce}"#), "--ignore text"),
        (format!("kafka-lab produce {topic} --value 1.5 --value-format int --bootstrap $B"), "whole number"),
        (format!("kafka-lab consume {topic} --exit --value-format order.proto --bootstrap $B"), "--value-message"),
        (format!("kafka-lab consume {topic} --exit --value-format registry --bootstrap $B"), "needs a Schema Registry"),
    ] {
        let output = browser.try_shell(&script);
        assert!(!output.status.success() && lab::stderr(&output).contains(words), "{script}: {output:?}");
    }
}

#[test]
fn offset_commits_are_decoded_unless_a_pipe_expects_their_bytes() {
    let browser = Browser::start();
    let topic = browser.create("orders", 1, &[]);
    let group = unique("billing");
    browser.shell(&format!(
        "seq 3 | kafka-lab produce {topic} --bootstrap $B; kafka-lab consume {topic} --group {group} --exit --bootstrap $B"
    ));
    let filter = format!("key.type == OffsetCommit and key.group == {group}");
    let request = ReadRecords { latest_per_key: true, ..query("__consumer_offsets", Seek::Oldest, &filter) };
    let commits = texts(&read_all(&browser, request.clone()).0);
    assert!(
        matches!(&commits[..], [only] if only.contains(&topic) && only.contains(r#"={"offset":3,"#)),
        "{commits:?}"
    );
    assert_eq!(printed_texts(&browser.shell(&request.command(&browser.connection()))), commits);
    assert!(!browser.shell("kafka-lab consume __consumer_offsets --exit --bootstrap $B").contains("leaderEpoch"));
}

#[test]
fn the_latest_record_of_each_key_is_found_before_the_filter_applies() {
    let browser = Browser::start();
    let topic = browser.create("prices", 2, &[("retention.ms", "-1")]);
    let record =
        |n: i64| json!({ "partition": n % 2, "timestamp": 1000 + n, "key": format!("k{}", n % 100), "value": n });
    let last = [
        json!({ "partition": 0, "timestamp": 5000, "key": "k0", "value": null }),
        json!({ "partition": 0, "timestamp": 5001, "key": "k1", "value": "elsewhere" }),
        json!({ "partition": 1, "timestamp": 5002, "value": "a" }),
        json!({ "partition": 1, "timestamp": 5003, "value": "b" }),
    ];
    fill(&browser, &topic, (0..300).map(record).chain(last));
    let latest = |seek, filter| ReadRecords { latest_per_key: true, ..query(&topic, seek, filter) };
    let mut expected = Vec::from_iter((201..300).map(|n| format!("k{}={n}", n % 100)));
    expected.extend(["k0=null", "k1=elsewhere", "null=a", "null=b"].map(String::from));
    assert_eq!(texts(&read_all(&browser, latest(Seek::Oldest, "")).0), expected);
    assert!(texts(&read_all(&browser, latest(Seek::Newest, "")).0).iter().rev().eq(&expected));
    assert_eq!(texts(&read_all(&browser, latest(Seek::Oldest, "value < 203")).0), ["k1=201", "k2=202"]);

    // Further pages belong to the list as it was, and a new list has the new record.
    let newest = browser.call(&latest(Seek::Newest, ""));
    fill(&browser, &topic, [json!({ "partition": 0, "key": "k2", "value": "900" })]);
    assert!(texts(&read_all(&browser, latest(Seek::Before(newest.earlier), "")).0).contains(&"k2=202".into()));
    assert_eq!(texts(&read_all(&browser, latest(Seek::Oldest, "value < 203")).0), ["k1=201"]);
    let export = Export {
        topic: topic.clone(),
        seek: Seek::Oldest,
        filter: "key == k2".into(),
        latest_per_key: true,
        ..Export::default()
    };
    let download = browser.call(&export);
    assert_eq!(printed_texts(&String::from_utf8(browser.http(&download.url, &[], None).1).unwrap()), ["k2=900"]);
    assert_eq!(printed_texts(&browser.shell(&format!("{}; cat {topic}.jsonl", download.command))), ["k2=900"]);

    let find = |key: &str| browser.call(&FindKey { topic: topic.clone(), key: Payload::Text(key.into()) }).found;
    assert_eq!([find("k99"), find("k")], [Some((1, 149)), None]);
}

#[test]
fn the_commands_take_the_pages_times() {
    let browser = Browser::start();
    let topic = browser.create("clicks", 2, &[("retention.ms", "-1")]);
    // 2026-01-31 at 10:00, 11:00 and 12:00 UTC.
    let at =
        |hour: i64| json!({ "partition": hour % 2, "timestamp": 1_769_817_600_000 + hour * 3_600_000, "value": hour });
    fill(&browser, &topic, (10..13).map(at).chain([json!({ "value": "now" })]));
    for (options, expected) in [
        ("--from -15m", "now\n"),
        ("--from '2026-01-31 10:30' --until 2026-01-31T13:00+01:00", "11\n"),
        ("--from '2026-01-31 20:30 local' --until -1h", "12\n"),
        ("--filter 'timestamp >= 2026-01-31T11:00 and timestamp < -1d'", "11\n12\n"),
    ] {
        let command = format!("TZ=JST-9 kafka-lab consume {topic} {options} --exit --bootstrap $B");
        assert_eq!(browser.shell(&command), expected, "{options}");
    }
}

#[test]
fn a_text_filter_of_a_group_passes_binary_keys() {
    for options in [&["--topic", "t:1"][..], &["--topic", "t:1", "--schema-registry"]] {
        let browser = Browser::dev(options);
        // Two large Longs and a binary UUID, which all begin like a schema ID.
        let keys = ["000001a000000001", "0000000001000000", "00112233445566778899aabbccddeeff"];
        fill(&browser, "t", keys.map(|key| json!({ "key_hex": key, "value": "tea" })));
        fill(&browser, "t", [json!({ "key_hex": keys[0], "value": "honey" })]);

        let output = browser.try_shell("kafka-lab consume t --group text --exit --filter honey -b $B");
        assert_eq!(lab::stdout(&output), "honey\n", "{output:?}");
        assert!(output.status.success() && lab::stderr(&output).contains("--key-format"), "{output:?}");

        let by_key = "kafka-lab consume t --group key --exit --filter 'key == 16777216' -b $B";
        browser.assert_fails(by_key, &["the filter cannot test it"]);
    }
}
