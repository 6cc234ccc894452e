//! Failed log directories (KIP-858), and moves between directories (KIP-113).

use lab_common::text::count;
use lab_runtime::view::{BrokerView, ClusterView, DirectoryView};

use super::{Health, Level, Problem};
use crate::cluster::{brokers, is_internal_topic, runs};

/// Returns a broker's log directories with their numbers, which start at 1.
pub fn numbered(broker: &BrokerView) -> impl Iterator<Item = (usize, &DirectoryView)> {
    (1..).zip(&broker.directories)
}

fn path(broker: &BrokerView, number: usize) -> &str {
    numbered(broker).find(|it| it.0 == number).map_or("", |(_, directory)| &directory.path)
}

/// Reports a replica that is moving to another directory.
pub fn moving(view: &ClusterView) -> Option<Health> {
    brokers(view).filter(|(node, _)| runs(node)).find_map(|(node, broker)| {
        let (replica, future) = broker.replicas.iter().find_map(|it| Some((it, it.future.as_ref()?)))?;
        let cause = format!("its future replica in {} is catching up", path(broker, future.directory));
        let health = Health::new(
            Problem::DirectoryMove,
            Level::Healthy,
            format!("Moving {} on broker {}", replica.name, node.id),
            cause,
        );
        Some(Health { partition: Some(replica.name.clone()), ..health })
    })
}

/// Reports a failed directory of a running broker.
pub(super) fn problem(view: &ClusterView) -> Option<Health> {
    brokers(view).filter(|(node, _)| runs(node)).find_map(|(node, broker)| {
        let failed = broker.directories.iter().find(|directory| directory.is_offline)?;
        let cause = format!("{} has failed, with {}", failed.path, count(failed.offline.len(), "replica"));
        let health = Health::new(
            Problem::FailedDirectory,
            Level::Degraded,
            format!("Broker {} has an offline log directory", node.id),
            cause,
        )
        .caused_by(node.id);
        Some(Health { partition: failed.offline.iter().find(|it| !is_internal_topic(&it.topic)).cloned(), ..health })
    })
}
