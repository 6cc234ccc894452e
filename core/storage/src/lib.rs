//! Storage: the [`disk::Disk`] interface with its in-memory implementation, and the partition [`log`] with its segments,
//! indexes, producer state, recovery and compaction.
#![forbid(unsafe_code)]

pub mod disk;
pub mod disposal;
pub mod log;
