//! A simple blocking client for any Kafka cluster, with one request in flight. The CLI's admin commands use it.

mod connections;
pub(crate) mod overrides;
pub(crate) mod permissions;
mod pipeline;
pub(crate) mod read_only;
mod secure;
mod target;

use std::{
    io::{self, Read},
    net::{TcpStream, ToSocketAddrs},
    time::{Duration, Instant},
};

use bytes::Bytes;
use lab_client::tool::admin::{self, Destination, OFFSETS_BY_NAME, Transport};
use lab_common::id::Endpoint;
use lab_protocol::wire::{
    api::{ApiKey, Request},
    api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse},
    create_partitions::{CreatePartitionsRequest, CreatePartitionsTopic},
    create_topics::{CreatableTopic, CreatableTopicConfig, CreatableTopicResult, CreateTopicsRequest},
    describe_quorum::DescribeQuorumRequest,
    error::ErrorCode,
    frame,
    metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker},
    offset_fetch::{OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchResponseGroup},
};
use lab_runtime::{
    command::{AdminOutcome, AdminSender},
    machine::Part,
};

use self::secure::Stream;
pub use self::target::{Security, Target};
pub(crate) use self::{
    connections::{Connections, no_result},
    pipeline::Pipeline,
    target::{connector, login_of_jaas_file, property_in, token},
};
use crate::base::{
    failure::{Failure, Outcome, While},
    properties, tls,
};

const CLIENT_ID: &str = "kafka-lab";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(30);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(65);
/// The maximum response size, well above any legitimate response.
const MAX_RESPONSE_BYTES: usize = 256 << 20;

/// A connection to one broker, with the API versions that the broker supports.
#[derive(Debug)]
pub struct Client {
    stream: Stream,
    versions: Vec<ApiVersion>,
    correlation_id: i32,
    to: Endpoint,
    security: Security,
    /// When the SASL session is about to expire, if it ever does.
    log_in_again_at: Option<Instant>,
    /// Whether a request was left without a complete response, so that the connection is unusable.
    is_broken: bool,
}

/// Parses a bootstrap list: `HOST:PORT,HOST:PORT`. An empty host is `localhost`.
pub(crate) fn endpoints(bootstrap: &str) -> Outcome<Vec<Endpoint>> {
    let all = bootstrap.split(',').map(|text| {
        // Kafka's clients accept a listener's URL here.
        let text = text.split_once("://").map_or(text, |(_, rest)| rest);
        let endpoint = properties::address_of(text).map(properties::or_localhost);
        endpoint.ok_or_else(|| {
            Failure::usage(format!("--bootstrap {bootstrap}: expected HOST:PORT, such as 127.0.0.1:9092"))
        })
    });
    all.collect()
}

/// Converts a Kafka error code into a CLI failure whose message starts with `what`, the operation that failed. `text`
/// is the broker's error message, if any.
pub(crate) fn kafka_error(what: &str, code: i16, text: Option<&str>) -> Failure {
    let code = ErrorCode::from_code(code);
    let text = text.filter(|text| !text.is_empty()).unwrap_or_else(|| code.message());
    let mut failure = Failure::new(format!("{what}: {} ({text})", code.name()));
    failure.kafka_error = Some(code);
    failure
}

impl Client {
    /// Connects to the first reachable bootstrap address.
    pub fn connect(target: impl Into<Target>) -> Outcome<Self> {
        Self::connect_within(&target.into(), REQUEST_TIMEOUT)
    }

    /// Like [`Self::connect`], with a `timeout` for each response, so that a broker that hangs is passed over sooner.
    fn connect_within(Target { bootstrap, security }: &Target, timeout: Duration) -> Outcome<Self> {
        let (mut unreachable, mut rejected) = (String::new(), None);
        for endpoint in endpoints(bootstrap)? {
            match open_socket_with(&endpoint, timeout).map(|socket| Self::start(socket, &endpoint, security)) {
                Ok(Ok(client)) => return Ok(client),
                Ok(Err(failure)) => rejected = Some(failure),
                Err(failure) => unreachable = failure.to_string(),
            }
        }
        Err(rejected.unwrap_or_else(|| {
            Failure::new(unreachable).next(
                "Check that the cluster is running. `kafka-lab status` shows a cluster started by `kafka-lab up`.",
            )
        }))
    }

