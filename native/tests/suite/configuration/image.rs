//! The scripts in `container/`, started as Testcontainers starts them. No container engine is needed: namespaces and a
//! root directory with this machine's programs take the place of a container.

use std::{fs, process::Command};

use super::{
    lab::{lab, stderr},
    skip,
};

const NAMESPACES: [&str; 7] = ["--user", "--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child"];

/// Builds the root directory, starts the container with `$STARTER`, waits for `$READY` in its log, and runs `$CHECK`.
const SCRIPT: &str = r#"
    ip link set lo up
    mount -t tmpfs none . && cd "$PWD"
    for dir in bin dev lib lib64 proc usr; do
        if [ -e "/$dir" ]; then mkdir "$dir" && mount --rbind "/$dir" "$dir"; fi
    done
    mount -t tmpfs none usr/local
    # The installation must not write to this machine's /usr/bin.
    mkdir programs
    mount --rbind /usr/bin programs
    mount -t tmpfs none usr/bin
    printf '/%s\0' programs/* | xargs -0 ln -s -t usr/bin
    install -D /dev/null usr/local/bin/kafka-lab && mount --bind "$BINARY" usr/local/bin/kafka-lab
    PATH="$PWD/usr/local/bin:$PATH" sh "$SOURCE/container/install.sh" "$PWD"
    mkdir tmp && echo '127.0.0.1 localhost' >etc/hosts

    PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    chroot . entrypoint sh -c 'while [ ! -f /tmp/start ]; do sleep 0.1; done; /tmp/start' >log 2>&1 &
    printf '#!/bin/bash\n%s\n' "$STARTER" >starter && chmod +x starter && mv starter tmp/start
    until grep -q "$READY" log; do kill -0 $! || { cat log >&2; exit 1; }; sleep 0.1; done
    chroot . entrypoint sh -ec "$CHECK"
"#;

const VARIABLES: &str = "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw KAFKA_NODE_ID=1 KAFKA_PROCESS_ROLES=broker,controller \
    KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094 \
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT \
    KAFKA_INTER_BROKER_LISTENER_NAME=BROKER KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
    KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1";
const ADVERTISE: &str = "export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://localhost:9093";

/// Returns the output of `check`, or `None` if this machine has no namespaces.
fn run_in_container(starter: &str, ready: &str, check: &str) -> Option<String> {
    let probe = Command::new("unshare").args(NAMESPACES).args(["ip", "link"]).output();
    if !probe.is_ok_and(|output| output.status.success()) {
        skip::unavailable("unshare, ip and permission to create user, mount, network and PID namespaces");
        return None;
    }
    let root = tempfile::tempdir().unwrap();
    let mut command = Command::new("unshare");
    command.args(NAMESPACES).args(["timeout", "90", "bash", "-ec", SCRIPT]).current_dir(root.path());
    command.env("BINARY", fs::canonicalize(lab(&[]).get_program()).unwrap());
    command.env("SOURCE", concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
    command.envs(VARIABLES.split(' ').map(|variable| variable.split_once('=').unwrap()));
    command.env("STARTER", format!("{ADVERTISE}\n{starter}")).env("READY", ready).env("CHECK", check);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    Some(String::from_utf8(output.stdout).unwrap())
}

#[test]
fn the_image_starts_like_apaches() {
    let check = "/opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --create --topic t >/dev/null
        echo tea | entrypoint produce t
        entrypoint consume t --exit";
    if let Some(output) = run_in_container("/etc/kafka/docker/run", "Transitioning from RECOVERY to RUNNING", check) {
        assert_eq!(output, "tea\n");
    }
}

#[test]
fn the_image_starts_like_confluents_with_a_line_that_formats() {
    let starter = r#"cd /etc/confluent/docker && . ./bash-config
        sed -i /ZOOKEEPER/d configure
        echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties \
            --add-scram "SCRAM-SHA-512=[name=ann,password=a-secret]"' >>configure
        ./run"#;
    let check = "kafka-configs --bootstrap-server localhost:9092 --describe --entity-type users";
    if let Some(output) = run_in_container(starter, "Kafka Server started", check) {
        assert!(output.contains("'ann'") && output.contains("SCRAM-SHA-512"), "{output}");
    }
}

#[test]
fn the_health_checks_of_other_images_pass() {
    let check = "/usr/bin/kafka-broker-api-versions --bootstrap-server localhost:9092
        kafka-topics.sh --bootstrap-server :9092 --list
        /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list";
    run_in_container("/etc/kafka/docker/run", "Kafka Server started", check);
}
