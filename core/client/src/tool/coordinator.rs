//! Finds the coordinator of a group or a transactional ID.

use super::cluster::{Cluster, Destination, Stop, check};
use lab_protocol::wire::find_coordinator::{Coordinator, FindCoordinatorRequest, GROUP, TRANSACTION};

pub(super) fn coordinator_of_group(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    find(GROUP, group, cluster)
}

pub(super) fn coordinator_of_transactions(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<i32, Stop> {
    Ok(find(TRANSACTION, id, cluster)?.node_id)
}

fn find(key_type: i8, key: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    cluster.metadata("listNodes", Some(&[]))?;
    let request = |version| FindCoordinatorRequest::for_key(version, key_type, key);
    let answer = cluster.request_with(i16::MAX, "findCoordinator", Destination::Any, request, |answer| {
        answer.clone().into_coordinator().error_code
    })?;
    let coordinator = answer.into_coordinator();
    check(coordinator.error_code, coordinator.error_message.as_deref())?;
    cluster.add_broker(coordinator.node_id, &coordinator.host, coordinator.port);
    Ok(coordinator)
}
