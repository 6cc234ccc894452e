//! Protobuf's forms, rules and records.

use lab_formats::Format::Protobuf;
use lab_formats::Schema;

use crate::vectors::{SOURCES, descriptor};
use crate::{assert_fails, parse, parse_with, round_trip, rules};

fn proto3(body: &str) -> Schema {
    parse(Protobuf, &format!("syntax = \"proto3\"; {body}"))
}

#[test]
fn the_canonical_text_drops_comments_and_layout() {
    let schema = proto3("package p; /* a */ enum E{A=0;} message M{option deprecated=true;E e=0x10;message N{}} // b");
    let expected = "syntax = \"proto3\";\npackage p;\n\nmessage M {\n  option deprecated = true;\n\n  E e = 16;\n\n  \
                    message N {\n  }\n}\nenum E {\n  A = 0;\n}\n";
    assert_eq!(schema.text(), expected);
    assert_eq!(schema.normalized(), expected.replace("E e", ".p.E e"));
}

#[test]
fn source_and_descriptor_normalize_alike() {
    for (file, source) in SOURCES {
        let (written, compiled) = (parse(Protobuf, source), parse(Protobuf, descriptor(file)));
        // A descriptor's group keeps its index through an empty message.
        assert_eq!(written.normalized(), compiled.normalized().replace("  message Item_Position {\n  }\n", ""));
        assert_eq!(parse(Protobuf, &written.serialized()).text(), compiled.text());
        assert_eq!(parse(Protobuf, &written.normalized()).text(), written.normalized());
        for schema in [&written, &compiled] {
            assert_eq!(parse(Protobuf, schema.text()).text(), schema.text());
            assert_eq!(rules(schema, &written), "");
        }
    }
    let text = parse(Protobuf, descriptor("order")).text().to_owned();
    assert!(text.contains("int64 id = 2 [(shop.v1.note) = { text : \"the key\" level : 3 }];"), "{text}");
}

