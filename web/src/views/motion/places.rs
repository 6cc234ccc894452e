//! The measured boxes of a picture's places.

use lab_picture::place::Place;
use wasm_bindgen::JsCast;
use web_sys::Element;

pub(super) type Point = (f64, f64);

/// A box, in pixels from the layer's upper left corner.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Bounds {
    pub left: f64,
    pub top: f64,
    pub right: f64,
    pub bottom: f64,
    /// In a log, the middle of the slot for its next record.
    pub slot: Point,
    /// The x at which that record belongs. In a replica that is behind, this is left of the slot, where its wires stay.
    pub end: f64,
}

impl Bounds {
    /// Returns the function that measures an element from the corner of `layer`.
    pub(crate) fn within(layer: &Element) -> impl Fn(&Element) -> Self + use<> {
        let origin = layer.get_bounding_client_rect();
        // A very large window zooms the page.
        let scale = f64::from(layer.client_width()) / origin.width().round().max(1.0);
        move |element: &Element| {
            let rect = element.get_bounding_client_rect();
            let [left, right] = [rect.left(), rect.right()].map(|x| ((x - origin.left()) * scale).round());
            let [top, bottom] = [rect.top(), rect.bottom()].map(|y| ((y - origin.top()) * scale).round());
            let end = (right - 22.0).max((left + right) / 2.0);
            Self { left, top, right, bottom, slot: (end, (top + bottom) / 2.0), end }
        }
    }

    pub(crate) fn x(&self) -> f64 {
        (self.left + self.right) / 2.0
    }

    pub(crate) fn y(&self) -> f64 {
        (self.top + self.bottom) / 2.0
    }
}

#[derive(Default, PartialEq)]
pub(super) struct Places {
    named: Vec<(String, Bounds)>,
    /// The cards of the controllers, which a wire between two others must avoid.
    pub voters: Vec<Bounds>,
    /// The cards of the groups' members, each of which has its own lane.
    pub members: Vec<Bounds>,
    /// The rows of a step's picture, which a wire between two others passes.
    pub rows: Vec<Bounds>,
    /// Those of them that have a column for each record, and so a track for such a wire.
    pub grids: Vec<Bounds>,
}

impl Places {
    /// Measures the places in the parent of `layer`. An element can have several names, separated by spaces.
    pub(crate) fn measure(layer: &Element) -> Self {
        let measure = Bounds::within(layer);
        let mut places = Vec::new();
        for element in layer.parent_element().iter().flat_map(|parent| select(parent, "[data-place]")) {
            let mut place = measure(&element);
            if let Ok(Some(slot)) = element.query_selector(".dr-slot, .mp-slot") {
                let slot = measure(&slot);
                place.slot = (slot.x(), slot.y());
                place.end = element.query_selector(".mp-end").ok().flatten().map_or(slot, |end| measure(&end)).x();
            }
            let names = element.get_attribute("data-place").filter(|_| place.right > place.left).unwrap_or_default();
            places.extend(names.split_whitespace().map(|name| (name.to_owned(), place)));
        }
        let all = |selector: &str| {
            layer.parent_element().iter().flat_map(|parent| select(parent, selector)).map(|it| measure(&it)).collect()
        };
        Self {
            named: places,
            voters: all(".mp-voter"),
            members: all(".cl-member"),
            rows: all(":scope > .dr-row, .dr-talk"),
            grids: all(":scope > .dr-grid"),
        }
    }

    fn all(&self, place: &Place) -> impl DoubleEndedIterator<Item = Bounds> {
        let name = place.to_string();
        self.named.iter().filter(move |(it, _)| *it == name).map(|(_, bounds)| *bounds)
    }

    pub(crate) fn get(&self, place: &Place) -> Option<Bounds> {
        self.all(place).next()
    }

    /// Returns the box of `place` on the map, or of the part that stands for it there.
    pub(crate) fn on_map(&self, place: &Place) -> Option<Bounds> {
        self.get(place).or_else(|| match place {
            Place::Replica(partition, _) => self.get(&Place::Partition(partition.clone())),
            // Only a real cluster has the stand-in, and there a card with the same ID can be another program's.
            Place::Producer(id) => self.get(&Place::OtherProducers).or_else(|| self.get(&Place::Node(*id))),
            Place::Node(id) => self.get(&Place::Controller(*id)).or_else(|| self.get(&Place::Producer(*id))),
            _ => None,
        })
    }

    /// Returns the last box of a client. For an application, that is its entry in its group if there is one.
    pub(crate) fn consumer(&self, place: &Place) -> Option<Bounds> {
        self.all(place).next_back().or_else(|| self.get(&Place::OtherConsumers))
    }
}

pub(crate) fn select(root: &Element, selector: &str) -> Vec<Element> {
    let Ok(all) = root.query_selector_all(selector) else { return Vec::new() };
    (0..all.length()).filter_map(|index| all.item(index)?.dyn_into().ok()).collect()
}
