//! Normalizes responses for comparison by replacing values that may differ between clusters: times, ids, map order and
//! error message text.

use std::time::SystemTime;

use super::{
    encode::is_producer,
    names::{self, Names, PREFIX},
    request::plain,
    schema::{Api, Field, Kind},
    streams,
    value::Value,
};

/// The placeholder that replaces any timestamp within a day of the current time in a response. Such timestamps come
/// from each broker's clock, so they cannot be compared.
const NOW: i64 = 1_000_000_000_000_000;

/// The names of internal topics that a cluster creates only when it first needs them. Whether they exist can therefore
/// differ between the compared clusters.
const INTERNAL: [&[u8]; 3] = [b"__transaction_state", b"__share_group_state", b"__remote_log_metadata"];

const LIST_OFFSETS: i16 = 2;
const LIST_GROUPS: i16 = 16;
const DESCRIBE_LOG_DIRS: i16 = 35;
const CONSUMER_GROUP_DESCRIBE: i16 = 69;
const DESCRIBE_USERS: i16 = 50;

/// The configuration keys whose values hold a node's own addresses or directories, and so always differ between the
/// Apache Kafka and Kafka Lab nodes.
const NODE_SPECIFIC_KEYS: [&[u8]; 4] =
    [b"advertised.listeners", b"controller.quorum.voters", b"listeners", b"log.dirs"];

/// Returns a copy of `response` that can be compared between Apache Kafka and Kafka Lab. Arrays are sorted,
/// and generated ids, times and error messages are replaced with placeholders. Ids seen for the first time are recorded
/// in `names`.
pub(super) fn normalize(api: &Api, response: &Value, names: &mut Names) -> Value {
    let fields = &api.response.fields;
    let sorted = Normalizer { key: api.key, names }.sorted_struct(fields, response);
    Normalizer { key: api.key, names }.normalize_struct(fields, &sorted)
}

/// Formats a timestamp as milliseconds, or as `now` if it is within a day of the current time. This makes timestamps
/// that the two clusters took from their own clocks compare equal.
pub(super) fn time(ms: i64) -> String {
    if is_now(ms) { "now".into() } else { ms.to_string() }
}

fn is_now(ms: i64) -> bool {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64);
    ms.abs_diff(now) < DAY_MS
}

struct Normalizer<'a> {
    key: i16,
    names: &'a mut Names,
}

