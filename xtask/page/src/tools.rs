//! The shell in which tasks run their commands, and the compiler's targets.

use std::path::PathBuf;

use anyhow::{Context, Result};
use xshell::{Shell, cmd};

pub const WASM: &str = "wasm32-unknown-unknown";

/// Returns a shell in the project root whose PATH prefers the tools installed for this project.
pub fn shell() -> Result<Shell> {
    let sh = Shell::new()?;
    sh.change_dir(crate::root());
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = std::iter::once(home().join("bin")).chain(std::env::split_paths(&path));
    sh.set_var("PATH", std::env::join_paths(dirs)?);
    // Cargo resolves a relative path from the directory in which it starts.
    if let Some(target) = std::env::var_os("CARGO_TARGET_DIR") {
        sh.set_var("CARGO_TARGET_DIR", std::path::absolute(target)?);
    }
    Ok(sh)
}

pub(crate) fn ask_target_directory() -> Result<PathBuf> {
    let sh = shell()?;
    let metadata = cmd!(sh, "cargo metadata --no-deps --format-version=1").quiet().read()?;
    let metadata: serde_json::Value = serde_json::from_str(&metadata)?;
    Ok(metadata["target_directory"].as_str().context("Cargo names no target directory")?.into())
}

pub fn has_target(sh: &Shell, target: &str) -> Result<bool> {
    Ok(PathBuf::from(cmd!(sh, "rustc --print target-libdir --target {target}").quiet().read()?).is_dir())
}

/// Installs the standard library for a target if it is missing. On failure, the error names the command to run.
pub fn ensure_target(sh: &Shell, target: &str) -> Result<()> {
    if !has_target(sh, target)? {
        print_status(&format!("installing the target {target} with rustup"));
        let advice = || format!("the target {target} is missing; install it with `rustup target add {target}`");
        cmd!(sh, "rustup target add {target}").run().with_context(advice)?;
    }
    Ok(())
}

/// Returns the directory into which xtask installs the external tools that this project needs. It is under Cargo's home
/// directory, so all checkouts share it.
pub fn home() -> PathBuf {
    cargo_home().join("kafka-lab")
}

pub fn cargo_home() -> PathBuf {
    let set = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    set.or_else(|| {
        Some(PathBuf::from(std::env::var_os(if cfg!(windows) { "USERPROFILE" } else { "HOME" })?).join(".cargo"))
    })
    .unwrap_or_default()
}

pub fn print_status(what: &str) {
    eprintln!("\x1b[1m==> {what}\x1b[0m");
}
