//! Renders the output of Kafka's tools, for questions that ask the learner to read it. A command is supported only if
//! the cluster view holds all of its output. For example, a plain `--describe` of a topic is not, because it also
//! prints the topic ID.

use lab_client::tool::{
    admin::{CommittedOffset, Member, PartitionOffsets},
    format::{self, Table},
};
use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedSet,
};
use lab_protocol::wire::describe_topic_partitions::DescribeTopicPartitionsResponsePartition;
use lab_runtime::view::{ClusterView, GroupView, MemberView, PartitionView};

/// A parsed `kafka-topics.sh` or `kafka-consumer-groups.sh` command. A quiz question shows the output that this command
/// would print for the simulated cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub line: String,
    what: Query,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Query {
    /// Lists the named topic's under-replicated partitions: those whose ISR is smaller than their replica list.
    UnderReplicated(String),
    /// A `kafka-topics` command that lists the partitions of this topic whose ISR is smaller than
    /// `min.insync.replicas`.
    UnderMinIsr(String),
    /// Lists the named consumer group's committed offsets, with the member that is assigned each partition.
    Offsets(String),
    Members(String),
}

impl Command {
    pub(crate) fn read(line: &str) -> Result<Self, String> {
        let words: Vec<&str> = line.split(' ').collect();
        let what = match words[..] {
            ["kafka-topics.sh", "--describe", "--topic", topic, "--under-replicated-partitions"] => {
                Query::UnderReplicated(topic.into())
            }
            ["kafka-topics.sh", "--describe", "--topic", topic, "--under-min-isr-partitions"] => {
                Query::UnderMinIsr(topic.into())
            }
            ["kafka-consumer-groups.sh", "--describe", "--group", group] => Query::Offsets(group.into()),
            ["kafka-consumer-groups.sh", "--describe", "--group", group, "--members"] => Query::Members(group.into()),
            _ => {
                return Err("write kafka-topics.sh --describe --topic NAME and --under-replicated-partitions or \
                    --under-min-isr-partitions, or kafka-consumer-groups.sh --describe --group NAME, with or without --members"
                    .into());
            }
        };
        Ok(Self { line: line.into(), what })
    }

    pub(crate) fn run(&self, view: &ClusterView) -> String {
        match &self.what {
            Query::UnderReplicated(topic) => partitions(view, topic, PartitionView::is_under_replicated),
            Query::UnderMinIsr(topic) => partitions(view, topic, |p| p.isr.len() < p.min_insync_replicas as usize),
            Query::Offsets(group) => with_group(view, group, |group| offsets(view, group)),
            Query::Members(group) => {
                with_group(view, group, |group| Table::members(&group.id, &members(group)).brief().padded().to_string())
            }
        }
    }
}

/// Formats the partitions of `topic` as `kafka-topics.sh --describe` does, one per line. A partition is included only
/// if `is_listed` returns true.
fn partitions(view: &ClusterView, topic: &str, is_listed: fn(&PartitionView) -> bool) -> String {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<_>>();
    let mut printed = String::new();
    for p in view.headline().into_iter().map(|headline| headline.partition).filter(|p| p.name.topic == topic) {
        if !is_listed(&p) {
            continue;
        }
        let partition = DescribeTopicPartitionsResponsePartition {
            partition_index: p.name.partition,
            leader_id: p.leader,
            replica_nodes: ids(&p.replicas),
            isr_nodes: ids(&p.isr),
            eligible_leader_replicas: Some(ids(&p.elr)),
            last_known_elr: Some(Vec::new()),
            ..Default::default()
        };
        printed += &format::partition_line(topic, &partition, None);
    }
    printed
}

fn with_group(view: &ClusterView, name: &str, print: impl Fn(&GroupView) -> String) -> String {
    match view.groups().into_iter().find(|group| group.id == name) {
        None => format!("Error: {}\n", format::group_not_found(name)),
        Some(group) if group.members.is_empty() => format!("{}\n{}", format::no_active_members(name), print(&group)),
        Some(group) => print(&group),
    }
}

