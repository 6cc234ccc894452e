//! The wires and routes between the rows of a directed step.
//!
//! An actor beside the rows has a wire across the gap, and a row has a straight one to the rows that it feeds. Everything
//! else, and every record between two rows, takes the straight way.

use lab_lessons::step::{
    Leg, Link, LinkKind, Surroundings,
    places::{COUNTDOWN, ROWS},
};
use lab_picture::{
    activity::Channel,
    frame::{Countdown, Flight, Frame},
    place::{Place, Spot},
};
use yew::prelude::*;

use super::{
    places::{Bounds, Places, Point},
    ring,
    routes::{Route, curve},
};
use crate::views::widgets::style::NARROW_PX;

/// The space between two countdowns, and half the straight end of a curved wire.
const GAP_PX: f64 = 4.0;
/// The distance from a part's edge at which a wire begins inside it.
const OUTLET_PX: f64 = 13.0;
/// The distance between two upright wires that pass the same row.
const TRACK_PX: f64 = 11.0;
/// The distance from the sides of a large part at which a flight begins or ends.
const INSET_PX: f64 = 26.0;
/// The radius of a part's corners, by which the bridge between two parts overlaps each.
const CORNER_PX: f64 = 16.0;
/// The least width of a countdown in two lines.
const COUNTDOWN_PX: f64 = 180.0;
/// In less space, its words would reach into the first row, so it shows only its time.
const WORDED_PX: f64 = 125.0;
/// The share of a hop by which the nearer of two copies of a record leaves later.
const STAGGER: f64 = 0.3;

/// The wires of a step's picture. Both what is drawn and what travels take their course from `laid`.
pub(super) struct StepWires<'a> {
    surroundings: &'a Surroundings,
    places: &'a Places,
    width: f64,
    /// The course of each link that is drawn as a wire.
    laid: Vec<Option<Course>>,
}

enum Course {
    /// Records follow it.
    Carrying(Route),
    /// It only shows which rows are joined.
    Upright(Route),
}

impl<'a> StepWires<'a> {
    pub(crate) fn new(surroundings: &'a Surroundings, places: &'a Places, width: f64) -> Self {
        let mut step_wires = Self { surroundings, places, width, laid: Vec::new() };
        step_wires.laid = surroundings.links.iter().map(|link| step_wires.lay(link)).collect();
        step_wires
    }

    fn is_narrow(&self) -> bool {
        self.width < NARROW_PX
    }

    fn ends(&self, link: &Link) -> Option<[Bounds; 2]> {
        Some([self.places.get(&link.from)?, self.places.get(&link.to)?])
    }

    fn is_beside(&self, part: Bounds) -> bool {
        self.places.get(&ROWS).is_some_and(|rows| part.right <= rows.left || rows.right <= part.left)
    }

    /// Returns the box of the name of the row that `place` is, if that stands before the row's records.
    fn head(&self, place: &Place) -> Option<Bounds> {
        let Place::Row(row, Spot::Whole) = place else { return None };
        let whole = self.places.get(place)?;
        self.places.get(&Place::Row(row.clone(), Spot::Head)).filter(|head| head.right < whole.x())
    }

    fn lay(&self, link: &Link) -> Option<Course> {
        let [from, to] = self.ends(link)?;
        match (link.kind, self.is_beside(from), self.is_beside(to)) {
            (LinkKind::InSync | LinkKind::Replicate, ..) | (_, true, true) => None,
            (LinkKind::Holds, ..) => {
                let x = from.right - OUTLET_PX;
                (from.top < to.top).then(|| Course::Carrying(Route(vec![(x, from.bottom), (x, to.top)])))
            }
            (_, true, false) => self.across(from, &link.to).map(Course::Carrying),
            (_, false, true) => self.across(to, &link.from).map(|it| Course::Carrying(it.reversed())),
            (LinkKind::Write | LinkKind::Fetch, ..) => self.upright(link).map(Course::Upright),
            (LinkKind::Control, ..) => self.upright(link).map(Course::Carrying),
            _ => None,
        }
    }

    /// Returns the wire from an `actor` beside the rows to the part at `place`, unless other parts lie between them.
    fn across(&self, actor: Bounds, place: &Place) -> Option<Route> {
        let part = self.places.get(place)?;
        let rows = self.places.get(&ROWS)?;
        let [start, border, end] = if actor.x() < rows.x() {
            [actor.right, rows.left, part.left]
        } else {
            [actor.left, rows.right, part.right]
        };

        // Wires from several actors meet a row at different heights.
        let middle = self.head(place).unwrap_or(part).y();
        let y = match actor.y() - middle {
            offset if offset.abs() < OUTLET_PX => actor.y(),
            offset if self.head(place).is_some() => {
                middle + (offset / 8.0).clamp(-2.0 * OUTLET_PX, 2.0 * OUTLET_PX).round()
            }
            _ => middle,
        };

        let neck = border + (start - border).signum() * GAP_PX * 2.0;
        let points = curve((start, actor.y()), (neck, y)).chain([(end, y)]);
        ((end - border).abs() < INSET_PX).then(|| Route(points.collect()))
    }

