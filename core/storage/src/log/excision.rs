//! Takes the damaged batches out of a closed log, and keeps all the others at their offsets.
//!
//! A file can only be shortened, so the intact batches behind the damage move into new segments, piece by piece from the
//! end. That needs space for one piece. An interruption leaves that piece twice, which the next start takes out too.

use std::ops::Range;

use lab_protocol::wire::batch::{BatchHeader, HEADER_LEN};

use super::{
    aborted::AbortedTxns,
    epoch_cache::EpochCache,
    files, holes, marker,
    salvage::Removal,
    scan::{LARGE_WINDOW, Scan, ScanError},
    segment::Segment,
    unflushed::Unflushed,
};
use crate::{
    disk::{Disk, DiskResult},
    disposal::{self, Evidence, Target},
};

/// About the most pieces into which the intact part of a segment is divided, and their least size.
const PIECES: u64 = 32;
const MIN_PIECE_BYTES: u64 = 256 << 10;

/// Consecutive intact batches that will form one segment.
struct Piece {
    bytes: Range<u64>,
    first: BatchHeader,
    /// Whether the file is wrong even if it begins with this piece: in its name, or in the batch `first`.
    is_rewritten: bool,
    /// Whether `first` is a damaged transaction marker.
    is_restored: bool,
}

/// A batch whose checksum is right, or a transaction marker that [`marker::restore`] makes so.
#[derive(Clone, Copy)]
pub(super) struct Intact {
    position: u64,
    header: BatchHeader,
    is_restored: bool,
}

pub(super) struct Excision {
    dir: String,
    unflushed: Unflushed,
    /// The base offset of each segment that must change, with the pieces to keep.
    segments: Vec<(i64, Vec<Piece>)>,
    /// The offset after the last batch that is kept so far, and its leader epoch.
    next_offset: i64,
    epoch: i32,
    /// The offsets of the batches that are taken out.
    pub damaged: Vec<Range<i64>>,
    /// The offsets of the markers that are restored.
    pub restored: Vec<i64>,
    pub cut_bytes: u64,
    pub removal: Removal,
}

/// What follows a batch or a segment.
#[derive(Clone, Copy)]
struct Successor {
    /// `None` at the end of the log.
    offset: Option<i64>,
    epoch: i32,
}

impl Excision {
    /// Reads all segments in `dir`. `known_end` is an offset that the log has reached.
    pub(super) fn plan(
        disk: &mut dyn Disk,
        dir: &str,
        epochs: &EpochCache,
        known_end: Option<i64>,
    ) -> DiskResult<Self> {
        let listing = files::find(disk, dir)?;
        let mut plan = Self {
            dir: dir.into(),
            unflushed: listing.unflushed,
            segments: Vec::new(),
            next_offset: 0,
            epoch: -1,
            damaged: Vec::new(),
            restored: Vec::new(),
            cut_bytes: 0,
            removal: Removal::new(disk, dir, None),
        };

        let bases: Vec<i64> = listing.bases.iter().map(|(base, _)| *base).collect();
        for (at, &base) in bases.iter().enumerate() {
            let mut successor =
                Successor { offset: bases.get(at + 1).copied(), epoch: epochs.last_epoch().unwrap_or(i32::MAX) };
            if let Some(next) = successor.offset {
                let first = with_log_file(disk, dir, next, |disk, segment| IntactBatches::new(segment, 0).next(disk))?;
                successor.epoch = first.map_or(successor.epoch, |it| it.header.partition_leader_epoch);
            }
            with_log_file(disk, dir, base, |disk, segment| plan.add(disk, segment, successor, epochs, known_end))?;
        }
        Ok(plan)
    }

