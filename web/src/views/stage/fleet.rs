//! The Fleet layout: a matrix with a row per broker, a column per partition and a cell per replica. It stays readable
//! where cards do not fit.

use std::rc::Rc;

use lab_common::id::{NodeId, TopicPartition};
use lab_runtime::view::{ClusterView, Headline, NodeState, ProcessState};
use yew::prelude::*;

use super::{
    ProcessButtons,
    broker::ring,
    consumers::lag,
    edit::{Editing, use_editing},
    links::links,
    partitions::{Clients, Quorum},
    rack::RackGroup,
    reassign::{drag_handle, move_button},
};
use crate::{
    base::icon::Crown,
    state::{
        context::use_choose,
        lab::Snapshot,
        model::{
            self, Role,
            group::{Group, PartitionProgress},
            rack::Rack,
            reassign,
        },
        ui::{Selection, Ui, UiAction},
    },
    views::widgets::{
        group::use_groups,
        log::{interactive::Log, size::Size},
    },
};

#[derive(Properties, PartialEq)]
pub struct FleetProps {
    pub snapshot: Rc<Snapshot>,
    pub ui: Rc<Ui>,
}

/// The state of one replica in the Fleet layout, a matrix with a row per broker and a column per partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cell {
    Leader,
    InSync,
    /// The replica is in the ISR, but has not yet fetched the newest records: another replica has a higher log end
    /// offset.
    Behind,
    Out,
    /// The broker that hosts the replica is down.
    Down,
    /// A reassignment is adding the replica.
    Adding,
    /// A reassignment is removing the replica.
    Removing,
}

impl Cell {
    fn class(self) -> &'static str {
        match self {
            Self::Leader => "leads",
            Self::InSync => "in",
            Self::Behind => "in behind",
            Self::Out => "out",
            Self::Down => "dead",
            Self::Adding => "adding",
            Self::Removing => "removing",
        }
    }

    fn word(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::InSync => "in sync",
            Self::Behind => "in sync, behind",
            Self::Out => "out of the ISR",
            Self::Down => "down",
            Self::Adding => "being added",
            Self::Removing => "being removed",
        }
    }
}

/// The data for one broker's row in the matrix of brokers and partitions. The row is rendered again only when its data
/// changes.
#[derive(Clone, PartialEq)]
struct Line {
    row: usize,
    id: NodeId,
    process: ProcessState,
    condition: NodeState,
    fenced: bool,
    description: String,
    leads: usize,
    holds: usize,
    /// For each partition (matrix column), the state of the broker's replica, or `None` if it has no replica.
    cells: Vec<Option<Cell>>,
}

#[component]
pub fn Fleet(props: &FleetProps) -> Html {
    let (view, ui) = (&props.snapshot.view, &props.ui);
    let headlines = model::headlines(view);
    let names: Rc<Vec<TopicPartition>> = Rc::new(headlines.iter().map(|h| h.partition.name.clone()).collect());
    let picked = names.iter().position(|name| *name == ui.partition);
    let racks = model::rack::racks(view);
    let lines = lines(view, &racks, &headlines);
    let movable: Rc<Vec<bool>> =
        Rc::new(headlines.iter().map(|h| !reassign::targets(view, &h.partition).is_empty()).collect());
    let rack = |rack: &Rack| {
        let rows = lines.iter().filter(|line| rack.brokers.contains(&line.id));
        let row = |line: &Line| html! { <Row key={line.id.0} line={line.clone()} names={names.clone()} movable={movable.clone()} {picked} /> };
        html! { <RackGroup key={rack.name.clone().unwrap_or_default()} rack={rack.clone()}>{ for rows.map(row) }</RackGroup> }
    };
    let groups = use_groups(&props.snapshot);
    let selected = picked.and_then(|at| headlines.get(at)).or(headlines.first());
    html! {
        <div class="plist fleet">
            <Quorum view={view.clone()} />
            { links(view) }
            <section class="card" style="padding:8px 12px 10px">
                <div class="matrix" role="group" aria-label="Replicas: one row per broker, one column per partition" data-roving="grid">
                    <Heads names={names.clone()} {picked} short={severities(view, &headlines)} />
                    { for racks.iter().map(rack) }
                    { lags(view, &groups, &names) }
                </div>
                { waiting(view) }
                <Key />
            </section>
            if let Some(headline) = selected { { strips(view, headline, Editing::of(&props.snapshot)) } }
            <Clients snapshot={props.snapshot.clone()} topic={ui.partition.topic.clone()} />
        </div>
    }
}

