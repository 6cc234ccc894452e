//! The known differences: the rows of `core/sim/src/known_differences.txt`, which `core::fidelity` also displays.

use super::{
    batch,
    diff::Difference,
    pair::Outcome,
    request::Request,
    schema::{Api, Field, Kind},
    streams,
    value::Value,
};

const ROWS: &str = include_str!("../../../../core/sim/src/known_differences.txt");

const UNKNOWN_SERVER_ERROR: i64 = -1;

pub(super) struct Row {
    /// The APIs that this known difference applies to, separated by spaces. A suffix restricts it to certain requests:
    /// `Produce:null-records` means Produce requests whose records are null.
    apis: &'static str,
    path: &'static str,
    kafka: &'static str,
    lab: &'static str,
    pub reason: &'static str,
}

/// Returns the rows that describe responses. A row of three columns is only documentation, and excuses nothing.
pub(super) fn rows() -> Vec<Row> {
    let lines = ROWS.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let row = |line: &'static str| match line.split('|').map(str::trim).collect::<Vec<_>>()[..] {
        [apis, path, kafka, lab, _cause, reason] => Some(Row { apis, path, kafka, lab, reason }),
        [_apis, _cause, _reason] => None,
        _ => panic!("known_differences.txt: neither three nor six columns: {line}"),
    };
    lines.filter_map(row).collect()
}

impl Row {
    pub(super) fn covers(&self, api: &Api, request: &Request, outcome: &Outcome, difference: &Difference) -> bool {
        let mut paths = self.path.split_whitespace();
        self.apis.split_whitespace().any(|pattern| {
            let (name, condition) = pattern.split_once(':').unwrap_or((pattern, ""));
            matches(name, api.name()) && meets_condition(condition, api, request, outcome, &difference.path)
        }) && (self.path == difference.path || paths.any(|pattern| matches(pattern, &difference.path)))
            && matches(self.kafka, &difference.kafka)
            && matches(self.lab, &difference.lab)
    }

    /// Whether this row explains the two outcomes of the step `command` of `compare --operations`.
    pub(super) fn covers_step(&self, command: &str, kafka: &str, lab: &str) -> bool {
        self.apis.starts_with("kafka-")
            && matches(self.path, command)
            && matches(self.kafka, kafka)
            && matches(self.lab, lab)
    }
}

/// Whether `request` is known to leave Apache Kafka and Kafka Lab in different states, even if their responses match.
///
/// Apache Kafka leaves the group rebalancing after a JoinGroup that lists every protocol more than once. It also partly
/// applies a WriteTxnMarkers that it rejects for a negative producer id or epoch, and writes one marker for a partition
/// that is named twice. Once it has stored a state batch that ends at the largest offset, later writes fail. It
/// locks the transaction markers that it delivers to a share consumer, and takes the target of a static member of a
/// streams group away when it rejects a rival.
pub(super) fn causes_divergence(api: &Api, request: &Request, outcome: &Outcome) -> bool {
    let meets = |condition| meets_condition(condition, api, request, outcome, "");
    match api.name() {
        "JoinGroup" => meets("nothing-once"),
        "WriteTxnMarkers" => meets("negative-producer") || meets("said-twice"),
        "WriteShareGroupState" => meets("largest-offset"),
        "ShareFetch" => meets("only-markers"),
        "StreamsGroupHeartbeat" => streams::is_rejected_rival(api, request, outcome.kafka.body()),
        _ => false,
    }
}

/// Whether `request` and its `outcome` meet `condition`, a keyword such as `null-records` that restricts a row of
/// `known_differences.txt`. `path` is where the responses differ. An empty condition always holds. Panics on an unknown
/// keyword.
fn meets_condition(condition: &str, api: &Api, request: &Request, outcome: &Outcome, path: &str) -> bool {
    let fields = &api.request.fields;
    let responses = [outcome.kafka.body(), outcome.lab.body()];
    let error = |response: &Value| response.get(&api.response.fields, "ErrorCode").int();
    match condition {
        "" => true,
        "null-records" => {
            any(fields, &request.body, &|kind, value| matches!(kind, Kind::Records) && *value == Value::Null)
        }
        "transactional" => *request.body.get(fields, "TransactionalId") != Value::Null,
        "owned-tasks" => *request.body.get(fields, "ActiveTasks") != Value::Null,
        "both-fail" => responses.map(error) == [UNKNOWN_SERVER_ERROR; 2],
        "endpoint-without-tasks" => streams::has_endpoint_without_tasks(api, outcome.lab.body()),
        "not-ready" => streams::is_not_ready(api, outcome.lab.body(), path),
        "other-topic" => streams::name_different_wrong_topics(api, responses),
        "nothing-once" => any(fields, &request.body, &|_, value| has_only_duplicates(value)),
        "said-twice" => any(fields, &request.body, &|_, value| has_duplicates(value)),
        "transaction-twice" => has_duplicates(request.body.get(fields, "Transactions")),
        "several-markers" => request.body.get(fields, "Markers").items().len() > 1,
        "empty-list" => {
            any(fields, &request.body, &|kind, value| matches!(kind, Kind::Array(_)) && value.items().is_empty())
        }
        "negative-producer" => any(fields, &request.body, &|kind, value| {
            let Kind::Struct(fields) = kind else { return false };
            let mut of_producer = fields.iter().filter(|field| field.name.starts_with("Producer"));
            of_producer.any(|field| matches!(value.get(fields, &field.name), Value::Int(..0)))
        }),
        "largest-offset" => any(
            fields,
            &request.body,
            &|kind, value| matches!(kind, Kind::Struct(fields) if *value.get(fields, "LastOffset") == Value::Int(i64::MAX)),
        ),
        "dead-letters" => outcome.has_dead_letters,
        "only-markers" => any(&api.response.fields, outcome.kafka.body(), &|kind, value| {
            matches!(kind, Kind::Records) && !value.items().is_empty() && value.items().iter().all(batch::is_marker)
        }),
        "long-pattern" => ["TransactionalIdPattern", "SubscribedTopicRegex"]
            .into_iter()
            .any(|name| request.body.get(fields, name).as_text().len() > 16 << 10),
        "no-id" => any(fields, &request.body, &|_, value| *value == Value::Uuid([0; 16])),
        other => panic!("known_differences.txt: unknown condition {other}"),
    }
}

