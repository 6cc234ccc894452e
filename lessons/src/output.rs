//! Renders the output of Kafka's tools, for questions that ask the learner to read it. A command is supported only if
//! the cluster view holds all of its output. For example, a plain `--describe` of a topic is not, because it also
//! prints the topic ID.

use std::fmt::Write as _;

use lab_core::{
    id::{NodeId, TopicPartition},
    view::{ClusterView, GroupView, MemberView},
};

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    pub line: String,
    what: Query,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Query {
    /// Partitions of a topic whose ISR is smaller than their list of replicas.
    UnderReplicated(String),
    /// Partitions of a topic whose ISR is smaller than `min.insync.replicas`.
    UnderMinIsr(String),
    /// A group's committed offsets and the member assigned to each partition.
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
            Query::UnderReplicated(topic) => partitions(view, topic, |isr, replicas, _| isr < replicas),
            Query::UnderMinIsr(topic) => partitions(view, topic, |isr, _, min| isr < min),
            Query::Offsets(group) => with_group(view, group, |group| offsets(view, group)),
            Query::Members(group) => with_group(view, group, members),
        }
    }
}

/// Prints partitions like `TopicCommand.PartitionDescription.printDescription`. The filter `wanted` receives the ISR
/// size, the replica count and `min.insync.replicas`.
fn partitions(view: &ClusterView, topic: &str, wanted: fn(usize, usize, usize) -> bool) -> String {
    let list = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let mut printed = String::new();
    for p in view.headline().into_iter().map(|headline| headline.partition).filter(|p| p.name.topic == topic) {
        if !wanted(p.isr.len(), p.replicas.len(), p.min_insync_replicas as usize) {
            continue;
        }
        let leader = if p.leader < 0 { "none".to_owned() } else { p.leader.to_string() };
        let (replicas, isr, elr) = (list(&p.replicas), list(&p.isr), list(&p.elr));
        let _ = write!(printed, "\tTopic: {}\tPartition: {}\t", p.name.topic, p.name.partition);
        let _ = writeln!(printed, "Leader: {leader}\tReplicas: {replicas}\tIsr: {isr}\tElr: {elr}\tLastKnownElr: ");
    }
    printed
}

fn with_group(view: &ClusterView, name: &str, print: impl Fn(&GroupView) -> String) -> String {
    match view.groups().into_iter().find(|group| group.id == name) {
        None => format!("Error: Consumer group '{name}' does not exist.\n"),
        Some(group) if group.members.is_empty() => {
            format!("Consumer group '{name}' has no active members.\n{}", print(&group))
        }
        Some(group) => print(&group),
    }
}

/// Prints a group's offsets like `ConsumerGroupCommand.ConsumerGroupService.printOffsets`.
fn offsets(view: &ClusterView, group: &GroupView) -> String {
    let owner = |partition: &TopicPartition| {
        group.members.iter().find(|member| member.partitions.iter().any(|position| position.name == *partition))
    };
    let mut names: Vec<TopicPartition> = group.committed.iter().map(|(name, _)| name.clone()).collect();
    names.extend(group.members.iter().flat_map(|member| &member.partitions).map(|position| position.name.clone()));
    names.sort();
    names.dedup();
    let head = ["GROUP", "TOPIC", "PARTITION", "CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "CONSUMER-ID", "HOST"];
    let row = |name: &TopicPartition| {
        let committed = group.committed.iter().find(|(known, _)| known == name).map(|(_, offset)| *offset);
        let end = view.headline().into_iter().find(|headline| headline.partition.name == *name).and_then(|headline| {
            let leader = view.node(NodeId(headline.partition.leader))?.broker.as_ref()?;
            // At the default isolation level, `ListOffsets` returns the high watermark as the end offset.
            Some(leader.replica(name)?.high_watermark)
        });
        let lag = committed.zip(end).map(|(committed, end)| end - committed);
        let number = |number: Option<i64>| number.map_or_else(|| "-".to_owned(), |number| number.to_string());
        let [id, host, client] = names_of(owner(name));
        let cells = [group.id.clone(), name.topic.to_string(), name.partition.to_string()];
        let numbers = [number(committed), number(end), number(lag)];
        (cells.into_iter().chain(numbers).chain([id, host]).collect(), client)
    };
    table(&head, &[15, 15, 10, 15, 15, 15, 15, 15], "CLIENT-ID", names.iter().map(row).collect())
}

/// Prints a group's members like `ConsumerGroupCommand.ConsumerGroupService.printMembers`.
fn members(group: &GroupView) -> String {
    let row = |member: &MemberView| {
        let [id, host, client] = names_of(Some(member));
        (vec![group.id.clone(), id, host, client, member.partitions.len().to_string()], String::new())
    };
    let head = ["GROUP", "CONSUMER-ID", "HOST", "CLIENT-ID", "#PARTITIONS"];
    table(&head, &[15; 5], "", group.members.iter().map(row).collect())
}

/// Member id, host and client id.
fn names_of(member: Option<&MemberView>) -> [String; 3] {
    member.map_or_else(
        || [(); 3].map(|()| "-".to_owned()),
        |member| [member.id.clone(), member.host.clone(), member.client_id.clone()],
    )
}

/// Formats a table. Each column is as wide as its widest cell, and at least as wide as given in `least`. The last
/// column is not padded.
fn table(head: &[&str], least: &[usize], last: &str, rows: Vec<(Vec<String>, String)>) -> String {
    let mut printed = String::from("\n");
    let all = std::iter::once((head.iter().map(ToString::to_string).collect(), last.to_owned())).chain(rows);
    let all: Vec<(Vec<String>, String)> = all.collect();
    for (cells, last) in &all {
        for (column, cell) in cells.iter().enumerate() {
            let widest = all.iter().map(|(cells, _)| cells[column].len()).max().unwrap_or_default();
            let _ = write!(printed, "{cell:<width$} ", width = widest.max(least[column]));
        }
        printed.push_str(last);
        printed.push('\n');
    }
    printed
}

#[cfg(test)]
mod tests {
    use lab_core::sim::{Scenario, World};

    use super::*;

    /// The expected line is Apache Kafka 4.3.1's output for a three-node cluster, 13 seconds after `kill -9` of node 1.
    #[test]
    fn a_topic_is_described_as_by_kafka() {
        let command = Command::read("kafka-topics.sh --describe --topic orders --under-replicated-partitions")
            .expect("it is known");
        let mut world = World::new(Scenario::parse("sandbox").expect("a scenario"), 1);
        world.run_for(15_000);
        assert_eq!(command.run(&world.view()), "");
        world.act(&lab_core::view::Action::Kill { node: NodeId(1) }).expect("it runs");
        world.run_for(13_000);
        let printed = command.run(&world.view());
        let kafka = "\tTopic: orders\tPartition: 1\tLeader: 2\tReplicas: 1,2,3\tIsr: 2,3\tElr: \tLastKnownElr: ";
        let same = |line: &str| line.replace("Partition: 0", "Partition: 1") == kafka;
        assert!(printed.lines().any(same), "{printed}");
    }

    /// The headers are Apache Kafka 4.3.1's, which pads every column but the last.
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
