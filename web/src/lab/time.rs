//! The user's control of simulated time: play, seek, step, fork and switch.

use lab_core::{
    seam::Time,
    trace::{Event, EventKind},
    view::Action,
};

use super::{Lab, State, run_until};
use crate::{
    backend::Step,
    model,
    pace::{self, Pace},
    scene::Subject,
};

/// The maximum number of instants that a step skips to find one with a visible change.
const MAX_SKIPPED_INSTANTS: usize = 100;
/// The maximum simulated time skipped while waiting for a tool to finish. The limit is lower during playback.
const TOOL_WAIT_MS: u64 = 1000;
const TOOL_WAIT_PLAYING_MS: u64 = 100;
/// An upper bound on the number of events at one instant.
const MAX_EVENTS_PER_INSTANT: usize = 200;

impl State {
    pub(super) fn waiting_speed(&self) -> f64 {
        let step = self.course.as_ref().filter(|_| self.parked.is_none()).map(|course| course.scene_step());
        if self.backend.seed().is_some() { self.speed * f64::from(step.map_or(1, |step| step.speed)) } else { 1.0 }
    }

    /// Returns the send and arrival times of the next in-flight frame that the current scene draws.
    pub(super) fn scene_flight(&mut self) -> Option<(Time, Time)> {
        let (scene, brokers) = (self.scene.as_ref()?, self.backend.brokers());
        self.backend.flight(&|frame| !frame.background && scene.slows_for(frame, &brokers))
    }

    /// Plays `elapsed_ms` of screen time, at the pace of what is on screen.
    fn advance(&mut self, elapsed_ms: f64) {
        let Some(scene) = &self.scene else {
            let background = self.background;
            let pace = Pace::of_stage(self.speed, self.attention_until);
            return pace.advance(&mut self.backend, elapsed_ms, &|frame| background || !frame.background);
        };
        let (pace, brokers) = (Pace::of_scene(self.waiting_speed(), scene.hop_ms()), self.backend.brokers());
        pace.advance(&mut self.backend, elapsed_ms, &|frame| !frame.background && scene.slows_for(frame, &brokers));
    }

    /// Steps to the next or previous visible event.
    fn step(&mut self, step: Step) -> Option<Event> {
        let mut found = None;
        for _ in 0..MAX_SKIPPED_INSTANTS {
            found = self.backend.step(step, self.background);
            let now = self.backend.now();
            let newest = self.backend.events_since(self.backend.event_count().saturating_sub(MAX_EVENTS_PER_INSTANT));
            let mut here = newest.iter().filter(|event| event.at == now && !event.kind.is_background());
            if found.is_none() || self.background || here.any(model::is_seen) {
                break;
            }
        }
        found
    }
}

impl Lab {
    /// Advances playback by one animation frame.
    pub fn tick(&self, elapsed_ms: f64) {
        // An animation frame that was requested before a pause can fire after it.
        if !self.0.state.borrow().playing {
            return;
        }
        let is_replaying = self.0.state.borrow().is_replaying();
        if self.run_awaited(if is_replaying { run_until::REPLAY_FRAME_MS } else { run_until::FRAME_MS }) {
            return;
        }
        let result = self.change(|state| {
            let (before, was_at) = (state.backend.event_count(), state.backend.now());
            let result = state.run_due_actions();
            state.advance(elapsed_ms);
            state.playing &=
                !state.parked.as_ref().is_some_and(|run| was_at < run.until && run.until <= state.backend.now());
            let new = state.backend.events_since(before);
            // Retries repeat for seconds: they are marks on the timeline, not reasons to slow down.
            let notable = |e: &&Event| e.kind.is_interesting() && !matches!(e.kind, EventKind::BatchRetried { .. });
            if let Some(event) = new.iter().rev().find(notable) {
                state.attention_until = event.at.plus_ms(pace::ATTENTION_MS);
            }
            if state.for_tool && state.backend.typed().is_none_or(|typed| !typed.runs) {
                (state.playing, state.for_tool) = (false, false);
            }
            let now = state.backend.now();
            if new.iter().any(|event| !event.kind.is_background()) {
                state.busy_at = now;
            } else if now.ms_since(state.busy_at) > pace::IDLE_MS && model::is_quiescent(&state.backend.view()) {
                // Pause when the cluster is idle, since there is nothing left to watch.
                (state.playing, state.idle_at) = (false, Some(now));
            }
            result
        });
        result.unwrap_or_else(|why| self.notify_error(why));
    }

