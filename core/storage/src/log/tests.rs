//! Scripted log tests. Each file in `core/testdata/log/*.txt` holds commands, `----`, and the expected output.

use std::{collections::BTreeMap, fmt::Write};

use bytes::Bytes;
use lab_common::{id::TopicPartition, part::Part, sorted::SortedMap};
use lab_protocol::wire::batch::{Batch, BatchBuilder, Codec, ControlType, batches, control_batch};
use lab_testkit::CommandArgs;

use super::{
    AppendError, Appended, Flush, Log, LogConfig, LogCopy, OpenFrom, Recovery, checkpoint,
    cleaner::{
        OffsetMap,
        tests::{CrashingDisk, clean},
    },
};
use crate::disk::{Disk, DiskError, MemDisk};

#[test]
fn text_files() {
    lab_testkit::run_scripts("log", || {
        let mut world = World::default();
        move |command| world.run(command)
    });
}

/// The state of one test script: a set of named logs on one in-memory disk. Script commands apply to the log that
/// `name` selects.
#[derive(Default)]
struct World {
    disk: MemDisk,
    config: LogConfig,
    name: String,
    logs: SortedMap<String, Log>,
    /// The flush that the script command `flush-begins` started and that `flush-ends` has not completed yet.
    flush: Option<Flush>,
    /// The copy that the script command `copy` started and that has not taken over yet.
    copy: Option<LogCopy>,
    now_ms: i64,
}

impl World {
    /// Returns the log that the test script is currently operating on, and the test's disk.
    fn parts(&mut self) -> (&mut Log, &mut MemDisk) {
        (self.logs.get_mut(&self.name).expect("open a log first"), &mut self.disk)
    }

    fn log(&mut self) -> &mut Log {
        self.parts().0
    }

    fn run(&mut self, command: &str) -> String {
        let (verb, words) = CommandArgs::of(command);
        self.disk.set_clock(self.now_ms);
        match self.run_action(verb, &words) {
            Ok(output) => output,
            Err(error) => format!("disk error: {error}"),
        }
    }

    /// Runs a script command that modifies the current log, and returns its output. Passes any other command to
    /// `inject_fault`.
    fn run_action(&mut self, verb: &str, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        let mut out = String::new();
        match verb {
            "config" => self.configure(words),
            "now" => self.now_ms = words.0[0].parse().unwrap(),
            "use" => self.name = words.0[0].into(),
            "open" => out = describe_recovery(&self.open(words)?),
            "close" => self.logs.remove(&self.name).unwrap().close(&mut self.disk)?,
            "append" => out = self.append(words),
            "append-raw" => {
                let (log, disk) = self.parts();
                out = describe_append(log.validate_and_append(disk, &words.0[0].to_owned().into(), 0, 0));
            }
            "marker" => out = self.append_internal(&self.marker(words), words),
            "leader-change" => {
                let batch = control_batch(self.now_ms, &[(ControlType::LeaderChange, Bytes::from_static(b"x"))]);
                out = self.append_internal(&batch, words);
            }
            "follow" => out = self.follow(words),
            "assign-epoch" => {
                let (log, disk) = self.parts();
                log.assign_epoch(disk, words.number("epoch").unwrap(), words.number("start").unwrap())?;
            }
            "truncate" => {
                let (log, disk) = self.parts();
                log.truncate_to(disk, words.number("to").unwrap())?;
                writeln!(out, "end {}", log.log_end_offset()).unwrap();
            }
            "restart-at" => {
                let (log, disk) = self.parts();
                log.truncate_fully_and_start_at(disk, words.number("offset").unwrap())?;
            }
            "start-offset" => {
                let (log, disk) = self.parts();
                log.increment_log_start_offset(disk, words.number("to").unwrap())?;
            }
            "roll" => {
                let (log, disk) = self.parts();
                log.roll(disk)?;
            }
            "copy" => {
                let (log, disk) = self.parts();
                let (mut copy, mut budget) = (LogCopy::start(log, disk, words.0[0].into()).unwrap(), 1 << 20);
                assert!(copy.advance(log, disk, &mut budget).unwrap());
                copy.sync(log, disk).unwrap().iter().try_for_each(|target| disk.sync(target))?;
                self.copy = Some(copy);
            }
            "take-over" => {
                let (mut copy, mut budget) = (self.copy.take().expect("it began"), 1 << 20);
                let (log, disk) = self.parts();
                assert!(copy.advance(log, disk, &mut budget).unwrap());
                if copy.synced_to().is_none() {
                    copy.sync(log, disk).unwrap();
                }
                copy.take_over(log, disk, words.0[0]).unwrap().into_iter().for_each(|file| disk.close(file));
            }
            "copied-to-remote" => {
                let (log, disk) = self.parts();
                log.set_highest_remote_offset(disk, words.number("to").unwrap())?;
            }
            "clean" => out = self.clean(words)?,
            "retain" => out = self.retain(words)?,
            "flush" => out = self.flush()?,
            "flush-begins" => self.flush = Some(self.log().flush()),
            "flush-ends" => {
                let flush = self.flush.take().expect("it began");
                self.log().flushed(&flush);
            }
            _ => return self.inject_fault(verb, words),
        }
        Ok(out)
    }

