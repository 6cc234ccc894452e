//! Gives each step of the latest narrative the time in which it can be read.
//!
//! The next step may follow within a millisecond, so an effect holds the clock as soon as it is shown. The steps that open a
//! narrative or explain a wait do not, because a press must be seen to work. They only keep the clock from hurrying, and
//! prolong the next decisive flight.

use lab_diagnosis::{
    cause,
    narrative::{Narrative, Step},
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
};

use super::LiveScheduler;
use crate::activity::evict;

/// The screen time of one word, at 240 words a minute.
const WORD_MS: f64 = 250.0;
/// The number of a narrative's latest steps that are on screen.
const VISIBLE_STEPS: usize = 2;
/// The cluster's time within which a step is new. An older one was passed by a jump.
const RECENT_MS: u64 = 1000;
/// The cluster's time that passes during a hold. An action ends a hold only at the next microsecond, so it needs many.
const HELD_US: u64 = 100;
const MAX_SHOWN: usize = 64;

#[derive(Default)]
pub(super) struct ReadingTime {
    /// The screen time at which the steps so far have been read.
    pub until: f64,
    /// The steps that have been on screen, each as the start of its narrative and its [`wording`].
    shown: Vec<(Time, String)>,
    may_have_news: bool,
}

impl ReadingTime {
    pub(super) fn observe(&mut self, event: &Event) {
        self.may_have_news |= cause::is_relevant(&event.kind) || matches!(event.kind, EventKind::BecameLeader { .. });
    }
}

impl LiveScheduler {
    /// Whether an event since the latest [`Self::observe_narrative`] may have added a step.
    pub fn may_have_new_step(&self) -> bool {
        self.reading.may_have_news
    }

    /// Takes the narrative that is on screen at `now`. Its new steps get their time only if it `is_playing` at normal speed.
    pub fn observe_narrative(&mut self, narrative: Option<&Narrative>, now: Time, is_playing: bool) {
        self.reading.may_have_news = false;
        let steps = narrative.map_or(&[][..], |narrative| &narrative.steps);
        let visible = &steps[steps.len().saturating_sub(VISIBLE_STEPS)..];

        let mut known_ms = 0.0;
        let mut new_ms = 0.0;
        let mut has_effect = false;
        for step in visible {
            let key = (steps[0].at, wording(step));
            if self.reading.shown.contains(&key) {
                known_ms += reading_ms(step);
                continue;
            }

            evict(&mut self.reading.shown, MAX_SHOWN);
            self.reading.shown.push(key);
            if now.ms_since(step.at) < RECENT_MS {
                new_ms += reading_ms(step);
                has_effect |= step.event.is_some() && step.at > self.acted_at;
            }
        }

        // After a rewind, the schedule is ahead of the playhead, and has its holds already.
        if new_ms == 0.0 || !is_playing || now < self.now || !self.has_budget() {
            return;
        }

        self.now = now;
        let screen = self.screen();
        let unread_ms = (self.reading.until - screen).clamp(0.0, known_ms);
        self.reading.until = screen + unread_ms + new_ms;
        if has_effect {
            self.hold(Time(now.0 + HELD_US), self.reading.until);
        } else {
            self.plan_waits();
        }
    }
}

fn reading_ms(step: &Step) -> f64 {
    step.text.split(' ').count() as f64 * WORD_MS
}

/// Returns the text of `step` without its digits, because a count that grows does not make it new.
fn wording(step: &Step) -> String {
    step.text.replace(|letter: char| letter.is_ascii_digit(), "")
}
