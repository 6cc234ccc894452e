//! Converts between bytes and text in a format that the user has chosen.

use bytes::Bytes;
use lab_browse::formats::{DataFormat, SchemaFiles};
use lab_formats::Schema;
use serde::de::IgnoredAny;
use uuid::{Uuid, fmt::Hyphenated};

use super::bytes_of_hex;
use crate::{
    base::failure::{Failure, Outcome},
    registry::files::{Source, load},
};

/// A chosen format, with its schema if it comes from a file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Codec {
    pub(crate) format: DataFormat,
    schema: Option<Schema>,
}

impl Codec {
    /// Returns the codec of a format whose files, if it has any, come with their texts.
    pub(crate) fn new(format: &DataFormat) -> Outcome<Self> {
        let DataFormat::File(SchemaFiles { files, .. }) = format else {
            return Ok(Self { format: format.clone(), schema: None });
        };
        Self::with_schema(format.clone(), load(Source::Given(files), format.name().as_ref())?)
    }

    pub(crate) fn with_schema(format: DataFormat, schema: Schema) -> Outcome<Self> {
        let codec = Self { format, schema: Some(schema.clone()) };
        let checked = schema.check_message(codec.message());
        checked.map_err(|error| Failure::usage(format!("{}: {error}", codec.format.name())).escaped())?;
        Ok(codec)
    }

    fn message(&self) -> Option<&str> {
        if let DataFormat::File(schema) = &self.format { schema.message.as_deref() } else { None }
    }

    /// Whether the format alone says how bytes are converted, without a registry.
    pub(crate) fn is_fixed(&self) -> bool {
        !matches!(self.format, DataFormat::Auto | DataFormat::Registry)
    }

    /// Returns the text of `bytes`, or a clause that says why they are not in this [fixed](Self::is_fixed) format.
    pub(crate) fn decode(&self, bytes: &[u8]) -> Result<String, String> {
        let text = || str::from_utf8(bytes).map_err(|_| "it is not UTF-8".to_owned());
        Ok(match (&self.format, &self.schema) {
            (_, Some(schema)) => match schema.decode_bare(bytes, self.message()) {
                Ok(decoded) => decoded.json,
                Err(error) if lab_formats::schema_id(bytes).is_some() => {
                    return Err(format!("{error}. It may start with a schema ID, which needs the registry's format"));
                }
                Err(error) => return Err(error.to_string()),
            },
            (DataFormat::Json, _) => json(text()?)?.into(),
            (DataFormat::Hex, _) => format!("0x{}", hex::encode(bytes)),
            (DataFormat::Short, _) => i16::from_be_bytes(exactly(bytes)?).to_string(),
            (DataFormat::Int, _) => i32::from_be_bytes(exactly(bytes)?).to_string(),
            (DataFormat::Long, _) => i64::from_be_bytes(exactly(bytes)?).to_string(),
            (DataFormat::Float, _) => format!("{:?}", f32::from_be_bytes(exactly(bytes)?)),
            (DataFormat::Double, _) => format!("{:?}", f64::from_be_bytes(exactly(bytes)?)),
            (DataFormat::Uuid, _) if bytes.len() == 16 => return Err("it has 16 bytes, like a binary UUID".into()),
            (DataFormat::Uuid, _) => parse_uuid(text()?).and(text())?.into(),
            (DataFormat::BinaryUuid, _) => Uuid::from_bytes(exactly(bytes)?).to_string(),
            (DataFormat::Text | DataFormat::Auto | DataFormat::Registry | DataFormat::File(_), _) => text()?.into(),
        })
    }

    /// Returns the bytes of `text`, or a clause that says why it does not fit. Skipped checks are added to `notes`.
    pub(crate) fn encode(&self, text: &[u8], notes: &mut Vec<String>) -> Result<Bytes, String> {
        let text = str::from_utf8(text).map_err(|_| "it is not UTF-8")?;
        let word = text.trim();
        let range = |min: i64, max: i64| format!("expected a whole number from {min} to {max}");
        let bytes: Vec<u8> = match (&self.format, &self.schema) {
            (_, Some(schema)) => {
                let encoded = schema.encode_bare(text, self.message()).map_err(|error| error.to_string())?;
                notes.extend(encoded.notes);
                encoded.record
            }
            (DataFormat::Json, _) => json(text)?.into(),
            (DataFormat::Hex, _) => {
                bytes_of_hex(word.strip_prefix("0x").unwrap_or(word)).map_err(|why| format!("it {why}"))?.into()
            }
            (DataFormat::Short, _) => {
                word.parse::<i16>().map_err(|_| range(i16::MIN.into(), i16::MAX.into()))?.to_be_bytes().into()
            }
            (DataFormat::Int, _) => {
                word.parse::<i32>().map_err(|_| range(i32::MIN.into(), i32::MAX.into()))?.to_be_bytes().into()
            }
            (DataFormat::Long, _) => word.parse::<i64>().map_err(|_| range(i64::MIN, i64::MAX))?.to_be_bytes().into(),
            (DataFormat::Float, _) => real(word, f32::is_infinite)?.to_be_bytes().into(),
            (DataFormat::Double, _) => real(word, f64::is_infinite)?.to_be_bytes().into(),
            // Java writes lower case, and another spelling would be another key.
            (DataFormat::Uuid, _) => parse_uuid(word)?.to_string().into(),
            (DataFormat::BinaryUuid, _) => parse_uuid(word)?.into_bytes().into(),
            (DataFormat::Text | DataFormat::Auto | DataFormat::Registry | DataFormat::File(_), _) => text.into(),
        };
        Ok(bytes.into())
    }
}

