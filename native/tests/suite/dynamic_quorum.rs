//! A dynamic quorum of real processes (KIP-853): formatting, adding and removing controllers.

use std::{
    fs,
    path::Path,
    process::{Child, Stdio},
};

use crate::lab::{free_ports, lab, run, stderr, until};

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
