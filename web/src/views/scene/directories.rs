//! The directories scene (KIP-858): each broker's log directories, with the replicas that they hold.

use lab_common::{
    id::{NodeId, TopicPartition},
    order::Order,
};
use lab_drawing::geometry::{Path, Rect, rect};
use lab_runtime::{
    trace::{DirectoryChange, EventKind},
    view::{Action, BrokerView, DirectoryFault, DirectoryView, NodeView, ProcessState, ReplicaView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, Line},
    context::SceneContext,
    controls, widgets,
};
use crate::{
    base::icon::Glyph,
    state::model::{self, directories, tiered},
    views::widgets::mirror,
};

pub(super) fn draw(cx: &SceneContext<'_>, canvas: &mut Canvas) -> f64 {
    if !directories::exist(cx.view) {
        return super::empty(cx, canvas, "This scene needs brokers with several log directories.");
    }
    let brokers: Vec<(&NodeView, &BrokerView)> = model::brokers(cx.view).collect();
    let largest = brokers.iter().flat_map(|(_, it)| &it.replicas).map(|it| it.size_bytes).max().unwrap_or_default();
    if cx.is_row && brokers.len() <= 4 && brokers.iter().all(|(_, it)| it.directories.len() == 2) {
        return wired(cx, canvas, &brokers, largest);
    }

    let (gap, across) = cx.pick((18.0, 4), (8.0, 2));
    let lines = brokers.iter().map(|(_, it)| it.directories.len().div_ceil(across)).max().unwrap_or(1) as f64;
    let (least, most) = cx.pick((150.0 * lines, 210.0 * lines), (26.0 + 98.0 * lines, 26.0 + 140.0 * lines));
    let height = ((cx.height - 14.0) / brokers.len() as f64 - gap).clamp(least, most);

    for (index, (node, broker)) in brokers.iter().enumerate() {
        let row = rect(0.0, 14.0 + index as f64 * (height + gap), cx.width, height);
        heading(cx, canvas, node, row);
        let area = cx.pick(
            rect(150.0, row.y + 18.0, row.w - 164.0, row.h - 32.0),
            rect(4.0, row.y + 28.0, row.w - 8.0, row.h - 32.0),
        );
        let (columns, inner) = (broker.directories.len().min(across), cx.pick(14.0, 4.0));
        for (number, view) in directories::numbered(broker) {
            let card =
                area.row((number - 1) / across, lines as usize, inner).column((number - 1) % across, columns, inner);
            Directory { node, broker, number, view, largest }.draw(cx, canvas, card);
        }
    }
    14.0 + brokers.len() as f64 * (height + gap) - gap
}

/// Draws brokers with two disks side by side, between the wires that write and replicate the scene's partition.
fn wired(cx: &SceneContext<'_>, canvas: &mut Canvas, brokers: &[(&NodeView, &BrokerView)], largest: u64) -> f64 {
    let name = &cx.subject.partition;
    let height = cx.height.clamp(380.0, 520.0) - 24.0;
    canvas.countdowns(height + 10.0, cx.width);
    let top = cx.pick(56.0, 46.0);
    let column = |index| rect(0.0, top, cx.width, height - top - 26.0).column(index, brokers.len(), cx.pick(18.0, 4.0));
    let leader = brokers.iter().position(|(node, _)| cx.partition(name).is_some_and(|it| it.leader == node.id.0));
    let producer = rect(cx.width / 2.0 - cx.pick(70.0, 44.0), 0.0, cx.pick(140.0, 88.0), 32.0);
    canvas.part(["producer", "Producer"], ["producer", "is-line"], producer, Html::default());

    for (index, (node, broker)) in brokers.iter().enumerate() {
        let area = column(index);
        let part = format!("broker:{}", node.id);
        heading(cx, canvas, node, area);

        let (inset, above, gap) = cx.pick((12.0, 34.0, 24.0), (3.0, 26.0, 18.0));
        canvas.landmark("", Rect { h: above - 4.0, ..area });
        let disk = |number: usize| {
            rect(area.x + inset, area.y + above, area.w - 2.0 * inset, area.h - above - inset).row(number - 1, 2, gap)
        };
        for (number, view) in directories::numbered(broker) {
            Directory { node, broker, number, view, largest }.draw(cx, canvas, disk(number));
        }
        if let Some((from, to)) = broker.replicas.iter().find_map(|it| it.directory.zip(it.future.as_ref())) {
            let wire = Path::across(disk(from), disk(to.directory));
            canvas.wire(&wire, Line::Flowing);
            canvas.label(&format!("move:{}", node.id), (area.center().0 + 30.0, wire.at(0.5).1), "Copy");
        }

        let Some(leader) = leader else { continue };
        let x = area.center().0;
        let has_log = node.process == ProcessState::Alive && broker.replica(name).is_some();
        let line = if has_log { Line::Idle } else { Line::Broken };
        if index == leader {
            let edge = x.clamp(producer.x, producer.right());
            let way = if edge == x {
                vec![(x, producer.bottom()), (x, top)]
            } else {
                vec![(edge, 16.0), (x, 16.0), (x, top)]
            };
            canvas.link(["producer", &part], &Path::through(&way), line);
        } else if cx.partition(name).is_some_and(|it| it.replicas.contains(&node.id)) {
            let from = column(leader).center().0;
            let wire =
                Path::through(&[(from, area.bottom()), (from, height - 8.0), (x, height - 8.0), (x, area.bottom())]);
            canvas.link([&format!("broker:{}", brokers[leader].0.id), &part], &wire, line);
        }
    }
    height + 24.0
}

