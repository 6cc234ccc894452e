//! The wires and routes between the rows of a directed step.

use lab_lessons::directed::{Leg, Link, LinkKind, Surroundings, places::COUNTDOWN};
use lab_picture::{
    frame::{Countdown, Flight},
    place::{Place, Spot},
};
use yew::prelude::*;

use super::{
    places::{Bounds, Places, Point},
    ring,
    routes::Route,
};
use crate::views::widgets::style::NARROW_PX;

/// The distances from the rows at which wires run: in a wide picture with a gutter, and in any other.
const TRACKS_PX: [[f64; 3]; 2] = [[22.0, 34.0, 46.0], [8.0, 12.0, 16.0]];
/// The same on the left of the rows, in a wide picture and in a narrow one.
const LEFT_TRACK_PX: [f64; 2] = [14.0, 5.0];
/// The distance from a part at which its wire passes its neighbours.
const GAP_PX: f64 = 4.0;
/// The distance from a part's edge at which records leave it, clear of the wire that brings them.
const OUTLET_PX: f64 = 13.0;
/// The distance from the sides of a large part at which a flight begins or ends.
const INSET_PX: f64 = 26.0;
/// The radius of a part's corners, by which the bridge between two parts overlaps each.
const CORNER_PX: f64 = 16.0;
/// The least width of a countdown in two lines.
const COUNTDOWN_PX: f64 = 180.0;
/// In less space, its words would reach into the first row, so it shows only its time.
const WORDED_PX: f64 = 125.0;

/// The wires of a step's picture. Both what is drawn and what travels take their course from `laid`.
pub(super) struct Sheet<'a> {
    surroundings: &'a Surroundings,
    places: &'a Places,
    width: f64,
    /// The course of each link that is a wire.
    laid: Vec<Option<Route>>,
}

impl<'a> Sheet<'a> {
    pub fn new(surroundings: &'a Surroundings, places: &'a Places, width: f64) -> Self {
        let mut sheet = Self { surroundings, places, width, laid: Vec::new() };
        sheet.laid = surroundings.links.iter().zip(sheet.tracks()).map(|(link, x)| sheet.lay(link, x)).collect();
        sheet
    }

    fn is_narrow(&self) -> bool {
        self.width < NARROW_PX
    }

    /// Returns the line beside the rows on which each link runs. Wires that fan out or in share one, and others keep apart.
    fn tracks(&self) -> Vec<f64> {
        let links = &self.surroundings.links;
        let tracks =
            TRACKS_PX[usize::from(self.is_narrow() || !self.surroundings.has_gutter)].map(|it| self.width + it);
        let bundle = |link: &Link| {
            let first = links.iter().find(|it| it.kind == link.kind && it.from == link.from)?;
            links.iter().position(|it| it.kind == link.kind && it.to == first.to)
        };

        let mut taken: Vec<(Option<usize>, f64, [f64; 2])> = Vec::new();
        let mut lines = Vec::new();
        for link in links {
            let own = bundle(link);
            if !matches!(link.kind, LinkKind::Write | LinkKind::Fetch | LinkKind::Membership) {
                lines.push(-LEFT_TRACK_PX[usize::from(self.is_narrow())]);
            } else if let Some((_, x, _)) = taken.iter().find(|it| it.0 == own) {
                lines.push(*x);
            } else {
                let courses = links.iter().filter(|it| bundle(it) == own).filter_map(|it| self.lay(it, tracks[0]));
                let [top, bottom] = courses
                    .flat_map(|it| it.0)
                    .fold([f64::MAX, 0.0], |[top, bottom], (_, y)| [y.min(top), y.max(bottom)]);
                let is_free = |x: &f64| {
                    taken.iter().all(|(_, other, span)| (other - x).abs() > 1.0 || span[1] < top || bottom < span[0])
                };
                let x = tracks.into_iter().find(is_free).unwrap_or(tracks[2]);
                taken.push((own, x, [top, bottom]));
                lines.push(x);
            }
        }
        lines
    }

