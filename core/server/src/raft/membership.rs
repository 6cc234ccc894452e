//! Follows the voter set of a dynamic quorum (KIP-853): loads it at startup, and adapts this replica's role, its peers
//! and the leader's progress tracking whenever it changes.

use bytes::Bytes;
use lab_common::{
    bug,
    id::{Endpoint, NodeId},
};
use lab_protocol::wire::batch::batches;
use lab_runtime::machine::{Ctx, Time};
use lab_storage::disk::{Disk, DiskError};

use super::{
    Raft, Role,
    leader::{Progress, check_quorum_deadline},
    metadata_log::MetadataLog,
    requests::Peer,
    snapshot::SnapshotKey,
    voters::{VoterHistory, VoterNode},
};
use crate::node::StartError;

/// The number of bytes of the log that are read at a time in search of voter sets.
const SCAN_BYTES: usize = 1 << 20;

/// Adds the voter sets in `dir` to `history`: that of the latest snapshot or else of the bootstrap checkpoint, and
/// those in the log after it.
pub(super) fn load(
    history: &mut VoterHistory,
    disk: &dyn Disk,
    dir: &str,
    log: &MetadataLog,
) -> Result<(), StartError> {
    let key = log.latest_snapshot().unwrap_or(SnapshotKey::BOOTSTRAP);
    let path = format!("{dir}/{}", key.file_name());
    match disk.read(&path) {
        Ok(file) => {
            super::snapshot::decode(&file).map_err(|what| StartError::Damaged { file: path, what })?;
            history.restart_at(key.end_offset, batches(&file).map_while(Result::ok));
        }
        Err(DiskError::NotFound(_)) => {}
        Err(error) => return Err(error.into()),
    }
    let mut offset = key.end_offset;
    while offset < log.end_offset() {
        let read = log.batches(disk, offset, SCAN_BYTES);
        let Some(next) = read.last().map(|batch| batch.header.next_offset()).filter(|next| *next > offset) else {
            return Err(StartError::Damaged { file: dir.into(), what: format!("offset {offset} cannot be read") });
        };
        for batch in &read {
            history.append(batch);
        }
        offset = next;
    }
    Ok(())
}

impl Raft {
    /// Applies the voter sets in `records`, after an attempt to append those batches to the log.
    pub(super) fn note_appended(&mut self, ctx: &mut Ctx<'_>, records: &Bytes) {
        let end_offset = self.log.end_offset();
        let mut has_changed = false;
        for batch in batches(records).map_while(Result::ok).filter(|batch| batch.header.last_offset() < end_offset) {
            has_changed |= self.voters.append(&batch);
        }
        if has_changed {
            self.voters_changed(ctx);
        }
    }

    /// Adapts this replica to the latest voter set.
    pub(super) fn voters_changed(&mut self, ctx: &mut Ctx<'_>) {
        if self.can_vote && !self.config.supports_dynamic_quorum {
            self.fail(ctx, "the quorum is dynamic: set controller.quorum.bootstrap.servers on this controller".into());
        }
        self.store.set_voters(self.voters.latest());
        self.update_peers(ctx);
        self.update_progress();
        self.update_standing();
        if matches!(self.role, Role::Prospective { .. } | Role::Candidate { .. }) {
            // The votes so far were requested from another set.
            let deadline = self.unattached_deadline();
            self.pre_vote_lost(ctx, deadline);
        }
    }

    /// Whether this replica starts elections. A voter stops as soon as its log holds its removal
    /// (`QuorumState.isVoter`), but a leader stays in office until that is committed (KIP-853).
    ///
    /// Unlike in Kafka, one of two voters also continues until then. If the other lacks the removal, it needs this
    /// replica's vote and cannot get it with a shorter log, so no leader could ever be elected (Ongaro's thesis, 4.2.2).
    pub(super) fn may_campaign(&self) -> bool {
        let local = self.local_key();
        let latest = self.voters.latest();
        let is_leaving = || {
            (self.is_leader() || latest.voters.len() == 1)
                && self.voters.previous().is_some_and(|previous| previous.contains(local))
                && self.high_watermark.is_none_or(|committed| committed <= latest.offset)
        };
        self.can_vote && (latest.contains(local) || is_leaving())
    }

