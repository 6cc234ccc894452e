//! Maps the bytes of a frame to its fields, for the wire panel.
//!
//! The annotator walks a message's static [`Schema`], so it is a second decoder, independent of the derived code; tests
//! compare the two. For any input, the returned fields are in order, do not overlap, and cover the whole frame.

use std::{fmt::Write as _, ops::Range};

use bytes::Bytes;
use lab_common::id::Uuid;

use super::{
    api::ApiKey,
    batch::{Batch, BatchHeader, Codec},
    control_records, header, metadata_records,
    primitive::{DecodeError, Format, Reader, decode_text},
    schema::{Field, Kind, Schema},
};
use crate::wire::error::ErrorCode;

/// Whether a frame is a request or a response, which its bytes alone do not reveal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameKind {
    Request,
    /// A response frame. A response does not contain its API key or version, so these fields give those of the request.
    Response {
        api_key: ApiKey,
        api_version: i16,
    },
}

/// An annotation of one protocol field in a frame: its byte range, path, type and formatted value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    pub range: Range<usize>,
    /// The field's path, such as `topics[0].partitions[2].fetch_offset`. Header fields start with `header.`.
    pub path: String,
    /// The name of the field's type in Kafka's protocol, such as `int32`, `compact string` or `tagged fields`.
    pub kind: &'static str,
    /// The value, formatted for display: `42`, `"orders"`, `NOT_LEADER_OR_FOLLOWER (6)`.
    pub value: String,
}

/// The maximum number of field annotations (`Note`s) per frame. Once the limit is reached, one final annotation covers
/// all remaining bytes.
const MAX_NOTES: usize = 20_000;
/// The maximum number of characters that an annotation shows of a string or bytes field. Longer values are truncated.
const MAX_CHARS: usize = 120;

/// Decodes a request or response frame for display, and returns one `Note` per header and body field. If decoding
/// fails, a final note covers the remaining bytes and gives the reason.
pub fn annotate(frame: &Bytes, what: FrameKind) -> Vec<Note> {
    let mut walk = Walk::new(frame);
    let result = walk.frame(what);
    walk.finish(result)
}

/// Decodes `bytes` as the given `version` of the message that `schema` describes, and returns one `Note` per field. The
/// bytes have no request or response header, as in the value of a metadata or control record.
pub fn annotate_message(schema: &'static Schema, version: i16, bytes: &Bytes) -> Vec<Note> {
    let mut walk = Walk::new(bytes);
    let result = walk.message(schema, version);
    walk.finish(result)
}

/// Annotates record batches from a Produce request, a Fetch response or a log segment. Set `metadata` for
/// `__cluster_metadata`, so that record values are decoded as metadata records.
pub fn annotate_batches(bytes: &Bytes, metadata: bool) -> Vec<Note> {
    let mut walk = Walk::new(bytes);
    walk.metadata = metadata;
    let result = walk.batches(bytes.len());
    walk.finish(result)
}

/// The reason why annotating a frame stopped before its end.
enum Stop {
    Unreadable(DecodeError),
    /// The remaining bytes cannot be decoded, because their API key, version or record type is unknown. The string says
    /// which.
    Unknown(String),
    Enough,
}

impl From<DecodeError> for Stop {
    fn from(error: DecodeError) -> Self {
        Self::Unreadable(error)
    }
}

struct Walk<'a> {
    frame: &'a Bytes,
    reader: Reader<'a>,
    notes: Vec<Note>,
    path: String,
    /// Whether the records being annotated belong to the `__cluster_metadata` topic. If so, their values are decoded as
    /// metadata records.
    metadata: bool,
}

impl<'a> Walk<'a> {
    fn new(frame: &'a Bytes) -> Self {
        Self { frame, reader: Reader::new(frame), notes: Vec::new(), path: String::new(), metadata: false }
    }

    fn finish(mut self, result: Result<(), Stop>) -> Vec<Note> {
        let from = self.notes.last().map_or(0, |note| note.range.end);
        if from < self.frame.len() {
            let (kind, value) = match result {
                Ok(()) => ("left over", format!("{} bytes after the message", self.frame.len() - from)),
                Err(Stop::Unreadable(error)) => ("unreadable", error.to_string()),
                Err(Stop::Unknown(why)) => ("unknown", why),
                Err(Stop::Enough) => ("not shown", format!("{} bytes more", self.frame.len() - from)),
            };
            self.notes.push(Note { range: from..self.frame.len(), path: self.path, kind, value });
        }
        self.notes
    }

