//! Tests of the S3 client against a server in memory, whose responses each test can replace.

use std::{
    collections::BTreeMap,
    io::Write,
    net::{TcpListener, TcpStream},
    sync::{Arc, Mutex},
    thread,
    time::{Instant, SystemTime},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use lab_common::sorted::SortedMap;
use md5::{Digest, Md5};
use rusty_s3::UrlStyle;

use super::*;
use crate::base::remote::Piece;

/// Content that fits in one part, and content for three.
const SMALL: &str = "abcd";
const LARGE: &str = "0123456789";
const PAGE: &str = "<html>Sign in</html>";

#[derive(Clone, Debug)]
struct Seen {
    method: String,
    url: url::Url,
    headers: BTreeMap<String, String>,
    body: Vec<u8>,
}

impl Seen {
    fn read(socket: &mut BufReader<TcpStream>) -> Option<Self> {
        let mut lines = socket.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let first = lines.next()?;
        let headers: BTreeMap<String, String> =
            lines.filter_map(|line| line.split_once(": ").map(|(name, value)| (name.into(), value.into()))).collect();
        let mut body = vec![0; headers.get("content-length").map_or(0, |len| len.parse().unwrap())];
        socket.read_exact(&mut body).ok()?;
        let mut words = first.split(' ');
        let method = words.next()?.into();
        Some(Self { method, url: format!("http://{}{}", headers["host"], words.next()?).parse().ok()?, headers, body })
    }

    fn parameter(&self, name: &str) -> Option<String> {
        self.url.query_pairs().find(|(it, _)| it == name).map(|(_, value)| value.into())
    }

    /// Signs the request as it arrived, as a store does to verify it.
    fn signed_again(&self) -> Self {
        let time = jiff::civil::DateTime::strptime("%Y%m%dT%H%M%SZ", self.parameter("X-Amz-Date").unwrap()).unwrap();
        let methods = [Method::Get, Method::Put, Method::Post, Method::Delete];
        let query = Vec::from_iter(self.url.query_pairs().filter(|(name, _)| !name.starts_with("X-Amz-")));
        let url = rusty_s3::signing::sign(
            &jiff::tz::Offset::UTC.to_timestamp(time).unwrap(),
            methods.into_iter().find(|method| method.to_str() == self.method).unwrap(),
            self.url.clone(),
            "the-id",
            "the-secret",
            None,
            "us-east-1",
            self.parameter("X-Amz-Expires").unwrap().parse().unwrap(),
            query.iter().map(|(name, value)| (&**name, &**value)),
            self.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())),
        );
        Self { url, ..self.clone() }
    }
}

/// Returns a response. Each of `headers` ends with a line break.
fn response(status: u16, headers: &str, body: &str) -> String {
    format!("HTTP/1.1 {status} Status\r\n{headers}content-length: {}\r\n\r\n{body}", body.len())
}

fn error(status: u16, code: &str) -> String {
    response(status, "", &format!("<Error><Code>{code}</Code><AWSAccessKeyId>the-id</AWSAccessKeyId></Error>"))
}

/// A store of one object. It ignores `Content-MD5`, as some do.
#[derive(Default)]
struct Server {
    object: Option<String>,
    parts: SortedMap<String, Vec<u8>>,
    /// Whether ETags are unrelated to the content, as under encryption with KMS keys.
    has_opaque_etags: bool,
    seen: Vec<Seen>,
    connections: usize,
}

impl Server {
    fn serve(&mut self, request: &Seen) -> String {
        let salt: &[u8] = if self.has_opaque_etags { b"salt" } else { b"" };
        let etag = |bytes: &[u8]| hex::encode(Md5::digest([salt, bytes].concat()));
        match (request.method.as_str(), request.parameter("uploadId"), &self.object) {
            ("PUT", id, _) => {
                match id.and(request.parameter("partNumber")) {
                    Some(number) => _ = self.parts.insert(number, request.body.clone()),
                    None => self.object = String::from_utf8(request.body.clone()).ok(),
                }
                response(200, &format!("etag: \"{}\"\r\n", etag(&request.body)), "")
            }
            ("POST", None, _) => response(200, "", "<Result><UploadId>an/id</UploadId></Result>"),
            ("POST", Some(_), _) if self.parts.is_empty() => error(404, "NoSuchUpload"),
            ("POST", Some(_), _) => {
                let parts: Vec<_> = std::mem::take(&mut self.parts).into_values().collect();
                assert!(parts.iter().all(|part| String::from_utf8_lossy(&request.body).contains(&etag(part))));
                self.object = String::from_utf8(parts.concat()).ok();
                let digests: Vec<u8> = parts.iter().flat_map(Md5::digest).collect();
                response(200, "", &format!("<ETag>&quot;{}-{}&quot;</ETag>", etag(&digests), parts.len()))
            }
            ("DELETE", id, _) => {
                self.object.take_if(|_| id.is_none());
                self.parts.clear();
                response(204, "", "")
            }
            (_, _, Some(object)) => response(200, "etag: \"any\"\r\n", object),
            (_, _, None) => error(404, "NoSuchKey"),
        }
    }
}

