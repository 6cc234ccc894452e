//! An in-memory disk that loses data as a real one does.
//!
//! Writes are readable immediately and survive a process crash ([`MemDisk::process_crash`]). A power loss
//! ([`MemDisk::power_loss`]) may drop or partially apply anything unsynced: file tails, truncations and directory
//! changes, the last two in order. Cloning is cheap, because contents are copy-on-write.

mod content;
mod failed_sync;
mod faults;
mod mounts;
#[cfg(test)]
mod tests;
mod unfinished;

use std::{collections::BTreeMap, ops::Range};

use bytes::Bytes;
use lab_common::sorted::SortedMap;

use self::{content::Content, unfinished::Unfinished};
use super::{Disk, DiskError, DiskResult, Durability, FileId, SyncTarget, mount_of};

/// An in-memory `Disk` for simulation, which loses unsynced data on a simulated power loss as a real disk does. Cloning
/// is cheap, because file contents are copy-on-write.
#[derive(Clone, Debug, Default)]
pub struct MemDisk {
    files: SortedMap<u64, MemFile>,
    names: BTreeMap<String, u64>,
    /// Maps each path to its file id, as of the last synced directory change. These directory entries survive a power
    /// loss.
    synced_names: BTreeMap<String, u64>,
    /// Unsynced directory changes, in order. As on a journaling file system, a power loss keeps a prefix of them.
    journal: Vec<NameChange>,
    /// The number of directory changes that have left `journal` by becoming durable.
    synced_changes: usize,
    /// The changes that make up each unsynced rename of a directory, numbered like `synced_changes`. A power loss keeps
    /// all of one rename's changes or none.
    renames: Vec<Range<usize>>,
    /// The file truncations that a power loss may still undo. Undoing one also undoes all later file creations, which
    /// are listed in `journal`.
    cuts: Vec<Truncation>,
    handles: SortedMap<FileId, u64>,
    next_file: u64,
    next_handle: u32,
    generations: u32,
    used: u64,
    capacity: Option<u64>,
    full: bool,
    broken: BTreeMap<String, String>,
    /// A part of the path of the file whose next sync fails.
    failing_sync: Option<String>,
    /// The paths of the files whose sync has failed since the process started.
    failed_syncs: Vec<String>,
    /// The current time in Unix milliseconds, which each write stores as its file's modification time. `None` until
    /// `set_clock` is called.
    clock_ms: Option<i64>,
    /// Whether every change and every sync fails.
    read_only: bool,
    has_safeguards: bool,
    has_workers: bool,
    unfinished: Vec<Unfinished>,
    /// The latest value of `clock_ms` at which unsynced writes were lost.
    lost_writes_ms: Option<i64>,
    /// The other volumes, each with its path prefix. They store whole paths, and have no mounts of their own.
    mounts: Vec<(String, Self)>,
}

/// A change to a directory entry, as (path, id of the file that it now refers to). The id is `None` if the path was
/// removed.
type NameChange = (String, Option<u64>);

/// An unsynced truncation of a file to `len` bytes. It removed synced data, which a power loss may bring back.
#[derive(Clone, Debug)]
struct Truncation {
    file: u64,
    len: usize,
    /// How many of the unsynced directory changes in `MemDisk::journal` came before this truncation.
    after: usize,
}

/// The size that a disk without a capacity reports for its volume.
const NOMINAL_CAPACITY: u64 = 100 << 30;

/// The maximum number of unsynced directory changes. At this limit the oldest half becomes durable, as it soon would on
/// a real disk. Without a limit, deleted files would pile up in memory, because a power loss could restore them.
const JOURNAL_CAPACITY: usize = 128;

#[derive(Clone, Debug, Default)]
struct MemFile {
    content: Content,
    /// The file's content as of its last fsync. A power loss may revert the file to it.
    synced: Content,
    /// The number of leading bytes of `content` that are certain to survive a power loss. This is the length at the
    /// last fsync, or less if the file was truncated since.
    safe: usize,
    /// The bytes that a failed sync left in the page cache. No later sync writes them, even if `safe` passes them.
    unwritten: Option<Range<usize>>,
    generation: u32,
    modified_ms: Option<i64>,
    /// The number of current paths and open handles that refer to this file. At zero the file is dropped, unless a
    /// power loss could still bring one of its paths back.
    present: u32,
    durable: u32,
}

