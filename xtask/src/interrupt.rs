//! Graceful shutdown on SIGINT and SIGTERM: waits are aborted, and nodes and programs stop as their owners are dropped.
//! A second signal exits immediately.

use std::sync::{
    Arc, LazyLock,
    atomic::{AtomicBool, Ordering},
};

use anyhow::{Result, ensure};
use signal_hook::{
    consts::{SIGINT, SIGTERM},
    flag,
};

/// The exit status that a shell reports for a process terminated by SIGINT.
const STATUS: i32 = 130;

static CAME: LazyLock<Arc<AtomicBool>> = LazyLock::new(Default::default);

/// Installs handlers for SIGINT and SIGTERM. The first signal then only sets a flag, so that the task can shut down
/// cleanly. A second one exits immediately.
pub fn listen() -> Result<()> {
    // A second set of handlers would take the first signal for the second.
    static IS_LISTENING: AtomicBool = AtomicBool::new(false);
    let was_listening = IS_LISTENING.swap(true, Ordering::SeqCst);
    if was_listening {
        return Ok(());
    }

    for signal in [SIGINT, SIGTERM] {
        // The order matters: the shutdown handler must see the flag unset on the first signal.
        flag::register_conditional_shutdown(signal, STATUS, CAME.clone())?;
        flag::register(signal, CAME.clone())?;
    }
    Ok(())
}

pub fn is_interrupted() -> bool {
    CAME.load(Ordering::SeqCst)
}

/// Returns an "interrupted" error if SIGINT or SIGTERM has been received.
pub fn check() -> Result<()> {
    ensure!(!is_interrupted(), "interrupted");
    Ok(())
}
