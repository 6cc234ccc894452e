//! The quorum leader: starts its epoch, appends, tracks the voters' progress, and detects when a majority stops
//! fetching (Kafka's `LeaderState`).

use bytes::Bytes;
use lab_common::{
    bug, checked_assert,
    id::{NodeId, Uuid},
    sorted::{SortedMap, SortedSet},
    work,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        batch::{BatchBuilder, ControlType},
        control_records::{LeaderChangeMessage, Voter},
        message::Message,
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::{EventKind, MetadataKind},
};

use super::{
    NotLeader, Raft, Role,
    quorum_state_file::{ElectionState, ReplicaKey},
    voters::{ControlRecord, VoterNode, dynamic_quorum_records},
};

/// The check-quorum timeout, in tenths of `controller.quorum.fetch.timeout.ms` (15 means 1.5 times). A leader resigns
/// if no majority of voters has fetched from it for that long.
const CHECK_QUORUM_FACTOR_X10: u64 = 15;

/// The time without a fetch after which the leader stops tracking an observer (a non-voting replica).
const OBSERVER_SESSION_MS: u64 = 300_000;

/// The maximum number of observers whose progress the leader tracks for DescribeQuorum. The limit bounds memory use,
/// because a Fetch request may claim any replica id.
const OBSERVERS_MAX: usize = 1000;

#[derive(Clone, Debug)]
pub(super) struct Leader {
    /// The offset of the LeaderChange record that starts this epoch. The high watermark cannot advance until a majority
    /// of voters has that record (Raft 5.4.2).
    pub(super) epoch_start_offset: i64,
    /// The high watermark that this leader has established in its epoch. `None` until a majority of voters has the
    /// epoch's first record.
    pub(super) high_watermark: Option<i64>,
    /// The replication progress of each other voter, by node id.
    pub(super) voters: SortedMap<NodeId, Progress>,
    pub(super) observers: SortedMap<ReplicaKey, Progress>,
    /// No observer's last fetch is older, so none can expire until a session timeout after this time.
    pub(super) oldest_observer_fetch: Time,
    /// The other voters of a static quorum, as described by their UpdateRaftVoter requests in this epoch.
    pub(super) reported: SortedMap<NodeId, VoterNode>,
    pub(super) check_quorum_deadline: Time,
    /// The voters that have fetched during the current check-quorum period. Once they and the leader form a majority,
    /// the set is cleared and a new period starts.
    pub(super) fetched: SortedSet<NodeId>,
}

/// The leader's record of another replica's progress in fetching the metadata log.
#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    pub(super) directory_id: Uuid,
    /// The replica's log end offset, taken from its last valid fetch, or `None` before that. A voter fetches only after
    /// syncing, so all its records below this offset are durable.
    pub(super) end_offset: Option<i64>,
    pub(super) last_fetch: Option<Time>,
    pub(super) last_fetch_wall_ms: i64,
    /// The wall-clock time at which the replica was last caught up with the leader.
    pub(super) last_caught_up_wall_ms: Option<i64>,
    /// The time at which the leader next sends this voter a BeginQuorumEpoch request. Each fetch from the voter
    /// postpones it.
    pub(super) begin_at: Time,
}

impl Progress {
    /// Returns the progress of a voter that has not fetched yet.
    pub(super) fn of(voter: ReplicaKey) -> Self {
        Self { directory_id: voter.directory_id, ..Self::default() }
    }
}

impl Leader {
    fn new(config: &NodeConfig, voters: &[VoterNode], epoch_start_offset: i64, now: Time) -> Self {
        let others = voters.iter().filter(|voter| voter.key.id != config.node_id);
        Self {
            epoch_start_offset,
            high_watermark: None,
            voters: others.map(|voter| (voter.key.id, Progress::of(voter.key))).collect(),
            reported: SortedMap::new(),
            observers: SortedMap::new(),
            oldest_observer_fetch: now,
            check_quorum_deadline: check_quorum_deadline(config, now),
            fetched: Default::default(),
        }
    }

    fn expire_observers(&mut self, now: Time) {
        let is_recent = |at: Time| now.ms_since(at) < OBSERVER_SESSION_MS;
        if !is_recent(self.oldest_observer_fetch) {
            self.observers.retain(|_, progress| progress.last_fetch.is_some_and(is_recent));
            self.oldest_observer_fetch = self.observers.values().filter_map(|it| it.last_fetch).min().unwrap_or(now);
        }
        work::debug_check(|| assert!(self.observers.values().all(|it| it.last_fetch.is_some_and(is_recent))));
    }

