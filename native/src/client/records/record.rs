//! A record in a batch, in a scan's queue, or from a consumer, seen through one type.

use std::cell::OnceCell;

use bytes::Bytes;
use lab_browse::{
    Filter,
    dead_letter::DeadLetter,
    filter::{Fields, HeaderTest},
    records::State,
};
use lab_client::client::FetchedRecord;
use lab_protocol::wire::batch::{BatchHeader, BorrowedRecord};

use super::codec::{Decoded, Decoder, Reading, Role};

/// A record that a scan has selected.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) partition: i32,
    pub(crate) offset: i64,
    pub(crate) timestamp: i64,
    pub(crate) state: State,
    pub(crate) batch: BatchHeader,
    pub(super) body: Body,
}

#[derive(Debug)]
pub(super) enum Body {
    /// A copy of the encoded record, so that its batch can be freed.
    Encoded(Vec<u8>),
    /// The record is too large to wait in a queue, and is fetched again when its turn comes.
    Deferred,
    /// The reason why the batch cannot be read.
    Corrupt(String),
}

impl Entry {
    pub(crate) fn record<'a>(&'a self, decoder: &'a Decoder) -> Record<'a> {
        let (parsed, problem) = match &self.body {
            Body::Encoded(bytes) => (BorrowedRecord::parse(bytes).ok(), None),
            Body::Deferred => (None, None),
            Body::Corrupt(why) => (None, Some(why.as_str())),
        };
        Record { problem, ..self.with(parsed, decoder) }
    }

    /// Returns the size of the encoded record.
    pub(super) fn size(&self) -> usize {
        if let Body::Encoded(bytes) = &self.body { bytes.len() } else { 0 }
    }

    /// Returns the record at this position, with the contents of `parsed`.
    pub(super) fn with<'a>(&self, parsed: Option<BorrowedRecord<'a>>, decoder: &'a Decoder) -> Record<'a> {
        let parsed = parsed.filter(|_| !self.state.is_marker());
        let headers = Headers { encoded: parsed, consumed: &[] };
        let key = parsed.and_then(|parsed| parsed.key);
        Record {
            partition: self.partition,
            offset: self.offset,
            timestamp: self.timestamp,
            leader_epoch: self.batch.partition_leader_epoch,
            state: self.state,
            key: Part::new(Role::Key, key, key, headers, Some(decoder)),
            value: Part::new(Role::Value, parsed.and_then(|parsed| parsed.value), key, headers, Some(decoder)),
            problem: None,
            headers,
        }
    }
}

pub(crate) struct Record<'a> {
    pub(crate) partition: i32,
    pub(crate) offset: i64,
    pub(crate) timestamp: i64,
    pub(crate) leader_epoch: i32,
    pub(crate) state: State,
    pub(crate) key: Part<'a>,
    pub(crate) value: Part<'a>,
    /// The reason why the batch is [corrupt](State::Corrupt).
    pub(crate) problem: Option<&'a str>,
    headers: Headers<'a>,
}

#[derive(Clone, Copy)]
pub(super) struct Headers<'a> {
    /// The source of the headers of a scanned record.
    encoded: Option<BorrowedRecord<'a>>,
    /// The headers of a consumed record.
    consumed: &'a [(String, Option<Bytes>)],
}

impl<'a> Headers<'a> {
    pub(super) fn of(consumed: &'a [(String, Option<Bytes>)]) -> Self {
        Self { encoded: None, consumed }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        let consumed = self.consumed.iter().map(|(name, value)| (name.as_bytes(), value.as_deref()));
        self.encoded.iter().flat_map(|record| record.headers()).chain(consumed)
    }
}

