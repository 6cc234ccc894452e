//! The calls that read and export records.

use lab_common::text::counted;
use serde::{Deserialize, Serialize};

use crate::{Command, Connection, api::call, command::quote, dead_letter::DeadLetter, formats::Formats};

/// The maximum number of records in one page.
pub const MAX_RECORDS: usize = 500;
/// The number of bytes of a key or value that a page of records shows.
pub const PREVIEW_BYTES: usize = 512;
/// The maximum of [`GetRecord::max_bytes`].
pub const MAX_CONTENT_BYTES: usize = 16 << 20;

/// A position between records: for each partition, the offset of the record after it.
pub type Cursor = Vec<(i32, i64)>;

/// Formats partitions with their offsets: `0:120,1:95`.
pub fn cursor_text(cursor: &[(i32, i64)]) -> String {
    cursor.iter().map(|(partition, offset)| format!("{partition}:{offset}")).collect::<Vec<_>>().join(",")
}

/// Parses the output of [`cursor_text`].
pub fn parse_cursor(text: &str) -> Option<Cursor> {
    let position = |text: &str| {
        let (partition, offset) = text.trim().split_once(':')?;
        Some((partition.parse().ok()?, offset.parse().ok()?))
            .filter(|(partition, offset)| *partition >= 0 && *offset >= 0)
    };
    text.split_terminator(',').map(position).collect()
}

/// Returns a sentence about the `offsets` that a reader of committed records has left out, unless there are none.
pub fn held_back_note(offsets: u64) -> Option<String> {
    let count = counted(offsets as i64, "offset");
    (offsets > 0)
        .then(|| format!("A transaction is still open, so the {count} from its first record on cannot be read yet."))
}

/// Reads one page of records, merging the partitions by timestamp.
///
/// A call scans for a fraction of a second, and may return before it has found `limit` records. The caller continues
/// with [`Page::next`], and cancels the scan by not doing so.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ReadRecords {
    pub topic: String,
    /// The partition to read, or `None` for all.
    pub partition: Option<i32>,
    pub seek: Seek,
    /// The text of a [filter](crate::Filter). It may be empty.
    pub filter: String,
    /// The number of records to return, at most [`MAX_RECORDS`]. 0 means 50.
    pub limit: usize,
    pub schemas: Schemas,
    pub formats: Formats,
    /// Whether to read only the last committed record of each key in each partition, as compaction would leave it. The
    /// filter is applied afterwards.
    pub latest_per_key: bool,
}
call!(ReadRecords, "records/read", reads, Page);

/// The schemas with which a key or value that starts with a schema ID may be decoded. Each includes the one before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Schemas {
    /// Those of the topic's subjects, or of the topic that a dead letter came from.
    #[default]
    Topic,
    /// Also those of subjects that name no topic, as with `RecordNameStrategy`.
    Shared,
    Any,
}

impl Schemas {
    pub const ALL: [Self; 3] = [Self::Topic, Self::Shared, Self::Any];

    /// Returns the value of `consume --schemas`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Shared => "shared",
            Self::Any => "any",
        }
    }
}

/// The start and the direction of a scan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Seek {
    /// Backward from the end.
    #[default]
    Newest,
    /// Forward from the start.
    Oldest,
    /// Forward from this offset in each partition.
    Offset(i64),
    /// Forward from the first record at or after this time, in Unix milliseconds.
    Time(i64),
    /// Backward from a cursor.
    Before(Cursor),
    /// Forward from a cursor.
    After(Cursor),
    /// Backward from the end as far as a cursor, for a live view. Waits up to a second for a new record. If more
    /// arrived than the call could return, [`Page::remaining`] counts the older ones that it passed over.
    Since(Cursor),
}

impl Seek {
    pub fn is_backward(&self) -> bool {
        matches!(self, Self::Newest | Self::Before(_) | Self::Since(_))
    }
}

impl ReadRecords {
    pub fn limit(&self) -> usize {
        if self.limit == 0 { 50 } else { self.limit.min(MAX_RECORDS) }
    }

    /// Returns the command that prints the same records, oldest first.
    pub fn command(&self, connection: &Connection) -> String {
        let count = (!matches!(self.seek, Seek::Since(_))).then(|| self.limit() as u64);
        let command = self.consume(count);
        command.flag("--exit", count.is_some()).flag("--json", true).decoding_line(connection, self.schemas)
    }

