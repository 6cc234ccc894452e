//! The `Message` trait: encoding and decoding in every version, and access to the schema.

use std::ops::RangeInclusive;

use bytes::Bytes;

use super::{
    primitive::{DecodeError, EncodeError, Format, Reader, Value, Writer},
    schema::Schema,
};

/// A top-level Kafka protocol structure that can be encoded and decoded in each of its versions: a request, a response,
/// a header, or the key or value of an internal record. Implement it by deriving `lab_derive::Message` on a struct with
/// a `#[message(..)]` attribute.
pub trait Message: Value + Default + Clone + PartialEq + std::fmt::Debug {
    const SCHEMA: &'static Schema;

    fn versions() -> RangeInclusive<i16>;

    /// Returns the encoding rules for `version` of this message, including whether it uses compact lengths and tagged
    /// fields.
    fn format(version: i16) -> Format;

    /// Decodes one message and advances the reader past it.
    fn decode(version: i16, reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        if !Self::versions().contains(&version) {
            return Err(DecodeError::Version { message: Self::SCHEMA.name, version });
        }
        Self::read(reader, Self::format(version))
    }

    /// Encodes this message in `version` and appends the bytes to `writer`. After an error, `writer` holds a partial
    /// message and must be discarded.
    fn encode(&self, version: i16, writer: &mut Writer) -> Result<(), EncodeError> {
        if !Self::versions().contains(&version) {
            return Err(EncodeError::Version { message: Self::SCHEMA.name, version });
        }
        self.write(writer, Self::format(version))
    }

    /// Returns the message encoded in `version`, without a request or response header or a version prefix.
    fn to_bytes(&self, version: i16) -> Result<Bytes, EncodeError> {
        let mut writer = Writer::new();
        self.encode(version, &mut writer)?;
        Ok(writer.into_bytes())
    }

    /// Decodes `bytes` as this message in `version`. Fails if any bytes are left over after the message.
    fn from_bytes(version: i16, bytes: &Bytes) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let message = Self::decode(version, &mut reader)?;
        reader.finish()?;
        Ok(message)
    }
}
