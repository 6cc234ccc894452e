//! The definition of a world: nodes, clients, topics, traffic and delays. The same text format is used in the `library`
//! directory, at the start of a lesson and in links. Statements are separated by newlines or commas:
//!
//! ```text
//! sandbox
//! brokers=5
//! topic payments partitions=6 rf=3 retention.ms=60000
//! producer P3 acks=1 linger.ms=100
//! consumer B subscribe=payments group.id=billing runs=later
//! consumer C type=share subscribe=payments group.id=workers release=10%
//! group workers share.auto.offset.reset=earliest
//! broker 1 broker.rack=a
//! traffic payments every=400 keys="ana,bob" by=P3
//! accident "kill 1 | pause 2" at=9000
//! P1.acks=0
//! ```
//!
//! If the first statement is a scenario's name, that scenario is the base; otherwise the base is an empty three-broker
//! cluster. Later statements override earlier ones. Spaces may surround `=`, and `#` after a space starts a comment.
//! Numbers are milliseconds and bytes, as in Kafka. `options.rs`, `parts.rs` and `security` define all statements.

mod adjustments;
mod conflicts;
mod deployments;
mod diff;
mod draft;
mod externals;
mod groups;
mod identity;
mod library;
mod lines;
mod mirror;
mod options;
mod parts;
mod reach;
mod remote_storage;
mod security;
mod synonyms;
mod text;
mod topic_defaults;
mod topologies;
mod totals;

use lab_client::{
    client::{ApplicationConfig, ClientConfig, ConsumerConfig, PollingConfig, ProducerConfig},
    external::{Compatibility, TableSpec},
};
use lab_common::{
    id::{Endpoint, NodeId},
    sorted::SortedMap,
};
use lab_protocol::config::{
    NodeConfig, Voter,
    fields::{FIELDS, default_of_field},
};
use lab_runtime::{
    command::{Command, OffsetReset},
    machine::Time,
    view::{Action, Preset},
};
pub(crate) use parts::parse_node;

pub(crate) use self::library::starts;
use self::text::{Statement, statements};
pub use self::{
    draft::Draft,
    groups::GroupSpec,
    library::scenarios,
    lines::{Choice, Line, write},
    mirror::MirrorSpec,
    options::settings,
    security::SecuritySpec,
    text::ScenarioError,
};
pub(super) use self::{
    groups::widen_group_bounds,
    identity::{CLUSTER_ID, IDENTITY_KEYS},
    mirror::is_backup_broker,
    security::{INTERNAL_LISTENER, NODE_PRINCIPAL, entity_path},
    text::normalize,
    topic_defaults::name_listener,
};
use super::limits::{MAX_SCENARIO_BYTES, MAX_STATEMENTS};

/// The time in which the admin client creates the scenario's topics. Until then, no other client creates one.
const SETUP_MS: u64 = 10_000;

/// The port on which the nodes reach a broker. Clients use it too, unless the scenario declares listeners.
pub(super) const BROKER_PORT: u16 = 9092;

#[derive(Clone, Debug, PartialEq)]
pub struct TopicSpec {
    pub name: String,
    pub partitions: i32,
    pub replication_factor: i16,
    pub configs: Vec<(String, String)>,
}

/// A slow stream of records to `topic` that a scenario generates, so that a viewer can follow each one. From time
/// `from`, one record is sent every `every_ms`, by each of `producers` in turn.
#[derive(Clone, Debug, PartialEq)]
pub struct Traffic {
    pub from: Time,
    pub every_ms: u64,
    pub producers: Vec<NodeId>,
    pub topic: String,
    /// The record keys. Each record gets a random one of them, determined by the simulation's seed.
    pub keys: Vec<String>,
    /// The values of the generated records, used in rotation. If this list is empty, each record gets a numbered value
    /// instead.
    pub values: Vec<String>,
    /// A fixed list of records to send, once each and in order. Each is written `KEY=VALUE` or `VALUE`. If the list is
    /// not empty, the fields `keys` and `values` are ignored.
    pub records: Vec<String>,
}

impl Traffic {
    /// Returns the value for the next record, given the `count` of records already sent, by cycling through `values`.
    /// Returns `None` if `values` is empty.
    pub fn value(&self, count: usize) -> Option<String> {
        self.values.get(count.checked_rem(self.values.len())?).cloned()
    }
}

/// A steady stream of generated records that a scenario has one producer send to `topic`, starting at time `from`
/// ([`lab_runtime::command::Command::Load`]).
#[derive(Clone, Debug, PartialEq)]
pub struct Load {
    pub from: Time,
    pub producer: NodeId,
    pub topic: String,
    pub records_per_second: u32,
    pub size_bytes: u32,
    pub keys: u32,
}

