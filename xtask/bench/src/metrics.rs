//! The cost of metrics: the time of a scrape with many partitions, and the throughput lost to frequent scrapes.

use std::{
    io::{Read, Write},
    net::TcpStream,
    path::Path,
    process::Command,
    sync::mpsc::{self, RecvTimeoutError},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xtask::{
    cluster::{LabCluster, create_topic},
    lab,
};

use crate::usage::median;

const PARTITIONS: usize = 10_000;
const PER_TOPIC: usize = 1000;
const ROUNDS: usize = 6;
const SCRAPES: usize = 21;
const RECORDS: &str = "3000000";

pub(crate) fn metrics(binary: &Path) -> Result<()> {
    let cluster = LabCluster::up(binary, 1)?;
    let (bootstrap, http) = (&cluster.bootstrap, &cluster.http_address()?);
    create_topic(binary, bootstrap, "load", 6, 1)?;
    produce(binary, bootstrap)?;
    let (mut alone, mut scraped) = (Vec::new(), Vec::new());
    // The rate drifts as the page cache fills, so each kind of run comes first equally often.
    for is_scraped in [false, true, true, false].repeat(ROUNDS) {
        if is_scraped {
            scraped.push(while_scraping(http, || produce(binary, bootstrap))?);
        } else {
            alone.push(produce(binary, bootstrap)?);
        }
    }
    println!("metrics: million records/s without scrapes {alone:.2?}, and with one per second {scraped:.2?}");
    println!("metrics: scrapes cost {:.1} % of the throughput", 100.0 * (1.0 - median(&scraped) / median(&alone)));
    println!("metrics: a scrape of that node takes {:.1} ms", scrape_ms(http)?);

    for topic in 0..PARTITIONS / PER_TOPIC {
        create_topic(binary, bootstrap, &format!("many-{topic}"), PER_TOPIC, 1)?;
    }
    let complete = || scrape(http).ok().filter(|text| text.matches("\nkafka_log_log_size{").count() >= PARTITIONS);
    let text = lab::poll(Duration::from_secs(300), complete).context("the scrape lacks some partitions")?;
    let ms = scrape_ms(http)?;
    println!("metrics: a scrape of {PARTITIONS} partitions takes {ms:.0} ms, and has {} KiB", text.len() >> 10);
    Ok(())
}

/// Returns the median duration of a scrape.
fn scrape_ms(http: &str) -> Result<f64> {
    let timed = |_| {
        let begun = Instant::now();
        scrape(http).map(|_| begun.elapsed().as_secs_f64() * 1000.0)
    };
    Ok(median(&(0..SCRAPES).map(timed).collect::<Result<Vec<_>>>()?))
}

/// Returns the producer's throughput in millions of records per second.
fn produce(binary: &Path, bootstrap: &str) -> Result<f64> {
    let args = ["perf", "produce", "load", "--json", "--bootstrap", bootstrap, "--records", RECORDS];
    let output = Command::new(binary).args(args).output()?;
    ensure!(output.status.success(), "perf produce: {}", String::from_utf8_lossy(&output.stderr));
    Ok(serde_json::from_slice::<Value>(&output.stdout)?["records_per_second"].as_f64().context("no rate")? / 1e6)
}

fn while_scraping<T>(http: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
    let (done, is_done) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let scraper = scope.spawn(move || {
            loop {
                scrape(http)?;
                if is_done.recv_timeout(Duration::from_secs(1)) != Err(RecvTimeoutError::Timeout) {
                    return anyhow::Ok(());
                }
            }
        });
        let result = work();
        drop(done);
        scraper.join().expect("the scraper does not panic").and(result)
    })
}

fn scrape(http: &str) -> Result<String> {
    let (mut stream, mut response) = (TcpStream::connect(http)?, String::new());
    stream.write_all(format!("GET /metrics HTTP/1.1\r\nHost: {http}\r\nConnection: close\r\n\r\n").as_bytes())?;
    stream.read_to_string(&mut response)?;
    ensure!(response.ends_with("# EOF\n"), "the scrape is incomplete");
    Ok(response)
}
