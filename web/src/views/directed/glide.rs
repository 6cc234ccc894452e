//! Lets the parts of a picture glide from their places in one step to those in the next.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use crate::views::motion::places::{Bounds, select};

/// The outermost parts. Whatever they contain moves with them.
const PARTS: &str = "[data-subject]:not([data-subject] *)";
/// The attribute with which the style sheet starts a part's glide, or lets a new part appear.
const ENTRANCE: &str = "data-entrance";
/// The attribute of the stage with which the style sheet holds the wires back until the parts have arrived.
const GLIDING: &str = "data-gliding";
/// The length of both, with a margin.
const GLIDE_MS: u32 = 800;

/// Remembers where the parts of `stage` are, and lets them glide from there when `step` changes.
#[hook]
pub(super) fn use_glide(stage: &NodeRef, step: usize) {
    let saved = use_mut_ref(|| (step, Vec::new()));
    let stage = stage.clone();
    use_effect(move || {
        let Some(stage) = stage.cast::<Element>().filter(|it| !it.has_attribute(GLIDING)) else { return };
        let measure = Bounds::within(&stage);
        let parts = select(&stage, PARTS);
        let places = Vec::from_iter(parts.iter().map(|it| (it.get_attribute("data-subject"), measure(it))));

        let (earlier_step, earlier) = saved.replace((step, places.clone()));
        let before = |name: &Option<String>| earlier.iter().find(|(it, _)| it == name).map(|(_, place)| *place);
        let has_kept_part = places.iter().any(|(name, _)| before(name).is_some());
        if earlier_step == step || !has_kept_part || places == earlier {
            return;
        }

        for (part, (name, place)) in parts.iter().zip(&places) {
            let offset = before(name).map(|it| format!("{}px {}px", it.x() - place.x(), it.y() - place.y()));
            let _ = part.set_attribute(ENTRANCE, if offset.is_some() { "glide" } else { "appear" });
            if let Some((part, offset)) = part.dyn_ref::<HtmlElement>().zip(offset) {
                let _ = part.style().set_property("--earlier", &offset);
            }
        }
        let _ = stage.set_attribute(GLIDING, "");
        gloo::timers::callback::Timeout::new(GLIDE_MS, move || {
            let _ = stage.remove_attribute(GLIDING);
            parts.iter().for_each(|part| drop(part.remove_attribute(ENTRANCE)));
        })
        .forget();
    });
}
