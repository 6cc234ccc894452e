//! The directory of a cluster: `cluster.json`, and for each node `node-ID/` with `server.properties`, `data/`, `node.log`.
//!
//! Every path is derived from the directory's current location, so that it can be copied or moved.

use std::{
    fs::{self, File},
    net::IpAddr,
    path::{Path, PathBuf},
};

use lab_common::id::{Endpoint, NodeId, NodeKind};
use lab_runtime::view::Preset;
use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};

pub(crate) use super::presets::presets;
use super::{
    configs, confine, control,
    credentials::{self, Credentials},
    disks,
    files::{read_properties, replace_file, replace_private_file, replace_temporary_file},
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        properties::{self, ServerConfig},
        random::random_uuid,
        text::{Comments, decode},
    },
    server::node::{
        config::{self, DATA, MADE_BY_UP},
        restrict_to_owner,
    },
};

pub(super) const CLUSTER_FILE: &str = "cluster.json";
pub(super) const CONFIG_FILE: &str = "server.properties";
/// The limit for brokers and for controllers, beyond which their IDs and ports would overlap.
pub(super) const MAX_NODES: u16 = 99;

/// The options of `kafka-lab up` that define a cluster: its node counts, ports, addresses and extra broker settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSpec {
    pub brokers: u16,
    pub controllers: u16,
    pub combined: bool,
    pub port: u16,
    pub config: Vec<(String, String)>,
    /// The host that brokers advertise. Defaults to 127.0.0.1 for a new cluster; an existing cluster keeps its host.
    pub host: Option<String>,
    /// The address that brokers bind. If `None`, it is derived from `host`.
    pub bind: Option<String>,
    /// Whether the cluster uses TLS, SASL and ACLs, with generated credentials.
    pub secure: bool,
}

impl ClusterSpec {
    /// Returns the specification that matches an existing cluster's `cluster.json`: its node counts, combined mode and
    /// first port. The host and extra settings are left unset.
    pub(crate) fn stored(file: &ClusterFile) -> Self {
        let count = |other: NodeKind| file.nodes.iter().filter(|node| node.kind != other).count() as u16;
        // Broker 1 may have been removed.
        let port_of_first = |node: &NodeEntry| port_of(&node.address).wrapping_sub(broker_index(node));
        Self {
            brokers: count(NodeKind::Controller),
            controllers: count(NodeKind::Broker),
            combined: file.nodes.iter().any(|node| node.kind == NodeKind::Combined),
            port: file.brokers().next().map_or(0, port_of_first),
            config: Vec::new(),
            host: None,
            bind: None,
            secure: file.secure,
        }
    }

    /// Returns the name of the brokers' listener, which is also its security protocol.
    const fn listener_name(&self) -> &'static str {
        if self.secure { "SASL_SSL" } else { "PLAINTEXT" }
    }

    /// Returns the address that a broker advertises. If `host` is a wildcard address, this machine's name is used
    /// instead.
    fn advertised(&self, port: u16) -> Endpoint {
        let host = self.host.as_deref().unwrap_or(HOST);
        let is_wildcard = host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
        properties::reachable(&Endpoint { host: if is_wildcard { String::new() } else { host.into() }, port })
    }

    /// Returns the address that a broker binds for `port`. Uses the `--bind` option if it is set. Otherwise binds the
    /// advertised host if that is an IP address or `localhost`, and all interfaces if not.
    fn bound(&self, port: u16) -> Endpoint {
        let advertised = self.advertised(port).host;
        let is_address = advertised == "localhost" || advertised.parse::<IpAddr>().is_ok();
        Endpoint { host: self.bind.clone().unwrap_or(if is_address { advertised } else { String::new() }), port }
    }

    /// Returns the value of the `listeners` setting for the node `entry`, such as `PLAINTEXT://127.0.0.1:9092`.
    fn listeners(&self, entry: &NodeEntry) -> String {
        let (name, port) = (self.listener_name(), port_of(&entry.address));
        match entry.kind {
            NodeKind::Controller => format!("CONTROLLER://{HOST}:{port}"),
            NodeKind::Combined => {
                format!(
                    "{name}://{},CONTROLLER://{HOST}:{}",
                    self.bound(port),
                    controller_port(self, broker_index(entry))
                )
            }
            _ => format!("{name}://{}", self.bound(port)),
        }
    }
}

