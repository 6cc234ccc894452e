//! The leader's view of its followers, and the rules for advancing the high watermark and changing the ISR
//! (`kafka.cluster.Partition`, `kafka.cluster.Replica`; KIP-497 for AlterPartition).

use lab_common::{bug, id::NodeId, sorted::SortedMap};
use lab_runtime::machine::Time;

use super::mutations;

/// The state of a remote replica, derived from its fetch requests.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Follower {
    /// The follower's log end offset, or `None` if it has not yet fetched from this leader.
    pub log_end_offset: Option<i64>,
    pub log_start_offset: i64,
    /// The broker epoch from the follower's fetches (KIP-903); `None` until it has sent one.
    pub broker_epoch: Option<i64>,
    /// The last time the follower was caught up with the leader, or `None` if it has not caught up in this leader
    /// epoch.
    pub last_caught_up: Option<Time>,
    last_fetch: Option<Time>,
    leader_end_at_last_fetch: i64,
    /// Whether the high watermark ignores this follower, even if it is nearly caught up. Set when it leaves the ISR
    /// while its broker is still active, for example because of a full disk. Cleared by its next fetch.
    withdrawn: bool,
}

impl Follower {
    /// Whether the follower is at the leader's log end offset, or was caught up within `lag_max_ms`
    /// (`Replica.isCaughtUp`).
    pub(crate) fn is_caught_up(&self, leader_end: i64, now: Time, lag_max_ms: u64) -> bool {
        self.log_end_offset == Some(leader_end) || self.last_caught_up.is_some_and(|at| now.ms_since(at) <= lag_max_ms)
    }

    /// Whether this follower is caught up. If so, the high watermark should wait for it even if it is not in the ISR
    /// yet. A follower that was removed from the ISR while its broker was active does not count as caught up until it
    /// fetches again.
    pub(super) fn is_close(&self, leader_end: i64, now: Time, lag_max_ms: u64) -> bool {
        !self.withdrawn && self.is_caught_up(leader_end, now, lag_max_ms)
    }

    /// Returns the milliseconds since the follower was last caught up, or since time zero if it never was. Returns 0 if
    /// the follower is at `leader_end`, the leader's log end offset.
    pub(crate) fn lag_ms(&self, leader_end: i64, now: Time) -> u64 {
        if self.log_end_offset == Some(leader_end) { 0 } else { now.ms_since(self.last_caught_up.unwrap_or_default()) }
    }
}

/// The information about a follower that the leader takes from one partition entry of the follower's Fetch request.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct FollowerFetch {
    pub follower: NodeId,
    pub broker_epoch: i64,
    /// The next offset to fetch, which is the follower's log end offset.
    pub fetch_offset: i64,
    pub log_start_offset: i64,
}

/// An ISR proposed to the controller and not yet confirmed.
#[derive(Clone, Debug, PartialEq)]
pub struct PendingIsr {
    pub isr: Vec<NodeId>,
    pub change: IsrChange,
}

#[derive(Clone, Debug, PartialEq)]
pub enum IsrChange {
    Expand { joining: NodeId },
    Shrink { out: Vec<NodeId>, lag_ms: u64 },
}

/// The state that a partition's leader keeps during one leader epoch: the ISR, any ISR change that awaits the
/// controller, and each follower's progress.
#[derive(Clone, Debug, PartialEq)]
pub struct Leadership {
    /// The leader's log end offset at the start of this leader epoch. A follower whose log ends below this offset may
    /// be missing records of an earlier epoch, so it cannot join the ISR.
    pub epoch_start_offset: i64,
    /// The ISR as confirmed by the controller.
    pub isr: Vec<NodeId>,
    pub pending: Option<PendingIsr>,
    followers: SortedMap<NodeId, Follower>,
}

/// A function that returns a broker's epoch if the broker may be in an ISR: it is registered, not fenced and not
/// shutting down. It returns `None` for any other broker.
pub(crate) type ActiveEpoch<'a> = &'a dyn Fn(NodeId) -> Option<i64>;

