//! Consumer groups (KIP-848) and share groups (KIP-932): their prepared state, and the epochs that requests refer to.
//!
//! Group `k` is a consumer group, and `s` is a share group whose member has acquired the records of `a-0`. Both have
//! the member `m1`. Group `p` exists only in the share coordinator, which has state for its partition `a-0`.

use std::{collections::BTreeMap, time::Duration};

use anyhow::Result;
use serde_json::{Value as Json, json};

use super::{
    names::{self, PREFIX},
    pair::{Outcome, Pair, Received},
    request::Request,
    round::of_round,
    schema::Api,
    streams,
    value::Value,
};

/// The APIs of a round that concentrates on groups. An API that is listed twice is sent twice as often.
pub(super) const KEYS: [i16; 32] = [
    68, 68, 68, 68, 68, 68, 69, 76, 76, 77, 78, 78, 78, 78, 79, 79, 79, 83, 84, 85, 85, 86, 87, 90, 91, 92, 8, 8, 9,
    13, 42, 47,
];

/// The placeholder for a member's current member epoch, or for the next epoch of its share session. A value just below
/// it stands for a stale epoch.
pub(super) const CURRENT_EPOCH: i64 = 7_800_000;

pub(super) const MEMBERS: [&str; 2] = ["m1", "m2"];

/// The resource types of configurations (`ConfigResource.Type`).
pub(super) const TOPIC: i8 = 2;
pub(super) const GROUP: i8 = 32;

// The types of acknowledgements (`AcknowledgeType`).
const RELEASE: i64 = 2;
const REJECT: i64 = 3;

/// Whether the API belongs to consumer, share or streams groups.
pub(super) fn is_modern(key: i16) -> bool {
    matches!(key, 68 | 69 | 76..=79 | 83..=93)
}

/// How long to wait for background work, whose end no request shows without changing the group.
pub(super) const BACKGROUND_WORK: Duration = Duration::from_millis(100);

/// Whether a broker may still work on `request` after responding: it resolves a regular expression, initializes share
/// partitions, releases the records of a closed share session, writes dead letters, or creates internal topics.
pub(super) fn continues_in_background(api: &Api, request: &Request, outcome: &Outcome) -> bool {
    let field = |name| request.body.get(&api.request.fields, name);
    outcome.kafka == Received::Closed
        || *field("SubscribedTopicRegex") != Value::Null
        || [-1, CURRENT_EPOCH - 2].contains(&field("ShareSessionEpoch").int())
        || api.key == 76
        || (matches!(api.key, 78 | 79) && acknowledges(field("Topics"), REJECT))
        || streams::awaits_topics(api, outcome.kafka.body())
}

/// Whether `topics` has an acknowledgement of the type `kind`.
fn acknowledges(topics: &Value, kind: i64) -> bool {
    let partitions = topics.items().iter().flat_map(|topic| member(topic, 1).items());
    let fields = partitions.flat_map(|partition| if let Value::Struct(fields) = partition { &fields[..] } else { &[] });
    fields.flat_map(Value::items).any(|batch| member(batch, 2).items().contains(&Value::Int(kind)))
}

/// Returns the request that sets `settings` on the resource `name` of type `kind`.
pub(super) fn configure(pair: &Pair, kind: i8, name: &str, settings: &[(&str, &str)]) -> Request {
    let configs: Vec<Json> = settings.iter().map(|(key, value)| json!({ "Name": key, "Value": value })).collect();
    pair.request(44, 1, &json!({ "Resources": [{ "ResourceType": kind, "ResourceName": name, "Configs": configs }] }))
}

/// Returns the requests that make topic `y` the dead-letter queue of the share group (KIP-1191).
pub(super) fn enable_dead_letters(pair: &Pair, copies_records: bool) -> Vec<Request> {
    let (topic, copies) = (of_round("y"), copies_records.to_string());
    let settings =
        [("errors.deadletterqueue.topic.name", &*topic), ("errors.deadletterqueue.copy.record.enable", &copies)];
    vec![
        configure(pair, TOPIC, &topic, &[("errors.deadletterqueue.group.enable", "true")]),
        configure(pair, GROUP, &of_round("s"), &settings),
    ]
}

/// Whether `request` is one of those that [`enable_dead_letters`] returns.
pub(super) fn enables_dead_letters(pair: &Pair, request: &Request) -> bool {
    request.key == 44 && [false, true].into_iter().any(|copies| enable_dead_letters(pair, copies).contains(request))
}

/// Returns the request that reads the dead-letter queue.
pub(super) fn read_dead_letters(pair: &Pair) -> Request {
    let topics = json!([{ "Topic": of_round("y"), "Partitions": [{ "PartitionMaxBytes": 1 << 20 }] }]);
    pair.request(1, 11, &json!({ "Topics": topics }))
}

