//! The closing questions of a directed lesson: the cluster that they are about, and the run that "Show me" plays.

use std::rc::Rc;

use super::{Opening, StepRun, StepSpec, of, run::Moment};
use crate::{
    format::model::{Lesson, Step, StepKind, Template},
    questions::quiz,
    run::{fork, fork::Reveal},
};

/// Returns the question that `step` asks, if it has lines to play.
fn played<'a>(step: &Step, templates: &'a [Template]) -> Option<&'a Template> {
    let StepKind::Predict(name) = &step.kind else { return None };
    templates.iter().find(|it| it.name == *name && !it.lines.is_empty())
}

/// Gives each question without rows of its own those of the step whose lines are most like the question's.
pub(crate) fn lend_pictures(steps: &mut [Step], templates: &[Template]) {
    for index in 0..steps.len() {
        let Some((template, own)) = played(&steps[index], templates).zip(of(&steps[index])) else { continue };

        // The rows of a free step may depend on its knobs.
        let others = steps.iter().enumerate().filter_map(|(at, step)| Some((at, of(step)?)));
        let others = others.filter(|(_, it)| it.has_subject() && it.play.is_none());
        let likeness = |it: &StepSpec| {
            let rows = own.subject.iter().filter(|row| it.subject.contains(row)).count();
            (rows, shared_words(&template.lines, &it.lines))
        };
        let Some((lender, picture)) = others.rev().max_by_key(|(_, it)| likeness(it)) else { continue };

        let spec = if own.subject.is_empty() { borrowed(picture, own) } else { own.clone() };
        if let Some(scene) = &mut steps[index].scene {
            scene.spec = Some(Box::new(StepSpec { lender: Some(lender), ..spec }));
        }
    }
}

/// Counts the words of the actions in `lines` that `others` have too.
fn shared_words(lines: &[String], others: &[String]) -> usize {
    let words = lines.iter().filter(|line| crate::format::line::is_action(line)).flat_map(|line| line.split(' '));
    words.filter(|word| others.iter().any(|line| line.split(' ').any(|it| it == *word))).count()
}

fn borrowed(picture: &StepSpec, question: &StepSpec) -> StepSpec {
    // A declared row tells what happens in its own step, which need not be true in the question.
    let is_declared = |name: &String| picture.rows.iter().any(|row| row.name == *name);
    let mut subject = picture.subject.clone();
    if !subject.iter().all(is_declared) {
        subject.retain(|name| !is_declared(name));
    }

    StepSpec {
        subject,
        rows: picture.rows.clone(),
        sampled: picture.sampled.clone(),
        pins: if question.pins.is_empty() { &picture.pins } else { &question.pins }.clone(),
        stamp: question.stamp.clone().or_else(|| picture.stamp.clone()),
        is_borrowed: true,
        ..question.clone()
    }
}

impl StepRun {
    /// Returns the run at whose ending the question of `step` is asked, if that has lines to play. So that no step's
    /// faults remain, this is the lesson's start, or else the first of `runs` after which the question can be asked.
    pub fn before_question(lesson: &Lesson, step: usize, runs: &[Rc<Self>]) -> Option<Rc<Self>> {
        let template = played(&lesson.steps[step], &lesson.quizzes)?;
        let (start, begin) = Moment::at_start(lesson, &lesson.scenario).ok()?;
        let opening = Opening::at(lesson, &start.progress);
        let start = Rc::new(Self::between(lesson, opening, start.clone(), start, begin));

        let can_ask = |run: &&Rc<Self>| {
            let Moment { world, progress } = &run.ending;
            quiz::ask(lesson, template, &run.outcome.variables, &progress.evidence, world, lesson.seed).is_ok()
        };
        [&start].into_iter().chain(runs.iter().filter(|run| run.step < step)).find(can_ask).cloned()
    }

    /// Plays the question of `step`, as it is asked with `seed` at this run's ending.
    ///
    /// # Errors
    /// Fails if the step has no such question, or it cannot be asked there.
    pub fn then_question(&self, lesson: &Lesson, step: usize, seed: u64) -> Result<Self, String> {
        let template = played(&lesson.steps[step], &lesson.quizzes).ok_or("the step has no question to play")?;
        let mut moment = self.ending.clone();
        let facts = &self.outcome.variables;
        let result = quiz::ask_with_variables(lesson, template, facts, &moment.progress.evidence, &moment.world, seed);
        let (mut question, mut variables) = result.map_err(|why| why.to_string())?;

        variables.0.retain(|name, _| template.draw.iter().chain(&template.lets).any(|(own, _)| own == name));
        moment.progress.facts.0.extend(variables.0);
        moment.progress.step = step;
        moment.replay(&question.reveal.take_premise().unwrap_or_default())?;

        let premise = moment.clone();
        moment.replay(&question.reveal)?;
        Ok(Self::between(lesson, Opening::at(lesson, &premise.progress), premise, moment, self.begin.clone()))
    }
}

impl Moment {
    /// Repeats the actions from which an answer was computed. The question's own lines could end at other times here,
    /// because their conditions would also see the events before the question.
    fn replay(&mut self, reveal: &Reveal) -> Result<(), String> {
        let evidence = &mut self.progress.evidence;
        for (after_ms, action) in &reveal.actions {
            if *after_ms > 0 {
                self.world.run_observed(*after_ms, evidence);
            }
            self.world.act(action)?;
        }

        self.world.run_observed(reveal.then_ms, evidence);
        fork::observe(&self.world, evidence);
        Ok(())
    }
}
