//! Starts either system with the same settings, and manages the topics of its workloads.

use std::{
    cell::{Cell, RefCell},
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context, Result, ensure};
use lab_common::id::Uuid;
use lab_protocol::wire::{
    create_topics::{CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest},
    delete_topics::DeleteTopicsRequest,
    find_coordinator::FindCoordinatorRequest,
    metadata::MetadataRequest,
};
use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, pem::PemObject},
};
use xtask::{
    cluster::{Cluster, LabCluster, free_range, wait_port},
    peer::Peer,
};

use super::{
    connection::{Connection, check, retry},
    lookups,
};
use crate::security;

const CONFIG: [(&str, &str); 6] = [
    ("auto.create.topics.enable", "false"),
    ("log.cleaner.backoff.ms", "200"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.state.log.replication.factor", "1"),
];
/// Lets Kafka remove a deleted topic's files before the next row. The delay is also the period of that task.
const KAFKA_CONFIG: [(&str, &str); 2] = [("log.initial.task.delay.ms", "0"), ("log.segment.delete.delay.ms", "200")];

pub(super) struct Launcher<'a> {
    binary: &'a Path,
    jars: Option<PathBuf>,
    credentials: tempfile::TempDir,
    tls: Arc<ClientConfig>,
}

impl<'a> Launcher<'a> {
    pub(super) fn new(binary: &'a Path, jars: Option<PathBuf>) -> Result<Self> {
        let credentials = tempfile::tempdir()?;
        security::write_files(binary, credentials.path())?;
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(credentials.path().join("ca.pem"))?)?;
        #[allow(deprecated, reason = "a benchmark on loopback needs no post-quantum key exchange")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
        let tls = Arc::new(builder.with_root_certificates(roots).with_no_client_auth());
        Ok(Self { binary, jars, credentials, tls })
    }

    pub(super) fn lab(&self, nodes: usize) -> Result<Target> {
        self.start(nodes, "node-1/data", |port, config| LabCluster::up_at(self.binary, nodes, port, &[], config))
    }

    /// Returns `None` if Apache Kafka takes no part in the run.
    pub(super) fn kafka(&self, nodes: usize) -> Option<Result<Target>> {
        let jars = self.jars.as_ref()?;
        Some(self.start(nodes, "data1", |_, config| Peer::up_with(jars, nodes, &[config, &KAFKA_CONFIG].concat())))
    }

    /// Calls `up` with a free port and the settings, and waits for the brokers. Only a single node listens with TLS.
    fn start<C: Cluster + 'static>(
        &self,
        nodes: usize,
        log_dir: &str,
        up: impl FnOnce(u16, &[(&str, &str)]) -> Result<C>,
    ) -> Result<Target> {
        let port = free_range()?;
        let [plaintext, tls_address, controller] = [0, 1, 100].map(|step| format!("127.0.0.1:{}", port + step));
        let advertised = format!("PLAINTEXT://{plaintext},SSL://{tls_address}");
        let listeners = [
            ("controller.quorum.voters", format!("1@{controller}")),
            ("listeners", format!("{advertised},CONTROLLER://{controller}")),
            ("advertised.listeners", advertised),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT".into()),
            ("ssl.keystore.type", "PEM".into()),
            ("ssl.keystore.location", self.credentials.path().join("keystore.pem").display().to_string()),
        ];
        let mut config = CONFIG.to_vec();
        if nodes == 1 {
            config.extend(listeners.iter().map(|(key, value)| (*key, value.as_str())));
        }

        let cluster = up(port, &config)?;
        let bootstrap = if nodes == 1 { plaintext } else { cluster.bootstrap() };
        wait_port(&bootstrap)?;
        let target = Target {
            brokers: bootstrap.split(',').map(String::from).collect(),
            pids: cluster.pids()?,
            log_dir: cluster.dir().join(log_dir),
            tls_address,
            tls: self.tls.clone(),
            names: Cell::default(),
            topics: RefCell::default(),
            kept_topics: RefCell::default(),
            _cluster: Box::new(cluster),
        };

        let mut connection = target.connect()?;
        retry(|| {
            let brokers = connection.call(&MetadataRequest::default())?.brokers.len();
            ensure!(brokers == nodes, "only {brokers} of {nodes} brokers are unfenced");
            Ok(())
        })?;
        Ok(target)
    }
}

#[derive(Clone, Copy)]
pub(super) enum Listener {
    Plaintext,
    Tls,
}

#[derive(Clone)]
pub(super) struct Topic {
    pub name: String,
    pub id: Uuid,
    pub partitions: i32,
}

/// A running cluster of either system, which stops when it is dropped.
pub(super) struct Target {
    /// The plaintext addresses, in the order of the node IDs.
    pub brokers: Vec<String>,
    pub pids: Vec<u32>,
    /// The log directory of the first node.
    pub log_dir: PathBuf,
    tls_address: String,
    tls: Arc<ClientConfig>,
    names: Cell<u32>,
    /// The topics that [`Self::delete_topics`] deletes.
    topics: RefCell<Vec<String>>,
    kept_topics: RefCell<Vec<Topic>>,
    _cluster: Box<dyn Cluster>,
}

