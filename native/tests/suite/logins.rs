//! Three nodes that log in to each other with SASL, in sessions so short that every connection must re-authenticate.

mod oauth;
mod provider;

use std::{
    fs::{self, File},
    io::Write,
    path::Path,
    process::{Child, Output, Stdio},
    time::{Duration, Instant},
};

use lab_protocol::security::Mechanism;

use crate::lab::{self, free_ports, lab, stderr, until};

const SESSION: Duration = Duration::from_secs(2);
const PLAIN_HANDLER: &str = "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler";

struct Node(Child);

impl Node {
    /// Starts a combined node. Controllers use PLAIN, brokers use SCRAM-SHA-256, and clients may use either.
    fn start(dir: &Path, base: u16, id: u16) -> Self {
        let (plain, scram) = (Mechanism::Plain.login_module(), Mechanism::ScramSha256.login_module());
        let voters = [0, 1, 2].map(|id| format!("{id}@127.0.0.1:{}", base + 100 + id)).join(",");
        let (file, data) = (dir.join(format!("{id}.properties")), dir.join(id.to_string()));
        let (port, controller_port, data) = (base + id, base + 100 + id, data.display());
        let settings = format!(
            "process.roles=broker,controller\nnode.id={id}\ncontroller.quorum.voters={voters}\nlog.dirs={data}
            listeners=BROKER://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}
            listener.security.protocol.map=BROKER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
            controller.listener.names=CONTROLLER\ninter.broker.listener.name=BROKER
            sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256\nconnections.max.reauth.ms={}
            sasl.mechanism.controller.protocol=PLAIN\nsasl.mechanism.inter.broker.protocol=SCRAM-SHA-256
            listener.name.controller.plain.sasl.jaas.config={plain} required username=n password=hunter1 user_n=hunter1;
            listener.name.broker.scram-sha-256.sasl.jaas.config={scram} required username=broker password=hunter2;
            listener.name.broker.plain.sasl.jaas.config={plain} required user_alice=hunter3;
            listener.name.broker.plain.sasl.server.callback.handler.class={PLAIN_HANDLER}
            default.replication.factor=3\nmin.insync.replicas=3\n",
            SESSION.as_millis()
        );
        fs::write(&file, settings).unwrap();
        let (file, user) = (file.to_str().unwrap(), "SCRAM-SHA-256=[name=broker,password=hunter2]");
        let format =
            lab(&["format", "-c", file, "-t", "AkFGS0EtTEFCLURFTU8tMQ", "--add-scram", user]).output().unwrap();
        assert!(format.status.success(), "{}", stderr(&format));
        let log = File::options().create(true).append(true).open(dir.join("log")).unwrap();
        Self(lab(&["node", "--config", file]).stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Produces one record as `alice`.
fn produce(dir: &Path, port: u16, password: &str) -> Output {
    let (file, bootstrap) = (dir.join("client.properties"), format!("127.0.0.1:{port}"));
    let settings = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password=";
    fs::write(&file, format!("{settings}{password}")).unwrap();
    let mut command =
        lab(&["produce", "orders", "--bootstrap", &bootstrap, "--command-config", file.to_str().unwrap()]);
    let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The command exits early if it cannot log in.
    let _ = child.stdin.take().unwrap().write_all(b"record\n");
    child.wait_with_output().unwrap()
}

#[test]
fn nodes_replicate_across_re_authentications_and_log_no_password() {
    let (dir, port) = (tempfile::tempdir().unwrap(), free_ports());
    let _nodes = [0, 1, 2].map(|id| Node::start(dir.path(), port, id));
    let log = || fs::read_to_string(dir.path().join("log")).unwrap();
    let replicate = || until("three replicas", || produce(dir.path(), port, "hunter3").status.success().then_some(()));
    replicate();
    let since = Instant::now();
    until("two sessions to end", || (since.elapsed() > 2 * SESSION).then_some(()));
    replicate();

    let rejected = produce(dir.path(), port, "hunter4");
    assert!(stderr(&rejected).contains("SASL_AUTHENTICATION_FAILED"), "{}", stderr(&rejected));
    until("the cause", || log().contains("PLAIN: wrong password for user alice").then_some(()));
    assert!(!log().contains("hunter") && !log().contains("has no effect"), "{}", log());
}
