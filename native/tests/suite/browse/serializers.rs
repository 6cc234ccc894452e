//! Keys and values in Confluent's wire format.

use lab_browse::{
    cluster::DescribeCluster,
    produce::{Payload, PreviewProduce, Produce},
    records::{Format, GetRecord, GetSchemaText, ReadRecords, Schemas, Seek},
    topics::DescribeTopic,
};
use serde_json::{Value, json};

use super::{
    Browser, lab,
    records::{fill, printed, query, read_all},
};

const AVRO: &str =
    r#"{"type":"record","name":"Order","fields":[{"name":"sku","type":"string"},{"name":"n","type":"int"}]}"#;
const PROTOBUF: &str =
    r#"syntax = "proto3"; message Other { bool b = 1; } message Order { string sku = 1; int32 n = 2; }"#;
const JSON: &str = r#"{"type":"object","properties":{"sku":{"type":"string"},"n":{"type":"integer"}}}"#;
const ORDER: &str = r#"{"sku":"oats","n":2}"#;

#[test]
fn each_format_is_encoded_decoded_and_filtered() {
    let browser = Browser::dev(&["--schema-registry"]);
    let url = browser.call(&DescribeCluster {}).connection.schema_registry_url.unwrap();
    let shell = |command: &str| browser.shell(command);
    std::fs::write(browser.dir.path().join("key.avsc"), "\"string\"").unwrap();
    // The payloads are worked out from each format's specification.
    for (file, schema, name, payload) in [
        ("order.avsc", AVRO, "Avro", "086f61747304"),
        ("order.proto", PROTOBUF, "Protobuf", "02020a046f6174731002"),
        ("order.json", JSON, "JSON Schema", &hex::encode(ORDER)),
    ] {
        std::fs::write(browser.dir.path().join(file), schema).unwrap();
        let topic = browser.create("orders", 1, &[]);
        let produce = format!("kafka-lab produce {topic} --bootstrap $B --value-message Order");
        shell(&format!("{produce} --value-schema {file} --key-schema key.avsc --key '\"k\"' --value '{ORDER}'"));
        shell(&format!(r#"echo '{{"sku":"figs","n":30}}' | {produce} --value-subject {topic}-value"#));
        let schema = browser.call(&DescribeTopic { topic: topic.clone() }).value_schema.unwrap();
        assert_eq!((schema.format.as_str(), &schema.subject), (name, &Some((format!("{topic}-value"), 1))));
        assert!(browser.call(&GetSchemaText { id: schema.id }).contains("sku"));
        let first = browser.call(&GetRecord { topic: topic.clone(), ..GetRecord::default() }).record;
        let value = first.value.unwrap();
        assert_eq!((value.text.as_str(), value.hex), (ORDER, format!("00{:08x}{payload}", schema.id)));
        assert_eq!(first.key.unwrap().text, "\"k\"");

        let (id, message) = (schema.id, value.schema.unwrap().message);
        let with = |value| Produce { topic: topic.clone(), value, ..Produce::default() };
        let json = |json: &str| with(Payload::Schema { id, json: json.into(), message: message.clone() });
        browser.shell(&browser.call(&json(ORDER)).command);
        let wrong = browser.call(&PreviewProduce(json(r#"{"sku":"a","n":"many"}"#))).value.unwrap_err();
        assert!(wrong.contains("does not match schema"), "{wrong}");
        let page = browser.call(&query(&topic, Seek::Oldest, "value.n < 10"));
        assert_eq!((page.records.len(), browser.shell(&page.command).lines().count()), (3, 3));
        let first = format!("SCHEMA_REGISTRY_URL={url} kafka-lab consume {topic} --count 1 --bootstrap $B");
        assert_eq!(shell(&format!("{first} --decode")), format!("{ORDER}\n"));
        // A pipe gets the stored bytes, although a filter tests the decoded fields.
        let stored = hex::decode(format!("00{id:08x}{payload}0a")).unwrap();
        for options in ["", "--filter 'value.n == 2'", &format!("--no-decode --schema-registry-url {url}")] {
            assert_eq!(browser.try_shell(&format!("{first} {options} --exit")).stdout, stored, "{options}");
        }
        assert_eq!(shell(&format!("{first} --json")), shell(&format!("{first} --json --no-decode")));

        for value in
            [Payload::Text(ORDER.into()), Payload::Hex(format!("00{id:08x}ff")), Payload::Hex("000000270f00".into())]
        {
            browser.call(&with(value));
        }
        let values = read_all(&browser, query(&topic, Seek::Offset(4), "")).0.into_iter().flat_map(|it| it.value);
        let expected = [(Format::Json, "plain JSON"), (Format::Bytes, "does not fit"), (Format::Bytes, "schema 9999")];
        for (value, (format, cause)) in values.zip(expected) {
            assert!(value.format == format && value.problem.as_ref().unwrap().contains(cause), "{value:?}");
        }
        let copy = browser.create("copy", 1, &[]);
        let dump = |topic: &str| format!("kafka-lab consume {topic} --exit --json --schemas any --bootstrap $B");
        shell(&format!("{} | kafka-lab produce {copy} --input json --bootstrap $B", dump(&topic)));
        assert_eq!(shell(&dump(&copy)).replace(&copy, &topic), shell(&dump(&topic)));
        let last: Value = serde_json::from_str(shell(&dump(&topic)).lines().last().unwrap()).unwrap();
        assert!(last["value_error"].is_string() && last["value"] == "\0\0\0\x27\x0f\0", "{last}");
    }
    let attached = Browser::attach(&browser.bootstrap, &["--schema-registry-url", &url]);
    assert_eq!(attached.call(&DescribeCluster {}).subjects, Some(6));
    // In another temporary directory, the command does not find the cluster's registry.
    let output = browser.try_shell("TMPDIR=. kafka-lab produce t --value 1 --value-subject s --bootstrap $B");
    assert!(lab::stderr(&output).contains("needs a Schema Registry"), "{}", lab::stderr(&output));
}

/// Sends a request such as `PUT config/a` to the registry.
pub(crate) fn rest(browser: &Browser, line: &str, body: &Value) -> Value {
    let url = browser.call(&DescribeCluster {}).connection.schema_registry_url.unwrap();
    let (method, path) = line.split_once(' ').unwrap();
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let request = http::Request::builder().method(method).uri(format!("{url}/{path}"));
    let request =
        request.header("Content-Type", "application/json").header("Confluent-Accept-Unknown-Properties", "true");
    let mut response = agent.run(request.body(body.to_string()).unwrap()).unwrap();
    serde_json::from_str(&response.body_mut().read_to_string().unwrap()).unwrap()
}

/// Registers a record with one field of type `long`.
pub(crate) fn register(browser: &Browser, subject: &str, field: &str) -> Value {
    let schema = json!({ "type": "record", "name": "R", "fields": [{ "name": field, "type": "long" }] });
    rest(browser, &format!("POST subjects/{subject}/versions"), &json!({ "schema": schema.to_string() }))
}

#[test]
fn only_the_schemas_of_a_topic_decode_its_records() {
    let browser = Browser::dev(&["--schema-registry", "--topic", "t", "--topic", "counts"]);
    let subjects =
        ["t-value", "t-depot.Trip", "aliased", "t-key", "u-value", "t-eu-value", "u-depot.Trip", "depot.Trip"];
    let ids = subjects.map(|subject| register(&browser, subject, &subject.replace(['-', '.'], "_"))["id"].as_i64());
    rest(&browser, "DELETE subjects/t-depot.Trip", &Value::Null);
    rest(&browser, "PUT config/v-value", &json!({ "alias": "aliased" }));
    // Each value is also what Java's `LongSerializer` writes for some number.
    let record = |index: usize| json!({ "value_hex": format!("00{:08x}828001", ids[index].unwrap()) });
    let dead_letter = |index, origin: &str| {
        let mut record = record(index);
        record["headers"] = json!([["kafka_dlt-original-topic", origin]]);
        record
    };
    fill(&browser, "t", (0..8).map(record).chain([dead_letter(4, "u"), dead_letter(2, "v")]));
    for (schemas, expected) in [
        (Schemas::Topic, &[0, 1, 8, 9][..]),
        (Schemas::Shared, &[0, 1, 2, 7, 8, 9]),
        (Schemas::Any, &[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]),
    ] {
        let request = |filter| ReadRecords { schemas, ..query("t", Seek::Oldest, filter) };
        for record in read_all(&browser, request("")).0 {
            let (value, is_used) = (record.value.unwrap(), expected.contains(&record.offset));
            assert!(value.schema.is_some() == is_used && value.problem.is_none(), "{schemas:?}: {value:?}");
        }
        let command = browser.call(&request("8193")).command;
        // The filter cannot test a record that is not decoded, so the command fails after it has printed the others.
        let command = if schemas == Schemas::Any { command } else { format!("! {command}") };
        let offsets: Vec<_> =
            printed(&browser.shell(&command)).iter().map(|it| it["offset"].as_i64().unwrap()).collect();
        assert_eq!(offsets, expected, "{command}");
    }

    let now = json!({ "key_hex": format!("{:016x}", 1_790_000_000_000_i64), "value_hex": record(0)["value_hex"] });
    fill(&browser, "counts", [now]);
    let count = browser.call(&GetRecord { topic: "counts".into(), ..GetRecord::default() }).record;
    for part in [count.key.unwrap(), count.value.unwrap()] {
        assert_eq!((part.format, part.schema, part.problem), (Format::Bytes, None, None));
    }
    let output = browser.try_shell("kafka-lab consume counts --exit --decode --json --bootstrap $B");
    assert!(!String::from_utf8_lossy(&output.stdout).contains("_error"), "{output:?}");
    assert!(lab::stderr(&output).contains("--schemas any"), "{output:?}");
}

#[test]
fn a_header_names_the_schema_in_place_of_a_prefix() {
    let browser = Browser::dev(&["--schema-registry", "--topic", "t"]);
    register(&browser, "t-value", "prefixed");
    let blob = rest(&browser, "POST subjects/blob/versions", &json!({ "schema": "\"bytes\"" }));
    let by_guid = format!("01{}", blob["guid"].as_str().unwrap().replace('-', ""));
    let header = |part: &str, hex: &str| json!([format!("__{part}_schema_id"), null, hex]);
    let (as_bytes, by_prefix) = (r#""\u0000\u0000\u0000\u0000\u0001\u000e""#, r#"{"prefixed":7}"#);
    let cases = [
        (json!([header("value", &by_guid)]), Ok(as_bytes)),
        (json!([header("value", "0000000001"), header("value", "0000000002")]), Ok(as_bytes)),
        (json!([header("value", &by_guid), ["__value_schema_id", null]]), Ok(by_prefix)),
        (json!([header("key", &by_guid)]), Ok(by_prefix)),
        (json!([header("value", "02")]), Err("holds no schema ID or GUID")),
        (json!([header("value", &"01".repeat(17))]), Err("cannot get schema 01010101-")),
    ];
    fill(&browser, "t", cases.iter().map(|(headers, _)| json!({ "value_hex": "00000000010e", "headers": headers })));
    let consumed = printed(&browser.shell("kafka-lab consume t --exit --json --decode --bootstrap $B"));
    let shown = read_all(&browser, query("t", Seek::Oldest, "")).0;
    for (index, (_, expected)) in cases.iter().enumerate() {
        let (line, value) = (&consumed[index], shown[index].value.as_ref().unwrap());
        match expected {
            Ok(json) => assert!(line["value"] == *json && value.text == *json, "{line} {value:?}"),
            Err(cause) => assert!(line["value_error"].as_str().unwrap().contains(cause) && value.problem.is_some()),
        }
    }

    // A value that is encoded again has a prefix, so the copied header would misdescribe it.
    let value = Payload::Schema { id: 1, json: by_prefix.into(), message: None };
    let headers = vec![("__value_schema_id".into(), Payload::Hex(by_guid))];
    browser.shell(&browser.call(&Produce { topic: "t".into(), value, headers, ..Produce::default() }).command);
    let copies = read_all(&browser, query("t", Seek::Offset(6), "value.prefixed == 7")).0;
    assert_eq!(copies.iter().map(|record| record.header_count).collect::<Vec<_>>(), [0, 0]);
}
