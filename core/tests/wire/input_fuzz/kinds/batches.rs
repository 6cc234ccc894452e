//! Fuzzes valid and corrupt record batches in every codec: they are parsed, decompressed, read, annotated and produced
//! to a broker.

use bytes::Bytes;
use fastrand::Rng;
use lab_common::id::NodeId;
use lab_protocol::wire::{
    annotate,
    batch::{self, BatchBuilder, Codec},
    frame,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};
use lab_sim::sim::ExternalResponse;

use super::{BLOCK, assert_memory_bounded, mutate::mutate, requests};

const HEADER_LEN: usize = 61;
/// The maximum size in bytes to which a fuzzed batch may be decompressed.
const LIMIT: usize = 1 << 20;

pub(super) fn blocks() -> Box<dyn FnMut(u64)> {
    let world = requests::running();
    Box::new(move |seed| {
        let mut rng = Rng::with_seed(seed);
        let mut world = world.clone();
        for _ in 0..BLOCK {
            let bytes = hostile(&mut rng);
            // A zstd frame declares the size of its tables and window, up to the decoder's own limit.
            assert_memory_bounded(bytes.len(), 16 * LIMIT, 64, "reading a batch", || read(&bytes));
            assert_memory_bounded(bytes.len(), 16 * LIMIT, 128, "annotating a batch", || {
                drop(annotate::annotate_batches(&bytes, true));
            });
            let produce = produce(bytes.clone());
            assert_memory_bounded(bytes.len(), 64 << 20, 256, "producing a batch", || {
                assert_ne!(world.request(NodeId(1), produce, 20), ExternalResponse::Refused, "the broker has ended");
            });
        }
    })
}

fn read(bytes: &Bytes) {
    for batch in batch::batches(bytes) {
        let Ok(batch) = batch else { break };
        let _ = batch.check_crc();
        for record in batch.records_within(LIMIT) {
            if record.is_err() {
                break;
            }
        }
        for codec in Codec::ALL {
            let _ = codec.decompress(&batch.bytes.slice(HEADER_LEN.min(batch.bytes.len())..), LIMIT);
        }
    }
}

/// Generates a small record batch in a random codec. Its records may be corrupted before or after compression, and its
/// header may be corrupted too. The checksum is usually recomputed, so that the corruption gets past the checksum
/// check.
fn hostile(rng: &mut Rng) -> Bytes {
    let codec = Codec::ALL[rng.usize(..Codec::ALL.len())];
    let mut builder = BatchBuilder::new();
    if rng.u8(..3) == 0 {
        builder = builder.producer(rng.i64(-1..3), rng.i16(-1..2), rng.i32(-1..5));
    }
    let long = [b'x'; 200];
    for _ in 0..rng.u8(1..5) {
        let value = if rng.bool() { &long[..] } else { b"v" };
        builder.push(rng.i64(0..1000), Some(b"key"), Some(value), &[("h", Some(b"1"))]);
    }
    let plain = builder.build();
    let (mut header, mut records) = (plain[..HEADER_LEN].to_vec(), plain[HEADER_LEN..].to_vec());
    if rng.u8(..3) == 0 {
        mutate(rng, &mut records);
    }
    let mut compressed = codec.compress(&records);
    if rng.u8(..2) == 0 {
        mutate(rng, &mut compressed);
    }
    header[22] = codec as u8;
    if rng.u8(..3) == 0 {
        let at = rng.usize(21..HEADER_LEN);
        header[at] = rng.u8(..);
    }
    header[8..12].copy_from_slice(&((HEADER_LEN - 12 + compressed.len()) as i32).to_be_bytes());
    let mut all = [header, compressed].concat();
    if rng.u8(..4) > 0 {
        let crc = crc32c::crc32c(&all[21..]);
        all[17..21].copy_from_slice(&crc.to_be_bytes());
    }
    if rng.u8(..8) == 0 {
        mutate(rng, &mut all);
    }
    all.into()
}

fn produce(batch: Bytes) -> Bytes {
    let data = TopicProduceData {
        name: "orders".into(),
        partition_data: vec![PartitionProduceData { index: 0, records: batch.into() }],
        ..Default::default()
    };
    let request = ProduceRequest { acks: 1, timeout_ms: 100, topic_data: vec![data], ..Default::default() };
    Records::Parts(frame::request_parts(9, 1, "input-fuzz", &request)).bytes()
}
