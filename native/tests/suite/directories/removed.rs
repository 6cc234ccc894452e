//! Nodes of `up` and `dev` whose directory, data or configuration was removed.

use std::{collections::BTreeMap, fs, os::unix::fs::PermissionsExt};

use super::{
    METADATA_LOG, Process, contents,
    damage::{COMBINED, Home, SEPARATE, shell},
    edit,
    lab::{lab, stderr, until},
    rejected, stdout,
};

const PAIR: &str = "--brokers=2 --controllers=1";

impl Home {
    /// Waits until broker `id` has the record of `t`, and is in sync.
    pub(super) fn await_refill(&self, id: u32) {
        let has_record = |disk| self.holds(&format!("node-{id}/{disk}/t-0/00000000000000000000.log"), "one");
        until("the refill", || (has_record("data") || has_record("data-2")).then_some(()));
        self.await_replication();
    }

    fn holds(&self, file: &str, text: &str) -> bool {
        fs::read(self.path(file)).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(text))
    }

    fn settings(&self, id: u32) -> BTreeMap<String, String> {
        let config = kafka_lab::server::node::read_config(&self.path(&format!("node-{id}/server.properties"))).unwrap();
        config.node.properties.into_iter().collect()
    }

    /// Removes node `id` as from a cluster of release 0.6.0, which kept no copy of its configuration.
    fn remove_with_copy(&self, id: u32) {
        self.remove(&format!("node-{id}"));
        self.remove(&format!(".node-{id}.properties"));
    }
}

#[test]
fn a_broker_is_refilled_by_every_kind_of_start() {
    let home = Home::with_record(PAIR, 2);
    for name in ["node-2/data", "node-2"] {
        home.remove(name);
        let mut cluster = home.up();
        home.await_refill(2);

        home.run("stop 2");
        home.remove(name);
        home.run("start 2 --wait");
        home.await_refill(2);

        home.run("stop 2");
        home.remove(name);
        home.run("disk-replace 2");
        home.run("start 2 --wait");
        home.await_refill(2);

        // The broker has not noticed the loss yet.
        home.run("pause 2");
        home.remove(name);
        home.run("start 2 --wait");
        home.await_refill(2);

        let output = cluster.wait_for("");
        assert_eq!(output.matches("starts with an empty directory").count(), 3, "{output}");
        assert_eq!(output.contains("which was missing"), name == "node-2", "{output}");
    }
}

#[test]
fn a_node_gets_its_settings_back_with_or_without_a_copy() {
    let home = Home::new("--brokers=2 --controllers=3 --secure --disks=2 --tiered --host=localhost --bind=127.0.0.1");
    let cluster = home.up();
    home.run("add-broker --rack=east");
    home.create("t", 3);
    home.run("produce t --value one");
    drop(cluster);
    let ids = [1, 3, 102];
    let before = ids.map(|id| home.settings(id));

    for id in ids {
        home.remove_with_copy(id);
    }
    let _cluster = Process::started(home.command("up --no-page"), "ready bootstrap=");
    assert_eq!(ids.map(|id| home.settings(id)), before);
    home.await_refill(1);
    home.await_refill(3);

    home.run("stop 3");
    edit(&home.path("node-3/server.properties"), "node.id=3", "node.id=3\nnum.partitions=7");
    home.run("start 3 --wait");
    home.run("stop 3");
    let edited = home.settings(3);
    home.remove("node-3");
    home.run("add-broker");
    home.run("start 3 --wait");
    home.await_refill(3);
    assert_eq!(home.settings(3), edited);
    for name in ["node-3", "node-3/server.properties", "node-3/keystore.pem", ".node-3.properties"] {
        assert_eq!(home.path(name).metadata().unwrap().permissions().mode() & 0o077, 0, "{name}");
    }
}

#[test]
fn the_only_broker_gets_the_controllers_settings_unless_it_has_data() {
    let home = Home::with_record("--brokers=1 --controllers=1 --disks=2", 1);
    let before = home.settings(1);
    home.remove(".node-1.properties");
    home.remove("node-1/server.properties");
    home.rejects("no other broker has its settings");

    home.rename("node-1", "../away");
    let _cluster = Process::started(home.command("up --no-page"), "ready bootstrap=");
    assert_eq!(home.settings(1), before);
}

