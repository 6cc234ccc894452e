//! Signs and sends one request to S3, with its time limits, redirects and retries.

use std::{
    io, thread,
    time::{Duration, Instant, SystemTime},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use rusty_s3::{Method, signing::sign};
use ureq::{Body, RequestBuilder, SendBody, http::Response};
use url::Url;

use super::{
    S3,
    failure::{Failure, MAX_RETRY_AFTER},
    header,
};
use crate::base::remote::{STALL_TIMEOUT, Upload, transfer::Progress};

/// The validity of a signature. It must cover only the start of a request, and the difference between the clocks.
const SIGNED_FOR: Duration = Duration::from_secs(900);
/// The number of attempts of a request, as in Amazon's SDK for Java.
const MAX_ATTEMPTS: u32 = 4;
const MAX_REDIRECTS: u32 = 3;
/// The default wait for the response to an upload, which a store sends only when the object is durable.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(120);
/// The size from which an upload asks the server for its consent first. Otherwise a rejection appears as a broken pipe.
const EXPECT_CONTINUE_BYTES: u64 = 64 << 10;
/// The interval at which a pause checks whether the operation has been abandoned.
const PAUSE_STEP: Duration = Duration::from_millis(100);

/// The configured time limits of a request. Without either, only silence is limited, because the duration of a request
/// depends on its size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::base::remote) struct Timeouts {
    /// The limit for all attempts together.
    pub(in crate::base::remote) call: Option<Duration>,
    pub(in crate::base::remote) attempt: Option<Duration>,
}

impl Timeouts {
    /// Returns a time within which a request makes progress or fails by itself.
    pub(super) fn longest_silence(self) -> Duration {
        self.of_attempt(Duration::ZERO).unwrap_or(CONFIRMATION_TIMEOUT) + STALL_TIMEOUT + MAX_RETRY_AFTER
    }

    /// Returns the configured limit of an attempt that starts when the call has taken `elapsed`.
    fn of_attempt(self, elapsed: Duration) -> Option<Duration> {
        self.call.map(|call| call.saturating_sub(elapsed)).into_iter().chain(self.attempt).min()
    }

    /// Whether another attempt may start when the call has taken `elapsed`.
    fn allow_retry(self, failure: &Failure, elapsed: Duration) -> bool {
        match (self.call, self.attempt) {
            (Some(call), _) => elapsed < call,
            (None, Some(_)) => true,
            // The default limits are long, so repeating them would hide a hung store for many minutes.
            (None, None) => !failure.is_timeout() || elapsed < 2 * STALL_TIMEOUT,
        }
    }
}

pub(super) struct Request<'a> {
    pub(super) method: Method,
    pub(super) key: &'a str,
    /// The parameters, sorted by name as the signature requires.
    pub(super) query: &'a [(&'a str, &'a str)],
    /// The first and the last byte to get.
    pub(super) range: Option<(u64, u64)>,
    pub(super) body: Option<&'a Upload>,
    /// The MD5 digest of `body`, which the store verifies.
    pub(super) md5: Option<[u8; 16]>,
}

impl<'a> Request<'a> {
    pub(super) fn new(method: Method, key: &'a str) -> Self {
        Self { method, key, query: &[], range: None, body: None, md5: None }
    }

    /// Returns the headers that the signature covers, sorted by name as it requires.
    ///
    /// A store may reject a header that is sent but not signed, as some releases of Ceph do with `Content-Type`. Only
    /// those that a proxy may change stay unsigned: `Expect`, `Accept`, `Accept-Encoding` and `User-Agent`.
    fn headers(&self) -> Vec<(&'static str, String)> {
        let mut headers = Vec::new();
        if let Some(body) = self.body {
            headers.push(("content-length", body.len().to_string()));
            headers.push(("content-type", "application/octet-stream".into()));
        }
        if let Some(md5) = self.md5 {
            headers.push(("content-md5", BASE64_STANDARD.encode(md5)));
        }
        if let Some((first, last)) = self.range {
            headers.push(("range", format!("bytes={first}-{last}")));
        }
        headers.sort();
        headers
    }

