//! Allocates disk blocks ahead of a growing file. Writing to the page cache is a broker's largest cost, and ext4 spends
//! an eighth of it on reserving one block at a time. The file's length stays the same, unlike with `log.preallocate`.

use std::{fs::File, ops::Range};

/// The number of bytes that are allocated at a time, and so the most that a file wastes.
const STEP: u64 = 1 << 20;
/// The length below which nothing is allocated ahead, so that many small partitions take no extra space.
const MIN_LEN: u64 = 8 * STEP;

/// Allocates the rest of a step, if the append of the bytes `written` has begun one.
pub(super) fn after_append(file: &File, written: Range<u64>) {
    if written.end >= MIN_LEN && written.start / STEP < written.end / STEP {
        allocate(file, written.end, STEP - written.end % STEP);
    }
}

#[cfg(target_os = "linux")]
fn allocate(file: &File, position: u64, len: u64) {
    // Not every file system can do this, and a full disk is reported by the write that needs the space.
    let _ = rustix::fs::fallocate(file, rustix::fs::FallocateFlags::KEEP_SIZE, position, len);
}

#[cfg(not(target_os = "linux"))]
fn allocate(_file: &File, _position: u64, _len: u64) {}
