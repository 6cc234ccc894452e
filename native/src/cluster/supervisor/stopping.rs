//! Lets a new `up` wait for the previous run in its directory, which holds the ports until it has stopped.
//!
//! File locks are the evidence. A process ID in `cluster.json` may have been reused, or copied from another directory.

use std::{
    fs::{self, File},
    path::Path,
    thread,
    time::{Duration, Instant},
};

use rustix::{
    fs::{FlockOperation, flock},
    io::Errno,
};
use tracing::info;

use super::layout::{self, CLUSTER_FILE, CONFIG_FILE, ClusterFile};
use crate::server::node;

/// The time for a supervisor to react to a signal, as in `kill PID; kafka-lab up`.
const SIGNAL_TIMEOUT: Duration = Duration::from_millis(300);
/// Longer than a supervisor or a node takes to stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// The time for a node that has released its lock to exit, which closes its ports.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(20);
const LOCK_FILE: &str = ".lock";

/// Marks the supervisor in `dir` as stopping until the result is dropped. The mark is a lock on the directory itself,
/// so it cannot outlive the process.
pub(crate) fn announce(dir: &Path) -> Option<File> {
    let file = File::open(dir).ok()?;
    flock(&file, FlockOperation::NonBlockingLockExclusive).ok()?;
    Some(file)
}

/// Waits for a supervisor in `dir` that is stopping, and for the nodes of one that was killed. After a timeout, the
/// caller's usual checks report what is still in use.
pub(crate) fn wait_for_previous_run(dir: &Path) {
    let has_supervisor = || is_locked(&dir.join(LOCK_FILE));
    wait_while(SIGNAL_TIMEOUT, || has_supervisor() && !is_locked(dir));
    wait_until_stopped(|| is_locked(dir));
    if has_supervisor() {
        return;
    }

    // A supervisor that stops its nodes itself also clears its process ID.
    let bytes = fs::read(dir.join(CLUSTER_FILE)).unwrap_or_default();
    let Ok(ClusterFile { supervisor_pid: Some(_), nodes, .. }) = layout::parse(&bytes) else { return };
    let paths = nodes.iter().map(|entry| layout::node_dir(dir, entry.id).join(CONFIG_FILE));
    let configs: Vec<_> = paths.filter_map(|path| node::read_config(&path).ok()).collect();

    wait_until_stopped(|| configs.iter().any(|config| is_locked(&config.data_dir.join(LOCK_FILE))));
    wait_while(EXIT_TIMEOUT, || configs.iter().any(|config| node::check_ports(config).is_err()));
}

fn wait_until_stopped(is_running: impl Fn() -> bool) {
    if is_running() {
        info!("waiting for the previous run of this cluster to stop");
        wait_while(STOP_TIMEOUT, is_running);
    }
}

fn wait_while(limit: Duration, holds: impl Fn() -> bool) {
    let began = Instant::now();
    while holds() && began.elapsed() < limit {
        thread::sleep(POLL);
    }
}

/// Whether a process holds an exclusive lock on `path`. Nothing is created or changed.
fn is_locked(path: &Path) -> bool {
    // Opening a named pipe would block.
    let is_plain = path.is_file() || path.is_dir();
    is_plain
        && File::open(path)
            .is_ok_and(|file| flock(&file, FlockOperation::NonBlockingLockShared) == Err(Errno::WOULDBLOCK))
}
