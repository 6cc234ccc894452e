//! Which Protobuf schemas are the same, with and without normalization.

use lab_formats::Format::Protobuf;
use lab_formats::Schema;
use serde_json::Value;

use crate::{parse, parse_with, vectors};

const SOURCE: &str = r#"syntax = "proto3"; package depot;
    message Trip {
      message Leg {}
      oneof by { string van = 7; string bike = 2; }
      map<string, Leg> legs = 5;
      optional int32 load = 4;
      map<int32, int32> tolls = 3;
      oneof to { string dock = 1; }
      reserved 20 to 22, 10;
    }"#;
/// [`SOURCE`] in the form that Java prints for a generated class.
const GENERATED: &str = r#"syntax = "proto3"; package depot;
    message Trip {
      reserved 20 to 22; reserved 10 to 10;
      repeated .depot.Trip.LegsEntry legs = 5;
      optional int32 load = 4;
      repeated .depot.Trip.TollsEntry tolls = 3;
      oneof by { string van = 7; string bike = 2; }
      oneof to { string dock = 1; }
      message Leg {}
      message LegsEntry { option map_entry = true; string key = 1; .depot.Trip.Leg value = 2; }
      message TollsEntry { option map_entry = true; int32 key = 1; int32 value = 2; }
    }"#;
/// [`SOURCE`] in the normalized form of release 0.4.0, which kept the order of fields.
const UNSORTED: &str = r#"syntax = "proto3";
package depot;

message Trip {
  reserved 20 to 22, 10;

  oneof by {
    string van = 7;
    string bike = 2;
  }
  message Leg {
  }
  map<string, .depot.Trip.Leg> legs = 5;
  optional int32 load = 4;
  map<int32, int32> tolls = 3;
  oneof to {
    string dock = 1;
  }
}
"#;

fn proto3(body: &str) -> Schema {
    parse(Protobuf, &format!("syntax = 'proto3'; {body}"))
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn normalization_sorts_fields_and_puts_oneofs_last() {
    let expected = "syntax = \"proto3\"; package depot; message Trip { reserved 10, 20 to 22; \
        map<int32, int32> tolls = 3; optional int32 load = 4; map<string, .depot.Trip.Leg> legs = 5; \
        oneof to { string dock = 1; } oneof by { string bike = 2; string van = 7; } message Leg { } }";
    for text in [SOURCE, GENERATED, UNSORTED, expected, &parse(Protobuf, SOURCE).serialized()] {
        assert_eq!(words(&parse(Protobuf, text).normalized()), expected);
    }
}

#[test]
fn normalization_sorts_values_ranges_and_extensions_but_not_messages() {
    let schema = parse(
        Protobuf,
        "message Z { optional group Late = 9 {} message B {} optional group Soon = 1 {} message A {}
           extensions 200, 100 to 110; reserved 'y', 'x'; }
         message Y { extensions 5; }
         extend Z { optional int32 c = 102; } extend Y { optional int32 b = 5; } extend Z { optional int32 a = 101; }
         enum E { TWO = 2; LESS = -1; }",
    );
    let expected = "syntax = \"proto2\"; extend .Z { optional int32 a = 101; optional int32 c = 102; } \
        extend .Y { optional int32 b = 5; } message Z { reserved \"x\", \"y\"; optional group Soon = 1 { } \
        optional group Late = 9 { } extensions 100 to 110; extensions 200; message B { } message A { } } \
        message Y { extensions 5; } enum E { LESS = -1; TWO = 2; }";
    assert_eq!(words(&schema.normalized()), expected);
    assert_eq!(parse(Protobuf, &schema.normalized()).normalized(), schema.normalized());
    let normalized = proto3("enum E { NONE = 0; TWO = 2; LESS = -1; }").normalized();
    assert!(words(parse(Protobuf, &normalized).text()).contains("NONE = 0; LESS = -1; TWO = 2;"));
}

