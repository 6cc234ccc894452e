//! Groups whose coordinator computes the assignment: consumer groups (KIP-848), share groups (KIP-932) and streams
//! groups (KIP-1071). Kafka calls the first two "modern" (`ModernGroup`).
//!
//! A change of members, subscriptions or topics bumps the group epoch. The coordinator then computes a target
//! assignment, and each member moves toward its target in its own heartbeats.
//!
//! Membership and epochs do not depend on what is assigned, which they see only as [`Unit`]s. [`Kind`] holds the state
//! that only one group type has.
//!
//! This state changes only by replaying records. An operation works on a [`draft::Draft`], so an error or a rejected
//! write leaves the group as it was.

// A group's state, and the records that change it.
mod index;
pub(super) mod record;
mod unit;

// The steps that the group types share.
mod assignor;
mod draft;
mod members;
mod shard;
mod tentative;

// Consumer groups.
mod consumer;
mod offsets;
mod reconcile;
mod regex;

// Classic members in a consumer group, and conversion between the two protocols.
mod classic_members;
mod migration;

// Share groups.
mod share;
pub(crate) mod share_offsets;

// Streams groups.
mod streams;

// Requests, descriptions and views.
mod describe;
mod requests;

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use lab_common::{
    id::Uuid,
    sorted::{SortedMap, SortedSet},
    work,
};
use lab_protocol::wire::{error::ErrorCode, group_records::GroupMetadataValue, streams_group_heartbeat::Topology};
use lab_runtime::view::{GroupState, GroupType};

pub(crate) use self::unit::by_topic;
use self::{
    index::Index,
    regex::ConfirmedMatches,
    shard::TimerTurns,
    streams::{EpochInputs, StreamsMember, StreamsState, StreamsTransient},
    unit::{Owned, Role, Unit, Units, keys, named, of_topic, partitions, units},
};
use crate::{group::counts::Update, metadata::image::MetadataImage, replica::PartitionKey};

pub(crate) type Partitions = SortedSet<PartitionKey>;

/// The group epoch and assignment epoch of a new group.
const INITIAL_EPOCH: i32 = 1;

#[derive(Clone, Debug)]
pub(crate) struct ModernGroup {
    id: String,
    epoch: i32,
    /// A hash of the subscribed topics and their partition counts, which detects changes to them (KIP-1101).
    metadata_hash: i64,
    assignment_epoch: i32,
    /// When the target assignment was computed, in Unix milliseconds, or 0.
    assigned_at_ms: i64,
    members: SortedMap<String, Box<Member>>,
    targets: SortedMap<String, Units>,
    index: Index,
    kind: Kind,
    transient: Transient,
}

/// A group's type, with the stored state that only this type has.
#[derive(Clone, Debug)]
enum Kind {
    Consumer(Regexes),
    Share(ShareTopics),
    Streams(StreamsState),
}

/// The topics that each regular expression of a consumer group matches.
type Regexes = SortedMap<String, ResolvedRegex>;

