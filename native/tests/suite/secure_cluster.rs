//! Tests of `up --secure`: its files, its page, and a rolling restart with a certificate rotation under load.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Stdio},
    sync::mpsc::{RecvTimeoutError, channel},
    time::Duration,
};

use base64::prelude::{BASE64_STANDARD, Engine};
use kafka_lab::cluster::supervisor::layout::{ClusterSpec, Layout};
use lab_common::id::EventId;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::{
    live::{ServerMessage, SessionInfo},
    trace::FrameFacts,
};

use crate::{
    lab::{self, Cluster, stderr, until},
    page::{self, Page},
    skip,
};

/// The password of a dynamic config, which passes through a broker, an Envelope and the metadata log.
const CONFIG_PASSWORD: &str = "hunter2-hunter2";

/// Writes the files of a cluster of combined nodes, without starting it.
fn create(dir: &Path, nodes: u16, port: u16, secure: bool) {
    let (brokers, controllers, config) = (nodes, nodes, Vec::new());
    let spec = ClusterSpec { brokers, controllers, combined: true, port, config, host: None, bind: None, secure };
    Layout::open(dir, &spec).unwrap();
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap()
}

fn mode(path: impl AsRef<Path>) -> u32 {
    path.as_ref().metadata().unwrap().permissions().mode() & 0o777
}

#[test]
fn a_secured_cluster_admits_its_owner_and_keeps_its_secrets() {
    let cluster = Cluster::up(&["--secure", "--brokers", "1", "--controllers", "1"]);
    let (dir, credentials) = (cluster.dir.path(), cluster.dir.path().join("credentials"));
    assert!(!cluster.log(1).contains("readable by other users"));
    let files = fs::read_dir(&credentials).unwrap().map(|entry| entry.unwrap().path());
    let others = ["credentials", "node-1", "node-1/server.properties", "node-1/keystore.pem", "node-101/keystore.pem"];
    for path in files.chain(others.map(|name| dir.join(name))) {
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o077, 0, "{}", path.display());
    }

    cluster.control(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "1"]);
    assert!(!cluster.try_client(&["topics", "list"]).status.success(), "a plaintext client was served");
    let app = credentials.join("app.properties").display().to_string();
    assert!(!cluster.control(&["topics", "list", "--command-config", &app]).contains("orders"));
    assert_properties_log_in(&cluster, &credentials);
    let kcat = cluster.printed.iter().find(|line| line.starts_with("kcat ")).expect("a kcat command");
    if Command::new("kcat").arg("-V").output().is_ok() {
        let output = Command::new("sh").args(["-c", &format!("{kcat} -m 60")]).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("orders"), "{}", stderr(&output));
    } else {
        skip::missing_tool("kcat");
    }

    let token = assert_token_is_required(&cluster);
    let mut page = Page::open_with(cluster.http_port(), &token).expect("the printed token is accepted");
    page.send(r#"{"id":1,"action":"type","line":"kafka-topics --list"}"#);
    let lists =
        |response: &ServerMessage| matches!(response, ServerMessage::Typed(typed) if typed.said.contains("orders"));
    page.until("the console to list the topic", |page| page.responses.iter().any(lists).then_some(()));
    assert_wire_view_is_masked(&cluster, &mut page);

    let shown = [
        cluster.log(1),
        cluster.log(101),
        read(dir.join("cluster.json")),
        get_as(&cluster, Some("metrics"), cluster.http_port(), "/metrics"),
        format!("{:?} {:?} {:?}", page.view(), page.sent, page.happened),
    ];
    let passwords = read(credentials.join("passwords.properties"));
    let passwords = passwords.lines().filter_map(|line| Some(line.split_once('=')?.1));
    for secret in passwords.chain([CONFIG_PASSWORD, &token]) {
        shown.iter().for_each(|text| assert!(!text.contains(secret), "{secret} appears in {text}"));
    }
}