fn lines(view: &ClusterView, racks: &[Rack], headlines: &[Headline]) -> Vec<Line> {
    let ends: Vec<i64> = headlines
        .iter()
        .map(|h| {
            let name = &h.partition.name;
            model::brokers(view).filter_map(|(_, b)| b.replica(name)).map(|r| r.log_end_offset).max().unwrap_or(0)
        })
        .collect();
    let line = |(row, (node, broker)): (usize, (&lab_runtime::view::NodeView, &lab_runtime::view::BrokerView))| {
        let down = node.process == ProcessState::Down;
        let cell = |(h, end): (&Headline, &i64)| {
            let p = &h.partition;
            p.replicas.contains(&node.id).then(|| {
                let log_end = broker.replica(&p.name).map_or(0, |r| r.log_end_offset);
                match () {
                    () if down => Cell::Down,
                    () if p.leader == node.id.0 => Cell::Leader,
                    () if p.adding.contains(&node.id) => Cell::Adding,
                    () if p.removing.contains(&node.id) => Cell::Removing,
                    () if !p.isr.contains(&node.id) => Cell::Out,
                    () if log_end < *end => Cell::Behind,
                    () => Cell::InSync,
                }
            })
        };
        let cells: Vec<Option<Cell>> = headlines.iter().zip(&ends).map(cell).collect();
        Line {
            row,
            id: node.id,
            process: node.process,
            condition: view.state_of(node),
            fenced: model::fenced(view, node.id),
            description: model::broker_description(view, node, headlines),
            leads: headlines.iter().filter(|h| h.partition.leader == node.id.0).count(),
            holds: cells.iter().flatten().count(),
            cells,
        }
    };
    let nodes = racks.iter().flat_map(|rack| &rack.brokers).filter_map(|id| view.node(*id));
    nodes.filter_map(|node| Some((node, node.broker.as_ref()?))).enumerate().map(line).collect()
}

/// Returns a warning level for each partition in `headlines`, in the same order. Level 0 is healthy, and level 1 is
/// under-replicated. Level 2 means that the ISR is smaller than `min.insync.replicas`, or that the leader is missing or
/// down.
fn severities(view: &ClusterView, headlines: &[Headline]) -> Vec<u8> {
    let is_alive = |leader| view.node(NodeId(leader)).is_some_and(|node| node.process != ProcessState::Down);
    let degree = |h: &Headline| {
        let p = &h.partition;
        let isr = p.isr.len();
        if (isr as i32) < p.min_insync_replicas || !is_alive(p.leader) { 2 } else { u8::from(p.is_under_replicated()) }
    };
    headlines.iter().map(degree).collect()
}

#[derive(Properties, PartialEq)]
struct HeadsProps {
    names: Rc<Vec<TopicPartition>>,
    picked: Option<usize>,
    short: Vec<u8>,
}

/// Whether the partition at index `column` of `names` belongs to a different topic than the one before it. False for
/// the first column.
fn starts_topic(names: &[TopicPartition], column: usize) -> bool {
    column > 0 && names[column - 1].topic != names[column].topic
}

