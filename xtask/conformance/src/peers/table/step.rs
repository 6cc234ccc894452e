//! The steps that each library runs, and the checks of their results. Produced records are read back both by the
//! library and by `kafka-lab consume`, which shares no code with it.
//!
//! # The programs' protocol
//!
//! Each library has one program in `xtask/peers`, which uses it idiomatically and with its default settings. The
//! program takes the argument `BOOTSTRAP` and prints `{"library": ..., "version": ...}`. It then reads one JSON command
//! per line from standard input, and prints one JSON response for each. The field `do` names the command:
//!
//! - `create` (`topic`, `partitions`): Creates the topic, then describes it. Responds with `partitions`.
//! - `write` (`topic`, `records`; optionally `idempotence`, `codec`, `acks`): Produces the records.
//! - `read` (`topic`, `count`; optionally `since` (Unix milliseconds)): Consumes from that time, or from the beginning.
//!   Responds with `records`.
//! - `group` (`topic`, `group`, `count`): Consumes in the group, commits the offsets and leaves. Responds with
//!   `records`.
//! - `copy` (`topic`, `into`, `group`, `count`): Consumes in the group. Produces the records to `into` with the prefix
//!   `aborted ` in a transaction that aborts, then with `copied ` in one that commits with the group's offsets.
//!   Responds with `records`, as a `read_committed` consumer sees them in `into`.
//! - `configs` (`topic`): Describes the topic's configuration. Responds with `configs`, a map from name to value.
//! - `groups`: Lists the groups. Responds with `groups`, their names.
//! - `delete` (`topic`): Deletes the topic.
//!
//! A record is `{"key": ..., "value": ..., "headers": [[NAME, VALUE], ...]}`, with an optional `timestamp`. Keys and
//! values are strings or null. A failure is `{"error": TEXT}`, and a feature that the library lacks is
//! `{"lacks": REASON}`.
//!
//! The programs make no assertions: this module sends the commands and checks the responses. A program that times out
//! is killed, and restarted for the next command.

use std::{collections::BTreeMap, path::Path, process::Command, time::Duration};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use xtask::lab;

use super::program::Response;
use crate::peers::cluster::Cluster;

/// One test that every client library runs, such as creating a topic or producing with gzip. It is a column of the
/// results table.
pub(super) struct Step {
    pub name: &'static str,
    pub what: StepKind,
}

pub(super) enum StepKind {
    Create,
    AutoCreate,
    Write(Records, Write),
    Group,
    Since,
    Configs,
    Groups,
    Copy,
    Delete,
    BadName,
}

/// The producer settings for a test step that writes records. A field that is `None` keeps the client library's
/// default.
#[derive(Clone, Copy, Default)]
pub(super) struct Write {
    pub idempotence: Option<bool>,
    pub codec: Option<&'static str>,
    pub acks: Option<&'static str>,
}

#[derive(Clone, Copy)]
pub(super) enum Records {
    Plain,
    Keyed,
    Headers,
    /// Test records that include a tombstone: a record with a key and a null value.
    Tombstone,
    /// One test record in which the key and the value are empty. It has two headers: one with an empty value, and one
    /// with an empty name.
    Empty,
    Text,
    Compressed,
    Large,
}

const PARTITIONS: usize = 3;
/// The maximum time to wait for produced records to become readable. With `acks=0`, they may reach the log after the
/// producer has finished.
const UNACKNOWLEDGED: Duration = Duration::from_secs(15);

/// The context in which one client library runs its tests on one cluster. The closure `ask` sends a JSON command to the
/// library's test program and returns its response.
pub(super) struct Stage<'a> {
    pub cluster: &'a Cluster,
    pub binary: &'a Path,
    /// The prefix for the names of the topics and groups that this client library's tests create, so that libraries can
    /// share a cluster.
    pub prefix: String,
    pub ask: &'a mut dyn FnMut(Value) -> Response,
}

