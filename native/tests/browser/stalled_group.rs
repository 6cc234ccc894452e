//! A developer finds the record that blocks a group of Java consumers, skips it and sees the group recover.

#[path = "../support/kafka.rs"]
#[allow(dead_code, reason = "other tests use the rest")]
mod kafka;

use std::{
    fs::{self, File},
    io::Write,
    net::TcpStream,
    path::Path,
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use kafka::Kafka;

use crate::{
    page::{Page, WAIT_TIMEOUT, free_ports},
    server::{Server, binary, skip},
};

const RECORDS: i64 = 30;
const POISON: i64 = 12;
const DIAGNOSIS: &str = "[aria-label=Diagnosis]";

#[tokio::test]
async fn the_blocking_record_is_found_and_skipped() {
    let Some(kafka) = Kafka::find() else { return };
    let Some(server) = Server::dev(&[]) else { return };
    recover(&server, server.bootstrap.as_deref().unwrap(), &kafka).await;
}

/// The same test against Apache Kafka.
mod apache_kafka {
    use super::{Kafka, Server, recover, skip, start_broker};

    #[tokio::test]
    async fn the_blocking_record_is_found_and_skipped() {
        let Some(kafka) = (!skip::unless_full_run()).then(Kafka::find).flatten() else { return };
        let dir = tempfile::tempdir().unwrap();
        let (_broker, bootstrap) = start_broker(&kafka, dir.path());
        let Some(server) = Server::attach(&bootstrap, &["--allow-writes"]) else { return };
        recover(&server, &bootstrap, &kafka).await;
    }
}

async fn recover(server: &Server, bootstrap: &str, kafka: &Kafka) {
    let value = |offset| if offset == POISON { "<b>oops</b>\n".into() } else { format!("{{\"order\":{offset}}}\n") };
    run(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "1"], bootstrap, "");
    run(&["produce", "orders"], bootstrap, &(0..RECORDS).map(value).collect::<String>());
    let output = tempfile::NamedTempFile::new().unwrap();
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/Poisoned.java");
    let _consumers =
        Process(java(kafka).arg(source).arg(bootstrap).stdout(File::create(&output).unwrap()).spawn().unwrap());

    let page = Page::open(&server.url("/#groups"), 1440, 900).await;
    // The server sees no frequent commits of this group, so it watches for a minute.
    until_text(&page, "table[aria-label=Groups] tbody tr:has([href='#group=billing'])", "Stalled").await;
    assert_eq!(page.axe_violations().await, Vec::<String>::new());
    follow(&page, "billing").await;
    until_text(&page, DIAGNOSIS, "The likely cause is the next record, which is plain text").await;
    page.find("table", "Partitions").await;
    follow(&page, "Open the record").await;
    until_text(&page, "section[aria-label=Record]", "<b>oops</b>").await;
    page.eval("history.back()").await;

    // This consumer never leaves its group, so a waiting reset would never be applied.
    page.press_button("Reset offsets").await;
    until_text(&page, "[aria-label=Preview]", "skip 1 offset and read nothing again").await;
    assert_eq!(page.axe_violations_in_both_themes().await, Vec::<String>::new());
    page.screenshot("stalled-group").await;
    confirm(&page, "Reset when empty").await;
    page.press_button("Cancel the reset").await;
    page.press_button("Skip the record").await;
    page.choose("radio", "Remove the members").await;
    confirm(&page, "Remove the members and reset").await;
    until_text(&page, DIAGNOSIS, "billing is keeping up: its lag is 0.").await;

    page.eval("location.hash = '#group=shipping'").await;
    until_text(&page, DIAGNOSIS, "as in a crash loop").await;
    page.press_button("Skip the record").await;
    page.choose("radio", "Wait until it is empty").await;
    confirm(&page, "Reset when empty").await;
    until_text(&page, DIAGNOSIS, "shipping is keeping up: its lag is 0.").await;

    let processed = fs::read_to_string(&output).unwrap();
    for group in ["billing ", "shipping "] {
        let offsets: Vec<i64> = processed.lines().filter_map(|line| line.strip_prefix(group)?.parse().ok()).collect();
        assert_eq!(offsets, Vec::from_iter((0..RECORDS).filter(|offset| *offset != POISON)), "{group}");
    }
    assert_eq!(page.console_errors().await, Vec::<String>::new());
    page.close().await;
}

async fn until_text(page: &Page, selector: &str, text: &str) {
    let expression = format!("document.querySelector({selector:?})?.innerText ?? ''");
    page.until(text, &expression, |shown| shown.as_str().is_some_and(|shown| shown.contains(text))).await;
}

async fn follow(page: &Page, link: &str) {
    page.find("link", link).await.focus().await;
    page.press("Enter").await;
}

/// Confirms the previewed reset with the dialog's button `verb`.
async fn confirm(page: &Page, verb: &str) {
    page.press_button("Reset 1 partition").await;
    until_text(page, "dialog[open]", &format!("--to {}", POISON + 1)).await;
    page.press_button(verb).await;
    page.until("the dialog to close", "document.querySelector('dialog[open]')?.innerText", |text| text.is_null()).await;
}

/// Runs a command of the lab, again if the cluster is still starting.
fn run(args: &[&str], bootstrap: &str, input: &str) {
    wait(args[0], || {
        let mut command = Command::new(binary());
        command.args(args).args(["--bootstrap", bootstrap]).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
        let is_written = child.stdin.take().unwrap().write_all(input.as_bytes()).is_ok();
        child.wait().unwrap().success() && is_written
    });
}

fn wait(what: &str, is_done: impl Fn() -> bool) {
    let began = Instant::now();
    while !is_done() {
        assert!(began.elapsed() < WAIT_TIMEOUT, "waited in vain for {what}");
        std::thread::sleep(Duration::from_millis(200));
    }
}

/// A process that is killed on drop.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

fn java(kafka: &Kafka) -> Command {
    let mut java = Command::new("java");
    java.args([
        "-Xmx512m",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
    ]);
    java.args(["-cp", &kafka.class_path]).stdin(Stdio::null()).stdout(Stdio::null());
    java
}

/// Starts Apache Kafka with its default group settings, and returns its process and address.
fn start_broker(kafka: &Kafka, dir: &Path) -> (Process, String) {
    let (port, file) = (free_ports(), dir.join("server.properties"));
    let (address, controller) = (format!("127.0.0.1:{port}"), format!("127.0.0.1:{}", port + 100));
    let properties = format!(
        "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@{controller}\n\
         listeners=PLAINTEXT://{address},CONTROLLER://{controller}\ncontroller.listener.names=CONTROLLER\n\
         log.dirs={}\noffsets.topic.replication.factor=1\noffsets.topic.num.partitions=1\n",
        dir.join("data").display()
    );
    fs::write(&file, properties).unwrap();
    let format = ["kafka.tools.StorageTool", "format", "--cluster-id", "c3RhbGxlZC1ncm91cC0wMQ", "--config"];
    assert!(java(kafka).args(format).arg(&file).status().unwrap().success());
    let broker = Process(java(kafka).arg("kafka.Kafka").arg(&file).spawn().unwrap());
    wait("Apache Kafka", || TcpStream::connect(&address).is_ok());
    (broker, address)
}
