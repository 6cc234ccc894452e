//! Generates a round's records from its seed, and writes them to the input topic.

use bytes::Bytes;
use lab_client::client::partition_for_key;
use lab_common::{random, sorted::SortedMap};
use lab_protocol::wire::{
    add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic},
    batch::BatchBuilder,
    end_txn::EndTxnRequest,
    find_coordinator::TRANSACTION,
    init_producer_id::{InitProducerIdRequest, InitProducerIdResponse},
    produce::{PartitionProduceData, ProduceRequest, TopicProduceData},
};

use super::{
    admin::check,
    state::{Role, State, count},
    tasks::Lab,
};
use crate::{
    challenge::Format,
    report::{Event, EventKind, Lane, Place},
};

const KEYS: usize = 12;
const TRANSACTIONAL_ID: &str = "grader";
/// The number of ways in which a record can be malformed.
pub(super) const POISON_KINDS: usize = 5;
const DAY_MS: i64 = 86_400_000;

/// How input records are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Writing {
    Plain,
    /// With yesterday's timestamp, so that the log cleaner may compact them at once.
    Old,
    Committed,
    Aborted,
}

impl Writing {
    fn is_transactional(self) -> bool {
        matches!(self, Self::Committed | Self::Aborted)
    }
}

/// Returns the malformed value with this index, for the record `name`.
fn poison(index: usize, name: &str) -> Option<Bytes> {
    match index % POISON_KINDS {
        0 => Some(format!(r#"{{"order":"{name}","quant"#).into()),
        1 => Some(format!("please ship {name}").into()),
        // It starts like a value from a Schema Registry serializer, and is not UTF-8.
        2 => Some([b"\0\0\0\0\x07\x14", name.as_bytes(), b"\xff\xfe\x80"].concat().into()),
        3 => Some(Bytes::new()),
        _ => None,
    }
}

impl State {
    /// Adds `number` records to the round. Consecutive ones go to different partitions, so that a few cover them all.
    pub(super) fn generate(&mut self, number: usize, role: Role) -> Vec<usize> {
        let format = self.challenge.input.format;
        let partitions = self.challenge.input.partitions as usize;
        let noun = if format == Format::Price { "product" } else { "customer" };
        let names = || (1..).map(|number| format!("{noun}-{number}"));
        let of = |partition| names().filter(move |key| partition_for_key(key.as_bytes(), partitions) == partition);
        let keys: Vec<Vec<String>> =
            (0..partitions).map(|it| of(it).take(KEYS.div_ceil(partitions)).collect()).collect();
        let first = self.rng.clone().u64(1000..9000) as usize;
        let base = self.records.iter().find_map(|it| it.name.rsplit_once('-')?.1.parse().ok()).unwrap_or(first);
        let mut order: Vec<usize> = (0..keys[0].len()).collect();
        random::shuffle(&mut self.rng, &mut order);
        let mut records = Vec::with_capacity(number);
        for index in 0..number {
            // A regular pattern would let a producer that ignores keys keep each in one partition.
            let index = if self.challenge.stdin { random::index(&mut self.rng, KEYS) } else { index };
            let key = keys[index % partitions][order[index / partitions % order.len()]].clone();
            let id = base + self.records.len();
            let name = format!("{}-{id}", if format == Format::Price { "price" } else { "order" });
            let key = if format == Format::KeyedByOrder { name.clone() } else { key };
            let value = match format {
                _ if role == Role::Invalid => poison(index, &name),
                Format::Json => Some(format!(r#"{{"order":"{name}","quantity":{}}}"#, self.rng.u32(1..10)).into()),
                Format::KeyedByOrder => Some(format!("details-{id}").into()),
                Format::Order | Format::Price | Format::Avro => Some(name.clone().into()),
            };
            let record = self.add_record(name, key.into(), value, role);
            records.push(record);
        }
        records
    }

    /// Returns the records as lines `KEY VALUE`, for a producer's standard input.
    pub(crate) fn as_lines(&self) -> Bytes {
        let lines =
            self.records.iter().map(|it| [&it.key[..], b" ", it.value.as_deref().unwrap_or_default(), b"\n"].concat());
        lines.flatten().collect()
    }

    pub(super) fn place(&mut self, record: usize, at: Place) {
        self.by_place.entry(at.partition()).or_default().insert(at.offset, record);
        self.records[record].places.push(at);
    }

    fn batch(&self, records: &[usize], builder: BatchBuilder, writing: Writing) -> Bytes {
        let mut batch = if writing.is_transactional() { builder.transactional() } else { builder };
        let age_ms = if writing == Writing::Old { DAY_MS } else { 0 };
        let timestamp = self.wall_ms + self.now as i64 - age_ms;
        for &index in records {
            let record = &self.records[index];
            let headers = self.traffic.as_ref().map(|it| it.headers_of(index, timestamp)).unwrap_or_default();
            let headers = Vec::from_iter(headers.iter().map(|(name, value)| (*name, Some(value.as_bytes()))));
            batch.push(timestamp, Some(&record.key), record.value.as_deref(), &headers);
        }
        batch.build()
    }
}

impl Lab {
    /// Generates `number` valid records, and writes them to the input topic.
    pub(super) async fn feed(&self, number: usize) -> Result<Vec<usize>, String> {
        let records = self.state().generate(number, Role::Valid);
        self.write(&records).await.map(|()| records)
    }

    pub(super) async fn write(&self, records: &[usize]) -> Result<(), String> {
        self.write_as(records, Writing::Plain).await
    }

    pub(crate) async fn write_as(&self, records: &[usize], writing: Writing) -> Result<(), String> {
        if writing.is_transactional() {
            return self.write_transaction(records, writing).await;
        }
        let request = InitProducerIdRequest { transactional_id: None, ..Default::default() };
        // A producer ID keeps a retry during a failover from writing the input twice.
        let init = async || {
            let leader = *self.input_leaders().await?.first().ok_or("the topic does not exist")?;
            let response = self.call(leader, 4, &request).await?;
            check(response.error_code).map(|()| response)
        };
        self.produce(records, &self.retry("get a producer ID", init).await?, writing).await
    }

    async fn write_transaction(&self, records: &[usize], writing: Writing) -> Result<(), String> {
        let producer = self.init_transactions(TRANSACTIONAL_ID).await?;
        let input = self.state().challenge.input.clone();
        let InitProducerIdResponse { producer_id, producer_epoch, .. } = producer;
        let coordinator = self.coordinator(TRANSACTION, TRANSACTIONAL_ID).await?;
        let add = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: TRANSACTIONAL_ID.into(),
            v3_and_below_producer_id: producer_id,
            v3_and_below_producer_epoch: producer_epoch,
            v3_and_below_topics: vec![AddPartitionsToTxnTopic {
                name: input.topic,
                partitions: (0..input.partitions).collect(),
            }],
            ..Default::default()
        };
        self.call(coordinator, 3, &add).await?;
        self.produce(records, &producer, writing).await?;
        let committed = writing == Writing::Committed;
        let end = EndTxnRequest { transactional_id: TRANSACTIONAL_ID.into(), producer_id, producer_epoch, committed };
        check(self.call(coordinator, 3, &end).await?.error_code)?;
        // This succeeds only when the markers are written, so later records do not wait behind the transaction.
        self.init_transactions(TRANSACTIONAL_ID).await.map(drop)
    }

    async fn input_leaders(&self) -> Result<Vec<lab_common::id::NodeId>, String> {
        let topic = self.state().challenge.input.topic.clone();
        Ok(self.leaders(&[topic]).await?.into_values().collect())
    }

    async fn produce(
        &self,
        records: &[usize],
        producer: &InitProducerIdResponse,
        writing: Writing,
    ) -> Result<(), String> {
        let topic = self.state().challenge.input.topic.clone();
        let partitions = self.retry("find the input topic", async || self.input_leaders().await).await?.len().max(1);
        let mut by_partition: SortedMap<usize, Vec<usize>> = SortedMap::new();
        for record in records {
            by_partition
                .entry(partition_for_key(&self.state().records[*record].key, partitions))
                .or_default()
                .push(*record);
        }
        for (index, records) in by_partition {
            let builder = BatchBuilder::new().producer(producer.producer_id, producer.producer_epoch, 0);
            let batch = self.state().batch(&records, builder, writing);
            let partition_data = vec![PartitionProduceData { index: index as i32, records: batch.into() }];
            let request = ProduceRequest {
                transactional_id: writing.is_transactional().then(|| TRANSACTIONAL_ID.into()),
                acks: -1,
                timeout_ms: 4000,
                topic_data: vec![TopicProduceData { name: topic.clone(), partition_data, ..Default::default() }],
            };
            let attempt = async || {
                let leader = *self.input_leaders().await?.get(index).ok_or("the topic does not exist")?;
                let mut results =
                    self.call(leader, 9, &request).await?.responses.into_iter().flat_map(|it| it.partition_responses);
                let result = results.next().ok_or("the response is empty")?;
                check(result.error_code).map(|()| result.base_offset)
            };
            let at = Place {
                topic: topic.clone(),
                partition: index as i32,
                offset: self.retry("write the input", attempt).await?,
            };
            self.state().written(records, at, writing);
        }
        Ok(())
    }
}

impl State {
    fn written(&mut self, records: Vec<usize>, at: Place, writing: Writing) {
        for (offset, record) in (at.offset..).zip(&records) {
            self.place(*record, Place { offset, ..at.clone() });
        }
        // A waiting fetch may have returned the records before the grader learned their offsets.
        let is_later = |it: &Place| it.is_beside(&at) && it.offset >= at.offset;
        for event in self.events.iter_mut().rev().take(50).filter(|event| event.kind == EventKind::Fetched) {
            if event.at.as_ref().is_some_and(is_later) && event.records.is_empty() {
                event.records.clone_from(&records);
                records.iter().for_each(|record| *self.observed.deliveries.entry(*record).or_default() += 1);
            }
        }
        let how = match writing {
            Writing::Plain | Writing::Old => "",
            Writing::Committed => " in a transaction that was committed",
            Writing::Aborted => " in a transaction that was aborted",
        };
        let is_aborted = writing == Writing::Aborted;
        let is_work = records.iter().any(|record| self.records[*record].role != Role::Unjudged);
        let text = format!("The grader wrote {} to {}{how}.", self.names(&records), at.name());
        let label = count(records.len(), if is_aborted { "aborted record" } else { "record" });
        self.log(Event { records, at: Some(at), ..Event::new(EventKind::Input, Lane::Kafka, label, text) });
        if self.traffic.is_none() && is_work {
            self.progress_at = self.now;
        }
    }
}
