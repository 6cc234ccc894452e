//! `kafka-delete-records`: advances the log start offset of partitions (`org.apache.kafka.tools.DeleteRecordsCommand`).

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::command::admin::delete_records;
use serde::Deserialize;

use super::{
    Run, Spec,
    admin::{Destination, Transport, first},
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
    refused: |refusal, _| refusal.text.clone(),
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
    let wanted: Vec<Deletion> = flags.json.partitions()?;
    out.push_str("Executing records delete operation\n");
    let metadata = cluster.metadata("deleteRecords", None)?;
    let mut results = String::new();
    for deletion in wanted {
        let partition = deletion.partition();
        let topic = metadata.topics.iter().find(|topic| topic.name.as_deref() == Some(&partition.topic));
        let mut all = topic.into_iter().flat_map(|topic| &topic.partitions);
        let (code, low_watermark) = match all.find(|p| p.partition_index == partition.partition).map(|p| p.leader_id) {
            None => (ErrorCode::UnknownTopicOrPartition.code(), -1),
            Some(..0) => (ErrorCode::LeaderNotAvailable.code(), -1),
            Some(leader) => {
                let request = delete_records(partition.clone(), deletion.offset);
                let answer = cluster.request("deleteRecords", Destination::Broker(leader), &request, |answer| {
                    first(&answer.topics, |topic| first(&topic.partitions, |p| p.error_code))
                })?;
                first(&answer.topics, |topic| first(&topic.partitions, |p| (p.error_code, p.low_watermark)))
            }
        };
        write!(results, "partition: {}\t", printable(&partition.to_string()))?;
        match code {
            0 => writeln!(results, "low_watermark: {low_watermark}")?,
            code => writeln!(results, "error: {}", exception(&ToolError::new(code, None)))?,
        }
        out.failed |= code != 0;
    }
    write!(out, "Records delete operation completed:\n{results}")?;
    Ok(())
}
