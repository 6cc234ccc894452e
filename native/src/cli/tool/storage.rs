//! `kafka-storage`: formats and inspects the data directory of a node (`kafka.tools.StorageTool`).

use std::path::{Path, PathBuf};

use clap::Parser;
use lab_server::{
    metadata::{
        configs::METADATA_VERSION,
        features::{METADATA_VERSION_LEVEL, level_name},
    },
    node::MetaProperties,
};

use crate::{
    base::{
        failure::{Failure, Outcome},
        random::random_uuid,
    },
    cli::{
        self,
        format::{FormatOptions, stored_identity},
        print,
    },
    server::node,
};

/// The space-separated subcommands of Apache Kafka's `kafka-storage` that this implementation rejects.
const UNSUPPORTED: &str = "version-mapping feature-dependencies";

/// Format and inspect a data directory, and generate cluster IDs
#[derive(Debug, Parser)]
#[command(name = "kafka-storage", infer_long_args = true, disable_help_subcommand = true)]
enum Storage {
    /// Print a random cluster ID
    RandomUuid,
    /// Print the identity that is stored in a node's data directory
    Info {
        /// The node's server.properties
        #[arg(short, long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Format a node's data directory
    Format {
        /// The node's server.properties
        #[arg(short, long, value_name = "FILE")]
        config: PathBuf,
        /// The ID shared by all nodes of the cluster, as printed by random-uuid
        #[arg(short = 't', long, value_name = "ID", allow_hyphen_values = true)]
        cluster_id: String,
        #[command(flatten)]
        options: FormatOptions,
    },
}

/// Runs `kafka-storage`. `words` is the tool's name followed by its arguments. Every failure exits with status 1, as
/// with the other tools.
pub(super) fn run(words: &[String]) -> Outcome {
    let is_given = |name: &&str| words.iter().any(|word| word.split('=').next() == Some(*name));
    if let Some(name) = UNSUPPORTED.split(' ').find(is_given) {
        return Err(Failure::new(format!("only Apache Kafka's kafka-storage has {name}")));
    }
    let result = match Storage::try_parse_from(words) {
        Ok(Storage::RandomUuid) => {
            print::line(&random_uuid().to_string());
            Ok(())
        }
        Ok(Storage::Info { config }) => info(&config),
        Ok(Storage::Format { config, cluster_id, options }) => format(&config, &cluster_id, &options),
        Err(error) => {
            let _ = error.print();
            if error.use_stderr() { Err(Failure::exit(1)) } else { Ok(()) }
        }
    };
    result.map_err(|failure| Failure::new(failure.to_string()))
}

fn info(config: &Path) -> Outcome {
    let section = |noun: [&str; 2], lines: &[String]| {
        if !lines.is_empty() {
            print::line(&format!("Found {}:", noun[usize::from(lines.len() > 1)]));
            lines.iter().for_each(|line| print::line(&format!("  {line}")));
            print::line("");
        }
    };
    let mut dirs = cli::format::read_config(config)?.all_dirs();
    dirs.sort();
    let (mut found, mut problems, mut first) = (Vec::new(), Vec::new(), None::<MetaProperties>);
    for dir in &dirs {
        let name = dir.display();
        if !dir.is_dir() {
            problems.push(format!("{name} {}", if dir.exists() { "is not a directory" } else { "does not exist" }));
            continue;
        }
        found.push(name.to_string());
        match (stored_identity(dir)?, &first) {
            (None, _) => problems.push(format!("{name} is not formatted.")),
            (stored, None) => first = stored,
            (Some(stored), Some(first)) if stored.cluster_id != first.cluster_id => {
                problems.push("Mismatched cluster IDs between storage directories.".into());
            }
            (Some(stored), Some(first)) if stored.node_id != first.node_id => {
                problems.push("Mismatched node IDs between storage directories.".into());
            }
            _ => {}
        }
    }
    section(["log directory", "log directories"], &found);
    if let Some(MetaProperties { cluster_id, node_id, directory_id }) = first {
        print::line(&format!(
            "Found metadata: {{cluster.id={cluster_id}, directory.id={directory_id}, node.id={node_id}, version=1}}"
        ));
        print::line("");
    }
    section(["problem", "problems"], &problems);
    if problems.is_empty() { Ok(()) } else { Err(Failure::exit(1)) }
}

fn format(config: &Path, cluster_id: &str, options: &FormatOptions) -> Outcome {
    let FormatOptions { ignore_formatted, quorum, add_scram: scram, .. } = options;
    cli::format::check_cluster_id(cluster_id)?;
    let features = cli::format::feature_levels(options)?;
    let mut credentials = cli::scram::credentials(scram)?;
    let config = cli::format::read_config(config)?;
    let voters = quorum.voters(&config, &features)?;
    let formatted = cli::format::formatted_dirs(&config)?;
    for (dir, stored) in &formatted {
        cli::format::check_identity(&config, dir, Some(cluster_id), stored)?;
    }
    if let Some((dir, _)) = formatted.first().filter(|_| !ignore_formatted) {
        return Err(Failure::new(format!("Log directory {} is already formatted.", dir.display()))
            .next("Use --ignore-formatted to accept a formatted directory."));
    }
    if formatted.iter().any(|(dir, _)| *dir == config.data_dir) {
        node::format_new_dirs(&config, cluster_id)?;
        cli::format::warn_of_ignored_users(scram);
    } else {
        cli::format::join_cluster(&config, Some(cluster_id), &mut credentials)?;
        node::format_with_voters(&config, cluster_id, &features, &credentials, &voters)?;
    }
    let new: Vec<_> = cli::format::formatted_dirs(&config)?.into_iter().filter(|it| !formatted.contains(it)).collect();
    if new.is_empty() {
        print::line("All of the log directories are already formatted.");
    }
    let version = level_name(METADATA_VERSION, *features.get(METADATA_VERSION).unwrap_or(&METADATA_VERSION_LEVEL));
    for (dir, _) in new {
        let kind = match voters.iter().find(|voter| voter.key.id == config.node.node_id) {
            _ if dir != config.data_dir => "data",
            Some(_) => "dynamic metadata voter",
            None if voters.is_empty() => "metadata",
            None => "dynamic metadata",
        };
        print::line(&format!("Formatting {kind} directory {} with metadata.version {version}.", dir.display()));
    }
    Ok(())
}