impl MemFile {
    fn set_synced(&mut self) {
        self.synced = self.content.clone();
        self.safe = self.synced.len();
    }
}

impl MemDisk {
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates a disk that holds `files`, each given as (path, contents). The files count as synced, so they survive a
    /// power loss.
    pub fn with_files(files: impl IntoIterator<Item = (String, Bytes)>) -> Self {
        let mut disk = Self::new();
        for (path, bytes) in files {
            let file = disk.new_file(&path);
            let new = disk.files.get_mut(&file).expect("just made");
            new.content.append(&bytes);
            new.set_synced();
        }
        disk.sync_names(usize::MAX);
        disk.recount();
        disk
    }

    /// Sets the disk's clock, in Unix milliseconds. Later writes store this time as their file's modification time. A
    /// file written before the first call has no modification time.
    pub fn set_clock(&mut self, wall_ms: i64) {
        self.clock_ms = Some(wall_ms);
        self.finish_overdue(wall_ms);
        self.mounted().for_each(|volume| volume.set_clock(wall_ms));
    }

    /// Sets the result of [`Disk::has_safeguards`].
    pub fn set_safeguards(&mut self, has_safeguards: bool) {
        self.has_safeguards = has_safeguards;
    }

    /// Returns the path and content of every file, sorted by path.
    pub fn image(&self) -> Vec<(String, Bytes)> {
        let mut image: Vec<(String, Bytes)> =
            self.contents().map(|(path, content)| (path.to_owned(), content.read(0, usize::MAX))).collect();
        image.sort();
        image
    }

