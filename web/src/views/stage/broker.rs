//! A broker's card: its state, its replicas as log strips, and its waiting requests.

use std::rc::Rc;

use lab_common::{
    id::{NodeId, TopicPartition},
    sorted::SortedMap,
};
use lab_runtime::{
    seam::Time,
    trace::EventKind,
    view::{ClusterView, Headline, NodeState, NodeView, ProcessState},
};
use yew::prelude::*;

use super::{
    ProcessButtons,
    edit::use_editing,
    geometry::Density,
    reassign::{drag_handle, move_button},
};
use crate::{
    base::icon::{Crown, Icon},
    state::{
        context::use_choose,
        lab::Lab,
        model::{self, Role, Strip},
        ui::{Layout, Selection, UiAction, UiDispatcher},
    },
    views::widgets::log::{interactive::Log, size::Size, strip::LogStrip},
};

/// The data shown on a broker's card, which is the box that represents the broker in the cluster diagram.
#[derive(Clone, PartialEq)]
pub struct Card {
    id: NodeId,
    process: ProcessState,
    condition: NodeState,
    fenced: bool,
    description: String,
    strips: Vec<Strip>,
    /// The number of this broker's replicas that its card does not show. It is the N of the card's "+N" button.
    more: usize,
    unfolded: bool,
    flat: bool,
    picked_partition: TopicPartition,
    /// Whether this broker is assigned a replica of the selected partition. If so, a card with no replica to draw says
    /// that the broker has not opened the partition yet.
    awaits_picked: bool,
    has_assignments: bool,
    foot: AttrValue,
    /// Whether `foot` only counts the partitions that the broker leads.
    counts_leaders: bool,
    /// The ids of the groups for which this broker is the group coordinator.
    coordinates: Vec<String>,
    /// One label for each transactional id whose transaction coordinator is this broker. A label holds the id and its
    /// transaction state, as in `shop Ongoing`.
    transactions: Vec<String>,
}

/// Collects the data for a broker's card, its box in the cluster diagram. `shown` selects the partitions to draw from
/// `headlines`, which summarizes them all.
///
/// `foot` is the card's bottom line. If empty, it defaults to the broker's delayed Produce requests, or else to the
/// number of partitions that the broker leads.
pub fn card(view: &ClusterView, node: &NodeView, headlines: &[Headline], shown: &Shown, foot: AttrValue) -> Card {
    let held = headlines.iter().filter(|h| view.replica(node.id, &h.partition.name).is_some()).count();
    let records =
        |h: &Headline| if h.partition.name == shown.picked || !shown.flat { Size::BIG.cells() as usize } else { 0 };
    let drawn = shown.partitions.iter().filter_map(|at| headlines.get(*at));
    let strips: Vec<Strip> = drawn.filter_map(|h| model::strip(view, h, node.id, records(h))).collect();
    let condition = view.state_of(node);
    Card {
        id: node.id,
        process: node.process,
        condition,
        fenced: model::fenced(view, node.id),
        description: model::broker_description(view, node, headlines),
        more: held.saturating_sub(strips.len()),
        strips,
        picked_partition: shown.picked.clone(),
        awaits_picked: headlines
            .iter()
            .any(|h| h.partition.name == shown.picked && h.partition.replicas.contains(&node.id)),
        has_assignments: headlines.iter().any(|h| h.partition.replicas.contains(&node.id)),
        unfolded: shown.unfolded,
        flat: shown.flat,
        coordinates: model::group::coordinated_by(view, node.id),
        transactions: node.broker.iter().flat_map(|broker| &broker.transactions).map(model::state_label).collect(),
        counts_leaders: foot.is_empty() && held > 0 && node.broker.as_ref().is_some_and(|it| it.delayed_produces == 0),
        foot: if foot.is_empty() { healthy_footer(node, headlines) } else { foot },
    }
}

/// The subset of the cluster's partitions whose replicas are drawn on the broker cards. All brokers use the same
/// subset.
pub struct Shown {
    picked: TopicPartition,
    /// The partitions whose replicas are drawn, as ascending indices into the list of partitions that was passed to
    /// `Shown::new`.
    partitions: Vec<usize>,
    unfolded: bool,
    flat: bool,
}

