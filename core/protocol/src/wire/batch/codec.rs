//! Record batch compression, using crates that also build for WASM and write the same bytes on every target. A real
//! node adds [`NativeCodecs`] for its jobs.

use std::io::{Read, Write};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use twox_hash::XxHash32;

use super::{
    BatchError,
    decoder::{Decoder, LZ4_MAGIC, LZ4_NOT_COMPRESSED, XERIAL_MAGIC, failed},
};

/// A compression codec (`compression.type`). The discriminant is the codec's ID in the batch attributes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Codec {
    #[default]
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstd = 4,
}

/// The number of uncompressed bytes per Snappy block, in the "xerial" framing that the Java client's snappy-java
/// library writes.
const XERIAL_BLOCK: usize = 32 << 10;
/// The number of uncompressed bytes per LZ4 block. For a larger block, `lz4_flex` finds other matches on 64-bit targets
/// than in WASM.
const LZ4_BLOCK: usize = (64 << 10) - 2;

impl Codec {
    pub const ALL: [Self; 5] = [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd];

    pub(crate) fn from_id(id: u8) -> Result<Self, BatchError> {
        Self::ALL.get(usize::from(id)).copied().ok_or(BatchError::UnknownCodec(id))
    }

    /// Returns the codec's name as written in `compression.type`, such as `gzip` or `none`.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|codec| codec.name() == name)
    }

    /// Compresses a batch's encoded `records` with this codec. For zstd, it uses a pure-Rust encoder at its fastest
    /// level, so the output is compatible with Kafka's but larger.
    pub fn compress(self, records: &[u8]) -> Vec<u8> {
        Compression::from(self).compress(records)
    }

    /// Decompresses the records of one batch. Fails rather than produce more than `limit` bytes.
    pub fn decompress(self, compressed: &Bytes, limit: usize) -> Result<Bytes, BatchError> {
        Codecs::PORTABLE.decompress(self, compressed, limit)
    }
}

/// The codec and level with which a broker recompresses records (`compression.type` and its level setting).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compression {
    pub codec: Codec,
    /// The compression level. For gzip, -1 selects the default. Only real nodes have levels for LZ4 and zstd.
    pub level: i32,
}

impl Compression {
    pub(crate) fn compress(self, records: &[u8]) -> Vec<u8> {
        Codecs::PORTABLE.compress(self, records)
    }
}

impl From<Codec> for Compression {
    /// Selects the codec's default level (`CompressionType.defaultLevel`).
    fn from(codec: Codec) -> Self {
        let level = match codec {
            Codec::Lz4 => 9,
            Codec::Zstd => 3,
            Codec::None | Codec::Gzip | Codec::Snappy => -1,
        };
        Self { codec, level }
    }
}

/// Faster implementations of zstd streams and LZ4 blocks.
pub trait NativeCodecs: Sync {
    fn compress_zstd(&self, records: &[u8], level: i32) -> Vec<u8>;

    /// Returns a reader of all the frames in `compressed`. It replaces the portable decoder, so its errors are final.
    fn read_zstd(&self, compressed: Bytes) -> Box<dyn Read + Send + Sync>;

    fn compress_lz4(&self, block: &[u8], level: i32) -> Vec<u8>;

    /// Returns `None` if the output would exceed `max_bytes`, or if the block is not certainly valid. The portable
    /// decoder then decides whether it is rejected, and with which error.
    fn decompress_lz4(&self, block: &[u8], max_bytes: usize) -> Option<Vec<u8>>;
}

/// The implementations with which a job compresses and decompresses. They are an argument, not a feature of the build,
/// because one binary runs both real and simulated nodes.
#[derive(Clone, Copy)]
pub struct Codecs {
    pub native: Option<&'static dyn NativeCodecs>,
    /// If set, a decoder fails rather than return more bytes than this, and an error does not mean that the data is
    /// invalid. Snappy and LZ4 fail before a larger block. libzstd first decompresses its block, of at most 128 KiB.
    pub budget_bytes: Option<usize>,
}

impl Codecs {
    pub const PORTABLE: Self = Self { native: None, budget_bytes: None };

    pub fn compress(self, Compression { codec, level }: Compression, records: &[u8]) -> Vec<u8> {
        match (codec, self.native) {
            (Codec::None, _) => records.to_vec(),
            (Codec::Gzip, _) => gzip(records, level),
            (Codec::Snappy, _) => snappy(records),
            (Codec::Lz4, Some(native)) => lz4(records, &|block| native.compress_lz4(block, level)),
            (Codec::Lz4, None) => lz4(records, &lz4_flex::block::compress),
            (Codec::Zstd, Some(native)) => native.compress_zstd(records, level),
            (Codec::Zstd, None) => {
                ruzstd::encoding::compress_to_vec(records, ruzstd::encoding::CompressionLevel::Fastest)
            }
        }
    }