struct Fixture {
    s3: S3,
    server: Arc<Mutex<Server>>,
}

impl Fixture {
    /// Starts a server. `fault` may change a request, or respond instead of the server. An empty response is silence.
    fn new(fault: impl Fn(&mut Server, &mut Seen) -> Option<String> + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        let server = Arc::<Mutex<Server>>::default();
        let shared = Arc::clone(&server);
        let serve = Arc::new(move |socket: TcpStream| {
            shared.lock().unwrap().connections += 1;
            socket.set_nodelay(true).unwrap();
            let mut socket = BufReader::new(socket);
            while let Some(mut request) = Seen::read(&mut socket) {
                let mut server = shared.lock().unwrap();
                server.seen.push(request.clone());
                let response = fault(&mut server, &mut request).unwrap_or_else(|| server.serve(&request));
                let _ = socket.get_mut().write_all(response.as_bytes());
            }
        });
        thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let serve = Arc::clone(&serve);
                thread::spawn(move || serve(socket));
            }
        });
        let config = Config {
            bucket: Bucket::new(url, UrlStyle::Path, "logs", "us-east-1").unwrap(),
            credentials: Some(Credentials::new("the-id", "the-secret")),
            timeouts: Timeouts { call: None, attempt: None },
            part_bytes: 4,
        };
        Self { s3: S3::open(config, 1).unwrap(), server }
    }

    fn always(response: String) -> Self {
        Self::new(move |_, _| Some(response.clone()))
    }

    fn first(response: String) -> Self {
        Self::new(move |server, _| (server.seen.len() == 1).then(|| response.clone()))
    }

    fn put(&self, text: &'static str) -> Result<(), RemoteError> {
        let (head, tail) = text.split_at(3);
        self.s3.put(
            "a/b.log",
            &Upload(vec![Piece::Bytes(head.into()), Piece::Bytes(tail.into())]),
            &Progress::default(),
        )
    }

    fn get(&self) -> RemoteResult {
        self.s3.get("a/b.log", 1, 2, &Progress::default())
    }

    fn object(&self) -> String {
        self.server.lock().unwrap().object.clone().unwrap_or_default()
    }

    fn seen(&self) -> Vec<Seen> {
        self.server.lock().unwrap().seen.clone()
    }

    fn methods(&self) -> String {
        self.seen().iter().map(|request| request.method.as_str()).collect::<Vec<_>>().join(" ")
    }
}

#[track_caller]
fn assert_fails<T: std::fmt::Debug>(result: Result<T, RemoteError>, cause: &str) {
    let is_expected = matches!(&result, Err(RemoteError::Failed(why)) if why.contains(cause) && !why.contains("the-"));
    assert!(is_expected, "{result:?} should mention {cause:?}");
}

#[test]
fn each_body_has_a_checksum_and_a_matching_etag_confirms_it() {
    for (text, methods) in [(SMALL, "PUT"), (LARGE, "POST PUT PUT PUT POST")] {
        let store = Fixture::new(|_, _| None);
        store.put(text).unwrap();
        assert_eq!((store.object().as_str(), store.methods().as_str()), (text, methods));
        for put in store.seen().iter().filter(|request| request.method == "PUT") {
            assert_eq!(put.headers["content-md5"], BASE64_STANDARD.encode(Md5::digest(&put.body)));
            assert!(put.url.path() == "/logs/a/b.log" && !put.url.as_str().contains("the-secret"));
        }
        assert_eq!(store.server.lock().unwrap().connections, 1);
    }
}

