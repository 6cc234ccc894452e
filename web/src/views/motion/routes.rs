//! The courses of the map's wires. Writes enter a log from above. Below it, followers and consumers each have a lane.

use std::fmt::Write;

use lab_common::id::NodeId;
use lab_picture::{activity::Channel, frame::Flight, place::Place};

use super::places::{Bounds, Places, Point};

/// The distance between a log and the wires above and below it.
const CLEARANCE: f64 = 7.0;
/// The distance between the controllers and the wire that collects the heartbeats.
const BUS: f64 = 8.0;
/// Logs up to this height stand closer together.
const LOW_LOG: f64 = 40.0;
/// The distance between two wires that meet a log at its slot.
const BESIDE: f64 = 10.0;
/// A wire goes straight between the board and a log or card that is this near its lower edge.
const NEAR: f64 = 48.0;
/// The number of lanes between the board and the consumers beside it.
const LANES: usize = 4;
const CURVE_POINTS: u32 = 24;
const CORNER_RADIUS: f64 = 8.0;
const CORNER_POINTS: u32 = 6;

#[derive(Clone, PartialEq)]
pub(crate) struct Route(pub Vec<Point>);

impl Route {
    /// Returns the wire of `channel` between two places of the map, if both are drawn.
    pub(super) fn of(places: &Places, channel: Channel, from: &Place, to: &Place) -> Option<Self> {
        let board = places.get(&Place::Board)?;
        let start = places.on_map(from)?;
        let end = || places.on_map(to).filter(|end| *end != start);
        let points = match (channel, from, to) {
            (Channel::Write, Place::Producer(id), _) => write(board, start, end()?, *id),
            (Channel::Acknowledge, ..) => return Self::of(places, Channel::Write, to, from).map(Self::reversed),
            (Channel::Replicate, ..) => replicate(start, places.get(to)?),
            (Channel::Read, _, Place::Node(NodeId(..0))) => read(board, start, None, &[]),
            (Channel::Read, ..) => read(board, start, Some(places.consumer(to)?), &places.members),
            (Channel::Quorum, ..) => between_voters(start, end()?, &places.voters),
            (Channel::ToController, ..) => heartbeat(start, end()?, board),
            (Channel::FromController, ..) => {
                return Self::of(places, Channel::ToController, to, from).map(Self::reversed);
            }
            (Channel::Handover, ..) => arc(start, end()?),
            _ => below_brokers(places, from, to, board).or_else(|| Some(direct(start, end()?, board)))?,
        };
        Some(Self(points))
    }

    /// Returns the way of `flight` on the map. A record goes on from its wire to the end of its log.
    pub(super) fn of_flight(places: &Places, flight: &Flight) -> Option<Self> {
        let channel = flight.transfer.channel;
        let mut route = Self::of(places, channel, &flight.from, &flight.to)?;
        if matches!(channel, Channel::Write | Channel::Replicate) {
            let log = places.on_map(&flight.to)?;
            // To fill a gap, it leaves the wire's lane at the gap.
            if let [.., turn, last] = &mut route.0[..]
                && turn.0 == last.0
                && log.slot.0 - log.end > BESIDE
            {
                (turn.0, last.0) = (log.end, log.end);
            }
            route.0.push((log.end, route.at(1.0).1));
            route.0.push((log.end, log.slot.1));
        }
        Some(route.rounded())
    }

    /// Returns the wire with a curve in place of each corner.
    pub(super) fn rounded(&self) -> Self {
        let mut corners = self.0.clone();
        corners.dedup();

        let mut points = vec![corners[0]];
        for &[before, corner, after] in corners.array_windows() {
            let [start, end] =
                [before, after].map(|it| mix(corner, it, (CORNER_RADIUS / distance(corner, it)).min(0.5)));
            let shares = (0..=CORNER_POINTS).map(|index| f64::from(index) / f64::from(CORNER_POINTS));
            points.extend(shares.map(|t| mix(mix(start, corner, t), mix(corner, end, t), t)));
        }
        points.extend(corners.last());
        Self(points)
    }

    pub(crate) fn reversed(mut self) -> Self {
        self.0.reverse();
        self
    }

