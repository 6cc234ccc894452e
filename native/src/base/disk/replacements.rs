//! Completes durable replacements of small files on a thread: the fsync of the temporary file, and then its rename.
//!
//! Until then the new content is read from memory. One lock covers each rename together with the check that the
//! replacement is still due, so that older content never overwrites newer content or brings back a removed file. A
//! worker does not hold that lock during an fsync.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex, MutexGuard,
        mpsc::{self, Sender},
    },
    thread,
};

use bytes::Bytes;
use tracing::warn;

use super::sync::retry_for_descriptors;

/// The replacements that are not durable yet. A clone is another handle to the same ones.
#[derive(Clone, Debug, Default)]
pub(super) struct Replacements(Arc<Mutex<Unfinished>>);

/// The unfinished replacement of each file.
#[derive(Debug, Default)]
pub(super) struct Unfinished(BTreeMap<PathBuf, Replacement>);

#[derive(Debug)]
pub(super) struct Replacement {
    /// The latest content. It may change while earlier content is being synced.
    pub(super) content: Bytes,
    /// The content of the temporary file, or `None` if that must be written again.
    pub(super) staged: Option<Bytes>,
    /// Held from the fsync to the rename. Of two concurrent fsyncs, only one might see an error.
    turn: Arc<Mutex<()>>,
}

impl Replacements {
    /// Starts a thread that finishes the replacement of each path that it is sent.
    pub(super) fn start(&self) -> Sender<PathBuf> {
        let (sender, paths) = mpsc::channel::<PathBuf>();
        let replacements = self.clone();
        let body = move || {
            for path in paths {
                if let Err(error) = replacements.finish(&path) {
                    warn!("cannot make {} durable: {error}. Its next write or sync tries again", path.display());
                }
            }
        };
        thread::Builder::new().name("disk-writes".into()).spawn(body).expect("a thread can be spawned");
        sender
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Unfinished> {
        self.0.lock().expect("no holder panics")
    }

    /// Finishes the replacements at or under `path`.
    pub(super) fn finish_under(&self, path: &Path) -> io::Result<()> {
        let paths = self.lock().under(path);
        paths.iter().try_for_each(|path| self.finish(path))
    }

    /// Blocks until `path` has the content that it was last given before this call, or later content. After a failure
    /// the replacement stays unfinished, so that the next sync of `path` cannot succeed without it.
    pub(super) fn finish(&self, path: &Path) -> io::Result<()> {
        self.finish_with(path, File::sync_data)
    }

    pub(super) fn finish_with(&self, path: &Path, mut sync: impl FnMut(&File) -> io::Result<()>) -> io::Result<()> {
        let Some(turn) = self.lock().get(path).map(|it| Arc::clone(&it.turn)) else { return Ok(()) };
        let _turn = turn.lock().expect("no holder panics");
        loop {
            let stage = || self.lock().with_turn(path, &turn).map(|it| it.stage(path)).transpose();
            let Some(file) = retry_for_descriptors(stage)? else { return Ok(()) };
            let synced = sync(&file);

            let mut unfinished = self.lock();
            let Some(replacement) = unfinished.with_turn(path, &turn) else { return Ok(()) };
            // A second fsync would succeed without the pages that the first has failed to write, so a retry starts
            // with a new write.
            let Some(staged) = replacement.staged.take() else { continue };
            synced?;
            fs::rename(temporary(path), path)?;
            if staged == replacement.content {
                unfinished.0.remove(path);
            }
            return Ok(());
        }
    }
}

impl Unfinished {
    pub(super) fn get(&mut self, path: &Path) -> Option<&mut Replacement> {
        self.0.get_mut(path)
    }

    /// Adds a replacement of `path`. `is_staged` says that its temporary file already has the `content`.
    pub(super) fn insert(&mut self, path: PathBuf, content: Bytes, is_staged: bool) {
        let staged = is_staged.then(|| content.clone());
        self.0.insert(path, Replacement { content, staged, turn: Arc::default() });
    }

    /// Abandons the replacements at or under `path`.
    pub(super) fn cancel_under(&mut self, path: &Path) {
        for path in self.under(path) {
            self.0.remove(&path);
        }
    }

    pub(super) fn cancel_all(&mut self) {
        self.0.clear();
    }

    /// Changes the `names` in `dir` to what they will be once every replacement has finished.
    pub(super) fn complete_listing(&self, dir: &Path, names: &mut Vec<String>) {
        for path in self.under(dir).iter().filter(|path| path.parent() == Some(dir)) {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            names.retain(|other| other.strip_suffix(".tmp").unwrap_or(other) != name);
            names.push(name);
        }
    }

    fn under(&self, path: &Path) -> Vec<PathBuf> {
        let later = self.0.range(path.to_owned()..).map(|(other, _)| other);
        later.take_while(|other| other.starts_with(path)).cloned().collect()
    }

    /// Returns the replacement of `path`, unless the one that had `turn` was finished or cancelled.
    fn with_turn(&mut self, path: &Path, turn: &Arc<Mutex<()>>) -> Option<&mut Replacement> {
        self.get(path).filter(|it| Arc::ptr_eq(&it.turn, turn))
    }
}

impl Replacement {
    /// Returns the temporary file of `path`, with the latest content.
    fn stage(&mut self, path: &Path) -> io::Result<File> {
        let staged = self.staged.take();
        if staged.as_ref() != Some(&self.content) {
            fs::write(temporary(path), &self.content)?;
        }

        let file = File::open(temporary(path))?;
        self.staged = Some(self.content.clone());
        Ok(file)
    }
}

/// Returns the path at which the next content of `path` is written.
pub(super) fn temporary(path: &Path) -> PathBuf {
    path.with_added_extension("tmp")
}
