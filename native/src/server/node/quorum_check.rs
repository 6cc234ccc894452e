//! The check that precedes every format and every start: the controllers must still have the cluster's metadata.
//!
//! An empty broker is safe, because it lets an intact replica lead (`replica/incomplete.rs` of `lab-server`). A
//! majority of voters without their logs is not, because it would elect a leader that knows no topics.

use std::{
    fs,
    path::{Path, PathBuf},
};

use lab_common::id::NodeId;
use lab_server::{broker, controller, raft::committed};
use lab_storage::disposal::unused_stray_dir;

use super::{config::cluster_dir, preflight::quoted_path};
use crate::base::{
    disk::FileDisk,
    failure::{Failure, Outcome, While},
    properties::ServerConfig,
};

/// A controller's or a broker's replica of the metadata log.
struct MetadataReplica<'a> {
    node: &'a ServerConfig,
    dir: &'static str,
}

impl MetadataReplica<'_> {
    fn disk(&self) -> FileDisk {
        FileDisk::of_node(&self.node.data_dir, &self.node.node)
    }

    fn path(&self) -> PathBuf {
        self.node.data_dir.join(self.dir)
    }

    fn intact_end(&self) -> Outcome<i64> {
        committed::intact_end(&self.disk(), self.dir).doing(|| format!("cannot read {}", self.path().display()))
    }
}

/// Fails, and writes nothing, if the stopped `nodes` include the whole quorum, and that lacks committed metadata. If
/// only a minority has all of it, tells the other voters how much they lack, so that they cannot outvote it.
pub(crate) fn check_quorum(nodes: &[ServerConfig]) -> Outcome {
    check_quorum_for(nodes, &nodes.iter().map(|config| config.node.node_id).collect::<Vec<_>>())
}

/// Like [`check_quorum`], but writes only to the `starting` nodes, so the others may be running.
pub(crate) fn check_quorum_for(nodes: &[ServerConfig], starting: &[NodeId]) -> Outcome {
    let replicas = |dir, has_role: fn(&&ServerConfig) -> bool| -> Vec<MetadataReplica<'_>> {
        nodes.iter().filter(has_role).map(|node| MetadataReplica { node, dir }).collect()
    };
    let voters = replicas(controller::METADATA_DIR, |node| node.controller);
    let observers = replicas(broker::METADATA_DIR, |node| node.broker);
    // With voters elsewhere, the nodes compare their logs when they meet (`raft/committed.rs`).
    if voters.first().is_none_or(|voter| voter.node.node.voters.len() != voters.len()) {
        return Ok(());
    }

    // Kafka and earlier releases store no committed offset, but a partition shows that there was some metadata.
    let used_dir = nodes.iter().flat_map(ServerConfig::all_dirs).find(|dir| has_partitions(dir));
    let known = voters.iter().chain(&observers).filter_map(|it| committed::read(&it.disk(), it.dir)).max();
    let Some(committed) = known.or(used_dir.as_ref().map(|_| 1)) else { return Ok(()) };
    let ends = voters.iter().map(MetadataReplica::intact_end).collect::<Outcome<Vec<i64>>>()?;
    let lacking: Vec<_> = voters.iter().zip(&ends).filter(|(_, end)| **end < committed).map(|(it, _)| it).collect();

    let is_majority = |count: usize| count > voters.len() / 2;
    let is_gone = is_majority(ends.iter().filter(|end| **end == 0).count());
    if !is_gone && lacking.len() < voters.len() {
        for voter in lacking.iter().filter(|it| is_majority(lacking.len()) && starting.contains(&it.node.node.node_id))
        {
            let written = committed::write(&mut voter.disk(), voter.dir, committed);
            written.doing(|| format!("cannot write to {}", voter.path().display()))?;
        }
        return Ok(());
    }

    let paths = lacking.iter().map(|it| it.path().display().to_string()).collect::<Vec<_>>().join(" and ");
    let cause = match used_dir.filter(|_| is_gone) {
        Some(dir) => format!("{} has partitions but no metadata log is intact in {paths}", dir.display()),
        None => {
            let end = ends.iter().filter(|end| **end < committed).max().unwrap_or(&0);
            format!("the metadata was committed up to offset {committed}, but is intact only up to {end} in {paths}")
        }
    };
    let all: Vec<_> = voters.iter().chain(&observers).collect();
    let remedy = remedy(&all, &lacking, committed, is_gone)?;
    let setting = if cluster_dir(&nodes[0]).is_some() { "" } else { ", or correct metadata.log.dir" };
    Err(Failure::new(format!("{cause}. Nothing was written."))
        .next(format!("Put the missing files back{setting}. {remedy}")))
}

/// Returns the best way forward without the missing files of the `lacking` voters.
fn remedy(
    all: &[&MetadataReplica<'_>],
    lacking: &[&MetadataReplica<'_>],
    committed: i64,
    is_gone: bool,
) -> Outcome<String> {
    let ends = all.iter().filter_map(|replica| Some((replica.intact_end().ok()?, replica)));
    let source = ends.filter(|(end, _)| *end >= committed).max_by_key(|(end, _)| *end);

    let mut lines = Vec::new();
    if let Some((_, source)) = source {
        lines.push(format!("Or copy the intact metadata log of node {}:", source.node.node.node_id));
        for voter in lacking {
            lines.push(set_aside_command(voter)?.unwrap_or(format!("mkdir -p {}", quoted_path(&voter.node.data_dir))));
            lines.push(format!("cp -R {} {}", quoted_path(&source.path()), quoted_path(&voter.path())));
        }
    } else if is_gone {
        lines.push("Or start with empty data directories. `kafka-lab log export` reads the old records.".into());
    } else {
        lines.push("Or accept the loss. The logs of the lost topics then move to -stray directories:".into());
        for replica in all {
            lines.extend(match replica.dir {
                broker::METADATA_DIR => set_aside_command(replica)?,
                _ => Some(format!("rm -f {}", quoted_path(&replica.path().join(committed::FILE)))),
            });
        }
    }
    Ok(lines.join("\n    "))
}

/// Returns the shell command that sets the directory of `replica` aside, if it exists.
fn set_aside_command(replica: &MetadataReplica<'_>) -> Outcome<Option<String>> {
    let home = &replica.node.data_dir;
    let stray =
        unused_stray_dir(&replica.disk(), replica.dir, 1).doing(|| format!("cannot read {}", home.display()))?;
    Ok(replica
        .path()
        .exists()
        .then(|| format!("mv {} {}", quoted_path(&replica.path()), quoted_path(&home.join(stray)))))
}

fn has_partitions(dir: &Path) -> bool {
    fs::read_dir(dir).into_iter().flatten().flatten().any(|entry| {
        !entry.file_name().to_string_lossy().starts_with("__cluster_metadata")
            && entry.path().join("partition.metadata").exists()
    })
}
