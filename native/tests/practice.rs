//! The practice cluster, and the lessons' exercises that run on it.

#[path = "cluster/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;

use std::{
    fs,
    path::Path,
    process::{Command, Output, Stdio},
};

use lab::{lab, run, stderr, until};
use tempfile::TempDir;

/// A temporary home directory for `kafka-lab practice`. Dropping it removes the practice cluster that was started in
/// it.
struct Home(TempDir);

impl Home {
    fn practice(&self, args: &str) -> Command {
        let mut command = lab(&["practice"]);
        command.args(args.split(' ')).env("HOME", self.0.path()).env("XDG_DATA_HOME", self.0.path());
        command
    }

    fn ok(&self, args: &str) -> String {
        let output = self.practice(args).output().unwrap();
        assert!(output.status.success(), "{args}: {}", stderr(&output));
        stdout(&output)
    }

    fn error(&self, args: &str) -> String {
        let output = self.practice(args).output().unwrap();
        assert!(!output.status.success(), "{args} succeeded");
        stderr(&output)
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        let _ = self.practice("down").output();
    }
}

fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Whether a process has this path in its command line.
fn is_in_use(path: &Path) -> bool {
    let commands =
        fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| fs::read(entry.path().join("cmdline")));
    commands.flatten().any(|command| String::from_utf8_lossy(&command).contains(path.to_str().unwrap()))
}

#[test]
fn up_replaces_an_abandoned_cluster_and_down_leaves_nothing() {
    let home = Home(TempDir::new().unwrap());
    assert!(home.error("topics list").contains("kafka-lab practice up"));
    home.ok("down");
    home.ok("up --brokers 2");
    home.ok("tool kafka-topics --create --topic orders --replica-assignment 2");
    home.ok("produce orders --value tea");
    let mut consumer = home.practice("consume orders").stdout(Stdio::piped()).spawn().unwrap();
    std::io::Read::read_exact(consumer.stdout.as_mut().unwrap(), &mut [0; 4]).unwrap();
    home.ok("pause 1");
    assert!(home.ok("--until orders topics list").starts_with("orders\n(after "));
    assert!(home.error("--broker 1 topics list").contains("broker 1 is not running"));
    assert!(home.error("serve").contains("no command"));
    assert!(home.error("up --config log.retention.ms=soon").contains("log.retention.ms"));
    assert!(home.ok("log dump node-2/data/orders-0/00000000000000000000.log").contains("tea"));

    home.ok("up --brokers 1");
    until("the consumer to exit", || consumer.try_wait().unwrap());
    assert_eq!(home.ok("topics list"), "");
    home.ok("down");
    assert!(!Path::new(home.ok("path").trim()).exists() && !is_in_use(home.0.path()));
}

#[test]
fn a_failed_expectation_is_reported_with_its_line_and_leaves_nothing() {
    let (course, temporary) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let lesson = course.path().join("keys");
    fs::create_dir(&lesson).unwrap();
    for file in ["lesson.toml", "en.md", "quiz.toml"] {
        fs::copy(Path::new(env!("CARGO_MANIFEST_DIR")).join("../lessons/keys").join(file), lesson.join(file)).unwrap();
    }
    let text = "goal = 'Fail.'\n[[step]]\ntext = 'Start.'\n\
        run = 'kafka-lab practice up --brokers 1; drink=tea; tail -f \"$PWD/.output\" >/dev/null &'\n\
        [[step]]\ntext = 'Print.'\nrun = 'echo $drink'\nexpect = 'Coffee.'\ncontains = ['coffee']\n";
    fs::write(lesson.join("exercise.toml"), text).unwrap();
    let mut check = lab(&["lesson", "check", lesson.to_str().unwrap(), "--native", "--exercises"]);
    let output = check.env("TMPDIR", temporary.path()).output().unwrap();
    let printed = stdout(&output);
    assert_eq!(output.status.code(), Some(1));
    assert!(printed.contains("keys/exercise.toml:7: the output does not contain \"coffee\""), "{printed}");
    assert!(printed.contains("\n    tea"), "{printed}");
    until("all processes to end", || (!is_in_use(temporary.path())).then_some(()));
    assert_eq!(fs::read_dir(temporary.path()).unwrap().count(), 0);
}

/// Runs every lesson's hands-on exercise on a real cluster and checks its output, but only under `cargo xtask test
/// --full`. An ordinary run checks just two exercises, in `lesson.rs`.
#[test]
fn every_exercise_shows_what_it_promises() {
    if std::env::var_os("LAB_FULL").is_some() {
        let output = run(&["lesson", "check", "--native", "--exercises"]);
        assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
    }
}
