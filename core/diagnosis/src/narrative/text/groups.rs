//! The steps about consumers and their groups.

use lab_runtime::{
    command::ConsumerCommand,
    trace::{EventKind, Names},
    view::{Action, ClusterView, PositionView, ProcessState},
};

use super::{Effect, Fact, NarrativeFacts, NarrativeWriter, Step, Tone, WIDTH, words};
use crate::{
    cause::groups::group_of,
    narrative::{facts::Detail, rebalance::Move},
};

impl NarrativeWriter<'_> {
    pub(super) fn revocation(&self, alike: &[&Fact]) -> Option<Step> {
        let fact = alike.last()?;
        let mut names = alike.iter().filter_map(|it| Some(self.view.known(it.event.node)?.1.to_owned()));
        let mut revoked = alike.iter().flat_map(|it| match &it.event.kind {
            EventKind::PartitionsRevoked { partitions, .. } => &partitions[..],
            _ => &[],
        });

        let who = match words::distinct(&mut names) {
            names if (1..5).contains(&names.len()) => words::list(&names),
            _ => "The members".into(),
        };
        let text = format!("{who} revoked {} for the rebalance", words::partitions(&words::distinct(&mut revoked), 3));
        Some(fact.step(words::part(self.view, fact.event.node), text, Tone::Plain))
    }

    pub(super) fn outcome(&self, fact: &Fact) -> Option<Step> {
        let group = group_of(&fact.event.kind)?;
        let latest = self.facts.iter().rfind(|it| matches!(it.effect, Effect::Rebalancing | Effect::Settled))?;
        if latest.effect == Effect::Rebalancing {
            return None;
        }

        let after = fact.after();
        let text = match &fact.detail {
            Detail::Moves(moves) if moves.is_empty() => format!("The rebalance ended{after}, and no partition moved"),
            Detail::Moves(moves) => {
                let start = after.strip_prefix(" a").map_or_else(String::new, |rest| format!("A{rest}, "));
                let mut texts = [3, 1].into_iter().map(|named| start.clone() + &moved(moves, named));
                texts
                    .find(|text| text.len() < WIDTH)
                    .unwrap_or_else(|| format!("{start}{}, and {} more moved", moved(&moves[..1], 1), moves.len() - 1))
            }
            Detail::Round(generation) => format!("Group {group} got the assignment of generation {generation}{after}"),
            _ => format!("Group {group} was stable again{after}"),
        };
        Some(fact.step(format!("group:{group}"), text, Tone::Good))
    }
}

pub(super) fn coordinator(fact: &Fact) -> Option<Step> {
    let (EventKind::PartitionChanged { leader, .. }, Detail::Group(group)) = (&fact.event.kind, &fact.detail) else {
        return None;
    };
    let text = format!("The coordinator of group {group} moved to broker {leader}");
    Some(fact.step(format!("group:{group}"), text, Tone::Plain))
}

pub(super) fn membership(alike: &[&Fact]) -> Option<Step> {
    let fact = alike.first()?;
    let group = group_of(&fact.event.kind)?;
    let after = fact.after();
    let text = match (&fact.event.kind, &fact.detail) {
        (EventKind::MemberJoined { client, .. }, _) => {
            format!("{} joined group {group}, which needs a rebalance", member(client))
        }
        (EventKind::StaticMemberReturned { instance_id, .. }, _) => {
            format!("Static member {instance_id} took its place in group {group} again{after}")
        }
        (EventKind::MemberLeft { why, .. }, Detail::Client(client)) => {
            format!("{} left group {group}{after}: {why}", member(client))
        }
        (EventKind::MemberLeft { why, .. }, _) => format!("A member left group {group}{after}: {why}"),
        _ => format!("Group {group} began a rebalance{after}"),
    };
    Some(fact.step(format!("group:{group}"), text, Tone::Plain))
}

/// Names a member at the start of a sentence, where a lone "A" would read as an article.
fn member(client: &str) -> String {
    if client.len() == 1 { format!("Consumer {client}") } else { client.into() }
}

/// Tells the current lag of a consumer whose speed the user changed, for as long as it has that speed.
pub(super) fn lag(narrative: &NarrativeFacts, view: &ClusterView) -> Option<Step> {
    let Some(Action::TellConsumer { consumer, command: ConsumerCommand::Processing { ms } }) = narrative.note else {
        return None;
    };
    let consumer =
        view.consumers().find(|it| it.id == consumer && it.processing_ms == ms && it.process != ProcessState::Down)?;

    // A busy consumer does not fetch, so its own idea of the high watermark is out of date.
    let lag_of = |it: &PositionView| {
        let replicas = view.nodes.iter().filter_map(|node| view.replica(node.id, &it.name));
        let end = replicas.map(|replica| replica.high_watermark).max().unwrap_or(it.high_watermark);
        let offset = if it.committed >= 0 { it.committed } else { it.position };
        if offset < 0 { 0 } else { (end - offset).max(0) as u64 }
    };
    let lag = consumer.positions.iter().map(lag_of).reduce(|a, b| a + b)?;

    let text = format!("Its lag is now {}.", words::count(lag, "record"));
    let tone = if ms > 0 && lag > 0 { Tone::Bad } else { Tone::Plain };
    Some(Step { at: narrative.began, event: None, part: words::part(view, consumer.id), text, tone })
}

/// Lists `moves` by their old and new owner. It names up to `named` partitions for each pair, and counts more.
fn moved(moves: &[Move], named: usize) -> String {
    let mut clauses = Vec::new();
    for (from, to) in words::distinct(&mut moves.iter().map(|it| (&it.from, &it.to))) {
        let alike: Vec<_> =
            moves.iter().filter(|it| (&it.from, &it.to) == (from, to)).map(|it| &it.partition).collect();
        let verb = if clauses.is_empty() { " moved" } else { "" };
        let from = from.as_ref().map_or_else(String::new, |from| format!(" from {from}"));
        clauses.push(format!("{}{verb}{from} to {to}", words::partitions(&alike, named)));
    }

    if let [_, .., last] = &mut clauses[..] {
        last.insert_str(0, "and ");
    }
    clauses.join(", ")
}
