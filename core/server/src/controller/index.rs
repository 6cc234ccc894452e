//! An index of partitions by broker, so that a broker event does not scan every partition (Kafka: `BrokersToIsrs`,
//! `ReplicationControlManager.imbalancedPartitions` and `topicsWithCollisionChars`).
//!
//! It is derived from the active controller's image and updated with each record.

use lab_common::{
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
};

use crate::metadata::{
    image::{Change, MetadataImage, TopicImage},
    registration::{NO_LEADER, PartitionRegistration},
};

/// A topic ID and partition index.
pub(super) type Key = (Uuid, i32);

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Index {
    /// For each broker, the partitions whose ISR or eligible leader replicas (ELR) include that broker.
    members: SortedMap<NodeId, SortedSet<Key>>,
    /// For each broker ID, the partitions that the broker leads. Leaderless partitions are stored under the key
    /// [`NO_LEADER`].
    led: SortedMap<i32, SortedSet<Key>>,
    /// The partitions that are not led by their preferred replica, including leaderless ones.
    imbalanced: SortedSet<Key>,
    /// Topic names that contain `.` or `_`, grouped to detect collisions. Metric names treat the two characters alike,
    /// so the key is the topic name with each `.` replaced by `_`.
    alike: SortedMap<String, SortedSet<String>>,
}

impl Index {
    /// Builds the controller's partition lookup tables from the metadata `image`. Called when the controller becomes
    /// active.
    pub(super) fn of(image: &MetadataImage) -> Self {
        let mut index = Self::default();
        for topic in image.topics() {
            index.add_topic(topic);
        }
        index
    }

    /// Returns the partitions that have the broker in their ISR or ELR.
    pub(super) fn with_member(&self, broker: NodeId) -> impl Iterator<Item = Key> {
        self.members.get(&broker).into_iter().flatten().copied()
    }

    pub(super) fn leaderless(&self) -> impl Iterator<Item = Key> {
        self.led.get(&NO_LEADER).into_iter().flatten().copied()
    }

    pub(super) fn leads_any(&self, broker: NodeId) -> bool {
        self.led.contains_key(&broker.0)
    }

    pub(super) fn imbalanced(&self) -> impl Iterator<Item = Key> {
        self.imbalanced.iter().copied()
    }

    /// Returns an existing topic whose name differs from `name` only in `.` versus `_`, if there is one. Their metric
    /// names would collide (Kafka: `Topic.hasCollisionChars`, `unifyCollisionChars`).
    pub(super) fn colliding(&self, name: &str) -> Option<&str> {
        self.alike.get(&unified(name)?)?.iter().map(String::as_str).find(|other| *other != name)
    }

    /// Updates the index for `change`, which has already been applied to `image`.
    pub(super) fn apply_change(&mut self, change: &Change, image: &MetadataImage) {
        match change {
            Change::TopicCreated(id) => self.add_topic(image.topic_by_id(*id).expect("it was just created")),
            Change::TopicDeleted(topic) => {
                for (&partition, registration) in &topic.partitions {
                    self.remove((topic.id, partition), registration);
                }
                if let Some(unified) = unified(&topic.name)
                    && let Some(names) = self.alike.get_mut(&unified)
                {
                    names.remove(&topic.name);
                    if names.is_empty() {
                        self.alike.remove(&unified);
                    }
                }
            }
            Change::Partition { topic_id, partition, before } => {
                let key = (*topic_id, *partition);
                if let Some(before) = before {
                    self.remove(key, before);
                }
                let now = image.partition_by_id(*topic_id, *partition).expect("it was just changed");
                self.add(key, now);
            }
            // The change does not list the former ELR members. ELRs are rarely cleared, so scan all brokers.
            Change::ElrCleared(partitions) => {
                for key in partitions {
                    self.members.values_mut().for_each(|set| _ = set.remove(key));
                    let now = image.partition_by_id(key.0, key.1).expect("it was just changed");
                    self.add(*key, now);
                }
                self.members.retain(|_, set| !set.is_empty());
            }
            Change::Nothing
            | Change::Broker { .. }
            | Change::BrokerRemoved(_)
            | Change::Config { .. }
            | Change::Feature(_)
            | Change::ProducerIds
            | Change::Quota { .. }
            | Change::Acl { .. } => {}
        }
    }

    fn add_topic(&mut self, topic: &TopicImage) {
        if let Some(unified) = unified(&topic.name) {
            self.alike.entry(unified).or_default().insert(topic.name.clone());
        }
        for (&partition, registration) in &topic.partitions {
            self.add((topic.id, partition), registration);
        }
    }

    fn add(&mut self, key: Key, partition: &PartitionRegistration) {
        for &member in partition.isr.iter().chain(&partition.elr) {
            self.members.entry(member).or_default().insert(key);
        }
        self.led.entry(partition.leader).or_default().insert(key);
        if !partition.has_preferred_leader() {
            self.imbalanced.insert(key);
        }
    }

    fn remove(&mut self, key: Key, partition: &PartitionRegistration) {
        for member in partition.isr.iter().chain(&partition.elr) {
            take(&mut self.members, member, key);
        }
        take(&mut self.led, &partition.leader, key);
        self.imbalanced.remove(&key);
    }
}

fn take<K: Ord>(sets: &mut SortedMap<K, SortedSet<Key>>, of: &K, key: Key) {
    if let Some(set) = sets.get_mut(of) {
        set.remove(&key);
        if set.is_empty() {
            sets.remove(of);
        }
    }
}

/// Returns the topic `name` with each `.` replaced by `_`, as Kafka does in metric names. Two topics collide if this
/// gives the same result for both. Returns `None` if `name` contains neither `.` nor `_`, because it then cannot
/// collide.
fn unified(name: &str) -> Option<String> {
    name.contains(['.', '_']).then(|| name.replace('.', "_"))
}
