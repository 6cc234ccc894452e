//! Tests of the object stores, their threads and their settings.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufRead, BufReader, Read, Write},
    net::TcpListener,
    path::Path,
    sync::{Mutex, mpsc},
};

use super::{directory::Directory, *};

const S3: &str = "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
    rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
    rsm.config.storage.s3.bucket.name=logs
    rsm.config.storage.s3.region=us-east-1
    rsm.config.storage.aws.access.key.id=the-id
    rsm.config.storage.aws.secret.access.key=the-secret";

fn properties(text: &str) -> BTreeMap<String, String> {
    crate::base::properties::parse(&format!("{ENABLE}=true\n{text}")).into_iter().collect()
}

fn upload(text: &'static str) -> Upload {
    Upload(vec![Piece::Bytes(text.into())])
}

fn put(key: &str) -> RemoteRequest {
    RemoteRequest::Put { key: key.into(), parts: Vec::new() }
}

fn get(key: &str) -> RemoteRequest {
    RemoteRequest::Get { key: key.into(), position: 1, len: 2 }
}

fn entries(dir: &Path) -> usize {
    fs::read_dir(dir).unwrap().count()
}

#[test]
fn a_directory_stores_reads_and_deletes_objects() {
    let (dir, progress) = (tempfile::tempdir().unwrap(), Progress::default());
    let (source, root) = (dir.path().join("segment"), dir.path().join("store"));
    let content: Vec<u8> = (0..3_000_000u32).map(|i| (i % 251) as u8).collect();
    fs::write(&source, &content).unwrap();
    let slice = |len| Piece::File { file: Arc::new(File::open(&source).unwrap()), position: 7, len };
    let (store, key) = (Directory::open(root.clone()).unwrap(), format!("{}-0-id/0.log", "t".repeat(249)));

    let whole = Upload(vec![Piece::Bytes("head".into()), slice(2_500_000), Piece::Bytes("tail".into())]);
    store.put(&key, &whole, &progress).unwrap();
    let (expected, mut streamed) = ([b"head", &content[7..2_500_007], b"tail"].concat(), Vec::new());
    whole.reader().read_to_end(&mut streamed).unwrap();
    assert!(streamed == expected && store.get(&key, 0, u32::MAX, &progress).unwrap() == expected);
    assert_eq!(store.get(&key, 2_500_005, 2, &progress).unwrap(), "ai");
    assert_eq!(store.get(&key, 9_000_000, 2, &progress).unwrap(), "");

    assert!(store.put("a/short.log", &Upload(vec![slice(3_000_000)]), &progress).is_err());
    assert_eq!(entries(&root.join("a")), 0);
    fs::write(root.join("a/.killed.log.tmp"), "partial").unwrap();
    assert_eq!(store.get("a/killed.log", 0, 1, &progress), Err(RemoteError::NotFound));
    for key in [&key, &key, "a/killed.log"] {
        store.delete(key).unwrap();
    }
    assert_eq!(entries(&root), 0);
    assert!(store.put("../escaped", &upload("x"), &progress).is_err());
}

#[test]
fn a_missing_directory_is_an_outage_and_not_an_empty_store() {
    let (dir, progress) = (tempfile::tempdir().unwrap(), Progress::default());
    let store = Directory::open(dir.path().join("store")).unwrap();
    fs::remove_dir(dir.path().join("store")).unwrap();
    let errors = [
        store.put("a/b", &upload("x"), &progress).err(),
        store.get("a/b", 0, 1, &progress).err(),
        store.delete("a/b").err(),
    ];
    for error in errors {
        assert!(matches!(&error, Some(RemoteError::Failed(why)) if why.ends_with("does not exist")), "{error:?}");
    }
    assert_eq!(entries(dir.path()), 0);
}

/// A store whose puts report their key, and then hang until the test ends.
struct Hanging(mpsc::Sender<String>, Mutex<mpsc::Receiver<()>>);

impl ObjectStore for Hanging {
    fn put(&self, key: &str, _: &Upload, _: &Progress) -> Result<(), RemoteError> {
        self.0.send(key.into()).unwrap();
        self.1.lock().unwrap().recv().map_err(|_| RemoteError::NotFound)
    }

    fn get(&self, _: &str, _: u64, _: u32, _: &Progress) -> RemoteResult {
        Ok("read".into())
    }

    fn delete(&self, _: &str) -> Result<(), RemoteError> {
        Ok(())
    }
}

#[tokio::test]
async fn hung_uploads_time_out_within_their_threads_and_do_not_delay_reads() {
    let ((report, started), (_end, ended)) = (mpsc::channel(), mpsc::channel());
    let mut store = RemoteStore::new(Arc::new(Hanging(report, Mutex::new(ended))), "p/".into(), [1, 1, 1]);
    store.stall_timeout = Duration::from_millis(20);
    for key in ["first", "second"] {
        assert_eq!(store.perform(&put(key), upload("x")).await, Err(RemoteError::TimedOut));
    }
    store.stall_timeout = STALL_TIMEOUT;
    assert_eq!(store.perform(&get("first"), Upload::default()).await.unwrap(), "read");
    assert_eq!((started.recv().unwrap().as_str(), started.try_recv().ok()), ("p/first", None));
}

