//! Protobuf as people write it: imports and options of tools, moved messages, and changes with a risk.

use lab_formats::Format::Protobuf;
use lab_formats::protobuf_imports;

use crate::{assert_fails, parse, parse_with, round_trip, rules};

const ANNOTATED: &str = r#"syntax = "proto3"; package depot;
    import public "tools/rules.proto"; import "google/protobuf/descriptor.proto"; import weak "lint.proto";
    option (tools.file) = { flat: true, names: ["a", "b"] };
    option java_package = "depot";
    extend google.protobuf.FieldOptions { int32 level = 5000 [retention = RETENTION_SOURCE]; }
    message Trip {
      option (tools.message).strict = true;
      oneof by { option (tools.oneof) = 1; string van = 3 [(tools.field).text.min = 1]; }
      repeated int32 stops = 2 [(z) = 2, (z) = 1, packed = false, (level) = 4, (a) = -1.5];
      map<string, int32> tolls = 1 [(tools.field) = "x"];
      enum Kind { option allow_alias = true; option (tools.kind) = ON; A = 0 [(tools.value) = 1]; B = 0; }
    }
    service Trips { option (tools.service) = 1; rpc Get(Trip) returns (Trip) { option (tools.http) = { get: "/" }; } }"#;

#[test]
fn options_need_neither_an_import_nor_a_declaration() {
    let schema = parse(Protobuf, ANNOTATED);
    assert_eq!(parse(Protobuf, schema.text()).text(), schema.text());
    assert!(schema.encode(1, r#"{"stops": [1, 2]}"#, None).unwrap().ends_with(&[16, 1, 16, 2]));
    assert_eq!(round_trip(&schema, r#"{"van": ""}"#).unwrap(), r#"{"van":"","stops":[],"tolls":{}}"#);

    let normalized = schema.normalized();
    assert_eq!(parse(Protobuf, &normalized).normalized(), normalized);
    assert_eq!(normalized.matches("(tools.").count(), ANNOTATED.matches("(tools.").count());
    for expected in [
        "import weak \"lint.proto\";\nimport public \"tools/rules.proto\";",
        "stops = 2 [packed = false, (depot.level) = 4, (a) = -1.5, (z) = 2, (z) = 1];",
        "van = 3 [(tools.field).text.min = 1];",
        "[retention = RETENTION_SOURCE]",
    ] {
        assert!(normalized.contains(expected), "{expected} in {normalized}");
    }
    // A client cannot load a descriptor whose import has no reference.
    assert_eq!(protobuf_imports(&schema.serialized()).unwrap(), [""; 0]);
}

#[test]
fn what_was_not_checked_is_reported() {
    let schema = parse(Protobuf, "import 'rules.proto'; option (rules.file).flat = true; option go_package = 'p';");
    let expected = [
        "These imports have no reference, and were not read: rules.proto.",
        "These options match no known declaration, and were not checked: (rules.file).flat.",
    ];
    assert_eq!(schema.unchecked_declarations(), expected);
    assert!(parse(Protobuf, "option go_package = 'p';").unchecked_declarations().is_empty());
}

#[test]
fn a_reference_may_be_older_than_the_options_or_lack_imports_itself() {
    let rules = "package r; import 'google/protobuf/descriptor.proto'; import 'lint.proto'; option (lint.on) = true;
        message Rule { optional int32 min = 1; } extend google.protobuf.FileOptions { optional Rule rule = 5000; }";
    let references = [("r.proto", rules), ("between.proto", "import 'r.proto';")];
    for (text, is_checked) in [
        ("import 'r.proto'; option (r.rule).min = 1;", true),
        ("import 'r.proto'; option (r.rule).max = 1;", false),
        ("import 'r.proto'; option (r.rule) = { max: 1 };", false),
        ("import 'between.proto'; option (r.rule).min = 1;", false),
    ] {
        let schema = parse_with(Protobuf, text, &references).unwrap();
        assert_eq!(schema.unchecked_declarations().is_empty(), is_checked, "{text}");
    }
}

#[test]
fn types_and_declared_options_are_still_checked() {
    for (text, expected) in [
        (
            "import 'a.proto'; option (a) = 1;\nmessage M { optional A a = 1; }",
            "line 2: name 'A' is not defined; the import \"a.proto\" needs a reference with that name",
        ),
        ("import 'a.proto'; import 'b.proto'; message M { optional A a = 1; }", "one of the imports a.proto, b.proto"),
        ("option (a) = 1; option java_package = 5;", "expected a value of type 'string'"),
        ("message M { extensions 1 [(a) = 1];\noptional int32 a = 1; }", "line 2: field number '1' conflicts"),
    ] {
        assert_fails(parse_with(Protobuf, text, &[]), expected);
    }
}

#[test]
fn a_single_extension_number_may_have_options() {
    for ranges in ["100", "0x64/* é */", "100 to 100", "5 to 9, 100"] {
        let schema = parse(Protobuf, &format!("message M {{ extensions {ranges}[verification = UNVERIFIED]; }}"));
        for text in [schema.text(), &schema.normalized(), &schema.serialized()] {
            assert!(parse(Protobuf, text).text().contains("extensions 100 [verification = UNVERIFIED];"), "{text}");
        }
    }
    assert!(parse(Protobuf, "option go_package = 'extensions 1 [';").text().contains("\"extensions 1 [\""));
}

#[test]
fn a_message_may_move_to_another_package() {
    let references = [
        ("old.proto", "package old; message Fare { optional int64 cents = 1; }"),
        ("same.proto", "package a.b; message Fare { optional int64 cents = 1; } message Box { message Fare {} }"),
        ("other.proto", "package other; message Fare { optional string cents = 1; }"),
    ];
    let trip = |first: &str, second: &str| {
        let imports = "import 'old.proto'; import 'same.proto'; import 'other.proto';";
        let text = format!("{imports} message Trip {{ optional {first} out = 1; optional {second} back = 2; }}");
        parse_with(Protobuf, &text, &references).unwrap()
    };
    let writer = trip("old.Fare", "old.Fare");
    assert_eq!(rules(&trip("a.b.Fare", "old.Fare"), &writer), "");
    assert_eq!(rules(&trip("a.b.Fare", "other.Fare"), &writer), "FIELD_SCALAR_KIND_CHANGED Fare.cents");
    assert_eq!(rules(&trip("a.b.Box.Fare", "old.Fare"), &writer), "FIELD_NAMED_TYPE_CHANGED Trip.out");
    let expected = "The field Trip.out (number 1) is written as old.Fare and read as a.b.Fare: the fields match, but \
                    may have another meaning in the other package.";
    assert_eq!(trip("a.b.Fare", "old.Fare").risks(&writer), [expected]);
}

#[test]
fn pairs_of_namesakes_are_limited() {
    // Each field pairs the packages in another way, so that every package meets every other.
    let schema = |package_of: fn(usize, usize) -> usize| {
        let padding: String = (100..900).map(|number| format!("bool f{number} = {number};")).collect();
        let file = |index| format!("syntax = 'proto3'; package p{index}; message N {{ {padding} }}");
        let files: Vec<_> = (0..36).map(|index| (format!("{index}.proto"), file(index))).collect();
        let imports: String = files.iter().map(|(name, _)| format!("import '{name}';")).collect();
        let field = |at: usize| format!("p{}.N f{at} = {};", package_of(at / 36, at % 36), at + 1);
        let fields: String = (0..36 * 36).map(field).collect();
        let references: Vec<_> = files.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
        parse_with(Protobuf, &format!("syntax = 'proto3'; {imports} message M {{ {fields} }}"), &references).unwrap()
    };
    assert_eq!(rules(&schema(|row, _| row), &schema(|_, column| column)), "UNDECIDABLE");
}

#[test]
fn compatible_changes_that_can_break_a_reader_are_risks() {
    let schema = |fields: &str| {
        let enums = "enum Small { A = 0; } enum Large { B = 0; C = 1; }";
        parse(Protobuf, &format!("syntax = 'proto3'; message M {{ {fields} = 1; }} {enums}"))
    };
    for (written, read, expected) in [
        ("int64 a", "int32 a", "outside the reader's range"),
        ("int32 a", "uint64 a", "outside the reader's range"),
        ("map<int64, M> a", "map<int32, M> b", "outside the reader's range"),
        ("bytes a", "string a", "not UTF-8"),
        ("repeated string a", "string a", "only the last value"),
        ("repeated M a", "M a", "merges the values"),
        ("Large a", "Small a", "does not know the value C"),
        ("int32 a", "Small a", "not in its enum"),
    ] {
        assert_eq!(rules(&schema(read), &schema(written)), "");
        let risks = schema(read).risks(&schema(written));
        assert!(matches!(&risks[..], [risk] if risk.contains(expected)), "{written} read as {read}: {risks:?}");
    }
    for (written, read) in
        [("uint32 a", "int64 a"), ("string a", "repeated bytes b"), ("Small a", "Large a"), ("M a", "M b")]
    {
        assert_eq!(schema(read).risks(&schema(written)), [""; 0]);
    }
}

/// Returns the risks of a compatible change to the body of a proto2 message.
fn risks(written: &str, read: &str) -> Vec<String> {
    let [writer, reader] = [written, read].map(|body| parse(Protobuf, &format!("message M {{ {body} }}")));
    assert_eq!(rules(&reader, &writer), "");
    reader.risks(&writer)
}

#[test]
fn a_name_that_moves_to_another_number_is_a_risk() {
    let expected = "The field M.a (number 2) is written with the number 1: the reader does not find its value.";
    assert_eq!(risks("optional int32 a = 1;", "optional int32 a = 2;"), [expected]);
    assert_eq!(
        risks("optional bool a = 1; optional bool b = 2;", "optional bool b = 1; optional bool a = 2;").len(),
        2
    );
    let with = |values| format!("optional E e = 1; enum E {{ NONE = 0; {values} }}");
    let swapped = risks(&with("PAID = 1; SENT = 2;"), &with("SENT = 1; PAID = 2;"));
    assert!(matches!(&swapped[..], [risk] if risk.ends_with("the value PAID is read as SENT.")), "{swapped:?}");
    assert_eq!(risks(&with("PAID = 1;"), &with("SETTLED = 1;")), [""; 0]);
    let aliased = with("option allow_alias = true; PAID = 1; SETTLED = 1;");
    assert_eq!(risks(&aliased, &aliased), [""; 0]);
}

#[test]
fn another_default_is_a_risk() {
    for (written, read, expected) in [
        ("optional int32 a = 1;", "optional int32 a = 1 [default = 5];", 1),
        ("optional string a = 1 [default = 'x'];", "optional string a = 1 [default = 'y'];", 1),
        ("optional E a = 1; enum E { A = 1; B = 2; }", "optional E a = 1; enum E { B = 2; A = 1; }", 1),
        ("optional int32 a = 1 [default = 5];", "optional int64 a = 1 [default = 5];", 0),
        ("optional string a = 1 [default = 'x'];", "optional bytes a = 1 [default = 'x'];", 0),
        ("optional float a = 1 [default = nan];", "optional float a = 1 [default = nan];", 0),
        ("required int32 a = 1;", "optional int32 a = 1 [default = 5];", 0),
    ] {
        let risks = risks(written, read);
        assert_eq!(risks.len(), expected, "{written} read as {read}: {risks:?}");
        assert!(risks.iter().all(|risk| risk.contains("another default")), "{risks:?}");
    }
}

#[test]
fn a_map_and_a_message_like_its_entry_can_lose_values() {
    let map = "map<string, int32> a = 1;";
    let entry = |label| {
        format!("{label} AEntry a = 1; message AEntry {{ optional string key = 1; optional int32 value = 2; }}")
    };
    assert!(risks(&entry("repeated"), map).concat().contains("one value for each key"));
    assert!(risks(map, &entry("optional")).concat().contains("merges the values"));
    assert_eq!(risks(map, &entry("repeated")), [""; 0]);
}

#[test]
fn the_imports_that_are_not_built_in_are_listed() {
    let text = "\u{feff}import 'z/fare.proto'; // import 'no.proto';
        import 'google/protobuf/any.proto'; import 'google/type/date.proto'; import 'confluent/meta.proto';
        import public 'google/api/http.proto'; message M { optional z.Fare fare = 1; }";
    assert_eq!(protobuf_imports(text).unwrap(), ["z/fare.proto", "google/api/http.proto"]);
    assert_fails(protobuf_imports("import 'a.proto';\nmessage {"), "line 2:");
}
