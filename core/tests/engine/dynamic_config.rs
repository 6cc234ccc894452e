//! Tests that dynamic settings have the effects that the lab reports for them (KIP-226).
//!
//! Each dynamic broker key that the lab acts on is changed on a running simulated cluster. The cluster must then behave
//! like one that had the value in `server.properties`, and differently from one without it.

use std::collections::{BTreeMap, BTreeSet};

use lab_common::id::NodeId;
use lab_protocol::{
    config::{
        NodeConfig, fields,
        table::{self, Scope, Update},
    },
    wire::{
        api::Request,
        api_versions::ApiVersionsRequest,
        batch::BatchBuilder,
        consumer_group_heartbeat::ConsumerGroupHeartbeatRequest,
        error::ErrorCode,
        fetch::{FetchPartition, FetchRequest, FetchTopic},
        find_coordinator::FindCoordinatorRequest,
        frame,
        list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
        metadata::MetadataRequest,
        produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
        records::Records,
        share_group_heartbeat::ShareGroupHeartbeatRequest,
    },
};
use lab_runtime::{
    command::admin,
    trace::EventKind,
    view::{Action, RemoteStorageFault},
};
use lab_server::{
    metadata::{configs::without_effect, image::MetadataImage},
    replica::settings::Settings,
};
use lab_sim::sim::{ExternalResponse, Scenario, TopicSpec, World};

type Properties = &'static [(&'static str, &'static str)];
/// A function that exercises the test cluster, for example by producing records, and returns its observations as text.
/// Tests compare the observations of differently configured clusters.
type Workload = fn(&mut Cluster) -> Vec<String>;

/// The wall-clock time at which every simulation starts, in Unix milliseconds.
const EPOCH_MS: i64 = 1_767_225_600_000;
const BROKER: NodeId = NodeId(1);

const PLAIN: Properties = &[];
const GZIP: Properties = &[("compression.type", "gzip")];
const FLUSH_SCHEDULER: Properties = &[("log.flush.scheduler.interval.ms", "200"), ("log.flush.interval.ms", "3600000")];
const ROLLING: Properties = &[("log.roll.ms", "2000")];
const EXPIRING: Properties = &[("log.roll.ms", "2000"), ("log.retention.ms", "2000")];
const COMPACTED: Properties =
    &[("log.cleanup.policy", "compact"), ("log.roll.ms", "2000"), ("log.cleaner.backoff.ms", "500")];
const NEVER_ROLLED: Properties = &[("log.cleanup.policy", "compact"), ("log.cleaner.backoff.ms", "500")];
const IDLE_CLEANER: Properties =
    &[("log.cleanup.policy", "compact"), ("log.roll.ms", "2000"), ("log.cleaner.backoff.ms", "3600000")];
const TINY_OFFSET_MAP: Properties = &[
    ("log.cleanup.policy", "compact"),
    ("log.roll.ms", "2000"),
    ("log.cleaner.backoff.ms", "500"),
    ("log.cleaner.io.buffer.load.factor", "0.00001"),
];

