//! zstd, as read by zstd-jni's `ZstdInputStream`: concatenated frames, possibly with skippable frames between them. A
//! truncated first frame is an error; a truncated later frame just ends the data. If a block is invalid, the output of
//! the earlier blocks is returned before the error.
//!
//! This is the portable decoder. A real node's jobs use libzstd instead.

use std::{
    borrow::Cow,
    io::{self, Cursor, Read},
};

use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

use super::invalid;

const MAGIC: u32 = 0xFD2F_B528;
/// The lowest of the 16 consecutive magic numbers that mark a skippable frame.
const SKIPPABLE: u32 = 0x184D_2A50;
/// The bit in a zstd frame's header descriptor byte that is set if a checksum follows the frame's last block.
const CHECKSUM: u8 = 0x04;
/// The bit in a zstd block header that is set on the frame's last block.
const LAST_BLOCK: u8 = 0x01;
const BLOCK_HEADER_LEN: usize = 3;
const MAX_BLOCK_BYTES: u64 = 128 << 10;
/// The number of decompressed bytes that this decoder produces at a time. Kafka reads from zstd-jni in chunks of the
/// same size (`ZstdCompression.decompressionOutputSize`).
const CHUNK_BYTES: usize = 16 << 10;
/// The type code of a zstd block, or of a literals section, whose content is stored uncompressed.
const RAW: u8 = 0;
const RLE: u8 = 1;
const COMPRESSED: u8 = 2;
const RESERVED: u8 = 3;

pub(in super::super) struct ZstdDecoder<'a> {
    rest: &'a [u8],
    frame: Option<Box<Frame<'a>>>,
    /// Whether at least one frame has been read to its end.
    some_finished: bool,
    /// The pending error if the first zstd frame is truncated. The decoder returns this error only after the output of
    /// the frame's complete blocks has been read.
    fault: Option<io::Error>,
    /// The most recently decompressed output: up to 16 KiB. Its first `given` bytes have already been returned to the
    /// reader.
    chunk: Vec<u8>,
    given: usize,
}

struct Frame<'a> {
    decoder: FrameDecoder,
    source: Cursor<Cow<'a, [u8]>>,
    given: u64,
    /// The frame's decompressed size in bytes, if its header declares one. The actual size is checked against it at the
    /// end of the frame.
    content_size: Option<u64>,
    /// The byte range, within the compressed frame, of the last block that decompressed successfully. It includes the
    /// block's header.
    last_block: Option<(u64, u64)>,
    /// The pending error if the frame has an invalid block. It is returned only after the output of the earlier blocks
    /// has been read.
    fault: Option<io::Error>,
}

impl<'a> ZstdDecoder<'a> {
    pub(super) fn new(compressed: &'a [u8]) -> Self {
        Self { rest: compressed, frame: None, some_finished: false, fault: None, chunk: Vec::new(), given: 0 }
    }

    /// Opens the next non-skippable frame as `self.frame`. Returns `Ok(false)` if there is none.
    fn next_frame(&mut self) -> io::Result<bool> {
        while !self.rest.is_empty() {
            match frame_len(self.rest)? {
                FrameLen::Cut { last_whole_block, why } => {
                    let rest = std::mem::take(&mut self.rest);
                    let wrong = why.map(invalid);
                    if wrong.is_none() && !self.some_finished {
                        self.fault = Some(invalid("the frame is cut short"));
                    }
                    if let Some((header, end)) = last_whole_block {
                        let mut frame = Frame::open(finish(&rest[..end], header).into(), None)?;
                        frame.fault = wrong;
                        self.frame = Some(frame);
                        return Ok(true);
                    }
                    wrong.map_or(Ok(()), Err)?;
                }
                FrameLen::Skippable(len) => {
                    self.rest = &self.rest[len..];
                    self.some_finished = true;
                }
                FrameLen::Whole { len, content_size } => {
                    let (frame, rest) = self.rest.split_at(len);
                    self.rest = rest;
                    self.frame = Some(Frame::open(frame.into(), content_size)?);
                    return Ok(true);
                }
            }
        }
        self.fault.take().map_or(Ok(false), Err)
    }