    fn note(&mut self, from: usize, kind: &'static str, value: String) -> Result<(), Stop> {
        if self.notes.len() >= MAX_NOTES {
            return Err(Stop::Enough);
        }
        let range = from..self.reader.position();
        self.notes.push(Note { range, path: self.path.clone(), kind, value });
        Ok(())
    }

    /// Runs the closure `walk` with `step`, a field name or an index such as `[0]`, appended to the current field path.
    /// The path is restored only on success, so that an error shows where decoding stopped.
    fn within(&mut self, step: &str, walk: impl FnOnce(&mut Self) -> Result<(), Stop>) -> Result<(), Stop> {
        let before = self.path.len();
        if !self.path.is_empty() && !step.starts_with('[') {
            self.path.push('.');
        }
        self.path.push_str(step);
        walk(self)?;
        self.path.truncate(before);
        Ok(())
    }

    fn frame(&mut self, what: FrameKind) -> Result<(), Stop> {
        let (api_key, version) = match what {
            FrameKind::Response { api_key, api_version } => (api_key, api_version),
            FrameKind::Request => {
                let mut ahead = self.reader.clone();
                let code = ahead.i16()?;
                let version = ahead.i16()?;
                let unknown = || Stop::Unknown(format!("no API has the key {code}"));
                (ApiKey::from_code(code).ok_or_else(unknown)?, version)
            }
        };
        self.within("header", |walk| match what {
            FrameKind::Request => walk.message(header::RequestHeader::SCHEMA, api_key.request_header_version(version)),
            FrameKind::Response { .. } => {
                walk.message(header::ResponseHeader::SCHEMA, api_key.response_header_version(version))
            }
        })?;
        let schema = match what {
            FrameKind::Request => api_key.request_schema(),
            FrameKind::Response { .. } => api_key.response_schema(),
        };
        let unknown = || Stop::Unknown(format!("{} is not among the APIs known here", api_key.name()));
        self.message(schema.ok_or_else(unknown)?, version)
    }

    fn message(&mut self, schema: &'static Schema, version: i16) -> Result<(), Stop> {
        if !schema.versions.contains(version) {
            return Err(Stop::Unknown(format!("{} has no version {version}", schema.name)));
        }
        self.fields(schema, Format { version, flexible: schema.flexible.contains(version) })
    }

    fn fields(&mut self, schema: &'static Schema, format: Format) -> Result<(), Stop> {
        for field in schema.fields {
            if field.versions.contains(format.version) && !field.tagged.contains(format.version) {
                self.within(field.name.trim_end_matches('_'), |walk| walk.field(field, format))?;
            }
        }
        if format.flexible { self.within("tags", |walk| walk.tags(schema, format)) } else { Ok(()) }
    }

    fn tags(&mut self, schema: &'static Schema, format: Format) -> Result<(), Stop> {
        let from = self.reader.position();
        let count = self.reader.uvarint()?;
        self.note(from, "tagged fields", count.to_string())?;
        for _ in 0..count {
            let from = self.reader.position();
            let (tag, outer) = self.reader.begin_tag()?;
            let len = self.reader.remaining();
            let known = |field: &&Field| field.tag == Some(tag) && field.tagged.contains(format.version);
            let field = schema.fields.iter().find(known);
            let name = field.map_or_else(|| format!("tag_{tag}"), |field| field.name.to_owned());
            self.within(&name, |walk| {
                walk.note(from, "tag", format!("{tag}, {len} bytes"))?;
                match field {
                    Some(field) => walk.field(field, format),
                    None => walk.blob(len, "unknown tagged field"),
                }
            })?;
            self.reader.end_tag(outer)?;
        }
        Ok(())
    }

    fn field(&mut self, field: &'static Field, format: Format) -> Result<(), Stop> {
        let flexible = format.flexible && field.flexible.is_none_or(|range| range.contains(format.version));
        let nullable = field.nullable.contains(format.version);
        // In a tagged field, 0 marks a null struct.
        let is_tagged_struct = field.tag.is_some() && matches!(field.kind, Kind::Struct(_));
        if nullable && is_tagged_struct && self.reader.clone().i8()? == 0 {
            let from = self.reader.position();
            self.reader.i8()?;
            return self.note(from, "struct", "null".to_owned());
        }
        self.value(field.name, field.kind, Format { flexible, ..format }, nullable)
    }

