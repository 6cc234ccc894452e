//! Commands that could lose or change data do the right thing by default, or stop before they change anything.

use std::{
    fs,
    io::Read,
    process::{Output, Stdio},
};

use kafka_lab::{
    client::clients::{RunningProducer, block_on, check},
    testing::{Action, NodeId, TestCluster},
};
use lab_client::client::{ProducerConfig, Record};

use crate::lab::{lab, stderr, stdout, until};

/// Runs the command whose arguments are the words of `line`.
fn run(cluster: &TestCluster, line: &str) -> Output {
    lab(&Vec::from_iter(line.split(' '))).args(["--bootstrap", cluster.bootstrap_servers()]).output().unwrap()
}

#[track_caller]
fn printed(cluster: &TestCluster, line: &str) -> String {
    let output = run(cluster, line);
    assert!(output.status.success(), "{line}: {output:?}");
    stdout(&output)
}

#[track_caller]
fn assert_fails(cluster: &TestCluster, line: &str, cause: &str) {
    let output = run(cluster, line);
    assert!(!output.status.success() && stderr(&output).contains(cause), "{line}: {output:?}");
}

#[test]
fn only_ordinary_topics_are_deleted() {
    let cluster = TestCluster::builder().topic("orders", 1).topic("_schemas", 1).topic("_mine", 1).start().unwrap();
    printed(&cluster, "topics create __remote_log_metadata");
    printed(&cluster, "produce orders --value tea");
    printed(&cluster, "consume orders --group billing --exit");

    let before = printed(&cluster, "topics list");
    for internal in ["__consumer_offsets", "_schemas", "__remote_log_metadata"] {
        for command in ["delete", "delete orders", "delete --dry-run", "empty"] {
            assert_fails(&cluster, &format!("topics {command} {internal}"), "is an internal topic");
        }
    }
    assert_eq!(printed(&cluster, "topics list"), before);
    assert_eq!(printed(&cluster, "topics delete orders _mine"), "deleted topic orders\ndeleted topic _mine\n");
}

#[test]
fn a_reset_changes_no_offset_while_a_partition_has_no_leader() {
    let builder = TestCluster::builder().brokers(2).config("offsets.topic.replication.factor", "2");
    let cluster = builder.config("min.insync.replicas", "1").start().unwrap();
    printed(&cluster, "topics create orders --partitions 2 --replication-factor 1");
    printed(&cluster, "produce orders --partition 0 --value tea");
    printed(&cluster, "produce orders --partition 1 --value coffee");
    printed(&cluster, "consume orders --group billing --exit");

    cluster.act(Action::Stop { node: NodeId(2) }).unwrap();
    until("a partition without a leader", || {
        printed(&cluster, "topics describe orders").contains("none").then_some(())
    });
    assert_fails(&cluster, "groups reset-offsets billing --to earliest", "has no available leader");

    cluster.act(Action::Start { node: NodeId(2) }).unwrap();
    cluster.wait_until_alive(2).unwrap();
    assert_eq!(printed(&cluster, "consume orders --group billing --exit"), "");
    printed(&cluster, "groups reset-offsets billing --to earliest");
    assert_eq!(printed(&cluster, "consume orders --group billing --exit").lines().count(), 2);
}

#[test]
fn consume_uses_the_isolation_level_of_its_file_unless_an_option_sets_one() {
    let cluster = TestCluster::builder().topic("orders", 1).start().unwrap();
    let config = ProducerConfig { transactional_id: Some("shop".into()), ..ProducerConfig::default() };
    block_on(async {
        let producer = RunningProducer::start(cluster.bootstrap_servers(), config)?;
        for (value, commits) in [("aborted", false), ("paid", true)] {
            producer.begin();
            producer.send(Record { topic: "orders".into(), value: Some(value.into()), ..Record::default() }).await?;
            check(&producer.flush().await)?;
            producer.end(commits).await?;
        }
        Ok(())
    })
    .unwrap();

    let file = tempfile::NamedTempFile::new().unwrap();
    let consume = format!("consume orders --exit --command-config {}", file.path().display());
    fs::write(&file, "isolation.level=read_committed\n").unwrap();
    until("the commit marker", || (printed(&cluster, &consume) == "paid\n").then_some(()));
    assert!(!stderr(&run(&cluster, &consume)).contains("no effect"));
    assert_eq!(printed(&cluster, &format!("{consume} --isolation-level read_uncommitted")), "aborted\npaid\n");

    fs::write(&file, "isolation.level=committed\n").unwrap();
    assert_fails(&cluster, &consume, "isolation.level must be read_committed or read_uncommitted");
}

