//! The Schema Registry: its REST API, its commands, and the guarantees of its storage.

mod api;
mod commands;
mod compatibility;
mod durability;
mod identity;
mod produce;
mod topic;

use std::{
    io::{BufRead, BufReader},
    process::{Child, Stdio},
    time::{SystemTime, UNIX_EPOCH},
};

use kafka_lab::{client::admin::Client, testing::TestCluster};
use lab_protocol::wire::{
    batch::BatchBuilder,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};
use serde_json::{Value, json};
use ureq::{
    Agent,
    http::{Request, Response},
};

use crate::{lab, skip};

const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";

/// The REST API at a URL, with the process of `kafka-lab schema-registry` if the test started one.
struct Registry {
    url: String,
    agent: Agent,
    process: Option<Child>,
}

impl Registry {
    fn at(url: &str) -> Self {
        let agent = Agent::config_builder().http_status_as_error(false).proxy(None).build().into();
        Self { url: url.into(), agent, process: None }
    }

    fn start(cluster: &TestCluster) -> Self {
        Self::start_with(cluster, &[])
    }

    fn start_with(cluster: &TestCluster, args: &[&str]) -> Self {
        let mut command = lab::lab(&["schema-registry", "--http", "0", "--bootstrap", cluster.bootstrap_servers()]);
        let mut process = command.args(args).stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(process.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        let mut registry = Self::at(line.trim().strip_prefix("ready http=").expect("the registry starts"));
        registry.process = Some(process);
        registry
    }

    fn signal(&self, name: &str) {
        lab::signal(self.process.as_ref().unwrap().id(), name);
    }

    fn send(&self, line: &str, headers: &[(&str, &str)], body: &str) -> Result<Response<String>, ureq::Error> {
        let (method, path) = line.split_once(' ').unwrap();
        let request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let (head, mut body) = match body {
            "" if method == "GET" || method == "DELETE" => self.agent.run(request.body(())?),
            _ => self.agent.run(request.body(body)?),
        }?
        .into_parts();
        Ok(Response::from_parts(head, body.read_to_string()?))
    }

    /// Sends a request such as `GET /subjects`. Returns its JSON, or else its error code and message.
    fn call(&self, line: &str, body: Value) -> Result<Value, (i64, String)> {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let response =
            self.send(line, &[("Content-Type", MEDIA_TYPE)], &body).map_err(|error| (0, error.to_string()))?;
        let value: Value = serde_json::from_str(response.body()).unwrap();
        if response.status() == 200 {
            return Ok(value);
        }
        assert!(value["error_code"].to_string().starts_with(response.status().as_str()), "{line}: {response:?}");
        Err((value["error_code"].as_i64().unwrap(), value["message"].as_str().unwrap().into()))
    }

    #[track_caller]
    fn ok(&self, line: &str, body: Value) -> Value {
        match self.call(line, body) {
            Ok(value) => value,
            Err(error) => panic!("{line}: {error:?}"),
        }
    }

    #[track_caller]
    fn get(&self, path: &str) -> Value {
        self.ok(&format!("GET {path}"), Value::Null)
    }

    /// Returns the schema with this ID as a request would have it, without the fields that describe its version.
    #[track_caller]
    fn schema(&self, id: i64) -> Value {
        let mut schema = self.get(&format!("/schemas/ids/{id}"));
        let of_version = ["subject", "version", "guid", "ts", "deleted"];
        schema.as_object_mut().unwrap().retain(|field, _| !of_version.contains(&field.as_str()));
        schema
    }

    #[track_caller]
    fn delete(&self, path: &str) -> Value {
        self.ok(&format!("DELETE {path}"), Value::Null)
    }

    /// Asserts that a request fails with `code`, and returns the message.
    #[track_caller]
    fn fails(&self, code: i64, line: &str, body: Value) -> String {
        match self.call(line, body) {
            Err((actual, message)) if actual == code => message,
            other => panic!("{line}: expected error {code}, got {other:?}"),
        }
    }

    #[track_caller]
    fn register(&self, subject: &str, body: Value) -> i64 {
        self.ok(&format!("POST /subjects/{subject}/versions"), body)["id"].as_i64().unwrap()
    }

    #[track_caller]
    fn purge(&self, subject: &str) {
        self.delete(&format!("/subjects/{subject}"));
        self.delete(&format!("/subjects/{subject}?permanent=true"));
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            let _ = process.kill().and_then(|()| process.wait());
        }
    }
}

/// Starts a cluster whose internal topics are small, with further settings.
fn cluster_with(brokers: u16, config: &[(&str, &str)]) -> TestCluster {
    let small = [("offsets.topic.num.partitions", "1"), ("transaction.state.log.num.partitions", "1")];
    let builder = TestCluster::builder().brokers(brokers);
    small.iter().chain(config).fold(builder, |builder, (key, value)| builder.config(key, value)).start().unwrap()
}

fn cluster() -> TestCluster {
    cluster_with(1, &[])
}

/// Returns the body of a request with an Avro record, whose text is in canonical form.
fn record(name: &str, fields: &str) -> Value {
    json!({ "schema": format!(r#"{{"type":"record","name":"{name}","fields":[{fields}]}}"#) })
}

fn with(mut body: Value, field: &str, value: impl Into<Value>) -> Value {
    body[field] = value.into();
    body
}

/// Appends records to `_schemas` on a cluster of one broker, as another registry would. An empty value is a tombstone.
fn append(cluster: &TestCluster, records: &[(&str, &str)]) {
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64;
    let mut batch = BatchBuilder::new();
    for (key, value) in records {
        batch.push(now_ms, Some(key.as_bytes()), Some(value.as_bytes()).filter(|value| !value.is_empty()), &[]);
    }
    let partition_data = vec![PartitionProduceData { index: 0, records: Records::Bytes(batch.build()) }];
    let topic_data = vec![TopicProduceData { name: "_schemas".into(), partition_data, ..Default::default() }];
    let request = ProduceRequest { transactional_id: None, acks: -1, timeout_ms: 30_000, topic_data };
    let mut client = Client::connect(cluster.bootstrap_servers()).unwrap();
    lab::until("the topic to accept records", || {
        (client.call_up_to(11, &request).unwrap().responses[0].partition_responses[0].error_code == 0).then_some(())
    });
}
