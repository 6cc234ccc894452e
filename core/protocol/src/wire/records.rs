//! The record data of Produce, Fetch and FetchSnapshot, which brokers can pass on without decoding.

use bytes::{Bytes, BytesMut};
use lab_common::{checked_assert, part::Part};

use super::{
    primitive::{DecodeError, EncodeError, Format, Reader, Value, Writer},
    schema::Kind,
};

/// The undecoded record batches in a message field, such as the records of a Produce request or a Fetch response.
/// Decoding a message yields `Bytes`, a zero-copy slice of the frame. A sender may instead supply `Parts`, which are
/// buffers or file ranges that are sent unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Records {
    #[default]
    Null,
    Bytes(Bytes),
    Parts(Vec<Part>),
}

impl Records {
    pub fn len(&self) -> usize {
        match self {
            Self::Null => 0,
            Self::Bytes(bytes) => bytes.len(),
            Self::Parts(parts) => parts.iter().map(Part::len).sum(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns the record data as one buffer, which is empty for null.
    ///
    /// The data must be in memory. A `Part::File`, which only outgoing messages contain, panics in checked builds and is
    /// skipped in release builds.
    pub fn bytes(&self) -> Bytes {
        match self {
            Self::Null => Bytes::new(),
            Self::Bytes(bytes) => bytes.clone(),
            Self::Parts(parts) => {
                let mut whole = BytesMut::with_capacity(self.len());
                for part in parts {
                    match part {
                        Part::Bytes(bytes) => whole.extend_from_slice(bytes),
                        Part::File(_) => checked_assert!(false, "record data in a file has no bytes here"),
                    }
                }
                whole.freeze()
            }
        }
    }
}

impl From<Bytes> for Records {
    fn from(bytes: Bytes) -> Self {
        Self::Bytes(bytes)
    }
}

impl From<Vec<Part>> for Records {
    fn from(parts: Vec<Part>) -> Self {
        Self::Parts(parts)
    }
}

impl Value for Records {
    const KIND: &'static Kind = &Kind::Records;

    fn min_size(format: Format) -> usize {
        if format.flexible { 1 } else { 4 }
    }

    /// Reads length-prefixed record data without copying it. Accepts null even if the field is not nullable: the only
    /// such field is in the FetchSnapshot response, where null is treated as empty.
    fn read(reader: &mut Reader<'_>, format: Format) -> Result<Self, DecodeError> {
        Ok(match reader.length(format)? {
            None => Self::Null,
            Some(len) => Self::Bytes(reader.slice(len)?),
        })
    }

    fn write(&self, writer: &mut Writer, format: Format) -> Result<(), EncodeError> {
        if self.is_null() {
            writer.null_length(format);
            return Ok(());
        }
        writer.length(self.len(), format)?;
        match self {
            Self::Null => {}
            Self::Bytes(bytes) => writer.part(Part::Bytes(bytes.clone())),
            Self::Parts(parts) => parts.iter().for_each(|part| writer.part(part.clone())),
        }
        Ok(())
    }
}