    /// Sets the scene whose hops slow time down, or returns to the pace of the Sandbox's stage.
    pub(crate) fn pace_for(&self, scene: Option<Subject>) {
        self.0.state.borrow_mut().scene = scene;
    }

    /// Sends a line to a Kafka tool. Time advances until the tool finishes, even if playback was paused.
    pub fn type_line(&self, line: &str) -> Result<(), String> {
        self.act(&Action::Type { line: line.into() })?;
        self.change(|state| {
            if state.backend.seed().is_none() {
                return;
            }
            let now = state.backend.now();
            let most = now.plus_ms(if state.playing { TOOL_WAIT_PLAYING_MS } else { TOOL_WAIT_MS });
            while state.backend.typed().is_some_and(|typed| typed.runs) && state.backend.now() < most {
                if state.backend.halted().is_some() {
                    return;
                }
                state.backend.run_until(state.backend.now().plus_ms(1));
            }
            if !state.playing && state.backend.typed().is_some_and(|typed| typed.runs) {
                (state.playing, state.for_tool, state.busy_at) = (true, true, now);
            }
        });
        Ok(())
    }

    pub fn play(&self, playing: bool) {
        if let Some(why) = self.no_rewind() {
            return self.notify_error(why);
        }
        self.change(|state| {
            // Play cannot resume a halted simulation, so the reason is shown again.
            state.was_halted &= !playing;
            (state.playing, state.for_tool, state.awaited) = (playing, false, None);
            state.busy_at = state.backend.now();
            state.attention_until = state.backend.now().plus_ms(pace::ATTENTION_MS);
        });
    }

    pub fn toggle(&self) {
        let playing = self.0.state.borrow().playing;
        self.play(!playing);
    }

    pub fn seek(&self, to: Time) {
        if let Some(why) = self.no_rewind() {
            return self.notify_error(why);
        }
        self.change(|state| {
            let to = to.min(state.backend.head());
            // Rewinding pauses playback, because the user wants to inspect that moment.
            state.playing &= to >= state.backend.now();
            state.backend.seek(to);
            state.jumps += 1;
        });
    }

    pub fn step(&self, step: Step) {
        if let Some(why) = self.no_rewind() {
            return self.notify_error(why);
        }
        let found = self.change(|state| {
            state.playing = false;
            state.jumps += 1;
            if let Some(course) = &mut state.course {
                course.progress.evidence.learner.stepped += 1;
            }
            state.step(step)
        });
        let halt = self.0.state.borrow().backend.halted();
        if let Some(halt) = halt {
            self.notify_error(halt);
        } else if found.is_none() {
            self.notify_error(match step {
                Step::Next | Step::NextInteresting => "Nothing more happens in the next 30 seconds of simulated time.",
                Step::Previous | Step::PreviousInteresting => "There is no earlier event.",
            });
        }
    }

    pub fn set_speed(&self, speed: f64) {
        self.change(|state| state.speed = speed);
    }

    /// Selects the next faster (1) or slower (-1) speed.
    pub fn shift_speed(&self, by: isize) {
        let speed = self.0.state.borrow().speed;
        let at = pace::SPEEDS.iter().position(|s| (s - speed).abs() < 1e-9).unwrap_or(2);
        let at = at.saturating_add_signed(by).min(pace::SPEEDS.len() - 1);
        self.set_speed(pace::SPEEDS[at]);
    }

    pub fn set_background(&self, background: bool) {
        self.change(|state| {
            state.background = background;
            state.story.clear();
        });
    }

    pub fn fork(&self) {
        if let Err(error) = self.change(|state| {
            let result = state.backend.fork();
            if result.is_ok() {
                state.story.clear();
            }
            result
        }) {
            self.notify_error(error);
        }
    }

    pub fn switch(&self, branch: usize) {
        if let Err(error) = self.change(|state| {
            state.playing = false;
            state.jumps += 1;
            state.story.clear();
            state.backend.switch(branch)
        }) {
            self.notify_error(error);
        }
    }
}
