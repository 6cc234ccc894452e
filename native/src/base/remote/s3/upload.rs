//! Uploads an object to S3, and confirms that the store has exactly its bytes.
//!
//! Each body goes with its `Content-MD5`, so that the store rejects a damaged one. A store may ignore that header, so
//! the confirmation is the ETag, which the store computes from the bytes that it received. Where the ETag is not an MD5
//! digest, as under encryption with KMS keys, the object is read back and compared.
//!
//! A web page is never taken for an object or for a deletion, and an object is missing only if the store says
//! `NoSuchKey`.

use std::io::{self, Read};

use md5::{Digest, Md5};
use rusty_s3::Method;
use ureq::{Body, http::Response};

use super::{S3, element, failure::Failure, header, read_text, request::Request};
use crate::base::remote::{Piece, Upload, transfer::Progress};

/// The most parts that S3 allows in an object.
const MAX_PARTS: u64 = 10_000;
const CHUNK_BYTES: usize = 64 << 10;

/// A part that the store has accepted.
struct Part {
    md5: [u8; 16],
    etag: String,
}

impl S3 {
    pub(super) fn upload(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), Failure> {
        if upload.len() <= self.part_bytes {
            return self.upload_whole(key, upload, progress);
        }
        let id = match self.create_upload(key, progress) {
            // The store does not implement multipart uploads.
            Err(Failure::Rejected { status: 405 | 501, .. }) => return self.upload_whole(key, upload, progress),
            created => created?,
        };
        let result = self.upload_parts(key, &id, upload, progress);
        if result.is_err() {
            self.abort_upload(key, &id);
        }
        result
    }

    fn upload_whole(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), Failure> {
        let md5 = digest(upload, progress)?;
        let request = Request { body: Some(upload), md5: Some(md5), ..Request::new(Method::Put, key) };
        self.call(&request, progress, |response| {
            let is_confirmed = etag_of(response)?.is_some_and(|etag| is_etag(&etag, &hex::encode(md5)));
            if is_confirmed { Ok(()) } else { self.read_back(key, upload, progress) }
        })
    }

    /// Starts a multipart upload, and returns its ID.
    fn create_upload(&self, key: &str, progress: &Progress) -> Result<String, Failure> {
        let empty = Upload::default();
        let request = Request { query: &[("uploads", "")], body: Some(&empty), ..Request::new(Method::Post, key) };
        self.call(&request, progress, |response| {
            element(&result_of(response)?, "UploadId").map(str::to_owned).ok_or(Failure::NotAnObject)
        })
    }

    fn upload_parts(&self, key: &str, id: &str, upload: &Upload, progress: &Progress) -> Result<(), Failure> {
        let part_bytes = self.part_bytes.max(upload.len().div_ceil(MAX_PARTS));
        let mut parts = Vec::new();
        for index in 0..upload.len().div_ceil(part_bytes) {
            let body = upload.slice(index * part_bytes, part_bytes);
            let md5 = digest(&body, progress)?;
            let number = (index + 1).to_string();
            let query = [("partNumber", number.as_str()), ("uploadId", id)];
            let request =
                Request { query: &query, body: Some(&body), md5: Some(md5), ..Request::new(Method::Put, key) };
            let etag = self.call(&request, progress, |response| etag_of(response)?.ok_or(Failure::NotAnObject))?;
            parts.push(Part { md5, etag });
        }
        let etag = self.complete_upload(key, id, &parts, progress)?;
        // The object's ETag is the digest of its parts' digests, followed by their number.
        let digests: Vec<u8> = parts.iter().flat_map(|part| part.md5).collect();
        let expected = format!("{}-{}", hex::encode(Md5::digest(&digests)), parts.len());
        let is_confirmed = parts.iter().all(|part| is_etag(&part.etag, &hex::encode(part.md5)))
            && etag.is_some_and(|etag| is_etag(&etag, &expected));
        if is_confirmed { Ok(()) } else { self.read_back(key, upload, progress) }
    }

