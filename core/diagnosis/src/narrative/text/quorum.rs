//! The steps of an election in the controller quorum.

use lab_common::id::NodeId;
use lab_runtime::trace::EventKind;

use super::{Effect, Fact, NarrativeWriter, Step, Tone, words};
use crate::narrative::facts::Detail;

/// Voters whose timers expire within this time have timed out together.
const TOGETHER_MS: u64 = 20;

impl NarrativeWriter<'_> {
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
                let what = if candidates.iter().any(|it| *it != candidates[0]) {
                    "Each candidate had already voted for itself: a split vote".into()
                } else {
                    format!("Controller {} got no majority", candidates[0])
                };
                format!("{what}, so epoch {epoch} had no leader")
            }
            (_, EventKind::QuorumLeaderElected { epoch, .. }) => {
                format!("Controller {node} won epoch {epoch}{}", fact.after())
            }
            (_, EventKind::RaftRole { epoch, .. }) if fact.effect == Effect::Candidacy => {
                let mut rivals = alike.iter().filter(|it| it.event.kind == fact.event.kind).map(|it| it.event.node);
                format!("{} won a pre-vote, and asked for votes in epoch {epoch}", controllers(&mut rivals))
            }
            // A leader that crashed starts again in the state Resigned (`QuorumState.initialize`).
            _ if fact.effect == Effect::Resigned && self.has_crashed(node) => {
                format!("Controller {node} started again, and no longer leads")
            }
            _ if fact.effect == Effect::Resigned => {
                format!("Controller {node} resigned as quorum leader{}", fact.after())
            }
            _ => {
                // A leader that resigns notifies the voters, which then need no time-out (KIP-595).
                let is_unprompted =
                    |it: &&&Fact| self.all(Effect::Resigned).all(|resigned| it.event.at < resigned.event.at);
                let timed_out = || alike.iter().filter(is_unprompted).map(|it| &it.event);
                let first = timed_out().next()?;

                // The leader responds to all fetches when it appends a record, which restarts every follower's
                // timer (`FollowerState.resetFetchTimeoutForSuccessfulFetch`).
                let together = || timed_out().filter(|it| it.at.ms_since(first.at) <= TOGETHER_MS).map(|it| it.node);
                if together().count() > 1
                    && self.narrative.active_controller.is_some_and(|it| self.narrative.silences(it))
                {
                    let who = controllers(&mut together());
                    format!("{who} timed out together, because the fetch timeout is not randomized")
                } else {
                    let who = controllers(&mut timed_out().map(|it| it.node));
                    format!("{who} timed out waiting for a leader, and asked for pre-votes")
                }
            }
        };

        let tone = if fact.effect == Effect::QuorumElected { Tone::Good } else { Tone::Plain };
        Some(fact.step(format!("controller:{node}"), text, tone))
    }

    fn has_crashed(&self, node: NodeId) -> bool {
        let mut own = self.narrative.actions.iter().filter(|it| it.node == node);
        own.any(|it| matches!(it.kind, EventKind::Killed | EventKind::PowerLost))
    }
}
