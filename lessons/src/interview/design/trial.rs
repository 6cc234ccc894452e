//! Runs a design under its exercise's faults in short slices, and evaluates the requirements at the end.

use std::collections::VecDeque;

use lab_common::text::measured_duration;
use lab_runtime::machine::Time;
use lab_sim::{
    goal::{Evidence, Value},
    sim::{Scenario, Session, World},
};

use super::{Exercise, Phase, Requirement, SCENARIO, Unit, expression, wait_ms};
use crate::{
    format::fill::Variables,
    run::{fork, fork::Reveal},
};

/// The maximum simulated time that one call of [`Trial::advance`] spends in a `wait` command. Longer waits are spread
/// over several calls.
const SLICE_MS: u64 = 500;

/// An ongoing simulation that tests a learner's design for a system-design exercise against the exercise's faults and
/// requirements. Call `advance` repeatedly to run it.
pub struct Trial {
    scenario: String,
    world: World,
    evidence: Evidence,
    variables: Variables,
    tasks: VecDeque<Task>,
    requirements: Vec<Requirement>,
    /// The latest measurement for each requirement.
    measurements: Vec<Measurement>,
}

#[derive(Clone, Default)]
struct Measurement {
    /// `None` until the variables that it needs are defined. What does not exist yet, such as a topic, counts as zero.
    value: Option<i64>,
    /// The time of its latest change since the run began.
    changed_at: Option<Time>,
}

enum Task {
    /// Sets the variables that a test phase defines. Each is given as (name, expression), and gets the value of its
    /// expression.
    Define(Vec<(String, String)>),
    /// Runs one command of a test phase, such as `kill 1` or `wait 500ms`.
    Run(String),
}

/// The result of testing a learner's design in the simulator: which requirements it met, and a replay of the run.
#[derive(Clone, Debug, PartialEq)]
pub struct Report {
    /// The result for each of the exercise's requirements, in the order in which the exercise lists them.
    pub verdicts: Vec<Verdict>,
    /// The recording (scenario, seed and actions) from which the test run can be replayed. Its playback position is the
    /// end of the run.
    pub session: Session,
}

/// Whether a learner's design met one requirement of the exercise, and the value that was measured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub has_held: bool,
    /// The value measured for this requirement of a design exercise, formatted for display. `None` if the run produced
    /// no value, for example because the event to be timed never happened.
    pub measured: Option<String>,
    /// The explanations of why this design failed the requirement in this run. Empty if the requirement held.
    pub causes: Vec<String>,
}

impl Trial {
    /// Creates the simulated cluster on which to test `design`. `design` holds the index of the selected option for
    /// each of the exercise's `choices`.
    ///
    /// # Errors
    /// Fails if an index is missing or out of range, or if the resulting scenario (cluster definition) is invalid.
    pub fn new(exercise: &Exercise, design: &[usize], seed: u64) -> Result<Self, String> {
        let scenario = exercise.scenario(design).ok_or("the design does not select an option of every choice")?;
        let mut world = World::new(Scenario::parse(&scenario)?, seed);
        world.set_checking(false);
        let variables = Variables([(SCENARIO.into(), scenario.as_str().into())].into());
        Ok(Self {
            scenario,
            evidence: Evidence::begin(&world.view()),
            world,
            variables,
            tasks: exercise.phases.iter().flat_map(tasks).collect(),
            requirements: exercise.requirements.clone(),
            measurements: vec![Measurement::default(); exercise.requirements.len()],
        })
    }

    /// Returns the simulated milliseconds since this simulation of the learner's system design began.
    pub fn elapsed_ms(&self) -> u64 {
        self.world.now().as_ms()
    }

    /// Performs the next small step of the design's test, such as injecting one fault or running part of a wait.
    /// Returns `Ok(None)` after each step, and the final report once no steps remain.
    ///
    /// # Errors
    /// Fails if one of the exercise's commands cannot be performed, or an expression cannot be evaluated.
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
        self.measure();
        Ok(None)
    }

    /// Returns the time by which the requirement at `index` had reached its measured value. If that never changed, as when
    /// the awaited event did not happen, only the end of the run decides.
    pub fn decided_at(&self, index: usize) -> Time {
        self.measurements.get(index).and_then(|it| it.changed_at).unwrap_or(self.world.now())
    }

    fn measure(&mut self) {
        let now = self.world.now();
        for index in 0..self.requirements.len() {
            let value = self.evaluate(&self.requirements[index].value, &self.variables);
            let value = value.ok().map(|value| value.as_int().unwrap_or(0));

            let measurement = &mut self.measurements[index];
            if value != measurement.value && now > Time::ZERO {
                measurement.changed_at = Some(now);
            }
            measurement.value = value;
        }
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
            (Some(ms), Some(Unit::Milliseconds)) => Some(measured_duration(ms)),
            _ => (!value.is_none()).then(|| value.to_string()),
        };
        let mut variables = self.variables.clone();
        variables.0.insert("value".into(), value);
        let has_held = self.evaluate(&requirement.holds, &variables)?.is_true();
        let mut causes = Vec::new();
        for cause in &requirement.causes {
            if !has_held && self.evaluate(&cause.when, &variables)?.is_true() {
                causes.push(cause.text.clone());
            }
        }
        Ok(Verdict { has_held, measured, causes })
    }

    fn evaluate(&self, text: &str, variables: &Variables) -> Result<Value, String> {
        let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
        expression(text, &names)?.eval(&variables.scope(&self.evidence)).map_err(|error| format!("{text}: {error}"))
    }
}

/// Splits one `phase` of a design exercise's test into small tasks, one per call of `Trial::advance`. The first task
/// defines the phase's variables, and the others run its commands. Long waits are cut into pieces of at most
/// `SLICE_MS`.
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
