//! Feature levels (KIP-584): checks that a broker supports the finalized levels, and sets the initial levels of a new
//! cluster.

use std::ops::RangeInclusive;

use lab_protocol::{
    config::NodeConfig,
    wire::{
        error::ErrorCode,
        metadata_records::{BeginTransactionRecord, ConfigRecord, EndTransactionRecord},
    },
};

use super::write::Batch;
use crate::metadata::{
    configs,
    image::{ConfigResource, MetadataImage, ResourceType},
    record::MetadataRecord,
};

/// Fails with UNSUPPORTED_VERSION unless a node supports the finalized level of every feature (Kafka:
/// `ClusterControlManager.processRegistrationFeature`). `supported` returns the node's range of levels for a feature,
/// or `None` if it supports only level 0 (disabled).
pub(super) fn check_supported(
    image: &MetadataImage,
    supported: impl Fn(&str) -> Option<RangeInclusive<i16>>,
) -> Result<(), ErrorCode> {
    let fits = |(name, level): (&str, i16)| level == 0 || supported(name).is_some_and(|range| range.contains(&level));
    if image.features().all(fits) { Ok(()) } else { Err(ErrorCode::UnsupportedVersion) }
}

/// Returns the config records to write when eligible leader replicas (ELR) are enabled. ELR is safe only if all brokers
/// use the same `min.insync.replicas`. The records therefore delete each broker's own value, and set a cluster-wide
/// value if there is none (Kafka: `ConfigurationControlManager.maybeGenerateElrSafetyRecords`).
pub(super) fn elr_safety(image: &MetadataImage, config: &NodeConfig) -> Batch {
    let mut batch = Batch::default();
    let record = |resource_name: String, value: Option<String>| ConfigRecord {
        resource_type: ResourceType::Broker as i8,
        resource_name,
        name: configs::MIN_INSYNC_REPLICAS.into(),
        value,
    };
    if image.config(&ConfigResource::cluster(), configs::MIN_INSYNC_REPLICAS).is_none() {
        batch.push(record(String::new(), Some(config.min_insync_replicas.to_string())));
    }
    for broker in image.brokers() {
        if image.config(&ConfigResource::broker(broker.id), configs::MIN_INSYNC_REPLICAS).is_some() {
            batch.push(record(broker.id.to_string(), None));
        }
    }
    batch
}

/// Returns the records that initialize a new cluster's metadata log, or an empty batch if `image` is already
/// initialized (Kafka: `ActivationRecordsGenerator`).
///
/// The batch holds the bootstrap `records`, wrapped in one metadata transaction. If those records enable eligible
/// leader replicas, the batch also sets a cluster-wide `min.insync.replicas`, which that feature requires.
pub(super) fn bootstrap(image: &MetadataImage, records: &[MetadataRecord], config: &NodeConfig) -> Batch {
    let mut batch = Batch::default();
    if image.feature_level(configs::METADATA_VERSION) > 0 {
        return batch;
    }
    batch.push(BeginTransactionRecord { name: Some("Bootstrap records".into()) });
    for record in records {
        batch.push(record.clone());
    }
    let elr = |r: &MetadataRecord| matches!(r, MetadataRecord::FeatureLevel(f) if f.name == configs::ELR_VERSION);
    if records.iter().any(elr) {
        batch.append(elr_safety(image, config));
    }
    batch.push(EndTransactionRecord {});
    batch
}
