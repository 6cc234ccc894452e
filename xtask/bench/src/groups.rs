//! Consumer group benchmark: how long a crashed member's partitions go unread, and what a rebalance of 100 members
//! costs the brokers. Both clusters use librdkafka consumers with default settings.

use std::{
    collections::BTreeSet,
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
    sync::mpsc::{Receiver, channel},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, Result};
use xtask::{
    cluster::{LabCluster, create_topic, wait_port},
    lab,
    peer::{self, Peer},
    tools::{self, print_status},
};

use crate::{client, usage::cpu_seconds};

const NODES: usize = 3;
/// The broker settings for both Kafka Lab and Apache Kafka in this benchmark. Their default initial rebalance delays
/// differ, so a fair comparison must set one.
const CONFIG: [(&str, &str); 1] = [("group.initial.rebalance.delay.ms", "0")];
/// The number of consumer groups in the failover benchmark. Each loses a member at the same moment, and the median of
/// their failover times is reported.
const GROUPS: usize = 5;
const MEMBERS: usize = 100;
const REBALANCES: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) fn groups(binary: &Path) -> Result<()> {
    let ours = {
        let nodes = LabCluster::up_with(binary, NODES, &CONFIG)?;
        measure("kafka-lab", binary, &nodes.bootstrap, &nodes.pids()?)?
    };
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let nodes = Peer::up_with(&libs, NODES, &CONFIG)?;
    wait_port(&nodes.bootstrap)?;
    let theirs = measure("Apache Kafka", binary, &nodes.bootstrap, &nodes.pids())?;
    let ratio = |what: &str, ours: Option<f64>, theirs: Option<f64>| {
        if let (Some(ours), Some(theirs)) = (ours, theirs) {
            println!("groups: {what} {:.2}x of Apache Kafka's", ours / theirs);
        }
    };
    ratio("failover time after a crash", ours.silence, theirs.silence);
    ratio("duration of a rebalance", ours.seconds, theirs.seconds);
    ratio("broker CPU of a rebalance", ours.cpu, theirs.cpu);
    Ok(())
}

/// The benchmark's results in seconds, or `None` where skipped. `silence` is how long a crashed member's partitions go
/// unread. `seconds` and `cpu` are one rebalance's duration and broker CPU time.
#[derive(Default)]
struct Metrics {
    silence: Option<f64>,
    seconds: Option<f64>,
    cpu: Option<f64>,
}

fn measure(who: &str, binary: &Path, bootstrap: &str, pids: &[u32]) -> Result<Metrics> {
    let mut metrics = Metrics { silence: failover_time(who, binary, bootstrap)?, ..Metrics::default() };
    if let Some(members) = client::compiled("members")? {
        let (seconds, cpu) = rebalances(who, binary, &members, bootstrap, pids)?;
        (metrics.seconds, metrics.cpu) = (Some(seconds), Some(cpu));
    }
    Ok(metrics)
}

/// A child process that is killed when this value is dropped, so that it does not outlive a failed benchmark.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn lines(out: ChildStdout) -> Receiver<(Instant, String)> {
    let (tell, receiver) = channel();
    thread::spawn(move || {
        for line in BufReader::new(out).lines().map_while(Result::ok) {
            if tell.send((Instant::now(), line)).is_err() {
                break;
            }
        }
    });
    receiver
}

/// A consumer group member, run as a `kcat` process that prints the partition number of each record that it consumes.
struct Reader {
    process: Process,
    read: Receiver<(Instant, String)>,
}

impl Reader {
    fn start(bootstrap: &str, group: &str, topic: &str) -> Result<Self> {
        let mut command = Command::new("kcat");
        command.args(["-b", bootstrap, "-u", "-q", "-f", "%p\\n", "-G", group, topic]);
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let read = lines(child.stdout.take().context("stdout is piped")?);
        Ok(Self { process: Process(child), read })
    }

    /// Watches this group member for one second, and returns the partitions from which it consumed records in that
    /// time.
    fn partitions(&self) -> BTreeSet<String> {
        self.read.try_iter().for_each(drop);
        thread::sleep(Duration::from_secs(1));
        self.read.try_iter().map(|(_, partition)| partition).collect()
    }
}