/// The column headers of the broker-by-partition matrix: topic names, partition numbers, and a warning mark on
/// partitions that are under-replicated or have no live leader.
#[component]
fn Heads(props: &HeadsProps) -> Html {
    let topics = props.names.chunk_by(|a, b| a.topic == b.topic).map(|run| {
        let topic = run[0].topic.to_string();
        let style = format!("width:{}px", run.len() * 20 - 2);
        html! { <span key={topic.clone()} class="topic" {style} title={topic.clone()}>{ topic }</span> }
    });
    html! {
        <div aria-hidden="true">
        <div class="line topics"><span class="who dim">{ "topic" }</span>{ for topics }</div>
        <div class="line heads">
            <span class="who dim">{ "partition" }</span>
            { for props.names.iter().zip(&props.short).enumerate().map(|(i, (name, short))| {
                let class = classes!("cell", (props.picked == Some(i)).then_some("picked"), starts_topic(&props.names, i).then_some("begins"));
                html! { <span key={i} {class}>{ name.partition }{ match short { 0 => "", 1 => "▾", _ => "!" } }</span> }
            }) }
        </div>
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct RowProps {
    line: Line,
    names: Rc<Vec<TopicPartition>>,
    /// For each partition, whether one of its replicas could be moved to another broker.
    movable: Rc<Vec<bool>>,
    picked: Option<usize>,
}

#[component]
fn Row(props: &RowProps) -> Html {
    let choose = use_choose();
    let (line, editing) = (&props.line, use_editing());
    let pick = {
        let (choose, id) = (choose.clone(), line.id);
        Callback::from(move |_: MouseEvent| choose.dispatch(UiAction::Select(Selection::Node(id))))
    };
    let condition = line.condition.name();
    let cells = line.cells.iter().enumerate().map(|(i, cell)| {
        let picked = classes!((props.picked == Some(i)).then_some("picked"), starts_topic(&props.names, i).then_some("begins"));
        let Some(cell) = cell else { return html! { <span key={i} class={classes!("cell", "none", picked)}></span> } };
        let name = props.names[i].clone();
        let label = format!("{name} on broker {}, {}", line.id, cell.word());
        let handle = (editing.moves_replicas && props.movable[i]).then(|| name.to_string());
        let (choose, row) = (choose.clone(), line.row);
        let onclick = Callback::from(move |_: MouseEvent| {
            choose.dispatch(UiAction::Select(Selection::Partition(name.clone())));
        });
        // The first cell is the matrix's only tab stop. Arrow keys reach the others.
        let tabindex = if row == 0 && line.cells[..i].iter().all(Option::is_none) { "0" } else { "-1" };
        html! {
            <button key={i} class={classes!("cell", cell.class(), picked)} {onclick} {tabindex} data-cell={format!("{row},{i}")} data-replica={handle} aria-label={label.clone()} title={label}>
                if *cell == Cell::Leader { <Crown /> }
            </button>
        }
    });
    html! {
        <section class={classes!("line", condition)} role="group" aria-label={format!("Broker {}", line.id)} aria-description={line.description.clone()}
            data-node={line.id.to_string()} data-state={condition}>
            <span class="who">{ ring(line.condition) }
                <button class="name" onclick={pick} aria-label={format!("Inspect broker {}", line.id)}>{ format!("Broker {}", line.id) }</button>
                if line.fenced { <span class="badge line">{ "FENCED" }</span> }
                else if line.condition != NodeState::Alive { <span class="badge fault">{ condition.to_uppercase() }</span> }
                <span class="push"></span>
                <ProcessButtons node={line.id} kind="broker" process={line.process} />
            </span>
            { for cells }
            <span class="micro dim count">{ if line.holds == 0 { "no replicas".to_owned() } else { format!("leads {} of {}", line.leads, line.holds) } }</span>
        </section>
    }
}

/// Renders the row of consumer lag in the broker-by-partition matrix, with one bar for each partition in `names`. A
/// bar's height is the partition's lag, summed over all consumers. Lag is measured from a group's committed offset, or
/// from the consumer's position if it has no group.
fn lags(view: &ClusterView, groups: &[Group], names: &[TopicPartition]) -> Html {
    let alone = model::without_group(view);
    let of = |name: &TopicPartition| -> i64 {
        let alone = alone.iter().flat_map(|c| &c.positions);
        let alone = alone.filter(|p| p.name == *name).map(lag);
        let read = groups.iter().flat_map(|g| g.members.iter().flat_map(|m| &m.shares).chain(&g.unread));
        let shared = groups.iter().flat_map(|g| &g.share_partitions).filter(|p| p.name == *name).filter_map(|p| p.lag);
        alone
            .chain(read.filter(|share| share.partition == *name).filter_map(PartitionProgress::lag))
            .chain(shared)
            .sum()
    };
    let lags: Vec<i64> = names.iter().map(of).collect();
    let most = lags.iter().copied().max().unwrap_or(0).max(10) as f64;
    let total: i64 = lags.iter().sum();
    html! {
        <div class="line lags" role="img" aria-label={format!("Total consumer lag: {total} records")}>
            <span class="who dim">{ format!("consumer lag {total}") }</span>
            { for lags.iter().enumerate().map(|(i, lag)| {
                let height = (*lag as f64 / most * 20.0).ceil();
                html! { <span key={i} class={classes!("cell", starts_topic(names, i).then_some("begins"))}><i style={format!("height:{height}px")}></i></span> }
            }) }
        </div>
    }
}

/// Renders the total number of records that Kafka Lab's built-in producers have buffered or in flight, and that are not
/// yet acknowledged. External producers are not counted. Renders nothing if there is no built-in producer.
fn waiting(view: &ClusterView) -> Html {
    // Only the lab's own producers report their buffers.
    let waiting = view.writers().filter(|it| !it.foreign).map(|it| it.waiting as usize).reduce(|a, b| a + b);
    html! {
        if let Some(records) = waiting {
            <p class={classes!("micro", if records > 0 { "warn" } else { "dim" })} role="note" aria-label="Waiting records">
                { format!("{} waiting to be acknowledged", model::health::count(records, "record")) }
            </p>
        }
    }
}

/// The legend that explains the replica states and warning marks in the broker-by-partition matrix.
#[component]
fn Key() -> Html {
    let sample = |cell: Cell, word: &'static str| {
        html! { <span><i class={classes!("cell", cell.class())}>if cell == Cell::Leader { <Crown /> }</i>{ word }</span> }
    };
    html! {
        <p class="key-line micro" aria-hidden="true">
            { sample(Cell::Leader, "leader") }{ sample(Cell::InSync, "in sync") }{ sample(Cell::Behind, "records behind") }
            { sample(Cell::Out, "out of ISR") }{ sample(Cell::Down, "process down") }
            { sample(Cell::Adding, "being added") }{ sample(Cell::Removing, "being removed") }
            <span>{ "▾ replicas missing" }</span><span>{ "! under min.insync.replicas, or no leader" }</span>
        </p>
    }
}

/// Renders a card with the logs of one partition's replicas, aligned by offset. `h` is the partition's summary.
/// `editing` determines whether the replicas can be dragged to another broker.
fn strips(view: &ClusterView, h: &Headline, editing: Editing) -> Html {
    let strips = h.partition.replicas.iter().filter_map(|id| model::strip(view, h, *id, Size::BIG.cells() as usize));
    html! {
        <section class="card" style="padding-bottom:6px">
            <div class="row"><h3>{ h.partition.name.to_string() }</h3>
                <span class="micro dim push">{ format!("{}, epoch {}", model::isr_label(&h.partition), h.partition.leader_epoch) }</span></div>
            { for strips.map(|strip| html! {
                <div key={strip.broker.0} class="rowed micro" data-node={strip.broker.to_string()} data-replica={drag_handle(&strip, editing)}>
                    <b>{ format!("broker {}", strip.broker) }</b><span class="mark">if strip.role == Role::Leader { <Crown /> }</span>
                    <span class="dim state">{ &strip.isr }</span>
                    <Log strip={strip.clone()} size={Size::BIG} />
                    if let Some(state) = strip.reassignment { <span class="badge lead">{ state }</span> }
                    { move_button(&strip) }
                </div>
            }) }
        </section>
    }
}
