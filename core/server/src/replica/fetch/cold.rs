//! Fetches whose search of the log waits for the disk (`loads.rs`). They wait in the purgatory, so that their sessions
//! can add partitions meanwhile.

use lab_common::id::ConnId;
use lab_runtime::machine::Ctx;

use crate::{
    metadata::image::MetadataImage,
    replica::{loads::EXTENSION_MS, manager::ReplicaManager, purgatory::ParkedFetch},
};

impl ReplicaManager {
    /// Delays `fetch` until its load ends. `fetch.max.wait.ms` limits only the wait for new records.
    pub(super) fn park_for_load(&mut self, ctx: &Ctx, mut fetch: ParkedFetch) {
        if fetch.deadline <= ctx.now.mono {
            fetch.plan.min_bytes = 0;
            fetch.deadline = ctx.now.mono.plus_ms(EXTENSION_MS);
        }
        self.purgatory.park_fetch(fetch);
    }

    /// Repeats the fetch of `conn`, if it has one, after a load.
    pub(crate) fn resume_fetch(&mut self, ctx: &mut Ctx, image: &MetadataImage, conn: ConnId) {
        let Some(mut fetch) = self.purgatory.take_fetch_of(conn) else { return };
        ctx.out.because(fetch.reply.cause);
        if fetch.plan.remote_reads.is_some() {
            return self.complete_parked_fetch(ctx, image, fetch);
        }

        let slices = self.read_again(ctx, image, &mut fetch);
        self.respond_or_park(ctx, image, fetch, slices);
    }
}
