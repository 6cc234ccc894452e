//! How far the members of a consumer group (KIP-848) are from their target assignment.

use lab_common::{id::TopicPartition, text::count};
use lab_runtime::view::{GroupState, GroupView, MemberView};

/// A partition that a member's target assignment adds to its current one, or removes from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// The member loses the partition, and learns that from its next heartbeat.
    ToRevoke,
    /// The coordinator has asked the member to revoke the partition.
    Revoking,
    /// The member gains the partition once its current owner has revoked it.
    Waiting,
    /// The partition is free, and the member receives it with a later heartbeat.
    Pending,
}

impl Move {
    /// Returns the pending change of `partition` for `member`, or `None` if there is none.
    pub fn of(group: &GroupView, member: &MemberView, partition: &TopicPartition) -> Option<Self> {
        let progress = member.reconciliation.as_ref()?;
        let owns = |member: &MemberView| member.partitions.iter().any(|it| it.name == *partition);
        match (owns(member), progress.target.contains(partition)) {
            _ if progress.revoking.contains(partition) => Some(Self::Revoking),
            (true, false) => Some(Self::ToRevoke),
            (false, true) if group.members.iter().any(owns) => Some(Self::Waiting),
            (false, true) => Some(Self::Pending),
            _ => None,
        }
    }

    pub fn word(self) -> &'static str {
        match self {
            Self::ToRevoke => "to revoke",
            Self::Revoking => "revoking",
            Self::Waiting => "waiting",
            Self::Pending => "pending",
        }
    }

    fn is_loss(self) -> bool {
        matches!(self, Self::ToRevoke | Self::Revoking)
    }
}

/// Returns the partitions in which a member's current and target assignments differ.
fn moves<'a>(group: &GroupView, member: &'a MemberView) -> Vec<(&'a TopicPartition, Move)> {
    let owned = || member.partitions.iter().map(|it| &it.name);
    let target = member.reconciliation.iter().flat_map(|it| &it.target);
    let all = owned().chain(target.filter(|name| owned().all(|it| it != *name)));
    all.filter_map(|name| Some((name, Move::of(group, member, name)?))).collect()
}

/// Returns the number of partitions that the members have yet to revoke.
fn to_revoke(group: &GroupView) -> usize {
    group.members.iter().flat_map(|member| moves(group, member)).filter(|(_, change)| change.is_loss()).count()
}

/// Whether the member has its target assignment, in the assignment epoch.
fn is_reconciled(group: &GroupView, member: &MemberView) -> bool {
    member.reconciliation.as_ref().map(|it| it.epoch) == group.assignment_epoch && moves(group, member).is_empty()
}

/// Returns a member's most urgent change with its description, such as `revoking orders-2`, or `None` if it has none.
pub fn member_status(group: &GroupView, member: &MemberView) -> Option<(Move, String)> {
    let moves = moves(group, member);
    let verbs = [
        (Move::Revoking, "revoking"),
        (Move::ToRevoke, "must revoke"),
        (Move::Waiting, "waiting for"),
        (Move::Pending, "will receive"),
    ];
    verbs.into_iter().find_map(|(change, verb)| {
        let names: Vec<_> = moves.iter().filter(|(_, it)| *it == change).map(|(name, _)| name).collect();
        match names[..] {
            [] => None,
            [name] => Some((change, format!("{verb} {name}"))),
            _ => Some((change, format!("{verb} {}", count(names.len(), "partition")))),
        }
    })
}

/// Describes what a consumer group waits for, as in `waiting for A to revoke 1 partition`. Returns `None` unless it is
/// rebalancing. `name` gives a member's display name.
pub fn group_status(group: &GroupView, name: impl Fn(&MemberView) -> String) -> Option<String> {
    let names = |is_selected: &dyn Fn(&MemberView) -> bool| {
        let names: Vec<String> = group.members.iter().filter(|member| is_selected(member)).map(&name).collect();
        match &names[..] {
            [one] => one.clone(),
            [one, other] => format!("{} and {}", one.min(other), one.max(other)),
            _ => count(names.len(), "member"),
        }
    };
    Some(match (group.state, to_revoke(group)) {
        (GroupState::Assigning, _) => format!("epoch {} has no target assignment yet", group.generation),
        (GroupState::Reconciling, 0) => {
            format!("waiting for a heartbeat from {}", names(&|member| !is_reconciled(group, member)))
        }
        (GroupState::Reconciling, partitions) => {
            let owners = names(&|member| moves(group, member).iter().any(|(_, change)| change.is_loss()));
            format!("waiting for {owners} to revoke {}", count(partitions, "partition"))
        }
        _ => return None,
    })
}
