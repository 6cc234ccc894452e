//! Plays a lesson as the page does, and tries wrong and random moves in each `act` step. Every move must get a reply,
//! and every prediction must have evidence.

use lab_common::random;
use lab_sim::sim::Scenario;

use super::Check;
use crate::{
    format::{
        model::{Step, StepKind},
        scene::{SCENE_VERBS, SceneStep},
    },
    questions::quiz,
    run::{
        changes::Changes,
        outlook::{ForkedLesson, Outlook},
        progress::Progress,
    },
};

/// The time after a move at which the page first replies.
const FIRST_REPLY: &str = "wait 2s";

impl Check<'_> {
    /// Tries every offer, and `random_moves` of the scene's buttons in each step.
    pub(super) fn moves(&mut self, scenario: Scenario, random_moves: u64) {
        let lesson = self.lesson;
        if !lesson.has_scenes() || crate::step::is_directed(lesson) {
            return;
        }
        let world = lesson.begin(scenario, lesson.seed);
        let mut run = ForkedLesson::new(lesson, &Progress::begin(lesson, &world.view()), &world);
        let mut rng = fastrand::Rng::with_seed(lesson.seed);
        for step in &lesson.steps {
            match &step.kind {
                StepKind::Predict(quiz) => self.evidence(&run, quiz),
                StepKind::Act if !step.scene.as_ref().is_some_and(SceneStep::has_alert) => {
                    step.offer.iter().enumerate().for_each(|(index, _)| self.offer(&run, step, index));
                    let mut buttons = buttons(&run, step, lesson.boss);
                    random::shuffle(&mut rng, &mut buttons);
                    for line in buttons.iter().take(random_moves as usize) {
                        self.play(&run, step, line, false);
                    }
                }
                _ => {}
            }
            // The walk in `scripts` reports a step that stalls.
            if lesson.boss || !run.complete_step(true) {
                return;
            }
        }
    }

    fn evidence(&mut self, run: &ForkedLesson<'_>, name: &str) {
        let (lesson, key) = (self.lesson, format!("quiz.{name}"));
        let Some(template) = lesson.quiz(name).filter(|template| !template.lines.is_empty()) else { return };
        if self.rules == super::Rules::Course && template.evidence.is_empty() {
            let cure = format!("write evidence = ['EXPRESSION', ...], and ## {key}.evidence in en.md");
            return self.report(&key, "", "the prediction has no evidence", cure);
        }
        let facts = run.progress.variables(lesson);
        let Ok(question) = quiz::ask(lesson, template, &facts, &run.progress.evidence, &run.world, lesson.seed) else {
            return;
        };
        if question.evidence.len() < template.evidence.len() {
            let problem = format!("some evidence is false or has no value. What holds: {:?}", question.evidence);
            self.report(&key, "", problem, "fix its expression, or remove it");
        }
    }

    fn offer(&mut self, run: &ForkedLesson<'_>, step: &Step, index: usize) {
        let (offer, key) = (&step.offer[index], step.key());
        let has_reply = self.lesson.offer_reply(step, index).is_some();
        let outlook = self.play(run, step, offer, has_reply);
        if outlook == Outlook::Lost && step.scene.as_ref().is_some_and(|scene| scene.lines.join("; ") == *offer) {
            self.report(&key, "", format!("the solution {offer:?} is judged lost"), "fix `done`, or a later step");
        }
        let is_right = step.is_solution(offer) || outlook == Outlook::Completes;
        if !self.lesson.boss && is_right == has_reply {
            let (problem, cure) = match is_right {
                true => ("solves the step, but has a reply", "remove its \"- reply: ...\" line"),
                false => ("is wrong, but has no reply", "write \"- reply: ...\" below its label"),
            };
            self.report(&key, "", format!("the offer {offer:?} {problem}"), cure);
        }
    }

    /// Makes a move on a copy of `run`, checks the reply, and returns the outlook.
    fn play(&mut self, run: &ForkedLesson<'_>, step: &Step, lines: &str, has_reply: bool) -> Outlook {
        let (lesson, key, mut run) = (self.lesson, step.key(), run.clone());
        let (mut changes, seen) = (Changes::since(run.world.now(), None), run.world.events().len());
        crate::format::line::split(lines).chain([FIRST_REPLY]).for_each(|line| _ = run.run(line));
        changes.observe(run.world.events_since(seen));
        let on = format!("after {lines:?}");
        if !has_reply && !step.is_solution(lines) && changes.list(&run.world.view(), 1).is_empty() {
            self.report(&key, &on, "no event shows what the move changed", "give it a reply, or a visible effect");
        }
        let clauses = step.done.as_ref().map_or(0, |done| done.clauses().len());
        if !lesson.boss && lesson.words.labels(&key, "unmet").count() != clauses {
            let cure = format!("write {clauses} \"- unmet: ...\" lines, one for each clause of `done` between &&");
            self.report(&key, "", "the step cannot say what is unmet", cure);
        } else if !run.progress.step_done(lesson) && run.progress.unmet(lesson).is_none_or(|text| text.is_empty()) {
            self.report(&key, &on, "the text of the unmet clause has no value", "use only values that are always set");
        }
        run.progress.outlook(lesson, &run.world, true)
    }
}

/// Returns the commands of the process buttons that the step's scene offers now.
fn buttons(run: &ForkedLesson<'_>, step: &Step, is_incident: bool) -> Vec<String> {
    let verbs = step.scene.as_ref().filter(|_| !is_incident).map_or_else(|| SCENE_VERBS.to_vec(), SceneStep::verbs);
    let view = run.world.view();
    let nodes = || view.nodes.iter().map(|node| node.id).chain(view.clients.iter().map(|client| client.who().id));
    let lines = verbs.iter().flat_map(|verb| nodes().map(move |node| format!("{verb} {node}")));
    let is_possible =
        |line: &String| lab_sim::sim::read_action(line).is_ok_and(|action| run.world.clone().act(&action).is_ok());
    lines.filter(is_possible).collect()
}
