//! Routes the wires in the gap between the row of clients and a row of topics or resources.
//!
//! Links with the same target and role merge into one bundle, which has one label. A wire leaves its client vertically,
//! follows its bundle's horizontal lane, and enters the target vertically. Bundles share a lane if they do not overlap.

use super::plan::{Link, Role, index_of};
use crate::views::widgets::geometry::{Rect, Wire, rect};

/// The horizontal gap to keep between two connecting lines or their labels, in pixels. Lines with the same target box
/// and role need no gap.
const CLEARANCE: f64 = 12.0;
/// The vertical distance, in pixels, between the horizontal tracks (lanes) that connecting lines follow between two
/// rows of boxes. It leaves room for a label above each track.
const LANE: f64 = 19.0;
/// The space, in pixels, left for arrowheads below the lowest horizontal section of the connecting lines.
const BELOW_LANES: f64 = 12.0;
const LABEL_HEIGHT: f64 = 16.0;

/// The position of a row of topics or resources in the diagram, relative to the row of clients.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Side {
    #[default]
    Above,
    Below,
}

/// The routes of the connecting lines in the gap between two rows of boxes. `new` computes all x coordinates. The
/// caller then sets `top` and `bottom`, the y coordinates of the gap's edges.
#[derive(Default)]
pub(super) struct Channel {
    /// For each connecting line, the x coordinate at which it leaves a client's box, and the index of its bundle. A
    /// bundle is a group of lines that merge on the way to their target.
    ports: Vec<(f64, usize)>,
    pub bundles: Vec<Bundle>,
    side: Side,
    pub top: f64,
    pub bottom: f64,
}

pub(super) struct Bundle {
    pub target: usize,
    pub role: Role,
    /// The text of the label.
    pub text: &'static str,
    /// The x coordinate at which this bundle of merged lines reaches the box of its topic or resource.
    x: f64,
    lane: usize,
    /// The left edge and width, in pixels, of the label that this bundle's lines share, such as "poll".
    label: (f64, f64),
}

impl Channel {
    /// Routes one line for each of `links`, in a diagram `width` pixels wide. A line runs from the box that
    /// `client_box` returns to one of the boxes in `targets`. Only each box's x position and width matter.
    pub(super) fn new(
        links: &[Link],
        client_box: impl Fn(&Link) -> Rect,
        targets: &[Rect],
        side: Side,
        width: f64,
    ) -> Self {
        let mut keys = Vec::new();
        let port = |link: &Link| {
            let siblings = links.iter().filter(|other| (other.client, other.stage) == (link.client, link.stage));
            let order = |link: &Link| (link.target, link.role as u8);
            let before = siblings.clone().filter(|other| order(other) < order(link)).count();
            let x = client_box(link).column(before, siblings.count(), 0.0).center().0.round();
            (x, index_of(&mut keys, (link.target, link.role)))
        };
        let mut channel = Self { ports: links.iter().map(port).collect(), side, ..Self::default() };
        for (index, (target, role)) in keys.into_iter().enumerate() {
            let x = channel.entry(index, targets[target]);
            channel.bundles.push(Bundle { target, role, text: role.label(width), x, lane: 0, label: (x, 0.0) });
        }
        for index in 0..channel.bundles.len() {
            channel.bundles[index].label = channel.place_label(index, width);
        }
        channel.assign_lanes();
        channel
    }

    /// Returns the vertical segments of the lines routed so far, as (x coordinate, index in `bundles`). There is one
    /// where each line leaves its client, and one where each bundle of merged lines reaches its target.
    fn verticals(&self) -> impl Iterator<Item = (f64, usize)> + Clone {
        self.ports.iter().copied().chain(self.bundles.iter().enumerate().map(|(index, bundle)| (bundle.x, index)))
    }

    /// Like [`Self::verticals`], but also returns whether each vertical segment lies above the horizontal part of its
    /// line rather than below it.
    fn sided_verticals(&self) -> impl Iterator<Item = (f64, usize, bool)> + Clone {
        let is_above = |index: usize| (index < self.ports.len()) == (self.side == Side::Below);
        self.verticals().enumerate().map(move |(index, (x, bundle))| (x, bundle, is_above(index)))
    }

    /// Returns the leftmost and rightmost x coordinates of the bundle at index `bundle`. A bundle is a group of
    /// connecting lines that merge into one.
    fn extent(&self, bundle: usize) -> (f64, f64) {
        let own = self.verticals().filter(|(_, owner)| *owner == bundle);
        own.fold((f64::MAX, f64::MIN), |(left, right), (x, _)| (left.min(x), right.max(x)))
    }

    /// Returns the x coordinate at which the wires of `bundle` enter the box `target`. It avoids the wires of other
    /// bundles, and otherwise keeps the sideways distance from a client as short as possible.
    fn entry(&self, bundle: usize, target: Rect) -> f64 {
        let inset = (target.w / 5.0).min(44.0);
        let own = self.ports.iter().filter(|(_, owner)| *owner == bundle).map(|(x, _)| *x);
        let grid = (0..=12).map(|step| (target.x + inset + (target.w - 2.0 * inset) * f64::from(step) / 12.0).round());
        let straight = own.clone().filter(|x| (target.x + 16.0..target.right() - 16.0).contains(x));
        let cost = |x: f64| {
            let near = self.verticals().filter(|(other, owner)| *owner != bundle && (other - x).abs() < CLEARANCE);
            near.count() as f64 * 1e4 + own.clone().map(|port| (port - x).abs()).fold(f64::MAX, f64::min)
        };
        cheapest(straight.chain(grid), cost)
    }

