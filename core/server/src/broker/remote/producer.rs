//! Writes records to `__remote_log_metadata` (`ProducerManager`).

use lab_common::sorted::SortedMap;
use lab_protocol::{
    config::NodeConfig,
    wire::{
        batch::BatchBuilder,
        produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
        records::Records,
    },
};
use lab_runtime::machine::Ctx;

use crate::{
    broker::broker_channel::BrokerChannel,
    metadata::image::MetadataImage,
    remote::{METADATA_TOPIC, RemoteLogManager, catalog::METADATA_OFFSET_HEADER, tasks::Outgoing},
};

/// The last Produce version that names topics.
const REQUEST_VERSION: i16 = 12;
const TIMEOUT_MS: i32 = 10_000;

#[derive(Clone, Debug)]
pub(super) struct Producer {
    pub channel: BrokerChannel<Outgoing>,
}

impl Producer {
    pub(super) fn new(config: &NodeConfig) -> Self {
        Self { channel: BrokerChannel::new(config, "remote-log-metadata-producer") }
    }

    /// Sends the records that are due, and tells their tasks the outcome. A task repeats a record that has failed.
    pub(crate) fn transmit(&mut self, ctx: &mut Ctx, image: &MetadataImage, manager: &mut RemoteLogManager) {
        let now = ctx.now.mono;
        let now_ms = ctx.now.wall_ms;
        for record in manager.take_records(ctx) {
            match image.partition(METADATA_TOPIC, record.partition).and_then(|partition| partition.leader()) {
                Some(leader) => self.channel.enqueue(leader, record),
                None => manager.written(now, &record, false),
            }
        }
        self.channel.drive(ctx, image, REQUEST_VERSION, |records| request(records, now_ms));
        for response in self.channel.take_responses() {
            let topics = response.read::<ProduceRequest>().map(|it| it.responses).unwrap_or_default();
            for record in response.items {
                let mut results = topics.iter().flat_map(|topic| &topic.partition_responses);
                manager.written(now, &record, results.any(|it| it.index == record.partition && it.error_code == 0));
            }
        }
    }
}

fn request(records: &[Outgoing], now_ms: i64) -> ProduceRequest {
    let mut batches: SortedMap<i32, Vec<&Outgoing>> = SortedMap::new();
    records.iter().for_each(|record| batches.entry(record.partition).or_default().push(record));
    let data = |(index, records): (i32, Vec<&Outgoing>)| {
        let mut batch = BatchBuilder::new();
        for record in records {
            let offset = record.metadata_offset.to_string();
            batch.push(now_ms, None, Some(&record.value), &[(METADATA_OFFSET_HEADER, Some(offset.as_bytes()))]);
        }
        PartitionProduceData { index, records: Records::Bytes(batch.build()) }
    };
    let partition_data = batches.into_iter().map(data).collect();
    let topic = TopicProduceData { name: METADATA_TOPIC.into(), partition_data, ..Default::default() };
    ProduceRequest { acks: -1, timeout_ms: TIMEOUT_MS, topic_data: vec![topic], ..Default::default() }
}
