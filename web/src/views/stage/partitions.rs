//! The Partitions layout: the replicas of one partition stacked on one offset axis, so that lag is visible as a gap.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{BrokerView, ClusterView, ConsumerView, Headline, NodeView, PositionView, ProcessState};
use yew::prelude::*;

use super::{
    ProcessButtons, ProduceForm,
    consumers::lag,
    controllers::{self, HexMark},
    edit::{Editing, slow_button, use_editing},
    flights,
    groups::GroupCard,
    links::links,
    rack::{RackGroup, brokers_text},
    reassign::{drag_handle, move_button},
};
use crate::{
    base::icon::{Crown, Icon},
    state::{
        context::{use_choose, use_lab},
        lab::Snapshot,
        model::{self, Role, Strip, rack::Rack},
        ui::{Selection, Ui, UiAction},
    },
    views::widgets::{
        chip::Chip,
        group::use_groups,
        log::{interactive::Log, size::Size, strip::LogStrip},
    },
};

#[derive(Properties, PartialEq)]
pub struct PartitionsProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

#[component]
pub fn Partitions(props: &PartitionsProps) -> Html {
    let (view, ui) = (&props.snapshot.view, &props.ui);
    let headlines = model::headlines(view);
    let is_picked = |h: &&Headline| h.partition.name == ui.partition;
    let picked = headlines.iter().find(is_picked).or(headlines.first());
    let others = headlines.iter().filter(|h| picked.is_none_or(|p| p.partition != h.partition));
    html! {
        <div class="plist">
            <Quorum view={view.clone()} />
            { links(view) }
            if let Some(headline) = picked {
                <Stacked view={view.clone()} headline={headline.clone()} background={props.snapshot.background} />
                if Editing::of(&props.snapshot).moves_replicas { { other_brokers(view, &headlines, headline) } }
            }
            { racks(view) }
            <div class="two">
                { for others.map(|headline| html! { <Little key={headline.partition.name.to_string()} view={view.clone()} headline={headline.clone()} /> }) }
            </div>
            <Clients snapshot={props.snapshot.clone()} topic={ui.partition.topic.clone()} />
        </div>
    }
}

/// Renders the brokers that have no replica of the selected partition `picked`, so that a replica can be dragged onto
/// them. `headlines` lists all partitions.
fn other_brokers(view: &ClusterView, headlines: &[Headline], picked: &Headline) -> Html {
    let others = model::brokers(view).filter(|(node, _)| !picked.partition.replicas.contains(&node.id));
    let row = |(node, broker): (&NodeView, &BrokerView)| {
        let held = match broker.replicas.is_empty() {
            true => "no replicas".to_owned(),
            false => format!("no replica of {}", picked.partition.name),
        };
        html! {
            <section key={node.id.0} class="card row" role="group" aria-label={format!("Broker {}", node.id)}
                aria-description={model::broker_description(view, node, headlines)} data-node={node.id.to_string()}>
                <b>{ format!("Broker {}", node.id) }</b>
                <span class="micro dim">{ format!("{}, {held}", view.state_of(node).name()) }</span>
                <span class="push"><ProcessButtons node={node.id} kind="broker" process={node.process} /></span>
            </section>
        }
    };
    let rows: Vec<Html> = others.map(row).collect();
    html! { if !rows.is_empty() { <div class="two">{ for rows }</div> } }
}

fn racks(view: &ClusterView) -> Html {
    let racks: Vec<Rack> = model::rack::racks(view).into_iter().filter(|rack| rack.name.is_some()).collect();
    let group = |rack: &Rack| html! { <RackGroup rack={rack.clone()}><p class="small mid">{ brokers_text(rack) }</p></RackGroup> };
    html! { if !racks.is_empty() { <div class="two">{ for racks.iter().map(group) }</div> } }
}

#[derive(Properties, PartialEq)]
pub struct ViewProps {
    pub view: Rc<ClusterView>,
}