    /// Returns the (left edge, width) of the label for the `bundle` with this index. A bundle is a group of lines that
    /// merge into one. The label goes where the fewest lines cross it, within `scene_width`.
    fn place_label(&self, bundle: usize, scene_width: f64) -> (f64, f64) {
        let ((left, right), text) = (self.extent(bundle), self.bundles[bundle].text);
        let width = text.len() as f64 * 6.6 + 4.0;
        let own = self.verticals().filter(|(_, owner)| *owner == bundle);
        let beside = own.flat_map(|(x, _)| [x - 7.0 - width, x + 7.0]);
        let places = [(left + right - width) / 2.0].into_iter().chain(beside);
        let cost = |start: f64| {
            let covered = self.sided_verticals().filter(|(x, ..)| (start - 3.0..start + width + 3.0).contains(x));
            // The label is above its own lane. The order of the lanes can often keep other bundles away from it.
            let weight = |(_, owner, is_above)| if owner == bundle { f64::from(u8::from(is_above)) * 9.0 } else { 1.0 };
            // The wire at the target is drawn even if some of the bundle's clients have not started.
            let from_target = (start + width / 2.0 - self.bundles[bundle].x).abs();
            covered.map(weight).sum::<f64>() * 1e3
                + from_target / 5.0
                + (left - start).max(0.0)
                + (start + width - right).max(0.0)
        };
        (cheapest(places.map(|start| start.min(scene_width - width).max(0.0)), cost), width)
    }

    /// Returns a table with a row and a column for each bundle, a group of connecting lines that merge into one. Entry
    /// `[a][b]` is the penalty for crossed lines and labels if the horizontal part of `a` is drawn above that of `b`.
    fn crossings(&self) -> Vec<Vec<i32>> {
        let mut table = vec![vec![0; self.bundles.len()]; self.bundles.len()];
        for (crossed, bundle) in self.bundles.iter().enumerate() {
            let ((left, right), (start, width)) = (self.extent(crossed), bundle.label);
            for (x, owner, is_above) in self.sided_verticals() {
                let cost = i32::from(left < x && x < right) + 3 * i32::from(start - 3.0 < x && x < start + width + 3.0);
                let (upper, lower) = if is_above { (crossed, owner) } else { (owner, crossed) };
                table[upper][lower] += cost;
            }
        }
        table
    }

    /// Assigns a horizontal lane to each bundle, a group of connecting lines that merge into one. The bundle that
    /// avoids the most crossings by being on top is placed first, in the highest lane that has room for it.
    fn assign_lanes(&mut self) {
        let span = |index: usize| {
            let ((left, right), (start, width)) = (self.extent(index), self.bundles[index].label);
            (left.min(start), right.max(start + width))
        };
        let (crossings, spans): (_, Vec<_>) = (self.crossings(), (0..self.bundles.len()).map(span).collect());
        let (mut rest, mut placed): (Vec<usize>, Vec<usize>) = ((0..spans.len()).collect(), Vec::new());
        let cost = |a: usize, rest: &[usize]| rest.iter().map(|b| crossings[a][*b] - crossings[*b][a]).sum::<i32>();
        while let Some(next) = rest.iter().copied().min_by_key(|bundle| cost(*bundle, &rest)) {
            let (left, right) = spans[next];
            let overlaps = |other: &&usize| spans[**other].0 < right + CLEARANCE && left < spans[**other].1 + CLEARANCE;
            let taken: Vec<usize> = placed.iter().filter(overlaps).map(|other| self.bundles[*other].lane).collect();
            self.bundles[next].lane = (0..taken.len()).find(|lane| !taken.contains(lane)).unwrap_or(taken.len());
            rest.retain(|bundle| *bundle != next);
            placed.push(next);
        }
    }

    /// Returns the height, in pixels, that the gap between the two rows of boxes needs for its lines, labels and
    /// arrowheads.
    pub(super) fn min_height(&self) -> f64 {
        self.bundles.iter().map(|bundle| (bundle.lane + 1) as f64 * LANE + BELOW_LANES + 2.0).fold(0.0, f64::max)
    }

    fn lane_y(&self, bundle: &Bundle) -> f64 {
        let spare = (self.bottom - self.top - self.min_height()).max(0.0);
        (self.top + spare / 2.0 + 2.0 + (bundle.lane + 1) as f64 * LANE).round()
    }

    /// Returns the line from a client's box, at `client_y`, to a topic's or resource's box, at `target_y`. `link` is an
    /// index into the links passed to `new`.
    pub(super) fn wire(&self, link: usize, client_y: f64, target_y: f64) -> Wire {
        let (x, bundle) = (self.ports[link].0, &self.bundles[self.ports[link].1]);
        let y = self.lane_y(bundle);
        if x == bundle.x {
            return Wire::through(&[(x, client_y), (x, target_y)]);
        }
        Wire::through(&[(x, client_y), (x, y), (bundle.x, y), (bundle.x, target_y)])
    }

    pub(super) fn label(&self, bundle: &Bundle) -> Rect {
        rect(bundle.label.0, self.lane_y(bundle) - LABEL_HEIGHT - 1.5, bundle.label.1, LABEL_HEIGHT)
    }
}

/// Returns the first of the `candidates` with the lowest cost.
fn cheapest(candidates: impl Iterator<Item = f64>, cost: impl Fn(f64) -> f64) -> f64 {
    candidates.map(|x| (cost(x), x)).min_by(|a, b| a.0.total_cmp(&b.0)).map_or(0.0, |(_, x)| x)
}