    fn value(&mut self, name: &str, kind: &'static Kind, format: Format, nullable: bool) -> Result<(), Stop> {
        let from = self.reader.position();
        let kind_name = kind.name(format.flexible);
        let text = match kind {
            Kind::Bool => (self.reader.i8()? != 0).to_string(),
            Kind::Int8 => number(name, self.reader.i8()?.into()),
            Kind::Int16 => number(name, self.reader.i16()?.into()),
            Kind::Uint16 => number(name, i64::from(self.reader.i16()? as u16)),
            Kind::Int32 => number(name, self.reader.i32()?.into()),
            Kind::Uint32 => number(name, i64::from(self.reader.i32()? as u32)),
            Kind::Int64 => number(name, self.reader.i64()?),
            Kind::Float64 => f64::from_bits(self.reader.i64()? as u64).to_string(),
            Kind::Uuid => {
                let id = Uuid(self.reader.take(16)?.try_into().expect("16 bytes"));
                if name == "topic_id" {
                    self.metadata = id == Uuid::METADATA_TOPIC;
                }
                id.to_string()
            }
            Kind::String => match self.reader.string_length(format)? {
                None => "null".to_owned(),
                Some(len) => {
                    let text = decode_text(self.reader.take(len)?);
                    if matches!(name, "topic" | "name" | "topic_name") {
                        self.metadata = text == "__cluster_metadata";
                    }
                    quoted(&text)
                }
            },
            Kind::Bytes => match self.reader.length(format)? {
                None => "null".to_owned(),
                Some(len) => blob(self.reader.take(len)?),
            },
            Kind::Records => return self.records(format),
            Kind::Array(element) => return self.array(name, element, format),
            Kind::Struct(schema) => {
                if nullable {
                    let present = self.reader.i8()? >= 0;
                    self.note(from, kind_name, if present { "present" } else { "null" }.to_owned())?;
                    if !present {
                        return Ok(());
                    }
                }
                return self.fields(schema, format);
            }
        };
        self.note(from, kind_name, text)
    }

    fn array(&mut self, name: &str, element: &'static Kind, format: Format) -> Result<(), Stop> {
        let from = self.reader.position();
        let count = self.reader.length(format)?;
        let text = count.map_or_else(|| "null".to_owned(), |count| lab_common::text::count(count, "element"));
        self.note(from, Kind::Array(element).name(format.flexible), text)?;
        let (count, left) = (count.unwrap_or(0), self.reader.remaining());
        if count > left {
            return Err(DecodeError::Count { at: from, count, left }.into());
        }
        (0..count)
            .try_for_each(|index| self.within(&format!("[{index}]"), |walk| walk.value(name, element, format, false)))
    }

    fn records(&mut self, format: Format) -> Result<(), Stop> {
        let from = self.reader.position();
        let len = self.reader.length(format)?;
        let text = len.map_or_else(|| "null".to_owned(), |len| format!("{len} bytes"));
        self.note(from, Kind::Records.name(format.flexible), text)?;
        let len = len.unwrap_or(0);
        if len > self.reader.remaining() {
            let (at, left) = (self.reader.position(), self.reader.remaining());
            return Err(DecodeError::Short { at, needed: len, left }.into());
        }
        self.batches(len)
    }

    /// Consumes the next `len` bytes and annotates them as one opaque field whose type is shown as `kind`. Adds no
    /// annotation if `len` is 0.
    fn blob(&mut self, len: usize, kind: &'static str) -> Result<(), Stop> {
        let from = self.reader.position();
        let bytes = self.reader.take(len)?;
        if len > 0 { self.note(from, kind, blob(bytes)) } else { Ok(()) }
    }

    /// Annotates `len` bytes of batches. The last may be incomplete, because Apache Kafka can cut a Fetch response
    /// anywhere (KIP-74).
    fn batches(&mut self, len: usize) -> Result<(), Stop> {
        let end = self.reader.position() + len;
        let mut index = 0;
        while self.reader.position() < end {
            let from = self.reader.position();
            let header = BatchHeader::parse(&self.frame[from..end]);
            self.within(&format!("batch[{index}]"), |walk| match header {
                Ok(header) if from + header.total_len() <= end => walk.batch(&header),
                Ok(_) => walk.blob(end - from, "part of a batch"),
                Err(error) => {
                    walk.reader.take(end - from)?;
                    walk.note(from, "record data", error.to_string())
                }
            })?;
            index += 1;
        }
        Ok(())
    }

