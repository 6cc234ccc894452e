//! `format`: prepares the data directory of a node.

use crate::{
    failure::{Failure, Outcome},
    node,
};

pub(super) fn run(config: &std::path::Path, cluster_id: Option<String>) -> Outcome {
    if let Some(id) = &cluster_id
        && lab_core::id::Uuid::parse(id).is_none()
    {
        return Err(Failure::usage(format!("--cluster-id {id} is no Kafka id: 22 characters of URL-safe base64")));
    }
    let config = node::read_config(config)?;
    for warning in &config.warnings {
        tracing::warn!("{warning}");
    }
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