impl Normalizer<'_> {
    /// Returns a copy of the response struct `value` with all nested arrays sorted. Array items that belong to other,
    /// concurrently running test rounds are removed. `fields` is the struct's schema.
    ///
    /// Sort a response before replacing its ids with placeholders, because placeholders are numbered in order of
    /// appearance.
    fn sorted_struct(&self, fields: &[Field], value: &Value) -> Value {
        let Value::Struct(values) = value else { return value.clone() };
        Value::Struct(fields.iter().zip(values).map(|(field, value)| self.sorted(&field.kind, value)).collect())
    }

    fn sorted(&self, kind: &Kind, value: &Value) -> Value {
        match (kind, value) {
            (Kind::Struct(fields), _) => self.sorted_struct(fields, value),
            (Kind::Array(element), Value::Array(items)) => {
                let items = items.iter().filter(|item| self.is_ours(item)).map(|item| self.sorted(element, item));
                let mut items: Vec<(String, Value)> = items.map(|item| (self.item_key(element, &item), item)).collect();
                items.sort_by(|(left, _), (right, _)| left.cmp(right));
                // After a write that was too large, Kafka describes the member twice.
                let is_member = matches!(&**element, Kind::Struct(fields) if fields[0].name == "MemberId");
                if self.key == CONSUMER_GROUP_DESCRIBE && is_member {
                    items.dedup();
                }
                Value::Array(items.into_iter().map(|(_, item)| item).collect())
            }
            _ => value.clone(),
        }
    }

    fn is_ours(&self, item: &Value) -> bool {
        let of_another = |value: &Value| match value {
            Value::Text(text) => {
                text.starts_with(b"cmp-") && !text.starts_with(self.names.prefix().as_bytes())
                    || INTERNAL.contains(&text.as_slice())
            }
            _ => false,
        };
        match item {
            // These APIs list everything, including short-lived entries of other rounds with arbitrary names.
            Value::Struct(values) if [LIST_GROUPS, DESCRIBE_USERS].contains(&self.key) => {
                matches!(&values[0], Value::Text(name) if name.starts_with(self.names.prefix().as_bytes()))
            }
            // With several directories, only the round's own partitions have a known place.
            Value::Struct(values) if self.key == DESCRIBE_LOG_DIRS && !self.names.node.log_root.is_empty() => {
                !matches!(&values[0], Value::Text(name) if !name.starts_with(self.names.prefix().as_bytes()))
            }
            Value::Struct(values) => !values.iter().any(of_another),
            _ => !of_another(item),
        }
    }

    /// Returns the sort key of an `item` of the type `element`, without its error message, whose wording may differ.
    fn item_key(&self, element: &Kind, item: &Value) -> String {
        let (Kind::Struct(fields), Value::Struct(values)) = (element, item) else { return self.sort_key(item) };
        let compared = fields.iter().zip(values).filter(|(field, _)| !field.name.ends_with("ErrorMessage"));
        compared.map(|(_, value)| self.sort_key(value) + ",").collect()
    }

    /// Returns the key by which an `item` of a response array is sorted. The key uses placeholders instead of
    /// cluster-specific ids, so that Apache Kafka's and Kafka Lab's arrays sort in the same order.
    fn sort_key(&self, item: &Value) -> String {
        match item {
            Value::Array(items) | Value::Struct(items) => items.iter().map(|item| self.sort_key(item) + ",").collect(),
            Value::Uuid(id) => self.names.known_uuid(*id).map_or_else(String::new, |symbol| format!("{symbol:?}")),
            Value::Text(text) => {
                self.names.known_text(text).map_or_else(String::new, |symbol| symbol.escape_ascii().to_string())
            }
            _ => plain(item),
        }
    }

    fn normalize_struct(&mut self, fields: &[Field], value: &Value) -> Value {
        let Value::Struct(values) = value else { return value.clone() };
        let is_own = values
            .iter()
            .any(|value| matches!(value, Value::Text(text) if NODE_SPECIFIC_KEYS.contains(&text.as_slice())));
        // Generated records are years old, so a recent timestamp is the broker's (`LogAppendTime`). Ignore the offset
        // found for it, which depends on how many batches the broker appends within a millisecond.
        let is_appended = self.key == LIST_OFFSETS
            && fields
                .iter()
                .zip(values)
                .any(|(field, value)| field.name == "Timestamp" && matches!(value, Value::Int(ms) if is_now(*ms)));
        // A failed entry of DescribeTransactions has the default producer ID 0, which is not a real producer's.
        let has_failed = self.key == 65 && value.get(fields, "ErrorCode").int() != 0;
        let blank = |(field, value): (&Field, &Value)| match value {
            Value::Int(0) if has_failed => Value::Int(0),
            Value::Int(_) if is_appended && field.name == "Offset" => Value::Int(0),
            Value::Text(_) if is_own && field.name == "Value" => Value::text("of its own"),
            _ => self.normalize_field(field, value),
        };
        Value::Struct(fields.iter().zip(values).map(blank).collect())
    }

    fn normalize_field(&mut self, field: &Field, value: &Value) -> Value {
        let name = field.name.as_str();
        match value {
            Value::Text(text) => match name {
                _ if name.ends_with("ErrorMessage") => Value::text("a message"),
                "Documentation" => Value::text("documentation"),
                // The host of an ACL is compared.
                "Host" if !text.is_empty() && ![29, 31].contains(&self.key) => Value::text("host"),
                "ClusterId" => {
                    if !text.is_empty() {
                        self.names.node.cluster_id.clone_from(text);
                    }
                    Value::text("cluster")
                }
                "LogDir" => match self.names.node.log_root.as_str() {
                    "" => Value::text("dir"),
                    root => Value::text(&value.as_text().replace(root, names::LOG_ROOT)),
                },
                "StatusDetail" => {
                    Value::text(&streams::status_words(&self.normalize_kind(&field.kind, value).as_text()))
                }
                _ => self.normalize_kind(&field.kind, value),
            },
            Value::Int(number) => match name {
                "ThrottleTimeMs" | "BrokerEpoch" | "FinalizedFeaturesEpoch" => Value::Int(0),
                "Port" if *number > 0 => Value::Int(1),
                "PartitionSize" if !self.names.node.log_root.is_empty() => value.clone(),
                "TotalBytes" | "UsableBytes" | "PartitionSize" if *number > 0 => Value::Int(1),
                "HighWatermark" | "LogEndOffset" | "LeaderEpoch" if self.key == 55 => Value::Int(0),
                "SessionId" => Value::Int(self.names.symbol_session(*number)),
                _ if is_producer(field) => Value::Int(self.names.symbol_producer(*number)),
                _ if (name.contains("Time")) && is_now(*number) => Value::Int(NOW),
                _ => value.clone(),
            },
            _ => self.normalize_kind(&field.kind, value),
        }
    }

    fn normalize_kind(&mut self, kind: &Kind, value: &Value) -> Value {
        match (kind, value) {
            (Kind::Struct(fields), _) => self.normalize_struct(fields, value),
            (Kind::Array(element), Value::Array(items)) => {
                Value::Array(items.iter().map(|item| self.normalize_kind(element, item)).collect())
            }
            (_, Value::Text(text)) => Value::Text(self.names.symbol_text(text)),
            (_, Value::Bytes(bytes)) => Value::Bytes(self.names.symbol_prefix(bytes)),
            (_, Value::Uuid(id)) => Value::Uuid(self.names.symbol_uuid(*id)),
            _ => value.clone(),
        }
    }
}

/// Whether the response contains an error code other than `NONE` at any depth.
pub(super) fn has_error(fields: &[Field], value: &Value) -> bool {
    let Value::Struct(values) = value else { return false };
    fields.iter().zip(values).any(|(field, value)| match (&field.kind, value) {
        (_, Value::Int(code)) => field.name == "ErrorCode" && *code != 0,
        (Kind::Struct(fields), _) => has_error(fields, value),
        (Kind::Array(element), Value::Array(items)) => match &**element {
            Kind::Struct(fields) => items.iter().any(|item| has_error(fields, item)),
            _ => false,
        },
        _ => false,
    })
}

const _: () = assert!(PREFIX.len() == 11 && names::PRODUCER < names::SESSION);
