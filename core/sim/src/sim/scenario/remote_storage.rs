//! The option `remote-storage`, which gives the brokers an object store for tiered storage (KIP-405).

use super::{Scenario, options::node_setting};

const ENABLE: &str = "remote.log.storage.system.enable";
/// The latency of the store if tiered storage is enabled by Kafka's key alone.
const DEFAULT_LATENCY_US: u64 = 50_000;

impl Scenario {
    /// Enables tiered storage with a store of the given latency, or disables it. The first call also shortens the
    /// interval between copies, whose default suits a cluster that runs for days.
    pub(super) fn set_remote_storage(&mut self, latency_us: Option<u64>) -> Result<(), String> {
        let before = std::mem::replace(&mut self.remote_storage_us, latency_us);
        self.set_of_nodes(ENABLE, &latency_us.is_some().to_string())?;
        if before.is_none() && latency_us.is_some() {
            self.set_of_nodes("remote.log.manager.task.interval.ms", "500")?;
        }
        Ok(())
    }

    fn set_of_nodes(&mut self, key: &str, value: &str) -> Result<(), String> {
        let (value, field) = node_setting(key, value)?;
        field.set(&mut self.node_config, &value);
        Ok(())
    }

    pub(in crate::sim) fn has_remote_storage(&self) -> bool {
        self.node_config.static_value(ENABLE).is_some_and(|value| value == "true")
            || self.of_one_broker.iter().any(|(_, key, value)| key == ENABLE && value == "true")
    }

    pub(in crate::sim) fn remote_latency_us(&self) -> u64 {
        self.remote_storage_us.unwrap_or(DEFAULT_LATENCY_US)
    }
}
