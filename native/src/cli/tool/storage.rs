//! `kafka-storage`: formats and inspects the data directory of a node (`kafka.tools.StorageTool`).

use std::path::{Path, PathBuf};

use clap::Parser;
use lab_core::{
    metadata::{
        configs::METADATA_VERSION,
        features::{KAFKA_FEATURES, METADATA_VERSION_LEVEL, level_name},
        record::MetadataRecord,
    },
    node::{MetaProperties, bootstrap_records},
};

use crate::{
    cli::{self, format::stored_identity, print},
    failure::{Failure, Outcome},
    node,
};

/// The space-separated subcommands and options of Apache Kafka's `kafka-storage` that this implementation rejects.
const UNSUPPORTED: &str = "version-mapping feature-dependencies --add-scram -S --release-version -r \
                           --no-initial-controllers -N --initial-controllers -I";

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
        /// Succeed if the directory is already formatted for this cluster and node
        #[arg(short = 'g', long)]
        ignore_formatted: bool,
        /// Require this node to be the only controller
        #[arg(short, long)]
        standalone: bool,
        /// Require a feature level. Only the level that kafka-lab always formats with is accepted
        #[arg(short, long, value_name = "NAME=LEVEL")]
        feature: Vec<String>,
    },
}

/// Runs `kafka-storage`. `words` is the tool's name followed by its arguments. Every failure exits with status 1, as
/// with the other tools.
pub(super) fn run(words: &[String]) -> Outcome {
    let is_given = |name: &&str| words.iter().any(|word| word.split('=').next() == Some(*name));
    if let Some(name) = UNSUPPORTED.split(' ').find(is_given) {
        return Err(Failure::new(format!("only Apache Kafka's kafka-storage has {name}"))
            .next("The lab formats for static voters (controller.quorum.voters), with fixed feature levels."));
    }
    let result = match Storage::try_parse_from(words) {
        Ok(Storage::RandomUuid) => {
            print::line(&node::random_uuid().to_string());
            Ok(())
        }
        Ok(Storage::Info { config }) => info(&config),
        Ok(Storage::Format { config, cluster_id, ignore_formatted, standalone, feature }) => {
            format(&config, &cluster_id, ignore_formatted, standalone, &feature)
        }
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

fn format(config: &Path, cluster_id: &str, ignore_formatted: bool, standalone: bool, features: &[String]) -> Outcome {
    cli::format::check_cluster_id(cluster_id)?;
    features.iter().try_for_each(|feature| check_feature(feature))?;
    let config = cli::format::read_config(config)?;
    if standalone {
        cli::format::check_standalone(&config)?;
    }
    let dir = config.data_dir.display();
    let Some(stored) = stored_identity(&config.data_dir)? else {
        node::format(&config, cluster_id)?;
        let version = level_name(METADATA_VERSION, METADATA_VERSION_LEVEL);
        print::line(&format!("Formatting metadata directory {dir} with metadata.version {version}."));
        return Ok(());
    };
    cli::format::check_identity(&config, Some(cluster_id), &stored)?;
    if !ignore_formatted {
        return Err(Failure::new(format!("Log directory {dir} is already formatted."))
            .next("Use --ignore-formatted to accept a formatted directory."));
    }
    print::line("All of the log directories are already formatted.");
    Ok(())
}

/// Validates one `--feature NAME=LEVEL` argument of `kafka-storage`. Kafka Lab always formats a data directory with the
/// same level for each feature, so any other level is rejected.
fn check_feature(text: &str) -> Outcome {
    let parsed = text.split_once('=').and_then(|(name, level)| Some((name.trim(), level.trim().parse::<i16>().ok()?)));
    let (name, level) = parsed.ok_or_else(|| Failure::new(format!("--feature {text}: expected NAME=LEVEL")))?;
    if !KAFKA_FEATURES.contains(&name) {
        return Err(Failure::new(format!("Unsupported feature: {name}"))
            .next(format!("The features are {}.", KAFKA_FEATURES.join(", "))));
    }
    let formatted = bootstrap_records().into_iter().find_map(|record| match record {
        MetadataRecord::FeatureLevel(feature) if feature.name == name => Some(feature.feature_level),
        _ => None,
    });
    match formatted.unwrap_or(0) {
        formatted if formatted == level => Ok(()),
        formatted => {
            Err(Failure::new(format!("--feature {text} is not supported: the lab formats {name}={formatted}")))
        }
    }
}