    /// Runs a script command that injects a fault, such as a crash or a corrupt byte, and returns its output. Passes
    /// any other command to `show`.
    fn inject_fault(&mut self, verb: &str, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        match verb {
            "crash" => {
                self.logs.clear();
                self.disk.process_crash();
            }
            "power-loss" => {
                self.logs.clear();
                self.disk.power_loss(&mut fastrand::Rng::with_seed(words.number("seed").unwrap_or(0)));
            }
            "corrupt" => {
                let position = words.number("at").unwrap();
                self.disk.corrupt(words.0[0], position, words.number("byte").unwrap_or(0xaa));
            }
            "tear" => {
                let file = self.disk.open(words.0[0])?;
                let len = self.disk.len(file)?;
                self.disk.truncate(file, len - words.number::<u64>("bytes").unwrap())?;
                self.disk.close(file);
            }
            "zero" => {
                let len = self.disk.read(words.0[0])?.len();
                self.disk.replace(words.0[0], &vec![0; len], true)?;
            }
            "write" => {
                self.disk.replace(words.0[0], (words.0[1..].join("\n").replace(',', " ") + "\n").as_bytes(), true)?
            }
            "remove" => self.disk.remove(words.0[0])?,
            "full" => self.disk.set_full(words.flag("on")),
            _ => return self.show(verb, words),
        }
        Ok(String::new())
    }

    /// Runs a script command that inspects the current log or its files, and returns the command's output. Panics if
    /// `verb` is unknown.
    fn show(&mut self, verb: &str, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        let mut out = String::new();
        match verb {
            "read" => out = self.read(words),
            "epochs" => writeln!(out, "{:?}", self.log().epochs().entries()).unwrap(),
            "end-offset" => {
                let epoch: i32 = words.number("epoch").unwrap();
                writeln!(out, "{:?}", self.log().end_offset_for_epoch(epoch)).unwrap();
            }
            "offset-for" => {
                let (log, disk) = self.parts();
                let found = match words.number("timestamp") {
                    Some(timestamp) => log.offset_for_timestamp(disk, timestamp),
                    None => log.offset_of_max_timestamp(disk),
                };
                match found {
                    Ok(Some(f)) => {
                        writeln!(out, "offset {} at {} epoch {}", f.offset, f.timestamp, f.leader_epoch).unwrap()
                    }
                    Ok(None) => writeln!(out, "none").unwrap(),
                    Err(error) => writeln!(out, "{error}").unwrap(),
                }
            }
            "backlog" => {
                let (log, disk) = self.parts();
                let (from, to) = (words.number("from").unwrap(), words.number("to").unwrap());
                writeln!(out, "{:?}", log.backlog(disk, from, to, words.flag("was-at-end"))?).unwrap();
            }
            "producers" => out = self.producers(),
            "stable" => out = self.stable(words)?,
            "dump" => out = self.dump()?,
            "records" => out = self.records()?,
            "files" => {
                let files = self.disk.files().filter(|(path, _)| path.starts_with(&self.name));
                files.for_each(|(path, len)| writeln!(out, "{path} {len}").unwrap());
            }
            "cat" => out = String::from_utf8(self.disk.read(words.0[0])?.to_vec()).unwrap(),
            other => panic!("unknown command {other}"),
        }
        Ok(out)
    }

