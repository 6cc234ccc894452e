//! `kafka-lab dev`: a throw-away cluster that leaves nothing behind.

use std::{
    io::{BufRead, BufReader},
    net::{TcpListener, TcpStream},
    path::Path,
    process::{Child, Command, Stdio},
};

use kafka_lab::client::admin::Client;
use lab_protocol::wire::{
    batch::BatchBuilder,
    create_topics::{CreatableTopic, CreateTopicsRequest},
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
};

use crate::lab::{self, lab, signal, stderr};

/// Builds a `kafka-lab dev` command with `args` that creates its temporary cluster directory inside `tmp`.
fn dev(tmp: &Path, args: &[&str]) -> Command {
    let mut command = lab(&[&["dev"], args].concat());
    let program = command.get_program().to_owned();
    command.env("TMPDIR", tmp).env("LAB", program);
    command
}

/// Starts `kafka-lab dev` with `args`, and waits until it has printed `lines` lines. Returns the process and the
/// cluster's bootstrap address.
fn ready(tmp: &Path, args: &[&str], lines: usize) -> (Child, String) {
    let mut child = dev(tmp, args).stdout(Stdio::piped()).spawn().unwrap();
    let printed: Vec<_> = BufReader::new(child.stdout.as_mut().unwrap()).lines().take(lines).collect();
    let address = printed[0].as_ref().unwrap().strip_prefix("ready bootstrap=").unwrap().to_owned();
    (child, address)
}

fn entries(tmp: &Path) -> usize {
    std::fs::read_dir(tmp).unwrap().count()
}

#[test]
fn all_topics_exist_when_it_is_ready() {
    let tmp = tempfile::tempdir().unwrap();
    let args = ["--port", "0", "--brokers", "3", "--topic", "orders:6", "--topic", "audit"];
    let (mut child, address) = ready(tmp.path(), &args, 1);
    for broker in address.split(',') {
        let topics = Client::connect(broker).unwrap().metadata(None).unwrap().topics;
        let shape = |name: &str| {
            let topic = topics.iter().find(|topic| topic.name.as_deref() == Some(name)).unwrap();
            (topic.partitions.len(), topic.partitions[0].isr_nodes.len())
        };
        let shapes = ["orders", "audit", "__consumer_offsets", "__transaction_state"].map(shape);
        assert_eq!(shapes, [(6, 3), (1, 3), (50, 3), (50, 3)]);
    }
    signal(child.id(), "TERM");
    assert!(child.wait().unwrap().success());
    assert_eq!(entries(tmp.path()), 0);
}

#[test]
fn a_new_group_waits_briefly_for_its_members_metadata() {
    let tmp = tempfile::tempdir().unwrap();
    let script = r#""$LAB" tool kafka-configs --describe --all --entity-type brokers --entity-name 1"#;
    let output = dev(tmp.path(), &["--port", "0", "--", "sh", "-c", script]).output().unwrap();
    assert!(lab::stdout(&output).contains(" group.initial.rebalance.delay.ms=100 "), "{}", stderr(&output));
}

#[test]
fn the_first_request_to_a_new_topic_succeeds() {
    let requests: [fn(&mut Client, String) -> i16; 3] = [
        |client, name| client.metadata(Some(&[name])).unwrap().topics[0].error_code,
        |client, name| {
            let mut batch = BatchBuilder::new();
            batch.push(0, None, Some(b"tea"), &[]);
            let partition_data = vec![PartitionProduceData { index: 0, records: batch.build().into() }];
            let topic_data = vec![TopicProduceData { name, partition_data, ..Default::default() }];
            let request = ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data, ..Default::default() };
            client.call_up_to(12, &request).unwrap().responses[0].partition_responses[0].error_code
        },
        |client, topic| {
            let topics = vec![FetchTopic { topic, partitions: vec![FetchPartition::default()], ..Default::default() }];
            let request = FetchRequest { topics, ..Default::default() };
            client.call_up_to(12, &request).unwrap().responses[0].partitions[0].error_code
        },
    ];
    let tmp = tempfile::tempdir().unwrap();
    let (mut child, address) = ready(tmp.path(), &["--port", "0"], 1);
    let [mut admin, mut client] = [(); 2].map(|()| Client::connect(&address).unwrap());

    // A broker that does not wait for its metadata loses the race about once in a hundred times.
    let mut errors = Vec::new();
    for (number, request) in requests.iter().cycle().take(300).enumerate() {
        let name = format!("topic-{number}");
        let topic =
            CreatableTopic { name: name.clone(), num_partitions: 1, replication_factor: 1, ..Default::default() };
        let creation = CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, ..Default::default() };
        assert_eq!(admin.call(&creation).unwrap().topics[0].error_code, 0);
        errors.push(request(&mut client, name));
    }

    signal(child.id(), "TERM");
    child.wait().unwrap();
    assert_eq!(errors, [0; 300]);
}

