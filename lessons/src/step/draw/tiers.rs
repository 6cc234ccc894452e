//! The row that draws a system in tiers: its logs, the partitioner, the registry and a transaction.

mod actors;
mod trays;

use lab_common::{hash::murmur2, id::TopicPartition};
use lab_picture::tiers::{COORDINATOR, Lane, Log, REGISTRY, Registry, Tiers, Transaction};
use lab_runtime::{
    trace::EventKind,
    view::{ExternalKind, InTransaction, RecordView},
};

use super::{Context, leader_log};
use crate::{
    course::glossary,
    step::{
        marks,
        picture::{Body, Participant, Tone},
        tiers::TiersOutline,
    },
};

const MAX_LANES: usize = 4;
const MAX_SCHEMAS: usize = 3;

impl Context<'_> {
    pub(super) fn tiers(&self, outline: &TiersOutline) -> Body {
        let logs = Vec::from_iter(outline.logs.iter().map(|(name, end)| self.tier_log(outline, name, *end)));
        let brokers = self.view.nodes.iter().filter(|node| node.broker.is_some()).count();
        let (name, state) = match &outline.logs[..] {
            [(first, _), ..] if outline.is_one_topic() => ("Kafka", format!("The topic `{}`", first.topic)),
            _ if brokers == 1 => ("Kafka broker", String::new()),
            _ => ("Kafka", String::new()),
        };

        let tiers = Tiers {
            writer: self.tier_writer(outline),
            lanes: if outline.is_one_topic() { self.key_lanes(outline) } else { Vec::new() },
            kafka: Participant { part: "broker".into(), name: name.into(), state, tone: Tone::Plain },
            registry: outline.has_registry.then(|| self.registry()),
            coordinator: outline.has_coordinator.then(|| self.titled(COORDINATOR, "Transaction coordinator")),
            transaction: self.transaction(outline, &logs),
            logs,
            readers: outline.readers.iter().map(|name| self.tier_reader(outline, name)).collect(),
            has_keys: glossary::word("key").is_none_or(|word| word.is_known_in(self.lesson.number)),
            has_offsets: self.plan.has_offsets,
        };
        Body::Tiers(tiers.into())
    }

    fn titled(&self, id: &str, name: &str) -> Participant {
        let mut participant = Participant { part: id.into(), name: name.into(), ..Participant::default() };
        self.rename(&mut participant, id);
        participant
    }

    /// Draws the log of `partition`, which will end at the offset `end`.
    fn tier_log(&self, outline: &TiersOutline, partition: &TopicPartition, end: i64) -> Log {
        // The wire of the only log needs a free slot to point at.
        let (slots, free) = match outline.logs.len() {
            1 => (if outline.has_registry { 5 } else { 6 }, 1),
            _ => (if outline.is_one_topic() { 5 } else { 3 }, 0),
        };
        let first = (end + free - slots as i64).max(0);
        let log = leader_log(self.view, partition);
        let tiles = (first..first + slots as i64).filter_map(|offset| marks::tile(log?, None, offset));
        let tiles = Vec::from_iter(tiles);

        let name = partition.to_string();
        let title = if outline.is_one_topic() { &name } else { &partition.topic };
        let mut participant =
            Participant { part: format!("partition:{name}"), name: title.clone(), ..Participant::default() };
        self.describe(&mut participant, &name, log.map_or(0, |log| log.log_end_offset as usize));

        // The leader's response leaves at the instant of the append, and the wire must wait for it.
        let mut latest = self.events().filter(|it| it.at == self.view.at && it.is_about(partition));
        let newest = latest.find_map(|it| match it.kind {
            EventKind::Appended { base_offset, as_leader: true, .. } => Some(base_offset),
            _ => None,
        });
        let next = newest.or(log.map(|log| log.log_end_offset)).unwrap_or_default();
        Log { name, participant, first, slots, tiles, next }
    }

    /// Returns a lane for each key that the lesson has used so far, and one for the step's records without a key.
    fn key_lanes(&self, outline: &TiersOutline) -> Vec<Lane> {
        let sends = self.sends(outline);
        let is_keyless = sends.last().is_none_or(|records| records.iter().any(|it| it.key.is_none()));
        let mut keys = Vec::from_iter(is_keyless.then_some(None));
        for record in sends.into_iter().flatten().filter(|record| record.key.is_some()) {
            if !keys.contains(&record.key) {
                keys.push(record.key);
            }
        }
        keys.drain(..keys.len().saturating_sub(MAX_LANES));

        // A key has no result before its first record, because that would answer the question where it goes.
        let choice = |key: &String| {
            let record = self
                .events()
                .rfind(|it| matches!(&it.kind, EventKind::RecordBuffered { key: Some(own), .. } if own == key))?;
            let partition = outline.logs.iter().position(|(partition, _)| record.is_about(partition))?;
            let hash = murmur2(key.as_bytes()) & i32::MAX;
            Some(((hash as usize % outline.logs.len() == partition).then_some(hash), partition))
        };
        keys.into_iter().map(|key| Lane { choice: key.as_ref().and_then(choice), key }).collect()
    }

    fn registry(&self) -> Registry {
        let registry = self.view.externals.iter().find(|it| it.kind == ExternalKind::SchemaRegistry);
        let schemas = registry.map_or(&[][..], |it| &it.schemas[it.schemas.len().saturating_sub(MAX_SCHEMAS)..]);
        Registry {
            participant: self.titled(REGISTRY, "Schema registry"),
            schemas: schemas.iter().map(|schema| (schema.id, schema.fields.clone())).collect(),
        }
    }

    fn transaction(&self, outline: &TiersOutline, logs: &[Log]) -> Option<Transaction> {
        let producer = self.view.producers().find(|it| it.name == outline.writer)?.producer_id;
        let is_marker =
            |it: &&RecordView| matches!(it.transaction, InTransaction::CommitMarker | InTransaction::AbortMarker);

        // In each log, the producer's last transaction follows its previous marker.
        let mut runs = Vec::new();
        for (index, (partition, _)) in outline.logs.iter().enumerate() {
            let tail = leader_log(self.view, partition).into_iter().flat_map(|log| &log.tail);
            let own = tail.filter(|it| it.producer_id == producer && it.transaction != InTransaction::None);
            let own = Vec::from_iter(own.filter(|record| record.offset >= logs[index].first));
            runs.extend(own.split_inclusive(is_marker).next_back().map(|run| (index, run[0], run[run.len() - 1])));
        }
        let began_ms = runs.iter().map(|(_, first, _)| first.timestamp_ms).max()?;
        runs.retain(|(.., last)| !is_marker(last) || last.timestamp_ms >= began_ms);

        let all_end_with = |marker| runs.iter().all(|(.., last)| last.transaction == marker);
        let (text, tone) = match () {
            () if all_end_with(InTransaction::CommitMarker) => ("One transaction: committed", Tone::Good),
            () if all_end_with(InTransaction::AbortMarker) => ("One transaction: aborted", Tone::Bad),
            () => ("One transaction: open", Tone::Plain),
        };
        let spans = runs.into_iter().map(|(index, first, last)| (index, first.offset..=last.offset)).collect();
        Some(Transaction { text, tone, spans })
    }
}
