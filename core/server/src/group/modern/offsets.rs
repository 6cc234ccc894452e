//! Which offset commits and fetches a consumer group or streams group accepts (`validateOffsetCommit`,
//! `validateOffsetFetch`). A share group has no committed offsets.

use lab_common::{bug, id::Uuid};
use lab_protocol::wire::{
    error::ErrorCode,
    offset_commit::{OffsetCommitRequest, OffsetCommitResponse},
    txn_offset_commit::{TxnOffsetCommitRequest, TxnOffsetCommitResponse},
};

use super::{Member, ModernGroup, Unit};
use crate::replica::PartitionKey;

/// The first OffsetCommit version that members of the consumer protocol may use.
const MEMBER_EPOCH_SINCE: i16 = 9;

impl ModernGroup {
    /// Checks an OffsetCommit. Partitions that already have an error in `response` are ignored.
    pub(in crate::group) fn check_offset_commit(
        &self,
        version: i16,
        request: &OffsetCommitRequest,
        response: &OffsetCommitResponse,
    ) -> Result<(), ErrorCode> {
        let epoch = request.generation_id_or_member_epoch;
        let Some(member) = self.committer(&request.member_id, epoch)? else { return Ok(()) };
        if !member.is_classic() && version < MEMBER_EPOCH_SINCE {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let partitions = request.topics.iter().zip(&response.topics).flat_map(|(named, topic)| {
            let valid = topic.partitions.iter().filter(|part| part.error_code == 0);
            valid.map(|part| self.unit_of(&named.name, topic.topic_id, part.partition_index))
        });
        if member.may_commit(epoch, partitions) { Ok(()) } else { Err(member.stale_epoch_error()) }
    }

    pub(in crate::group) fn check_txn_offset_commit(
        &self,
        request: &TxnOffsetCommitRequest,
        response: &TxnOffsetCommitResponse,
    ) -> Result<(), ErrorCode> {
        // Producers from before KIP-447 do not identify the consumer.
        if !self.is_share()
            && request.generation_id == -1
            && request.member_id.is_empty()
            && request.group_instance_id.is_none()
        {
            return Ok(());
        }
        let Some(member) = self.committer(&request.member_id, request.generation_id)? else { return Ok(()) };
        let partitions = request.topics.iter().zip(&response.topics).flat_map(|(named, topic)| {
            let valid = topic.partitions.iter().filter(|part| part.error_code == 0);
            valid.map(|part| self.unit_of(&named.name, topic.topic_id, part.partition_index))
        });
        if member.may_commit(request.generation_id, partitions) { Ok(()) } else { Err(member.stale_epoch_error()) }
    }

    /// Returns the unit that entitles its owner to commit an offset for a partition.
    fn unit_of(&self, topic: &str, topic_id: Uuid, partition: i32) -> Unit {
        self.task_of(topic, partition).unwrap_or(Unit::Partition(PartitionKey { topic_id, partition }))
    }

    /// Returns the member that commits, or `None` for an administrator, who may commit while the group is empty.
    fn committer(&self, member_id: &str, epoch: i32) -> Result<Option<&Member>, ErrorCode> {
        if self.is_share() {
            Err(ErrorCode::GroupIdNotFound)
        } else if epoch < 0 && self.is_empty() || self.is_streams() && bug!(StaleTaskCommits) {
            Ok(None)
        } else {
            self.member(member_id).map(Some).map_err(|error| error.code)
        }
    }

    pub(in crate::group) fn check_offset_fetch(&self, member_id: Option<&str>, epoch: i32) -> Result<(), ErrorCode> {
        if self.is_share() || (member_id.is_none() && epoch < 0) {
            return Ok(());
        }
        let member = member_id.and_then(|id| self.members.get(id)).ok_or(ErrorCode::UnknownMemberId)?;
        if epoch == member.current.epoch { Ok(()) } else { Err(member.stale_epoch_error()) }
    }
}

impl Member {
    /// Whether a commit with `epoch` is safe. An older epoch is, for partitions that the member has owned ever since
    /// (KIP-1251).
    fn may_commit(&self, epoch: i32, mut units: impl Iterator<Item = Unit>) -> bool {
        let current = &self.current;
        bug!(StaleEpochCommits => epoch = current.epoch);
        let is_owned_since =
            |key: Unit| current.assigned.get(&key).or(current.revoking.get(&key)).is_some_and(|since| *since <= epoch);
        epoch == current.epoch || (epoch < current.epoch && units.all(is_owned_since))
    }

    fn stale_epoch_error(&self) -> ErrorCode {
        if self.is_classic() { ErrorCode::IllegalGeneration } else { ErrorCode::StaleMemberEpoch }
    }
}
