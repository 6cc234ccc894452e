//! `log export DIR`: prints the intact records of a directory of segments, in the format of `consume --json`.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, BufWriter, ErrorKind, Write},
    path::{Path, PathBuf},
};

use bytes::Bytes;
use lab_browse::records::{ExportFormat, State};
use lab_client::client::FetchedRecord;
use lab_common::id::TopicPartition;
use lab_protocol::wire::batch::{Batch, ControlType};

use super::print;
use crate::{
    base::failure::{Failure, Outcome, While},
    client::records::{Decoder, Record, lines},
};

/// The outcome that each transaction marker gives, by its producer ID and its offset.
type Markers = BTreeMap<(i64, i64), State>;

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
        let (batches, mut skipped) = intact_batches(file)?;
        for batch in batches.iter().filter(|batch| !batch.header.is_control()) {
            let lines = lines_of(batch, &partition, &markers);
            skipped += if lines.is_none() { batch.bytes.len() } else { 0 };
            match out.write_all(&lines.unwrap_or_default()) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
                written => written.doing(|| "cannot write the records".into())?,
            }
        }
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
        for batch in intact_batches(file)?.0.iter().filter(|batch| batch.header.is_control()) {
            let key = batch.records().next().and_then(|record| record.ok()?.key);
            let state = match key.as_deref().and_then(ControlType::from_key) {
                Some(ControlType::Commit) => State::Committed,
                Some(ControlType::Abort) => State::Aborted,
                _ => continue,
            };
            markers.insert((batch.header.producer_id, batch.header.base_offset), state);
        }
    }
    Ok(markers)
}

/// Returns the batches of `file` whose checksums are right, and the number of its other bytes.
fn intact_batches(file: &Path) -> Outcome<(Vec<Batch>, usize)> {
    let bytes = Bytes::from(fs::read(file).doing(|| format!("cannot read {}", file.display()))?);
    // A preallocated segment ends with zeros.
    let end = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let mut batches = Vec::new();
    let mut skipped = 0;
    let mut position = 0;
    while position < end {
        if let Some(batch) = Batch::parse(&bytes.slice(position..)).ok().filter(|it| it.check_crc().is_ok()) {
            position += batch.bytes.len();
            batches.push(batch);
        } else {
            position += 1;
            skipped += 1;
        }
    }
    Ok((batches, skipped))
}

/// Returns the JSON lines of `batch`, or `None` if its records cannot be read.
fn lines_of(batch: &Batch, partition: &TopicPartition, markers: &Markers) -> Option<Vec<u8>> {
    let header = &batch.header;
    let mut later = markers.range((header.producer_id, header.base_offset)..=(header.producer_id, i64::MAX));
    let state = if header.is_transactional() { later.next().map_or(State::Open, |it| *it.1) } else { State::Plain };

    let decoder = Decoder::default();
    let mut text = Vec::new();
    for record in batch.records() {
        let record = record.ok()?;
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
        text.extend(lines::line(ExportFormat::Json, &partition.topic, &record));
    }
    Some(text)
}
