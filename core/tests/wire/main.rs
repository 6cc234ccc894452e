//! Tests every version of every message: round trips, comparison with the `kafka-protocol` crate, and malformed input.

mod captured;
use lab_testkit::files;
mod hostile;
mod input_fuzz;
mod memory;
mod messages;
mod mutate;
use lab_testkit::random;
mod round_trip;
