//! Runs a design under its exercise's faults in short slices, and evaluates the requirements at the end.

use std::collections::VecDeque;

use lab_core::{
    goal::{Evidence, Value},
    sim::{Scenario, Session, World},
};

use super::{Exercise, Phase, Requirement, Unit, expression, wait_ms};
use crate::{
    Variables,
    fork::{self, Reveal},
    what_if::duration_text,
};

/// The longest simulated time that one call of [`Trial::advance`] covers.
const SLICE_MS: u64 = 500;

/// A run of one design that is in progress.
pub struct Trial {
    scenario: String,
    world: World,
    evidence: Evidence,
    variables: Variables,
    tasks: VecDeque<Task>,
    requirements: Vec<Requirement>,
}

enum Task {
    /// Evaluates the named values of a phase.
    Define(Vec<(String, String)>),
    /// Runs a script line.
    Run(String),
}

/// The result of running a design.
#[derive(Clone, Debug, PartialEq)]
pub struct Report {
    /// One verdict for each of the exercise's requirements, in their order.
    pub verdicts: Vec<Verdict>,
    /// The session that replays the run, with the playback position at its end.
    pub session: Session,
}

/// The result of a run for one requirement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub has_held: bool,
    /// The formatted value, or `None` if the run produced none, as when the measured event never happened.
    pub measured: Option<String>,
}

impl Trial {
    /// Creates the cluster for `design`, which has the index of the selected option of each choice.
    ///
    /// # Errors
    /// Fails if the design is incomplete, or its scenario is invalid.
    pub fn new(exercise: &Exercise, design: &[usize], seed: u64) -> Result<Self, String> {
        let scenario = exercise.scenario(design).ok_or("the design does not select an option of every choice")?;
        let mut world = World::new(Scenario::parse(&scenario)?, seed);
        world.set_checking(false);
        Ok(Self {
            scenario,
            evidence: Evidence::begin(&world.view()),
            world,
            variables: Variables::default(),
            tasks: exercise.phases.iter().flat_map(tasks).collect(),
            requirements: exercise.requirements.clone(),
        })
    }

    /// Returns the simulated milliseconds since the run began.
    pub fn elapsed_ms(&self) -> u64 {
        self.world.now().as_ms()
    }

    /// Runs the next slice of the fault script. Returns the report once the script has ended.
    ///
    /// # Errors
    /// Fails if a script line cannot be performed, or an expression cannot be evaluated.
    pub fn advance(&mut self) -> Result<Option<Report>, String> {
        match self.tasks.pop_front() {
            Some(Task::Define(values)) => {
                for (name, text) in values {
                    let value = self.evaluate(&text, &self.variables)?;
                    self.variables.0.insert(name, value);
                }
            }
            Some(Task::Run(line)) => {
                fork::run(&[line], &self.variables, &mut self.world, &mut self.evidence, &mut Reveal::default(), None)?;
            }
            None => return self.report().map(Some),
        }
        Ok(None)
    }

    fn report(&self) -> Result<Report, String> {
        let verdicts = self.requirements.iter().map(|it| self.verdict(it)).collect::<Result<_, _>>()?;
        let (scenario, actions) = (self.scenario.clone(), self.world.actions().to_vec());
        Ok(Report {
            verdicts,
            session: Session { scenario, seed: self.world.seed(), actions, cursor: self.world.now() },
        })
    }

    fn verdict(&self, requirement: &Requirement) -> Result<Verdict, String> {
        let value = self.evaluate(&requirement.value, &self.variables)?;
        let measured = match (value.as_int(), requirement.unit) {
            (Some(ms), Some(Unit::Milliseconds)) => Some(duration_text(ms)),
            _ => (!value.is_none()).then(|| value.to_string()),
        };
        let mut variables = self.variables.clone();
        variables.0.insert("value".into(), value);
        Ok(Verdict { has_held: self.evaluate(&requirement.holds, &variables)?.is_true(), measured })
    }

    fn evaluate(&self, text: &str, variables: &Variables) -> Result<Value, String> {
        let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
        expression(text, &names)?.eval(&variables.scope(&self.evidence)).map_err(|error| format!("{text}: {error}"))
    }
}

/// Returns the tasks of `phase`, with each wait divided into slices.
fn tasks(phase: &Phase) -> Vec<Task> {
    let mut tasks = vec![Task::Define(phase.values.clone().into_iter().collect())];
    for line in &phase.lines {
        match wait_ms(line) {
            Some(ms) => {
                let slices = (0..ms).step_by(SLICE_MS as usize).map(|done| SLICE_MS.min(ms - done));
                tasks.extend(slices.map(|ms| Task::Run(format!("wait {ms}ms"))));
            }
            None => tasks.push(Task::Run(line.clone())),
        }
    }
    tasks
}
