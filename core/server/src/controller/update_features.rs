//! UpdateFeatures (key 57): changes finalized feature levels, all or none (KIP-584; Kafka:
//! `FeatureControlManager.updateFeatures`). A level is finalized only if every broker and controller supports it. Kafka
//! Lab supports only the levels that it implements: see `metadata::features`.

use std::ops::RangeInclusive;

use lab_common::sorted::SortedMap;
use lab_protocol::wire::{
    error::ErrorCode,
    metadata_records::{FeatureLevelRecord, NoOpRecord},
    update_features::{UpdatableFeatureResult, UpdateFeaturesRequest, UpdateFeaturesResponse},
};

use super::{
    api::{Command, Decision, State, top_level_message},
    features,
    write::Batch,
};
use crate::metadata::{
    alter_configs::is_message_too_long,
    configs,
    features::{KAFKA_FEATURES, OLDEST_METADATA_VERSION, supported_by},
    registration::SupportedFeature,
};

/// The `upgrade_type` in an UpdateFeatures request that raises a feature level (Kafka: `FeatureUpdate.UpgradeType`).
const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

/// The lowest `metadata.version` level that Apache Kafka supports (3.3-IV3). Kafka Lab rejects every downgrade below
/// 4.3, so this only selects the error message: a level below it is reported as an unsupported version.
const MINIMUM_METADATA_VERSION: i16 = 7;

/// The range of levels assumed for a feature that a node does not list: only level 0, which means disabled.
const DISABLED: RangeInclusive<i16> = 0..=0;

impl Command for UpdateFeaturesRequest {
    fn decide(&self, version: i16, state: &mut State<'_>) -> Decision<Self::Response> {
        // If a feature is listed twice, the last entry wins.
        let updates: SortedMap<&str, (i16, i8)> = self
            .feature_updates
            .iter()
            .map(|u| (u.feature.as_str(), (u.max_version_level, if version == 0 { UPGRADE } else { u.upgrade_type })))
            .collect();
        let mut batch = Batch::default();
        for (&name, &(level, upgrade_type)) in &updates {
            if let Err(why) = check(name, level, upgrade_type, state) {
                let message =
                    format!("The update failed for all features since the following feature had an error: {why}");
                let message = Some(message);
                return if is_message_too_long(message.as_ref()) {
                    self.reject(ErrorCode::UnknownServerError).into()
                } else {
                    let error_code = ErrorCode::InvalidUpdateVersion.code();
                    UpdateFeaturesResponse { error_code, error_message: message, ..Default::default() }.into()
                };
            }
            // `kraft.version` is not stored in a metadata record.
            if name != configs::KRAFT_VERSION {
                batch.push(FeatureLevelRecord { name: name.into(), feature_level: level });
            } else if level > state.raft.kraft_version() {
                batch.upgrades_kraft_version = true;
                // The response waits for this record, and so for the upgrade before it.
                batch.push(NoOpRecord {});
            }
            if name == configs::ELR_VERSION && level > 0 {
                batch.append(features::elr_safety(state.image, state.config));
            }
        }
        if self.validate_only {
            batch = Batch::default();
        }
        let updated = |feature: &str| UpdatableFeatureResult {
            feature: feature.into(),
            error_code: 0,
            error_message: Some(ErrorCode::None.name().into()),
        };
        let results = self.feature_updates.iter().map(|u| updated(&u.feature)).collect();
        Decision { batch, response: UpdateFeaturesResponse { error_message: None, results, ..Default::default() } }
    }

    fn reject(&self, error: ErrorCode) -> UpdateFeaturesResponse {
        UpdateFeaturesResponse {
            error_code: error.code(),
            error_message: top_level_message(error),
            ..Default::default()
        }
    }
}

