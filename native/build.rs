//! Builds the page for the binary to embed, so that `cargo install` gives the complete program. The page has
//! the committed WASM module if that matches the sources.
//!
//! `KAFKA_LAB_PAGE` names a page that is built separately, as `cargo xtask` does. A debug build reads `target/page` at run
//! time instead. It assembles that page only at a release, so that `cargo check` and `cargo test` never wait for WASM.

use std::{
    env, fs,
    io::Write,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

/// The files and directories from which the web page is built, relative to the workspace root. A change to any of them
/// rebuilds the page.
const SOURCES: [&str; 8] = [".cargo", "Cargo.lock", "Cargo.toml", "core", "lessons", "static", "web", "xtask"];

fn main() -> ExitCode {
    println!("cargo::rerun-if-env-changed=KAFKA_LAB_PAGE");
    if env::var_os("CARGO_FEATURE_PAGE").is_none() {
        return ExitCode::SUCCESS;
    }
    match embed_page() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("kafka-lab: {error}\nTo build without the page, add --no-default-features.");
            ExitCode::FAILURE
        }
    }
}

fn embed_page() -> Result<(), Box<dyn std::error::Error>> {
    let (root, out) = (Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("..").canonicalize()?, env::var("OUT_DIR")?);
    let page = match env::var_os("KAFKA_LAB_PAGE") {
        Some(page) => root.join(page),
        None if env::var("PROFILE")? == "debug" => debug_page(&root, Path::new(&out))?,
        None => build_page(&root, &page_target(target_directory(&root)?, Path::new(&out)))?,
    };
    // With debug assertions the files are read at run time. Without them, a missing page is a compile error.
    let code = format!(
        "#[derive(rust_embed::RustEmbed)]\n#[folder = {page:?}]\n#[cfg_attr(debug_assertions, allow_missing = true)]\nstruct Page;\n"
    );
    Ok(fs::write(Path::new(&out).join("page.rs"), code)?)
}

/// Returns the target directory in which `cargo xtask` builds the workspace `root`.
fn target_directory(root: &Path) -> Result<PathBuf, Box<dyn std::error::Error>> {
    let mut cargo = Command::new(env::var("CARGO")?);
    let metadata = cargo.args(["metadata", "--no-deps", "--format-version=1"]).current_dir(root).output()?;
    let metadata: serde_json::Value = serde_json::from_slice(&metadata.stdout)?;
    Ok(metadata["target_directory"].as_str().ok_or("Cargo names no target directory")?.into())
}

/// Returns the Cargo target directory for the page. A checkout that is used for building shares its page with `cargo
/// xtask lab`. Any other source, such as that of `cargo install --git`, is not written to.
fn page_target(shared: PathBuf, out: &Path) -> PathBuf {
    if out.starts_with(&shared) || shared.join("page").is_dir() { shared } else { out.join("target") }
}

/// Returns the directory from which a debug build reads the page. In a checkout of a release, first assembles the page
/// there from the committed module.
fn debug_page(root: &Path, out: &Path) -> Result<PathBuf, Box<dyn std::error::Error>> {
    let manifest = root.join("web/module/module.toml");
    println!("cargo::rerun-if-changed={}", manifest.display());
    let version = format!("version = {:?}", env::var("CARGO_PKG_VERSION")?);
    let is_release = fs::read_to_string(manifest).is_ok_and(|text| text.lines().any(|line| line == version));

    let target = target_directory(root)?;
    if is_release && out.starts_with(&target) {
        // The outer build has locked the directory in which `cargo xtask` is built.
        run_page_task(root, &target.join("launcher"), &target, &["--if-committed"])?;
    }
    Ok(target.join("page"))
}

/// Builds the page in `target`, unless it is up to date, and returns the directory to embed. The outer build has locked
/// only the directory of its own profile.
fn build_page(root: &Path, target: &Path) -> Result<PathBuf, Box<dyn std::error::Error>> {
    for source in SOURCES {
        println!("cargo::rerun-if-changed={}", root.join(source).display());
    }
    // Cargo shows a build script's output only when it has finished.
    if let Ok(mut terminal) = fs::File::options().write(true).open("/dev/tty") {
        let _ = writeln!(terminal, "\r\x1b[K    Building the page, which takes minutes unless this is a release");
    }

    run_page_task(root, target, target, &[])?;
    Ok(target.join("compressed-page"))
}

/// Runs `cargo xtask page` in the workspace `root`, for the page in `target`. The task itself is compiled in `launcher`.
fn run_page_task(
    root: &Path,
    launcher: &Path,
    target: &Path,
    flags: &[&str],
) -> Result<(), Box<dyn std::error::Error>> {
    let mut cargo = Command::new(env::var("CARGO")?);
    cargo.args(["run", "--locked", "--package", "xtask-page", "--", "page", "--target-dir"]).arg(target).args(flags);
    cargo.current_dir(root).env("CARGO_TARGET_DIR", launcher).stdout(std::io::stderr());
    // These apply to the native build, and would override the flags for WASM in `.cargo/config.toml`.
    for name in ["CARGO_ENCODED_RUSTFLAGS", "RUSTFLAGS", "CARGO_BUILD_TARGET", "RUSTC_WORKSPACE_WRAPPER"] {
        cargo.env_remove(name);
    }
    if !cargo.status()?.success() {
        return Err("the page could not be built; the cause is above".into());
    }
    Ok(())
}
