//! Expires offsets that have been unused for `offsets.retention.minutes`, and groups with neither members nor offsets
//! (KIP-211; `OffsetMetadataManager.cleanupExpiredOffsets`, `ClassicGroup.offsetExpirationCondition`).

use lab_common::{bug, id::Uuid, sorted::SortedSet};

use super::{
    Continuation, Env,
    classic::{ClassicGroup, State},
    delete_groups::group_tombstone,
    offset_delete::tombstone,
    offsets::OffsetAndMetadata,
    shard::Shard,
};

/// The maximum number of tombstones in one write to `__consumer_offsets` when expiring offsets and groups.
const RECORDS_MAX: usize = 1000;

impl Shard {
    pub(super) fn expire(&mut self, env: &mut Env) {
        let now_ms = env.ctx.now.wall_ms;
        let retention_ms = env.config.offsets_retention_minutes.saturating_mul(60_000);
        let mut records = Vec::new();
        for group in self.groups.values() {
            let mut all_expired = !self.offsets.has_unstable(&group.id);
            let kept_since = group.expiration();
            for (partition, offset) in self.offsets.of(&group.id, true) {
                let expired = kept_since.as_ref().is_some_and(|since| match offset.expire_timestamp_ms {
                    Some(at) => now_ms >= at,
                    None => now_ms.saturating_sub(since(group, offset)) >= retention_ms,
                });
                let expired = expired && !self.offsets.is_unstable(&group.id, partition);
                let is_subscribed = group.is_subscribed_to(&partition.topic);
                bug!(OffsetsOfLivingExpire => is_subscribed = false);
                if expired && !is_subscribed {
                    records.push(tombstone(&group.id, partition));
                } else {
                    all_expired = false;
                }
            }
            if all_expired && group.is_in(State::Empty) {
                records.push(group_tombstone(&group.id));
            }
        }
        // In a consumer or streams group, the offsets of unsubscribed topics expire, measured from each commit.
        for (id, group) in self.modern.iter().filter(|(_, group)| !group.is_share()) {
            let subscribed = group.subscribed_topics();
            let (expired, kept): (Vec<_>, Vec<_>) = self.offsets.of(id, true).partition(|(partition, offset)| {
                let at = offset.expire_timestamp_ms.unwrap_or(offset.commit_timestamp_ms.saturating_add(retention_ms));
                now_ms >= at
                    && !subscribed.contains(partition.topic.as_str())
                    && !self.offsets.is_unstable(id, partition)
            });
            let mut records: Vec<_> = expired.into_iter().map(|(partition, _)| tombstone(id, partition)).collect();
            if kept.is_empty() && group.is_empty() && !self.offsets.has_unstable(id) {
                records.extend(group.tombstones());
            }
            if !records.is_empty() {
                env.append(records, Continuation::Nothing);
            }
        }
        while !records.is_empty() {
            let rest = records.split_off(records.len().min(RECORDS_MAX));
            env.append(std::mem::replace(&mut records, rest), Continuation::Nothing);
        }
    }

    /// Deletes the offsets of a deleted topic (`onTopicsDeleted`).
    pub(super) fn topic_deleted(&mut self, env: &mut Env, topic: &str, topic_id: Uuid) {
        assert!(
            env.image.topic_by_id(topic_id).is_none(),
            "cannot delete the offsets of {topic}: the topic still exists"
        );
        let gone = self.offsets.deletable(topic).filter(|(.., id)| id.is_zero() || *id == topic_id);
        let gone: SortedSet<_> = gone.map(|(group, partition, _)| (group, partition)).collect();
        let records: Vec<_> = gone.into_iter().map(|(group, partition)| tombstone(group, partition)).collect();
        if !records.is_empty() {
            env.append(records, Continuation::Nothing);
        }
    }
}

/// A function that returns the wall-clock time, in milliseconds, at which the retention period of a committed offset
/// starts.
type RetentionStart = fn(&ClassicGroup, &OffsetAndMetadata) -> i64;

impl ClassicGroup {
    /// Returns a function that computes when a committed offset's retention period starts. Returns `None` if offsets
    /// cannot expire in the group's current state.
    fn expiration(&self) -> Option<RetentionStart> {
        match (&self.protocol_type, self.state) {
            // A simple group: measure from each offset's commit.
            (None, _) => Some(|_, offset| offset.commit_timestamp_ms),
            // An empty group: measure from when the last member left.
            (Some(_), State::Empty) => Some(|group, offset| match group.state_since_ms {
                -1 => offset.commit_timestamp_ms,
                since => since,
            }),
            // A stable consumer group: offsets of unsubscribed topics expire, measured from each commit.
            (Some(_), State::Stable) if self.uses_consumer_protocol() && self.subscribed_topics.is_some() => {
                Some(|_, offset| offset.commit_timestamp_ms)
            }
            _ => None,
        }
    }
}
