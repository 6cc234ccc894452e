//! Workloads of the log cleaner. A round measures from the change of `cleanup.policy` to the cleaner's checkpoint.

use anyhow::{Result, ensure};
use bytes::Bytes;
use lab_protocol::wire::incremental_alter_configs::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};

use super::{
    connection::{check, retry},
    lookups,
    meter::{self, Round, Sample, Stored},
    produce,
    records::{self, SHIPMENTS, now_ms},
    target::{Target, Topic},
};

const SEGMENT_MS: i64 = 1_800_000;
/// `ConfigResource.Type.TOPIC`.
const TOPIC_RESOURCE: i8 = 2;

pub(super) fn keys(target: &Target, keys: usize) -> Result<Round<'_>> {
    let lines = || lines(keys * 3 / 2, 3, |index| format!("{{\"status\":\"in_transit\",\"scan\":{index:9}}}"));
    Ok(round(target, records::encode(target, &format!("{keys} keys"), "none", 1000, lines)?))
}

pub(super) fn zstd(target: &Target) -> Result<Round<'_>> {
    let lines = || lines(20_000, 10, |index| SHIPMENTS[index % SHIPMENTS.len()].clone());
    Ok(round(target, records::encode(target, "updates", "zstd", 64, lines)?))
}

/// Returns `count` keys and values. One in every `period` is superseded, so the cleaner must rewrite every batch.
fn lines(count: usize, period: usize, value: impl Fn(usize) -> String) -> String {
    let line = |index: usize| {
        let key = if index % period == 1 { index - 1 } else { index };
        format!("shipment-{key:09}\t{}", value(index))
    };
    (0..count).map(line).collect::<Vec<_>>().join("\n")
}

fn round(target: &Target, batches: Vec<Bytes>) -> Round<'_> {
    Box::new(move || {
        target.delete_topics()?;
        let topic = target.create_topic(1, &[("segment.ms", &SEGMENT_MS.to_string())])?;
        produce::fill(target, &topic, &batches, batches.len())?;
        let end_offset = lookups::end_offsets(&mut target.connect()?, &topic, [0])?[0];
        // The cleaner skips the active segment, and this timestamp rolls it.
        produce::fill(target, &topic, &[records::small(now_ms() + SEGMENT_MS + 1000)], 1)?;
        // The broker syncs a rolled segment in the background, which must not count as cleaning.
        for segment in target.segments(&topic)? {
            std::fs::File::open(segment)?.sync_all()?;
        }

        let produced_bytes = target.log_bytes(&topic)?;
        let sample = meter::measure(target, || compact(target, &topic, end_offset))?;
        Ok(Sample { stored: Some(Stored { produced_bytes, log_bytes: target.log_bytes(&topic)? }), ..sample })
    })
}

fn compact(target: &Target, topic: &Topic, end_offset: i64) -> Result<()> {
    let policy = AlterableConfig { name: "cleanup.policy".into(), value: Some("compact".into()), ..Default::default() };
    let resource = AlterConfigsResource {
        resource_type: TOPIC_RESOURCE,
        resource_name: topic.name.clone(),
        configs: vec![policy],
    };
    let request = IncrementalAlterConfigsRequest { resources: vec![resource], validate_only: false };
    for response in target.connect()?.call(&request)?.responses {
        check(response.error_code)?;
    }

    let entry = format!("{} 0 {end_offset}", topic.name);
    retry(|| {
        let checkpoint = std::fs::read_to_string(target.log_dir.join("cleaner-offset-checkpoint")).unwrap_or_default();
        ensure!(checkpoint.lines().any(|line| line == entry), "the cleaner did not reach offset {end_offset}");
        Ok(())
    })
}
