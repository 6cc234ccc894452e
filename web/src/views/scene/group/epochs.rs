//! Draws the epochs and the target assignment of a consumer group (KIP-848) in the group scene.

use lab_common::id::TopicPartition;
use lab_runtime::view::{GroupState, GroupView};

use super::{column::GroupBox, phases::Step};
use crate::{
    state::model::{health::count, reconciliation},
    views::{scene::context::Cx, widgets::geometry::Point},
};

/// Returns the four steps from a new group epoch to a stable group, and the index of the one in progress, which is 4
/// in a stable group.
pub(super) fn steps(group: &GroupView) -> ([Step; 4], usize) {
    let (epoch, target, members) = (group.generation, group.assignment_epoch.unwrap_or_default(), group.members.len());
    let to_revoke = reconciliation::to_revoke(group);
    let done = group.members.iter().filter(|member| reconciliation::is_reconciled(group, member)).count();
    let current = match group.state {
        GroupState::Assigning => 1,
        GroupState::Reconciling if to_revoke > 0 => 2,
        GroupState::Reconciling => 3,
        _ => 4,
    };
    let (revoke, assign) = match (current, to_revoke) {
        (1, _) => ("Not started".to_owned(), "Not started".to_owned()),
        (_, 0) => ("None left".to_owned(), format!("{done} of {members} reconciled")),
        _ => (format!("{} left", count(to_revoke, "partition")), format!("{done} of {members} reconciled")),
    };
    let of_epoch = |name, short, detail| Step { name, short, detail, part: Some("epoch") };
    let steps = [
        of_epoch(format!("Group epoch {epoch}"), format!("Epoch {epoch}"), count(members, "member")),
        of_epoch(
            format!("Assignment epoch {target}"),
            format!("Target {target}"),
            format!("{} assignor", group.protocol),
        ),
        Step::new("Revoke", revoke),
        Step::new("Assign", assign),
    ];
    (steps, current)
}

/// Returns where the wire of partition `name` will end once it has moved to the member whose target assignment has it,
/// or `None` if it is not moving.
pub(super) fn destination(cx: &Cx<'_>, group: &GroupBox<'_>, name: &TopicPartition) -> Option<Point> {
    group.members.iter().find(|member| member.incoming.contains(&name))?.socket(cx, name)
}
