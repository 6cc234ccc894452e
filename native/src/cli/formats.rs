//! The options that choose the format of keys and values.

use std::path::{Path, PathBuf};

use clap::Args;
use lab_browse::formats::{DataFormat, SchemaFile, SchemaFiles};

use crate::{
    base::failure::{Failure, Outcome},
    client::records::Codec,
    registry::files::{Source, format_of_extension, load},
};

#[derive(Clone, Debug, Args)]
pub(super) struct FormatArgs {
    /// The format of the values: text, json, hex, registry, Java's short, int, long, float, double or uuid,
    /// binary-uuid, or a .proto or .avsc file for records without a schema ID [default: auto]
    #[arg(long, value_name = "FORMAT", value_parser = format)]
    pub(super) value_format: Option<DataFormat>,
    /// The Protobuf message type of the values [default: the only one of a --value-format file, or else the first]
    #[arg(long, value_name = "NAME")]
    pub(super) value_message: Option<String>,
    /// Like --value-format, for keys
    #[arg(long, value_name = "FORMAT", value_parser = format)]
    pub(super) key_format: Option<DataFormat>,
    /// Like --value-message, for keys
    #[arg(long, value_name = "NAME")]
    pub(super) key_message: Option<String>,
    /// Look for Protobuf imports in this directory, as protoc does. May be repeated. It is required if the working
    /// directory and the file's own have different definitions [default: the working directory, the file's own and
    /// those above it, and then the imported file's name beside the file]
    #[arg(long, short = 'I', alias = "proto_path", value_name = "[PREFIX=]DIR")]
    pub(super) proto_path: Vec<PathBuf>,
}

impl FormatArgs {
    pub(super) fn is_given(&self) -> bool {
        [&self.key_format, &self.value_format].into_iter().flatten().any(|format| *format != DataFormat::Auto)
    }

    /// Returns the codecs of keys and of values, for a command that reads records.
    pub(super) fn codecs(&self) -> Outcome<[Codec; 2]> {
        Ok([
            self.codec("key", &self.key_format, &self.key_message)?,
            self.codec("value", &self.value_format, &self.value_message)?,
        ])
    }

    /// Returns the codec of `part`, which is `key` or `value`.
    pub(super) fn codec(&self, part: &str, format: &Option<DataFormat>, message: &Option<String>) -> Outcome<Codec> {
        match format.clone().unwrap_or_default() {
            DataFormat::File(schema) => {
                let format = DataFormat::File(SchemaFiles { message: message.clone(), ..schema });
                let schema = load(Source::Disk(&self.proto_path), Path::new(format.name()))?;
                let needs_message = message.is_none() && schema.message_names().len() > 1;
                Codec::with_schema(format, schema).map_err(|failure| {
                    if needs_message { failure.next(format!("Pass --{part}-message.")) } else { failure }
                })
            }
            _ if message.is_some() => Err(Failure::usage(format!("--{part}-message needs a Protobuf schema"))
                .next(format!("Name a .proto file with --{part}-format."))),
            format => Codec::new(&format),
        }
    }
}

fn format(text: &str) -> Result<DataFormat, String> {
    if format_of_extension(Path::new(text)).is_some() {
        let files = vec![SchemaFile { name: text.into(), text: String::new() }];
        return Ok(DataFormat::File(SchemaFiles { files, message: None }));
    }
    DataFormat::named(text).ok_or_else(|| {
        let names = DataFormat::NAMED.each_ref().map(DataFormat::name).join(", ");
        format!("expected {names}, or a .proto or .avsc file")
    })
}
