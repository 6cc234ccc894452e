//! Reads topics as a `read_committed` consumer would see them, and matches the program's output with its input.

use std::collections::VecDeque;

use lab_common::id::NodeId;
use lab_protocol::wire::{
    batch::{Batch, EndMarker, Record, batches},
    error::ErrorCode,
    fetch::{FetchPartition, FetchRequest, FetchTopic},
    list_offsets::{EARLIEST, ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic},
};

use super::{
    admin::check,
    call::MAX_BATCH_BYTES,
    state::{Arrival, Partition, State, excerpt},
    tasks::Lab,
};
use crate::report::{Event, EventKind, Place};

/// The part of one partition that the grader has read.
#[derive(Default)]
pub(super) struct Log {
    pub start: i64,
    /// The offset after the last batch that was read.
    pub end: i64,
    /// The records that are not visible yet, each with the producer ID of its open transaction.
    unstable: VecDeque<(Record, Option<i64>)>,
}

impl Log {
    fn append(&mut self, batch: &Batch) -> Vec<Record> {
        let header = &batch.header;
        let from = self.end;
        self.end = header.next_offset();
        if header.is_control() {
            let is_committed = EndMarker::read(header, &batch.records_bytes()).is_some_and(|marker| marker.committed);
            let ended = Some(header.producer_id);
            if is_committed {
                for (_, open) in &mut self.unstable {
                    if *open == ended {
                        *open = None;
                    }
                }
            } else {
                self.unstable.retain(|(_, open)| *open != ended);
            }
            return Vec::new();
        }
        let records =
            batch.records_within(MAX_BATCH_BYTES).map_while(Result::ok).filter(|record| record.offset >= from);
        let records: Vec<Record> = records.collect();
        let open = header.is_transactional().then_some(header.producer_id);
        self.unstable.extend(records.iter().map(|record| (record.clone(), open)));
        records
    }

    fn take_visible(&mut self) -> Vec<Record> {
        let stable = self.unstable.iter().take_while(|(_, open)| open.is_none()).count();
        self.unstable.drain(..stable).map(|(record, _)| record).collect()
    }
}

impl Lab {
    /// Reads `topics` up to their high watermarks, and returns the records that have become visible.
    pub(super) async fn read(&self, topics: &[String]) -> Result<Vec<(Place, Record)>, String> {
        let attempt = async || {
            for (partition, leader) in self.leaders(topics).await? {
                while self.read_more(&partition, leader).await? {}
            }
            Ok(())
        };
        self.retry("read the output", attempt).await?;
        let mut state = self.state();
        let logs = state.logs.iter_mut().filter(|(partition, _)| topics.contains(&partition.0));
        let mut visible = Vec::new();
        for (partition, log) in logs {
            for record in log.take_visible() {
                visible.push((Place::new(partition, record.offset), record));
            }
        }
        Ok(visible)
    }

    /// Fetches once, and returns whether there is more to read.
    async fn read_more(&self, partition: &Partition, leader: NodeId) -> Result<bool, String> {
        let fetch_offset = self.state().logs.entry(partition.clone()).or_default().end;
        let partitions = vec![FetchPartition {
            partition: partition.1,
            fetch_offset,
            partition_max_bytes: 1 << 20,
            ..Default::default()
        }];
        let topics = vec![FetchTopic { topic: partition.0.clone(), partitions, ..Default::default() }];
        let response = self.call(leader, 12, &FetchRequest { topics, ..Default::default() }).await?;
        let data = response.responses.into_iter().flat_map(|it| it.partitions).next().ok_or("the response is empty")?;
        if data.error_code == ErrorCode::OffsetOutOfRange.code() {
            let start = self.log_start(partition, leader).await?;
            self.state().logs.entry(partition.clone()).and_modify(|log| {
                log.start = start;
                log.end = log.end.max(start);
            });
            return Ok(start > fetch_offset);
        }
        check(data.error_code)?;
        let state = &mut *self.state();
        let log = state.logs.entry(partition.clone()).or_default();
        for batch in batches(&data.records.bytes()).flatten() {
            if batch.header.next_offset() > log.end {
                let records = log.append(&batch);
                if let Some(traffic) = &mut state.traffic {
                    traffic.store(partition, &records);
                }
            }
        }
        Ok(fetch_offset < log.end && log.end < data.high_watermark)
    }

