//! Streams groups (KIP-1071): topologies for the prepared topics, and the requests of their members.
//!
//! Group `wN` has topology `N`. Its members `m1` and `m2` run in processes of the same names. Kafka breaks ties in hash
//! order and the lab in sorted order, and for these names the two agree, also with the prefix `static-`.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use fastrand::Rng;
use serde_json::{Value as Json, json};

use super::{
    errors,
    groups::{self, CURRENT_EPOCH, MEMBERS, member},
    names::PREFIX,
    pair::Pair,
    request::{Request, plain},
    round::of_round,
    schema::Api,
    value::Value,
};

pub(super) const HEARTBEAT: i16 = 88;
const DESCRIBE: i16 = 89;

/// The APIs of a round that concentrates on streams groups. An API that is listed twice is sent twice as often.
pub(super) const KEYS: [i16; 22] = [88, 88, 88, 88, 88, 88, 88, 88, 88, 88, 88, 88, 89, 93, 8, 8, 8, 9, 16, 37, 42, 47];

const TOPOLOGIES: usize = 8;

// The codes of a heartbeat's statuses (`StreamsGroupHeartbeatResponse.Status`).
const MISSING_SOURCE_TOPICS: i64 = 1;
const INCORRECTLY_PARTITIONED_TOPICS: i64 = 2;
const MISSING_INTERNAL_TOPICS: i64 = 3;

pub(super) fn group(n: usize) -> String {
    of_round(&format!("w{n}"))
}

pub(super) fn all_groups() -> Vec<String> {
    (0..TOPOLOGIES).map(group).collect()
}

/// Returns a group's number. Half of the time it is 0, the group that [`form_group`] starts.
pub(super) fn any_topology(rng: &mut Rng) -> usize {
    if rng.bool() { 0 } else { rng.usize(..TOPOLOGIES) }
}

fn topology(n: usize) -> Json {
    let [a, b, t, u] = ["a", "b", "t", "u"].map(of_round);
    let [repartition, changelog] = ["repartition", "changelog"].map(|kind| format!("{}-{kind}", group(n)));
    let store = json!([{ "Name": changelog, "TopicConfigs": [{ "Key": "cleanup.policy", "Value": "compact" }] }]);
    let writer = json!({ "SubtopologyId": "0", "SourceTopics": [a], "RepartitionSinkTopics": [repartition] });
    let reader = |partitions: i32| {
        json!({ "SubtopologyId": "1", "StateChangelogTopics": store,
            "RepartitionSourceTopics": [{ "Name": repartition, "Partitions": partitions }] })
    };
    let join = |topics: [&str; 2]| json!([{ "SubtopologyId": "0", "SourceTopics": topics, "CopartitionGroups": [{ "SourceTopics": [0, 1] }] }]);
    let subtopologies = match n {
        // A word count, with a derived and with a fixed number of partitions.
        0 => json!([writer, reader(0)]),
        1 => json!([writer, reader(3)]),
        2 => json!([{ "SubtopologyId": "0", "SourceTopics": [a, t] }]),
        // Joins of topics with equal and unequal partition counts.
        3 => join([&b, &t]),
        4 => join([&a, &b]),
        // A repartitioned stream takes the partition count of the table that it is joined with.
        5 => {
            let mut joiner = reader(0);
            joiner["SourceTopics"] = json!([b]);
            joiner["CopartitionGroups"] = json!([{ "SourceTopics": [0], "RepartitionSourceTopics": [0] }]);
            json!([writer, joiner])
        }
        6 => json!([{ "SubtopologyId": "0", "SourceTopics": [a, u], "StateChangelogTopics": store }]),
        // The changelog exists with too few partitions.
        _ => {
            json!([{ "SubtopologyId": "0", "SourceTopics": [a], "StateChangelogTopics": [{ "Name": of_round("c") }] }])
        }
    };
    json!({ "Epoch": 1, "Subtopologies": subtopologies })
}

fn join(n: usize, member: &str) -> Json {
    json!({ "GroupId": group(n), "MemberId": member, "RebalanceTimeoutMs": 60_000, "Topology": topology(n),
        "ProcessId": member, "ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": [] })
}

