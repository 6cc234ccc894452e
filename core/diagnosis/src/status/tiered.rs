//! The problems of tiered storage (KIP-405).

use lab_common::text::count;
use lab_runtime::view::{ClusterView, RemoteStorageFault, ReplicaView};

use super::{Health, Level, Problem};
use crate::cluster::{brokers, runs};

/// Returns the leader replicas of the running brokers.
pub fn leaders(view: &ClusterView) -> impl Iterator<Item = &ReplicaView> {
    let replicas = brokers(view).filter(|(node, _)| runs(node)).flat_map(|(_, broker)| &broker.replicas);
    replicas.filter(|replica| replica.is_leader)
}

/// Returns the number of segments that wait for their upload.
pub fn backlog(view: &ClusterView) -> usize {
    leaders(view).filter_map(|it| it.tiered.as_ref()).map(|tier| tier.backlog_segments as usize).sum()
}

/// Reports an injected fault of the object store, or else the error that a leader last had from it.
pub(super) fn problem(view: &ClusterView) -> Option<Health> {
    let failing = leaders(view).find_map(|it| Some((it, it.tiered.as_ref()?.error.as_ref()?)));
    let health = match (view.remote_storage.as_ref().map(|store| store.fault).unwrap_or_default(), failing) {
        (RemoteStorageFault::Slow { ms }, _) => Health::new(
            Problem::RemoteStorage,
            Level::Degraded,
            "Slow remote storage",
            format!("each request takes {ms} ms longer"),
        ),
        (RemoteStorageFault::None, _) => {
            Health::new(Problem::RemoteStorage, Level::Degraded, "The last remote request failed", failing?.1)
        }
        _ => {
            let cause =
                format!("old offsets cannot be read, and the upload backlog is {}", count(backlog(view), "segment"));
            Health::new(Problem::RemoteStorage, Level::Degraded, "Remote storage is unavailable", cause)
        }
    };
    Some(Health { partition: failing.map(|(replica, _)| replica.name.clone()), ..health })
}
