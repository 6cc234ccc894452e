//! A member of a consumer group: its partitions, their committed offsets, and its buttons.

use lab_runtime::view::{Action, ProcessState};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::edit::SlowConsumer;
use crate::{
    base::icon::Icon,
    state::{
        context::{use_choose, use_lab},
        model::group::{Member, PartitionProgress},
        ui::{Selection, UiAction},
    },
    views::widgets::group::{count, list, member_description},
};

#[derive(Properties, PartialEq)]
pub struct MemberProps {
    pub member: Member,
    pub row: bool,
}

#[component]
pub fn MemberItem(props: &MemberProps) -> Html {
    let member = &props.member;
    let class = classes!("member", is_down_or_paused(member).then_some("gone"));
    let who = html! {
        <span class="who"><Pattern name={member.name.clone()} /><span class="of" title={member.name.clone()}>{ &member.name }</span>
            if member.leads { <span class="badge" data-word="group leader" title="The group leader: it assigns partitions to all members">{ "leader" }</span> }
            if member.is_classic { <span class="badge fault" title="This member still uses the classic protocol">{ "classic" }</span> }
            else if let Some(epoch) = member.epoch { <span class="badge" data-word="member epoch">{ format!("epoch {epoch}") }</span> }</span>
    };
    let buttons = html! { <MemberButtons member={member.clone()} /> };
    let body = if props.row {
        let reads = member.shares.iter().map(|share| html! {
            <span key={share.partition.to_string()} class={classes!("micro", "share", (!share.words.is_empty()).then_some("warn"))} title={numbers(share)}>
                <PartitionName share={share.clone()} />{ little_gauge(share) }<b>{ count(share.lag()) }</b></span>
        });
        html! { <div class="line">{ who }<span class="reads">{ for reads }{ committed(member) }if !member.words.is_empty() { <span class="micro dim">{ &member.words }</span> }</span>{ buttons }</div> }
    } else if member.shares.is_empty() {
        html! { <div class="line first">{ who }<span class="say-more">{ &member.words }</span>{ buttons }</div> }
    } else {
        let line = |(i, share): (usize, &PartitionProgress)| {
            html! {
                <div key={share.partition.to_string()} class={classes!("line", (i == 0).then_some("first"))}>
                    if i == 0 { { who.clone() } } else { <span></span> }
                    { cells(share) }
                    if i == 0 { { buttons.clone() } } else { <span></span> }
                </div>
            }
        };
        html! { <>{ for member.shares.iter().enumerate().map(line) }</> }
    };
    html! {
        <li {class} aria-label={format!("Consumer {}", member.name)} aria-description={member_description(member)} title={member.words.clone()}
            data-node={member.consumer.map(|id| id.to_string())} data-partitions={list(&member.shares)}>{ body }</li>
    }
}

/// Renders a group member's committed offset for the phone layout, which has space for only one number. Renders nothing
/// unless the member has exactly one partition, a committed offset for it, and no status text such as `leaving`.
fn committed(member: &Member) -> Html {
    match &member.shares[..] {
        [share] if share.committed >= 0 && member.words.is_empty() => {
            html! { <span class="micro one-offset" data-word="committed offset">{ format!("committed {}", share.committed) }</span> }
        }
        _ => Html::default(),
    }
}

pub fn is_down_or_paused(member: &Member) -> bool {
    matches!(member.process, ProcessState::Down | ProcessState::Paused)
}

/// Renders `share`, a consumer group's progress in one partition, as table cells: partition name, committed offset,
/// position, lag gauge and lag. The caller renders the cell that names the partition's owner.
pub fn cells(share: &PartitionProgress) -> Html {
    let number = |offset: i64| if offset < 0 { "–".to_owned() } else { offset.to_string() };
    html! {
        <>
            <PartitionName share={share.clone()} />
            <span class="n" data-word="committed offset">{ number(share.committed) }</span>
            if share.words.is_empty() { <span class="n">{ number(share.position) }</span><span>{ gauge(share) }</span> }
            else { <span class="warn over">{ &share.words }</span> }
            <span class="n"><b>{ count(share.lag()) }</b></span>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct PartitionNameProps {
    share: PartitionProgress,
}

#[component]
fn PartitionName(props: &PartitionNameProps) -> Html {
    let choose = use_choose();
    let partition = props.share.partition.clone();
    let name = partition.to_string();
    let onclick = Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Partition(partition.clone()))));
    // This is for the pointer only. Keyboard users select the partition on its log strip.
    html! { <span class="pick" {onclick}>{ name }</span> }
}

/// Formats a partition's progress, such as `orders-0: lag 4, committed offset 38, position 41`.
fn numbers(share: &PartitionProgress) -> String {
    let known = |word: &str, offset: i64| if offset < 0 { String::new() } else { format!(", {word} {offset}") };
    let words = if share.words.is_empty() { String::new() } else { format!(", {}", share.words) };
    let (committed, position) = (known("committed offset", share.committed), known("position", share.position));
    format!("{}: lag {}{committed}{position}{words}", share.partition, count(share.lag()))
}

