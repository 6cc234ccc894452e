//! Deletes a group or its offsets while an application has offsets in an open transaction. Random faults almost never produce
//! this sequence, because the group must lose its members between TxnOffsetCommit and EndTxn.

use lab_common::random;
use lab_runtime::view::Action;
use lab_server::group::{Shard, classic::State};

use super::Fuzz;
use crate::program::Process;

/// The simulated time limit for each of the fuzzer's two waits before it deletes a group's offsets: first for offsets
/// in an open transaction, then for the group to become empty.
const MAX_WAIT_MS: u64 = 12_000;
/// The simulated time allowed for `kafka-consumer-groups` to find the group coordinator and send its deletion request.
const TOOL_MS: u64 = 1500;

const DELETIONS: [&str; 2] = ["--delete", "--delete-offsets --topic orders"];

impl Fuzz {
    /// Injects a fault that deletes a consumer group, or its offsets, while an open transaction holds offset commits
    /// for that group. The fault is attempted in half of the runs that have a consume-transform-produce application.
    /// Returns `None` if the run's time limit was reached.
    pub(super) fn delete_pending_offsets(&mut self) -> Option<()> {
        // A separate generator, so that the other faults of a seed stay the same.
        let mut rng = fastrand::Rng::with_seed(self.world.seed() ^ 0xDE_1E);
        let members: Vec<_> = self.world.scenario().applications().map(|it| it.consumer.clone()).collect();
        let Some(group) = members.first().and_then(|member| member.group_id.clone()).filter(|_| rng.bool()) else {
            return Some(());
        };
        if !self.run_until_shard(2, |shard| shard.offsets().has_unstable(&group))? {
            return Some(());
        }
        for member in &members {
            self.act(Action::Pause { node: member.id });
        }
        self.run_until_shard(100, |shard| shard.group(&group).is_some_and(|group| group.state() == State::Empty))?;
        let deletion = DELETIONS[random::index(&mut rng, DELETIONS.len())];
        let line = format!("kafka-consumer-groups --bootstrap-server localhost:9092 --group {group} {deletion}");
        self.act(Action::Type { line });
        self.advance_to(self.world.now().plus_ms(TOOL_MS))?;
        for member in &members {
            self.act(Action::Resume { node: member.id });
        }
        Some(())
    }

    /// Runs the simulation in steps of `step_ms` until `condition` holds for the group coordinator state of some
    /// `__consumer_offsets` partition. Returns whether that happened within `MAX_WAIT_MS`, or `None` if the run's time
    /// limit was reached.
    fn run_until_shard(&mut self, step_ms: u64, condition: impl Fn(&Shard) -> bool) -> Option<bool> {
        for _ in 0..MAX_WAIT_MS / step_ms {
            let is_met = self.world.nodes.iter().any(|node| match &node.process {
                Some(Process::Broker(broker)) => broker.groups().contexts().any(|(_, it)| condition(&it.shard)),
                _ => false,
            });
            if is_met {
                return Some(true);
            }
            self.advance_to(self.world.now().plus_ms(step_ms))?;
        }
        Some(false)
    }
}
