//! A shell command with a button that copies it.

use gloo::timers::callback::Timeout;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use yew::prelude::*;

use crate::base::{handlers::handler, icon::Glyph};

/// How long the status message, such as "Copied.", stays visible after the user presses a copy button.
const STATUS_MS: u32 = 4000;
/// The number of characters of a command that are shown. The button copies all of it.
const MAX_SHOWN: usize = 2000;

#[derive(Properties, PartialEq)]
pub(crate) struct CommandProps {
    pub text: AttrValue,
    /// The accessible name of the copy button.
    pub label: AttrValue,
}

#[component]
pub(crate) fn Command(props: &CommandProps) -> Html {
    let (button, status) = use_copy_button(&props.text, &props.label, "copy");
    let shown = match props.text.char_indices().nth(MAX_SHOWN) {
        Some((end, _)) => format!("{}…", &props.text[..end]),
        None => props.text.to_string(),
    };
    // Each word is one box, so that a line breaks at a space and not at the hyphen of an option.
    let words = shown.split(' ').enumerate().map(|(i, word)| html! { <>if i > 0 { { " " } }<span>{ word }</span></> });
    html! { <><div class="ex-command"><code>{ for words }</code>{ button }</div>{ status }</> }
}

/// Copies `text` to the clipboard, and returns whether the browser allowed it.
pub(crate) async fn copy(text: &str) -> bool {
    // Outside a secure context, as on plain HTTP from another machine, `navigator.clipboard` is undefined.
    let clipboard = gloo::utils::window().navigator().clipboard();
    !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok()
}

/// A hook that returns a handler that copies `text`, and for a while afterwards whether that has worked.
#[hook]
pub(crate) fn use_copy(text: &AttrValue) -> (Callback<MouseEvent>, Option<bool>) {
    let is_copied = use_state_eq(|| None);
    let onclick = handler(&(is_copied.setter(), text.clone()), |owned, _| {
        let (is_copied, text) = owned.clone();
        spawn_local(async move {
            is_copied.set(Some(copy(&text).await));
            Timeout::new(STATUS_MS, move || is_copied.set(None)).forget();
        });
    });
    (onclick, *is_copied)
}

pub(crate) fn copy_status(is_copied: bool) -> &'static str {
    if is_copied { "Copied." } else { "The browser blocked copying. Select the text instead." }
}

/// A hook that returns a button that copies `text`, and the message that reports the result.
#[hook]
pub(crate) fn use_copy_button(text: &AttrValue, label: &AttrValue, glyph: &'static str) -> (Html, Html) {
    let (onclick, is_copied) = use_copy(text);
    let glyph = if is_copied == Some(true) { "done" } else { glyph };
    let status = is_copied.map_or("", copy_status);
    (
        html! { <button type="button" class="ui-icon" aria-label={label.clone()} title={label.clone()} {onclick}><Glyph name={glyph} /></button> },
        html! { <p role="status" class={classes!((is_copied != Some(false)).then_some("hide"))}>{ status }</p> },
    )
}
