//! The data directory of a container whose variables name none.
//!
//! A Compose file mounts its volume where the image that it was written for keeps its data. Kafka's own default is under
//! `/tmp`, which goes with the container.

use std::{
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
};

use super::{bitnami, environment::Variable};
use crate::base::failure::{Failure, Outcome};

/// The data directories of other images, relative to the root directory.
const BITNAMI: &str = "bitnami/kafka/data";
const CONFLUENT: &str = "var/lib/kafka/data";
/// A file that shows that the root directory is the image's. On a host, those directories belong to another Kafka.
const IMAGE_MARK: &str = "usr/local/share/container/entrypoint";

/// Returns the directory to use in place of `default`, if there is one, in the container whose root directory is `root`.
pub(super) fn find(root: &Path, variables: &[Variable], default: &str) -> Outcome<Option<PathBuf>> {
    let is_container = root != Path::new("/") || root.join(IMAGE_MARK).exists();
    if !is_container || variables.iter().any(|one| matches!(one.key.as_str(), "log.dirs" | "log.dir")) {
        return Ok(None);
    }

    let is_for_bitnami = variables.iter().any(|one| one.name.starts_with(bitnami::PREFIX));
    let [own, other] = if is_for_bitnami { [BITNAMI, CONFLUENT] } else { [CONFLUENT, BITNAMI] };
    let default = root.join(default.trim_start_matches('/'));
    let candidates = [root.join(own), root.join(other), default.clone()];

    let formatted = Vec::from_iter(candidates.iter().filter(|dir| dir.join("meta.properties").exists()));
    let chosen = match formatted[..] {
        [only] => Some(only),
        [first, second, ..] => {
            return Err(Failure::new(format!("both {} and {} hold a node's data", first.display(), second.display()))
                .next("Name the right one in KAFKA_LOG_DIRS."));
        }
        [] => {
            let mounted = candidates.iter().find(|dir| is_on_volume(root, dir));
            mounted.or_else(|| candidates.first().filter(|own| own.parent().is_some_and(Path::exists)))
        }
    };
    Ok(chosen.filter(|dir| **dir != default).cloned())
}

/// Whether `dir`, which need not exist yet, is on another file system than `root`.
fn is_on_volume(root: &Path, dir: &Path) -> bool {
    let device = |path: &Path| path.ancestors().find_map(|it| it.metadata().ok()).map(|it| it.dev());
    device(dir) != device(root)
}
