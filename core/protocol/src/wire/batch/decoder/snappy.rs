//! Snappy, as read by snappy-java's `SnappyInputStream`: one or more concatenated streams of chunks with a xerial
//! header, or a single raw block without a header.

use std::io::{self, Read};

use super::{Codecs, invalid};

/// The magic bytes that start a stream in snappy-java's "xerial" framing, which the Java client puts around Snappy
/// blocks. librdkafka reads this framing too, but writes raw blocks without it.
pub(in super::super) const XERIAL_MAGIC: &[u8; 8] = b"\x82SNAPPY\0";
/// The length in bytes of the header that snappy-java (xerial) writes before a stream: the magic bytes and two version
/// numbers. The decoder does not check the versions in the first header.
const HEADER_LEN: usize = 16;

pub(in super::super) struct SnappyDecoder<'a> {
    codecs: Codecs,
    rest: &'a [u8],
    block: Vec<u8>,
    position: usize,
    done: bool,
}

impl<'a> SnappyDecoder<'a> {
    pub(super) fn new(compressed: &'a [u8], codecs: Codecs) -> io::Result<Self> {
        if compressed.is_empty() {
            return Err(invalid("there is nothing to decompress"));
        }
        let mut decoder = Self { codecs, rest: &[], block: Vec::new(), position: 0, done: false };
        if compressed.len() >= HEADER_LEN && compressed.starts_with(XERIAL_MAGIC) {
            decoder.rest = &compressed[HEADER_LEN..];
        } else {
            decoder.decompress_block(compressed)?;
            decoder.done = true;
        }
        Ok(decoder)
    }

    fn decompress_block(&mut self, block: &[u8]) -> io::Result<()> {
        let len = snap::raw::decompress_len(block).map_err(invalid)?;
        // A block expands at most about 22 times (3 bytes yield 64), so reject a larger declared size before
        // allocating.
        if len > self.codecs.within_budget(block.len().saturating_mul(32)) {
            return Err(invalid("the announced size cannot be true"));
        }
        (self.position, self.block) = (0, vec![0; len]);
        let written = snap::raw::Decoder::new().decompress(block, &mut self.block).map_err(invalid)?;
        if written == len { Ok(()) } else { Err(invalid("the announced size is wrong")) }
    }

    /// Decompresses the next length-prefixed Snappy block into `self.block`, like snappy-java's `hasNextChunk`. Returns
    /// `Ok(false)` if there is no further block.
    fn next_chunk(&mut self) -> io::Result<bool> {
        while !self.done {
            let Some((len, after)) = self.rest.split_first_chunk::<4>() else {
                self.done = true;
                break;
            };
            if len == XERIAL_MAGIC.first_chunk::<4>().expect("it is longer") {
                let header = self.rest.first_chunk::<HEADER_LEN>().ok_or_else(|| invalid("a header is cut short"))?;
                self.rest = &self.rest[HEADER_LEN..];
                if !header.starts_with(XERIAL_MAGIC) {
                    return Ok(false);
                }
                let version = i32::from_be_bytes([header[8], header[9], header[10], header[11]]);
                if version < 1 {
                    return Err(invalid("the version of a stream that follows is older than 1"));
                }
                continue;
            }
            let len = u32::from_be_bytes(*len) as usize;
            let block = after.get(..len).ok_or_else(|| invalid("a chunk is cut short"))?;
            self.rest = &after[len..];
            self.decompress_block(block)?;
            return Ok(true);
        }
        Ok(false)
    }
}

impl Read for SnappyDecoder<'_> {
    /// Fills `buf` completely, unless the data ends first.
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buf.len() {
            if self.position == self.block.len() {
                if !self.next_chunk()? {
                    break;
                }
                continue;
            }
            let count = (self.block.len() - self.position).min(buf.len() - filled);
            buf[filled..filled + count].copy_from_slice(&self.block[self.position..self.position + count]);
            (self.position, filled) = (self.position + count, filled + count);
        }
        Ok(filled)
    }
}
