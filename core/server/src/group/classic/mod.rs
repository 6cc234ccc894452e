//! A group that uses the classic protocol: its members, state and generation (`ClassicGroup`). State transitions are in
//! `rebalance`, and each API has its own file.

pub mod member;

pub(super) mod rebalance;

mod heartbeat;
mod join;
pub(super) mod leave;
mod sync;

use std::collections::BTreeMap;

use bytes::Bytes;
use lab_common::{
    bug,
    hash::hash_map_slot,
    sorted::{SortedMap, SortedSet},
    work,
};
use lab_protocol::wire::{
    error::ErrorCode,
    group_records::{GroupMetadataKey, GroupMetadataValue},
    join_group::{JoinGroupRequestProtocol, JoinGroupResponseMember},
    list_groups::ListedGroup,
    primitive::Reader,
};
use lab_runtime::reply::Reply;

pub(super) use self::join::KNOWN_MEMBER_ID_SINCE;
use self::member::Member;
use super::counts::{Counts, Update};

/// The protocol type of consumer groups. It is the only protocol type for which the coordinator parses the members'
/// metadata, to learn their subscriptions.
pub(crate) const CONSUMER: &str = "consumer";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The group has no members, but may have offsets.
    Empty,
    /// A rebalance has started, and the group is waiting for members to join.
    PreparingRebalance,
    /// All members have joined, and the group is waiting for the leader's assignment.
    CompletingRebalance,
    Stable,
    /// The group was removed or unloaded from this coordinator.
    Dead,
}

impl State {
    /// Returns the group state's name as Kafka's tools print it, such as `PreparingRebalance`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::PreparingRebalance => "PreparingRebalance",
            Self::CompletingRebalance => "CompletingRebalance",
            Self::Stable => "Stable",
            Self::Dead => "Dead",
        }
    }
}

/// The initial rebalance delay, during which a new group waits for more members (KIP-134).
#[derive(Clone, Copy, Debug)]
pub(super) struct InitialDelay {
    pub delay_ms: u64,
    /// The total time, in milliseconds, by which the initial rebalance delay can still be extended as more members
    /// join.
    pub remaining_ms: u64,
}

#[derive(Clone, Debug)]
pub struct ClassicGroup {
    pub id: String,
    pub(super) state: State,
    pub(super) previous_state: State,
    /// The time of the group's last state transition, in Unix milliseconds. It is -1 if the group was loaded from a
    /// record without that timestamp.
    pub(super) state_since_ms: i64,
    pub(super) generation: i32,
    /// The protocol type, such as `consumer`. `None` for a simple group, which only stores offsets.
    pub(super) protocol_type: Option<String>,
    pub(super) protocol: Option<String>,
    pub(super) leader: Option<String>,
    /// Change a member's protocols or its JoinGroup only through `edit_member`, which keeps `tally` current.
    pub(super) members: SortedMap<String, Member>,
    tally: Tally,
    /// The member id of each static member, by instance id.
    pub(super) static_members: BTreeMap<String, String>,
    /// The member ids that were issued to new clients, which must now send JoinGroup again with that id (KIP-394).
    pub(super) pending_join: SortedSet<String>,
    /// Members that have joined but not yet sent SyncGroup.
    pub(super) pending_sync: SortedSet<String>,
    /// The delay during which an empty group's first rebalance waits for more members. `None` outside that wait.
    pub(super) initial_delay: Option<InitialDelay>,
    /// Whether a member joined during the initial rebalance delay. If so, the delay is extended when it expires.
    pub(super) new_member_added: bool,
    /// The topics that the group's members subscribe to. `None` if they are unknown, for example because the group does
    /// not use the consumer protocol.
    pub(super) subscribed_topics: Option<SortedSet<String>>,
}

/// Sums over the members, so that a JoinGroup request visits no other member.
#[derive(Clone, Debug, Default, PartialEq)]
struct Tally {
    awaiting_join: usize,
    /// How often each protocol (assignor) appears in the members' lists (`incrementSupportedProtocols`). As in Kafka, a
    /// member that lists a protocol twice is counted twice.
    protocols: Counts<String>,
}

impl Tally {
    fn update(&mut self, member: &Member, update: Update) {
        if member.is_awaiting_join() {
            update.apply(&mut self.awaiting_join);
        }
        for (name, _) in &member.protocols {
            self.protocols.update(name, update);
        }
    }
}

