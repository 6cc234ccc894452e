//! The positions of the scene's boxes. A row that has too many boxes makes the scene wider, and it then scrolls.

use super::{
    client,
    plan::{Link, Plan},
    routing::{Channel, Side},
    topic::LIST_BELOW,
};
use crate::views::widgets::geometry::{Rect, rect};

/// The minimum width of a diagram column, in pixels, so that four columns fit on a phone. A topic or an external
/// resource takes one column. An application takes one, plus one per retry topic.
const MIN_COLUMN: f64 = 84.0;
/// A smaller minimum that applies only if it avoids scrolling. Five fit on a phone.
const SQUEEZED_COLUMN: f64 = 68.0;
/// The extra height, in pixels, that a phone leaves for the buttons on the lower edge of a box.
pub(super) const BUTTONS: f64 = 12.0;
const MAX_CLIENT_COLUMN: f64 = 420.0;
const MAX_RESOURCE: f64 = 320.0;
/// The maximum number of lines of processors in a client's box.
const MAX_LINES: usize = 7;
/// The width, in pixels, that a box in the diagram needs to be comfortably readable. The boxes for Java code and record
/// details are added to a row only if the other boxes keep this width.
const ROOMY_COLUMN: f64 = 170.0;

/// The input for laying out the diagram: the available size in pixels, and whether to show the boxes for Java code and
/// for a record's details.
#[derive(Clone, Copy, Default)]
pub(super) struct Space {
    pub width: f64,
    pub height: f64,
    pub is_narrow: bool,
    /// Whether the scene is narrow and every process has buttons, as in an incident.
    pub is_crowded: bool,
    /// The (width, height), in pixels, of the box for the lesson step's Java code. `None` if there is no code or it is
    /// too tall to show.
    pub code: Option<(f64, f64)>,
    pub record: Need,
}

/// Whether the diagram must include the box that shows a record's key, value and headers.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Need {
    /// The box with a record's key, value and headers is shown only if the diagram has room for it.
    #[default]
    Optional,
    /// The record details box is always shown, in an extra row if necessary.
    Required,
}

#[derive(Default)]
pub(super) struct Layout {
    pub topics: Vec<Rect>,
    pub clients: Vec<Rect>,
    pub resources: Vec<Rect>,
    /// The box for the lesson step's Java code. `None` if there is no code or it does not fit. Code that does not fit
    /// is shown in the lesson's text instead.
    pub code: Option<Rect>,
    pub record: Option<Rect>,
    pub upper: Channel,
    pub lower: Channel,
    pub width: f64,
    pub height: f64,
}

impl Layout {
    pub(super) fn new(plan: &Plan<'_>, space: &Space) -> Self {
        let stages: usize = plan.clients.iter().map(|client| client.stages()).sum();
        let columns = plan.topics.len().max(stages).max(plan.resources.len()).max(1) as f64;
        let gap = if space.is_narrow || space.width / columns < ROOMY_COLUMN { 6.0 } else { 20.0 };
        let total = |column: f64| columns * (column + gap) - gap;
        let width = if total(SQUEEZED_COLUMN) <= space.width { space.width } else { total(MIN_COLUMN) };
        let mut layout = Self { width, ..Self::default() };
        let row = rect(0.0, 0.0, width, topic_height(plan, space, width, gap));
        layout.topics = (0..plan.topics.len()).map(|index| row.column(index, plan.topics.len(), gap)).collect();
        let (client_width, is_record_tall) = layout.place_bottom_row(plan, space, stages, gap);
        layout.place_clients(plan, rect(0.0, 0.0, client_width, 0.0), stages, gap);
        let stage =
            |link: &Link| layout.clients[link.client].column(link.stage, plan.clients[link.client].stages(), 0.0);
        let upper = Channel::new(&plan.upper, stage, &layout.topics, Side::Above, width);
        // The client's buttons are at the right end of its lower edge.
        let left = |link: &Link| Rect { w: layout.clients[link.client].w * 0.7, ..layout.clients[link.client] };
        (layout.lower, layout.upper) = (Channel::new(&plan.lower, left, &layout.resources, Side::Below, width), upper);
        layout.stack(plan, space, row.h, is_record_tall);
        layout
    }

