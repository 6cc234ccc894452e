//! Schemas and records in the form that Java's serializers send. The bytes are worked out from the wire format.

use lab_formats::Format::{Avro, Json, Protobuf};
use lab_formats::{Envelope, Schema, SchemaId};

use crate::{assert_fails, parse};

const SOURCE: &str = r#"syntax = "proto3"; package depot;
    message Trip { map<string, int32> stops = 1; message Left { int32 left = 1; } message Back { int32 back = 1; } }"#;
/// The text that Java prints for the generated class of [`SOURCE`].
const GENERATED: &str = r#"syntax = "proto3"; package depot;
    message Trip {
      repeated .depot.Trip.StopsEntry stops = 1;
      message StopsEntry { option map_entry = true; string key = 1; int32 value = 2; }
      message Left { int32 left = 1; }
      message Back { int32 back = 1; }
    }"#;
const WITH_GROUP: &str = "message Trip { oneof o { group Stop = 1 {} } message Left {} message Back {} }";

/// Returns the index of `Trip.Back` in `Trip`, after checking that a record with it is read as that message.
#[track_caller]
fn index_of_back(text: &str) -> u8 {
    // A reader parses the text that the registry has stored.
    let schema = parse(Protobuf, parse(Protobuf, text).text());
    let record = schema.encode(1, "{}", Some("Back")).unwrap();
    assert!(schema.decode(&record).unwrap().message.unwrap().ends_with("Trip.Back"));
    let [4, 0, zigzag] = record[5..] else { panic!("{record:?}") };
    let before = schema.text().split("message Back").next().unwrap();
    assert_eq!(usize::from(zigzag / 2), before.matches("  message ").count(), "{}", schema.text());
    zigzag / 2
}

#[test]
fn indexes_count_the_message_blocks_of_the_text() {
    let [source, generated, with_group] = [SOURCE, GENERATED, WITH_GROUP].map(|text| parse(Protobuf, text));
    assert_eq!([SOURCE, GENERATED, WITH_GROUP].map(index_of_back), [1, 2, 1]);
    // Python sends the descriptor of `protoc`, and counts every message in it.
    assert_eq!([&source, &with_group].map(|it| index_of_back(&it.serialized())), [2, 2]);
    assert_eq!([&source, &generated, &with_group].map(|it| index_of_back(&it.serialized_by_index())), [1, 2, 1]);
    assert_eq!(index_of_back(&generated.normalized()), 1);
    assert_eq!([&source, &generated].map(Schema::normalizing_changes_indexes), [false, true]);

    let record = b"\0\0\0\0\x01\x04\x00\x02\x08\x07";
    assert_eq!(generated.decode(record).unwrap().json, r#"{"left":7}"#);
    assert_eq!(source.decode(record).unwrap().json, r#"{"back":7}"#);
    assert_fails(source.decode(b"\0\0\0\0\x01\x04\x00\x04\x08\x07"), "no message at the indexes [0, 2]");
    assert_fails(with_group.encode(1, "{}", Some("Stop")), "belongs to a group");
}

#[test]
fn top_level_bytes_have_no_length() {
    for (text, json, payload) in [
        (r#""bytes""#, r#""\u0002a""#, &b"\x02a"[..]),
        (r#""bytes""#, r#""""#, b""),
        (r#"{"type": "bytes", "connect.name": "Blob"}"#, r#""tea""#, b"tea"),
        (r#"{"type": "bytes", "logicalType": "decimal", "precision": 5, "scale": 2}"#, "2.58", b"\x01\x02"),
        (r#"["bytes"]"#, r#""tea""#, b"\x00\x06tea"),
        (r#""string""#, r#""tea""#, b"\x06tea"),
    ] {
        let (schema, record) = (parse(Avro, text), [b"\0\0\0\0\x01", payload].concat());
        assert_eq!(schema.encode(1, json, None).unwrap(), record, "{text}");
        assert_eq!(schema.decode(&record).unwrap().json, json);
    }
}

#[test]
fn a_header_holds_the_guid_and_the_indexes() {
    let guid: Vec<u8> = [1].into_iter().chain(0xf0..=0xff).collect();
    let decode = |schema: &Schema, header: &[u8], payload: &[u8]| {
        schema.decode_envelope(&Envelope::with_header(header, payload).unwrap()).map(|decoded| decoded.json)
    };
    let (trip, of_back) = (parse(Protobuf, GENERATED), [&guid[..], &[4, 0, 4]].concat());
    assert_eq!(decode(&trip, &of_back, b"\x08\x07").unwrap(), r#"{"back":7}"#);
    assert_eq!(decode(&trip, &of_back, b"").unwrap(), r#"{"back":0}"#);
    assert_fails(decode(&trip, &guid, b""), "valid message indexes");
    assert_eq!(decode(&parse(Avro, r#""int""#), &[0, 0, 0, 0, 9], b"\x0e").unwrap(), "7");
    assert_eq!(decode(&parse(Json, "true"), &guid, b"[7]").unwrap(), "[7]");

    assert_eq!(Envelope::prefixed(&guid).unwrap().id.to_string(), "f0f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff");
    assert_eq!(Envelope::with_header(&[0, 0, 0, 1, 2], b"").unwrap().id, SchemaId::Number(258));
    for header in [&[][..], &guid[..16], &[2; 17], &[0; 5]] {
        assert!(Envelope::with_header(header, b"\0\0\0\0\x01").is_none());
    }
}
