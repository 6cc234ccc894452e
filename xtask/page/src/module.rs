//! The page's WASM module and its JavaScript bindings, which are compiled or taken from the last release.

pub mod committed;
mod compile;

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};
use xshell::Shell;

use crate::{gzip, sources::code_hash};

pub(crate) const BINDINGS: &str = "lab-web.js";
const UNCOMPRESSED: &str = "lab-web_bg.wasm";
pub(crate) const COMPRESSED: &str = "lab-web_bg.wasm.gz";
/// The file beside a compiled module that has the hash of its sources.
pub(crate) const STAMP: &str = "sources";

/// The origin of a module.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kind {
    Committed,
    /// Compiled incrementally, with only the engine optimized.
    Dev,
    /// Optimized, but without the slow steps that make it small.
    Quick,
    /// Compiled to the smallest size, like the committed one.
    Small,
}

impl Kind {
    /// Returns the kind's name. That of a compiled module is its Cargo profile.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Committed => "committed",
            Self::Dev => "wasm-dev",
            Self::Quick => "wasm-quick",
            Self::Small => "wasm-dist",
        }
    }
}

pub(crate) struct Module {
    pub bindings: String,
    pub wasm: Vec<u8>,
    /// `wasm` with gzip. A development module has none, because compressing it would delay every edit.
    pub compressed: Option<Vec<u8>>,
}

impl Module {
    pub(crate) fn read(directory: &Path, kind: Kind) -> Result<Self> {
        let read = || -> Result<Self> {
            let bindings = lab_catalog::files::read_text(&directory.join(BINDINGS))?;
            if kind == Kind::Dev {
                return Ok(Self { bindings, wasm: fs::read(directory.join(UNCOMPRESSED))?, compressed: None });
            }
            let compressed = fs::read(directory.join(COMPRESSED))?;
            Ok(Self { bindings, wasm: gzip::decompress(&compressed)?, compressed: Some(compressed) })
        };
        read().with_context(|| format!("cannot read the module in {}", directory.display()))
    }
}

/// Whether `target` has a module of this `kind` that was compiled from the sources whose hash is `sources`.
pub(crate) fn is_compiled(kind: Kind, target: &Path, sources: &str) -> bool {
    fs::read_to_string(directory(kind, target).join(STAMP)).is_ok_and(|stamp| stamp == sources)
}

/// Returns the directory of the module of this `kind`, and compiles it unless it was compiled from the sources whose
/// hash is `sources`. The caller has compared that hash with the committed module's.
pub(crate) fn provide(sh: &Shell, kind: Kind, target: &Path, sources: &str) -> Result<PathBuf> {
    if kind == Kind::Committed {
        return Ok(committed::directory());
    }

    let directory = directory(kind, target);
    if !is_compiled(kind, target, sources) {
        let stamp = directory.join(STAMP);
        sh.remove_path(&stamp)?;
        compile::compile(sh, kind, target, &directory)?;
        // After an edit during the build, the module may belong to neither version of the sources.
        if code_hash(&crate::root())? == sources {
            sh.write_file(stamp, sources)?;
        }
    }
    Ok(directory)
}

/// Returns the directory of a compiled module. Each kind has its own, so that building one keeps the others.
pub(crate) fn directory(kind: Kind, target: &Path) -> PathBuf {
    target.join("module").join(kind.name())
}