    fn add(
        &mut self,
        disk: &dyn Disk,
        segment: &Segment,
        next_segment: Successor,
        epochs: &EpochCache,
        known_end: Option<i64>,
    ) -> DiskResult<()> {
        let is_overlapped = self.next_offset > segment.base_offset;
        self.next_offset = self.next_offset.max(segment.base_offset);
        let piece_bytes = (segment.size / PIECES).max(MIN_PIECE_BYTES);
        let mut pieces: Vec<Piece> = Vec::new();
        let mut kept_to = 0;
        let mut is_moving = is_overlapped;

        let mut batches = IntactBatches::new(segment, 0);
        let mut upcoming = batches.next(disk)?;
        while let Some(Intact { position, mut header, mut is_restored }) = upcoming {
            upcoming = batches.next(disk)?;
            let successor = upcoming.map_or(next_segment, |it| Successor {
                offset: Some(it.header.base_offset),
                epoch: it.header.partition_leader_epoch,
            });
            let is_after_damage = position > kept_to;
            if !is_overlapped && !is_after_damage && self.is_misplaced_marker(&header, successor, known_end) {
                header.base_offset = self.next_offset;
                is_restored = true;
            }
            let corrected = self.corrected_epoch(&header, successor, epochs).filter(|_| !is_overlapped);
            let is_changed = is_restored || corrected.is_some();
            is_moving |= is_after_damage || is_changed;

            // A piece must not take the place of a later segment, nor join two histories.
            let is_taken = is_moving && next_segment.offset.is_some_and(|next| header.next_offset() > next);
            let is_older = is_overlapped && header.partition_leader_epoch < self.epoch;
            let is_too_far = header.last_offset() - segment.base_offset > i64::from(i32::MAX);
            if is_taken || is_older || is_too_far || self.has_wrong_offset(&header, successor, known_end) {
                continue;
            }

            if is_after_damage {
                self.note_damage(position - kept_to, header.base_offset);
            }
            if is_restored {
                self.restored.push(header.base_offset);
            }
            header.partition_leader_epoch = corrected.unwrap_or(header.partition_leader_epoch);
            kept_to = position + header.total_len() as u64;
            self.next_offset = header.next_offset();
            self.epoch = header.partition_leader_epoch;

            let continues =
                |piece: &Piece| !is_after_damage && !is_changed && position - piece.bytes.start < piece_bytes;
            match pieces.last_mut().filter(|piece| !is_moving || continues(piece)) {
                Some(piece) => piece.bytes.end = kept_to,
                None => pieces.push(Piece {
                    bytes: position..kept_to,
                    first: header,
                    is_rewritten: is_changed || is_overlapped,
                    is_restored,
                }),
            }
        }

        if kept_to < segment.size {
            let lost_end =
                if is_overlapped { self.next_offset } else { known_end.unwrap_or(0).max(self.next_offset + 1) };
            self.note_damage(segment.size - kept_to, next_segment.offset.unwrap_or(lost_end));
        }
        if is_moving || kept_to < segment.size {
            self.segments.push((segment.base_offset, pieces));
        }
        Ok(())
    }

    /// Notes that `bytes` are taken out, after which the log goes on at the offset `end`.
    fn note_damage(&mut self, bytes: u64, end: i64) {
        self.cut_bytes += bytes;
        if self.next_offset < end {
            self.damaged.push(self.next_offset..end);
        }
    }

    /// Whether the neighbours of a batch contradict its offset, which the checksum does not cover.
    fn has_wrong_offset(&self, header: &BatchHeader, successor: Successor, known_end: Option<i64>) -> bool {
        let end_without_gap = self.next_offset + (header.next_offset() - header.base_offset);
        let has_jumped = match successor.offset {
            Some(next) => (end_without_gap..header.next_offset()).contains(&next),
            None => header.base_offset > self.next_offset && known_end == Some(end_without_gap),
        };
        has_jumped || header.base_offset < self.next_offset
    }

    /// Whether a batch is a transaction marker with a wrong offset, and the next offset is free for it.
    fn is_misplaced_marker(&self, header: &BatchHeader, successor: Successor, known_end: Option<i64>) -> bool {
        header.is_control()
            && header.total_len() == marker::LEN
            && successor.offset.or(known_end) > Some(self.next_offset)
            && self.has_wrong_offset(header, successor, known_end)
    }

    /// Returns the right leader epoch of a batch, if its neighbours and the listed `epochs` all contradict its own. The
    /// checksum does not cover that field either, but the records are intact, and Kafka serves them.
    fn corrected_epoch(&self, header: &BatchHeader, successor: Successor, epochs: &EpochCache) -> Option<i32> {
        let possible = self.epoch..=successor.epoch;
        let listed = epochs.epoch_at(header.base_offset).filter(|epoch| possible.contains(epoch));
        listed.filter(|_| !possible.contains(&header.partition_leader_epoch))
    }

