//! Divides a runtime's blocking threads into pools, so that one kind of slow work cannot starve another.

use std::{num::NonZero, thread};

use tokio::{
    sync::{Semaphore, SemaphorePermit},
    task::{JoinError, spawn_blocking},
};

/// The number of threads for each kind of work that waits for a disk. It is the default of Kafka's `num.io.threads`.
const DISK_THREADS: usize = 8;

/// The pools of one driver. The runtime must allow more blocking threads than all of them, as tokio's default does.
pub(super) struct Pools {
    pub(super) syncs: Pool,
    pub(super) reads: Pool,
    pub(super) jobs: Pool,
}

impl Pools {
    pub(super) fn new() -> Self {
        // With at least two, a job of the log cleaner does not delay a producer's batches.
        let cores = thread::available_parallelism().map_or(1, NonZero::get).clamp(2, 256);
        let pool = |threads| Pool(Semaphore::new(threads));
        Self { syncs: pool(DISK_THREADS), reads: pool(DISK_THREADS), jobs: pool(cores) }
    }
}

/// A limit on the blocking threads that one kind of work may occupy. Work starts in the order of its arrival.
pub(super) struct Pool(Semaphore);

impl Pool {
    /// Waits until the pool has a free thread.
    pub(super) async fn reserve(&self) -> Worker<'_> {
        Worker { _permit: self.0.acquire().await.expect("a pool is never closed") }
    }
}

/// A reserved thread of a pool.
pub(super) struct Worker<'a> {
    _permit: SemaphorePermit<'a>,
}

impl Worker<'_> {
    /// Runs `work`, and frees the thread. Fails if it panics.
    pub(super) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        spawn_blocking(work).await
    }
}