impl Stage<'_> {
    /// Runs one test `step`, and returns the client library's last response: done, failed or unsupported. Returns an
    /// error if the setup fails, or if the library reports success with an incorrect result.
    pub(super) fn run(&mut self, step: &Step) -> Result<Response> {
        let topic = format!("{}-{}", self.prefix, step.name.replace([' ', '='], "-"));
        match step.what {
            StepKind::Create => self.create(&topic),
            StepKind::AutoCreate => self.write(&topic, Records::Plain, Write::default()),
            StepKind::Write(records, write) => {
                self.cluster.create_topic(self.binary, &topic, PARTITIONS)?;
                self.write(&topic, records, write)
            }
            StepKind::Group => self.group(&topic),
            StepKind::Since => self.since(&topic),
            StepKind::Configs => self.configs(&topic),
            StepKind::Groups => self.groups(),
            StepKind::Copy => self.copy(&topic),
            StepKind::Delete => self.delete(&topic),
            StepKind::BadName => self.bad_name(),
        }
    }

    fn create(&mut self, topic: &str) -> Result<Response> {
        let response = (self.ask)(json!({ "do": "create", "topic": topic, "partitions": PARTITIONS }));
        if let Response::Done(done) = &response {
            ensure!(done["partitions"] == PARTITIONS, "described with {} partitions", done["partitions"]);
        }
        Ok(response)
    }

    fn write(&mut self, topic: &str, records: Records, write: Write) -> Result<Response> {
        let records = records.make();
        let mut command = json!({ "do": "write", "topic": topic, "records": records });
        if let Some(on) = write.idempotence {
            command["idempotence"] = json!(on);
        }
        for (name, value) in [("codec", write.codec), ("acks", write.acks)] {
            if let Some(value) = value {
                command[name] = json!(value);
            }
        }
        let response = (self.ask)(command);
        if !matches!(response, Response::Done(_)) {
            return Ok(response);
        }
        self.is_written(topic, &records).context("kafka-lab consume")?;
        let read = (self.ask)(json!({ "do": "read", "topic": topic, "count": records.len() }));
        if let Response::Done(read) = &read {
            same(&records, &read["records"]).context("read back")?;
        }
        Ok(read)
    }

    /// Checks that `topic` contains each of `records` exactly once, and that records with the same key and partition
    /// are in the order written. It reads the topic with `kafka-lab consume`, so it does not rely on the client library
    /// under test.
    fn is_written(&self, topic: &str, records: &[Value]) -> Result<()> {
        let mut found = Vec::new();
        lab::poll(UNACKNOWLEDGED, || {
            found = self.consume(topic).ok()?;
            (found.len() >= records.len()).then_some(())
        });
        same(records, &json!(found))?;
        let mut values: BTreeMap<String, Vec<&Value>> = BTreeMap::new();
        for one in found.iter().filter(|one| !one["key"].is_null()) {
            values.entry(json!([one["key"], one["partition"]]).to_string()).or_default().push(&one["value"]);
        }
        for (place, values) in values {
            // Some libraries spread even keyed records over partitions, so check only that each partition holds an
            // ordered subsequence.
            let mut written = records.iter().map(|one| &one["value"]);
            let in_order = values.into_iter().all(|value| written.any(|one| one == value));
            ensure!(in_order, "records of key and partition {place} are not in order");
        }
        Ok(())
    }

    fn consume(&self, topic: &str) -> Result<Vec<Value>> {
        let out = Command::new(self.binary)
            .args(["consume", topic, "--exit", "--json", "--bootstrap", self.cluster.first()])
            .output()?;
        ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
        String::from_utf8(out.stdout)?.lines().map(|line| Ok(serde_json::from_str(line)?)).collect()
    }

    /// Tests that the client library's consumer group resumes from its committed offsets. It produces records and
    /// consumes them in a group, then repeats this with new records. The second read must return only the new ones.
    fn group(&mut self, topic: &str) -> Result<Response> {
        self.cluster.create_topic(self.binary, topic, PARTITIONS)?;
        let mut response = Response::Done(Value::Null);
        for records in [Records::Keyed, Records::Text] {
            let records = records.make();
            response = (self.ask)(json!({ "do": "write", "topic": topic, "records": records }));
            if !matches!(response, Response::Done(_)) {
                return Ok(response);
            }
            let group = format!("{}-group", self.prefix);
            response = (self.ask)(json!({ "do": "group", "topic": topic, "group": group, "count": records.len() }));
            match &response {
                Response::Done(read) => same(&records, &read["records"])?,
                _ => return Ok(response),
            }
        }
        Ok(response)
    }

    /// Tests that the client library can consume from a timestamp: produces four records an hour apart, and expects to
    /// read back the last two.
    fn since(&mut self, topic: &str) -> Result<Response> {
        self.cluster.create_topic(self.binary, topic, 1)?;
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?.as_millis() as i64;
        // The records are an hour apart, none in the future or beyond the topic's retention.
        let time = |hours: i64| now - hours * 3_600_000;
        let records: Vec<Value> = (1..=4)
            .rev()
            .map(|hours| json!({ "key": "k", "value": format!("{hours} h ago"), "headers": [], "timestamp": time(hours) }))
            .collect();
        let response = (self.ask)(json!({ "do": "write", "topic": topic, "records": records }));
        if !matches!(response, Response::Done(_)) {
            return Ok(response);
        }
        // With acks=1, records are acknowledged before they are committed, and a timestamp lookup finds only committed
        // records.
        self.is_written(topic, &records).context("kafka-lab consume")?;
        let response = (self.ask)(json!({ "do": "read", "topic": topic, "since": time(2) - 1, "count": 2 }));
        if let Response::Done(read) = &response {
            same(&records[2..], &read["records"])?;
        }
        Ok(response)
    }

    fn configs(&mut self, topic: &str) -> Result<Response> {
        self.cluster.create_topic(self.binary, topic, 1)?;
        let response = (self.ask)(json!({ "do": "configs", "topic": topic }));
        if let Response::Done(done) = &response {
            let retention = &done["configs"]["retention.ms"];
            ensure!(retention == "604800000", "retention.ms is {retention}");
        }
        Ok(response)
    }

    fn groups(&mut self) -> Result<Response> {
        let group = format!("{}-group", self.prefix);
        let response = (self.ask)(json!({ "do": "groups" }));
        if let Response::Done(done) = &response {
            let listed = done["groups"].as_array().is_some_and(|groups| groups.iter().any(|found| *found == group));
            ensure!(listed, "{group} is not listed");
        }
        Ok(response)
    }

    /// Tests the client library's transactions (KIP-98, KIP-447) by copying `topic` to another topic twice. The first
    /// transaction aborts, and the second commits together with the group's offsets. Only the second copy may be
    /// visible.
    fn copy(&mut self, topic: &str) -> Result<Response> {
        let (into, group) = (format!("{topic}-copied"), format!("{topic}-group"));
        for topic in [topic, &into] {
            self.cluster.create_topic(self.binary, topic, PARTITIONS)?;
        }
        let records = Records::Keyed.make();
        let response = (self.ask)(json!({ "do": "write", "topic": topic, "records": records }));
        if !matches!(response, Response::Done(_)) {
            return Ok(response);
        }
        let response =
            (self.ask)(json!({ "do": "copy", "topic": topic, "into": into, "group": group, "count": records.len() }));
        if let Response::Done(read) = &response {
            let copied = |record: &Value| {
                let value = record["value"].as_str().unwrap_or_default();
                json!({ "key": record["key"], "value": format!("copied {value}"), "headers": [] })
            };
            same(&records.iter().map(copied).collect::<Vec<_>>(), &read["records"])?;
            let lag = self.cluster.lag(self.binary, &group)?;
            ensure!(lag == 0, "the group's committed offsets are {lag} records behind");
        }
        Ok(response)
    }

    fn delete(&mut self, topic: &str) -> Result<Response> {
        self.cluster.create_topic(self.binary, topic, 1)?;
        let response = (self.ask)(json!({ "do": "delete", "topic": topic }));
        if let Response::Done(_) = &response {
            let gone = lab::poll(Duration::from_secs(10), || {
                let topics = self.cluster.topics(self.binary).ok()?;
                (!topics.iter().any(|found| found == topic)).then_some(())
            });
            ensure!(gone.is_some(), "the deleted topic is still listed");
        }
        Ok(response)
    }

    /// Tests that creating a topic with an invalid name through the client library fails. Kafka allows only ASCII
    /// letters, digits and `._-`. A rejection counts as success for this step.
    fn bad_name(&mut self) -> Result<Response> {
        match (self.ask)(json!({ "do": "create", "topic": "ключ", "partitions": 1 })) {
            Response::Failed(why) if why.starts_with("hangs") => Ok(Response::Failed(why)),
            Response::Failed(why) => Ok(Response::Done(json!(why))),
            Response::Done(_) => Ok(Response::Failed("was created".into())),
            lacks => Ok(lacks),
        }
    }
}

