//! Generates the requests for a seed: all APIs, those of groups, or only record batches.

use std::collections::BTreeMap;

use fastrand::Rng;
use serde_json::json;

use super::{
    generate::{self, Generator},
    generate_batch, generate_group, groups, mutate,
    names::PREFIX,
    pair::{Apis, Pair},
    request::{Request, Sender},
    schema::Api,
    streams,
    value::Value,
};

pub(super) type Served = BTreeMap<i16, (i16, i16)>;

/// The number of random requests in one test round. With fewer, setting up the round would dominate the run time. With
/// more, the requests would destroy most of the prepared topics and groups.
const REQUESTS: usize = 100;
const BATCHES: usize = 200;

/// The kind of requests that one round of differential testing sends. The round's seed determines it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RoundKind {
    /// A random mix of requests for all the APIs that both Apache Kafka and Kafka Lab support.
    Mixed,
    /// Only Produce requests, most of which carry a malformed record batch.
    Batches,
    /// Requests for consumer groups and share groups. The groups' state is read back after every few of them.
    Groups,
    /// The same for streams groups.
    Streams,
    /// A test round that uses only APIs that Kafka Lab does not implement. These requests get their own round because
    /// they change Apache Kafka's state but not Kafka Lab's.
    Unbuilt,
}

impl RoundKind {
    pub(super) fn of(seed: u64) -> Self {
        match seed % 16 {
            3 | 11 => Self::Batches,
            1 | 5 | 9 => Self::Groups,
            7 | 13 => Self::Streams,
            15 => Self::Unbuilt,
            _ => Self::Mixed,
        }
    }
}

/// Generates the random requests for one round of comparing Kafka Lab with Apache Kafka. A `Batches` round gets Produce
/// requests, mostly with malformed batches. Other rounds use the APIs and versions in `served`.
pub(super) fn requests(pair: &Pair, served: &Served, seed: u64, sort: RoundKind) -> Vec<Request> {
    let mut rng = Rng::with_seed(seed);
    if sort == RoundKind::Batches {
        return (0..BATCHES).map(|_| batch(&mut rng, pair)).collect();
    }
    let keys: Vec<i16> = match sort {
        RoundKind::Groups => groups::KEYS.into_iter().filter(|key| served.contains_key(key)).collect(),
        RoundKind::Streams => streams::KEYS.into_iter().filter(|key| served.contains_key(key)).collect(),
        _ => served.keys().copied().collect(),
    };
    let (mut all, mut comparable) = (Vec::new(), groups::Comparable::default());
    while all.len() < REQUESTS && !keys.is_empty() {
        let mut request = request(&mut rng, pair.apis, served, &keys, sort);
        let api = &pair.apis[&request.key];
        if sort == RoundKind::Unbuilt || groups::is_modern(request.key) {
            keep_groups_in_round(api, &mut request);
        }
        if !changes_shared_state(&request, pair.apis) && comparable.admits(api, &request) {
            all.push(request);
        }
    }
    let (first, state) = match sort {
        RoundKind::Groups if rng.bool() => (Vec::new(), groups::state_requests(pair)),
        RoundKind::Groups => {
            let state = [groups::state_requests(pair), vec![groups::read_dead_letters(pair)]].concat();
            (groups::enable_dead_letters(pair, rng.bool()), state)
        }
        RoundKind::Streams => (streams::form_group(pair, &mut rng), streams::state_requests(pair)),
        _ => return all,
    };
    first.into_iter().chain(all.chunks(10).flat_map(|some| [some, &state].concat())).collect()
}

/// Generates random requests that change the broker or the whole cluster, such as its configs, quotas, features or
/// quorum voters. They would disturb other test rounds, so send them only to clusters that nothing else uses.
pub(super) fn cluster_wide_requests(pair: &Pair, served: &Served, seed: u64) -> Vec<Request> {
    const KEYS: [i16; 12] = [33, 44, 48, 49, 49, 49, 57, 64, 80, 81, 82, 94];
    let mut rng = Rng::with_seed(seed);
    let keys: Vec<i16> = KEYS.into_iter().filter(|key| served.contains_key(key)).collect();
    let mut all = limit_connections(pair);
    while all.len() < REQUESTS && !keys.is_empty() {
        let mut request = request(&mut rng, pair.apis, served, &keys, RoundKind::Mixed);
        if matches!(request.key, 33 | 44) {
            aim_at_brokers(&mut rng, &mut request.body);
        }
        if !names_a_host(&request.body) {
            all.push(request);
        }
    }
    all
}

/// Whether `value` has a quota entity of type `ip` that is not a generated address. Kafka would look its name up in DNS.
fn names_a_host(value: &Value) -> bool {
    match value {
        Value::Struct(values) if values.first() == Some(&Value::text("ip")) => {
            matches!(values.last(), Some(name @ Value::Text(_)) if !generate::IPS.contains(&&*name.as_text()))
        }
        Value::Array(items) | Value::Struct(items) => items.iter().any(names_a_host),
        _ => false,
    }
}

