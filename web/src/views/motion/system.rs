//! The wires of a system. All lie in the space between its actors and its data stores, and its flights follow them.

use lab_common::order::Order;
use lab_picture::{
    frame::{Flight, Frame},
    place::Place,
    system::System,
};
use yew::prelude::*;

use super::{
    places::{Bounds, Places, Point},
    routes::Route,
};

/// The most distance between two wires that meet one part, and between two that meet one record.
const PART_PITCH: f64 = 56.0;
const RECORD_PITCH: f64 = 13.0;
const CURVE_POINTS: u32 = 14;

/// Returns the place of the part with this `index` in its system.
pub(crate) fn part_place(index: usize) -> Place {
    Place::Part(format!("system/{index}"))
}

/// Returns the place of a data store's record or, without an `offset`, of its next one.
pub(crate) fn record_place(index: usize, offset: Option<i64>) -> Place {
    Place::Part(format!("system/{index}/{}", offset.map_or("end".into(), |offset| offset.to_string())))
}

pub(crate) fn gap_place() -> Place {
    Place::Part("system/gap".into())
}

/// The arrangement of a system's parts.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Arrangement {
    /// Actors above data stores.
    Lines,
    /// Data stores beside actors. A log runs towards the wires, which meet it at its newest end.
    Columns,
    /// Columns in which a log runs downwards, for a narrow picture.
    Lists,
}

/// One end of a wire.
#[derive(Clone, Copy)]
struct End {
    index: usize,
    part: Bounds,
    /// The box that the wire aims at: one of the part's records, or else the part.
    aim: Bounds,
}

pub(super) struct SystemWires<'a> {
    system: &'a System,
    places: &'a Places,
    arrangement: Arrangement,
    routes: Vec<Option<Route>>,
}

impl<'a> SystemWires<'a> {
    pub(crate) fn new(system: &'a System, places: &'a Places, frame: &Frame, arrangement: Arrangement) -> Self {
        let mut this = Self { system, places, arrangement, routes: Vec::new() };
        let ends: Vec<Option<[End; 2]>> = (0..system.wires.len()).map(|wire| this.ends(wire, frame)).collect();
        this.routes = (0..ends.len()).map(|wire| this.lay(wire, &ends)).collect();
        this
    }

    /// Whether boxes and points are transposed while the wires are laid.
    fn is_upright(&self) -> bool {
        self.arrangement != Arrangement::Lines
    }

    fn measure(&self, place: &Place) -> Option<Bounds> {
        let it = self.places.get(place)?;
        Some(if self.is_upright() {
            Bounds { left: it.top, top: it.left, right: it.bottom, bottom: it.right, ..it }
        } else {
            it
        })
    }

    fn on_screen(&self, (x, y): Point) -> Point {
        if self.is_upright() { (y, x) } else { (x, y) }
    }

    /// Returns the box of a data store's record. A record that it does not have yet has the free slot.
    fn record(&self, index: usize, offset: Option<i64>) -> Option<Bounds> {
        self.measure(&record_place(index, offset)).or_else(|| self.measure(&record_place(index, None)))
    }

    /// A wire meets a log at the record that it carries or that its reader is at.
    fn ends(&self, index: usize, frame: &Frame) -> Option<[End; 2]> {
        let wire = &self.system.wires[index];
        let flights = frame.travelling().filter(|it| self.system.wire_of(it).is_some_and(|(own, _)| own == index));
        let offset = flights.filter_map(offset_of).min().or(wire.offset);
        let end = |name: &str, offset: Option<i64>| {
            let index = self.system.index_of(name)?;
            let part = self.measure(&part_place(index))?;
            Some(End {
                index,
                part,
                aim: self.record(index, offset).filter(|_| self.arrangement != Arrangement::Columns).unwrap_or(part),
            })
        };
        Some([end(&wire.from, offset)?, end(&wire.to, None)?])
    }