fn json(text: &str) -> Result<&str, String> {
    serde_json::from_str::<IgnoredAny>(text.trim_start_matches('\u{feff}')).map_err(|error| error.to_string())?;
    Ok(text)
}

fn exactly<const N: usize>(bytes: &[u8]) -> Result<[u8; N], String> {
    bytes.try_into().map_err(|_| format!("its size is {} instead of {N} bytes", bytes.len()))
}

/// Parses a floating-point number. Rust would turn one that is too large into infinity.
fn real<T: std::str::FromStr + Copy>(word: &str, is_infinite: fn(T) -> bool) -> Result<T, String> {
    match word.parse() {
        Ok(number) if is_infinite(number) && word.contains(|c: char| c.is_ascii_digit()) => {
            Err("it is too large".into())
        }
        Ok(number) => Ok(number),
        Err(_) => Err("expected a number, such as 2.5".into()),
    }
}

fn parse_uuid(text: &str) -> Result<Uuid, String> {
    let uuid = text.parse().map(Hyphenated::into_uuid);
    uuid.map_err(|_| "expected 36 characters, such as 123e4567-e89b-12d3-a456-426614174000".into())
}

#[cfg(test)]
mod tests {
    use lab_browse::formats::SchemaFile;

    use super::*;

    fn named(name: &str) -> Codec {
        Codec::new(&DataFormat::named(name).unwrap()).unwrap()
    }

    fn from_files(files: &[(&str, &str)], message: Option<&str>) -> Outcome<Codec> {
        let files =
            files.iter().map(|(name, text)| SchemaFile { name: (*name).into(), text: (*text).into() }).collect();
        Codec::new(&DataFormat::File(SchemaFiles { files, message: message.map(String::from) }))
    }

    fn assert_converts(codec: &Codec, text: &str, hex: &str) {
        assert_eq!(codec.encode(text.as_bytes(), &mut Vec::new()).map(hex::encode).as_deref(), Ok(hex));
        assert_eq!(codec.decode(&hex::decode(hex).unwrap()).as_deref(), Ok(text));
    }

    #[test]
    fn numbers_and_uuids_have_javas_bytes() {
        let uuid = "123e4567-e89b-12d3-a456-426614174000";
        for (format, text, hex) in [
            ("short", "-2", "fffe"),
            ("int", "42", "0000002a"),
            ("long", "9007199254740993", "0020000000000001"),
            ("float", "0.1", "3dcccccd"),
            ("double", "-2.5", "c004000000000000"),
            ("double", "-inf", "fff0000000000000"),
            ("hex", "0x00ff", "00ff"),
            ("uuid", uuid, &hex::encode(uuid)),
            ("binary-uuid", uuid, &uuid.replace('-', "")),
        ] {
            assert_converts(&named(format), text, hex);
        }
        assert_eq!(named("uuid").encode(uuid.to_uppercase().as_bytes(), &mut Vec::new()).unwrap(), uuid);
    }

    #[test]
    fn nothing_is_rounded_or_padded_to_fit() {
        for (format, text) in
            [("short", "32768"), ("int", "1.5"), ("long", ""), ("float", "1e39"), ("json", "{"), ("uuid", "1-2-3-4-5")]
        {
            assert!(named(format).encode(text.as_bytes(), &mut Vec::new()).is_err(), "{format} {text}");
        }
        for format in ["text", "json", "short", "int", "long", "float", "double", "uuid", "binary-uuid"] {
            assert!(named(format).decode(&[0xff; 3]).is_err(), "{format}");
        }
    }

    #[test]
    fn a_schema_file_is_used_with_its_imports_and_without_a_prefix() {
        let order =
            r#"syntax = "proto3"; import "shop/money.proto"; message Ping {} message Order { Money total = 1; }"#;
        let files =
            [("order.proto", order), ("money.proto", r#"syntax = "proto3"; message Money { int32 cents = 1; }"#)];
        assert_converts(&from_files(&files, Some("Order")).unwrap(), r#"{"total":{"cents":5}}"#, "0a020805");
        assert!(from_files(&files, None).unwrap_err().cause().contains("several messages"));
        assert!(from_files(&files[..1], Some("Order")).unwrap_err().one_line().contains("shop/money.proto"));

        let stock = r#"{"type": "record", "name": "Stock", "fields": [{"name": "unit", "type": "Unit"}]}"#;
        let unit = r#"{"type": "enum", "name": "Unit", "symbols": ["KG", "BOX"]}"#;
        assert_converts(&from_files(&[("a.avsc", stock), ("b.avsc", unit)], None).unwrap(), r#"{"unit":"BOX"}"#, "02");
        assert_converts(&from_files(&[("a.avsc", r#""bytes""#)], None).unwrap(), r#""a""#, "0261");
    }
}
