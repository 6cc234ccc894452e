//! The line at the top of the Sandbox's drawer, which describes the latest event.

use std::rc::Rc;

use lab_runtime::{
    trace::{Event, EventKind},
    view::ClusterView,
};
use yew::prelude::*;

use crate::{
    state::{
        context::{use_choose, use_lab},
        lab::Snapshot,
        model,
        ui::UiAction,
    },
    views::widgets::chip::Chip,
};

#[derive(Properties, PartialEq)]
pub(crate) struct CaptionProps {
    pub snapshot: Rc<Snapshot>,
}

#[component]
pub(crate) fn Caption(props: &CaptionProps) -> Html {
    let (lab, choose) = (use_lab(), use_choose());
    let view = &props.snapshot.view;
    let tells = |event: &Event| event.at >= props.snapshot.acts_from || !event.kind.is_action();
    let event = lab.history(|history| history.caption(props.snapshot.now, tells).cloned());
    let forgotten = lab.history(|history| history.is_pruned_until(props.snapshot.now));
    let words = event.map(|event| {
        let why = {
            let id = event.id;
            Callback::from(move |_| choose.dispatch(UiAction::Why(id)))
        };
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
        let run = {
            let lab = lab.clone();
            Callback::from(move |_: MouseEvent| lab.play(true))
        };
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

/// Removes the UUIDs from the group member ids in `text`, an event's description (`ClassicGroup.generateMemberId`
/// appends them). Keeps the first four digits if the event is about the id itself, as when the coordinator assigns one.
fn without_uuids(text: &str, kind: &EventKind) -> String {
    const UUID: &[u8] = b"-00000000-0000-0000-0000-000000000000";
    let fits = |(form, letter): (&u8, &u8)| if *form == b'-' { *letter == b'-' } else { letter.is_ascii_hexdigit() };
    let Some(at) = text.as_bytes().windows(UUID.len()).position(|part| UUID.iter().zip(part).all(fits)) else {
        return text.into();
    };
    let is_news = matches!(
        kind,
        EventKind::MemberIdGiven { .. }
            | EventKind::StaticMemberReturned { .. }
            | EventKind::MemberJoined { instance_id: Some(_), .. }
    );
    let left = if is_news { format!("{}…", &text[at..at + 5]) } else { String::new() };
    format!("{}{left}{}", &text[..at], without_uuids(&text[at + UUID.len()..], kind))
}

/// Replaces the member IDs that consumers generate for themselves (KIP-1082), which contain no name, with their names.
fn with_member_names(view: &ClusterView, text: String) -> String {
    let generating = view.consumers().filter(|it| it.consumer_protocol || it.share.is_some());
    let ids = generating.filter_map(|it| Some((it.member_id.as_deref().filter(|id| !id.is_empty())?, &it.name)));
    ids.fold(text, |text, (id, name)| text.replace(id, name))
}

/// Renders the description of a simulation event. The text up to the first colon is bold, or all of it if there is no
/// colon.
fn sentence(text: &str) -> Html {
    let (head, rest) = text.split_at(text.find(": ").map_or(text.len(), |colon| colon + 2));
    html! { <span class="words" title={text.to_owned()}><b>{ head }</b>{ rest }</span> }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::backend::Sim;

    #[test]
    fn members_are_called_by_their_names() {
        let sim = Sim::after("sandbox,A.group.id=billing", &[]);
        let message = |event: &Event| without_uuids(&event.text(&sim.view()), &event.kind);
        let message: Vec<String> = sim.events_since(0).iter().map(message).collect();
        assert!(message.iter().any(|text| text == "Member A joined group billing"), "{message:?}");
        assert!(message.iter().any(|text| text.contains("member ID A-") && text.contains("… to a new member")));
    }
}