    fn configure(&mut self, words: &CommandArgs<'_>) {
        let config = &mut self.config;
        let set = |field: &mut u32, key: &str| *field = words.number(key).unwrap_or(*field);
        set(&mut config.segment_bytes, "segment.bytes");
        set(&mut config.index_interval_bytes, "index.interval.bytes");
        set(&mut config.max_message_bytes, "max.message.bytes");
        config.segment_ms = words.number("segment.ms").unwrap_or(config.segment_ms);
        config.retention_ms = words.number("retention.ms").unwrap_or(config.retention_ms);
        config.retention_bytes = words.number("retention.bytes").unwrap_or(config.retention_bytes);
        let set = |field: &mut u64, key: &str| *field = words.number(key).unwrap_or(*field);
        set(&mut config.segment_jitter_ms, "segment.jitter.ms");
        set(&mut config.delete_retention_ms, "delete.retention.ms");
        set(&mut config.min_compaction_lag_ms, "min.compaction.lag.ms");
        set(&mut config.max_compaction_lag_ms, "max.compaction.lag.ms");
        let ratio = words.number("min.cleanable.dirty.ratio");
        config.compacted |= ratio.is_some();
        config.min_cleanable_dirty_ratio = ratio.unwrap_or(config.min_cleanable_dirty_ratio);
        config.log_append_time |= words.flag("log-append-time");
    }

    fn open(&mut self, words: &CommandArgs<'_>) -> Result<Recovery, DiskError> {
        let from = OpenFrom {
            clean_shutdown: words.flag("clean"),
            recovery_point: words.number("recovery-point").unwrap_or(0),
            log_start_offset: words.number("log-start").unwrap_or(0),
            topic_id: None,
        };
        self.name = words.0[0].into();
        let (log, recovery) = Log::open_from(&mut self.disk, &self.name, self.config.clone(), from)?;
        self.logs.insert(self.name.clone(), log);
        Ok(recovery)
    }

    fn marker(&self, words: &CommandArgs<'_>) -> Bytes {
        let kind = if words.flag("abort") { ControlType::Abort } else { ControlType::Commit };
        let mut value = vec![0, 0];
        value.extend_from_slice(&words.number::<i32>("coordinator").unwrap_or(0).to_be_bytes());
        let (pid, epoch) = (words.number("pid").unwrap(), words.number("pepoch").unwrap_or(0));
        let mut batch = BatchBuilder::new().control().transactional().producer(pid, epoch, -1);
        batch.push(self.now_ms, Some(&kind.key()), Some(&value), &[]);
        batch.build()
    }

    fn append_internal(&mut self, batch: &Bytes, words: &CommandArgs<'_>) -> String {
        let (log, disk) = self.parts();
        describe_append(log.append_internal(disk, batch, words.number("epoch").unwrap()))
    }

    /// Runs the script command `follow`, which copies the log named in `words` into the current log, one fetch at a
    /// time, as a follower does. Returns the offset range appended by each fetch.
    fn follow(&mut self, words: &CommandArgs<'_>) -> String {
        let leader = self.logs[words.0[0]].clone();
        let (max, now_ms) = (words.number("max").unwrap_or(1000), self.now_ms);
        let (log, disk) = self.parts();
        let mut out = String::new();
        while log.log_end_offset() < leader.log_end_offset() {
            let fetched = leader.read(disk, log.log_end_offset(), max, leader.log_end_offset(), true).unwrap();
            let bytes = bytes_of(disk, &fetched.parts);
            let appended = log.append_as_follower_at(disk, &bytes, now_ms).unwrap().unwrap();
            writeln!(out, "{}-{}", appended.base_offset, appended.last_offset).unwrap();
            assert_eq!(log.log_end_offset(), fetched.next_offset);
        }
        out
    }

