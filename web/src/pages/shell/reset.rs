//! The confirmation before the Sandbox is reset.

use yew::prelude::*;

use crate::{
    base::route::SANDBOX,
    state::{context::use_lab, driver},
};

#[component]
pub(super) fn ResetForm() -> Html {
    let lab = use_lab();
    let own = lab.workspace().address.clone().filter(|address| address != SANDBOX);
    let restart = |address: String| {
        let lab = lab.clone();
        Callback::from(move |_: MouseEvent| driver::restart_at(&lab, &address))
    };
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