impl Leadership {
    /// Creates the leader's state for a new leader epoch (`Replica.resetReplicaState`). `local` is this broker, and
    /// `leader_end` is its log end offset. If this broker also led the previous epoch, `before` is its state from that
    /// epoch, and the followers' offsets carry over.
    pub(crate) fn begin(
        before: Option<Self>,
        local: NodeId,
        replicas: &[NodeId],
        isr: Vec<NodeId>,
        leader_end: i64,
        now: Time,
    ) -> Self {
        let mut known = before.map(|l| l.followers).unwrap_or_default();
        let followers = replicas.iter().filter(|&&id| id != local).map(|&id| {
            let in_sync = isr.contains(&id);
            let caught_up = in_sync.then_some(now);
            let follower = match known.remove(&id) {
                Some(f) => Follower {
                    leader_end_at_last_fetch: leader_end,
                    last_fetch: caught_up,
                    last_caught_up: caught_up,
                    ..f
                },
                None => Follower {
                    log_start_offset: -1,
                    leader_end_at_last_fetch: -1,
                    last_caught_up: caught_up,
                    ..Follower::default()
                },
            };
            (id, follower)
        });
        let followers = followers.collect();
        Self { epoch_start_offset: leader_end, isr, pending: None, followers }
    }

    /// Applies a confirmed change of `isr` or `replicas` within the same leader epoch. Clears the pending ISR change,
    /// and updates the set of tracked followers. `local` is this leader's broker id.
    pub(crate) fn confirm(&mut self, local: NodeId, replicas: &[NodeId], isr: Vec<NodeId>) {
        self.isr = isr;
        self.pending = None;
        self.followers.retain(|id, _| replicas.contains(id));
        for &id in replicas.iter().filter(|&&id| id != local) {
            self.followers.entry(id).or_insert(Follower {
                log_start_offset: -1,
                leader_end_at_last_fetch: -1,
                ..Follower::default()
            });
        }
    }

    /// Stops the high watermark from waiting for follower `id`, which just left the ISR, until it fetches again. A
    /// caught-up follower normally counts even outside the ISR, so this one could hold the high watermark back for up
    /// to `replica.lag.time.max.ms`.
    pub(super) fn withdraw(&mut self, id: NodeId) {
        if let Some(follower) = self.followers.get_mut(&id) {
            follower.withdrawn = true;
        }
    }

    pub(crate) fn followers(&self) -> impl Iterator<Item = (NodeId, &Follower)> {
        self.followers.iter().map(|(&id, f)| (id, f))
    }

    pub(crate) fn follower(&self, id: NodeId) -> Option<&Follower> {
        self.followers.get(&id)
    }

    /// Returns the ISR, including a replica whose addition or removal the controller has not yet confirmed. A record on
    /// all of these replicas is safe whatever the controller decides (KIP-497).
    pub(crate) fn maximal_isr(&self) -> &[NodeId] {
        match &self.pending {
            Some(PendingIsr { isr, change: IsrChange::Expand { .. } }) => isr,
            Some(PendingIsr { isr, .. }) if bug!(ShrinkAtOnce) => isr,
            _ => &self.isr,
        }
    }

    /// Records a follower fetch (`Replica.updateFetchStateOrThrow`). Returns whether the follower's log end offset
    /// moved, or `None` if the node is not a replica or its broker epoch is stale.
    pub(crate) fn update_fetch_state(&mut self, fetch: FollowerFetch, leader_end: i64, now: Time) -> Option<bool> {
        let f = self.followers.get_mut(&fetch.follower)?;
        // A fetch from an older incarnation must not count for the current one (KIP-903).
        if f.broker_epoch.is_some_and(|known| fetch.broker_epoch != -1 && fetch.broker_epoch < known) {
            return None;
        }
        // Reaching the leader's end as of the previous fetch also counts as caught up, which keeps the followers of a
        // busy leader in the ISR.
        let caught_up = if fetch.fetch_offset >= leader_end {
            Some(now)
        } else if fetch.fetch_offset >= f.leader_end_at_last_fetch {
            f.last_fetch
        } else {
            None
        };
        let moved = f.log_end_offset != Some(fetch.fetch_offset);
        f.last_caught_up = f.last_caught_up.max(caught_up);
        f.log_end_offset = Some(fetch.fetch_offset);
        f.log_start_offset = fetch.log_start_offset;
        f.last_fetch = Some(now);
        f.withdrawn = false;
        f.leader_end_at_last_fetch = leader_end;
        if fetch.broker_epoch != -1 {
            f.broker_epoch = Some(fetch.broker_epoch);
        }
        Some(moved)
    }

