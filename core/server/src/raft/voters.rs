//! The set of voters, and its history in the metadata log (KIP-853; Kafka: `VoterSet`,
//! `KRaftControlRecordStateMachine`).
//!
//! At `kraft.version` 0 the voters are those of `controller.quorum.voters`. At version 1 they are those of the last
//! VotersRecord in the log or snapshot. A record takes effect when it is appended, not when it is committed, and
//! truncating it restores the set before it.

use bytes::Bytes;
use lab_common::id::{Endpoint, NodeId};
use lab_protocol::{
    config::Voter,
    wire::{
        batch::{Batch, ControlType},
        control_records::{self, KRaftVersionFeature, KRaftVersionRecord, VotersRecord, VotersRecordVoter},
        message::Message,
    },
};

use super::ReplicaKey;

/// The `kraft.version` level at which the voters are stored in the metadata log.
pub const DYNAMIC_KRAFT_VERSION: i16 = 1;

/// A control record that is about to be written, as (type, value).
pub(super) type ControlRecord = (ControlType, Bytes);

/// One voter. Its directory id is zero in a static quorum, where any directory with its node id may vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterNode {
    pub key: ReplicaKey,
    /// The voter's addresses, as (listener name, address).
    pub listeners: Vec<(String, Endpoint)>,
    /// The lowest and the highest `kraft.version` that the voter supports.
    pub kraft_versions: (i16, i16),
}

impl VoterNode {
    /// Returns a voter with one listener, which supports static and dynamic quorums.
    pub fn new(key: ReplicaKey, listener: &str, endpoint: Endpoint) -> Self {
        Self { key, listeners: vec![(listener.into(), endpoint)], kraft_versions: (0, DYNAMIC_KRAFT_VERSION) }
    }

    /// Returns the address of `listener`, or else the voter's first address.
    pub(crate) fn endpoint(&self, listener: &str) -> Option<&Endpoint> {
        let named = self.listeners.iter().find(|(name, _)| name == listener);
        named.or(self.listeners.first()).map(|(_, endpoint)| endpoint)
    }

    pub(crate) fn supports(&self, kraft_version: i16) -> bool {
        (self.kraft_versions.0..=self.kraft_versions.1).contains(&kraft_version)
    }

    fn to_record(&self) -> VotersRecordVoter {
        let endpoint = |(name, at): &(String, Endpoint)| control_records::Endpoint {
            name: name.clone(),
            host: at.host.clone(),
            port: at.port,
        };
        let (min_supported_version, max_supported_version) = self.kraft_versions;
        VotersRecordVoter {
            voter_id: self.key.id.0,
            voter_directory_id: self.key.directory_id,
            endpoints: self.listeners.iter().map(endpoint).collect(),
            k_raft_version_feature: KRaftVersionFeature { min_supported_version, max_supported_version },
        }
    }

    fn from_record(voter: VotersRecordVoter) -> Self {
        let listener = |at: control_records::Endpoint| (at.name, Endpoint { host: at.host, port: at.port });
        let versions = voter.k_raft_version_feature;
        Self {
            key: ReplicaKey { id: NodeId(voter.voter_id), directory_id: voter.voter_directory_id },
            listeners: voter.endpoints.into_iter().map(listener).collect(),
            kraft_versions: (versions.min_supported_version, versions.max_supported_version),
        }
    }
}

/// The voters and the `kraft.version` from one offset of the log onwards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct VoterSet {
    /// The offset of the record, or -1 for the static voters and for those of the bootstrap checkpoint.
    pub(super) offset: i64,
    pub(super) kraft_version: i16,
    pub(super) voters: Vec<VoterNode>,
}

impl VoterSet {
    pub(super) fn get(&self, id: NodeId) -> Option<&VoterNode> {
        self.voters.iter().find(|voter| voter.key.id == id)
    }

