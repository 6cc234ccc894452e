//! Reads that fail instead of waiting for the device, so that an event loop can make them.
//!
//! Only Linux has them (`RWF_NOWAIT`), and not for every file system. Elsewhere, all bytes count as cached.

use std::{
    fs::File,
    io::{self, ErrorKind},
    os::unix::fs::FileExt,
};

/// The distance between the bytes that [`holds`] tests. A log is written and read in order, so its pages enter and
/// leave the page cache in long runs.
#[cfg(target_os = "linux")]
const PROBE_STEP: usize = 256 << 10;

/// Reads like `pread`, but stops at the first page that is not cached. Fails with `WouldBlock` if that leaves nothing.
pub(crate) fn read(file: &File, buffer: &mut [u8], position: u64) -> io::Result<usize> {
    match read_without_waiting(file, buffer, position) {
        Ok(len @ 1..) => Ok(len),
        Err(error) if error.kind() == ErrorKind::WouldBlock => Err(error),
        // Only an ordinary read can tell the end of the file, or a failure, from a lack of support.
        Ok(0) | Err(_) => file.read_at(buffer, position),
    }
}

/// Whether the page cache holds the `len` bytes at `position`, judging by samples. `len` must be positive.
#[cfg(target_os = "linux")]
pub(crate) fn holds(file: &File, position: u64, len: usize) -> bool {
    let last = position + len as u64 - 1;
    for probe in (position..last).step_by(PROBE_STEP).chain([last]) {
        if let Err(error) = read_without_waiting(file, &mut [0], probe) {
            return error.kind() != ErrorKind::WouldBlock;
        }
    }
    true
}

#[cfg(target_os = "linux")]
fn read_without_waiting(file: &File, buffer: &mut [u8], position: u64) -> io::Result<usize> {
    let buffers = &mut [io::IoSliceMut::new(buffer)];
    Ok(rustix::io::preadv2(file, buffers, position, rustix::io::ReadWriteFlags::NOWAIT)?)
}

#[cfg(not(target_os = "linux"))]
fn read_without_waiting(_file: &File, _buffer: &mut [u8], _position: u64) -> io::Result<usize> {
    Err(ErrorKind::Unsupported.into())
}
