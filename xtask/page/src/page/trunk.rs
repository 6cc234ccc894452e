//! The hook of `Trunk.toml`, which puts the page into Trunk's output.

use std::{env, fs, path::PathBuf};

use anyhow::{Context, Result};
use xshell::Shell;

use super::Profile;

const INDEX: &str = "index.html";

/// Builds the page, and copies it into Trunk's staging directory.
pub(super) fn stage(sh: &Shell) -> Result<()> {
    let staging = env::var_os("TRUNK_STAGING_DIR").context("only Trunk uses --trunk; run `trunk build`")?;
    let staging = PathBuf::from(staging);
    let is_release = env::var("TRUNK_PROFILE").is_ok_and(|profile| profile == "release");

    let target = crate::target();
    let _lock = super::lock(&target)?;
    super::build_locked(sh, if is_release { Profile::Dist } else { Profile::Dev }, &target)?;

    let index = with_body_of(&sh.read_file(super::directory().join(INDEX))?, &sh.read_file(staging.join(INDEX))?)?;
    for file in sh.read_dir(super::directory())? {
        sh.copy_file(file, &staging)?;
    }
    Ok(fs::write(staging.join(INDEX), index)?)
}

/// Appends the content of the body of the document `trunks` to that of `page`.
fn with_body_of(page: &str, trunks: &str) -> Result<String> {
    let body = trunks.split_once("<body>").and_then(|(_, rest)| rest.rsplit_once("</body>"));
    let (scripts, _) = body.context("Trunk's index.html has no body")?;
    let (begin, end) = page.rsplit_once("</body>").context("index.html has no </body>")?;
    Ok(format!("{begin}{scripts}</body>{end}"))
}
