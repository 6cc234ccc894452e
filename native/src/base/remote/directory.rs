//! A directory as the object store. All brokers must see the same directory, for example on a network file system.

use std::{
    fs::{self, File},
    io::{self, ErrorKind, Write},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use lab_runtime::remote::{RemoteError, RemoteResult};

use super::{ObjectStore, Piece, Upload, transfer::Progress};

/// The subdirectory in which Kafka's `LocalTieredStorage` keeps its objects.
pub(crate) const LOCAL_ROOT: &str = "kafka-tiered-storage";
/// The length at which a file name is split into two levels. A topic's name and ID together can exceed the usual limit.
const MAX_NAME_BYTES: usize = 240;
const CHUNK_BYTES: u64 = 1 << 20;
/// The bytes between the syncs of an upload. A single sync of a whole segment could outlast the timeout.
const SYNC_BYTES: u64 = 64 << 20;

pub(super) struct Directory {
    root: PathBuf,
}

impl Directory {
    pub(super) fn open(root: PathBuf) -> Result<Self, String> {
        let created = fs::create_dir_all(&root).and_then(|()| root.canonicalize());
        let root = created.map_err(|error| format!("cannot use the directory {}: {error}", root.display()))?;
        // An ancestor that cannot be opened or synced was not created by this process.
        root.ancestors().for_each(|dir| drop(sync_directory(dir)));
        Ok(Self { root })
    }

    fn path(&self, key: &str) -> Result<PathBuf, RemoteError> {
        let mut path = self.root.clone();
        for name in key.split('/') {
            if ["", ".", ".."].contains(&name) {
                return Err(RemoteError::Failed(format!("{key:?} is not a valid key of an object")));
            }
            match name.split_at_checked(MAX_NAME_BYTES) {
                Some((head, tail)) if !tail.is_empty() => path.extend([head, &format!("+{tail}")]),
                _ => path.push(name),
            }
        }
        Ok(path)
    }

    /// Returns the directories that contain `path`, from its parent to just below the root.
    fn parents<'a>(&self, path: &'a Path) -> Vec<&'a Path> {
        path.ancestors().skip(1).take_while(|dir| *dir != self.root).collect()
    }

    /// Creates the file `path` and its directories, but never the root: a store that is not mounted must fail, instead
    /// of filling the local disk.
    fn create(&self, path: &Path) -> io::Result<File> {
        let attempt = || {
            for dir in self.parents(path).into_iter().rev() {
                fs::create_dir(dir).or_else(ignoring(ErrorKind::AlreadyExists))?;
            }
            File::create_new(path)
        };
        // A concurrent deletion removes a directory that has become empty.
        attempt().or_else(|error| if error.kind() == ErrorKind::NotFound { attempt() } else { Err(error) })
    }

    fn store(&self, path: &Path, upload: &Upload, progress: &Progress) -> io::Result<()> {
        let temporary = temporary(path);
        let written = self.create(&temporary).and_then(|file| write(&file, upload, progress));
        let stored = written.and_then(|()| fs::rename(&temporary, path));
        // This also removes the file of a killed broker, which would otherwise fail every later put of this key.
        stored.inspect_err(|_| drop(fs::remove_file(&temporary)))?;
        self.parents(path).into_iter().chain([self.root.as_path()]).try_for_each(sync_directory)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        // A broker that was killed during an upload has left the temporary file.
        for file in [&temporary(path), path] {
            fs::remove_file(file).or_else(ignoring(ErrorKind::NotFound))?;
        }
        let is_gone = |dir: &Path| fs::remove_dir(dir).or_else(ignoring(ErrorKind::NotFound)).is_ok();
        match self.parents(path).into_iter().find(|dir| !is_gone(dir)) {
            Some(remaining) => sync_directory(remaining).or_else(ignoring(ErrorKind::NotFound)),
            None => sync_directory(&self.root),
        }
    }

    fn failure(&self, verb: &str, path: &Path, error: &io::Error) -> RemoteError {
        RemoteError::Failed(match self.root.try_exists() {
            Ok(false) => format!("the directory of remote storage, {}, does not exist", self.root.display()),
            _ => format!("cannot {verb} {}: {error}", path.display()),
        })
    }
}

impl ObjectStore for Directory {
    fn put(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), RemoteError> {
        let path = self.path(key)?;
        self.store(&path, upload, progress).map_err(|error| self.failure("write", &path, &error))
    }

    fn get(&self, key: &str, position: u64, len: u32, _: &Progress) -> RemoteResult {
        let path = self.path(key)?;
        let read = File::open(&path).and_then(|file| {
            let mut bytes = vec![0; file.metadata()?.len().saturating_sub(position).min(len.into()) as usize];
            file.read_exact_at(&mut bytes, position).map(|()| bytes.into())
        });
        read.map_err(|error| match error.kind() {
            ErrorKind::NotFound if self.root.is_dir() => RemoteError::NotFound,
            _ => self.failure("read", &path, &error),
        })
    }

    fn delete(&self, key: &str) -> Result<(), RemoteError> {
        let path = self.path(key)?;
        self.remove(&path).map_err(|error| self.failure("delete", &path, &error))
    }
}

/// Writes `upload` to `file`, and syncs it.
fn write(mut file: &File, upload: &Upload, progress: &Progress) -> io::Result<()> {
    let (mut buffer, mut unsynced) = (Vec::new(), 0);
    for piece in &upload.0 {
        let mut done = 0;
        while done < piece.len() {
            progress.advance()?;
            let mut len = (piece.len() - done).min(CHUNK_BYTES) as usize;
            if let Some(copied) = copy_in_kernel(piece, done, len, file) {
                len = copied;
            } else {
                buffer.resize(len, 0);
                piece.read_exact_at(&mut buffer, done)?;
                file.write_all(&buffer)?;
            }
            (done, unsynced) = (done + len as u64, unsynced + len as u64);
            if unsynced >= SYNC_BYTES {
                file.sync_data()?;
                unsynced = 0;
            }
        }
    }
    file.sync_all()?;
    progress.advance()
}

/// Appends up to `len` bytes from `offset` in `piece` to `target`, and returns their number. Returns `None` if nothing
/// was copied, as between two kinds of file system.
#[cfg(target_os = "linux")]
fn copy_in_kernel(piece: &Piece, offset: u64, len: usize, target: &File) -> Option<usize> {
    let Piece::File { file, position, .. } = piece else { return None };
    rustix::fs::copy_file_range(file, Some(&mut (position + offset)), target, None, len).ok().filter(|len| *len > 0)
}

#[cfg(not(target_os = "linux"))]
fn copy_in_kernel(_: &Piece, _: u64, _: usize, _: &File) -> Option<usize> {
    None
}

/// Returns the path at which the object `path` is written until it is complete.
fn temporary(path: &Path) -> PathBuf {
    path.with_file_name(format!(".{}.tmp", path.file_name().unwrap_or_default().display()))
}

fn sync_directory(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

fn ignoring(kind: ErrorKind) -> impl Fn(io::Error) -> io::Result<()> {
    move |error| if error.kind() == kind { Ok(()) } else { Err(error) }
}
