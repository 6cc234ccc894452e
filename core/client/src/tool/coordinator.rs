//! Finds the coordinators of groups and transactional IDs, and sends each coordinator one request for all its groups.

use lab_common::sorted::SortedMap;
use lab_protocol::wire::find_coordinator::{Coordinator, GROUP, TRANSACTION};

use super::{
    admin::{AdminError, Transport, find_coordinators, look_up_coordinator},
    cluster::{Cluster, Stop},
};

/// The result for one resource of a batched request.
pub(super) type ItemResult<T> = Result<T, AdminError<Stop>>;

/// The coordinators of a batch of groups.
pub(super) struct Coordinators<'a> {
    groups: &'a [&'a str],
    /// The coordinator of each group, in the order of the groups.
    pub found: Vec<ItemResult<Coordinator>>,
}

impl<'a> Coordinators<'a> {
    pub(super) fn find(groups: &'a [&'a str], cluster: &mut Cluster<'_, '_>) -> Result<Self, Stop> {
        // If the bootstrap server fails, another broker must serve the next lookup.
        cluster.metadata("listNodes", Some(&[]))?;
        Ok(Self { groups, found: find_coordinators(cluster, GROUP, groups)? })
    }

    /// Runs `call` once for each coordinator, with its groups and its broker ID (Kafka: `AdminApiDriver`). Returns the
    /// results in the order of the groups.
    pub(super) fn request<'b, 'c, T>(
        &self,
        cluster: &mut Cluster<'b, 'c>,
        call: impl Fn(&mut Cluster<'b, 'c>, &[&str], i32) -> Result<Vec<ItemResult<T>>, Stop>,
    ) -> Result<Vec<ItemResult<T>>, Stop> {
        let mut results = SortedMap::new();
        let mut by_broker: SortedMap<i32, Vec<usize>> = SortedMap::new();
        for (index, found) in self.found.iter().enumerate() {
            match found {
                Ok(coordinator) => by_broker.entry(coordinator.node_id).or_default().push(index),
                Err(error) => results.extend([(index, Err(error.clone()))]),
            }
        }
        for (broker, indexes) in by_broker {
            let groups = Vec::from_iter(indexes.iter().map(|index| self.groups[*index]));
            results.extend(indexes.into_iter().zip(call(cluster, &groups, broker)?));
        }
        Ok(results.into_iter().map(|(_, result)| result).collect())
    }
}

pub(super) fn coordinator_of_group(group: &str, cluster: &mut Cluster<'_, '_>) -> Result<Coordinator, Stop> {
    Ok(look_up_coordinator(cluster, GROUP, group)?)
}

pub(super) fn coordinator_of_transactions(id: &str, cluster: &mut Cluster<'_, '_>) -> Result<i32, Stop> {
    Ok(look_up_coordinator(cluster, TRANSACTION, id)?.node_id)
}