/// The state of a group that is not stored.
#[derive(Clone, Debug, Default)]
struct Transient {
    /// The metadata offset at which a heartbeat last found the group epoch and the share state up to date.
    verified_at: Option<i64>,
    /// When the regular expressions were last matched, in Unix milliseconds, and the number of topics then.
    regexes_matched: (i64, usize),
    confirmed_matches: ConfirmedMatches,
    /// When the share coordinator was last asked to initialize partitions, in Unix milliseconds.
    initializing_since_ms: Option<i64>,
    /// For each topic of a share group, the first partition that is not initialized, and the first that is not
    /// initializing either.
    first_uninitialized: SortedMap<Uuid, [i32; 2]>,
    timer_turns: TimerTurns,
    streams: StreamsTransient,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Member {
    subscription: Subscription,
    current: CurrentAssignment,
}

/// A member's subscription and client metadata.
#[derive(Clone, Debug, PartialEq)]
struct Subscription {
    instance_id: Option<String>,
    rack_id: Option<String>,
    client_id: String,
    client_host: String,
    topics: SortedSet<String>,
    /// The regular expression that selects more topics, or an empty string.
    regex: String,
    rebalance_timeout_ms: i32,
    assignor: Option<String>,
    /// Set if the member uses the classic protocol.
    classic: Option<ClassicMember>,
    streams: StreamsMember,
}

#[derive(Clone, Debug, PartialEq)]
struct ClassicMember {
    session_timeout_ms: i32,
    /// The member's assignors with their encoded subscriptions, in order of preference.
    protocols: Vec<(String, Bytes)>,
}

#[derive(Clone, Debug, PartialEq)]
struct CurrentAssignment {
    epoch: i32,
    previous_epoch: i32,
    state: MemberState,
    assigned: Owned,
    /// The units that the member must revoke, and owns until it has confirmed that.
    revoking: Owned,
}

/// Kafka's `MemberState`. The discriminants are the stored codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
enum MemberState {
    Stable = 0,
    /// The member must revoke units before it can move to the next epoch.
    Unrevoked = 1,
    /// The member is waiting for units that other members have not revoked yet.
    Unreleased = 2,
}

#[derive(Clone, Debug, PartialEq)]
struct ResolvedRegex {
    topics: SortedSet<String>,
    metadata_offset: i64,
    resolved_at_ms: i64,
}

/// The topics for which the share coordinator stores, or is about to store or delete, a share group's state.
#[derive(Clone, Debug, Default, PartialEq)]
struct ShareTopics {
    initializing: Partitions,
    /// Only these partitions can be assigned.
    initialized: Partitions,
    deleting: SortedSet<Uuid>,
    names: BTreeMap<Uuid, String>,
}

/// The content of one record. `None` is a tombstone.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "a change exists only while it is written or replayed")]
enum Change {
    /// The group epoch and the metadata hash. The tombstone deletes the group.
    Epoch(Option<(i32, i64)>),
    Member(String, Option<Subscription>),
    /// The assignment epoch, and when the assignment was computed.
    TargetEpoch(Option<(i32, i64)>),
    Target(String, Option<Units>),
    Current(String, Option<CurrentAssignment>),
    Regex(String, Option<ResolvedRegex>),
    ShareTopics(Option<ShareTopics>),
    /// A streams group's form of `Epoch`, whose tombstone it shares.
    StreamsEpoch(i32, i64, EpochInputs),
    Topology(Option<Arc<Topology>>),
    /// The tombstone of the topic metadata that Kafka stored before 4.1.
    PartitionMetadata,
    /// The classic group that replaces this one. It is stored as an ordinary classic group record.
    Downgrade(Box<Downgrade>),
}

#[derive(Clone, Debug, PartialEq)]
struct Downgrade {
    value: GroupMetadataValue,
    /// All of each member's assignors. The record stores only the selected one.
    protocols: SortedMap<String, Vec<(String, Bytes)>>,
}

/// An error response, with Kafka's message if it has one.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct GroupError {
    pub code: ErrorCode,
    pub message: Option<String>,
}

impl GroupError {
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: Some(message.into()) }
    }
}

impl From<ErrorCode> for GroupError {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: None }
    }
}

impl Default for Subscription {
    fn default() -> Self {
        Self {
            instance_id: None,
            rack_id: None,
            client_id: String::new(),
            client_host: String::new(),
            topics: SortedSet::new(),
            regex: String::new(),
            rebalance_timeout_ms: -1,
            assignor: None,
            classic: None,
            streams: StreamsMember::default(),
        }
    }
}

impl Default for CurrentAssignment {
    fn default() -> Self {
        Self {
            epoch: 0,
            previous_epoch: -1,
            state: MemberState::Stable,
            assigned: Owned::new(),
            revoking: Owned::new(),
        }
    }
}

impl CurrentAssignment {
    fn owns(&self, unit: &Unit) -> bool {
        self.assigned.contains_key(unit) || self.revoking.contains_key(unit)
    }

    fn is_reconciled_to(&self, assignment_epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == assignment_epoch
    }
}

impl Change {
    /// Whether the group's topics must be checked again. A member's step toward its target does not affect them.
    fn needs_verification(&self) -> bool {
        !matches!(self, Self::Current(..))
    }
}

impl Member {
    fn is_classic(&self) -> bool {
        self.subscription.classic.is_some()
    }
}

