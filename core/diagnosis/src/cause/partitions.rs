//! The causes of fencing, leader elections, ISR changes and truncation.

use lab_common::{
    id::{NodeId, TopicPartition},
    time::Time,
};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::AdminCommand,
    trace::{ElectionTrigger, Event, EventKind},
};

use super::{before, faults, latest, latest_quorum_election, request};

/// The default of `broker.heartbeat.interval.ms`.
const HEARTBEAT_MS: u64 = 2000;
/// The time that two nodes may need to reconnect after a fault has ended.
const RECONNECT_MS: u64 = 5000;

pub(super) fn cause<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let of_broker = |broker: &NodeId, kind: EventKind| latest(earlier, &|it| it.node == *broker && it.kind == kind);
    match &event.kind {
        EventKind::BrokerFenced { broker, silent_ms, .. } => of_fencing(event, earlier, *broker, *silent_ms),
        EventKind::BrokerShuttingDown { broker } => of_broker(broker, EventKind::StopAsked)
            .filter(|request| of_broker(broker, EventKind::Started).is_none_or(|started| started.at <= request.at)),
        EventKind::BrokerRegistered { broker, .. } => of_broker(broker, EventKind::Started),
        EventKind::BrokerUnfenced { broker } => of_unfencing(event, earlier, *broker),
        EventKind::IsrShrinkAsked { out, .. } => of_lag(event, earlier, *out.first()?, event.node),
        // A reassignment completes once the new replicas are in sync (KIP-455).
        EventKind::AssignmentChanged { partition, .. } => {
            request(event, earlier, &partition.to_string(), &|it| matches!(it, AdminCommand::Reassign { .. }))
                .or_else(|| last_assignment(earlier, partition).filter(|it| !adding(it).is_empty()))
        }
        EventKind::PartitionChanged { .. } => of_change(event, earlier),
        // The cause is the election of a leader that lacked the records.
        EventKind::RecordsLost { partition, leader_epoch: epoch, .. } => latest(earlier, &|it| {
            is_election(it, partition)
                && matches!(it.kind, EventKind::PartitionChanged { leader_epoch, .. } if leader_epoch == *epoch)
        }),
        EventKind::Truncated { partition, .. } => latest(earlier, &|it| {
            is_election(it, partition)
                && matches!(it.kind, EventKind::PartitionChanged { leader, .. } if leader != event.node.0)
        }),
        // `Partition.appendRecordsToLeader` compares the size of the ISR with `min.insync.replicas`.
        EventKind::AppendRefused { partition, error, .. } if *error == ErrorCode::NotEnoughReplicas.code() => {
            latest(earlier, &|it| match &it.kind {
                EventKind::PartitionChanged { partition: changed, isr, previous_isr, .. } => {
                    changed == partition && isr.len() < previous_isr.len()
                }
                EventKind::ConfigChanged { topic, key, .. } => {
                    key == "min.insync.replicas" && topic.as_ref().is_none_or(|topic| *topic == partition.topic)
                }
                _ => false,
            })
        }
        _ => None,
    }
}

/// A broker session expires if no heartbeat reaches the active controller (KIP-631, `BrokerHeartbeatManager`).
fn of_fencing<'a>(event: &Event, earlier: &'a [Event], broker: NodeId, silent_ms: u64) -> Option<&'a Event> {
    let beyond = |ms: u64| faults::obstacle(earlier, broker, event.node, before(event, ms));

    // A fault that ended before the next heartbeat was due matters only if it ended the process.
    let lasting = beyond(silent_ms.saturating_sub(HEARTBEAT_MS));
    let fatal = beyond(silent_ms).filter(|it| it.node == broker && faults::ends_process(&it.kind));
    fatal.or(lasting).or_else(|| beyond(silent_ms + RECONNECT_MS))
}

/// A broker is unfenced once it reaches the active controller, which may be a new one (KIP-631).
fn of_unfencing<'a>(event: &Event, earlier: &'a [Event], broker: NodeId) -> Option<&'a Event> {
    let since = latest(earlier, &|it| it.kind == event.kind).map_or(Time(0), |it| it.at);
    let fenced = latest(earlier, &|it| matches!(it.kind, EventKind::BrokerFenced { broker: id, .. } if id == broker));
    let is_registration =
        |it: &Event| matches!(it.kind, EventKind::BrokerRegistered { broker: id, .. } if id == broker);
    let fenced_at = fenced.map_or(since, |it| it.at.max(since));

    faults::remedy(earlier, broker, &[event.node], fenced_at)
        .or_else(|| faults::remedy(earlier, broker, &[], since))
        .or_else(|| latest_quorum_election(earlier).filter(|it| it.at > fenced_at))
        .or_else(|| faults::remedy(earlier, broker, &[event.node], since))
        // A delayed heartbeat of the previous incarnation may have unfenced the broker once already.
        .or_else(|| latest(earlier, &|it| it.at >= since && is_registration(it)))
}