    /// Returns the wire that has moved the `share` of the way to `other`.
    pub(crate) fn towards(&self, other: &Self, share: f64) -> Self {
        let point = |route: &Self, index: usize| route.0[index.min(route.0.len() - 1)];
        Self((0..self.0.len().max(other.0.len())).map(|i| mix(point(self, i), point(other, i), share)).collect())
    }

    pub(crate) fn length(&self) -> f64 {
        self.0.windows(2).map(|pair| distance(pair[0], pair[1])).sum()
    }

    /// Returns the point at the `share` of the wire's length.
    pub(crate) fn at(&self, share: f64) -> Point {
        let mut left = self.length() * share.max(0.0);
        for pair in self.0.windows(2) {
            let length = distance(pair[0], pair[1]);
            if left < length {
                return mix(pair[0], pair[1], left / length);
            }
            left -= length;
        }
        self.0[self.0.len() - 1]
    }

    pub(crate) fn path(&self) -> String {
        let mut path = String::from("M");
        for (x, y) in &self.0 {
            let _ = write!(path, "{} {} ", (x * 10.0).round() / 10.0, (y * 10.0).round() / 10.0);
        }
        path
    }

    /// Returns the triangle at the wire's end.
    pub(crate) fn arrowhead(&self) -> Self {
        let tip = self.at(1.0);
        let base = self.at(1.0 - 6.0 / self.length().max(6.0));
        let side = ((tip.1 - base.1) * 0.7, (base.0 - tip.0) * 0.7);
        Self(vec![tip, (base.0 + side.0, base.1 + side.1), (base.0 - side.0, base.1 - side.1)])
    }
}

fn mix(a: Point, b: Point, share: f64) -> Point {
    (a.0 + (b.0 - a.0) * share, a.1 + (b.1 - a.1) * share)
}

fn distance(a: Point, b: Point) -> f64 {
    (b.0 - a.0).hypot(b.1 - a.1)
}

/// Returns a curve that leaves `from` and reaches `to` horizontally.
pub(super) fn curve(from: Point, to: Point) -> impl Iterator<Item = Point> {
    (0..=CURVE_POINTS).map(move |index| {
        let t = f64::from(index) / f64::from(CURVE_POINTS);
        (mix(from, to, t * (1.5 - 1.5 * t + t * t)).0, mix(from, to, t * t * (3.0 - 2.0 * t)).1)
    })
}

/// Returns the leap of a crown between the heads of two replicas.
fn arc(from: Bounds, to: Bounds) -> Vec<Point> {
    let [from, to] = [from, to].map(|log| (log.left + 16.0, log.top + 12.0));
    let point = |t: f64| (mix(from, to, t).0, mix(from, to, t).1 - 72.0 * t * (1.0 - t));
    (0..=CURVE_POINTS).map(|index| point(f64::from(index) / f64::from(CURVE_POINTS))).collect()
}

/// Returns the point on a card's edge that faces `y`, and the point just outside it.
fn stub(card: Bounds, x: f64, y: f64) -> [Point; 2] {
    let (edge, outwards) = if y < card.top { (card.top, -CLEARANCE) } else { (card.bottom, 3.0) };
    [(x, edge), (x, edge + outwards)]
}

/// Returns the height of a lane below a log. The followers have the first, and the consumers the second.
fn lane(log: Bounds, number: u8) -> f64 {
    let pitch = if log.bottom - log.top > LOW_LOG { CLEARANCE + 1.0 } else { 4.0 };
    log.bottom + CLEARANCE + pitch * f64::from(number - 1)
}

/// Whether `log` is in the last row of the board, with `card` below it, as on a phone.
fn is_over(board: Bounds, log: Bounds, card: Bounds) -> bool {
    card.top >= board.bottom && board.bottom - log.bottom < NEAR
}

/// Returns the way from the point `start` on a lane down to a `card` below the board, if one avoids the cards between.
fn descend(board: Bounds, start: Point, card: Bounds) -> Option<Vec<Point>> {
    if card.top - board.bottom < NEAR {
        let x = start.0.min(card.right - 16.0).max(card.left + 16.0);
        return Some(vec![start, (x, start.1), (x, card.top)]);
    }

    let (edge, x) = match () {
        () if card.right < board.x() => (card.right, card.right + 5.0),
        () if card.left > board.left + NEAR => (card.left, card.left - 5.0),
        () => return None,
    };
    Some(vec![start, (x, start.1), (x, card.top + 16.0), (edge, card.top + 16.0)])
}

