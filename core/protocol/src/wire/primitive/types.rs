//! The wire encoding of each of Kafka's primitive types.

use bytes::Bytes;
use lab_common::id::Uuid;

use super::{DecodeError, EncodeError, Format, Nullable, Reader, Value, Writer};
use crate::wire::schema::Kind;

macro_rules! number {
    ($($type:ty, $kind:ident, $size:literal;)*) => {$(
        impl Value for $type {
            const KIND: &'static Kind = &Kind::$kind;

            #[inline]
            fn min_size(_: Format) -> usize {
                $size
            }

            #[inline]
            fn read(reader: &mut Reader<'_>, _: Format) -> Result<Self, DecodeError> {
                reader.array().map(Self::from_be_bytes)
            }

            #[inline]
            fn write(&self, writer: &mut Writer, _: Format) -> Result<(), EncodeError> {
                writer.put(&self.to_be_bytes());
                Ok(())
            }
        }
    )*};
}

number! {
    i8, Int8, 1;
    i16, Int16, 2;
    u16, Uint16, 2;
    i32, Int32, 4;
    u32, Uint32, 4;
    i64, Int64, 8;
    f64, Float64, 8;
}

impl Value for bool {
    const KIND: &'static Kind = &Kind::Bool;

    fn min_size(_: Format) -> usize {
        1
    }

    fn read(reader: &mut Reader<'_>, _: Format) -> Result<Self, DecodeError> {
        reader.i8().map(|byte| byte != 0)
    }

    fn write(&self, writer: &mut Writer, _: Format) -> Result<(), EncodeError> {
        writer.i8(i8::from(*self));
        Ok(())
    }
}

impl Value for Uuid {
    const KIND: &'static Kind = &Kind::Uuid;

    fn min_size(_: Format) -> usize {
        16
    }

    fn read(reader: &mut Reader<'_>, _: Format) -> Result<Self, DecodeError> {
        reader.array().map(Self)
    }

    fn write(&self, writer: &mut Writer, _: Format) -> Result<(), EncodeError> {
        writer.put(&self.0);
        Ok(())
    }
}

/// Generates `Value::read` and `Value::write` by delegating to the type's `Nullable` methods. Reading a null is an
/// error.
macro_rules! not_null {
    () => {
        #[inline]
        fn read(reader: &mut Reader<'_>, format: Format) -> Result<Self, DecodeError> {
            let at = reader.position();
            Self::read_nullable(reader, format)?.ok_or(DecodeError::Null { at })
        }

        #[inline]
        fn write(&self, writer: &mut Writer, format: Format) -> Result<(), EncodeError> {
            Self::write_nullable(Some(self), writer, format)
        }
    };
}

impl Value for String {
    const KIND: &'static Kind = &Kind::String;

    fn min_size(format: Format) -> usize {
        if format.flexible { 1 } else { 2 }
    }

    not_null!();
}

impl Nullable for String {
    fn read_nullable(reader: &mut Reader<'_>, format: Format) -> Result<Option<Self>, DecodeError> {
        let Some(len) = reader.string_length(format)? else { return Ok(None) };
        let at = reader.position();
        // A compact length can exceed the 16-bit limit of non-flexible versions, but Kafka rejects that.
        if len > i16::MAX as usize {
            return Err(DecodeError::LongString { at, len });
        }
        Ok(Some(decode_text(reader.take(len)?)))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, format: Format) -> Result<(), EncodeError> {
        let Some(text) = value else {
            if format.flexible {
                writer.uvarint(0);
            } else {
                writer.i16(-1);
            }
            return Ok(());
        };
        let text = if writer.lenient { truncate(text, i16::MAX as usize) } else { text };
        let length = i16::try_from(text.len()).map_err(|_| EncodeError::TooLong { len: text.len() })?;
        if format.flexible {
            writer.uvarint(length as u32 + 1);
        } else {
            writer.i16(length);
        }
        writer.put(text.as_bytes());
        Ok(())
    }
}

