//! `compare --storage`: rounds on nodes with two log directories (KIP-858) and a remote store (KIP-405).
//!
//! Topic `x` is tiered, and only its active segment is local. Moves, uploads and retention run in the background, so a
//! request that only reads is repeated until the responses agree, or [`SETTLES_WITHIN`] has passed.
//!
//! The nodes have no followers, and no directory or store fails; the fuzzer covers those cases.

use std::{path::Path, time::Duration};

use anyhow::{Context, Result};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use fastrand::Rng;
use serde_json::{Value as Json, json};

use super::{
    batch::{Batch, TIMESTAMP},
    generate::TOPICS,
    groups::{self, member, topic_id},
    mutate,
    names::{self, LOG_ROOT, PREFIX},
    nodes::Properties,
    pair::Pair,
    request::{Request, Sender},
    round::{self, of_round},
    seeds::Served,
    side::Addresses,
    value::Value,
};

pub(super) const SETTLES_WITHIN: Duration = Duration::from_secs(10);
/// The pause after a request that starts background work: several intervals of the tasks that do it.
pub(super) const BACKGROUND_WORK: Duration = Duration::from_millis(800);

const DIRECTORIES: [&str; 2] = ["one", "two"];
/// The position of the tiered topic in `TOPICS`.
const TIERED: usize = 4;
/// The tiered topic's segments before the active one. Each has two batches of two records.
const REMOTE_SEGMENTS: i64 = 3;
/// The time between the first records of two segments, which exceeds the topic's `segment.ms`.
const SEGMENT_GAP_MS: i64 = 10_000;
const REQUESTS: usize = 80;

const FETCH: i16 = 1;
const LIST_OFFSETS: i16 = 2;
const ALTER_DIRS: i16 = 34;
const DESCRIBE_DIRS: i16 = 35;
const ASSIGN_DIRS: i16 = 73;
const KEYS: [i16; 20] = [1, 1, 1, 1, 1, 2, 2, 2, 2, 19, 21, 23, 32, 34, 34, 34, 35, 35, 44, 44];

/// Returns the settings of a node whose log directories and remote store are below `root`.
pub(super) fn properties(root: &Path, addresses: &Addresses, is_kafka: bool) -> Properties {
    let root = side_root(root, is_kafka);
    let class = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage";
    let fixed = [
        ("remote.log.storage.system.enable", "true"),
        ("remote.log.storage.manager.class.name", class),
        ("remote.log.manager.task.interval.ms", "200"),
        ("remote.log.metadata.manager.listener.name", "PLAINTEXT"),
        ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
        ("rlmm.config.remote.log.metadata.topic.min.isr", "1"),
        ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
        // A busy machine must not turn a remote read into an empty response.
        ("remote.fetch.max.wait.ms", "4000"),
        ("log.retention.check.interval.ms", "200"),
        ("log.initial.task.delay.ms", "0"),
        ("replica.fetch.backoff.ms", "100"),
    ];
    let mut all: Properties = fixed.map(|(key, value)| (key, value.to_owned())).into();
    all.push(("log.dirs", DIRECTORIES.map(|name| format!("{root}/{name}")).join(",")));
    all.push(("rsm.config.dir", format!("{root}/remote")));
    all.push(("rlmm.config.remote.log.metadata.common.client.bootstrap.servers", addresses.plaintext.clone()));
    all
}

fn side_root(root: &Path, is_kafka: bool) -> String {
    root.join(if is_kafka { "kafka" } else { "lab" }).display().to_string()
}

/// Gives both sides the real values of the symbols for log directories and for the broker epoch.
pub(super) fn learn_names(pair: &mut Pair, root: &Path) -> Result<()> {
    for (side, is_kafka) in [(&mut pair.kafka, true), (&mut pair.lab, false)] {
        let node = &mut side.names.node;
        node.log_root = side_root(root, is_kafka);
        for name in DIRECTORIES {
            let properties = std::fs::read_to_string(format!("{}/{name}/meta.properties", node.log_root))?;
            let id = properties.lines().find_map(|line| line.strip_prefix("directory.id="));
            let id = URL_SAFE_NO_PAD.decode(id.context("meta.properties has no directory.id")?)?;
            node.directories.push(id.try_into().ok().context("directory.id is not a UUID")?);
        }
    }
    // No response has the broker epoch. It is the offset of the registration, which is among the first records.
    for epoch in 0..500 {
        let outcome = pair.exchange(&assign(pair, &json!({ "BrokerId": 1, "BrokerEpoch": epoch })))?;
        for (side, received) in [(&mut pair.kafka, outcome.kafka), (&mut pair.lab, outcome.lab)] {
            if *member(received.body(), 1) == Value::Int(0) {
                side.names.node.broker_epoch = epoch;
            }
        }
        if pair.kafka.names.node.broker_epoch > 0 && pair.lab.names.node.broker_epoch > 0 {
            return Ok(());
        }
    }
    anyhow::bail!("a controller rejected AssignReplicasToDirs with every broker epoch")
}

