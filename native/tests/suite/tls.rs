//! TLS listeners, and the commands that connect to them: stores, mutual TLS, reloading and error messages.
//!
//! `tls/generate.sh` made the stores in `tls/`. The other certificates are generated here.

mod tutorials;

use std::{
    fs::{self, File},
    io::{Read, Write},
    net::TcpStream,
    process::{Child, Command, Output, Stdio},
};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, IsCa, KeyPair};
use tempfile::TempDir;

use crate::lab::{self, free_ports, lab, stderr, until};

const STORES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tls");
/// The subject of `ec.jks`, as Java's `X500Principal.getName` prints it.
const JAVA_NAME: &str = r"CN=localhost,OU=Ops+UID=7,O=Shop\, Inc.,1.2.840.113549.1.9.1=#16056140622e63,C=DE";
const PEM: &str = "ssl.keystore.type=PEM\nssl.truststore.type=PEM\nssl.truststore.location=ca.pem\n";

struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    fn new(name: &str) -> Self {
        let mut params = params(name, &[]);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self(CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap())
    }

    /// Returns a new key and its certificate for `localhost`, which expires at the start of `year`.
    fn issue(&self, name: &str, year: i32) -> String {
        let (key, mut params) = (KeyPair::generate().unwrap(), params(name, &["localhost"]));
        params.not_after = rcgen::date_time_ymd(year, 1, 1);
        key.serialize_pem() + &params.signed_by(&key, &self.0).unwrap().pem()
    }
}

fn params(name: &str, hosts: &[&str]) -> CertificateParams {
    let mut params = CertificateParams::new(hosts.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "Shop");
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

/// A combined node, whose directory is the working directory of every command. It has the fixtures, `ca.pem` and
/// `node.pem`.
struct Node {
    dir: TempDir,
    port: u16,
    authority: Authority,
    process: Option<Child>,
}

impl Node {
    /// Configures the `listeners`, each written as `NAME:PROTOCOL`, on consecutive ports. The first is the inter-broker
    /// listener.
    fn new(listeners: &[&str], controller_protocol: &str, settings: &str) -> Self {
        let node =
            Self { dir: TempDir::new().unwrap(), port: free_ports(), authority: Authority::new("CA"), process: None };
        for file in fs::read_dir(STORES).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), node.dir.path().join(file.file_name())).unwrap();
        }
        node.write("ca.pem", &node.authority.0.pem());
        node.write("node.pem", &node.authority.issue("node", 2200));
        let names = || listeners.iter().map(|listener| listener.split_once(':').unwrap().0);
        let at =
            |host| names().zip(node.port..).map(|(name, port)| format!("{name}://{host}:{port},")).collect::<String>();
        let (bound, advertised, controller) = (at("127.0.0.1"), at("localhost"), node.port + 100);
        let text = format!(
            "process.roles=broker,controller\nnode.id=1\nlog.dirs=data\ncontroller.listener.names=CONTROLLER\n\
             controller.quorum.voters=1@localhost:{controller}\nlisteners={bound}CONTROLLER://127.0.0.1:{controller}\n\
             advertised.listeners={advertised}CONTROLLER://localhost:{controller}\ninter.broker.listener.name={}\n\
             listener.security.protocol.map={},CONTROLLER:{controller_protocol}\n{settings}",
            names().next().unwrap(),
            listeners.join(","),
        );
        node.write("server.properties", &text);
        node
    }

    fn start(self) -> Self {
        self.start_with("")
    }

    /// Starts or restarts the node with additional `flags`.
    fn start_with(mut self, flags: &str) -> Self {
        self.stop();
        let log = File::create(self.dir.path().join("node.log")).unwrap();
        self.process =
            Some(self.command(&format!("node --format -c server.properties{flags}")).stderr(log).spawn().unwrap());
        self.logs("the broker accepts connections");
        self
    }

    fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            lab::signal(process.id(), "TERM");
            let _ = process.wait();
        }
    }

    /// Replaces a file atomically, as a tool that renews certificates does.
    fn write(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join("new"), text).unwrap();
        fs::rename(self.dir.path().join("new"), self.dir.path().join(name)).unwrap();
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.path().join("node.log")).unwrap()
    }

    fn logs(&self, text: &str) {
        until(text, || {
            let log = self.log();
            assert!(!log.contains("kafka-lab: "), "the node stopped: {log}");
            log.contains(text).then_some(())
        });
    }

    fn command(&self, line: &str) -> Command {
        let mut command = lab(&line.split(' ').collect::<Vec<_>>());
        command.current_dir(self.dir.path());
        command
    }

    /// Runs a client command against the listener at `index`, with the properties `settings`.
    fn client(&self, index: u16, settings: &str, line: &str, input: &str) -> Output {
        self.write("client.properties", settings);
        let host = if settings.contains("# by address") { "127.0.0.1" } else { "localhost" };
        let line = format!("{line} --bootstrap-server {host}:{} --command-config client.properties", self.port + index);
        let mut child = self.command(&line);
        let mut child = child.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // A command that fails does not read its input.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        child.wait_with_output().unwrap()
    }

    fn succeeds(&self, index: u16, settings: &str, line: &str, input: &str) -> String {
        let output = self.client(index, settings, line, input);
        assert!(output.status.success(), "{line} with {settings}: {}\n{}", stderr(&output), self.log());
        String::from_utf8(output.stdout).unwrap()
    }

    fn fails(&self, index: u16, settings: &str, line: &str, cause: &str) {
        assert_fails(&self.client(index, settings, line, "record\n"), cause);
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop();
    }
}

