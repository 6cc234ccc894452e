//! The codec against itself, against the `kafka-protocol` crate and against hostile bytes: every message, every version.

mod captured;
use lab_testkit::files;
mod hostile;
mod memory;
mod messages;
mod mutate;
use lab_testkit::random;
mod round_trip;