/// Whether the response to `request` depends on dead letters, which a broker may still be writing.
pub(super) fn may_lag(pair: &Pair, request: &Request) -> bool {
    request.key == 90 || *request == read_dead_letters(pair)
}

pub(super) fn topic_id(n: usize) -> String {
    String::from_utf8_lossy(&names::topic_id(n)).into_owned()
}

/// Returns the name of the connection for `request`. Like a real consumer's, each share session has its own.
pub(super) fn connection(api: &Api, request: &Request) -> String {
    let (group, member, is_session) = Epochs::key(api, request);
    if is_session { format!("{group} {member}") } else { String::new() }
}

pub(super) fn prepare(pair: &mut Pair) -> Result<()> {
    let from = |partition: i32| json!({ "PartitionIndex": partition, "StartOffset": 0 });
    let offsets = json!([
        { "TopicName": of_round("a"), "Partitions": [from(0), from(1)] },
        { "TopicName": of_round("t"), "Partitions": [from(0)] },
    ]);
    let a = |partition: Json| json!([{ "TopicId": topic_id(0), "Partitions": [partition] }]);
    let join = json!({ "GroupId": of_round("k"), "MemberId": "m1", "RebalanceTimeoutMs": 60_000,
        "SubscribedTopicNames": [of_round("a")], "TopicPartitions": [] });
    let fetch = json!({ "GroupId": of_round("s"), "MemberId": "m1", "MaxWaitMs": 2000, "MinBytes": 1,
        "MaxRecords": 10, "BatchSize": 10, "Topics": a(json!({ "PartitionIndex": 0 })) });
    // This session keeps the share partition loaded. The two clusters unload an unused one at different times.
    let idle = json!({ "GroupId": of_round("s"), "MemberId": "idle", "MaxRecords": 1, "Topics": fetch["Topics"] });
    for (key, version, fields) in [
        (68, 1, join),
        (91, 0, json!({ "GroupId": of_round("s"), "Topics": offsets })),
        (76, 1, json!({ "GroupId": of_round("s"), "MemberId": "m1", "SubscribedTopicNames": [of_round("t")] })),
        (78, 2, fetch),
        (78, 2, idle),
        (83, 0, json!({ "GroupId": of_round("p"), "Topics": a(json!({ "StateEpoch": 1 })) })),
    ] {
        pair.retry_until_ok(&pair.request(key, version, &fields))?;
    }
    Ok(())
}

/// Returns the requests that read back the state of the groups.
pub(super) fn state_requests(pair: &Pair) -> Vec<Request> {
    let groups = ["k", "s", "g", "e", "n"].map(of_round);
    let all_topics = |group: &str| json!({ "Groups": [{ "GroupId": of_round(group), "Topics": null }] });
    let state = json!([{ "TopicId": topic_id(0), "Partitions": [{ "Partition": 0, "LeaderEpoch": 1 }] }]);
    vec![
        pair.request(69, 1, &json!({ "GroupIds": groups })),
        pair.request(77, 1, &json!({ "GroupIds": groups })),
        pair.request(9, 8, &all_topics("k")),
        pair.request(90, 1, &all_topics("s")),
        pair.request(84, 0, &json!({ "GroupId": of_round("p"), "Topics": state })),
    ]
}

/// Removes the members, so that their groups can be deleted.
pub(super) fn leave(pair: &mut Pair) -> Result<()> {
    for member in MEMBERS {
        for (key, group) in [(68, "k"), (76, "s")] {
            let fields = json!({ "GroupId": of_round(group), "MemberId": member, "MemberEpoch": -1 });
            pair.exchange(&pair.request(key, 1, &fields))?;
        }
    }
    Ok(())
}

/// The epochs that Apache Kafka has given the members of a round, by group, member, and whether it is a session epoch.
#[derive(Default)]
pub(super) struct Epochs(BTreeMap<(String, String, bool), i64>);

impl Epochs {
    fn key(api: &Api, request: &Request) -> (String, String, bool) {
        let text = |name| request.body.get(&api.request.fields, name).as_text();
        (text("GroupId"), text("MemberId"), matches!(api.key, 78 | 79))
    }

    /// Returns `request` with real epochs in place of [`CURRENT_EPOCH`] and its neighbours.
    pub(super) fn resolve(&self, api: &Api, request: &Request) -> Request {
        let current = self.0.get(&Self::key(api, request)).copied().unwrap_or(1);
        let mut request = request.clone();
        if let Value::Struct(values) = &mut request.body {
            for (field, value) in api.request.fields.iter().zip(values) {
                if let Value::Int(epoch) = value
                    && (field.name.ends_with("Epoch") || field.name == "GenerationId")
                    && epoch.abs_diff(CURRENT_EPOCH) < 10
                {
                    *epoch += current - CURRENT_EPOCH;
                }
            }
        }
        request
    }

