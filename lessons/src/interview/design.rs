//! System-design exercises: the files in `designs/`, which state requirements and the choices that a design consists of.
//! `trial` runs a design under the exercise's faults.
//!
//! `docs/develop/course-files.md` describes the format.
//!
//! `tests/lessons/designs.rs` checks that the reference design meets every requirement on two seeds. It then runs each design
//! that differs from the reference in one choice. Among those runs, every choice must break a requirement, every
//! requirement must fail, and every failure must have a cause.

mod trial;

use std::collections::BTreeMap;

use lab_sim::goal::Expr;
use serde::Deserialize;
pub use trial::{Report, Trial, Verdict};

pub use crate::course::catalog::listings;
use crate::format::{line, line::Line};

/// The name of the variable that holds the learner's design, written as a simulator scenario. The exercise's
/// expressions search that text to see which options the learner chose.
const SCENARIO: &str = "scenario";

/// The catalog entry of a system-design exercise, with which the web page lists it without downloading its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Listing {
    /// The name of the exercise's file in `designs/`, without `.toml`.
    pub name: &'static str,
    pub title: &'static str,
    pub summary: &'static str,
    /// Keywords that the web page's search matches for this exercise, in addition to its title and summary.
    pub terms: &'static [&'static str],
}

/// A system-design exercise. The learner designs a Kafka deployment by picking one option for each of the `choices`.
/// The simulator then runs that design under injected faults, and checks the `requirements`.
///
/// A design is represented as a list of option indexes, one per choice.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Exercise {
    /// The problem statement: paragraphs that describe the system that the learner must design.
    pub brief: Vec<String>,
    /// The paragraphs that explain the exercise's recommended design.
    pub answer: Vec<String>,
    /// A note for the learner on what the simulation leaves out or scales down, compared with a production system.
    pub simplified: String,
    /// The scenario text that all designs start from. Each option that the learner selects appends its own lines.
    scenario: String,
    pub seed: u64,
    #[serde(rename = "choice")]
    pub choices: Vec<Choice>,
    #[serde(rename = "phase")]
    pub phases: Vec<Phase>,
    #[serde(rename = "requirement")]
    pub requirements: Vec<Requirement>,
}

/// One design decision in a system-design exercise, such as the number of partitions, with the options that the learner
/// can pick from.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub title: String,
    #[serde(rename = "option")]
    pub options: Vec<Alternative>,
}

/// One option that the learner can pick for a design decision, such as a particular number of partitions.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Alternative {
    pub label: String,
    /// The lines that are appended to the exercise's scenario (its cluster definition) if the learner picks this
    /// option.
    scenario: String,
    /// Whether this option is part of the exercise's recommended design. Each design decision has exactly one such
    /// option.
    #[serde(default)]
    reference: bool,
}

/// One phase of the simulated test that a learner's design must pass, such as a broker crash followed by a wait. The
/// phases run in order, and are the same for every design.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Phase {
    /// The description of this test phase that the learner sees. A phase without one still runs, but is not shown.
    pub text: Option<String>,
    /// The variables that this phase defines, as a map from name to expression. They are evaluated when the phase
    /// begins, and can be used by its commands, later phases and the exercise's requirements.
    #[serde(default, rename = "let")]
    values: BTreeMap<String, String>,
    #[serde(default, rename = "do")]
    lines: Vec<String>,
}

/// A requirement of a system-design exercise: a value that is measured after the simulated test of a design, and a
/// condition that the value must meet.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Requirement {
    pub text: String,
    /// The label shown to the learner for the value that this requirement measures.
    pub measure: String,
    /// The expression that computes this requirement's measured value at the end of the simulated test. It is written
    /// in the same language as lesson goals.
    value: String,
    unit: Option<Unit>,
    /// The expression that is true if the design met this requirement. It can refer to the measured value as `value`.
    holds: String,
    /// The text that explains the Kafka behaviour behind this requirement. It is shown for every design, whether or not
    /// the requirement held.
    pub why: String,
    #[serde(default, rename = "cause")]
    causes: Vec<Cause>,
}

/// A possible explanation of why the learner's design failed one of the exercise's requirements.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Cause {
    /// An expression that is true if this cause explains why a design requirement failed. It is evaluated only after
    /// such a failure.
    when: String,
    text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
enum Unit {
    #[serde(rename = "ms")]
    Milliseconds,
}

impl Exercise {
    /// Parses `text`, the TOML file of a system-design exercise.
    ///
    /// # Errors
    /// Fails if the TOML or an expression is invalid. Also fails unless each design decision has exactly one option
    /// marked `reference = true`, which is the recommended option.
    pub fn parse(text: &str) -> Result<Self, String> {
        let exercise: Self = toml::from_str(text).map_err(|error| error.to_string())?;
        let references = |choice: &Choice| choice.options.iter().filter(|option| option.reference).count();
        if let Some(choice) = exercise.choices.iter().find(|choice| references(choice) != 1) {
            return Err(format!("{}: set `reference = true` on exactly one option", choice.title));
        }
        let mut names = vec![SCENARIO];
        for phase in &exercise.phases {
            phase.values.values().try_for_each(|text| expression(text, &names).map(drop))?;
            names.extend(phase.values.keys().map(String::as_str));
        }
        for requirement in &exercise.requirements {
            expression(&requirement.value, &names)?;
            let names = [&names[..], &["value"]].concat();
            expression(&requirement.holds, &names)?;
            requirement.causes.iter().try_for_each(|cause| expression(&cause.when, &names).map(drop))?;
        }
        Ok(exercise)
    }

    /// Returns the exercise's recommended design: for each design decision, the index of the option marked `reference =
    /// true`.
    pub fn reference(&self) -> Vec<usize> {
        self.choices.iter().filter_map(|choice| choice.options.iter().position(|option| option.reference)).collect()
    }

    /// Returns the scenario text that defines the simulated cluster for `design`. `design` holds the index of the
    /// selected option for each of the exercise's `choices`. Returns `None` if an index is missing or out of range.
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
    /// Returns the duration of this test phase in simulated milliseconds, computed as the sum of its `wait` commands.
    pub fn duration_ms(&self) -> u64 {
        self.lines.iter().filter_map(|text| wait_ms(text)).sum()
    }
}

/// Returns the duration in milliseconds if `text` is a wait command, such as `wait 5s`. Returns `None` for any other
/// command.
fn wait_ms(text: &str) -> Option<u64> {
    if let Ok(Line::Wait(ms)) = line::read(text, &[]) { Some(ms) } else { None }
}

/// Parses `text` as an expression in the language of lesson goals. `names` lists the variables that the expression may
/// use. The error message quotes the expression.
fn expression(text: &str, names: &[&str]) -> Result<Expr, String> {
    Expr::parse(text, names).map_err(|error| format!("{text}: {error}"))
}
