//! The comparison on a lesson's last card: the same cluster run in two ways, and the figures measured in each run.

use lab_common::text::measured_duration;
use lab_sim::{
    goal::{Evidence, Expr},
    sim::{Scenario, Session, World},
};

use crate::{
    format::model::Lesson,
    run::{
        fork::{self, Reveal},
        progress::Progress,
    },
};

#[derive(Clone, Debug)]
pub struct WhatIf {
    pub runs: [Run; 2],
    pub figures: Vec<Figure>,
}

/// One of the two simulated runs that a lesson's summary compares. It is a column of the comparison table.
#[derive(Clone, Debug)]
pub struct Run {
    pub name: String,
    /// The scenario setting that distinguishes this run, such as `min.insync.replicas=1`. It is appended to the
    /// lesson's scenario; `None` leaves the scenario unchanged.
    pub(crate) setting: Option<String>,
    pub(crate) lines: Vec<String>,
}

/// One row of the table in which a lesson's summary compares two simulation runs. It defines a metric that is measured
/// in both runs.
#[derive(Clone, Debug)]
pub struct Figure {
    pub name: String,
    pub(crate) value: Expr,
    /// Whether to report the metric's highest value during the run, instead of its value at the end.
    pub(crate) is_peak: bool,
    pub(crate) is_duration: bool,
    pub(crate) better: Option<Better>,
    /// Which of the two runs (0 or 1) does better on this metric, according to the lesson. `None` if the lesson makes
    /// no claim. `lesson check` verifies the claim.
    pub(crate) favours: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Better {
    Lower,
    Higher,
}

/// The result of simulating one of the two runs that a lesson's summary compares.
#[derive(Clone, Debug, PartialEq)]
pub struct Measured {
    /// This run's column in the lesson's comparison table: one value per metric, in row order.
    pub cells: Vec<Cell>,
    /// The scenario, seed and actions from which this simulation run can be replayed. The saved playback position is
    /// the end of the run.
    pub session: Session,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The text of this cell of the lesson's comparison table: one metric's value in one simulation run. `None` if the
    /// metric has no value in that run.
    pub text: Option<String>,
    number: Option<i64>,
}

impl Figure {
    /// Compares this metric's values in the two runs, and returns 0 if the left is better or 1 if the right is. Returns
    /// `None` if they are equal or cannot be compared.
    pub fn winner(&self, [left, right]: [&Cell; 2]) -> Option<usize> {
        let (left, right) = (left.number?, right.number?);
        let is_lower_better = self.better? == Better::Lower;
        (left != right).then_some(usize::from((right < left) == is_lower_better))
    }

    fn number_text(&self, number: i64) -> String {
        if self.is_duration { measured_duration(number) } else { number.to_string() }
    }
}

impl WhatIf {
    /// Simulates the run with index `run` (0 or 1) from the lesson's start, and measures each compared metric.
    ///
    /// # Errors
    /// Fails if a script command of the run cannot be performed, or a metric cannot be evaluated.
    pub fn measure(&self, lesson: &Lesson, run: usize, seed: u64) -> Result<Measured, String> {
        let run = &self.runs[run];
        let scenario = match &run.setting {
            Some(setting) => format!("{},{setting}", lesson.scenario),
            None => lesson.scenario.clone(),
        };
        let mut world = lesson.begin(Scenario::parse(&scenario)?, seed);
        let mut progress = Progress::begin(lesson, &world.view());
        let facts = progress.facts.clone();
        let mut peaks: Vec<Option<i64>> = vec![None; self.figures.len()];
        let mut sample = |_: &World, evidence: &Evidence| {
            for (figure, peak) in self.figures.iter().zip(&mut peaks).filter(|(figure, _)| figure.is_peak) {
                *peak = (*peak).max(figure.value.eval(&facts.scope(evidence)).ok().and_then(|value| value.as_int()));
            }
        };
        for line in run.lines.chunks(1) {
            let variables = progress.variables(lesson);
            fork::run(line, &variables, &mut world, &mut progress.evidence, &mut Reveal::default(), Some(&mut sample))?;
        }
        let variables = progress.variables(lesson);
        let cell = |(figure, peak): (&Figure, Option<i64>)| {
            let value = figure.value.eval(&variables.scope(&progress.evidence)).map_err(|error| error.to_string())?;
            let number = peak.or(value.as_int());
            let text = number.map(|number| figure.number_text(number));
            Ok(Cell { text: text.or_else(|| (!value.is_none()).then(|| value.to_string())), number })
        };
        Ok(Measured {
            cells: self.figures.iter().zip(peaks).map(cell).collect::<Result<_, String>>()?,
            session: Session { scenario, seed, actions: world.actions().to_vec(), cursor: world.now() },
        })
    }
}
