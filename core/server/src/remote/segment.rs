//! A segment in remote storage, and the rule that decides whether its records belong to a replica's log.

use lab_common::{bug, id::Uuid};
use lab_runtime::view::RemoteSegmentState;
use lab_storage::log::Log;

use crate::replica::PartitionKey;

/// The longest part of a topic's name in a key, so that the directory's name fits common file systems.
const TOPIC_IN_KEY_MAX: usize = 200;

/// A segment in remote storage (`RemoteLogSegmentMetadata`). Each attempt to copy has its own ID, so segments may
/// overlap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteSegment {
    pub id: Uuid,
    pub partition: PartitionKey,
    pub topic: String,
    pub start_offset: i64,
    /// The last offset.
    pub end_offset: i64,
    /// The leader epochs of the records, as (epoch, first offset). Never empty.
    pub epochs: Vec<(i32, i64)>,
    pub size: u32,
    pub max_timestamp: i64,
    pub state: RemoteSegmentState,
    pub(crate) has_aborted: bool,
    /// The checksums of the objects other than the log, in the order of [`Object`].
    pub(crate) checksums: Option<[u32; 5]>,
    /// The offset of the metadata log that the leader had replayed when it started the copy. A broker that has replayed
    /// less may not know the topic, its configuration or that leader yet, so it must not delete the segment.
    pub(crate) metadata_offset: i64,
}

/// One of the objects of a remote segment (`RemoteStorageManager.IndexType`).
///
/// The numbers are part of a stored format: they are the positions of the checksums in a segment's metadata record.
/// `Log` has the highest, because the cache numbers the log's blocks from there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Object {
    OffsetIndex = 0,
    TimeIndex = 1,
    TransactionIndex = 2,
    ProducerSnapshot = 3,
    LeaderEpochs = 4,
    Log = 5,
}

impl Object {
    pub(crate) fn extension(self) -> &'static str {
        match self {
            Self::OffsetIndex => "index",
            Self::TimeIndex => "timeindex",
            Self::TransactionIndex => "txnindex",
            Self::ProducerSnapshot => "snapshot",
            Self::LeaderEpochs => "leader_epoch_checkpoint",
            Self::Log => "log",
        }
    }
}

impl RemoteSegment {
    /// Returns the key of the segment's object with `extension`, such as `log`.
    pub(crate) fn key(&self, extension: &str) -> String {
        // No part of a key may start with a period.
        let topic: String = self.topic.trim_start_matches('.').chars().take(TOPIC_IN_KEY_MAX).collect();
        let PartitionKey { topic_id, partition } = self.partition;
        format!("{topic}-{partition}-{topic_id}/{:020}-{}.{extension}", self.start_offset, self.id)
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = Object> {
        use Object::{LeaderEpochs, Log, OffsetIndex, ProducerSnapshot, TimeIndex, TransactionIndex};
        let transactions = self.has_aborted.then_some(TransactionIndex);
        [Log, OffsetIndex, TimeIndex, ProducerSnapshot, LeaderEpochs].into_iter().chain(transactions)
    }

    pub(crate) fn is_readable(&self) -> bool {
        self.state == RemoteSegmentState::CopyFinished
    }

    /// Whether the segment is older than `retention_ms`, which is negative for no limit.
    pub(crate) fn is_expired(&self, retention_ms: i64, now_ms: i64) -> bool {
        retention_ms >= 0 && now_ms.saturating_sub(self.max_timestamp) > retention_ms
    }

    pub(crate) fn last_epoch(&self) -> i32 {
        self.epochs.last().map_or(-1, |(epoch, _)| *epoch)
    }

    pub(crate) fn epoch_at(&self, offset: i64) -> Option<i32> {
        self.epochs.iter().rfind(|(_, start)| *start <= offset).map(|(epoch, _)| *epoch)
    }

    /// Returns the offset up to which this segment has the same records as `log`. After an unclean election, the rest
    /// are records that the log no longer has (`RemoteLogManager.isRemoteSegmentWithinLeaderEpochs`).
    ///
    /// Two logs that have the same leader epoch at an offset agree up to that offset (KIP-101).
    pub(crate) fn agreed_end(&self, log: &Log) -> i64 {
        let mut end = self.end_offset + 1;
        if bug!(RemoteReadIgnoresEpoch) {
            return end.min(log.log_end_offset());
        }
        for &(epoch, start) in self.epochs.iter().rev() {
            let agreed = log.end_offset_for_epoch(epoch).map_or(start, |(_, in_log)| in_log.min(end));
            if agreed > start && log.epochs().epoch_at(agreed - 1) == Some(epoch) {
                assert!(agreed <= self.end_offset + 1, "the agreement ends within the segment");
                return agreed;
            }
            end = start;
        }
        self.start_offset
    }
}

/// A replica's log, with its partition's remote segments in the order of their start offsets.
#[derive(Clone, Copy)]
pub(crate) struct Tier<'a> {
    pub log: &'a Log,
    pub segments: &'a [RemoteSegment],
    /// The offset below which a recorded deletion explains a missing segment.
    pub deleted_to: i64,
}

impl<'a> Tier<'a> {
    /// Returns a readable segment that has the log's record at `offset`, and the end of its agreement with the log.
    pub(crate) fn find(self, offset: i64) -> Option<(&'a RemoteSegment, i64)> {
        let before = &self.segments[..self.segments.partition_point(|segment| segment.start_offset <= offset)];
        let candidates = before.iter().rev().filter(|segment| segment.is_readable() && offset <= segment.end_offset);
        candidates.map(|segment| (segment, segment.agreed_end(self.log))).find(|(_, end)| offset < *end)
    }

    /// Returns the segments that cover the log from `offset` on without a gap, as [`Self::find`] does.
    pub(crate) fn chain(self, offset: i64) -> impl Iterator<Item = (&'a RemoteSegment, i64)> {
        std::iter::successors(self.find(offset), move |(_, end)| self.find(*end))
    }

    /// Returns the offset up to which remote storage has the local records (`RemoteLogManager.findHighestRemoteOffset`).
    ///
    /// It is the end of a segment that the log has completely, because a follower can start only from such a segment.
    /// After an unclean election, the leader therefore copies again what it shares with a diverged one.
    pub(crate) fn highest_offset(self) -> i64 {
        let local_start = self.log.local_log_start_offset();
        match self.chain(local_start).filter(|(segment, end)| *end > segment.end_offset).last() {
            Some((_, end)) => end - 1,
            None if self.log.log_start_offset() < local_start => local_start - 1,
            None => self.log.highest_remote_offset().min(local_start - 1),
        }
    }

    /// Whether a follower that lacks the local log's first record can start from the end of a remote segment. That is
    /// not so if the only segment that reaches the local log diverges from it later.
    pub(crate) fn can_start_follower(self) -> bool {
        let local_start = self.log.local_log_start_offset();
        let mut reaching = self.segments.iter().rev().filter(|it| it.is_readable() && it.end_offset + 1 >= local_start);
        local_start == self.log.log_start_offset() || reaching.any(|it| it.agreed_end(self.log) > it.end_offset)
    }
}
