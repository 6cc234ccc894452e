//! Offset commits: periodic, manual, and before partitions are revoked (`ConsumerCoordinator`).

use bytes::Bytes;
use lab_common::{id::TopicPartition, sorted::SortedMap};
use lab_protocol::wire::{
    error::ErrorCode,
    frame,
    offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
};
use lab_runtime::machine::Ctx;

use super::{Membership, Stage, Tag, offsets::LAST_VERSION_BY_NAME};
use crate::client::{OffsetAndEpoch, OffsetCommits, last_error::LastError, links::Peer, producer::GroupOffsets};

/// An offset commit that the application requested.
#[derive(Clone, Debug)]
pub(super) struct ManualCommit {
    offsets: SortedMap<TopicPartition, OffsetAndEpoch>,
    /// The deadline of a `commitSync`, or `None` for `commitAsync`.
    sync_until_ms: Option<u64>,
    sent: bool,
}

impl Membership {
    /// Queues a commit of `offsets`, like `commitSync` if `sync` is set and like `commitAsync` otherwise. Only
    /// `commitSync` blocks the application and is retried, for up to `default.api.timeout.ms`
    /// (`ConsumerCoordinator.commitOffsetsSync`).
    pub(in crate::client) fn commit_manually(
        &mut self,
        ctx: &Ctx<'_>,
        offsets: SortedMap<TopicPartition, OffsetAndEpoch>,
        sync: bool,
    ) {
        let sync_until_ms = sync.then_some(ctx.ms() + self.config.default_api_timeout_ms);
        self.by_hand = Some(ManualCommit { offsets, sync_until_ms, sent: false });
    }

    pub(in crate::client) fn waits_for_commit(&self) -> bool {
        self.commit_deadline_ms().is_some()
    }

    /// Returns the time at which the pending `commitSync` times out, or `None` if no such commit is pending.
    pub(super) fn commit_deadline_ms(&self) -> Option<u64> {
        self.by_hand.as_ref()?.sync_until_ms
    }

    /// Times out an overdue `commitSync` (`TimeoutException`). A request that was already sent may still succeed.
    pub(super) fn expire_commit(&mut self, ctx: &Ctx<'_>) {
        if self.commit_deadline_ms().is_some_and(|until_ms| until_ms <= ctx.ms()) {
            self.by_hand = None;
            self.last_error =
                Some(LastError::new("an offset commit failed: it did not complete within default.api.timeout.ms"));
        }
    }

    /// Sends the application's pending offset commit, if any. If the group is rebalancing or has removed this member,
    /// the partitions may have a new owner, so the commit fails without being sent (`CommitFailedException`,
    /// `RebalanceInProgressException`).
    pub(super) fn send_manual_commit(&mut self, ctx: &mut Ctx<'_>, coordinator: Peer) {
        if self.committing || self.not_before_ms > ctx.ms() {
            return;
        }
        let Some(by_hand) = &mut self.by_hand else { return };
        if self.stage != Stage::Stable {
            self.by_hand = None;
            self.last_error =
                Some(LastError::new("an offset commit failed: the group is rebalancing or has removed this consumer"));
            return;
        }
        by_hand.sent = true;
        let (offsets, sync) = (by_hand.offsets.clone(), by_hand.sync_until_ms.is_some());
        if !self.commit(ctx, coordinator, &offsets) || !sync {
            self.by_hand = None;
        }
    }

    /// Whether `enable.auto.commit` is on and the member is in a stable generation.
    pub(super) fn can_auto_commit(&self) -> bool {
        self.config.enable_auto_commit && self.stage == Stage::Stable
    }

    /// Commits `positions` if auto-commit is enabled, the group is stable and `auto.commit.interval.ms` has elapsed,
    /// even if they have not changed (`ConsumerCoordinator.maybeAutoCommitOffsetsAsync`).
    pub(super) fn maybe_auto_commit(
        &mut self,
        ctx: &mut Ctx<'_>,
        coordinator: Peer,
        positions: &SortedMap<TopicPartition, OffsetAndEpoch>,
    ) {
        if self.can_auto_commit() && ctx.ms() >= self.next_commit_ms {
            self.next_commit_ms = ctx.ms() + self.config.auto_commit_interval_ms;
            if self.config.auto_commits_unchanged {
                self.send_commit(ctx, coordinator, positions.clone());
            } else {
                self.commit(ctx, coordinator, positions);
            }
        }
    }

    /// Whether automatic commits do not wait for the application's next `poll`, as in librdkafka
    /// (`rd_kafka_cgrp_offset_commit_tmr_cb`).
    pub(super) fn commits_in_background(&self) -> bool {
        self.config.application.as_ref().is_some_and(|it| it.commits == OffsetCommits::Background)
    }

    /// Whether the application commits in its `onPartitionsRevoked` listener.
    pub(super) fn commits_on_revoke(&self) -> bool {
        !self.config.enable_auto_commit && self.config.application.as_ref().is_some_and(|a| a.commits.on_revoke())
    }

