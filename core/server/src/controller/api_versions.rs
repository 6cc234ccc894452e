//! ApiVersions (key 18) on the controller's listener (KIP-511, KIP-584; Kafka: `ControllerApis`).

use lab_protocol::wire::{
    api::ApiKey,
    api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse, FinalizedFeatureKey, SupportedFeatureKey},
    error::ErrorCode,
};
use lab_protocol::{config::NodeConfig, release::Release};
use lab_runtime::machine::Listener;

use crate::metadata::{
    configs::KRAFT_VERSION,
    features::{SUPPORTED, supported_by},
    image::MetadataImage,
};

/// Builds the ApiVersions response for a broker or controller `listener`: its API versions, and the supported and
/// finalized features. The request's `version` must be a supported one. The response is INVALID_REQUEST if the client
/// software name or version is invalid, or if the request has only one of a cluster ID and a node ID (KIP-1242).
pub(crate) fn describe(
    image: &MetadataImage,
    version: i16,
    request: &ApiVersionsRequest,
    listener: Listener,
) -> ApiVersionsResponse {
    let has_software = is_valid(&request.client_software_name) && is_valid(&request.client_software_version);
    if (version >= 3 && !has_software) || request.cluster_id.is_some() != (request.node_id != -1) {
        return ApiVersionsResponse { error_code: ErrorCode::InvalidRequest.code(), ..Default::default() };
    }
    let supported = |(name, min_version, max_version): &(&str, i16, i16)| SupportedFeatureKey {
        name: (*name).into(),
        min_version: *min_version,
        max_version: *max_version,
    };
    let finalized = |(name, level): (&str, i16)| FinalizedFeatureKey {
        name: name.into(),
        max_version_level: level,
        min_version_level: level,
    };
    ApiVersionsResponse {
        api_keys: ApiKey::all_advertised(listener)
            .map(|(key, versions)| ApiVersion {
                api_key: key.code(),
                min_version: *versions.start(),
                max_version: *versions.end(),
            })
            .collect(),
        // Clients before version 4 cannot read a lowest level of 0 (KIP-1022).
        supported_features: SUPPORTED.iter().filter(|(_, min, _)| version >= 4 || *min > 0).map(supported).collect(),
        finalized_features_epoch: image.features_epoch(),
        finalized_features: image.features().map(finalized).collect(),
        ..Default::default()
    }
}

/// Completes `response` with the APIs and feature levels that the node with this `config` supports, and with the
/// finalized `level` of `kraft.version`, which the quorum stores instead of the metadata image (KIP-853).
pub(crate) fn adapt_to_node(response: &mut ApiVersionsResponse, config: &NodeConfig, level: i16) {
    limit_to_release(response, config.release);
    for (name, _, max) in supported_by(config) {
        let listed = response.supported_features.iter_mut().filter(|feature| feature.name == name);
        listed.for_each(|feature| feature.max_version = max);
    }
    if level > 0 && response.error_code == ErrorCode::None.code() {
        let name = KRAFT_VERSION.into();
        response.finalized_features.push(FinalizedFeatureKey {
            name,
            max_version_level: level,
            min_version_level: level,
        });
    }
}

/// Removes the APIs and versions that are newer than `release` from `response`.
pub(crate) fn limit_to_release(response: &mut ApiVersionsResponse, release: Release) {
    response.api_keys.retain_mut(|key| {
        key.max_version =
            key.max_version.min(ApiKey::from_code(key.api_key).map_or(-1, |api| release.max_version(api)));
        key.max_version >= key.min_version
    });
}

/// Builds the UNSUPPORTED_VERSION response to an ApiVersions request whose version this node does not support. The
/// response must be sent as version 0, and lists only the supported versions of ApiVersions itself (KIP-511).
pub(crate) fn unsupported() -> ApiVersionsResponse {
    let versions = ApiKey::ApiVersions.versions().expect("ApiVersions is supported");
    ApiVersionsResponse {
        error_code: ErrorCode::UnsupportedVersion.code(),
        api_keys: vec![ApiVersion {
            api_key: ApiKey::ApiVersions.code(),
            min_version: *versions.start(),
            max_version: *versions.end(),
        }],
        ..Default::default()
    }
}

/// Whether `name` is valid as the client software name or version in an ApiVersions request. It must have only letters,
/// digits, dashes and dots, and must start and end with a letter or digit (Kafka: `ApiVersionsRequest.isValid`).
fn is_valid(name: &str) -> bool {
    let edge = |c: Option<char>| c.is_some_and(|c| c.is_ascii_alphanumeric());
    edge(name.chars().next())
        && edge(name.chars().next_back())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '.')
}
