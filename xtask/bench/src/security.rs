//! The cost of TLS and of 10,000 ACLs, and the accuracy of a produce quota, on one node of Kafka Lab and Apache Kafka.

use std::{fs, path::Path, time::Instant};

use anyhow::Result;
use xtask::{
    cluster::{Cluster, LabCluster, create_topic, free_range, wait_port},
    peer::{self, Peer},
};

use crate::{
    alternate::{self, Client, DELETE_IMMEDIATELY, System},
    options::Options,
};

/// How long the benchmark runs.
struct Effort {
    warms_up: bool,
    records: u64,
    quota_seconds: u64,
}

/// Kafka's quota window spans 11 samples of a second, so the quota is measured over ten windows.
const FULL: Effort = Effort { warms_up: true, records: 3_000_000, quota_seconds: 110 };
const SHORT: Effort = Effort { warms_up: false, records: 20_000, quota_seconds: 5 };

const QUOTA_BYTES_PER_SECOND: u64 = 2_000_000;
const QUOTA_RECORD_BYTES: u64 = 1000;
/// The listeners, on consecutive ports. `PLAINTEXT` and `SSL` serve a super user, and `SASL_PLAINTEXT` the user `app`.
const LISTENERS: [&str; 3] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT"];
const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";

/// Returns the table of results.
pub(super) fn security(binary: &Path, options: &Options) -> Result<String> {
    let effort = if options.is_short { &SHORT } else { &FULL };
    let files = tempfile::tempdir()?;
    write_files(binary, files.path())?;
    let system = |name, port: u16, pids| System { name, bootstrap: format!("127.0.0.1:{port}"), pids };
    let mut systems = Vec::new();
    let _lab = with_config(files.path(), |port, config| {
        let cluster = LabCluster::up_at(binary, 1, port, &[], config)?;
        systems.push(system("Kafka Lab", port, cluster.pids()?));
        Ok(cluster)
    })?;
    let _kafka = with_config(files.path(), |port, config| {
        let Some(libs) = peer::jars()? else { return Ok(None) };
        let kafka = Peer::up_with(&libs, 1, &[config, &[DELETE_IMMEDIATELY]].concat())?;
        wait_port(&format!("127.0.0.1:{port}"))?;
        systems.push(system("Apache Kafka", port, kafka.pids()));
        Ok(Some(kafka))
    })?;
    let rows = Bench { binary, files: files.path(), effort }.measure(&systems)?;
    Ok(alternate::print_table(&systems, rows))
}

/// Writes a CA and a key store, which `up --secure` generates, and the client properties of each listener to `dir`.
pub(super) fn write_files(binary: &Path, dir: &Path) -> Result<()> {
    let cluster = LabCluster::up_at(binary, 1, free_range()?, &["--secure"], &[])?;
    fs::copy(cluster.dir().join("credentials/ca.pem"), dir.join("ca.pem"))?;
    fs::copy(cluster.dir().join("node-1/keystore.pem"), dir.join("keystore.pem"))?;
    let settings = [
        String::new(),
        format!("ssl.truststore.type=PEM\nssl.truststore.location={}\n", dir.join("ca.pem").display()),
        format!("sasl.mechanism=PLAIN\nsasl.jaas.config={PLAIN_MODULE} username=\"app\" password=\"secret\";\n"),
    ];
    for (listener, settings) in LISTENERS.into_iter().zip(settings) {
        fs::write(dir.join(listener), format!("security.protocol={listener}\n{settings}"))?;
    }
    Ok(())
}

/// Calls `run` with a free port, and the node's settings for that port and the key store in `files`.
fn with_config<T>(files: &Path, run: impl FnOnce(u16, &[(&str, &str)]) -> Result<T>) -> Result<T> {
    let port = free_range()?;
    let addresses: Vec<_> = (port..).zip(LISTENERS).map(|(port, name)| format!("{name}://127.0.0.1:{port}")).collect();
    let (addresses, controller) = (addresses.join(","), format!("127.0.0.1:{}", port + 100));
    run(
        port,
        &[
            ("controller.quorum.voters", &format!("1@{controller}")),
            ("listeners", &format!("{addresses},CONTROLLER://{controller}")),
            ("advertised.listeners", &addresses),
            (
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            ),
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.location", &files.join("keystore.pem").display().to_string()),
            ("sasl.enabled.mechanisms", "PLAIN"),
            ("listener.name.sasl_plaintext.plain.sasl.jaas.config", &format!("{PLAIN_MODULE} user_app=\"secret\";")),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS"),
            ("allow.everyone.if.no.acl.found", "true"),
        ],
    )
}

