//! The transfers that a picture can draw. The clock is held for no others.

use lab_common::id::TopicPartition;
use lab_diagnosis::Subject;

use crate::{
    Scene,
    activity::{Channel, Transfer, is_drawn},
};

/// The channels and partitions that a picture draws. `None` means all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Focus {
    pub channels: Option<Vec<Channel>>,
    pub partitions: Option<Vec<TopicPartition>>,
}

impl Focus {
    /// Returns the focus of a scene with a layout of its own, which is about `partition`.
    pub fn of_scene(scene: Scene, partition: &TopicPartition) -> Self {
        use Channel::{Acknowledge, EndTransaction, Marker, Read, Replicate, Write};
        let channels = match scene {
            Scene::Gate => vec![Write, Read],
            Scene::Machine => vec![Write, Acknowledge, Read],
            Scene::Batch => vec![Write],
            Scene::Transaction => vec![Write, EndTransaction, Marker],
            Scene::Tiered => vec![Write, Replicate, Read],
            _ => Vec::new(),
        };
        let has_one_partition = !matches!(scene, Scene::Gate | Scene::Transaction);
        Self { channels: Some(channels), partitions: has_one_partition.then(|| vec![partition.clone()]) }
    }

    /// Returns the focus of the whole map once it has turned to `subject`, whatever its subject was before.
    pub fn turned_to(&self, subject: &Subject) -> Self {
        use Channel::{
            Acknowledge, Commit, EndTransaction, External, FromController, Handover, Marker, Membership, Quorum, Read,
            Replicate, ToController, Write,
        };
        let (own, partitions): (&[Channel], _) = match subject {
            Subject::Partition(partition) => (
                &[Write, Acknowledge, Replicate, EndTransaction, Marker, Handover, Read, External],
                Some(vec![partition.clone()]),
            ),
            // The map knows the group's partitions, and reports them long before one is read by a new owner.
            Subject::Group(_) => (&[Membership, Commit, Handover, Read, External], self.partitions.clone()),
            Subject::Quorum => (&[], self.partitions.clone()),
        };

        let mut channels = [own, &[Quorum, FromController]].concat();
        channels.extend(self.has_channel(ToController).then_some(ToController));
        Self { channels: Some(channels), partitions }
    }

    pub fn includes(&self, transfer: &Transfer) -> bool {
        self.has_channel(transfer.channel)
            && transfer.partition.as_ref().is_none_or(|name| !is_drawn(name) || self.has_partition(name))
    }

    pub(crate) fn has_channel(&self, channel: Channel) -> bool {
        self.channels.as_ref().is_none_or(|channels| channels.contains(&channel))
    }

    pub(crate) fn has_partition(&self, partition: &TopicPartition) -> bool {
        self.partitions.as_ref().is_none_or(|partitions| partitions.contains(partition))
    }
}