impl Shown {
    /// Chooses at most `density.replicas` of the partitions in `headlines` to draw on the brokers' cards. Prefers the
    /// selected partition (`picked`), then the rest of its topic; empty internal partitions come last. `unfolded` is
    /// whether the user has expanded the cards.
    pub fn new(headlines: &[Headline], picked: &TopicPartition, density: Density, unfolded: bool) -> Self {
        let near = |at: &usize| {
            let Headline { partition, log_end_offset, .. } = &headlines[*at];
            let is_unused = model::is_internal(partition) && *log_end_offset == 0;
            (partition.name != *picked, partition.name.topic != picked.topic, is_unused, *at)
        };
        let mut partitions: Vec<usize> = (0..headlines.len()).collect();
        partitions.sort_by_key(near);
        partitions.truncate(density.replicas);
        partitions.sort_unstable();
        Self { picked: picked.clone(), partitions, unfolded, flat: density.flat }
    }
}

/// The maximum number of partitions that a broker's card shows when the user expands it with the "+N" button. If the
/// broker hosts more, that button instead switches the diagram to the Fleet layout, a matrix of brokers and partitions.
pub const MAX_PARTITIONS: usize = 12;

/// Returns the bottom line of a healthy broker's card: a failed log directory, its delayed Produce requests, or else
/// how many partitions it leads, as in "leads 2 of 3". Empty if the broker hosts no partition.
fn healthy_footer(node: &NodeView, headlines: &[Headline]) -> AttrValue {
    let Some(broker) = &node.broker else { return AttrValue::default() };
    if let Some(failed) = broker.directories.iter().find(|directory| directory.is_offline) {
        return format!("{} {}", failed.path, model::directories::state(failed)).into();
    }
    // Fetch requests wait all the time, so only a waiting producer is worth showing.
    let mut waiting = broker.parked.iter().take(broker.delayed_produces);
    if let Some(parked) = waiting.next() {
        let more = waiting.count();
        return if more > 0 { format!("{parked}, and {more} more waiting").into() } else { parked.clone().into() };
    }
    let leads = headlines.iter().filter(|h| h.partition.leader == node.id.0).count();
    let holds = headlines.iter().filter(|h| h.partition.replicas.contains(&node.id)).count();
    if holds == 0 {
        return AttrValue::default();
    }
    format!("leads {leads} of {holds}").into()
}

/// Returns the text at the bottom of each unhealthy broker's card, by broker id. The text says what happened to the
/// broker and when. For example, "killed 12.431, fenced 20.904" means that the broker was killed at 12.431 s and fenced
/// at 20.904 s. Events after `now` are ignored.
pub fn fault_footers(view: &ClusterView, lab: &Lab, now: Time) -> SortedMap<NodeId, AttrValue> {
    let unwell = model::brokers(view).filter(|(node, _)| view.state_of(node) != NodeState::Alive);
    lab.history(|history| {
        let words = |id: NodeId| {
            let befell = history.outage_cause(id, now);
            let fenced = history.until(now).iter().rev().find(|event| {
                matches!(event.kind, EventKind::BrokerFenced { broker, .. } if broker == id)
                    && befell.is_none_or(|befell| befell.at <= event.at)
            });
            let fenced = fenced.filter(|_| model::fenced(view, id));
            let both = [befell, fenced].into_iter().flatten().map(|event| {
                let word = match event.kind {
                    EventKind::BrokerFenced { .. } => "fenced",
                    EventKind::Killed => "killed",
                    EventKind::PowerLost => "lost power",
                    EventKind::DiskFailed => "disk failed",
                    EventKind::Paused => "paused",
                    _ => "stopped",
                };
                format!("{word} {}.{:03}", event.at.as_ms() / 1000, event.at.as_ms() % 1000)
            });
            AttrValue::from(both.collect::<Vec<_>>().join(", "))
        };
        unwell.map(|(node, _)| (node.id, words(node.id))).collect()
    })
}

#[derive(Properties, PartialEq)]
pub struct BrokerProps {
    pub card: Card,
    /// The card's position and size, as CSS.
    pub style: String,
    pub is_narrow: bool,
    pub picked: bool,
}

