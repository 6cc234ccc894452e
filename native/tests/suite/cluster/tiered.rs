//! Tiered storage on real processes: a crash during an upload, a store that hangs, and a real S3 server.

use std::{
    fs,
    io::{self, Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::SeqCst},
    },
    thread,
    time::{Duration, Instant},
};

use rustix::process::{Pid, Signal, kill_process};
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle};

use super::{
    lab::{Cluster, DEADLINE, free_ports, lab, run, stderr, until},
    skip,
};

const ACCESS_KEY: &str = "lab-access-key";
const SECRET_KEY: &str = "lab-secret-key";

/// A cluster of one node with the tiered topic `orders`, and the number of records in it.
struct Tiered {
    cluster: Cluster,
    produced: usize,
}

impl Tiered {
    fn up(flags: &[&str], config: &[String]) -> Self {
        let fast = "remote.log.manager.task.interval.ms=100 log.retention.check.interval.ms=200 \
                    broker.heartbeat.interval.ms=200 broker.session.timeout.ms=2000";
        let config = fast.split(' ').chain(config.iter().map(String::as_str)).flat_map(|it| ["--config", it]);
        let args = ["--tiered", "--brokers", "1", "--controllers", "1", "--combined"];
        let cluster = Cluster::up(&args.into_iter().chain(flags.iter().copied()).chain(config).collect::<Vec<_>>());
        let create = "topics create orders --partitions 1 --config remote.storage.enable=true \
                      --config local.retention.bytes=1 --config internal.segment.bytes=200000";
        cluster.control(&create.split(' ').collect::<Vec<_>>());
        Self { cluster, produced: 0 }
    }

    /// Produces records for about five segments.
    fn produce(&mut self) {
        let mut command = lab(&["produce", "orders", "--dir"]);
        let mut child = command.arg(self.cluster.dir.path()).stdin(Stdio::piped()).spawn().unwrap();
        let lines = values(self.produced..self.produced + 1000);
        child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
        assert!(child.wait().unwrap().success());
        self.produced += 1000;
    }

    fn files(&self, dir: &str, suffix: &str) -> Vec<PathBuf> {
        files(&self.cluster.dir.path().join(dir), suffix)
    }

    /// Returns the files in the store whose names end with `suffix`, apart from its marker.
    fn segment_objects(&self, suffix: &str) -> Vec<PathBuf> {
        let mut files = self.files("remote-storage", suffix);
        files.retain(|path| !path.to_string_lossy().contains("kafka-lab-store-"));
        files
    }

    fn local_segments(&self) -> Vec<PathBuf> {
        self.files("node-1/data/orders-0", ".log")
    }

    fn assert_nothing_left_the_disk(&self) {
        assert!(self.local_segments().iter().any(|path| path.ends_with("00000000000000000000.log")));
    }

    /// Waits until only the active segment is local, and then reads every record, also with a stock client.
    fn assert_all_is_read_from_the_store(&self) {
        until("the closed segments to leave the disk", || (self.local_segments().len() == 1).then_some(()));
        self.assert_all_is_read();
        let bootstrap = format!("127.0.0.1:{}", self.cluster.port);
        match Command::new("kcat").args(["-C", "-e", "-q", "-t", "orders", "-b", &bootstrap]).output() {
            Ok(output) => assert!(output.stdout == values(0..self.produced).as_bytes(), "{}", stderr(&output)),
            Err(_) => skip::missing_tool("kcat"),
        }
    }

    fn assert_all_is_read(&self) {
        let read = self.cluster.control(&["consume", "orders", "--exit"]);
        assert!(read == values(0..self.produced), "{} of {} records", read.lines().count(), self.produced);
    }

    /// Asserts that the broker's recording replays.
    fn assert_replays(&self) {
        let recording = self.cluster.dir.path().join("node-1/recording");
        let output = run(&["replay", &recording.to_string_lossy()]);
        assert!(output.status.success(), "{}", stderr(&output));
    }
}

fn values(numbers: std::ops::Range<usize>) -> String {
    numbers.map(|number| format!("{number:01000}\n")).collect()
}

/// Returns the files at any depth below `dir` whose names end with `suffix`.
fn files(dir: &Path, suffix: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let found = paths.flat_map(|path| if path.is_dir() { files(&path, suffix) } else { vec![path] });
    found.filter(|path| path.to_string_lossy().ends_with(suffix)).collect()
}

/// Freezes the node while it writes an object. Returns `false` if this round of uploads ended too soon.
fn freeze_during_an_upload(tiered: &mut Tiered) -> bool {
    let pid = Pid::from_raw(tiered.cluster.pids()[0] as i32).unwrap();
    tiered.cluster.control(&["remote-storage", "cut"]);
    tiered.produce();
    tiered.cluster.control(&["remote-storage", "slow", "100"]);
    let began = Instant::now();
    while tiered.local_segments().len() > 1 && began.elapsed() < DEADLINE {
        if !tiered.segment_objects(".tmp").is_empty() {
            kill_process(pid, Signal::STOP).unwrap();
            if !tiered.segment_objects(".tmp").is_empty() {
                return true;
            }
            kill_process(pid, Signal::CONT).unwrap();
        }
        thread::sleep(Duration::from_micros(100));
    }
    false
}

