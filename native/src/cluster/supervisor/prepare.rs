//! The step before every start of a cluster's node: it restores a missing configuration, checks the quorum, and formats.

use std::{collections::BTreeMap, fs, path::Path};

use lab_common::id::NodeId;
use lab_protocol::wire::metadata_records::UserScramCredentialRecord;
use lab_server::node::{META_PROPERTIES, MetaProperties};
use tracing::warn;

use super::{
    configs, confine,
    credentials::Credentials,
    disks,
    files::replace_private_file,
    layout::{self, CONFIG_FILE, ClusterFile, Layout, NodeEntry},
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties::ServerConfig,
    },
    server::node::{self, config::cluster_dir},
};

/// Whether the user expects a node to lack files.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Missing {
    /// The cluster, the broker or the disk is new.
    Expected,
    /// Each file that is replaced gets a warning.
    Unexpected,
}

/// The storage format settings that a node needs to join its cluster.
pub(crate) struct Membership {
    pub(crate) cluster_id: String,
    pub(crate) users: Vec<UserScramCredentialRecord>,
}

impl Membership {
    /// Returns `None` unless the node with this `config` belongs to a cluster of `up` or `dev`.
    pub(crate) fn of(config: &ServerConfig) -> Outcome<Option<Self>> {
        let Some(dir) = cluster_dir(config) else { return Ok(None) };
        layout::read(dir)?.map(|file| Self::read(dir, &file)).transpose()
    }

    fn read(dir: &Path, file: &ClusterFile) -> Outcome<Self> {
        let users = if file.secure { Credentials::read(dir)?.scram_records()? } else { Vec::new() };
        Ok(Self { cluster_id: file.cluster_id.clone(), users })
    }
}

/// A node that is about to start, whose own files have passed the checks.
struct CheckedNode<'a> {
    entry: &'a NodeEntry,
    /// The content of its `server.properties`.
    text: String,
    config: ServerConfig,
    /// A warning for each directory that is not formatted.
    warnings: Vec<String>,
}

impl Layout {
    /// Prepares every node for its start, except a broker whose disk has failed. Fails before it formats any if the
    /// controllers lack the cluster's metadata.
    pub(crate) fn format_nodes(&self) -> Outcome {
        let working: Vec<_> = self.file.nodes.iter().filter(|entry| !disks::has_failed(entry)).collect();
        self.prepare(&working, if self.existed { Missing::Unexpected } else { Missing::Expected })
    }

    /// Gives the stopped nodes `entries` whatever they lack for a start. The cluster's other nodes may be running.
    pub(super) fn prepare(&self, entries: &[&NodeEntry], missing: Missing) -> Outcome {
        // A rejected start creates nothing, so that a directory that was only moved can be moved back.
        let nodes = entries.iter().map(|entry| self.check_node(entry)).collect::<Outcome<Vec<_>>>()?;
        if nodes.iter().any(|node| node.config.controller) {
            self.check_quorum(&nodes)?;
        }

        let is_new = |node: &CheckedNode<'_>| is_unformatted(&node.config.data_dir);
        let membership = nodes.iter().any(is_new).then(|| Membership::read(&self.dir, &self.file)).transpose()?;
        for node in &nodes {
            self.write_files(node, missing)?;
            if let Some(Membership { cluster_id, users }) = membership.as_ref().filter(|_| is_new(node)) {
                node::format_with(&node.config, cluster_id, &BTreeMap::new(), users)?;
            }
            node::format_new_dirs(&node.config, &self.file.cluster_id)?;

            if missing == Missing::Unexpected {
                node.warnings.iter().for_each(|warning| warn!("{warning}"));
            }
        }
        Ok(())
    }