    fn batch(&mut self, header: &BatchHeader) -> Result<(), Stop> {
        let end = self.reader.position() + header.total_len();
        let codec = header.codec().map_or("unknown codec", Codec::name);
        let mut flags = vec![if header.is_compressed() { codec } else { "not compressed" }];
        flags.extend(header.is_log_append_time().then_some("log append time"));
        flags.extend(header.is_transactional().then_some("transactional"));
        flags.extend(header.is_control().then_some("control"));
        flags.extend(header.has_delete_horizon().then_some("delete horizon"));
        let fields: [(&str, &'static str, usize, String); 13] = [
            ("base_offset", "int64", 8, header.base_offset.to_string()),
            ("batch_length", "int32", 4, header.batch_length.to_string()),
            ("partition_leader_epoch", "int32", 4, header.partition_leader_epoch.to_string()),
            ("magic", "int8", 1, "2".to_owned()),
            ("crc", "uint32", 4, format!("{:08x}", header.crc)),
            ("attributes", "int16", 2, format!("{} ({})", header.attributes, flags.join(", "))),
            ("last_offset_delta", "int32", 4, header.last_offset_delta.to_string()),
            ("base_timestamp", "int64", 8, header.base_timestamp.to_string()),
            ("max_timestamp", "int64", 8, header.max_timestamp.to_string()),
            ("producer_id", "int64", 8, header.producer_id.to_string()),
            ("producer_epoch", "int16", 2, header.producer_epoch.to_string()),
            ("base_sequence", "int32", 4, header.base_sequence.to_string()),
            ("record_count", "int32", 4, header.record_count.to_string()),
        ];
        for (name, kind, len, value) in fields {
            let from = self.reader.position();
            self.reader.take(len)?;
            self.within(name, |walk| walk.note(from, kind, value))?;
        }
        if header.is_compressed() {
            let inside = preview(&self.frame.slice(end - header.total_len()..end));
            return self.within("records", |walk| {
                let from = walk.reader.position();
                walk.reader.take(end - from)?;
                walk.note(from, "compressed records", format!("{} in {codec}: {inside}", header.record_count))
            });
        }
        for index in 0..header.record_count {
            if self.reader.position() >= end {
                break;
            }
            self.within(&format!("record[{index}]"), |walk| walk.record(header, end))?;
        }
        self.within("records", |walk| walk.blob(end.saturating_sub(walk.reader.position()), "left over"))
    }

    /// Annotates the next record of a batch that ends at byte `end` of the frame. If the record is malformed, annotates
    /// the rest of the batch as one opaque field.
    fn record(&mut self, header: &BatchHeader, end: usize) -> Result<(), Stop> {
        let mut body = self.reader.clone();
        let len = body.varint().ok().and_then(|len| usize::try_from(len).ok());
        let record_end = len.map(|len| body.position() + len).filter(|&record_end| record_end <= end);
        if let Some(record_end) = record_end
            && self.attempt(record_end, |walk| walk.record_fields(header, record_end))?
        {
            return Ok(());
        }
        self.blob(end - self.reader.position(), "malformed record")
    }

    /// Tries to annotate the bytes up to exactly `end` with `walk`, and returns whether that worked. If not, discards
    /// those annotations and rewinds the reader. Returns an error only on reaching `MAX_NOTES` annotations.
    fn attempt(&mut self, end: usize, walk: impl FnOnce(&mut Self) -> Result<(), Stop>) -> Result<bool, Stop> {
        let (reader, notes, path) = (self.reader.clone(), self.notes.len(), self.path.len());
        match walk(self) {
            Err(Stop::Enough) => return Err(Stop::Enough),
            Ok(()) if self.reader.position() == end => return Ok(true),
            _ => {}
        }
        self.reader = reader;
        self.notes.truncate(notes);
        self.path.truncate(path);
        Ok(false)
    }

    fn record_fields(&mut self, header: &BatchHeader, end: usize) -> Result<(), Stop> {
        self.varint("length", |len| len.to_string())?;
        self.within("attributes", |walk| walk.value("", &Kind::Int8, Format { version: 0, flexible: true }, false))?;
        let from = self.reader.position();
        let delta = self.reader.varlong()?;
        let timestamp = header.base_timestamp.wrapping_add(delta);
        self.within("timestamp_delta", |walk| walk.note(from, "varlong", format!("{delta} (timestamp {timestamp})")))?;
        let base = header.base_offset;
        self.varint("offset_delta", |delta| format!("{delta} (offset {})", base.wrapping_add(delta.into())))?;
        let control = self.key(header.is_control())?;
        self.record_value(control, end)?;
        let headers = self.varint("headers", |count| format!("{count} headers"))?;
        for index in 0..headers.max(0) {
            self.within(&format!("headers[{index}]"), |walk| {
                walk.length_prefixed("key")?;
                walk.length_prefixed("value")
            })?;
        }
        Ok(())
    }

    /// Reads a signed varint, annotates it as the field `name`, and returns its value. `show` formats the value for
    /// display.
    fn varint(&mut self, name: &str, show: impl FnOnce(i32) -> String) -> Result<i32, Stop> {
        let from = self.reader.position();
        let value = self.reader.varint()?;
        self.within(name, |walk| walk.note(from, "varint", show(value)))?;
        Ok(value)
    }

    /// Reads a varint length and that many bytes, and annotates both together as the field `name`. A negative length
    /// means null.
    fn length_prefixed(&mut self, name: &str) -> Result<(), Stop> {
        let from = self.reader.position();
        let len = self.reader.varint()?;
        let value = match usize::try_from(len) {
            Ok(len) => blob(self.reader.take(len)?),
            Err(_) => "null".to_owned(),
        };
        self.within(name, |walk| walk.note(from, "bytes", value))
    }

    /// Annotates a record's key. In a control batch (`control`), the key gives the control record's type, and this
    /// returns the schema of that type's value, if it has one. Otherwise returns `None`.
    fn key(&mut self, control: bool) -> Result<Option<&'static Schema>, Stop> {
        let mut ahead = self.reader.clone();
        if !control || ahead.varint()? != 4 {
            return self.length_prefixed("key").map(|()| None);
        }
        self.varint("key_length", |len| len.to_string())?;
        self.within("key.version", |walk| walk.value("", &Kind::Int16, Format { version: 0, flexible: true }, false))?;
        let from = self.reader.position();
        let code = self.reader.i16()?;
        let (name, schema) = control_records::by_type(code).unzip();
        let value = format!("{} ({code})", name.unwrap_or("unknown"));
        self.within("key.type", |walk| walk.note(from, "int16", value))?;
        Ok(schema.flatten())
    }