    /// Whether `replica` is a voter. A node whose disk was replaced has another directory id, and is not.
    pub(super) fn contains(&self, replica: ReplicaKey) -> bool {
        self.get(replica.id)
            .is_some_and(|voter| voter.key.directory_id.is_zero() || voter.key.directory_id == replica.directory_id)
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().map(|voter| voter.key.id)
    }

    pub(super) fn is_dynamic(&self) -> bool {
        self.kraft_version >= DYNAMIC_KRAFT_VERSION
    }

    /// Returns the voters with `voter` in place of the one that has its node id.
    pub(super) fn replacing(&self, voter: &VoterNode) -> Vec<VoterNode> {
        self.voters.iter().map(|old| if old.key.id == voter.key.id { voter } else { old }).cloned().collect()
    }
}

/// Encodes a VotersRecord.
pub(super) fn voters_record(voters: &[VoterNode]) -> ControlRecord {
    let record = VotersRecord { version: 0, voters: voters.iter().map(VoterNode::to_record).collect() };
    (ControlType::KRaftVoters, record.to_bytes(0).expect("addresses were decoded or validated, so they fit"))
}

/// Encodes the KRaftVersionRecord and the VotersRecord with which a log or snapshot of a dynamic quorum begins.
pub(super) fn dynamic_quorum_records(voters: &[VoterNode]) -> Vec<ControlRecord> {
    let version = KRaftVersionRecord { version: 0, k_raft_version: DYNAMIC_KRAFT_VERSION };
    vec![(ControlType::KRaftVersion, version.to_bytes(0).expect("two numbers fit")), voters_record(voters)]
}

/// The voter sets of a replica's log, oldest first. It is never empty.
#[derive(Clone, Debug)]
pub(super) struct VoterHistory(Vec<VoterSet>);

impl VoterHistory {
    /// Returns the history of an empty log: the voters of `controller.quorum.voters`, if any.
    pub(super) fn of_static(voters: &[Voter], listener: &str) -> Self {
        let node = |voter: &Voter| {
            let key = ReplicaKey { id: voter.id, directory_id: Default::default() };
            VoterNode { kraft_versions: (0, 0), ..VoterNode::new(key, listener, voter.endpoint.clone()) }
        };
        Self(vec![VoterSet { offset: -1, kraft_version: 0, voters: voters.iter().map(node).collect() }])
    }

    pub(super) fn latest(&self) -> &VoterSet {
        self.0.last().expect("the history is never empty")
    }

    pub(super) fn previous(&self) -> Option<&VoterSet> {
        self.0.iter().rev().nth(1)
    }

    /// Returns the set that results from the log below `end_offset`.
    pub(super) fn before(&self, end_offset: i64) -> &VoterSet {
        self.0.iter().rfind(|set| set.offset < end_offset).unwrap_or(&self.0[0])
    }

    /// Applies the control records of a batch that was appended to the log. Returns whether it had any about voters.
    pub(super) fn append(&mut self, batch: &Batch) -> bool {
        let offset = batch.header.last_offset();
        if !batch.header.is_control() || offset <= self.latest().offset {
            return false;
        }
        self.read(batch).map(|set| self.0.push(VoterSet { offset, ..set })).is_some()
    }

    /// Replaces the history with the set in a snapshot that covers the log below `end_offset`. A snapshot of a static
    /// quorum has none, and leaves only the first set.
    pub(super) fn restart_at(&mut self, end_offset: i64, snapshot: impl Iterator<Item = Batch>) {
        self.0.truncate(1);
        for batch in snapshot.filter(|batch| batch.header.is_control()) {
            if let Some(set) = self.read(&batch) {
                self.0 = vec![VoterSet { offset: end_offset - 1, ..set }];
            }
        }
    }

    /// Drops the sets at and after `end_offset`. Returns whether there were any.
    pub(super) fn truncate_to(&mut self, end_offset: i64) -> bool {
        let before = self.0.len();
        self.0.truncate(self.0.partition_point(|set| set.offset < end_offset).max(1));
        self.0.len() < before
    }

