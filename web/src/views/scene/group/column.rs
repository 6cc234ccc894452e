//! The group scene's right column: which groups it has, their boxes, and the coordinator above them.

use lab_runtime::view::{Action, GroupType, GroupView, ProcessState};
use yew::prelude::*;

use super::members::{self, Member};
use crate::{
    state::model::{self, group::Group},
    views::{
        scene::{
            canvas::{Canvas, Card},
            context::Cx,
            controls, widgets,
        },
        widgets::{
            geometry::{Rect, rect},
            mirror,
        },
    },
};

const MAX_GROUPS: usize = 4;
const ADD_HEIGHT: f64 = 46.0;

pub(super) struct GroupBox<'a> {
    pub summary: &'a Group,
    /// The coordinator's view of the group, or `None` while the group has no coordinator.
    pub view: Option<&'a GroupView>,
    pub members: Vec<Member<'a>>,
    /// The action that the group's "Add consumer" button performs, or `None` if the button is not shown.
    pub add: Option<Action>,
    pub area: Rect,
}

/// Returns the consumer groups to draw, at most `MAX_GROUPS`: those that read the diagram's topic, and those that have
/// no partitions yet.
pub(super) fn groups(cx: &Cx<'_>) -> Vec<Group> {
    let mut groups = model::group::groups(cx.view, cx.events);
    for consumer in cx.view.consumers().filter(|consumer| consumer.process == ProcessState::Down) {
        let Some(id) = consumer.group_id.clone().filter(|id| groups.iter().all(|group| group.id != *id)) else {
            continue;
        };
        groups.push(Group {
            group_type: model::group::configured_type(cx.view, &id),
            id,
            generation: -1,
            spare: Some(consumer.id),
            ..Group::default()
        });
    }
    groups.retain(|group| {
        let mut partitions = group.partitions().peekable();
        partitions.peek().is_none() || partitions.any(|name| name.topic == cx.subject.partition.topic)
    });
    // Sort by first consumer, so that a group keeps its place when it starts.
    groups.sort_by_key(|group| cx.view.consumers().position(|it| it.group_id.as_ref() == Some(&group.id)));
    groups.truncate(MAX_GROUPS);
    cx.lab.judge_lag(&mut groups, cx.view.at);
    groups
}

impl<'a> GroupBox<'a> {
    pub(super) fn new(cx: &'a Cx<'_>, summary: &'a Group, views: &'a [GroupView]) -> Self {
        let view = views.iter().find(|group| group.id == summary.id);
        let members = members::members(cx, summary, view);
        let mut stopped = cx.view.consumers().filter(|it| it.process == ProcessState::Down);
        let expected = stopped.find(|it| it.group_id.as_ref() == Some(&summary.id) && cx.targets.contains(&it.id));
        let spare = expected.map(|it| it.id).or(summary.spare).map(|id| Action::AddConsumer { consumer: Some(id) });
        let like =
            members.iter().find(|it| !it.consumer.foreign).map(|it| Action::AnotherConsumer { like: it.consumer.id });
        let add = spare.or(like).filter(|_| cx.verbs.contains(&"add-consumer"));
        Self { summary, view, members, add, area: Rect::default() }
    }
}

/// Returns the index in `boxes` of the one consumer group whose offsets and lag are marked on the partitions. This is
/// the group that the lesson step highlights, or else the group of a highlighted consumer, or else the first group.
pub(super) fn focus(cx: &Cx<'_>, boxes: &[GroupBox<'_>]) -> usize {
    let name = |kind| cx.highlight(kind).and_then(|part| part.name.as_ref());
    let of_consumer = || cx.view.consumers().find(|it| Some(&it.name) == name("consumer"))?.group_id.as_ref();
    let id = name("group").or_else(of_consumer);
    boxes.iter().position(|group| Some(&group.summary.id) == id).unwrap_or_default()
}

fn coordinator_height(cx: &Cx<'_>) -> f64 {
    cx.highlight("coordinator").map_or(0.0, |_| cx.pick(84.0, 58.0))
}

/// Positions the consumer groups in `boxes`, and their members' boxes, one below the other in `area`. Returns `area`,
/// made taller if the groups do not fit.
pub(super) fn arrange(cx: &Cx<'_>, boxes: &mut [GroupBox<'_>], area: Rect) -> Rect {
    // On a phone, a member's epoch or lock takes a line of its own.
    let is_classic = boxes.iter().all(|group| group.summary.group_type == GroupType::Classic);
    let (inset, header, gap, least) =
        cx.pick((12.0, 42.0, 10.0, 64.0), (5.0, 30.0, 5.0, if is_classic { 52.0 } else { 72.0 }));
    let frame = |group: &GroupBox<'_>| header + inset + if group.add.is_some() { ADD_HEIGHT } else { 0.0 };
    let fixed = coordinator_height(cx) + boxes.iter().map(|group| frame(group) + gap).sum::<f64>() - gap;
    let members = boxes.iter().map(|group| group.members.len()).sum::<usize>().max(1) as f64;
    let each = ((area.h - fixed) / members).max(least + gap);
    let mut y = area.y + coordinator_height(cx);
    for group in boxes {
        let number = group.members.len();
        group.area = Rect { y, h: frame(group) + each * number as f64, ..area };
        let rows = rect(area.x + inset, y + header, area.w - 2.0 * inset, each * number as f64);
        group.members.iter_mut().enumerate().for_each(|(index, member)| member.card = rows.row(index, number, gap));
        y = group.area.bottom() + gap;
    }
    Rect { h: area.h.max(y - gap - area.y), ..area }
}

/// Draws the broker that coordinates `group` at the top of `column`. Does nothing unless the lesson step highlights the
/// coordinator.
pub(super) fn coordinator(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupBox<'_>, column: Rect) {
    if cx.highlight("coordinator").is_none() {
        return;
    }
    let place = Rect { h: coordinator_height(cx) - cx.pick(10.0, 5.0), ..column };
    let label = html! { <small>{ cx.pick("Group coordinator", "Coordinator") }</small> };
    let Some(node) = group.summary.coordinator.and_then(|id| cx.view.node(id)) else {
        let card = Card::new("coordinator", place, "sc-card sc-coordinator is-paused");
        return canvas.card(cx, card, html! { <>{ label }<b class="sc-warning">{ "Unavailable" }</b></> });
    };
    let buttons = controls::process(cx, node.id, &format!("broker {}", node.id), node.process);
    let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
    let card =
        Card::new("coordinator", place, classes!("sc-card", "sc-coordinator", widgets::process_class(node.process)));
    let content = html! { <>{ label }<b>{ format!("Broker {}", node.id) }</b>{ buttons }</> };
    canvas.card(cx, card.named(name, description).of_node(node.id), content);
}