    /// Annotates the value of a record that ends at byte `end` of the frame. `control` is the value's schema if the
    /// record is a control record. The value of a `__cluster_metadata` record is decoded as a metadata record. Other
    /// values are shown as bytes.
    fn record_value(&mut self, control: Option<&'static Schema>, end: usize) -> Result<(), Stop> {
        let mut ahead = self.reader.clone();
        let len = usize::try_from(ahead.varint()?).ok();
        let value_end = len.map(|len| ahead.position() + len).filter(|&value_end| value_end <= end);
        if let Some(value_end) = value_end.filter(|_| control.is_some() || self.metadata) {
            let metadata = self.metadata;
            let walked = self.attempt(value_end, |walk| {
                walk.varint("value_length", |len| len.to_string())?;
                walk.within("value", |walk| match control {
                    // The first field of every control record is its version.
                    Some(schema) => walk.message(schema, walk.reader.clone().i16()?),
                    None => walk.metadata_record(),
                })
            })?;
            // A topic that is named inside a record is not the topic of the records that follow.
            self.metadata = metadata;
            if walked {
                return Ok(());
            }
        }
        self.length_prefixed("value")
    }

    /// Annotates the value of a `__cluster_metadata` record, noting which bytes belong to which field. The value holds
    /// the frame version, the record type and the record version, followed by the record's own fields (KIP-631).
    fn metadata_record(&mut self) -> Result<(), Stop> {
        let mut numbers = [0; 3];
        for (number, name) in numbers.iter_mut().zip(["frame_version", "api_key", "version"]) {
            let from = self.reader.position();
            let raw = self.reader.uvarint()?;
            *number = i16::try_from(raw).unwrap_or(-1);
            let value = match metadata_records::schema(*number).filter(|_| name == "api_key") {
                Some(schema) => format!("{} ({raw})", schema.name),
                None => raw.to_string(),
            };
            self.within(name, |walk| walk.note(from, "uvarint", value))?;
        }
        let [_, api_key, version] = numbers;
        let unknown = || Stop::Unknown(format!("no metadata record has the type {api_key}"));
        self.message(metadata_records::schema(api_key).ok_or_else(unknown)?, version)
    }
}

