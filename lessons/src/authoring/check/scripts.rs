//! Runs a lesson on one seed: idle, then with each right and each wrong script. Each script must have its declared
//! outcome.

use lab_sim::{
    goal::Evidence,
    sim::{Scenario, World},
};

use super::{
    Check, Rules,
    moments::{Moment, Moments},
};
use crate::{
    format::{
        fill::Variables,
        line,
        line::Line,
        model::{Lesson, Script},
    },
    questions::quiz,
    run::{fork, fork::Reveal, progress::Progress},
};

/// The simulated time for which the cluster keeps running after the last command of a lesson's scripted solution,
/// before the lesson's goals are evaluated.
const SETTLE_MS: u64 = 1000;
/// The script command that imitates a learner who only watches the cluster and performs no action.
const IDLE: &str = "wait 30s";

impl Check<'_> {
    pub(super) fn seed(&mut self, scenario: Scenario, seed: u64) {
        let lesson = self.lesson;
        let world = lesson.begin(scenario, seed);
        let mut progress = Progress::begin(lesson, &world.view());
        let on = format!("seed {seed}");
        for (name, _) in &lesson.facts {
            if progress.fact(name).is_none_or(|value| value.is_none()) {
                let problem = format!("the fact {name} has no value at the start");
                self.report("facts", &on, problem, "start later, or change its expression");
            }
        }
        progress.observe(lesson, &world.view(), []);
        if progress.passed && !lesson.goals.is_empty() {
            let problem = "the goals are already met at the start";
            self.report("goal", &on, problem, "add a goal that requires an action");
        }
        let mut moments = Moments::new(lesson, &progress, seed, self.moments);
        moments.start_path("idle run");
        idle(&world, &progress, |world, evidence| moments.observe(world, evidence));
        let mut end = None;
        for script in &lesson.scripts {
            moments.start_path(format!("script {:?}", script.name));
            let reached = self.script(script, &world, &progress, seed, &mut moments);
            if script.fails.is_none() && end.is_none() {
                end = reached;
            }
        }
        let moments = moments.into_kept();
        let begin = Moment { when: "at the beginning".into(), world, progress };
        let end = end.map(|(world, progress)| Moment { when: "at the end".into(), world, progress });
        self.questions(&begin, end.as_ref(), &moments, seed);
        self.follow_ups(&begin, seed);
    }

    /// Runs a solution script on copies of `world` and `progress`, saving snapshots in `moments`. Returns the copies,
    /// or `None` if the script could not run.
    ///
    /// Reports a problem if a correct script misses a goal, or if a wrong script does not fail first at the goal that
    /// it names.
    fn script(
        &mut self,
        script: &Script,
        world: &World,
        progress: &Progress,
        seed: u64,
        moments: &mut Moments<'_>,
    ) -> Option<(World, Progress)> {
        let lesson = self.lesson;
        let (key, on) = (format!("script.{}", script.name), format!("script {:?}, seed {seed}", script.name));
        let (mut world, mut progress) = (world.clone(), progress.clone());
        let unsaid = &mut self.unsaid;
        let look = |world: &World, evidence: &Evidence, facts: &Variables| {
            moments.observe(world, evidence);
            if script.fails.is_none() {
                unsaid.observe(lesson, evidence, facts);
            }
        };
        if let Err(why) = perform(lesson, &script.lines, &mut world, &mut progress, seed, look) {
            self.report(&key, &on, why, "fix the script");
            return None;
        }
        let goals = progress.goals(lesson);
        let unmet: Vec<&str> = goals.iter().filter(|goal| !goal.met).map(|goal| goal.name.as_str()).collect();
        if let Some(goal) = goals.iter().find(|goal| goal.broken && (goal.met || script.fails.is_none())) {
            let problem = format!("goal {} is marked as broken although it can be met", goal.name);
            self.report(&key, &on, problem, "narrow its `broken` condition");
        }
        let must_explain = self.rules == Rules::Course && lesson.boss && progress.has_missed_goal(lesson);
        if must_explain && progress.breach(lesson).is_none() {
            let problem = "a goal is broken, but no sentence says by which event";
            self.report(&key, &on, problem, "write one under the goal's heading, with [live] values");
        }
        match (&script.fails, unmet.first()) {
            (None, None) if !crate::step::is_directed(lesson) => {
                let undone = lesson.steps.iter().enumerate().find(|(i, step)| {
                    let here = Progress { step: *i, ..progress.clone() };
                    step.done.is_some() && !here.step_done(lesson)
                });
                if let Some((_, step)) = undone {
                    let problem = format!("all goals are met, but step {} is not done", step.name);
                    self.report(&key, &on, problem, "make its `done` condition match the goals");
                }
            }
            (None, Some(_)) => {
                let problem = format!("a right script leaves goals unmet: {}", unmet.join(", "));
                self.report(&key, &on, problem, "fix the script, the goal or the simulator");
            }
            (Some(fails), None) => {
                self.report(&key, &on, "a wrong script meets every goal", format!("make goal {fails} stricter"));
            }
            (Some(fails), Some(first)) if fails != first => {
                let problem = format!("the first unmet goal is {first}, but `fails` names {fails}");
                self.report(&key, &on, problem, "reorder the goals, or change `fails`");
            }
            _ => {}
        }
        Some((world, progress))
    }
}

