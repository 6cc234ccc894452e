//! The view model of a consumer group: its members and their partitions, and the phase and duration of a rebalance.

use std::collections::BTreeMap;

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
    sorted::SortedSet,
    text::tenths,
};
use lab_runtime::{
    machine::Time,
    metrics::LagStatus,
    trace::{Event, EventKind, GroupEvent},
    view::{ClusterView, ConsumerView, GroupState, GroupType, GroupView, MemberView, ProcessState},
};

use super::{
    reconciliation::{self, Move},
    share::{self, SharePartition},
};

/// A consumer group as the page shows it. It combines the group coordinator's state with each consumer's own state,
/// where that is available.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Group {
    pub id: String,
    pub group_type: GroupType,
    /// The group's state, which is `Unknown` while the group has no coordinator.
    pub state: GroupState,
    /// The generation of a classic group, or else the group epoch.
    pub generation: i32,
    /// The group epoch for which the target assignment was computed. `None` for a classic group.
    pub assignment_epoch: Option<i32>,
    /// The total lag, or `None` while the group has no committed offset (in a share group, no start offset) or no
    /// coordinator.
    pub lag: Option<i64>,
    /// The trend of the lag, which `Lab::judge_lag` fills in once the group has been observed for long enough.
    pub status: Option<LagStatus>,
    /// A description of the current rebalance phase and its duration, such as `waiting for A to join, 1.2 s`. Empty
    /// while the group is stable.
    pub step: String,
    pub protocol: String,
    pub coordinator: Option<NodeId>,
    pub members: Vec<Member>,
    /// Partitions that are assigned or have a committed offset, but that no member is reading.
    pub unread: Vec<PartitionProgress>,
    /// A share group's progress. Its members share their partitions, so they have no progress of their own.
    pub share_partitions: Vec<SharePartition>,
    /// A stopped consumer that is configured for this group, which the user could start to add a member. `None` if
    /// there is none, or if this is unknown, as on a live cluster.
    pub spare: Option<NodeId>,
}

impl Group {
    /// Removes the words that say why the group or a member does not read. Assignments, offsets and processes remain.
    pub fn remove_explanations(&mut self) {
        self.step.clear();
        for member in &mut self.members {
            member.words = match member.process {
                ProcessState::Down => "down",
                ProcessState::Paused => "paused",
                ProcessState::Stopping => "stopping",
                ProcessState::Alive if self.group_type == GroupType::Share => continue,
                ProcessState::Alive => "",
            }
            .into();
            member.shares.iter_mut().for_each(|share| share.words.clear());
        }
    }

    /// Returns the glossary term for `generation` in this type of group.
    pub fn epoch_name(&self) -> &'static str {
        if self.group_type.is_classic() { "generation" } else { "group epoch" }
    }

    /// Returns the partitions in which the group has made progress, or that are assigned to it.
    pub fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        let progress = self.members.iter().flat_map(|member| &member.shares).chain(&self.unread);
        progress.map(|it| &it.partition).chain(self.share_partitions.iter().map(|it| &it.name))
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Member {
    /// The group member's display name: the consumer's name, such as `A`, or else its client id.
    pub name: String,
    /// The ID at which its wires end.
    pub node: NodeId,
    /// The node id of the member's consumer process, which the page can stop, kill or start. `None` for an external
    /// client, which the page cannot control.
    pub consumer: Option<NodeId>,
    /// Whether the consumer is part of a consume-transform-produce application. Such a consumer has its control buttons
    /// on the application's box in the diagram, not in the group's member list.
    pub is_application: bool,
    pub process: ProcessState,
    /// The time that the consumer spends processing each record, in milliseconds.
    pub processing_ms: u64,
    /// Whether the member is the group leader, which computes the assignment.
    pub leads: bool,
    /// The member epoch, in a consumer group (KIP-848).
    pub epoch: Option<i32>,
    /// Whether the member still uses the classic protocol in a consumer group, during a migration.
    pub is_classic: bool,
    /// The `group.instance.id` of a static member (KIP-345).
    pub instance_id: Option<String>,
    pub shares: Vec<PartitionProgress>,
    /// The member's status text, such as `leaving` or `joined, waiting for the others`.
    pub words: String,
}

