//! Hooks that acquire and release browser resources: media queries, window width, element size and key events.

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::{JsCast, closure::Closure};
use wasm_bindgen_futures::spawn_local;
use web_sys::{Element, ResizeObserver};
use yew::prelude::*;

use crate::base::dom;

/// Below this width the top bar has its narrow form.
const PHONE_PX: f64 = 900.0;

/// A hook that returns the URL's fragment as `read` gives it, and renders again when it changes.
#[hook]
pub(crate) fn use_fragment(read: fn() -> AttrValue) -> AttrValue {
    let fragment = use_state(read);
    let shown = fragment.clone();
    use_effect_with((), move |()| {
        // Opening a page may already have redirected to another.
        if *shown != read() {
            shown.set(read());
        }
        let listener = EventListener::new(&gloo::utils::window(), "hashchange", move |_| shown.set(read()));
        move || drop(listener)
    });
    (*fragment).clone()
}

/// A hook that names what is open in the tab's title. The home page passes an empty `subject`.
#[hook]
pub(crate) fn use_title(subject: &str) {
    use_effect_with(subject.replace('`', ""), |subject| {
        let separator = if subject.is_empty() { "" } else { " · " };
        gloo::utils::document().set_title(&format!("{subject}{separator}Kafka Lab"));
    });
}

/// Width of the window in CSS pixels.
#[hook]
pub(crate) fn use_window_width() -> f64 {
    *use_window_state("resize", window_width)
}

/// A hook that holds the result of `read`, and reads it again whenever the window gets the event `name`.
#[hook]
pub(crate) fn use_window_state<T: 'static>(name: &'static str, read: fn() -> T) -> UseStateHandle<T> {
    let state = use_state(read);
    let setter = state.setter();
    use_effect_with((), move |()| {
        let listener = EventListener::new(&gloo::utils::window(), name, move |_| setter.set(read()));
        move || drop(listener)
    });
    state
}

/// A hook that runs `load` when the component mounts, and holds its result once there is one.
#[hook]
pub(crate) fn use_loaded<F: Future + 'static>(load: F) -> UseStateHandle<Option<F::Output>> {
    let loaded = use_state(|| None);
    let setter = loaded.setter();
    use_effect_with((), move |()| spawn_local(async move { setter.set(Some(load.await)) }));
    loaded
}

/// A hook that returns whether the browser window is narrow enough for the top bar's narrow form.
#[hook]
pub(crate) fn use_is_phone() -> bool {
    use_window_width() < PHONE_PX
}

fn window_width() -> f64 {
    let width = web_sys::window().and_then(|window| window.inner_width().ok());
    width.and_then(|width| width.as_f64()).unwrap_or(1440.0)
}

/// Returns the width and height of an element in CSS pixels, and re-renders when they change.
#[hook]
pub(crate) fn use_size(node: &NodeRef) -> (f64, f64) {
    // An estimate for a large window, used until the element is measured.
    let size = use_state(|| (window_width(), 600.0));
    let setter = size.setter();
    let node = node.clone();
    use_effect_with((), move |()| {
        let observed = node.cast::<Element>().and_then(|element| {
            let measured = element.clone();
            let read = Closure::<dyn Fn()>::new(move || {
                setter.set((f64::from(measured.client_width()), f64::from(measured.client_height())));
            });
            let observer = ResizeObserver::new(read.as_ref().unchecked_ref()).ok()?;
            observer.observe(&element);
            Some((observer, read))
        });
        move || observed.iter().for_each(|(observer, _)| observer.disconnect())
    });
    *size
}

/// Calls `on_key` for every key pressed anywhere in the page.
#[hook]
pub(crate) fn use_keys(on_key: Callback<KeyboardEvent>) {
    use_effect_with(on_key, |on_key| {
        let on_key = on_key.clone();
        let options = EventListenerOptions::enable_prevent_default();
        let listener = EventListener::new_with_options(&gloo::utils::window(), "keydown", options, move |event| {
            if let Some(event) = event.dyn_ref::<KeyboardEvent>() {
                on_key.emit(event.clone());
            }
        });
        move || drop(listener)
    });
}

/// A hook that returns a ref to attach to the page's main heading. When the calling component mounts, the heading gets
/// the keyboard focus and the window scrolls to the top.
#[hook]
pub(crate) fn use_heading() -> NodeRef {
    let heading = use_node_ref();
    use_effect_with(heading.clone(), |heading| {
        dom::focus_node(heading);
        gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0);
    });
    heading
}
