//! Periodic cleanup: aborts timed-out transactions and expires unused transactional IDs (`abortTimedOutTransactions`,
//! `removeExpiredTransactionalIds`).

use lab_common::{bug, work};

use super::{Env, ProducerIds, Requester, Shard, TransactionState, record::TransactionRecord, shard::PendingOperation};

/// The maximum number of tombstones in one write to `__transaction_state` when transactional IDs expire.
const RECORDS_MAX: usize = 1000;

impl Shard {
    pub(super) fn abort_timed_out(&mut self, env: &mut Env, ids: ProducerIds) {
        if bug!(TimeoutIgnored) {
            return;
        }
        work::debug_check(|| {
            let ongoing = self.transactions().filter(|(_, it)| it.state == TransactionState::Ongoing);
            assert!(ongoing.map(|(id, _)| id).eq(&self.ongoing), "the ongoing transactions are {:?}", self.ongoing);
        });

        let now_ms = env.ctx.now.wall_ms;
        let is_late = |id: &&String| {
            let entry = &self.entries[*id];
            let transaction = &entry.transaction;
            entry.pending.is_none() && transaction.start_ms + i64::from(transaction.timeout_ms) < now_ms
        };
        let late: Vec<String> = self.ongoing.iter().filter(is_late).cloned().collect();
        // If no producer ID is available, the next check retries the abort.
        late.iter().for_each(|id| _ = self.fence(env, id, Requester::Nobody, None, ids));
    }

    pub(super) fn expire(&mut self, env: &mut Env) {
        let unused_since = env.ctx.now.wall_ms.saturating_sub(env.config.transactional_id_expiration_ms);
        let expired = self.entries.iter_mut().filter(|(_, entry)| {
            let transaction = &entry.transaction;
            let may_expire = TransactionState::Dead.may_follow(transaction.state);
            entry.pending.is_none() && may_expire && transaction.last_update_ms <= unused_since
        });
        let expired: Vec<String> = expired
            .map(|(id, entry)| {
                entry.pending = Some(TransactionState::Dead);
                id.clone()
            })
            .collect();
        for ids in expired.chunks(RECORDS_MAX) {
            let tombstone =
                |id: &String| TransactionRecord { transactional_id: id.clone(), transaction: None, value_version: 0 };
            env.append(ids.iter().map(tombstone).collect(), PendingOperation::Expire(ids.to_vec()));
        }
    }
}
