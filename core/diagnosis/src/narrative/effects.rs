//! Adds each effect to the narrative of its cause.

use lab_common::{hash::java_hash, id::NodeId};
use lab_protocol::wire::error::ErrorCode;
use lab_runtime::{
    command::ConsumerCommand,
    trace::{Event, EventKind, QuorumRole},
    view::Action,
};

use super::{
    Narratives,
    application::Symptom,
    facts::{Detail, Effect, Fact, NarrativeFacts, Origin},
    push_bounded,
    rebalance::Group,
};
use crate::cause::{
    self,
    groups::{client_of, group_of, sender, starts_rebalance},
    latest,
};

const OFFSETS_TOPIC: &str = "__consumer_offsets";
const MAX_FACTS: usize = 1024;
const MAX_GROUPS: usize = 256;
const MAX_WAITING: usize = 16;
/// Unexplained effects that are closer together share a narrative, such as those that one poll of a cluster finds.
const TOGETHER_MS: u64 = 500;
/// The time in which a reachable broker learns of its successor. Until then, it is not called stale.
const PROPAGATION_MS: u64 = 1000;
/// The interval at which an effect that continues is recorded again, which keeps its narrative current.
const REPEAT_MS: u64 = 20_000;

impl Narratives {
    pub(super) fn observe_effect(&mut self, event: &Event) -> Option<Origin> {
        self.identify_member(event);
        let cause = cause::trigger(event, &self.events).or_else(|| cause::indirect_cause(event, &self.events));
        let origin = cause.and_then(|cause| self.origin_of(cause)).or_else(|| self.noted_origin(event));
        if matches!(event.kind, EventKind::Stopped) && origin.is_none() {
            return Some(self.observe_action(event));
        }

        let Some(effect) = Effect::of(&event.kind) else { return origin };
        let origin = origin.unwrap_or_else(|| self.unexplained(event));
        if let Some(ballot) = self.failed_ballot(event) {
            self.add(origin, Effect::EpochSkipped, event, ballot);
        }
        if let Some(revoked) = self.revocation_before(event).cloned() {
            self.add(origin, Effect::Revoked, &revoked, Detail::None);
        }
        self.add(origin, effect, event, self.detail(event).unwrap_or(Detail::None));
        Some(origin)
    }

    /// Tells the outcome of a rebalance in the narrative of each change that it takes into account.
    pub(super) fn observe_group(&mut self, event: &Event, origin: Option<Origin>) {
        let Some(id) = group_of(&event.kind) else { return };
        if self.groups.iter().all(|it| it.id != id) {
            push_bounded(&mut self.groups, Group::new(id), MAX_GROUPS);
        }
        let Some(group) = self.groups.iter_mut().find(|it| it.id == id) else { return };

        let changes = matches!(event.kind, EventKind::MemberJoined { .. } | EventKind::MemberLeft { .. });
        if let Some(origin) = origin.filter(|_| changes || starts_rebalance(&event.kind))
            && group.waiting.iter().all(|it| it.narrative != origin.narrative)
        {
            push_bounded(&mut group.waiting, origin, MAX_WAITING);
        }

        let outcome = group.observe(event, &self.events);
        if group.is_empty() && self.ledger.is_simulated {
            group.waiting.clear();
        }
        if let Some(outcome) = outcome {
            let mut waiting = std::mem::take(&mut group.waiting);
            // On a real cluster, the lab's own consumers report their assignments after the coordinator's event.
            if waiting.is_empty() && matches!(&outcome, Detail::Moves(moves) if !moves.is_empty()) {
                waiting.extend(origin);
            }
            for origin in waiting {
                self.add(origin, Effect::Settled, event, outcome.clone());
                self.check_handover(origin, event);
            }
        } else if let Some(origin) = origin
            && matches!(event.kind, EventKind::PartitionsRevoked { .. })
            && group.waiting.iter().any(|it| it.narrative == origin.narrative)
        {
            self.add(origin, Effect::Revoked, event, Detail::None);
        }
    }

    /// A group's coordinator is the leader of its partition of `__consumer_offsets`
    /// (`GroupCoordinatorService.partitionFor`).
    pub(super) fn observe_coordinator(&mut self, event: &Event) -> Option<()> {
        match &event.kind {
            EventKind::TopicCreated { topic, partitions } if topic == OFFSETS_TOPIC => {
                self.offsets_partitions = *partitions
            }
            EventKind::PartitionChanged { partition, leader: leader @ 0.., previous_leader, .. }
                if partition.topic == OFFSETS_TOPIC && leader != previous_leader =>
            {
                let index = |group: &Group| {
                    java_hash(&group.id).checked_abs().unwrap_or(0).checked_rem(self.offsets_partitions)
                };
                let group = self.groups.iter().find(|it| !it.is_empty() && index(it) == Some(partition.partition))?;
                let origin = self.origin_of(cause::indirect_cause(event, &self.events)?)?;
                self.add(origin, Effect::CoordinatorMoved, event, Detail::Group(group.id.clone()));
            }
            _ => {}
        }
        Some(())
    }