/// Returns requests that show the effect of a quota for the test's own IP address (KIP-612). A new connection is closed
/// while the quota is zero, and served once it is removed.
fn limit_connections(pair: &Pair) -> Vec<Request> {
    let steps = [false, true].map(|remove| {
        let entry = json!({ "Entity": [{ "EntityType": "ip", "EntityName": "127.0.0.1" }],
            "Ops": [{ "Key": generate::IP_RATE, "Value": 0, "Remove": remove }] });
        let connect = Request { sender: Some(Sender::anonymous(false)), ..pair.request(60, 0, &json!({})) };
        [pair.request(49, 1, &json!({ "Entries": [entry] })), connect]
    });
    steps.concat()
}

/// Makes an AlterConfigs or IncrementalAlterConfigs request target brokers instead of topics. Each resource randomly
/// becomes a broker, the cluster-wide default or a broker logger, with config keys to match.
fn aim_at_brokers(rng: &mut Rng, body: &mut Value) {
    let Value::Struct(values) = body else { return };
    let Value::Array(resources) = &mut values[0] else { return };
    for resource in resources {
        let Value::Struct(resource) = resource else { continue };
        let (kind, names): (i64, &[&str]) = if rng.u8(..4) == 0 { (8, &["1", "2"]) } else { (4, &["1", "", "2", "x"]) };
        (resource[0], resource[1]) = (Value::Int(kind), Value::text(names[rng.usize(..names.len())]));
        let Value::Array(configs) = &mut resource[2] else { continue };
        configs.iter_mut().for_each(|config| generate::configure(rng, kind, config));
    }
}

fn request(rng: &mut Rng, apis: &Apis, served: &Served, keys: &[i16], sort: RoundKind) -> Request {
    let key = keys[rng.usize(..keys.len())];
    let (lowest, highest) = served[&key];
    let version = match rng.u8(..60) {
        0 => highest + 1,
        1 => lowest - 1,
        _ => rng.i16(lowest..=highest),
    };
    let api = &apis[&key];
    let body = generate_group::body(rng, api, sort == RoundKind::Streams)
        .unwrap_or_else(|| Generator { rng, api, version: version.clamp(lowest, highest) }.body());
    let mut request = Request::new(key, version, body);
    let changes = [0, 0, 0, 1, 1, 1, 1, 2, 2, 3][rng.usize(..10)];
    (0..changes).for_each(|_| mutate::mutate(rng, api, &mut request));
    request
}

/// Generates a Produce request with one record batch, which is usually malformed. Occasionally adds a second, valid
/// batch.
fn batch(rng: &mut Rng, pair: &Pair) -> Request {
    let topic = ["a", "a", "a", "b", "c", "t"][rng.usize(..6)];
    let acks = if rng.u8(..10) == 0 { 1 } else { -1 };
    let version = rng.i16(3..=12);
    let mut request = pair.request(
        0,
        version,
        &json!({ "Acks": acks, "TimeoutMs": 3000, "TopicData": [
        { "Name": format!("{PREFIX}{topic}"), "PartitionData": [{ "Index": 0 }] }
    ] }),
    );
    let mut batches = vec![if rng.u8(..6) == 0 { generate_batch::valid(rng) } else { generate_batch::malformed(rng) }];
    if rng.u8(..20) == 0 {
        batches.push(generate_batch::valid(rng));
    }
    request.body.set_records(&pair.apis[&0].request.fields, &batches);
    request
}

/// Adds this test round's prefix to the request's `GroupId`, unless the id is empty or already has it. Concurrent
/// rounds then ignore the group, and report no difference if only one of the two clusters creates it.
fn keep_groups_in_round(api: &Api, request: &mut Request) {
    let Value::Struct(values) = &mut request.body else { return };
    for (field, value) in api.request.fields.iter().zip(values) {
        if let ("GroupId", Value::Text(text)) = (field.name.as_str(), value)
            && !text.is_empty()
            && !text.starts_with(PREFIX.as_bytes())
        {
            text.splice(..0, PREFIX.bytes());
        }
    }
}

/// Whether the request would change state that concurrent test rounds share, such as broker configs, quotas, features,
/// the quorum or internal topics.
fn changes_shared_state(request: &Request, apis: &Apis) -> bool {
    let fields = &apis[&request.key].request.fields;
    let validates = *request.body.get(fields, "ValidateOnly") == Value::Bool(true);
    match request.key {
        // Registrations, the voters of the quorum, and quotas.
        64 | 94 | 80 | 81 | 82 | 49 => true,
        57 => !validates,
        // Configurations of anything but this round's topics, and changes to internal topics.
        33 | 44 => !mentions_only_round(&request.body),
        19 | 20 | 21 | 37 | 43 | 45 => mentions_internal(&request.body),
        _ => false,
    }
}

fn mentions_internal(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.starts_with(b"__"),
        Value::Array(items) | Value::Struct(items) => items.iter().any(mentions_internal),
        _ => false,
    }
}

/// Whether an AlterConfigs or IncrementalAlterConfigs request `body` affects only the test's own resources, recognized
/// by their name prefix. False if it targets a broker or the cluster-wide default.
fn mentions_only_round(body: &Value) -> bool {
    let Value::Struct(values) = body else { return true };
    let of_round = |resource: &Value| match resource {
        Value::Struct(values) => match &values[1] {
            Value::Text(name) => name.starts_with(PREFIX.as_bytes()),
            _ => false,
        },
        _ => true,
    };
    values[0].items().iter().all(of_round)
}
