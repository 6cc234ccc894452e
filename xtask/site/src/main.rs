//! `cargo xtask site`: the application with a plain page for everything that it teaches.
//!
//! The application renders those pages itself, in Chromium (`web/src/pages/plain`). `capture` saves their text and
//! pictures, `document` completes each to a file, and `crawl` checks the result.

mod capture;
mod crawl;
mod document;
mod writer;

use std::process::ExitCode;

use anyhow::{Result, bail};
use xtask::{
    site::{DIST, take_url},
    tools,
};
use xtask_page::page::Profile;

const CHECK: &str = "--check";

fn main() -> ExitCode {
    xtask::main(site)
}

fn site(args: &[String]) -> Result<()> {
    let (url, rest) = take_url(args)?;
    let (options, paths): (Vec<&str>, Vec<&str>) = rest.into_iter().partition(|arg| arg.starts_with('-'));
    if let Some(unknown) = options.iter().find(|option| ![DIST, CHECK].contains(option)) {
        bail!("site has no option {unknown}; it takes --url URL, --check and paths such as errors");
    }

    let profile = if options.contains(&DIST) { Profile::Dist } else { Profile::Soonest };
    writer::write(&tools::shell()?, profile, url.as_deref(), &paths, options.contains(&CHECK))
}