    pub(super) fn commits_before_revocation(&self) -> bool {
        self.config.enable_auto_commit || self.commits_on_revoke()
    }

    /// Sends OffsetCommit for the owned partitions whose entry in `positions` differs from the committed offset.
    /// Returns `false` if nothing was sent, for example because no position changed or a commit is in flight.
    pub(super) fn commit(
        &mut self,
        ctx: &mut Ctx<'_>,
        coordinator: Peer,
        positions: &SortedMap<TopicPartition, OffsetAndEpoch>,
    ) -> bool {
        let mut changed = positions.clone();
        changed.retain(|partition, reached| self.committed.get(partition).is_none_or(|it| it.offset != reached.offset));
        self.send_commit(ctx, coordinator, changed)
    }

    /// Sends OffsetCommit for the owned partitions among `offsets`. Returns `false` if nothing was sent.
    fn send_commit(
        &mut self,
        ctx: &mut Ctx<'_>,
        coordinator: Peer,
        mut offsets: SortedMap<TopicPartition, OffsetAndEpoch>,
    ) -> bool {
        offsets.retain(|partition, _| self.owned.contains(partition) && !self.unpositioned.contains(partition));
        let version = self.links.negotiate::<OffsetCommitRequest>(coordinator, LAST_VERSION_BY_NAME);
        let (Some(version), false, false) = (version, offsets.is_empty(), self.committing) else { return false };

        let mut topics: Vec<OffsetCommitRequestTopic> = Vec::new();
        for (partition, reached) in &offsets {
            let part = OffsetCommitRequestPartition {
                partition_index: partition.partition,
                committed_offset: reached.offset,
                committed_leader_epoch: reached.leader_epoch,
                committed_metadata: Some(String::new()),
            };
            match topics.last_mut().filter(|t| t.name == partition.topic) {
                Some(topic) => topic.partitions.push(part),
                None => topics.push(OffsetCommitRequestTopic {
                    name: partition.topic.clone(),
                    partitions: vec![part],
                    ..Default::default()
                }),
            }
        }

        let request = OffsetCommitRequest {
            group_id: self.group_id.clone(),
            generation_id_or_member_epoch: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.config.group_instance_id.clone().filter(|_| version >= 7),
            retention_time_ms: -1,
            topics,
        };
        self.committing = true;
        self.commits.sent += 1;
        self.commits.generation = self.generation;
        self.links.send(ctx, coordinator, version, &request, Tag::Commit(offsets));
        true
    }

    /// Returns the `offsets` to commit in a transaction, limited to the partitions that this member owns. Adds the
    /// member ID and generation, so that the coordinator can fence a removed member (KIP-447).
    pub(in crate::client) fn offsets_for_transaction(
        &self,
        mut offsets: SortedMap<TopicPartition, OffsetAndEpoch>,
    ) -> GroupOffsets {
        offsets.retain(|partition, _| self.owned.contains(partition));
        let (member_id, generation_id) = self.owned_as.clone();
        let group_instance_id = self.config.group_instance_id.clone();
        GroupOffsets { group_id: self.group_id.clone(), generation_id, member_id, group_instance_id, offsets }
    }

    pub(in crate::client) fn committed_in_transaction(&mut self, offsets: SortedMap<TopicPartition, OffsetAndEpoch>) {
        self.committed.extend(offsets.into_iter().filter(|(partition, _)| self.owned.contains(partition)));
    }

    pub(super) fn handle_commit_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        offsets: &SortedMap<TopicPartition, OffsetAndEpoch>,
        version: i16,
        bytes: &Bytes,
    ) {
        self.committing = false;
        let Ok((_, response)) = frame::parse_response::<OffsetCommitRequest>(version, bytes) else { return };
        let mut rejected = None;
        for topic in &response.topics {
            for part in &topic.partitions {
                let partition = TopicPartition::new(topic.name.as_str(), part.partition_index);
                match (ErrorCode::from_code(part.error_code), offsets.get(&partition)) {
                    (ErrorCode::None, Some(&reached)) if self.owned.contains(&partition) => {
                        self.committed.insert(partition, reached);
                    }
                    (ErrorCode::None, _) => {}
                    (error, _) => rejected = Some(error),
                }
            }
        }
        if rejected.is_none() {
            self.commits.accepted = self.commits.sent;
        }
        // A commit that cannot succeed must not delay a revocation.
        self.reconciliation.has_commit_failed |= rejected.is_some_and(|error| !is_retriable(error));
        if self.by_hand.as_ref().is_some_and(|by_hand| by_hand.sent) && !rejected.is_some_and(is_retriable) {
            self.by_hand = None;
        }
        if let Some(error) = rejected
            && self.stage == Stage::Stable
        {
            self.handle_error(ctx, error);
        }
    }
}

/// Whether `commitSync` retries after this error.
fn is_retriable(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::RequestTimedOut
            | ErrorCode::StaleMemberEpoch
    )
}
