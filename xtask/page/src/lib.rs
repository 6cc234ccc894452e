//! The part of xtask that builds and serves the page. It is a crate of its own, so that a first build does not wait for
//! the tests, benchmarks and comparisons.

mod gzip;
pub mod module;
pub mod page;
mod sources;
pub mod tools;

use std::{
    path::{Path, PathBuf},
    sync::LazyLock,
};

/// Returns the workspace root, regardless of the current directory.
pub fn root() -> PathBuf {
    // Cargo does not compile again after a checkout is moved or copied, so the compiled-in path comes second.
    let running = std::env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
    let packages = running.iter().map(PathBuf::as_path).chain([Path::new(env!("CARGO_MANIFEST_DIR"))]);
    let root = packages.flat_map(Path::ancestors).find(|directory| directory.join("xtask/page/Cargo.toml").is_file());
    root.expect("Cargo runs the tasks from a checkout").to_path_buf()
}

/// Returns Cargo's target directory, which `CARGO_TARGET_DIR` or a configuration file may have moved.
pub fn target() -> PathBuf {
    static TARGET: LazyLock<PathBuf> =
        LazyLock::new(|| tools::ask_target_directory().expect("Cargo has just read this workspace"));
    TARGET.clone()
}