#[test]
fn one_controller_of_three_is_refilled_and_two_are_rejected() {
    let home = Home::with_record("--brokers=1", 1);
    let _cluster = home.up();
    for (id, name) in [(101, "node-101"), (102, "node-102/data"), (103, "node-103")] {
        home.run(&format!("stop {id}"));
        home.remove(name);
        home.run(&format!("start {id} --wait"));
        until("the refill", || home.holds(&format!("node-{id}/data/{METADATA_LOG}"), "internal.segment").then_some(()));
    }

    for id in [101, 102] {
        home.run(&format!("stop {id}"));
        home.remove(&format!("node-{id}"));
    }
    let output = rejected(home.command("start 101"), "Or copy the intact metadata log");
    assert!(!home.path("node-101").exists() && !output.contains("metadata.log.dir"), "{output}");

    shell(&output.lines().filter(|line| line.starts_with("    ")).collect::<Vec<_>>().join("\n"));
    home.run("start 101");
    home.run("start 102 --wait");
    home.create("other", 1);
    home.await_records("t", "one\n");
}

#[test]
fn a_rejected_start_leaves_the_place_of_a_moved_node_free() {
    let home = Home::with_record("--brokers=1 --controllers=1 --secure", 1);
    home.rename("node-101", "../away");
    home.rejects("no metadata log is intact");
    assert!(!home.path("node-101").exists());

    home.rename("../away", "node-101");
    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn a_format_keeps_a_node_in_its_cluster() {
    let home = Home::new("--brokers=1 --combined --secure");
    drop(home.up());
    let command = |line: &str| {
        let mut command = home.command(line);
        command.arg("--config").arg(home.path("node-1/server.properties"));
        command
    };

    home.remove("node-1/data");
    for line in ["format", "tool kafka-storage format", "node --format"] {
        rejected(command(&format!("{line} --cluster-id QUFBQUFBQUFBQUFBQUFBQQ")), "node 1 belongs to cluster");
    }
    let output = command("format").output().unwrap();
    assert!(output.status.success() && !stderr(&output).contains("the others"), "{}", stderr(&output));
    let cluster = home.up();
    home.create("t", 1);
    drop(cluster);

    home.remove("node-1/data");
    drop(Process::started(command("node --format"), " is up"));
    let _cluster = home.up();
    home.create("t", 1);
}

#[test]
fn a_start_reports_whether_the_data_was_there() {
    let home = Home::with_record(COMBINED, 1);
    home.remove("node-1/data/meta.properties");
    let mut cluster = home.up();
    assert!(cluster.wait_for("").contains("starts with a new meta.properties"));
    assert!(cluster.wait_for("").contains("with its existing data"));
    home.await_records("t", "one\n");
    drop(cluster);

    home.remove("node-1");
    let output = home.up().wait_for("");
    assert!(
        output.contains("starts with an empty directory") && !output.contains("with its existing data"),
        "{output}"
    );
}

#[test]
fn a_fresh_cluster_leaves_no_copy_of_an_old_configuration() {
    let home = Home::new(SEPARATE);
    let cluster = home.up();
    home.run("add-broker");
    drop(cluster);
    assert!(home.path(".node-2.properties").exists());

    let mut fresh = home.up_command();
    fresh.args(["--fresh", "--yes"]);
    drop(Process::started(fresh, "ready bootstrap="));
    assert!(contents(&home.path("")).keys().all(|path| !path.to_string_lossy().contains("node-2")));
}

#[test]
fn a_broker_of_a_test_cluster_is_refilled() {
    let script = r#"
        "$0" topics create t --replication-factor 2
        "$0" produce t --value one
        "$0" stop 2
        rm -r "${KAFKA_LAB_DIR:?}/node-2"
        "$0" start 2 --wait
        for attempt in $(seq 600); do
            if grep -qs one "$KAFKA_LAB_DIR"/node-2/data/t-0/*.log; then exit 0; fi
            sleep 0.1
        done
        exit 1"#;
    let mut dev = lab(&["dev", "--port=0", "--brokers=2", "--", "sh", "-ec", script]);
    stdout(dev.arg(lab(&[]).get_program()).output().unwrap());
}
