//! The zoo: bugs, each from a rule of Kafka or from its history, that `cargo xtask zoo` lets out one at a time to see who
//! catches them (docs/zoo.md). Each lives where its rule is, as one short expression: `Some(_) if bug!(SecondVote) => ...`.
//!
//! Only a build with the feature `zoo` has them, and of them the one that the environment names in `LAB_BUG`. In every other
//! build, the page and what is given away, `bug!` is `false` before the compiler is done, and nothing is left of them.

/// Whether this process has the bug of that name.
#[macro_export]
macro_rules! bug {
    ($bug:ident) => {
        $crate::zoo::has($crate::zoo::Bug::$bug)
    };
}

macro_rules! bugs {
    ($($of:literal { $($(#[doc = $what:literal])+ $bug:ident,)+ })+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Bug {
            $($($(#[doc = $what])+ $bug,)+)+
        }

        /// All of them: where it belongs, and what it does.
        pub const BUGS: &[(Bug, &str, &str)] = &[$($((Bug::$bug, $of, concat!($($what),+)),)+)+];
    };
}

bugs! {
    "raft" {
        /// A vote goes to the longer log, whatever its last epoch (KIP-595).
        VoteForLongerLog,
        /// A second candidate of an epoch gets a vote too (KIP-595).
        SecondVote,
        /// A voter that was started again has forgotten whom it voted for (`FileQuorumStateStore`).
        VoteForgotten,
        /// A vote is told before it is on the disk.
        VoteBeforeDisk,
        /// A leader counts its own records for the majority before they are on its disk.
        LeaderCountsUnsynced,
        /// A voter fetches on, and so acknowledges, before its records are on its disk.
        VoterAcksUnsynced,
        /// A leader commits what one voter has instead of a majority.
        CommitWithoutMajority,
        /// A leader commits records of earlier epochs by counting, before one of its own is there (Raft, figure 8).
        CommitOfOldEpochs,
        /// A leader that has lost the majority goes on leading (KAFKA-15489).
        NoCheckQuorum,
        /// A follower that hears from its leader helps others to depose it (KIP-996).
        PreVoteDespiteLeader,
        /// A leader does not notice that a voter's log has gone another way (`validateOffsetAndEpoch`).
        QuorumDivergenceUnnoticed,
        /// A controller is active before it has replayed what earlier leaders wrote (KAFKA-17333).
        ActiveBeforeReplay,
    }
    "controller" {
        /// A clean election takes the first of the ISR instead of the first of the assignment.
        ElectionByIsrOrder,
        /// An election takes any live replica.
        ElectionOfAnybody,
        /// The last leader is taken back although somebody eligible is left in the ELR (KIP-966).
        LastLeaderBeforeElr,
        /// Who left the ISR stays eligible when the ISR is large enough again (KIP-966).
        ElrForEver,
        /// A snapshot of the metadata leaves the ELR out.
        SnapshotWithoutElr,
        /// A broker leaves out the first record of each batch of metadata.
        RecordLeftOut,
        /// A broker that lost power is taken for one that stopped cleanly (KIP-966).
        UncleanStopTrusted,
        /// A broker that is fenced stays in the ISR.
        FencedInIsr,
        /// A new leader begins no new leader epoch.
        LeaderEpochStays,
        /// A leader may change an ISR that was changed since it looked (KIP-497).
        OldPartitionEpoch,
        /// A fenced broker may join the ISR (KAFKA-13916, KIP-841).
        FencedJoinsIsr,
        /// A broker may join the ISR for what it had in its former life (KAFKA-14139, KIP-903).
        RebornJoinsIsr,
        /// A controller answers before its decision is committed.
        AnswerBeforeCommit,
        /// A new active controller never fences a broker that it has not heard itself.
        DeadBrokerForgotten,
        /// Two brokers get the same block of producer ids (KIP-730).
        ProducerIdsTwice,
        /// The preferred leader takes over without being in sync.
        PreferredOutOfSync,
        /// A reassignment is complete when one of the new replicas is in sync (KIP-455).
        ReassignmentEndsEarly,
    }
    "replication" {
        /// acks=all is answered when the leader alone has the records.
        AcksAllAtOnce,
        /// A producer's retry is acknowledged although the first attempt is not replicated yet.
        RetryAckedEarly,
        /// The high watermark is the end of the leader's log.
        HighWatermarkOfLeader,
        /// The high watermark rises while fewer are in sync than `min.insync.replicas` (KIP-966).
        HighWatermarkBelowMinIsr,
        /// `min.insync.replicas` is compared with the ISR that was asked for instead of the one that is in force.
        MinIsrOfAskedIsr,
        /// A leader's high watermark may fall.
        HighWatermarkFalls,
        /// A follower takes the end of its log for the high watermark.
        HighWatermarkOfFollower,
        /// A replica that was started again takes all of its log for committed.
        RestartCommitsAll,
        /// A follower joins the ISR at the high watermark, below where the leader's epoch began (KAFKA-7128).
        JoinAtHighWatermark,
        /// The leader does not wait for a replica that is about to join the ISR (KIP-497).
        JoiningNotAwaited,
        /// The leader goes on without a replica before the controller has taken it out of the ISR (KIP-497).
        ShrinkAtOnce,
        /// A replica that lags behind never leaves the ISR.
        LaggardStays,
        /// A new follower cuts its log off at its high watermark (KIP-101).
        TruncateToHighWatermark,
        /// A leader does not notice that a follower's log has gone another way (KIP-101).
        DivergenceUnnoticed,
        /// A follower cuts its log off where the leader's epoch ends, whatever epochs it has itself (KAFKA-6361, KIP-279).
        TruncateByLeaderAlone,
        /// A fetch from a log that has gone another way counts for the high watermark (KAFKA-13141).
        DivergingFetchCounts,
        /// A broker does as the metadata log told its former life, before it is registered anew.
        OldOrdersFollowed,
        /// Consumers read beyond the high watermark.
        ReadUncommitted,
        /// A fetch session does not tell of a high watermark that moved alone (KIP-227).
        HighWatermarkUntold,
        /// A fetch that found nothing is not answered when its time is up.
        FetchForgotten,
    }
    "log" {
        /// The index leads past the batch that was looked for.
        IndexOneLate,
        /// Retention deletes what is not committed yet.
        RetentionOfUncommitted,
        /// Retention deletes a segment as soon as compaction has emptied it, so lagging consumers reset and skip live records. The lab had it.
        EmptiedSegmentExpires,
        /// A segment without timestamps never expires, and blocks retention of all later segments. The lab had it.
        UntimedSegmentStays,
        /// Only the last batch of a producer is known again instead of five (KIP-98).
        OneBatchRemembered,
        /// A producer's sequence may have gaps.
        AnySequence,
        /// Followers do not learn what producers have written.
        ProducersUnknownToFollowers,
        /// Batches that were cut off are still taken for written, so that a retry is acknowledged and not stored.
        TruncatedBatchesRemembered,
        /// A log that is recovered after a crash keeps batches with a wrong checksum.
        RecoveryWithoutChecksum,
        /// A flush that began before the log was cut off counts for what was written after.
        FlushOutlivesTruncation,
    }
    "compaction" {
        /// The newest value of a key goes with the older ones.
        NewestValueGoes,
        /// A tombstone goes with the first cleaning that meets it, before everybody could read it (KIP-534).
        TombstoneGoesAtOnce,
        /// Records of open transactions are cleaned too, whose end nobody knows yet.
        UndecidedCleaned,
        /// The last batch of a producer goes with its records, and a new leader takes its next sequence for wrong (KAFKA-5793).
        CleanedProducersForgotten,
        /// After a crash that came while segments were swapped, the old ones stay beside the new one.
        CompactedSegmentsStay,
        /// A value that was aborted counts as the newest of its key.
        AbortedValueCounts,
        /// Where the map of keys is full within a segment, what was aborted behind that is copied as if it counted. The lab had it.
        AbortedBeyondMap,
        /// A fetch that begins in a gap at the end of a segment is not told what was aborted in the next. The lab had it.
        AbortedBehindGap,
    }
    "groups" {
        /// A heartbeat during a rebalance is answered and does not renew the session.
        HeartbeatInVain,
        /// Offsets may be committed in an older generation.
        OldGenerationCommits,
        /// The leader of an older generation may share out the partitions of this one.
        OldGenerationShares,
        /// The coordinator answers before what it wrote is on every in-sync replica.
        GroupAnswersEarly,
        /// Members are told committed offsets that a failover may take back.
        UnsafeOffsetsTold,
        /// A new coordinator never expels members that it has not heard itself.
        DeadMemberForgotten,
        /// The log of the group does not hold who reads what.
        AssignmentNotLogged,
        /// Offsets expire while their group reads on (KAFKA-4682, KIP-211).
        OffsetsOfLivingExpire,
    }
    "transactions" {
        /// A producer that was fenced may end the transaction that its successor has begun (KIP-98).
        FencedProducerEnds,
        /// A late EndTxn ends the next transaction, since both have the same epoch (KIP-890).
        EpochOutlivesTransaction,
        /// A new coordinator does not tell the leaders of partitions what the last one had decided: the transaction hangs.
        DecisionForgotten,
        /// Who reads only what is committed is given records of transactions that are open.
        OpenTransactionRead,
        /// A marker counts before every in-sync replica has it (`unreplicatedTxns`).
        MarkerCountsEarly,
        /// Offsets of a transaction that was aborted are committed with it.
        AbortedOffsetsCount,
        /// Deleting a group or an offset spares offsets in open transactions, which return with the commit (KAFKA-14505). The lab had it.
        DeletedOffsetsReturn,
        /// A member is told where to begin while a transaction may yet move that offset (KIP-447).
        UnstableOffsetsTold,
        /// A leader takes the first batch of a transaction whatever its coordinator says: nobody may ever end it (KIP-890).
        UnverifiedAppend,
        /// A marker that a leader could not take is not sent again.
        MarkerSentOnce,
        /// A transaction that takes too long stays open.
        TimeoutIgnored,
        /// What a producer has left open is committed for it instead of aborted.
        AbandonedCommitted,
        /// A fetch is told only of the aborted transactions whose markers lie in the segment that it reads.
        AbortedOfOneSegment,
        /// A snapshot of producers leaves out which of them have a transaction open.
        SnapshotWithoutTransactions,
    }
    "clients" {
        /// A batch that is sent again goes behind newer ones, which only sequences make up for.
        RetryBehindNewer,
        /// Batches are numbered anew while others of the same partition are still in flight (KIP-360).
        RenumberedInFlight,
        /// A consumer commits what it has fetched and not given to its application (KAFKA-2942).
        CommitOfUnread,
        /// A consumer that begins within a batch gives its application the whole batch.
        BatchFromItsStart,
        /// A consumer begins at the beginning, whatever its group has committed.
        CommittedIgnored,
        /// A consumer reads on in what was taken from it.
        RevokedReadOn,
        /// An application whose transaction was aborted goes on as if it had been committed.
        AbortedNotDoneAgain,
        /// A transaction is committed before the coordinator of the group has the offsets that belong to it.
        CommittedWithoutOffsets,
        /// A record that expires while it waits for the next transaction makes its producer take this one for aborted. The lab had it.
        CommitTakenBack,
        /// A producer waits for ever for a coordinator that its metadata no longer names. The lab had it.
        FencedCoordinatorAwaited,
        /// The leader of a group gives partitions to several members (`RangeAssignor`).
        OverlappingShares,
        /// A partition is given to its new reader before the old one has given it up (KIP-429).
        MoveWithoutRevocation,
    }
}

/// Whether this build has them.
pub const IS_OPEN: bool = cfg!(feature = "zoo");

/// Whether this process has that bug.
#[cfg(not(feature = "zoo"))]
pub const fn has(_: Bug) -> bool {
    false
}

/// Whether this process has that bug: at most one, for as long as it runs.
#[cfg(feature = "zoo")]
pub fn has(bug: Bug) -> bool {
    static LET_OUT: std::sync::LazyLock<Option<Bug>> = std::sync::LazyLock::new(|| {
        let name = std::env::var("LAB_BUG").ok()?;
        let found = BUGS.iter().map(|(bug, ..)| *bug).find(|bug| format!("{bug:?}") == name);
        Some(found.unwrap_or_else(|| panic!("LAB_BUG={name}: there is no such bug")))
    });
    *LET_OUT == Some(bug)
}
