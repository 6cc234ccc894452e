//! The control batch that ends a transaction in a partition (`EndTransactionMarker`).

use bytes::Bytes;

use super::{BatchBuilder, BatchHeader, ControlType, NO_SEQUENCE, Records};

const VERSION: i16 = 0;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndMarker {
    pub producer_id: i64,
    pub producer_epoch: i16,
    pub committed: bool,
    /// The epoch of the coordinator that wrote the marker, used to fence stale coordinators.
    pub coordinator_epoch: i32,
}

impl EndMarker {
    pub fn batch(&self, now_ms: i64) -> BatchBuilder {
        let kind = if self.committed { ControlType::Commit } else { ControlType::Abort };
        let value = [&VERSION.to_be_bytes()[..], &self.coordinator_epoch.to_be_bytes()].concat();
        let builder = BatchBuilder::new().producer(self.producer_id, self.producer_epoch, NO_SEQUENCE);
        let mut builder = builder.transactional().control();
        builder.push(now_ms, Some(&kind.key()), Some(&value), &[]);
        builder
    }

    /// Parses a commit or abort marker from a control batch, given its header and the bytes after the header. Returns
    /// `None` if the first record is not a transaction marker.
    pub fn read(header: &BatchHeader, records: &Bytes) -> Option<Self> {
        let record = Records::new(header, records.clone(), records.len()).next()?.ok()?;
        let committed = match ControlType::from_key(&record.key?)? {
            ControlType::Commit => true,
            ControlType::Abort => false,
            _ => return None,
        };
        let coordinator_epoch = i32::from_be_bytes(record.value?.get(2..6)?.try_into().ok()?);
        let BatchHeader { producer_id, producer_epoch, .. } = *header;
        Some(Self { producer_id, producer_epoch, committed, coordinator_epoch })
    }
}