/// A consumer group's progress in one partition: the consumer's position, the committed offset and the high watermark.
#[derive(Clone, Debug, PartialEq)]
pub struct PartitionProgress {
    pub partition: TopicPartition,
    /// The consumer's position, or -1 if it is unknown.
    pub position: i64,
    /// The group's committed offset in this partition, or -1 if there is none.
    pub committed: i64,
    pub high_watermark: i64,
    /// A status text such as `not read for 1.2 s`. Empty while a member reads the partition.
    pub words: String,
}

impl PartitionProgress {
    /// The lag from the committed offset, as Kafka's tools compute it. `None` without a committed offset.
    pub fn lag(&self) -> Option<i64> {
        (self.committed >= 0).then(|| (self.high_watermark - self.committed).max(0))
    }
}

/// Returns the view model of every consumer group. `events` is the cluster's event history up to now. It is used to
/// compute how long a rebalance has lasted, and how long a partition has gone unread.
pub fn groups(view: &ClusterView, events: &[Event]) -> Vec<Group> {
    let coordinated = view.groups();
    let running = view.consumers().filter(|c| c.process != ProcessState::Down);
    let mut ids: Vec<&str> = running.filter_map(|c| c.group_id.as_deref()).collect();
    ids.extend(coordinated.iter().map(|group| group.id.as_str()));
    ids.order_by_key(|id| sort_key(view, id));
    ids.dedup();
    let high_watermarks = view.headline().into_iter().map(|h| (h.partition.name, h.high_watermark)).collect();
    let of = |id| {
        let coordinator_has = coordinated.iter().find(|group| group.id == id);
        let group_type = coordinator_has.map_or_else(|| configured_type(view, id), |group| group.group_type);
        let is_share = group_type == GroupType::Share;
        let share_partitions = if is_share { share::partitions(view, id, coordinator_has) } else { Vec::new() };
        Reader { view, events, group: coordinator_has, group_type, share_partitions, high_watermarks: &high_watermarks }
            .group(id)
    };
    ids.into_iter().map(of).collect()
}

/// Returns the type of group that the consumers of the group `id` are configured for.
pub(crate) fn configured_type(view: &ClusterView, id: &str) -> GroupType {
    let consumers = || view.consumers().filter(|c| c.group_id.as_deref() == Some(id));
    if consumers().any(|c| c.share.is_some()) {
        GroupType::Share
    } else if consumers().any(|c| c.consumer_protocol) {
        GroupType::Consumer
    } else {
        GroupType::Classic
    }
}

/// Returns the sort key of the consumer group `id`. Groups are ordered by where their first consumer appears among all
/// consumers, so that adding a group does not move the others.
fn sort_key<'a>(view: &ClusterView, id: &'a str) -> (usize, &'a str) {
    let first = view.consumers().position(|c| c.group_id.as_deref() == Some(id));
    (first.unwrap_or(usize::MAX), id)
}

/// Returns the (group id, type, generation) of the group that the page lists first, or `None` if there is no group.
pub fn first(view: &ClusterView) -> Option<(String, GroupType, i32)> {
    let groups = view.groups();
    let first = groups.iter().min_by_key(|group| sort_key(view, &group.id))?;
    Some((first.id.clone(), first.group_type, first.generation))
}

/// Returns the ids of the consumer groups whose coordinator is `broker`.
pub(crate) fn coordinated_by(view: &ClusterView, broker: NodeId) -> Vec<String> {
    view.groups().into_iter().filter(|group| group.coordinator == broker).map(|group| group.id).collect()
}

struct Reader<'a> {
    view: &'a ClusterView,
    events: &'a [Event],
    group: Option<&'a GroupView>,
    group_type: GroupType,
    share_partitions: Vec<SharePartition>,
    high_watermarks: &'a BTreeMap<TopicPartition, i64>,
}