#[test]
fn the_signature_covers_every_header_that_a_proxy_keeps() {
    let store = Fixture::new(|_, _| None);
    store.put(SMALL).unwrap();
    store.put(LARGE).unwrap();
    store.get().unwrap();
    store.s3.delete("a/b.log").unwrap();
    assert_eq!(store.methods(), "PUT POST PUT PUT PUT POST GET DELETE");

    for mut request in store.seen() {
        request.headers.retain(|name, _| !["accept", "accept-encoding", "user-agent"].contains(&name.as_str()));
        let names = Vec::from_iter(request.headers.keys().map(String::as_str));
        assert_eq!(request.parameter("X-Amz-SignedHeaders").unwrap(), names.join(";"));
        assert_eq!(request.parameter("X-Amz-Signature"), request.signed_again().parameter("X-Amz-Signature"));
    }
}

#[test]
fn an_upload_with_an_opaque_etag_is_read_back() {
    for (text, methods) in [(SMALL, "PUT GET"), (LARGE, "POST PUT PUT PUT POST GET")] {
        let store = Fixture::new(|_, _| None);
        store.server.lock().unwrap().has_opaque_etags = true;
        store.put(text).unwrap();
        assert_eq!(store.methods(), methods);
    }
}

#[test]
fn a_damaged_upload_fails_although_the_store_accepts_it() {
    let damages: [fn(&mut Vec<u8>); 3] = [|body| body[0] ^= 1, |body| body.truncate(1), |body| body.push(b'x')];
    for (text, damage) in [(SMALL, 0), (LARGE, 0), (LARGE, 1), (LARGE, 2)] {
        let store = Fixture::new(move |_, request| {
            if request.method == "PUT" {
                damages[damage](&mut request.body);
            }
            None
        });
        assert_fails(store.put(text), "missing or differs after its upload");
    }
}

#[test]
fn a_web_server_is_not_taken_for_a_store() {
    let pages = [
        response(200, "content-type: text/html\r\netag: \"5f-1\"\r\n", PAGE),
        response(200, "content-type: application/json\r\n", "{}"),
        response(200, "", PAGE),
        response(200, "", ""),
        response(206, "content-type: text/html\r\ncontent-range: bytes 1-2/20\r\n", "ht"),
        response(404, "", PAGE),
    ];
    thread::scope(|scope| {
        for page in pages {
            scope.spawn(|| {
                let store = Fixture::always(page);
                assert_fails(store.put(SMALL), "the endpoint");
                assert_fails(store.put(LARGE), "the endpoint");
                assert_fails(store.get(), "the endpoint");
                assert_fails(store.s3.delete("a/b.log"), "the endpoint");
            });
        }
    });
}

#[test]
fn a_read_returns_only_the_requested_range() {
    let partial = |range: &str, body| response(206, &format!("content-range: bytes {range}\r\n"), body);
    for (response, expected) in [
        (partial("1-2/4", "bc"), "bc"),
        (partial("1-1/2", "b"), "b"),
        (response(200, "", "abcd"), "bc"),
        (error(416, "InvalidRange"), ""),
    ] {
        let store = Fixture::always(response);
        assert_eq!(store.get().unwrap(), expected);
        assert_eq!(store.seen()[0].headers["range"], "bytes=1-2");
    }
    for wrong in [partial("0-1/4", "ab"), partial("1-1/4", "b"), partial("1-2/4", "b"), response(206, "", "bc")] {
        let store = Fixture::first(wrong);
        store.server.lock().unwrap().object = Some("wxyz".into());
        assert_eq!(store.get().unwrap(), "xy");
    }
}

#[test]
fn only_the_store_can_report_an_object_as_missing_or_deleted() {
    let store = Fixture::first(response(200, "", ""));
    store.s3.delete("a/b.log").unwrap();
    assert_eq!((store.methods().as_str(), store.get()), ("DELETE GET", Err(RemoteError::NotFound)));
    assert_fails(Fixture::always(error(404, "NoSuchKey")).put(SMALL), "status 404");

    let store = Fixture::first(response(200, "", ""));
    store.server.lock().unwrap().object = Some(SMALL.into());
    assert_fails(store.s3.delete("a/b.log"), "still exists");
}

#[test]
fn temporary_errors_are_retried() {
    let errors = [
        (429, ""),
        (503, "SlowDown"),
        (400, "Throttling"),
        (400, "RequestTimeout"),
        (400, "BadDigest"),
        (409, "OperationAborted"),
        (500, "InternalError"),
        (502, ""),
        (200, "InternalError"),
    ];
    thread::scope(|scope| {
        for (status, code) in errors {
            scope.spawn(move || {
                let store = Fixture::first(error(status, code));
                assert_eq!((store.put(SMALL), store.methods().as_str()), (Ok(()), "PUT PUT"), "{status} {code}");
            });
        }
    });
    let store = Fixture::always(error(500, "InternalError"));
    assert_fails(store.get(), "status 500 InternalError");
    assert_eq!(store.methods(), "GET GET GET GET");
}

