//! The group scene's right side: the group and a card for each member.

use lab_common::id::{NodeId, TopicPartition};
use lab_protocol::wire::{api::ApiKey, error::ErrorCode};
use lab_runtime::{
    metrics::LagStatus,
    trace::FrameDetail,
    view::{ConsumerView, GroupState, GroupType, GroupView, MemberView, ProcessState},
};
use yew::prelude::*;

use super::{column::GroupBox, heartbeat};
use crate::{
    base::{icon::Glyph, pace},
    state::model::{
        group::Group,
        health::{count, has_caught_up},
        reconciliation::{self, Move},
        share,
        subject::Hop,
    },
    views::{
        scene::{
            canvas::{Canvas, message},
            context::Cx,
            controls, widgets,
        },
        widgets::{
            geometry::{Point, Rect, Wire, rect},
            group::{add_label, labelled, status},
        },
    },
};

/// A consumer that is drawn inside its group's box. A running Kafka Lab consumer is always drawn. Any other consumer
/// (down, paused or external) is drawn only while the coordinator counts it as a member.
pub(super) struct Member<'a> {
    pub consumer: &'a ConsumerView,
    /// The partitions that the consumer reads. For a consumer that is down, paused or external to Kafka Lab, this holds
    /// the partitions that the coordinator has assigned to it instead.
    pub partitions: Vec<&'a TopicPartition>,
    /// The partitions that the member's target assignment adds, in a consumer group (KIP-848).
    pub incoming: Vec<&'a TopicPartition>,
    /// The coordinator's view of the member, or `None` if it does not count the consumer as one.
    known: Option<&'a MemberView>,
    summary: &'a Group,
    pub card: Rect,
}

const HEADER: f64 = 40.0;
const STATUS: f64 = 30.0;

pub(super) fn members<'a>(cx: &'a Cx<'_>, summary: &'a Group, group: Option<&'a GroupView>) -> Vec<Member<'a>> {
    let (id, topic) = (summary.id.as_str(), &cx.subject.partition.topic);
    let member = |consumer: &'a ConsumerView| {
        let known =
            group.and_then(|group| group.members.iter().find(|member| Some(&member.id) == consumer.member_id.as_ref()));
        let reports = matches!(consumer.process, ProcessState::Alive | ProcessState::Stopping) && !consumer.foreign;
        let positions = if reports { &consumer.positions } else { &known?.partitions };
        let partitions: Vec<_> = positions.iter().map(|it| &it.name).filter(|name| name.topic == *topic).collect();
        let progress =
            known.and_then(|it| it.reconciliation.as_ref()).filter(|_| summary.group_type == GroupType::Consumer);
        let target = progress.into_iter().flat_map(|it| &it.target);
        let incoming = target.filter(|name| name.topic == *topic && !partitions.contains(name)).collect();
        Some(Member { consumer, partitions, incoming, known, summary, card: Rect::default() })
    };
    let in_group = cx.view.consumers().filter(|consumer| consumer.group_id.as_deref() == Some(id));
    in_group.filter_map(member).collect()
}

/// Returns the member that reads `partition`. One that the group has removed counts only until another has taken over.
pub(super) fn owner<'a, 'b>(members: &'a [Member<'b>], partition: &TopicPartition) -> Option<&'a Member<'b>> {
    members.iter().filter(|member| member.partitions.contains(&partition)).min_by_key(|member| member.known.is_none())
}

