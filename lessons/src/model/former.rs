//! A lesson's layout in release 0.2.0, so that a learner's saved position still opens after the lesson is rewritten.

use lab_core::sim::Scenario;

use super::{Lesson, Step, reader::Reader};
use crate::raw::RawFormer;

/// The data needed to resume a lesson from progress saved by release 0.2.0: the lesson's steps, scenario and seed in
/// that release. Each field is `None` if that part is unchanged.
#[derive(Clone, Debug, Default)]
pub(super) struct Former {
    /// For each step index saved by release 0.2.0, the index of the current lesson step at which the learner resumes.
    /// `None` if the lesson's steps have not changed since that release.
    steps: Option<Vec<usize>>,
    scenario: Option<String>,
    seed: Option<u64>,
}

impl Reader<'_> {
    pub(super) fn former(&mut self, raw: Option<&RawFormer>, steps: &[Step]) -> Former {
        let (Some(raw), source) = (raw, self.lesson) else { return Former::default() };
        let mut former = Former { seed: raw.seed, ..Former::default() };
        for name in raw.steps.iter().flatten() {
            match steps.iter().position(|step| step.name == *name.get_ref()) {
                Some(index) => former.steps.get_or_insert_default().push(index),
                None => {
                    let problem = format!("no step is named `{}`", name.get_ref());
                    self.report(source, name, problem, "name the step that continues this former step");
                }
            }
        }
        if let Some(text) = &raw.scenario {
            match Scenario::read(text.get_ref()) {
                Ok(scenario) => former.scenario = Some(scenario.name),
                Err(mistake) => self.troubles.push(source.scenario(text.span().start, &mistake)),
            }
        }
        former
    }
}

impl Lesson {
    /// Whether a saved session with this `scenario` and `seed` can be resumed in this lesson. Both must match those of
    /// the current lesson, or both must match those that the lesson had in release 0.2.0.
    ///
    /// The seed is ignored if the lesson is an incident (the final challenge of a course module), because every attempt
    /// at one uses a new seed.
    pub fn can_resume(&self, scenario: &str, seed: u64) -> bool {
        let former = (self.former.scenario.as_ref().unwrap_or(&self.scenario), self.former.seed.unwrap_or(self.seed));
        [(&self.scenario, self.seed), former].iter().any(|start| start.0 == scenario && (self.boss || start.1 == seed))
    }

    /// Returns the index of the lesson step at which a learner resumes, given the saved step's `index` and `name`. The
    /// step is looked up by name if possible. Progress saved by release 0.2.0 has no step name, so the saved index is
    /// then mapped to the corresponding step of the current lesson.
    pub fn resumed_step(&self, index: usize, name: Option<&str>) -> usize {
        let found = match name {
            Some(name) => self.steps.iter().position(|step| step.name == name),
            None => self.former.steps.as_ref().and_then(|steps| steps.get(index).copied()),
        };
        found.unwrap_or(index).min(self.steps.len().saturating_sub(1))
    }
}
