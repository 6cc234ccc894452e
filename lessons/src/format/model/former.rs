//! A lesson's layout in release 0.2.0, so that a learner's saved position still opens after the lesson is rewritten.
//!
//! Only an incident still needs a `[former]` table, because it resumes the saved run. A directed lesson plays its steps
//! again, and has their former names in `merged.toml`.

use lab_sim::sim::Scenario;

use super::{Lesson, Step, reader::Reader};
use crate::{course::merged, format::raw::RawFormer, step};

/// A lesson's steps, scenario and seed in release 0.2.0, kept so that progress saved by that release can be resumed. A
/// field is `None` if it has not changed since.
#[derive(Clone, Debug, Default)]
pub(super) struct FormerLesson {
    /// Maps each step index saved by release 0.2.0 to the step at which the learner now resumes. `None` if the steps
    /// have not changed since.
    steps: Option<Vec<usize>>,
    scenario: Option<String>,
    seed: Option<u64>,
}

impl Reader<'_> {
    pub(super) fn former(&mut self, raw: Option<&RawFormer>, steps: &[Step]) -> FormerLesson {
        let (Some(raw), source) = (raw, self.lesson) else { return FormerLesson::default() };
        let mut former = FormerLesson { seed: raw.seed, ..FormerLesson::default() };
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
    /// Whether a saved session can be resumed: its `scenario` and `seed` must match this lesson, either as it is now or
    /// as it was in release 0.2.0. A merged lesson's steps need its current scenario.
    ///
    /// The seed is ignored for a module's final challenge (an incident), which uses a new seed on every attempt.
    pub fn can_resume(&self, scenario: &str, seed: u64) -> bool {
        let former = (self.former.scenario.as_ref().unwrap_or(&self.scenario), self.former.seed.unwrap_or(self.seed));
        let starts = [Some((&self.scenario, self.seed)), (!self.is_merged()).then_some(former)];
        starts.iter().flatten().any(|start| start.0 == scenario && (self.boss || start.1 == seed))
    }

    /// Whether this lesson has absorbed another or lost steps.
    pub fn is_merged(&self) -> bool {
        merged::into(&self.name).next().is_some()
    }

    /// Returns the index of the step at which a learner resumes, found by the saved `name` if possible. Release 0.2.0
    /// saved only an `index`, which is translated to the lesson's current steps.
    pub fn resumed_step(&self, index: usize, name: Option<&str>) -> usize {
        let position = |name: &str| self.steps.iter().position(|step| step.name == name);
        let found = match (name, &self.former.steps) {
            (Some(name), _) => position(name).or_else(|| position(merged::step(&self.name, name))),
            (None, Some(steps)) => steps.get(index).copied(),
            (None, None) if step::is_directed(self) => merged::own_former_step(&self.name, index).and_then(position),
            (None, None) => None,
        };
        found.unwrap_or(index).min(self.steps.len().saturating_sub(1))
    }
}