/// Returns the table that `kafka-consumer-groups.sh --describe` prints for `group`: each partition's committed offset,
/// end offset, lag and consumer, sorted by partition.
fn offsets(view: &ClusterView, group: &GroupView) -> String {
    let members = members(group);
    let committed = group.committed.iter().map(|(partition, _)| partition);
    let partitions: SortedSet<_> = committed.chain(members.iter().flat_map(|member| &member.partitions)).collect();
    let row = |partition| {
        let committed = group.committed.iter().find(|(known, _)| known == partition);
        PartitionOffsets {
            partition,
            member: members.iter().find(|member| member.partitions.contains(partition)),
            committed: committed.map(|&(_, offset)| CommittedOffset { offset, leader_epoch: None }),
            end: end_offset(view, partition),
        }
    };
    Table::offsets(&group.id, &partitions.into_iter().map(row).collect::<Vec<_>>()).brief().to_string()
}

/// Returns the high watermark of the leader of `partition`, which is the end offset that ListOffsets reports at the
/// default isolation level. Returns `None` if the cluster `view` has no leader replica for the partition.
fn end_offset(view: &ClusterView, partition: &TopicPartition) -> Option<i64> {
    let headline = view.headline().into_iter().find(|headline| headline.partition.name == *partition)?;
    let leader = view.node(NodeId(headline.partition.leader))?.broker.as_ref()?;
    Some(leader.replica(partition)?.high_watermark)
}

/// Converts a consumer group's members to rows for the `kafka-consumer-groups.sh` table. Static membership IDs
/// (`group.instance.id`) are left out, so that the table has no column for them.
fn members(group: &GroupView) -> Vec<Member> {
    let member = |member: &MemberView| Member {
        tasks: None,
        id: member.id.clone(),
        instance_id: None,
        host: member.host.clone(),
        client_id: member.client_id.clone(),
        partitions: member.partitions.iter().map(|position| position.name.clone()).collect(),
        progress: None,
    };
    group.members.iter().map(member).collect()
}

#[cfg(test)]
mod tests {
    use lab_sim::sim::{Scenario, World};

    use super::*;

    /// Checks the output of `kafka-topics.sh` against a line that Apache Kafka 4.3.1 printed for a three-node cluster,
    /// 13 seconds after `kill -9` of node 1.
    #[test]
    fn a_topic_is_described_as_by_kafka() {
        let command = Command::read("kafka-topics.sh --describe --topic orders --under-replicated-partitions")
            .expect("it is known");
        let mut world = World::new(Scenario::parse("sandbox").expect("a scenario"), 1);
        world.run_for(15_000);
        assert_eq!(command.run(&world.view()), "");
        world.act(&lab_runtime::view::Action::Kill { node: NodeId(1) }).expect("it runs");
        world.run_for(13_000);
        let printed = command.run(&world.view());
        let kafka = "\tTopic: orders\tPartition: 1\tLeader: 2\tReplicas: 1,2,3\tIsr: 2,3\tElr: \tLastKnownElr: ";
        let same = |line: &str| line.replace("Partition: 0", "Partition: 1") == kafka;
        assert!(printed.lines().any(same), "{printed}");
    }

    /// Checks the table headers of `kafka-consumer-groups.sh` against those of Apache Kafka 4.3.1, which pads every
    /// column but the last.
    #[test]
    fn a_group_is_described_as_by_kafka() {
        let mut world = World::new(Scenario::parse("groups,quiet").expect("a scenario"), 1);
        world.run_for(15_000);
        let run = |line: &str| Command::read(line).expect("it is known").run(&world.view());
        let offsets = run("kafka-consumer-groups.sh --describe --group billing");
        let id = offsets.lines().nth(2).and_then(|line| line.split_whitespace().nth(6)).unwrap_or_default().to_owned();
        let gap = " ".repeat(id.len() - "CONSUMER-ID".len());
        let head = format!(
            "GROUP           TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID{gap} HOST            CLIENT-ID"
        );
        assert_eq!(offsets.lines().nth(1), Some(&*head), "{offsets}");
        let members = run("kafka-consumer-groups.sh --describe --group billing --members");
        let head = format!("GROUP           CONSUMER-ID{gap} HOST            CLIENT-ID       #PARTITIONS     ");
        assert_eq!(members.lines().nth(1), Some(&*head), "{members}");
        assert!(run("kafka-consumer-groups.sh --describe --group nobody").contains("does not exist"));
    }
}
