//! Answering by pressing a node or a record in the picture. The same parts are listed as options for keyboard and screen
//! reader users.

use gloo::events::{EventListener, EventListenerOptions};
use lab_lessons::questions::{cluster_quiz::Target, quiz::AnswerOption, reply::Kind};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::AnswerProps;
use crate::{
    state::{context::use_lab, lab::QuestionCommand},
    views::cluster::record_selector,
};

/// The buttons that act on a node. Pressing one is not an answer.
const ACTS: &str = ".cl-button, .sc-act, [aria-haspopup], [role=menu]";

/// Outlines the parts of the picture that stand for options, and lets a press choose one.
#[component]
pub(super) fn Pressable(AnswerProps { active, question, layout }: &AnswerProps) -> Html {
    let lab = use_lab();
    let selector = |option: &AnswerOption| match active.target? {
        Target::Node => {
            let id = option.number?;
            Some(format!(
                "#cluster :is([data-node='{id}'], .dr-part:is([data-part='broker:{id}'], [data-part='controller:{id}']))"
            ))
        }
        Target::Offset => {
            let offset = option.number?;
            Some(format!(
                ":is({}, #cluster [data-part='offset:{offset}'])",
                record_selector(active.about.as_ref()?, offset)
            ))
        }
    };
    let selectors = Vec::from_iter(question.options.iter().map(selector));

    use_effect_with(selectors.clone(), move |selectors| {
        let selectors = selectors.clone();
        // Listen in the capture phase, before the part's own handler.
        let options = EventListenerOptions::run_in_capture_phase();
        let listener = EventListener::new_with_options(&gloo::utils::window(), "click", options, move |event| {
            let Some(pressed) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) else { return };
            let is_in = |selector: &str| matches!(pressed.closest(selector), Ok(Some(_)));
            if let Some(option) = selectors.iter().position(|it| it.as_deref().is_some_and(is_in) && !is_in(ACTS)) {
                event.stop_propagation();
                lab.send(QuestionCommand::Choose { option, is_multiple: false });
            }
        });
        move || drop(listener)
    });

    // The outlines are CSS, so that the picture need not render again.
    let outline = |(index, selector): (usize, &Option<String>)| {
        let line = if active.draft.chosen.contains(&index) { "4px solid" } else { "2px dashed" };
        Some(format!(
            "{} {{ outline: {line} var(--leader); outline-offset: -1px; cursor: pointer }} ",
            selector.as_ref()?
        ))
    };
    html! {
        <>
            <style>{ selectors.iter().enumerate().filter_map(outline).collect::<String>() }</style>
            if question.kind == Kind::Stage && !layout.is_compact() { <p class="small dim on-stage">{ "Select an outlined node in the diagram, or choose from this list." }</p> }
        </>
    }
}
