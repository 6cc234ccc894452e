//! The list of recent events. Selecting one seeks to it and opens the Why tab.

use lab_runtime::trace::Event;
use yew::prelude::*;

use crate::{
    base::{
        handlers::{field_value, handler},
        pace,
    },
    state::{
        backend::Ability,
        context::{SnapshotProps, use_choose, use_lab},
        lab::PlaybackCommand,
        ui::UiAction,
    },
};

const LISTED: usize = 120;

#[component]
pub(crate) fn EventList(props: &SnapshotProps) -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let query = use_state(String::new);
    let oninput = handler(&query, |query, event: InputEvent| query.set(field_value(&event).trim().to_lowercase()));
    let view = props.snapshot.view.as_ref();
    let is_selected = |event: &&Event| query.is_empty() || event.text(view).to_lowercase().contains(&**query);
    let (events, all) = lab.history(|history| {
        let until = history.until(props.snapshot.now);
        (until.iter().rev().filter(is_selected).take(LISTED).cloned().collect::<Vec<_>>(), until.len())
    });
    let more = match (events.len() == LISTED, query.is_empty()) {
        (true, _) => {
            format!("Showing the newest {LISTED}. To find older events, search or rewind.")
        }
        (false, false) => format!("{} of {all} events.", events.len()),
        (false, true) => String::new(),
    };
    html! {
        <div class="eventlist" role="group" aria-label="Events, newest first" data-roving="vertical">
            <input class="field find" type="search" aria-label="Find events" placeholder="Find: lost, min.insync, Broker 2 leads" {oninput} />
            { for events.into_iter().enumerate().map(|(i, event)| {
                let (lab, choose, id, at) = (lab.clone(), choose.clone(), event.id, event.at);
                let onclick = Callback::from(move |_| {
                    if lab.cluster(|cluster| cluster.unavailable_reason(Ability::Rewind)).is_none() {
                        lab.send(PlaybackCommand::Seek(at));
                    }
                    choose.dispatch(UiAction::Why(id));
                });
                html! {
                    <button key={id.0} {onclick} aria-current={(i == 0).then_some("true")} tabindex={if i == 0 { "0" } else { "-1" }}>
                        <span class="mono dim">{ pace::seconds(at) }</span><span>{ event.text(props.snapshot.view.as_ref()) }</span><span class="dim micro">{ event.kind.rule() }</span>
                    </button>
                }
            }) }
            if !more.is_empty() { <p class="small dim">{ more }</p> }
        </div>
    }
}
