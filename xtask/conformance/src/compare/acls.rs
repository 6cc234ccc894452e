//! `compare --acls`: rounds in which SASL users send the generated requests under generated ACLs, to nodes with
//! `StandardAuthorizer`. The state is prepared and finally read by a super user, so a request that one side wrongly
//! executes shows even if its response is the same.
//!
//! - Every 25 requests, the ACLs are replaced by up to 50 generated ones: literal, prefixed and wildcard patterns,
//!   allowed and denied, for named users, `User:*` and single hosts. A few are invalid. They are then listed and
//!   deleted with generated filters.
//! - Odd seeds run with `allow.everyone.if.no.acl.found=true`.
//! - The controller's listener, and the APIs that could break a node, get fixed, harmless requests. For these, only the
//!   authorization errors are compared.
//! - At the end of a round, the super user reads the state on both sides, to detect a denied request that still took
//!   effect.

use fastrand::Rng;
use serde_json::{Value as Json, json};

use super::{
    generate::TOPICS,
    names::topic_id,
    nodes::Properties,
    pair::Pair,
    request::{Request, Sender},
    round::of_round,
    seeds::Served,
    side::Addresses,
    value::Value,
};

/// The users that send requests. Each one's password is its name.
const USERS: [&str; 2] = ["ana", "bob"];
/// The number of requests after which the ACLs are replaced.
const REQUESTS_PER_ACL_SET: usize = 25;

const DESCRIBE_ACLS: i16 = 29;
const CREATE_ACLS: i16 = 30;
const DELETE_ACLS: i16 = 31;
const SHARE_ACKNOWLEDGE: i16 = 79;

/// Returns a node's settings. Connections to its plaintext listener are anonymous, and so act as a super user.
pub(super) fn properties(addresses: &Addresses, allow_if_no_acl: bool) -> Properties {
    let Addresses { plaintext, sasl, controller } = addresses;
    let users = USERS.map(|user| format!("user_{user}=\"{user}\"")).join(" ");
    let jaas = format!(
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\" password=\"node\" \
         user_node=\"node\" {users};"
    );
    let fixed = [
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"),
        ("inter.broker.listener.name", "PLAINTEXT"),
        ("sasl.enabled.mechanisms", "PLAIN"),
        ("sasl.mechanism.controller.protocol", "PLAIN"),
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:ANONYMOUS;User:node"),
    ];
    let mut all: Properties = fixed.map(|(key, value)| (key, value.to_owned())).into();
    all.extend([
        ("listeners", format!("PLAINTEXT://{plaintext},USERS://{sasl},CONTROLLER://{controller}")),
        ("advertised.listeners", format!("PLAINTEXT://{plaintext},USERS://{sasl}")),
        ("listener.name.users.plain.sasl.jaas.config", jaas.clone()),
        ("listener.name.controller.plain.sasl.jaas.config", jaas),
        ("allow.everyone.if.no.acl.found", allow_if_no_acl.to_string()),
    ]);
    all
}

/// Gives each of a round's `requests` a user, and inserts the super user's requests that replace and list the ACLs.
pub(super) fn secure(pair: &Pair, served: &Served, requests: &[Request], seed: u64) -> Vec<Request> {
    let mut rng = Rng::with_seed(seed ^ 0xac1);
    let probes = probes(pair, served);
    let mut all = Vec::new();
    for some in requests.chunks(REQUESTS_PER_ACL_SET) {
        let creations: Vec<Json> = (0..rng.usize(..50)).map(|_| acl(&mut rng)).collect();
        all.push(delete_all(pair));
        all.push(pair.request(CREATE_ACLS, rng.i16(1..=3), &json!({ "Creations": creations })));
        all.push(pair.request(DELETE_ACLS, rng.i16(1..=3), &json!({ "Filters": [filter(&mut rng, true)] })));
        all.extend((0..3).map(|_| pair.request(DESCRIBE_ACLS, rng.i16(1..=3), &filter(&mut rng, false))));
        for request in some.iter().filter(|request| is_comparable(pair, request)) {
            let sender = Sender { user: pick(&mut rng, &USERS), to_controller: false, is_probe: false };
            all.push(Request { sender: Some(sender), ..request.clone() });
        }
        for _ in 0..8 {
            let (to_controller, request) = pick(&mut rng, &probes);
            let sender = Sender { user: pick(&mut rng, &USERS), to_controller, is_probe: true };
            all.push(Request { sender: Some(sender), ..request });
        }
    }
    all
}

