//! The token with which a client or node logs in: from a file, or from a token endpoint with the client credentials grant
//! (RFC 6749; Kafka: `HttpJwtRetriever`, `ClientSecretRequestFormatter`, `ExpiringCredentialRefreshingLogin`).

use std::{
    fmt::Write,
    time::{Duration, SystemTime},
};

use base64::{
    Engine,
    prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD},
};
use lab_common::printable::printable;
use lab_protocol::security::{Secret, listener::TOKEN_URL};
use serde_json::Value;
use tracing::warn;
use ureq::Agent;

use super::{
    Backoff, Failed, Location, MAX_RESPONSE_BYTES, Settings,
    source::{self, Renewer},
};
use crate::base::http;

/// The seconds after which a failed renewal is repeated, and the longest wait between looks at the wall clock. A timer
/// alone would miss the time that a laptop sleeps.
const RECHECK_SECONDS: f64 = 10.0;
const SHORTEST_WAIT_SECONDS: f64 = 0.5;

/// A validated source of tokens.
pub(crate) struct Token<'a> {
    settings: &'a Settings,
    location: Location<'a>,
    /// The SASL extensions, in the form in which they follow the token.
    extensions: String,
}

impl<'a> Token<'a> {
    /// Checks the settings, without reading anything.
    pub(crate) fn new(settings: &'a Settings) -> Result<Self, String> {
        let this = Self { settings, location: settings.location(TOKEN_URL)?, extensions: extensions(settings)? };
        if let Location::Http(url) = this.location {
            Request::new(settings, url)?;
        }
        Ok(this)
    }

    /// Gets a token, and returns a secret that is renewed before it expires. This blocks until the provider has
    /// responded, or the retries have ended.
    pub(crate) fn open(self) -> Result<Secret, String> {
        let Self { settings, location, extensions } = self;
        let request = match location {
            Location::File(path) => {
                let parse = Box::new(move |text: &str| with_extensions(text, &extensions));
                return source::of_file(path, parse).map_err(|why| format!("{TOKEN_URL}: {why}"));
            }
            Location::Http(url) => Request::new(settings, url)?,
        };
        let agent = http::agent(&request.options).map_err(|why| format!("sasl.jaas.config: {why}"))?;
        let endpoint = Endpoint { request, agent, extensions };
        let (first, renew_at) = endpoint.fetch()?;
        source::renewed(first, move |renewer| endpoint.renew(&renewer, renew_at))
    }
}

/// The request for a token, and when to repeat it.
struct Request {
    url: String,
    authorization: String,
    body: String,
    options: http::Options,
    backoff: Backoff,
    schedule: Schedule,
}

impl Request {
    fn new(settings: &Settings, url: &str) -> Result<Self, String> {
        let assertions = ["sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.claim.iss"];
        if let Some(key) = assertions.into_iter().find(|key| settings.get(key).is_some()) {
            return Err(format!("{key}: assertions are not supported. Use a client secret, or a token in a file"));
        }
        let option = |name: &str| settings.options.get(name).map(|text| text.trim()).filter(|text| !text.is_empty());
        // Kafka's key, the JAAS option that it replaces, and librdkafka's key.
        let credential = |name: &str, in_jaas: &str| {
            let key = format!("sasl.oauthbearer.client.credentials.client.{name}");
            let found = settings.get(&key).or(option(in_jaas));
            let found = found.or(settings.get(&format!("sasl.oauthbearer.client.{name}")));
            found.ok_or_else(|| format!("{TOKEN_URL} needs {key}, or the option {in_jaas} in sasl.jaas.config"))
        };
        let encodes =
            settings.get("sasl.oauthbearer.header.urlencode").is_some_and(|it| it.eq_ignore_ascii_case("true"));
        let encode = |text: &str| if encodes { form_encoded(text) } else { text.to_owned() };
        let basic =
            format!("{}:{}", encode(credential("id", "clientId")?), encode(credential("secret", "clientSecret")?));
        let scope = settings.get("sasl.oauthbearer.scope").or(option("scope"));
        let scope = scope.map(|scope| format!("&scope={}", encode(scope).replace(' ', "+"))).unwrap_or_default();
        // In Kafka, a timeout of 0 means none. Here it selects the default.
        let timeout = |key: &str, default: Duration| {
            settings.millis(key, 0, 0).map(|given| if given.is_zero() { default } else { given })
        };
        let mut options = settings.http_options();
        options.connect_timeout = timeout("sasl.login.connect.timeout.ms", options.connect_timeout)?;
        options.timeout = timeout("sasl.login.read.timeout.ms", options.timeout)?;
        Ok(Self {
            url: url.to_owned(),
            authorization: format!("Basic {}", BASE64_STANDARD.encode(basic)),
            body: format!("grant_type=client_credentials{scope}"),
            options,
            backoff: Backoff::read(settings, "sasl.login")?,
            schedule: Schedule::read(settings)?,
        })
    }
}

