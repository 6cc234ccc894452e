//! Commands that write, commit or delete do not act on a guess, and the forms of earlier releases still work.

use lab_browse::schemas::{DeleteSchema, DescribeSubject};
use serde_json::json;

use super::{
    Browser, lab,
    records::fill,
    serializers::{register, rest},
};

/// Returns a cluster with one Avro record in `stock` and in `copy`.
fn with_stock() -> Browser {
    let browser = Browser::dev(&["--schema-registry", "--topic", "stock:1", "--topic", "copy:1"]);
    register(&browser, "stock-value", "units");
    browser.shell(r#"kafka-lab produce stock --value-subject stock-value --value '{"units":300}' --bootstrap $B"#);
    browser.shell("kafka-lab resend stock --to copy --bootstrap $B");
    browser
}

#[test]
fn a_record_that_the_filter_cannot_test_is_not_committed() {
    let browser = with_stock();
    // A command finds the registry of a test cluster through the temporary directory.
    let consume =
        "TMPDIR=. KAFKA_LAB_BOOTSTRAP=$B kafka-lab consume --group g --exit --json --filter 'value.units > 9'";
    browser.assert_fails(&format!("{consume} stock"), &["the filter cannot test it", "--no-decode"]);
    browser.assert_fails(&format!("{consume} stock --value-format json"), &["the filter cannot test it"]);

    let url = browser.connection().schema_registry_url.unwrap();
    for topic in ["stock", "copy"] {
        let output = browser.try_shell(&format!("SCHEMA_REGISTRY_URL={url} {consume} {topic}"));
        assert!(lab::stdout(&output).lines().count() == 1 && lab::stderr(&output).contains("--decode"), "{output:?}");
    }
}

#[test]
fn an_export_gets_another_schema_and_bytes_need_no_text() {
    let browser = with_stock();
    let schema = json!({ "type": "record", "name": "R", "fields": [{ "name": "units", "type": "double" }] });
    let script = format!(
        "echo '{schema}' > new.avsc; export KAFKA_LAB_BOOTSTRAP=$B
        kafka-lab consume stock --exit --json | kafka-lab produce new --input json --value-schema new.avsc
        kafka-lab consume new --exit --decode"
    );
    assert_eq!(browser.shell(&script), "{\"units\":300.0}\n");

    let import = |line: &str| format!("echo '{line}' | kafka-lab produce plain --input json -b $B");
    browser.shell(&import(r#"{"key":"k","value_hex":"6869"}"#));
    for text in ["null", r#""""#] {
        let line = import(&format!(r#"{{"key":"k","value":{text},"value_hex":"6869"}}"#));
        browser.assert_fails(&line, &["differ", "--ignore text"]);
        browser.shell(&format!("{line} --ignore text"));
    }
    assert_eq!(browser.shell("kafka-lab consume --topic plain -e -K : -b $B"), "k:hi\nk:hi\nk:hi\n");
    browser.assert_fails(&import(r#"{"value":{},"value_schema_id":1}"#), &["cannot read plain JSON"]);
    browser.assert_fails(&import(r#"{"value":{},"timestamp":1767225600}"#), &["Unix seconds"]);
}

#[test]
fn a_search_fails_if_it_could_not_see_the_fields() {
    let browser = with_stock();
    let search = "TMPDIR=. kafka-lab consume stock --exit -b $B --filter 'value.units > 9'";
    browser.assert_fails(search, &["the result may be wrong", "stock-0 offset 0", "--no-decode"]);
    assert_eq!(browser.shell(&format!("{search} --no-decode")), "");
    browser
        .assert_fails("TMPDIR=. kafka-lab resend stock --to copy -b $B --filter 'value.units > 9'", &["cannot test"]);
    browser.assert_fails("kafka-lab consume stock --exit -b $B --value-format json", &["could not be decoded"]);
    assert_eq!(browser.shell(&search.replace("TMPDIR=. ", "")).lines().count(), 1);
}

#[test]
fn an_export_and_import_keep_every_byte_in_any_format() {
    let browser = Browser::start();
    let source = browser.create("source", 1, &[]);
    // Latin-1, the text 42, a NaN with a payload, a message with an unknown field, and a blank value.
    fill(
        &browser,
        &source,
        ["636166e9", "3432", "7ff8000000000001", "08051007", ""].map(|it| json!({ "key_hex": it, "value_hex": it })),
    );
    browser.shell(r#"echo 'syntax = "proto3"; message M { int32 a = 1; }' > m.proto"#);
    let bytes = |topic: &str| {
        let records =
            super::records::printed(&browser.shell(&format!("kafka-lab consume {topic} --exit --json --bootstrap $B")));
        Vec::from_iter(records.iter().map(|it| ["key", "key_hex", "value", "value_hex"].map(|name| it[name].clone())))
    };

    for format in ["text", "json", "long", "double", "hex", "m.proto"] {
        let copy = browser.create("copy", 1, &[]);
        let options = format!("--key-format {format} --value-format {format} --bootstrap $B");
        browser.shell(&format!(
            "kafka-lab consume {source} --exit --json {options} | kafka-lab produce {copy} --input json {options}"
        ));
        assert_eq!(bytes(&copy), bytes(&source), "{format}");
    }
}

#[test]
fn an_import_is_found_by_its_path_rather_than_by_its_file_name() {
    let browser = Browser::dev(&["--topic", "t:1"]);
    fill(&browser, "t", [json!({ "value_hex": "0a0308e209" })]);
    browser.shell(
        r#"proto() { mkdir -p $(dirname $1); echo "syntax = 'proto3'; $2" > $1; }
        proto api/v1/money.proto 'message Money { int64 cents = 1; }'
        proto api/v2/money.proto 'message Money { sint64 euros = 1; }'
        proto api/v2/order.proto 'import "v1/money.proto"; message Order { Money total = 1; }'
        cp -r api/v2 apart
        echo '{"$ref":"../common/money.json"}' > apart/order.json"#,
    );

    let consume = "kafka-lab consume t --exit --bootstrap $B --value-format";
    for (directory, options) in [
        ("api", "v2/order.proto"),
        (".", "api/v2/order.proto"),
        ("api/v2", "order.proto"),
        (".", "apart/order.proto -I api"),
        (".", "apart/order.proto -I v1=api/v1"),
    ] {
        assert_eq!(browser.shell(&format!("cd {directory}; {consume} {options}")), "{\"total\":{\"cents\":1250}}\n");
    }
    browser.assert_fails(&format!("{consume} apart/order.proto"), &["v1/money.proto", "--proto-path"]);
    browser.assert_fails(&format!("{consume} apart/order.json"), &["../common/money.json"]);
}

#[test]
fn deleting_an_alias_does_not_delete_its_subject() {
    let browser = with_stock();
    register(&browser, "old", "units");
    rest(&browser, "PUT config/old", &json!({ "alias": "stock-value" }));

    for version in [None, Some(1)] {
        browser.assert_rejects(&DeleteSchema { subject: "old".into(), version, is_permanent: true }, 400, "alias");
    }
    assert_eq!(browser.call(&DescribeSubject { subject: "stock-value".into() }).versions, [1]);
}

#[test]
fn unix_seconds_and_a_dry_run_change_nothing() {
    let browser = with_stock();
    for command in [
        "groups reset-offsets g --topic stock --to @1767225600",
        "consume stock --until @1767225600.5",
        "resend stock --to copy --filter 'timestamp > 1767225600'",
    ] {
        browser.assert_fails(&format!("kafka-lab {command} --bootstrap $B"), &["1767225600000 for 2026-01-01"]);
    }
    browser.assert_fails("kafka-lab groups reset-offsets g -t stock --to $(date +%s) -b $B", &["looks like a time"]);

    for verb in ["empty", "delete", "empty"] {
        assert_eq!(
            browser.shell(&format!("kafka-lab topic {verb} -t copy --dry-run -b $B")),
            "would delete up to 1 record(s) of copy-0\n"
        );
    }
    browser.assert_fails("kafka-lab consume stock -f json -b $B", &["--json"]);
}
