//! Implements core's [`Disk`] with real files. Writes go to the operating system's page cache, and syncs run on another
//! thread through a handle.

mod background;
mod leases;
mod mounts;
pub(crate) mod page_cache;
mod removals;
mod replacements;
mod reserve;
mod slices;
mod sync;

use std::{
    cell::{Cell, RefCell},
    fs::{self, File, OpenOptions},
    io::{self, ErrorKind, IoSlice},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use bytes::Bytes;
use lab_common::sorted::SortedMap;
use lab_storage::disk::{Disk, DiskError, DiskResult, Durability, FileId, mount_of};

use background::Workers;
pub use leases::Lease;
use leases::Leases;
use replacements::Replacements;

/// The upper limit on the file descriptors that one disk keeps open, however high the process's own limit is. Each
/// descriptor costs kernel memory, and reopening a file is cheap.
const MAX_OPEN_FILES: usize = 4000;
/// The lower limit on the number of file descriptors that one disk may keep open. With fewer, files would be reopened
/// constantly.
const MIN_OPEN_FILES: usize = 16;

/// The implementation of `Disk` that stores real files under one root directory. All paths are relative to that
/// directory.
#[derive(Debug)]
pub struct FileDisk {
    root: PathBuf,
    /// The further log directories, each with the path prefix under which it is mounted.
    mounts: Vec<(String, PathBuf)>,
    /// The index into `files` for each file ID, or `None` once that ID has been closed. IDs are never reused.
    handles: Vec<Option<usize>>,
    files: Vec<OpenFile>,
    /// The indexes of the entries in `files` that belong to closed files and can be reused.
    free: Vec<usize>,
    /// The index into `files` for each path. The map is sorted, so that a range scan finds the files under a directory.
    by_path: SortedMap<String, usize>,
    /// The open files that may be closed to free a descriptor, as a map from `last_used` to the index in `files`.
    /// Deleted files are left out, because they could not be reopened.
    idle: RefCell<SortedMap<u64, usize>>,
    /// The capacity of the LRU cache of file descriptors. When it is exceeded, the least recently used file is closed,
    /// and later reopened on demand.
    open_files: Cell<usize>,
    clock: Cell<u64>,
    leases: RefCell<Leases>,
    replacements: Replacements,
    workers: Option<Workers>,
}

#[derive(Debug)]
struct OpenFile {
    path: String,
    /// Whether this file has been deleted or replaced, so that `path` no longer refers to it. Such a file must not be
    /// reopened by name.
    unlinked: bool,
    file: RefCell<Option<Arc<File>>>,
    /// The value of the disk's access counter when this file was last used. It orders the files in `FileDisk::idle`,
    /// the LRU cache of descriptors.
    last_used: Cell<u64>,
    /// The file's length, cached so that an append needs no system call besides the write.
    len: u64,
    generation: u32,
    users: u32,
}

impl FileDisk {
    /// Creates a `FileDisk` that keeps its files in the directory `root`. Creates that directory if necessary.
    pub fn new(root: impl Into<PathBuf>) -> DiskResult<Self> {
        let root = root.into();
        fs::create_dir_all(&root).map_err(disk_error)?;
        Ok(Self::with_mounts(root, Vec::new()))
    }

    fn with_mounts(root: PathBuf, mounts: Vec<(String, PathBuf)>) -> Self {
        Self {
            root,
            mounts,
            handles: Vec::new(),
            files: Vec::new(),
            free: Vec::new(),
            by_path: SortedMap::new(),
            idle: RefCell::default(),
            open_files: Cell::new(open_files()),
            clock: Cell::new(0),
            leases: RefCell::default(),
            replacements: Replacements::default(),
            workers: None,
        }
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    fn number(&self, id: FileId) -> DiskResult<usize> {
        let number = self.handles.get(id.0 as usize).copied().flatten();
        number.ok_or_else(|| DiskError::NotFound(format!("file {}", id.0)))
    }

    fn file(&self, id: FileId) -> DiskResult<&OpenFile> {
        Ok(&self.files[self.number(id)?])
    }

    /// Returns the state and the operating system handle of the file with this `id`. Reopens the file if the LRU cache
    /// of descriptors had closed it.
    fn opened(&self, id: FileId) -> DiskResult<(&OpenFile, Arc<File>)> {
        let number = self.number(id)?;
        let open = &self.files[number];
        if let Some(file) = &*open.file.borrow() {
            if !open.unlinked {
                self.mark_used(number, open);
            }
            return Ok((open, file.clone()));
        }
        if open.unlinked {
            return Err(DiskError::NotFound(open.path.clone()));
        }
        let path = self.path(&open.path)?;
        let file = Arc::new(self.with_descriptor_retry(|| open_or_create(&path)).map_err(disk_error)?);
        *open.file.borrow_mut() = Some(file.clone());
        self.mark_used(number, open);
        self.close_idle();
        Ok((open, file))
    }

    /// Marks the file `open` as the most recently used in the cache of file descriptors. `number` is its index in
    /// `files`.
    fn mark_used(&self, number: usize, open: &OpenFile) {
        self.clock.set(self.clock.get() + 1);
        let mut idle = self.idle.borrow_mut();
        idle.remove(&open.last_used.get());
        open.last_used.set(self.clock.get());
        idle.insert(self.clock.get(), number);
    }

    fn close_idle(&self) {
        let mut idle = self.idle.borrow_mut();
        while idle.len() > self.open_files.get() {
            let (_, oldest) = idle.pop_first().expect("the list is over capacity");
            if let Some(file) = self.files[oldest].file.take() {
                self.release(file, false);
            }
        }
    }

    /// Calls `open`, and retries if the process is out of file descriptors, which sockets also use. Before each retry,
    /// permanently halves the number of files that this disk keeps open.
    fn with_descriptor_retry<T>(&self, open: impl Fn() -> io::Result<T>) -> io::Result<T> {
        loop {
            let opened = self.with_freed_resources(&open);
            let lacks_descriptors = opened.as_ref().is_err_and(lacks_descriptors);
            let kept = self.idle.borrow().len();
            if !lacks_descriptors || kept == 0 {
                return opened;
            }
            self.open_files.set((kept / 2).max(MIN_OPEN_FILES).min(kept - 1));
            self.close_idle();
        }
    }

    /// Returns the file system path for `path`, which is relative to the disk's root directory. Fails if `path` has an
    /// empty, `.` or `..` component.
    fn path(&self, path: &str) -> DiskResult<PathBuf> {
        let plain = path.split('/').all(|part| !part.is_empty() && part != "." && part != "..");
        if plain {
            Ok(self.locate(path))
        } else {
            Err(DiskError::Broken(format!("{path:?} is not a valid path on the disk")))
        }
    }

    /// Removes the open files at or under `path` from `by_path`, the lookup table from path to open file. Returns each
    /// removed file's path and its index in `files`.
    fn take_below(&mut self, path: &str) -> Vec<(String, usize)> {
        let mut taken: Vec<(String, usize)> = self.by_path.remove_entry(path).into_iter().collect();
        // The range of paths that start with `path/`: `0` is the character after `/`.
        let (from, to) = (format!("{path}/"), format!("{path}0"));
        let below: Vec<String> = self.by_path.range(from..to).map(|(name, _)| name.clone()).collect();
        taken.extend(below.into_iter().filter_map(|name| self.by_path.remove_entry(&name)));
        taken
    }

    /// Marks the open files at or under `path` as deleted, so that they are never reopened by name. Their current
    /// descriptors stay open. Removes nothing from the file system.
    fn unlink(&mut self, path: &str) {
        for (_, number) in self.take_below(path) {
            let open = &mut self.files[number];
            open.unlinked = true;
            self.idle.borrow_mut().remove(&open.last_used.get());
        }
    }
}

impl Disk for FileDisk {
    fn open(&mut self, path: &str) -> DiskResult<FileId> {
        let id = FileId(u32::try_from(self.handles.len()).expect("fewer than four billion opens"));
        if let Some(&number) = self.by_path.get(path) {
            self.files[number].users += 1;
            self.handles.push(Some(number));
            return Ok(id);
        }
        let full = self.path(path)?;
        self.replacements.finish(&full).map_err(disk_error)?;
        let file = match self.with_descriptor_retry(|| open_or_create(&full)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let dir = full.parent().unwrap_or(&self.root);
                self.with_freed_resources(|| fs::create_dir_all(dir)).map_err(disk_error)?;
                self.with_descriptor_retry(|| open_or_create(&full))
            }
            file => file,
        }
        .map_err(disk_error)?;
        let len = file.metadata().map_err(disk_error)?.len();
        let open = OpenFile {
            path: path.into(),
            unlinked: false,
            file: RefCell::new(Some(Arc::new(file))),
            last_used: Cell::new(0),
            len,
            generation: 0,
            users: 1,
        };
        let number = match self.free.pop() {
            Some(number) => {
                self.files[number] = open;
                number
            }
            None => {
                self.files.push(open);
                self.files.len() - 1
            }
        };
        self.mark_used(number, &self.files[number]);
        self.close_idle();
        self.by_path.insert(path.into(), number);
        self.handles.push(Some(number));
        Ok(id)
    }

    fn close(&mut self, file: FileId) {
        let Ok(number) = self.number(file) else { return };
        self.keep_for_lease(file);
        self.handles[file.0 as usize] = None;
        let open = &mut self.files[number];
        open.users -= 1;
        if open.users == 0 {
            let open = &self.files[number];
            if let Some(file) = open.file.take() {
                self.idle.get_mut().remove(&open.last_used.get());
                self.release(file, open.unlinked);
            }
            if !open.unlinked {
                self.by_path.remove(&open.path);
            }
            // A reopened file gets a new ID, so old slices cannot match it although its generation restarts at 0.
            self.free.push(number);
        }
    }

    fn len(&self, file: FileId) -> DiskResult<u64> {
        Ok(self.file(file)?.len)
    }

    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64> {
        let number = self.number(file)?;
        let (open, handle) = self.opened(file)?;
        let position = open.len;
        match self.with_freed_resources(|| write_all(&handle, position, parts)) {
            Ok(written) => {
                self.files[number].len += written;
                reserve::after_append(&handle, position..position + written);
                Ok(position)
            }
            Err(error) => {
                // Roll back a partial write, or the next append would make it part of the log.
                handle.set_len(position).map_err(disk_error)?;
                Err(disk_error(error))
            }
        }
    }

    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.read_with(File::read_at, file, position, len)
    }

    fn read_cached(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.read_with(page_cache::read, file, position, len)
    }

    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        let number = self.number(file)?;
        let (open, handle) = self.opened(file)?;
        let shorter = len.min(open.len);
        handle.set_len(shorter).map_err(disk_error)?;
        self.files[number].len = shorter;
        self.files[number].generation += 1;
        self.leases.get_mut().revoke_closed();
        Ok(())
    }

    fn preallocate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        let (open, handle) = self.opened(file)?;
        handle.set_len(len.max(open.len)).map_err(disk_error)
    }

    fn generation(&self, file: FileId) -> u32 {
        self.file(file).map_or(u32::MAX, |file| file.generation)
    }

    fn volume_bytes(&self) -> Option<(u64, u64)> {
        self.volume_bytes_at("")
    }

    fn volume_bytes_at(&self, path: &str) -> Option<(u64, u64)> {
        let volume = rustix::fs::statvfs(self.locate(mount_of(path))).ok()?;
        Some((volume.f_blocks.saturating_mul(volume.f_frsize), volume.f_bavail.saturating_mul(volume.f_frsize)))
    }

    fn modified_ms(&self, file: FileId) -> Option<i64> {
        let modified = self.opened(file).ok()?.1.metadata().ok()?.modified().ok()?;
        i64::try_from(modified.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis()).ok()
    }

    fn set_modified_ms(&mut self, file: FileId, ms: i64) {
        let time = u64::try_from(ms).ok().and_then(|ms| UNIX_EPOCH.checked_add(Duration::from_millis(ms)));
        if let (Ok((_, handle)), Some(time)) = (self.opened(file), time) {
            // On failure the file looks newer than it is, which only delays retention.
            let _ = handle.set_modified(time);
        }
    }

    #[cfg(target_os = "linux")]
    fn may_have_lost_writes(&self, file: FileId) -> bool {
        use rustix::time::{ClockId, clock_gettime};

        let booted_s = clock_gettime(ClockId::Realtime).tv_sec - clock_gettime(ClockId::Boottime).tv_sec;
        self.modified_ms(file).is_none_or(|modified_ms| modified_ms / 1000 <= booted_s)
    }

    fn has_safeguards(&self) -> bool {
        true
    }

    fn read(&self, path: &str) -> DiskResult<Bytes> {
        let full = self.path(path)?;
        if let Some(replacement) = self.replacements.lock().get(&full) {
            return Ok(replacement.content.clone());
        }

        match self.with_descriptor_retry(|| fs::read(&full)) {
            Ok(bytes) => Ok(bytes.into()),
            Err(error) if error.kind() == ErrorKind::NotFound => Err(DiskError::NotFound(path.into())),
            Err(error) => Err(disk_error(error)),
        }
    }

    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
        self.replace_with(path, bytes, if durable { Durability::Blocking } else { Durability::None })
    }

    fn replace_with(&mut self, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
        self.path(path)?;
        self.write(path, bytes, durability).map_err(disk_error)?;
        self.unlink(path);
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()> {
        let (full_from, full_to) = (self.path(from)?, self.path(to)?);
        let renamed = match self.move_over(&full_from, &full_to) {
            // Either the source or the target directory is missing.
            Err(error) if error.kind() == ErrorKind::NotFound && to.contains('/') => {
                fs::create_dir_all(full_to.parent().unwrap_or(&self.root)).map_err(disk_error)?;
                self.move_over(&full_from, &full_to)
            }
            renamed => renamed,
        };
        match renamed {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::NotFound => return Err(DiskError::NotFound(from.into())),
            Err(error) => return Err(disk_error(error)),
        }
        self.unlink(to);
        for (path, number) in self.take_below(from) {
            let path = format!("{to}{}", &path[from.len()..]);
            self.files[number].path = path.clone();
            self.by_path.insert(path, number);
        }
        Ok(())
    }

    fn remove(&mut self, path: &str) -> DiskResult<()> {
        self.path(path)?;
        self.discard(path).map_err(disk_error)?;
        self.unlink(path);
        Ok(())
    }

    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        let full = if dir == mount_of(dir) { self.locate(dir) } else { self.path(dir)? };
        // A rename by a worker could hide a file from the listing.
        let unfinished = self.replacements.lock();
        let entries = match fs::read_dir(&full) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(disk_error(error)),
        };
        let mut names = Vec::new();
        for entry in entries {
            let entry = entry.map_err(disk_error)?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if !removals::is_removed(&name) && holds_a_file(&entry).map_err(disk_error)? {
                names.push(name);
            }
        }

        unfinished.complete_listing(&full, &mut names);
        names.sort();
        Ok(names)
    }
}

