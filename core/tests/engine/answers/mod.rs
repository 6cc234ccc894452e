//! Conformance tests for invalid, outdated and unusual requests. Every response in `core/testdata/answers/*.txt` was
//! recorded from Apache Kafka 4.4.0, and a simulated broker must give the same one.
//!
//! To record again, start one Kafka broker on loopback and run `KAFKA_PEER=127.0.0.1:9092 REWRITE=1 cargo test -p
//! lab-core --test engine answers`. Without `REWRITE`, this compares Kafka with the files; `ONLY=bad-requests` selects one
//! file, and `ANSWERS` names another directory. A file that starts with `brokers N` needs N brokers (node IDs 1, 2, ...)
//! and all their addresses: `127.0.0.1:9092,127.0.0.1:9093`. A file that contacts the controller directly takes its
//! address from `KAFKA_PEER_CONTROLLER`. A file that uses `stranger` needs a broker with an authorizer whose ACLs allow
//! everything from 127.0.0.1, all cluster and group operations from 127.0.0.3, and nothing else.
//! A file with the line `# disks N` needs N log directories, and `KAFKA_PEER_DISKS=N`.
//! A file that starts with `tiered` needs `KAFKA_PEER_TIERED=1` and a broker with `LocalTieredStorage`, set up as in
//! `xtask/conformance/src/compare/storage.rs`.
//!
//! | command | request |
//! |---|---|
//! | `create T [partitions=N] [rf=N] [CONFIG=VALUE...]`, `delete T`, `partitions T count=N` | CreateTopics, DeleteTopics, CreatePartitions |
//! | `config T CONFIG=VALUE` | IncrementalAlterConfigs |
//! | `init NAME [txn=ID] [pid=P] [epoch=E] [timeout=MS] [version=V]` | InitProducerId; NAME then stands for the producer ID |
//! | `produce T-P [acks=N] [version=V] BATCH...` | Produce; see below |
//! | `fetch T-P offset=N [epoch=E] [fetched=E] [version=V] [contents]` | Fetch; `contents` shows keys, values and headers |
//! | `stored T-P offset=N` | Fetch, showing the first batch |
//! | `offsets T-P timestamp=N [epoch=E] [version=V]` | ListOffsets |
//! | `epoch-end T-P of=E [epoch=E]` | OffsetForLeaderEpoch |
//! | `delete-records T-P offset=N` | DeleteRecords |
//! | `cluster [endpoint=N]` | DescribeCluster |
//! | `quorum [T-P]` | DescribeQuorum, for that partition or for none |
//! | `metadata T [version=V] [trailing=N]` | Metadata, without creating the topic, and with N trailing bytes |
//! | `coordinator G` | FindCoordinator, until the group's coordinator is ready; later requests go to it |
//! | `transactional ID` | the same for a transactional ID; see `answers/transactions.rs` |
//! | `share-coordinator`, `disconnect NAME` | see `answers/share.rs` |
//! | `other` | sends later requests to another broker |
//! | `friend`, `member`, `stranger` | switches the principal: all permissions, cluster and groups only, or none |
//! | `wait MS` | lets time pass |
//! | `elect`, `reassign`, `feature`, `unregister`, ... | controller requests; see `answers/reassignments.rs` |
//! | `join`, `sync`, `heartbeat`, `leave`, `commit`, ... | group coordinator requests; see `answers/groups.rs` |
//! | `ask API VERSIONS {field: value, ...}`, `ask-controller ...` | any request, even a malformed one, showing the full response; see `answers/ask.rs` |
//! | `key N vN` | whether a request with this key and version and a body of zeros gets a response |
//!
//! A batch is `null`, `empty`, `garbage`, `hex=` with all its bytes, or `records=N` with the options
//! `,pid=NAME,seq=N,producer-epoch=N,at=OFFSET`, `,crc=wrong`, `,count=N` (the count in the header), `,magic=N`,
//! `,transactional`, `,control`, `,gzip` and `,time=MS`.
//!
//! The flag `whole` shows every field of the response.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use bytes::Bytes;
use lab_common::id::{NodeId, Uuid};
use lab_protocol::{
    authorize::{Acl, ResourceType},
    wire::{
        api::{ApiKey, Request},
        error::ErrorCode,
        frame,
        records::Records,
    },
};
use lab_runtime::machine::Listener;
use lab_sim::sim::{ExternalResponse, Scenario, World};

