//! The wires from producers to their bootstrap servers, and to the leaders that they have found.

use lab_picture::{activity::Channel, frame::Flight, nodes::WireState, place::Place};
use yew::prelude::*;

use super::{
    places::Places,
    routes::{Route, curve},
};

/// A wire whose ends are offset by more may cross another one in its middle.
const LEVEL_PX: f64 = 100.0;
/// The share of such a wire at which its label stands.
const PAST_CROSSING: f64 = 0.74;
/// The distance between two wires at the edge of one card.
const APART_PX: f64 = 30.0;

#[derive(Clone, PartialEq)]
pub(crate) struct Connections {
    pub wires: Vec<Connection>,
    /// Whether the producers stand above the brokers, rather than beside them.
    pub is_stacked: bool,
}

#[derive(Clone, PartialEq)]
pub(crate) struct Connection {
    pub producer: Place,
    /// The line of the producer's card that names the broker.
    pub line: Place,
    pub broker: Place,
    pub is_bootstrap: bool,
    pub state: WireState,
}

impl Connections {
    /// Returns the way of `flight`. A record goes on from its wire's end into its slot.
    pub(super) fn route(&self, places: &Places, flight: &Flight) -> Option<Route> {
        let channel = flight.transfer.channel;
        let wire = self.wires.iter().find(|wire| {
            let joins = [&flight.from, &flight.to].iter().all(|end| [&wire.producer, &wire.broker].contains(end));
            joins && wire.is_bootstrap == (channel == Channel::Other)
        })?;

        let mut route = self.lay(places, wire)?;
        if channel == Channel::Write {
            route.0.push(places.get(&wire.broker)?.slot);
        }
        Some(if flight.from == wire.producer { route } else { route.reversed() })
    }

    fn lay(&self, places: &Places, wire: &Connection) -> Option<Route> {
        let producer = places.get(&wire.producer)?;
        let broker = places.get(&wire.broker)?;
        let sharing = Vec::from_iter(self.wires.iter().filter(|it| it.broker == wire.broker));
        let rank = sharing.iter().position(|it| *it == wire)?;
        let shift = APART_PX * (rank as f64 - (sharing.len() - 1) as f64 / 2.0);

        if self.is_stacked {
            let x = producer.x() + if wire.is_bootstrap { -APART_PX } else { APART_PX };
            let points = curve((producer.bottom, x), (broker.top, broker.x() + shift));
            return Some(Route(points.map(|(y, x)| (x, y)).collect()));
        }
        let line = places.get(&wire.line)?;
        Some(Route(curve((line.right, line.y()), (broker.left, broker.y() + shift)).collect()))
    }

    pub(super) fn draw(&self, places: &Places) -> Html {
        self.wires.iter().filter_map(|wire| Some(self.draw_wire(wire, &self.lay(places, wire)?))).collect()
    }

    fn draw_wire(&self, wire: &Connection, route: &Route) -> Html {
        let (state, label) = match wire.state {
            WireState::Silent => (Some("is-silent"), ""),
            WireState::Unreachable | WireState::Rejected => (Some("is-cut"), "✕ Cannot connect"),
            _ if wire.is_bootstrap => (None, "First contact"),
            _ => (None, "Records"),
        };

        let [(left, top), (right, bottom)] = [0.0, 1.0].map(|share| route.at(share));
        let (offset, bends) = match self.is_stacked {
            true => (right - left, format!("{left} {0} {right} {0}", top.midpoint(bottom))),
            false => (bottom - top, format!("{0} {top} {0} {bottom}", left.midpoint(right))),
        };
        let (x, y) = route.at(if offset.abs() > LEVEL_PX { PAST_CROSSING } else { 0.5 });
        html! {
            <g class={classes!("mo-wire", (!wire.is_bootstrap).then_some("is-write"), state)}>
                <path class="mo-line" d={format!("M{left} {top}C{bends} {right} {bottom}")} />
                if wire.state.delivers() { <path class="mo-arrow" d={route.arrowhead().path()} /> }
                <text x={format!("{x:.0}")} y={format!("{y:.0}")}>{ label }</text>
            </g>
        }
    }
}
