//! The lanes that show connections: replica fetches, client traffic, and links that are cut, slow or lead to a dead
//! node.

use lab_common::id::NodeId;
use lab_runtime::view::{Action, ClusterView, ConsumerView, LinkView, ProcessState};
use std::rc::Rc;
use yew::prelude::*;

use super::geometry::{BROKERS_TOP, CONTROLLERS_HEIGHT, Geometry, TOP};
use crate::{
    state::{context::use_lab, model},
    views::widgets::geometry::Wire,
};

/// The data for drawing the lines that represent network connections in the cluster diagram. The lines are rendered
/// again only when this data changes.
#[derive(Properties, PartialEq, Clone)]
pub struct LanesProps {
    pub geometry: Rc<Geometry>,
    /// The network connections to draw, each as (node that opened it, node that accepted it, state such as cut or
    /// slow).
    pub lanes: Vec<(NodeId, NodeId, State)>,
    /// The status text of each broker's heartbeat session with the controller, as (broker id, text, whether the text is
    /// styled as a warning).
    pub sessions: Vec<(NodeId, AttrValue, bool)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Idle,
    Dead,
    Cut,
    HalfCut,
    Slow(u64),
}

/// Returns the connections to draw, as (opening node, accepting node, state). Cut and slowed links are always included.
///
/// Group members connect to their coordinator. Followers and clients connect to the leader named in their own, possibly
/// stale, metadata, or to the actual leader if they have none.
pub fn connections(view: &ClusterView) -> Vec<(NodeId, NodeId, State)> {
    let mut pairs: Vec<(NodeId, NodeId)> = Vec::new();
    let headlines = model::headlines(view);
    for headline in &headlines {
        let p = &headline.partition;
        let leader = NodeId(p.leader);
        for &id in &p.replicas {
            let believed = view.replica(id, &p.name).map_or(leader, |replica| NodeId(replica.leader));
            pairs.extend((believed.0 >= 0 && believed != id).then_some((id, believed)));
        }
        if p.leader < 0 {
            continue;
        }
        pairs.extend(view.producers().filter(|c| c.leaders.is_empty()).map(|c| (c.id, leader)));
        let reads = |c: &&ConsumerView| {
            let none = c.group_id.is_none() && view.applications().all(|it| it.consumer.id != c.id);
            c.process != ProcessState::Down && (none || c.positions.iter().any(|q| q.name == p.name))
        };
        pairs.extend(view.consumers().filter(|c| c.leaders.is_empty()).filter(reads).map(|c| (c.id, leader)));
    }
    let running = view.consumers().filter(|c| c.process != ProcessState::Down);
    for (id, leaders) in view.producers().map(|p| (p.id, &p.leaders)).chain(running.map(|c| (c.id, &c.leaders))) {
        pairs.extend(leaders.iter().map(|leader| (id, *leader)));
    }
    for group in view.groups() {
        let members =
            group.members.iter().filter_map(|m| view.consumers().find(|c| c.member_id.as_ref() == Some(&m.id)));
        pairs.extend(members.filter(|c| c.process != ProcessState::Down).map(|c| (c.id, group.coordinator)));
    }
    for link in view.links.iter().filter(|link| link.cut || link.extra_ms > 0) {
        if !pairs.contains(&(link.a, link.b)) && !pairs.contains(&(link.b, link.a)) {
            // Brokers connect to controllers and clients to brokers, regardless of the order in which the link names
            // them.
            let (low, high) = (link.a.min(link.b), link.a.max(link.b));
            pairs.push(if view.node(high).is_some() { (low, high) } else { (high, low) });
        }
    }
    pairs.sort();
    pairs.dedup();
    pairs.into_iter().map(|(a, b)| (a, b, state(view, a, b))).collect()
}

fn state(view: &ClusterView, a: NodeId, b: NodeId) -> State {
    let of = |link: &&LinkView| (link.a, link.b) == (a, b) || (link.a, link.b) == (b, a);
    let dead = |id| view.node(id).is_some_and(|node| node.process == ProcessState::Down);
    match view.links.iter().find(of) {
        Some(link) if link.cut && link.one_way => State::HalfCut,
        Some(link) if link.cut => State::Cut,
        _ if dead(a) || dead(b) => State::Dead,
        Some(link) if link.extra_ms > 0 => State::Slow(link.extra_ms),
        _ => State::Idle,
    }
}

/// Returns a status label for each broker, as (broker id, text, is a warning). The text is normally the broker's
/// metadata offset. It is a warning if the broker is fenced, or if it is down or paused and its controller session is
/// expiring or has expired.
pub fn sessions(view: &ClusterView) -> Vec<(NodeId, AttrValue, bool)> {
    let words = |(node, broker): (&lab_runtime::view::NodeView, &lab_runtime::view::BrokerView)| {
        let quiet = node.process == ProcessState::Down || node.process == ProcessState::Paused;
        let (text, fault) = match model::countdown(view, node.id) {
            Some((0, silent, _)) if quiet => (format!("silent for {}, session expired", tenths(silent)), true),
            Some((left, _, _)) if quiet => (format!("session ends in {}", tenths(left)), true),
            _ if model::fenced(view, node.id) => ("fenced: no session".into(), true),
            _ => (format!("metadata {}", broker.metadata_offset), false),
        };
        (node.id, AttrValue::from(text), fault)
    };
    model::brokers(view).map(words).collect()
}

