//! Takes a broker out of a world, and lets it work while its page cache is empty.

use std::cell::Cell;

use bytes::Bytes;
use lab_common::id::{ConnId, NodeId, Token};
use lab_protocol::wire::{
    api::Request,
    batch::{BatchBuilder, Codecs},
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    find_coordinator::FindCoordinatorRequest,
    frame,
    list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic, MAX_TIMESTAMP},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
    share_fetch::{self, ShareFetchRequest},
    share_group_heartbeat::ShareGroupHeartbeatRequest,
};
use lab_runtime::{
    job::run_job,
    machine::{Ctx, Input, Machine, Now, Output, Part},
    trace::EventKind,
    view::Action,
};
use lab_storage::disk::{Disk, DiskError, DiskResult, FileId, FileSlice, MemDisk};

use crate::{
    program::Process,
    recording::Recording,
    sim::{Scenario, TopicSpec, World, node::Node},
};

const BROKER: NodeId = NodeId(1);
const TOPIC: &str = "orders";
const GROUP: &str = "workers";
const MEMBER: &str = "AAAAAAAAAAAAAAAAAAAABA";

#[derive(Clone, Default)]
struct ColdDisk {
    disk: MemDisk,
    is_warm: bool,
    loaded: Vec<FileSlice>,
    cached_reads: Cell<usize>,
}

impl Disk for ColdDisk {
    fn read_cached(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.cached_reads.set(self.cached_reads.get() + 1);
        let holds = |it: &FileSlice| {
            it.file == file && it.position <= position && position + len as u64 <= it.position + u64::from(it.len)
        };
        if self.is_warm || self.loaded.iter().any(holds) {
            self.read_at(file, position, len)
        } else {
            Err(DiskError::NotCached)
        }
    }

    fn open(&mut self, path: &str) -> DiskResult<FileId> {
        self.disk.open(path)
    }
    fn close(&mut self, file: FileId) {
        self.disk.close(file)
    }
    fn len(&self, file: FileId) -> DiskResult<u64> {
        self.disk.len(file)
    }
    fn append(&mut self, file: FileId, parts: &[&[u8]]) -> DiskResult<u64> {
        self.disk.append(file, parts)
    }
    fn read_at(&self, file: FileId, position: u64, len: usize) -> DiskResult<Bytes> {
        self.disk.read_at(file, position, len)
    }
    fn truncate(&mut self, file: FileId, len: u64) -> DiskResult<()> {
        self.disk.truncate(file, len)
    }
    fn generation(&self, file: FileId) -> u32 {
        self.disk.generation(file)
    }
    fn read(&self, path: &str) -> DiskResult<Bytes> {
        self.disk.read(path)
    }
    fn replace(&mut self, path: &str, bytes: &[u8], durable: bool) -> DiskResult<()> {
        self.disk.replace(path, bytes, durable)
    }
    fn rename(&mut self, from: &str, to: &str) -> DiskResult<()> {
        self.disk.rename(from, to)
    }
    fn remove(&mut self, path: &str) -> DiskResult<()> {
        self.disk.remove(path)
    }
    fn list(&self, dir: &str) -> DiskResult<Vec<String>> {
        self.disk.list(dir)
    }
}

#[derive(Clone)]
struct Bench {
    node: Node,
    disk: ColdDisk,
    now: Now,
    conn: ConnId,
    producer: ConnId,
    loads: Vec<(Token, Vec<FileSlice>)>,
    response: Option<Vec<Part>>,
    /// The results of jobs and syncs, which the broker has not received yet.
    results: Vec<Input>,
    events: Vec<EventKind>,
}

/// Starts one broker with a topic that has `configs`, and a share group.
fn start(configs: &[(&str, &str)]) -> World {
    let mut scenario = Scenario::cluster("cold", 1, 1);
    let configs = configs.iter().map(|&(key, value)| (key.into(), value.into())).collect();
    scenario.topics.push(TopicSpec { name: TOPIC.into(), partitions: 1, replication_factor: 1, configs });
    let mut world = World::recorded(scenario, 1);
    world.set_checking(false);
    world.run_for(8000);

    let find = FindCoordinatorRequest { key: GROUP.into(), ..Default::default() };
    let join = ShareGroupHeartbeatRequest {
        group_id: GROUP.into(),
        member_id: MEMBER.into(),
        subscribed_topic_names: Some(vec![TOPIC.into()]),
        ..Default::default()
    };
    for request in [encode(2, &find), encode(1, &join)] {
        world.request(BROKER, request, 1000);
        world.run_for(4000);
    }
    world
}

fn node(world: &World) -> &Node {
    world.nodes.iter().find(|node| node.id == BROKER).unwrap()
}