/// Asserts that `-X` takes the names of kcat and of rpk, and that its login replaces that of a file.
fn assert_properties_log_in(cluster: &Cluster, credentials: &Path) {
    let passwords = read(credentials.join("passwords.properties"));
    let password = |user: &str| passwords.lines().find_map(|line| line.strip_prefix(user)?.strip_prefix('=')).unwrap();
    let sees_orders = |options: String| {
        let words = Vec::from_iter(["topics", "list"].into_iter().chain(options.split(' ')));
        cluster.client(&words).contains("orders")
    };
    let directory = credentials.display();
    let admin = password("admin");

    assert!(sees_orders(format!(
        "-Xuser=admin -Xpass={admin} -Xsasl.mechanism=scram-sha-512 -Xtls.ca={directory}/ca.pem"
    )));
    let login = format!("-Xsasl.mechanisms=SCRAM-SHA-512 -Xsasl.username=admin -Xsasl.password={admin}");
    assert!(sees_orders(format!("{login} -Xsecurity.protocol=sasl_ssl -Xssl.ca.location={directory}/ca.pem")));
    assert!(!sees_orders(format!(
        "--command-config {directory}/admin.properties -Xuser=app -Xpass={}",
        password("app")
    )));
}

/// Asserts that the web server gives a visitor without the token only its health. Returns the token that `up` printed.
fn assert_token_is_required(cluster: &Cluster) -> String {
    let url = cluster.printed.iter().find_map(|line| line.strip_prefix("page ")).expect("the page's address");
    let token = url.split_once("?token=").and_then(|(_, rest)| rest.strip_suffix("#live")).expect("a token");
    assert!(cluster.control(&["status"]).contains(url));
    let port = cluster.http_port();
    for (presented, granted) in [("", ""), ("wrong", ""), (token, token)] {
        let session = page::body(port, &format!("/api/session?token={presented}"));
        assert_eq!(serde_json::from_str::<SessionInfo>(&session).unwrap().token, granted);
        assert_eq!(Page::open_with(port, presented).is_some(), presented == token);
    }
    assert_eq!(page::body(port, "/healthz"), "ok\n");
    token.to_owned()
}

