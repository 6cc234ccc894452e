//! A reassignment loses nothing acknowledged: when it completes and the old replicas are deleted, every remaining
//! replica has all committed records (KIP-455).

use lab_common::id::NodeId;
use lab_server::replica::PartitionKey;

use super::{Checks, Exemption, Findings};

/// A completed reassignment that removed replicas, as read from the metadata log.
#[derive(Clone, Debug)]
pub(super) struct Completed {
    pub(super) key: PartitionKey,
    pub(super) name: String,
    pub(super) replicas: Vec<i32>,
    pub(super) isr: Vec<i32>,
}

impl Checks {
    pub(super) fn check_reassignment(&self, completed: &Completed, found: &mut Findings) {
        let Completed { key, name, replicas, isr } = completed;
        let committed = self.committed.end(*key);
        for &replica in replicas {
            // A log is unknown while its broker is down, and before it exists. Then only the ISR vouches for it.
            let end =
                self.high_watermark.log_end(NodeId(replica), *key).or((!isr.contains(&replica)).then_some((-1, 0)));
            if let Some((epoch, end)) = end.filter(|&(_, end)| end < committed)
                && !found.waive(Exemption::LostRecords, self.losses.may_have_lost(*key, epoch, end))
            {
                let detail =
                    format!("{name} moved to {replicas:?}, but {replica} has {end} of {committed} committed offsets");
                found.add("a reassignment loses nothing acknowledged", detail);
            }
        }
    }
}
