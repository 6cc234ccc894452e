//! View models derived from a cluster view. They are small values that compare equal when nothing visible has changed,
//! which avoids re-rendering.

mod api;
pub mod application;
pub mod directories;
pub mod group;
mod lifecycle;
mod pending;
pub mod rack;
pub mod reassign;
pub mod record;
pub mod sample;
pub mod screen;
pub mod security;
mod seen;
pub mod share;
pub mod subject;
pub mod tiered;
mod transaction;

pub use lab_common::text::count;
use lab_common::{
    id::{NodeId, TopicPartition},
    text::plural,
};
pub use lab_diagnosis::cluster::{
    brokers, controllers, headlines, is_down, is_internal, is_internal_topic, list, runs,
};
pub(crate) use lab_diagnosis::reconciliation;
use lab_runtime::{
    trace::Names,
    view::{
        ApplicationPhase, ApplicationView, ClusterView, ConsumerView, GroupState, Headline, NodeState, NodeView,
        ProcessState, RemoteStorageFault, TransactionPhase,
    },
};

pub use self::{
    api::{Family, api_mark, external_end},
    lifecycle::lifecycle,
    pending::summarize,
    record::{RecordId, transaction_description},
    transaction::{phase_label, state_label, transactional_label},
};
pub(crate) use self::{pending::needs_time, seen::is_seen};

pub fn headline(view: &ClusterView, name: &TopicPartition) -> Option<Headline> {
    headlines(view).into_iter().find(|it| it.partition.name == *name)
}

/// Whether the active controller has fenced this broker.
pub fn fenced(view: &ClusterView, broker: NodeId) -> bool {
    let active = view.active_controller().and_then(|n| n.controller.as_ref()?.active.as_ref());
    active.is_some_and(|active| active.brokers.iter().any(|b| b.id == broker && b.fenced))
}

/// Whether the cluster has no active fault: every node is alive and unfenced, every external system (such as a
/// database) is running, and neither a network link nor remote storage is cut or slowed.
pub(crate) fn is_fault_free(view: &ClusterView) -> bool {
    let runs = |node: &NodeView| view.state_of(node) == NodeState::Alive;
    view.nodes.iter().all(runs)
        && view.externals.iter().all(|it| it.process == ProcessState::Alive)
        && view.links.iter().all(|link| !link.cut && link.extra_ms == 0)
        && view.remote_storage.as_ref().is_none_or(|store| store.fault == RemoteStorageFault::None)
}

/// Whether the cluster has no pending work that would finish on its own.
///
/// There must be no active fault, no record waiting in a producer, and no open transaction. Applications must have
/// nothing to process or retry, and every running group consumer must be in a stable group and hold no locks.
pub(crate) fn is_quiescent(view: &ClusterView) -> bool {
    let mut replicas = brokers(view).flat_map(|(_, broker)| &broker.replicas).filter(|replica| replica.is_leader);
    // A live producer with an open transaction will still commit or abort it.
    let ends =
        |phase| matches!(phase, TransactionPhase::Open | TransactionPhase::Committing | TransactionPhase::Aborting);
    let nobody_waits =
        view.producers().all(|p| p.waiting == 0 && !(p.process == ProcessState::Alive && ends(p.transaction)));
    // A running consumer that has not joined its group yet will still join it.
    let groups = view.groups();
    let is_member = |c: &ConsumerView| {
        let mut stable = groups.iter().filter(|group| group.state == GroupState::Stable);
        stable.any(|group| group.members.iter().any(|member| Some(&member.id) == c.member_id.as_ref()))
    };
    let all_joined =
        view.consumers().filter(|c| c.process == ProcessState::Alive && c.group_id.is_some()).all(is_member);
    // An application leaves a record in a retry topic unread until it is due.
    let is_busy = |it: &ApplicationView| {
        let has_work = it.phase != ApplicationPhase::Polling
            || it.consumer.positions.iter().any(|p| p.position < p.high_watermark);
        it.topology.is_some() && it.consumer.process == ProcessState::Alive && has_work
    };
    // An acquired record is acknowledged, or its lock expires.
    let mut ranges = groups.iter().flat_map(|group| &group.share_partitions).flat_map(|partition| &partition.ranges);
    is_fault_free(view)
        && ranges.all(|range| range.lock.is_none())
        && !view.applications().any(is_busy)
        && nobody_waits
        && all_joined
        && directories::moving(view).is_none()
        && replicas.all(|replica| replica.last_stable_offset >= replica.high_watermark)
}

