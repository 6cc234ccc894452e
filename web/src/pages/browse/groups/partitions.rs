//! The table of a group's partitions, arranged by the member that owns them.

use lab_browse::groups::{Group, Kind, Member, Partition};
use yew::prelude::*;

use super::{MAX_NAME, is_problem, number_or_dash, status_label, trend};
use crate::{
    base::{
        icon::Glyph,
        route::{record_address, topic_address},
    },
    state::browse::format::{counted, excerpt, number},
};

/// The number of cells in the picture of a log.
const CELLS: i64 = 9;

pub(super) fn table(group: &Group, charted: Option<&Partition>, on_choose: &Callback<(String, i32)>) -> Html {
    let (kind, owned_by) = (group.summary.kind, |owner| group.partitions.iter().filter(move |it| it.owner == owner));
    let section = |key: &str, heading: Html, owner: Option<usize>| {
        html! {
            <tbody key={key}>
                <tr><th colspan="6" scope="rowgroup"><div>{ heading }</div></th></tr>
                { for owned_by(owner).map(|partition| row(partition, charted == Some(partition), on_choose)) }
            </tbody>
        }
    };
    let member = |(index, member): (usize, &Member)| section(&member.id, member_heading(member, kind), Some(index));
    // The members with a problem come first.
    let (first, rest): (Vec<_>, Vec<_>) =
        group.members.iter().enumerate().partition(|(index, _)| owned_by(Some(*index)).any(|it| is_problem(it.status)));
    let unowned = match kind {
        Kind::Share => "Shared by all members",
        Kind::OffsetsOnly => "Offsets that were committed without joining the group",
        _ => "Not assigned to a member",
    };
    let unowned = owned_by(None).next().map(|_| section("", html! { <b>{ unowned }</b> }, None));
    let hidden = group.partition_count - group.partitions.len();
    html! {
        <section class="ui-card gr-partitions" aria-label="Members and their partitions">
            <table class="br-table" aria-label={if kind.has_offsets() { "Partitions" } else { "Members" }}>
                if !group.partitions.is_empty() {
                    <thead><tr>
                        <th>{ "Partition" }</th>
                        <th class="is-number">{ if kind == Kind::Share { "Start offset" } else { "Committed" } }</th>
                        <th class="br-wide">{ "Log" }</th><th class="is-number">{ "End" }</th>
                        <th class="br-wide">{ "Trend" }</th><th class="is-number">{ "Lag" }</th>
                    </tr></thead>
                }
                { for unowned.into_iter().chain(first.into_iter().chain(rest).map(member)) }
            </table>
            if hidden > 0 {
                <p class="br-empty">{ format!("The table omits {} with less lag.", counted(hidden as i64, "partition")) }</p>
            } else if group.partitions.is_empty() && group.members.is_empty() {
                <p class="br-empty">{ "No members or offsets to show." }</p>
            }
        </section>
    }
}

fn member_heading(member: &Member, kind: Kind) -> Html {
    let count: usize = member.assignment.iter().map(|(_, partitions)| partitions.len()).sum();
    let topic = |(topic, partitions): &(String, Vec<i32>)| {
        format!(" · {topic} {}", partitions.iter().map(|index| index.to_string()).collect::<Vec<_>>().join(", "))
    };
    let assignment = match kind {
        Kind::Connect | Kind::Other => String::new(),
        // The rows cannot show an assignment in which members share partitions.
        Kind::Share if count > 0 => excerpt(&member.assignment.iter().map(topic).collect::<String>(), MAX_NAME),
        Kind::Streams => format!(" · {}", excerpt(&member.tasks.to_string(), MAX_NAME)),
        _ => format!(" · {}", counted(count as i64, "partition")),
    };
    let role = if member.instance_id.is_some() { "Static member" } else { "Member" };
    html! {
        <>
            <Glyph name="consumer" /><b>{ excerpt(member.name(), MAX_NAME) }</b>
            <span>{ format!(" {role} on {}{assignment}", excerpt(&member.host, MAX_NAME)) }</span>
            <code>{ " " }{ excerpt(&member.id, MAX_NAME) }</code>
        </>
    }
}

fn row(partition: &Partition, is_charted: bool, on_choose: &Callback<(String, i32)>) -> Html {
    let (name, key) = (partition.name(), (partition.topic.clone(), partition.partition));
    let waiting = partition.offset.zip(partition.log).filter(|(offset, log)| (log.start..log.end).contains(offset));
    html! {
        <tr key={name.clone()} class={is_problem(partition.status).then_some("is-problem")} data-partition={name.clone()}>
            <th scope="row"><a href={topic_address(&partition.topic)}>{ &name }</a>{ " " }{ status_label(partition.status) }</th>
            <td class="is-number">
                if let Some((offset, _)) = waiting {
                    <a href={record_address(&partition.topic, partition.partition, offset)} title="Open the next record">{ number(offset) }</a>
                } else {
                    { number_or_dash(partition.offset) }
                }
            </td>
            <td class="br-wide">{ log(partition) }</td>
            <td class="is-number">{ number_or_dash(partition.log.map(|log| log.end)) }</td>
            <td class="br-wide">{ trend(&partition.trend, partition.status) }</td>
            <td class="is-number">
                if let Some(lag) = partition.lag {
                    <button aria-pressed={is_charted.to_string()} title={format!("Show the chart of {name}")}
                        onclick={on_choose.reform(move |_| key.clone())}>{ number(lag) }</button>
                } else {
                    { "–" }
                }
            </td>
        </tr>
    }
}

/// Draws the end of the log, with a mark between the offsets that are committed and those that are waiting.
fn log(partition: &Partition) -> Html {
    let Some((offset, log)) = partition.offset.zip(partition.log) else { return Html::default() };
    let offset = offset.max(log.start).min(log.end);
    let (read, waiting) = (offset - log.start, log.end - offset);
    let is_cut = waiting > CELLS - 2;
    html! {
        <div class="gr-log" aria-hidden="true">
            { cells("is-read", read.min(if is_cut { 2 } else { CELLS - waiting })) }
            <em><Glyph name="mark" /></em>
            if is_cut {
                { cells("", 3) }<span>{ format!("{} more", number(waiting - 4)) }</span>{ cells("", 1) }
            } else {
                { cells("", waiting) }
            }
        </div>
    }
}

pub(super) fn cells(class: &'static str, count: i64) -> Html {
    (0..count).map(|_| html! { <i {class} /> }).collect()
}
