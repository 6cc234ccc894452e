//! A bucket of Amazon S3, or of a compatible server, as the object store.
//!
//! Requests use presigned URLs, so no error message may contain a URL. A response's text is not shown either, because
//! servers repeat the access key in it.

use std::{
    io::{self, Read},
    thread,
    time::Duration,
};

use bytes::Bytes;
use lab_core::remote::{RemoteError, RemoteResult};
use rusty_s3::{Bucket, Credentials, S3Action};
use ureq::{Agent, Body, Error, RequestBuilder, SendBody, http::Response};

use super::{ObjectStore, STALL_TIMEOUT, Upload, transfer::Progress};
use crate::base::http;

/// The validity of a signature. It must cover only the start of a request, and the difference between the clocks.
const SIGNED_FOR: Duration = Duration::from_secs(900);
/// The pauses before the retries of a request that failed temporarily.
const BACKOFFS: [Duration; 2] = [Duration::from_millis(50), Duration::from_millis(400)];
/// The size from which an upload asks the server for its consent first. Otherwise a rejection appears as a broken pipe.
const EXPECT_CONTINUE_BYTES: u64 = 64 << 10;
const MAX_ERROR_BYTES: u64 = 16 << 10;

pub(super) struct S3 {
    bucket: Bucket,
    credentials: Credentials,
    agent: Agent,
}

/// The failure of one HTTP request.
enum Failure {
    /// No complete response arrived.
    Transport(Error),
    /// The response has an unexpected status. `code` is S3's error code, or empty.
    Rejected { status: u16, code: String },
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::Transport(error)
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Transport(error.into())
    }
}

impl Failure {
    fn of(mut response: Response<Body>) -> Self {
        let mut body = Vec::new();
        // The status alone must do if the body cannot be read.
        let _ = response.body_mut().as_reader().take(MAX_ERROR_BYTES).read_to_end(&mut body);
        let text = String::from_utf8_lossy(&body);
        let code = text.split_once("<Code>").and_then(|(_, rest)| Some(rest.split_once("</Code>")?.0));
        let code = code.filter(|code| code.len() <= 64 && code.bytes().all(|byte| byte.is_ascii_alphanumeric()));
        Self::Rejected { status: response.status().as_u16(), code: code.unwrap_or_default().into() }
    }

    /// Whether an immediate retry may succeed, as after the server closed an idle connection or asked to slow down.
    fn is_temporary(&self) -> bool {
        matches!(self, Self::Transport(Error::Io(_)) | Self::Rejected { status: 500 | 502..=504, .. })
    }
}

impl S3 {
    /// Without `credentials`, uses the standard environment variables. No other source is consulted.
    pub(super) fn open(bucket: Bucket, credentials: Option<Credentials>) -> Result<Self, String> {
        let credentials = credentials.or_else(Credentials::from_env).ok_or(
            "there are no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
             rsm.config.storage.aws.access.key.id and rsm.config.storage.aws.secret.access.key",
        )?;
        Ok(Self { bucket, credentials, agent: http::agent(&http::Options::default())? })
    }

    fn with_retries<T>(&self, attempt: impl Fn() -> Result<T, Failure>) -> Result<T, RemoteError> {
        let mut backoffs = BACKOFFS.into_iter();
        loop {
            match (attempt(), backoffs.next()) {
                (Err(failure), Some(backoff)) if failure.is_temporary() => thread::sleep(backoff),
                (result, _) => return result.map_err(|failure| self.explain(failure)),
            }
        }
    }

    fn explain(&self, failure: Failure) -> RemoteError {
        let cause = match failure {
            Failure::Transport(Error::Timeout(_)) => return RemoteError::TimedOut,
            Failure::Transport(error) => http::explain(error),
            Failure::Rejected { status, code } => {
                let next = match (status, code.as_str()) {
                    (404, "NoSuchKey") => return RemoteError::NotFound,
                    (_, "NoSuchBucket") => ": create the bucket",
                    (_, "RequestTimeTooSkewed") => ": correct this machine's clock",
                    (401 | 403, _) | (_, "ExpiredToken") => ": check the credentials and their permissions",
                    (300..=499, _) => ": check the endpoint and the region",
                    _ => "",
                };
                format!("{}{next}", format!("status {status} {code}").trim_end())
            }
        };
        RemoteError::Failed(format!("{}: {cause}", http::shown(self.bucket.base_url().as_str())))
    }
}

/// Limits the time of each read and write instead of the whole request, whose duration depends on its size.
fn streaming<B>(request: RequestBuilder<B>) -> RequestBuilder<B> {
    let limit = Some(STALL_TIMEOUT);
    request
        .config()
        .timeout_global(None)
        .timeout_resolve(limit)
        .timeout_per_read(limit)
        .timeout_per_write(limit)
        .build()
}

impl ObjectStore for S3 {
    fn put(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), RemoteError> {
        self.with_retries(|| {
            let url = self.bucket.put_object(Some(&self.credentials), key).sign(SIGNED_FOR);
            let mut request = streaming(self.agent.put(url.as_str())).header("content-length", upload.len());
            if upload.len() >= EXPECT_CONTINUE_BYTES {
                request = request.header("expect", "100-continue");
            }
            let response = request.send(SendBody::from_reader(&mut progress.track(upload.reader())))?;
            if response.status() == 200 { Ok(()) } else { Err(Failure::of(response)) }
        })
    }

    fn get(&self, key: &str, position: u64, len: u32, progress: &Progress) -> RemoteResult {
        // HTTP has no empty range.
        let last = position.saturating_add(u64::from(len.max(1)) - 1);
        self.with_retries(|| {
            let url = self.bucket.get_object(Some(&self.credentials), key).sign(SIGNED_FOR);
            let request = streaming(self.agent.get(url.as_str())).header("range", format!("bytes={position}-{last}"));
            let mut response = request.call()?;
            let skipped = match response.status().as_u16() {
                206 => 0,
                // A server may ignore the range, and send the whole object.
                200 => position,
                416 => return Ok(Bytes::new()),
                _ => return Err(Failure::of(response)),
            };
            let (mut body, mut bytes) = (progress.track(response.body_mut().as_reader()), Vec::new());
            io::copy(&mut body.by_ref().take(skipped), &mut io::sink())?;
            // Reading past the range finds the end of the body, which returns the connection to the pool.
            body.take(u64::from(len) + 1).read_to_end(&mut bytes)?;
            bytes.truncate(len as usize);
            Ok(bytes.into())
        })
    }

    fn delete(&self, key: &str) -> Result<(), RemoteError> {
        let deleted = self.with_retries(|| {
            let url = self.bucket.delete_object(Some(&self.credentials), key).sign(SIGNED_FOR);
            let response = streaming(self.agent.delete(url.as_str())).call()?;
            if response.status().is_success() { Ok(()) } else { Err(Failure::of(response)) }
        });
        deleted.or_else(|error| if error == RemoteError::NotFound { Ok(()) } else { Err(error) })
    }
}
