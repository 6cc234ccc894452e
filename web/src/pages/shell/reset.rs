//! The confirmations before the Sandbox is reset, and before a lesson is restarted.

use yew::prelude::*;

use crate::{
    base::{handlers::handler, route::SANDBOX},
    pages::frame::action::restart,
    state::{context::use_lab, driver},
};

#[component]
pub(super) fn ResetForm() -> Html {
    let lab = use_lab();
    let own = lab.workspace().address.clone().filter(|address| address != SANDBOX);
    let restart = |address: String| handler(&lab, move |lab, _| driver::restart_at(lab, &address));
    html! {
        <div class="sb-form">
            <p>{ "This discards your actions, branches and console output. To keep this run, copy its link with Share first." }</p>
            <p class="sb-buttons">
                if let Some(address) = own { <button class="btn" onclick={restart(address)}>{ "Restart this cluster" }</button> }
                <button class="btn main" onclick={restart(SANDBOX.into())}>{ "Reset to the default cluster" }</button>
            </p>
        </div>
    }
}

#[component]
pub(super) fn RestartForm() -> Html {
    let lab = use_lab();
    html! {
        <div class="sb-form">
            <p>{ "This discards your place in this lesson, with its answers and moves. A lesson that you have finished still counts as done." }</p>
            <p class="sb-buttons"><button class="btn main" onclick={move |_| restart(&lab)}>{ "Discard and restart" }</button></p>
        </div>
    }
}