    fn consume(&self, count: Option<u64>) -> Command {
        let command = Command::new("consume").operand(&self.topic).options("--partition", self.partition);
        let command = match &self.seek {
            Seek::Newest | Seek::Oldest => command,
            Seek::Offset(offset) => command.option("--from", offset),
            Seek::Time(time) => command.option("--from", format!("@{time}")),
            Seek::Before(cursor) => command.option("--until-offsets", cursor_text(cursor)),
            Seek::After(cursor) | Seek::Since(cursor) => command.option("--from-offsets", cursor_text(cursor)),
        };
        command
            .options("--filter", Some(self.filter.trim()).filter(|filter| !filter.is_empty()))
            .options(if self.seek.is_backward() { "--last" } else { "--count" }, count)
            .flag(if self.latest_per_key { "--latest-per-key" } else { "--transactions" }, true)
            .formats(&self.formats)
            .flag("--decode", crate::topics::INTERNAL_FORMATS.contains(&self.topic.as_str()))
    }
}

impl Command {
    /// Like [`Self::line`], for a command that also uses the Schema Registry.
    pub(crate) fn decoding_line(self, connection: &Connection, schemas: Schemas) -> String {
        let url = &connection.schema_registry_url;
        let command = self.options("--schemas", url.as_ref().map(|_| schemas.name()));
        command.options("--schema-registry-url", url).line(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// The matching records in the order of the scan, so the newest is first in a backward scan.
    pub records: Vec<Record>,
    /// The number of records that this call examined.
    pub scanned: u64,
    /// The number of offsets that are left in the direction of the scan.
    pub remaining: u64,
    /// For [`ReadRecords::latest_per_key`], the numbers of offsets whose keys have been read and are left to read. The
    /// page is empty until all have been read, and the caller repeats its request.
    pub indexing: Option<(u64, u64)>,
    /// The position before the examined records, for [`Seek::Before`].
    pub earlier: Cursor,
    /// The position after the examined records, for [`Seek::After`] and [`Seek::Since`].
    pub later: Cursor,
    pub has_earlier: bool,
    pub has_later: bool,
    /// A message for each partition that could not be read.
    pub problems: Vec<String>,
    pub command: String,
}

impl Page {
    /// Returns the seek that continues the scan which `seek` began, or `None` at its end.
    pub fn next(&self, seek: &Seek) -> Option<Seek> {
        match seek {
            _ if self.indexing.is_some() => Some(seek.clone()),
            Seek::Since(_) => Some(Seek::Since(self.later.clone())),
            _ if self.remaining == 0 => None,
            _ if seek.is_backward() => Some(Seek::Before(self.earlier.clone())),
            _ => Some(Seek::After(self.later.clone())),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub partition: i32,
    pub offset: i64,
    /// The timestamp in Unix milliseconds, or -1 if there is none.
    pub timestamp: i64,
    /// Whether the timestamp is a `LogAppendTime` rather than a `CreateTime`.
    pub is_log_append_time: bool,
    pub state: State,
    /// The key, or `None` if it is null. A marker has neither key nor value.
    pub key: Option<Content>,
    /// The value, or `None` for a tombstone.
    pub value: Option<Content>,
    /// The first headers in their order. A name may repeat.
    pub headers: Vec<(String, Option<Content>)>,
    pub header_count: usize,
    /// The producer ID, if the producer is idempotent or transactional.
    pub producer_id: Option<i64>,
    /// The batch's `compression.type`.
    pub compression: String,
    /// The failure that the headers describe. Only [`GetRecord`] returns its stack trace.
    pub dead_letter: Option<DeadLetter>,
}

/// The kind of a log entry, and the outcome of its transaction (KIP-98).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// A record that is not part of a transaction.
    #[default]
    Plain,
    Committed,
    /// A record that `read_committed` consumers skip.
    Aborted,
    /// A record of a transaction that has not ended.
    Open,
    /// A transactional record beyond the last stable offset, whose marker was not found nearby.
    Unstable,
    CommitMarker,
    AbortMarker,
    /// A batch that cannot be read, such as one with a wrong checksum. The value's `problem` has the reason.
    Corrupt,
}

impl State {
    pub(crate) const ALL: [Self; 8] = [
        Self::Plain,
        Self::Committed,
        Self::Aborted,
        Self::Open,
        Self::Unstable,
        Self::CommitMarker,
        Self::AbortMarker,
        Self::Corrupt,
    ];

    /// Returns the name that filters and exports use.
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "plain",
            Self::Committed => "committed",
            Self::Aborted => "aborted",
            Self::Open => "open",
            Self::Unstable => "unstable",
            Self::CommitMarker => "commit_marker",
            Self::AbortMarker => "abort_marker",
            Self::Corrupt => "corrupt",
        }
    }

    pub fn is_marker(self) -> bool {
        matches!(self, Self::CommitMarker | Self::AbortMarker)
    }

    /// Whether the entry is a record that consumers of either isolation level are given, now or once it is committed.
    pub fn is_delivered(self) -> bool {
        !self.is_marker() && self != Self::Aborted
    }
}

/// A key, a value or a header's value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    /// The size in the log, in bytes.
    pub size: usize,
    pub format: Format,
    /// The text as it is stored, the text that it decodes to, or hexadecimal digits for [`Format::Bytes`].
    pub text: String,
    /// Whether `text` is only the beginning.
    pub is_truncated: bool,
    /// The stored bytes in hexadecimal, up to `max_bytes` of them. Only [`GetRecord`] returns them.
    pub hex: String,
    /// The first top-level fields of a JSON object, each with a short text of its value, for a table's columns.
    pub fields: Vec<(String, String)>,
    /// The schema that the bytes name, if the registry has it.
    pub schema: Option<SchemaRef>,
    /// The format other than the registry's in which `text` was decoded, such as `Long`.
    pub decoded_as: Option<String>,
    /// The reason why the bytes could not be decoded.
    pub problem: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    #[default]
    Text,
    /// A JSON object or array, or anything that a schema decoded.
    Json,
    Bytes,
}

