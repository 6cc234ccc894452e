//! Tests of the object stores, their threads and their settings.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::Read,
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
    streamed.clear();
    whole.slice(2_500_000, 6).reader().read_to_end(&mut streamed).unwrap();
    assert_eq!(streamed, expected[2_500_000..2_500_006]);
    assert_eq!(store.get(&key, 2_500_005, 2, &progress).unwrap(), "ai");
    assert_eq!(store.get(&key, 9_000_000, 2, &progress).unwrap(), "");

    assert!(store.put("a/short.log", &Upload(vec![slice(3_000_000)]), &progress).is_err());
    assert_eq!(entries(&root.join("a")), 0);
    fs::write(root.join("a/.killed.log.tmp"), "partial").unwrap();
    assert_eq!(store.get("a/killed.log", 0, 1, &progress), Err(RemoteError::NotFound));
    fs::write(root.join("a/.marker.tmp"), "partial").unwrap();
    assert_eq!([(); 2].map(|()| store.put("a/marker", &upload("x"), &progress).is_ok()), [false, true]);
    for key in [&key, &key, "a/killed.log", "a/marker"] {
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

#[test]
fn the_settings_of_s3_select_the_endpoint_the_timeouts_and_the_part_size() {
    let read = |text: &str| {
        let settings = Settings::read(&properties(&format!("{S3}\n{text}"))).unwrap().unwrap();
        assert!(settings.warnings.is_empty());
        let Backend::S3(config) = settings.backend else { panic!("expected S3") };
        config
    };
    assert_eq!(read("").bucket.base_url().as_str(), "https://logs.s3.us-east-1.amazonaws.com/");
    let config = read(
        "rsm.config.storage.s3.region=cn-north-1
        rsm.config.storage.s3.api.call.timeout=9000
        rsm.config.storage.s3.api.call.attempt.timeout=2000
        rsm.config.storage.s3.multipart.upload.part.size=6000000",
    );
    assert_eq!(config.bucket.base_url().as_str(), "https://logs.s3.cn-north-1.amazonaws.com.cn/");
    let timeouts = s3::Timeouts { call: Some(Duration::from_secs(9)), attempt: Some(Duration::from_secs(2)) };
    assert_eq!((config.timeouts, config.part_bytes), (timeouts, 6_000_000));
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
        "rsm.config.storage.s3.api.call.timeout=0",
        "rsm.config.storage.s3.api.call.attempt.timeout=30s",
        "rsm.config.storage.s3.multipart.upload.part.size=1024",
        "rsm.config.storage.aws.secret.access.key=",
        "rsm.config.storage.aws.credentials.provider.class=com.example.Provider",
    ] {
        let error = error(&format!("{S3}\n{setting}"));
        assert!(error.contains(setting.split_once('=').unwrap().0) && !error.contains("the-"), "{setting}: {error}");
    }
    let ignored = Settings::read(&properties(&format!("{S3}\nrsm.config.compression.enabled=true"))).unwrap().unwrap();
    assert_eq!(ignored.warnings, ["rsm.config.compression.enabled has no effect on the lab's remote storage"]);
}
