//! Partition count benchmark. It measures creating and deleting many partitions, idling with them, a full Metadata
//! response, and a node's recovery time after `kill -9`. CPU time is reported alongside wall time because it barely
//! depends on other load.

use std::{
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xtask::{
    cluster::{Cluster, LabCluster, wait_port},
    lab,
    peer::{self, Peer},
};

use crate::{
    request::{call, connect},
    usage::{Metrics, cpu_seconds, print_ratios, rss_mib},
};

/// The partition count of the largest benchmark, which runs only on Kafka Lab. At this size, Apache Kafka exceeds the
/// benchmark machine's limits on open files and memory maps.
const LAB_ONLY_PARTITIONS: usize = 50_000;
/// The most partitions that the benchmark puts in one topic. Larger totals are spread over several topics.
const PER_TOPIC: usize = 1000;
const IDLE: Duration = Duration::from_secs(10);
const TIMEOUT: Duration = Duration::from_secs(900);

/// Runs the partition count benchmark with 1,000 partitions on Kafka Lab and Apache Kafka. It uses first one node, and
/// then three nodes with three replicas per partition.
pub(crate) fn partitions(binary: &Path) -> Result<()> {
    compare(binary, 1000)
}

/// Runs the partition count benchmark with 10,000 partitions on Kafka Lab and Apache Kafka, and with 50,000 on Kafka
/// Lab alone. It takes half an hour, mostly for Apache Kafka.
pub(crate) fn large(binary: &Path) -> Result<()> {
    measure("kafka-lab", binary, &mut LabCluster::up(binary, 1)?, 1, LAB_ONLY_PARTITIONS)?;
    compare(binary, 10_000)
}

fn compare(binary: &Path, size: usize) -> Result<()> {
    println!("partitions: {}", load()?);
    let libs = peer::jars()?;
    for nodes in [1, 3] {
        let ours = measure("kafka-lab", binary, &mut LabCluster::up(binary, nodes)?, nodes, size)?;
        let Some(libs) = &libs else { continue };
        let theirs = measure("Apache Kafka", binary, &mut Peer::up(libs, nodes)?, nodes, size)?;
        print_ratios(&format!("partitions: {size} on {nodes} node(s)"), &ours, &theirs);
    }
    Ok(())
}

fn measure(who: &str, binary: &Path, cluster: &mut impl Cluster, nodes: usize, size: usize) -> Result<Metrics> {
    let bootstrap = cluster.bootstrap();
    let addresses: Vec<&str> = bootstrap.split(',').collect();
    // The first node is the one that gets killed.
    let (first, last) = (addresses[0].to_owned(), addresses[addresses.len() - 1].to_owned());
    wait_port(&bootstrap)?;
    let pids = cluster.pids()?;
    let registered = lab::poll(TIMEOUT, || (metadata(&last).ok()?.brokers == nodes).then_some(()));
    registered.context("not every broker came up")?;
    wait_until_idle(&pids);
    let rss = rss_mib(&pids);
    let topics: Vec<(String, usize)> =
        (0..size.div_ceil(PER_TOPIC)).map(|i| (format!("many-{i}"), PER_TOPIC.min(size - i * PER_TOPIC))).collect();

    let (begun, cpu) = (Instant::now(), cpu_seconds(&pids));
    for (topic, partitions) in &topics {
        let (partitions, factor) = (partitions.to_string(), nodes.to_string());
        let args = ["create", topic, "--partitions", &partitions, "--replication-factor", &factor];
        run_topics_command(binary, &bootstrap, &args)?;
    }
    wait_for_partitions(&last, size, nodes)?;
    let create_s = begun.elapsed().as_secs_f64();
    wait_until_idle(&pids);
    let create_cpu_s = cpu_seconds(&pids) - cpu;

    let cpu = cpu_seconds(&pids);
    std::thread::sleep(IDLE);
    let idle = (cpu_seconds(&pids) - cpu) / IDLE.as_secs_f64() / nodes as f64;
    let kib_each = (rss_mib(&pids) - rss) * 1024.0 / size as f64 / nodes as f64;
    let metadata_s = (0..5).map(|_| timed_metadata(&last)).collect::<Result<Vec<_>>>()?;
    let metadata_s = metadata_s.into_iter().fold(f64::MAX, f64::min);

    let begun = Instant::now();
    cluster.kill_and_start()?;
    // Query the restarted node itself: the others do not notice the crash until its broker session expires.
    wait_for_partitions(&first, size, nodes)?;
    let back_s = begun.elapsed().as_secs_f64();

    let pids = cluster.pids()?;
    wait_until_idle(&pids);
    let (begun, cpu) = (Instant::now(), cpu_seconds(&pids));
    for (topic, _) in &topics {
        run_topics_command(binary, &bootstrap, &["delete", topic])?;
    }
    wait_for_partitions(&last, 0, nodes)?;
    let delete_s = begun.elapsed().as_secs_f64();
    wait_until_idle(&pids);
    let delete_cpu_s = cpu_seconds(&pids) - cpu;
    println!(
        "{who}: {size} partitions on {nodes} node(s): created in {create_s:.1} s ({create_cpu_s:.1} s of CPU), idle \
         {:.2} % of a CPU and {kib_each:.1} KiB of memory each a node, Metadata of all {:.0} ms, back {back_s:.1} s after \
         kill -9, deleted in {delete_s:.1} s ({delete_cpu_s:.1} s of CPU)",
        idle * 100.0,
        metadata_s * 1000.0
    );
    Ok(vec![
        ("time to create", create_s),
        ("CPU to create", create_cpu_s),
        ("idle CPU", idle),
        ("memory", kib_each),
        ("Metadata of all", metadata_s),
        ("return after kill -9", back_s),
        ("time to delete", delete_s),
        ("CPU to delete", delete_cpu_s),
    ])
}

fn run_topics_command(binary: &Path, bootstrap: &str, words: &[&str]) -> Result<()> {
    let first = bootstrap.split(',').next_back().unwrap_or(bootstrap);
    let out = Command::new(binary).arg("topics").args(words).args(["--bootstrap", first]).output()?;
    ensure!(out.status.success(), "topics {}: {}", words.join(" "), String::from_utf8_lossy(&out.stderr));
    Ok(())
}

/// Waits until the broker at `address` reports exactly `factor` brokers and `partitions` non-internal partitions. Each
/// partition must have a leader and all replicas in sync.
fn wait_for_partitions(address: &str, partitions: usize, factor: usize) -> Result<()> {
    let done = lab::poll(TIMEOUT, || {
        let reported = metadata(address).ok()?;
        (reported.brokers == factor && reported.whole == partitions && reported.partitions == partitions).then_some(())
    });
    done.with_context(|| {
        format!("did not reach {partitions} fully replicated partitions within {} s", TIMEOUT.as_secs())
    })
}

/// Waits until the processes `pids` have used almost no CPU for two seconds. Stops waiting after a minute.
fn wait_until_idle(pids: &[u32]) {
    for _ in 0..30 {
        let before = cpu_seconds(pids);
        std::thread::sleep(Duration::from_secs(2));
        if cpu_seconds(pids) - before < 0.06 * pids.len() as f64 {
            return;
        }
    }
}

#[derive(Default)]
struct MetadataSummary {
    brokers: usize,
    partitions: usize,
    /// The number of non-internal partitions that have a leader and all replicas in sync.
    whole: usize,
}

fn timed_metadata(address: &str) -> Result<f64> {
    let begun = Instant::now();
    metadata(address)?;
    Ok(begun.elapsed().as_secs_f64())
}

/// Sends a Metadata v1 request for all topics to the broker at `address`. Returns three counts: the brokers, the
/// partitions of non-internal topics, and how many of those partitions are fully in sync.
fn metadata(address: &str) -> Result<MetadataSummary> {
    let bytes = call(&mut connect(address)?, 3, 1, &[0xff; 4])?;
    let mut response = ResponseReader(&bytes);
    let mut reported = MetadataSummary { brokers: response.count()?, ..MetadataSummary::default() };
    for _ in 0..reported.brokers {
        response.skip(4)?;
        response.string()?;
        response.skip(4)?;
        response.string()?;
    }
    response.skip(4)?;
    for _ in 0..response.count()? {
        response.skip(2)?;
        response.string()?;
        let internal = response.skip(1)?[0] != 0;
        for _ in 0..response.count()? {
            response.skip(6)?;
            let leader = response.count()?;
            let replicas = response.count()?;
            response.skip(4 * replicas)?;
            let isr = response.count()?;
            response.skip(4 * isr)?;
            if !internal {
                reported.partitions += 1;
                reported.whole += usize::from(leader != usize::MAX && isr == replicas);
            }
        }
    }
    Ok(reported)
}

struct ResponseReader<'a>(&'a [u8]);

impl<'a> ResponseReader<'a> {
    fn skip(&mut self, len: usize) -> Result<&'a [u8]> {
        let (head, rest) = self.0.split_at_checked(len).context("the response is truncated")?;
        self.0 = rest;
        Ok(head)
    }

    /// Reads the next int32 of the response, such as an array length or a broker id. Returns `usize::MAX` for a
    /// negative value, such as the leader id -1.
    fn count(&mut self) -> Result<usize> {
        let number = i32::from_be_bytes(self.skip(4)?.try_into()?);
        Ok(usize::try_from(number).unwrap_or(usize::MAX))
    }

    fn string(&mut self) -> Result<()> {
        let len = i16::from_be_bytes(self.skip(2)?.try_into()?);
        self.skip(usize::try_from(len).unwrap_or(0))?;
        Ok(())
    }
}

fn load() -> Result<String> {
    let load = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let average = load.split_whitespace().next().unwrap_or("?");
    Ok(format!("{} CPUs, load average {average}", std::thread::available_parallelism()?))
}
