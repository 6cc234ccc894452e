//! OAUTHBEARER with an identity provider (KIP-768). `keys` keeps a listener's JWKS current, and `token` does the same for
//! the token of a client or node. Both fetch on a thread of their own, and state machines read the latest copy.
//!
//! Nodes log in to each other with a client's `sasl.oauthbearer.*` keys, if `sasl.mechanism.inter.broker.protocol` or
//! `sasl.mechanism.controller.protocol` is `OAUTHBEARER`. The JAAS options `clientId`, `clientSecret`, `scope` and
//! `extension_NAME` work too, and so do librdkafka's keys. For a provider with a private CA, give `ssl.truststore.*` as
//! JAAS options, not as keys.
//!
//! Tokens must be signed with RSA, P-256 or P-384. If
//! `KAFKA_OPTS` sets `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls`, both URLs must be in that list. No HTTP proxy
//! is used.
//!
//! A JWKS, and the response of a token endpoint, may have 1 MiB. A request may take 30 s, of which 10 s to connect,
//! unless `sasl.login.read.timeout.ms` or `sasl.login.connect.timeout.ms` sets another limit for a token. A node
//! fetches a JWKS at most once a second, apart from retries, and once a minute for the same unknown key ID.

mod keys;
mod source;
mod token;

use std::{str::FromStr, time::Duration};

use lab_protocol::{
    config::value,
    security::{Mechanism, file_path, jaas, listener},
};

pub(crate) use self::{keys::Keys, token::Token};
use super::{
    http,
    java_options::JavaOptions,
    tls::{self, Properties},
};

/// The size limit for a JWKS, and for the response of a token endpoint.
const MAX_RESPONSE_BYTES: u64 = 1 << 20;
const ALLOWED_URLS: &str = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

/// The `sasl.*` settings of one client or listener, without prefixes, and the options of its JAAS entry. They include
/// secrets, so the type has no `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Settings {
    values: Properties,
    options: Properties,
}

/// Where a JWKS or a token comes from.
enum Location<'a> {
    File(&'a str),
    Http(&'a str),
}

impl Settings {
    pub(crate) fn of_client(properties: &Properties) -> Result<Self, String> {
        Self::with_prefixes(properties, &[""], "sasl.jaas.config")
    }

    pub(crate) fn of_listener(properties: &Properties, name: &str) -> Result<Self, String> {
        let of_mechanism = listener::mechanism_key(name, Mechanism::OAuthBearer, "");
        let of_listener = format!("listener.name.{}.", name.to_lowercase());
        Self::with_prefixes(properties, &["", &of_listener, &of_mechanism], &format!("{of_mechanism}sasl.jaas.config"))
    }

    /// Reads the keys behind each of `prefixes`, of which the last has the highest precedence.
    fn with_prefixes(properties: &Properties, prefixes: &[&str], jaas_key: &str) -> Result<Self, String> {
        let set = || properties.iter().map(|(key, text)| (key, value::trim(text))).filter(|(_, text)| !text.is_empty());
        let mut values = Properties::new();
        for prefix in prefixes {
            let own = set().filter_map(|(key, text)| Some((key.strip_prefix(prefix)?, text)));
            values.extend(own.filter(|(key, _)| key.starts_with("sasl.")).map(|(key, text)| (key.into(), text.into())));
        }
        values.remove("sasl.jaas.config");
        let module = set().find(|(key, _)| *key == jaas_key).map(|(_, text)| jaas::parse(text)).transpose();
        let options = module.map_err(|why| format!("{jaas_key}: {why}"))?.into_iter().flat_map(|module| module.options);
        Ok(Self { values, options: options.map(|(key, text)| (key, text.expose().into())).collect() })
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }

    /// Rejects the URL in `key` if `KAFKA_OPTS` has a list of allowed URLs without it (Kafka:
    /// `ConfigurationUtils.throwIfURLIsNotAllowed`).
    pub(crate) fn check_allowed(&self, key: &str, java: &JavaOptions) -> Result<(), String> {
        match self.get(key).zip(java.get(ALLOWED_URLS)) {
            Some((url, allowed)) if !value::items(allowed).contains(&url) => {
                Err(format!("{key}={} is not in -D{ALLOWED_URLS} of KAFKA_OPTS", http::shown(url)))
            }
            _ => Ok(()),
        }
    }

    fn location(&self, key: &str) -> Result<Location<'_>, String> {
        let url = self.get(key).ok_or_else(|| format!("{key} is not set"))?;
        let is_http = |uri: ureq::http::Uri| matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some();
        match file_path(url) {
            Some(path) => Ok(Location::File(path)),
            None if url.parse().is_ok_and(is_http) => Ok(Location::Http(url)),
            None => Err(format!("{key}={} is not an http://, https:// or file:/// URL", http::shown(url))),
        }
    }

    /// Returns the number in `key`, which must be in `range`.
    fn number<N>(&self, key: &str, default: N, range: std::ops::RangeInclusive<N>) -> Result<N, String>
    where
        N: FromStr + PartialOrd + std::fmt::Display,
    {
        let Some(text) = self.get(key) else { return Ok(default) };
        let number = text.parse().ok().filter(|number| range.contains(number));
        number.ok_or_else(|| format!("{key}={text:?} is not a number from {} to {}", range.start(), range.end()))
    }

    fn millis(&self, key: &str, default: u64, least: u64) -> Result<Duration, String> {
        // A longer time means never, and would overflow the clock.
        let ms = self.number(key, default, least..=i64::MAX as u64)?;
        Ok(Duration::from_millis(ms.min(1 << 40)))
    }

    /// Returns the options of requests to the provider. As in Kafka, their `ssl.*` settings are JAAS options.
    fn http_options(&self) -> http::Options {
        let tls = tls::Settings::of_client(self.options.iter().map(|(key, text)| (key.as_str(), text.as_str())));
        http::Options { tls, ..Default::default() }
    }
}

/// The delays between attempts (Kafka: `Retry`). The first doubles each time, until `limit` has passed in total.
#[derive(Clone, Copy)]
struct Backoff {
    first: Duration,
    limit: Duration,
}

/// Why a request failed.
enum Failed {
    Retriable(String),
    Fatal(String),
}

impl Backoff {
    /// Reads the keys `PREFIX.retry.backoff.ms` and `PREFIX.retry.backoff.max.ms`.
    fn read(settings: &Settings, prefix: &str) -> Result<Self, String> {
        let first = settings.millis(&format!("{prefix}.retry.backoff.ms"), 100, 0)?;
        let limit = settings.millis(&format!("{prefix}.retry.backoff.max.ms"), 10_000, first.as_millis() as u64)?;
        Ok(Self { first, limit })
    }

    fn retry<T>(self, mut attempt: impl FnMut() -> Result<T, Failed>) -> Result<T, String> {
        let (began, mut delay) = (std::time::Instant::now(), self.first.max(Duration::from_millis(1)));
        loop {
            match (attempt(), self.limit.saturating_sub(began.elapsed())) {
                (Ok(result), _) => return Ok(result),
                (Err(Failed::Retriable(_)), left) if !left.is_zero() => std::thread::sleep(delay.min(left)),
                (Err(Failed::Retriable(why) | Failed::Fatal(why)), _) => return Err(why),
            }
            delay = delay.saturating_mul(2);
        }
    }
}
