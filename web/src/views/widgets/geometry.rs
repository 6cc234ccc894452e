//! Rectangles, wires and offset axes, in CSS pixels from a diagram's top left corner.

use std::fmt::Write as _;

pub(crate) type Point = (f64, f64);

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Rect {
    pub x: f64,
    pub y: f64,
    pub w: f64,
    pub h: f64,
}

pub(crate) const fn rect(x: f64, y: f64, w: f64, h: f64) -> Rect {
    Rect { x, y, w, h }
}

impl Rect {
    pub(crate) fn around((x, y): Point, (w, h): (f64, f64)) -> Self {
        rect(x - w / 2.0, y - h / 2.0, w, h)
    }

    pub(crate) fn right(self) -> f64 {
        self.x + self.w
    }

    pub(crate) fn bottom(self) -> f64 {
        self.y + self.h
    }

    pub(crate) fn center(self) -> Point {
        (self.x + self.w / 2.0, self.y + self.h / 2.0)
    }

    /// Returns this rectangle shifted by the position of `outer`. This converts a position inside the box `outer` to a
    /// position in the diagram.
    pub(crate) fn within(self, outer: Self) -> Self {
        Self { x: outer.x + self.x, y: outer.y + self.y, ..self }
    }

    /// Splits the rectangle into `count` equal columns, `gap` pixels apart, and returns the one at `index`.
    pub(crate) fn column(self, index: usize, count: usize, gap: f64) -> Self {
        let w = (self.w - gap * (count.max(1) - 1) as f64) / count.max(1) as f64;
        Self { x: self.x + index as f64 * (w + gap), w, ..self }
    }

    /// Splits the rectangle into `count` equal rows, `gap` pixels apart, and returns the one at `index`.
    pub(crate) fn row(self, index: usize, count: usize, gap: f64) -> Self {
        let h = (self.h - gap * (count.max(1) - 1) as f64) / count.max(1) as f64;
        Self { y: self.y + index as f64 * (h + gap), h, ..self }
    }

    /// Returns inline CSS that gives an element this rectangle's position and size. It uses `translate`, so that the
    /// browser can animate a move without recomputing the page layout.
    pub(crate) fn style(self) -> String {
        let [x, y, w, h] = self.pixels();
        format!("translate:{x}px {y}px;width:{w}px;height:{h}px")
    }

    /// Returns the inline CSS that places an element at this rectangle with `left` and `top`. Unlike a translation,
    /// this creates no stacking context, so the element's buttons can appear above neighbouring elements.
    pub(crate) fn unstacked_style(self) -> String {
        let [x, y, w, h] = self.pixels();
        format!("left:{x}px;top:{y}px;width:{w}px;height:{h}px")
    }

    fn pixels(self) -> [i32; 4] {
        [self.x, self.y, self.w.max(0.0), self.h.max(0.0)].map(|length| length.round() as i32)
    }
}

/// A connecting line in a diagram. It is stored as a list of points, so that it can be split or sampled at any
/// distance.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Wire(Vec<Point>);

const CORNER_RADIUS: f64 = 16.0;

impl Wire {
    /// Creates a path of straight segments through `corners`, with the corners rounded.
    pub(crate) fn through(corners: &[Point]) -> Self {
        Self::rounded(corners, CORNER_RADIUS)
    }

    /// Creates the straight line between the facing edges of two boxes in one row or column, from the middle of `from`.
    pub(crate) fn across(from: Rect, to: Rect) -> Self {
        let nearest = |it: Rect, (x, y): Point| (x.max(it.x).min(it.right()), y.max(it.y).min(it.bottom()));
        let end = nearest(to, from.center());
        Self(vec![nearest(from, end), end])
    }

    pub(crate) fn rounded(corners: &[Point], radius: f64) -> Self {
        let mut points: Vec<Point> = corners.first().copied().into_iter().collect();
        for window in corners.windows(3) {
            let (before, corner, after) = (window[0], window[1], window[2]);
            let radius = radius.min(distance(before, corner) / 2.0).min(distance(corner, after) / 2.0);
            let toward = |to: Point| mix(corner, to, radius / distance(corner, to).max(f64::EPSILON));
            let (start, end) = (toward(before), toward(after));
            points.extend(steps(6).map(|t| mix(mix(start, corner, t), mix(corner, end, t), t)));
        }
        points.extend(corners.last());
        Self(points)
    }

    /// Creates a cubic Bézier curve from `a` to `d`, with the control points `b` and `c`.
    pub(crate) fn curve([a, b, c, d]: [Point; 4]) -> Self {
        let at = |t| {
            let (ab, bc, cd) = (mix(a, b, t), mix(b, c, t), mix(c, d, t));
            mix(mix(ab, bc, t), mix(bc, cd, t), t)
        };
        Self(steps(24).map(at).collect())
    }

    /// Creates an S-shaped connecting line between the points `from` and `to` that is vertical at both ends.
    pub(crate) fn down(from: Point, to: Point) -> Self {
        let middle = f64::midpoint(from.1, to.1);
        Self::curve([from, (from.0, middle), (to.0, middle), to])
    }

    pub(crate) fn points(&self) -> &[Point] {
        &self.0
    }

    pub(crate) fn reversed(&self) -> Self {
        Self(self.0.iter().rev().copied().collect())
    }

