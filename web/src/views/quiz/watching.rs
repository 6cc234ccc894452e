//! A locked-in answer while the simulation plays its outcome. Nothing here says whether it is right.

use lab_common::text::tenths;
use lab_lessons::questions::quiz::Question;
use yew::prelude::*;

use crate::{base::icon::Glyph, state::lab::ActiveQuestion, views::widgets::markdown::formatted};

/// Renders a lesson's question without its text, to keep the events in view.
pub(super) fn watching(active: &ActiveQuestion, question: &Question) -> Html {
    let given = active.draft.text(question).unwrap_or_default();
    html! {
        if active.watch.is_some() {
            <form class="question is-watching" aria-label="Question">
                <p class="locked"><span>{ formatted(&given) }</span><b><Glyph name="lock" />{ "Locked in" }</b></p>
                { events(active) }
            </form>
        }
    }
}

pub(super) fn progress(active: &ActiveQuestion) -> Html {
    html! { if let Some(watch) = &active.watch { <progress aria-label="Simulation" max="100" value={watch.percent.to_string()}></progress> } }
}

fn events(active: &ActiveQuestion) -> Html {
    let Some(watch) = &active.watch else { return Html::default() };
    let change = |change: &lab_lessons::run::changes::Change| {
        html! { <li key={change.text.clone()}><Glyph name="done" /><span>{ &change.text }</span><small>{ tenths(change.after_ms) }</small></li> }
    };
    html! {
        <>
            { progress(active) }
            <ol class="happenings" aria-label="Events so far">{ for watch.changes.iter().map(change) }</ol>
        </>
    }
}