/// A schema in the Schema Registry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemaRef {
    pub id: i32,
    /// `Avro`, `Protobuf` or `JSON Schema`.
    pub format: String,
    /// A subject and version under which it is registered.
    pub subject: Option<(String, i32)>,
    /// The Protobuf message type of a decoded key or value.
    pub message: Option<String>,
}

/// Reads the record at one position. Fails with the reason if there is none, as after compaction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct GetRecord {
    pub topic: String,
    pub partition: i32,
    pub offset: i64,
    /// The number of bytes to return of the key, of the value and of the headers together, at most
    /// [`MAX_CONTENT_BYTES`]. 0 means 64 KiB.
    pub max_bytes: usize,
    pub schemas: Schemas,
    pub formats: Formats,
}
call!(GetRecord, "records/get", reads, FoundRecord);

impl GetRecord {
    pub fn command(&self, connection: &Connection) -> String {
        let Self { topic, partition, offset, schemas, formats, .. } = self.clone();
        let seek = Seek::Offset(offset);
        ReadRecords { topic, partition: Some(partition), seek, limit: 1, schemas, formats, ..ReadRecords::default() }
            .command(connection)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoundRecord {
    pub record: Record,
    pub command: String,
}

/// Returns the text of the schema with this ID.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetSchemaText {
    pub id: i32,
}
call!(GetSchemaText, "records/schema", reads, String);

/// Prepares the download of the matching records, oldest first, up to the present end of the topic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Export {
    pub topic: String,
    pub partition: Option<i32>,
    /// The start. A backward seek selects the last `limit` records before its position.
    pub seek: Seek,
    pub filter: String,
    /// The number of records, or `None` for all.
    pub limit: Option<u64>,
    pub format: ExportFormat,
    pub schemas: Schemas,
    pub formats: Formats,
    /// See [`ReadRecords::latest_per_key`].
    pub latest_per_key: bool,
}
call!(Export, "records/export", reads, Download);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExportFormat {
    /// One JSON object per line, which `kafka-lab produce --input json` reads back.
    #[default]
    Json,
    Csv,
    /// The stored bytes of the values with nothing between them, to save one large value.
    Raw,
}

impl Export {
    /// Returns the request that reads the first page of the same records.
    pub(crate) fn reading(&self) -> ReadRecords {
        let Self { topic, partition, seek, filter, schemas, formats, latest_per_key, .. } = self.clone();
        ReadRecords { topic, partition, seek, filter, limit: 0, schemas, formats, latest_per_key }
    }

    pub fn file_name(&self) -> String {
        let extension = match self.format {
            ExportFormat::Json => "jsonl",
            ExportFormat::Csv => "csv",
            ExportFormat::Raw => "bin",
        };
        format!("{}.{extension}", self.topic)
    }

    pub fn command(&self, connection: &Connection) -> String {
        let flag = match self.format {
            ExportFormat::Json => "--json",
            ExportFormat::Csv => "--csv",
            ExportFormat::Raw => "--raw",
        };
        let command = self.reading().consume(self.limit);
        let line = command.flag("--exit", true).flag(flag, true).decoding_line(connection, self.schemas);
        format!("{line} > {}", quote(&self.file_name()))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Download {
    /// The path from which a GET streams the file. It needs no token, and works once, within a minute.
    pub url: String,
    pub command: String,
}
