//! Decodes a response from its schema and formats its fields.

use bytes::Bytes;
use lab_common::id::Uuid;
use lab_protocol::wire::{
    batch,
    primitive::{Format, Nullable as _, Reader, Value as _},
    schema::{Field, Kind, Schema},
};

use super::{TestClient, name_of, request::parse_default};

/// The names of response fields that are left out of the test output, because their values differ between Kafka Lab and
/// Apache Kafka clusters and are not under test.
const HIDDEN: &[&str] = &[
    "host",
    "port",
    "cluster_id",
    "throttle_time_ms",
    "client_host",
    "total_bytes",
    "usable_bytes",
    "transaction_start_time_ms",
];

const DECODABLE: &str = "an answer that can be read";

pub(super) struct ResponsePrinter<'a> {
    pub version: i16,
    pub left: Reader<'a>,
    pub sorted: bool,
    /// Whether error messages are shown.
    pub messages: bool,
    /// Whether the response came from the controller. If so, node IDs are left out of the output, because the
    /// controller's ID differs between the simulated cluster and the recorded Apache Kafka cluster.
    pub controller: bool,
    pub asker: &'a mut TestClient,
}

impl ResponsePrinter<'_> {
    pub(super) fn fields(&mut self, schema: &Schema, flexible: bool) -> String {
        let mut shown = Vec::new();
        let version = self.version;
        let present = schema.fields.iter().filter(|field| field.versions.contains(version));
        for field in present.clone().filter(|field| !field.tagged.contains(version)) {
            self.field(field, flexible, &mut shown);
        }
        if flexible {
            for _ in 0..self.left.uvarint().expect(DECODABLE) {
                let (tag, length) = (self.left.uvarint().expect(DECODABLE), self.left.uvarint().expect(DECODABLE));
                let known = present.clone().find(|field| field.tag == Some(tag));
                match known {
                    Some(field) => self.field(field, flexible, &mut shown),
                    None => _ = self.left.take(length as usize).expect(DECODABLE),
                }
            }
        }
        format!("{{{}}}", shown.join(", "))
    }

    fn field(&mut self, field: &Field, flexible: bool, shown: &mut Vec<String>) {
        let flexible = flexible && field.flexible.is_none_or(|range| range.contains(self.version));
        let nullable = field.nullable.contains(self.version);
        let text = self.value(field, field.kind, flexible, nullable);
        let default = match (field.kind, field.default) {
            (_, Some("null")) => "null".into(),
            (Kind::String, text) => format!("{:?}", text.unwrap_or_default()),
            (Kind::Array(_), _) => "[]".into(),
            (Kind::Bytes, _) => "\"\"".into(),
            (Kind::Struct(_), _) => "{}".into(),
            (Kind::Uuid, _) => "@0".into(),
            (Kind::Records, _) => "[]".into(),
            (_, number) => number.map_or(0, parse_default).to_string(),
        };
        let hidden = HIDDEN.contains(&field.name) && text != "\"\""
            || self.controller && ["broker_id", "controller_id"].contains(&field.name);
        if text != default && !hidden {
            shown.push(format!("{}: {text}", field.name.trim_end_matches('_')));
        }
    }

    fn value(&mut self, field: &Field, kind: &Kind, flexible: bool, nullable: bool) -> String {
        let format = Format { version: self.version, flexible };
        match kind {
            Kind::Bool | Kind::Int8 => self.left.i8().expect(DECODABLE).to_string(),
            Kind::Int16 => match self.left.i16().expect(DECODABLE) {
                code if field.name.contains("error_code") && code != 0 => name_of(code),
                number => number.to_string(),
            },
            Kind::Uint16 => (self.left.i16().expect(DECODABLE) as u16).to_string(),
            Kind::Int32 => match self.left.i32().expect(DECODABLE) {
                id if field.name == "session_id" && id != 0 => self.asker.placeholder_for('s', id.to_string()),
                number => number.to_string(),
            },
            Kind::Uint32 => (self.left.i32().expect(DECODABLE) as u32).to_string(),
            Kind::Int64 => match self.left.i64().expect(DECODABLE) {
                id if field.name == "producer_id" && id >= 0 => {
                    let known = self.asker.producers.iter().find(|(_, (pid, _))| *pid == id);
                    known
                        .map(|(name, _)| name.clone())
                        .unwrap_or_else(|| self.asker.placeholder_for('p', id.to_string()))
                }
                number => number.to_string(),
            },
            Kind::Float64 => f64::read(&mut self.left, format).expect(DECODABLE).to_string(),
            Kind::Uuid => match Uuid::read(&mut self.left, format).expect(DECODABLE) {
                Uuid::ZERO => "@0".into(),
                id => self.asker.topic_named(id),
            },
            Kind::String => {
                let text = String::read_nullable(&mut self.left, format).expect(DECODABLE);
                let Some(text) = text else { return "null".into() };
                let drawn = |name: &str| ["member_id", "leader"].contains(&name) && is_generated(&text);
                match field.name {
                    "error_message" | "batch_index_error_message" if !text.is_empty() && !self.messages => {
                        "said".into()
                    }
                    "log_dir" => self.asker.placeholder_for('d', text),
                    name if drawn(name) => self.asker.placeholder_for('m', text),
                    _ => format!("{text:?}"),
                }
            }
            Kind::Bytes | Kind::Records => {
                let bytes = Bytes::read_nullable(&mut self.left, format).expect(DECODABLE);
                let Some(bytes) = bytes else { return "null".into() };
                if matches!(kind, Kind::Records) { batches(&bytes) } else { format!("{:?}", bytes).split_off(1) }
            }
            Kind::Array(of) => {
                let Some(count) = self.left.length(format).expect(DECODABLE) else { return "null".into() };
                let mut all: Vec<String> = (0..count).map(|_| self.value(field, of, flexible, false)).collect();
                if self.sorted {
                    all.sort();
                }
                format!("[{}]", all.join(", "))
            }
            Kind::Struct(schema) => {
                if nullable && self.left.i8().expect(DECODABLE) < 0 {
                    return "null".into();
                }
                self.fields(schema, flexible)
            }
        }
    }
}

/// Whether a coordinator generated the member ID. A classic one ends in a UUID, and a newer one is a UUID in Base64.
fn is_generated(member_id: &str) -> bool {
    member_id.contains('-') || member_id.len() == 22
}

/// Formats the first and last offset of each complete batch, and the size of a trailing partial one.
fn batches(bytes: &Bytes) -> String {
    let mut shown = Vec::new();
    let mut whole = 0;
    for batch in batch::batches(bytes).map_while(Result::ok) {
        whole += batch.bytes.len();
        shown.push(format!("{}-{}", batch.header.base_offset, batch.header.last_offset()));
    }
    if whole < bytes.len() {
        shown.push(format!("{} bytes of the next", bytes.len() - whole));
    }
    format!("[{}]", shown.join(", "))
}