impl Bench {
    /// Returns a broker with a share session on a log that has several pages in each index, and more batches than its tail.
    fn new() -> Self {
        let mut world = start(&[("index.interval.bytes", "1"), ("retention.ms", "-1")]);
        let Some(Process::Broker(broker)) = &node(&world).process else { panic!("the broker runs") };
        let topic_id = broker.image().topic_id(TOPIC).unwrap();
        let topics = vec![share_fetch::FetchTopic { topic_id, partitions: vec![Default::default()] }];
        let conn = world.connect_as("User:ANONYMOUS", BROKER).unwrap();
        world.request_on(BROKER, conn, share_fetch(0, topics), 5000);

        let producer = world.connect_as("User:ANONYMOUS", BROKER).unwrap();
        for timestamp in 0..1100 {
            world.request_on(BROKER, producer, produce(timestamp), 1000);
        }

        Self { conn, producer, ..Self::of(&world) }
    }

    fn of(world: &World) -> Self {
        let node = node(world).clone();
        Self {
            disk: ColdDisk { disk: node.disk.clone(), ..ColdDisk::default() },
            node,
            now: Now { mono: world.now(), wall_ms: 0 },
            conn: ConnId(0),
            producer: ConnId(0),
            loads: Vec::new(),
            response: None,
            results: Vec::new(),
            events: Vec::new(),
        }
    }

    fn handle(&mut self, input: Input) {
        let Node { process: Some(process), recorder: Some(recorder), out, .. } = &mut self.node else { unreachable!() };
        recorder.handle(process, &mut Ctx { now: self.now, disk: &mut self.disk, out }, input);
        for output in out.drain() {
            match output {
                Output::Load { token, slices } => self.loads.push((token, slices)),
                Output::Sync { token, .. } => self.results.push(Input::Synced { token, result: Ok(()) }),
                Output::Job { token, job } => {
                    self.results.push(Input::JobDone { token, result: run_job(job, Codecs::PORTABLE) });
                }
                Output::Trace { kind, .. } => self.events.push(*kind),
                Output::Send { conn, parts, .. } if conn == self.conn => assert_eq!(self.response.replace(parts), None),
                _ => {}
            }
        }
    }

    /// Returns a copy of the broker that has received `request`.
    fn after(&self, request: &Bytes, is_warm: bool) -> Self {
        let mut bench = self.clone();
        bench.disk.is_warm = is_warm;
        bench.handle(Input::Frame { conn: self.conn, bytes: request.clone(), cause: None });
        bench
    }

    fn wait(&mut self, ms: u64) {
        self.now.mono = self.now.mono.plus_ms(ms);
        self.handle(Input::Wake);
    }

    fn complete_loads(&mut self, result: &DiskResult<()>, keeps_pages: bool) {
        assert!(!self.loads.is_empty(), "a read has missed the page cache");
        while let Some((token, slices)) = self.loads.pop() {
            assert_eq!(self.response, None);
            let results = vec![result.clone(); slices.len()];
            if keeps_pages {
                self.disk.loaded.extend(slices);
            }
            self.handle(Input::Loaded { token, results });
        }
    }
}

fn encode<R: Request>(version: i16, request: &R) -> Bytes {
    Records::Parts(frame::request_parts(version, 1, "test", request)).bytes()
}

fn produce(timestamp: i64) -> Bytes {
    let mut batch = BatchBuilder::new();
    batch.push(timestamp, Some(b"key"), Some(b"value"), &[]);
    let partition_data = vec![PartitionProduceData { index: 0, records: batch.build().into() }];
    let topic_data = vec![TopicProduceData { name: TOPIC.into(), partition_data, ..Default::default() }];
    encode(9, &ProduceRequest { acks: 1, topic_data, ..Default::default() })
}

fn fetch(max_wait_ms: i32, min_bytes: i32) -> Bytes {
    let partitions = vec![FetchPartition { fetch_offset: 5, partition_max_bytes: 1000, ..Default::default() }];
    let topics = vec![FetchTopic { topic: TOPIC.into(), partitions, ..Default::default() }];
    encode(11, &FetchRequest { max_wait_ms, min_bytes, topics, ..Default::default() })
}

fn list_offsets(timestamp: i64) -> Bytes {
    let partitions = vec![ListOffsetsPartition { timestamp, ..Default::default() }];
    let topics = vec![ListOffsetsTopic { name: TOPIC.into(), partitions }];
    encode(7, &ListOffsetsRequest { replica_id: -1, topics, ..Default::default() })
}