fn assert_fails(output: &Output, cause: &str) {
    let text = stderr(output);
    assert!(!output.status.success() && text.contains(cause), "expected `{cause}`: {text}");
    assert!(!text.contains("-secret"), "a secret was printed: {text}");
}

/// Returns the properties of an SSL client that trusts `ca.pem` and presents the key store `file`.
fn presenting(file: &str) -> String {
    format!("security.protocol=SSL\n{PEM}ssl.keystore.location={file}\n")
}

#[test]
fn stores_of_keytool_and_openssl_identify_servers_and_clients() {
    let jks = "ssl.keystore.location=ec.jks\nssl.keystore.password=store-secret\nssl.key.password=key-secret\n";
    let pkcs12 = |file| format!("ssl.keystore.location={file}\nssl.keystore.password=store-secret\n");
    let pem = |file| format!("ssl.keystore.type=PEM\nssl.keystore.location={file}\nssl.key.password=key-secret\n");
    let one_line = fs::read_to_string(format!("{STORES}/aes.pem")).unwrap().replace('\n', " ");
    let inline = format!("{}ssl.keystore.key={one_line}\nssl.keystore.certificate.chain={one_line}\n", pem(""));
    let of = |name: &str, settings: &str| settings.replace("ssl.key", &format!("listener.name.{name}.ssl.key"));
    let settings = format!(
        "{}{}{}ssl.client.auth=required\nssl.truststore.location=trust.jks\nssl.truststore.password=trust-secret\n\
         listener.name.b.ssl.enabled.protocols=TLSv1.2\n\
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
         super.users=User:ANONYMOUS;User:CN=rsa;User:CN=openssl;User:{}",
        of("a", jks),
        of("b", &pkcs12("rsa.p12")),
        of("c", &inline),
        JAVA_NAME.replace('\\', r"\\"),
    );
    let node = Node::new(&["A:SSL", "B:SSL", "C:SSL"], "PLAINTEXT", &settings).start();
    let trust = ["trust.jks", "trust.p12\nssl.truststore.password=trust-secret"];
    let identities = [jks.into(), pkcs12("rsa.p12"), pkcs12("legacy.p12"), pem("des3.pem"), pem("pbe.pem"), inline];
    for (n, identity) in identities.iter().enumerate() {
        let settings = format!("security.protocol=SSL\nssl.truststore.location={}\n{identity}", trust[n % 2]);
        node.succeeds(n as u16 % 3, &settings, &format!("topics create t{n} --replication-factor 1"), "");
    }
    let ssl = "security.protocol=SSL\nssl.truststore.location=trust.jks\n";
    let described = node.succeeds(0, &format!("{ssl}{jks}"), "tool kafka-configs --describe --all --broker 1", "");
    assert!(described.contains("ssl.truststore.password") && !(described + &node.log()).contains("-secret"));
    for (settings, cause) in [
        (jks.replace("store-secret", "bad-secret"), "ec.jks: the store's password is wrong"),
        (jks.replace("key-secret", "bad-secret"), "ssl.key.password is wrong"),
        (pkcs12("rsa.p12").replace("store-secret", "bad-secret"), "rsa.p12: the store's password is wrong"),
        (pem("aes.pem").replace("key-secret", "bad-secret"), "ssl.key.password is wrong"),
        (pkcs12("aes.pem"), "set ssl.keystore.type=PEM"),
        (pkcs12("generate.sh"), "not a readable PKCS12 or JKS file"),
        (pem("ca.pem"), "must contain one PEM private key"),
        (pem("missing.pem"), "ssl.keystore.location=missing.pem: No such file"),
        (format!("{jks}ssl.enabled.protocols=TLSv1.3"), "no TLS version or cipher suite in common"),
    ] {
        node.fails(1, &format!("{ssl}{settings}"), "topics list", cause);
    }
}