/// One test case per dynamic broker setting, as (name, new value, other broker properties that the change needs,
/// workload that shows its effect).
const CASES: &[(&str, &str, Properties, Workload)] = &[
    ("compression.gzip.level", "1", GZIP, write_records),
    ("compression.type", "gzip", PLAIN, write_records),
    ("log.cleaner.backoff.ms", "500", IDLE_CLEANER, write_records),
    ("log.cleaner.dedupe.buffer.size", "2000000", TINY_OFFSET_MAP, write_records),
    ("log.cleaner.delete.retention.ms", "0", COMPACTED, write_records),
    ("log.cleaner.io.buffer.load.factor", "0.0000002", COMPACTED, write_records),
    ("log.cleaner.max.compaction.lag.ms", "1000", NEVER_ROLLED, write_records),
    ("log.cleaner.min.cleanable.ratio", "0.99", COMPACTED, write_records),
    ("log.cleaner.min.compaction.lag.ms", "3600000", COMPACTED, write_records),
    ("log.cleanup.policy", "delete", COMPACTED, write_records),
    ("log.flush.interval.messages", "1", PLAIN, lose_power),
    ("log.flush.interval.ms", "100", FLUSH_SCHEDULER, lose_power),
    ("log.index.interval.bytes", "1000000", ROLLING, write_records),
    ("log.index.size.max.bytes", "36", PLAIN, write_records),
    ("log.message.timestamp.after.max.ms", "10", PLAIN, send_unusual_batches),
    ("log.message.timestamp.before.max.ms", "10", PLAIN, send_unusual_batches),
    ("log.message.timestamp.type", "LogAppendTime", PLAIN, send_unusual_batches),
    ("log.retention.bytes", "1", ROLLING, write_records),
    ("log.retention.ms", "2000", ROLLING, write_records),
    ("log.roll.jitter.ms", "2000", ROLLING, write_records),
    ("log.roll.ms", "2000", PLAIN, write_records),
    ("log.segment.bytes", "1048576", PLAIN, send_unusual_batches),
    ("log.segment.delete.delay.ms", "0", EXPIRING, write_records),
    ("message.max.bytes", "1000", PLAIN, send_unusual_batches),
    ("min.insync.replicas", "2", PLAIN, stop_the_follower),
    ("producer.id.expiration.ms", "1000", PLAIN, send_unusual_batches),
    ("transaction.partition.verification.enable", "false", PLAIN, send_unusual_batches),
    ("unclean.leader.election.enable", "true", PLAIN, lose_the_leader),
];

/// The dynamic broker settings that have their own test instead of an entry in `CASES`. Most of those tests are in this
/// file. `log.preallocate` needs a real disk, so it is tested in `native/tests/suite/settings.rs`. `cordoned.log.dirs` is
/// tested in `core/testdata/sim/cordon.txt`, and tiered storage in the scripts `tiered-*.txt` beside it. The recorded
/// responses in `core/testdata/answers` cover dead letters, streams groups and `max.decompressed.message.bytes`.
const TESTED_SEPARATELY: &[&str] = &[
    // Only real nodes have these levels. See `native/tests/suite/cluster/codecs.rs`.
    "compression.lz4.level",
    "compression.zstd.level",
    "cordoned.log.dirs",
    "group.consumer.assignment.interval.ms",
    "group.share.assignment.interval.ms",
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "follower.fetch.last.tiered.offset.enable",
    "group.streams.assignment.interval.ms",
    "log.local.retention.bytes",
    "log.local.retention.ms",
    "log.preallocate",
    "log.remote.copy.lag.bytes",
    "log.remote.copy.lag.ms",
    "max.decompressed.message.bytes",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.fetch.max.bytes.per.second",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
];

fn configured(mut config: NodeConfig, properties: &[(&str, &str)]) -> NodeConfig {
    for &(key, value) in properties {
        config.properties.insert(key.into(), value.into());
        if let Some(field) = fields::field(key) {
            field.set(&mut config, value);
        }
    }
    config
}

/// A simulated test cluster of two brokers. Its topic `t` has one partition, with a replica on each broker.
struct Cluster {
    world: World,
    leader: NodeId,
}

impl Cluster {
    fn start(properties: &[(&str, &str)]) -> Self {
        let mut scenario = Scenario::cluster("dynamic-config", 1, 2);
        let always = [("log.retention.check.interval.ms", "500"), ("listeners", "PLAINTEXT://:9092")];
        scenario.node_config = configured(scenario.node_config, &[&always, properties].concat());
        scenario.topics.push(TopicSpec { name: "t".into(), partitions: 1, replication_factor: 2, configs: Vec::new() });
        let mut cluster = Self { world: World::new(scenario, 1), leader: BROKER };
        cluster.world.set_tracing(true);
        cluster.world.run_for(5000);
        cluster.leader = cluster.leader_known_to(BROKER);
        cluster
    }

    fn send<R: Request>(&mut self, broker: NodeId, version: i16, request: &R, limit_ms: u64) -> ExternalResponse {
        self.world.request(broker, Records::Parts(frame::request_parts(version, 1, "test", request)).bytes(), limit_ms)
    }

    fn call<R: Request>(&mut self, broker: NodeId, version: i16, request: &R) -> R::Response {
        match self.send(broker, version, request, 5000) {
            ExternalResponse::Frame(bytes) => frame::parse_response::<R>(version, &bytes).unwrap().1,
            other => panic!("{other:?} for {:?}", R::KEY),
        }
    }