/// Decodes UTF-8 as Java does, replacing invalid input with U+FFFD instead of failing (`Utils.utf8`). The only
/// difference from `String::from_utf8_lossy` is that an encoded surrogate becomes a single U+FFFD.
pub(in crate::wire) fn decode_text(mut bytes: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(bytes) {
        return text.to_owned();
    }
    let mut text = String::with_capacity(bytes.len());
    while let Some(chunk) = bytes.utf8_chunks().next() {
        text.push_str(chunk.valid());
        let rest = &bytes[chunk.valid().len()..];
        let malformed = match rest {
            [0xed, 0xa0..=0xbf, 0x80..=0xbf, ..] => 3,
            [0xed, 0xa0..=0xbf, ..] => 2,
            _ => chunk.invalid().len(),
        };
        if malformed > 0 {
            text.push(char::REPLACEMENT_CHARACTER);
        }
        bytes = &rest[malformed..];
    }
    text
}

/// Truncates `text` to at most `most` bytes, at a character boundary.
fn truncate(text: &str, most: usize) -> &str {
    let mut end = text.len().min(most);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    &text[..end]
}

impl Value for Bytes {
    const KIND: &'static Kind = &Kind::Bytes;

    fn min_size(format: Format) -> usize {
        if format.flexible { 1 } else { 4 }
    }

    not_null!();
}

impl Nullable for Bytes {
    fn read_nullable(reader: &mut Reader<'_>, format: Format) -> Result<Option<Self>, DecodeError> {
        reader.length(format)?.map(|len| reader.slice(len)).transpose()
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, format: Format) -> Result<(), EncodeError> {
        match value {
            None => writer.null_length(format),
            Some(bytes) => {
                writer.length(bytes.len(), format)?;
                writer.put(bytes);
            }
        }
        Ok(())
    }
}

impl<T: Value> Value for Vec<T> {
    const KIND: &'static Kind = &Kind::Array(T::KIND);

    fn min_size(format: Format) -> usize {
        if format.flexible { 1 } else { 4 }
    }

    not_null!();
}

impl<T: Value> Nullable for Vec<T> {
    fn read_nullable(reader: &mut Reader<'_>, format: Format) -> Result<Option<Self>, DecodeError> {
        let at = reader.position();
        let Some(count) = reader.length(format)? else { return Ok(None) };
        let left = reader.remaining();
        if count > left / T::min_size(format).max(1) {
            return Err(DecodeError::Count { at, count, left });
        }
        // Elements can be larger in memory than on the wire, so preallocate no more than the remaining bytes. The
        // vector then grows as elements are decoded.
        let mut elements = Self::with_capacity(count.min(left / size_of::<T>().max(1)));
        for _ in 0..count {
            elements.push(T::read(reader, format)?);
        }
        Ok(Some(elements))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, format: Format) -> Result<(), EncodeError> {
        match value {
            None => writer.null_length(format),
            Some(elements) => {
                writer.length(elements.len(), format)?;
                writer.buffer.reserve(elements.len() * T::min_size(format));
                for element in elements {
                    element.write(writer, format)?;
                }
            }
        }
        Ok(())
    }
}

/// Reads a nullable struct, which is preceded by one byte: negative for null, 1 otherwise (KIP-893).
pub(crate) fn read_nullable_struct<T: Value>(
    reader: &mut Reader<'_>,
    format: Format,
) -> Result<Option<T>, DecodeError> {
    if reader.i8()? < 0 { Ok(None) } else { T::read(reader, format).map(Some) }
}

pub(crate) fn write_nullable_struct<T: Value>(
    value: Option<&T>,
    writer: &mut Writer,
    format: Format,
) -> Result<(), EncodeError> {
    match value {
        None => writer.i8(-1),
        Some(value) => {
            writer.i8(1);
            value.write(writer, format)?;
        }
    }
    Ok(())
}

/// Reads a nullable tagged field. Here a struct is preceded by a varint, which is 0 for null (Kafka:
/// `MessageDataGenerator`). Other types are encoded as in a regular field.
pub(crate) fn read_tagged<T: Value + Nullable>(
    reader: &mut Reader<'_>,
    format: Format,
) -> Result<Option<T>, DecodeError> {
    match T::KIND {
        Kind::Struct(_) if reader.uvarint()? == 0 => Ok(None),
        Kind::Struct(_) => T::read(reader, format).map(Some),
        _ => T::read_nullable(reader, format),
    }
}

pub(crate) fn write_tagged<T: Value + Nullable>(
    value: Option<&T>,
    writer: &mut Writer,
    format: Format,
) -> Result<(), EncodeError> {
    if !matches!(T::KIND, Kind::Struct(_)) {
        return T::write_nullable(value, writer, format);
    }
    writer.uvarint(u32::from(value.is_some()));
    value.map_or(Ok(()), |value| value.write(writer, format))
}
