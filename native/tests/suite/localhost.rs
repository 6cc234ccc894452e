//! The default addresses on a developer's machine: `localhost` with and without IPv6, and ports that are in use.
//!
//! Each test has its own network, hosts file and process IDs, so the kernel ends the processes that it started.

use std::process::Command;

use crate::{
    lab::{DEADLINE, lab, stderr},
    skip,
};

const NAMESPACES: [&str; 7] = ["--user", "--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child"];

/// `start LOG ARGS` waits until a command is ready. `kafka PORT` and `http PORT PATH` print the addresses that respond.
const PRELUDE: &str = r#"
    ip link set lo up
    printf '::1 localhost both\n127.0.0.1 localhost\n127.0.0.2 both\n' >hosts && mount --bind hosts /etc/hosts
    start() {
        "$LAB" "${@:2}" >"$1" 2>&1 &
        until grep -qs '^ready \|accepts connections' "$1"; do kill -0 $! || { cat "$1" >&2; exit 1; }; sleep 0.05; done
    }
    responding() { echo $(for host in 127.0.0.1 127.0.0.2 ::1; do ("$@") &>/dev/null && echo $host; done); }
    list() { "$LAB" topics list --bootstrap "${host/::1/[::1]}:$1"; }
    get() { exec 3<>/dev/tcp/$host/$1 && printf 'GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n' $2 >&3 && grep ' 200 ' <&3; }
    kafka() { responding list "$@"; }
    http() { responding get "$@"; }
"#;

const EVERY_LISTENER: &str = "
    start up.log up --brokers 1 --combined --schema-registry --metrics-port 7000
    kafka 9092; http 8080 /api/session; http 8081 /subjects; http 7000 /metrics
    start dev.log dev --port 0 --http localhost:7001 --schema-registry localhost:7002
    kafka $(sed -n 's/^ready .*://p' dev.log); http 7001 /api/session; http 7002 /subjects
    start named.log up --brokers 1 --combined --host localhost --port 7003 --dir named --no-page
    kafka 7003";

/// Runs `script`, and asserts that it prints the `expected` lines.
#[track_caller]
fn check(script: &str, expected: &[&str]) {
    let probe = "ip link set lo up && ip address show lo | grep ::1 && test -w /proc/sys/net/ipv6/conf/lo/disable_ipv6";
    let probed = Command::new("unshare").args(NAMESPACES).args(["sh", "-c", probe]).output();
    if !probed.is_ok_and(|output| output.status.success()) {
        return skip::unavailable("unshare, ip, IPv6 and permission to create namespaces");
    }

    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new("timeout");
    command.args(["--signal=KILL", &DEADLINE.as_secs().to_string(), "unshare"]).args(NAMESPACES);
    command.args(["bash", "-ec", &format!("{PRELUDE}{script}")]).current_dir(home.path());
    command
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap())
        .envs(["HOME", "TMPDIR"].map(|name| (name, home.path())));
    let output = command.env("LAB", std::fs::canonicalize(lab(&[]).get_program()).unwrap()).output().unwrap();

    assert_eq!(String::from_utf8_lossy(&output.stdout).lines().collect::<Vec<_>>(), expected, "{}", stderr(&output));
    assert!(output.status.success(), "{}", stderr(&output));
}

#[test]
fn every_listener_accepts_both_loopback_addresses() {
    check(EVERY_LISTENER, &["127.0.0.1 ::1"; 8]);
}

#[test]
fn every_listener_works_without_ipv6() {
    check(&format!("echo 1 >/proc/sys/net/ipv6/conf/lo/disable_ipv6{EVERY_LISTENER}"), &["127.0.0.1"; 8]);
}

#[test]
fn a_node_binds_the_addresses_that_its_listeners_name() {
    let script = "
        export KAFKA_LOG_DIRS=$PWD/data KAFKA_INTER_BROKER_LISTENER_NAME=A KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:7000
        export KAFKA_LISTENERS=CONTROLLER://localhost:7000,A://localhost:7001,B://both:7002,C://127.0.0.1:7003
        KAFKA_LISTENERS+=,D://0.0.0.0:7004,E://[::1]:7004
        export KAFKA_ADVERTISED_LISTENERS=A://localhost:7001,B://both:7002,C://127.0.0.1:7003,D://both:7004,E://[::1]:7005
        export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=$(printf %s:PLAINTEXT, A B C D E)CONTROLLER:PLAINTEXT
        start node.log node
        kafka 7001; kafka 7002; kafka 7003; kafka 7004";
    check(script, &["127.0.0.1 ::1", "127.0.0.2", "127.0.0.1", "127.0.0.1 127.0.0.2 ::1"]);
}