/// Returns the requests that open a round. They configure group `w0`, and lead it from the first join, through the
/// creation of its internal topics, to the revocation of tasks for a second member.
pub(super) fn form_group(pair: &Pair, rng: &mut Rng) -> Vec<Request> {
    let settings = [
        ("streams.num.standby.replicas", ["0", "1", "2"][rng.usize(..3)]),
        ("streams.rack.aware.assignment.tags", ["", "", "zone"][rng.usize(..3)]),
    ];
    let heartbeat = json!({ "GroupId": group(0), "MemberId": "m1", "MemberEpoch": CURRENT_EPOCH });
    let steps = [join(0, "m1"), heartbeat.clone(), join(0, "m2"), heartbeat];
    let heartbeats = steps[..rng.usize(2..=4)].iter().map(|fields| pair.request(HEARTBEAT, rng.i16(0..=1), fields));
    [groups::configure(pair, groups::GROUP, &group(0), &settings)].into_iter().chain(heartbeats).collect()
}

/// Generates the fields of a heartbeat that `member` sends with this `epoch`.
pub(super) fn heartbeat(rng: &mut Rng, member: &str, epoch: i64) -> Json {
    let n = any_topology(rng);
    let mut fields = match epoch {
        0 => join(n, member),
        _ => json!({ "GroupId": group(n), "MemberId": member, "MemberEpoch": epoch }),
    };
    if epoch > 0 && rng.u8(..4) > 0 {
        (fields["ActiveTasks"], fields["StandbyTasks"]) = (tasks(rng), if rng.bool() { json!([]) } else { tasks(rng) });
        fields["WarmupTasks"] = json!([]);
    }
    if epoch == -2 || rng.u8(..8) == 0 {
        (fields["InstanceId"], fields["MemberId"]) = (json!("i1"), json!(format!("static-{member}")));
    }
    let offsets = json!([{ "SubtopologyId": "1", "Partition": rng.u8(..2), "Offset": rng.u8(..8) }]);
    match rng.u8(..32) {
        0..=3 => fields["UserEndpoint"] = json!({ "Host": member, "Port": rng.u16(1..3) }),
        4..=6 => fields["EndpointInformationEpoch"] = json!(rng.i8(-1..3)),
        7 | 8 => fields["ClientTags"] = json!([{ "Key": "zone", "Value": member }]),
        9 | 10 => (fields["TaskOffsets"], fields["TaskEndOffsets"]) = (offsets.clone(), offsets),
        11 => fields["RackId"] = json!("r1"),
        12 => fields["ShutdownApplication"] = json!(true),
        13 => fields["ProcessId"] = json!("m1"),
        14 | 15 => fields["GroupId"] = json!(of_round(["k", "s", "g", "e"][rng.usize(..4)])),
        16 if epoch == 0 => fields["Topology"]["Epoch"] = json!(rng.u8(..3)),
        17 if epoch == 0 => fields["Topology"]["Subtopologies"][0]["SourceTopicRegex"] = json!([of_round("[ab]")]),
        _ => {}
    }
    fields
}

/// Generates a set of tasks that a member might own.
fn tasks(rng: &mut Rng) -> Json {
    let partitions: &[i32] = [&[][..], &[0], &[0], &[1], &[0, 1]][rng.usize(..5)];
    let subtopologies: &[&str] = if partitions.is_empty() { &[] } else { &["0", "1"][..rng.usize(1..=2)] };
    subtopologies.iter().map(|id| json!({ "SubtopologyId": id, "Partitions": partitions })).collect()
}

/// Returns the requests that read back the groups, their offsets and their internal topics.
pub(super) fn state_requests(pair: &Pair) -> Vec<Request> {
    let changelog = json!({ "ResourceType": 2, "ResourceName": format!("{}-changelog", group(0)),
        "ConfigurationKeys": ["cleanup.policy"] });
    vec![
        pair.request(DESCRIBE, 1, &json!({ "GroupIds": all_groups() })),
        pair.request(9, 8, &json!({ "Groups": [{ "GroupId": group(0), "Topics": null }] })),
        pair.request(32, 1, &json!({ "Resources": [changelog] })),
    ]
}

/// Removes the members, so that their groups can be deleted.
pub(super) fn leave(pair: &mut Pair) -> Result<()> {
    for group in all_groups() {
        for member in MEMBERS {
            let fields = json!({ "GroupId": group, "MemberId": member, "MemberEpoch": -1 });
            pair.exchange(&pair.request(HEARTBEAT, 0, &fields))?;
        }
    }
    Ok(())
}

/// The members that may have joined each group of a round, to avoid the ties that Kafka breaks in hash order.
#[derive(Default)]
pub(super) struct Ties(BTreeMap<String, Joined>);

#[derive(Clone, Default)]
struct Joined {
    members: BTreeSet<String>,
    /// Whether a member or process has a name whose hash order may not be its sorted order.
    has_other_name: bool,
}

