//! A directed step's picture, and the wires and routes between its rows.

use std::rc::Rc;

use lab_lessons::directed::{Link, LinkKind, Surroundings};
use lab_picture::{
    activity::{Channel, Content},
    frame::{Countdown, Flight},
    place::{Place, Spot},
};
use yew::prelude::*;

use super::{
    Layer, Routing,
    places::{Bounds, Places, Point},
    ring,
    routes::Route,
    use_revision,
};
use crate::{
    base::hooks::use_size,
    views::directed::{NARROW_PX, PictureProps, PictureView},
};

/// The distance from the rows at which wires run, in a wide picture and in a narrow one.
const GUTTER_PX: (f64, f64) = (15.0, 8.0);
/// The distance from the sides of a large part at which a flight begins or ends.
const INSET_PX: f64 = 26.0;
/// The radius of a part's corners, by which the bridge between two parts overlaps each.
const CORNER_PX: f64 = 16.0;
/// The usual width of a countdown.
const COUNTDOWN_PX: f64 = 330.0;

#[derive(Properties, PartialEq)]
pub(crate) struct MovingPictureProps {
    pub picture: PictureProps,
    pub surroundings: Rc<Surroundings>,
}

#[component]
pub(crate) fn MovingPicture(props: &MovingPictureProps) -> Html {
    let stage = use_node_ref();
    // The parts may have moved after any render, including the one for a new size.
    let _ = use_size(&stage);
    let revision = use_revision();

    let mut picture = props.picture.clone();
    let frame = picture.frame.clone().unwrap_or_default();
    picture.overview.clone_from(&props.surroundings.overview);
    let rows = picture.picture.rows.iter().map(|row| row.place(Spot::Whole)).collect();
    let routing = Routing::Step { rows, surroundings: props.surroundings.clone() };
    picture.children = html! { <>{ picture.children }<Layer {routing} {frame} {revision} /></> };
    html! { <div class="dr-stage" ref={stage}><PictureView ..picture /></div> }
}

pub(super) struct Sheet<'a> {
    pub places: &'a Places,
    pub width: f64,
}

