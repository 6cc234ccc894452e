//! The `server.properties` of a cluster's nodes, also of those whose file is missing.
//!
//! Each start copies the file to `.node-ID.properties` in the cluster directory, where it survives the removal of
//! `node-ID`. A cluster that last ran under release 0.6.0 or earlier has no copies, so its files are rebuilt instead.

use std::{
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use lab_common::id::NodeKind;
use lab_protocol::wire::metadata_records::RegisterBrokerRecord;
use tracing::warn;

use super::{
    brokers::shift_port,
    credentials::Credentials,
    disks,
    files::{read_properties, replace_private_file, write_private_temporary_file},
    layout::{self, CONFIG_FILE, ClusterSpec, Layout, NodeEntry},
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties::{self, ServerConfig},
    },
    server::node::{
        self,
        config::{DATA, is_data_name, parse_config},
    },
};

/// Returns the path of the copy of the `server.properties` in `node_dir`.
pub(super) fn copy_path(node_dir: &Path) -> PathBuf {
    node_dir.with_file_name(format!(".{}.properties", node_dir.file_name().unwrap_or_default().display()))
}

/// Whether the node has no `server.properties`. A link to a missing file is the user's, and is not replaced.
pub(super) fn is_missing(entry: &NodeEntry) -> bool {
    entry.dir.join(CONFIG_FILE).symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
}

/// Returns the content of the node's `server.properties`, or of its copy if the file is missing.
pub(super) fn stored_text(entry: &NodeEntry) -> Outcome<String> {
    let is_replaced = is_missing(entry) && read_copy(entry).is_some();
    let path = if is_replaced { copy_path(&entry.dir) } else { entry.dir.join(CONFIG_FILE) };
    read_properties(&path).doing(|| format!("cannot read {}", path.display()))
}

/// Parses the node's [`stored_text`].
pub(super) fn read(entry: &NodeEntry) -> Outcome<ServerConfig> {
    parse(entry, &stored_text(entry)?)
}

/// Returns the configuration of the node's last start, unless its copy is missing or invalid.
pub(super) fn read_copy(entry: &NodeEntry) -> Option<ServerConfig> {
    parse(entry, &read_properties(&copy_path(&entry.dir)).ok()?).ok()
}

pub(super) fn parse(entry: &NodeEntry, text: &str) -> Outcome<ServerConfig> {
    parse_config(&entry.dir.join(CONFIG_FILE), text, Some(&entry.dir))
}

impl Layout {
    /// Returns the `server.properties` with which the node `entry` starts. Nothing is written.
    pub(super) fn config_text(&self, entry: &NodeEntry) -> Outcome<String> {
        match stored_text(entry) {
            // The ports of a test cluster do not follow from the nodes' IDs.
            Err(_) if is_missing(entry) && !self.is_temporary => self.rebuild_config(entry),
            text => text,
        }
    }

    /// Stores the `text` from which a start restores the node's `server.properties`. It may hold passwords.
    pub(super) fn write_copy(&self, entry: &NodeEntry, text: &str) -> Outcome {
        let write = if self.is_temporary { write_private_temporary_file } else { replace_private_file };
        write(&copy_path(&entry.dir), text.as_bytes())
    }

    /// Generates the node's file again, with the settings that were added to the most similar node's.
    fn rebuild_config(&self, entry: &NodeEntry) -> Outcome<String> {
        let is_broker = |node: &NodeEntry| node.kind != NodeKind::Controller;
        let others = self.file.nodes.iter().filter(|other| stored_text(other).is_ok());
        let model = others.min_by_key(|other| other.kind != entry.kind);
        let path = entry.dir.join(CONFIG_FILE);

        // With a guessed retention, the broker could delete its records.
        let mut files = fs::read_dir(&entry.dir).into_iter().flatten().flatten();
        if is_broker(entry) && !model.is_some_and(is_broker) && files.any(|file| is_data_name(&file.file_name())) {
            return Err(Failure::new(format!("{} is missing, and no other broker has its settings", path.display()))
                .next("Restore the file, or move its directory away to start the node without its data."));
        }

        let mut settings = model.map(|model| self.added_settings(model, entry)).transpose()?.unwrap_or_default();
        if let Some(registration) = self.registration(entry) {
            settings.extend(registration.rack.map(|rack| ("broker.rack".into(), rack)));
            if !model.is_some_and(is_broker) {
                settings.push(disks::setting(registration.log_dirs.len().max(1), None)?);
            }
        }

        let source = model.map_or("the default settings".into(), |model| format!("the settings of node {}", model.id));
        warn!("{} is missing and has no saved copy, so node {} gets {source}", path.display(), entry.id);
        let generated = self.generated_config(entry)?;
        Ok(settings.iter().fold(generated, |text, (key, value)| properties::set(&text, key, value)))
    }

    /// Returns the settings of the node `model` that come from options or edits, adapted to the node `entry`.
    fn added_settings(&self, model: &NodeEntry, entry: &NodeEntry) -> Outcome<Vec<(String, String)>> {
        let generated = properties::parse(&self.generated_config(model)?);
        let text = layout::edited_config(stored_text(model)?, model, &ClusterSpec::stored(&self.file))?;
        let pairs = properties::load(&text).expect("the text is valid");

        let mut settings = Vec::new();
        for (key, value) in pairs.into_iter().filter(|pair| !generated.contains(pair)) {
            match key.as_str() {
                "listeners" | "advertised.listeners" if model.kind == entry.kind => {
                    let shifted = value.split(',').map(|listener| shift_port(listener.trim(), entry.id.0 - model.id.0));
                    settings.push((key, shifted.collect::<Result<Vec<_>, _>>().map_err(Failure::new)?.join(",")));
                }
                "listeners" | "advertised.listeners" | "process.roles" | "node.id" | "broker.id" | "broker.rack" => {}
                "log.dirs" if entry.kind == NodeKind::Controller => {}
                _ => settings.push((key, value)),
            }
        }
        Ok(settings)
    }

    /// Returns the file that `up` generates for the node `entry` from what `cluster.json` holds.
    fn generated_config(&self, entry: &NodeEntry) -> Outcome<String> {
        let host = properties::address_of(&entry.address).map(|endpoint| endpoint.host);
        let spec = ClusterSpec { host, ..ClusterSpec::stored(&self.file) };
        let credentials = self.file.secure.then(|| Credentials::read(&self.dir)).transpose()?;
        Ok(layout::server_properties(&self.file, entry, &spec, credentials.as_ref()))
    }

    /// Returns the broker's latest registration in the controllers' metadata logs.
    fn registration(&self, entry: &NodeEntry) -> Option<RegisterBrokerRecord> {
        let voters = self.file.nodes.iter().filter(|node| node.kind != NodeKind::Broker);
        voters.filter_map(|voter| node::registration(&voter.dir.join(DATA), entry.id)).max_by_key(|it| it.broker_epoch)
    }
}
