//! Connects the quotas in the metadata to the managers that enforce them (Kafka: `ClientQuotaMetadataManager`), and
//! enforces `controller_mutation_rate` (KIP-599; Kafka: `ControllerMutationQuotaManager`).
//!
//! Request handling time is modelled, not measured: each request costs 0.1 ms, plus 1 ms for each megabyte of request
//! and response. A quota of `request_percentage=10` therefore admits about 1,000 small requests per second. Replication
//! is exempt from the quotas of users and client ids.
//!
//! An address may use ten seconds of its quota in one burst. A node then leaves each further connection unread, and
//! closes it within a second (KIP-612). As in Kafka, this applies to every listener, so a default for all addresses
//! also limits connections between nodes. Unlike in Kafka, a TLS handshake completes before the quota is checked.

use lab_common::sorted::SortedSet;
use lab_protocol::{
    config::NodeConfig,
    wire::{api::ApiKey, error::ErrorCode},
};
use lab_runtime::{
    machine::Time,
    net::Connections,
    quota::{Name, QuotaManager, Window},
    reply::Reply,
};

use crate::metadata::{
    image::MetadataImage,
    quotas::{EntityType, QuotaEntity},
};

/// The quotas that may have changed since a node's managers were last configured.
#[derive(Clone, Debug, Default)]
pub(crate) enum QuotaChanges {
    /// At the start, and after a snapshot.
    #[default]
    All,
    Of(SortedSet<QuotaEntity>),
}

impl QuotaChanges {
    /// Notes that a quota of `entity` has changed in `image`.
    pub(crate) fn add(&mut self, entity: QuotaEntity, image: &MetadataImage) {
        let Self::Of(entities) = self else { return };
        entities.insert(entity);
        // A standby controller never takes its changes, and must not collect every entity that was ever removed.
        if entities.len() > image.quotas().len() {
            *self = Self::All;
        }
    }

    /// Returns the changes since the last call, if there are any.
    pub(crate) fn take(&mut self) -> Option<Self> {
        match self {
            Self::Of(entities) if entities.is_empty() => None,
            Self::All | Self::Of(_) => Some(std::mem::replace(self, Self::Of(SortedSet::new()))),
        }
    }

    /// Gives `manager` the changed limits of the quota `key`, such as `producer_byte_rate`.
    pub(crate) fn configure(&self, manager: &mut QuotaManager, key: &str, image: &MetadataImage, config: &NodeConfig) {
        let Self::Of(entities) = self else {
            let prefix = if key == "controller_mutation_rate" { "controller." } else { "" };
            let limits = image.quotas().iter().filter_map(|(entity, values)| {
                let limit = f64::from_bits(*values.get(key)?);
                Some((name(entity, EntityType::User), name(entity, EntityType::ClientId), limit))
            });
            return manager.configure(window(prefix, config), limits);
        };

        // Removals come last, because a manager that is left without limits drops the usage that it has measured.
        for is_set in [true, false] {
            for entity in entities {
                let limit = image.quota(entity, key);
                if limit.is_some() == is_set {
                    manager.set_limit(name(entity, EntityType::User), name(entity, EntityType::ClientId), limit);
                }
            }
        }
    }

    /// Gives `conns` the changed `connection_creation_rate` of each IP address (KIP-612).
    pub(crate) fn configure_ips<C: Default>(
        &self,
        conns: &mut Connections<C>,
        image: &MetadataImage,
        config: &NodeConfig,
    ) {
        let entities: Vec<&QuotaEntity> = match self {
            Self::All => {
                conns.set_ip_quotas(window("", config), &[]);
                image.quotas().keys().collect()
            }
            Self::Of(entities) => entities.iter().collect(),
        };
        for entity in entities {
            if let Some(host) = entity.0.get(&EntityType::Ip) {
                let limit = image.quota(entity, "connection_creation_rate");
                conns.set_ip_quota(host.as_deref(), limit.map(|limit| limit as u64));
            }
        }
    }
}

fn window(prefix: &str, config: &NodeConfig) -> Window {
    let setting = |name: &str| {
        let value: u32 = config.properties.get(&format!("{prefix}quota.window.{name}"))?.trim().parse().ok()?;
        Some(u64::from(value)).filter(|value| *value > 0)
    };
    let default = Window::default();
    Window {
        samples: setting("num").unwrap_or(default.samples),
        sample_ms: setting("size.seconds").map_or(default.sample_ms, |seconds| seconds * 1000),
    }
}

fn name(entity: &QuotaEntity, kind: EntityType) -> Name<'_> {
    entity.0.get(&kind).map_or(Name::Absent, |name| name.as_deref().map_or(Name::Default, Name::Exactly))
}

/// The controller's quota on partitions created and deleted.
#[derive(Clone, Debug, Default)]
pub(crate) struct MutationQuota {
    pub changes: QuotaChanges,
    manager: QuotaManager,
    /// The request being decided, if a quota may apply to it.
    request: Option<Reply>,
    throttle_ms: u64,
}

impl MutationQuota {
    /// Begins to charge `request`. Returns whether any client has this quota.
    pub(crate) fn begin(&mut self, request: &Reply, image: &MetadataImage, config: &NodeConfig) -> bool {
        if let Some(changes) = self.changes.take() {
            changes.configure(&mut self.manager, "controller_mutation_rate", image, config);
        }
        self.request = self.manager.is_enabled().then(|| request.clone());
        self.throttle_ms = 0;
        self.manager.is_enabled()
    }

    /// Charges the creation or deletion of `partitions`.
    ///
    /// A request version that knows THROTTLING_QUOTA_EXCEEDED is rejected while its client is in debt
    /// (`StrictControllerMutationQuota`). An older one succeeds, and is throttled afterwards
    /// (`PermissiveControllerMutationQuota`).
    pub(crate) fn charge(&mut self, partitions: usize, now: Time) -> Result<(), ErrorCode> {
        let Some(request) = &self.request else { return Ok(()) };
        let strict_since = match request.api_key {
            ApiKey::CreateTopics => 6,
            ApiKey::DeleteTopics => 5,
            _ => 3,
        };
        if request.version < strict_since {
            self.throttle_ms = self.manager.take_tokens(request, partitions as f64, now);
            return Ok(());
        }
        self.throttle_ms = self.manager.take_tokens(request, 0.0, now);
        if self.throttle_ms > 0 {
            return Err(ErrorCode::ThrottlingQuotaExceeded);
        }
        self.manager.take_tokens(request, partitions as f64, now);
        Ok(())
    }

    /// Returns the throttle time of the request being decided.
    pub(crate) fn throttle_time_ms(&self) -> i32 {
        i32::try_from(self.throttle_ms).unwrap_or(i32::MAX)
    }
}