#[test]
fn a_broker_that_is_killed_during_an_upload_loses_nothing() {
    let mut tiered = Tiered::up(&[], &[]);
    until("an upload in progress", || freeze_during_an_upload(&mut tiered).then_some(()));
    for command in [&["kill", "1"][..], &["heal"], &["start", "1", "--wait"]] {
        tiered.cluster.control(command);
    }
    tiered.produce();
    tiered.assert_all_is_read_from_the_store();
    until("the unfinished copy to be deleted", || tiered.segment_objects(".tmp").is_empty().then_some(()));
    tiered.cluster.control(&["topics", "delete", "orders"]);
    until("the topic's objects to be deleted", || tiered.segment_objects("").is_empty().then_some(()));
}

#[test]
fn an_empty_mount_point_is_not_taken_for_the_store() {
    let mut tiered = Tiered::up(&[], &[]);
    tiered.produce();
    until("the closed segments to leave the disk", || (tiered.local_segments().len() == 1).then_some(()));
    let store = tiered.cluster.dir.path().join("remote-storage");
    let unmounted = store.with_extension("unmounted");
    tiered.cluster.control(&["stop", "1"]);
    fs::rename(&store, &unmounted).unwrap();
    tiered.cluster.control(&["start", "1", "--wait"]);
    tiered.produce();
    until("the error", || tiered.cluster.log(1).contains("Check that the store is mounted").then_some(()));
    assert_eq!(tiered.files("remote-storage", ""), Vec::<PathBuf>::new());
    fs::remove_dir_all(&store).unwrap();
    fs::rename(&unmounted, &store).unwrap();
    tiered.assert_all_is_read_from_the_store();
}

#[test]
fn a_recording_replays_without_the_store() {
    let mut tiered = Tiered::up(&["--record"], &[]);
    tiered.produce();
    tiered.assert_all_is_read_from_the_store();
    tiered.cluster.control(&["stop", "1"]);
    fs::remove_dir_all(tiered.cluster.dir.path().join("remote-storage")).unwrap();
    tiered.assert_replays();
}

fn s3_settings(port: u16, secret_key: &str) -> Vec<String> {
    let text = format!(
        "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
         rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
         rsm.config.key.prefix=lab/
         rsm.config.storage.s3.endpoint.url=http://127.0.0.1:{port}
         rsm.config.storage.s3.bucket.name=segments
         rsm.config.storage.s3.region=us-east-1
         rsm.config.storage.aws.access.key.id={ACCESS_KEY}
         rsm.config.storage.aws.secret.access.key={secret_key}"
    );
    text.split_whitespace().map(String::from).collect()
}

fn assert_has_no_credentials(what: &str, text: &str) {
    assert!(!text.is_empty() && !text.contains(ACCESS_KEY) && !text.contains(SECRET_KEY), "{what}");
}

#[test]
fn a_hung_store_stops_neither_clients_nor_a_shutdown_and_no_credential_leaks() {
    let store = TcpListener::bind("127.0.0.1:0").unwrap();
    store.set_nonblocking(true).unwrap();
    let mut tiered = Tiered::up(&["--record"], &s3_settings(store.local_addr().unwrap().port(), SECRET_KEY));
    tiered.produce();
    let _unanswered = until("an upload", || store.accept().ok());
    tiered.produce();
    tiered.assert_all_is_read();
    tiered.assert_nothing_left_the_disk();

    let bootstrap = format!("127.0.0.1:{}", tiered.cluster.port);
    let describe = ["tool", "kafka-configs", "--describe", "--all", "--broker", "1", "--bootstrap-server", &bootstrap];
    let configs = String::from_utf8(run(&describe).stdout).unwrap();
    assert!(configs.contains("remote.log.storage.system.enable=true"), "{configs}");
    assert_has_no_credentials("DescribeConfigs", &configs);

    tiered.cluster.control(&["stop", "1"]);
    let (log, node) = (tiered.cluster.log(1), tiered.cluster.dir.path().join("node-1"));
    assert!(log.contains("node 1 has stopped") && !log.contains("broker could not hand over"), "{log}");
    assert_has_no_credentials("the log", &log);
    for name in ["recording", "recording-controller"] {
        assert_has_no_credentials(name, &String::from_utf8_lossy(&fs::read(node.join(name)).unwrap()));
    }
    tiered.assert_replays();
}

