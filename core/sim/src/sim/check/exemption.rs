//! The cases in which a check is waived. The fuzzer reports how often each one applies.
//!
//! Each exemption names a script in `core/testdata/sim` in which the checkers apply it, and has one of three classes:
//!
//! - Kafka's behaviour: Apache Kafka makes no guarantee there. This is inferred from the cited KIP or class, and was not
//!   run on Kafka unless the entry names a run.
//! - Difference of the lab: The case follows from a deliberate departure from Kafka.
//! - Limit of the checker: The guarantee holds, but the checker cannot tell the case from a violation.
//!
//! Each exemption covers only what its cause can affect, and ends. The same fault outside that scope, or after that
//! end, is a violation.
//!
//! A loss extends to the deposed leader's last write. The producer epochs reached before it include one bump that may
//! have been in flight.
//!
//! The checkers also model some behaviours without counting them, including these:
//!
//! - A leader that restarts while a commit marker is above its high watermark serves the transaction that it withheld
//!   before.
//! - A replica that truncates its log knows only each producer's last batch from before its producer snapshot. The same
//!   holds for a replica that copies a compacted log. A retry of an earlier batch is reported as out of order, not as a
//!   duplicate.
//! - A leader that has lost a producer's state accepts any sequence number, so it can store a retry twice or out of
//!   order (`producer_state.rs`).
//! - A follower that is away for longer than `delete.retention.ms` can miss a tombstone, and then keeps the deleted
//!   value.

use strum::IntoStaticStr;

