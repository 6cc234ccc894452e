//! The pieces of an outgoing frame. They may refer to a file, so the protocol and the disk both use them.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// A file opened through `Disk::open`; the number holds while the process lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileId(pub u32);

impl FileId {
    /// Leads to no file: all that is done with it fails, but closing it is fine.
    pub const NONE: Self = Self(u32::MAX);
}

/// A stretch of a file as it was when the slice was taken. `generation` changes with every truncation of the file: a
/// driver that finds another generation when it comes to send must close the connection rather than send torn batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSlice {
    pub file: FileId,
    pub generation: u32,
    pub position: u64,
    pub len: u32,
}

/// A piece of a frame: bytes in memory, or a stretch of a file, so that a native driver may copy file to socket.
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
