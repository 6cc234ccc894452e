//! `cargo xtask compare`: differential testing. Sends the same requests and record batches to Apache Kafka and Kafka
//! Lab, starting from the same state, and reports where the responses differ.
//!
//! Each seed determines one round: the prepared state, the requests and their order. A round ends at the first
//! difference that no row of `core/sim/src/known_differences.txt` explains. That difference is reproduced in fresh rounds,
//! shrunk, and printed with both responses. Rounds run concurrently on several connections, each with its own resource
//! names.
//!
//! # Method
//!
//! `cargo xtask compare` starts one node of each implementation, and prepares the same topics, producers and groups on
//! both. It then sends both the same input:
//!
//! - Requests generated from the schemas in Kafka's jars, first valid and then with one part made invalid.
//! - Record batches in every codec, valid and corrupted.
//! - Sequences of requests to a consumer group and a share group, with stale epochs, unknown members, invalid patterns
//!   and oversized subscriptions. In half of them, the share group has a dead-letter topic, whose records are compared.
//! - Sequences of requests to streams groups with eight topologies, among them joins, missing source topics and wrong
//!   partition counts.
//! - Changes to the whole cluster, on nodes of their own: broker settings, quotas, features, voters and registrations.
//!   These begin by checking that a quota for the client's IP address closes a new connection.
//!
//! The groups' state is compared after every ten requests, and `--groups` runs only the rounds for groups.
//!
//! The harness has its own encoder and decoder, so it also checks the lab's. It ignores timestamps, ids, map order and
//! the wording of error messages.

mod acls;
mod batch;
mod codec;
mod decode;
mod diff;
mod encode;
mod errors;
mod generate;
mod generate_batch;
mod generate_config;
mod generate_group;
mod groups;
mod known;
mod mutate;
mod names;
mod nodes;
mod normalize;
mod operations;
mod pair;
mod report;
mod request;
mod round;
mod schema;
mod seeds;
mod shrink;
mod side;
mod storage;
mod streams;
mod value;
mod worker;

use std::{
    path::{Path, PathBuf},
    sync::atomic::{AtomicUsize, Ordering},
    time::Instant,
};

use anyhow::{Context, Result, bail, ensure};

use nodes::Nodes;
use report::Report;
use worker::{BothServed, Worker};
use xtask::{
    cluster::{LabCluster, wait_port},
    lab,
    peer::{self, Peer},
    results::Origin,
    schemas,
    tools::print_status,
};

