//! Splits a byte stream into frames: a 4-byte big-endian length, then that many bytes. This is all that the driver
//! knows of Kafka's protocol.

use bytes::{Buf, Bytes, BytesMut};
use thiserror::Error;

/// The minimum free space, in bytes, that the receive buffer has before each socket read.
const READ_MIN: usize = 16 << 10;
/// The maximum number of bytes reserved at once for a frame whose data has not arrived yet. A peer that announces a 100
/// MiB frame and sends nothing therefore ties up little memory.
const RESERVE_AT_ONCE: usize = 1 << 20;
/// The capacity in bytes above which an empty receive buffer is freed instead of being reused.
const KEEP: usize = 64 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub(crate) enum FrameError {
    #[error("invalid frame size {0}: it must not be negative")]
    Negative(i32),
    #[error(
        "Invalid receive (size = {len} larger than {max}): a frame of {len} bytes exceeds \
         socket.request.max.bytes={max}"
    )]
    TooLarge { len: usize, max: usize },
    #[error("a frame of {len} bytes exceeds sasl.server.max.receive.size={max} before authentication")]
    TooLargeForLogin { len: usize, max: usize },
    #[error("the peer speaks TLS, and this connection is PLAINTEXT")]
    Tls,
    #[error("the peer speaks HTTP, not the Kafka protocol")]
    Http,
}

/// The received bytes of one connection that have not been consumed yet.
#[derive(Debug)]
pub(crate) struct FrameBuffer {
    bytes: BytesMut,
    max: usize,
    /// The lower limit that applies until the peer has authenticated with SASL.
    pub(super) login_max: Option<usize>,
    is_first_frame: bool,
    /// The length of the previous frame. The next is probably as long, and should take only one read.
    last_len: usize,
}

impl FrameBuffer {
    pub(crate) fn new(max: usize) -> Self {
        Self { bytes: BytesMut::new(), max, login_max: None, is_first_frame: true, last_len: 0 }
    }

    /// Returns the next complete frame without its length prefix, or `None` if more bytes are needed. Does not copy.
    pub(crate) fn next(&mut self) -> Result<Option<Bytes>, FrameError> {
        let Some(len) = self.announced()? else { return Ok(None) };
        if self.bytes.len() < 4 + len {
            return Ok(None);
        }
        (self.is_first_frame, self.last_len) = (false, len);
        self.bytes.advance(4);
        Ok(Some(self.bytes.split_to(len).freeze()))
    }

    /// Returns the buffer that the next socket read should append to. First reserves space for the rest of the current
    /// frame. For a large frame, the space is reserved in steps as its bytes arrive.
    pub(crate) fn read_buffer(&mut self) -> &mut BytesMut {
        let have = self.bytes.len();
        let missing = match self.announced() {
            Ok(Some(len)) => (4 + len).saturating_sub(have),
            _ => (2 * self.last_len).min(KEEP),
        };
        let at_once = RESERVE_AT_ONCE.max(have);
        self.bytes.reserve(missing.clamp(READ_MIN, at_once));
        &mut self.bytes
    }

    /// Appends decrypted bytes. It reserves space only if they do not fit, so that the end of a large frame does not
    /// move it.
    pub(super) fn extend(&mut self, bytes: &[u8]) {
        let fits = self.bytes.capacity() - self.bytes.len() >= bytes.len();
        if fits { &mut self.bytes } else { self.read_buffer() }.extend_from_slice(bytes);
    }

    /// Frees the receive buffer's memory if the buffer is empty and its capacity exceeds `KEEP`. Called when the socket
    /// has no more data.
    pub(crate) fn shrink_if_empty(&mut self) {
        if self.bytes.is_empty() && self.bytes.capacity() > KEEP {
            self.bytes = BytesMut::new();
        }
    }

    fn announced(&self) -> Result<Option<usize>, FrameError> {
        let Some(prefix) = self.bytes.first_chunk::<4>() else { return Ok(None) };
        let len = i32::from_be_bytes(*prefix);
        let size = usize::try_from(len).map_err(|_| FrameError::Negative(len))?;
        match prefix {
            // A TLS alert reads as 336 MiB, which is within a client's limit.
            [0x15, 0x03, ..] if self.is_first_frame => Err(FrameError::Tls),
            _ if size <= self.max && self.login_max.is_none_or(|max| size <= max) => Ok(Some(size)),
            // A TLS record begins with its type (alert or handshake) and the major version.
            [0x15 | 0x16, 0x03, ..] => Err(FrameError::Tls),
            b"GET " | b"HEAD" | b"POST" | b"PUT " | b"HTTP" => Err(FrameError::Http),
            _ => Err(match self.login_max.filter(|max| *max < self.max) {
                Some(max) => FrameError::TooLargeForLogin { len: size, max },
                None => FrameError::TooLarge { len: size, max: self.max },
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_come_out_whole_however_they_went_in() {
        let mut stream = Vec::new();
        for len in [0usize, 1, 3, 70_000, 5] {
            stream.extend((len as i32).to_be_bytes());
            stream.extend(vec![len as u8; len]);
        }
        for chunk in [1, 3, 4, 7, 65_536, stream.len()] {
            let mut buffer = FrameBuffer::new(100_000);
            let mut lens = Vec::new();
            for piece in stream.chunks(chunk) {
                buffer.read_buffer().extend_from_slice(piece);
                while let Some(frame) = buffer.next().unwrap() {
                    assert!(frame.iter().all(|&b| b == frame.len() as u8));
                    lens.push(frame.len());
                }
            }
            assert_eq!(lens, [0, 1, 3, 70_000, 5]);
        }
    }

    #[test]
    fn a_hostile_length_is_rejected_and_reserves_nothing() {
        for (len, error) in [
            (-1, FrameError::Negative(-1)),
            (i32::MAX, FrameError::TooLarge { len: i32::MAX as usize, max: 100 << 20 }),
        ] {
            let mut buffer = FrameBuffer::new(100 << 20);
            buffer.read_buffer().extend_from_slice(&i32::to_be_bytes(len));
            assert_eq!(buffer.next(), Err(error));
        }
        // For a valid size with no payload yet, only about a mebibyte is reserved.
        let mut buffer = FrameBuffer::new(100 << 20);
        buffer.read_buffer().extend_from_slice(&i32::to_be_bytes(100 << 20));
        assert!(buffer.read_buffer().capacity() <= 2 << 20);
    }
}
