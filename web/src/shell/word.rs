//! What a word means, beside the word: whatever carries `data-word` or `data-tells` is explained when it is pointed at, focused or touched.

use gloo::events::EventListener;
use lab_core::wire::api::ApiKey;
use lab_lessons::glossary::{self, Word};
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, KeyboardEvent};
use yew::prelude::*;

use crate::{context::use_lab, model::api_mark};

/// As wide as the styles make the card.
const WIDTH: f64 = 280.0;
/// Room that it needs below its word; else it stands above.
const HEIGHT: f64 = 130.0;

#[derive(Clone, PartialEq)]
struct Explained {
    name: AttrValue,
    /// Its other forms.
    also: AttrValue,
    means: AttrValue,
    style: AttrValue,
}

#[component]
pub fn WordCard() -> Html {
    let explained = use_state_eq(|| None::<Explained>);
    {
        let set = explained.setter();
        use_effect_with((), move |()| {
            let document = web_sys::window().and_then(|window| window.document()).expect("a page has a document");
            let look = |kind: &'static str| {
                let set = set.clone();
                EventListener::new(&document, kind, move |event| {
                    let is_escape = event.dyn_ref::<KeyboardEvent>().is_some_and(|event| event.key() == "Escape");
                    // Other keys leave it: one may walk on while one reads.
                    if is_escape || event.type_() != "keydown" {
                        set.set(if is_escape { None } else { at(event) });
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

/// What is under the event, and where its card stands: a word of the glossary, or what the element tells of itself.
fn at(event: &Event) -> Option<Explained> {
    let element = event.target()?.dyn_into::<Element>().ok()?.closest("[data-word], [data-tells]").ok()??;
    let (name, also, means): (AttrValue, AttrValue, AttrValue) = match element.get_attribute("data-tells") {
        Some(text) => {
            let (name, means) = text.split_once('\n')?;
            (name.to_owned().into(), "".into(), means.to_owned().into())
        }
        None => {
            let word = glossary::word(&element.get_attribute("data-word")?)?;
            (word.name.into(), marks(word).into(), word.means.into())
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
    Some(Explained { name, also, means, style: format!("left:{left:.0}px;{upright}").into() })
}

#[derive(Properties, PartialEq)]
pub struct LaterProps {
    pub lesson: u32,
}

/// In a lesson, stage and time line do without what only later lessons explain. What is `plain` is understood without its word.
#[component]
pub fn LaterWords(props: &LaterProps) -> Html {
    let later = glossary::words().iter().filter(|word| !word.is_known_in(props.lesson));
    let later = later.map(|word| format!("[data-word='{}']", word.name)).collect::<Vec<_>>().join(",");
    let labels = format!(":is(#cluster,.timeline) :is({later}):not(.plain)");
    html! { <style>{ format!("{labels}{{visibility:hidden}}{labels}:is(tspan,.badge,.legend *){{display:none}}") }</style> }
}

/// All words, those first that stand on the stage now.
#[component]
pub fn Glossary() -> Html {
    let here = use_memo((), |()| on_stage());
    let lesson = use_lab().lesson().map(|lesson| lesson.number);
    let is_here = |word: &&Word| here.contains(&word.name) && lesson.is_none_or(|lesson| word.is_known_in(lesson));
    let row = |word: &&'static Word| {
        let marks = marks(word);
        html! {
            <div key={word.name} class="explained"><dt><b>{ word.name }</b>if !marks.is_empty() { <span class="dim small">{ format!(" {marks}") }</span> }</dt><dd>{ word.means }</dd></div>
        }
    };
    let (now, others): (Vec<&Word>, Vec<&Word>) = glossary::words().iter().partition(is_here);
    html! {
        <>
            if !now.is_empty() { <h2>{ "On the stage now" }</h2><dl class="words">{ for now.iter().map(row) }</dl> }
            <h2>{ if now.is_empty() { "All words" } else { "All others" } }</h2>
            <dl class="words">{ for others.iter().map(row) }</dl>
        </>
    }
}

/// How the stage shortens a word: a message has two letters on its chip.
fn marks(word: &'static Word) -> &'static str {
    let letters = || ApiKey::ALL.iter().find(|api| api.name() == word.name).map_or("", |api| api_mark(api.code()).0);
    if word.is_message { letters() } else { word.also }
}

/// Names of the words that are drawn.
fn on_stage() -> Vec<&'static str> {
    let document = web_sys::window().and_then(|window| window.document());
    let found = document.and_then(|d| d.query_selector_all("#cluster [data-word]").ok());
    let nodes = found.iter().flat_map(|list| (0..list.length()).filter_map(|i| list.item(i)));
    let names = nodes.filter_map(|node| node.dyn_into::<Element>().ok()?.get_attribute("data-word"));
    names.filter_map(|name| glossary::word(&name)).map(|word| word.name).collect()
}
