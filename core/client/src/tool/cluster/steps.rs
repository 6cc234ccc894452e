//! Loops that resume at their current item, so that a tool's work grows only with its job.
//!
//! [`Cluster::each`] stores the body of a loop, with its items. A response then reruns only that body for one item,
//! which is called a step. When the last step ends, the enclosing code is rerun and reads the results from its cache.
//! Unlike a suspended `async` function, this state can be cloned with a simulated world.

use std::{any::Any, mem, sync::Arc};

use lab_common::work;
use lab_runtime::machine::Ctx;

use super::{CachedResponse, Cluster, ResponseCache, Stop, Task, failed};
use crate::tool::{flags::Flags, streams::Out};

/// The most groups or topics in one batched request. It bounds what a retry repeats, and the wait for the first output.
const BATCH_SIZE: usize = 200;

/// The main function of an admin tool.
pub(in crate::tool) type Main = fn(&Flags, &mut Cluster<'_, '_>, &mut Out) -> Result<(), Stop>;

/// The result of a step.
pub(super) type Value = Arc<dyn Any + Send + Sync>;

/// The body of a loop, which takes the index of an item.
type Body = dyn Fn(usize, &Flags, &mut Cluster<'_, '_>, &mut Out) -> Result<Value, Stop> + Send + Sync;

/// A loop in progress.
#[derive(Clone)]
pub(super) struct Loop {
    body: Arc<Body>,
    item_count: usize,
    results: Vec<Value>,
    /// The state of the code that waits for this loop.
    caller: Task,
}

impl Cluster<'_, '_> {
    /// Runs `body` for each of `items` in order, and returns the results, or the first error. Use it for every loop that
    /// sends requests for each group, topic or partition.
    ///
    /// The start and the end of each step are [checkpoints](Self::checkpoint), so a step must look up its own brokers.
    pub(in crate::tool) fn each<I: Send + Sync + 'static, T: Clone + Send + Sync + 'static>(
        &mut self,
        items: impl IntoIterator<Item = I>,
        body: impl Fn(&I, &Flags, &mut Cluster<'_, '_>, &mut Out) -> Result<T, Stop> + Send + Sync + 'static,
    ) -> Result<Vec<T>, Stop> {
        let items = Vec::from_iter(items);
        let results = self.run_loop(
            items.len(),
            Arc::new(move |index, flags, cluster, out| Ok(Arc::new(body(&items[index], flags, cluster, out)?))),
        )?;
        Ok(results.iter().filter_map(|result| result.downcast_ref().cloned()).collect())
    }

    /// Like [`Self::each`], but passes as many items to each step as one request should name.
    pub(in crate::tool) fn each_batch<I: Clone + Send + Sync + 'static, T: Clone + Send + Sync + 'static>(
        &mut self,
        items: &[I],
        body: impl Fn(&[I], &Flags, &mut Cluster<'_, '_>, &mut Out) -> Result<T, Stop> + Send + Sync + 'static,
    ) -> Result<Vec<T>, Stop> {
        let batches = items.chunks(BATCH_SIZE).map(<[I]>::to_vec);
        self.each(batches, move |batch, flags, cluster, out| body(batch, flags, cluster, out))
    }

    fn run_loop(&mut self, item_count: usize, body: Arc<Body>) -> Result<Vec<Value>, Stop> {
        if item_count == 0 {
            return Ok(Vec::new());
        }
        work::count(item_count);
        self.checkpoint();

        match self.memory.task.responses.get(self.next) {
            None => {
                self.started = Some(Loop { body, item_count, results: Vec::new(), caller: Task::default() });
                self.wait()
            }
            Some(CachedResponse::Loop(results)) => {
                let results = results.clone();
                self.next += 1;
                self.checkpoint();
                results
            }
            Some(_) => failed("The tool's requests changed while it ran. Run it again."),
        }
    }
}

impl ResponseCache {
    /// Continues the tool `main` until it ends or needs a response, and adds to `out` what no retry can change.
    pub(in crate::tool) fn resume(
        &mut self,
        ctx: &mut Ctx<'_>,
        main: Main,
        flags: &Flags,
        out: &mut Out,
    ) -> Result<(), Stop> {
        loop {
            let step = self.loops.last().map(|innermost| (innermost.body.clone(), innermost.results.len()));
            let mut draft = Out::default();
            let mut cluster = Cluster::new(ctx, self);
            let result = match step {
                Some((body, index)) => body(index, flags, &mut cluster, &mut draft),
                None => main(flags, &mut cluster, &mut draft).map(|()| Arc::new(()) as Value),
            };
            let Cluster { next, started, .. } = cluster;

            // Output that depends on a response after the last checkpoint could differ after a retry.
            let is_waiting = matches!(result, Err(Stop::Waits));
            if !is_waiting || next <= self.task.kept {
                self.task.printed_bytes = out.append_rest(draft, self.task.printed_bytes);
            }

            if let Some(mut started) = started {
                let first_step = self.task.next_step();
                started.caller = mem::replace(&mut self.task, first_step);
                self.loops.push(started);
            } else if !is_waiting && let Some(innermost) = self.loops.pop() {
                self.end_step(innermost, result);
            } else {
                return result.map(drop);
            }
        }
    }

    /// Goes on to the next step of `innermost`, or returns to its caller after an error or the last step.
    fn end_step(&mut self, mut innermost: Loop, result: Result<Value, Stop>) {
        let result = result.map(|value| innermost.results.push(value));
        if result.is_ok() && innermost.results.len() < innermost.item_count {
            self.task = self.task.next_step();
            self.loops.push(innermost);
        } else {
            self.task = innermost.caller;
            self.task.responses.push(CachedResponse::Loop(result.map(|()| innermost.results)));
        }
    }
}

impl Task {
    fn next_step(&self) -> Self {
        Self { seeks_controller: self.seeks_controller, ..Self::default() }
    }
}
