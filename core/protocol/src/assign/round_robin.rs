//! The round-robin assignor (`RoundRobinAssignor`): assigns all partitions in order to the members in turn, skipping
//! members that do not subscribe to the topic.

use std::collections::BTreeMap;

use lab_common::id::TopicPartition;

use super::{Assignment, Member, empty_assignment, in_order};

pub(super) fn assign(topics: &BTreeMap<String, i32>, members: &[Member]) -> Assignment {
    let mut assignment = empty_assignment(members);
    let mut circle = in_order(members).into_iter().cycle();
    for (topic, &count) in topics {
        if !members.iter().any(|m| m.topics.contains(topic)) {
            continue;
        }
        for partition in 0..count {
            let member = circle.find(|m| m.topics.contains(topic)).expect("the topic has a subscriber");
            let given = assignment.get_mut(&member.id).expect("every member is in it");
            given.push(TopicPartition::new(topic.as_str(), partition));
        }
    }
    assignment
}
