//! System-design exercises: the files in `designs/`, which state requirements and the choices that a design consists of.
//! `trial` runs a design under the exercise's faults.

mod trial;

use std::collections::BTreeMap;

use lab_core::goal::Expr;
use serde::Deserialize;

pub use trial::{Report, Trial, Verdict};

use crate::line::{self, Line};

/// The name and description of an exercise, which are available without its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Listing {
    /// The name of the exercise's file, without `.toml`.
    pub name: &'static str,
    pub title: &'static str,
    pub summary: &'static str,
    /// Further words by which search finds the exercise.
    pub terms: &'static [&'static str],
}

/// All exercises, ordered by the `number` in their files.
pub const LISTINGS: &[Listing] = crate::library::DESIGNS;

/// A system-design exercise. A design for it is a list with the index of the selected option of each choice.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Exercise {
    /// The paragraphs that describe the system to design.
    pub brief: Vec<String>,
    /// The paragraphs of the model answer.
    pub answer: Vec<String>,
    /// A note on what the simulation leaves out or scales down.
    pub simplified: String,
    /// The part of the scenario that all designs share.
    scenario: String,
    pub seed: u64,
    #[serde(rename = "choice")]
    pub choices: Vec<Choice>,
    #[serde(rename = "phase")]
    pub phases: Vec<Phase>,
    #[serde(rename = "requirement")]
    pub requirements: Vec<Requirement>,
}

/// A decision that the learner makes, such as the number of partitions.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub title: String,
    #[serde(rename = "option")]
    pub options: Vec<Alternative>,
}

/// One of the options of a choice.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Alternative {
    pub label: String,
    /// The statements that this option appends to the exercise's scenario.
    scenario: String,
    /// Whether the model answer selects this option.
    #[serde(default)]
    reference: bool,
}

/// A part of the fault script that every design is run under.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Phase {
    /// The description of the phase. A phase without one is not shown to the learner.
    pub text: Option<String>,
    /// Named expressions, which are evaluated when the phase begins. Later expressions and script lines can use them.
    #[serde(default, rename = "let")]
    values: BTreeMap<String, String>,
    #[serde(default, rename = "do")]
    lines: Vec<String>,
}

/// A condition that a design must meet at the end of its run.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Requirement {
    pub text: String,
    /// The label of the measured value.
    pub measure: String,
    /// The goal expression that computes the measured value.
    value: String,
    unit: Option<Unit>,
    /// The goal expression that decides whether the requirement held. It can use the variable `value`.
    holds: String,
    /// The explanation of which choices decide the requirement, and how.
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
enum Unit {
    #[serde(rename = "ms")]
    Milliseconds,
}

impl Exercise {
    /// Parses the text of an exercise's file.
    ///
    /// # Errors
    /// Fails if the TOML or an expression is invalid, or a choice does not have exactly one reference option.
    pub fn parse(text: &str) -> Result<Self, String> {
        let exercise: Self = toml::from_str(text).map_err(|error| error.to_string())?;
        let references = |choice: &Choice| choice.options.iter().filter(|option| option.reference).count();
        if let Some(choice) = exercise.choices.iter().find(|choice| references(choice) != 1) {
            return Err(format!("{}: set `reference = true` on exactly one option", choice.title));
        }
        let mut names = Vec::new();
        for phase in &exercise.phases {
            phase.values.values().try_for_each(|text| expression(text, &names).map(drop))?;
            names.extend(phase.values.keys().map(String::as_str));
        }
        for requirement in &exercise.requirements {
            expression(&requirement.value, &names)?;
            expression(&requirement.holds, &[&names[..], &["value"]].concat())?;
        }
        Ok(exercise)
    }

    /// Returns the design of the model answer.
    pub fn reference(&self) -> Vec<usize> {
        self.choices.iter().filter_map(|choice| choice.options.iter().position(|option| option.reference)).collect()
    }

    /// Returns the scenario text of `design`, or `None` unless it selects an option of every choice.
    pub fn scenario(&self, design: &[usize]) -> Option<String> {
        let mut parts = vec![self.scenario.trim()];
        for (index, choice) in self.choices.iter().enumerate() {
            parts.push(choice.options.get(*design.get(index)?)?.scenario.trim());
        }
        parts.retain(|part| !part.is_empty());
        Some(parts.join("\n"))
    }
}

impl Phase {
    /// Returns the simulated milliseconds that the phase takes.
    pub fn duration_ms(&self) -> u64 {
        self.lines.iter().filter_map(|text| wait_ms(text)).sum()
    }
}

/// Returns the duration of a script line such as `wait 5s`, or `None` for any other line.
fn wait_ms(text: &str) -> Option<u64> {
    if let Ok(Line::Wait(ms)) = line::read(text, &[]) { Some(ms) } else { None }
}

/// Parses a goal expression that may use the variables `names`. The error quotes the expression.
fn expression(text: &str, names: &[&str]) -> Result<Expr, String> {
    Expr::parse(text, names).map_err(|error| format!("{text}: {error}"))
}
