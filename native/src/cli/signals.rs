//! SIGHUP, SIGINT and SIGTERM, for commands that finish their work before they exit.

use tokio::{
    select,
    signal::unix::{Signal, SignalKind, signal},
};

use crate::base::failure::{Outcome, While};

pub(super) struct Signals {
    hangup: Option<Signal>,
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    /// Installs handlers for SIGINT, SIGTERM and, on Linux, SIGHUP, so that they no longer terminate the process. An
    /// ignored SIGHUP stays ignored. Must be called inside a tokio runtime.
    pub(super) fn install() -> Outcome<Self> {
        let listen = |kind| signal(kind).doing(|| "cannot listen for signals".into());
        let hangup = handles_hangup().then(|| listen(SignalKind::hangup())).transpose()?;
        Ok(Self { hangup, interrupt: listen(SignalKind::interrupt())?, terminate: listen(SignalKind::terminate())? })
    }

    /// Waits for a signal and returns the exit status that shells report for it: 128 plus its number.
    pub(super) async fn next(&mut self) -> u8 {
        select! {
            Some(()) = async { self.hangup.as_mut()?.recv().await } => 129,
            _ = self.interrupt.recv() => 130,
            _ = self.terminate.recv() => 143,
        }
    }
}

/// Whether to install a SIGHUP handler. True only on Linux, and only if the process does not already ignore the signal,
/// because a handler would defeat `nohup`.
fn handles_hangup() -> bool {
    if !cfg!(target_os = "linux") {
        return false;
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let ignored = status.lines().find_map(|line| u64::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    ignored.is_some_and(|mask| mask & 1 == 0)
}
