//! Simulates a directed step in advance. The page then plays exactly that run, and knows its ending from the start.

use std::rc::Rc;

use lab_picture::system;
use lab_runtime::{machine::Time, trace::Event, view::ClusterView};
use lab_sim::{
    goal::{Expr, Value},
    sim::{Scenario, World, timeline},
};

use super::{Opening, Plan, StepSpec, of, pictured_step, system::ApplicationEvents};
use crate::{
    format::{fill::Variables, model::Lesson},
    run::{fork, fork::Reveal, progress::Progress},
};

/// The line of `prepare` from which events belong to the step. Without it, they do from the premise.
pub(super) const HISTORY_MARK: &str = "mark history";
/// The number of times that plots and bands are sampled.
const SAMPLES: u64 = 150;

/// A cluster, with the lesson's observations of it.
#[derive(Clone)]
pub struct Moment {
    pub world: World,
    pub progress: Progress,
}

/// One run of a step.
pub struct StepRun {
    pub step: usize,
    /// The cluster at the start of the lesson.
    pub begin: Rc<ClusterView>,
    pub premise: Moment,
    pub ending: Moment,
    pub plan: Plan,
    pub outcome: Outcome,
}

/// What a step's ending says about the prediction or the try.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    pub variables: Variables,
    /// The options or replies whose conditions hold.
    pub holding: Vec<String>,
    pub is_target_met: bool,
    pub figures: Vec<Value>,
}

/// Extends `runs`, the runs of the steps on the learner's own cluster, up to the one that `step` shows or follows.
///
/// # Errors
/// Fails if a line cannot be performed.
pub fn runs_up_to(lesson: &Lesson, step: usize, runs: &mut Vec<Rc<StepRun>>) -> Result<(), String> {
    let first = runs.last().map_or(0, |run| run.step + 1);
    for index in (first..=step).filter(|index| pictured_step(lesson, *index) == *index) {
        let Some(spec) = of(&lesson.steps[index]).filter(|spec| spec.play.is_none()) else { continue };
        let (start, begin) = match runs.last() {
            Some(run) => (run.ending.clone(), run.begin.clone()),
            None => Moment::at_start(lesson, &lesson.scenario)?,
        };
        runs.push(Rc::new(StepRun::run(lesson, index, spec, start, begin)?));
    }
    Ok(())
}

impl Moment {
    pub(super) fn at_start(lesson: &Lesson, scenario: &str) -> Result<(Self, Rc<ClusterView>), String> {
        let world = lesson.begin(Scenario::parse(scenario)?, lesson.seed);
        let view = world.view();
        Ok((Self { progress: Progress::begin(lesson, &view), world }, Rc::new(view)))
    }

    fn perform(&mut self, lesson: &Lesson, text: &str) -> Result<(), String> {
        let variables = self.progress.variables(lesson);
        let (condition, line) = split_condition(text);
        if let Some(condition) = condition {
            let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
            let condition = Expr::parse(condition, &names).map_err(|error| error.to_string())?;
            if !variables.holds(&condition, &self.progress.evidence) {
                return Ok(());
            }
        }
        let evidence = &mut self.progress.evidence;
        fork::run(&[line.to_owned()], &variables, &mut self.world, evidence, &mut Reveal::default(), None)
    }
}

/// Splits a line `when CONDITION => LINE` of a free step. Any other line has no condition.
pub(super) fn split_condition(text: &str) -> (Option<&str>, &str) {
    match text.strip_prefix("when ").and_then(|rest| rest.split_once(" => ")) {
        Some((condition, line)) => (Some(condition), line),
        None => (None, text),
    }
}

impl StepRun {
    /// Runs the free step with the index `step`, with these values of its knobs.
    ///
    /// # Errors
    /// Fails if a value is not allowed, or a line cannot be performed.
    pub fn of_try(lesson: &Lesson, step: usize, values: &[Value]) -> Result<Self, String> {
        let spec = of(&lesson.steps[step]).ok_or("the step is not directed")?;
        let play = spec.play.as_ref().ok_or("the step has no knobs")?;
        let mut knobs = Variables::default();
        for (knob, value) in play.knobs.iter().zip(values) {
            if !knob.exact_domain().contains(value) {
                return Err(format!("{} cannot be {value}", knob.name));
            }
            knobs.0.insert(knob.name.clone(), value.clone());
        }
        let scenario = match &play.setting {
            Some(setting) => format!("{},{}", lesson.scenario, knobs.fill(setting)),
            None => lesson.scenario.clone(),
        };
        let (mut start, begin) = Moment::at_start(lesson, &scenario)?;
        start.progress.facts.0.extend(knobs.0);
        Self::run(lesson, step, spec, start, begin)
    }

