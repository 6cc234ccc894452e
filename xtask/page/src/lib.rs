//! The part of xtask that builds and serves the page. It is a crate of its own, so that a first build does not wait for
//! the tests, benchmarks and comparisons.

pub mod page;
pub mod tools;

use std::path::{Path, PathBuf};

/// Returns the workspace root, regardless of the current directory.
pub fn root() -> PathBuf {
    let mut directories = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    directories.nth(2).expect("this crate is in xtask/page").to_path_buf()
}
