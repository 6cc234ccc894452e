//! Reads all partitions of `__remote_log_metadata` into the catalog (`ConsumerTask`).

use lab_common::id::{TopicPartition, Uuid};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        batch::{Batch, batches},
        error::ErrorCode,
        fetch::{FetchPartition, FetchRequest, FetchTopic, PartitionData},
        list_offsets::{EARLIEST, LATEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
    },
};
use lab_runtime::{
    machine::{Ctx, Time},
    net::assumed_version,
};

use crate::{
    broker::broker_channel::{BrokerChannel, BrokerResponse},
    metadata::image::MetadataImage,
    remote::{METADATA_TOPIC, Operation, catalog::Catalog},
};

const RETRY_MS: u64 = 100;
const FETCH_WAIT_MS: i32 = 500;
const FETCH_BYTES: i32 = 1 << 20;

#[derive(Clone, Debug)]
pub(super) struct Consumer {
    pub channel: BrokerChannel<Query>,
    topic_id: Uuid,
    cursors: Vec<Cursor>,
    /// The earliest `send_at` of the cursors.
    next_send: Time,
}

/// The progress in one partition.
#[derive(Clone, Copy, Debug, Default)]
struct Cursor {
    /// The offset up to which the partition must be read before it counts as loaded.
    end_offset: Option<i64>,
    /// The next offset to fetch, or `None` if the log start offset must be looked up.
    position: Option<i64>,
    last_epoch: Option<i32>,
    /// `Time::MAX` while a request is in flight.
    send_at: Time,
}

/// One partition of a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Query {
    topic_id: Uuid,
    index: i32,
    leader_epoch: i32,
    cursor: Cursor,
}

impl Query {
    /// Returns the special timestamp to look up, or `None` if the partition can be fetched.
    fn lookup(&self) -> Option<i64> {
        self.cursor.end_offset.map_or(Some(LATEST), |_| self.cursor.position.is_none().then_some(EARLIEST))
    }
}

impl Consumer {
    pub(super) fn new(config: &NodeConfig) -> Self {
        let channel = BrokerChannel::new(config, "remote-log-metadata-consumer");
        Self { channel, topic_id: Uuid::ZERO, cursors: Vec::new(), next_send: Time::MAX }
    }

    /// Sends the requests that are due. Reading starts once the broker `is_unfenced`, when its metadata is current.
    pub(crate) fn transmit(&mut self, ctx: &mut Ctx, image: &MetadataImage, catalog: &mut Catalog, is_unfenced: bool) {
        let now = ctx.now.mono;
        if let Some(topic) = image.topic(METADATA_TOPIC).filter(|_| is_unfenced)
            && (topic.id, topic.partitions.len()) != (self.topic_id, self.cursors.len())
        {
            if self.topic_id != topic.id {
                self.topic_id = topic.id;
                self.cursors.clear();
            }
            self.cursors.resize(topic.partitions.len(), Cursor::default());
            catalog.is_loaded.resize(topic.partitions.len(), false);
            self.next_send = now;
        }
        if self.next_send <= now {
            for (index, cursor) in (0..).zip(&mut self.cursors).filter(|(_, cursor)| cursor.send_at <= now) {
                cursor.send_at = now.plus_ms(RETRY_MS);
                if let Some(partition) = image.partition_by_id(self.topic_id, index)
                    && let Some(leader) = partition.leader()
                {
                    cursor.send_at = Time::MAX;
                    let topic_id = self.topic_id;
                    let leader_epoch = partition.leader_epoch;
                    self.channel.enqueue(leader, Query { topic_id, index, leader_epoch, cursor: *cursor });
                }
            }
            self.next_send = self.cursors.iter().map(|cursor| cursor.send_at).fold(Time::MAX, Time::min);
        }
        self.channel.drive_with(ctx, image, |network, ctx, node, queries| {
            let (lookups, fetches): (Vec<Query>, _) = queries.into_iter().partition(|query| query.lookup().is_some());
            if lookups.is_empty() {
                network.send(ctx, node, assumed_version::<FetchRequest>(), &fetch_request(&fetches), fetches);
                return Vec::new();
            }
            network.send(ctx, node, assumed_version::<ListOffsetsRequest>(), &offsets_request(&lookups), lookups);
            fetches
        });
        // Only requests that could not be sent have an outcome now.
        self.receive(ctx, catalog);
    }

    /// Handles the responses. Returns whether a partition has finished loading.
    pub(super) fn receive(&mut self, ctx: &mut Ctx, catalog: &mut Catalog) -> bool {
        let mut has_loaded = false;
        for response in self.channel.take_responses() {
            let succeeded = self.apply(ctx, &response, catalog);
            for query in response.items.iter().filter(|query| query.topic_id == self.topic_id) {
                let cursor = &mut self.cursors[query.index as usize];
                cursor.send_at = ctx.now.mono.plus_ms(if succeeded.contains(&query.index) { 0 } else { RETRY_MS });
                self.next_send = self.next_send.min(cursor.send_at);
                if cursor.end_offset.is_some() && cursor.position >= cursor.end_offset {
                    let is_loaded = &mut catalog.is_loaded[query.index as usize];
                    has_loaded |= !*is_loaded;
                    *is_loaded = true;
                }
            }
        }
        has_loaded
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        Some(self.channel.deadline().unwrap_or(Time::MAX).min(self.next_send))
    }