    /// Records the epoch that follows from a resolved `request` and its `response`.
    pub(super) fn observe(&mut self, api: &Api, request: &Request, response: &Value) {
        let epoch = match api.key {
            68 | 76 | 88 => response.get(&api.response.fields, "MemberEpoch").int(),
            78 | 79 => request.body.get(&api.request.fields, "ShareSessionEpoch").int() + 1,
            _ => return,
        };
        if *response.get(&api.response.fields, "ErrorCode") == Value::Int(0) {
            self.0.insert(Self::key(api, request), epoch);
        }
    }
}

/// Rejects the requests after which the two clusters may rightly hold different state. `known_differences.txt` lists
/// the reasons.
#[derive(Default)]
pub(super) struct Comparable {
    has_share_member_left: bool,
    /// Whether the state of a share group or its topic may have been replaced or deleted under its share sessions.
    is_share_state_reset: bool,
    may_have_released_records: bool,
    may_have_deleted_records: bool,
    ties: streams::Ties,
}

impl Comparable {
    pub(super) fn admits(&mut self, api: &Api, request: &Request) -> bool {
        let field = |name| request.body.get(&api.request.fields, name);
        let partitions = || field("Topics").items().iter().flat_map(|topic| member(topic, 1).items());
        self.has_share_member_left |= api.key == 76 && field("MemberEpoch").int() == -1;
        self.is_share_state_reset |= api.key == 20 || (self.has_share_member_left && matches!(api.key, 42 | 91 | 92));
        self.may_have_released_records |= matches!(api.key, 78 | 79) && acknowledges(field("Topics"), RELEASE);
        self.may_have_deleted_records |= api.name() == "DeleteRecords";
        match api.name() {
            // The two sides store at different times that a deleted record is archived.
            "ShareFetch" if self.may_have_released_records && self.may_have_deleted_records => false,
            "ShareFetch" | "ShareAcknowledge" if self.is_share_state_reset => false,
            // The range assignor has one valid result, which depends on the order of the member IDs. The
            // coordinator generates a random one in version 0, and for a classic member.
            "ConsumerGroupHeartbeat" => {
                field("ServerAssignor").as_text() != "uniform"
                    && *field("SubscribedTopicNames") != Value::Array(Vec::new())
                    && (request.version > 0 || !field("MemberId").as_text().is_empty())
            }
            "StreamsGroupHeartbeat" => streams::creates_only_own_topics(api, request) && self.ties.admits(api, request),
            "JoinGroup" => field("GroupId").as_text() != of_round("k"),
            // A subscription to a single partition has one valid assignment.
            "ShareGroupHeartbeat" => match field("SubscribedTopicNames").items() {
                [] => true,
                [topic] => ![format!("{PREFIX}a"), "__consumer_offsets".into()].contains(&topic.as_text()),
                _ => false,
            },
            "DescribeShareGroupOffsets" => field("Groups")
                .items()
                .iter()
                .all(|group| !member(group, 0).as_text().is_empty() && name_first_partitions(member(group, 1))),
            "AlterShareGroupOffsets" => name_first_partitions(field("Topics")),
            "ShareFetch" => is_comparable_fetch(api, request),
            "InitializeShareGroupState" => partitions().all(|partition| member(partition, 2).int() != -1),
            "WriteShareGroupState" => {
                let is_range = |batch: &Value| (0..=member(batch, 1).int()).contains(&member(batch, 0).int());
                partitions().all(|partition| member(partition, 5).items().iter().all(is_range))
            }
            _ => true,
        }
    }
}

/// Whether a ShareFetch reads exactly `a-0`, has room for every batch, has a valid acquire mode, and waits long enough
/// for Kafka to load the share partition.
fn is_comparable_fetch(api: &Api, request: &Request) -> bool {
    let field = |name| request.body.get(&api.request.fields, name);
    let [topic] = field("Topics").items() else { return false };
    let [partition] = member(topic, 1).items() else { return false };
    let renews = request.version > 1 && *field("IsRenewAck") == Value::Bool(true);
    *field("GroupId") != Value::text("")
        && (member(topic, 0), member(partition, 0)) == (&Value::Uuid(names::topic_id(0)), &Value::Int(0))
        && (0..=1).contains(&field("ShareAcquireMode").int())
        && field("ForgottenTopicsData").items().is_empty()
        && (renews || (field("MaxWaitMs").int() > 1 && (1000..=i32::MAX.into()).contains(&field("MaxBytes").int())))
}

/// Whether each of `topics` lists partitions, and only the one that every topic has.
fn name_first_partitions(topics: &Value) -> bool {
    let is_first = |partition: &Value| [partition, member(partition, 0)].contains(&&Value::Int(0));
    topics.items().iter().map(|topic| member(topic, 1).items()).all(|all| !all.is_empty() && all.iter().all(is_first))
}

/// Returns the field of a struct at this position.
pub(super) fn member(value: &Value, position: usize) -> &Value {
    if let Value::Struct(values) = value { &values[position] } else { &Value::Null }
}