    fn retain(&mut self, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        let now_ms = self.now_ms;
        let (log, disk) = self.parts();
        let high_watermark = words.number("hw").unwrap_or(log.log_end_offset());
        let gone = log.delete_old_segments(disk, high_watermark, now_ms)?;
        log.remove_deleted(disk, now_ms)?;
        Ok(format!("{gone} gone, start {}", log.log_start_offset()))
    }

    /// Runs the script command `clean`, which compacts the current log once, and returns a summary. The command's
    /// option `keys=N` limits the cleaner's offset map to N keys.
    fn clean(&mut self, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        let mut disk = CrashingDisk { disk: std::mem::take(&mut self.disk), left: usize::MAX };
        let log = self.logs.get_mut(&self.name).expect("open a log first");
        let stable = log.last_stable_offset(words.number("hw").unwrap_or(log.log_end_offset()));
        let map = OffsetMap::new(words.number("keys").map_or(1 << 20, |keys: u64| keys * 24), 1.0);
        let cleaned = clean(log, &mut disk, stable, map, self.now_ms);
        self.disk = disk.disk;
        Ok(match cleaned? {
            None => "clean enough".to_owned(),
            Some(c) => format!("{} to {}: {} of {} records stay", c.from, c.to, c.records_after, c.records_before),
        })
    }

    /// Returns a listing of every batch and record in the current log, by segment, like `kafka-dump-log
    /// --print-data-log`.
    fn records(&self) -> Result<String, DiskError> {
        let mut out = String::new();
        let log = &self.logs[&self.name];
        for segment in log.segment_base_offsets() {
            writeln!(out, "segment {segment}").unwrap();
            let next = log.segment_base_offsets().find(|&base| base > segment).unwrap_or(i64::MAX);
            let batches = log.read_batches(&self.disk, segment, usize::MAX)?;
            for Batch { header, bytes } in batches.iter().take_while(|batch| batch.header.base_offset < next) {
                let (first, last, size) = (header.base_offset, header.last_offset(), header.total_len());
                write!(out, "  {first}-{last}, {size} bytes").unwrap();
                if header.has_producer_id() {
                    write!(out, ", producer {} from {}", header.producer_id, header.base_sequence).unwrap();
                }
                if header.has_delete_horizon() {
                    write!(out, ", tombstones until {}", header.base_timestamp).unwrap();
                }
                out.push(':');
                let batch = Batch { header: *header, bytes: bytes.clone() };
                batch.check_crc().unwrap();
                for record in batch.records().map(Result::unwrap) {
                    let text = |bytes: Option<Bytes>| {
                        bytes.map_or("null".into(), |bytes| String::from_utf8_lossy(&bytes).into_owned())
                    };
                    match header.is_control() {
                        true => write!(out, " {} marker", record.offset).unwrap(),
                        false => write!(out, " {} {}:{}", record.offset, text(record.key), text(record.value)).unwrap(),
                    }
                }
                out.push('\n');
            }
        }
        Ok(out)
    }

    fn flush(&mut self) -> Result<String, DiskError> {
        let (log, disk) = self.parts();
        let flush = log.flush();
        for target in &flush.targets {
            disk.sync(target)?;
        }
        log.flushed(&flush);
        Ok(format!("{} targets, recovery point {}", flush.targets.len(), flush.up_to))
    }

    fn read(&mut self, words: &CommandArgs<'_>) -> String {
        let (log, disk) = self.parts();
        let (offset, max) = (words.number("offset").unwrap(), words.number("max").unwrap_or(1 << 20));
        let upto = words.number("upto").unwrap_or(log.log_end_offset());
        let fetched = match log.read(disk, offset, max, upto, words.flag("min-one")) {
            Err(error) => return format!("error {}: {error}", error.code()),
            Ok(fetched) => fetched,
        };
        let mut out = String::new();
        for batch in batches(&bytes_of(disk, &fetched.parts)) {
            match batch {
                Ok(Batch { header, .. }) => writeln!(out, "{}-{}", header.base_offset, header.last_offset()).unwrap(),
                Err(error) => writeln!(out, "{error}").unwrap(),
            }
        }
        writeln!(out, "{} bytes, next {}", fetched.bytes, fetched.next_offset).unwrap();
        out
    }

