//! `cargo xtask compare --operations`: Apache Kafka's tools perform the same operations on a Kafka cluster and on a lab
//! cluster. Each script in `xtask/operations` runs once for each, and the two transcripts are compared step by step.

use std::{
    fs::{self, File},
    net::TcpListener,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context, Result, ensure};
use xtask::{results::Origin, tools::print_status};

use super::known::{self, Row};

const SCRIPTS: [&str; 5] = ["format", "quorum", "upgrade", "brokers", "degraded"];
/// Three nodes, each with a broker and a controller listener.
const PORTS: usize = 6;

/// Runs every script, and keeps the transcripts and the nodes' logs in `target/operations`. With an `origin`, records
/// the totals.
pub(super) fn compare(libs: &Path, binary: &Path, origin: Option<&Origin>) -> Result<()> {
    let (binary, rows) = (std::path::absolute(binary)?, known::rows());
    let mut failed = Vec::new();
    let mut totals = Vec::new();
    for script in SCRIPTS {
        let (kafka, is_kafka_expected) = run(script, "kafka", libs, &binary)?;
        let (lab, is_lab_expected) = run(script, "lab", libs, &binary)?;
        let (kafka, lab) = (steps(&kafka), steps(&lab));
        let different = kafka.iter().zip(&lab).filter(|(kafka, lab)| kafka != lab);
        let (known, unexplained): (Vec<_>, Vec<_>) = different.partition(|(kafka, lab)| is_known(&rows, kafka, lab));
        for (kafka, lab) in &unexplained {
            println!("$ {}\n--- Kafka\n{}\n--- lab\n{}\n", kafka.command, kafka.outcome, lab.outcome);
        }
        println!("{script}: {} steps, {} known differences, {} others", kafka.len(), known.len(), unexplained.len());

        let has_passed = is_kafka_expected && is_lab_expected && kafka.len() == lab.len() && unexplained.is_empty();
        if !has_passed {
            failed.push(script);
        }
        totals.push(format!(
            "[`{script}`](../../xtask/operations/{script}.sh) {} with {} steps and {} known differences.",
            if has_passed { "passed" } else { "FAILED" },
            kafka.len(),
            known.len()
        ));
    }

    if let Some(origin) = origin {
        origin.record_check("Operations", "compare --operations --record", &totals.join(" "))?;
    }
    ensure!(
        failed.is_empty(),
        "{}: a step had an UNEXPECTED outcome, or a difference is not listed in core/sim/src/known_differences.txt. See \
         the transcripts in target/operations",
        failed.join(", ")
    );
    Ok(())
}

/// Runs `script` against `server`. Returns the transcript, and whether every step had its expected outcome.
fn run(script: &str, server: &str, libs: &Path, binary: &Path) -> Result<(String, bool)> {
    print_status(&format!("running {script}.sh on {server}"));
    let dir = xtask::target().join(format!("operations/{script}-{server}"));
    if dir.exists() {
        fs::remove_dir_all(&dir)?;
    }
    fs::create_dir_all(&dir)?;
    let transcript = dir.with_extension("txt");
    let status = Command::new("bash")
        .arg(xtask::root().join(format!("xtask/operations/{script}.sh")))
        .current_dir(&dir)
        .envs([("SERVER", server), ("PORTS", &free_ports()?), ("LC_ALL", "C")])
        .envs([("LAB", binary), ("LIBS", libs)])
        .stdin(Stdio::null())
        .stdout(File::create(&transcript)?)
        .status()
        .context("cannot run bash")?;
    Ok((fs::read_to_string(transcript)?, status.success()))
}

/// Returns free ports below the ephemeral range, which no client takes while a node restarts.
fn free_ports() -> Result<String> {
    let candidates =
        (fastrand::u16(20_000..30_000)..32_000).filter(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok());
    let ports: Vec<_> = candidates.take(PORTS).map(|port| port.to_string()).collect();
    ensure!(ports.len() == PORTS, "there are no {PORTS} free ports below 32000");
    Ok(ports.join(" "))
}

#[derive(PartialEq)]
struct Step<'a> {
    command: &'a str,
    /// The normalized output and the exit status.
    outcome: &'a str,
}

fn steps(transcript: &str) -> Vec<Step<'_>> {
    let parts = transcript.strip_prefix("$ ").unwrap_or(transcript).trim_end().split("\n$ ");
    parts
        .map(|part| part.split_once('\n').unwrap_or((part, "")))
        .map(|(command, outcome)| Step { command, outcome })
        .collect()
}

fn is_known(rows: &[Row], kafka: &Step, lab: &Step) -> bool {
    kafka.command == lab.command && rows.iter().any(|row| row.covers_step(kafka.command, kafka.outcome, lab.outcome))
}
