//! The node under test: `kafka-lab up --secure`, with a listener for each security protocol and every SASL mechanism.

use std::{fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use xtask::{
    cluster::{Cluster, LabCluster, free_range},
    install::Program,
};

use super::{Case, token};

/// The listeners, on consecutive ports. Sessions on `REAUTH` expire after `SESSION_MS`.
const LISTENERS: [(&str, &str); 5] = [
    ("SASL_SSL", "SASL_SSL"),
    ("SASL_PLAINTEXT", "SASL_PLAINTEXT"),
    ("SSL", "SSL"),
    ("PLAINTEXT", "PLAINTEXT"),
    ("REAUTH", "SASL_SSL"),
];
pub(super) const SESSION_MS: u64 = 3000;
/// The user of every SASL login. It is not a super user, so its access depends on ACLs.
const USER: &str = "app";
const PLAIN_PASSWORD: &str = "plain-secret";
const MODULES: &str = "org.apache.kafka.common.security";

pub(super) struct Node {
    cluster: LabCluster,
    port: u16,
    /// Holds the JWKS, the token and the clients' settings.
    files: tempfile::TempDir,
    token: String,
}

impl Node {
    pub(super) fn start(binary: &Path) -> Result<Self> {
        let (files, port) = (tempfile::tempdir()?, free_range()?);
        let (jwks, token) = token::issue(files.path(), USER)?;
        fs::write(files.path().join("jwks.json"), jwks)?;
        fs::write(files.path().join("token"), &token)?;
        let config = server_config(port, &files.path().join("jwks.json"));
        let config: Vec<_> = config.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let cluster = LabCluster::up_at(binary, 1, port, &["--secure"], &config)?;
        let mut acls = Command::new(binary);
        acls.args(["tool", "--dir"]).arg(cluster.dir()).args(["kafka-acls", "--add", "--operation", "All"]);
        acls.args(["--topic", "*", "--group", "*", "--allow-principal", "User:ANONYMOUS"]);
        let output = acls.args(["--allow-principal", &format!("User:{USER}")]).output()?;
        ensure!(output.status.success(), "kafka-acls: {}", String::from_utf8_lossy(&output.stderr));
        Ok(Self { cluster, port, files, token })
    }

    pub(super) fn create_topic(&self, topic: &str) -> Result<()> {
        self.cluster.run_command(&["topics", "create", topic, "--partitions", "1", "--replication-factor", "1"])
    }

    pub(super) fn log(&self) -> Result<String> {
        Ok(fs::read_to_string(self.cluster.dir().join("node-1/node.log"))?)
    }

    /// Returns the address of the listener of `case`, and `program` with the settings that it needs there.
    pub(super) fn client(&self, program: &Program, case: &Case) -> Result<(String, Program)> {
        let index = LISTENERS.iter().position(|(name, _)| *name == case.listener).context("unknown listener")?;
        let settings = self.settings(LISTENERS[index].1, case.mechanism)?;
        let (json, properties) = (self.files.path().join("client.json"), self.files.path().join("client.properties"));
        let token_url = format!("file:{}", self.files.path().join("token").display());
        fs::write(&json, settings.to_string())?;
        fs::write(&properties, java_properties(&settings, &token_url))?;
        let variables = [
            format!("PEER_SECURITY={}", json.display()),
            format!("PEER_PROPERTIES={}", properties.display()),
            format!("JDK_JAVA_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={token_url}"),
        ];
        let args = [&variables[..], &[program.path.display().to_string()], &program.args].concat();
        Ok((format!("localhost:{}", self.port + index as u16), Program { path: "env".into(), args }))
    }

    /// Returns a client's settings in the format of `PEER_SECURITY` (see the parent module).
    fn settings(&self, protocol: &str, mechanism: Option<&str>) -> Result<Value> {
        let dir = self.cluster.dir();
        let mut settings = json!({"protocol": protocol});
        if protocol.ends_with("SSL") {
            settings["ca"] = json!(dir.join("credentials/ca.pem"));
        }
        if protocol == "SSL" {
            // The node's own certificate, whose principal is a super user.
            settings["keystore"] = json!(dir.join("node-1/keystore.pem"));
        }
        let Some(mechanism) = mechanism else { return Ok(settings) };
        settings["mechanism"] = json!(mechanism);
        if mechanism == "OAUTHBEARER" {
            settings["token"] = json!(self.token);
            return Ok(settings);
        }
        let passwords = fs::read_to_string(dir.join("credentials/passwords.properties"))?;
        let scram = passwords.lines().find_map(|line| line.strip_prefix(USER)?.strip_prefix('='));
        settings["username"] = json!(USER);
        settings["password"] =
            json!(if mechanism == "PLAIN" { PLAIN_PASSWORD } else { scram.context("no password")? });
        Ok(settings)
    }
}

fn server_config(port: u16, jwks: &Path) -> Vec<(String, String)> {
    let addresses: Vec<_> =
        (port..).zip(LISTENERS).map(|(port, (name, _))| format!("{name}://127.0.0.1:{port}")).collect();
    let protocols = LISTENERS.map(|(name, protocol)| format!("{name}:{protocol}")).join(",");
    let config = [
        ("listeners", format!("{},CONTROLLER://127.0.0.1:{}", addresses.join(","), port + 100)),
        ("advertised.listeners", addresses.join(",")),
        ("listener.security.protocol.map", format!("{protocols},CONTROLLER:SSL")),
        ("listener.name.ssl.ssl.client.auth", "required".into()),
        ("sasl.enabled.mechanisms", super::MECHANISMS.join(",")),
        ("sasl.oauthbearer.jwks.endpoint.url", format!("file:{}", jwks.display())),
        ("sasl.oauthbearer.expected.issuer", token::ISSUER.into()),
        ("sasl.oauthbearer.expected.audience", token::AUDIENCE.into()),
        ("listener.name.reauth.sasl.enabled.mechanisms", "SCRAM-SHA-256".into()),
        ("listener.name.reauth.scram-sha-256.connections.max.reauth.ms", SESSION_MS.to_string()),
    ];
    let mut config = Vec::from(config.map(|(key, value)| (key.to_owned(), value)));
    for listener in ["sasl_ssl", "sasl_plaintext"] {
        let mut set = |key: &str, value| config.push((format!("listener.name.{listener}.{key}"), value));
        let plain = format!("{MODULES}.plain.PlainLoginModule required user_{USER}=\"{PLAIN_PASSWORD}\";");
        set("plain.sasl.jaas.config", plain);
        set("oauthbearer.sasl.jaas.config", format!("{MODULES}.oauthbearer.OAuthBearerLoginModule required;"));
        let validator = format!("{MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler");
        set("oauthbearer.sasl.server.callback.handler.class", validator);
    }
    config
}

/// Translates a client's `settings` into the properties of Kafka's Java client.
fn java_properties(settings: &Value, token_url: &str) -> String {
    let get = |name: &str| settings[name].as_str();
    let mut lines = vec![format!("security.protocol={}", get("protocol").unwrap_or_default())];
    lines.extend(get("ca").map(|path| format!("ssl.truststore.type=PEM\nssl.truststore.location={path}")));
    lines.extend(get("keystore").map(|path| format!("ssl.keystore.type=PEM\nssl.keystore.location={path}")));
    lines.extend(get("mechanism").map(|mechanism| format!("sasl.mechanism={mechanism}")));
    if let Some(password) = get("password") {
        let module =
            if get("mechanism") == Some("PLAIN") { "plain.PlainLoginModule" } else { "scram.ScramLoginModule" };
        lines
            .push(format!("sasl.jaas.config={MODULES}.{module} required username=\"{USER}\" password=\"{password}\";"));
    } else if get("token").is_some() {
        lines.push(format!("sasl.jaas.config={MODULES}.oauthbearer.OAuthBearerLoginModule required;"));
        lines.push(format!("sasl.login.callback.handler.class={MODULES}.oauthbearer.OAuthBearerLoginCallbackHandler"));
        lines.push(format!("sasl.oauthbearer.token.endpoint.url={token_url}"));
    }
    lines.join("\n")
}
