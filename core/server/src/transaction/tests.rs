//! Data-driven tests in `core/testdata/transaction/*.txt`, which drive a coordinator and its log directly. The first
//! word after a command names the client, which uses the producer ID and epoch that it last received.

use std::{collections::BTreeSet, fmt::Write as _, sync::Arc};

use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_protocol::{
    config::NodeConfig,
    wire::{
        api::ApiKey,
        batch::{Batch, BatchBuilder},
        error::ErrorCode,
        metadata_records::FeatureLevelRecord,
    },
};
use lab_runtime::{
    machine::{Ctx, Now, Outbox, Time},
    reply::Reply,
};
use lab_storage::disk::MemDisk;
use lab_testkit::CommandArgs;

use super::{
    Effect, Markers, Producer, Requester, Transaction, TransactionCoordinator, add_partitions::Add, end::End,
    init_producer_id::Init, record::TransactionRecord,
};
use crate::{
    coordinator::{self, CoordinatorRecord},
    metadata::{configs, image::MetadataImage, record::MetadataRecord},
};

struct World {
    coordinator: TransactionCoordinator,
    image: MetadataImage,
    disk: MemDisk,
    out: Outbox,
    now_ms: u64,
    log: Vec<Batch>,
    end: i64,
    high_watermark: i64,
    /// Whether the test has paused replication of the coordinator's log, so that the high watermark does not advance.
    held: bool,
    fail: Option<ErrorCode>,
    next_producer_id: i64,
    producers: SortedMap<String, Producer>,
    markers: Vec<Markers>,
    printed: String,
}

impl World {
    fn new() -> Self {
        let config = Arc::new(NodeConfig { transaction_state_log_num_partitions: 1, ..NodeConfig::default() });
        let mut world = Self {
            coordinator: TransactionCoordinator::new(config, Time::ZERO),
            image: MetadataImage::default(),
            disk: MemDisk::new(),
            out: Outbox::new(NodeId(1), 0, true),
            now_ms: 0,
            log: Vec::new(),
            end: 0,
            high_watermark: 0,
            held: false,
            fail: None,
            next_producer_id: 1000,
            producers: SortedMap::new(),
            markers: Vec::new(),
            printed: String::new(),
        };
        world.set_version(2);
        world.load();
        world
    }

    fn set_version(&mut self, feature_level: i16) {
        let record = FeatureLevelRecord { name: configs::TRANSACTION_VERSION.into(), feature_level };
        self.image.apply(&MetadataRecord::from(record), 0).unwrap();
    }

    fn with(&mut self, f: impl FnOnce(&mut TransactionCoordinator, &mut Ctx, &MetadataImage, &mut i64)) {
        let now = Now { mono: Time::from_ms(self.now_ms), wall_ms: self.now_ms as i64 };
        let mut ctx = Ctx { now, disk: &mut self.disk, out: &mut self.out };
        f(&mut self.coordinator, &mut ctx, &self.image, &mut self.next_producer_id);
        self.out.drain().for_each(drop);
    }

