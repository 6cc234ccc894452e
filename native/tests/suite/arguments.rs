//! A command checks all its arguments before it changes anything.

use std::{fs, net::TcpListener};

use crate::{
    browse::Browser,
    lab::{Cluster, free_ports, lab, signal, stderr, stdout, until},
};

const TOPICS: &str = "kafka-lab topics list --exclude-internal -b $B | xargs";
/// Options that only the start of a node would reject.
const MISSING_STORE: &str = "--config=listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT \
                             --config=ssl.keystore.type=PEM --config=ssl.keystore.location=missing.pem";

/// Waits until the broker lists exactly the topics `names`. It learns of a new one only after the controller has responded.
fn await_topics(browser: &Browser, names: &str) {
    until(names, || (browser.shell(TOPICS).trim_end() == names).then_some(()));
}

#[test]
fn no_topic_is_created_unless_all_can_be() {
    let browser = Browser::dev(&["--topic", "taken"]);
    for (arguments, expected) in [
        ("orders 3 3", "--partitions"),
        ("orders -p 3 2", "--replication-factor"),
        ("t -c retention.ms=1000 cleanup.policy=compact", "--config before each"),
        ("orders a/b", "INVALID_TOPIC_EXCEPTION"),
        ("orders ''", "No topic was created"),
        ("orders taken", "TOPIC_ALREADY_EXISTS"),
        ("orders __cluster_metadata", "INVALID_REQUEST"),
        ("a.b a_b", "collides with a.b"),
    ] {
        browser.assert_fails(&format!("kafka-lab topics create {arguments} -b $B"), &[expected]);
        assert_eq!(browser.shell(TOPICS), "taken\n", "{arguments}");
    }

    browser.shell("kafka-lab topics create 1 2a -b $B; kafka-lab topics create -t 3 -t 4 -b $B");
    await_topics(&browser, "1 2a 3 4 taken");
    browser.shell("kafka-lab topics delete 1 3 4 -b $B");
}

#[test]
fn validation_does_not_use_up_the_quota_of_the_creation() {
    let browser = Browser::dev(&[]);
    let configs = "kafka-lab kafka-configs --bootstrap-server $B --entity-type clients --entity-default";
    browser.shell(&format!("{configs} --alter --add-config controller_mutation_rate=1"));

    // The quota allows a burst of 11 partitions.
    browser.shell("kafka-lab topics create a b --partitions 4 -b $B");
    await_topics(&browser, "a b");
}

#[test]
fn a_setting_to_reset_has_no_value() {
    let browser = Browser::dev(&["--topic", "t"]);
    browser.assert_fails("kafka-lab configs set --topic t segment.ms=7 --unset retention.ms=5 -b $B", &["a value"]);
    browser.assert_fails("kafka-lab configs unset --topic t retention.ms=5 -b $B", &["a value"]);
    assert!(!browser.shell("kafka-lab configs describe --topic t -b $B").contains("segment.ms"));
}

