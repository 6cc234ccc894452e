//! The Raft client's poll step: fires timers and, after every input, does the work that the new state requires.

use lab_runtime::{
    machine::{Ctx, Time},
    trace::EventKind,
};

use super::{ElectionState, Raft, Role};

impl Raft {
    /// Does all the work that is now due: fires timers, counts votes, advances the high watermark, sends requests and
    /// responses, and delivers committed records. Called after every input.
    pub(super) fn drive(&mut self, ctx: &mut Ctx<'_>) {
        self.now = ctx.now.mono;
        if self.failure.is_some() {
            self.shutdown_complete = self.shutdown.is_some();
            return;
        }
        self.expire_role(ctx);
        self.store.retry(ctx.disk, ctx.out, self.election, self.now);
        self.count_ballots(ctx);
        self.log.flush(ctx.out);
        self.advance_high_watermark(ctx);
        self.serve_parked(ctx);
        self.release_held(ctx);
        self.drive_snapshots(ctx);
        self.expire_requests(ctx);
        if self.config.supports_dynamic_quorum {
            self.drive_voter_change(ctx);
        }
        // A broker casts no vote, so a full disk need not stop it from following.
        if self.store.is_durable() || (!self.can_vote && self.store.is_full()) {
            self.send_requests(ctx);
        }
        // Only a controller traces a full disk here. A broker does so itself.
        let full = self.is_disk_full();
        if std::mem::replace(&mut self.was_full, full) != full && self.can_vote {
            ctx.out.note(|| EventKind::OutOfSpace { full });
        }
        self.deliver(ctx);
        self.save_committed(ctx.disk);
        self.finish_shutdown();
        self.note_role_timer();
        if lab_common::checked::IS_CHECKED {
            self.assert_invariants();
        }
    }

    /// Asserts the invariants that must hold after every input. The simulator's checkers would detect a violation
    /// later, but these assertions identify the step that caused it.
    fn assert_invariants(&self) {
        if self.failure.is_some() {
            return;
        }
        let local = self.config.node_id;
        let ElectionState { epoch, leader, voted } = self.election;
        let last_epoch = self.log.last_epoch();
        let end = self.log.end_offset();
        assert!(last_epoch <= epoch, "the log has epoch {last_epoch}, the quorum is in {epoch}");
        let high_watermark = self.high_watermark.unwrap_or_default();
        assert!(high_watermark <= end, "the high watermark {high_watermark} is beyond the log end offset {end}");
        assert!(self.delivered <= high_watermark, "{} of {high_watermark} was delivered", self.delivered);
        match &self.role {
            Role::Leader(_) | Role::Resigned { .. } => {
                assert_eq!(leader, Some(local), "a leader must be the leader of its epoch")
            }
            Role::Follower { .. } => {
                assert!(leader.is_some_and(|leader| leader != local), "a follower's leader must be another node")
            }
            Role::Candidate { .. } => {
                assert_eq!(voted.map(|vote| vote.id), Some(local), "a candidate votes for itself")
            }
            Role::Unattached { .. } | Role::Prospective { .. } => {}
        }
    }

    /// Changes role if the current role's timer has expired. For example, a leader that has lost contact with the
    /// majority resigns, and a voter that has lost its leader starts a pre-vote.
    fn expire_role(&mut self, ctx: &mut Ctx<'_>) {
        let due = self.role.deadline(self.now) <= self.now;
        match &mut self.role {
            Role::Leader(leader) => {
                if leader.check_quorum_expired(self.now) {
                    // Resign, or a leader that is partitioned from the majority would keep acting as leader
                    // (`LeaderState`, check quorum).
                    self.resign(ctx);
                }
            }
            _ if !due => {}
            Role::Follower { deadline, is_searching, .. } if !self.is_voter => {
                // An observer cannot stand for election, so it queries the voters for the current leader.
                *deadline = Time::MAX;
                *is_searching = true;
            }
            _ if self.shutdown.is_some() => {}
            Role::Unattached { .. } | Role::Follower { .. } | Role::Candidate { .. } => self.become_prospective(ctx),
            Role::Prospective { .. } => self.pre_vote_lost(ctx, self.now),
            // This node has resigned, so it leaves the next epoch for another voter to win.
            Role::Resigned { .. } => {
                let Some(epoch) = self.next_epoch(ctx) else { return };
                let deadline = self.unattached_deadline();
                let election = ElectionState { epoch, leader: None, voted: None };
                self.transition_to(ctx, election, Role::Unattached { deadline });
            }
        }
    }

    /// Ends a pre-vote that this node did not win. If another voter is known to be the leader, this node follows it
    /// again. Otherwise it enters the `Unattached` role, and starts another pre-vote at `deadline`.
    pub(super) fn pre_vote_lost(&mut self, ctx: &mut Ctx<'_>, deadline: Time) {
        let role = match self.election.leader {
            Some(leader) if self.peers.contains_key(&leader) => self.follower(),
            _ => Role::Unattached { deadline },
        };
        self.transition_to(ctx, self.election, role);
        if self.role.deadline(self.now) <= self.now {
            self.expire_role(ctx);
        }
    }

    fn finish_shutdown(&mut self) {
        if let Some(deadline) = self.shutdown {
            let another_leads = self.election.leader.is_some_and(|leader| leader != self.config.node_id);
            let is_alone = self.other_voters().next().is_none();
            self.shutdown_complete |= !self.is_voter || is_alone || another_leads || self.now >= deadline;
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Time> {
        if self.failure.is_some() {
            return None;
        }
        let role = match self.role {
            // During shutdown, these roles wait for another voter to be elected.
            Role::Unattached { .. } | Role::Prospective { .. } | Role::Candidate { .. } | Role::Resigned { .. }
                if self.shutdown.is_some() =>
            {
                Time::MAX
            }
            Role::Follower { .. } if self.shutdown.is_some() && self.is_voter => Time::MAX,
            _ => self.role.deadline(self.now),
        };
        let deliver = self.has_more_to_deliver.then_some(self.now);
        let shutdown = self.shutdown.filter(|_| !self.shutdown_complete);
        let change = self.change.as_ref().map(|change| change.deadline);
        [Some(role), self.store.deadline(), self.requests_deadline(), deliver, shutdown, change]
            .into_iter()
            .flatten()
            .chain(self.parked.deadline())
            .filter(|at| *at != Time::MAX)
            .min()
    }
}
