//! One-sentence descriptions of events.
//!
//! The caption under the cluster diagram, the "Why?" explanations, screen reader announcements and trace files all use
//! the same text, so they stay consistent.

pub(super) use lab_common::text::count;
use lab_common::{
    id::{NodeId, NodeKind, TopicPartition},
    text::{capitalize, plural},
};
use lab_protocol::wire::error::ErrorCode;

use crate::trace::{Event, EventKind, Names, QuorumRole};

impl Event {
    /// Describes the event in one sentence that starts with the actor and has no full stop: "Broker 2 opened epoch 4 of
    /// orders-0 at offset 42".
    pub fn text(&self, names: &dyn Names) -> String {
        capitalize(&self.kind.text(self.node, names))
    }
}

impl EventKind {
    /// Describes the event in one sentence. `node` is the node on which it happened, and `names` turns node ids into
    /// display names.
    #[expect(clippy::too_many_lines, reason = "one flat match")]
    pub fn text(&self, node: NodeId, names: &dyn Names) -> String {
        let who = names.name(node);
        match self {
            Self::Killed => format!("{who} was killed without a graceful shutdown"),
            Self::PowerLost => format!("{who} lost power, and with it all data not yet flushed to disk"),
            Self::StopAsked => format!("{who} began a graceful shutdown"),
            Self::Stopped => format!("{who} stopped"),
            Self::Started => format!("{who} started"),
            Self::Paused => format!("{who} was paused: the process is frozen and does not respond"),
            Self::Resumed => format!("{who} resumed"),
            Self::LinkCut { a, b, one_way: true } => {
                format!("messages from {} no longer reach {}", names.name(*a), names.name(*b))
            }
            Self::LinkCut { a, b, one_way: false } => {
                format!("the link between {} and {} was cut", names.name(*a), names.name(*b))
            }
            Self::LinkSlowed { a, b, ms } => {
                format!("the link between {} and {} has {ms} ms of extra latency", names.name(*a), names.name(*b))
            }
            Self::RemoteStorageFault { fault } => fault.text(),
            Self::LinkHealed { a, b } => {
                format!("the link between {} and {} was restored", names.name(*a), names.name(*b))
            }
            Self::LinksHealed => "all network links were restored".into(),
            Self::LinkReset { a, b } => {
                format!("the connections between {} and {} were reset", names.name(*a), names.name(*b))
            }
            Self::DiskFull { full: true } => format!("the disk of {who} is full"),
            Self::DiskFull { full: false } => format!("the disk of {who} has free space again"),
            Self::DiskFailed => format!("the disk of {who} failed"),
            Self::DiskReplaced => format!("the disk of {who} was replaced with an empty one"),
            Self::Typed { line } => format!("an operator ran {line}"),
            Self::AdminAsked { line } => format!("an operator sent {who} an admin request: {line}"),
            Self::ConfigChanged { resource, key, value, without_effect, .. } => match value {
                Some(value) => {
                    let but = without_effect.as_ref().map_or_else(String::new, |why| format!(", but {why}"));
                    format!("the setting {key} of {resource} is now {value}{but}")
                }
                None => format!("the setting {key} of {resource} was reset to its default"),
            },
            Self::Sent(frame) => {
                let verb = if frame.response { "responds to" } else { "sends a request to" };
                let label = frame.short_label();
                format!("{who} {verb} {}: {label}", names.name(frame.to))
            }

            // A broker only observes the quorum.
            Self::RaftRole { role, epoch, leader } if names.kind(node) == Some(NodeKind::Broker) => {
                raft_role(&who, *role, *epoch, *leader)
            }
            Self::RaftRole { role, epoch, leader } => raft_role(&controller(node), *role, *epoch, *leader),
            Self::VoteGranted { to, epoch, pre_vote } => {
                let vote = if *pre_vote { "grants a pre-vote" } else { "grants its vote" };
                format!("{} {vote} to controller {to} in quorum epoch {epoch}", controller(node))
            }
            Self::VoteRefused { to, epoch, pre_vote, reason } => {
                let vote = if *pre_vote { "rejects the pre-vote" } else { "rejects the vote" };
                format!("{} {vote} request of controller {to} in quorum epoch {epoch}: {reason}", controller(node))
            }
            Self::QuorumLeaderElected { epoch, votes } => {
                let who = controller(node);
                format!("{who} is the active controller in quorum epoch {epoch}, with votes from {}", list(votes))
            }
            Self::MetadataAppended { base_offset, last_offset, records, .. } => {
                // Voters append to the metadata log; brokers replicate it.
                let (did, to) =
                    if names.kind(node) == Some(NodeKind::Broker) { ("replicated", "of") } else { ("appended", "to") };
                format!(
                    "{who} {did} {} {to} the metadata log: {}",
                    span(*base_offset, *last_offset),
                    abbreviate(records)
                )
            }
            Self::MetadataHighWatermark { offset } => {
                format!("a majority of the voters has replicated the metadata log below offset {offset}")
            }
            Self::MetadataTruncated { to, from } => {
                format!("{who} truncated its metadata log from offset {from} to {to}")
            }
            Self::MetadataReplayed { offset } => format!("{who} has replayed the metadata log up to offset {offset}"),
            Self::RegistrationTimedOut { timeout_ms } => format!(
                "{who} stops, because it could not register within initial.broker.registration.timeout.ms={timeout_ms}"
            ),
            Self::TurnedAway { by, error } => {
                let why = ErrorCode::from_code(*error).message();
                format!("{who} was rejected by controller {by} with {}: {why}", error_name(*error))
            }

            Self::BrokerRegistered { broker, broker_epoch } => {
                format!("{} registered broker {broker} with broker epoch {broker_epoch}", controller(node))
            }
            // An event inferred by polling a real cluster has no session details.
            Self::BrokerFenced { broker, session_ms: 0, .. } => format!("{} fenced broker {broker}", controller(node)),
            Self::BrokerFenced { broker, silent_ms: 0, .. } => {
                format!("{} fenced broker {broker} at the broker's request", controller(node))
            }
            Self::BrokerFenced { broker, silent_ms, session_ms } => format!(
                "{} fenced broker {broker} after {silent_ms} ms without a heartbeat; the session timeout is {session_ms} ms",
                controller(node)
            ),
            Self::BrokerUnfenced { broker } => {
                format!("{} unfenced broker {broker}: it has caught up with the metadata", controller(node))
            }
            Self::BrokerShuttingDown { broker } => {
                format!("{} moves leadership away from broker {broker} for its controlled shutdown", controller(node))
            }
            Self::BrokerUnregistered { broker } => format!("{} unregistered broker {broker}", controller(node)),
            Self::FeatureChanged { feature, level } => {
                format!("{} finalized {feature} at level {level}", controller(node))
            }
            Self::AssignmentChanged { partition, replicas, adding, removing, previous_replicas } => {
                let moving = |what: &str, ids: &[NodeId]| match ids {
                    [] => String::new(),
                    ids => format!(", {what} {}", list(ids)),
                };
                let before = match replicas == previous_replicas {
                    true => String::new(),
                    false => format!(" instead of {}", list(previous_replicas)),
                };
                let (now, adding, removing) = (list(replicas), moving("adding", adding), moving("removing", removing));
                format!("{} assigned {partition} to {now}{before}{adding}{removing}", controller(node))
            }
            Self::TopicCreated { topic, partitions } => {
                let count = plural(*partitions, "partition");
                format!("{} created topic {topic} with {partitions} {count}", controller(node))
            }
            Self::TopicDeleted { topic } => format!("{} deleted topic {topic}", controller(node)),
            Self::PartitionChanged {
                partition,
                leader,
                leader_epoch,
                partition_epoch,
                isr,
                previous_leader,
                previous_isr,
                why,
                ..
            } => {
                let what = if leader == previous_leader && isr == previous_isr {
                    format!("wrote partition epoch {partition_epoch} of {partition}")
                } else if leader == previous_leader {
                    format!("changed the ISR of {partition} from {} to {}", list(previous_isr), list(isr))
                } else if *leader < 0 {
                    format!("left {partition} without a leader")
                } else {
                    format!(
                        "made broker {leader} leader of {partition} in leader epoch {leader_epoch}, ISR {}",
                        list(isr)
                    )
                };
                format!("{} {what}{}", controller(node), because(why))
            }

            Self::BecameLeader { partition, leader_epoch, start_offset } => {
                format!("{who} leads {partition}: leader epoch {leader_epoch} begins at offset {start_offset}")
            }
            Self::BecameFollower { partition, leader, leader_epoch } if *leader < 0 => {
                format!("{who} learned that {partition} has no leader (leader epoch {leader_epoch})")
            }
            Self::BecameFollower { partition, leader, leader_epoch } => {
                format!("{who} follows broker {leader} for {partition} in leader epoch {leader_epoch}")
            }
            Self::Appended { partition, base_offset, last_offset, leader_epoch, as_leader } => {
                let role = if *as_leader { "appended" } else { "replicated" };
                format!(
                    "{who} {role} {} to {partition} in leader epoch {leader_epoch}",
                    span(*base_offset, *last_offset)
                )
            }
            Self::DuplicateRecognized { partition, base_sequence, base_offset, .. } => format!(
                "{who} discarded a duplicate of sequence {base_sequence} for {partition}: the batch is already at offset {base_offset}"
            ),
            Self::AppendRefused { partition, error, why } => {
                format!("{who} rejected an append to {partition} with {}{}", error_name(*error), because(why))
            }
            Self::ProduceParked { partition, required_offset } => {
                format!("{who} delays the response until the high watermark of {partition} reaches {required_offset}")
            }
            Self::ProduceAnswered { partition, base_offset, error: 0 } => {
                format!("{who} acknowledges offset {base_offset} of {partition}")
            }
            Self::ProduceAnswered { partition, error, .. } => {
                format!("{who} responds to a Produce request for {partition} with {}", error_name(*error))
            }
            Self::HighWatermark { partition, from, to, as_leader: true } => {
                format!("{who} advances the high watermark of {partition} from {from} to {to}")
            }
            Self::HighWatermark { partition, from, to, as_leader: false } => {
                format!("{who} learned that the high watermark of {partition} moved from {from} to {to}")
            }
            Self::FollowerCaughtUp { partition, follower, end_offset } => {
                format!("{who} saw broker {follower} catch up with {partition} at log end offset {end_offset}")
            }
            Self::IsrShrinkAsked { partition, out, lag_ms } => {
                format!("{who} requests to remove {} from the ISR of {partition}: lagging for {lag_ms} ms", list(out))
            }
            Self::IsrExpandAsked { partition, joining } => {
                format!("{who} requests to add broker {joining} to the ISR of {partition}")
            }
            Self::Truncated { partition, from, to, why } => {
                format!("{who} truncated {} of {partition}{}", span(*to, *from - 1), because(why))
            }
            Self::RetentionApplied { partition, from, to } => {
                format!("{who} applied retention to {partition}, and deleted {}", span(*from, *to - 1))
            }
            Self::OffsetReset { partition, from, to } => {
                let why = from.map(|from| format!(", because offset {from} is out of range")).unwrap_or_default();
                format!("{who} reset its position in {partition} to offset {to}{why}")
            }
            Self::LogRestarted { partition, end_offset, start_offset, why } => format!(
                "{who} emptied its log of {partition}, which ended at offset {end_offset}, and continues at {start_offset}{}",
                because(why)
            ),
            Self::Recovered { partition, end_offset, cut_bytes: 0 } => {
                format!("{who} checked {partition} after an unclean shutdown: intact up to offset {end_offset}")
            }
            Self::Recovered { partition, end_offset, cut_bytes } => {
                format!("{who} recovered {partition} up to offset {end_offset} and truncated {cut_bytes} invalid bytes")
            }
            Self::LogCleaned { partition, from, to, records, removed } => {
                format!(
                    "{who} compacted {partition} from offset {from} to {to}: removed {removed} of {records} records"
                )
            }
            Self::ProducerIdsAllocated { first, count } => {
                format!("{who} got producer IDs {first} to {} from the controller", first + i64::from(*count) - 1)
            }

            Self::CoordinatorLoaded { partition, groups, records } => {
                let (groups, records) = (count(i64::from(*groups), "group"), count(*records as i64, "record"));
                format!(
                    "{who} became the coordinator for __consumer_offsets-{partition}: loaded {groups} from {records}"
                )
            }
            Self::MemberIdGiven { group, member } => {
                format!("{who} assigned member ID {member} to a new member of group {group}")
            }
            Self::MemberJoined { group, member, instance_id, .. } => match instance_id {
                Some(instance_id) => format!("static member {instance_id} joined group {group} as {member}"),
                None => format!("member {member} joined group {group}"),
            },
            Self::StaticMemberReturned { group, instance_id, member, .. } => {
                format!("static member {instance_id} rejoined group {group} as {member}")
            }
            Self::MemberLeft { group, member, why } => format!("member {member} was removed from group {group}: {why}"),
            Self::RebalanceStarted { group, generation, members, why } => {
                let members = count(i64::from(*members), "member");
                format!("group {group} rebalances after generation {generation} with {members}: {why}")
            }
            Self::GenerationBegan { group, generation, members, .. } if members.is_empty() => {
                format!("group {group} is empty, in generation {generation}")
            }
            Self::GenerationBegan { group, generation, protocol, leader, members } => {
                let members = count(members.len() as i64, "member");
                format!(
                    "generation {generation} of group {group} began with {members}: {leader} assigns partitions using {protocol}"
                )
            }
            Self::AssignmentGiven { group, generation, leader } => {
                format!("{leader} submitted the partition assignment for generation {generation} of group {group}")
            }
            Self::GroupStable { group, generation } => {
                format!("group {group} is stable in generation {generation}: every member has an assignment")
            }
            Self::OffsetCommitted { group, partition, offset, .. } => {
                format!("group {group} committed offset {offset} of {partition}")
            }
            Self::OffsetCommitRefused { group, error, .. } => {
                format!("{who} rejected an offset commit from group {group}: {}", ErrorCode::from_code(*error).name())
            }

            Self::PartitionsAssigned { group, generation, partitions, is_member_epoch, .. } => {
                let partitions = if partitions.is_empty() { "no partitions".into() } else { joined(partitions) };
                let unit = if *is_member_epoch { "epoch" } else { "generation" };
                format!("{who} was assigned {partitions} in {unit} {generation} of group {group}")
            }
            Self::PartitionsRevoked { group, partitions, lost: true, .. } => {
                format!("{who} lost {}: it is no longer a member of group {group}", joined(partitions))
            }
            Self::PartitionsRevoked { group, partitions, .. } => {
                format!("{who} revoked {} for a rebalance of group {group}", joined(partitions))
            }
            Self::RecordBuffered { partition, key: Some(key), .. } => {
                format!("{who} buffered a record with key {key} for {partition}")
            }
            Self::RecordBuffered { partition, key: None, .. } => {
                format!("{who} buffered a record with no key for {partition}")
            }
            Self::BatchSent { partition, base_sequence, records, attempt } => format!(
                "{who} sends {records} {} to {partition}, sequence {base_sequence}{}",
                plural(*records, "record"),
                if *attempt > 1 { format!(", attempt {attempt}") } else { String::new() }
            ),
            Self::BatchAcked { partition, base_offset, records, .. } => {
                let last = base_offset + i64::from(*records).max(1) - 1;
                format!("{who} received the acknowledgment for {} of {partition}", span(*base_offset, last))
            }
            Self::BatchRetried { partition, error, why } => {
                format!("{who} will retry a batch for {partition} after {}{}", error_name(*error), because(why))
            }
            Self::BatchFailed { partition, error, why } => {
                format!("{who} failed to deliver a batch for {partition}: {}{}", error_name(*error), because(why))
            }
            Self::TransactionEnded { transactional_id, committed: true } => {
                format!("{who} committed a transaction with transactional ID {transactional_id}")
            }
            Self::TransactionEnded { transactional_id, .. } => {
                format!("{who} aborted a transaction with transactional ID {transactional_id}")
            }
            Self::ProducerFenced { transactional_id } => {
                format!("{who} is fenced: another producer now uses transactional ID {transactional_id}")
            }
            Self::ConnectRefused { to } => format!("{who} cannot connect to {}", names.name(*to)),
            Self::LeaderLearned { partition, leader, .. } if *leader < 0 => {
                format!("{who} learned that {partition} has no leader")
            }
            Self::LeaderLearned { partition, leader, leader_epoch } => {
                format!("{who} learned that broker {leader} leads {partition} in leader epoch {leader_epoch}")
            }
            Self::RecordsRead { partition, from, to } => format!("{who} read {} of {partition}", span(*from, *to)),
            Self::Pipeline(event) => event.text(&who),
            Self::Group(event) => event.text(&who),
            Self::Directory(event) => event.text(&who),
            Self::Security(event) => event.text(&who),
            Self::Tiered(event) => event.text(&who),
            Self::Transaction(event) => event.text(&who),
            Self::ProducerFailed(failure) => failure.text(&who),
            Self::RecordProcessed { partition, offset } => {
                format!("{who} has processed offset {offset} of {partition}")
            }

            Self::RecordsLost { partition, from, to, leader, leader_epoch } => format!(
                "An unclean election lost {} of {partition}, which were committed: broker {leader} leads epoch \
                 {leader_epoch} without them",
                span(*from, *to - 1)
            ),
            Self::PromiseBroken { promise: invariant, detail } => {
                format!("an invariant was violated ({invariant}): {detail}")
            }

            Self::OutOfSpace { full: true } => format!("{who} cannot write: the disk is full"),
            Self::OutOfSpace { full: false } => format!("{who} can write again: the disk has free space"),
            Self::FetchFailed { partition, leader, offset, why } => {
                format!("{who} cannot replicate {partition} at offset {offset} from broker {leader}: {why}")
            }
            Self::ConnectionRejected { remote, why } => format!("{who} closed the connection from {remote}: {why}"),
        }
    }
}

