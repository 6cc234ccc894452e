//! The terms of election events: a voter's role in the quorum, and the reasons for a partition leader's election.

use serde::{Deserialize, Serialize};
use strum::IntoStaticStr;

/// A voter's role in a quorum epoch (Kafka: the subclasses of `EpochState`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum QuorumRole {
    #[default]
    Unattached,
    Prospective,
    Candidate,
    Follower,
    Leader,
    Resigned,
}

impl QuorumRole {
    /// Returns the quorum role's name as it appears in Kafka's metrics and logs, such as `candidate` or `leader`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// The details of a partition leader election, as known to the controller that ran it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Elected {
    pub claim: ElectionBasis,
    pub occasion: ElectionTrigger,
}

/// The reason why a replica qualified as leader (KIP-966; Kafka: `PartitionChangeBuilder.electLeader`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ElectionBasis {
    /// The replica could be elected because it is in the ISR.
    Isr,
    /// The new leader was chosen from the eligible leader replicas (ELR), because no ISR member was available. Such a
    /// replica has every committed record.
    Elr,
    /// The ISR and the eligible leader replicas (ELR) were both empty, so the last known leader was elected. Records
    /// may be lost.
    LastKnown,
    /// The replica is alive but not in the ISR, so committed records may be lost. It can be elected only in an unclean
    /// leader election (`unclean.leader.election.enable`).
    Unclean,
}

/// The event that made the controller elect a partition leader (Kafka: the callers of
/// `ReplicationControlManager.generateLeaderAndIsrUpdates`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ElectionTrigger {
    /// The controller fenced a broker, because the broker's session expired or the broker asked to be fenced.
    Fenced,
    /// A broker hands over leadership in a controlled shutdown (KIP-631).
    ControlledShutdown,
    /// A broker registered with the controller again, which implies that the broker restarted.
    Restarted,
    /// A broker was removed from the cluster (KIP-746).
    Unregistered,
    /// A broker was unfenced while the partition had no leader.
    Unfenced,
    /// The controller's automatic leader balancing moved leadership back to the preferred replica
    /// (`auto.leader.rebalance.enable`).
    Balanced,
    /// An admin client requested the election with an ElectLeaders request (KIP-460).
    Asked,
    /// `unclean.leader.election.enable` was turned on while the partition had no leader.
    UncleanAllowed,
    /// The election was caused by a reassignment of the partition (KIP-455).
    Reassigned,
    /// The partition's leader requested an ISR change with AlterPartition, and applying that change caused the election
    /// (KIP-497).
    IsrAltered,
    /// The partition's leader reported to the controller that its disk is full (KIP-858).
    DiskFull,
    /// A broker reported that the log directory of its replica has failed (KIP-858).
    DirectoryFailed,
    /// A broker reported the log directory that holds its replica (KIP-858).
    DirectoryAssigned,
}
