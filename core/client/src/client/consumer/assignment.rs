//! The consumer's assignment: all configured partitions, or those that its group assigns.

use lab_common::{bug, id::TopicPartition, pattern::Pattern, sorted::SortedMap};
use lab_runtime::{command::OffsetReset, machine::Ctx};

use super::{Consumer, application::Application, position::Position};
use crate::client::{
    OffsetAndEpoch,
    group::{Change, Membership, OffsetCommitCounts, Poll},
};

impl Consumer {
    /// Subscribes a new group member to the topics that match `pattern` at each metadata refresh
    /// (`KafkaConsumer.subscribe(Pattern)`). Unlike `ConsumerConfig::pattern`, this works with the classic protocol.
    pub(crate) fn subscribe_matching(&mut self, ctx: &mut Ctx<'_>, pattern: Pattern) {
        self.metadata.set_pattern(pattern);
        self.drive(ctx);
    }

    /// Manually assigns `partitions` to a consumer that has no group, replacing its earlier assignment
    /// (`KafkaConsumer.assign`). Reading begins at `start`, and `read_committed` sets the isolation level. If `start`
    /// is `Latest`, the partitions are also paused, so that each position stays at the end offset for the caller to
    /// read.
    pub(in crate::client) fn reassign(
        &mut self,
        ctx: &mut Ctx<'_>,
        partitions: &[TopicPartition],
        start: OffsetReset,
        read_committed: bool,
    ) {
        partitions.iter().for_each(|partition| self.metadata.add_topic(&partition.topic));
        self.config.partitions = partitions.to_vec();
        (self.config.auto_offset_reset, self.config.read_committed) = (start, read_committed);
        self.positions.clear();
        self.assign(ctx.now.wall_ms);
        self.positions.values_mut().for_each(|position| position.paused = start == OffsetReset::Latest);
        self.drive(ctx);
    }

    /// Whether the cached metadata proves that the partition `name` does not exist: its topic is known, but has too few
    /// partitions.
    pub(in crate::client) fn lacks(&self, name: &TopicPartition) -> bool {
        self.metadata
            .topic(&name.topic)
            .is_some_and(|topic| (1..=name.partition as usize).contains(&topic.partitions.len()))
    }

    /// Returns the consumer's assigned partitions. A partition that the group has just assigned is included only once
    /// its committed offset has been fetched.
    pub(in crate::client) fn assigned(&self) -> impl Iterator<Item = &TopicPartition> {
        self.positions.keys()
    }

    /// Returns the number of partitions of `topic`, once the metadata has it.
    pub(in crate::client) fn partition_count(&self, topic: &str) -> Option<usize> {
        self.metadata.topic(topic).map(|topic| topic.partitions.len()).filter(|count| *count > 0)
    }

    /// Returns the offset of the next record that `poll` returns for `partition`, if it is assigned and known.
    pub(crate) fn position(&self, partition: &TopicPartition) -> Option<i64> {
        self.positions.get(partition)?.position()
    }

    /// Returns whether the application is inside `poll()` and, if not, when it last polled. When the application runs
    /// its own poll loop, closing the consumer also counts as being inside `poll()`.
    pub(super) fn poll_state(&self) -> Poll {
        match &self.application {
            Some(application) => Application::poll(application),
            None if self.polling || self.closing => Poll::Inside,
            None => Poll::Outside { since_ms: self.polled_ms },
        }
    }

    /// Assigns every configured partition to a consumer that has no group, adding a topic's partitions once its
    /// metadata arrives. `now_ms` is the Unix time, used by a duration-based offset reset.
    pub(super) fn assign(&mut self, now_ms: i64) {
        let config = &self.config;
        let all = config.topics.iter().flat_map(|name| {
            let count = self.metadata.topic(name).map_or(0, |t| t.partitions.len());
            (0..count as i32).map(move |p| TopicPartition::new(name, p))
        });
        for partition in all.chain(config.partitions.iter().cloned()) {
            let start = self.config.auto_offset_reset;
            self.positions.entry(partition).or_insert_with(|| Position::start(start, None, now_ms));
        }
    }

