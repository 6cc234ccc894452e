//! The layers of a scene, back to front: cards, wires and marks. It also collects the routes of flights.

use lab_common::id::NodeId;
use lab_drawing::{
    Block, BlockKind,
    geometry::{Path, Point, Rect},
};
use lab_lessons::format::scene::Part;
use lab_picture::{
    frame::Flight,
    place::{COUNTDOWN, Place},
};
use yew::prelude::*;

use super::{context::SceneContext, widgets};
use crate::base::icon::Glyph;

/// The largest distance between two records that travel together.
const SPACING_PX: f64 = 44.0;
/// The distance of a card's contents from its edge, at the least.
const CONTENT_INSET_PX: f64 = 6.0;

#[derive(Default)]
pub(super) struct Canvas {
    /// The parts that are highlighted or pointed at.
    lit: Vec<Part>,
    flights: Vec<Flight>,
    cards: Vec<Html>,
    wires: Vec<Html>,
    marks: Vec<Html>,
    pub routes: Vec<(Flight, Path)>,
    /// The boxes and wires that callouts point to, or keep clear of.
    landmarks: Vec<Block>,
    lines: Vec<Path>,
    /// The ids of the nodes, such as brokers, that have a box in the diagram. Brokers that are not in this list are
    /// described to screen readers in hidden text instead.
    pub nodes: Vec<NodeId>,
    /// A sentence for the status line about a recent event of an application, such as a dropped record.
    pub event: Option<String>,
}

/// A box in a lesson diagram, such as a broker, a partition or a producer: its position, CSS class and accessible name.
#[derive(Default)]
pub(super) struct Card {
    /// The identifier by which lessons refer to this box in order to highlight it, such as `consumer:A`. Unique within
    /// a diagram.
    pub part: String,
    pub rect: Rect,
    pub class: Classes,
    /// The box's (name, description) for screen readers.
    pub name: Option<(String, String)>,
    pub node: Option<NodeId>,
}

impl Card {
    pub(super) fn new(part: impl Into<String>, rect: Rect, class: impl Into<Classes>) -> Self {
        Self { part: part.into(), rect, class: class.into(), ..Self::default() }
    }

    pub(super) fn named(self, name: impl Into<String>, description: impl Into<String>) -> Self {
        Self { name: Some((name.into(), description.into())), ..self }
    }