/// Whether Kafka can authorize `request`. It fails on a ShareAcknowledge request with an unknown topic ID.
fn is_comparable(pair: &Pair, request: &Request) -> bool {
    let topics = request.body.get(&pair.apis[&request.key].request.fields, "Topics").items();
    let is_known = |topic: &Value| matches!(topic, Value::Struct(fields) if (0..TOPICS.len()).any(|n| fields[0] == Value::Uuid(topic_id(n))));
    request.key != SHARE_ACKNOWLEDGE || topics.iter().all(is_known)
}

/// Returns the request that deletes every ACL.
pub(super) fn delete_all(pair: &Pair) -> Request {
    let any = json!({ "ResourceTypeFilter": 1, "ResourceNameFilter": null, "PatternTypeFilter": 1,
        "PrincipalFilter": null, "HostFilter": null, "Operation": 1, "PermissionType": 1 });
    pair.request(DELETE_ACLS, 3, &json!({ "Filters": [any] }))
}

/// Returns harmless requests to the APIs that ordinary rounds leave out, because they could break the node, and to the
/// controller's listener. Each comes with whether it goes to the controller.
fn probes(pair: &Pair, served: &Served) -> Vec<(bool, Request)> {
    let config = |kind: i8, name: &str, key: &str, value: &str| {
        let resource =
            json!({ "ResourceType": kind, "ResourceName": name, "Configs": [{ "Name": key, "Value": value }] });
        json!({ "Resources": [resource], "ValidateOnly": true })
    };
    let quota = json!({ "Entity": [{ "EntityType": "user", "EntityName": "q" }], "Ops": [] });
    let quorum = json!({ "Topics": [{ "TopicName": "__cluster_metadata", "Partitions": [{}] }] });
    let (a, u) = (of_round("a"), of_round("u"));
    let mut probes = Vec::new();
    for (key, fields) in [
        (19, json!({ "Topics": [{ "Name": a, "NumPartitions": 1, "ReplicationFactor": 1 }], "validateOnly": true })),
        (20, json!({ "Topics": [{ "Name": u }], "TimeoutMs": 5000 })),
        (29, json!({ "ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1 })),
        (32, json!({ "Resources": [{ "ResourceType": 4, "ResourceName": "1" }] })),
        (33, config(4, "", "log.cleaner.threads", "1")),
        (44, config(4, "", "log.cleaner.threads", "1")),
        (44, config(8, "1", "root", "INFO")),
        (44, config(2, &a, "retention.ms", "1")),
        (46, json!({})),
        (49, json!({ "Entries": [quota], "ValidateOnly": true })),
        (55, quorum),
        (57, json!({ "ValidateOnly": true })),
        (60, json!({ "EndpointType": 2 })),
        (64, json!({ "BrokerId": 99 })),
        (80, json!({ "ClusterId": "other" })),
        (81, json!({ "ClusterId": "other" })),
        (94, json!({ "ControllerId": 99 })),
    ] {
        let request = pair.request(key, served[&key].1, &fields);
        probes.extend([(false, request.clone()), (true, request)]);
    }
    // The requests between nodes. Each fails for its cluster ID or broker epoch, or is empty. The quorum's APIs must
    // fail for the cluster ID, because Kafka can halt on one that has no topics.
    for (key, version) in [(1, 13), (52, 0), (53, 0), (54, 0), (59, 0), (62, 0), (82, 0)] {
        probes.push((true, pair.request(key, version, &json!({ "ClusterId": "other" }))));
    }
    for (key, version) in [(56, 2), (58, 0), (63, 0), (67, 0), (73, 0)] {
        probes.push((true, pair.request(key, version, &json!({}))));
    }
    probes
}

/// Generates an element of a CreateAcls request. Most apply to the round's users and resources, and a few are invalid.
fn acl(rng: &mut Rng) -> Json {
    let kind = pick(rng, &[2, 2, 2, 2, 2, 3, 3, 3, 4, 4, 5]);
    let operations: &[i8] = match kind {
        2 => &[2, 3, 3, 4, 4, 5, 6, 7, 8, 8, 10, 11],
        3 => &[2, 3, 3, 3, 6, 8, 10, 11],
        4 => &[2, 5, 6, 7, 7, 8, 9, 9, 10, 11, 12],
        _ => &[2, 4, 4, 8, 15],
    };
    let (name, pattern_type) = pattern(rng, kind);
    let mut acl = json!({
        "ResourceType": kind, "ResourceName": name, "ResourcePatternType": pattern_type,
        "Principal": pick(rng, &["User:ana", "User:ana", "User:bob", "User:*", "User:*", "User:an", "Group:ana"]),
        "Host": pick(rng, &["*", "*", "*", "127.0.0.1", "127.0.0.9"]),
        "Operation": pick(rng, operations), "PermissionType": pick(rng, &[3, 3, 3, 3, 3, 2]),
    });
    if rng.u8(..30) == 0 {
        let codes =
            ["ResourceType", "ResourcePatternType", "Operation", "PermissionType"].map(|name| (name, json!(99)));
        let texts = [("ResourceName", json!("")), ("Principal", json!("ana")), ("ResourceType", json!(4))];
        let (field, value) = if rng.bool() { pick(rng, &codes) } else { pick(rng, &texts) };
        acl[field] = value;
    }
    acl
}

/// Generates the name and the pattern type of a resource pattern, which is literal (3) or prefixed (4).
fn pattern(rng: &mut Rng, kind: i8) -> (String, i8) {
    let names: &[&str] = match kind {
        2 => &["a", "a", "a", "b", "c", "t", "x", "n", "u", "w0-changelog", "w0-repartition"],
        3 => &["g", "g", "e", "k", "s", "n", "w0"],
        4 => return if rng.u8(..10) == 0 { ("kafka-cluster".into(), 4) } else { ("kafka-cluster".into(), 3) },
        _ => &["txn", "t"],
    };
    match rng.u8(..10) {
        0 | 1 => ("*".into(), 3),
        2 => (of_round(""), 4),
        3 => (pick(rng, &["c", "*", "__"]).into(), 4),
        4 => (of_round(pick(rng, names)), 4),
        _ => (of_round(pick(rng, names)), 3),
    }
}

/// Generates a filter. A `narrow` one always names a resource, so that it leaves most ACLs in place.
fn filter(rng: &mut Rng, narrow: bool) -> Json {
    let acl = acl(rng);
    let mut or = |field: &str, any: Json| if rng.u8(..3) == 0 { acl[field].clone() } else { any };
    json!({
        "ResourceTypeFilter": or("ResourceType", json!(1)),
        "ResourceNameFilter": or("ResourceName", if narrow { json!(of_round("b")) } else { json!(of_round("a")) }),
        "PatternTypeFilter": or("ResourcePatternType", if narrow { json!(1) } else { json!(2) }),
        "PrincipalFilter": or("Principal", Json::Null), "HostFilter": or("Host", Json::Null),
        "Operation": or("Operation", json!(1)), "PermissionType": or("PermissionType", json!(1)),
    })
}

fn pick<T: Clone>(rng: &mut Rng, items: &[T]) -> T {
    items[rng.usize(..items.len())].clone()
}