#[component]
pub fn Broker(props: &BrokerProps) -> Html {
    let choose = use_choose();
    let card = &props.card;
    let pick = {
        let (choose, id) = (choose.clone(), card.id);
        Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Node(id))))
    };
    let (style, is_narrow, can_move) = (props.style.clone(), props.is_narrow, use_editing().moves_replicas);
    let class = classes!(
        "card",
        "broker",
        card.condition.name(),
        props.picked.then_some("sel"),
        is_narrow.then_some("sb-narrow")
    );
    html! {
        <section {class} role="group" aria-label={format!("Broker {}", card.id)} aria-description={card.description.clone()}
            data-node={card.id.to_string()} data-state={card.condition.name()} {style}>
            <header>
                { ring(card.condition) }
                <button class="name" onclick={pick} aria-label={format!("Inspect broker {}", card.id)}>{ format!("Broker {}", card.id) }</button>
                { state_badges(card) }
                <span class="end">
                    if card.process != ProcessState::Down { <ProcessButtons node={card.id} kind="broker" process={card.process} narrow={card.condition != NodeState::Alive} /> }
                </span>
            </header>
            <div role="group" aria-label={format!("Replicas on broker {}", card.id)} data-roving="vertical">
                { for card.strips.iter().enumerate().map(|(i, strip)| html! {
                    <Replica key={strip.partition.to_string()} strip={strip.clone()} big={strip.partition == card.picked_partition} flat={card.flat} first={i == 0} {is_narrow} />
                }) }
            </div>
            if card.strips.is_empty() {
                <p class="empty micro">{ empty_text(card, can_move) }</p>
            }
            <div class="foot">
                // A transaction's state needs the space, and the crowns already show what the broker leads.
                if card.transactions.is_empty() || !card.counts_leaders {
                    <span title={card.foot.clone()} data-word={card.counts_leaders.then_some("leader")}>{ &card.foot }</span>
                }
                if !card.coordinates.is_empty() {
                    <span class="badge line coordinates" data-word="coordinator" title={format!("It coordinates {}: it leads the partition of __consumer_offsets that their names hash to", card.coordinates.join(", "))}>
                        <Icon name="coordinator" class="xs" />{ card.coordinates.join(", ") }</span>
                }
                if !card.transactions.is_empty() {
                    <span class="badge line coordinates sb-transactions" data-word="transaction coordinator" title={format!("It coordinates transactional ids: {}", card.transactions.join(", "))}>
                        { card.transactions.join(", ") }</span>
                }
                { more(card, &choose) }
                if card.process == ProcessState::Down {
                    <span class="push"><ProcessButtons node={card.id} kind="broker" process={card.process} /></span>
                }
            </div>
        </section>
    }
}

/// Returns the text that explains why a broker's card shows no replica. `can_move` is whether the user may reassign
/// replicas, in which case the text for an empty broker suggests doing so.
fn empty_text(card: &Card, can_move: bool) -> String {
    match card.more {
        _ if card.awaits_picked => format!("has not opened {} yet", card.picked_partition),
        0 if card.has_assignments => "has not opened its replicas".into(),
        0 if can_move => "No replicas. Kafka does not move any by itself: drag one here, or use Move.".into(),
        _ => "holds none of the partitions shown".into(),
    }
}

/// Renders the button that shows ("+N") or hides ("−") a broker's remaining partitions, if there are any. With more
/// than `MAX_PARTITIONS`, it instead switches to the Fleet layout, a matrix of brokers and partitions.
fn more(card: &Card, choose: &UiDispatcher) -> Html {
    if card.more == 0 && !card.unfolded {
        return Html::default();
    }
    let in_matrix = card.more + card.strips.len() > MAX_PARTITIONS;
    let (choose, unfolded) = (choose.clone(), card.unfolded);
    let onclick = Callback::from(move |_| {
        choose.dispatch(if in_matrix { UiAction::Layout(Layout::Fleet) } else { UiAction::Unfold(!unfolded) });
    });
    let (mark, name) = match card.more {
        0 => ("−".to_owned(), format!("Show fewer partitions of broker {}", card.id)),
        more => (
            format!("+{more}"),
            if more == 1 {
                format!("Show one more partition of broker {}", card.id)
            } else {
                format!("Show {more} more partitions of broker {}", card.id)
            },
        ),
    };
    html! { <button class="btn low more" aria-label={name.clone()} title={name} {onclick}>{ mark }</button> }
}

