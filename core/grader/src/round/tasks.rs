//! Lets scripts be written as async functions without a runtime. Every task is polled after each input, and time is the
//! driver's, so the same inputs give the same round.

use std::{
    cell::{Cell, RefCell, RefMut},
    future::poll_fn,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll, Waker},
};

use super::state::State;

type Task = Pin<Box<dyn Future<Output = ()>>>;

/// A script's handle to its round. No borrow of the state is held across an await.
#[derive(Clone)]
pub(super) struct Lab(Rc<Shared>);

struct Shared {
    state: RefCell<State>,
    spawned: RefCell<Vec<Task>>,
    /// Whether a task has resumed since the last pass, and may have changed what others wait for.
    has_resumed: Cell<bool>,
}

#[derive(Default)]
pub(super) struct Tasks(Vec<Task>);

impl Tasks {
    /// Runs the tasks and the relay until all of them wait.
    pub(super) fn run(&mut self, lab: &Lab) {
        let mut context = Context::from_waker(Waker::noop());
        while lab.state().report.is_none() {
            self.0.append(&mut lab.0.spawned.borrow_mut());
            lab.state().deadline = None;
            self.0.retain_mut(|task| task.as_mut().poll(&mut context).is_pending());
            let has_moved = lab.state().pump();
            let has_resumed = lab.0.has_resumed.take();
            if !has_resumed && !has_moved {
                let state = lab.state();
                state.relay.assert_invariants();
                assert!(state.deadline.is_none_or(|time| time > state.now), "no task waits for a time that has come");
                break;
            }
        }
    }
}

impl Lab {
    pub(super) fn new(state: State) -> Self {
        Self(Rc::new(Shared { state: RefCell::new(state), spawned: RefCell::default(), has_resumed: Cell::new(false) }))
    }

    pub(super) fn state(&self) -> RefMut<'_, State> {
        self.0.state.borrow_mut()
    }

    /// Reads several things at once, which two calls of [`Self::state`] in one expression cannot.
    pub(super) fn get<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&self.state())
    }

    pub(super) fn now(&self) -> u64 {
        self.state().now
    }

    pub(super) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.0.spawned.borrow_mut().push(Box::pin(task));
        self.0.has_resumed.set(true);
    }

    /// Waits until `check` returns a value. It may call [`State::is_past`] to wait for a time.
    pub(super) async fn wait<T>(&self, mut check: impl FnMut(&mut State) -> Option<T>) -> T {
        let value = poll_fn(|_| check(&mut self.state()).map_or(Poll::Pending, Poll::Ready)).await;
        self.0.has_resumed.set(true);
        value
    }

    /// Like [`Self::wait`], but returns `None` after `limit_ms`.
    pub(super) async fn wait_for<T>(&self, limit_ms: u64, mut check: impl FnMut(&mut State) -> Option<T>) -> Option<T> {
        let end = self.now().saturating_add(limit_ms);
        self.wait(|state| check(state).map(Some).or_else(|| state.is_past(end).then_some(None))).await
    }

    /// Waits until `condition` holds, and returns whether it did within `limit_ms`.
    pub(super) async fn until(&self, limit_ms: u64, mut condition: impl FnMut(&mut State) -> bool) -> bool {
        self.wait_for(limit_ms, |state| condition(state).then_some(())).await.is_some()
    }

    pub(super) async fn sleep(&self, ms: u64) {
        self.until(ms, |_| false).await;
    }
}
