//! The producer's batches for one partition: open, queued or in flight (`RecordAccumulator`, and the part of
//! `TransactionManager` that assigns sequence numbers).

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use lab_common::{bug, id::EventId};
use lab_protocol::wire::batch::{self, BatchBuilder, Codec, HEADER_LEN};
use lab_runtime::view::RecordPreview;

use super::producer::Record;

/// An upper bound on a record's size excluding its key, value and headers, as in Kafka.
const RECORD_OVERHEAD: usize = 21;
/// The size of the largest open batch whose records are decoded for display, in bytes. The limit exists because an open
/// batch must be copied to decode it.
const MAX_PREVIEWED_BYTES: usize = 32 << 10;
/// The largest size that a batch's header can state.
const MAX_BATCH_BYTES: usize = i32::MAX as usize;

#[derive(Clone, Debug)]
pub(super) struct Batch {
    /// The batch's ID within the producer. It is used to find the batch again when the Produce response arrives.
    pub(super) serial: u64,
    content: Content,
    pub(super) handles: Vec<u64>,
    /// The number of bytes that the batch's records count against `buffer.memory`.
    pub(super) counted_bytes: usize,
    /// The number of bytes that Java's producer takes from its `BufferPool` for this batch.
    pub(super) allocated_bytes: usize,
    pub(super) created_ms: u64,
    pub(super) attempts: u32,
    /// Whether this batch is part of one that was split because it was too large.
    pub(super) is_part: bool,
    /// The broker that the batch was last sent to.
    pub(super) leader: i32,
    /// The earliest time for a retry.
    pub(super) not_before_ms: u64,
    /// The producer ID, producer epoch and base sequence, assigned when the batch is first sent.
    pub(super) numbered: Option<(i64, i16, i32)>,
    /// The ID of the latest trace event about this batch. The batch's next trace event cites this ID as its cause.
    pub(super) cause: Option<EventId>,
}

#[derive(Clone, Debug)]
enum Content {
    Filling(BatchBuilder),
    Sealed(Bytes),
}

impl Batch {
    pub(super) fn records(&self) -> i32 {
        self.handles.len() as i32
    }

    pub(super) fn size(&self) -> usize {
        match &self.content {
            Content::Filling(builder) => builder.size(),
            Content::Sealed(bytes) => bytes.len(),
        }
    }

    /// Whether the batch's records have been sent before, so that it accepts no more.
    pub(super) fn is_sealed(&self) -> bool {
        matches!(self.content, Content::Sealed(_))
    }

    /// Divides a sealed batch of several records into sealed batches of at most half its size, or of one record
    /// (`ProducerBatch.split`). Every record keeps its timestamp, its sequence number and its delivery timeout.
    pub(super) fn split(&self, is_transactional: bool) -> VecDeque<Self> {
        let Content::Sealed(bytes) = &self.content else { unreachable!("only a batch that was sent is split") };
        let whole = batch::Batch::parse(bytes).expect("the producer built this batch");
        let codec = whole.header.codec().expect("the producer built this batch");
        // The parts fill up before they are compressed, so their limit is half of the uncompressed size.
        let plain = codec.decompress(&whole.records_bytes(), MAX_BATCH_BYTES).expect("the producer built this batch");
        let part_size = (HEADER_LEN + plain.len()) / 2;

        let records = whole.records_within(MAX_BATCH_BYTES);
        let mut parts = Queue::default();
        // Every record used up one serial, so these belong to no other batch of the partition.
        for ((record, &handle), serial) in records.zip(&self.handles).zip(self.serial..) {
            let batch::Record { timestamp, key, value, headers, .. } = record.expect("the producer built this batch");
            let headers = headers.into_iter().map(|header| (header.key, header.value)).collect();
            let record = Record { key, value, headers, ..Record::default() };
            parts.push(&record, handle, self.created_ms, timestamp, part_size, serial);
        }
        let mut numbered = self.numbered;
        bug!(SplitLeavesTransaction => is_transactional = false);
        for part in &mut parts.pending {
            part.is_part = true;
            part.set_codec(codec);
            part.seal(numbered, is_transactional);
            let records = part.records();
            bug!(SplitRepeatsSequence => records = 0);
            numbered = numbered.map(|(id, epoch, sequence)| (id, epoch, advance(sequence, records)));
        }
        parts.pending
    }

    /// Decodes the batch's first few records, for display. Returns an empty list if the batch is still open and larger
    /// than `MAX_PREVIEWED_BYTES`.
    pub(super) fn preview(&self) -> Vec<RecordPreview> {
        let bytes = match &self.content {
            Content::Sealed(bytes) => bytes.clone(),
            Content::Filling(builder) if builder.size() <= MAX_PREVIEWED_BYTES => builder.clone().build(),
            Content::Filling(_) => return Vec::new(),
        };
        batch::Batch::parse(&bytes).as_ref().map(RecordPreview::of).unwrap_or_default()
    }

