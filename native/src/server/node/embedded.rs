//! A node on threads of the calling process. It installs no signal handler and no panic hook.
//!
//! Its supervisor treats it like a process: it has the same [`channel`], and reacts to the same signals, which arrive
//! through a queue.

use std::thread;

use lab_server::broker::Broker;
use rustix::process::Signal;
use tokio::{
    net::UnixStream,
    select,
    sync::{mpsc, oneshot},
    time::sleep_until,
};

use super::{
    Options, Ports, Supervised,
    channel::{self, NodeMessage},
    ended, log_dir,
    machine::{MachineRequest, Running},
    next_order, stop_all,
};
use crate::base::{
    clock::Clock,
    failure::{Failure, Outcome},
    properties::ServerConfig,
};

/// A node that runs inside the calling process. Dropping it kills the node: its sockets close, and it neither hands
/// over its partitions nor marks a clean shutdown.
pub(crate) struct EmbeddedNode {
    config: ServerConfig,
    node: Supervised,
    events: mpsc::Receiver<Vec<lab_runtime::trace::Event>>,
    /// While the node is paused, the senders for which its threads wait.
    frozen: Vec<std::sync::mpsc::Sender<()>>,
}

impl EmbeddedNode {
    /// Starts a node inside this process, listening on `ports`, and waits until its broker and controller have started.
    /// The data directory in `config` must be formatted, and must not be in use by another process.
    pub(crate) fn start(config: ServerConfig, ports: Ports, clock: Clock) -> Outcome<Self> {
        let config = super::security::with_oauth(config)?;
        let (sender, events) = mpsc::channel(256);
        let machines =
            super::start(&config, ports, &Options::default(), clock, &sender, &[], Broker::awaiting_new_topics)?;
        let mut this = Self { config, node: Supervised::new(machines, None), events, frozen: Vec::new() };
        for machine in &mut this.node.machines {
            let started = wait(machine.started.take().expect("taken once"));
            let started = started.ok_or_else(|| Failure::new(format!("the {} exited during startup", machine.name)))?;
            started.map_err(|error| Failure::new(format!("node {}: {error}", this.config.node.node_id)))?;
        }
        Ok(this)
    }

    /// Serves the supervisor until a signal ends the node, or the node fails.
    pub(crate) async fn run(mut self, supervisor: UnixStream, mut signals: mpsc::UnboundedReceiver<Signal>) -> Outcome {
        let (orders, writer) = channel::split(supervisor);
        let mut orders = Some(orders);
        self.node.writer = Some(writer);
        let mut disk_failure =
            std::pin::pin!(log_dir::failure(self.config.data_dir.clone(), Some(self.config.node.node_id)));
        loop {
            let runs = self.frozen.is_empty();
            select! {
                // An order that follows a pause must not be served.
                biased;
                signal = signals.recv() => match signal {
                    Some(Signal::STOP) => self.freeze(),
                    Some(Signal::CONT) => self.frozen.clear(),
                    Some(Signal::TERM) => break,
                    _ => return Ok(()),
                },
                failure = &mut disk_failure, if runs => return Err(failure),
                name = ended(&mut self.node.machines) => return Err(Failure::new(format!("the {name} exited"))),
                Some(order) = next_order(&mut orders), if runs => self.node.handle_order(order).await,
                () = sleep_until(self.node.next_report), if runs => self.node.report().await,
                Some(events) = self.events.recv(), if runs => self.node.send(&NodeMessage::Events { events }).await,
            }
        }
        self.frozen.clear();
        let killed = async { while signals.recv().await.is_some_and(|signal| signal != Signal::KILL) {} };
        select! {
            () = stop_all(&mut self.node.machines) => {}
            () = killed => {}
        }
        Ok(())
    }

    fn freeze(&mut self) {
        for machine in &self.node.machines {
            let (sender, until) = std::sync::mpsc::channel();
            let _ = machine.asks.send(MachineRequest::Freeze(until));
            self.frozen.push(sender);
        }
    }
}

impl Drop for EmbeddedNode {
    fn drop(&mut self) {
        // Close the request channels first, so that a paused thread exits as soon as it resumes.
        let threads: Vec<_> = self.node.machines.drain(..).map(|Running { done, .. }| done).collect();
        self.frozen.clear();
        for done in threads.into_iter().filter(|done| !done.is_terminated()) {
            wait(done);
        }
    }
}

/// Waits for a value, and returns `None` if the sender was dropped. Waits on a separate thread, because Tokio forbids
/// blocking on a thread that runs async code.
pub(crate) fn wait<T: Send>(receiver: oneshot::Receiver<T>) -> Option<T> {
    thread::scope(|scope| scope.spawn(|| receiver.blocking_recv().ok()).join().ok().flatten())
}
