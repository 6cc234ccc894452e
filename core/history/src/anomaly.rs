//! The checker's output: which records did not arrive exactly once and in order.

use crate::{Position, RecordId, Records, Sink};

/// The kind of an anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Kind {
    /// The record was acknowledged but is not in the log, or its reader committed past it without processing it, or it
    /// never reached a sink that expects it.
    Lost,
    /// The record reached a sink again. Each further copy is one anomaly. Copies in aborted transactions do not count.
    Duplicated,
    /// The first copy of the record came before that of a record which its source sent earlier.
    Reordered,
    /// A reader received or processed a record of an aborted transaction.
    AbortedRead,
    /// The record reached a sink that expects only the records that were sent, but was never sent.
    Unexpected,
    /// The record was acknowledged at an offset that had been acknowledged before. Only the log can show which of the
    /// two records is lost.
    OffsetReused,
    /// The history does not show whether the record is lost.
    Unknown,
}

/// Something that happened to one record, or to several consecutive ones.
/// [`Checker::history`](crate::Checker::history) lists the operations that led to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    pub kind: Kind,
    pub sink: Sink,
    /// The first record that is affected.
    pub record: RecordId,
    pub count: u32,
    pub at: Position,
    /// The earlier copy of a duplicate, the record that a reordered one overtook, or the earlier record at a reused
    /// offset.
    pub other: Option<(RecordId, Position)>,
}

impl Anomaly {
    pub(crate) fn new(kind: Kind, sink: Sink, record: RecordId, at: Position) -> Self {
        Self { kind, sink, record, count: 1, at, other: None }
    }

    pub(crate) fn in_log(kind: Kind, records: Records) -> Self {
        Self { count: records.count, ..Self::new(kind, Sink::Log, records.first, records.at) }
    }

    pub(crate) fn against(self, record: RecordId, at: Position) -> Self {
        Self { other: Some((record, at)), ..self }
    }
}
