//! The page's WASM module and its JavaScript bindings, which are compiled or taken from the last release.

pub mod committed;
mod compile;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::Shell;

use crate::{gzip, sources::code_hash};

pub(crate) const BINDINGS: &str = "lab-web.js";
pub(crate) const COMPRESSED: &str = "lab-web_bg.wasm.gz";

/// The origin of a module.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Kind {
    Committed,
    /// Compiled in the shortest time.
    Quick,
    /// Compiled to the smallest size, like the committed one.
    Small,
}

impl Kind {
    /// Returns the kind's name. That of a compiled module is its Cargo profile.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Committed => "committed",
            Self::Quick => "wasm-quick",
            Self::Small => "wasm-dist",
        }
    }
}

pub(crate) struct Module {
    pub bindings: String,
    pub wasm: Vec<u8>,
    /// `wasm` with gzip.
    pub compressed: Vec<u8>,
}

impl Module {
    pub(crate) fn read(directory: &Path) -> Result<Self> {
        let read = || -> Result<Self> {
            let bindings = lab_catalog::files::read_text(&directory.join(BINDINGS))?;
            let compressed = std::fs::read(directory.join(COMPRESSED))?;
            Ok(Self { bindings, wasm: gzip::decompress(&compressed)?, compressed })
        };
        read().with_context(|| format!("cannot read the module in {}", directory.display()))
    }
}

/// Returns the directory of the module of this `kind`, and compiles it unless it was compiled from the sources whose
/// hash is `sources`. The caller has compared that hash with the committed module's.
pub(crate) fn provide(sh: &Shell, kind: Kind, target: &Path, sources: &str) -> Result<PathBuf> {
    if kind == Kind::Committed {
        return Ok(committed::directory());
    }

    let directory = target.join("module").join(kind.name());
    let stamp = directory.join("sources");
    if sh.read_file(&stamp).ok().as_deref() != Some(sources) {
        sh.remove_path(&stamp)?;
        compile::compile(sh, kind, target, &directory)?;
        // After an edit during the build, the module may belong to neither version of the sources.
        if code_hash(&crate::root())? == sources {
            sh.write_file(stamp, sources)?;
        }
    }
    Ok(directory)
}
