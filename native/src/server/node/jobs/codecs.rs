//! libzstd and liblz4, which Kafka also uses.

use std::cell::RefCell;

use lab_protocol::wire::batch::{Codec, Codecs, Compression, NativeCodecs, has_exact_zstd_literals};
use lz4::block::CompressionMode;
use zstd_safe::{CCtx, DCtx, InBuffer, OutBuffer, ResetDirective};

pub(super) const NATIVE: Codecs = Codecs { native: Some(&Libraries), budget_bytes: None };

/// The largest compression context that a thread keeps. A high level needs hundreds of megabytes for a large batch.
const CONTEXT_BYTES_MAX: usize = 8 << 20;

// Creating a context costs more than a small batch does.
thread_local! {
    static ENCODER: RefCell<CCtx<'static>> = RefCell::new(CCtx::create());
    static DECODER: RefCell<DCtx<'static>> = RefCell::new(DCtx::create());
}

struct Libraries;

impl NativeCodecs for Libraries {
    fn compress_zstd(&self, records: &[u8], level: i32) -> Vec<u8> {
        let mut frame = Vec::with_capacity(zstd_safe::compress_bound(records.len()));
        let written = ENCODER.with_borrow_mut(|encoder| {
            let written = encoder.compress(&mut frame, records, level);
            if encoder.sizeof() > CONTEXT_BYTES_MAX {
                *encoder = CCtx::create();
            }
            written
        });

        frame.shrink_to_fit();
        // libzstd fails only if it cannot allocate the level's tables.
        if written.is_ok() { frame } else { Codec::Zstd.compress(records) }
    }

    fn decompress_zstd(&self, frame: &[u8], max_bytes: usize) -> Option<Vec<u8>> {
        let mut content = Vec::with_capacity(max_bytes);
        let is_whole = DECODER.with_borrow_mut(|decoder| {
            decoder.reset(ResetDirective::SessionOnly).ok()?;
            let mut output = OutBuffer::around(&mut content);
            // Given a whole frame, libzstd takes a shortcut that does not limit the size of a decompressed block.
            let (most, last) = frame.split_at(frame.len().checked_sub(1)?);
            let mut input = InBuffer::around(most);
            decoder.decompress_stream(&mut output, &mut input).ok().filter(|_| input.pos() == most.len())?;
            Some(decoder.decompress_stream(&mut output, &mut InBuffer::around(last)) == Ok(0))
        })?;
        (is_whole && content.len() <= max_bytes && has_exact_zstd_literals(frame)).then_some(content)
    }

    fn compress_lz4(&self, block: &[u8], level: i32) -> Vec<u8> {
        // The default level selects the fast compressor, and every other the high one (`Lz4BlockOutputStream`, KIP-390).
        let is_default = level == Compression::from(Codec::Lz4).level;
        let mode = if is_default { CompressionMode::DEFAULT } else { CompressionMode::HIGHCOMPRESSION(level) };
        lz4::block::compress(block, Some(mode), false).expect("a block is far below the format's limit")
    }

    fn decompress_lz4(&self, block: &[u8], max_bytes: usize) -> Option<Vec<u8>> {
        lz4::block::decompress(block, Some(max_bytes.try_into().ok()?)).ok()
    }
}
