//! The range assignor (`RangeAssignor`): splits each topic into one contiguous range per subscribed member. For every
//! topic, the first members get the longer ranges.

use std::collections::BTreeMap;

use lab_common::{bug, id::TopicPartition};

use super::{Assignment, Member, empty_assignment, in_order};

pub(super) fn assign(topics: &BTreeMap<String, i32>, members: &[Member]) -> Assignment {
    let mut assignment = empty_assignment(members);
    let sorted = in_order(members);
    for (topic, &count) in topics {
        let subscribed: Vec<&&Member> = sorted.iter().filter(|m| m.topics.contains(topic)).collect();
        let Some(each) = count.checked_div(subscribed.len() as i32) else { continue };
        let extra = count % subscribed.len() as i32;
        let mut next = 0;
        for (member, i) in subscribed.iter().zip(0..) {
            let end = next + each + i32::from(i < extra);
            let given = assignment.get_mut(&member.id).expect("every member is in it");
            given.extend((next..end).map(|p| TopicPartition::new(topic.as_str(), p)));
            next = if bug!(OverlappingShares) { 0 } else { end };
        }
    }
    assignment
}
