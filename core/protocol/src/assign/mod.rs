//! The partition assignors of Kafka's Java client (`ConsumerPartitionAssignor`), which a group leader runs. For the
//! same members they compute the same assignment as Java.
//!
//! The range and sticky assignors prefer members in a rack that has a replica of the partition (KIP-881).

mod range;
mod round_robin;
mod sticky;

mod general;
mod racks;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use lab_common::{id::TopicPartition, order::Order};
use serde::{Deserialize, Serialize};

use self::racks::Racks;
use crate::wire::{
    consumer_protocol::{ConsumerProtocolSubscription, TopicPartitions},
    primitive::{Format, Reader, Value, Writer},
};

/// The partitions assigned to each member, by member ID.
pub type Assignment = BTreeMap<String, Vec<TopicPartition>>;

/// The racks that have a replica of each partition.
pub type ReplicaRacks = BTreeMap<TopicPartition, BTreeSet<String>>;

/// A partition assignor of the classic consumer group protocol, as selected by `partition.assignment.strategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Assignor {
    Range,
    RoundRobin,
    Sticky,
    CooperativeSticky,
}

/// The input to a partition assignor for one group member: its ids, its subscribed topics and the partitions that it
/// currently owns.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Member {
    pub id: String,
    pub instance_id: Option<String>,
    pub topics: Vec<String>,
    pub owned: Vec<TopicPartition>,
    /// The group generation in which the member was assigned the partitions in `owned`, or `None` if it reported none.
    pub generation: Option<i32>,
    /// The member's `client.rack`.
    pub rack: Option<String>,
}

impl Assignor {
    pub(crate) const ALL: [Self; 4] = [Self::Range, Self::RoundRobin, Self::Sticky, Self::CooperativeSticky];

    /// Returns the assignor's name in the `protocols` list of a JoinGroup request, such as `range` or
    /// `cooperative-sticky`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Range => "range",
            Self::RoundRobin => "roundrobin",
            Self::Sticky => "sticky",
            Self::CooperativeSticky => "cooperative-sticky",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|a| a.name() == name)
    }

    /// Whether members keep their partitions during a rebalance and revoke only those that move (KIP-429).
    pub const fn is_cooperative(self) -> bool {
        matches!(self, Self::CooperativeSticky)
    }

    /// Like [`Self::assign_with_racks`], without racks.
    #[cfg(test)]
    pub(crate) fn assign(self, topics: &BTreeMap<String, i32>, members: &[Member]) -> Assignment {
        self.assign_with_racks(topics, &ReplicaRacks::new(), members)
    }

    /// Runs this assignor, and returns the partitions assigned to each of `members`. `topics` maps each topic name to
    /// its partition count. A subscription to a topic that is missing from `topics` is ignored.
    ///
    /// Members get the partitions that have a replica in their rack, as far as balance allows. As in Java, the
    /// round-robin assignor ignores racks.
    pub fn assign_with_racks(
        self,
        topics: &BTreeMap<String, i32>,
        racks: &ReplicaRacks,
        members: &[Member],
    ) -> Assignment {
        let has_racks = members.iter().any(|member| member.rack.is_some());
        match self {
            Self::Range if has_racks => racks::assign_ranges(topics, racks, members),
            Self::Range => range::assign(topics, members),
            Self::RoundRobin => round_robin::assign(topics, members),
            Self::Sticky => sticky::assign(topics, racks, members),
            Self::CooperativeSticky => sticky::assign_cooperatively(topics, racks, members),
        }
    }

    /// Builds the subscription that a member sends in JoinGroup for this assignor. `topics` are the subscribed topics,
    /// `owned` is the member's current or previous assignment, and `generation` is the group generation of that
    /// assignment.
    pub fn subscription(
        self,
        topics: &[String],
        owned: &[TopicPartition],
        generation: i32,
    ) -> ConsumerProtocolSubscription {
        let mut subscription = ConsumerProtocolSubscription {
            topics: topics.to_vec(),
            generation_id: generation,
            owned_partitions: by_topic(owned),
            ..Default::default()
        };
        // An eager member revokes all partitions before it joins, so its previous assignment goes into the user data.
        if self == Self::Sticky && !owned.is_empty() {
            subscription.user_data = Some(sticky_user_data(owned, generation));
            subscription.owned_partitions.clear();
        }
        subscription
    }

    /// Converts a JoinGroup subscription into the assignor's input for member `id`, including the partitions that the
    /// member already owns. The subscription may come from [`Self::subscription`] or from a Java client.
    pub fn member(self, id: &str, instance_id: Option<&str>, subscription: &ConsumerProtocolSubscription) -> Member {
        let (owned, generation) = if self == Self::Sticky {
            subscription.user_data.as_ref().and_then(read_sticky_user_data).unwrap_or_default()
        } else {
            let generation = Some(subscription.generation_id).filter(|&g| g >= 0);
            (flat(&subscription.owned_partitions), generation)
        };
        Member {
            id: id.to_owned(),
            instance_id: instance_id.map(str::to_owned),
            topics: subscription.topics.clone(),
            owned,
            generation,
            rack: subscription.rack_id.clone().filter(|rack| !rack.is_empty()),
        }
    }
}

/// Returns `members` sorted as Kafka's assignors sort them (`MemberInfo.compareTo`). Static members come first, ordered
/// by instance ID. The other members follow, ordered by member ID.
fn in_order(members: &[Member]) -> Vec<&Member> {
    let mut sorted: Vec<&Member> = members.iter().collect();
    sorted.order_by_key(|m| (m.instance_id.is_none(), m.instance_id.clone().unwrap_or_default(), m.id.clone()));
    sorted
}

fn empty_assignment(members: &[Member]) -> Assignment {
    members.iter().map(|m| (m.id.clone(), Vec::new())).collect()
}

pub fn by_topic(partitions: &[TopicPartition]) -> Vec<TopicPartitions> {
    let mut topics: Vec<TopicPartitions> = Vec::new();
    for p in partitions {
        match topics.iter_mut().find(|t| t.topic == p.topic) {
            Some(topic) => topic.partitions.push(p.partition),
            None => topics.push(TopicPartitions { topic: p.topic.clone(), partitions: vec![p.partition] }),
        }
    }
    topics
}

pub fn flat(topics: &[TopicPartitions]) -> Vec<TopicPartition> {
    let of = |t: &TopicPartitions| {
        t.partitions.iter().map(|&p| TopicPartition::new(t.topic.as_str(), p)).collect::<Vec<_>>()
    };
    topics.iter().flat_map(of).collect()
}

const PLAIN: Format = Format { version: 0, flexible: false };

/// Encodes a member's previous assignment (`owned`) and its generation as the subscription user data of
/// `StickyAssignor`, version 1.
fn sticky_user_data(owned: &[TopicPartition], generation: i32) -> bytes::Bytes {
    let mut writer = Writer::new();
    let written = by_topic(owned).write(&mut writer, PLAIN);
    written.expect("names of topics that exist are short enough");
    writer.i32(generation);
    writer.into_bytes()
}

fn read_sticky_user_data(bytes: &bytes::Bytes) -> Option<(Vec<TopicPartition>, Option<i32>)> {
    let mut reader = Reader::new(bytes);
    let topics = Vec::<TopicPartitions>::read(&mut reader, PLAIN).ok()?;
    Some((flat(&topics), reader.i32().ok()))
}
