//! Kafka's primitive wire types, with bounds that keep the cost of decoding a malicious frame proportional to its size.
//!
//! A [`Reader`] never reads past the frame, and an array preallocates no more memory than the remaining bytes could
//! fill, whatever count it declares.

mod reader;
mod types;
mod writer;

pub use reader::Reader;
use thiserror::Error;
pub(in crate::wire) use types::decode_text;
pub(crate) use types::{read_nullable_struct, write_nullable_struct};
pub(crate) use types::{read_tagged, write_tagged};
pub use writer::{TagMark, Writer};

use super::schema::Kind;

/// The wire format of a struct: its version, and whether it uses compact lengths and tagged fields (KIP-482).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Format {
    pub version: i16,
    pub flexible: bool,
}

/// An error in decoding a message. Positions are relative to the start of the input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum DecodeError {
    #[error("{message} has no version {version}")]
    Version { message: &'static str, version: i16 },
    #[error("{needed} bytes are needed at byte {at}, {left} are left")]
    Short { at: usize, needed: usize, left: usize },
    #[error("an array of {count} elements at byte {at} cannot fit in the {left} bytes left")]
    Count { at: usize, count: usize, left: usize },
    #[error("null at byte {at}, where this version has none")]
    Null { at: usize },
    #[error("a variable-length number at byte {at} is too long")]
    Varint { at: usize },
    #[error("the string at byte {at} has {len} bytes, above the 32767 that Kafka allows")]
    LongString { at: usize, len: usize },
    #[error("{left} bytes are left over at byte {at}")]
    Trailing { at: usize, left: usize },
}

/// An error in encoding a message in a given version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum EncodeError {
    #[error("{message} has no version {version}")]
    Version { message: &'static str, version: i16 },
    #[error("version {version} cannot carry {field}")]
    Unsupported { field: &'static str, version: i16 },
    #[error("{field} cannot be null in version {version}")]
    Null { field: &'static str, version: i16 },
    #[error("a length of {len} does not fit its field")]
    TooLong { len: usize },
}

impl EncodeError {
    #[cold]
    pub(crate) fn unsupported(field: &'static str, version: i16) -> Self {
        Self::Unsupported { field, version }
    }

    #[cold]
    pub(crate) fn null(field: &'static str, version: i16) -> Self {
        Self::Null { field, version }
    }
}

/// A type that can be a field of a Kafka protocol message, and so can be read from and written to the wire format.
pub trait Value: Sized {
    const KIND: &'static Kind;

    /// Returns the minimum encoded size in bytes of a value of this type in `format`. The decoder uses it to reject an
    /// array whose declared number of elements cannot fit in the remaining input.
    fn min_size(format: Format) -> usize;
    fn read(reader: &mut Reader<'_>, format: Format) -> Result<Self, DecodeError>;
    fn write(&self, writer: &mut Writer, format: Format) -> Result<(), EncodeError>;
}

/// A field type that has a wire encoding for null, such as a string or an array. Its methods are used in the message
/// versions in which the field is nullable.
pub trait Nullable: Value {
    fn read_nullable(reader: &mut Reader<'_>, format: Format) -> Result<Option<Self>, DecodeError>;
    fn write_nullable(value: Option<&Self>, writer: &mut Writer, format: Format) -> Result<(), EncodeError>;
}
