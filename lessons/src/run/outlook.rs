//! Judges a learner's position after a move: what is still unmet, and whether the lesson can be finished from there.

use lab_sim::sim::World;

use crate::{
    format::{
        fill::Variables,
        line,
        model::{Lesson, Script, Step, StepKind, step_lines},
        scene::SceneStep,
    },
    run::{fork, fork::Reveal, progress::Progress},
};

/// The result of simulating the rest of the lesson on a copy of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// The step completes without another move, and the remaining steps work.
    Completes,
    /// The step needs another move, and its solution still works.
    NeedsMove,
    /// Neither waiting nor the step's solution leads to the lesson's goals.
    Lost,
}

impl Step {
    /// Whether `offer` is the step's solution or, if no single offer is, a part of it.
    pub fn is_solution(&self, offer: &str) -> bool {
        let lines = self.scene.as_ref().map_or(&[][..], |scene| &scene.lines);
        let (whole, offered) = (lines.join("; "), line::split(offer).collect::<Vec<_>>());
        if self.offer.contains(&whole) { offer == whole } else { lines.windows(offered.len()).any(|it| it == offered) }
    }
}

impl Lesson {
    /// Returns the fewest moves with which a right script solves the lesson. The actions of one offer are one move.
    pub fn fewest_moves(&self, variables: &Variables) -> usize {
        let offers = self.steps.iter().flat_map(|step| &step.offer);
        let offers = Vec::from_iter(offers.map(|offer| actions(line::split(offer), variables)));
        let moves = |script: &Script| {
            let all = actions(script.lines.iter().map(String::as_str), variables);
            let mut rest = &all[..];
            let mut count = 0;
            while !rest.is_empty() {
                let longest = offers.iter().map(|offer| performed_by(offer, rest)).max().unwrap_or(0);
                rest = &rest[longest.max(1)..];
                count += 1;
            }
            count
        };
        self.scripts.iter().filter(|script| script.fails.is_none()).map(moves).min().unwrap_or_default()
    }

    /// Returns the `- reply:` line that follows the offer with this index in the step's text.
    pub fn offer_reply(&self, step: &Step, offer: usize) -> Option<&str> {
        let items = self.words.items(&step.key());
        let (at, _) = items.iter().enumerate().filter(|(_, item)| item.starts_with("offer: ")).nth(offer)?;
        items.get(at + 1)?.strip_prefix("reply: ")
    }
}

impl Progress {
    /// Describes the first clause of the step's `done` condition that is false. Without a text for that clause, as in
    /// an incident, it names the first unmet goal.
    pub fn unmet(&self, lesson: &Lesson) -> Option<String> {
        let (step, variables) = (lesson.steps.get(self.step)?, self.variables(lesson));
        let clauses = step.done.as_ref()?.clauses();
        let clause = clauses.iter().position(|clause| !self.facts.holds(clause, &self.evidence));
        let text = clause.and_then(|clause| lesson.words.labels(&step.key(), "unmet").nth(clause));
        if let Some(text) = text {
            return Some(variables.fill_known_sentences(text));
        }
        let goals = self.goals(lesson);
        let unmet = || goals.iter().filter(|goal| !goal.met && (lesson.boss || clause.is_some()));
        let goal = unmet().find(|goal| goal.broken).or_else(|| unmet().next())?;
        let label = variables.fill(lesson.words.heading(&format!("goal.{}", goal.name)));
        Some(match goal.broken {
            true => format!("This run can no longer meet the goal “{label}”."),
            false => format!("Still to do: {label}."),
        })
    }

    /// Returns the indexes of the clauses of the step's `done` condition that are false.
    pub fn unmet_clauses(&self, lesson: &Lesson) -> Vec<usize> {
        let Some(done) = lesson.steps.get(self.step).and_then(|step| step.done.as_ref()) else { return Vec::new() };
        let clauses = done.clauses();
        (0..clauses.len()).filter(|index| !self.facts.holds(clauses[*index], &self.evidence)).collect()
    }

