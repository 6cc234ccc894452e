//! The I/O interface of the object store that holds the remote tier (KIP-405). It takes the place of Kafka's
//! `RemoteStorageManager`, but knows only keys and bytes. The broker decides what the objects mean.

use bytes::Bytes;
use lab_storage::disk::{Disk, Part};
use serde::{Deserialize, Serialize};
use thiserror::Error;

/// An operation on the object store, which all brokers of a cluster share. Operations run concurrently, and finish in
/// any order.
///
/// A key is a relative, `/`-separated path. No component is empty or starts with a period.
#[derive(Clone, Debug, PartialEq)]
pub enum RemoteRequest {
    /// Stores the concatenation of `parts` as one object, atomically. Success means that the object is durable. After a
    /// failure or a crash, the object may exist nevertheless, or appear later, so a retry needs a new key.
    ///
    /// The driver streams the file slices. The put fails if one of their files is truncated or closed before it ends.
    Put { key: String, parts: Vec<Part> },
    /// Reads up to `len` bytes of an object from `position`. The result is shorter only if the object ends first.
    Get { key: String, position: u64, len: u32 },
    /// Deletes an object. A missing object is not an error.
    Delete { key: String },
}

/// The outcome of a [`RemoteRequest`]: the bytes that a get has read, or no bytes for a put or a delete.
pub type RemoteResult = Result<Bytes, RemoteError>;

/// A failure of a [`RemoteRequest`]. It holds plain data without credentials, so that it can be logged and recorded.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum RemoteError {
    #[error("the object does not exist in remote storage")]
    NotFound,
    #[error("remote storage did not respond in time")]
    TimedOut,
    #[error("{0}")]
    Failed(String),
}

impl RemoteRequest {
    pub fn key(&self) -> &str {
        match self {
            Self::Put { key, .. } | Self::Get { key, .. } | Self::Delete { key } => key,
        }
    }

    /// Returns the numbers that identify the request in a hash, together with its key.
    pub fn summary(&self) -> [u64; 3] {
        match self {
            Self::Put { parts, .. } => [1, parts.len() as u64, parts.iter().map(|part| part.len() as u64).sum()],
            Self::Get { position, len, .. } => [2, *position, u64::from(*len)],
            Self::Delete { .. } => [3, 0, 0],
        }
    }

    /// Fails if this is a put, and one of its files has been truncated or closed on `disk`. A driver calls this before
    /// it reports a success, because it may have read bytes that were written after a truncation.
    pub fn check_files(&self, disk: &dyn Disk) -> Result<(), RemoteError> {
        let Self::Put { parts, .. } = self else { return Ok(()) };
        let has_changed = |part: &Part| match part {
            Part::Bytes(_) => false,
            Part::File(slice) => disk.len(slice.file).is_err() || disk.generation(slice.file) != slice.generation,
        };
        if parts.iter().any(has_changed) {
            return Err(RemoteError::Failed("the local file was truncated or deleted during the upload".into()));
        }
        Ok(())
    }
}