impl Sheet<'_> {
    fn gutter(&self) -> f64 {
        if self.width < NARROW_PX { GUTTER_PX.1 } else { GUTTER_PX.0 }
    }

    /// Draws a write along the left of the rows, and a fetch along their right.
    pub fn wire(&self, link: &Link) -> Option<Html> {
        let from = self.places.get(&link.from)?;
        let to = self.places.get(&link.to)?;
        let (kind, route) = match link.kind {
            LinkKind::Write => ("is-write", self.along_left(from, to)),
            LinkKind::Fetch => ("is-read", self.along_right(from, to)),
            LinkKind::Holds | LinkKind::InSync => return None,
        };
        Some(html! {
            <g class={classes!("mo-wire", kind, link.is_silent.then_some("is-silent"))}>
                <path class="mo-line" d={route.path()} /><path class="mo-arrow" d={route.arrowhead().path()} />
            </g>
        })
    }

    fn along_right(&self, from: Bounds, to: Bounds) -> Route {
        let x = self.width + self.gutter();
        Route(vec![(from.right, from.y()), (x, from.y()), (x, to.y()), (to.right, to.y())])
    }

    fn along_left(&self, from: Bounds, to: Bounds) -> Route {
        let x = -self.gutter();
        let below = from.bottom + 4.0;
        let mut points = match from.left < INSET_PX {
            true => vec![(from.left, from.y()), (x, from.y())],
            false => vec![(from.x(), from.bottom), (from.x(), below), (x, below)],
        };
        points.extend([(x, to.y()), (to.left, to.y())]);
        Route(points)
    }

    /// Draws the boundary of the ISR, or the bridge that makes a party and the row that it holds one shape.
    pub fn area(&self, link: &Link) -> Option<Html> {
        let from = self.places.get(&link.from)?;
        let to = self.places.get(&link.to)?;
        let (class, top, bottom) = match link.kind {
            LinkKind::InSync => ("mo-isr", from.top, to.bottom),
            LinkKind::Holds if self.width >= NARROW_PX => {
                ("mo-bridge", from.bottom.min(to.bottom) - CORNER_PX, from.top.max(to.top) + CORNER_PX)
            }
            _ => return None,
        };
        let style =
            format!("left:{}px;top:{top}px;width:{}px;height:{}px", from.left, from.right - from.left, bottom - top);
        Some(html! { <i class={classes!(class, (to.top < from.top).then_some("is-upwards"))} {style} /> })
    }

    /// Returns the way of `flight` through a picture with these `rows`.
    pub fn route(&self, flight: &Flight, rows: &[Place]) -> Option<Route> {
        let [starts_above, ends_above] =
            [&flight.from, &flight.to].map(|it| matches!(it, Place::Node(_) | Place::Quorum));
        let to = self.end(&flight.to)?;
        // A part that is not drawn lies beyond the picture's upper left corner.
        let outside = Bounds { left: 0.0, top: 0.0, right: 0.0, bottom: 0.0, ..to };
        let from = self.end(&flight.from).or((starts_above && !ends_above).then_some(outside))?;

        // A record takes the wires around the rows and below the overview, so that it does not seem to visit another part.
        let is_between = |row: Bounds| from.y().min(to.y()) < row.top && row.bottom < from.y().max(to.y());
        let has_row_between = rows.iter().filter_map(|row| self.places.get(row)).any(is_between);
        let below = to.bottom + 4.0;
        let from_below = [(to.x(), below), (to.x(), to.bottom)];
        match (flight.transfer.channel, &flight.transfer.content) {
            _ if starts_above && ends_above => {
                Some(Route([[(from.x(), from.bottom), (from.x(), below)], from_below].concat()))
            }
            _ if ends_above && has_row_between => {
                let x = self.width + self.gutter();
                Some(Route([&[(from.right, from.y()), (x, from.y()), (x, below)][..], &from_below].concat()))
            }
            (Channel::Replicate, Content::Tile(_)) if !starts_above => Some(self.along_right(from, to)),
            (Channel::Read, Content::Tile(_)) if !starts_above && has_row_between => Some(self.along_right(from, to)),
            (Channel::Marker, _) => Some(self.straight(flight, from, to)),
            (_, Content::Tile(_)) if starts_above && flight.via.is_none() => Some(self.along_left(from, to)),
            (_, Content::Heartbeat) if from.left == to.left => Some(self.along_left(from, to)),
            _ => Some(self.straight(flight, from, to)),
        }
    }

    fn straight(&self, flight: &Flight, from: Bounds, to: Bounds) -> Route {
        let is_message = matches!(flight.transfer.content, Content::Message { .. });
        let start = if is_message { (from.x(), from.y()) } else { facing(from, to) };
        // A record that has reached a broker stays inside it.
        let corner = matches!(flight.from, Place::Row(_, Spot::Inbox)).then_some((start.0, to.y()));
        let via = flight.via.as_ref().and_then(|via| self.places.get(via)).map(|via| facing(via, to));
        Route([Some(start), via.or(corner), Some(facing(to, from))].into_iter().flatten().collect())
    }

    /// Returns the box of `place`. Of a row's head, that is only the icon.
    fn end(&self, place: &Place) -> Option<Bounds> {
        let bounds = self.places.get(place)?;
        Some(if matches!(place, Place::Row(_, Spot::Head)) {
            Bounds { right: bounds.left + INSET_PX, ..bounds }
        } else {
            bounds
        })
    }

    /// Draws a countdown on an edge of its part, or else over the overview, where it covers nothing of the subject.
    pub fn countdown(&self, countdown: &Countdown) -> Html {
        let (x, y) = match (&countdown.place, self.places.get(&countdown.place)) {
            // It stays below the party's name, even in a card of one line.
            (Place::Row(_, Spot::Left | Spot::Right), Some(part)) => {
                (part.x(), (part.bottom - 16.0).max(part.top + 44.0))
            }
            (Place::Row(..), Some(part)) => (part.x(), part.top - 4.0),
            (_, Some(part)) if part.x() < self.width / 2.0 => (part.right + COUNTDOWN_PX / 2.0, part.y()),
            (_, Some(part)) => (part.left - COUNTDOWN_PX / 2.0, part.y()),
            (_, None) => (self.width / 2.0, self.places.get(&Place::Overview).map_or(0.0, |overview| overview.y())),
        };
        html! { <span class="mo-flight is-countdown" style={format!("--x:{x:.0}px;--y:{y:.0}px")}>{ ring(countdown.timer, "The wait") }{ countdown.text() }</span> }
    }
}

/// Returns the point on the middle line of `place` that is nearest to `other`.
fn facing(place: Bounds, other: Bounds) -> Point {
    let reach = (place.right - place.x() - INSET_PX).max(0.0);
    (other.x().clamp(place.x() - reach, place.x() + reach), place.y())
}