#[test]
fn other_errors_are_not_retried_and_name_the_next_step() {
    for (status, code, expected) in [
        (404, "NoSuchBucket", "/logs/: status 404 NoSuchBucket: create the bucket"),
        (403, "InvalidAccessKeyId", "/logs/: status 403 InvalidAccessKeyId: check the credentials"),
        (301, "", "/logs/: status 301: check the endpoint and the region"),
        (413, "", "lower storage.s3.multipart.upload.part.size"),
    ] {
        let store = Fixture::always(error(status, code));
        assert_fails(store.put(SMALL), expected);
        assert_fails(store.get(), expected);
        assert_fails(store.s3.delete("a/b.log"), expected);
        assert_eq!(store.methods(), "PUT GET DELETE");
    }
}

#[test]
fn a_pause_has_jitter_and_honours_retry_after() {
    let failure = |retry_after: &str| {
        Failure::of(
            Response::builder().status(429).header("retry-after", retry_after).body(Body::builder().data("")).unwrap(),
        )
    };
    let pauses: Vec<u128> = (0..20).map(|_| failure("").pause(2).unwrap().as_millis()).collect();
    assert!(pauses.iter().all(|ms| (500..=1000).contains(ms)) && pauses.iter().any(|ms| *ms != pauses[0]));
    let date = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(3600));
    for (retry_after, seconds) in [("3", 3), (date.as_str(), 20), ("18446744073709551615", 20)] {
        assert_eq!(failure(retry_after).pause(1).unwrap().as_secs(), seconds);
    }
}

#[test]
fn a_temporary_redirect_is_signed_again_and_followed_a_few_times() {
    let target = Fixture::new(|_, _| None);
    let location = format!("location: {}?X-Amz-Signature=old\r\n", target.s3.bucket.object_url("a/b.log"));
    Fixture::always(response(307, &location, "")).put(LARGE).unwrap();
    assert_eq!(target.object(), LARGE);
    assert!(target.seen().iter().all(|request| request.parameter("X-Amz-Signature").unwrap().len() == 64));
    assert_fails(Fixture::always(response(307, "location: /again\r\n", "")).get(), "status 307");
}

#[test]
fn a_failed_part_is_repeated_alone_or_aborts_the_upload() {
    let store = Fixture::new(|server, _| (server.seen.len() == 3).then(|| error(500, "")));
    store.put(LARGE).unwrap();
    assert_eq!((store.object().as_str(), store.methods().as_str()), (LARGE, "POST PUT PUT PUT PUT POST"));

    let store = Fixture::new(|server, _| (server.seen.len() == 3).then(|| error(403, "AccessDenied")));
    assert_fails(store.put(LARGE), "AccessDenied");
    assert_eq!(store.methods(), "POST PUT PUT DELETE");
    assert_eq!(store.seen()[3].parameter("uploadId").unwrap(), "an/id");
}

#[test]
fn an_upload_survives_a_lost_completion_and_a_store_without_parts() {
    let store = Fixture::new(|server, request| {
        if server.seen.len() != 5 {
            return None;
        }
        server.serve(request);
        Some(error(502, ""))
    });
    store.put(LARGE).unwrap();
    assert_eq!(store.methods(), "POST PUT PUT PUT POST POST GET");

    let store = Fixture::first(error(501, "NotImplemented"));
    store.put(LARGE).unwrap();
    assert_eq!((store.object().as_str(), store.methods().as_str()), (LARGE, "POST PUT"));
}

#[test]
fn the_configured_timeouts_limit_an_attempt_and_a_call() {
    let limit = Some(Duration::from_millis(500));
    let began = Instant::now();
    let mut store = Fixture::first(String::new());
    store.s3.timeouts = Timeouts { call: None, attempt: limit };
    store.put(SMALL).unwrap();

    let mut store = Fixture::first(String::new());
    store.s3.timeouts = Timeouts { call: limit, attempt: None };
    assert_eq!(store.put(SMALL), Err(RemoteError::TimedOut));
    assert!(began.elapsed() < Duration::from_secs(30));

    // The operation is not abandoned while its request may still succeed.
    store.s3.timeouts.call = Some(Duration::from_secs(600));
    assert!(store.s3.stall_timeout() > Duration::from_secs(600));
}