#[test]
fn many_run_at_once_and_exit_with_the_status_of_their_command() {
    let tmp = tempfile::tempdir().unwrap();
    let script = r#"echo "order-$0" | "$LAB" produce orders &&
        "$LAB" consume orders --group billing --exit --bootstrap "$KAFKA_BOOTSTRAP_SERVERS" && exit "$0""#;
    let start = |number: i32| {
        let args = ["--port", "0", "--topic", "orders", "--", "sh", "-c", script, &number.to_string()];
        (number, dev(tmp.path(), &args).stdout(Stdio::piped()).spawn().unwrap())
    };
    for (number, child) in (0..8).map(start).collect::<Vec<_>>() {
        let output = child.wait_with_output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        assert_eq!(printed.lines().skip(1).collect::<Vec<_>>(), [format!("order-{number}")]);
        assert_eq!(output.status.code(), Some(number));
    }
    assert_eq!(entries(tmp.path()), 0);
}

#[test]
fn a_signal_reaches_the_command_while_the_cluster_still_runs() {
    let tmp = tempfile::tempdir().unwrap();
    let script = r#"trap '"$LAB" topics list >/dev/null && exit 7' TERM; echo started; while :; do sleep 0.05; done"#;
    let (mut child, address) = ready(tmp.path(), &["--port", "0", "--", "sh", "-c", script], 2);
    signal(child.id(), "TERM");
    assert_eq!(child.wait().unwrap().code(), Some(7));
    assert!(TcpStream::connect(address).is_err());
    assert_eq!(entries(tmp.path()), 0);
}

#[test]
fn the_next_run_removes_the_data_of_one_that_was_killed() {
    let tmp = tempfile::tempdir().unwrap();
    let [(mut killed, _), (mut running, _)] = [(); 2].map(|()| ready(tmp.path(), &["--port", "0"], 1));
    std::fs::create_dir(tmp.path().join("kafka-lab-dev-notes")).unwrap();
    killed.kill().unwrap();
    killed.wait().unwrap();
    assert_eq!(entries(tmp.path()), 3);
    assert!(dev(tmp.path(), &["--port", "0", "--", "true"]).output().unwrap().status.success());
    assert_eq!(entries(tmp.path()), 2);
    signal(running.id(), "TERM");
    running.wait().unwrap();
    assert_eq!(entries(tmp.path()), 1);
}

#[test]
fn of_two_that_race_for_a_port_only_one_is_ready() {
    let (tmp, port) = (tempfile::tempdir().unwrap(), lab::free_ports().to_string());
    let start = |()| dev(tmp.path(), &["--port", &port]).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut both = [(); 2].map(start);
    let is_ready = |child: &mut Child| BufReader::new(child.stdout.as_mut().unwrap()).lines().next().is_some();
    let ready = both.iter_mut().map(is_ready).filter(|is_ready| *is_ready).count();
    for child in &mut both {
        signal(child.id(), "TERM");
        child.wait().unwrap();
    }
    assert_eq!((ready, entries(tmp.path())), (1, 0));
}