mod ask;
mod fields;
use lab_testkit::files;
mod groups;
mod logs;
mod peer;
mod reassignments;
mod request;
mod response;
mod share;
mod transactions;

/// The principal that sends a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Principal {
    /// A test principal that has all permissions, as the cluster's own nodes do.
    Friend,
    /// A test principal that has all permissions on the cluster and on groups, but none on topics or transactional IDs.
    Member,
    /// A principal that has no ACL permissions.
    Stranger,
}

impl Principal {
    const fn principal(self) -> &'static str {
        match self {
            Self::Friend => "User:ANONYMOUS",
            Self::Member => "User:member",
            Self::Stranger => "User:stranger",
        }
    }

    /// Returns the loopback IP address from which this principal connects to a real Apache Kafka broker. That broker
    /// sees every user as ANONYMOUS, so its ACLs tell the principals apart by address.
    const fn address(self) -> [u8; 4] {
        match self {
            Self::Friend => [127, 0, 0, 1],
            Self::Stranger => [127, 0, 0, 2],
            Self::Member => [127, 0, 0, 3],
        }
    }

    /// Returns the ACLs that give each test principal its permissions in the simulated cluster.
    fn acls() -> Vec<Acl> {
        use ResourceType::{Cluster, Group, Topic, TransactionalId};
        let acl = |who: Self, resource_type| Acl { principal: who.principal().into(), resource_type };
        let all = [Topic, Group, Cluster, TransactionalId].map(|kind| acl(Self::Friend, kind));
        all.into_iter().chain([Cluster, Group].map(|kind| acl(Self::Member, kind))).collect()
    }
}

/// The controller's ID in the simulated cluster.
const CONTROLLER: NodeId = NodeId(101);

/// How long a request waits for its response.
const RESPONSE_LIMIT_MS: u64 = 3000;

/// The cluster that receives the test's requests: a simulated Kafka Lab cluster, or connections to real Apache Kafka
/// brokers.
enum Cluster {
    Simulated(Box<World>),
    Real(Vec<peer::Peer>),
}

impl Cluster {
    /// Creates a simulated cluster with this many `brokers`, or uses the real brokers listed in the environment
    /// variable `KAFKA_PEER` if it is set. Returns `None` if that variable lists a different number of brokers.
    fn new(brokers: usize, disks: usize, is_tiered: bool) -> Option<Self> {
        if let Ok(addresses) = std::env::var("KAFKA_PEER") {
            if std::env::var("KAFKA_PEER_DISKS").map_or(Ok(1), |count| count.parse()) != Ok(disks) {
                return None;
            }
            let peers: Vec<_> = addresses.split(',').map(|address| peer::Peer::new(address.into())).collect();
            let is_suitable = peers.len() == brokers && is_tiered == std::env::var_os("KAFKA_PEER_TIERED").is_some();
            return is_suitable.then_some(Self::Real(peers));
        }
        let mut scenario = Scenario::cluster("answers", 1, brokers as i32);
        scenario.disks = disks;
        scenario.node_config.group_initial_rebalance_delay_ms = 0;
        scenario.node_config.acls = Some(Principal::acls());
        if is_tiered {
            let settings =
                [("remote.log.storage.system.enable", "true"), ("remote.log.manager.task.interval.ms", "200")];
            scenario.node_config.properties.extend(settings.map(|(key, value)| (key.into(), value.into())));
            scenario.node_config.log_retention_check_interval_ms = 200;
        }
        let mut world = World::new(scenario, 1);
        world.run_for(5000);
        Some(Self::Simulated(Box::new(world)))
    }

    fn request(&mut self, broker: NodeId, frame: Bytes, who: Principal) -> ExternalResponse {
        match self {
            Self::Simulated(world) => world.request_as(who.principal(), broker, frame, RESPONSE_LIMIT_MS),
            Self::Real(_) if broker == CONTROLLER => {
                let address = std::env::var("KAFKA_PEER_CONTROLLER").expect("the address of Kafka's controller");
                peer::Peer::new(address).request(&frame, who)
            }
            Self::Real(peers) => peers[broker.0 as usize - 1].request(&frame, who),
        }
    }

    fn wait_ms(&mut self, ms: u64) {
        match self {
            Self::Simulated(world) => world.run_for(ms),
            Self::Real(peers) => peers[0].wait_ms(ms),
        }
    }
}

#[test]
fn a_broker_answers_as_kafka_did() {
    // A file is left unchanged if no matching cluster is available.
    let directory = std::env::var("ANSWERS").unwrap_or_else(|_| "answers".into());
    files::compare(&directory, |text| Ok(run(text).unwrap_or_else(|| text.to_owned())));
}

