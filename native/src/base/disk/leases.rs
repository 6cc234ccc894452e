//! Keeps a closed file readable for the responses that are still sending it. Kafka gets the same effect by deleting a
//! removed partition's files only after `log.segment.delete.delay.ms`.

use std::{
    fs::File,
    sync::{Arc, OnceLock, Weak},
};

use lab_common::sorted::SortedMap;
use lab_storage::disk::{FileId, FileSlice};

/// A claim on a file's content. It holds a descriptor only after the file has been closed.
#[derive(Clone, Debug, Default)]
pub struct Lease(Arc<OnceLock<Closed>>);

#[derive(Debug)]
struct Closed {
    file: Arc<File>,
    generation: u32,
}

/// The leases of a disk's files. Each ends when its last clone is dropped.
#[derive(Debug, Default)]
pub(super) struct Leases {
    open: SortedMap<FileId, Weak<OnceLock<Closed>>>,
    closed: SortedMap<FileId, Weak<OnceLock<Closed>>>,
}

impl Leases {
    /// Returns the lease of the open file `id`.
    pub(super) fn grant(&mut self, id: FileId) -> Lease {
        let current = self.open.entry(id).or_default();
        let lease = Lease(current.upgrade().unwrap_or_default());
        *current = Arc::downgrade(&lease.0);
        lease
    }

    /// Removes the lease of the open file `id`, and returns it if it is still held.
    pub(super) fn take(&mut self, id: FileId) -> Option<Lease> {
        self.open.remove(&id)?.upgrade().map(Lease)
    }

    /// Hands `file`, which is being closed, to its `lease`.
    pub(super) fn hand_over(&mut self, id: FileId, lease: &Lease, file: Arc<File>, generation: u32) {
        while self.closed.first_key_value().is_some_and(|(_, lease)| lease.strong_count() == 0) {
            self.closed.pop_first();
        }

        lease.0.get_or_init(|| Closed { file, generation });
        self.closed.insert(id, Arc::downgrade(&lease.0));
    }

    /// Returns the closed file of `slice`, if it is leased and was not truncated since the slice was created.
    pub(super) fn closed_file(&self, slice: &FileSlice) -> Option<Arc<File>> {
        let lease = self.closed.get(&slice.file)?.upgrade()?;
        lease.get().filter(|closed| closed.generation == slice.generation).map(|closed| Arc::clone(&closed.file))
    }

    /// Ends the leases of all closed files. Any of them may have been reopened under another ID and path, so a
    /// truncation could change its bytes unnoticed.
    pub(super) fn revoke_closed(&mut self) {
        self.closed.clear();
    }
}