/// Runs a copy of `world` for 30 simulated seconds without any action, like a learner who only watches. Calls `look`
/// periodically with the simulation and the observations so far.
pub(super) fn idle(world: &World, progress: &Progress, mut look: impl FnMut(&World, &Evidence)) {
    let (mut world, mut evidence) = (world.clone(), progress.evidence.clone());
    fork::run(&[IDLE.into()], &progress.facts, &mut world, &mut evidence, &mut Reveal::default(), Some(&mut look))
        .expect("time passes");
}

/// Plays through `lesson` as a learner would, by running the commands in `lines` on the simulation `world`. The
/// commands perform actions, wait, and answer quiz questions. Updates the learner's `progress`, and calls `look` after
/// each action and periodically during waits. Fails if a command cannot be run.
fn perform(
    lesson: &Lesson,
    lines: &[String],
    world: &mut World,
    progress: &mut Progress,
    seed: u64,
    mut look: impl FnMut(&World, &Evidence, &Variables),
) -> Result<(), String> {
    let begin = progress.facts.clone();
    for text in lines {
        let facts = progress.variables(lesson);
        let filled = if text.trim_start().starts_with("until ") { text.clone() } else { facts.fill(text) };
        let names: Vec<&str> = facts.0.keys().map(String::as_str).collect();
        let line = line::read(&filled, &names)?;
        if let Line::Alert(rule) = &line {
            progress.test_alert(lesson, rule, seed)?;
            continue;
        }
        if let Line::Answer { quiz, right } = line {
            let template = lesson.quiz(&quiz).ok_or_else(|| format!("there is no question {quiz:?}"))?;
            let question = quiz::ask(lesson, template, &facts, &progress.evidence, world, seed)
                .map_err(|why| format!("{quiz} cannot be asked: {why}"))?;
            let chosen = question.options.iter().find(|offer| offer.right == right);
            let text = chosen
                .map(|offer| offer.text.clone())
                .ok_or_else(|| format!("question {quiz} has no option for this answer"))?;
            progress.answered(&quiz, &text, right);
            continue;
        }
        let one = std::slice::from_ref(text);
        let mut look = |world: &World, evidence: &Evidence| look(world, evidence, &begin);
        fork::run(one, &facts, world, &mut progress.evidence, &mut Reveal::default(), Some(&mut look))?;
    }
    world.run_for(SETTLE_MS);
    fork::observe(world, &mut progress.evidence);
    look(world, &progress.evidence, &begin);
    progress.observe(lesson, &world.view(), []);
    Ok(())
}
