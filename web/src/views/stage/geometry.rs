//! The positions of nodes on the stage and the paths of messages between them. Cards and rows lay out their own
//! content.

use lab_common::id::NodeId;
use lab_runtime::view::{ApplicationView, ClusterView, ProcessState};

use super::{applications, groups, pipelines, producers};
use crate::{
    state::model::{self, group::Group},
    views::widgets::geometry::{Rect, Wire, rect},
};

const CARD_WIDTH: f64 = 220.0;
const CARD_GAP: f64 = 40.0;
/// The reduced width of a broker's card in pixels, used when the cards would not fit side by side at `CARD_WIDTH`.
const NARROW_CARD_WIDTH: f64 = 196.0;
const MIN_CARD_GAP: f64 = 20.0;
/// The height in pixels of a rack's header, which sits above the cards of the rack's brokers.
const RACK_HEADER: f64 = 28.0;
const RACK_PADDING: f64 = 6.0;
const LANE_RADIUS: f64 = 6.0;
pub const TOP: f64 = 8.0;
pub const CONTROLLERS_HEIGHT: f64 = 76.0;
pub const BROKERS_TOP: f64 = TOP + CONTROLLERS_HEIGHT + 32.0;
pub const CLIENTS_HEIGHT: f64 = 138.0;
pub const PRODUCERS_WIDTH: f64 = 262.0;
pub const CONSUMERS_LEFT: f64 = PRODUCERS_WIDTH + 18.0;
pub const HEX_LEFT: f64 = 134.0;
pub const HEX_PITCH: f64 = 62.0;

/// Returns the height in pixels of the producers' card.
pub(super) fn producers_height(view: &ClusterView) -> f64 {
    CLIENTS_HEIGHT + producers::more_height(view)
}

/// Returns (card width, gap between cards) in pixels for a row of `count` broker cards that should fit into `width`
/// pixels. If the row is too wide, the gaps shrink first, and then the cards.
fn card_spacing(count: f64, width: f64) -> (f64, f64) {
    match ((width - count * CARD_WIDTH) / (count - 1.0)).floor() {
        // The clients' cards need the width of three brokers.
        _ if count <= 3.0 => (CARD_WIDTH, CARD_GAP),
        gap @ MIN_CARD_GAP.. => (CARD_WIDTH, gap.min(CARD_GAP)),
        _ => (NARROW_CARD_WIDTH, MIN_CARD_GAP),
    }
}

/// The level of detail of the cluster diagram. More compact levels are used when the window is not tall enough.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Density {
    /// The maximum number of replicas drawn on each broker's card.
    pub replicas: usize,
    /// Whether to save height on the brokers' cards by drawing each replica's name and log on one line. Replicas of the
    /// selected partition stay at full size.
    pub flat: bool,
    /// Whether to save height on each consumer group's card by drawing one line per member instead of one line per
    /// assigned partition.
    pub rows: bool,
    /// The height in pixels of the gap between brokers and clients, where the connection lines are drawn.
    lanes: f64,
}

/// The number of replicas drawn on a broker's card when there is enough space and the user has not expanded the cards.
const DEFAULT_REPLICAS: usize = 3;

/// Returns the levels of detail to try for the cluster diagram, from the most detailed to the most compact. Every level
/// has space for at least `min_replicas` replicas on each broker's card.
fn densities(min_replicas: usize) -> [Density; 6] {
    let (replicas, lanes) = (min_replicas.max(DEFAULT_REPLICAS), 94.0);
    [
        Density { replicas, flat: min_replicas > DEFAULT_REPLICAS, rows: false, lanes },
        Density { replicas, flat: min_replicas > DEFAULT_REPLICAS, rows: true, lanes },
        Density { replicas, flat: true, rows: true, lanes },
        // Shrink the lanes by the height that the first fork adds to the timeline, so that no partition is hidden.
        Density { replicas, flat: true, rows: true, lanes: 76.0 },
        Density { replicas: min_replicas, flat: true, rows: true, lanes },
        Density { replicas: min_replicas, flat: true, rows: true, lanes: 76.0 },
    ]
}

impl Density {
    fn brokers_height(&self) -> f64 {
        158.0 + if self.flat { 22.0 } else { 44.0 } * (self.replicas as f64 - 1.0)
    }

