//! The module that each release commits to `web/module`, so that a checkout of it shows the page without compiling.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use xshell::{Shell, cmd};

use super::{BINDINGS, COMPRESSED, Kind, Module};
use crate::{
    sources,
    tools::{self, print_status},
};

const MANIFEST: &str = "module.toml";
const FILES: [&str; 2] = [BINDINGS, COMPRESSED];

/// The size limit of the compressed module and its bindings together, which every clone and every visitor downloads.
const MAX_BYTES: usize = 6_600_000;

#[derive(Debug, Deserialize)]
pub(crate) struct Manifest {
    pub version: String,
    compiler: String,
    /// The hash of the module's sources.
    sources: String,
    /// The hash of [`FILES`].
    files: String,
}

impl Manifest {
    fn read(directory: &Path) -> Result<Self> {
        let text = fs::read_to_string(directory.join(MANIFEST)).context("cannot read web/module/module.toml")?;
        toml::from_str(&text).context("web/module/module.toml is invalid")
    }
}

pub(crate) fn directory() -> PathBuf {
    crate::root().join("web/module")
}

/// Returns the manifest of the module in `directory`, if that module is intact and was built from the sources with the
/// hash `sources`. Otherwise the error says why it cannot be used.
pub(crate) fn verify(directory: &Path, sources: &str) -> Result<Manifest> {
    let manifest = Manifest::read(directory)?;
    let version = &manifest.version;
    ensure!(manifest.sources == sources, "the sources differ from those of the committed module of release {version}");
    ensure!(
        sources::hash(directory, &FILES).is_ok_and(|files| files == manifest.files),
        "the committed module is damaged or incomplete; `git restore web/module` restores it"
    );
    Ok(manifest)
}

/// Runs `cargo xtask module [--verify]`.
pub fn module(args: &[String]) -> Result<()> {
    let sources = sources::code_hash(&crate::root())?;
    match args {
        [] => {
            let sh = tools::shell()?;
            let built = super::provide(&sh, Kind::Small, &crate::target(), &sources)?;
            ensure!(sources::code_hash(&crate::root())? == sources, "the sources were edited during the build");
            write(&built, &directory(), &sources, &compiler(&sh)?)?;
        }
        [flag] if flag == "--verify" => {}
        _ => bail!("module takes only --verify"),
    }

    let manifest = verify(&directory(), &sources)?;
    print_status(&format!("web/module has the module of release {}, and matches the sources", manifest.version));
    Ok(())
}

/// Copies the module in `built` to `directory`, and adds its manifest.
fn write(built: &Path, directory: &Path, sources: &str, compiler: &str) -> Result<()> {
    let module = Module::read(built, Kind::Small)?;
    let bytes = module.compressed.unwrap_or_default().len() + module.bindings.len();
    ensure!(bytes <= MAX_BYTES, "the module and its bindings have {bytes} bytes, but the limit is {MAX_BYTES}");

    fs::create_dir_all(directory)?;
    for file in FILES {
        fs::copy(built.join(file), directory.join(file))?;
    }

    let manifest = format!(
        "# Written once for each release. `cargo xtask test module` compares the module with a new build.\n\
         command = \"cargo xtask module\"\n\
         version = {version:?}\n\
         compiler = {compiler:?}\n\
         sources = {sources:?}\n\
         files = {files:?}\n",
        version = env!("CARGO_PKG_VERSION"),
        files = sources::hash(directory, &FILES)?
    );
    Ok(fs::write(directory.join(MANIFEST), manifest)?)
}

/// Builds the module in the empty directory `target`, and fails unless the committed one has the same bytes. If this
/// checkout or compiler cannot build those bytes, returns what the comparison needs instead.
pub fn compare_with_new_build(sh: &Shell, target: &Path) -> Result<Option<String>> {
    let sources = sources::code_hash(&crate::root())?;
    let manifest = Manifest::read(&directory())?;
    if manifest.sources != sources {
        return Ok(Some(format!("the sources of release {}", manifest.version)));
    }
    if manifest.compiler != compiler(sh)? {
        return Ok(Some(manifest.compiler));
    }

    verify(&directory(), &sources)?;
    let built = super::provide(sh, Kind::Small, target, &sources)?;
    ensure!(sources::hash(&built, &FILES)? == manifest.files, "the committed module differs from a new build");
    Ok(None)
}

fn compiler(sh: &Shell) -> Result<String> {
    let version = cmd!(sh, "rustc --version").quiet().read()?;
    Ok(format!("{version} on {}", cmd!(sh, "rustc --print host-tuple").quiet().read()?))
}

#[cfg(test)]
mod tests {
    use flate2::Compression;

    use super::*;
    use crate::gzip;

    fn commit(wasm: &[u8]) -> Result<tempfile::TempDir> {
        let built = tempfile::tempdir()?;
        fs::write(built.path().join(BINDINGS), "export default init;\n")?;
        fs::write(built.path().join(COMPRESSED), gzip::compress(wasm, Compression::none())?)?;

        let committed = tempfile::tempdir()?;
        write(built.path(), committed.path(), "hash", "rustc")?;
        Ok(committed)
    }

    #[test]
    fn a_module_is_used_only_with_its_own_sources() {
        let committed = commit(b"\0asm").unwrap();
        assert_eq!(verify(committed.path(), "hash").unwrap().version, env!("CARGO_PKG_VERSION"));
        assert_eq!(Module::read(committed.path(), Kind::Committed).unwrap().wasm, b"\0asm");
        assert!(verify(committed.path(), "other").unwrap_err().to_string().contains("sources differ"));
    }

    #[test]
    fn a_damaged_or_incomplete_module_is_not_used() {
        for file in [BINDINGS, COMPRESSED, MANIFEST] {
            let committed = commit(b"\0asm").unwrap();
            fs::write(committed.path().join(file), "").unwrap();
            assert!(verify(committed.path(), "hash").unwrap_err().to_string().contains("web/module"), "{file}");
            fs::remove_file(committed.path().join(file)).unwrap();
            assert!(verify(committed.path(), "hash").unwrap_err().to_string().contains("web/module"), "{file}");
        }
    }

    #[test]
    fn a_module_over_the_limit_is_not_committed() {
        assert!(commit(&vec![0; MAX_BYTES]).unwrap_err().to_string().contains("the limit is 6600000"));
    }
}