impl Reader<'_> {
    fn group(&self, id: &str) -> Group {
        let mine = |c: &&ConsumerView| c.group_id.as_deref() == Some(id);
        let coordinator_has = self.group.map_or(&[][..], |group| &group.members);
        let mut members: Vec<Member> = coordinator_has.iter().map(|member| self.member(member)).collect();
        // A running consumer that is not a member yet is shown as joining.
        let known = |c: &&ConsumerView| members.iter().any(|member| member.consumer == Some(c.id));
        let coming = self.view.consumers().filter(mine).filter(|c| c.process != ProcessState::Down && !c.foreign);
        let coming: Vec<Member> = coming.filter(|c| !known(c)).map(|c| self.non_member(c)).collect();
        members.extend(coming);
        members.order_by(|a, b| a.name.cmp(&b.name));
        // Two clients may have the same name.
        for i in (1..members.len()).rev() {
            let same = members[..i].iter().filter(|m| m.name == members[i].name).count();
            if same > 0 {
                members[i].name = format!("{} {}", members[i].name, same + 1);
            }
        }
        let state = self.group.map(|group| group.state).unwrap_or_default();
        // Right after a rebalance, no member has reported its partitions yet.
        // Between the rounds of a cooperative rebalance, the revoked partitions are still to be assigned (KIP-429).
        let unread = self.unread(&members);
        let is_shared = unread.is_empty() && members.iter().any(|member| !member.shares.is_empty());
        for member in members.iter_mut().filter(|m| m.words.is_empty() && m.shares.is_empty()) {
            member.words = match state {
                GroupState::Stable if is_shared => "idle: no partition left to assign",
                GroupState::Stable => "no partition assigned yet",
                _ => "nothing assigned",
            }
            .into();
        }
        let shares = members.iter().flat_map(|member| &member.shares).chain(&unread);
        Group {
            step: self.rebalance_status(id, state),
            lag: lag(shares).or_else(|| self.share_partitions.iter().filter_map(|it| it.lag).reduce(|a, b| a + b)),
            status: None,
            group_type: self.group_type,
            assignment_epoch: self.group.and_then(|group| group.assignment_epoch),
            share_partitions: self.share_partitions.clone(),
            unread,
            spare: self.view.consumers().filter(mine).find(|c| c.process == ProcessState::Down).map(|c| c.id),
            id: id.to_owned(),
            generation: self.group.map_or(-1, |group| group.generation),
            protocol: self.group.map(|group| group.protocol.clone()).unwrap_or_default(),
            coordinator: self.group.map(|group| group.coordinator),
            state,
            members,
        }
    }

    fn consumer_of(&self, member: &MemberView) -> Option<&ConsumerView> {
        // A static member's consumer has no member ID between its stop and its next JoinGroup response.
        let is_returning = |c: &&ConsumerView| {
            let has_no_id = c.member_id.as_deref().is_none_or(str::is_empty);
            member.instance_id.is_some() && !c.foreign && c.name == member.client_id && has_no_id
        };
        let current = self.view.consumers().find(|c| c.member_id.as_deref() == Some(member.id.as_str()));
        current.or_else(|| self.view.consumers().find(is_returning))
    }

    fn name_of(&self, member: &MemberView) -> String {
        let client = || if member.client_id.is_empty() { "unnamed".to_owned() } else { member.client_id.clone() };
        self.consumer_of(member).map_or_else(client, |consumer| consumer.name.clone())
    }

    fn member(&self, member: &MemberView) -> Member {
        let consumer = self.consumer_of(member);
        // If a lab consumer with this name now has another member ID, it was restarted, and this member is its previous
        // incarnation.
        let lives_anew = |c: &ConsumerView| {
            !c.foreign && c.name == member.client_id && c.member_id.as_deref().is_some_and(|id| !id.is_empty())
        };
        let is_former = member.instance_id.is_none() && self.view.consumers().any(lives_anew);
        let process = consumer.map_or(if is_former { ProcessState::Down } else { ProcessState::Alive }, |c| c.process);
        let gone = process == ProcessState::Down || process == ProcessState::Paused;
        // Use the consumer's own positions, or the coordinator's assignment if the client is external, down or paused.
        let reported = consumer.filter(|c| !gone && !c.foreign);
        let shares = reported.map_or(&member.partitions, |c| &c.positions);
        let has_not_heard = shares.is_empty() && !member.partitions.is_empty();
        let reconciled = if self.group_type == GroupType::Consumer { self.group } else { None };
        let shares = shares.iter().filter(|_| self.group_type != GroupType::Share).map(|p| {
            let partition = p.name.clone();
            let change = || reconciled.and_then(|group| Move::of(group, member, &partition)).map_or("", Move::word);
            let words = if gone { self.unread_status(&partition) } else { change().to_owned() };
            self.share(partition, p.position, words)
        });
        let progress = reconciled.and(member.reconciliation.as_ref());
        let session = || {
            let left = member.session_ends.map_or(0, |ends| ends.ms_since(self.view.at));
            format!("its session ends in {}", tenths(left))
        };
        let preparing = self.group.is_some_and(|group| group.state == GroupState::PreparingRebalance);
        let words = match process {
            ProcessState::Down => format!("down; {}", session()),
            ProcessState::Paused => format!("paused; {}", session()),
            ProcessState::Stopping => "leaving".into(),
            ProcessState::Alive if self.group_type == GroupType::Share => self.share_status(member),
            ProcessState::Alive
                if let Some((_, status)) = reconciled.and_then(|it| reconciliation::member_status(it, member)) =>
            {
                status
            }
            ProcessState::Alive if member.awaiting_join && preparing => "joined, waiting for the others".into(),
            ProcessState::Alive if member.awaiting_join => "rejoining".into(),
            ProcessState::Alive if member.awaiting_sync => "awaiting assignment".into(),
            ProcessState::Alive if preparing => "must rejoin".into(),
            ProcessState::Alive if has_not_heard => "awaiting assignment".into(),
            ProcessState::Alive => String::new(),
        };
        Member {
            name: self.name_of(member),
            node: lab_picture::activity::member_node(self.view, member),
            consumer: consumer.filter(|c| !c.foreign).map(|c| c.id),
            is_application: consumer.is_some_and(|c| self.is_application(c)),
            process,
            processing_ms: consumer.map_or(0, |c| c.processing_ms),
            leads: self.group.is_some_and(|group| group.leader.as_ref() == Some(&member.id)),
            epoch: progress.map(|it| it.epoch),
            is_classic: progress.is_some_and(|it| it.is_classic),
            instance_id: member.instance_id.clone(),
            shares: shares.collect(),
            words,
        }
    }

    /// Returns the status text of a share group's member, such as `jobs-0: holds 2 records, lock ends in 12.0 s`.
    fn share_status(&self, member: &MemberView) -> String {
        let assigned = match &member.partitions[..] {
            [] => return "no partition assigned yet".into(),
            [only] => only.name.to_string(),
            all => format!("{} partitions", all.len()),
        };
        if !share::are_locks_known(&self.share_partitions) {
            return assigned;
        }
        let held = share::held(&self.share_partitions, &member.id);
        format!("{assigned}: {}", held.map_or_else(|| "holds no records".into(), share::held_text))
    }

    fn is_application(&self, consumer: &ConsumerView) -> bool {
        self.view.applications().any(|application| application.consumer.id == consumer.id)
    }

    /// Builds the member list entry for a running consumer that the coordinator does not count as a member, because it
    /// has not joined yet or has been evicted.
    fn non_member(&self, consumer: &ConsumerView) -> Member {
        let out =
            if self.group.is_some() && consumer.process == ProcessState::Alive { "evicted, still reading" } else { "" };
        let share = |p: &lab_runtime::view::PositionView| self.share(p.name.clone(), p.position, out.into());
        let words = match consumer.process {
            ProcessState::Stopping => "leaving",
            ProcessState::Paused => "paused, and out of the group",
            // The consumer keeps its old assignment until it learns otherwise.
            _ if self.group.is_none() && !consumer.positions.is_empty() => "cannot find a coordinator",
            _ if !consumer.positions.is_empty() => "unaware that it was evicted",
            _ => "requesting to join",
        };
        Member {
            name: consumer.name.clone(),
            node: consumer.id,
            consumer: Some(consumer.id),
            is_application: self.is_application(consumer),
            process: consumer.process,
            processing_ms: consumer.processing_ms,
            leads: false,
            epoch: None,
            is_classic: false,
            instance_id: None,
            shares: consumer.positions.iter().filter(|_| self.group_type != GroupType::Share).map(share).collect(),
            words: words.into(),
        }
    }

    fn share(&self, partition: TopicPartition, position: i64, words: String) -> PartitionProgress {
        let committed = self.group.and_then(|group| group.committed.iter().find(|(p, _)| *p == partition));
        PartitionProgress {
            position,
            committed: committed.map_or(-1, |(_, offset)| *offset),
            high_watermark: self.high_watermarks.get(&partition).copied().unwrap_or(-1),
            partition,
            words,
        }
    }

    /// Returns the partitions that are assigned or have a committed offset, but that no member is reading.
    fn unread(&self, members: &[Member]) -> Vec<PartitionProgress> {
        let Some(group) = self.group.filter(|_| self.group_type != GroupType::Share) else { return Vec::new() };
        let given = group.members.iter().flat_map(|m| &m.partitions);
        let mut all: SortedSet<TopicPartition> = given.map(|p| p.name.clone()).collect();
        let targets = group.members.iter().flat_map(|m| &m.reconciliation).flat_map(|it| &it.target);
        all.extend(targets.cloned());
        all.extend(group.committed.iter().map(|(partition, _)| partition.clone()));
        for share in members.iter().flat_map(|m| &m.shares) {
            all.remove(&share.partition);
        }
        let share = |partition: TopicPartition| {
            let words = self.unread_status(&partition);
            self.share(partition, -1, words)
        };
        all.into_iter().map(share).collect()
    }

    /// Returns the status text for a partition that no group member is reading, such as `not read for 1.2 s`. The
    /// duration is the time since the partition was revoked or its consumer stopped, and is omitted if unknown.
    fn unread_status(&self, partition: &TopicPartition) -> String {
        let ours = |group: &String, partitions: &[TopicPartition]| {
            self.group.is_none_or(|own| own.id == *group) && partitions.contains(partition)
        };
        let since = self.events.iter().enumerate().rev().find_map(|(i, event)| match &event.kind {
            EventKind::PartitionsRevoked { group, partitions, .. } if ours(group, partitions) => Some(Some(event.at)),
            // The partition was last assigned, not revoked, so find when its consumer stopped.
            EventKind::PartitionsAssigned { group, partitions, .. } if ours(group, partitions) => {
                let befell = |e: &&Event| e.node == event.node && ends(&e.kind);
                Some(self.events[i..].iter().find(befell).map(|e| e.at))
            }
            _ => None,
        });
        match since.flatten() {
            Some(since) => format!("not read for {}", tenths(self.view.at.ms_since(since))),
            None => "not read".into(),
        }
    }

    /// Returns the status text for the rebalance of group `id`, such as `waiting for A to join, 1.2 s`. Empty while the
    /// group is stable.
    fn rebalance_status(&self, id: &str, state: GroupState) -> String {
        let begun =
            || self.phase_start(id).map(|at| format!(", {}", tenths(self.view.at.ms_since(at)))).unwrap_or_default();
        let Some(group) = self.group else {
            // A group that never started has not needed a coordinator.
            return self.phase_start(id).map_or_else(String::new, |_| "coordinator unavailable".into());
        };
        match state {
            GroupState::PreparingRebalance => {
                let late = group.members.iter().filter(|m| !m.awaiting_join).map(|m| self.name_of(m));
                let late: Vec<String> = late.collect();
                match late.is_empty() {
                    // An empty group waits `group.initial.rebalance.delay.ms` for more members.
                    true => format!("waiting for more members{}", begun()),
                    false => format!("waiting for {} to join{}", late.join(", "), begun()),
                }
            }
            GroupState::CompletingRebalance => {
                let leader = group.members.iter().find(|m| Some(&m.id) == group.leader.as_ref());
                let leader = leader.map_or_else(|| "the group leader".into(), |m| self.name_of(m));
                format!("{leader} is assigning{}", begun())
            }
            GroupState::Assigning | GroupState::Reconciling => {
                let status = reconciliation::group_status(group, |member| self.name_of(member));
                format!("{}{}", status.unwrap_or_default(), begun())
            }
            GroupState::Empty => "no members".into(),
            GroupState::NotReady => group.not_ready.clone().unwrap_or_default(),
            _ => String::new(),
        }
    }

    /// Returns the time at which group `id` entered its current rebalance phase. This is the last time that the group
    /// started a rebalance, or began a new generation or group epoch. Returns `None` if there is no such event.
    fn phase_start(&self, id: &str) -> Option<Time> {
        self.events.iter().rev().find_map(|event| match &event.kind {
            EventKind::RebalanceStarted { group, .. }
            | EventKind::GenerationBegan { group, .. }
            | EventKind::Group(GroupEvent::EpochBumped { group, .. })
                if group == id =>
            {
                Some(event.at)
            }
            _ => None,
        })
    }
}

