//! The commands that move through a lesson's steps.

use lab_lessons::format::model::StepKind;
use lab_sim::goal::Value;

use crate::{
    backend::{Backend, Session, Sim},
    lab::{Command, Effect, Lab, Mode, State, course::OpenLesson, what_if::WhatIf},
    saved::Update,
};

/// The buttons and knobs of a lesson.
#[derive(Clone)]
pub enum LessonCommand {
    GoToStep(usize),
    /// Starts the current lesson step and plays until its goal is met. If the learner only watches in this step
    /// (`StepKind::Observe`), also performs the actions that the lesson defines for the step.
    RunStep,
    /// Performs the current lesson step's action for the learner (the "Do it for me" button), after undoing the
    /// learner's own moves.
    SolveStep,
    /// Handles a press of an action button in the lesson's text pane: runs the button's commands and resumes playback.
    TakeOffer(usize),
    /// Tests the learner's alert rule, written `CONDITION for DURATION`, in the lesson's trials.
    TestAlert(String),
    /// Rewinds the cluster to the start of the current lesson step and pauses, so that the learner can try the step
    /// again. The previous attempt remains as a separate branch of the simulation's history.
    ReplayStep,
    UndoMove,
    /// Lets the learner continue a lesson that was judged lost.
    DismissReview,
    /// Starts a directed step, or plays it again.
    PerformStep,
    /// Returns to a directed step's own run.
    RestoreStep,
    /// Shows the result of these values in a free step.
    SetKnobs {
        values: Vec<Value>,
        is_final: bool,
    },
    /// Plays a try whose moment is still to be chosen.
    BeginTimedTry,
    /// Plays a try of a free step.
    PlayTry {
        values: Vec<Value>,
        continues: bool,
    },
    /// Plays one of the two runs that the summary compares.
    WatchRun {
        run: usize,
        session: Session,
    },
    /// Returns from that run, or from a demonstration.
    BackToMyRun,
    /// Removes the learner's saved position in the lesson, so that a reload starts it again.
    RemovePosition,
}

impl Command for LessonCommand {
    type Output = ();

    fn run(self, lab: &Lab) {
        match self {
            Self::GoToStep(step) => lab.go_to_step(step),
            Self::RunStep => lab.start_step(|kind| *kind == StepKind::Observe),
            Self::SolveStep => {
                let has_moved =
                    lab.read(|state| state.course.as_ref().is_some_and(|it| it.moves.has_any_in(it.progress.step)));
                if has_moved && !lab.is_live() {
                    lab.send(Self::ReplayStep);
                }
                lab.start_step(|_| true);
            }
            Self::TakeOffer(offer) => {
                let mut state = lab.0.state.borrow_mut();
                let State { course, backend, .. } = &mut *state;
                course.iter_mut().for_each(|course| course.queue_offer(backend, offer));
                drop(state);
                lab.start_step(|_| false);
            }
            Self::TestAlert(rule) => lab.change_course(|course| course.test_alert(&rule)),
            Self::ReplayStep => lab.rewind(OpenLesson::replay_step),
            Self::UndoMove => lab.rewind(OpenLesson::undo_move),
            Self::DismissReview => lab.change_course(OpenLesson::dismiss_review),
            Self::PerformStep => lab.perform_step(),
            Self::RestoreStep => lab.restore_step(),
            Self::SetKnobs { values, is_final } => lab.set_knobs(values, is_final),
            Self::BeginTimedTry => lab.begin_timed_try(),
            Self::PlayTry { values, continues } => lab.play_try(values, continues),
            Self::WatchRun { run, session } => lab.watch(run, &session),
            Self::BackToMyRun => lab.back_to_my_run(),
            Self::RemovePosition => {
                // The position is that in the simulator. Playback would save it again before the page has reloaded.
                if !lab.is_live()
                    && let Some(lesson) = lab.lesson()
                {
                    lab.0.state.borrow_mut().course.iter_mut().for_each(OpenLesson::stop_saving);
                    lab.emit(Effect::Save(Update::Restart(lesson.name.clone())));
                }
            }
        }
    }
}

impl Lab {
    fn go_to_step(&self, step: usize) {
        // Actions on a demonstration branch do not count.
        self.back_to_my_run();
        self.try_change(|state| {
            let Some(course) = &mut state.course else { return Ok(()) };
            // Pause so that the learner can read the step first.
            state.playback.pause();
            course.go_to_step(&mut state.backend, step)?;
            if course.has_step_run() {
                state.timeline.note_other_cluster(&state.backend);
            }
            Ok(())
        });
    }

    fn start_step(&self, performs: impl Fn(&StepKind) -> bool) {
        self.try_change(|state| {
            if let Some(course) = &mut state.course {
                course.start_step(state.backend.now(), performs);
            }
            state.playback.resume(&state.backend);
            state.run_due_actions()
        });
    }

    fn rewind(&self, rewind: fn(&mut OpenLesson, &mut Backend) -> Result<bool, String>) {
        self.try_change(|state| {
            if let Some(course) = &mut state.course
                && rewind(course, &mut state.backend)?
            {
                state.playback.pause();
                state.timeline.note_other_run();
            }
            Ok(())
        });
    }

    /// Plays one of the two runs that the lesson's summary compares, in place of the learner's cluster. Playback begins
    /// at the lesson's start. `run` is the run's index (0 or 1), and `session` holds its scenario, seed and actions.
    fn watch(&self, run: usize, session: &Session) {
        self.back_to_my_run();
        let Some(lesson) = self.lesson() else { return };
        match Sim::session(&Session { cursor: lesson.begins_at, ..session.clone() }) {
            Err(why) => self.notify_error(format!("This run cannot be shown: {why}")),
            Ok(sim) => self.change(|state| {
                state.mode = Mode::WhatIf(WhatIf::begin(&mut state.backend, sim, run, session.cursor));
                state.timeline.invalidate();
                state.playback.resume(&state.backend);
            }),
        }
    }

    /// A lesson's summary compares two simulated runs, which the learner can watch. If one is on screen, this switches
    /// back to the learner's own cluster.
    pub(in crate::lab) fn stop_watching(&self) {
        if self.read(|state| state.mode.what_if().is_none()) {
            return;
        }
        self.change(|state| {
            if let Mode::WhatIf(what_if) = std::mem::take(&mut state.mode) {
                state.backend = what_if.end();
            }
            state.playback.pause();
            state.timeline.invalidate();
        });
    }

    /// Returns to the learner's own run from a "Show me" demonstration, or from a run that the lesson's summary
    /// compares. Does nothing at other times.
    pub(super) fn back_to_my_run(&self) {
        self.stop_watching();
        let back = self.0.state.borrow_mut().course.as_mut().and_then(OpenLesson::end_demonstration);
        if let Some((branch, at)) = back {
            self.switch(branch);
            self.seek(at);
        }
    }

    fn change_course(&self, change: impl FnOnce(&mut OpenLesson)) {
        self.change(|state| state.course.as_mut().map(change));
    }
}
