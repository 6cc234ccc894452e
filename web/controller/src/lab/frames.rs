//! The work of one animation frame: advancing the cluster, and deciding how much of the page to draw again.

use std::rc::Rc;

use lab_common::text::tenths;
use lab_picture::{
    activity::Mark,
    frame::{Frame, Pace, PaceLabel},
    motion::Source,
    rows::{Body, Picture},
};
use lab_runtime::{machine::Time, trace::Event, view::ClusterView};

use super::{DirectedView, Lab, OpenLessonView, State, course::OpenLesson, quiz::Quiz, run_until};
use crate::{backend::Backend, model};

/// The wall-clock time between two snapshots while nothing departs or arrives. Countdowns show tenths of a second.
const INTERVAL_MS: f64 = 100.0;
/// The same time in a directed step, whose slider moves all the time.
const STEP_INTERVAL_MS: f64 = 50.0;
/// With more replicas, building and drawing the cluster's view takes so long that the interval is doubled.
const MANY_REPLICAS: usize = 60;

/// The state of drawing between two snapshots, when only the flights and wires move.
#[derive(Default)]
pub(super) struct Redraws {
    /// The wall-clock time that is left until the next snapshot.
    wait_ms: f64,
    is_large: bool,
    /// The frame of the latest snapshot, and the latest one since.
    published: Rc<Frame>,
    latest: Option<Rc<Frame>>,
    /// The directed step of the latest snapshot, if the cluster follows its run.
    step: Option<Rc<DirectedView>>,
}

impl Redraws {
    /// Whether `frame` is true over the latest snapshot's view: the same things travel, and no log has to be drawn again.
    fn fits_snapshot(&self, frame: &Frame) -> bool {
        let [now, then] = [frame, &self.published].map(|frame| frame.slides.iter().map(|(shift, _)| shift));
        let moves_log = now.clone().any(|shift| matches!(shift.mark, Mark::LogEnd(_) | Mark::Committed));
        self.wait_ms > 0.0
            && (self.is_large || !moves_log)
            && now.eq(then)
            && frame.travelling().eq(self.published.travelling())
    }

    /// Makes `frame` the latest one. Returns whether anything has moved since the one before.
    fn move_to(&mut self, frame: Frame) -> bool {
        let before = self.latest.as_ref().unwrap_or(&self.published);
        let has_moved = frame.flights != before.flights || frame.slides != before.slides;
        self.latest = Some(Rc::new(frame));
        has_moved
    }
}

impl Lab {
    /// Advances playback by one animation frame. `elapsed_ms` is the wall-clock time since the previous frame.
    pub fn tick(&self, elapsed_ms: f64) {
        // An animation frame that was requested before a pause can fire after it.
        if !self.is_live() && !self.read(|state| state.playback.is_playing()) {
            return;
        }
        if self.is_catching_up() {
            return;
        }
        let is_replaying = self.read(|state| state.playback.is_replaying(&state.backend));
        if self.fast_forward(if is_replaying { run_until::REPLAY_FRAME_MS } else { run_until::FRAME_MS }) {
            return;
        }

        let result = self.0.state.borrow_mut().advance(elapsed_ms);
        self.end_wait_if_due();
        let frame = self.read(|state| state.step_frame().unwrap_or_else(|| state.frame()));
        if !self.read(|state| state.is_animated() && state.redraws.fits_snapshot(&frame)) {
            self.publish();
        } else if self.0.state.borrow_mut().redraws.move_to(frame) {
            self.0.listeners.redraw_motion();
        }
        result.unwrap_or_else(|why| self.notify_error(why));
    }

    /// Whether a real cluster's messages have piled up, so that drawing would only keep the page in the past.
    pub(super) fn is_catching_up(&self) -> bool {
        self.read(|state| matches!(&state.backend, Backend::Live(live) if live.should_skip()))
    }