    /// Changes the dynamic `settings` of the broker whose ID is `broker`, or the default for all brokers if `broker` is
    /// empty. The request goes to node `via`. Then runs the simulation until the change has taken effect.
    fn alter(&mut self, via: NodeId, broker: &str, settings: &[(&str, &str)]) {
        let mut request = admin::configure_topic(broker.into(), settings.iter().map(|&(k, v)| (k.into(), v.into())));
        request.resources[0].resource_type = 4;
        let response = self.call(via, 1, &request);
        assert_eq!(response.responses[0].error_code, 0, "{settings:?}: {response:?}");
        self.run_to_next_second();
        self.run_to_next_second();
    }

    /// Advances the simulation to the next whole second. This keeps the runs that a test compares in step, even if
    /// their requests took different times.
    fn run_to_next_second(&mut self) {
        self.world.run_for(1000 - self.world.now().as_ms() % 1000);
    }

    fn leader_known_to(&mut self, broker: NodeId) -> NodeId {
        let metadata = self.call(broker, 12, &MetadataRequest { topics: None, ..Default::default() });
        let topic = metadata.topics.iter().find(|topic| topic.name.as_deref() == Some("t")).unwrap();
        NodeId(topic.partitions[0].leader_id)
    }

    fn follower(&self) -> NodeId {
        NodeId(3 - self.leader.0)
    }

    fn batch(&self, mut builder: BatchBuilder, age_ms: i64, records: &[(&str, Option<&[u8]>)]) -> Records {
        for (key, value) in records {
            builder.push(EPOCH_MS + self.world.now().as_ms() as i64 - age_ms, Some(key.as_bytes()), *value, &[]);
        }
        builder.build().into()
    }

    fn produce(&mut self, transactional_id: Option<&str>, records: Records) -> String {
        let partition_data = vec![PartitionProduceData { index: 0, records }];
        let topic_data = vec![TopicProduceData { name: "t".into(), partition_data, ..Default::default() }];
        let transactional_id = transactional_id.map(str::to_owned);
        let request = ProduceRequest { transactional_id, acks: -1, timeout_ms: 3000, topic_data };
        let response = self.call(self.leader, 7, &request);
        let partition = &response.responses[0].partition_responses[0];
        let error = ErrorCode::from_code(partition.error_code).name();
        format!("{error}, stamped by the broker: {}", partition.log_append_time_ms >= 0)
    }

    /// Returns the names and sizes of the segment and index files of partition `t-0` on its leader, as text for
    /// comparing runs.
    fn files(&self) -> String {
        let files = self.world.disk(self.leader).unwrap().files();
        let files = files.filter(|(name, _)| name.starts_with("t-0/0") && !name.contains(".snapshot"));
        format!("{:?}", files.collect::<Vec<_>>())
    }

    fn act(&mut self, action: &Action, then_ms: u64) {
        self.world.act(action).unwrap();
        self.world.run_for(then_ms);
    }
}

/// Produces one batch per second, with repeated keys and tombstones, and then waits for the log cleaner. Returns two
/// strings: the leader's log files with their sizes, and the number of compaction passes.
fn write_records(cluster: &mut Cluster) -> Vec<String> {
    let value: String = (0..1500).map(|n| (n * n % 9973).to_string()).collect();
    let value = Some(value.as_bytes());
    for n in 0..10 {
        let (unique, deleted) = (format!("unique-{n}"), format!("deleted-{n}"));
        let records = [("a", value), ("b", value), (&unique, Some(&b"v"[..])), (&deleted, None)];
        let batch = cluster.batch(BatchBuilder::new(), 0, &records);
        assert!(cluster.produce(None, batch).starts_with("NONE"));
        cluster.run_to_next_second();
    }
    cluster.world.run_for(3000);
    let cleanings = cluster.world.events_since(0).filter(|event| matches!(event.kind, EventKind::LogCleaned { .. }));
    vec![cluster.files(), format!("{} cleanings", cleanings.count())]
}

