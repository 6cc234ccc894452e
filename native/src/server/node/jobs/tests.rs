//! Compares the native codecs with the portable ones, and tests which jobs run in place.

use fastrand::Rng;
use lab_common::id::NodeId;
use lab_protocol::wire::batch::{BatchBuilder, BatchError, Compression, HEADER_LEN};
use lab_storage::log::{AppendError, LogConfig};
use zstd_safe::{CCtx, CParameter, InBuffer, OutBuffer};

use super::*;

const LIMIT: usize = 1 << 20;

fn rules() -> RecordRules {
    RecordRules::new(&LogConfig::default(), 0)
}

/// Returns records with both repeated text and skewed random bytes, so that they need matches and Huffman codes.
fn records(rng: &mut Rng, count: usize) -> BatchBuilder {
    let alphabet = [3, 12, 60, 255][rng.usize(..4)];
    let mut builder = BatchBuilder::new();
    for _ in 0..count {
        let mut value = format!("customer={},status=shipped,token=", rng.u16(..)).into_bytes();
        value.extend((0..rng.usize(..80)).map(|_| rng.u8(..alphabet) & rng.u8(..alphabet)));
        builder.push(0, None, Some(&value), &[]);
    }
    builder
}

fn batch(builder: BatchBuilder, compressed: &[u8]) -> Bytes {
    let (header, records) = builder.compress_with(|_| compressed.to_vec());
    [&header.encode()[..], &records].concat().into()
}

/// Compresses as a streaming client does: in several blocks, and without the content's size.
fn streamed_zstd(rng: &mut Rng, plain: &[u8]) -> Vec<u8> {
    let mut encoder = CCtx::create();
    encoder.set_parameter(CParameter::ChecksumFlag(rng.u8(..4) == 0)).unwrap();
    let mut frame = Vec::with_capacity(2 * plain.len() + 100);
    let mut output = OutBuffer::around(&mut frame);
    for chunk in plain.chunks(rng.usize(300..3000)) {
        encoder.compress_stream(&mut output, &mut InBuffer::around(chunk)).unwrap();
        encoder.flush_stream(&mut output).unwrap();
    }
    encoder.end_stream(&mut output).unwrap();
    frame
}

fn mutated(rng: &mut Rng, valid: &[u8]) -> Bytes {
    let mut bytes = valid.to_vec();
    // The headers and tables are at the start.
    let end = [16, 80, usize::MAX, usize::MAX][rng.usize(..4)].min(bytes.len());
    let at = rng.usize(..end);
    match rng.u8(..12) {
        0 => bytes.truncate(at),
        1 => bytes.extend_from_slice(&valid[..at]),
        2 => bytes.extend_from_slice(valid),
        3 => bytes[at..end.min(at + 2)].fill(0),
        4..7 => bytes[at] = rng.u8(..),
        _ => bytes[at] ^= 1 << rng.u8(..8),
    }
    bytes.into()
}

/// `LAB_CODEC_SEEDS` lengthens the search, which is advisable after updating a codec.
#[test]
fn native_and_portable_decoders_agree_on_valid_and_mutated_frames() {
    for seed in 0..std::env::var("LAB_CODEC_SEEDS").map_or(60, |seeds| seeds.parse().unwrap()) {
        let mut rng = Rng::with_seed(seed);
        let count = [1, 4, 15, 60][rng.usize(..4)];
        let builder = records(&mut rng, count);
        let plain = builder.clone().build().slice(HEADER_LEN..);
        let codec = if seed % 4 == 0 { Codec::Lz4 } else { Codec::Zstd };
        let valid = Bytes::from(match rng.u8(..5) {
            0 => codec.compress(&plain),
            1 | 2 if codec == Codec::Zstd => streamed_zstd(&mut rng, &plain),
            _ => NATIVE.compress(Compression { codec, level: rng.i32(1..18) }, &plain),
        });
        for codecs in [Codecs::PORTABLE, NATIVE] {
            assert_eq!(codecs.decompress(codec, &valid, plain.len()), Ok(plain.clone()), "seed {seed}");
            let limit = plain.len() - 1;
            assert_eq!(codecs.decompress(codec, &valid, limit), Err(BatchError::TooLarge { limit }));
        }

        for _ in 0..100 {
            let frame = mutated(&mut rng, &valid);
            let native = NATIVE.decompress(codec, &frame, LIMIT);
            let portable = codec.decompress(&frame, LIMIT);
            let batches = vec![(batch(builder.clone().codec(codec), &frame), rules())];
            let in_place = validate_small(&batches);
            let job = Job::ValidateBatches { batches };
            let simulated = job.run();
            let result = run_job(job);
            assert!(in_place.is_none_or(|in_place| in_place == result), "seed {seed}");

            // The zstd decoders may disagree on whether a corrupt block is valid, but not on what a valid one holds.
            if codec == Codec::Lz4 || (native.is_ok() && portable.is_ok()) {
                assert_eq!(native, portable, "seed {seed}");
                assert_eq!(result, simulated, "seed {seed}");
            }
        }
    }
}