    /// Describes a false clause of the step's `done` condition that stays false when the solution is played on a copy
    /// of `world`. A clause that the learner broke, and so is not in `unmet_before`, is preferred.
    pub fn obstacle(&self, lesson: &Lesson, world: &World, unmet_before: &[usize]) -> Option<String> {
        let mut lasting = self.unmet_clauses(lesson);
        if lesson.boss && !self.has_missed_goal(lesson) {
            return self
                .goal_in_the_way(lesson, world)
                .map(|goal| format!("Every remaining solution breaks the goal “{goal}”."));
        }
        // With one false clause there is no choice, and `unmet` describes it.
        if lesson.boss || lasting.len() < 2 {
            return None;
        }
        let mut forked = ForkedLesson::new(lesson, self, world);
        forked.complete_step(true);
        forked.progress.step = self.step;
        let unmet_after = forked.progress.unmet_clauses(lesson);
        lasting.retain(|clause| unmet_after.contains(clause));
        let clause = *lasting.iter().find(|clause| !unmet_before.contains(clause)).or(lasting.first())?;
        let key = lesson.steps[self.step].key();
        let text = lesson.words.labels(&key, "unmet").nth(clause)?;
        Some(self.variables(lesson).fill_known_sentences(text)).filter(|text| !text.is_empty())
    }

    /// Returns the lesson's account of the event that broke the goal that [`Self::unmet`] names.
    pub fn breach(&self, lesson: &Lesson) -> Option<String> {
        let goal = self.goals(lesson).into_iter().find(|goal| goal.broken && !goal.met)?;
        let text = crate::format::markdown::join(lesson.words.paragraphs(&format!("goal.{}", goal.name)));
        Some(self.variables(lesson).fill_known_sentences(&text)).filter(|text| !text.is_empty())
    }

    /// Whether a goal's `broken` condition says that it can no longer be met.
    pub fn has_missed_goal(&self, lesson: &Lesson) -> bool {
        !self.passed && self.goals(lesson).iter().any(|goal| goal.broken && !goal.met)
    }

    /// Plays the rest of the lesson on copies of `world`. `can_act` says whether the current step's lines can still be
    /// performed. An incident has no such lines, so its goals' `broken` conditions and its right scripts decide.
    pub fn outlook(&self, lesson: &Lesson, world: &World, can_act: bool) -> Outlook {
        let finishes = |acts| ForkedLesson::new(lesson, self, world).finishes(acts);
        if self.has_missed_goal(lesson) || lesson.boss && self.goal_in_the_way(lesson, world).is_some() {
            Outlook::Lost
        } else if lesson.boss || !lesson.has_scenes() {
            Outlook::NeedsMove
        } else if finishes(false) {
            Outlook::Completes
        } else if can_act && finishes(true) {
            Outlook::NeedsMove
        } else {
            Outlook::Lost
        }
    }

    /// Returns the label of a goal that an incident's solutions would all break from here. A solution that merely fails
    /// proves nothing, because the learner may first repair what a wrong move has done.
    fn goal_in_the_way(&self, lesson: &Lesson, world: &World) -> Option<String> {
        let play = |lines: &[String]| {
            let mut forked = ForkedLesson::new(lesson, self, world);
            for line in lines {
                if !forked.run(line) || forked.progress.passed || forked.progress.has_missed_goal(lesson) {
                    break;
                }
            }
            forked.progress
        };
        let solutions = Vec::from_iter(lesson.scripts.iter().filter(|it| it.fails.is_none()).map(|it| &it.lines[..]));

        let mut broken = None;
        for lines in &solutions {
            let ended = play(lines);
            broken = Some(ended.goals(lesson).into_iter().find(|goal| goal.broken && !goal.met && !ended.passed)?);
        }
        // The learner may have made the first moves of a solution already.
        let mut rests = solutions
            .iter()
            .flat_map(|lines| (1..lines.len()).filter(|at| line::is_action(&lines[at - 1])).map(|at| &lines[at..]));
        let goal = broken.filter(|_| !rests.any(|rest| play(rest).passed))?;
        Some(self.variables(lesson).fill(lesson.words.heading(&format!("goal.{}", goal.name))))
    }
}

