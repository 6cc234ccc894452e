//! Stops all nodes within 10 seconds, whatever their state. Brokers hand over their partitions first, then the
//! controllers stop.

use std::time::Duration;

use rustix::process::Signal;
use tokio::time::{Instant, timeout_at};
use tracing::warn;

use super::{Message, Supervisor};

/// The time that the supervisor waits for the brokers to shut down before it stops the controllers. It is slightly
/// longer than a broker's own 6 s limit for controlled shutdown.
const BROKER_STOP_TIMEOUT: Duration = Duration::from_millis(6700);
/// The time from the start of a cluster's shutdown after which nodes that are still running get SIGKILL.
const KILL_AFTER: Duration = Duration::from_millis(9000);
/// The final deadline for all node processes to exit, measured from the start of the cluster's shutdown. Nodes normally
/// exit immediately after SIGKILL, so this deadline matters only on a busy host.
const REAP_TIMEOUT: Duration = Duration::from_millis(9800);

impl Supervisor {
    pub(super) async fn stop_all(&mut self) {
        let began = Instant::now();
        // The data of a lesson's cluster is about to be deleted, and the lesson may have left it without a quorum.
        if self.class.take().is_some() {
            self.nodes.values_mut().filter(|node| node.runs()).for_each(super::process::NodeProcess::kill);
        }
        self.ask_to_stop(true);
        self.wait_until(began + BROKER_STOP_TIMEOUT, |node_is_broker| node_is_broker).await;
        self.ask_to_stop(false);
        self.wait_until(began + KILL_AFTER, |_| true).await;
        for node in self.nodes.values().filter(|node| node.runs()) {
            warn!("node {} did not stop within {} s: killed", node.id(), KILL_AFTER.as_secs());
            node.signal(Signal::KILL);
        }
        self.wait_until(began + REAP_TIMEOUT, |_| true).await;
    }

    fn ask_to_stop(&mut self, brokers: bool) {
        let nodes = self.nodes.values_mut().filter(|node| node.runs() && node.is_broker() == brokers);
        nodes.for_each(super::process::NodeProcess::ask_to_stop);
    }

    /// Waits until the selected nodes have exited or `deadline` passes. Messages are still handled meanwhile, but user
    /// actions are rejected.
    ///
    /// The closure `which` selects the nodes to wait for. Its argument is `true` for a broker and `false` for a
    /// controller-only node.
    async fn wait_until(&mut self, deadline: Instant, which: impl Fn(bool) -> bool) {
        while self.nodes.values().any(|node| node.runs() && which(node.is_broker())) {
            match timeout_at(deadline, self.inbox.recv()).await {
                Ok(Some(Message::Act(_, reply))) => drop(reply.send(Err("the cluster is being stopped".into()))),
                Ok(Some(Message::Brokers(..))) => {}
                Ok(Some(message)) => self.handle_message(message),
                Ok(None) | Err(_) => return,
            }
        }
    }
}