    fn lay(&self, wire: usize, all: &[Option<[End; 2]>]) -> Option<Route> {
        let gap = self.measure(&gap_place())?;
        let [from, to] = [0, 1].map(|side| {
            let end = all[wire]?[side];
            let (edge, shore) =
                if end.part.y() < gap.y() { (end.part.bottom, gap.top) } else { (end.part.top, gap.bottom) };
            let x = port(wire, end, all);
            Some([(x, edge), (x, shore)])
        });
        let [from, to] = [from?, to?];

        let points = [from[0]].into_iter().chain(curve(from[1], to[1], gap.y())).chain([to[0]]);
        Some(Route(points.map(|point| self.on_screen(point)).collect()))
    }

    /// Returns the way of `flight`: its wire, and within a data store the stretch to or from its slot.
    pub(crate) fn route(&self, flight: &Flight) -> Option<Route> {
        let (index, is_reversed) = self.system.wire_of(flight)?;
        let wire = &self.system.wires[index];
        let mut route = self.routes[index].clone()?;
        let slot = |name: &str, offset| {
            self.record(self.system.index_of(name)?, offset).map(|it| self.on_screen((it.x(), it.y())))
        };

        // In a column, a stored record would have to pass over the newer ones.
        if let Some(start) = slot(&wire.from, offset_of(flight)).filter(|_| self.arrangement != Arrangement::Columns) {
            route.0.insert(0, start);
        }
        if let Some(end) = slot(&wire.to, None).filter(|_| !is_reversed) {
            let edge = route.at(1.0);
            route
                .0
                .extend((self.arrangement == Arrangement::Columns).then_some((edge.0, end.1)).into_iter().chain([end]));
        }
        Some(if is_reversed { route.reversed() } else { route })
    }

    pub(crate) fn draw(&self) -> Html {
        let laid = self.system.wires.iter().zip(&self.routes).filter_map(|(wire, route)| Some((wire, route.as_ref()?)));
        let wires = laid.map(|(wire, route)| {
            let kind = if self.system.actors.iter().any(|it| it.name == wire.from) { "is-write" } else { "is-read" };
            html! {
                <g class={classes!("mo-wire", kind, wire.is_idle.then_some("is-idle"))}>
                    <path class="mo-line" d={route.path()} /><path class="mo-arrow" d={route.arrowhead().path() + "Z"} />
                </g>
            }
        });
        wires.collect()
    }
}

fn offset_of(flight: &Flight) -> Option<i64> {
    flight.transfer.offsets.clone().next()
}

/// Returns where `wire` meets its `end`. The wires that share an aim are in the order of their other ends.
fn port(wire: usize, end: End, all: &[Option<[End; 2]>]) -> f64 {
    let mut sharing = Vec::new();
    for (index, [a, b]) in all.iter().enumerate().filter_map(|(index, ends)| Some((index, (*ends)?))) {
        let own = [(a, b), (b, a)].into_iter().find(|(it, _)| it.index == end.index && it.aim == end.aim);
        sharing.extend(own.map(|(_, other)| (other.aim.x() as i64, index)));
    }
    sharing.order_by_key(|it| *it);

    let count = sharing.len() as f64;
    let position = sharing.iter().position(|(_, index)| *index == wire).unwrap_or_default() as f64;
    let width = end.aim.right - end.aim.left;
    let pitch =
        if end.aim == end.part { PART_PITCH.min(width / (count + 1.0)) } else { RECORD_PITCH.min(width / count) };
    end.aim.x() + pitch * (position - (count - 1.0) / 2.0)
}

/// Returns a cubic Bézier curve that leaves both ends towards the line `middle`.
fn curve(from: Point, to: Point, middle: f64) -> impl Iterator<Item = Point> {
    (0..=CURVE_POINTS).map(move |index| {
        let t = f64::from(index) / f64::from(CURVE_POINTS);
        let y = (1.0 - t).powi(3) * from.1 + 3.0 * t * (1.0 - t) * middle + t.powi(3) * to.1;
        (from.0 + (to.0 - from.0) * t * t * (3.0 - 2.0 * t), y)
    })
}