    /// Drops the sets that were replaced below `end_offset`, where a snapshot ends.
    pub(super) fn trim_before(&mut self, end_offset: i64) {
        self.0.drain(..self.0.partition_point(|set| set.offset < end_offset).saturating_sub(1));
    }

    /// Returns the latest set with the records of the control `batch` applied, or `None` if none is about voters.
    fn read(&self, batch: &Batch) -> Option<VoterSet> {
        let mut set = None;
        for record in batch.records().map_while(Result::ok) {
            let value = record.value.unwrap_or_default();
            match record.key.as_deref().and_then(ControlType::from_key) {
                Some(ControlType::KRaftVersion) => {
                    let level = KRaftVersionRecord::from_bytes(0, &value).ok()?.k_raft_version;
                    set.get_or_insert_with(|| self.latest().clone()).kraft_version = level;
                }
                Some(ControlType::KRaftVoters) => {
                    let voters = VotersRecord::from_bytes(0, &value).ok().filter(|it| !it.voters.is_empty())?.voters;
                    set.get_or_insert_with(|| self.latest().clone()).voters =
                        voters.into_iter().map(VoterNode::from_record).collect();
                }
                _ => {}
            }
        }
        set
    }
}

#[cfg(test)]
mod tests {
    use lab_common::id::Uuid;
    use lab_protocol::wire::batch::{BatchBuilder, batches};

    use super::*;
    use crate::raft::snapshot;

    fn key(id: i32, directory: u8) -> ReplicaKey {
        ReplicaKey { id: NodeId(id), directory_id: Uuid([directory; 16]) }
    }

    fn voters(ids: &[i32]) -> Vec<VoterNode> {
        ids.iter().map(|&id| VoterNode::new(key(id, 7), "CONTROLLER", Endpoint { host: "h".into(), port: 1 })).collect()
    }

    fn batch(offset: i64, records: &[ControlRecord]) -> Batch {
        let mut batch = BatchBuilder::new().control().at(offset, 1);
        for (kind, value) in records {
            batch.push(0, Some(&kind.key()), Some(value), &[]);
        }
        Batch::parse(&batch.build()).unwrap()
    }

    #[test]
    fn truncation_restores_the_earlier_voters_and_version() {
        let endpoint = Endpoint { host: "h".into(), port: 1 };
        let mut history = VoterHistory::of_static(&[Voter { id: NodeId(1), endpoint }], "CONTROLLER");
        assert!(history.append(&batch(5, &dynamic_quorum_records(&voters(&[1])))));
        assert!(history.append(&batch(9, &[voters_record(&voters(&[1, 2]))])));
        assert!(history.latest().contains(key(2, 7)) && !history.latest().contains(key(2, 8)));
        assert_eq!((history.before(9).voters.len(), history.before(10).voters.len()), (1, 2));
        assert!(!history.truncate_to(10));
        assert!(history.truncate_to(9));
        assert!(history.latest().is_dynamic() && !history.latest().contains(key(2, 7)));
        assert!(history.truncate_to(5));
        assert!(!history.latest().is_dynamic() && history.latest().contains(key(1, 8)));
    }

    #[test]
    fn a_snapshot_replaces_the_history() {
        let mut history = VoterHistory::of_static(&[], "CONTROLLER");
        history.append(&batch(50, &dynamic_quorum_records(&voters(&[9]))));
        let file = snapshot::encode_with_voters(1, 0, &voters(&[1, 2]), &[Bytes::from_static(b"record")]);
        assert_eq!(snapshot::decode(&file).unwrap().len(), 1);
        history.restart_at(20, batches(&file).map(Result::unwrap));
        assert_eq!(history.latest(), &VoterSet { offset: 19, kraft_version: 1, voters: voters(&[1, 2]) });
        assert_eq!(history.previous(), None);
    }
}
