//! The parts of a group's box: its accessible name and description, its lag status, and its members' descriptions.

use std::rc::Rc;

use lab_common::order::Order;
use lab_lessons::format::scene::Part;
use lab_runtime::{
    metrics::LagStatus,
    view::{ClusterView, GroupType},
};
use yew::prelude::*;

use crate::state::{
    context::use_lab,
    lab::Snapshot,
    model::{
        self,
        group::{Group, Member, PartitionProgress, groups, lag},
    },
};

/// Renders a group's lag status, with the CSS class `warning` unless it is OK.
pub(crate) fn status(status: LagStatus, class: &'static str, warning: &'static str) -> Html {
    let title = match status {
        LagStatus::Ok => "The lag is not growing",
        LagStatus::Warning => "The group commits offsets, but its lag keeps growing",
        LagStatus::Stalled => "Records are waiting, but the partition's owner commits no new offset",
        LagStatus::Stopped => "Records are waiting, and no member owns the partition",
    };
    let class = classes!(class, (status != LagStatus::Ok).then_some(warning));
    html! { <span {class} {title} data-lag-status={status.name()}>{ status.name() }</span> }
}

/// Returns a text such as `generation 7` or `group epoch 7`.
pub(crate) fn epoch(group: &Group) -> String {
    format!("{} {}", group.epoch_name(), model::number_or_unknown(group.generation))
}

/// Returns the group's accessible description, such as `Stable, generation 7, coordinator broker 3, lag 5, 2 members,
/// no consumer reads orders-1`.
pub(crate) fn description(group: &Group) -> String {
    let mut words = vec![group.state.name().to_owned(), epoch(group)];
    words.extend(group.assignment_epoch.map(|epoch| format!("assignment epoch {epoch}")));
    words.extend(match group.group_type {
        GroupType::Classic => None,
        GroupType::Consumer => Some("consumer protocol".to_owned()),
        GroupType::Share => Some("share group".to_owned()),
        GroupType::Streams => Some("streams group".to_owned()),
    });
    words.extend(group.coordinator.map(|broker| format!("coordinator broker {broker}")));
    words.extend((!group.protocol.is_empty()).then(|| format!("assignor {}", group.protocol)));
    words.push(format!("lag {}", count(group.lag)));
    words.extend(group.status.map(|status| format!("lag status {}", status.name())));
    words.push(format!("{} {}", group.members.len(), if group.members.len() == 1 { "member" } else { "members" }));
    words.extend((!group.step.is_empty()).then(|| group.step.clone()));
    words.extend(group.unread.iter().map(|share| format!("no consumer reads {}", share.partition)));
    words.join(", ")
}

/// Formats a consumer lag. `None` means that no offset is committed, and is shown as `–`, as in Kafka's tools.
pub(crate) fn count(lag: Option<i64>) -> String {
    lag.map_or_else(|| "–".into(), |lag| lag.to_string())
}

/// Returns the consumer groups to display. They are built from the cluster state in `snapshot`, and from the events up
/// to the snapshot's playback position.
#[hook]
pub(crate) fn use_groups(snapshot: &Rc<Snapshot>) -> Vec<Group> {
    let lab = use_lab();
    let mut groups = lab.history(|history| groups(&snapshot.view, history.until(snapshot.now)));
    if snapshot.hides_diagnosis() {
        groups.iter_mut().for_each(Group::remove_explanations);
    } else {
        lab.judge_lag(&mut groups, &snapshot.view);
    }
    groups
}

/// Puts the groups of highlighted consumers first, because only the first few groups are in view without scrolling.
pub(crate) fn highlighted_first(mut groups: Vec<Group>, view: &ClusterView, highlights: &[Part]) -> Vec<Group> {
    let is_lit = |name: &str| highlights.iter().any(|it| it.kind == "consumer" && it.name.as_deref() == Some(name));
    groups
        .order_by_key(|group| !view.consumers().any(|it| it.group_id.as_ref() == Some(&group.id) && is_lit(&it.name)));
    groups
}

/// Returns the member's accessible description, such as `reads orders-0, orders-1, lag 4`.
pub(crate) fn member_description(member: &Member) -> String {
    let lag = count(lag(&member.shares));
    let reads =
        (!member.shares.is_empty()).then(|| format!("reads {}, lag {lag}", list(&member.shares).replace(',', ", ")));
    let words = (!member.words.is_empty()).then(|| member.words.clone());
    let leads = member.leads.then(|| "leader of the group".to_owned());
    let epoch = member.epoch.map(|epoch| format!("member epoch {epoch}"));
    let classic = member.is_classic.then(|| "classic protocol".to_owned());
    [reads, words, leads, epoch, classic].into_iter().flatten().collect::<Vec<_>>().join(", ")
}

pub(crate) fn list(shares: &[PartitionProgress]) -> String {
    shares.iter().map(|share| share.partition.to_string()).collect::<Vec<_>>().join(",")
}

/// Gives the `element` that shows `group` the role, name and attributes by which screen readers and scripts find it.
pub(crate) fn labelled(group: &Group, mut element: Html) -> Html {
    let Html::VTag(tag) = &mut element else { unreachable!("a group is drawn as one element") };
    let attributes = [
        ("role", Some("group".into())),
        ("aria-label", Some(format!("Group {}", group.id))),
        ("aria-description", Some(description(group))),
        ("data-state", Some(group.state.name().into())),
        ("data-generation", Some(group.generation.to_string())),
        ("data-lag", group.lag.map(|lag| lag.to_string())),
        ("data-coordinator", group.coordinator.map(|id| id.to_string())),
    ];
    for (name, value) in attributes {
        value.into_iter().for_each(|value| Rc::make_mut(tag).add_attribute(name, value));
    }
    element
}
