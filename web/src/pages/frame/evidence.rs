//! The numbered evidence for a verdict: a list in the pane, and the same numbers on the stage.

use gloo::timers::callback::Timeout;
use lab_lessons::Part;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::prose::Prose;
use crate::{base::hooks::use_size, state::lab::ActiveQuestion};

/// The time that the scene's cards take to move into place.
const SETTLE_MS: u32 = 450;
/// The diameter of a mark, in pixels.
const MARK: f64 = 28.0;

pub(super) fn list(active: &ActiveQuestion, prose: &mut Prose<'_>) -> Html {
    let items: Vec<Html> = active.evidence().iter().filter_map(|(text, _)| prose.render(text)).collect();
    html! {
        if !items.is_empty() {
            <section class="ls-evidence">
                <h3 class="ui-label">{ "The evidence" }</h3>
                <ol aria-label="Evidence">{ for items.into_iter().map(|item| html! { <li><span>{ item }</span></li> }) }</ol>
            </section>
        }
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct MarksProps {
    /// The part that each piece of evidence points to.
    pub parts: Vec<Option<Part>>,
}

/// Pins each number to its part, wherever the scene has drawn that part.
#[component]
pub(super) fn Marks(props: &MarksProps) -> Html {
    let (layer, places) = (use_node_ref(), use_state_eq(Vec::new));
    let size = use_size(&layer);
    use_effect_with((props.parts.clone(), layer.clone(), size), {
        let places = places.setter();
        move |(parts, layer, _)| {
            let (parts, layer) = (parts.clone(), layer.clone());
            let place = move || places.set(layer.cast::<Element>().map(|it| locate(&it, &parts)).unwrap_or_default());
            place.clone()();
            let timer = Timeout::new(SETTLE_MS, place);
            move || drop(timer)
        }
    });
    let mark = |(number, x, y): &(usize, f64, f64)| html! { <b key={*number} style={format!("left:{x:.0}px;top:{y:.0}px")}>{ number }</b> };
    html! { <div class="ls-marks" ref={layer} aria-hidden="true">{ for places.iter().map(mark) }</div> }
}

/// Returns (number, x, y) for each part that is drawn, relative to `layer`.
fn locate(layer: &Element, parts: &[Option<Part>]) -> Vec<(usize, f64, f64)> {
    let origin = layer.get_bounding_client_rect();
    let all = layer.parent_element().and_then(|stage| stage.query_selector_all("[data-part]").ok());
    let all =
        all.iter().flat_map(|all| (0..all.length()).filter_map(|index| all.item(index)?.dyn_into::<Element>().ok()));
    let drawn: Vec<_> = all
        .filter_map(|it| Some((Part::parse(&it.get_attribute("data-part")?), it.get_bounding_client_rect())))
        .filter(|(_, rect)| rect.width() > 1.0 && rect.top() < origin.bottom())
        .collect();
    let mut places: Vec<(usize, f64, f64)> = Vec::new();
    for (index, part) in parts.iter().enumerate() {
        let mut matching = drawn.iter().filter(|(other, _)| part.as_ref().is_some_and(|part| part.matches(other)));
        // Of several records with one key, the newest is meant.
        let found =
            if part.as_ref().is_some_and(|it| it.kind == "key") { matching.next_back() } else { matching.next() };
        let Some((_, rect)) = found else { continue };
        // A mark on the corner of a small part would cover it.
        let aside = if rect.height() < MARK { MARK / 2.0 } else { 0.0 };
        let (mut x, y) = ((rect.left() - origin.left() - aside).max(MARK / 2.0), rect.top() - origin.top());
        while places.iter().any(|(_, other_x, other_y)| (x - other_x).abs() < MARK && (y - other_y).abs() < MARK) {
            x += MARK + 2.0;
        }
        places.push((index + 1, x, y));
    }
    places
}
