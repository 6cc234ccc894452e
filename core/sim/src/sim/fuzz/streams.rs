//! Adds applications in streams groups (KIP-1071) to a generated cluster, and checks that their tasks converge.

use lab_common::random;
use lab_runtime::view::{Action, ClusterView, GroupType, ProcessState, TaskId};

use super::{Fuzz, any::Generator};
use crate::sim::Scenario;

const STANDBY_REPLICAS: &str = "streams.num.standby.replicas";

impl Generator {
    /// Replaces the applications by two that copy `orders` to `payments`, and three that count the payments. Admin
    /// operations change only `orders`, because a stateful application cannot follow a new partition count.
    pub(super) fn streams_groups(&mut self) {
        let replaced = ["application ", "topic payments", "T1.", "T2.", "exactly-once", "offsets.topic.replication"];
        let kept = self.text.split(',').filter(|option| !replaced.iter().any(|it| option.starts_with(it)));
        self.text = kept.collect::<Vec<_>>().join(",");
        // Faults of members should mostly hit the applications.
        for name in ["A", "C", "D", "E", "F"] {
            if self.has_client(name) {
                self.text.push_str(&format!(",without={name}"));
            }
        }
        self.replace("transaction.state.log.num.partitions", &["1", "2"]);
        self.option(85, "group.streams.session.timeout.ms", &["6000", "10000", "20000"]);
        self.option(100, "group.streams.heartbeat.interval.ms", &["500", "1500", "5000"]);
        self.option(50, "group.streams.initial.rebalance.delay.ms", &["0", "500"]);
        self.option(100, "topic payments partitions", &["1", "2", "3", "4"]);
        self.option(80, &format!("group counts {STANDBY_REPLICAS}"), &["1", "1", "2"]);
        let counting = match self.rng.u8(..4) {
            0 => "subscribe=\"payments,by-key\" steps=\"route by-key if topic=payments | count\"",
            _ => "subscribe=payments steps=count",
        };
        let counting = format!("group.id=counts changelog=counts-changelog {counting}");
        let copying = "group.id=paying subscribe=orders into=payments";
        let guarantee = if self.rng.u8(..4) == 0 { "off" } else { "on" };
        for name in ["T1", "T2", "T3", "T4", "T5"] {
            let work = if name < "T3" { copying } else { &counting };
            self.text.push_str(&format!(",application {name} group.protocol=streams exactly-once={guarantee} {work}"));
            // A counting application restores its store after each abort.
            self.option(40, &format!("{name}.aborts"), if name < "T3" { &["2", "5"] } else { &["10", "25"] });
            self.option(60, &format!("{name}.processing"), &["1", "20", "200"]);
            self.option(60, &format!("{name}.max.poll.records"), &["10", "50"]);
            self.option(70, &format!("{name}.transaction.timeout.ms"), &["3000", "10000"]);
            self.option(30, &format!("{name}.max.poll.interval.ms"), &["10000", "30000"]);
            self.option(15, &format!("{name}.group.instance.id"), &[name]);
            self.option(100, &format!("{name}.metadata.max.age.ms"), &["5000", "30000"]);
        }
    }
}

impl Fuzz {
    /// Kills an application, preferably one that is processing records, and returns the action that restarts it. Its
    /// transaction may stay open, and its old member may share the group with the new one of the same process.
    pub(super) fn crash_application(&mut self) -> Vec<Action> {
        let view = self.world.view();
        let running = view.applications().map(|it| &it.consumer).filter(|it| it.process == ProcessState::Alive);
        let nodes: Vec<_> = running.flat_map(|it| vec![it.id; if it.unprocessed > 0 { 4 } else { 1 }]).collect();
        let Some(&node) = nodes.get(random::index(&mut self.rng, nodes.len().max(1))) else { return Vec::new() };
        self.faults += usize::from(self.act(Action::Kill { node }));
        vec![Action::Start { node }]
    }
}

/// Describes the first running application whose tasks differ from those that its coordinator has assigned, or the first
/// stateful task that lacks a standby task.
pub(super) fn task_problem(view: &ClusterView, scenario: &Scenario) -> Option<String> {
    for group in view.groups().iter().filter(|group| group.group_type == GroupType::Streams) {
        let instances = view.applications().filter(|it| it.consumer.group_id.as_ref() == Some(&group.id));
        let instances: Vec<_> = instances.filter(|it| it.consumer.process == ProcessState::Alive).collect();
        let configs = scenario.groups.iter().filter(|it| it.name == group.id).flat_map(|it| &it.configs);
        let replicas = configs.filter(|(key, _)| key == STANDBY_REPLICAS).map(|(_, value)| value.clone()).next();
        let replicas = replicas.or_else(|| scenario.node_config.static_value("group.streams.num.standby.replicas"));
        let replicas = replicas.and_then(|count| count.parse().ok());
        let tasks = || instances.iter().flat_map(|it| it.streams.iter().flat_map(|it| &it.tasks));
        for instance in &instances {
            let name = &instance.consumer.name;
            let member = group.members.iter().find(|it| instance.consumer.member_id.as_ref() == Some(&it.id));
            let Some(assigned) = member.and_then(|it| it.tasks.as_ref()).map(|it| &it.assigned) else {
                return Some(format!("{name} is not a member of {}", group.id));
            };
            let own = instance.streams.iter().flat_map(|it| &it.tasks);
            let expected = assigned.active.iter().chain(&assigned.standby).map(TaskId::to_string);
            if !own.clone().map(|task| task.id.clone()).eq(expected) {
                return Some(format!("{name} does not run {assigned}"));
            }
            let config = scenario.applications().find(|it| it.consumer.id == instance.consumer.id)?;
            let stateful = config.topology().stateful_topics();
            for task in own.filter(|task| task.partitions.iter().any(|it| stateful.contains(&it.topic))) {
                let standbys = tasks().filter(|it| it.is_standby && it.id == task.id).count();
                if standbys < replicas.unwrap_or(0).min(instances.len() - 1) {
                    return Some(format!("task {} of {} has {standbys} standby tasks", task.id, group.id));
                }
            }
        }
    }
    None
}