#[test]
fn csv_guards_a_formula_but_not_a_negative_number() {
    let cluster = TestCluster::builder().topic("cells", 1).start().unwrap();
    let cells = [("-5", "-5"), ("-0.25", "-0.25"), ("-1.0E10", "-1.0E10"), ("-1+A1", "'-1+A1"), ("-inf", "'-inf")];
    for (value, _) in cells {
        printed(&cluster, &format!("produce cells --value={value}"));
    }

    let csv = printed(&cluster, "consume cells --exit --csv");
    let values = Vec::from_iter(csv.lines().skip(1).map(|row| row.split(',').nth(6).unwrap().trim_matches('"')));
    assert_eq!(values, cells.map(|(_, cell)| cell));
}

#[test]
fn a_group_commits_only_what_its_reader_has_taken_from_the_pipe() {
    let cluster = TestCluster::builder().topic("orders", 1).start().unwrap();
    for value in ["a", "b", "c", "d"] {
        printed(&cluster, &format!("produce orders --value {value}"));
    }

    let mut consume = lab(&["consume", "orders", "--group", "billing", "--exit", "-b", cluster.bootstrap_servers()]);
    let mut consumer = consume.stdout(Stdio::piped()).spawn().unwrap();
    let mut pipe = consumer.stdout.take().unwrap();
    pipe.read_exact(&mut [0; 4]).unwrap();
    // The signal makes it commit now, as its timer would later.
    crate::lab::signal(consumer.id(), "TERM");
    consumer.wait().unwrap();
    assert_eq!(printed(&cluster, "consume orders --group billing --exit"), "c\nd\n");
}

#[test]
fn a_shift_moves_every_partition_with_records_or_none() {
    let cluster = TestCluster::builder().topic("orders", 3).start().unwrap();
    printed(&cluster, "produce orders --partition 0 --value tea");
    printed(&cluster, "groups reset-offsets billing --topic orders --partition 0 --to 1");
    printed(&cluster, "groups reset-offsets billing --topic orders --shift-by -1");

    printed(&cluster, "produce orders --partition 1 --value coffee");
    assert_fails(&cluster, "groups reset-offsets billing --topic orders --shift-by 1", "no offset in orders-1");
    assert_eq!(printed(&cluster, "consume orders --group billing --exit").lines().count(), 2);
}

#[test]
fn a_container_keeps_its_records_where_its_compose_file_mounts_a_volume() {
    for (prefix, earlier, expected) in [
        ("KAFKA_CFG_", None, "bitnami/kafka/data"),
        ("KAFKA_", None, "var/lib/kafka/data"),
        ("KAFKA_CFG_", Some("var/lib/kafka/data"), "var/lib/kafka/data"),
    ] {
        let root = tempfile::tempdir().unwrap();
        for dir in ["bitnami/kafka", "var/lib/kafka/data"] {
            fs::create_dir_all(root.path().join(dir)).unwrap();
        }
        let port = crate::lab::free_ports();
        let variables = [
            ("NODE_ID", "1".to_owned()),
            ("PROCESS_ROLES", "controller,broker".into()),
            ("CONTROLLER_LISTENER_NAMES", "CONTROLLER".into()),
            ("LISTENERS", format!("PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{}", port + 1)),
            ("CONTROLLER_QUORUM_VOTERS", format!("1@127.0.0.1:{}", port + 1)),
        ];
        let run_node = |log_dir: Option<&str>| {
            let mut node = lab(&["node", "--mount-root", root.path().to_str().unwrap()]);
            node.envs(variables.iter().map(|(name, value)| (format!("{prefix}{name}"), value)));
            let mut node = node.envs(log_dir.map(|dir| ("KAFKA_LOG_DIRS", root.path().join(dir)))).spawn().unwrap();
            let produced =
                crate::lab::run(&["produce", "orders", "--value", "kept", "-b", &format!("127.0.0.1:{port}")]);
            crate::lab::signal(node.id(), "TERM");
            node.wait().unwrap();
            assert!(produced.status.success(), "{produced:?}");
        };
        earlier.inspect(|dir| run_node(Some(dir)));
        run_node(None);

        let has_records = |dir: &&str| root.path().join(dir).join("orders-0").exists();
        assert_eq!(
            Vec::from_iter(["bitnami/kafka/data", "var/lib/kafka/data"].into_iter().filter(has_records)),
            [expected]
        );
    }
}
