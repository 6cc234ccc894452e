//! `until CONDITION`: runs the simulation until a condition holds, as a debugger runs to a breakpoint.
//!
//! Playback at top speed is too fast to stop by hand. Here the condition is checked every few simulated milliseconds,
//! so that the user can act at a precise moment.

use lab_core::{
    goal::{Evidence, Expr},
    seam::Time,
    view::ClusterView,
};
use lab_lessons::{Line, Variables, read_line};

use super::{Lab, State};

/// The interval between checks of the condition, in simulated time.
const CHECK_INTERVAL_MS: u64 = 10;
/// The maximum simulated time to wait for a condition.
const MAX_WAIT_MS: u64 = 120_000;
/// The wall-clock budget per animation frame. Smooth animation does not matter while fast-forwarding.
pub(super) const FRAME_MS: f64 = 30.0;
/// The budget while a long link is replayed, where frequent rendering would take most of the time.
pub(super) const REPLAY_FRAME_MS: f64 = 400.0;

/// The target of a fast-forward: a condition, a time, or whichever comes first.
pub(super) struct RunTarget {
    /// `None` to wait only until `last`.
    condition: Option<Expr>,
    variables: Variables,
    evidence: Evidence,
    last: Time,
}

impl RunTarget {
    fn holds(&mut self, state: &State) -> bool {
        let Some(condition) = &self.condition else { return false };
        let events = state.backend.events_since(self.evidence.seen() as usize);
        self.evidence.observe(&state.backend.view(), &events);
        self.variables.holds(condition, &self.evidence)
    }
}

/// Whether a line is an `until` or `wait` command.
pub fn is_wait(line: &str) -> bool {
    matches!(line.split_whitespace().next(), Some("until" | "wait"))
}

impl State {
    /// Fast-forwards to `to`.
    pub(super) fn run_to(&mut self, to: Time) {
        let evidence = Evidence::default();
        let awaited = RunTarget { condition: None, variables: Variables::default(), evidence, last: to };
        (self.playing, self.awaited) = (true, Some(awaited));
    }
}

impl Lab {
    /// Starts fast-forwarding as `line` specifies (`until EXPRESSION` or `wait 5s`), and pauses at the target.
    pub fn run_on(&self, line: &str) -> Result<(), String> {
        if self.is_live() {
            return Err("a real cluster runs in real time, so the page cannot advance its clock".into());
        }
        self.change(|state| {
            state.backend.halted().map_or(Ok(()), Err)?;
            let (variables, mut evidence) = match &state.course {
                Some(course) => (course.progress.variables(&course.lesson), course.progress.evidence.clone()),
                // Without a lesson, the condition sees the entire history.
                None => (Variables::default(), Evidence::begin(&ClusterView::default())),
            };
            let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
            let now = state.backend.now();
            let (condition, last) = match read_line(line, &names)? {
                Line::Until(condition) => {
                    variables.check_work(&condition, &evidence).map_err(|error| error.to_string())?;
                    evidence.watch(&condition);
                    (Some(condition), now.plus_ms(MAX_WAIT_MS))
                }
                Line::Wait(ms) => (None, now.plus_ms(ms)),
                _ => return Err("usage: until CONDITION, or: wait 5s".into()),
            };
            let mut awaited = RunTarget { condition, variables, evidence, last };
            if !awaited.holds(state) {
                (state.playing, state.awaited) = (true, Some(awaited));
            }
            Ok(())
        })
    }

    /// Fast-forwards towards the target for at most `most_ms` of wall-clock time. Returns whether there was a target.
    pub(super) fn run_awaited(&self, most_ms: f64) -> bool {
        let Some(mut awaited) = self.0.state.borrow_mut().awaited.take() else { return false };
        let clock = web_sys::window().and_then(|window| window.performance());
        let time = || clock.as_ref().map_or(0.0, web_sys::Performance::now);
        let begun = time();
        let given_up = self.change(|state| {
            while state.backend.now() < awaited.last && time() - begun < most_ms && state.backend.halted().is_none() {
                let next = state.backend.now().plus_ms(CHECK_INTERVAL_MS).min(awaited.last);
                let before = state.backend.event_count();
                state.backend.run_until(next);
                // Without new events, only a duration in the condition can change its value.
                let may_hold = state.backend.event_count() > before || next.as_ms() % 100 < CHECK_INTERVAL_MS;
                if may_hold && awaited.holds(state) {
                    state.playing = false;
                    return false;
                }
            }
            let is_over = state.backend.now() >= awaited.last;
            let given_up = is_over && awaited.condition.is_some();
            if is_over {
                state.playing = false;
            } else {
                state.awaited = Some(awaited);
            }
            given_up
        });
        if given_up {
            self.notify_error(format!(
                "The condition was not met within {} seconds of simulated time.",
                MAX_WAIT_MS / 1000
            ));
        }
        true
    }
}