    fn run(
        lesson: &Lesson,
        step: usize,
        spec: &StepSpec,
        mut moment: Moment,
        begin: Rc<ClusterView>,
    ) -> Result<Self, String> {
        moment.progress.step = step;
        let mut history = None;
        for line in &spec.prepare {
            if line == HISTORY_MARK {
                history = Some(moment.progress.evidence.seen());
            } else {
                moment.perform(lesson, line)?;
            }
        }
        let premise = moment.clone();
        let mut opening = Opening::at(lesson, &premise.progress);
        opening.since = history.unwrap_or(opening.since);
        for line in &spec.lines {
            moment.perform(lesson, line)?;
        }
        Ok(Self::between(lesson, opening, premise, moment, begin))
    }

    /// Plans and judges the run from `premise` to `moment`.
    pub(super) fn between(
        lesson: &Lesson,
        mut opening: Opening,
        premise: Moment,
        mut moment: Moment,
        begin: Rc<ClusterView>,
    ) -> Self {
        let step = opening.step;
        let spec = opening.spec(lesson);
        moment.progress.observe(lesson, &moment.world.view(), []);
        if spec.subject.iter().any(|row| row.starts_with(system::ROW)) {
            opening.system = ApplicationEvents::until(&moment);
        }
        if opening.needs_samples(lesson) {
            sample(lesson, &premise, &moment.world, &mut opening);
        }
        let mut plan = Plan::new(lesson, opening, &moment.progress);
        plan.participants.trace(&moment.world, plan.opening.since);
        plan.participants.add_senders(&moment.world, &plan.opening.view);
        plan.reserve_sides(lesson, &premise.progress, &moment.progress);
        let outcome = Outcome::of(lesson, spec, &moment.progress);
        Self { step, begin, premise, ending: moment, plan, outcome }
    }

    pub fn starts_at(&self) -> Time {
        self.premise.world.now()
    }

    pub fn ends_at(&self) -> Time {
        self.ending.world.now()
    }

    /// Returns the cluster's events from the premise to the ending.
    pub(super) fn events(&self) -> impl Iterator<Item = &Event> {
        self.ending.world.events_since(self.premise.progress.evidence.seen() as usize)
    }
}

/// Replays the run from `premise` to `ending`, and samples its plots and bands at equal intervals.
fn sample(lesson: &Lesson, premise: &Moment, ending: &World, opening: &mut Opening) {
    let mut replay = timeline::beginning_with(premise.world.clone(), ending.actions().to_vec());
    let mut progress = premise.progress.clone();
    let start = premise.world.now();
    opening.sample(lesson, &progress);
    for count in 1..=SAMPLES {
        replay.seek(Time(start.0 + (ending.now().0 - start.0) * count / SAMPLES));
        fork::observe(replay.world(), &mut progress.evidence);
        opening.sample(lesson, &progress);
    }
}

impl Outcome {
    /// Judges a step that has ended with `progress`.
    pub fn of(lesson: &Lesson, spec: &StepSpec, progress: &Progress) -> Self {
        let variables = progress.variables(lesson);
        let holds = |condition: &Expr| variables.holds(condition, &progress.evidence);
        let holding = spec.options.iter().filter(|(_, condition)| condition.as_ref().is_none_or(holds));
        let figures = spec.play.iter().flat_map(|play| &play.figures);
        Self {
            holding: holding.map(|(name, _)| name.clone()).collect(),
            is_target_met: spec.play.as_ref().is_some_and(|play| holds(&play.target)),
            figures: figures.map(|(_, it)| it.eval(&variables.scope(&progress.evidence)).unwrap_or_default()).collect(),
            variables,
        }
    }
}