/// The content of `cluster.json`, which lists a local cluster's ID, addresses and nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterFile {
    pub cluster_id: String,
    /// The `bootstrap.servers` value for Kafka clients: every broker's `HOST:PORT`, separated by commas.
    pub bootstrap: String,
    /// The URL of the cluster's web page, or `None` if the cluster is not running or serves no page.
    pub http: Option<String>,
    /// The process ID of the supervisor that manages the nodes, or `None` if the cluster is not running.
    pub supervisor_pid: Option<u32>,
    pub nodes: Vec<NodeEntry>,
    pub presets: Vec<PresetEntry>,
    /// Whether the cluster was created with `--secure`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub secure: bool,
    /// The number of brokers with which the cluster was created, or `None` if none has been added or removed since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initial_brokers: Option<u16>,
    /// The IDs of the brokers that were removed, which are not used again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<NodeId>,
    /// The URL of the cluster's Schema Registry, or `None` if none is running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<String>,
}

impl ClusterFile {
    /// Returns the client properties with which to administer the cluster in `dir`, or `None` if it is not secured.
    pub(crate) fn admin_config(&self, dir: &Path) -> Option<PathBuf> {
        self.secure.then(|| credentials::admin_config(dir))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeEntry {
    pub id: NodeId,
    #[serde(rename = "roles", with = "process_roles")]
    pub kind: NodeKind,
    /// The node's address as `HOST:PORT`: the advertised address for a broker, or the controller listener for a
    /// controller-only node.
    pub address: String,
    /// The node's directory, which is always `node-ID` in the cluster directory. `cluster.json` stores it as a relative
    /// path.
    pub dir: PathBuf,
    /// The node's process ID, or `None` if the node is not running.
    pub pid: Option<u32>,
}

/// Serde helpers that read and write a node's kind as a `process.roles` value, such as `broker,controller`.
pub(crate) mod process_roles {
    use super::{Deserialize, NodeKind};

    pub(crate) const fn text(kind: NodeKind) -> &'static str {
        match kind {
            NodeKind::Controller => "controller",
            NodeKind::Combined => "broker,controller",
            _ => "broker",
        }
    }

    pub(crate) fn serialize<S: serde::Serializer>(kind: &NodeKind, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(text(*kind))
    }

    pub(crate) fn deserialize<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<NodeKind, D::Error> {
        let names = String::deserialize(deserializer)?;
        let kinds = [NodeKind::Broker, NodeKind::Controller, NodeKind::Combined];
        let wrong = || serde::de::Error::custom(format!("invalid node roles {names:?}"));
        kinds.into_iter().find(|kind| text(*kind) == names).ok_or_else(wrong)
    }
}

/// A broker setting that Kafka Lab changes from Kafka's default to suit a small local cluster, with both values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresetEntry {
    pub key: String,
    pub value: String,
    pub kafka_default: String,
}

impl From<PresetEntry> for Preset {
    fn from(entry: PresetEntry) -> Self {
        Self { key: entry.key, value: entry.value, kafka_default: entry.kafka_default }
    }
}

/// The directory of a local cluster, with the content of its `cluster.json`. The directory stays locked while this
/// value exists, so that two supervisors never share it.
#[derive(Debug)]
pub struct Layout {
    pub dir: PathBuf,
    pub file: ClusterFile,
    /// Whether the directory already held a cluster when it was opened, as opposed to a new cluster being created.
    pub existed: bool,
    /// Whether this is a test cluster, whose nodes run inside the supervisor's process and do not outlive it.
    pub(super) is_temporary: bool,
    pub(super) _lock: File,
}

const HOST: &str = "127.0.0.1";

/// The default cluster directory: `kafka-lab` in the user's data directory.
pub(crate) fn default_dir() -> PathBuf {
    let base = directories::BaseDirs::new().map(|dirs| dirs.data_dir().to_owned());
    base.unwrap_or_else(|| PathBuf::from(".")).join("kafka-lab")
}

