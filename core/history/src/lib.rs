//! Data structures for checking a history of Kafka operations.
#![forbid(unsafe_code)]

pub mod shared_map;
