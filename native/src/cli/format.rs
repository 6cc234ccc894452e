//! `format`: prepares the data directory of a node.

use std::path::Path;

use crate::{
    failure::{Failure, Outcome},
    node,
    properties::ServerConfig,
};

pub(super) fn run(config: &Path, cluster_id: Option<String>) -> Outcome {
    cluster_id.as_deref().map_or(Ok(()), check_cluster_id)?;
    let config = read_config(config)?;
    let id = cluster_id.unwrap_or_else(|| node::random_uuid().to_string());
    let meta = node::format(&config, &id)?;
    println!(
        "formatted {} for node {} of cluster {}, directory id {}",
        config.data_dir.display(),
        meta.node_id,
        meta.cluster_id,
        meta.directory_id
    );
    Ok(())
}

pub(super) fn check_cluster_id(id: &str) -> Outcome {
    if lab_core::id::Uuid::parse(id).is_none() {
        return Err(Failure::usage(format!("--cluster-id {id} is no Kafka id: 22 characters of URL-safe base64")));
    }
    Ok(())
}

/// Reads a `server.properties` and logs its warnings.
pub(super) fn read_config(path: &Path) -> Outcome<ServerConfig> {
    let config = node::read_config(path)?;
    for warning in &config.warnings {
        tracing::warn!("{warning}");
    }
    Ok(config)
}