    /// Tells a stale leader's writes in the narrative of the election that replaced it, or of its resumption since.
    pub(super) fn observe_stale_leader(&mut self, event: &Event) -> Option<()> {
        let (effect, broker, offset) = match event.kind {
            EventKind::Appended { base_offset, as_leader: true, .. } => {
                (Effect::StaleAppended, event.node, base_offset)
            }
            EventKind::BatchAcked { leader, base_offset, .. } => {
                (Effect::StaleAcknowledged, NodeId(leader), base_offset)
            }
            EventKind::ProduceAnswered { base_offset, error: 0, .. } => {
                (Effect::StaleAcknowledged, event.node, base_offset)
            }
            _ => return None,
        };
        let partition = event.kind.partition()?;
        let lineage = self.ledger.partitions.get(partition)?;
        lineage.epochs.last().filter(|current| current.leader != broker)?;

        // A response may never reach its producer, or be for a record that was replicated in time.
        if effect == Effect::StaleAcknowledged {
            self.ledger.losses.iter().rfind(|it| it.at == event.at && it.partition == *partition)?;
        }

        let epoch = lineage.epoch_at(broker, offset);
        let successor = lineage.epochs.iter().find(|it| it.number > epoch && it.leader != broker)?;
        if event.at.ms_since(successor.began) < PROPAGATION_MS {
            return None;
        }

        let replaced = latest(&self.events, &|it| {
            matches!(&it.kind, EventKind::PartitionChanged { partition: changed, leader, previous_leader, .. }
                if *previous_leader == broker.0 && leader != previous_leader && changed == partition)
        })?;
        let resumed =
            latest(&self.events, &|it| it.node == broker && it.kind == EventKind::Resumed && it.at >= replaced.at);
        self.add(self.origin_of(resumed.unwrap_or(replaced))?, effect, event, Detail::None);
        Some(())
    }

    /// Whether a fenced broker changed a group that it no longer coordinates. It cannot commit the change to
    /// `__consumer_offsets`, so no member ever sees it (`CoordinatorRuntime`).
    pub(super) fn is_of_stale_coordinator(&self, event: &Event) -> bool {
        let is_about_it = |it: &Event| match it.kind {
            EventKind::BrokerFenced { broker, .. } | EventKind::BrokerUnfenced { broker } => broker == event.node,
            _ => false,
        };
        group_of(&event.kind).is_some()
            && latest(&self.events, &is_about_it).is_some_and(|it| matches!(it.kind, EventKind::BrokerFenced { .. }))
    }

    /// Whether `event` is the first write that a partition rejects for its present ISR.
    pub(super) fn is_first_rejection(&self, event: &Event) -> bool {
        matches!(event.kind, EventKind::AppendRefused { error, .. } if error == ErrorCode::NotEnoughReplicas.code())
            && latest(&self.events, &|it| {
                it.kind.partition() == event.kind.partition() || matches!(it.kind, EventKind::ConfigChanged { .. })
            })
            .is_none_or(|it| !matches!(it.kind, EventKind::AppendRefused { .. }))
    }

    /// Notes at the end of a rebalance if the members that were stopped left nothing to be read again.
    fn check_handover(&mut self, origin: Origin, event: &Event) {
        if let Some(narrative) = self.narratives.iter_mut().rfind(|it| it.number == origin.narrative)
            && narrative.nodes().iter().any(|it| narrative.silences(*it))
            && narrative.nodes().iter().all(|it| self.application.reads.has_committed_all(*it))
        {
            narrative.add_symptom(event.at, Symptom::HandedOver);
        }
    }

    fn add(&mut self, origin: Origin, effect: Effect, event: &Event, detail: Detail) {
        let Some(narrative) = self.narrative(origin) else { return };
        let repeats = effect.recurs()
            && narrative.facts.iter().rev().any(|it| {
                (it.effect, it.event.node) == (effect, event.node) && event.at.ms_since(it.event.at) < REPEAT_MS
            });
        if !repeats && narrative.facts.len() < MAX_FACTS {
            narrative.facts.push(Fact { effect, event: event.clone(), acted: origin.acted, detail });
        }
    }

