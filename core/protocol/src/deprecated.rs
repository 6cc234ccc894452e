//! Methods of earlier releases, kept as wrappers. `lab-core` has the aliases of types, functions and modules.
#![allow(deprecated, reason = "these names refer to each other")]

use bytes::Bytes;
use lab_common::renamed;

use crate::wire::batch::{BatchBuilder, BatchHeader, HEADER_LEN};

impl BatchHeader {
    /// The header of `batch` with a `LogAppendTime` timestamp and a new checksum.
    ///
    /// # Panics
    /// If `batch` does not start with a header.
    #[deprecated(since = "0.2.0", note = "use `set_max_timestamp`")]
    pub fn with_log_append_time(batch: &Bytes, now_ms: i64) -> [u8; HEADER_LEN] {
        let mut header = Self::decode(batch).expect("a parsed batch has its header");
        header.set_max_timestamp(true, now_ms, &batch[HEADER_LEN..]);
        header.encode()
    }
}

impl BatchBuilder {
    renamed!(pack => compress_with(Self, compress_with: impl FnOnce(&[u8]) -> Vec<u8>) -> (BatchHeader, Bytes));
}
