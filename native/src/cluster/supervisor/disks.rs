//! The failure and replacement of a broker's disk.
//!
//! To fail a disk, the supervisor renames `data` and puts a regular file in its place. The broker then gets real I/O
//! errors, and halts by itself. The old contents are never deleted.

use std::{
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
};

use lab_core::{
    id::{NodeId, NodeKind},
    node::META_PROPERTIES,
    trace::EventKind,
    view::{PartitionView, ProcessState},
};
use tracing::info;

use super::{Supervisor, layout::NodeEntry};
use crate::{
    base::failure::{Failure, Outcome, While},
    server::node::config::DATA,
};

/// Whether `disk-fail` has failed the disk of the node `entry`, and it has not been replaced or restored since.
pub(super) fn has_failed(entry: &NodeEntry) -> bool {
    entry.dir.join(DATA).is_file()
}

/// Returns the error for starting broker `id` while its disk is failed.
pub(super) fn cannot_start(id: NodeId) -> Failure {
    Failure::new(format!("broker {id} cannot start, because its disk has failed"))
        .next(format!("Replace the disk with `kafka-lab disk-replace {id}`."))
}

impl Supervisor {
    /// Fails the disk of broker `id`. Returns whether the broker is about to halt, as opposed to being down or paused.
    pub(super) fn fail_disk(&mut self, id: NodeId) -> Outcome<bool> {
        let entry = self.broker_without_controller(id)?;
        let data = entry.dir.join(DATA);
        if has_failed(&entry) {
            return Err(Failure::new(format!("the disk of broker {id} has already failed")));
        }
        if data.is_symlink() {
            return Err(Failure::new(format!("{} is a symbolic link to another disk", data.display()))
                .next("Nothing was changed. To make that disk fail, rename the link's target."));
        }
        let kept = set_aside(&data)?;
        let text = format!(
            "The disk of broker {id} was failed by `kafka-lab disk-fail`. Its contents are in {}.\n",
            kept.file_name().unwrap_or_default().display()
        );
        // A running broker may create the directory again in between.
        let mut marker = File::create_new(&data);
        while marker.is_err() && data.is_dir() {
            set_aside(&data)?;
            marker = File::create_new(&data);
        }
        marker
            .and_then(|mut file| file.write_all(text.as_bytes()))
            .doing(|| format!("cannot write {}", data.display()))?;
        info!("the disk of broker {id} has failed; its contents are in {}", kept.display());
        self.record_event(id, EventKind::DiskFailed);
        let node = self.nodes.get_mut(&id).expect("the broker exists");
        node.end_expected = true;
        Ok(node.runs() && node.state != ProcessState::Paused)
    }

    /// Formats an empty data directory for broker `id`, whose disk has failed. Unless `force` is set, no committed
    /// record may be lost as a result.
    pub(super) fn replace_disk(&mut self, id: NodeId, force: bool) -> Outcome {
        let entry = self.broker_without_controller(id)?;
        let data = entry.dir.join(DATA);
        if data.join(META_PROPERTIES).exists() {
            return Err(Failure::new(format!("the disk of broker {id} has not failed"))
                .next(format!("Nothing was changed. `kafka-lab disk-fail {id}` makes it fail.")));
        }
        if self.nodes[&id].runs() {
            return Err(Failure::new(format!("broker {id} is still running"))
                .next("Nothing was changed. It halts by itself, unless it is paused."));
        }
        if !force {
            self.check_no_loss(id)?;
        }
        if has_failed(&entry) {
            fs::remove_file(&data).doing(|| format!("cannot remove {}", data.display()))?;
        } else if !data.is_symlink() && fs::read_dir(&data).is_ok_and(|mut files| files.next().is_some()) {
            set_aside(&data)?;
        }
        self.layout.check_node(&entry)?;
        self.layout.format_node(&entry)?;
        let report = self.nodes.get_mut(&id).and_then(|node| node.report.as_mut());
        if let Some(broker) = report.and_then(|report| report.broker.as_mut()) {
            broker.replicas.clear();
        }
        self.record_event(id, EventKind::DiskReplaced);
        Ok(())
    }

    /// Returns the entry of node `id`. Fails if there is no such node, or if it has the controller role.
    pub(super) fn broker_without_controller(&mut self, id: NodeId) -> Outcome<NodeEntry> {
        let entry = self.known(id).map_err(Failure::new)?.entry.clone();
        if entry.kind == NodeKind::Broker {
            return Ok(entry);
        }
        Err(Failure::new(format!("node {id} is a voter of the metadata quorum, which needs its disk"))
            .next("Nothing was changed. Choose a broker without the controller role."))
    }
}

/// Lists the first few of `partitions`, and counts the rest.
pub(super) fn names(partitions: &[&PartitionView]) -> String {
    const SHOWN: usize = 3;
    let first = partitions.iter().take(SHOWN).map(|p| p.name.to_string()).collect::<Vec<_>>().join(", ");
    if partitions.len() > SHOWN { format!("{first} and {} more", partitions.len() - SHOWN) } else { first }
}

/// Renames the directory `data` to the first free name of the form `data.failed-N`, which is returned.
fn set_aside(data: &Path) -> Outcome<PathBuf> {
    let mut paths = (1..u32::MAX).map(|n| data.with_extension(format!("failed-{n}")));
    let path = paths.find(|path| path.symlink_metadata().is_err()).expect("a directory has fewer entries");
    fs::rename(data, &path).doing(|| format!("cannot rename {}", data.display()))?;
    Ok(path)
}
