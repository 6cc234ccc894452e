//! Plays the motion of the step's run, and keeps the cluster at that motion's time.

use std::rc::Rc;

use lab_lessons::{
    format::model::Lesson,
    step::{
        picture::Picture,
        scheduler::{PREMISE_MS, StepScheduler},
    },
};
use lab_picture::frame::{Frame, Pace};
use lab_runtime::machine::Time;

use super::{DirectedView, Lab, OpenLesson, Shown, StepPhase};
use crate::backend::Backend;

/// A moment of a step's motion. Its shares are of that motion's length.
#[derive(Clone, Default, PartialEq)]
pub struct Position {
    pub frame: Rc<Frame>,
    pub share: f64,
    pub callouts: Vec<f64>,
}

impl Shown {
    fn scheduler(&self, lesson: &Lesson) -> &StepScheduler {
        self.scheduler.get_or_init(|| StepScheduler::new(lesson, &self.run))
    }

    /// Returns the screen time, also if something else has moved the cluster to `now`.
    fn screen_at(&self, lesson: &Lesson, now: Time) -> f64 {
        let scheduler = self.scheduler(lesson);
        self.screen.unwrap_or_else(|| if now < self.run.ends_at() { scheduler.screen(now) } else { scheduler.length() })
    }

    /// Leaves the motion if the cluster is no longer at its time.
    pub(super) fn follow(&mut self, now: Time) {
        self.screen =
            self.screen.filter(|screen| self.scheduler.get().is_some_and(|scheduler| scheduler.time(*screen) == now));
    }
}

impl OpenLesson {
    fn shown_mut(&mut self) -> Option<&mut Shown> {
        self.step_player.as_mut()?.shown.as_mut()
    }

    /// Moves to the screen time that `to` computes from the present one. Returns whether that is before the ending.
    pub(crate) fn seek_on_screen(&mut self, backend: &mut Backend, to: &dyn Fn(&StepScheduler, f64) -> f64) -> bool {
        let lesson = self.lesson.clone();
        let Some(shown) = self.shown_mut().filter(|shown| shown.phase != StepPhase::Ready) else { return false };
        let scheduler = shown.scheduler(&lesson);
        let screen = to(scheduler, shown.screen_at(&lesson, backend.now()));

        backend.seek(scheduler.time(screen));
        shown.screen = (screen < scheduler.length()).then_some(screen);
        shown.screen.is_some()
    }

    /// Plays the run from its premise, or without motion jumps to its ending. Returns whether playback should run.
    pub(in super::super) fn start_step_run(&mut self, backend: &mut Backend) -> bool {
        let Some(shown) = self.shown().filter(|shown| shown.phase != StepPhase::Ready || self.may_start()) else {
            return false;
        };
        let run = shown.run.clone();
        let phase = shown.phase;
        self.show(backend, run.clone(), StepPhase::Started);
        if let Some(shown) = self.shown_mut()
            && phase == StepPhase::Done
        {
            // The verdict stays while the learner watches again.
            shown.phase = StepPhase::Done;
        }

        if !self.ctx.has_motion() || run.starts_at() == run.ends_at() {
            backend.seek(run.ends_at());
            return false;
        }
        self.seek_on_screen(backend, &|_, _| 0.0)
    }

    /// Advances the run by `elapsed_ms` of screen time. Returns whether playback should continue, or `None` if the
    /// cluster on screen does not follow a run.
    pub(in super::super) fn play_step_run(&mut self, backend: &mut Backend, elapsed_ms: f64) -> Option<bool> {
        let shown = self.shown().filter(|shown| !shown.is_altered && self.back_to.is_none())?;
        if shown.phase == StepPhase::Ready || shown.screen.is_none() && backend.now() >= shown.run.ends_at() {
            return Some(self.start_step_run(backend));
        }
        Some(self.seek_on_screen(backend, &|_, screen| screen + elapsed_ms))
    }

    /// Returns `None` unless the cluster follows a run, and otherwise the pace while that is under way.
    pub(in super::super) fn step_pace(&self) -> Option<Option<Pace>> {
        let shown = self.shown().filter(|shown| !shown.is_altered && self.back_to.is_none())?;
        Some(shown.screen.map(|screen| shown.scheduler(&self.lesson).pace(screen)))
    }

    /// Returns the run's motion over `picture`, while that is under way.
    pub(in super::super) fn step_frame(&self, picture: &Picture) -> Option<Frame> {
        let shown = self.shown()?;
        let screen = shown.screen?;
        Some(shown.scheduler(&self.lesson).frame(screen, picture, self.progress.evidence.view()))
    }

    pub(super) fn moving_view(&self, shown: &Shown) -> DirectedView {
        let lesson = &self.lesson;
        let run = &shown.run;
        let now = self.progress.evidence.view().at;
        let has_started = shown.phase != StepPhase::Ready;
        let mut picture = shown.plan().draw(lesson, &self.progress, has_started);
        let mut position = Position { share: f64::from(u8::from(has_started)), ..Position::default() };

        // The ending needs no scheduler, so that the result of a try appears quickly.
        if has_started && (shown.scheduler.get().is_some() || now < run.ends_at()) {
            let scheduler = shown.scheduler(lesson);
            position.share = shown.screen_at(lesson, now) / scheduler.length();
            position.callouts = scheduler.callouts.iter().map(|screen| screen / scheduler.length()).collect();
            if let Some(screen) = shown.screen {
                scheduler.animate(screen, &mut picture);
                position.frame = Rc::new(scheduler.frame(screen, &picture, self.progress.evidence.view()));
            }
        }

        // At its first instant, the cluster has already performed the step's action.
        let is_premise = shown.screen.is_some_and(|screen| screen < PREMISE_MS);
        if is_premise {
            picture = Picture::clone(&shown.premise);
        }
        let mut view = DirectedView { position, ..DirectedView::of(picture, shown.phase, &run.plan, self) };
        if is_premise {
            view.surroundings =
                Rc::new(run.plan.surroundings(lesson, &view.picture, run.premise.progress.evidence.view()));
        }
        view
    }
}

impl Lab {
    /// Pauses a step that has started, and lets `go` move it.
    pub(in crate::lab) fn move_in_step(&self, go: &dyn Fn(&mut OpenLesson, &mut Backend)) {
        self.change(|state| {
            let has_started = |course: &&mut OpenLesson| course.shown().is_some_and(|it| it.phase != StepPhase::Ready);
            if let Some(course) = state.course.as_mut().filter(has_started) {
                state.playback.pause();
                go(course, &mut state.backend);
                state.timeline.note_jump();
            }
        });
    }

    /// Shows the cluster as it is at the time `to`.
    pub(in crate::lab) fn seek_in_step(&self, to: Time) {
        self.move_in_step(&|course, backend| {
            let Some(shown) = course.shown_mut() else { return };
            shown.screen = None;
            backend.seek(to.clamp(shown.run.starts_at(), shown.run.ends_at()));
        });
    }

    /// Moves to this `share` of the step's screen time.
    pub(in crate::lab) fn scrub_step(&self, share: f64) {
        self.move_in_step(&|course, backend| {
            _ = course.seek_on_screen(backend, &|scheduler, _| share * scheduler.length())
        });
    }
}
