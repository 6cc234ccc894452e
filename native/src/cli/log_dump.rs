//! `log dump FILE`: prints the batches and records of a segment written by kafka-lab or Apache Kafka.

use std::path::PathBuf;

use bytes::Bytes;
use clap::Subcommand;
use lab_protocol::wire::batch::Batch;
use lab_server::metadata::record::MetadataRecord;
use serde_json::{Value, json};

use super::{print, segment_reader::SegmentReader};
use crate::base::failure::{Failure, Outcome, While};

#[derive(Debug, Subcommand)]
pub(super) enum LogCommand {
    /// Print the batches and records of a segment
    Dump {
        /// A segment's .log file
        file: PathBuf,
        /// Print only the batch headers
        #[arg(long)]
        batches: bool,
        /// Decode the records as cluster metadata [default: if the path contains __cluster_metadata]
        #[arg(long)]
        metadata: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Print the records of a partition's directory as JSON lines, which `produce --input json` reads
    Export {
        /// A directory of segments, such as one that a broker has set aside
        dir: PathBuf,
    },
}

pub(super) fn run(command: LogCommand) -> Outcome {
    match command {
        LogCommand::Dump { file, batches, metadata, json } => dump(file, batches, metadata, json),
        LogCommand::Export { dir } => super::log_export::run(&dir),
    }
}

fn dump(file: PathBuf, headers_only: bool, metadata: bool, as_json: bool) -> Outcome {
    let reading = || format!("cannot read {}", file.display());
    let mut reader = SegmentReader::open(&file).doing(reading)?;
    let metadata = metadata || file.to_string_lossy().contains("__cluster_metadata");
    while let Some(batch) = reader.peek().doing(reading)? {
        let position = reader.position;
        let batch = batch.map_err(|error| damaged(&file, position, &error.to_string()))?;
        let crc = batch.check_crc();
        let header = &batch.header;
        let codec = header.codec().map_or("unknown", |codec| codec.name());
        if as_json {
            let line = print::to_json(&json!({
                "position": position, "base_offset": header.base_offset, "last_offset": header.last_offset(),
                "count": header.record_count, "leader_epoch": header.partition_leader_epoch, "codec": codec,
                "transactional": header.is_transactional(), "control": header.is_control(),
                "producer_id": header.producer_id, "producer_epoch": header.producer_epoch,
                "base_sequence": header.base_sequence, "max_timestamp": header.max_timestamp,
                "size": header.total_len(), "crc_ok": crc.is_ok(),
                "records": null,
            }));
            if headers_only {
                println!("{line}");
            } else {
                print_with_records(&line, records(&batch, metadata));
            }
        } else {
            println!(
                "offsets {}-{} at byte {position}, {} record(s), {} bytes, epoch {}, codec {codec}, producer {} epoch {} sequence {}{}{}{}",
                header.base_offset,
                header.last_offset(),
                header.record_count,
                header.total_len(),
                header.partition_leader_epoch,
                header.producer_id,
                header.producer_epoch,
                header.base_sequence,
                if header.is_transactional() { ", transactional" } else { "" },
                if header.is_control() { ", control" } else { "" },
                if crc.is_ok() { "" } else { ", CRC IS WRONG" },
            );
            if !headers_only {
                for record in records(&batch, metadata) {
                    println!("  {}", print::to_json(&record));
                }
            }
        }
        crc.map_err(|error| damaged(&file, position, &error.to_string()))?;
        reader.advance(header.total_len());
    }
    Ok(())
}

/// Prints the JSON `line` of a batch with its records, one at a time, because a batch can hold millions.
fn print_with_records(line: &str, records: impl Iterator<Item = Value>) {
    let (before, after) = line.split_once("\"records\":null").expect("the line has that field");
    print!("{before}\"records\":[");
    for (index, record) in records.enumerate() {
        print!("{}{}", if index == 0 { "" } else { "," }, print::to_json(&record));
    }
    println!("]{after}");
}

fn damaged(file: &std::path::Path, position: u64, what: &str) -> Failure {
    Failure::new(format!("{} is damaged at byte {position}: {what}", file.display()))
        .next("`kafka-lab log export` reads the intact records of its directory.")
}

fn records(batch: &Batch, metadata: bool) -> impl Iterator<Item = Value> {
    let text = |bytes: &Option<Bytes>| bytes.as_ref().map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    batch.records().map(move |record| match record {
        Ok(record) => {
            let value = match &record.value {
                Some(value) if metadata && !batch.header.is_control() => match MetadataRecord::decode(value) {
                    Ok(decoded) => json!(format!("{decoded:?}")),
                    Err(error) => json!(format!("not a metadata record: {error}")),
                },
                _ => json!(text(&record.value)),
            };
            json!({ "offset": record.offset, "timestamp": record.timestamp, "key": text(&record.key), "value": value })
        }
        Err(error) => json!({ "error": error.to_string() }),
    })
}
