//! The metadata image: cluster state as of a metadata log offset. Cloning is cheap, because the maps are copy-on-write.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Weak},
};

use lab_common::{
    id::{NodeId, Uuid},
    order::Order,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    acl::AclBinding,
    authorize::Resource,
    config::{NodeConfig, table::Scope},
    wire::metadata_records::{ConfigRecord, FeatureLevelRecord, ProducerIdsRecord, TopicRecord},
};
use thiserror::Error;

use super::{
    acls::{self, Acls},
    configs,
    quotas::{QuotaEntity, Quotas},
    record::MetadataRecord,
    registration::{BrokerRegistration, ControllerRegistration, PartitionRegistration},
    scram::{ScramCredential, ScramCredentials},
};

/// The type of a config resource. The discriminants are Kafka's (`ConfigResource.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(i8)]
pub enum ResourceType {
    Topic = 2,
    /// The configs of the broker whose id is the resource's name. An empty name selects the defaults for all brokers.
    Broker = 4,
    /// A client metrics subscription (KIP-714).
    ClientMetrics = 16,
    Group = 32,
}

impl ResourceType {
    pub(crate) const fn from_code(code: i8) -> Option<Self> {
        match code {
            2 => Some(Self::Topic),
            4 => Some(Self::Broker),
            16 => Some(Self::ClientMetrics),
            32 => Some(Self::Group),
            _ => None,
        }
    }

    /// Returns the category of config keys (topic, broker, client metrics or group) that resources of this type accept.
    pub(crate) const fn scope(self) -> Scope {
        match self {
            Self::Topic => Scope::Topic,
            Self::Broker => Scope::Broker,
            Self::ClientMetrics => Scope::ClientMetrics,
            Self::Group => Scope::Group,
        }
    }

