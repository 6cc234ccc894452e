//! The line at the top of the Sandbox's drawer, which describes the latest event.

use lab_controller::panels::caption::{with_member_names, without_uuids};
use lab_runtime::trace::{Event, EventKind};
use yew::prelude::*;

use crate::{
    state::{
        context::{SnapshotProps, chooses, sends, use_choose, use_lab},
        lab::PlaybackCommand,
        model,
        ui::UiAction,
    },
    views::widgets::chip::Chip,
};

#[component]
pub(crate) fn Caption(props: &SnapshotProps) -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let view = &props.snapshot.view;
    let tells = |event: &Event| event.at >= props.snapshot.acts_from || !event.kind.is_action();
    let event = lab.history(|history| history.caption(props.snapshot.now, tells).cloned());
    let forgotten = lab.history(|history| history.is_pruned_until(props.snapshot.now));
    let words = event.map(|event| {
        let why = chooses(&choose, UiAction::Why(event.id));
        let chip = match &event.kind {
            EventKind::Sent(frame) => html! {
                <svg width="44" height="18" aria-hidden="true"><Chip api_key={frame.api_key} response={frame.response} records={frame.records} hot=true x=19.0 y=9.0 /></svg>
            },
            _ => Html::default(),
        };
        html! {
            <>
                { chip }
                { sentence(&with_member_names(view, without_uuids(&event.text(view.as_ref()), &event.kind))) }
                <button class="btn low quiet push" aria-label="Why? Latest event" onclick={why}>{ "Why?" }</button>
            </>
        }
    });
    let waits = (!props.snapshot.waits.is_empty()).then(|| {
        let run = sends(&lab, PlaybackCommand::Play);
        html! {
            <>
                <span class="words" role="status"><b>{ "Requested: " }</b>{ model::summarize(&props.snapshot.waits) }{ ". This completes when the simulation runs." }</span>
                <button class="btn low" onclick={run}>{ "Run simulation" }</button>
            </>
        }
    });
    let idle = props.snapshot.idle.then(|| {
        html! { <span class="words" role="status"><b>{ "The cluster is idle: " }</b>{ "time stopped. Take an action, or press Play to keep waiting." }</span> }
    });
    html! {
        <div class="caption">
            { waits.or(idle).or(words).unwrap_or_else(|| html! { <span class="dim">{ if forgotten { "Events from this time are no longer retained." } else { "Nothing has happened yet." } }</span> }) }
        </div>
    }
}

/// Renders the description of a simulation event. The text up to the first colon is bold, or all of it if there is no
/// colon.
fn sentence(text: &str) -> Html {
    let (head, rest) = text.split_at(text.find(": ").map_or(text.len(), |colon| colon + 2));
    html! { <span class="words" title={text.to_owned()}><b>{ head }</b>{ rest }</span> }
}