/// The files and programs that put load on a node.
struct Bench<'a> {
    binary: &'a Path,
    files: &'a Path,
    effort: &'a Effort,
}

impl Bench<'_> {
    fn measure(&self, systems: &[System]) -> Result<Vec<Vec<String>>> {
        let mut rows = self.load(systems, "SSL", "TLS")?;
        rows.extend(self.load(systems, "SASL_PLAINTEXT", "SASL without ACLs")?);
        systems.iter().try_for_each(|system| self.add_acls(system))?;
        rows.extend(self.load(systems, "SASL_PLAINTEXT", "SASL with 10,000 ACLs")?);
        // A throttled producer leaves the cores idle, so the systems are measured together.
        let shares = std::thread::scope(|scope| {
            let threads: Vec<_> = systems.iter().map(|system| scope.spawn(|| self.quota(system))).collect();
            threads.into_iter().map(|thread| thread.join().expect("no panic")).collect::<Result<Vec<_>>>()
        })?;
        let name = format!("Rate under a produce quota of 2 MB/s, over {} s", self.effort.quota_seconds);
        rows.push([name].into_iter().chain(shares.iter().map(|share| format!("{:.0}%", share * 100.0))).collect());
        Ok(rows)
    }

    /// Produces and consumes through `listener`. Returns the table rows, whose names begin with `label`.
    fn load(&self, systems: &[System], listener: &str, label: &str) -> Result<Vec<Vec<String>>> {
        let run = |system: &System| {
            let (admin, client) = (self.client(system, "PLAINTEXT"), self.client(system, listener));
            alternate::produce_and_consume(system, &admin, &client, self.effort.records)
        };
        let mut rows =
            if self.effort.warms_up { alternate::compare(systems, run) } else { alternate::in_turns(systems, 1, run) }?;
        rows.iter_mut().for_each(|row| row[0] = format!("{label}: {}", row[0]));
        Ok(rows)
    }

    /// Adds 10,000 ACLs: ten users on 1,000 topic patterns, half of them prefixed. One lets `app` use the load's topic.
    fn add_acls(&self, system: &System) -> Result<()> {
        for batch in 0..10 {
            let pattern = if batch % 2 == 0 { "literal" } else { "prefixed" };
            let mut words = format!("kafka-acls --add --operation All --resource-pattern-type {pattern}");
            for number in 100 * batch..100 * (batch + 1) {
                words += &if number == 0 { " --topic load".into() } else { format!(" --topic load-{number}") };
            }
            words.extend((1..10).map(|user| format!(" --allow-principal User:user-{user}")));
            self.tool(system, &(words + " --allow-principal User:app"))?;
        }
        Ok(())
    }

    /// Sets a produce quota, and returns the throughput of an unpaced producer as a fraction of it.
    fn quota(&self, system: &System) -> Result<f64> {
        create_topic(self.binary, &system.bootstrap, "load", 6, 1)?;
        let quota = format!("producer_byte_rate={QUOTA_BYTES_PER_SECOND}");
        self.tool(
            system,
            &format!("kafka-configs --alter --entity-type users --entity-name app --add-config {quota}"),
        )?;
        let produce = |seconds: u64| {
            let records = seconds * QUOTA_BYTES_PER_SECOND / QUOTA_RECORD_BYTES;
            self.client(system, "SASL_PLAINTEXT")
                .perf(&format!("produce load --records {records} --size {QUOTA_RECORD_BYTES}"))
        };
        // A new quota admits a burst of one window, which the measured run must not include.
        produce(self.effort.quota_seconds.clamp(11, 22))?;
        let began = Instant::now();
        produce(self.effort.quota_seconds)?;
        Ok(self.effort.quota_seconds as f64 / began.elapsed().as_secs_f64())
    }

    fn client(&self, system: &System, listener: &str) -> Client<'_> {
        let first: u16 = system.bootstrap.rsplit(':').next().and_then(|port| port.parse().ok()).expect("it has a port");
        let port = first + LISTENERS.iter().position(|name| *name == listener).expect("a listener") as u16;
        let file = self.files.join(listener).display().to_string();
        let options = vec!["--bootstrap".into(), format!("127.0.0.1:{port}"), "--command-config".into(), file];
        Client { binary: self.binary, options }
    }

    fn tool(&self, system: &System, words: &str) -> Result<()> {
        let client = Client { binary: self.binary, options: Vec::new() };
        client.run(&format!("tool --bootstrap {} {words}", system.bootstrap)).map(drop)
    }
}
