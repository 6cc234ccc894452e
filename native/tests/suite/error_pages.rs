//! Runs the command of each page in `lessons/errors`, and checks that the real client or node prints the page's message.
//!
//! Each command gets a network namespace that has only loopback. Its ports are free there, and the addresses that it gets
//! wrong on purpose cannot reach another host.

use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use lab_lessons::handbook::error_pages::{self, ErrorPage, parts};
use tempfile::TempDir;

use crate::{clients, kafka::Kafka, lab, skip};

const UNSHARE: [&str; 7] = ["--user", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"];

#[test]
fn nodes_and_kcat_print_their_messages() {
    if Command::new("kcat").arg("-V").output().is_err() {
        return skip::missing_tool("kcat");
    }
    reproduce_all(|page| !page.reproduction.needs_kafka() && !page.reproduction.needs_python(), None, None);
}

#[test]
fn the_python_client_prints_its_messages() {
    if skip::unless_full_run() {
        return;
    }
    let Some(python) = clients::python_with("registry-venv", "[avro,json,schemaregistry]") else { return };
    reproduce_all(|page| !page.reproduction.needs_kafka() && page.reproduction.needs_python(), None, python.parent());
}

#[test]
fn the_java_clients_print_their_messages() {
    let home = TempDir::new().unwrap();
    if !skip::unless_full_run() && Kafka::find().is_some() && Kafka::write_distribution(home.path()) {
        reproduce_all(|page| page.reproduction.needs_kafka(), Some(home.path()), None);
    }
}

/// Checks the pages for which `is_selected` holds. `kafka_home` is Apache Kafka's directory, and `python` that of the
/// interpreter.
fn reproduce_all(is_selected: fn(&ErrorPage) -> bool, kafka_home: Option<&Path>, python: Option<&Path>) {
    let can_isolate = Command::new("unshare").args(UNSHARE).args(["ip", "link", "set", "lo", "up"]).output();
    if !can_isolate.is_ok_and(|output| output.status.success()) {
        return skip::unavailable("unshare, ip and permission to create user, network and PID namespaces");
    }
    let bin = TempDir::new().unwrap();
    symlink(fs::canonicalize(lab::lab(&[]).get_program()).unwrap(), bin.path().join("kafka-lab")).unwrap();
    let mut path: Vec<PathBuf> = vec![bin.path().into()];
    path.extend(kafka_home.map(|home| home.join("bin")));
    path.extend(python.map(Path::to_owned));
    path.extend(env::split_paths(&env::var_os("PATH").unwrap()));

    let mut pages = error_pages::parse(&error_pages::compiled_files()).unwrap();
    pages.retain(is_selected);
    assert!(!pages.is_empty());
    let mut failures = Vec::new();
    for page in &pages {
        let directory = TempDir::new().unwrap();
        let home = TempDir::new().unwrap();
        let mut command = Command::new("timeout");
        command.args(["--signal=KILL", &lab::DEADLINE.as_secs().to_string(), "unshare"]).args(UNSHARE);
        // The final `exit` keeps the shell as process 1, which reaps orphans.
        let script = format!("exec 2>&1\nip link set lo up\n{}\nexit 0", page.reproduction.script);
        command.args(["bash", "-c", &script]).current_dir(directory.path()).stdin(Stdio::null());
        command.env_clear().env("PATH", env::join_paths(&path).unwrap()).env("HOME", home.path());
        let output = command.envs(kafka_home.map(|home| ("KAFKA_HOME", home))).output().unwrap();
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 0, "{} wrote to the reader's directory", page.name);
        let printed = String::from_utf8_lossy(&output.stdout);
        let has_message = printed.lines().any(|line| is_message(&page.messages[0], line));
        if !output.status.success() || !has_message || !printed.contains(&page.reproduction.expected) {
            failures.push(format!("{} ended with {}, and printed:\n{printed}", page.name, output.status));
        }
    }
    assert!(
        failures.is_empty(),
        "these commands did not end, or did not print their message:\n{}",
        failures.join("\n")
    );
}

/// Whether `line` has the constant parts of `message` in order.
fn is_message(message: &str, line: &str) -> bool {
    let mut constants = parts(message).into_iter().filter(|(_, is_variable)| !is_variable);
    constants.try_fold(line, |rest, (text, _)| Some(rest.split_once(text.trim())?.1)).is_some()
}