fn tenths(ms: u64) -> String {
    format!("{}.{} s", ms / 1000, ms % 1000 / 100)
}

#[component]
pub fn Lanes(props: &LanesProps) -> Html {
    let lab = use_lab();
    let can_cut = lab.no_faults().is_none() && lab.lesson().is_none();
    let lanes = props.lanes.iter().filter_map(|&(from, to, state)| {
        let lane = props.geometry.lane(from, to)?;
        let (grip, action) = match state {
            State::Cut | State::HalfCut => ("Heal all links", Action::Heal),
            _ => ("Cut this link", Action::Cut { a: from, b: to, one_way: false }),
        };
        let lab = lab.clone();
        let onclick = Callback::from(move |_: MouseEvent| lab.act_or_notify(&action));
        Some(html! {
            <g key={format!("{from}-{to}")}>
                { draw(&lane, state) }
                // The inspector has buttons for the same actions.
                if can_cut { <path class="grip" d={lane.pixel_path()} {onclick}><title>{ grip }</title></path> }
            </g>
        })
    });
    let sessions = props.sessions.iter().map(|(id, text, fault)| {
        let x = props.geometry.session_x(*id);
        let class = if *fault { "lane dead" } else { "lane meta" };
        html! {
            <g key={id.0}>
                <path {class} d={format!("M{x} {}V{BROKERS_TOP}", TOP + CONTROLLERS_HEIGHT)} />
                <text data-word={if *fault { "session" } else { "metadata log" }} class={if *fault { "t w" } else { "t d" }} x={(x + 10.0).to_string()} y={(BROKERS_TOP - 11.0).to_string()}>{ text }</text>
            </g>
        }
    });
    html! { <>{ for lanes }{ for sessions }</> }
}

/// Draws a label such as "+200 ms" on each network link that has added latency.
#[component]
pub fn Delays(props: &LanesProps) -> Html {
    let mut delays: Vec<(f64, f64, u64)> = Vec::new();
    for &(from, to, state) in &props.lanes {
        let State::Slow(ms) = state else { continue };
        let Some((x, y)) = props.geometry.lane(from, to).map(|lane| lane.at(0.5)) else { continue };
        // Above a broker, the session label occupies the right side.
        let broker = props.sessions.iter().find(|(id, ..)| [from, to].contains(id)).filter(|_| y < BROKERS_TOP);
        let (x, y) = broker.map_or((x, y - 4.0), |(id, ..)| (props.geometry.session_x(*id) - 40.0, BROKERS_TOP - 11.0));
        place_delay_label(&mut delays, x, y, ms);
    }
    let say = |(x, y, ms): (f64, f64, u64)| {
        html! { <text class="t w to-mid lane-say" x={x.to_string()} y={y.to_string()}>{ format!("+{ms} ms") }</text> }
    };
    delays.into_iter().map(say).collect()
}

/// Adds a label for a link delay of `ms` at (`x`, `y`) to `labels`, the labels placed so far. The label moves down to
/// avoid the others, and is dropped if it meets one with the same delay.
fn place_delay_label(labels: &mut Vec<(f64, f64, u64)>, x: f64, mut y: f64, ms: u64) {
    let near = |labels: &[(f64, f64, u64)], y: f64| {
        labels.iter().find(|(other_x, other_y, _)| (other_x - x).abs() < 60.0 && (other_y - y).abs() < 14.0).copied()
    };
    while let Some((.., other_ms)) = near(labels, y) {
        if other_ms == ms {
            return;
        }
        y += 14.0;
    }
    labels.push((x, y, ms));
}

fn draw(lane: &Wire, state: State) -> Html {
    let d = lane.pixel_path();
    let (x, y) = lane.at(0.5);
    match state {
        State::Idle => html! { <path class="lane" {d} /> },
        State::Dead => html! { <path class="lane dead" {d} /> },
        State::Slow(_) => html! { <path class="lane slow" {d} /> },
        State::Cut | State::HalfCut => html! {
            <>
                <path class="lane dead" {d} />
                <g transform={format!("translate({} {})", x - 8.0, y - 8.0)}>
                    <rect x="-2" y="-1" width="20" height="18" fill="var(--bg)" />
                    <svg class="i warn" width="16" height="16"><use href="#cut" /></svg>
                </g>
                if state == State::HalfCut {
                    <text class="t w lane-say" x={(x + 14.0).to_string()} y={(y + 4.0).to_string()}>{ "one way" }</text>
                }
            </>
        },
    }
}

#[cfg(test)]
mod tests {
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn a_lane_goes_to_whom_its_client_takes_for_the_leader() {
        let mut sim = Sim::after("sandbox,partitions=1", &[]);
        let old = NodeId(sim.view().headline()[0].partition.leader);
        let (p1, p2) = (NodeId(1001), NodeId(1002));
        for b in [NodeId(101), NodeId(102), NodeId(103), p2] {
            sim.act(&Action::Cut { a: old, b, one_way: false }).unwrap();
        }
        sim.seek(sim.now().plus_ms(12_000));
        let new = NodeId(sim.view().headline()[0].partition.leader);
        let lanes = connections(&sim.view());
        assert!(lanes.contains(&(p1, old, State::Idle)) && !lanes.contains(&(p1, new, State::Idle)), "{lanes:?}");
        assert!(lanes.contains(&(p2, old, State::Cut)), "{lanes:?}");
    }
}
