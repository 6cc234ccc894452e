//! Detects that the directory of a running node's metadata log has failed as a whole. The broker tests the others.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use lab_common::id::NodeId;
use lab_server::node::META_PROPERTIES;
use rustix::{
    fs::{Access, access},
    io::Errno,
};

use crate::base::failure::Failure;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Waits until `dir` is gone, unreadable or read-only, and returns the failure with which the node must halt. Kafka
/// also halts when that directory fails (`LogManager.handleLogDirFailure`). `supervised` is the node's ID if it has a
/// supervisor.
pub(super) async fn failure(dir: PathBuf, supervised: Option<NodeId>) -> Failure {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let checked = dir.clone();
        // A failing disk can block the call for a long time.
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || check(&checked)).await
            && ![Errno::INTR, Errno::NOMEM].contains(&error)
        {
            let remedy = match supervised {
                Some(id) if dir.is_file() => {
                    format!("Run `kafka-lab disk-repair {id}` or `kafka-lab disk-replace {id}`")
                }
                Some(id) if error == Errno::NOENT => {
                    format!("Put the directory back, or `kafka-lab start {id}` will create an empty one")
                }
                Some(id) => format!("Repair the disk, and run `kafka-lab start {id}`"),
                None => "Repair the disk, or replace it and format the new one. Then start the node again".into(),
            };
            let dir = dir.display();
            let step = format!(
                "{remedy}. For a broker's only directory, Kafka logs: Shutdown broker because all log dirs in {dir} \
                 have failed"
            );
            return Failure::new(format!("halting, because the log directory {dir} has failed: {error}")).next(step);
        }
    }
}

/// Checks access without opening a file, so that running out of file descriptors is not taken for a disk failure.
fn check(dir: &Path) -> Result<(), Errno> {
    access(dir.join(META_PROPERTIES), Access::READ_OK)?;
    access(dir, Access::WRITE_OK)
}
