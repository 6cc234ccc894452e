//! The practice cluster, and the lessons' exercises that run on it.

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
};

use tempfile::TempDir;

use crate::{
    kafka::{self, Kafka},
    lab::{lab, processes, stderr, stdout, until},
    skip,
};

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

/// Whether a process has this path in its command line.
fn is_in_use(path: &Path) -> bool {
    !processes::with_argument(path.to_str().unwrap()).is_empty()
}

#[test]
fn up_replaces_an_abandoned_cluster_and_down_leaves_nothing() {
    let home = Home(TempDir::new().unwrap());
    assert!(home.error("topics list").contains("kafka-lab practice up"));
    home.ok("down");
    let printed = home.ok("up --brokers 2 --schema-registry");
    let url = home.ok("run -- printenv SCHEMA_REGISTRY_URL");
    assert!(url.starts_with("http://127.0.0.1:") && printed.contains(&format!("schema registry {url}")), "{printed}");
    home.ok("tool kafka-topics --create --topic orders --replica-assignment 2");
    home.ok("produce orders --value tea");
    let mut consumer = home.practice("consume orders").stdout(Stdio::piped()).spawn().unwrap();
    std::io::Read::read_exact(consumer.stdout.as_mut().unwrap(), &mut [0; 4]).unwrap();
    home.ok("pause 1");
    assert!(home.ok("--until orders topics list").starts_with("_schemas\norders\n(after "));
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
fn a_named_cluster_is_separate_and_down_removes_it_with_all_programs() {
    let home = Home(TempDir::new().unwrap());
    home.ok("up --brokers 1");
    assert!(home.error("--cluster dr topics list").contains("kafka-lab practice --cluster dr up"));
    assert!(home.error("--cluster ../a down").contains("letters, digits and hyphens"));
    home.ok("--cluster dr up --brokers 1");
    home.ok("--cluster dr topics create orders");
    assert_eq!([home.ok("topics list"), home.ok("--cluster dr topics list")], ["", "orders\n"]);
    assert_eq!(home.ok("--cluster dr run -- printenv KAFKA_BOOTSTRAP_SERVERS"), home.ok("--cluster dr bootstrap"));
    assert_ne!(home.ok("bootstrap"), home.ok("--cluster dr bootstrap"));
    assert!(home.ok("--cluster dr --until *cluster-dr run -- printenv KAFKA_LAB_DIR").contains("(after "));
    assert!(home.error("run -- no-such-program").contains("cannot run no-such-program"));

    home.ok("fault add --api CreateTopics --error POLICY_VIOLATION");
    assert!(home.error("topics create orders").contains("POLICY_VIOLATION"));

    let script = "trap '' TERM; tail -f \"$KAFKA_LAB_DIR/up.log\" & wait";
    let mut program = home.practice("run -- sh -c").arg(script).stdout(Stdio::piped()).spawn().unwrap();
    std::io::Read::read_exact(program.stdout.as_mut().unwrap(), &mut [0; 4]).unwrap();
    home.ok("down");
    assert!(!Path::new(home.ok("path").trim()).exists());
    until("the program to end", || program.try_wait().unwrap());
    until("all processes to end", || (!is_in_use(home.0.path())).then_some(()));
}

/// Checks `exercise` as that of a copy of the lesson `keys`, with `KAFKA_HOME` set to `kafka_home`. Asserts that no
/// process or file remains, and returns the exit status and the output.
fn check_exercise(exercise: &str, kafka_home: &Path) -> (Option<i32>, String) {
    let (course, temporary) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let lesson = course.path().join("keys");
    fs::create_dir(&lesson).unwrap();
    for file in ["lesson.toml", "en.md", "quiz.toml"] {
        fs::copy(Path::new(env!("CARGO_MANIFEST_DIR")).join("../lessons/course/keys").join(file), lesson.join(file))
            .unwrap();
    }
    fs::write(lesson.join("exercise.toml"), exercise).unwrap();
    let mut check = lab(&["lesson", "check", lesson.to_str().unwrap(), "--native", "--exercises"]);
    let output = check.env("TMPDIR", temporary.path()).env("KAFKA_HOME", kafka_home).output().unwrap();
    until("all processes to end", || (!is_in_use(temporary.path())).then_some(()));
    assert_eq!(fs::read_dir(temporary.path()).unwrap().count(), 0);
    (output.status.code(), stdout(&output) + &stderr(&output))
}

/// Returns an exercise whose second step runs `command` and expects the output `pattern`.
fn exercise(command: &str, pattern: &str) -> String {
    format!(
        "goal = 'Test.'\n[[step]]\ntext = 'Start.'\n\
         run = 'kafka-lab practice up --brokers 1; drink=tea; tail -f \"$PWD/.output\" >/dev/null &'\n\
         [[step]]\ntext = 'Print.'\nrun = '{command}'\nexpect = 'Output.'\ncontains = ['{pattern}']\n"
    )
}

#[test]
fn a_failed_expectation_is_reported_with_its_line_and_leaves_nothing() {
    let (status, printed) = check_exercise(&exercise("echo $drink", "coffee"), "".as_ref());
    assert_eq!(status, Some(1));
    assert!(printed.contains("keys/exercise.toml:7: the output does not contain \"coffee\""), "{printed}");
    assert!(printed.contains("\n    tea"), "{printed}");
}

#[test]
fn an_exercise_may_run_dev_but_not_leave_a_file() {
    let command = "kafka-lab dev --port 0 --topic orders -- kafka-lab topics list | tee topics.txt";
    let (status, printed) = check_exercise(&exercise(command, "orders"), "".as_ref());
    assert_eq!(status, Some(1));
    assert!(printed.contains("exercise.toml:1: topics.txt is left behind"), "{printed}");
}

#[test]
fn an_exercise_that_needs_kafka_is_skipped_without_it() {
    let command = "kafka-lab practice run -- $KAFKA_HOME/bin/kafka-console-consumer.sh --version";
    let (text, kafka_home) =
        (format!("needs = 'apache-kafka'\n{}", exercise(command, kafka::VERSION)), TempDir::new().unwrap());
    let (status, printed) = check_exercise(&text, kafka_home.path());
    assert!(status == Some(0) && printed.contains("SKIPPED") && !printed.contains(" ok "), "{printed}");
    assert!(printed.contains("not a binary release") && printed.contains("export KAFKA_HOME="), "{printed}");
    let error = stderr(&lab(&["practice", "find-kafka"]).env_remove("KAFKA_HOME").output().unwrap());
    assert!(error.contains("KAFKA_HOME is not set") && error.contains("kafka.apache.org/downloads"), "{error}");

    if Kafka::find().is_some() && Kafka::write_distribution(kafka_home.path()) {
        let (status, printed) = check_exercise(&text, kafka_home.path());
        assert!(status == Some(0) && printed.contains("ok as an exercise: 4 commands"), "{printed}");
    }
}

/// Runs every lesson's hands-on exercise on a real cluster and checks its output, but only under `cargo xtask test
/// --full`. An ordinary run checks just one exercise, in `lesson.rs`.
#[test]
fn every_exercise_shows_what_it_promises() {
    if !skip::unless_full_run() {
        let kafka_home = TempDir::new().unwrap();
        let has_kafka = Kafka::find().is_some() && Kafka::write_distribution(kafka_home.path());
        let mut check = lab(&["lesson", "check", "--native", "--exercises"]);
        let output = check.env("KAFKA_HOME", kafka_home.path()).output().unwrap();
        let printed = stdout(&output) + &stderr(&output);
        assert!(output.status.success() && !(has_kafka && printed.contains("SKIPPED")), "{printed}");
    }
}
