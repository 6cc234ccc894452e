//! libzstd and liblz4, which Kafka also uses.

use std::{cell::RefCell, io::Read};

use bytes::Bytes;
use lab_protocol::wire::batch::{Codec, Codecs, Compression, NativeCodecs};
use lz4::block::CompressionMode;
use zstd_safe::CCtx;

use super::zstd::{self, CONTEXT_BYTES_MAX};

pub(super) const NATIVE: Codecs = Codecs { native: Some(&Libraries), budget_bytes: None };

// Creating a context costs more than a small batch does.
thread_local! {
    static ENCODER: RefCell<CCtx<'static>> = RefCell::new(CCtx::create());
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

    fn read_zstd(&self, compressed: Bytes) -> Box<dyn Read + Send + Sync> {
        Box::new(zstd::reader(compressed))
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
