//! A dynamic quorum of real processes (KIP-853): formatting, adding and removing controllers.

use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use crate::lab::{Cluster, free_ports, lab, run, signal, stderr, stdout, until};

const CLUSTER_ID: &str = "AkFGS0EtTEFCLURFTU8tMQ";

/// A node's process, which is killed when this value is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn start(file: &str) -> Running {
    Running(lab(&["node", "--config", file]).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
}

/// Writes the settings of node `id`, which listens on `port + id`. Node 0 is a broker, and 1 and 2 are controllers.
fn settings(dir: &Path, port: u16, id: u16) -> String {
    let (role, listener) = if id == 0 { ("broker", "PLAINTEXT") } else { ("controller", "CONTROLLER") };
    let text = format!(
        "process.roles={role}\nnode.id={id}\nlisteners={listener}://127.0.0.1:{}\ncontroller.listener.names=CONTROLLER\n\
         controller.quorum.bootstrap.servers=127.0.0.1:{},127.0.0.1:{}\nlog.dirs={}\n",
        port + id,
        port + 1,
        port + 2,
        dir.join(id.to_string()).display()
    );
    let file = dir.join(format!("{id}.properties"));
    fs::write(&file, text).unwrap();
    file.display().to_string()
}

/// Runs `kafka-lab`, and returns its stdout if it succeeds, or else its stderr.
fn outcome(args: &[&str]) -> Result<String, String> {
    let output = run(args);
    if output.status.success() { Ok(String::from_utf8_lossy(&output.stdout).into()) } else { Err(stderr(&output)) }
}

fn format(file: &str, options: &[&str]) -> Result<String, String> {
    outcome(&[&["format", "-c", file, "-t", CLUSTER_ID], options].concat())
}

fn directory_id(dir: &Path, id: u16) -> String {
    let meta = fs::read_to_string(dir.join(format!("{id}/meta.properties"))).unwrap();
    meta.lines().find_map(|line| line.strip_prefix("directory.id=")).unwrap().into()
}

#[test]
fn the_only_controller_is_replaced_while_the_cluster_runs() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let [broker, old, new] = [0, 1, 2].map(|id| settings(dir.path(), port, id));
    for (file, option) in [(&broker, "-N"), (&old, "--standalone"), (&new, "--no-initial-controllers")] {
        format(file, &[option]).unwrap();
    }
    let (_broker, old_node, new_node) = (start(&broker), start(&old), start(&new));
    let server = format!("127.0.0.1:{port}");
    let tool = |name: &str, args: &[&str]| outcome(&[&["tool", name, "--bootstrap-server", &server], args].concat());
    let quorum = |args: &[&str]| tool("kafka-metadata-quorum", args);
    let remove = |id: u16| {
        let directory = format!("--controller-directory-id={}", directory_id(dir.path(), id));
        quorum(&["remove-controller", "-i", &id.to_string(), &directory])
    };
    let voters = || {
        let status = quorum(&["describe", "--status"]).ok()?;
        let line = status.lines().find(|line| line.starts_with("CurrentVoters"))?;
        Some([1, 2].map(|id| line.contains(&directory_id(dir.path(), id))))
    };
    assert_eq!(until("a quorum", voters), [true, false]);
    assert!(remove(1).unwrap_err().contains("VoterNotFoundException"));

    // A change that times out on a slow machine may still take effect, so the voters decide.
    let add = || quorum(&["--command-config", &new, "add-controller"]);
    until("a second voter", || add().map_or_else(|_| voters(), |_| voters()).filter(|it| *it == [true, true]));
    until("a duplicate", || add().err().filter(|why| why.contains("DuplicateVoterException")));
    until("the leader's removal", || {
        remove(1).map_or_else(|_| voters(), |_| voters()).filter(|it| *it == [false, true])
    });

    drop((old_node, new_node));
    let _restarted = start(&new);
    until("a new topic", || tool("kafka-topics", &["--create", "--if-not-exists", "--topic", "t"]).ok());
    // The removed controller stays registered until it is unregistered.
    let unregister = || tool("kafka-cluster", &["unregister-controller", "--id", "1"]);
    assert_eq!(unregister().unwrap().trim(), "Controller 1 is no longer registered.");
    assert!(unregister().unwrap_err().contains("not currently registered"));
    assert_eq!(until("a quorum", voters), [false, true]);
}