    /// Saves memory by making files that have the same path on several of these disks, such as replicas of a segment,
    /// share their identical chunks. File contents do not change.
    pub fn share<'a>(disks: impl Iterator<Item = &'a mut Self>) {
        let mut longest: SortedMap<&str, Content> = SortedMap::new();
        for Self { names, files, .. } in disks {
            for (path, file) in names {
                let content = &mut files.get_mut(file).expect("a name leads to a file").content;
                let other = longest.entry(path).or_insert_with(|| content.clone());
                content.share(other);
                if content.len() > other.len() {
                    *other = content.clone();
                }
            }
        }
    }

    /// Performs an fsync of `target`, so that it survives a power loss. The simulator calls this to complete an
    /// `Output::Sync` request.
    pub fn sync(&mut self, target: &SyncTarget) -> DiskResult<()> {
        if let Some(result) = self.sync_mounted(target) {
            return result;
        }
        self.check_writable()?;
        match target {
            SyncTarget::File(id) => {
                let file = self.handle(*id)?;
                self.check_broken_file(file)?;
                self.check_sync(file)?;
                self.sync_file(file);
            }
            SyncTarget::Path(path) => {
                self.check_broken(path)?;
                self.finish(&|it| it.path == *path);
                let Some(&file) = self.names.get(path) else {
                    // The path was renamed or removed. Syncing the directory makes that durable.
                    self.sync_names(usize::MAX);
                    return Ok(());
                };
                self.check_sync(file)?;
                self.sync_file(file);
                self.sync_names(usize::MAX);
            }
        }
        Ok(())
    }

    /// Returns the total size in bytes of all files on this disk, including removed files that are still open.
    pub fn used(&self) -> u64 {
        self.volumes().map(|volume| volume.used).sum()
    }

    /// Returns the path and the length in bytes of every file, sorted by volume and path.
    pub fn files(&self) -> impl Iterator<Item = (&str, u64)> {
        self.contents().map(|(path, content)| (path, content.len() as u64))
    }

    /// Returns the generation of the file at `path`, and its durable bytes from `position` onwards. Returns `None` if
    /// the file does not exist. The generation changes on every truncation or power loss, so a caller can tell whether
    /// earlier reads are still valid.
    pub fn synced(&self, path: &str, position: usize) -> Option<(u32, Bytes)> {
        let volume = self.volume_at(path);
        let file = &volume.files[volume.names.get(path)?];
        Some((file.generation, file.content.read(position, file.durable_len().saturating_sub(position))))
    }

    fn handle(&self, id: FileId) -> DiskResult<u64> {
        self.handles.get(&id).copied().ok_or_else(|| DiskError::NotFound(format!("file {}", id.0)))
    }

    fn file(&self, id: FileId) -> DiskResult<&MemFile> {
        let file = self.handle(id)?;
        self.check_broken_file(file)?;
        Ok(&self.files[&file])
    }

    /// Returns the paths of the files that `path` covers: the file at that path if there is one, and all files in the
    /// directory at that path, at any depth.
    fn names_under(&self, path: &str) -> Vec<String> {
        let itself = self.names.get_key_value(path).into_iter();
        // `0` is the next character after `/`.
        let below = self.names.range(format!("{path}/")..format!("{path}0"));
        itself.chain(below).map(|(name, _)| name.clone()).collect()
    }

    fn new_file(&mut self, path: &str) -> u64 {
        self.next_file += 1;
        self.files.insert(self.next_file, MemFile { modified_ms: self.clock_ms, ..MemFile::default() });
        let file = self.next_file;
        self.link(path.into(), file);
        file
    }

    fn store(&mut self, path: &str, bytes: &[u8], is_synced: bool) {
        let file = self.new_file(path);
        let new = self.files.get_mut(&file).expect("just made");
        new.content.append(bytes);
        if is_synced {
            new.set_synced();
        }
        self.used += bytes.len() as u64;
    }

    fn sync_file(&mut self, file: u64) {
        self.cuts.retain(|cut| cut.file != file);
        self.files.get_mut(&file).expect("names and handles point at files").set_synced();
    }

    /// Makes the oldest `count` unsynced directory changes (creations, renames and removals) durable. Pass `usize::MAX`
    /// for all of them. Truncations that preceded any of these changes become durable too.
    fn sync_names(&mut self, count: usize) {
        let count = count.min(self.journal.len());
        self.synced_changes += count;
        self.renames.retain(|rename| rename.end > self.synced_changes);
        for cut in std::mem::take(&mut self.cuts) {
            if cut.after >= count {
                self.cuts.push(Truncation { after: cut.after - count, ..cut });
            } else if let Some(file) = self.files.get_mut(&cut.file) {
                file.synced.truncate(cut.len);
            }
        }
        let mut released = Vec::new();
        for (path, file) in self.journal.drain(..count) {
            let before = match file {
                Some(file) => self.synced_names.insert(path, file),
                None => self.synced_names.remove(&path),
            };
            if let Some(before) = before {
                released.push(before);
            }
        }
        for file in released {
            self.files.get_mut(&file).expect("counted").durable -= 1;
            self.drop_if_unreferenced(file);
        }
    }

    fn link(&mut self, path: String, file: u64) {
        self.files.get_mut(&file).expect("names point at files").present += 1;
        let before = self.names.insert(path.clone(), file);
        self.note_change((path, Some(file)));
        if let Some(before) = before {
            self.release(before);
        }
    }

    fn unlink(&mut self, path: String) {
        let before = self.names.remove(&path);
        self.note_change((path, None));
        if let Some(before) = before {
            self.release(before);
        }
    }

    /// Decrements the count of names and open handles that refer to `file`. At zero its space is freed, and the file is
    /// dropped unless a power loss could bring it back.
    fn release(&mut self, file: u64) {
        let held = self.files.get_mut(&file).expect("names and handles point at files");
        held.present -= 1;
        if held.present == 0 {
            self.used -= held.content.len() as u64;
        }
        self.drop_if_unreferenced(file);
    }

    fn drop_if_unreferenced(&mut self, file: u64) {
        let held = &self.files[&file];
        if held.present == 0 && held.durable == 0 {
            self.files.remove(&file);
        }
    }

    fn note_change(&mut self, change: NameChange) {
        if let Some(file) = change.1 {
            self.files.get_mut(&file).expect("names point at files").durable += 1;
        }
        self.journal.push(change);
        if self.journal.len() >= JOURNAL_CAPACITY {
            self.sync_names(JOURNAL_CAPACITY / 2);
        }
    }

    /// Recomputes each file's reference counts and the disk's used space, and drops the files that nothing refers to.
    /// Called after a change that affects every file, such as a crash or a power loss.
    fn recount(&mut self) {
        for file in self.files.values_mut() {
            file.present = 0;
            file.durable = 0;
        }
        for file in self.names.values().chain(self.handles.values()) {
            self.files.get_mut(file).expect("names and handles point at files").present += 1;
        }
        let journal = self.journal.iter().filter_map(|(_, file)| file.as_ref());
        for file in self.synced_names.values().chain(journal) {
            self.files.get_mut(file).expect("synced names point at files").durable += 1;
        }
        self.files.retain(|_, file| file.present > 0 || file.durable > 0);
        self.used = self.files.values().filter(|file| file.present > 0).map(|file| file.content.len() as u64).sum();
    }
}