    /// Runs the script command `stable`, which reads the current log as a `read_committed` consumer does. Returns the
    /// last stable offset and the aborted transactions as text.
    fn stable(&mut self, words: &CommandArgs<'_>) -> Result<String, DiskError> {
        let (log, disk) = self.parts();
        let high_watermark = words.number("hw").unwrap_or(log.log_end_offset());
        let (offset, max) = (words.number("offset").unwrap_or(0), words.number("max").unwrap_or(1 << 20));
        let stable = log.last_stable_offset(high_watermark);
        let fetched = log.read(disk, offset, max, stable, true).unwrap();
        let aborted = log.aborted_transactions(disk, offset, &fetched)?;
        let aborted = aborted.iter().map(|a| format!(" {}@{}-{}", a.producer_id, a.first_offset, a.last_offset));
        Ok(format!("to {stable}, aborted{}\n", aborted.collect::<String>()))
    }

    fn producers(&mut self) -> String {
        let mut out = String::new();
        for (id, entry) in self.log().producers().iter() {
            let batches: Vec<String> = entry
                .batches
                .iter()
                .map(|b| format!("{}..{}@{}", b.first_sequence(), b.last_sequence, b.first_offset()))
                .collect();
            write!(out, "{id} epoch {} batches [{}]", entry.producer_epoch, batches.join(" ")).unwrap();
            if let Some(offset) = entry.current_txn_first_offset {
                write!(out, " transaction open since {offset}").unwrap();
            }
            out.push('\n');
        }
        out
    }

    fn dump(&self) -> Result<String, DiskError> {
        let mut out = String::new();
        let log = &self.logs[&self.name];
        let segments: Vec<i64> = log.segment_base_offsets().collect();
        let (start, end, point) = (log.log_start_offset(), log.log_end_offset(), log.recovery_point());
        writeln!(out, "segments {segments:?}, start {start}, end {end}, recovery point {point}").unwrap();
        for batch in log.read_batches(&self.disk, start, usize::MAX)? {
            let (header, records) = (&batch.header, batch.records().map(|r| r.unwrap()));
            let values: Vec<String> =
                records.map(|r| String::from_utf8_lossy(&r.value.unwrap_or_default()).into_owned()).collect();
            let (base, last, epoch) = (header.base_offset, header.last_offset(), header.partition_leader_epoch);
            writeln!(out, "{base}-{last} epoch {epoch}: {}", values.join(" ")).unwrap();
        }
        Ok(out)
    }

    /// Runs the script command `append`, which appends one batch and returns its offset range or the error.
    ///
    /// In `append epoch=1 a b c`, `epoch` is the leader epoch and the plain words are record values. With the flag
    /// `keyed`, `a:1` is a key and value, and `a:null` a tombstone.
    ///
    /// The other options are `txn`, `codec`, `pid`, `pepoch` and `seq` (producer ID, epoch and first sequence), and
    /// `ts` and `step` (first timestamp and increment).
    fn append(&mut self, words: &CommandArgs<'_>) -> String {
        let mut batch = BatchBuilder::new();
        if let Some(pid) = words.number("pid") {
            let (epoch, sequence) = (words.number("pepoch").unwrap_or(0), words.number("seq").unwrap());
            batch = batch.producer(pid, epoch, sequence);
        }
        if let Some(codec) = words.text("codec") {
            batch = batch.codec(Codec::from_name(codec).unwrap());
        }
        if words.flag("txn") {
            batch = batch.transactional();
        }
        let (timestamp, step) = (words.number("ts").unwrap_or(self.now_ms), words.number("step").unwrap_or(0));
        let values = words.0.iter().filter(|word| !word.contains('=') && !["txn", "keyed"].contains(word));
        for (i, value) in values.enumerate() {
            let (key, value) = match value.split_once(':').filter(|_| words.flag("keyed")) {
                Some((key, value)) => (Some(key.as_bytes()), (value != "null").then_some(value.as_bytes())),
                None => (None, Some(value.as_bytes())),
            };
            batch.push(timestamp + step * i as i64, key, value, &[]);
        }
        let epoch: i32 = words.number("epoch").unwrap();
        let log = self.logs.get_mut(&self.name).expect("open a log first");
        let before = log.clone();
        let result = log.validate_and_append(&mut self.disk, &batch.build(), epoch, self.now_ms);
        if result.is_err() {
            assert_eq!(log.log_end_offset(), before.log_end_offset());
            assert_eq!((log.producers(), log.size()), (before.producers(), before.size()));
        }
        describe_append(result)
    }
}