/// A lesson that is played on a copy of the cluster.
#[derive(Clone)]
pub(crate) struct ForkedLesson<'a> {
    lesson: &'a Lesson,
    pub progress: Progress,
    pub world: World,
}

impl<'a> ForkedLesson<'a> {
    pub(crate) fn new(lesson: &'a Lesson, progress: &Progress, world: &World) -> Self {
        let (mut world, progress) = (world.clone(), progress.clone());
        world.set_checking(false);
        Self { lesson, progress, world }
    }

    /// Runs one line. As on the page, an action that fails is skipped. Returns `false` if a wait timed out.
    pub(crate) fn run(&mut self, text: &str) -> bool {
        let (variables, evidence) = (self.progress.variables(self.lesson), &mut self.progress.evidence);
        let result = fork::run(&[text.into()], &variables, &mut self.world, evidence, &mut Reveal::default(), None);
        self.progress.passed |= self.progress.goals(self.lesson).iter().all(|goal| goal.met);
        result.is_ok() || line::is_action(text)
    }

    /// Completes the current step and opens the next. Without `acts`, it only waits. Returns `false` if the step stalls.
    pub(crate) fn complete_step(&mut self, acts: bool) -> bool {
        let step = &self.lesson.steps[self.progress.step];
        self.progress.step += 1;
        if let StepKind::Predict(quiz) = &step.kind {
            self.progress.answered(quiz, "", true);
        }
        if step.scene.as_ref().is_some_and(SceneStep::has_alert) {
            self.progress.answered("alert", "", true);
            return true;
        }
        let skipped = step.scene.as_ref().filter(|_| !acts).map_or(0, |scene| scene.lines.len());
        step_lines(step).iter().skip(skipped).all(|line| self.run(line))
    }

    fn finishes(mut self, acts: bool) -> bool {
        let current = self.progress.step;
        (current..self.lesson.steps.len()).all(|step| self.complete_step(acts || step > current))
            && self.run("wait 0s")
            && self.progress.passed
    }
}

/// Returns those of `lines` that act on the cluster, with their values.
fn actions<'a>(lines: impl Iterator<Item = &'a str>, variables: &Variables) -> Vec<String> {
    lines.filter(|line| line::is_action(line)).map(|line| variables.fill(line)).collect()
}

/// Returns the number of leading `actions` that `offer` performs, or 0 if it performs others. It may skip a `try`.
fn performed_by(offer: &[String], actions: &[String]) -> usize {
    let mut count = 0;
    for line in offer {
        let optional = line.strip_prefix("try ");
        if actions.get(count).is_some_and(|action| action == line || Some(action.as_str()) == optional) {
            count += 1;
        } else if optional.is_none() {
            return 0;
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use lab_sim::sim::Scenario;

    use super::*;

    #[test]
    fn a_reply_prefers_the_clause_that_can_no_longer_hold() {
        let files = crate::course::library::LessonFiles {
            name: "unclean-election",
            lesson: include_str!("../../tests/unclean-election-0.4.0/lesson.toml"),
            words: include_str!("../../tests/unclean-election-0.4.0/en.md"),
            quiz: include_str!("../../tests/unclean-election-0.4.0/quiz.toml"),
        };
        let lesson = Lesson::read(&files).expect("a lesson");
        let mut world = World::new(Scenario::parse(&lesson.scenario).expect("a scenario"), lesson.seed);
        world.run_until(lesson.begins_at);
        let mut run = ForkedLesson::new(&lesson, &Progress::begin(&lesson, &world.view()), &world);
        let unmet_before = run.progress.unmet_clauses(&lesson);
        assert!(run.run("pause {leader}") && run.run("wait 2s"));

        let first = run.progress.unmet(&lesson).expect("a false clause");
        assert!(first.contains("has not been paused"), "the followers still could be: {first}");
        let obstacle = run.progress.obstacle(&lesson, &run.world, &unmet_before).expect("an obstacle");
        assert!(obstacle.contains("The leader must keep running"), "{obstacle}");
    }
}