#[test]
fn only_the_default_address_of_the_page_gives_way() {
    let script = r#"
        start first.log serve
        start up.log up --brokers 1 --combined --schema-registry
        grep ^page up.log; "$LAB" status | grep -o 'http.*#live'; http 8082 /api/session
        start ipv6.log serve --http [::1]:8083
        start attach.log attach; grep ^ready attach.log
        start shared.log serve --http 127.0.0.1:8083; grep -o 'port.*in use' shared.log
        "$LAB" up --dir other --port 7000 --http 127.0.0.1:8080 2>&1 | grep -o 'port.*in use'
        test ! -e other"#;
    let expected = [
        "page http://127.0.0.1:8082/#live",
        "http://127.0.0.1:8082/#live",
        "127.0.0.1 ::1",
        "ready http=http://127.0.0.1:8084/",
        "port 8083 of ::1 is in use",
        "port 8080 of 127.0.0.1 is in use",
    ];
    check(script, &expected);
}

/// The settings of a node whose port 7001 is for `localhost`. Ports 7002 and 7003 are for one loopback address each.
const THREE_LISTENERS: &str = "
    export KAFKA_LOG_DIRS=$PWD/data KAFKA_INTER_BROKER_LISTENER_NAME=B KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:7000
    export KAFKA_ADVERTISED_LISTENERS=A://localhost:7001,B://127.0.0.1:7002,C://[::1]:7003
    export KAFKA_LISTENERS=CONTROLLER://127.0.0.1:7000,$KAFKA_ADVERTISED_LISTENERS
    export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=$(printf %s:PLAINTEXT, A B C)CONTROLLER:PLAINTEXT
";

#[test]
fn an_acl_for_either_loopback_address_covers_both_only_on_localhost() {
    let script = r#"
        export KAFKA_AUTHORIZER_CLASS_NAME=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true start node.log node
        acl() { "$LAB" kafka-acls --bootstrap-server 127.0.0.1:7002 --add --topic $1 --$2-principal 'User:*' --$2-host "$3" >&2; }
        for topic in allow4 allow6 block deny4 deny6; do "$LAB" topics create $topic -b 127.0.0.1:7002 >&2; done
        acl allow4 allow 127.0.0.1; acl allow6 allow 0:0:0:0:0:0:0:1; acl block allow 127.0.0.0/8
        acl deny4 allow '*'; acl deny6 allow '*'; acl deny4 deny 127.0.0.1; acl new allow ::1; acl deny6 deny 0:0:0:0:0:0:0:1
        while host=::1 list 7003 | grep -q deny6; do sleep 0.05; done
        for address in 127.0.0.1:7001 [::1]:7001 127.0.0.1:7002 [::1]:7003; do echo $("$LAB" topics list -b $address); done

        # The controller decides a forwarded request.
        "$LAB" kafka-acls --bootstrap-server 127.0.0.1:7002 --add --cluster --operation ClusterAction --allow-principal 'User:*' >&2
        for port in 7002 7001; do "$LAB" topics create new -b 127.0.0.1:$port 2>&1 | grep -o 'AUTHORIZATION_FAILED\|created'; done"#;
    let expected = [
        "allow4 allow6 block",
        "allow4 allow6 block",
        "allow4 block deny6",
        "allow6 deny4",
        "AUTHORIZATION_FAILED",
        "created",
    ];
    check(&format!("{THREE_LISTENERS}{script}"), &expected);
}

#[test]
fn a_connection_limit_for_one_loopback_address_covers_both_only_on_localhost() {
    let script = r#"
        KAFKA_MAX_CONNECTIONS_PER_IP_OVERRIDES=::1:0 start node.log node
        served() { "$LAB" topics list -b $1 &>/dev/null && echo served || echo closed; }
        served 127.0.0.1:7002; served 127.0.0.1:7001"#;
    check(&format!("{THREE_LISTENERS}{script}"), &["served", "closed"]);
}
