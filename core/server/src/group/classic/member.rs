//! One member of a group (`ClassicGroupMember`).

use bytes::Bytes;
use lab_protocol::wire::{
    describe_groups::DescribedGroupMember, group_records::MemberMetadata, join_group::JoinGroupRequestProtocol,
};
use lab_runtime::reply::Reply;

#[derive(Clone, Debug)]
pub struct Member {
    pub id: String,
    /// `group.instance.id` of a static member (KIP-345).
    pub instance_id: Option<String>,
    pub client_id: String,
    pub client_host: String,
    pub rebalance_timeout_ms: i32,
    pub session_timeout_ms: i32,
    /// The supported protocols (assignors) with their metadata, in order of preference.
    pub protocols: Vec<(String, Bytes)>,
    pub assignment: Bytes,
    /// The member's JoinGroup request, held until the join phase ends.
    pub awaiting_join: Option<Reply>,
    /// Whether the member has joined the rebalance, but its JoinGroup request was answered with an error. This happens
    /// when a malformed subscription prevents the group's next generation from starting. The member still counts as
    /// joined.
    pub joined_in_vain: bool,
    /// The response handle of the member's SyncGroup request, held until the leader's assignment has been written to
    /// `__consumer_offsets`. `None` if no SyncGroup is waiting.
    pub awaiting_sync: Option<Reply>,
    /// Whether the member is still waiting for its first JoinGroup to complete. Such a member is removed if that
    /// request times out, whereas a pending JoinGroup keeps any other member alive.
    pub is_new: bool,
}

impl Member {
    pub(crate) fn is_static(&self) -> bool {
        self.instance_id.is_some()
    }

    pub(crate) fn is_awaiting_join(&self) -> bool {
        self.awaiting_join.is_some() || self.joined_in_vain
    }

    /// Whether the member counts as alive without sending heartbeats. This holds while it waits for a JoinGroup or
    /// SyncGroup response, unless it is joining for the first time.
    pub(crate) fn has_satisfied_heartbeat(&self) -> bool {
        !self.is_new && (self.is_awaiting_join() || self.awaiting_sync.is_some())
    }

    /// Whether the `protocols` in a JoinGroup request equal the member's current protocols in names, order and
    /// metadata. If they do, the request changes nothing that would require a rebalance.
    pub(crate) fn matches(&self, protocols: &[JoinGroupRequestProtocol]) -> bool {
        self.protocols.len() == protocols.len()
            && self.protocols.iter().zip(protocols).all(|((name, data), p)| *name == p.name && *data == p.metadata)
    }

    /// Returns the metadata, such as an encoded subscription, that the member sent for the protocol (assignor) named
    /// `protocol`. Returns empty bytes if the member does not support that protocol.
    pub(crate) fn metadata(&self, protocol: &str) -> Bytes {
        self.protocols.iter().find(|(name, _)| name == protocol).map(|(_, data)| data.clone()).unwrap_or_default()
    }

    /// Returns the protocol (assignor) that the member prefers most among `candidates`, or `None` if the member
    /// supports none of them.
    pub(crate) fn vote<'a>(&self, candidates: &[&'a str]) -> Option<&'a str> {
        self.protocols.iter().find_map(|(name, _)| candidates.iter().find(|c| **c == name).copied())
    }

    pub(crate) fn describe(&self, protocol: Option<&str>) -> DescribedGroupMember {
        DescribedGroupMember {
            member_id: self.id.clone(),
            group_instance_id: self.instance_id.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            member_metadata: protocol.map(|p| self.metadata(p)).unwrap_or_default(),
            member_assignment: self.assignment.clone(),
        }
    }

    /// Builds the member's entry in the group's record in `__consumer_offsets`. The entry stores `assignment`, and the
    /// member's metadata for the group's selected `protocol`.
    pub(crate) fn to_record(&self, protocol: &str, assignment: Bytes) -> MemberMetadata {
        MemberMetadata {
            member_id: self.id.clone(),
            group_instance_id: self.instance_id.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            rebalance_timeout: self.rebalance_timeout_ms,
            session_timeout: self.session_timeout_ms,
            subscription: self.metadata(protocol),
            assignment,
        }
    }

    pub(crate) fn from_record(record: &MemberMetadata, protocol: &str) -> Self {
        // Version 0 of the record has no rebalance timeout.
        let rebalance_timeout_ms =
            if record.rebalance_timeout == -1 { record.session_timeout } else { record.rebalance_timeout };
        Self {
            id: record.member_id.clone(),
            instance_id: record.group_instance_id.clone(),
            client_id: record.client_id.clone(),
            client_host: record.client_host.clone(),
            rebalance_timeout_ms,
            session_timeout_ms: record.session_timeout,
            protocols: vec![(protocol.to_owned(), record.subscription.clone())],
            assignment: record.assignment.clone(),
            awaiting_join: None,
            joined_in_vain: false,
            awaiting_sync: None,
            is_new: false,
        }
    }
}
