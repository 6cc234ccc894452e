//! The choice of what the strip under the picture tells: at most two narratives, or one beside the learner's record or the votes.

use lab_common::id::{EventId, TopicPartition};
use lab_diagnosis::{
    Subject,
    narrative::{Narrative, Step},
};
use lab_lessons::format::scene::Part;
use lab_picture::{motion::Stage, rows::Tone};
use lab_runtime::machine::Time;

use super::{Lab, Snapshot};
use crate::model::application::with_labels;

/// The time for which the result of a vote stays in the quorum's scene.
const VOTE_RESULT_MS: u64 = 4000;

/// A numbered sentence on a part of the picture.
#[derive(Clone, Debug, PartialEq)]
pub struct Callout {
    pub part: Option<Part>,
    pub text: String,
    pub tone: Tone,
    /// The event whose causes the callout leads to.
    pub event: Option<EventId>,
    /// Its time in a narrative. The evidence for an answer has none.
    pub at: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Aside {
    Journey,
    Ballots,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Narration {
    /// The narratives, with the one that has the latest step last. Only that one is numbered.
    pub narratives: Vec<Vec<Callout>>,
    pub aside: Option<Aside>,
    /// The subject of the latest narrative or of the learner's record, with the time at which that began.
    pub lead: Option<(Time, Subject)>,
}

impl Narration {
    /// Returns the callouts that have numbers, in their order.
    pub fn latest(&self) -> &[Callout] {
        self.narratives.last().map_or(&[], Vec::as_slice)
    }

    pub fn callouts(&self) -> impl Iterator<Item = &Callout> {
        self.narratives.iter().flatten()
    }
}

impl Lab {
    /// Returns what is reported at `snapshot`. Of several partitions that changed alike, `focus` is named.
    pub fn narration(&self, snapshot: &Snapshot, focus: &TopicPartition) -> Narration {
        // A question has its own lead and verdict, and a dashboard is the only evidence of its exercise.
        if snapshot.question().is_some() || snapshot.shows_only_metrics() {
            return Narration::default();
        }
        let scheduler = snapshot.playhead.scheduler.borrow();
        let since = snapshot.acts_from.max(snapshot.from);

        let mut narratives = self.diagnosis(snapshot, focus).narratives.clone();
        // In an incident, a harm that no action or event has led to is for the learner to find.
        let is_exercise = snapshot.course.as_ref().is_some_and(|course| course.is_incident && !course.passed);
        if is_exercise && snapshot.course.iter().flat_map(|course| &course.goals).any(|goal| goal.broken) {
            // Good news about a group, such as "No record was read twice", would seem to deny the failure.
            narratives.iter_mut().for_each(|narrative| narrative.steps.retain(|step| step.tone != Tone::Good));
        }
        let is_giveaway = |opening: &Step| is_exercise && opening.event.is_none() && opening.tone == Tone::Bad;
        narratives.retain(|narrative| narrative.steps.first().is_some_and(|opening| !is_giveaway(opening)));

        if let Some(lesson) = self.lesson() {
            for step in narratives.iter_mut().flat_map(|narrative| &mut narrative.steps) {
                step.text = with_labels(&step.text, &snapshot.view, &lesson);
            }
        }

        // A harm is the sum of many events. It leads to the causes of the step before it, which has done the harm.
        for narrative in &mut narratives {
            let mut latest = None;
            for step in &mut narrative.steps {
                latest = step.event.or(latest);
                step.event = if step.tone == Tone::Bad { latest } else { step.event };
            }
        }
        if snapshot.interview.is_some() {
            for opening in narratives.iter_mut().map(|it| &mut it.steps[0]) {
                opening.text = opening.text.replacen("You ", "The lab ", 1);
            }
        }

        let journey = scheduler.journey(snapshot.view.at);
        let latest_step_at = narratives.last().and_then(|narrative| narrative.steps.last()).map(|step| step.at);
        let lead = match &journey {
            Some((own, stages)) if Some(own.at) >= latest_step_at && stages.contains(&Stage::Assigned) => {
                Some((own.at, Subject::Partition(own.partition.clone())))
            }
            _ => narratives.last().and_then(|narrative| lead(narrative, snapshot.view.at)),
        };

        let journey = journey.map(|(journey, _)| (journey.at, Aside::Journey));
        let ballots = scheduler.history(snapshot.view.at).ballots().last().map(|ballot| (ballot.at, Aside::Ballots));
        let rival =
            narratives.iter().nth_back(1).and_then(|narrative| narrative.steps.last()).map_or(since, |step| step.at);
        let aside = journey.into_iter().chain(ballots).filter(|(at, _)| *at >= rival).max_by_key(|(at, _)| *at);

        narratives.drain(..narratives.len().saturating_sub(if aside.is_some() { 1 } else { 2 }));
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
            lead,
        }
    }
}

fn lead(narrative: &Narrative, now: Time) -> Option<(Time, Subject)> {
    let subject = narrative.subject.clone()?;
    let has_been_read = narrative.is_over && now.ms_since(narrative.steps.last()?.at) > VOTE_RESULT_MS;
    (subject != Subject::Quorum || !has_been_read).then_some((narrative.steps[0].at, subject))
}