impl ClassicGroup {
    pub(crate) fn new(id: &str, now_ms: i64) -> Self {
        Self {
            id: id.to_owned(),
            state: State::Empty,
            previous_state: State::Dead,
            state_since_ms: now_ms,
            generation: 0,
            protocol_type: None,
            protocol: None,
            leader: None,
            members: SortedMap::new(),
            tally: Tally::default(),
            static_members: BTreeMap::new(),
            pending_join: SortedSet::new(),
            pending_sync: SortedSet::new(),
            initial_delay: None,
            new_member_added: false,
            subscribed_topics: None,
        }
    }

    pub fn state(&self) -> State {
        self.state
    }

    pub fn generation(&self) -> i32 {
        self.generation
    }

    pub fn leader(&self) -> Option<&str> {
        self.leader.as_deref()
    }

    pub fn protocol(&self) -> Option<&str> {
        self.protocol.as_deref()
    }

    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    pub(super) fn is_in(&self, state: State) -> bool {
        self.state == state
    }

    pub(super) fn is_leader(&self, member: &str) -> bool {
        self.leader.as_deref() == Some(member)
    }

    pub(super) fn transition(&mut self, to: State, wall_ms: i64) {
        let allowed = match to {
            State::Empty => self.is_in(State::PreparingRebalance),
            State::PreparingRebalance => {
                matches!(self.state, State::Stable | State::CompletingRebalance | State::Empty)
            }
            State::CompletingRebalance => self.is_in(State::PreparingRebalance),
            State::Stable => self.is_in(State::CompletingRebalance),
            State::Dead => true,
        };
        assert!(allowed, "group {} cannot go from {:?} to {to:?}", self.id, self.state);
        work::debug_check(|| {
            let mut tally = Tally::default();
            self.members.values().for_each(|member| tally.update(member, Update::Add));
            assert_eq!(self.tally, tally, "the tally of group {}", self.id);
        });

        self.previous_state = self.state;
        self.state = to;
        self.state_since_ms = wall_ms;
    }

    pub(super) fn add(&mut self, member: Member, protocol_type: &str) {
        if let Some(instance_id) = &member.instance_id {
            let before = self.static_members.insert(instance_id.clone(), member.id.clone());
            assert!(before.is_none(), "static member {instance_id} is already in group {}", self.id);
        }
        if self.members.is_empty() {
            self.protocol_type = Some(protocol_type.to_owned());
        }
        self.leader.get_or_insert_with(|| member.id.clone());
        self.pending_join.remove(&member.id);
        self.put_member(member);
    }

    fn put_member(&mut self, member: Member) {
        self.tally.update(&member, Update::Add);
        if let Some(replaced) = self.members.insert(member.id.clone(), member) {
            self.tally.update(&replaced, Update::Remove);
        }
    }

    fn take_member(&mut self, member_id: &str) -> Option<Member> {
        let member = self.members.remove(member_id)?;
        self.tally.update(&member, Update::Remove);
        Some(member)
    }

    /// Returns the result of `edit`, or `None` if there is no such member.
    pub(super) fn edit_member<T>(&mut self, member_id: &str, edit: impl FnOnce(&mut Member) -> T) -> Option<T> {
        let member = self.members.get_mut(member_id)?;
        self.tally.update(member, Update::Remove);
        let result = edit(member);
        self.tally.update(member, Update::Add);
        Some(result)
    }

