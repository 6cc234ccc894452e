//! Tests every version of every message: round trips, comparison with the `kafka-protocol` crate, and malformed input.

mod captured;
#[path = "../../src/testdata/files.rs"]
mod files;
mod hostile;
mod memory;
mod messages;
mod mutate;
mod random;
mod round_trip;
