//! Performs the outputs of state machines, in order.

use lab_protocol::wire::batch::Codecs;
use lab_runtime::{
    job::run_job,
    machine::{Output, Time},
    trace::Event,
};
use lab_storage::disk::{Disk, SyncTarget};

use super::{World, queue::ScheduledTask};
use crate::sim::network::{Item, NodeIndex};

impl World {
    pub(super) fn perform_outputs(&mut self, ix: NodeIndex) {
        let mut outputs = std::mem::take(&mut self.outputs);
        outputs.extend(self.nodes[ix].out.drain());
        for output in outputs.drain(..) {
            self.perform(ix, output);
        }
        self.outputs = outputs;
        self.check(ix);
        self.schedule_wake(ix);
    }

    fn perform(&mut self, ix: NodeIndex, output: Output) {
        self.hash_output(&output);
        match output {
            Output::Listen => self.nodes[ix].listening = true,
            Output::Open { conn, to } => {
                match self.node_at(&to) {
                    Some(target) => {
                        let key = self.net.connect(ix, conn, target, to.port, self.opens_with_tls(ix, target));
                        self.nodes[ix].conns.insert(conn, key);
                        let at = self.now_plus_latency(ix, target, 0);
                        self.enqueue(at, ScheduledTask::Connect { conn: key });
                    }
                    // Unknown host: name resolution fails, which the client sees as a closed connection.
                    None => {
                        let key = self.net.connect(ix, conn, ix, to.port, false);
                        self.nodes[ix].conns.insert(conn, key);
                        self.push(key, 1, Item::Closed { cause: None }, 0);
                    }
                }
            }
            Output::Close { conn } => self.close(ix, conn, None),
            Output::Send { conn, parts, cause } => self.send(ix, conn, parts, cause),
            Output::Mute { conn } => self.set_muted(ix, conn, true),
            Output::Unmute { conn } => self.set_muted(ix, conn, false),
            Output::Sync { token, target } => {
                let node = &self.nodes[ix];
                let was_open = matches!(target, SyncTarget::File(file) if node.disk.len(file).is_ok());
                let (incarnation, at) =
                    (node.incarnation, Time(self.now.0 + self.scenario.fsync_us + node.sync_extra_us));
                self.enqueue(at, ScheduledTask::Synced { node: ix, incarnation, token, target, was_open });
            }
            Output::Job { token, job } => {
                let result = Box::new(run_job(job, Codecs::PORTABLE));
                let incarnation = self.nodes[ix].incarnation;
                let at = Time(self.now.0 + self.scenario.job_us);
                self.enqueue(at, ScheduledTask::JobDone { node: ix, incarnation, token, result });
            }
            Output::Remote { token, request } => self.start_remote(ix, token, request),
            Output::Load { .. } => unreachable!("a simulated disk has all its bytes in the page cache"),
            // Simulated links already know their nodes.
            Output::Identified { .. } | Output::Authenticated { .. } => {}
            Output::Exit => self.handle_exit(ix),
            Output::Trace { id, cause, kind, note: _ } => {
                let node = self.nodes[ix].id;
                self.record(Event { id, at: self.now, node, cause, kind: *kind });
            }
        }
    }
}
