//! A topic's partitions, each with its lag and with the consumer of a group that reads it.

use lab_common::id::TopicPartition;
use lab_runtime::view::{ConsumerView, GroupState, ProcessState};
use lab_sim::goal::{consumer_lag, partition_owner};

use super::Context;
use crate::step::picture::{Body, Group, Participant, Queue, Tone};

impl Context<'_> {
    pub(super) fn group(&self, group: &str, topic: &str, partitions: usize, has_lag: bool) -> (Participant, Body) {
        let members: Vec<&ConsumerView> =
            self.view.consumers().filter(|it| it.group_id.as_deref() == Some(group)).collect();
        let headlines = self.view.headline();
        let queue = |index: usize| {
            let partition = TopicPartition::new(topic, index as i32);
            let headline = headlines.iter().find(|it| it.partition.name == partition);
            let unread = headline.map_or(0, |it| it.high_watermark);
            Queue {
                name: partition.to_string(),
                exists: headline.is_some(),
                lag: has_lag.then(|| consumer_lag(self.view, group, &partition).unwrap_or(unread)),
                reader: self.reader(group, &members, &partition),
            }
        };
        let queues: Vec<Queue> = (0..partitions).map(queue).collect();
        let has_stopped = |name: &str| self.plan.events(self.progress).any(|it| it.stops_client(name));
        let shown = members.iter().filter(|it| it.process != ProcessState::Down || has_stopped(&it.name));
        let mut others: Vec<Participant> = shown.map(|it| self.member(&it.name)).collect();
        others.retain(|other| queues.iter().all(|queue| queue.reader.part != other.part));
        for other in others.iter_mut().filter(|other| other.tone == Tone::Plain) {
            other.state = "No partition".into();
        }
        let participant = Participant {
            part: format!("group:{group}"),
            name: format!("Group {group}"),
            state: String::new(),
            tone: Tone::Plain,
        };
        (participant, Body::Group(Group { topic: topic.into(), queues, others }))
    }

    /// Returns the consumer that reads `partition`. During a rebalance there is none, whatever the coordinator has
    /// stored. A crashed consumer keeps its partitions until the coordinator removes it.
    fn reader(&self, group: &str, members: &[&ConsumerView], partition: &TopicPartition) -> Participant {
        let is_reading = |it: &&&ConsumerView| {
            it.process != ProcessState::Down && it.positions.iter().any(|it| it.name == *partition)
        };
        let owner = partition_owner(self.view, group, partition);
        let is_owner = |it: &&&ConsumerView| Some(&it.name) == owner.as_ref();
        // A member that was removed without noticing still believes that it has the partition.
        let reading = members.iter().filter(is_reading).find(is_owner).or_else(|| members.iter().find(is_reading));
        let crashed = members.iter().filter(is_owner).find(|it| it.process == ProcessState::Down);
        // A member has no position until it has fetched its committed offsets.
        let is_stable = || self.view.groups().iter().any(|it| it.id == group && it.state == GroupState::Stable);
        match reading.or(crashed).or_else(|| members.iter().find(is_owner).filter(|_| is_stable())) {
            Some(consumer) => self.member(&consumer.name),
            None => {
                Participant { part: String::new(), name: "Unassigned".into(), state: String::new(), tone: Tone::Bad }
            }
        }
    }

    fn member(&self, name: &str) -> Participant {
        let part = format!("consumer:{name}");
        let mut participant = self.participant(&part);
        self.rename(&mut participant, &part);
        participant
    }
}
