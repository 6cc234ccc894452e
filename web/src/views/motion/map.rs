//! The layer over the Sandbox's map. The style sheet lays the map out, so its parts are measured whenever it has
//! changed.
//!
//! A part names its places in the attribute `data-place`, separated by spaces.

use std::rc::Rc;

use gloo::events::EventListener;
use lab_drawing::{
    Motion,
    geometry::{Rect, rect},
    map::{self, Link, LinkState, MapBox, Places},
};
use lab_picture::frame::Frame;
use lab_runtime::view::ClusterView;
use wasm_bindgen::{JsCast, closure::Closure};
use web_sys::{Element, MutationObserver, MutationObserverInit, MutationRecord};
use yew::prelude::*;

use super::{Layer, use_moving_frame};
use crate::{
    base::{dom::select, hooks::use_size},
    state::ui::UiDispatcher,
    views::drawing::wires::Press,
};

/// Selects the elements whose changes do not affect the layout, and so need no new measurement.
const UNPLACED: &str = ".mo-ring, .mp-badges, .mp-number, .hide";

#[derive(Properties, PartialEq)]
pub(crate) struct MapLayerProps {
    pub frame: Rc<Frame>,
    pub links: Rc<[Link]>,
    /// Called with a link that the user presses. Without it, links cannot be pressed.
    pub onpress: Option<Callback<Link>>,
    pub view: Rc<ClusterView>,
    /// With this, a message opens in the inspector when it is pressed.
    pub choose: Option<UiDispatcher>,
}

/// Measures the map, and paints its wires and flights. It covers its parent, which must be positioned.
#[component]
pub(crate) fn MapLayer(props: &MapLayerProps) -> Html {
    let layer = use_node_ref();
    let (width, _) = use_size(&layer);
    let places = use_state_eq(Rc::<Places>::default);
    use_changes(&layer, {
        let places = places.setter();
        move |layer| places.set(Rc::new(measure_places(layer)))
    });

    let frame = use_moving_frame(&props.frame);
    let wires = use_memo((Rc::clone(&places), props.links.clone(), frame.slides.clone()), |(places, links, slides)| {
        map::wires(places, links, slides)
    });
    let presses = use_memo((props.links.clone(), props.onpress.clone()), |(links, onpress)| {
        Rc::<[Press]>::from_iter(onpress.iter().flat_map(|onpress| links.iter().map(|link| press(link, onpress))))
    });

    let motion = Motion { class: "is-map", wires: Vec::clone(&wires), routes: map::routes(&places, &frame) };
    html! { <Layer {motion} {width} view={props.view.clone()} presses={Rc::clone(&*presses)} choose={props.choose.clone()} node_ref={layer} /> }
}

fn press(link: &Link, onpress: &Callback<Link>) -> Press {
    let verb = if matches!(link.state, LinkState::Cut | LinkState::Slow) { "Heal" } else { "Cut" };
    let pressed = link.clone();
    Press {
        title: format!("{verb} the link between {}", link.between),
        onclick: onpress.reform(move |_| pressed.clone()),
    }
}

/// Calls `measure` with the element `overlay` when its siblings may have moved: when they have changed, when an
/// animation has ended, or when its size has changed. Only the `measure` of the first render is kept.
#[hook]
pub(crate) fn use_changes<Measure: Fn(&Element) + 'static>(overlay: &NodeRef, measure: Measure) {
    let measure = use_memo((), |()| measure);
    let size = use_size(overlay);
    use_effect_with((overlay.clone(), size), move |(overlay, _)| {
        let watch = overlay.cast::<Element>().and_then(|overlay| Watch::new(overlay, measure));
        move || drop(watch)
    });
}

/// Observes the siblings of an overlay until it is dropped.
struct Watch {
    observer: MutationObserver,
    _callback: Closure<dyn Fn(Vec<MutationRecord>, MutationObserver)>,
    _listener: EventListener,
}

impl Watch {
    fn new(overlay: Element, measure: Rc<impl Fn(&Element) + 'static>) -> Option<Self> {
        let parent = overlay.parent_element()?;
        let update = Rc::new(move |observer: &MutationObserver| {
            observe_siblings(&overlay, observer);
            measure(&overlay);
        });

        let changed = update.clone();
        let callback = Closure::<dyn Fn(_, _)>::new(move |records: Vec<MutationRecord>, observer: MutationObserver| {
            let is_unplaced = |target: Element| target.closest(UNPLACED).is_ok_and(|found| found.is_some());
            let element =
                |record: &MutationRecord| record.target()?.dyn_into().map_or_else(|text| text.parent_element(), Some);
            if !records.iter().filter_map(element).all(is_unplaced) {
                changed(&observer);
            }
        });
        let observer = MutationObserver::new(callback.as_ref().unchecked_ref()).ok()?;
        update(&observer);

        let own = observer.clone();
        let listener = EventListener::new(&parent, "animationend", move |_| update(&own));
        Some(Self { observer, _callback: callback, _listener: listener })
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

/// Observes the parent of `overlay`, and all within it except the layer, which changes in every frame.
fn observe_siblings(overlay: &Element, observer: &MutationObserver) {
    let Some(parent) = overlay.parent_element() else { return };
    let options = MutationObserverInit::new();
    options.set_child_list(true);
    options.set_attributes(true);
    let _ = observer.observe_with_options(&parent, &options);

    options.set_subtree(true);
    options.set_character_data(true);
    for sibling in select::<Element>(&parent, ":scope > :not(.mo-layer)") {
        let _ = observer.observe_with_options(&sibling, &options);
    }
}

fn measure_places(layer: &Element) -> Places {
    let Some(parent) = layer.parent_element() else { return Places::default() };
    let measure = ruler(layer);
    let mut named = Vec::new();
    for element in select::<Element>(&parent, "[data-place]") {
        let inner = |selector: &str| element.query_selector(selector).ok().flatten().map(|inner| measure(&inner));
        let slot = inner(".dr-slot, .mp-slot");
        let mut found = MapBox::new(measure(&element), slot);
        found.end = slot.and_then(|_| inner(".mp-end")).map_or(found.end, Rect::mid_x);

        if found.w > 0.0
            && let Some(names) = element.get_attribute("data-place")
        {
            named.extend(names.split_whitespace().map(|name| (name.to_owned(), found)));
        }
    }

    let all = |selector: &str| select(&parent, selector).iter().map(&measure).collect();
    Places { named, voters: all(".mp-voter"), members: all(".cl-member") }
}

/// Returns the function that measures an element from the corner of `overlay`.
pub(crate) fn ruler(overlay: &Element) -> impl Fn(&Element) -> Rect + use<> {
    let origin = overlay.get_bounding_client_rect();
    // A very large window zooms the page.
    let scale = f64::from(overlay.client_width()) / origin.width().round().max(1.0);
    move |element: &Element| {
        let bounds = element.get_bounding_client_rect();
        let [left, right] = [bounds.left(), bounds.right()].map(|x| ((x - origin.left()) * scale).round());
        let [top, bottom] = [bounds.top(), bounds.bottom()].map(|y| ((y - origin.top()) * scale).round());
        rect(left, top, right - left, bottom - top)
    }
}
