//! The partitions, queues and tables of a system, with their contents.

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_diagnosis::status::application::topologies;
use lab_runtime::{
    trace::{EventKind, GroupEvent, PipelineEvent, Recovery, ShareOutcome},
    view::{
        ClientView, ConsumerView, DeliveryState, ExternalView, Headline, InTransaction, ProcessState, QueueView,
        ReplicaView, SharePartitionView, SourceKind, TableView, TopologyView,
    },
};

use super::{Actor, Area, Contents, DataStore, Source, Stored, Table, TableRow, Wire, wiring::position};
use crate::{
    activity::is_drawn,
    marks,
    rows::{Participant, Tile, TileKind, Tone},
};

/// The most records of a data store that even a wide picture has space for.
const MAX_RECORDS: usize = 16;
const WAITS: (&str, Tone) = ("waits", Tone::Bad);

impl Source<'_> {
    /// Returns the data stores in their order, and gives each of `actors` the tables that it alone uses.
    pub(super) fn data_stores(&self, actors: &mut [Actor], wires: &[Wire]) -> Vec<DataStore> {
        let users = |name: &str| -> Vec<usize> {
            let joins = |a: &str, b: &str| wires.iter().any(|wire| wire.from == a && wire.to == b);
            (0..actors.len()).filter(|at| joins(&actors[*at].name, name) || joins(name, &actors[*at].name)).collect()
        };
        let is_listed = self.chosen.iter().any(|name| self.view.clients.iter().all(|it| it.who().name != name));
        let order = if is_listed { self.chosen.to_vec() } else { self.flow() };
        let rank = |name: &str, topic: &str| {
            order.iter().position(|it| it == name || it == topic).or(self.chosen.is_empty().then_some(usize::MAX))
        };

        let mut ranked = Vec::new();
        let mut owned = Vec::new();
        for external in &self.view.externals {
            for table in &external.tables {
                let name = &table.name;
                let is_atomic = self.is_atomic(name);
                let is_shared = is_atomic || self.chosen.contains(name) || wires.iter().any(|it| it.from == *name);
                let table = self.table(external, table);
                if let ([owner], false) = (&users(name)[..], is_shared) {
                    owned.push((*owner, table));
                } else if let Some(rank) = rank(name, name) {
                    let participant = table.participant.clone();
                    let contents = Contents::Rows(table);
                    ranked.push((
                        rank,
                        DataStore {
                            name: name.clone(),
                            participant,
                            area: Area::Database,
                            is_atomic,
                            is_minor: false,
                            contents,
                            pins: Vec::new(),
                        },
                    ));
                }
            }
            for it in &external.queues {
                ranked.extend(rank(&it.name, &it.name).map(|rank| (rank, queue(external, it))));
            }
        }

        let headlines = self.view.headline();
        for topic in headlines.chunk_by(|a, b| a.partition.name.topic == b.partition.name.topic) {
            for headline in topic.iter().filter(|it| is_drawn(&it.partition.name)) {
                let rank = rank(&headline.partition.name.to_string(), &headline.partition.name.topic);
                ranked.extend(rank.map(|rank| (rank, self.partition(headline, topic.len() == 1))));
            }
        }

        for (owner, table) in owned {
            actors[owner].tables.push(table);
        }
        ranked.order_by_key(|(rank, _)| *rank);
        let areas = Vec::from_iter(ranked.iter().map(|(_, data_store)| data_store.area));
        ranked.order_by_key(|(_, data_store)| areas.iter().position(|area| *area == data_store.area));
        ranked.into_iter().map(|(_, data_store)| data_store).collect()
    }

    /// Returns the topics, tables and queues that each drawn client uses, its inputs first.
    fn flow(&self) -> Vec<String> {
        let read = |consumer: &ConsumerView| Vec::from_iter(consumer.positions.iter().map(|it| it.name.topic.clone()));
        let mut names = Vec::new();
        for client in self.clients() {
            match client {
                ClientView::Producer(producer) => names.extend(self.written_topics(producer)),
                ClientView::Consumer(consumer) => names.extend(read(consumer)),
                ClientView::Application(application) if let Some(it) = &application.topology => {
                    names.extend(
                        [&it.inputs, &it.joined, &it.tables, &it.queues, &it.outputs].into_iter().flatten().cloned(),
                    );
                    names.extend(
                        it.retry_topics
                            .iter()
                            .map(|(topic, _)| topic)
                            .chain(&it.dead_letter)
                            .chain(&it.changelog)
                            .cloned(),
                    );
                }
                ClientView::Application(it) => names.extend(read(&it.consumer).into_iter().chain([it.into.clone()])),
            }
        }
        names
    }

    /// Whether no client subscribes to `topic` or keeps its state there.
    fn is_minor(&self, topic: &String) -> bool {
        let is_used = |it: &TopologyView| {
            it.inputs.contains(topic) || it.source != SourceKind::Table && it.changelog.as_ref() == Some(topic)
        };
        let is_read = |consumer: &ConsumerView| consumer.positions.iter().any(|it| it.name.topic == *topic);
        !self.view.clients.iter().any(|client| match client {
            ClientView::Producer(producer) => self.written_topics(producer).contains(topic),
            ClientView::Consumer(consumer) => is_read(consumer),
            ClientView::Application(it) => {
                it.into == *topic || it.topology.as_deref().map_or(is_read(&it.consumer), is_used)
            }
        })
    }

    fn is_atomic(&self, table: &String) -> bool {
        let mut writes = topologies(self.view).flat_map(|(_, topology)| &topology.step_targets);
        writes.any(|tables| tables.len() > 1 && tables.contains(table))
    }

    fn table(&self, database: &ExternalView, table: &TableView) -> Table {
        let written = Vec::from_iter(self.events.iter().filter_map(|event| match &event.kind {
            EventKind::Pipeline(PipelineEvent::Inserted { table: name, key, .. }) if *name == table.name => Some(key),
            _ => None,
        }));
        let latest = table.tail.iter().rposition(|row| written.last() == Some(&&row.key));
        let rows = table.tail.iter().enumerate().map(|(at, row)| TableRow {
            key: row.key.clone(),
            value: row.value.clone(),
            is_duplicate: table.duplicates > 0 && table.tail[..at].iter().any(|earlier| earlier.id == row.id),
            is_latest: latest == Some(at),
        });

        // The view moves an updated row to the end. With one row for each key, it keeps its place here.
        let mut rows = Vec::from_iter(rows);
        if table.rows == rows.len() && rows.iter().all(|row| rows.iter().filter(|it| it.key == row.key).count() == 1) {
            rows.order_by_key(|row| written.iter().position(|key| **key == row.key));
        }
        let participant = external_participant("table", &table.name, database, String::new());
        Table { name: table.name.clone(), participant, rows, size: table.rows }
    }

    fn partition(&self, headline: &Headline, is_whole_topic: bool) -> DataStore {
        let name = &headline.partition.name;
        let log = self.view.replica(NodeId(headline.partition.leader), name);
        let log = log.or_else(|| self.view.furthest_replica(name));

        let mut tiles = Vec::new();
        let mut has_earlier = false;
        if let Some(log) = log {
            let first = log.log_start_offset.max(log.log_end_offset - 2 * MAX_RECORDS as i64);
            tiles.extend((first..log.log_end_offset).filter_map(|offset| marks::tile(log, None, offset)));
            has_earlier = tiles.first().is_some_and(|tile| tile.offset > log.log_start_offset);
            tiles.retain(|tile| tile.kind != TileKind::Marker);
            has_earlier |= tiles.drain(..tiles.len().saturating_sub(MAX_RECORDS)).count() > 0;
        }

        let readers = self.readers(name);
        let groups = readers.iter().filter_map(|reader| reader.group_id.as_ref().filter(|_| reader.share.is_some()));
        let share = groups.flat_map(|group| self.view.share_partitions(group)).find(|it| it.name == *name);
        let slowest = readers.iter().filter_map(|reader| self.progress(reader, name)).min();
        let stored = |tile: Tile| {
            let is_held = |it: &&ConsumerView| {
                it.process != ProcessState::Down && it.working_on == Some((name.clone(), tile.offset))
            };
            let (remark, tone) = match (tile.kind, &share, slowest) {
                (TileKind::Aborted, ..) => ("aborted", Tone::Plain),
                _ if log.is_some_and(|log| is_repeated(log, tile.offset)) => ("repeated", Tone::Bad),
                (TileKind::Removed | TileKind::Open, ..) | (_, None, None) => ("", Tone::Plain),
                (_, Some(share), _) => return self.delivery(share, tile),
                _ if readers.iter().any(is_held) => ("active", Tone::Leader),
                (_, _, Some(slowest)) if tile.offset < slowest => self.fate(name, tile.offset),
                _ => WAITS,
            };
            Stored { tile, remark: remark.into(), tone }
        };

        let (state, tone) = if headline.partition.leader < 0 { ("Offline", Tone::Down) } else { ("", Tone::Plain) };
        let title = if is_whole_topic { name.topic.clone() } else { name.to_string() };
        DataStore {
            name: name.to_string(),
            participant: Participant { part: format!("partition:{name}"), name: title, state: state.into(), tone },
            area: Area::Kafka,
            is_minor: self.is_minor(&name.topic),
            is_atomic: false,
            pins: Vec::new(),
            contents: Contents::Records(tiles.into_iter().map(stored).collect(), has_earlier),
        }
    }

    /// Returns the word for a record that its readers have passed.
    fn fate(&self, name: &TopicPartition, at: i64) -> (&'static str, Tone) {
        let recovery = self.events.iter().rev().find_map(|event| match &event.kind {
            EventKind::Pipeline(PipelineEvent::Failed { partition, offset, then, .. })
                if (partition, *offset) == (name, at) =>
            {
                Some(then)
            }
            _ => None,
        });
        match recovery {
            Some(Recovery::Skip) => ("skipped", Tone::Down),
            Some(Recovery::RetryTopic(_) | Recovery::DeadLetter(_)) => ("failed", Tone::Down),
            Some(Recovery::Retry) => ("retried", Tone::Plain),
            _ => ("read", Tone::Plain),
        }
    }

    /// Returns the drawn consumers that have run, and that subscribe to the topic of `partition`.
    fn readers(&self, partition: &TopicPartition) -> Vec<&ConsumerView> {
        let topic = &partition.topic;
        let clients = self.clients().into_iter().filter(|client| self.has_run(client));
        let readers = clients.filter_map(|client| match client {
            ClientView::Application(it) if let Some(topology) = &it.topology => {
                let is_retried = topology.retry_topics.iter().any(|(name, _)| name == topic);
                (is_retried || topology.inputs.contains(topic)).then_some(&it.consumer)
            }
            ClientView::Application(it) => Some(&it.consumer).filter(|it| position(it, partition).is_some()),
            ClientView::Consumer(it) => it.positions.iter().any(|it| it.name == *partition).then_some(it),
            ClientView::Producer(_) => None,
        });
        readers.collect()
    }

    /// Returns the offset up to which the group of `reader` has read `partition`. Without an owner, the group will
    /// resume at its committed offset.
    fn progress(&self, reader: &ConsumerView, partition: &TopicPartition) -> Option<i64> {
        let is_member =
            |it: &&ConsumerView| it.id == reader.id || it.group_id.is_some() && it.group_id == reader.group_id;
        let running = self.view.consumers().filter(is_member).filter(|it| it.process != ProcessState::Down);
        running.filter_map(|it| position(it, partition)).max().or_else(|| {
            let group = self.view.groups().into_iter().find(|group| Some(&group.id) == reader.group_id.as_ref())?;
            group.committed.iter().find(|(name, _)| name == partition).map(|(_, offset)| *offset)
        })
    }

    /// Returns a share group's record with its delivery state (KIP-932).
    fn delivery(&self, share: &SharePartitionView, tile: Tile) -> Stored {
        let offset = tile.offset;
        // Below the start offset, the share-partition no longer knows how a delivery ended.
        let ending = self.events.iter().rev().find_map(|event| match &event.kind {
            EventKind::Group(GroupEvent::Settled { records, outcome, archived })
                if records.group == share.group
                    && records.partition == share.name
                    && (records.first..=records.last).contains(&offset) =>
            {
                Some((*outcome, *archived, records.delivery_count))
            }
            _ => None,
        });

        let (remark, tone) = match (share.range_at(offset).map(|range| (range.state, range.delivery_count)), ending) {
            (_, Some((ShareOutcome::Accepted, ..))) => ("done".into(), Tone::Good),
            (_, Some((_, true, count @ 2..))) => (format!("archived, try {count}"), Tone::Down),
            (_, Some((_, true, _))) => ("archived".into(), Tone::Down),
            (Some((DeliveryState::Acquired, count @ 2..)), _) => (format!("try {count}"), Tone::Leader),
            (Some((DeliveryState::Acquired, _)), _) => ("locked".into(), Tone::Leader),
            (Some((DeliveryState::Available, _)) | None, _) if offset >= share.start_offset => {
                (WAITS.0.into(), WAITS.1)
            }
            _ => (String::new(), Tone::Plain),
        };
        Stored { tile, remark, tone }
    }
}

