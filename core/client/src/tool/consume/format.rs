//! Formats a record as a line of output (`DefaultMessageFormatter`). Keys and values stay raw bytes.

use bytes::Bytes;

use super::{offset_commits, source::Polled};
use crate::{
    client::FetchedRecord,
    tool::{
        cluster::{Stop, failed},
        flags::Flags,
        properties::{boolean, invalid, unsupported},
    },
};

const KEYS: &str = "print.timestamp print.partition print.offset print.delivery print.epoch print.headers print.key \
                    print.value key.separator line.separator headers.separator null.literal key.deserializer \
                    value.deserializer headers.deserializer";

const OFFSETS_FORMATTER: &str = "org.apache.kafka.tools.consumer.OffsetsMessageFormatter";

/// The class that `--formatter` selects.
pub(super) enum Formatter {
    Default(Format),
    OffsetCommits,
}

impl Formatter {
    pub(super) fn read(flags: &Flags) -> Result<Self, Stop> {
        match flags.value("formatter").filter(|class| !class.ends_with(".DefaultMessageFormatter")) {
            None => Format::read(flags).map(Self::Default),
            Some(OFFSETS_FORMATTER) => {
                let of_default =
                    ["property", "formatter-property", "formatter-config", "key-deserializer", "value-deserializer"];
                flags.exclude("formatter", &of_default).map(|()| Self::OffsetCommits)
            }
            Some(class) => failed(format!(
                "The formatter {class} is not supported: the lab has DefaultMessageFormatter and {OFFSETS_FORMATTER}. \
                 `kafka-lab consume TOPIC --decode --json` decodes the internal topics, and records with a schema."
            )),
        }
    }

