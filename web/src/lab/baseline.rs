//! Reruns of the same seed with another setting, and the baseline run that is drawn behind the current one.

use std::{
    cell::{Ref, RefCell},
    rc::Rc,
};

use lab_core::{seam::Time, trace::Event, view::ClusterView};

use super::{Lab, State};
use crate::backend::Backend;

/// The longest that a rerun may block the page.
const MAX_BLOCKING_MS: f64 = 300.0;
/// The baseline run advances in increments of this length.
const STRETCH_US: u64 = 1_000_000;

/// The baseline run that the current run is a variation of.
pub struct Baseline {
    /// The baseline's branch index and number of actions.
    run: (usize, usize),
    until: Time,
    pub view: ClusterView,
    /// Shared with earlier values of this baseline, so that only new events are appended.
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

impl State {
    /// Returns the baseline run, advanced to slightly beyond the current time.
    pub(super) fn baseline(&mut self) -> Option<Rc<Baseline>> {
        let now = self.backend.now();
        let run = self.backend.original()?;
        let known = self.ghost.take().filter(|ghost| ghost.run == run);
        // The baseline is not advanced while the current run fast-forwards.
        if self.awaited.is_some() || known.as_ref().is_some_and(|ghost| ghost.until >= now) {
            self.ghost.clone_from(&known);
            return known;
        }
        let until = Time((now.0 / STRETCH_US + 1) * STRETCH_US);
        let (view, new) = self.backend.play_original(until)?;
        let events = known.map_or_else(Rc::default, |ghost| Rc::clone(&ghost.events));
        events.borrow_mut().extend(new);
        self.ghost = Some(Rc::new(Baseline { run, until, view, events }));
        self.ghost.clone()
    }
}

impl Lab {
    /// Reruns the same seed with another setting (`min.insync.replicas=1`) up to the current time, and shows that run.
    pub fn vary(&self, setting: &str) -> Result<(), String> {
        is_a_setting(setting)?;
        self.run_beside(|backend| backend.vary(setting))
    }

    /// Replays the same actions on another cluster, given as scenario text, and shows that run.
    pub fn rebuild(&self, text: &str) -> Result<(), String> {
        self.run_beside(|backend| backend.rebuild(text))
    }

    /// Returns the current branch's name, which lists how it differs from the first run.
    pub fn shown_run(&self) -> String {
        let branches = self.0.state.borrow().backend.branches();
        branches.into_iter().find(|branch| branch.current).map(|branch| branch.name).unwrap_or_default()
    }

    fn run_beside(&self, begin: impl FnOnce(&mut Backend) -> Result<Time, String>) -> Result<(), String> {
        self.change(|state| {
            let to = begin(&mut state.backend)?;
            state.jumps += 1;
            state.story.clear();
            state.run_to(to);
            Ok::<(), String>(())
        })?;
        // Most runs finish within this budget. Longer ones continue on screen.
        self.run_awaited(MAX_BLOCKING_MS);
        Ok(())
    }
}

impl Lab {
    /// Returns the current session in link form if it can be rerun with this setting.
    pub fn can_vary(&self, setting: &str) -> Result<String, String> {
        is_a_setting(setting)?;
        self.0.state.borrow().backend.can_vary(setting)
    }
}

fn is_a_setting(text: &str) -> Result<(), String> {
    let says = "Enter a setting and its value, as in min.insync.replicas=1.";
    if text.contains('=') { Ok(()) } else { Err(says.into()) }
}