fn heading(cx: &SceneContext<'_>, canvas: &mut Canvas, node: &NodeView, row: Rect) {
    let (name, description) = mirror::broker(cx.view, node, &cx.headlines);
    let state = if node.process == ProcessState::Alive { "running" } else { node.process.name() };
    let content = html! {
        <>
            <div class="tr-name">{ widgets::title("broker", name.clone(), Html::default()) }<small class="dr-state">{ state }</small></div>
            { controls::broker(cx, node) }
        </>
    };
    let class = classes!("sc-card", "dr-broker", widgets::process_class(node.process));
    let card = Card::new(format!("broker:{}", node.id), row, class);
    canvas.card(card.named(name, description).of_node(node.id), content);
}

struct Directory<'a> {
    node: &'a NodeView,
    broker: &'a BrokerView,
    number: usize,
    view: &'a DirectoryView,
    /// The size of the cluster's largest replica, which fills a bar.
    largest: u64,
}

impl Directory<'_> {
    fn draw(&self, cx: &SceneContext<'_>, canvas: &mut Canvas, card: Rect) {
        let (id, view) = (self.node.id, self.view);
        // A broker that is down reports nothing, so the events say what happened to its disks.
        let fault = if self.node.process == ProcessState::Down { disk_fault(cx, id, Some(self.number)) } else { None };
        let is_failed = fault.map_or(view.is_offline, |fault| fault == DirectoryFault::Fail);
        let state = match fault {
            Some(DirectoryFault::Fail) => "failed".into(),
            Some(DirectoryFault::Replace) => "new and empty".into(),
            Some(_) => "repaired".into(),
            None if is_failed && cx.is_row => "failed".into(),
            None => directories::state(view),
        };
        let mut items = if fault == Some(DirectoryFault::Replace) { Vec::new() } else { self.items(cx, is_failed) };
        let fitting =
            ((card.h - cx.pick(if cx.is_row { 36.0 } else { 52.0 }, 42.0)) / cx.pick(32.0, 24.0)).max(1.0) as usize;
        let more = if items.len() > fitting { items.split_off(fitting - 1).len() } else { 0 };
        let name = format!("{} of broker {id}", view.path);
        let content = html! {
            <>
                <div class="dr-heading">
                    <Glyph name="disk" /><b title={view.path.clone()}>{ &view.path }</b>
                    if view.holds_metadata && fault != Some(DirectoryFault::Replace) { <span class={classes!("sc-rack", cx.lit("metadata-log"))} data-part="metadata-log">{ cx.pick("Metadata log", "Metadata") }</span> }
                    <small class={classes!("dr-state", is_failed.then_some("sc-warning"))}>{ &state }</small>
                </div>
                <ul>{ for items }if more > 0 { <li><small>{ format!("+{more} more") }</small></li> }</ul>
                { self.button(cx, is_failed, &name) }
            </>
        };
        let class = classes!("sc-card", "dr-directory", is_failed.then_some("is-down"));
        canvas.card(Card::new(format!("directory:{id}/{}", self.number), card, class).named(name, state), content);
    }

    /// Renders the Sandbox's button. Kafka notices a new disk only when it starts, so a broker must be down to get one.
    fn button(&self, cx: &SceneContext<'_>, is_failed: bool, name: &str) -> Html {
        let (fault, verb, glyph) = match (is_failed, self.node.process) {
            (true, ProcessState::Down) => (DirectoryFault::Replace, "Replace", "replay"),
            (false, ProcessState::Alive) => (DirectoryFault::Fail, "Fail", "bolt"),
            _ => return Html::default(),
        };
        let action = Action::Directory { node: self.node.id, directory: self.number, fault };
        controls::sandbox(cx, action, (verb, name), glyph)
    }

    /// Returns a line for each replica, with those of the scene's partition and topic first.
    fn items(&self, cx: &SceneContext<'_>, is_failed: bool) -> Vec<Html> {
        let mut items: Vec<(&TopicPartition, Html)> = Vec::new();
        for replica in &self.broker.replicas {
            if replica.directory == Some(self.number) {
                items.push((&replica.name, if is_failed { offline(&replica.name) } else { self.replica(cx, replica) }));
            } else if let Some(future) = replica.future.as_ref().filter(|it| it.directory == self.number) {
                let note = format!("{} of {}", future.log_end_offset, replica.log_end_offset);
                let note = if cx.is_row {
                    "Future replica".into()
                } else {
                    cx.pick(format!("Future replica, at offset {note}"), note)
                };
                let end = html! { <small>{ note }</small> };
                items.push((
                    &replica.name,
                    self.line(cx, &replica.name, ("future", "is-future"), future.size_bytes, end),
                ));
            }
        }
        items.extend(self.view.offline.iter().map(|name| (name, offline(name))));
        let subject = &cx.subject.partition;
        items.order_by_key(|(name, _)| {
            (name.topic != subject.topic, model::is_internal_topic(&name.topic), *name != subject)
        });
        items.into_iter().map(|(_, item)| item).collect()
    }

    fn replica(&self, cx: &SceneContext<'_>, replica: &ReplicaView) -> Html {
        let id: NodeId = self.node.id;
        let leads = cx.partition(&replica.name).is_some_and(|partition| partition.leader == id.0);
        // The inspector offers every target. Here, one button per broker keeps the controls few.
        let can_move = replica.name == cx.subject.partition && self.node.process == ProcessState::Alive;
        let target = if can_move { directories::moves(id, self.broker, replica).into_iter().next() } else { None };
        let end = html! {
            <>
                if leads { <Glyph name="crown" /><span class="hide">{ "leader" }</span> }
                <small>{ tiered::size(replica.size_bytes) }</small>
                if let Some((action, path)) = target { { controls::sandbox(cx, action, ("Move", &format!("{} on broker {id} to {path}", replica.name)), "arrow") } }
            </>
        };
        self.line(cx, &replica.name, ("replica", ""), replica.size_bytes, end)
    }

    fn line(
        &self,
        cx: &SceneContext<'_>,
        name: &TopicPartition,
        (kind, class): (&str, &'static str),
        bytes: u64,
        end: Html,
    ) -> Html {
        let (part, style) = (format!("{kind}:{name}"), format!("--share:{}%", 100 * bytes / self.largest.max(1)));
        html! { <li class={classes!("dr-replica", class, (*name == cx.subject.partition).then_some("is-subject"), cx.lit(&part))} {style} data-part={part.clone()}><b>{ name.to_string() }</b>{ end }</li> }
    }
}

fn offline(name: &TopicPartition) -> Html {
    html! { <li class="dr-replica is-offline"><b>{ name.to_string() }</b><small>{ "Offline" }</small></li> }
}

/// Returns the last failure, repair or replacement of a disk since `node` started: of all its disks, or of `directory`.
pub(super) fn disk_fault(cx: &SceneContext<'_>, node: NodeId, directory: Option<usize>) -> Option<DirectoryFault> {
    let own = cx.events.iter().rev().filter(|event| event.node == node);
    own.take_while(|event| event.kind != EventKind::Started).find_map(|event| match &event.kind {
        EventKind::DiskFailed => Some(DirectoryFault::Fail),
        EventKind::DiskReplaced => Some(DirectoryFault::Replace),
        EventKind::Directory(event) if Some(event.directory) == directory => match event.change {
            DirectoryChange::Injected { fault: DirectoryFault::Fill | DirectoryFault::Free } => None,
            DirectoryChange::Injected { fault: DirectoryFault::Withhold } => Some(DirectoryFault::Replace),
            DirectoryChange::Injected { fault } => Some(fault),
            _ => None,
        },
        _ => None,
    })
}
