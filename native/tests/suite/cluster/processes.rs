//! Tests of the support code on which every check for orphans relies.

use std::process::{Command, Stdio};

use crate::{
    lab::{Cluster, alive, processes::Source, signal, until},
    skip,
};

#[test]
fn a_process_is_alive_until_it_exits() {
    assert_observes_a_process(Source::of_this_system());
}

#[test]
fn ps_can_replace_proc() {
    if Command::new("ps").output().is_err() {
        return skip::unavailable("ps");
    }
    assert_observes_a_process(Source::Ps);
}

#[test]
fn dropping_a_cluster_ends_its_processes() {
    let cluster = Cluster::up(&["--brokers", "1", "--combined"]);
    let pids = [cluster.supervisor_pid(), cluster.pids()[0]];
    assert_eq!(pids.map(alive), [true; 2]);

    drop(cluster);
    assert_eq!(pids.map(alive), [false; 2]);
}

fn assert_observes_a_process(source: Source) {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    let mut child = Command::new("cat").args([path, "-"]).stdin(Stdio::piped()).spawn().unwrap();
    until("the command line", || (source.with_argument(path) == [child.id()]).then_some(()));
    assert!(source.is_alive(child.id()));

    signal(child.id(), "KILL");
    until("a zombie", || (!source.is_alive(child.id())).then_some(()));

    child.wait().unwrap();
    assert!(!source.is_alive(child.id()) && source.with_argument(path).is_empty());
}