    /// Decompresses the records of one batch. Fails rather than produce more than `limit` bytes.
    pub fn decompress(self, codec: Codec, compressed: &Bytes, limit: usize) -> Result<Bytes, BatchError> {
        let limit = self.within_budget(limit);
        if codec == Codec::None {
            return if compressed.len() > limit { Err(BatchError::TooLarge { limit }) } else { Ok(compressed.clone()) };
        }

        let mut out = Vec::new();
        let decoder = Decoder::new(codec, compressed, self)?;
        decoder.take(limit as u64 + 1).read_to_end(&mut out).map_err(|error| failed(codec, &error))?;
        if out.len() > limit { Err(BatchError::TooLarge { limit }) } else { Ok(out.into()) }
    }

    pub(super) fn within_budget(self, bytes: usize) -> usize {
        self.budget_bytes.map_or(bytes, |budget| budget.min(bytes))
    }
}

fn gzip(records: &[u8], level: i32) -> Vec<u8> {
    let level = match u32::try_from(level) {
        // Level 1 of zlib-rs uses fixed Huffman codes, so its output is much larger than that of Java's zlib.
        Ok(1) => flate2::Compression::new(2),
        Ok(level) => flate2::Compression::new(level.min(9)),
        Err(_) => flate2::Compression::default(),
    };
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
    encoder.write_all(records).expect("writing to memory");
    encoder.finish().expect("writing to memory")
}

fn snappy(records: &[u8]) -> Vec<u8> {
    let mut out = XERIAL_MAGIC.to_vec();
    out.extend_from_slice(&1_i32.to_be_bytes());
    out.extend_from_slice(&1_i32.to_be_bytes());

    let mut encoder = snap::raw::Encoder::new();
    for block in records.chunks(XERIAL_BLOCK) {
        let compressed = encoder.compress_vec(block).expect("a block is far below the format's limit");
        out.extend_from_slice(&(compressed.len() as u32).to_be_bytes());
        out.extend_from_slice(&compressed);
    }
    out
}

fn lz4(records: &[u8], compress: &dyn Fn(&[u8]) -> Vec<u8>) -> Vec<u8> {
    // Version 1, with independent blocks of at most 64 KiB and no checksums (`Lz4BlockOutputStream`).
    const DESCRIPTOR: [u8; 2] = [0x60, 0x40];
    let mut out = LZ4_MAGIC.to_le_bytes().to_vec();
    out.extend_from_slice(&DESCRIPTOR);
    out.push((XxHash32::oneshot(0, &DESCRIPTOR) >> 8) as u8);

    for block in records.chunks(LZ4_BLOCK) {
        let compressed = compress(block);
        let is_smaller = compressed.len() < block.len();
        let size = if is_smaller { compressed.len() as u32 } else { block.len() as u32 | LZ4_NOT_COMPRESSED };
        out.extend_from_slice(&size.to_le_bytes());
        out.extend_from_slice(if is_smaller { &compressed } else { block });
    }
    out.extend_from_slice(&[0; 4]);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_codec_gives_back_what_it_took() {
        let mut rng = fastrand::Rng::with_seed(1);
        for len in [0, 1, 100, 70_000, 300_000] {
            let records: Vec<u8> = (0..len).map(|i| if i % 3 == 0 { rng.u8(..) } else { 7 }).collect();
            for codec in Codec::ALL {
                let compressed = Bytes::from(codec.compress(&records));
                assert_eq!(codec.decompress(&compressed, 300_000).unwrap(), records, "{codec:?} {len}");
            }
        }
    }

    #[test]
    fn snappy_without_framing_is_read_too() {
        let compressed = Bytes::from(snap::raw::Encoder::new().compress_vec(b"aaaaaaaaaaaaaaaaaaaaaaaaaaaa").unwrap());
        assert_eq!(Codec::Snappy.decompress(&compressed, 100).unwrap(), &b"aaaaaaaaaaaaaaaaaaaaaaaaaaaa"[..]);
    }

    #[test]
    fn nothing_unfolds_beyond_the_limit() {
        for codec in Codec::ALL {
            let compressed = Bytes::from(codec.compress(&[0; 100_000]));
            assert!(codec.decompress(&compressed, 100_000).is_ok(), "{codec:?}");
            assert_eq!(codec.decompress(&compressed, 99_999), Err(BatchError::TooLarge { limit: 99_999 }), "{codec:?}");
        }
    }

    #[test]
    fn a_lying_snappy_length_is_rejected_before_memory_is_taken() {
        let lie = Bytes::from_static(&[0xff, 0xff, 0xff, 0x3f, 0]);
        assert!(matches!(Codec::Snappy.decompress(&lie, usize::MAX >> 1), Err(BatchError::Decompress { .. })));
    }

    #[test]
    fn hostile_bytes_end_in_an_error_or_in_bytes() {
        let mut rng = fastrand::Rng::with_seed(2);
        for round in 0..3000 {
            for codec in Codec::ALL {
                let mut compressed = if round % 2 == 0 { codec.compress(&[9; 500]) } else { Vec::new() };
                compressed.resize(compressed.len().max(rng.usize(..64)), 0);
                for _ in 0..rng.usize(1..5) {
                    if !compressed.is_empty() {
                        let at = rng.usize(..compressed.len());
                        compressed[at] = rng.u8(..);
                    }
                }
                let _ = codec.decompress(&Bytes::from(compressed), 10_000);
            }
        }
    }
}
