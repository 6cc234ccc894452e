//! One operation on a group: the records that it writes, and the group as they would leave it. Also holds the steps
//! that advance the group epoch, the assignment epoch and the member epochs.

use lab_common::sorted::SortedSet;
use lab_protocol::config::table::{self, Scope};
use lab_protocol::release::Release;
use lab_runtime::trace::{EventKind, GroupEvent};

use super::{
    Change, CurrentAssignment, Kind, MemberState, ModernGroup, Partitions, Subscription, Unit, Units,
    assignor::{self, Subscriber},
    by_topic, named, partitions,
    record::ModernRecord,
    tentative::Tentative,
};
use crate::{
    group::{Env, record::GroupRecord, timer::GroupTimerKind},
    metadata::{configs, image::ConfigResource},
};

pub(super) struct Draft<'g> {
    pub group: Tentative<'g>,
    pub records: Vec<GroupRecord>,
}

impl<'g> Draft<'g> {
    pub(super) fn of(group: &'g mut ModernGroup) -> Self {
        Self { group: Tentative::of(group), records: Vec::new() }
    }

    /// Starts a new group, after the `records` that delete its predecessor.
    pub(crate) fn creating(group: ModernGroup, records: Vec<GroupRecord>) -> Self {
        Self { group: Tentative::New(Box::new(group)), records }
    }

    /// Restores the group, and returns the records that will change it.
    pub(crate) fn into_records(self) -> Vec<GroupRecord> {
        self.records
    }

    pub(super) fn write(&mut self, change: Change) {
        self.group.apply(&change);
        self.records.push(self.group.record(change));
    }

    /// Traces `event` once the log has accepted the last record.
    pub(super) fn note(&mut self, event: impl Into<EventKind>) {
        let Some(GroupRecord::Modern(record)) = self.records.last_mut() else { panic!("an event follows a write") };
        record.events.push(event.into());
    }

    /// Returns a copy of the member's subscription, or an empty one for a new member.
    pub(super) fn subscription(&self, member_id: &str) -> Subscription {
        self.group.members.get(member_id).map(|member| member.subscription.clone()).unwrap_or_default()
    }

