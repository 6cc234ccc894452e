//! The way from the main button to an open question or to a step's explanation, which may be out of view.

use gloo::{
    events::{EventListener, EventListenerOptions},
    utils::{document_element, window},
};
use wasm_bindgen::{JsCast, closure::Closure};
use web_sys::{Element, ResizeObserver};
use yew::prelude::*;

use crate::base::dom::{element, focus, reveal};

/// The stem and the controls of a lesson's open question. It can take the focus.
pub(super) const QUESTION: &str = ".ls-pane form:not(.is-locked) > fieldset.choices";

/// The text that explains the result of a directed step.
const EXPLANATION: &str = ".dr-after:has(h2)";

/// Scrolls to the question, and focuses it as a whole. On an option, the next arrow key would choose an answer.
pub(super) fn show() {
    reveal(QUESTION);
    focus(QUESTION);
}

/// Focuses the question's first control.
pub(super) fn enter() {
    focus(&format!("{QUESTION} :is(input, textarea, button)"));
}

/// A hook that returns whether the whole question is in view above the main button.
#[hook]
pub(super) fn use_is_in_view() -> bool {
    let is_shown = use_state_eq(|| true);
    let measure = use_callback(is_shown.setter(), |(), is_shown| is_shown.set(is_in_view()));
    use_each_layout(measure);
    *is_shown
}

/// A hook that returns the way to the explanation of `step`, until its end has been in view above the main button.
#[hook]
pub(super) fn use_unread_explanation(step: usize) -> Option<Callback<()>> {
    let is_unread = use_state_eq(|| false);
    let read = use_mut_ref(|| None);
    let measure = use_callback((step, is_unread.setter()), {
        let read = read.clone();
        move |(), (step, is_unread)| {
            let explanation = element(EXPLANATION);
            if explanation.as_ref().is_some_and(|it| ends_above_buttons(it)) {
                read.replace(Some(*step));
            }
            is_unread.set(explanation.is_some() && *read.borrow() != Some(*step));
        }
    });
    use_each_layout(measure.clone());

    is_unread.then(|| {
        Callback::from(move |()| {
            // An explanation that is longer than the window never ends in view.
            read.replace(Some(step));
            reveal(EXPLANATION);
            measure.emit(());
        })
    })
}

/// A hook that calls `measure` after each render, and whenever the page has scrolled or changed its size.
#[hook]
fn use_each_layout(measure: Callback<()>) {
    use_effect({
        let measure = measure.clone();
        move || measure.emit(())
    });

    use_effect_with(measure, |measure| {
        // A scroll event of the text's pane does not bubble.
        let listeners = ["scroll", "resize"].map(|kind| {
            let measure = measure.clone();
            let options = EventListenerOptions::run_in_capture_phase();
            EventListener::new_with_options(&window(), kind, options, move |_| measure.emit(()))
        });

        // On a phone, the picture pushes the question down once it has measured itself.
        let measure = measure.clone();
        let on_resize = Closure::<dyn Fn()>::new(move || measure.emit(()));
        let observer = ResizeObserver::new(on_resize.as_ref().unchecked_ref()).ok();
        if let (Some(observer), Some(frame)) = (&observer, element(".ls-frame")) {
            observer.observe(&frame);
        }
        move || {
            observer.iter().for_each(ResizeObserver::disconnect);
            drop((listeners, on_resize));
        }
    });
}

/// A hook that gives up a phone's header for more of the question, once in each `step`. The step's heading stays in view.
#[hook]
pub(super) fn use_scroll_past_header(step: usize, is_in_view: bool) {
    let scrolled = use_mut_ref(|| None);
    use_effect_with(is_in_view, move |is_in_view| {
        if !is_in_view && document_element().scroll_top() == 0 && scrolled.replace(Some(step)) != Some(step) {
            reveal(QUESTION);
            reveal(".dr-opening > h2");
        }
    });
}

fn is_in_view() -> bool {
    element(QUESTION)
        .is_none_or(|question| question.get_bounding_client_rect().top() > -1.0 && ends_above_buttons(&question))
}

fn ends_above_buttons(part: &Element) -> bool {
    // Layout rounds to fractions of a pixel.
    let bottom = part.get_bounding_client_rect().bottom();
    element(".ls-action").is_none_or(|bar| bottom < bar.get_bounding_client_rect().top() + 1.0)
}
