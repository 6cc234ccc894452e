//! Saves a Sandbox run to session storage, so that it survives a reload.

use lab_core::seam::Time;

use super::time::Playback;
use crate::{backend::Backend, memory::run};

/// During playback, the minimum simulated time between two saves.
const INTERVAL_MS: u64 = 1000;

pub(super) struct Autosave {
    address: String,
    /// The Sandbox page's simulation (scenario, seed and actions) as it was last saved, encoded as in a share link. It
    /// is kept to avoid saving again when nothing has changed.
    session: String,
    checked_at: Time,
}

impl Autosave {
    pub fn new(address: &str, session: String) -> Self {
        Self { address: address.into(), session, checked_at: Time::ZERO }
    }

    /// Saves the Sandbox's scenario, seed and actions to session storage if they have changed. Does nothing if
    /// `is_sandbox` is false, as it is during a lesson, an interview or the "Find the fault" exercise. During playback,
    /// saves at most once per `INTERVAL_MS`.
    pub fn save(&mut self, backend: &Backend, playback: &Playback, is_sandbox: bool) {
        let now = backend.now();
        if playback.is_playing() && now.ms_since(self.checked_at) <= INTERVAL_MS {
            return;
        }
        // A session that is still being replayed would be stored with an earlier cursor.
        if playback.is_replaying(backend) {
            return;
        }
        self.checked_at = now;
        let Some(session) = backend.session().filter(|_| is_sandbox) else { return };
        if self.session != session {
            run::save(&self.address, &session, backend.head());
            self.session = session;
        }
    }
}