/// Serves one of `responses` on each connection, and reports the head and the body of each request.
fn bucket_that_responds(responses: &'static [(&str, &str)]) -> (RemoteStore, mpsc::Receiver<(String, Vec<u8>)>) {
    let (listener, (report, requests)) = (TcpListener::bind("127.0.0.1:0").unwrap(), mpsc::channel());
    let endpoint = format!("rsm.config.storage.s3.endpoint.url=http://{}", listener.local_addr().unwrap());
    thread::spawn(move || {
        for (status, text) in responses {
            let (mut socket, mut head) = (BufReader::new(listener.accept().unwrap().0), String::new());
            while socket.read_line(&mut head).unwrap() > 2 {}
            let len = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            let mut body = vec![0; len.unwrap_or(0)];
            socket.read_exact(&mut body).unwrap();
            let _ = report.send((head, body));
            let response =
                format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{text}", text.len());
            socket.get_mut().write_all(response.as_bytes()).unwrap();
        }
    });
    let settings = Settings::read(&properties(&format!("{S3}\n{endpoint}"))).unwrap().unwrap();
    (RemoteStore::open(settings).unwrap(), requests)
}

#[tokio::test]
async fn s3_requests_are_signed_and_retried() {
    let (store, requests) = bucket_that_responds(&[
        ("503 Slow Down", "<Error><Code>SlowDown</Code></Error>"),
        ("200 OK", ""),
        ("206 Partial Content", "bc"),
        ("200 OK", "abcd"),
        ("416 Range Not Satisfiable", ""),
    ]);
    store.perform(&put("a/b.log"), upload("abcd")).await.unwrap();
    for (head, body) in requests.iter().take(2) {
        assert!(head.starts_with("PUT /logs/a/b.log?") && head.contains("X-Amz-Signature="), "{head}");
        assert!(!head.contains("the-secret") && body == b"abcd");
    }
    for expected in ["bc", "bc", ""] {
        assert_eq!(store.perform(&get("a/b.log"), Upload::default()).await.unwrap(), expected);
        assert!(requests.recv().unwrap().0.contains("range: bytes=1-2\r\n"));
    }
}

#[tokio::test]
async fn s3_errors_name_the_cause_without_credentials() {
    let (store, _) = bucket_that_responds(&[
        ("404 Not Found", "<Error><Code>NoSuchKey</Code></Error>"),
        ("404 Not Found", "<Error><Code>NoSuchBucket</Code></Error>"),
        ("403 Forbidden", "<Error><Code>InvalidAccessKeyId</Code><AWSAccessKeyId>the-id</AWSAccessKeyId></Error>"),
        ("301 Moved Permanently", ""),
    ]);
    assert_eq!(store.perform(&get("a"), Upload::default()).await, Err(RemoteError::NotFound));
    for (request, expected) in [
        (RemoteRequest::Delete { key: "a".into() }, "/logs/: status 404 NoSuchBucket: create the bucket"),
        (get("a"), "/logs/: status 403 InvalidAccessKeyId: check the credentials and their permissions"),
        (put("a"), "/logs/: status 301: check the endpoint and the region"),
    ] {
        let error = store.perform(&request, upload("x")).await.unwrap_err().to_string();
        assert!(error.ends_with(expected) && !error.contains("the-"), "{error}");
    }
}

#[test]
fn settings_that_cannot_be_honoured_are_rejected() {
    let error = |text: &str| Settings::read(&properties(text)).err().unwrap_or_default();
    assert!(error("").contains("requires remote.log.storage.manager.class.name"));
    assert!(error(&format!("{CLASS}={LOCAL_CLASS}")).ends_with("requires rsm.config.dir"));
    assert_eq!(error(S3), "");
    for setting in [
        "remote.log.storage.manager.class.name=com.example.Store",
        "remote.log.metadata.manager.class.name=com.example.Metadata",
        "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage",
        "rsm.config.encryption.enabled=true",
        "rsm.config.segment.format=iceberg",
        "rsm.config.key.prefix=../other/",
        "rsm.config.storage.s3.bucket.name=a/b",
        "rsm.config.storage.s3.region=",
        "rsm.config.storage.s3.endpoint.url=ftp://the-id:the-secret@store",
        "rsm.config.storage.s3.path.style.access.enabled=yes",
        "rsm.config.storage.aws.secret.access.key=",
        "rsm.config.storage.aws.credentials.provider.class=com.example.Provider",
    ] {
        let error = error(&format!("{S3}\n{setting}"));
        assert!(error.contains(setting.split_once('=').unwrap().0) && !error.contains("the-"), "{setting}: {error}");
    }
    let ignored = Settings::read(&properties(&format!("{S3}\nrsm.config.compression.enabled=true"))).unwrap().unwrap();
    assert_eq!(ignored.warnings, ["rsm.config.compression.enabled has no effect on the lab's remote storage"]);
}
