//! The parts of an outgoing frame. A part may refer to a file range, so both the protocol and the disk interface use
//! these types.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The handle of an open file, as returned by `Disk::open`. The handle is valid only until the process that opened the
/// file stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileId(pub u32);

impl FileId {
    /// A placeholder handle that refers to no file. Closing it does nothing, and all other file operations on it fail.
    pub const NONE: Self = Self(u32::MAX);
}

/// A byte range of a file, to be sent over a connection. `generation` is the file's truncation count when the range was
/// created. If the count has changed since, the bytes may be stale, and the I/O driver must close the connection
/// instead of sending them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSlice {
    pub file: FileId,
    pub generation: u32,
    pub position: u64,
    pub len: u32,
}

/// A piece of an outgoing protocol frame: bytes in memory, or a file range that can be copied directly to the socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    Bytes(Bytes),
    File(FileSlice),
}

impl Part {
    pub fn len(&self) -> usize {
        match self {
            Self::Bytes(bytes) => bytes.len(),
            Self::File(slice) => slice.len as usize,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