/// Reads `cluster.json`, or returns `None` if there is no cluster in `dir`.
///
/// Process IDs and the page's address are cleared unless a supervisor is running in `dir`, because a copied directory
/// still has the original's values.
pub(crate) fn read(dir: &Path) -> Outcome<Option<ClusterFile>> {
    let path = dir.join(CLUSTER_FILE);
    if !path.exists() {
        return Ok(None);
    }
    let bytes = fs::read(&path).doing(|| format!("cannot read {}", path.display()))?;
    let mut file = parse(&bytes).map_err(|error| {
        Failure::new(format!("{} cannot be read: {error}", path.display()))
            .next("Restore the file, or delete the cluster and its data with `kafka-lab up --fresh`.")
    })?;
    file.nodes.iter_mut().for_each(|node| node.dir = node_dir(dir, node.id));
    if control::connect(dir).is_none() {
        (file.supervisor_pid, file.http, file.schema_registry) = (None, None, None);
        file.nodes.iter_mut().for_each(|node| node.pid = None);
    }
    Ok(Some(file))
}

/// Returns the brokers in the cluster file of `dir`, without contacting its supervisor.
pub(crate) fn bootstrap_of(dir: &Path) -> Option<String> {
    parse(&fs::read(dir.join(CLUSTER_FILE)).ok()?).ok().map(|file| file.bootstrap)
}

/// Parses the content of a cluster file.
pub(super) fn parse(bytes: &[u8]) -> Result<ClusterFile, String> {
    let text = decode(bytes).checked(Comments::None).map_err(|error| error.to_string())?;
    serde_json::from_str(&text).map_err(|error| error.to_string())
}

pub(super) fn node_dir(dir: &Path, id: NodeId) -> PathBuf {
    dir.join(format!("node-{id}"))
}

impl Layout {
    /// Locks and opens the cluster directory `dir`. If it holds no cluster, creates the one that `spec` specifies. An
    /// existing cluster must match `spec` in nodes, roles and ports.
    ///
    /// Also writes each node's `server.properties`, but only if all of them are valid.
    pub fn open(dir: &Path, spec: &ClusterSpec) -> Outcome<Self> {
        Self::open_checked(dir, spec, &|_| Ok(()))
    }

    /// Like [`Self::open`], but writes the nodes' files only if the configuration of each passes `check`.
    pub(crate) fn open_checked(
        dir: &Path,
        spec: &ClusterSpec,
        check: &dyn Fn(&ServerConfig) -> Outcome,
    ) -> Outcome<Self> {
        if !dir.join(CLUSTER_FILE).exists() {
            Self::check_spec(dir, spec)?;
        }
        fs::create_dir_all(dir).doing(|| format!("cannot create the directory {}", dir.display()))?;
        let dir = dir.canonicalize().doing(|| format!("cannot use the directory {}", dir.display()))?;
        let lock = lock(&dir)?;
        let there = read(&dir)?;
        let existed = there.is_some();
        let file = there.map_or_else(|| plan(&dir, spec), Ok)?;
        let mut layout = Self { dir, file, existed, is_temporary: false, _lock: lock };
        layout.check_topology(spec)?;
        if spec.host.is_some() {
            let ClusterFile { bootstrap, nodes, .. } = layout.plan_existing(spec)?;
            (layout.file.bootstrap, layout.file.nodes) = (bootstrap, nodes);
        }
        let open_credentials =
            || if existed { Credentials::read(&layout.dir) } else { Ok(Credentials::generate(&layout.dir)) };
        let credentials = spec.secure.then(open_credentials).transpose()?;
        let configs = layout.file.nodes.iter().map(|entry| {
            let config = if existed {
                edited_config(layout.config_text(entry)?, entry, spec)?
            } else {
                layout.first_config(entry, spec, credentials.as_ref())?
            };
            confine::check_links(&entry.dir, &layout.file.cluster_id)?;
            check(&configs::parse(entry, &config)?)?;
            Ok(config)
        });
        let mut configs = configs.collect::<Outcome<Vec<_>>>()?;
        layout.add_share_presets(&mut configs, spec);
        if let Some(credentials) = &credentials {
            credentials.write(&layout, spec.host.is_some())?;
        }
        for (entry, config) in layout.file.nodes.iter().zip(configs) {
            // `prepare` restores the file, once it knows that the node may start.
            if existed && configs::is_missing(entry) {
                layout.write_copy(entry, &config)?;
                continue;
            }
            fs::create_dir_all(&entry.dir).doing(|| format!("cannot create {}", entry.dir.display()))?;
            confine::claim_linked_data(&entry.dir)?;
            let path = entry.dir.join(CONFIG_FILE);
            if read_properties(&path).ok().as_ref() != Some(&config) {
                replace_private_file(&path, config.as_bytes())?;
            } else if !path.is_symlink() {
                // Any setting can hold a password, and a copied directory may have lost its permissions.
                restrict_to_owner(&path);
            }
        }
        // Save `cluster.json` last, because its old node locations are needed to recognize the absolute paths replaced
        // above.
        layout.save()?;
        Ok(layout)
    }