impl Ties {
    /// Whether a heartbeat leaves its group with the usual names, or else with one member. If so, it is recorded.
    pub(super) fn admits(&mut self, api: &Api, request: &Request) -> bool {
        let field = |name| request.body.get(&api.request.fields, name);
        let (id, member, is_joining) =
            (field("GroupId").as_text(), field("MemberId").as_text(), field("MemberEpoch").int() == 0);
        if member.trim().is_empty() {
            return true;
        }
        let mut joined = self.0.get(&id).cloned().unwrap_or_default();
        if id == group(0) {
            joined.members.extend(MEMBERS.map(str::to_owned));
        }
        // A member that joins without a process ID has the empty one.
        if is_joining || *field("ProcessId") != Value::Null {
            joined.has_other_name |= !MEMBERS.contains(&&*field("ProcessId").as_text());
        }
        if is_joining {
            joined.has_other_name |= !MEMBERS.contains(&member.strip_prefix("static-").unwrap_or(&member));
            joined.members.insert(member);
        }
        let is_admitted = !joined.has_other_name || joined.members.len() <= 1;
        if is_admitted {
            self.0.insert(id, joined);
        }
        is_admitted
    }
}

/// Whether the internal topics of a heartbeat's topology are small, and cannot be seen by another round.
pub(super) fn creates_only_own_topics(api: &Api, request: &Request) -> bool {
    let subtopologies = member(request.body.get(&api.request.fields, "Topology"), 1).items();
    let mut topics = subtopologies.iter().flat_map(|it| [3, 5].into_iter().flat_map(|at| member(it, at).items()));
    topics.all(|topic| {
        let name = member(topic, 0).as_text();
        (name.starts_with(PREFIX) || name.starts_with("__") || name.trim().is_empty()) && member(topic, 1).int() < 10
    })
}

/// Returns the words of the status with this `code` in a heartbeat's `response`.
fn status(api: &Api, response: &Value, code: i64) -> Option<String> {
    let mut statuses = response.get(&api.response.fields, "Status").items().iter();
    statuses.find(|status| member(status, 0).int() == code).map(|status| member(status, 1).as_text())
}

/// Whether a heartbeat's `response` reports that internal topics are being created.
pub(super) fn awaits_topics(api: &Api, response: &Value) -> bool {
    api.key == HEARTBEAT && status(api, response, MISSING_INTERNAL_TOPICS).is_some()
}

/// Whether a heartbeat's `response` lists a user endpoint, although the topics do not determine the tasks.
pub(super) fn has_endpoint_without_tasks(api: &Api, response: &Value) -> bool {
    let mut problems = [MISSING_SOURCE_TOPICS, INCORRECTLY_PARTITIONED_TOPICS].into_iter();
    problems.any(|code| status(api, response, code).is_some())
        && !response.get(&api.response.fields, "PartitionsByUserEndpoint").items().is_empty()
}

/// Whether `response` rejects a heartbeat, other than a leave, because its instance ID is in use.
pub(super) fn is_rejected_rival(api: &Api, request: &Request, response: &Value) -> bool {
    let error = errors::name(response.get(&api.response.fields, "ErrorCode").int());
    request.body.get(&api.request.fields, "MemberEpoch").int() >= 0
        && ["FENCED_INSTANCE_ID", "UNRELEASED_INSTANCE_ID"].contains(&error.as_str())
}

/// Whether `path` leads into a group that the `response` to StreamsGroupDescribe reports as not ready.
pub(super) fn is_not_ready(api: &Api, response: &Value, path: &str) -> bool {
    response.get(&api.response.fields, "Groups").items().iter().any(|described| {
        let id = plain(member(described, 2)).replace('"', "");
        member(described, 3).as_text() == "NotReady" && path.starts_with(&format!("Groups[{id}]"))
    })
}

/// Whether two `responses` to a heartbeat each report an internal topic with a wrong partition count, but not the same.
pub(super) fn name_different_wrong_topics(api: &Api, responses: [&Value; 2]) -> bool {
    let topic = |response| {
        let words = status(api, response, INCORRECTLY_PARTITIONED_TOPICS).filter(|words| words.contains("Existing"))?;
        words.split(' ').find(|word| word.starts_with(PREFIX)).map(str::to_owned)
    };
    matches!(responses.map(topic), [Some(kafka), Some(lab)] if kafka != lab)
}

/// Returns the words of a status in sorted order, because Kafka lists topics in hash order. The controller's error
/// message, if topics could not be created, is left out like any other.
pub(super) fn status_words(detail: &str) -> String {
    let detail = detail.split_inclusive("Creation failed").next().unwrap_or_default();
    let mut words: Vec<&str> = detail.split([' ', ',', ';', '.', '[', ']']).filter(|word| !word.is_empty()).collect();
    words.sort_unstable();
    words.join(" ")
}
