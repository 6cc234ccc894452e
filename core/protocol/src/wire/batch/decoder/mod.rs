//! Decompression that accepts exactly what Kafka's Java readers accept.
//!
//! Each codec is a [`Read`] over the compressed bytes that fails in the same call in which Java's stream throws. This
//! matters because a broker reads records from the stream one by one, and the client's error code depends on whether a
//! record or the stream fails first. No codec buffers more than one block or window of output.
//!
//! `Ok(0)` corresponds to a Java stream returning -1 (or 0, as `Lz4BlockInputStream` does for an empty block).
//! [`ErrorKind::UnexpectedEof`] corresponds to a `BufferUnderflowException`, which Java treats as a corrupt record.

mod gzip;
mod lz4;
mod snappy;
mod zstd;

use std::io::{self, Error, ErrorKind, Read};

use bytes::Bytes;

pub(super) use self::{
    lz4::{MAGIC as LZ4_MAGIC, NOT_COMPRESSED as LZ4_NOT_COMPRESSED},
    snappy::XERIAL_MAGIC,
};
use super::{BatchError, Codec, Codecs};

/// A reader that decompresses the records of one batch.
pub(super) enum Decoder<'a> {
    None(&'a [u8]),
    Gzip(Box<gzip::GzipDecoder<'a>>),
    Snappy(snappy::SnappyDecoder<'a>),
    Lz4(lz4::Lz4Decoder<'a>),
    Zstd(zstd::ZstdDecoder<'a>),
    /// It owns its input. If it borrowed, callers could no longer move the batch before they drop a `RecordStream`.
    NativeZstd(Box<dyn Read + Send + Sync>),
}

impl<'a> Decoder<'a> {
    /// Creates a decompressor for `compressed`, a batch's records compressed with `codec`. Fails if the start of the data,
    /// such as the gzip header, is invalid. Other errors appear only on reading, as with Kafka's
    /// `Compression.wrapForInput`.
    pub(super) fn new(codec: Codec, compressed: &'a [u8], codecs: Codecs) -> Result<Self, BatchError> {
        let decoder = match codec {
            Codec::None => Ok(Self::None(compressed)),
            Codec::Gzip => gzip::GzipDecoder::new(compressed).map(|d| Self::Gzip(Box::new(d))),
            Codec::Snappy => snappy::SnappyDecoder::new(compressed, codecs).map(Self::Snappy),
            Codec::Lz4 => lz4::Lz4Decoder::new(compressed, codecs).map(Self::Lz4),
            Codec::Zstd => Ok(match codecs.native {
                Some(native) => Self::NativeZstd(native.read_zstd(Bytes::copy_from_slice(compressed))),
                None => Self::Zstd(zstd::ZstdDecoder::new(compressed)),
            }),
        };
        decoder.map_err(|error| failed(codec, &error))
    }

    /// Returns the size in bytes of the buffer through which Kafka's Java code reads decompressed data for `codec`
    /// (`decompressionOutputSize`).
    pub(super) fn chunk_bytes(codec: Codec) -> usize {
        if matches!(codec, Codec::Gzip | Codec::Zstd) { 16 << 10 } else { 2 << 10 }
    }
}

impl Read for Decoder<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        match self {
            Self::None(rest) => rest.read(buf),
            Self::Gzip(decoder) => decoder.read(buf),
            Self::Snappy(decoder) => decoder.read(buf),
            Self::Lz4(decoder) => decoder.read(buf),
            Self::Zstd(decoder) => decoder.read(buf),
            Self::NativeZstd(decoder) => decoder.read(buf),
        }
    }
}

pub(super) fn failed(codec: Codec, why: &Error) -> BatchError {
    BatchError::Decompress { codec: codec.name(), why: why.to_string() }
}

/// Creates the error for data that is invalid for the codec.
fn invalid(why: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Error {
    Error::new(ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_all(codec: Codec, compressed: &[u8]) -> Result<Vec<u8>, BatchError> {
        let mut out = Vec::new();
        Decoder::new(codec, compressed, Codecs::PORTABLE)?
            .read_to_end(&mut out)
            .map_err(|error| failed(codec, &error))?;
        Ok(out)
    }

    const TEXT: &[u8] = b"what one member, stream or frame holds; what one member, stream or frame holds";

    #[test]
    fn what_follows_a_whole_stream_is_read_as_java_does() {
        let twice = TEXT.repeat(2);
        for (codec, continues) in [(Codec::Gzip, true), (Codec::Snappy, true), (Codec::Zstd, true), (Codec::Lz4, false)]
        {
            let compressed = codec.compress(TEXT);
            let expected = if continues { &twice[..] } else { TEXT };
            assert_eq!(read_all(codec, &compressed.repeat(2)).unwrap(), expected, "{codec:?}");
            let rubbish = [&compressed[..], b"rubbish behind, which is no header of anything"].concat();
            let tolerated = matches!(codec, Codec::Gzip | Codec::Lz4);
            assert_eq!(read_all(codec, &rubbish).is_ok(), tolerated, "{codec:?} with rubbish behind");
        }
    }

    #[test]
    fn skippable_zstd_frames_are_skipped() {
        let skip = [&0x184D_2A5C_u32.to_le_bytes()[..], &4_u32.to_le_bytes(), b"skip"].concat();
        let compressed = Codec::Zstd.compress(TEXT);
        for frames in [
            [&skip[..], &compressed].concat(),
            [&compressed[..], &skip].concat(),
            [&skip[..], &skip, &compressed].concat(),
        ] {
            assert_eq!(read_all(Codec::Zstd, &frames).unwrap(), TEXT);
        }
    }

    #[test]
    fn a_first_stream_cut_short_is_an_error_wherever_it_is_cut() {
        for codec in [Codec::Gzip, Codec::Lz4, Codec::Zstd] {
            let compressed = codec.compress(TEXT);
            for end in 1..compressed.len() {
                assert!(read_all(codec, &compressed[..end]).is_err(), "{codec:?} cut at {end} of {}", compressed.len());
            }
        }
    }
}
