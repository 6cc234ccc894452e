//! The timeline's controls that a playback bar lacks: jumping between interesting events, and forking.

use lab_common::text::tenths;
use yew::prelude::*;

use crate::{
    base::icon::Icon,
    state::{
        backend::EventStep,
        context::{SnapshotProps, sends, use_lab},
        lab::PlaybackCommand,
    },
};

#[component]
pub(super) fn Jumps(SnapshotProps { snapshot }: &SnapshotProps) -> Html {
    let lab = use_lab();
    let fork = sends(&lab, PlaybackCommand::Fork);
    let jump = |label: &'static str, icon: &'static str, step: EventStep| {
        html! { <button class="btn quiet icon" aria-label={label} title={label} onclick={sends(&lab, PlaybackCommand::Step(step))}><Icon name={icon} /></button> }
    };

    let position = format!("event {} of {}", snapshot.position.0, snapshot.position.1);
    let behind_ms = snapshot.head.ms_since(snapshot.now);

    html! {
        <div class="bar">
            if let Some(why) = &snapshot.no_rewind { <span class="dim">{ format!("{position}; {why}") }</span> } else {
                { jump("Previous interesting event", "previous-big", EventStep::PreviousInteresting) }
                { jump("Next interesting event", "next-big", EventStep::NextInteresting) }
                <span class="dim">{ position }if behind_ms > 0 { <br />{ format!("{} behind the head", tenths(behind_ms)) } }</span>
                <button class="btn push" onclick={fork}><Icon name="fork" />{ "Fork here" }</button>
            }
        </div>
    }
}