    /// Validates the options for a new cluster in `dir` without writing anything. Returns each node's configuration.
    pub(crate) fn check_spec(dir: &Path, spec: &ClusterSpec) -> Outcome<Vec<ServerConfig>> {
        let file = plan(dir, spec)?;
        let credentials =
            spec.secure.then(|| Credentials::check_vacant(dir).map(|()| Credentials::generate(dir))).transpose()?;
        let check = |entry: &NodeEntry| {
            let text = server_properties(&file, entry, spec, credentials.as_ref());
            let pairs = properties::load(&text).expect("every key and value is escaped");
            let mut config = properties::read(&pairs)
                .map_err(|error| Failure::usage(format!("--config is not valid for node {}: {error}", entry.id)))?;
            config.resolve_dirs(&entry.dir);
            if confine::check_log_dirs(&entry.dir, &config).is_err() {
                return Err(Failure::usage(
                    "--config log.dirs is not allowed: each node keeps its data in DIR/node-ID/data",
                )
                .next("Choose the location with --dir, and the number of log directories with --disks."));
            }
            Ok(config)
        };
        file.nodes.iter().map(check).collect()
    }

    /// Locks the cluster directory `dir` so that its files can be deleted safely. The lock is held until the returned
    /// file is dropped. Fails if the cluster is still running.
    pub(crate) fn lock_for_removal(dir: &Path) -> Outcome<File> {
        lock(dir)
    }

    /// Writes `cluster.json` atomically and, unless the cluster is temporary, durably.
    pub(crate) fn save(&self) -> Outcome {
        let mut file = self.file.clone();
        file.nodes.iter_mut().for_each(|node| node.dir = node_dir(Path::new(""), node.id));
        let text = serde_json::to_string_pretty(&file).expect("plain data") + "\n";
        let replace = if self.is_temporary { replace_temporary_file } else { replace_file };
        replace(&self.dir.join(CLUSTER_FILE), text.as_bytes())
    }

    /// Fails if `spec`, the requested cluster specification, has different node IDs, roles, ports or security from the
    /// existing cluster. These cannot be changed after a cluster is created.
    fn check_topology(&self, spec: &ClusterSpec) -> Outcome {
        if spec.secure != self.file.secure {
            let was = if self.file.secure { "with" } else { "without" };
            let cause = format!("{} holds a cluster that was created {was} --secure", self.dir.display());
            return Err(Failure::new(cause)
                .next("Nothing was changed. Use another --dir, or start over with --fresh, which deletes its data."));
        }
        let requested = self.plan_existing(spec)?;
        let shape = |file: &ClusterFile| -> Vec<(NodeId, &'static str, u16)> {
            file.nodes.iter().map(|n| (n.id, process_roles::text(n.kind), port_of(&n.address))).collect()
        };
        if shape(&requested) != shape(&self.file) {
            let list = |file: &ClusterFile| {
                let nodes = shape(file).into_iter().map(|(id, roles, port)| format!("{id} ({roles}) on port {port}"));
                nodes.collect::<Vec<_>>().join(", ")
            };
            let dir = self.dir.display();
            return Err(Failure::new(format!(
                "{dir} holds a cluster with a different topology\n  existing:  {}\n  requested: {}",
                list(&self.file),
                list(&requested)
            ))
            .next(
                "Omit the flags that differ, use another --dir, or start over with --fresh, which deletes its data.\n  \
                 `kafka-lab add-broker` and `kafka-lab remove-broker` resize a running cluster.",
            ));
        }
        Ok(())
    }