    /// Runs the group protocol, then starts reading newly assigned partitions and stops reading revoked ones. Without a
    /// group, assigns all configured partitions instead.
    pub(super) fn update_assignment(&mut self, ctx: &mut Ctx<'_>) {
        let (positions, poll) = (self.positions(), self.poll_state());
        let Some(membership) = &mut self.membership else { return self.assign(ctx.now.wall_ms) };
        if self.closing && poll == Poll::Inside {
            membership.leave();
        }
        // Joining before the topics are known would cost the group a second rebalance (`ConsumerCoordinator.poll`).
        if self.metadata.awaits_matching() && !self.closing {
            return;
        }
        if let Some(topics) = self.metadata.matching() {
            membership.subscribe(topics);
        }
        membership.drive(ctx, &mut self.metadata, &positions, poll);
        let start = self.config.auto_offset_reset;
        for change in membership.take_changes() {
            match change {
                Change::Assigned(partition, committed) => {
                    // A leader with an older epoch than the committed one is stale
                    // (`ConsumerUtils.refreshCommittedOffsets`; KIP-320).
                    if let Some(committed) = committed {
                        self.metadata.update_last_seen_epoch(&partition, committed.leader_epoch);
                    }
                    self.positions.insert(partition, Position::start(start, committed, ctx.now.wall_ms));
                }
                // Buffered records of revoked partitions are dropped too, because another member will read them.
                Change::Revoked(_) if bug!(RevokedReadOn) => {}
                Change::Revoked(partitions) => self.positions.retain(|p, _| !partitions.contains(p)),
            }
        }
    }

    /// Returns the offset to commit for each assigned partition whose position is known. The map is empty if the
    /// consumer has no group.
    pub(super) fn positions(&self) -> SortedMap<TopicPartition, OffsetAndEpoch> {
        let position = |(p, position): (&TopicPartition, &Position)| Some((p.clone(), position.reached()?));
        if self.membership.is_some() { self.positions.iter().filter_map(position).collect() } else { SortedMap::new() }
    }

    /// Stops the consumer if there is an error that Java's `poll()` would throw: a partition with no position and no
    /// reset policy, a corrupt record, or a fatal group error. The Java exceptions are `NoOffsetForPartitionException`,
    /// `OffsetOutOfRangeException`, `CorruptRecordException` and `FencedInstanceIdException`.
    pub(super) fn check_fatal_errors(&mut self, ctx: &mut Ctx<'_>) {
        let is_cut_off = self.access.update_consumer(ctx, &self.links, &self.metadata, self.membership.as_ref());
        if self.poll_state() != Poll::Inside || self.failed.is_some() {
            return;
        }
        // The simulated application catches these exceptions, and polls again.
        let denied = self.access.get().filter(|_| self.application.is_none()).map(str::to_owned);
        if denied.is_some() && is_cut_off {
            self.membership.iter_mut().for_each(Membership::abandon);
        }
        let lost = self.positions.iter().find(|(_, p)| p.is_lost()).map(|(partition, _)| {
            format!("there is no offset to read {partition} from, and auto.offset.reset is none")
        });
        // A driver checks for corrupt records itself, and may seek past them.
        let unreadable = if self.application.is_some() { self.unreadable() } else { None };
        let thrown = self.membership.as_ref().and_then(Membership::fatal_error);
        let thrown = thrown.or(self.links.request_error()).map(str::to_owned);
        if let Some(why) = denied.or(lost).or(unreadable).or(thrown) {
            self.failed = Some(why);
            self.closing = true;
            self.update_assignment(ctx);
        }
    }

    /// Whether the consumer has shut down and left its group.
    pub fn is_closed(&self) -> bool {
        let done = self.poll_state() == Poll::Inside;
        self.closing && done && self.membership.as_ref().is_none_or(Membership::has_left)
    }

    /// Returns (group ID, generation of the assignment, member or instance ID, owned partitions), or `None` without a
    /// group. The simulator's invariant checkers use it.
    pub fn ownership(&self) -> Option<(&str, i32, &str, Vec<&TopicPartition>)> {
        let m = self.membership.as_ref()?;
        let (member_id, generation, owned) = m.owned();
        Some((m.group_id(), generation, member_id, owned.collect()))
    }

    /// Returns this consumer's offset commit counters, which the simulator's invariant checkers use. All are zero
    /// without a group.
    pub fn offset_commits(&self) -> OffsetCommitCounts {
        self.membership.as_ref().map_or_else(Default::default, Membership::offset_commits)
    }
}