/// Renders the controller quorum in a single row. The row shows each controller with its buttons (such as Stop and
/// Kill), the quorum epoch, and the range of metadata log offsets that the brokers have reached.
#[component]
pub fn Quorum(props: &ViewProps) -> Html {
    let view = &props.view;
    let replayed: Vec<i64> = model::brokers(view).map(|(_, b)| b.metadata_offset).collect();
    let replayed = match (replayed.iter().min(), replayed.iter().max()) {
        (Some(least), Some(most)) if least == most => format!("metadata {most} on every broker"),
        (Some(least), Some(most)) => format!("metadata {least} to {most} on the brokers"),
        _ => String::new(),
    };
    html! {
        <section class="card row" role="group" aria-label="Controllers" aria-description={controllers::quorum_description(view)}>
            <h3 data-word="controller">{ "Controllers" }</h3>
            { for model::controllers(view).map(|node| {
                let hex = controllers::hex(view, node);
                html! {
                    <span key={node.id.0} role="group" aria-label={format!("Controller {}", node.id)} aria-description={controllers::description(&hex)}
                        data-node={node.id.to_string()} data-state={hex.role} style="display:flex;align-items:center">
                        <HexMark hex={hex.clone()} picked=false width=36.0 />
                        <ProcessButtons node={node.id} kind="controller" process={node.process} />
                    </span>
                }
            }) }
            <span class="micro mid push" data-word="quorum epoch">{ format!("quorum epoch {}", controllers::epoch(view)) }</span>
            <span class="micro dim">{ replayed }</span>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct StackedProps {
    view: Rc<ClusterView>,
    headline: Headline,
    background: bool,
}

const LEFT: f64 = 148.0;
const ROW: f64 = 88.0;
const ROWS_TOP: f64 = 56.0;
/// The height in pixels of the row that shows one consumer's position and lag. These rows are drawn above the
/// partition's replica logs.
const READER: f64 = 26.0;

#[component]
fn Stacked(props: &StackedProps) -> Html {
    let (view, h, editing) = (&props.view, &props.headline, use_editing());
    let p = &h.partition;
    let name = p.name.clone();
    let strips: Vec<(usize, Strip)> = p
        .replicas
        .iter()
        .enumerate()
        .filter_map(|(i, id)| Some((i, model::strip(view, h, *id, Size::KEYS.cells() as usize)?)))
        .collect();
    let readers = readers(view, &name);
    let top = ROWS_TOP + READER * readers.len().saturating_sub(1) as f64;
    let height = top + ROW * strips.len() as f64 + 4.0;
    let leader =
        if p.leader < 0 { "no leader".into() } else { format!("leader {}, epoch {}", p.leader, p.leader_epoch) };
    let axis_words = match strips.iter().any(|(_, strip)| Size::KEYS.is_off_axis(strip)) {
        true => "a replica that is far behind is not on the offset axis",
        false => "all replicas share one offset axis; each keeps its own HW",
    };
    let row_of = |id: NodeId| strips.iter().position(|(_, s)| s.broker == id);
    html! {
        <section class="card">
            <header>
                if p.leader >= 0 { <Crown /> }
                <h2>{ name.to_string() }</h2>
                <span class={classes!("badge", if p.leader < 0 { "fault" } else { "lead" })}>{ leader }</span>
                <span class={classes!("badge", ((p.isr.len() as i32) < p.min_insync_replicas).then_some("fault"))}>{ model::isr_label(p) }</span>
                <span class="end micro" style="padding-right:6px">{ axis_words }</span>
            </header>
            <div style={format!("position:relative;height:{height}px")}>
                <svg width="738" height={height.to_string()} style="position:absolute;left:0;top:0" aria-hidden="true">
                    { axis(h, &strips, &readers, height) }
                    { bracket(&strips, top) }
                    { arriving(view, &row_of, props.background, top) }
                </svg>
                { for strips.iter().enumerate().map(|(row, (i, strip))| replica(view, strip, *i, top + ROW * row as f64, editing)) }
            </div>
        </section>
    }
}

/// Renders the offset axis shared by a partition's replica logs (`strips`), in a drawing `height` pixels tall. A
/// vertical line marks the high watermark. Each consumer's position and lag appear above the axis.
fn axis(h: &Headline, strips: &[(usize, Strip)], readers: &[(ConsumerView, PositionView)], height: f64) -> Html {
    // Use the replica with the highest log end offset, because one far behind is drawn off the shared axis.
    let Some((_, any)) = strips.iter().max_by_key(|(_, strip)| strip.log_end) else { return Html::default() };
    let size = Size::KEYS;
    let x = |offset: i64| LEFT + size.x(any, offset);
    let from = size.first(any).max(0);
    let numbers = (from..=any.axis_end).map(|offset| {
        let class = classes!("axis", (offset == h.high_watermark).then_some("b"));
        html! { <text key={offset} {class} x={(x(offset) + 10.5).to_string()} y="40">{ offset }</text> }
    });
    let down = READER * readers.len().saturating_sub(1) as f64;
    html! {
        <>
            <g transform={format!("translate(0 {down})")}>
                <text class="t d" x="14" y="40">{ "offset" }</text>
                { for numbers }
                <path class="thin" d={format!("M{} 48H{}", LEFT - 6.0, LEFT + size.width() + 26.0)} />
            </g>
            if h.high_watermark >= from {
                <path class="guide" d={format!("M{} {}V{}", x(h.high_watermark) - 0.5, 48.0 + down, height - 8.0)} />
            }
            { for readers.iter().enumerate().map(|(i, (consumer, p))| {
                let on_axis = |offset: i64| x(offset.clamp(from, any.axis_end));
                let (at, end) = (on_axis(p.position), on_axis(h.high_watermark));
                let committed = (p.committed >= 0).then(|| on_axis(p.committed));
                let group = consumer.group_id.as_ref().map(|id| format!(" of {id}")).unwrap_or_default();
                let behind = committed.unwrap_or(at);
                let lag = (h.high_watermark - if p.committed >= 0 { p.committed } else { p.position }).max(0);
                let message = match p.committed {
                    ..0 => format!("{}, lag {lag}", p.position),
                    committed => format!("{}, committed {committed}, lag {lag}", p.position),
                };
                html! {
                    <g key={consumer.id.0} transform={format!("translate(0 {})", READER * i as f64)}>
                        <text class="t d" x="14" y="20"><tspan class="b">{ &consumer.name }</tspan>{ group }</text>
                        if end > behind { <rect class="lag" x={behind.to_string()} y="12" width={(end - behind).to_string()} height="10" /> }
                        if let Some(committed) = committed { <path class="stub" d={format!("M{committed} 24v-12")} /> }
                        <path class="pin hollow" d={format!("M{at} 24l-6-10.5a6.4 6.4 0 1 1 12 0z")} />
                        <text class="t b to-mid" x={at.to_string()} y="15.5">{ consumer.name.chars().next() }</text>
                        <text class="t" x={(end.max(at) + 12.0).to_string()} y="21">{ message }</text>
                    </g>
                }
            }) }
        </>
    }
}

/// Returns the consumers of partition `name` that are not down, each with its position in that partition.
fn readers(view: &ClusterView, name: &TopicPartition) -> Vec<(ConsumerView, PositionView)> {
    let running = view.consumers().filter(|c| c.process != ProcessState::Down);
    let here = |p: &&PositionView| p.name == *name && p.position >= 0;
    running.filter_map(|c| Some((c.clone(), c.positions.iter().find(here)?.clone()))).collect()
}

/// Renders a bracket that joins the rows of a partition's in-sync replicas. `strips` has one entry per replica row, and
/// `rows_top` is the y position of the first row.
fn bracket(strips: &[(usize, Strip)], rows_top: f64) -> Html {
    let rows: Vec<usize> =
        strips.iter().enumerate().filter(|(_, (_, s))| s.role != Role::Out).map(|(row, _)| row).collect();
    let (Some(first), Some(last)) = (rows.first(), rows.last()) else { return Html::default() };
    let y = |row: usize| rows_top + ROW * row as f64 + 26.0;
    let (top, bottom) = (y(*first) - 11.0, y(*last) + 11.0);
    let class = classes!("bracket", strips.iter().any(|(_, strip)| strip.under_min).then_some("under"));
    let ticks: String = rows.iter().map(|row| format!("M{} {}h5", LEFT - 17.0, y(*row))).collect();
    html! {
        <>
            <path class={class.clone()} d={format!("M{} {top}H{}V{bottom}H{}", LEFT - 12.0, LEFT - 17.0, LEFT - 12.0)} />
            <path {class} d={ticks} />
            // Place the label between two rows, because the middle of the bracket may overlap a row's text.
            if rows.len() > 1 {
                <text class="t b to-end" x={(LEFT - 22.0).to_string()} y={(y(*first) + 61.0).to_string()}>{ format!("ISR {}/{}", rows.len(), strips.len()) }</text>
            }
        </>
    }
}

/// Renders the messages in flight between a partition's replicas, each moving from its sender's row to its receiver's
/// row.
///
/// `row_of` maps a broker to its row index, and `rows_top` is the y position of the first row. Set `background` to
/// include background traffic such as empty fetches.
fn arriving(view: &ClusterView, row_of: &dyn Fn(NodeId) -> Option<usize>, background: bool, rows_top: f64) -> Html {
    let frames = flights::visible(view, background).filter_map(|frame| {
        let (a, b) = (row_of(frame.facts.from)?, row_of(frame.facts.to)?);
        let (sent, arrives) = (frame.sent_at.0 as f64, frame.facts.arrives_at.0 as f64);
        let share = if arrives > sent { ((view.at.0 as f64 - sent) / (arrives - sent)).clamp(0.0, 1.0) } else { 1.0 };
        let y = |row: usize| rows_top + ROW * row as f64 + 30.0;
        let x = 600.0 + if frame.facts.response { 44.0 } else { 0.0 };
        Some((frame, x, y(a), y(a) + (y(b) - y(a)) * share, y(b)))
    });
    frames
        .map(|(frame, x, from, at, to)| {
            html! {
                <g key={frame.event.0}>
                    <path class="lane" d={format!("M{x} {from}V{to}")} />
                    <path class="lane gone hot" d={format!("M{x} {from}V{at}")} />
                    <Chip api_key={frame.facts.api_key} response={frame.facts.response} records={frame.facts.records} hot=true {x} y={at} />
                </g>
            }
        })
        .collect()
}

fn replica(view: &ClusterView, strip: &Strip, order: usize, top: f64, editing: Editing) -> Html {
    let node = view.node(strip.broker);
    let process = node.map_or(ProcessState::Down, |node| node.process);
    let rank = ["1st", "2nd", "3rd"].get(order).map_or_else(|| format!("{}th", order + 1), |s| (*s).to_string());
    let behind = strip.axis_end - strip.log_end;
    let state = match strip.role {
        Role::Leader => "leader".to_string(),
        _ if process == ProcessState::Down => {
            if model::fenced(view, strip.broker) { "down, fenced" } else { "down" }.into()
        }
        Role::InSync if behind > 0 => format!("in sync, {behind} behind"),
        Role::InSync => "in sync".into(),
        Role::Out => "out of ISR".into(),
    };
    let fault = process == ProcessState::Down || strip.role == Role::Out;
    let description =
        node.map(|node| model::broker_description(view, node, &model::headlines(view))).unwrap_or_default();
    html! {
        <div key={strip.broker.0} role="group" aria-label={format!("Broker {}", strip.broker)} aria-description={description}
            data-node={strip.broker.to_string()} data-replica={drag_handle(strip, editing)} style={format!("position:absolute;left:0;right:0;top:{top}px;height:{ROW}px")}>
            <span class="small dim" style="position:absolute;left:14px;top:16px">{ rank }</span>
            <span style="position:absolute;left:40px;top:15px;display:flex;gap:5px;align-items:center" class="small"><b>{ format!("Broker {}", strip.broker) }</b>
                if strip.role == Role::Leader { <Crown /> } if strip.was_leader { <Crown was=true /> }</span>
            <span class={classes!("micro", if fault { "warn" } else { "dim" })} style="position:absolute;left:40px;top:31px">{ state }</span>
            <span style="position:absolute;left:34px;top:46px;display:flex"><ProcessButtons node={strip.broker} kind="broker" {process} /></span>
            <div style={format!("position:absolute;left:{LEFT}px;top:0")}><Log strip={strip.clone()} size={Size::KEYS} /></div>
            <span class="sb-row-end">if let Some(state) = strip.reassignment { <span class="badge lead">{ state }</span> }{ move_button(strip) }</span>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct LittleProps {
    view: Rc<ClusterView>,
    headline: Headline,
}

/// A compact card that shows the replica logs of a partition other than the selected one. Clicking its name selects it.
#[component]
fn Little(props: &LittleProps) -> Html {
    let choose = use_choose();
    let h = &props.headline;
    let name = h.partition.name.clone();
    let pick = {
        let name = name.clone();
        Callback::from(move |_| choose.dispatch(UiAction::Select(Selection::Partition(name.clone()))))
    };
    let strips = h.partition.replicas.iter().filter_map(|id| model::strip(&props.view, h, *id, 0));
    html! {
        <section class="card" style="padding-bottom:6px">
            <div class="row"><button class="name" onclick={pick} aria-label={format!("Expand {name}")}>{ name.to_string() }</button>
                <span class="micro dim push">{ format!("{}, epoch {}", model::isr_label(&h.partition), h.partition.leader_epoch) }</span></div>
            { for strips.map(|strip| html! {
                <div key={strip.broker.0} style="display:flex;align-items:flex-start;gap:6px;height:25px;padding:0 12px" class="micro">
                    <b style="width:10px">{ strip.broker.0 }</b><span style="width:16px;padding-top:2px">if strip.role == Role::Leader { <Crown /> }</span>
                    <LogStrip strip={strip.clone()} size={Size::LITTLE} />
                    <span class="push dim">{ format!("HW {}\u{2002}LEO {}", strip.high_watermark, strip.log_end) }</span>
                </div>
            }) }
        </section>
    }
}

#[derive(Properties, PartialEq)]
pub struct ClientsProps {
    pub snapshot: Rc<Snapshot>,
    pub topic: String,
}

#[component]
pub fn Clients(props: &ClientsProps) -> Html {
    let view = &props.snapshot.view;
    let (groups, lab) = (use_groups(&props.snapshot), use_lab());
    html! {
        <>
        { for groups.iter().enumerate().map(|(i, group)| html! { <GroupCard key={group.id.clone()} group={group.clone()} first={i == 0} row=true /> }) }
        <div class="sb-processes">{ super::application_cards(view, &lab) }{ super::external_cards(view) }</div>
        <section class="card row sb-clients" role="group" aria-label="Clients">
            { for view.producers().map(|p| html! {
                <span key={p.id.0} class="small" style="display:flex;gap:5px;align-items:center"><Icon name="producer" /><b>{ &p.name }</b>{ format!("{} acked,", p.acked) }
                    <span class={(p.waiting > 0).then_some("warn")}>{ format!("{} waiting", p.waiting) }</span>
                    if p.failed > 0 { <b class="warn">{ format!("{} failed", p.failed) }</b> }</span>
            }) }
            { for model::without_group(view).iter().map(|c| html! {
                <span key={c.id.0} class="small" style="display:flex;gap:5px;align-items:center"><Icon name="consumer" /><b>{ &c.name }</b>{ format!("lag {}", c.positions.iter().map(lag).sum::<i64>()) }{ slow_button(c) }</span>
            }) }
            <span class="push" style="width:260px;margin-bottom:8px"><ProduceForm topic={props.topic.clone()} /></span>
        </section>
        </>
    }
}