    /// Continues a fast-forward, which runs the simulation at full speed until a target time or condition. Spends at
    /// most `most_ms` of wall-clock time. Returns whether a fast-forward was in progress.
    pub(super) fn fast_forward(&self, most_ms: f64) -> bool {
        let has_target = self.read(|state| state.playback.is_fast_forwarding());
        if has_target {
            self.try_change(|state| state.playback.fast_forward(&state.ctx, &mut state.backend, most_ms));
        }
        has_target
    }

    /// Returns the frame at the playhead, if that has moved on since the latest snapshot.
    pub fn frame_since_snapshot(&self) -> Option<Rc<Frame>> {
        self.read(|state| state.redraws.latest.clone())
    }

    /// Calls `redraw` when something has moved between two snapshots, for as long as the caller keeps it.
    pub fn on_motion(&self, redraw: &Rc<dyn Fn()>) {
        self.0.listeners.add_motion(redraw);
    }
}

impl State {
    /// Returns the motion at the playhead.
    pub(super) fn frame(&self) -> Frame {
        self.timeline.player.playhead.frame(self.ctx.has_motion())
    }

    /// Returns the motion of a directed step's run over the picture of the latest snapshot.
    fn step_frame(&self) -> Option<Frame> {
        self.course.as_ref()?.step_frame(&self.redraws.step.as_ref()?.picture)
    }

    fn is_real(&self) -> bool {
        self.backend.seed().is_none()
    }

    /// Whether the page shows a real cluster late, so that its picture can move. A directed step draws the present.
    pub(super) fn is_delayed(&self) -> bool {
        let is_directed = self.course.as_ref().is_some_and(|course| course.step_player.is_some());
        self.is_real() && self.timeline.player.has_picture() && !is_directed && !self.holds_view()
    }

    pub(super) fn is_animated(&self) -> bool {
        self.playback.is_playing() || self.is_delayed()
    }

    /// Starts another scheduler if the cluster is of another kind now, or a lesson plays at another rate.
    pub(super) fn choose_scheduler(&mut self) {
        let course = if self.mode.what_if().is_none() { self.course.as_ref() } else { None };
        let rate = course.map_or(1, |course| course.demonstration_rate().unwrap_or(course.scene_step().speed));
        let source = if self.is_real() { Source::Real } else { Source::Simulated { rate } };
        if source != self.timeline.player.source() {
            self.timeline.player.restart(source);
        }
    }

    /// Brings the playhead to `view`, and returns the frame for its snapshot.
    pub(super) fn follow_scheduler(&mut self, view: &ClusterView, course: Option<&OpenLessonView>) -> Rc<Frame> {
        if !self.is_real() {
            let is_playing = self.playback.is_playing() && !self.playback.is_fast_forwarding();
            self.timeline.player.follow(view.at, is_playing);
            self.timeline.player.playhead.scheduler.borrow_mut().observe_deadlines(view);
            self.timeline.player.observe_narrative(view, is_playing && self.speed() <= 1.0);
        }
        let follows_step_run = self.course.as_ref().and_then(OpenLesson::step_pace).is_some();
        let step = if follows_step_run { course.and_then(|course| course.directed.clone()) } else { None };
        let frame = match &step {
            Some(step) => step.position.frame.clone(),
            _ if self.is_real() && !self.is_delayed() => Rc::default(),
            _ => Rc::new(self.frame()),
        };

        let replicas = model::brokers(view).flat_map(|(_, broker)| &broker.replicas);
        let is_large = replicas.filter(|it| !model::is_internal_topic(&it.name.topic)).count() > MANY_REPLICAS;
        let wait_ms = if self.is_real() {
            2.0 * INTERVAL_MS
        } else if step.as_ref().is_some_and(|step| !has_sliding_pin(&step.picture)) {
            STEP_INTERVAL_MS
        } else if self.course.is_some() || self.timeline.shows_background() {
            // A lesson observes its goals with each snapshot, and background frames are drawn from the view.
            0.0
        } else if is_large {
            2.0 * INTERVAL_MS
        } else {
            INTERVAL_MS
        };
        self.redraws = Redraws { wait_ms, is_large, published: frame.clone(), latest: None, step };
        frame
    }

