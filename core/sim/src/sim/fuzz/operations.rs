//! The family `any-operations`: clusters with racks and follower fetching, in which an operator moves replicas under
//! throttles and cordons brokers while faults are injected.

use lab_common::{id::TopicPartition, random};
use lab_protocol::config::RACK_AWARE_REPLICA_SELECTOR;
use lab_runtime::{command::AdminCommand, view::Action};

use super::{Fuzz, any::Generator, disks::THROTTLE};
use crate::sim::Scenario;

const RACKS: [&str; 3] = ["a", "b", "c"];
const CORDON: &str = "cordoned.log.dirs";
const RATES: &str = "leader.replication.throttled.rate,follower.replication.throttled.rate";

impl Generator {
    pub(super) fn operations(&mut self) {
        // A broker rejects every dynamic config while its cleaner's buffer is below Kafka's minimum.
        self.remove(|key| key == "log.cleaner.dedupe.buffer.size");
        let scenario = Scenario::parse(&self.text).expect("a generated scenario is valid");
        let racks = &RACKS[..self.rng.u8(2..=3) as usize];
        for broker in &scenario.brokers {
            self.option(95, &format!("{broker}.broker.rack"), racks);
        }
        for consumer in scenario.consumers() {
            self.option(80, &format!("{}.client.rack", consumer.name), &RACKS);
        }
        self.option(80, "replica.selector.class", &[RACK_AWARE_REPLICA_SELECTOR]);
        self.option(25, "leader.replication.throttled.replicas", &["*"]);
        self.option(25, "follower.replication.throttled.replicas", &["*"]);
    }
}

impl Fuzz {
    /// Starts a random operation. It may fail, because faults are active.
    pub(super) fn operate(&mut self) {
        let brokers = self.world.scenario().brokers.clone();
        let broker = brokers[random::index(&mut self.rng, brokers.len())];
        let (partition, replicas) = (self.rng.i32(0..2), self.some_brokers());
        let rate = [0, 500, 5000, 50_000][random::index(&mut self.rng, 4)];
        let configs = format!("kafka-configs --alter --entity-type brokers --entity-name {broker}");
        let plan = format!(
            r#"--reassignment-json-file '{{"partitions":[{{"topic":"orders","partition":{partition},"replicas":{replicas:?}}}]}}'"#
        );
        let line = match self.rng.u8(..10) {
            0..=3 => format!("kafka-reassign-partitions --execute --additional --throttle {rate} {plan}"),
            4 => format!("kafka-reassign-partitions --verify {plan}"),
            5 => format!("kafka-reassign-partitions --cancel {plan}"),
            6 => format!("{configs} --add-config {CORDON}=*"),
            7 => format!("{configs} --delete-config {CORDON}"),
            other => {
                let command = match other {
                    8 => AdminCommand::Grow { topic: "orders".into(), partitions: self.rng.i32(2..8) },
                    _ => AdminCommand::Reassign { partition: TopicPartition::new("orders", partition), replicas },
                };
                self.act(Action::Admin { command });
                return;
            }
        };
        if !self.world.typed().is_some_and(|typed| typed.runs) {
            self.act(Action::Type { line });
        }
    }

    /// Returns the commands that remove all throttles and cordons, if the run may have set any.
    pub(super) fn cleanup_commands(&self) -> Vec<String> {
        let restricts = |line: &str| ["--throttle", CORDON, THROTTLE].iter().any(|word| line.contains(word));
        let is_needed =
            self.world.actions().iter().any(|(_, it)| matches!(it, Action::Type { line } if restricts(line)));
        let command = |id| {
            format!(
                "kafka-configs --alter --entity-type brokers --entity-name {id} --delete-config {CORDON},{RATES},{THROTTLE}"
            )
        };
        self.world.scenario().brokers.iter().filter(|_| is_needed).map(command).collect()
    }

    /// Runs the commands in `cleanup` one at a time, each until it succeeds. Returns whether any is left.
    pub(super) fn clean_up(&mut self) -> bool {
        let Some(line) = self.cleanup.last().cloned() else { return false };
        match self.world.typed() {
            Some(typed) if typed.runs => {}
            Some(typed) if typed.line == line && self.world.has_command_succeeded(typed.number) => {
                _ = self.cleanup.pop()
            }
            _ => _ = self.act(Action::Type { line }),
        }
        true
    }
}