/// A reason to skip an invariant check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr)]
#[cfg_attr(test, derive(strum::EnumIter, strum::EnumMessage))]
pub(in crate::sim) enum Exemption {
    // Liveness (`fuzz/exemptions.rs`).
    /// An unclean election lost a marker, or the coordinator's record of the transaction.
    /// - Scope: That partition's open transaction, its readers, and the retention of a tiered log from that segment on.
    /// - End: The new leader's log end offset, or the producer epoch reached at the loss.
    /// - Kafka's behaviour: Only a manual abort ends it (KIP-664).
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "hanging transaction")]
    HangingTransaction,
    /// A transaction coordinator lost the end of its log, and resends a marker that is rejected.
    /// - Scope: The transactional ids on that partition of `__transaction_state`. Their applications cannot poll, so a
    ///   rebalance waits until they leave their groups.
    /// - End: The producer epoch reached at the loss.
    /// - Kafka's behaviour: `TransactionMarkerRequestCompletionHandler`. `marker-of-a-lost-past.txt` notes a run on
    ///   4.3.1.
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "stuck coordinator")]
    StuckCoordinator,
    /// A consumer waits for the leader epoch of an offset that was committed for a deleted topic of the same name.
    /// - Scope: Group members whose position is within the range of [`Self::RecreatedTopic`].
    /// - End: Their first fetch.
    /// - Kafka's behaviour: `Metadata.updateLastSeenEpochIfNewer`.
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "offset of a deleted topic")]
    OffsetOfDeletedTopic,
    /// A static member restarts, or exceeds `max.poll.interval.ms`, and rejoins without a rebalance, so partitions that
    /// were added meanwhile, or that it was revoking, are not consumed.
    /// - Scope: That group.
    /// - End: Its next rebalance.
    /// - Kafka's behaviour: KIP-345 and KIP-814. `group-static-cooperative.txt` notes a run of the revocation on 4.3.1.
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "static member returned")]
    StaticMemberReturned,
    /// With `group.consumer.migration.policy=upgrade`, the last member of the consumer protocol leaves, and classic
    /// heartbeats do not trigger a new assignment.
    /// - Scope: That group.
    /// - End: It leaves the state `Assigning`.
    /// - Kafka's behaviour: `GroupMetadataManager.classicGroupHeartbeatToConsumerGroup`.
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "only classic members")]
    OnlyClassicMembers,
    /// Changing `min.insync.replicas` cleared the ELR, so the partition needs a manual election, which the fuzzer then
    /// requests.
    /// - Scope: That topic.
    /// - End: It has a leader.
    /// - Kafka's behaviour: `ClearElrRecord` (KIP-966).
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "cleared ELR")]
    ClearedElr,
    /// A returned or repaired disk brought a second log with another history, or a tiered log lost its leader epochs,
    /// and the replica is in the ELR or its partition has no leader. The fuzzer removes a log, as an operator would.
    /// - Scope: That replica.
    /// - End: The log is removed.
    /// - Difference of the lab: Only that replica is offline. With two logs, Kafka does not start
    ///   (`LogManager.loadLog`).
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "damaged replica")]
    DamagedReplica,
    /// A controller joined a static quorum, so its log names no voters. In the fuzzer, it joins during an upgrade to
    /// `kraft.version=1` that a new leader then truncates.
    /// - Scope: That controller.
    /// - End: The upgrade succeeds.
    /// - Kafka's behaviour: The log of a static quorum has no `VotersRecord` (KIP-853).
    /// - Test: `exemptions-liveness.txt`
    #[strum(serialize = "observer without voters")]
    ObserverWithoutVoters,
    /// A former leader may still finish its copy, so that stays until its records are copied again.
    /// - Scope: An unfinished copy of records that are in the leader's active segment, or behind a hanging transaction.
    /// - End: The leader copies those records.
    /// - Kafka's behaviour: It keeps such a copy even longer, until retention (`RemoteLogManager`).
    /// - Test: `exemptions-tiered.txt`
    #[strum(serialize = "interrupted copy")]
    InterruptedCopy,
    // Unclean elections (`losses.rs`).
    /// An ElectLeaders request for an unclean election passes over a replica that has every committed record.
    /// - Scope: The partitions in the request.
    /// - End: Their next election.
    /// - Kafka's behaviour: KIP-460.
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "requested election")]
    RequestedElection,
    /// An unclean election lost committed records, which a deposed leader may still acknowledge or serve, and which a
    /// follower truncates.
    /// - Scope: That partition. An acknowledgement must match a batch that was committed at its offset.
    /// - End: The leader epoch of the election.
    /// - Kafka's behaviour: A follower truncates to its leader's log, even below its high watermark (KIP-101, KIP-279).
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "lost records")]
    LostRecords,
    /// A deposed leader commits other records than the uncommitted ones that an unclean leader inherited.
    /// - Scope: Those offsets of that partition.
    /// - End: The replica's log has the leader epoch of the election.
    /// - Kafka's behaviour: A leader that is alone in its ISR commits without the controller
    ///   (`Partition.maybeIncrementLeaderHW`).
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "displaced records")]
    DisplacedRecords,
    /// An unclean election lost records that a replica has only in the remote tier, so it drops its whole log and
    /// starts again from the tier.
    /// - Scope: That replica, if the loss begins before its local log.
    /// - End: Its log has the leader epoch of the election.
    /// - Kafka's behaviour: `UnifiedLog.truncateTo` empties a log whose local segments all begin after the target.
    /// - Test: `exemptions-tiered.txt`
    #[strum(serialize = "diverged remote tier")]
    DivergedRemoteTier,
    /// An unclean election makes the outcome of a transaction unknown.
    /// - Scope: The batches that were in an open transaction at the lost offset, or are in one at the end of the new
    ///   leader's log.
    /// - End: The end of that log at the election.
    /// - Kafka's behaviour: A producer's next marker ends whichever transaction is open
    ///   (`ProducerAppendInfo.appendEndTxnMarker`).
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "undecided transaction")]
    UndecidedTransaction,
    /// A coordinator that lost records can decide a transaction twice, or hand out an epoch again, whose first batch is
    /// then taken for a retry.
    /// - Scope: The producers of that coordinator partition.
    /// - End: The producer epoch reached at the loss.
    /// - Kafka's behaviour: `TransactionStateManager` knows only what its log has, and
    ///   `ProducerStateEntry.findDuplicateBatch` compares no records.
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "lost transaction state")]
    LostTransactionState,
    /// A group coordinator lost generations, assignments or deletions.
    /// - Scope: The groups on that partition of `__consumer_offsets`.
    /// - End: The generation or group epoch reached at the loss. An assignment is exempt until it is revoked, if the
    ///   member received it in or directly after such an epoch.
    /// - Kafka's behaviour: `GroupMetadataManager` knows only what its log has.
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "lost group state")]
    LostGroupState,
    /// An unclean election lost a partition's records or a share-partition's stored state, or a group coordinator lost
    /// its record of an initialization and repeats it.
    /// - Scope: That share-partition.
    /// - End: The high watermark at the loss or the initialization. Lag is exempt while no state is stored. If the
    ///   stored state fences a group whose epoch went back, the fuzzer restarts a member until the epoch has caught up.
    /// - Kafka's behaviour: `ShareCoordinatorShard` knows only what its log has (KIP-932).
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "lost share state")]
    LostShareState,
    /// Offsets go back, or records are processed again, after a loss.
    /// - Scope: The groups that read, write or store offsets in the affected partition.
    /// - End: The input's high watermark at the loss, or the last record processed in an exempt producer epoch.
    /// - Kafka's behaviour: Committed offsets and transactions are only as durable as their partitions
    ///   (`OffsetMetadataManager`, KIP-98).
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "reprocessing")]
    Reprocessing,
    /// Compaction removed values in favour of records that were then lost.
    /// - Scope: That partition.
    /// - End: The end of its log at the election.
    /// - Kafka's behaviour: `LogCleaner` compacts each replica separately, and a truncation restores nothing.
    /// - Test: `exemptions-losses.txt`
    #[strum(serialize = "compacted before a loss")]
    CompactedBeforeLoss,
    /// `__remote_log_metadata` lost committed records, so the segments that they listed are unreachable.
    /// - Scope: The offsets that were in remote segments at the loss, in the partitions whose records were lost.
    /// - End: The log starts after them. The fuzzer deletes them with DeleteRecords, and then requires convergence.
    /// - Difference of the lab: The leader keeps its log start offset, and stops copying. Kafka cannot read those
    ///   records either, but continues without them.
    /// - Test: `exemptions-tiered.txt`
    #[strum(serialize = "lost remote metadata")]
    LostRemoteMetadata,
    /// An unclean election lost a log, and its remote segments then reached `retention.ms`. If the log returns, they
    /// are gone.
    /// - Scope: That partition's remote records.
    /// - End: The end of the expired segment.
    /// - Difference of the lab: Kafka deletes such segments without waiting for retention (`RemoteLogManager`).
    /// - Test: `exemptions-tiered.txt`
    #[strum(serialize = "expired while lost")]
    ExpiredWhileLost,
    // Leader epochs that a compacted log does not show (`high_watermark.rs`).
    /// A compacted log lost its leader epochs, and assumes that one starts right after the previous batch. A lagging
    /// follower truncates to there, which drops committed records that the leader has compacted away.
    /// - Scope: A follower that truncates to exactly that offset.
    /// - End: Its log has that epoch.
    /// - Difference of the lab: Kafka starts a rebuilt epoch at its first remaining batch (`LogSegment.recover`).
    ///   `Log::rebuild_epochs` gives the reason.
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "rebuilt epochs")]
    RebuiltEpochs,
    /// A follower learns of a leader epoch only from its batches, and compaction had removed all of them. Once it
    /// leads, a replica that still has those batches truncates them.
    /// - Scope: A follower that truncates to exactly the start of that epoch.
    /// - End: That truncation.
    /// - Kafka's behaviour: `UnifiedLog.append`.
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "compacted epoch")]
    CompactedEpoch,
    // Damaged files (`survival/records.rs`).
    /// Each replica runs retention and compaction at its own pace, so a record that one still has is gone once another
    /// leads.
    /// - Scope: A record that an in-sync replica lacks, if it is below that replica's log start offset, or if a later
    ///   committed record of a compacted log has its key.
    /// - End: The trial of that damage.
    /// - Kafka's behaviour: `LogManager.cleanupLogs` and `LogCleaner` work on each replica separately.
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "partly removed record")]
    PartlyRemovedRecord,
    // A producer that the leader does not know yet (`acked.rs`).
    /// A leader accepts any sequence number from a producer that it does not know, so later batches overtake first ones
    /// that went to the previous leader.
    /// - Scope: The order of the batches before the producer's first acknowledged one in that partition.
    /// - End: They are acknowledged.
    /// - Kafka's behaviour: `ProducerAppendInfo.checkSequence`.
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "overtaken first batch")]
    OvertakenFirstBatch,
    // Actions that move a group's position (`rewinds.rs`, `shares/resets.rs`).
    /// A consumer seeks, so its group may commit a lower offset, repeat records or skip them.
    /// - Scope: That group and partition.
    /// - End: The high watermark at the seek, or its target.
    /// - Kafka's behaviour: `KafkaConsumer.seek`.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "seek")]
    Seek,
    /// A tool or a duplicated request commits an offset.
    /// - Scope: That group and partition, back to that offset.
    /// - End: The next replicated commit. Records between the two offsets may be repeated or skipped.
    /// - Kafka's behaviour: `OffsetMetadataManager.commitOffset` does not compare an offset with the previous one.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "overwritten offset")]
    OverwrittenOffset,
    /// OffsetDelete or DeleteGroups removed an offset at the coordinator.
    /// - Scope: That group and partition.
    /// - End: The deleted offset, or the high watermark if a transaction held one.
    /// - Kafka's behaviour: KIP-229 and KIP-496.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "deleted offsets")]
    DeletedOffsets,
    /// DeleteGroups removed a group, or its coordinator did because it was empty and had no offsets. Its generations
    /// then start again.
    /// - Scope: That group.
    /// - End: The generation that it had reached.
    /// - Kafka's behaviour: KIP-229, and `GroupMetadataManager.maybeDeleteGroup`.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "deleted group")]
    DeletedGroup,
    /// Clients identify a partition by name, and carry a position or a classic assignment over from a deleted topic.
    /// - Scope: That partition.
    /// - End: The high watermark and generations reached when the last broker learned of the new topic.
    /// - Kafka's behaviour: `SubscriptionState` keeps positions by topic name.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "recreated topic")]
    RecreatedTopic,
    /// A request to alter or delete a share group's offsets was not rejected.
    /// - Scope: The share-partitions in the request.
    /// - End: The high watermark at that time, or the new start offset.
    /// - Kafka's behaviour: KIP-932.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "reset share offsets")]
    ResetShareOffsets,
    /// A dead letter got an error other than `NOT_LEADER_OR_FOLLOWER`, or five attempts failed, so its record is
    /// archived without one.
    /// - Scope: The records of that share-partition that were waiting for dead letters.
    /// - End: They are archived.
    /// - Kafka's behaviour: `ShareGroupDLQStateManager` (KIP-1191).
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "failed dead letter")]
    FailedDeadLetter,
    // Transactional writes (`verifications.rs`).
    /// While a transactional write waits for its verification, the leader appends another batch of the producer or
    /// changes its leader epoch, so the write gets `INVALID_TXN_STATE`.
    /// - Scope: That write.
    /// - End: Its response.
    /// - Kafka's behaviour: `UnifiedLog.updateProducers` (KIP-890).
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "cleared verification")]
    ClearedVerification,
    // What a checker cannot tell from a fault (`producers.rs`, `shares/wire.rs`).
    /// A producer sends distinct batches with the same timestamp and content, which look like a retry with a new
    /// sequence number.
    /// - Scope: Batches in the same epoch of a producer that got the command `send`, or of an application after such a
    ///   command or in a scenario with a join.
    /// - End: The producer has no record in flight.
    /// - Limit of the checker: It identifies a batch by its producer, timestamp and content.
    /// - Test: `exemptions-logs.txt`
    #[strum(serialize = "equal batches")]
    EqualBatches,
    /// A broker expires a lock before it handles an acknowledgement, so the start offset may pass a record that the
    /// member does not hold.
    /// - Scope: The records from that lock on that have no valid lock.
    /// - End: The broker expires the lock.
    /// - Limit of the checker: It judges a request by the state from before the broker's timers ran.
    /// - Test: `exemptions-groups.txt`
    #[strum(serialize = "overdue lock")]
    OverdueLock,
}

