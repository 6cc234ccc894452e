//! Fuzzes responses: they are decoded, annotated and delivered to the brokers, controllers, producers, consumers and
//! admin clients that await them.

use bytes::Bytes;
use fastrand::Rng;
use lab_client::client::{AdminConfig, ConsumerConfig, ProducerConfig};
use lab_common::id::NodeId;
use lab_protocol::{
    config::NodeConfig,
    wire::{annotate, api::ApiKey, frame, message::Message, schema::Schema},
};
use lab_runtime::{command::Command, machine::Input};
use lab_server::node;
use lab_sim::{program::Program, sim::Scenario};
use lab_storage::disk::MemDisk;

use super::{
    BLOCK, assert_memory_bounded, lone::IsolatedMachine, messages::for_each_message, mutate::mutate, random, requests,
};

type Decode = fn(i16, &Bytes);

/// The bytes that handling one fuzzed response may allocate, on top of an allowance that grows with the response's
/// size. It is generous because the receiver keeps data from responses.
const BASE: usize = 8 << 20;

pub(super) fn blocks() -> Box<dyn FnMut(u64)> {
    let decoders = decoders();
    let palette = requests::palette();
    let starts = starts();
    Box::new(move |seed| {
        let mut rng = Rng::with_seed(seed);
        let (program, disk, command) = &starts[rng.usize(..starts.len())];
        let mut lone = IsolatedMachine::start(program.clone(), disk.clone()).expect("a formatted disk");
        lone.input(Input::Wake);
        command.iter().for_each(|command| lone.input(Input::Command(command.clone())));
        for _ in 0..BLOCK {
            let key = ApiKey::ALL[rng.usize(..ApiKey::ALL.len())];
            if let Some(schema) = key.response_schema() {
                let version = rng.i16(schema.versions.from..=schema.versions.to);
                let bytes = body(&mut rng, schema, version, &palette);
                let decode = decoders.iter().find(|(name, _)| *name == schema.name).expect("every message is listed").1;
                assert_memory_bounded(bytes.len(), 256, 64, schema.name, || decode(version, &bytes));
                let what = annotate::FrameKind::Response { api_key: key, api_version: version };
                assert_memory_bounded(bytes.len(), 4096, 128, "annotating", || drop(annotate::annotate(&bytes, what)));
            }
            respond(&mut rng, &mut lone, &palette);
        }
    })
}

/// Gives `lone`, the state machine under test, a random response to a pending request, and asserts that memory use
/// stays bounded. Occasionally closes the connection instead. If no request is pending, fires the next timer.
fn respond(rng: &mut Rng, lone: &mut IsolatedMachine, palette: &random::Palette) {
    if lone.requests.is_empty() {
        return lone.wake();
    }
    let (conn, request) = lone.requests.swap_remove(rng.usize(..lone.requests.len()));
    let (head, _) = frame::parse_request(&request).expect("what a machine asks can be read");
    let schema = head.api_key.response_schema().expect("it reads what it asks for");
    let mut frame = head.correlation_id.to_be_bytes().to_vec();
    frame.extend(vec![0; head.api_key.response_header_version(head.api_version) as usize]);
    frame.extend(body(rng, schema, head.api_version, palette));
    let bytes = Bytes::from(frame);
    assert_memory_bounded(bytes.len(), BASE, 256, schema.name, || match rng.u8(..20) {
        0 => lone.input(Input::Closed { conn }),
        _ => lone.input(Input::Frame { conn, bytes, cause: None }),
    });
}

/// Generates a mostly plausible response body, and corrupts it half of the time.
fn body(rng: &mut Rng, schema: &Schema, version: i16, palette: &random::Palette) -> Bytes {
    let plain = random::Palette::default();
    let palette = if rng.u8(..8) == 0 { &plain } else { palette };
    let size = rng.usize(1..4);
    let mut bytes = random::message_of(rng, schema, version, size, palette);
    if rng.bool() {
        mutate(rng, &mut bytes);
    }
    bytes.into()
}

/// Returns the state machines that can receive fuzzed responses: a controller, a broker and each kind of client. Each
/// entry holds the machine's configuration, a fresh disk, and the commands that make it start sending requests.
fn starts() -> Vec<(Program, MemDisk, Vec<Command>)> {
    let scenario = Scenario::cluster("input-fuzz", 3, 3);
    let bootstrap = scenario.bootstrap();
    let server = |id: i32| NodeConfig { node_id: NodeId(id), ..scenario.node_config.clone() };
    let formatted = |config: &NodeConfig| {
        let mut disk = MemDisk::new();
        node::format(&mut disk, config).expect("an empty disk");
        disk
    };
    let (controller, broker) = (server(101), server(1));
    let (controller_disk, broker_disk) = (formatted(&controller), formatted(&broker));
    let produce =
        Command::Produce { topic: "orders".into(), partition: None, key: Some("k".into()), value: "v".into() };
    let create = Command::CreateTopic { topic: "t".into(), partitions: 1, replication_factor: 1, configs: Vec::new() };
    let group = ConsumerConfig { group_id: Some("g".into()), ..scenario.consumer(1101, "A") };
    let member_with = |name, value| {
        let mut config = group.clone();
        config.set(name, value).expect("a consumer setting");
        (Program::Consumer(Box::new(config)), MemDisk::new(), vec![])
    };
    let admin = AdminConfig { id: NodeId(1000), bootstrap, ..AdminConfig::default() };
    let producer = ProducerConfig { allow_auto_topic_creation: true, ..scenario.producer(1001, "P") };
    vec![
        (Program::Controller(Box::new(controller)), controller_disk, vec![]),
        (Program::Broker(Box::new(broker)), broker_disk, vec![]),
        (Program::Producer(Box::new(producer)), MemDisk::new(), vec![produce, Command::Flush]),
        (Program::Consumer(Box::new(scenario.consumer(1102, "B"))), MemDisk::new(), vec![]),
        member_with("group.protocol", "consumer"),
        member_with("type", "share"),
        (Program::Consumer(Box::new(group)), MemDisk::new(), vec![]),
        (Program::Application(Box::new(scenario.application(1201, "T1"))), MemDisk::new(), vec![]),
        (Program::Admin(Box::new(admin)), MemDisk::new(), vec![create]),
    ]
}

fn decoders() -> Vec<(&'static str, Decode)> {
    let mut all: Vec<(&'static str, Decode)> = Vec::new();
    macro_rules! visit {
        ($ours:ty $(, $theirs:ty)?) => {
            all.push((<$ours as Message>::SCHEMA.name, |version, bytes| drop(<$ours>::from_bytes(version, bytes))));
        };
    }
    for_each_message!(visit);
    all
}