    /// Stores a new or changed subscription. Returns why the group epoch must be bumped, if the topic names changed.
    pub(super) fn subscribe(&mut self, member_id: &str, subscription: Subscription) -> Option<&'static str> {
        let old = self.group.members.get(member_id).map(|member| &member.subscription);
        if old == Some(&subscription) {
            return None;
        }
        let have_topics_changed = old.map_or(!subscription.topics.is_empty(), |old| old.topics != subscription.topics);
        let joined = old.is_none().then(|| EventKind::MemberJoined {
            group: self.group.id.clone(),
            member: member_id.to_owned(),
            client: subscription.client_id.clone(),
            instance_id: subscription.instance_id.clone(),
        });
        let why = if joined.is_some() { "a member joined" } else { "a member's subscription changed" };
        self.write(Change::Member(member_id.to_owned(), Some(subscription)));
        joined.into_iter().for_each(|event| self.note(event));
        have_topics_changed.then_some(why)
    }

    /// Bumps the group epoch for the reason `why`, or else if a subscribed topic has changed. Returns whether it did.
    pub(crate) fn update_epoch(&mut self, env: &Env, why: Option<&str>) -> bool {
        if why.is_none() && self.group.is_verified(env) {
            return false;
        }
        let hash = self.group.hash_topics(env);
        let Some(why) = why.or((hash != self.group.metadata_hash).then_some("its topics changed")) else {
            return false;
        };
        let epoch = self.group.epoch.saturating_add(1);
        self.write(Change::Epoch(Some((epoch, hash))));
        self.note(GroupEvent::EpochBumped { group: self.group.id.clone(), epoch, why: why.to_owned() });
        true
    }

    /// Computes a new target assignment of partitions, if one is due (`TargetAssignmentBuilder`).
    pub(crate) fn update_target(&mut self, env: &Env) {
        let group = &*self.group;
        if group.assignment_epoch >= group.epoch || group.is_in_assignment_interval(env) {
            return;
        }
        let previous: Vec<Partitions> =
            group.members.keys().map(|id| partitions(group.target(id)).copied().collect()).collect();
        let members: Vec<Subscriber> = (group.members.values().zip(&previous))
            .map(|(member, previous)| Subscriber {
                instance_id: member.subscription.instance_id.as_deref(),
                topics: group.topic_ids_of(&member.subscription, env.image),
                previous,
            })
            .collect();
        let targets = assignor::assign(&group.assignor(env.config), &members, &group.assignable(env));
        self.set_targets(env, targets.into_iter().map(|it| it.into_iter().map(Unit::Partition).collect()).collect());
    }

    /// Stores the target assignment for the group epoch. `targets` is in the order of the members.
    pub(crate) fn set_targets(&mut self, env: &Env, targets: Vec<Units>) {
        let group = &*self.group;
        let changed = group.members.keys().zip(targets).filter(|(id, target)| group.targets.get(*id) != Some(target));
        let changes: Vec<Change> = changed.map(|(id, target)| Change::Target(id.clone(), Some(target))).collect();
        let epoch = group.epoch;
        let assignor = group.assignor(env.config);
        let members = group.members.len() as u32;
        changes.into_iter().for_each(|change| self.write(change));
        self.write(Change::TargetEpoch(Some((epoch, env.ctx.now.wall_ms))));
        self.note(GroupEvent::TargetComputed { group: self.group.id.clone(), epoch, assignor, members });
    }

    /// Stores a member's next assignment, if it differs from the current one. Returns whether it did.
    pub(super) fn set_current(&mut self, env: &Env, member_id: &str, next: CurrentAssignment) -> bool {
        let member = &self.group.members[member_id];
        if member.current == next {
            return false;
        }
        let group = self.group.id.clone();
        let client = member.subscription.client_id.clone();
        let epoch = next.epoch;
        let waiting =
            self.group.target(member_id).iter().filter(|key| next.state == MemberState::Unreleased && !next.owns(key));
        let event = match self.group.member_tasks(member_id, &next) {
            Some(tasks) => GroupEvent::TasksReconciled { group, member: member_id.to_owned(), client, epoch, tasks },
            None => GroupEvent::MemberReconciled {
                group,
                member: member_id.to_owned(),
                client,
                epoch,
                assigned: named(env.image, next.assigned.keys()),
                revoking: named(env.image, next.revoking.keys()),
                waiting: named(env.image, waiting),
            },
        };
        self.write(Change::Current(member_id.to_owned(), Some(next)));
        self.note(event);
        if self.group.is_reconciled() && !self.group.is_not_ready() {
            self.note(GroupEvent::Stable { group: self.group.id.clone(), epoch: self.group.epoch });
        }
        true
    }

    /// Stores a member's next assignment. If it must revoke units, it has its rebalance timeout to do so.
    pub(super) fn advance(&mut self, env: &mut Env, member_id: &str, next: CurrentAssignment) {
        let must_revoke = next.state == MemberState::Unrevoked;
        if self.set_current(env, member_id, next) && must_revoke {
            let member = &self.group.members[member_id];
            if !member.is_classic() {
                let timer = self.group.timer(GroupTimerKind::Revocation { member: member_id.to_owned() });
                env.set_timer(timer, member.rebalance_timeout_ms());
            }
        }
    }

    pub(crate) fn remove_member(&mut self, member_id: &str) {
        self.write(Change::Current(member_id.to_owned(), None));
        self.write(Change::Target(member_id.to_owned(), None));
        self.write(Change::Member(member_id.to_owned(), None));
    }

    /// Removes members, which frees their partitions at once. If only classic members remain, converts the group.
    pub(crate) fn fence(&mut self, env: &Env, member_ids: &SortedSet<String>, why: &str) {
        if member_ids.is_empty() {
            return;
        }
        for id in member_ids {
            self.remove_member(id);
            self.note(EventKind::MemberLeft { group: self.group.id.clone(), member: id.clone(), why: why.to_owned() });
        }
        if self.group.can_downgrade(env) {
            return self.downgrade(env, true);
        }
        self.remove_unused_regexes();
        if self.group.is_streams() {
            self.streams_member_left("a member left");
        } else {
            self.update_epoch(env, Some("a member left"));
        }
        // An empty group's assignment is complete, and the next member need not wait for the assignment interval.
        if self.group.is_empty() && env.config.release >= Release::Kafka4_4 {
            self.write(Change::TargetEpoch(Some((self.group.epoch, 0))));
        }
    }
}

impl ModernGroup {
    pub(super) fn record(&self, change: Change) -> GroupRecord {
        let record = ModernRecord { group: self.id.clone(), group_type: self.group_type(), change, events: Vec::new() };
        GroupRecord::Modern(Box::new(record))
    }