/// Returns the display name "controller N" for the node with id N. Used for events of the controller role, even if the
/// node is also a broker.
fn controller(node: NodeId) -> String {
    format!("controller {node}")
}

fn raft_role(who: &str, role: QuorumRole, epoch: i32, leader: Option<NodeId>) -> String {
    match (role, leader) {
        (QuorumRole::Leader, _) => format!("{who} leads the quorum in epoch {epoch}"),
        (QuorumRole::Prospective, _) => {
            format!("{who} requests pre-votes for an election after quorum epoch {epoch}")
        }
        (QuorumRole::Candidate, _) => format!("{who} became a candidate in quorum epoch {epoch}"),
        (QuorumRole::Resigned, _) => format!("{who} resigned as quorum leader in epoch {epoch}"),
        (_, Some(leader)) => format!("{who} follows controller {leader} in quorum epoch {epoch}"),
        (_, None) => format!("{who} has no known leader in quorum epoch {epoch}"),
    }
}

fn error_name(code: i16) -> String {
    ErrorCode::from_code(code).name().to_string()
}

fn because(why: &str) -> String {
    if why.is_empty() { String::new() } else { format!(": {why}") }
}

fn span(first: i64, last: i64) -> String {
    if last <= first { format!("record {first}") } else { format!("records {first} to {last}") }
}

