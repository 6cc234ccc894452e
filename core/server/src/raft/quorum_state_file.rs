//! The `quorum-state` file: the epoch, its leader and this node's vote, in the format of Kafka's
//! `FileQuorumStateStore`.
//!
//! A vote must survive a power loss, so the node sends nothing until the newest content is durable. [`Store`] numbers
//! the writes and tracks the newest durable one. Responses are held in `respond`, requests in `drive`.

use lab_common::{
    bug,
    id::{NodeId, Token, Uuid},
    sorted::SortedMap,
};
use lab_runtime::machine::{Outbox, Time};
use lab_storage::{
    disk::{Disk, DiskError, DiskResult, Durability, SyncTarget},
    disposal,
};
use serde::{Deserialize, Serialize};

use super::voters::VoterSet;

/// A replica's identity in the quorum (KIP-853): its id and the directory its log lives in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReplicaKey {
    pub id: NodeId,
    /// The id of the replica's log directory. Zero if unknown, as in older request versions.
    pub directory_id: Uuid,
}

/// The current epoch, its leader and this node's vote in it, which must all survive a restart (Kafka's
/// `ElectionState`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ElectionState {
    pub(super) epoch: i32,
    pub(super) leader: Option<NodeId>,
    pub(super) voted: Option<ReplicaKey>,
}

