//! The record batches of the workloads.

use std::{
    collections::BTreeMap,
    sync::{LazyLock, Mutex},
    time::UNIX_EPOCH,
};

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use fastrand::Rng;
use lab_protocol::wire::batch::{self, BatchBuilder, Codec, HEADER_LEN};
use serde_json::json;
use xshell::{Shell, cmd};

use super::target::Target;

/// Shipments with their tracking events, as JSON of about 1 KB. They mix repeated names with random identifiers.
pub(super) static SHIPMENTS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let mut rng = Rng::with_seed(1);
    let places: Vec<String> = (0..300).map(|_| (0..rng.usize(5..12)).map(|_| rng.lowercase()).collect()).collect();
    (0..2048).map(|_| shipment(&mut rng, &places)).collect()
});

fn shipment(rng: &mut Rng, places: &[String]) -> String {
    let event = |_| {
        json!({
            "type": rng.choice(["collected", "sorted", "in_transit", "held_at_customs", "delivered"]),
            "time_ms": 1_750_000_000_000 + rng.u64(..86_400_000),
            "depot": rng.choice(places),
            "scanner": format!("handheld-{}", rng.u16(..500)),
            "is_late": rng.bool(),
        })
    };
    let events: Vec<_> = (0..8).map(event).collect();
    let shipment = json!({
        "shipment_id": format!("{:032x}", rng.u128(..)),
        "account": rng.u32(..),
        "weight_grams": rng.u16(..),
        "destination": {"city": rng.choice(places), "road": rng.choice(places), "number": rng.u8(..)},
        "events": events,
    });
    shipment.to_string()
}

/// Returns [`SHIPMENTS`] in batches of `per_batch` records.
pub(super) fn json(target: &Target, codec: &str, per_batch: usize) -> Result<Vec<Bytes>> {
    encode(target, "json", codec, per_batch, || SHIPMENTS.join("\n"))
}

/// Returns the batches in which kcat produces `lines`, each a value or a key, a tab and a value.
///
/// The codecs are thus those of a real client. The batches are cached under `name`, so that both systems receive the
/// same bytes.
pub(super) fn encode(
    target: &Target,
    name: &str,
    codec: &str,
    per_batch: usize,
    lines: impl FnOnce() -> String,
) -> Result<Vec<Bytes>> {
    static CACHE: Mutex<BTreeMap<String, Vec<Bytes>>> = Mutex::new(BTreeMap::new());
    let mut cache = CACHE.lock().expect("no panic");
    let key = format!("{name} {codec} {per_batch}");
    if let Some(batches) = cache.get(&key) {
        return Ok(batches.clone());
    }

    let topic = target.create_topic(1, &[])?;
    let sh = Shell::new()?;
    let kcat = cmd!(sh, "kcat -P -p 0 -z {codec} -X linger.ms=1000 -X message.timeout.ms=60000");
    let kcat = kcat.args(["-b", &target.brokers[0], "-t", &topic.name, "-K", "\t"]);
    kcat.args(["-X", &format!("batch.num.messages={per_batch}")]).stdin(lines() + "\n").quiet().run()?;

    let log = std::fs::read(target.segments(&topic)?.first().context("kcat's topic has no segment")?)?;
    let mut batches = Vec::new();
    for batch in batch::batches(&log.into()) {
        let batch = batch?;
        ensure!(batch.header.codec()?.name() == codec, "kcat did not compress a batch with {codec}");
        // A producer's base offset is 0. The checksum does not cover it.
        batches.push([&[0; 8], &batch.bytes[8..]].concat().into());
    }
    cache.insert(key, batches.clone());
    Ok(batches)
}

/// Returns a batch of `count` [`SHIPMENTS`], compressed by the `zstd` command with `option`. kcat cannot set the window.
pub(super) fn zstd(count: usize, option: &str) -> Result<Bytes> {
    let timestamp = now_ms();
    let mut builder = BatchBuilder::new();
    for shipment in &SHIPMENTS[..count] {
        builder.push(timestamp, None, Some(shipment.as_bytes()), &[]);
    }

    let plain = builder.clone().build().slice(HEADER_LEN..);
    let sh = Shell::new()?;
    let output = cmd!(sh, "zstd -c {option}").stdin(plain).output().context("this workload needs the zstd command")?;
    let (header, records) = builder.codec(Codec::Zstd).compress_with(|_| output.stdout);
    Ok([&header.encode()[..], &records].concat().into())
}

/// Returns a batch with one value of 100 bytes.
pub(super) fn small(timestamp: i64) -> Bytes {
    single(BatchBuilder::new(), timestamp, &[b'v'; 100])
}

pub(super) fn single(mut builder: BatchBuilder, timestamp: i64, value: &[u8]) -> Bytes {
    builder.push(timestamp, Some(b"key"), Some(value), &[]);
    builder.build()
}

pub(super) fn now_ms() -> i64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as i64
}
