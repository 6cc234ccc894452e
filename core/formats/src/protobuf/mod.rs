//! Protobuf. `protox-parse` reads `.proto` source, and `prost-reflect` resolves and checks it.
//!
//! A serialized descriptor is first printed as source, so both forms pass the same checks.

mod builtin;
mod compat;
mod decode;
mod descriptor;
mod encode;
mod guard;
mod indexes;
mod load;
mod print;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::{FileDescriptor, MessageDescriptor};

use crate::error::Error;
use crate::limits::Import;

/// The years 1 to 9999, which RFC 3339 can express, in seconds since 1970.
pub(crate) const TIMESTAMP_SECONDS: RangeInclusive<i64> = -62_135_596_800..=253_402_300_799;
/// The member of a decoded message that holds its unknown fields and extensions, in base64.
const UNKNOWN_FIELDS: &str = "@unknown";

pub(crate) struct Protobuf {
    file: FileDescriptor,
    pub(crate) text: String,
    /// The full names of the messages that have no `message` block in the text, and so no index.
    hidden: BTreeSet<String>,
}

/// A message of `google/protobuf` that has its own notation in JSON.
#[derive(Clone, Copy, PartialEq)]
enum WellKnown {
    Timestamp,
    Duration,
    /// A wrapper, `Struct` or `ListValue`, which is shown as its only field.
    Transparent,
    Value,
}

impl Protobuf {
    pub(crate) fn parse(text: &str, references: &[Import]) -> Result<Self, Error> {
        let (file, print::Printed { text, hidden }) = load::load(text, references)?;
        Ok(Self { file, text, hidden })
    }

    /// Qualifies the names of types, sorts imports and options, and writes every map as `map<K, V>`.
    pub(crate) fn normalized(&self) -> Result<String, Error> {
        let file = descriptor::read(&self.file.encode_to_vec(), self.file.parent_pool())?;
        let text = print::print(&file, print::Form::Normalized)?.text;
        guard::check_source(&text)?;
        Ok(text)
    }

    pub(crate) fn serialized(&self) -> String {
        STANDARD.encode(self.file.encode_to_vec())
    }

    /// Returns the file's own messages, each before those nested in it, without the entries of maps.
    fn messages(&self) -> Vec<MessageDescriptor> {
        let all = self.file.parent_pool().all_messages();
        all.filter(|message| message.parent_file() == self.file && !message.is_map_entry()).collect()
    }
}

impl WellKnown {
    fn of(message: &MessageDescriptor) -> Option<Self> {
        let name = message.full_name().strip_prefix("google.protobuf.")?;
        // The file is tested because a schema can declare these names with other fields.
        match message.parent_file().name() {
            "google/protobuf/timestamp.proto" => Some(Self::Timestamp),
            "google/protobuf/duration.proto" => Some(Self::Duration),
            "google/protobuf/struct.proto" if name == "Value" => Some(Self::Value),
            "google/protobuf/struct.proto" | "google/protobuf/wrappers.proto" => Some(Self::Transparent),
            _ => None,
        }
    }
}