    /// Returns the speed label: the playback rate, "Fast-forward", or how far the picture is behind a live cluster.
    pub(super) fn pace_label(&self, frame: &Frame) -> Option<PaceLabel> {
        let speed = self.speed();
        Some(match self.course.as_ref().and_then(OpenLesson::step_pace) {
            Some(pace) => pace?.label(speed),
            None if self.is_delayed() => {
                let behind_ms = if let Backend::Live(live) = &self.backend { live.ms_ahead_of(frame.time) } else { 0 };
                let text = format!("{} behind", tenths(behind_ms + 50));
                PaceLabel { text, ..frame.pace.label(1.0) }
            }
            None if self.is_real() => Pace::RealTime.label(1.0),
            None if self.playback.is_fast_forwarding() => {
                PaceLabel { text: "Fast-forward".into(), is_fast: true, is_slow: false }
            }
            None => frame.pace.label(speed),
        })
    }

    /// Extends the schedule towards `end` without moving the playhead, because the slider needs its length.
    pub(super) fn preview(&mut self, end: Time) {
        let now = self.backend.now();
        if now < end && !self.playback.is_fast_forwarding() {
            self.backend.run_until(end);
            self.timeline.player.feed(&self.backend, &|_| false);
            self.backend.seek(now);
        }
    }

    fn advance(&mut self, elapsed_ms: f64) -> Result<(), String> {
        self.redraws.wait_ms -= elapsed_ms;
        if self.is_real() && !self.playback.is_playing() {
            self.timeline.player.feed(&self.backend, &|_| false);
            return Ok(());
        }
        self.play_frame(elapsed_ms)
    }

    /// Runs the lesson step's actions that are due, then advances playback by one animation frame, `elapsed_ms` of real
    /// time. If an action fails, still advances and then returns the error.
    fn play_frame(&mut self, elapsed_ms: f64) -> Result<(), String> {
        if self.mode.what_if().is_none()
            && let Some(course) = &mut self.course
            && let Some(continues) = course.play_step_run(&mut self.backend, elapsed_ms * self.playback.speed())
        {
            self.playback.set_playing(continues);
            return Ok(());
        }
        let of_interview = self.course.as_ref().filter(|_| self.mode.interview().is_some());
        let outcome =
            of_interview.and_then(|it| it.demonstration.as_ref()).or(self.mode.quiz().and_then(Quiz::demonstration));
        if outcome.is_some_and(|outcome| outcome.play(&mut self.backend, elapsed_ms)) {
            if outcome.is_some_and(|outcome| self.backend.now() >= outcome.to) {
                self.playback.pause();
            }
            self.redraws.wait_ms = 0.0;
            return Ok(());
        }

        let (before, was_at) = (self.backend.event_count(), self.backend.now());
        let result = self.run_due_actions();
        if self.waiting.is_some() {
            self.play_until_moment(elapsed_ms);
        } else {
            let is_hidden = |event: &Event| self.mode.secret().is_some_and(|hidden_fault| hidden_fault.hides(event));
            self.timeline.player.advance(&self.ctx, &mut self.backend, elapsed_ms, self.playback.speed(), &is_hidden);
        }
        self.playback.follow_end(&mut self.backend);
        self.follow_narrative();
        if self.mode.what_if().is_some_and(|what_if| what_if.ends_between(was_at, self.backend.now())) {
            self.playback.pause();
        }
        if let Some(course) = self.course.as_mut().filter(|course| course.demonstration.is_some()) {
            // An idle cluster is part of some outcomes.
            self.playback.note_activity(self.backend.now());
            if course.stop_at_outcome(&mut self.backend) {
                self.playback.pause();
            }
            return result;
        }
        self.playback.observe(&self.backend, &self.backend.events_since(before));
        result
    }
}

/// Whether a pin is on its way to its offset. That motion is part of the picture, and not of the frame.
fn has_sliding_pin(picture: &Picture) -> bool {
    picture.rows.iter().any(|row| matches!(&row.body, Body::Log(log) if log.pins.iter().any(|pin| pin.slide != 0.0)))
}
