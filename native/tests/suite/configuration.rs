//! A node is never less secure than its variables, mounted file and config providers ask for.

mod files;
mod image;

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{Read, Write},
    net::TcpStream,
    process::{Child, Command, Output},
};

use tempfile::TempDir;

use crate::{
    lab::{self, DEADLINE, free_ports, lab, stderr, until},
    skip,
};

const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const PACKAGE: &str = "org.apache.kafka.common.config.provider";
const JAAS: &str = "LISTENER_NAME_CLIENT_PLAIN_SASL_JAAS_CONFIG";
const MOUNTED: &str = "mnt/shared/config/server.properties";

/// A combined node whose listener CLIENT requires SASL/PLAIN. Its directory stands for a container's root.
struct Node {
    dir: TempDir,
    port: u16,
    variables: BTreeMap<String, String>,
    process: Option<Child>,
}

impl Node {
    /// Configures the node with variables whose names start with `prefix`. The password of `admin` is `a-secret`.
    fn new(prefix: &str) -> Self {
        let (dir, port) = (TempDir::new().unwrap(), free_ports());
        let (internal, controller) = (port + 1, port + 2);
        let text = format!(
            "NODE_ID=1\nPROCESS_ROLES=broker,controller\nCONTROLLER_QUORUM_VOTERS=1@127.0.0.1:{controller}\n\
             CONTROLLER_LISTENER_NAMES=CONTROLLER\nINTER_BROKER_LISTENER_NAME=INTERNAL\nLOG_DIRS=data\n\
             LISTENERS=CLIENT://127.0.0.1:{port},INTERNAL://127.0.0.1:{internal},CONTROLLER://127.0.0.1:{controller}\n\
             LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT\n\
             SASL_ENABLED_MECHANISMS=PLAIN\n{JAAS}={PLAIN} user_admin=\"a-secret\";"
        );
        let pairs = text.lines().map(|line| line.split_once('=').unwrap());
        let variables = pairs.map(|(name, value)| (format!("{prefix}{name}"), value.to_owned())).collect();
        Self { dir, port, variables, process: None }
    }

    /// Configures the default single node, moved to free loopback ports in case it starts.
    fn open() -> Self {
        let mut node = Self::new("KAFKA_");
        node.variables.retain(|name, _| name.ends_with("VOTERS") || name.ends_with("DIRS"));
        let listeners = format!("PLAINTEXT://127.0.0.1:{},CONTROLLER://127.0.0.1:{}", node.port, node.port + 2);
        node.with("KAFKA_LISTENERS", &listeners)
    }

    fn with(mut self, name: &str, value: &str) -> Self {
        self.variables.insert(name.into(), value.into());
        self
    }

    fn with_env_provider(self) -> Self {
        self.with("KAFKA_CONFIG_PROVIDERS", "env")
            .with("KAFKA_CONFIG_PROVIDERS_ENV_CLASS", &format!("{PACKAGE}.EnvVarConfigProvider"))
            .with("ADMIN_PASSWORD", "a-secret")
    }

    fn with_file(self, name: &str, text: &str) -> Self {
        self.write(name, text);
        self
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.dir.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn command(&self, line: &str) -> Command {
        let mut command = lab(&line.split(' ').collect::<Vec<_>>());
        command.current_dir(self.dir.path()).envs(&self.variables);
        command
    }

    /// Starts the node with additional `flags`, and returns whether it serves. Otherwise it has exited.
    fn try_start(&mut self, flags: &str) -> bool {
        let log = File::create(self.dir.path().join("node.log")).unwrap();
        self.process = Some(self.command(&format!("node --mount-root .{flags}")).stderr(log).spawn().unwrap());
        until("the node to serve or exit", || match self.process.as_mut().unwrap().try_wait().unwrap() {
            Some(_) => Some(false),
            None => self.log().contains("the broker accepts connections").then_some(true),
        })
    }

    fn start(mut self) -> Self {
        assert!(self.try_start(""), "{}", self.log());
        self
    }

    fn assert_rejected(mut self, cause: &str) {
        assert!(!self.try_start("") && self.log().contains(cause), "expected `{cause}`: {}", self.log());
        assert!(!self.log().contains("-secret") && !self.dir.path().join("data").exists(), "{}", self.log());
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.path().join("node.log")).unwrap()
    }