    /// Returns an extended copy of this line. The points in `before` are added at its start, and the point `after`, if
    /// given, at its end.
    pub(crate) fn between(&self, before: &[Point], after: Option<Point>) -> Self {
        Self(before.iter().chain(&self.0).copied().chain(after).collect())
    }

    pub(crate) fn length(&self) -> f64 {
        self.0.windows(2).map(|pair| distance(pair[0], pair[1])).sum()
    }

    /// Splits this line at the distance `length` from its start. Returns the parts before and after that point.
    pub(crate) fn split(&self, length: f64) -> (Self, Self) {
        let mut left = length.max(0.0);
        for (index, pair) in self.0.windows(2).enumerate() {
            let step = distance(pair[0], pair[1]);
            if left < step {
                let point = mix(pair[0], pair[1], left / step);
                let (behind, ahead) = self.0.split_at(index + 1);
                return (Self(behind.to_vec()).between(&[], Some(point)), Self(ahead.to_vec()).between(&[point], None));
            }
            left -= step;
        }
        (self.clone(), Self(Vec::new()))
    }

    /// Returns the point at the fraction `share`, from 0 to 1, of the way along this line.
    pub(crate) fn at(&self, share: f64) -> Point {
        self.split(self.length() * share).0.0.last().copied().unwrap_or_default()
    }

    pub(crate) fn start(&self) -> Point {
        self.0.first().copied().unwrap_or_default()
    }

    /// Returns this line as SVG path data, for a `path` element's `d` attribute. Coordinates are in tenths of a pixel.
    pub(crate) fn path(&self) -> String {
        self.path_with("")
    }

    fn path_with(&self, exponent: &str) -> String {
        let mut data = String::new();
        for (index, (x, y)) in self.0.iter().enumerate() {
            let command = if index == 0 { 'M' } else { 'L' };
            // Integers format several times faster than floats.
            let _ = write!(data, "{command}{}{exponent} {}{exponent}", (x * 10.0) as i32, (y * 10.0) as i32);
        }
        data
    }

    /// Returns a short V-shaped line that forms an arrowhead at the end of this line.
    pub(crate) fn arrowhead(&self) -> Self {
        let (tip, length) = (self.at(1.0), self.length());
        let back = self.split(length - 7.0).1.start();
        let (dx, dy) = ((tip.0 - back.0) * 0.85, (tip.1 - back.1) * 0.85);
        Self(vec![(back.0 + dy, back.1 - dx), tip, (back.0 - dy, back.1 + dx)])
    }
}

fn steps(count: u32) -> impl Iterator<Item = f64> {
    (0..=count).map(move |step| f64::from(step) / f64::from(count))
}

fn mix(a: Point, b: Point, t: f64) -> Point {
    (a.0 + (b.0 - a.0) * t, a.1 + (b.1 - a.1) * t)
}

fn distance(a: Point, b: Point) -> f64 {
    ((a.0 - b.0).powi(2) + (a.1 - b.1).powi(2)).sqrt()
}

/// Maps a log's offsets to screen positions: a row or column of equal rectangles (slots), one per record. The records
/// scroll only when the log has outgrown the slots.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Axis {
    pub first: i64,
    pub slots: i64,
    /// The rectangle in which the record at offset `first` is drawn, relative to the log's box.
    pub origin: Rect,
    /// The (x, y) distance in pixels from one record's rectangle to the next.
    pub step: Point,
}

impl Axis {
    /// Creates a horizontal axis that fills `area` with record slots, `slot_width` wide and `gap` apart. If the offsets
    /// `start..end` do not fit, the last ones are shown.
    pub(crate) fn across(area: Rect, slot_width: f64, gap: f64, (start, end): (i64, i64)) -> Self {
        let slots = (((area.w + gap) / (slot_width + gap)) as i64).max(2);
        let origin = Rect { w: slot_width, ..area };
        Self { first: start.max(end - slots), slots, origin, step: (slot_width + gap, 0.0) }
    }

    pub(crate) fn offsets(&self) -> std::ops::Range<i64> {
        self.first..self.first + self.slots
    }

    /// Returns the rectangle in which the record at `offset` is drawn, or the nearest one if the offset is out of view.
    pub(crate) fn slot(&self, offset: i64) -> Rect {
        let index = (offset - self.first).clamp(0, self.slots - 1) as f64;
        Rect { x: self.origin.x + index * self.step.0, y: self.origin.y + index * self.step.1, ..self.origin }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_keeps_its_slot_until_the_log_is_full() {
        let axis = |end| Axis::across(rect(0.0, 0.0, 100.0, 20.0), 20.0, 5.0, (0, end));
        assert_eq!([2, 3, 4, 5].map(|end| axis(end).slot(1).x), [25.0, 25.0, 25.0, 0.0]);
        assert_eq!(axis(5).offsets(), 1..5);
    }

    #[test]
    fn a_wire_is_split_by_length() {
        let wire = Wire::through(&[(0.0, 0.0), (100.0, 0.0)]);
        let (behind, ahead) = wire.split(25.0);
        assert_eq!(
            (behind.length(), ahead.length(), wire.at(0.5), wire.at(1.0)),
            (25.0, 75.0, (50.0, 0.0), (100.0, 0.0))
        );
    }
}
