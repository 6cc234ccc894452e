//! The site's links to the repository: its source code, its downloads and its manual.

use anyhow::{Result, ensure};

/// The environment variable that has the repository's address.
const VARIABLE: &str = "KAFKA_LAB_REPOSITORY";

/// Returns the links as HTML, which is empty if the environment names no repository.
pub fn links() -> Result<String> {
    links_to(&std::env::var(VARIABLE).unwrap_or_default())
}

fn links_to(address: &str) -> Result<String> {
    if address.is_empty() {
        return Ok(String::new());
    }
    ensure!(
        super::is_plain_address(address),
        "{VARIABLE} is {address:?}, which is not a repository's address. Give one such as https://github.com/OWNER/NAME."
    );

    let root = address.trim_end_matches('/').trim_end_matches(".git").replace('&', "&amp;");
    Ok(format!(
        "<p class=\"ui-project\">Get Kafka Lab: <a href=\"{root}/releases\">Downloads</a> · \
         <a href=\"{root}\">Source code</a> · <a href=\"{root}/blob/HEAD/docs/README.md\">Manual</a></p>"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_valid_address_gives_links() {
        assert_eq!(links_to("").unwrap(), "");
        for address in ["https://a.org/b/c", "https://a.org/b/c/", "https://a.org/b/c.git"] {
            assert!(links_to(address).unwrap().contains("\"https://a.org/b/c/releases\""), "{address}");
        }
        for address in ["b/c", "git@a.org:b/c.git", "https://a.org/\"b", "https://a.org/b#readme"] {
            assert!(links_to(address).unwrap_err().to_string().contains(VARIABLE), "{address}");
        }
    }
}
