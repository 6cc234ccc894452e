//! `groups describe --trend`: samples a group's offsets, and judges the trend of its lag.

use std::{collections::BTreeMap, thread, time::Duration};

use lab_core::{
    id::TopicPartition,
    metrics::{LagSample, LagStatus},
    tool::admin::{self, GroupDescription, LATEST, OnPartitionError},
};

use super::leaders;
use crate::{admin::Connections, failure::Outcome};

/// The number of intervals into which the window is divided.
const INTERVALS: u32 = 10;

/// The samples of each partition that has a committed offset and a leader.
#[derive(Default)]
pub(super) struct Window(BTreeMap<TopicPartition, Vec<LagSample>>);

impl Window {
    pub(super) fn sample(cluster: &mut Connections, group_id: &str, coordinator: i32, seconds: u32) -> Outcome<Self> {
        let mut window = Self::default();
        for interval in 0..=INTERVALS {
            if interval > 0 {
                thread::sleep(Duration::from_secs(seconds.into()) / INTERVALS);
            }
            let committed = admin::committed_offsets(cluster, group_id, coordinator)?;
            let leaders = leaders(cluster, &committed.keys().cloned().collect())?;
            for (name, end) in admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Skip)? {
                if let Some(committed) = committed.get(&name) {
                    window.0.entry(name).or_default().push(LagSample { committed: committed.offset, end });
                }
            }
        }
        Ok(window)
    }

    pub(super) fn status(&self, group: &GroupDescription, name: &TopicPartition) -> Option<LagStatus> {
        LagStatus::of(self.0.get(name)?, group.members.iter().any(|member| member.partitions.contains(name)))
    }

    /// Returns the worst status of the group's partitions.
    pub(super) fn worst(&self, group: &GroupDescription) -> Option<LagStatus> {
        self.0.keys().filter_map(|name| self.status(group, name)).max()
    }
}