    /// Checks that the node's log directories are its own, and that no link lets it write outside them.
    fn check_node<'a>(&self, entry: &'a NodeEntry) -> Outcome<CheckedNode<'a>> {
        if disks::has_failed(entry) {
            return Err(disks::cannot_start(entry.id));
        }
        confine::check_links(&entry.dir, &self.file.cluster_id)?;
        let text = self.config_text(entry)?;
        let config = configs::parse(entry, &text)?;
        confine::check_log_dirs(&entry.dir, &config)?;

        let mut warnings = Vec::new();
        for dir in config.all_dirs() {
            if is_unformatted(&dir) {
                warnings.push(format_warning(&dir, entry.id));
            } else {
                self.check_owner(&dir, &config)?;
            }
        }
        Ok(CheckedNode { entry, text, config, warnings })
    }

    /// Checks the `meta.properties` in `dir`. The node would do so too, but its remedies are those of a standalone node.
    fn check_owner(&self, dir: &Path, config: &ServerConfig) -> Outcome {
        let id = config.node.node_id;
        let cluster_id = &self.file.cluster_id;
        let text = fs::read_to_string(dir.join(META_PROPERTIES)).map_err(|error| error.to_string());

        let problem = match text.and_then(|text| MetaProperties::parse(&text)) {
            Ok(meta) if meta.cluster_id != *cluster_id => {
                format!("belongs to cluster {}, but cluster.json has {cluster_id}", meta.cluster_id)
            }
            Ok(meta) if meta.node_id != id.to_string() => {
                format!("belongs to node {}, but server.properties has node.id={id}", meta.node_id)
            }
            Err(why) if dir == config.data_dir => format!("has a {META_PROPERTIES} that cannot be read: {why}"),
            // The broker starts without any other directory that it cannot read.
            Ok(_) | Err(_) => return Ok(()),
        };
        Err(Failure::new(format!("{} {problem}", dir.display()))
            .escaped()
            .next("Restore the files, or move that directory away to start the node with an empty one."))
    }

    fn check_quorum(&self, starting: &[CheckedNode<'_>]) -> Outcome {
        let mut all = Vec::new();
        for entry in self.file.nodes.iter().filter(|entry| !disks::has_failed(entry)) {
            // A mistake in another node's file must not keep this one down.
            let current = self.config_text(entry).and_then(|text| configs::parse(entry, &text));
            all.push(current.or_else(|failure| configs::read_copy(entry).ok_or(failure))?);
        }
        node::check_quorum_for(&all, &starting.iter().map(|node| node.entry.id).collect::<Vec<_>>())
    }

    /// Writes the node's directory, key store and `server.properties` if they are missing, and the copy of the last.
    fn write_files(&self, node: &CheckedNode<'_>, missing: Missing) -> Outcome {
        let entry = node.entry;
        if self.file.secure {
            Credentials::write_node(self, entry, false)?;
        }
        fs::create_dir_all(&entry.dir).doing(|| format!("cannot create {}", entry.dir.display()))?;
        confine::claim_linked_data(&entry.dir)?;

        if configs::is_missing(entry) {
            let path = entry.dir.join(CONFIG_FILE);
            replace_private_file(&path, node.text.as_bytes())?;
            if missing == Missing::Unexpected {
                warn!("restored {}, which was missing", path.display());
            }
        }

        // The node can start without the copy, also on a full disk.
        if let Err(failure) = self.write_copy(entry, &node.text) {
            warn!("{failure}");
        }
        Ok(())
    }
}

/// Whether `dir` is known to have no `meta.properties`. That is not so for a failed disk.
pub(super) fn is_unformatted(dir: &Path) -> bool {
    dir.join(META_PROPERTIES).try_exists().is_ok_and(|exists| !exists)
}

fn format_warning(dir: &Path, id: NodeId) -> String {
    let mut entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let outcome = if entries.any(|entry| entry.path().is_dir() && entry.file_name() != "lost+found") {
        "a new meta.properties. The other files in the directory are kept"
    } else {
        // A disk that a user has added or emptied looks the same as one that is only moved or unmounted.
        "an empty directory. If the data was only moved or its disk is not mounted, stop the cluster before clients \
         write, and put the data back"
    };
    format!("{} has no {META_PROPERTIES}, so node {id} starts with {outcome}", dir.display())
}