/// A fault, such as killing a broker, that the scenario itself injects at the simulated time `at`, without any user
/// action.
#[derive(Clone, Debug, PartialEq)]
pub struct ScheduledFault {
    pub at: Time,
    /// The possible forms of the fault, each a sequence of actions. The simulation's seed selects one sequence, and its
    /// actions run in order.
    pub one_of: Vec<Vec<Action>>,
}

/// The definition of a simulation: its controllers, brokers, topics, clients, traffic, scheduled faults and latencies.
/// Together with a random seed, it determines the run.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// The scenario as one line of text that [`Scenario::parse`] accepts.
    pub name: String,
    pub controllers: Vec<NodeId>,
    /// The `kraft.version` with which the cluster starts: 1 for a dynamic quorum (KIP-853), or 0 for a static one that
    /// can be upgraded. With `None`, the nodes support only a static quorum.
    pub kraft_version: Option<i16>,
    /// The controllers that were started or formatted by an action, and so know no initial voters.
    pub joined_controllers: Vec<NodeId>,
    pub brokers: Vec<NodeId>,
    /// The base configuration of every broker and controller. Each node's ids, address and random seed are filled in
    /// when it starts.
    pub node_config: NodeConfig,
    /// Settings that apply to a single broker and override `node_config`, as (broker id, Kafka config name, value).
    pub of_one_broker: Vec<(NodeId, String, String)>,
    pub topics: Vec<TopicSpec>,
    pub groups: Vec<GroupSpec>,
    pub security: SecuritySpec,
    pub clients: Vec<ClientConfig>,
    /// The tables of the simulated database, a system outside Kafka that the scenario's applications can read from or
    /// write to.
    pub tables: Vec<TableSpec>,
    /// The names of the queues on the simulated queue broker, a message broker outside Kafka that the scenario's
    /// applications can use.
    pub queues: Vec<String>,
    /// The compatibility rule that the simulated schema registry applies to each new version of a schema.
    pub compatibility: Compatibility,
    /// The ids of the consumers that do not start with the simulation. Each one runs only after an `AddConsumer` action
    /// starts it.
    pub spare: Vec<NodeId>,
    pub traffic: Vec<Traffic>,
    pub loads: Vec<Load>,
    pub accidents: Vec<ScheduledFault>,
    /// The one-way network latency between any two nodes, in microseconds.
    pub latency_us: u64,
    /// The maximum random latency added to each request or response, in microseconds.
    pub jitter_us: u64,
    /// The bytes per second that each broker can send to clients and other brokers together, or 0 for no limit.
    pub bandwidth: u64,
    /// The number of log directories of each broker.
    pub disks: usize,
    /// Whether the nodes keep records that Kafka would lose, as real nodes do (`Disk::has_safeguards`).
    pub has_safeguards: bool,
    /// Whether a crash can lose the writes that a real node leaves to a worker (`Durability`).
    pub has_disk_workers: bool,
    /// The time that a simulated disk takes for one fsync, in microseconds. It runs from a node's `Sync` request until
    /// the node receives `Synced`.
    pub fsync_us: u64,
    /// The simulated duration of a background job in microseconds, from a node's `Job` request to the `JobDone` input.
    pub job_us: u64,
    /// The simulated time at which the web page starts showing the run. By then the cluster is up, its topics exist and
    /// traffic is flowing.
    pub opens_at: Time,
    pub mirror: Option<MirrorSpec>,
    /// The time that an operation on the object store takes, in microseconds, if the option `remote-storage` is set.
    pub remote_storage_us: Option<u64>,
}

impl Scenario {
    /// Parses a scenario from its text form, such as `sandbox,brokers=5`. The error message says what is wrong. If the
    /// text has several lines, the message also gives the line number.
    pub fn parse(text: &str) -> Result<Self, String> {
        Self::read(text).map_err(|mistake| if text.contains('\n') { mistake.to_string() } else { mistake.why })
    }

    /// Parses a scenario like [`Self::parse`], but its error holds the line number in a separate field. A caller that
    /// embeds the scenario in a larger file can then adjust that number.
    pub fn read(text: &str) -> Result<Self, ScenarioError> {
        let scenario = Self::read_statements(text, &mut |_, _| {})?;
        scenario.topology_error(text).map_or(Ok(scenario), Err)
    }

    /// Builds a scenario from the statements in `text`, without checking the applications' topologies. Calls `applied`
    /// with each statement and the scenario as it is after that statement.
    fn read_statements(text: &str, applied: &mut dyn FnMut(&Self, &Statement)) -> Result<Self, ScenarioError> {
        Self::read_with_cap(text, Self::cap_on_default_partitions(text), applied)
    }