/// Maps shorthand commands in the test scripts, such as `elect`, to the API that each calls. The test that checks that
/// every API is covered needs this, because these commands do not name their API.
const SHORT: &[(&str, ApiKey)] = &[
    ("elect", ApiKey::ElectLeaders),
    ("reassign", ApiKey::AlterPartitionReassignments),
    ("reassignments", ApiKey::ListPartitionReassignments),
    ("unregister", ApiKey::UnregisterBroker),
    ("add-voter", ApiKey::AddRaftVoter),
    ("remove-voter", ApiKey::RemoveRaftVoter),
];

/// Tests that the test files cover every API that a broker advertises, with both an ordinary request and an
/// unauthorized one. ApiVersions, SASL and delegation token APIs need no unauthorized request, because they are handled
/// before authorization.
#[test]
fn every_api_that_clients_ask_has_its_answers() {
    let requested = |line: &str| {
        let (verb, rest) = line.split_once(' ')?;
        let short = SHORT.iter().find(|(short, _)| *short == verb).map(|(_, api)| api.name());
        let named = || rest.split(' ').next().filter(|_| verb.starts_with("ask"));
        short.or_else(named).map(str::to_owned)
    };
    let (mut served, mut rejected) = (BTreeSet::new(), BTreeSet::new());
    for file in files::files("answers") {
        let to_whom = if file.ends_with("refused.txt") { &mut rejected } else { &mut served };
        to_whom.extend(fs::read_to_string(file).unwrap().lines().filter_map(requested));
    }
    let comes_first =
        |name: &str| name == "ApiVersions" || name.starts_with("Sasl") || name.ends_with("DelegationToken");
    for name in ApiKey::ALL.iter().filter(|api| api.advertised(Listener::Broker).is_some()).map(|api| api.name()) {
        assert!(served.contains(name), "no file of testdata/answers asks {name}");
        assert!(comes_first(name) || rejected.contains(name), "refused.txt does not ask {name}");
    }
}

/// Runs the test script `text`, and returns it with the actual response after each command. Returns `None` if
/// `KAFKA_PEER` names a real cluster with a different number of brokers than the script needs.
fn run(text: &str) -> Option<String> {
    let brokers =
        text.lines().find_map(|line| line.strip_prefix("brokers ")).map_or(1, |n| n.parse().expect("a number"));
    let disks = text.lines().find_map(|line| line.strip_prefix("# disks ")).map_or(1, |n| n.parse().expect("a number"));
    let mut asker = TestClient {
        brokers,
        cluster: Cluster::new(brokers, disks, text.lines().any(|line| line == "tiered"))?,
        server: NodeId(1),
        who: Principal::Friend,
        last: String::new(),
        producers: BTreeMap::new(),
        members: BTreeMap::new(),
        topic_ids: Vec::new(),
        drawn: Vec::new(),
        connections: BTreeMap::new(),
    };
    let mut printed = String::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        printed += line;
        printed.push('\n');
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let response = asker.command(line);
        printed += "----\n";
        printed += &response;
        printed.push('\n');
        if lines.next_if_eq(&"----").is_some() {
            while lines.next_if(|line| !line.is_empty()).is_some() {}
        }
    }
    Some(printed)
}

struct TestClient {
    brokers: usize,
    cluster: Cluster,
    /// The broker that requests currently go to.
    server: NodeId,
    who: Principal,
    /// The last response, formatted with `Debug`. A test script command with the flag `whole` prints this instead of a
    /// summary.
    last: String,
    /// The producer ID and epoch of each producer, keyed by the name that the test script gave it.
    producers: BTreeMap<String, (i64, i16)>,
    /// The member ID and generation of each group member, keyed by the name that the test script gave it.
    members: BTreeMap<String, (String, i32)>,
    /// The (name, ID) of each topic whose ID a test script has requested by writing `@name`. Printed responses show the
    /// name in place of the ID.
    topic_ids: Vec<(String, Uuid)>,
    /// The values that the cluster generated, such as member IDs, as (placeholder name, value) pairs. These values vary
    /// between runs, so the test output shows the placeholder instead.
    drawn: Vec<(String, String)>,
    /// The connections that stay open, keyed by the name that the test script gave each.
    connections: BTreeMap<String, share::Connection>,
}

/// The arguments of a command: plain words or `name=value` pairs.
struct CommandArgs<'a>(Vec<&'a str>);

