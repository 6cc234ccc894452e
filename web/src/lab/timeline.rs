//! The visible events of the run on screen, and stepping between them.

use lab_core::{seam::Time, trace::Event};

use crate::{
    backend::{Backend, Step},
    model,
    story::EventHistory,
};

/// How long before the end of the cluster's startup the timeline begins, in microseconds of simulated time. This lets
/// the user rewind to before an action that they took as soon as the page opened.
const BEFORE_US: u64 = 1_000_000;
/// The maximum number of instants that the next or previous event button passes over while searching for an event that
/// changes the diagram.
const MAX_SKIPPED_INSTANTS: usize = 100;
/// The maximum number of events that are checked after stepping to a new instant, to decide whether the diagram changed
/// there.
const MAX_EVENTS_PER_INSTANT: usize = 200;

/// A cache of the backend's visible events, and the span of time that the page shows.
pub(super) struct Timeline {
    start: Time,
    history: EventHistory,
    /// Whether background traffic, such as heartbeats, is visible.
    background: bool,
    jumps: u64,
}

impl Timeline {
    pub fn new(backend: &Backend) -> Self {
        Self { start: opening(backend), history: EventHistory::default(), background: false, jumps: 0 }
    }

    /// Returns the time at the timeline's left end: when the cluster finished starting up, or earlier if the user has
    /// stepped back further.
    pub fn start(&self) -> Time {
        self.start
    }

    pub fn history(&self) -> &EventHistory {
        &self.history
    }

    pub fn shows_background(&self) -> bool {
        self.background
    }

    /// Returns how often the playback position has jumped, as on a step or a seek, rather than advanced by playing.
    pub fn jumps(&self) -> u64 {
        self.jumps
    }

    pub fn set_background(&mut self, background: bool) {
        self.background = background;
        self.invalidate();
    }

    /// Adds the backend's new events to the cached history, skipping those for which `is_hidden` returns `true`.
    pub fn update(&mut self, backend: &Backend, is_hidden: impl Fn(&Event) -> bool) {
        let (count, taken) = (backend.event_count(), self.history.taken());
        if count > taken {
            let mut new = backend.events_since(taken);
            new.retain(|event| !is_hidden(event));
            self.history.extend(new, count, self.background);
        }
        self.start = self.start.min(backend.now());
    }

    /// Discards the cached events, so that the next update reads them again.
    pub fn invalidate(&mut self) {
        self.history.clear();
    }

    pub fn note_jump(&mut self) {
        self.jumps += 1;
    }

    /// Records that the page now shows a run with different events, such as another timeline branch. Discards the
    /// cached events, and counts this as a jump of the playback position.
    pub fn note_other_run(&mut self) {
        self.note_jump();
        self.invalidate();
    }

    /// Records that the page has switched to another cluster, `backend`. Resets the timeline's start and discards the
    /// cached events.
    pub fn note_other_cluster(&mut self, backend: &Backend) {
        self.start = opening(backend);
        self.note_other_run();
    }

    /// Moves the playback position to the next or previous visible event, as `step` specifies. Returns an error message
    /// if there is none.
    pub fn step(&mut self, backend: &mut Backend, step: Step) -> Result<(), String> {
        self.note_jump();
        for _ in 0..MAX_SKIPPED_INSTANTS {
            backend.step(step, self.background).ok_or(match step {
                Step::Next | Step::NextInteresting => "Nothing more happens in the next 30 seconds of simulated time.",
                Step::Previous | Step::PreviousInteresting => "There is no earlier event.",
            })?;
            let now = backend.now();
            let newest = backend.events_since(backend.event_count().saturating_sub(MAX_EVENTS_PER_INSTANT));
            let mut here = newest.iter().filter(|event| event.at == now && !event.kind.is_background());
            if self.background || here.any(model::is_seen) {
                break;
            }
        }
        Ok(())
    }
}

/// Returns the initial left end of the timeline: shortly before the cluster finished starting up, but no later than the
/// current time.
fn opening(backend: &Backend) -> Time {
    Time(backend.opens_at().0.saturating_sub(BEFORE_US)).min(backend.now())
}