    /// Removes a member from the group, and picks a new leader if needed. Returns the removed member, or `None` if the
    /// id is unknown or was issued but never used to join.
    pub(super) fn remove(&mut self, member_id: &str) -> Option<Member> {
        let removed = self.take_member(member_id);
        if let Some(instance_id) = removed.as_ref().and_then(|m| m.instance_id.as_ref()) {
            self.static_members.remove(instance_id);
        }
        if self.is_leader(member_id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.pending_join.remove(member_id);
        self.pending_sync.remove(member_id);
        removed
    }

    /// Ensures that the group leader is a member that has rejoined in the current rebalance, replacing the leader if
    /// necessary (`maybeElectNewJoinedLeader`). Returns `false` if the group has no leader or no member has rejoined.
    pub(super) fn elect_joined_leader(&mut self) -> bool {
        let Some(leader) = &self.leader else { return false };
        if self.members.get(leader).is_some_and(Member::is_awaiting_join) {
            return true;
        }
        match self.members.values().find(|m| m.is_awaiting_join()) {
            Some(joined) => {
                self.leader = Some(joined.id.clone());
                true
            }
            None => false,
        }
    }

    /// Checks that `member_id` is in the group and, for a static member, is the current id of `instance_id`
    /// (`ClassicGroup.validateMember`). Fails with UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.
    pub(super) fn validate_member(&self, member_id: &str, instance_id: Option<&str>) -> Result<(), ErrorCode> {
        if let Some(instance_id) = instance_id {
            match self.static_members.get(instance_id) {
                None => return Err(ErrorCode::UnknownMemberId),
                Some(known) if known != member_id => return Err(ErrorCode::FencedInstanceId),
                Some(_) => {}
            }
        }
        if self.members.contains_key(member_id) { Ok(()) } else { Err(ErrorCode::UnknownMemberId) }
    }

    pub(super) fn all_joined(&self) -> bool {
        self.pending_join.is_empty() && self.tally.awaiting_join == self.members.len()
    }

    /// Returns the longest rebalance timeout of any member.
    pub(super) fn rebalance_timeout_ms(&self) -> u64 {
        self.members.values().map(|m| m.rebalance_timeout_ms).max().map_or(0, |ms| u64::try_from(ms).unwrap_or(0))
    }

    /// Whether the members list `protocol` as often as there are members, which is Kafka's test for support by all.
    fn is_supported(&self, protocol: &String) -> bool {
        !self.members.is_empty() && self.tally.protocols.of(protocol) == self.members.len()
    }

    /// Returns the protocols (assignors) that every member supports.
    ///
    /// As in Kafka, a protocol must be listed exactly as often as there are members, so one that a member lists twice
    /// is left out. If that leaves none, this method ignores the duplicates, whereas Kafka would never respond.
    fn candidates(&self) -> Vec<&str> {
        let listed = || self.tally.protocols.values();
        let all: Vec<&str> = listed().filter(|name| self.is_supported(name)).map(String::as_str).collect();
        if all.is_empty() {
            listed().map(String::as_str).filter(|name| self.is_named_by_all(name)).collect()
        } else {
            all
        }
    }

    fn is_named_by_all(&self, protocol: &str) -> bool {
        self.members.values().all(|m| m.protocols.iter().any(|(name, _)| name == protocol))
    }

    /// Whether a new member's protocols are compatible with the group (`supportsProtocols`). `protocol_type` must be
    /// the group's, and at least one of `protocols` (assignors) must be supported by every current member. An empty
    /// group accepts any member that gives a protocol type and at least one protocol.
    pub(super) fn supports(&self, protocol_type: &str, protocols: &[JoinGroupRequestProtocol]) -> bool {
        if self.is_in(State::Empty) {
            return !protocol_type.is_empty() && !protocols.is_empty();
        }
        self.protocol_type.as_deref() == Some(protocol_type) && protocols.iter().any(|it| self.is_supported(&it.name))
    }

    /// Returns the protocol (assignor) that the group will use, or `None` if the members have none in common
    /// (`selectProtocol`). Each member votes for its most preferred protocol among those that all members support, and
    /// the protocol with the most votes wins.
    pub(super) fn select_protocol(&self) -> Option<String> {
        let candidates = self.candidates();
        let mut votes: SortedMap<&str, i32> = SortedMap::new();
        self.members.values().filter_map(|m| m.vote(&candidates)).for_each(|p| *votes.entry(p).or_default() += 1);
        // Kafka breaks ties by Java `HashMap` iteration order.
        votes.into_iter().min_by_key(|&(p, n)| (-n, hash_map_slot(p))).map(|(p, _)| p.to_owned())
    }

    pub(super) fn uses_consumer_protocol(&self) -> bool {
        self.protocol_type.as_deref() == Some(CONSUMER)
    }

    /// Whether the group subscribes to `topic`. Returns `true` for a consumer group whose subscriptions are unknown, so
    /// that offsets in use are never deleted.
    pub(super) fn is_subscribed_to(&self, topic: &str) -> bool {
        match &self.subscribed_topics {
            Some(topics) => topics.contains(topic),
            None => self.uses_consumer_protocol(),
        }
    }

    /// Parses the members' subscriptions and returns the union of their topics (`computeSubscribedTopics`). Returns
    /// `Ok(None)` if the topics are unknown: the group is not a consumer group, it has not selected a protocol, or a
    /// subscription is truncated.
    pub(super) fn compute_subscribed_topics(&self) -> Result<Option<SortedSet<String>>, MalformedSubscription> {
        if !self.uses_consumer_protocol() {
            return Ok(None);
        }
        if self.members.is_empty() {
            return Ok(Some(SortedSet::new()));
        }
        let Some(protocol) = self.protocol.as_deref() else { return Ok(None) };
        let mut topics = SortedSet::new();
        for member in self.members.values() {
            match subscription_topics(&member.metadata(protocol))? {
                Some(more) => topics.extend(more),
                None => return Ok(None),
            }
        }
        Ok(Some(topics))
    }

    /// Returns the member list for the JoinGroup response to the group leader. The leader computes the assignment from
    /// this list.
    pub(super) fn join_members(&self) -> Vec<JoinGroupResponseMember> {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        let member = |m: &Member| JoinGroupResponseMember {
            member_id: m.id.clone(),
            group_instance_id: m.instance_id.clone(),
            metadata: m.metadata(protocol),
        };
        self.members.values().map(member).collect()
    }

    pub(super) fn take_join(&mut self, member_id: &str) -> Option<Reply> {
        self.edit_member(member_id, |member| {
            member.joined_in_vain = false;
            member.awaiting_join.take()
        })?
    }

    pub(super) fn take_sync(&mut self, member_id: &str) -> Option<Reply> {
        self.members.get_mut(member_id)?.awaiting_sync.take()
    }

    pub(super) fn assignments(&self) -> BTreeMap<String, Bytes> {
        self.members.values().map(|m| (m.id.clone(), m.assignment.clone())).collect()
    }

    pub(crate) fn listed(&self) -> ListedGroup {
        ListedGroup {
            group_id: self.id.clone(),
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            group_state: self.state.name().to_owned(),
            group_type: "classic".to_owned(),
        }
    }

    /// Builds the (key, value) of the group's record in `__consumer_offsets` (`newGroupMetadataRecord`). `assignments`
    /// maps each member id to the encoded assignment to store.
    pub(super) fn to_record(&self, assignments: &BTreeMap<String, Bytes>) -> (GroupMetadataKey, GroupMetadataValue) {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        bug!(AssignmentNotLogged => assignments = &BTreeMap::new());
        let given = |m: &Member| assignments.get(&m.id).cloned();
        let value = GroupMetadataValue {
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            generation: self.generation,
            protocol: self.protocol.clone(),
            leader: self.leader.clone(),
            current_state_timestamp: self.state_since_ms,
            members: self.members.values().map(|m| m.to_record(protocol, given(m).unwrap_or_default())).collect(),
        };
        (GroupMetadataKey { group: self.id.clone() }, value)
    }

    pub(super) fn from_record(id: &str, value: &GroupMetadataValue) -> Self {
        let mut group = Self::new(id, value.current_state_timestamp);
        group.state = if value.members.is_empty() { State::Empty } else { State::Stable };
        group.previous_state = group.state;
        group.generation = value.generation;
        group.protocol_type = Some(value.protocol_type.clone()).filter(|t| !t.is_empty());
        group.protocol = value.protocol.clone();
        group.leader = value.leader.clone();
        let protocol = value.protocol.as_deref().unwrap_or_default();
        for record in &value.members {
            let member = Member::from_record(record, protocol);
            if let Some(instance_id) = &member.instance_id {
                group.static_members.insert(instance_id.clone(), member.id.clone());
            }
            group.put_member(member);
        }
        group.subscribed_topics = group.compute_subscribed_topics().unwrap_or_default();
        group
    }
}

/// The error returned when a member's consumer subscription cannot be parsed at the start of a new generation. Kafka
/// 4.4 ignores it. In a recording that followed 4.3, the generation stays incremented, and the rebalance stalls until a
/// member joins or leaves.
#[derive(Clone, Copy, Debug)]
pub(super) struct MalformedSubscription;

/// Returns the topic names in a member's encoded subscription
/// (`ConsumerProtocol.deserializeConsumerProtocolSubscription`). As in Kafka, data that ends inside a fixed-size field
/// gives `Ok(None)`, but an invalid length is an error.
fn subscription_topics(metadata: &Bytes) -> Result<Option<Vec<String>>, MalformedSubscription> {
    let mut reader = Reader::new(metadata);
    // Ignore the version: every version starts with the fields of version 0.
    let (Ok(_), Ok(count)) = (reader.i16(), reader.i32()) else { return Ok(None) };
    let count =
        usize::try_from(count).ok().filter(|&count| count <= reader.remaining()).ok_or(MalformedSubscription)?;
    let mut topics = Vec::new();
    for _ in 0..count {
        let Ok(len) = reader.i16() else { return Ok(None) };
        let len = usize::try_from(len).map_err(|_| MalformedSubscription)?;
        let name = reader.take(len).map_err(|_| MalformedSubscription)?;
        topics.push(String::from_utf8_lossy(name).into_owned());
    }
    let Ok(user_data) = reader.i32() else { return Ok(None) };
    match usize::try_from(user_data) {
        Ok(len) if len > reader.remaining() => Err(MalformedSubscription),
        _ => Ok(Some(topics)),
    }
}
