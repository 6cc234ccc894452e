//! Routes the wires in the gap between the row of clients and a row of topics or resources.
//!
//! Links with the same target and role merge into one bundle, which has one label. A wire leaves its client vertically,
//! follows its bundle's horizontal lane, and enters the target vertically. Bundles share a lane if they do not overlap.

use super::plan::{Link, Role, index_of};
use crate::scene::geometry::{Rect, Wire, rect};

/// The horizontal gap to keep between two connecting lines or their labels, in pixels. Lines with the same target box
/// and role need no gap.
const CLEARANCE: f64 = 12.0;
/// The vertical distance, in pixels, between the horizontal tracks (lanes) that connecting lines follow between two
/// rows of boxes. It leaves room for a label above each track.
const LANE: f64 = 19.0;
/// The space, in pixels, left for arrowheads below the lowest horizontal section of the connecting lines.
const BELOW_LANES: f64 = 16.0;
const LABEL_HEIGHT: f64 = 16.0;

/// The routes of the connecting lines in the gap between two rows of boxes. `new` computes all x coordinates. The
/// caller then sets `top` and `bottom`, the y coordinates of the gap's edges.
#[derive(Default)]
pub(super) struct Channel {
    /// For each connecting line, the x coordinate at which it leaves a client's box, and the index of its bundle. A
    /// bundle is a group of lines that merge on the way to their target.
    ports: Vec<(f64, usize)>,
    pub bundles: Vec<Bundle>,
    pub top: f64,
    pub bottom: f64,
}

pub(super) struct Bundle {
    pub target: usize,
    pub role: Role,
    /// The x coordinate at which this bundle of merged lines reaches the box of its topic or resource.
    x: f64,
    lane: usize,
    /// The left edge and width, in pixels, of the label that this bundle's lines share, such as "poll".
    label: (f64, f64),
}

impl Channel {
    /// Routes one line for each of `links`, in a diagram `width` pixels wide. A line runs from the box that
    /// `client_box` returns to one of the boxes in `targets`. Only each box's x position and width matter.
    pub(super) fn new(links: &[Link], client_box: impl Fn(&Link) -> Rect, targets: &[Rect], width: f64) -> Self {
        let mut keys = Vec::new();
        let port = |link: &Link| {
            let siblings = links.iter().filter(|other| (other.client, other.stage) == (link.client, link.stage));
            let order = |link: &Link| (link.target, link.role as u8);
            let before = siblings.clone().filter(|other| order(other) < order(link)).count();
            let x = client_box(link).column(before, siblings.count(), 0.0).center().0.round();
            (x, index_of(&mut keys, (link.target, link.role)))
        };
        let mut channel = Self { ports: links.iter().map(port).collect(), ..Self::default() };
        for (index, (target, role)) in keys.into_iter().enumerate() {
            let x = channel.entry(index, targets[target]);
            channel.bundles.push(Bundle { target, role, x, lane: 0, label: (x, 0.0) });
        }
        for index in 0..channel.bundles.len() {
            channel.bundles[index].label = channel.place_label(index, width);
            channel.bundles[index].lane = channel.free_lane(index);
        }
        channel
    }

    /// Returns the vertical segments of the lines routed so far, as (x coordinate, index in `bundles`). There is one
    /// where each line leaves its client, and one where each bundle of merged lines reaches its target.
    fn verticals(&self) -> impl Iterator<Item = (f64, usize)> + Clone {
        self.ports.iter().copied().chain(self.bundles.iter().enumerate().map(|(index, bundle)| (bundle.x, index)))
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
        let ((left, right), text) = (self.extent(bundle), self.bundles[bundle].role.label());
        let width = text.len() as f64 * 6.6 + 4.0;
        let own = self.verticals().filter(|(_, owner)| *owner == bundle);
        let beside = own.flat_map(|(x, _)| [x - 6.0 - width, x + 6.0]);
        let places = [(left + right - width) / 2.0].into_iter().chain(beside);
        let cost = |start: f64| {
            let crossing = self.verticals().filter(|(x, _)| (start - 3.0..start + width + 3.0).contains(x)).count();
            crossing as f64 * 1e3 + (left - start).max(0.0) + (start + width - right).max(0.0)
        };
        (cheapest(places.map(|start| start.min(scene_width - width).max(0.0)), cost), width)
    }

    /// Returns the first horizontal lane in which `bundle` and its label overlap no earlier bundle. A bundle is a group
    /// of diagram lines that merge into one.
    fn free_lane(&self, bundle: usize) -> usize {
        let span = |index: usize| {
            let ((left, right), (start, width)) = (self.extent(index), self.bundles[index].label);
            (left.min(start), right.max(start + width))
        };
        let (left, right) = span(bundle);
        let overlaps = |other: &usize| span(*other).0 < right + CLEARANCE && left < span(*other).1 + CLEARANCE;
        let taken: Vec<usize> = (0..bundle).filter(overlaps).map(|other| self.bundles[other].lane).collect();
        (0..bundle).find(|lane| !taken.contains(lane)).unwrap_or(bundle)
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
