//! The Wire tab: a message's bytes, each linked to the field that it belongs to. Requests and responses are paired.
//!
//! The inspector has space for only one message. [`Room`] replaces the cluster diagram to show a request and its
//! response side by side.

mod bytes;
mod pair;
mod room;
mod sequence;

use std::rc::Rc;

use bytes::BytesOf;
use lab_common::id::EventId;
use lab_protocol::wire::api::ApiKey;
use lab_runtime::trace::{EventKind, FrameFacts, Names};
pub(crate) use room::Room;
use yew::prelude::*;

use crate::{
    base::{
        icon::{Hotkey, Icon},
        pace,
    },
    state::{
        context::{chooses, use_choose, use_lab},
        lab::{Lab, Snapshot},
        model::external_end,
        ui::{UiAction, UiDispatcher},
    },
    views::widgets::chip::Chip,
};

/// The maximum number of recent protocol messages that the Wire tab lists.
const LISTED: usize = 40;
/// The number of bytes per row of the hex dump in the inspector's narrow layout.
const ROW: usize = 8;

#[derive(Properties, PartialEq)]
pub(crate) struct WireProps {
    pub snapshot: Rc<Snapshot>,
    pub frame: Option<EventId>,
}

#[component]
pub(crate) fn Wire(props: &WireProps) -> Html {
    let lab = use_lab();
    let choose = use_choose();
    let frames = listed(&lab, &props.snapshot);
    let chosen = props.frame.or(frames.last().map(|(id, ..)| *id));
    let Some(chosen) = chosen else {
        return html! { <p class="why mid">{ "No message has been sent yet. Press Play, or step to the next event." }</p> };
    };
    let facts = lab.event(chosen).and_then(|event| match event.kind {
        EventKind::Sent(facts) => Some((event.at, *facts)),
        _ => None,
    });
    html! {
        <>
            if let Some((at, facts)) = facts {
                <section class="block">
                    <div style="display:flex;gap:10px;align-items:center">
                        <svg width="40" height="18" aria-hidden="true"><Chip api_key={facts.api_key} response={facts.response} records={facts.records} hot=true x=18.0 y=9.0 /></svg>
                        <h3 style="margin:0">{ title(&facts) }</h3>
                        { badge(&facts) }
                    </div>
                    <p class="small mid" style="margin-top:4px">{ format!("{} to {}, sent {}, {} bytes. {}", props.snapshot.view.name(facts.from), props.snapshot.view.name(facts.to), pace::seconds(at), facts.bytes, facts.label) }</p>
                    <div class="strip-row" style="padding:0;margin-top:6px">
                        { other_half(&lab, &choose, &props.snapshot, chosen, &facts) }
                        <button class="btn low wide-only" onclick={chooses(&choose, UiAction::Wide(true))} title="Request and response, side by side (X)"><Icon name="widen" class="s" />{ "Side by side" } <Hotkey name="X" /></button>
                    </div>
                </section>
                { match bytes_of(&lab, chosen, &facts) {
                    Ok(bytes) => html! { <BytesOf key={chosen.0} {bytes} {facts} row={ROW} /> },
                    Err(why) => html! { <p class="block mid">{ why }</p> },
                } }
            } else {
                <p class="block mid">{ "That message belongs to another branch." }</p>
            }
            <section class="block frames">
                <h3>{ "Messages, newest first" }</h3>
                <div role="group" aria-label="Messages" data-roving="vertical">
                    { for frames.into_iter().rev().map(|(id, facts)| html! { <Row key={id.0} {id} {facts} current={id == chosen} /> }) }
                </div>
            </section>
        </>
    }
}

/// Renders a badge with a protocol message's correlation id. A message to or from a simulated non-Kafka system, such as
/// a database, has no correlation id. Its badge says "model" instead, as does that of a modelled TLS frame.
fn badge(facts: &FrameFacts) -> Html {
    let text = external_end(facts).map_or_else(|| format!("correlation {}", facts.correlation_id), |_| "model".into());
    let text = if facts.encrypted { "TLS model".into() } else { text };
    html! { <span class="badge push">{ text }</span> }
}

/// Returns the bytes of the message whose `Sent` event has this `id`, or the reason why they cannot be shown.
fn bytes_of(lab: &Lab, id: EventId, facts: &FrameFacts) -> Result<::bytes::Bytes, String> {
    match external_end(facts) {
        Some(kind) => Err(format!(
            "The {} is a model that does not use Kafka's protocol, so there are no bytes to decode.",
            kind.name()
        )),
        None if facts.encrypted => Err("This connection uses TLS, so its bytes are unreadable on the network, and only \
            its two ends know the summary above. TLS is a model here: the simulator hides the bytes instead of encrypting them."
            .into()),
        None => lab.frame(id),
    }
}

pub(crate) fn title(facts: &FrameFacts) -> String {
    if let Some(kind) = external_end(facts) {
        return format!("Message {} the {}", if facts.response { "from" } else { "to" }, kind.name());
    }
    let name =
        ApiKey::from_code(facts.api_key).map_or_else(|| format!("API {}", facts.api_key), |key| format!("{key:?}"));
    format!("{name} {} v{}", if facts.response { "response" } else { "request" }, facts.api_version)
}

pub(crate) fn listed(lab: &Lab, snapshot: &Snapshot) -> Vec<(EventId, FrameFacts)> {
    lab.history(|history| {
        let sent = history.until(snapshot.now).iter().rev().filter_map(|event| match &event.kind {
            EventKind::Sent(facts) => Some((event.id, (**facts).clone())),
            _ => None,
        });
        let mut found: Vec<_> = sent.take(LISTED).collect();
        found.reverse();
        found
    })
}

#[derive(Properties, PartialEq)]
struct RowProps {
    id: EventId,
    facts: FrameFacts,
    current: bool,
}

#[component]
fn Row(props: &RowProps) -> Html {
    let facts = &props.facts;
    let onclick = chooses(&use_choose(), UiAction::Frame(props.id));
    html! {
        <button {onclick} aria-current={props.current.then_some("true")} tabindex={if props.current { "0" } else { "-1" }}>
            <svg width="40" height="18" aria-hidden="true"><Chip api_key={facts.api_key} response={facts.response} records={facts.records} x=18.0 y=9.0 /></svg>
            <span class="lbl">{ &facts.label }</span><span class="dim">{ format!("{}→{}", facts.from, facts.to) }</span>
        </button>
    }
}

/// Renders a button that goes from the `chosen` request to its response, or from a response to its request. Renders a
/// note instead if the other message is not available.
fn other_half(lab: &Lab, choose: &UiDispatcher, snapshot: &Snapshot, chosen: EventId, facts: &FrameFacts) -> Html {
    let pair = pair::of(lab, snapshot, chosen, facts);
    let other = if facts.response { pair.request } else { pair.response };
    match other {
        Some(half) => {
            let label = if facts.response { "Show its request" } else { "Show its response" };
            html! { <button class="btn low" onclick={chooses(choose, UiAction::Frame(half.id))}>{ label }</button> }
        }
        None if external_end(facts).is_some() => Html::default(),
        None if facts.response => {
            html! { <p class="small dim">{ "Its request was background traffic: press B to show it." }</p> }
        }
        None => html! { <p class="small dim">{ "No response yet." }</p> },
    }
}
