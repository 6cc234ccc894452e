//! Frees the space of removed files on a thread, because that takes time in proportion to their size. Kafka also
//! renames first and deletes later (`LogManager.asyncDelete`).
//!
//! The rename takes the place of the removal in the file system's journal, so a crash sees the same order of changes.
//! What it leaves behind is hidden from the state machine, and deleted at the next start.

use std::{
    cell::RefCell,
    fs::{self, File},
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::{
        Arc,
        mpsc::{self, Receiver, RecvTimeoutError, Sender, TryRecvError},
    },
    thread,
    time::Duration,
};

use tracing::warn;

use crate::base::random::random_u64;

/// The start and the end of the name of a removed file or directory, around 32 hex digits. It has the form of a deleted
/// partition's name, because Kafka does not start with any other unknown directory (`LogManager.loadLog`).
const PREFIX: &str = "__removed-0.";
pub(super) const SUFFIX: &str = "-delete";

/// How often the thread checks whether it has become the last user of a file.
const CLOSE_INTERVAL: Duration = Duration::from_millis(20);
/// The longest time for which [`Removals::wait`] blocks.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// The queue of the thread that deletes and closes files.
#[derive(Debug)]
pub(super) struct Removals {
    tasks: Sender<Task>,
    /// The notification for which [`Self::wait`] has stopped waiting.
    overdue: RefCell<Option<Receiver<()>>>,
}

#[derive(Debug)]
pub(super) enum Task {
    Delete(PathBuf),
    Close(Arc<File>),
    Notify(Sender<()>),
}

impl Removals {
    /// Starts the thread, which first deletes what an earlier process has left in `log_dirs`.
    pub(super) fn start(log_dirs: Vec<PathBuf>) -> Self {
        let (sender, tasks) = mpsc::channel();
        let body = move || {
            log_dirs.iter().for_each(|dir| delete_leftovers(dir));
            run(&tasks);
        };
        thread::Builder::new().name("disk-removals".into()).spawn(body).expect("a thread can be spawned");
        Self::new(sender)
    }

    pub(super) fn new(tasks: Sender<Task>) -> Self {
        Self { tasks, overdue: RefCell::default() }
    }

    /// Frees the name `path`, which is somewhere in `log_dir`, and leaves the deletion to the thread.
    pub(super) fn remove(&self, path: &Path, log_dir: &Path) -> io::Result<()> {
        let removed = log_dir.join(format!("{PREFIX}{:032x}{SUFFIX}", random_u64()));
        let renamed = fs::rename(path, &removed);
        if renamed.is_err() {
            // A full disk may have no space for the new name, and a symbolic link may lead to another volume.
            return delete(path);
        }

        self.send(Task::Delete(removed));
        Ok(())
    }

    /// Closes `file` after all its other users have. The last close of a deleted file is what frees its space.
    pub(super) fn close(&self, file: Arc<File>) {
        self.send(Task::Close(file));
    }

    /// Blocks until the thread has performed its queue, or for [`MAX_WAIT`]. One slow removal causes only one such wait,
    /// because several would add up to a broker's session timeout.
    pub(super) fn wait(&self) {
        let mut overdue = self.overdue.borrow_mut();
        if overdue.as_ref().is_some_and(|done| done.try_recv() == Err(TryRecvError::Empty)) {
            return;
        }

        let (sender, done) = mpsc::channel();
        self.send(Task::Notify(sender));
        *overdue = done.recv_timeout(MAX_WAIT).is_err().then_some(done);
    }

    pub(super) fn send(&self, task: Task) {
        self.tasks.send(task).expect("the thread runs until its queue is dropped");
    }
}

/// Whether `name`, an entry of a log directory, only waits for its deletion.
pub(super) fn is_removed(name: &str) -> bool {
    let id = name.strip_prefix(PREFIX).and_then(|rest| rest.strip_suffix(SUFFIX));
    id.is_some_and(|id| id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Deletes a file, or a directory recursively, on the calling thread. A missing path is not an error.
pub(super) fn delete(path: &Path) -> io::Result<()> {
    let deleted = match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    deleted.or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn run(tasks: &Receiver<Task>) {
    let mut shared: Vec<Arc<File>> = Vec::new();
    loop {
        let task = tasks.recv_timeout(if shared.is_empty() { Duration::MAX } else { CLOSE_INTERVAL });
        shared.retain(|file| Arc::strong_count(file) > 1);

        match task {
            Ok(Task::Delete(path)) => delete_or_log(&path),
            Ok(Task::Close(file)) => shared.extend(Arc::try_unwrap(file).err()),
            Ok(Task::Notify(done)) => _ = done.send(()),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
    }
}

fn delete_leftovers(log_dir: &Path) {
    // The state machine reports a directory that cannot be read.
    for entry in fs::read_dir(log_dir).into_iter().flatten().flatten() {
        if is_removed(&entry.file_name().to_string_lossy()) {
            delete_or_log(&entry.path());
        }
    }
}

fn delete_or_log(path: &Path) {
    if let Err(error) = super::sync::retry_for_descriptors(|| delete(path)) {
        warn!("cannot delete {}: {error}. The next start tries again", path.display());
    }
}
