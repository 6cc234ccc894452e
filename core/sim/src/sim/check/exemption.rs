//! The cases in which a check is waived, because Apache Kafka makes no guarantee there. The fuzzer reports how often each
//! one applies.

/// A reason to skip an invariant check because Apache Kafka itself makes no guarantee. `docs/testing.md` lists the scope
/// and the end of each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::sim) enum Exemption {
    // Liveness (`fuzz/exemptions.rs`).
    HangingTransaction,
    StuckCoordinator,
    OffsetOfDeletedTopic,
    StaticMemberReturned,
    OnlyClassicMembers,
    ClearedElr,
    DamagedReplica,
    ObserverWithoutVoters,
    RecordedStoreFailures,
    InterruptedCopy,
    // Unclean elections (`losses.rs`).
    RequestedElection,
    LostRecords,
    DisplacedRecords,
    DivergedRemoteTier,
    UndecidedTransaction,
    LostTransactionState,
    LostGroupState,
    LostShareState,
    Reprocessing,
    CompactedBeforeLoss,
    LostRemoteMetadata,
    ExpiredWhileLost,
    // Leader epochs that a compacted log does not show (`high_watermark.rs`).
    RebuiltEpochs,
    CompactedEpoch,
    // A producer that the leader does not know yet (`acked.rs`).
    OvertakenFirstBatch,
    // Actions that move a group's position (`rewinds.rs`, `shares/resets.rs`).
    Seek,
    OverwrittenOffset,
    DeletedOffsets,
    DeletedGroup,
    RecreatedTopic,
    ResetShareOffsets,
    FailedDeadLetter,
    // Transactional writes (`verifications.rs`).
    ClearedVerification,
    // What a checker cannot tell from a fault (`producers.rs`, `shares/wire.rs`).
    EqualBatches,
    OverdueLock,
}

impl Exemption {
    pub(in crate::sim) fn name(self) -> &'static str {
        match self {
            Self::HangingTransaction => "hanging transaction",
            Self::StuckCoordinator => "stuck coordinator",
            Self::OffsetOfDeletedTopic => "offset of a deleted topic",
            Self::StaticMemberReturned => "static member returned",
            Self::OnlyClassicMembers => "only classic members",
            Self::ClearedElr => "cleared ELR",
            Self::DamagedReplica => "damaged replica",
            Self::ObserverWithoutVoters => "observer without voters",
            Self::RecordedStoreFailures => "recorded store failures",
            Self::InterruptedCopy => "interrupted copy",
            Self::RequestedElection => "requested election",
            Self::LostRecords => "lost records",
            Self::DisplacedRecords => "displaced records",
            Self::DivergedRemoteTier => "diverged remote tier",
            Self::UndecidedTransaction => "undecided transaction",
            Self::LostTransactionState => "lost transaction state",
            Self::LostGroupState => "lost group state",
            Self::LostShareState => "lost share state",
            Self::Reprocessing => "reprocessing",
            Self::CompactedBeforeLoss => "compacted before a loss",
            Self::LostRemoteMetadata => "lost remote metadata",
            Self::ExpiredWhileLost => "expired while lost",
            Self::RebuiltEpochs => "rebuilt epochs",
            Self::CompactedEpoch => "compacted epoch",
            Self::OvertakenFirstBatch => "overtaken first batch",
            Self::Seek => "seek",
            Self::OverwrittenOffset => "overwritten offset",
            Self::DeletedOffsets => "deleted offsets",
            Self::DeletedGroup => "deleted group",
            Self::RecreatedTopic => "recreated topic",
            Self::ResetShareOffsets => "reset share offsets",
            Self::FailedDeadLetter => "failed dead letter",
            Self::ClearedVerification => "cleared verification",
            Self::EqualBatches => "equal batches",
            Self::OverdueLock => "overdue lock",
        }
    }
}