#[test]
fn the_zstd_decoders_agree_on_the_framing() {
    let plain = records(&mut Rng::with_seed(1), 10).build();
    let frame = streamed_zstd(&mut Rng::with_seed(1), &plain);
    let skippable = [0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 0];
    let mut streams = vec![[&frame[..], b"rubbish"].concat()];
    for whole in [frame.repeat(2), [&skippable[..], &frame, &skippable].concat()] {
        streams.extend((0..=whole.len()).map(|end| whole[..end].to_vec()));
    }
    for window_log in [10, 27, 28] {
        streams.push([&frame[..5], &[(window_log - 10) << 3], &frame[6..]].concat());
    }
    for size in [128_u32 << 10, (128 << 10) + 1] {
        // The content's size, one run of that size, and an empty last block.
        let run = (size << 3 | 2).to_le_bytes();
        streams.push([&frame[..4], &[0xa0], &size.to_le_bytes(), &run, &[1, 0, 0]].concat());
    }

    for (index, stream) in streams.into_iter().map(Bytes::from).enumerate() {
        let native = NATIVE.decompress(Codec::Zstd, &stream, LIMIT);
        assert!(native.ok() == Codec::Zstd.decompress(&stream, LIMIT).ok(), "stream {index}");
    }
}

#[test]
fn libzstd_reads_a_frame_that_is_larger_than_its_window() {
    let plain = records(&mut Rng::with_seed(1), 10_000).build();
    for parameter in [CParameter::WindowLog(16), CParameter::CompressionLevel(1)] {
        let mut encoder = CCtx::create();
        encoder.set_parameter(parameter).unwrap();
        encoder.set_parameter(CParameter::ChecksumFlag(true)).unwrap();
        let mut frame = Vec::with_capacity(plain.len());
        encoder.compress2(&mut frame, &plain).unwrap();
        assert!(NATIVE.decompress(Codec::Zstd, &frame.clone().into(), LIMIT).unwrap() == plain);

        // The message shows which decoder has read the frame to its end.
        *frame.last_mut().unwrap() ^= 1;
        let error = NATIVE.decompress(Codec::Zstd, &frame.into(), LIMIT).unwrap_err();
        assert_eq!(error, BatchError::Decompress { codec: "zstd", why: "Restored data doesn't match checksum".into() });
    }
}

#[test]
fn a_match_beyond_the_window_is_rejected_also_after_a_frame_with_a_larger_window() {
    let plain = records(&mut Rng::with_seed(1), 5000).build().repeat(2);
    let valid = Bytes::from(streamed_zstd(&mut Rng::with_seed(1), &plain));
    let narrowed = Bytes::from([&valid[..5], &[(14 - 10) << 3], &valid[6..]].concat());
    let after_empty = Bytes::from([&NATIVE.compress(Codec::Zstd.into(), &[])[..], &narrowed].concat());
    let single_segment = NATIVE.compress(Codec::Zstd.into(), &plain).into();

    for (first, second) in [(&valid, &narrowed), (&single_segment, &after_empty)] {
        assert!(NATIVE.decompress(Codec::Zstd, first, LIMIT).unwrap() == plain);
        assert!(matches!(NATIVE.decompress(Codec::Zstd, second, LIMIT), Err(BatchError::Decompress { .. })));
    }
}

#[test]
fn only_small_batches_are_validated_in_place() {
    for codec in [Codec::Gzip, Codec::Snappy, Codec::Lz4, Codec::Zstd] {
        let zeros = |len| {
            let mut builder = BatchBuilder::new().codec(codec);
            builder.push(0, None, Some(&vec![0; len]), &[]);
            builder.build()
        };
        let recompressing = RecordRules { compression: Some(Codec::None.into()), ..rules() };
        for (batches, is_small) in [
            (vec![(zeros(10_000), rules())], true),
            (vec![(zeros(10_000), rules()); 14], false),
            (vec![(zeros(140_000), rules())], false),
            (vec![(zeros(10), recompressing)], false),
        ] {
            let job = Job::ValidateBatches { batches };
            let mut out = Outbox::new(NodeId(1), 0, false);
            let done = Input::JobDone { result: job.run(), token: out.job(job) };
            out.push(Output::Listen);
            assert_eq!(finish_small_job(&mut out), is_small.then_some(done), "{codec:?}");
            assert_eq!(out.written().len(), if is_small { 1 } else { 2 });
        }

        // Only gzip and zstd are streams. The others must fail before they have decompressed the first block.
        let error =
            validate_with(&zeros(60_000), &rules(), Codecs { budget_bytes: Some(20_000), ..NATIVE }).unwrap_err();
        assert_eq!(error == AppendError::UnpacksTooLarge { limit: 20_000 }, matches!(codec, Codec::Gzip | Codec::Zstd));
    }
}