    /// Lays out the diagram's bottom row horizontally. This row holds the resources (such as database tables), the Java
    /// code and the record details.
    ///
    /// Returns the width available to the row of clients above, and whether the record details extend up into that row.
    fn place_bottom_row(&mut self, plan: &Plan<'_>, space: &Space, stages: usize, gap: f64) -> (f64, bool) {
        let (count, is_required) = (plan.resources.len(), space.record == Need::Required);
        let side = (self.width * 0.235).max(if space.is_narrow { 180.0 } else { 190.0 });
        let column = match (space.is_narrow, is_required) {
            (true, true) => MIN_COLUMN,
            (true, false) => 130.0,
            (false, _) => ROOMY_COLUMN,
        };
        let needed = count as f64 * (column + gap);
        let code = space.code.map(|(width, _)| width).filter(|_| !space.is_narrow);
        let fits = |width: f64| needed + width <= self.width;
        let code = code.filter(|code| fits(code + if is_required { side + gap } else { 0.0 }));
        let has_record = fits(side + code.map_or(0.0, |code| code + gap));
        let mut right = self.width;
        let is_alone = count == 0 && code.is_none();
        if has_record {
            self.record = Some(if is_alone { rect(0.0, 0.0, right, 0.0) } else { rect(right - side, 0.0, side, 0.0) });
            right -= side + gap;
        }
        let is_tall = has_record && !is_alone && !space.is_narrow && stages as f64 * (ROOMY_COLUMN + gap) <= right;
        let client_width = if is_tall { right } else { self.width };
        if let Some(code) = code {
            let x = (right - code).min(count as f64 * (240.0 + gap));
            self.code = Some(rect(x, 0.0, right - x, 0.0));
            right = x - gap;
        }
        let row = rect(0.0, 0.0, right, 0.0);
        self.resources = (0..count).map(|index| at_most(row.column(index, count, gap), MAX_RESOURCE)).collect();
        (client_width, is_tall)
    }

    /// Places the boxes of the applications and consumers side by side in `row`. Each gets one column, plus one per
    /// retry topic. `stages` is the total number of columns.
    fn place_clients(&mut self, plan: &Plan<'_>, row: Rect, stages: usize, gap: f64) {
        let mut first = 0;
        for client in &plan.clients {
            let (left, right) = (row.column(first, stages, gap), row.column(first + client.stages() - 1, stages, gap));
            let card = Rect { w: right.right() - left.x, ..left };
            self.clients.push(at_most(card, MAX_CLIENT_COLUMN * client.stages() as f64));
            first += client.stages();
        }
    }

    /// Returns the common height of the clients' boxes. They list as many processors as fit into `room` pixels. In a
    /// lesson step on a phone that may be none. Otherwise there are at least two lines.
    fn client_height(&self, plan: &Plan<'_>, space: &Space, room: f64) -> f64 {
        let height = |lines| {
            let cards = plan.clients.iter().zip(&self.clients);
            cards.map(|(it, card)| client::height(it, card.w, space.is_narrow, lines)).fold(0.0, f64::max)
        };
        let fewest = if space.is_narrow && !space.is_crowded { 0 } else { 2 };
        height((fewest..=MAX_LINES).rfind(|lines| height(*lines) <= room).unwrap_or(fewest))
    }

    /// Stacks the diagram's three rows and sets its total height: first topics, then clients, then details such as the
    /// record box. `topics` is the first row's height. With `is_record_tall`, the record box spans the last two rows.
    fn stack(&mut self, plan: &Plan<'_>, space: &Space, topics: f64, is_record_tall: bool) {
        let code = self.code.and(space.code).map_or(0.0, |(_, height)| height);
        let buttons = if space.is_crowded { BUTTONS } else { 0.0 };
        // On a phone, a resource has room for three rows, or for two rows and its buttons.
        let least = code.max(if space.is_narrow { 129.0 - buttons } else { 200.0 });
        let upper = self.upper.min_height().max(if self.topics.is_empty() { 0.0 } else { 20.0 });
        let lower = self.lower.min_height().max(20.0) + 8.0 + buttons;
        let room = space.height - topics - upper - lower - least;
        let clients = self.client_height(plan, space, room);
        let spare = (room - clients).max(0.0);
        let air = if self.topics.is_empty() { 0.0 } else { (spare / 4.0).min(44.0).floor() };
        (self.upper.top, self.upper.bottom) = (topics, topics + upper + air);
        let clients_end = self.upper.bottom + clients;
        (self.lower.top, self.lower.bottom) =
            (clients_end + 8.0 + buttons, clients_end + lower + (spare / 10.0).min(16.0).floor());
        let (y, height) = (self.lower.bottom, (space.height - self.lower.bottom).min(340.0).max(least));
        self.clients.iter_mut().for_each(|card| (card.y, card.h) = (self.upper.bottom, clients));
        for card in self.resources.iter_mut().chain(&mut self.code).chain(&mut self.record) {
            (card.y, card.h) = (y, height);
        }
        self.height = y + height;
        match &mut self.record {
            Some(card) if is_record_tall => (card.y, card.h) = (self.upper.bottom, self.height - self.upper.bottom),
            None if space.record == Need::Required => {
                self.record = Some(rect(0.0, self.height + 20.0, space.width, 150.0));
                self.height += 170.0;
            }
            _ => {}
        }
        // Leave room for the buttons on the lower edge of a resource.
        self.height += 6.0 + buttons / 2.0;
    }
}

