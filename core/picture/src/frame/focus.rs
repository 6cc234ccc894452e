//! The transfers that a picture can draw. The clock is held for no others.

use lab_common::id::TopicPartition;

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
