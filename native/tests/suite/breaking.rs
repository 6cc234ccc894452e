//! `kafka-lab break`: its verdicts, its exit codes and its reading of a running cluster.

use std::process::Output;

use serde_json::{Value, json};

use crate::lab::{Cluster, run, stderr, stdout};

const SECRET: &str = "hunter2-secret";

fn break_file(text: &str, args: &[&str]) -> Output {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    run(&[&["break", file.path().to_str().unwrap()], args].concat())
}

fn report(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", stderr(output)))
}

#[test]
fn a_finding_exits_with_1_and_its_scenario_replays_in_the_simulator() {
    let spring = format!("spring:\n  kafka:\n    producer:\n      acks: 1\n      ssl.key-password: {SECRET}\n");
    let output = break_file(&spring, &["--faults", "1", "--json"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(!stdout(&output).contains(SECRET));

    let report = report(&output);
    let finding = &report["findings"][0];
    assert_eq!(report["verdict"], "found");
    assert!(report["settings"][0]["source"].as_str().unwrap().ends_with(":4"), "{}", report["settings"][0]);
    assert_eq!([&finding["harm"], &finding["where"], &finding["plan"]], ["lost", "log", "broker-crash"]);
    assert_eq!(finding["repair"]["set"], json!({ "acks": "all" }));

    // The old leader returns, and discards the record that it had acknowledged.
    let trace = tempfile::NamedTempFile::new().unwrap();
    let scenario = finding["scenario"].as_str().unwrap();
    let replay =
        run(&["sim", "--scenario", scenario, "--seed", "1", "--for", "60s", "--trace", trace.path().to_str().unwrap()]);
    assert!(replay.status.success(), "{}", stderr(&replay));
    assert!(std::fs::read_to_string(&trace).unwrap().contains(r#""kind":"truncated""#));
}

#[test]
fn an_unchecked_line_exits_with_3_and_each_name_can_be_allowed() {
    let text = "auto.offset.reset=latest\nshop.kafka.acks=1\n";
    let status = |allowed: &str| break_file(text, &["--faults", "1", "--allow", allowed]).status.code();
    let statuses = ["unchecked:acks", "new-group:lost", "new-group:lost,unchecked:acks", "new-group"].map(status);
    assert_eq!(statuses, [1, 3, 0, 2].map(Some));

    let report = report(&break_file(text, &["--faults", "1", "--allow", "new-group:lost", "--json"]));
    assert_eq!(
        [&report["verdict"], &report["unchecked"][0]["name"], &report["allowed"][0]["name"]],
        ["incomplete", "unchecked:acks", "new-group:lost"]
    );
}

#[test]
fn following_a_rejection_finds_the_loss_of_that_library() {
    let rejected = break_file("var config = new ConsumerConfig { EnableAutoCommit = true };", &[]);
    assert!(stderr(&rejected).contains("--client librdkafka"), "{}", stderr(&rejected));

    let restated = "auto.offset.reset=earliest\nenable.auto.commit=true";
    let report = report(&break_file(restated, &["--client", "librdkafka", "--faults", "1", "--json"]));
    assert_eq!(report["findings"][0]["name"], "crash-after-commit:lost");
}

#[test]
fn the_chaos_command_of_a_finding_runs_on_its_topic() {
    let report = report(&break_file("replication.factor=2\nmin.insync.replicas=2", &["--faults", "1", "--json"]));
    let command = report["findings"][0]["chaos"].as_str().unwrap();
    let options = command.strip_prefix("kafka-lab ").unwrap().strip_suffix(" -- YOUR-PROGRAM").unwrap();

    // The program fails unless the topic has both settings.
    let program = format!(
        "{0} tool kafka-topics --describe --topic TOPIC --bootstrap-server $KAFKA_BOOTSTRAP_SERVERS | \
         grep -q 'ReplicationFactor: 2.*retention.ms=86400001' && seq 9 | {0} produce TOPIC",
        env!("CARGO_BIN_EXE_kafka-lab")
    );
    let more = ["--topic-config", "retention.ms=86400001", "--for", "1s", "--no-shrink", "--", "sh", "-c", &program];
    let output = run(&[&Vec::from_iter(options.split(' '))[..], &more].concat());
    assert!(output.status.success(), "{}{}", stdout(&output), stderr(&output));
}

#[test]
fn a_report_clears_only_the_automatic_commits_that_lose_nothing() {
    let verdict = "Automatic commits lost no record";
    let java = stdout(&break_file("group.id=a\nenable.auto.commit=true\n", &["--faults", "1"]));
    assert!(java.contains(verdict) && java.contains("processed twice, which also happens"), "{java}");

    // The second is librdkafka's, which commits in the background.
    for text in ["group.id=a\nenable.auto.commit=false\n", "{'group.id': 'a', 'enable.auto.commit': True}"] {
        let output = stdout(&break_file(text, &["--faults", "1"]));
        assert!(output.contains("fault plans") && !output.contains(verdict), "{output}");
    }
}

#[test]
fn nothing_found_exits_with_0_and_does_not_claim_safety() {
    let output = break_file("acks=all", &["--faults", "1"]);
    let text = stdout(&output);
    assert_eq!(output.status.code(), Some(0));
    assert!(
        text.contains("does not show that your settings are safe") && text.contains("Assumed, not given: "),
        "{text}"
    );
    assert!(text.contains("Check your code with: kafka-lab chaos "), "{text}");
}

#[test]
fn bad_input_exits_with_2_and_quotes_no_value() {
    let large = "#".repeat(lab_settings::MAX_BYTES + 1);
    for text in [&format!("group.id=a\nacks={SECRET}"), "acks=1\nenable.idempotence=true", "", &large, "a\0c\0k\0s\0"] {
        let output = break_file(text, &["--json"]);
        assert_eq!((output.status.code(), &report(&output)["verdict"]), (Some(2), &json!("bad-input")), "{text:.40}");
        assert!(!(stdout(&output) + &stderr(&output)).contains(SECRET));
    }

    assert_eq!(run(&["break", "no-such-file"]).status.code(), Some(2));
    assert!(stderr(&break_file("acks=all", &["--bootstrap", "127.0.0.1:1"])).contains("Add --topic"));
}

#[test]
fn a_topic_is_read_from_a_cluster_which_stays_unchanged() {
    let cluster = Cluster::up(&["--config", "offsets.topic.replication.factor=1"]);
    cluster.client(&["topics", "create", "parcels", "--replication-factor", "2", "--config", "min.insync.replicas=2"]);

    let output = cluster.try_client(&["break", "--topic", "parcels", "--faults", "1", "--json"]);
    let report = report(&output);
    assert_eq!(report["findings"][0]["harm"], "blocked");
    assert_eq!(report["findings"][0]["repair"]["cost"]["replicas"], json!([2, 3]));
    let offsets = report["settings"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["key"] == "offsets.topic.replication.factor")
        .unwrap();
    assert_eq!([&offsets["value"], &offsets["source"]], ["1", "the cluster"]);

    let missing = cluster.try_client(&["break", "--topic", "absent"]);
    assert_eq!(missing.status.code(), Some(2), "{}", stderr(&missing));
    assert!(!cluster.client(&["topics", "list"]).contains("absent"));
}