impl Exemption {
    pub(in crate::sim) fn name(self) -> &'static str {
        self.into()
    }
}

#[cfg(test)]
mod tests {
    use strum::{EnumMessage, IntoEnumIterator};

    use super::*;

    const CLASSES: [&str; 3] = ["Kafka's behaviour", "Difference of the lab", "Limit of the checker"];

    /// The test `datadriven` runs these, so their expected output is what the checkers do.
    const SCRIPTS: [(&str, &str); 5] = [
        ("exemptions-groups.txt", include_str!("../../../../testdata/sim/exemptions-groups.txt")),
        ("exemptions-liveness.txt", include_str!("../../../../testdata/sim/exemptions-liveness.txt")),
        ("exemptions-logs.txt", include_str!("../../../../testdata/sim/exemptions-logs.txt")),
        ("exemptions-losses.txt", include_str!("../../../../testdata/sim/exemptions-losses.txt")),
        ("exemptions-tiered.txt", include_str!("../../../../testdata/sim/exemptions-tiered.txt")),
    ];

    /// Returns the rest of the line `- LABEL: ` in the doc comment of `exemption`.
    fn entry(exemption: Exemption, label: &str) -> Option<&'static str> {
        let prefix = format!("- {label}: ");
        exemption.get_documentation()?.lines().find_map(|line| line.strip_prefix(&prefix))
    }

    #[test]
    fn each_exemption_has_a_scope_an_end_and_one_class() {
        for exemption in Exemption::iter() {
            for label in ["Scope", "End"] {
                assert!(entry(exemption, label).is_some(), "{exemption:?} needs a line `- {label}: `");
            }

            let classes = CLASSES.iter().filter(|class| entry(exemption, class).is_some());
            assert_eq!(classes.count(), 1, "{exemption:?} needs exactly one of {CLASSES:?}");
        }
    }

    #[test]
    fn each_exemption_names_a_script_that_applies_it() {
        for exemption in Exemption::iter() {
            let named = entry(exemption, "Test").unwrap_or_default().trim_matches('`');
            let Some((_, script)) = SCRIPTS.iter().find(|(name, _)| *name == named) else {
                panic!("{exemption:?} needs a line `- Test: ` that names one of SCRIPTS");
            };

            // Other cases may apply it in passing, so the case that is about it has its name as a heading.
            let heading = format!("# Exemption: {}", exemption.name());
            let mut case = script.lines().skip_while(|line| *line != heading).take_while(|line| !line.is_empty());
            let applied = format!("exemption: {}", exemption.name());
            assert!(case.any(|line| line == applied), "{named} needs a case {heading:?} that prints {applied:?}");
            assert!(case.any(|line| line == "every promise holds"), "{heading:?} in {named} must pass `check`");
        }
    }
}
