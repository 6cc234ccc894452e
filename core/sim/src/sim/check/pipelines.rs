//! Invariants of applications that are built from processors. They compare the leaders' logs with the database and the
//! state stores, and hold once the cluster is quiescent.

use std::collections::BTreeMap;

use lab_client::{
    client::{Application, ApplicationConfig, FetchedRecord, event_id},
    external::{External, Unique},
};
use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_history::{Checker, Kind, Numbering, Operation, Position, RecordId, Sink};
use lab_protocol::wire::batch::EndMarker;
use lab_runtime::view::{ExternalKind, SourceKind};

use super::{Exemption, Findings};
use crate::{program::Process, sim::World};

impl World {
    /// Checks that running applications with processors have lost no input record and hold correct counts in their
    /// state stores. Also checks that database tables with a unique key have no duplicates. Call only once all
    /// applications have caught up.
    pub(in crate::sim) fn check_pipelines(&self, found: &mut Findings) {
        for config in self.scenario.topologies() {
            let Some(Process::Application(application)) = self.process(config.consumer.id) else { continue };
            let view = config.topology().view();
            if view.source == SourceKind::Topics {
                self.check_destinations(config, found);
                self.check_counts(config, application, found);
            }
        }
        for table in self.scenario.tables.iter().filter(|table| table.unique != Unique::Off) {
            let mut effects = Effects::default();
            let mut rows = self.database().into_iter().flat_map(|database| database.rows(&table.name));
            if let Some(row) =
                rows.find(|row| effects.is_duplicate(if table.unique == Unique::Id { &row.id } else { &row.key }))
            {
                let detail = format!("{} has a second row with key {} and id {}", table.name, row.key, row.id);
                found.add("a sink with a unique key has no duplicates", detail);
            }
        }
    }

    fn process(&self, id: lab_common::id::NodeId) -> Option<&Process> {
        self.nodes[self.index(id)?].process.as_ref()
    }

    fn database(&self) -> Option<&External> {
        if let Process::External(database) = self.process(ExternalKind::Database.id())? { Some(database) } else { None }
    }

    /// Checks that the application in `config` lost no input record, and adds any violation to `found`. The event id of
    /// each input record must appear in one of the application's output topics or tables, or in its dead-letter topic.
    fn check_destinations(&self, config: &ApplicationConfig, found: &mut Findings) {
        let topology = config.topology();
        let Some(destinations) = topology.destinations() else { return };
        let rows = destinations.iter().flat_map(|table| self.database().into_iter().flat_map(|it| it.rows(table)));
        let outputs = destinations.iter().flat_map(|topic| self.committed_records(topic)).map(|it| event_id(&it));
        let inputs: Vec<_> = topology.view().inputs.iter().flat_map(|topic| self.committed_records(topic)).collect();
        let missing = Effects::lost(inputs.iter().map(event_id), rows.map(|row| row.id.clone()).chain(outputs));
        let is_lost = |record: &&FetchedRecord| {
            missing.contains(&event_id(record))
                && !found.waive(Exemption::Reprocessing, record.offset < self.exempt_end(config, &record.partition))
        };
        if let Some(lost) = inputs.iter().find(is_lost) {
            let (name, places) = (&config.consumer.name, destinations.join(" or "));
            let detail = format!("{name} did not pass offset {} of {} to {places}", lost.offset, lost.partition);
            found.add("every input ends in the output or the dead-letter topic", detail);
        }
    }

    /// Checks an application that counts its input records by key. Each count in its state stores, and in the replicas
    /// of its standby tasks, must equal the number of committed input records with that key. Does nothing unless the
    /// application uses transactions and counts all of its input records.
    fn check_counts(&self, config: &ApplicationConfig, application: &Application, found: &mut Findings) {
        let topology = config.topology();
        if !config.uses_transactions() || !topology.counts_all_records() {
            return;
        }
        let mut expected: SortedMap<(i32, String), u64> = SortedMap::new();
        for record in topology.view().inputs.iter().flat_map(|topic| self.committed_records(topic)) {
            let Some(key) = &record.key else { continue };
            *expected.entry((record.partition.partition, String::from_utf8_lossy(key).into())).or_default() += 1;
        }
        for (task, entries) in application.stores().chain(application.standby_stores()) {
            let own = expected.iter().filter(|((partition, _), _)| *partition == task);
            let counts: BTreeMap<String, String> =
                own.map(|((_, key), count)| (key.clone(), count.to_string())).collect();
            // A count that a loss has changed stays wrong.
            let is_exempt = |topic: &String| self.exempt_end(config, &TopicPartition::new(topic, task)) > 0;
            if counts != *entries && !found.waive(Exemption::Reprocessing, topology.view().inputs.iter().any(is_exempt))
            {
                let detail = format!("task {task} of {} has {entries:?}, not {counts:?}", config.consumer.name);
                found.add("restored state equals the fold of its input", detail);
            }
        }
    }

