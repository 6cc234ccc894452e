//! The disk wrapper used for recording and replay. It numbers calls, hashes changes, and records errors or injects the
//! recorded ones.

use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
};

use bytes::Bytes;
use lab_common::{hash::Fold, sorted::SortedMap};
use lab_runtime::machine::{Output, Part};
use lab_storage::disk::{Disk, DiskError, DiskResult, Durability, FileId, SyncTarget};

use super::file::Header;

/// Keeps a running hash of a state machine's outputs and disk changes, and notes the disk errors during its current
/// input. Recording and replay both use this type, so that their hashes can be compared.
#[derive(Clone, Debug, Default)]
pub(super) struct Watch {
    fold: Fold,
    /// Numbers the open files in the order in which they were opened. The hash that verifies a replay's disk changes
    /// uses these numbers, because file ids differ between disk implementations.
    files: SortedMap<FileId, u64>,
    opened: u64,
    /// The number of fallible disk calls made so far for the current input. A recording uses this count to identify
    /// which call failed.
    calls: Cell<u32>,
    errors: RefCell<Vec<(u32, DiskError)>>,
    /// The recorded disk errors that the replay must inject for the current input, as (index of the disk call, error).
    planned: RefCell<VecDeque<(u32, DiskError)>>,
    /// The file modification times and volume sizes that were read while handling the current input.
    times: RefCell<Vec<Option<i64>>>,
    /// The recorded file modification times that the replay must return for the current input, in order.
    planned_times: RefCell<VecDeque<Option<i64>>>,
    is_replay: bool,
    /// The value of `Disk::replays_old_recording`.
    is_old: bool,
    reads_index_entries: bool,
    has_safeguards: bool,
    repairs_logs: bool,
    pub(super) outputs: u64,
}

impl Watch {
    pub(super) fn of(header: &Header) -> Self {
        Self { has_safeguards: header.has_safeguards, repairs_logs: header.repairs_logs, ..Self::default() }
    }

    pub(super) fn for_replay_of(header: &Header) -> Self {
        Self { is_old: !header.marks_segments, reads_index_entries: !header.reads_index_pages, ..Self::of(header) }
    }

    /// Sets the recorded disk errors to inject while the next input is replayed. Each is (index of the disk call that
    /// fails, error).
    pub(super) fn plan(&mut self, errors: Vec<(u32, DiskError)>) {
        self.planned = RefCell::new(errors.into());
    }

    /// Supplies the recorded file modification times for the next input to be replayed. When the state machine asks for
    /// a modification time, it gets the next of these values instead of the disk's own.
    pub(super) fn plan_times(&mut self, times: Vec<Option<i64>>) {
        self.is_replay = true;
        self.times.take();
        self.planned_times = RefCell::new(times.into());
    }

    /// Removes and returns the file modification times that the state machine read while handling the last input, in
    /// order.
    pub(super) fn take_times(&mut self) -> Vec<Option<i64>> {
        self.times.take()
    }

    /// Finishes recording one input, by adding its `outputs` to the running hash of outputs and disk changes. Returns
    /// the input's disk errors, each with the index of the failed disk call, and the hash so far.
    pub(super) fn end_step(&mut self, disk: &mut dyn Disk, outputs: &[Output]) -> (Vec<(u32, DiskError)>, u64) {
        for output in outputs {
            self.fold_output(disk, output);
        }
        self.fold.word(self.calls.take().into());
        self.planned.borrow_mut().clear();
        (self.errors.take(), self.fold.finish())
    }

    fn words(&mut self, words: &[u64]) {
        words.iter().for_each(|&word| self.fold.word(word));
    }

    fn call<T>(&self, run: impl FnOnce() -> DiskResult<T>) -> DiskResult<T> {
        let number = self.calls.get();
        self.calls.set(number.wrapping_add(1));
        let mut planned = self.planned.borrow_mut();
        let fails_now = planned.front().is_some_and(|(call, _)| *call == number);
        let result = match fails_now.then(|| planned.pop_front()).flatten() {
            Some((_, error)) => Err(error),
            None => run(),
        };
        if let Err(error) = &result {
            self.errors.borrow_mut().push((number, error.clone()));
        }
        result
    }

