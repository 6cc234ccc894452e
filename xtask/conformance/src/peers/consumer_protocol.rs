//! The test of the consumer protocol (KIP-848): Java, librdkafka and franz-go share one group while every node and
//! every member is killed in turn. Each acknowledged record must be consumed.

use std::{
    collections::BTreeSet,
    io::Write,
    path::Path,
    process::{Command, Stdio},
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use xtask::{interrupt, lab, peer, tools::print_status};

use super::{
    cluster::Cluster,
    group::{self, GROUP, PARTITIONS, TIMEOUT, TOPIC},
    member::{self, Library, Member},
};

/// With this protocol, the brokers set the session timeout and the heartbeat interval.
const CONFIG: [(&str, &str); 5] = [
    ("group.consumer.min.session.timeout.ms", "6000"),
    ("group.consumer.session.timeout.ms", "10000"),
    ("group.consumer.min.heartbeat.interval.ms", "500"),
    ("group.consumer.heartbeat.interval.ms", "500"),
    ("offsets.topic.num.partitions", "3"),
];

/// Runs the test on Kafka Lab, and with `kafka` also on Apache Kafka. Returns a message for each failure.
pub(super) fn run(kafka: bool, binary: &Path) -> Result<Vec<String>> {
    let libraries = match member::prepare_for_consumer_protocol() {
        Ok(libraries) => libraries,
        Err(why) => return Ok(vec![format!("the test of the consumer protocol needs python3, go and java: {why:#}")]),
    };
    interrupt::listen()?;
    let failure = |who, cluster| trial(who, cluster, &libraries, binary).err().map(|why| format!("{who}: {why:#}"));
    let mut wrong = Vec::from_iter(failure("kafka-lab", Cluster::ours_with(binary, &CONFIG)?));
    if kafka {
        wrong.extend(failure("Apache Kafka", Cluster::kafka_with(&CONFIG)?.context("--kafka needs Java and Maven")?));
    }
    Ok(wrong)
}

fn trial(who: &str, cluster: Cluster, libraries: &[Library], binary: &Path) -> Result<()> {
    print_status(&format!("{who}: {} libraries in one group of the consumer protocol", libraries.len()));
    cluster.create_topic(binary, TOPIC, PARTITIONS)?;
    let bootstrap = cluster.bootstrap().to_owned();
    let members = libraries.iter().map(|library| library.start(&bootstrap)).collect::<Result<_>>()?;
    let mut trial = Trial { cluster, members, read: BTreeSet::new() };
    trial.recover("all members join")?;
    check_protocol(&bootstrap, libraries.len())?;
    let stop = AtomicBool::new(false);
    let (survived, produced) = thread::scope(|scope| {
        let producer = scope.spawn(|| produce(binary, &bootstrap, &stop));
        let survived = trial.inject_faults(libraries);
        stop.store(true, Ordering::Relaxed);
        (survived, producer.join().expect("the producer does not panic"))
    });
    survived?;
    let produced = produced?;
    let missing = |trial: &Trial| (0..produced).filter(|n| !trial.read.contains(&n.to_string())).count();
    lab::poll(TIMEOUT, || {
        trial.collect();
        (missing(&trial) == 0).then_some(())
    })
    .with_context(|| format!("{} of {produced} acknowledged records were never consumed", missing(&trial)))?;
    group::no_lag(&trial.cluster, binary)?;
    check_protocol(&bootstrap, libraries.len())?;
    trial.members.iter_mut().try_for_each(Member::leave)?;
    println!("{who}: all {produced} acknowledged records were consumed, and their offsets committed\n");
    Ok(())
}

struct Trial {
    cluster: Cluster,
    members: Vec<Member>,
    /// The values that any member has consumed.
    read: BTreeSet<String>,
}

impl Trial {
    /// Kills each node, and so the coordinator at least once. One member is killed along with each.
    fn inject_faults(&mut self, libraries: &[Library]) -> Result<()> {
        for (index, library) in libraries.iter().enumerate() {
            let node = index + 1;
            self.consume_everywhere()?;
            self.cluster.kill(node)?;
            self.members[index].kill();
            self.recover(&format!("node {node} and {} are killed", library.name))?;
            self.consume_everywhere()?;
            self.cluster.start(node)?;
            self.members[index] = library.start(self.cluster.bootstrap())?;
            self.recover(&format!("node {node} and {} return", library.name))?;
        }
        self.consume_everywhere()
    }

    fn collect(&mut self) {
        for member in &mut self.members {
            member.drain_output();
            self.read.append(&mut member.values);
        }
    }

    /// Waits until every partition has one owner after `event`, and prints how long that took.
    fn recover(&mut self, event: &str) -> Result<()> {
        let seconds = group::wait_for_assignment(&mut self.members, Instant::now());
        let seconds = seconds.with_context(|| format!("{event} ({})", self.complaints()))?;
        println!("{event:<36} {seconds:>5.1} s");
        Ok(())
    }

    /// Waits until every running member has consumed a new record from each of its partitions.
    fn consume_everywhere(&mut self) -> Result<()> {
        self.collect();
        self.members.iter_mut().for_each(|member| member.records.clear());
        let has_read = |member: &Member| {
            member.assigned.iter().all(|partition| member.records.iter().any(|(from, _)| from == partition))
        };
        let done = lab::poll(TIMEOUT, || {
            self.collect();
            self.members.iter().all(has_read).then_some(())
        });
        done.with_context(|| format!("a member stopped consuming ({})", self.complaints()))
    }

    fn complaints(&self) -> String {
        let all = self.members.iter().map(|member| format!("{}: {}", member.name, member.complaint));
        all.collect::<Vec<_>>().join("; ")
    }
}

/// Produces the values 0, 1, 2, ... until `stop` is set, and returns their number once all are acknowledged.
fn produce(binary: &Path, bootstrap: &str, stop: &AtomicBool) -> Result<usize> {
    let args = ["produce", TOPIC, "--key-separator", ":", "--timeout", "120s", "--bootstrap", bootstrap];
    let mut child = lab::KillOnDrop(Command::new(binary).args(args).stdin(Stdio::piped()).spawn()?);
    let mut input = child.0.stdin.take().context("stdin is piped")?;
    let mut count = 0;
    while !stop.load(Ordering::Relaxed) {
        writeln!(input, "key-{count}:{count}").context("kafka-lab produce exited")?;
        count += 1;
        thread::sleep(Duration::from_millis(20));
    }
    drop(input);
    ensure!(child.0.wait()?.success(), "kafka-lab produce failed");
    Ok(count)
}

/// Checks with Kafka's `kafka-consumer-groups` that no member has fallen back to the classic protocol.
fn check_protocol(bootstrap: &str, members: usize) -> Result<()> {
    let libs = peer::jars()?.context("Kafka's jars are not available")?;
    let mut tool = peer::java(&libs, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand");
    let args = ["--bootstrap-server", bootstrap, "--group", GROUP, "--describe", "--members", "--verbose"];
    let described = String::from_utf8(tool.args(args).output()?.stdout)?;
    // A member of a classic group has no epoch, and the column UPGRADED appears only if the protocols are mixed.
    let has_epoch = |row: &&str| row.split_whitespace().nth(5).is_some_and(|epoch| epoch.parse::<u32>().is_ok());
    let rows = described.lines().filter(|row| row.starts_with(GROUP)).filter(has_epoch).count();
    ensure!(
        rows == members && !described.contains("UPGRADED"),
        "not all members use the consumer protocol:\n{described}"
    );
    Ok(())
}
