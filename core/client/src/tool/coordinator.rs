//! Finds the coordinator of a group or a transactional ID.

use lab_protocol::wire::find_coordinator::{Coordinator, GROUP, TRANSACTION};

use super::{
    admin::{self, Transport},
    cluster::{Cluster, Stop},
};

pub(super) fn coordinator_of_group(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    find(GROUP, group, cluster)
}

pub(super) fn coordinator_of_transactions(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<i32, Stop> {
    Ok(find(TRANSACTION, id, cluster)?.node_id)
}

fn find(key_type: i8, key: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    cluster.metadata("listNodes", Some(&[]))?;
    Ok(admin::find_coordinator(cluster, key_type, key)?)
}