    /// Whether follower `id` is in the ISR and has fetched up to the leader's log end offset, `leader_end`. The
    /// `broker_epoch` from the follower's request must also match the recorded one, unless it is -1.
    pub(crate) fn is_at_log_end(&self, id: NodeId, broker_epoch: i64, leader_end: i64) -> bool {
        self.isr.contains(&id)
            && self.followers.get(&id).is_some_and(|f| {
                f.log_end_offset == Some(leader_end) && (broker_epoch == -1 || f.broker_epoch == Some(broker_epoch))
            })
    }

    /// Records that follower `id` was still caught up at the time `until`. This makes up for fetches in a fetch
    /// session, which skip an idle partition and so do not advance the last caught-up time.
    pub(crate) fn mark_caught_up_until(&mut self, id: NodeId, until: Time) {
        if let Some(f) = self.followers.get_mut(&id) {
            f.last_fetch = f.last_fetch.max(Some(until));
            f.last_caught_up = f.last_caught_up.max(Some(until));
        }
    }

    /// Returns the offset to which the high watermark may advance, or `None` while the ISR is smaller than `min_isr`
    /// (`Partition.maybeIncrementLeaderHW`, KIP-966).
    ///
    /// This is the lowest log end offset in the ISR. A follower outside the ISR also counts if it is eligible to join
    /// and was caught up within `lag_max_ms`.
    pub(crate) fn replicated_to(
        &self,
        leader_end: i64,
        min_isr: usize,
        now: Time,
        lag_max_ms: u64,
        active: ActiveEpoch,
    ) -> Option<i64> {
        if mutations::breaks_high_watermark() {
            return mutations::replicated_to(self, leader_end, min_isr, now, lag_max_ms, active);
        }
        if self.isr.len() < min_isr {
            return None;
        }
        let mut end = leader_end;
        for (&id, follower) in &self.followers {
            let theirs = follower.log_end_offset.unwrap_or(-1);
            let is_joining = || follower.is_close(leader_end, now, lag_max_ms) && is_eligible(id, follower, active);
            if theirs < end && (self.maximal_isr().contains(&id) || is_joining()) {
                end = theirs;
            }
        }
        Some(end)
    }

    /// Returns the lowest log start offset among this leader (`own_log_start`) and the followers for which `is_alive`
    /// returns true. The result is -1 if one of those followers has not fetched yet.
    pub(crate) fn low_watermark(&self, own_log_start: i64, is_alive: impl Fn(NodeId) -> bool) -> i64 {
        let alive = self.followers.iter().filter(|(id, _)| is_alive(**id));
        alive.map(|(_, follower)| follower.log_start_offset).fold(own_log_start, i64::min)
    }

    /// Returns the enlarged ISR to propose to the controller if follower `id` has caught up and is eligible to join.
    /// Returns `None` otherwise, or while another ISR change is pending (`Partition.needsExpandIsr`).
    pub(crate) fn expansion(&self, id: NodeId, high_watermark: i64, active: ActiveEpoch) -> Option<PendingIsr> {
        if self.pending.is_some() || self.isr.contains(&id) {
            return None;
        }
        let follower = self.followers.get(&id)?;
        let end = follower.log_end_offset?;
        let in_sync = end >= high_watermark && end >= self.epoch_start_offset;
        bug!(JoinAtHighWatermark => in_sync = end >= high_watermark);
        if !in_sync || !is_eligible(id, follower, active) {
            return None;
        }
        let mut isr = self.isr.clone();
        isr.push(id);
        Some(PendingIsr { isr, change: IsrChange::Expand { joining: id } })
    }

