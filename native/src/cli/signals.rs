//! SIGINT and SIGTERM, for commands that finish their work before they exit.

use tokio::{
    select,
    signal::unix::{Signal, SignalKind, signal},
};

use crate::failure::{Outcome, While};

pub(super) struct Signals {
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    /// Replaces the default action of both signals. Must be called on an event loop.
    pub(super) fn install() -> Outcome<Self> {
        let listen = |kind| signal(kind).doing(|| "cannot listen for signals".into());
        Ok(Self { interrupt: listen(SignalKind::interrupt())?, terminate: listen(SignalKind::terminate())? })
    }

    /// Waits for a signal and returns the exit status that shells report for it: 128 plus its number.
    pub(super) async fn next(&mut self) -> u8 {
        select! {
            _ = self.interrupt.recv() => 130,
            _ = self.terminate.recv() => 143,
        }
    }
}
