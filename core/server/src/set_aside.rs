//! A directory whose records were set aside: the note on its origin, and its comparison with the log that it came from.
//!
//! A segment is deleted once that log has all its batches again, and the directory with its last segment. A directory
//! without a note is from Kafka, from a user or from release 0.6.0. It is compared too, but never changed.

use std::ops::Range;

use lab_common::id::Uuid;
use lab_protocol::wire::batch::{Batch, BatchHeader, HEADER_LEN, batches};
use lab_runtime::view::UnservedRecords;
use lab_storage::{
    disk::{Disk, DiskResult},
    disposal::{self, Evidence, Target},
    log::{Log, is_derived_file, is_torn_write},
};
use serde::{Deserialize, Serialize};

/// The file that holds a directory's [`Note`].
pub const NOTE_FILE: &str = "set-aside.json";

/// The most that one step compares, unless a single batch is larger. Requests wait meanwhile.
const STEP_BYTES: usize = 256 << 10;
const STEP_BATCHES: usize = 256;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Note {
    /// `None` if the log had no readable topic ID.
    pub(crate) topic_id: Option<Uuid>,
    pub reason: String,
    /// Whether all the records were above the replica's high watermark.
    #[serde(default)]
    pub(crate) above_high_watermark: bool,
    /// The offsets that the unreadable bytes held, and the last leader epoch that they can have had.
    #[serde(default)]
    pub(crate) damaged: Vec<Range<i64>>,
    #[serde(default)]
    pub(crate) last_epoch: i32,
}

impl Note {
    pub(crate) fn new(topic_id: Option<Uuid>, reason: impl Into<String>) -> Self {
        Self { topic_id, reason: reason.into(), ..Self::default() }
    }
}

/// The log that may have the records again.
#[derive(Clone, Copy)]
pub(crate) struct Served<'a> {
    pub log: &'a Log,
    pub topic_id: Uuid,
    pub high_watermark: i64,
}

#[derive(Clone, Debug)]
pub(crate) struct SetAside {
    pub path: String,
    pub note: Option<Note>,
    /// Whether the note still has to be written, because the disk was full.
    is_note_due: bool,
    /// The records that the last complete comparison has not found, by leader epoch.
    pub unserved: Vec<UnservedRecords>,
    /// The state at the start of that comparison.
    compared_at: Option<State>,
    pass: Option<Pass>,
}

/// All that the result of a comparison depends on.
#[derive(Clone, Copy, Debug, Default)]
struct State {
    files: usize,
    /// The log's topic ID, and its number of truncations and filled holes.
    log: Option<(Uuid, u32)>,
    high_watermark: i64,
}

/// A comparison in progress.
#[derive(Clone, Debug, Default)]
struct Pass {
    state: State,
    /// The files that are left, last first, and the byte position in the next one.
    files: Vec<String>,
    position: u64,
    /// Whether that file has a batch which the log lacks.
    is_needed: bool,
    has_found_any: bool,
    has_lost_bytes: bool,
    unserved: Vec<UnservedRecords>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Review {
    Unfinished,
    Kept,
    /// The log has all its records, so the directory was deleted.
    Deleted,
    /// A user has removed the directory, or the broker has taken it back.
    Gone,
}

impl SetAside {
    /// Adds `note` to the directory at `path`, which was just set aside.
    pub(crate) fn create(disk: &mut dyn Disk, path: &str, note: Note) -> Self {
        let mut created = Self { is_note_due: true, ..Self::with_note(path, Some(note)) };
        created.write_note(disk);
        created
    }

    pub(crate) fn open(disk: &dyn Disk, path: &str) -> Self {
        let bytes = disk.read(&format!("{path}/{NOTE_FILE}")).unwrap_or_default();
        Self::with_note(path, serde_json::from_slice(&bytes).ok())
    }

    fn with_note(path: &str, note: Option<Note>) -> Self {
        Self { path: path.into(), note, is_note_due: false, unserved: Vec::new(), compared_at: None, pass: None }
    }

    fn write_note(&mut self, disk: &mut dyn Disk) {
        if self.is_note_due {
            let json = serde_json::to_vec_pretty(&self.note).expect("plain data");
            let written = disposal::write_file(disk, &format!("{}/{NOTE_FILE}", self.path), &json, true);
            self.is_note_due = written.is_err();
        }
    }

    pub(crate) fn topic_id(&self) -> Option<Uuid> {
        self.note.as_ref()?.topic_id
    }

    /// See [`Note::damaged`].
    pub(crate) fn damaged(&self) -> &[Range<i64>] {
        self.note.as_ref().map_or(&[], |note| &note.damaged)
    }

    /// Whether this is the log of a replica that was no longer assigned, which is named after its topic ID.
    pub(crate) fn is_whole_log(&self) -> bool {
        self.topic_id().is_some_and(|id| self.path.contains(&format!(".{:032x}-", u128::from_be_bytes(id.0))))
    }

