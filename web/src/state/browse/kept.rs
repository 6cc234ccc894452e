//! The choices that the cluster browser keeps in the web browser's storage.

use lab_browse::{cluster::Cluster, formats::Formats};

use crate::base::storage::Storage;

/// A choice between two states, under its key in the storage.
#[derive(Clone, Copy)]
pub(crate) struct Switch(&'static str);

pub(crate) const LOCAL_TIME: Switch = Switch("kafka-lab.browse.local-time");
pub(crate) const FOLDED_PARTITIONS: Switch = Switch("kafka-lab.browse.folded-partitions");

impl Switch {
    pub(crate) fn get(self) -> Option<bool> {
        Storage::Local.get(self.0)?.parse().ok()
    }

    pub(crate) fn set(self, is_on: bool) {
        Storage::Local.set(self.0, is_on.to_string());
    }
}

/// Returns the formats that were chosen for a topic.
pub(crate) fn formats(cluster: &Cluster, topic: &str) -> Formats {
    Storage::Local
        .get(&formats_key(cluster, topic))
        .and_then(|json| serde_json::from_str(&json).ok())
        .unwrap_or_default()
}

/// Keeps the formats of a topic, and returns whether they will survive a reload.
pub(crate) fn keep_formats(cluster: &Cluster, topic: &str, formats: &Formats) -> bool {
    let key = formats_key(cluster, topic);
    if *formats == Formats::default() {
        Storage::Local.remove(&key);
        return true;
    }
    Storage::Local.set(&key, serde_json::to_string(formats).expect("plain data"));
    Storage::Local.persists(&key)
}

fn formats_key(cluster: &Cluster, topic: &str) -> String {
    // Each run of `dev` is a new cluster, but its topics are those of the same application.
    let scope = if cluster.is_attached { &cluster.cluster_id } else { "local" };
    format!("kafka-lab.browse.formats.{scope}/{topic}")
}
