//! DeleteGroups: deletes empty groups and their offsets (KIP-229; `GroupCoordinatorShard.deleteGroups`).

use lab_protocol::wire::{delete_groups::DeletableGroupResult, error::ErrorCode, group_records::GroupMetadataKey};

use super::{Continuation, Env, Part, classic::State, offset_delete::tombstone, record::GroupRecord, shard::Shard};

impl Shard {
    /// Deletes each of `groups` that has no members, together with its committed offsets. Every group must belong to
    /// this shard's `__consumer_offsets` partition. `gather` is the id of the pending DeleteGroups response, which
    /// receives the results once the write completes.
    pub(super) fn delete_groups(&mut self, env: &mut Env, mut groups: Vec<String>, gather: u64) {
        groups.retain(|group| !self.delete_share_group(env, group, gather));
        if groups.is_empty() {
            return;
        }
        let mut records = Vec::new();
        let results = groups.into_iter().map(|group_id| {
            let modern = self.modern.get(&group_id);
            let classic = self.groups.get(&group_id).filter(|group| !group.is_in(State::Dead));
            let error = match modern.map(|group| group.is_empty()).or(classic.map(|group| group.is_in(State::Empty))) {
                None => ErrorCode::GroupIdNotFound,
                Some(true) => {
                    records.extend(self.offsets.partitions_of(&group_id).into_iter().map(|p| tombstone(&group_id, p)));
                    records.extend(modern.map_or_else(|| vec![group_tombstone(&group_id)], |group| group.tombstones()));
                    ErrorCode::None
                }
                Some(false) => ErrorCode::NonEmptyGroup,
            };
            DeletableGroupResult { group_id, error_code: error.code(), error_message: None }
        });
        let part = Part::Deleted(results.collect());
        env.append(records, Continuation::Part { gather, part });
    }
}

pub(super) fn group_tombstone(group: &str) -> GroupRecord {
    GroupRecord::Group(GroupMetadataKey { group: group.to_owned() }, None)
}