    /// Returns the rows that lie between the ends of `link`.
    fn passed_rows(&self, link: &Link) -> Vec<Bounds> {
        let Some([from, to]) = self.ends(link) else { return Vec::new() };
        let is_between = |row: &Bounds| from.bottom.min(to.bottom) <= row.top && row.bottom <= from.top.max(to.top);
        self.places.rows.iter().copied().filter(is_between).collect()
    }

    /// Returns the straight wire between two rows. It passes other rows between their names and their records.
    fn upright(&self, link: &Link) -> Option<Route> {
        let [from, to] = self.ends(link)?;
        let passed = self.passed_rows(link);
        let mut bundle = self
            .surroundings
            .links
            .iter()
            .filter(|it| it.kind == link.kind && (it.from == link.from || it.to == link.to));

        let [left, right] = [from.left.max(to.left), from.right.min(to.right)];
        let track = self
            .head(&link.to)
            .or_else(|| self.head(&link.from))
            .map(|head| head.right - TRACK_PX * (passed.len() as f64 - 0.3));
        let track = track.filter(|_| passed.iter().all(|row| self.places.grids.contains(row)));
        let x = match track.filter(|x| (left + OUTLET_PX..right - OUTLET_PX).contains(x)) {
            Some(x) => x,
            // Without that track, a wire to only the nearest of several rows would seem to leave out the others.
            None if right - left > 2.0 * OUTLET_PX && bundle.all(|it| self.passed_rows(it).is_empty()) => {
                if right - left > self.width / 2.0 { right - INSET_PX } else { left.midpoint(right) }
            }
            None => return None,
        };

        // A wire that passes rows begins with a dot inside its own, unless that is an actor.
        let inset = if !passed.is_empty() && self.head(&link.from).is_some() { OUTLET_PX } else { 0.0 };
        let [start, end] =
            if from.top < to.top { [from.bottom - inset, to.top] } else { [from.top + inset, to.bottom] };
        Some(Route(vec![(x, start), (x, end)]))
    }

    pub(crate) fn wires(&self) -> Html {
        let wire = |(link, course): (&Link, &Option<Course>)| {
            let (Course::Carrying(route) | Course::Upright(route)) = course.as_ref()?;
            let kind = match link.kind {
                LinkKind::Write | LinkKind::Feed => "is-write",
                LinkKind::Fetch | LinkKind::Replicate => "is-read",
                LinkKind::Control | LinkKind::Membership => "is-control",
                LinkKind::Holds | LinkKind::InSync => "is-inner",
            };
            let passes_rows = matches!(course, Some(Course::Upright(_))) && !self.passed_rows(link).is_empty();
            let source = route.at(0.0);
            let (x, y) = route.at(1.0 - (2.0 * OUTLET_PX / route.length()).min(0.5));
            Some(html! {
                <g class={classes!("mo-wire", kind, link.is_silent.then_some("is-silent"))}>
                    <path class="mo-line" d={route.path()} /><path class="mo-arrow" d={route.arrowhead().path()} />
                    if passes_rows { <circle cx={source.0.to_string()} cy={source.1.to_string()} r="3" /> }
                    if link.cut_from.is_some() { <path class="mo-cross" d={format!("M{x:.0} {y:.0}m-6 -6l12 12m0 -12l-12 12")} /> }
                </g>
            })
        };
        self.surroundings.links.iter().zip(&self.laid).filter_map(wire).collect()
    }

    pub(crate) fn areas(&self) -> Html {
        self.surroundings.links.iter().filter_map(|link| self.area(link)).chain(self.cuts()).collect()
    }

