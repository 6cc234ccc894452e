//! A step's prediction, as a question whose outcome the step itself plays.

use lab_lessons::{
    format::fill::Variables,
    questions::quiz::{AnswerOption, Question},
    step::{self, Captions, Outcome, StepSpec},
};

use super::{OpenLesson, StepPhase, StepPlayer};
use crate::{
    backend::Backend,
    lab::{
        Ctx,
        asking::{ActiveQuestion, Phase},
    },
    saved::Answer,
};

impl OpenLesson {
    /// Poses the step's prediction, if it has one, and keeps that in the phase of the step.
    pub(in super::super) fn follow_prediction(&mut self, backend: &Backend) {
        let step = self.progress.step;
        let lesson = &self.lesson;
        let spec = lesson.steps.get(step).and_then(step::of).filter(|it| it.is_prediction());
        let (Some(step_player), Some(spec)) = (&mut self.step_player, spec) else { return };
        let (opening, outcome, phase) = match (&step_player.shown, step_player.live.get(&step)) {
            (Some(shown), _) => (&shown.run.plan.opening, Some(&shown.run.outcome), shown.phase),
            (None, Some((opening, Some(ending)))) => (opening, Some(&ending.outcome), StepPhase::Done),
            (None, Some((opening, None))) if self.steps.has_started => (opening, None, StepPhase::Started),
            (None, Some((opening, None))) => (opening, None, StepPhase::Ready),
            (None, None) => return,
        };
        let compose =
            |choice: Option<&str>| question(&Captions::of(lesson, step), spec, &opening.variables, outcome, choice);

        let active = step_player.prediction.get_or_insert_with(|| {
            let note = Answer::of_prediction(&lesson.name, &lesson.steps[step].name);
            let stored = self.progress.evidence.learner.answers.get(&note.quiz).map(|(choice, _)| choice.as_str());
            let question = compose(stored);
            let chosen = question.options.iter().position(|option| Some(option.name.as_str()) == stored);

            let mut active = ActiveQuestion::pose(&self.ctx, backend, Ok(question), note);
            if let Some(chosen) = chosen {
                active.draft.choose(chosen, false);
                active.phase = Phase::Locked;
                active.note.take_if(|_| outcome.is_some());
            }
            active
        });

        if active.is_open() && phase != StepPhase::Ready {
            active.draft.chosen.clear();
        }
        let choice = active.choice().map(|option| option.name.clone());
        match phase {
            StepPhase::Ready => {}
            StepPhase::Started => active.phase = Phase::Playing,
            StepPhase::Done if step_player.shown.is_some() => active.phase = Phase::Judged,
            StepPhase::Done => active.decide(&self.ctx, compose(choice.as_deref())),
        }

        if active.is_open() {
            return;
        }
        let Some(choice) = choice else { return };
        self.progress.answered(&active.name, &choice, active.is_right());
        let ending = step_player.live.get(&step).and_then(|(_, ending)| ending.as_ref());
        if step_player.shown.is_some() || ending.is_some_and(|ending| ending.is_settled(backend.now())) {
            active.record(&self.ctx);
        }
    }
}

impl StepPlayer {
    /// Removes the prediction. A verdict on a live cluster counts even if that has not settled yet.
    pub(super) fn close_prediction(&mut self, ctx: &Ctx) {
        if let Some(mut active) = self.prediction.take().filter(ActiveQuestion::is_judged) {
            active.record(ctx);
        }
    }
}

/// Composes the question. Until its `outcome` is known, no option is right. If several have happened, as a real
/// cluster's timing allows, the learner's `choice` among them is the right one.
fn question(
    captions: &Captions<'_>,
    spec: &StepSpec,
    premise: &Variables,
    outcome: Option<&Outcome>,
    choice: Option<&str>,
) -> Question {
    let holds = |name: &str| outcome.is_some_and(|outcome| outcome.holding.iter().any(|it| it == name));
    let option = |(name, text): (String, String)| {
        let reply = captions.named("option", &name, premise).and_then(|mut fields| fields.pop()).unwrap_or_default();
        let why = outcome.map(|outcome| outcome.variables.fill_known_sentences(reply)).unwrap_or_default();
        let right = choice.filter(|choice| holds(choice)).map_or(holds(&name), |choice| choice == name);
        AnswerOption { name, text, right, why, number: None }
    };
    Question {
        stem: premise.fill(captions.line("question").unwrap_or_default()),
        options: captions.options(spec, premise).into_iter().map(option).collect(),
        ..Question::default()
    }
}