#[test]
fn bad_input_names_the_cause_and_leaves_nothing() {
    let (tmp, taken) = (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
    let in_use = format!("--port {}", taken.local_addr().unwrap().port());
    for (args, status, cause) in [
        (in_use.as_str(), 1, "is in use"),
        ("--port 65535 --brokers 2", 2, "no room for 2 brokers"),
        ("--port 0 --brokers 0", 2, "1 to 99 brokers"),
        ("--port 0 --topic a/b", 2, "cannot create topic \"a/b\""),
        ("--port 0 --topic a:0", 2, "1 to 10000 partitions"),
        ("--port 0 --topic a:x", 2, "not a number of partitions"),
        ("--port 0 --topic a --topic a", 2, "given twice"),
        ("--port 0 --topic a.b --topic a_b", 1, "cannot create topic a_b"),
        ("--port 0 --config log.dirs=data", 2, "log.dirs cannot be set"),
        ("--port 0 --config offsets.topic.replication.factor=3", 2, "needs 3 brokers"),
        ("--port 0 -- no-such-program", 127, "cannot run no-such-program"),
        ("--port 0 -- no-such-program", 127, "on PATH"),
    ] {
        let output = dev(tmp.path(), &args.split(' ').collect::<Vec<_>>()).output().unwrap();
        assert!(stderr(&output).contains(cause), "{args}: {}", stderr(&output));
        assert_eq!((output.status.code(), entries(tmp.path())), (Some(status), 0), "{args}");
    }
    let output = dev(&tmp.path().join("missing"), &["--port", "0"]).output().unwrap();
    assert!(stderr(&output).contains("Set TMPDIR"), "{}", stderr(&output));
}

#[test]
fn fault_commands_act_on_the_disposable_cluster_only() {
    let (tmp, other) = (tempfile::tempdir().unwrap(), lab::Cluster::up(&["--brokers=1", "--combined"]));
    let environment = other.make_default_in(tmp.path());
    let script = r#"set -e
        shows() { for try in $(seq 600); do "$LAB" status | grep -Eq "$1" && return; sleep 0.1; done; exit 9; }
        echo coffee | "$LAB" produce orders
        "$LAB" kill 1; shows '^1 .* down'; "$LAB" start 1 --wait
        "$LAB" stop 1; shows '^1 .* down'; "$LAB" start 1 --wait
        "$LAB" pause 1; shows '^1 .* paused'; "$LAB" resume 1
        "$LAB" slow 1 2 5; "$LAB" cut 2 101; shows '^2 .* fenced'; "$LAB" heal; shows '^2 .* alive'
        shows 'under-replicated 0, without a leader 0'
        "$LAB" disk-fail 1; "$LAB" disk-replace 1; "$LAB" start 1 --wait
        "$LAB" consume orders --count 1
        # Without the directory, the address still shows that the default cluster is not meant.
        unset KAFKA_LAB_DIR; "$LAB" kill 1"#;
    let timeouts = ["--config=broker.session.timeout.ms=2000", "--config=broker.heartbeat.interval.ms=200"];
    let args = [&timeouts[..], &["--port=0", "--brokers=2", "--topic=orders", "--", "sh", "-c", script]].concat();
    let mut command = dev(tmp.path(), &args);
    command.envs(environment).env("KAFKA_LAB_DIR", other.dir.path());
    let pids = other.pids();
    let output = command.env("KAFKA_LAB_BOOTSTRAP", other.bootstrap()).output().unwrap();
    assert!(output.stdout.ends_with(b"coffee\n"), "{output:?}");
    assert!(!output.status.success() && stderr(&output).contains("is not the cluster in"));
    assert_eq!(other.pids(), pids);
}

#[test]
fn a_secure_cluster_admits_only_the_users_of_its_client_files() {
    let tmp = tempfile::tempdir().unwrap();
    let script = r#"
        at() { "$LAB" "$@" --bootstrap "$KAFKA_BOOTSTRAP_SERVERS"; }
        app="$KAFKA_LAB_CREDENTIALS/app.properties"
        echo tea | "$LAB" produce orders
        at consume orders --group billing --exit --command-config "$KAFKA_LAB_CLIENT_CONFIG"
        at topics list || echo no login
        at topics delete orders --command-config "$app" || echo no ACL
        "$LAB" tool kafka-acls --add --allow-principal User:app --operation Describe --topic orders >/dev/null
        until at topics list --command-config "$app" | grep -q orders; do sleep 0.1; done
        stat -c %a "$KAFKA_LAB_CREDENTIALS" "$app""#;
    let args = ["--secure", "--port", "0", "--brokers", "2", "--topic", "orders", "--", "sh", "-ec", script];
    let output = dev(tmp.path(), &args).env("KAFKA_LAB_BOOTSTRAP", "inherited").output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout);
    assert_eq!(
        printed.lines().skip(1).collect::<Vec<_>>(),
        ["tea", "no login", "no ACL", "700", "600"],
        "{}",
        stderr(&output)
    );
    assert!(stderr(&output).contains("the listener uses TLS") && stderr(&output).contains("AUTHORIZATION_FAILED"));
    assert_eq!(entries(tmp.path()), 0);

    let open = "listener.security.protocol.map=SASL_SSL:PLAINTEXT,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT";
    let output = dev(tmp.path(), &["--secure", "--port", "0", "--config", open, "--", "true"]).output().unwrap();
    assert!(stderr(&output).contains("cannot be set on a secured test cluster"), "{}", stderr(&output));
}