impl<'a> CommandArgs<'a> {
    fn get(&self, name: &str) -> Option<&'a str> {
        self.0.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
    }

    fn number<T: TryFrom<i64>>(&self, name: &str, otherwise: T) -> T {
        self.get(name).map_or(otherwise, |text| {
            let number: i64 = text.parse().unwrap_or_else(|_| panic!("{name}={text}"));
            T::try_from(number).unwrap_or_else(|_| panic!("{name}={text} is too large"))
        })
    }

    fn flag(&self, name: &str) -> bool {
        self.0.contains(&name)
    }

    /// Returns the command's `name=value` arguments whose names are not in `names`, as (name, value) pairs.
    fn others(&self, names: &[&str]) -> Vec<(String, String)> {
        let pairs = self.0.iter().filter_map(|word| word.split_once('='));
        pairs.filter(|(name, _)| !names.contains(name)).map(|(n, v)| (n.into(), v.into())).collect()
    }
}

fn name_of(code: i16) -> String {
    if code == 0 { "NONE".into() } else { ErrorCode::from_code(code).name().into() }
}

/// Splits `a-topic-0` into topic and partition.
fn split(partition: &str) -> (String, i32) {
    let (topic, index) = partition.rsplit_once('-').expect("topic-partition");
    (topic.into(), index.parse().expect("a number after the topic"))
}

impl TestClient {
    fn request<R: Request>(&mut self, version: i16, request: &R) -> Result<R::Response, String> {
        self.request_with_trailing(version, request, 0)
    }

    /// Sends a request followed by `zeros` zero bytes in the same frame.
    fn request_with_trailing<R: Request>(
        &mut self,
        version: i16,
        request: &R,
        zeros: usize,
    ) -> Result<R::Response, String> {
        let mut frame = Records::Parts(frame::request_parts(version, 1, "answers", request)).bytes().to_vec();
        frame.resize(frame.len() + zeros, 0);
        let frame = Bytes::from(frame);
        match self.cluster.request(self.server, frame, self.who) {
            ExternalResponse::Frame(bytes) => {
                let response = frame::parse_response::<R>(version, &bytes).expect("a response").1;
                self.last = format!("{response:?}");
                Ok(response)
            }
            ExternalResponse::Closed => Err("the connection is closed".into()),
            ExternalResponse::Refused => Err("no connection is accepted".into()),
            ExternalResponse::Nothing => Err("no answer".into()),
        }
    }

    fn command(&mut self, line: &str) -> String {
        let words = CommandArgs(line.split_whitespace().collect());
        let (verb, what) = (words.0[0], words.0.get(1).copied().unwrap_or_default());
        let response = match verb {
            "brokers" => Ok(format!("{} of them", self.brokers)),
            "tiered" => Ok("NONE".into()),
            "other" => {
                self.server = NodeId(self.server.0 % self.brokers as i32 + 1);
                Ok("NONE".into())
            }
            "friend" | "member" | "stranger" => {
                self.who = match verb {
                    "friend" => Principal::Friend,
                    "member" => Principal::Member,
                    _ => Principal::Stranger,
                };
                Ok("NONE".into())
            }
            "wait" => {
                self.cluster.wait_ms(what.parse().expect("milliseconds"));
                Ok("NONE".into())
            }
            "create" => self.create(what, &words),
            "delete" => self.delete(what),
            "partitions" => self.partitions(what, &words),
            "config" => self.config(what, &words),
            "init" => self.init(what, &words),
            "transactional" => self.transactional(what),
            "share-coordinator" => self.share_coordinator(),
            "disconnect" => Ok(self.disconnect(what)),
            "produce" => self.produce(what, &words),
            "fetch" => self.fetch(what, &words),
            "stored" => self.stored(what, &words),
            "offsets" => self.offsets(what, &words),
            "epoch-end" => self.epoch_end(what, &words),
            "delete-records" => self.delete_records(what, &words),
            "cluster" => self.describe_cluster(&words),
            "quorum" => self.describe_quorum(what),
            "metadata" => self.metadata(what, &words),
            "ask" | "ask-controller" => Ok(self.ask_fields(line)),
            "key" => Ok(self.key(what, &words)),
            _ => self
                .reassignments(verb, &words)
                .or_else(|| self.group(verb, what, &words))
                .unwrap_or_else(|| panic!("unknown command {line}")),
        };
        response.unwrap_or_else(|why| why)
    }
}
