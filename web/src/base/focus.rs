//! Moves the keyboard focus to a neighbour when the focused element is removed or disabled.
//!
//! This is the fallback for the whole page: a component that knows a better place focuses it in an effect. A container
//! with `tabindex="-1"` and `data-holds-focus` takes the focus itself, so that a held Enter cannot press its next button.

use std::cell::{Cell, RefCell};

use gloo::{
    events::{EventListener, EventListenerOptions},
    timers::callback::Timeout,
    utils::{document, window},
};
use js_sys::Array;
use wasm_bindgen::{JsCast, closure::Closure};
use web_sys::{
    Element, Event, FocusOptions, HtmlElement, MutationObserver, MutationObserverInit, MutationRecord, Node, NodeList,
};

const TAB_STOPS: &str =
    ":is(a[href], button, input, summary, [tabindex]):not([tabindex='-1'], :disabled, .skip, [aria-hidden=true] *)";
/// Fields that would open a phone's keyboard or picker, and take the keys of the page's shortcuts.
const FIELDS: &str = "input:not([type=checkbox], [type=radio], [type=range]), textarea, select, [contenteditable]";
const HOLDER: &str = "[data-holds-focus][tabindex='-1']";
/// The number of timers to wait for. Yew may yield through a timer, more than once, between a render and its effects.
/// Unlike a fixed delay, a chain of timers also outlasts those on a slow device.
const GRACE_TIMERS: u8 = 4;

thread_local! {
    static FOCUSED: RefCell<Option<Place>> = const { RefCell::new(None) };
    /// The neighbour that was given the focus, until the user acts.
    static SUBSTITUTE: RefCell<Option<Element>> = const { RefCell::new(None) };
    /// Whether an element had the focus when the address last changed.
    static WAS_LEFT_BEHIND: Cell<bool> = const { Cell::new(false) };
    static USES_KEYBOARD: Cell<bool> = const { Cell::new(false) };
    static IS_RESTORING: Cell<bool> = const { Cell::new(false) };
}

/// Watches the focus until the page is closed.
pub(crate) fn install() {
    listen("focusin", on_focus);
    listen("keydown", on_key);
    listen("pointerdown", on_pointer);
    // A new page chooses its own place for the focus.
    listen("hashchange", |_| WAS_LEFT_BEHIND.set(FOCUSED.take().is_some()));

    // Browsers do not agree on whether a removed or disabled element gets a `focusout` event.
    let options = MutationObserverInit::new();
    options.set_subtree(true);
    options.set_child_list(true);
    options.set_attribute_filter(&Array::of1(&"disabled".into()));
    let callback = Closure::<dyn Fn(Array)>::new(|records: Array| on_mutation(&records)).into_js_value();
    if let Ok(observer) = MutationObserver::new(callback.unchecked_ref()) {
        let _ = observer.observe_with_options(&document(), &options);
    }
}

/// Whether a component may take the focus, because no element has it or only this fallback has placed it.
pub(crate) fn is_unclaimed() -> bool {
    active().is_none_or(|active| SUBSTITUTE.with_borrow(|substitute| substitute.as_ref() == Some(&active)))
}

/// Whether the focused element has just disappeared from this page.
pub(crate) fn was_removed() -> bool {
    active().is_none() && FOCUSED.with_borrow(Option::is_some)
}

/// Whether the focus disappeared with the previous page. After a load, it stays before the skip links.
pub(crate) fn was_left_behind() -> bool {
    WAS_LEFT_BEHIND.take() && is_unclaimed()
}

/// A focused element, and where it was in the document.
struct Place {
    element: Element,
    /// Each ancestor, closest first, with the index of its child that held the element.
    ancestors: Vec<(Element, u32)>,
    /// Whether the element lost the focus through a change of the document.
    is_lost: bool,
}

impl Place {
    fn of(element: Element) -> Self {
        let mut ancestors = Vec::new();
        let mut child = element.clone();
        while let Some(parent) = child.parent_element() {
            let index = std::iter::successors(child.previous_sibling(), Node::previous_sibling).count();
            ancestors.push((parent.clone(), index as u32));
            child = parent;
        }
        Self { element, ancestors, is_lost: false }
    }

    /// Whether the element was removed, disabled, hidden, or moved by one of the mutation `records`.
    fn is_displaced(&self, records: &Array) -> bool {
        let element: &Node = &self.element;
        let mut removed = records.iter().flat_map(|it| nodes(it.unchecked_into::<MutationRecord>().removed_nodes()));
        !element.is_connected()
            || matches(&self.element, ":disabled")
            || removed.any(|node| node.contains(Some(element)))
            || self.element.get_bounding_client_rect().width() <= 0.0
    }