    /// Returns the nodes that `spec` specifies for this cluster. After brokers were added or removed, both the initial
    /// and the current number of brokers specify the current ones, so the command that created the cluster still works.
    fn plan_existing(&self, spec: &ClusterSpec) -> Outcome<ClusterFile> {
        let current = self.file.brokers().count() as u16;
        let Some(brokers) = self.file.initial_brokers.filter(|count| [*count, current].contains(&spec.brokers)) else {
            return plan(&self.dir, spec);
        };
        let mut requested = plan(&self.dir, &ClusterSpec { brokers, ..spec.clone() })?;
        requested.nodes.retain(|node| node.kind != NodeKind::Broker);
        requested.nodes.extend(self.file.nodes.iter().filter(|node| node.kind == NodeKind::Broker).map(|node| {
            NodeEntry {
                address: spec.advertised(spec.port.saturating_add(broker_index(node))).to_string(),
                ..node.clone()
            }
        }));
        requested.update_bootstrap();
        Ok(requested)
    }

    /// Returns the initial `server.properties` for a node of a new cluster. Fails if the node's directory already holds
    /// data.
    fn first_config(
        &self,
        entry: &NodeEntry,
        spec: &ClusterSpec,
        credentials: Option<&Credentials>,
    ) -> Outcome<String> {
        if entry.dir.join(DATA).join(lab_server::node::META_PROPERTIES).exists() {
            let (node, dir) = (entry.dir.display(), self.dir.display());
            return Err(Failure::new(format!("{node} holds the data of a node, but {dir} has no {CLUSTER_FILE}")).next(
                "Restore the file or give another --dir. If `up` created the node, --fresh deletes it and its data.",
            ));
        }
        Ok(server_properties(&self.file, entry, spec, credentials))
    }

    /// Returns an (address, node ID) pair for every address that any of the cluster's nodes binds or advertises.
    pub(crate) fn endpoints(&self) -> Vec<(Endpoint, NodeId)> {
        let mut endpoints = Vec::new();
        for entry in &self.file.nodes {
            if let Ok(config) = configs::read(entry) {
                let all = config.broker_listeners.into_iter().chain(config.controller_listeners);
                let advertised = config.node.advertised_listeners.into_iter().map(|listener| listener.endpoint);
                endpoints.extend(all.chain(advertised).map(|endpoint| (endpoint, entry.id)));
            }
        }
        endpoints
    }
}

/// Returns `text`, an existing node's `server.properties`, updated with the `--host` and `--config` options from
/// `spec`, the requested cluster specification. The result is validated but not written to disk.
pub(super) fn edited_config(mut text: String, entry: &NodeEntry, spec: &ClusterSpec) -> Outcome<String> {
    if let Some(recorded) = config::recorded_dir(&entry.dir) {
        text = config::with_relative_log_dirs(text, &recorded);
    }
    if spec.secure {
        text = credentials::relocate_stores(text, entry);
    }
    if spec.host.is_some() && entry.kind != NodeKind::Controller {
        text = properties::set(&text, "listeners", &spec.listeners(entry));
        text = properties::set(&text, "advertised.listeners", &format!("{}://{}", spec.listener_name(), entry.address));
    }
    let text = disks::settings_of(entry, spec).fold(text, |text, (key, value)| properties::set(&text, key, value));
    confine::check_log_dirs(&entry.dir, &configs::parse(entry, &text)?)?;
    Ok(text)
}

pub(super) fn server_properties(
    file: &ClusterFile,
    entry: &NodeEntry,
    spec: &ClusterSpec,
    credentials: Option<&Credentials>,
) -> String {
    let voters = voters(spec);
    let mut text = format!(
        "# Node {} {MADE_BY_UP}. Keys and defaults are those of Apache Kafka 4.4.0.\n\
         process.roles={}\nnode.id={}\ncontroller.quorum.voters={voters}\ncontroller.listener.names=CONTROLLER\n\
         listeners={}\n",
        entry.id,
        process_roles::text(entry.kind),
        entry.id,
        spec.listeners(entry)
    );
    if entry.kind != NodeKind::Controller {
        text.push_str(&format!("advertised.listeners={}://{}\n", spec.listener_name(), entry.address));
    }
    text.push_str(&format!(
        "# relative to this file, so that the cluster directory can be copied or moved\nlog.dirs={DATA}\n"
    ));
    text.extend(credentials.map(|credentials| credentials.server_properties(file, entry)));
    for preset in &file.presets {
        text.push_str(&format!(
            "# lab preset; Kafka's default is {}\n{}={}\n",
            preset.kafka_default, preset.key, preset.value
        ));
    }
    for (key, value) in disks::settings_of(entry, spec) {
        text.push_str(&format!("# given with --config\n{}\n", properties::line(key, value)));
    }
    text
}

