//! Maps events to the settings that influenced them, so that an explanation can point to a configuration change.

use lab_protocol::wire::error::ErrorCode;

use crate::trace::{Elected, ElectionBasis, EventKind};

impl EventKind {
    /// Returns the names of the topic configs that can explain this event, whether or not the topic sets them. For
    /// example, NOT_ENOUGH_REPLICAS gives `min.insync.replicas`.
    pub fn settings(&self) -> &'static [&'static str] {
        match self {
            Self::PartitionChanged { leader: ..0, .. } => UNCLEAN,
            Self::PartitionChanged { elected: Some(Elected { claim: ElectionBasis::Unclean, .. }), .. } => UNCLEAN,
            Self::AppendRefused { error, .. }
            | Self::ProduceAnswered { error, .. }
            | Self::BatchRetried { error, .. }
            | Self::BatchFailed { error, .. } => match ErrorCode::from_code(*error) {
                ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend => &["min.insync.replicas"],
                ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => &["max.message.bytes"],
                _ => &[],
            },
            // With a higher minimum, the records would either have survived or never been acknowledged.
            Self::RecordsLost { .. } => &["min.insync.replicas"],
            Self::LogCleaned { .. } => &["cleanup.policy"],
            _ => &[],
        }
    }
}

/// The setting that controls unclean leader elections (KIP-106).
const UNCLEAN: &[&str] = &["unclean.leader.election.enable"];