/// Returns the total consumer lag of the partitions in `shares`. Partitions without a committed offset are ignored.
/// Returns `None` if no partition has one.
pub fn lag<'a>(shares: impl IntoIterator<Item = &'a PartitionProgress>) -> Option<i64> {
    shares.into_iter().filter_map(PartitionProgress::lag).reduce(|a, b| a + b)
}

fn ends(kind: &EventKind) -> bool {
    matches!(kind, EventKind::Killed | EventKind::PowerLost | EventKind::Stopped | EventKind::Paused)
}

#[cfg(test)]
mod tests {
    use lab_common::sorted::SortedSet;
    use lab_runtime::view::Action;

    use super::*;
    use crate::backend::{EventStep, Sim};

    #[test]
    fn what_is_left_of_a_member_that_was_started_again_is_down() {
        let sim = Sim::after("groups", &["kill A", "start A"]);
        let members = groups(&sim.view(), &[]).remove(0).members;
        let down: Vec<_> = members.iter().filter(|member| member.process == ProcessState::Down).collect();
        assert!(members.len() == 3 && down.len() == 1 && down[0].name.starts_with('A'), "{members:?}");
    }

    #[test]
    fn a_static_member_that_restarts_is_listed_once_at_every_instant() {
        let mut sim = Sim::after("static-members", &[]);
        let names =
            |sim: &Sim| Vec::from_iter(groups(&sim.view(), &[]).remove(0).members.into_iter().map(|it| it.name));
        let before = names(&sim);
        let node = sim.view().consumers().next().expect("a consumer").id;

        for action in [Action::Kill { node }, Action::Start { node }] {
            sim.act(&action).expect("the restart");
        }
        let end = sim.now().plus_ms(1000);
        while sim.step(EventStep::Next, false).is_some_and(|event| event.at < end) {
            assert_eq!(names(&sim), before);
        }
    }

    #[test]
    fn at_no_instant_of_a_rebalance_is_a_member_called_idle_that_has_a_share() {
        // A receives its assignment later than the others.
        let mut sim = Sim::after("fan-out", &["slow A 1 20", "slow A 2 20", "slow A 3 20"]);
        for _ in 0..4 {
            sim.act(&Action::AddConsumer { consumer: None }).expect("one more");
        }
        let (end, mut idle) = (sim.now().plus_ms(5000), SortedSet::new());
        while sim.step(EventStep::Next, false).is_some_and(|event| event.at < end) {
            let members = groups(&sim.view(), &[]).remove(0).members.into_iter();
            idle.extend(members.filter(|member| member.words.starts_with("idle")).map(|member| member.name));
        }
        assert_eq!(idle.len(), 1, "five members, four partitions: {idle:?}");
    }
}
