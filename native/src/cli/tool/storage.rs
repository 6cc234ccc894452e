//! `kafka-storage`: formats and inspects the data directory of a node (`kafka.tools.StorageTool`).

use std::path::{Path, PathBuf};

use clap::Parser;
use lab_core::{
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
    let dir = cli::format::read_config(config)?.data_dir;
    let section = |heading: &str, rest: &str| {
        print::line(heading);
        print::line(&format!("  {}{rest}", dir.display()));
        print::line("");
    };
    let problem = |what: &str| -> Outcome {
        section("Found problem:", what);
        Err(Failure::exit(1))
    };
    if !dir.is_dir() {
        return problem(if dir.exists() { " is not a directory" } else { " does not exist" });
    }
    section("Found log directory:", "");
    let Some(MetaProperties { cluster_id, node_id, directory_id }) = stored_identity(&dir)? else {
        return problem(" is not formatted.");
    };
    print::line(&format!(
        "Found metadata: {{cluster.id={cluster_id}, directory.id={directory_id}, node.id={node_id}, version=1}}"
    ));
    print::line("");
    Ok(())
}

fn format(config: &Path, cluster_id: &str, options: &FormatOptions) -> Outcome {
    let FormatOptions { ignore_formatted, quorum, add_scram: scram, .. } = options;
    cli::format::check_cluster_id(cluster_id)?;
    let features = cli::format::feature_levels(options)?;
    let credentials = cli::scram::credentials(scram)?;
    let config = cli::format::read_config(config)?;
    let voters = quorum.voters(&config, &features)?;
    let dir = config.data_dir.display();
    let Some(stored) = stored_identity(&config.data_dir)? else {
        node::format_with_voters(&config, cluster_id, &features, &credentials, &voters)?;
        let version = level_name(METADATA_VERSION, *features.get(METADATA_VERSION).unwrap_or(&METADATA_VERSION_LEVEL));
        let kind = match voters.iter().find(|voter| voter.key.id == config.node.node_id) {
            Some(_) => "dynamic metadata voter",
            None if voters.is_empty() => "metadata",
            None => "dynamic metadata",
        };
        print::line(&format!("Formatting {kind} directory {dir} with metadata.version {version}."));
        return Ok(());
    };
    cli::format::check_identity(&config, Some(cluster_id), &stored)?;
    if !ignore_formatted {
        return Err(Failure::new(format!("Log directory {dir} is already formatted."))
            .next("Use --ignore-formatted to accept a formatted directory."));
    }
    print::line("All of the log directories are already formatted.");
    cli::format::warn_of_ignored_users(scram);
    Ok(())
}
