//! Finds, focuses and reveals the page's elements. A missing element is never an error.

use wasm_bindgen::JsCast;
use web_sys::{Element, Event, HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::{NodeRef, TargetCast};

pub(crate) fn element(selector: &str) -> Option<HtmlElement> {
    gloo::utils::document().query_selector(selector).ok()??.dyn_into().ok()
}

pub(crate) fn exists(selector: &str) -> bool {
    matches!(gloo::utils::document().query_selector(selector), Ok(Some(_)))
}

/// Returns the elements within `root` that match `selector`.
pub(crate) fn select<T: JsCast>(root: &Element, selector: &str) -> Vec<T> {
    let Ok(all) = root.query_selector_all(selector) else { return Vec::new() };
    (0..all.length()).filter_map(|index| all.item(index)?.dyn_into().ok()).collect()
}

pub(crate) fn press(selector: &str) {
    if let Some(button) = element(selector) {
        button.click();
    }
}

pub(crate) fn focus(selector: &str) {
    if let Some(found) = element(selector) {
        let _ = found.focus();
    }
}

pub(crate) fn focus_node(node: &NodeRef) {
    if let Some(found) = node.cast::<HtmlElement>() {
        let _ = found.focus();
    }
}

/// Focuses `node`, and scrolls it to the top of the window.
pub(crate) fn jump_to(node: &NodeRef) {
    focus_node(node);
    node.cast::<Element>().inspect(|found| found.scroll_into_view());
}

/// Scrolls as little as brings the element `selector` into view.
pub(crate) fn reveal(selector: &str) {
    element(selector).inspect(|found| reveal_element(found));
}

/// Brings a `details` element into view when it has opened, because its content may begin below the edge of its pane.
pub(crate) fn reveal_if_open(toggle: Event) {
    toggle.target_dyn_into::<Element>().filter(|it| it.has_attribute("open")).inspect(reveal_element);
}

pub(crate) fn reveal_element(element: &Element) {
    let how = ScrollIntoViewOptions::new();
    how.set_block(ScrollLogicalPosition::Nearest);
    element.scroll_into_view_with_scroll_into_view_options(&how);
}