fn share_fetch(share_session_epoch: i32, topics: Vec<share_fetch::FetchTopic>) -> Bytes {
    let request = ShareFetchRequest {
        group_id: Some(GROUP.into()),
        member_id: Some(MEMBER.into()),
        share_session_epoch,
        max_wait_ms: 3000,
        max_records: 500,
        batch_size: 500,
        topics,
        ..Default::default()
    };
    encode(1, &request)
}

#[test]
fn a_search_that_misses_the_page_cache_waits_for_a_load() {
    let bench = Bench::new();
    let requests =
        [fetch(0, 1), fetch(500, 1), list_offsets(20), list_offsets(MAX_TIMESTAMP), share_fetch(1, Vec::new())];
    for request in requests {
        let expected = bench.after(&request, true).response;
        assert!(expected.is_some());
        for keeps_pages in [true, false] {
            let mut cold = bench.after(&request, false);
            cold.wait(1500);
            cold.complete_loads(&Ok(()), keeps_pages);
            assert_eq!(cold.response, expected);
        }

        let mut closed = bench.after(&request, false);
        closed.handle(Input::Closed { conn: bench.conn });
        closed.complete_loads(&Ok(()), true);
        assert_eq!(closed.response, None);
    }

    let reads = bench.after(&list_offsets(20), true).disk.cached_reads.get();
    assert_eq!(reads, 3, "a page of each index, and one of the segment");

    let mut failed = bench.after(&fetch(500, 1), false);
    failed.complete_loads(&Err(DiskError::Broken("bad sector".into())), false);
    let response = Records::Parts(failed.response.unwrap()).bytes();
    let (_, response) = frame::parse_response::<FetchRequest>(11, &response).unwrap();
    assert_eq!(response.responses[0].partitions[0].error_code, ErrorCode::KafkaStorageError.code());

    let mut waiting = bench.after(&fetch(500, 1 << 20), false);
    waiting.complete_loads(&Ok(()), true);
    assert_eq!(waiting.response, None, "fetch.min.bytes still applies");
    waiting.disk.loaded.clear();
    waiting.handle(Input::Frame { conn: bench.producer, bytes: produce(2000), cause: None });
    waiting.complete_loads(&Ok(()), true);
    assert_eq!(waiting.response, None, "a miss while the new bytes are counted does not end the wait");

    let mut waiting = bench.after(&fetch(500, 1 << 20), false);
    waiting.complete_loads(&Ok(()), true);
    waiting.disk.loaded.clear();
    waiting.wait(500);
    waiting.complete_loads(&Ok(()), true);
    assert_eq!(waiting.response, bench.after(&fetch(0, 1), true).response);

    Recording::open(waiting.node.recorder.unwrap().into_sink()).unwrap().replay().unwrap();
}

#[test]
fn a_compaction_that_misses_the_page_cache_waits_for_a_load() {
    let mut world = start(&[("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0")]);
    for timestamp in 0..3 {
        world.request(BROKER, produce(timestamp * 100), 1000);
    }

    let mut bench = Bench::of(&world);
    bench.now.wall_ms = i64::MAX / 2;
    bench.wait(15_000);
    let mut loads = 0;
    while !bench.loads.is_empty() || !bench.results.is_empty() {
        match bench.results.pop() {
            Some(result) => bench.handle(result),
            None => {
                bench.complete_loads(&Ok(()), false);
                loads += 1;
            }
        }
    }

    assert!(loads >= 2, "the map and the copy each wait");
    assert!(bench.events.iter().any(|event| matches!(event, EventKind::LogCleaned { records: 2, removed: 1, .. })));
}

#[test]
fn a_loading_coordinator_that_misses_the_page_cache_waits_for_a_load() {
    let has_group = |event: &EventKind| matches!(event, EventKind::CoordinatorLoaded { groups: 1, .. });
    let mut world = start(&[]);
    world.act(&Action::Stop { node: BROKER }).unwrap();
    world.run_for(5000);
    world.act(&Action::Start { node: BROKER }).unwrap();

    // The copy of the broker is from just before the input that makes it the group's coordinator.
    let seen = world.events.len();
    let mut bench = Bench::of(&world);
    while !world.events.since(seen).any(|event| has_group(&event.kind)) {
        bench = Bench::of(&world);
        assert!(world.step());
    }
    bench.now.mono = world.now();
    bench.handle(Recording::open(node(&world).recorder.clone().unwrap().into_sink()).unwrap().last_input().unwrap());
    bench.wait(0);

    assert!(!bench.events.iter().any(has_group));
    assert!(bench.node.process.as_ref().unwrap().deadline() > Some(bench.now.mono), "the broker sleeps meanwhile");
    bench.complete_loads(&Ok(()), true);
    assert!(bench.events.iter().any(has_group));
}
