//! OAUTHBEARER with an identity provider: renewed tokens, rotated keys, and a provider that is down.

use std::{
    fs::{self, File},
    io::Write,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use lab_protocol::security::Mechanism;
use tempfile::{NamedTempFile, TempDir};

use super::{
    Node,
    lab::{free_ports, lab, stderr, until},
    provider::{Provider, SECRET},
};

const CLIENT: &str = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n";
const TOKEN_URL: &str = "sasl.oauthbearer.token.endpoint.url";
const JWKS_URL: &str = "sasl.oauthbearer.jwks.endpoint.url";
const STYLES: [&str; 2] = ["topics list", "tool kafka-topics --list"];

/// A directory for a combined node whose listeners both require OAUTHBEARER.
struct Setup {
    dir: TempDir,
    port: u16,
    provider: Provider,
}

impl Setup {
    fn new(scheme: &str) -> Self {
        let this = Self { dir: TempDir::new().unwrap(), port: free_ports(), provider: Provider::start(scheme) };
        this.write("provider.pem", &this.provider.certificate);
        this
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), text).unwrap();
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.path().join("log")).unwrap()
    }

    /// Returns the settings with which the client `id` gets tokens, except for a prefix of the last key.
    fn credentials(&self, id: &str) -> (String, String) {
        let url = format!("{TOKEN_URL}={}/token\nsasl.login.refresh.window.factor=0.5\n", self.provider.url);
        let jaas = format!(
            "sasl.jaas.config={} required clientId={id} clientSecret={SECRET} extension_pool=a \
             ssl.truststore.type=PEM ssl.truststore.location=provider.pem;\n",
            Mechanism::OAuthBearer.login_module()
        );
        (url, jaas)
    }

    fn login(&self, id: &str) -> String {
        <[String; 2]>::from(self.credentials(id)).concat()
    }

    /// Returns the settings of a client that logs in with the provider's current key, and never renews its token.
    fn saved_token(&self, name: &str) -> String {
        self.write(name, &(self.provider.state().token("app") + "\n"));
        format!("{TOKEN_URL}=file:{}", self.dir.path().join(name).display())
    }

    fn node(&self, settings: &str) -> Command {
        let (port, controller, (url, jaas)) = (self.port, self.port + 1, self.credentials("node"));
        let text = format!(
            "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:{controller}\nlog.dirs=data
            listeners=BROKER://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
            listener.security.protocol.map=BROKER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
            controller.listener.names=CONTROLLER\ninter.broker.listener.name=BROKER\nsasl.enabled.mechanisms=OAUTHBEARER
            sasl.mechanism.controller.protocol=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER
            listener.name.broker.oauthbearer.{jaas}listener.name.controller.oauthbearer.{jaas}{url}
            {JWKS_URL}={}/keys\nsasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms=200
            sasl.login.retry.backoff.max.ms=200\nsasl.oauthbearer.clock.skew.seconds=0
            sasl.oauthbearer.allow.unverified.audience=true\nsasl.oauthbearer.allow.unverified.issuer=true
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users=User:node;User:app\n{settings}",
            self.provider.url
        );
        self.write("server.properties", &text);
        let mut command = lab(&["node", "--format", "-c", "server.properties"]);
        command.current_dir(self.dir.path());
        command
    }

    fn start(&self, settings: &str) -> Node {
        let node =
            Node(self.node(settings).stderr(File::create(self.dir.path().join("log")).unwrap()).spawn().unwrap());
        until("the node to serve", || {
            assert!(!self.log().contains("kafka-lab: "), "{}", self.log());
            self.log().contains("the broker accepts connections").then_some(())
        });
        node
    }

    fn client(&self, line: &str, settings: &str) -> Command {
        // Each client gets its own file, because an earlier one may still be starting.
        let (mut file, path) = NamedTempFile::new_in(&self.dir).unwrap().keep().unwrap();
        write!(file, "{CLIENT}bootstrap.servers=127.0.0.1:{}\n{settings}", self.port).unwrap();
        let mut command = lab(&line.split(' ').collect::<Vec<_>>());
        command.arg("--command-config").arg(path).current_dir(self.dir.path());
        command
    }

    /// Runs a client, and returns its standard output or its error.
    fn run(&self, line: &str, settings: &str) -> Result<String, String> {
        let output = self.client(line, settings).output().unwrap();
        assert!(!stderr(&output).contains("-secret"), "{}", stderr(&output));
        if output.status.success() { Ok(String::from_utf8(output.stdout).unwrap()) } else { Err(stderr(&output)) }
    }
}

#[test]
fn nodes_and_clients_outlive_their_tokens() {
    const LIFETIME: Duration = Duration::from_secs(8);
    let setup = Setup::new("https");
    setup.provider.state().lifetime = LIFETIME;
    let (_node, app) = (setup.start(""), setup.login("app"));
    setup.run("topics create t --replication-factor 1", &app).unwrap();
    let expiring = setup.saved_token("token");
    let mut producers = ["produce t", "tool kafka-console-producer --topic t"]
        .map(|line| setup.client(line, &app).stdin(Stdio::piped()).spawn().unwrap());
    producers.iter().for_each(|producer| writeln!(producer.stdin.as_ref().unwrap(), "early").unwrap());
    until("the first records", || (setup.run("consume t --exit", &app).unwrap().lines().count() == 2).then_some(()));
    let since = Instant::now();
    until("the first tokens to expire", || (since.elapsed() > LIFETIME).then_some(()));

    for producer in &mut producers {
        writeln!(producer.stdin.take().unwrap(), "late").unwrap();
        assert!(producer.wait().unwrap().success());
    }
    assert_eq!(setup.run("consume t --exit", &app).unwrap(), "early\nearly\nlate\nlate\n");
    assert!(setup.run(STYLES[0], &expiring).unwrap_err().contains("invalid_token"));
    // The broker forwards this request, so it must have renewed its own token.
    setup.run("topics create u --replication-factor 1", &app).unwrap();
    assert!(setup.run("topics delete u", &setup.login("other")).unwrap_err().contains("AUTHORIZATION_FAILED"));
    assert!(!setup.log().contains("-secret") && !setup.log().contains("no effect"), "{}", setup.log());
}

