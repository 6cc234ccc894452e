//! The checker's input: what producers, consumers and logs were observed to do.

/// The identity of a record, which all of its copies share. The caller chooses it, for example from a producer ID and
/// sequence number, or from an event ID with a [`Numbering`](crate::Numbering).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordId {
    /// The stream within which order matters, such as one key, or one producer's records for one partition.
    pub source: u64,
    /// The record's place in the order in which its source sent records. There may be gaps.
    pub sequence: u64,
}

impl RecordId {
    /// Returns the identity of a record that is a source of its own, and so is never out of order.
    pub const fn unordered(number: u64) -> Self {
        Self { source: number, sequence: 0 }
    }

    pub(crate) fn plus(self, records: u64) -> Self {
        Self { sequence: self.sequence.wrapping_add(records), ..self }
    }
}

/// A partition, identified by topic ID so that a recreated topic is a different one (KIP-516).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionId {
    pub topic_id: [u8; 16],
    pub index: i32,
}

/// The place of a record in a log. As in Kafka's protocol, -1 is an unknown offset or leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    pub partition: PartitionId,
    pub offset: i64,
    /// The leader epoch in which the record was appended. Logs that agree on an offset's epoch agree on its record
    /// (KIP-101).
    pub leader_epoch: i32,
}

impl Position {
    pub const UNKNOWN: Self =
        Self { partition: PartitionId { topic_id: [0; 16], index: -1 }, offset: -1, leader_epoch: -1 };
}

/// Records with consecutive sequence numbers at consecutive offsets, such as a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Records {
    pub first: RecordId,
    pub count: u32,
    /// The position of the first record.
    pub at: Position,
}

impl Records {
    pub(crate) fn end(&self) -> i64 {
        self.at.offset.saturating_add(self.count.into())
    }

    /// Returns the records at the offsets `from..to`, which must be among these records' offsets.
    pub(crate) fn slice(&self, from: i64, to: i64) -> Self {
        let first = self.first.plus(from.abs_diff(self.at.offset));
        Self { first, count: (to - from) as u32, at: Position { offset: from, ..self.at } }
    }

    /// Whether these records and `other` both put the same record at `offset`.
    pub(crate) fn agree_at(&self, other: &Self, offset: i64) -> bool {
        let record = |it: &Self| it.first.plus(offset.abs_diff(it.at.offset));
        record(self) == record(other) && !epochs_differ(self.at.leader_epoch, other.at.leader_epoch)
    }
}

pub(crate) fn epochs_differ(a: i32, b: i32) -> bool {
    a >= 0 && b >= 0 && a != b
}

/// The log of a partition's current leader. Give `epochs`, `records` or both: without either, the checker cannot
/// see that an offset was overwritten.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Log<'a> {
    pub partition: PartitionId,
    /// The log start offset. Earlier records were deleted on purpose, and are not lost.
    pub start: i64,
    pub end: i64,
    /// The leader epoch cache, as (epoch, start offset) in ascending order.
    pub epochs: &'a [(i32, i64)],
    /// The log's records in offset order, if they were read.
    pub records: Option<&'a [Records]>,
    /// Whether compaction may have removed records, which are then not lost.
    pub is_compacted: bool,
}

/// A place at which each record should arrive once, and in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sink {
    Log,
    /// The deliveries to a reader, which is the caller's number for a consumer or a group.
    Delivered(u32),
    /// The effects of a reader, such as rows in a table.
    Processed(u32),
}

/// One step of a history. A transaction is the caller's number for one transaction, not for a transactional ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Operation<'a> {
    /// An application passed a record to its producer.
    Send {
        record: RecordId,
        transaction: Option<u32>,
    },
    /// A producer reported records as stored. With `acks=0`, their offset is unknown.
    Acknowledge(Records),
    /// A producer reported an error. The record may or may not be stored.
    Fail {
        record: RecordId,
    },
    /// A log holds a copy of a record. Observing the same copy again changes nothing.
    Store {
        record: RecordId,
        at: Position,
        transaction: Option<u32>,
    },
    /// A poll returned a record.
    Deliver {
        reader: u32,
        record: RecordId,
        at: Position,
    },
    /// A reader performed a record's effect.
    Process {
        reader: u32,
        record: RecordId,
        at: Position,
    },
    /// A reader committed `offset` as the next one to read.
    CommitOffset {
        reader: u32,
        partition: PartitionId,
        offset: i64,
    },
    EndTransaction {
        transaction: u32,
        committed: bool,
    },
    /// A partition's log was inspected, which decides the fate of the records acknowledged so far.
    ObserveLog(Log<'a>),
    /// A partition has no leader, so it is unknown which records will survive.
    Unavailable {
        partition: PartitionId,
    },
    /// The records of a partition from offset `from` on are no longer expected, for example because its topic was
    /// deleted. The checker drops their acknowledgements and stored copies.
    Discard {
        partition: PartitionId,
        from: i64,
    },
    /// The sink should receive exactly the records that were sent. If `is_final`, no more will arrive, so a missing
    /// record is lost instead of unknown.
    Expect {
        sink: Sink,
        is_final: bool,
    },
}
