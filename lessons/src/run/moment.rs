//! Recreates the cluster's state at the start of a step, for links into the middle of a lesson.

use lab_sim::sim::{Scenario, Session};

use crate::{
    format::{
        model::{Lesson, step_lines},
        scene::SceneStep,
    },
    run::{
        fork::{self, Reveal},
        progress::Progress,
    },
};

impl Lesson {
    /// Simulates this lesson up to the start of `step`, as if a learner had performed all earlier steps. Returns the
    /// scenario, seed and actions, so that a link can reproduce that state.
    ///
    /// # Errors
    ///
    /// Fails if there is no such step, or if an earlier step's command cannot be performed.
    pub fn session_before(&self, step: &str) -> Result<Session, String> {
        let index = self.steps.iter().position(|it| it.name == step);
        let index = index.ok_or_else(|| format!("the lesson has no step {step:?}"))?;
        let mut world = self.begin(Scenario::parse(&self.scenario)?, self.seed);
        let mut progress = Progress::begin(self, &world.view());
        let earlier = self.steps[..index].iter().filter(|step| !step.scene.as_ref().is_some_and(SceneStep::has_alert));
        for line in earlier.flat_map(step_lines) {
            let variables = progress.variables(self);
            fork::run(&[line], &variables, &mut world, &mut progress.evidence, &mut Reveal::default(), None)?;
        }
        Ok(Session {
            scenario: self.scenario.clone(),
            seed: self.seed,
            actions: world.actions().to_vec(),
            cursor: world.now(),
        })
    }
}
