//! Checks that assignments match the Java client's, recorded in `core/testdata/assign/kafka.txt` by
//! `core/testdata/assign/Cases.java`.

use std::collections::BTreeMap;

use lab_common::id::TopicPartition;

use super::{Assignor, Member, ReplicaRacks};

fn partition(text: &str) -> TopicPartition {
    let (topic, partition) = text.rsplit_once('-').unwrap();
    TopicPartition::new(topic, partition.parse().unwrap())
}

#[test]
fn partitions_go_where_the_java_client_sends_them() {
    let cases = include_str!("../../../testdata/assign/kafka.txt");
    let mut count = 0;
    for case in cases.split("\n\n").filter(|c| !c.trim().is_empty() && !c.starts_with('#')) {
        let (input, expected) = case.split_once("\n----\n").unwrap();
        let mut lines = input.lines();
        let assignor = Assignor::parse(lines.next().unwrap()).unwrap();
        let (mut topics, mut racks) = (BTreeMap::new(), ReplicaRacks::new());
        let mut members = Vec::new();
        for line in lines {
            let words: Vec<&str> = line.split(' ').collect();
            if words[0] == "topics" {
                topics.extend(words[1..].iter().map(|w| {
                    let (name, count) = w.split_once('=').unwrap();
                    (name.to_owned(), count.parse().unwrap())
                }));
                continue;
            }
            if words[0] == "racks" {
                let pairs = words[1..].iter().map(|w| w.split_once('=').unwrap());
                racks.extend(pairs.map(|(name, list)| (partition(name), list.chars().map(String::from).collect())));
                continue;
            }
            let mut member = Member { id: words[1].into(), ..Member::default() };
            for (key, value) in words[2..].iter().filter_map(|w| w.split_once('=')).filter(|(_, v)| !v.is_empty()) {
                match key {
                    "topics" => member.topics = value.split(',').map(str::to_owned).collect(),
                    "owned" => member.owned = value.split(',').map(partition).collect(),
                    "generation" => member.generation = Some(value.parse().unwrap()),
                    "rack" => member.rack = Some(value.to_owned()),
                    _ => member.instance_id = Some(value.to_owned()),
                }
            }
            // Round-trip through the subscription, as the group leader receives it.
            let mut subscription =
                assignor.subscription(&member.topics, &member.owned, member.generation.unwrap_or(-1));
            subscription.rack_id = member.rack;
            let back = assignor.member(&member.id, member.instance_id.as_deref(), &subscription);
            assert_eq!((&back.topics, back.owned.len()), (&member.topics, member.owned.len()), "{case}");
            members.push(back);
        }
        let assigned = assignor.assign_with_racks(&topics, &racks, &members);
        let mut printed = String::new();
        for (member, partitions) in assigned {
            let mut all: Vec<String> = partitions.iter().map(ToString::to_string).collect();
            all.sort();
            printed += format!("{member} {}", all.join(" ")).trim_end();
            printed.push('\n');
        }
        assert_eq!(printed.trim_end(), expected.trim_end(), "{input}");
        count += 1;
    }
    assert!(count >= 700, "only {count} cases");
}

/// Checks that the sticky assignor assigns each existing partition exactly once, whatever the members report as owned.
/// A member may report a partition that no longer exists, if the topic was recreated with fewer partitions.
#[test]
fn whatever_members_claim_each_partition_that_exists_is_given_once() {
    let mut rng = fastrand::Rng::with_seed(1);
    for _ in 0..2000 {
        let topics = BTreeMap::from([("a".to_owned(), rng.i32(1..5))]);
        let members: Vec<Member> = (0..rng.u8(1..4))
            .map(|id| Member {
                id: id.to_string(),
                topics: if rng.u8(..4) == 0 { vec!["a".into(), "gone".into()] } else { vec!["a".into()] },
                owned: (-1..7).filter(|_| rng.u8(..3) == 0).map(|index| TopicPartition::new("a", index)).collect(),
                generation: Some(rng.i32(0..3)),
                ..Member::default()
            })
            .collect();
        let assigned = Assignor::Sticky.assign(&topics, &members);
        let mut given: Vec<i32> = assigned.values().flatten().map(|p| p.partition).collect();
        given.sort_unstable();
        assert!(given.into_iter().eq(0..topics["a"]), "{members:?}");
    }
}
