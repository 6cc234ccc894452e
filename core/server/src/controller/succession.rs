//! The replacement of a last known leader that has lost records.
//!
//! With an empty ISR and ELR, Kafka elects the last known leader, even if its disk is empty (KIP-966). A broker with
//! safeguards reports such a loss before it is unfenced. The replica that left the ISR last then takes its place,
//! because that one has the most committed records.

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::metadata_records::PartitionChangeRecord;
use lab_runtime::trace::ElectionTrigger;

use super::{
    api::State,
    election::{PartitionChange, unchanged},
    index::Key,
    write::{Batch, ChangeReason},
};
use crate::metadata::{
    image::{Change, MetadataImage, TopicImage},
    registration::LOST_DIRECTORY,
};

/// The replicas outside each partition's ISR, in the order in which they left it, without those that have reported a
/// loss. It is derived from the committed records, so the order is unknown for those that left before a snapshot.
#[derive(Clone, Debug, Default)]
pub(super) struct Succession(SortedMap<Key, Vec<NodeId>>);

impl Succession {
    /// Updates the order for `change`, which has already been applied to `image`.
    pub(super) fn apply_change(&mut self, change: &Change, image: &MetadataImage) {
        match change {
            Change::Partition { topic_id, partition, before } => {
                let key = (*topic_id, *partition);
                let now = image.partition_by_id(*topic_id, *partition).expect("it was just changed");
                let mut order = self.0.remove(&key).unwrap_or_default();

                let members = before.as_ref().map_or(&now.replicas, |before| &before.isr);
                let was_never_in_sync = |id: &NodeId| before.is_none() && now.adding_replicas.contains(id);
                let left: Vec<NodeId> = members.iter().copied().filter(|id| !order.contains(id)).collect();
                order.extend(left);
                order.retain(|id| now.replicas.contains(id) && !now.isr.contains(id) && !was_never_in_sync(id));

                if !order.is_empty() {
                    self.0.insert(key, order);
                }
            }
            Change::TopicDeleted(topic) => {
                for partition in topic.partitions.keys() {
                    self.0.remove(&(topic.id, *partition));
                }
            }
            _ => {}
        }
    }
}

/// Adds the record that takes the replica on `broker`, which has lost records, out of the ELR, and that replaces it as
/// the last known leader. It stays that if no other replica is left.
pub(super) fn pass_over(broker: NodeId, topic: &TopicImage, index: i32, state: &mut State<'_>, batch: &mut Batch) {
    let image = state.image;
    let mut partition = topic.partitions[&index].clone();
    let Some(order) = state.succession.0.get_mut(&(topic.id, index)) else { return };
    order.retain(|id| *id != broker);

    let may_return = |id: &NodeId| {
        partition.replicas.contains(id) && image.broker(*id).is_some() && partition.directory(*id) != LOST_DIRECTORY
    };
    let is_last_leader = partition.isr.is_empty() && partition.last_known_elr == [broker];
    let successor = order.iter().copied().rfind(may_return).filter(|_| is_last_leader);
    let mut text = format!("the replica on broker {broker} has lost records");
    if let Some(successor) = successor {
        partition.last_known_elr = vec![successor];
        text += &format!(", so broker {successor}, which left the ISR before it, counts as the last known leader");
    }

    let acceptable = |id: NodeId| image.is_active(id);
    let mut change = PartitionChange::new(&partition, topic, index, &acceptable, state);
    change.unclean_shutdown = Some(broker);
    let (record, reason) = match change.build() {
        Some((record, reason)) => (record, reason.because(ElectionTrigger::Restarted, &text)),
        None if successor.is_some() => (unchanged(topic.id, index), ChangeReason { elected: None, text }),
        None => return,
    };

    // An election has cleared the field.
    let last_known_elr = record.last_known_elr.clone().or(successor.map(|id| vec![id.0]));
    batch.push_because(PartitionChangeRecord { last_known_elr, ..record }, reason);
}