    pub(super) fn line(&self, polled: &Polled) -> Result<Vec<u8>, String> {
        match self {
            Self::Default(format) => format.line(polled),
            Self::OffsetCommits => {
                offset_commits::line(&polled.record).map(String::into_bytes).map_err(|error| error.to_string())
            }
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Format {
    timestamp: bool,
    partition: bool,
    offset: bool,
    delivery: bool,
    epoch: bool,
    headers: bool,
    key: bool,
    value: bool,
    key_separator: String,
    line_separator: String,
    headers_separator: String,
    null_literal: String,
    key_deserializer: Deserializer,
    value_deserializer: Deserializer,
    headers_deserializer: Deserializer,
}

#[derive(Clone, Copy, Default)]
enum Deserializer {
    #[default]
    None,
    String,
    /// A big-endian signed integer of this many bytes.
    Integer(usize),
}

impl Format {
    pub(super) fn read(flags: &Flags) -> Result<Self, Stop> {
        let mut format = Self {
            value: true,
            key_separator: "\t".into(),
            line_separator: "\n".into(),
            headers_separator: ",".into(),
            null_literal: "null".into(),
            ..Self::default()
        };
        let classes = [("key.deserializer", "key-deserializer"), ("value.deserializer", "value-deserializer")];
        let classes = classes.into_iter().filter_map(|(key, flag)| Some((key, flags.value(flag)?)));
        let mut properties = flags.properties(&["formatter-config"]);
        properties.extend(classes.chain(flags.properties(&["property", "formatter-property"])));
        for (key, value) in properties {
            match key {
                "print.timestamp" => format.timestamp = boolean(key, value)?,
                "print.partition" => format.partition = boolean(key, value)?,
                "print.offset" => format.offset = boolean(key, value)?,
                "print.delivery" => format.delivery = boolean(key, value)?,
                "print.epoch" => format.epoch = boolean(key, value)?,
                "print.headers" => format.headers = boolean(key, value)?,
                "print.key" => format.key = boolean(key, value)?,
                "print.value" => format.value = boolean(key, value)?,
                "key.separator" => format.key_separator = value.into(),
                "line.separator" => format.line_separator = value.into(),
                "headers.separator" => format.headers_separator = value.into(),
                "null.literal" => format.null_literal = value.into(),
                "key.deserializer" => format.key_deserializer = Deserializer::named(key, value)?,
                "value.deserializer" => format.value_deserializer = Deserializer::named(key, value)?,
                "headers.deserializer" => format.headers_deserializer = Deserializer::named(key, value)?,
                _ => return unsupported("the formatter", key, KEYS),
            }
        }
        Ok(format)
    }

    /// Formats a record as a line of output. Returns an error if a deserializer fails.
    pub(super) fn line(&self, polled: &Polled) -> Result<Vec<u8>, String> {
        let record = &polled.record;
        let timestamp_type = if polled.is_log_append_time { "LogAppendTime" } else { "CreateTime" };
        let labels = [
            self.timestamp.then(|| format!("{timestamp_type}:{}", record.timestamp)),
            self.partition.then(|| format!("Partition:{}", record.partition.partition)),
            self.offset.then(|| format!("Offset:{}", record.offset)),
            self.delivery
                .then(|| polled.delivery_count.map_or("Delivery:NOT_PRESENT".into(), |n| format!("Delivery:{n}"))),
            self.epoch.then(|| match record.leader_epoch {
                ..0 => "Epoch:NOT_PRESENT".into(),
                epoch => format!("Epoch:{epoch}"),
            }),
        ];
        let mut columns: Vec<Vec<u8>> = labels.into_iter().flatten().map(String::into_bytes).collect();
        if self.headers {
            columns.push(self.headers(record)?);
        }
        if self.key {
            columns.push(self.field(self.key_deserializer, record.key.as_ref())?);
        }
        if self.value {
            columns.push(self.field(self.value_deserializer, record.value.as_ref())?);
        }
        let mut line = columns.join(self.key_separator.as_bytes());
        if !columns.is_empty() {
            line.extend_from_slice(self.line_separator.as_bytes());
        }
        Ok(line)
    }

    fn headers(&self, record: &FetchedRecord) -> Result<Vec<u8>, String> {
        if record.headers.is_empty() {
            return Ok(b"NO_HEADERS".to_vec());
        }
        let mut all = Vec::new();
        for (key, value) in &record.headers {
            all.push([key.as_bytes(), b":", &self.field(self.headers_deserializer, value.as_ref())?].concat());
        }
        Ok(all.join(self.headers_separator.as_bytes()))
    }

    fn field(&self, deserializer: Deserializer, bytes: Option<&Bytes>) -> Result<Vec<u8>, String> {
        let Some(bytes) = bytes else { return Ok(self.null_literal.clone().into_bytes()) };
        match deserializer {
            Deserializer::None => Ok(bytes.to_vec()),
            Deserializer::String => Ok(String::from_utf8_lossy(bytes).into_owned().into_bytes()),
            Deserializer::Integer(size) if bytes.len() == size => {
                let sign = i64::from(bytes[0].cast_signed());
                Ok(bytes[1..].iter().fold(sign, |n, byte| (n << 8) | i64::from(*byte)).to_string().into_bytes())
            }
            Deserializer::Integer(size) => Err(format!("the deserializer expects {size} bytes, not {}", bytes.len())),
        }
    }
}

impl Deserializer {
    fn named(key: &str, class: &str) -> Result<Self, Stop> {
        match class.trim().strip_prefix("org.apache.kafka.common.serialization.") {
            Some("StringDeserializer") => Ok(Self::String),
            Some("ShortDeserializer") => Ok(Self::Integer(2)),
            Some("IntegerDeserializer") => Ok(Self::Integer(4)),
            Some("LongDeserializer") => Ok(Self::Integer(8)),
            _ => invalid(
                key,
                class,
                "StringDeserializer, ShortDeserializer, IntegerDeserializer or LongDeserializer in \
                 org.apache.kafka.common.serialization",
            ),
        }
    }
}
