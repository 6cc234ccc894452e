//! Formats the directories of a cluster's nodes.

use std::collections::BTreeMap;

use lab_protocol::wire::metadata_records::UserScramCredentialRecord;
use lab_server::node::META_PROPERTIES;
use tracing::warn;

use super::{
    credentials::Credentials,
    disks,
    layout::{CONFIG_FILE, Layout, NodeEntry},
};
use crate::{
    base::{failure::Outcome, properties::ServerConfig},
    server::node,
};

impl Layout {
    /// Formats each log directory that is not formatted yet, except on a broker whose disk has failed. Fails before it
    /// formats any if the controllers lack the cluster's metadata.
    pub fn format_nodes(&self) -> Outcome {
        let users = self.initial_users()?;
        let working = self.file.nodes.iter().filter(|entry| !disks::has_failed(entry));
        let configs = working.map(config_of).collect::<Outcome<Vec<_>>>()?;
        node::check_quorum(&configs)?;

        for config in &configs {
            // A disk that a user has added or emptied looks the same as one that is only moved or unmounted.
            for dir in config.all_dirs() {
                if self.existed && dir.join(META_PROPERTIES).try_exists().is_ok_and(|exists| !exists) {
                    warn!(
                        "{} has no {META_PROPERTIES}, so node {} starts with it empty, and fetches what the others \
                         have. If its data was only moved or is not mounted, stop the cluster before clients write, \
                         and put the data back",
                        dir.display(),
                        config.node.node_id
                    );
                }
            }
            self.format_with(config, &users)?;
        }
        Ok(())
    }

    pub(super) fn format_node(&self, entry: &NodeEntry) -> Outcome {
        self.format_with(&config_of(entry)?, &self.initial_users()?)
    }

    fn initial_users(&self) -> Outcome<Vec<UserScramCredentialRecord>> {
        if self.file.secure { Credentials::read(&self.dir)?.scram_records() } else { Ok(Vec::new()) }
    }

    fn format_with(&self, config: &ServerConfig, users: &[UserScramCredentialRecord]) -> Outcome {
        if !config.data_dir.join(META_PROPERTIES).exists() {
            node::format_with(config, &self.file.cluster_id, &BTreeMap::new(), users)?;
        }
        node::format_new_dirs(config, &self.file.cluster_id).map(drop)
    }
}

fn config_of(entry: &NodeEntry) -> Outcome<ServerConfig> {
    node::read_config(&entry.dir.join(CONFIG_FILE))
}
