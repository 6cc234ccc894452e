//! Tests how a consumer handles a corrupt batch that the broker accepted.

use bytes::{Bytes, BytesMut};

use lab_client::client::ClientConfig;
use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{
    batch::{Batch, BatchBuilder, BatchHeader, Codec, HEADER_LEN, LOG_OVERHEAD},
    frame,
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
    records::Records,
};
use lab_runtime::view::ConsumerView;
use lab_sim::sim::{ExternalResponse, Scenario, TopicSpec, World};

/// Builds a gzip batch of three records, in which the second record has an invalid length. Like Apache Kafka, the
/// broker accepts it, because it does not check record lengths in compressed batches. A consumer cannot read past that
/// record.
fn poisoned() -> Bytes {
    let mut builder = BatchBuilder::new();
    (0..3).for_each(|i| builder.push(i, None, Some(b"value"), &[]));
    let plain = Batch::parse(&builder.build()).unwrap();
    let mut records = BytesMut::from(&plain.records_bytes()[..]);
    let second = records.len() / 3;
    records[second] = 100;
    let compressed = Codec::Gzip.compress(&records);
    let batch_length = (HEADER_LEN - LOG_OVERHEAD + compressed.len()) as i32;
    let mut header = BatchHeader { batch_length, attributes: Codec::Gzip as i16, ..plain.header };
    // Computes the checksum, too.
    header.set_max_timestamp(true, 2, &compressed);
    header.set_max_timestamp(false, 2, &compressed);
    [&header.encode()[..], &compressed].concat().into()
}

fn produce(world: &mut World, batch: Bytes) {
    let data = PartitionProduceData { index: 0, records: batch.into() };
    let topic = TopicProduceData { name: "orders".into(), partition_data: vec![data], ..Default::default() };
    let request = ProduceRequest { acks: 1, timeout_ms: 1000, topic_data: vec![topic], ..Default::default() };
    let frame = Records::Parts(frame::request_parts(9, 1, "test", &request)).bytes();
    let ExternalResponse::Frame(result) = world.request(NodeId(1), frame, 3000) else { panic!("no answer") };
    let response = frame::parse_response::<ProduceRequest>(9, &result).unwrap().1;
    assert_eq!(response.responses[0].partition_responses[0].error_code, 0, "the broker stores it");
}

fn consumer(world: &World) -> ConsumerView {
    world.view().consumers().next().expect("one reads").clone()
}

#[test]
fn a_batch_that_cannot_be_read_stops_the_consumer_and_is_named() {
    let mut scenario = Scenario::cluster("unreadable", 1, 1);
    scenario.topics.push(TopicSpec {
        name: "orders".into(),
        partitions: 1,
        replication_factor: 1,
        configs: Vec::new(),
    });
    let reader = scenario.consumer(1101, "consumer-1");
    scenario.clients.push(ClientConfig::Consumer(Box::new(reader)));
    let mut world = World::new(scenario, 1);
    world.run_for(8000);
    let mut good = BatchBuilder::new();
    good.push(1, None, Some(b"good"), &[]);
    produce(&mut world, good.clone().build());
    produce(&mut world, poisoned());
    produce(&mut world, good.build());
    world.run_for(5000);
    let view = consumer(&world);
    assert_eq!(view.read, 2, "what lies before it is read, once");
    let why = view.last_error.unwrap_or_default();
    let partition = TopicPartition::new("orders", 0);
    assert!(why.contains(&format!("cannot read {partition} at offset 2")), "{why}");
}