fn assign(pair: &Pair, fields: &Json) -> Request {
    Request { sender: Some(Sender::anonymous(true)), ..pair.request(ASSIGN_DIRS, 0, fields) }
}

fn directory(n: usize) -> String {
    format!("{LOG_ROOT}/{}", DIRECTORIES[n])
}

/// Chooses the directories of the round's partitions before they exist. Kafka would place them in hash order.
pub(super) fn place_partitions(pair: &mut Pair) -> Result<()> {
    let topic = |name: &str, partition: i32| json!({ "Name": of_round(name), "Partitions": [partition] });
    let dirs = json!([
        { "Path": directory(0), "Topics": TOPICS.map(|name| topic(name, 0)) },
        { "Path": directory(1), "Topics": [topic("a", 1)] },
    ]);
    pair.exchange(&pair.request(ALTER_DIRS, 2, &json!({ "Dirs": dirs }))).map(drop)
}

/// Enables tiering for the existing topic, fills it, and waits until only the active segment is local on both sides.
pub(super) fn prepare(pair: &mut Pair, barrier: &mut round::Barrier) -> Result<()> {
    let (topic, name) = (TOPICS[TIERED], of_round(TOPICS[TIERED]));
    let settings = [("remote.storage.enable", "true"), ("local.retention.bytes", "1"), ("segment.ms", "1000")];
    pair.retry_until_ok(&groups::configure(pair, groups::TOPIC, &name, &settings))?;
    barrier.pass(pair)?;
    for segment in 0..=REMOTE_SEGMENTS {
        for batch in 0..2 {
            let base_timestamp = TIMESTAMP + segment * SEGMENT_GAP_MS + batch * 100;
            round::produce(pair, topic, vec![Batch { base_timestamp, ..Batch::of(2) }])?;
        }
    }
    let local_start = pair.request(LIST_OFFSETS, 8, &list_offsets(&name, -4));
    let offset = |body: &Value| {
        let partitions = member(body, 1).items().iter().flat_map(|topic| member(topic, 1).items());
        partitions.map(|partition| member(partition, 3).int()).next()
    };
    let mut offsets = [None; 2];
    for _ in 0..600 {
        let outcome = pair.exchange(&local_start)?;
        offsets = [outcome.kafka, outcome.lab].map(|received| offset(received.body()));
        if offsets == [Some(4 * REMOTE_SEGMENTS); 2] {
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    anyhow::bail!("the local log start offsets of Kafka and the lab stay at {offsets:?}")
}

fn list_offsets(topic: &str, timestamp: i64) -> Json {
    json!({ "ReplicaId": -1, "TimeoutMs": 5000,
        "Topics": [{ "Name": topic, "Partitions": [{ "Timestamp": timestamp }] }] })
}

/// Whether `request` changes nothing, so that it can be repeated.
pub(super) fn only_reads(request: &Request) -> bool {
    matches!(request.key, FETCH | LIST_OFFSETS | 3 | 23 | 32 | DESCRIBE_DIRS)
}

/// Whether `request` can start a move, an upload or a deletion.
pub(super) fn starts_background_work(pair: &Pair, request: &Request) -> bool {
    let validates = *request.body.get(&pair.apis[&request.key].request.fields, "ValidateOnly") == Value::Bool(true);
    matches!(request.key, 21 | ALTER_DIRS | 44) && !validates
}

/// Generates a round: requests for both features, a lasting change to the tiered topic, and the resulting state.
pub(super) fn requests(pair: &Pair, served: &Served, seed: u64) -> Vec<Request> {
    let mut rng = Rng::with_seed(seed);
    let mut all = state_requests(pair);
    while all.len() < REQUESTS {
        let key = KEYS[rng.usize(..KEYS.len())];
        let (lowest, highest) = served[&key];
        let mut request = pair.request(key, rng.i16(lowest..=highest), &fields(&mut rng, key));
        if rng.u8(..3) == 0 {
            mutate::mutate(&mut rng, &pair.apis[&key], &mut request);
        }
        if is_comparable(pair, &request) {
            all.push(request);
        }
    }
    let changes: [&[(&str, &str)]; 4] = [
        &[("retention.bytes", "400")],
        &[("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")],
        &[("remote.log.copy.disable", "true"), ("local.retention.bytes", "-2")],
        &[("local.retention.ms", "1000")],
    ];
    all.extend(state_requests(pair));
    all.push(groups::configure(pair, groups::TOPIC, &of_round(TOPICS[TIERED]), changes[rng.usize(..changes.len())]));
    all.extend(state_requests(pair));
    // These come last, because they tell the controller something that is not true.
    all.extend((0..6).map(|_| assignment(&mut rng, pair)));
    all
}

/// Returns the requests that read the directories, and the tiered topic's offsets and records.
fn state_requests(pair: &Pair) -> Vec<Request> {
    let name = of_round(TOPICS[TIERED]);
    let offsets = (-6..0).map(|timestamp| pair.request(LIST_OFFSETS, 11, &list_offsets(&name, timestamp)));
    let records = (0..=REMOTE_SEGMENTS).map(|segment| {
        let partition = json!({ "FetchOffset": 4 * segment, "PartitionMaxBytes": 1 << 20 });
        pair.request(FETCH, 12, &json!({ "Topics": [{ "Topic": name, "Partitions": [partition] }] }))
    });
    offsets.chain(records).chain([pair.request(DESCRIBE_DIRS, 5, &json!({ "Topics": null }))]).collect()
}

fn pick<T: Clone>(rng: &mut Rng, of: &[T]) -> T {
    of[rng.usize(..of.len())].clone()
}

fn fields(rng: &mut Rng, key: i16) -> Json {
    let (tiered, end) = (of_round(TOPICS[TIERED]), 4 * (REMOTE_SEGMENTS + 1));
    let any = of_round(pick(rng, &["a", "a", "b", "c", "x", "u"]));
    let partitions = pick(rng, &[&[0][..], &[0], &[1], &[0, 1]]);
    match key {
        FETCH => fetch(rng, end),
        LIST_OFFSETS => {
            let time = TIMESTAMP + rng.i64(0..=REMOTE_SEGMENTS + 1) * SEGMENT_GAP_MS + pick(rng, &[-1, 0, 1, 100, 500]);
            list_offsets(&tiered, if rng.bool() { time } else { rng.i64(-6..=0) })
        }
        19 => {
            let topic = json!({ "Name": of_round("n"), "NumPartitions": 1, "ReplicationFactor": 1,
                "Configs": settings(rng) });
            json!({ "Topics": [topic], "timeoutMs": 10_000, "validateOnly": true })
        }
        21 => {
            let partition = json!({ "Offset": pick(rng, &[0, 0, 1, 1, 2, 4, 5, 13]) });
            json!({ "Topics": [{ "Name": tiered, "Partitions": [partition] }], "TimeoutMs": 5000 })
        }
        23 => json!({ "Topics": [{ "Topic": tiered, "Partitions": [{ "LeaderEpoch": rng.i8(-1..2) }] }] }),
        32 => json!({ "Resources": [{ "ResourceType": 2, "ResourceName": tiered, "ConfigurationKeys": null }] }),
        ALTER_DIRS => {
            let path = format!("{}{}", directory(rng.usize(..2)), pick(rng, &["", "", "", "", "", "", "/", "/sub"]));
            json!({ "Dirs": [{ "Path": path, "Topics": [{ "Name": any, "Partitions": partitions }] }] })
        }
        DESCRIBE_DIRS => json!({ "Topics": rng.bool().then(|| [json!({ "Topic": any, "Partitions": partitions })]) }),
        _ => {
            let name = if rng.bool() { tiered } else { any };
            let resource = json!({ "ResourceType": 2, "ResourceName": name, "Configs": settings(rng) });
            json!({ "Resources": [resource], "ValidateOnly": true })
        }
    }
}

/// Generates a fetch of the tiered topic, sometimes together with a local partition.
fn fetch(rng: &mut Rng, end: i64) -> Json {
    let mut topic = |n: usize, end: i64| {
        let partition = json!({ "FetchOffset": rng.i64(0..=end + 1), "LastFetchedEpoch": pick(rng, &[-1, -1, -1, 0]),
            "PartitionMaxBytes": pick(rng, &[1 << 20, 1 << 20, 1 << 20, 150, 75, 1]) });
        json!({ "Topic": of_round(TOPICS[n]), "TopicId": topic_id(n), "Partitions": [partition] })
    };
    let (tiered, local) = (topic(TIERED, end), topic(0, 5));
    let topics = pick(rng, &[&[&tiered][..], &[&tiered], &[&tiered, &local], &[&local, &tiered]]).to_vec();
    json!({ "Topics": topics, "IsolationLevel": rng.u8(..2), "MaxBytes": pick(rng, &[1 << 22, 1 << 22, 200, 1]),
        "ReplicaId": pick(rng, &[-1, -1, -1, -1, -2]) })
}

/// Generates a combination of the topic settings that tiering has rules for.
fn settings(rng: &mut Rng) -> Vec<Json> {
    let all: [(&str, &[&str]); 10] = [
        ("remote.storage.enable", &["true", "true", "false"]),
        ("remote.log.copy.disable", &["true", "false"]),
        ("remote.log.delete.on.disable", &["true", "false"]),
        ("cleanup.policy", &["delete", "compact", "compact,delete", ""]),
        ("retention.ms", &["-1", "1000", "5000"]),
        ("retention.bytes", &["-1", "1000", "5000"]),
        ("local.retention.ms", &["-2", "-1", "1000", "3000"]),
        ("local.retention.bytes", &["-2", "-1", "1000", "3000"]),
        ("remote.copy.lag.ms", &["-1", "0", "1000", "4000"]),
        ("remote.copy.lag.bytes", &["-1", "0", "1000", "4000"]),
    ];
    let mut settings = Vec::new();
    for (at, (name, values)) in all.into_iter().enumerate() {
        if rng.u8(..4) < if at == 0 { 3 } else { 1 } {
            settings.push(json!({ "Name": name, "Value": pick(rng, values) }));
        }
    }
    settings
}

/// Generates an AssignReplicasToDirs request, usually with the broker's real epoch and directories.
fn assignment(rng: &mut Rng, pair: &Pair) -> Request {
    let id = String::from_utf8_lossy(&names::directory_id(pick(rng, &[0, 1, 1, 2]))).into_owned();
    let topics = json!([{ "TopicId": topic_id(pick(rng, &[0, 5, 5, 99])),
        "Partitions": [{ "PartitionIndex": rng.u8(..2) }] }]);
    let directories = json!([{ "Id": id, "Topics": topics }]);
    let mut request =
        assign(pair, &json!({ "BrokerId": 1, "BrokerEpoch": names::BROKER_EPOCH, "Directories": directories }));
    if rng.bool() {
        mutate::mutate(rng, &pair.apis[&ASSIGN_DIRS], &mut request);
    }
    request
}

/// Whether a mutated request still leaves both sides in a state that does not depend on timing or on other rounds.
fn is_comparable(pair: &Pair, request: &Request) -> bool {
    let field = |name| request.body.get(&pair.apis[&request.key].request.fields, name);
    let are_own = |topics: &Value| topics.items().iter().all(|it| !member(it, 0).as_text().starts_with("__"));
    match request.key {
        FETCH => {
            let partitions = field("Topics").items().iter().flat_map(|topic| member(topic, 2).items());
            // A repeated request would advance a fetch session.
            let has_session = field("SessionEpoch").int() != -1 || field("SessionId").int() != 0;
            // Kafka ignores a last fetched epoch that it does not know, if the offset is remote.
            let has_known_epochs = partitions.clone().all(|partition| member(partition, 3).int() <= 0);
            // Kafka reserves a remote partition's whole limit, so the request's limit must leave room for the next one.
            let limits: Vec<i64> = partitions.map(|partition| member(partition, 5).int()).collect();
            let is_tiered = |topic: &Value| member(topic, 0).as_text() == of_round(TOPICS[TIERED]);
            let has_room = match &limits[..] {
                [] | [_] => true,
                [_, _] if field("Topics").items().iter().position(is_tiered) == Some(1) => true,
                limits => {
                    limits.iter().all(|limit| *limit > 100) && limits.iter().sum::<i64>() <= field("MaxBytes").int()
                }
            };
            !has_session && has_known_epochs && has_room
        }
        19 => *field("validateOnly") == Value::Bool(true),
        21 => are_own(field("Topics")),
        ALTER_DIRS => field("Dirs").items().iter().all(|dir| are_own(member(dir, 1))),
        44 => {
            let is_own = |resource: &Value| member(resource, 1).as_text().starts_with(PREFIX);
            *field("ValidateOnly") == Value::Bool(true) && field("Resources").items().iter().all(is_own)
        }
        _ => true,
    }
}
