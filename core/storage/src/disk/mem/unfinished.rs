//! The replacements that a real node's disk finishes on a worker ([`Durability`]). A crash loses those that are
//! unfinished, although it may keep later changes.

use bytes::Bytes;

use super::{MemDisk, is_under};
use crate::disk::{Disk, DiskResult, Durability};

/// The time that the worker needs. It is long, so that many injected crashes find an unfinished replacement.
const WORKER_MS: i64 = 5000;

#[derive(Clone, Debug)]
pub(super) struct Unfinished {
    pub path: String,
    pub content: Bytes,
    since_ms: Option<i64>,
}

impl MemDisk {
    /// Sets whether [`Disk::replace_with`] takes every liberty that it is given. Otherwise each durable replacement
    /// blocks.
    pub fn set_workers(&mut self, has_workers: bool) {
        self.has_workers = has_workers;
    }

    pub(super) fn begin_replacement(&mut self, path: &str, bytes: &[u8], durability: Durability) -> DiskResult<()> {
        self.check_broken(path)?;
        self.check_space(bytes.len() as u64)?;
        if durability == Durability::Ordered {
            self.replace(path, bytes, false)?;
        }

        self.cancel_under(path);
        let content = Bytes::copy_from_slice(bytes);
        self.unfinished.push(Unfinished { path: path.into(), content, since_ms: self.clock_ms });
        Ok(())
    }

    pub(super) fn cancel_under(&mut self, path: &str) {
        self.unfinished.retain(|it| !is_under(&it.path, path));
    }

    pub(super) fn finish_under(&mut self, path: &str) {
        self.finish(&|it| is_under(&it.path, path));
    }

    pub(super) fn finish_overdue(&mut self, now_ms: i64) {
        self.finish(&|it| it.since_ms <= Some(now_ms.saturating_sub(WORKER_MS)));
    }

    pub(super) fn finish(&mut self, is_due: &dyn Fn(&Unfinished) -> bool) {
        while let Some(at) = self.unfinished.iter().position(is_due).filter(|_| !self.read_only) {
            let Unfinished { path, content, .. } = self.unfinished.remove(at);
            self.store(&path, &content, true);
        }
    }
}