    /// Adds the signed headers and the time limits to `head`. `limit` is that of the whole attempt, if it has one.
    fn prepare<B>(&self, mut head: RequestBuilder<B>, limit: Option<Duration>) -> RequestBuilder<B> {
        for (name, value) in self.headers() {
            head = head.header(name, value);
        }

        let response_timeout = if self.body.is_some() { CONFIRMATION_TIMEOUT } else { STALL_TIMEOUT };
        head.config()
            .timeout_global(limit)
            .timeout_resolve(Some(STALL_TIMEOUT))
            .timeout_per_read(limit.or(Some(response_timeout)))
            .timeout_per_write(limit.or(Some(STALL_TIMEOUT)))
            .build()
    }
}

impl S3 {
    /// Sends `request` and passes its response to `read`. Repeats both while they fail temporarily.
    pub(super) fn call<T>(
        &self,
        request: &Request<'_>,
        progress: &Progress,
        read: impl Fn(Response<Body>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let began = Instant::now();
        let mut attempts = 0;
        loop {
            let failure = match self.follow_redirects(request, began, progress).and_then(&read) {
                Ok(value) => return Ok(value),
                Err(failure) => failure,
            };
            attempts += 1;
            match failure.pause(attempts) {
                Some(pause)
                    if attempts < MAX_ATTEMPTS && self.timeouts.allow_retry(&failure, began.elapsed() + pause) =>
                {
                    wait(pause, progress)?;
                }
                Some(_) | None => return Err(failure),
            }
        }
    }

    /// Amazon redirects the requests for a new bucket with status 307 until its name has reached the DNS.
    fn follow_redirects(
        &self,
        request: &Request<'_>,
        began: Instant,
        progress: &Progress,
    ) -> Result<Response<Body>, Failure> {
        let mut url = self.bucket.object_url(request.key);
        let mut redirects = 0;
        loop {
            let response = self.send(request, &url, self.timeouts.of_attempt(began.elapsed()), progress)?;
            match redirect(&url, &response) {
                Some(next) if redirects < MAX_REDIRECTS => url = next,
                Some(_) | None => return Ok(response),
            }
            redirects += 1;
        }
    }

    fn send(
        &self,
        request: &Request<'_>,
        url: &Url,
        limit: Option<Duration>,
        progress: &Progress,
    ) -> Result<Response<Body>, Failure> {
        let url = self.sign(request, url)?;
        let url = url.as_str();
        progress.advance()?;
        let head = match request.method {
            Method::Get => return Ok(request.prepare(self.agent.get(url), limit).call()?),
            Method::Head => return Ok(request.prepare(self.agent.head(url), limit).call()?),
            Method::Delete => return Ok(request.prepare(self.agent.delete(url), limit).call()?),
            Method::Put => self.agent.put(url),
            Method::Post => self.agent.post(url),
        };
        let body = request.body.expect("a PUT or POST has a body");
        let mut head = request.prepare(head, limit);
        if body.len() >= EXPECT_CONTINUE_BYTES {
            head = head.header("expect", "100-continue");
        }
        let mut reader = progress.track(body.reader());
        Ok(head.send(SendBody::from_reader(&mut reader))?)
    }

    /// Returns `url` with the request's parameters and a signature, which also covers its headers.
    fn sign(&self, request: &Request<'_>, url: &Url) -> io::Result<Url> {
        let headers = request.headers();
        let now = SystemTime::now().try_into().map_err(|_| io::Error::other("the system clock is out of range"))?;
        Ok(sign(
            &now,
            request.method,
            url.clone(),
            self.credentials.key(),
            self.credentials.secret(),
            self.credentials.token(),
            self.bucket.region(),
            SIGNED_FOR.as_secs(),
            request.query.iter().copied(),
            headers.iter().map(|(name, value)| (*name, value.as_str())),
        ))
    }
}

/// Returns the unsigned URL at which the response to a request for `url` asks to repeat it. A request never moves from
/// HTTPS to HTTP.
fn redirect(url: &Url, response: &Response<Body>) -> Option<Url> {
    if !matches!(response.status().as_u16(), 307 | 308) {
        return None;
    }
    let mut next = url.join(header(response, "location")?).ok()?;
    next.set_query(None);
    next.set_fragment(None);
    let is_allowed = next.scheme() == "https" || next.scheme() == url.scheme();
    (is_allowed && next.username().is_empty() && next.password().is_none()).then_some(next)
}

/// Sleeps for `pause`. Fails as soon as the operation is abandoned.
fn wait(pause: Duration, progress: &Progress) -> io::Result<()> {
    let end = Instant::now() + pause;
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        progress.advance()?;
        thread::sleep(left.min(PAUSE_STEP));
    }
    Ok(())
}