    /// Draws the boundary of the ISR, or the bridge that makes a participant and the row that it holds one shape.
    fn area(&self, link: &Link) -> Option<Html> {
        let [from, to] = self.ends(link)?;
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

    /// Labels each row with the peers that it cannot reach, where no wire can show that.
    fn cuts(&self) -> impl Iterator<Item = Html> {
        self.places.rows.iter().filter_map(|row| {
            let unlaid = self.surroundings.links.iter().zip(&self.laid).filter(|(_, course)| course.is_none());
            let own = unlaid.filter(|(link, _)| self.places.get(&link.to).is_some_and(|it| it.top == row.top));
            let mut peers = Vec::from_iter(own.filter_map(|(link, _)| link.cut_from.as_deref()));
            peers.dedup();

            let style = format!("right:{}px;top:{}px", self.width - row.right, row.top);
            (!peers.is_empty())
                .then(|| html! { <b class="mo-cut" {style}>{ format!("✕ Cut off from {}", peers.join(", ")) }</b> })
        })
    }

    /// Returns the way of `flight`: the wires that carry it, and straight lines before, between and after them.
    pub(crate) fn route(&self, flight: &Flight) -> Option<Route> {
        let whole = |place: &Place| {
            if let Place::Row(row, _) = place { self.places.get(&Place::Row(row.clone(), Spot::Whole)) } else { None }
        };
        let from = self.places.get(&flight.from).or_else(|| whole(&flight.from))?;
        let to = self.places.get(&flight.to)?;
        if flight.is_within_row() {
            // The row draws the wire, between the sides that face each other.
            let [start, end] = if from.x() < to.x() { [from.right, to.left] } else { [from.left, to.right] };
            return Some(Route(vec![(start, from.y()), (end, to.y())]));
        }

        let mut points: Vec<Point> = Vec::new();
        for (index, Leg { link, is_backwards }) in self.surroundings.way(flight)?.into_iter().enumerate() {
            match &self.laid[link] {
                Some(Course::Carrying(wire)) if is_backwards => points.extend(wire.0.iter().rev()),
                Some(Course::Carrying(wire)) => points.extend(&wire.0),
                _ => {
                    let via = flight.via.as_ref().filter(|_| index > 0).and_then(|via| self.places.get(via));
                    points.extend(via.map(|via| (via.x(), via.y())));
                }
            }
        }
        if flight.is_pulse && !points.is_empty() {
            return Some(Route(points));
        }

        let start = attachment_point(&flight.from, from, points.first().copied().unwrap_or((to.x(), to.y())));
        // On a phone, a message arrives at its receiver's line, which is also the wire to its log.
        if let [(_, top), (_, bottom), ..] = &mut points[..]
            && matches!(flight.from, Place::Row(_, Spot::Inbox))
            && (*top..*bottom).contains(&start.1)
        {
            *top = start.1;
        }
        let end = attachment_point(&flight.to, to, points.last().copied().unwrap_or(start));
        // From the participant that holds a log, a record first descends at the log's new end, so that it passes over no other.
        let is_from_above = matches!(flight.to, Place::Row(_, Spot::Column(_)))
            && matches!(flight.from, Place::Row(_, Spot::Inbox | Spot::Right));
        let corner = points.last().filter(|_| is_from_above).map(|(x, _)| (*x, end.1));
        Some(Route([start].into_iter().chain(points).chain(corner).chain([end]).collect()))
    }

    /// Returns the share of its way that `flight` has covered. Of two copies of a record, the farther leaves first, so
    /// that it passes an empty slot and does not seem to come from there.
    pub(crate) fn progress(&self, frame: &Frame, flight: &Flight, share: f64) -> f64 {
        let distance = |it: &Flight| Some((self.places.get(&it.to)?.y() - self.places.get(&it.from)?.y()).abs());
        let is_copy = |it: &&Flight| it.transfer.channel == Channel::Replicate && it.from == flight.from;
        let others = Vec::from_iter(frame.travelling().filter(is_copy).filter(|it| *it != flight).map(distance));

        let delay = match () {
            () if !is_copy(&flight) || others.is_empty() => return share,
            () if others.iter().any(|other| *other > distance(flight)) => STAGGER,
            () => 0.0,
        };
        ((share - delay) / (1.0 - STAGGER)).clamp(0.0, 1.0)
    }

    /// Draws as many countdowns as fit into the free space above the rows, where they cover nothing.
    pub(crate) fn countdowns(&self, countdowns: &[Countdown]) -> Html {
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

/// Returns the point at which a flight leaves or reaches `place`, which has these `bounds`, on its way to or from `other`.
fn attachment_point(place: &Place, bounds: Bounds, other: Point) -> Point {
    let within = |inset: f64| (other.0.min(bounds.right - inset)).max(bounds.left + inset);
    match place {
        Place::Row(_, Spot::Column(_)) => (bounds.x(), bounds.y()),
        Place::Row(_, Spot::Head) => (within(0.0), bounds.y()),
        Place::Row(_, Spot::Inbox | Spot::Whole) => (within(INSET_PX), bounds.y()),
        // A card is too small to hold a record beside its name.
        _ => (within(0.0), other.1.min(bounds.bottom).max(bounds.top)),
    }
}