    /// Refills `self.chunk` with the next 16 KiB of decompressed data, or with the rest of the current zstd frame. It
    /// stays empty only at the end of the data.
    fn next_chunk(&mut self) -> io::Result<()> {
        (self.chunk, self.given) = (Vec::new(), 0);
        while self.chunk.is_empty() && (self.frame.is_some() || self.next_frame()?) {
            let Some(frame) = &mut self.frame else { continue };
            let mut chunk = vec![0; CHUNK_BYTES];
            let count = frame.read(&mut chunk)?;
            chunk.truncate(count);
            if frame.is_finished() {
                frame.check()?;
                self.frame = None;
                self.some_finished = true;
            }
            self.chunk = chunk;
        }
        Ok(())
    }
}

/// Turns the start of a damaged zstd frame into a valid frame, so that its good blocks can be decompressed. `blocks`
/// runs from the frame header to the end of the last good block. `last_header` is the position of that block's header.
fn finish(blocks: &[u8], last_header: usize) -> Vec<u8> {
    let mut frame = blocks.to_vec();
    frame[4] &= !CHECKSUM;
    frame[last_header] |= LAST_BLOCK;
    if block_type(frame[last_header]) == RAW {
        let size = (frame.len() - last_header - BLOCK_HEADER_LEN) as u32;
        let header = size << 3 | u32::from(LAST_BLOCK);
        frame[last_header..last_header + BLOCK_HEADER_LEN].copy_from_slice(&header.to_le_bytes()[..BLOCK_HEADER_LEN]);
    }
    frame
}

fn block_type(header: u8) -> u8 {
    header >> 1 & 0x03
}

impl<'a> Frame<'a> {
    fn open(bytes: Cow<'a, [u8]>, content_size: Option<u64>) -> io::Result<Box<Self>> {
        // Use a fresh decoder, because a reused one allocates the window size that the header declares.
        let (mut decoder, mut source) = (FrameDecoder::new(), Cursor::new(bytes));
        decoder.init(&mut source).map_err(invalid)?;
        Ok(Box::new(Self { decoder, source, given: 0, content_size, last_block: None, fault: None }))
    }

    /// Decompresses until `buf` is full or the zstd frame ends, and returns the number of bytes written. If a block is
    /// invalid, the error comes from the call that reaches the end of the valid data. That call's bytes are lost.
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buf.len() {
            let count = self.decoder.read(&mut buf[filled..])?;
            filled += count;
            if count > 0 {
                continue;
            }
            if self.decoder.is_finished() {
                break;
            }
            let (header, one) = (self.source.position(), BlockDecodingStrategy::UptoBlocks(1));
            match self.decoder.decode_blocks(&mut self.source, one) {
                Ok(_) => self.last_block = Some((header, self.source.position())),
                Err(error) => self.end_before(invalid(error), filled)?,
            }
        }
        self.given += filled as u64;
        match self.fault.take() {
            Some(fault) if self.decoder.is_finished() && self.decoder.can_collect() == 0 => Err(fault),
            fault => {
                self.fault = fault;
                Ok(filled)
            }
        }
    }

    /// Recovers the output that precedes an invalid zstd block. Later reads return that output and then `fault`; if
    /// there is no valid block, `fault` is returned now. `filled` is the number of bytes that the current `read` call
    /// has written.
    ///
    /// The decoder holds back output until a frame ends, so it is restarted on a copy of the frame cut before the
    /// invalid block.
    fn end_before(&mut self, fault: io::Error, filled: usize) -> io::Result<()> {
        let Some((header, end)) = self.last_block else { return Err(fault) };
        let whole = finish(&self.source.get_ref()[..end as usize], header as usize);
        let mut again = Self::open(whole.into(), None)?;
        let given = self.given + filled as u64;
        let mut skipped = vec![0; usize::try_from(given).map_err(invalid)?.min(64 << 10)];
        while again.given < given {
            let most = skipped.len().min((given - again.given) as usize);
            if again.read(&mut skipped[..most])? == 0 {
                return Err(fault);
            }
        }
        *self = Self { given: self.given, fault: Some(fault), ..*again };
        Ok(())
    }

    fn is_finished(&self) -> bool {
        self.decoder.is_finished() && self.decoder.can_collect() == 0
    }

    fn check(&self) -> io::Result<()> {
        if self.content_size.is_some_and(|size| size != self.given) {
            return Err(invalid("the content is not as long as the header says"));
        }
        let stored = self.decoder.get_checksum_from_data();
        if stored.is_some() && stored != self.decoder.get_calculated_checksum() {
            return Err(invalid("the content's checksum is wrong"));
        }
        Ok(())
    }
}