impl ModernGroup {
    fn new(id: &str, group_type: GroupType) -> Self {
        let kind = match group_type {
            GroupType::Consumer => Kind::Consumer(Regexes::new()),
            GroupType::Share => Kind::Share(ShareTopics::default()),
            GroupType::Streams => Kind::Streams(StreamsState::default()),
            GroupType::Classic => panic!("group {id} needs a modern type"),
        };
        Self {
            id: id.to_owned(),
            epoch: INITIAL_EPOCH,
            metadata_hash: 0,
            assignment_epoch: INITIAL_EPOCH,
            assigned_at_ms: 0,
            members: SortedMap::new(),
            targets: SortedMap::new(),
            index: Index::default(),
            kind,
            transient: Transient::default(),
        }
    }

    pub(super) fn summary(&self) -> String {
        work::debug_check(|| assert_eq!(self.index, Index::of(self), "the index of group {}", self.id));
        format!("{:?}", Self { transient: Transient::default(), ..self.clone() })
    }

    pub(super) fn epoch(&self) -> i32 {
        self.epoch
    }

    pub(super) fn group_type(&self) -> GroupType {
        match self.kind {
            Kind::Consumer(_) => GroupType::Consumer,
            Kind::Share(_) => GroupType::Share,
            Kind::Streams(_) => GroupType::Streams,
        }
    }

    pub(super) fn is_consumer(&self) -> bool {
        self.group_type() == GroupType::Consumer
    }

    pub(super) fn is_share(&self) -> bool {
        self.group_type() == GroupType::Share
    }

    fn is_streams(&self) -> bool {
        self.group_type() == GroupType::Streams
    }

    fn regexes(&self) -> &Regexes {
        const NONE: &Regexes = &Regexes::new();
        if let Kind::Consumer(regexes) = &self.kind { regexes } else { NONE }
    }

