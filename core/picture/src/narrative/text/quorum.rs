//! The steps of an election in the controller quorum.

use lab_common::id::NodeId;
use lab_runtime::trace::EventKind;

use super::{Effect, Fact, Step, Telling, Tone, words};
use crate::narrative::plot::Detail;

impl Telling<'_> {
    pub(super) fn quorum(&self, alike: &[&Fact]) -> Option<Step> {
        let last = alike.last()?;
        let fact = if matches!(last.effect, Effect::TimedOut | Effect::Resigned | Effect::Candidacy) {
            alike.first()?
        } else {
            last
        };
        let node = fact.event.node;
        let controllers = |ids: &mut dyn Iterator<Item = NodeId>| words::nodes("Controller", &words::distinct(ids));

        let text = match (&fact.detail, &fact.event.kind) {
            (Detail::Ballot { epoch, candidates }, _) if candidates.is_empty() => {
                format!("Epoch {epoch} had no leader: the old leader began it only to step down")
            }
            (Detail::Ballot { epoch, candidates }, _) => {
                let who = controllers(&mut candidates.iter().copied());
                let what = if candidates.iter().any(|it| *it != candidates[0]) {
                    "voted for themselves: a split vote"
                } else {
                    "got no majority"
                };
                format!("{who} {what}, so epoch {epoch} had no leader")
            }
            (_, EventKind::QuorumLeaderElected { epoch, .. }) => {
                format!("Controller {node} won epoch {epoch}{}", fact.after())
            }
            (_, EventKind::RaftRole { epoch, .. }) if fact.effect == Effect::Candidacy => {
                let mut rivals = alike.iter().filter(|it| it.event.kind == fact.event.kind).map(|it| it.event.node);
                format!("{} won a pre-vote, and asked for votes in epoch {epoch}", controllers(&mut rivals))
            }
            _ if fact.effect == Effect::Resigned => {
                format!("Controller {node} resigned as quorum leader{}", fact.after())
            }
            _ => {
                // A leader that resigns notifies the voters, which then need no time-out (KIP-595).
                let is_unprompted =
                    |it: &&&Fact| self.all(Effect::Resigned).all(|resigned| it.event.at < resigned.event.at);
                let mut timed_out = alike.iter().filter(is_unprompted).map(|it| it.event.node).peekable();
                timed_out.peek()?;
                let who = controllers(&mut timed_out);
                format!("{who} timed out waiting for a leader, and asked for pre-votes")
            }
        };

        let tone = if fact.effect == Effect::QuorumElected { Tone::Good } else { Tone::Plain };
        Some(fact.step(format!("controller:{node}"), text, tone))
    }
}
