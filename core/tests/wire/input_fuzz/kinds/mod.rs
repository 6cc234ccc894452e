//! The input fuzzer's targets. Each runs blocks of inputs that depend only on their seed, so failures are reproducible.

mod batches;
mod files;
mod logins;
mod lone;
mod requests;
mod responses;
mod snapshots;

use lab_testkit::random;

use crate::{memory, messages, mutate};

/// The number of inputs that the fuzzer generates from one seed. Each such block of inputs goes to its own fresh
/// cluster or state machine.
pub(super) const BLOCK: u64 = 64;

pub(super) const NAMES: [&str; 6] = ["requests", "responses", "batches", "snapshots", "files", "logins"];

/// Returns the fuzz target named `kind`, such as `requests`, or `None` if the name is unknown. The target is a function
/// that takes a seed, and generates and runs `BLOCK` inputs.
pub(super) fn by_name(kind: &str) -> Option<Box<dyn FnMut(u64)>> {
    Some(match kind {
        "requests" => requests::blocks(),
        "responses" => responses::blocks(),
        "batches" => batches::blocks(),
        "snapshots" => snapshots::blocks(),
        "files" => files::blocks(),
        "logins" => logins::blocks(),
        _ => return None,
    })
}

/// Runs `work`, and asserts that it allocates at most `base + per_byte * bytes` bytes at its peak. `bytes` is the size
/// of the fuzzed input, and `what` names the operation in the failure message.
fn assert_memory_bounded(bytes: usize, base: usize, per_byte: usize, what: &str, work: impl FnOnce()) {
    let taken = memory::peak(work);
    assert!(taken <= base + per_byte * bytes, "{what}: {taken} bytes of memory for {bytes}");
}