/// Returns the timing of a broker's session with the active controller, as three durations in milliseconds: the time
/// until the session expires, the time since the last heartbeat, and the session timeout. Returns `None` if the broker
/// is fenced or no active controller tracks it.
pub fn countdown(view: &ClusterView, broker: NodeId) -> Option<(u64, u64, u64)> {
    // Only an active controller tracks sessions.
    let active = view.active_controller().filter(|node| node.process == ProcessState::Alive)?;
    let active = active.controller.as_ref()?.active.as_ref()?;
    let registration = active.brokers.iter().find(|b| b.id == broker && !b.fenced)?;
    let session = registration.session_ends.ms_since(registration.last_heartbeat);
    (session > 0)
        .then(|| (registration.session_ends.ms_since(view.at), view.at.ms_since(registration.last_heartbeat), session))
}

/// Returns the consumers that are not in a group. A consumer that is down or part of an application is included only if
/// it has a position in some partition. Applications that read no topics are therefore left out.
pub fn without_group(view: &ClusterView) -> Vec<ConsumerView> {
    let is_application = |c: &ConsumerView| view.applications().any(|it| it.consumer.id == c.id);
    let ran = |c: &ConsumerView| c.process != ProcessState::Down && !is_application(c) || !c.positions.is_empty();
    let alone = |c: &&ConsumerView| c.group_id.is_none() && ran(c);
    view.consumers().filter(alone).cloned().collect()
}

/// Returns the lag of a consumer without a group. A busy one does not fetch, so its own high watermark is out of date.
pub fn lag_of(view: &ClusterView, consumer: &ConsumerView) -> i64 {
    let lags = consumer.positions.iter().filter(|it| it.position >= 0).map(|it| {
        let end = view.furthest_replica(&it.name).map_or(0, |log| log.high_watermark);
        (end.max(it.high_watermark) - it.position).max(0)
    });
    lags.sum()
}

/// Formats a number, or returns `unknown` if it is negative. A negative number stands for a value that the cluster does
/// not report, as can happen when the page is attached to an external cluster.
pub fn number_or_unknown(number: impl Into<i64>) -> String {
    let number = number.into();
    if number < 0 { "unknown".into() } else { number.to_string() }
}

/// Returns a partition's description for screen readers, in the fixed format `leader broker 1, epoch 3, in-sync 1 2 3,
/// high watermark 41, log end 42`.
pub fn partition_description(h: &Headline) -> String {
    let leader = if h.partition.leader < 0 { "none".into() } else { format!("broker {}", h.partition.leader) };
    format!(
        "leader {leader}, epoch {}, in-sync {}, high watermark {}, log end {}",
        h.partition.leader_epoch,
        list(&h.partition.isr, " "),
        h.high_watermark,
        h.log_end_offset
    )
}

/// Returns a broker's accessible description: `alive, rack b, leads orders-0, follows orders-1 (in sync)`.
pub fn broker_description(view: &ClusterView, node: &NodeView, headlines: &[Headline]) -> String {
    let condition = view.state_of(node);
    let mut words = vec![condition.name().to_string()];
    if condition != NodeState::Fenced && fenced(view, node.id) {
        words.push("fenced".into());
    }
    words.extend(node.rack.as_ref().map(|rack| format!("rack {rack}")));
    for h in headlines.iter().filter(|h| h.partition.replicas.contains(&node.id)) {
        let name = &h.partition.name;
        words.push(if h.partition.leader == node.id.0 {
            format!("leads {name}")
        } else if h.partition.isr.contains(&node.id) {
            format!("follows {name} (in sync)")
        } else {
            format!("holds {name} (out of sync)")
        });
    }
    let disks = node.broker.iter().flat_map(|broker| &broker.directories);
    words.extend(disks.map(|directory| format!("{} ({})", directory.path, directories::state(directory))));
    words.extend(group::coordinated_by(view, node.id).into_iter().map(|id| format!("coordinates group {id}")));
    words.join(", ")
}