struct Endpoint {
    request: Request,
    agent: Agent,
    extensions: String,
}

impl Endpoint {
    /// Returns a new token, and the Unix time at which to renew it.
    fn fetch(&self) -> Result<(Secret, f64), String> {
        let fetched = self.request.backoff.retry(|| self.post()).and_then(|response| {
            let token = ["access_token", "id_token"].into_iter().find_map(|name| response[name].as_str());
            let token = token.ok_or("the response has no access_token")?;
            let (now, claims) = (now(), claims(token).unwrap_or_default());
            let expires = claims["exp"].as_f64().or_else(|| Some(now + response["expires_in"].as_f64()?));
            let expires = expires.ok_or("the token has no exp claim, and the response has no expires_in")?;
            let issued = claims["iat"].as_f64().unwrap_or(now);
            let renew_at = self.request.schedule.renew_at(now, issued, expires, fastrand::f64());
            Ok((with_extensions(token, &self.extensions)?, renew_at))
        });
        fetched.map_err(|why| format!("cannot get a token from {TOKEN_URL}={}: {why}", http::shown(&self.request.url)))
    }

    fn post(&self) -> Result<Value, Failed> {
        let Request { url, authorization, body, .. } = &self.request;
        let request = self.agent.post(url).header("Authorization", authorization).header("Accept", "application/json");
        let request = request.header("Cache-Control", "no-cache").content_type("application/x-www-form-urlencoded");
        let (status, body) = http::read(request.send(body), MAX_RESPONSE_BYTES).map_err(Failed::Retriable)?;
        let json: Value = serde_json::from_slice(&body).unwrap_or_default();
        if matches!(status, 200 | 201) {
            return Ok(json);
        }
        let mut why = format!("the response has the HTTP status {status}");
        for text in ["error", "error_description", "errorCode", "errorSummary"]
            .map(|name| json[name].as_str())
            .into_iter()
            .flatten()
        {
            let _ = write!(why, ": {}", printable(&text.chars().take(300).collect::<String>()));
        }
        let is_fatal = matches!(status, 300..=407 | 409..=415 | 501 | 505);
        Err(if is_fatal { Failed::Fatal(why) } else { Failed::Retriable(why) })
    }

    fn renew(&self, renewer: &Renewer, mut renew_at: f64) {
        let mut failure = None;
        let seconds_until = |at: f64| (at - now()).clamp(SHORTEST_WAIT_SECONDS, RECHECK_SECONDS);
        while renewer.wait(Duration::from_secs_f64(seconds_until(renew_at))) {
            if now() < renew_at {
                continue;
            }
            match self.fetch() {
                Ok((token, at)) => {
                    renewer.store(token);
                    (renew_at, failure) = (at, None);
                }
                Err(why) => {
                    renew_at = now() + RECHECK_SECONDS;
                    if failure.as_ref() != Some(&why) {
                        warn!("{}. The previous token is used until a retry succeeds", failure.insert(why));
                    }
                }
            }
        }
    }
}

/// The `sasl.login.refresh.*` settings. Times are in seconds.
struct Schedule {
    factor: f64,
    jitter: f64,
    min_period: f64,
    buffer: f64,
}

impl Schedule {
    fn read(settings: &Settings) -> Result<Self, String> {
        Ok(Self {
            factor: settings.number("sasl.login.refresh.window.factor", 0.8, 0.5..=1.0)?,
            jitter: settings.number("sasl.login.refresh.window.jitter", 0.05, 0.0..=0.25)?,
            min_period: settings.number("sasl.login.refresh.min.period.seconds", 60.0, 0.0..=900.0)?,
            buffer: settings.number("sasl.login.refresh.buffer.seconds", 300.0, 0.0..=3600.0)?,
        })
    }

