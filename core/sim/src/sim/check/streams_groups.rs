//! Invariants of a streams group at its coordinator (KIP-1071): an active task has one owner, a process has a task in
//! only one role, and a stale member cannot commit offsets. `consumer_groups.rs` checks what the members believe.

use bytes::Bytes;
use lab_common::{
    id::{ConnId, NodeId, TopicPartition},
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{
    api::ApiKey,
    frame::{decode_body, parse_request, parse_response, peek_correlation_id},
    offset_commit::OffsetCommitRequest,
    txn_offset_commit::TxnOffsetCommitRequest,
};
use lab_runtime::view::{GroupType, GroupView, MemberTasks, Tasks};
use lab_server::broker::Broker;

use super::Findings;

pub(super) const ONE_TASK_OWNER: &str = "an active task has one owner";
const ONE_ROLE: &str = "no process has a task as both active and standby";
const FENCED: &str = "a stale member cannot commit";

#[derive(Clone, Debug, Default)]
pub(super) struct StreamsGroups {
    /// The IDs of the groups that have been streams groups.
    groups: SortedSet<String>,
    /// The commits of stale members that await their responses.
    commits: SortedMap<(NodeId, ConnId), Commit>,
}

/// An OffsetCommit or TxnOffsetCommit request.
#[derive(Clone, Debug)]
struct Commit {
    api_key: ApiKey,
    version: i16,
    correlation_id: i32,
    group: String,
    member: String,
    epoch: i32,
    partitions: Vec<TopicPartition>,
}

impl StreamsGroups {
    pub(super) fn group(&mut self, id: NodeId, group: &GroupView, found: &mut Findings) {
        if group.group_type != GroupType::Streams {
            return;
        }
        self.groups.insert(group.id.clone());
        let members = group.members.iter().filter_map(|member| member.tasks.as_deref());
        let members: Vec<&MemberTasks> = members.collect();
        let mut active = SortedSet::new();
        let mut owned = members.iter().flat_map(|it| it.assigned.active.iter().chain(&it.revoking.active));
        if let Some(task) = owned.find(|task| !active.insert(*task)) {
            found.add(ONE_TASK_OWNER, format!("broker {id} has assigned {task} to two members of {}", group.id));
        }
        let (mut current, mut target) = (SortedSet::new(), SortedSet::new());
        for member in members {
            let all = |tasks: &Tasks| [&tasks.active[..], &tasks.standby, &tasks.warmup].concat();
            // A member may already have the standby task that replaces an active task which it is revoking.
            let mut held = all(&member.assigned);
            held.extend(all(&member.revoking).into_iter().filter(|task| !member.assigned.standby.contains(task)));
            let process = &member.process_id;
            for (tasks, seen, name) in [(held, &mut current, "current"), (all(&member.target), &mut target, "target")] {
                if let Some(task) = tasks.iter().find(|task| !seen.insert((process, (*task).clone()))) {
                    let place = format!("the {name} assignment of {} on broker {id}", group.id);
                    found.add(ONE_ROLE, format!("process {process} has {task} twice in {place}"));
                }
            }
        }
    }

    pub(super) fn contains(&self, group: &str) -> bool {
        self.groups.contains(group)
    }

    pub(super) fn request(&mut self, id: NodeId, broker: &Broker, conn: ConnId, frame: &Bytes) {
        if self.groups.is_empty() {
            return;
        }
        if let Some(commit) = Commit::parse(frame).filter(|it| self.contains(&it.group) && it.is_stale(broker)) {
            self.commits.insert((id, conn), commit);
        }
    }

    pub(super) fn response(
        &mut self,
        (id, broker): (NodeId, &Broker),
        conn: ConnId,
        frame: &Bytes,
        found: &mut Findings,
    ) {
        if self.commits.get(&(id, conn)).is_none_or(|it| Some(it.correlation_id) != peek_correlation_id(frame)) {
            return;
        }
        let Some(commit) = self.commits.remove(&(id, conn)) else { return };
        found.cover("a commit of a stale member of a streams group");
        // A new leader epoch may have undone the member's removal before the request was processed.
        if commit.is_accepted(frame) && commit.is_stale(broker) {
            let Commit { api_key, group, member, epoch, .. } = commit;
            found.add(
                FENCED,
                format!("broker {id} accepted {} from {member} of {group} in epoch {epoch}", api_key.name()),
            );
        }
    }

    pub(super) fn ended(&mut self, id: NodeId) {
        self.commits.retain(|(node, _), _| *node != id);
    }
}

impl Commit {
    fn parse(frame: &Bytes) -> Option<Self> {
        let (head, body) = parse_request(frame).ok()?;
        let (api_key, version, correlation_id) = (head.api_key, head.api_version, head.correlation_id);
        let mut partitions = Vec::new();
        let (group, member, epoch) = match api_key {
            ApiKey::OffsetCommit => {
                let request: OffsetCommitRequest = decode_body(version, &body).ok()?;
                for topic in &request.topics {
                    partitions
                        .extend(topic.partitions.iter().map(|p| TopicPartition::new(&topic.name, p.partition_index)));
                }
                (request.group_id, request.member_id, request.generation_id_or_member_epoch)
            }
            ApiKey::TxnOffsetCommit => {
                let request: TxnOffsetCommitRequest = decode_body(version, &body).ok()?;
                for topic in &request.topics {
                    partitions
                        .extend(topic.partitions.iter().map(|p| TopicPartition::new(&topic.name, p.partition_index)));
                }
                (request.group_id, request.member_id, request.generation_id)
            }
            _ => return None,
        };
        Some(Self { api_key, version, correlation_id, group, member, epoch, partitions })
    }

    /// Whether `broker` has removed the member, or has since given one of the partitions to another member. A tool
    /// commits without an epoch.
    fn is_stale(&self, broker: &Broker) -> bool {
        let Some(group) = broker.group_views().into_iter().find(|it| it.id == self.group) else { return false };
        let Some(member) = group.members.iter().find(|it| it.id == self.member) else { return self.epoch >= 0 };
        let mut of_others = group.members.iter().filter(|it| it.id != self.member).flat_map(|it| &it.partitions);
        member.reconciliation.as_ref().is_some_and(|it| self.epoch < it.epoch)
            && of_others.any(|it| self.partitions.contains(&it.name))
    }

    fn is_accepted(&self, frame: &Bytes) -> bool {
        if self.api_key == ApiKey::OffsetCommit {
            let topics = parse_response::<OffsetCommitRequest>(self.version, frame).map(|(_, it)| it.topics);
            topics.iter().flatten().flat_map(|topic| &topic.partitions).any(|p| p.error_code == 0)
        } else {
            let topics = parse_response::<TxnOffsetCommitRequest>(self.version, frame).map(|(_, it)| it.topics);
            topics.iter().flatten().flat_map(|topic| &topic.partitions).any(|p| p.error_code == 0)
        }
    }
}
