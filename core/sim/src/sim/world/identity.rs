//! The action `configure` for a broker's `advertised.listeners` and `cluster.id`.

use lab_server::node::format_with_records;
use lab_storage::disk::{MemDisk, SyncTarget};

use super::World;
use crate::sim::{
    Scenario,
    network::NodeIndex,
    process::{Role, server_config},
    scenario::CLUSTER_ID,
};

impl World {
    /// Sets `key` on the broker `ix` in `scenario`, which is to replace the world's. The cluster ID is stored in
    /// `meta.properties`, so changing it empties and formats the data directory, as `kafka-storage format` requires.
    pub(in crate::sim) fn configure_identity(
        &mut self,
        scenario: &mut Scenario,
        ix: NodeIndex,
        key: &str,
        value: &str,
    ) -> Result<(), String> {
        let node = &mut self.nodes[ix];
        let id = node.id;
        scenario.set_identity(id, key, value)?;
        if key != CLUSTER_ID {
            return Ok(());
        }
        let config = |scenario: &Scenario| server_config(scenario, self.seed, id, Role::Broker, node.incarnation);
        if config(&self.scenario).cluster_id == scenario.node_config.cluster_id {
            return Err(format!("broker {id} already belongs to this cluster, and formatting would erase its data"));
        }
        if node.process.is_some() {
            return Err(format!("broker {id} is running; stop it first, because a new cluster.id formats its disk"));
        }
        let mut disk = MemDisk::new();
        crate::sim::disks::mount_empty(&mut disk, &config(scenario));
        format_with_records(&mut disk, &config(scenario), &Default::default(), Vec::new())
            .map_err(|error| error.to_string())?;
        let paths: Vec<String> = disk.files().map(|(path, _)| path.to_string()).collect();
        for path in paths {
            disk.sync(&SyncTarget::Path(path)).map_err(|error| error.to_string())?;
        }
        node.disk = disk;
        Ok(())
    }
}