#[test]
fn a_failing_store_is_an_error_in_the_log_and_shows_in_the_health_check() {
    let mut tiered = Tiered::up(&[], &[]);
    let url = format!("http://127.0.0.1:{}/healthz", tiered.cluster.http_port());
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let health = || agent.get(&url).call().ok()?.body_mut().read_to_string().ok();
    let logged = |tiered: &Tiered, text: &str| {
        until(text, || tiered.cluster.log(1).lines().find(|line| line.contains(text)).map(str::to_owned))
    };
    tiered.cluster.control(&["remote-storage", "fail"]);
    tiered.produce();
    let failure = logged(&tiered, "remote storage is unavailable");
    assert!(failure.contains("ERROR"), "{failure}");
    until("a degraded node", || health().filter(|text| text.contains("node 1 is degraded: remote storage fails for")));

    tiered.cluster.control(&["remote-storage", "heal"]);
    until("a healthy node", || health().filter(|text| text.ends_with("ok\n")));
    until("the closed segments to leave the disk", || (tiered.local_segments().len() == 1).then_some(()));
    tiered.cluster.control(&["topics", "delete", "orders"]);
    let deletion = logged(&tiered, "of orders-0 from remote storage");
    assert!(deletion.contains("INFO"), "{deletion}");
}

/// A SeaweedFS server on the loopback interface, with the bucket `segments`.
struct Seaweed {
    process: Child,
    port: u16,
    _dir: tempfile::TempDir,
}

impl Seaweed {
    fn start() -> io::Result<Self> {
        let (dir, first) = (tempfile::tempdir()?, free_ports());
        let credentials = serde_json::json!([{ "accessKey": ACCESS_KEY, "secretKey": SECRET_KEY }]);
        let identity = serde_json::json!({ "name": "lab", "credentials": credentials, "actions": ["Admin"] });
        fs::write(dir.path().join("s3.json"), serde_json::json!({ "identities": [identity] }).to_string())?;
        let mut command = Command::new("weed");
        command.args(
            "server -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -dir=. -master.volumeSizeLimitMB=64 \
             -volume.max=30 -volume.minFreeSpace=0 -s3 -s3.config=s3.json -s3.port.iceberg=0 \
             -filer.localSocket=filer.sock -s3.localSocket=s3.sock"
                .split(' '),
        );
        for (port, service) in (first..).zip(["s3", "master", "volume", "filer"]) {
            command.args([format!("-{service}.port={port}"), format!("-{service}.port.grpc={}", port + 100)]);
        }
        let process = command.current_dir(dir.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let server = Self { process, port: first, _dir: dir };
        let url = format!("http://127.0.0.1:{first}").parse().unwrap();
        let bucket = Bucket::new(url, UrlStyle::Path, "segments", "us-east-1").unwrap();
        let create = bucket.create_bucket(&Credentials::new(ACCESS_KEY, SECRET_KEY)).sign(DEADLINE * 2);
        let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
        until("SeaweedFS to create a bucket", || agent.put(create.as_str()).send_empty().ok());
        Ok(server)
    }
}

impl Drop for Seaweed {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Relays connections to the local port `target`, and returns its own port. Requests stall once they have used up the
/// bytes in `budget`.
fn relay(target: u16, budget: &Arc<AtomicUsize>) -> u16 {
    let (listener, budget) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::clone(budget));
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let Ok(mut server) = TcpStream::connect(("127.0.0.1", target)) else { return };
            let (mut responses, mut receiver) = (server.try_clone().unwrap(), client.try_clone().unwrap());
            thread::spawn(move || io::copy(&mut responses, &mut receiver).and(receiver.shutdown(Shutdown::Both)));
            let budget = Arc::clone(&budget);
            thread::spawn(move || {
                let mut buffer = [0; 4096];
                while let Ok(len @ 1..) = client.read(&mut buffer) {
                    if budget.try_update(SeqCst, SeqCst, |left| Some(left.saturating_sub(len))) <= Ok(len) {
                        io::copy(&mut client, &mut io::sink())?;
                    } else {
                        server.write_all(&buffer[..len])?;
                    }
                }
                server.shutdown(Shutdown::Both)
            });
        }
    });
    port
}

#[test]
fn seaweedfs_holds_the_remote_tier_despite_a_hang_and_a_crash() {
    if skip::unless_full_run() {
        return;
    }
    let Ok(seaweed) = Seaweed::start() else { return skip::unavailable("SeaweedFS (weed on the PATH)") };
    // The budget ends within the second segment.
    let budget = Arc::new(AtomicUsize::new(300_000));
    let mut tiered = Tiered::up(&[], &s3_settings(relay(seaweed.port, &budget), SECRET_KEY));
    tiered.produce();
    until("an upload to stall", || (budget.load(SeqCst) == 0).then_some(()));
    tiered.produce();
    tiered.cluster.control(&["kill", "1"]);
    budget.store(usize::MAX, SeqCst);
    tiered.cluster.control(&["start", "1", "--wait"]);
    tiered.produce();
    tiered.assert_all_is_read_from_the_store();

    let mut rejected = Tiered::up(&[], &s3_settings(seaweed.port, &format!("{SECRET_KEY}-of-another")));
    rejected.produce();
    let log = until("the error", || Some(rejected.cluster.log(1)).filter(|log| log.contains("SignatureDoesNotMatch")));
    assert_has_no_credentials("the log", &log);
    rejected.assert_nothing_left_the_disk();
}