/// The broker settings for both the Apache Kafka and the Kafka Lab node under comparison. They keep the nodes small and
/// fast, and turn off background work that could change state between requests.
const CONFIG: [(&str, &str); 20] = [
    // An assignment must depend neither on timing nor on an assignor's freedom of choice.
    ("group.consumer.assignors", "range,uniform"),
    ("group.consumer.assignment.interval.ms", "0"),
    ("group.share.assignment.interval.ms", "0"),
    ("group.streams.assignment.interval.ms", "0"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("errors.deadletterqueue.topic.name.prefix", "cmp-"),
    // Deliveries shrink from half of this limit on, and not to exactly the same sizes.
    ("group.share.delivery.count.limit", "10"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.num.partitions", "3"),
    ("transaction.state.log.replication.factor", "3"),
    ("transaction.state.log.min.isr", "2"),
    ("log.retention.check.interval.ms", "86400000000"),
    ("controller.quorum.append.linger.ms", "0"),
    ("group.initial.rebalance.delay.ms", "0"),
    ("offsets.topic.num.partitions", "5"),
    ("log.retention.ms", "-1"),
    ("log.segment.delete.delay.ms", "1000"),
    ("log.index.size.max.bytes", "65536"),
    ("log.cleaner.enable", "false"),
];

struct Options {
    seeds: u64,
    start: u64,
    /// The seeds to run instead of the range (`--repeat`).
    repeat: Option<Vec<u64>>,
    json: bool,
    workers: usize,
    /// The name of the only API to test, or `None` to test all APIs.
    api: Option<String>,
    /// Whether every round concentrates on consumer, share or streams groups (`--groups`).
    groups: bool,
    /// Whether SASL users send the requests under generated ACLs (`--acls`).
    acls: bool,
    /// Whether the nodes have two log directories and a remote store (`--storage`).
    storage: bool,
    /// Whether Kafka's tools perform operations on whole clusters instead (`--operations`).
    operations: bool,
    binary: Option<PathBuf>,
    /// Whether to test only the APIs that Kafka Lab implements (`--built`), skipping those that only Apache Kafka
    /// supports.
    built: bool,
    /// Whether differences are minimized. `--no-shrink` saves that time.
    shrinks: bool,
    /// Whether the report also lists the number of requests per API, and where the time went.
    verbose: bool,
    /// With `--record`, the origin of the run, whose totals are then written to `docs/results`.
    record: Option<Origin>,
}

pub(crate) fn compare(args: &[String]) -> Result<()> {
    let options = Options::parse(args)?;
    let Some(libs) = peer::jars()? else { return Ok(()) };
    let schemas = schemas::read_jars(&schemas::in_directory(&libs))?;
    let apis = schema::apis(&schemas)?;
    let binary = match &options.binary {
        Some(binary) => binary.clone(),
        None => lab::build_for_clients(lab::Build::Checked)?,
    };
    if options.operations {
        return operations::compare(&libs, &binary, options.record.as_ref());
    }
    print_status("starting Apache Kafka and the lab, one node each");
    if options.acls {
        return compare_acls(&options, &apis, &libs, &binary);
    }
    if options.storage {
        return compare_storage(&options, &apis, &binary);
    }
    compare_requests(&options, &apis, &libs, &binary)
}

/// Runs the ordinary rounds concurrently, and then the cluster-wide ones.
fn compare_requests(options: &Options, apis: &pair::Apis, libs: &Path, binary: &Path) -> Result<()> {
    let (kafka, ours) = start_pair(libs, binary)?;
    let theirs = pair::served(apis, &kafka.bootstrap)?;
    let ours_serve = pair::served(apis, &ours.bootstrap)?;
    let (built, mut unbuilt): (seeds::Served, seeds::Served) =
        theirs.into_iter().partition(|(key, _)| ours_serve.contains_key(key));
    if options.built {
        unbuilt.clear();
    }
    let served = BothServed { built, unbuilt };
    let begun = Instant::now();
    let report = Report::new(options.verbose);
    let next = AtomicUsize::new(0);
    let seeds = options.all_seeds();
    let failed = std::thread::scope(|scope| {
        let work = |number: usize| {
            let (report, next, served, seeds) = (&report, &next, &served, &seeds);
            let (kafka, ours) = (&kafka.bootstrap, &ours.bootstrap);
            move || -> Result<()> {
                let mut worker = Worker::new(number, apis, served, report, kafka, ours)?;
                options.apply(&mut worker);
                while let Some(&seed) = seeds.get(next.fetch_add(1, Ordering::Relaxed)) {
                    worker.seed(seed).with_context(|| format!("seed {seed}"))?;
                }
                Ok(())
            }
        };
        let threads: Vec<_> = (0..options.workers).map(|number| scope.spawn(work(number))).collect();
        threads.into_iter().filter_map(|thread| thread.join().expect("a worker does not panic").err()).next()
    });
    drop((kafka, ours));
    let failed = failed.map_or(Ok(()), Err).and_then(|()| {
        // Run only one cluster-wide round per 100 seeds, because each round needs its own clusters and Java starts
        // slowly.
        let count = if options.api.is_some() || options.groups { 0 } else { seeds.len().div_ceil(100) };
        for &seed in &seeds[..count] {
            let (kafka, ours) = start_pair(libs, binary)?;
            let mut worker = Worker::new(0, apis, &served, &report, &kafka.bootstrap, &ours.bootstrap)?;
            worker.run_cluster_wide(seed).with_context(|| format!("seed {seed}, on dedicated clusters"))?;
        }
        Ok(())
    });
    conclude(&report, begun, options, failed)
}

/// Runs the rounds of `--acls`, those with odd seeds under `allow.everyone.if.no.acl.found=true`. They run one at a time,
/// because ACLs on the cluster and on wildcards would affect other rounds.
fn compare_acls(options: &Options, apis: &pair::Apis, libs: &Path, binary: &Path) -> Result<()> {
    let (begun, report) = (Instant::now(), Report::new(options.verbose));
    let failed = [false, true].into_iter().try_for_each(|allow_if_no_acl| {
        let all = options.all_seeds().into_iter();
        let mut seeds = all.filter(|seed| (seed % 2 == 1) == allow_if_no_acl).peekable();
        if seeds.peek().is_none() {
            return Ok(());
        }
        let nodes = Nodes::start(libs, binary, &|addresses, _| acls::properties(addresses, allow_if_no_acl))?;
        let served = served_by_both(apis, &nodes)?;
        let mut worker = Worker::new(0, apis, &served, &report, &nodes.kafka.plaintext, &nodes.lab.plaintext)?;
        options.apply(&mut worker);
        worker.secure(&nodes);
        seeds.try_for_each(|seed| worker.seed(seed).with_context(|| format!("seed {seed}")))
    });
    conclude(&report, begun, options, failed)
}

/// Runs the rounds of `--storage`, one at a time.
fn compare_storage(options: &Options, apis: &pair::Apis, binary: &Path) -> Result<()> {
    let (begun, report, root) = (Instant::now(), Report::new(options.verbose), tempfile::tempdir()?);
    let libs = peer::tiered_jars()?.context("--storage needs a JDK and Maven")?;
    let properties = |addresses: &_, is_kafka| storage::properties(root.path(), addresses, is_kafka);
    let nodes = Nodes::start(&libs, binary, &properties)?;
    let served = served_by_both(apis, &nodes)?;
    let mut worker = Worker::new(0, apis, &served, &report, &nodes.kafka.plaintext, &nodes.lab.plaintext)?;
    options.apply(&mut worker);
    worker.use_storage(&nodes, root.path())?;
    let mut seeds = options.all_seeds().into_iter();
    let failed = seeds.try_for_each(|seed| worker.seed(seed).with_context(|| format!("seed {seed}")));
    conclude(&report, begun, options, failed)
}

fn served_by_both(apis: &pair::Apis, nodes: &Nodes) -> Result<BothServed> {
    let (mut built, ours) = (pair::served(apis, &nodes.kafka.plaintext)?, pair::served(apis, &nodes.lab.plaintext)?);
    built.retain(|key, _| ours.contains_key(key));
    Ok(BothServed { built, unbuilt: seeds::Served::new() })
}

/// Prints the report, and fails if a round could not run or a difference is unexplained.
fn conclude(report: &Report, begun: Instant, options: &Options, failed: Result<()>) -> Result<()> {
    report.print(begun.elapsed(), options.json);
    failed?;
    if let Some(origin) = &options.record {
        let (title, flag) = match options {
            Options { acls: true, .. } => ("Authorization", " --acls"),
            Options { storage: true, .. } => ("Log directories and tiered storage", " --storage"),
            Options { groups: true, .. } => ("Groups", " --groups"),
            _ => ("Requests and batches", ""),
        };
        let command = format!("compare --record{flag} --start {} --seeds {}", options.start, options.seeds);
        origin.record_check(title, &command, &report.totals())?;
    }
    ensure!(
        report.unexplained() == 0,
        "{} differences are not listed in core/sim/src/known_differences.txt",
        report.unexplained()
    );
    Ok(())
}

/// Starts a one-node Apache Kafka cluster from the jars in `libs` and a one-node Kafka Lab cluster from `binary`, and
/// waits until both listen.
fn start_pair(libs: &Path, binary: &Path) -> Result<(Peer, LabCluster)> {
    let kafka = Peer::up_with(libs, 1, &CONFIG)?;
    let ours = LabCluster::up_with(binary, 1, &CONFIG)?;
    wait_port(&kafka.bootstrap)?;
    Ok((kafka, ours))
}

impl Options {
    fn all_seeds(&self) -> Vec<u64> {
        self.repeat.clone().unwrap_or_else(|| (self.start..self.start + self.seeds).collect())
    }

    fn apply(&self, worker: &mut Worker) {
        (worker.only, worker.groups, worker.shrinks) = (self.api.clone(), self.groups, self.shrinks);
    }

    fn parse(args: &[String]) -> Result<Self> {
        let mut options = Self {
            seeds: 100,
            start: 0,
            repeat: None,
            json: false,
            workers: 4,
            api: None,
            groups: false,
            acls: false,
            storage: false,
            operations: false,
            binary: None,
            built: false,
            shrinks: true,
            verbose: false,
            record: None,
        };
        let mut args = args.iter();
        while let Some(arg) = args.next() {
            let mut value = || args.next().with_context(|| format!("{arg} needs a value"));
            match arg.as_str() {
                "--seeds" => options.seeds = value()?.parse().context("--seeds needs a number")?,
                "--start" => options.start = value()?.parse().context("--start needs a number")?,
                "--repeat" => {
                    let seeds: Result<Vec<u64>, _> = value()?.split(',').map(str::parse).collect();
                    options.repeat = Some(seeds.context("--repeat needs seeds that are separated by commas")?);
                }
                "--workers" => options.workers = value()?.parse().context("--workers needs a number")?,
                "--api" => options.api = Some(value()?.clone()),
                "--binary" => options.binary = Some(value()?.into()),
                "--groups" => options.groups = true,
                "--acls" => options.acls = true,
                "--storage" => options.storage = true,
                "--operations" => options.operations = true,
                "--no-shrink" => options.shrinks = false,
                "--built" => options.built = true,
                "--record" => options.record = Some(Origin::now()?),
                "--json" => options.json = true,
                "--verbose" => options.verbose = true,
                other => bail!(
                    "unknown option {other}; compare takes --seeds N, --start N, --repeat N,N, --workers N, \
                     --api NAME, --binary PATH, --groups, --acls, --storage, --operations, --built, --no-shrink, \
                     --record, --verbose and --json"
                ),
            }
        }
        ensure!(options.record.is_none() || options.repeat.is_none(), "--record needs a range, so omit --repeat");
        Ok(options)
    }
}
