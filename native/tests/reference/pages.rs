//! Finds the pages of the manual.

use std::path::{Path, PathBuf};

/// Returns the Markdown files in `dir` and its subdirectories, sorted by path.
pub(crate) fn pages_under(dir: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for path in crate::checkout::entries(dir) {
        if path.is_dir() {
            pages.extend(pages_under(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages.sort();
    pages
}