/// Producers alternate between two lanes, so that one wire can be pressed and cut beside the other.
fn write(board: Bounds, producer: Bounds, log: Bounds, id: NodeId) -> Vec<Point> {
    let below = (log.slot.0 - BESIDE, lane(log, 3));
    if let Some(way) = descend(board, below, producer).filter(|_| is_over(board, log, producer)) {
        return way.into_iter().rev().chain([(below.0, log.bottom)]).collect();
    }

    let outer = if log.bottom - log.top > LOW_LOG { CLEARANCE + 2.0 } else { CLEARANCE };
    let (x, y) = if id.0 % 2 == 0 { (log.slot.0 - BESIDE, log.top - 3.0) } else { (log.slot.0, log.top - outer) };
    let mut points = if producer.right <= board.left {
        let between = (producer.right + board.left) / 2.0;
        vec![(producer.right, producer.y()), (between, producer.y()), (between, y)]
    } else {
        let [edge, outside] = stub(producer, producer.left + 16.0, y);
        vec![edge, outside, (board.left - 5.0, outside.1), (board.left - 5.0, y)]
    };
    points.extend([(x, y), (x, log.top + 3.0)]);
    points
}

fn replicate(leader: Bounds, follower: Bounds) -> Vec<Point> {
    if leader.left == follower.left && leader.top != follower.top {
        let x = leader.right + 10.0;
        let [from, to] = [leader, follower].map(|log| log.bottom - 14.0);
        return vec![(leader.right, from), (x, from), (x, to), (follower.right, to)];
    }
    let (x, y) = (leader.slot.0 + BESIDE, lane(leader, 1).max(lane(follower, 1)));
    vec![(x, leader.bottom), (x, y), (follower.slot.0, y), (follower.slot.0, follower.bottom)]
}

/// Without a `consumer`, the wire hangs loose at the board's edge.
fn read(board: Bounds, log: Bounds, consumer: Option<Bounds>, members: &[Bounds]) -> Vec<Point> {
    let y = lane(log, 2);
    let mut points = vec![(log.slot.0, log.bottom), (log.slot.0, y)];
    match consumer {
        None => points.push((board.right + 5.0, y)),
        Some(card) if card.left >= board.right => {
            // Wires to different members must not merge, because they show the assignment.
            let rank = members.iter().filter(|other| other.top < card.top).count() % LANES;
            let width = card.left - board.right - CLEARANCE;
            let x = (board.right + width * (LANES - rank) as f64 / (LANES + 1) as f64).round();
            points.extend([(x, y), (x, card.y()), (card.left, card.y())]);
        }
        Some(card) if let Some(way) = descend(board, points[1], card).filter(|_| is_over(board, log, card)) => {
            points.extend(way);
        }
        Some(card) => {
            let [edge, outside] = stub(card, card.right - 16.0, y);
            points.extend([(board.right + 5.0, y), (board.right + 5.0, outside.1), outside, edge]);
        }
    }
    points
}

fn heartbeat(broker: Bounds, controller: Bounds, board: Bounds) -> Vec<Point> {
    if controller.top < broker.y() && broker.y() < controller.bottom {
        return vec![(broker.right, broker.y()), (controller.left, broker.y())];
    }
    let y = controller.bottom + BUS;
    let end = [(controller.x(), y), (controller.x(), controller.bottom)];
    // A broker that is drawn as a row is reached along the side, clear of the rows above it.
    if broker.right - broker.left > 0.8 * (board.right - board.left) && broker.top > board.top + 1.0 {
        let x = broker.right + 16.0;
        return [(broker.right, broker.top + 14.0), (x, broker.top + 14.0), (x, y)].into_iter().chain(end).collect();
    }
    let x = broker.left + 20.0;
    let y = y.max(broker.top - 18.0);
    vec![(x, broker.top), (x, y), (controller.x(), y), end[1]]
}

