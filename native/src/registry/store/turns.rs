//! Named locks with a deadline, which waiting threads get in the order of their arrival.

use std::{
    collections::VecDeque,
    sync::Mutex,
    thread::{self, Thread},
    time::Instant,
};

use lab_common::sorted::SortedMap;

use crate::registry::error::{ApiResult, Code};

/// The threads that want each lock. The first of them holds it.
#[derive(Debug, Default)]
pub(super) struct Turns(Mutex<SortedMap<String, VecDeque<Thread>>>);

/// A place in the queue of a lock, which is given up on drop.
#[derive(Debug)]
pub(in crate::registry) struct Turn<'a> {
    turns: &'a Turns,
    name: String,
    thread: Thread,
}

impl Turns {
    pub(super) fn take(&self, name: &str, deadline: Instant) -> ApiResult<Turn<'_>> {
        let queues = || self.0.lock().expect("no holder panics");
        let turn = Turn { turns: self, name: name.into(), thread: thread::current() };
        {
            let mut queues = queues();
            let queue = queues.entry(name.into()).or_default();
            assert!(queue.iter().all(|other| other.id() != turn.thread.id()), "a thread would wait for itself");
            queue.push_back(thread::current());
        }
        while queues()[name][0].id() != turn.thread.id() {
            let Some(left) = deadline.checked_duration_since(Instant::now()) else {
                return Err(Code::Timeout.because("Nothing was written, because earlier writes are still waiting."));
            };
            thread::park_timeout(left);
        }
        Ok(turn)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut queues = self.turns.0.lock().expect("no holder panics");
        let queue = queues.get_mut(&self.name).expect("this turn is in it");
        queue.retain(|thread| thread.id() != self.thread.id());
        match queue.front() {
            Some(next) => next.unpark(),
            None => _ = queues.remove(&self.name),
        }
    }
}