#[test]
fn a_normalized_schema_reads_the_same_values() {
    let has_own_indexes = |schema: &Schema| schema.format() == Protobuf && !schema.normalizing_changes_indexes();
    for (schema, record, vector) in vectors::all().into_iter().filter(|(schema, ..)| has_own_indexes(schema)) {
        let normalized = parse(Protobuf, &schema.normalized());
        let json = vector["json"].as_str().unwrap();
        let value = |json: &str| serde_json::from_str::<Value>(json).unwrap();
        assert_eq!(value(&normalized.decode(&record).unwrap().json), value(json));
        assert_eq!(normalized.encode(7, json, vector["message"].as_str()).unwrap(), record);
    }
}

#[test]
fn a_normalized_request_finds_what_an_earlier_release_stored() {
    let stored = parse(Protobuf, UNSORTED);
    assert_eq!(stored.text(), UNSORTED);
    for text in [SOURCE, GENERATED, &stored.normalized()] {
        assert!(parse(Protobuf, text).is_equivalent_normalized(&stored), "{text}");
    }
    assert!(!parse(Protobuf, &GENERATED.replace("van", "bus")).is_equivalent_normalized(&stored));
}

#[test]
fn a_stored_schema_with_other_indexes_is_not_found() {
    let short = proto3("message M { map<int32, int32> a = 1; message N {} }");
    let spelled = proto3(
        "message M { repeated AEntry a = 1;
         message AEntry { option map_entry = true; int32 key = 1; int32 value = 2; } message N {} }",
    );
    assert!(spelled.is_equivalent_normalized(&short));
    assert!(!short.is_equivalent_normalized(&spelled) && !spelled.is_equivalent_normalized(&spelled));
    assert!(!short.is_equivalent(&spelled) && !spelled.is_equivalent(&short));
}

#[test]
fn without_normalization_only_the_place_of_oneofs_and_blocks_is_ignored() {
    let schema = |body: &str| proto3(&format!("message M {{ {body} }}"));
    let stored = schema("message N {} oneof o { N a = 1; } map<int32, int32> c = 3; int32 b = 2;");
    for (body, expected) in [
        ("map<int32, int32> c = 3; int32 b = 2; oneof o { N a = 1; } message N {}", true),
        ("int32 b = 2; map<int32, int32> c = 3; oneof o { N a = 1; } message N {}", false),
        ("map<int32, int32> c = 3; int32 b = 2; oneof o { .M.N a = 1; } message N {}", false),
    ] {
        assert_eq!(schema(body).is_equivalent(&stored), expected, "{body}");
        assert!(schema(body).is_equivalent_normalized(&stored), "{body}");
    }
    assert!(!proto3("message A {} message B {}").is_equivalent_normalized(&proto3("message B {} message A {}")));
}

#[test]
fn another_version_of_an_import_is_another_schema() {
    let with =
        |references: &[(&str, &str)]| parse_with(Protobuf, "import 'a.proto'; message M {}", references).unwrap();
    let first = with(&[("a.proto", "message A {}")]);
    let second = with(&[("a.proto", "message A { optional int32 a = 1; }")]);
    for finds in [Schema::is_equivalent, Schema::is_equivalent_normalized] {
        assert!(finds(&first, &with(&[("a.proto", "message A { /* the same */ }")])));
        assert!(!finds(&second, &first));
        assert!(finds(&with(&[]), &first));
        assert!(!finds(&first, &with(&[])));
    }
}

#[test]
fn a_built_in_import_does_not_stand_for_a_reference_with_other_types() {
    let text = "syntax = 'proto3'; import 'google/type/date.proto'; message M { google.type.Date day = 1; }";
    let request = parse(Protobuf, text);
    for (fields, expected) in [("int32 year = 1; int32 month = 2; int32 day = 3;", true), ("string iso = 1;", false)] {
        let date = format!("syntax = 'proto3'; package google.type; message Date {{ {fields} }}");
        let stored = parse_with(Protobuf, text, &[("google/type/date.proto", &date)]).unwrap();
        assert_eq!(request.is_equivalent(&stored), expected, "{fields}");
        assert_eq!(request.is_equivalent_normalized(&stored), expected, "{fields}");
    }
}