impl Read for ZstdDecoder<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        if self.given == self.chunk.len() {
            self.next_chunk()?;
        }
        let count = (&self.chunk[self.given..]).read(buf)?;
        self.given += count;
        Ok(count)
    }
}

enum FrameLen {
    /// The frame is truncated or has an invalid block. `last_whole_block` is the byte range of the last usable block,
    /// if any. `why` describes the invalid block, and is `None` for a truncation.
    Cut {
        last_whole_block: Option<(usize, usize)>,
        why: Option<&'static str>,
    },
    Skippable(usize),
    Whole {
        len: usize,
        content_size: Option<u64>,
    },
}

const NO_BLOCK: FrameLen = FrameLen::Cut { last_whole_block: None, why: None };

/// Returns the length of the zstd frame at the start of `bytes`, or the point at which it is truncated or invalid. Does
/// not decompress the frame (RFC 8878, section 3.1).
fn frame_len(bytes: &[u8]) -> io::Result<FrameLen> {
    let is_start_of = |magic: u32, mask: u32| {
        let mut filled = magic.to_le_bytes();
        let have = bytes.len().min(4);
        filled[..have].copy_from_slice(&bytes[..have]);
        u32::from_le_bytes(filled) & mask == magic
    };
    if is_start_of(SKIPPABLE, !0xf) {
        let end = little_endian(bytes, 4, 4).map(|len| (len as usize).saturating_add(8));
        return Ok(end.filter(|&end| end <= bytes.len()).map_or(NO_BLOCK, FrameLen::Skippable));
    }
    if !is_start_of(MAGIC, !0) {
        return Err(invalid("neither a zstd frame nor a skippable one"));
    }
    Ok(FrameHeader::read(bytes)?.map_or(NO_BLOCK, |header| walk_blocks(bytes, &header)))
}

struct FrameHeader {
    len: usize,
    /// The frame's decompressed size in bytes, or `None` if the header omits it.
    content_size: Option<u64>,
    window: u64,
    has_checksum: bool,
}

impl FrameHeader {
    /// Parses the header of the zstd frame at the start of `bytes`. Returns `Ok(None)` if the header is truncated, and
    /// an error if its reserved bit is set.
    fn read(bytes: &[u8]) -> io::Result<Option<Self>> {
        let Some(&descriptor) = bytes.get(4) else { return Ok(None) };
        if descriptor & 0x08 != 0 {
            return Err(invalid("a reserved bit of the frame's header is set"));
        }
        let single_segment = descriptor & 0x20 != 0;
        let size_at = 5 + usize::from(!single_segment) + [0, 1, 2, 4][usize::from(descriptor & 0x03)];
        let size_len = match descriptor >> 6 {
            0 => usize::from(single_segment),
            code => 1 << code,
        };
        let Some(size) = little_endian(bytes, size_at, size_len) else { return Ok(None) };
        let content_size = match size_len {
            0 => None,
            2 => Some(size + 256),
            _ => Some(size),
        };
        // In a single-segment frame the window is the content size. Otherwise it is a power of two plus some eighths
        // (RFC 8878, 3.1.1.1.2).
        let window = match content_size {
            Some(size) if single_segment => size,
            _ => {
                let (exponent, eighths) = (bytes[5] >> 3, u64::from(bytes[5] & 7));
                (1 << (10 + exponent)) + (1 << (7 + exponent)) * eighths
            }
        };
        Ok(Some(Self { len: size_at + size_len, content_size, window, has_checksum: descriptor & CHECKSUM != 0 }))
    }
}

