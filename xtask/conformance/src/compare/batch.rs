//! Encodes record batches (magic 2) in which any field may be invalid, and describes fetched batches as text.

use super::{
    codec::{self, Codec},
    encode::varint,
    names::Names,
    value::Value,
};

/// The specification of a test record batch, in which any field may be deliberately invalid. Fields that are `None` are
/// computed as a client would compute them.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Batch {
    pub base_offset: i64,
    /// The amount added to the batch's length field to corrupt it. Zero gives the correct length.
    pub length_off_by: i32,
    pub leader_epoch: i32,
    pub magic: i8,
    pub crc_is_wrong: bool,
    pub codec: Codec,
    /// The batch's attribute bits, such as the transactional flag. The compression bits are added from `codec` when the
    /// batch is encoded.
    pub attributes: i16,
    pub last_offset_delta: Option<i32>,
    pub base_timestamp: i64,
    pub max_timestamp: Option<i64>,
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub base_sequence: i32,
    pub count: Option<i32>,
    pub records: Vec<Record>,
    /// The corruptions to apply to the encoded records before compression. The field `compressed` holds those applied after
    /// compression.
    pub plain: Vec<Damage>,
    pub compressed: Vec<Damage>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Record {
    pub length_off_by: i64,
    pub attributes: u8,
    pub timestamp_delta: i64,
    pub offset_delta: i64,
    pub key: Blob,
    pub value: Blob,
    pub headers: Vec<(Blob, Blob)>,
    pub header_count: Option<i64>,
    pub trailing: usize,
}