    /// Deletes the files that the node has set aside. The note goes last, so that a later start finishes the deletion.
    /// A user's own files stay, such as an export.
    pub(crate) fn delete(&self, disk: &mut dyn Disk, evidence: Evidence) -> DiskResult<()> {
        assert!(self.note.is_some(), "{} has no note", self.path);
        let names = disk.list(&self.path)?.into_iter().filter(|name| name != NOTE_FILE);
        let (own, foreign): (Vec<_>, Vec<_>) = names.partition(|name| holds_records(name) || is_derived_file(name));
        for name in own {
            disposal::destroy(disk, Target::Path(&format!("{}/{name}", self.path)), evidence)?;
        }

        let rest = if foreign.is_empty() { self.path.clone() } else { format!("{}/{NOTE_FILE}", self.path) };
        disposal::destroy(disk, Target::Path(&rest), evidence)
    }

    /// Compares the next batches with the `served` log, if that has changed in a way that matters.
    pub(crate) fn review(&mut self, disk: &mut dyn Disk, served: Option<Served<'_>>) -> DiskResult<Review> {
        let mut names = disk.list(&self.path)?;
        if names.is_empty() {
            return Ok(Review::Gone);
        }
        self.write_note(disk);
        names.retain(|name| holds_records(name));

        let state = State {
            files: names.len(),
            log: served.map(|it| (it.topic_id, it.log.truncations())),
            high_watermark: served.map_or(0, |it| it.high_watermark),
        };
        let mut pass = match self.pass.take() {
            Some(pass) => pass,
            None if !self.may_differ(state) => return Ok(Review::Kept),
            None => Pass { state, files: names.iter().rev().cloned().collect(), ..Pass::default() },
        };

        if let Some(name) = pass.files.last() {
            // Opening a file that a user has removed would create it.
            if names.contains(name) {
                self.compare_next(disk, &mut pass, served)?;
                self.pass = Some(pass);
            }
            return Ok(Review::Unfinished);
        }

        if let Some(note) = self.note.as_ref().filter(|_| pass.has_lost_bytes) {
            // The leader counts its holes itself.
            let is_hole = |lost: &Range<i64>| {
                served.is_some_and(|it| it.log.holes().any(|hole| hole.start < lost.end && lost.start < hole.end))
            };
            for lost in note.damaged.iter().filter(|lost| !self.is_restored(lost, served) && !is_hole(lost)) {
                pass.add(note.last_epoch, lost.clone(), lost.end.abs_diff(lost.start));
            }
        }
        let is_obsolete = self.note.is_some() && names.is_empty() && self.is_from(served, &pass);
        self.unserved = pass.unserved;
        self.compared_at = Some(pass.state);

        if is_obsolete {
            return self.delete(disk, Evidence::Duplicate).map(|()| Review::Deleted);
        }
        Ok(Review::Kept)
    }

    /// Whether a comparison in the state `now` can have another result than the last. It reads every file, so new records
    /// cause one only when they reach the first or the last of the missing offsets.
    fn may_differ(&self, now: State) -> bool {
        let Some(then) = self.compared_at else { return true };
        let committed = then.high_watermark..now.high_watermark;
        let is_reached =
            |it: Range<i64>| committed.contains(&it.start) || committed.contains(&it.end.saturating_sub(1));
        let mut missing =
            self.unserved.iter().map(|it| it.start_offset..it.end_offset).chain(self.damaged().iter().cloned());
        (then.files, then.log) != (now.files, now.log) || missing.any(is_reached)
    }

    /// Whether these files can be from the `served` log. The log of another topic may be taken back, and even an empty one
    /// knows its offsets and its remote records.
    fn is_from(&self, served: Option<Served<'_>>, pass: &Pass) -> bool {
        pass.has_found_any || self.topic_id().is_none_or(|id| served.is_some_and(|it| it.topic_id == id))
    }

    /// Compares one part of the next file of `pass`, and deletes the file at its end if it is not needed.
    fn compare_next(&self, disk: &mut dyn Disk, pass: &mut Pass, served: Option<Served<'_>>) -> DiskResult<()> {
        let path = format!("{}/{}", self.path, pass.files.last().expect("its caller checked"));
        let (bytes, size) = read_part(disk, &path, pass.position)?;
        let is_segment = path.ends_with(".log");
        let found: Vec<Batch> =
            batches(&bytes).map_while(Result::ok).filter(|_| is_segment).take(STEP_BATCHES).collect();
        for Batch { header, .. } in &found {
            pass.position += header.total_len() as u64;
            if served.is_some_and(|served| self.is_served(disk, header, served)) {
                pass.has_found_any = true;
                continue;
            }

            let records = if header.is_control() { 0 } else { header.record_count.unsigned_abs().into() };
            pass.add(header.partition_leader_epoch, header.base_offset..header.next_offset(), records);
            pass.is_needed = true;
        }
        if !found.is_empty() {
            return Ok(());
        }

        let is_last = pass.position + bytes.len() as u64 == size;
        if !(is_segment && is_last && is_torn_write(&bytes) && !has_intact_batch(&bytes)) {
            let damaged = self.damaged();
            // The rest of a whole segment may hold further batches.
            pass.is_needed |=
                is_segment || damaged.is_empty() || !damaged.iter().all(|it| self.is_restored(it, served));
            pass.has_lost_bytes = true;
        }
        if !pass.is_needed && self.note.is_some() && self.is_from(served, pass) {
            disposal::destroy(disk, Target::Path(&path), Evidence::Duplicate)?;
        }

        pass.files.pop();
        pass.position = 0;
        pass.is_needed = false;
        Ok(())
    }

