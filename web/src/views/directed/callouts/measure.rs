//! Reads from the page what the placement of callouts needs: their subjects, their sizes, and what is in their way.

use wasm_bindgen::prelude::*;
use web_sys::{DomRect, Element, Node};

use super::placement::{Obstacles, union};
use crate::views::{
    motion::places::select,
    widgets::geometry::{Point, Rect, rect},
};

/// What is not drawn, passes by, or stays empty.
const IGNORED: &str = ".hide, .dr-callouts, .dr-subject, .mo-flight, .mo-trail, .mo-pulse, .mo-bridge, \
    .ts-flight, .dr-press.is-reserved, :is(.dr-slot, .sy-slot):not(.is-awaited)";
/// What takes its whole box, even without a background.
const SOLID: &str = ".dr-part, .ui-glyph, .is-awaited, .dr-actors, .dr-pole, .dr-jump i, .dr-wire, input";
/// The parts whose first bold text is their name.
const NAMED: &str = ".dr-part:not(.dr-post), .dr-queue, .dr-tally, .sy-table, .sc-card";
/// The distance between the measured points of a wire.
const WIRE_STEP_PX: f64 = 12.0;
/// The shares of its text's width that are enough for a callout in one line, in two and in three.
const WRAPS: [f64; 3] = [1.01, 0.68, 0.48];

#[wasm_bindgen]
extern "C" {
    type Range;
    #[wasm_bindgen(constructor)]
    fn new() -> Range;
    #[wasm_bindgen(method, js_name = selectNodeContents)]
    fn select(this: &Range, node: &Node);
    #[wasm_bindgen(method, js_name = getBoundingClientRect)]
    fn bounds(this: &Range) -> DomRect;

    #[wasm_bindgen(js_name = SVGGeometryElement)]
    type Shape;
    #[wasm_bindgen(method, js_name = getTotalLength)]
    fn length(this: &Shape) -> f64;
    #[wasm_bindgen(method, js_name = getPointAtLength)]
    fn point(this: &Shape, length: f64) -> ShapePoint;
    #[wasm_bindgen(method, js_name = getScreenCTM)]
    fn matrix(this: &Shape) -> JsValue;

    type ShapePoint;
    #[wasm_bindgen(method, js_name = matrixTransform)]
    fn transformed(this: &ShapePoint, matrix: &JsValue) -> ShapePoint;
    #[wasm_bindgen(method, getter)]
    fn x(this: &ShapePoint) -> f64;
    #[wasm_bindgen(method, getter)]
    fn y(this: &ShapePoint) -> f64;
}

/// Measures from a picture's upper left corner, before the stage's zoom.
pub(super) struct Ruler<'a> {
    picture: &'a Element,
    origin: DomRect,
    scale: f64,
    range: Range,
}

impl<'a> Ruler<'a> {
    pub(crate) fn new(picture: &'a Element) -> Self {
        let origin = picture.get_bounding_client_rect();
        let scale = f64::from(picture.client_width()) / origin.width().round().max(1.0);
        Self { picture, origin, scale, range: Range::new() }
    }

    fn point(&self, x: f64, y: f64) -> Point {
        (((x - self.origin.x()) * self.scale).round(), ((y - self.origin.y()) * self.scale).round())
    }

    fn local(&self, it: &DomRect) -> Rect {
        let (x, y) = self.point(it.x(), it.y());
        rect(x, y, (it.width() * self.scale).round(), (it.height() * self.scale).round())
    }

    pub(crate) fn element(&self, element: &Element) -> Rect {
        self.local(&element.get_bounding_client_rect())
    }

    fn text(&self, node: &Node) -> Rect {
        self.range.select(node);
        self.local(&self.range.bounds())
    }

    /// Returns the box around the drawn elements with these `names`, and the name of their part if they are one.
    pub(crate) fn subject(&self, names: &[String]) -> Option<(Rect, Option<String>)> {
        let candidates = select(self.picture, "[data-subject], .sc-scene [data-part]");
        let find = |name: &String| {
            let is_it = |it: &&Element| {
                ["data-subject", "data-part"].iter().any(|key| it.get_attribute(key).as_ref() == Some(name))
            };
            candidates.iter().filter(is_it).find(|it| self.element(it).w > 0.0)
        };
        let found: Vec<&Element> = names.iter().filter_map(find).collect();

        let mut parts: Vec<Element> = found.iter().filter_map(|it| it.closest(NAMED).ok()?).collect();
        parts.dedup();
        let name = if let [part] = &parts[..] { part.query_selector("b").ok().flatten() } else { None };
        Some((found.iter().map(|it| self.element(it)).reduce(union)?, name.and_then(|it| it.text_content())))
    }

