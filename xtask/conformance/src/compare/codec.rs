//! The four compression codecs, as clients use them for records.

use std::io::{Read, Write};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Codec {
    None,
    Gzip,
    /// Snappy with the xerial block framing that the Java client writes, as opposed to the raw Snappy (`BareSnappy`)
    /// that librdkafka sends.
    Snappy,
    BareSnappy,
    Lz4,
    Zstd,
    /// An invalid compression codec id, which is written to the batch's attributes. The records stay uncompressed.
    Unknown(i16),
}

impl Codec {
    pub(super) fn bits(self) -> i16 {
        match self {
            Self::None => 0,
            Self::Gzip => 1,
            Self::Snappy | Self::BareSnappy => 2,
            Self::Lz4 => 3,
            Self::Zstd => 4,
            Self::Unknown(bits) => bits,
        }
    }

    pub(super) fn of_bits(attributes: i16) -> Option<Self> {
        [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd].get((attributes & 7) as usize).copied()
    }
}

/// The header with which the Java client's Snappy library (xerial) starts a compressed stream: magic bytes, format
/// version and minimum compatible version.
const XERIAL: &[u8] = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";

pub(super) fn compress(codec: Codec, plain: &[u8]) -> Vec<u8> {
    let bare = |plain: &[u8]| snap::raw::Encoder::new().compress_vec(plain).expect("small enough");
    match codec {
        Codec::None | Codec::Unknown(_) => plain.to_vec(),
        Codec::Gzip => {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
            encoder.write_all(plain).and_then(|()| encoder.finish()).expect("writing to a Vec cannot fail")
        }
        Codec::BareSnappy => bare(plain),
        Codec::Snappy => {
            let mut out = XERIAL.to_vec();
            for block in plain.chunks(32 * 1024) {
                let compressed = bare(block);
                out.extend((compressed.len() as u32).to_be_bytes());
                out.extend(compressed);
            }
            out
        }
        Codec::Lz4 => {
            let mut encoder = lz4_flex::frame::FrameEncoder::new(Vec::new());
            encoder.write_all(plain).expect("Vec writes succeed");
            encoder.finish().expect("Vec writes succeed")
        }
        Codec::Zstd => ruzstd::encoding::compress_to_vec(plain, ruzstd::encoding::CompressionLevel::Fastest),
    }
}

/// Decompresses `compressed` with `codec`. If a gzip, LZ4 or zstd stream breaks off, returns the bytes decoded so far.
/// Returns `None` for an unknown codec, invalid Snappy data or an invalid zstd header.
pub(super) fn decompress(codec: Codec, compressed: &[u8]) -> Option<Vec<u8>> {
    let mut plain = Vec::new();
    match codec {
        Codec::None => plain = compressed.to_vec(),
        Codec::Gzip => {
            let _ = flate2::read::GzDecoder::new(compressed).read_to_end(&mut plain);
        }
        Codec::Snappy | Codec::BareSnappy => {
            let Some(mut blocks) = compressed.strip_prefix(&XERIAL[..8]).and_then(|rest| rest.get(8..)) else {
                return snap::raw::Decoder::new().decompress_vec(compressed).ok();
            };
            while let Some((len, rest)) = blocks.split_at_checked(4) {
                let len = u32::from_be_bytes(len.try_into().ok()?) as usize;
                let block = rest.get(..len)?;
                plain.extend(snap::raw::Decoder::new().decompress_vec(block).ok()?);
                blocks = &rest[len..];
            }
        }
        Codec::Lz4 => {
            let _ = lz4_flex::frame::FrameDecoder::new(compressed).read_to_end(&mut plain);
        }
        Codec::Zstd => {
            let mut decoder = ruzstd::decoding::StreamingDecoder::new(compressed).ok()?;
            let _ = decoder.read_to_end(&mut plain);
        }
        Codec::Unknown(_) => return None,
    }
    Some(plain)
}
