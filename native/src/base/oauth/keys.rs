//! The public keys with which a listener verifies tokens (Kafka: `RefreshingHttpsJwks`,
//! `JwksFileVerificationKeyResolver`).

use std::{thread, time::Duration};

use lab_protocol::security::{Secret, listener::JWKS_URL};
use serde_json::Value;
use tracing::{info, warn};
use ureq::Agent;

use super::{
    Backoff, Failed, Location, MAX_RESPONSE_BYTES, Settings,
    source::{self, Renewer},
};
use crate::base::http;

/// The pause after a refresh. Clients choose the key IDs that cause one, and must not be able to flood the provider.
const PAUSE: Duration = Duration::from_secs(1);
/// The time after which a failed refresh is repeated, unless the refresh interval is shorter.
const AFTER_FAILURE: Duration = Duration::from_secs(10);
const REDIRECTS_MAX: u32 = 5;

/// A validated JWKS location.
pub(crate) struct Keys<'a> {
    settings: &'a Settings,
    location: Location<'a>,
    interval: Duration,
    backoff: Backoff,
}

impl<'a> Keys<'a> {
    /// Checks the settings, without reading anything.
    pub(crate) fn new(settings: &'a Settings) -> Result<Self, String> {
        Ok(Self {
            settings,
            location: settings.location(JWKS_URL)?,
            interval: settings.millis("sasl.oauthbearer.jwks.endpoint.refresh.ms", 3_600_000, 1)?,
            backoff: Backoff::read(settings, "sasl.oauthbearer.jwks.endpoint")?,
        })
    }

    /// Reads the JWKS, and returns a secret that follows its changes. This blocks until the provider has responded, or
    /// the retries have ended.
    pub(crate) fn open(self) -> Result<Secret, String> {
        let url = match self.location {
            Location::File(path) => {
                return source::of_file(path, Box::new(parse)).map_err(|why| format!("{JWKS_URL}: {why}"));
            }
            Location::Http(url) => url.to_owned(),
        };
        let agent = http::agent(&self.settings.http_options()).map_err(|why| format!("sasl.jaas.config: {why}"))?;
        let endpoint = Endpoint { url, agent, backoff: self.backoff };
        let (first, interval) = (endpoint.fetch()?, self.interval);
        source::renewed(first, move |renewer| endpoint.refresh(&renewer, interval))
    }
}

struct Endpoint {
    url: String,
    agent: Agent,
    backoff: Backoff,
}

impl Endpoint {
    fn fetch(&self) -> Result<Secret, String> {
        let attempt = || {
            let is_https = self.url.get(..6).is_some_and(|scheme| scheme.eq_ignore_ascii_case("https:"));
            let request = self.agent.get(&self.url).config().max_redirects(REDIRECTS_MAX).https_only(is_https).build();
            match http::read(request.call(), MAX_RESPONSE_BYTES)? {
                (200, body) => parse(&String::from_utf8_lossy(&body)),
                (status, _) => Err(format!("the response has the HTTP status {status}")),
            }
        };
        let fetched = self.backoff.retry(|| attempt().map_err(Failed::Retriable));
        fetched.map_err(|why| format!("cannot fetch {JWKS_URL}={}: {why}", http::shown(&self.url)))
    }

    fn refresh(&self, renewer: &Renewer, interval: Duration) {
        let mut failure = None;
        while renewer.wait(if failure.is_some() { interval.min(AFTER_FAILURE) } else { interval }) {
            match self.fetch() {
                Ok(keys) => {
                    if renewer.store(keys) | failure.take().is_some() {
                        info!("refreshed the keys of {}", http::shown(&self.url));
                    }
                }
                Err(why) if failure.as_ref() == Some(&why) => {}
                Err(why) => warn!("{}. The previous keys still apply", failure.insert(why)),
            }
            thread::sleep(PAUSE);
        }
    }
}

/// Accepts any JWKS, even one without keys, because that is how a provider withdraws them.
fn parse(text: &str) -> Result<Secret, String> {
    match serde_json::from_str::<Value>(text).unwrap_or_default() {
        json if json["keys"].is_array() => Ok(Secret::new(text)),
        json if json["jwks_uri"].is_string() => {
            Err("it is an OpenID configuration: use the URL in its jwks_uri".into())
        }
        _ => Err("it is not a JWKS, which is JSON with a list of \"keys\"".into()),
    }
}
