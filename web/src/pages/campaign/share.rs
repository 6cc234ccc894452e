//! The button that copies a link to the campaign for a friend.

use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::{
    base::{icon::Glyph, location::absolute, route::CampaignPlace},
    views::widgets::command::copy,
};

/// The document that has the campaign's preview card, and forwards to the page. A link preview ignores a fragment.
const DOCUMENT: &str = "lose.html";

#[derive(Properties, PartialEq)]
pub(super) struct ChallengeProps {
    pub place: CampaignPlace,
    pub class: &'static str,
}

#[component]
pub(super) fn ChallengeButton(ChallengeProps { place, class }: &ChallengeProps) -> Html {
    let is_copied = use_state_eq(|| None);
    let link = absolute(DOCUMENT, place.address().trim_start_matches('#'));
    let onclick = {
        let is_copied = is_copied.setter();
        let link = link.clone();
        move |_| {
            let is_copied = is_copied.clone();
            let link = link.clone();
            spawn_local(async move { is_copied.set(Some(copy(&link).await)) });
        }
    };
    html! {
        <>
            <button class={*class} {onclick}>
                <Glyph name="link" /><span aria-live="polite">{ if *is_copied == Some(true) { "Link copied" } else { "Challenge a friend" } }</span>
            </button>
            if *is_copied == Some(false) { <p class="lr-link" role="status">{ "Copy this link: " }<code>{ link }</code></p> }
        </>
    }
}
