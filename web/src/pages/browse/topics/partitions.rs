//! The table of a topic's partitions: their replicas, and their logs with the groups' positions.

use std::rc::Rc;

use lab_browse::{
    groups::{Position, Status, TopicGroup},
    topics::{Partition, Topic},
};
use yew::prelude::*;

use super::{fault, known, table::key_class};
use crate::{
    base::{handlers::edit, hooks::use_size, icon::Glyph, route::group_address},
    pages::browse::widgets::{Tone, flag, pager},
    state::browse::{
        format::{counted, excerpt, number, size},
        kept::FOLDED_PARTITIONS,
        listing::{Listing, offset_in},
        ruler::{Label, MARK_PX, Mark, Ruler},
    },
};

/// The number of partitions on one page of the table.
const PAGE_PARTITIONS: usize = 50;
/// The widths of the labels for the start offset and for the listed records.
const START_PX: f64 = 150.0;
const HERE_PX: f64 = 104.0;
/// The height of the window below which the table starts folded, so that the records have space.
const SHORT_WINDOW_PX: f64 = 700.0;

#[derive(Clone, Properties, PartialEq)]
pub(super) struct PartitionsProps {
    pub topic: Rc<Topic>,
    pub groups: Rc<Vec<TopicGroup>>,
    pub listing: Rc<Listing>,
}

#[component]
pub(super) fn Partitions(props: &PartitionsProps) -> Html {
    let is_short = || gloo::utils::window().inner_height().ok().and_then(|it| it.as_f64()) < Some(SHORT_WINDOW_PX);
    let is_folded = use_state(|| FOLDED_PARTITIONS.get().unwrap_or_else(is_short));
    let onclick = edit(&is_folded, |is_folded, _| {
        *is_folded ^= true;
        FOLDED_PARTITIONS.set(*is_folded);
    });
    let summary = &props.topic.summary;
    let label = if *is_folded { counted(summary.partitions as i64, "partition") } else { "Partitions".into() };
    html! {
        <div class={classes!("ui-card", "br-sheet", "br-strip", is_folded.then_some("is-folded"))}>
            <div class="br-fold">
                <button aria-expanded={(!*is_folded).to_string()} {onclick}><Glyph name={if *is_folded { "right" } else { "down" }} />{ label }</button>
                if let Some(fault) = fault(summary).filter(|_| *is_folded) { { flag(Tone::Warn, "alert", &fault) } }
            </div>
            if !*is_folded { <Table ..props.clone() /> }
        </div>
    }
}

#[component]
fn Table(props: &PartitionsProps) -> Html {
    let (axis, skip, all) = (use_node_ref(), use_state(|| 0), &props.topic.partitions);
    let (width_px, _) = use_size(&axis);
    let length = |partition: &Partition| Some(partition.end_offset? - partition.start_offset?);
    let ruler = Ruler::new(width_px, all.iter().filter_map(length).max().unwrap_or_default());
    let tick = |behind: i64| html! { <i aria-hidden="true" style={format!("left:{:.0}px", ruler.x(behind))}>{ number(behind) }</i> };
    let row = |partition: &Partition| {
        html! {
            <tr>
                <th scope="row"><span><span>{ &props.topic.summary.name }</span>{ format!("-{}", partition.partition) }</span></th>
                <td>{ replicas(partition) }</td>
                <td class="br-wide">{ log(props, partition, ruler, width_px) }</td>
                <td class="is-number">{ known(partition.size_bytes, size) }</td>
                <td class="is-number"><b>{ known(end_offset(partition, &props.listing), number) }</b></td>
            </tr>
        }
    };
    html! {
        <>
            <div class="br-scroll" tabindex="0" role="group" aria-label="Partitions">
                <table class="br-table" aria-label="Partitions">
                    <thead><tr>
                        <th><span class="hide">{ "Partition" }</span></th><th>{ "Replicas" }</th>
                        <th class="br-axis br-wide"><div ref={axis}>{ "Records behind the end" }{ for ruler.ticks(190.0).into_iter().map(tick) }</div></th>
                        <th class="is-number">{ "Size" }</th><th class="is-number">{ "End offset" }</th>
                    </tr></thead>
                    <tbody>{ for all.iter().skip(*skip).take(PAGE_PARTITIONS).map(row) }</tbody>
                </table>
            </div>
            if all.len() > PAGE_PARTITIONS {
                <footer>{ pager("partition", *skip, PAGE_PARTITIONS, all.len(), &edit(&skip, |skip, to| *skip = to)) }</footer>
            }
        </>
    }
}

/// Returns the end offset, which a live list learns sooner than the topic's description.
fn end_offset(partition: &Partition, listing: &Listing) -> Option<i64> {
    let read = if listing.is_live() { offset_in(&listing.later, partition.partition) } else { None };
    partition.end_offset.map(|end| end.max(read.unwrap_or_default()))
}

