//! When and how an admin operation finds its coordinator or leader again. See [`Transport::retrying`].

use lab_protocol::wire::{
    error::ErrorCode,
    find_coordinator::{Coordinator, GROUP},
};

use super::{AdminError, Transport, find_coordinator};

/// The default deadline of a call: `default.api.timeout.ms` of Kafka's admin client.
pub const API_TIMEOUT_MS: u64 = 60_000;

/// Whether the error `code` means that the broker has lost its role or is not ready, so that the call should start again
/// with its lookup.
pub fn is_transient(code: i16) -> bool {
    matches!(
        ErrorCode::from_code(code),
        ErrorCode::NotLeaderOrFollower
            | ErrorCode::LeaderNotAvailable
            | ErrorCode::FencedLeaderEpoch
            | ErrorCode::OffsetNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotController
            | ErrorCode::ConcurrentTransactions
            | ErrorCode::ThrottlingQuotaExceeded
    )
}

/// Runs `call` with the broker ID of the coordinator of `group`, and again with the new coordinator after a failover.
pub fn with_group_coordinator<C: Transport, T, E: From<AdminError<C::Error>>>(
    cluster: &mut C,
    group: &str,
    mut call: impl FnMut(&mut C, i32) -> Result<T, E>,
) -> Result<T, E> {
    cluster.retrying(|cluster| {
        let coordinator = look_up_coordinator(cluster, GROUP, group)?;
        call(cluster, coordinator.node_id)
    })
}

/// Finds a coordinator after learning the addresses of all brokers, one of which must serve the next lookup if the
/// bootstrap server fails.
pub(in crate::tool) fn look_up_coordinator<C: Transport>(
    cluster: &mut C,
    key_type: i8,
    key: &str,
) -> Result<Coordinator, AdminError<C::Error>> {
    cluster.metadata("listNodes", Some(&[]))?;
    find_coordinator(cluster, key_type, key)
}
