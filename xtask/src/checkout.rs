//! Lists the directories of the repository, without the files that macOS leaves in them.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};

/// Returns the sorted absolute paths in `directory`, which is absolute or relative to the workspace root.
pub(crate) fn entries(directory: impl AsRef<Path>) -> Result<Vec<PathBuf>> {
    let directory = crate::root().join(directory);
    let mut paths = Vec::new();
    for entry in fs::read_dir(&directory).with_context(|| format!("cannot list {}", directory.display()))? {
        paths.push(entry?.path());
    }

    paths.retain(|path| !is_macos_metadata(path));
    paths.sort();
    Ok(paths)
}

/// Whether `path` is a `.DS_Store` or a `._NAME`. The latter is binary, whatever its extension.
pub(crate) fn is_macos_metadata(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name == ".DS_Store" || name.to_string_lossy().starts_with("._"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_listing_has_the_metadata_of_macos() {
        let directory = tempfile::tempdir().unwrap();
        for name in [".DS_Store", "._main.rs", ".npmrc", "main.rs"] {
            fs::write(directory.path().join(name), [0, 0xff]).unwrap();
        }

        let expected = [".npmrc", "main.rs"];
        assert_eq!(entries(directory.path()).unwrap(), expected.map(|name| directory.path().join(name)));
        assert_eq!(crate::tidy::files(directory.path()).unwrap(), expected.map(PathBuf::from));
    }
}
