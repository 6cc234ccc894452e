//! Which versions a node serves of each API (KIP-35; Kafka: `NodeApiVersions`).

use std::collections::BTreeMap;

use lab_protocol::wire::{api::Request, api_versions::ApiVersionsResponse};

/// What is spoken to a node that is not asked: all nodes of a cluster are taken to have the newest version that this program
/// has (Kafka: `NodeApiVersions.create`). Kafka's followers know it from `metadata.version`; its quorum and its channels to
/// the controller ask.
pub fn assumed_version<R: Request>() -> i16 {
    *R::versions().end()
}

/// By API key: the lowest and the highest.
#[derive(Clone, Debug)]
pub(super) struct NodeApiVersions(BTreeMap<i16, (i16, i16)>);

impl NodeApiVersions {
    pub(super) fn told(response: &ApiVersionsResponse) -> Self {
        Self(response.api_keys.iter().map(|key| (key.api_key, (key.min_version, key.max_version))).collect())
    }

    /// The highest version of `R` that both sides speak, at most `limit`.
    pub(super) fn latest_usable<R: Request>(&self, limit: i16) -> Option<i16> {
        let &(low, high) = self.0.get(&R::KEY.code())?;
        let version = high.min(*R::versions().end()).min(limit);
        (version >= low && version >= *R::versions().start()).then_some(version)
    }
}