/// Whether an earlier record of `log` has the same event ID and value as the one at `offset`, and was not aborted.
fn is_repeated(log: &ReplicaView, offset: i64) -> bool {
    let Some(record) = log.tail.iter().find(|it| it.offset == offset) else { return false };
    let Some(id) = record.headers.iter().find(|(name, _)| name == "id") else { return false };
    let mut earlier = log.tail.iter().filter(|it| it.offset < offset && it.transaction != InTransaction::Aborted);
    earlier.any(|it| it.value == record.value && it.headers.contains(id))
}

fn queue(broker: &ExternalView, queue: &QueueView) -> DataStore {
    let messages = queue.messages.iter().map(|message| {
        let (remark, tone) = if message.holder.is_some() { ("unacked", Tone::Leader) } else { WAITS };
        let key = Some(message.key.clone()).filter(|key| !key.is_empty());
        let tile =
            Tile { offset: message.number, key, value: marks::shortened(&message.value), kind: TileKind::Record };
        Stored { tile, remark: remark.into(), tone }
    });
    let state = match queue.acked {
        _ if queue.ready + queue.unacked > queue.messages.len() => format!("{} waiting", queue.ready),
        0 => String::new(),
        acked => format!("{acked} deleted"),
    };
    DataStore {
        name: queue.name.clone(),
        participant: external_participant("queue", &queue.name, broker, state),
        area: Area::QueueBroker,
        is_minor: false,
        is_atomic: false,
        pins: Vec::new(),
        contents: Contents::Records(messages.collect(), false),
    }
}

fn external_participant(kind: &str, name: &str, host: &ExternalView, state: String) -> Participant {
    let (state, tone) = marks::process_state(host.process).map_or((state, Tone::Plain), |(it, tone)| (it.into(), tone));
    Participant { part: format!("{kind}:{name}"), name: name.into(), state, tone }
}
