//! Makes the committed history follow the log of an unclean leader.

use lab_common::id::NodeId;
use lab_protocol::wire::batch::Batch;
use lab_server::replica::partition::Partition;
use lab_storage::disk::MemDisk;

use super::{BatchIdentity, Committed, CommittedLog, Findings, Losses, RemoteTier};

impl Committed {
    /// After an unclean election, replaces this checker's copy of the committed log with the new leader's log,
    /// `partition`. Returns the range of committed offsets that were lost as (start, exclusive end), or `None` if none
    /// were.
    pub(in crate::sim::check) fn lose(
        &mut self,
        id: NodeId,
        partition: &Partition,
        disk: &MemDisk,
        remote: &RemoteTier,
        losses: &Losses,
        found: &mut Findings,
    ) -> Option<(i64, i64)> {
        let restores_skipped = self.restores_skipped_records(id, partition, losses);
        let log = self.logs.get_mut(&partition.key)?;
        let mut at = remote.start(partition);
        'log: while let Ok(batches) = remote.read(partition, disk, at, 1 << 20) {
            if batches.is_empty() {
                break;
            }
            for header in batches.iter().map(|batch| &batch.header) {
                let known = log.batches.get(header.base_offset);
                if !known.is_some_and(|known| BatchIdentity::of(header).matches(known, log.is_compacted)) {
                    break 'log;
                }
                at = header.next_offset();
            }
        }

        let end = log.end;
        log.loss_end = log.loss_end.max(end).max(partition.log.log_end_offset());
        log.transactions.lose(at.min(end), found);
        // A second unclean election may restore records that the first one lost.
        if at >= end && !log.has_lost && !restores_skipped {
            return None;
        }

        log.lose(at, partition.log.log_start_offset());
        // The leader's remaining records, which may exist on no other replica, now become part of the history.
        let rest = remote.read(partition, disk, at, usize::MAX).unwrap_or_default();
        let older = rest.iter().take_while(|batch| batch.header.partition_leader_epoch < partition.leader_epoch());
        older.for_each(|batch| log.adopt(batch));
        // The marker of a transaction that is open in these records may have been written to the log that was lost.
        log.transactions.lose(log.end, found);
        (at < end).then_some((at, end))
    }

    /// Whether the unclean `leader` on broker `id` has records after the history's end that [`CommittedLog::compare`] has
    /// skipped or will skip, because of an earlier unclean election. That election need not have lost a committed
    /// record. Unless the history adopts these records, the leader's next batch seems to follow a gap.
    fn restores_skipped_records(&self, id: NodeId, leader: &Partition, losses: &Losses) -> bool {
        let end = self.end(leader.key);
        let has_skipped = self.compared.get(&(id, leader.key)).is_some_and(|compared| *compared > end);
        let will_skip = |offset| losses.covers(leader.key, leader.log.epochs().epoch_at(offset).unwrap_or(-1), offset);
        has_skipped || (end..leader.log.log_end_offset()).any(will_skip)
    }
}

impl CommittedLog {
    /// Forgets the committed batches from offset `from` on, after an unclean election. Rebuilds the producers' sequence
    /// numbers from the batches since `start`, the new leader's log start offset. That leader may not know the
    /// producers of earlier batches.
    fn lose(&mut self, from: i64, start: i64) {
        for (at, batch) in self.batches.since(from) {
            self.lost.insert((*at, batch.numbers()), ());
        }
        self.batches.retain(|at, _| at < from);
        (self.end, self.has_lost) = (from, true);
        self.once.lose(from);
        self.sequences.clear();
        for (at, batch) in self.batches.since(start).filter(|(_, batch)| batch.producer_id >= 0) {
            self.sequences.insert(batch.producer_id, (batch.producer_epoch, batch.last_sequence(*at)));
        }
    }

    fn adopt(&mut self, batch: &Batch) {
        let header = &batch.header;
        self.transactions.committed(batch);
        let identity = BatchIdentity::of(header);
        self.batches.insert(header.base_offset, identity);
        self.end = header.next_offset();
        if header.has_producer_id() {
            self.sequences.insert(header.producer_id, (header.producer_epoch, header.last_sequence()));
        }
    }
}