    fn run(&mut self, command: &str) {
        let (verb, words) = CommandArgs::of(command);
        let who = words.0.first().copied().unwrap_or_default().to_owned();
        let producer = self.producers.get(&who).copied().unwrap_or(Producer::NONE);
        let producer = Producer {
            id: words.number("pid").unwrap_or(producer.id),
            epoch: words.number("epoch").unwrap_or(producer.epoch),
        };
        let transactional_id = words.text("id").unwrap_or("tx").to_owned();
        let transaction_version = words.number("tv").unwrap_or(2);
        let partitions: BTreeSet<TopicPartition> = words.plain().filter_map(partition).collect();
        match verb {
            "init" => {
                let expected = words.flag("again").then_some(producer);
                let init = Init { transactional_id, timeout_ms: words.number("timeout").unwrap_or(60_000), expected };
                let asker = asker(&who, ApiKey::InitProducerId);
                self.with(|c, ctx, image, next| {
                    c.init(ctx, image, asker, init, &mut || fresh(next));
                });
            }
            "add" => {
                let add = Add { transactional_id, producer, partitions, transaction_version };
                self.with(|c, ctx, image, _| {
                    c.add_partitions(ctx, image, asker(&who, ApiKey::AddPartitionsToTxn), add)
                });
            }
            "commit" | "abort" => {
                let end = End { transactional_id, producer, committed: verb == "commit", transaction_version };
                self.with(|c, ctx, image, next| {
                    c.end(ctx, image, asker(&who, ApiKey::EndTxn), end, &mut || fresh(next));
                });
            }
            // The leaders of these partitions, or of all, have their markers.
            "marked" => {
                for markers in std::mem::take(&mut self.markers) {
                    let known = if partitions.is_empty() { &markers.partitions } else { &partitions };
                    self.with(|c, ctx, image, _| c.handle_markers_written(ctx, image, &markers, known));
                    let left: BTreeSet<_> = markers.partitions.difference(known).cloned().collect();
                    self.markers.extend((!left.is_empty()).then_some(Markers { partitions: left, ..markers }));
                }
            }
            // Simulate state written by an earlier coordinator.
            "log" => {
                let mut transaction = Transaction::new(producer.id, 60_000, 0);
                transaction.producer = producer;
                let transaction = Some(transaction);
                self.append(&[TransactionRecord { transactional_id, transaction, value_version: 1 }]);
                self.producers.insert(who, producer);
                self.drain();
                self.run_control_command("failover", "", String::new());
            }
            _ => self.run_control_command(verb, &who, transactional_id),
        }
        self.drain();
    }

    /// Runs a test script command that is not a producer request, such as `wait 100` or `failover`. The argument `verb`
    /// is the command's name, and `what` is its first argument.
    fn run_control_command(&mut self, verb: &str, what: &str, transactional_id: String) {
        match verb {
            "version" => self.set_version(what.parse().unwrap()),
            "wait" => {
                self.now_ms += what.parse::<u64>().unwrap();
                self.with(|c, ctx, image, next| c.tick(ctx, image, &mut || fresh(next)));
            }
            "describe" => {
                let d = self.coordinator.describe(&self.image, transactional_id);
                let topics: Vec<String> = d.topics.iter().map(|t| format!("{}-{:?}", t.topic, t.partitions)).collect();
                let error = name(ErrorCode::from_code(d.error_code));
                let (state, id, epoch) = (d.transaction_state, d.producer_id, d.producer_epoch);
                writeln!(self.printed, "{error} {state} {id}/{epoch} {}", topics.join(" ")).unwrap();
            }
            "hold" => self.held = true,
            "release" => self.held = false,
            "fail" => self.fail = ErrorCode::ALL.iter().copied().find(|error| error.name() == what),
            // The coordinator moves to another broker and back, so it must reload from the log.
            "failover" => {
                self.with(|c, ctx, image, _| c.runtime.resigned(ctx, image, 0));
                self.drain();
                let high_watermark = self.high_watermark;
                self.log.retain(|batch| batch.header.next_offset() <= high_watermark);
                self.end = high_watermark;
                self.markers.clear();
                self.load();
            }
            other => panic!("no command {other}"),
        }
    }

    fn load(&mut self) {
        let (log, high_watermark) = (self.log.clone(), self.high_watermark);
        self.with(|c, ctx, image, _| {
            c.runtime.elected(ctx.now.mono, 0, 1, 0);
            c.runtime.replay(ctx, image, 0, &log, true);
            c.runtime.update_high_watermark(ctx, image, 0, high_watermark);
        });
        self.drain();
    }