    async fn log_start(&self, (name, index): &Partition, leader: NodeId) -> Result<i64, String> {
        let partitions =
            vec![ListOffsetsPartition { partition_index: *index, timestamp: EARLIEST, ..Default::default() }];
        let topics = vec![ListOffsetsTopic { name: name.clone(), partitions }];
        let response =
            self.call(leader, 6, &ListOffsetsRequest { replica_id: -1, topics, ..Default::default() }).await?;
        let found = response.topics.into_iter().flat_map(|it| it.partitions).next().ok_or("the response is empty")?;
        check(found.error_code).map(|()| found.offset)
    }

    /// Reads what is new in a challenge's output topic.
    pub(super) async fn read_output(&self) -> Result<(), String> {
        let topics = Vec::from_iter(self.state().challenge.output.topic.clone());
        for (at, record) in self.read(&topics).await? {
            self.state().receive_record(at, &record);
        }
        Ok(())
    }

    /// Keeps reading the output topic, soon after each write of the program.
    pub(crate) async fn follow_output(self) {
        loop {
            self.wait(|state| std::mem::take(&mut state.observed.has_new_output).then_some(())).await;
            // A transaction's markers are written after its commit is acknowledged.
            for pause_ms in [10, 50, 250, 1000] {
                if self.until(pause_ms, |state| pause_ms > 10 && state.observed.has_new_output).await {
                    break;
                }
                if self.read_output().await.is_err() {
                    return;
                }
            }
        }
    }
}

impl State {
    /// Returns the input records whose output is `record`. Only `chaos` lets an output stand for several.
    pub(crate) fn sources_of(&self, record: &Record) -> Vec<usize> {
        match &self.traffic {
            Some(traffic) => traffic.sources_of(record),
            None => Vec::from_iter(self.source_of(record)),
        }
    }

    fn source_of(&self, record: &Record) -> Option<usize> {
        let value = record.value.as_deref().unwrap_or_default();
        let named = value.strip_prefix(self.challenge.output.prefix.as_bytes()).and_then(|it| self.by_value.get(it));
        // A malformed record may have no value to know it by, or may have been changed, but its key is unique.
        let malformed = || self.records.iter().position(|it| it.is_invalid() && Some(&it.key) == record.key.as_ref());
        if value.is_empty() { malformed().or(named.copied()) } else { named.copied().or_else(malformed) }
    }

    fn receive_record(&mut self, at: Place, record: &Record) {
        let source = self.source_of(record);
        let value = record.value.as_deref().unwrap_or_default();
        let index = match source {
            Some(index) => index,
            None => self.foreign(value),
        };
        let input = &self.records[index];
        let describe =
            || record.key.as_ref().map_or_else(|| "no key".into(), |key| format!("the key {:?}", excerpt(key)));
        let wrong_key = (source.is_some() && record.key.as_ref() != Some(&input.key)).then(describe);
        // Some clients cannot tell an empty value from none.
        let is_altered = input.is_invalid() && value != input.value.as_deref().unwrap_or_default();
        let wrong_value = is_altered.then(|| excerpt(value));
        self.arrive(Arrival { record: index, event: self.append_of(&at), at: Some(at), wrong_key, wrong_value });
    }

    /// Returns the event in which the program wrote the record at `place`.
    pub(crate) fn append_of(&self, place: &Place) -> Option<usize> {
        let offset = |event: &Event| {
            let at = event.at.as_ref().filter(|at| event.kind == EventKind::Produced && at.is_beside(place));
            at.map(|at| at.offset).filter(|offset| *offset <= place.offset)
        };
        // After a failover, a later append may have reused the offsets of a lost one.
        let candidates = self.events.iter().enumerate().filter_map(|(index, event)| Some((offset(event)?, index)));
        candidates.max().map(|(_, index)| index)
    }
}