    /// Applies a response, and returns the partitions that had no error.
    fn apply(&mut self, ctx: &mut Ctx, response: &BrokerResponse<Query>, catalog: &mut Catalog) -> Vec<i32> {
        let query = |index: i32| response.items.iter().find(|it| it.index == index && it.topic_id == self.topic_id);
        let mut succeeded = Vec::new();
        if response.items[0].lookup().is_some() {
            let topics = response.read::<ListOffsetsRequest>().map(|it| it.topics).unwrap_or_default();
            for found in topics.iter().flat_map(|topic| &topic.partitions).filter(|found| found.error_code == 0) {
                let Some(query) = query(found.partition_index) else { continue };
                let cursor = &mut self.cursors[query.index as usize];
                if query.lookup() == Some(LATEST) {
                    cursor.end_offset = Some(found.offset);
                } else {
                    cursor.position = Some(found.offset);
                }
                succeeded.push(query.index);
            }
        } else {
            let topics = response.read::<FetchRequest>().map(|it| it.responses).unwrap_or_default();
            for data in topics.iter().flat_map(|topic| &topic.partitions) {
                let Some(query) = query(data.partition_index) else { continue };
                let has_succeeded = self.cursors[query.index as usize].replay(ctx, data, catalog);
                if has_succeeded {
                    succeeded.push(query.index);
                }
            }
        }
        succeeded
    }
}

impl Cursor {
    /// Replays the fetched records. Returns whether the fetch succeeded.
    fn replay(&mut self, ctx: &mut Ctx, data: &PartitionData, catalog: &mut Catalog) -> bool {
        if data.error_code == ErrorCode::OffsetOutOfRange.code() || data.diverging_epoch.epoch >= 0 {
            // The partition has lost records. The segments that they listed stay in the catalog, because they still exist.
            *self = Self::default();
            return false;
        }
        let position = self.position.unwrap_or(0);
        for batch in
            batches(&data.records.bytes()).map_while(Result::ok).filter(|batch| batch.header.last_offset() >= position)
        {
            let name = || TopicPartition::new(METADATA_TOPIC, data.partition_index);
            let is_valid = replay_batch(&batch, catalog);
            if !is_valid {
                let error = format!(
                    "the batch at offset {} has unreadable records, which are ignored",
                    batch.header.base_offset
                );
                ctx.out.note(|| Operation::Setup.failed(&name(), &error));
            }
            self.position = Some(batch.header.next_offset());
            self.last_epoch = Some(batch.header.partition_leader_epoch);
        }
        data.error_code == 0
    }
}

/// Applies the readable records of `batch` to the catalog. Returns whether all of them were readable.
fn replay_batch(batch: &Batch, catalog: &mut Catalog) -> bool {
    if batch.header.is_control() {
        return true;
    }
    if batch.check_crc().is_err() {
        return false;
    }
    let mut is_valid = true;
    // Any client with access to the topic can write a malformed record, which must not hide the records after it.
    for record in batch.records() {
        let replayed = match record {
            Ok(record) => catalog.replay(&record),
            Err(_) => None,
        };
        is_valid &= replayed.is_some();
    }
    is_valid
}

fn offsets_request(queries: &[Query]) -> ListOffsetsRequest {
    let partition = |query: &Query| ListOffsetsPartition {
        partition_index: query.index,
        current_leader_epoch: query.leader_epoch,
        timestamp: query.lookup().unwrap_or(LATEST),
    };
    let topic = ListOffsetsTopic { name: METADATA_TOPIC.into(), partitions: queries.iter().map(partition).collect() };
    // As a consumer, the broker gets an error until a new leader's high watermark has caught up (KIP-207).
    ListOffsetsRequest { replica_id: -1, topics: vec![topic], ..Default::default() }
}

fn fetch_request(queries: &[Query]) -> FetchRequest {
    let partition = |query: &Query| FetchPartition {
        partition: query.index,
        current_leader_epoch: query.leader_epoch,
        fetch_offset: query.cursor.position.unwrap_or(0),
        last_fetched_epoch: query.cursor.last_epoch.unwrap_or(-1),
        partition_max_bytes: FETCH_BYTES,
        ..Default::default()
    };
    let partitions = queries.iter().map(partition).collect();
    let topic = FetchTopic { topic_id: queries[0].topic_id, partitions, ..Default::default() };
    FetchRequest {
        max_wait_ms: FETCH_WAIT_MS,
        min_bytes: 1,
        session_epoch: -1,
        topics: vec![topic],
        ..Default::default()
    }
}
