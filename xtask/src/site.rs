//! `cargo xtask site`: the application with a plain page for everything that it teaches.
//!
//! The application renders those pages itself, in Chromium (`web/src/pages/plain`). `capture` saves their text and
//! pictures, `document` completes each to a file, and `crawl` checks the result.

#[cfg(feature = "browser")]
mod capture;
#[cfg(feature = "browser")]
mod crawl;
#[cfg(feature = "browser")]
mod document;
#[cfg(any(feature = "browser", test))]
mod repository;
#[cfg(feature = "browser")]
mod writer;

use anyhow::{Context, Result, ensure};
use xshell::Shell;
use xtask_page::page::Profile;

use crate::tools;

/// The environment variable that has the site's address if `--url` does not.
const URL_VARIABLE: &str = "KAFKA_LAB_SITE_URL";
/// Writes the site of `dist`. That command passes it when it needs the feature `browser`.
const DIST: &str = "--dist";

pub fn site(args: &[String]) -> Result<()> {
    let (url, mut rest) = take_url(args)?;
    let profile = if rest.contains(&DIST) { Profile::Dist } else { Profile::Quick };
    rest.retain(|arg| *arg != DIST);
    if let Some(unknown) = rest.iter().find(|arg| arg.starts_with('-') && **arg != "--check") {
        anyhow::bail!("site has no option {unknown}; it takes --url URL, --check and paths such as errors");
    }
    write(&tools::shell()?, profile, url.as_deref(), &rest)
}

/// Returns the site's address with a final `/`, if it is set, and the other arguments.
pub(crate) fn take_url(args: &[String]) -> Result<(Option<String>, Vec<&str>)> {
    let mut rest: Vec<&str> = args.iter().map(String::as_str).collect();
    let mut url = std::env::var(URL_VARIABLE).ok().filter(|url| !url.is_empty());
    if let Some(at) = rest.iter().position(|arg| *arg == "--url") {
        url = Some(
            (*rest.get(at + 1).context("--url needs the site's address, such as https://example.org/lab/")?).into(),
        );
        rest.drain(at..at + 2);
    }
    let Some(url) = url else { return Ok((None, rest)) };
    ensure!(
        is_plain_address(&url),
        "{url:?} is not a site's address. Give one such as https://example.org/lab/, without a query or a fragment."
    );
    Ok((Some(format!("{}/", url.trim_end_matches("index.html").trim_end_matches('/'))), rest))
}

/// Whether `url` is an HTTP or HTTPS address without a query, a fragment or markup.
fn is_plain_address(url: &str) -> bool {
    let after_scheme = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://")).unwrap_or_default();
    let is_plain = after_scheme.chars().all(|letter| letter.is_ascii_graphic() && !"?#\"<>".contains(letter));
    is_plain && after_scheme.starts_with(|letter| letter != '/')
}

/// Writes the site. `rest` may have `--check`, and the paths to which the plain pages are limited.
#[cfg(feature = "browser")]
pub(crate) fn write(sh: &Shell, profile: Profile, url: Option<&str>, rest: &[&str]) -> Result<()> {
    let only = Vec::from_iter(rest.iter().copied().filter(|arg| *arg != "--check"));
    writer::write(sh, profile, url, &only, rest.contains(&"--check"))
}

/// Runs xtask again with the feature that it needs to write the site.
#[cfg(not(feature = "browser"))]
pub(crate) fn write(sh: &Shell, profile: Profile, url: Option<&str>, rest: &[&str]) -> Result<()> {
    let dist = (profile == Profile::Dist).then_some(DIST);
    let url = url.into_iter().flat_map(|url| ["--url", url]);
    let again =
        xshell::cmd!(sh, "cargo run --quiet --package xtask --features browser -- site {dist...} {url...} {rest...}");
    Ok(again.quiet().run()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(text: &str) -> Result<Option<String>> {
        take_url(&["--url".into(), text.into()]).map(|(url, _)| url)
    }

    #[test]
    fn an_address_ends_in_a_slash_or_is_rejected() {
        for text in ["https://a.org/b", "https://a.org/b/", "https://a.org/b/index.html"] {
            assert_eq!(url(text).unwrap().as_deref(), Some("https://a.org/b/"));
        }
        for text in ["a.org", "https://", "https:///b", "https://a.org/#course", "https://a.org/a b", "--check"] {
            assert!(url(text).unwrap_err().to_string().contains("not a site's address"), "{text}");
        }
    }
}