fn bytes_of(disk: &MemDisk, parts: &[Part]) -> Bytes {
    let mut bytes = Vec::new();
    for part in parts {
        match part {
            Part::Bytes(part) => bytes.extend_from_slice(part),
            Part::File(slice) => {
                assert_eq!(slice.generation, disk.generation(slice.file));
                bytes.extend_from_slice(&disk.read_at(slice.file, slice.position, slice.len as usize).unwrap());
            }
        }
    }
    bytes.into()
}

fn describe_append(result: Result<Appended, AppendError>) -> String {
    match result {
        Ok(a) if a.log_append_time_ms >= 0 => {
            format!("{}-{} at {}", a.base_offset, a.last_offset, a.log_append_time_ms)
        }
        Ok(a) => format!("{}-{}", a.base_offset, a.last_offset),
        Err(error) => format!("error {}: {error}", error.code()),
    }
}

fn describe_recovery(recovery: &Recovery) -> String {
    let mut out = format!("end {}", recovery.log_end_offset);
    if recovery.segments_recovered > 0 {
        write!(out, ", {} segments read again", recovery.segments_recovered).unwrap();
    }
    if recovery.cut_bytes > 0 {
        write!(out, ", {} bytes cut", recovery.cut_bytes).unwrap();
    }
    if let Some(reason) = &recovery.reason {
        write!(out, ": {reason}").unwrap();
    }
    out
}

#[test]
fn checkpoints_are_kafkas_files() {
    let mut disk = MemDisk::new();
    let offsets: BTreeMap<_, _> = [(TopicPartition::new("b", 1), 9), (TopicPartition::new("a", 10), 7)].into();
    checkpoint::write_offsets(&mut disk, checkpoint::REPLICATION_OFFSET, offsets.iter().map(|(p, &o)| (p, o)), true)
        .unwrap();
    assert_eq!(disk.read("replication-offset-checkpoint").unwrap(), "0\n2\na 10 7\nb 1 9\n");
    assert_eq!(checkpoint::read_offsets(&disk, checkpoint::REPLICATION_OFFSET).unwrap(), offsets);
    assert!(checkpoint::read_offsets(&disk, checkpoint::RECOVERY_POINT).unwrap().is_empty());
    disk.replace(checkpoint::RECOVERY_POINT, b"0\n2\na 10 7\n", false).unwrap();
    assert!(checkpoint::read_offsets(&disk, checkpoint::RECOVERY_POINT).is_err(), "a line is missing");
    disk.replace(checkpoint::RECOVERY_POINT, b"0\n1\na 10 7", false).unwrap();
    assert!(checkpoint::read_offsets(&disk, checkpoint::RECOVERY_POINT).is_err(), "the offset may be cut short");

    let id = lab_common::id::Uuid::METADATA_TOPIC;
    checkpoint::write_partition_metadata(&mut disk, "a-10", id).unwrap();
    assert_eq!(disk.read("a-10/partition.metadata").unwrap(), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
    assert_eq!(checkpoint::read_partition_metadata(&disk, "a-10"), Some(id));

    assert_eq!(checkpoint::take_clean_shutdown(&mut disk).unwrap(), None);
    checkpoint::write_clean_shutdown_at(&mut disk, checkpoint::CLEAN_SHUTDOWN, 42).unwrap();
    assert_eq!(checkpoint::take_clean_shutdown(&mut disk).unwrap(), Some(42));
    assert_eq!(checkpoint::take_clean_shutdown(&mut disk).unwrap(), None);
}