/// The JSON contents of the `quorum-state` file (Kafka's `QuorumStateData`). Versions 0 and 1 can be read. This
/// struct writes version 0, as Kafka does for static voters (`kraft.version` 0).
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct QuorumStateData {
    #[serde(default)]
    cluster_id: String,
    leader_id: i32,
    leader_epoch: i32,
    voted_id: i32,
    #[serde(default, skip_serializing)]
    voted_directory_id: Uuid,
    /// Always written as 0. Kafka's file format includes this field, but Kafka does not use it.
    #[serde(default)]
    applied_offset: i64,
    #[serde(default)]
    current_voters: Vec<CurrentVoter>,
    #[serde(rename = "data_version")]
    data_version: i16,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct CurrentVoter {
    voter_id: i32,
}

impl ElectionState {
    /// Returns version 1 of the file, for a dynamic quorum. It has the directory id of the vote, and no voters.
    fn to_dynamic_json(self) -> String {
        let leader = self.leader.map_or(-1, |id| id.0);
        let (voted, directory) = self.voted.map_or((-1, Uuid::ZERO), |key| (key.id.0, key.directory_id));
        format!(
            r#"{{"leaderId":{leader},"leaderEpoch":{},"votedId":{voted},"votedDirectoryId":"{directory}","data_version":1}}"#,
            self.epoch
        )
    }

    fn to_json(self, voters: &[NodeId]) -> String {
        let data = QuorumStateData {
            cluster_id: String::new(),
            leader_id: self.leader.map_or(-1, |id| id.0),
            leader_epoch: self.epoch,
            voted_id: self.voted.map_or(-1, |voted| voted.id.0),
            voted_directory_id: Uuid::ZERO,
            applied_offset: 0,
            current_voters: voters.iter().map(|id| CurrentVoter { voter_id: id.0 }).collect(),
            data_version: 0,
        };
        serde_json::to_string(&data).expect("plain data is always JSON")
    }

    fn from_json(bytes: &[u8]) -> Result<Self, String> {
        let data: QuorumStateData = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
        if !(0..=1).contains(&data.data_version) {
            return Err(format!("data_version {} is neither 0 nor 1", data.data_version));
        }
        if data.leader_epoch < 0 {
            return Err(format!("leaderEpoch {} is negative", data.leader_epoch));
        }
        let id = |id: i32| (id >= 0).then_some(NodeId(id));
        let voted = id(data.voted_id).map(|id| ReplicaKey { id, directory_id: data.voted_directory_id });
        bug!(VoteForgotten => voted = None);
        Ok(Self { epoch: data.leader_epoch, leader: id(data.leader_id), voted })
    }
}

/// The writer of the `quorum-state` file, which holds this node's epoch, leader and vote. It tracks whether the latest
/// write has been synced to disk.
#[derive(Clone, Debug)]
pub(super) struct Store {
    path: String,
    /// The voters of a static quorum, or `None` for a dynamic one.
    voters: Option<Vec<NodeId>>,
    /// Counts the writes of the `quorum-state` file, synced or not. The count also serves as the sequence number of the
    /// latest write.
    written: u64,
    /// The sequence number of the latest `quorum-state` write that has been synced to disk. Equals `written` when no
    /// sync is pending.
    durable: u64,
    in_flight: SortedMap<Token, u64>,
    /// The time at which to retry a failed write of the `quorum-state` file. The node sends nothing until the write
    /// succeeds.
    retry_at: Option<Time>,
    /// Whether the last write failed for lack of space.
    is_full: bool,
}

impl Store {
    /// Reads the `quorum-state` file in `dir`. Returns its writer and the stored election state, or the default state
    /// if the file is missing.
    ///
    /// The caller must write the state again before acting on it, because a crash may have left the file unsynced.
    pub(super) fn open(disk: &dyn Disk, dir: &str, voters: Vec<NodeId>) -> Result<(Self, ElectionState), String> {
        let path = format!("{dir}/quorum-state");
        let state = match disk.read(&path) {
            Ok(bytes) => ElectionState::from_json(&bytes).map_err(|why| format!("{path}: {why}"))?,
            Err(DiskError::NotFound(_)) => ElectionState::default(),
            Err(error) => return Err(format!("{path}: {error}")),
        };
        Ok((
            Self {
                path,
                voters: Some(voters),
                written: 0,
                durable: 0,
                in_flight: SortedMap::new(),
                retry_at: None,
                is_full: false,
            },
            state,
        ))
    }

    /// Selects the file's version for later writes.
    pub(super) fn set_voters(&mut self, set: &VoterSet) {
        self.voters = (!set.is_dynamic()).then(|| set.ids().collect());
    }

    /// Overwrites the `quorum-state` file with `state` and starts syncing it. If the write fails, a retry is scheduled.
    pub(super) fn write(&mut self, disk: &mut dyn Disk, out: &mut Outbox, state: ElectionState, now: Time) {
        self.written += 1;
        self.attempt(disk, out, state, now);
    }

    /// Retries a failed write once its backoff has passed.
    pub(super) fn retry(&mut self, disk: &mut dyn Disk, out: &mut Outbox, state: ElectionState, now: Time) {
        if self.retry_at.is_some_and(|at| at <= now) {
            self.attempt(disk, out, state, now);
        }
    }

    fn attempt(&mut self, disk: &mut dyn Disk, out: &mut Outbox, state: ElectionState, now: Time) {
        let json = self.voters.as_ref().map_or_else(|| state.to_dynamic_json(), |voters| state.to_json(voters));
        // The old state may survive a crash, because no message depends on the new one before its sync.
        let result = disposal::write_file_with(disk, &self.path, json.as_bytes(), Durability::Deferred);
        self.is_full = result == Err(DiskError::Full);
        match result {
            Ok(()) => {
                self.retry_at = None;
                self.in_flight.insert(out.sync(SyncTarget::Path(self.path.clone())), self.written);
            }
            Err(_) => self.retry_at = Some(now.plus_ms(RETRY_MS)),
        }
    }

    pub(super) fn owns(&self, token: Token) -> bool {
        self.in_flight.contains_key(&token)
    }

    /// Handles the result of syncing the `quorum-state` file. `token` identifies which sync has finished. After a
    /// failure, schedules a retry, which is safe because every attempt rewrites the whole file.
    pub(super) fn synced(&mut self, token: Token, result: &DiskResult<()>, now: Time) {
        let Some(number) = self.in_flight.remove(&token) else { return };
        bug!(FailedVoteSyncCounts => result = &Ok(()));
        match result {
            Ok(()) => self.durable = self.durable.max(number),
            Err(_) => self.retry_at = Some(now.plus_ms(RETRY_MS)),
        }
    }

    pub(super) fn is_durable(&self) -> bool {
        if bug!(VoteBeforeDisk) {
            return true;
        }
        self.durable == self.written
    }

    pub(super) fn is_full(&self) -> bool {
        self.is_full
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.retry_at
    }
}

/// The delay before rewriting the `quorum-state` file after a write or sync of it has failed.
const RETRY_MS: u64 = 1000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_is_kafkas_json() {
        let voted = Some(ReplicaKey { id: NodeId(2), directory_id: Uuid::ZERO });
        let state = ElectionState { epoch: 1, leader: Some(NodeId(2)), voted };
        // Written by node 1 of three, running Apache Kafka 4.3.1 with controller.quorum.voters.
        let text = r#"{"clusterId":"","leaderId":2,"leaderEpoch":1,"votedId":2,"appliedOffset":0,"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3}],"data_version":0}"#;
        assert_eq!(state.to_json(&[NodeId(1), NodeId(2), NodeId(3)]), text);
        assert_eq!(ElectionState::from_json(text.as_bytes()), Ok(state));
        // Version 1 has the directory of the vote, and no voters.
        let new = br#"{"leaderId":-1,"leaderEpoch":5,"votedId":102,"votedDirectoryId":"BwcHBwcHBwcHBwcHBwcHBw","data_version":1}"#;
        let voted = Some(ReplicaKey { id: NodeId(102), directory_id: Uuid([7; 16]) });
        assert_eq!(ElectionState::from_json(new), Ok(ElectionState { epoch: 5, leader: None, voted }));
        assert_eq!(ElectionState { epoch: 5, leader: None, voted }.to_dynamic_json().as_bytes(), new);
        assert!(ElectionState::from_json(b"{}").is_err());
    }
}