/// Whether two items of the array `value` have the same identity. A config resource is identified by its type and name,
/// any other struct by its first field, and a scalar by its value.
fn has_duplicates(value: &Value) -> bool {
    let names = names(value);
    names.iter().enumerate().any(|(at, name)| names[..at].contains(name))
}

/// Whether the array `value` is non-empty and every item in it has a duplicate. Items are compared by their identifying
/// fields, normally just the first field.
fn has_only_duplicates(value: &Value) -> bool {
    let names = names(value);
    !names.is_empty() && names.iter().all(|name| names.iter().filter(|other| *other == name).count() > 1)
}

/// Returns the identity of each item of the array `value`, for detecting duplicates. A config resource is identified by
/// its type and name, any other struct by its first field, and a scalar by its value.
fn names(value: &Value) -> Vec<Vec<Value>> {
    let name = |item: &Value| match item {
        Value::Struct(values) => match &values[..] {
            // A resource is identified by its type and name.
            [Value::Int(kind), name @ Value::Text(_), ..] => {
                // All unknown types map to the same value (`ConfigResource.Type.forId`).
                let known = [2, 4, 8, 16, 32].contains(kind);
                vec![Value::Int(if known { *kind } else { 0 }), name.clone()]
            }
            [name, ..] => vec![name.clone()],
            [] => Vec::new(),
        },
        _ => vec![item.clone()],
    };
    value.items().iter().map(name).collect()
}

fn any(fields: &[Field], body: &Value, is: &dyn Fn(&Kind, &Value) -> bool) -> bool {
    let Value::Struct(values) = body else { return false };
    fields.iter().zip(values).any(|(field, value)| any_of_kind(&field.kind, value, is))
}

fn any_of_kind(kind: &Kind, value: &Value, is: &dyn Fn(&Kind, &Value) -> bool) -> bool {
    is(kind, value)
        || match kind {
            Kind::Struct(fields) => any(fields, value, is),
            Kind::Array(element) => value.items().iter().any(|item| any_of_kind(element, item, is)),
            _ => false,
        }
}

/// Whether the whole of `text` matches `pattern`, in which `*` stands for any substring.
pub(super) fn matches(pattern: &str, text: &str) -> bool {
    match pattern.split_once('*') {
        None => pattern == text,
        Some((before, after)) => text.strip_prefix(before).is_some_and(|rest| {
            after.is_empty() || rest.char_indices().any(|(at, _)| matches(after, &rest[at..])) || matches(after, "")
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_any_text() {
        for (pattern, text) in [("*", ""), ("*", "a"), ("a*c", "abc"), ("a*c", "ac"), ("*.b", "a.b"), ("a*b*", "axbx")]
        {
            assert!(matches(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [("", "a"), ("a", "ab"), ("a*c", "ab"), ("*b", "ba")] {
            assert!(!matches(pattern, text), "{pattern} {text}");
        }
    }

    #[test]
    fn only_the_end_offsets_of_the_offsets_topic_may_differ() {
        let row = rows().into_iter().find(|row| row.apis == "OffsetForLeaderEpoch").unwrap();
        assert!(matches(row.path, "Topics[__consumer_offsets].Partitions[0].EndOffset"));
        assert!(!matches(row.path, "Topics[__consumer_offsets].Partitions[0].ErrorCode"));
    }

    #[test]
    fn every_row_has_its_columns_and_a_reason() {
        assert!(rows().iter().all(|row| !row.reason.is_empty() && !row.apis.is_empty()));
    }
}