impl Kind {
    /// Returns this type's display name, such as `int32` or `string`. If `flexible` is true, variable-length types get
    /// their compact name, such as `compact string`.
    fn name(&self, flexible: bool) -> &'static str {
        match self {
            Self::Bool => "boolean",
            Self::Int8 => "int8",
            Self::Int16 => "int16",
            Self::Uint16 => "uint16",
            Self::Int32 => "int32",
            Self::Uint32 => "uint32",
            Self::Int64 => "int64",
            Self::Float64 => "float64",
            Self::Uuid => "uuid",
            Self::String if flexible => "compact string",
            Self::String => "string",
            Self::Bytes if flexible => "compact bytes",
            Self::Bytes => "bytes",
            Self::Records if flexible => "compact records",
            Self::Records => "records",
            Self::Array(_) if flexible => "compact array",
            Self::Array(_) => "array",
            Self::Struct(_) => "struct",
        }
    }
}

/// Formats the integer `value` of the protocol field named `field`. For a field with known codes, adds the code's
/// meaning: an `error_code` of 6 becomes `NOT_LEADER_OR_FOLLOWER (6)`.
fn number(field: &str, value: i64) -> String {
    let code = i16::try_from(value).unwrap_or(i16::MIN);
    let meaning = match field {
        "error_code" | "partition_error_code" if value != 0 => ErrorCode::from_code(code).name(),
        "error_code" | "partition_error_code" => "no error",
        "api_key" | "request_api_key" => ApiKey::from_code(code).map_or("unknown", ApiKey::name),
        "isolation_level" => ["read uncommitted", "read committed"].get(value as usize).copied().unwrap_or("unknown"),
        "acks" if value == -1 => "all in-sync replicas",
        "leader_id" | "leader" | "preferred_read_replica" | "controller_id" if value == -1 => "none",
        _ => return value.to_string(),
    };
    format!("{meaning} ({value})")
}

/// Decompresses `batch` and formats its first five records as `key = value`, for display. Compressed records cannot be
/// annotated individually, because they have no byte range in the frame.
fn preview(batch: &Bytes) -> String {
    const MAX_RECORDS: usize = 5;
    // A preview does not justify decompressing more than this.
    const MAX_BYTES: usize = 64 << 10;
    let records = match Batch::parse(batch) {
        Ok(batch) => batch.records_within(MAX_BYTES),
        Err(error) => return error.to_string(),
    };
    let side = |bytes: Option<Bytes>| bytes.map_or_else(|| "null".to_owned(), |bytes| blob(&bytes));
    let shown = records.take(MAX_RECORDS + 1).map(|record| match record {
        Ok(record) => format!("{} = {}", side(record.key), side(record.value)),
        Err(error) => error.to_string(),
    });
    let mut shown: Vec<String> = shown.collect();
    if shown.len() > MAX_RECORDS {
        shown[MAX_RECORDS] = "…".to_owned();
    }
    shown.join(", ")
}

fn quoted(text: &str) -> String {
    match text.char_indices().nth(MAX_CHARS) {
        None => format!("{text:?}"),
        Some((end, _)) => format!("{:?}… ({} bytes)", &text[..end], text.len()),
    }
}

/// Formats bytes as text if they are printable UTF-8, and otherwise as hexadecimal.
fn blob(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.chars().any(|c| c.is_control() && !c.is_whitespace()) => quoted(text),
        _ => {
            let mut hex = String::new();
            for byte in bytes.iter().take(MAX_CHARS / 3) {
                let _ = write!(hex, "{byte:02x} ");
            }
            let more = if bytes.len() > MAX_CHARS / 3 { "… " } else { "" };
            format!("{hex}{more}({} bytes)", bytes.len())
        }
    }
}