    fn clients_top(&self) -> f64 {
        BROKERS_TOP + self.brokers_height() + self.lanes
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Geometry {
    pub width: f64,
    pub height: f64,
    pub density: Density,
    card_width: f64,
    card_gap: f64,
    /// The height of the rack headers, or zero if the cluster has no racks.
    rack_header: f64,
    /// The broker ids in the order in which their cards are drawn, from left to right. Brokers of the same rack are
    /// adjacent.
    brokers: Vec<NodeId>,
    controllers: Vec<NodeId>,
    producers: Vec<NodeId>,
    consumers: Vec<NodeId>,
}

impl Geometry {
    /// Lays out the cluster diagram with as much detail as fits into `room`, the available (width, height) in pixels.
    /// Each broker's card gets space for at least `min_replicas` replicas. If no level of detail fits, the most compact one
    /// is used and the diagram scrolls.
    pub fn new(view: &ClusterView, groups: &[Group], room: (f64, f64), min_replicas: usize) -> Self {
        let brokers: Vec<_> = model::rack::racks(view).into_iter().flat_map(|rack| rack.brokers).collect();
        let has_racks = view.nodes.iter().any(|node| node.rack.is_some());
        let (rack_header, margins) = if has_racks { (RACK_HEADER, 2.0 * RACK_PADDING) } else { (0.0, 0.0) };
        let count = brokers.len().max(3) as f64;
        let (card_width, card_gap) = card_spacing(count, room.0 - margins - MIN_CARD_GAP);
        let width = count * card_width + (count - 1.0) * card_gap + margins;
        let alone = if model::without_group(view).is_empty() { 0.0 } else { CLIENTS_HEIGHT };
        let card = |it: &ApplicationView| {
            if it.topology.is_some() { pipelines::APPLICATION_HEIGHT } else { applications::HEIGHT }
        };
        let applications: f64 = view.applications().map(card).sum();
        let left_column = producers_height(view) + pipelines::externals_height(view);
        let height = |density: &Density| {
            let card = |group| groups::height(group, density.rows, width - CONSUMERS_LEFT) + groups::GAP;
            let readers = groups.iter().map(card).sum::<f64>() + applications + alone;
            density.clients_top() + rack_header + readers.max(left_column) + 6.0
        };
        let densities = densities(min_replicas);
        let fits = densities.into_iter().find(|density| height(density) <= room.1);
        let density = fits.unwrap_or(densities[densities.len() - 1]);
        Self {
            width,
            height: height(&density),
            density,
            card_width,
            card_gap,
            rack_header,
            brokers,
            controllers: model::controllers(view).map(|node| node.id).collect(),
            producers: view.producers().map(|p| p.id).collect(),
            consumers: view.consumers().filter(|c| c.process != ProcessState::Down).map(|c| c.id).collect(),
        }
    }

    pub(super) fn has_narrow_cards(&self) -> bool {
        self.card_width < CARD_WIDTH
    }

    pub(super) fn card(&self, broker: NodeId) -> Rect {
        let (left, top) = (self.broker_left(self.broker(broker).unwrap_or_default()), BROKERS_TOP + self.rack_header);
        rect(left, top, self.card_width, self.density.brokers_height())
    }

    /// Returns the rectangle drawn around a rack's broker cards, or `None` if `brokers` is empty. `brokers` must be in
    /// left-to-right order.
    pub(super) fn rack_frame(&self, brokers: &[NodeId]) -> Option<Rect> {
        let (first, last) = (self.card(*brokers.first()?), self.card(*brokers.last()?));
        let width = last.right() - first.x + 2.0 * RACK_PADDING;
        Some(rect(first.x - RACK_PADDING, BROKERS_TOP, width, self.rack_header + first.h + RACK_PADDING))
    }

    /// Returns the x position of the heartbeat line from `broker`'s card up to the controllers. The line is centred,
    /// except on a narrow card, where it moves left so that its label fits.
    pub(super) fn session_x(&self, broker: NodeId) -> f64 {
        self.card(broker).x + if self.has_narrow_cards() { 44.0 } else { CARD_WIDTH / 2.0 }
    }

    fn brokers_bottom(&self) -> f64 {
        BROKERS_TOP + self.rack_header + self.density.brokers_height()
    }

    /// Clamps `y` to the gap between the broker cards and the client cards, so that a message's label overlaps no card.
    pub fn label_y(&self, y: f64) -> f64 {
        y.clamp(self.brokers_bottom() + 14.0, self.clients_top() - 8.0)
    }

    pub fn clients_top(&self) -> f64 {
        self.density.clients_top() + self.rack_header
    }

    /// Returns the x position of the left edge of the `index`th broker's card. The cards are centred if they do not
    /// fill the diagram's width.
    fn broker_left(&self, index: usize) -> f64 {
        let taken = self.brokers.len() as f64 * (self.card_width + self.card_gap) - self.card_gap;
        (self.width - taken).max(0.0) / 2.0 + index as f64 * (self.card_width + self.card_gap)
    }

    fn broker(&self, id: NodeId) -> Option<usize> {
        self.brokers.iter().position(|b| *b == id)
    }

    /// Returns the line in the diagram for the connection that node `from` opened to node `to`, or `None` if no such
    /// line is drawn.
    pub fn lane(&self, from: NodeId, to: NodeId) -> Option<Wire> {
        let controller = |id| self.controllers.iter().position(|c| *c == id);
        if let (Some(a), Some(b)) = (self.broker(from), self.broker(to)) {
            return Some(self.between_brokers(a, b));
        }
        if let (Some(a), Some(b)) = (controller(from), controller(to)) {
            let x = |i: usize| HEX_LEFT + HEX_PITCH * (i as f64 + 0.5);
            let shift = if a < b { -5.0 } else { 5.0 };
            let points = [
                (x(a) + shift, TOP + 5.0),
                (x(a) + shift, TOP - 1.0),
                (x(b) + shift, TOP - 1.0),
                (x(b) + shift, TOP + 5.0),
            ];
            return Some(Wire::rounded(&points, LANE_RADIUS));
        }
        if let (Some(_), Some(c)) = (self.broker(from), controller(to)) {
            let x = self.session_x(from) + (c as f64 - (self.controllers.len() as f64 - 1.0) / 2.0) * 30.0;
            return Some(Wire::rounded(&[(x, BROKERS_TOP), (x, TOP + CONTROLLERS_HEIGHT)], LANE_RADIUS));
        }
        let clients = || self.producers.iter().chain(&self.consumers);
        let client = clients().position(|c| *c == from)?;
        self.broker(to).map(|b| self.client_lane(client, b))
    }

    /// Returns the x position where a connection line meets the bottom edge of a broker's card. `broker` counts cards
    /// from the left, and `slot` counts evenly spaced points along that edge. Lines to other brokers use the outer
    /// slots, and lines from clients the middle ones.
    fn port(&self, broker: usize, slot: usize) -> f64 {
        let clients = self.producers.len() + self.consumers.len();
        let others = self.brokers.len().saturating_sub(1) * 2;
        let slots = (clients + others).max(2) as f64;
        self.broker_left(broker) + 14.0 + (self.card_width - 28.0) * (slot as f64 + 0.5) / slots
    }

    fn between_brokers(&self, from: usize, to: usize) -> Wire {
        let clients = self.producers.len() + self.consumers.len();
        let (low, high) = (from.min(to), from.max(to));
        // Slots go to left neighbours, then clients, then right neighbours, with one per direction for each pair. The
        // nearest neighbour is outermost, so that paths nest instead of crossing.
        let way = usize::from(from > to);
        let slot = |at: usize, other: usize| {
            if other < at {
                2 * (at - other - 1) + way
            } else {
                2 * at + clients + 2 * (self.brokers.len() - 1 - other) + (1 - way)
            }
        };
        let (x1, x2) = (self.port(from, slot(from, to)), self.port(to, slot(to, from)));
        // The longest lane must turn above the clients.
        let step = ((self.density.lanes - 40.0) / self.brokers.len().saturating_sub(2).max(1) as f64).min(22.0);
        let depth = (high - low - 1) as f64 * step + if way == 1 { 14.0 } else { 25.0 };
        let bottom = self.brokers_bottom();
        let y = bottom + depth;
        Wire::rounded(&[(x1, bottom), (x1, y), (x2, y), (x2, bottom)], LANE_RADIUS)
    }

    fn client_lane(&self, client: usize, broker: usize) -> Wire {
        let x2 = self.port(broker, 2 * broker + client);
        let brokers = self.brokers.len().max(1);
        let x1 = match client.checked_sub(self.producers.len()) {
            None => 40.0 + client as f64 * 96.0 + broker as f64 * 20.0,
            Some(consumer) => {
                // Spread the consumers as widely as space allows.
                let room = self.width - CONSUMERS_LEFT - 60.0;
                let pitch = (room / self.consumers.len() as f64).min(96.0);
                let step = (pitch / (brokers as f64 + 0.8)).min(20.0);
                CONSUMERS_LEFT + 40.0 + consumer as f64 * pitch + broker as f64 * step
            }
        };
        let all = (self.producers.len() + self.consumers.len()) * brokers;
        let level = (client * brokers + broker) as f64 / all.max(2) as f64;
        let top = self.clients_top();
        // Stay below the paths between brokers.
        let y = top - 8.0 - level * (self.density.lanes - 58.0);
        Wire::rounded(&[(x1, top), (x1, y), (x2, y), (x2, self.brokers_bottom())], LANE_RADIUS)
    }
}
