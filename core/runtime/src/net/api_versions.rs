//! The versions of each API that a node supports (KIP-35; Kafka: `NodeApiVersions`).

use lab_common::sorted::SortedMap;
use lab_protocol::{
    release::Release,
    wire::{
        api::{ApiKey, Request},
        api_versions::ApiVersionsResponse,
    },
};

/// Returns the version of request `R` to use on connections that skip the ApiVersions exchange. It is the latest
/// version that this build supports (Kafka: `NodeApiVersions.create`).
///
/// Apache Kafka chooses differently. Its followers derive the version from `metadata.version`, and its connections to
/// the quorum and the controller negotiate the version.
pub fn assumed_version<R: Request>() -> i16 {
    *R::versions().end()
}

/// The API versions that a node supports, as a map from API key to (minimum version, maximum version).
#[derive(Clone, Debug)]
pub(super) struct NodeApiVersions(SortedMap<i16, (i16, i16)>);

impl NodeApiVersions {
    /// Reads the versions that a node lists, without those that are newer than the client's own `release`.
    pub(super) fn from_response(response: &ApiVersionsResponse, release: Release) -> Self {
        let known = |code| ApiKey::from_code(code).map_or(-1, |api| release.max_version(api));
        let listed = response.api_keys.iter();
        Self(listed.map(|key| (key.api_key, (key.min_version, key.max_version.min(known(key.api_key))))).collect())
    }

    /// Returns the highest version of the request type `R` that both this client and the remote node support, and that
    /// does not exceed `limit`. Returns `None` if there is no such version.
    pub(super) fn latest_usable<R: Request>(&self, limit: i16) -> Option<i16> {
        let &(low, high) = self.0.get(&R::KEY.code())?;
        let version = high.min(*R::versions().end()).min(limit);
        (version >= low && version >= *R::versions().start()).then_some(version)
    }
}