    /// Returns the offset in `input` at which the end-to-end checks of this application start, normally 0. Earlier
    /// records are exempt, because an unclean election may have lost the application's records, committed offsets or
    /// transactions.
    fn exempt_end(&self, config: &ApplicationConfig, input: &TopicPartition) -> i64 {
        let Some(losses) = self.checks.as_ref().map(|checks| &checks.losses) else { return 0 };
        let (view, consumer) = (config.topology().view(), config.main_consumer());
        let offsets = consumer.group_id.as_ref().map(|group| losses.offsets_partition(group));
        let mut topics = [consumer.topics, view.outputs].concat();
        topics.extend(view.dead_letter.into_iter().chain(view.changelog));
        topics.extend(config.uses_transactions().then(|| "__transaction_state".into()));
        losses.end_at_loss(input, |lost| topics.contains(&lost.topic) || offsets.as_ref() == Some(lost))
    }

    /// Returns the records of `topic` that a `read_committed` consumer would get, read from the leaders' disks.
    fn committed_records(&self, topic: &str) -> Vec<FetchedRecord> {
        let (mut records, none) = (Vec::new(), Default::default());
        let remote = self.checks.as_ref().map_or(&none, |checks| &checks.remote);
        for node in &self.nodes {
            let Some(Process::Broker(broker)) = &node.process else { continue };
            for replica in
                broker.replicas().partitions().filter(|it| it.name.topic == topic && it.leadership().is_some())
            {
                let mut open: SortedMap<i64, Vec<FetchedRecord>> = SortedMap::new();
                let mut next = replica.log.log_start_offset();
                while let Ok(batches @ [.., last]) = remote.read(replica, &node.disk, next, 1 << 20).as_deref() {
                    next = last.header.next_offset();
                    for batch in batches {
                        let header = &batch.header;
                        let own = batch.records().flatten().map(|record| fetched(&replica.name, record));
                        if header.is_control() {
                            let is_commit =
                                EndMarker::read(header, &batch.records_bytes()).is_some_and(|it| it.committed);
                            records.extend(open.remove(&header.producer_id).filter(|_| is_commit).unwrap_or_default());
                        } else if header.is_transactional() {
                            open.entry(header.producer_id).or_default().extend(own);
                        } else {
                            records.extend(own);
                        }
                    }
                }
            }
        }
        records
    }
}

/// The history of an application's effects, whose records are identified by text.
#[derive(Default)]
struct Effects {
    checker: Checker,
    ids: Numbering<String>,
}

impl Effects {
    /// Returns the IDs among `inputs` that are not among `outputs`.
    fn lost(inputs: impl Iterator<Item = String>, outputs: impl Iterator<Item = String>) -> SortedSet<String> {
        let mut effects = Self::default();
        for id in inputs {
            let record = RecordId::unordered(effects.ids.number(id));
            effects.checker.apply(Operation::Send { record, transaction: None });
        }
        // At-least-once processing may repeat an output.
        outputs.for_each(|id| _ = effects.is_duplicate(&id));
        effects.checker.apply(Operation::Expect { sink: Sink::Processed(0), is_final: true });
        let lost = effects.checker.anomalies().into_iter().filter(|anomaly| anomaly.kind == Kind::Lost);
        lost.filter_map(|anomaly| effects.ids.value(anomaly.record.source).cloned()).collect()
    }

    /// Records an effect of the record `id`, and returns whether it had one before.
    fn is_duplicate(&mut self, id: &str) -> bool {
        let record = RecordId::unordered(self.ids.number(id.to_owned()));
        let found = self.checker.apply(Operation::Process { reader: 0, record, at: Position::UNKNOWN });
        found.iter().any(|anomaly| anomaly.kind == Kind::Duplicated)
    }
}

fn fetched(partition: &TopicPartition, record: lab_protocol::wire::batch::Record) -> FetchedRecord {
    FetchedRecord {
        partition: partition.clone(),
        offset: record.offset,
        leader_epoch: -1,
        timestamp: record.timestamp,
        key: record.key,
        value: record.value,
        headers: record.headers.into_iter().map(|header| (header.key, header.value)).collect(),
        is_transactional: false,
    }
}
