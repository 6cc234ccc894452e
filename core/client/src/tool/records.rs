//! `kafka-delete-records`: advances the log start offset of partitions (`org.apache.kafka.tools.DeleteRecordsCommand`).

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable};
use serde::Deserialize;

use super::{
    Run, Spec,
    admin::{AdminError, delete_records_of},
    cluster::{Cluster, Stop, ToolError},
    errors::exception,
    flags::Flags,
    json::Entry,
    streams::Out,
};

pub(super) const DELETE_RECORDS: Spec = Spec {
    name: "kafka-delete-records",
    about: "Delete the records of partitions up to an offset",
    usage: "--offset-json-file FILE",
    flags: "offset-json-file=",
    run: Run::Asks(run),
    format_error: |error, _| error.text.clone(),
};

#[derive(Deserialize)]
struct Deletion {
    topic: String,
    partition: i32,
    offset: i64,
}

impl Entry for Deletion {
    const DUPLICATE: &'static str = "Offset json file contains duplicate topic partitions";

    fn partition(&self) -> TopicPartition {
        TopicPartition::new(&self.topic, self.partition)
    }
}

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    flags.require("offset-json-file")?;
    let requested: Vec<Deletion> = flags.json.partitions()?;
    out.push_str("Executing records delete operation\n");
    let deletions = Vec::from_iter(requested.iter().map(|deletion| (deletion.partition(), deletion.offset)));
    let mut results = String::new();
    for ((partition, _), result) in deletions.iter().zip(delete_records_of(cluster, &deletions)?) {
        write!(results, "partition: {}\t", printable(&partition.to_string()))?;
        match result {
            Ok(low_watermark) => writeln!(results, "low_watermark: {low_watermark}")?,
            Err(AdminError::Rejected { code, .. }) => {
                writeln!(results, "error: {}", exception(&ToolError::new(code, None)))?;
                out.failed = true;
            }
            Err(AdminError::Transport(stop)) => return Err(stop),
        }
    }
    write!(out, "Records delete operation completed:\n{results}")?;
    Ok(())
}