#[test]
fn a_controller_joins_by_itself_and_a_broker_finds_it_over_tls() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let [broker, old, new] = [0, 1, 2].map(|id| settings(dir.path(), port, id));
    let stores = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tls");
    for (file, option) in [(&broker, "-N"), (&old, "--standalone"), (&new, "-N")] {
        // The broker's settings do not name the new controller.
        let added = format!(
            "controller.quorum.bootstrap.servers=127.0.0.1:{}\ncontroller.quorum.auto.join.enable={}\n\
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL\nssl.endpoint.identification.algorithm=\n\
             ssl.keystore.location={stores}/rsa.p12\nssl.keystore.password=store-secret\n\
             ssl.truststore.location={stores}/trust.jks\nssl.truststore.password=trust-secret\n",
            port + 1,
            *file == new
        );
        fs::write(file, fs::read_to_string(file).unwrap() + &added).unwrap();
        format(file, &[option]).unwrap();
    }
    let _nodes = [&broker, &old, &new].map(|file| start(file));
    let server = format!("127.0.0.1:{port}");
    let quorum =
        |args: &[&str]| outcome(&[&["tool", "kafka-metadata-quorum", "--bootstrap-server", &server], args].concat());
    let directory = format!("--controller-directory-id={}", directory_id(dir.path(), 1));
    until("controller 2 to take over", || {
        // This fails for as long as controller 1 is the only voter.
        let _ = quorum(&["remove-controller", "-i", "1", &directory]);
        let status = quorum(&["describe", "--status"]).ok()?;
        status.lines().any(|line| line.starts_with("LeaderId") && line.ends_with(" 2")).then_some(())
    });
}

#[test]
fn a_controller_is_formatted_with_valid_initial_voters() {
    let dir = tempfile::tempdir().unwrap();
    let file = settings(dir.path(), free_ports(), 1);
    let voter = format!("1@127.0.0.1:1:{CLUSTER_ID}");
    for (options, cause) in [
        (&[][..], "you must specify one of"),
        (&["-s", "-N"], "cannot be used with"),
        (&["-I", "1@127.0.0.1:1"], "expected ID@HOST:PORT:DIRECTORY_ID"),
        (&["-I", &format!("{voter},{voter}")], "appears twice"),
        (&["-s", "--feature", "kraft.version=0"], "Cannot set kraft.version to 0"),
    ] {
        let why = format(&file, options).unwrap_err();
        assert!(why.contains(cause) && !dir.path().join("1").exists(), "{options:?}: {why}");
    }
    assert!(outcome(&["format", "-c", &file, "-N"]).unwrap_err().contains("needs the --cluster-id"));
    format(&file, &["-I", &voter, "--feature", "kraft.version=1"]).unwrap();
    assert_eq!(directory_id(dir.path(), 1), CLUSTER_ID);
}

/// Gives node `id` of `up` a new data directory, and returns what `start` printed.
fn recreate(cluster: &Cluster, id: &str) -> String {
    cluster.control(&["kill", id]);
    fs::remove_dir_all(cluster.dir.path().join(format!("node-{id}/data"))).unwrap();
    let output = cluster.try_control(&["start", id]);
    assert!(output.status.success(), "{output:?}");
    stderr(&output)
}

/// No controller may have been recreated: the leader upgrades with the directory ID that each voter reported last, and a
/// recreated one reports its new ID only after its first fetch.
fn make_dynamic(cluster: &Cluster) {
    let dir = cluster.dir.path().to_str().unwrap();
    let upgrade = ["tool", "--dir", dir, "kafka-features", "upgrade", "--feature", "kraft.version=1"];
    until("every voter to report its directory", || outcome(&upgrade).ok());
    wait_for_voters(cluster);
}

/// Waits until the quorum has three voters, all of which have the whole log.
fn wait_for_voters(cluster: &Cluster) {
    until("three voters", || {
        let quorum = cluster.try_control(&["quorum", "describe", "--json"]);
        let quorum: serde_json::Value = serde_json::from_slice(&quorum.stdout).ok()?;
        let voters = quorum["replicas"].as_array()?.iter().filter(|it| it["kind"] == "voter" && it["lag"] == 0);
        (voters.count() == 3).then_some(())
    });
}

/// Returns the shell commands in a `message` about a controller that is not a voter.
fn commands_in(message: &str) -> Vec<&str> {
    message.lines().filter(|line| line.starts_with("    ")).collect()
}

/// Runs the printed `command` until `status` prints only the `remaining` ones. A change that times out on a slow machine
/// may still take effect, so the exit code does not decide.
fn apply(cluster: &Cluster, command: &str, remaining: &[&str]) {
    let binary = fs::canonicalize(lab(&[]).get_program()).unwrap();
    let script = format!("kafka-lab() {{ \"$LAB\" \"$@\"; }}\n{command}");
    until(command, || {
        let output = Command::new("bash").args(["-c", &script]).env("LAB", &binary).output().unwrap();
        eprint!("{}", stderr(&output));
        (commands_in(&cluster.control(&["status"])) == remaining).then_some(())
    });
}

