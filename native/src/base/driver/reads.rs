//! Reads bytes that are not in the page cache on workers, for the state machine and for connections.
//!
//! A read takes its file only once it has a worker, so the size of the pool bounds the descriptors and buffers.

use std::{
    fs::File,
    io::{self, ErrorKind},
    os::unix::fs::FileExt,
};

use lab_common::id::Token;
use lab_runtime::machine::{Input, Machine};
use lab_storage::disk::{DiskError, FileSlice};

use super::{Driver, Files, conn::Conn, files::report, queue};

/// The size of the buffer through which a slice is read into the page cache.
const LOAD_STEP: usize = 256 << 10;

impl<M: Machine + 'static, D: Files + 'static> Driver<M, D> {
    /// Performs an `Output::Load`. It occupies one worker at a time, so that a wide request cannot take them all.
    pub(super) async fn load(self, token: Token, slices: Vec<FileSlice>) {
        let mut results = Vec::with_capacity(slices.len());
        for slice in slices {
            let worker = self.0.pools.reads.reserve().await;
            let result = match self.read(|_, disk, _| disk.pin(&slice)) {
                Some(file) => worker.run(move || load(&file, slice)).await.unwrap_or_else(|panic| Err(panic.into())),
                // The state machine repeats its search, and then meets the new file or the failure to open it.
                None => Ok(()),
            };
            let result = result.map_err(|error| self.read(|_, disk, _| report(disk, &slice, error)));
            results.push(result.map_err(|error| DiskError::Broken(error.to_string())));
        }
        self.step(Input::Loaded { token, results });
    }

    /// Reads `slice`, which is at the front of the output of `conn`.
    pub(super) async fn read_output(&self, conn: &Conn, slice: FileSlice) -> io::Result<()> {
        let worker = self.0.pools.reads.reserve().await;
        let file = self.read(|_, disk, _| queue::pin(disk, &slice))?;
        let mut bytes = vec![0; slice.len as usize];
        let read = worker.run(move || file.read_exact_at(&mut bytes, slice.position).map(|()| bytes)).await?;

        self.read(|_, disk, _| {
            let bytes = read.map_err(|error| report(disk, &slice, error))?;
            conn.queue.borrow_mut().supply(disk, bytes.into())
        })
    }
}

/// Reads `slice` into the page cache, as far as the file reaches.
fn load(file: &File, slice: FileSlice) -> io::Result<()> {
    let len = slice.len as usize;
    let mut buffer = vec![0; len.min(LOAD_STEP)];
    for done in (0..len).step_by(LOAD_STEP) {
        match file.read_exact_at(&mut buffer[..LOAD_STEP.min(len - done)], slice.position + done as u64) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => break,
            read => read?,
        }
    }
    Ok(())
}
