//! The answer to "Why?" beside the status line: the fault behind the line, and the rule of Kafka that connects them.

use lab_runtime::{
    trace::{Event, EventKind, Names},
    view::ClusterView,
};

use super::health::{Health, Level};

pub const LOST_MAJORITY: &str = "\
    Every metadata change needs a majority of the controllers, so no leader can be elected and no ISR can change \
    until a majority is connected again.";
pub const UNAVAILABLE: &str = "\
    Only a partition's leader accepts writes, so clients wait until the leader returns or the controller can elect \
    another replica.";
pub const STALE_REPORT: &str = "\
    The page shows what each node last reported, and this node may have changed since.";
pub const WRONG_ADDRESS: &str = "\
    Clients connect to the address that a partition's leader advertises, whichever address they used to bootstrap.";
pub const FULL_DISK: &str = "\
    A node must append a record to its log before it can acknowledge or replicate it, and that write has failed.";
pub const UNDER_MIN_ISR: &str = "\
    The leader rejects a write with acks=all while the ISR has fewer replicas than min.insync.replicas, because \
    too few brokers would store the record.";
pub const WAITING_FOR_FOLLOWER: &str = "\
    With acks=all, the leader waits for every replica in the ISR, so writes resume only when this follower catches \
    up or is removed from the ISR.";
pub const NO_ACTIVE_CONTROLLER: &str = "\
    Only the active controller changes metadata, so leader elections wait while brokers serve clients with the \
    metadata that they have.";
pub const STALLED_GROUP: &str = "\
    A partition or a locked record stays with its member until the group reassigns it, and the coordinator detects \
    a failed member only by a timeout.";
pub const APPLICATION: &str = "\
    Work waits until the application, and every system that it calls, can process it.";
pub const NETWORK_FAULT: &str = "\
    Every request between these two crosses the faulty link, so it arrives late, or not at all if the link is cut.";
pub const FAILED_DIRECTORY: &str = "\
    A broker takes the replicas in a failed log directory offline, and keeps serving those in its other \
    directories.";
pub const REMOTE_STORAGE: &str = "\
    Old segments are read from remote storage, and a local segment cannot be deleted until it has been uploaded.";
pub const UNDER_REPLICATED: &str = "\
    A replica is outside the ISR until it has caught up with the leader, so the partition can survive fewer \
    further failures.";
pub const REASSIGNMENT: &str = "\
    A reassignment completes only when every new replica has copied the leader's log and joined the ISR.";
pub const NODE_DOWN: &str = "\
    The other nodes can serve every partition, but the cluster can survive fewer further failures.";
pub const UNKNOWN_BROKER: &str = "\
    A broker gets no partitions until the active controller accepts its registration.";
pub const DIRECTORY_MOVE: &str = "\
    The broker copies the log to the other directory, and switches to it once it has caught up.";
pub const REBALANCE: &str = "\
    In a rebalance, the group reassigns its partitions, and a partition is not read between its revocation and its \
    next assignment.";
pub const CLIENT_REJECTED: &str = "\
    A broker serves a client only after it has authenticated, and only the requests that it is authorized to make.";
pub const PRODUCER_FAILING: &str = "\
    The producer's records are not being acknowledged, so the application cannot assume that Kafka has stored \
    them.";
pub const PRODUCER_WAITING: &str = "\
    A producer holds each record in its buffer until the leader acknowledges it or the delivery times out.";
pub const HANGING_TRANSACTION: &str = "\
    A read_committed consumer cannot read past the first record of an open transaction, so it waits until that \
    transaction ends.";
pub const LAG: &str = "\
    Lag is the number of records between a group's committed offset and the end of the log. It grows whenever \
    records arrive faster than the group processes and commits them.";
pub const NOT_CONNECTED: &str = "\
    The page shows only what the nodes report, so it needs a connection to a running cluster.";
pub const HEALTHY: &str = "\
    No partition lacks a leader or an in-sync replica, and no node or client reports a problem.";
pub const LOST_RECORDS: &str = "\
    A replica became leader without records that the previous leader had acknowledged, and every other replica \
    follows the new leader's log.";
pub const PRIMARY_DOWN: &str = "\
    Mirroring is asynchronous, so the backup has only the records that were copied before the primary cluster \
    failed.";
pub const INCIDENT: &str = "\
    Finding the cause is your task in this incident. Inspect the cluster, or ask for a hint.";

/// Explains `health`. `events` are those up to `view`, oldest first.
pub fn explain(health: &Health, view: &ClusterView, events: &[Event]) -> String {
    match fault(health, view, events) {
        Some(event) => format!("{}. {}", event.text(view).trim_end_matches('.'), health.rule),
        None => health.rule.into(),
    }
}

/// Returns the event that stopped a process which the cause names, unless that process has run again since.
fn fault<'a>(health: &Health, view: &ClusterView, events: &'a [Event]) -> Option<&'a Event> {
    let stops = |event: &Event| {
        matches!(event.kind, EventKind::Killed | EventKind::PowerLost | EventKind::StopAsked | EventKind::Paused)
    };
    // The space after a name keeps "broker 1" from matching "broker 10".
    let cause = format!("{} ", health.cause.replace(',', " "));
    let is_named = |event: &Event| cause.contains(&format!("{} ", view.name(event.node)));
    let latest = events
        .iter()
        .filter(|event| stops(event) || matches!(event.kind, EventKind::Started | EventKind::Resumed))
        .rfind(|event| is_named(event))?;
    (health.level != Level::Healthy && stops(latest)).then_some(latest)
}