/// Whether `path` is `dir` or is below it.
fn is_under(path: &str, dir: &str) -> bool {
    path.strip_prefix(dir).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

impl Disk for MemDisk {
    fn open(&mut self, path: &str) -> DiskResult<FileId> {
        let volume = self.volume_at_mut(path);
        volume.check_broken(path)?;
        volume.finish_under(path);
        let file = match volume.names.get(path) {
            Some(&file) => file,
            None => volume.check_writable().map(|()| volume.new_file(path))?,
        };
        volume.next_handle += 1;
        let id = FileId(volume.next_handle);
        volume.handles.insert(id, file);
        volume.files.get_mut(&file).expect("names point at files").present += 1;
        Ok(id)
    }

    fn close(&mut self, file: FileId) {
        let volume = self.volume_of_mut(file);
        if let Some(file) = volume.handles.remove(&file) {
            volume.release(file);
        }
    }

    fn len(&self, file: FileId) -> DiskResult<u64> {
        let volume = self.volume_of(file);
        Ok(volume.file(file)?.content.len() as u64)
    }

    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64> {
        let volume = self.volume_of_mut(file);
        let file = volume.handle(file)?;
        volume.check_broken_file(file)?;
        let more: usize = parts.iter().map(|part| part.len()).sum();
        volume.check_space(more as u64)?;
        volume.used += more as u64;
        let MemFile { content, modified_ms, .. } = volume.files.get_mut(&file).expect("handles point at files");
        *modified_ms = volume.clock_ms;
        let position = content.len() as u64;
        for part in parts {
            content.append(part);
        }
        Ok(position)
    }

    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        let volume = self.volume_of(file);
        Ok(volume.file(file)?.content.read(position as usize, len))
    }

    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        let volume = self.volume_of_mut(file);
        let file = volume.handle(file)?;
        volume.check_broken_file(file)?;
        volume.check_writable()?;
        if (len as usize) < volume.files[&file].safe {
            volume.cuts.push(Truncation { file, len: len as usize, after: volume.journal.len() });
        }
        volume.generations += 1;
        let generation = volume.generations;
        let file = volume.files.get_mut(&file).expect("handles point at files");
        let before = file.content.len();
        file.content.truncate(len as usize);
        file.safe = file.safe.min(len as usize);
        let kept = |bytes: Range<usize>| bytes.start..bytes.end.min(len as usize);
        file.unwritten = file.unwritten.take().map(kept).filter(|bytes| !bytes.is_empty());
        file.generation = generation;
        file.modified_ms = volume.clock_ms;
        volume.used -= (before - file.content.len()) as u64;
        Ok(())
    }

    fn generation(&self, file: FileId) -> u32 {
        let volume = self.volume_of(file);
        volume.handles.get(&file).map_or(u32::MAX, |file| volume.files[file].generation)
    }

    fn volume_bytes(&self) -> Option<(u64, u64)> {
        let total = self.capacity.unwrap_or(NOMINAL_CAPACITY);
        Some((total, if self.full { 0 } else { total.saturating_sub(self.used) }))
    }

    fn volume_bytes_at(&self, path: &str) -> Option<(u64, u64)> {
        self.volume_at(path).volume_bytes()
    }

    fn modified_ms(&self, file: FileId) -> Option<i64> {
        let volume = self.volume_of(file);
        volume.file(file).ok()?.modified_ms
    }

    fn set_modified_ms(&mut self, file: FileId, ms: i64) {
        let volume = self.volume_of_mut(file);
        if let Some(file) = volume.handles.get(&file).and_then(|file| volume.files.get_mut(file)) {
            file.modified_ms = Some(ms);
        }
    }

    fn may_have_lost_writes(&self, file: FileId) -> bool {
        self.modified_ms(file) <= self.volume_of(file).lost_writes_ms
    }

    fn has_safeguards(&self) -> bool {
        self.has_safeguards
    }

    fn read(&self, path: &str) -> DiskResult<Bytes> {
        let volume = self.volume_at(path);
        volume.check_broken(path)?;
        if let Some(unfinished) = volume.unfinished.iter().find(|it| it.path == path) {
            return Ok(unfinished.content.clone());
        }
        let file = volume.names.get(path).ok_or_else(|| DiskError::NotFound(path.into()))?;
        Ok(volume.files[file].content.read(0, usize::MAX))
    }

    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
        let volume = self.volume_at_mut(path);
        volume.check_broken(path)?;
        volume.check_space(bytes.len() as u64)?;
        if durable {
            volume.finish(&|_| true);
        }
        volume.cancel_under(path);
        volume.store(path, bytes, durable);
        Ok(())
    }

    fn replace_with(&mut self, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
        match durability {
            Durability::Ordered | Durability::Deferred if self.has_workers => {
                self.volume_at_mut(path).begin_replacement(path, bytes, durability)
            }
            _ => self.replace(path, bytes, durability != Durability::None),
        }
    }

    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()> {
        let volume = self.volume_at_mut(from);
        volume.check_broken(from)?;
        volume.check_broken(to)?;
        volume.check_writable()?;
        if mount_of(from) != mount_of(to) {
            return Err(DiskError::Broken(format!("{from} and {to} are on different volumes")));
        }
        volume.finish_under(from);
        volume.finish_under(to);
        let moved: Vec<String> = volume.names_under(from);
        if moved.is_empty() {
            return Err(DiskError::NotFound(from.into()));
        }
        let is_directory = !volume.names.contains_key(from);
        let first = volume.synced_changes + volume.journal.len();
        for path in moved {
            // Link the new name first, so that a crash never leaves the file with neither name.
            volume.link(format!("{to}{}", &path[from.len()..]), volume.names[&path]);
            volume.unlink(path);
        }
        if is_directory {
            volume.renames.push(first..volume.synced_changes + volume.journal.len());
        }
        Ok(())
    }

    fn remove(&mut self, path: &str) -> DiskResult<()> {
        let volume = self.volume_at_mut(path);
        volume.check_broken(path)?;
        let gone: Vec<String> = volume.names_under(path);
        if !gone.is_empty() {
            volume.check_writable()?;
        }
        volume.cancel_under(path);
        for path in gone {
            volume.unlink(path);
        }
        Ok(())
    }

    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        let volume = self.volume_at(dir);
        volume.check_broken(dir)?;
        let prefix = if dir == mount_of(dir) { dir.to_owned() } else { format!("{dir}/") };
        let below =
            volume.names.range(prefix.clone()..).map(|(path, _)| path).take_while(|path| path.starts_with(&prefix));
        let mut names: Vec<String> = Vec::new();
        let unfinished = volume.unfinished.iter().map(|it| &it.path).filter(|path| path.starts_with(&prefix));
        for path in below.chain(unfinished) {
            let name = path[prefix.len()..].split('/').next().expect("split gives at least one");
            if names.last().is_none_or(|last| last != name) {
                names.push(name.into());
            }
        }
        // Sort again: in path order, a directory's name is followed by a slash, which changes its position.
        names.sort();
        names.dedup();
        Ok(names)
    }
}