/// Renders a compact gauge that shows only the lag, from the committed offset to the high watermark.
fn little_gauge(share: &PartitionProgress) -> Html {
    const RIGHT: f64 = 22.0;
    let stub = RIGHT - share.lag().unwrap_or(0).clamp(0, 8) as f64 * 2.5;
    html! {
        <svg width="24" height="12" aria-hidden="true">
            <path class="thin2" d={format!("M1 8.5H{RIGHT}")} fill="none" />
            if stub < RIGHT { <rect class="lag" x={stub.to_string()} y="3" width={(RIGHT - stub).to_string()} height="5.5" /> }
            <path class="stub" d={format!("M{stub} 9v-6")} /><path class="pole" d={format!("M{RIGHT} 2v9")} />
        </svg>
    }
}

/// Renders a small gauge of a group's progress in one partition. A short bar marks the committed offset, a pin the
/// consumer's position and a flag the high watermark; the lag is shaded.
fn gauge(share: &PartitionProgress) -> Html {
    const RECORDS: i64 = 6;
    const RIGHT: f64 = 104.0;
    let at = |offset: i64| RIGHT - (share.high_watermark - offset).clamp(0, RECORDS) as f64 * 16.0;
    let pin = at(share.position);
    let stub = if share.committed < 0 { RIGHT } else { at(share.committed) };
    let ticks: String = (0..=RECORDS).map(|i| format!("M{} 8v4.5", RIGHT - i as f64 * 16.0)).collect();
    html! {
        <svg width="112" height="19" aria-hidden="true">
            <path class="thin2" d={format!("M2 12.5H{RIGHT}")} fill="none" /><path class="thin2" d={ticks} />
            if stub < RIGHT { <rect class="lag" x={stub.to_string()} y="6" width={(RIGHT - stub).to_string()} height="6.5" /> }
            if share.committed >= 0 { <path class="stub" d={format!("M{stub} 13v-9")} /> }
            if share.position >= 0 { <path class="pin hollow" d={format!("M{pin} 12.5l-3.5-6.4a3.5 3.5 0 1 1 7 0z")} /> }
            <path class="pole" d={format!("M{RIGHT} 6v13")} /><path class="hw" d={format!("M{RIGHT} 13.5l-6 2.8l6 2.8z")} />
        </svg>
    }
}

#[derive(Properties, PartialEq)]
struct MemberButtonsProps {
    member: Member,
}

/// The buttons that start, resume, slow down, stop or kill a group member. An external client gets none, because Kafka
/// Lab does not control it. An application gets none here, because they are on its own card.
#[component]
fn MemberButtons(props: &MemberButtonsProps) -> Html {
    let lab = use_lab();
    let member = &props.member;
    let Some(consumer) = member.consumer.filter(|_| !member.is_application) else {
        return html! { <span class="acts"></span> };
    };
    let button = |verb: &str, icon: &'static str, class: &'static str, title: &'static str, action: Action| {
        let lab = lab.clone();
        let onclick = Callback::from(move |event: MouseEvent| {
            event.stop_propagation();
            // The button may disappear with its member, so move the focus to the group.
            let group = event.target_dyn_into::<Element>().and_then(|button| button.closest("section").ok().flatten());
            let add = group.and_then(|group| group.query_selector("header .btn").ok().flatten());
            if let Some(add) = add.and_then(|add| add.dyn_into::<HtmlElement>().ok()) {
                let _ = add.focus();
            }
            lab.act_or_notify(&action);
        });
        let label = format!("{verb} consumer {}", member.name);
        html! { <button key={label.clone()} class={classes!("act", class)} aria-label={label} {title} {onclick}><Icon name={icon} class="s" /></button> }
    };
    let remove = || {
        button(
            "Remove",
            "power",
            "",
            "Stop it cleanly: it commits its offsets or acknowledges its records, and leaves the group unless it has a group.instance.id",
            Action::RemoveConsumer { consumer },
        )
    };
    let kill = || {
        button(
            "Kill",
            "bolt",
            "fault",
            "Kill it: the coordinator notices when its session times out",
            Action::Kill { node: consumer },
        )
    };
    html! {
        <span class="acts">
            { match member.process {
                ProcessState::Down => button("Start", "play", "", "Restart it: without a group.instance.id it joins as a new member", Action::AddConsumer { consumer: Some(consumer) }),
                ProcessState::Paused => button("Resume", "play", "", "Resume the process (SIGCONT)", Action::Resume { node: consumer }),
                ProcessState::Stopping => kill(),
                ProcessState::Alive => html! { <><SlowConsumer {consumer} name={member.name.clone()} processing_ms={member.processing_ms} />{ remove() }{ kill() }</> },
            } }
        </span>
    }
}

#[derive(Properties, PartialEq)]
pub struct PatternProps {
    pub name: String,
}

/// A small square whose fill pattern, chosen from the first letter of the name, identifies a consumer group member
/// without relying on colour.
#[component]
pub fn Pattern(props: &PatternProps) -> Html {
    let index = props.name.bytes().next().map_or(0, |letter| usize::from(letter.wrapping_sub(b'A')) % 6);
    html! {
        <svg class="pattern" width="14" height="14" viewBox="0 0 14 14" aria-hidden="true">
            <rect x=".75" y=".75" width="12.5" height="12.5" rx="3" fill={format!("url(#member-{index})")} stroke="currentColor" stroke-width="1.5" />
        </svg>
    }
}
