//! Which offset commits and fetches a consumer group accepts (`ConsumerGroup.validateOffsetCommit`,
//! `validateOffsetFetch`). A share group has no committed offsets.

use lab_common::bug;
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
        let partitions = response.topics.iter().flat_map(|topic| {
            let valid = topic.partitions.iter().filter(|part| part.error_code == 0);
            valid.map(|part| PartitionKey { topic_id: topic.topic_id, partition: part.partition_index })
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
        let partitions = response.topics.iter().flat_map(|topic| {
            let valid = topic.partitions.iter().filter(|part| part.error_code == 0);
            valid.map(|part| PartitionKey { topic_id: topic.topic_id, partition: part.partition_index })
        });
        if member.may_commit(request.generation_id, partitions) { Ok(()) } else { Err(member.stale_epoch_error()) }
    }

    /// Returns the member that commits, or `None` for an administrator, who may commit while the group is empty.
    fn committer(&self, member_id: &str, epoch: i32) -> Result<Option<&Member>, ErrorCode> {
        if self.is_share() {
            Err(ErrorCode::GroupIdNotFound)
        } else if epoch < 0 && self.is_empty() {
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
    fn may_commit(&self, epoch: i32, partitions: impl Iterator<Item = PartitionKey>) -> bool {
        let current = &self.current;
        bug!(StaleEpochCommits => epoch = current.epoch);
        let is_owned_since =
            |key: Unit| current.assigned.get(&key).or(current.revoking.get(&key)).is_some_and(|since| *since <= epoch);
        epoch == current.epoch || (epoch < current.epoch && partitions.map(Unit::Partition).all(is_owned_since))
    }

    fn stale_epoch_error(&self) -> ErrorCode {
        if self.is_classic() { ErrorCode::IllegalGeneration } else { ErrorCode::StaleMemberEpoch }
    }
}
