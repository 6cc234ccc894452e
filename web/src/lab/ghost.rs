//! The same seed with another setting, and the run before it: its ghost, drawn behind the one that is shown.

use std::{
    cell::{Ref, RefCell},
    rc::Rc,
};

use lab_core::{seam::Time, trace::Event, view::ClusterView};

use super::{Lab, State};
use crate::backend::Backend;

/// So long the page may stand still for a run.
const AT_ONCE_MS: f64 = 300.0;
/// A ghost is played on by so much at a time.
const STRETCH_US: u64 = 1_000_000;

/// A run that another one is a variation of.
pub struct Ghost {
    /// Its branch, and how much was done there.
    run: (usize, usize),
    until: Time,
    pub view: ClusterView,
    /// Shared with what this ghost was before: only new ones are added.
    events: Rc<RefCell<Vec<Event>>>,
}

impl PartialEq for Ghost {
    fn eq(&self, other: &Self) -> bool {
        (self.run, self.until) == (other.run, other.until)
    }
}

impl Ghost {
    /// What people see of it, a little further than the present, oldest first.
    pub fn events(&self) -> Ref<'_, Vec<Event>> {
        self.events.borrow()
    }
}

impl State {
    /// The ghost at this instant, and a little further.
    pub(super) fn ghost(&mut self) -> Option<Rc<Ghost>> {
        let now = self.backend.now();
        let run = self.backend.original()?;
        let known = self.ghost.take().filter(|ghost| ghost.run == run);
        // It waits where the shown run hurries.
        if self.awaited.is_some() || known.as_ref().is_some_and(|ghost| ghost.until >= now) {
            self.ghost.clone_from(&known);
            return known;
        }
        let until = Time((now.0 / STRETCH_US + 1) * STRETCH_US);
        let (view, new) = self.backend.play_original(until)?;
        let events = known.map_or_else(Rc::default, |ghost| Rc::clone(&ghost.events));
        events.borrow_mut().extend(new);
        self.ghost = Some(Rc::new(Ghost { run, until, view, events }));
        self.ghost.clone()
    }
}

impl Lab {
    /// Runs the same seed with another setting (`min.insync.replicas=1`) up to this instant, and shows it.
    pub fn vary(&self, setting: &str) -> Result<(), String> {
        is_a_setting(setting)?;
        self.run_beside(|backend| backend.vary(setting))
    }

    /// Does the same in another cluster, given as the text of its scenario, and shows it.
    pub fn rebuild(&self, text: &str) -> Result<(), String> {
        self.run_beside(|backend| backend.rebuild(text))
    }

    /// The run that is shown, by all in which it differs from the first.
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
        // Most are there at once. One watches the others get there.
        self.run_awaited(AT_ONCE_MS);
        Ok(())
    }
}

impl Lab {
    /// The session of the present, as in a link, if it can be run with this setting.
    pub fn can_vary(&self, setting: &str) -> Result<String, String> {
        is_a_setting(setting)?;
        self.0.state.borrow().backend.can_vary(setting)
    }
}

fn is_a_setting(text: &str) -> Result<(), String> {
    let says = "Enter a setting and its value, as in min.insync.replicas=1.";
    if text.contains('=') { Ok(()) } else { Err(says.into()) }
}