    pub(super) fn of_node(self, node: NodeId) -> Self {
        Self { node: Some(node), ..self }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Line {
    Idle,
    /// The line style for a connection that is currently carrying traffic.
    Flowing,
    /// A connection that does not exist yet, such as one of a target assignment.
    Planned,
    Broken,
    /// The sheath around an encrypted connection.
    Tunnel,
}

impl Canvas {
    pub(super) fn new(cx: &SceneContext<'_>) -> Self {
        let lit = cx.highlights.iter().chain(cx.pointed).cloned().collect();
        Self { lit, flights: cx.flights.iter().copied().cloned().collect(), ..Self::default() }
    }

    fn lit(&self, part: &str) -> Option<&'static str> {
        let part = Part::parse(part);
        self.lit.iter().any(|lit| lit.matches(&part)).then_some("is-lit")
    }

    pub(super) fn card(&mut self, card: Card, content: Html) {
        let Card { part, rect, class, name, node } = card;
        self.nodes.extend(node);
        let title = name.as_ref().map_or("", |(name, _)| name);
        self.landmarks.push(Block::new(BlockKind::Reserved, rect, "").named(&part).titled(title));
        if !class.contains("sc-set") {
            self.landmark("", rect.grown(-CONTENT_INSET_PX));
        }
        let style = if node.is_some() { rect.unstacked_style() } else { rect.style() };
        let (role, (label, description)) = (name.is_some().then_some("group"), name.unzip());
        self.cards.push(html! {
            <div key={part.clone()} class={classes!("sc-placed", class, self.lit(&part))} {style} data-part={part.clone()}
                {role} aria-label={label} aria-description={description.filter(|text| !text.is_empty())} data-node={node.map(|node| node.to_string())}>
                { content }
            </div>
        });
    }

    /// Adds a small card with an icon and a title.
    pub(super) fn part(
        &mut self,
        [part, title]: [&str; 2],
        [glyph, class]: [&'static str; 2],
        rect: Rect,
        content: Html,
    ) {
        let card = Card::new(part, rect, classes!("sc-card", "sc-inner", class)).named(title, "");
        self.card(card, html! { <>{ widgets::title(glyph, title.to_owned(), Html::default()) }{ content }</> });
    }

    /// Adds a boundary around other parts, which wires may cross.
    pub(super) fn area(&mut self, [part, title]: [&str; 2], rect: Rect, aside: Html) {
        let heading = html! { <div class="sc-heading"><b>{ title }</b>{ aside }</div> };
        self.card(Card::new(part, rect, "sc-set"), heading);
        self.landmark("", Rect { h: 34.0, ..rect });
    }

    /// Keeps a line of this `width` free for a step's countdowns, with its middle at `y`.
    pub(super) fn countdowns(&mut self, y: f64, width: f64) {
        self.landmarks.push(Block::anchor(Rect::around((width / 2.0, y), (width, 2.0)), COUNTDOWN));
    }

    /// Notes the box of a `part` that the style sheet places. A callout on something within a card may use the card's free
    /// space, so everything else in that card needs a landmark too. Its name can be empty.
    pub(super) fn landmark(&mut self, part: &str, rect: Rect) {
        self.landmarks.push(Block::new(BlockKind::Reserved, rect, "").named(part));
    }

    /// The same for a part that is full, so that no callout can stand within it.
    pub(super) fn solid_landmark(&mut self, part: &str, rect: Rect) {
        self.landmark(part, rect);
        self.landmark("", rect.grown(-CONTENT_INSET_PX));
    }

    /// Returns the landmarks of a scene that begins at `top` and is magnified by `zoom`.
    pub(super) fn landmarks(&mut self, top: f64, zoom: f64) -> Vec<Block> {
        let stretches = self.lines.iter().flat_map(|line| line.0.array_windows());
        let lines =
            stretches.map(|[from, to]| Block::new(BlockKind::Reserved, Rect::spanning(*from, *to).grown(1.5), ""));

        let mut all = Vec::from_iter(self.landmarks.drain(..).chain(lines));
        for Block { frame, .. } in &mut all {
            *frame = Rect { x: frame.x * zoom, y: (top + frame.y) * zoom, w: frame.w * zoom, h: frame.h * zoom };
        }
        all
    }

    /// Adds a few words on a wire.
    pub(super) fn label(&mut self, part: &str, center: Point, text: &str) {
        self.landmark("", Rect::around(center, (8.0 * text.len() as f64, 18.0)));
        self.mark(part, Rect::around(center, (0.0, 18.0)), "sc-label", html! { <span>{ text }</span> });
    }

    /// Adds a box to the diagram's bottom layer, using HTML that the caller provides. The HTML must have a Yew `key`.
    pub(super) fn custom(&mut self, card: Html) {
        self.cards.push(card);
    }

    /// Adds a label or marker with `content` at `rect`, drawn above the diagram's connecting lines. `part` is a unique
    /// identifier by which lessons can highlight the marker. The marker moves smoothly when its position changes.
    pub(super) fn mark(&mut self, part: &str, rect: Rect, class: &'static str, content: Html) {
        self.solid_landmark(part, rect);
        self.marks.push(html! {
            <div key={part.to_owned()} class={classes!("sc-placed", class, self.lit(part))} style={rect.style()} data-part={part.to_owned()}>{ content }</div>
        });
    }

    fn path(&mut self, wire: &Path, class: &'static str) {
        self.wires.push(html! { <path {class} d={wire.svg()} /> });
        self.lines.push(wire.clone());
    }

    pub(super) fn wire(&mut self, wire: &Path, line: Line) {
        match line {
            Line::Idle => [wire, &wire.arrowhead()].into_iter().for_each(|part| self.path(part, "is-idle")),
            Line::Flowing => [wire, &wire.arrowhead()].into_iter().for_each(|part| self.path(part, "is-flowing")),
            Line::Planned => {
                self.path(wire, "is-ahead");
                self.path(&wire.arrowhead(), "is-flowing");
            }
            Line::Broken => self.path(wire, "is-broken"),
            Line::Tunnel => self.path(wire, "is-tunnel"),
        }
    }

    /// Draws `wire` as broken, with a cross at its midpoint. `key` must be unique among the broken wires.
    pub(super) fn broken(&mut self, key: &str, wire: &Path) {
        self.wire(wire, Line::Broken);
        let place = Rect::around(wire.at(0.5), (24.0, 24.0));
        self.mark(&format!("fault:{key}"), place, "sc-fault", html! { <Glyph name="x" /> });
    }

    /// Lets `flight` travel along `wire`.
    pub(super) fn route(&mut self, flight: &Flight, wire: &Path) {
        self.routes.push((flight.clone(), wire.clone()));
    }

    /// Draws the wire between two parts, with the flights on it.
    pub(super) fn link(&mut self, ends: [&str; 2], wire: &Path, line: Line) {
        let is_busy = self.carry(ends, wire);
        let is_returning = is_busy && self.flights.iter().all(|flight| flight.to != Place::Part(ends[1].into()));
        self.wire(
            &if is_returning { wire.reversed() } else { wire.clone() },
            if is_busy { Line::Flowing } else { line },
        );
    }

    /// Lets a step's flights between two parts travel along `wire`, in either direction. Returns whether there are any.
    pub(super) fn carry(&mut self, ends: [&str; 2], wire: &Path) -> bool {
        let ends = ends.map(|part| Place::Part(part.into()));
        let is_between = |it: &&Flight| ends.contains(&it.from) && ends.contains(&it.to);
        let flights = Vec::from_iter(self.flights.iter().filter(is_between).cloned());

        // Records that travel together follow each other.
        let spacing = (wire.length() / flights.len() as f64).min(SPACING_PX);
        for (index, flight) in flights.iter().enumerate() {
            let head = wire.split(wire.length() - index as f64 * spacing).0;
            let own = head.split((flights.len() - 1 - index) as f64 * spacing).1;
            if !own.0.is_empty() {
                self.route(flight, &if flight.from == ends[0] { own } else { own.reversed() });
            }
        }
        !flights.is_empty()
    }

    pub(super) fn finish(self) -> Html {
        html! {
            <>
                <div>{ for self.cards }</div>
                <svg class="sc-wires" aria-hidden="true">{ for self.wires }</svg>
                <div class="sc-marks">{ for self.marks }</div>
            </>
        }
    }
}