/// Returns the height of the topics' boxes, in a row of this `width` with `gap` pixels between them.
fn topic_height(plan: &Plan<'_>, space: &Space, width: f64, gap: f64) -> f64 {
    let is_list = (width + gap) / plan.topics.len().max(1) as f64 - gap < LIST_BELOW;
    match plan.topics.iter().map(|(_, partitions)| *partitions).max() {
        None => 0.0,
        Some(1) if space.is_narrow && !is_list => 103.0,
        Some(_) if space.is_narrow => 114.0,
        Some(2..) if space.height >= 660.0 => 184.0,
        Some(_) => 140.0,
    }
}

/// Returns the rectangle `card`, narrowed around its centre to `width` if it is wider than that.
fn at_most(card: Rect, width: f64) -> Rect {
    Rect::around(card.center(), (card.w.min(width), card.h))
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use lab_runtime::view::{ConsumerView, TopologyView};
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::{super::plan::Client, *};

    const SIZES: [(f64, f64); 3] = [(998.0, 700.0), (620.0, 570.0), (366.0, 430.0)];

    fn billing() -> TopologyView {
        TopologyView {
            inputs: vec!["orders".into()],
            steps: vec!["parse".into(), "insert invoices".into()],
            tables: vec!["invoices".into()],
            retry_topics: vec![("retry-1".into(), 1000), ("retry-2".into(), 2000)],
            dead_letter: Some("dlt".into()),
            ..TopologyView::default()
        }
    }

    /// Returns the topology of a test application that counts records from `topic-{index}` and writes to the
    /// next-numbered topic. Applications with consecutive indexes therefore form a chain.
    fn counter(index: usize) -> TopologyView {
        TopologyView {
            inputs: vec![format!("topic-{index}")],
            steps: vec!["count".into()],
            outputs: vec![format!("topic-{}", index + 1)],
            changelog: Some(format!("changelog-{index}")),
            ..TopologyView::default()
        }
    }

    fn layout(topologies: &[TopologyView], (width, height): (f64, f64)) -> Layout {
        let consumer = ConsumerView::default();
        let client = |topology| Client {
            consumer: &consumer,
            application: None,
            topology: Cow::Borrowed(topology),
            labels: topology.steps.clone(),
            title: None,
            lag: None,
        };
        let (is_narrow, code) = (width < 700.0, Some((460.0, 250.0)));
        let space = Space { width, height, is_narrow, is_crowded: false, code, record: Need::Required };
        Layout::new(&Plan::linking(topologies.iter().map(client).collect()), &space)
    }

    #[test]
    fn no_boxes_or_labels_overlap_at_any_size() {
        let chain: Vec<TopologyView> = (0..9).map(counter).collect();
        for topologies in [&[][..], &[billing()], &[billing(), billing(), counter(0)], &chain[..2], &chain] {
            for layout in SIZES.map(|size| layout(topologies, size)) {
                let labels = [&layout.upper, &layout.lower].map(|it| it.bundles.iter().map(|bundle| it.label(bundle)));
                let cards = [&layout.topics, &layout.clients, &layout.resources].into_iter().flatten().copied();
                let all: Vec<Rect> =
                    cards.chain(layout.code).chain(layout.record).chain(labels.into_iter().flatten()).collect();
                for (index, a) in all.iter().enumerate() {
                    assert!(a.x >= -0.5 && a.right() <= layout.width + 0.5 && a.bottom() <= layout.height, "{a:?}");
                    for b in &all[..index] {
                        assert!(
                            a.right() <= b.x || b.right() <= a.x || a.bottom() <= b.y || b.bottom() <= a.y,
                            "{a:?} {b:?}"
                        );
                    }
                }
            }
        }
    }

    #[test]
    fn five_columns_fit_a_phone_and_more_make_the_scene_scroll() {
        assert_eq!(layout(&[counter(0), counter(1)], SIZES[2]).width, 366.0);
        assert_eq!(layout(&[billing()], SIZES[2]).width, 366.0);
        let wider = layout(&[billing(), counter(0)], SIZES[2]);
        assert!(wider.width > 366.0 && wider.topics.iter().all(|card| card.w >= MIN_COLUMN));
    }

    #[test]
    fn a_short_pipeline_fits_the_height_of_a_phone() {
        let height = layout(&[counter(0)], SIZES[2]).height;
        assert!(height <= SIZES[2].1 + 6.0, "{height}");
    }

    #[test]
    fn the_code_is_drawn_only_where_it_fits() {
        assert_eq!(SIZES.map(|size| layout(&[billing()], size).code.is_some()), [true, false, false]);
    }

    #[test]
    fn instances_of_an_application_share_their_labels() {
        let bundles = |topologies: &[TopologyView]| layout(topologies, SIZES[0]).upper.bundles.len();
        assert_eq!((bundles(&[billing()]), bundles(&[billing(), billing()])), (6, 6));
    }
}