    /// Returns the reduced ISR to propose to the controller, without the followers that have lagged for more than
    /// `lag_max_ms`. Returns `None` if there are none, or while another ISR change is pending
    /// (`Partition.needsShrinkIsr`).
    pub(crate) fn shrinkage(&self, local: NodeId, leader_end: i64, now: Time, lag_max_ms: u64) -> Option<PendingIsr> {
        if bug!(LaggardStays) {
            return None;
        }
        if self.pending.is_some() {
            return None;
        }
        let lags = |id: &&NodeId| {
            **id != local && !self.followers.get(id).is_some_and(|f| f.is_caught_up(leader_end, now, lag_max_ms))
        };
        let out: Vec<NodeId> = self.isr.iter().filter(lags).copied().collect();
        if out.is_empty() {
            return None;
        }
        let lag_ms =
            out.iter().filter_map(|id| Some(self.followers.get(id)?.lag_ms(leader_end, now))).min().unwrap_or(0);
        let isr = self.isr.iter().filter(|id| !out.contains(id)).copied().collect();
        Some(PendingIsr { isr, change: IsrChange::Shrink { out, lag_ms } })
    }

    /// Pairs each broker in `isr` with its broker epoch, or -1 if unknown, as AlterPartition v3 requires (KIP-903).
    /// `local` and `local_epoch` are this leader's own id and broker epoch.
    pub(crate) fn with_epochs(&self, isr: &[NodeId], local: NodeId, local_epoch: i64) -> Vec<(NodeId, i64)> {
        let epoch = |id| {
            if id == local { local_epoch } else { self.followers.get(&id).and_then(|f| f.broker_epoch).unwrap_or(-1) }
        };
        isr.iter().map(|&id| (id, epoch(id))).collect()
    }
}

