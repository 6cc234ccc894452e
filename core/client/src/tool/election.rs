//! `kafka-leader-election`: triggers preferred or unclean leader elections
//! (`org.apache.kafka.tools.LeaderElectionCommand`).

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable};
use lab_protocol::wire::{elect_leaders::ElectLeadersRequest, error::ErrorCode};
use lab_runtime::command::admin::elect;
use serde::Deserialize;

use super::{
    Run, Spec,
    admin::{Destination, Transport, first},
    cluster::{Cluster, Stop, ToolError, check, failed},
    errors::exception,
    flags::Flags,
    json::Entry,
    streams::Out,
};

pub(super) const LEADER_ELECTION: Spec = Spec {
    name: "kafka-leader-election",
    about: "Elect preferred or unclean leaders",
    usage: "--election-type TYPE (--topic TOPIC --partition N | --all-topic-partitions | --path-to-json-file FILE)",
    flags: "election-type= topic= partition= all-topic-partitions path-to-json-file= admin.config=",
    run: Run::Asks(run),
    format_error: |error, _| error.text.clone(),
};

#[derive(Deserialize)]
struct Election {
    topic: String,
    partition: i32,
}

impl Entry for Election {
    const DUPLICATE: &'static str = "Replica election data contains duplicate partitions";

    fn partition(&self) -> TopicPartition {
        TopicPartition::new(&self.topic, self.partition)
    }
}

fn run(flags: &Flags, cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<(), Stop> {
    let (name, election_type) = match flags.value("election-type").map(str::to_uppercase).as_deref() {
        Some("PREFERRED") => ("PREFERRED", 0),
        Some("UNCLEAN") => ("UNCLEAN", 1),
        Some(_) => {
            let text = flags.value("election-type").unwrap_or_default();
            return failed(format!("Cannot parse argument '{text}' of option election-type"));
        }
        None => return failed("Missing required option(s): election-type"),
    };
    let scopes = ["topic", "all-topic-partitions", "path-to-json-file"];
    if scopes.iter().filter(|scope| flags.has(scope)).count() != 1 {
        let scopes = scopes.join(", ");
        return failed(format!("One and only one of the following options is required: {scopes}"));
    }
    if flags.has("partition") && !flags.has("topic") {
        return failed("Option partition is only allowed if topic is used");
    }
    let request = match (flags.value("topic"), flags.value("path-to-json-file")) {
        (Some(topic), _) => match flags.number("partition")? {
            Some(partition) => elect([TopicPartition::new(topic, partition)]),
            None => return failed("Missing required option(s): partition"),
        },
        (_, Some(_)) => elect(flags.json.partitions::<Election>()?.iter().map(Entry::partition)),
        _ => ElectLeadersRequest { topic_partitions: None, ..elect([]) },
    };
    let request = ElectLeadersRequest { election_type, ..request };
    let response =
        cluster.request("electLeaders", Destination::Controller, &request, |response| match response.error_code {
            // With ZooKeeper, a broker that is not the controller reports that for each partition.
            0 => {
                let code = first(&response.replica_election_results, |t| first(&t.partition_result, |p| p.error_code));
                if code == ErrorCode::NotController.code() { code } else { 0 }
            }
            code => code,
        })?;
    check(response.error_code, None)?;
    let (mut elected, mut valid, mut rejected) = (Vec::new(), Vec::new(), 0);
    for topic in response.replica_election_results {
        for result in topic.partition_result {
            let partition = format!("{}-{}", printable(&topic.topic), result.partition_id);
            match ErrorCode::from_code(result.error_code) {
                ErrorCode::None => elected.push(partition),
                ErrorCode::ElectionNotNeeded => valid.push(partition),
                _ => {
                    let why = exception(&ToolError::new(result.error_code, result.error_message.as_deref()));
                    out.error(&format!("Error completing leader election ({name}) for partition: {partition}: {why}"));
                    rejected += 1;
                }
            }
        }
    }
    if !elected.is_empty() {
        writeln!(out, "Successfully completed leader election ({name}) for partitions {}", elected.join(", "))?;
    }
    if !valid.is_empty() {
        writeln!(out, "Valid replica already elected for partitions {}", valid.join(", "))?;
    }
    if rejected > 0 { failed(format!("{rejected} replica(s) could not be elected")) } else { Ok(()) }
}