    /// Sets the codec with which [`Self::seal`] compresses the records. A sealed batch keeps its codec.
    pub(super) fn set_codec(&mut self, codec: Codec) {
        if let Content::Filling(builder) = &mut self.content {
            *builder = std::mem::take(builder).codec(codec);
        }
    }

    /// Closes the batch to further records and returns its encoded bytes. `numbered` is the (producer ID, epoch, base
    /// sequence) to write in the header, or `None` if the producer is not idempotent.
    pub(super) fn seal(&mut self, numbered: Option<(i64, i16, i32)>, is_transactional: bool) -> Bytes {
        if let Content::Filling(builder) = &mut self.content {
            let mut builder = std::mem::take(builder);
            if let Some((id, epoch, sequence)) = numbered {
                builder.set_producer(id, epoch, sequence);
            }
            if is_transactional {
                builder = builder.transactional();
            }
            self.content = Content::Sealed(builder.build());
        } else if self.numbered != numbered {
            self.renumber(numbered);
        }
        self.numbered = numbered;
        match &self.content {
            Content::Sealed(bytes) => bytes.clone(),
            Content::Filling(_) => unreachable!("sealed above"),
        }
    }

    /// Overwrites a sealed batch's (producer ID, epoch, base sequence) with `numbered`, or with -1 for `None`, and
    /// recomputes the CRC. Renumbering is safe only if the broker is known not to have appended the batch (KIP-360).
    fn renumber(&mut self, numbered: Option<(i64, i16, i32)>) {
        let Content::Sealed(bytes) = &mut self.content else { return };
        let (id, epoch, sequence) = numbered.unwrap_or((-1, -1, -1));
        let mut batch = BytesMut::from(&bytes[..]);
        batch[43..51].copy_from_slice(&id.to_be_bytes());
        batch[51..53].copy_from_slice(&epoch.to_be_bytes());
        batch[53..57].copy_from_slice(&sequence.to_be_bytes());
        let crc = crc32c::crc32c(&batch[21..]);
        batch[17..21].copy_from_slice(&crc.to_be_bytes());
        *bytes = batch.freeze();
    }

    pub(super) fn sequence(&self) -> i32 {
        self.numbered.map_or(-1, |(_, _, sequence)| sequence)
    }
}

/// Returns `sequence + count`, wrapping from `i32::MAX` to 0 as sequence numbers do.
pub(super) fn advance(sequence: i32, count: i32) -> i32 {
    ((i64::from(sequence) + i64::from(count)) & i64::from(i32::MAX)) as i32
}

/// Whether `sequence` is equal to or later than `other`, allowing for wraparound.
fn follows(sequence: i32, other: i32) -> bool {
    sequence.wrapping_sub(other) & i32::MAX < i32::MAX / 2
}

/// The producer's unsent and in-flight batches for one partition, and that partition's sequence number state.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// Batches waiting to be sent, oldest first. Retries come first, in sequence order.
    pub(super) pending: VecDeque<Batch>,
    /// Batches awaiting a response, in sequence order.
    pub(super) in_flight: VecDeque<Batch>,
    /// The producer ID and epoch that the sequence numbers belong to.
    pub(super) producer: Option<(i64, i16)>,
    pub(super) next_sequence: i32,
    /// The highest sequence number that the broker has acknowledged for this partition. `None` if it has acknowledged
    /// none under the current producer ID and epoch.
    pub(super) acked_sequence: Option<i32>,
    /// Whether a batch timed out after it was sent, so the broker may or may not have appended it. While this is set,
    /// new batches get no sequence numbers.
    pub(super) unresolved: bool,
    /// Whether the partition's sequence numbers must restart at 0 under a new producer epoch. Set when there is a gap
    /// in the sequence, because the broker would reject the batches after it.
    pub(super) renumber: bool,
    pub(super) acked_offset: Option<i64>,
}

impl Queue {
    /// Whether every pending batch is sealed or has reached `limit` bytes (`RecordAccumulator.allBatchesFull`).
    pub(super) fn is_full(&self, limit: usize) -> bool {
        self.pending.back().is_none_or(|last| last.is_sealed() || last.size() >= limit)
    }

    /// Whether the last pending batch can take `size` more bytes without exceeding `limit`.
    pub(super) fn has_room(&self, size: usize, limit: usize) -> bool {
        self.pending.back().is_some_and(|last| !last.is_sealed() && last.size() + size <= limit)
    }