    /// Returns the course of `link`, from the edge of one part to that of the other. Beside the rows, it runs at `x`.
    fn lay(&self, link: &Link, x: f64) -> Option<Route> {
        let from = self.places.get(&link.from)?;
        let to = self.places.get(&link.to)?;
        let down = |x: f64, above: Bounds, below: Bounds| Route(vec![(x, above.bottom), (x, below.top)]);
        match link.kind {
            LinkKind::InSync => None,
            LinkKind::Holds => (from.top < to.top).then(|| down(from.right - OUTLET_PX, from, to)),
            LinkKind::Drop => Some(down(from.x(), self.part(&link.from)?, self.part(&link.to)?)),
            _ => {
                let is_passed_on = matches!(link.kind, LinkKind::Write | LinkKind::Fetch);
                let has_input = self.surroundings.links.iter().any(|it| it.to == link.from && !it.kind.is_left());
                let has_output = is_passed_on && self.surroundings.links.iter().any(|it| it.from == link.to);
                let is_low = is_passed_on && (has_input || link.kind == LinkKind::Fetch);
                let exit = if is_low { (from.bottom - OUTLET_PX).max(from.y() + GAP_PX) } else { from.y() };
                let entry = if has_output { to.y() - GAP_PX } else { to.y() };

                let mut points = self.stub(&link.from, from, (x, exit), to.y());
                points.extend(self.stub(&link.to, to, (x, entry), from.y()).into_iter().rev());
                Some(Route(points))
            }
        }
    }

    /// Returns the stretch from the `part` at `place` to a point beside the rows. If a neighbour may be in its way, it takes
    /// the gap between the rows, on the side of the height `towards`.
    fn stub(&self, place: &Place, part: Bounds, (x, y): Point, towards: f64) -> Vec<Point> {
        let (side, margin) = if x < 0.0 { (part.left, part.left) } else { (part.right, self.width - part.right) };
        if margin < INSET_PX {
            return vec![(side, y), (x, y)];
        }

        // In a narrow picture, the messages are below their parties.
        let is_party = self.is_narrow() && matches!(place, Place::Row(_, Spot::Left | Spot::Right));
        let (edge, gap) = if is_party || towards < part.top { (part.top, -GAP_PX) } else { (part.bottom, GAP_PX) };
        vec![(part.x(), edge), (part.x(), edge + gap), (x, edge + gap)]
    }

    /// Returns the box of the part in which `place` lies.
    fn part(&self, place: &Place) -> Option<Bounds> {
        match place {
            Place::Row(row, Spot::Column(_) | Spot::Head | Spot::Inbox) => {
                self.places.get(&Place::Row(row.clone(), Spot::Whole))
            }
            _ => self.places.get(place),
        }
    }

    pub fn wires(&self) -> Html {
        let wire = |(link, route): (&Link, &Option<Route>)| {
            let route = route.as_ref()?;
            let kind = match link.kind {
                LinkKind::Write | LinkKind::Feed => "is-write",
                LinkKind::Fetch => "is-read",
                LinkKind::Drop => "is-drop",
                LinkKind::Control | LinkKind::Membership => "is-control",
                LinkKind::Holds | LinkKind::InSync => "is-inner",
            };
            // The mark of a cut stands on the stretch that no other wire shares.
            let (x, y) = route.at(1.0 - if link.kind.is_left() { GAP_PX } else { OUTLET_PX } / route.length());
            Some(html! {
                <g class={classes!("mo-wire", kind, link.is_silent.then_some("is-silent"))}>
                    <path class="mo-line" d={route.path()} /><path class="mo-arrow" d={route.arrowhead().path()} />
                    if link.is_cut { <path class="mo-cross" d={format!("M{x:.0} {y:.0}m-6 -6l12 12m0 -12l-12 12")} /> }
                </g>
            })
        };
        self.surroundings.links.iter().zip(&self.laid).filter_map(wire).collect()
    }

    pub fn areas(&self) -> Html {
        self.surroundings.links.iter().filter_map(|link| self.area(link)).collect()
    }

    /// Draws the boundary of the ISR, or the bridge that makes a party and the row that it holds one shape.
    fn area(&self, link: &Link) -> Option<Html> {
        let from = self.places.get(&link.from)?;
        let to = self.places.get(&link.to)?;
        let (class, top, bottom) = match link.kind {
            LinkKind::InSync => ("mo-isr", from.top, to.bottom),
            LinkKind::Holds if !self.is_narrow() => {
                ("mo-bridge", from.bottom.min(to.bottom) - CORNER_PX, from.top.max(to.top) + CORNER_PX)
            }
            _ => return None,
        };
        let style =
            format!("left:{}px;top:{top}px;width:{}px;height:{}px", from.left, from.right - from.left, bottom - top);
        Some(html! { <i class={classes!(class, (to.top < from.top).then_some("is-upwards"))} {style} /> })
    }