#[test]
fn an_unknown_key_refreshes_the_jwks_and_an_outage_keeps_it() {
    let setup = Setup::new("http");
    let (_node, old) = (setup.start(""), setup.saved_token("old"));
    setup.run(STYLES[0], &old).unwrap();
    assert_eq!(setup.provider.state().key_requests, 1);

    setup.provider.state().rotate();
    let new = setup.saved_token("new");
    until("the new key", || setup.run(STYLES[0], &new).ok());
    setup.provider.state().is_down = true;
    for line in STYLES {
        assert!(setup.run(line, &old).unwrap_err().contains("invalid_token"), "{line}");
    }
    until("the warning", || setup.log().contains("HTTP status 503. The previous keys still apply").then_some(()));
    setup.run(STYLES[0], &new).unwrap();
}

#[test]
fn a_withdrawn_key_stops_working_after_a_refresh_or_a_change_of_the_file() {
    for is_file in [false, true] {
        let setup = Setup::new("http");
        let publish = || setup.write("keys.json", &setup.provider.state().jwks().to_string());
        publish();
        let file = format!("listener.name.broker.{JWKS_URL}=file:{}/keys.json", setup.dir.path().display());
        let _node = setup.start(if is_file { &file } else { "sasl.oauthbearer.jwks.endpoint.refresh.ms=100" });
        let old = setup.saved_token("old");
        setup.write("keys.json", "{ half written");
        setup.run(STYLES[0], &old).unwrap();
        setup.provider.state().rotate();
        publish();
        until("the old key to be rejected", || {
            setup.run(STYLES[0], &old).err().filter(|it| it.contains("invalid_token"))
        });
        setup.run(STYLES[0], &setup.login("app")).unwrap();
    }
}

#[test]
fn a_node_does_not_start_without_its_keys_and_token() {
    let setup = Setup::new("https");
    let fails = |command: &mut Command, cause: &str| {
        let output = command.output().unwrap();
        assert!(!output.status.success() && stderr(&output).contains(cause), "expected `{cause}`: {}", stderr(&output));
        assert!(!stderr(&output).contains("-secret") && !stderr(&output).contains("accepts"), "{}", stderr(&output));
    };
    for (settings, cause) in [
        (format!("{JWKS_URL}={}/other?key=b-secret", setup.provider.url), "use the URL in its jwks_uri"),
        (format!("{JWKS_URL}=https://127.0.0.1:{}", setup.port + 2), "Connection refused"),
        (format!("{JWKS_URL}="), "unsigned tokens are not supported"),
        ("sasl.oauthbearer.allow.unverified.issuer=false".into(), "needs sasl.oauthbearer.expected.issuer"),
        ("sasl.oauthbearer.allow.unverified.audience=false".into(), "needs sasl.oauthbearer.expected.audience"),
        (format!("{TOKEN_URL}="), "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url"),
        ("sasl.oauthbearer.client.credentials.client.secret=b-secret".into(), "HTTP status 401: invalid_client"),
        ("sasl.oauthbearer.assertion.file=a".into(), "assertions are not supported"),
    ] {
        fails(&mut setup.node(&settings), cause);
    }
    let allowed = format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={}/keys", setup.provider.url);
    fails(
        setup.node("").env("KAFKA_OPTS", allowed),
        "/token is not in -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls",
    );
    setup.write("provider.pem", &Provider::start("https").certificate);
    fails(&mut setup.node(""), "untrusted issuer");
}

#[test]
fn clients_retry_an_unavailable_provider_but_not_a_rejection() {
    let setup = Setup::new("http");
    let app = setup.login("app") + "sasl.login.retry.backoff.ms=1\n";
    for line in STYLES {
        setup.provider.state().token_requests = 0;
        assert!(setup.run(line, &app.replace(SECRET, "b-secret")).unwrap_err().contains("401: invalid_client"));
        assert!(setup.run(line, &app.replace("clientId", "id")).unwrap_err().contains("or the option clientId"));
        assert_eq!(setup.provider.state().token_requests, 1);
    }
    let _node = setup.start("");
    setup.provider.state().is_down = true;
    let error = setup.run(STYLES[1], &format!("{app}sasl.login.retry.backoff.max.ms=50")).unwrap_err();
    assert!(error.contains("HTTP status 503"), "{error}");
    setup.provider.state().token_requests = 0;
    let mut waiting = setup.client(STYLES[0], &format!("{app}sasl.login.retry.backoff.max.ms=80000")).spawn().unwrap();
    until("a retry", || (setup.provider.state().token_requests > 1).then_some(()));
    setup.provider.state().is_down = false;
    assert!(waiting.wait().unwrap().success());
}