    fn file(&self, file: FileId) -> u64 {
        self.files.get(&file).copied().unwrap_or(u64::MAX)
    }

    fn fold_output(&mut self, disk: &mut dyn Disk, output: &Output) {
        self.outputs += u64::from(!matches!(output, Output::Trace { .. }));
        match output {
            Output::Open { conn, to } => {
                self.words(&[1, conn.0, to.port.into()]);
                self.fold.bytes(to.host.as_bytes());
            }
            Output::Close { conn } => self.words(&[2, conn.0]),
            Output::Send { conn, parts, cause: _ } => {
                self.words(&[3, conn.0, parts.len() as u64]);
                for part in parts {
                    match part {
                        Part::Bytes(bytes) => self.fold.bytes(bytes),
                        // The file was truncated meanwhile, so no driver sends this slice.
                        Part::File(slice) if disk.generation(slice.file) != slice.generation => self.words(&[4]),
                        Part::File(slice) => {
                            let read = self.call(|| disk.read_at(slice.file, slice.position, slice.len as usize));
                            self.fold.bytes(&read.unwrap_or_default());
                        }
                    }
                }
            }
            Output::Mute { conn } => self.words(&[5, conn.0]),
            Output::Unmute { conn } => self.words(&[6, conn.0]),
            Output::Sync { token, target: SyncTarget::File(file) } => {
                let file = self.file(*file);
                self.words(&[7, token.0, file]);
            }
            Output::Sync { token, target: SyncTarget::Path(path) } => {
                self.words(&[8, token.0]);
                self.fold.bytes(path.as_bytes());
            }
            Output::Job { token, job } => self.words(&[9, token.0, job.size() as u64]),
            Output::Identified { conn, peer } => self.words(&[10, conn.0, peer.0 as u64]),
            Output::Exit => self.words(&[11]),
            Output::Listen => self.words(&[12]),
            Output::Authenticated { conn } => self.words(&[13, conn.0]),
            // The content of a segment is too large to read here, and was hashed when it was appended.
            Output::Remote { token, request } => {
                self.words(&[14, token.0]);
                self.words(&request.summary());
                self.fold.bytes(request.key().as_bytes());
            }
            Output::Load { token, slices } => {
                self.words(&[15, token.0]);
                for slice in slices {
                    self.words(&[self.file(slice.file), slice.position, slice.len.into()]);
                }
            }
            Output::Trace { .. } => {}
        }
    }
}

/// A disk wrapper for recording a run and replaying it. It forwards each call to `disk`, and `watch` hashes the
/// changes. During recording, `watch` also saves disk errors; during replay, it injects the saved errors.
pub(super) struct WatchedDisk<'a> {
    pub(super) disk: &'a mut dyn Disk,
    pub(super) watch: &'a mut Watch,
}

impl WatchedDisk<'_> {
    /// Runs a disk call that modifies files. On success, adds the operation's `kind` and its paths, `names`, to the
    /// hash that checks a replay against its recording.
    fn change<T>(
        &mut self,
        kind: u64,
        names: &[&str],
        run: impl FnOnce(&mut dyn Disk) -> DiskResult<T>,
    ) -> DiskResult<T> {
        let Self { disk, watch } = self;
        let result = watch.call(|| run(*disk))?;
        watch.words(&[kind]);
        names.iter().for_each(|name| watch.fold.bytes(name.as_bytes()));
        Ok(result)
    }
}

