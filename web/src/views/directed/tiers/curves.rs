//! The shapes of wires, as lists of points.

use std::fmt::Write as _;

use super::mix;
use crate::views::widgets::geometry::Point;

const CURVE_POINTS: u32 = 16;

/// Returns a course that runs down, across at the `height`, and down again.
pub(super) fn elbow(from: Point, to: Point, height: f64, radius: f64) -> Vec<Point> {
    if (from.0 - to.0).abs() < 7.0 {
        return vec![(to.0, from.1), to];
    }
    rounded(&[from, (from.0, height), (to.0, height), to], radius)
}

/// Returns the course through `corners`, each of which is rounded as far as its neighbours allow.
pub(super) fn rounded(corners: &[Point], radius: f64) -> Vec<Point> {
    let mut points = vec![corners[0]];
    for &[before, corner, after] in corners.array_windows() {
        let [start, end] = [before, after].map(|other| {
            let length = (other.0 - corner.0).hypot(other.1 - corner.1);
            between(corner, other, (radius / length).min(0.5))
        });
        points.extend(bezier([start, between(start, corner, 0.55), between(end, corner, 0.55), end]));
    }
    points.extend(corners.last());
    points
}

/// Returns a curve that leaves `from` and reaches `to` horizontally.
pub(super) fn sweep(from: Point, to: Point) -> Vec<Point> {
    let end = (to.0 - 7.0, to.1);
    bezier([from, (mix(from.0, end.0, 0.55), from.1), (mix(from.0, end.0, 0.35), to.1), end]).chain([to]).collect()
}

fn bezier([a, b, c, d]: [Point; 4]) -> impl Iterator<Item = Point> {
    (0..=CURVE_POINTS).map(move |index| {
        let share = f64::from(index) / f64::from(CURVE_POINTS);
        let [ab, bc, cd] = [(a, b), (b, c), (c, d)].map(|(from, to)| between(from, to, share));
        between(between(ab, bc, share), between(bc, cd, share), share)
    })
}

fn between(from: Point, to: Point, share: f64) -> Point {
    (mix(from.0, to.0, share), mix(from.1, to.1, share))
}

pub(super) fn path(points: &[Point]) -> String {
    let mut path = String::from("M");
    for (x, y) in points {
        let _ = write!(path, "{x:.1} {y:.1} ");
    }
    path
}