/// Sets a password config until the page has been shown a login and each frame that carries the password, all masked.
/// Nodes report only a sample of their frames.
fn assert_wire_view_is_masked(cluster: &Cluster, page: &mut Page) {
    let mut missing = vec![ApiKey::SaslAuthenticate, ApiKey::IncrementalAlterConfigs, ApiKey::Envelope, ApiKey::Fetch];
    let (mut round, mut checked) = (0, 0);
    until("the frames that carry secrets", || {
        round += 1;
        // A node samples 20 requests a second. Its long-polling Fetch is sampled only after a quiet second.
        std::thread::park_timeout(Duration::from_millis(1500));
        let (dir, config) = (cluster.dir.path().display(), "listener.name.unused.ssl.truststore.password");
        let line = format!(
            "tool --dir {dir} kafka-configs --alter --entity-type brokers --entity-name 1 \
             --add-config {config}={CONFIG_PASSWORD}{round}"
        );
        let output = lab::run(&line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{}", stderr(&output));
        page.until("more frames", |page| (page.sent.len() > checked).then_some(()));
        while let Some((id, _, FrameFacts { api_key, .. })) = page.sent.get(checked).cloned() {
            checked += 1;
            if missing.iter().any(|key| key.code() == api_key) {
                let bytes = frame_text(page, id);
                assert!(!bytes.contains(CONFIG_PASSWORD) && !bytes.contains("n=admin"), "{bytes:?}");
                missing.retain(|key| key.code() != api_key || !bytes.contains("***************"));
            }
        }
        missing.is_empty().then_some(())
    });
}

/// Returns the bytes of a frame as text, or nothing if the node no longer has them.
fn frame_text(page: &mut Page, frame: EventId) -> String {
    page.responses.clear();
    page.send(&format!(r#"{{"id":2,"frame":{}}}"#, frame.0));
    page.until("the frame's bytes", |page| {
        page.responses.iter().find_map(|response| match response {
            ServerMessage::Frame { hex, .. } => Some(String::from_utf8_lossy(&hex::decode(hex).unwrap()).into_owned()),
            ServerMessage::Done { id: 2, .. } => Some(String::new()),
            _ => None,
        })
    })
}

#[test]
fn an_unsecured_directory_is_not_changed() {
    let dir = tempfile::tempdir().unwrap();
    create(dir.path(), 1, lab::free_ports(), false);
    let before = read(dir.path().join("node-1/server.properties"));
    let output = lab::run(&["up", "--secure", "--no-page", "--dir", dir.path().to_str().unwrap()]);
    assert!(stderr(&output).contains("was created without --secure"), "{}", stderr(&output));
    assert_eq!(read(dir.path().join("node-1/server.properties")), before);
    assert!(!dir.path().join("credentials").exists());
}

#[test]
fn a_start_restores_the_permissions_that_a_copy_lost() {
    let (dir, port) = (tempfile::tempdir().unwrap(), lab::free_ports());
    create(dir.path(), 1, port, true);
    let paths = [
        ("credentials", 0o700),
        ("credentials/ca.key", 0o600),
        ("credentials/passwords.properties", 0o600),
        ("credentials/admin.kcat", 0o600),
        ("node-1", 0o700),
        ("node-1/keystore.pem", 0o600),
        ("node-1/server.properties", 0o600),
    ];
    for (name, private) in paths {
        fs::set_permissions(dir.path().join(name), fs::Permissions::from_mode(private | 0o044)).unwrap();
    }
    create(dir.path(), 1, port, true);
    assert_eq!(paths.map(|(name, _)| (name, mode(dir.path().join(name)))), paths);
}

#[test]
fn only_the_owner_reads_the_configuration_of_an_open_cluster_too() {
    let (dir, port) = (tempfile::tempdir().unwrap(), lab::free_ports());
    let config = dir.path().join("node-1/server.properties");
    create(dir.path(), 1, port, false);
    assert_eq!(mode(&config), 0o600);

    fs::set_permissions(&config, fs::Permissions::from_mode(0o644)).unwrap();
    create(dir.path(), 1, port, false);
    assert_eq!(mode(&config), 0o600);
}

#[test]
fn credentials_may_be_saved_with_a_byte_order_mark_and_crlf() {
    let (dir, port) = (tempfile::tempdir().unwrap(), lab::free_ports());
    create(dir.path(), 1, port, true);
    let [kcat, passwords] =
        ["admin.kcat", "passwords.properties"].map(|name| dir.path().join("credentials").join(name));
    let before = read(&kcat);
    for path in [&kcat, &passwords] {
        fs::write(path, format!("\u{feff}{}", read(path).replace('\n', "\r\n"))).unwrap();
    }
    create(dir.path(), 1, port, true);
    assert_eq!(read(&kcat), before);
    // The request for confirmation follows the check that `up` created the files.
    let output = stderr(&unconfirmed_fresh(dir.path(), &["--secure"]));
    assert!(output.contains("Add --yes"), "{output}");
}

fn unconfirmed_fresh(dir: &Path, flags: &[&str]) -> std::process::Output {
    lab::lab(&["up", "--fresh", "--no-page", "--dir"]).arg(dir).args(flags).output().unwrap()
}

#[test]
fn fresh_replaces_a_secured_cluster_with_a_secured_one() {
    let options = ["--brokers", "1", "--combined", "--fresh", "--yes"];
    let cluster = Cluster::prepared(&options, |dir, port| create(dir, 1, port, true));
    let address = format!("127.0.0.1:{}", cluster.port);
    assert!(!lab::lab(&["topics", "list", "--bootstrap", &address]).output().unwrap().status.success());
    assert!(lab::lab(&["topics", "list", "--dir"]).arg(cluster.dir.path()).output().unwrap().status.success());
}

#[test]
fn format_protects_scram_credentials_and_reports_ignored_users() {
    let dir = tempfile::tempdir().unwrap();
    create(dir.path(), 1, lab::free_ports(), false);
    let (config, data) = (dir.path().join("node-1/server.properties"), dir.path().join("node-1/data"));
    fs::create_dir_all(&data).unwrap();
    fs::set_permissions(&data, fs::Permissions::from_mode(0o755)).unwrap();
    for is_formatted in [false, true] {
        let mut format = lab::lab(&["format", "-g", "--add-scram", "SCRAM-SHA-256=[name=ann,password=pw]", "-c"]);
        let output = format.arg(&config).output().unwrap();
        assert!(output.status.success(), "{}", stderr(&output));
        assert_eq!(stderr(&output).contains("kafka-configs"), is_formatted);
        assert_eq!(mode(&data), 0o700);
    }
}

#[test]
fn a_kcat_file_is_rejected_with_the_name_of_the_properties_file() {
    let dir = tempfile::tempdir().unwrap();
    create(dir.path(), 1, lab::free_ports(), true);
    let failure =
        kafka_lab::client::admin::Security::from_file(&dir.path().join("credentials/admin.kcat")).unwrap_err();
    assert!(failure.cause().ends_with("credentials/admin.properties"), "{failure}");
}

#[test]
fn attach_explains_a_missing_login_and_a_denied_quorum() {
    let cluster = Cluster::up(&["--secure", "--brokers", "1", "--controllers", "1"]);
    let attach = || lab::lab(&["attach", "--http", "127.0.0.1:0", "--bootstrap", &cluster.bootstrap()]);
    let output = stderr(&attach().output().unwrap());
    assert!(output.contains("with --command-config") && !output.contains("is running"), "{output}");

    let (app, log) = (cluster.dir.path().join("credentials/app.properties"), tempfile::NamedTempFile::new().unwrap());
    let mut command = attach();
    command.arg("--command-config").arg(app).stdout(Stdio::piped()).stderr(log.reopen().unwrap());
    let mut attached = command.spawn().unwrap();
    // The first line follows the first poll.
    let first = BufReader::new(attached.stdout.as_mut().unwrap()).lines().next();
    let _ = attached.kill();
    attached.wait().unwrap();
    let output = read(log.path());
    assert!(first.is_some() && output.contains("DESCRIBE permission on the cluster"), "{output}");
}

#[test]
fn nothing_is_lost_in_a_certificate_rotation_and_a_rolling_restart() {
    // The cluster is created elsewhere, moved, and started without --secure.
    let (renewed, mut passwords) = (tempfile::tempdir().unwrap(), String::new());
    let cluster = Cluster::prepared(&[], |dir, port| {
        let first = tempfile::tempdir().unwrap();
        create(first.path(), 3, port, true);
        passwords = read(first.path().join("credentials/passwords.properties"));
        fs::rename(first.path(), dir).unwrap();
        // A second cluster supplies another CA, and certificates with the same names.
        create(renewed.path(), 3, port, true);
    });
    let dir = cluster.dir.path();
    assert_eq!(read(dir.join("credentials/passwords.properties")), passwords);
    cluster.control(&["topics", "create", "orders", "--partitions", "3", "--replication-factor", "3"]);

    let (ca, new_ca) = (dir.join("credentials/ca.pem"), read(renewed.path().join("credentials/ca.pem")));
    replace(&ca, &(read(&ca) + &new_ca));
    (1..=3).for_each(|node| until("the new CA", || cluster.log(node).contains("reloaded").then_some(())));
    let written = under_load(&cluster, || {
        for keystore in (1..=3).map(|node| format!("node-{node}/keystore.pem")) {
            replace(&dir.join(&keystore), &read(renewed.path().join(&keystore)));
        }
        // Commands that start from now on trust only the new CA.
        replace(&ca, &new_ca);
        let admin = dir.join("credentials/admin.properties").display().to_string();
        for broker in cluster.bootstrap().split(',') {
            let list = ["topics", "list", "--bootstrap", broker, "--command-config", &admin];
            until("the new certificate", || lab::run(&list).status.success().then_some(()));
        }
        for node in ["1", "2", "3"] {
            cluster.control(&["stop", node]);
            cluster.control(&["start", node]);
            until("all replicas to be in sync", || {
                let status = cluster.status();
                let is_alive = status["nodes"].as_array()?.iter().all(|node| node["state"] == "alive");
                (is_alive && status["partitions"] == 3 && status["under_replicated"] == 0).then_some(())
            });
        }
    });
    let mut consumed = until("all records", || {
        let text = cluster.control(&["consume", "orders", "--exit"]);
        Some(text.lines().map(|line| line.parse().unwrap()).collect::<Vec<usize>>()).filter(|all| all.len() >= written)
    });
    consumed.sort_unstable();
    assert_eq!(consumed, (0..written).collect::<Vec<_>>());
}

/// Replaces a store by renaming, so that a node never reads half of it.
fn replace(path: &Path, text: &str) {
    let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap()).unwrap();
    file.write_all(text.as_bytes()).unwrap();
    file.persist(path).unwrap();
}

/// Produces consecutive numbers while `change` runs. Returns their count, once all are acknowledged.
fn under_load(cluster: &Cluster, change: impl FnOnce()) -> usize {
    let mut producer = lab::lab(&["produce", "orders", "--timeout", "120s", "--dir"]);
    let mut producer = producer.arg(cluster.dir.path()).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let (mut input, (running, stopped)) = (producer.stdin.take().unwrap(), channel::<()>());
    let writer = std::thread::spawn(move || {
        let is_running = |_: &usize| stopped.recv_timeout(Duration::from_millis(2)) == Err(RecvTimeoutError::Timeout);
        (0..).take_while(is_running).take_while(|number| writeln!(input, "{number}").is_ok()).count()
    });
    until("the first record", || (!cluster.control(&["consume", "orders", "--exit"]).is_empty()).then_some(()));
    change();
    drop(running);
    let (written, output) = (writer.join().unwrap(), producer.wait_with_output().unwrap());
    assert!(output.status.success(), "{}", stderr(&output));
    written
}

/// Returns the response to a GET request with the login of `user`, or without any.
fn get_as(cluster: &Cluster, user: Option<&str>, port: u16, path: &str) -> String {
    let login =
        user.map(|user| format!("{user}:{}", read(cluster.dir.path().join(format!("credentials/{user}.password")))));
    let header = login.map(|login| format!("Authorization: Basic {}\r\n", BASE64_STANDARD.encode(login)));
    page::response_with(port, path, &header.unwrap_or_default())
}

#[test]
fn every_port_of_a_secured_cluster_needs_a_login() {
    let [metrics, registry] = [lab::free_ports(), lab::free_ports()];
    let ports = format!("--metrics-port {metrics} --schema-registry {registry}");
    let cluster = Cluster::up(&Vec::from_iter(format!("--secure --brokers 1 --controllers 1 {ports}").split(' ')));
    let schema = cluster.dir.path().join("pay.avsc");
    fs::write(&schema, r#"{"type":"record","name":"Pay","fields":[{"name":"eur","type":"int"}]}"#).unwrap();
    cluster.control(&["produce", "payroll", "--value-schema", schema.to_str().unwrap(), "--value", r#"{"eur":5}"#]);
    assert_eq!(cluster.control(&["consume", "payroll", "--exit", "--decode"]).trim(), r#"{"eur":5}"#);

    for (port, path, user, other) in [
        (cluster.http_port(), "/metrics", "metrics", "registry"),
        (metrics, "/metrics", "metrics", "registry"),
        (registry, "/subjects", "registry", "metrics"),
    ] {
        for denied in [None, Some(other)].map(|user| get_as(&cluster, user, port, path)) {
            assert!(denied.starts_with("HTTP/1.1 401") && !denied.contains("payroll"), "{path}: {denied}");
        }
        assert!(get_as(&cluster, Some(user), port, path).contains("payroll"), "{path}");
        until("health without a login", || get_as(&cluster, None, port, "/healthz").contains(" 200 ").then_some(()));
    }

    let client_file = cluster.dir.path().join("elsewhere.properties");
    fs::copy(cluster.dir.path().join("credentials/admin.properties"), &client_file).unwrap();
    let own = ["schema-registry", "--http", "127.0.0.1:0", "--command-config", client_file.to_str().unwrap()];
    assert!(stderr(&cluster.try_client(&own)).contains("KAFKA_LAB_SCHEMA_REGISTRY_USER_INFO"));
}