/// Checks that the feature `name` may be changed to `level` with the given `upgrade_type`. The checks and error
/// messages follow Kafka's, because clients show the messages to users.
fn check(name: &str, level: i16, upgrade_type: i8, state: &State<'_>) -> Result<(), String> {
    let invalid = |why: &str| Err(format!("Invalid update version {level} for feature {name}. {why}"));
    if !(UPGRADE..=UNSAFE_DOWNGRADE).contains(&upgrade_type) {
        return invalid("The controller does not support the given upgrade type.");
    }
    if level < 0 {
        return invalid("A feature version cannot be less than 0.");
    }
    // Kafka knows older metadata versions than Kafka Lab supports, and rejects a downgrade to any of them below.
    let is_not_newer = (MINIMUM_METADATA_VERSION..=state.image.feature_level(name)).contains(&level);
    if !(name == configs::METADATA_VERSION && is_not_newer)
        && let Some(why) = not_supported(name, level, state)
    {
        return invalid(&why);
    }
    let is_kraft_version = name == configs::KRAFT_VERSION;
    let current = if is_kraft_version { state.raft.kraft_version() } else { state.image.feature_level(name) };
    if level < current && upgrade_type == UPGRADE {
        return invalid(
            "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe \
             downgrade.",
        );
    }
    if level > current && upgrade_type != UPGRADE {
        return invalid("Can't downgrade to a newer version.");
    }
    if name == configs::METADATA_VERSION && level < current && changes_metadata(level, current) {
        let why = match upgrade_type {
            SAFE_DOWNGRADE => {
                "Refusing to perform the requested downgrade because it might delete metadata information."
            }
            _ => "Unsafe metadata downgrade is not supported in this version.",
        };
        return Err(format!("Unsupported metadata.version downgrade from {current} to {level}. {why}"));
    }
    if is_kraft_version && level < current {
        return invalid("Can't downgrade the version of this feature.");
    }
    if is_kraft_version && level > current && state.raft.upgraded_voters().is_none() {
        return Err(format!(
            "Invalid upgrade of {name} to KRAFT_VERSION_{level} because not all of the voters support it"
        ));
    }
    if !KAFKA_FEATURES.contains(&name) {
        return invalid(&format!("Feature {name} not found."));
    }
    Ok(())
}

/// Whether a metadata version above `level`, up to `current`, changed the metadata records, which rules out a downgrade
/// (`MetadataVersion.checkIfMetadataChanged`). Of those that Kafka Lab supports, only 4.4-IV0 did not.
fn changes_metadata(level: i16, current: i16) -> bool {
    (level, current) != (OLDEST_METADATA_VERSION, OLDEST_METADATA_VERSION + 1)
}

/// Checks whether every controller and broker supports `level` of the feature `name`. Returns `None` if all do, or else
/// an error message that names one node that does not (Kafka: `FeatureControlManager.reasonNotSupported`).
fn not_supported(name: &str, level: i16, state: &State<'_>) -> Option<String> {
    let rejected = |who: String, range: RangeInclusive<i16>| {
        if range.contains(&level) {
            None
        } else if range == DISABLED {
            Some(format!("{who} does not support this feature."))
        } else {
            Some(format!("{who} only supports versions {}-{}", range.start(), range.end()))
        }
    };
    let of =
        |features: &[SupportedFeature]| features.iter().find(|f| f.name == name).map_or(DISABLED, |f| f.min..=f.max);
    let local = supported_by(state.config).find(|(n, ..)| *n == name).map_or(DISABLED, |(_, min, max)| min..=max);
    rejected(format!("Local controller {}", state.config.node_id), local)
        .or_else(|| state.image.brokers().find_map(|b| rejected(format!("Broker {}", b.id), of(&b.features))))
        .or_else(|| {
            let others = state.image.controllers().filter(|c| c.id != state.config.node_id);
            others.into_iter().find_map(|c| rejected(format!("Controller {}", c.id), of(&c.features)))
        })
        .or_else(|| {
            // A controller of an earlier release of Kafka Lab never registers.
            let is_known = |id| id == state.config.node_id || state.image.controllers().any(|c| c.id == id);
            let mut voters = state.raft.voters().iter().map(|voter| voter.key.id);
            let unknown = voters.find(|id| state.config.registers_controller && !is_known(*id))?;
            Some(format!("controller {unknown} has not registered, and may not support this feature"))
        })
}
