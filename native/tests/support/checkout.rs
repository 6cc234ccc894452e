//! Lists the directories of the repository.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// Returns the sorted paths in `directory`, except hidden ones such as the `.DS_Store` and `._NAME` of macOS.
pub(crate) fn entries(directory: impl AsRef<Path>) -> Vec<PathBuf> {
    let all = fs::read_dir(directory).unwrap().map(Result::unwrap);
    let visible = all.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));

    let mut paths = Vec::from_iter(visible.map(|entry| entry.path()));
    paths.sort();
    paths
}
