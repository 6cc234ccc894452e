//! Public names of release 0.1.0 that need the replica manager's private fields. `crate::deprecated` has the others.

use bytes::Bytes;

use crate::{
    id::ConnId,
    replica::{alter_partition::AlterPartitionManager, manager::ReplicaManager, session::Sessions},
    seam::{Ctx, Input},
};

#[deprecated(since = "0.2.0", note = "the replica manager sends AlterPartition requests itself")]
pub type IsrQuestions = AlterPartitionManager;

#[deprecated(since = "0.2.0", note = "use `handle_connection` and `sessions`")]
impl ReplicaManager {
    pub fn owns_conn(&self, conn: ConnId) -> bool {
        self.fetchers.values().any(|fetcher| fetcher.network.owns(conn))
    }

    pub fn fetcher_opened(&mut self, ctx: &mut Ctx, conn: ConnId) {
        let opened = Input::Opened { conn, listener: None, peer: String::new(), principal: String::new() };
        self.handle_connection(ctx, conn, &opened);
    }

    pub fn fetcher_frame(&mut self, ctx: &mut Ctx, conn: ConnId, bytes: &Bytes) {
        self.handle_connection(ctx, conn, &Input::Frame { conn, bytes: bytes.clone(), cause: None });
    }

    pub fn fetcher_closed(&mut self, ctx: &mut Ctx, conn: ConnId) {
        self.handle_connection(ctx, conn, &Input::Closed { conn });
    }

    pub fn sessions_mut(&mut self) -> &mut Sessions {
        &mut self.sessions
    }
}
