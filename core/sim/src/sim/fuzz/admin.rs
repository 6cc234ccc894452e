//! Admin operations that run alongside other faults: creating, expanding, reassigning, deleting and reconfiguring
//! topics.

use lab_common::{id::TopicPartition, random};
use lab_runtime::{command::AdminCommand, view::Action};

use super::Fuzz;

const TOPIC: &str = "orders";
/// The topic configs that the fuzzer may change as a fault, as (config name, value that stresses the cluster, value
/// that undoes the change).
const SETTINGS: [(&str, &str, &str); 8] = [
    ("min.insync.replicas", "1", "1"),
    ("min.insync.replicas", "3", "1"),
    ("retention.ms", "3000", "604800000"),
    ("retention.bytes", "2000", "-1"),
    ("internal.segment.bytes", "500", "1000000"),
    ("max.message.bytes", "120", "1048588"),
    ("unclean.leader.election.enable", "true", "false"),
    ("message.timestamp.type", "LogAppendTime", "CreateTime"),
];

impl Fuzz {
    /// Applies a random admin operation to the `orders` topic as a fault, such as a deletion, a reassignment or a
    /// config change. Returns the actions that undo it. The list is empty if the operation failed or needs no undoing.
    pub(super) fn admin_operation(&mut self) -> Vec<Action> {
        let topic = TOPIC.to_owned();
        let partition = TopicPartition::new(TOPIC, self.rng.i32(0..4));
        let admin = |command| Action::Admin { command };
        let (command, undo) = match self.rng.u8(..9) {
            0 => (AdminCommand::DeleteTopic { topic }, vec![self.make_topic()]),
            1 => (AdminCommand::Grow { topic, partitions: self.rng.i32(2..8) }, Vec::new()),
            2 | 3 => {
                let (key, bites, harmless) = SETTINGS[random::index(&mut self.rng, SETTINGS.len())];
                let set = |value: &str| AdminCommand::Config {
                    topic: topic.clone(),
                    key: key.to_owned(),
                    value: value.to_owned(),
                };
                (set(bites), vec![admin(set(harmless))])
            }
            4 => (AdminCommand::DeleteRecords { partition, before: self.rng.i64(-1..300) }, Vec::new()),
            5 | 6 => (AdminCommand::Reassign { partition, replicas: self.some_brokers() }, Vec::new()),
            _ => (AdminCommand::Elect { partition }, Vec::new()),
        };
        if !self.act(admin(command)) {
            return Vec::new();
        }
        self.faults += 1;
        undo
    }

    pub(super) fn make_topic(&self) -> Action {
        let spec = self.world.scenario().topics.first().expect("every scenario has a topic").clone();
        let (partitions, replication_factor) = (spec.partitions, spec.replication_factor);
        Action::CreateTopic { topic: spec.name, partitions, replication_factor, configs: spec.configs }
    }

    pub(super) fn some_brokers(&mut self) -> Vec<i32> {
        let mut brokers: Vec<i32> = self.world.scenario().brokers.iter().map(|id| id.0).collect();
        random::shuffle(&mut self.rng, &mut brokers);
        brokers.truncate(self.rng.u64(1..4) as usize);
        brokers
    }
}