    /// Returns the ACL resource on which a client needs permission to describe or alter the configs of `name`. A topic
    /// or group is its own ACL resource, and all other types use the cluster (`ConfigHelper`, `ControllerApis`).
    pub(crate) const fn authorized_as(self, name: &str) -> Resource<'_> {
        match self {
            Self::Topic => Resource::Topic(name),
            Self::Group => Resource::Group(name),
            Self::Broker | Self::ClientMetrics => Resource::Cluster,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConfigResource {
    pub kind: ResourceType,
    pub name: String,
}

impl ConfigResource {
    pub fn topic(name: impl Into<String>) -> Self {
        Self { kind: ResourceType::Topic, name: name.into() }
    }

    pub fn broker(id: NodeId) -> Self {
        Self { kind: ResourceType::Broker, name: id.to_string() }
    }

    pub fn group(name: impl Into<String>) -> Self {
        Self { kind: ResourceType::Group, name: name.into() }
    }

    pub(crate) fn client_metrics(name: impl Into<String>) -> Self {
        Self { kind: ResourceType::ClientMetrics, name: name.into() }
    }

    /// Returns the resource for the cluster-wide broker defaults.
    pub(crate) fn cluster() -> Self {
        Self { kind: ResourceType::Broker, name: String::new() }
    }
}

impl fmt::Display for ConfigResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            ResourceType::Topic => write!(f, "topic {}", self.name),
            ResourceType::Broker if self.name.is_empty() => f.write_str("all brokers"),
            ResourceType::Broker => write!(f, "broker {}", self.name),
            ResourceType::ClientMetrics => write!(f, "client metrics {}", self.name),
            ResourceType::Group => write!(f, "group {}", self.name),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicImage {
    pub id: Uuid,
    pub name: String,
    pub partitions: BTreeMap<i32, PartitionRegistration>,
}

/// The error for a metadata record that cannot be applied to the image, such as one that names an unknown topic. It
/// indicates a corrupt log or a bug. `offset` is the record's offset, and `what` describes the problem.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("metadata record {offset}: {what}")]
pub struct ReplayError {
    pub offset: i64,
    pub what: String,
}

/// The change that applying one metadata record made to the metadata image. The broker and the controller use it to
/// update only the affected state.
#[derive(Clone, Debug, PartialEq)]
pub enum Change {
    /// The record changed nothing that the caller must react to. Examples are no-op records, metadata transaction
    /// markers and controller registrations.
    Nothing,
    /// A broker was registered, fenced or unfenced, or began a controlled shutdown. `before` is `None` for a new
    /// broker.
    Broker {
        id: NodeId,
        before: Option<Arc<BrokerRegistration>>,
    },
    BrokerRemoved(Arc<BrokerRegistration>),
    /// A topic was created. Its partitions follow in separate records.
    TopicCreated(Uuid),
    TopicDeleted(Arc<TopicImage>),
    /// A partition was created or changed. `before` is `None` for a new partition.
    Partition {
        topic_id: Uuid,
        partition: i32,
        before: Option<PartitionRegistration>,
    },
    /// The eligible leader replicas of these partitions (topic id and index) were cleared.
    ElrCleared(Vec<(Uuid, i32)>),
    Config {
        resource: ConfigResource,
        key: String,
    },
    /// A client quota of an entity was set or removed.
    Quota {
        entity: QuotaEntity,
        key: String,
    },
    /// An ACL was created or deleted.
    Acl {
        acl: Arc<AclBinding>,
        created: bool,
    },
    Feature(String),
    ProducerIds,
}

#[derive(Clone, Debug, PartialEq)]
pub struct MetadataImage {
    /// Offset of the last record applied, or -1 if there is none.
    pub(super) offset: i64,
    pub(super) brokers: Arc<SortedMap<NodeId, Arc<BrokerRegistration>>>,
    pub(super) controllers: Arc<SortedMap<NodeId, ControllerRegistration>>,
    pub(super) topics: Arc<SortedMap<Uuid, Arc<TopicImage>>>,
    pub(super) topics_by_name: Arc<SortedMap<String, Uuid>>,
    /// Partitions with a reassignment in progress, so that listing them needs no full scan.
    pub(super) reassigning: Arc<SortedSet<(Uuid, i32)>>,
    pub(super) configs: Arc<SortedMap<ConfigResource, BTreeMap<String, String>>>,
    pub(super) quotas: Arc<Quotas>,
    pub(super) scram_credentials: Arc<ScramCredentials>,
    pub(super) acls: Arc<Acls>,
    pub(super) features: Arc<SortedMap<String, i16>>,
    pub(super) features_offset: i64,
    pub(super) next_producer_id: i64,
}

/// Identifies the topic names and the ACLs of an image. While either has a weak reference, a change moves it to a new
/// allocation, but does not copy it (`Arc::make_mut`).
#[derive(Clone, Debug, Default)]
pub(crate) struct TopicAccessVersion {
    names: Weak<SortedMap<String, Uuid>>,
    acls: Weak<Acls>,
}

impl TopicAccessVersion {
    pub(crate) fn of(image: &MetadataImage) -> Self {
        Self { names: Arc::downgrade(&image.topics_by_name), acls: Arc::downgrade(&image.acls) }
    }

    /// Returns true only if `image` still has the same topic names and ACLs.
    pub(crate) fn is_current(&self, image: &MetadataImage) -> bool {
        self.names.as_ptr() == Arc::as_ptr(&image.topics_by_name) && self.acls.as_ptr() == Arc::as_ptr(&image.acls)
    }
}

impl Default for MetadataImage {
    fn default() -> Self {
        Self {
            offset: -1,
            brokers: Arc::default(),
            controllers: Arc::default(),
            topics: Arc::default(),
            topics_by_name: Arc::default(),
            reassigning: Arc::default(),
            configs: Arc::default(),
            quotas: Arc::default(),
            scram_credentials: Arc::default(),
            acls: Arc::default(),
            features: Arc::default(),
            features_offset: -1,
            next_producer_id: 0,
        }
    }
}

impl MetadataImage {
    pub fn offset(&self) -> i64 {
        self.offset
    }

    /// Raises the image's last applied offset to `offset` without changing any metadata. Used to skip log entries that
    /// are not metadata records, such as control records.
    pub(crate) fn advance(&mut self, offset: i64) {
        self.offset = self.offset.max(offset);
    }

    pub fn brokers(&self) -> impl DoubleEndedIterator<Item = &BrokerRegistration> + Clone {
        self.brokers.values().map(AsRef::as_ref)
    }

    pub fn broker(&self, id: NodeId) -> Option<&BrokerRegistration> {
        self.brokers.get(&id).map(AsRef::as_ref)
    }

    /// Whether the broker may lead partitions and join ISRs: it is registered, unfenced and not shutting down.
    pub(crate) fn is_active(&self, id: NodeId) -> bool {
        self.broker(id).is_some_and(BrokerRegistration::is_active)
    }

    pub(crate) fn controllers(&self) -> impl Iterator<Item = &ControllerRegistration> {
        self.controllers.values()
    }

    /// Returns the topics, sorted by name.
    pub fn topics(&self) -> impl Iterator<Item = &TopicImage> {
        self.topics_by_name.values().map(|id| self.topics[id].as_ref())
    }

    pub(crate) fn topic_count(&self) -> usize {
        self.topics.len()
    }

    pub fn topic(&self, name: &str) -> Option<&TopicImage> {
        self.topic_by_id(*self.topics_by_name.get(name)?)
    }

    pub fn topic_by_id(&self, id: Uuid) -> Option<&TopicImage> {
        self.topics.get(&id).map(AsRef::as_ref)
    }

    pub fn topic_id(&self, name: &str) -> Option<Uuid> {
        self.topics_by_name.get(name).copied()
    }

    pub(crate) fn partition(&self, name: &str, partition: i32) -> Option<&PartitionRegistration> {
        self.topic(name)?.partitions.get(&partition)
    }

    pub fn partition_by_id(&self, id: Uuid, partition: i32) -> Option<&PartitionRegistration> {
        self.topic_by_id(id)?.partitions.get(&partition)
    }

    /// Returns the topic id and index of each partition that is being reassigned (Kafka:
    /// `ReplicationControlManager.reassigningTopics`).
    pub(crate) fn reassigning(&self) -> impl Iterator<Item = (Uuid, i32)> {
        self.reassigning.iter().copied()
    }

    /// Returns the (key, value) of each config that was set on `resource`, either by a config change or when the topic
    /// was created. Defaults are not included.
    pub fn configs(&self, resource: &ConfigResource) -> impl Iterator<Item = (&str, &str)> {
        self.configs.get(resource).into_iter().flatten().map(|(k, v)| (k.as_str(), v.as_str()))
    }

    /// Returns the configs set on the resource as a map, which is empty if there are none.
    pub fn all_configs(&self, resource: &ConfigResource) -> &BTreeMap<String, String> {
        static NOTHING: BTreeMap<String, String> = BTreeMap::new();
        self.configs.get(resource).unwrap_or(&NOTHING)
    }

    /// Returns the sorted names of the resources of this type that have configs set.
    pub fn configured(&self, kind: ResourceType) -> impl Iterator<Item = &str> {
        let first = ConfigResource { kind, name: String::new() };
        self.configs.range(first..).map(|(r, _)| r).take_while(move |r| r.kind == kind).map(|r| r.name.as_str())
    }

    pub fn config(&self, resource: &ConfigResource, key: &str) -> Option<&str> {
        self.configs.get(resource)?.get(key).map(String::as_str)
    }

    /// Returns the effective value of a topic's config `key` on the broker `node`, or `None` if the key is unknown. The
    /// first of these that is set wins: the topic override, the broker's dynamic config, the cluster-wide default, the
    /// broker's properties file, and Kafka's default.
    pub(crate) fn topic_config(&self, topic: &str, key: &str, node: &NodeConfig) -> Option<String> {
        configs::topic_value(self, topic, key, node)
    }

    /// Returns a topic's `min.insync.replicas`. The caller must cap it at the replication factor, as Kafka's
    /// `ReplicationControlManager.getTopicEffectiveMinIsr` does.
    pub(crate) fn min_insync_replicas(&self, topic: &str, node: &NodeConfig) -> i32 {
        let value = self.topic_config(topic, configs::MIN_INSYNC_REPLICAS, node);
        value.and_then(|v| v.parse().ok()).unwrap_or(node.min_insync_replicas)
    }

    pub fn unclean_leader_election_enable(&self, topic: &str, node: &NodeConfig) -> bool {
        self.topic_config(topic, configs::UNCLEAN_LEADER_ELECTION_ENABLE, node).as_deref() == Some("true")
    }

    /// Whether the broker `node` must verify with the transaction coordinator that a partition belongs to a transaction
    /// before appending to it. This is the effective value of `transaction.partition.verification.enable` (KIP-890).
    pub(crate) fn verifies_transactions(&self, node: &NodeConfig) -> bool {
        configs::Layers::of(self, node).value("transaction.partition.verification.enable").as_deref() != Some("false")
    }

    pub fn acls(&self) -> &Acls {
        &self.acls
    }

    pub fn quotas(&self) -> &Quotas {
        &self.quotas
    }

    /// Returns the value of the quota `key`, such as `producer_byte_rate`, that is set on exactly this `entity`.
    /// Returns `None` if it is not set, even if a default quota would apply.
    pub(crate) fn quota(&self, entity: &QuotaEntity, key: &str) -> Option<f64> {
        self.quotas.get(entity)?.get(key).map(|&bits| f64::from_bits(bits))
    }

    pub fn scram_credentials(&self) -> &ScramCredentials {
        &self.scram_credentials
    }

    pub(crate) fn scram_credential(&self, user: &str, mechanism: i8) -> Option<&ScramCredential> {
        self.scram_credentials.get(user)?.get(&mechanism)
    }

    /// Returns the name and finalized level of each cluster feature, such as `metadata.version`.
    pub(crate) fn features(&self) -> impl Iterator<Item = (&str, i16)> {
        self.features.iter().map(|(name, level)| (name.as_str(), *level))
    }

    pub fn feature_level(&self, name: &str) -> i16 {
        self.features.get(name).copied().unwrap_or(0)
    }

    /// Returns the value of `FinalizedFeaturesEpoch` in ApiVersions responses, which lets clients tell which feature
    /// levels are newer. It is the offset of the last record applied to this image.
    pub(crate) fn features_epoch(&self) -> i64 {
        self.offset
    }

    /// Returns the first producer id that the controller has not yet allocated to a broker. The next block of producer
    /// ids starts there.
    pub(crate) fn next_producer_id(&self) -> i64 {
        self.next_producer_id
    }

    /// Returns the records that rebuild this image from an empty one: the contents of a snapshot (Kafka:
    /// `MetadataImage.write`).
    pub fn to_records(&self) -> Vec<MetadataRecord> {
        let mut records: Vec<MetadataRecord> = Vec::new();
        for (name, &feature_level) in self.features.iter() {
            records.push(FeatureLevelRecord { name: name.clone(), feature_level }.into());
        }
        // Kafka reads the metadata version before anything else.
        let metadata_version = |r: &MetadataRecord| match r {
            MetadataRecord::FeatureLevel(f) => f.name != configs::METADATA_VERSION,
            _ => true,
        };
        records.order_by_key(metadata_version);
        records.extend(self.controllers.values().map(|c| c.to_record().into()));
        records.extend(self.brokers.values().map(|b| b.to_record().into()));
        for topic in self.topics.values() {
            records.push(TopicRecord { name: topic.name.clone(), topic_id: topic.id }.into());
            records.extend(topic.partitions.iter().map(|(&id, p)| p.to_record(topic.id, id).into()));
        }
        for (resource, values) in self.configs.iter() {
            records.extend(values.iter().map(|(key, value)| {
                MetadataRecord::from(ConfigRecord {
                    resource_type: resource.kind as i8,
                    resource_name: resource.name.clone(),
                    name: key.clone(),
                    value: Some(value.clone()),
                })
            }));
        }
        for (entity, values) in self.quotas.iter() {
            let record = |(key, &bits): (&String, &u64)| entity.to_record(key, Some(f64::from_bits(bits))).into();
            records.extend(values.iter().map(record));
        }
        if self.next_producer_id > 0 {
            let next_producer_id = self.next_producer_id;
            records.push(ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id }.into());
        }
        records.extend(self.acls.with_ids().map(|(id, acl)| acls::to_record(id, acl).into()));
        for (user, mechanisms) in self.scram_credentials.iter() {
            records.extend(mechanisms.iter().map(|(&mechanism, c)| c.to_record(user, mechanism).into()));
        }
        records
    }
}
