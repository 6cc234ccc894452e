//! Reruns of the same seed with another setting, and the baseline run that is drawn behind the current one.

use std::{
    cell::{Ref, RefCell},
    rc::Rc,
};

use lab_core::{seam::Time, trace::Event, view::ClusterView};

use crate::backend::Backend;

/// The maximum wall-clock time for which the page blocks while it reruns the simulation with a changed setting. If the
/// rerun needs longer, it continues over the following animation frames.
pub(super) const MAX_BLOCKING_MS: f64 = 300.0;
/// How much simulated time the baseline run advances at once, in microseconds. The baseline is the original run,
/// against which a rerun with a changed setting is compared.
const STRETCH_US: u64 = 1_000_000;

/// The original simulation run that the user has rerun with a changed setting. While the rerun is on screen, the charts
/// and the timeline also draw this original for comparison.
pub struct Baseline {
    /// Identifies the baseline run, with which the current run is compared. It holds the index of the baseline's branch
    /// in the simulation's history, and the number of actions on that branch. If either number changes, this cached
    /// `Baseline` is discarded.
    run: (usize, usize),
    until: Time,
    pub view: ClusterView,
    /// The events simulated so far in the original run, against which a rerun with a changed setting is compared. All
    /// `Baseline` values for that run share this list, so simulating further only appends to it.
    events: Rc<RefCell<Vec<Event>>>,
}

impl PartialEq for Baseline {
    fn eq(&self, other: &Self) -> bool {
        (self.run, self.until) == (other.run, other.until)
    }
}

impl Baseline {
    /// Returns the events of the original run, with which the rerun on screen is compared. They are oldest first, and
    /// extend slightly beyond the current time. Background events such as heartbeats are omitted.
    pub fn events(&self) -> Ref<'_, Vec<Event>> {
        self.events.borrow()
    }
}

/// A cache of the part of the baseline run that has been simulated so far. When the user reruns a simulation with a
/// changed setting, the baseline is the original run.
#[derive(Default)]
pub(super) struct BaselineCache(Option<Rc<Baseline>>);

impl BaselineCache {
    /// Returns the original simulation run (the baseline), for comparison with a rerun that has one setting changed.
    /// Returns `None` if no rerun is being shown.
    ///
    /// The baseline is first simulated to slightly beyond the current time. If `is_fast_forwarding` is true, this step
    /// is skipped and the cached baseline is returned.
    pub fn get(&mut self, backend: &mut Backend, is_fast_forwarding: bool) -> Option<Rc<Baseline>> {
        let now = backend.now();
        let run = backend.original()?;
        let known = self.0.take().filter(|baseline| baseline.run == run);
        // The baseline is not advanced while the current run fast-forwards.
        if is_fast_forwarding || known.as_ref().is_some_and(|baseline| baseline.until >= now) {
            self.0.clone_from(&known);
            return known;
        }
        let until = Time((now.0 / STRETCH_US + 1) * STRETCH_US);
        let (view, new) = backend.play_original(until)?;
        let events = known.map_or_else(Rc::default, |baseline| Rc::clone(&baseline.events));
        events.borrow_mut().extend(new);
        self.0 = Some(Rc::new(Baseline { run, until, view, events }));
        self.0.clone()
    }
}

pub(super) fn check_setting(text: &str) -> Result<(), String> {
    let says = "Enter a setting and its value, as in min.insync.replicas=1.";
    if text.contains('=') { Ok(()) } else { Err(says.into()) }
}
