//! The notification at the top of the page. It can show a link to copy, or a lesson to open.

use web_sys::HtmlElement;
use yew::prelude::*;

use crate::state::lab::Notification;

#[derive(Properties, PartialEq)]
pub(crate) struct MessageProps {
    pub notification: Notification,
    pub dismiss: Callback<MouseEvent>,
}

#[component]
pub(crate) fn Message(props: &MessageProps) -> Html {
    let Notification { text, is_problem, link, suggestion } = &props.notification;
    let shown = use_node_ref();
    use_effect_with((link.clone(), shown.clone()), |(_, shown)| {
        // Select the link, so that the browser's own copy command works immediately.
        let Some(shown) = shown.cast::<HtmlElement>() else { return };
        let _ = shown.focus();
        if let Ok(Some(selection)) = gloo::utils::window().get_selection() {
            let _ = selection.select_all_children(&shown);
        }
    });
    html! {
        <div class={classes!("say", (!is_problem).then_some("plain"))} role="alert">
            <span>{ text }
                if let Some(link) = link { <span class="shared-link mono small" tabindex="0" ref={shown}>{ link }</span> }
                if let Some(lesson) = suggestion { { " " }<a href={format!("#lesson={}", lesson.name)}>{ format!("Open “{}”", lesson.title) }</a> }
            </span>
            <button class="btn low push" onclick={props.dismiss.clone()}>{ "Dismiss" }</button>
        </div>
    }
}