    /// With the eager protocol, the member that starts a rebalance has already revoked its partitions
    /// (`ConsumerCoordinator.onJoinPrepare`).
    fn revocation_before(&self, event: &Event) -> Option<&Event> {
        let EventKind::RebalanceStarted { .. } = event.kind else { return None };
        let client = sender(event, &self.events)?;
        let last = self.events.last().filter(|it| it.node == client && event.at.ms_since(it.at) <= TOGETHER_MS);
        last.filter(|it| matches!(it.kind, EventKind::PartitionsRevoked { lost: false, .. }))
    }

    /// On a real cluster, only a consumer's first assignment shows which member it is. The narrative of that member's join
    /// then becomes part of the narrative of the consumer's start.
    fn identify_member(&mut self, event: &Event) -> Option<()> {
        let EventKind::PartitionsAssigned { member: id, .. } = &event.kind else { return None };
        let started = latest(&self.events, &|it| it.node == event.node).filter(|it| it.kind == EventKind::Started)?;
        let joined =
            latest(&self.events, &|it| matches!(&it.kind, EventKind::MemberJoined { member, .. } if member == id))?;
        let old = self.origin_of(joined).filter(|it| it.acted.is_none())?;
        let new = self.origin_of(started)?;

        for fact in std::mem::take(&mut self.narrative(old)?.facts) {
            self.add(new, fact.effect, &fact.event, fact.detail);
        }
        let waiting = self.groups.iter_mut().flat_map(|it| &mut it.waiting);
        for origin in self.origins.iter_mut().flatten().chain(waiting).filter(|it| it.narrative == old.narrative) {
            *origin = new;
        }
        Some(())
    }

    /// Returns the narrative of the action without an event that explains `event`.
    fn noted_origin(&self, event: &Event) -> Option<Origin> {
        let explains = |narrative: &&NarrativeFacts| match (&narrative.note, &event.kind) {
            (Some(Action::CreateTopic { topic, .. }), EventKind::TopicCreated { topic: created, .. }) => {
                topic == created
            }
            (Some(Action::CreateTopic { topic, .. }), EventKind::ConfigChanged { topic: Some(changed), .. }) => {
                topic == changed && narrative.facts.first().is_some_and(|created| created.event.at == event.at)
            }
            (Some(Action::FailSync { node, .. }), EventKind::Stopped | EventKind::Directory(_)) => *node == event.node,
            // A consumer that exceeds `max.poll.interval.ms` leaves its group (KIP-62).
            (
                Some(Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms: 1.. } }),
                EventKind::MemberLeft { member, .. },
            ) => client_of(&self.events, member).is_some_and(|(node, _)| node == *consumer),
            _ => false,
        };
        let narrative = self.narratives.iter().filter(|narrative| narrative.began <= event.at).rfind(explains)?;
        Some(Origin { narrative: narrative.number, acted: Some(narrative.began) })
    }

    fn unexplained(&mut self, event: &Event) -> Origin {
        let is_alike = |narrative: &&NarrativeFacts| {
            narrative.actions.is_empty()
                && narrative.note.is_none()
                && event.at.ms_since(narrative.began) <= TOGETHER_MS
                && narrative.facts.first().is_some_and(|it| group_of(&it.event.kind) == group_of(&event.kind))
        };
        let known = self.narratives.iter().rfind(is_alike).map(|narrative| narrative.number);
        Origin { narrative: known.unwrap_or_else(|| self.begin(event.at).number), acted: None }
    }

    /// Returns the candidates of the previous quorum epoch, if `event` is a candidacy after none of them won.
    fn failed_ballot(&self, event: &Event) -> Option<Detail> {
        let EventKind::RaftRole { role: QuorumRole::Candidate, epoch: next, .. } = event.kind else { return None };
        let mut candidates = Vec::new();
        let mut has_resigned = false;
        for earlier in &self.events {
            match earlier.kind {
                EventKind::QuorumLeaderElected { epoch, .. } if epoch == next - 1 => return None,
                // A resigned leader moves to the next epoch without standing in it (`KafkaRaftClient.pollResigned`).
                EventKind::RaftRole { role: QuorumRole::Resigned, epoch, .. } if epoch == next - 2 => {
                    has_resigned = true
                }
                EventKind::RaftRole { role: QuorumRole::Candidate, epoch, .. } if epoch == next - 1 => {
                    candidates.push(earlier.node)
                }
                _ => {}
            }
        }
        (has_resigned || !candidates.is_empty()).then_some(Detail::Ballot { epoch: next - 1, candidates })
    }

    fn detail(&self, event: &Event) -> Option<Detail> {
        match &event.kind {
            EventKind::MemberLeft { group, member, .. } => {
                self.groups.iter().find(|it| it.id == *group)?.client(member).map(Detail::Client)
            }
            EventKind::Truncated { partition, from, to, .. } => {
                Some(Detail::Truncation(self.ledger.partitions.get(partition)?.lost_between(event.node, *to, *from)))
            }
            _ => None,
        }
    }
}