/// Whether the follower may join the ISR. The controller would reject a broker that is fenced, shutting down or has a
/// stale broker epoch (KIP-841, KIP-903).
pub(super) fn is_eligible(id: NodeId, follower: &Follower, active: ActiveEpoch) -> bool {
    active(id).is_some_and(|epoch| follower.broker_epoch.is_none_or(|theirs| theirs == epoch))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAG_MAX_MS: u64 = 30_000;
    const ONE: NodeId = NodeId(1);
    const TWO: NodeId = NodeId(2);
    const THREE: NodeId = NodeId(3);

    fn leadership(isr: &[NodeId], leader_end: i64) -> Leadership {
        Leadership::begin(None, ONE, &[ONE, TWO, THREE], isr.to_vec(), leader_end, Time::ZERO)
    }

    fn all_active(_: NodeId) -> Option<i64> {
        Some(7)
    }

    fn fetch(leadership: &mut Leadership, follower: NodeId, fetch_offset: i64, leader_end: i64, at_ms: u64) {
        let fetch = FollowerFetch { follower, broker_epoch: 7, fetch_offset, log_start_offset: 0 };
        leadership.update_fetch_state(fetch, leader_end, Time::from_ms(at_ms)).unwrap();
    }

    #[test]
    fn high_watermark_waits_for_every_in_sync_replica() {
        let mut l = leadership(&[ONE, TWO, THREE], 10);
        let replicated = |l: &Leadership| l.replicated_to(12, 1, Time::ZERO, LAG_MAX_MS, &all_active);
        assert_eq!(replicated(&l), Some(-1), "nobody has fetched yet");
        fetch(&mut l, TWO, 12, 12, 1);
        fetch(&mut l, THREE, 11, 12, 1);
        assert_eq!(replicated(&l), Some(11));
        fetch(&mut l, THREE, 12, 12, 2);
        assert_eq!(replicated(&l), Some(12));
    }

    #[test]
    fn high_watermark_stands_still_below_min_isr() {
        let mut l = leadership(&[ONE, TWO], 10);
        fetch(&mut l, TWO, 12, 12, 1);
        assert_eq!(l.replicated_to(12, 3, Time::ZERO, LAG_MAX_MS, &all_active), None);
    }

    /// Checks that a replica whose addition to the ISR is still pending does not count towards `min.insync.replicas`.
    /// The controller may yet reject the addition (KIP-497).
    #[test]
    fn a_proposed_replica_does_not_count_for_min_isr() {
        let mut l = leadership(&[ONE], 10);
        fetch(&mut l, TWO, 12, 12, 1);
        l.pending = l.expansion(TWO, 10, &all_active);
        assert_eq!(l.maximal_isr(), [ONE, TWO]);
        assert_eq!(l.replicated_to(12, 2, Time::ZERO, LAG_MAX_MS, &all_active), None);
    }

    #[test]
    fn high_watermark_waits_for_a_replica_about_to_join() {
        let mut l = leadership(&[ONE, TWO], 10);
        fetch(&mut l, TWO, 12, 12, 40_000);
        // At the leader's end as of its previous fetch: caught up and eligible, but not yet in the ISR.
        fetch(&mut l, THREE, 10, 10, 40_000);
        fetch(&mut l, THREE, 11, 12, 40_001);
        assert_eq!(l.replicated_to(12, 1, Time::from_ms(40_002), LAG_MAX_MS, &all_active), Some(11));
        let three_is_fenced = |id| (id != THREE).then_some(7);
        assert_eq!(l.replicated_to(12, 1, Time::from_ms(40_002), LAG_MAX_MS, &three_is_fenced), Some(12));
    }

    #[test]
    fn follower_of_a_busy_leader_stays_in_sync() {
        let mut l = leadership(&[ONE, TWO], 0);
        // Never at the leader's current end, but always at its end as of the previous fetch.
        for i in 1..100 {
            fetch(&mut l, TWO, (i - 1) * 10, i * 10, i as u64 * 1000);
        }
        assert_eq!(l.shrinkage(ONE, 990, Time::from_ms(99_000), LAG_MAX_MS), None);
    }

    #[test]
    fn shrinks_after_the_limit_and_not_before() {
        let mut l = leadership(&[ONE, TWO, THREE], 0);
        fetch(&mut l, TWO, 5, 5, 1000);
        fetch(&mut l, THREE, 5, 5, 20_000);
        // The log has grown, so neither follower is at the leader's end any more.
        assert_eq!(l.shrinkage(ONE, 6, Time::from_ms(31_000), LAG_MAX_MS), None);
        let pending = l.shrinkage(ONE, 6, Time::from_ms(31_001), LAG_MAX_MS).unwrap();
        assert_eq!(pending.isr, [ONE, THREE]);
        assert_eq!(pending.change, IsrChange::Shrink { out: vec![TWO], lag_ms: 30_001 });
        // Until the controller responds, a record is safe only if the whole old ISR has it.
        l.pending = Some(pending);
        assert_eq!(l.maximal_isr(), [ONE, TWO, THREE]);
        assert_eq!(l.shrinkage(ONE, 6, Time::from_ms(90_000), LAG_MAX_MS), None, "one question at a time");
    }

    #[test]
    fn expands_only_beyond_the_start_of_the_epoch() {
        let mut l = leadership(&[ONE, TWO], 10);
        fetch(&mut l, THREE, 9, 10, 1);
        assert_eq!(l.expansion(THREE, 5, &all_active), None, "above the high watermark, below the epoch's start");
        fetch(&mut l, THREE, 10, 10, 2);
        let pending = l.expansion(THREE, 5, &all_active).unwrap();
        assert_eq!(pending.isr, [ONE, TWO, THREE]);
        l.pending = Some(pending);
        assert_eq!(l.maximal_isr(), [ONE, TWO, THREE], "counts at once: the controller may already have agreed");
    }

    #[test]
    fn a_reborn_follower_joins_only_under_its_new_epoch() {
        let mut l = leadership(&[ONE, TWO], 0);
        fetch(&mut l, THREE, 0, 0, 1);
        assert_eq!(l.expansion(THREE, 0, &|_| Some(8)), None);
        let stale = FollowerFetch { follower: THREE, broker_epoch: 6, fetch_offset: 0, log_start_offset: 0 };
        assert_eq!(l.update_fetch_state(stale, 0, Time::ZERO), None);
    }
}
