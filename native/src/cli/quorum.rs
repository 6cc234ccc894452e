//! `quorum describe`: shows the metadata quorum's leader and each replica's progress.

use clap::Subcommand;
use lab_client::tool::admin::describe_quorum;
use lab_protocol::wire::describe_quorum::ReplicaState;
use serde_json::json;

use super::{Bootstrap, print};
use crate::{
    base::failure::{Failure, Outcome},
    client::admin::{Connections, no_result},
};

#[derive(Debug, Subcommand)]
pub(super) enum QuorumCommand {
    /// Show the quorum's leader, epoch, high watermark, voters and observers
    Describe {
        #[command(flatten)]
        bootstrap: Bootstrap,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

pub(super) fn run(command: QuorumCommand) -> Outcome {
    let QuorumCommand::Describe { bootstrap, json: as_json } = command;
    let mut cluster = Connections::new(&bootstrap.target()?);
    if !cluster.any()?.has_quorum() {
        return Err(Failure::new("cannot describe the quorum: the broker does not support DescribeQuorum")
            .next("Only KRaft clusters have a metadata quorum; this one probably uses ZooKeeper."));
    }
    let quorum = describe_quorum(&mut cluster)?.ok_or_else(|| no_result(None))?.partition;
    let newest = quorum.current_voters.iter().chain(&quorum.observers).map(|replica| replica.log_end_offset).max();
    let newest = newest.unwrap_or_default();
    let kinds = [("voter", &quorum.current_voters), ("observer", &quorum.observers)];
    let all = kinds.iter().flat_map(|(kind, replicas)| replicas.iter().map(move |replica| (*kind, replica)));
    let all: Vec<(&str, &ReplicaState)> = all.collect();
    if as_json {
        let replicas: Vec<_> = all
            .iter()
            .map(|(kind, r)| {
                json!({ "id": r.replica_id, "kind": kind, "directory_id": r.replica_directory_id,
                    "log_end_offset": r.log_end_offset, "lag": newest - r.log_end_offset,
                    "last_fetch_timestamp": r.last_fetch_timestamp, "last_caught_up_timestamp": r.last_caught_up_timestamp })
            })
            .collect();
        print::json(&json!({
            "leader": quorum.leader_id, "epoch": quorum.leader_epoch, "high_watermark": quorum.high_watermark,
            "replicas": replicas,
        }));
        return Ok(());
    }
    println!("leader {}, epoch {}, high watermark {}", quorum.leader_id, quorum.leader_epoch, quorum.high_watermark);
    let rows = all.iter().map(|(kind, r)| {
        vec![
            r.replica_id.to_string(),
            (*kind).to_owned(),
            r.log_end_offset.to_string(),
            (newest - r.log_end_offset).to_string(),
            r.replica_directory_id.to_string(),
        ]
    });
    print::table(&["NODE", "KIND", "LOG END", "BEHIND BY", "DIRECTORY ID"], &rows.collect::<Vec<_>>());
    Ok(())
}
