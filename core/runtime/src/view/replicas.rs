//! The view of one replica: its offsets, its last records and its followers.

use bytes::Bytes;
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::wire::batch::{Batch, EndMarker};
use serde::{Deserialize, Serialize};

use super::{StoredBatch, TransactionRecordView};

/// One replica of a partition, as the broker that holds it sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReplicaView {
    #[serde(flatten)]
    pub name: TopicPartition,
    /// Whether this broker considers itself the leader.
    pub is_leader: bool,
    pub leader: i32,
    pub leader_epoch: i32,
    /// On a leader, the ISR as confirmed by the controller.
    pub isr: Vec<NodeId>,
    /// On a leader, a proposed ISR that the controller has not yet confirmed.
    pub pending_isr: Option<Vec<NodeId>>,
    /// The partition's [`replication_factor`](super::replication_factor).
    #[serde(default)]
    pub replication_factor: usize,
    pub log_start_offset: i64,
    pub high_watermark: i64,
    /// The first offset of the oldest open transaction, or else the high watermark. `read_committed` consumers read up
    /// to here.
    pub last_stable_offset: i64,
    pub log_end_offset: i64,
    /// The log's recovery point. Records from this offset on may be only in the page cache. `None` for an attached
    /// cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flushed_offset: Option<i64>,
    /// On a follower, the number of records by which its log trails the leader's last reported high watermark.
    #[serde(default)]
    pub lag: i64,
    /// The leader epoch history, as (leader epoch, start offset). A start offset of -1 means that the epoch began
    /// before the known part of the log.
    pub epochs: Vec<(i32, i64)>,
    /// The base offset of each segment, oldest first. The last segment is the active one.
    pub segments: Vec<i64>,
    /// The total size of the segments, or 0 if it is unknown.
    #[serde(default)]
    pub size_bytes: u64,
    /// The offset up to which the log has been compacted, or `None` if the log has never been compacted. A gap in the
    /// offsets below this one means that compaction removed those records.
    pub cleaned_to: Option<i64>,
    /// Whether `cleanup.policy` includes `compact`.
    #[serde(default)]
    pub compacts: bool,
    /// The topic's `retention.ms`, or `None` if this log does not delete segments by age.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_ms: Option<u64>,
    /// The topic's `retention.bytes`, or `None` if this log does not delete segments by size.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_bytes: Option<u64>,
    /// The last records of this replica's log, at most 64, for display. In a compacted log their offsets may have large
    /// gaps.
    pub tail: Vec<RecordView>,
    /// The records that this replica most recently removed by truncating its log, newest last (at most 16).
    pub cut: Vec<RecordView>,
    /// On a leader, each follower's replication progress.
    pub followers: Vec<FollowerView>,
    /// On the leader of a topic that is not internal, the last batch of the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newest_batch: Option<StoredBatch>,
    /// In `__transaction_state`, the newest records.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub transaction_log: Vec<TransactionRecordView>,
    /// The number of the log directory, if the broker has several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<usize>,
    /// The copy in another log directory, while the replica moves there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub future: Option<super::FutureView>,
    /// Set if the topic is tiered. `segments` and `size_bytes` then describe only the local part of the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tiered: Option<Box<super::TieredView>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RecordView {
    pub offset: i64,
    pub epoch: i32,
    pub key: Option<String>,
    /// The producer ID, or -1 if the producer is not idempotent.
    pub producer_id: i64,
    /// Unix milliseconds, or -1 if absent. Set by the producer, or by the leader with
    /// `message.timestamp.type=LogAppendTime`.
    pub timestamp_ms: i64,
    pub value: String,
    /// Whether the value is null, as opposed to empty.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tombstone: bool,
    /// The record's first headers (at most 8), as (key, value as text).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub headers: Vec<(String, String)>,
    pub transaction: InTransaction,
}

/// A record's transactional status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InTransaction {
    #[default]
    None,
    /// The record's transaction is still open: this replica's log has no commit or abort marker for it yet.
    Open,
    Committed,
    Aborted,
    /// The record is the marker that commits a transaction.
    CommitMarker,
    AbortMarker,
}

impl InTransaction {
    pub const fn is_marker(self) -> bool {
        matches!(self, Self::CommitMarker | Self::AbortMarker)
    }
}

impl RecordView {
    /// The maximum number of records, from the end of a replica's log, that `ReplicaView::tail` shows.
    pub const KEPT: usize = 64;
    /// The maximum number of records in `ReplicaView::cut`, which shows the records that a replica removed by
    /// truncating its log.
    pub const CUT: usize = 16;
    /// The maximum number of headers that are shown for one record.
    const HEADERS: usize = 8;

    /// Returns a view of each record in `batch`, stopping at the first unreadable record. The value of a transaction
    /// marker is shown as "transaction committed" or "transaction aborted".
    pub fn of(batch: &Batch) -> impl Iterator<Item = Self> {
        let (epoch, producer_id) = (batch.header.partition_leader_epoch, batch.header.producer_id);
        let (is_control, is_transactional) = (batch.header.is_control(), batch.header.is_transactional());
        let marker = is_control.then(|| EndMarker::read(&batch.header, &batch.records_bytes())).flatten();
        let verdict =
            marker.map(|marker| if marker.committed { "transaction committed" } else { "transaction aborted" });
        batch.records().flatten().map(move |record| {
            let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
            let transaction = match marker {
                Some(EndMarker { committed: true, .. }) => InTransaction::CommitMarker,
                Some(_) => InTransaction::AbortMarker,
                None if is_transactional => InTransaction::Open,
                None => InTransaction::None,
            };
            let headers = record.headers.iter().take(Self::HEADERS);
            let headers = headers.map(|h| (h.key.clone(), h.value.as_ref().map(text).unwrap_or_default())).collect();
            Self {
                offset: record.offset,
                epoch,
                key: record.key.as_ref().filter(|_| verdict.is_none()).map(text),
                producer_id,
                timestamp_ms: record.timestamp,
                value: verdict.map_or_else(|| record.value.as_ref().map(text).unwrap_or_default(), str::to_owned),
                tombstone: record.value.is_none(),
                headers,
                transaction,
            }
        })
    }

    /// Marks each transactional record in `tail` as committed or aborted, according to its producer's next marker. A
    /// record with no later marker stays open. `tail` must be in offset order.
    pub fn resolve_transactions(tail: &mut [Self]) {
        let mut ends: SortedMap<i64, InTransaction> = SortedMap::new();
        for record in tail.iter_mut().rev() {
            match record.transaction {
                InTransaction::CommitMarker => _ = ends.insert(record.producer_id, InTransaction::Committed),
                InTransaction::AbortMarker => _ = ends.insert(record.producer_id, InTransaction::Aborted),
                InTransaction::None => {}
                _ => record.transaction = ends.get(&record.producer_id).copied().unwrap_or(InTransaction::Open),
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowerView {
    pub id: NodeId,
    pub end_offset: i64,
    pub in_sync: bool,
    /// The time in milliseconds since the follower was last caught up.
    pub lag_ms: u64,
}
