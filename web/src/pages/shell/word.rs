//! Glossary tooltips: any element with `data-word` or `data-tells` is explained when it is hovered, focused or touched.

use gloo::events::EventListener;
use lab_lessons::course::glossary::{self, Word};
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, KeyboardEvent};
use yew::prelude::*;

use crate::{
    base::handlers::toggles,
    pages::site::{ArticleList, Chapter, aliases},
    state::{
        context::{use_click, use_lab},
        ui::UiAction,
    },
};

/// The glossary tooltip's width in CSS pixels, which must match the stylesheet.
const WIDTH: f64 = 280.0;
/// The height in CSS pixels reserved for a glossary tooltip. If the space below the explained element is smaller, the
/// tooltip opens above that element.
const HEIGHT: f64 = 130.0;

#[derive(Clone, PartialEq)]
struct Tooltip {
    name: AttrValue,
    /// The glossary term's alternative names, separated by commas. Empty if it has none.
    also: AttrValue,
    means: AttrValue,
    style: AttrValue,
}

#[component]
pub(crate) fn WordCard() -> Html {
    let explained = use_state_eq(|| None::<Tooltip>);
    {
        let set = explained.setter();
        use_effect_with((), move |()| {
            let document = web_sys::window().and_then(|window| window.document()).expect("a page has a document");
            let look = |kind: &'static str| {
                let set = set.clone();
                EventListener::new(&document, kind, move |event| {
                    let is_escape = event.dyn_ref::<KeyboardEvent>().is_some_and(|event| event.key() == "Escape");
                    // Other keys leave the card open, so that the user can keep stepping while reading.
                    if is_escape || event.type_() != "keydown" {
                        set.set(if is_escape { None } else { tooltip_for(event) });
                    }
                })
            };
            let listeners = ["pointerover", "focusin", "click", "keydown"].map(look);
            move || drop(listeners)
        });
    }
    let Some(explained) = &*explained else { return Html::default() };
    html! {
        <div class="word-card" role="tooltip" style={&explained.style}>
            <b>{ &explained.name }</b>
            if !explained.also.is_empty() { <span class="dim small">{ format!(" also {}", explained.also) }</span> }
            <p>{ &explained.means }</p>
        </div>
    }
}

/// Returns the tooltip for the element that `event` targets, if any. The text comes from the nearest enclosing
/// `data-tells` attribute (a title line and a body) or `data-word` attribute (a glossary term).
fn tooltip_for(event: &Event) -> Option<Tooltip> {
    let element = event.target()?.dyn_into::<Element>().ok()?.closest("[data-word], [data-tells]").ok()??;
    let (name, also, means): (AttrValue, AttrValue, AttrValue) = match element.get_attribute("data-tells") {
        Some(text) => {
            let (name, means) = text.split_once('\n')?;
            (name.to_owned().into(), "".into(), means.to_owned().into())
        }
        None => {
            let word = glossary::word(&element.get_attribute("data-word")?)?;
            (word.name.into(), aliases(word).join(", ").into(), word.means.into())
        }
    };
    let (place, window) = (element.get_bounding_client_rect(), web_sys::window()?);
    let size =
        |value: Result<wasm_bindgen::JsValue, _>| value.ok().and_then(|value| value.as_f64()).unwrap_or_default();
    let (width, height) = (size(window.inner_width()), size(window.inner_height()));
    let left = place.left().min(width - WIDTH - 8.0).max(8.0);
    let upright = if place.bottom() + HEIGHT < height {
        format!("top:{:.0}px", place.bottom() + 4.0)
    } else {
        format!("bottom:{:.0}px", height - place.top() + 4.0)
    };
    Some(Tooltip { name, also, means, style: format!("left:{left:.0}px;{upright}").into() })
}

/// Renders the body of the glossary dialog: every term in alphabetical order, with an option to list only those that
/// appear in the cluster diagram.
#[component]
pub(crate) fn Glossary() -> Html {
    let lesson = use_lab().lesson().map(|lesson| lesson.number);
    let drawn = use_memo(lesson, |lesson| {
        let is_known = |word: &&Word| lesson.is_none_or(|lesson| word.is_known_in(lesson));
        on_stage().into_iter().filter(is_known).map(|word| word.name).collect::<Vec<_>>()
    });
    let is_limited = use_state(|| false);
    let onchange = toggles(&is_limited);
    // Following a link to the lesson that is already open does not change the URL, so close the dialog explicitly.
    let on_follow = use_click(|| UiAction::Dialog(None));
    html! {
        <>
            if !drawn.is_empty() {
                <label><input type="checkbox" checked={*is_limited} {onchange} />{ "Only terms on the stage" }</label>
            }
            <ArticleList chapter={Chapter::Glossary} only={is_limited.then(|| drawn.to_vec())} {on_follow} />
        </>
    }
}

/// Returns the glossary terms that currently appear in the cluster diagram, found through the `data-word` attributes in
/// the DOM.
fn on_stage() -> Vec<&'static Word> {
    let document = web_sys::window().and_then(|window| window.document());
    let found = document.and_then(|d| d.query_selector_all("#cluster [data-word]").ok());
    let nodes = found.iter().flat_map(|list| (0..list.length()).filter_map(|i| list.item(i)));
    let names = nodes.filter_map(|node| node.dyn_into::<Element>().ok()?.get_attribute("data-word"));
    names.filter_map(|name| glossary::word(&name)).collect()
}