    /// Runs the coordinator until it is idle: appends its pending records, replicates them unless replication is
    /// paused, and adds its responses and markers to the test's transcript.
    fn drain(&mut self) {
        loop {
            if !self.held && self.high_watermark < self.end {
                self.high_watermark = self.end;
                let high_watermark = self.end;
                self.with(|c, ctx, image, _| c.runtime.update_high_watermark(ctx, image, 0, high_watermark));
            }
            let effects = self.coordinator.runtime.take_effects();
            if effects.is_empty() {
                return;
            }
            for effect in effects {
                match effect {
                    coordinator::Effect::Append(append) => {
                        let end = match self.fail.take() {
                            Some(error) => Err(error),
                            None => Ok(self.append(&append.records)),
                        };
                        self.with(|c, ctx, image, _| c.runtime.appended(ctx, image, append, end));
                    }
                    coordinator::Effect::Own(Effect::Answer(asker, result)) => self.handle_response(&asker, result),
                    coordinator::Effect::Own(Effect::Mark(markers)) => {
                        let Markers { producer: Producer { id, epoch }, committed, partitions, .. } = &markers;
                        let names: Vec<String> = partitions.iter().map(ToString::to_string).collect();
                        let kind = if *committed { "commit" } else { "abort" };
                        writeln!(self.printed, "  mark {kind} {id}/{epoch} {}", names.join(" ")).unwrap();
                        self.markers.push(markers);
                    }
                }
            }
        }
    }

    fn handle_response(&mut self, asker: &Requester, result: Result<Producer, ErrorCode>) {
        let Requester::Client(reply) = asker else { return };
        let who = reply.client_id.clone().unwrap_or_default();
        let text = match result {
            Err(error) => name(error).to_owned(),
            Ok(producer) if producer == Producer::NONE => "ok".to_owned(),
            Ok(producer) => {
                self.producers.insert(who.clone(), producer);
                format!("ok {}/{}", producer.id, producer.epoch)
            }
        };
        writeln!(self.printed, "{who}: {} {text}", reply.api_key.name()).unwrap();
    }

    fn append(&mut self, records: &[TransactionRecord]) -> Option<i64> {
        let mut batch = BatchBuilder::new().at(self.end, 1);
        for record in records {
            batch.push(self.now_ms as i64, Some(&record.encode_key()), record.encode_value().as_deref(), &[]);
            let id = &record.transactional_id;
            let text = record.transaction.as_ref().map_or_else(
                || format!("{id} tombstone"),
                |t| {
                    format!("{id} {} {}/{} {} partitions", t.state, t.producer.id, t.producer.epoch, t.partitions.len())
                },
            );
            writeln!(self.printed, "  log {}: {text}", self.end).unwrap();
            self.end += 1;
        }
        self.log.push(Batch::parse(&batch.build()).unwrap());
        Some(self.end)
    }
}

fn fresh(next_producer_id: &mut i64) -> Option<i64> {
    *next_producer_id += 1;
    Some(*next_producer_id - 1)
}

fn partition(word: &str) -> Option<TopicPartition> {
    let (topic, partition) = word.rsplit_once('-')?;
    Some(TopicPartition::new(topic, partition.parse().ok()?))
}

fn asker(who: &str, api_key: ApiKey) -> Requester {
    Requester::Client(Reply {
        host: None,
        listener: None,
        conn: ConnId(1),
        api_key,
        version: 5,
        correlation_id: 0,
        client_id: Some(who.to_owned()),
        principal: String::new(),
        cause: None,
        envelope: None,
    })
}

fn name(error: ErrorCode) -> &'static str {
    if error == ErrorCode::None { "ok" } else { error.name() }
}

#[test]
fn transactions_do_as_it_is_written() {
    lab_testkit::run_scripts("transaction", || {
        let mut world = World::new();
        move |command| {
            world.run(command);
            std::mem::take(&mut world.printed)
        }
    });
}

#[test]
fn a_transaction_and_its_timeout_visit_no_idle_transactional_id() {
    let [small, large] = [10, 100].map(|ids| {
        let mut world = World::new();
        for id in 0..ids {
            world.run(&format!("init A id=idle{id}"));
        }

        let commands = ["init A", "add A t-0", "commit A", "marked", "add A t-0", "wait 80000"];
        let work = lab_common::work::measure(|| commands.into_iter().for_each(|command| world.run(command)));
        assert!(world.printed.contains("PrepareAbort"), "{}", world.printed);
        work
    });
    assert_eq!(large, small);
}