    /// Returns the sizes that the element `note` has with its text in one line, and in more.
    pub(crate) fn sizes(&self, note: &Element) -> Option<Vec<(f64, f64)>> {
        let probe: Element = note.clone_node_with_deep(true).ok()?.dyn_into().ok()?;
        probe.query_selector("cite").ok()?.iter().for_each(Element::remove);
        let words = probe.query_selector("span").ok()??;
        self.picture.append_child(&probe).ok()?;
        let resize = |width: &str| {
            let _ = probe.set_attribute("style", &format!("position:absolute;min-width:min-content;width:{width}"));
            (self.element(&probe), self.text(&words).w)
        };

        let (whole, text_px) = resize("max-content");
        let frame_px = whole.w - text_px + 2.0;
        let size = |share: f64| {
            let (wrapped, longest_line) = resize(&format!("{:.0}px", frame_px + share * text_px));
            (frame_px + longest_line, wrapped.h)
        };
        let mut sizes = Vec::from(WRAPS.map(size));
        probe.remove();

        sizes.dedup();
        Some(sizes)
    }

    /// Returns what is in the way. That includes the height by which the element `list` has grown for its callouts, because
    /// it would shrink again under one that left it.
    pub(crate) fn obstacles(&self, list: &Element) -> Obstacles {
        let style = gloo::utils::window().get_computed_style(list).ok().flatten();
        let least = style.and_then(|it| it.get_property_value("min-height").ok()?.strip_suffix("px")?.parse().ok());
        let line = self.element(list);
        let growth = least.map(|least: f64| Rect { y: line.y + least, h: line.h - least, ..line });

        let mut obstacles =
            Obstacles { bounds: self.element(self.picture), boxes: Vec::from_iter(growth), wires: Vec::new() };
        self.add_contents(self.picture, &mut obstacles);
        obstacles.boxes.retain(|it| it.w > 1.0 && it.h > 1.0);
        obstacles
    }

    fn add_contents(&self, parent: &Node, obstacles: &mut Obstacles) {
        for node in std::iter::successors(parent.first_child(), Node::next_sibling) {
            match node.dyn_ref::<Element>() {
                Some(element) if element.matches(IGNORED) == Ok(true) => {}
                Some(element) => self.add(element, obstacles),
                None if node.text_content().is_some_and(|text| !text.trim().is_empty()) => {
                    obstacles.boxes.push(self.text(&node));
                }
                None => {}
            }
        }
    }

    fn add(&self, element: &Element, obstacles: &mut Obstacles) {
        let Ok(Some(style)) = gloo::utils::window().get_computed_style(element) else { return };
        let differs = |property: &str, empty: &str| style.get_property_value(property).is_ok_and(|it| it != empty);
        if !differs("display", "none") {
            return;
        }

        if let Some(shape) = element.dyn_ref::<Shape>() {
            return obstacles
                .wires
                .extend(differs("stroke", "none").then(|| self.points(element, shape)).into_iter().flatten());
        }
        let has_background = differs("background-color", "rgba(0, 0, 0, 0)") || differs("background-image", "none");
        if has_background || element.matches(SOLID) == Ok(true) {
            obstacles.boxes.push(self.element(element));
        }
        self.add_contents(element, obstacles);
    }

    fn points(&self, element: &Element, shape: &Shape) -> Vec<Point> {
        let Rect { w, h, .. } = self.element(element);
        let matrix = shape.matrix();
        // A shape without an extent has no points, and asking for one would throw.
        if w + h == 0.0 || matrix.is_null() {
            return Vec::new();
        }

        let length = shape.length();
        let count = (length.max(w + h) / WIRE_STEP_PX).ceil();
        let point = |index: u32| {
            let it = shape.point(length * f64::from(index) / count).transformed(&matrix);
            self.point(it.x(), it.y())
        };
        (0..=count as u32).map(point).collect()
    }
}