    /// Returns when the leader's next timer is due: the check that a majority is still fetching, or the next
    /// BeginQuorumEpoch request.
    ///
    /// An overdue request is ignored. It must be waiting for a connection or a response, and those have their own
    /// timeouts.
    pub(super) fn deadline(&self, now: Time) -> Time {
        let begin = self.voters.values().map(|voter| voter.begin_at).filter(|at| *at > now).min();
        if self.voters.is_empty() { Time::MAX } else { self.check_quorum_deadline.min(begin.unwrap_or(Time::MAX)) }
    }

    pub(super) fn check_quorum_expired(&self, now: Time) -> bool {
        !self.voters.is_empty() && self.check_quorum_deadline <= now
    }

    /// Returns the other voters, most caught up first: the order in which they should stand for election when this
    /// leader resigns.
    pub(super) fn successors(&self) -> Vec<ReplicaKey> {
        let mut voters: Vec<_> = self.voters.iter().collect();
        voters.sort_by_key(|(id, progress)| (std::cmp::Reverse(progress.end_offset), **id));
        voters.iter().map(|(id, progress)| ReplicaKey { id: **id, directory_id: progress.directory_id }).collect()
    }
}

pub(super) fn check_quorum_deadline(config: &NodeConfig, now: Time) -> Time {
    if bug!(NoCheckQuorum) {
        return Time::MAX;
    }
    now.plus_ms(config.controller_quorum_fetch_timeout_ms * CHECK_QUORUM_FACTOR_X10 / 10)
}

impl Raft {
    /// Becomes leader and appends a LeaderChange record. Committing that record also commits the records of earlier
    /// epochs.
    pub(super) fn become_leader(&mut self, ctx: &mut Ctx<'_>, votes: Vec<NodeId>) {
        let epoch = self.election.epoch;
        ctx.out.note(|| EventKind::QuorumLeaderElected { epoch, votes: votes.clone() });
        let leader = Leader::new(&self.config, self.voters(), self.log.end_offset(), self.now);
        let election = ElectionState { leader: Some(self.config.node_id), ..self.election };
        self.transition_to(ctx, election, Role::Leader(Box::new(leader)));
        let voter = |id: &NodeId| Voter { voter_id: id.0, ..Default::default() };
        let message = LeaderChangeMessage {
            version: 0,
            leader_id: self.config.node_id.0,
            voters: self.voters().iter().map(|v| voter(&v.key.id)).collect(),
            granting_voters: votes.iter().map(voter).collect(),
        };
        let value = message.to_bytes(0).expect("a leader change fits its schema");
        let mut records = vec![(ControlType::LeaderChange, value)];
        let latest = self.voters.latest();
        // The bootstrap checkpoint is not replicated, so the first leader copies its voters to the log
        // (`LeaderState.appendStartOfEpochControlRecords`).
        if latest.is_dynamic() && (latest.offset < 0 || self.is_listed_wrongly()) {
            records.extend(dynamic_quorum_records(&latest.replacing(&self.local_node())));
        }
        self.append_control(ctx, &records);
    }

    /// Appends control records as one batch. A voter set among them takes effect immediately. Resigns if the write
    /// fails.
    pub(super) fn append_control(&mut self, ctx: &mut Ctx<'_>, records: &[ControlRecord]) {
        let base_offset = self.log.end_offset();
        let mut batch = BatchBuilder::new().control().at(base_offset, self.election.epoch);
        for (kind, value) in records {
            batch.push(ctx.now.wall_ms, Some(&kind.key()), Some(value), &[]);
        }
        let batch = batch.build();
        let result = self.log.append(ctx.disk, &batch);
        self.note_appended(ctx, &batch);
        if result.is_err() {
            return self.resign(ctx);
        }
        let name = |(kind, _): &ControlRecord| match kind {
            ControlType::LeaderChange => {
                (format!("LeaderChange leader {}", self.config.node_id), MetadataKind::LeaderChange)
            }
            kind => (format!("{kind:?}"), MetadataKind::Other),
        };
        let last_offset = self.log.end_offset() - 1;
        ctx.out.trace(|| {
            let (records, kinds) = records.iter().map(name).unzip();
            EventKind::MetadataAppended { base_offset, last_offset, records, kinds }
        });
    }

