//! The search field with its shortcuts and keyboard navigation.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, HtmlInputElement, Node};
use yew::prelude::*;

use super::{MAX_PASTED_CHARS, results::Results};
use crate::{
    base::{dom::exists, handlers::field_value, hooks::use_keys, icon::Glyph},
    state::settings::Settings,
};

/// A CSS selector for the pages on which the `/` key focuses the search field. On the other pages, `/` opens the
/// console for typing cluster commands.
const SLASH_SCREENS: &str = ".hm-page, .ls-frame, .co-page, .hb-page";

#[derive(Properties, PartialEq)]
pub(crate) struct SearchFieldProps {
    /// Called when the user presses a search shortcut, such as Ctrl+K, while the search field is hidden inside the
    /// header's collapsed menu on a narrow screen. The parent component should then open that menu.
    #[prop_or_default]
    pub on_reveal: Callback<()>,
}

#[component]
pub(crate) fn SearchField(props: &SearchFieldProps) -> Html {
    let (query, is_open) = (use_state_eq(String::new), use_state_eq(|| false));
    let (root, input) = (use_node_ref(), use_node_ref());
    use_shortcuts(&input, &props.on_reveal);
    let oninput = use_callback((query.setter(), is_open.setter()), |event: InputEvent, (query, is_open)| {
        query.set(field_value(&event).chars().take(MAX_PASTED_CHARS).collect());
        is_open.set(true);
    });
    let onfocus = use_callback(is_open.setter(), |_: FocusEvent, is_open| is_open.set(true));
    let onfocusout = use_callback((root.clone(), is_open.setter()), |event: FocusEvent, (root, is_open)| {
        let next = event.related_target().and_then(|target| target.dyn_into::<Node>().ok());
        if !root.get().is_some_and(|root| root.contains(next.as_ref())) {
            is_open.set(false);
        }
    });
    let on_follow = use_callback((query.setter(), input.clone()), |_: MouseEvent, (query, input)| {
        query.set(String::new());
        if let Some(input) = input.cast::<HtmlElement>() {
            let _ = input.blur();
        }
    });
    let onkeydown = Callback::from({
        let (root, input, query, is_open) = (root.clone(), input.clone(), query.clone(), is_open.clone());
        move |event: KeyboardEvent| {
            if let (Some(root), Some(input)) = (root.cast(), input.cast()) {
                handle_key(&event, &root, &input, &query, &is_open);
            }
        }
    });
    html! {
        <div class="se-search" role="search" ref={root} {onkeydown} {onfocusout}>
            <label class="se-field">
                <Glyph name="search" />
                <input type="search" aria-label="Search" aria-keyshortcuts="Control+K" placeholder="Search" autocomplete="off"
                    autocapitalize="off" spellcheck="false" maxlength={MAX_PASTED_CHARS.to_string()}
                    value={(*query).clone()} ref={input} {oninput} {onfocus} />
                <kbd aria-hidden="true" data-key="Ctrl K" />
            </label>
            if *is_open { <Results query={(*query).clone()} {on_follow} /> }
        </div>
    }
}

/// Installs the keyboard shortcuts that focus the search field `input`. Ctrl+K works on every page, and `/` works only
/// on the pages that `SLASH_SCREENS` matches. If the field is hidden, a shortcut first calls `on_reveal` so that the
/// parent component shows the field.
#[hook]
fn use_shortcuts(input: &NodeRef, on_reveal: &Callback<()>) {
    // A hidden input cannot take the focus until the menu has been rendered, so an effect moves it.
    let (is_requested, redraw) = (use_mut_ref(|| false), use_force_update());
    let on_key = use_callback((input.clone(), on_reveal.clone()), {
        let is_requested = is_requested.clone();
        move |event: KeyboardEvent, (input, on_reveal)| {
            if is_shortcut(&event) {
                event.prevent_default();
                if input.cast::<HtmlElement>().is_some_and(|input| input.offset_width() == 0) {
                    on_reveal.emit(());
                }
                is_requested.replace(true);
                redraw.force_update();
            }
        }
    });
    use_keys(on_key);
    let input = input.clone();
    use_effect(move || {
        if let (true, Some(input)) = (is_requested.take(), input.cast::<HtmlInputElement>()) {
            let _ = input.focus();
            input.select();
        }
    });
}

fn is_shortcut(event: &KeyboardEvent) -> bool {
    let is_typing = || {
        let target = event.target_dyn_into::<Element>();
        target.is_some_and(|target| ["INPUT", "SELECT", "TEXTAREA"].contains(&target.tag_name().as_str()))
    };
    let has_modifier = event.ctrl_key() || event.meta_key();
    let is_match = match event.key().as_str() {
        "k" | "K" => has_modifier && !event.shift_key(),
        "/" => !has_modifier && !is_typing() && exists(SLASH_SCREENS) && Settings::load().shortcuts,
        _ => false,
    };
    is_match && !event.alt_key() && !exists("[aria-modal=true]")
}

/// Handles a key in the search field. Arrow keys move the focus through the input and the results, and Enter opens a
/// result. Repeated Escape closes the results, clears the query, and then leaves the field.
fn handle_key(
    event: &KeyboardEvent,
    root: &Element,
    input: &HtmlElement,
    query: &UseStateHandle<String>,
    is_open: &UseStateHandle<bool>,
) {
    if event.ctrl_key() || event.meta_key() || event.alt_key() || event.is_composing() {
        return;
    }
    // The cluster's single-key shortcuts must not fire while a result has the focus.
    event.stop_propagation();
    let links = links(root);
    let focused = links.iter().position(|link| event.target_dyn_into::<HtmlElement>().as_ref() == Some(link));
    let focus = |link: Option<&HtmlElement>| drop(link.unwrap_or(input).focus());
    match (event.key().as_str(), focused) {
        ("ArrowDown" | "ArrowUp" | "Enter", None) if !**is_open => is_open.set(true),
        ("ArrowDown", _) => focus(links.get(focused.map_or(0, |index| index + 1))),
        ("ArrowUp", _) => focus(links[..focused.unwrap_or(links.len())].last()),
        ("Enter", None) => links.iter().take(1).for_each(HtmlElement::click),
        ("Escape", _) if query.is_empty() => drop(input.blur()),
        ("Escape", _) if **is_open => {
            focus(None);
            is_open.set(false);
        }
        ("Escape", _) => query.set(String::new()),
        // Typing on a result continues the query.
        (key, Some(_)) if key == "Backspace" || key.chars().count() == 1 => return focus(None),
        _ => return,
    }
    event.prevent_default();
}

fn links(root: &Element) -> Vec<HtmlElement> {
    let Ok(found) = root.query_selector_all("a") else { return Vec::new() };
    (0..found.length()).filter_map(|index| found.item(index)?.dyn_into().ok()).collect()
}