    /// Like [`Self::read_statements`], but gives a topic at most `cap` partitions by default.
    fn read_with_cap(text: &str, cap: i32, applied: &mut dyn FnMut(&Self, &Statement)) -> Result<Self, ScenarioError> {
        if text.len() > MAX_SCENARIO_BYTES {
            let why = format!("the scenario is too long: {} bytes; write at most {MAX_SCENARIO_BYTES}", text.len());
            return Err(ScenarioError { line: 1, why });
        }
        let mut parsed = statements(text);
        if let Some(surplus) = parsed.get(MAX_STATEMENTS) {
            return Err(surplus.error(format!("the scenario is too long; write at most {MAX_STATEMENTS} statements")));
        }
        let first = parsed.first().cloned().unwrap_or(Statement { line: 1, text: String::new() });
        let mut scenario = if is_name(&first.text) {
            let text = library::text_of(&first.text).map_err(|why| first.error(why))?;
            parsed.remove(0);
            Self { name: first.text.clone(), ..Self::read(text)? }
        } else {
            Self::cluster("", 3, 3)
        };
        let last: SortedMap<_, _> =
            parsed.iter().enumerate().map(|(i, statement)| (statement.replaceable(), i)).collect();
        // Totals are enforced at the end, since a later statement may lower them. The error names the statement that
        // exceeded them.
        let mut excess = None;
        for (i, statement) in parsed.iter().enumerate() {
            let kind = statement.replaceable();
            if kind.is_some() && last[&kind] != i {
                continue;
            }
            scenario.apply_statement(&statement.text).map_err(|why| statement.error(why))?;
            scenario.node_config.num_partitions = scenario.node_config.num_partitions.min(cap);
            applied(&scenario, statement);
            scenario.name.push_str(if scenario.name.is_empty() { "" } else { "," });
            scenario.name.push_str(&statement.text);
            let line = excess.as_ref().map_or(statement.line, |excess: &ScenarioError| excess.line);
            excess = scenario.check_totals().err().map(|why| ScenarioError { line, why });
        }
        excess.map_or(Ok(()), Err)?;
        // A table, queue or application may be declared after the traffic that it receives.
        for i in 0..scenario.traffic.len() {
            if scenario.direct_receiver(&scenario.traffic[i].topic).is_some() {
                scenario.traffic[i].producers.clear();
            }
        }
        Ok(scenario)
    }

    /// A cluster without topics or clients, with Kafka's default settings. Controller ids start at 101 and broker ids
    /// at 1.
    #[doc(hidden)]
    pub fn cluster(name: &str, controllers: i32, brokers: i32) -> Self {
        let brokers: Vec<_> = (1..=brokers).map(NodeId).collect();
        let replication_factor = brokers.len().min(3) as i16;
        let node_config = NodeConfig {
            cluster_id: "c2ltdWxhdGVkLWxhYi0wMQ".into(),
            default_replication_factor: replication_factor,
            offsets_topic_replication_factor: replication_factor,
            transaction_state_log_replication_factor: replication_factor,
            transaction_state_log_min_isr: i32::from(replication_factor).min(2),
            share_coordinator_state_topic_replication_factor: replication_factor,
            share_coordinator_state_topic_min_isr: replication_factor.min(2),
            ..NodeConfig::default()
        };
        let mut scenario = Self {
            name: name.into(),
            controllers: Vec::new(),
            kraft_version: None,
            joined_controllers: Vec::new(),
            brokers,
            node_config,
            of_one_broker: Vec::new(),
            topics: Vec::new(),
            groups: Vec::new(),
            security: SecuritySpec::default(),
            clients: Vec::new(),
            tables: Vec::new(),
            queues: Vec::new(),
            compatibility: Compatibility::default(),
            spare: Vec::new(),
            traffic: Vec::new(),
            loads: Vec::new(),
            accidents: Vec::new(),
            latency_us: 4000,
            jitter_us: 500,
            bandwidth: 0,
            disks: 1,
            has_safeguards: false,
            has_disk_workers: false,
            fsync_us: 2000,
            job_us: 100,
            opens_at: Time::from_ms(5000),
            mirror: None,
            remote_storage_us: None,
        };
        scenario.set_controllers(controllers);
        scenario
    }

    fn set_controllers(&mut self, count: i32) {
        self.controllers = (101..101 + count).map(NodeId).collect();
        let voter = |&id: &NodeId| Voter { id, endpoint: controller_endpoint(id) };
        self.node_config.voters = self.controllers.iter().map(voter).collect();
    }

    #[doc(hidden)]
    pub fn producers(&self) -> impl Iterator<Item = &ProducerConfig> {
        self.clients.iter().filter_map(|c| if let ClientConfig::Producer(config) = c { Some(&**config) } else { None })
    }

    #[doc(hidden)]
    pub fn consumers(&self) -> impl Iterator<Item = &ConsumerConfig> {
        self.clients.iter().filter_map(|c| if let ClientConfig::Consumer(config) = c { Some(&**config) } else { None })
    }

