//! Tracks the changes in replayed metadata records that the resulting image does not show. For example, a topic that
//! is missing from the image may have been deleted, or the metadata may have lost it.

use std::ops::RangeInclusive;

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
    sorted::{SortedMap, SortedSet},
};
use lab_storage::{disk::Disk, disposal::Evidence};

use super::{PartitionKey, manager::ReplicaManager};
use crate::metadata::{
    image::{Change, MetadataImage, ResourceType},
    registration::PartitionRegistration,
};

/// The topic settings with which tiering is turned off (KIP-950).
const UNTIERING_KEYS: [&str; 2] = ["remote.storage.enable", "remote.log.delete.on.disable"];

#[derive(Clone, Debug, Default)]
pub(super) struct Replayed {
    /// The replicas that a record has taken from this broker, until their files are deleted.
    pub removals: SortedMap<PartitionKey, Removal>,
    /// The leader epochs of a replica that began, or may have begun, with an unclean election. Records of earlier
    /// epochs can be committed although the leader lacks them.
    pub unclean_epochs: SortedMap<PartitionKey, Vec<RangeInclusive<i32>>>,
    /// The topics that a record has deleted, or whose `UNTIERING_KEYS` it has set. Empty without remote storage.
    untiered: SortedSet<Uuid>,
    /// The partitions whose remote segments were reported as kept, for lack of such a record.
    pub kept_remote: SortedSet<PartitionKey>,
    /// The latest broker epoch in which this broker was unfenced.
    pub served_epoch: Option<i64>,
}

#[derive(Clone, Debug)]
pub(super) struct Removal {
    pub name: TopicPartition,
    evidence: Evidence,
    leader_epoch: i32,
}

impl Replayed {
    /// Whether a record explains that the metadata has no tiered topic with this ID.
    pub(crate) fn may_untier(&self, disk: &dyn Disk, topic_id: Uuid) -> bool {
        self.untiered.contains(&topic_id) || !disk.has_safeguards()
    }

    /// Returns the evidence for deleting a log of replica `key`, whose latest leader epoch is `last_epoch`.
    pub(super) fn evidence(&self, key: PartitionKey, last_epoch: Option<i32>) -> Option<Evidence> {
        // A later epoch shows that the replica was assigned again, in records that the metadata has lost.
        let removal = self.removals.get(&key).filter(|removal| last_epoch <= Some(removal.leader_epoch));
        removal.map(|removal| removal.evidence).or(bug!(AbsentTopicDeleted).then_some(Evidence::TopicDeleted))
    }
}

impl ReplicaManager {
    /// Notes the `change` that a metadata record has just made to `image`.
    pub(crate) fn note_change(&mut self, change: &Change, image: &MetadataImage) {
        let replayed = &mut self.replayed;
        match change {
            Change::TopicDeleted(topic) => {
                for &partition in topic.partitions.keys() {
                    let key = PartitionKey { topic_id: topic.id, partition };
                    let name = TopicPartition::new(topic.name.as_str(), partition);
                    replayed
                        .removals
                        .insert(key, Removal { name, evidence: Evidence::TopicDeleted, leader_epoch: i32::MAX });
                    replayed.unclean_epochs.remove(&key);
                }
                self.dirs.iter_mut().for_each(|dir| dir.topic_deleted(topic.id));
                if self.remote.is_some() {
                    replayed.untiered.insert(topic.id);
                }
            }
            Change::Partition { topic_id, partition, before } => {
                let key = PartitionKey { topic_id: *topic_id, partition: *partition };
                let topic = image.topic_by_id(*topic_id).expect("it was just changed");
                let now = &topic.partitions[partition];

                if now.replicas.contains(&self.local) {
                    replayed.removals.remove(&key);
                } else if before.as_ref().is_some_and(|before| before.replicas.contains(&self.local)) {
                    let name = TopicPartition::new(topic.name.as_str(), *partition);
                    let removal = Removal { name, evidence: Evidence::Reassigned, leader_epoch: now.leader_epoch };
                    replayed.removals.insert(key, removal);
                }

                // A leader from the ELR may have had damaged files while this broker was away. Only a crash of this broker
                // gives another reason why that leader lacks its last records.
                let trusts_elr = !(self.is_starting && self.dirs.iter().all(|dir| dir.clean_epoch.is_some()));
                let unclean = match before {
                    Some(before) if is_unclean_election(before, now, trusts_elr) => now.leader_epoch..=now.leader_epoch,
                    // A snapshot does not tell how the earlier leaders were elected.
                    None if now.leader_epoch > 0 => 1..=now.leader_epoch,
                    _ => return,
                };
                replayed.unclean_epochs.entry(key).or_default().push(unclean);
            }
            Change::Config { resource, key }
                if resource.kind == ResourceType::Topic && UNTIERING_KEYS.contains(&key.as_str()) =>
            {
                replayed.untiered.extend(image.topic_id(&resource.name).filter(|_| self.remote.is_some()));
            }
            Change::Broker { id, before } if *id == self.local => {
                let broker = image.broker(*id).expect("it was just changed");
                // A snapshot does not tell whether an earlier incarnation was ever unfenced.
                let may_have_served = before.is_none() && broker.incarnation_id != self.config.incarnation_id;
                if !broker.fenced || may_have_served {
                    replayed.served_epoch = Some(broker.epoch);
                }
            }
            _ => {}
        }
    }
}

fn is_unclean_election(before: &PartitionRegistration, now: &PartitionRegistration, trusts_elr: bool) -> bool {
    // Without the ELR, the last member stays in the ISR of an offline partition, whatever happens to its disk.
    let was_in_sync = |leader| before.leader().is_some() && before.isr.contains(&leader);
    let was_eligible = |leader| trusts_elr && before.elr.contains(&leader);
    now.leader().is_some_and(|leader| !was_in_sync(leader) && !was_eligible(leader))
}
