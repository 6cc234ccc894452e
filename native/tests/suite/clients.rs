//! Tests of third-party clients against a running cluster.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

use crate::{lab::Cluster, skip};

/// The pip requirement for the Python Kafka client used in these tests. The version is pinned, so that a new client
/// release cannot break them.
const CONFLUENT_KAFKA: &str = "confluent-kafka==2.16.1";

/// Returns the path of a Python interpreter that has the `confluent-kafka` client installed. On first use, creates a
/// virtual environment for it in Cargo's target directory.
fn python() -> Result<PathBuf, String> {
    let venv = Path::new(env!("CARGO_TARGET_TMPDIR")).join("venv");
    let python = venv.join("bin/python3");
    let run = |program: &Path, args: &[&str]| -> Result<(), String> {
        let output = Command::new(program).args(args).output().map_err(|e| format!("{}: {e}", program.display()))?;
        let printed = || String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().to_owned();
        if output.status.success() { Ok(()) } else { Err(format!("{} {}: {}", program.display(), args[0], printed())) }
    };
    if run(&python, &["-c", "import confluent_kafka"]).is_ok() {
        return Ok(python);
    }
    run(Path::new("python3"), &["-m", "venv", &venv.to_string_lossy()])?;
    run(&python, &["-m", "pip", "install", "--quiet", "--disable-pip-version-check", CONFLUENT_KAFKA])?;
    Ok(python)
}

#[test]
fn confluent_kafka_does_what_an_application_does() {
    if Command::new("python3").arg("--version").output().is_err() {
        return skip::missing_tool("python3");
    }
    let python = match python() {
        Ok(python) => python,
        Err(why) => return skip::unavailable(&format!("{CONFLUENT_KAFKA}, which could not be installed ({why})")),
    };
    let cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/confluent.py");
    let output = Command::new(python).arg(script).arg(cluster.bootstrap()).output().expect("python runs");
    let printed = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(output.status.success(), "{}{}", printed(&output.stdout), printed(&output.stderr));
    print!("{}", printed(&output.stdout));
}
