//! The token that lets a visitor view and control a cluster through the page, and the host names of the page.

use std::net::SocketAddr;

use lab_protocol::security::Secret;
use subtle::ConstantTimeEq;

use crate::base::{origin::is_own_host, random::random_secret};

/// The token of one run of the web server, and whether visitors must already know it.
#[derive(Clone, Debug)]
pub(crate) struct Access {
    address: SocketAddr,
    token: Secret,
    is_required: bool,
    /// The names that a request's `Host` header may have, besides `localhost` and IP addresses.
    names: Vec<String>,
}

impl Access {
    /// Generates the token for a page that is bound to `address`. Visitors must bring the token if other machines can
    /// reach the page, or if the cluster is secured, because the page then acts with the owner's credentials.
    pub(crate) fn new(address: SocketAddr, is_secured: bool) -> Self {
        let is_exposed = !address.ip().is_loopback();
        let names = if is_exposed { vec![machine_name()] } else { Vec::new() };
        Self { address, token: random_secret(), is_required: is_secured || is_exposed, names }
    }

    /// Also accepts requests to the host in `http`, the `HOST:PORT` of `--http`, and to `names`. Those may lead here
    /// from other machines, as through a proxy, so visitors must then bring the token.
    pub(crate) fn with_names(mut self, http: Option<&str>, names: &[String]) -> Self {
        self.is_required |= !names.is_empty();
        self.names.extend(http.and_then(|http| http.rsplit_once(':')).map(|(host, _)| host.to_owned()));
        self.names.extend_from_slice(names);
        self
    }

    /// Accepts requests to `name` too, which other machines already use for the cluster's brokers.
    pub(crate) fn with_advertised_name(mut self, name: Option<&str>) -> Self {
        if !self.address.ip().is_loopback() {
            self.names.extend(name.map(str::to_owned));
        }
        self
    }

    pub(super) fn accepts_host(&self, host: &str) -> bool {
        is_own_host(host, &self.names)
    }

    /// Returns the URL of the live page, with the token if visitors need it.
    pub(crate) fn url(&self) -> String {
        self.url_of("live")
    }

    pub(crate) fn url_of(&self, section: &str) -> String {
        let query = if self.is_required { format!("?token={}", self.token.expose()) } else { String::new() };
        format!("http://{}/{query}#{section}", self.address)
    }

    /// Returns the lines that announce the page in the terminal.
    pub(crate) fn announcement(&self) -> String {
        self.announcement_of("live")
    }

    /// Like [`Self::announcement`], with a link to a `section` of the page, such as `topics`.
    pub(crate) fn announcement_of(&self, section: &str) -> String {
        let (url, ip) = (self.url_of(section), self.address.ip());
        if ip.is_unspecified() {
            return format!(
                "page {url}\n{ip} stands for every address of this host: replace it with one of them, or with the \
                 host's name, {}. --http-host allows other names",
                machine_name()
            );
        }
        format!("page {url}")
    }

    pub(super) fn is_required(&self) -> bool {
        self.is_required
    }

    pub(super) fn token(&self) -> &str {
        self.token.expose()
    }

    pub(super) fn accepts(&self, token: &str) -> bool {
        self.token.expose().as_bytes().ct_eq(token.as_bytes()).into()
    }

    /// Returns the token for a same-origin visitor that presented `token`, or `None` if the visitor may not have it.
    pub(super) fn grant(&self, token: &str) -> Option<&str> {
        (!self.is_required || self.accepts(token)).then(|| self.token.expose())
    }
}

fn machine_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unsecured_loopback_page_hands_out_its_token() {
        let access = |address: &str, is_secured| Access::new(address.parse().unwrap(), is_secured);
        assert!(access("127.0.0.1:80", false).grant("").is_some());
        assert_eq!(access("[::1]:80", false).url(), "http://[::1]:80/#live");
        for access in [access("127.0.0.1:80", true), access("0.0.0.0:80", false), access("192.0.2.1:80", false)] {
            let token = access.token.expose();
            assert_eq!((access.grant(""), access.grant(&token[1..])), (None, None));
            assert_eq!(access.grant(token), Some(token));
            assert!(access.url().ends_with(&format!("/?token={token}#live")));
        }
    }

    #[test]
    fn the_recommended_name_and_the_allowed_ones_are_accepted() {
        let access = |address: &str| Access::new(address.parse().unwrap(), false);
        let everywhere = access("0.0.0.0:80").with_advertised_name(Some("kafka.example"));
        let announcement = everywhere.announcement();
        let (name, _) = announcement.split_once("the host's name, ").unwrap().1.split_once(". ").unwrap();
        assert!(everywhere.accepts_host(&format!("{name}:80")) && everywhere.accepts_host("kafka.example"));
        assert!(!everywhere.accepts_host(&format!("{name}.other.example")));

        let local =
            access("127.0.0.1:80").with_names(Some("alias:80"), &[]).with_advertised_name(Some("kafka.example"));
        assert!(local.accepts_host("alias:80") && !local.accepts_host("kafka.example") && local.grant("").is_some());
        let proxied = access("127.0.0.1:80").with_names(Some("127.0.0.1:80"), &["lab".into()]);
        assert!(proxied.accepts_host("lab") && proxied.grant("").is_none());
    }

    #[test]
    fn only_a_wildcard_address_is_explained() {
        let lines = |address: &str| Access::new(address.parse().unwrap(), false).announcement().lines().count();
        assert_eq!(["127.0.0.1:80", "0.0.0.0:80", "[::]:80"].map(lines), [1, 2, 2]);
    }
}
