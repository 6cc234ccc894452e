//! The phases of a group's latest rebalance, and the pauses that it caused, read from the events.

use lab_common::{
    id::TopicPartition,
    sorted::{SortedMap, SortedSet},
};
use lab_runtime::{
    seam::Time,
    trace::{Event, EventKind},
    view::{GroupState, GroupView},
};

use crate::state::model::health::count;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Phases {
    /// (name, detail text) for each of the four rebalance phases in order, such as `("Revoke", "3 partitions")`.
    pub all: [(&'static str, String); 4],
    /// The index in `all` of the rebalance phase in progress, or 4 when the group is stable.
    pub current: usize,
    /// The index in `all` of the first incomplete rebalance phase. It can be lower than `current`: in an eager
    /// rebalance, some members rejoin while others are still revoking partitions.
    pub first_open: usize,
}

/// One phase, as the line above the scene shows it.
pub(super) struct Step {
    pub name: String,
    /// The name in the narrow layout, which omits `detail`.
    pub short: String,
    pub detail: String,
    /// The name by which lessons highlight this phase, if any.
    pub part: Option<&'static str>,
}

impl Step {
    pub(super) fn new(name: &str, detail: String) -> Self {
        Self { name: name.into(), short: name.split(' ').next().unwrap_or_default().into(), detail, part: None }
    }
}

/// A summary of a consumer group's latest rebalance. `revoked` is the number of partitions that the members gave up.
#[derive(Default)]
struct Round {
    revoked: usize,
    /// Whether this is the second round of a cooperative rebalance. Members trigger that round by rejoining after they
    /// have revoked partitions in the first.
    is_second: bool,
}

fn latest_round(group: &str, events: &[Event]) -> Round {
    let (mut round, mut has_started, mut revoked_before) = (Round::default(), false, 0);
    let (mut has_left, mut seen) = (false, SortedSet::new());
    for event in events.iter().rev() {
        match &event.kind {
            EventKind::PartitionsRevoked { group: id, partitions, .. } if id == group => {
                revoked_before += if has_started { partitions.len() } else { 0 };
                seen.extend(partitions);
            }
            EventKind::RebalanceStarted { group: id, .. } if id == group => has_started = true,
            EventKind::MemberLeft { group: id, .. } if id == group => has_left = true,
            EventKind::GenerationBegan { group: id, .. } if id == group && has_started => {
                round.is_second = revoked_before > 0 && !has_left;
                break;
            }
            _ => {}
        }
    }
    Round { revoked: seen.len(), ..round }
}

impl Phases {
    /// Returns the four phases of the latest rebalance of `group`, and which one is in progress. `events` is the
    /// history up to now, and `unowned` is the number of partitions that no member is reading.
    pub(super) fn of(group: &GroupView, events: &[Event], unowned: usize) -> Self {
        let round = latest_round(&group.id, events);
        let is_joining = group.state == GroupState::PreparingRebalance;
        let members = group.members.len();
        let joined =
            if is_joining { group.members.iter().filter(|member| member.awaiting_join).count() } else { members };
        let (revoked, joined) =
            (count(round.revoked, "partition"), format!("{joined} of {}", count(members, "member")));
        let is_rebalancing = is_joining || group.state == GroupState::CompletingRebalance;
        let generation =
            if is_joining { "Next generation".to_owned() } else { format!("Generation {}", group.generation) };
        if group.protocol.contains("cooperative") {
            let first = if round.is_second { "Round 1".to_owned() } else { format!("Round 1: {joined}") };
            let second = if round.is_second { format!("Round 2: {joined}") } else { "Round 2".to_owned() };
            let current = match (round.is_second, is_joining) {
                (true, true) => 2,
                (true, false) if is_rebalancing || unowned > 0 => 3,
                (false, _) if is_rebalancing => 0,
                (false, _) if unowned > 0 => 1,
                _ => 4,
            };
            return Self {
                all: [("Join and sync", first), ("Revoke", revoked), ("Rejoin", second), ("Assign", generation)],
                current,
                first_open: current,
            };
        }
        let leader = group.members.iter().find(|member| Some(&member.id) == group.leader.as_ref());
        let assigner =
            leader.map_or_else(|| "By the group leader".to_owned(), |leader| format!("By leader {}", leader.client_id));
        let current = match group.state {
            GroupState::PreparingRebalance if round.revoked == 0 && unowned == 0 => 0,
            GroupState::PreparingRebalance => 1,
            GroupState::CompletingRebalance => 2,
            _ if unowned > 0 => 3,
            _ => 4,
        };
        let first_open =
            if is_joining && group.members.iter().any(|member| !member.awaiting_join) { 0 } else { current };
        let all = [("Revoke", revoked), ("Rejoin", joined), ("Assign", assigner), ("Resume", generation)];
        Self { all, current, first_open }
    }
}

/// Returns each partition's consumption pauses as (start, end) times. A pause lasts from the partition's revocation
/// until its next assignment, or until `now` if it is still unassigned.
pub(crate) fn pauses(events: &[Event], now: Time) -> SortedMap<&TopicPartition, Vec<(Time, Time)>> {
    let (mut pauses, mut since) = (SortedMap::<_, Vec<_>>::new(), SortedMap::new());
    for event in events {
        match &event.kind {
            EventKind::PartitionsRevoked { partitions, .. } => {
                since.extend(partitions.iter().map(|name| (name, event.at)))
            }
            EventKind::PartitionsAssigned { partitions, .. } => {
                for name in partitions {
                    pauses.entry(name).or_default().extend(since.remove(name).map(|from| (from, event.at)));
                }
            }
            _ => {}
        }
    }
    since.into_iter().for_each(|(name, from)| pauses.entry(name).or_default().push((from, now)));
    pauses
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Sim;

    /// Simulates a third consumer joining a group with the given assignment `strategy`. Returns the names of the
    /// rebalance phases shown, in order. The name `stable` means that no rebalance is in progress.
    fn phases_of_a_join(strategy: &str) -> Vec<&'static str> {
        let members = "consumer A subscribe=orders group.id=g,consumer B subscribe=orders group.id=g,consumer C subscribe=orders group.id=g runs=later";
        let scenario = format!(
            "controllers=1,brokers=1,offsets.topic.num.partitions=1,topic orders partitions=6 rf=1,{members},partition.assignment.strategy={strategy},opens=15000"
        );
        let mut sim = Sim::after(&scenario, &[]);
        sim.act(&lab_runtime::view::Action::AddConsumer { consumer: None }).unwrap();
        let (mut seen, mut events) = (Vec::new(), sim.events_since(0));
        for _ in 0..4000 {
            sim.seek(sim.now().plus_ms(2));
            if sim.event_count() == events.len() {
                continue;
            }
            events.extend(sim.events_since(events.len()));
            let view = sim.view();
            let unowned = 6 - view.consumers().map(|consumer| consumer.positions.len()).sum::<usize>();
            let phases = Phases::of(&view.groups()[0], &events, unowned);
            seen.push(phases.all.get(phases.current).map_or("stable", |(name, _)| *name));
        }
        seen.dedup();
        seen
    }

    #[test]
    fn an_eager_rebalance_has_one_round_and_a_cooperative_one_has_two() {
        assert_eq!(phases_of_a_join("range"), ["stable", "Revoke", "Rejoin", "Assign", "Resume", "stable"]);
        let cooperative = phases_of_a_join("cooperative-sticky");
        assert_eq!(cooperative[1], "Join and sync");
        assert_eq!(cooperative[cooperative.len() - 4..], ["Revoke", "Rejoin", "Assign", "stable"]);
    }
}
