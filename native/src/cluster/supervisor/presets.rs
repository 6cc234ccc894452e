//! The broker settings that `up` changes from Kafka's defaults to suit a small local cluster.

use super::layout::{ClusterSpec, Layout, PresetEntry};
use crate::base::properties;

/// Returns the broker settings that Kafka Lab changes from Kafka's defaults to make a cluster of `brokers` brokers
/// usable. Keys that the user has set in `config` are omitted.
pub(crate) fn presets(brokers: u16, config: &[(String, String)]) -> Vec<PresetEntry> {
    let copies = brokers.min(3).to_string();
    // With no delay, a group's first rebalance can end before a new consumer has its topic's metadata. The consumer
    // gets no partitions and rejoins, and kafka-python 3.0 sometimes never applies that second assignment.
    let mut settings = vec![("group.initial.rebalance.delay.ms", "100".to_owned(), "3000")];
    if brokers < 3 {
        settings.push(("offsets.topic.replication.factor", copies.clone(), "3"));
        settings.push(("share.coordinator.state.topic.replication.factor", copies.clone(), "3"));
        settings.push(("share.coordinator.state.topic.min.isr", "1".to_owned(), "2"));
        settings.push(("transaction.state.log.replication.factor", copies, "3"));
        settings.push(("transaction.state.log.min.isr", "1".to_owned(), "2"));
    }
    settings
        .into_iter()
        .filter(|(key, ..)| !config.iter().any(|(given, _)| given == key))
        .map(|(key, value, kafka_default)| PresetEntry { key: key.into(), value, kafka_default: kafka_default.into() })
        .collect()
}

impl Layout {
    /// Adds the presets for `__share_group_state` to the nodes' `configs`, if the cluster was created before the lab had
    /// share groups. A key that any node already sets is left alone.
    pub(super) fn add_share_presets(&mut self, configs: &mut [String], spec: &ClusterSpec) {
        for preset in presets(spec.brokers, &spec.config).into_iter().filter(|preset| preset.key.starts_with("share."))
        {
            let is_set = |config: &String| {
                properties::load(config).is_ok_and(|all| all.iter().any(|(key, _)| *key == preset.key))
            };
            if !configs.iter().any(is_set) && self.file.presets.iter().all(|known| known.key != preset.key) {
                configs.iter_mut().for_each(|config| *config = properties::set(config, &preset.key, &preset.value));
                self.file.presets.push(preset);
            }
        }
    }
}