#[test]
fn a_permission_that_a_later_name_lacks_stops_the_command_first() {
    let browser = Browser::dev(&[
        "--config=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "--config=allow.everyone.if.no.acl.found=true",
    ]);
    let run = |script: &str| {
        format!(
            "lab() {{ kafka-lab \"$@\" -b $B; }}
            acl() {{ kafka-lab kafka-acls --bootstrap-server $B --add --$1-principal User:ANONYMOUS \"${{@:2}}\"; }}
            {script}"
        )
    };
    browser.shell(&run("lab topics create open closed
        for topic in open closed; do lab produce $topic --value a; done
        printf 'first,open,0,1\\nsecond,closed,0,1\\nlocked,open,0,1\\n' >offsets
        acl allow --operation All --topic '*' --group '*'
        acl allow --operation Alter --operation ClusterAction --cluster
        acl deny --operation Read --group locked
        acl deny --operation Create --topic forbidden
        acl deny --operation Read --operation Delete --topic closed
        while lab consume closed -e; do sleep 0.1; done"));

    for (command, expected) in [
        ("topics create new forbidden", "TOPIC_AUTHORIZATION_FAILED"),
        ("topics delete open closed", "TOPIC_AUTHORIZATION_FAILED"),
        ("groups restore-offsets first second --from-file offsets", "on the topic closed"),
        ("groups restore-offsets first locked --from-file offsets", "on the group locked"),
    ] {
        browser.assert_fails(&run(&format!("lab {command}")), &[expected]);
        assert_eq!(browser.shell(TOPICS), "closed open\n", "{command}");
        browser.assert_fails(&run("lab groups export-offsets first"), &["no committed offsets"]);
    }

    // This includes Delete on the cluster, which no response shows, and which overrides the ACLs of the topics.
    browser.shell(&run("acl allow --operation All --cluster; lab topics delete open closed"));
}

#[test]
fn up_keeps_the_cluster_as_it_is_if_an_option_cannot_work() {
    let mut cluster = Cluster::up(&["--brokers", "1", "--controllers", "1"]);
    signal(cluster.supervisor_pid(), "TERM");
    cluster.wait();
    let files = || {
        ["node-1/server.properties", "node-1/data/meta.properties"]
            .map(|file| fs::read_to_string(cluster.dir.path().join(file)).unwrap())
    };
    let before = files();
    let taken = TcpListener::bind(("127.0.0.1", free_ports())).unwrap();
    let fresh = format!("--fresh --yes --port {}", cluster.port);

    for (options, expected) in [
        (format!("--config num.partitions=4 --metrics-port {}", taken.local_addr().unwrap().port()), "in use"),
        (MISSING_STORE.into(), "missing.pem"),
        (format!("{fresh} {MISSING_STORE}"), "missing.pem"),
        (format!("{fresh} --secure --record"), "without --record"),
    ] {
        let output = cluster.try_control(&Vec::from_iter(["up", "--no-page"].into_iter().chain(options.split(' '))));
        assert!(!output.status.success() && stderr(&output).contains(expected), "{options}: {output:?}");
        assert_eq!(files(), before, "{options}");
    }
}

#[test]
fn the_practice_cluster_is_replaced_only_with_valid_options() {
    let home = tempfile::tempdir().unwrap();
    let practice = |arguments: &str| {
        let mut command = lab(&["practice"]);
        command.args(arguments.split(' ')).env("HOME", home.path()).env_remove("XDG_DATA_HOME").output().unwrap()
    };
    let previous = std::path::PathBuf::from(stdout(&practice("path")).trim()).join("node-1");
    fs::create_dir_all(&previous).unwrap();

    for (options, expected) in [("--config node.id=7", "node.id=7"), (MISSING_STORE, "missing.pem")] {
        let output = practice(&format!("up {options}"));
        assert!(!output.status.success() && stderr(&output).contains(expected), "{output:?}");
        assert!(previous.exists(), "{options}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_large_file_is_rejected_within_little_memory() {
    let browser = Browser::dev(&[]);
    fs::write(browser.dir.path().join("lines"), "a\n".repeat(4 << 20)).unwrap();
    fs::write(browser.dir.path().join("words"), "a ".repeat(8 << 20)).unwrap();

    for (command, expected) in [
        ("groups seek g --to-file lines -b $B", "line 1 is not"),
        ("groups seek g --to-file words -b $B", "line 1 is not"),
        ("groups seek g --topics t --to-file <(printf 'other 0 1\\nt 0 x') -b $B", "line 2 is not"),
        ("lesson new large; cp lines large/en.md; kafka-lab lesson check large >&2", "larger than 1 MiB"),
        ("kafka-topics --list --command-config lines --bootstrap-server $B", "more than 100000 lines"),
        ("replay /dev/zero", "too long for a link"),
    ] {
        browser.assert_fails(&format!("ulimit -d 131072; kafka-lab {command}"), &[expected]);
    }
}
