//! Restores a damaged transaction marker from its checksum.
//!
//! A hole in its place would leave the transaction open for whatever reads the batches: recovery, a follower, a
//! coordinator. The producer's next marker would then decide it again (`ProducerAppendInfo.appendEndTxnMarker`). Kafka
//! leaves such a marker in the log after a clean shutdown, where it still ends its transaction.

use bytes::Bytes;
use lab_protocol::wire::batch::{Batch, EndMarker, HEADER_LEN};

/// The length of every commit or abort marker.
pub(super) const LEN: usize = HEADER_LEN + 17;

/// The positions of a batch's length, its magic byte, its checksum, and the bytes that the checksum covers.
const LENGTH: std::ops::Range<usize> = 8..12;
const MAGIC: usize = 16;
const CRC: usize = 17;
const COVERED: usize = 21;

/// Returns the marker that `damaged` begins with, if its checksum confirms it after a change to at most one byte. The
/// checksum does not cover the offset and the leader epoch, which may still be wrong.
pub(super) fn restore(damaged: &[u8]) -> Option<Batch> {
    let mut bytes = *damaged.first_chunk::<LEN>()?;
    let model = EndMarker { producer_id: 0, producer_epoch: 0, committed: true, coordinator_epoch: 0 }.batch(0).build();
    // The record of every marker starts alike, so one of these parts is intact. That spares other batches the search.
    if [HEADER_LEN, HEADER_LEN + 3].iter().all(|&at| bytes[at..at + 3] != model[at..at + 3]) {
        return None;
    }

    // No offset is negative.
    bytes[0] &= 0x7f;
    bytes[LENGTH].copy_from_slice(&model[LENGTH]);
    bytes[MAGIC] = model[MAGIC];
    for at in CRC..LEN {
        let mut candidate = bytes;
        for value in 0..=u8::MAX {
            candidate[at] = value;
            if candidate[CRC..COVERED] == crc32c::crc32c(&candidate[COVERED..]).to_be_bytes() {
                let batch = Batch::parse(&Bytes::copy_from_slice(&candidate)).ok()?;
                let is_marker =
                    batch.header.is_control() && EndMarker::read(&batch.header, &batch.records_bytes()).is_some();
                return is_marker.then_some(batch);
            }
        }
    }
    None
}