/// A follower leaves the ISR after `replica.lag.time.max.ms` without catching up (`Partition.maybeShrinkIsr`).
fn of_lag<'a>(event: &Event, earlier: &'a [Event], follower: NodeId, leader: NodeId) -> Option<&'a Event> {
    let lasting = faults::obstacle(earlier, follower, leader, event.at);
    let faults = lasting.into_iter().chain(faults::disk_fault(follower, earlier));
    faults.min_by_key(|it| it.at).or_else(|| faults::obstacle(earlier, follower, leader, before(event, RECONNECT_MS)))
}

fn of_change<'a>(event: &Event, earlier: &'a [Event]) -> Option<&'a Event> {
    let EventKind::PartitionChanged { partition, leader, elected, isr, previous_leader, previous_isr, .. } =
        &event.kind
    else {
        return None;
    };
    let left = previous_isr.iter().find(|id| !isr.contains(id));

    // The controller changes a broker and its partitions in one batch (`ReplicationControlManager`).
    let decided = latest(earlier, &|it| match it.kind {
        EventKind::BrokerRegistered { .. }
        | EventKind::BrokerFenced { .. }
        | EventKind::BrokerUnfenced { .. }
        | EventKind::BrokerShuttingDown { .. } => Some(it.id) == event.cause,
        EventKind::AssignmentChanged { .. } => it.kind.partition() == Some(partition) && event.at.ms_since(it.at) == 0,
        _ => false,
    });
    match decided.map(|it| &it.kind) {
        // A new incarnation can register once the old session has expired, just before the controller would fence it.
        Some(EventKind::BrokerRegistered { broker, .. }) => return faults::last_exit(*broker, earlier).or(decided),
        Some(_) => return decided,
        None => {}
    }

    match elected.map(|it| it.occasion) {
        Some(ElectionTrigger::Asked) => {
            request(event, earlier, &partition.to_string(), &|it| matches!(it, AdminCommand::Elect { .. }))
                .or_else(|| request(event, earlier, "--election-type", &|_| false))
        }
        Some(ElectionTrigger::UncleanAllowed) => request(event, earlier, "unclean.leader.election.enable", &|_| true),
        Some(ElectionTrigger::Balanced | ElectionTrigger::Unregistered) => None,
        _ if leader != previous_leader => faults::disk_fault(NodeId(*previous_leader), earlier),
        _ => match left {
            Some(left) => of_shrink(event, earlier, *left, NodeId(*leader)),
            None => {
                of_expansion(earlier, partition, *isr.iter().find(|id| !previous_isr.contains(id))?, NodeId(*leader))
            }
        },
    }
}

/// The leader asks for a shrink with AlterPartition (KIP-497). On a real cluster, its event may arrive later.
fn of_shrink<'a>(event: &Event, earlier: &'a [Event], follower: NodeId, leader: NodeId) -> Option<&'a Event> {
    let previous = latest(earlier, &|it| {
        matches!(it.kind, EventKind::IsrShrinkAsked { .. } | EventKind::PartitionChanged { .. })
            && it.kind.partition() == event.kind.partition()
    });
    let request = previous.filter(|it| it.node == leader && matches!(it.kind, EventKind::IsrShrinkAsked { .. }));

    // The controller itself removes a replica whose disk is full or has failed (KIP-858).
    request.or_else(|| faults::disk_fault(follower, earlier)).or_else(|| of_lag(event, earlier, follower, leader))
}

/// A follower joins the ISR once it is a replica, is unfenced (KIP-841) and has caught up. The last of these decides.
fn of_expansion<'a>(
    earlier: &'a [Event],
    partition: &TopicPartition,
    follower: NodeId,
    leader: NodeId,
) -> Option<&'a Event> {
    let left = latest(earlier, &|it| {
        matches!(&it.kind, EventKind::PartitionChanged { partition: changed, previous_isr, .. }
            if changed == partition && previous_isr.contains(&follower))
    });
    let since = left.map_or(Time(0), |it| it.at);

    let conditions = [
        faults::remedy(earlier, follower, &[leader], since),
        faults::of_disk(follower, earlier).filter(|it| faults::is_disk_repair(&it.kind)),
        latest(earlier, &|it| matches!(it.kind, EventKind::BrokerUnfenced { broker } if broker == follower)),
        last_assignment(earlier, partition).filter(|it| adding(it).contains(&follower)),
    ];
    let last = conditions.into_iter().flatten().filter(|it| it.at >= since).max_by_key(|it| it.at);
    last.or_else(|| latest(earlier, &|it| it.at > since && is_election(it, partition))).or(left)
}

fn last_assignment<'a>(earlier: &'a [Event], partition: &TopicPartition) -> Option<&'a Event> {
    latest(earlier, &|it| {
        matches!(it.kind, EventKind::AssignmentChanged { .. }) && it.kind.partition() == Some(partition)
    })
}

fn adding(event: &Event) -> &[NodeId] {
    match &event.kind {
        EventKind::AssignmentChanged { adding, .. } => adding,
        _ => &[],
    }
}

fn is_election(event: &Event, of: &TopicPartition) -> bool {
    matches!(&event.kind, EventKind::PartitionChanged { partition, leader: leader @ 0.., previous_leader, .. }
        if partition == of && leader != previous_leader)
}