/// Renders a node's status icon: a ring with a dot when it is running, a cross when it is down, two bars when it is
/// paused, and nothing when it is starting or its state is unknown.
pub fn ring(condition: NodeState) -> Html {
    let inner = match condition {
        NodeState::Down => {
            html! { <><circle class="ring off" cx="7" cy="7" r="5.25" /><path d="m4.5 4.5 5 5m0-5-5 5" stroke="var(--ink-2)" stroke-width="1.5" /></> }
        }
        NodeState::Paused => {
            html! { <><circle class="ring off" cx="7" cy="7" r="5.25" /><path d="M5.6 5v4M8.4 5v4" stroke="var(--ink-2)" stroke-width="1.5" /></> }
        }
        NodeState::Starting | NodeState::Unknown => html! { <circle class="ring off" cx="7" cy="7" r="5.25" /> },
        _ => {
            html! { <><circle class="ring" cx="7" cy="7" r="5" stroke-dasharray="25 6.4" /><circle cx="7" cy="7" r="1.8" fill="var(--ok)" /></> }
        }
    };
    html! { <svg width="14" height="14" viewBox="0 0 14 14" aria-hidden="true">{ inner }</svg> }
}

/// Renders a broker's state as text badges such as DOWN and FENCED, so that no state is conveyed by colour or pattern
/// alone.
fn state_badges(card: &Card) -> Html {
    let fenced = || html! { <span class="badge line" data-word="fenced">{ "FENCED" }</span> };
    html! {
        <>
            { match card.condition {
                NodeState::Down => html! { <span class="badge fault">{ "DOWN" }</span> },
                NodeState::Alive => Html::default(),
                NodeState::Fenced => fenced(),
                state => html! { <span class="badge line">{ state.name().to_ascii_uppercase() }</span> },
            } }
            // Only one badge fits beside the buttons of a running process. The footer shows both states.
            if card.fenced && card.condition == NodeState::Down { { fenced() } }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub struct ReplicaProps {
    pub strip: Strip,
    pub big: bool,
    /// Whether to draw the replica's name and log on one line, to save height. Ignored if `big` is set, as it is for
    /// the selected partition.
    pub flat: bool,
    /// Whether this is the first replica on its broker's card. Keyboard navigation with Tab stops only at the first
    /// replica.
    pub first: bool,
    pub is_narrow: bool,
}

#[component]
fn Replica(props: &ReplicaProps) -> Html {
    let choose = use_choose();
    let strip = &props.strip;
    let onclick = {
        let (choose, partition) = (choose.clone(), strip.partition.clone());
        Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Partition(partition.clone()))))
    };
    let name: Rc<str> = strip.partition.to_string().into();
    let class = classes!(
        "replica",
        if props.big { "big" } else { "little" },
        props.big.then_some("sel"),
        (props.flat && !props.big).then_some("flat"),
        strip.reassignment
    );
    let fitted = |size: Size| if props.is_narrow { size.narrowed() } else { size };
    let little = if props.flat { Size::FLAT } else { fitted(Size::LOW) };
    let handle = drag_handle(strip, use_editing());
    let offsets = strip.offsets();
    html! {
        <div {class} data-partition={name.to_string()} data-replica={handle}>
            <button class="head" onclick={onclick.clone()} tabindex={if props.first { "0" } else { "-1" }}>
                if strip.role == Role::Leader { <Crown /> }
                if strip.was_leader { <Crown was=true /> }
                <span class="nm">{ name.to_string() }</span>
                if let Some(place) = strip.place.as_ref().filter(|_| !props.flat || props.big) { <span class="sb-place dim" title={place.clone()}>{ place }</span> }
                <span class="end">
                    if let Some(state) = strip.reassignment {
                        <span class="badge lead">{ state }</span>
                    } else if props.big {
                        if strip.role != Role::Out && !strip.under_min { <svg width="11" height="11" viewBox="0 0 11 11" aria-hidden="true" data-word="in-sync replicas"><path class="tick" d="M2 5.8 4.5 8.3 9 3" /></svg> }
                        <span data-word="in-sync replicas" class={strip.under_min.then_some("warn")}>{ &strip.isr }</span>
                    } else if !props.flat {
                        <span class="dim"><span data-word="high watermark">{ format!("HW {}\u{2002}", strip.high_watermark) }</span><span data-word="log end offset">{ "LEO " }</span>{ strip.log_end }</span>
                    }
                </span>
                <span class="hide">{ format!(" on broker {}, {}, {offsets}", strip.broker, strip.isr) }</span>
            </button>
            if props.big {
                <Log strip={strip.clone()} size={fitted(Size::BIG)} {onclick} />
                { move_button(strip) }
            } else {
                // A click on the log also selects the partition.
                <div class="sb-strip" {onclick}><LogStrip strip={strip.clone()} size={little} /></div>
            }
        </div>
    }
}
