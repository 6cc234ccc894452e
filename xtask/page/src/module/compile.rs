//! Compiles the page's module. This file is one of the module's sources, because it sets the compiler's options.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use flate2::Compression;
use xshell::{Shell, cmd};

use super::{COMPRESSED, Kind};
use crate::{
    gzip, sources,
    tools::{self, WASM, print_status},
};

/// Compiles the module in Cargo's directory `target`, and writes it with its bindings to `directory`.
pub(super) fn compile(sh: &Shell, kind: Kind, target: &Path, directory: &Path) -> Result<()> {
    tools::ensure_target(sh, WASM)?;
    print_status("compiling the page; a first build takes 10 to 15 minutes on two cores");

    let profile = kind.name();
    let build = cmd!(sh, "cargo build --package lab-web --bin lab-web --profile {profile} --target {WASM}");
    let mut build = build.arg("--target-dir").arg(target).quiet();
    let allows_incremental = std::env::var_os("CARGO_INCREMENTAL").is_none_or(|value| value != "0");
    if kind == Kind::Small {
        // Either variable would replace the flags of the configuration.
        build = build.arg(neutral_paths(sh)?).env_remove("RUSTFLAGS").env_remove("CARGO_ENCODED_RUSTFLAGS");
    } else if directory.exists() && allows_incremental {
        build = build.args(incremental_settings());
    }
    build.run()?;

    let compiled = target.join(WASM).join(profile).join("lab-web.wasm");
    let unhashed = sources::unhashed(&crate::root(), target, &sh.read_file(compiled.with_extension("d"))?)?;
    ensure!(unhashed.is_empty(), "add these sources of the module to xtask/page/src/sources.rs: {unhashed:?}");

    print_status("generating its JavaScript bindings");
    let order = (kind == Kind::Small).then_some("--order");
    cmd!(sh, "cargo run --package xtask-bindings -- {compiled} {directory} {order...}").quiet().run()?;

    let level = if kind == Kind::Small { Compression::best() } else { Compression::default() };
    let wasm = sh.read_binary_file(directory.join("lab-web_bg.wasm"))?;
    Ok(sh.write_file(directory.join(COMPRESSED), gzip::compress(&wasm, level)?)?)
}

/// Returns the Cargo argument that keeps the machine's paths out of the module's panic messages, so that another
/// machine with the same compiler builds the same bytes.
fn neutral_paths(sh: &Shell) -> Result<String> {
    let sysroot = cmd!(sh, "rustc --print sysroot").quiet().read()?;
    let about = cmd!(sh, "rustc --version --verbose").quiet().read()?;
    let commit = about.lines().find_map(|line| line.strip_prefix("commit-hash: ")).context("rustc names no commit")?;
    let mut flags = vec![format!("--remap-path-prefix={sysroot}/lib/rustlib/src/rust=/rustc/{commit}")];

    for registry in sh.read_dir(tools::cargo_home().join("registry/src"))? {
        flags.push(format!("--remap-path-prefix={}=crates", registry.display()));
    }
    Ok(format!("--config=target.{WASM}.rustflags={}", serde_json::to_string(&flags)?))
}

/// Returns the Cargo arguments that compile the page's own crates incrementally. They make a later edit quick, but
/// would slow down the first build, which is the only one that most users make.
fn incremental_settings() -> Vec<String> {
    let mut arguments = Vec::new();
    for package in ["lab-web", "lab-lessons", "lab-picture", "lab-diagnosis"] {
        for setting in ["incremental=true", "codegen-units=32"] {
            arguments.push(format!("--config=profile.wasm-quick.package.{package}.{setting}"));
        }
    }
    arguments
}