    /// Whether the batch with this `header` is committed in the `served` log.
    fn is_served(&self, disk: &dyn Disk, header: &BatchHeader, served: Served<'_>) -> bool {
        let log = served.log;
        let is_at = |offset: i64| {
            let is_same = |batch: &Batch| {
                let found = &batch.header;
                (found.base_offset, found.crc, found.batch_length) == (offset, header.crc, header.batch_length)
                    && found.next_offset() <= served.high_watermark
                    && batch.check_crc().is_ok()
            };
            offset < served.high_watermark && log.read_batches(disk, offset, 1).is_ok_and(|it| it.iter().any(is_same))
        };
        // The damage may have been to the batch's own offset.
        let mut damaged = self.damaged().iter();
        if is_at(header.base_offset) || damaged.any(|offsets| is_at(offsets.start)) {
            return true;
        }

        // The batch has since been compacted or moved to remote storage. Its leader epoch still identifies it (KIP-101).
        let may_have_left = log.config().compacted || header.base_offset < log.local_log_start_offset();
        let offsets = header.base_offset..header.next_offset();
        may_have_left && self.epoch_of(&offsets, served) == Some(header.partition_leader_epoch)
    }

    /// Whether the `served` log has the records again that were at the damaged `offsets`, and not later ones.
    fn is_restored(&self, offsets: &Range<i64>, served: Option<Served<'_>>) -> bool {
        let epoch = served.and_then(|served| self.epoch_of(offsets, served));
        epoch.zip(self.note.as_ref()).is_some_and(|(epoch, note)| epoch <= note.last_epoch)
    }

    /// Returns the leader epoch of the last of the `offsets`, if they are all committed in the log that these files are from.
    fn epoch_of(&self, offsets: &Range<i64>, served: Served<'_>) -> Option<i32> {
        let is_whole = served.log.holes().all(|hole| hole.end <= offsets.start || offsets.end <= hole.start);
        let is_committed = self.topic_id() == Some(served.topic_id) && offsets.end <= served.high_watermark;
        served.log.epochs().epoch_at(offsets.end.saturating_sub(1)).filter(|_| is_whole && is_committed)
    }
}

impl Pass {
    fn add(&mut self, leader_epoch: i32, offsets: Range<i64>, records: u64) {
        match self.unserved.last_mut().filter(|it| it.leader_epoch == leader_epoch && it.end_offset <= offsets.start) {
            Some(last) => {
                last.end_offset = offsets.end;
                last.records = last.records.saturating_add(records);
            }
            None => self.unserved.push(UnservedRecords {
                leader_epoch,
                start_offset: offsets.start,
                end_offset: offsets.end,
                records,
            }),
        }
    }
}

/// Whether `name` is that of a segment, or of damaged bytes from one. Both begin with an offset of 20 digits.
fn holds_records(name: &str) -> bool {
    name.bytes().take_while(u8::is_ascii_digit).count() == 20 && (name.ends_with(".log") || name.ends_with(".damaged"))
}

/// Whether a batch with a right checksum starts anywhere in `bytes`, as one does behind a damaged length.
fn has_intact_batch(bytes: &bytes::Bytes) -> bool {
    (0..bytes.len()).any(|at| Batch::parse(&bytes.slice(at..)).is_ok_and(|batch| batch.check_crc().is_ok()))
}

/// Returns the bytes for one step from `position` on, and the size of the file at `path`.
fn read_part(disk: &mut dyn Disk, path: &str, position: u64) -> DiskResult<(bytes::Bytes, u64)> {
    let file = disk.open(path)?;
    let read = || {
        let size = disk.len(file)?;
        let first = BatchHeader::parse(&disk.read_at(file, position, HEADER_LEN)?).map_or(0, |it| it.total_len());
        let len = (first.max(STEP_BYTES) as u64).min(size.saturating_sub(position));
        Ok((disk.read_at(file, position, len as usize)?, size))
    };

    let result = read();
    disk.close(file);
    result
}