    /// Returns the way of `flight`: its wires, and the stretches inside the parts at their ends.
    pub fn route(&self, flight: &Flight) -> Option<Route> {
        let from = self.places.get(&flight.from).or_else(|| self.part(&flight.from))?;
        let to = self.places.get(&flight.to)?;
        if flight.is_within_row() {
            // The row draws the wire, between the sides that face each other.
            let [start, end] = if from.x() < to.x() { [from.right, to.left] } else { [from.left, to.right] };
            return Some(Route(vec![(start, from.y()), (end, to.y())]));
        }

        let mut points = Vec::new();
        for Leg { link, is_backwards } in self.surroundings.way(flight)? {
            let wire = self.laid[link].clone()?;
            if let (Some(via), Some(&arrival)) = (&flight.via, points.last()) {
                let bounds = self.places.get(via)?;
                points.extend([arrival, wire.0[0]].into_iter().flat_map(|end| inside(via, bounds, end)));
            }
            points.extend(if is_backwards { wire.reversed().0 } else { wire.0 });
        }
        if flight.is_pulse {
            return Some(Route(points));
        }

        let mut first = inside(&flight.from, from, points[0]);
        first.reverse();
        let last = inside(&flight.to, to, points[points.len() - 1]);
        Some(Route([first, points, last].concat()))
    }

    /// Returns the class that makes `flight` small enough to pass other parts at this point of its way.
    pub fn passage(&self, flight: &Flight, (x, y): Point) -> Option<&'static str> {
        let joins_columns = [&flight.from, &flight.to].iter().all(|it| matches!(it, Place::Row(_, Spot::Column(_))));
        let holds = |place: &Place| {
            let Some(part) = self.part(place) else { return false };
            let is_level = part.top < y && y < part.bottom
                || joins_columns && self.places.get(place).is_some_and(|it| (it.x() - x).abs() < 1.0);
            matches!(place, Place::Row(..)) && is_level
        };
        match () {
            () if x >= self.width - 1.0 => Some("is-beside"),
            () if x <= 0.0 => Some("is-before"),
            () if flight.is_within_row() || holds(&flight.from) || holds(&flight.to) => None,
            () => Some("is-between"),
        }
    }

    /// Draws as many countdowns as fit into the free space above the rows, where they cover nothing.
    pub fn countdowns(&self, countdowns: &[Countdown]) -> Html {
        let (left, free, y) =
            self.places.get(&COUNTDOWN).map_or((0.0, self.width, 0.0), |it| (it.left, it.right - it.left, it.y()));
        let mut shown = Vec::from_iter(countdowns);
        shown.dedup_by_key(|countdown| countdown.text());
        shown.truncate(((free / COUNTDOWN_PX) as usize).max(1));

        let width = free / shown.len() as f64;
        let draw = |(index, countdown): (usize, &Countdown)| {
            let x = left + width * (index as f64 + 0.5);
            let style = format!("--x:{x:.0}px;--y:{y:.0}px;max-width:{:.0}px", width - GAP_PX);
            let seconds = countdown.timer.left_ms.div_ceil(1000);
            let text = if width < WORDED_PX { format!("{seconds} s") } else { countdown.text() };
            html! { <span class="mo-flight is-countdown" {style}>{ ring(countdown.timer, "The wait") }{ text }</span> }
        };
        shown.into_iter().enumerate().map(draw).collect()
    }
}

/// Returns the stretch from a wire's end at `(x, y)` to `place`, which has these `bounds`.
fn inside(place: &Place, bounds: Bounds, (x, y): Point) -> Vec<Point> {
    match place {
        Place::Row(_, Spot::Column(_)) => {
            // From above, a record first descends at the log's new end, so that it passes over no stored record.
            let corner = if y < bounds.y() { (x, bounds.y()) } else { (bounds.x(), y) };
            vec![corner, (bounds.x(), bounds.y())]
        }
        Place::Row(_, Spot::Inbox) if y > bounds.bottom => vec![(x, bounds.y())],
        // An actor is too small to hold a record beside its name.
        Place::Row(_, Spot::Inbox | Spot::Head) | Place::Node(_) | Place::Quorum | Place::Above(_) => Vec::new(),
        _ if (bounds.left + 1.0..bounds.right).contains(&x) => vec![(x, bounds.y())],
        _ => vec![(if x < bounds.x() { x + INSET_PX } else { x - INSET_PX }, y)],
    }
}
