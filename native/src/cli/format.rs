//! `format`: prepares the data directory of a node, with the flags of `kafka-storage format`.

use std::{
    collections::BTreeMap,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use clap::Args;
use lab_protocol::wire::metadata_records::UserScramCredentialRecord;
use lab_server::{
    metadata::{
        configs::KRAFT_VERSION,
        features::{KAFKA_FEATURES, SUPPORTED, metadata_version_level},
    },
    node::{META_PROPERTIES, MetaProperties},
    raft::DYNAMIC_KRAFT_VERSION,
};

use super::{initial_voters::QuorumArgs, scram};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        java_options::JavaOptions,
        properties::{ServerConfig, environment::Environment},
        random::random_uuid,
    },
    cluster::supervisor::prepare::Membership,
    server::node,
};

#[derive(Debug, Args)]
pub(super) struct FormatArgs {
    /// Kafka's server.properties. KAFKA_* variables override it, as they do for `node`
    #[arg(short, long, value_name = "FILE")]
    config: PathBuf,
    /// The ID shared by all nodes of the cluster, as printed by kafka-storage random-uuid [default: a random ID]
    #[arg(short = 't', long, value_name = "ID", allow_hyphen_values = true)]
    cluster_id: Option<String>,
    #[command(flatten)]
    options: FormatOptions,
}

// The options that `kafka-storage format` has too.
#[derive(Debug, Args)]
pub(super) struct FormatOptions {
    /// Accept directories that are already formatted for this cluster and node, and format only the others
    #[arg(short = 'g', long)]
    pub ignore_formatted: bool,
    #[command(flatten)]
    pub quorum: QuorumArgs,
    /// Start with the feature levels of this release of Kafka, such as 4.3, instead of the latest
    #[arg(short, long, value_name = "VERSION")]
    pub release_version: Option<String>,
    /// Start a feature at this level instead of its default. May be repeated
    #[arg(short, long, value_name = "NAME=LEVEL")]
    pub feature: Vec<String>,
    /// Create a SCRAM user with the cluster, as in 'SCRAM-SHA-256=[name=alice,password=secret]'. May be repeated
    #[arg(short = 'S', long, value_name = "CREDENTIAL")]
    pub add_scram: Vec<String>,
}

pub(super) fn run(args: &FormatArgs) -> Outcome {
    args.cluster_id.as_deref().map_or(Ok(()), check_cluster_id)?;
    let features = feature_levels(&args.options)?;
    let mut credentials = scram::credentials(&args.options.add_scram)?;
    let environment = Environment { only_formats: true, ..Environment::read(Path::new("/"))? };
    let config = with_warnings(node::config::read_in(Some(&args.config), &environment)?);
    let voters = args.options.quorum.voters(&config, &features)?;
    let dir = config.data_dir.display();
    let formatted = formatted_dirs(&config)?;
    if let Some((path, stored)) = formatted.first().filter(|(path, _)| *path != config.data_dir)
        && !args.options.ignore_formatted
    {
        let (path, node) = (path.display(), &stored.node_id);
        return Err(Failure::new(format!(
            "{path} is already formatted for node {node} of cluster {}",
            stored.cluster_id
        ))
        .next("Add --ignore-formatted to format only the other directories."));
    }
    let known = formatted.first().filter(|_| args.options.ignore_formatted);
    if let Some((path, stored)) = known {
        check_identity(&config, path, args.cluster_id.as_deref(), stored)?;
    }
    if let Some((_, stored)) = known.filter(|(path, _)| *path == config.data_dir) {
        println!("{dir} is already formatted for node {} of cluster {}", stored.node_id, stored.cluster_id);
        for (dir, id) in node::format_new_dirs(&config, &stored.cluster_id)? {
            println!("formatted {dir} for node {} of cluster {}, directory id {id}", stored.node_id, stored.cluster_id);
        }
        warn_of_ignored_users(&args.options.add_scram);
        return Ok(());
    }
    let given = args.cluster_id.clone().or_else(|| known.map(|(_, stored)| stored.cluster_id.clone()));
    let given = join_cluster(&config, given.as_deref(), &mut credentials)?;
    if given.is_none() && args.options.quorum.joins_existing_cluster() {
        return Err(Failure::usage("--no-initial-controllers needs the --cluster-id of the cluster to join")
            .next("`kafka-storage info` prints it on one of that cluster's nodes."));
    }
    let id = given.clone().unwrap_or_else(|| random_uuid().to_string());
    node::format_with_voters(&config, &id, &features, &credentials, &voters)?;
    for (dir, meta) in formatted_dirs(&config)?.iter().filter(|dir| !formatted.contains(dir)) {
        let dir = dir.display();
        println!("formatted {dir} for node {} of cluster {id}, directory id {}", meta.node_id, meta.directory_id);
    }
    if given.is_none() && !is_only_voter(&config) && voters.len() != 1 {
        tracing::warn!("all nodes of a cluster need the same cluster id: format the others with --cluster-id {id}");
    }
    Ok(())
}