/// Returns the median seconds from a consumer's crash until another member of its group reads from its partitions, or
/// `None` if kcat is not installed. `who` names the cluster in the printed result.
fn failover_time(who: &str, binary: &Path, bootstrap: &str) -> Result<Option<f64>> {
    if tools::which("kcat").is_none() {
        print_status("kcat not found: skipping the consumer failover benchmark");
        return Ok(None);
    }
    let topic = "crash";
    create_topic(binary, bootstrap, topic, 4, 3)?;
    let mut producer = Command::new("kcat");
    producer.args(["-b", bootstrap, "-P", "-t", topic, "-K:", "-X", "linger.ms=1"]);
    let mut producer = Process(producer.stdin(Stdio::piped()).stderr(Stdio::null()).spawn()?);
    let mut input = producer.0.stdin.take().context("stdin is piped")?;
    thread::spawn(move || {
        for i in 0.. {
            if writeln!(input, "key-{i}:value").is_err() {
                break;
            }
            thread::sleep(Duration::from_millis(5));
        }
    });
    let names: Vec<String> = (1..=GROUPS).map(|i| format!("crash-{i}")).collect();
    let start = |group: &String| Ok([Reader::start(bootstrap, group, topic)?, Reader::start(bootstrap, group, topic)?]);
    let groups: Vec<[Reader; 2]> = names.iter().map(start).collect::<Result<_>>()?;
    let mut crashes = Vec::new();
    for [first, second] in groups {
        let lost = lab::poll(TIMEOUT, || {
            let (one, other) = (first.partitions(), second.partitions());
            (one.len() == 2 && other.len() == 2 && one.is_disjoint(&other)).then_some(one)
        });
        crashes.push((lost.context("a group of two did not share four partitions")?, first, second));
    }
    let mut silences = Vec::new();
    let crashed: Vec<_> = crashes
        .into_iter()
        .map(|(lost, first, second)| {
            drop(first.process);
            (Instant::now(), lost, second)
        })
        .collect();
    for (crash, lost, survivor) in crashed {
        let taken_over = loop {
            let left = TIMEOUT.saturating_sub(crash.elapsed());
            let (at, partition) =
                survivor.read.recv_timeout(left).context("the surviving member did not take over the partitions")?;
            if at > crash && lost.contains(&partition) {
                break at;
            }
        };
        silences.push((taken_over - crash).as_secs_f64());
    }
    silences.sort_by(f64::total_cmp);
    println!(
        "{who}: a crashed member's partitions are read again after {:.1} s (median of {GROUPS}; {:.1} to {:.1}; \
         librdkafka's session timeout is 45 s)",
        silences[GROUPS / 2],
        silences[0],
        silences[GROUPS - 1]
    );
    Ok(Some(silences[GROUPS / 2]))
}

/// Measures the rebalance caused by a consumer joining a group of 100. Returns (mean duration, mean broker CPU time) in
/// seconds. The CPU time includes the members' fetches, because a JVM's cost at rest varies too much to be subtracted.
///
/// The parameter `members` is the path of the program that runs the consumers. `pids` are the brokers' process IDs, and
/// `who` is the cluster's name in the printed results.
fn rebalances(who: &str, binary: &Path, members: &Path, bootstrap: &str, pids: &[u32]) -> Result<(f64, f64)> {
    let partitions = MEMBERS + 2 * REBALANCES;
    create_topic(binary, bootstrap, "many", partitions, 3)?;
    let mut command = Command::new(members);
    command.args([bootstrap, "many", "many", &MEMBERS.to_string(), &partitions.to_string()]);
    let mut group = Process(command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?);
    let mut input = group.0.stdin.take().context("stdin is piped")?;
    let output = lines(group.0.stdout.take().context("stdout is piped")?);
    let settled = || output.recv_timeout(TIMEOUT).context("the group did not become stable");
    settled()?;
    // The last members may still be joining.
    while output.recv_timeout(Duration::from_secs(10)).is_ok() {}
    let (before, rest) = (cpu_seconds(pids), Duration::from_secs(10));
    thread::sleep(rest);
    let at_rest = (cpu_seconds(pids) - before) / rest.as_secs_f64();
    let (mut seconds, mut cpu) = (0.0, 0.0);
    for _ in 0..REBALANCES {
        let (begun, before) = (Instant::now(), cpu_seconds(pids));
        writeln!(input)?;
        let (end, _) = settled()?;
        let took = (end - begun).as_secs_f64();
        seconds += took;
        // Wait a little longer to include the work that the last responses trigger.
        thread::sleep(Duration::from_secs(1));
        cpu += cpu_seconds(pids) - before;
    }
    let (seconds, cpu) = (seconds / REBALANCES as f64, cpu / REBALANCES as f64);
    println!(
        "{who}: one more joins {MEMBERS} members: {seconds:.2} s until all have partitions, {:.0} ms of broker CPU \
         (mean of {REBALANCES}); the stable group costs {:.0} ms per second",
        cpu * 1000.0,
        at_rest * 1000.0
    );
    Ok((seconds, cpu))
}
