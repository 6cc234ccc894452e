//! Compiles the page's module. This file is one of the module's sources, because it sets the compiler's options.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use flate2::Compression;
use xshell::{Shell, cmd};

use super::{COMPRESSED, Kind, UNCOMPRESSED};
use crate::{
    gzip, sources,
    tools::{self, WASM, print_status},
};

/// Compiles the module in Cargo's directory `target`, and writes it with its bindings to `directory`.
pub(super) fn compile(sh: &Shell, kind: Kind, target: &Path, directory: &Path) -> Result<()> {
    tools::ensure_target(sh, WASM)?;
    let profile = kind.name();
    print_status(&format!("compiling the page with the profile {profile}; its first build takes several minutes"));

    let build = cmd!(sh, "cargo build --package lab-web --bin lab-web --profile {profile} --target {WASM}");
    let mut build = build.arg("--target-dir").arg(target).quiet();
    if kind == Kind::Small {
        // Either variable would replace the flags of the configuration.
        build = build.arg(neutral_paths(sh)?).env_remove("RUSTFLAGS").env_remove("CARGO_ENCODED_RUSTFLAGS");
    }
    build.run()?;

    let compiled = target.join(WASM).join(profile).join("lab-web.wasm");
    let unhashed = sources::unhashed(&crate::root(), target, &sh.read_file(compiled.with_extension("d"))?)?;
    ensure!(unhashed.is_empty(), "add these sources of the module to xtask/page/src/sources.rs: {unhashed:?}");

    print_status("generating its JavaScript bindings");
    let order = (kind == Kind::Small).then_some("--order");
    // Optimizing the generator takes longer than one run of it, so that pays only for a series of edits.
    let generator = if kind == Kind::Dev { profile } else { "dev" };
    let generate = cmd!(sh, "cargo run --package xtask-bindings --profile {generator}");
    generate.arg("--").args([&compiled, directory]).args(order).quiet().run()?;
    if kind == Kind::Dev {
        return Ok(());
    }

    let level = if kind == Kind::Small { Compression::best() } else { Compression::default() };
    let wasm = sh.read_binary_file(directory.join(UNCOMPRESSED))?;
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