    pub(super) fn perform(&mut self, disk: &mut dyn Disk) -> DiskResult<()> {
        // Once the damaged bytes are gone, only this file tells their offsets from compacted ones.
        let holes = [holes::read(disk, &self.dir), self.damaged.clone()].concat();
        holes::write(disk, &self.dir, &holes)?;

        let dir = self.dir.clone();
        for (base, pieces) in std::mem::take(&mut self.segments) {
            self.unflushed.remove(disk, &dir, |marked| marked == base)?;
            with_log_file(disk, &dir, base, |disk, segment| self.divide(disk, segment, &pieces))?;
            // Recovery rebuilds the indexes of a segment that has none.
            for index in [files::OFFSET_INDEX, files::TIME_INDEX] {
                disposal::remove_file(disk, &files::path(&dir, base, index))?;
            }
        }
        Ok(())
    }

    fn divide(&mut self, disk: &mut dyn Disk, segment: &mut Segment, pieces: &[Piece]) -> DiskResult<()> {
        let mut aborted = AbortedTxns::open(disk, files::path(&self.dir, segment.base_offset, files::ABORTED))?;
        for piece in pieces.iter().rev() {
            self.removal.tail(disk, segment, piece.bytes.end)?;
            if piece.bytes.start == 0 && !piece.is_rewritten {
                return Ok(());
            }

            let base = piece.first.base_offset;
            let len = (piece.bytes.end - piece.bytes.start) as usize;
            let mut bytes = disk.read_at(segment.file, piece.bytes.start, len)?.to_vec();
            if piece.is_restored
                && let Some(restored) = marker::restore(&bytes)
            {
                self.removal.keep_damaged(disk, segment, piece.bytes.start, &bytes[..marker::LEN])?;
                bytes[..marker::LEN].copy_from_slice(&restored.bytes);
            }
            bytes[..HEADER_LEN].copy_from_slice(&piece.first.encode());
            let path = files::path(&self.dir, base, files::LOG);
            disposal::destroy(disk, Target::Content { path: &path, new: &bytes }, Evidence::Duplicate)?;
            if base == segment.base_offset {
                return Ok(());
            }

            // The batches that a replay needs for these entries may be the damaged ones.
            let mut moved = AbortedTxns::open(disk, files::path(&self.dir, base, files::ABORTED))?;
            moved.replace_from(disk, base, aborted.ending_from(base))?;
            aborted.replace_from(disk, base, &[])?;
            Removal::new(disk, &self.dir, Some(Evidence::Duplicate)).tail(disk, segment, piece.bytes.start)?;
        }
        self.removal.tail(disk, segment, 0)
    }
}

/// Calls `work` with the segment at `base_offset`, of which only the log file is open.
fn with_log_file<T>(
    disk: &mut dyn Disk,
    dir: &str,
    base_offset: i64,
    work: impl FnOnce(&mut dyn Disk, &mut Segment) -> DiskResult<T>,
) -> DiskResult<T> {
    let mut segment = Segment::without_files(base_offset);
    segment.file = disk.open(&files::path(dir, base_offset, files::LOG))?;

    let result = disk.len(segment.file).and_then(|size| {
        segment.size = size;
        work(disk, &mut segment)
    });
    disk.close(segment.file);
    result
}

/// Reads the [`Intact`] batches of a segment, also those behind a damaged one.
pub(super) struct IntactBatches<'a> {
    segment: &'a Segment,
    scan: Scan,
}

impl<'a> IntactBatches<'a> {
    pub(super) fn new(segment: &'a Segment, position: u64) -> Self {
        Self { segment, scan: Scan::new(segment.file, position, segment.size, LARGE_WINDOW) }
    }

    pub(super) fn next(&mut self, disk: &dyn Disk) -> DiskResult<Option<Intact>> {
        loop {
            let position = self.scan.position();
            match self.scan.batch(disk) {
                Ok(None) => return Ok(None),
                Ok(Some((_, batch))) if batch.check_crc().is_ok() => {
                    return Ok(Some(Intact { position, header: batch.header, is_restored: false }));
                }
                Ok(Some(_)) | Err(ScanError::Batch(_)) => {
                    if let Some(restored) = marker::restore(&disk.read_at(self.segment.file, position, marker::LEN)?) {
                        *self = Self::new(self.segment, position + marker::LEN as u64);
                        return Ok(Some(Intact { position, header: restored.header, is_restored: true }));
                    }
                    *self = Self::new(self.segment, self.segment.next_header(disk, position + 1)?);
                }
                Err(ScanError::Disk(error)) => return Err(error),
            }
        }
    }
}
