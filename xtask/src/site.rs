//! The settings of the site, which `dist` shares with the crate `xtask/site`.

pub mod repository;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

/// The environment variable that has the site's address if `--url` does not.
const URL_VARIABLE: &str = "KAFKA_LAB_SITE_URL";
/// The option with which `xtask/site` writes the site of `dist`.
pub const DIST: &str = "--dist";

/// Returns the site's address with a final `/`, if it is set, and the other arguments.
pub fn take_url(args: &[String]) -> Result<(Option<String>, Vec<&str>)> {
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

/// Builds and runs `xtask/site` with `args`.
pub(crate) fn write(sh: &Shell, url: Option<&str>, args: &[&str]) -> Result<()> {
    let url = url.into_iter().flat_map(|url| ["--url", url]);
    Ok(cmd!(sh, "cargo run --quiet --package xtask-site -- {url...} {args...}").quiet().run()?)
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
