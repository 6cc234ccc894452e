//! Choices that depend on the Git commit: the same for every run on one commit, and different for the next.

use std::hash::{DefaultHasher, Hash, Hasher};

use anyhow::Result;
use xshell::{Shell, cmd};

/// Returns the hash of the commit that is checked out.
pub(crate) fn current(sh: &Shell) -> Result<String> {
    Ok(cmd!(sh, "git rev-parse HEAD").quiet().read()?)
}

/// Returns a pseudo-random number for `name`. Sorting by it gives a different order for each `commit`.
pub(crate) fn rank(name: &str, commit: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (name, commit).hash(&mut hasher);
    hasher.finish()
}