    fn client(&self, line: &str, settings: &str) -> Output {
        self.write("client.properties", settings);
        let line = format!("{line} --bootstrap-server 127.0.0.1:{} --command-config client.properties", self.port);
        self.command(&line).output().unwrap()
    }

    fn requires_the_password(&self) {
        let accepted = self.client("topics list", &login("a-secret"));
        assert!(accepted.status.success(), "{}", stderr(&accepted));
        assert!(stderr(&self.client("topics list", &login("other"))).contains("SASL_AUTHENTICATION_FAILED"));
        assert!(!self.log().contains("-secret") && !self.log().contains("no effect"), "{}", self.log());
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

fn login(password: &str) -> String {
    format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
         sasl.jaas.config={PLAIN} username=admin password=\"{password}\";\n"
    )
}

#[test]
fn a_key_in_both_spellings_has_the_value_of_the_intended_image() {
    for (own, other) in [("KAFKA_", "KAFKA_CFG_"), ("KAFKA_CFG_", "KAFKA_")] {
        let ignored = format!("{other}NUM_PARTITIONS");
        let node = Node::new(own).with(&format!("{own}NUM_PARTITIONS"), "2").with(&ignored, "invalid").start();
        assert!(node.log().contains(&format!("{ignored} is ignored")), "{}", node.log());

        let node = Node::new(own).with("KAFKA_SUPER_USERS", "User:a").with("KAFKA_CFG_SUPER_USERS", "User:b");
        node.assert_rejected("give super.users different values");
    }
}

#[test]
fn bitnami_variables_are_honoured_or_rejected() {
    Node::new("KAFKA_CFG_").with("KAFKA_NODE_ID", "1").start().requires_the_password();
    for (name, value, cause) in [
        ("KAFKA_CLIENT_PASSWORDS", "b-secret", "KAFKA_CLIENT_PASSWORDS is a security variable"),
        ("KAFKA_CONTROLLER_PASSWORD_FILE", "password", "sasl.jaas.config"),
        ("KAFKA_TLS_CLIENT_CLIENT_AUTH", "required", "ssl.client.auth"),
        ("KAFKA_CFG_SSL_KEYSTORE_LOCATION", "node.jks", "Set KAFKA_CFG_SSL_CLIENT_AUTH"),
        ("KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:0", "give listeners different values"),
        ("KAFKA_CFG_NUM_PARTITIONS", "many", "Set KAFKA_CFG_NUM_PARTITIONS"),
    ] {
        Node::new("KAFKA_CFG_").with(name, value).assert_rejected(cause);
    }
}

#[test]
fn the_default_node_does_not_replace_what_is_not_understood() {
    Node::open().with("KAFKA_SERVER_LISTENERS", "SASL_SSL://127.0.0.1:0").assert_rejected("not a broker setting");
    Node::open().with("KAFKA_AUTHORISER_CLASS_NAME", "a.B").assert_rejected("did you mean authorizer.class.name");
    let of_zookeeper = Node::open().with("KAFKA_ZOOKEEPER_CONNECT", "localhost:2181");
    of_zookeeper.with("KAFKA_SECURITY_PROTOCOL", "SSL").assert_rejected("no ZooKeeper mode");
    Node::open().with_file("bitnami/kafka/config/server.properties", "a=b").assert_rejected("Mount it at");
    // A container engine mounts a directory if the file is missing on the host.
    Node::open().with_file(&format!("{MOUNTED}/a"), "").assert_rejected("cannot read");
    Node::open().with_file(MOUNTED, "\n").assert_rejected("process.roles");
}

#[test]
fn variables_override_the_mounted_file() {
    let mut node = Node::new("");
    let line = |(name, value): (String, String)| format!("{}={value}\r\n", name.to_lowercase().replace('_', "."));
    let text: String = std::mem::take(&mut node.variables).into_iter().map(line).collect();
    let node = node.with_file(MOUNTED, &text).with("KAFKA_LOG_DIRS", "other").start();
    node.requires_the_password();
    assert!(node.dir.path().join("other/meta.properties").exists() && !node.dir.path().join("data").exists());
}

#[test]
fn a_jaas_entry_may_be_a_yaml_block_with_backslashes() {
    let block = format!("{PLAIN} \\\nusername=\"admin\" \\\n  user_admin=\\\"a-secret\\\";\n");
    Node::new("KAFKA_").with(&format!("KAFKA_{JAAS}"), &block).start().requires_the_password();
}

#[test]
fn providers_supply_the_passwords_of_nodes_and_clients() {
    let jaas = format!("{PLAIN} user_admin=\"${{env:ADMIN_PASSWORD}}\";");
    let unresolved = || Node::new("KAFKA_").with(&format!("KAFKA_{JAAS}"), &jaas);
    unresolved().assert_rejected("names no provider");
    let provided = || unresolved().with_env_provider();
    provided().with("KAFKA_CONFIG_PROVIDERS_ENV_CLASS", "a.Vault").assert_rejected("cannot load a Java class");
    provided().with("KAFKA_CONFIG_PROVIDERS_ENV_PARAM_ALLOWLIST_PATTERN", "ADMIN").assert_rejected("does not allow it");
    provided().with("KAFKA_NUM_PARTITIONS", "${env:ADMIN_PASSWORD}").assert_rejected("=${env:ADMIN_PASSWORD} is not");
    provided().with("KAFKA_EARLY_START_LISTENERS", "${env:ADMIN_PASSWORD}").assert_rejected("early.start.listeners");

    let node = provided().with_file("keys", "right=a-secret\nliteral=${env:ADMIN_PASSWORD}").start();
    node.requires_the_password();
    let file = format!("config.providers=file\nconfig.providers.file.class={PACKAGE}.FileConfigProvider\n");
    let provided = |key: &str| login(&format!("${{file:keys:{key}}}")) + &file;
    for line in ["topics list", "tool kafka-topics --list"] {
        assert!(node.client(line, &provided("right")).status.success(), "{line}");
        for (settings, cause) in [
            (provided("literal"), "uthentication failed"),
            (provided("missing"), "no such key"),
            (login("${file:keys:right}"), "names no provider"),
        ] {
            let error = stderr(&node.client(line, &settings));
            assert!(error.contains(cause), "{line}: {error}");
        }
    }

    // Only a client's own properties are resolved, so the cluster stores no value from a provider.
    node.write("change", &format!("{file}listener.name.client.ssl.key.password=${{file:keys:right}}"));
    let altered = node.client("tool kafka-configs --alter --broker 1 --add-config-file change", &provided("right"));
    assert!(altered.status.success(), "{}", stderr(&altered));
    let metadata = fs::read(node.dir.path().join("data/__cluster_metadata-0/00000000000000000000.log")).unwrap();
    let metadata = String::from_utf8_lossy(&metadata);
    assert!(metadata.contains("${file:keys:right}") && !metadata.contains("a-secret"));
}

#[test]
fn a_node_with_providers_is_not_recorded() {
    let mut node = Node::open().with_env_provider().with("KAFKA_PLUGIN_TOKEN", "${env:ADMIN_PASSWORD}");
    assert!(!node.try_start(" --record tape") && node.log().contains("would hold secrets"), "{}", node.log());
    assert!(!node.dir.path().join("tape").exists());
}

#[test]
fn clients_cannot_use_up_the_connections_of_the_inter_broker_listener() {
    /// An ApiVersions request of version 0, with its length prefix.
    const REQUEST: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff];
    let node = Node::new("KAFKA_").with("KAFKA_MAX_CONNECTIONS", "12").start();
    let connect = |port: u16| {
        let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream.write_all(&REQUEST).unwrap();
        stream
    };
    let served = |port: u16| {
        let mut stream = connect(port);
        stream.read_exact(&mut [0; 4]).unwrap();
        stream
    };
    let mut clients: Vec<_> = (0..12).map(|_| served(node.port)).collect();
    let _waiting = connect(node.port);
    let _replicas: Vec<_> = (0..12).map(|_| served(node.port + 1)).collect();
    // The clients' connections are closed to make room.
    for client in &mut clients {
        client.read_to_end(&mut Vec::new()).unwrap();
    }
}
