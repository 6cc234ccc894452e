//! Consumer groups: the members with their partitions, the committed offsets, and the rebalance state. Drawn as a card
//! under the brokers, or as rows where space is short.

use lab_runtime::view::{Action, GroupType};
use yew::prelude::*;

use super::{
    member::{MemberItem, cells, is_down_or_paused},
    share,
};
use crate::{
    base::icon::{Hotkey, Icon},
    state::{
        context::use_lab,
        model::group::{Group, Member},
    },
    views::widgets::group::{add_label, count, epoch, labelled, status},
};

/// The height in pixels of the header of a consumer group's card.
const HEAD: f64 = 35.0;
const STEP: f64 = 18.0;
const NAMES: f64 = 16.0;
const FIRST: f64 = 24.0;
const NEXT: f64 = 17.0;
const END: f64 = 6.0;
/// The width in pixels reserved for a member's name when a consumer group is drawn with one line per member.
const MEMBER_WIDTH: f64 = 164.0;
const PARTITION_WIDTH: f64 = 98.0;
/// The vertical gap in pixels between the cards of two consumer groups.
pub const GAP: f64 = 8.0;

/// Returns the height in pixels of the card that shows the consumer `group`, if the card is `width` pixels wide. The
/// height includes a line reserved for the rebalance status. If `row` is set, the card has the compact form, with one
/// line per member instead of one per partition.
pub fn height(group: &Group, row: bool, width: f64) -> f64 {
    let a_line = if row { ((width - MEMBER_WIDTH) / PARTITION_WIDTH).floor().max(1.0) as usize } else { 1 };
    let lines = |shares: usize| shares.div_ceil(a_line).saturating_sub(1) as f64 * NEXT;
    // A member that is down or paused needs a line for its session timeout.
    let note_height = |m: &Member| if row && is_down_or_paused(m) && !m.shares.is_empty() { NEXT } else { 0.0 };
    let rows: f64 = group.members.iter().map(|m| FIRST + lines(m.shares.len()) + note_height(m)).sum();
    let unread = if row { group.unread.len().div_ceil(2) } else { group.unread.len() } as f64 * NEXT;
    let names = if row || group.group_type == GroupType::Share { 0.0 } else { NAMES };
    HEAD + STEP + names + rows + unread + group.share_partitions.len() as f64 * share::LINE + END
}

#[derive(Properties, PartialEq)]
pub struct GroupProps {
    pub group: Group,
    /// Whether this is the first consumer group on the page. Only the first group's "Add consumer" button shows the
    /// keyboard shortcut. The other groups' buttons include the group id in their screen reader label.
    pub first: bool,
    /// Whether to draw the group compactly, with one line per member instead of one line per assigned partition. The
    /// compact form is used where space is short: in the diagram's Partitions and Fleet layouts, on phones, and for
    /// groups with many members.
    #[prop_or_default]
    pub row: bool,
}

#[component]
pub fn GroupCard(props: &GroupProps) -> Html {
    let group = &props.group;
    let calm = group.step.is_empty();
    let is_share = group.group_type == GroupType::Share;
    let (noun, term) = if is_share { ("Share group", "share group") } else { ("Group", "consumer group") };
    let words = match (group.coordinator, group.assignment_epoch) {
        (Some(broker), _) if calm => format!("{}, coordinator broker {broker}", epoch(group)),
        (Some(_), Some(target)) => format!("epoch {}, assignment epoch {target}", group.generation),
        (Some(_), None) => epoch(group),
        (None, _) if calm => "no members yet".into(),
        (None, _) => String::new(),
    };
    let class = classes!(
        "card",
        "clients",
        "group",
        props.row.then_some("as-row"),
        group.assignment_epoch.map(|_| "has-epochs")
    );
    let members = group
        .members
        .iter()
        .map(|member| html! { <MemberItem key={member.name.clone()} member={member.clone()} row={props.row} /> });
    let card = html! {
        <section {class}>
            <header>
                <h2 data-word={term}>{ format!("{noun} {}", group.id) }</h2>
                if !calm || group.coordinator.is_some() { <span class={classes!("badge", (!calm).then_some("fault"))} data-word="rebalance">{ group.state.name() }</span> }
                <span class="micro words dim" data-word={group.coordinator.map(|_| group.epoch_name())} title={words.clone()}>{ words }</span>
                <span class="end"><b class="micro">{ format!("lag {}", count(group.lag)) }</b>{ group.status.map(|it| status(it, "badge", "fault")) }<Add group={group.clone()} first={props.first} /></span>
            </header>
            if !calm { <p class="micro warn step">{ &group.step }</p> }
            if is_share { <div>{ for group.share_partitions.iter().map(share::line) }</div> } else if !props.row {
                <p class="line names" aria-hidden="true"><span></span><span></span><span class="n" data-word="committed offset">{ "committed" }</span><span class="n" data-word="position">{ "position" }</span><span data-word="committed offset">{ "committed to HW" }</span><span class="n" data-word="lag">{ "lag" }</span><span></span></p>
            }
            <ul class="members" aria-label={format!("Members of {}", group.id)}>{ for members }</ul>
            if !props.row {
                { for group.unread.iter().map(|share| html! {
                    <div key={share.partition.to_string()} class="line unread"><span class="warn">{ "none" }</span>{ cells(share) }</div>
                }) }
            } else if !group.unread.is_empty() {
                <p class="micro warn unread">{ for group.unread.iter().map(|share| html! { <span key={share.partition.to_string()}>{ format!("{} {}", share.partition, share.words) }</span> }) }</p>
            }
        </section>
    };
    labelled(group, card)
}

#[derive(Properties, PartialEq)]
struct AddProps {
    group: Group,
    first: bool,
}

/// The button that starts another member of the group.
#[component]
fn Add(props: &AddProps) -> Html {
    let lab = use_lab();
    let live = lab.is_live();
    // On an attached cluster, consumers are started outside the lab.
    if lab.no_faults().is_some() {
        return Html::default();
    }
    // The simulator can copy a consumer, but not an application.
    let like = props.group.members.iter().filter(|member| !member.is_application).find_map(|member| member.consumer);
    let another = match props.group.spare {
        Some(id) => Some(Action::AddConsumer { consumer: Some(id) }),
        // A lesson fixes the number of consumers.
        None if live || lab.lesson().is_some() => None,
        None => like.map(|like| Action::AnotherConsumer { like }),
    };
    let label = add_label(&props.group, !props.first);
    let title = if another.is_some() || live {
        "Start another member of this group"
    } else {
        "Every consumer of this group is already running"
    };
    let topic = props.group.partitions().next().map_or_else(|| "TOPIC".into(), |name| name.topic.to_string());
    let command = match (props.group.group_type, &props.group.id) {
        (GroupType::Share, id) => format!("kafka-lab kafka-console-share-consumer --topic {topic} --group {id}"),
        (_, id) => format!("kafka-lab consume {topic} --group {id}"),
    };
    let disabled = another.is_none() && !live;
    let onclick = Callback::from(move |_| {
        // A lesson starts its consumers itself.
        if live && lab.lesson().is_none() {
            return lab.notify_error(format!(
                "On a real cluster, consumers are your own programs. To start another, run: {command}"
            ));
        }
        lab.act_or_notify(another.as_ref().unwrap_or(&Action::AddConsumer { consumer: None }));
    });
    html! {
        <button class="btn low" aria-label={label} {title} {onclick} {disabled} data-press={props.first.then_some("Add consumer")}>
            <Icon name="plus" class="xs" />{ "Add" }if props.first { <Hotkey name="A" /> }</button>
    }
}
