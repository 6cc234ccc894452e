//! Zigzag varints, the encoding of the numbers in a record (Apache Kafka's `ByteUtils`).

use bytes::BytesMut;

/// An error in reading a varint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VarintError {
    /// The input ends within the varint (`BufferUnderflowException`).
    Cut,
    /// The varint exceeds the maximum length (`IllegalArgumentException`).
    Endless,
}

/// Reads a signed varint of at most five bytes and advances past it. As in Kafka, bits above the 32nd are dropped.
#[inline]
pub(super) fn read_varint(bytes: &mut &[u8]) -> Result<i32, VarintError> {
    let raw = read_raw(bytes, 5)? as u32;
    Ok(((raw >> 1) as i32) ^ -((raw & 1) as i32))
}

/// Reads a signed 64-bit varint of at most ten bytes and advances past it.
#[inline]
pub(super) fn read_varlong(bytes: &mut &[u8]) -> Result<i64, VarintError> {
    let raw = read_raw(bytes, 10)?;
    Ok(((raw >> 1) as i64) ^ -((raw & 1) as i64))
}

#[inline]
fn read_raw(bytes: &mut &[u8], longest: usize) -> Result<u64, VarintError> {
    // Most numbers in a record fit one or two bytes.
    let (value, rest) = match *bytes {
        [low @ ..0x80, rest @ ..] => (u64::from(*low), rest),
        [low, high @ ..0x80, rest @ ..] => (u64::from(low & 0x7f) | u64::from(*high) << 7, rest),
        _ => read_long(bytes, longest)?,
    };
    *bytes = rest;
    Ok(value)
}

/// Returns a varint of any length and the bytes after it. Taking the caller's slice by value lets it stay in registers.
#[cold]
fn read_long(bytes: &[u8], longest: usize) -> Result<(u64, &[u8]), VarintError> {
    let mut value = 0_u64;
    for (i, &byte) in bytes.iter().take(longest).enumerate() {
        value |= u64::from(byte & 0x7f) << (7 * i);
        if byte & 0x80 == 0 {
            return Ok((value, &bytes[i + 1..]));
        }
    }
    Err(if bytes.len() < longest { VarintError::Cut } else { VarintError::Endless })
}

/// Reads an unsigned varint of at most `longest` bytes, calling `next` for each byte. Returns `Ok(None)` if the varint
/// is too long or `next` runs out of bytes. Kafka does not distinguish these two cases either.
pub(super) fn stream_varint<E>(
    longest: usize,
    mut next: impl FnMut() -> Result<Option<u8>, E>,
) -> Result<Option<u64>, E> {
    let mut value = 0_u64;
    for i in 0..longest {
        let Some(byte) = next()? else { return Ok(None) };
        value |= u64::from(byte & 0x7f) << (7 * i);
        if byte & 0x80 == 0 {
            return Ok(Some(value));
        }
    }
    Ok(None)
}

pub(super) fn put_varint(out: &mut BytesMut, value: i32) {
    put_raw(out, u64::from(((value << 1) ^ (value >> 31)) as u32));
}

pub(super) fn put_varlong(out: &mut BytesMut, value: i64) {
    put_raw(out, ((value << 1) ^ (value >> 63)) as u64);
}

fn put_raw(out: &mut BytesMut, mut raw: u64) {
    // A copy of a constant length needs no call of `memcpy`.
    while raw >= 0x80 {
        out.extend_from_slice(&[(raw as u8) | 0x80]);
        raw >>= 7;
    }
    out.extend_from_slice(&[raw as u8]);
}

/// Returns the number of bytes that [`put_varint`] writes.
pub(super) fn varint_len(value: i32) -> usize {
    raw_len(u64::from(((value << 1) ^ (value >> 31)) as u32))
}

/// Returns the number of bytes that [`put_varlong`] writes.
pub(super) fn varlong_len(value: i64) -> usize {
    raw_len(((value << 1) ^ (value >> 63)) as u64)
}

fn raw_len(raw: u64) -> usize {
    (70 - (raw | 1).leading_zeros() as usize) / 7
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_round_trip_in_as_many_bytes_as_announced() {
        let mut out = BytesMut::new();
        for value in [0, -1, 1, 63, 64, -64, -65, 127, 128, 8191, 8192, 1 << 20, i32::MAX, i32::MIN] {
            out.clear();
            put_varint(&mut out, value);
            assert_eq!(out.len(), varint_len(value), "{value}");
            let mut rest = &out[..];
            assert_eq!(read_varint(&mut rest), Ok(value));
            assert!(rest.is_empty());
        }
        for value in [0, -1, 1 << 35, i64::from(i32::MAX) * 3, i64::MAX, i64::MIN] {
            out.clear();
            put_varlong(&mut out, value);
            assert_eq!(out.len(), varlong_len(value), "{value}");
            let mut rest = &out[..];
            assert_eq!(read_varlong(&mut rest), Ok(value));
            assert!(rest.is_empty());
        }
    }

    #[test]
    fn a_number_that_does_not_end_is_rejected() {
        assert_eq!(read_varint(&mut &[0x80; 4][..]), Err(VarintError::Cut));
        assert_eq!(read_varint(&mut &[0xff, 0xff, 0xff, 0xff, 0xff, 0x01][..]), Err(VarintError::Endless));
        assert_eq!(read_varlong(&mut &[0xff; 11][..]), Err(VarintError::Endless));
        assert_eq!(read_varlong(&mut &[][..]), Err(VarintError::Cut));
    }

    #[test]
    fn bits_beyond_the_number_are_dropped() {
        assert_eq!(read_varint(&mut &[0xfe, 0xff, 0xff, 0xff, 0x7f][..]), Ok(i32::MAX));
        let mut longest = [0xff; 10];
        longest[9] = 0x7f;
        assert_eq!(read_varlong(&mut &longest[..]), Ok(i64::MIN));
    }
}
