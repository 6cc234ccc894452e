//! Hooks that acquire and release browser resources: animation frames, media queries, window width, element size and
//! key events.

use std::{cell::RefCell, rc::Rc};

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::{JsCast, closure::Closure};
use web_sys::{Element, HtmlElement, ResizeObserver};
use yew::prelude::*;

/// The maximum elapsed time that is reported for one animation frame. Without it, playback would jump far ahead when a
/// hidden browser tab becomes visible again.
const LONGEST_FRAME_MS: f64 = 250.0;
/// Below this width the top bar has its narrow form.
const PHONE_PX: f64 = 900.0;

type FrameClosure = Rc<RefCell<Option<Closure<dyn FnMut(f64)>>>>;

/// A hook that calls `on_frame` once per browser animation frame while `running` is true. The callback receives the
/// milliseconds since the previous frame, capped at `LONGEST_FRAME_MS`.
#[hook]
pub(crate) fn use_animation_frame(running: bool, on_frame: Callback<f64>) {
    use_effect_with((running, on_frame), |(running, on_frame)| {
        let handle = Rc::new(RefCell::new(None::<i32>));
        let closure: FrameClosure = Rc::default();
        if *running {
            let (again, next, on_frame) = (Rc::clone(&closure), Rc::clone(&handle), on_frame.clone());
            let mut last = None::<f64>;
            *closure.borrow_mut() = Some(Closure::new(move |now: f64| {
                let elapsed = last.map_or(0.0, |last| now - last).clamp(0.0, LONGEST_FRAME_MS);
                last = Some(now);
                *next.borrow_mut() = request(&again);
                on_frame.emit(elapsed);
            }));
            *handle.borrow_mut() = request(&closure);
        }
        move || {
            if let (Some(id), Some(window)) = (handle.borrow_mut().take(), web_sys::window()) {
                let _ = window.cancel_animation_frame(id);
            }
            // Drop the closure in a later task, because this cleanup may run inside the closure itself.
            gloo::timers::callback::Timeout::new(0, move || drop(closure.borrow_mut().take())).forget();
        }
    });
}

fn request(closure: &FrameClosure) -> Option<i32> {
    let closure = closure.borrow();
    web_sys::window()?.request_animation_frame(closure.as_ref()?.as_ref().unchecked_ref()).ok()
}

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
    let width = use_state(window_width);
    {
        let width = width.clone();
        use_effect_with((), move |()| {
            let window = web_sys::window().expect("a page has a window");
            let listener = EventListener::new(&window, "resize", move |_| width.set(window_width()));
            move || drop(listener)
        });
    }
    *width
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
    {
        let (size, node) = (size.setter(), node.clone());
        use_effect_with((), move |()| {
            let element = node.cast::<Element>();
            let read = {
                let element = element.clone();
                Closure::<dyn Fn()>::new(move || {
                    if let Some(element) = &element {
                        size.set((f64::from(element.client_width()), f64::from(element.client_height())));
                    }
                })
            };
            let observer = ResizeObserver::new(read.as_ref().unchecked_ref()).ok();
            if let (Some(observer), Some(element)) = (&observer, &element) {
                observer.observe(element);
            }
            move || {
                if let Some(observer) = observer {
                    observer.disconnect();
                }
                drop(read);
            }
        });
    }
    *size
}

/// Calls `on_key` for every key pressed anywhere in the page.
#[hook]
pub(crate) fn use_keys(on_key: Callback<KeyboardEvent>) {
    use_effect_with(on_key, |on_key| {
        let on_key = on_key.clone();
        let window = web_sys::window().expect("a page has a window");
        let options = EventListenerOptions::enable_prevent_default();
        let listener = EventListener::new_with_options(&window, "keydown", options, move |event| {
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
        heading.cast::<HtmlElement>().iter().for_each(|heading| drop(heading.focus()));
        gloo::utils::window().scroll_to_with_x_and_y(0.0, 0.0);
    });
    heading
}