/// Whether `entry` is a file, or a directory that contains a file at any depth.
fn holds_a_file(entry: &fs::DirEntry) -> io::Result<bool> {
    if !entry.file_type()?.is_dir() {
        return Ok(true);
    }
    let inner = match fs::read_dir(entry.path()) {
        // The other state machine of a combined node has just removed the directory.
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        // The `lost+found` of a volume belongs to root.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return Ok(true),
        inner => inner?,
    };
    for inner in inner {
        if holds_a_file(&inner?)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Opens a file for reading and positional writes, creating it if necessary.
fn open_or_create(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)
}

/// Writes all parts at `position`, in a single system call if possible. Returns their total length.
fn write_all(file: &File, position: u64, parts: &[&[u8]]) -> io::Result<u64> {
    let mut slices: Vec<IoSlice<'_>> = parts.iter().map(|part| IoSlice::new(part)).collect();
    let mut rest = &mut slices[..];
    IoSlice::advance_slices(&mut rest, 0);
    let mut written = 0;
    while !rest.is_empty() {
        match rustix::io::pwritev(file, rest, position + written).map_err(io::Error::from) {
            Ok(0) => return Err(ErrorKind::WriteZero.into()),
            Ok(n) => {
                written += n as u64;
                IoSlice::advance_slices(&mut rest, n);
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(written)
}

/// Whether `error` means that the process or the system has reached its limit of open files.
fn lacks_descriptors(error: &io::Error) -> bool {
    let codes = [rustix::io::Errno::MFILE, rustix::io::Errno::NFILE].map(|errno| errno.raw_os_error());
    error.raw_os_error().is_some_and(|code| codes.contains(&code))
}

/// Returns the number of file descriptors that a disk may keep open. It is half the process limit, clamped between
/// `MIN_OPEN_FILES` and `MAX_OPEN_FILES`. The other half is left for sockets and the disk threads.
fn open_files() -> usize {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    let half = limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX) / 2);
    half.clamp(MIN_OPEN_FILES, MAX_OPEN_FILES)
}

fn disk_error(error: io::Error) -> DiskError {
    match error.kind() {
        _ if lacks_descriptors(&error) => DiskError::TooManyOpenFiles,
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge | ErrorKind::WriteZero => {
            DiskError::Full
        }
        ErrorKind::NotFound => DiskError::NotFound(error.to_string()),
        _ => DiskError::Broken(error.to_string()),
    }
}

#[cfg(test)]
mod background_tests;
#[cfg(test)]
mod tests;
