//! Fuzzes metadata snapshots: they are decoded, and their records are applied to an image.

use bytes::Bytes;
use fastrand::Rng;
use lab_protocol::wire::metadata_records;
use lab_server::{
    metadata::{image::MetadataImage, record::MetadataRecord},
    raft::snapshot,
};

use super::{BLOCK, assert_memory_bounded, mutate::mutate, random, requests};

pub(super) fn blocks() -> Box<dyn FnMut(u64)> {
    let palette = requests::palette();
    Box::new(move |seed| {
        let mut rng = Rng::with_seed(seed);
        for _ in 0..BLOCK {
            let records: Vec<Bytes> = (0..rng.usize(..8)).map(|_| record(&mut rng, &palette)).collect();
            let mut file = snapshot::encode(rng.i32(0..5), rng.i64(..), &records).to_vec();
            // A corrupt file fails its checksum, so corrupting the records instead reaches more code.
            if rng.u8(..4) == 0 {
                mutate(&mut rng, &mut file);
            }
            let file = Bytes::from(file);
            assert_memory_bounded(file.len(), 64 << 10, 256, "a snapshot", || load(&file));
        }
    })
}

fn load(file: &Bytes) {
    let Ok(records) = snapshot::decode(file) else { return };
    let mut image = MetadataImage::default();
    for (offset, record) in records.iter().enumerate() {
        let Ok(record) = MetadataRecord::decode(record) else { continue };
        if image.apply(&record, offset as i64).is_ok() {
            // Compare the bytes, because a record may contain NaN, which is not equal to itself.
            let again = MetadataRecord::decode(&record.encode()).expect("what is written can be read");
            assert_eq!(again.encode(), record.encode(), "{record:?}");
        }
    }
    drop(image.to_records());
}

/// Generates a random encoded KRaft metadata record: the frame version, record type and record version, followed by the
/// fields. One record in three is then corrupted.
fn record(rng: &mut Rng, palette: &random::Palette) -> Bytes {
    let schemas = metadata_records::SCHEMAS;
    let schema = schemas[rng.usize(..schemas.len())];
    let version = rng.i16(schema.versions.from..=schema.versions.to);
    let mut bytes = vec![1, schema.api_key.unwrap_or_default() as u8, version as u8];
    let size = rng.usize(1..4);
    bytes.extend(random::message_of(rng, schema, version, size, palette));
    if rng.u8(..3) == 0 {
        mutate(rng, &mut bytes);
    }
    bytes.into()
}