/// Produces batches that the broker may reject, depending on its settings. They include old, future and large batches,
/// a gap in a producer's sequence numbers, and a transactional batch outside a transaction. Returns the result of each
/// Produce request, followed by a listing of the leader's log files.
fn send_unusual_batches(cluster: &mut Cluster) -> Vec<String> {
    let (small, large) = ([("k", Some(&b"v"[..]))], vec![b'x'; 600_000]);
    let mut seen = Vec::new();
    let batch = cluster.batch(BatchBuilder::new().producer(7, 0, 0), 0, &small);
    seen.push(cluster.produce(None, batch));
    for (age_ms, value) in [(60_000, &b"old"[..]), (-60_000, b"future"), (0, &large), (0, &large)] {
        let batch = cluster.batch(BatchBuilder::new(), age_ms, &[("k", Some(value))]);
        seen.push(cluster.produce(None, batch));
    }
    cluster.world.run_for(3000);
    let batch = cluster.batch(BatchBuilder::new().producer(7, 0, 50), 0, &small);
    seen.push(cluster.produce(None, batch));
    let batch = cluster.batch(BatchBuilder::new().producer(8, 0, 0).transactional(), 0, &small);
    seen.push(cluster.produce(Some("never-begun"), batch));
    seen.push(cluster.files());
    seen
}

/// Produces a few batches, and cuts the leader's power a second later. Returns the log files that its disk has kept.
fn lose_power(cluster: &mut Cluster) -> Vec<String> {
    for _ in 0..5 {
        let batch = cluster.batch(BatchBuilder::new(), 0, &[("k", Some(&[b'x'; 5000]))]);
        assert!(cluster.produce(None, batch).starts_with("NONE"));
    }
    cluster.world.run_for(1000);
    cluster.act(&Action::PowerLoss { node: cluster.leader }, 100);
    vec![cluster.files()]
}

fn stop_the_follower(cluster: &mut Cluster) -> Vec<String> {
    cluster.act(&Action::Stop { node: cluster.follower() }, 5000);
    let batch = cluster.batch(BatchBuilder::new(), 0, &[("k", None)]);
    vec![cluster.produce(None, batch)]
}

/// A workload that stops the follower, then the leader, and restarts only the follower, which is now out of sync.
/// Returns text that says whether that replica was elected leader.
fn lose_the_leader(cluster: &mut Cluster) -> Vec<String> {
    let (leader, follower) = (cluster.leader, cluster.follower());
    cluster.act(&Action::Stop { node: follower }, 5000);
    cluster.act(&Action::Stop { node: leader }, 5000);
    cluster.act(&Action::Start { node: follower }, 8000);
    vec![format!("has a leader: {}", cluster.leader_known_to(follower) == follower)]
}

/// Starts a cluster with `properties`, applies the dynamic setting `change`, and returns what `workload` observes.
/// Without a `change`, it alters a harmless setting, so that all runs take the same steps.
fn observe(properties: &[(&str, &str)], change: Option<(&str, &str)>, workload: Workload) -> Vec<String> {
    let mut cluster = Cluster::start(properties);
    cluster.alter(BROKER, "", &[change.unwrap_or(("background.threads", "11"))]);
    workload(&mut cluster)
}

