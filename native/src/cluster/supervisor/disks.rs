//! The failure and replacement of a broker's disk.
//!
//! To fail a disk, the supervisor renames `data` and puts a regular file in its place. The broker then gets real I/O
//! errors, and halts by itself. The same goes for `data-2` and so on, without which it keeps running. The old contents are never deleted.

use std::{
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
};

use lab_common::id::{NodeId, NodeKind};
use lab_runtime::{
    trace::{DirectoryChange, DirectoryEvent, EventKind},
    view::{DirectoryFault, PartitionView, ProcessState},
};
use lab_server::node::META_PROPERTIES;
use tracing::info;

use super::{
    Supervisor, configs,
    layout::{self, CONFIG_FILE, ClusterSpec, NodeEntry},
    prepare::Missing,
};
use crate::{
    base::failure::{Failure, Outcome, While},
    server::node::config::{DATA, data_name},
};

/// Returns the setting that gives each broker `count` log directories. Fails if the cluster in `existing` has more.
pub(crate) fn setting(count: usize, existing: Option<&Path>) -> Outcome<(String, String)> {
    let file = existing.map(layout::read).transpose()?.flatten();
    if let Some(broker) = file.iter().flat_map(|file| file.brokers()).find(|broker| disk_count(broker) > count) {
        return Err(Failure::usage(format!("broker {} has more than {count} log directories", broker.id)).next(
            format!("Move its replicas away, and edit log.dirs in {}.", broker.dir.join(CONFIG_FILE).display()),
        ));
    }
    Ok(("log.dirs".into(), (1..=count).map(data_name).collect::<Vec<_>>().join(",")))
}

/// Returns the settings of `spec` that apply to the node `entry`. A controller has no use for further log directories.
pub(super) fn settings_of<'a>(entry: &NodeEntry, spec: &'a ClusterSpec) -> impl Iterator<Item = &'a (String, String)> {
    let is_broker = entry.kind != NodeKind::Controller;
    spec.config.iter().filter(move |(key, _)| is_broker || key != "log.dirs")
}

fn disk_count(entry: &NodeEntry) -> usize {
    configs::read(entry).map_or(1, |config| config.all_dirs().len())
}

fn event(number: usize, fault: DirectoryFault) -> EventKind {
    match (number, fault) {
        (1, DirectoryFault::Fail) => EventKind::DiskFailed,
        (1, DirectoryFault::Replace) => EventKind::DiskReplaced,
        _ => DirectoryEvent { directory: number, partition: None, change: DirectoryChange::Injected { fault } }.into(),
    }
}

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
    /// Fails disk `number` of broker `id`. Returns whether the broker is about to halt, as opposed to being down or
    /// paused, or able to do without the disk.
    pub(super) fn fail_disk(&mut self, id: NodeId, number: usize) -> Outcome<bool> {
        let (_, data) = self.disk(id, number)?;
        if data.is_file() {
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
        self.record_event(id, event(number, DirectoryFault::Fail));
        if number > 1 {
            return Ok(false);
        }
        let node = self.nodes.get_mut(&id).expect("the broker exists");
        node.end_expected = true;
        Ok(node.runs() && node.state != ProcessState::Paused)
    }

    /// Puts the contents of the failed disk `number` of broker `id` back.
    pub(super) fn repair_disk(&mut self, id: NodeId, number: usize) -> Outcome {
        let (_, data) = self.disk(id, number)?;
        let kept = (1..).map(|n| data.with_extension(format!("failed-{n}"))).take_while(|path| path.exists());
        let kept = kept.filter(|path| path.join(META_PROPERTIES).exists()).last().filter(|_| data.is_file());
        let kept =
            kept.ok_or_else(|| Failure::new(format!("disk {number} of broker {id} has no disk-fail to undo")))?;
        self.check_down(id, number)?;
        fs::remove_file(&data)
            .and_then(|()| fs::rename(&kept, &data))
            .doing(|| format!("cannot restore {}", data.display()))?;
        self.record_event(id, event(number, DirectoryFault::Repair));
        Ok(())
    }

    /// Formats an empty directory in place of the failed disk `number` of broker `id`. Unless `force` is set, no
    /// committed record may be lost as a result.
    pub(super) fn replace_disk(&mut self, id: NodeId, number: usize, force: bool) -> Outcome {
        let (entry, data) = self.disk(id, number)?;
        if data.join(META_PROPERTIES).exists() {
            return Err(Failure::new(format!("the disk of broker {id} has not failed"))
                .next(format!("Nothing was changed. `kafka-lab disk-fail {}` makes it fail.", arguments(id, number))));
        }
        self.check_down(id, number)?;
        if !force {
            self.check_no_loss(id, number)?;
        }
        if data.is_file() {
            fs::remove_file(&data).doing(|| format!("cannot remove {}", data.display()))?;
        } else if !data.is_symlink() && fs::read_dir(&data).is_ok_and(|mut files| files.next().is_some()) {
            set_aside(&data)?;
        }
        self.layout.prepare(&[&entry], Missing::Expected)?;
        let report = self.nodes.get_mut(&id).and_then(|node| node.report.as_mut());
        if let Some(broker) = report.and_then(|report| report.broker.as_mut()) {
            broker.replicas.retain(|replica| replica.directory.unwrap_or(1) != number);
        }
        self.record_event(id, event(number, DirectoryFault::Replace));
        Ok(())
    }

    /// Returns the entry of broker `id`, and the path of its disk `number`. A combined node's first disk is excluded.
    fn disk(&mut self, id: NodeId, number: usize) -> Outcome<(NodeEntry, PathBuf)> {
        let entry = match number {
            1 => self.broker_without_controller(id)?,
            _ => self.known(id).map_err(Failure::new)?.entry.clone(),
        };
        let path = entry.dir.join(data_name(number));
        if number != 1 && !configs::read(&entry)?.all_dirs().contains(&path) {
            return Err(Failure::new(format!("node {id} has no disk {number}"))
                .next("Disks are numbered from 1. `kafka-lab up --disks N` adds more."));
        }
        Ok((entry, path))
    }

    fn check_down(&self, id: NodeId, number: usize) -> Outcome {
        if !self.nodes[&id].runs() {
            return Ok(());
        }
        Err(Failure::new(format!("broker {id} is still running")).next(match number {
            1 => "Nothing was changed. Wait until the broker halts, or resume it if it is paused.".into(),
            _ => format!("Nothing was changed. Stop it with `kafka-lab stop {id}`."),
        }))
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

/// Returns the arguments with which a command selects disk `number` of broker `id`.
pub(super) fn arguments(id: NodeId, number: usize) -> String {
    if number == 1 { id.to_string() } else { format!("{id} {number}") }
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
