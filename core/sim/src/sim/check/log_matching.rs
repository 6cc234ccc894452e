//! Log matching: two logs with a batch of the same leader epoch at the same offset have the same bytes there, and
//! epochs never decrease within a log. This holds for partitions and the metadata quorum, even above the high
//! watermark.

use std::fmt::Display;

use lab_common::{id::NodeId, sorted::SortedMap};
use lab_protocol::wire::batch::Batch;

use super::{Findings, shared_map::SharedMap};

/// Checks log matching across all replicas of one log: batches with the same offset and leader epoch must be identical.
#[derive(Clone, Debug, Default)]
pub(super) struct LogMatching {
    /// Maps each (base offset, leader epoch) to the (last offset, checksum) of the first such batch seen on any
    /// replica. A batch with the same base offset and leader epoch on another replica must match this entry.
    known: SharedMap<(i64, i32), (i64, u32)>,
    /// Maps each broker or controller to the offset up to which its replica has been checked for log matching. The next
    /// check resumes there.
    looked: SortedMap<NodeId, i64>,
}

impl LogMatching {
    /// Checks that replica `id`'s new batches match those seen in other logs at the same offset and leader epoch. The
    /// log spans offsets `start..end`, and `what` names it in violation messages. `read` returns the batches from an
    /// offset onwards, or none if they are unreadable.
    pub(super) fn check(
        &mut self,
        what: &dyn Display,
        id: NodeId,
        start: i64,
        end: i64,
        read: impl Fn(i64) -> Vec<Batch>,
        found: &mut Findings,
    ) {
        let looked = self.looked.entry(id).or_insert(start);
        // After a truncation, check again from the new end.
        let mut next = (*looked).clamp(start.min(end), end);
        let mut epoch = -1;
        while next < end {
            let batches = read(next);
            let Some(last) = batches.last() else { break };
            for h in batches.iter().map(|batch| &batch.header) {
                let (at, is) = ((h.base_offset, h.partition_leader_epoch), (h.last_offset(), h.crc));
                let known = self.known.get_or_insert(at, is);
                if known != is {
                    let detail =
                        format!("{what} on {id}: {is:?} at offset {} in epoch {}, elsewhere {known:?}", at.0, at.1);
                    found.add("log matching", detail);
                }
                if at.1 < epoch {
                    found.add(
                        "epochs of a log grow",
                        format!("{what} on {id}: epoch {} at {} after {epoch}", at.1, at.0),
                    );
                }
                epoch = at.1;
            }
            next = last.header.next_offset();
        }
        *looked = next;
    }

    /// Forgets how much of node `id`'s log has been checked, so that the log is checked again from the start. Called
    /// when the node's process exits.
    pub(super) fn ended(&mut self, id: NodeId) {
        self.looked.remove(&id);
    }
}
