//! Round trips through Kafka with three libraries' Schema Registry serializers, in each format.
//!
//! `xtask/peers/registry` has a Python, a Go and a JavaScript program, with pinned libraries of their own. Each reads
//! `KAFKA_BOOTSTRAP_SERVERS` and `SCHEMA_REGISTRY_URL`, sends one record through Kafka in each format, and prints the
//! format's name if the record came back unchanged.

use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context, Result};
use xtask::{install, interrupt};

use super::cluster::Cluster;

/// The lines that each program prints, one after each successful round trip.
const FORMATS: &str = "avro\nprotobuf\njson\n";

type Install = fn() -> Result<Command>;

const LIBRARIES: [(&str, Install); 3] = [("confluent-kafka", python), ("franz-go", go), ("kafkajs", node)];

fn python() -> Result<Command> {
    let source = install::sources().join("registry");
    let python = install::virtual_environment("registry-venv", "registry-venv", &source.join("requirements.txt"))?;
    let mut command = Command::new(python);
    command.arg(source.join("confluent.py"));
    Ok(command)
}

fn go() -> Result<Command> {
    xtask::tools::which("go").context("not found: go")?;
    let mut command = Command::new("go");
    command.args(["run", "."]).current_dir(install::sources().join("registry"));
    Ok(command)
}

fn node() -> Result<Command> {
    let source = install::sources().join("registry");
    let mut command = Command::new("node");
    command.arg(source.join("kafkajs.js")).env("NODE_PATH", install::npm_project("registry-node", &source)?);
    Ok(command)
}

/// Tests the libraries whose names contain one of `only`, or all if it is empty. Returns a message for each failure.
pub(super) fn run(only: &[String], kafka: bool, strict: bool, binary: &Path) -> Result<Vec<String>> {
    let is_selected = |name: &str| only.is_empty() || only.iter().any(|part| name.contains(&part.to_lowercase()));
    let (mut programs, mut wrong) = (Vec::new(), Vec::new());
    for (name, install) in LIBRARIES.into_iter().filter(|(name, _)| is_selected(name)) {
        match install() {
            Ok(program) => programs.push((name, program)),
            Err(why) if strict => wrong.push(format!("{name} is unavailable: {why:#}")),
            Err(why) => println!("Schema Registry, {name}: skipped: {why:#}"),
        }
    }
    if programs.is_empty() {
        return Ok(wrong);
    }
    interrupt::listen()?;
    wrong.extend(round_trips("kafka-lab", &Cluster::ours(binary)?, &mut programs, binary)?);
    if kafka {
        let cluster = Cluster::kafka()?.context("--kafka needs Java and Maven")?;
        wrong.extend(round_trips("Apache Kafka", &cluster, &mut programs, binary)?);
    }
    Ok(wrong)
}

fn round_trips(on: &str, cluster: &Cluster, programs: &mut [(&str, Command)], binary: &Path) -> Result<Vec<String>> {
    let args = ["schema-registry", "--http", "127.0.0.1:0", "--bootstrap", cluster.bootstrap()];
    let mut registry = Command::new(binary).args(args).stdout(Stdio::piped()).spawn()?;
    let mut test = || {
        let line = BufReader::new(registry.stdout.take().context("stdout is piped")?).lines().next().transpose()?;
        let url =
            line.as_deref().and_then(|it| it.strip_prefix("ready http=")).context("the registry did not start")?;
        let mut wrong = Vec::new();
        for (name, program) in &mut *programs {
            let output =
                program.env("KAFKA_BOOTSTRAP_SERVERS", cluster.bootstrap()).env("SCHEMA_REGISTRY_URL", url).output()?;
            let passed = String::from_utf8_lossy(&output.stdout);
            println!("Schema Registry on {on}, {name}: {}", passed.lines().collect::<Vec<_>>().join(", "));
            if !output.status.success() || passed != FORMATS {
                wrong.push(format!("{name}'s serializers on {on}: {}", String::from_utf8_lossy(&output.stderr).trim()));
            }
        }
        Ok(wrong)
    };
    let result = test();
    registry.kill()?;
    registry.wait()?;
    result
}
