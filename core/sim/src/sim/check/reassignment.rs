//! A reassignment loses nothing acknowledged: when it completes and the old replicas are deleted, the added replicas
//! are in the ISR, and every member of the ISR has all committed records (KIP-455, KAFKA-19975).

use lab_common::id::NodeId;
use lab_server::replica::PartitionKey;

use super::{Checks, Exemption, Findings};

const INVARIANT: &str = "a reassignment loses nothing acknowledged";

/// A completed reassignment that removed replicas, as read from the metadata log.
#[derive(Clone, Debug)]
pub(super) struct Completed {
    pub(super) key: PartitionKey,
    pub(super) name: String,
    pub(super) replicas: Vec<i32>,
    pub(super) isr: Vec<i32>,
    pub(super) added: Vec<i32>,
}

impl Checks {
    pub(super) fn check_reassignment(&self, completed: &Completed, found: &mut Findings) {
        let Completed { key, name, replicas, isr, added } = completed;
        let committed = self.committed.end(*key);
        for replica in added.iter().filter(|replica| !isr.contains(replica)) {
            found.add(INVARIANT, format!("{name} moved to {replicas:?}, but {replica} is not in the ISR {isr:?}"));
        }
        for &replica in isr {
            // A log is unknown while its broker is down, and before it exists. Then only the ISR vouches for it.
            let end = self.high_watermark.log_end(NodeId(replica), *key);
            if let Some((epoch, end)) = end.filter(|&(_, end)| end < committed)
                && !found.waive(Exemption::LostRecords, self.losses.may_have_lost(*key, epoch, end))
            {
                let detail =
                    format!("{name} moved to {replicas:?}, but {replica} has {end} of {committed} committed offsets");
                found.add(INVARIANT, detail);
            }
        }
    }
}
