//! The LZ4 frame format, as read by Kafka's `Lz4BlockInputStream`: one frame of independent blocks. Header and block
//! checksums are verified; the content checksum and anything after the end mark are ignored.

use std::io::{self, ErrorKind, Read};

use twox_hash::XxHash32;

use super::{Codecs, invalid};

pub(in super::super) const MAGIC: u32 = 0x184D_2204;
pub(in super::super) const NOT_COMPRESSED: u32 = 1 << 31;
/// An upper bound on the ratio of an LZ4 block's decompressed size to its compressed size. Each input byte adds at most
/// 255 bytes of output.
const MAX_EXPANSION: usize = 256;

pub(in super::super) struct Lz4Decoder<'a> {
    codecs: Codecs,
    rest: &'a [u8],
    block_checksums: bool,
    content_checksum: bool,
    max_block_bytes: usize,
    block: Vec<u8>,
    position: usize,
    done: bool,
}

impl<'a> Lz4Decoder<'a> {
    pub(super) fn new(compressed: &'a [u8], codecs: Codecs) -> io::Result<Self> {
        let cut = || invalid("the frame's header is cut short");
        if compressed.len() < 6 {
            return Err(cut());
        }
        if compressed[..4] != MAGIC.to_le_bytes() {
            return Err(invalid("not an LZ4 frame"));
        }
        let (flags, sizes) = (compressed[4], compressed[5]);
        if flags & 0x03 != 0 || sizes & 0x8f != 0 {
            return Err(invalid("reserved bits are set"));
        }
        if flags & 0x20 == 0 {
            return Err(invalid("linked blocks are not supported"));
        }
        if flags >> 6 != 1 {
            return Err(invalid(format!("version {} of the frame format is not supported", flags >> 6)));
        }
        let size_code = sizes >> 4;
        if size_code < 4 {
            return Err(invalid(format!("block size {size_code} is not supported")));
        }
        let descriptor_end = if flags & 0x08 == 0 { 6 } else { 14 };
        let descriptor = compressed.get(4..descriptor_end).ok_or_else(cut)?;
        let checksum = compressed.get(descriptor_end).ok_or_else(cut)?;
        if *checksum != (XxHash32::oneshot(0, descriptor) >> 8) as u8 {
            return Err(invalid("the header's checksum is wrong"));
        }
        Ok(Self {
            codecs,
            rest: &compressed[descriptor_end + 1..],
            block_checksums: flags & 0x10 != 0,
            content_checksum: flags & 0x04 != 0,
            max_block_bytes: 1 << (2 * size_code + 8),
            block: Vec::new(),
            position: 0,
            done: false,
        })
    }

    fn read_block(&mut self) -> io::Result<()> {
        (self.position, self.block) = (0, Vec::new());
        let (size, after) = self.rest.split_first_chunk::<4>().ok_or_else(|| invalid("the end mark is missing"))?;
        let (size, after) = (u32::from_le_bytes(*size), after);
        let len = (size & !NOT_COMPRESSED) as usize;
        if len == 0 {
            self.done = true;
            if self.content_checksum && after.len() < 4 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            return Ok(());
        }
        if len > self.max_block_bytes {
            return Err(invalid(format!("a block of {len} bytes, of which {} are allowed", self.max_block_bytes)));
        }
        let compressed = after.get(..len).ok_or_else(|| invalid("a block is cut short"))?;
        self.rest = &after[len..];
        let block = if size & NOT_COMPRESSED == 0 {
            let room = self.codecs.within_budget(self.max_block_bytes.min(len * MAX_EXPANSION));
            match self.codecs.native.and_then(|native| native.decompress_lz4(compressed, room)) {
                Some(block) => block,
                None => lz4_flex::block::decompress(compressed, room)
                    .or_else(|why| with_zeros(compressed, room).ok_or(why))
                    .map_err(invalid)?,
            }
        } else {
            compressed.to_vec()
        };
        if self.block_checksums {
            let stored = self.rest.split_first_chunk::<4>().ok_or_else(|| io::Error::from(ErrorKind::UnexpectedEof))?;
            if *stored.0 != XxHash32::oneshot(0, compressed).to_le_bytes() {
                return Err(invalid("a block's checksum is wrong"));
            }
            self.rest = stored.1;
        }
        self.block = block;
        Ok(())
    }

    /// Returns the decompressed bytes of the current block that have not been read yet, decompressing the next block if
    /// there are none. Empty at the end of the frame and for an empty block.
    fn available(&mut self) -> io::Result<&[u8]> {
        if !self.done && self.position == self.block.len() {
            self.read_block()?;
        }
        Ok(if self.done { &[] } else { &self.block[self.position..] })
    }

    /// Skips up to `bytes` decompressed bytes without crossing a block boundary, like Java's `skip`. Returns the number
    /// skipped, which is 0 at the end.
    pub(in super::super) fn skip(&mut self, bytes: usize) -> io::Result<usize> {
        let count = self.available()?.len().min(bytes);
        self.position += count;
        Ok(count)
    }
}

impl Read for Lz4Decoder<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let available = self.available()?;
        let count = available.len().min(buf.len());
        buf[..count].copy_from_slice(&available[..count]);
        self.position += count;
        Ok(count)
    }
}

/// Decompresses an LZ4 block, treating a match with distance 0 as a run of zeros. Kafka's liblz4 does this
/// (`LZ4_decompress_safe`), but `lz4_flex` rejects such a block. Returns `None` if the block is invalid or its output
/// exceeds `room` bytes.
fn with_zeros(mut compressed: &[u8], room: usize) -> Option<Vec<u8>> {
    let mut block = Vec::new();
    loop {
        let token = take(&mut compressed, 1)?[0];
        let literals = length(token >> 4, &mut compressed)?;
        block.extend_from_slice(take(&mut compressed, literals)?);
        if compressed.is_empty() {
            return (block.len() <= room).then_some(block);
        }
        let distance = usize::from(u16::from_le_bytes(*take(&mut compressed, 2)?.first_chunk()?));
        let len = length(token & 0x0f, &mut compressed)? + 4;
        if block.len() + len > room {
            return None;
        }
        match block.len().checked_sub(distance)? {
            _ if distance == 0 => block.resize(block.len() + len, 0),
            from => (from..from + len).for_each(|at| block.push(block[at])),
        }
    }
}

/// Decodes the length of an LZ4 literal run or match. `short` is the four-bit length field from the LZ4 token byte. If
/// it is 15, the length continues in further bytes, which are consumed from `compressed`. Returns `None` if `compressed` ends
/// before the length does.
fn length(short: u8, compressed: &mut &[u8]) -> Option<usize> {
    let mut len = usize::from(short);
    if short == 15 {
        loop {
            let more = take(compressed, 1)?[0];
            len += usize::from(more);
            if more != u8::MAX {
                break;
            }
        }
    }
    Some(len)
}

fn take<'a>(compressed: &mut &'a [u8], len: usize) -> Option<&'a [u8]> {
    let (head, rest) = compressed.split_at_checked(len)?;
    *compressed = rest;
    Some(head)
}
