//! Delivers snapshots and notifications to the page.

use std::{
    cell::{Cell, RefCell},
    rc::{Rc, Weak},
};

use super::{Notification, Snapshot};

/// The callbacks through which the page receives snapshots to render and notifications to show. A callback may call
/// back into `Lab`, so no `RefCell` borrow is held while one runs.
#[derive(Default)]
pub(super) struct Listeners {
    pub publish: Listener<Rc<Snapshot>>,
    pub notify: Listener<Notification>,
    /// The components that redraw only what moves.
    motion: RefCell<Vec<Weak<dyn Fn()>>>,
    /// Whether a timer will render a live cluster's latest messages.
    pub is_render_scheduled: Cell<bool>,
    /// Whether the user has already been told that the simulation exceeded a limit and halted.
    was_halted: Cell<bool>,
}

/// A callback, or `None` until the page has set it.
pub(super) struct Listener<T>(RefCell<Option<Callback<T>>>);

type Callback<T> = Rc<dyn Fn(T)>;

impl<T> Default for Listener<T> {
    fn default() -> Self {
        Self(RefCell::new(None))
    }
}

impl<T> Listener<T> {
    pub(super) fn set(&self, callback: impl Fn(T) + 'static) {
        self.0.replace(Some(Rc::new(callback)));
    }

    pub(super) fn is_set(&self) -> bool {
        self.0.borrow().is_some()
    }

    pub(super) fn emit(&self, value: T) {
        let callback = self.0.borrow().clone();
        if let Some(callback) = callback {
            callback(value);
        }
    }
}

impl Listeners {
    pub(super) fn add_motion(&self, redraw: &Rc<dyn Fn()>) {
        let mut all = self.motion.borrow_mut();
        all.retain(|it| it.strong_count() > 0);
        all.push(Rc::downgrade(redraw));
    }

    pub(super) fn redraw_motion(&self) {
        let all = Vec::from_iter(self.motion.borrow().iter().filter_map(Weak::upgrade));
        all.iter().for_each(|redraw| redraw());
    }

    /// Returns `halt`, the message that the simulation has halted, unless it was already halted at the previous call.
    /// This way the user is told only once.
    pub(crate) fn new_halt(&self, halt: Option<String>) -> Option<String> {
        let was_halted = self.was_halted.replace(halt.is_some());
        if was_halted { None } else { halt }
    }

    /// Makes the next call to `new_halt` report a halted simulation again, even if the user has already been told.
    pub(crate) fn reset_halt(&self) {
        self.was_halted.set(false);
    }
}