pub(super) fn lock(dir: &Path) -> Outcome<File> {
    let path = dir.join(".lock");
    confine::reject_link(&path)?;
    let file = File::options().create(true).truncate(false).write(true).open(&path);
    let file = file.doing(|| format!("cannot use the directory {}", dir.display()))?;
    flock(&file, FlockOperation::NonBlockingLockExclusive).map_err(|_| {
        Failure::new(format!("a cluster is already running in {}", dir.display()))
            .next("`kafka-lab status` shows it; stop it first, or give another --dir and --port.")
    })?;
    Ok(file)
}

fn controller_port(spec: &ClusterSpec, index: u16) -> u16 {
    spec.port.saturating_add(100).saturating_add(index)
}

/// Returns the 0-based index of a broker, which selects its ports: its ID minus 1.
fn broker_index(entry: &NodeEntry) -> u16 {
    (entry.id.0 - 1) as u16
}

fn port_of(address: &str) -> u16 {
    properties::address_of(address).map_or(0, |endpoint| endpoint.port)
}

fn voters(spec: &ClusterSpec) -> String {
    let count = if spec.combined { spec.controllers.min(spec.brokers) } else { spec.controllers };
    let first = if spec.combined { 1 } else { 101 };
    let voters = (0..count).map(|i| format!("{}@{HOST}:{}", first + i, controller_port(spec, i)));
    voters.collect::<Vec<_>>().join(",")
}

/// Builds the `cluster.json` for a new cluster as specified by `spec`, with a random cluster ID. Nothing is written.
/// Fails if the node counts or the port are out of range.
fn plan(dir: &Path, spec: &ClusterSpec) -> Outcome<ClusterFile> {
    if spec.brokers == 0 || spec.controllers == 0 {
        return Err(Failure::usage("a cluster needs at least one broker and one controller"));
    }
    if spec.brokers > MAX_NODES || spec.controllers > MAX_NODES {
        return Err(Failure::usage("at most 99 brokers and 99 controllers: their ids and ports would overlap"));
    }
    if u32::from(spec.port) + 100 + u32::from(spec.controllers.max(spec.brokers)) > 65_535 || spec.port == 0 {
        return Err(Failure::usage(format!("--port {} is out of range: ports up to {0}+199 are used", spec.port))
            .next("Choose a port from 1 to 65336. `kafka-lab dev --port 0` picks free ports."));
    }
    let entry = |id: u16, kind: NodeKind, port: u16| NodeEntry {
        id: NodeId(i32::from(id)),
        kind,
        address: if kind == NodeKind::Controller {
            format!("{HOST}:{port}")
        } else {
            spec.advertised(port).to_string()
        },
        dir: node_dir(dir, NodeId(i32::from(id))),
        pid: None,
    };
    let mut nodes = Vec::new();
    if !spec.combined {
        nodes.extend((0..spec.controllers).map(|i| entry(101 + i, NodeKind::Controller, controller_port(spec, i))));
    }
    nodes.extend((0..spec.brokers).map(|i| {
        let kind = if spec.combined && i < spec.controllers { NodeKind::Combined } else { NodeKind::Broker };
        entry(1 + i, kind, spec.port + i)
    }));
    let bootstrap = (0..spec.brokers).map(|i| spec.advertised(spec.port + i).to_string()).collect::<Vec<_>>().join(",");
    Ok(ClusterFile {
        cluster_id: random_uuid().to_string(),
        bootstrap,
        http: None,
        supervisor_pid: None,
        nodes,
        presets: presets(spec.brokers, &spec.config),
        secure: spec.secure,
        initial_brokers: None,
        removed: Vec::new(),
        schema_registry: None,
    })
}
