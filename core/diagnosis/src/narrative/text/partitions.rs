//! The steps about brokers, leaders and replicas.

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::trace::{ElectionBasis, ElectionTrigger, EventKind};

use super::{Effect, Fact, NarrativeWriter, Step, Tone, words};

impl NarrativeWriter<'_> {
    pub(super) fn leadership(&self, alike: &[&Fact]) -> Option<Step> {
        let named = self.led().unwrap_or(self.focus);
        let fact = alike.iter().rfind(|it| it.event.kind.partition() == Some(named)).or(alike.last())?;
        let EventKind::PartitionChanged { partition, leader, leader_epoch, elected, .. } = &fact.event.kind else {
            return None;
        };
        let others = match partitions_of(alike).len() {
            1 => String::new(),
            all if fact.effect == Effect::Offline => format!(" and {} more", all - 1),
            all => format!(" (1 of {all} elections)"),
        };
        let which = format!("{partition}{others}{}", fact.after());
        if fact.effect == Effect::Offline {
            return Some(fact.step(
                format!("partition:{partition}"),
                format!("No leader was left for {which}"),
                Tone::Bad,
            ));
        }

        // The controller may elect a broker that is down but not yet fenced.
        let leads =
            self.ledger.epochs(partition, self.view.at).any(|it| (it.number, it.leader.0) == (*leader_epoch, *leader));
        let verb = if leads { "took over" } else { "was elected for" };
        let (how, tone) = match elected.map(|it| (it.claim, it.occasion)) {
            Some((ElectionBasis::Unclean, _)) => (", from outside the ISR", Tone::Bad),
            Some((ElectionBasis::LastKnown, _)) => (", as its last known leader", Tone::Bad),
            Some((_, ElectionTrigger::Balanced)) => (", as its preferred leader", Tone::Good),
            _ => ("", Tone::Good),
        };
        Some(fact.step(format!("replica:{partition}@{leader}"), format!("Broker {leader} {verb} {which}{how}"), tone))
    }

    pub(super) fn registration(&self, alike: &[&Fact]) -> Option<Step> {
        let broker_of = |fact: &&Fact| match fact.event.kind {
            EventKind::BrokerFenced { broker, .. }
            | EventKind::BrokerUnfenced { broker }
            | EventKind::BrokerShuttingDown { broker } => Some(broker),
            _ => None,
        };
        let fact = alike.last()?;
        let ids = words::distinct(&mut alike.iter().filter_map(broker_of));
        let brokers = words::nodes("broker", &ids);
        let controller = fact.event.node;

        let text = match fact.event.kind {
            // An event inferred by polling a real cluster has no session details.
            EventKind::BrokerFenced { session_ms: 0, .. } => format!("The controller fenced {brokers}"),
            EventKind::BrokerFenced { .. } if ids.len() > 1 => {
                format!("The sessions of {brokers} expired, so the controller fenced them")
            }
            EventKind::BrokerFenced { .. } => {
                format!("The session of {brokers} expired, so controller {controller} fenced it")
            }
            EventKind::BrokerUnfenced { .. } => format!("The controller unfenced {brokers}{}", fact.after()),
            _ => format!("The controller began a controlled shutdown of {brokers}"),
        };
        Some(fact.step(format!("broker:{}", broker_of(fact)?), text, Tone::Plain))
    }
}

pub(super) fn isr(alike: &[&Fact]) -> Option<Step> {
    let last = alike.last()?;
    let is_join = last.effect == Effect::IsrExpanded;
    let mut changes: Vec<(NodeId, &TopicPartition)> = Vec::new();
    for fact in alike {
        if let EventKind::PartitionChanged { partition, isr, previous_isr, .. } = &fact.event.kind {
            let [more, fewer] = if is_join { [isr, previous_isr] } else { [previous_isr, isr] };
            changes.extend(more.iter().filter(|id| !fewer.contains(id)).map(|id| (*id, partition)));
        }
    }

    let of = |broker: NodeId| {
        let mut own = changes.iter().filter(|(id, _)| *id == broker).map(|(_, partition)| *partition);
        words::partitions(&words::distinct(&mut own), 1)
    };
    let verb = if is_join { "joined" } else { "left" };
    let brokers = words::distinct(&mut changes.iter().map(|(id, _)| *id));
    let text = match brokers[..] {
        [one] => format!("Broker {one} {verb} the ISR of {}{}", of(one), last.after()),
        [a, b] if partitions_of(alike).len() == 1 => format!("Brokers {a} and {b} {verb} the ISR of {}", of(a)),
        [a, b] => format!("Broker {a} {verb} the ISR of {}, and broker {b} that of {}", of(a), of(b)),
        _ => format!("{} brokers {verb} an ISR, across {}", brokers.len(), words::partitions(&partitions_of(alike), 1)),
    };

    let (broker, partition) = changes.last()?;
    Some(last.step(format!("replica:{partition}@{broker}"), text, if is_join { Tone::Good } else { Tone::Plain }))
}

pub(super) fn truncation(alike: &[&Fact]) -> Option<Step> {
    let last = alike.last()?;
    let removed = |fact: &&Fact| match fact.event.kind {
        EventKind::Truncated { from, to, .. } => from.abs_diff(to),
        _ => 0,
    };
    let records = words::count(alike.iter().map(removed).sum::<u64>(), "record");
    let brokers = words::nodes("Broker", &words::distinct(&mut alike.iter().map(|it| it.event.node)));

    let text = format!("{brokers} truncated {records} of {}", words::partitions(&partitions_of(alike), 1));
    Some(last.step(format!("replica:{}@{}", last.event.kind.partition()?, last.event.node), text, Tone::Plain))
}

pub(super) fn writes(fact: &Fact) -> Option<Step> {
    let partition = fact.event.kind.partition()?;
    let broker = match fact.event.kind {
        EventKind::BatchAcked { leader, .. } => NodeId(leader),
        _ => fact.event.node,
    };

    let text = match fact.effect {
        Effect::StaleAcknowledged => format!("Stale leader {broker} kept acknowledging writes"),
        Effect::StaleAppended => format!("Stale leader {broker} took writes that it could not commit"),
        _ => format!("Writes to {partition} failed with NOT_ENOUGH_REPLICAS"),
    };
    Some(fact.step(format!("replica:{partition}@{broker}"), text, Tone::Bad))
}

pub(super) fn replicas(fact: &Fact) -> Option<Step> {
    let (partition, text, tone) = match &fact.event.kind {
        EventKind::RecordsLost { partition, from, to, leader, .. } => {
            let records = words::count(to.abs_diff(*from), "committed record");
            (partition, format!("Broker {leader} lacked {records} of {partition}"), Tone::Bad)
        }
        EventKind::AssignmentChanged { partition, replicas, .. } if fact.effect == Effect::Reassigned => (
            partition,
            format!("{partition} finished its move to {}{}", words::nodes("broker", replicas), fact.after()),
            Tone::Good,
        ),
        EventKind::AssignmentChanged { partition, adding, .. } if !adding.is_empty() => (
            partition,
            format!("The controller added {} to the replicas of {partition}", words::nodes("broker", adding)),
            Tone::Plain,
        ),
        _ => return None,
    };
    Some(fact.step(format!("partition:{partition}"), text, tone))
}

pub(super) fn partitions_of<'a>(facts: &[&'a Fact]) -> Vec<&'a TopicPartition> {
    words::distinct(&mut facts.iter().filter_map(|it| it.event.kind.partition()))
}
