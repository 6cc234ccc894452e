//! Checks that a node can serve a data directory, before anything is written to it. The directory may have been
//! formatted or used by Apache Kafka, so each error includes the commands that make it usable.

use std::{fs, path::Path};

use lab_browse::command::quote;
use lab_server::{
    broker, controller,
    metadata::{configs, features},
    node::{self, BOOTSTRAP_CHECKPOINT, META_PROPERTIES, MetaProperties, StartError},
};
use lab_storage::disk::MemDisk;

use super::stored_metadata::StoredMetadata;
use crate::base::{
    disk::FileDisk,
    failure::{Failure, Outcome, While},
    properties::{self, LISTENERS, PROTOCOL_MAP, ServerConfig},
};

/// The node whose data directory is being checked before startup. Its paths and address are inserted into the repair
/// commands that error messages suggest.
struct Target<'a> {
    data_dir: &'a Path,
    config_file: &'a Path,
    /// The command-line option that points Kafka's tools at this node, such as `--bootstrap-server HOST:PORT`.
    bootstrap: String,
}

/// Checks, without writing anything, that the node can start on its data directory. Fails if the directory belongs to
/// another node or holds metadata that Kafka Lab does not support. `config_file` is used in error messages.
pub(super) fn check(config: &ServerConfig, config_file: &Path) -> Outcome {
    let data_dir = &config.data_dir;
    let bootstrap = match &config.controller_endpoint {
        Some(endpoint) if !config.broker => format!("--bootstrap-controller {endpoint}"),
        _ => format!("--bootstrap-server {}", config.node.advertised),
    };
    let target = Target { data_dir, config_file, bootstrap };
    // A broker that has run under the lab no longer updates Kafka's replica of the metadata log.
    let is_stale = !config.controller && data_dir.join(broker::METADATA_DIR).exists();
    let stored = if is_stale { StoredMetadata::default() } else { StoredMetadata::read(data_dir, config.controller) };
    target.check_features(&stored)?;
    let checked = match config.node.log_dirs.is_empty() {
        true => node::check_formatted(&identity(data_dir)?, &mut config.node.clone()),
        false => node::check_formatted(&FileDisk::of_node(data_dir, &config.node), &mut config.node.clone()),
    };
    match checked {
        Err(error @ StartError::LogDir { .. }) => return Err(Failure::new(error.to_string())),
        Err(error @ StartError::NotFormatted) if config.node.log_dirs.is_empty() => {
            let dir = data_dir.display();
            return Err(Failure::new(format!("No readable meta.properties files found. {dir}: {error}")));
        }
        checked => checked.doing(|| data_dir.display().to_string())?,
    }
    target.check_records(&stored)?;
    target.check_dynamic_listeners(config, &stored)?;
    super::check_quorum(std::slice::from_ref(config))?;
    // This is no error, because a new controller may have stopped before it fetched the upgrade.
    let is_static = stored.has_log && stored.features.get(configs::KRAFT_VERSION).is_none_or(|level| *level == 0);
    if config.controller && is_static && config.node.voters.is_empty() {
        tracing::warn!(
            "the metadata log is that of a static quorum (kraft.version=0), so this controller cannot vote without \
             controller.quorum.voters. Keep that setting until you have run \
             `kafka-features upgrade --feature kraft.version=1`"
        );
    }
    Ok(())
}

/// Checks only that Kafka Lab supports the feature levels stored in `data_dir`. Used when `config_file` is invalid, so
/// that both problems can be reported together.
pub(super) fn check_without_config(data_dir: &Path, config_file: &Path) -> Outcome {
    let target = Target { data_dir, config_file, bootstrap: "--bootstrap-server HOST:PORT".into() };
    target.check_features(&StoredMetadata::read(data_dir, true))
}

/// The `meta.properties` of a directory, if it is formatted and the file is intact.
pub(crate) fn meta_properties(data_dir: &Path) -> Option<MetaProperties> {
    MetaProperties::read(&identity(data_dir).ok()?).ok()?
}

/// Returns an in-memory disk that holds a copy of the `meta.properties` in `data_dir`, if there is one. This lets
/// startup checks read the file without opening a `FileDisk`, which would create a missing directory.
fn identity(data_dir: &Path) -> Outcome<MemDisk> {
    let path = data_dir.join(META_PROPERTIES);
    match fs::read(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(MemDisk::new()),
        bytes => {
            let bytes = bytes.doing(|| format!("cannot read {}", path.display()))?;
            Ok(MemDisk::with_files([(META_PROPERTIES.into(), bytes.into())]))
        }
    }
}