    #[doc(hidden)]
    pub fn applications(&self) -> impl Iterator<Item = &ApplicationConfig> {
        let clients = self.clients.iter();
        clients.filter_map(|c| if let ClientConfig::Application(config) = c { Some(&**config) } else { None })
    }

    /// Returns the configuration for a new producer in this scenario, without adding it. It bootstraps from every
    /// broker and has Kafka's defaults.
    #[doc(hidden)]
    pub fn producer(&self, id: i32, name: &str) -> ProducerConfig {
        let bootstrap = self.bootstrap();
        let id = NodeId(id);
        ProducerConfig { id, name: name.into(), bootstrap, auto_creation_from_ms: SETUP_MS, ..Default::default() }
    }

    /// Returns the configuration for a new consumer in this scenario, without adding it. It reads the `orders` topic
    /// from the earliest offset.
    #[doc(hidden)]
    pub fn consumer(&self, id: i32, name: &str) -> ConsumerConfig {
        ConsumerConfig {
            id: NodeId(id),
            name: name.into(),
            bootstrap: self.bootstrap(),
            topics: vec!["orders".into()],
            auto_offset_reset: OffsetReset::Earliest,
            auto_creation_from_ms: SETUP_MS,
            // As in Java, fetch nothing more while records are waiting for a poll.
            max_buffered_records: 1,
            application: Some(PollingConfig::default()),
            ..Default::default()
        }
    }

    /// Returns the configuration for a new consume-transform-produce application in this scenario, without adding it.
    /// It consumes the `orders` topic and produces to `payments`.
    #[doc(hidden)]
    pub fn application(&self, id: i32, name: &str) -> ApplicationConfig {
        ApplicationConfig::new(self.consumer(id, name), self.producer(id, name))
    }

    /// Returns the broker and controller settings that this scenario changes from Kafka's defaults, each with its value
    /// and the default.
    pub fn presets(&self) -> Vec<Preset> {
        let preset = |name: &str| {
            let value = self.node_config.static_value(name)?;
            Some(Preset { key: name.into(), value, kafka_default: default_of_field(name) })
        };
        let names = FIELDS.iter().map(|field| field.name).chain(topic_defaults::in_properties(&self.node_config));
        names.filter_map(preset).collect()
    }

    /// Returns a node's rack, or `None` if it has none. A broker's rack is its `broker.rack` setting. Controllers have
    /// no such setting, so they are spread round-robin over the brokers' racks, starting with the first broker's rack.
    pub fn rack(&self, node: NodeId) -> Option<String> {
        if let Some(at) = self.controllers.iter().position(|id| *id == node) {
            let mut racks: Vec<String> = Vec::new();
            for rack in self.brokers.iter().filter_map(|id| self.rack(*id)) {
                if !racks.contains(&rack) {
                    racks.push(rack);
                }
            }
            return racks.get(at % racks.len().max(1)).cloned();
        }
        let own = self.of_one_broker.iter().rev().find(|(id, key, _)| *id == node && key == "broker.rack");
        own.map(|(_, _, rack)| rack.clone()).or_else(|| self.node_config.rack.clone())
    }

    /// Returns the commands with which the admin client sets up the cluster. The group configs come first, so that no
    /// broker knows a topic before it knows where a share group starts in it.
    pub(super) fn setup_commands(&self) -> impl Iterator<Item = Command> {
        let groups = self.groups.iter().filter(|group| !group.configs.is_empty()).cloned();
        let topics = self.topics.iter().cloned().map(|TopicSpec { name, partitions, replication_factor, configs }| {
            Command::CreateTopic { topic: name, partitions, replication_factor, configs }
        });
        groups.map(|GroupSpec { name, configs }| Command::ConfigureGroup { group: name, configs }).chain(topics)
    }

    /// Returns every broker's address on the listener that clients use by default.
    pub fn bootstrap(&self) -> Vec<Endpoint> {
        self.bootstrap_at(self.security.listeners.first().map_or(BROKER_PORT, |listener| listener.port))
    }
}

pub fn broker_endpoint(id: NodeId) -> Endpoint {
    Endpoint { host: format!("broker-{id}"), port: BROKER_PORT }
}

pub(crate) fn controller_endpoint(id: NodeId) -> Endpoint {
    Endpoint { host: format!("controller-{id}"), port: 9093 }
}

/// Whether `first`, the first statement of a scenario, looks like the name of a built-in scenario to extend. `sandbox`
/// does, but the options `brokers=5` and `quiet` do not. Does not check that the scenario exists.
fn is_name(first: &str) -> bool {
    !first.contains(|c: char| c == '=' || c.is_whitespace()) && !["quiet", "static"].contains(&first)
}

#[cfg(test)]
mod tests;
