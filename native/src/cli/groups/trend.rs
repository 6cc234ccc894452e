//! `groups describe --trend`: samples a group's offsets, and judges the trend of its lag.

use std::{thread, time::Duration};

use lab_client::tool::admin::{self, GroupDescription, LATEST, OnPartitionError};
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_runtime::metrics::{LagSample, LagStatus};

use super::leaders;
use crate::{base::failure::Outcome, client::admin::Connections};

/// The number of intervals into which the window is divided.
const INTERVALS: u32 = 10;

/// The samples of each partition that has a committed offset and a leader.
pub(super) struct Window {
    pub(super) seconds: u32,
    samples: SortedMap<TopicPartition, Vec<LagSample>>,
}

impl Window {
    pub(super) fn sample(cluster: &mut Connections, group_id: &str, seconds: u32) -> Outcome<Self> {
        let mut window = Self { seconds, samples: SortedMap::new() };
        for interval in 0..=INTERVALS {
            if interval > 0 {
                thread::sleep(Duration::from_secs(seconds.into()) / INTERVALS);
            }
            let (ends, committed) = admin::with_group_coordinator(cluster, group_id, |cluster, coordinator| {
                let committed = admin::committed_offsets(cluster, group_id, coordinator)?;
                let leaders = leaders(cluster, &committed.keys().cloned().collect())?;
                Outcome::Ok((admin::list_offsets(cluster, &leaders, LATEST, OnPartitionError::Skip)?, committed))
            })?;
            for (name, end) in ends {
                if let Some(committed) = committed.get(&name) {
                    window.samples.entry(name).or_default().push(LagSample { committed: committed.offset, end });
                }
            }
        }
        Ok(window)
    }

    pub(super) fn status(&self, group: &GroupDescription, name: &TopicPartition) -> Option<LagStatus> {
        LagStatus::of(self.samples.get(name)?, group.members.iter().any(|member| member.partitions.contains(name)))
    }

    /// Returns the worst status of the group's partitions.
    pub(super) fn worst(&self, group: &GroupDescription) -> Option<LagStatus> {
        self.samples.keys().filter_map(|name| self.status(group, name)).max()
    }
}