    /// Appends `record` to the last pending batch, and returns the number of bytes added. Starts a new batch, with the
    /// ID `serial`, if the last one is sealed or would exceed `limit` bytes. `handle` identifies the record in its
    /// delivery report.
    pub(super) fn push(
        &mut self,
        record: &Record,
        handle: u64,
        now_ms: u64,
        timestamp: i64,
        limit: usize,
        serial: u64,
    ) -> usize {
        let size = record_size(record);
        if !self.has_room(size, limit) {
            self.pending.push_back(Batch {
                serial,
                content: Content::Filling(BatchBuilder::new()),
                handles: Vec::new(),
                counted_bytes: 0,
                allocated_bytes: 0,
                created_ms: now_ms,
                attempts: 0,
                is_part: false,
                leader: -1,
                not_before_ms: 0,
                numbered: None,
                cause: None,
            });
        }
        let batch = self.pending.back_mut().expect("just made");
        let before = if batch.handles.is_empty() { 0 } else { batch.size() };
        let Content::Filling(builder) = &mut batch.content else { unreachable!("a fitting batch is being filled") };
        let headers: Vec<_> = record.headers.iter().map(|(k, v)| (k.as_str(), v.as_deref())).collect();
        builder.push(timestamp, record.key.as_deref(), record.value.as_deref(), &headers);
        batch.handles.push(handle);
        batch.counted_bytes += size;
        batch.size() - before
    }

    /// Puts a batch that must be retried back among the pending batches, in sequence order.
    pub(super) fn requeue(&mut self, batch: Batch) {
        let before = |b: &Batch| match (b.numbered, batch.numbered) {
            (Some((_, _, theirs)), Some((_, _, ours))) => follows(ours, theirs),
            (None, None) if bug!(RetryBehindNewer) => true,
            (None, None) => b.is_sealed() && b.serial < batch.serial,
            (numbered, _) => numbered.is_some(),
        };
        let at = self.pending.iter().take_while(|b| before(b)).count();
        self.pending.insert(at, batch);
    }

    pub(super) fn take_in_flight(&mut self, serial: u64) -> Option<Batch> {
        let at = self.in_flight.iter().position(|b| b.serial == serial)?;
        self.in_flight.remove(at)
    }

    /// Records that a batch ending in the sequence number `sequence` was acknowledged. Does nothing if a later sequence
    /// number was already acknowledged, because acknowledgements can arrive out of order
    /// (`TxnPartitionEntry.maybeUpdateLastAckedSequence`).
    pub(super) fn acked(&mut self, sequence: i32) {
        if self.acked_sequence.is_none_or(|acked| follows(sequence, acked)) {
            self.acked_sequence = Some(sequence);
        }
    }

    /// Returns the (producer ID, epoch, base sequence) with which to send `batch`. A retried batch keeps its earlier
    /// values. A new batch takes the next sequence numbers, or gets `None` if the producer is not idempotent or has no
    /// ID yet.
    pub(super) fn assign_sequence(&mut self, batch: &Batch, idempotent: bool) -> Option<(i64, i16, i32)> {
        let producer = self.producer.filter(|_| idempotent);
        batch.numbered.or_else(|| {
            let (id, epoch) = producer?;
            let sequence = self.next_sequence;
            self.next_sequence = advance(sequence, batch.records());
            Some((id, epoch, sequence))
        })
    }

    /// Whether any batch is in flight, or is queued with a sequence already assigned.
    pub(super) fn has_numbered(&self) -> bool {
        !self.in_flight.is_empty() || self.pending.front().is_some_and(|b| b.numbered.is_some())
    }

    /// Whether `sequence` directly follows the last acknowledged sequence number, or is 0 if none was acknowledged.
    pub(super) fn is_next(&self, sequence: i32) -> bool {
        sequence == self.acked_sequence.map_or(0, |acked| advance(acked, 1))
    }

    /// Whether the first pending batch can be sent now without reordering records. A retried batch, or a part of a
    /// split one, waits until nothing is in flight. A new batch waits while one of those is in flight or the outcome of
    /// an expired batch is unknown.
    pub(super) fn in_order(&self) -> bool {
        let Some(first) = self.pending.front() else { return false };
        if self.renumber {
            return false;
        }
        match first.numbered {
            Some(_) => self.in_flight.is_empty(),
            None if first.is_part => !self.unresolved && self.in_flight.is_empty(),
            None => !self.unresolved && self.in_flight.iter().all(|b| b.attempts == 1 && !b.is_part),
        }
    }
}

/// Returns an upper bound on the record's size in a batch.
pub(super) fn record_size(record: &Record) -> usize {
    let len = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
    let headers: usize = record.headers.iter().map(|(k, v)| k.len() + len(v) + 10).sum();
    RECORD_OVERHEAD + len(&record.key) + len(&record.value) + headers
}

/// Returns Java's upper bound on the size of a batch with only this record
/// (`DefaultRecordBatch.estimateBatchSizeUpperBound`).
pub(super) fn batch_size_bound(record: &Record) -> usize {
    let varint = |number: usize| (usize::BITS - (number << 1 | 1).leading_zeros()).div_ceil(7) as usize;
    let text = |len: usize| varint(len) + len;
    let field = |bytes: &Option<Bytes>| text(bytes.as_ref().map_or(0, Bytes::len));
    let headers: usize = record.headers.iter().map(|(key, value)| text(key.len()) + field(value)).sum();
    let body = field(&record.key) + field(&record.value) + varint(record.headers.len()) + headers;
    HEADER_LEN + RECORD_OVERHEAD + body
}