impl<'a> Record<'a> {
    /// Returns a record that a consumer has fetched. A consumer does not know the outcome of the record's transaction,
    /// so the caller passes that as `state`, for example from [`States`](super::States).
    pub(crate) fn consumed(record: &'a FetchedRecord, state: State, decoder: &'a Decoder) -> Self {
        let headers = Headers::of(&record.headers);
        let key = record.key.as_deref();
        Self {
            partition: record.partition.partition,
            offset: record.offset,
            timestamp: record.timestamp,
            leader_epoch: record.leader_epoch,
            state,
            key: Part::new(Role::Key, key, key, headers, Some(decoder)),
            value: Part::new(Role::Value, record.value.as_deref(), key, headers, Some(decoder)),
            problem: None,
            headers,
        }
    }

    /// Returns the same record, of which nothing is decoded.
    pub(crate) fn as_stored(&self) -> Self {
        self.with_decoder(None)
    }

    fn with_decoder(&self, decoder: Option<&'a Decoder>) -> Self {
        let part = |part: &Part<'a>| Part::new(part.role, part.bytes, part.key, self.headers, decoder);
        Self { key: part(&self.key), value: part(&self.value), ..*self }
    }

    /// Returns whether the record matches `filter`, or why that depends on a key or value which was not decoded.
    pub(crate) fn test(&self, filter: &Filter) -> Result<bool, String> {
        // This decodes the parts that the filter needs.
        let is_match = filter.matches(self);
        if self.key.why_undecoded().or(self.value.why_undecoded()).is_none() {
            return Ok(is_match);
        }

        // The filter may have stopped at the undecoded part, before it came to the other.
        let reasons = [&self.key, &self.value].map(|part| part.shown().and_then(|_| part.why_undecoded()));
        if let Some(verdict) = filter.verdict(self, reasons.map(|why| why.is_some())) {
            return Ok(verdict);
        }
        let wider = self.value.decoder.and_then(Decoder::wider);
        let verdict = wider.and_then(|wider| self.with_decoder(Some(wider)).test(filter).ok());
        verdict.ok_or_else(|| self.outage().or(reasons[1]).or(reasons[0]).unwrap_or_default().into())
    }

    /// Like [`Self::test`], for a key with the size of a `Long`, a `Double` or a binary UUID. Many of those begin like a
    /// schema ID, but hide no text. Returns `None` for another key, or if the filter has a condition on the key.
    pub(crate) fn test_with_binary_key(&self, filter: &Filter) -> Option<bool> {
        let has_size = self.key.bytes.is_some_and(|key| matches!(key.len(), 8 | 16));
        if !has_size || self.key.decoded().is_some() || self.key.has_schema_header() || filter.uses_key() {
            return None;
        }

        let verdict = |record: &Self| {
            let is_undecoded = record.value.shown().and_then(|_| record.value.why_undecoded()).is_some();
            filter.verdict(record, [false, is_undecoded])
        };
        verdict(self).or_else(|| verdict(&self.with_decoder(Some(self.value.decoder?.wider()?))))
    }

    /// Whether a scan with this `filter` returns the record. If it cannot be [tested](Self::test), its stored bytes
    /// decide, and the decoder [notes that](Decoder::untested). In an [outage](Self::outage) it may be a match.
    pub(crate) fn passes(&self, filter: &Filter) -> bool {
        self.test(filter).unwrap_or_else(|why| {
            if self.outage().is_some() {
                return true;
            }
            self.test_with_binary_key(filter).unwrap_or_else(|| {
                if let Some(decoder) = self.value.decoder {
                    decoder.untested.get_or_init(|| (self.partition, self.offset, why));
                }
                filter.matches(self)
            })
        })
    }

    /// Returns the registry's error, if the key or the value has been needed and the registry could not be used.
    pub(crate) fn outage(&self) -> Option<&str> {
        [&self.key, &self.value].into_iter().find_map(|part| match part.reading.get()? {
            Reading::Decoded(Decoded { is_outage: true, text: Err(why), .. }) => Some(why.as_str()),
            _ => None,
        })
    }

    pub(crate) fn headers(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        self.headers.iter()
    }