    fn focus_nearest(&self) {
        // The element may only have moved within its list.
        let is_back = try_focus(&self.element);
        if is_back {
            return;
        }

        for (ancestor, index) in self.ancestors.iter().filter(|(ancestor, _)| ancestor.is_connected()) {
            for candidate in self.candidates(ancestor, *index) {
                let is_focused = try_focus(&candidate);
                if is_focused {
                    SUBSTITUTE.set(Some(candidate));
                    return;
                }
            }
        }
    }

    /// Returns the tab stops of `ancestor`, best first: one with the element's name, those from the child `index`
    /// onwards, and then the earlier ones.
    fn candidates(&self, ancestor: &Element, index: u32) -> Vec<Element> {
        if matches(ancestor, HOLDER) {
            return vec![ancestor.clone()];
        }

        let Ok(found) = ancestor.query_selector_all(TAB_STOPS) else { return Vec::new() };
        let mut stops: Vec<Element> = nodes(found).map(JsCast::unchecked_into).collect();
        let earlier = match ancestor.child_nodes().item(index) {
            Some(child) => stops.iter().take_while(|stop| precedes(stop, &child)).count(),
            None => stops.len(),
        };
        stops[..earlier].reverse();
        stops.rotate_left(earlier);

        let name = accessible_name(&self.element);
        if let Some(same) = stops.iter().position(|stop| !name.is_empty() && accessible_name(stop) == name) {
            stops[..=same].rotate_right(1);
        }
        stops
    }
}

fn listen(kind: &'static str, handler: fn(&Event)) {
    EventListener::new_with_options(&window(), kind, EventListenerOptions::run_in_capture_phase(), handler).forget();
}

fn on_focus(event: &Event) {
    FOCUSED.set(active().map(Place::of));
    SUBSTITUTE.set(None);

    // Word cards and highlights follow this event, and would appear far from the mouse.
    if IS_RESTORING.get() && !USES_KEYBOARD.get() {
        event.stop_propagation();
    }
}

fn on_key(_: &Event) {
    USES_KEYBOARD.set(true);
    SUBSTITUTE.set(None);

    // The element's position may have changed since it was focused.
    if let Some(element) = active() {
        FOCUSED.set(Some(Place::of(element)));
    }
}

fn on_pointer(event: &Event) {
    USES_KEYBOARD.set(false);
    SUBSTITUTE.set(None);

    // A press anywhere else leaves the focused element on purpose.
    let target = event.target().and_then(|target| target.dyn_into::<Node>().ok());
    FOCUSED.set(active().filter(|element| element.contains(target.as_ref())).map(Place::of));
}

/// Notices a lost focus. It runs in every frame, so it reads the `records` only once the focus is gone.
fn on_mutation(records: &Array) {
    FOCUSED.with_borrow_mut(|focused| {
        let Some(place) = focused.as_mut().filter(|place| !place.is_lost && active().is_none()) else { return };
        if place.is_displaced(records) {
            place.is_lost = true;
            restore_after(GRACE_TIMERS);
        } else {
            *focused = None;
        }
    });
}

fn restore_after(timers: u8) {
    if timers > 0 {
        Timeout::new(0, move || restore_after(timers - 1)).forget();
        return;
    }

    let Some(place) = FOCUSED.with_borrow_mut(|focused| focused.take_if(|place| place.is_lost)) else { return };
    // An embedded view must not take the focus from the article around it.
    if active().is_none() && document().has_focus().unwrap_or(false) {
        IS_RESTORING.set(true);
        place.focus_nearest();
        IS_RESTORING.set(false);
    }
    FOCUSED.set(active().map(Place::of));
}

/// Returns the focused element. A disabled one does not count, although a browser may still report it.
fn active() -> Option<Element> {
    document().active_element().filter(|element| !matches(element, "body, :disabled"))
}

/// Focuses `element` without scrolling, unless it is a field. Returns whether it took the focus.
fn try_focus(element: &Element) -> bool {
    let Some(control) = element.dyn_ref::<HtmlElement>().filter(|_| !matches(element, FIELDS)) else { return false };

    without_scrolling(control);
    active().is_some()
}

/// Focuses `control`, and leaves the page where the reader is.
pub(crate) fn without_scrolling(control: &HtmlElement) {
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    let _ = control.focus_with_options(&options);
}

fn accessible_name(element: &Element) -> String {
    element.get_attribute("aria-label").or_else(|| element.text_content()).unwrap_or_default()
}

fn matches(element: &Element, selector: &str) -> bool {
    element.matches(selector).unwrap_or(false)
}

fn precedes(node: &Node, other: &Node) -> bool {
    other.compare_document_position(node) & Node::DOCUMENT_POSITION_PRECEDING != 0
}

fn nodes(list: NodeList) -> impl Iterator<Item = Node> {
    (0..list.length()).filter_map(move |index| list.item(index))
}
