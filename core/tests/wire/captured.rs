//! Frames captured from Apache Kafka 4.3.1 and its tools. Each is decoded, re-encoded byte for byte and annotated. The
//! files in `testdata/wire` hold the frame as a command and its annotation after `----`; `REWRITE=1` regenerates the
//! annotations.

use std::{
    fmt::Write as _,
    sync::atomic::{AtomicUsize, Ordering},
};

use bytes::Bytes;
use lab_protocol::wire::{
    annotate::{FrameKind, annotate},
    api::ApiKey,
    header::{RequestHeader, ResponseHeader},
    message::Message,
    primitive::{DecodeError, Reader, Writer},
};

use crate::{files, messages::for_each_message};

#[test]
fn frames_of_apache_kafka_are_read_and_written_as_they_were() {
    let frames = AtomicUsize::new(0);
    files::compare("wire", |text| {
        let mut printed = String::new();
        for case in text.split("\n\n").map(str::trim).filter(|case| !case.is_empty()) {
            let (command, _) = case.split_once("\n----").unwrap_or((case, ""));
            let (what, frame) = parse(command);
            check(what, &frame).map_err(|error| format!("{error}\n{command}"))?;
            write!(printed, "{command}\n----\n{}\n", annotation(what, &frame)).unwrap();
            frames.fetch_add(1, Ordering::Relaxed);
        }
        Ok(format!("{}\n", printed.trim()))
    });
    let frames = frames.into_inner();
    assert!(frames > 40 || std::env::var_os("ONLY").is_some(), "only {frames} frames");
}

/// Parses a captured frame from a test file, and returns its kind and its bytes. The first line of `command` is
/// `request` or `response API VERSION`. The remaining lines hold the bytes in hexadecimal. Lines that start with `#`
/// are comments.
fn parse(command: &str) -> (FrameKind, Bytes) {
    let mut lines = command.lines().filter(|line| !line.starts_with('#'));
    let words: Vec<&str> = lines.next().expect("a command").split(' ').collect();
    let what = match words[..] {
        ["request"] => FrameKind::Request,
        ["response", name, version] => FrameKind::Response {
            api_key: *ApiKey::ALL.iter().find(|key| key.name() == name).expect("an API"),
            api_version: version.parse().expect("a version"),
        },
        _ => panic!("{words:?}"),
    };
    let digits: Vec<u8> = lines.flat_map(str::bytes).filter(u8::is_ascii_hexdigit).collect();
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    (what, digits.chunks(2).map(byte).collect::<Vec<u8>>().into())
}

/// Checks that decoding and re-encoding the frame yields the same bytes.
fn check(what: FrameKind, frame: &Bytes) -> Result<(), String> {
    let mut reader = Reader::new(frame);
    let mut writer = Writer::new();
    let (key, version, schema) = match what {
        FrameKind::Request => {
            let mut ahead = reader.clone();
            let key = ApiKey::from_code(ahead.i16().unwrap()).ok_or("no such API")?;
            let version = ahead.i16().unwrap();
            reencode::<RequestHeader>(key.request_header_version(version), &mut reader, &mut writer)?;
            (key, version, key.request_schema())
        }
        FrameKind::Response { api_key: key, api_version: version } => {
            reencode::<ResponseHeader>(key.response_header_version(version), &mut reader, &mut writer)?;
            (key, version, key.response_schema())
        }
    };
    let schema = schema.ok_or_else(|| format!("{} is not known", key.name()))?;
    macro_rules! visit {
        ($ours:ty $(, $theirs:ty)?) => {
            if <$ours>::SCHEMA.name == schema.name {
                reencode::<$ours>(version, &mut reader, &mut writer)?;
            }
        };
    }
    for_each_message!(visit);
    reader.finish().map_err(|error| error.to_string())?;
    if writer.into_bytes() == frame { Ok(()) } else { Err("written back, it is not the same".to_owned()) }
}

fn reencode<M: Message>(version: i16, reader: &mut Reader<'_>, writer: &mut Writer) -> Result<(), String> {
    let failed = |error: DecodeError| format!("{} v{version}: {error}", M::SCHEMA.name);
    let message = M::decode(version, reader).map_err(failed)?;
    message.encode(version, writer).map_err(|error| format!("{} v{version}: {error}", M::SCHEMA.name))
}

fn annotation(what: FrameKind, frame: &Bytes) -> String {
    let mut out = String::new();
    for note in annotate(frame, what) {
        let (from, to) = (note.range.start, note.range.end);
        writeln!(out, "{from}..{to} {}: {} {}", note.path, note.kind, note.value).unwrap();
    }
    out
}