    /// Connects to a PLAINTEXT listener.
    pub(crate) fn connect_to(to: &Endpoint) -> Outcome<Self> {
        Self::connect_with(to, &Security::default())
    }

    pub(crate) fn connect_with(to: &Endpoint, security: &Security) -> Outcome<Self> {
        Self::start(open_socket(to)?, to, security)
    }

    /// Performs the TLS handshake, fetches the API versions and logs in.
    pub(crate) fn start(socket: TcpStream, to: &Endpoint, security: &Security) -> Outcome<Self> {
        let mut client = Self {
            stream: Stream::new(socket, to, security.tls.as_ref())?,
            versions: Vec::new(),
            correlation_id: 0,
            to: to.clone(),
            security: security.clone(),
            log_in_again_at: None,
            is_broken: false,
        };
        let response = client.api_versions()?;
        if response.error_code != 0 {
            return Err(kafka_error(&format!("{to} rejected the ApiVersions request"), response.error_code, None));
        }
        client.versions = response.api_keys;
        client.log_in()?;
        Ok(client)
    }

    /// Fetches the broker's API versions. If the broker rejects version 3 of the request, retries with version 0, which
    /// every broker supports (KIP-511).
    fn api_versions(&mut self) -> Outcome<ApiVersionsResponse> {
        let request = ApiVersionsRequest {
            client_software_name: CLIENT_ID.into(),
            client_software_version: env!("CARGO_PKG_VERSION").into(),
            ..Default::default()
        };
        let response = self.exchange(3, &request)?;
        match self.parse::<ApiVersionsRequest>(3, &response) {
            Ok(response) if response.error_code != ErrorCode::UnsupportedVersion as i16 => Ok(response),
            _ => self.call_version(0, &request),
        }
    }

    /// Connects to a broker that can take controller requests, such as CreateTopics. Under KRaft this is any broker,
    /// because brokers forward them (KIP-590). Under ZooKeeper it must be the controller itself.
    pub(crate) fn connect_to_controller(target: &Target) -> Outcome<Self> {
        let mut client = Self::connect(target)?;
        if client.has_quorum() {
            return Ok(client);
        }
        // A cluster that is starting, or electing a controller, briefly has no controller.
        let deadline = Instant::now() + CONTROLLER_TIMEOUT;
        while Instant::now() < deadline {
            let metadata = client.metadata(Some(&[]))?;
            if let Some(controller) = metadata.brokers.iter().find(|broker| broker.node_id == metadata.controller_id) {
                return client.connect_to_peer(controller);
            }
            std::thread::sleep(Duration::from_millis(200));
        }
        Err(Failure::new(format!("the cluster has had no controller for {} s", CONTROLLER_TIMEOUT.as_secs())))
    }

    /// Whether the cluster has a KRaft quorum. Brokers under ZooKeeper do not offer DescribeQuorum.
    pub(crate) fn has_quorum(&self) -> bool {
        self.supports::<DescribeQuorumRequest>()
    }

    /// Whether the broker and this client have a version of the request `R` in common.
    pub(crate) fn supports<R: Request>(&self) -> bool {
        self.negotiate::<R>(i16::MAX).is_ok()
    }

    /// Connects to a broker listed in a Metadata response.
    pub fn connect_to_broker(broker: &MetadataResponseBroker) -> Outcome<Self> {
        Self::connect_to(&Endpoint { host: broker.host.clone(), port: broker.port as u16 })
    }

    /// Connects to another broker of the same cluster, with this connection's security settings.
    pub(crate) fn connect_to_peer(&self, broker: &MetadataResponseBroker) -> Outcome<Self> {
        Self::connect_with(&Endpoint { host: broker.host.clone(), port: broker.port as u16 }, &self.security)
    }

