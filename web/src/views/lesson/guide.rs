//! The guide for a simulated cluster, and the links that end every guide.

use yew::prelude::*;

use super::GuideProps;
use crate::{
    base::{icon::Icon, pace},
    state::{
        context::{use_choose, use_lab},
        ui::{Dialog, UiAction},
    },
};

#[component]
pub(super) fn Overview(_: &GuideProps) -> Html {
    let lab = use_lab();
    let shared_at = lab.workspace().shared_at;
    let round = lab.workspace().round.clone();
    html! {
        <>
            if let Some(round) = &round {
                <h2>{ format!("The round {}", round.name) }</h2>
                <p class="text">{ "This is the cluster that graded your program. Rewind it, select a request under Events, and open the Why and Wire tabs. Your program and the grader both appear as a client." }</p>
                <p class="text">{ "The requests are a recording, so your program does not react to changes that you make here." }</p>
                <p class="text"><a href={round.back.clone()}>{ "Return to the verdict" }</a></p>
            } else if let Some(at) = shared_at {
                <h2>{ "A shared moment" }</h2>
                <p class="text">{ format!("This link replays a recorded run up to {}. ", pace::seconds(at)) }
                    { "Rewind to see what led to it, or press Play to continue. Your changes do not affect the link." }</p>
            } else {
                <h2>{ "Your cluster" }</h2>
                <p class="text">{ "Change the cluster while it runs, and rewind whenever you like." }</p>
            }
            if round.is_none() { <EditingTips /> }
        </>
    }
}

#[component]
fn EditingTips() -> Html {
    html! {
        <section>
            <h2>{ "Things to try" }</h2>
            <ul class="sb-tips">
                <li>{ "Kill a leader, and press a callout to see its causes." }</li>
                <li>{ "Rewind to before the kill, and stop the broker instead. Compare shows how the two branches differ." }</li>
                <li>{ "Add a broker. It stays empty until you drag a replica onto it or use Move." }</li>
                <li>{ "Slow a consumer from its menu, and watch the lag under Metrics." }</li>
                <li>{ "Build a cluster with racks, and switch one off." }</li>
            </ul>
        </section>
    }
}

#[component]
pub(super) fn LearnMore() -> Html {
    let choose = use_choose();
    let link = |dialog: Dialog, text: &'static str| {
        let choose = choose.clone();
        let onclick = Callback::from(move |_| choose.dispatch(UiAction::Dialog(Some(dialog))));
        html! { <button {onclick}><Icon name="chevron" class="xs" />{ text }</button> }
    };
    html! {
        <section>
            <h2>{ "Learn more" }</h2>
            <nav class="links" aria-label="Lessons">
                <a href="#course"><Icon name="chevron" class="xs" />{ "All lessons" }</a>
                { link(Dialog::Fidelity, "What is simplified") }
                { link(Dialog::Help, "Keys and commands") }
            </nav>
        </section>
    }
}
