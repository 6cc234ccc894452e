//! Changes many groups or topics in batched requests, and retries only the part of a batch that failed.

use lab_common::sorted::SortedMap;
use lab_protocol::wire::find_coordinator::Coordinator;

use super::{
    admin::{self, AdminError, Transport, is_transient},
    cluster::{Cluster, Stop},
    coordinator::{Coordinators, ItemResult},
};

/// The result of a change for each name.
pub(super) type Changed = SortedMap<String, ItemResult<()>>;

/// Applies a change to each of `names`, in batches. `send` gets the names that are still pending, and returns the
/// results for at least one of them. It must send at most one change, because a retry repeats all its requests.
pub(super) fn change_all(
    names: &[String],
    cluster: &mut Cluster<'_, '_>,
    send: impl Fn(&mut Cluster<'_, '_>, &[&str]) -> Result<Changed, Stop> + Send + Sync + 'static,
) -> Result<Changed, Stop> {
    let is_final =
        |result: &ItemResult<()>| !matches!(result, Err(AdminError::Rejected { code, .. }) if is_transient(*code));
    let batches = cluster.each_batch(names, move |names, _, cluster, _| {
        let mut changed = Changed::new();
        let mut pending = admin::strs(names);
        while !pending.is_empty() {
            let mut results = cluster.retrying(|cluster| send(cluster, &pending))?;
            // If all errors are transient, the request has been retried until its deadline.
            if results.values().any(is_final) {
                results.retain(|_, result| is_final(result));
            }
            pending.retain(|name| !results.contains_key(*name));
            changed.extend(results);
        }
        Ok(changed)
    })?;
    Ok(batches.into_iter().flatten().collect())
}

/// Pairs `names` with their `results`.
pub(super) fn named(names: &[&str], results: Vec<ItemResult<()>>) -> Changed {
    names.iter().map(|name| (*name).to_owned()).zip(results).collect()
}

pub(super) fn delete_topics(names: &[String], cluster: &mut Cluster<'_, '_>) -> Result<Changed, Stop> {
    change_all(names, cluster, |cluster, names| Ok(named(names, admin::delete_topics(cluster, names)?)))
}

/// Deletes groups of any type.
pub(super) fn delete_groups(groups: &[String], cluster: &mut Cluster<'_, '_>) -> Result<Changed, Stop> {
    change_all(groups, cluster, |cluster, groups| {
        let found = Coordinators::find(groups, cluster)?.found;
        let Some(broker) = found.iter().flatten().map(|coordinator| coordinator.node_id).next() else {
            return Ok(named(groups, found.into_iter().map(|result| result.map(drop)).collect()));
        };
        let is_there = |result: &ItemResult<_>| matches!(result, Ok(Coordinator { node_id, .. }) if *node_id == broker);
        let there = Vec::from_iter(groups.iter().zip(&found).filter(|(_, it)| is_there(it)).map(|(group, _)| *group));
        Ok(named(&there, admin::delete_groups(cluster, &there, broker)?))
    })
}
