//! The live cluster browser: the time until the first records, and the speed of a filter that scans a whole topic.

use std::{
    io::{BufWriter, Read, Write},
    net::TcpStream,
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use xtask::{
    cluster::{LabCluster, create_topic, wait_port},
    lab::{self, KillOnDrop},
    peer::{self, Peer},
};

use crate::usage::{median, rss_mib};

const RECORDS: u64 = 2_000_000;
const PARTITIONS: usize = 6;
const RUNS: usize = 5;
/// Filters that match only the last record. The field is the last of its object.
const FILTERS: [(&str, &str); 2] = [("text", "refunded"), ("JSON field", "value.status == REFUNDED")];

/// Measures the browser of `attach` on Kafka Lab and on Apache Kafka, over HTTP as the page uses it.
pub(crate) fn browse(binary: &Path) -> Result<()> {
    measure("kafka-lab", binary, &LabCluster::dev(binary, &[])?.bootstrap)?;
    let Some(libs) = peer::jars()? else { return Ok(()) };
    measure("Apache Kafka", binary, &Peer::up(&libs, 1)?.bootstrap)
}

fn measure(who: &str, binary: &Path, bootstrap: &str) -> Result<()> {
    wait_port(bootstrap)?;
    create_topic(binary, bootstrap, "orders", PARTITIONS, 1)?;
    fill(binary, bootstrap)?;
    let address = format!("127.0.0.1:{}", peer::free_port()?);
    let mut attach = Command::new(binary);
    let server = KillOnDrop(
        attach.args(["attach", "--bootstrap", bootstrap, "--http", &address]).stdout(Stdio::null()).spawn()?,
    );
    let session = lab::poll(Duration::from_secs(30), || request(&address, "GET /api/session", "", "").ok());
    let token = session.context("attach did not start")?["token"].as_str().unwrap_or_default().to_owned();
    let read = |seek: Value, filter: &str| {
        let body = json!({ "topic": "orders", "seek": seek, "filter": filter });
        request(&address, "POST /api/browse/records/read", &token, &body.to_string())
    };
    for seek in [json!("newest"), json!("oldest"), json!({ "offset": RECORDS / PARTITIONS as u64 / 2 })] {
        let times = timed(|| {
            ensure!(read(seek.clone(), "")?["records"].as_array().is_some_and(|it| it.len() == 50), "no full page");
            Ok(())
        })?;
        let (first, typical) = (times[0] * 1000.0, median(&times) * 1000.0);
        println!("{who}: 50 records at {seek}: {first:.0} ms at first, {typical:.0} ms (median of {RUNS})");
    }
    for (name, filter) in FILTERS {
        for (start, next, cursor) in [("oldest", "after", "later"), ("newest", "before", "earlier")] {
            let times = timed(|| {
                let (mut seek, mut scanned, mut found) = (json!(start), 0, 0);
                while scanned < RECORDS {
                    let page = read(seek, filter)?;
                    scanned += page["scanned"].as_u64().filter(|count| *count > 0).context("the scan ended early")?;
                    found += page["records"].as_array().map_or(0, Vec::len);
                    seek = json!({ next: page[cursor] });
                }
                ensure!(found == 1, "the filter found {found} records");
                Ok(())
            })?;
            let rate = RECORDS as f64 / median(&times);
            println!("{who}: {name} filter from the {start}: {rate:.0} records/s (median of {RUNS})");
        }
    }
    println!("{who}: memory of attach: {:.0} MiB", rss_mib(&[server.0.id()]));
    Ok(())
}

/// Returns the seconds that each run of `work` takes.
fn timed(work: impl Fn() -> Result<()>) -> Result<Vec<f64>> {
    let run = |_| {
        let began = Instant::now();
        work().map(|()| began.elapsed().as_secs_f64())
    };
    (0..RUNS).map(run).collect()
}

/// Produces JSON records of about 160 bytes.
fn fill(binary: &Path, bootstrap: &str) -> Result<()> {
    let args = ["produce", "orders", "--key-separator", " ", "--bootstrap", bootstrap];
    let mut producer = Command::new(binary).args(args).stdin(Stdio::piped()).stderr(Stdio::null()).spawn()?;
    let mut input = BufWriter::new(producer.stdin.take().context("stdin was piped")?);
    for n in 1..=RECORDS {
        let (cents, status) = (n * 37 % 5000, if n == RECORDS { "REFUNDED" } else { "CREATED" });
        let items = r#"[{"sku":"bread","quantity":2},{"sku":"oats","quantity":1}]"#;
        writeln!(
            input,
            r#"ord-{n} {{"order_id":"ord-{n}","customer":"c-{cents}","items":{items},"total_cents":{cents},"status":"{status}"}}"#
        )?;
    }
    drop(input.into_inner()?);
    ensure!(producer.wait()?.success(), "produce failed");
    Ok(())
}

pub(super) fn request(address: &str, target: &str, token: &str, body: &str) -> Result<Value> {
    Ok(serde_json::from_str(&request_text(address, target, token, body)?)?)
}

/// Sends an HTTP request, where `target` has the method and the path, and returns the body of a successful response.
pub(super) fn request_text(address: &str, target: &str, token: &str, body: &str) -> Result<String> {
    let (mut stream, mut response, length) = (TcpStream::connect(address)?, String::new(), body.len());
    let headers = format!(
        "Host: {address}\r\nAuthorization: Bearer {token}\r\nContent-Type: application/json\r\nContent-Length: {length}"
    );
    stream.write_all(format!("{target} HTTP/1.1\r\n{headers}\r\nConnection: close\r\n\r\n{body}").as_bytes())?;
    stream.read_to_string(&mut response)?;
    let (head, body) = response.split_once("\r\n\r\n").context("the response has no body")?;
    ensure!(head.starts_with("HTTP/1.1 200"), "{target}: {body}");
    Ok(body.into())
}
