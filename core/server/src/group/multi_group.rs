//! Requests that cover several groups, possibly in different `__consumer_offsets` partitions. Each partition
//! contributes a part, and the response is sent when the last part arrives.

use std::collections::VecDeque;

use lab_common::{
    id::EventId,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::{
    authorize::Resource,
    wire::{
        delete_groups::{DeletableGroupResult, DeleteGroupsResponse},
        describe_groups::DescribedGroup,
        list_groups::{ListGroupsRequest, ListGroupsResponse},
        offset_fetch::{OffsetFetchRequestGroup, OffsetFetchResponseGroup},
    },
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Continuation, Effect, GroupCoordinator, Part, offset_fetch};
use crate::metadata::image::MetadataImage;

/// A DeleteGroups or OffsetFetch request whose response is waiting for the results of all its groups.
#[derive(Clone, Debug)]
pub(super) struct PendingResponse {
    reply: Reply,
    /// The ids of the groups that the request names, in request order. They determine when all results have arrived,
    /// and the order of the results in the response.
    groups: Vec<String>,
    parts: Vec<Part>,
}

/// The complete results of a DeleteGroups (`Deleted`) or OffsetFetch (`Fetched`) request for all its groups, with the
/// handle on which to send the response.
#[derive(Clone, Debug)]
pub(crate) enum Gathered {
    Deleted(Reply, DeleteGroupsResponse),
    Fetched(Reply, Vec<OffsetFetchResponseGroup>),
}

impl GroupCoordinator {
    /// Handles OffsetFetch for one or more groups. `may` checks whether the client may describe a group or topic.
    ///
    /// With `stable` (the request's `require_stable`), offset commits that are still replicating are awaited and
    /// included. A partition with an offset commit in an open transaction then fails with `UNSTABLE_OFFSET_COMMIT`.
    pub(crate) fn offset_fetch(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        groups: &[OffsetFetchRequestGroup],
        stable: bool,
        may: &dyn Fn(Resource<'_>) -> bool,
    ) {
        let ids = groups.iter().map(|g| g.group_id.clone()).collect();
        let gather = self.start_gather(reply, ids);
        for group in groups {
            let resource = Resource::Group(&group.group_id);
            if !may(resource) {
                let part = Part::Fetched(offset_fetch::group_error(group, resource.denied()));
                self.runtime.emit(Effect::Gathered(gather, part));
                continue;
            }
            let partition = self.runtime.partition_for(image, &group.group_id);
            let topics = group.topics.as_deref();
            let served = self.runtime.serve(ctx, image, partition, |shard, env| {
                let modern = shard.modern.get(&group.group_id);
                let part = Part::Fetched(
                    match modern.map(|g| g.check_offset_fetch(group.member_id.as_deref(), group.member_epoch)) {
                        Some(Err(error)) => offset_fetch::group_error(group, error),
                        _ => shard.offset_fetch(&group.group_id, topics, stable, may),
                    },
                );
                if stable {
                    env.append(Vec::new(), Continuation::Part { gather, part });
                } else {
                    env.emit(Effect::Gathered(gather, part));
                }
            });
            if let Err(error) = served {
                let part = Part::Fetched(offset_fetch::group_error(group, error));
                self.runtime.emit(Effect::Gathered(gather, part));
            }
        }
    }

    #[cfg(test)]
    pub(crate) fn delete_groups(&mut self, ctx: &mut Ctx, image: &MetadataImage, reply: Reply, groups: Vec<String>) {
        self.delete_allowed_groups(ctx, image, reply, groups, Vec::new());
    }

    /// Handles DeleteGroups. A group that is listed twice gets one result. The `denied` groups come last, with
    /// GROUP_AUTHORIZATION_FAILED.
    pub(crate) fn delete_allowed_groups(
        &mut self,
        ctx: &mut Ctx,
        image: &MetadataImage,
        reply: Reply,
        mut groups: Vec<String>,
        mut denied: Vec<String>,
    ) {
        let mut seen = SortedSet::new();
        denied.retain(|group| seen.insert(group.clone()));
        groups.retain(|group| seen.insert(group.clone()));
        let mut by_partition: SortedMap<i32, Vec<String>> = SortedMap::new();
        for group in &groups {
            by_partition.entry(self.runtime.partition_for(image, group)).or_default().push(group.clone());
        }
        groups.extend(denied.iter().cloned());
        let gather = self.start_gather(reply, groups);
        for group_id in denied {
            let error_code = Resource::Group(&group_id).denied().code();
            let part = Part::Deleted(vec![DeletableGroupResult { group_id, error_code, error_message: None }]);
            self.runtime.emit(Effect::Gathered(gather, part));
        }
        for (partition, groups) in by_partition {
            let requested = groups.clone();
            let served =
                self.runtime.serve(ctx, image, partition, |shard, env| shard.delete_groups(env, groups, gather));
            if let Err(error) = served {
                let error_code = error.code();
                let rejected = requested.into_iter().map(|group_id| DeletableGroupResult {
                    group_id,
                    error_code,
                    error_message: None,
                });
                self.runtime.emit(Effect::Gathered(gather, Part::Deleted(rejected.collect())));
            }
        }
    }

    pub(crate) fn describe(&self, image: &MetadataImage, version: i16, group_id: &str) -> DescribedGroup {
        match self.runtime.active(self.runtime.partition_for(image, group_id)) {
            Ok(shard) => shard.describe(version, group_id),
            Err(error) => {
                DescribedGroup { group_id: group_id.to_owned(), error_code: error.code(), ..Default::default() }
            }
        }
    }

    /// Handles ListGroups. Responds with an error while any of this broker's `__consumer_offsets` partitions is
    /// loading, because the list would be incomplete.
    pub(crate) fn list(&self, request: &ListGroupsRequest) -> ListGroupsResponse {
        let mut groups = Vec::new();
        for (partition, _) in self.contexts() {
            match self.runtime.active(partition) {
                Ok(shard) => groups.extend(shard.list(request)),
                Err(error) => return ListGroupsResponse { error_code: error.code(), ..Default::default() },
            }
        }
        ListGroupsResponse { groups, ..Default::default() }
    }

    fn start_gather(&mut self, reply: Reply, groups: Vec<String>) -> u64 {
        self.last_gather += 1;
        self.gathers.insert(self.last_gather, PendingResponse { reply, groups, parts: Vec::new() });
        self.last_gather
    }

    /// Adds the results for some groups, `part`, to the pending DeleteGroups or OffsetFetch response `id`. Once every
    /// group has a result, returns them all in request order, with the trace event `cause` as the response's cause.
    pub(crate) fn gathered(&mut self, id: u64, part: Part, cause: Option<EventId>) -> Option<Gathered> {
        let gather = self.gathers.get_mut(&id)?;
        gather.parts.push(part);
        if gather.parts.iter().map(Part::groups).sum::<usize>() < gather.groups.len() {
            return None;
        }
        let PendingResponse { mut reply, groups, parts } = self.gathers.remove(&id)?;
        reply.cause = cause;
        // A group that was requested twice has two positions, which its parts fill in order.
        let mut places: SortedMap<&String, VecDeque<usize>> = SortedMap::new();
        groups.iter().enumerate().for_each(|(at, group)| places.entry(group).or_default().push_back(at));
        let mut place = |id: &String| places.get_mut(id).and_then(VecDeque::pop_front);
        let mut deleted = None;
        let mut fetched = Vec::new();
        for part in parts {
            match part {
                Part::Deleted(results) => deleted.get_or_insert_with(Vec::new).extend(results),
                Part::Fetched(group) => fetched.push(group),
            }
        }
        Some(match deleted {
            Some(mut results) => {
                results.sort_by_cached_key(|r| place(&r.group_id));
                Gathered::Deleted(reply, DeleteGroupsResponse { results, ..Default::default() })
            }
            None => {
                fetched.sort_by_cached_key(|g| place(&g.group_id));
                Gathered::Fetched(reply, fetched)
            }
        })
    }
}
