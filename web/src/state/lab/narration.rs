//! The choice of what the strip under the picture tells: at most two narratives, or one beside the learner's record or the votes.

use lab_common::id::{EventId, TopicPartition};
use lab_lessons::Part;
use lab_picture::{Order, narrative::Step, rows::Tone};
use lab_runtime::machine::Time;

use super::{Lab, Snapshot};

/// A numbered sentence on a part of the picture.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Callout {
    pub part: Option<Part>,
    pub text: String,
    pub tone: Tone,
    /// The event whose causes the callout leads to.
    pub event: Option<EventId>,
    /// Its time in a narrative. The evidence for an answer has none.
    pub at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aside {
    Journey,
    Ballots,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Narration {
    /// The narratives, in the order in which they began.
    pub narratives: Vec<Vec<Callout>>,
    pub aside: Option<Aside>,
}

impl Narration {
    /// Returns the callouts in the order of their numbers.
    pub(crate) fn callouts(&self) -> impl Iterator<Item = &Callout> {
        self.narratives.iter().flatten()
    }
}

impl Lab {
    /// Returns what is reported at `snapshot`. Of several partitions that changed alike, `focus` is named.
    pub(crate) fn narration(&self, snapshot: &Snapshot, focus: &TopicPartition) -> Narration {
        // A hidden fault must be found in the cluster's state.
        if snapshot.mystery.as_ref().is_some_and(|it| it.named.is_none()) || snapshot.shows_only_metrics() {
            return Narration::default();
        }
        let film = snapshot.playhead.film.borrow();
        let since = snapshot.acts_from.max(snapshot.from);

        let mut narratives = self.narratives(|narratives| narratives.at(&snapshot.view, since, focus));
        narratives.retain(|narrative| !narrative.steps.is_empty());
        let hidden_at = snapshot.mystery.as_ref().map(|mystery| mystery.at);
        let is_staged = |step: &Step| {
            Some(step.at) == hidden_at || snapshot.quiz.as_ref().is_some_and(|quiz| quiz.staged.contains(&step.at))
        };
        for opening in narratives.iter_mut().map(|it| &mut it.steps[0]).filter(|it| is_staged(it)) {
            opening.text = opening.text.replacen("You ", "The lab ", 1);
        }

        let journey = film.journey(snapshot.view.at).map(|(journey, _)| (journey.at, Aside::Journey));
        let ballots = film.history(snapshot.view.at).ballots().last().map(|ballot| (ballot.at, Aside::Ballots));
        let rival =
            narratives.iter().nth_back(1).and_then(|narrative| narrative.steps.last()).map_or(since, |step| step.at);
        let aside = journey.into_iter().chain(ballots).filter(|(at, _)| *at >= rival).max_by_key(|(at, _)| *at);

        // A question takes the strip's other half.
        let aside = aside.filter(|_| snapshot.quiz.is_none());
        narratives
            .drain(..narratives.len().saturating_sub(if aside.is_some() || snapshot.quiz.is_some() { 1 } else { 2 }));
        narratives.order_by_key(|narrative| narrative.steps[0].at);
        let callout = |Step { at, event, part, text, tone }| Callout {
            part: Some(Part::parse(&part)),
            text,
            tone,
            event,
            at: Some(at),
        };
        Narration {
            narratives: narratives
                .into_iter()
                .map(|narrative| narrative.steps.into_iter().map(callout).collect())
                .collect(),
            aside: aside.map(|(_, aside)| aside),
        }
    }
}
