//! The verdict of a report, and the combined changes of its repairs.

use lab_settings::{Gap, Key, Reading, Rewrite, Value};
use serde::Serialize;
use strum::VariantArray;

use crate::{Finding, HarmKind, Plan, Report};

/// What precedes a setting in the name of a gap.
const UNCHECKED: &str = "unchecked:";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    NothingFound,
    Found,
    /// Nothing was found, but a line that could change that is in no run.
    Incomplete,
}

/// One change, in one of the sources that need it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Edit {
    /// The index of the source, or `None` if the old value was assumed.
    pub source: Option<usize>,
    pub key: Key,
    pub from: Value,
    pub to: Value,
}

impl Verdict {
    /// Returns the verdict on a complete `report`, in which the findings and gaps with the `allowed` names do not count.
    pub fn of(reading: &Reading, report: &Report, allowed: &[String]) -> Self {
        if report.findings.iter().any(|finding| !allowed.contains(&finding.name())) {
            Self::Found
        } else if reading.gaps.iter().any(|gap| !allowed.contains(&gap_name(gap))) {
            Self::Incomplete
        } else {
            Self::NothingFound
        }
    }
}

pub fn gap_name(gap: &Gap) -> String {
    format!("{UNCHECKED}{}", gap.key)
}

/// Whether a finding or a gap can have this `name`.
pub fn is_name(name: &str) -> bool {
    let is_harm = |text: &str| HarmKind::VARIANTS.iter().any(|&kind| <&str>::from(kind) == text);
    name.starts_with(UNCHECKED)
        || name.split_once(':').is_some_and(|(plan, harm)| Plan::named(plan).is_some() && is_harm(harm))
}

/// Returns the changes of the repairs of `findings`, each once.
pub fn edits<'a>(reading: &Reading, findings: impl IntoIterator<Item = &'a Finding>) -> Vec<Edit> {
    let mut edits: Vec<Edit> = Vec::new();
    for finding in findings {
        for change in finding.repair.iter().flat_map(|repair| &repair.changes) {
            let sources = finding.subjects.iter().flat_map(|&subject| reading.subjects[subject].sources_of(change.key));
            let sources = Vec::from_iter(sources.map(|&source| Some(source)));

            for source in if sources.is_empty() { vec![None] } else { sources } {
                if !edits.iter().any(|edit| (edit.source, edit.key) == (source, change.key)) {
                    edits.push(Edit { source, key: change.key, from: change.from, to: change.to });
                }
            }
        }
    }
    edits
}

impl Edit {
    /// Returns it as a change of the user's text, if its value comes from there.
    pub fn rewrite(&self) -> Option<Rewrite> {
        Some(Rewrite { source: self.source?, key: self.key, value: self.to })
    }
}
