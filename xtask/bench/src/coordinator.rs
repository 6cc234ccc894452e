//! Transaction coordinator benchmark: the rate of registering 10,000 transactional ids, and the extra time to reload
//! them after `kill -9`.

use std::{
    path::Path,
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

const IDS: usize = 10_000;
/// The number of transactional ids in the baseline run, whose broker restart time is compared with that for `IDS` ids.
/// It is enough to cover all 50 partitions of `__transaction_state`.
const FEW: usize = 500;
const TIMEOUT: Duration = Duration::from_secs(120);
/// Broker settings that allow `__transaction_state` to be created and written on a single-node cluster.
const CONFIG: [(&str, &str); 2] =
    [("transaction.state.log.replication.factor", "1"), ("transaction.state.log.min.isr", "1")];

pub(crate) fn coordinator(binary: &Path) -> Result<()> {
    let ours = measure("kafka-lab", &mut LabCluster::up_with(binary, 1, &CONFIG)?)?;
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let theirs = measure("Apache Kafka", &mut Peer::up_with(&libs, 1, &CONFIG)?)?;
    print_ratios("coordinator", &ours, &theirs);
    Ok(())
}

fn measure(who: &str, cluster: &mut impl Cluster) -> Result<Metrics> {
    let address = cluster.bootstrap();
    wait_port(&address)?;
    init_all(&address, FEW)?;
    let (few_s, _) = measure_restart(cluster, FEW)?;
    let (begun, cpu) = (Instant::now(), cpu_seconds(&cluster.pids()?));
    init_all(&address, IDS)?;
    let rate = IDS as f64 / begun.elapsed().as_secs_f64();
    let cpu_ms = (cpu_seconds(&cluster.pids()?) - cpu) * 1000.0 / IDS as f64;
    let (back_s, rss_mib) = measure_restart(cluster, FEW)?;
    println!(
        "{who}: {rate:.0} transactional ids a second one after another, {cpu_ms:.2} ms of broker CPU each; back after kill -9 \
         in {back_s:.1} s with {IDS} of them, {few_s:.1} s with {FEW}, then {rss_mib:.0} MiB of memory"
    );
    Ok(vec![("ids a second", rate), ("CPU of each", cpu_ms), ("return with all of them", back_s)])
}

/// Kills and restarts the node. Returns the seconds until InitProducerId has succeeded for `ids` transactional ids, and
/// the node's resident memory in MiB at that point.
fn measure_restart(cluster: &mut impl Cluster, ids: usize) -> Result<(f64, f64)> {
    let begun = Instant::now();
    cluster.kill_and_start()?;
    init_all(&cluster.bootstrap(), ids)?;
    Ok((begun.elapsed().as_secs_f64(), rss_mib(&cluster.pids()?)))
}

/// Registers `ids` transactional ids by sending InitProducerId to the broker at `address`. Retries until all succeed or
/// the benchmark times out.
fn init_all(address: &str, ids: usize) -> Result<()> {
    let mut next = 0;
    let done = lab::poll(TIMEOUT, || {
        let mut stream = connect(address).ok()?;
        find(&mut stream).ok()?;
        while next < ids {
            (init(&mut stream, next).ok()? == 0).then(|| next += 1)?;
        }
        Some(())
    });
    done.with_context(|| {
        format!("InitProducerId did not succeed for {ids} ids within {} s: {next} succeeded", TIMEOUT.as_secs())
    })
}

/// Sends FindCoordinator, which creates `__transaction_state` if it does not exist.
fn find(stream: &mut std::net::TcpStream) -> Result<()> {
    call(stream, 10, 1, &[0, 1, b'x', 1])?;
    Ok(())
}

/// Sends InitProducerId for the transactional id `application-{id}`, and returns the response's error code.
fn init(stream: &mut std::net::TcpStream, id: usize) -> Result<i16> {
    let id = format!("application-{id}");
    let body = [&u16::try_from(id.len())?.to_be_bytes(), id.as_bytes(), &60_000_u32.to_be_bytes()].concat();
    let response = call(stream, 22, 1, &body)?;
    ensure!(response.len() == 16, "unexpected InitProducerId response size: {} bytes", response.len());
    Ok(i16::from_be_bytes([response[4], response[5]]))
}