#[test]
fn imports_are_references_or_built_in() {
    let money = proto3("package a; message Money { int32 cents = 1; }");
    let text = "syntax = 'proto3'; import 'a/money.proto'; message M { a.Money price = 1; }";
    let with = |reference: &str| parse_with(Protobuf, text, &[("a/money.proto", reference)]);
    assert_eq!(
        round_trip(&with(&money.serialized()).unwrap(), r#"{"price": {}}"#).unwrap(),
        r#"{"price":{"cents":0}}"#
    );
    let changed = with(&money.text().replace("int32", "string")).unwrap();
    assert_eq!(rules(&changed, &with(money.text()).unwrap()), "FIELD_SCALAR_KIND_CHANGED Money.cents");
    assert_fails(parse_with(Protobuf, text, &[]), "the import \"a/money.proto\" needs a reference");
    assert_fails(with("import 'a/money.proto';"), "forms a cycle");
    assert_fails(with("message {"), "reference a/money.proto: line 1:");

    let google = "calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text \
                  money month phone_number postal_address quaternion timeofday";
    let imports: String = google.split(' ').map(|name| format!("import 'google/type/{name}.proto';")).collect();
    let schema = proto3(&format!(
        "{imports} import 'google/protobuf/api.proto'; import 'confluent/meta.proto';
         import 'confluent/types/decimal.proto';
         import 'confluent/type/variant.proto'; message M {{ confluent.type.Decimal d = 1 [(confluent.field_meta) = {{
           params: [{{key: 'scale', value: '2'}}, {{key: 'precision', value: '9'}}] }}]; }}"
    ));
    let sorted = r#"{ params : { key : "precision" value : "9" } params : { key : "scale" value : "2" } }"#;
    assert!(schema.normalized().contains(sorted), "{}", schema.normalized());
}

#[test]
fn invalid_schemas_name_the_cause() {
    for (text, expected) in [
        (" ", "the schema is empty"),
        ("abcd", "neither .proto source nor a descriptor"),
        ("edition = \"2023\";", "editions are not supported"),
        ("syntax = 'proto3';\nmessage M {\n  Missing a = 1;\n}", "line 3: name 'Missing' is not defined"),
        ("syntax = 'proto3';\nmessage M { int32 a = 1;\nint32 b = 1; }", "line 3: field number '1' is already used"),
        ("message M { reserved 1 to 5, 5; }", "the number 5 is in two ranges of M"),
        ("message M { message AEntry { option map_entry = true; } repeated AEntry a = 1; }", "must have a key"),
    ] {
        assert_fails(parse_with(Protobuf, text, &[]), expected);
    }
}

#[test]
fn a_map_may_be_spelled_as_its_entry() {
    let spelled = proto3(
        "message M { repeated .M.AEntry a = 1;
         message AEntry { option map_entry = true; string key = 1; int32 value = 2; } }",
    );
    let short = proto3("message M { map<string, int32> a = 1; }");
    assert_ne!(spelled.text(), short.text());
    assert_eq!(spelled.normalized(), short.text());
    assert_eq!([rules(&spelled, &short), rules(&short, &spelled)], ["", ""]);
    assert_eq!(round_trip(&spelled, r#"{"a": {"y": 1, "x": 2}}"#).unwrap(), r#"{"a":{"x":2,"y":1}}"#);
}

#[test]
fn fields_follow_the_documented_rules() {
    for (written, read, expected) in [
        ("int32 a = 1;", "string b = 2;", ""),
        ("int32 a = 1;", "optional uint64 renamed = 1;", ""),
        ("E a = 1;", "int64 a = 1;", ""),
        ("string a = 1; A b = 2;", "repeated bytes a = 1; repeated A b = 2;", ""),
        ("map<int32, A> a = 1;", "map<int64, A> b = 1;", ""),
        ("int32 a = 1;", "oneof o { int32 a = 1; string b = 2; }", ""),
        ("oneof o { int32 a = 1; int32 b = 2; }", "oneof renamed { int32 a = 1; int32 b = 2; }", ""),
        ("int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"),
        ("float a = 1;", "double a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"),
        ("map<int32, A> a = 1;", "map<string, A> a = 1;", "FIELD_SCALAR_KIND_CHANGED M.a"),
        ("bytes a = 1;", "A a = 1;", "FIELD_KIND_CHANGED M.a"),
        ("A a = 1;", "M a = 1;", "FIELD_NAMED_TYPE_CHANGED M.a"),
        ("repeated int32 a = 1;", "int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED M.a"),
        ("message N {}", "", "MESSAGE_REMOVED"),
        ("oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }", "ONEOF_FIELD_REMOVED M.b"),
        ("int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF M.b"),
        (
            "int32 a = 1; oneof o { int32 b = 2; }",
            "oneof o { int32 a = 1; int32 b = 2; }",
            "FIELD_MOVED_TO_EXISTING_ONEOF M.a",
        ),
    ] {
        let schema =
            |fields| proto3(&format!("package p; message M {{ {fields} }} message A {{}} enum E {{ Z = 0; }}"));
        assert_eq!(rules(&schema(read), &schema(written)), expected, "{written} read as {read}");
    }
    let proto2 = |fields| parse(Protobuf, &format!("message M {{ {fields} }}"));
    assert_eq!(rules(&proto2("required int32 a = 1;"), &proto2("optional int32 a = 1;")), "REQUIRED_FIELD_ADDED M.a");
    assert_eq!(rules(&proto2(""), &proto2("required int32 a = 1;")), "REQUIRED_FIELD_REMOVED M.a");
    assert_eq!(rules(&proto3("package a;"), &proto3("package b;")), "PACKAGE_CHANGED");
    let violations = proto2("optional string a = 1;").violations_reading(&proto2("repeated int32 a = 1;"));
    assert_eq!(violations[0].to_string(), "field M.a (number 1) is written as repeated int32 and read as string");
}

#[test]
fn encoding_accepts_protojson_and_names_the_field() {
    let schema = parse(Protobuf, SOURCES[0].1);
    let json = round_trip(&schema, r#"{"id": "9007199254740993", "who": "x", "byId": null, "blob": "-_8"}"#).unwrap();
    assert!(json.starts_with(r#"{"id":9007199254740993,"customer_name":"x""#) && json.contains("\"+/8=\""), "{json}");
    for (json, expected) in [
        (r#"{"nope": 1}"#, "field nope is not in the message shop.v1.Order, which has id, customer_name"),
        (r#"{"lines": [{}, {"change": 2147483648}]}"#, "field lines[1].change must be an integer that fits sint32"),
        (r#"{"card": "", "cash": {}}"#, "field cash cannot be set with card, because both are in the oneof payment"),
        (r#"{"status": "LOST"}"#, "field status must be one of NEW, PAID, REFUNDED, but is \"LOST\""),
        (r#"{"by_id": {"x": {}}}"#, "field by_id.x must be an integer"),
        (r#"{"ratio": 1e39}"#, "field ratio must be a 32-bit floating-point number"),
        (r#"{"at": 5}"#, "field at must be a timestamp"),
    ] {
        assert_fails(round_trip(&schema, json), expected);
    }
    assert_fails(round_trip(&parse(Protobuf, SOURCES[1].1), "{}"), "field name is required");
}

#[test]
fn a_record_of_kafkajs_has_no_message_indexes() {
    let schema = proto3("message Order { string item = 1; int32 count = 2; }");
    let decoded = schema.decode(b"\0\0\0\0\x09\x0a\x05caf\xc3\xa9\x10\x02").unwrap();
    assert_eq!(decoded.json, r#"{"item":"café","count":2}"#);
}

#[test]
fn messages_are_selected_by_name_and_by_index() {
    let schema = proto3("package p; message A { map<int32, int32> m = 1; message N {} } message B { message N {} }");
    assert_eq!(schema.encode(1, "{}", Some("B")).unwrap()[5..], [2, 2]);
    assert_eq!(schema.encode(1, "{}", Some("A.N")).unwrap()[5..], [4, 0, 0]);
    assert_fails(schema.encode(1, "{}", Some("N")), "ambiguous; choose one of p.A.N, p.B.N");
    assert_fails(schema.encode(1, "{}", Some("C")), "the schema has no message C");
    assert_eq!(schema.decode(&[0, 0, 0, 0, 1, 4, 0, 0]).unwrap().message.unwrap(), "p.A.N");
    assert_fails(schema.decode(&[0, 0, 0, 0, 1, 2, 4]), "no message at the indexes [2]");
}
