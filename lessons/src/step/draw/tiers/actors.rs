//! The writer and the readers of a system in tiers, with their states.

use lab_picture::tiers::{Actor, RecordSource};
use lab_runtime::view::{ServiceView, Wiring};

use crate::step::{
    draw::Context,
    fields,
    picture::{Participant, Tile, TileKind, Tone},
    tiers::TiersOutline,
};

impl Context<'_> {
    pub(super) fn tier_writer(&self, outline: &TiersOutline) -> Actor {
        let name = &outline.writer;
        let (tray, sent) = self.outbox(outline);
        let waiting = tray.len() - sent;
        let mut actor = self.tier_actor(outline, name, "Producer", tray, sent);
        actor.sent = actor.tray.len().saturating_sub(waiting);

        if self.service(name).is_some_and(|service| service.blocked_by.is_some()) {
            let state = self.word("held", "Blocked");
            actor.participant.state = counted(&fields(&state), waiting.saturating_sub(1), waiting);
            actor.participant.tone = Tone::Bad;
            actor.brief.clone_from(&actor.participant.state);
        }
        actor
    }

    pub(super) fn tier_reader(&self, outline: &TiersOutline, name: &str) -> Actor {
        let tray = self.inbox(outline, name);
        let count = tray.len();
        let mut actor = self.tier_actor(outline, name, "Consumer", tray, count);
        if actor.participant.tone == Tone::Plain && actor.tray.iter().any(|tile| tile.kind == TileKind::Wrong) {
            actor.participant.tone = Tone::Bad;
        }
        actor.record_source = self.record_source(outline, &actor).unwrap_or(RecordSource::None);
        actor
    }

    pub(super) fn service(&self, name: &str) -> Option<&ServiceView> {
        self.view.applications().find(|it| it.consumer.name == name)?.topology.as_ref()?.service.as_ref()
    }

    /// Returns the client `name` in this `role`. Its state can name the `count` of its records.
    fn tier_actor(
        &self,
        outline: &TiersOutline,
        name: &str,
        role: &'static str,
        mut tray: Vec<Tile>,
        count: usize,
    ) -> Actor {
        let term = role.to_lowercase();
        let part = format!("{term}:{name}");
        // The process of an application is that of its consumer.
        let is_application = self.view.applications().any(|it| it.consumer.name == name);
        let mut participant = self.participant(&if is_application { format!("consumer:{name}") } else { part.clone() });
        participant.part = part;
        if participant.tone == Tone::Absent && !self.events().any(|it| it.stops_client(name)) {
            participant.state = "Not started".into();
        }
        let brief = self.describe(&mut participant, name, count);

        let slots = match outline.logs.len() {
            2.. => 3,
            _ if outline.has_registry => 4,
            _ => 5,
        };
        tray.drain(..tray.len().saturating_sub(slots));
        let is_new_term = self.lesson.words.paragraphs(&self.captions.key).concat().contains(&format!("**{term}**"));
        let role = is_new_term.then_some(role);
        Actor { name: name.into(), participant, brief, role, tray, slots, sent: 0, record_source: RecordSource::None }
    }

    /// Applies the line `- name: ID | Name | State | State with one record | State with more` to a `participant` that has
    /// `count` records. Returns the state without its words in parentheses.
    pub(super) fn describe(&self, participant: &mut Participant, id: &str, count: usize) -> String {
        let fields = self.captions.named("name", id, &self.plan.opening.variables).unwrap_or_default();
        if let Some(name) = fields.first().filter(|name| !name.is_empty()) {
            participant.name = self.variables.fill(name);
        }
        // The lesson's line describes a part that works as usual.
        if !participant.state.is_empty() {
            return participant.state.clone();
        }

        let state = self.variables.fill_known_sentences(&counted(fields.get(1..).unwrap_or_default(), count, count));
        participant.state = state.replace(['(', ')'], "");
        Vec::from_iter(state.split(['(', ')']).step_by(2).flat_map(str::split_whitespace)).join(" ")
    }

    fn record_source(&self, outline: &TiersOutline, reader: &Actor) -> Option<RecordSource> {
        if let Some(caller) = self.service(&outline.writer).filter(|it| it.wiring == Wiring::Direct) {
            let turn = caller.calls.iter().position(|callee| *callee == reader.name)?;
            return Some(RecordSource::Call { turn, is_failing: caller.blocked_by.as_ref() == Some(&reader.name) });
        }
        let [(partition, _)] = &outline.logs[..] else {
            return (reader.participant.tone != Tone::Absent).then_some(RecordSource::Subscription);
        };

        // The position of a reader that is down would answer the question where it continues.
        if reader.participant.tone == Tone::Down && self.spec.is_prediction() && !self.has_started {
            return None;
        }
        let consumer = self.view.consumers().find(|it| it.name == reader.name)?;
        let own = consumer.positions.iter().find(|it| it.name == *partition).map(|it| it.position);
        let committed = || {
            let group = self.view.groups().into_iter().find(|group| Some(&group.id) == consumer.group_id.as_ref())?;
            group.committed.iter().find(|(name, _)| name == partition).map(|(_, offset)| *offset)
        };
        own.filter(|offset| *offset >= 0).or_else(committed).map(RecordSource::Position)
    }
}

/// Returns the text at `index`, or else the last of `texts`, with `count` in place of `#`.
fn counted(texts: &[&str], index: usize, count: usize) -> String {
    texts.get(index).or(texts.last()).map(|text| text.replace('#', &count.to_string())).unwrap_or_default()
}
