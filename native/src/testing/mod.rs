//! A Kafka cluster for tests, on threads of the calling process.
//!
//! ```
//! use kafka_lab::testing::TestCluster;
//!
//! let cluster = TestCluster::builder().topic("orders", 3).start()?;
//! // Give this to any Kafka client as `bootstrap.servers`.
//! assert!(cluster.bootstrap_servers().starts_with("127.0.0.1:"));
//! # Ok::<(), kafka_lab::failure::Failure>(())
//! ```
//!
//! Each cluster has free ports and a temporary directory, so tests can run in parallel. No signal handler or panic hook is
//! installed, and no `kafka-lab` binary is needed. Every method blocks, and may be called from an async test.

mod ready;

use std::{fmt, path::Path, time::Duration};

pub use lab_common::id::NodeId;
use lab_common::id::{Endpoint, NodeKind};
pub use lab_runtime::view::Action;
use lab_runtime::view::NodeState;
use lab_server::metadata::topic_name;

pub use lab_grader::fault::RequestFault;

pub use crate::cluster::supervisor::{
    faults::ActiveFault,
    status::{NodeStatus, QuorumStatus, Status},
};
use crate::{
    base::{
        failure::{Failure, Outcome},
        properties::{self, ServerConfig},
    },
    client::admin::{Security, Target},
    cluster::supervisor::{
        Handle, Message, credentials,
        faults::{FaultChange, ListedFault},
        layout,
        scratch::Directory,
        status,
        temporary::{Background, PlannedNode},
    },
    server::node::Ports,
};

const HOST: &str = "127.0.0.1";
const CONTROLLER_ID: u16 = 101;
const MAX_BROKERS: u16 = 99;
const MAX_PARTITIONS: i32 = 10_000;
/// The config keys that the test cluster sets itself, and that callers therefore cannot set.
const FIXED_KEYS: &str = "process.roles node.id broker.id listeners advertised.listeners controller.listener.names \
                          inter.broker.listener.name controller.quorum.voters log.dir log.dirs";
/// The config keys, with any prefix, on which the nodes of a secured cluster rely to reach each other.
const SECURED_BY: [&str; 5] = [
    "listener.security.protocol.map",
    "super.users",
    "ssl.keystore.location",
    "ssl.truststore.location",
    "sasl.mechanism.inter.broker.protocol",
];

/// The options of a [`TestCluster`].
#[derive(Clone, Debug)]
#[must_use]
pub struct Builder {
    brokers: u16,
    port: u16,
    topics: Vec<(String, Option<i32>)>,
    config: Vec<(String, String)>,
    secure: bool,
}

impl Builder {
    /// Sets the number of brokers, which get the IDs 1, 2, 3 and so on. The default is one.
    pub fn brokers(self, brokers: u16) -> Self {
        Self { brokers, ..self }
    }

    /// Sets the port of broker 1. The other brokers use the following ports. The default, 0, picks free ports.
    pub fn port(self, port: u16) -> Self {
        Self { port, ..self }
    }

    /// Adds a topic that is created when the cluster starts. Its replication factor is `default.replication.factor` if
    /// that is set, and otherwise the number of brokers, up to three.
    pub fn topic(self, name: &str, partitions: i32) -> Self {
        self.topic_with(name, Some(partitions))
    }

    /// Adds a topic to create. If `partitions` is `None`, the topic has `num.partitions` partitions.
    pub(crate) fn topic_with(mut self, name: &str, partitions: Option<i32>) -> Self {
        self.topics.push((name.into(), partitions));
        self
    }

    /// Sets a key of Kafka's `server.properties` on every node.
    pub fn config(mut self, key: &str, value: &str) -> Self {
        self.config.push((key.into(), value.into()));
        self
    }

    /// Sets whether the cluster has TLS, SCRAM and ACLs, like that of `up --secure`.
    pub(crate) fn secure(self, secure: bool) -> Self {
        Self { secure, ..self }
    }

    /// Starts the cluster, and waits until every topic has leaders and the group and transaction coordinators are
    /// loaded.
    ///
    /// # Errors
    /// Fails if an option is invalid, a port is in use, or the temporary directory cannot be written. A failed start
    /// leaves nothing behind.
    pub fn start(self) -> Outcome<TestCluster> {
        self.check()?;
        let directory = Directory::create()?;
        // The voter's address is known only once its port is bound.
        let (controller, config) = self.plan_node(CONTROLLER_ID, 0, None)?;
        let voter_port = Some(config.controller_listeners[0].port);
        let (mut nodes, mut addresses) = (vec![controller], Vec::<Endpoint>::new());
        for id in 1..=self.brokers {
            let (broker, config) =
                self.plan_node(id, if self.port == 0 { 0 } else { self.port + (id - 1) }, voter_port)?;
            nodes.push(broker);
            addresses.push(config.node.advertised);
        }
        let presets = layout::presets(self.brokers, &self.config);
        let supervisor = Background::start(directory.path(), nodes, presets, self.secure)?;
        let security = self.secure.then(|| Security::from_file(&credentials::admin_config(directory.path())));
        let security = security.transpose()?;
        let start_timeout = ready::TIMEOUT + Duration::from_millis(config.node.broker_session_timeout_ms);
        let cluster = TestCluster { start_timeout, security, supervisor, directory };
        ready::prepare(
            &cluster.supervisor.handle.cluster_id,
            &addresses,
            &cluster.target().security,
            &self.topics,
            self.replication_factor(&config),
        )?;
        // The fresh reports show the supervisor that the start is complete, so it treats later exits as faults.
        cluster.status()?;
        Ok(cluster)
    }

