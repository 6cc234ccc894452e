//! Finds the coordinator of a group or a transactional ID.

use lab_protocol::wire::find_coordinator::{Coordinator, GROUP, TRANSACTION};

use super::{
    admin::look_up_coordinator,
    cluster::{Cluster, Stop},
};

pub(super) fn coordinator_of_group(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    Ok(look_up_coordinator(cluster, GROUP, group)?)
}

pub(super) fn coordinator_of_transactions(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<i32, Stop> {
    Ok(look_up_coordinator(cluster, TRANSACTION, id)?.node_id)
}
