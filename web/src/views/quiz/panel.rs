//! The panel of "Quiz me" and of interviews: a question, which its verdict replaces, above the buttons that lead on.

use lab_lessons::questions::reply::Kind;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use super::{AnswerProps, Layout, aftermath::aftermath, fields, lock_in, on_press, terms, use_subject, verdict};
use crate::{
    state::{
        context::use_lab,
        lab::{ActiveQuestion, Lab},
    },
    views::widgets::markdown::with_terms,
};

#[derive(Properties, PartialEq)]
pub(crate) struct QuestionPanelProps {
    pub active: ActiveQuestion,
    /// What leads up to the question.
    #[prop_or_default]
    pub lead: Option<String>,
    /// The buttons other than "Lock in". They stay in view while the text scrolls.
    pub children: Html,
}

#[component]
pub(crate) fn QuestionPanel(props: &QuestionPanelProps) -> Html {
    let lab = use_lab();
    let form = use_node_ref();
    let active = &props.active;
    use_subject(active);
    use_effect_with((active.phase, active.is_open(), form.clone()), |(_, is_open, form)| {
        let find = |selector| form.cast::<Element>()?.query_selector(selector).ok()?;
        find(".qz-text").iter().for_each(|text| text.set_scroll_top(0));

        // Each phase replaces the buttons. But a learner who has acted on the map stays there.
        if let Some(main) = find(".is-primary").filter(|_| !is_open && crate::base::focus::is_unclaimed()) {
            crate::base::focus::without_scrolling(main.unchecked_ref::<HtmlElement>());
        }
    });

    let Ok(question) = &active.question else {
        return html! { <div class="qz-controls">{ props.children.clone() }</div> };
    };
    let answer = AnswerProps { active: active.clone(), question: question.clone(), layout: Layout::Panel };
    let name = if active.is_hidden_fault() { "What is broken?" } else { "Question" };
    let is_writing = question.kind == Kind::Words && !active.draft.is_submitted;
    html! {
        <form class={classes!("qz-question", (!active.is_open()).then_some("is-locked"))} aria-label={name} data-kind={active.name.clone()} onsubmit={lock_in(&lab)} ref={form}>
            <div class="qz-text">
                if let Some(lead) = props.lead.as_ref().or(active.lead.as_ref()) { <p class="qz-context">{ with_terms(lead, &mut Vec::new()) }</p> }
                if !active.is_open() { <div class="qz-stem">{ verdict::stem(question) }</div> }
                <p class="qz-verdict" role="status">{ verdict::panel_status(active, question) }</p>
                if active.is_open() { { fields(answer) }{ terms::of_options(question) } } else { { aftermath(active) } }
            </div>
            <div class="qz-controls">
                { props.children.clone() }
                if active.is_open() && !is_writing { <button class="ui-button is-primary" disabled={!active.is_answered()}>{ "Lock in" }</button> }
            </div>
        </form>
    }
}

/// Renders a button that ignores the second click of a double click, which was meant for the one that it replaced.
pub(crate) fn button(lab: &Lab, label: &str, is_primary: bool, press: impl Fn(&Lab) + 'static) -> Html {
    plain_button(label, is_primary, on_press(lab, press))
}

fn plain_button(label: &str, is_primary: bool, onclick: Callback<MouseEvent>) -> Html {
    html! { <button key={label} type="button" class={classes!("ui-button", is_primary.then_some("is-primary"))} {onclick}>{ label }</button> }
}
