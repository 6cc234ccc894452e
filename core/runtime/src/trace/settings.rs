//! By which settings something was decided: whoever asks why wants to know who changed them.

use crate::trace::{Claim, Elected, EventKind};
use lab_protocol::wire::error::ErrorCode;

impl EventKind {
    /// Settings that topics have and brokers have defaults for, which this went by. Empty: no setting that can be changed
    /// while a cluster runs.
    pub fn settings(&self) -> &'static [&'static str] {
        match self {
            Self::PartitionChanged { leader: ..0, .. } => UNCLEAN,
            Self::PartitionChanged { elected: Some(Elected { claim: Claim::Unclean, .. }), .. } => UNCLEAN,
            Self::AppendRefused { error, .. }
            | Self::ProduceAnswered { error, .. }
            | Self::BatchRetried { error, .. }
            | Self::BatchFailed { error, .. } => match ErrorCode::from_code(*error) {
                ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend => &["min.insync.replicas"],
                ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => &["max.message.bytes"],
                _ => &[],
            },
            // With more copies of each it would not have been acknowledged, or not be lost.
            Self::RecordsLost { .. } => &["min.insync.replicas"],
            Self::LogCleaned { .. } => &["cleanup.policy"],
            _ => &[],
        }
    }
}

/// KIP-106.
const UNCLEAN: &[&str] = &["unclean.leader.election.enable"];
