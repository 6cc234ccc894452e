//! Injectable bugs for mutation testing, each derived from a rule of Kafka or from its history. `cargo xtask mutations`
//! enables them one at a time to see which tests detect them (docs/develop/testing.md). Each has its own line next to
//! the rule that it breaks: an early return, a match arm, or a replaced value.
//!
//! Only a build with the `mutations` feature contains them, and it enables the one named in the `LAB_BUG` environment
//! variable. In all other builds, including the page and releases, `bug!` is a constant `false` and the code is
//! compiled out.

/// `bug!(Name)` is whether the named bug is enabled in this process.
///
/// The statement `bug!(Name => variable = value);` shadows `variable` with `value` if the bug is enabled. Without that
/// line, the surrounding code is the correct rule.
#[macro_export]
macro_rules! bug {
    ($bug:ident) => {
        $crate::mutations::has($crate::mutations::Bug::$bug)
    };
    ($bug:ident => $variable:ident = $value:expr) => {
        let $variable = if $crate::bug!($bug) { $value } else { $variable };
    };
}

macro_rules! bugs {
    ($($of:literal { $($(#[doc = $what:literal])+ $bug:ident,)+ })+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Bug {
            $($($(#[doc = $what])+ $bug,)+)+
        }

        /// All bugs, each with its component and description. The description is the bug's doc comment, without the
        /// leading `Injected bug:`.
        pub const BUGS: &[(Bug, &str, &str)] =
            &[$($((Bug::$bug, $of, concat!($($what),+).split_at(" Injected bug:".len()).1),)+)+];
    };
}

bugs! {
    "raft" {
        /// Injected bug: A voter grants its vote to the longer log, regardless of its last epoch (KIP-595).
        VoteForLongerLog,
        /// Injected bug: A voter grants votes to two candidates in the same epoch (KIP-595).
        SecondVote,
        /// Injected bug: A restarted voter loses the record of its vote (`FileQuorumStateStore`).
        VoteForgotten,
        /// Injected bug: A voter sends its vote before persisting it.
        VoteBeforeDisk,
        /// Injected bug: The quorum leader counts its own records toward the majority before they are fsynced.
        LeaderCountsUnsynced,
        /// Injected bug: A voter sends its next fetch, which acknowledges its records, before they are fsynced.
        VoterAcksUnsynced,
        /// Injected bug: The quorum leader commits records that one voter has, instead of a majority.
        CommitWithoutMajority,
        /// Injected bug: The quorum leader commits records of earlier epochs before one of its own epoch is on a
        /// majority (Raft, figure 8).
        CommitOfOldEpochs,
        /// Injected bug: The quorum leader does not resign after losing contact with the majority (KAFKA-15489).
        NoCheckQuorum,
        /// Injected bug: A follower grants pre-votes although it is in contact with its leader (KIP-996).
        PreVoteDespiteLeader,
        /// Injected bug: The quorum leader does not detect that a voter's log has diverged (`validateOffsetAndEpoch`).
        QuorumDivergenceUnnoticed,
        /// Injected bug: A controller becomes active before it has replayed the records of earlier leaders
        /// (KAFKA-17333).
        ActiveBeforeReplay,
    }
    "dynamic quorum" {
        /// Injected bug: The quorum leader keeps counting the fetches of a removed voter toward a majority (KIP-853).
        RemovedVoterCounts,
        /// Injected bug: A quorum leader that has removed itself still counts its own log toward a majority.
        RemovedLeaderCounts,
        /// Injected bug: The quorum leader changes the voters again before the previous change is committed.
        VoterChangeBeforeCommit,
    }
    "controller" {
        /// Injected bug: A clean election picks the first replica in ISR order instead of assignment order.
        ElectionByIsrOrder,
        /// Injected bug: An election picks any live replica, even one outside the ISR.
        ElectionOfAnybody,
        /// Injected bug: The last known leader is elected although the ELR still has an eligible replica (KIP-966).
        LastLeaderBeforeElr,
        /// Injected bug: A replica stays in the ELR after the ISR is large enough again (KIP-966).
        ElrForEver,
        /// Injected bug: A metadata snapshot omits the ELR.
        SnapshotWithoutElr,
        /// Injected bug: A broker skips the first record of each metadata batch.
        RecordLeftOut,
        /// Injected bug: The controller treats a broker that lost power as cleanly shut down (KIP-966).
        UncleanStopTrusted,
        /// Injected bug: A fenced broker stays in the ISR.
        FencedInIsr,
        /// Injected bug: A leader change does not bump the leader epoch.
        LeaderEpochStays,
        /// Injected bug: The controller accepts an ISR change with a stale partition epoch (KIP-497).
        OldPartitionEpoch,
        /// Injected bug: A fenced broker may join the ISR (KAFKA-13916, KIP-841).
        FencedJoinsIsr,
        /// Injected bug: A restarted broker may join the ISR based on the progress of its previous incarnation
        /// (KAFKA-14139, KIP-903).
        RebornJoinsIsr,
        /// Injected bug: The controller responds before its metadata records are committed.
        AnswerBeforeCommit,
        /// Injected bug: A new active controller never fences a broker from which it has received no heartbeat.
        DeadBrokerForgotten,
        /// Injected bug: Two brokers receive the same block of producer IDs (KIP-730).
        ProducerIdsTwice,
        /// Injected bug: The preferred replica becomes leader although it is not in the ISR.
        PreferredOutOfSync,
        /// Injected bug: A reassignment completes as soon as one of the target replicas is in sync (KIP-455).
        ReassignmentEndsEarly,
    }
    "replication" {
        /// Injected bug: An acks=all request is acknowledged when only the leader has the records.
        AcksAllAtOnce,
        /// Injected bug: A producer's retry is acknowledged although the first attempt is not replicated yet.
        RetryAckedEarly,
        /// Injected bug: A leader acknowledges records before the flush that `flush.messages` demands is complete.
        AckBeforeFlush,
        /// Injected bug: A follower fetches again before the flush that `flush.messages` demands is complete.
        FetchBeforeFlush,
        /// Injected bug: The leader uses its log end offset as the high watermark.
        HighWatermarkOfLeader,
        /// Injected bug: The high watermark advances while the ISR is smaller than `min.insync.replicas` (KIP-966).
        HighWatermarkBelowMinIsr,
        /// Injected bug: `min.insync.replicas` is checked against the proposed ISR instead of the committed one.
        MinIsrOfAskedIsr,
        /// Injected bug: A leader's high watermark may decrease.
        HighWatermarkFalls,
        /// Injected bug: A follower uses its log end offset as the high watermark.
        HighWatermarkOfFollower,
        /// Injected bug: A restarted replica treats its whole log as committed.
        RestartCommitsAll,
        /// Injected bug: A follower joins the ISR at the high watermark, before it reaches the start offset of the
        /// leader's epoch (KAFKA-7128).
        JoinAtHighWatermark,
        /// Injected bug: The leader does not wait for a replica that is about to join the ISR (KIP-497).
        JoiningNotAwaited,
        /// Injected bug: The leader stops waiting for a replica before the controller has removed it from the ISR
        /// (KIP-497).
        ShrinkAtOnce,
        /// Injected bug: A lagging replica is never removed from the ISR.
        LaggardStays,
        /// Injected bug: A new follower truncates its log to its high watermark (KIP-101).
        TruncateToHighWatermark,
        /// Injected bug: A leader does not detect that a follower's log has diverged (KIP-101).
        DivergenceUnnoticed,
        /// Injected bug: A follower truncates to the end of the leader's epoch, ignoring its own leader epochs
        /// (KAFKA-6361, KIP-279).
        TruncateByLeaderAlone,
        /// Injected bug: A fetch from a diverged log counts toward the high watermark (KAFKA-13141).
        DivergingFetchCounts,
        /// Injected bug: A restarted broker acts on metadata meant for its previous incarnation, before it has
        /// registered again.
        OldOrdersFollowed,
        /// Injected bug: Consumers read beyond the high watermark.
        ReadUncommitted,
        /// Injected bug: An incremental fetch response omits a partition if only its high watermark changed (KIP-227).
        HighWatermarkUntold,
        /// Injected bug: A fetch that finds no data gets no response when its wait time expires.
        FetchForgotten,
    }
    "log" {
        /// Injected bug: An index lookup returns a position past the requested batch.
        IndexOneLate,
        /// Injected bug: Retention deletes records that are not committed yet.
        RetentionOfUncommitted,
        /// Injected bug: Retention deletes a segment as soon as compaction has emptied it, so lagging consumers reset
        /// and skip live records.
        EmptiedSegmentExpires,
        /// Injected bug: A segment without timestamps never expires, and blocks retention of all later segments.
        UntimedSegmentStays,
        /// Injected bug: Duplicate detection covers only a producer's last batch instead of the last five (KIP-98).
        OneBatchRemembered,
        /// Injected bug: The leader accepts gaps in a producer's sequence numbers.
        AnySequence,
        /// Injected bug: Followers do not update their producer state from replicated batches.
        ProducersUnknownToFollowers,
        /// Injected bug: Truncated batches stay in the producer state, so a retry is acknowledged but not stored.
        TruncatedBatchesRemembered,
        /// Injected bug: Log recovery after a crash keeps batches with an invalid checksum.
        RecoveryWithoutChecksum,
        /// Injected bug: Recovery deletes all segments after a gap beyond the checkpointed recovery point, which is 0
        /// if it is unknown, although compaction left the gap.
        UnknownRecoveryPointIsZero,
        /// Injected bug: A flush that started before a truncation also counts for records written after it.
        FlushOutlivesTruncation,
        /// Injected bug: Retention measures a segment's age from its oldest record instead of its newest.
        RetentionByOldestRecord,
        /// Injected bug: Retention deletes a segment although the rest of the log is smaller than `retention.bytes`.
        RetentionBelowSizeLimit,
        /// Injected bug: Truncation leaves the entries of the truncated batches in the time index.
        TimeIndexNotTruncated,
        /// Injected bug: Recovery rebuilds the offset index with the position of the following batch.
        RecoveredIndexOneLate,
        /// Injected bug: A follower that restarts at its leader's log start offset keeps its producer state.
        RestartKeepsProducers,
        /// Injected bug: A follower that restarts at its leader's log start offset keeps its leader epochs.
        RestartKeepsEpochs,
        /// Injected bug: A cleaning pass marks the whole dirty range as clean although its key map filled up.
        FullKeyMapIgnored,
    }
    "tiered storage" {
        /// Injected bug: Local retention deletes a segment that has not been copied to remote storage (KIP-405).
        DeleteLocalBeforeCopy,
        /// Injected bug: A copy is recorded as finished although the object store failed.
        CopyFinishedDespiteFailure,
        /// Injected bug: The leader copies segments above the last stable offset.
        CopyPastStableOffset,
        /// Injected bug: A remote segment is used regardless of its leader epochs.
        RemoteReadIgnoresEpoch,
        /// Injected bug: Remote segments are deleted at the local retention limits.
        RemoteRetentionUsesLocal,
        /// Injected bug: The high watermark stops while remote storage fails.
        UploadBlocksProduce,
        /// Injected bug: A failed remote read also fails the other partitions of its fetch.
        RemoteFetchBlocksLocal,
        /// Injected bug: A remote read omits the transactions that were aborted in later segments.
        RemoteAbortedOfOneSegment,
        /// Injected bug: A follower that skips the remote segments starts without their producer state.
        TieredFollowerForgetsProducers,
        /// Injected bug: A follower that skips the remote segments starts without their leader epochs.
        TieredFollowerForgetsEpochs,
        /// Injected bug: A copy that was interrupted stays in remote storage.
        UnfinishedCopyKept,
        /// Injected bug: A leader deletes the remote segments whose leader epochs its log lacks.
        RemoteDeletedWithoutEvidence,
        /// Injected bug: The log start offset passes remote records that `__remote_log_metadata` does not list.
        UnlistedTakenForDeleted,
        /// Injected bug: A broker uses whichever object store it finds, without reading the store's marker.
        StoreIdentityIgnored,
        /// Injected bug: A copy is recorded as finished if its last put succeeds, although an earlier one failed.
        LastPutDecides,
        /// Injected bug: A deletion is recorded as finished if its last delete succeeds, although an object is left.
        LastDeleteDecides,
        /// Injected bug: A transaction index that the store fails to return counts as empty.
        FailedIndexIsEmpty,
    }
    "failed syncs" {
        /// Injected bug: A log's recovery point advances although its flush has failed.
        RecoveryPointAfterFailedSync,
        /// Injected bug: A partition stays online after a failed flush (`ReplicaManager.handleLogDirFailure`).
        OnlineAfterFailedSync,
        /// Injected bug: A broker records a clean shutdown although a partition is offline.
        CleanShutdownAfterFailedSync,
        /// Injected bug: The cleaner replaces the old segments with one that it could not sync.
        SwapAfterFailedSync,
        /// Injected bug: A failed sync of the metadata log counts as a successful one.
        FailedMetadataSyncCounts,
        /// Injected bug: A failed sync of the `quorum-state` file counts as a successful one.
        FailedVoteSyncCounts,
        /// Injected bug: A broker keeps running with stale metadata after its metadata log has failed
        /// (`KafkaRaftClientDriver`).
        BrokerOutlivesMetadataLog,
        /// Injected bug: The checkpointed recovery point stays beyond the end of a truncated log
        /// (`LogManager.truncateTo`).
        RecoveryPointOutlivesTruncation,
    }
    "log directories" {
        /// Injected bug: A broker's heartbeats leave out its failed log directories (KIP-858).
        FailedDirectoryUnreported,
        /// Injected bug: A broker keeps running although it cannot report a failed log directory
        /// (`log.dir.failure.timeout.ms`).
        DirectoryFailureNeverTimesOut,
        /// Injected bug: The failure of one log directory takes the replicas of all directories offline.
        DirectoryFailureSpreads,
        /// Injected bug: The controller elects a replica whose log directory has failed (`LeaderAcceptor`).
        LeaderInFailedDirectory,
        /// Injected bug: A broker does not report the directory that it chose for a new replica (AssignReplicasToDirs).
        PlacementUnreported,
        /// Injected bug: A broker creates an empty log for a replica whose log directory is offline.
        OfflineReplicaRecreated,
        /// Injected bug: A restart counts as clean although a log directory has no clean shutdown marker.
        OneMarkerSuffices,
        /// Injected bug: A broker accepts metadata that has lost records, and deletes the replicas that it lacks.
        AbsentTopicDeleted,
        /// Injected bug: A leader that has lost records serves without comparing its log with the others.
        ShortLogTrusted,
        /// Injected bug: A follower deletes the committed records that its leader lacks, instead of setting them aside.
        CommittedRecordsDeleted,
        /// Injected bug: A future replica replaces the current one without copying the latest records.
        MoveSkipsLatestRecords,
        /// Injected bug: A future replica keeps the records that the current one has truncated.
        MoveIgnoresTruncation,
        /// Injected bug: A move deletes the old log before the new one is on disk.
        MoveDeletesBeforeSync,
        /// Injected bug: The cleaner continues to compact a log that has started to move (`LogCleaner.abortAndPauseCleaning`).
        CleaningOutlivesMoveStart,
        /// Injected bug: A replica switches to its new log directory before the controller has recorded it (KIP-858).
        MoveBeforeAssignment,
    }
    "compaction" {
        /// Injected bug: Compaction removes the newest value of a key along with the older ones.
        NewestValueGoes,
        /// Injected bug: The first cleaning removes a tombstone, before all consumers could read it (KIP-534).
        TombstoneGoesAtOnce,
        /// Injected bug: Compaction also cleans the records of open transactions, whose outcome is still unknown.
        UndecidedCleaned,
        /// Injected bug: Compaction removes a producer's last batch entirely, so a new leader rejects its next sequence
        /// number (KAFKA-5793).
        CleanedProducersForgotten,
        /// Injected bug: After a crash during a segment swap, the old segments remain alongside the new one.
        CompactedSegmentsStay,
        /// Injected bug: Compaction treats an aborted value as the newest of its key.
        AbortedValueCounts,
        /// Injected bug: If the offset map fills up within a segment, compaction retains later aborted records as if
        /// they were committed.
        AbortedBeyondMap,
        /// Injected bug: A fetch that starts in a gap at the end of a segment does not report the aborted transactions
        /// of the next segment.
        AbortedBehindGap,
    }
    "groups" {
        /// Injected bug: A heartbeat during a rebalance gets a response but does not renew the member's session.
        HeartbeatInVain,
        /// Injected bug: The coordinator accepts offset commits from an older generation.
        OldGenerationCommits,
        /// Injected bug: The group leader of an older generation may assign the partitions of the current one.
        OldGenerationShares,
        /// Injected bug: The group coordinator responds before its records are on every in-sync replica.
        GroupAnswersEarly,
        /// Injected bug: The coordinator returns committed offsets that are not replicated yet, which a failover may
        /// lose.
        UnsafeOffsetsTold,
        /// Injected bug: A new coordinator never expires members from which it has received no heartbeat.
        DeadMemberForgotten,
        /// Injected bug: The group's metadata record omits the partition assignment.
        AssignmentNotLogged,
        /// Injected bug: Committed offsets expire while their group is still active (KAFKA-4682, KIP-211).
        OffsetsOfLivingExpire,
    }
    "consumer groups" {
        /// Injected bug: A consumer group assigns a partition before its previous owner has revoked it (KIP-848).
        AssignedBeforeRevoked,
        /// Injected bug: The coordinator ignores a consumer's acknowledgement that it has revoked its partitions.
        RevocationIgnored,
        /// Injected bug: A consumer group accepts an offset commit from a member that no longer owns the partition.
        StaleEpochCommits,
    }
    "streams groups" {
        /// Injected bug: A streams group assigns an active task before its previous owner has revoked it (KIP-1071).
        TaskAssignedBeforeRevoked,
        /// Injected bug: A member receives a task that another member of its process still has in a different role.
        TaskTwiceInProcess,
        /// Injected bug: The sticky assignor puts a standby task in a process that already has the task.
        StandbyBesideActive,
        /// Injected bug: The sticky assignor assigns only the tasks whose state a member already has, and the first task.
        TaskLeftUnassigned,
        /// Injected bug: The coordinator ignores a member's acknowledgement that it has revoked its tasks.
        TaskRevocationIgnored,
        /// Injected bug: A streams group accepts an offset commit from a member that does not own the task.
        StaleTaskCommits,
        /// Injected bug: A member of a streams group acknowledges the revocation of an active task, but keeps running it.
        RevokedTaskRunsOn,
        /// Injected bug: A standby task becomes active without reading the rest of its changelog.
        StandbyPromotedAsIs,
        /// Injected bug: A standby task applies aborted changelog records too.
        StandbyReadsAborted,
    }
    "share groups" {
        /// Injected bug: A share-partition delivers records that another member has acquired (KIP-932).
        ShareRecordAcquiredTwice,
        /// Injected bug: A share-partition confirms an acknowledgement without storing it.
        ShareAcknowledgementNotStored,
        /// Injected bug: A released record becomes available again although it has reached the delivery count limit.
        ShareDeliveryLimitIgnored,
        /// Injected bug: The share coordinator prunes its log past a share-partition's last snapshot.
        ShareSnapshotPruned,
        /// Injected bug: A share-partition does not count a redelivery.
        ShareRedeliveryNotCounted,
        /// Injected bug: A new leader ignores the stored delivery counts.
        ShareDeliveryCountNotRestored,
        /// Injected bug: A released record is archived before it has reached the delivery count limit.
        ShareReleasedRecordArchived,
        /// Injected bug: A record is archived when its lock expires or its holder's share session ends.
        ShareExpiredRecordArchived,
        /// Injected bug: The start offset passes the undelivered rest of a batch (KIP-1206).
        ShareStartOffsetPassesAvailable,
        /// Injected bug: A share-partition stores its end offset as its start offset.
        ShareEndOffsetStored,
        /// Injected bug: A member can acknowledge a record that another member has acquired.
        ShareAnyMemberAcknowledges,
        /// Injected bug: A share-partition applies an acknowledgement although its state write failed.
        ShareFailedWriteApplied,
        /// Injected bug: The share coordinator's snapshot contains only the batches of the last write.
        ShareSnapshotOfLastWrite,
        /// Injected bug: A `read_committed` share group receives aborted records.
        ShareAbortedDelivered,
        /// Injected bug: A share-partition ignores `share.partition.max.record.locks`.
        ShareLockLimitIgnored,
        /// Injected bug: A rejected record is archived without a dead letter (KIP-1191).
        ShareRejectionNotDeadLettered,
        /// Injected bug: A new leader treats a record that was being written to the dead-letter topic as archived.
        ShareArchivingNotResumed,
        /// Injected bug: A share-partition archives a record although the request with its dead letter was lost.
        ShareLostDeadLetterNotRetried,
        /// Injected bug: A dead letter carries the key and value of another record of the same batch.
        ShareDeadLetterCopiesWrongRecord,
    }
    "transactions" {
        /// Injected bug: A fenced producer may end the transaction that its successor started (KIP-98).
        FencedProducerEnds,
        /// Injected bug: A delayed EndTxn ends the next transaction, because both have the same producer epoch
        /// (KIP-890).
        EpochOutlivesTransaction,
        /// Injected bug: A new coordinator does not send the markers of transactions that its predecessor prepared, so
        /// they hang.
        DecisionForgotten,
        /// Injected bug: A `read_committed` consumer receives records of open transactions.
        OpenTransactionRead,
        /// Injected bug: A marker takes effect before every in-sync replica has it (`unreplicatedTxns`).
        MarkerCountsEarly,
        /// Injected bug: The offsets of an aborted transaction are committed anyway.
        AbortedOffsetsCount,
        /// Injected bug: Deleting a group or an offset spares offsets in open transactions, which reappear on commit
        /// (KAFKA-14505).
        DeletedOffsetsReturn,
        /// Injected bug: OffsetFetch returns an offset that a pending transaction may still change (KIP-447).
        UnstableOffsetsTold,
        /// Injected bug: A leader appends a transaction's first batch regardless of the coordinator's verification, so
        /// the transaction may hang (KIP-890).
        UnverifiedAppend,
        /// Injected bug: A pending transaction verification expires at the second retention check, instead of after
        /// `producer.id.expiration.ms`.
        VerificationExpiresByTicks,
        /// Injected bug: The coordinator does not resend a marker that a leader failed to write.
        MarkerSentOnce,
        /// Injected bug: A transaction stays open after its timeout.
        TimeoutIgnored,
        /// Injected bug: The coordinator commits a producer's abandoned transaction instead of aborting it.
        AbandonedCommitted,
        /// Injected bug: A fetch reports only the aborted transactions whose markers are in the segment that it reads.
        AbortedOfOneSegment,
        /// Injected bug: A producer state snapshot omits open transactions.
        SnapshotWithoutTransactions,
    }
    "security" {
        /// Injected bug: A server serves a connection whose SASL session has expired (KIP-368).
        ExpiredSessionServed,
        /// Injected bug: A server admits connections beyond the quota of their IP address (KIP-612).
        IpQuotaIgnored,
        /// Injected bug: A SASL session outlives its OAUTHBEARER token (KIP-368).
        SessionOutlivesToken,
        /// Injected bug: A connection may re-authenticate as another user (KIP-368).
        ReauthenticationChangesUser,
        /// Injected bug: A leader appends the records of a producer that may not write to the topic.
        DeniedProduceAppended,
        /// Injected bug: A leader returns records to a consumer that may not read the topic.
        DeniedFetchServed,
        /// Injected bug: An open fetch session keeps its permissions after the ACLs have changed.
        RevokedFetchServed,
        /// Injected bug: The controller creates a topic for a principal that may not create it.
        DeniedTopicCreated,
    }
    "clients" {
        /// Injected bug: A retried batch is queued behind newer ones, so only sequence numbers protect the order.
        RetryBehindNewer,
        /// Injected bug: Batches get new sequence numbers while others for the same partition are still in flight
        /// (KIP-360).
        RenumberedInFlight,
        /// Injected bug: All parts of a split batch start at the batch's first sequence number (KIP-126).
        SplitRepeatsSequence,
        /// Injected bug: The parts of a split batch get new sequence numbers although the whole batch was appended.
        SplitBatchRenumbered,
        /// Injected bug: The parts of a split batch do not belong to its transaction.
        SplitLeavesTransaction,
        /// Injected bug: A transaction commits although one of its batches has failed.
        FailedBatchCommitted,
        /// Injected bug: A consumer commits offsets of records that it has fetched but not returned to the application
        /// (KAFKA-2942).
        CommitOfUnread,
        /// Injected bug: A consumer whose position is inside a batch returns the whole batch to the application.
        BatchFromItsStart,
        /// Injected bug: A consumer starts from the beginning, ignoring its group's committed offsets.
        CommittedIgnored,
        /// Injected bug: A consumer keeps reading revoked partitions.
        RevokedReadOn,
        /// Injected bug: An application continues after an aborted transaction as if it had been committed.
        AbortedNotDoneAgain,
        /// Injected bug: A transaction is committed before the group coordinator has its offsets.
        CommittedWithoutOffsets,
        /// Injected bug: A record that expires while it waits for the next transaction makes the producer treat the
        /// current one as aborted.
        CommitTakenBack,
        /// Injected bug: A producer waits forever for a coordinator that is no longer in its metadata.
        FencedCoordinatorAwaited,
        /// Injected bug: The group leader assigns the same partition to several members (`RangeAssignor`).
        OverlappingShares,
        /// Injected bug: A partition is assigned to its new owner before the old owner has revoked it (KIP-429).
        MoveWithoutRevocation,
    }
    "applications" {
        /// Injected bug: An application pauses a retry topic without seeking back to the record that is not due yet.
        DelayedRetrySkipped,
        /// Injected bug: An application keeps the changes of an aborted transaction in its state store.
        StoreKeptAfterAbort,
        /// Injected bug: An application restores its state store from aborted changelog records too.
        RestoreReadsAborted,
        /// Injected bug: The database compares a new row only with the last one when it checks a unique constraint.
        UniqueAgainstLastRow,
    }
}

/// Whether this build contains the injectable bugs.
pub const IS_ENABLED: bool = cfg!(feature = "mutations");

/// Whether `bug` is enabled, which it never is in this build.
#[cfg(not(feature = "mutations"))]
pub const fn has(_: Bug) -> bool {
    false
}

/// Whether `bug` is enabled. At most one is, for the lifetime of the process.
#[cfg(feature = "mutations")]
pub fn has(bug: Bug) -> bool {
    static LET_OUT: std::sync::LazyLock<Option<Bug>> = std::sync::LazyLock::new(|| {
        let name = std::env::var("LAB_BUG").ok()?;
        let found = BUGS.iter().map(|(bug, ..)| *bug).find(|bug| format!("{bug:?}") == name);
        Some(found.unwrap_or_else(|| panic!("LAB_BUG={name}: there is no such bug")))
    });
    *LET_OUT == Some(bug)
}