    fn check(&self) -> Outcome {
        let fail = |cause: String| Err(Failure::usage(cause).escaped());
        if !(1..=MAX_BROKERS).contains(&self.brokers) {
            return fail(format!("a cluster has 1 to {MAX_BROKERS} brokers, not {}", self.brokers));
        }
        if self.port.checked_add(self.brokers - 1).is_none() {
            return fail(format!("port {} leaves no room for {} brokers", self.port, self.brokers));
        }
        if let Some((key, _)) = self.config.iter().find(|(key, _)| FIXED_KEYS.split(' ').any(|fixed| fixed == key)) {
            return fail(format!("{key} cannot be set on a test cluster; `kafka-lab node` accepts it"));
        }
        let is_secured_by = |key: &str| self.secure && SECURED_BY.iter().any(|fixed| key.ends_with(fixed));
        if let Some((key, _)) = self.config.iter().find(|(key, _)| is_secured_by(key)) {
            return fail(format!("{key} cannot be set on a secured test cluster; `kafka-lab node` accepts it"));
        }
        for (index, (name, partitions)) in self.topics.iter().enumerate() {
            if let Some(why) = topic_name::invalid(name) {
                return fail(format!("cannot create topic {name:?}: {why}"));
            }
            if partitions.is_some_and(|partitions| !(1..=MAX_PARTITIONS).contains(&partitions)) {
                return fail(format!("topic {name} must have 1 to {MAX_PARTITIONS} partitions"));
            }
            if self.topics[..index].iter().any(|(earlier, _)| earlier == name) {
                return fail(format!("topic {name} is given twice"));
            }
        }
        Ok(())
    }

    fn replication_factor(&self, config: &ServerConfig) -> i16 {
        let is_set = config.node.properties.contains_key("default.replication.factor");
        if is_set { config.node.default_replication_factor } else { self.brokers.min(3) as i16 }
    }

    /// Reserves the port of node `id`, which is `port` or else a free one. `voter_port` is `None` for the controller.
    fn plan_node(&self, id: u16, port: u16, voter_port: Option<u16>) -> Outcome<(PlannedNode, ServerConfig)> {
        // The security settings name files that are written after the ports are known.
        let mut config = self.node_config(&self.node_properties(id, port, voter_port, false))?;
        let ports = Ports::reserve(&mut config)?;
        let (kind, listeners) = match voter_port {
            Some(_) => (NodeKind::Broker, &config.broker_listeners),
            None => (NodeKind::Controller, &config.controller_listeners),
        };
        let address = listeners[0].to_string();
        let properties = self.node_properties(id, listeners[0].port, voter_port, self.secure);
        Ok((PlannedNode { id: NodeId(id.into()), kind, address, properties, ports }, config))
    }

    fn node_properties(&self, id: u16, port: u16, voter_port: Option<u16>, secure: bool) -> Vec<(String, String)> {
        let protocol = if secure { "SASL_SSL" } else { "PLAINTEXT" };
        let (role, listener) = if id == CONTROLLER_ID { ("controller", "CONTROLLER") } else { ("broker", protocol) };
        let mut pairs = properties::parse(&format!(
            "process.roles={role}\nnode.id={id}\nlisteners={listener}://{HOST}:{port}\n\
             controller.listener.names=CONTROLLER\ncontroller.quorum.voters={CONTROLLER_ID}@{HOST}:{}",
            voter_port.unwrap_or(port)
        ));
        let presets = layout::presets(self.brokers, &self.config).into_iter().map(|preset| (preset.key, preset.value));
        pairs.extend(presets.chain(self.config.iter().cloned()));
        pairs
    }

    fn node_config(&self, pairs: &[(String, String)]) -> Outcome<ServerConfig> {
        let config = properties::read(pairs).map_err(|error| Failure::usage(error.to_string()))?;
        let node = &config.node;
        for (key, factor) in [
            ("offsets.topic.replication.factor", node.offsets_topic_replication_factor),
            ("share.coordinator.state.topic.replication.factor", node.share_coordinator_state_topic_replication_factor),
            ("transaction.state.log.replication.factor", node.transaction_state_log_replication_factor),
        ] {
            if i32::from(factor) > i32::from(self.brokers) {
                return Err(Failure::usage(format!("{key}={factor} needs {factor} brokers, not {}", self.brokers)));
            }
        }
        Ok(config)
    }
}

/// A running cluster of brokers and one controller, for tests. Dropping it stops the nodes and deletes their data.
pub struct TestCluster {
    /// The time to wait for a node to become alive.
    start_timeout: Duration,
    /// The administrator's login, if the cluster is secured.
    security: Option<Security>,
    // Fields are dropped in this order: the directory must outlast the nodes.
    supervisor: Background,
    directory: Directory,
}