fn replicas(partition: &Partition) -> Html {
    let replica = |id: &i32| {
        let (class, role) = if partition.leader == Some(*id) {
            ("is-leader", "leader")
        } else if partition.leader.is_some() && partition.isr.contains(id) {
            ("", "in sync")
        } else if partition.leader.is_some() {
            ("is-out", "out of sync")
        } else {
            ("is-out", "not serving")
        };
        html! {
            <li {class} title={format!("Broker {id}, {role}")}>
                if role == "leader" { <Glyph name="crown" /> }{ *id }<span class="hide">{ format!(" {role}") }</span>
            </li>
        }
    };
    let note = match partition.leader {
        None => Some("No leader"),
        Some(_) => (partition.isr.len() < partition.replicas.len()).then_some("Out of sync"),
    };
    html! {
        <ul class="br-replicas">
            { for partition.replicas.iter().map(replica) }
            if let Some(note) = note { <li class="is-note">{ note }</li> }
        </ul>
    }
}

/// Draws the log, the listed records that are wide enough to see, and the groups' positions.
fn log(props: &PartitionsProps, partition: &Partition, ruler: Ruler, width_px: f64) -> Html {
    let (Some(start), Some(end)) = (partition.start_offset, end_offset(partition, &props.listing)) else {
        return Html::default();
    };
    let listed = || props.listing.rows.iter().filter(|row| row.partition == partition.partition);
    let slivers = listed().filter_map(|row| {
        let (left, right) = (ruler.x(end - row.offset), ruler.x(end - row.offset - 1));
        let class = classes!(key_class(row), (right - left > 5.0).then_some("is-wide"));
        (right - left > 2.0)
            .then(|| html! { <i {class} style={format!("left:{left:.1}px;width:{:.1}px", right - left - 1.0)} /> })
    });
    let first_listed = listed().map(|row| ruler.x(end - row.offset)).reduce(f64::min);
    let here = first_listed.filter(|x| !props.listing.is_live() && x + HERE_PX < width_px);
    let positions = positions_in(&props.groups, partition.partition);
    let labels: Vec<_> = positions.iter().map(|(group, position)| label(group, position)).collect();
    let lengths: Vec<_> = positions
        .iter()
        .zip(&labels)
        .map(|((_, it), (name, lag))| (it.lag, name.chars().count() + lag.len() + 1))
        .collect();
    let stalls = positions.iter().filter(|(_, position)| position.status == Some(Status::Stalled));
    let left = ruler.x(end - start);
    let has_text = first_listed.unwrap_or(width_px) - left > START_PX;
    html! {
        <div class="br-log">
            if start == end {
                <span class="is-empty">{ "Empty" }</span>
            } else {
                <span style={format!("left:{left:.0}px")}>if has_text { { format!("From offset {}", number(start)) } }</span>
            }
            { for slivers }
            { for stalls.map(|(_, it)| html! { <i class="is-stalled" style={format!("left:{:.0}px", ruler.x(it.lag) - 1.5)} /> }) }
            if let Some(x) = here { <em style={format!("left:{:.0}px", x + 3.0)}>{ "You are here" }</em> }
            { for ruler.marks(&lengths).iter().map(|it| mark(it, &positions, &labels, width_px)) }
        </div>
    }
}

/// Returns the groups that have a position in `partition`, with the worst status first.
pub(super) fn positions_in(groups: &[TopicGroup], partition: i32) -> Vec<(&TopicGroup, &Position)> {
    let all = groups.iter().flat_map(|group| group.positions.iter().map(move |position| (group, position)));
    all.filter(|(_, position)| position.partition == partition).collect()
}

/// Returns the group's name, and its lag with its status if that needs attention.
fn label(group: &TopicGroup, position: &Position) -> (String, String) {
    let status = position.status.filter(|status| *status >= Status::Stalled);
    let status = status.map(|status| format!(", {}", status.label().to_lowercase())).unwrap_or_default();
    (excerpt(&group.group, 24), number(position.lag) + &status)
}

fn mark(mark: &Mark, positions: &[(&TopicGroup, &Position)], labels: &[(String, String)], width_px: f64) -> Html {
    let ((group, position), (name, lag)) = (positions[mark.groups[0]], &labels[mark.groups[0]]);
    let all: Vec<_> =
        mark.groups.iter().map(|index| format!("{}: lag {}", labels[*index].0, labels[*index].1)).collect();
    let style = match mark.label {
        Label::Left => format!("right:{:.0}px", width_px - mark.x - MARK_PX / 2.0),
        _ => format!("left:{:.0}px", mark.x - MARK_PX / 2.0),
    };
    let class = classes!(
        (mark.label == Label::Left).then_some("is-left"),
        (position.status >= Some(Status::Stalled)).then_some("br-warn")
    );
    html! {
        <a {class} {style} href={group_address(&group.group)} title={all.join("\n")}>
            <Glyph name="mark" />
            <span class={classes!((mark.label == Label::Hidden).then_some("hide"))}>
                { name }{ " " }<b>{ lag }</b>if all.len() > 1 { { format!(" +{}", all.len() - 1) } }
            </span>
        </a>
    }
}
