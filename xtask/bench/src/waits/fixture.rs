//! A node with N topics, groups and transactional IDs, its Schema Registry and cluster browser, and the commands' files.

use std::{
    fmt::Write,
    fs,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context, Result};
use lab_protocol::{
    acl::STANDARD_AUTHORIZER,
    wire::{
        create_topics::{CreatableTopic, CreateTopicsRequest},
        find_coordinator::{FindCoordinatorRequest, GROUP, TRANSACTION},
        init_producer_id::InitProducerIdRequest,
        offset_commit::{OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic},
        share_group_heartbeat::ShareGroupHeartbeatRequest,
        streams_group_heartbeat::{StreamsGroupHeartbeatRequest, Subtopology, Topology},
    },
};
use serde_json::{Value, json};
use tempfile::TempDir;
use xtask::{
    cluster::{Cluster, LabCluster},
    lab::KillOnDrop,
    peer,
};

use crate::{
    browse::{request, request_text},
    workloads::connection::{Connection, check, retry},
};

const PARTITIONS: i32 = 3;
/// The number of records for each topic of the fixture. They all go to one topic.
const RECORDS_PER_TOPIC: usize = 200;
const CONFIG: [(&str, &str); 7] = [
    ("authorizer.class.name", STANDARD_AUTHORIZER),
    ("super.users", "User:ANONYMOUS"),
    ("group.initial.rebalance.delay.ms", "0"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("transaction.state.log.min.isr", "1"),
    ("transaction.state.log.replication.factor", "1"),
];

pub(super) struct Fixture {
    pub files: TempDir,
    pub registry_address: String,
    size: usize,
    browser_address: String,
    token: String,
    /// The registry and the browser, which must stop before the cluster.
    servers: [KillOnDrop; 2],
    cluster: LabCluster,
}

impl Fixture {
    pub(super) fn start(binary: &Path, size: usize) -> Result<Self> {
        let cluster = LabCluster::up_with(binary, 1, &CONFIG)?;
        fill(&mut Connection::open(&cluster.bootstrap, None)?, size)?;
        let files = tempfile::tempdir()?;
        write_files(files.path(), size)?;

        let serve = |arguments: &[&str]| {
            let address = format!("127.0.0.1:{}", peer::free_port()?);
            let mut command = Command::new(binary);
            command.args(arguments).args(["--bootstrap", &cluster.bootstrap, "--http", &address]);
            anyhow::Ok((KillOnDrop(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn()?), address))
        };
        let ready =
            |address: &str, target| retry(|| request(address, target, "", "").ok().context("a server did not start"));
        let (registry, registry_address) = serve(&["schema-registry"])?;
        ready(&registry_address, "GET /subjects")?;
        let (browser, browser_address) =
            serve(&["attach", "--schema-registry-url", &format!("http://{registry_address}")])?;
        let token = ready(&browser_address, "GET /api/session")?["token"].as_str().unwrap_or_default().to_owned();
        Ok(Self { files, registry_address, size, browser_address, token, servers: [registry, browser], cluster })
    }

    pub(super) fn cluster_dir(&self) -> &Path {
        self.cluster.dir()
    }

    pub(super) fn server_pids(&self) -> [u32; 2] {
        self.servers.each_ref().map(|server| server.0.id())
    }

    /// Replaces the words in capitals with this fixture's address, numbers and names.
    pub(super) fn expand(&self, text: &str) -> String {
        let each = |prefix: &str| String::from_iter((0..self.size).map(|number| format!("{prefix}{number} ")));
        text.replace("SERVER", &format!("--bootstrap-server {}", self.cluster.bootstrap))
            .replace("LAST", &(self.size - 1).to_string())
            .replace("RECORDS", &(self.size * RECORDS_PER_TOPIC).to_string())
            .replace("TOPIC_OPTIONS", &each("--topic topic-"))
            .replace("GROUPS", &each("group-"))
    }

    /// Makes a call of the cluster browser. If it returns the URL of a download, returns that file.
    pub(super) fn browse(&self, path: &str, body: &str) -> Result<String> {
        let response = request(&self.browser_address, &format!("POST /api/browse/{path}"), &self.token, body)?;
        match response["url"].as_str() {
            Some(url) => request_text(&self.browser_address, &format!("GET {url}"), "", ""),
            None => Ok(response.to_string()),
        }
    }

    /// Registers a schema for each topic, and returns the last response.
    pub(super) fn register_schemas(&self) -> Result<String> {
        let mut response = String::new();
        for number in 0..self.size {
            let schema = json!({ "type": "record", "name": format!("Event{number}"), "fields": [{ "name": "id", "type": "long" }] });
            let target = format!("POST /subjects/topic-{number}-value/versions");
            response = request_text(
                &self.registry_address,
                &target,
                "",
                &json!({ "schema": schema.to_string() }).to_string(),
            )?;
        }
        Ok(response)
    }
}

fn fill(connection: &mut Connection, size: usize) -> Result<()> {
    let names = (0..size).map(|number| format!("topic-{number}")).chain(["events".into(), "copies".into()]);
    let topic = |name| CreatableTopic { name, num_partitions: PARTITIONS, replication_factor: 1, ..Default::default() };
    let created = connection.call(&CreateTopicsRequest { topics: names.map(topic).collect(), ..Default::default() })?;
    created.topics.iter().try_for_each(|topic| check(topic.error_code))?;
    for key_type in [GROUP, TRANSACTION] {
        retry(|| {
            check(
                connection
                    .call(&FindCoordinatorRequest { key: "any".into(), key_type, ..Default::default() })?
                    .error_code,
            )
        })?;
    }

    for number in 0..size {
        let name = format!("topic-{number}");
        let partition = |partition_index| OffsetCommitRequestPartition { partition_index, ..Default::default() };
        let partitions = (0..PARTITIONS).map(partition).collect();
        let topics = vec![OffsetCommitRequestTopic { name: name.clone(), partitions, ..Default::default() }];
        let commit = OffsetCommitRequest { group_id: format!("group-{number}"), topics, ..Default::default() };
        retry(|| check(connection.call(&commit)?.topics[0].partitions[0].error_code))?;

        let transactional_id = Some(format!("producer-{number}"));
        let init = InitProducerIdRequest { transactional_id, transaction_timeout_ms: 60_000, ..Default::default() };
        retry(|| check(connection.call(&init)?.error_code))?;
        add_empty_groups(connection, number, name)?;
    }
    Ok(())
}

/// Creates a share group and a streams group, by having a member join and leave.
fn add_empty_groups(connection: &mut Connection, number: usize, topic: String) -> Result<()> {
    let join = ShareGroupHeartbeatRequest {
        group_id: format!("share-{number}"),
        member_id: "only".into(),
        subscribed_topic_names: Some(vec![topic.clone()]),
        ..Default::default()
    };
    for request in [join.clone(), ShareGroupHeartbeatRequest { member_epoch: -1, ..join }] {
        retry(|| check(connection.call(&request)?.error_code))?;
    }

    let subtopologies =
        vec![Subtopology { subtopology_id: "0".into(), source_topics: vec![topic], ..Default::default() }];
    let leave = StreamsGroupHeartbeatRequest {
        group_id: format!("streams-{number}"),
        member_id: "only".into(),
        member_epoch: -1,
        ..Default::default()
    };
    let join = StreamsGroupHeartbeatRequest {
        member_epoch: 0,
        rebalance_timeout_ms: 60_000,
        topology: Some(Topology { epoch: 0, subtopologies }),
        active_tasks: Some(Vec::new()),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
        process_id: Some("process".into()),
        ..leave.clone()
    };
    for request in [join, leave] {
        retry(|| check(connection.call(&request)?.error_code))?;
    }
    Ok(())
}

fn write_files(dir: &Path, size: usize) -> Result<()> {
    let mut offsets = String::new();
    let mut wide = String::new();
    let mut partitions: Vec<Value> = Vec::new();
    for number in 0..size {
        for partition in 0..PARTITIONS {
            writeln!(offsets, "group-{number},topic-{number},{partition},0")?;
            writeln!(wide, "topic-{number} {partition} 0")?;
        }
        partitions.push(json!({ "topic": format!("topic-{number}"), "partition": 0, "replicas": [1], "offset": -1 }));
    }
    fs::write(dir.join("offsets.csv"), offsets)?;
    fs::write(dir.join("wide.csv"), wide)?;
    fs::write(dir.join("partitions.json"), json!({ "version": 1, "partitions": partitions }).to_string())?;

    let record =
        |number| format!("{{\"order\":{number},\"customer\":\"c-{}\",\"status\":\"created\"}}\n", number % 977);
    fs::write(dir.join("records"), String::from_iter((1..size * RECORDS_PER_TOPIC).map(record)) + "final\n")?;
    Ok(fs::write(dir.join("session"), session(size as u64 * 6 / 10))?)
}

/// Returns the link of a Sandbox session of `seconds`, in which a broker is killed and started every half minute.
fn session(seconds: u64) -> String {
    const SECOND: u64 = 1_000_000;
    let mut link = format!("1/sandbox/1/c{}", seconds * SECOND);
    for round in 0..seconds / 30 {
        let broker = round % 3 + 1;
        link += &format!("/{}:kill:{broker}/{}:start:{broker}", (round * 30 + 5) * SECOND, (round * 30 + 20) * SECOND);
    }
    format!("{link}~{:04x}", crc32c::crc32c(link.as_bytes()) & 0xffff)
}