#[test]
fn a_static_quorum_accepts_a_recreated_controller() {
    let cluster = Cluster::up(&["--brokers", "1"]);
    assert_eq!(recreate(&cluster, "101"), "");
    assert_eq!(cluster.status().get("non_voters"), None);
}

#[test]
fn a_recreated_controller_is_reported_until_the_printed_commands_make_it_a_voter() {
    let cluster = Cluster::up(&["--brokers", "1", "--secure"]);
    make_dynamic(&cluster);
    assert_eq!(cluster.status().get("non_voters"), None);

    let warning = recreate(&cluster, "101");
    assert!(warning.contains("controller 101 is not a voter"), "{warning}");
    assert_eq!(commands_in(&cluster.control(&["status"])), commands_in(&warning));
    assert_eq!(cluster.status()["non_voters"][0]["id"], 101);

    let [remove, add] = commands_in(&warning)[..] else { panic!("{warning}") };
    wait_for_leader(&cluster);
    apply(&cluster, remove, &[add]);
    apply(&cluster, add, &[]);
    assert!(!cluster.control(&["status"]).contains("not a voter"));

    // The addition commits without 101, which rejects pre-votes until it has fetched that record.
    wait_for_voters(&cluster);
    cluster.control(&["stop", "102"]);
    wait_for_leader(&cluster);
}

/// Waits until the quorum commits a change.
fn wait_for_leader(cluster: &Cluster) {
    let change = ["configs", "set", "--brokers", &format!("log.retention.ms={}", fastrand::u32(1_000_000..))];
    until("a quorum leader", || cluster.try_control(&change).status.success().then_some(()));
}

#[test]
fn a_quorum_that_has_lost_most_voters_recovers_with_the_printed_directory_id() {
    let cluster = Cluster::up(&["--brokers", "1"]);
    make_dynamic(&cluster);
    recreate(&cluster, "101");
    until("the observer to catch up", || {
        let quorum = cluster.try_control(&["quorum", "describe"]);
        let is_current =
            |line: &str| matches!(Vec::from_iter(line.split_whitespace())[..], ["101", "observer", _, "0", _]);
        stdout(&quorum).lines().any(is_current).then_some(())
    });

    let warning = recreate(&cluster, "102");
    let (_, rest) = warning.split_once(" set directory.id=").expect(&warning);
    let old_id = rest.split(' ').next().unwrap();
    cluster.control(&["kill", "102"]);
    let path = cluster.dir.path().join("node-102/data/meta.properties");
    let meta = fs::read_to_string(&path).unwrap();
    let new_id = meta.lines().find_map(|line| line.strip_prefix("directory.id=")).unwrap();
    fs::write(&path, meta.replace(new_id, old_id)).unwrap();

    assert_eq!(stderr(&cluster.try_control(&["start", "102"])), "");
    wait_for_leader(&cluster);
    assert_eq!(commands_in(&cluster.control(&["status"])).len(), 2, "the usual remedy now applies to 101");
}

#[test]
fn up_reports_a_controller_that_it_has_recreated() {
    let snapshots = "metadata.log.max.record.bytes.between.snapshots=10000";
    let mut cluster = Cluster::up(&["--brokers", "1", "--config", snapshots]);
    make_dynamic(&cluster);
    // The record with the voters is then only read from a snapshot.
    cluster.control(&["topics", "create", "wide", "--partitions", "150"]);
    for id in [101, 102] {
        let log = cluster.dir.path().join(format!("node-{id}/data/__cluster_metadata-0"));
        let is_snapshot = |file: &fs::DirEntry| file.path().extension().is_some_and(|it| it == "checkpoint");
        until("a snapshot", || fs::read_dir(&log).unwrap().flatten().find(is_snapshot));
    }
    signal(cluster.supervisor_pid(), "TERM");
    cluster.wait();
    fs::remove_dir_all(cluster.dir.path().join("node-103")).unwrap();

    let mut up = lab(&["up", "--no-page", "--dir", cluster.dir.path().to_str().unwrap()]);
    let mut up = up.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    BufReader::new(up.stdout.as_mut().unwrap()).lines().map_while(Result::ok).find(|line| line.starts_with("ready "));
    signal(up.id(), "TERM");
    let log = stderr(&up.wait_with_output().unwrap());
    assert!(log.contains("controller 103 is not a voter") && commands_in(&log).len() == 2, "{log}");
}
