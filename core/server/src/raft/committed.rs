//! The `committed-offset` file, by which a node notices after a restart that committed metadata is gone.
//!
//! Kafka keeps the high watermark only in memory. A quorum whose logs were damaged or replaced then starts with older
//! metadata, and the nodes that still have the newer records truncate them.

use lab_common::{
    bug,
    id::{TopicPartition, Uuid},
};
use lab_protocol::wire::batch::{BatchHeader, batches};
use lab_runtime::{
    machine::{Ctx, Time},
    trace::DirectoryChange,
};
use lab_storage::{
    disk::{Disk, DiskResult},
    disposal::{self, STRAY_SUFFIX},
};

use super::{Raft, respond::TOPIC, snapshot};
use crate::{
    node::StartError,
    replica::log_dir::event,
    set_aside::{Note, Review, Served, SetAside},
};

pub const FILE: &str = "committed-offset";

/// The least time between two writes of the file, except at shutdown. A loss of later records stops no node.
const WRITE_INTERVAL_MS: u64 = 5000;
/// The steps by which each such write advances the review of a directory that was set aside.
const REVIEW_STEPS: usize = 16;

#[derive(Clone, Debug)]
pub(super) struct Committed {
    dir: String,
    /// The offset in the file, or `None` if that is missing or damaged.
    offset: Option<i64>,
    next_write: Time,
    /// The directories set aside from this log. Each is kept until the log contains its records again.
    set_aside: Vec<SetAside>,
}

impl Committed {
    pub(super) fn load(disk: &dyn Disk, dir: &str, end_offset: i64) -> Self {
        let offset = if is_kept(disk) { read(disk, dir) } else { None };
        // A new log has no file yet, and its first leader can be deposed before anything is committed.
        let offset = offset.or((end_offset == 0).then_some(0));

        let names = if disk.repairs_logs() { disk.list("").unwrap_or_default() } else { Vec::new() };
        let strays = names.iter().filter(|name| name.starts_with(&format!("{dir}.")) && name.ends_with(STRAY_SUFFIX));
        let set_aside = strays.map(|path| SetAside::open(disk, path)).filter(|it| it.note.is_some()).collect();
        Self { dir: dir.into(), offset, next_write: Time::ZERO, set_aside }
    }

    /// Returns the offset before which the records are known to be committed.
    pub(super) fn end(&self) -> Option<i64> {
        self.offset
    }

    /// Whether the record at `offset` is known to be committed.
    pub(super) fn includes(&self, offset: i64) -> bool {
        self.offset.is_some_and(|end| offset < end)
    }
}

fn is_kept(disk: &dyn Disk) -> bool {
    disk.has_safeguards() && !bug!(AbsentTopicDeleted)
}

/// Returns the offset before which the metadata log in `dir` was committed and durable, if that is known.
pub fn read(disk: &dyn Disk, dir: &str) -> Option<i64> {
    let bytes = disk.read(&format!("{dir}/{FILE}")).ok()?;
    let offset = std::str::from_utf8(&bytes).ok()?.lines().next()?.parse().ok()?;
    (bytes == text(offset)).then_some(offset)
}

/// Records that the metadata log in `dir` is committed before `offset`. Until a voter has that much, it does not stand
/// for election, and votes only for a candidate that has.
pub fn write(disk: &mut dyn Disk, dir: &str, offset: i64) -> DiskResult<()> {
    disposal::write_file(disk, &format!("{dir}/{FILE}"), text(offset).as_bytes(), false)
}

/// The offset is written twice, so that a damaged digit cannot stop a node.
fn text(offset: i64) -> String {
    format!("{offset}\n{offset}\n")
}

/// Returns the offset up to which the snapshots and the log in `dir` are intact. Unlike recovery, it changes nothing.
pub fn intact_end(disk: &dyn Disk, dir: &str) -> DiskResult<i64> {
    let mut end = 0;
    for key in snapshot::list(disk, dir)? {
        if snapshot::decode(&disk.read(&format!("{dir}/{}", key.file_name()))?).is_ok() {
            end = key.end_offset;
        }
    }

    let mut previous: Option<BatchHeader> = None;
    let is_segment = |name: &String| name.strip_suffix(".log").is_some_and(|base| base.parse::<u64>().is_ok());
    for name in disk.list(dir)?.into_iter().filter(is_segment) {
        for batch in batches(&disk.read(&format!("{dir}/{name}"))?) {
            let Some(header) = batch.ok().filter(|it| it.check_crc().is_ok()).map(|it| it.header) else {
                return Ok(end);
            };
            if previous.is_none() && header.next_offset() <= end {
                continue;
            }

            // The checksum covers neither the offset nor the epoch. A control batch opens each epoch (KIP-595).
            let epoch = header.partition_leader_epoch;
            let is_other_epoch = |it: &BatchHeader| match header.is_control() {
                true => it.partition_leader_epoch > epoch,
                false => it.partition_leader_epoch != epoch,
            };
            // Either of the two batches can have the wrong epoch.
            if let Some(previous) = previous.filter(is_other_epoch) {
                return Ok(previous.base_offset);
            }
            if header.base_offset != end {
                return Ok(end);
            }
            end = header.next_offset();
            previous = Some(header);
        }
    }
    Ok(end)
}

