//! `node`: one node in the foreground, configured by a file, by `KAFKA_*` variables, or by both.

use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::Args;
use lab_server::node::BOOTSTRAP_CHECKPOINT;
use tracing::{info, warn};

use super::format;
use crate::{
    base::{
        failure::{Failure, Outcome},
        properties::{
            ServerConfig,
            environment::{self, Environment},
        },
    },
    server::node::{self, endpoint},
};

/// The cluster ID used when none is given. It is the default of the `apache/kafka` Docker image, so compose files that
/// do not set `CLUSTER_ID` rely on it.
const IMAGE_CLUSTER_ID: &str = "5L6g3nShT-eMCtK--X86sw";

#[derive(Debug, Args)]
pub(super) struct NodeArgs {
    /// Kafka's server.properties. Variables such as KAFKA_NODE_ID override it, or replace it if there is none [default:
    /// /mnt/shared/config/server.properties, if it exists]
    #[arg(short, long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Format the data directory if it is empty. This is the default without --config
    #[arg(long)]
    format: bool,
    /// The cluster that the data directory must belong to [default with --format: $CLUSTER_ID]
    #[arg(short = 't', long, value_name = "ID", allow_hyphen_values = true)]
    cluster_id: Option<String>,
    /// Serve /metrics and /healthz of this node on this port
    #[arg(long, value_name = "PORT")]
    metrics_port: Option<u16>,
    /// The address that --metrics-port binds [default: 127.0.0.1]
    #[arg(long, value_name = "HOST", requires = "metrics_port")]
    metrics_host: Option<String>,
    #[arg(long, hide = true)]
    supervised: bool,
    #[arg(long, hide = true)]
    origin_us: Option<u64>,
    /// The directory that tests use in place of a container's root, when the node looks for mounted files
    #[arg(long, hide = true, default_value = "/")]
    mount_root: PathBuf,
    /// Record the node's input for `kafka-lab replay`. Restarts write to FILE.2, FILE.3, ...
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
}

pub(super) fn run(args: NodeArgs) -> Outcome {
    let NodeArgs { config: given, cluster_id, metrics_port, metrics_host, supervised, origin_us, record, .. } = args;
    let format = args.format || given.is_none();
    let file = if given.is_some() { given } else { environment::mounted_file(&args.mount_root)? };
    let environment = if supervised { Environment::default() } else { Environment::read(&args.mount_root)? };
    let config = node::config::read_in(file.as_deref(), &environment)?;
    let mut options = node::Options { supervised, origin_us, cluster_id, record, metrics_port, metrics_host };
    if format {
        options.cluster_id =
            options.cluster_id.or_else(|| std::env::var("CLUSTER_ID").ok().filter(|id| !id.is_empty()));
        let is_new = |dir: &&PathBuf| matches!(format::stored_identity(dir), Ok(None));
        config.all_dirs().iter().filter(is_new).try_for_each(|dir| check_empty(dir))?;
        match format::stored_identity(&config.data_dir)? {
            None => format_empty_directory(&config, &options)?,
            Some(stored) => {
                for (dir, _) in node::format_new_dirs(&config, &stored.cluster_id)? {
                    warn!("formatted the empty log directory {dir}");
                }
            }
        }
    }
    node::run_configured(config, file.as_deref().unwrap_or(Path::new("server.properties")), &options)
}

fn check_empty(path: &Path) -> Outcome {
    let dir = path.display();
    let names = fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.file_name());
    // A new volume may have the first two, and a format that was interrupted leaves the third.
    let is_harmless =
        |name: &str| name.starts_with('.') || name == "lost+found" || name.starts_with(BOOTSTRAP_CHECKPOINT);
    if let Some(name) = names.map(|name| name.to_string_lossy().into_owned()).find(|name| !is_harmless(name)) {
        return Err(Failure::new(format!("{dir} is not formatted, and it is not empty: it contains {name}"))
            .escaped()
            .next("Restore its meta.properties, or choose an empty directory (log.dirs)."));
    }
    Ok(())
}

/// Formats the node's empty directories. First checks that the node's ports are free and that the cluster ID is valid,
/// so that a failed check leaves them unchanged.
fn format_empty_directory(config: &ServerConfig, options: &node::Options) -> Outcome {
    let dir = config.data_dir.display();
    // Only the operator knows whether a controller of a dynamic quorum starts a cluster or joins one.
    let voters = super::initial_voters::QuorumArgs::default().voters(config, &Default::default());
    voters.map_err(|failure| failure.next("Run kafka-lab format with that option first."))?;
    node::check_ports(config)?;
    if let Some(port) = options.metrics_port {
        endpoint::metrics_login(config)?;
        endpoint::bind_metrics(options.metrics_host.as_deref(), port)?;
    }

    let mut users = Vec::new();
    let given = format::join_cluster(config, options.cluster_id.as_deref(), &mut users)?;
    let id = given.as_deref().unwrap_or(IMAGE_CLUSTER_ID);
    if id.is_empty() || !id.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)) {
        return Err(Failure::usage(format!("the cluster id {id:?} may contain only letters, digits, - and _")));
    }
    if given.is_none() && !format::is_only_voter(config) {
        warn!("CLUSTER_ID is not set, so this node uses {id}. All nodes of a cluster need the same cluster id");
    }
    node::format_with(config, id, &Default::default(), &users)?;
    info!("formatted {dir} for node {} of cluster {id}", config.node.node_id);
    Ok(())
}
