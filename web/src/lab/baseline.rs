//! Reruns of the same seed with another setting, and the baseline run that is drawn behind the current one.

use std::{
    cell::{Ref, RefCell},
    rc::Rc,
};

use lab_core::{seam::Time, trace::Event, view::ClusterView};

use crate::backend::Backend;

/// The longest that a rerun may block the page.
pub(super) const MAX_BLOCKING_MS: f64 = 300.0;
/// The baseline run advances in increments of this length.
const STRETCH_US: u64 = 1_000_000;

/// The baseline run that the current run is a variation of.
pub struct Baseline {
    /// The baseline's branch index and number of actions.
    run: (usize, usize),
    until: Time,
    pub view: ClusterView,
    /// The baseline's events. Successive `Baseline` values of the same run share the list, so only new events are
    /// appended.
    events: Rc<RefCell<Vec<Event>>>,
}

impl PartialEq for Baseline {
    fn eq(&self, other: &Self) -> bool {
        (self.run, self.until) == (other.run, other.until)
    }
}

impl Baseline {
    /// The baseline's visible events, oldest first, up to slightly beyond the current time.
    pub fn events(&self) -> Ref<'_, Vec<Event>> {
        self.events.borrow()
    }
}

/// The part of the baseline run that has been computed so far.
#[derive(Default)]
pub(super) struct BaselineCache(Option<Rc<Baseline>>);

impl BaselineCache {
    /// Returns the baseline run, advanced to slightly beyond the current time.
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