impl Raft {
    /// Writes the file if more is committed, and the write is due.
    pub(super) fn save_committed(&mut self, disk: &mut dyn Disk) {
        let offset = self.high_watermark.unwrap_or(0).min(self.log.durable_end());
        let committed = &mut self.committed;
        let is_due = self.now >= committed.next_write || self.shutdown.is_some();
        if is_due && offset > committed.offset.unwrap_or(0) && is_kept(disk) {
            committed.offset = Some(offset);
            committed.next_write = self.now.plus_ms(WRITE_INTERVAL_MS);
            // The next interval brings another attempt.
            let _ = write(disk, &committed.dir, offset);
            self.review_set_aside(disk, offset);
        }
    }

    /// Deletes what was set aside, if the log has it again below the committed `offset`.
    fn review_set_aside(&mut self, disk: &mut dyn Disk, offset: i64) {
        let served = Served { log: self.log.stored(), topic_id: Uuid::METADATA_TOPIC, high_watermark: offset };
        for mut files in std::mem::take(&mut self.committed.set_aside) {
            let mut review = Review::Unfinished;
            for _ in 0..REVIEW_STEPS {
                if review == Review::Unfinished {
                    review = files.review(disk, Some(served)).unwrap_or(Review::Kept);
                }
            }
            if matches!(review, Review::Unfinished | Review::Kept) {
                self.committed.set_aside.push(files);
            }
        }
    }

    /// Whether this replica has lost committed records, and has not fetched them again yet.
    pub(super) fn lacks_committed(&self) -> bool {
        self.committed.includes(self.log.end_offset())
    }

    /// Whether the records from `offset` on are known not to be committed, as far as this replica can tell.
    pub(super) fn is_uncommitted(&self, offset: i64) -> bool {
        let is_known = self.high_watermark.is_some() || self.committed.offset.is_some();
        // The file trails the high watermark, and no other voter makes up for a loss of the only one.
        is_known && !self.committed.includes(offset) && self.voters().len() > 1
    }

    /// Reports the committed records that the newly opened log lacks. Fails if no other voter can supply them.
    pub(super) fn check_committed(&self, ctx: &mut Ctx<'_>) -> Result<(), StartError> {
        let Some(committed) = self.committed.offset.filter(|_| self.lacks_committed()) else { return Ok(()) };
        let path = self.real_path(&self.committed.dir);
        let why = format!("it ends at offset {}, but was committed up to {committed}", self.log.end_offset());

        if self.may_campaign() && self.other_voters().next().is_none() {
            return Err(StartError::MetadataLost(format!(
                "the metadata log in {path} is incomplete: {why}. Restore it, or replace it with a copy of a broker's \
                 {}. To accept the loss, remove its file {FILE}, and move the brokers' copies away",
                crate::broker::METADATA_DIR
            )));
        }
        note(ctx, DirectoryChange::Incomplete { path, why });
        Ok(())
    }

    /// Stops this replica, because `symptom` shows that the quorum lacks committed records that it has.
    pub(super) fn keep_committed(&mut self, ctx: &mut Ctx<'_>, symptom: &str) {
        let path = self.real_path(&self.committed.dir);
        let why = format!(
            "the quorum lacks committed metadata that {path} has: {symptom}. Restore the controllers' metadata logs, \
             or replace them with copies of that directory. To accept the loss, move that directory away"
        );
        note(ctx, DirectoryChange::MetadataLost { why: why.clone() });
        self.fail(ctx, why);
    }

    /// Reports that records of the metadata log were set aside in the directory `stray`.
    pub(super) fn note_set_aside(&mut self, ctx: &mut Ctx<'_>, stray: &str, why: String) {
        if ctx.disk.repairs_logs() {
            let end = self.log.end_offset();
            let damaged = std::iter::once(end..end + 1).collect();
            let note = Note { damaged, last_epoch: self.election.epoch, ..Note::new(Some(Uuid::METADATA_TOPIC), &why) };
            self.committed.set_aside.push(SetAside::create(ctx.disk, stray, note));
        }
        note(ctx, DirectoryChange::RecordsSetAside { path: self.real_path(stray), why });
    }

    fn real_path(&self, dir: &str) -> String {
        format!("{}/{dir}", self.config.log_dir.trim_end_matches('/'))
    }
}

fn note(ctx: &mut Ctx<'_>, change: DirectoryChange) {
    ctx.out.note(|| event(0, Some(&TopicPartition::new(TOPIC, 0)), change));
}
