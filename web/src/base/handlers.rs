//! The common event handlers, and the value of the field at which an event occurred.

use web_sys::{File, HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

/// Returns a handler that calls `handle` with its own clone of `owner`, and with the event.
pub(crate) fn handler<T: Clone + 'static, E>(owner: &T, handle: impl Fn(&T, E) + 'static) -> Callback<E> {
    let owner = owner.clone();
    Callback::from(move |event| handle(&owner, event))
}

/// Returns a handler that sets `state` to `value`.
pub(crate) fn sets<T: Clone + 'static, E>(state: &UseStateHandle<T>, value: T) -> Callback<E> {
    handler(&state.setter(), move |state, _| state.set(value.clone()))
}

pub(crate) fn toggles<E>(state: &UseStateHandle<bool>) -> Callback<E> {
    handler(state, |state, _| state.set(!**state))
}

/// Returns a handler that applies `change` to a clone of `state`, and stores the result.
pub(crate) fn edit<T: Clone + 'static, E>(
    state: &UseStateHandle<T>,
    change: impl Fn(&mut T, E) + 'static,
) -> Callback<E> {
    handler(state, move |state, event| {
        let mut value = T::clone(state);
        change(&mut value, event);
        state.set(value);
    })
}

/// Returns a form's handler, which keeps the browser from loading another page.
pub(crate) fn on_submit<T: Clone + 'static>(owner: &T, submit: impl Fn(&T) + 'static) -> Callback<SubmitEvent> {
    handler(owner, move |owner, event: SubmitEvent| {
        event.prevent_default();
        submit(owner);
    })
}

/// Returns the value of an `input`, a `select` or a `textarea`, which all have this property.
pub(crate) fn field_value(event: &Event) -> String {
    event.target_unchecked_into::<HtmlInputElement>().value()
}

pub(crate) fn field_number(event: &Event) -> f64 {
    event.target_unchecked_into::<HtmlInputElement>().value_as_number()
}

/// Returns the index of the option that was selected.
pub(crate) fn field_index(event: &Event) -> usize {
    event.target_unchecked_into::<HtmlSelectElement>().selected_index().max(0) as usize
}

pub(crate) fn chosen_file(event: &Event) -> Option<File> {
    event.target_unchecked_into::<HtmlInputElement>().files()?.item(0)
}