    /// Returns this client with its socket's read timeout set to `within`. A later request fails if the broker sends
    /// nothing for that long.
    pub(crate) fn with_timeout(self, within: Duration) -> Outcome<Self> {
        self.stream
            .socket
            .set_read_timeout(Some(within))
            .doing(|| format!("cannot configure the connection to {}", self.to))?;
        Ok(self)
    }

    /// Sends `request` in the newest API version that both this client and the broker support, and blocks until it can
    /// return the response.
    pub fn call<R: Request>(&mut self, request: &R) -> Outcome<R::Response> {
        self.call_up_to(i16::MAX, request)
    }

    /// Like [`Self::call`], but uses at most version `max`.
    pub fn call_up_to<R: Request>(&mut self, max: i16, request: &R) -> Outcome<R::Response> {
        self.call_version(self.negotiate::<R>(max)?, request)
    }

    /// Like [`Self::call`], but builds the request from the negotiated version, for requests whose fields depend on it.
    pub(crate) fn call_with<R: Request>(&mut self, build: impl FnOnce(i16) -> R) -> Outcome<R::Response> {
        let version = self.negotiate::<R>(i16::MAX)?;
        self.call_version(version, &build(version))
    }

    /// Returns the newest version of the request `R`, at most `max`, that both this client and the broker support.
    /// Fails if there is none.
    fn negotiate<R: Request>(&self, max: i16) -> Outcome<i16> {
        self.version(R::KEY, *R::versions().start(), max.min(*R::versions().end()))
    }

    fn version(&self, key: ApiKey, min: i16, max: i16) -> Outcome<i16> {
        let theirs = self.versions.iter().find(|version| version.api_key == key.code());
        let theirs =
            theirs.ok_or_else(|| Failure::new(format!("{} does not support {} requests", self.to, key.name())))?;
        let version = theirs.max_version.min(max);
        if version < theirs.min_version.max(min) {
            let (low, high) = (theirs.min_version, theirs.max_version);
            return Err(Failure::new(format!(
                "{} supports {} versions {low}-{high}, but kafka-lab needs {min}-{max}",
                self.to,
                key.name()
            )));
        }
        Ok(version)
    }

    fn call_version<R: Request>(&mut self, version: i16, request: &R) -> Outcome<R::Response> {
        let response = self.exchange(version, request)?;
        self.parse::<R>(version, &response)
    }

    /// Sends `request` in API version `version`, and blocks until the response arrives. Returns the undecoded response,
    /// without its size prefix.
    fn exchange<R: Request>(&mut self, version: i16, request: &R) -> Outcome<Bytes> {
        if self.is_login_due() {
            self.log_in()?;
        }
        self.write_request(version, request)?;
        self.read_response(R::KEY)
    }

    fn is_login_due(&self) -> bool {
        self.log_in_again_at.is_some_and(|at| Instant::now() >= at)
    }

    /// Sends `request` with the next correlation ID.
    fn write_request<R: Request>(&mut self, version: i16, request: &R) -> Outcome {
        self.correlation_id = self.correlation_id.wrapping_add(1);
        let what = || format!("{} did not respond to {}", self.to, R::KEY.name());
        let parts = frame::try_request_parts(version, self.correlation_id, self.security.client_id(), request)
            .map_err(|error| Failure::new(frame::encode_error_text::<R>(version, &error)))?;
        let len: usize = parts.iter().map(Part::len).sum();
        let mut bytes = Vec::with_capacity(len + 4);
        bytes.extend((len as i32).to_be_bytes());
        for part in &parts {
            match part {
                Part::Bytes(part) => bytes.extend_from_slice(part),
                Part::File(_) => unreachable!("CLI requests have no file parts"),
            }
        }
        if self.security.is_read_only {
            let cluster = Target { bootstrap: self.to.to_string(), security: self.security.clone() };
            read_only::check(&cluster, &Bytes::copy_from_slice(&bytes[4..]))?;
        }
        self.is_broken = true;
        self.stream.send(&bytes).map_err(read_error).doing(what)
    }