    /// Starts or stops the election timer if this replica has become a voter or an observer.
    pub(super) fn update_standing(&mut self) {
        let is_voter = self.may_campaign();
        if std::mem::replace(&mut self.is_voter, is_voter) == is_voter {
            return;
        }
        match self.role {
            Role::Unattached { .. } => self.role = Role::Unattached { deadline: self.unattached_deadline() },
            Role::Follower { is_searching: true, .. } => self.role = self.follower(),
            _ => {}
        }
    }

    /// Returns when a replica without a leader starts an election, which an observer never does.
    pub(super) fn unattached_deadline(&mut self) -> Time {
        if self.is_voter { self.election_deadline() } else { Time::MAX }
    }

    /// Records the address of `leader`, which a request or response of `epoch` gave. A replica that is behind does not
    /// have the leader in its voter set. A static quorum keeps the configured addresses.
    pub(super) fn learn_leader(&mut self, ctx: &mut Ctx<'_>, epoch: i32, leader: i32, endpoint: Option<Endpoint>) {
        let leader = NodeId(leader);
        let latest = self.voters.latest();
        let is_configured = !latest.is_dynamic() && latest.get(leader).is_some();
        let is_other = leader.0 >= 0 && leader != self.config.node_id;
        if let Some(endpoint) = endpoint
            && self.config.supports_dynamic_quorum
            && epoch >= self.election.epoch
            && is_other
            && !is_configured
        {
            self.set_peer(ctx, leader, endpoint);
        }
    }

    fn set_peer(&mut self, ctx: &mut Ctx<'_>, id: NodeId, endpoint: Endpoint) {
        if self.peers.get(&id).is_none_or(|peer| peer.endpoint != endpoint) {
            self.network.close(ctx, id);
            self.peers.insert(id, Peer::new(endpoint));
        }
    }

    /// Makes the peers the other voters, the bootstrap servers and the current leader.
    fn update_peers(&mut self, ctx: &mut Ctx<'_>) {
        let latest = self.voters.latest();
        let leader = self.election.leader;
        let is_gone = |id: &NodeId| id.0 >= 0 && Some(*id) != leader && latest.get(*id).is_none();
        for id in self.peers.keys().copied().filter(is_gone).collect::<Vec<_>>() {
            self.network.close(ctx, id);
            self.peers.remove(&id);
        }
        // The address at which the leader is known is newer than the one in a log that is catching up.
        let is_settled = |id: NodeId| id == self.config.node_id || (Some(id) == leader && self.peers.contains_key(&id));
        let others = latest.voters.iter().filter(|voter| !is_settled(voter.key.id));
        let address = |voter: &VoterNode| Some((voter.key.id, voter.endpoint(&self.listener)?.clone()));
        for (id, endpoint) in others.filter_map(address).collect::<Vec<_>>() {
            self.set_peer(ctx, id, endpoint);
        }
    }

    /// On the leader, moves the progress of added and removed voters from and to the observers
    /// (`LeaderState.updateVoterAndObserverStates`).
    fn update_progress(&mut self) {
        let Role::Leader(leader) = &mut self.role else { return };
        let latest = self.voters.latest();
        for (id, progress) in std::mem::take(&mut leader.voters) {
            if bug!(RemovedVoterCounts) && latest.get(id).is_none() {
                leader.voters.insert(id, progress);
                continue;
            }
            leader.observers.insert(super::ReplicaKey { id, directory_id: progress.directory_id }, progress);
        }
        for key in latest.voters.iter().map(|voter| voter.key).filter(|key| key.id != self.config.node_id) {
            let progress = leader.observers.remove(&key).unwrap_or_else(|| Progress::of(key));
            leader.voters.insert(key.id, progress);
        }
        leader.observers.retain(|_, progress| progress.last_fetch.is_some());
        leader.oldest_observer_fetch = Time::ZERO;
        // A sole voter has no such timer running.
        leader.check_quorum_deadline = check_quorum_deadline(&self.config, self.now);
        leader.fetched.clear();
    }
}
