//! The replicas of one partition as rows on a shared offset axis.

use lab_common::id::NodeId;
use lab_runtime::{
    trace::{Event, EventKind},
    view::{NodeView, PartitionView, ProcessState, ReplicaView},
};
use yew::prelude::*;

use super::{
    canvas::{Canvas, Card, cargo},
    context::Cx,
    controls, links, widgets,
};
use crate::{
    base::{icon::Glyph, pace},
    state::model::{
        self, RecordId,
        health::{count, is_unregistered, runs},
        subject::Hop,
    },
    views::widgets::{
        geometry::{Axis, Rect, Wire, rect},
        log::record::Chip,
        mirror,
    },
};

/// The time that a follower must have lagged before the diagram labels it as behind. A healthy follower catches up
/// sooner, because `replica.fetch.wait.max.ms` is 500.
const NOTABLE_LAG_MS: u64 = 600;

pub(super) struct Replicas<'a> {
    pub partition: &'a PartitionView,
    /// Each broker that hosts a replica, with the rectangle of its row in the diagram.
    pub rows: Vec<(&'a NodeView, Rect)>,
    /// The mapping from offsets to record positions that all replicas' rows share, so that their logs line up.
    /// Coordinates are relative to a row.
    pub axis: Axis,
    pub high_watermark: i64,
    pub end: i64,
}