    /// Blocks until the next response arrives, which is to a request of the API `key`. Returns it undecoded, without
    /// its size prefix.
    fn read_response(&mut self, key: ApiKey) -> Outcome<Bytes> {
        let what = || format!("{} did not respond to {}", self.to, key.name());
        let stream = &mut self.stream;
        let mut prefix = [0; 4];
        stream.read_exact(&mut prefix).map_err(read_error).doing(what)?;
        // A TLS alert begins with its type and the major version.
        if prefix.starts_with(&[0x15, 0x03]) {
            return Err(tls::SERVER_USES_TLS).doing(what);
        }
        let len = usize::try_from(i32::from_be_bytes(prefix)).ok().filter(|len| *len <= MAX_RESPONSE_BYTES);
        let len =
            len.ok_or_else(|| Failure::new(format!("{} is not a Kafka broker: invalid response size", self.to)))?;
        // Grow the buffer as data arrives instead of trusting the size prefix.
        let mut response = Vec::new();
        stream.take(len as u64).read_to_end(&mut response).map_err(read_error).doing(what)?;
        self.is_broken = response.len() < len;
        Ok(response.into())
    }

    fn parse<R: Request>(&self, version: i16, response: &Bytes) -> Outcome<R::Response> {
        self.parse_for::<R>(self.correlation_id, version, response)
    }

    /// Decodes the response to the request with the correlation ID `expected`.
    fn parse_for<R: Request>(&self, expected: i32, version: i16, response: &Bytes) -> Outcome<R::Response> {
        let (correlation_id, response) = frame::parse_response::<R>(version, response)
            .doing(|| format!("cannot decode the response from {}", self.to))?;
        if correlation_id != expected {
            return Err(Failure::new(format!("{} responded with the wrong correlation id", self.to)));
        }
        Ok(response)
    }

    /// Fetches the metadata of `topics`, or of all topics if `None`.
    pub fn metadata(&mut self, topics: Option<&[String]>) -> Outcome<MetadataResponse> {
        self.call(&metadata_request(topics))
    }

    /// Fetches all committed offsets of `groups`, which this broker must coordinate. Brokers older than Kafka 3.0 need
    /// one request per group (KIP-709).
    pub(crate) fn committed_offsets(&mut self, groups: &[String]) -> Outcome<Vec<OffsetFetchResponseGroup>> {
        let version = self.negotiate::<OffsetFetchRequest>(OFFSETS_BY_NAME)?;
        if version >= OffsetFetchRequest::BATCHED_SINCE {
            let group =
                |id: &String| OffsetFetchRequestGroup { group_id: id.clone(), topics: None, ..Default::default() };
            let request = OffsetFetchRequest { groups: groups.iter().map(group).collect(), ..Default::default() };
            return Ok(self.call_version(version, &request)?.groups);
        }
        let fetch = |id: &String| {
            let group = self.call_version(version, &OffsetFetchRequest::for_group(version, id))?.into_group();
            Ok(OffsetFetchResponseGroup { group_id: id.clone(), ..group })
        };
        groups.iter().map(fetch).collect()
    }
}

fn metadata_request(topics: Option<&[impl AsRef<str>]>) -> MetadataRequest {
    let topic = |name: &str| MetadataRequestTopic { name: Some(name.into()), ..Default::default() };
    let topics = topics.map(|names| names.iter().map(|name| topic(name.as_ref())).collect());
    MetadataRequest { topics, allow_auto_topic_creation: false, ..Default::default() }
}

pub(crate) fn open_socket(to: &Endpoint) -> Outcome<TcpStream> {
    open_socket_with(to, REQUEST_TIMEOUT)
}

fn open_socket_with(to: &Endpoint, read_timeout: Duration) -> Outcome<TcpStream> {
    let addresses = (to.host.as_str(), to.port).to_socket_addrs().doing(|| format!("cannot resolve {to}"))?;
    let mut result = Err(io::Error::other("the host has no address"));
    for address in addresses {
        result = TcpStream::connect_timeout(&address, CONNECT_TIMEOUT);
        if result.is_ok() {
            break;
        }
    }
    let socket = result.doing(|| format!("cannot connect to {to}"))?;
    let configuring = || format!("cannot configure the connection to {to}");
    socket.set_read_timeout(Some(read_timeout)).doing(configuring)?;
    socket.set_write_timeout(Some(REQUEST_TIMEOUT)).doing(configuring)?;
    socket.set_nodelay(true).doing(configuring)?;
    Ok(socket)
}