impl Target<'_> {
    fn failure(&self, problem: &str) -> Failure {
        Failure::new(format!("{} {problem}. Nothing was written to it.", self.data_dir.display()))
    }

    /// Checks that Kafka Lab supports every finalized feature level (Kafka: `ClusterControlManager.registerBroker`).
    fn check_features(&self, stored: &StoredMetadata) -> Outcome {
        let mut unsupported = Vec::new();
        let [mut disable, mut downgrade, mut upgrade] = [const { String::new() }; 3];
        for (name, &level) in stored.features.iter().filter(|(_, level)| **level != 0) {
            let supported = features::SUPPORTED.iter().find(|(known, ..)| known == name);
            match supported.map_or((0, 0), |&(_, min, max)| (min, max)) {
                (min, max) if (min..=max).contains(&level) => continue,
                _ if name == configs::KRAFT_VERSION && level == 1 => continue,
                (_, 0) => disable += &format!(" --feature {}", quote(name)),
                (min, _) if level < min => upgrade += &format!(" --feature {name}={min}"),
                (_, max) => downgrade += &format!(" --feature {name}={max}"),
            }
            unsupported.push(format!("{name}={level}"));
        }
        if unsupported.is_empty() {
            return Ok(());
        }
        let mut steps = vec!["Start Apache Kafka on this directory, run the following, and stop Kafka again:".into()];
        let changes = [("disable", disable), ("downgrade", downgrade), ("upgrade", upgrade)];
        for (verb, flags) in changes.iter().filter(|(_, flags)| !flags.is_empty()) {
            steps.push(format!("  kafka-features.sh {} {verb}{flags}", self.bootstrap));
        }
        if !stored.has_log {
            steps.push("The directory has no metadata log yet, so it can be formatted again instead:".into());
            steps.push(format!("  {}", self.format_again()));
        }
        let problem = format!("has feature levels that Kafka Lab does not support: {}", unsupported.join(", "));
        Err(self.failure(&problem).next(steps.join("\n  ")))
    }

    /// Returns a shell command that deletes the files written by `kafka-storage format`, and formats the directory
    /// again with the same cluster ID.
    fn format_again(&self) -> String {
        let paths =
            [META_PROPERTIES, BOOTSTRAP_CHECKPOINT, controller::METADATA_DIR].map(|name| self.data_dir.join(name));
        let paths: Vec<_> = paths.iter().filter(|path| path.exists()).map(|path| quoted_path(path)).collect();
        let id = meta_properties(self.data_dir).map(|meta| format!(" --cluster-id={}", quote(&meta.cluster_id)));
        let (config, id) = (quoted_path(self.config_file), id.unwrap_or_default());
        format!("rm -rf {} && kafka-lab format --config {config}{id}", paths.join(" "))
    }

    /// Fails if the stored cluster metadata has a record that Kafka Lab cannot decode. Skipping such a record could
    /// silently drop a restriction.
    fn check_records(&self, stored: &StoredMetadata) -> Outcome {
        let Some(cause) = &stored.unreadable else { return Ok(()) };
        Err(self.failure(&format!("has metadata that Kafka Lab cannot read: {cause}")).next(format!(
            "Delegation tokens and ZooKeeper migration records are not supported. Start Apache Kafka as \
             follows,\n  delete any tokens, wait a few seconds for a metadata snapshot, and stop Kafka again:\n    \
             kafka-server-start.sh {} --override metadata.log.max.snapshot.interval.ms=1000",
            quoted_path(self.config_file)
        )))
    }

    /// Fails if the broker's dynamic configuration secures a listener that its file does not. Checking `server.properties` is not
    /// enough, because dynamic listener settings override it (Kafka: `DynamicListenerConfig`).
    fn check_dynamic_listeners(&self, config: &ServerConfig, stored: &StoredMetadata) -> Outcome {
        let id = config.node.node_id.to_string();
        let dynamic = |key: &str| Some((key.to_owned(), stored.broker_configs.get(&(id.clone(), key.into()))?.clone()));
        let overrides: Vec<_> = [LISTENERS, PROTOCOL_MAP].into_iter().filter_map(dynamic).collect();
        if overrides.is_empty() {
            return Ok(());
        }
        // A broker rejects the deletion of a listener that it advertises by default; the controller does not.
        let controller = config.node.voters.first().map(|voter| voter.endpoint.to_string()).unwrap_or_default();
        let keys = overrides.iter().map(|(key, _)| key.as_str()).collect::<Vec<_>>().join(",");
        let pairs = config.node.properties.clone().into_iter().chain(overrides).collect();
        let Some(listener) = properties::secured_only_by(&pairs, config) else { return Ok(()) };
        Err(self.failure(&format!("has a dynamic configuration in which {listener}, unlike server.properties")).next(
            format!(
                "The lab reads listeners only from the file, so put the same settings there.\n  \
             To drop them instead, start Apache Kafka on this directory, run the following, and stop Kafka again:\n    \
             kafka-configs.sh --bootstrap-controller {controller} --alter \
             --entity-type brokers --entity-name {id} --delete-config {keys}"
            ),
        ))
    }
}

pub(crate) fn quoted_path(path: &Path) -> String {
    quote(&std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).to_string_lossy())
}