pub(super) fn joined(partitions: &[TopicPartition]) -> String {
    partitions.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn list(nodes: &[NodeId]) -> String {
    let ids: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    format!("{{{}}}", ids.join(", "))
}

fn abbreviate(records: &[String]) -> String {
    match records {
        [] => "nothing".into(),
        [one] => one.clone(),
        [one, two] => format!("{one}, {two}"),
        [one, two, rest @ ..] => format!("{one}, {two} and {} more", rest.len()),
    }
}

#[cfg(test)]
mod tests {
    use lab_common::{id::EventId, time::Time};

    use super::*;
    use crate::trace::{Elected, ElectionBasis, ElectionTrigger};

    /// A `Names` lookup for the tests, with unusual node ids such as controller 1 and broker 1001. The ids show that a
    /// display name depends on the node's kind, not on its id.
    struct Cluster;

    impl Names for Cluster {
        fn known(&self, id: NodeId) -> Option<(NodeKind, &str)> {
            Some(match id.0 {
                1 => (NodeKind::Controller, ""),
                2 => (NodeKind::Consumer, "A"),
                3 => (NodeKind::Combined, ""),
                150 | 1001 => (NodeKind::Broker, ""),
                _ => return None,
            })
        }
    }

    fn event(node: i32, kind: EventKind) -> Event {
        Event { id: EventId::new(NodeId(node), 1), at: Time::ZERO, node: NodeId(node), cause: None, kind }
    }

    #[test]
    fn sentences_begin_with_who_and_use_kafkas_words() {
        let partition = TopicPartition::new("orders", 0);
        let changed = EventKind::PartitionChanged {
            partition: partition.clone(),
            leader: 2,
            elected: Some(Elected { claim: ElectionBasis::Isr, occasion: ElectionTrigger::Fenced }),
            leader_epoch: 4,
            partition_epoch: 6,
            isr: vec![NodeId(2), NodeId(3)],
            previous_leader: 1,
            previous_isr: vec![NodeId(1), NodeId(2), NodeId(3)],
            why: "first of [1, 2, 3] in sync and alive".into(),
        };
        assert_eq!(
            event(1, changed).text(&Cluster),
            "Controller 1 made broker 2 leader of orders-0 in leader epoch 4, ISR {2, 3}: first of [1, 2, 3] in sync and alive"
        );
        let cut = EventKind::Truncated { partition, from: 44, to: 42, why: String::new() };
        assert_eq!(event(1001, cut).text(&Cluster), "Broker 1001 truncated records 42 to 43 of orders-0");
        let rejected = EventKind::ConnectRefused { to: NodeId(150) };
        assert_eq!(event(2, rejected.clone()).text(&Cluster), "Consumer A cannot connect to broker 150");
        assert_eq!(event(3, rejected.clone()).text(&Cluster), "Broker 3 cannot connect to broker 150");
        assert_eq!(event(4, rejected).text(&Cluster), "A client cannot connect to broker 150");
    }

    #[test]
    fn every_rule_of_kafka_is_named_and_actions_have_none() {
        assert_eq!(EventKind::Killed.rule(), "");
        assert!(EventKind::Killed.is_action() && EventKind::Killed.is_interesting());
        let fenced = EventKind::BrokerFenced { broker: NodeId(1), silent_ms: 9284, session_ms: 9000 };
        assert!(fenced.rule().contains("KIP-631") && fenced.is_interesting());
    }
}
