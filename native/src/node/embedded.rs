//! A node on threads of the calling process. It installs no signal handler and no panic hook.

use std::thread;

use tokio::sync::{mpsc, oneshot};

use super::{Options, Ports, machine::Running};
use crate::{
    clock::Clock,
    failure::{Failure, Outcome},
    properties::ServerConfig,
};

/// A node that runs inside the calling process. Dropping it kills the node: its sockets close, and it neither hands
/// over its partitions nor marks a clean shutdown.
pub(crate) struct EmbeddedNode {
    machines: Vec<Running>,
}

impl EmbeddedNode {
    /// Starts a node inside this process, listening on `ports`, and waits until its broker and controller have started.
    /// The data directory in `config` must be formatted, and must not be in use by another process.
    pub(crate) fn start(config: &ServerConfig, ports: Ports) -> Outcome<Self> {
        // State machines send events only while a viewer has the page open.
        let (events, _) = mpsc::channel(1);
        let machines = super::start(config, ports, &Options::default(), Clock::start(), &events, None)?;
        let mut node = Self { machines };
        for machine in &mut node.machines {
            let started = wait(machine.started.take().expect("taken once"));
            let started = started.ok_or_else(|| Failure::new(format!("the {} exited during startup", machine.name)))?;
            started.map_err(|error| Failure::new(format!("node {}: {error}", config.node.node_id)))?;
        }
        Ok(node)
    }
}

impl Drop for EmbeddedNode {
    fn drop(&mut self) {
        for Running { asks, done, .. } in self.machines.drain(..) {
            drop(asks);
            wait(done);
        }
    }
}

/// Waits for a value, and returns `None` if the sender was dropped. Waits on a separate thread, because Tokio forbids
/// blocking on a thread that runs an async test.
fn wait<T: Send>(receiver: oneshot::Receiver<T>) -> Option<T> {
    thread::scope(|scope| scope.spawn(|| receiver.blocking_recv().ok()).join().ok().flatten())
}