impl TestCluster {
    /// Returns a builder whose defaults are one broker on a free port.
    pub fn builder() -> Builder {
        Builder { brokers: 1, port: 0, topics: Vec::new(), config: Vec::new(), secure: false }
    }

    /// Starts a cluster with the default options: one broker on a free port, and one controller.
    ///
    /// # Errors
    /// Fails for the same reasons as [`Builder::start`].
    pub fn start() -> Outcome<Self> {
        Self::builder().start()
    }

    /// Returns the `HOST:PORT` of every broker, separated by commas, for a client's `bootstrap.servers`. A broker keeps
    /// its port when it is restarted.
    pub fn bootstrap_servers(&self) -> &str {
        &self.supervisor.handle.bootstrap
    }

    /// Returns the cluster's directory, which `kafka-lab status` and the fault commands accept as `--dir`.
    pub fn dir(&self) -> &Path {
        self.directory.path()
    }

    /// Performs an action, such as killing or pausing a node or cutting a link, as `kafka-lab up` does. The controller
    /// is node 101.
    ///
    /// # Errors
    /// Fails if the action does not apply to the node's state, or if only the simulator supports it.
    pub fn act(&self, action: Action) -> Outcome {
        self.supervisor.request(|reply| Message::Act(action, reply))?.map_err(Failure::new)
    }

    /// Makes the brokers fail or delay matching requests, or drop their responses, as `kafka-lab fault add` does.
    ///
    /// # Errors
    /// Fails if the fault names an unknown API or error, or does not have exactly one effect.
    pub fn add_fault(&self, fault: RequestFault) -> Outcome {
        self.change_faults(FaultChange::Add(fault.into())).map(drop)
    }

    /// Returns the request faults, with how often each has fired.
    ///
    /// # Errors
    /// Fails if the cluster has stopped.
    pub fn faults(&self) -> Outcome<Vec<ActiveFault>> {
        self.change_faults(FaultChange::List)
    }

    /// Removes all request faults.
    ///
    /// # Errors
    /// Fails if the cluster has stopped.
    pub fn clear_faults(&self) -> Outcome {
        self.change_faults(FaultChange::Clear).map(drop)
    }

    fn change_faults(&self, change: FaultChange) -> Outcome<Vec<ActiveFault>> {
        let faults = self.supervisor.request(|reply| Message::Faults(change, reply))?;
        // A node obeys its orders in turn, so its report shows that it has the change.
        self.status()?;
        let faults = faults.map_err(|cause| Failure::usage(cause).escaped())?;
        Ok(faults.into_iter().map(ListedFault::into_active).collect())
    }

    pub(crate) fn is_secured(&self) -> bool {
        self.security.is_some()
    }

    /// Returns the brokers, with the administrator's login if the cluster is secured.
    pub(crate) fn target(&self) -> Target {
        Target { bootstrap: self.bootstrap_servers().into(), security: self.security.clone().unwrap_or_default() }
    }

    pub(crate) fn handle(&self) -> &Handle {
        &self.supervisor.handle
    }

    /// Returns what `kafka-lab status` prints: the state of each node, and the number of under-replicated partitions.
    ///
    /// # Errors
    /// Fails if the cluster has stopped.
    pub fn status(&self) -> Outcome<Status> {
        self.supervisor.request(Message::Status)
    }

    /// Waits until node `id` serves. A broker is then registered and unfenced, but may still be catching up.
    ///
    /// # Errors
    /// Fails if the node is not running, or is not alive after a minute and a broker session.
    pub fn wait_until_alive(&self, id: i32) -> Outcome {
        status::wait_until_alive(NodeId(id), self.start_timeout, || self.status())
    }

    /// Stops the broker with this `id` as a crash would. The controller elects new leaders after
    /// `broker.session.timeout.ms`, 9 s by default.
    ///
    /// # Errors
    /// Fails if there is no such broker.
    pub fn kill_broker(&mut self, id: i32) -> Outcome {
        let brokers: Vec<_> = self.status()?.nodes.into_iter().filter(|node| node.roles == "broker").collect();
        match brokers.iter().find(|broker| broker.id.0 == id) {
            Some(broker) if broker.is(NodeState::Down) => Ok(()),
            Some(broker) => self.act(Action::Kill { node: broker.id }),
            None => Err(Failure::usage(format!("there is no broker {id}; the ids are 1 to {}", brokers.len()))),
        }
    }

    /// Restarts a broker with its data, killing it first if it is running. Waits until the broker serves clients, which
    /// requires its previous broker session to expire.
    ///
    /// # Errors
    /// Fails if there is no such broker, or if it does not start.
    pub fn restart_broker(&mut self, id: i32) -> Outcome {
        self.kill_broker(id)?;
        self.act(Action::Start { node: NodeId(id) })?;
        self.wait_until_alive(id)
    }
}

impl fmt::Debug for TestCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestCluster").field("bootstrap_servers", &self.bootstrap_servers()).finish_non_exhaustive()
    }
}
