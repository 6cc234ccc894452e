//! The invariants of a share group's dead-letter queue (KIP-1191): a rejected or exhausted record is archived only after
//! its dead letter was acknowledged, and a dead letter copies the record that its headers name. The evidence is the
//! Produce requests that brokers receive, and their responses.

use std::ops::Range;

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId},
    sorted::SortedMap,
    time::Time,
};
use lab_protocol::wire::{
    api::ApiKey,
    batch::{Record, batches},
    error::ErrorCode,
    frame::{decode_body, parse_request, parse_response},
    produce::ProduceRequest,
};
use lab_server::{broker::Broker, replica::PartitionKey};
use lab_storage::disk::MemDisk;

use super::{Exemption, Findings, LogContext, RequestId, ShareKey, Shares, evidence::Evidence};

/// The shortest time in which a leader makes all its attempts to write a dead letter.
const ATTEMPTS_MS: u64 = 24_000;

/// The Produce requests with dead letters that have not been answered, and the responses that have not been checked.
#[derive(Clone, Debug, Default)]
pub(super) struct DeadLetters {
    requests: SortedMap<RequestId, (i16, Vec<Letter>)>,
    /// Each dead letter with the error code of its partition.
    answered: Vec<(Letter, i16)>,
}

#[derive(Clone, Debug)]
struct Letter {
    key: ShareKey,
    offset: i64,
    to: PartitionKey,
    record: Record,
}

impl Letter {
    fn read(broker: &Broker, to: PartitionKey, record: Record) -> Option<Self> {
        let header = |name: &str| {
            let header = record.headers.iter().find(|it| it.key.strip_prefix("__dlq.errors.") == Some(name))?;
            std::str::from_utf8(header.value.as_ref()?).ok()
        };
        let topic_id = broker.image().topic_id(header("topic")?)?;
        let partition = PartitionKey { topic_id, partition: header("partition")?.parse().ok()? };
        Some(Self {
            key: (header("group")?.to_owned(), partition),
            offset: header("offset")?.parse().ok()?,
            to,
            record,
        })
    }
}

impl DeadLetters {
    pub(super) fn request(&mut self, (id, broker): (NodeId, &Broker), conn: ConnId, frame: &Bytes) -> Option<()> {
        let (head, body) = parse_request(frame).ok().filter(|(head, _)| head.api_key == ApiKey::Produce)?;
        head.client_id.filter(|client| client.starts_with("broker-"))?;
        let request = decode_body::<ProduceRequest>(head.api_version, &body).ok().filter(|it| it.acks == -1)?;
        let mut letters = Vec::new();
        for topic in request.topic_data {
            for data in topic.partition_data {
                let to = PartitionKey { topic_id: topic.topic_id, partition: data.index };
                let records = batches(&data.records.bytes()).flatten().flat_map(|batch| batch.records().flatten());
                letters.extend(records.filter_map(|record| Letter::read(broker, to, record)));
            }
        }
        self.requests.insert((id, conn, head.correlation_id), (head.api_version, letters));
        Some(())
    }

    pub(super) fn response(&mut self, id: RequestId, frame: &Bytes) -> Option<()> {
        let (version, letters) = self.requests.remove(&id)?;
        let (_, response) = parse_response::<ProduceRequest>(version, frame).ok()?;
        for letter in letters {
            let topic = response.responses.iter().find(|it| it.topic_id == letter.to.topic_id)?;
            let result = topic.partition_responses.iter().find(|it| it.index == letter.to.partition)?;
            self.answered.push((letter, result.error_code));
        }
        Some(())
    }

    pub(super) fn closed(&mut self, id: NodeId, conn: ConnId) {
        self.requests.retain(|&(node, of, _), _| (node, of) != (id, conn));
    }
}

impl Shares {
    /// Notes the dead letters that `broker` has just answered, and compares them with its replica of their source.
    pub(super) fn check_dead_letters(
        &mut self,
        (broker, disk): (&Broker, &MemDisk),
        logs: LogContext,
        now: Time,
        found: &mut Findings,
    ) {
        for (Letter { key, offset, record, .. }, error_code) in std::mem::take(&mut self.dead_letters.answered) {
            let Some(history) = self.partitions.get_mut(&key) else { continue };
            match ErrorCode::from_code(error_code) {
                ErrorCode::None => history.dead_lettered.get_or_insert(offset, ()),
                ErrorCode::NotLeaderOrFollower => {}
                _ => history.dead_letter_rejected_at = Some(now),
            }
            let replica = broker.replicas().get(key.1).filter(|it| offset < it.high_watermark());
            let batches = replica.and_then(|it| it.log.read_batches(disk, offset, 1).ok()).unwrap_or_default();
            let original = batches.iter().flat_map(|batch| batch.records().flatten()).find(|it| it.offset == offset);
            if (record.key.is_some() || record.value.is_some())
                && original.is_some_and(|it| (it.key, it.value) != (record.key, record.value))
                && !logs.committed.has_diverged(key.1, offset)
            {
                let detail =
                    format!("the dead letter for offset {offset} of {} has another key or value", history.name);
                found.add("a dead letter copies the record that it names", detail);
            }
        }
    }
}

impl Evidence<'_> {
    /// Checks that the `offsets`, which are now archived and have needed dead letters `since` a time, have them.
    pub(super) fn check_dead_lettered(&self, offsets: Range<i64>, since: Time, now: Time, found: &mut Findings) {
        let (history, end) = (self.history, offsets.end);
        let missing = |from: i64| (from..end).find(|it| history.dead_lettered.get(*it).is_none()).unwrap_or(end);
        let has_failed = now.ms_since(since) >= ATTEMPTS_MS || history.dead_letter_rejected_at >= Some(since);
        if let Some(offset) = self.violation(offsets, found, missing)
            && !found.waive(Exemption::FailedDeadLetter, has_failed)
        {
            let detail = format!("{} was archived, and has no dead letter", self.describe(offset));
            found.add("a record is archived only after its dead letter is written", detail);
        }
    }
}
