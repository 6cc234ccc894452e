//! Tests of third-party clients against a running cluster.

use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    lab::{Cluster, lab, stderr, stdout},
    skip,
};

/// The version of the Python Kafka client. It is pinned, so that a new client release cannot break these tests.
const CONFLUENT_KAFKA: &str = "2.16.2";

/// Returns a Python interpreter that has `confluent-kafka` with pip's `extras`, such as `[avro]`, or reports a skip. On
/// first use, creates the virtual environment `name` for it in Cargo's target directory.
pub(crate) fn python_with(name: &str, extras: &str) -> Option<PathBuf> {
    environment(name, &format!("confluent-kafka{extras}=={CONFLUENT_KAFKA}"), "confluent_kafka")
}

/// Like [`python_with`], for any `requirement` of pip, which is installed unless the `modules` can be imported.
fn environment(name: &str, requirement: &str, modules: &str) -> Option<PathBuf> {
    if Command::new("python3").arg("--version").output().is_err() {
        skip::missing_tool("python3");
        return None;
    }
    let installed = install(&Path::new(env!("CARGO_TARGET_TMPDIR")).join(name), requirement, modules);
    installed.map_err(|why| skip::unavailable(&format!("{requirement}, which could not be installed ({why})"))).ok()
}

fn install(venv: &Path, requirement: &str, modules: &str) -> Result<PathBuf, String> {
    let python = venv.join("bin/python3");
    let run = |program: &Path, args: &[&str]| -> Result<(), String> {
        let output = Command::new(program).args(args).output().map_err(|e| format!("{}: {e}", program.display()))?;
        let printed = || String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().to_owned();
        if output.status.success() { Ok(()) } else { Err(format!("{} {}: {}", program.display(), args[0], printed())) }
    };
    if run(&python, &["-c", &format!("import {modules}")]).is_ok() {
        return Ok(python);
    }
    run(Path::new("python3"), &["-m", "venv", &venv.to_string_lossy()])?;
    run(&python, &["-m", "pip", "install", "--quiet", "--disable-pip-version-check", requirement])?;
    Ok(python)
}

#[test]
fn confluent_kafka_does_what_an_application_does() {
    let Some(python) = python_with("venv", "") else { return };
    let cluster = Cluster::up(&["--brokers", "3", "--controllers", "1"]);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/clients/confluent.py");
    let output = Command::new(python).arg(script).arg(cluster.bootstrap()).output().expect("python runs");
    let printed = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(output.status.success(), "{}{}", printed(&output.stdout), printed(&output.stderr));
    print!("{}", printed(&output.stdout));
}

#[test]
fn plain_pytest_starts_a_cluster_of_its_own_and_removes_it() {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python");
    let requirements = format!("--requirement={}", example.join("requirements.txt").display());
    let Some(python) = environment("example-venv", &requirements, "confluent_kafka, pytest") else { return };
    let bin = tempfile::tempdir().unwrap();
    symlink(fs::canonicalize(lab(&[]).get_program()).unwrap(), bin.path().join("kafka-lab")).unwrap();
    let tmp = tempfile::tempdir().unwrap();

    let mut pytest = Command::new(python);
    pytest.args(["-B", "-m", "pytest", "-p", "no:cacheprovider"]).current_dir(example).env("TMPDIR", tmp.path());
    pytest.env("PATH", format!("{}:{}", bin.path().display(), env::var("PATH").unwrap()));
    // An inherited address belongs to another cluster, and must not be used.
    let output = pytest.env("KAFKA_BOOTSTRAP_SERVERS", "").env_remove("KAFKA_LAB_API").output().unwrap();

    assert!(output.status.success() && stdout(&output).contains("3 passed"), "{}{}", stdout(&output), stderr(&output));
    assert_eq!(fs::read_dir(tmp.path()).unwrap().count(), 0);
}