impl Records {
    fn make(self) -> Vec<Value> {
        let one = |key: Value, value: Value, headers: Value| json!({ "key": key, "value": value, "headers": headers });
        let many = |count: usize, value: &dyn Fn(usize) -> String| {
            (0..count)
                .map(|i| one(json!(format!("k{}", i % 7)), json!(value(i)), json!([["same", "for all"]])))
                .collect()
        };
        match self {
            Self::Plain => (0..5).map(|i| one(Value::Null, json!(format!("plain {i}")), json!([]))).collect(),
            Self::Keyed => {
                (0..10).map(|i| one(json!(format!("k{}", i % 4)), json!(format!("{i}")), json!([]))).collect()
            }
            Self::Headers => (0..3)
                .map(|i| one(json!("k"), json!(format!("{i}")), json!([["trace", "1"], ["zwei", format!("ü{i}")]])))
                .collect(),
            Self::Tombstone => vec![
                one(json!("gone"), json!("was here"), json!([])),
                one(json!("gone"), Value::Null, json!([])),
                one(Value::Null, json!("stays"), json!([])),
            ],
            Self::Empty => vec![one(json!(""), json!(""), json!([["empty", ""], ["", "unnamed"]]))],
            Self::Text => vec![one(json!("ключ"), json!("☕ значение\n\0"), json!([["鍵", "値"]]))],
            Self::Compressed => many(50, &|i| format!("{i} ").repeat(100 + i)),
            Self::Large => {
                let mut records = many(500, &|i| format!("{i:04} ").repeat(200));
                records.push(one(json!("k0"), json!("large ".repeat(100_000)), json!([])));
                records
            }
        }
    }
}

/// Checks that the JSON array `found` has the same records as `expected`, in any order. Records are compared by key,
/// value and headers.
fn same(expected: &[Value], found: &Value) -> Result<()> {
    let text = |record: &Value| json!([record["key"], record["value"], record["headers"]]).to_string();
    let mut expected: Vec<String> = expected.iter().map(text).collect();
    let mut found: Vec<String> = found.as_array().context("no records")?.iter().map(text).collect();
    expected.sort();
    found.sort();
    ensure!(found.len() == expected.len(), "{} records instead of {}", found.len(), expected.len());
    for (expected, found) in expected.iter().zip(&found) {
        ensure!(expected == found, "{} instead of {}", shortened(found), shortened(expected));
    }
    Ok(())
}

fn shortened(text: &str) -> String {
    text.chars().take(120).collect()
}
