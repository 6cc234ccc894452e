//! Samples the moments at which a learner may be asked a question: along each script's path, especially after a step
//! completes, and during an idle run. Each path runs only once, because a moment is a clone of the world.

use lab_common::random;
use lab_sim::{goal::Evidence, sim::World};

use crate::{
    format::model::{Lesson, Step},
    run::progress::Progress,
};

/// A snapshot of the simulated cluster and of the learner's progress at one point in a lesson. The lesson checker tests
/// quiz questions in these snapshots.
pub(super) struct Moment {
    /// A description of when the snapshot was taken, such as "idle run, at 12 s", for use in error messages.
    pub when: String,
    pub world: World,
    pub progress: Progress,
}

/// Collects snapshots of the simulation while the lesson checker plays through a lesson, so that the lesson's quiz
/// questions can be tested in those states. Keeps one snapshot after each completed lesson step, plus a random sample.
pub(super) struct Moments<'a> {
    lesson: &'a Lesson,
    begin: &'a Progress,
    rng: fastrand::Rng,
    /// How many random snapshots to keep from each run through the lesson, for testing quiz questions. The snapshots
    /// taken when a step completes are kept in addition.
    most: usize,
    path: String,
    /// For each lesson step, by index, whether the step was complete at the last observation of the current run. Used
    /// to detect that a step has just completed.
    done: Vec<bool>,
    seen: usize,
    drawn: Vec<Moment>,
    kept: Vec<Moment>,
}

impl<'a> Moments<'a> {
    pub(super) fn new(lesson: &'a Lesson, begin: &'a Progress, seed: u64, most: usize) -> Self {
        let rng = fastrand::Rng::with_seed(seed);
        let (path, done, drawn, kept) = (String::new(), Vec::new(), Vec::new(), Vec::new());
        Self { lesson, begin, rng, most, path, done, seen: 0, drawn, kept }
    }

    /// Starts another run through the lesson, from the lesson's initial state. The snapshots that were sampled during
    /// earlier runs are kept. `name` identifies the new run in error messages.
    pub(crate) fn start_path(&mut self, name: impl Into<String>) {
        self.kept.append(&mut self.drawn);
        self.path = name.into();
        self.done = self.steps_done(&self.begin.evidence);
        self.seen = 0;
    }

    /// Takes a snapshot of the simulation if a lesson step has just completed, or if this moment is drawn for the
    /// random sample (reservoir sampling). Takes none if the sample size is 0.
    pub(super) fn observe(&mut self, world: &World, evidence: &Evidence) {
        if self.most == 0 {
            return;
        }
        let done = self.steps_done(evidence);
        let just = done.iter().zip(&self.done).position(|(now, before)| *now && !before);
        self.done = done;
        let moment = |then: String| Moment {
            when: format!("{}, {then}", self.path),
            world: world.clone(),
            progress: Progress { evidence: evidence.clone(), ..self.begin.clone() },
        };
        if let Some(step) = just {
            self.kept.push(moment(format!("when step {} is done", self.lesson.steps[step].name)));
            return;
        }
        self.seen += 1;
        let place =
            if self.drawn.len() < self.most { self.drawn.len() } else { random::index(&mut self.rng, self.seen) };
        if place < self.most {
            let moment = moment(format!("at {} s", world.now().as_ms() / 1000));
            if place < self.drawn.len() { self.drawn[place] = moment } else { self.drawn.push(moment) }
        }
    }

    pub(crate) fn into_kept(mut self) -> Vec<Moment> {
        self.kept.append(&mut self.drawn);
        self.kept
    }

    fn steps_done(&self, evidence: &Evidence) -> Vec<bool> {
        let done = |step: &Step| step.done.as_ref().is_some_and(|done| self.begin.facts.holds(done, evidence));
        self.lesson.steps.iter().map(done).collect()
    }
}
