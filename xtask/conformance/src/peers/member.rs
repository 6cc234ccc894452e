//! A consumer group member process, and the parsing of its output.
//!
//! In `xtask/peers`, `*_member.*`, `java/Member.java` and `go/member` each run one member of a consumer group. They
//! take the arguments `BOOTSTRAP TOPIC GROUP`, and print these lines:
//!
//! - `assigned 0,2,4`: The member's partitions, after every rebalance.
//! - `record PARTITION OFFSET VALUE`: A consumed record. Its offset is committed before more are consumed.
//! - `left`: The member has left its group after SIGTERM, and exits.
//!
//! All members use the `roundrobin` assignor, which every library has or can be given. KafkaJS has another name for it,
//! so its member registers an assignor under the standard name.
//!
//! With `GROUP_PROTOCOL=consumer` in their environment, the Java, confluent-kafka and franz-go members use the consumer
//! protocol (KIP-848) and the coordinator's `uniform` assignor instead.

use std::{
    collections::BTreeSet,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
    sync::mpsc::{Receiver, channel},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use xtask::{
    install::{self, Program},
    lab,
    tools::print_status,
};

use super::group::{GROUP, TOPIC};

/// An installed Kafka client library that can run a member in the consumer group test.
pub(super) struct Library {
    pub name: &'static str,
    /// The command that starts a consumer group member written with this Kafka client library. The bootstrap servers,
    /// topic and group id are appended as arguments.
    program: Program,
    /// The member's `group.protocol`.
    protocol: &'static str,
}

/// A running consumer process in the consumer group test, with the assignment and records that it has reported. It is
/// killed when dropped.
pub(crate) struct Member {
    pub name: &'static str,
    child: Child,
    output: Receiver<String>,
    pub assigned: BTreeSet<usize>,
    /// The partition and offset of each record that the member has read.
    pub records: BTreeSet<(usize, i64)>,
    /// The values of those records.
    pub values: BTreeSet<String>,
    /// The last line of output that was not a report, such as an error.
    pub complaint: String,
    left: bool,
    running: bool,
}

/// Installs the client libraries for the consumer group test, and returns them. Any that cannot be installed is
/// reported and skipped.
pub(super) fn prepare() -> Vec<Library> {
    let mut libraries = Vec::new();
    let mut add = |name, made: Result<Program>| match made {
        Ok(program) => libraries.push(Library { name, program, protocol: "classic" }),
        Err(why) => print_status(&format!("{name} is skipped: {why:#}")),
    };
    add("kcat", install::kcat().map(|path| Program { path, args: Vec::new() }));
    add("librdkafka", install::python("confluent_member.py"));
    add("kafka-python", install::python("kafka_python_member.py"));
    add("KafkaJS", install::node("node", "kafkajs_member.mjs"));
    add("franz-go", install::go("member"));
    add("Java", install::java("Member"));
    libraries
}

/// Installs the libraries that support the consumer protocol (KIP-848), and returns them set to use it.
pub(super) fn prepare_for_consumer_protocol() -> Result<Vec<Library>> {
    let library = |name, program| Library { name, program, protocol: "consumer" };
    Ok(vec![
        library("librdkafka", install::python("confluent_member.py")?),
        library("franz-go", install::go("member")?),
        library("Java", install::java("Member")?),
    ])
}

impl Library {
    pub(super) fn start(&self, bootstrap: &str) -> Result<Member> {
        let mut command = Command::new(&self.program.path);
        if self.name == "kcat" {
            command.args(["-b", bootstrap, "-G", GROUP, "-u", "-f", "record %p %o %s\\n"]);
            for property in [
                "partition.assignment.strategy=roundrobin",
                "auto.offset.reset=earliest",
                "session.timeout.ms=6000",
                "heartbeat.interval.ms=500",
                "auto.commit.interval.ms=500",
            ] {
                command.args(["-X", property]);
            }
            command.arg(TOPIC);
        } else {
            command.args(&self.program.args).args([bootstrap, TOPIC, GROUP]);
        }
        let mut child = command
            .env("GROUP_PROTOCOL", self.protocol)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .with_context(|| format!("failed to start {}", self.name))?;
        let (tell, output) = channel();
        let out = child.stdout.take().context("stdout is piped")?;
        let err = child.stderr.take().context("stderr is piped")?;
        let tell_too = tell.clone();
        std::thread::spawn(move || BufReader::new(out).lines().map_while(Result::ok).try_for_each(|l| tell.send(l)));
        std::thread::spawn(move || {
            BufReader::new(err).lines().map_while(Result::ok).try_for_each(|l| tell_too.send(l))
        });
        let (assigned, records, values, complaint) = Default::default();
        Ok(Member { name: self.name, child, output, assigned, records, values, complaint, left: false, running: true })
    }
}

impl Member {
    pub(crate) fn is_running(&self) -> bool {
        self.running
    }

    /// Updates the member's known assignment and consumed records from the lines that its process has printed since the
    /// last call.
    pub(crate) fn drain_output(&mut self) {
        while let Ok(line) = self.output.try_recv() {
            self.handle_line(&line);
        }
    }

    fn handle_line(&mut self, line: &str) {
        let numbers = |text: &str| text.split(',').filter_map(|n| n.trim().parse().ok()).collect();
        if let Some(partitions) = line.strip_prefix("assigned") {
            self.assigned = numbers(partitions);
        } else if let Some(record) = line.strip_prefix("record ") {
            let mut words = record.split(' ');
            let place = (words.next().and_then(|w| w.parse().ok()), words.next().and_then(|w| w.parse().ok()));
            if let (Some(partition), Some(offset)) = place {
                self.records.insert((partition, offset));
                self.values.extend(words.next().map(str::to_owned));
            }
        } else if line.starts_with("left") {
            self.left = true;
        } else if line.starts_with("% Group") {
            // kcat: "% Group G rebalanced (memberid M): assigned: T [0], T [3]", or "revoked: ...".
            let inside = |part: &str| part.split(']').next().and_then(|n| n.parse().ok());
            self.assigned = match line.split_once("assigned: ") {
                Some((_, list)) => list.split('[').skip(1).filter_map(inside).collect(),
                None => BTreeSet::new(),
            };
        } else if !line.starts_with(char::is_whitespace) {
            line.clone_into(&mut self.complaint);
        }
    }

    /// Kills the member's process with SIGKILL. It sends no LeaveGroup request, so the coordinator removes it only when
    /// its session times out.
    pub(crate) fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.running = false;
        self.assigned.clear();
    }

    /// Sends SIGTERM, so the member leaves the group cleanly.
    pub(crate) fn leave(&mut self) -> Result<()> {
        let pid = self.child.id().to_string();
        ensure!(Command::new("kill").arg(pid).status()?.success(), "the member had already exited");
        let ended = lab::poll(Duration::from_secs(30), || self.child.try_wait().ok().flatten());
        self.drain_output();
        let left = self.left || self.name == "kcat";
        self.kill();
        ensure!(ended.is_some(), "the member did not exit within 30 s of SIGTERM");
        ensure!(left, "the member exited without leaving the group");
        Ok(())
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        self.kill();
    }
}