    /// Joins `parts` into the object, and returns its ETag if the store reports one.
    fn complete_upload(
        &self,
        key: &str,
        id: &str,
        parts: &[Part],
        progress: &Progress,
    ) -> Result<Option<String>, Failure> {
        let mut xml = String::from("<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
        for (number, part) in (1..).zip(parts) {
            let etag = part.etag.replace('&', "&amp;").replace('<', "&lt;");
            xml += &format!("<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>");
        }
        xml += "</CompleteMultipartUpload>";
        let body = Upload(vec![Piece::Bytes(xml.into())]);
        let request = Request { query: &[("uploadId", id)], body: Some(&body), ..Request::new(Method::Post, key) };
        match self.call(&request, progress, result_of) {
            Ok(text) => Ok(element(&text, "ETag").map(|etag| etag.replace("&quot;", "").replace("&#34;", ""))),
            // An attempt whose response was lost may have completed the upload.
            Err(Failure::Rejected { code, .. }) if code == "NoSuchUpload" => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Discards the parts of a failed upload, which the store would otherwise keep and charge for.
    fn abort_upload(&self, key: &str, id: &str) {
        let request = Request { query: &[("uploadId", id)], ..Request::new(Method::Delete, key) };
        // It has its own progress, so that it also runs if the upload was abandoned.
        let aborted = self.call(&request, &Progress::default(), |response| {
            let is_gone = response.status().is_success() || response.status() == 404;
            if is_gone { Ok(()) } else { Err(Failure::of(response)) }
        });
        if let Err(failure) = aborted {
            tracing::warn!("the parts of a failed upload of {key} stay in the bucket: {}", self.explain(failure));
        }
    }

    /// Fails unless the store returns the bytes of `upload` for `key`.
    fn read_back(&self, key: &str, upload: &Upload, progress: &Progress) -> Result<(), Failure> {
        let is_equal = self.call(&Request::new(Method::Get, key), progress, |mut response| {
            if response.status() != 200 {
                return Err(Failure::of(response));
            }
            Ok(has_same_bytes(progress.track(response.body_mut().as_reader()), upload)?)
        });
        match is_equal {
            Ok(true) => Ok(()),
            Ok(false) => Err(Failure::NotStored),
            Err(failure) if failure.is_missing_object() => Err(Failure::NotStored),
            Err(failure) => Err(failure),
        }
    }
}

/// Returns the ETag in the response to a put, or the error that it reports.
fn etag_of(response: Response<Body>) -> Result<Option<String>, Failure> {
    let etag = header(&response, "etag").map(str::to_owned);
    result_of(response).map(|_| etag)
}

/// Returns the text of a successful response. S3 can send status 200 first, and then report an error in the body.
fn result_of(mut response: Response<Body>) -> Result<String, Failure> {
    if response.status() != 200 {
        return Err(Failure::of(response));
    }
    let text = read_text(&mut response)?;
    if text.contains("<Error>") { Err(Failure::with_text(&response, &text)) } else { Ok(text) }
}

fn is_etag(etag: &str, expected: &str) -> bool {
    etag.trim_matches('"').eq_ignore_ascii_case(expected)
}

fn digest(upload: &Upload, progress: &Progress) -> io::Result<[u8; 16]> {
    let mut reader = progress.track(upload.reader());
    let mut chunk = vec![0; CHUNK_BYTES];
    let mut md5 = Md5::new();
    loop {
        match reader.read(&mut chunk)? {
            0 => return Ok(md5.finalize().into()),
            len => md5.update(&chunk[..len]),
        }
    }
}

fn has_same_bytes(mut stored: impl Read, upload: &Upload) -> io::Result<bool> {
    let mut original = upload.reader();
    let mut left = upload.len();
    let mut actual = vec![0; CHUNK_BYTES];
    let mut expected = vec![0; CHUNK_BYTES];
    loop {
        let len = stored.read(&mut actual)?;
        if len == 0 || len as u64 > left {
            return Ok(len == 0 && left == 0);
        }
        original.read_exact(&mut expected[..len])?;
        if actual[..len] != expected[..len] {
            return Ok(false);
        }
        left -= len as u64;
    }
}