    /// Returns the failure that the headers describe, if they name an original topic.
    pub(crate) fn dead_letter(&self) -> Option<DeadLetter> {
        DeadLetter::of(&Vec::from_iter(self.headers()))
    }
}

/// A key or a value, which is decoded when that is first needed.
pub(crate) struct Part<'a> {
    pub(crate) bytes: Option<&'a [u8]>,
    role: Role,
    /// The record's key, which in an internal topic says what the value is.
    key: Option<&'a [u8]>,
    headers: Headers<'a>,
    decoder: Option<&'a Decoder>,
    reading: OnceCell<Reading>,
}

impl<'a> Part<'a> {
    fn new(
        role: Role,
        bytes: Option<&'a [u8]>,
        key: Option<&'a [u8]>,
        headers: Headers<'a>,
        decoder: Option<&'a Decoder>,
    ) -> Self {
        Self { bytes, role, key, headers, decoder, reading: OnceCell::new() }
    }

    fn reading(&self) -> &Reading {
        self.reading.get_or_init(|| match (self.decoder, self.bytes) {
            (Some(decoder), Some(bytes)) => decoder.read(self.key, &self.headers, self.role, bytes),
            (None, _) | (_, None) => Reading::Plain,
        })
    }

    /// Returns the result of decoding, or `None` if no format is chosen and the bytes name no schema of the topic.
    pub(crate) fn decoded(&self) -> Option<&Decoded> {
        if let Reading::Decoded(decoded) = self.reading() { Some(decoded) } else { None }
    }

    /// Returns why bytes that have been needed, and that seem to name a schema, were not decoded.
    fn why_undecoded(&self) -> Option<&str> {
        match self.reading.get()? {
            Reading::Plain => self.names_schema().then_some("no Schema Registry is selected"),
            Reading::Foreign => Some("the topic uses no schema with its ID"),
            Reading::Decoded(_) => self.failure(),
        }
    }

    /// Whether the bytes begin like a schema ID, or a header names their schema.
    pub(crate) fn names_schema(&self) -> bool {
        self.bytes.is_some_and(|bytes| lab_formats::schema_id(bytes).is_some() || self.has_schema_header())
    }

    fn has_schema_header(&self) -> bool {
        self.headers.iter().any(|(name, id)| name == self.role.header().as_bytes() && id.is_some())
    }

    /// Returns why bytes that have been needed are not in their format.
    fn failure(&self) -> Option<&str> {
        if let Reading::Decoded(Decoded { text: Err(why), .. }) = self.reading.get()? { Some(why) } else { None }
    }

    /// Whether the bytes begin with a schema ID that is not among the topic's schemas. They may also be binary data
    /// that happens to begin with a zero byte.
    pub(crate) fn is_foreign(&self) -> bool {
        matches!(self.reading(), Reading::Foreign)
    }

    /// Returns the decoded text, or else the stored bytes.
    pub(crate) fn shown(&self) -> Option<&[u8]> {
        match self.decoded() {
            Some(Decoded { text: Ok(text), .. }) => Some(text.as_bytes()),
            _ => self.bytes,
        }
    }
}

impl Fields for Record<'_> {
    fn partition(&self) -> i32 {
        self.partition
    }

    fn offset(&self) -> i64 {
        self.offset
    }

    fn timestamp(&self) -> i64 {
        self.timestamp
    }

    fn state(&self) -> State {
        self.state
    }

    fn size(&self) -> usize {
        self.key.bytes.map_or(0, <[u8]>::len) + self.value.bytes.map_or(0, <[u8]>::len)
    }

    fn key(&self) -> Option<&[u8]> {
        self.key.shown()
    }

    fn value(&self) -> Option<&[u8]> {
        self.value.shown()
    }

    fn failure(&self) -> Option<DeadLetter> {
        self.dead_letter()
    }

    fn any_header(&self, test: HeaderTest<'_>) -> bool {
        self.headers().any(|(name, value)| test(name, value))
    }
}
