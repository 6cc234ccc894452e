//! Starts, verifies and cancels the moves between log directories that a reassignment's `log_dirs` request (KIP-113;
//! Kafka: `ReassignPartitionsCommand.executeMoves`, `findLogDirMoveStates`).

use std::fmt::Write;

use lab_common::{id::TopicPartition, printable::printable, sorted::SortedMap};
use lab_protocol::wire::{alter_replica_log_dirs::AlterReplicaLogDirsResponse, error::ErrorCode};
use lab_runtime::command::admin::move_replicas;

use super::{ANY_DIR, Move};
use crate::tool::{
    admin::{Destination, Transport},
    cluster::{Cluster, Stop, ToolError, failed},
    json::Entry,
    log_dirs,
    streams::Out,
};

/// A log directory for each (broker, partition).
pub(super) type Targets = SortedMap<(i32, TopicPartition), String>;

pub(super) fn targets(moves: &[Move]) -> Targets {
    let mut targets = Targets::new();
    for one in moves {
        for (broker, dir) in one.replicas.iter().zip(one.log_dirs.iter().flatten()).filter(|(_, dir)| *dir != ANY_DIR) {
            targets.insert((*broker, one.partition()), dir.clone());
        }
    }
    targets
}

/// The log directory of each replica on one broker.
#[derive(Default)]
pub(super) struct Placement {
    /// The directories by partition, and by whether the replica is a future one.
    dirs: SortedMap<(TopicPartition, bool), String>,
    only_dir: Option<String>,
}

impl Placement {
    pub(super) fn describe(broker: i32, cluster: &mut Cluster<'_, '_>) -> Result<Self, Stop> {
        let all = log_dirs::dirs(broker, cluster)?;
        let mut dirs = SortedMap::new();
        for dir in &all {
            for topic in &dir.topics {
                for log in &topic.partitions {
                    dirs.insert(
                        (TopicPartition::new(&topic.name, log.partition_index), log.is_future_key),
                        dir.log_dir.clone(),
                    );
                }
            }
        }
        Ok(Self { dirs, only_dir: all.first().filter(|_| all.len() == 1).map(|dir| dir.log_dir.clone()) })
    }

    /// Returns the directory that holds `partition`, or else the broker's directory if it has only one.
    pub(super) fn dir_of(&self, partition: &TopicPartition) -> Option<&str> {
        self.dirs.get(&(partition.clone(), false)).or(self.only_dir.as_ref()).map(String::as_str)
    }
}

/// Starts each move. A broker that does not host its replica yet is asked again.
pub(super) fn start(targets: Targets, cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    fn error(response: &AlterReplicaLogDirsResponse) -> i16 {
        response.results.iter().flat_map(|topic| &topic.partitions).next().map_or(0, |result| result.error_code)
    }
    let retried = |response: &AlterReplicaLogDirsResponse| match ErrorCode::from_code(error(response)) {
        ErrorCode::ReplicaNotAvailable => ErrorCode::NotLeaderOrFollower.code(),
        _ => 0,
    };
    let started = cluster.each(targets, move |((broker, partition), dir), _, cluster, out| {
        let request = move_replicas([(partition.clone(), dir.clone())]);
        let response = cluster.request("alterReplicaLogDirs", Destination::Broker(*broker), &request, retried)?;
        if error(&response) != 0 {
            let why = ToolError::new(error(&response), None).text;
            return failed(format!("Failed to alter dir for {partition}-{broker}: {why}"));
        }
        let line =
            format!("Successfully started moving log directory to {dir} for replica {partition} with broker {broker} ");
        Ok(writeln!(out, "{}", printable(&line))?)
    });
    started.map(drop)
}

/// Prints the state of each move, and returns whether all are over.
pub(super) fn verify(moves: &[Move], cluster: &mut Cluster<'_, '_>, out: &mut Out) -> Result<bool, Stop> {
    let targets = targets(moves);
    let [current, future] = locate(&targets, cluster)?;
    for (replica @ (broker, partition), target) in &targets {
        let which = format!("Partition {partition} on broker {broker}");
        let line = match (current.get(replica), future.get(replica)) {
            (None, _) => format!(
                "Partition {partition} is not found in any live log dir on broker {broker}. There is likely an offline \
                 log directory on the broker."
            ),
            (Some(dir), None) if dir == target => {
                format!("Reassignment of replica {partition}-{broker} completed successfully.")
            }
            (Some(dir), None) => format!("{which} is not being moved from log dir {dir} to {target}."),
            (_, Some(dir)) if dir == target => {
                format!("Reassignment of replica {partition}-{broker} is still in progress.")
            }
            (_, Some(dir)) => format!("{which} is being moved to log dir {dir} instead of {target}."),
        };
        writeln!(out, "{}", printable(&line))?;
    }
    if targets.is_empty() {
        out.push_str("\n");
    }
    Ok(future.is_empty() && current.len() == targets.len())
}

/// Cancels the moves in progress, by moving each replica to where it is.
pub(super) fn cancel(moves: &[Move], cluster: &mut Cluster<'_, '_>) -> Result<(), Stop> {
    cluster.checkpoint();
    let [mut current, future] = locate(&targets(moves), cluster)?;
    current.retain(|replica, _| future.contains_key(replica));
    start(current, cluster)
}

/// Returns the directories of the current and of the future replicas among `targets`.
fn locate(targets: &Targets, cluster: &mut Cluster<'_, '_>) -> Result<[Targets; 2], Stop> {
    let (mut found, mut described) = ([Targets::new(), Targets::new()], (-1, Placement::default()));
    for replica @ (broker, partition) in targets.keys() {
        if described.0 != *broker {
            described = (*broker, Placement::describe(*broker, cluster)?);
        }
        for (found, is_future) in found.iter_mut().zip([false, true]) {
            let dir = described.1.dirs.get(&(partition.clone(), is_future));
            found.extend(dir.map(|dir| (replica.clone(), dir.clone())));
        }
    }
    Ok(found)
}
