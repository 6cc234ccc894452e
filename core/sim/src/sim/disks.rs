//! The failure and replacement of a broker's only disk.

use lab_common::{
    hash::child_seed,
    id::{NodeId, Uuid},
};
use lab_runtime::trace::EventKind;
use lab_storage::disk::{MemDisk, SyncTarget};

use super::{
    World,
    network::NodeIndex,
    process::{Role, server_config},
};

impl World {
    /// Fails the disk of broker `id`. The broker halts without a controlled shutdown, because it has no other log
    /// directory (`LogManager.handleLogDirFailure`), and cannot start until the disk is replaced.
    pub(super) fn fail_disk(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.broker_index(id)?;
        if self.nodes[ix].has_failed_disk {
            return Err(format!("the disk of broker {id} has already failed"));
        }
        self.nodes[ix].has_failed_disk = true;
        let failed = self.record_event(ix, None, || EventKind::DiskFailed);
        if self.nodes[ix].process.is_some() {
            let stopped = self.record_event(ix, Some(failed), || EventKind::Stopped);
            self.end_process(ix, stopped);
        }
        Ok(())
    }

    /// Gives broker `id`, which must be down, an empty disk. Formatting generates a new directory id (KIP-858).
    pub(super) fn replace_disk(&mut self, id: NodeId) -> Result<(), String> {
        let ix = self.broker_index(id)?;
        if self.nodes[ix].process.is_some() {
            return Err(format!("broker {id} is running; stop it before you replace its disk"));
        }
        let mut config = server_config(&self.scenario, self.seed, id, Role::Broker, self.nodes[ix].incarnation);
        config.directory_id = Uuid::random(&mut fastrand::Rng::with_seed(child_seed(config.seed, self.now.0)));
        let mut disk = MemDisk::new();
        disk.set_clock(self.clock().wall_ms);
        lab_server::node::format(&mut disk, &config).map_err(|error| error.to_string())?;
        for path in disk.files().map(|(path, _)| path.to_owned()).collect::<Vec<_>>() {
            disk.sync(&SyncTarget::Path(path)).map_err(|error| error.to_string())?;
        }
        let node = &mut self.nodes[ix];
        (node.disk, node.has_failed_disk, node.sync_extra_us) = (disk, false, 0);
        if let Some(broker) = node.last_view.node.as_mut().and_then(|view| view.broker.as_mut()) {
            (broker.replicas, broker.storage_error) = (Vec::new(), None);
        }
        self.record_event(ix, None, || EventKind::DiskReplaced);
        Ok(())
    }

    fn broker_index(&self, id: NodeId) -> Result<NodeIndex, String> {
        let ix = self.index(id).ok_or_else(|| format!("there is no node {id}"))?;
        if self.nodes[ix].role == Role::Broker { Ok(ix) } else { Err(format!("node {id} is not a broker")) }
    }
}

#[cfg(test)]
mod tests {
    use crate::sim::{Scenario, World, read_action};

    #[test]
    fn impossible_disk_actions_are_rejected() {
        let mut world = World::new(Scenario::parse("sandbox").unwrap(), 1);
        let mut act = |line| world.act(&read_action(line).unwrap());
        assert_eq!(act("disk-fail 1"), Ok(()));
        for (line, why) in [
            ("disk-fail 1", "has already failed"),
            ("start 1", "its disk has failed"),
            ("disk-replace 2", "is running"),
            ("disk-fail 101", "is not a broker"),
            ("disk-replace 9", "there is no node 9"),
        ] {
            assert!(act(line).unwrap_err().contains(why), "{line}");
        }
        assert_eq!(act("disk-replace 1").and_then(|()| act("start 1")), Ok(()));
    }

    #[test]
    fn the_view_reports_a_failed_disk_until_it_is_replaced() {
        let mut world = World::new(Scenario::parse("sandbox").unwrap(), 1);
        world.run_until(lab_runtime::seam::Time::from_ms(5000));
        for (line, error) in [("disk-fail 1", Some("the disk has failed")), ("disk-replace 1", None)] {
            world.act(&read_action(line).unwrap()).unwrap();
            assert_eq!(world.view().nodes[0].broker.as_ref().unwrap().storage_error.as_deref(), error);
        }
    }
}
