//! The wires in a row of nodes. They run in the gaps between its tiers, and so cross no card.

use lab_picture::{
    activity::Channel,
    frame::Flight,
    nodes::{Wire, WireState},
    place::Place,
};
use yew::prelude::*;

use super::{
    places::{Bounds, Places},
    routes::Route,
};

/// The distance of a wire from the cards along which it runs.
const LANE_PX: f64 = 12.0;
/// The least gap between two controllers in which a vote can be read.
const VOTE_PX: f64 = 70.0;

#[derive(Clone, PartialEq)]
pub(crate) struct Tiers {
    /// The place of each node.
    pub nodes: Vec<Place>,
    pub wires: Vec<Wire>,
}

impl Tiers {
    pub(super) fn route(&self, places: &Places, flight: &Flight) -> Option<Route> {
        let between = |from: &Place, to: &Place| {
            self.lay(
                places,
                self.wires.iter().find(|wire| self.nodes[wire.from] == *from && self.nodes[wire.to] == *to)?,
            )
        };
        between(&flight.from, &flight.to).or_else(|| between(&flight.to, &flight.from).map(Route::reversed))
    }

    fn lay(&self, places: &Places, wire: &Wire) -> Option<Route> {
        let from = places.get(&self.nodes[wire.from])?;
        let to = places.get(&self.nodes[wire.to])?;
        let at = |card: Bounds, share: f64| card.left + (card.right - card.left) * share;
        let (start, y, end) = match wire.channel {
            Channel::Quorum if wire.to == wire.from + 1 && to.left - from.right >= VOTE_PX => {
                return Some(Route(vec![(from.right, from.y()), (to.left, from.y())]));
            }
            Channel::Quorum if wire.to == wire.from + 1 => {
                ((at(from, 0.6), from.top), from.top - LANE_PX + 3.0, (at(to, 0.4), to.top))
            }
            Channel::Quorum => ((at(from, 0.4), from.top), from.top - LANE_PX - 2.0, (at(to, 0.6), to.top)),
            Channel::FromController => {
                ((from.x(), from.bottom), from.bottom + (to.top - from.bottom) / 3.0, (to.x(), to.top))
            }
            Channel::Replicate => ((at(from, 0.85), from.bottom), from.bottom + LANE_PX, (at(to, 0.85), to.bottom)),
            Channel::Write => {
                ((at(from, 0.3), from.top), from.top - (from.top - to.bottom) / 3.0, (at(to, 0.3), to.bottom))
            }
            _ => ((from.x(), from.bottom), to.top - 2.0 * LANE_PX, (to.x(), to.top)),
        };
        Some(Route(vec![start, (start.0, y), (end.0, y), end]))
    }

    /// Draws the wires. Where several share a stretch, a silent one is below.
    pub(super) fn draw(&self, places: &Places) -> Html {
        let silent = self.wires.iter().filter(|wire| wire.state == WireState::Silent);
        let others = self.wires.iter().filter(|wire| wire.state != WireState::Silent);
        silent.chain(others).filter_map(|wire| Some(draw(wire, &self.lay(places, wire)?))).collect()
    }
}

fn draw(wire: &Wire, route: &Route) -> Html {
    let kind = match wire.channel {
        Channel::Write => "is-write",
        Channel::Read => "is-read",
        Channel::Replicate => "is-copy",
        _ => "is-control",
    };
    let (state, label) = match wire.state {
        WireState::Working => (None, None),
        WireState::CrossRack => (Some("is-far"), Some("Crosses zones")),
        WireState::Slow => (Some("is-slow"), Some("Slow link")),
        WireState::Silent => (Some("is-silent"), None),
        WireState::Unreachable => {
            (Some("is-cut"), Some(if wire.channel == Channel::Replicate { "✕" } else { "✕ Cannot connect" }))
        }
        WireState::Rejected => (Some("is-cut"), Some("✕ Rejected")),
    };

    // The wires from a controller share all but their last stretch.
    let (x, y) =
        route.at(if wire.channel == Channel::FromController { 1.0 - (LANE_PX + 4.0) / route.length() } else { 0.5 });
    html! {
        <g class={classes!("mo-wire", kind, state)}>
            <path class="mo-line" d={route.path()} />
            if wire.channel != Channel::Quorum && wire.state.delivers() { <path class="mo-arrow" d={route.arrowhead().path()} /> }
            if let Some(label) = label { <text x={format!("{x:.0}")} y={format!("{y:.0}")}>{ label }</text> }
        </g>
    }
}
