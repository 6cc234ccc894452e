//! The remedies under "A node does not start" in `docs/operate/troubleshooting.md`. Those for lost metadata are in
//! `damage.rs`, and those for a failed or unformatted disk in `log_dirs.rs`.

use std::os::unix::fs::symlink;

use super::{
    Process,
    damage::{COMBINED, Home, SEPARATE, export, shell},
    edit, rejected, stdout, write,
};

#[test]
fn a_file_of_the_cluster_is_restored_and_one_of_a_node_is_deleted() {
    let home = Home::with_record("--brokers=1 --combined --secure", 1);
    for name in ["cluster.json", "credentials/passwords.properties", "credentials/ca.pem"] {
        home.rename(name, "../away");
        rejected(home.up_command(), name);
        home.rename("../away", name);
    }
    for name in ["node-1/server.properties", "node-1/keystore.pem"] {
        write(&home.path(name), "damaged");
        rejected(home.up_command(), name);
        home.remove(name);
    }

    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn a_directory_with_a_wrong_identity_is_moved_away() {
    let home = Home::with_record("--brokers=2 --controllers=1", 2);
    for (key, cause) in
        [("cluster.id=", "belongs to cluster 7"), ("node.id=", "belongs to node 72"), ("version=", "cannot be read")]
    {
        edit(&home.path("node-2/data/meta.properties"), key, &format!("{key}7"));
        assert!(rejected(home.up_command(), cause).contains("move that directory away"));

        home.remove("node-2/data");
        let _cluster = home.up();
        home.await_refill(2);
    }
}

#[test]
fn a_directory_that_disappears_is_put_back() {
    let home = Home::with_record(SEPARATE, 1);
    let mut cluster = home.up();
    home.rename("node-1/data", "../away");
    cluster.wait_for("node 1 exited unexpectedly");
    assert!(!cluster.wait_for("").contains("format the new one"));
    home.remove("node-1/data");

    symlink(home.path("../disk"), home.path("node-1/data")).unwrap();
    rejected(home.command("start 1"), "Mount its target");
    home.rename("../away", "../disk");
    home.run("start 1 --wait");
    home.await_records("t", "one\n");
}

#[test]
fn a_standalone_node_without_its_identity_is_formatted_again() {
    let home = Home::with_record(COMBINED, 1);
    let cluster: serde_json::Value =
        serde_json::from_slice(&std::fs::read(home.path("cluster.json")).unwrap()).unwrap();
    home.rename("cluster.json", "../away");
    home.remove("node-1/data/meta.properties");
    rejected(home.node_command(1), "is not formatted");

    let id = cluster["cluster_id"].as_str().unwrap();
    let mut format = home.command(&format!("format --ignore-formatted --cluster-id {id} --config"));
    stdout(format.arg(home.path("node-1/server.properties")).output().unwrap());
    let _node = Process::started(home.node_command(1), " is up");
    home.await_records(&format!("t --bootstrap {}", cluster["bootstrap"].as_str().unwrap()), "one\n");
}

#[test]
fn the_damaged_files_of_the_only_controller_are_moved_away() {
    let home = Home::with_record(SEPARATE, 1);
    write(&home.path("node-101/data/bootstrap.checkpoint"), [7; 80]);
    rejected(home.up_command(), "bootstrap.checkpoint is damaged");
    home.remove("node-101/data/bootstrap.checkpoint");

    write(&home.path("node-101/data/__cluster_metadata-0/quorum-state"), "{");
    rejected(home.up_command(), "quorum-state is damaged");
    home.remove("node-101/data/__cluster_metadata-0");
    shell(&home.rejects("Or copy the intact metadata log of node 1:"));

    let _cluster = home.up();
    home.await_records("t", "one\n");
}

#[test]
fn records_without_any_metadata_are_exported() {
    let home = Home::with_record(COMBINED, 1);
    home.remove("node-1/data/__cluster_metadata-0");
    home.remove("node-1/data/__cluster_metadata-observer-0");
    home.rejects("Or start with empty data directories.");

    home.rename("node-1/data", "../away");
    drop(home.up());
    assert!(stdout(export(&home.path("../away/t-0"))).contains(r#""value":"one""#));
}
