//! `log export DIR`: prints the intact records of a directory of segments, in the format of `consume --json`.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, BufWriter, ErrorKind, Write},
    path::{Path, PathBuf},
};

use lab_browse::records::{ExportFormat, State};
use lab_client::client::FetchedRecord;
use lab_common::id::TopicPartition;
use lab_protocol::wire::batch::{Batch, BatchHeader, ControlType};

use super::{print, segment_reader::SegmentReader};
use crate::{
    base::failure::{Failure, Outcome, While},
    client::records::{Decoder, Record, lines},
};

/// The transaction markers of each producer ID, ordered by offset.
type Markers = BTreeMap<i64, Vec<Marker>>;

/// Twice the offset of a marker, plus one if it commits. It is packed because a segment can hold millions.
#[derive(Clone, Copy)]
struct Marker(u64);

impl Marker {
    fn new(offset: i64, is_commit: bool) -> Self {
        Self(offset.cast_unsigned() << 1 | u64::from(is_commit))
    }

    fn offset(self) -> i64 {
        (self.0 >> 1).cast_signed()
    }

    fn outcome(self) -> State {
        if self.0 & 1 == 1 { State::Committed } else { State::Aborted }
    }
}

pub(super) fn run(dir: &Path) -> Outcome {
    let reading = || format!("cannot read the directory {}", dir.display());
    let entries = fs::read_dir(dir).doing(reading)?.map(|entry| entry.map(|entry| entry.path()));
    let mut files = entries.collect::<io::Result<Vec<PathBuf>>>().doing(reading)?;
    files.retain(|file| file.extension().is_some_and(|it| it == "log" || it == "damaged"));
    files.sort();
    let name = dir.canonicalize().doing(reading)?.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let Some(partition) = partition_of(&name).filter(|_| !files.is_empty()) else {
        return Err(Failure::usage(format!("{} is not a partition's directory with segments", dir.display()))
            .next("Its name must be TOPIC-N or TOPIC-N.ID-stray."));
    };

    let markers = find_markers(&files)?;
    let mut out = BufWriter::new(io::stdout().lock());
    let mut is_damaged = false;
    for file in &files {
        let reading = || format!("cannot read {}", file.display());
        let mut reader = SegmentReader::open(file).doing(reading)?;
        let mut skipped = 0;
        while let Some(batch) = reader.next_intact().doing(reading)? {
            let is_readable = match write_records(&mut out, &batch, &partition, &markers) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
                written => written.doing(|| "cannot write the records".into())?,
            };
            skipped += if is_readable { 0 } else { batch.bytes.len() as u64 };
        }

        skipped += reader.damaged_bytes;
        if skipped > 0 {
            is_damaged = true;
            print::note(&format!("skipped {skipped} damaged bytes of {}", file.display()));
        }
    }

    out.flush().doing(|| "cannot write the records".into())?;
    if is_damaged { Err(Failure::new("some batches are damaged; all other records were printed")) } else { Ok(()) }
}

/// Returns the partition of a directory named `TOPIC-N`, `TOPIC-N.ID-stray` or `TOPIC-N.ID-future`.
fn partition_of(name: &str) -> Option<TopicPartition> {
    let parse = |name: &str| {
        let (topic, partition) = name.rsplit_once('-')?;
        Some(TopicPartition::new(topic, partition.parse().ok()?))
    };
    parse(name).or_else(|| parse(name.rsplit_once('.')?.0))
}

fn find_markers(files: &[PathBuf]) -> Outcome<Markers> {
    let mut markers = Markers::new();
    for file in files {
        let reading = || format!("cannot read {}", file.display());
        let mut reader = SegmentReader::open(file).doing(reading)?;
        while let Some(batch) = reader.next_intact().doing(reading)? {
            if !batch.header.is_control() {
                continue;
            }
            let key = batch.records().next().and_then(|record| record.ok()?.key);
            let is_commit = match key.as_deref().and_then(ControlType::from_key) {
                Some(ControlType::Commit) => true,
                Some(ControlType::Abort) => false,
                _ => continue,
            };
            markers.entry(batch.header.producer_id).or_default().push(Marker::new(batch.header.base_offset, is_commit));
        }
    }

    // Files that were set aside can overlap.
    for markers in markers.values_mut().filter(|markers| !markers.is_sorted_by_key(|it| it.offset())) {
        markers.sort_by_key(|it| it.offset());
    }
    Ok(markers)
}

/// Returns the outcome that the next marker of its producer gives a batch. Of two at one offset, the later file's counts.
fn outcome(header: &BatchHeader, markers: &Markers) -> Option<State> {
    let markers = markers.get(&header.producer_id)?;
    let later = &markers[markers.partition_point(|it| it.offset() < header.base_offset)..];
    later.chunk_by(|a, b| a.offset() == b.offset()).next()?.last().map(|it| it.outcome())
}

/// Writes the JSON lines of `batch`. Returns `false`, and writes none, if any of its records cannot be read.
fn write_records(
    out: &mut impl Write,
    batch: &Batch,
    partition: &TopicPartition,
    markers: &Markers,
) -> io::Result<bool> {
    let header = &batch.header;
    if header.is_control() {
        return Ok(true);
    }
    let records = batch.records();
    if records.clone().any(|record| record.is_err()) {
        return Ok(false);
    }

    let state = if header.is_transactional() { outcome(header, markers).unwrap_or(State::Open) } else { State::Plain };
    let decoder = Decoder::default();
    for record in records.flatten() {
        let fetched = FetchedRecord {
            partition: partition.clone(),
            offset: record.offset,
            leader_epoch: header.partition_leader_epoch,
            timestamp: record.timestamp,
            key: record.key,
            value: record.value,
            headers: record.headers.into_iter().map(|header| (header.key, header.value)).collect(),
            is_transactional: header.is_transactional(),
        };
        let record = Record::consumed(&fetched, state, &decoder).as_stored();
        out.write_all(&lines::line(ExportFormat::Json, &partition.topic, &record))?;
    }
    Ok(true)
}