    /// Returns the records that delete the group, in Kafka's order.
    pub(in crate::group) fn tombstones(&self) -> Vec<GroupRecord> {
        let ids = || self.members.keys().cloned();
        let changes = (ids().map(|id| Change::Current(id, None)))
            .chain(ids().map(|id| Change::Target(id, None)))
            .chain([Change::TargetEpoch(None)])
            .chain(ids().map(|id| Change::Member(id, None)))
            .chain(self.regexes().keys().map(|regex| Change::Regex(regex.clone(), None)))
            .chain(match self.kind {
                Kind::Consumer(_) => [Change::PartitionMetadata, Change::Epoch(None)],
                Kind::Share(_) => [Change::ShareTopics(None), Change::Epoch(None)],
                Kind::Streams(_) => [Change::Epoch(None), Change::Topology(None)],
            });
        changes.map(|change| self.record(change)).collect()
    }

    /// Returns the group's own value for the group config `key`, or else `default`.
    pub(super) fn setting<T: std::str::FromStr>(&self, env: &Env, key: &str, default: T) -> T {
        env.image
            .config(&ConfigResource::group(self.id.as_str()), key)
            .and_then(|value| value.trim().parse().ok())
            .unwrap_or(default)
    }

    /// Returns the group config `key`: the group's own value, or else the one that it inherits from the broker.
    pub(super) fn config<T: std::str::FromStr>(&self, env: &Env, key: &str) -> Option<T> {
        let own = env.image.config(&ConfigResource::group(self.id.as_str()), key).map(str::to_owned);
        own.or_else(|| configs::inherited(env.image, table::key(Scope::Group, key)?, env.config))?.trim().parse().ok()
    }

    /// Whether the last target assignment is too recent for the next one to be computed (KIP-1263).
    pub(super) fn is_in_assignment_interval(&self, env: &Env) -> bool {
        let key = format!("{}.assignment.interval.ms", self.group_type().name());
        let interval_ms = self.config(env, &key).unwrap_or(0);
        let now_ms = env.ctx.now.wall_ms;
        self.assigned_at_ms != 0 && interval_ms != 0 && now_ms < self.assigned_at_ms.saturating_add(interval_ms)
    }

    /// Notes that a heartbeat has checked the group's topics, unless its `records` call for another check.
    pub(super) fn mark_verified(&mut self, env: &Env, records: &[GroupRecord]) {
        if records.iter().all(|record| matches!(record, GroupRecord::Modern(it) if !it.change.needs_verification())) {
            self.transient.verified_at = Some(env.image.offset());
        }
    }

    /// Whether neither the group nor the metadata has changed since a heartbeat last checked the group's topics.
    pub(super) fn is_verified(&self, env: &Env) -> bool {
        self.transient.verified_at == Some(env.image.offset())
    }

    /// Returns the assignor that most members ask for, or else the broker's first.
    pub(super) fn assignor(&self, config: &lab_protocol::config::NodeConfig) -> String {
        if self.is_share() {
            return assignor::SIMPLE.to_owned();
        } else if self.is_streams() {
            return super::streams::STICKY.to_owned();
        }
        let votes = &self.index.assignors;
        let preferred = votes.values().max_by_key(|name| votes.of(name)).map(String::as_str);
        preferred.or_else(|| super::requests::assignors(config).next()).unwrap_or(assignor::UNIFORM).to_owned()
    }

    /// Returns the partitions of the subscribed topics. A share group can use only those whose state is initialized.
    pub(super) fn assignable(&self, env: &Env) -> assignor::Topics {
        let topics = self.subscribed_topics().into_iter().filter_map(|name| env.image.topic(name));
        let mut all: assignor::Topics =
            topics.map(|topic| (topic.id, topic.partitions.keys().copied().collect())).collect();
        if self.is_share() {
            all =
                by_topic(&self.share_state().initialized).into_iter().filter(|(id, _)| all.contains_key(id)).collect();
        }
        all
    }

    /// Hashes the IDs and partition counts of the subscribed topics and changelogs with FNV-1a. It is 0 if none exists.
    pub(super) fn hash_topics(&self, env: &Env) -> i64 {
        let names = self.subscribed_topics().into_iter().chain(self.changelog_topics());
        let topics = names.filter_map(|name| env.image.topic(name));
        let bytes =
            topics.flat_map(|topic| topic.id.0.into_iter().chain((topic.partitions.len() as u32).to_be_bytes()));
        bytes.fold(0_i64, |hash, byte| (hash ^ i64::from(byte)).wrapping_mul(0x0100_0000_01b3))
    }
}