    /// Returns when to renew a token. `random` is between 0 and 1 (Kafka: `ExpiringCredentialRefreshingLogin.refreshMs`).
    fn renew_at(&self, now: f64, issued: f64, expires: f64, random: f64) -> f64 {
        let part = self.factor + self.jitter * random;
        if expires <= now {
            now + RECHECK_SECONDS
        } else if now + self.min_period + self.buffer > expires {
            now + (expires - now) * part
        } else {
            (issued + (expires - issued) * part).max(now + self.min_period).min(expires - self.buffer)
        }
    }
}

/// Returns the JAAS options `extension_NAME`, or librdkafka's list of extensions (KIP-342).
fn extensions(settings: &Settings) -> Result<String, String> {
    let options =
        settings.options.iter().filter_map(|(key, text)| Some((key.strip_prefix("extension_")?, text.as_str())));
    let listed = settings.get("sasl.oauthbearer.extensions").into_iter().flat_map(|list| list.split(','));
    let all = options.chain(listed.map(|item| item.trim().split_once('=').unwrap_or((item, ""))));
    all.map(|(name, text)| {
        // RFC 7628, section 3.1.
        let is_name = name != "auth" && !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic());
        let is_value = !text.is_empty() && text.chars().all(|c| c.is_ascii_graphic() || c == ' ');
        let why = "a SASL extension needs a name of letters other than auth, and a value of printable ASCII";
        if is_name && is_value { Ok(format!("\x01{name}={text}")) } else { Err(why.to_owned()) }
    })
    .collect()
}

fn with_extensions(token: &str, extensions: &str) -> Result<Secret, String> {
    match token.trim() {
        "" => Err("the token is empty".into()),
        token if token.chars().all(|c| c.is_ascii_graphic()) => Ok(Secret::new(format!("{token}{extensions}"))),
        _ => Err("the token must be one word of ASCII characters".into()),
    }
}

/// Returns the unverified claims of a JWT.
fn claims(token: &str) -> Option<Value> {
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?.trim_end_matches('=')).ok()?;
    serde_json::from_slice(&bytes).ok()
}

/// Encodes `text` as Java's `URLEncoder` does.
fn form_encoded(text: &str) -> String {
    url::form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

fn now() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(text: &str) -> Settings {
        Settings::of_client(&crate::base::properties::parse(text).into_iter().collect()).unwrap()
    }

    #[test]
    fn a_token_is_renewed_within_kafkas_window_and_buffers() {
        let schedule = Schedule::read(&settings("")).unwrap();
        for (issued, expires, random, expected) in [
            (0.0, 3600.0, 0.0, 2880.0),
            (0.0, 3600.0, 1.0, 3060.0),
            (0.0, 600.0, 0.0, 300.0),
            (-9000.0, 1000.0, 0.0, 60.0),
            (0.0, 300.0, 0.0, 240.0),
            (-60.0, -1.0, 0.0, 10.0),
        ] {
            assert_eq!(schedule.renew_at(0.0, issued, expires, random).round(), expected, "{issued} to {expires}");
        }
    }

    #[test]
    fn keys_override_jaas_options_and_are_encoded_on_request() {
        let jaas = "sasl.jaas.config=M required clientId=old clientSecret=\"a+b\" scope=\"x y:z\" extension_pool=p;\n\
                    sasl.oauthbearer.client.credentials.client.id=app\n";
        for (more, basic, scope) in
            [("", "app:a+b", "x+y:z"), ("sasl.oauthbearer.header.urlencode=true", "app:a%2Bb", "x+y%3Az")]
        {
            let request = Request::new(&settings(&format!("{jaas}{more}")), "").unwrap();
            assert_eq!(request.authorization, format!("Basic {}", BASE64_STANDARD.encode(basic)));
            assert_eq!(request.body, format!("grant_type=client_credentials&scope={scope}"));
        }
        assert_eq!(
            extensions(&settings(&format!("{jaas}sasl.oauthbearer.extensions=a=1, b=2"))).unwrap(),
            "\x01pool=p\x01a=1\x01b=2"
        );
        assert!(extensions(&settings("sasl.oauthbearer.extensions=auth=Bearer x")).is_err());
    }
}