#[test]
fn mutual_tls_maps_principals_and_failures_name_their_cause() {
    let settings = format!(
        "{PEM}ssl.keystore.location=node.pem\nssl.client.auth=required\nlistener.name.maybe.ssl.client.auth=requested\n\
         listener.name.old.ssl.keystore.location=expired.pem\nssl.principal.mapping.rules=RULE:^CN=([A-Za-z]+),O=Shop$/$1/L\n\
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:node;User:admin"
    );
    let node = Node::new(&["TLS:SSL", "MAYBE:SSL", "OLD:SSL", "OPEN:PLAINTEXT"], "SSL", &settings);
    for (file, name, year) in [("admin", "Admin", 2200), ("app", "app", 2200), ("7", "7", 2200), ("expired", "a", 2001)]
    {
        node.write(&format!("{file}.pem"), &node.authority.issue(name, year));
    }
    let other = Authority::new("Other");
    node.write("stranger.pem", &other.issue("Admin", 2200));
    node.write("other.pem", &other.0.pem());
    let (node, admin) = (node.start(), presenting("admin.pem"));

    // Enough data to fill the socket buffers in both directions.
    let records: String = (0..6000).map(|n| format!("{n:0999}\n")).collect();
    node.succeeds(0, &admin, "topics create t --partitions 1 --replication-factor 1", "");
    node.succeeds(0, &admin, "produce t", &records);
    assert!(node.succeeds(1, &admin, "consume t --exit", "") == records);
    node.fails(0, &presenting("app.pem"), "topics delete t", "AUTHORIZATION_FAILED");
    node.fails(1, &presenting(""), "topics delete t", "AUTHORIZATION_FAILED");
    node.logs("User:app");
    let by_address = format!("{admin}# by address\n");
    node.succeeds(0, &format!("{by_address}ssl.endpoint.identification.algorithm="), "topics list", "");

    for (index, settings, reported, logged) in [
        (0, presenting(""), "requires a client certificate", "the client sent no certificate"),
        (0, presenting("expired.pem"), "rejected our certificate as expired", "expired on 2001-01-01"),
        (0, presenting("stranger.pem"), "does not trust the issuer", "has an untrusted issuer"),
        (0, admin.replace("ca.pem", "other.pem"), "has an untrusted issuer", "does not trust the issuer"),
        (0, by_address, "does not match the host name 127.0.0.1", "for another host name"),
        (2, admin.clone(), "expired on 2001-01-01", "rejected our certificate as expired"),
        (0, String::new(), "the listener uses TLS", "the peer sent plaintext"),
    ] {
        // The blocking client, a producer and a tool each report failures in their own way.
        for line in ["topics list", "produce t", "tool kafka-topics --list"] {
            node.fails(index, &settings, line, reported);
        }
        node.logs(logged);
    }
    node.fails(3, &admin, "topics list", "its listener may not use TLS");
    node.logs("the peer speaks TLS");
    node.fails(0, &presenting("7.pem"), "topics list", "closed the connection");
    node.logs("no rule in ssl.principal.mapping.rules matches CN=7,O=Shop");
}

#[test]
fn certificates_are_reloaded_and_a_bad_update_keeps_the_old_one() {
    let settings = format!("{PEM}ssl.keystore.location=node.pem\nlistener.name.out.ssl.keystore.location=out.pem");
    let node = Node::new(&["IN:SSL", "OUT:SSL"], "PLAINTEXT", &settings);
    let next = Authority::new("Next");
    node.write("out.pem", &node.authority.issue("node", 2200));
    node.write("next-ca.pem", &next.0.pem());
    let (node, old) = (node.start(), presenting(""));
    let new = old.replace("ca.pem", "next-ca.pem");

    let (key, certificate) = (KeyPair::generate().unwrap().serialize_pem(), next.0.pem());
    for (text, cause) in [
        (next.issue("node", 2200)[..400].to_owned(), "incomplete or damaged"),
        (key + &certificate, "the private key does not belong to the certificate"),
        (next.issue("node", 2001), "keeps its previous TLS stores: the certificate CN=node,O=Shop expired"),
        (next.issue("other", 2200), "ssl.allow.dn.changes is false"),
    ] {
        node.write("out.pem", &text);
        node.logs(cause);
        node.succeeds(1, &old, "topics list", "");
    }
    node.write("node.pem", &next.issue("node", 2200));
    node.logs("listener IN keeps its previous TLS stores: nodes with the same trust store would reject this node");

    node.write("out.pem", &next.issue("node", 2201));
    node.logs("listener OUT reloaded its TLS stores: the certificate CN=node,O=Shop is valid until 2201-01-01");
    node.succeeds(1, &new, "topics list", "");
    node.fails(1, &old, "topics list", "untrusted issuer");

    node.write("third.pem", &node.authority.issue("node", 2202));
    let alter = "tool kafka-configs --alter --broker 1 --add-config listener.name.out.ssl.keystore.location=third.pem";
    node.write("renamed.pem", &next.issue("other", 2200));
    for (file, cause) in [("missing", "No such file"), ("ca", "private key"), ("renamed", "ssl.allow.dn.changes")] {
        node.fails(0, &old, &alter.replace("third", file), cause);
    }
    node.fails(0, &old, &alter.replace("out.ssl.keystore", "in.ssl.truststore"), "would reject");
    assert!(!node.succeeds(0, &old, "tool kafka-configs --describe --broker 1", "").contains("ssl."));
    node.succeeds(0, &old, alter, "");
    node.logs("valid until 2202-01-01");
    node.succeeds(1, &old, "topics list", "");
}