    pub(super) fn append_as_leader(
        &mut self,
        ctx: &mut Ctx<'_>,
        epoch: i32,
        records: &[Bytes],
    ) -> Result<i64, NotLeader> {
        self.now = ctx.now.mono;
        let rejected = NotLeader { leader: self.election.leader, epoch: self.election.epoch };
        if !self.is_leader() || epoch != self.election.epoch {
            return Err(rejected);
        }
        assert!(!records.is_empty(), "an append has at least one record");
        let base_offset = self.log.end_offset();
        let mut batch = BatchBuilder::new().at(base_offset, epoch);
        for record in records {
            batch.push(ctx.now.wall_ms, None, Some(record), &[]);
        }
        if self.log.append(ctx.disk, &batch.build()).is_err() {
            // A leader that cannot write resigns in favour of a voter with disk space.
            self.resign(ctx);
            return Err(rejected);
        }
        let last_offset = self.log.end_offset() - 1;
        ctx.out.trace(|| {
            let (records, kinds) = records.iter().map(super::view::record_type).unzip();
            EventKind::MetadataAppended { base_offset, last_offset, records, kinds }
        });
        Ok(last_offset)
    }

    /// Records a fetch by `replica`. Once a majority of voters has fetched, restarts the check-quorum timer, so that
    /// the leader does not resign.
    ///
    /// `fetch_offset` is stored as the replica's log end offset. Pass `None` if the replica has diverged or needs a
    /// snapshot.
    pub(super) fn note_fetch(&mut self, ctx: &Ctx<'_>, replica: ReplicaKey, fetch_offset: Option<i64>) {
        let log_end_offset = self.log.end_offset();
        let needed = self.majority() - usize::from(self.counts_itself());
        let is_voter = self.voters.latest().contains(replica);
        bug!(RemovedVoterCounts => is_voter = true);
        // A bootstrap server may be this node itself.
        let is_local = self.config.supports_dynamic_quorum && replica == self.local_key();
        let fetch_timeout_ms = self.config.controller_quorum_fetch_timeout_ms;
        let Role::Leader(leader) = &mut self.role else { return };
        let now = self.now;
        let progress = if let Some(progress) = leader.voters.get_mut(&replica.id).filter(|_| is_voter) {
            leader.fetched.insert(replica.id);
            if leader.fetched.len() >= needed {
                leader.fetched.clear();
                leader.check_quorum_deadline = check_quorum_deadline(&self.config, now);
            }
            // The voter knows the leader, so postpone its next BeginQuorumEpoch.
            progress.begin_at = now.plus_ms(fetch_timeout_ms / 2);
            progress
        } else {
            leader.expire_observers(now);
            if is_local
                || replica.id.0 < 0
                || (leader.observers.len() >= OBSERVERS_MAX && !leader.observers.contains_key(&replica))
            {
                return;
            }
            leader.observers.entry(replica).or_default()
        };
        progress.directory_id = replica.directory_id;
        progress.last_fetch = Some(now);
        progress.last_fetch_wall_ms = ctx.now.wall_ms;
        if let Some(offset) = fetch_offset {
            progress.end_offset = Some(offset);
            if offset >= log_end_offset {
                progress.last_caught_up_wall_ms = Some(ctx.now.wall_ms);
            }
        }
    }

    /// Advances the high watermark to the highest offset that a majority of voters, counting the leader if it is one, has synced to
    /// disk (`LeaderState.maybeUpdateHighWatermark`). Does nothing until that majority has a record of the current
    /// epoch.
    pub(super) fn advance_high_watermark(&mut self, ctx: &mut Ctx<'_>) {
        let durable = self.log.durable_end();
        bug!(LeaderCountsUnsynced => durable = self.log.end_offset());
        let counts_itself = self.counts_itself();
        bug!(RemovedLeaderCounts => counts_itself = true);
        let Role::Leader(leader) = &mut self.role else { return };
        // The high watermark cannot advance further, because no voter has more records than the leader.
        if leader.high_watermark == Some(self.log.end_offset()) {
            return;
        }
        let mut ends: Vec<i64> = leader.voters.values().map(|voter| voter.end_offset.unwrap_or(-1)).collect();
        ends.extend(counts_itself.then_some(durable));
        ends.sort_unstable_by(|a, b| b.cmp(a));
        let offset = ends[ends.len() / 2];
        bug!(CommitWithoutMajority => offset = ends[0]);
        let is_of_this_epoch = offset > leader.epoch_start_offset;
        bug!(CommitOfOldEpochs => is_of_this_epoch = true);
        if is_of_this_epoch && leader.high_watermark.is_none_or(|known| offset > known) {
            leader.high_watermark = Some(offset);
            self.raise_high_watermark(ctx, offset);
        }
    }

    pub(super) fn raise_high_watermark(&mut self, ctx: &mut Ctx<'_>, offset: i64) {
        checked_assert!(offset <= self.log.end_offset());
        if self.high_watermark.is_none_or(|known| offset > known) {
            self.high_watermark = Some(offset);
            ctx.out.trace(|| EventKind::MetadataHighWatermark { offset });
        }
    }
}