impl Member<'_> {
    pub(super) fn is_running(&self) -> bool {
        matches!(self.consumer.process, ProcessState::Alive | ProcessState::Stopping)
    }

    /// Returns the partitions that the member's box lists: its current ones, then those that it will receive.
    fn listed(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.iter().chain(&self.incoming).copied()
    }

    /// Returns the rectangle of the first row in this group member's list of partitions, relative to the member's box.
    /// Returns `None` if the list does not fit or the diagram uses its narrow layout.
    fn lines(&self, cx: &Cx<'_>) -> Option<Rect> {
        let height = ((self.card.h - HEADER - STATUS - 4.0) / self.listed().count().max(1) as f64).min(42.0);
        (height >= 24.0 && !cx.is_narrow()).then(|| rect(14.0, HEADER + 4.0, self.card.w - 28.0, height))
    }

    /// Returns the point on this member's box at which the line from `partition` ends, or `None` if the box does not
    /// list the partition.
    pub(super) fn socket(&self, cx: &Cx<'_>, partition: &TopicPartition) -> Option<Point> {
        let index = self.listed().position(|name| name == partition)? as f64;
        let spread = self.card.h * (index + 1.0) / (self.listed().count() + 1) as f64;
        let y = self.lines(cx).map_or(spread, |line| line.y + (index + 0.5) * line.h - 2.0);
        Some((self.card.x - 2.0, self.card.y + y))
    }

    /// Returns the member's status as (icon name, label, CSS class), where the label is text such as "Awaiting
    /// assignment". `group` is the coordinator's view of the group, if there is one.
    fn status(&self, cx: &Cx<'_>, group: Option<&GroupView>) -> (&'static str, String, &'static str) {
        let known = self.known;
        let change = self.reconciled(group).and_then(|(group, member)| reconciliation::member_status(group, member));
        let session = known.and_then(|member| member.session_ends).map_or(0, |ends| ends.ms_since(cx.view.at));
        let is_joining = group.is_some_and(|group| group.state == GroupState::PreparingRebalance);
        let text = |wide: &str, narrow: &str| cx.pick(wide, narrow).to_owned();
        match (self.consumer.process, known) {
            (ProcessState::Down | ProcessState::Paused, _) => {
                ("timer", format!("{}{}", cx.pick("Session ends in ", ""), pace::tenths(session)), "sc-warning")
            }
            (ProcessState::Stopping, _) => ("arrow", text("Leaving the group", "Leaving"), "sc-active"),
            (_, None) if group.is_none() && !self.partitions.is_empty() => {
                ("alert", text("No coordinator", "Alone"), "sc-warning")
            }
            (_, None) if self.consumer.working_on.is_some() => {
                ("alert", text("Busy, out of the group", "Out"), "sc-warning")
            }
            (_, None) => ("clock", text("Joining the group", "Joining"), "sc-active"),
            (_, Some(member)) if member.awaiting_join => ("check", text("Joined, waiting", "Waiting"), "sc-good"),
            (_, Some(member)) if member.awaiting_sync => ("clock", text("Awaiting assignment", "Syncing"), "sc-active"),
            _ if let Some((change, status)) = change => {
                let class = if change == Move::Revoking { "sc-warning" } else { "sc-active" };
                ("clock", capitalized(cx.pick(&status, change.word())), class)
            }
            _ if is_joining && self.consumer.working_on.is_some() => {
                ("clock", text("Busy, has not rejoined", "Busy"), "sc-warning")
            }
            _ if is_joining => ("clock", text("Has not rejoined", "Not yet"), "sc-active"),
            _ if let Some(pool) = self.consumer.pool.as_ref().filter(|pool| !pool.unfinished.is_empty()) => {
                let busy = pool.unfinished.len().min(pool.workers);
                ("pulse", text(&format!("{busy} of {} workers busy", pool.workers), "Busy"), "")
            }
            _ if let Some((_, offset)) = &self.consumer.working_on => {
                ("pulse", text(&format!("Processing offset {offset}"), "Busy"), "")
            }
            _ if self.partitions.is_empty() => ("pause", text("Idle, no partitions", "Idle"), ""),
            _ => ("play", text("Reading", "Reading"), ""),
        }
    }

    /// Returns the coordinator's views of the group and of this member, if it is in a consumer group (KIP-848).
    fn reconciled<'g>(&self, group: Option<&'g GroupView>) -> Option<(&'g GroupView, &MemberView)> {
        group.filter(|group| group.group_type == GroupType::Consumer).zip(self.known)
    }

    /// Renders the row of `partition` at `place`, with its pending change or the number of records that the member
    /// holds in it.
    fn line(&self, cx: &Cx<'_>, group: Option<&GroupView>, partition: &TopicPartition, place: Rect) -> Html {
        let reconciled = self.reconciled(group);
        let change = reconciled.and_then(|(group, member)| Move::of(group, member, partition));
        let shared = self.summary.share_partitions.iter().filter(|it| it.name == *partition);
        let held = self.known.and_then(|member| share::held(shared, &member.id));
        let (note, class) = match change {
            Some(change @ (Move::Revoking | Move::ToRevoke)) => (change.word().to_owned(), Some("is-leaving")),
            _ if self.incoming.contains(&partition) => {
                (change.unwrap_or(Move::Pending).word().to_owned(), Some("is-target"))
            }
            _ => (held.map(|(records, _)| format!("holds {records}")).unwrap_or_default(), None),
        };
        let part = reconciled.filter(|_| class != Some("is-leaving")).map(|_| format!("target:{}", self.consumer.name));
        html! {
            <b key={partition.to_string()} class={classes!("sc-placed", "sc-assigned", class, part.as_ref().and_then(|part| cx.lit(part)))} style={place.style()} data-part={part.clone()}>
                { partition.to_string() }if !note.is_empty() { <small>{ note }</small> }
            </b>
        }
    }

    /// Returns the label beside the member's name, and its accessible description: the member epoch in a consumer
    /// group, the time left on its locks in a share group, and whether the member is static.
    fn label(&self, cx: &Cx<'_>, group: Option<&GroupView>) -> (Html, String) {
        let (name, is_static) = (&self.consumer.name, self.known.is_some_and(|it| it.instance_id.is_some()));
        let labelled = |kind: &str, class: Option<&'static str>, text: String| {
            let part = format!("{kind}:{name}");
            html! { <small class={classes!("sc-member-label", class, cx.lit(&part))} data-part={part.clone()}>{ text }</small> }
        };
        if let Some(progress) = self.reconciled(group).and_then(|(_, member)| member.reconciliation.as_ref()) {
            let (epoch, is_classic) = (progress.epoch, progress.is_classic);
            let text = match (is_classic, is_static && !cx.is_narrow()) {
                (true, _) => cx.pick(format!("classic, epoch {epoch}"), "classic".to_owned()),
                (false, true) => format!("static, epoch {epoch}"),
                (false, false) => format!("epoch {epoch}"),
            };
            let description = format!(", member epoch {epoch}{}", if is_classic { ", classic protocol" } else { "" });
            return (labelled("member-epoch", is_classic.then_some("sc-warning"), text), description);
        }
        if share::are_locks_known(&self.summary.share_partitions) {
            let held = self.known.and_then(|member| share::held(&self.summary.share_partitions, &member.id));
            let left = |(_, ms): (usize, u64)| cx.pick(pace::tenths(ms), format!("{} s", ms / 1000));
            let text = held.map_or_else(|| "no lock".to_owned(), |held| format!("lock {}", left(held)));
            let description = held.map(|held| format!(", {}", share::held_text(held))).unwrap_or_default();
            return (labelled("lock", held.map(|_| "sc-active"), text), description);
        }
        (html! { if is_static && !cx.is_narrow() { <small>{ "static" }</small> } }, String::new())
    }

    fn draw(&self, cx: &Cx<'_>, group: Option<&GroupView>, origin: Rect, beats: &[(NodeId, u64)]) -> Html {
        let (consumer, (glyph, status, class)) = (self.consumer, self.status(cx, group));
        let (name, part) = (format!("Consumer {}", consumer.name), format!("consumer:{}", consumer.name));
        let lines = self.lines(cx).into_iter().flat_map(|first| {
            self.listed().enumerate().map(move |(index, partition)| {
                let line = Rect { y: first.y + index as f64 * first.h, h: first.h - (first.h / 6.0).round(), ..first };
                self.line(cx, group, partition, line)
            })
        });
        let (label, detail) = self.label(cx, group);
        let beat = beats.iter().find(|(id, _)| *id == consumer.id).map(|(_, age_ms)| *age_ms);
        let has_beat = cx.highlight("heartbeat").is_some();
        let label = if has_beat { heartbeat::label(cx, &consumer.name, beat) } else { label };
        let is_classic = self.known.and_then(|it| it.reconciliation.as_ref()).is_some_and(|it| it.is_classic);
        let is_crowded = is_classic || !self.summary.group_type.is_classic() && self.card.w < 260.0;
        let is_short = has_beat || is_crowded || cx.is_narrow();
        // Without rows, the status stands for the target assignment.
        let target =
            self.reconciled(group).filter(|_| self.lines(cx).is_none()).map(|_| format!("target:{}", consumer.name));
        let card = self.card.relative_to(origin);
        let description = format!("{status}, {}{detail}", count(self.partitions.len(), "partition"));
        html! {
            <li key={consumer.id.0} class={classes!("sc-placed", "sc-card", "sc-member", widgets::process_class(consumer.process), cx.lit(&part))} style={card.style()}
                data-part={part.clone()} data-node={consumer.id.to_string()} aria-label={name.clone()} aria-description={description}>
                { widgets::title("consumer", if is_short { consumer.name.clone() } else { name }, label) }
                <div>{ for lines }</div>
                <small class={classes!("sc-status", class, target.as_ref().and_then(|part| cx.lit(part)))} data-part={target.clone()}>if !cx.is_narrow() { <Glyph name={glyph} /> }{ status }</small>
                if !consumer.foreign { { controls::process(cx, consumer.id, &format!("consumer {}", consumer.name), consumer.process) } }
            </li>
        }
    }
}

fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

/// Draws a consumer group's box with its members. Set `has_others` if the diagram shows several groups. The heading
/// then includes this group's committed offset or lag.
pub(super) fn draw(cx: &Cx<'_>, canvas: &mut Canvas, group: &GroupBox<'_>, has_others: bool) {
    let &GroupBox { summary, view: group, ref members, ref add, area } = group;
    let part = format!("group:{}", summary.id);
    let beats = heartbeat::recent(cx);
    let label = add_label(summary, has_others);
    let progress = match group.map(|group| &group.committed[..]) {
        _ if !has_others || cx.is_narrow() => None,
        Some([(_, offset)]) => Some(format!("at {offset}")),
        _ => summary.lag.map(|lag| format!("lag {lag}")),
    };
    // On a phone the status line says it, and the group's name needs the room.
    let is_shown = |it: &LagStatus| !cx.is_narrow() && (*it == LagStatus::Ok || !has_caught_up(cx.view, &summary.id));
    let status = summary.status.filter(is_shown).map(|it| status(it, "sc-lag-status", "sc-warning"));
    canvas.custom(labelled(summary, html! {
        <div key={part.clone()} class={classes!("sc-placed", "sc-set", "sc-group", cx.lit(&part))} style={area.style()} data-part={part.clone()}>
            <div class="sc-heading">if !cx.is_narrow() { <Glyph name="group" />if !has_others { { if summary.group_type == GroupType::Share { "Share group " } else { "Group " } } } }<b>{ &summary.id }</b><small>{ progress }{ status }</small></div>
            <ul>{ for members.iter().map(|member| member.draw(cx, group, area, &beats)) }</ul>
            { controls::add_consumer(cx, add.clone(), label) }
        </div>
    }));
    // The top of the group's box represents its coordinator.
    let coordinator = (area.center().0, area.y - 4.0);
    for flight in cx.flying(Hop::Membership) {
        let frame = &flight.frame;
        let Some(member) = members.iter().find(|member| [frame.from, frame.to].contains(&member.consumer.id)) else {
            continue;
        };
        let route = Wire::through(&[member.card.center(), coordinator]);
        let api = ApiKey::from_code(frame.api_key);
        let name = api.map_or("", ApiKey::name);
        let is_heartbeat = matches!(api, Some(ApiKey::ConsumerGroupHeartbeat | ApiKey::ShareGroupHeartbeat));
        let content = match frame.detail {
            // On a phone, the name of a heartbeat would extend past the screen.
            _ if !frame.response && cx.is_narrow() && is_heartbeat => message("group", "Heartbeat", ""),
            _ if !frame.response => message("group", name, ""),
            Some(FrameDetail::MembershipError { error }) => {
                message("alert", cx.pick(ErrorCode::from_code(error).name(), "Error"), "is-error")
            }
            _ => message("group", "Assignment", ""),
        };
        canvas.fly_bare(cx, flight, &if frame.response { route.reversed() } else { route }, content);
    }
}