/// Returns the message for a read error, with clearer wording than the standard library's for a closed connection or a
/// timeout.
fn read_error(error: io::Error) -> String {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => {
            "it closed the connection, as a SASL listener does without a login (see --command-config)".into()
        }
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => "the request timed out".into(),
        _ => tls::explain(&error).unwrap_or_else(|| error.to_string()),
    }
}

impl AdminSender for &mut Client {
    type Answer = Outcome;

    fn ask<R: Request>(self, _: i16, request: &R, result: fn(&R::Response) -> Option<AdminOutcome>) -> Outcome {
        match result(&self.call(request)?) {
            Some((0, _)) => Ok(()),
            Some((code, text)) => Err(kafka_error(R::KEY.name(), code, text.as_deref())),
            None => Err(Failure::new(format!("the response from {} has no result for the request", self.to))),
        }
    }
}

/// Creates `topic` on the cluster at `bootstrap` with a CreateTopics request. `configs` holds the topic's settings as
/// (name, value) pairs.
pub fn create_topic(
    bootstrap: impl Into<Target>,
    topic: &str,
    partitions: i32,
    replication_factor: i16,
    configs: &[(String, String)],
) -> Outcome {
    let requested = new_topic(topic, partitions, replication_factor, configs);
    Ok(admin::create_topic(&mut Connections::new(bootstrap), requested)?)
}

/// Returns the entry of a CreateTopics request for `topic`.
pub(crate) fn new_topic(
    topic: &str,
    partitions: i32,
    replication_factor: i16,
    configs: &[(String, String)],
) -> CreatableTopic {
    let configs =
        configs.iter().map(|(name, value)| CreatableTopicConfig { name: name.clone(), value: Some(value.clone()) });
    CreatableTopic {
        name: topic.into(),
        num_partitions: partitions,
        replication_factor,
        configs: configs.collect(),
        ..Default::default()
    }
}

/// Returns what the controller would create for `topic`, or fails if it would reject it. Nothing is created.
pub(crate) fn validate_topic(cluster: &mut Connections, topic: CreatableTopic) -> Outcome<CreatableTopicResult> {
    let what = format!("cannot create topic {}", topic.name);
    let timeout_ms = CONTROLLER_TIMEOUT.as_millis() as i32;
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms, validate_only: true };

    let result = cluster.request("createTopics", Destination::Controller, &request, |_| 0)?.topics.pop();
    let result = result.ok_or_else(|| no_result(Some("topic")))?;
    match result.error_code {
        0 => Ok(result),
        code => Err(kafka_error(&what, code, result.error_message.as_deref()).next("No topic was created.")),
    }
}

/// Increases the number of partitions of `topic` to `count`.
pub(crate) fn add_partitions(cluster: &mut Connections, topic: &str, count: i32) -> Outcome {
    let topics = vec![CreatePartitionsTopic { name: topic.into(), count, assignments: None }];
    let timeout_ms = CONTROLLER_TIMEOUT.as_millis() as i32;
    let request = CreatePartitionsRequest { topics, timeout_ms, validate_only: false };
    let result = cluster.request("createPartitions", Destination::Controller, &request, |_| 0)?.results.pop();
    let result = result.ok_or_else(|| no_result(Some("topic")))?;
    match result.error_code {
        0 => Ok(()),
        code => Err(kafka_error(&format!("cannot add partitions to {topic}"), code, result.error_message.as_deref())),
    }
}

/// Returns a label, such as `topic` or `default`, for the `config_source` of a DescribeConfigs response (KIP-226).
pub(crate) fn config_source(code: i8) -> &'static str {
    match code {
        1 => "topic",
        2 => "broker",
        3 => "all brokers",
        4 => "server.properties",
        5 => "default",
        _ => "unknown",
    }
}
