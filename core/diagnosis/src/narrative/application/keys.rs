//! Finds the keys that change partition when a topic grows.

use lab_common::sorted::SortedMap;
use lab_runtime::trace::{Event, EventKind};

use super::{MAX_ENTRIES, Narratives, Symptom};

/// The time within which producers use new partitions: the default `metadata.max.age.ms`, and a minute.
const DISCOVERY_MS: u64 = 360_000;
const MAX_KEY_BYTES: usize = 256;

/// Maps each (topic, key) to the partition of its latest record.
pub(super) type Keys = SortedMap<(String, String), i32>;

impl Narratives {
    /// A key's partition is its hash modulo the number of partitions (`BuiltInPartitioner.partitionForKey`).
    pub(super) fn observe_key(&mut self, event: &Event) -> Option<()> {
        let EventKind::RecordBuffered { partition, key: Some(key), .. } = &event.kind else { return None };
        let keys = &mut self.application.keys;
        let entry = (partition.topic.to_string(), key.clone());
        if key.len() > MAX_KEY_BYTES || (keys.len() >= MAX_ENTRIES && !keys.contains_key(&entry)) {
            return None;
        }

        let previous = keys.insert(entry, partition.partition)?;
        if previous != partition.partition {
            let mut recent = self.narratives.iter_mut().filter(|it| event.at.ms_since(it.began) <= DISCOVERY_MS);
            let narrative = recent.rfind(|it| it.grown.as_ref().is_some_and(|topic| partition.topic == *topic))?;
            narrative.add_symptom(event.at, Symptom::KeyMoved(key.clone()));
        }
        Some(())
    }
}