impl Target {
    pub(super) fn connect(&self) -> Result<Connection> {
        self.connect_to(Listener::Plaintext)
    }

    pub(super) fn connect_to(&self, listener: Listener) -> Result<Connection> {
        match listener {
            Listener::Plaintext => Connection::open(&self.brokers[0], None),
            Listener::Tls => Connection::open(&self.tls_address, Some(self.tls.clone())),
        }
    }

    /// Opens `count` connections. Each completes a request first, so that the listener's backlog cannot overflow.
    pub(super) fn connections(&self, count: usize, listener: Listener) -> Result<Vec<Connection>> {
        let mut connections = Vec::new();
        for _ in 0..count {
            let mut connection = self.connect_to(listener)?;
            connection.call(&MetadataRequest { topics: Some(Vec::new()), ..Default::default() })?;
            connections.push(connection);
        }
        Ok(connections)
    }

    /// Returns an unused name for a topic, a group or a transactional ID.
    pub(super) fn new_name(&self) -> String {
        self.names.set(self.names.get() + 1);
        format!("bench{:05}", self.names.get())
    }

    /// Creates a topic with a replica on every node, and waits until its leaders serve it.
    pub(super) fn create_topic(&self, partitions: i32, config: &[(&str, &str)]) -> Result<Topic> {
        let nodes = self.brokers.len() as i32;
        let assignment = |partition_index| CreatableReplicaAssignment {
            partition_index,
            broker_ids: (0..nodes).map(|replica| (partition_index + replica) % nodes + 1).collect(),
        };
        let setting =
            |&(name, value): &(&str, &str)| CreatableTopicConfig { name: name.into(), value: Some(value.into()) };
        let topics = vec![CreatableTopic {
            name: self.new_name(),
            num_partitions: -1,
            replication_factor: -1,
            assignments: (0..partitions).map(assignment).collect(),
            configs: config.iter().map(setting).collect(),
        }];
        let mut response = self.connect()?.call(&CreateTopicsRequest { topics, ..Default::default() })?;
        let created = response.topics.pop().context("CreateTopics returned no topic")?;
        check(created.error_code).context("creating a topic")?;
        self.topics.borrow_mut().push(created.name.clone());

        let topic = Topic { name: created.name, id: created.topic_id, partitions };
        for (address, partitions) in self.leaders(&topic) {
            let mut connection = Connection::open(address, None)?;
            retry(|| lookups::end_offsets(&mut connection, &topic, partitions.iter().copied()))?;
        }
        Ok(topic)
    }

    /// Returns a topic that later rows use too, which saves Kafka creating and deleting many partitions.
    pub(super) fn kept_topic(&self, partitions: i32) -> Result<Topic> {
        if let Some(topic) = self.kept_topics.borrow().iter().find(|topic| topic.partitions == partitions) {
            return Ok(topic.clone());
        }
        let topic = self.create_topic(partitions, &[])?;
        self.topics.borrow_mut().retain(|name| *name != topic.name);
        self.kept_topics.borrow_mut().push(topic.clone());
        Ok(topic)
    }

    /// Returns the address of each broker that leads partitions of `topic`, with those partitions.
    pub(super) fn leaders(&self, topic: &Topic) -> Vec<(&str, Vec<i32>)> {
        let led = |first| (first..topic.partitions).step_by(self.brokers.len()).collect();
        self.brokers.iter().map(String::as_str).zip((0..topic.partitions).map(led)).collect()
    }

    /// Deletes all but the kept topics, and waits until their files are gone, so that no later round pays for that.
    pub(super) fn delete_topics(&self) -> Result<()> {
        let request = DeleteTopicsRequest { topic_names: self.topics.take(), timeout_ms: 60_000, ..Default::default() };
        for topic in self.connect()?.call(&request)?.responses {
            check(topic.error_code).context("deleting a topic")?;
        }
        retry(|| {
            for entry in fs::read_dir(&self.log_dir)? {
                let name = entry?.file_name().display().to_string();
                ensure!(!request.topic_names.iter().any(|topic| name.starts_with(topic)), "{name} was not removed");
            }
            Ok(())
        })
    }

    pub(super) fn delete_all_topics(&self) -> Result<()> {
        self.topics.borrow_mut().extend(self.kept_topics.take().into_iter().map(|topic| topic.name));
        self.delete_topics()
    }

    /// Waits until the internal topic for this type of coordinator exists. Its partitions may still be loading.
    pub(super) fn start_coordinator(&self, key_type: i8) -> Result<()> {
        let request = FindCoordinatorRequest { key: "bench".into(), key_type, ..Default::default() };
        let mut connection = self.connect()?;
        retry(|| check(connection.call(&request)?.error_code))
    }

    /// Returns the `.log` files of the topic's first partition.
    pub(super) fn segments(&self, topic: &Topic) -> Result<Vec<PathBuf>> {
        let entries = fs::read_dir(self.log_dir.join(format!("{}-0", topic.name)))?;
        let mut files = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
        files.retain(|file| file.extension().is_some_and(|extension| extension == "log"));
        Ok(files)
    }

    pub(super) fn log_bytes(&self, topic: &Topic) -> Result<u64> {
        self.segments(topic)?.iter().map(|file| Ok(file.metadata()?.len())).sum()
    }
}