/// Returns the cluster ID with which to format a node, which is the `given` one for a standalone node.
///
/// A node of `up` could not start with another ID than its cluster's, or without that cluster's users. Those are added to
/// `users`.
pub(super) fn join_cluster(
    config: &ServerConfig,
    given: Option<&str>,
    users: &mut Vec<UserScramCredentialRecord>,
) -> Outcome<Option<String>> {
    let Some(cluster) = Membership::of(config)? else { return Ok(given.map(String::from)) };
    if let Some(other) = given.filter(|id| *id != cluster.cluster_id) {
        let cause = format!("node {} belongs to cluster {}, not to {other}", config.node.node_id, cluster.cluster_id);
        return Err(
            Failure::new(cause).next("Nothing was written. `kafka-lab up` and `kafka-lab start` format it themselves.")
        );
    }

    users.splice(..0, cluster.users);
    Ok(Some(cluster.cluster_id))
}

/// Logs that the `--add-scram` arguments, if any, have no effect on a formatted directory.
pub(super) fn warn_of_ignored_users(add_scram: &[String]) {
    if !add_scram.is_empty() {
        tracing::warn!(
            "--add-scram added no user, because the directory is already formatted: use kafka-configs --alter \
             --entity-type users on the running cluster"
        );
    }
}

/// Parses `--feature NAME=LEVEL` and `--release-version`. Fails for a level that Kafka Lab does not support.
pub(super) fn feature_levels(options: &FormatOptions) -> Outcome<BTreeMap<String, i16>> {
    let release = options.release_version.as_deref().map(metadata_version_level).transpose().map_err(Failure::usage)?;
    let release = release.map(|level| format!("metadata.version={level}"));
    let mut levels = BTreeMap::new();
    for text in release.iter().chain(&options.feature) {
        let parsed = text.split_once('=').and_then(|(name, level)| Some((name.trim(), level.trim().parse().ok()?)));
        let (name, level) = parsed.ok_or_else(|| Failure::usage(format!("--feature {text}: expected NAME=LEVEL")))?;
        let Some(&(_, min, max)) = SUPPORTED.iter().find(|(known, ..)| *known == name) else {
            return Err(Failure::usage(format!("Unsupported feature: {name}"))
                .next(format!("The features are {}.", KAFKA_FEATURES.join(", "))));
        };
        let max = if name == KRAFT_VERSION { DYNAMIC_KRAFT_VERSION } else { max };
        if !(min..=max).contains(&level) {
            let range = if min == max { format!("only level {min}") } else { format!("levels {min} to {max}") };
            return Err(Failure::usage(format!("--feature {text} is not supported: the lab has {range} of {name}")));
        }
        if levels.insert(name.to_owned(), level).is_some() {
            return Err(Failure::usage(format!("Feature {name} was specified more than once.")));
        }
    }
    Ok(levels)
}

pub(super) fn is_only_voter(config: &ServerConfig) -> bool {
    config.controller && config.node.voters.len() == 1
}

pub(super) fn check_cluster_id(id: &str) -> Outcome {
    if lab_common::id::Uuid::parse(id).is_none() {
        return Err(Failure::usage(format!("invalid --cluster-id {id}: expected 22 characters of URL-safe base64")));
    }
    Ok(())
}

/// Checks that a data directory belongs to this node and cluster, according to its `meta.properties` (`stored`). If
/// `cluster_id` is `None`, only the node ID is checked.
pub(super) fn check_identity(
    config: &ServerConfig,
    dir: &Path,
    cluster_id: Option<&str>,
    stored: &MetaProperties,
) -> Outcome {
    let (node_id, dir) = (config.node.node_id.to_string(), dir.display());
    let cluster_id = cluster_id.unwrap_or(&stored.cluster_id);
    for (key, expected, found) in
        [("cluster.id", cluster_id, &stored.cluster_id), ("node.id", &node_id, &stored.node_id)]
    {
        if expected != found {
            return Err(Failure::new(format!(
                "Invalid {key} in: {dir}/{META_PROPERTIES}. Expected {expected}, but read {found}"
            )));
        }
    }
    Ok(())
}

/// Returns the node's formatted directories, beginning with that of the metadata log. Any other that cannot be read is
/// left out, because the node starts without it.
pub(super) fn formatted_dirs(config: &ServerConfig) -> Outcome<Vec<(PathBuf, MetaProperties)>> {
    stored_identity(&config.data_dir)?;
    let formatted = |dir: PathBuf| stored_identity(&dir).ok().flatten().map(|stored| (dir, stored));
    Ok(config.all_dirs().into_iter().filter_map(formatted).collect())
}

/// Reads `meta.properties` from the data directory `dir`, without creating anything. Returns `None` if the directory is
/// not formatted.
pub(super) fn stored_identity(dir: &Path) -> Outcome<Option<MetaProperties>> {
    let path = dir.join(META_PROPERTIES);
    let reading = || format!("cannot read {}", path.display());
    match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        text => MetaProperties::parse(&text.doing(reading)?).map(Some).doing(reading),
    }
}

/// Reads a `server.properties` for `kafka-storage`, which takes no settings from variables, and logs its warnings.
pub(super) fn read_config(path: &Path) -> Outcome<ServerConfig> {
    let environment = Environment { only_formats: true, java: JavaOptions::of_process(), ..Environment::default() };
    node::config::read_in(Some(path), &environment).map(with_warnings)
}

fn with_warnings(config: ServerConfig) -> ServerConfig {
    for warning in &config.warnings {
        tracing::warn!("{warning}");
    }
    config
}