/// Returns a one-paragraph text description of the cluster: how many nodes are up, and the state of each broker and
/// partition.
pub fn describe(view: &ClusterView) -> String {
    let headlines = headlines(view);
    let brokers = brokers(view)
        .map(|(node, _)| format!("{}: {}", view.name(node.id), broker_description(view, node, &headlines)));
    let partitions = headlines.iter().map(|h| format!("{}: {}", h.partition.name, partition_description(h)));
    let all: Vec<String> = brokers.chain(partitions).collect();
    format!("{}. {}.", nodes_up_summary(view), all.join(". "))
}

/// Returns a summary such as `2 of 3 brokers up, 3 of 3 controllers`.
pub(crate) fn nodes_up_summary(view: &ClusterView) -> String {
    let up = |node: &&NodeView| node.process != ProcessState::Down;
    let serves = |node: &&NodeView| view.state_of(node) == NodeState::Alive;
    let (all_brokers, all_controllers) = (brokers(view).count(), controllers(view).count());
    let (brokers, controllers) =
        (brokers(view).map(|(n, _)| n).filter(serves).count(), controllers(view).filter(up).count());
    let of = |all: usize, what: &str| format!("of {all} {}", plural(all, what));
    let brokers = format!("{brokers} {} up", of(all_brokers, "broker"));
    format!("{brokers}, {controllers} {}", of(all_controllers, "controller"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{backend::Sim, words::with_names};

    #[test]
    fn time_runs_on_for_a_producer_that_has_a_transaction_to_end() {
        let producers =
            "producer P1 transactional.id=shop transaction=40000,P2.transactional.id=shop,P2.transaction=100";
        let mut sim = Sim::after(&format!("sandbox,quiet,{producers}"), &[]);
        for producer in [1001, 1002].map(|id| Some(NodeId(id))) {
            let (topic, value) = ("orders".into(), "coffee".into());
            sim.act(&lab_runtime::view::Action::Produce { producer, topic, partition: None, key: None, value })
                .unwrap();
            sim.seek(sim.now().plus_ms(5000));
        }
        assert!(!is_quiescent(&sim.view()), "P1 does not know yet that it was replaced");
        sim.seek(sim.now().plus_ms(40_000));
        assert!(is_quiescent(&sim.view()));
    }

    #[test]
    fn time_runs_on_for_a_consumer_that_has_to_join() {
        let mut sim = Sim::after("groups,quiet", &["kill A", "start A"]);
        assert!(!is_quiescent(&sim.view()));
        sim.seek(sim.now().plus_ms(60_000));
        assert!(is_quiescent(&sim.view()));
    }

    #[test]
    fn a_broker_that_has_not_registered_is_not_up() {
        let sim = Sim::after("sandbox,quiet", &["kill 1", "start 1"]);
        assert_eq!(nodes_up_summary(&sim.view()), "2 of 3 brokers up, 3 of 3 controllers");
    }

    #[test]
    fn one_thing_is_not_many_and_clients_have_names() {
        let sim = Sim::after("fan-out", &["topics create shop 2 3", "add-consumer", "kill A", "stop 1"]);
        let view = sim.view();
        for text in sim.events_since(0).iter().map(|event| event.text(&view)) {
            for wrong in [" 1 partitions", " 1 bytes", " 1 records", " 1 members", "Broker 1000", "its disk stays"] {
                assert!(!text.contains(wrong), "{text}");
            }
        }
        assert_eq!(with_names(&view, "kill 1104"), "kill D");
    }
}