#[test]
fn scram_users_from_format_log_in_over_tls() {
    let login = |password: &str| {
        format!(
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=ann password=\"{password}\";"
        )
    };
    let settings = format!(
        "{PEM}ssl.keystore.location=node.pem\nssl.client.auth=required\nsasl.enabled.mechanisms=SCRAM-SHA-512\n\
         sasl.server.max.receive.size=2000\nlistener.name.out.scram-sha-512.sasl.server.callback.handler.class=\
         org.apache.kafka.common.security.scram.internals.ScramServerCallbackHandler"
    );
    let node = Node::new(&["IN:SSL", "OUT:SASL_SSL"], "PLAINTEXT", &settings);
    let format =
        |scram: &str| node.command(&format!("format -c server.properties --add-scram {scram}")).output().unwrap();
    assert_fails(&format("SCRAM-SHA-512=[name=ann,password=a,b-secret]"), "each field must be KEY=VALUE");
    assert_fails(&format("SCRAM-SHA-512=[name=ann,password=ann-secret,iterations=1]"), "4096");
    assert!(format("SCRAM-SHA-512=[name=ann,password=\"ann-secret\"]").status.success());
    assert_fails(&node.command("node -c server.properties --record r").output().unwrap(), "would hold secrets");
    assert!(!node.dir.path().join("r").exists());

    let readable = std::os::unix::fs::PermissionsExt::from_mode(0o644);
    fs::set_permissions(node.dir.path().join("node.pem"), readable).unwrap();
    let node = node.start();
    node.logs("the key store node.pem is readable by other users");
    let as_ann =
        |password| format!("security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n{PEM}{}", login(password));
    let record = "x".repeat(5000) + "\n";
    node.succeeds(1, &as_ann("ann-secret"), "topics create t --replication-factor 1", "");
    node.succeeds(1, &as_ann("ann-secret"), "tool kafka-console-producer --topic t", &record);
    assert_eq!(node.succeeds(1, &as_ann("ann-secret"), "consume t --exit", ""), record);
    node.fails(1, &as_ann("bad-secret"), "topics list", "SASL_AUTHENTICATION_FAILED");
    assert!(!node.log().contains("-secret"));
}

#[test]
fn a_plaintext_node_keeps_passwords_out_of_its_recording() {
    let node = Node::new(&["IN:PLAINTEXT"], "PLAINTEXT", "").start_with(" --record tape");
    node.succeeds(
        0,
        "",
        "tool kafka-configs --alter --broker 1 --add-config listener.name.in.ssl.key.password=a-secret",
        "",
    );
    node.logs("the recording tape ends here");
    node.logs("the recording tape-controller ends here");
    for name in ["tape", "tape-controller"] {
        assert!(!String::from_utf8_lossy(&fs::read(node.dir.path().join(name)).unwrap()).contains("a-secret"));
    }
    let node = node.start_with(" --record again");
    node.logs("the recording again is deleted");
    assert!(!node.dir.path().join("again").exists());
}

#[test]
fn a_large_frame_before_the_login_is_rejected_by_its_size() {
    let settings = "sasl.enabled.mechanisms=SCRAM-SHA-256\nlistener.name.out.sasl.server.max.receive.size=2000";
    let node = Node::new(&["IN:PLAINTEXT", "OUT:SASL_PLAINTEXT"], "PLAINTEXT", settings).start();
    let mut socket = until("the listener", || TcpStream::connect(("127.0.0.1", node.port + 1)).ok());
    socket.write_all(&2001_i32.to_be_bytes()).unwrap();
    assert_eq!(socket.read(&mut [0]).unwrap(), 0);
    node.logs("a frame of 2001 bytes exceeds sasl.server.max.receive.size=2000 before authentication");
}
