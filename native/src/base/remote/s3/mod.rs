//! A bucket of Amazon S3, or of a compatible server, as the object store.
//!
//! A status of 200 proves nothing, because a proxy's login page or another service on the port has it too. Each
//! operation therefore requires evidence that only an object store gives.
//!
//! Requests use presigned URLs, so no error message may contain a URL. A response's text is not shown either, because
//! servers repeat the access key in it.

mod failure;
mod request;
#[cfg(test)]
mod tests;
mod upload;

use std::{
    io::{self, BufRead, BufReader, Read},
    time::Duration,
};

use bytes::Bytes;
use lab_runtime::remote::{RemoteError, RemoteResult};
use rusty_s3::{Bucket, Credentials, Method};
use ureq::{Agent, Body, http::Response};

pub(super) use self::request::Timeouts;
use self::{failure::Failure, request::Request};
use super::{ObjectStore, Upload, transfer::Progress};
use crate::base::http;

pub(super) struct Config {
    pub(super) bucket: Bucket,
    pub(super) credentials: Option<Credentials>,
    pub(super) timeouts: Timeouts,
    /// The size above which an object is uploaded in parts, and the size of each part but the last.
    pub(super) part_bytes: u64,
}

pub(super) struct S3 {
    bucket: Bucket,
    credentials: Credentials,
    timeouts: Timeouts,
    part_bytes: u64,
    agent: Agent,
}

impl S3 {
    /// Without credentials in `config`, uses the standard environment variables. No other source is consulted.
    /// `threads` is the most requests that can run at once.
    pub(super) fn open(config: Config, threads: usize) -> Result<Self, String> {
        let Config { bucket, credentials, timeouts, part_bytes } = config;
        let credentials = credentials.or_else(Credentials::from_env).ok_or(
            "there are no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
             rsm.config.storage.aws.access.key.id and rsm.config.storage.aws.secret.access.key",
        )?;
        let agent = http::agent(&http::Options { idle_connections: threads, ..Default::default() })?;
        Ok(Self { bucket, credentials, timeouts, part_bytes, agent })
    }

    fn read(&self, key: &str, position: u64, len: u32, progress: &Progress) -> Result<Bytes, Failure> {
        // HTTP has no empty range.
        let last = position.saturating_add(u64::from(len.max(1)) - 1);
        let request = Request { range: Some((position, last)), ..Request::new(Method::Get, key) };
        let mut bytes = self.call(&request, progress, |response| match response.status().as_u16() {
            200 | 206 | 416 if is_page(&response) => Err(Failure::NotAnObject),
            200 => read_from_whole(response, position, last, progress),
            206 => read_range(response, position, last, progress),
            416 => Ok(Vec::new()),
            _ => Err(Failure::of(response)),
        })?;
        bytes.truncate(len as usize);
        Ok(bytes.into())
    }

    fn remove(&self, key: &str, progress: &Progress) -> Result<(), Failure> {
        let status = self.call(&Request::new(Method::Delete, key), progress, |response| {
            if response.status().is_success() { Ok(response.status()) } else { Err(Failure::of(response)) }
        })?;
        if status == 204 {
            return Ok(());
        }
        // Some stores respond with 200, as a web server does. Only a store then reports the object as missing.
        self.read(key, 0, 1, progress)?;
        Err(Failure::NotDeleted)
    }

    fn explain(&self, failure: Failure) -> RemoteError {
        if failure.is_timeout() {
            return RemoteError::TimedOut;
        }
        RemoteError::Failed(format!("{}: {}", http::shown(self.bucket.base_url().as_str()), failure.explain()))
    }
}

impl ObjectStore for S3 {
    fn put(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), RemoteError> {
        self.upload(key, upload, progress).map_err(|failure| self.explain(failure))
    }

    fn get(&self, key: &str, position: u64, len: u32, progress: &Progress) -> RemoteResult {
        match self.read(key, position, len, progress) {
            Err(failure) if failure.is_missing_object() => Err(RemoteError::NotFound),
            result => result.map_err(|failure| self.explain(failure)),
        }
    }

    fn delete(&self, key: &str) -> Result<(), RemoteError> {
        match self.remove(key, &Progress::default()) {
            Err(failure) if failure.is_missing_object() => Ok(()),
            result => result.map_err(|failure| self.explain(failure)),
        }
    }

    fn stall_timeout(&self) -> Duration {
        self.timeouts.longest_silence()
    }
}

/// Reads the bytes from `first` to `last` from a response with status 206. Only the object's end may shorten them.
fn read_range(mut response: Response<Body>, first: u64, last: u64, progress: &Progress) -> Result<Vec<u8>, Failure> {
    let (start, end, size) = header(&response, "content-range").and_then(parse_range).ok_or(Failure::WrongRange)?;
    let is_complete = end == last || (end < last && size == Some(end + 1));
    if start != first || end < start || !is_complete {
        return Err(Failure::WrongRange);
    }
    let len = end - start + 1;
    let mut bytes = Vec::new();
    // Reading past the range finds the end of the body, which returns the connection to the pool.
    progress.track(response.body_mut().as_reader()).take(len + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 == len { Ok(bytes) } else { Err(Failure::WrongRange) }
}

/// Parses `bytes FIRST-LAST/SIZE`, where the size may be unknown (RFC 9110, section 14.4).
fn parse_range(text: &str) -> Option<(u64, u64, Option<u64>)> {
    let (range, size) = text.strip_prefix("bytes ")?.split_once('/')?;
    let (first, last) = range.split_once('-')?;
    Some((first.parse().ok()?, last.parse().ok()?, size.parse().ok()))
}

/// Reads the bytes from `first` to `last`, and perhaps one more, from a server that ignored the range.
fn read_from_whole(
    mut response: Response<Body>,
    first: u64,
    last: u64,
    progress: &Progress,
) -> Result<Vec<u8>, Failure> {
    let has_etag = header(&response, "etag").is_some();
    let is_binary = header(&response, "content-type").is_none_or(|kind| kind.contains("octet-stream"));
    let mut body = BufReader::new(progress.track(response.body_mut().as_reader()));
    // Without an ETag, neither text, markup nor an empty body is taken for an object.
    let is_object = has_etag || (is_binary && body.fill_buf()?.first().is_some_and(|byte| *byte != b'<'));
    if !is_object {
        return Err(Failure::NotAnObject);
    }
    io::copy(&mut body.by_ref().take(first), &mut io::sink())?;
    let mut bytes = Vec::new();
    body.take(last - first + 2).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Whether the response to a get is a web page. Those to other requests may have that type too, as Google's do.
fn is_page(response: &Response<Body>) -> bool {
    header(response, "content-type").is_some_and(|kind| kind.to_ascii_lowercase().contains("html"))
}

fn header<'a>(response: &'a Response<Body>, name: &str) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}

/// Returns the text of the first element `name` in `xml`.
fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{name}>"))?;
    Some(rest.split_once(&format!("</{name}>"))?.0)
}

/// Reads the XML in a response.
fn read_text(response: &mut Response<Body>) -> io::Result<String> {
    const MAX_BYTES: u64 = 64 << 10;
    let mut body = Vec::new();
    response.body_mut().as_reader().take(MAX_BYTES).read_to_end(&mut body)?;
    Ok(String::from_utf8_lossy(&body).into_owned())
}