impl Disk for WatchedDisk<'_> {
    fn open(&mut self, path: &str) -> DiskResult<FileId> {
        let file = self.change(20, &[path], |disk| disk.open(path))?;
        self.watch.files.insert(file, self.watch.opened);
        self.watch.opened += 1;
        Ok(file)
    }

    fn close(&mut self, file: FileId) {
        let number = self.watch.files.remove(&file).unwrap_or(u64::MAX);
        self.watch.words(&[21, number]);
        self.disk.close(file);
    }

    fn len(&self, file: FileId) -> DiskResult<u64> {
        self.watch.call(|| self.disk.len(file))
    }

    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64> {
        let position = self.change(22, &[], |disk| disk.append(file, parts))?;
        let number = self.watch.file(file);
        self.watch.words(&[number, position]);
        parts.iter().for_each(|part| self.watch.fold.bytes(part));
        Ok(position)
    }

    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.watch.call(|| self.disk.read_at(file, position, len))
    }

    // A miss is recorded like any other error.
    fn read_cached(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.watch.call(|| self.disk.read_cached(file, position, len))
    }

    fn reads_index_pages(&self) -> bool {
        !self.watch.reads_index_entries
    }

    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        self.change(23, &[], |disk| disk.truncate(file, len))?;
        let number = self.watch.file(file);
        self.watch.words(&[number, len]);
        Ok(())
    }

    fn preallocate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        self.watch.call(|| self.disk.preallocate(file, len))
    }

    fn generation(&self, file: FileId) -> u32 {
        self.disk.generation(file)
    }

    // Modification times come from the file system's clock, so they are recorded like inputs. Reading and setting them
    // is neither counted nor hashed, so that recordings from versions that did not read times keep their hashes.
    fn modified_ms(&self, file: FileId) -> Option<i64> {
        let planned = self.watch.planned_times.borrow_mut().pop_front();
        let time = planned.unwrap_or_else(|| self.disk.modified_ms(file));
        self.watch.times.borrow_mut().push(time);
        time
    }

    fn volume_bytes(&self) -> Option<(u64, u64)> {
        self.volume_bytes_at("")
    }

    // The size of the volume is recorded among the times. A recording that lacks it replays with an unknown size.
    fn volume_bytes_at(&self, path: &str) -> Option<(u64, u64)> {
        let sizes = if self.watch.is_replay {
            [(); 2].map(|()| self.watch.planned_times.borrow_mut().pop_front().flatten())
        } else {
            let (total, usable) = self.disk.volume_bytes_at(path).unzip();
            [total, usable].map(|bytes| bytes.map(u64::cast_signed))
        };
        self.watch.times.borrow_mut().extend(sizes);
        Some((sizes[0]?.cast_unsigned(), sizes[1]?.cast_unsigned()))
    }

    fn set_modified_ms(&mut self, file: FileId, ms: i64) {
        self.disk.set_modified_ms(file, ms);
    }

    fn replays_old_recording(&self) -> bool {
        self.watch.is_old
    }

    fn has_safeguards(&self) -> bool {
        self.watch.has_safeguards
    }

    fn repairs_logs(&self) -> bool {
        self.watch.has_safeguards && self.watch.repairs_logs
    }

    // The answer depends on the machine, so it is recorded among the times.
    fn may_have_lost_writes(&self, file: FileId) -> bool {
        if !self.repairs_logs() {
            return true;
        }
        let planned = self.watch.planned_times.borrow_mut().pop_front();
        let answer = planned.map_or_else(|| self.disk.may_have_lost_writes(file), |value| value != Some(0));
        self.watch.times.borrow_mut().push(Some(answer.into()));
        answer
    }

    fn read(&self, path: &str) -> DiskResult<Bytes> {
        self.watch.call(|| self.disk.read(path))
    }

    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
        self.replace_with(path, bytes, if durable { Durability::Blocking } else { Durability::None })
    }

    // The thread that syncs a file matters only in a crash, which ends a recording, so it is not hashed.
    fn replace_with(&mut self, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
        self.change(24, &[path], |disk| disk.replace_with(path, bytes, durability))?;
        self.watch.words(&[(durability != Durability::None).into()]);
        self.watch.fold.bytes(bytes);
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()> {
        self.change(25, &[from, to], |disk| disk.rename(from, to))
    }

    fn remove(&mut self, path: &str) -> DiskResult<()> {
        self.change(26, &[path], |disk| disk.remove(path))
    }

    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        self.watch.call(|| self.disk.list(dir))
    }
}
