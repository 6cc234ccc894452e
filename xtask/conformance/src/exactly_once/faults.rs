//! Fault injection during a trial: kills nodes and applications in turn, as `kill -9` does, and restarts them.

use std::time::{Duration, Instant};

use anyhow::Result;
use xtask::tools::print_status;

use super::instance::Instance;
use crate::peers::cluster::Cluster;

const NODES: usize = 3;
/// The durations for which a killed node stays down, used in rotation. One of them exceeds the broker session timeout
/// (9 s), so that the node's partitions fail over.
const DOWN: [Duration; 3] = [Duration::from_secs(2), Duration::from_secs(12), Duration::from_secs(5)];
/// The time for which all nodes are left running before the next node is killed.
const UP: Duration = Duration::from_secs(6);

pub(super) struct FaultInjector {
    lasting: Duration,
    until: Instant,
    next: Instant,
    down: Option<usize>,
    /// Number of nodes killed so far.
    pub nodes: usize,
    pub applications: usize,
}

impl FaultInjector {
    pub(super) fn new(lasting: Duration) -> Self {
        let now = Instant::now();
        Self { lasting, until: now + lasting, next: now + UP, down: None, nodes: 0, applications: 0 }
    }

    /// Restarts the fault period, for a trial that has waited for its applications.
    pub(super) fn restart(&mut self) {
        *self = Self::new(self.lasting);
    }

    pub(super) fn is_finished(&self) -> bool {
        self.down.is_none() && Instant::now() >= self.until
    }

    /// Performs the next fault injection step if one is due. Steps alternate between killing a node and restarting it,
    /// until the fault period ends. Every second kill also kills and restarts one of the application `instances`.
    pub(super) fn step(&mut self, cluster: &mut Cluster, instances: &mut [Instance]) -> Result<()> {
        if Instant::now() < self.next {
            return Ok(());
        }
        if let Some(node) = self.down.take() {
            cluster.start(node)?;
            self.next = Instant::now() + UP;
        } else if !self.is_finished() {
            let node = self.nodes % NODES + 1;
            cluster.kill(node)?;
            self.next = Instant::now() + DOWN[self.nodes / NODES % DOWN.len()];
            self.down = Some(node);
            self.nodes += 1;
            // Kill an application along with every second node.
            let running = instances.len();
            if self.nodes.is_multiple_of(2) && running > 0 {
                instances[self.applications % running].kill_and_start()?;
                self.applications += 1;
            }
            print_status(&format!("killed node {node}; {} applications killed so far", self.applications));
        }
        Ok(())
    }
}