/// The content of a test record's key or value, or of a header's key or value. It may be null or deliberately
/// malformed.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Blob {
    Null,
    Of(&'static str),
    /// A malformed key or value: its length prefix is this number, but no content follows it.
    Claims(i64),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Damage {
    Cut(usize),
    Append(Vec<u8>),
    Prepend(Vec<u8>),
    /// Corrupts the encoded bytes by appending a second copy of them.
    Twice,
    /// Flips one bit, given as (byte position, bit index). The position is in thousandths of the data's length, so 500
    /// is the middle byte.
    Flip(usize, u8),
}

/// The default timestamp of test records: a fixed time in the past, in Unix milliseconds. Retention is disabled on the
/// compared brokers, so these records never expire.
pub(super) const TIMESTAMP: i64 = 1_700_000_000_000;

impl Default for Batch {
    fn default() -> Self {
        Self {
            base_offset: 0,
            length_off_by: 0,
            leader_epoch: -1,
            magic: 2,
            crc_is_wrong: false,
            codec: Codec::None,
            attributes: 0,
            last_offset_delta: None,
            base_timestamp: TIMESTAMP,
            max_timestamp: None,
            producer_id: -1,
            producer_epoch: -1,
            base_sequence: -1,
            count: None,
            records: vec![Record::default()],
            plain: Vec::new(),
            compressed: Vec::new(),
        }
    }
}

impl Default for Record {
    fn default() -> Self {
        Self {
            length_off_by: 0,
            attributes: 0,
            timestamp_delta: 0,
            offset_delta: 0,
            key: Blob::Of("k"),
            value: Blob::Of("v"),
            headers: Vec::new(),
            header_count: None,
            trailing: 0,
        }
    }
}

impl Batch {
    /// Creates a valid batch of `count` records.
    pub(super) fn of(count: i64) -> Self {
        let record = |n| Record { offset_delta: n, timestamp_delta: n, ..Record::default() };
        Self { records: (0..count).map(record).collect(), ..Self::default() }
    }

    pub(super) fn bytes(&self, names: &Names) -> Vec<u8> {
        let mut plain: Vec<u8> = self.records.iter().flat_map(Record::bytes).collect();
        damage(&mut plain, &self.plain);
        let mut compressed = codec::compress(self.codec, &plain);
        damage(&mut compressed, &self.compressed);
        let last = self.records.iter().map(|record| record.offset_delta).max().unwrap_or(0) as i32;
        let latest = self.records.iter().map(|record| record.timestamp_delta).max().unwrap_or(0);
        let max_timestamp = self.max_timestamp.unwrap_or(self.base_timestamp.saturating_add(latest));
        let mut body = Vec::new();
        body.extend((self.attributes | self.codec.bits()).to_be_bytes());
        body.extend(self.last_offset_delta.unwrap_or(last).to_be_bytes());
        body.extend(self.base_timestamp.to_be_bytes());
        body.extend(max_timestamp.to_be_bytes());
        body.extend(names.real_producer(self.producer_id).to_be_bytes());
        body.extend(self.producer_epoch.to_be_bytes());
        body.extend(self.base_sequence.to_be_bytes());
        body.extend(self.count.unwrap_or(self.records.len() as i32).to_be_bytes());
        body.extend(compressed);
        let mut out = Vec::new();
        out.extend(self.base_offset.to_be_bytes());
        out.extend((body.len() as i32 + 9).wrapping_add(self.length_off_by).to_be_bytes());
        out.extend(self.leader_epoch.to_be_bytes());
        out.extend(self.magic.to_be_bytes());
        out.extend((crc32c::crc32c(&body) ^ u32::from(self.crc_is_wrong)).to_be_bytes());
        out.extend(body);
        out
    }

    /// Returns simpler variants of this batch, as candidates for minimizing a failing test case. Each variant removes
    /// one record, removes one corruption or resets one field.
    pub(super) fn simpler(&self) -> Vec<Self> {
        let mut all = Vec::new();
        let mut offer = |change: &dyn Fn(&mut Self)| {
            let mut other = self.clone();
            change(&mut other);
            if other != *self {
                all.push(other);
            }
        };
        let plain = Self::default();
        (0..self.records.len()).for_each(|at| offer(&|batch| drop(batch.records.remove(at))));
        (0..self.plain.len()).for_each(|at| offer(&|batch| drop(batch.plain.remove(at))));
        (0..self.compressed.len()).for_each(|at| offer(&|batch| drop(batch.compressed.remove(at))));
        offer(&|batch| batch.codec = Codec::None);
        offer(&|batch| batch.base_offset = 0);
        offer(&|batch| batch.length_off_by = 0);
        offer(&|batch| batch.leader_epoch = -1);
        offer(&|batch| batch.magic = 2);
        offer(&|batch| batch.crc_is_wrong = false);
        offer(&|batch| batch.attributes = 0);
        offer(&|batch| batch.last_offset_delta = None);
        offer(&|batch| batch.base_timestamp = TIMESTAMP);
        offer(&|batch| batch.max_timestamp = None);
        offer(&|batch| {
            (batch.producer_id, batch.producer_epoch, batch.base_sequence) =
                (plain.producer_id, plain.producer_epoch, plain.base_sequence);
        });
        offer(&|batch| batch.producer_id = -1);
        offer(&|batch| batch.producer_epoch = -1);
        offer(&|batch| batch.base_sequence = -1);
        offer(&|batch| batch.count = None);
        for at in 0..self.records.len() {
            let usual = Record { offset_delta: at as i64, ..Record::default() };
            offer(&|batch| batch.records[at].headers.clear());
            offer(&|batch| batch.records[at] = usual.clone());
            offer(&|batch| batch.records[at].key = usual.key.clone());
            offer(&|batch| batch.records[at].value = usual.value.clone());
            offer(&|batch| batch.records[at].timestamp_delta = 0);
            offer(&|batch| batch.records[at].offset_delta = at as i64);
            offer(&|batch| batch.records[at].attributes = 0);
            offer(&|batch| batch.records[at].header_count = None);
            offer(&|batch| batch.records[at].trailing = 0);
            offer(&|batch| batch.records[at].length_off_by = 0);
        }
        all
    }

    /// Returns a one-line description of this test batch for reports. It gives the record count, and only those fields
    /// that differ from what a normal client would send.
    pub(super) fn text(&self) -> String {
        let plain = Self::default();
        let mut words = vec![format!("{} records", self.records.len())];
        let mut say = |name: &str, what: String, differs: bool| {
            if differs {
                words.push(format!("{name}={what}"));
            }
        };
        say("codec", format!("{:?}", self.codec), self.codec != Codec::None);
        say("baseOffset", self.base_offset.to_string(), self.base_offset != 0);
        say("length", format!("{:+}", self.length_off_by), self.length_off_by != 0);
        say("partitionLeaderEpoch", self.leader_epoch.to_string(), self.leader_epoch != -1);
        say("magic", self.magic.to_string(), self.magic != 2);
        say("crc", "wrong".into(), self.crc_is_wrong);
        say("attributes", format!("{:#x}", self.attributes), self.attributes != 0);
        say("lastOffsetDelta", format!("{:?}", self.last_offset_delta), self.last_offset_delta.is_some());
        say("baseTimestamp", self.base_timestamp.to_string(), self.base_timestamp != TIMESTAMP);
        say("maxTimestamp", format!("{:?}", self.max_timestamp), self.max_timestamp.is_some());
        say("producerId", self.producer_id.to_string(), self.producer_id != plain.producer_id);
        say("producerEpoch", self.producer_epoch.to_string(), self.producer_epoch != plain.producer_epoch);
        say("baseSequence", self.base_sequence.to_string(), self.base_sequence != plain.base_sequence);
        say("recordsCount", format!("{:?}", self.count), self.count.is_some());
        say("plain", format!("{:?}", self.plain), !self.plain.is_empty());
        say("packed", format!("{:?}", self.compressed), !self.compressed.is_empty());
        for (at, record) in self.records.iter().enumerate() {
            let usual = Record { offset_delta: at as i64, ..Record::default() };
            let timed = Record { timestamp_delta: at as i64, ..usual.clone() };
            say(&format!("record {at}"), format!("{record:?}"), *record != usual && *record != timed);
        }
        words.join(", ")
    }
}

impl Record {
    fn bytes(&self) -> Vec<u8> {
        let mut body = vec![self.attributes];
        varint(self.timestamp_delta, &mut body);
        varint(self.offset_delta, &mut body);
        self.key.put(&mut body);
        self.value.put(&mut body);
        varint(self.header_count.unwrap_or(self.headers.len() as i64), &mut body);
        for (key, value) in &self.headers {
            key.put(&mut body);
            value.put(&mut body);
        }
        body.extend(vec![0; self.trailing]);
        let mut out = Vec::new();
        varint(body.len() as i64 + self.length_off_by, &mut out);
        out.extend(body);
        out
    }
}

impl Blob {
    fn put(&self, out: &mut Vec<u8>) {
        match self {
            Self::Null => varint(-1, out),
            Self::Claims(len) => varint(*len, out),
            Self::Of(text) => {
                varint(text.len() as i64, out);
                out.extend(text.bytes());
            }
        }
    }
}

fn damage(bytes: &mut Vec<u8>, all: &[Damage]) {
    for damage in all {
        match damage {
            Damage::Cut(by) => bytes.truncate(bytes.len().saturating_sub(*by)),
            Damage::Append(more) => bytes.extend(more),
            Damage::Prepend(before) => drop(bytes.splice(0..0, before.iter().copied())),
            Damage::Twice => bytes.extend_from_within(..),
            Damage::Flip(thousandths, bit) if !bytes.is_empty() => {
                let at = (thousandths * bytes.len() / 1000).min(bytes.len() - 1);
                bytes[at] ^= 1 << bit;
            }
            Damage::Flip(..) => {}
        }
    }
}

/// Describes the record batches in `bytes` as an array of strings, one per batch, for comparing two brokers' responses.
/// Checksum values and compressed sizes are omitted because they depend on the compressor.
pub(super) fn describe(mut bytes: &[u8]) -> Value {
    let (mut batches, mut has_dead_letters) = (Vec::new(), false);
    while !bytes.is_empty() {
        let Some((batch, rest)) = split_batch(bytes) else {
            batches.push(Value::text(&format!("{} bytes of a batch", bytes.len())));
            break;
        };
        match dead_letters(&batch[61..]) {
            Some(records) => {
                has_dead_letters = true;
                batches.extend(records);
            }
            None => batches.push(Value::Text(describe_batch(batch).into_bytes())),
        }
        bytes = rest;
    }
    if has_dead_letters {
        batches.sort_by_key(Value::as_text);
    }
    Value::Array(batches)
}

/// Whether an item that [`describe`] returned is a transactional control batch.
pub(super) fn is_marker(batch: &Value) -> bool {
    batch.as_text().contains(" crc true attributes 0x30 ")
}

/// Describes each record's key, value and headers, if the uncompressed `records` are dead letters of a share group.
/// Their order and their division into batches depend on timing.
fn dead_letters(mut records: &[u8]) -> Option<Vec<Value>> {
    const HEADER: &[u8] = b"__dlq.errors.";
    fn split_varint(bytes: &[u8]) -> Option<(usize, &[u8])> {
        let (number, rest) = bytes.split_at(bytes.iter().take(5).position(|byte| *byte < 0x80)? + 1);
        Some((number.iter().rev().fold(0, |value, byte| value << 7 | usize::from(byte & 0x7f)) / 2, rest))
    }
    records.windows(HEADER.len()).find(|window| *window == HEADER)?;
    let mut described = Vec::new();
    while !records.is_empty() {
        let (length, rest) = split_varint(records)?;
        let (record, rest) = rest.split_at_checked(length)?;
        // The attributes, the timestamp delta and the offset delta come first.
        let content = split_varint(split_varint(record.get(1..)?)?.1)?.1;
        described.push(Value::text(&content.escape_ascii().to_string()));
        records = rest;
    }
    Some(described)
}

fn split_batch(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let length = i32::from_be_bytes(bytes.get(8..12)?.try_into().ok()?);
    bytes.split_at_checked(usize::try_from(length).ok()?.checked_add(12)?).filter(|(batch, _)| batch.len() >= 61)
}

fn describe_batch(batch: &[u8]) -> String {
    let number =
        |at: usize, size: usize| batch[at..at + size].iter().fold(0i64, |value, byte| value << 8 | i64::from(*byte));
    let signed = |at: usize, size: usize| number(at, size) << (64 - 8 * size) >> (64 - 8 * size);
    let attributes = number(21, 2);
    let right = crc32c::crc32c(&batch[21..]) == number(17, 4) as u32;
    let codec = Codec::of_bits(attributes as i16);
    let payload = &batch[61..];
    let size = if codec == Some(Codec::None) { format!(" size {}", batch.len()) } else { String::new() };
    let records = match codec.and_then(|codec| codec::decompress(codec, payload)) {
        Some(plain) => plain.escape_ascii().to_string(),
        None => format!("unreadable {}", payload.escape_ascii()),
    };
    format!(
        "offset {} epoch {} magic {} crc {right} attributes {attributes:#x} last {} times {} {} producer {} {} {} count \
         {}{size} {records}",
        signed(0, 8),
        signed(12, 4),
        signed(16, 1),
        signed(23, 4),
        super::normalize::time(signed(27, 8)),
        super::normalize::time(signed(35, 8)),
        // Producer ids differ between clusters, and are compared in the response to the producer instead.
        if signed(43, 8) < 0 { signed(43, 8) } else { 0 },
        signed(51, 2),
        signed(53, 4),
        signed(57, 4),
    )
}