    fn share_state(&self) -> &ShareTopics {
        const NONE: &ShareTopics = &ShareTopics {
            initializing: Partitions::new(),
            initialized: Partitions::new(),
            deleting: SortedSet::new(),
            names: BTreeMap::new(),
        };
        if let Kind::Share(topics) = &self.kind { topics } else { NONE }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    fn state(&self) -> GroupState {
        if self.is_empty() {
            GroupState::Empty
        } else if self.is_not_ready() {
            GroupState::NotReady
        } else if self.is_share() || self.is_reconciled() {
            GroupState::Stable
        } else if self.epoch > self.assignment_epoch {
            GroupState::Assigning
        } else {
            GroupState::Reconciling
        }
    }

    fn is_reconciled(&self) -> bool {
        self.epoch <= self.assignment_epoch && self.index.stable_epochs.of(&self.assignment_epoch) == self.members.len()
    }

    fn member(&self, id: &str) -> Result<&Member, GroupError> {
        let unknown = || format!("Member {id} is not a member of group {}.", self.id);
        self.members
            .get(id)
            .map(|member| &**member)
            .ok_or_else(|| GroupError::new(ErrorCode::UnknownMemberId, unknown()))
    }

    /// Returns the ID and state of the member with `instance_id`.
    fn static_member(&self, instance_id: &str) -> Option<(&str, &Member)> {
        self.index.member_id(instance_id).map(|id| (id, &*self.members[id]))
    }

    /// Returns the member, checking that `id` is the current member ID of `instance_id` if it is static (KIP-345).
    fn identified(&self, id: &str, instance_id: Option<&str>) -> Result<&Member, GroupError> {
        let Some(instance_id) = instance_id else { return self.member(id) };
        if let Some(member) =
            self.members.get(id).filter(|m| m.subscription.instance_id.as_deref() == Some(instance_id))
        {
            return Ok(member);
        }
        Err(match self.static_member(instance_id) {
            None => GroupError::new(ErrorCode::UnknownMemberId, format!("Instance id {instance_id} is unknown.")),
            Some((owner, _)) => GroupError::new(
                ErrorCode::FencedInstanceId,
                format!("Static member {id} with instance id {instance_id} was fenced by member {owner}."),
            ),
        })
    }

    fn target(&self, member: &str) -> &Units {
        const NONE: &Units = &Units::new();
        self.targets.get(member).unwrap_or(NONE)
    }

    /// Whether a member other than `except` still owns `unit`.
    fn is_owned(&self, unit: &Unit, except: &str) -> bool {
        self.index.owners(unit).any(|id| id != except)
    }

    /// Returns the topics that a member subscribes to, by name or by regular expression. A topic may appear twice.
    fn topics_of<'a>(&'a self, subscription: &'a Subscription) -> impl Iterator<Item = &'a str> {
        let matched = self.regexes().get(&subscription.regex).into_iter().flat_map(|regex| &regex.topics);
        subscription.topics.iter().chain(matched).map(String::as_str)
    }

    fn topic_ids_of(&self, subscription: &Subscription, image: &MetadataImage) -> SortedSet<Uuid> {
        self.topics_of(subscription).filter_map(|name| image.topic_id(name)).collect()
    }

    pub(super) fn subscribed_topics(&self) -> SortedSet<&str> {
        let mut topics: SortedSet<&str> = self.input_topics().filter(|_| !self.is_empty()).collect();
        let regexes = self.index.regexes.values().filter_map(|regex| self.regexes().get(regex));
        topics.extend(self.index.topics.values().chain(regexes.flat_map(|regex| &regex.topics)).map(String::as_str));
        topics
    }

    /// Applies a record. Compaction can remove any earlier record, so none is assumed to exist.
    fn apply(&mut self, change: &Change) {
        fn set<V: Clone>(map: &mut SortedMap<String, V>, key: &str, value: Option<&V>) {
            match value {
                Some(value) => map.insert(key.to_owned(), value.clone()),
                None => map.remove(key),
            };
        }
        if change.needs_verification() {
            self.transient.verified_at = None;
        }
        match change {
            Change::Epoch(Some(epoch)) => (self.epoch, self.metadata_hash) = *epoch,
            Change::Member(id, Some(subscription)) => {
                let old = std::mem::replace(&mut self.member_or_new(id).subscription, subscription.clone());
                self.index.update_subscription(id, &old, Update::Remove);
                self.index.update_subscription(id, subscription, Update::Add);
            }
            Change::Member(id, None) => {
                if let Some(old) = self.members.remove(id) {
                    self.index.update_subscription(id, &old.subscription, Update::Remove);
                    self.index.replace_assignment(id, Some(&old.current), None);
                }
            }
            Change::TargetEpoch(epoch) => (self.assignment_epoch, self.assigned_at_ms) = epoch.unwrap_or((-1, 0)),
            Change::Target(id, target) => set(&mut self.targets, id, target.as_ref()),
            Change::Current(id, None) if !self.members.contains_key(id) => {}
            Change::Current(id, current) => {
                let old = std::mem::replace(&mut self.member_or_new(id).current, current.clone().unwrap_or_default());
                self.index.replace_assignment(id, Some(&old), Some(&self.members[id].current));
            }
            Change::Regex(regex, resolved) => {
                if let Kind::Consumer(regexes) = &mut self.kind {
                    if let Some(old) = regexes.get(regex) {
                        self.index.resolved_at_ms.update(&old.resolved_at_ms, Update::Remove);
                    }
                    if let Some(new) = resolved {
                        self.index.resolved_at_ms.update(&new.resolved_at_ms, Update::Add);
                    }
                    set(regexes, regex, resolved.as_ref());
                    self.transient.confirmed_matches = ConfirmedMatches::default();
                }
            }
            Change::ShareTopics(topics) => {
                self.kind = Kind::Share(topics.clone().unwrap_or_default());
                self.transient.first_uninitialized = self.share_state().first_uninitialized();
            }
            Change::StreamsEpoch(epoch, metadata_hash, inputs) => {
                self.epoch = *epoch;
                self.metadata_hash = *metadata_hash;
                if let Kind::Streams(state) = &mut self.kind {
                    state.inputs.clone_from(inputs);
                }
            }
            Change::Topology(topology) => {
                if let Kind::Streams(state) = &mut self.kind {
                    state.topology.clone_from(topology);
                }
            }
            Change::Epoch(None) | Change::PartitionMetadata | Change::Downgrade(_) => {}
        }
    }

    fn member_or_new(&mut self, id: &str) -> &mut Member {
        if !self.members.contains_key(id) {
            self.index.replace_assignment(id, None, Some(&CurrentAssignment::default()));
        }
        self.members.entry(id.to_owned()).or_default()
    }
}
