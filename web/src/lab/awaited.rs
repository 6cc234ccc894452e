//! `until CONDITION`: on to the moment at which something is the case, as a debugger runs to a breakpoint.
//!
//! Playing shows what happens; at its fastest a minute goes by in a blink. Here time is looked at every few
//! milliseconds, so that whoever wants to do something at a certain moment is there at that moment.

use lab_core::{
    goal::{Evidence, Expr},
    seam::Time,
    view::ClusterView,
};
use lab_lessons::{Line, Variables, read_line};

use super::{Lab, State};

/// So often it is looked whether the condition holds, in simulated time.
const LOOK_MS: u64 = 10;
/// So much simulated time is waited at most.
const MOST_MS: u64 = 120_000;
/// So long a frame of the screen may take: nobody follows what happens meanwhile.
pub(super) const FRAME_MS: f64 = 30.0;
/// The same while a long link is replayed, where drawing every few milliseconds would take most of the time.
pub(super) const REPLAY_FRAME_MS: f64 = 400.0;

/// What time runs for.
pub(super) struct Awaited {
    /// `None`: only for time to pass.
    condition: Option<Expr>,
    variables: Variables,
    evidence: Evidence,
    last: Time,
}

impl Awaited {
    fn holds(&mut self, state: &State) -> bool {
        let Some(condition) = &self.condition else { return false };
        let events = state.backend.events_since(self.evidence.seen() as usize);
        self.evidence.observe(&state.backend.view(), &events);
        self.variables.holds(condition, &self.evidence)
    }
}

/// Whether a line asks for time to pass.
pub fn is_wait(line: &str) -> bool {
    matches!(line.split_whitespace().next(), Some("until" | "wait"))
}

impl State {
    /// Has time run until `to`, as fast as it can.
    pub(super) fn run_to(&mut self, to: Time) {
        let evidence = Evidence::default();
        let awaited = Awaited { condition: None, variables: Variables::default(), evidence, last: to };
        (self.playing, self.awaited) = (true, Some(awaited));
    }
}

impl Lab {
    /// Begins to run as fast as the page can until what `line` says: `until EXPRESSION`, or `wait 5s`. Then time stands.
    pub fn run_on(&self, line: &str) -> Result<(), String> {
        if self.is_live() {
            return Err("a real cluster runs in real time, so the page cannot advance its clock".into());
        }
        self.change(|state| {
            state.backend.halted().map_or(Ok(()), Err)?;
            let (variables, mut evidence) = match &state.course {
                Some(course) => (course.progress.variables(&course.lesson), course.progress.evidence.clone()),
                // All that happened counts.
                None => (Variables::default(), Evidence::begin(&ClusterView::default())),
            };
            let names: Vec<&str> = variables.0.keys().map(String::as_str).collect();
            let now = state.backend.now();
            let (condition, last) = match read_line(line, &names)? {
                Line::Until(condition) => {
                    variables.check_work(&condition, &evidence).map_err(|error| error.to_string())?;
                    evidence.watch(&condition);
                    (Some(condition), now.plus_ms(MOST_MS))
                }
                Line::Wait(ms) => (None, now.plus_ms(ms)),
                _ => return Err("usage: until CONDITION, or: wait 5s".into()),
            };
            let mut awaited = Awaited { condition, variables, evidence, last };
            if !awaited.holds(state) {
                (state.playing, state.awaited) = (true, Some(awaited));
            }
            Ok(())
        })
    }

    /// Runs towards what is awaited, for so long at most. Whether anything is.
    pub(super) fn run_awaited(&self, most_ms: f64) -> bool {
        let Some(mut awaited) = self.0.state.borrow_mut().awaited.take() else { return false };
        let clock = web_sys::window().and_then(|window| window.performance());
        let time = || clock.as_ref().map_or(0.0, web_sys::Performance::now);
        let begun = time();
        let given_up = self.change(|state| {
            while state.backend.now() < awaited.last && time() - begun < most_ms && state.backend.halted().is_none() {
                let next = state.backend.now().plus_ms(LOOK_MS).min(awaited.last);
                let before = state.backend.event_count();
                state.backend.run_until(next);
                // Nothing changes where nothing happens, but for how long something is so.
                let may_hold = state.backend.event_count() > before || next.as_ms() % 100 < LOOK_MS;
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
            self.say(format!("The condition was not met within {} seconds of simulated time.", MOST_MS / 1000));
        }
        true
    }
}