/// A wire passes over a controller between its ends or, where they stand in a column, beside it.
fn between_voters(from: Bounds, to: Bounds, voters: &[Bounds]) -> Vec<Point> {
    let is_between = |it: f64, a: f64, b: f64| a.min(b) < it && it < a.max(b);
    let gap = (from.x() - to.x()).abs() - (from.right - from.left);
    let is_row_taken = voters.iter().any(|it| it.top == from.top && is_between(it.x(), from.x(), to.x()));
    if from.top == to.top && (is_row_taken || gap < 40.0) {
        let y = from.top - CLEARANCE;
        return vec![(from.x(), from.top), (from.x(), y), (to.x(), y), (to.x(), to.top)];
    }
    if from.left == to.left && voters.iter().any(|it| it.left == from.left && is_between(it.y(), from.y(), to.y())) {
        let x = from.right + 20.0;
        return vec![(from.right, from.y()), (x, from.y()), (x, to.y()), (to.right, to.y())];
    }

    // Between two rows, it runs from the side of the upper one to the top of the lower one, which gives its messages space.
    let end = |it: Bounds, other: Bounds| match () {
        () if it.top == other.top || gap < 0.0 => edge(it, other),
        () if it.top > other.top => (it.x(), it.top),
        () => (if it.x() < other.x() { it.right } else { it.left }, it.top + 30.0),
    };
    vec![end(from, to), end(to, from)]
}

/// A client reaches its coordinator at the foot of that broker's column, where it cannot seem to visit the controllers.
fn below_brokers(places: &Places, from: &Place, to: &Place, board: Bounds) -> Option<Vec<Point>> {
    let foot = |place: &Place| if let Place::Node(id) = place { places.get(&Place::Coordinator(*id)) } else { None };
    let (client, broker) = match (foot(from), foot(to)) {
        (None, Some(broker)) => (from, broker),
        (Some(broker), None) => (to, broker),
        _ => return None,
    };
    let is_log = matches!(client, Place::Replica(..));
    let client = places.on_map(client).filter(|card| !is_log && !places.voters.contains(card))?;

    let y = broker.bottom - 2.0;
    let beside = |edge: f64, x: f64| vec![(edge, client.top + 16.0), (x, client.top + 16.0), (x, y)];
    let mut points = match () {
        () if client.left >= board.right => beside(client.left, board.right + 16.0),
        () if client.right <= board.left => beside(client.right, board.left - 8.0),
        () if client.top >= broker.bottom => vec![(client.x(), client.top), (client.x(), y)],
        () => beside(client.left, board.left - 5.0),
    };
    points.push((broker.x(), y));

    if foot(to).is_none() {
        points.reverse();
    }
    Some(points)
}

/// A client beside or below the logs reaches a broker over the brokers' heads.
fn direct(from: Bounds, to: Bounds, board: Bounds) -> Vec<Point> {
    let is_beside = |it: Bounds| it.left >= board.right || it.right <= board.left;
    let is_head = |it: Bounds| !is_beside(it) && (board.top..board.top + 2.0 * LOW_LOG).contains(&it.top);
    let is_outside = |it: Bounds, other: Bounds| {
        is_beside(it) || it.top >= board.bottom || (is_head(other) && it.top > other.bottom + 2.0 * LOW_LOG)
    };
    if is_outside(to, from) && !is_outside(from, to) {
        return direct(to, from, board).into_iter().rev().collect();
    }
    if !is_outside(from, to) || is_outside(to, from) || to.top < board.top {
        return vec![edge(from, to), edge(to, from)];
    }

    let start = (if from.left >= board.right { from.left } else { from.right }, from.top + 16.0);
    let x = if from.right <= board.left { board.left - 8.0 } else { board.right + 8.0 };
    let y = to.top - 22.0;
    vec![start, (x, start.1), (x, y), (to.right - 24.0, y), (to.right - 24.0, to.top)]
}

/// Returns the point at which the line between the middles of two boxes leaves the first.
fn edge(from: Bounds, to: Bounds) -> Point {
    let sideways = (from.right - from.x()) / (to.x() - from.x()).abs();
    let upwards = (from.bottom - from.y()) / (to.y() - from.y()).abs();
    mix((from.x(), from.y()), (to.x(), to.y()), sideways.min(upwards).min(1.0))
}