/// Finds the end of a frame.
fn walk_blocks(bytes: &[u8], frame: &FrameHeader) -> FrameLen {
    let mut at = frame.len;
    let mut last_whole_block = None;
    loop {
        let wrong = |why: &'static str| FrameLen::Cut { last_whole_block, why: Some(why) };
        let cut = FrameLen::Cut { last_whole_block, why: None };
        let Some(header) = little_endian(bytes, at, BLOCK_HEADER_LEN) else { return cut };
        let (kind, size) = (block_type(header as u8), (header >> 3) as usize);
        let content = at + BLOCK_HEADER_LEN;
        let end = content
            + match kind {
                RLE => 1,
                RESERVED => return wrong("a block of the reserved type"),
                _ if size as u64 > frame.window.min(MAX_BLOCK_BYTES) => {
                    return wrong("a block larger than the window, or than 128 KiB");
                }
                _ => size,
            };
        if end > bytes.len() {
            // A raw block is returned byte by byte, even if it is truncated.
            if kind == RAW && content < bytes.len() {
                last_whole_block = Some((at, bytes.len()));
            }
            return FrameLen::Cut { last_whole_block, why: None };
        }
        if kind == COMPRESSED && has_reserved_mode(&bytes[content..end]).unwrap_or(false) {
            return wrong("a reserved bit of a block's modes is set");
        }
        last_whole_block = Some((at, end));
        at = end;
        if header as u8 & LAST_BLOCK != 0 {
            break;
        }
    }
    let len = at + if frame.has_checksum { 4 } else { 0 };
    if len <= bytes.len() {
        FrameLen::Whole { len, content_size: frame.content_size }
    } else {
        FrameLen::Cut { last_whole_block, why: None }
    }
}

/// Whether a compressed zstd block sets the reserved bits of `Symbol_Compression_Modes` (RFC 8878, 3.1.1.3.2.1), or
/// `None` if it is too short. libzstd has rejected such blocks since 1.5.6, but `ruzstd` does not check this.
fn has_reserved_mode(block: &[u8]) -> Option<bool> {
    let sequences = skip_literals(block)?;
    let modes = match *sequences.first()? {
        0 => return Some(false),
        1..128 => 1,
        128..255 => 2,
        255 => 3,
    };
    Some(sequences.get(modes)? & 0x03 != 0)
}

/// Returns what follows the literals section of a compressed block (RFC 8878, 3.1.1.3.1), or `None` if that section is
/// truncated.
fn skip_literals(block: &[u8]) -> Option<&[u8]> {
    let kind = block.first()? & 0x03;
    let format = block[0] >> 2 & 0x03;
    let (header_len, count_at, count_bits) = match (kind, format) {
        (RAW | RLE, 0 | 2) => (1, 3, 5),
        (RAW | RLE, 1) => (2, 4, 12),
        (RAW | RLE, _) => (3, 4, 20),
        (_, 0 | 1) => (3, 4, 10),
        (_, 2) => (4, 4, 14),
        (_, _) => (5, 4, 18),
    };

    let sizes = little_endian(block, 0, header_len)? >> count_at;
    let len = match kind {
        RAW => sizes,
        RLE => 1,
        _ => sizes >> count_bits,
    };
    block.get(header_len + len as usize..)
}

/// Reads the `len` bytes at position `from` as a little-endian number, or returns `None` if the input is too short.
fn little_endian(bytes: &[u8], from: usize, len: usize) -> Option<u64> {
    Some(bytes.get(from..from + len)?.iter().rev().fold(0, |number, &byte| number << 8 | u64::from(byte)))
}
