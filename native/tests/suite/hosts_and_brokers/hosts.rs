//! Runs the commands of `docs/operate/several-hosts.md` on three hosts, which are network namespaces joined by a bridge. The
//! namespaces have no route to any other network.

use std::{
    env, fs,
    io::{BufRead, BufReader},
    os::unix::fs::{PermissionsExt, symlink},
    path::PathBuf,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use super::{
    kafka::Kafka,
    lab::{self, signal, stderr, until},
    skip,
};

const GUIDE: &str = include_str!("../../../../docs/operate/several-hosts.md");
const HOSTS: [usize; 3] = [1, 2, 3];
/// The namespace that holds the bridge.
const SWITCH: usize = 0;
const LAB: &str = "kafka-lab node";
const KAFKA: &str = "kafka-server-start.sh";
/// How long Kafka's last combined node waits for a controller if the others have stopped first (`KafkaBroker.shutdown`).
const CONTROLLED_SHUTDOWN_TIMEOUT: Duration = Duration::from_mins(5);

/// Returns the guide's shell block that contains `text`.
fn block(text: &str) -> &'static str {
    let mut blocks = GUIDE.split("```sh no-run\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.find(|block| block.contains(text)).unwrap_or_else(|| panic!("the guide has no block with {text}"))
}

struct Network {
    dir: tempfile::TempDir,
    /// One process for each namespace, which keeps it alive: first the switch, then the hosts.
    holders: Vec<Child>,
    servers: Vec<Child>,
}

impl Network {
    /// Creates the hosts, or reports a skipped test if this machine cannot.
    fn new() -> Option<Self> {
        if let Some(tool) = ["unshare", "ip"].into_iter().find(|tool| Command::new(tool).arg("-V").output().is_err()) {
            skip::missing_tool(tool);
            return None;
        }
        let mut network = Self { dir: tempfile::tempdir().unwrap(), holders: Vec::new(), servers: Vec::new() };
        for name in ["bin", "0", "1", "2", "3"] {
            fs::create_dir(network.path(name)).unwrap();
        }
        symlink(fs::canonicalize(lab::lab(&[]).get_program()).unwrap(), network.path("bin/kafka-lab")).unwrap();
        let mut switch = Command::new("unshare");
        switch.args(["--user", "--map-root-user", "--net", "sh", "-c"]);
        switch.arg("ip link add switch type bridge && ip link set switch up && echo ready && exec cat");
        if !network.hold(switch) {
            skip::unavailable("permission to create user and network namespaces with a bridge");
            return None;
        }
        for host in HOSTS {
            assert!(network.hold(network.command(SWITCH, "exec unshare --net sh -c 'echo ready && exec cat'")));
            let pid = network.holders[host].id();
            network.run(SWITCH, &format!("ip link add port{host} type veth peer name eth0 netns {pid}"));
            network.run(SWITCH, &format!("ip link set port{host} master switch up"));
            network.run(host, "ip link set lo up; ip address add $ADDRESS/24 dev eth0; ip link set eth0 up");
        }
        Some(network)
    }

    /// Starts a process that lives until its standard input is closed, and returns whether it became ready.
    fn hold(&mut self, mut command: Command) -> bool {
        let mut holder = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let is_ready = BufReader::new(holder.stdout.take().unwrap()).lines().next().is_some();
        self.holders.push(holder);
        is_ready
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn command(&self, host: usize, script: &str) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--user", "--net", "--preserve-credentials", "--target", &self.holders[host].id().to_string()]);
        command.args(["bash", "-ec", script]).current_dir(self.path(&host.to_string())).stdin(Stdio::null());
        command.env("PATH", format!("{}:{}", self.path("bin").display(), env::var("PATH").unwrap()));
        command.env("NODE_ID", host.to_string()).env("ADDRESS", format!("192.0.2.{host}"));
        command.env("KAFKA_LAB_BOOTSTRAP", format!("192.0.2.{host}:9092"));
        command
    }

    #[track_caller]
    fn run(&self, host: usize, script: &str) -> String {
        let output = self.command(host, script).output().unwrap();
        assert!(output.status.success(), "{script}: {}", stderr(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Repeats `script` until it succeeds with an output that satisfies `is_expected`.
    fn until(&self, host: usize, script: &str, is_expected: impl Fn(&str) -> bool) {
        until(script, || {
            let output = self.command(host, script).output().unwrap();
            (output.status.success() && is_expected(&String::from_utf8_lossy(&output.stdout))).then_some(())
        });
    }

    /// Configures and formats the hosts as the guide says, but with `format` as the program.
    fn format(&self, format: &str) {
        let id = self.run(1, block("random-uuid"));
        for host in HOSTS {
            let script = block("kafka-lab format").replace("kafka-lab format", format);
            self.run(host, &format!("CLUSTER_ID={id}\n{script}"));
        }
    }

    /// Starts `server` on every host, and waits until each one lists all brokers.
    fn start(&mut self, server: &str) {
        for host in HOSTS {
            let script = format!("exec >>server.log 2>&1; exec {}", block(server));
            self.servers.push(self.command(host, &script).spawn().unwrap());
        }
        for host in HOSTS {
            let list = "kafka-lab tool kafka-cluster list-endpoints --bootstrap-server $ADDRESS:9092";
            self.until(host, list, |brokers| brokers.matches(" unfenced").count() == HOSTS.len());
        }
    }

    /// Shuts all servers down cleanly.
    fn stop(&mut self) {
        self.servers.iter().for_each(|server| signal(server.id(), "TERM"));

        let began = Instant::now();
        while !self.servers.is_empty() {
            assert!(began.elapsed() < CONTROLLED_SHUTDOWN_TIMEOUT + lab::DEADLINE, "the servers did not stop");
            thread::sleep(Duration::from_millis(100));
            self.servers.retain_mut(|server| server.try_wait().unwrap().is_none());
        }
    }

    fn await_full_isr(&self) {
        self.until(2, "kafka-lab topics describe orders --json", |json| {
            let partitions: serde_json::Value = serde_json::from_str(json).unwrap();
            partitions[0]["isr"].as_array().is_some_and(|isr| isr.len() == HOSTS.len())
        });
    }

    /// Provides the two scripts of Kafka's distribution that the tests need.
    fn install(&self, kafka: &Kafka) {
        for (name, class) in [(KAFKA, "kafka.Kafka"), ("kafka-storage.sh", "kafka.tools.StorageTool")] {
            let options =
                "-Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn";
            let path = self.path("bin").join(name);
            fs::write(&path, format!("#!/bin/sh\nexec java {options} -cp '{}' {class} \"$@\"\n", kafka.class_path))
                .unwrap();
            fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
        }
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        for child in self.servers.iter_mut().chain(&mut self.holders) {
            let _ = child.kill().and_then(|()| child.wait());
        }
        for host in HOSTS.into_iter().filter(|_| thread::panicking()) {
            let log = fs::read_to_string(self.path(&format!("{host}/server.log"))).unwrap_or_default();
            let lines: Vec<_> = log.lines().collect();
            eprintln!("host {host}:\n{}", lines[lines.len().saturating_sub(15)..].join("\n"));
        }
    }
}

#[test]
fn the_cluster_of_the_guide_survives_the_loss_of_a_host() {
    let Some(mut network) = Network::new() else { return };
    network.format("kafka-lab format");
    network.start(LAB);
    network.run(3, block("topics create"));
    let partitions: serde_json::Value =
        serde_json::from_str(&network.run(1, "kafka-lab topics describe orders --json")).unwrap();
    let leader = partitions[0]["leader"].as_u64().unwrap() as usize;
    let other = leader % HOSTS.len() + 1;

    network.run(SWITCH, &format!("ip link set port{leader} down"));
    network.run(other, "kafka-lab produce orders --value tea --timeout 80s");
    network.run(SWITCH, &format!("ip link set port{leader} up"));
    network.await_full_isr();
    network.until(leader, "kafka-lab consume orders --exit", |records| records == "coffee\ntea\n");
}

/// Runs each of `servers` in turn on the same directories. Each must have the records, the topic setting and the
/// committed offsets of those before it.
fn interchange(format: &str, servers: [&str; 3]) {
    if skip::unless_full_run() {
        return;
    }
    let Some(kafka) = Kafka::find() else { return };
    let Some(mut network) = Network::new() else { return };
    network.install(&kafka);
    network.format(format);
    let mut records = "coffee\n".to_owned();
    for (round, server) in servers.into_iter().enumerate() {
        network.start(server);
        if round == 0 {
            network.run(3, block("topics create"));
        }
        network.await_full_isr();
        network.run(1, &format!("kafka-lab produce orders --value order-{round} --timeout 80s"));
        let new = format!("order-{round}\n");
        records += &new;
        network.until(2, "kafka-lab consume orders --exit", |all| all == records);
        let unread = network.run(3, "timeout 80 kafka-lab consume orders --group billing --exit");
        assert_eq!(&unread, if round == 0 { &records } else { &new }, "{server}");
        let configs =
            network.run(1, "kafka-lab tool kafka-configs --describe --topic orders --bootstrap-server $ADDRESS:9092");
        assert!(configs.contains("min.insync.replicas=2"), "{server}: {configs}");
        network.stop();
    }
}

#[test]
fn directories_move_from_the_lab_to_kafka_and_back() {
    interchange("kafka-lab format", [LAB, KAFKA, LAB]);
}

#[test]
fn directories_move_from_kafka_to_the_lab_and_back() {
    interchange("kafka-storage.sh format", [KAFKA, LAB, KAFKA]);
}