impl<'a> Replicas<'a> {
    /// Creates the layout of a partition's replicas. `rows` pairs each broker with its rectangle, `slots` is the area
    /// for records within a row, and `slot_width` is the width of one record.
    pub(super) fn new(
        cx: &'a Cx<'_>,
        partition: &'a PartitionView,
        rows: Vec<(&'a NodeView, Rect)>,
        slots: Rect,
        slot_width: f64,
    ) -> Self {
        let logs = || rows.iter().filter_map(|(node, _)| cx.view.replica(node.id, &partition.name));
        let start = logs().map(|log| log.log_start_offset).min().unwrap_or_default();
        let end = logs().map(|log| log.log_end_offset).max().unwrap_or_default();
        let high_watermark = cx.log(&partition.name).map_or(0, |log| log.high_watermark);
        let axis = Axis::across(slots, slot_width, cx.pick(7.0, 4.0), (start, end + cx.incoming(&partition.name) + 1));
        Self { partition, rows, axis, high_watermark, end }
    }

    pub(super) fn leader(&self) -> Option<(&'a NodeView, Rect)> {
        self.row(NodeId(self.partition.leader))
    }

    pub(super) fn row(&self, id: NodeId) -> Option<(&'a NodeView, Rect)> {
        self.rows.iter().copied().find(|(node, _)| node.id == id)
    }

    /// Returns the rectangle in which the record at `offset` is drawn in `broker`'s row, or `None` if the broker has no
    /// row.
    pub(super) fn slot(&self, broker: NodeId, offset: i64) -> Option<Rect> {
        Some(self.axis.slot(offset).within(self.row(broker)?.1))
    }

    pub(super) fn draw(&self, cx: &Cx<'_>, canvas: &mut Canvas) {
        // Sort by id, so that a row keeps its element and animates when its position changes.
        let mut rows = self.rows.clone();
        rows.sort_by_key(|(node, _)| node.id);
        rows.into_iter().for_each(|(node, card)| self.draw_row(cx, canvas, node, card));
        for (node, card) in &self.rows {
            let place = cx.pick(
                rect(card.x + 212.0, card.y - 3.0, card.w - 330.0, 24.0),
                rect(card.x + 40.0, card.bottom() - 21.0, card.w - 48.0, 20.0),
            );
            // A link between the leader and a follower is labelled once, at the follower.
            let is_leader = node.id.0 == self.partition.leader;
            links::broker_label(cx, canvas, node, place, |peer| !is_leader || self.row(peer).is_none());
        }
        if let Some((node, card)) = self.leader() {
            let place = cx.pick(
                rect(card.x + 24.0, card.center().1 - 14.0, 28.0, 28.0),
                rect(card.x + 9.0, card.y + 5.0, 20.0, 20.0),
            );
            let class =
                if runs(node) && !is_unregistered(cx.view, node.id) { "sc-crown" } else { "sc-crown is-failed" };
            canvas.mark(cx, "crown", place, class, html! { <Glyph name="crown" /> });
        }
        for flight in cx.flying(Hop::Replicate) {
            let (frame, offset) = (&flight.frame, flight.payload.base_offset);
            let Some((from, to)) = self.slot(frame.from, offset).zip(self.slot(frame.to, offset)) else { continue };
            let (x, edges) =
                (from.center().0, if from.y < to.y { (from.bottom(), to.y) } else { (from.y, to.bottom()) });
            canvas.target(cx, to);
            let records = cargo(&cx.cargo(flight), flight.payload.count, (from.w, from.h));
            canvas.fly_via(
                cx,
                flight,
                &Wire::through(&[(x, edges.0), (x, edges.1)]),
                &[from.center()],
                Some(to.center()),
                records,
            );
            canvas.note = Some("The followers fetch from the leader.".into());
        }
    }

    fn draw_row(&self, cx: &Cx<'_>, canvas: &mut Canvas, node: &NodeView, card: Rect) {
        let (name, is_leader) = (&self.partition.name, self.partition.leader == node.id.0);
        let log = cx.view.replica(node.id, name);
        let records = log.map(|log| {
            widgets::log(cx, node.id, log, &self.axis, |record, chip| {
                // A replica that has diverged can hold an uncommitted record below the high watermark.
                let id = RecordId { partition: name.clone(), offset: record.offset, epoch: record.epoch };
                let has_diverged =
                    cx.log(name).is_some_and(|leader| record.offset >= leader.log_start_offset && !id.is_in(leader));
                Chip { is_faded: chip.is_faded || !runs(node), ..chip }
                    .hollow(record.offset >= self.high_watermark || has_diverged)
            })
        });
        let content = html! {
            <>
                <div class="sc-replica-name">
                    <Glyph name="broker" class={classes!(is_leader.then_some("is-covered"))} />
                    <div><b>{ format!("Broker {}", node.id) }</b>{ widgets::rack(node) }<small>{ self.role(cx, node, log) }</small>{ self.detail(cx, node) }</div>
                </div>
                { records }
                { self.missing(cx, node, log) }
                { controls::process(cx, node.id, &format!("broker {}", node.id), node.process) }
            </>
        };
        let class = classes!(
            "sc-card",
            "sc-replica",
            widgets::process_class(node.process),
            (runs(node) && !self.partition.replicas.contains(&node.id)).then_some("is-absent"),
            if is_unregistered(cx.view, node.id) {
                Some("is-paused")
            } else {
                (is_leader && runs(node)).then_some("is-leader")
            }
        );
        let (label, description) = mirror::broker(cx.view, node, &cx.headlines);
        canvas.card(
            cx,
            Card::new(format!("broker:{}", node.id), card, class).named(label, description).of_node(node.id),
            content,
        );
    }

    /// Renders the reason why the row of `node` shows no records, or nothing if it shows some.
    fn missing(&self, cx: &Cx<'_>, node: &NodeView, log: Option<&ReplicaView>) -> Html {
        let area = |w| Rect { w, ..self.axis.origin }.style();
        let is_replaced = |event: &Event| event.node == node.id && event.kind == EventKind::DiskReplaced;
        let text = match log {
            // The label of a storage error takes this space.
            _ if node.broker.as_ref().is_some_and(|it| it.storage_error.is_some()) => return Html::default(),
            _ if !self.partition.replicas.contains(&node.id) => return Html::default(),
            None if !runs(node) && cx.events.iter().any(is_replaced) => "New, empty disk".to_owned(),
            Some(log) if log.log_end_offset <= self.axis.first && log.log_end_offset < self.end - 1 => {
                if self.partition.adding.contains(&node.id) {
                    let width = self.axis.slot(i64::MAX / 2).right() - self.axis.origin.x;
                    let style = format!("{};--copied:{}%", area(width), 100 * log.log_end_offset / self.end.max(1));
                    let text = format!("Fetched up to offset {} of {}", log.log_end_offset, self.end);
                    return html! { <small class="sc-placed sc-copying" {style}>{ text }</small> };
                }
                format!("{} behind", count((self.end - log.log_end_offset) as usize, "record"))
            }
            _ => return Html::default(),
        };
        html! { <small class="sc-placed sc-behind" style={area(180.0)}>{ text }</small> }
    }

    /// Renders the status label of the replica on `node`, if it needs one. An eligible leader replica (KIP-966), and one
    /// that a reassignment removes, are marked as such.
    /// An in-sync follower shows its lag once that reaches `NOTABLE_LAG_MS`.
    fn detail(&self, cx: &Cx<'_>, node: &NodeView) -> Html {
        let leader = self.leader().filter(|(leader, _)| runs(leader)).and(cx.log(&self.partition.name));
        let behind_ms = leader.and_then(|log| {
            let follower = log.followers.iter().find(|follower| follower.id == node.id)?;
            let is_behind = follower.in_sync && follower.end_offset < log.log_end_offset;
            (is_behind && follower.lag_ms >= NOTABLE_LAG_MS).then_some(follower.lag_ms)
        });
        let (part, class, text) = match behind_ms {
            _ if self.partition.removing.contains(&node.id) => {
                ("removing", "sc-active", cx.pick("To be removed", "Removing").to_owned())
            }
            _ if self.partition.elr.contains(&node.id) => {
                ("elr", "sc-good", cx.pick("Eligible (ELR)", "ELR").to_owned())
            }
            Some(ms) => ("lag-timer", "sc-warning", format!("Behind {}", pace::tenths(ms))),
            None => return Html::default(),
        };
        html! { <small class={classes!("sc-detail", class, cx.lit(part))} data-part={part}>{ text }</small> }
    }

    fn role(&self, cx: &Cx<'_>, node: &NodeView, log: Option<&ReplicaView>) -> String {
        if let Some(records) = widgets::truncated(cx, node.id, &self.partition.name).filter(|records| *records > 0) {
            return format!("Truncated {}", count(records as usize, "record"));
        }
        let is_leader = self.partition.leader == node.id.0;
        let role = match log {
            _ if is_unregistered(cx.view, node.id) => return "Not registered".to_owned(),
            _ if !self.partition.replicas.contains(&node.id) => "No replica",
            _ if is_leader => "Leader",
            Some(log) if log.is_leader && runs(node) => "Stale leader",
            _ if model::fenced(cx.view, node.id) => "Fenced",
            _ if self.partition.isr.contains(&node.id) => "Follower",
            _ if self.partition.adding.contains(&node.id) => "New replica",
            _ => "Out of sync",
        };
        match node.process {
            ProcessState::Alive if is_leader => {
                format!("Leader, epoch {}", self.partition.leader_epoch)
            }
            ProcessState::Alive => role.to_owned(),
            process => format!("{role}, {}", process.name()),
        }
    }
}