#[test]
fn a_change_at_run_time_acts_like_the_same_line_in_the_file() {
    let mut failures = Vec::new();
    let mut baselines = BTreeMap::new();
    for &(key, value, base, workload) in CASES {
        let unchanged = baselines.entry((base, workload as usize)).or_insert_with(|| observe(base, None, workload));
        let in_file = observe(&[base, &[(key, value)]].concat(), None, workload);
        let at_run_time = observe(base, Some((key, value)), workload);
        if in_file == *unchanged {
            failures.push(format!("{key} has no effect on {in_file:?}"));
        } else if at_run_time != in_file {
            failures.push(format!("{key}: {at_run_time:?} at run time, but {in_file:?} from the file"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_dynamic_key_that_is_reported_to_work_has_a_test() {
    let dynamic = table::keys(Scope::Broker).iter().filter(|key| key.update != Update::ReadOnly).map(|key| key.name);
    // The simulator has no key stores. `native/tests/suite/tls.rs` tests that a change reloads a listener's stores.
    let simulated = dynamic.filter(|key| !key.starts_with("ssl."));
    let reported: BTreeSet<&str> = simulated.filter(|key| without_effect(Scope::Broker, key).is_none()).collect();
    let tested = CASES.iter().map(|case| case.0).chain(TESTED_SEPARATELY.iter().copied()).collect();
    assert_eq!(reported, tested);
    assert!(without_effect(Scope::Broker, "listener.name.plaintext.max.connections").is_none());
    assert!(without_effect(Scope::Broker, "listener.name.plaintext.log.retention.ms").is_some());
    assert!(table::key(Scope::Broker, "listeners").unwrap().describe().ends_with("at run time has no effect."));
}

#[test]
fn a_topic_key_that_is_reported_to_have_no_effect_changes_no_setting() {
    let settings = |properties: &[(&str, &str)]| {
        Settings::of_topic("t", &MetadataImage::default(), &configured(NodeConfig::default(), properties))
    };
    for key in table::keys(Scope::Topic).iter().filter(|key| !key.is_acted_on()) {
        let Some(broker_key) = key.synonyms.first() else { continue };
        for value in ["true", "5"].into_iter().filter(|value| key.parse(value).is_ok()) {
            assert_eq!(settings(&[(broker_key.name, value)]), settings(&[]), "{} has an effect", key.name);
        }
    }
}

/// Opens a new connection to the partition's leader and sends a request. Returns `served`, `waiting` or `closed`,
/// according to what the broker does. The follower already holds one connection to that broker, which counts towards
/// the limits.
fn connect(cluster: &mut Cluster) -> &'static str {
    match cluster.send(cluster.leader, 0, &ApiVersionsRequest::default(), 50) {
        ExternalResponse::Frame(_) => "served",
        ExternalResponse::Nothing => "waiting",
        ExternalResponse::Closed | ExternalResponse::Refused => "closed",
    }
}

#[test]
fn connection_limits_apply_at_run_time() {
    let cases: [(Properties, &str); 4] = [
        (&[("max.connections", "1")], "waiting"),
        (&[("listener.name.plaintext.max.connections", "1")], "waiting"),
        (&[("max.connections.per.ip.overrides", "outside:0")], "closed"),
        (&[("max.connections.per.ip", "0"), ("max.connections.per.ip.overrides", "other:1")], "closed"),
    ];
    for (settings, outcome) in cases {
        let mut cluster = Cluster::start(PLAIN);
        assert_eq!(connect(&mut cluster), "served");
        cluster.alter(cluster.leader, &cluster.leader.to_string(), settings);
        assert_eq!(connect(&mut cluster), outcome, "{settings:?}");
    }
}

#[test]
fn a_connection_limit_from_the_file_can_be_raised_at_run_time() {
    let key = "listener.name.plaintext.max.connections";
    let mut cluster = Cluster::start(&[(key, "1"), ("controller.listener.names", "CONTROLLER")]);
    assert_eq!(connect(&mut cluster), "waiting");
    cluster.alter(cluster.follower(), "", &[(key, "9")]);
    assert_eq!(connect(&mut cluster), "served");
}

#[test]
fn connections_above_the_creation_rate_wait_for_their_turn() {
    let mut cluster = Cluster::start(PLAIN);
    let leader = cluster.leader;
    cluster.alter(leader, &leader.to_string(), &[("max.connection.creation.rate", "2")]);
    let began = cluster.world.now();
    for _ in 0..31 {
        cluster.call(leader, 0, &ApiVersionsRequest::default());
    }
    // Ten seconds' worth are admitted in a burst, the rest at two a second.
    assert_eq!(cluster.world.now().ms_since(began), 5000);
}

#[test]
fn an_idle_connection_is_closed_while_its_request_waits() {
    let mut cluster = Cluster::start(&[("connections.max.idle.ms", "20000")]);
    let partitions = vec![FetchPartition { partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: "t".into(), partitions, ..Default::default() }];
    let fetch = FetchRequest { max_wait_ms: 26_000, min_bytes: 1, topics, ..Default::default() };
    let began = cluster.world.now();
    assert_eq!(cluster.send(cluster.leader, 4, &fetch, 30_000), ExternalResponse::Closed);
    assert_eq!(cluster.world.now().ms_since(began), 20_000);
}

/// Joins `member` to the group `g`, and returns the member's epoch. A join receives a new epoch only if the coordinator
/// computes a new target assignment.
fn join(cluster: &mut Cluster, kind: &str, member: &str) -> i32 {
    let find = FindCoordinatorRequest { key: "g".into(), ..Default::default() };
    cluster.call(BROKER, 1, &find);
    cluster.world.run_for(3000);
    let coordinator = NodeId(cluster.call(BROKER, 1, &find).node_id);
    let (group_id, member_id, subscribed_topic_names) = ("g".into(), member.into(), Some(vec!["t".into()]));
    let (error, epoch) = if kind == "share" {
        let request = ShareGroupHeartbeatRequest { group_id, member_id, subscribed_topic_names, ..Default::default() };
        let response = cluster.call(coordinator, 1, &request);
        (response.error_code, response.member_epoch)
    } else {
        let request = ConsumerGroupHeartbeatRequest {
            group_id,
            member_id,
            subscribed_topic_names,
            rebalance_timeout_ms: 60_000,
            topic_partitions: Some(Vec::new()),
            ..Default::default()
        };
        let response = cluster.call(coordinator, 1, &request);
        (response.error_code, response.member_epoch)
    };
    assert_eq!(error, 0);
    epoch
}

#[test]
fn assignment_intervals_apply_at_run_time() {
    for kind in ["consumer", "share"] {
        let key = format!("group.{kind}.assignment.interval.ms");
        for (interval, is_assigned_again) in [("0", true), ("15000", false)] {
            let mut cluster = Cluster::start(PLAIN);
            cluster.alter(BROKER, "", &[(&key, interval)]);
            let first = join(&mut cluster, kind, "a");
            assert_eq!(join(&mut cluster, kind, "b") > first, is_assigned_again, "{key}={interval}");
        }
    }
}

#[test]
fn the_bounds_of_a_group_config_apply_and_are_reported_to_work() {
    for (bound, limit, key, value) in [
        ("group.consumer.min.session.timeout.ms", "6000", "consumer.session.timeout.ms", "6000"),
        ("group.share.max.delivery.count.limit", "20", "share.delivery.count.limit", "20"),
        ("group.streams.max.standby.replicas", "3", "streams.num.standby.replicas", "3"),
    ] {
        let mut request = admin::configure_topic("g".into(), [(key.into(), value.into())]);
        request.resources[0].resource_type = 32;
        let error = |properties| Cluster::start(properties).call(BROKER, 1, &request).responses[0].error_code;
        let raised = [(bound, limit)];
        assert_eq!([error(PLAIN), error(&raised)], [ErrorCode::InvalidConfig.code(), 0], "{bound}");
        assert_eq!(without_effect(Scope::Broker, bound), None, "{bound}");
    }
}

#[test]
fn the_timeout_of_a_remote_lookup_applies_at_run_time() {
    let mut cluster = Cluster::start(&[
        ("remote.log.storage.system.enable", "true"),
        ("remote.log.manager.task.interval.ms", "500"),
        ("log.local.retention.ms", "100"),
    ]);
    cluster.call(BROKER, 1, &admin::configure_topic("t".into(), [("remote.storage.enable".into(), "true".into())]));
    let batch = cluster.batch(BatchBuilder::new(), 0, &[("k", None)]);
    assert_eq!(cluster.produce(None, batch), "NONE, stamped by the broker: false");
    cluster.world.run_for(8000);
    cluster.act(&Action::RemoteStorage { fault: RemoteStorageFault::Cut }, 0);
    cluster.alter(BROKER, "", &[("remote.list.offsets.request.timeout.ms", "2000")]);

    let partitions = vec![ListOffsetsPartition { timestamp: 0, ..Default::default() }];
    let topics = vec![ListOffsetsTopic { name: "t".into(), partitions }];
    let request = ListOffsetsRequest { replica_id: -1, topics, timeout_ms: 1000, ..Default::default() };
    // A request carries its own timeout from version 10.
    for (version, seconds) in [(9, 2), (10, 1)] {
        let began = cluster.world.now();
        let error = cluster.call(cluster.leader, version, &request).topics[0].partitions[0].error_code;
        assert_eq!((error, cluster.world.now().ms_since(began) / 1000), (ErrorCode::RequestTimedOut.code(), seconds));
    }
}
